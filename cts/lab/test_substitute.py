#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Another machine with the keys and the address of a lost node does not end its fencing."""

import os
import signal
import sys
import uuid
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from lab import DUMMY, Lab, LabTest, run_tests  # noqa: E402

STATE = "/run/web.state"
REFUSAL = "has started on another machine"


class Replacement(LabTest):
    survivors = ("node1", "node2")

    def entry(self, node):
        """A daemon that has just started lists no nodes."""
        return self.lab.wait(lambda: next((one for one in self.status().get("nodes", []) if one["name"] == node), None),
                             f"the status has {node}")

    def refusals(self):
        return sum(Path(self.lab.places.log_dir(node), "musterd.log").read_text().count(REFUSAL)
                   for node in self.survivors)

    def lose(self, node):
        """Cuts the power of the node that runs web, while no fencing succeeds."""
        self.good("configure", "load", "update", "-", "--wait", text=f"""
            primitive web {DUMMY} params state={STATE} op monitor interval=5s
            location home web 100: {node}""")
        self.lab.wait(lambda: self.lab.files(node, STATE), f"web runs on {node}")
        self.lab.fence_mode("fail")
        self.addCleanup(self.lab.fence_mode, "ok")
        self.lab.cut(node)

    def replace(self, node):
        before = self.refusals()
        self.lose(node)
        Path(self.lab.places.disk, node, "machine-id").write_text(uuid.uuid4().hex + "\n")
        self.lab.boot(node)
        self.lab.wait(lambda: self.refusals() > before and self.entry(node)["unclean"], "it is refused")
        self.assertEqual(self.lab.both(STATE), {})

    def restart_daemons(self, lost):
        """The survivors then start from their disks."""
        before = self.refusals()
        for pid in [pid for node in self.survivors for pid in self.lab.processes(node, r"(^|/)musterd( |$)")]:
            os.kill(pid, signal.SIGKILL)
        self.lab.wait(lambda: self.refusals() > before and self.entry(lost)["unclean"], "it is still refused")
        self.assertEqual(self.lab.both(STATE), {})

    def await_return(self, node):
        self.lab.wait(lambda: self.entry(node)["state"] == "online" and self.lab.files(node, STATE),
                      f"web runs on {node} again")
        self.settle()


class Pair(Replacement):
    survivors = ("node1",)

    @classmethod
    def make_lab(cls):
        return Lab(2)

    def test_the_survivor_remembers_the_machine(self):
        self.good("configure", "primitive", "power", "stonith:fence_lab", "--wait")
        self.replace("node2")
        self.restart_daemons("node2")
        self.good("node", "clearstate", "node2", "--yes")
        self.await_return("node2")


class Substitute(Replacement):
    @classmethod
    def make_lab(cls):
        return Lab(3, remote=1)

    def test_a_reboot_of_the_same_machine_ends_the_fencing(self):
        for node in "node3", "remote1":
            before = self.refusals()
            self.lose(node)
            self.lab.wait(lambda: any(one["reason"] for one in self.status()["fencing"]), "an attempt has failed")
            self.lab.boot(node)
            self.await_return(node)
            self.assertIn("rejoined", self.status()["fencing"][-1]["device"])
            self.assertEqual(self.refusals(), before)

    def test_another_machine_is_admitted_after_the_fencing(self):
        for node in "node3", "remote1":
            self.replace(node)
            self.lab.fence_mode("ok")
            self.await_return(node)

    def test_another_machine_is_admitted_after_a_confirmation(self):
        for node in "node3", "remote1":
            self.replace(node)
            if node == "node3":
                self.restart_daemons(node)
                self.lab.wait(lambda: REFUSAL in str(self.status()["problems"]), "the status gives the reason")
            self.good("node", "clearstate", node, "--yes")
            self.await_return(node)


if __name__ == "__main__":
    run_tests()
