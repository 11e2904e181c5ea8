#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""A cluster without a majority has a way on, and loses nothing by taking it."""

import os
import re
import signal
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from lab import DUMMY, Lab, LabTest, run_tests  # noqa: E402

PCMK = "/usr/libexec/muster/pcmk"
CONFIGURATION = f"""\
primitive power stonith:fence_lab params pcmk_host_list="node1 node2 node3"
primitive web {DUMMY}
property stonith-enabled=true stonith-action=off
"""


class Minority(LabTest):
    shares_lab = False

    def prepare_lab(self):
        self.good("configure", "load", "update", "-", text=CONFIGURATION)
        self.settle()

    def wait_running(self, node):
        self.lab.wait(lambda: self.lab.files(node, "/run/resource-agents/Dummy-web.state"),
                      f"web runs on {node}")

    def wait_fenced(self, node):
        self.lab.wait(lambda: any(one["target"] == node and one["state"] == "done"
                                  for one in self.status()["fencing"]), f"{node} is fenced")

    def wait_registered(self, node):
        self.lab.wait(lambda: re.search(r"Flags:.*Qdevice", self.lab.shell(
            node, "corosync-quorumtool -s || :")), "corosync-qdevice has registered")

    def fill_disk_of_node1(self):
        self.lab.stop_daemon("node1")
        self.lab.wait(lambda: not self.lab.processes("node1", "musterd"), "it exits")
        self.lab.shell("node1", "cd /var/lib; rm -f muster/reserve; cp -a muster /tmp/keep; "
                                "mount -t tmpfs -o size=2m full muster; cp -a /tmp/keep/. muster")
        self.lab.start_daemon("node1")
        self.lab.wait_online()
        self.settle()
        self.lab.shell("node1", "cat /dev/zero >/var/lib/muster/filler || :")

    def boot_alone(self, node, awaited):
        for other in self.lab.nodes:
            if self.lab.is_on(other):
                self.lab.cut(other)
        self.lab.boot(node)
        self.asked = None
        self.lab.wait(lambda: self.lab.cluster(node).get("waiting_for") == awaited,
                      f"{node} waits for {awaited}")


