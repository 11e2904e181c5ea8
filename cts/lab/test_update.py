#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""muster cluster update on real clusters. cts/unit/test_update.c has the timeouts."""

import json
import os
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from lab import GATE_AGENT, Lab, LabTest, run_tests  # noqa: E402

CONFIGURATION = """\
primitive power stonith:fence_lab
primitive web ocf:heartbeat:Dummy op monitor interval=5s meta hold-time=0
location home web 100: node2
property stonith-enabled=true
"""
RUNS = "/var/log/update-runs"
COUNT = f"echo run >>{RUNS}; sync {RUNS}"
GATE = "until [ -e /run/go ]; do sleep 0.1; done"


class UpdateTest(LabTest):
    def setUp(self):
        super().setUp()
        for node in self.lab.nodes + self.lab.remotes:
            self.lab.shell(node, f": >{RUNS}; sync {RUNS}; rm -f /run/go")

    def update(self, *words, node="node1"):
        return self.lab.muster(node, "cluster", "update", *words, check=False, timeout_s=300)

    def succeeds(self, *words, node="node1"):
        done = self.update(*words, node=node)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def fails(self, text, *words, node="node1"):
        done = self.update(*words, node=node)
        self.assertNotEqual(done.returncode, 0, done.stdout)
        self.assertIn(text, done.stdout + done.stderr)

    def record(self, node="node1"):
        done = self.update("--status", "--format", "json", node=node)
        return json.loads(done.stdout) if done.returncode == 0 else {}

    def wait_through_reboots(self):
        self.lab.wait(lambda: "update 1 is done" in self.lab.log("node1", "musterd.log"),
                      "the update is done", timeout_s=300)

    def runs(self, node):
        return self.lab.shell(node, f"cat {RUNS}").count("run")

    def boot_id(self, node):
        return self.lab.shell(node, "cat /proc/sys/kernel/random/boot_id")

    def is_standby(self, node):
        return next(one["standby"] for one in self.status()["nodes"] if one["name"] == node)


