#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The examples of muster-recovery(7), read from the page and run as they stand.

Most of them run on two nodes with PostgreSQL while a client writes. No acknowledged
row may be lost, and the status must be true at each step."""

import json
import os
import re
import sys
import unittest

sys.dont_write_bytecode = True
HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, HERE)
import booted  # noqa: E402
import pgsql  # noqa: E402
from booted_setup import SetupTest  # noqa: E402
from lab import SKIPPED, Lab, LabTest, run_tests  # noqa: E402

CRITICAL = 2
STATE = "/var/lib/muster"
CONFIGURATION = pgsql.CONFIGURATION.replace(" node3", "").replace(
    "fence_lab params",
    'fence_lab params password=secret power_timeout=3 pcmk_delay_base="node1:2s"')


def read(path):
    with open(path, encoding="utf-8") as file:
        return file.read()


PAGE = read(f"{HERE}/../../man/muster-recovery.7")
EXAMPLES = dict(re.findall(r'^\.\\" example (\S+)\n\.Bd -literal.*?\n(.*?)^\.Ed', PAGE,
                           re.M | re.S))


def commands(name):
    """[(node, command)] of an example."""
    return [line.split("# ", 1) for line in EXAMPLES[name].replace("\\e\n", "").splitlines()]


class Page(unittest.TestCase):
    def test_each_example_is_run(self):
        self.assertEqual(len(EXAMPLES), len(re.findall(r"^\.(?:Bd|Dl) ", PAGE, re.M)))
        self.assertEqual(set(EXAMPLES),
                         set(re.findall(r'self\.example\("([\w-]+)"', read(__file__))))


class TwoNodes(pgsql.DatabaseTest):
    @classmethod
    def make_lab(cls):
        return Lab(2, "--boot-delay", "500")

    def example(self, name, statuses=(0,)):
        """Run an example; what it prints."""
        printed = ""
        for node, command in commands(name):
            done = self.lab.run(node, "sh", "-c", command, check=False)
            self.assertIn(done.returncode, statuses, f"{command}: {done.stdout}{done.stderr}")
            printed += done.stdout + done.stderr
        return printed

    def wait_status(self, code, tolerates, node="node1"):
        """Until the status has this exit status and failure tolerance; its text."""
        def is_reached():
            done = self.lab.muster(node, "status", "--format", "json", check=False)
            return done.returncode == code and done.stdout and \
                json.loads(done.stdout)["cluster"]["tolerates"] == tolerates
        self.lab.wait(is_reached, f"status {code} on {node}, tolerates {tolerates}", pause_s=0.3)
        return self.lab.muster(node, "status", check=False).stdout

    def wait_served(self, when):
        self.assertEqual(self.wait_for_writes(when), "node1")
        self.assert_nothing_lost("node1")

    def wait_redundant(self, when):
        self.lab.wait_online()
        self.assertEqual(self.wait_for_replica("node1"), "node2")
        self.wait_status(0, 1)
        self.wait_served(when)

    def wait_shown(self, pattern):
        self.lab.wait(lambda: re.search(pattern, self.tool("status").stdout),
                      f"the status shows {pattern}", pause_s=0.3)

    def test_a_bad_night_loses_no_acknowledged_row(self):
        self.make_database("node2")
        self.done("configure", "load", "update", "-", text=CONFIGURATION)
        self.begin_client()
        self.assertEqual(self.wait_for_writes("at first"), "node2")
        self.assertEqual(self.wait_for_replica("node2"), "node1")
        self.wait_status(0, 1)
        self.lose_primary_with_wrong_password()
        self.return_former_primary()
        self.lose_power_of_both()
        self.fill_disk()
        self.split_without_fencing()

    def lose_primary_with_wrong_password(self):
        self.done("resource", "param", "power", "set", "password", "outdated")
        self.wait_status(1, 0)
        self.lab.cut("node2")
        self.wait_status(CRITICAL, 0)
        self.assertIn("unknown", self.example("status", [CRITICAL]))
        self.lab.wait(lambda: "wrong password" in self.example("fencing-diagnose", [0, 4]),
                      "the error of the device is shown")
        self.assertEqual(self.primaries(), [])
        self.example("fencing-correct")
        self.wait_served("after the fencing")
        self.wait_status(1, 0)

    def return_former_primary(self):
        self.lab.boot("node2")
        self.wait_shown("db on node2 .*start failed")
        self.settle()
        self.wait_status(1, 0)
        self.example("pgsql-copy")
        self.wait_redundant("with a new replica")

    def lose_power_of_both(self):
        self.settle()
        self.lab.cut("node2")
        self.lab.cut("node1")
        self.lab.boot("node1")
        self.wait_shown("muster cluster force-start")
        text = self.example("status", [CRITICAL])
        for name in "node2", "databases":
            self.assertIn(name, text)
        self.assertEqual(self.primaries(), [])
        self.example("force-start")
        self.wait_shown("db on node1 .*start failed")
        self.wait_status(CRITICAL, 0)
        self.example("pgsql-unlock")
        self.wait_served("on the only survivor")
        self.wait_status(1, 0)
        self.lab.boot("node2")
        self.wait_redundant("after the return of the peer")

    def fill_disk(self):
        """The state moves to a small file system while the daemon restarts."""
        self.settle()
        self.lab.shell("node1", f"""set -e; mkdir /run/small
            mount -t tmpfs -o size=128m,mode=750 small /run/small
            pkill -STOP -x musterd; cp -a {STATE}/. /run/small
            mount --bind /run/small {STATE}; pkill -KILL -x musterd""")
        self.wait_redundant("after the restart of the daemon")
        self.lab.run("node1", "rm", f"{STATE}/reserve")  # As if it were used up.
        self.lab.run("node1", "cp", "/dev/zero", f"{STATE}/ballast", check=False)
        self.example("disk-repeat", [1])
        self.wait_shown("disk.*node1|node1.*disk")
        self.example("status", [1])
        self.wait_served("with a full disk")
        self.assertIn("ballast", self.example("disk-diagnose"))
        self.lab.run("node1", "rm", f"{STATE}/ballast")
        self.wait_status(0, 1)
        self.assertNotIn("failure-timeout", self.configuration())
        self.example("disk-repeat")
        self.assertIn("failure-timeout", self.configuration())

    def split_without_fencing(self):
        self.lab.fence_mode("fail")
        self.lab.isolate("node2")
        self.wait_status(CRITICAL, 0, "node2")
        self.lab.wait(lambda: self.lab.events("power-refused"), "node1 fails to fence")
        self.assertEqual(self.primaries(), ["node1"])
        self.lab.cut("node2")
        self.example("confirm")
        self.wait_served("after the split")
        self.wait_status(1, 0)


class CrashLoop(LabTest):
    example = TwoNodes.example

    @classmethod
    def make_lab(cls):
        return Lab(2)

    def test_repeated_crashes_suspend_planning_and_harm_nothing(self):
        self.done("configure", "primitive", "power", "stonith:fence_lab")
        self.define("web")
        self.assertIn("reserved", self.tool("node", "status-attr", "node1", "set", "planning-suspended", "on").stderr)
        for node in self.lab.nodes * 3:
            self.lab.crash_daemon(node)
        for node in self.lab.nodes:
            status = self.status(node)
            self.assertEqual(status["problems"][0]["code"], "planning")
            self.assertEqual(status["cluster"]["tolerates"], 0)
            drain = self.tool("node", "drain", "node2", "--deadline", "5s", node=node)
            self.assertEqual(drain.returncode, 1)
            self.assertIn("no resource can move", drain.stderr)
        self.assertEqual(self.tool("apply", "-", text="primitive power stonith:fence_lab").returncode, 1)
        self.example("planning-resume")
        self.settle()
        self.assertEqual(self.status()["fencing"], [])
        self.assertEqual(self.resource("web")["role"], "Started")


class FatalConfiguration(LabTest):
    example = TwoNodes.example

    @classmethod
    def make_lab(cls):
        return Lab(2)

    def test_the_daemons_give_up_and_start_from_an_earlier_revision(self):
        self.done("configure", "primitive", "power", "stonith:fence_lab")
        self.define("web")
        self.define("faulty", more="meta target-role=Stopped")
        running = self.lab.both("/run/*/Dummy-web*")
        self.assertTrue(running)
        for node in self.lab.nodes:
            # A plain file stands in for the watchdog. The new crash file records nine failures.
            self.lab.shell(node, r"""touch /run/dog; mkdir -p /etc/muster
                echo 'watchdog = /run/dog' >>/etc/muster/muster.conf
                rm /run/muster/crashes; printf '\0\0\0\0\0\0\0\0\11' >/run/muster/crashes""")
        for node in self.lab.nodes:
            self.lab.shell(node, "kill -KILL $(cat /run/muster/musterd.pid)")
        for node in self.lab.nodes:
            self.lab.wait(lambda node=node: self.lab.shell(node, "cat /run/dog") == "V", "the watchdog is disarmed")
            self.assertIn("DAEMON CANNOT START", " ".join(self.lab.muster(node, "status", check=False).stderr.split()))
            self.lab.shell(node, "sed -i '$d' /etc/muster/muster.conf")
        self.example("set-aside")
        for node in self.lab.nodes:
            self.lab.start_daemon(node)
        self.lab.wait_online()
        self.define("later")
        self.assertNotIn("faulty", self.configuration())
        self.assertEqual(self.resource("web")["role"], "Started")
        self.assertEqual(self.lab.both("/run/*/Dummy-web*"), running)
        self.assertEqual(self.status()["fencing"], [])


class CrashLoopOfOneNode(LabTest):
    @classmethod
    def make_lab(cls):
        return Lab(3)

    def test_a_suspended_node_stops_its_resources_without_quorum(self):
        self.done("configure", "property", "stonith-enabled=false")
        self.define("web")
        self.done("--wait", "configure", "location", "home", "web", "inf:", "node3")
        for _ in range(3):
            self.lab.crash_daemon("node3")
        self.assertEqual(self.status("node3")["problems"][0]["code"], "planning")
        self.assertTrue(self.lab.shell("node3", "find /run -name 'Dummy-web*'"))
        self.lab.isolate("node3")
        self.lab.wait(lambda: not self.lab.shell("node3", "find /run -name 'Dummy-web*'", check=False),
                      "the isolated node has stopped web")


class Reuse(SetupTest):
    def example(self, name):
        return "".join(self.machines[node].run(command) for node, command in commands(name))

    def test_a_removed_node_starts_an_empty_cluster(self):
        self.machines = {f"node{number}": self.boot(f"node{number}", number) for number in (1, 2)}
        node1, node2 = self.machines.values()
        node2.run(booted.command_in(node1.run("muster cluster init --name old --yes")))
        node1.wait("muster configure property stonith-enabled=false", "changes are accepted")
        node1.run("muster --wait configure primitive former ocf:heartbeat:Dummy")
        node2.run("systemctl stop corosync")
        self.example("remove")
        self.example("destroy")
        node2.run("test ! -e /etc/corosync/authkey && ls /var/lib/muster/retired/*")
        self.example("init")
        self.assertNotIn("former", node2.wait("muster configure show", "the new cluster answers"))
        node1.wait("muster resource status former | grep node1", "the old cluster continues")


if __name__ == "__main__":
    if not pgsql.PROGRAMS:
        print("PostgreSQL is not installed; cts/packages installs it")
        sys.exit(SKIPPED)
    run_tests()
