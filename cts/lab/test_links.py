#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Addresses follow carriers and gateways, and the status reports lost links."""

import os
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from lab import Lab, LabTest, run_tests  # noqa: E402

ADDRESS = "192.0.2.10"
ALERT = "/usr/sbin/alert_test"
QUERY = "/usr/libexec/muster/pcmk/cibadmin -Q"
ROUTER = "192.0.2.254"


class Links(LabTest):
    """Each node's interface "svc" has a cable to its own "switch"."""

    @classmethod
    def make_lab(cls):
        return Lab(2, token_ms=3000)

    def setUp(self):
        super().setUp()
        for node in self.lab.nodes:
            self.lab.shell(node, f"""set -e
ip link del svc 2>/dev/null || true
ip link add svc type veth peer name switch
echo 1 >/proc/sys/net/ipv4/conf/switch/arp_ignore
echo 1 >/proc/sys/net/ipv4/conf/switch/accept_local
ip address add 192.0.2.{node[-1]}/24 dev svc
ip link set svc up
ip link set switch up""")
        self.load("primitive power stonith:fence_lab\nproperty stonith-enabled=true")

    def load(self, text):
        self.good("configure", "load", "update", "-", text=text + "\n")
        self.settle()

    def add_address(self, agent="ocf:muster:ip", more=""):
        self.load(f"primitive vip {agent} params ip={ADDRESS} cidr_netmask=24 {more}"
                  " op monitor interval=1h\nlocation home vip inf: node1")
        self.addCleanup(self.remove_address)

    def remove_address(self):
        self.good("resource", "stop", "vip")
        self.settle()
        self.good("configure", "delete", "home", "vip")
        self.settle()

    def cable(self, node, state):
        self.lab.shell(node, f"ip link set switch {state}")

    def expect_on(self, node):
        self.lab.wait(lambda: [one for one in self.lab.nodes if f" {ADDRESS}/" in
                               self.lab.shell(one, "ip -o address")] == [node],
                      f"the address is on {node}")
        self.settle()

    def expect(self, health, *texts):
        def is_shown(node):
            status = self.status(node)
            found = [one["text"] for one in status["problems"] if one["code"] == "link"]
            return (status["health"], sorted(found)) == (health, sorted(texts))
        for node in self.lab.nodes:
            self.lab.wait(lambda node=node: is_shown(node), f"{node} is {health}: {texts}")

    def test_an_address_follows_the_carrier(self):
        cause = 'interface "svc" has no carrier'
        self.add_address()
        self.expect_on("node1")
        self.cable("node1", "down")
        self.expect_on("node2")
        self.expect("degraded", f"node1 cannot take over vip: {cause}")
        self.assertIn(cause, self.good("why", "vip"))
        self.lab.wait(lambda: self.status()["cluster"]["tolerates"] == 0, "no tolerance")
        self.assertIn(cause, self.tool("audit").stdout)
        for command in ("node drain node2", "--dry-run cluster update --node node2 -- true"):
            refused = self.tool(*command.split())
            self.assertIn(cause, refused.stdout + refused.stderr)
            self.assertEqual(refused.returncode, 1)

        self.cable("node2", "down")
        self.expect("outage", f"node1 cannot take over vip: {cause}",
                    f"clients cannot reach vip on node2: {cause}")
        self.cable("node1", "up")
        self.cable("node2", "up")
        self.expect("healthy")
        self.expect_on("node1")
        for node in self.lab.nodes_told("node1").values():
            self.assertEqual(node["attributes"], {})

    def test_a_removed_address_is_restored_unless_it_is_unmanaged(self):
        remove = f"ip address del {ADDRESS}/24 dev svc"
        self.add_address()
        for command in remove, "ip -4 address flush dev svc; ip address add 192.0.2.1/24 dev svc":
            self.lab.shell("node1", command)
            self.expect_on("node1")
            self.assertNotIn("fail-count-vip", self.lab.shell("node1", QUERY))
        self.good("resource", "unmanage", "vip")
        self.settle()
        self.lab.shell("node1", remove)
        self.lab.wait(lambda: "fail-count-vip" in self.lab.shell("node1", QUERY), "the monitor fails")
        self.assertNotIn(f" {ADDRESS}/", self.lab.shell("node1", "ip -o address"))
        self.good("resource", "manage", "vip")
        self.good("resource", "cleanup", "vip")

    def test_a_subnet_that_vanishes_with_the_carrier_is_remembered(self):
        cause = 'interface "svc" has no carrier'
        self.add_address()
        for node in "node2", "node1":
            self.lab.shell(node, "ip link set switch down; ip -4 address flush dev svc")
            self.lab.wait(lambda: "#links" in self.lab.nodes_told("node1")["node2"]["attributes"], "a report")
        self.expect("outage", f"node2 cannot take over vip: {cause}",
                    f"clients cannot reach vip on node1: {cause}")
        self.lab.shell("node1", "ip link set switch up; ip address add 192.0.2.1/24 dev svc")
        self.expect_on("node1")
        self.good("node", "standby", "node1")
        self.addCleanup(self.good, "node", "online", "node1")
        self.expect_on("node2")
        self.assertNotIn("fail-count-vip", self.lab.shell("node1", QUERY))

    def test_a_guest_does_not_hide_the_dead_uplink_of_a_bridge(self):
        for node in self.lab.nodes:
            self.lab.shell(node, """set -e
ip link add br0 up type bridge
ip link add veth1 up master br0 type veth peer name guest
ip link set guest up""")
        self.lab.shell("node1", "ip link add eth7 up master br0 type veth peer name wall && ip link set wall up")
        self.add_address(more="nic=br0")
        self.expect_on("node1")
        self.lab.shell("node1", "ip link set wall down")
        self.expect_on("node2")  # Its bridge is host-only.
        self.expect("degraded", 'node1 cannot take over vip: interface "eth7" has no carrier')

    def test_an_address_follows_the_gateway(self):
        for node in self.lab.nodes:
            self.lab.shell(node, f"ip route add default via {ROUTER} metric 9999 &&"
                                 f" ip address add {ROUTER}/32 dev switch")
        self.add_address(more="gateway=auto")
        self.expect("healthy")
        self.expect_on("node1")
        self.lab.shell("node1", f"ip address del {ROUTER}/32 dev switch")
        self.expect_on("node2")
        self.expect("degraded",
                    'node1 cannot take over vip: interface "svc" does not reach its gateway')

        self.load("role limited read xpath:/cib deny xpath:\"//*[@id='vip']\"\n"
                  "acl_target nobody limited\nproperty enable-acl=true")
        self.assertIn('value="no-gateway svc ..."', self.lab.shell(
            "node1", "setpriv --reuid nobody --regid haclient --clear-groups"
                     " /usr/libexec/muster/pcmk/cibadmin -Q"))

    def test_a_node_that_boots_without_a_link_gets_no_address(self):
        self.add_address(more="nic=svc")
        self.lab.halt("node1")
        self.lab.wait(lambda: not self.lab.is_on("node1"), "node1 is off")
        self.lab.wait_settled("node2")
        before = self.lab.log("node2", "musterd.log")
        self.lab.boot("node1")
        self.lab.wait_online()
        self.expect_on("node2")
        self.expect("degraded", 'node1 cannot take over vip: interface "svc" does not exist')
        self.assertIn("vip", before)
        self.assertNotRegex(self.lab.log("node2", "musterd.log")[len(before):],
                            "stop.*vip|vip.*stop")
        self.good("resource", "ban", "vip", "node1")
        self.lab.wait(lambda: all(one["code"] != "link" for one in self.status()["problems"]),
                      "a banned node needs no link")

    def test_ipaddr2_without_a_link_is_an_outage(self):
        for node in self.lab.nodes:
            self.lab.write(node, ALERT, '#!/bin/sh\necho "$CRM_alert_desc" >>/var/log/alerts\n')
            self.lab.shell(node, f"chmod 755 {ALERT}; install -m 666 /dev/null /var/log/alerts")
        self.load(f"alert log {ALERT}")
        self.add_address("ocf:heartbeat:IPaddr2")
        self.lab.shell("node2", "ip link set svc down")  # The agent would bring it up.
        self.cable("node1", "down")
        self.expect("outage", 'clients cannot reach vip on node1: interface "svc" has no carrier')
        self.lab.wait(lambda: any("clients cannot reach vip" in self.lab.log(node, "alerts")
                                  for node in self.lab.nodes), "an alert")

    def test_ipaddr2_is_drained_with_a_warning(self):
        self.add_address("ocf:heartbeat:IPaddr2")
        self.cable("node2", "down")
        self.expect("degraded", 'node2 cannot take over vip: interface "svc" has no carrier')
        self.assertIn("would be unreachable", self.done("--dry-run", "node", "drain", "node1").stderr)

    def test_ipaddr2_needs_no_carrier_in_a_namespace_or_on_an_empty_bridge(self):
        self.lab.shell("node2", "ip link add guests up type bridge && ip link set switch master guests"
                                " && ip link set switch nomaster")
        self.lab.wait(lambda: "NO-CARRIER" in self.lab.shell("node2", "ip link show guests"), "no port")
        self.cable("node2", "down")
        self.good("configure", "load", "update", "-", "--force",
                  text="primitive boxed IPaddr2 params ip=192.0.2.30\n"
                       "bundle box podman image=none network control-port=3122 primitive boxed\n"
                       "location no-box box resource-discovery=never rule -inf: defined #uname\n")
        names = {"inner": "network_namespace=inner", "bridged": "nic=guests", "plain": ""}
        self.load("\n".join(f"primitive {name} IPaddr2 params ip=192.0.2.2{i} cidr_netmask=24 {more}"
                            f"\nlocation no-{name} {name} resource-discovery=never rule -inf: defined #uname"
                            for i, (name, more) in enumerate(names.items())))
        self.addCleanup(self.good, "configure", "delete", "--force", "box", "boxed", *names)
        self.assertEqual(self.lab.wait(lambda: self.lab.nodes_told("node1")["node2"]["attributes"], "a report"),
                         {"#links": "no-carrier svc plain"})

    def test_an_address_waits_for_its_interface(self):
        self.add_address(more="nic=late")
        self.assertIn("waiting until a node has an interface for vip", self.tool("status").stdout)
        self.lab.shell("node2", "ip link add late up type veth peer name port && ip link set port up")
        self.expect_on("node2")

    def test_second_corosync_link_is_reported_while_dead(self):
        for node in self.lab.nodes:
            self.lab.shell(node, f"ip address add 198.51.100.{node[-1]}/24 dev eth0 && sed -i -E"
                                 r" 's/ring0_addr: *[0-9.]*\.([0-9]+)/&\nring1_addr: 198.51.100.\1/'"
                                 " /etc/corosync/corosync.conf")
        self.lab.shell("node1", "corosync-cfgtool -R")
        self.lab.wait(lambda: self.lab.shell("node1", "corosync-cfgtool -n").count(" connected") == 2,
                      "both links are connected")
        self.expect("healthy")
        self.lab.shell("node2", "ip route add blackhole 198.51.100.1/32")
        self.expect("degraded", "Corosync link 1 is down between node1 and node2")
        self.lab.shell("node2", "ip route del blackhole 198.51.100.1/32")
        self.expect("healthy")