class Members(UpdateTest):
    @classmethod
    def prepare_lab(cls):
        cls.lab.muster("node1", "configure", "load", "update", "-", text=CONFIGURATION)
        cls.lab.wait_settled()

    def test_every_node_is_drained_and_updated_once(self):
        self.good("node", "standby", "node3", "--wait")
        before = self.configuration()
        last = self.record()
        self.assertIn("web", self.succeeds("--dry-run", "--", "true"))
        self.assertIn("runs twice", self.update("--dry-run", "--", "true").stderr)
        self.assertEqual(self.record(), last)
        self.assertIn("3 of 3 nodes updated", self.succeeds(
            "--", "sh", "-c", f"{COUNT}; muster status --format json; true"))
        for node in self.record()["nodes"]:
            seen = json.loads(self.good("job", "output", str(node["job"])))
            [place] = next(one["nodes"] for one in seen["resources"] if one["id"] == "web")
            self.assertNotEqual(place, node["name"])
            self.assertEqual(self.runs(node["name"]), 1)
        self.settle()
        self.assertEqual(self.resource("web")["nodes"], ["node2"])
        self.assertEqual(self.configuration(), before)
        self.assertTrue(self.is_standby("node3"))
        self.assertIn('node "node2" is draining', self.good("events", "--kind", "update"))
        self.good("node", "online", "node3", "--wait")

    def test_a_sticky_service_fails_back(self):
        self.define("sticky", more="meta resource-stickiness=1000")
        self.addCleanup(self.good, "resource", "stop", "sticky", "--wait")
        self.settle()
        [home] = self.resource("sticky")["nodes"]
        self.succeeds("--node", home, "--", "true")
        self.assertEqual(self.resource("sticky")["nodes"], [home])
        self.succeeds("--node", home, "--no-failback", "--", "true")
        self.settle()
        self.assertNotIn(self.resource("sticky")["nodes"], ([home], []))
        self.good("resource", "meta", "sticky", "set", "resource-stickiness", "INFINITY", "--wait")
        self.assertIn("is done: not moved back: sticky",
                      self.succeeds("--node", *self.resource("sticky")["nodes"], "--", "true"))

    def test_a_service_that_the_command_starts_is_stopped(self):
        self.settle()
        [(_, path)] = self.lab.both("/run/*/Dummy-web.state")
        self.fails('"web" was found active', "--node", "node3", "--", "touch", path)
        self.assertTrue(self.is_standby("node3"))
        self.lab.wait(lambda: list(self.lab.both(path)) == [("node2", path)], "web runs once")
        self.succeeds("--resume")

    def test_a_service_that_a_failed_command_starts_is_stopped(self):
        self.settle()
        [(_, path)] = self.lab.both("/run/*/Dummy-web.state")
        self.fails("exited with status 1", "--node", "node3", "--", "sh", "-c", f"touch {path}; false")
        self.lab.wait(lambda: list(self.lab.both(path)) == [("node2", path)], "web runs once")
        self.succeeds("--abort")

    def test_a_failure_during_the_hold_time_pauses(self):
        self.succeeds("--detach", "--hold", "1h", "--node", "node1", "--node", "node3", "--", "sleep", "2")
        self.lab.wait(lambda: "--hold" in (self.record()["waiting"] or ""), "the update holds")
        self.lab.shell("node2", "rm /run/*/Dummy-web.state")
        self.fails('"web" failed its monitor', "--status", "--follow")
        self.assertEqual(self.record()["state"], "paused")
        self.succeeds("--abort")
        self.good("resource", "cleanup", "web", "--wait")

    def test_other_procedures_wait_or_are_refused(self):
        self.succeeds("--detach", "--node", "node3", "--", "sh", "-c", f"{COUNT}; {GATE}")
        self.lab.wait(lambda: self.runs("node3"), "the command runs")
        self.assertEqual(self.status()["procedure"]["kind"], "update")
        for words in (["node", "drain", "node2", "--deadline", "1s"], ["balance", "--format", "json"],
                      ["cluster", "remove", "node2", "--move"]):
            done = self.tool(*words)
            self.assertIn("a cluster update is in progress", done.stdout + done.stderr)
        self.assertFalse(self.is_standby("node2"))
        self.lab.run("node3", "touch", "/run/go")
        self.good("node", "drain", "node2")
        self.good("node", "online", "node2", "--wait")
        self.succeeds("--status", "--follow")

    def test_a_node_with_a_task_is_not_empty(self):
        job = self.good("job", "submit", "--node", "node3", "--", "sleep", "987").strip()
        self.lab.wait(lambda: self.lab.processes("node3", "^sleep.987"), "the task runs")
        self.lab.wait(lambda: self.tool("node", "drain", "node3", "--deadline", "8s").returncode == 0,
                      "the drain succeeds")
        self.assertFalse(self.lab.processes("node3", "^sleep.987"))
        self.assertNotIn("procedure", self.status())
        self.good("job", "cancel", job)
        self.good("node", "online", "node3", "--wait")

    def test_a_stale_primary_does_not_replace_the_real_one(self):
        self.good("configure", "load", "update", "-", "--wait", text=(
            "primitive db ocf:heartbeat:Stateful params state=/var/lib/db\nclone dbs db meta promotable=true\n"
            "location db-home dbs role=Promoted 1000: node3\n"))
        self.addCleanup(self.good, "resource", "stop", "dbs", "--wait")
        self.lab.wait(lambda: "master" in self.lab.shell("node3", "cat /var/lib/db"), "node3 is promoted")
        self.settle()
        self.fails('"db" was found active', "--node", "node3", "--reboot", "--",
                   "sh", "-c", "echo master >/var/lib/db; sync /var/lib/db")
        self.assertNotRegex(self.good("events", "--resource", "db"), "demote of db on node[12]")
        self.succeeds("--resume")

    def test_a_primary_returns_if_updated_nodes_cannot_promote(self):
        agent = self.lab.shell("node1", "cat /usr/lib/ocf/resource.d/heartbeat/Stateful")
        self.lab.install_agent("Frail", agent.replace("\n", '\n[ ! -e "/run/no-$1" ] || exit 1\n', 1))
        self.good("configure", "load", "update", "-", "--wait",
                  text="primitive store ocf:lab:Frail\nclone stores store meta promotable=true\n")
        self.addCleanup(self.good, "configure", "delete", "stores", "store", "--force", "--wait")

        def primaries():
            return [one["nodes"][0] for one in self.status()["resources"]
                    if one["id"].startswith("store:") and one["state"] == "promoted"]

        self.lab.wait(primaries, "an instance is promoted")
        [home] = primaries()
        self.fails('"store" failed to promote', "--", "sh", "-c", f"{COUNT}; touch /run/no-promote")
        self.lab.wait(lambda: primaries() == [home], "the role returns")
        self.assertEqual(self.runs(home), 0)
        self.succeeds("--abort")

    def test_harmless_findings_do_not_stop_the_update(self):
        self.lab.install_agent("Fussy", GATE_AGENT.replace("monitor) ", "monitor) [ ! -e $state-bad ] || exit 1; "))
        self.good("configure", "load", "update", "-", "--wait", text="""\
primitive pinned ocf:lab:Fussy
primitive fussy ocf:lab:Fussy
primitive ignored ocf:lab:Fussy op monitor interval=1s on-fail=ignore
location pinned-home pinned rule -inf: #uname ne node3
location fussy-home fussy 100: node1
location ignored-home ignored 100: node3
""")
        self.addCleanup(self.good, "configure", "delete", "pinned", "fussy", "ignored", "--force", "--wait")
        self.succeeds("--node", "node3", "--allow-stop", "--",
                      "touch", "/run/gate-pinned", "/run/gate-fussy-bad", "/run/gate-ignored-bad")
        self.assertEqual(self.resource("pinned")["nodes"], ["node3"])

    def test_a_failure_survives_a_rollback_and_a_cold_start(self):
        self.good("configure", "property", "cluster-recheck-interval=7min")
        self.fails("exited with status 1", "--node", "node2", "--", "sh", "-c",
                   f"{COUNT}; test -e /run/go")
        self.fails("cannot start another update", "--", "true", node="node3")
        self.assertIn("stays in standby", self.done("node", "online", "node2").stderr)
        self.good("rollback", "-2", "--yes")
        for node in self.lab.nodes:
            self.lab.cut(node)
        self.lab.boot("node1")
        self.lab.wait(lambda: self.lab.cluster("node1"), "musterd answers")
        self.assertNotEqual(self.record().get("state"), "none")
        self.lab.boot("node2")
        self.lab.boot("node3")
        self.lab.wait_online()
        self.assertTrue(self.is_standby("node2"))
        self.assertIn(("update", "warning"),
                      [(one["what"], one["severity"]) for one in self.status()["problems"]])
        self.assertEqual(self.runs("node2"), 1)
        self.lab.run("node2", "touch", "/run/go")
        self.succeeds("--resume")
        self.assertEqual(self.runs("node2"), 2)

    def test_a_service_that_cannot_start_elsewhere_returns(self):
        self.lab.run("node2", "mkdir", "/run/only-here")
        self.good("configure", "load", "update", "-", "--wait", text=(
            "primitive picky ocf:heartbeat:Dummy params state=/run/only-here/state\n"
            "location picky-home picky 100: node2\n"))
        self.fails("picky", "--node", "node2", "--", "sh", "-c", COUNT)
        self.settle()
        self.assertEqual(self.resource("picky")["nodes"], ["node2"])
        self.assertEqual(self.runs("node2"), 0)
        self.succeeds("--abort")
        self.good("resource", "stop", "picky", "--wait")
        self.good("resource", "cleanup", "picky", "--wait")

    def test_a_command_that_breaks_a_service_reaches_one_node_only(self):
        for node in self.lab.nodes:
            self.lab.run(node, "mkdir", "/run/needed")
        self.good("configure", "load", "update", "-", "--wait", text=(
            "primitive frail ocf:heartbeat:Dummy params state=/run/needed/state\n"
            "location frail-home frail 100: node2\n"))
        self.fails('failed to start on node "node1"', "--node", "node1", "--node", "node2", "--",
                   "sh", "-c", f"{COUNT}; rmdir /run/needed")
        self.assertEqual(self.runs("node2"), 0)
        self.assertFalse(self.is_standby("node2"))
        self.succeeds("--abort")
        self.good("resource", "stop", "frail", "--wait")
        self.good("resource", "cleanup", "frail", "--wait")

    def test_a_command_that_hangs_is_killed(self):
        self.fails("(--command-timeout)", "--node", "node3", "--command-timeout", "1s", "--",
                   "sleep", "999")
        self.assertFalse(self.lab.processes("node3", "^sleep.999"))
        self.assertIn("command: sleep 999", self.succeeds("--status"))
        self.fails("timed out after 2s", "--quiet", "--resume", "--command-timeout", "2s")
        self.assertIn("standby for a cluster update", self.good("why", "web", "node3"))
        done = self.update("--skip")
        self.assertIn("0 of 1 node updated, 1 skipped", done.stdout)
        self.assertEqual(done.returncode, 4)
        self.assertFalse(self.is_standby("node3"))

    def test_the_command_outlives_a_stop_of_musterd(self):
        self.succeeds("--detach", "--node", "node3", "--", "sh", "-c", f"{COUNT}; {GATE}")
        self.lab.wait(lambda: self.runs("node3"), "the command runs")
        self.lab.stop_daemon("node3")
        self.lab.wait_online(["node1", "node2"])
        self.lab.start_daemon("node3")
        self.lab.wait_online()
        self.lab.run("node3", "touch", "/run/go")
        self.succeeds("--status", "--follow")
        self.assertEqual(self.runs("node3"), 1)

    def test_a_reboot_waits_for_a_coordinator_that_lost_power(self):
        lost = self.lab.cluster("node1")["coordinator"]
        node, other = sorted(set(self.lab.nodes) - {lost})
        boot = self.boot_id(node)
        self.good("configure", "property", "stonith-action=off")
        self.succeeds("--detach", "--reboot", "--node", node, "--", "sh", "-c", f"{COUNT}; {GATE}",
                      node=lost)
        self.lab.wait(lambda: self.runs(node), "the command runs")
        self.lab.cut(lost)
        self.lab.wait_online([node, other])
        self.lab.run(node, "touch", "/run/go")
        done = self.update("--status", "--follow", node=other)
        self.assertEqual(done.returncode, 1)
        self.assertIn(f'the reboot cannot start: node "{lost}" had to be fenced', done.stdout)
        self.assertEqual(self.boot_id(node), boot)
        self.lab.boot(lost)
        self.lab.wait_online()
        self.succeeds("--resume", node=other)
        self.assertNotEqual(self.boot_id(node), boot)
        self.assertEqual(self.runs(node), 1)
        self.assertEqual({one["target"] for one in self.status(other)["fencing"]}, {lost})

    def test_a_job_can_start_an_update_of_its_own_node(self):
        job = self.good("job", "submit", "--node", "node1", "--",
                        self.lab.shell("node1", "command -v muster").strip(), "cluster", "update",
                        "--node", "node1", "--", "sh", "-c", COUNT)
        self.good("job", "wait", job.strip())
        self.succeeds("--status", "--follow")
        self.assertEqual(self.runs("node1"), 1)

    def test_bad_input_starts_nothing(self):
        before = self.record()
        self.fails('expected "--"', "status")
        self.fails("cannot combine", "--resume", "--reboot")
        self.fails("requires --reboot", "--reboot-timeout", "1h", "--", "true")
        self.fails("not found", "--node", "node9", "--", "true")
        self.assertIn("no effect without remote nodes",
                      self.tool("cluster", "update", "--dry-run", "--batch", "2", "--", "true").stderr)
        self.fails("invalid batch size", "--batch", "0", "--", "true")
        self.fails("invalid timeout", "--drain-timeout", "0", "--", "true")
        self.assertEqual(self.update("--wait-timeout", "8d", "--", "true").returncode, 2)
        self.fails("invalid command", "--", "echo", "x" * 5000)
        self.fails("no cluster update is in progress", "--abort")
        self.lab.shell("node1", "groupadd -f muster; useradd -G muster ann")
        for words in ["--"], ["--dry-run", "--"]:
            self.assertIn("requires root", self.lab.run(
                "node1", "setpriv", "--reuid=ann", "--regid=muster", "--init-groups", "muster",
                "cluster", "update", *words, "true", check=False).stderr)
        self.assertEqual(self.record(), before)

    def test_a_scheduled_update_can_be_cancelled(self):
        self.assertIn("is scheduled for", self.succeeds("--at", "5h", "--", "true"))
        self.succeeds("--abort", "--dry-run")
        self.assertIn("is paused", self.succeeds("--pause"))
        self.assertIn("is aborted", self.succeeds("--abort"))


