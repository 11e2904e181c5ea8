# SPDX-License-Identifier: GPL-2.0-or-later
"""Booted machines with Muster's packages and fence devices, on which guide.py runs its steps.

The machines are node1 to node3 (192.0.2.1 to .3), with management controllers at .101 to .103.
The others in NUMBERS boot when a step first names them."""

import contextlib
import os
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import unittest

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [HERE, f"{HERE}/../web", f"{HERE}/../../tools/lab"]
import booted  # noqa: E402
import guide  # noqa: E402
from bmc import Bmc  # noqa: E402
from browser import Browser  # noqa: E402
from muster_lab import watchdog  # noqa: E402

NUMBERS = {"node1": 1, "node2": 2, "node3": 3, "node4": 4, "witness": 9, "worker1": 11,
           "worker2": 12, "client": 99}
INITIAL = "/var/lib/initial.crm"
# A disk that boots and halts the processor: cli, hlt, jmp to hlt.
HALT_DISK = (b"\xfa\xf4\xeb\xfd".ljust(510, b"\0") + b"\x55\xaa").ljust(1 << 20, b"\0")
# A container cannot give libvirt its own devices, cgroups and namespaces.
QEMU_CONF = "namespaces = []\ncgroup_controllers = []\nremember_owner = 0\n"


