#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Live drills: the failover really happens, the report is true, and nothing is left behind."""

import contextlib
import json
import os
import re
import signal
import subprocess
import sys
import time

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from lab import COMMAND_S, DUMMY, GATE, GATE_AGENT, Lab, LabTest, run_tests  # noqa: E402

REPORT = "/run/drill.json"
START_MS = 200
AGENT = GATE_AGENT.replace(
    "start) :", f"start) [ ! -e /run/broken ] || exit 1; sleep {START_MS / 1000}; :").replace(
    "monitor)", "validate-all) [ ! -e /run/broken ] || exit 5 ;;\nmonitor)")
CONFIGURATION = f"""
rsc_defaults resource-stickiness=100 hold-time=0
primitive ip {DUMMY}
primitive app {GATE}
group web ip app
location web-home web 10: node2
location web-spare web 5: node3
location web-not-1 web -inf: node1
location web-not-remote web -inf: remote1
primitive db ocf:heartbeat:Stateful op monitor interval=60s role=Promoted \\
    op monitor interval=61s role=Unpromoted
clone dbs db meta promotable=true
location dbs-not-remote dbs -inf: remote1
primitive edge {DUMMY}
location edge-home edge inf: remote1
"""


def parent(pid):
    with open(f"/proc/{pid}/stat", encoding="utf-8") as file:
        return int(file.read().rpartition(")")[2].split()[1])


