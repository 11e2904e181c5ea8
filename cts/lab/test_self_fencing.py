#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Without a fence device, a lease fences a node, and resets no node that is healthy or empty."""

import os
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from lab import DUMMY, Lab, LabTest, run_tests  # noqa: E402

STATE = "/run/resource-agents/Dummy-web.state"


class SelfFencing(LabTest):
    shares_lab = False

    def prepare_lab(self):
        self.good("configure", "load", "update", "-", text=(
            f"primitive web {DUMMY} op monitor interval=5s\n"
            "location near web 100: node2\nproperty stonith-enabled=true\n"))
        self.wait_running("node2")
        self.settle()

    def hosts(self):
        hosts = sorted(name for name, _ in self.lab.both(STATE))
        self.assertLessEqual(len(hosts), 1, "web runs twice")
        return hosts

    def wait_running(self, *nodes):
        self.lab.wait(lambda: set(self.hosts()) & set(nodes), f"web runs on one of {nodes}")

    def fenced(self):
        return [(one["target"], one["device"]) for one in self.status()["fencing"]
                if one["state"] == "done"]

    def wait_whole(self):
        self.lab.wait_online()
        self.lab.wait_armed()
        self.wait_running("node2")
        self.settle()


class ThreeNodes(SelfFencing):
    @classmethod
    def make_lab(cls):
        return Lab(3, "--watchdog", "--outage", "3s")

    def test_a_lost_node_is_reset_only_if_it_runs_something(self):
        self.lab.isolate("node3")
        self.lab.wait(lambda: self.fenced() == [("node3", "watchdog")], "node3 is fenced")
        self.lab.rejoin("node3")
        self.wait_whole()
        self.assertEqual(self.lab.resets(), [])

        self.lab.isolate("node2")
        self.wait_running("node1", "node3")
        self.assertEqual(self.lab.resets(), ["node2"])

    def test_restarts_and_shutdowns_reset_no_node(self):
        for restart in ("kill-guard", "restart-guard", "restart-corosync"):
            before = self.lab.processes("node2", "muster-guard|corosync")
            self.lab.ask(restart, "node2")
            self.lab.wait(lambda known=before: set(
                self.lab.processes("node2", "muster-guard|corosync")) - set(known), restart)
            self.wait_whole()
        for node in self.lab.nodes:
            self.lab.halt(node)
            self.lab.wait(lambda name=node: not self.lab.is_on(name), f"{node} is off")
        self.assertEqual(self.lab.resets(), [])


class TwoNodes(SelfFencing):
    @classmethod
    def make_lab(cls):
        return Lab(2, "--watchdog", "--witness", "--outage", "3s")

    def test_the_survivor_takes_over_and_is_disarmed_until_the_other_returns(self):
        self.lab.cut("node2")
        self.wait_running("node1")
        self.assertEqual(self.fenced(), [("node2", "watchdog")])
        self.lab.wait(lambda: self.lab.lease_states("node1").get("node1") == "unarmed", "disarmed")
        self.lab.boot("node2")
        self.wait_whole()
        self.assertEqual(self.lab.resets(), [])


if __name__ == "__main__":
    run_tests()
