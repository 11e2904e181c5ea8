#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Real databases recover from the events of failover.py and lose no acknowledged write."""

import os
import sys
import unittest

sys.dont_write_bytecode = True
sys.path.insert(0, f"{os.path.dirname(os.path.abspath(__file__))}/../lab")
from failover import EVENTS, Failover
from lab import run_tests
from managers import Muster
from servers import MariaDB, Redis


class Databases(unittest.TestCase):
    def play(self, server):
        if not server.is_installed:
            self.skipTest(f"needs the package {server.package}")
        for outage in Failover(server(Muster())).play(EVENTS):
            print(f"{outage.step}: no write for {outage.until - outage.since:.1f} s", flush=True)

    def test_mariadb(self):
        self.play(MariaDB)

    def test_redis(self):
        self.play(Redis)


if __name__ == "__main__":
    run_tests()
