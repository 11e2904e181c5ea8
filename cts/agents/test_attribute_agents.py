#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""ocf:muster:ping and ocf:muster:diskfree, with small programs in place of those they call."""

import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.dont_write_bytecode = True
TOP = Path(__file__).resolve().parents[2]
sys.path.append(str(TOP / "cts"))
import suite  # noqa: E402

# The host "late" replies to the second try.
PING = """for host; do :; done
case $host in up) ;; late) ! mkdir "$HA_VARRUN/tried" ;; *) exit 1 ;; esac"""
PROGRAMS = {"ping": PING, "fping": PING, "attrd_updater": 'echo "$*"', "logger": "true"}


class Agents(unittest.TestCase):
    def setUp(self):
        self.top = self.enterContext(tempfile.TemporaryDirectory())
        for name, text in PROGRAMS.items():
            Path(self.top, name).write_text(f"#!/bin/sh\n{text}\n", "ascii")
            Path(self.top, name).chmod(0o755)

    def call(self, agent, action, code=0, **params):
        environment = {f"OCF_RESKEY_{name}": value for name, value in params.items()}
        environment |= {"PATH": f"{self.top}:/usr/bin:/bin", "HA_VARRUN": self.top}
        done = subprocess.run([TOP / "agents/ocf" / agent, action], env=environment, text=True,
                              capture_output=True, check=False, timeout=60)
        self.assertEqual(done.returncode, code, done.stderr)
        return done.stdout.strip()

    def test_ping(self):
        self.assertEqual(self.call("ping", "start", host_list="up down late", multiplier="10"),
                         "-n pingd -B 20 -d 5s")
        self.assertEqual(self.call("ping", "monitor", host_list="down", use_fping="0"),
                         "-n pingd -U 0 -d 5s")
        self.call("ping", "monitor", 1, host_list="up down", failure_score="2")
        self.assertEqual(self.call("ping", "stop"), "-n pingd -D -d 5s")
        self.call("ping", "monitor", 7)

    def test_diskfree(self):
        for action, limit, health in ("start", "0K", "green"), ("monitor", "99999T", "red"):
            self.assertEqual(self.call("diskfree", action, min_disk_free=limit),
                             f"-n #health-diskfree -U {health}")
        self.call("diskfree", "monitor", 1, min_disk_free="1G", disks=f"{self.top}/none")
        self.assertEqual(self.call("diskfree", "stop"), "-n #health-diskfree -D")
        self.call("diskfree", "monitor", 7)

    def test_bad_input_fails_only_the_start(self):
        for agent, params in (("ping", {}), ("ping", {"host_list": "up,down"}),
                              ("ping", {"host_list": "up", "attempts": "0"}),
                              ("diskfree", {}), ("diskfree", {"min_disk_free": "2xG"})):
            for action, code in ("start", 6), ("monitor", 7), ("stop", 0):
                self.call(agent, action, code, **params)


if __name__ == "__main__":
    suite.main()
