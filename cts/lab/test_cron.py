#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""An imported crontab does what Debian's cron does with it.

cron runs in a node. Its lines are due at @reboot, so no test waits for a full minute."""

import json
import os
import sys
import unittest

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from lab import Lab, LabTest, run_tests  # noqa: E402

CRON = "/usr/sbin/cron"
ENVIRONMENT = """# A=1
http_proxy="http://proxy.example:3128"
export EXPORTED='a b'
CUT=a#b
PATH=/usr/games:/usr/bin:/bin
SHELL=/bin/bash
OWN=system
"""
# USER is a stated difference, and the shell sets the others.
ENV = "env | grep -Ev '^(MUSTER_|USER=|PWD=|OLDPWD=|SHLVL=|_=)' | sort"
# ">OUT" stands for a file that appears once it is complete.
CRONTAB = rf"""
WHEN root {{ {ENV}; pwd; umask; }} >OUT
WHEN daemon flock -n /tmp/lock-$$ -c 'echo $SHELL; pwd' >OUT
WHEN nobody {ENV} >OUT
WHEN root printf '[\%s]' 'a\\b' 'c\d' 'e\\\\f' 'g\\\%h' >OUT
WHEN root cat >OUT%a\\b\c%x\%y\\%z\
WHEN nobody cat >OUT%a%%'b' $HOME%
WHEN root cat >OUT%
WHEN root {{ sleep 1; echo late >OUT; }} & # comment
A = " x y "
B=  a  b\x20
C='it"s'
D="'a'"
EMPTY=""
E=a # b
F=$HOME/~
OWN=crontab
MAILTO=""
HOME=/run
WHEN root {{ {ENV}; pwd; }} >OUT
HOME=/missing
SHELL=/bin/bash
PATH=/bin:/opt
WHEN root {{ {ENV}; echo ${{BASH_VERSION:+bash}}; }} >OUT
""".replace(r"\x20", " ")


def crontab(when: str, directory: str) -> str:
    return "".join(
        line.replace("WHEN", when).replace(">OUT", f">{directory}/new/{number} && "
                                           f"mv {directory}/new/{number} {directory}/done")
        for number, line in enumerate(CRONTAB.splitlines(keepends=True)))


@unittest.skipUnless(os.path.exists(CRON), "cron is not installed")
class Cron(LabTest):
    @classmethod
    def make_lab(cls) -> Lab:
        return Lab(1)

    def results(self, directory: str) -> str:
        return str(self.lab.shell("node1", f"cd {directory}/done && tail -n +1 *"))

    def test_imported_lines_behave_as_under_cron(self) -> None:
        lab = self.lab
        lab.shell("node1", "mkdir -p -m 777 /run/cron/new /run/cron/done /run/job/new /run/job/done")
        lab.write("node1", "/etc/environment", ENVIRONMENT)
        lab.write("node1", "/etc/default/locale", "LANG=C.UTF-8\n")
        # The crontabs of the host must not run.
        lab.shell("node1", "mount -t tmpfs none /var/spool/cron && : >/etc/crontab && "
                  "mount -t tmpfs -o mode=755 none /etc/cron.d")
        lab.write("node1", "/etc/cron.d/lines", crontab("@reboot", "/run/cron"))
        lab.shell("node1", f"chmod 644 /etc/cron.d/lines && env -i {CRON} >/dev/null 2>&1")

        done = self.tool("schedule", "import", "--system", "--format", "json", "-",
                         text=crontab("@yearly", "/run/job"))
        answer = json.loads(done.stdout)
        self.assertEqual([one["source"] for one in answer["omissions"]], ["stdin:9"])
        self.good("configure", "load", "update", "-",
                  text="property stonith-enabled=false\n" + answer["crm"])
        self.settle()
        self.good("job", "wait", *(self.good("schedule", "run", one["name"]).strip()
                                   for one in answer["schedules"]))
        lab.wait(lambda: len(lab.shell("node1", "ls /run/cron/done").split())
                 == CRONTAB.count("WHEN"), "cron has run every line")
        self.maxDiff = None
        self.assertEqual(self.results("/run/job"), self.results("/run/cron"))


if __name__ == "__main__":
    run_tests()