class Site(guide.Runner):
    wait_s = booted.WAIT_S
    packages: list[str]
    template: booted.Machine

    @classmethod
    def setUpClass(cls) -> None:
        cls.packages = [path for path in booted.packages_get(cls) if "-dbgsym_" not in path]
        # Installed once: it costs a machine more than the rest of most guides.
        cls.template = booted.Machine()
        cls.addClassCleanup(cls.template.end)
        cls.bare_make(cls.template)
        if not cls.template.boot():
            raise unittest.SkipTest(cls.template.excuse())
        cls.template.run("dpkg --force-unsafe-io --no-triggers -i"
                         " /root/muster_*.deb /root/muster-web_*.deb")
        os.kill(cls.template.init, signal.SIGKILL)
        cls.template.init = None
        cls.template.process.wait(timeout=booted.WAIT_S)

    @classmethod
    def bare_make(cls, machine: booted.Machine) -> None:
        machine.make()
        booted.mask_generators(machine)
        for package in cls.packages:
            shutil.copy(package, machine.path("root"))
        machine.write(booted.CONF[1:], booted.EXAMPLE)
        machine.write("etc/hosts", "127.0.0.1 localhost\n" + "".join(
            f"192.0.2.{number} {host}\n" for host, number in NUMBERS.items()))
        # The machines have no mirror; they see the packages that this one has installed.
        machine.write("etc/apt/sources.list", "")
        shutil.rmtree(machine.path("etc/apt/sources.list.d"), ignore_errors=True)
        machine.write("etc/apt/apt.conf.d/99test", 'APT::Get::Assume-Yes "1";\n')
        machine.write("usr/sbin/policy-rc.d", "#!/bin/sh\nexit 0\n")
        os.chmod(machine.path("usr/sbin/policy-rc.d"), 0o755)

    def setUp(self) -> None:
        self.network = booted.Network()
        self.addCleanup(self.network.end)
        self.shared = tempfile.mkdtemp(prefix="muster-shared.", dir="/var/tmp")
        self.addCleanup(shutil.rmtree, self.shared)
        os.chmod(self.shared, 0o755)
        self.machines: dict[str, booted.Machine] = {}
        self.controllers: dict[str, Bmc] = {}
        self.resets: list[str] = []

    def machine(self, name: str, is_installed: bool = True) -> booted.Machine:
        if name in self.machines:
            return self.machines[name]
        machine = self.machines[name] = booted.Machine()
        self.addCleanup(machine.end)
        if is_installed and not name.startswith("worker"):
            machine.make_from(self.template)
        else:
            self.bare_make(machine)
        subprocess.run(["mount", "--mkdir", "--bind", self.shared, machine.path("srv/images")],
                       check=True)
        machine.write("etc/hostname", f"{name}\n")
        self.controllers[name] = Bmc(self.network.process.pid, f"192.0.2.{100 + NUMBERS[name]}")
        self.addCleanup(self.controllers[name].end)
        self.event_boot(name)
        return machine

    def event_setup(self, kind: str, count: str = "3") -> None:
        """packages: bare machines. cluster: a cluster with fence devices.
        watchdogs: machines with Muster and a watchdog."""
        self.nodes = [f"node{number + 1}" for number in range(int(count))]
        for name in self.nodes:
            if kind == "watchdogs":
                server = self.enterContext(watchdog.listen(f"{self.shared}/watchdog.{name}"))
                threading.Thread(target=self.watchdog_serve, args=(name, server),
                                 daemon=True).start()
            self.machine(name, is_installed=kind != "packages")
        if kind == "cluster":
            self.cluster_create()
            self.machines["node1"].run(f"muster configure save {INITIAL}")

    def cluster_reset(self) -> None:
        for command in (f"muster --wait --force configure load replace {INITIAL}",
                        "muster wait --timeout 5 && muster status"):
            self.step_run(guide.Step(0, command, "node1", is_repeated=True))

    def watchdog_serve(self, name: str, server: socket.socket) -> None:
        """The thread must last, because a machine dies with the thread that booted it."""
        watchdog.become_punctual()  # A late reset fails "muster fence check --watchdog".
        with contextlib.suppress(OSError, ValueError):  # The test has closed the socket.
            while True:
                stand_in = watchdog.StandIn(server)
                stand_in.serve()
                self.resets.append(name)
                self.event_crash(name)
                stand_in.client.close()
                self.event_boot(name)

    def event_resets(self, *names: str) -> None:
        self.assertEqual(self.resets, list(names))

    def event_witness(self) -> None:
        """In place of ssh, node1 has a script that runs the command on the witness."""
        self.machine("witness", is_installed=False).run(
            "mkfifo /srv/images/ssh; systemd-run sh -c 'sh </srv/images/ssh'")
        self.machines["node1"].write(
            "usr/local/bin/ssh", '#!/bin/sh\necho "echo $(cat) | $2" >/srv/images/ssh\n')
        self.machines["node1"].run("chmod +x /usr/local/bin/ssh")

    def event_disk(self, path: str) -> None:
        with open(f"{self.shared}/disk", "wb") as disk:
            disk.write(bytes(8 << 20))
        for name in self.nodes:
            self.machines[name].run(f"mkdir -p $(dirname {path}); ln -s /srv/images/disk {path}")

    def event_hypervisors(self) -> None:
        """Puts two guest disks into /srv/images, which all machines share."""
        if not shutil.which("virt-install"):
            self.skipTest("virt-install is not installed")
        for name in self.nodes:
            self.machines[name].write("etc/libvirt/qemu.conf", QEMU_CONF)
        for name in ("vm1", "vm2"):
            with open(f"{self.shared}/{name}.img", "wb") as disk:
                disk.write(HALT_DISK)

    def event_copy(self, path: str, source: str) -> None:
        for name in set(self.nodes) - {source}:
            shutil.copy(self.machines[source].path(path), self.machines[name].path(path))

    def event_screenshot(self, host: str, name: str) -> None:
        """Logs in as the tutorial's user; GUIDE_SCREENSHOTS=1 replaces the image."""
        if not shutil.which("chromium"):
            self.skipTest("chromium is not installed")
        self.machines[host].wait("muster wait --timeout 5 && curl -sk https://127.0.0.1:7630", "the console")
        inside = ["nsenter", "-t", str(self.machines[host].init), "-n"]
        with Browser("--ignore-certificate-errors",
                     place=lambda command: ([*inside, *command], os.environ)) as browser:
            browser.look(1200, 800, is_dark=False)
            browser.open("https://127.0.0.1:7630/")
            browser.log_in("anna", "change-me")
            browser.wait_text("body", "fence-node3")
            browser.wait("!document.body.innerText.includes('Loading')")
            if os.environ.get("GUIDE_SCREENSHOTS"):
                browser.picture(f"{guide.DOC}/images/{name}.png", is_whole=False)

    def event_crash(self, name: str) -> None:
        self.controllers[name].connect(None)
        os.kill(self.machines[name].init, signal.SIGKILL)

    def event_boot(self, name: str) -> None:
        machine = self.machines[name]
        if machine.process:
            machine.process.wait(timeout=booted.WAIT_S)
            self.network.run("ip", "link", "delete", f"port{NUMBERS[name]}")
        if not machine.boot():
            self.skipTest(machine.excuse())
        self.controllers[name].connect(machine.init)
        self.network.plug(machine, NUMBERS[name])
        if os.path.exists(f"{self.shared}/watchdog.{name}"):
            machine.run(f"ln -s /srv/images/watchdog.{name} /dev/watchdog")
        machine.run("ls /etc/systemd/system/multi-user.target.wants | xargs -r systemctl start",
                    check=False)

    def execute(self, host: str, command: str) -> tuple[int, str]:
        done = subprocess.run(
            ["nsenter", "-t", str(self.machine(host).init), "-m", "-u", "-i", "-n", "-p", "--",
             "env", "-i", "HOME=/root", "LANG=C.UTF-8",
             "PATH=/usr/local/bin:/usr/sbin:/usr/bin", "bash", "-c", f"cd\n{command}"],
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
            text=True, check=False, timeout=booted.WAIT_S * 2)
        return done.returncode, done.stdout
