#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""A service on a remote node: its start, the takeover of its connection, and fencing."""

import os

from lab import GATE, GATE_AGENT, Lab, LabTest, run_tests

# Each start leaves a line.
AGENT = GATE_AGENT.replace(
    "start | stop)\n", 'start | stop)\n    echo "$1" >>/run/calls\n    nice >>/run/niceness\n')


class Remote(LabTest):
    @classmethod
    def make_lab(cls):
        return Lab(3, remote=2)

    def host(self, by):
        return self.lab.nodes_told(by).get("remote1", {}).get("connection_host")

    def runs_on(self):
        return [node for node, _ in self.lab.both("/run/gate-web")]

    def calls(self):
        return self.lab.shell("remote1", "cat /run/calls", check=False).split()

    def test_a_new_script_that_never_works_costs_no_node(self):
        lab = self.lab
        machines = lab.nodes + lab.remotes
        fencings = self.status()["fencing"]
        self.settle()
        for node in machines:
            lab.run(node, "mkdir", "-p", "/etc/init.d")
            lab.write(node, "/etc/init.d/typo", '#!/bin/sh\nexec /opt/ap/ctl "$1"\n')
            lab.run(node, "chmod", "755", "/etc/init.d/typo")
        self.good("configure", "primitive", "typo", "lsb:typo")
        lab.wait(lambda: self.tool("status", "--format", "json").stdout.count(
            "so no node is fenced") == len(machines), "each node reports the block")
        self.assertRegex(self.tool("why", "typo").stdout,
                         r"(?s)not\s+known\s+to\s+work.*muster resource cleanup typo")
        classic = lab.shell("node1", "/usr/libexec/muster/pcmk/crm_simulate -L -R")
        self.assertIn("blocked", classic)
        self.assertNotIn("UNCLEAN", classic)
        self.good("configure", "delete", "typo")
        self.settle()
        self.assertNotIn("typo", self.good("status"))
        self.assertEqual(self.status()["fencing"], fencings)

    def test_a_service_outlasts_its_connection_host_and_then_its_node(self):
        lab = self.lab
        lab.install_agent("Gate", AGENT)
        lab.run("remote1", "touch", "/run/gate-web-start-shut")
        self.good("configure", "load", "update", "-", text=f"""
            primitive web {GATE} op start timeout=3600s op monitor interval=1s
            location first web 200: remote1
            location second web 100: remote2
            """)
        lab.wait(self.calls, "the start runs on remote1")

        host = lab.wait(lambda: self.host("node1"), "remote1 has a connection host")
        other = next(node for node in lab.nodes if node != host)
        lab.cut(host)
        lab.wait(lambda: self.host(other) not in (None, host), "another member has taken over")
        lab.run("remote1", "rm", "/run/gate-web-start-shut")
        lab.wait(lambda: self.runs_on() == ["remote1"], "web runs")
        self.settle(other)
        self.assertEqual(self.calls(), ["start"])

        lab.run("remote1", "rm", "/run/gate-web")
        lab.wait(lambda: self.calls() == ["start", "stop", "start"],
                 "the monitor of the new connection host has web recovered")

        # Where root may raise a priority, the daemon does, and its agents do not inherit it.
        daemon = next(iter(lab.processes("remote1", r"muster-remoted( |$)")))
        with self.subTest("priorities"):
            if lab.shell("remote1", "nice -n -1 nice 2>/dev/null").split() != ["-1"]:
                self.skipTest("root may not raise a priority on this machine")
            self.assertLess(os.getpriority(os.PRIO_PROCESS, daemon), 0)
            self.assertEqual(lab.shell("remote1", "sort -u /run/niceness").split(), ["0"])

        lab.cut("remote1")
        lab.wait(lambda: self.runs_on() == ["remote2"], "web runs on remote2")
        self.assertIn("remote1", [event["node"] for event in lab.events("power-confirmed")])


if __name__ == "__main__":
    run_tests()
