#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""A change of parameters leaves nothing of the former instance behind."""

import os
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from lab import Lab, LabTest, run_tests  # noqa: E402


class Change(LabTest):
    @classmethod
    def make_lab(cls):
        return Lab(1, remote=1)

    def states(self):
        self.settle()
        return sorted(self.lab.shell(node, "grep -H . /run/db-*").strip()
                      for node in self.lab.nodes + self.lab.remotes)

    def test_demote_and_stop_use_the_former_parameters(self):
        self.lab.wait_remotes()
        self.good("configure", "load", "update", "-", text="""
            property stonith-enabled=false
            primitive db ocf:heartbeat:Stateful params state=/run/db-a op monitor interval=1s
            clone dbs db meta promotable=true""")
        self.lab.wait(lambda: self.states() == ["/run/db-a:master", "/run/db-a:slave"], "it runs")

        self.good("resource", "unmanage", "dbs")
        self.good("resource", "param", "db", "set", "state", "/run/db-b")
        self.good("resource", "param", "db", "set", "state", "/run/db-c")
        self.good("resource", "manage", "dbs")
        self.lab.wait(lambda: self.states() == ["/run/db-c:master", "/run/db-c:slave"],
                      "only the new instances run")


if __name__ == "__main__":
    run_tests()
