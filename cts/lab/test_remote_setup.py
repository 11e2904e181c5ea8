#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Machines join a cluster as remote and guest nodes, and leave it without a trace."""

import concurrent.futures
import os
import re
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from lab import DUMMY, Lab, LabError, LabTest, run_tests  # noqa: E402

KEY = "/etc/muster/remote.key"
SOCKET = "/run/muster/musterd.sock"


def join_in(text):
    return re.search(r"muster (cluster join .*)", text).group(1).split()


class RemoteSetup(LabTest):
    """Each test has spares of its own."""

    @classmethod
    def make_lab(cls):
        return Lab(1, "--spare", "7")

    @classmethod
    def prepare_lab(cls):
        cls.lab.muster("node1", "configure", "primitive", "power", "stonith:fence_lab")
        for number in range(1, 8):
            cls.lab.wait(lambda n=number: cls.lab.files(f"remote{n}", SOCKET), "the daemon runs")

    def invite(self, *options):
        return join_in(self.good("cluster", "add", *options))

    def refused(self, machine, command, text):
        done = self.lab.muster(machine, *command, check=False)
        self.assertEqual(done.returncode, 1, done.stdout)
        self.assertIn(text, done.stderr)
        self.assertFalse(self.lab.files(machine, KEY))

    def wait_gone(self, name):
        self.assertNotIn(name, self.configuration())
        self.lab.wait(lambda: name not in self.lab.nodes_told("node1"), f"{name} is not listed")

    def test_one_code_admits_its_count_and_removal_leaves_nothing(self):
        command = self.invite("--remote", "--count", "2")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(lambda name: self.lab.muster(name, *command), ("remote1", "remote2")))
        self.lab.wait_remotes(["remote1", "remote2"])
        self.refused("remote7", command, "muster cluster add")
        self.assertIn("already", self.lab.muster("remote1", *command).stdout)
        self.lab.run("remote2", "hostname", "node1")
        self.assertIn("already the remote node remote2",
                      self.lab.muster("remote2", *command).stdout)
        self.lab.run("remote7", "hostname", "Remote2")
        self.refused("remote7", self.invite(), "already exists as a remote node")
        self.lab.run("remote7", "hostname", "remote7")
        self.assertIn("systemctl stop muster-remoted",
                      self.lab.muster("remote1", "cluster", "stop", "--dry-run").stdout)
        self.assertIn("muster-remoted", self.lab.muster("remote1", "version").stdout)
        self.assertIn("self-fencing is off",
                      self.tool("fence", "check", "--watchdog", "remote1").stderr)
        for words in (["add"], ["backup", "/tmp/b"], ["force-start", "--yes"], ["stop", "--all"]):
            self.assertIn("run the command on a cluster node",
                          self.lab.muster("remote1", "cluster", *words, check=False).stderr)

        self.good("node", "attribute", "remote1", "set", "rack", "7")
        self.good("configure", text=f"primitive one {DUMMY}\nlocation near one 100: remote1\n")
        self.lab.wait(lambda: self.resource("one")["nodes"] == ["remote1"], "it runs there")
        self.assertIn("--move", self.tool("cluster", "remove", "remote1").stderr)
        self.assertIn("move or stop: one",
                      self.good("cluster", "remove", "--move", "--dry-run", "remote1"))
        self.assertEqual(self.tool("cluster", "destroy", "--yes", node="remote1").returncode, 1)
        self.asked = None
        self.good("cluster", "remove", "--move", "remote1")
        self.assertNotIn("remote1", self.lab.nodes_told("node1"))
        self.wait_gone("remote1")
        self.lab.wait(lambda: not self.lab.files("remote1", KEY), "the key is deleted")
        self.assertFalse(self.lab.files("remote1", "/var/lib/muster/remote-cluster"))
        self.assertFalse(self.lab.files("remote1", "/run/resource-agents/Dummy-one.state"))
        self.good("configure", "delete", "--force", "one")

    def test_the_key_of_a_dead_node_dies_with_its_removal(self):
        self.lab.muster("remote3", *self.invite("--remote"))
        old = self.lab.run("remote3", "cat", KEY).stdout
        self.lab.cut("remote3")
        self.lab.wait(lambda: self.lab.nodes_told("node1")["remote3"]["state"] == "offline",
                      "it is down")
        self.lab.run("remote7", "hostname", "REMOTE3")
        self.refused("remote7", self.invite("--remote"), "differ in more than case")
        self.lab.run("remote7", "hostname", "remote7")
        self.assertIn("cluster destroy", self.good("cluster", "remove", "remote3"))
        self.wait_gone("remote3")

        self.lab.boot("remote3")
        self.lab.wait(lambda: self.lab.files("remote3", SOCKET), "the daemon runs")
        command = self.invite("--remote")
        self.assertIn("destroy", self.lab.muster("remote3", *command, check=False).stderr)
        self.lab.muster("remote3", "cluster", "destroy", "--yes")
        self.lab.start_daemon("remote3")
        # If no attempt succeeds, one more reports the cause.
        try:
            self.lab.wait(lambda: not self.lab.muster("remote3", *command, check=False).returncode,
                          "it joins again")
        except LabError as error:
            self.fail(f"{error}: {self.lab.muster('remote3', *command, check=False)}")
        self.assertNotEqual(self.lab.run("remote3", "cat", KEY).stdout, old)

    def test_a_code_admits_one_kind_and_a_refusal_does_not_spend_it(self):
        self.refused("remote4", [*self.invite(), "--remote"], "admits only cluster nodes")
        command = self.invite("--remote")
        self.refused("remote4", command[:-1], "admits only remote nodes")
        self.assertFalse(self.lab.files("remote4", "/etc/corosync/authkey"))
        for name, text in (("node1", "already exists"), ("power", "a resource is named")):
            self.lab.run("remote4", "hostname", name)
            self.refused("remote4", command, text)
        self.lab.run("remote4", "hostname", "remote4")
        following = join_in(self.lab.muster("remote4", *command).stdout)
        self.refused("remote5", command, "rejected the join code")
        self.lab.muster("remote5", *following)

    def test_a_guest_joins_and_leaves_while_its_resource_runs(self):
        self.assertIn("not found", self.tool("cluster", "add", "--guest", "vm").stderr)
        self.good("configure", text=f"primitive vm {DUMMY}\nlocation vm-at vm inf: node1\n")
        state = self.lab.wait(
            lambda: self.lab.files("node1", "/run/resource-agents/Dummy-vm.state"), "it runs")
        self.lab.muster("remote6", *self.invite("--guest", "vm"))
        node = self.lab.nodes_told("node1")["remote6"]
        self.assertEqual((node["kind"], node["container"]), ("guest", "vm"))
        self.good("cluster", "remove", "--move", "remote6")
        self.wait_gone("remote6")
        self.assertNotIn("remote-", self.good("configure", "show", "vm"))
        self.assertEqual(self.lab.files("node1", "/run/resource-agents/Dummy-vm.state"), state)


