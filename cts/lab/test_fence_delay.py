#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""A split of two nodes that heals during the fence delay, with real Corosync."""

import os
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from lab import Lab, LabTest, run_tests  # noqa: E402


class Return(LabTest):
    @classmethod
    def make_lab(cls):
        return Lab(2)

    def test_the_node_is_admitted_and_the_status_reports_no_failure(self):
        lab = self.lab
        self.good("--wait", "configure", "primitive", "power", "stonith:fence_lab", "params",
                  "pcmk_delay_base=10min")
        lab.isolate("node2")
        lab.wait(lambda: "waiting for a planned delay" in self.tool("status").stdout, "the delay runs")
        lab.rejoin("node2")
        lab.wait_online()
        self.assertIn("cancelled", self.good("fence", "history"))
        self.assertNotIn("fencing failed", self.tool("status").stdout)
        self.assertIn("fencing cancelled", self.tool("status").stdout)


if __name__ == "__main__":
    run_tests()
