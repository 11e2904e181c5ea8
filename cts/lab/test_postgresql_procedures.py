#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Planned work on a database under ocf:muster:postgresql needs no manual step and loses no row.
Within a test, nothing but the commands themselves waits for a standby."""

import os
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from lab import SKIPPED, Lab, LabTest, run_tests  # noqa: E402
from postgresql import BINDIR, CLONE, DATA, PRIMITIVE, Database  # noqa: E402


class Procedures(LabTest):
    @classmethod
    def make_lab(cls):
        return Lab(3, "--token", "5000")

    @classmethod
    def prepare_lab(cls):
        cls.database = cls.enterClassContext(Database(cls.lab))
        cls.database.create()
        cls.database.configure(more="rsc_defaults hold-time=0\n")
        cls.database.start_client()

    def setUp(self):
        super().setUp()
        self.primary = self.database.wait_for_redundancy()
        self.standbys = sorted(set(self.lab.nodes) - {self.primary})

    def tearDown(self):
        self.database.wait_for_writes()
        self.database.verify()

    def run_command(self, *words):
        """Returns the output of a command that must succeed."""
        done = self.lab.muster("node1", *words, check=False, timeout_s=300)
        if done.returncode != 0:
            self.fail(f"{words}: {done.stdout}{done.stderr}{self.database.describe(10)}")
        return done.stdout + done.stderr

    def record(self):
        return self.good("configure", "show", f"{PRIMITIVE}-replication")

    def test_drain_and_drill(self):
        self.assertNotIn("warning", self.run_command("node", "drain", self.primary))
        self.assertIn(self.database.find_primary(), self.standbys)
        self.run_command("node", "drain", self.standbys[0])
        self.assertIn("too few other instances", self.tool("node", "drain", self.standbys[1]).stderr)
        self.run_command("node", "online", self.primary)
        self.run_command("node", "drain", self.standbys[1])
        self.assertEqual(self.database.find_primary(), self.primary)
        self.run_command("node", "online", *self.standbys, "--wait")
        self.run_command("drill")

    def test_live_drill(self):
        self.run_command("drill", "--live", CLONE, "--yes", "--timeout", "90s", "--output", "/run/drill.txt")
        self.assertEqual(self.database.find_primary(), self.primary)

    def test_record_survives_apply_and_rollback(self):
        self.lab.write("node1", "/run/old.crm", self.good("configure", "show") + "property batch-limit=9\n")
        revision = self.status()["cluster"]["revision"].rpartition(".")[0]
        old = self.record()
        self.run_command("resource", "move", CLONE, self.standbys[0])
        self.run_command("apply", "/run/old.crm")
        self.assertEqual(self.database.wait_for_redundancy(), self.standbys[0])
        new = self.record()
        self.assertNotEqual(new, old)
        for target in revision, "0.1":
            self.run_command("rollback", target, "--yes")
            self.assertEqual(self.record(), new)

    def test_update_with_a_new_copy(self):
        self.lab.write(self.standbys[0], "/run/erase", "")
        self.run_command("cluster", "update", "--yes", "--wait-timeout", "90s", "--",
                         "sh", "-c", f"[ ! -e /run/erase ] || rm -r {DATA}")
        self.assertIn(self.database.wait_for_redundancy(), self.standbys)
        self.assertEqual(self.run_command("status").count("standby, sync"), 2)


if __name__ == "__main__":
    if not BINDIR:
        print("PostgreSQL is not installed; cts/packages installs it")
        sys.exit(SKIPPED)
    run_tests()
