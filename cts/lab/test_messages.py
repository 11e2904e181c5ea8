#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""What the commands and the log report during an incident."""

import os
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from lab import DUMMY, LabTest, run_tests  # noqa: E402

BROKEN = """#!/bin/sh
case $1 in
meta-data) echo '<resource-agent name="Broken"><parameters/><actions/></resource-agent>' ;;
monitor) exit 7 ;;
start) exit 5 ;;
esac
"""

STUCK = """#!/bin/sh
case $1 in
meta-data) echo '<resource-agent name="Stuck"><parameters/><actions/></resource-agent>' ;;
monitor) [ -e /run/web ] || exit 7 ;;
start) touch /run/web ;;
stop) [ ! -e /run/stuck ] && rm -f /run/web ;;
esac
"""


class Messages(LabTest):
    shares_lab = False

    def define_on(self, node: str) -> None:
        self.good("--wait", "configure", "load", "update", "-",
                  text=f"primitive web {DUMMY}\nlocation home web 50: {node}\n")

    def test_a_refused_deletion_removes_no_constraint(self) -> None:
        self.good("configure", "property", "fencing-enabled=false")
        self.define_on("node1")
        done = self.tool("configure", "delete", "web")
        self.assertIn("nothing was changed", done.stderr)
        self.assertNotIn("is removed", done.stderr)
        self.assertRegex(self.done("configure", "delete", "web", "--force").stderr,
                         'constraint "home" is removed.*\nrevision')

    def test_why_names_the_log_file_of_agents(self) -> None:
        self.good("configure", "property", "fencing-enabled=false")
        self.lab.install_agent("Broken", BROKEN)
        self.good("--wait", "configure", "primitive", "web", "ocf:lab:Broken")
        text = " ".join(self.tool("why", "web").stdout.split())
        self.assertIn("missing or unusable program or configuration", text)
        self.assertIn("also log to /var/log/pacemaker/pacemaker.log on node", text)

    def test_a_wait_names_the_fencing_and_a_refusal_is_logged(self) -> None:
        self.good("configure", "primitive", "power", "stonith:fence_lab")
        self.define_on("node2")
        self.lab.fence_mode("fail")
        self.lab.cut("node2")
        self.lab.wait(lambda: any(one.get("reason") for one in self.status()["fencing"]), "the fencing has failed")
        for words in ("resource", "move", "web", "node3"), ("--wait", "resource", "meta", "web", "set", "a", "1"):
            done = self.tool(*words, "--timeout", "11")
            self.assertIn('waiting for the fencing of node "node2", which has failed', done.stderr)
            self.assertEqual(done.stderr.count('the fencing of node "node2"'), 1, done.stderr)

        self.lab.cut("node3")
        self.lab.wait(lambda: not self.lab.cluster("node1")["quorate"], "node1 has no quorum")
        self.assertEqual(self.tool("resource", "cleanup", "web").returncode, 1)
        self.lab.wait(lambda: 'the request of user "root" for a cleanup of resource web failed: '
                      in self.lab.log("node1", "musterd.log"), "the refusal is logged")

    def test_disabling_fencing_readmits_a_node_and_blocks_its_resource(self) -> None:
        self.lab.install_agent("Stuck", STUCK)
        self.good("--wait", "configure", "load", "update", "-",
                  text="primitive power stonith:fence_lab\nlocation home web 50: node2\n"
                       "primitive web ocf:lab:Stuck op monitor interval=1s\n")
        self.lab.fence_mode("fail")
        self.lab.run("node2", "touch", "/run/stuck")
        self.tool("resource", "ban", "web", "node2", "--yes")
        self.lab.wait(lambda: any(one.get("reason") for one in self.status()["fencing"]), "the fencing has failed")

        self.good("configure", "property", "fencing-enabled=false")
        self.lab.wait(lambda: "muster resource cleanup web" in self.tool("status").stdout, "web is blocked")
        self.assertNotIn("unclean", self.tool("status").stdout)
        self.assertEqual(self.nodes_with_web(), ["node2"])
        self.lab.run("node2", "rm", "/run/stuck")
        self.good("resource", "cleanup", "web")
        self.lab.wait(lambda: self.nodes_with_web() in (["node1"], ["node3"]), "web has moved")

    def nodes_with_web(self) -> list[str]:
        return [node for node in self.lab.nodes
                if self.lab.run(node, "test", "-e", "/run/web", check=False).returncode == 0]


if __name__ == "__main__":
    run_tests()
