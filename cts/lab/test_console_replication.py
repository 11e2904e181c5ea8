#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""REPLICATION of muster-agents(7) in the commands and the console. The test sets the attributes."""

import json
import os
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, f"{os.path.dirname(os.path.abspath(__file__))}/../web")
from console_lab import ConsoleTest, Lab, run_console_tests  # noqa: E402
from lab import PEERS  # noqa: E402

CONFIGURATION = """
primitive power stonith:fence_lab
primitive db ocf:lab:Peers params password=swordfish meta hold-time=0
clone dbs db meta promotable=true
role no-db read xpath:/cib deny ref:dbs deny ref:db
role no-text read xpath:/cib deny xpath:"//nvpair[@name='replication-problem-db']"
role reader read xpath:/cib
acl_target daemon no-db
acl_target bin no-text
acl_target sys reader
"""


class Convention(ConsoleTest):
    @classmethod
    def make_lab(cls):
        return Lab(3, "--token", "5000")

    @classmethod
    def prepare_lab(cls):
        cls.lab.install_agent("Peers", PEERS)
        cls.lab.shell("node1", "groupadd -f muster")
        cls.lab.muster("node1", "--force", "configure", "load", "update", "-", text=CONFIGURATION)
        super().prepare_lab()

    def setUp(self):
        super().setUp()
        self.publish("node1", 1000, state="primary")
        for node in "node2", "node3":
            self.publish(node, 100, state="sync", lag=0, problem="")

    def publish(self, node, score, **values):
        self.lab.shell(node, "".join(f"muster node status-attr {node} set replication-{name}-db '{value}' && "
                                     for name, value in values.items())
                       + f"muster node status-attr {node} set master-db {score} && muster wait")

    def test_alerts(self):
        def sent():
            return "".join(self.lab.shell(node, "cat /tmp/sent", check=False) for node in self.lab.nodes)

        for node in self.lab.nodes:
            self.lab.shell(node, "printf '#!/bin/sh\\nenv >>/tmp/sent\\n' >/tmp/note; chmod 755 /tmp/note")
        self.good("configure", "alert", "note", "/tmp/note", "meta", "events=incidents")
        self.addCleanup(self.good, "configure", "delete", "note")
        self.publish("node2", "-INFINITY", state="failed", problem="rejected swordfish \x1b[2J")
        self.publish("node1", 1000, state="blocked")
        self.assertNotIn("\x1b", self.tool("resource", "move", "dbs", "node2").stderr)
        self.lab.wait(lambda: "service:db" in sent() and "db on node2: rejected" in sent(), "both are reported")
        self.assertNotIn("swordfish", sent())

    def test_last_standby(self):
        def warns(*arguments):
            return "would accept no writes" in self.tool("--dry-run", "node", "standby", *arguments).stderr

        self.assertFalse(warns("node2", "node3"))
        self.publish("node1", 1000, required=1)
        self.addCleanup(self.publish, "node1", 1000, required=0)
        self.assertFalse(warns("node2"))
        self.assertTrue(warns("node2", "node3", "--yes"))
        self.publish("node3", "-INFINITY", state="copying")
        self.assertTrue(warns("node2", "reboot"))
        self.assertFalse(warns("node3"))

    def test_restart_without_primary(self):
        self.good("resource", "restart", "dbs")
        self.lab.install_agent("Peers", PEERS.replace(
            "stop)", "stop) crm_attribute -l reboot -n master-db -v -INFINITY;"))
        self.addCleanup(self.lab.install_agent, "Peers", PEERS)
        done = self.tool("resource", "restart", "dbs", "--timeout", "20s")
        self.assertEqual(done.returncode, 1)
        self.assertIn("has no primary", done.stderr)

    def test_states(self):
        self.assertIn("standby, sync, lag 0 B", self.good("status"))
        self.publish("node2", "-INFINITY", state="copying", progress=40, lag="much")
        for command in "status", "why db", "resource move dbs node2":
            done = self.tool(*command.split())
            self.assertIn("standby, copying 40%, lag unknown, cannot be promoted", done.stdout + done.stderr)
        self.assertEqual(self.status()["health"], "degraded")
        self.assertIn('state is "copying"', self.tool("drill", "dbs", "--timeout", "6s").stdout)
        self.console.wait_text(".below", "copying 40%")
        self.check_page("replication")
        metrics = self.tool("metrics").stdout
        self.assertIn('muster_replication_state{resource="db",node="node2",state="copying"} 1', metrics)
        self.assertEqual(metrics.count("muster_replication_lag_bytes{"), 1)
        self.publish("node3", "-INFINITY", state="waiting")
        self.assertIn("would accept no writes", self.tool("node", "drain", "node1", "--deadline", "1s").stderr)
        self.publish("node1", 1000, state="blocked")
        self.assertEqual([self.status()[key] for key in ("health", "down")], ["outage", ["db"]])

    def test_texts(self):
        for node in "node2", "node3":
            self.publish(node, 100, problem="rejected swordfish <b> \x1b[2J")
        self.assertEqual(self.tool("status").stdout.count("rejected"), 1)
        self.assertNotIn("\x1b", self.tool("status").stdout + self.good("why", "db"))
        self.console.wait_text("#problems", "<b>")
        self.good("node", "status-attr", "node2", "set", "readable-db", "1")
        self.good("configure", "property", "enable-acl=true")
        for user in "daemon", "bin", "sys":
            shown = self.lab.shell("node1", f"runuser -u {user} -g muster -- sh -c"
                                   " 'muster status --format json; muster node show; muster why db'", check=False)
            self.assertIn("power", shown)
            self.assertNotIn("swordfish", shown)
            if user == "daemon":
                self.assertNotIn("readable-db", shown)
            self.assertEqual("rejected" in shown, user == "sys", f"{user}: {shown}")
        report = self.lab.shell(
            "node1", "muster report --local --output /run/report.tar.gz >&2; tar xzOf /run/report.tar.gz | strings")
        self.assertIn("rejected", report)
        self.assertNotIn("swordfish", report)

    def test_update_outlasts_a_copy(self):
        def update():
            return json.loads(self.tool("cluster", "update", "--status", "--format", "json").stdout)

        self.publish("node3", "-INFINITY", state="copying")
        self.good("cluster", "update", "--node", "node3", "--wait-timeout", "16s", "--yes", "--detach", "--", "true")
        self.lab.wait(lambda: "copying" in (update().get("waiting") or ""), "the update waits for the copy")
        self.lab.shell("node1", "sleep 18")
        self.assertIn("copying", update()["waiting"])
        self.publish("node3", 100, state="sync")
        self.lab.wait(lambda: update()["state"] == "done", "the update finishes")


if __name__ == "__main__":
    run_console_tests()