class WholeCluster(LabTest):
    @classmethod
    def make_lab(cls):
        return Lab(1, remote=1)

    def lose_the_core(self):
        """The remote daemon restarts too, or it would prefer its old connection for a minute."""
        self.lab.freeze("node1", "musterd")
        self.lab.shell("remote1", "pkill -KILL -x muster-remoted")
        self.lab.shell("node1", "rm -r /var/lib/muster/*; pkill -KILL -x musterd")
        self.lab.wait(lambda: self.lab.online("node1") == ["node1"], "a new cluster runs")

    def test_restore_finds_what_runs_on_remote_nodes_and_destroy_includes_them(self):
        state = "/run/resource-agents/Dummy-one.state"
        self.good("configure", text=f"primitive one {DUMMY}\nlocation at one inf: remote1\n")
        running = self.lab.wait(lambda: self.lab.files("remote1", state), "it runs")
        self.good("cluster", "backup", "/var/lib/backup.tar")
        self.lose_the_core()
        self.good("cluster", "restore", "--yes", "/var/lib/backup.tar")
        self.settle()
        self.assertEqual(self.lab.both(state), {("remote1", state): running[state]})
        self.assertNotIn("start of one", self.good("history"))

        self.assertIn("remote1", self.good("cluster", "destroy", "--all", "--dry-run"))
        self.assertIn("remote1", self.good("cluster", "destroy", "--all", "--yes"))
        self.assertFalse(self.lab.files("remote1", state))
        self.lab.wait(lambda: not self.lab.files("remote1", KEY), "the key is deleted")


if __name__ == "__main__":
    run_tests()
