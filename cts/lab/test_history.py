#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""What has happened can be read after it: from every node that was there, by a daemon
that began since, and after all of them were off."""

import json
import os
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from lab import Lab, LabTest, run_tests  # noqa: E402

FILES = "/var/lib/muster/history*"
SIZE_MAX = 2 * 1024 * 1024 + 65536


class History(LabTest):
    """One failure of a service, told again and again."""

    @classmethod
    def make_lab(cls):
        return Lab(3)

    def answer(self, node, *words):
        return json.loads(self.lab.muster(node, *words, "--format", "json").stdout)

    def notes(self, node):
        """{(id, text)} of what a node has seen happen to the service."""
        return {(one["id"], one["text"])
                for one in self.answer(node, "api", "history", "limit=2000")["notes"]
                if one["resource"] == "web" and one["kind"] == "result"}

    def look(self, node):
        """What it knows of the failure: the notes, and the timeline."""
        newest = [one["id"] for one in self.answer(node, "timeline")
                  if one["resource"] == "web"][-1]
        return self.notes(node), self.answer(node, "timeline", newest)

    def test_history_lasts(self):
        self.good("configure", "property", "stonith-enabled=false")
        self.define("web", more="op monitor interval=1s")
        where = self.resource("web")["nodes"][0]
        self.lab.run(where, "rm", "/run/resource-agents/Dummy-web.state")
        self.lab.wait(lambda: all("web" in str(self.answer(node, "timeline"))
                                  for node in self.lab.nodes), "the failure is told")
        self.settle()
        self.lab.wait(lambda: all(self.look(node)[1].get("settled_after_ms") is not None
                                  for node in self.lab.nodes), "it is over")
        seen = {node: self.look(node) for node in self.lab.nodes}
        notes = seen["node1"][0]
        self.assertTrue([text for _, text in notes if "not running" in text], notes)
        # All call the same things by the same names.
        self.assertEqual(notes, seen["node2"][0])

        for node in self.lab.nodes:
            self.lab.run(node, "pkill", "-KILL", "-x", "musterd")
            self.lab.start_daemon(node)
        self.lab.wait_online(when="after the daemons were killed")
        self.still_knows(seen, "after the daemons were killed")

        for node in self.lab.nodes:
            self.lab.cut(node)
        for node in self.lab.nodes:
            self.lab.boot(node)
        self.lab.wait_online(when="after all were off")
        self.still_knows(seen, "after all were off")
        for node in self.lab.nodes:
            # What was before stands in "events" of the new daemon's count, too.
            numbers = [one["number"] for one in
                       self.answer(node, "api", "history", "limit=2000")["notes"]]
            self.assertEqual(numbers, sorted(set(numbers)))
            history = self.lab.muster(node, "history", "--kind", "configuration").stdout
            self.assertEqual(history.count("revision 0.2 "), 1, history)
            self.assertNotRegex(self.lab.muster(node, "history").stdout, r"monitor of web on \w+: ok")
            size = sum(int(word) for word in self.lab.shell(
                node, f"stat -c %s {FILES}").split())
            self.assertLess(size, SIZE_MAX)

    def test_who_was_away_hears_of_it(self):
        self.good("configure", "property", "stonith-enabled=false")
        self.define("web", more="op monitor interval=1s")
        self.lab.cut("node2")
        self.lab.wait(lambda: "node2" not in self.lab.online("node1"), "node2 is lost")
        self.good("resource", "stop", "web")
        self.settle()
        missed = self.notes("node1")
        self.lab.boot("node2")
        self.lab.wait_online(when="again")
        self.lab.wait(lambda: missed <= self.notes("node2"),
                      "node2 knows what happened while it was away")
        for node in self.lab.nodes:
            self.lab.wait(lambda n=node: "node2 has returned; cause of its absence: power loss"
                          in str(self.answer(n, "api", "history", "kinds=node")),
                          f"{node} knows the cause")
        self.lab.wait(lambda: all(one["settled_after_ms"] is not None
                                  for one in self.answer("node1", "timeline")), "the loss has ended")

    def still_knows(self, seen, when):
        for node, (notes, timeline) in seen.items():
            now = self.notes(node)
            self.assertLessEqual(notes, now, f"{node} {when}")
            self.assertEqual(self.answer(node, "timeline", timeline["id"]), timeline)


if __name__ == "__main__":
    run_tests()