class LiveDrill(LabTest):
    @classmethod
    def make_lab(cls):
        return Lab(3, remote=1)

    @classmethod
    def prepare_lab(cls):
        cls.lab.install_agent("Gate", AGENT)
        cls.lab.muster("node1", "configure", "load", "update", "-", "--wait", text=CONFIGURATION)

    def setUp(self):
        super().setUp()
        self.good("resource", "cleanup", "web", "--wait")
        for name in "web", "dbs":
            self.good("resource", "move", name, "node2")
        self.lab.wait(lambda: (status := self.status())["health"] == "healthy"
                      and not status["overrides"], "the cluster is healthy")
        self.settle()
        self.lab.run("node1", "rm", "-f", REPORT)
        self.original = self.configuration()

    def saved(self):
        return json.loads(self.lab.shell("node1", f"cat {REPORT}; rm {REPORT}"))

    def drill(self, *words, verdict="passed"):
        done = self.tool("drill", "--live", "--yes", "--output", REPORT, *words)
        self.assertEqual(done.returncode, 0 if verdict == "passed" else 4,
                         done.stdout + done.stderr)
        self.assertRegex(done.stdout, f"Verdict: +{verdict}")
        self.assertEqual(self.configuration(), self.original)
        self.assertEqual([node for node, _ in self.lab.both("/run/gate-app")], ["node2"])
        return self.saved()

    def assert_round_trip(self, report, resource, home, role="Started"):
        away, back = (next(one for one in report[phase]["services"]
                           if (one["resource"], one["role"]) == (resource, role))
                      for phase in ("failover", "failback"))
        self.assertEqual((away["from"], back["to"]), (home, home))
        self.assertNotIn(away["to"], (home, ""))
        for one in away, back:
            self.assertEqual(one["to"], one["predicted_to"])
            self.assertGreater(one["predicted_ms"], 0)
            self.assertGreater(one["measured_ms"], START_MS if resource == "app" else 0)

    def assert_stopped_for_promotions(self, report):
        self.assertEqual([one["operation"]["task"] for one in report["timeline"]
                          if one["resource"] == "db" and "operation" in one
                          and one["operation"]["task"] != "monitor"],
                         ["demote", "stop", "promote", "start"] * 2)

    def refusal(self, *words):
        revision = self.good("revisions", "--utc")
        done = self.tool("drill", "--live", *words)
        self.assertIn(done.returncode, (1, 2), done.stdout)
        self.assertEqual(self.good("revisions", "--utc"), revision)
        return done.stderr

    def signal_drill(self, number, *words):
        """Sends a signal to a drill whose failover cannot finish yet."""
        self.shut("app", "start")
        command, environment = self.lab.command_in(
            "node1", ["muster", "drill", "--live", "--yes", "--output", REPORT, *words])
        with subprocess.Popen(command, env=environment, stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as process:
            self.assertIn(b"failing over", process.stdout.readline())
            process.stdout.close()
            if number == signal.SIGHUP:
                self.assertIn("another drill", self.refusal("dbs", "--yes"))
                self.good("node", "attribute", "node3", "set", "written-by-agent", "1")
            for pid in self.lab.processes("node1", "^muster drill"):
                os.kill(pid, number)
                with contextlib.suppress(ProcessLookupError):
                    time.sleep(0.002)  # A pending signal would absorb the second one.
                    os.kill(pid, number)
            self.lab.shell("node1", "echo kept >/run/other")
            if number == signal.SIGHUP:
                self.lab.run("node1", "ln", "-sf", "/run/other", REPORT)
            self.open("app", "start")
            process.wait(COMMAND_S)
        self.assertEqual(self.lab.shell("node1", "cat /run/other").strip(), "kept")
        return self.saved()

    def test_group(self):
        report = self.drill("app", "-m", "audit 7")
        self.assert_round_trip(report, "app", "node2")
        self.assertEqual([report[key] for key in ("resource", "method", "user", "message")],
                         ["web", "move", "root", "audit 7"])
        self.assertCountEqual(report["versions"], self.lab.nodes + self.lab.remotes)
        self.assertEqual([(one["operation"]["task"], one["node"]) for one in report["timeline"]
                          if one["resource"] == "app" and "operation" in one],
                         [("stop", "node2"), ("start", "node3"),
                          ("stop", "node3"), ("start", "node2")])

    def test_promoted_role(self):
        report = self.drill("db")
        self.assert_round_trip(report, "db", "node2", "Promoted")
        self.assert_stopped_for_promotions(report)

    def test_a_displaced_role_returns_with_a_stop(self):
        def operations():
            self.settle()
            return re.findall(r'(start|stop|promote|demote) of resource "db" on node "(\w+)" succeeded',
                              self.lab.log("node1", "musterd.log"))

        def assert_returned():
            done = operations()[-5:]
            other = done[-1][1]
            self.assertEqual(done, [("start", "node2"), ("demote", other), ("stop", other),
                                    ("promote", "node2"), ("start", other)])
            self.assertNotIn("#drained", self.good("node", "show"))

        self.good("configure", "location", "db-home", "dbs", "role=Promoted", "1000:", "node2")
        self.addCleanup(self.good, "configure", "delete", "db-home")
        self.addCleanup(self.good, "node", "attribute", "node2", "delete", "standby")
        self.assertRegex(self.good("node", "drain", "node2"), "db is promoted on node[13]")
        self.assertIn("#drained-db=node2", self.good("node", "show", "node3"))
        self.assertRegex(self.good("node", "online", "node2", "--dry-run"), "(?s)promote.*after that.*start")
        self.good("node", "online", "node2")
        assert_returned()
        self.good("cluster", "update", "--node", "node2", "--", "true")
        assert_returned()

    def test_no_move_promotes_against_the_agent(self):
        self.addCleanup(self.good, "node", "status-attr", "node3", "set", "master-db", "5")
        self.good("node", "status-attr", "node3", "set", "master-db", "-1")
        self.assertIn("promotion score is -1", self.tool("resource", "move", "dbs", "node3").stderr)
        self.assertIn("cannot promote", self.tool("resource", "move", "dbs", "node3", "force").stderr)
        self.assertEqual(self.configuration(), self.original)

    def test_a_move_reports_a_failed_promotion(self):
        self.lab.install_agent("Fussy", '#!/bin/sh\n[ "$1 $(uname -n)" != "promote node3" ] || exit 1\n'
                                        'exec /usr/lib/ocf/resource.d/heartbeat/Stateful "$1"\n')
        self.lab.muster("node1", "configure", "load", "update", "-", "--wait", text="""
primitive fussy ocf:lab:Fussy
clone fussies fussy meta promotable=true migration-threshold=INFINITY
location fussy-home fussies role=Promoted 100: node2
location fussy-not-remote fussies -inf: remote1
""")
        self.addCleanup(self.good, "configure", "delete", "fussies", "fussy", "--force", "--wait")
        self.addCleanup(self.good, "resource", "cleanup", "fussies", "--wait")
        self.addCleanup(self.good, "resource", "clear", "fussies", "--wait")
        done = self.tool("resource", "move", "fussies", "node3")
        self.assertEqual(done.returncode, 1, done.stdout)
        self.assertIn('failed on node "node3"', done.stderr)
        self.settle()
        self.assertEqual([one["nodes"] for one in self.status()["resources"]
                          if one["id"].startswith("fussy:") and one["role"] == "Promoted"], [["node2"]])

    def test_remote_node_and_mandatory_location(self):
        for subject, method in ("remote1", "standby"), ("edge", "ban"):
            report = self.drill(subject)
            self.assertEqual(report["method"], method)
            self.assert_round_trip(report, "edge", "remote1")

    def test_node_by_standby(self):
        report = self.drill("NODE2")
        self.assert_round_trip(report, "app", "node2")
        self.assert_round_trip(report, "db", "node2", "Promoted")
        self.assert_stopped_for_promotions(report)

    def test_node_by_fencing(self):
        self.assertEqual(self.lab.events("power-asked"), [])
        self.good("job", "submit", "--node", "node2", "--", "sh", "-c",
                  "touch /run/working; while [ -e /run/working ]; do sleep 0.1; done")
        self.lab.wait(lambda: self.lab.files("node2", "/run/working"), "the job runs")
        self.assertIn("kills the jobs",
                      self.tool("drill", "--live", "node2", "--fence", "--dry-run").stderr)
        self.lab.run("node2", "rm", "/run/working")
        self.good("job", "wait", "1")
        self.assert_round_trip(self.drill("node2", "--fence"), "app", "node2")
        self.assertNotEqual(self.lab.events("power-asked"), [])

    def test_pending_fencing(self):
        self.lab.fence_mode("fail")
        done = self.tool("drill", "--live", "node2", "--fence", "--yes", "--timeout", "2s",
                         "--output", REPORT)
        self.lab.fence_mode("ok")
        self.assertEqual(done.returncode, 4, done.stderr)
        report = self.saved()
        self.assertIn("fencing is still pending", report["findings"][-1])
        self.assertEqual({one["to"] for one in report["failover"]["services"]}, {None})
        self.lab.wait(lambda: self.status()["health"] == "healthy", "the node has rejoined")

    def test_failed_start_on_the_only_target(self):
        self.lab.run("node3", "touch", "/run/broken")
        self.addCleanup(self.lab.run, "node3", "rm", "/run/broken")
        for subject in "web", "node2":
            self.good("resource", "cleanup", "web", "--wait")
            report = self.drill(subject, verdict="failed")
            self.assertFalse(report["failover"]["completed"])
            self.assertIn("start of app on node3: failed", report["findings"][0])

    def test_lost_terminal(self):
        self.assertEqual(self.signal_drill(signal.SIGHUP, "web")["verdict"], "passed")

    def test_interrupt(self):
        self.assertEqual(self.signal_drill(signal.SIGINT, "web")["verdict"], "interrupted")
        self.assertEqual(self.configuration(), self.original)

    @contextlib.contextmanager
    def held_drill(self, node, *words):
        """Runs a drill whose failover finishes only after the block."""
        self.shut("app", "start")
        self.lab.run(node, "rm", "-f", REPORT)
        command, environment = self.lab.command_in(
            node, ["muster", "drill", "--live", "--yes", "--output", REPORT, *words])
        with subprocess.Popen(command, env=environment, stdin=subprocess.DEVNULL,
                              stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
            try:
                self.lab.wait(lambda: not self.lab.files("node2", "/run/gate-app"), "app has stopped")
                yield
            finally:
                self.open("app", "start")
            process.wait(COMMAND_S)

    def assert_ended_on(self, node):
        self.lab.wait(lambda: not self.status().get("procedure"), "the drill has ended")
        self.settle()
        self.assertEqual([one for one, _ in self.lab.both("/run/gate-app")], [node])
        self.assertEqual(self.configuration(), self.original)

    def test_kill(self):
        self.assertEqual(self.signal_drill(signal.SIGKILL, "node2")["verdict"], "incomplete")
        self.assert_ended_on("node2")
        self.assertRegex(self.good("history", "--kind", "procedure", "--quiet"),
                         "ended: failover and failback completed$")

    def test_signals_with_json_output(self):
        for number, node in (signal.SIGKILL, "node2"), (signal.SIGTERM, "node3"):
            with self.held_drill("node1", "web", "--format", "json"):
                pids = self.lab.processes("node1", "^muster drill")
                os.kill(next(pid for pid in pids if parent(pid) not in pids), number)
                if number == signal.SIGTERM:
                    self.lab.wait(lambda: not self.status()["overrides"], "the drill is aborted")
            self.lab.wait(lambda: not self.lab.processes("node1", "^muster drill"), "the report is saved")
            self.assert_ended_on(node)

    def test_power_loss_of_the_coordinator_and_the_command(self):
        coordinator = self.status()["cluster"]["coordinator"]
        with self.held_drill(coordinator, "web"):
            self.lab.cut(coordinator)
            other = next(node for node in self.lab.nodes if node != coordinator)
            self.lab.wait(lambda: not self.lab.muster_status(other).get("overrides", True),
                          "the next coordinator has ended the failover")
            self.lab.wait(lambda: self.lab.nodes_told(other)[coordinator]["state"] == "offline",
                          "the coordinator is fenced")
            self.lab.boot(coordinator)
            self.lab.wait_online()
        self.assert_ended_on("node2")

    def test_abort(self):
        self.assertIn("directs no live drill", self.tool("drill", "--abort").stderr)
        with self.held_drill("node1", "web"):
            self.assertIn("a live drill is in progress", self.tool("status").stdout)
            self.assertIn("would abort", self.done("drill", "--abort", "--dry-run").stderr)
            self.lab.muster("node3", "drill", "--abort")
        self.assertEqual(self.saved()["verdict"], "interrupted")
        self.assert_ended_on("node3")

    def test_a_move_of_a_user_stays(self):
        self.addCleanup(self.good, "resource", "clear", "web")
        with self.held_drill("node1", "web"):
            self.good("configure", "location", "cli-ban-web-on-node2", "web", "-inf:", "node2")
        self.assertIn("overruled", self.saved()["findings"][0])
        self.assertEqual([one["kind"] for one in self.status()["overrides"]], ["ban"])

    def test_service_that_stays_down(self):
        self.addCleanup(self.good, "node", "status-attr", "node3", "delete", "standby")
        with self.held_drill("node1", "node2", "--timeout", "24h"):
            self.good("node", "status-attr", "node3", "set", "standby", "on")
        self.assertIn("has stayed down", self.saved()["findings"][0])
        self.assert_ended_on("node2")

    def test_user_with_acls(self):
        def drill(subject):
            return self.lab.run("node1", "runuser", "-u", "operator1", "--",
                                "muster", "drill", "--live", "--yes", subject,
                                "--output", f"/tmp/{subject}.txt", check=False)

        self.lab.shell("node1", "groupadd -f muster; useradd -G muster operator1")
        self.lab.muster("node1", "configure", "load", "update", "-", "--wait", text="""
role mover read xpath:/cib write xpath://constraints
acl_target operator1 mover
property enable-acl=true
""")
        self.addCleanup(self.good, "configure", "property", "enable-acl=false")
        self.original = self.configuration()
        done = drill("web")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertNotIn("only while this command runs", done.stderr)
        self.shut("app", "start")
        self.lab.shell("node1", "setsid -f runuser -u operator1 -- muster drill --live --yes web"
                                " --output /tmp/killed.txt >/dev/null 2>&1")
        self.lab.wait(lambda: not self.lab.files("node2", "/run/gate-app"), "app has stopped")
        self.assertIn('started by user "operator1"', self.tool("status").stdout)
        for pid in self.lab.processes("node1", "^muster drill"):
            os.kill(pid, signal.SIGKILL)
        self.open("app", "start")
        self.assert_ended_on("node2")
        with self.held_drill("node1", "web"):
            self.assertIn("of another user", self.lab.run(
                "node1", "runuser", "-u", "operator1", "--", "muster", "drill", "--abort", check=False).stderr)
        done = drill("remote1")
        self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
        self.assertIn("permission denied", done.stderr)
        self.assert_ended_on("node2")

    def test_destination_that_has_failed_a_drill(self):
        self.lab.run("node3", "touch", "/run/broken")
        self.addCleanup(self.tool, "drill", "web")
        self.addCleanup(self.lab.run, "node3", "rm", "/run/broken")
        self.assertEqual(self.tool("drill", "web").returncode, 4)
        self.settle()
        self.assertIn("not healthy", self.refusal("web", "--yes"))

    def test_update_in_progress(self):
        self.good("cluster", "update", "--yes", "--detach", "--node", "node3", "--", "false")
        self.addCleanup(self.good, "cluster", "update", "--abort", "--yes")
        self.lab.wait(lambda: json.loads(self.good("api", "update"))["state"] == "failed",
                      "the update has stopped")
        self.assertIn("cluster update is in progress", self.refusal("web", "--yes"))

    def test_preview_and_refusals(self):
        self.assertRegex(self.good("drill", "--live", "web", "--dry-run"),
                         r"(?s)app +node2 +node3.*app +node3 +node2")
        for words, text in (("web", "--yes"), ("nothing", "not found"),
                            ("web --fence", "requires a node"),
                            ("node1 --fence", "on another node"),
                            ("web --yes --output /run", "already exists"),
                            ("web --yes --output /nowhere/report", "cannot write")):
            self.assertIn(text, self.refusal(*words.split()))
        self.assertIn("require --live", self.tool("drill", "node2", "--fence").stderr)
        self.good("resource", "ban", "web", "node1", "--wait")
        self.assertIn("muster resource clear", self.refusal("web", "--yes"))
        self.good("resource", "clear", "web")
        self.good("configure", "location", "pinned", "web", "-inf:", "node3", "--wait")
        self.addCleanup(self.good, "configure", "delete", "pinned")
        self.assertIn("no other node could run", self.refusal("web", "--yes", "--allow-stop"))
        self.assertIn("--allow-stop", self.refusal("node2", "--yes"))
        self.original = self.configuration()
        self.drill("node2", "--allow-stop")


class TwoNodes(LabTest):
    @classmethod
    def make_lab(cls):
        return Lab(2)

    def test_fencing_of_the_coordinator(self):
        origin = self.status()["cluster"]["coordinator"]
        other = next(node for node in self.lab.nodes if node != origin)
        self.good("configure", "load", "update", "-", "--wait",
                  text="primitive power stonith:fence_lab params pcmk_delay_max=1s op monitor interval=60s\n"
                       f"primitive app {DUMMY} meta resource-stickiness=100\nlocation home app 10: {origin}")
        self.lab.wait(lambda: self.status(other)["health"] == "healthy", "the cluster is healthy")
        self.good("drill", "--live", "--yes", "--fence", origin, "--output", REPORT, node=other)
        self.assertEqual(self.resource("app", other)["nodes"], [origin])


if __name__ == "__main__":
    run_tests()
