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
from corosync_changes import CONF, KEY, NET, TOKEN, Changes  # noqa: E402
from lab import Lab, LabTest, run_tests  # noqa: E402

COMPETITOR = """import socket
sender = socket.socket(type=socket.SOCK_DGRAM)
while True: sender.sendto(b"", ("10.77.0.2", 5405))"""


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
        lab.shell("node2", f"head -c 256 /dev/urandom >{KEY}.next")
        self.assertIn("replaced with a generated key", str(self.attempt("rotate-keys", steps=1)["warnings"]))
        self.refused("rotate-keys", "interrupted", True, steps=1)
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
        # Like Corosync, this sender takes the rejections that node2 sends once per second.
        self.lab.shell("node3", f"setsid timeout 10 python3 -c '{COMPETITOR}' </dev/null >/dev/null 2>&1 &")
        self.assertIn('"node2" is not powered off', self.done("cluster", "force-start", "--yes", node="node3").stderr)


if __name__ == "__main__":
    run_tests()
