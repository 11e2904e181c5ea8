#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""A change of parameters leaves nothing of the former instance behind."""

import os
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from lab import Lab, LabTest, run_tests  # noqa: E402

AGENT = """#!/bin/sh
case $1 in
meta-data) echo '<resource-agent name="Tuned"><version>1.1</version><parameters>
    <parameter name="place"/><parameter name="size" reloadable="1"/></parameters>
    <actions><action name="reload-agent" timeout="20s"/></actions></resource-agent>'; exit ;;
monitor) exit $(cat /run/tuned || echo 7) ;;
start|demote) echo 0 >/run/tuned ;;
promote) echo 8 >/run/tuned ;;
stop) rm -f /run/tuned ;;
esac
echo $1 $OCF_RESKEY_place $OCF_RESKEY_mode >>/run/calls
"""


class Change(LabTest):
    @classmethod
    def make_lab(cls):
        return Lab(1, remote=1)

    def states(self):
        self.settle()
        return sorted(self.lab.shell(node, "grep -H . /run/db-*").strip()
                      for node in self.lab.nodes + self.lab.remotes)

    def test_demote_and_stop_use_the_former_parameters(self):
        self.lab.wait_remotes()
        self.good("configure", "load", "update", "-", text="""
            property stonith-enabled=false
            primitive db ocf:heartbeat:Stateful params state=/run/db-a op monitor interval=1s
            clone dbs db meta promotable=true""")
        self.lab.wait(lambda: self.states() == ["/run/db-a:master", "/run/db-a:slave"], "it runs")

        self.good("resource", "unmanage", "dbs")
        self.good("resource", "param", "db", "set", "state", "/run/db-b")
        self.good("resource", "param", "db", "set", "state", "/run/db-c")
        self.good("resource", "manage", "dbs")
        self.lab.wait(lambda: self.states() == ["/run/db-c:master", "/run/db-c:slave"],
                      "only the new instances run")

        self.good("resource", "unmanage", "dbs")
        self.good("resource", "param", "db", "set", "state", "/run/db-d")
        self.lab.shell(self.lab.remotes[0], "rm /run/db-c")
        self.refresh_and_manage("d")
        self.good("resource", "unmanage", "dbs")
        self.good("resource", "param", "db", "set", "state", "/run/db-e")
        self.refresh_and_manage("e")

    def refresh_and_manage(self, name):
        for _ in range(2):
            self.good("resource", "refresh", "db")
            self.settle()
        self.good("resource", "manage", "dbs")
        self.lab.wait(lambda: self.states() == [f"/run/db-{name}:master", f"/run/db-{name}:slave"],
                      "the refresh has not lost the former instances")

    def calls_after(self, *words):
        self.lab.shell("node1", ": >/run/calls")
        self.good("--wait", "resource", *words)
        return self.lab.shell("node1", "cat /run/calls").splitlines()

    def test_reload_after_a_demotion_and_parameters_of_a_stop(self):
        self.lab.wait_remotes()
        self.lab.install_agent("Tuned", AGENT)
        self.good("--wait", "configure", "load", "update", "-", text="""
            property stonith-enabled=false
            primitive tuned ocf:lab:Tuned params place=a size=1 op stop op_params mode=force
            clone all-tuned tuned meta promotable=true
            location lead all-tuned role=Promoted 100: node1""")
        self.assertEqual(self.calls_after("meta", "all-tuned", "set", "promoted-max", "0"),
                         ["demote a"])
        self.assertEqual(self.calls_after("param", "tuned", "set", "size", "2"), ["reload-agent a"])
        self.assertEqual(self.calls_after("param", "tuned", "set", "place", "b"),
                         ["stop a force", "start b"])

        # A probe that finds the instance with the new parameters adopts it.
        self.calls_after("unmanage", "all-tuned")
        self.calls_after("param", "tuned", "set", "place", "c")
        self.calls_after("refresh", "tuned")
        self.assertEqual(self.calls_after("manage", "all-tuned"), [])


if __name__ == "__main__":
    run_tests()
