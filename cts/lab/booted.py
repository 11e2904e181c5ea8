# SPDX-License-Identifier: GPL-2.0-or-later
"""Containers that boot a real systemd over a copy of this machine, and clusters of them.

    network, (one, two) = boot_cluster(2, self.addCleanup)
    one.run("muster protect nginx --ip 192.0.2.10 --stateless --yes")
    network.run("curl", "192.0.2.10")

A lab (lab.py) costs less and has no systemd. booted_site.py adds fence devices and packages."""

import contextlib
import glob
import os
import re
import shutil
import signal
import subprocess
import tempfile
import time
import unittest
from typing import Any, Callable

from lab import HERE, pause_since, place
from muster_lab.init import HOMES, NodeInit

BUILD = os.path.abspath(os.environ.get("MUSTER_BUILD", "."))
TREE = os.environ.get("MUSTER_TREE")
BOOT_S = 150
BOOTS_COUNT = 5
WAIT_S = 150
ENVIRONMENT = {"PATH": place.PATH, "HOME": "/root", "USER": "root", "LANG": "C.UTF-8"}

TARGET = """[Unit]
Requires=basic.target dbus.service
After=basic.target dbus.service
AllowIsolate=yes
"""

UNITS = {
    "test-good": "[Service]\nRestart=always\nExecStart=/bin/sleep 100000\n",
    "test-slow": "[Service]\nType=notify\nNotifyAccess=all\nExecStart=/bin/sh "
                 "-c 'sleep 1; systemd-notify --ready; exec sleep 100000'\n",
    "test-fails": "[Service]\nType=oneshot\nExecStart=/bin/false\n",
    "test-lost": "[Service]\nType=exec\nExecStart=/nowhere\nTimeoutStopSec=3600\n",
    "test-gated": "[Service]\nExecStart=/bin/sleep 100000\n"
                  "ExecStartPre=/bin/sh -c 'while [ -e /run/hold-start ]; do sleep 0.1; done'\n"
                  "ExecStop=/bin/sh -c 'while [ -e /run/hold-stop ]; do sleep 0.1; done'\n",
    "test-after": "[Unit]\nAfter=test-gated.service\n[Service]\nExecStart=/bin/sleep 100000\n",
    # Longer than the 20 s that other resources get, shorter than systemd's 90 s.
    "test-lingers": "[Service]\nExecStart=/bin/sleep 100000\n"
                    "ExecStop=/bin/sh -c 'sleep 22; touch /run/stopped-cleanly'\n",
}

COROSYNC = """totem {
 version: 2
 cluster_name: unit
 transport: knet
 crypto_cipher: none
 crypto_hash: none
}
nodelist {
 node {
  ring0_addr: 127.0.0.1
  name: solo
  nodeid: 1
 }
}
quorum {
 provider: corosync_votequorum
}
system {
 sched_rr: no
 move_to_root_cgroup: no
 allow_knet_handle_fallback: yes
}
logging {
 to_syslog: no
 to_stderr: yes
}
"""

WEB_PEM = "/etc/muster/web-self-signed.pem"
CONF = "/etc/corosync/corosync.conf"
EXAMPLE = """totem {
\tversion: 2
\tcluster_name: debian
}
nodelist {
\tnode {
\t\tname: node1
\t\tnodeid: 1
\t\tring0_addr: 127.0.0.1
\t}
}
"""


