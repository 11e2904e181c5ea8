#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Corosync's links and keys change while services run on armed nodes.

cts/platform/corosync.py adds crashes and other shapes of cluster.
"""

import json
import os
import signal
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from armed import SelfFencing  # noqa: E402
from lab import Lab, LabTest, kernel, run_tests  # noqa: E402

CONF = "/etc/corosync/corosync.conf"
KEY = "/etc/corosync/authkey"
# Node N also has the addresses .N and .1N of this network.
NET = "198.51.100"
ADDRESSES = (f"n=$(uname -n | tr -dc 0-9); ip address replace {NET}.$n/24 dev eth0;"
             f" ip address replace {NET}.1$n/24 dev eth0")
TOKEN = ("--token", os.environ.get("MUSTER_TOKEN", "3000"))


class Changes(SelfFencing):
    @classmethod
    def prepare_lab(cls):
        super().prepare_lab()
        for node in cls.lab.nodes:
            cls.lab.shell(node, ADDRESSES)

    def setUp(self):
        super().setUp()
        self.operations = kernel.read_text(f"{self.share}/log")
        self.pairs = " ".join(f"{node}={NET}.{node[-1]}" for node in self.lab.nodes)

    def attempt(self, command, node="node1", steps=-1):
        return json.loads(self.lab.shell(
            node, f"MUSTER_TEST_COROSYNC_STEPS={steps} muster --format json cluster {command}",
            check=False, timeout_s=300))

    def change(self, command, changed=True, **options):
        result = self.attempt(command, **options)
        self.assertEqual((result["ok"], result["changed"]), (True, changed), result)
        return result

    def refused(self, command, text, changed=False, **options):
        result = self.attempt(command, **options)
        self.assertEqual((result["ok"], result["changed"]), (False, changed), result)
        self.assertIn(text, str(result["error"]))

    def stepwise(self, command, count):
        """Each step is made by a new command on another node."""
        for step in range(count - 1):
            self.refused(command, "interrupted", True, steps=1, node=self.lab.nodes[step % self.lab.count])
        self.change(command)

    def findings(self):
        found = json.loads(self.tool("check", "--format", "json").stdout)["findings"]
        return [str(one) for one in found
                if any(text in str(one) for text in ("authkey", "differs from", "unfinished"))]

    def digest(self, node="node1", path=f"{CONF} {KEY}*"):
        return self.lab.shell(node, f"sha256sum {path}")

    def assert_consistent(self):
        self.assertEqual(len({self.digest(node) for node in self.lab.nodes}), 1)
        self.assertEqual(self.findings(), [])
        self.lab.wait_armed()
        self.assert_resets()

    def assert_undisturbed(self):
        self.assert_consistent()
        self.assertEqual(kernel.read_text(f"{self.share}/log"), self.operations)
        self.assertEqual(self.status()["fencing"], [])


class ThreeNodes(Changes):
    arguments = (3, "--watchdog", "--remote", "1", *TOKEN)

    @classmethod
    def make_lab(cls):
        lab = super().make_lab()
        lab.remotes = ["remote1"]
        return lab

    def test_links(self):
        releases = self.lab.log("node1", "muster-guard.log").count("disarming")
        before = self.digest()
        self.refused("link remove 0", "no link in common")
        self.refused(f"link add node1={NET}.1", "add node2=ADDRESS")
        self.refused(f"link change node2={NET}.99", 'node "node2" does not have the address')
        self.change(f"link add {self.pairs} --dry-run")
        self.assertEqual(self.digest(), before)

        self.stepwise(f"link add {self.pairs}", 2)
        self.change(f"link add {self.pairs}", False)
        self.stepwise("link remove 0", 2)
        self.change("link remove 0", False)
        self.good("node", "attribute", "node2", "set", "peer", f"{NET}.2:80")
        self.assertIn("parameter peer", str(self.change(f"link change node2={NET}.12 --dry-run")["warnings"]))
        self.stepwise(f"link change node2={NET}.12", 8)
        self.lab.shell("node2", "echo 1 >/proc/sys/net/ipv4/conf/eth0/promote_secondaries;"
                                f" ip address del {NET}.2/24 dev eth0")
        self.change(f"link change node2={NET}.12", False)
        self.assertEqual([(one["link"], one["address"], one["state"]) for one in self.change("link", False)["links"]],
                         [(1, f"{NET}.{host}", "up") for host in (1, 12, 3)])
        self.assertEqual(self.lab.log("node1", "muster-guard.log").count("disarming"), releases)
        self.assert_undisturbed()

    def test_max_pause(self):
        def pause():
            return json.loads(self.tool("check", "--format", "json").stdout)["pause"] or {}

        before = self.digest()
        self.assertIn("not supported", self.tool("cluster", "max-pause", "1h").stderr)
        self.change("max-pause 3500ms --dry-run")
        self.assertEqual(self.digest(), before)
        self.stepwise("max-pause 3500ms", 2)
        self.change("max-pause 3500ms", False)
        self.lab.wait(lambda: pause().get("survives_ms") == 3500, "check shows the new pause")
        self.assert_undisturbed()

    def test_keys(self):
        lab = self.lab
        lab.wait_remotes(["remote1"])
        before = self.digest(), self.digest("remote1", "/etc/muster/remote.key")
        self.good("configure", "property", "no-quorum-policy=ignore")
        self.refused("rotate-keys", "no-quorum-policy")
        self.good("configure", "property", "no-quorum-policy=stop", "maintenance-mode=false")
        configuration = self.configuration()
        self.change("rotate-keys --dry-run")
        self.refused("rotate-keys", "interrupted", True, steps=2)
        self.assertIn("differs from the running key", str(self.findings()))
        self.change("rotate-keys --abort")
        self.assertEqual(self.digest(), before[0])

        lab.shell("node3", f"echo >>{KEY}; sed -i 's/token_coefficient: 0/&1/' {CONF}")
        found = self.findings()
        self.assertEqual(["node3" in one for one in found], [True] * 3, found)
        self.refused("rotate-keys", "corosync.conf differs")
        lab.shell("node3", f"sed -i 's/coefficient: 01/coefficient: 0/' {CONF}")

        self.stepwise("rotate-keys", 5)
        self.assertEqual(self.configuration(), configuration)
        self.assertNotEqual(self.digest(), before[0])
        self.assertNotEqual(self.digest("remote1", "/etc/muster/remote.key"), before[1])
        self.assertEqual(lab.shell("node2", "wc -c </var/lib/muster/remote-secrets"), "32\n")
        start = lab.shell("node1", f"od -An -N12 -tx1 {KEY} | tr -dc 0-9a-f")
        self.assertEqual(lab.shell("node1", f"grep -rl {start} /var/log /var/lib/muster", check=False), "")
        self.good("--wait", "resource", "restart", "remote1")
        lab.wait_remotes(["remote1"])
        self.assert_undisturbed()


class OtherKey(LabTest):
    @classmethod
    def make_lab(cls):
        return Lab(3, "--remote", "0")  # This option turns encryption on.

    def test_force_start_finds_the_running_members(self):
        self.good("configure", "property", "fencing-enabled=false")
        self.lab.shell("node3", f"head -c 256 /dev/urandom >{KEY}; corosync-cfgtool -R")
        self.lab.wait(lambda: self.lab.online("node3") == ["node3"], "node3 is alone")
        self.lab.shell("node1", "nft 'add table inet f; add chain inet f in { type filter hook input priority 0; };"
                                " add rule inet f in ip saddr 10.77.0.3 meta l4proto tcp drop'")
        self.assertIn('node "node1" as powered off: it answers',
                      self.tool("cluster", "force-start", "--yes", node="node3").stderr)
        self.good("cluster", "force-start", "--force", "--dry-run", node="node3")
        self.lab.cut("node1")
        self.lab.stop_daemon("node2")
        for pid in self.lab.processes("node2", "^[^ ]*corosync"):
            os.kill(pid, signal.SIGKILL)
        self.assertIn('"node2" is not powered off', self.done("cluster", "force-start", "--yes", node="node3").stderr)


if __name__ == "__main__":
    run_tests()
