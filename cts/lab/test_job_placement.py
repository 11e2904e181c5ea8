#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The load reports and the properties reach the placement of jobs, its reasons and its preview.

cts/unit/test_job_pick.c and test_job_starvation.c test the policy itself.
"""

import json
import os
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from lab import Lab, LabTest, run_tests  # noqa: E402


class Placement(LabTest):
    @classmethod
    def make_lab(cls):
        return Lab(2)

    @classmethod
    def prepare_lab(cls):
        cls.lab.muster("node1", "configure", "property", "stonith-enabled=false",
                       "job-user-limit=1")

    def submit(self, *words):
        number = self.good("job", "submit", *words).strip()
        self.addCleanup(self.tool, "job", "wait", number)
        self.addCleanup(self.tool, "job", "cancel", number)
        return number

    def await_reason(self, number, text):
        for node in self.lab.nodes:
            self.lab.wait(lambda node=node: text in json.loads(
                self.good("job", "show", "--format", "json", number, node=node))["reason"],
                f"{node} reports: {text}")

    def test_memory_needs_no_declaration(self):
        self.await_reason(self.submit("--need", "memory=900000000", "--", "true"),
                          "it can never start")
        preview = json.loads(self.good("job", "submit", "--dry-run", "--format", "json",
                                       "--need", "memory=200", "--", "true"))
        self.assertEqual([job["state"] for job in preview["jobs"]], ["running"])
        number = self.submit("--need", "memory=200", "--", "true")
        self.assertEqual(self.tool("job", "wait", number).returncode, 0)

    def test_a_user_has_a_limit(self):
        self.await_reason(self.submit("--array", "1-2", "--", "sleep", "600"),
                          'user "root" has reached job-user-limit')


if __name__ == "__main__":
    run_tests()
