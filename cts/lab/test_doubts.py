#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""What the cluster cannot know it neither assumes nor keeps to itself; what it knew of a
node that was away it does not hold against it."""

import os
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from lab import LabTest, run_tests  # noqa: E402

STUBBORN = """#!/bin/sh
# A database that can be neither demoted nor stopped while a file is there.
case $1 in
demote | stop) [ ! -e /run/stubborn ] || exit 1 ;;
esac
exec /usr/lib/ocf/resource.d/heartbeat/Stateful "$1"
"""
CONFIGURATION = """\
primitive power stonith:fence_lab params pcmk_host_list="node1 node2 node3"
primitive db ocf:lab:Stubborn params state=/run/db op stop on-fail=block \\
  op monitor interval=4s role=Promoted op monitor interval=5s role=Unpromoted
clone databases db meta promotable=true
location first databases role=Promoted 1000: node2
property stonith-enabled=true stonith-action=off
"""
COUNTED = """#!/bin/sh
[ "$1" != start ] || echo start >>/var/log/starts
exec /usr/lib/ocf/resource.d/heartbeat/Dummy "$1"
"""


class LateShot(LabTest):
    def test_a_node_that_is_about_to_be_reset_gets_no_work(self):
        """It boots by itself; the switch does what it was told, though its agent is ended."""
        self.lab.install_agent("Counted", COUNTED)
        self.good("configure", "load", "update", "-", text="""\
primitive power stonith:fence_lab params pcmk_host_list="node1 node2 node3"
primitive web ocf:lab:Counted
location home web 100: node3
property stonith-enabled=true
""")
        self.settle()
        self.lab.fence_mode("slow", 6000)
        self.lab.cut("node3")
        self.lab.wait(lambda: self.lab.events("power-asked"), "the switch is asked")
        self.lab.fence_mode("ok")
        self.lab.boot("node3")
        self.lab.wait(lambda: self.lab.events("power-confirmed"), "the switch resets node3")
        self.assertEqual(self.lab.log("node3", "starts").split(), ["start"])

        self.lab.wait(lambda: self.lab.log("node3", "starts").split() == ["start"] * 2,
                      "web is at home again")


class Doubts(LabTest):
    @classmethod
    def prepare_lab(cls):
        cls.lab.install_agent("Stubborn", STUBBORN)
        cls.lab.muster("node1", "configure", "load", "update", "-", text=CONFIGURATION)

    def primaries(self):
        return [node for node in self.lab.nodes
                if self.lab.shell(node, "cat /run/db", check=False).strip().lower()
                in ("master", "promoted")]

    def problems(self):
        return [one["text"] for one in self.status()["problems"]]

    def test_nobody_is_promoted_beside_a_primary_that_would_not_end(self):
        self.settle()
        self.assertEqual(self.primaries(), ["node2"])
        self.lab.run("node2", "touch", "/run/stubborn")
        self.tool("node", "standby", "node2")
        self.lab.wait(lambda: "promote is blocked by a safety check: "
                      "the resource might be promoted on node \"node2\""
                      in self.problems(), "status says why nobody takes over")
        self.assertEqual(self.primaries(), ["node2"])

        self.lab.run("node2", "rm", "/run/stubborn", "/run/db")
        self.done("resource", "cleanup", "db")
        self.settle()
        self.assertIn(self.primaries(), (["node1"], ["node3"]))
        self.done("node", "online", "node2")

    def test_a_device_was_right_to_say_off_of_a_node_that_is_back(self):
        self.settle()
        self.lab.cut("node3")
        self.lab.wait_online(["node1", "node2"])
        self.settle()
        self.done("fence", "check")
        self.lab.boot("node3")
        self.lab.wait_online()
        self.settle()
        self.assertEqual([text for text in self.problems() if "cannot currently be fenced" in text],
                         [])


if __name__ == "__main__":
    run_tests()
