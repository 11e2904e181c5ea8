# SPDX-License-Identifier: GPL-2.0-or-later
"""One side of the comparison: booted machines on a switch of their own, with clients.

Both sides use the same addresses. A machine has one interface, which systemd-networkd configures,
and an ext4 disk for state and logs. It boots whenever it has power."""

import contextlib
import ctypes
import json
import os
import signal
import socket
import struct
import subprocess
import threading
import time
import uuid
from pathlib import Path
from typing import Any, Callable, Iterator

import booted
from muster_lab import watchdog
from twin_clients import Clients
from twin_services import BACKEND, DATABASE, Service

PLAIN, PAIR, TRIO = "plain", "pair", "trio"
SIZES = {PLAIN: 1, PAIR: 2, TRIO: 3}
ON_DISK = "var/lib/muster var/lib/corosync var/lib/postgresql var/log/nginx"
CALM_S = 3
CLONE_NEWNS = 0x20000


def wait_until(condition: Callable[[], object], seconds: float) -> bool:
    end = time.monotonic() + seconds
    while not condition():
        if time.monotonic() >= end:
            return False
        time.sleep(0.1)
    return True


def read_text(path: str) -> str:
    try:
        with open(path, "rb", buffering=0) as file:
            return file.readall().decode()
    except OSError:
        return ""


@contextlib.contextmanager
def isolate_from_host() -> Iterator[None]:
    """Gives this process private mounts and, with cgroup v1, precedence over other work.

    A nice value would not do, because each unit gets an autogroup of its own."""
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNS):
        raise OSError(ctypes.get_errno(), "cannot create a mount namespace")
    # Shared again among our children, or their namespaces would keep an unmounted disk in use.
    subprocess.run(["mount", "--make-rprivate", "--make-rshared", "/"], check=True)
    with contextlib.ExitStack() as stack:
        for line in read_text("/proc/self/cgroup").splitlines():
            _, controllers, path = line.split(":", 2)
            parent = Path(f"/sys/fs/cgroup/cpu{path}")
            if "cpu" in controllers.split(",") and os.access(parent, os.W_OK):
                group = parent / f"muster-twin.{os.getpid()}"
                group.mkdir()
                stack.callback(group.rmdir)
                stack.callback(wait_until, lambda: not (group / "tasks").read_text(), 10)
                (group / "cpu.shares").write_text("20000")
                (group / "cgroup.procs").write_text("0")
                stack.callback((parent / "cgroup.procs").write_text, "0")
        yield


