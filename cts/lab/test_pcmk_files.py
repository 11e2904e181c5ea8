#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The files in /var/lib/pacemaker that pcs and crmsh read, with the real programs."""

import os
import re
import shutil
import sys
import unittest

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from lab import Lab, LabTest, run_tests  # noqa: E402

CIB = "/var/lib/pacemaker/cib"
INPUTS = "/var/lib/pacemaker/pengine"
NAMES = "$(dirname $(command -v muster))/../libexec/muster/pcmk"
# The transitions that "crm history" finds in a log.
TRANSITIONS = """
import sys
from crmsh import logparser
for line in sys.stdin:
    if logparser._transition_start_re().search(line):
        print("start")
    elif end := logparser._transition_end_re().search(line):
        print(end.group(4))
"""


class Files(LabTest):
    @classmethod
    def make_lab(cls):
        return Lab(1)

    @classmethod
    def prepare_lab(cls):
        cls.lab.muster("node1", "configure", "property", "stonith-enabled=false")

    def shell(self, script, **options):
        return self.lab.shell("node1", f"PATH={NAMES}:$PATH; {script}", **options)

    def until(self, script):
        self.lab.wait(lambda: self.lab.run("node1", "sh", "-c", f"PATH={NAMES}:$PATH; {script}",
                                           check=False).returncode == 0, script)

    def add(self, name):
        self.done("configure", "primitive", name, "ocf:heartbeat:Dummy", "--wait")
        self.until(f"grep -q {name} {CIB}/cib.xml")

    def test_copy_is_current_and_private(self):
        self.add("first")
        self.add("second")
        self.assertEqual(self.shell(f"stat -c '%U:%G %a' {CIB} {CIB}/cib.xml").split(),
                         ["hacluster:haclient", "750", "hacluster:haclient", "600"])
        self.assertEqual(self.shell(f"muster --file {CIB}/cib.xml configure show"),
                         self.shell("muster configure show"))
        checkpoint = self.shell(f"cat $(ls -v {CIB}/cib-*.raw | tail -n 1)")
        self.assertIn("first", checkpoint)
        self.assertNotIn("second", checkpoint)
        self.shell(f"test -e {CIB}/cib.muster")

    @unittest.skipUnless(shutil.which("pcs"), "pcs is not installed")
    def test_pcs_saves_the_configuration(self):
        self.add("precious")
        self.assertIn("precious", self.shell(
            "pcs config backup /run/saved && tar -xOjf /run/saved.tar.bz2 cib.xml"))
        self.assertIn("checkpoint 1:", self.shell("pcs config checkpoint 2>&1"))

    def test_files_of_other_programs_are_kept(self):
        self.add("before")
        self.shell(f"cd {CIB}; rm cib.xml cib.xml.sig; echo restored >cib.xml")
        self.add("after-restore")
        self.shell(f"grep -x restored {CIB}/cib.xml.found")
        self.until("grep -q cib.xml.found /var/log/musterd.log")
        self.shell(f"cd {CIB}; rm cib.xml cib.xml.sig; echo own >cib.xml; echo 42 >cib.xml.sig")
        self.add("after-pacemaker")
        self.assertEqual(self.shell(f"last=$(ls -v {CIB}/cib-*.raw | tail -n 1);"
                                    " cat $last $last.sig").split(), ["own", "42"])

    @unittest.skipUnless(shutil.which("bzip2"), "bzip2 is not installed")
    def test_input_gives_the_plan_again(self):
        self.add("replayed")
        self.done("resource", "stop", "replayed", "--wait")
        log = self.shell("cat /var/log/musterd.log")
        path = re.findall(r"saving inputs in (\S+)", log)[-1]
        self.until(f"crm_simulate -S -x {path} | grep -E 'Stop +replayed'")
        self.assertEqual(self.shell(f"stat -c %a {path}").strip(), "600")
        self.until(f"grep -F 'Source={path})' /var/log/musterd.log")
        with self.subTest("crmsh reads the log"):
            if not shutil.which("crm"):
                self.skipTest("crmsh is not installed")
            self.lab.write("node1", "/run/transitions.py", TRANSITIONS)
            found = self.shell("/usr/bin/python3 /run/transitions.py </var/log/musterd.log")
            self.assertEqual(found.split()[-2:], ["start", "Complete"])

        self.done("configure", "property", "pe-input-series-max=0")
        self.addCleanup(self.done, "configure", "property", "pe-input-series-max=4000")
        self.done("resource", "start", "replayed", "--wait")
        self.assertEqual(self.shell("cat /var/log/musterd.log").count("saving inputs"),
                         log.count("saving inputs"))


if __name__ == "__main__":
    run_tests()