class RemoteLinks(LabTest):
    @classmethod
    def make_lab(cls):
        return Lab(1, remote=1, token_ms=3000)

    def expect_on(self, node):
        self.lab.wait(lambda: [one for one in ("node1", "remote1") if f" {ADDRESS}/" in
                               self.lab.shell(one, "ip -o address")] == [node],
                      f"the address is on {node}")
        self.settle()
        return [one["text"] for one in self.status()["problems"] if one["code"] == "link"]

    def test_an_address_follows_the_carrier(self):
        lost = ['remote1 cannot take over vip: interface "svc" has no carrier']
        self.lab.wait_remotes()
        for node in "node1", "remote1":
            self.lab.shell(node, "ip link add svc up type veth peer name switch")
        self.lab.shell("node1", "ip link set switch up")
        self.good("configure", "load", "update", "-",
                  text=f"primitive vip ocf:muster:ip params ip={ADDRESS} cidr_netmask=24 nic=svc"
                       " op monitor interval=1h\nlocation home vip inf: remote1\n")
        self.assertEqual(self.expect_on("node1"), lost)
        self.lab.shell("remote1", "test ! -e /run/muster-ip")  # It has never started there.
        self.lab.shell("remote1", "ip link set switch up")
        self.assertEqual(self.expect_on("remote1"), [])
        self.lab.shell("remote1", f"ip address del {ADDRESS}/24 dev svc")
        self.expect_on("remote1")
        self.assertNotIn("fail-count-vip", self.lab.shell("node1", QUERY))
        self.lab.shell("remote1", "ip link set switch down")
        self.assertEqual(self.expect_on("node1"), lost)
        self.good("resource", "restart", "remote1")
        self.lab.wait_remotes()
        self.assertEqual(self.expect_on("node1"), lost)
        self.good("configure", "delete", "--force", "home", "vip")
        self.lab.wait(lambda: "#links" not in self.lab.nodes_told("node1")["remote1"]["attributes"], "no report")


if __name__ == "__main__":
    run_tests()
