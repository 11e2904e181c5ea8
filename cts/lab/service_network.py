# SPDX-License-Identifier: GPL-2.0-or-later
"""A second network for a lab, on which a client reaches the services; Corosync does not use it.

    network = ServiceNetwork(lab)
    network.unplug("node1")
    lab.wait(lambda: network.server_of("192.0.2.100") == "node2", "node2 serves")

Node N has the interface "svc" with 192.0.2.N/24 and 2001:db8::N/64. The switch is a bridge in the
lab's machine "client", which has the host number 254. Everything ends with the lab.
"""

import concurrent.futures
import contextlib
import ctypes
import itertools
import socket
import struct
import subprocess
import threading
import time

from lab import COMMAND_S, Lab

CLONE_NEWNET = 0x40000000
CLIENT_NUMBER = 254
ECHO_REQUEST = struct.pack("!BBHHH", 8, 0, 0, 0, 0)  # The kernel completes it.


class ServiceNetwork:
    def __init__(self, lab: Lab) -> None:
        self.lab = lab
        self.macs = {node: f"02:00:00:00:02:{number:02x}"
                     for number, node in enumerate(lab.nodes + lab.remotes, 1)}
        lab.shell("client", "ip link add svc address 02:00:00:00:02:fe type bridge mcast_snooping 0"
                            " && echo 0 0 >/proc/sys/net/ipv4/ping_group_range")
        self.configure("client", CLIENT_NUMBER)
        for node in self.macs:
            self.attach(node)

    def configure(self, machine: str, number: int) -> None:
        self.lab.run(machine, "ip", "-batch", "-", text=(
            f"link set svc up\naddress add 192.0.2.{number}/24 dev svc\n"
            f"address add 2001:db8::{number}/64 dev svc nodad\n"))

    def attach(self, node: str) -> None:
        """Gives a node its interface; again after a boot."""
        lab = self.lab
        number = list(self.macs).index(node) + 1
        lab.run("client", "ip", "link", "delete", node, check=False)
        # If both ends have the same index, the kernel reports a carrier only once a second.
        subprocess.run(
            ["nsenter", "--target", str(lab.node("client")["pid"]), "--net", "ip", "link", "add",
             node, "index", str(1000 + number), "master", "svc", "up", "type", "veth", "peer", "svc",
             "address", self.macs[node], "netns", str(lab.node(node)["pid"])],
            check=True, timeout=COMMAND_S)
        self.configure(node, number)

    def unplug(self, node: str) -> None:
        """The node loses its carrier."""
        self.lab.run("client", "ip", "link", "set", node, "down")

    def plug(self, node: str) -> None:
        self.lab.run("client", "ip", "link", "set", node, "up")

    def holds(self, node: str, address: str) -> bool:
        return f" {address}/" in self.lab.run(node, "ip", "-o", "address").stdout

    def cached_node(self, address: str) -> str | None:
        """The node to which the client would send."""
        entry = self.lab.run("client", "ip", "neighbor", "show", address).stdout
        return next((node for node, mac in self.macs.items() if mac in entry), None)

    def server_of(self, address: str) -> str | None:
        """The node that answers a ping of the client."""
        done = self.lab.run("client", "ping", "-n", "-c", "1", "-W", "0.2", address, check=False)
        return None if done.returncode else self.cached_node(address)

    def open_socket(self, family: int, kind: int, protocol: int = 0) -> socket.socket:
        """A socket of the client. A thread of its own enters the namespace."""
        def create() -> socket.socket:
            with open(f"/proc/{self.lab.node('client')['pid']}/ns/net", "rb") as namespace:
                if ctypes.CDLL(None, use_errno=True).setns(namespace.fileno(), CLONE_NEWNET):
                    raise OSError(ctypes.get_errno(), "cannot enter the client's network")
            return socket.socket(family, kind, protocol)
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            return pool.submit(create).result()


class Pinger:
    """Pings an IPv4 address from the client every millisecond, during a "with" block."""

    def __init__(self, network: ServiceNetwork, address: str) -> None:
        self.socket = network.open_socket(socket.AF_INET, socket.SOCK_DGRAM, socket.IPPROTO_ICMP)
        self.socket.setblocking(False)
        self.address = address
        self.replies: list[float] = []
        self.done = threading.Event()
        self.thread = threading.Thread(target=self.run, daemon=True)

    def __enter__(self) -> "Pinger":
        self.thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.done.set()
        self.thread.join()
        self.socket.close()

    def run(self) -> None:
        while not self.done.wait(0.001):
            with contextlib.suppress(OSError):
                self.socket.sendto(ECHO_REQUEST, (self.address, 0))
                while self.socket.recv(64):
                    self.replies.append(time.monotonic())

    def wait_reply(self, timeout_s: float) -> None:
        since = time.monotonic() + 0.005  # Not one that is already under way.
        Lab.wait(lambda: self.replies and self.replies[-1] > since, f"{self.address} replies",
                 timeout_s)

    def longest_gap_s(self) -> float:
        return max(after - before for before, after in itertools.pairwise(self.replies))
