#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The verdict follows Corosync's votes, the fence checks and the state disks,
and all commands, all nodes and the alerts agree on it."""

import json
import os
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from lab import DUMMY, GATE, GATE_AGENT, Lab, LabTest, run_tests  # noqa: E402

PROGRAM = "/usr/sbin/alert_test"
AGENT = """#!/bin/sh
echo "$CRM_alert_kind $CRM_alert_desc" >>/var/log/alerts
"""
SLOW_DEVICE = """#!/bin/sh
input=$(cat)
case $input in *action=status*) sleep 21 ;; esac
echo "$input" | exec fence_lab "$@"
"""
STATE = "/var/lib/muster"


class Verdict(LabTest):
    @classmethod
    def make_lab(cls):
        return Lab(2, "--quorum-device")

    @classmethod
    def prepare_lab(cls):
        for node in cls.lab.nodes:
            cls.lab.write(node, PROGRAM, AGENT)
            cls.lab.shell(node, f"chmod 755 {PROGRAM}; touch /var/log/alerts;"
                                " chmod 666 /var/log/alerts")

    def setUp(self):
        super().setUp()
        self.good("configure", "load", "update", "-", text=f"""\
primitive power stonith:fence_lab op monitor interval=60s
property stonith-enabled=true
primitive web {DUMMY} op monitor interval=5s
alert log {PROGRAM}
""")
        self.settle()
        self.assertIsInstance(self.status()["cluster"]["tolerates"], int)
        self.expect(1, "tolerates 1 node failure")

    def expect(self, number, text):
        for node in self.lab.nodes:
            self.lab.wait(
                lambda node=node:
                text in (self.status(node)["cluster"]["verdict"] or ""),
                f"{node}: {text}")
        cluster = self.status()["cluster"]
        audit = json.loads(self.good("audit", "--format", "json"))
        self.assertEqual(cluster["tolerates"], number)
        for field in ("tolerates", "verdict", "survives"):
            self.assertEqual(audit[field], cluster[field])
        self.assertIn(f"muster_tolerated_node_failures {number}\n",
                      self.good("metrics"))

    def expect_problem(self, text):
        self.lab.wait(lambda: any(text in problem["text"] for problem
                                  in self.status()["problems"]), text)
        self.assertEqual(self.status()["health"], "degraded")
        self.lab.wait(lambda: text in self.lab.log("node1", "alerts"),
                      f"an alert: {text}")

    def map_node2(self, plug):
        self.good("resource", "param", "power", "set", "pcmk_host_map",
                  f"node1:node1;node2:{plug}")
        self.settle()

    def test_a_quorum_device_without_a_vote(self):
        self.assertIn("(ffsplit): voting", self.good("cluster", "status"))
        self.lab.stop_daemon("qnetd")
        self.addCleanup(self.lab.start_daemon, "qnetd")
        self.expect_problem("is not voting for node1")
        self.expect(0, "quorum would be lost without")
        self.assertIn("(ffsplit): NO VOTE", self.good("cluster", "status"))

    def test_a_failed_fence_check(self):
        self.map_node2("node9")
        self.tool("fence", "check")
        self.expect(0, "node2 cannot be fenced")
        self.expect_problem("node2 cannot currently be fenced")
        self.map_node2("node2")
        self.expect(1, "tolerates 1 node failure")

    def test_a_fence_check_obeys_the_timeout_of_a_slow_device(self):
        for node in self.lab.nodes:
            self.lab.write(node, "/usr/sbin/fence_slow", SLOW_DEVICE)
            self.lab.run(node, "chmod", "755", "/usr/sbin/fence_slow")
        self.good("configure", "load", "update", "-", text=(
            "property fencing-check-interval=0\n"
            "primitive slow stonith:fence_slow params pcmk_host_list=node2 pcmk_status_timeout=50s\n"))
        self.settle()
        self.assertIn("slow", self.good("fence", "check", "node2"))

    def test_a_full_disk_on_the_other_node(self):
        self.lab.shell("node2", f"mount -t tmpfs -o size=4k full {STATE}")
        self.expect(0, "node2 cannot write to its state directory")
        self.expect_problem(f"the disk of {STATE} is full")
        self.lab.run("node2", "umount", STATE)
        self.expect(1, "tolerates 1 node failure")

    def test_a_full_disk_of_corosync_and_full_shared_memory(self):
        self.lab.shell("node2", "mount -t tmpfs -o size=16k full /var/lib/corosync;"
                                " mount -t tmpfs -o size=4k full /dev/shm")
        self.expect_problem("/dev/shm is full on node2")
        self.expect_problem("the disk of /var/lib/corosync is full")
        self.lab.run("node2", "umount", "-l", "/var/lib/corosync", "/dev/shm")
        self.lab.wait(lambda: self.status()["health"] == "healthy", "the faults are cleared")


class ReadOnlyDisk(LabTest):
    def follow(self, node):
        """One node is down."""

    def test_the_node_survives_a_membership_change(self):
        lab = self.lab
        ring_id = "/var/lib/corosync/ringid_1"

        def is_in_memory():
            return lab.shell("node1", f"find {ring_id} -samefile /run/muster/ringid", check=False) != ""

        def read_sequence():
            return int(lab.shell("node1", f"od -An -tu8 {ring_id}") or 0)  # Empty during a write.
        before = read_sequence()
        # The mount of the file is an administrator's, and must stay.
        lab.shell("node1", f"mount -t tmpfs disk /mnt && cp -p {ring_id} /mnt && "
                           f"mount --bind /mnt /var/lib/corosync && mount --bind {ring_id} {ring_id} && "
                           "until mount -o remount,ro /mnt; do sleep 0.1; done")
        lab.wait(is_in_memory, "the ring ID is kept in memory")

        # A new daemon keeps the copy. Its report of a second fault shows that it has tested the disks.
        lab.shell("node1", "ln /run/muster/ringid /run/muster/first")
        lab.crash_daemon("node1")
        lab.shell("node1", f"mount -o bind,ro {STATE} {STATE}")
        lab.wait(lambda: f"{STATE} is read-only" in str(lab.muster_status("node1")), "a second fault")
        lab.shell("node1", f"umount -l {STATE} && test {ring_id} -ef /run/muster/first")

        lab.halt("node3")
        lab.wait(lambda: read_sequence() > before, "Corosync has stored a new ring ID")
        lab.wait(lambda: lab.online("node1") == ["node1", "node2"], "node1 is still a member")
        lab.shell("node1", "mount -o remount,rw /mnt")
        lab.wait(lambda: not is_in_memory() and read_sequence() > before, "the ring ID is on disk")
        self.assertIn(ring_id, lab.shell("node1", "cat /proc/mounts"))


class Recovery(LabTest):
    @classmethod
    def make_lab(cls):
        return Lab(1)

    def test_a_resource_has_recovered_only_after_its_start(self):
        self.lab.install_agent("Gate", GATE_AGENT)
        self.good("configure", "load", "update", "-", "--wait",
                  text=f"property stonith-enabled=false\nprimitive app {GATE} op monitor interval=1s\n")
        self.shut("app", "stop")
        self.shut("app", "start")
        self.lab.run("node1", "rm", "/run/gate-app")
        for verb, note in ("stop", "(FAILED)"), ("start", "Starting on node1"):
            self.lab.wait(lambda v=verb: self.lab.processes("node1", f"Gate {v}"), f"the {verb}")
            self.assertIn(note, self.good("why", "app"))
            self.assertNotIn("recovered: ", self.tool("status").stdout)
            self.open("app", verb)
        self.settle()
        self.good("status")
        self.lab.wait(lambda: "recovered: running on node1" in self.good("status"), "the hold time")


class SplitBrain(LabTest):
    def follow(self, node):
        """The two sides cannot catch up with each other."""

    def test_a_wrong_confirmation_is_reported(self):
        self.good("configure", "load", "update", "-", text=f"""\