class PairWithRemotes(UpdateTest):
    @classmethod
    def make_lab(cls):
        return Lab(2, remote=2)

    def test_members_reboot_alone_and_remote_nodes_together(self):
        self.define("web")
        self.good("configure", "load", "update", "-", "--wait",
                  text="primitive edge ocf:heartbeat:Dummy\nlocation edge-home edge 1: remote1\n")
        self.assertNotIn("command", self.record("remote1"))
        self.fails("run the command on a cluster node", "--", "true", node="remote1")
        boots = {node: self.boot_id(node) for node in self.lab.nodes + self.lab.remotes}
        self.succeeds("--detach", "--reboot", "--batch", "2", "--", "sh", "-c", COUNT)
        self.wait_through_reboots()
        self.assertEqual([one["batch"] for one in self.record()["nodes"]][2:], [3, 3])
        for node, boot in boots.items():
            self.assertNotEqual(self.boot_id(node), boot)
            self.assertEqual(self.runs(node), 1)
        self.assertEqual(self.status()["fencing"], [])
        self.settle()
        self.assertTrue(self.resource("web")["nodes"])
        self.assertEqual([one for one in self.status()["problems"] if one["severity"] != "notice"],
                         [])

    def test_the_command_outlives_a_stop_of_the_remote_daemon(self):
        self.succeeds("--detach", "--node", "remote1", "--", "sh", "-c", f"{COUNT}; {GATE}")
        self.lab.wait(lambda: self.runs("remote1"), "the command runs")
        self.lab.stop_daemon("remote1")
        self.lab.wait(lambda: "has left" in (self.record()["waiting"] or ""), "the node leaves")
        self.lab.start_daemon("remote1")
        self.lab.run("remote1", "touch", "/run/go")
        self.succeeds("--status", "--follow")
        self.assertEqual(self.runs("remote1"), 1)
        self.assertEqual(self.status()["fencing"], [])

    def test_the_updated_node_takes_over_when_its_peer_fails(self):
        self.define("mail")
        self.succeeds("--detach", "--reboot", "--node", "node1", "--", "sh", "-c",
                      f"{COUNT}; {GATE}")
        self.lab.wait(lambda: self.runs("node1"), "the command runs")
        self.lab.fence_mode("fail")
        self.lab.cut("node2")
        self.lab.wait(lambda: "clearstate node2" in (self.record().get("waiting") or ""),
                      "the update names the way out")
        self.good("node", "clearstate", "node2", "--yes")
        self.lab.run("node1", "touch", "/run/go")
        self.fails("the reboot cannot start", "--status", "--follow")
        self.lab.wait(lambda: set(self.resource("mail")["nodes"]) - {"node2"}, "mail runs again")
        self.assertFalse(self.is_standby("node1"))