class Machine:
    """A container that boots systemd; it ends with us, whatever happens."""

    def __init__(self) -> None:
        self.top = tempfile.mkdtemp(prefix="muster-systemd.", dir="/var/tmp")
        self.root = f"{self.top}/root"
        self.process: Any = None  # systemd-nspawn, from the first boot on
        self.init: Any = None  # the PID of its systemd
        self.cgroups: list[str] = []
        self.messages = tempfile.TemporaryFile()

    def excuse(self) -> str:
        """Why it did not boot, with the last words of systemd-nspawn."""
        self.messages.seek(0)
        said = self.messages.read().decode("utf-8", "replace")
        return f"systemd does not boot in a container here: {said[-300:]}"

    def path(self, name: str) -> str:
        return f"{self.root}/{name}"

    def mount(self) -> None:
        for name in ("upper", "work", "root"):
            os.makedirs(f"{self.top}/{name}", exist_ok=True)
        subprocess.run(
            ["mount", "-t", "overlay", "overlay", "-o",
             f"lowerdir=/,upperdir={self.top}/upper,workdir={self.top}/work",
             self.root], check=True, timeout=WAIT_S)

    def make_from(self, template: "Machine") -> None:
        """With the files of a machine that is off, but not its identity or its journal."""
        subprocess.run(["cp", "-a", f"{template.top}/upper", self.top], check=True, timeout=WAIT_S)
        shutil.rmtree(f"{self.top}/upper/var/log/journal", ignore_errors=True)
        self.mount()
        self.write("etc/machine-id", "")

    def hide_host(self) -> None:
        """What users and clusters have left on this machine must not change a result."""
        upper = f"{self.top}/upper"
        os.makedirs(f"{upper}/var/lib")
        for name in HOMES:
            os.mkdir(f"{upper}/{name}", 0o700 if name == "root" else 0o755)
            os.setxattr(f"{upper}/{name}", "trusted.overlay.opaque", b"y")
        for path in filter(os.path.isdir, ("/var/lib/corosync", "/var/lib/pacemaker")):
            NodeInit.hide_files(path, upper + path)

    def make(self) -> None:
        self.hide_host()
        self.mount()
        # The services of this machine are not those of the container.
        for folder in glob.glob(self.path("etc/systemd/system/*.wants")):
            shutil.rmtree(folder)
        for name in ("var/lib/muster", "etc/muster", "usr/local/sbin",
                     "usr/local/lib/systemd"):
            shutil.rmtree(self.path(name), ignore_errors=True)
        self.write("etc/machine-id", "")
        # Or each installation of a package indexes all manual pages of this machine.
        with contextlib.suppress(FileNotFoundError):
            os.unlink(self.path("var/lib/man-db/auto-update"))
        self.write("etc/systemd/system/test.target", TARGET)
        for name, text in UNITS.items():
            self.write(f"etc/systemd/system/{name}.service", text)

    def write(self, name: str, text: str) -> None:
        path = self.path(name)
        os.makedirs(os.path.dirname(path), exist_ok=True)
        with open(path, "w", encoding="utf-8") as file:
            file.write(text)

    def boot(self) -> bool:
        """Some kernels refuse now and then to move the first process: it is
        started again when it has ended, but not when it hangs."""
        for _ in range(BOOTS_COUNT):
            if self.boot_once():
                return True
            if self.process.poll() is None:
                break
        return False

    def make_cgroups(self) -> None:
        """In a shared cgroup, one machine's systemd removes the cgroup of a unit that
        another machine is starting."""
        with open("/proc/self/cgroup", encoding="utf-8") as file:
            own = dict(line.strip().split(":", 2)[1:] for line in file)
        for mount, name in (("", ""), ("/unified", ""), ("/systemd", "name=systemd")):
            parent = f"/sys/fs/cgroup{mount}{own.get(name, '/')}"
            if os.access(f"{parent}/cgroup.procs", os.W_OK):
                self.cgroups.append(f"{parent}/{os.path.basename(self.top)}")
                os.mkdir(self.cgroups[-1])

    def enter_cgroups(self) -> None:
        for cgroup in self.cgroups:
            with open(f"{cgroup}/cgroup.procs", "w", encoding="utf-8") as file:
                file.write("0")

    def remove_cgroups(self) -> None:
        """A cgroup stays busy until its killed processes have exited."""
        end = time.monotonic() + 5
        for cgroup in self.cgroups:
            while os.path.isdir(cgroup) and time.monotonic() < end:
                try:
                    for directory, _, _ in os.walk(cgroup, topdown=False):
                        os.rmdir(directory)
                except OSError:
                    time.sleep(0.05)
        self.cgroups = []

    def boot_once(self) -> bool:
        self.remove_cgroups()
        self.make_cgroups()
        self.process = subprocess.Popen(
            ["setpriv", "--pdeathsig", "KILL", "--", "systemd-nspawn",
             f"--directory={self.root}", "--boot", "--register=no",
             "--keep-unit", "--private-network", "--kill-signal=SIGKILL",
             f"--machine={re.sub('[._]', 'x', os.path.basename(self.top))}",
             "--console=pipe", "--link-journal=no", "systemd.unit=test.target"],
            stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL,
            stderr=self.messages, preexec_fn=self.enter_cgroups)
        end = time.monotonic() + BOOT_S
        while time.monotonic() < end and self.process.poll() is None:
            self.init = child_of(self.process.pid)
            if self.init and self.run("systemctl is-active test.target",
                                      check=False) == "active":
                return True
            time.sleep(0.2)
        return False

    def wants_reboot(self) -> bool:
        """With --keep-unit, systemd-nspawn leaves the next boot to its caller."""
        return self.process.poll() == 133

    def run(self, command: str, check: bool = True, timeout: float = WAIT_S) -> str:
        done = subprocess.run(
            ["nsenter", "-t", str(self.init), "-m", "-u", "-i", "-n", "-p",
             "--", "sh", "-c", command], capture_output=True, text=True,
            check=False, timeout=timeout, env=ENVIRONMENT)
        if check and done.returncode:
            raise AssertionError(f"{command}: {done.stdout}{done.stderr}")
        return done.stdout.strip()

    def wait(self, command: str, text: str, seconds: float = WAIT_S) -> str:
        begun = time.monotonic()
        while time.monotonic() < begun + seconds:
            try:
                return self.run(command)
            except AssertionError:
                time.sleep(pause_since(begun))
        raise AssertionError(f"{text}: not within {seconds} s")

    def end(self) -> None:
        # After a crash, the PID can belong to another process.
        if self.init and self.process.poll() is None:
            try:
                os.kill(self.init, signal.SIGKILL)
            except ProcessLookupError:
                pass
        if self.process:
            self.process.kill()
            self.process.wait(timeout=WAIT_S)
        subprocess.run(["umount", "-l", self.root], check=False,
                       stderr=subprocess.DEVNULL, timeout=WAIT_S)
        self.remove_cgroups()
        shutil.rmtree(self.top, ignore_errors=True)
        self.messages.close()


