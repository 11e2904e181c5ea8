#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""A few rounds of random faults while people work; see cts/chaos/chaos.py.

Seeds are fixed, so that a build meets the same faults as the one before. Longer runs
with other seeds are made by hand.
"""

import os
import subprocess
import sys
import unittest

sys.dont_write_bytecode = True
HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, HERE)
from lab import run_tests  # noqa: E402

CHAOS = f"{HERE}/../chaos/chaos.py"


class Chaos(unittest.TestCase):
    def play(self, *words):
        done = subprocess.run([CHAOS, *words], capture_output=True, text=True, check=False)
        print(done.stdout.rstrip().rpartition("\n")[2])
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_random_faults(self):
        self.play("--seed", "7", "--rounds", "4")

    def test_faults_that_once_did_harm(self):
        """A change that one node alone had stored came back, and a daemon that died
        within its first look left two promoted."""
        self.play("--script", "half-stored node1 for 0.5; kill-daemon-often node2 for 1")

    def test_two_nodes_with_a_quorum_device(self):
        self.play("--nodes", "2", "--quorum-device", "--script",
                  "qnetd-cut + qdevice-crash node2 for 3; cut node1 for 4")

    def test_without_a_fence_device(self):
        self.play("--watchdog", "--script", "freeze-node node1 + kill-guard node2 for 5")

    def test_a_split_hides_an_orderly_leave(self):
        self.play("--watchdog", "--nodes", "2", "--script", "split + restart-corosync node2 for 7")


if __name__ == "__main__":
    run_tests()