class DrainAndRemoval(UpdateTest):
    @classmethod
    def make_lab(cls):
        return Lab(2, remote=1)

    def test_a_drain_by_an_operator_is_recorded(self):
        self.lab.install_agent("Gate", GATE_AGENT)
        self.lab.shell("node1", "groupadd -f muster; useradd -G muster ann")
        self.good("configure", "load", "update", "-", "--wait", text="""\
primitive slow ocf:lab:Gate
location slow-home slow 100: node2
role operator read xpath:/cib write xpath:"//nodes//nvpair[@name='standby']"
acl_target ann operator
property enable-acl=true
""")
        self.shut("slow", "stop")
        self.lab.shell("node1", "setsid -f setpriv --reuid=ann --regid=muster --init-groups"
                                " muster node drain node2 >/run/drain 2>&1")
        self.lab.wait(lambda: self.is_standby("node2"), "the drain starts")
        self.assertEqual(self.status()["procedure"]["kind"], "drain")
        self.open("slow", "stop")
        self.lab.wait(lambda: "drained in" in self.lab.shell("node1", "cat /run/drain"), "the drain ends")
        self.good("node", "online", "node2", "--wait")

    def test_an_interrupt_cancels_a_removal(self):
        self.good("job", "submit", "--once", "--node", "remote1", "--", "sh", "-c", f"{COUNT}; {GATE}")
        self.lab.wait(lambda: self.runs("remote1"), "the job runs")
        self.lab.shell("node1", "setsid -f sh -c 'echo $$ >/run/removal.pid; exec env --default-signal"
                                " muster cluster remove --move remote1' >/run/removal 2>&1")
        self.lab.wait(lambda: self.is_standby("remote1"), "the drain starts")
        self.lab.shell("node1", "kill -INT -$(cat /run/removal.pid)")
        self.lab.wait(lambda: "procedure" not in self.status(), "the removal ends")
        self.assertRegex(self.lab.shell("node1", "cat /run/removal"),
                         "(?s)restartable tasks at once.*was not removed.*muster node online remote1")
        self.lab.run("remote1", "touch", "/run/go")
        self.good("node", "drain", "remote1")
        self.good("node", "online", "remote1", "--wait")
        self.assertIn("still in the cluster", self.tool("history", "--kind", "procedure").stdout)

    def test_a_failure_stops_a_removal_but_not_a_drain(self):
        self.lab.run("remote1", "mkdir", "/run/only-here")
        self.good("configure", "load", "update", "-", "--wait", text=(
            "primitive picky ocf:heartbeat:Dummy params state=/run/only-here/state\n"
            "location picky-home picky 100: remote1\n"))
        for words in ["node", "drain"], ["cluster", "remove", "--move"]:
            done = self.tool(*words, "remote1")
            self.assertEqual(done.returncode, int("remove" in words), done.stderr)
            self.assertIn("a resource has failed on node", done.stderr)
            self.settle()
            self.good("node", "drain", "remote1")
            self.good("node", "online", "remote1", "--wait")
            self.good("resource", "cleanup", "picky", "--wait")
        self.good("resource", "stop", "picky", "--wait")

    def test_a_remote_node_starts_no_procedure(self):
        before = self.configuration()
        for words in ["node", "drain"], ["node", "drain", "node2"], ["cluster", "remove", "--move", "node2"]:
            self.assertIn("run the command on a cluster", self.tool(*words, node="remote1").stderr)
        self.assertEqual(self.configuration(), before)
        self.assertFalse(self.is_standby("remote1"))

    def test_the_command_waits_for_that_of_an_aborted_update(self):
        self.succeeds("--detach", "--node", "remote1", "--", "sh", "-c",
                      f"trap '' TERM; exec 9>/run/held; flock 9; {COUNT}; {GATE}")
        self.lab.wait(lambda: self.runs("remote1"), "the command runs")
        self.lab.stop_daemon("remote1")
        self.lab.wait(lambda: "has left" in (self.record()["waiting"] or ""), "the node leaves")
        self.good("job", "cancel", str(self.record()["nodes"][0]["job"]))
        self.succeeds("--abort")
        self.lab.start_daemon("remote1")
        self.lab.wait_remotes()
        self.succeeds("--node", "remote1", "--", "flock", "-n", "/run/held", "true")

    def test_the_removal_of_a_node_moves_its_tasks(self):
        self.good("node", "standby", "node1", "--wait")
        self.good("node", "utilization", "node2", "set", "cpu", "0")
        self.good("job", "submit", "--", "sleep", "987")
        self.lab.wait(lambda: self.lab.processes("remote1", "^sleep.987"), "the task runs")
        self.good("node", "online", "node1", "--wait")
        self.good("cluster", "remove", "remote1")
        self.assertFalse(self.lab.processes("remote1", "^sleep.987"))
        self.lab.wait(lambda: self.lab.processes("node1", "^sleep.987"), "the task moves")


