#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""A day's work in the web console, by keyboard and without a terminal.

The cluster is changed only through the page. Each step is verified from outside it."""

import json
import os
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, f"{os.path.dirname(os.path.abspath(__file__))}/../web")
from console_lab import ConsoleTest, run_console_tests  # noqa: E402

ADDRESS = "10.77.0.100"
NGINX = """\
worker_processes 1;
pid /run/nginx.pid;
error_log /var/log/nginx/error.log;
events { worker_connections 64; }
http { access_log off; server { listen 80; location / { return 200 "$hostname"; } } }
"""


class Day(ConsoleTest):
    def test_day(self):
        for node in self.lab.nodes:
            self.lab.write(node, "/etc/nginx/lab.conf", NGINX)
        self.assertIn(self.console.read("#version"), self.good("version"))
        self.add_fence_device()
        self.build_site()
        self.add_constraint()
        self.lose_node()
        self.roll_back()
        self.run_job()
        self.keep_maintenance()

    def status(self, node="node2"):
        return super().status(node)

    def muster(self, *words):
        return json.loads(self.good("--format", "json", *words, node="node2"))

    def choose(self, *texts):
        for text in texts:
            self.console.choose(text)

    def wait_served_by(self, *nodes):
        self.lab.wait(lambda: self.lab.run("client", "curl", "-s", "-m", "1", f"http://{ADDRESS}/",
                                           check=False).stdout in nodes, f"a client is served by {nodes}")
        self.settle("node2")

    def add(self, agent, name, fields):
        self.console.fill("Search agents", agent.split(":")[-1])
        self.choose(agent)
        self.console.fill("Name", name)
        for label, value in fields.items():
            self.console.fill(label, value)
        self.choose("Preview")

    def add_fence_device(self):
        self.choose("Fencing", "Add fence device")
        self.add("stonith:fence_lab", "power", {})
        self.console.apply("fence_lab")
        self.settle("node2")
        self.choose("Test power")
        self.console.wait_text("#fence-test", "Passed")
        self.choose("Close")
        self.assertEqual([node["can_be_fenced"] for node in self.muster("fence", "check")["nodes"]], [True] * 3)

    def build_site(self):
        console = self.console
        self.choose("Resources", "Add resource")
        self.add("ocf:heartbeat:IPaddr2", "ip", {"ip": ADDRESS})
        console.wait_text("#plan", ADDRESS)
        self.assertNotIn(ADDRESS, self.muster("configure", "show")["crm"], "a preview changes nothing")
        console.apply(reason="address of the new site")
        console.wait_text("#page h1", "ip")
        self.choose("Group")
        console.fill("Name", "site")
        self.choose("Preview")
        console.apply("group site ip")
        console.wait_text("#page h1", "site")
        self.choose("Resources", "Add resource")
        self.add("ocf:heartbeat:nginx", "nginx", {"configfile": "/etc/nginx/lab.conf", "Group": "site"})
        console.apply("group site ip nginx", reason="the new site")
        self.wait_served_by(*self.lab.nodes)
        console.wait_text("#page h1", "nginx")
        if self.resource("site", "node2")["nodes"] != ["node3"]:
            self.choose("Overview", "site", "Move")
            console.fill("Move to", "node3")
            self.choose("Preview")
            console.apply("node3")
            self.wait_served_by("node3")
        self.choose("Overview")
        console.wait_text("#health", "Healthy")
        console.wait_text("#services", "nginx")
        self.check_page("console-overview")

    def add_constraint(self):
        console = self.console
        self.before = self.muster("revisions")["current"]
        self.choose("Map", "Constraints", "Add constraint")
        for label, value in {"Type": "location", "Resource": "site", "Node": "node1", "Strength": "prefer"}.items():
            console.fill(label, value)
        self.choose("Preview")
        console.wait_text("#plan", "node3 → node1")
        console.wait_text("#plan", "down for")
        console.fill("Reason", "node1 has the faster disks")
        self.check_page("console-preview")
        self.assertEqual(self.resource("site", "node2")["nodes"], ["node3"])
        console.apply()
        self.wait_served_by("node1")
        newest = self.muster("revisions")["revisions"]
        self.assertIn(("anna", "node1 has the faster disks"), [(one["by"], one["message"]) for one in newest])

    def lose_node(self):
        console = self.console
        self.choose("Picture", "node1")
        console.wait_text("#selection", "moves to")
        predicted = "node2" if "moves to node2" in console.read("#selection").partition("nginx")[2][:40] else "node3"
        self.choose("Overview")
        self.lab.cut("node1")
        console.wait_text("#page main", "node1 was lost")
        self.wait_served_by(predicted)
        self.assertIn("node1", [one["target"] for one in self.status()["fencing"]])
        self.choose("site")
        console.wait_text("#why", predicted)
        self.choose("History", "Failovers", "node1 was lost")
        console.wait_text("#summary", "lost contact with node1")
        console.wait_text("#summary", "idle again")
        console.wait_text("#timeline", f"start nginx on {predicted}")
        self.check_page("console-failover")

    def roll_back(self):
        self.assertIn("location ", self.muster("configure", "show")["crm"])
        self.choose("Configuration", "Revisions")
        self.console.wait_text("#revisions", "node1 has the faster disks")
        self.choose(self.before, f"Roll back to {self.before}")
        self.console.apply("location")
        self.assertNotIn("location ", self.muster("configure", "show")["crm"])

    def run_job(self):
        console = self.console
        self.choose("Jobs", "New job")
        console.fill("Command or script", "echo ran >>ledger; echo hello from $(id -un)")
        console.fill("Node", "node2")
        self.choose("Preview", "Apply")
        console.wait_text("#outcome", "Done")
        self.choose("Close")
        console.wait_text("#output", "hello from anna")
        self.assertEqual(self.lab.shell("node2", "cat ~anna/ledger"), "ran\n")

    def keep_maintenance(self):
        console = self.console
        self.choose("Overview", "Start maintenance")
        console.fill("Duration", "2h")
        self.choose("Preview")
        console.apply()
        status = self.status()
        self.assertTrue(status["cluster"]["maintenance"])
        self.assertEqual([(one["kind"], bool(one["until"])) for one in status["overrides"]], [("maintenance", True)])
        self.choose("End maintenance")
        console.apply()
        self.assertFalse(self.status()["cluster"]["maintenance"])
        self.wait_served_by("node2", "node3")


if __name__ == "__main__":
    run_console_tests()
