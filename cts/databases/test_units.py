#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Systemd units that are not plain services, as resources of one node that boots systemd."""

import os
import shutil
import sys
import unittest

sys.dont_write_bytecode = True
sys.path.insert(0, f"{os.path.dirname(os.path.abspath(__file__))}/../lab")
import booted
from lab import run_tests
from managers import Muster

SERVICE = "[Service]\nExecStart=sleep infinity\n"
FILES = {"sleeper@.service": SERVICE, "plain.service": SERVICE, "x.service": SERVICE,
         "x.timer": "[Timer]\nOnActiveSec=1d\n", "x.socket": "[Socket]\nListenStream=/run/x.sock\n",
         "srv-m.mount": "[Mount]\nWhat=tmpfs\nWhere=/srv/m\nType=tmpfs\n"}
AGENTS = ("systemd:sleeper@b", "systemd:x.timer", "systemd:x.socket", "systemd:srv-m.mount",
          "service:plain")


@unittest.skipUnless(shutil.which("systemd-nspawn"), "needs the package systemd-container")
class Units(unittest.TestCase):
    def setUp(self):
        self.machine = machine = booted.Machine()
        self.addCleanup(machine.end)
        machine.make()
        for name, text in FILES.items():
            machine.write(f"etc/systemd/system/{name}", text)
        if not booted.install_into(machine):
            self.skipTest("musterd is not built")
        if not machine.boot():
            self.skipTest(machine.excuse())
        machine.run("systemctl start musterd")
        machine.wait("muster configure property stonith-enabled=false", "a cluster of one")

    def test_start_failure_recovery_and_stop(self):
        run, wait = self.machine.run, self.machine.wait
        for number, agent in enumerate(AGENTS):
            name, unit = f"r{number}", agent.partition(":")[2]
            run(f"muster configure primitive {name} {agent} op monitor interval=2s")
            wait(f"systemctl is-active {unit} && muster wait", f"{unit} starts")
            run(f"systemctl stop {unit}")
            wait(f"systemctl is-active {unit} && muster wait", f"{unit} is recovered")
            self.assertEqual(run(f"{Muster.helpers}/crm_failcount -r {name} -N solo -G -q"), "1", unit)
            run(f"muster resource stop {name} && muster wait")
            self.assertEqual(run(f"systemctl is-active {unit}", check=False), "inactive", unit)


if __name__ == "__main__":
    run_tests()
