#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Load balancing with real load: the right move is made after the hold time, and none follows.
cts/unit/test_balance.c tests each condition."""

import json
import os
import sys
import time

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
import overload  # noqa: E402
from lab import LabTest, run_tests  # noqa: E402

RELIEVED = {"db": ["node1"], "search": ["node3"]}


class Balance(LabTest):
    @classmethod
    def make_lab(cls):
        return overload.make_lab()

    def ask(self, *words):
        """On the largest node, where a command adds least to the load."""
        return self.good(*words, node="node3")

    def document(self, *words):
        return json.loads(self.ask(*words, "--format", "json"))

    def records(self):
        return [(one["by"], one["message"]) for one in self.document("revisions")["revisions"]
                if one["message"].startswith("load balancing")]

    def wait(self, condition, what):
        return self.lab.wait(condition, what, pause_s=1)

    def test_an_overloaded_node_sheds_one_service(self):
        overload.start_services(self.lab, "suggest")
        self.wait(lambda: "moving search to node3 would help" in self.ask("history"),
                  "the move is suggested")
        answer = {}
        self.wait(lambda: answer.update(self.document("balance")) or answer["moves"],
                  "the move is listed")
        self.assertEqual([(one["resource"], one["from"]["node"]) for one in answer["moves"]],
                         [("search", "node1")])
        self.assertGreaterEqual(answer["nodes"][0]["overloaded_ms"], overload.HOLD_S * 1000)
        self.assertRegex(self.ask("balance"), r"What uses the CPU of node1\n.*search \d+%")
        self.wait(lambda: "load balancing would move search from node1" in
                  self.ask("--dry-run", "configure", "property", "balance=auto"),
                  "the preview names the move")
        self.assertNotIn("load balancing would",
                         self.ask("--dry-run", "configure", "property", "balance=off"))
        self.assertEqual(self.records(), [])

        self.ask("configure", "property", "balance=auto")
        self.wait(lambda: overload.places(self.lab) == RELIEVED, "search moves to node3")
        time.sleep(overload.SETTLE_S + 2)  # A further move, or a pause, would be due by now.
        self.wait(lambda: not any(one["overloaded_ms"]
                                  for one in self.document("balance")["nodes"]),
                  "no node is overloaded")
        self.assertEqual(overload.places(self.lab), RELIEVED)
        (user, message), = self.records()
        self.assertEqual(user, "musterd")
        self.assertRegex(message, r"move search from node1 \(CPU \d+%.* to node3 ")
        self.assertIn("load balancing moved search to node3", self.ask("why", "search"))
        self.assertNotIn("cli-prefer", self.ask("configure", "show"))

        self.check_apply()
        self.check_needs()

    def check_apply(self):
        self.good("configure", "load", "update", "-", node="node3", text=(
            "property balance=suggest\nlocation extra-home extra 50: node1\n"
            "primitive extra ocf:lab:Work params cpus=0.06 meta balance=true\n"))
        self.wait(lambda: self.document("balance")["moves"], "a second move is listed")
        move, = self.document("balance", "--apply", "--dry-run")["moves"]
        self.assertEqual((move["moved"], len(self.records())), (False, 1))
        move, = self.document("balance", "--apply")["moves"]
        self.assertEqual((move["resource"], move["moved"]), ("extra", True))
        self.assertEqual(self.resource("extra", node="node3")["nodes"], [move["to"]["node"]])
        self.assertEqual([user for user, _ in self.records()], ["root", "musterd"])

    def check_needs(self):
        needs = self.document("balance", "needs")
        self.lab.write("node3", "/run/needs.crm", needs["configuration"])
        self.ask("apply", "--yes", "--if-revision", needs["revision"], "/run/needs.crm")
        memory = needs["resources"][0]["memory"]["proposed"]
        self.assertGreater(memory, 0)
        self.assertEqual(self.ask("resource", "utilization", "db", "show", "memory"), f"{memory}\n")

        self.ask("node", "utilization", "node1", "delete", "memory")
        self.ask("node", "standby", "node1")
        self.settle("node3")
        self.lab.halt("node1")
        self.wait(lambda: 'node "node1" reports no load and gets no capacity "memory"' in
                  self.done("balance", "needs", "--quiet", node="node3").stderr,
                  "a node that would get no capacity is reported")


if __name__ == "__main__":
    run_tests()
