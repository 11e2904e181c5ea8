#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Load balancing with real load: the right move is made after the hold time, and none follows.
cts/unit/test_balance.c tests each condition."""

import json
import os
import sys
import time
from concurrent.futures import ThreadPoolExecutor

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
import overload  # noqa: E402
from lab import Lab, LabTest, run_tests  # noqa: E402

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


class InterruptedApply(LabTest):
    """node1 and node2 each shed a service, and the cluster changes during the first move."""

    shares_lab = False

    @classmethod
    def make_lab(cls):
        return Lab(3, "--cpus", "0.15,0.15,1")

    def has_two_moves(self):
        return len(json.loads(self.good("balance", "--format", "json", node="node3"))["moves"]) == 2

    def assert_stops(self, disturbance, cause):
        overload.start_services(self.lab, "suggest")
        self.good("configure", "load", "update", "-", node="node3", text=(
            "property balance-threshold=75%\nop_defaults timeout=600s\n"
            "primitive mail ocf:lab:Work params cpus=0.14 meta balance=true\n"
            "location mail-home mail 50: node2\n"))
        self.lab.wait(self.has_two_moves, "two moves are listed", pause_s=1)
        self.lab.write("node3", "/run/hold-start", "")
        with ThreadPoolExecutor() as pool:
            command = pool.submit(self.tool, "balance", "--apply", "--format", "json", node="node3")
            try:
                self.lab.wait(lambda: command.done() or self.lab.run(
                    "node3", "test", "-e", "/run/start-held", check=False).returncode == 0,
                    "the first move has begun")
                self.lab.run("node3", *disturbance.split())
            finally:
                self.lab.run("node3", "rm", "/run/hold-start")
        done = command.result()
        self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
        first, second = json.loads(done.stdout)["moves"]
        self.assertEqual((first["moved"], second["moved"]), (True, False))
        self.assertRegex(done.stderr, f'cannot move resource "{second["resource"]}": {cause}')
        self.settle("node3")
        for move, end in ((first, "to"), (second, "from")):
            self.assertEqual(self.resource(move["resource"], node="node3")["nodes"],
                             [move[end]["node"]])
        self.assertNotIn("cli-prefer", self.good("configure", "show", node="node3"))
        self.assertIsNone(self.status("node3").get("procedure"))

    def test_a_failure_stops_the_moves(self):
        self.assert_stops("/usr/libexec/muster/pcmk/crm_resource --fail --resource db --node node1",
                          ".*db.* failed")

    def test_a_lower_tolerance_stops_the_moves(self):
        self.assert_stops("muster configure location pinned db rule -inf: #uname ne node1",
                          "the cluster tolerated 1 node failure before")


if __name__ == "__main__":
    run_tests()
