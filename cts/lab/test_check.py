#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""'muster check' finds on every machine what would only be noticed at the next
failover, and says what to do about it."""

import json
import os
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from lab import Lab, LabTest, run_tests  # noqa: E402


class CheckTest(LabTest):
    def configure(self, text):
        done = self.tool("configure", "load", "replace", "-", text=text)
        self.assertIn(done.returncode, (0, 4), done.stderr)

    def findings(self, node="node1"):
        """What is found once all that are in the cluster have answered."""
        def found():
            done = self.tool("check", "--format", "json", node=node)
            self.assertIn(done.returncode, (0, 4), done.stderr)
            report = json.loads(done.stdout)
            return set(report["nodes"]) >= set(self.lab.online(node)) \
                and report
        return self.lab.wait(found, f"all answer {node}")

    def told(self, report, word):
        return [one for one in report["findings"]
                if word in one["text"] or word in one["what"]]


class Check(CheckTest):
    def test_every_node_answers_whoever_asks(self):
        for node in self.lab.nodes:
            report = self.findings(node)
            self.assertEqual(sorted(report["nodes"]), self.lab.nodes)
            for facts in report["nodes"].values():
                self.assertTrue(facts["version"])
                self.assertEqual(len(facts["links"]), 1)
                self.assertGreater(facts["token_ms"], 0)

    def test_a_missing_agent_is_found_on_each_node_that_may_need_it(self):
        self.configure("primitive gone ocf:heartbeat:NoSuchAgent\n"
                       "location away gone -inf: node3\n"
                       "property stonith-enabled=false\n")
        found = [one["what"] for one in self.told(self.findings(), "gone")
                 if "cannot run" in one["text"]]
        self.assertEqual(sorted(found), ["node1", "node2"])

    def test_a_hook_that_cannot_reach_the_cluster_is_found_on_each_node(self):
        self.lab.shell("node1", "for one in /usr/local/libexec /usr/libexec; do test ! -d $one/muster "
                                "|| ln -sf $one/muster/pcmk/cibadmin /usr/sbin/cibadmin; done")
        self.configure("primitive disk ocf:lab:drbd\nlocation away disk -inf: node3\n"
                       "property stonith-enabled=false\n")
        self.assertEqual([(one["what"], one["risk"])
                          for one in self.told(self.findings(), "/usr/sbin/cibadmin")],
                         [("node2", "high")])

    def test_addresses_and_fencing_are_judged(self):
        self.configure("primitive a IPaddr2 params ip=127.9.9.9 nic=lo\n"
                       "primitive b IPaddr2 params ip=127.9.9.9 nic=lo\n"
                       "property stonith-enabled=false\n")
        report = self.findings()
        self.assertEqual(len(self.told(report, "127.9.9.9")), 1)
        self.assertEqual([one["what"] for one in
                          self.told(report, "fencing is disabled")],
                         ["stonith-enabled", "configuration"])
        done = self.tool("check")
        self.assertEqual(done.returncode, 4)
        self.assertIn("fencing is disabled", done.stdout)

    def test_what_starts_at_boot_as_well_is_found(self):
        """The agent starts the same server as the unit of its package."""
        folder = "/etc/systemd/system/multi-user.target.wants"
        self.lab.run("node2", "sh", "-c", f"mkdir -p {folder}; ln -sf "
                     f"/lib/systemd/system/nginx.service {folder}/")
        self.configure("primitive web ocf:heartbeat:nginx\n"
                       "property stonith-enabled=false\n")
        found = self.told(self.findings(), "nginx.service is managed by the cluster")
        self.assertIn("node2", [node for one in found for node in one["nodes"]])

    def test_a_node_that_is_away_is_said_to_be_unknown(self):
        def is_missed():
            findings = self.findings()
            return self.told(findings, "the node is unclean") or self.told(findings, "it is offline")

        self.lab.cut("node3")
        self.lab.wait(lambda: self.lab.members("node1") == ["node1", "node2"],
                      "node3 is out")
        self.lab.wait(is_missed, "node3 is missed")
        self.lab.boot("node3")
        self.lab.wait(lambda: not is_missed(), "node3 answers again")


class Entrances(CheckTest):
    def wait_for(self, state, **areas):
        def is_reached():
            failover = self.findings()["failover"]
            found = {one["area"]: one["state"] for one in failover["areas"]}
            return failover["state"] == state and areas.items() <= found.items()
        self.lab.wait(is_reached, f"the failover is {state}: {areas}")

    def history(self, *words):
        return json.loads(self.good("history", "--format", "json", *words))

    def test_check_sums_up_and_history_shows_the_failover(self):
        self.configure("primitive power stonith:fence_lab op monitor interval=60s\n"
                       "primitive web ocf:heartbeat:Dummy op monitor interval=10s\n"
                       "location home web 100: node3\n")
        self.settle()
        self.good("fence", "check")
        self.wait_for("unknown", audit="ok", fencing="ok", drills="unknown")
        self.good("drill")
        self.wait_for("ready")
        self.lab.cut("node3")
        self.lab.wait(lambda: self.history("--resource", "web")["failovers"], "web is recovered")
        self.settle()
        self.good("node", "standby", "node1")
        self.good("resource", "ban", "web", "node3")
        self.wait_for("at risk", audit="failed")
        self.settle()
        failover = self.history("--kind", "fencing")["failovers"][-1]
        self.assertEqual(self.history(failover["id"])["node"], "node3")
        self.assertEqual(self.good("history", "last"), self.good("timeline", "last"))
        self.assertEqual(self.history("--kind", "configuration")["failovers"], [])


class InvalidCmapHandle(LabTest):
    """Until /run/repaired exists, the threads of musterd get handles that are already closed.

    A string that cannot be read leaves an invalid pointer, as in a reload of corosync.conf.
    """

    SHIM = """
        #include <corosync/cmap.h>
        #include <dlfcn.h>
        #include <unistd.h>
        cs_error_t cmap_initialize(cmap_handle_t *handle) {
            cs_error_t (*real)(cmap_handle_t *) = dlsym(RTLD_NEXT, "cmap_initialize");
            cs_error_t error = real(handle);
            if (error == CS_OK && gettid() != getpid() && access("/run/repaired", F_OK) < 0)
                cmap_finalize(*handle);
            return error;
        }
        cs_error_t cmap_get_string(cmap_handle_t handle, const char *key, char **text) {
            cs_error_t (*real)(cmap_handle_t, const char *, char **) = dlsym(RTLD_NEXT, __func__);
            cs_error_t error = real(handle, key, text);
            if (error != CS_OK)
                *text = (char *)1;
            return error;
        }"""

    @classmethod
    def make_lab(cls):
        share = cls.enterClassContext(tempfile.TemporaryDirectory(prefix="muster-shim."))
        subprocess.run(["cc", "-D_GNU_SOURCE", "-shared", "-fPIC", "-o", f"{share}/shim.so", "-xc", "-"],
                       input=cls.SHIM, text=True, check=True)
        return Lab(3, "--share", share, "--env", f"LD_PRELOAD={share}/shim.so")

    def test_the_verdict_returns(self):
        self.define("web")
        self.settle()
        self.assertNotIn("tolerate", self.tool("status").stdout)
        self.lab.shell("node1", "touch /run/repaired")
        self.lab.wait(lambda: "tolerate" in self.tool("status").stdout, "node1 has a verdict")


class QuorumDevice(CheckTest):
    @classmethod
    def make_lab(cls):
        return Lab(2, "--quorum-device")

    def test_a_fencing_keeps_its_cause_and_a_lost_vote_is_found(self):
        self.configure("primitive power stonith:fence_lab\n"
                       "primitive app ocf:heartbeat:Delay params startdelay=0 "
                       "mondelay=0 stopdelay=600 op stop timeout=1s\n"
                       "location home app 100: node2\n")
        self.settle()
        report = self.findings()
        self.assertEqual(self.told(report, "fence race"), [])
        self.assertEqual(self.told(report, "the quorum device"), [])

        self.tool("resource", "stop", "app")
        self.lab.wait(lambda: any(one["state"] == "done"
                                  for one in self.status()["fencing"]), "node2 is fenced")
        self.lab.wait_online(when="again")
        self.settle()
        for command in ("why app", "why node2", "why fence node2", "timeline last"):
            self.assertRegex(self.good(*command.split()), "cause.*: app failed.*stop")
        self.assertIn("no fencing has been recorded", self.good("why", "node1"))

        self.lab.cut("qnetd")
        self.lab.wait(lambda: self.told(self.findings(), "casts no vote"),
                      "the vote is missed")
        self.lab.wait(lambda: not json.loads(self.good("simulate", "--brief", "node-down", "node2", "--format",
                                                       "json"))["steps"][-1]["quorate"],
                      "the simulation counts on no vote of the quorum device")


class FailingFencing(CheckTest):
    @classmethod
    def make_lab(cls):
        return Lab(2)

    def test_the_remedies_for_an_unclean_member_work(self):
        self.configure("primitive app ocf:heartbeat:Delay params startdelay=0 "
                       "mondelay=0 stopdelay=600 op stop timeout=1s\n"
                       "location home app 100: node2\n")
        self.assertIn("configure or enable a fence device", self.tool("fence", "check").stdout)
        done = self.done("node", "fence", "node2", "--yes")
        self.assertEqual(done.stdout, 'fencing of node "node2" requested; for the result, run: muster fence history\n')
        self.assertIn("the request stays pending", done.stderr)
        clear = self.lab.wait(lambda: [one["clear"] for one in self.status()["problems"]
                                       if one["what"] == "node2"], "the request is shown")
        self.good(*clear[0].split()[1:])
        self.good("configure", "primitive", "power", "stonith:fence_lab")
        self.settle()
        self.assertEqual(self.status()["fencing"], [])

        self.lab.fence_mode("fail")
        self.tool("resource", "stop", "app")
        self.lab.wait(lambda: "of node2 failed" in self.tool("status").stdout, "a retry")
        for node in self.lab.nodes:
            self.assertIn("power (checked from node1)",
                          self.tool("fence", "check", "node2", node=node).stdout)
        self.assertNotIn("cleanup", self.tool("status").stdout)
        self.assertIn("because app failed", self.good("why", "node2"))
        self.assertIn("remedy: wait until node2 is fenced", self.good("why", "app"))
        self.assertIn("node2 became unclean", self.good("timeline"))
        self.assertRegex(self.good("events"), r"with device power, attempt \d+: failed")
        self.assertIn("power it off first", self.tool("node", "clearstate", "node2", "--yes").stderr)
        self.lab.cut("node2")
        self.lab.wait(lambda: self.tool("node", "clearstate", "node2", "--yes").returncode == 0,
                      "the confirmation is accepted")
        self.assertIn("the last fencing of node2 failed", self.tool("check").stdout)
        self.assertRegex(self.tool("status").stdout, r"node2 .* offline +fencing ended ")
        self.assertRegex(self.good("why", "node2"), r"fencing of node2 .*: ended: ")

        self.lab.cut("node1")
        self.lab.boot("node1")
        self.lab.wait(lambda: "has not started: it is waiting for node2"
                      in self.tool("why", "app").stdout, "why reports the wait")
        self.good("cluster", "force-start", "--yes")
        self.assertIn("was confirmed off", self.good("why", "node2"))


class FailingMove(CheckTest):
    @classmethod
    def make_lab(cls):
        return Lab(2)

    def test_the_commands_report_a_failed_stop_and_its_fencing(self):
        self.configure("primitive app ocf:heartbeat:Delay params startdelay=0 "
                       "mondelay=0 stopdelay=600 op stop timeout=1s meta resource-stickiness=100\n"
                       "location home app 10: node2\n"
                       "primitive power stonith:fence_lab\n")
        self.settle()
        self.assertEqual(self.resource("app")["nodes"], ["node2"])
        self.assertEqual(self.done("resource", "cleanup", "app").stderr, "nothing to clean up\n")
        self.lab.fence_mode("fail")
        self.lab.shell("node1", "muster resource move app node1 >/run/out 2>&1 &")
        self.lab.wait(lambda: "waiting for the fencing of node2"
                      in self.lab.shell("node1", "cat /run/out"), "the move reports the fencing")
        self.assertEqual(self.lab.shell("node1", "cat /run/out").count("stop timed out"), 1)
        self.lab.wait(lambda: "attempt 4: failed" in self.good("events"), "two rounds have failed")
        self.assertIn("attempt 3: failed", self.good("events"))
        self.assertIn("until that node is fenced", self.done("resource", "cleanup", "app").stderr)


if __name__ == "__main__":
    run_tests()