class WaitingRemoval(UpdateTest):
    @classmethod
    def make_lab(cls):
        return Lab(3)

    def start(self, words):
        self.lab.shell("node1", f"setsid -f sh -c 'muster {words} node3; echo exit $?' >/run/out 2>&1")
        self.lab.wait(lambda: self.is_standby("node3"), "the drain starts")

    def wait_output(self, text):
        self.lab.wait(lambda: text in self.lab.shell("node1", "cat /run/out"), f"the command prints {text}")
        return self.lab.shell("node1", "cat /run/out")

    def test_root_or_a_lower_tolerance_stops_it(self):
        self.good("configure", "property", "stonith-enabled=false")
        self.define("web")
        self.good("job", "submit", "--once", "--node", "node3", "--", "sh", "-c", f"{COUNT}; {GATE}")
        self.lab.wait(lambda: self.runs("node3"), "the job runs")
        self.start("cluster remove --move")
        self.assertIn("cancelling the removal", self.done("node", "online", "node3").stderr)
        self.assertIn("standby has ended", self.wait_output("exit 1"))
        self.assertNotIn("procedure", self.status())

        self.start("cluster remove --move")
        self.good("node", "standby", "node2")
        self.assertRegex(self.wait_output("exit 1"), "(?s)tolerated 1 node failure.*stays in standby")
        self.good("node", "online", "--all", "--wait")

        self.start("node drain")
        self.good("node", "standby", "node2")
        self.wait_output("tolerated 1 node failure")
        self.lab.run("node3", "touch", "/run/go")
        self.wait_output("exit 0")

        self.good("node", "online", "node2", "--wait")
        self.assertNotIn("tolerated", self.done("node", "drain", "node2").stderr)

    def test_a_drain_outlives_its_command_and_stops_at_a_fencing(self):
        self.good("configure", "load", "update", "-", "--wait",
                  text="primitive power stonith:fence_lab\nproperty stonith-enabled=true\n")
        job = self.good("job", "submit", "--once", "--node", "node3", "--", "sh", "-c", f"{COUNT}; {GATE}").strip()
        self.lab.wait(lambda: self.runs("node3"), "the job runs")
        self.lab.shell("node1", "setsid -f sh -c 'echo $$ >/run/pid; exec muster node drain node3' >/dev/null 2>&1")
        self.lab.wait(lambda: "procedure" in self.status(), "the drain is accepted")
        self.lab.shell("node1", "kill -KILL $(cat /run/pid)")
        self.lab.wait(lambda: self.is_standby("node3"), "the cluster sets the standby")
        self.start("node drain")
        self.wait_output("waiting for the job tasks")
        self.good("node", "fence", "node2", "--yes")
        self.assertIn('node "node2" had to be fenced: ', self.wait_output("exit 1"))
        self.assertNotIn("procedure", self.status())
        self.lab.run("node3", "touch", "/run/go")
        self.good("job", "wait", job)
        self.lab.wait_online()
        self.good("node", "online", "node3", "--wait")