class Node(booted.Machine):
    def __init__(self, side: "Side", number: int) -> None:
        super().__init__()
        self.side = side
        self.number = number
        self.name = f"node{number}"
        self.has_power = True
        self.is_up = self.is_paused = self.is_ending = False
        self.port_state = "master ring up"
        self.stand_in: watchdog.StandIn | None = None
        self.supervisor = threading.Thread(target=self.supervise, daemon=True)

    def run_outside(self, script: str, check: bool = True) -> None:
        subprocess.run(["sh", "-ec", script], cwd=self.top, env=booted.ENVIRONMENT, check=check,
                       stderr=None if check else subprocess.DEVNULL, timeout=booted.WAIT_S)

    def install(self) -> None:
        self.make()
        booted.mask_generators(self)
        addresses = [f"192.0.2.{self.number}"]
        if self.side.shape == PLAIN:
            addresses += [service.address for service in self.side.services]
        elif not booted.install_into(self):
            raise AssertionError("Muster is not built; set MUSTER_TREE")
        files = {
            booted.CONF[1:]: booted.EXAMPLE, "etc/hostname": self.name, "etc/machine-id": f"{uuid.uuid4().hex}\n",
            "etc/systemd/system/console-getty.service": "", "etc/systemd/system/systemd-logind.service": "",
            "etc/systemd/network/eth0.network": "[Match]\nName=eth0\n[Network]\nLinkLocalAddressing=no\n"
                                                + "".join(f"Address={one}/24\n" for one in addresses)}
        for service in self.side.services:
            files |= service.files
            files[f"etc/systemd/system/{service.unit}.service.d/override.conf"] = "[Service]\nRestart=on-failure\n"
        for name, text in files.items():
            self.write(name, text)
        # The disk is in memory, so that the host's own writes do not slow it down.
        self.run_outside("rm -rf root/usr/sbin/policy-rc.d root/etc/corosync/authkey root/etc/postgresql/*;"
                         "mount --mkdir -t tmpfs twin root/hardware;"
                         "mkfs.ext4 -q -m 0 -J size=4 -N 4096 root/hardware/disk 2G >/dev/null")
        self.supervisor.start()

    def supervise(self) -> None:
        """The thread must last, because a machine dies with the thread that booted it."""
        while not self.is_ending:
            if not wait_until(lambda: self.has_power, 0.5):
                continue
            self.run_outside(f"mount --mkdir -o loop root/hardware/disk root/disk; for path in {ON_DISK}; do"
                             " mkdir -p root/disk/$path; mount --mkdir --bind root/disk/$path root/$path; done")
            with watchdog.listen(self.path("hardware/watchdog")) as server:
                self.stand_in = watchdog.StandIn(server)
                threading.Thread(target=self.serve_watchdog, args=(self.stand_in,), daemon=True).start()
                self.start()
                self.process.wait()
                self.is_up = False
                self.stand_in = None
            self.side.network.run("ip", "link", "delete", f"port{self.number}")
            self.run_outside(f"cd root; umount -l {ON_DISK} disk")

    def start(self) -> None:
        if not self.boot():
            raise AssertionError(self.excuse())
        # The MAC address outlasts a reboot. If both ends had one index, the carrier would be reported late.
        self.side.switch(f"ip link add port{self.number} index {1000 + self.number} type veth peer eth0"
                         f" address 02:00:00:00:00:0{self.number} netns {self.init}")
        self.set_port(self.port_state)
        self.run("ln -s /hardware/watchdog /dev/watchdog && systemctl start systemd-networkd"
                 " && systemctl start --no-block multi-user.target")
        self.is_up = True
        if not self.has_power:
            self.kill()

    def serve_watchdog(self, stand_in: watchdog.StandIn) -> None:
        watchdog.become_punctual()
        with contextlib.suppress(OSError, ValueError):  # That boot has ended.
            stand_in.serve()
            if stand_in is self.stand_in and self.is_up:
                self.side.resets.append(self.name)
                self.kill()
        if stand_in.client:
            stand_in.client.close()

    def kill(self) -> None:
        if self.is_up:
            self.is_up = False
            with contextlib.suppress(ProcessLookupError):
                os.kill(self.init, signal.SIGKILL)
            # A process that waits for a frozen disk cannot exit.
            self.run_outside("mountpoint -q root/disk; fsfreeze -u root/disk", check=False)

    def set_power(self, is_on: bool) -> None:
        self.has_power = is_on
        if not is_on:
            self.kill()

    def set_port(self, state: str) -> None:
        """The state outlasts a reboot."""
        self.port_state = state
        self.side.network.run("ip", "link", "set", f"port{self.number}", *state.split())

    def set_paused(self, is_paused: bool) -> None:
        """As a hypervisor does it: the watchdog and the kernel's networking pause too."""
        if not is_paused:
            self.set_port("master ring up")
        if self.stand_in:
            self.stand_in.obey(watchdog.PAUSE if is_paused else watchdog.RESUME)
        Path(self.cgroups[0], "cgroup.freeze").write_text(str(int(is_paused)))
        self.is_paused = is_paused
        if is_paused:
            self.set_port("nomaster up")

    def list_running(self) -> set[str]:
        """The units that have a process and the service addresses, according to the kernel."""
        cgroups = self.cgroups
        if not self.is_up or self.is_paused or not cgroups:
            return set()
        routes = read_text(f"/proc/{self.init}/net/fib_trie")
        return {one.address for one in self.side.services if f" {one.address}\n" in routes} | {
            one.unit for one in self.side.services
            if (self.has_primary() if one.unit == DATABASE
                else read_text(f"{cgroups[-1]}/payload/system.slice/{one.unit}.service/cgroup.procs"))}

    def list_database_processes(self) -> list[str]:
        """The command lines of the children of the PostgreSQL server."""
        root = f"/proc/{self.init}/root"
        pid = read_text(f"{root}/run/postgresql/.s.PGSQL.5432.lock").partition("\n")[0]
        return [read_text(f"{root}/proc/{child}/cmdline")
                for child in read_text(f"{root}/proc/{pid}/task/{pid}/children").split()]

    def has_primary(self) -> bool:
        """A standby has no WAL writer."""
        return any("walwriter" in one for one in self.list_database_processes())

    def request_status(self) -> dict[str, Any]:
        """The result is empty if the daemon does not answer. The command would cost far more CPU time."""
        request = b'{"request": "status"}'
        with contextlib.suppress(OSError, ValueError, struct.error), socket.socket(socket.AF_UNIX) as daemon:
            daemon.settimeout(1)
            daemon.connect(f"/proc/{self.init}/root/run/muster/musterd.sock")
            daemon.sendall(struct.pack("<4sII", b"MUS1", 1, len(request)) + request)
            with daemon.makefile("rb") as stream:
                return json.loads(stream.read(struct.unpack("<8xI", stream.read(12))[0])).get("result", {})
        return {}

    def end(self) -> None:
        self.is_ending = True
        self.set_power(False)
        if self.supervisor.is_alive():
            self.supervisor.join(booted.BOOT_S)
        super().end()


