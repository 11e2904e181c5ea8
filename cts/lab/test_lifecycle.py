#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""A cluster with a quorum device is stopped, saved, made smaller and destroyed."""

import json
import os
import re
import sys
import time

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from lab import GATE, GATE_AGENT, Lab, LabTest, run_tests  # noqa: E402

CONF = "/etc/corosync/corosync.conf"
STATES = "/run/resource-agents/Dummy-*.state"
# As crmsh and Proxmox write it, and behind a link.
FOREIGN = f"""sed -i -e '/provider:/a expected_votes: 4' -e '/^totem/a config_version: 7' {CONF}
mv {CONF} /etc/corosync/real.conf && ln -s real.conf {CONF}"""
# Corosync accepts the request to shut down, and needs some time for that.
SLOW_HALT = """tool=$(command -v corosync-cfgtool); mv "$tool" "$tool.real"
cat >"$tool" <<'END'
#!/bin/sh
[ "$1" = -H ] || exec "$0.real" "$@"
(sleep 3; "$0.real" "$@") >/dev/null 2>&1 &
END
chmod +x "$tool"
"""


class Lifecycle(LabTest):
    @classmethod
    def make_lab(cls):
        return Lab(3, "--quorum-device", token_ms=3000, trace=True)

    def refused(self, reason, *words, **options):
        done = self.tool(*words, **options)
        self.assertNotEqual(done.returncode, 0, done.stdout)
        self.assertIn(reason, done.stderr)

    def test_lifecycle(self):
        self.good("configure", "property", "stonith-enabled=false")
        self.lab.install_agent("Gate", GATE_AGENT)
        self.good("configure", "primitive", "slow", GATE)
        self.define("a", "b", "c")
        self.check_stop_all(self.stop_with_a_timeout)
        self.check_stop_all(self.stop_with_a_slow_node)
        self.check_backup()
        self.check_fence_history()
        self.check_remove()
        self.check_destroy()

    def stop_with_a_timeout(self):
        self.refused("unexpected argument", "cluster", "stop", "--all", "node2")
        for node in self.lab.nodes:
            self.lab.run(node, "touch", "/run/gate-slow-stop-shut")
        self.refused("still stopping resources on node", "cluster", "stop", "--all",
                     "--timeout", "4")
        self.open("slow", "stop")

    def stop_with_a_slow_node(self):
        """The request of "stop --all" reaches one daemon after the others could have stopped."""
        slow = next(node for node in ("node3", "node2")
                    if node != self.status()["cluster"]["coordinator"])
        self.lab.freeze(slow, "musterd")
        self.good("api", "survey", 'name=nodelist {"stop":true}')
        time.sleep(1)
        self.lab.thaw(slow, "musterd")

    def check_stop_all(self, stop):
        self.settle()
        before = self.configuration()
        since = self.lab.events()[-1]["monotonic"]
        stop()
        self.lab.wait(lambda: "not running on any node"
                      in self.tool("cluster", "stop", "--all").stdout,
                      "the stop finishes by itself")
        self.assertEqual(self.lab.both(STATES), {})
        actions = [event["command"][-1] for event in self.lab.events("exit", since)
                   if any("Dummy" in word for word in event["command"])]
        self.assertIn("stop", actions)
        self.assertNotIn("start", actions)
        for node in self.lab.nodes:
            self.lab.wait(lambda n=node: not self.lab.processes(n, "^[^ ]*musterd"), "it exits")
            self.lab.start_daemon(node)
        self.lab.wait(lambda: len(self.lab.both(STATES)) == 3, "all resources run again")
        self.lab.wait_online()
        self.assertEqual(self.configuration(), before)

    def check_backup(self):
        before = self.configuration()
        self.lab.shell("node1", "install -m 644 /dev/null /run/b.tar")
        self.good("cluster", "backup", "/run/b.tar")
        self.lab.shell("node1", f"""set -e; test $(stat -c %a /run/b.tar) = 600
            mkdir /run/b; cd /run/b; tar xf ../b.tar; sha256sum -c SHA256SUMS
            cmp corosync.conf {CONF}; tar cf ../again.tar .
            echo >>cib.xml; tar cf ../changed.tar .; head -c 1500 ../b.tar >../short.tar""")
        self.define("d")
        self.refused("already exists", "cluster", "backup", "/run/b.tar")
        failed = json.loads(self.tool("cluster", "backup", "/run/b.tar", "--format", "json").stdout)
        self.assertEqual((failed["ok"], failed["messages"], failed["warnings"]), (False, [], []))
        self.assertRegex(failed["error"], "^cannot write .* --force")
        self.lab.shell("node1", "echo old >/run/c.tar")
        self.good("cluster", "backup", "/run/c.tar", "--force")
        self.lab.run("node1", "tar", "tf", "/run/c.tar", "cib.xml")
        self.refused("does not match", "cluster", "restore", "/run/changed.tar", "--yes")
        self.refused("truncated", "cluster", "restore", "/run/short.tar", "--yes")
        self.refused("confirmation required", "cluster", "restore", "/run/b.tar")
        self.assertNotEqual(self.configuration(), before)
        result = json.loads(self.good("cluster", "restore", "/run/again.tar", "--yes",
                                      "--format", "json", "-m", "ticket 4711"))
        self.assertTrue(result["ok"])
        self.assertIn("The configuration is restored.", result["messages"])
        self.assertEqual(self.status()["cluster"]["changed"]["message"], "ticket 4711")
        self.assertEqual(self.configuration(), before)

    def check_fence_history(self):
        self.good("configure", "primitive", "power", "stonith:fence_lab")
        self.good("configure", "property", "stonith-enabled=true")
        self.settle()
        self.good("node", "fence", "node3", "--yes")
        self.lab.wait(lambda: "of node3: done, device power" in self.good("fence", "history"),
                      "the fencing is listed")
        rows = json.loads(self.good("fence", "history", "node3", "--format", "json"))["fencing"]
        self.assertEqual([row["target"] for row in rows], ["node3"])
        self.assertIn("No recent fencing", self.good("fence", "history", "node2"))
        self.refused("not found", "fence", "history", "node9")
        self.lab.wait_online()

    def wait_retired(self, node):
        self.lab.wait(lambda: self.lab.run(node, "test", "-e", CONF, check=False).returncode,
                      f"{node} retires its files")
        self.assertEqual(self.lab.shell(node, "ls /var/lib/muster").split(), ["retired"])
        self.assertIn("config", self.lab.shell(node, "ls /var/lib/muster/retired/*").split())
        self.assertFalse(self.lab.processes(node, "^[^ ]*musterd"))

    def check_remove(self):
        for node in self.lab.nodes:
            self.lab.shell(node, FOREIGN)
        self.lab.run("node1", "corosync-cfgtool", "-R")
        before = self.lab.shell("node1", f"cat {CONF}")
        self.lab.shell("node2", "mkdir /etc/corosync/real.conf.new")
        self.assertIn("only root can remove", self.lab.shell(
            "node1", "grep -q ^muster: /etc/group || echo muster:x:7000: >>/etc/group; setpriv --reuid=nobody "
            "--regid=muster --clear-groups muster cluster remove node3 --move 2>&1", check=False))
        self.refused("cannot write", "cluster", "remove", "node3", "--move")
        self.assertEqual(self.lab.shell("node1", f"cat {CONF}"), before)
        self.assertEqual(self.lab.online("node1"), list(self.lab.nodes))
        self.lab.shell("node2", "rmdir /etc/corosync/real.conf.new")

        self.good("cluster", "remove", "node3", "--move")
        self.assertEqual(sorted(self.lab.nodes_told("node1")), ["node1", "node2"])
        self.assertNotIn("node3", self.configuration())
        self.wait_retired("node3")
        for node in "node1", "node2":
            self.lab.shell(node, f"test -L {CONF} && grep 'config_version: 8' {CONF}"
                                 " && corosync -t")
            self.lab.wait(lambda n=node: re.findall(
                r"^(?:Expected votes|Total votes|Quorum): +(\d+)",
                self.lab.shell(n, "corosync-quorumtool -s", check=False), re.M)
                == ["3", "3", "2"], "two nodes and the device vote")

    def check_destroy(self):
        self.refused("muster cluster remove node1", "cluster", "destroy", "--yes")
        self.refused("confirmation required", "cluster", "destroy", "--all")
        self.lab.shell("node1", SLOW_HALT)
        self.good("cluster", "destroy", "--all", "--yes")
        for node in "node1", "node2":
            self.wait_retired(node)
        self.assertEqual(self.lab.both(STATES), {})
        self.lab.run("node1", "test", "!", "-e", "/run/corosync.pid")
        self.assertIn("nothing was changed", self.good("cluster", "destroy", "--yes"))
        self.refused("muster cluster init", "cluster", "start", "--all")
        for content in "first", "second":
            self.lab.shell("node1", f"echo {content} >{CONF}")
            self.good("cluster", "destroy", "--yes")
        self.assertEqual(self.lab.shell("node1", f"cat {CONF}.retired*").split(),
                         ["first", "second"])


class DestroyWithFailedStop(LabTest):
    """The node is fenced before its own command has started."""
    stop = "exit 1"

    def test_a_node_that_is_fenced_during_the_destroy_is_reported(self):
        fault = f'[ "$1" != stop ] || {self.stop}\n'
        self.lab.install_agent("Gate", GATE_AGENT.replace("case $1 in", fault + "case $1 in", 1))
        self.good("configure", "property", "stonith-action=off")
        self.good("configure", "primitive", "power", "stonith:fence_lab")
        self.good("configure", "primitive", "stuck", GATE, "op", "stop", "timeout=3s")
        self.settle()
        victim = next(one for one in self.status()["resources"] if one["id"] == "stuck")["nodes"][0]
        local, other = (node for node in self.lab.nodes if node != victim)
        done = self.tool("cluster", "destroy", "--all", "--yes", node=local)
        self.assertEqual(done.returncode, 1, done.stdout)
        self.assertIn(f'node "{victim}" still has its cluster files', done.stderr)
        self.assertNotIn(other, done.stderr)


class DestroyWithHangingStop(DestroyWithFailedStop):
    """The node is fenced while its own command waits."""
    stop = "sleep 600"


if __name__ == "__main__":
    run_tests()