class BrokenAgent(UpdateTest):
    @classmethod
    def make_lab(cls):
        return Lab(3)

    def test_a_probe_that_fails_during_the_command_harms_nothing(self):
        self.lab.install_agent("Half", '#!/bin/sh\necho "$1" >>/run/calls\n[ ! -e /run/half ] || {\n'
                                       'while [ -e /run/slow ]; do sleep 0.1; done; exit 1; }\n'
                                       'exec /usr/lib/ocf/resource.d/heartbeat/Dummy "$1"\n')
        self.good("configure", "load", "update", "-", "--wait", text="""\
primitive power stonith:fence_lab
primitive app ocf:lab:Half
location app-home app 100: node1
""")
        self.succeeds("--detach", "--node", "node3", "--", "sh", "-c",
                      f"touch /run/half; {COUNT}; {GATE}; rm /run/half /run/calls")
        self.lab.wait(lambda: self.runs("node3"), "the command runs")
        self.good("resource", "refresh", "app", "--wait")
        self.lab.stop_daemon("node3")
        self.lab.start_daemon("node3")
        self.lab.wait(lambda: self.lab.shell("node3", "cat /run/calls").count("monitor") >= 3,
                      "the new daemon probes")
        self.settle()
        for node in "node1", "node3":
            self.assertNotIn("stop", self.lab.shell(node, "cat /run/calls"))
        # This probe outlasts the command.
        self.lab.shell("node3", "touch /run/slow; : >/run/calls")
        self.good("resource", "refresh", "app")
        self.lab.wait(lambda: "monitor" in self.lab.shell("node3", "cat /run/calls"), "the probe runs")
        self.lab.run("node3", "touch", "/run/go")
        self.succeeds("--status", "--follow")
        self.assertIn("monitor", self.lab.shell("node3", "cat /run/calls"))
        for node in "node1", "node3":
            self.assertNotIn("stop", self.lab.shell(node, "cat /run/calls"))


