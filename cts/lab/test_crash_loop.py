#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""What status, audit, updates and live drills make of a service that fails after its start.
cts/script/backoff-*.txt have the timing of the retries."""

import os
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from lab import DUMMY, Lab, LabTest, run_tests  # noqa: E402

STATE = "/run/app.state"
CONFIGURATION = f"""
primitive power stonith:fence_lab op monitor interval=60s
primitive app {DUMMY} params state={STATE} op monitor interval=500ms meta hold-time=1h
location home app 50: node1
location never app -inf: node3
"""


class CrashLoop(LabTest):
    @classmethod
    def make_lab(cls):
        return Lab(3)

    def setUp(self):
        super().setUp()
        self.good("configure", "load", "replace", "-", text=CONFIGURATION)
        self.good("resource", "cleanup", "--wait")
        self.await_health("healthy", 1)

    def meta(self, name, value):
        self.good("resource", "meta", "app", "set", name, value, "--wait")

    def await_health(self, health, tolerates, node="node1"):
        def is_reached():
            status = self.lab.muster_status(node)
            return (status.get("health") == health and status["cluster"]["idle"]
                    and status["cluster"]["tolerates"] == tolerates)
        self.lab.wait(is_reached, f"the cluster is {health}, and tolerates {tolerates}")

    def await_start(self, node):
        self.lab.wait(lambda: [name for name, _ in self.lab.both(STATE)] == [node],
                      f"app runs on {node}")
        self.settle()

    def fail_on(self, node, count=1):
        for _ in range(count):
            self.await_start(node)
            self.good("resource", "fail", "app", node, "--wait")

    def problem(self):
        return next(one for one in self.status()["problems"] if one["what"] == "app")

    def test_a_new_cluster_moves_and_retries(self):
        self.meta("failure-backoff", "1h")
        self.fail_on("node1", 3)
        self.fail_on("node2", 3)
        self.assertIn("next retry is on node1", self.problem()["next"])
        self.assertIn("next retry is on node1", " ".join(self.tool("why", "app").stdout.split()))
        self.meta("failure-backoff", "1s")
        self.await_start("node1")
        self.await_health("degraded", 0)

    def test_a_loop_without_a_threshold_is_not_healthy(self):
        self.meta("migration-threshold", "INFINITY")
        self.meta("hold-time", "0")
        self.fail_on("node1", 2)
        self.await_health("healthy", 1)
        self.fail_on("node1")
        self.assertEqual([self.problem()[key] for key in ("code", "severity")],
                         ["crash-loop", "warning"])
        self.good("configure", "location", "away", "app", "100:", "node2", "--wait")
        self.await_health("healthy", 0)

    def test_recovered_only_after_the_hold_time(self):
        self.fail_on("node1")
        self.await_health("degraded", 1)
        self.assertNotIn("recovered", self.problem()["next"])
        self.meta("hold-time", "2s")
        self.await_health("healthy", 1)
        self.assertIn("recovered", self.problem()["next"])

    def test_an_update_waits_for_the_hold_time(self):
        self.good("resource", "restart", "app")
        self.lab.shell("node1", "muster cluster update --yes --node node3 -- touch /run/updated"
                       " >/run/update.log 2>&1 &")
        self.lab.wait(lambda: "hold time" in self.tool("cluster", "update", "--status").stdout,
                      "the update waits")
        self.assertFalse(self.lab.both("/run/updated"))
        self.meta("hold-time", "1s")
        self.lab.wait(lambda: self.lab.both("/run/updated") and not self.status().get("procedure"),
                      "the update is done")

    def test_a_failed_live_drill_counts_until_one_passes(self):
        self.lab.shell("node1", "(muster drill --live app --yes --output /run/first;"
                       " echo $? >/run/new; mv /run/new /run/code) >/run/drill.log 2>&1 &")
        self.await_start("node2")
        self.lab.run("node2", "rm", STATE)
        self.lab.wait(lambda: self.lab.both("/run/code"), "the drill has ended")
        self.assertEqual(self.lab.shell("node1", "cat /run/code").strip(), "4")
        self.meta("hold-time", "1s")
        self.tool("drill", "app")
        self.good("node", "fence", "node2", "--yes", "--wait")
        for node in "node2", "node3":
            self.await_health("degraded", 0, node)
        self.lab.wait(lambda: self.tool("drill", "--live", "app", "--dry-run").returncode == 0,
                      "the drill can be repeated")
        self.good("drill", "--live", "app", "--yes", "--output", "/run/second")
        self.await_health("healthy", 1)


if __name__ == "__main__":
    run_tests()
