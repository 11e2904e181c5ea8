#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""What status, audit, updates and live drills make of a service that fails after its start.
cts/script/backoff-*.txt have the timing of the retries."""

import json
import os
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from lab import DUMMY, PEERS, Lab, LabTest, run_tests  # noqa: E402

STATE = "/run/app.state"
CONFIGURATION = f"""
primitive power stonith:fence_lab op monitor interval=60s
primitive app {DUMMY} params state={STATE} op monitor interval=500ms meta hold-time=1h
location home app 50: node1
location never app -inf: node3
"""


class CrashLoop(LabTest):
    @classmethod
    def make_lab(cls):
        return Lab(3)

    def setUp(self):
        super().setUp()
        self.good("configure", "load", "replace", "-", text=CONFIGURATION)
        self.good("resource", "cleanup", "--wait")
        self.await_health("healthy", 1)

    def meta(self, name, value):
        self.good("resource", "meta", "app", "set", name, value, "--wait")

    def await_health(self, health, tolerates, node="node1"):
        def is_reached():
            status = self.lab.muster_status(node)
            return (status.get("health") == health and status["cluster"]["idle"]
                    and status["cluster"]["tolerates"] == tolerates)
        self.lab.wait(is_reached, f"the cluster is {health}, and tolerates {tolerates}")

    def await_start(self, node):
        self.lab.wait(lambda: [name for name, _ in self.lab.both(STATE)] == [node],
                      f"app runs on {node}")
        self.settle()

    def fail_on(self, node, count=1):
        for _ in range(count):
            self.await_start(node)
            self.good("resource", "fail", "app", node, "--wait")

    def problem(self):
        return next(one for one in self.status()["problems"] if one["what"] == "app")

    def test_a_new_cluster_moves_and_retries(self):
        self.meta("failure-backoff", "1h")
        self.fail_on("node1", 3)
        self.fail_on("node2", 3)
        self.assertIn("next retry is on node1", self.problem()["next"])
        self.assertIn("next retry is on node1", " ".join(self.tool("why", "app").stdout.split()))
        self.meta("failure-backoff", "1s")
        self.await_start("node1")
        self.await_health("degraded", 0)

    def test_healthy_after_the_repair_of_a_start(self):
        self.lab.install_agent("Late", PEERS.replace(
            "start|demote)", "start) test -e /run/repaired &&").replace("/peer", "/late"))
        self.good("configure", "load", "update", "-", text="""
            primitive late ocf:lab:Late op monitor interval=500ms meta failure-backoff=500ms hold-time=1s
            location late-only late rule -inf: #uname ne node1""")
        self.lab.wait(lambda: "crash-loop" in str(self.status()["problems"]), "three starts have failed")
        self.lab.run("node1", "touch", "/run/repaired")
        self.lab.wait(lambda: self.status()["health"] == "healthy" and self.lab.both("/run/late"),
                      "late has recovered")

    def test_a_standby_is_untested_after_its_ban(self):
        self.meta("hold-time", "0")
        self.good("node", "status-attr", "node2", "set", "#failed-untested-app", "1,1,0,3,0,0,0,0,0,8")
        self.lab.wait(lambda: self.status()["cluster"].get("tolerance_unverified"), "the tolerance is unverified")
        self.await_health("healthy", 1)
        self.assertIn("failed to start on node2, and is untested", self.problem()["text"])
        self.good("drill", "--live", "app", "--yes", "--output", "/run/untested")
        self.lab.wait(lambda: "is untested" not in str(self.status()), "the drill has tested node2")

    def test_a_loop_without_a_threshold_is_not_healthy(self):
        self.meta("migration-threshold", "INFINITY")
        self.meta("hold-time", "0")
        self.fail_on("node1", 2)
        self.await_health("healthy", 1)
        self.fail_on("node1")
        self.assertEqual([self.problem()[key] for key in ("code", "severity")],
                         ["crash-loop", "warning"])
        self.good("configure", "location", "away", "app", "100:", "node2", "--wait")
        self.await_health("healthy", 0)
        self.lab.wait(lambda: "app was in a crash loop on node1" in str(self.status()), "the cause is named")

    def test_recovered_only_after_the_hold_time(self):
        self.fail_on("node1")
        self.await_health("degraded", 1)
        self.assertNotIn("recovered: ", self.problem()["next"])
        self.meta("hold-time", "2s")
        self.await_health("healthy", 1)
        self.assertIn("recovered: ", self.problem()["next"])

    def test_an_update_waits_for_the_hold_time(self):
        self.good("resource", "restart", "app")
        self.lab.shell("node1", "muster cluster update --yes --node node3 -- touch /run/updated"
                       " >/run/update.log 2>&1 &")
        self.lab.wait(lambda: "hold time" in self.tool("cluster", "update", "--status").stdout,
                      "the update waits")
        self.assertFalse(self.lab.both("/run/updated"))
        self.meta("hold-time", "1s")
        self.lab.wait(lambda: self.lab.both("/run/updated") and not self.status().get("procedure"),
                      "the update is done")

    def test_a_failed_live_drill_counts_until_one_passes(self):
        self.start_drill("node1", "app")
        self.await_start("node2")
        self.lab.run("node2", "rm", STATE)
        self.assertEqual(self.await_drill("node1"), 4)
        self.meta("hold-time", "1s")
        self.tool("drill", "app")
        self.good("node", "fence", "node2", "--yes", "--wait")
        for node in "node2", "node3":
            self.await_health("degraded", 0, node)
        self.lab.wait(lambda: self.tool("drill", "--live", "app", "--dry-run").returncode == 0,
                      "the drill can be repeated")
        self.good("drill", "--live", "app", "--yes", "--output", "/run/second")
        self.await_health("healthy", 1)

    def test_the_primary_that_failed_last_is_retried(self):
        self.lab.install_agent("Peers", PEERS)
        self.good("configure", "load", "update", "-", "--wait", text="""
            primitive peer ocf:lab:Peers op monitor interval=500ms role=Promoted \\
                meta migration-threshold=1 failure-backoff=1h
            clone peers peer meta promotable=true promoted-max=2
            location peers-never peers -inf: node3
            location peers-1 peers role=Promoted 10: node1""")
        self.good("configure", "location", "peers-2", "peers", "role=Promoted", "10:", "node2",
                  "--wait")
        for node in "node2", "node1":
            self.lab.shell(node, "echo 9 >/run/peer")
            self.lab.wait(lambda node=node: not self.lab.files(node, "/run/peer"), "peer is banned")
        self.lab.wait(lambda: "next retry is on node1" in str(self.status()), "a retry is planned")
        self.good("resource", "meta", "peer", "set", "failure-backoff", "1s")
        self.lab.wait(lambda: len(self.lab.both("/run/peer")) == 2, "both instances run")
        self.good("resource", "stop", "peers", "--wait")

    def test_a_block_after_three_fencings_names_the_ways_out(self):
        self.lab.install_agent("Stuck", PEERS.replace("rm -f", "! test -e").replace("/peer", "/stuck"))
        self.good("configure", "load", "update", "-", "--wait", text="""
            primitive stuck ocf:lab:Stuck meta failure-backoff=10s
            location stuck-home stuck inf: node1""")
        self.good("node", "status-attr", "node1", "set", "#failed-stops-stuck",
                  "3,9999999999999,0,0,0,0,0,0,0,0")
        self.good("resource", "stop", "stuck")
        self.lab.wait(lambda: "fence node1 --action off" in str(self.status()), "it is blocked")
        self.assertIn("muster resource cleanup stuck",
                      " ".join(self.tool("cluster", "stop", "--dry-run").stderr.split()))
        self.lab.run("node1", "rm", "/run/stuck")
        self.good("resource", "cleanup", "stuck", "--wait")
        self.await_health("healthy", 1)

    def start_drill(self, node, words):
        self.addCleanup(self.tool, "drill", "--abort")
        self.lab.shell(node, f"rm -rf /run/code /run/first; (muster drill --live {words} --yes --output"
                       " /run/first; echo $? >/run/new; mv /run/new /run/code) >/run/drill.log 2>&1 &")

    def await_drill(self, node):
        self.lab.wait(lambda: self.lab.files(node, "/run/code"), "the drill has ended")
        return int(self.lab.shell(node, "cat /run/code"))

    def test_a_fenced_node_does_not_cut_the_hold_time_short(self):
        def has_rejoined():
            status = self.lab.muster_status("node3")
            return (status["cluster"]["idle"] and status["nodes"][0]["state"] in ("online", "standby"))
        self.start_drill("node3", "node1 --fence")
        self.lab.wait(lambda: self.lab.files("node2", STATE), "app has failed over")
        self.lab.wait(has_rejoined, "node1 has rejoined")
        self.assertEqual(self.resource("app", "node3")["nodes"], ["node2"])
        self.lab.run("node2", "rm", STATE)
        self.assertEqual(self.await_drill("node3"), 4)
        self.await_start("node1")
        self.assertIn("node2 could not take over app", str(self.status()))

    def test_a_health_check_holds_the_status_and_the_incident(self):
        self.lab.write("node1", "/run/check", "#!/bin/sh\n! test -e /run/sick\n")
        self.lab.run("node1", "chmod", "+x", "/run/check")
        for node in self.lab.nodes:
            self.lab.write(node, "/run/alert", "#!/bin/sh\necho $CRM_alert_phase >>/tmp/phases\n")
            self.lab.run(node, "chmod", "+x", "/run/alert")
        self.good("configure", "alert", "log", "/run/alert", "meta", "events=incidents")
        self.meta("migration-threshold", "INFINITY")  # So that it restarts in place.
        self.meta("health-check", "/run/check")
        self.meta("health-check-failures", "1")
        self.lab.run("node1", "touch", "/run/sick")
        self.lab.wait(lambda: self.resource("app").get("pending") == "start", "app restarts")
        self.assertEqual(self.status()["health"], "outage")
        self.lab.wait(lambda: self.status()["cluster"]["verdict"] ==
                      "cannot tolerate a node failure: resource app is already down", "no tolerance is shown")
        self.lab.run("node1", "rm", "/run/sick")
        self.await_health("degraded", 1)
        self.assertIn("this problem is closed", self.problem()["next"])
        self.lab.wait(self.phases, "the incident begins")
        self.assertNotIn("end", self.phases())
        self.meta("hold-time", "1s")
        self.await_health("healthy", 1)
        self.lab.wait(lambda: "end" in self.phases(), "the incident ends")

        self.lab.shell("node2", "ln -s /bin/false /run/check")
        self.good("configure", "location", "planned", "app", "inf:", "node2")
        self.lab.wait(lambda: self.resource("app")["nodes"] == ["node2"], "app moves")
        self.assertIs(self.resource("app")["serving"], False)
        self.assertEqual(self.status()["down"], [])
        self.lab.shell("node2", "ln -sf /bin/true /run/check")
        self.settle()

    def phases(self):
        return [word for node in self.lab.nodes
                for word in self.lab.shell(node, "cat /tmp/phases 2>/dev/null; true").split()]

    def test_an_update_stops_for_a_crash_in_the_default_hold_time(self):
        self.good("configure", "load", "replace", "-", "--wait",
                  text=CONFIGURATION.replace("500ms meta hold-time=1h", "30s"))
        self.good("cluster", "update", "--yes", "--detach", "--node", "node1", "--", "true")
        self.addCleanup(self.tool, "cluster", "update", "--abort", "--yes")
        self.lab.wait(lambda: "hold time" in self.tool("cluster", "update", "--status").stdout,
                      "the update waits")
        self.good("resource", "fail", "app", "node1")
        self.lab.wait(lambda: json.loads(self.good("api", "update"))["state"] in ("paused", "failed"),
                      "the update has stopped")