class Side:
    def __init__(self, shape: str, services: list[Service], stack: contextlib.ExitStack) -> None:
        self.shape = shape
        self.services = services
        self.resets: list[str] = []
        self.targets: list[Node] = []  # The nodes that the current event hits.
        self.status: dict[str, Any] = {}
        self.network = booted.Network()
        stack.callback(self.network.end)
        # With a spare port, the clients keep their carrier while every machine is off.
        self.switch(f"ip address add {BACKEND[0]}/24 dev ring; ip link set lo up;"
                    "ip link add spare master ring up type veth peer other; ip link set other up")
        self.nodes = [Node(self, number + 1) for number in range(SIZES[shape])]
        for node in self.nodes:
            stack.callback(node.end)
        self.clients = Clients(self.network.process.pid, services, self.observe)
        self.clients.start()
        stack.callback(self.clients.stop)

    def switch(self, script: str) -> None:
        done = self.network.run("sh", "-ec", script, env=booted.ENVIRONMENT)
        if done.returncode:
            raise AssertionError(f"{script}: {done.stderr}")

    def set_up(self) -> None:
        for node in self.nodes:
            node.install()
        if not wait_until(lambda: all(node.is_up for node in self.nodes), booted.BOOT_S):
            raise AssertionError(self.nodes[0].excuse())
        for node in self.nodes:
            node.run("chown postgres: /var/lib/postgresql")
        for one in self.services:
            self.nodes[0].run(f"set -e; {one.setup}")
        self.nodes[0].run("systemctl enable --now " + " ".join(one.unit for one in self.services))
        if self.shape != PLAIN:
            self.protect()
            threading.Thread(target=self.poll_status, daemon=True).start()
        if not self.settle(booted.WAIT_S):
            raise AssertionError(f"the new {self.shape} does not settle: {self.clients.samples[-1:]} {self.problems()}")

    def protect(self) -> None:
        command = "muster cluster init --name twin --yes" + " --self-fencing" * (self.shape == TRIO)
        for node in self.nodes:
            command = booted.command_in(node.run(command))
        for one in self.services:
            self.nodes[0].wait(f"ss -Hlnt sport = {one.port} | grep -q .", f"{one.unit} listens")
            if one.unit == DATABASE:
                self.nodes[0].run(f"muster protect postgresql --ip {one.address} --yes")
                continue
            self.nodes[0].run(f"muster protect {one.unit} --ip {one.address} --yes"
                              f" --check http://{one.address}:{one.port}{one.paths[0]}"
                              + " --stateless" * (self.shape == PAIR))

    def poll_status(self) -> None:
        """Prefers a node that the event has not hit."""
        while not self.clients.is_stopping:
            nodes = sorted(self.nodes, key=lambda node: node in self.targets)
            self.status = next(filter(None, (node.request_status() for node in nodes if node.is_up)), {})
            time.sleep(0.5)

    def problems(self) -> list[str]:
        return [f"{one.get('what', '')}: {one['text']}" for one in self.status.get("problems", [])]

    def list_duplicates(self) -> frozenset[str]:
        names = [name for node in self.nodes for name in node.list_running()]
        return frozenset(name for name in names if names.count(name) > 1)

    def observe(self) -> tuple[str, frozenset[str]]:
        if self.shape == PLAIN:
            return "healthy", frozenset()
        # The nodes are read one after another, so a move can look like a duplicate once.
        twice = self.list_duplicates()
        return self.status.get("health", "unknown"), twice and twice & self.list_duplicates()

    def find_holder(self, unit: str) -> Node:
        for node in self.nodes:
            if unit in node.list_running():
                return node
        raise AssertionError(f"{unit} runs on no node")

    def is_redundant(self) -> bool:
        """The status is healthy even if a failure still bans the only standby."""
        status = self.status
        return bool(status and status["cluster"]["tolerates"]
                    and all(node["state"] == "online" for node in status["nodes"]))

    def is_calm(self, since: float) -> bool:
        samples = self.clients.samples
        if all(node.is_up for node in self.nodes):
            for one in reversed(samples):
                if one.at < since or one.failed or one.twice or one.health != "healthy":
                    break
                if samples[-1].at - one.at >= CALM_S:
                    return self.shape == PLAIN or self.is_redundant()
        return False

    def settle(self, seconds: float) -> bool:
        since = time.monotonic()
        return wait_until(lambda: self.is_calm(since), seconds + CALM_S)

    def repair(self) -> bool:
        """Does what an administrator would try, so that one violation does not cause the next."""
        for node in self.nodes:
            node.run("systemctl start musterd", check=False)
        self.nodes[0].run("muster resource cleanup; muster resource refresh", check=False)
        return self.settle(25)
