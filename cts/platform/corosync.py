#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Changes Corosync with a power cut after every step, and on other shapes of cluster.

Run it like a test of cts/lab, with MUSTER_TREE.
"""

import os
import sys
from concurrent.futures import ThreadPoolExecutor

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "lab"))
from corosync_changes import ADDRESSES, CONF, KEY, NET, TOKEN, Changes  # noqa: E402
from lab import run_tests  # noqa: E402

# At each boot, the lab rewrites corosync.conf and gives a node only its first address.
WRAPPER = f"""#!/bin/sh
[ "$1" != -f ] || {{ {ADDRESSES}; cp {CONF}.kept {CONF}; }}
exec /usr/libexec/corosync "$@"
"""


class Crashes(Changes):
    @classmethod
    def prepare_lab(cls) -> None:
        super().prepare_lab()
        cls.lab.shell("node2", "mv /usr/sbin/corosync /usr/libexec; cat >/usr/sbin/corosync;"
                               " chmod +x /usr/sbin/corosync", text=WRAPPER)

    def cut(self) -> None:
        self.lab.shell("node2", f"cp {CONF} {CONF}.kept")
        self.lab.cut("node2")
        self.wait_running("b", "node1")

    def crash_stepwise(self, command: str, count: int) -> None:
        """The node reboots with the files of each step. Only a new key needs a command for that."""
        for step in range(count):
            result = self.attempt(command, steps=1)
            self.assertEqual((result["ok"], result["changed"]), (step == count - 1, True), result)
            self.cut()
            self.restore()
        self.assert_consistent()


class CrashInAddressChange(Crashes):
    arguments = (3, "--watchdog", *TOKEN)

    def test_every_step(self) -> None:
        self.crash_stepwise(f"link change {self.pairs}", 8)


class CrashInOtherChanges(Crashes):
    arguments = (3, "--watchdog", *TOKEN)

    def test_links(self) -> None:
        self.crash_stepwise(f"link add {self.pairs}", 2)
        self.crash_stepwise("link remove 0", 2)

    def test_keys(self) -> None:
        self.refused("rotate-keys", "interrupted", True, steps=1)
        self.cut()
        before = self.digest()
        for command in "rotate-keys", f"link add {self.pairs}", f"link change {self.pairs}":
            self.refused(command, 'node "node2" is offline')
        self.assertEqual(self.digest(), before)
        self.restore()

        self.refused("rotate-keys", "interrupted", True, steps=1)
        self.cut()
        self.lab.boot("node2")
        self.lab.wait(lambda: self.lab.cluster("node2").get("quorate") is False, "node2 runs alone")
        self.assertTrue(self.attempt("rotate-keys", node="node3", steps=1)["changed"])
        self.restore()
        self.cut()
        self.restore()
        self.change("rotate-keys")
        self.assert_consistent()

    def test_node_with_the_other_key(self) -> None:
        """The node has only staged the key that the members run, or is the first to run it."""
        for steps in 1, 2:
            self.refused("rotate-keys", "interrupted", True, steps=steps)
            self.cut()
            if steps == 1:
                self.change("rotate-keys --force")
            self.lab.boot("node2")
            self.lab.wait(lambda: self.lab.cluster("node2").get("waiting_for"), "node2 waits")
            self.assertIn("authkey", self.lab.shell("node2", "muster status", check=False))
            before = self.digest("node2", KEY)
            self.change("rotate-keys --dry-run", node="node2")
            self.lab.shell("node2", "ip rule add priority 6 ipproto udp dport 5405 blackhole")
            self.refused("rotate-keys --timeout 2s", "either key", True, node="node2")
            self.lab.shell("node2", "ip rule del priority 6")
            self.assertEqual(self.digest("node2", KEY), before)
            self.change("rotate-keys", node="node2")
            self.restore()
            self.assert_consistent()

    def test_node_that_missed_everything(self) -> None:
        self.cut()
        self.change("rotate-keys --force")
        self.change(f"link change {self.pairs.replace('.100.', '.100.1')} --force")
        self.lab.boot("node2")
        self.lab.wait(lambda: self.lab.cluster("node2").get("quorate") is False, "node2 runs alone")
        self.lab.shell("node2", "base64 -d | tar xP", text=self.lab.shell("node1", f"tar cP {CONF} {KEY} | base64"))
        self.cut()
        self.restore()
        self.assert_consistent()


class Obstacles(Changes):
    arguments = (3, "--watchdog", *TOKEN)

    def block(self, port: int) -> None:
        self.lab.shell("node3", "ip rule del priority 5 2>/dev/null;"
                                f" ip rule add priority 5 to {NET}.0/24 ipproto udp dport {port} blackhole")

    def test_firewall(self) -> None:
        for port in 5406, 5415:
            self.block(port)
            self.refused(f"link add {self.pairs}", f"UDP port {port}")
        self.block(9)
        self.change(f"link add {self.pairs}")
        self.block(5415)
        self.refused("link remove 0 --timeout 5s", "no working link would remain")
        self.block(9)
        self.change("link remove 1")
        self.assert_undisturbed()

    def test_killed_command_and_three_at_once(self) -> None:
        for node in self.lab.nodes:
            self.lab.shell(
                node, rf"sed -i 's/^totem {{/&\ninterface {{\nlinknumber: 0\nknet_link_priority: 5\n}}/' {CONF}")
        command = f"link change {self.pairs} --timeout 4m"
        self.lab.shell("node1", f"setsid muster cluster {command} >/tmp/out 2>&1 &"
                                " until grep -q 'remove link' /tmp/out; do sleep 0.1; done; kill -9 -$!")
        with ThreadPoolExecutor() as pool:
            results = list(pool.map(lambda node: self.attempt(command, node), self.lab.nodes))
        self.assertEqual(sorted((one["ok"], one["changed"]) for one in results),
                         [(True, False), (True, False), (True, True)], results)
        self.assertIn("\nknet_link_priority", self.lab.shell("node1", f"cat {CONF}"))
        self.assert_undisturbed()

    def test_node_drops_out_at_the_key_switch(self) -> None:
        log = "/var/log/corosync/corosync.log"
        for node in "node1", "node2":
            with ThreadPoolExecutor() as pool:
                self.lab.shell("node2", f": >{log}")
                result = pool.submit(self.change, "rotate-keys", node=node)
                self.lab.shell("node2", f"""until grep -aq 'Config reload requested' {log}; do sleep 0.05; done