class ThreeNodes(Minority):
    def test_move_restart_and_fence_check_name_the_lost_quorum(self):
        self.lab.fence_mode("fail")
        self.lab.cut("node2")
        self.lab.cut("node3")
        self.lab.wait(lambda: not self.lab.cluster("node1").get("quorate", True), "quorum is lost")
        for words in ["restart", "web"], ["move", "web"], *(["move", "web", node] for node in self.lab.nodes):
            done = self.tool("resource", *words, "--timeout", "2")
            self.assertEqual(done.returncode, 1)
            self.assertIn(f'cannot {words[0]} resource "web": this partition has no quorum', done.stderr)
        self.assertIn("this partition has no quorum", self.tool("fence", "check").stderr)

    def test_a_forced_start_keeps_the_newer_configuration_of_a_returning_node(self):
        self.good("site", "ticket", "grant", "lasting")
        self.lab.run("node1", f"{PCMK}/crm_ticket", "-t", "leased", "-g", "--force",
                     "-S", "expires", "-v", "1000")
        # The reply does not wait for node3's disk.
        self.lab.wait(lambda: self.lab.run("node3", "grep", "-q", "leased", "/var/lib/muster/epoch",
                                           check=False).returncode == 0, "node3 has both tickets")
        self.lab.cut("node3")
        self.wait_fenced("node3")
        self.assertTrue(self.status()["fencing"][0]["cause"])
        self.good("configure", "primitive", "newer", DUMMY)
        self.good("job", "submit", "--hold", "--", "echo", "left behind")

        self.boot_alone("node3", "node1, node2")
        self.assertEqual(self.tool("status", node="node3").returncode, 2)
        self.assertIn("force-start", self.tool("status", node="node3").stdout)
        self.assertEqual(self.resource("web", "node3")["nodes"], [])
        self.lab.wait(lambda: "force-start" in self.tool("check", node="node3").stderr, "check")
        refused = self.tool("cluster", "force-start", node="node3")
        self.assertNotEqual(refused.returncode, 0)
        self.assertRegex(refused.stderr, r"remote nodes that were added after .* change \(\d{4}-")
        self.assertRegex(self.good("cluster", "force-start", "--yes", node="node3"),
                         "powered off: node1, node2$")
        self.wait_running("node3")
        self.good("configure", "primitive", "forced", DUMMY, node="node3")
        self.good("job", "submit", "--hold", "--", "echo", "same ID", node="node3")
        running = self.lab.files("node3", "/run/resource-agents/Dummy-web.state")
        self.lab.run("node3", "corosync-cfgtool", "-R")
        self.lab.wait(lambda: self.tool("node", "attribute", "node3", "set", "site", "north",
                                        node="node3").returncode == 0, "quorum outlasts a reload")
        self.settle("node3")
        self.assertEqual(self.lab.files("node3", "/run/resource-agents/Dummy-web.state"), running)
        self.assertEqual(self.status("node3")["fencing"], [])
        self.assertIn("granted", self.good("site", "ticket", "show", "lasting", node="node3"))
        self.assertIn("revoked", self.good("site", "ticket", "show", "leased", node="node3"))

        self.lab.boot("node1")
        notice = self.lab.wait(lambda: [one for one in self.status("node3")["problems"]
                                        if one["what"] == "configuration"], "it is reported")
        kept = notice[0]["next"].split()[-1]
        shown = self.good("configure", "show")
        self.assertIn("forced", shown)
        self.assertNotIn("newer", shown)
        self.assertIn("newer", self.lab.shell("node1", "cat /var/lib/muster/conflict/*.xml"))
        notice = self.lab.wait(lambda: [one for one in self.status("node3")["problems"]
                                        if "lacks (1)" in one["text"]], "the job is reported")
        self.assertIn("command: echo 'left behind'",
                      self.lab.shell("node1", "cat /var/lib/muster/conflict/*.jobs"))
        self.good(*notice[0]["next"].split("run: muster ")[1].split())
        self.good("rollback", kept, "--yes", "--force")
        self.assertIn("newer", self.good("configure", "show"))
        self.assertRegex(self.good("cluster", "force-start", "--yes"), "powered off: node2$")
        self.check_forced_start_after_a_full_disk()

    def check_forced_start_after_a_full_disk(self):
        fallback = "/run/muster/unstored-configuration"
        self.lab.boot("node2")
        self.lab.wait_online()
        self.fill_disk_of_node1()
        self.good("configure", "primitive", "unstored", DUMMY)
        self.lab.wait(lambda: self.lab.files("node1", fallback), "node1 has a fallback")
        self.lab.cut("node2")
        self.lab.cut("node3")
        for pid in self.lab.processes("node1", "musterd"):
            os.kill(pid, signal.SIGKILL)
        self.lab.run("node1", "rm", "/var/lib/muster/filler")
        self.lab.wait(lambda: self.lab.cluster("node1").get("waiting_for") == "node2, node3",
                      "a new daemon waits")
        self.good("cluster", "force-start", "--yes")
        self.assertIn("unstored", self.good("configure", "show"))
        self.lab.wait(lambda: not self.lab.files("node1", fallback), "the disk has caught up")


class VotequorumAbort(LabTest):
    @classmethod
    def make_lab(cls):
        return Lab(3, "--quorum-device=lms")

    def test_the_lab_restarts_corosync(self):
        self.lab.shell("node3", "echo 'sender_node != NULL' >>/var/log/corosync.err; pkill -ABRT -x corosync")
        self.lab.wait(lambda: self.lab.log("node3", "corosync/corosync.log").count("starting up") == 2,
                      "Corosync has started again")
        self.lab.wait(lambda: self.lab.run("node3", "corosync-quorumtool", "-s", check=False)
                      .stdout.count(" A,V,") == 3, "the device votes for all nodes")
        self.lab.wait_online()


