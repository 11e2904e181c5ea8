#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Jobs, schedules and load reports on a remote node.

The simulator tests the loss of nodes and of connection hosts at any moment.
"""

import json
import os
import signal
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from lab import Lab, LabTest, run_tests  # noqa: E402

GATED = "echo start | tee -a /run/starts; until [ -e /run/go ]; do sleep 0.05; done; exit 3"


class RemoteJobs(LabTest):
    @classmethod
    def make_lab(cls):
        return Lab(2, remote=1)

    def document(self, *words):
        return json.loads(self.good(*words, "--format", "json"))

    def submit(self, *words):
        return self.good("job", "submit", "--node", "remote1", *words).strip()

    def host(self):
        return self.lab.nodes_told("node1")["remote1"].get("connection_host")

    def output(self, job):
        return self.tool("job", "output", job).stdout

    def test_a_task_survives_a_new_connection_host_and_a_new_daemon(self):
        job = self.submit("--once", "--", "sh", "-c", GATED)
        self.lab.wait(lambda: self.output(job) == "start\n", "the task runs")
        other = "node1" if self.host() == "node2" else "node2"
        self.good("resource", "move", "remote1", other)
        self.lab.wait(lambda: self.host() == other, "the connection has moved")
        for pid in self.lab.processes("remote1", "muster-remoted"):
            os.kill(pid, 9)
        self.lab.wait(lambda: not self.lab.processes("remote1", "muster-remoted"), "it is gone")
        self.lab.run("remote1", "touch", "/run/go")
        self.lab.start_daemon("remote1")
        self.assertEqual(self.tool("job", "wait", job).returncode, 3)
        self.assertEqual(self.lab.shell("remote1", "cat /run/starts"), "start\n")

    def test_large_output_arrives_on_every_member(self):
        job = self.submit("--", "seq", "20000")
        for node in self.lab.nodes:
            self.assertEqual(self.good("job", "output", "--follow", job, node=node),
                             "".join(f"{number + 1}\n" for number in range(20000)))
        self.assertIn("run the command on a cluster member",
                      self.tool("job", "output", job, node="remote1").stderr)

    def test_a_stop_of_the_connection_returns_its_tasks(self):
        job = self.submit("--", "sh", "-c", "echo up; exec sleep 600")
        self.lab.wait(lambda: self.output(job) == "up\n", "the task runs")
        self.good("resource", "stop", "remote1", "--wait")
        shown = self.document("job", "show", job)
        self.assertEqual((shown["state"], shown["ends"][0]["how"]), ("waiting", "stopped"))
        self.assertFalse(self.lab.processes("remote1", "^sleep"))
        self.good("job", "cancel", job)
        self.good("resource", "start", "remote1", "--wait")
        self.lab.wait_remotes()

    def test_a_remote_node_submits_only_its_own_schedule(self):
        self.good("configure", "load", "update", "-", text=(
            'primitive tick ocf:muster:schedule params when="*:*:*" command="echo configured"\n'
            "location there tick inf: remote1\n"))
        last = self.lab.wait(
            lambda: self.document("schedule", "list", "tick")["schedules"][0]["last"], "a run")
        self.assertEqual(self.output(str(last["job"])), "configured\n")
        self.assertIn("only the due jobs of its own schedules",
                      self.tool("job", "submit", "--", "true", node="remote1").stderr)
        self.good("resource", "stop", "tick", "--wait")

    def test_load_reaches_every_member(self):
        self.good("configure", "load", "update", "-", text=(
            "primitive idle ocf:heartbeat:Dummy meta target-role=Stopped\n"
            "location calm idle rule -1: #load-memory gt 90\n"))
        for node in self.lab.nodes:
            self.lab.wait(lambda node=node: '"remote1"' in self.good("api", "load", node=node),
                          f"{node} has the report")
        self.lab.wait(
            lambda: "#load-memory" in self.lab.nodes_told("node1")["remote1"]["attributes"],
            "the level is published")
        self.assertIn("remote1", self.good("balance", "needs"))


class AbandonedRun(LabTest):
    @classmethod
    def make_lab(cls):
        return Lab(2, remote=1)

    def test_a_new_daemon_stops_a_task_that_the_cluster_does_not_know(self):
        lab = self.lab
        job = self.good("job", "submit", "--once", "--node", "remote1", "--", "sleep", "4713")
        lab.wait(lambda: lab.processes("remote1", "^sleep 4713"), "the task runs")
        lab.fence_mode("fail")
        pids = lab.processes("remote1", "muster-remoted")
        for pid in pids:
            os.kill(pid, signal.SIGSTOP)
        lab.wait(lambda: lab.nodes_told("node1")["remote1"]["state"] == "unclean", "it is lost")
        self.good("node", "clearstate", "--yes", "remote1")
        self.assertNotEqual(self.tool("job", "wait", job.strip()).returncode, 0)
        self.assertTrue(lab.processes("remote1", "^sleep 4713"))
        for pid in pids:
            os.kill(pid, signal.SIGKILL)
        self.good("resource", "cleanup", "remote1")
        lab.wait(lambda: not lab.processes("remote1", "^sleep 4713"), "the task is stopped")
        lab.wait_remotes()


if __name__ == "__main__":
    run_tests()
