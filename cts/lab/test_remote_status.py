#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""What an administrator sees and does when all remote nodes lose power at once."""

import json
import os
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from lab import DUMMY, Lab, LabTest, run_tests

CRM_MON = "/usr/libexec/muster/pcmk/crm_mon"


class Pause(LabTest):
    @classmethod
    def make_lab(cls):
        return Lab(2, remote=5)

    def states(self):
        return {node["state"] for node in self.status()["nodes"] if node["kind"] == "remote"}

    def test_the_pause_is_shown_and_released(self):
        lab = self.lab
        lab.wait_remotes()
        self.good("configure", "load", "update", "-",
                  text=f"primitive work {DUMMY}\nclone works work\n")
        lab.wait(lambda: len(self.resource("works")["nodes"]) == 7, "the clone runs everywhere")
        self.assertIn("RemoteOnline: [ remote1 remote2 remote3 remote4 remote5 ]",
                      lab.run("node1", CRM_MON, "-1").stdout)
        self.assertRegex(self.good("configure", "primitive", "new", "ocf:pacemaker:remote",
                                   "--dry-run"), r"(?s)nodes connected.*start +work:\d+ on new")

        # Maintenance keeps the first node from being fenced before the last one is cut.
        self.good("configure", "property", "maintenance-mode=true")
        for name in lab.remotes:
            lab.cut(name)
        lab.wait(lambda: self.states() == {"unclean"}, "all remote nodes are unclean")
        self.good("configure", "property", "maintenance-mode=false")
        status = self.status()
        self.assertTrue(status["cluster"]["remote_fencing_paused"])
        self.assertIn("muster fence release", status["problems"][0]["clear"])
        self.assertIn("muster_remote_fencing_paused 1", self.good("metrics"))
        self.assertIn("5 unreachable remote nodes (remote[1-5])",
                      self.good("fence", "release", "--dry-run"))
        self.assertEqual(self.status()["fencing"], [])

        released = json.loads(self.good("fence", "release", "--format", "json"))["released"]
        self.assertEqual(released, lab.remotes)
        lab.wait(lambda: self.states() == {"offline"}, "all remote nodes are fenced")
        # Attempts to connect go on for ever, and are no reason to wait.
        self.settle()
        self.assertNotIn("FENCING PAUSED", self.tool("status").stdout)


class Leftover(LabTest):
    @classmethod
    def make_lab(cls):
        return Lab(1, remote=1)

    def test_the_remedies_for_a_deleted_remote_node_work(self):
        self.lab.wait_remotes()
        self.good("node", "standby", "remote1", "--wait")
        self.good("--force", "configure", "delete", "remote1")
        self.lab.wait(lambda: len(self.status()["nodes"]) == 1, "the remote node is gone")
        self.good(*self.status()["overrides"][0]["clear"].split()[1:])
        self.assertEqual(self.status()["overrides"], [])
        self.assertIn("muster node delete remote1", self.tool("cluster", "remove", "remote1").stderr)
        self.good("node", "delete", "remote1")
        self.assertNotIn("remote1:remote", self.good("configure", "show"))


class Unfenced(LabTest):
    """After a cold start, remote1 is unreachable and cannot be fenced."""

    @classmethod
    def make_lab(cls):
        return Lab(1, remote=1)

    def setUp(self):
        super().setUp()
        lab = self.lab
        lab.wait_remotes()
        self.good("--wait", "configure", "load", "update", "-",
                  text=f"primitive db {DUMMY}\nlocation ban db -inf: remote1\n")
        lab.fence_mode("fail")
        lab.cut("node1")
        lab.cut("remote1")
        lab.boot("node1")
        lab.wait(lambda: lab.nodes_told("node1").get("remote1", {}).get("state") == "unclean",
                 "remote1 is unclean")

    def tearDown(self):
        self.lab.boot("remote1")
        super().tearDown()

    def test_a_banned_service_waits_for_the_confirmation(self):
        self.lab.wait(lambda: "waits for: fence remote1" in self.tool("why", "db").stdout,
                      "db waits for the fencing")
        self.assertIn("muster node clearstate remote1", self.tool("status").stdout)
        self.assertEqual(self.resource("db")["nodes"], [])
        self.assertNotRegex(self.tool("status").stdout, r"db .* starting")
        self.good("--force", "node", "clearstate", "remote1")
        self.lab.wait(lambda: self.resource("db")["nodes"] == ["node1"], "db runs")

    def test_the_removal_of_the_connection_warns(self):
        warning = 'remote node "remote1" is unclean and might still be running resources'
        connection = self.good("configure", "show", "remote1")
        self.assertNotIn(warning, self.done("configure", "property", "batch-limit=9").stderr)
        self.assertIn(warning, self.done("--force", "configure", "delete", "remote1").stderr)
        self.assertEqual(self.lab.nodes_told("node1")["remote1"]["state"], "unclean")
        self.assertEqual(self.resource("db")["nodes"], [])
        self.good("configure", "load", "update", "-", text=connection)


class Previews(LabTest):
    @classmethod
    def make_lab(cls):
        return Lab(2, remote=1, token_ms=3000)

    def preview(self, *words):
        self.settle()
        return self.good("--dry-run", *words)

    def wait_on(self, node):
        self.lab.wait(lambda: self.resource("work")["nodes"] == [node], f"work runs on {node}")

    def setUp(self):
        super().setUp()
        self.good("resource", "start", "remote1")
        self.lab.wait_remotes()
        self.good("configure", "load", "update", "-", text=f"primitive work {DUMMY}\n"
                  "location first work 100: remote1\nlocation second work 50: node2\n")
        self.wait_on("remote1")

    def disconnect(self):
        self.good("resource", "stop", "remote1")
        self.wait_on("node2")

    def test_a_requested_fencing_is_not_blamed_on_the_connection(self):
        self.assertRegex(self.preview("node", "fence", "remote1"),
                         r"fence \(reboot\) +remote1 +a user or program requested the fencing")

    def test_a_fenced_node_is_not_expected_back(self):
        shown = self.preview("node", "fence", "remote1")
        self.assertRegex(shown, r"start +work on node2")
        self.assertNotRegex(shown, r"start +remote1|up after|start +work on remote1")

    def test_a_shutdown_shows_its_moves(self):
        self.disconnect()
        self.settle()
        self.assertRegex(self.good("--dry-run", "cluster", "stop", node="node2"),
                         r"(?s)^systemctl stop musterd\n.*start +work on node1")

    def test_a_later_plan_shows_its_downtime(self):
        self.disconnect()
        self.assertRegex(self.preview("resource", "start", "remote1"),
                         r"(?s)nodes connected.*work: down for .*node2 to remote1")

    def test_a_removal_shows_its_drain(self):
        self.assertRegex(self.preview("cluster", "remove", "--move", "remote1"),
                         r"start +work on node2")
        self.disconnect()
        before = self.configuration()
        self.assertRegex(self.preview("cluster", "remove", "--move", "node2"),
                         r"start +work on node1")
        result = json.loads(self.preview("cluster", "remove", "--move", "node2", "--format=json"))
        self.assertRegex("\n".join(result["messages"]), r"start +work on node1")
        self.assertEqual(self.configuration(), before)


if __name__ == "__main__":
    run_tests()