primitive power stonith:fence_lab
primitive web {DUMMY}
property stonith-enabled=true
""")
        self.settle()
        self.lab.fence_mode("fail")
        self.lab.isolate("node3")
        self.lab.wait(lambda: self.lab.online("node3") == ["node3"], "node3 is alone")
        self.lab.wait(lambda: self.lab.online("node1") == ["node1", "node2"], "node3 is lost")
        self.lab.wait(lambda: self.resource("power", "node3")["state"] != "started",
                      "node3 runs no fence device")
        findings = json.loads(self.tool("check", "--format", "json", node="node3").stdout)
        self.assertEqual([one["what"] for one in findings["findings"]
                          if one["risk"] == "high"], ["quorum"])
        self.good("node", "clearstate", "node3", "--yes")
        self.good("configure", "primitive", "majority", DUMMY)
        self.good("cluster", "force-start", "--yes", node="node3")
        self.good("configure", "primitive", "minority", DUMMY, node="node3")
        self.lab.wait(lambda: "node confirmed down" in self.good("timeline", node="node3"),
                      "the timeline has the confirmation")
        self.lab.rejoin("node3")

        self.lab.wait(lambda: "split brain: node" in self.lab.log("node3", "musterd.log"),
                      "the log line")
        for command in ("status", "events", "timeline"):
            self.lab.wait(lambda c=command: "split brain" in self.tool(c, node="node3").stdout,
                          f"{command} reports it")
        self.lab.wait(lambda: not self.lab.processes("node1", "musterd"), "the loser exits")
        self.lab.cut("node1")
        self.lab.boot("node1")
        notice = self.lab.wait(lambda: [one for one in self.status("node3")["problems"]
                                        if "kept as revision" in one["text"]], "the notice")
        kept = notice[0]["next"].split()[-1]
        self.lab.wait(lambda: f"kept as revision {kept}" in self.good("events", node="node3"),
                      "the event")
        self.assertRegex(self.good("diff", kept, node="node3"),
                         rf"(?ms)rollback {kept}.*^to +{kept} [^\n]*root@node1"
                         r".*^\+ *primitive majority")


if __name__ == "__main__":
    run_tests()
