#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""ocf:muster:ip on a real network, as a client sees it; and the agents that set attributes."""

import os
import socket
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from lab import Lab, LabTest, run_tests  # noqa: E402
from service_network import ServiceNetwork  # noqa: E402

AGENT = "/usr/lib/ocf/resource.d/muster/ip"
QUERY = "PATH=/usr/libexec/muster/pcmk:/usr/local/libexec/muster/pcmk cibadmin -Q"
ETH_P_ARP = 0x806


class Address(LabTest):
    @classmethod
    def make_lab(cls):
        return Lab(2, token_ms=5000)

    @classmethod
    def prepare_lab(cls):
        cls.network = ServiceNetwork(cls.lab)
        cls.lab.muster("node1", "configure", "property", "stonith-enabled=false")

    def call(self, action, ip, code=0, node="node1", **params):
        if action == "monitor":
            params["CRM_meta_interval"] = 10000
        variables = [f"OCF_RESKEY_{name}={value}" for name, value in {"ip": ip, **params}.items()]
        done = self.lab.run(node, "env", *variables, AGENT, action.replace("probe", "monitor"),
                            check=False)
        self.assertEqual(done.returncode, code, f"{action} {variables}: {done.stderr}")
        return done.stderr

    def test_clients_follow_a_move_and_a_split(self):
        for ip in "192.0.2.100", "2001:db8::100":
            self.call("probe", ip, 7)
            self.call("start", ip, arp_count=1)
            self.call("start", ip, arp_count=1)
            self.lab.wait(lambda: self.network.server_of(ip) == "node1", "node1 serves")
            self.call("validate-all", ip, node="node2")
            self.assertIn(self.network.macs["node1"], self.call("start", ip, 1, "node2"))
            self.assertFalse(self.network.holds("node2", ip))
            self.call("start", ip, node="node2", CRM_meta_stateless="true", arp_count=1)
            self.lab.wait(lambda: self.network.cached_node(ip) == "node2", "node2 announces")
            self.call("monitor", ip, 190, CRM_meta_stateless="true")
            self.assertEqual(self.network.server_of(ip), "node2")
            self.call("monitor", ip, 190, "node2")
            self.call("monitor", ip, 0, "node2", run_arping="false")
            self.call("stop", ip, node="node2")
            self.call("monitor", ip)
            self.lab.wait(lambda: self.network.cached_node(ip) == "node1", "node1 announces")
            self.call("stop", ip, cidr_netmask="wrong")
            self.call("monitor", ip, 7)

    def test_the_cache_of_a_switch_is_no_duplicate(self):
        ip = "192.0.2.106"
        port = "ip link set node1 type bridge_slave proxy_arp_wifi"
        self.call("start", ip, arp_count=1)
        self.lab.shell("client", f"{port} on; ip neighbor replace {ip} dev svc"
                                 f" lladdr {self.network.macs['node1']}")
        self.addCleanup(self.lab.shell, "client", f"{port} off")
        self.assertIn("in use", self.call("start", ip, 1, "node2"))
        self.call("stop", ip)
        for action in "start", "monitor", "stop":
            self.call(action, ip, node="node2", arp_count=1)

    def test_a_monitor_sends_no_probe(self):
        ip = "192.0.2.107"
        self.call("start", ip, arp_count=0)
        self.addCleanup(self.call, "stop", ip)
        with self.network.open_socket(socket.AF_PACKET, socket.SOCK_DGRAM) as listener:
            listener.bind(("svc", ETH_P_ARP))
            listener.settimeout(60)
            self.call("monitor", ip)
            while (packet := listener.recv(64))[24:28] != socket.inet_aton(ip):
                pass
        self.assertEqual(socket.inet_ntoa(packet[14:18]), "192.0.2.1")

    def test_the_check_of_a_gateway_does_not_claim_its_address(self):
        router = "2001:db8:7::1"
        self.lab.shell("node2", "ip -6 address flush dev svc scope link")
        self.good("configure", "primitive", "far", "ocf:muster:ip", "params", "ip=2001:db8:7::10",
                  "nic=svc", "cidr_netmask=64", f"gateway={router}")
        self.addCleanup(self.good, "configure", "delete", "--force", "far")
        self.lab.wait(lambda: str(self.lab.nodes_told("node1")).count("no-gateway") == 2, "both ask")
        self.lab.shell("client", f"ip address add {router}/64 dev svc")
        self.lab.wait(lambda: "no-gateway" not in str(self.lab.nodes_told("node1")), "both get answers")

    def test_a_monitor_restores_only_a_started_address_that_is_free(self):
        permit = {"CRM_meta_may_restore_address": "true", "arp_count": 1}
        for ip in "192.0.2.108", "2001:db8::108":
            remove = f"ip address flush to {ip}"
            self.call("start", ip, arp_count=1)
            self.lab.shell("node1", remove)
            self.call("monitor", ip, 7)
            self.call("probe", ip, 7, **permit)
            self.call("monitor", ip, **permit)
            self.assertTrue(self.network.holds("node1", ip))
            self.lab.shell("node1", remove)
            self.call("start", ip, node="node2", arp_count=1)
            self.assertIn("in use", self.call("monitor", ip, 7, **permit))
            self.call("stop", ip, node="node2")
            mark = f"/run/muster-ip/{ip}%*"
            self.lab.shell("node1", f"truncate -s 10 {mark}; touch -d tomorrow {mark}")
            self.assertIn("again and again", self.call("monitor", ip, 7, **permit))
            self.call("stop", ip)
            self.call("monitor", ip, 7, **permit)

    def watch_gateway(self, subnet, rp_filter):
        """Returns a function that gives the source of the next request for a new IPv4 router."""
        self.lab.shell("client", f"ip address add {subnet}.1/24 dev svc; cd /proc/sys/net/ipv4/conf;"
                                 f" echo 0 >all/rp_filter; echo {rp_filter} >svc/rp_filter")
        self.addCleanup(self.lab.shell, "client", "echo 0 >/proc/sys/net/ipv4/conf/svc/rp_filter")
        listener = self.network.open_socket(socket.AF_PACKET, socket.SOCK_DGRAM)
        self.addCleanup(listener.close)
        listener.bind(("svc", ETH_P_ARP))
        listener.settimeout(60)
        self.good("configure", "primitive", "far", "ocf:muster:ip", "params", f"ip={subnet}.10",
                  "nic=svc", "cidr_netmask=24", f"gateway={subnet}.1", "meta", "target-role=Stopped")
        self.addCleanup(self.good, "configure", "delete", "--force", "far")

        def read_source():
            while True:
                packet = listener.recv(64)
                if (packet[24:28] == socket.inet_aton(f"{subnet}.1")
                        and packet[8:14].hex(":") == self.network.macs["node2"]):
                    return socket.inet_ntoa(packet[14:18])
        return read_source

    def test_a_restarting_ipv4_gateway_gets_no_probe(self):
        read_source = self.watch_gateway("198.51.100", 0)
        sources = [read_source() for _ in range(2)]
        self.lab.shell("client", "ip address del 198.51.100.1/24 dev svc")
        sources += [read_source() for _ in range(4)]
        self.assertNotIn("0.0.0.0", sources)

    def test_a_strict_ipv4_gateway_gets_probes_while_it_answers(self):
        read_source = self.watch_gateway("203.0.113", 1)
        self.assertEqual([read_source() == "0.0.0.0" for _ in range(6)], [False] + 5 * [True])
        self.lab.shell("client", "ip address del 203.0.113.1/24 dev svc")
        self.assertTrue(any(read_source() != "0.0.0.0" for _ in range(120)))

    def test_announcements_repeat_until_the_stop(self):
        ip = "192.0.2.101"
        with self.network.open_socket(socket.AF_PACKET, socket.SOCK_DGRAM) as listener:
            listener.bind(("svc", ETH_P_ARP))
            listener.settimeout(60)
            self.call("start", ip, arp_count=3, arp_interval=1)
            count = 0
            while count < 3:
                count += listener.recv(64).count(socket.inet_aton(ip)) == 2
        self.call("start", ip, arp_count=100, arp_interval=2000)  # Longer than any wait.
        self.call("stop", ip)
        self.lab.wait(lambda: not self.lab.processes("node1", "muster/ip start"), "they end")

    def test_bad_input_fails_only_the_start(self):
        before = self.lab.shell("node1", "ip -o address show scope global")
        for ip, params, code, text in (
                ("", {}, 6, '"ip"'), ("192.0.2.300", {}, 6, '"ip"'), ("224.0.0.1", {}, 6, '"ip"'),
                ("192.0.2.9/24", {}, 6, "cidr_netmask"), ("fe80::9", {}, 6, "link-local"),
                ("192.0.2.9", {"cidr_netmask": "255.0.255.0"}, 6, "cidr_netmask"),
                ("192.0.2.9", {"gateway": "2001:db8::254"}, 6, "gateway"),
                ("192.0.2.9", {"lvs_support": "true"}, 6, "IPaddr2"),
                ("192.0.2.9", {"nic": "none"}, 5, "not found"),
                ("192.0.2.9", {"iflabel": "x" * 12}, 5, "iflabel"),
                ("192.0.2.255", {}, 5, "broadcast"), ("203.0.113.9", {}, 5, "no subnet"),
                ("192.0.2.1", {}, 6, "own address"), ("2001:db8::1", {}, 6, "own address")):
            self.assertIn(text, self.call("start", ip, code, **params))
            self.call("probe", ip, 7, **params)
            self.call("stop", ip, **params)
        self.assertEqual(self.lab.shell("node1", "ip -o address show scope global"), before)

    def test_other_addresses_survive_a_stop(self):
        self.lab.shell("node1", "echo 0 | tee /proc/sys/net/ipv4/conf/*/promote_secondaries")
        for ip in "198.51.100.1", "198.51.100.2":
            self.call("start", ip, nic="svc", cidr_netmask="255.255.255.0", iflabel="web")
        self.call("stop", "198.51.100.1")
        self.assertIn("198.51.100.2/24 brd 198.51.100.255 scope global svc:web",
                      self.lab.shell("node1", "ip address"))
        self.call("stop", "198.51.100.2")
        self.assertNotIn("198.51.100", self.lab.shell("node1", "ip address"))

    def test_an_additional_address_is_taken_over(self):
        for ip in "192.0.2.102", "2001:db8::102":
            self.lab.run("node1", "ip", "address", "add", ip, "dev", "svc")
            self.call("probe", ip)
            self.call("stop", ip)
            self.assertFalse(self.network.holds("node1", ip))

    def test_a_single_address_of_another_subnet_is_taken_over(self):
        for ip, prefix in ("203.0.113.5", 32), ("2001:db8:5::5", 128):
            self.lab.run("node1", "ip", "address", "add", ip, "dev", "svc")
            self.call("start", ip, 6)
            for action in "probe", "stop":
                self.call(action, ip, nic="svc", cidr_netmask=prefix)
            self.assertFalse(self.network.holds("node1", ip))

    def test_a_stop_finds_the_address_after_a_change_of_nic(self):
        ip = "192.0.2.105"
        self.call("start", ip, nic="svc")
        self.call("probe", ip, 7, nic="lo")
        for action, code in ("probe", 0), ("monitor", 1), ("stop", 0):
            self.call(action, ip, code, nic="renamed")
        self.assertFalse(self.network.holds("node1", ip))

    def test_a_stop_finds_the_address_without_its_file(self):
        if int(os.uname().release.split(".")[0]) < 6:
            self.skipTest("the kernel might lack IFA_PROTO")
        for ip in "203.0.113.6", "2001:db9::6":
            self.call("start", ip, nic="svc", cidr_netmask=30)
            self.lab.shell("node1", f"rm /run/muster-ip/{ip}%*")
            for action in "monitor", "stop":
                self.call(action, ip)
            self.assertFalse(self.network.holds("node1", ip))

    def test_an_own_address_that_is_younger_than_the_clusters_stays(self):
        for ip, own, prefix in ("203.0.113.65", "203.0.113.66", 28), ("fd00::1", "fd00::2", 64):
            self.call("start", ip, nic="svc", cidr_netmask=prefix)
            self.lab.shell("node1", f"ip address add {own}/{prefix} dev svc")
            self.call("stop", own)
            self.call("stop", ip)
            self.lab.shell("node1", f"ip address delete {own}/{prefix} dev svc")

    def test_outgoing_connections_keep_the_nodes_address(self):
        ip = "2001:db8::255"
        for params, source in ({}, "2001:db8::1"), ({"preferred_lft": "forever"}, ip):
            self.call("start", ip, **params)
            route = self.lab.shell("node1", "ip route get 2001:db8::254")
            self.call("stop", ip)
            self.assertIn(f"src {source} ", route)

    def test_the_carrier_is_no_failure(self):
        self.network.unplug("node1")
        self.addCleanup(self.network.plug, "node1")
        for ip in "192.0.2.103", "2001:db8::103":
            for action in "start", "monitor", "stop":
                self.call(action, ip)

    def test_status_shows_a_duplicate(self):
        def is_shown():
            return "in use by host 02:00:00:00:02:fe" in str(self.status()["problems"])
        refused = self.tool("configure", "primitive", "vip", "ocf:muster:ip", "params",
                            "ip=192.0.2.300")
        self.assertNotEqual(refused.returncode, 0)
        self.assertIn('invalid value "192.0.2.300" for parameter "ip"', refused.stderr)
        self.lab.shell("client", "ip address add 192.0.2.104/24 dev svc")
        self.good("configure", "load", "update", "-", text=(
            "primitive vip ocf:muster:ip params ip=192.0.2.104 op monitor interval=1s\n"
            "group site vip meta stateless=true\n"))
        self.lab.wait(is_shown, "the duplicate is shown")
        self.assertEqual(self.status()["health"], "degraded")
        self.assertNotIn("failed", str(self.status()["problems"]))
        self.good("resource", "stop", "site")
        self.lab.wait(lambda: not is_shown(), "the warning ends with the resource")
        self.good("resource", "start", "site")
        self.lab.wait(is_shown, "the duplicate is shown again")
        self.lab.shell("client", "ip address delete 192.0.2.104/24 dev svc")
        self.lab.wait(lambda: not is_shown(), "the warning ends with the duplicate")
        self.settle()
        self.good("drill", "vip")

    def test_ping_and_diskfree_set_attributes(self):
        self.good("configure", "load", "update", "-", text=(
            'primitive ping ocf:muster:ping params host_list="192.0.2.254 2001:db8::254" '
            "multiplier=7 op monitor interval=10s\n"
            "primitive disk ocf:muster:diskfree params min_disk_free=9999T\n"))
        for text in 'name="pingd" value="14"', 'name="#health-disk" value="red"':
            self.lab.wait(lambda: text in self.lab.shell("node1", QUERY), text)


if __name__ == "__main__":
    run_tests()
