#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Which nodes "muster drill" tests, and what becomes of its results."""

import json
import os
import re
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from lab import DUMMY, GATE_AGENT, Lab, LabTest, run_tests

AGENT = GATE_AGENT.replace("monitor) ", "validate-all) . /run/validate ;;\nmonitor) ").replace(
    "<parameters/>", "<parameters>" + "".join(
        f'<parameter name="{name}"><content type="string"/></parameter>'
        for name in ("config", "password", "nic")) + "</parameters>")
STANDBYS = ("node2", "node3", "remote1")


class Drill(LabTest):
    @classmethod
    def make_lab(cls):
        return Lab(3, remote=1)

    @classmethod
    def prepare_lab(cls):
        cls.lab.wait_remotes()
        cls.lab.install_agent("App", AGENT)
        cls.lab.install_agent("iface-vlan", AGENT)

    def setUp(self):
        super().setUp()
        self.on(("node1", *STANDBYS), ": >/run/validate; echo size=1 >/etc/app.conf")
        self.load("primitive app ocf:lab:App params config=/etc/app.conf password=swordfish\n"
                  "location home app 100: node1", "app")

    def load(self, text, *names):
        self.good("configure", "load", "update", "-", text=text + "\n")
        if names:
            self.addCleanup(self.good, "--force", "--wait", "configure", "delete", *names)
        self.settle()

    def on(self, nodes, script):
        for node in nodes:
            self.lab.shell(node, script)

    def drill(self, *words, code=0):
        done = self.tool("drill", *words, "--format", "json")
        self.assertEqual(done.returncode, code, " ".join(done.stdout.split()) + done.stderr)
        return json.loads(done.stdout)

    def results(self, *words, code=0):
        return {test["node"]: test["result"] for test in self.drill(*words, code=code)["tests"]}

    def wait_counts(self, node="node1", **counts):
        self.lab.wait(lambda: counts.items() <= self.lab.cluster(node).get("drill", {})
                      .get("counts", {}).items(), f"{counts} on {node}")

    def wait_tolerates(self, count):
        for node in self.lab.nodes:
            self.lab.wait(lambda n=node: self.lab.cluster(n).get("tolerates") == count,
                          f"{node} tolerates {count}")

    def test_a_query_that_is_delivered_again_runs_its_task_once(self):
        task = {"id": "repeated", "resource": "app", "active": False, "validate": True, "provided": []}

        def deliver():
            self.good("api", "survey", f"name=drill node2 {json.dumps(task)}")

        def count():
            return int(self.lab.shell("node2", "wc -l </run/count"))

        self.on(["node2"], ": >/run/count; echo 'echo >>/run/count' >/run/validate")
        deliver()
        self.lab.wait(count, "the task has started")
        self.lab.wait(lambda: not self.lab.shell("node2", "pgrep muster-inventor || :"), "the task has ended")
        deliver()
        deliver()
        self.drill()
        self.assertEqual(count(), 2)

    def test_failures_enter_the_tolerance_until_they_are_fixed(self):
        self.assertEqual(self.results(), dict.fromkeys(STANDBYS, "partly tested"))
        self.on(("node2", "node3"), "rm /etc/app.conf")
        self.drill("app", code=4)
        self.wait_tolerates(1)
        self.on(("remote1",), "rm /etc/app.conf")
        self.assertEqual(self.results("REMOTE1", code=4), {"remote1": "failed"})
        self.wait_tolerates(0)
        self.assertIn("ignores drills", self.tool("simulate", "node-down", "node1").stderr)
        self.assertIn("app: it failed the drill on", self.good("audit", node="node2"))
        self.assertRegex(self.tool("status").stdout,
                         r"(?s)node2 cannot take over app \(file\).*DRILL\n  3 failed.* ago")
        self.on(("node3",), "echo size=1 >/etc/app.conf")
        self.drill("app", "node3")
        self.wait_tolerates(1)
        # A real start disproves a failure, and a new parameter might have fixed one.
        self.load("location home app 100: node2")
        self.wait_counts(failed=1, outdated=1)
        self.good("resource", "param", "app", "set", "config", "/etc/hosts")
        self.wait_counts(failed=0, outdated=3)

    def test_results_outlive_the_daemons(self):
        self.on(("node3",), "rm /etc/app.conf")
        self.drill(code=4)
        self.lab.stop_daemon("node3")
        self.lab.wait_online(["node1", "node2"])
        self.settle()
        self.assertEqual(self.results("app", code=4)["node3"], "not tested")
        self.on(("node2",), "rm /etc/app.conf")
        self.drill("node2", code=4)
        self.lab.start_daemon("node3")
        self.wait_counts("node3", failed=2)
        for node in self.lab.nodes:
            self.lab.stop_daemon(node)
        for node in self.lab.nodes:
            self.lab.start_daemon(node)
        self.lab.wait_online()
        self.lab.wait_remotes()
        counts = self.lab.cluster("node1")["drill"]["counts"]
        self.assertEqual(counts["failed"] + counts["outdated"], 2)

    def test_a_difference_can_be_accepted(self):
        self.on(("node2",), "echo size=2 >/etc/app.conf")
        self.assertEqual(self.results("node2", code=4), {"node2": "warning"})
        self.assertEqual(self.status()["health"], "healthy")
        self.good("resource", "meta", "app", "set", "drill-accept", "/etc/app*")
        self.assertRegex(self.good("drill", "node2"), "accepted +file /etc/app.conf: differs")
        self.good("resource", "meta", "app", "set", "drill-files", "/opt/licence")
        self.assertEqual(self.results("node2", code=4), {"node2": "failed"})

    def test_validation(self):
        self.load("primitive app ocf:lab:App params password=swordfish op start timeout=5s")
        self.lab.write("node1", "/run/validate", "touch /run/validated")
        self.lab.write("node2", "/run/validate", "echo private $OCF_RESKEY_password; exit 6")
        self.lab.write("node3", "/run/validate", "exit 3")
        self.lab.write("remote1", "/run/validate", "sleep 7777")
        text = self.tool("drill", "app").stdout
        self.assertRegex(text, "(?s)exit status 6.*private.*does not implement.*timed out")
        self.assertNotIn("swordfish", text)
        self.assertEqual([one["node"] for one in self.lab.cluster("node1")["drill"]["findings"]
                          if one["fatal"]], ["node2"])
        self.assertNotIn("private", json.dumps(self.status()))
        self.assertEqual(self.lab.files("node1", "/run/validated"), {})
        self.lab.wait(lambda: not self.lab.processes("remote1", "sleep 7777"), "the agent's exit")
        self.good("resource", "meta", "app", "set", "drill-accept", "validate-all")
        self.assertIn("disabled by drill-accept", self.good("drill", "app"))

    def test_constraints_select_the_nodes(self):
        self.load(f"primitive other {DUMMY}\ncolocation with inf: other app\n"
                  "location ban app -inf: node2\n"
                  "location members other rule -inf: #kind eq remote", "other")
        self.assertEqual(self.results("other"), {"node3": "passed"})
        self.load("location link remote1 1: node1\nlocation third app 1: node3\n"
                  "property symmetric-cluster=false", "link")
        self.addCleanup(self.good, "configure", "property", "symmetric-cluster=true")
        self.assertEqual(self.results("app", "--dry-run"), {"node3": "not tested"})

    def test_a_ban_of_the_selected_standby_is_reported(self):
        self.good("resource", "ban", "app", "node2", "--wait")
        self.assertEqual(self.results("app", "node2", code=4), {"node2": "warning"})
        self.assertNotIn("node2", self.results("app"))

    def test_an_interface_that_the_cluster_activates_is_not_tested(self):
        self.on(("node1",), "ip link add vlan7 type veth peer name peer7")
        self.load("primitive app ocf:lab:App params nic=vlan7")
        self.assertEqual(self.results("app", "node2", code=4), {"node2": "failed"})
        self.load("primitive vlan ocf:lab:iface-vlan\nlocation vlan-home vlan 100: node1\n"
                  "order first Mandatory: vlan app", "vlan")
        self.assertIn("interface vlan7: depends on vlan", self.good("drill", "app", "node2"))

    def test_schedule(self):
        self.on(self.lab.nodes, "printf '#!/bin/sh\\nenv >>/run/alerts\\n' >/usr/bin/alert;"
                                " chmod 755 /usr/bin/alert; install -m 666 /dev/null /run/alerts")
        self.load("alert log /usr/bin/alert to file", "log")
        since = self.status()["now"]
        self.on(("node2",), "rm /etc/app.conf")
        self.good("configure", "property", "drill-interval=1h")
        self.addCleanup(self.good, "configure", "property", "drill-interval=0")
        self.wait_counts("node3", failed=1)
        self.lab.wait(lambda: "node2 cannot take over app" in self.lab.shell("node1", "cat /run/alerts"),
                      "the alert")
        self.drill("app", code=4)
        events = self.good("events", "--kind", "drill", "--since", since)
        self.assertEqual(events.count('"app" failed the drill on node "node2"'), 1)
        self.assertIn("failed the drill on node2", self.good("why", "app"))
        self.assertNotIn("drill", self.good("why", "app", "node3"))

    def test_fencing(self):
        self.addCleanup(self.good, "fence", "check")
        for device in re.findall(r"primitive (\S+) stonith:", self.configuration()):
            self.good("--force", "--wait", "resource", "stop", device)
            self.addCleanup(self.good, "--wait", "resource", "start", device)
        self.assertEqual([(one["node"], one["result"])
                          for one in self.drill("app", code=4)["fencing"]], [("node1", "failed")])

    def test_refusals(self):
        self.assertIn('resource or node "ap" not found', self.tool("drill", "ap").stderr)
        self.assertIn("on a cluster node", self.tool("drill", node="remote1").stderr)
        self.assertEqual(self.tool("drill", "-q", "-v").returncode, 2)
        self.assertIn("no resource was tested", self.good("drill", "node1"))
        self.on(("node1",), "groupadd -f muster-view; useradd -G muster-view viewer")
        done = self.lab.run("node1", "runuser", "-u", "viewer", "muster", "drill", check=False)
        self.assertEqual((done.returncode, done.stdout), (1, ""))
        self.assertIn("permission denied", done.stderr)
        self.shut("app", "stop")
        self.good("configure", "load", "update", "-", text="location home app 100: node2\n")
        self.lab.wait(lambda: self.lab.processes("node1", "App stop"), "the stop")
        self.assertIn("muster wait", self.tool("drill").stdout)


if __name__ == "__main__":
    run_tests()