def child_of(pid: int) -> int | None:
    """The first process in the container, or None."""
    try:
        with open(f"/proc/{pid}/task/{pid}/children", encoding="ascii") as file:
            children = file.read().split()
    except OSError:
        return None
    for child in children:
        try:
            with open(f"/proc/{child}/comm", encoding="ascii") as file:
                if file.read().strip() == "systemd":
                    return int(child)
        except OSError:
            pass
    return None


def install_into(machine: Machine) -> bool:
    tree = TREE
    if not tree and os.path.exists(f"{BUILD}/daemon/musterd"):
        tree = f"{machine.top}/tree"
        subprocess.run(["make", "-C", BUILD, "install", f"DESTDIR={tree}"],
                       check=True, capture_output=True, timeout=300)
    if not tree:
        return False
    subprocess.run(["cp", "-a", "--keep-directory-symlink", f"{tree}/.",
                    machine.root], check=False, stderr=subprocess.PIPE,
                   timeout=WAIT_S)
    if not os.path.exists(machine.path("usr/sbin/musterd")):
        shutil.copytree(tree, machine.root, dirs_exist_ok=True,
                        symlinks=True)
    machine.write("etc/corosync/corosync.conf", COROSYNC)
    return True


def first_cluster() -> str:
    """corosync.conf as muster-setup(7) gives it, for its first node alone."""
    with open(f"{HERE}/../../man/muster-setup.7", encoding="utf-8") as page:
        text = re.findall(r"^totem \{.*?^\.Ed", page.read(), re.M | re.S)[0][:-3]
    text = re.sub(r" +node \{[^}]*nodeid: [23][^}]*\}\n", "", text)
    return text.replace("192.0.2.1", "127.0.0.1") + \
        "system {\n    sched_rr: no\n    move_to_root_cgroup: no\n" \
        "    allow_knet_handle_fallback: yes\n}\n"


