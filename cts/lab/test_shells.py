#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Unmodified crm and pcs, with Muster's programs where those of Pacemaker are:
some of what people do with them every day."""

import os
import shutil
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from lab import SKIPPED, LabTest, run_tests  # noqa: E402

# A namespace of its own, in which nothing of Pacemaker answers.
IN_PLACE = """
for helpers in /usr/libexec/muster/pcmk /usr/local/libexec/muster/pcmk; do
    [ ! -d $helpers ] || break
done
top=/run/shells
mkdir -p $top/orig $top/sbin $top/daemons /usr/lib/pacemaker
mount --bind /usr/sbin $top/orig
if [ ! -L $top/sbin/cibadmin ]; then
    ln -sfn $top/orig/* $top/sbin/
    for file in $helpers/*; do
        case $file in
        */pacemaker-*) ln -sfn "$file" $top/daemons/ ;;
        *) ln -sfn "$file" $top/sbin/ ;;
        esac
    done
fi
mount --bind $top/sbin /usr/sbin
mount --bind $top/daemons /usr/lib/pacemaker
export PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=$top LC_ALL=C.UTF-8 TERM=dumb
cd $top
"""


class Shells(LabTest):
    @classmethod
    def prepare_lab(cls):
        cls.lab.write("node1", "/run/in-place", IN_PLACE)
        cls.lab.muster("node1", "configure", "property",
                       "stonith-enabled=false")

    def ask(self, line, code=0):
        """What a shell prints."""
        done = self.lab.run("node1", "unshare", "--mount", "sh", "-c",
                            f". /run/in-place; {line}", check=False)
        self.assertEqual(done.returncode, code,
                         f"{line}: {done.stdout}{done.stderr}")
        return done.stdout

    def place(self, name):
        return self.resource(name)["nodes"]

    def test_crm(self):
        self.ask("crm configure primitive web ocf:heartbeat:Dummy "
                 "op monitor interval=10s timeout=20s")
        self.settle()
        self.assertIn("web", self.ask("crm status"))
        self.ask("crm configure location there web 100: node3")
        self.ask("crm configure verify")
        self.ask("crm resource stop web")
        self.settle()
        self.assertEqual(self.place("web"), [])
        self.ask("crm resource start web")
        self.settle()
        self.assertEqual(self.place("web"), ["node3"])
        self.ask("crm node standby node3")
        self.settle()
        self.assertNotEqual(self.place("web"), ["node3"])
        self.ask("crm node online node3")
        self.ask("crm cib new copy && crm -c copy configure delete there")
        self.assertIn("there", self.configuration())
        self.ask("crm cib commit copy")
        self.assertNotIn("there", self.configuration())

    def test_pcs(self):
        self.ask("pcs resource create mail ocf:pacemaker:Dummy --wait=60")
        node = self.place("mail")[0]
        other = next(name for name in self.lab.nodes if name != node)
        self.ask("pcs resource disable mail --safe")
        self.ask("pcs resource enable mail --wait=60")
        self.ask(f"pcs resource move mail {other}")
        self.settle()
        self.assertEqual(self.place("mail"), [other])
        self.assertNotIn("cli-", self.configuration())
        self.ask("pcs property set no-quorum-policy=freeze")
        self.assertIn("no-quorum-policy=freeze", self.configuration())
        self.ask("pcs cluster cib old && cp old new && "
                 "pcs -f new resource delete mail && "
                 "pcs cluster cib-push new diff-against=old")
        self.assertNotIn("mail", self.configuration())
        # A configuration of yesterday replaces nothing of today.
        self.ask("cibadmin --replace --xml-file old", code=103)


if __name__ == "__main__":
    if not shutil.which("crm") or not shutil.which("pcs"):
        print("not installed: crmsh or pcs")
        sys.exit(SKIPPED)
    run_tests()