class SelfFencing(UpdateTest):
    @classmethod
    def make_lab(cls):
        return Lab(3, "--watchdog", token_ms=3000)

    def test_the_update_stops_at_a_node_that_is_no_longer_armed(self):
        self.define("web")
        self.lab.wait(lambda: all((one["lease"] or {}).get("state") == "armed"
                                  for one in self.status()["nodes"]), "all nodes are armed")
        self.succeeds("--node", "node3", "--reboot", "--", "true")
        self.succeeds("--detach", "--node", "node2", "--node", "node3", "--reboot", "--", "sh", "-c",
                      f"{COUNT}; echo SBD_WATCHDOG_DEV=/dev/absent >/etc/default/sbd")
        self.lab.wait(lambda: "no longer armed" in (self.record().get("waiting") or ""),
                      "the update waits", timeout_s=300)
        self.fails("timed out", "--resume", "--wait-timeout", "5s")
        [failed] = [one["name"] for one in self.record()["nodes"] if one["failed"]]
        self.assertTrue(self.is_standby(failed))
        self.assertEqual(self.runs("node2") + self.runs("node3"), 1)


class OneNode(UpdateTest):
    @classmethod
    def make_lab(cls):
        return Lab(1)

    def test_the_only_node_needs_allow_stop(self):
        self.good("configure", "property", "stonith-enabled=false")
        self.define("web")
        self.fails("is the only node; to accept that, use --allow-stop", "--", "true")
        self.assertEqual(self.record()["state"], "none")
        self.succeeds("--detach", "--allow-stop", "--reboot", "--", "sh", "-c", COUNT)
        self.wait_through_reboots()
        self.assertEqual(len(self.lab.events("reboot")), 1)
        self.assertEqual(self.runs("node1"), 1)
        self.assertEqual(self.resource("web")["nodes"], ["node1"])


if __name__ == "__main__":
    run_tests()