def packages_get(test_class: type[unittest.TestCase]) -> list[str]:
    """The packages in MUSTER_PACKAGES, or new ones that last as long as the class."""
    packages = glob.glob(f"{os.environ.get('MUSTER_PACKAGES')}/*.deb")
    if packages:
        return packages
    if not shutil.which("dh"):
        raise unittest.SkipTest("debhelper is not installed")
    folder = tempfile.mkdtemp(prefix="muster-packages.")
    test_class.addClassCleanup(shutil.rmtree, folder)
    done = subprocess.run([f"{HERE}/../deb", folder], capture_output=True, text=True, check=False)
    if done.returncode:
        raise AssertionError(done.stdout + done.stderr)
    return glob.glob(f"{folder}/*.deb")


def mask_generators(machine: Machine) -> None:
    """systemd's own generators have nothing to do in a container, but cost as much as the rest
    of each daemon-reload. test_package.py keeps them. An empty file masks a generator."""
    for name in os.listdir(machine.path("usr/lib/systemd/system-generators")):
        if name.startswith("systemd-"):
            machine.write(f"etc/systemd/system-generators/{name}", "")


class Network:
    """What the machines are plugged into: a bridge of its own.

    Without a fixed address, a bridge takes that of a port and changes it when that machine
    crashes. The others then cannot reach a BMC until their ARP entries expire."""

    def __init__(self) -> None:
        self.process = subprocess.Popen(
            ["setpriv", "--pdeathsig", "KILL", "--", "unshare", "-n", "sh", "-c",
             "ip link add ring address 02:00:00:00:00:fe type bridge && ip link set ring up"
             " && echo && exec cat"],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        assert self.process.stdout
        self.process.stdout.readline()

    def plug(self, machine: Machine, number: int) -> None:
        subprocess.run(
            ["nsenter", "-t", str(self.process.pid), "-n", "sh", "-ec",
             f"ip link add port{number} type veth peer name eth0 netns {machine.init}"
             f"; ip link set port{number} master ring up"], check=True)
        machine.run(f"ip address add 192.0.2.{number}/24 dev eth0"
                    " && ip link set lo up && ip link set eth0 up")

    def run(self, *command: str, **options: Any) -> subprocess.CompletedProcess[str]:
        """A command on a machine that is in the network, and in no cluster."""
        return subprocess.run(["nsenter", "-t", str(self.process.pid), "-n", *command],
                              check=False, capture_output=True, text=True, timeout=60,
                              **options)

    def end(self) -> None:
        self.process.kill()
        self.process.communicate()


def command_in(text: str) -> str:
    """What a command says is to be said on the next machine."""
    return re.findall(r"muster cluster join [\d.]+ \S+", text)[0]


def boot_cluster(count: int, add_cleanup: Callable[[Callable[[], None]], object],
                 files: dict[str, str] | None = None) -> tuple[Network, list[Machine]]:
    """Returns the network and the machines node1... (192.0.2.1...) of a cluster without fencing."""
    network = Network()
    add_cleanup(network.end)
    machines = []
    command = "muster cluster init --name web --yes"
    for number in range(1, count + 1):
        machine = Machine()
        add_cleanup(machine.end)
        machine.make()
        mask_generators(machine)
        if not install_into(machine):
            raise unittest.SkipTest("musterd is not built")
        machine.write(CONF[1:], EXAMPLE)
        machine.write("etc/hostname", f"node{number}\n")
        machine.write("var/www/html/index.html", f"node{number}\n")
        for name, text in (files or {}).items():
            machine.write(name, text)
        if not machine.boot():
            raise unittest.SkipTest(machine.excuse())
        network.plug(machine, number)
        command = command_in(machine.run(f"rm -f /etc/corosync/authkey; {command}"))
        machines.append(machine)
    network.run("ip", "address", "add", "192.0.2.99/24", "dev", "ring")
    return network, machines
