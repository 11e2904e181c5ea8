#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Nodes with unequal limits measure their load, and commands and rules see it.

The load is one of memory, which does not depend on how busy the machine is."""

import glob
import json
import os
import signal
import subprocess
import sys
import unittest

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from lab import DUMMY, PROGRAM, Lab, LabError, LabTest, client, run_tests  # noqa: E402

HOG = """#!/bin/sh
case $1 in
meta-data) exec /usr/lib/ocf/resource.d/heartbeat/Dummy meta-data ;;
start)
    python3 -c 'import time; block = b"x" * (100 << 20); time.sleep(9999)' >/dev/null 2>&1 &
    echo $! >/run/hog ;;
stop) [ ! -e /run/hog ] || kill "$(cat /run/hog)"; rm -f /run/hog ;;
monitor) [ -e /run/hog ] || exit 7 ;;
esac
"""
CONFIGURATION = f"""\
property stonith-enabled=false balance=off balance-hold=0
primitive hog ocf:lab:Hog
primitive idle {DUMMY}
location hog-home hog inf: node1
location idle-home idle 10: node1
"""
RULE = "location roomy idle rule 100: #load-memory lt 20\n"


class Load(LabTest):
    @classmethod
    def make_lab(cls):
        return Lab(2, "--cpus", "0.5,max", "--memory", "400,4000")

    @classmethod
    def setUpClass(cls):
        try:
            super().setUpClass()
        except LabError as error:
            if "no writable cgroup" in str(error):
                raise unittest.SkipTest(str(error)) from error
            raise

    @classmethod
    def prepare_lab(cls):
        cls.lab.install_agent("Hog", HOG)
        cls.lab.muster("node1", "configure", "load", "update", "-", text=CONFIGURATION)
        cls.lab.wait(lambda: cls.usage("hog").get("observed_ms") and
                     cls.usage("hog")["memory_mib"] >= 100 and
                     cls.loads()["node1"]["memory_available_mib"] <= 300 and cls.loads()["node2"],
                     "node2 has both reports", pause_s=0.3)

    @classmethod
    def loads(cls):
        return {name: node["load"] for name, node in cls.lab.nodes_told("node2").items()}

    @classmethod
    def usage(cls, resource):
        found = (cls.loads().get("node1") or {}).get("resources", [])
        return next((one for one in found if one["id"] == resource), {})

    def attributes(self, node):
        return self.lab.nodes_told("node2")[node]["attributes"]

    def test_1_each_node_reports_its_own_limits_and_resources(self):
        loads = self.loads()
        self.assertEqual(loads["node1"]["cpu_capacity_milli"], 500)
        self.assertGreaterEqual(loads["node2"]["cpu_capacity_milli"], 1000)
        self.assertEqual(loads["node1"]["memory_total_mib"], 400)
        self.assertLess(self.usage("hog")["memory_mib"], 150)
        status = self.good("status", "--full")
        self.assertRegex(status, r"node1 .*cpu \d+%, memory \d+%")
        self.assertRegex(status, r"LOAD OF node1\n(  .*\n)*  pressure .*\n(  .*\n)*"
                                 r"  resource  hog: cpu .*, memory 1\d\d MiB")
        metrics = self.good("metrics")
        self.assertIn("\nmuster_balance_paused 0\n", metrics)
        self.assertIn('\nmuster_node_cpu_capacity_cores{node="node1"} 0.5\n', metrics)
        self.assertIn('\nmuster_node_memory_capacity_bytes{node="node1"} 419430400\n', metrics)
        self.assertIn('\nmuster_resource_memory_used_bytes{node="node1",resource="hog"} 1', metrics)

    def test_2_a_rule_sees_the_load_as_its_preview_did(self):
        self.assertNotIn("#load-memory", self.attributes("node1"))
        preview = self.good("--dry-run", "configure", "load", "update", "-", text=RULE)
        self.assertRegex(preview, r"idle.*node2")
        self.good("configure", "load", "update", "-", text=RULE)
        self.lab.wait(lambda: self.resource("idle")["nodes"] == ["node2"], "idle has moved")
        self.settle()
        self.assertRegex(self.good("why", "idle"), r"#load-memory is [2-9]0, not less than 20")
        self.assertRegex(self.good("simulate", "load", "node2", "memory", "90"), r"idle.*node1")
        self.assertEqual(self.tool("simulate", "load", "node2", "memory", "90%").returncode, 2)
        self.good("configure", "delete", "roomy")
        self.lab.wait(lambda: "#load-memory" not in self.attributes("node1"), "it is withdrawn")

    def test_3_doubtful_rules_are_reported(self):
        for rule, warning in (("-50: #load-cpu gt 80", "negative score"),
                              ("50: #load-cpu lt 80", "exceeds resource-stickiness"),
                              ("50: #load-cpu lt 0.8", "from 0 to 100"),
                              ("50: '#load-mem' lt 80", "not a built-in node attribute")):
            done = self.tool("--dry-run", "configure", "load", "update", "-",
                             text=f"location doubt idle rule {rule}\n")
            self.assertIn(warning, done.stderr)
        done = self.done("--dry-run", "configure", "load", "update", "-", text=(
            "rsc_defaults resource-stickiness=100\nlocation fine idle rule 50: #load-cpu lt 80\n"))
        self.assertNotIn("#load-cpu", done.stderr)

    def test_3_a_pause_without_an_end_is_reported(self):
        done = self.done("configure", "property", "balance=auto", "balance-paused-until=tomorrow")
        self.assertIn("is not a time", done.stderr)
        self.assertIn("\nmuster_balance_paused 1\n", self.good("metrics"))
        self.good("configure", "property", "balance=off")

    def test_4_the_history_survives_a_restart_and_a_stopped_node_is_unknown(self):
        observed_ms = self.usage("hog")["observed_ms"]
        self.good("configure", "property", "maintenance-mode=true", "balance-hold=1h")
        self.lab.stop_daemon("node1")
        self.lab.wait(lambda: self.loads()["node1"] is None, "the load of node1 is unknown")
        self.assertNotIn('capacity_cores{node="node1"}', self.good("metrics", node="node2"))
        self.lab.start_daemon("node1")
        first = self.lab.wait(lambda: self.usage("hog"), "node1 reports its resources again")
        self.assertGreaterEqual(first["observed_ms"], observed_ms)

    def test_5_invalid_limits_are_refused(self):
        for option, value in ("--cpus", "1,2,3"), ("--cpus", "0"), ("--memory", "1G"):
            done = subprocess.run([PROGRAM, "up", "2", "--no-daemon", "--name", f"{self.lab.name}x",
                                   option, value], capture_output=True, text=True, check=False)
            self.assertIn(f"for {option}: expected", done.stderr)

    def test_6_the_cgroups_go_when_the_lab_is_killed(self):
        with open(self.lab.places.cgroups, encoding="utf-8") as file:
            tops = json.load(file)
        self.assertTrue(any(glob.glob(f"{top}/node1") for top in tops))
        os.kill(client.keeper_pid(self.lab.places), signal.SIGKILL)
        self.lab.wait(lambda: not any(map(os.path.exists, tops)), "the cgroups are removed")


if __name__ == "__main__":
    run_tests()