class LastManStanding(Minority):
    @classmethod
    def make_lab(cls):
        return Lab(3, "--quorum-device=lms")

    def test_the_last_node_can_be_operated(self):
        for node in ("node3", "node2"):
            self.lab.cut(node)
            self.wait_fenced(node)
        self.wait_running("node1")
        self.good("job", "run", "--", "true")
        self.good("--wait", "resource", "stop", "web")
        self.assertEqual(self.resource("web")["nodes"], [])

        self.boot_alone("node2", "node1, node3")
        self.lab.boot("node3")
        self.lab.wait(lambda: self.lab.cluster("node2").get("waiting_for") == "node1",
                      "a majority waits for the node that has made changes alone")
        self.assertEqual([one["state"] for one in self.status("node2")["nodes"]],
                         ["unclean", "pending", "pending"])
        for node in ("node2", "node3"):
            self.wait_registered(node)
        losses = self.lab.log("node2", "corosync/corosync.log").count("non-primary")
        self.good("cluster", "force-start", "--yes", node="node2")
        for node in ("node2", "node3"):
            self.lab.wait(lambda n=node: "Activity blocked" not in self.lab.shell(
                n, "corosync-quorumtool -s || :"), f"Corosync on {node} has quorum")
        self.assertEqual(self.lab.log("node2", "corosync/corosync.log").count("non-primary"),
                         losses, "node3 has given the silent device its votes back")


class DeadQuorumDevice(Minority):
    @classmethod
    def make_lab(cls):
        return Lab(2, "--quorum-device")

    def test_the_survivor_starts_without_it(self):
        self.lab.cut("qnetd")
        self.boot_alone("node1", "node2")
        self.wait_registered("node1")
        self.assertIn("systemctl restart corosync-qdevice",
                      self.done("cluster", "force-start", "--yes").stderr)
        self.wait_running("node1")
        self.lab.boot("qnetd")
        self.lab.boot("node2")
        self.lab.wait(lambda: "restored the votes" in self.lab.log("node1", "musterd.log"), "the advice")
        self.lab.shell("node1", "corosync-qdevice </dev/null >/dev/null 2>&1")
        self.lab.wait(lambda: self.lab.cluster("node1").get("tolerates") == 1,
                      "the device has its vote again")

    def test_the_survivor_keeps_quorum_after_the_other_node_is_removed(self):
        self.lab.cut("qnetd")
        self.boot_alone("node1", "node2")
        self.wait_registered("node1")
        self.good("cluster", "force-start", "--yes")
        self.wait_running("node1")
        self.assertIn("no quorum without the quorum device",
                      self.done("cluster", "remove", "node2", "--yes").stderr)
        self.define("later")
        self.settle()
        self.wait_running("node1")
        log = self.lab.log("node1", "musterd.log")
        self.assertNotIn("restored the votes", log)
        self.assertLessEqual(log.count("lowering Corosync's expected votes"), 2,
                             "once for the forced start, and once for the reload")


class RemoteNodes(Minority):
    @classmethod
    def make_lab(cls):
        return Lab(2, "--remote", "2", "--no-connect")

    def connect(self, number, node="node1"):
        self.good("configure", "primitive", f"remote{number}", "ocf:pacemaker:remote",
                  "params", f"server=10.77.1.{number}", node=node)
        self.lab.wait_remotes([f"remote{number}"], by=node)

    def test_only_the_remote_node_that_the_forced_node_never_knew_is_fenced(self):
        lab = self.lab
        self.good("resource", "param", "power", "delete", "pcmk_host_list")
        self.connect(2)
        lab.halt("node2")
        self.connect(1)
        self.good("configure", "location", "away", "web", "inf:", "remote1")
        self.wait_running("remote1")
        self.boot_alone("node2", "node1")
        self.good("cluster", "force-start", "--yes", node="node2")
        lab.wait_remotes(["remote2"], by="node2")
        self.good("--wait", "resource", "stop", "remote2", node="node2")
        self.good("--wait", "configure", "delete", "remote2", node="node2")
        self.wait_running("node2")
        lab.boot("node1")
        lab.wait(lambda: not lab.is_on("remote1"), "remote1 is fenced")
        self.settle("node2")
        self.assertTrue(lab.is_on("remote2"))

        self.connect(2, "node2")
        lab.halt("remote2")
        lab.wait(lambda: lab.nodes_told("node1")["remote2"]["connection_failure"], "an attempt")
        self.assertEqual(lab.nodes_told("node1")["remote2"]["reason"], "shut down cleanly")


