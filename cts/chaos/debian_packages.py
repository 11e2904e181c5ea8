#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Protects Debian's server packages on a booted pair with IPMI fencing, and disturbs them.

A package passes if "muster protect" accepts it without --force, and if after a restart, a
reinstallation on both nodes, a reboot and a power cut its client gets an answer, without any
cleanup. It fails if its unit ever has processes on both nodes, or if a restart or a reinstallation
fails. A move by those two events is printed, but is no failure.

Needs root, MUSTER_TREE and a package mirror. The packages are installed only in the containers."""

import argparse
import contextlib
import ctypes
import os
import signal
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path
from typing import Callable

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "lab"))
import booted  # noqa: E402
from bmc import Bmc  # noqa: E402
from debian_servers import SETS, Server, dhcp  # noqa: E402

LONG_S = 1200
DPKG = "DEBIAN_FRONTEND=noninteractive dpkg --force-unsafe-io --force-confold"
DEBS = "/var/cache/servers"
HOSTS = "127.0.0.1 localhost\n192.0.2.1 node1\n192.0.2.2 node2\n192.0.2.99 client\n"


def log(text: str) -> None:
    print(time.strftime("%T"), text, flush=True)


def template_make(servers: list[Server], directory: Path) -> None:
    """Leaves the overlay of a machine with the packages in 'directory'."""
    machine = booted.Machine()
    try:
        machine.make()
        booted.mask_generators(machine)
        os.unlink(machine.path("etc/systemd/system-generators/systemd-sysv-generator"))
        machine.write("usr/sbin/policy-rc.d", "#!/bin/sh\nexit 101\n")
        machine.write("etc/hostname", "node1\n")
        machine.write("etc/hosts", HOSTS)
        os.makedirs(machine.path(f"{DEBS}/partial"))
        subprocess.run(["apt-get", "install", "-qqy", "--download-only", "--reinstall", "--no-install-recommends",
                        "-oDebug::NoLocking=1", f"-oDir::Cache::archives={machine.path(DEBS)}",
                        *(name for one in servers for name in (one.package, one.also) if name)],
                       check=True, timeout=LONG_S)
        assert machine.boot(), machine.excuse()
        machine.run(f"rm -f /etc/rc?.d/S*; chmod +x /usr/sbin/policy-rc.d; {DPKG} -iE {DEBS}/*.deb ||"
                    f" {DPKG} -iE {DEBS}/*.deb", timeout=LONG_S)  # The second pass has the Pre-Depends.
        machine.run("rm /usr/sbin/policy-rc.d")
        directory.mkdir(parents=True)
        subprocess.run(["cp", "-a", f"{machine.top}/upper", directory], check=True)
    finally:
        machine.end()


def has_processes(machine: booted.Machine, server: Server) -> bool:
    unit = server.units.split()[0]
    instances = "system-" + unit.split("@")[0].replace("-", r"\x2d") + ".slice" if "@" in unit else ""
    for cgroup in machine.cgroups:
        with contextlib.suppress(OSError):
            if Path(cgroup, "payload/system.slice", instances, f"{unit}.service/cgroup.procs").read_bytes():
                return True
    return False


class Trial:
    def __init__(self, servers: list[Server], stack: contextlib.ExitStack) -> None:
        self.servers = servers
        self.protected: list[Server] = []
        self.failures: dict[str, str] = {}
        self.event = "setup"
        self.network = booted.Network()
        stack.callback(self.network.end)
        self.network.run("ip", "address", "add", "192.0.2.99/24", "dev", "ring")
        # From here on, the clients of this process can reach only the test's bridge.
        with open(f"/proc/{self.network.process.pid}/ns/net", "rb") as namespace:
            if ctypes.CDLL(None).setns(namespace.fileno(), 0):
                raise OSError("cannot enter the network of the test")
        self.machines = {number: booted.Machine() for number in (1, 2)}
        self.controllers = {number: Bmc(self.network.process.pid, f"192.0.2.10{number}") for number in (1, 2)}
        for number, machine in self.machines.items():
            stack.callback(machine.end)
            stack.callback(self.controllers[number].end)

    def fail(self, server: Server, text: str) -> None:
        if server.package not in self.failures:
            self.failures[server.package] = self.event
            log(f"FAILED {server.package}: {self.event}: {text}")

    def attempt(self, server: Server, number: int, command: str) -> bool:
        try:
            self.machines[number].run(command, timeout=LONG_S)
        except (AssertionError, subprocess.TimeoutExpired) as error:
            self.fail(server, f"node{number}: {error}")
            return False
        return True

    def address(self, server: Server) -> str:
        return f"192.0.2.{20 + self.servers.index(server)}"

    def holders(self, server: Server) -> list[int]:
        return [number for number, machine in self.machines.items() if has_processes(machine, server)]

    def watch(self) -> None:
        """Reads node1 again, because a move between two reads would look like two instances."""
        while True:
            for server in list(self.protected):
                if len(self.holders(server)) > 1 and has_processes(self.machines[1], server):
                    self.fail(server, "active on both nodes")
            time.sleep(0.1)

    def await_clients(self, servers: list[Server], address: Callable[[Server], str]) -> None:
        deadline = time.monotonic() + 2 * booted.WAIT_S
        for server in servers:
            while server.package not in self.failures:
                with contextlib.suppress(OSError):
                    if server.client(address(server), server.port) and self.holders(server):
                        break
                if time.monotonic() > deadline:
                    self.fail(server, "its client gets no answer")
                time.sleep(1)

    def settle(self, number: int) -> None:
        self.await_clients(self.protected, self.address)
        self.machines[number].wait("muster wait --timeout 20", "the cluster is idle", LONG_S)
        self.await_clients(self.protected, self.address)

    def boot(self, number: int) -> None:
        machine = self.machines[number]
        self.network.run("ip", "link", "delete", f"port{number}")
        assert machine.boot(), machine.excuse()
        self.controllers[number].connect(machine.init)
        self.network.plug(machine, number)

    def set_up(self, template: Path) -> None:
        command = "muster cluster init --name shop --yes --failover patient"  # Ten servers start at once.
        for number, machine in self.machines.items():
            subprocess.run(["cp", "-a", template / "upper", machine.top], check=True)
            machine.mount()
            assert booted.install_into(machine), "MUSTER_TREE is not set"
            for name, text in ((booted.CONF, booted.EXAMPLE), ("etc/machine-id", ""), ("etc/resolv.conf", ""),
                               ("etc/hostname", f"node{number}\n")):
                machine.write(name, text)
            self.boot(number)
            for server in self.servers:
                machine.run(f"set -e; {server.setup}")
            machine.run(f"systemctl enable {' '.join(one.units for one in self.servers)};"
                        " systemctl start --no-block multi-user.target")
            command = booted.command_in(machine.run(f"rm -f /etc/corosync/authkey; {command}"))
        for number, machine in self.machines.items():
            machine.run(f"muster configure primitive fence{number} stonith:fence_ipmilan params ip=192.0.2.10{number}"
                        f" username=fence password=secret lanplus=1 cipher=3 power_wait=0 pcmk_host_list=node{number}")
            machine.run("systemctl start multi-user.target", timeout=LONG_S)
        self.await_clients(self.servers, lambda _: "192.0.2.1")
        threading.Thread(target=self.watch, daemon=True).start()

    def protect(self) -> None:
        for server in self.servers:
            address = self.address(server)
            options = "" if server.client is dhcp else f"--ip {address} --check tcp://{address}:{server.port}"
            if self.attempt(server, 1, f"muster protect {server.units} --name {server.package} {options} --yes"):
                self.protected.append(server)

    def restart(self) -> None:
        for server in self.protected:
            for number in self.holders(server):
                self.attempt(server, number, f"systemctl restart {server.units}")

    def reinstall(self) -> None:
        for server in self.protected:
            files = " ".join(f"{DEBS}/{name}_*.deb" for name in (server.also, server.package) if name)
            for number in 2, 1:
                self.attempt(server, number, f"{DPKG} -i {files}")

    def lose_holders(self, lose: Callable[[booted.Machine], None]) -> None:
        """The node stays off until the other one serves all clients."""
        for number in sorted({number for server in self.protected for number in self.holders(server)}):
            lose(self.machines[number])
            self.controllers[number].connect(None)
            self.settle(3 - number)
            self.boot(number)
            self.machines[number].run("systemctl start multi-user.target", timeout=LONG_S)
            self.settle(number)

    def reboot(self) -> None:
        def lose(machine: booted.Machine) -> None:
            machine.run("systemctl reboot", check=False)
            machine.process.wait(timeout=LONG_S)
            assert machine.wants_reboot(), "the node was fenced during its shutdown"
        self.lose_holders(lose)

    def power_cut(self) -> None:
        def lose(machine: booted.Machine) -> None:
            os.kill(machine.init, signal.SIGKILL)
            machine.process.wait(timeout=LONG_S)
        self.lose_holders(lose)

    def run(self) -> None:
        for event in self.protect, self.restart, self.reinstall, self.reboot, self.power_cut:
            self.event = event.__name__
            log(self.event)
            before = {server: self.holders(server) for server in self.protected}
            event()
            self.settle(1)
            assert all(one.process.poll() is None for one in self.machines.values()), "a healthy node was fenced"
            log(f"moved: {' '.join(one.package for one in before if self.holders(one) != before[one]) or 'none'}")
            print(self.machines[1].run("muster status", check=False), flush=True)

    def save_journals(self, directory: Path) -> None:
        for number, machine in self.machines.items():
            with open(directory / f"node{number}.log", "wb") as file:
                subprocess.run(["journalctl", "-D", machine.path("var/log/journal")], stdout=file, check=False)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("set", choices=SETS)
    parser.add_argument("--only", nargs="+", metavar="PACKAGE", help="protect only these packages of the set")
    parser.add_argument("--cache", type=Path, help="keep the installed packages in this directory for later runs")
    parser.add_argument("--logs", type=Path, help="save the journals in this directory")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # The overlays must be unmounted.
    servers = [one for one in SETS[options.set] if not options.only or one.package in options.only]
    if options.only and len(servers) != len(options.only):
        parser.error("--only names a package that is not in the set")
    with contextlib.ExitStack() as stack:
        template = Path(options.cache or stack.enter_context(tempfile.TemporaryDirectory(dir="/var/tmp")), options.set)
        if not template.exists():
            template_make(SETS[options.set], template)
        trial = Trial(servers, stack)
        if options.logs:
            stack.callback(trial.save_journals, options.logs)
        trial.set_up(template)
        trial.run()
    log(f"{len(servers) - len(trial.failures)} of {len(servers)} passed; failed: {trial.failures or 'none'}")
    return 1 if trial.failures else 0


if __name__ == "__main__":
    sys.exit(main())
