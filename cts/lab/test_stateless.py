#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Two machines without fencing run a stateless service, and no other."""

import os
import signal
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from lab import DUMMY, Lab, LabTest, run_tests  # noqa: E402
from service_network import ServiceNetwork  # noqa: E402


class Pair(LabTest):
    @classmethod
    def make_lab(cls):
        return Lab(2)

    def holders(self, name):
        return [node for node in self.lab.nodes if self.lab.is_on(node)
                and self.lab.files(node, f"/run/resource-agents/Dummy-{name}.state")]

    def risk(self, node):
        return [one["severity"] for one in self.status(node)["problems"]
                if one["code"] == "stateless"]

    def test_split_and_power_cut(self):
        self.define("balancer", more="op monitor interval=5s meta stateless=true")
        self.lab.wait(lambda: self.holders("balancer") == ["node1"], "it runs")
        for command in ("audit", "drill", "status"):
            self.good(command)
        self.assertIn("all resources are stateless", self.tool("check").stdout)
        self.assertEqual(self.risk("node1"), ["notice"])
        self.assertNotIn("problem", self.good("status").lower())

        meta = ("resource", "meta", "balancer")
        remedy = "muster resource meta balancer set stateless true"
        self.assertIn(remedy, self.tool("--dry-run", *meta, "delete", "stateless").stderr)
        self.good(*meta, "delete", "stateless")
        self.assertIn(remedy, str(self.status("node1")["problems"]))
        self.good(*remedy.split()[1:])
        self.good("status")

        refused = self.tool("configure", "primitive", "disk", "ocf:heartbeat:Filesystem", "params",
                            "device=/x", "directory=/y", "fstype=ext4", "meta", "stateless=true")
        self.assertNotEqual(refused.returncode, 0)
        self.assertIn("cannot be stateless", refused.stderr)
        self.good("configure", "load", "update", "-", text=f"primitive database {DUMMY}\n")
        self.settle()

        self.lab.isolate("node1")
        self.lab.wait(lambda: len(self.holders("balancer")) == 2, "both sides run it")
        self.assertEqual(self.risk("node2"), ["warning"])
        self.lab.rejoin("node1")
        self.lab.wait_online()
        self.settle()
        [holder] = self.holders("balancer")

        self.lab.cut(holder)
        self.lab.wait(lambda: self.holders("balancer"), "the other node takes over")
        self.assertEqual(self.holders("database"), [])


class Alone(LabTest):
    @classmethod
    def make_lab(cls):
        return Lab(2)

    def test_a_node_that_boots_alone_serves(self):
        self.define("balancer", more="op monitor interval=5s meta stateless=true")
        self.settle()
        self.lab.cut("node2")
        self.lab.cut("node1")
        self.lab.boot("node1")
        self.lab.wait(lambda: "UNKNOWN" in self.tool("status").stdout, "it waits")
        self.lab.wait(lambda: self.lab.files("node1", "/run/resource-agents/Dummy-balancer.state"),
                      "it serves")
        self.settle()
        self.assertEqual(self.status("node1")["health"], "degraded")
        self.assertIn("started alone", self.tool("status").stdout)
        self.assertIn("no quorum", self.tool("resource", "stop", "balancer").stderr)
        self.good("cluster", "force-start", "--yes")
        self.good("resource", "stop", "balancer")


class Address(LabTest):
    @classmethod
    def make_lab(cls):
        return Lab(2)

    def holders(self):
        return [node for node in self.lab.nodes
                if "192.0.2.10/" in self.lab.shell(node, "ip -o address")]

    def test_a_node_without_corosync_releases_it(self):
        ServiceNetwork(self.lab)
        self.good("configure", "load", "update", "-", text="""
            primitive ip ocf:muster:ip params ip=192.0.2.10 op monitor interval=1s meta stateless=true""")
        self.settle()
        self.assertEqual(self.holders(), ["node1"])
        for pid in self.lab.processes("node1", r"^\S*corosync"):
            os.kill(pid, signal.SIGKILL)
        self.lab.wait(lambda: self.holders() == ["node2"], "only node2 has the address")


if __name__ == "__main__":
    run_tests()