class Unreachable(LabTest):
    """A routing rule drops the replies of a real nginx to all other nodes."""

    RULE = "from 198.51.100.9 blackhole"

    @classmethod
    def make_lab(cls):
        return Lab(3)

    def said(self, *words):
        done = self.tool(*words)
        self.assertNotEqual(done.returncode, 0, done)
        return " ".join((done.stdout + done.stderr).split())

    def await_status(self, text):
        self.lab.wait(lambda: text in str(self.status()), f"the status has {text}")

    def test_updates_drills_and_recovery(self):
        for node in self.lab.nodes:
            self.lab.write(node, "/run/web.conf", """pid /run/web.pid; events {}
                http { access_log off; server { listen 8080; return 200; } }""")
            self.lab.shell(node, f"ip address add 198.51.100.{node[-1]}/24 dev eth0;"
                           " /usr/sbin/nginx -e /run/web.log -c /run/web.conf")
        self.lab.shell("node1", f"ip rule add {self.RULE}")
        self.good("--wait", "configure", "load", "replace", "-", text=f"""
            primitive power stonith:fence_lab op monitor interval=60s
            primitive vip ocf:muster:ip params ip=198.51.100.9 op monitor interval=1h
            primitive web {DUMMY} params state={STATE} op monitor interval=1h \\
                meta health-check=http://198.51.100.9:8080/ health-check-interval=1s \\
                health-check-timeout=1s health-check-failures=2
            group shop vip web meta hold-time=0 resource-stickiness=0
            location home shop 50: node1
            location next shop 20: node2""")
        self.await_status("reachability from outside is unknown")  # That blocks nothing.
        self.good("cluster", "update", "--yes", "--node", "node3", "--", "true")
        self.lab.shell("node1", f"ip rule del {self.RULE}")
        self.await_status("#reach-passed-web")

        self.lab.shell("node2", f"ip rule add {self.RULE}")
        self.assertIn('"web" has not passed its health check',
                      self.said("drill", "--live", "shop", "--yes", "--output", "/run/first"))
        self.assertEqual(self.resource("web")["nodes"], ["node1"])
        self.await_status("node2 could not take over web")
        self.lab.wait(lambda: self.status()["cluster"]["tolerates"] == 0, "the tolerance falls")
        self.lab.shell("node2", f"ip rule del {self.RULE}")
        self.good("resource", "cleanup", "--wait")

        self.assertIn('answers on node "node1", but not from', self.said(
            "cluster", "update", "--yes", "--node", "node1", "--", "ip", "rule", "add",
            *self.RULE.split()))
        self.good("resource", "fail", "web", "node1", "--wait")
        self.await_status("running on node1, but not reachable")
        self.lab.shell("node1", f"ip rule del {self.RULE}")
        self.await_status("recovered")
        self.good("resource", "cleanup", "--wait")
        self.good("cluster", "update", "--resume")

        self.good("configure", "location", "never", "shop", "-inf:", "node3", "--wait")
        self.lab.shell("node2", f"ln -s /missing/state {STATE}")
        report = self.said("drill", "--live", "shop", "--yes", "--output", "/run/second")
        self.assertIn("muster why web", report)
        self.assertNotIn("node1 node1", report)


if __name__ == "__main__":
    run_tests()
