#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""A cluster update with reboots, on three booted machines that run the recipes for PostgreSQL and
nginx, while clients outside write and read. cts/bench/update measures the same cluster."""

import itertools
import os
import shutil
import sys

sys.dont_write_bytecode = True
HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, HERE)
from booted_update import Site  # noqa: E402
from lab import SKIPPED, run_tests  # noqa: E402


class Update(Site):
    def test_one_switchover_and_no_lost_write(self):
        forecast = self.forecast()
        self.assertEqual({one["resource"]: one["moves"] for one in forecast["services"]},
                         {"db": 1, "db-ip": 1, "ip": 2, "nginx": 2})
        self.assertEqual(self.update(), 1)
        servers = (line[3] for line in self.lines("nginx") if line[3] != "-")
        home, _, last = (name for name, _ in itertools.groupby(servers))
        self.assertEqual(last, home)
        nodes = sorted(self.ask("cluster update --status")["nodes"], key=lambda one: one["batch"])
        self.assertEqual([[one["name"]] for one in nodes],
                         [step["nodes"] for step in forecast["steps"]])


if __name__ == "__main__":
    if not all(map(shutil.which, ("ipmi_sim", "systemd-nspawn", "pg_basebackup", "nginx"))):
        print("ipmi_sim, systemd-nspawn, PostgreSQL or nginx is not installed")
        sys.exit(SKIPPED)
    run_tests()