class TwoNodes(Minority):
    @classmethod
    def make_lab(cls):
        return Lab(2)

    def test_a_lost_peer_leaves_only_fencing_open_and_pcs_can_unblock(self):
        self.good("resource", "param", "power", "set", "pcmk_host_map", "node2:wrong")
        self.lab.cut("node2")
        self.lab.wait(lambda: any(one["reason"] for one in self.status()["fencing"]),
                      "fencing fails")
        self.assertNotEqual(self.tool("resource", "stop", "web").returncode, 0)
        self.good("resource", "param", "power", "set", "pcmk_delay_base", "1s")
        self.assertNotEqual(self.tool("resource", "stop", "web").returncode, 0)
        self.good("resource", "param", "power", "delete", "pcmk_host_map")
        self.wait_fenced("node2")
        self.wait_running("node1")

        # The steps of "pcs quorum unblock".
        self.boot_alone("node2", "node1")
        self.lab.run("node2", f"{PCMK}/stonith_admin", "--confirm", "node1")
        self.lab.run("node2", "corosync-cmapctl", "-s", "quorum.cancel_wait_for_all", "u8", "1")
        self.lab.run("node2", f"{PCMK}/crm_attribute", "-n", "startup-fencing", "-v", "true")
        self.wait_running("node2")
        self.assertEqual(self.status("node2")["fencing"], [])

    def test_a_change_that_timed_out_does_not_take_effect_later(self):
        self.lab.fence_mode("fail")
        self.lab.freeze("node2", "musterd")
        self.assertNotEqual(self.tool("resource", "stop", "web").returncode, 0)
        self.assertIn("configuration", [one["what"] for one in self.status()["problems"]])
        self.lab.cut("node2")
        self.lab.wait(lambda: self.lab.members("node1") == ["node1"], "node2 leaves the ring")
        self.lab.wait(lambda: "would be refused: cannot change the configuration: a lost node" in
                      self.tool("--dry-run", "resource", "meta", "web", "set", "a", "1").stderr,
                      "a dry run reports the refusal")
        self.assertNotIn("refused", self.done("--dry-run", "configure", "property",
                                              "fencing-timeout=77s").stderr)
        self.assertIn("is kept until that node is fenced",
                      self.good("--format", "json", "resource", "cleanup", "web"))
        self.good("node", "clearstate", "node2", "--yes")
        self.good("node", "attribute", "node1", "set", "site", "north")
        self.assertNotIn("Stopped", self.good("configure", "show", "web"))

    def test_a_full_disk_refuses_each_change_and_keeps_none_for_later(self):
        self.fill_disk_of_node1()
        self.lab.cut("node2")
        self.wait_fenced("node2")
        for change in (("node", "standby", "node2"), ("resource", "stop", "web")):
            self.assertIn("disk is full", self.tool(*change).stderr)
        self.lab.boot("node2")
        self.lab.wait_online()
        self.lab.run("node1", "rm", "/var/lib/muster/filler")
        self.good("node", "attribute", "node1", "set", "site", "north")
        self.assertNotIn("Stopped", self.good("configure", "show", "web"))

    def restart_with(self, edit):
        for node in self.lab.nodes:
            self.lab.stop_daemon(node)
        for node in self.lab.nodes:
            self.lab.wait(lambda node=node: not self.lab.processes(node, "musterd"), "it exits")
        for node in self.lab.nodes:
            self.lab.shell(node, "pkill -x corosync; while pgrep -x corosync; do sleep 0.05; done")
        for node in self.lab.nodes:
            self.lab.shell(node, f"cd /etc/corosync; {edit}; corosync </dev/null >/dev/null 2>&1")
            self.lab.start_daemon(node)
        self.lab.wait(lambda: len(self.lab.online("node1")) == 2, "both are back")

    def test_state_follows_a_renamed_node_but_not_into_a_new_cluster(self):
        self.good("node", "attribute", "node2", "set", "site", "north")
        self.good("configure", "location", "away", "web", "-inf:", "node2")
        self.restart_with("sed -i 's/ name: node2/ name: beta/' corosync.conf; "
                          "printf %0256d 1 >authkey")
        self.lab.wait(lambda: "node2" not in self.good("configure", "show", "away"), "the rename")
        self.assertIn("north", self.good("node", "attribute", "beta", "show", "site"))

        self.restart_with("printf %0256d 2 >authkey")
        self.assertIn("north", self.good("node", "attribute", "beta", "show", "site"))

        self.restart_with("rm /var/lib/pacemaker/cib/cib*; "
                          "sed -i 's/cluster_name:.*/cluster_name: another/' corosync.conf")
        self.assertEqual(self.status()["resources"], [])
        self.assertTrue(self.lab.files("node1", "/var/lib/muster/retired/*/config/*"))


del Minority

if __name__ == "__main__":
    run_tests()
