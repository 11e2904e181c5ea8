#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The logs of all nodes in "muster report"."""

import json
import os
import sys
import tarfile

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from lab import DUMMY, Lab, LabTest, run_tests  # noqa: E402

HELPER = "/usr/libexec/muster/muster-logs"
GUARD_LOG = "/var/log/muster-guard.log"
ARCHIVE = "/tmp/report.tar.gz"


class Report(LabTest):
    @classmethod
    def make_lab(cls):
        return Lab(3, remote=1)

    def report(self, *options, node="node1", prefix=()):
        """Returns the archive's files, and {node: message} for the missing logs."""
        done = self.lab.run(node, *prefix, "muster", "report", "-o", ARCHIVE, "--format", "json",
                            *options)
        with tarfile.open(self.lab.root(node) + ARCHIVE) as archive:
            files = {one.name.split("/", 1)[1]: archive.extractfile(one).read().decode("latin-1")
                     for one in archive if one.isfile()}
        self.lab.run(node, "rm", ARCHIVE)
        missing = {one["node"]: one["text"] for one in json.loads(done.stdout)["missing"]}
        for text in missing.values():
            self.assertIn(text, files["MANIFEST"])
            self.assertIn(text, done.stderr)
        return files, missing

    def replace_helper(self, node, script):
        self.lab.run(node, "cp", HELPER, "/run/helper")
        self.addCleanup(self.lab.run, node, "cp", "/run/helper", HELPER)
        self.lab.write(node, HELPER, f"#!/bin/sh\n{script}\n")

    def test_logs_arrive_complete_and_without_secrets(self):
        self.good("configure", "primitive", "a", DUMMY, "params", "passwd=Sesame-1", "--force")
        noise = os.urandom(100000).hex("\n", 40)  # Several chunks, even when compressed.
        for node in "node2", "remote1":
            self.lab.write(node, GUARD_LOG, f"{node} used Sesame-1\0\n{noise}")
        self.lab.shell("node2", "echo last night | gzip >/var/log/corosync/corosync.log.1.gz")
        self.lab.shell("node3", f"(yes 'an old line' | head -n 800000; echo last) >{GUARD_LOG}")
        self.addCleanup(self.lab.run, "node3", "rm", GUARD_LOG)
        files, missing = self.report()
        self.assertEqual(missing, {})
        for node in "node2", "remote1":
            self.assertEqual(files[f"nodes/{node}/muster-guard.log"],
                             f"{node} used [removed] \n{noise}")
        self.assertTrue(files["nodes/node2/corosync.log"].startswith("last night\n"))
        self.assertIn("revision 0.1", files["events.txt"])
        for directory in "logs", "nodes/node2", "nodes/node3":
            self.assertIn("TOTEM", files[f"{directory}/corosync.log"])
            self.assertIn("view", files[f"{directory}/musterd.log"])
        self.assertEqual([name for name, text in files.items() if "Sesame-1" in text], [])
        self.assertIn("node3/muster-guard.log: truncated to the last 8192 KiB", files["MANIFEST"])
        self.assertEqual(set(files["nodes/node3/muster-guard.log"].splitlines()),
                         {"an old line", "last"})

    def test_options_select_nodes(self):
        for options, expected in (["--local"], set()), (["--node", "NODE2"], {"node2"}):
            files, missing = self.report(*options)
            self.assertEqual({name.split("/")[1] for name in files if name.startswith("nodes/")},
                             expected)
            self.assertEqual(missing, {})
        self.assertIn('"nowhere" not found', self.tool("report", "--node", "nowhere").stderr)
        files, missing = self.report("--local", node="remote1")
        self.assertIn("logs/musterd.log", files)

    def test_only_root_reads_other_nodes(self):
        self.lab.shell("node1", "getent group muster || groupadd muster")
        user = ["setpriv", "--reuid=65534", "--regid=muster", "--clear-groups"]
        self.assertIn("as root", self.report(prefix=user)[1][None])
        done = self.lab.run("node1", *user, "muster", "api", "survey",
                            "name=job-output logs node2 {}", check=False)
        self.assertIn("only root", done.stderr)

    def test_slow_node_is_named_and_its_daemon_responds(self):
        self.replace_helper("node2", "exec sleep 600")
        missing = self.report("--node", "node2", "--timeout", "1s")[1]
        self.assertRegex(missing["node2"], "timed out after 1 s.*--local")
        self.assertIn("node2", self.lab.online("node2"))

    def test_unreachable_node_and_invalid_reply_are_named(self):
        self.replace_helper("remote1", r"printf '../cib.xml\0text\0' | gzip")
        self.lab.stop_daemon("node3")
        self.addCleanup(self.lab.wait_online)
        self.addCleanup(self.lab.start_daemon, "node3")
        self.lab.wait_online(["node1", "node2"])
        self.lab.wait_remotes()
        files, missing = self.report()
        self.assertIn("nodes/node2/musterd.log", files)
        self.assertIn("offline", missing["node3"])
        self.assertIn("invalid reply", missing["remote1"])
        files, missing = self.report(node="node3")
        self.assertIn("logs/musterd.log", files)
        self.assertIn("cannot query the cluster", missing[None])


if __name__ == "__main__":
    run_tests()
