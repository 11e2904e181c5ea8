#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""PostgreSQL with synchronous replication while a client writes.

The agent is that of the distribution, configured as its manual says. What it
needs of the cluster is what agents of databases need: promotion scores that it
sets in its monitor, notifications, attributes that last, helper commands.
"""

import os
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from lab import SKIPPED, Lab, run_tests  # noqa: E402
from pgsql import CONFIGURATION, PROGRAMS, DatabaseTest  # noqa: E402


class Database(DatabaseTest):
    """A switchover, then the loss of the primary."""

    @classmethod
    def make_lab(cls):
        return Lab(3, "--boot-delay", "500")

    def prepare_lab(self):
        self.make_database("node1")
        self.done("configure", "load", "update", "-", text=CONFIGURATION)

    def test_what_is_acknowledged_survives_a_switchover_and_a_power_cut(self):
        client = self.begin_client()
        first = self.wait_for_writes("at first")
        second = self.wait_for_replica(first)
        third, = {*self.lab.nodes} - {first, second}
        refused = self.tool("resource", "move", "databases", third)
        self.assertIn("promotion score", refused.stderr)
        self.done("resource", "move", "databases", second)
        self.lab.wait(lambda: self.primaries() == [second],
                      f"{second} is the primary")
        self.assertEqual(self.wait_for_writes("after the switchover"), second)

        self.assertEqual(self.wait_for_replica(second), third)
        self.settle(second)
        self.lab.cut(second)
        self.lab.wait(lambda: self.primaries() == [third],
                      f"{third} is the primary")
        self.assertEqual(self.wait_for_writes("after the power cut"), third)

        self.end_client(client)
        self.assert_nothing_lost(third)


if __name__ == "__main__":
    if not PROGRAMS:
        print("PostgreSQL is not installed; cts/packages installs it where the"
              " distribution has it")
        sys.exit(SKIPPED)
    run_tests()