ip rule add priority 6 ipproto udp dport 5405 blackhole
until grep -aq non-primary {log}; do sleep 0.2; done
sleep 2; ip rule del priority 6""")
                result.result()
            self.assertFalse(self.status()["cluster"]["maintenance"])
            self.assert_undisturbed()

    def test_unwritable_key(self) -> None:
        before = self.digest(path=KEY)
        self.lab.shell("node3", f"mkdir {KEY}.new")
        self.refused("rotate-keys", "cannot write", True)
        self.assertEqual(self.digest(path=KEY), before)
        self.lab.shell("node3", f"rmdir {KEY}.new")
        self.change("rotate-keys")
        self.assert_undisturbed()

    def test_node_that_only_link_0_identifies(self) -> None:
        self.lab.shell("node2", "hostname other; sed -i s/node2/other/ /etc/hosts")
        self.refused(f"link change node2={NET}.12", "has another host name")
        self.lab.shell("node2", "hostname node2; sed -i s/other/node2/ /etc/hosts")

    def test_proxmox(self) -> None:
        self.lab.shell("node3", "mkdir /etc/pve; touch /etc/pve/corosync.conf")
        self.refused("rotate-keys", "Proxmox", node="node3")
        self.lab.shell("node3", "rm -r /etc/pve")


class Settings(Changes):
    arguments = (3, "--watchdog", *TOKEN)

    def test_ipv6(self) -> None:
        for node in self.lab.nodes:
            self.lab.shell(node, f"ip address add fd00::{node[-1]}/64 dev eth0 nodad")
        self.change("link change " + " ".join(f"{node}=FD00:0::{node[-1]}" for node in self.lab.nodes))
        self.assertEqual([(one["address"], one["state"]) for one in self.change("link", False)["links"]],
                         [(f"fd00::{host}", "up") for host in (1, 2, 3)])
        self.assert_undisturbed()

    def test_link_0_replaces_another(self) -> None:
        self.change(f"link add {self.pairs}")
        self.change(f"link change --link 0 {self.pairs}")
        self.change("link remove 1")
        self.assert_undisturbed()

    def test_maintenance_of_the_operator(self) -> None:
        for option in "", "--for=1h", "--for=55s":
            self.good("maintenance", "start", *option.split())
            before = self.configuration()
            self.change("rotate-keys")
            self.assertEqual(self.configuration(), before)
            self.good("maintenance", "stop")
        for option in "", "--for=1h":
            with ThreadPoolExecutor() as pool:
                result = pool.submit(self.change, "rotate-keys")
                self.lab.shell("node2", "until muster configure show | grep -q cli-maint; do sleep 0.05; done;"
                                        f" muster maintenance start {option}")
                result.result()
            self.good("maintenance", "stop")
        self.assert_undisturbed()

    def test_unused_keys(self) -> None:
        self.good("maintenance", "start")
        for node in self.lab.nodes:
            self.lab.shell(node, f"sed -i -E 's/(crypto_(cipher|hash)):.*/\\1:  none/; 1i# {node}' {CONF}")
        self.lab.shell("node1", "corosync-cfgtool -R")
        self.lab.wait(lambda: not self.findings(), "no findings")
        self.lab.shell("node3", f"echo >>{KEY}")
        self.assertEqual(["does not use it" in one for one in self.findings()], [True])
        self.good("maintenance", "stop")
        self.lab.shell("node1", f"echo other >{KEY}.next; muster cluster destroy --force --yes && ! ls {KEY}.next")


class WitnessAndQuorumDevice(Crashes):
    arguments = (2, "--watchdog", "--witness", "--quorum-device", "ffsplit", *TOKEN)

    def test_all(self) -> None:
        self.change(f"link change {self.pairs}")
        self.refused("rotate-keys", "witness-key --next", True)
        self.lab.write("witness", "/etc/muster/witness/next.key", self.good("fence", "witness-key", "--next"))
        self.change("rotate-keys")
        self.lab.shell("witness", f"rm /etc/muster/witness/{self.lab.name}.key")
        self.lab.ask("restart-guard", "witness")
        self.assert_undisturbed()
        self.cut()


class PairWithDisk(Crashes):
    arguments = (2, "--watchdog", "--disks", "1", *TOKEN)

    def test_all(self) -> None:
        self.change(f"link change {self.pairs}")
        self.change("rotate-keys")
        self.assert_undisturbed()
        self.refused("rotate-keys", "interrupted", True, steps=2)
        self.cut()
        self.lab.boot("node2")
        self.lab.wait(lambda: self.lab.cluster("node2").get("quorate") is False, "node2 runs alone")
        self.assertTrue(self.attempt("rotate-keys", steps=1)["changed"])
        self.restore()
        self.change("rotate-keys")
        self.assert_consistent()


if __name__ == "__main__":
    run_tests()
