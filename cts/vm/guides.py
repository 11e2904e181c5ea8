#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs every command of the guides that start with "setup vm" in QEMU guests.

Usage: vm_guides.py VMLAB_DIRECTORY [Guides.test_NAME]

The guests are node1 and node2, which form a cluster, and a third machine that the page names
(192.0.2.3). Each has the empty disk /dev/vdc. Fencing kills the guest's QEMU process.
They boot a copy of this machine, with the packages that the page installs."""

import importlib
import os
import re
import select
import shutil
import subprocess
import sys
import tempfile
from typing import Any

sys.dont_write_bytecode = True
HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, HERE)
import guide  # noqa: E402
import test_package  # noqa: E402
import test_systemd  # noqa: E402
from bmc import Bmc  # noqa: E402
from lab import run_tests  # noqa: E402

WAIT_S = 600
# vmlab's protocol: one command per line in base64, answered by its output and "@@ STATUS".
SHELL = """exec </dev/ttyS1 >/dev/ttyS1 2>&1
stty raw -echo
echo "vmlab: ready" >/dev/console
while read -r line; do
    echo "$line" | base64 -d >/run/command
    bash /run/command </dev/null >/run/output 2>&1
    status=$?
    cat /run/output
    printf '\\n@@ %s\\n' "$status"
done
"""
SHELL_UNIT = """[Unit]
After=multi-user.target
[Service]
Environment=HOME=/root LANG=C.UTF-8
WorkingDirectory=/root
ExecStart=/bin/sh /usr/local/lib/test-shell
[Install]
WantedBy=multi-user.target
"""
INSTALL = """set -e
printf '#!/bin/sh\\nexit 101\\n' >/usr/sbin/policy-rc.d
chmod +x /usr/sbin/policy-rc.d
mkdir -p /run/lock
cd /root
rm -f /var/lib/man-db/auto-update
DEBIAN_FRONTEND=noninteractive apt-get -qq -y -o Dpkg::Use-Pty=0 -o Dpkg::Options::=--force-unsafe-io \\
    install --no-install-recommends $* kmod ./muster_*.deb \\
    pacemaker- pacemaker-cli-utils-
rm -rf /usr/sbin/policy-rc.d /etc/apt/sources.list* /var/lib/apt/lists/* /.dockerenv
echo 'APT::Get::Assume-Yes "1";' >/etc/apt/apt.conf.d/99test
: >/etc/fstab
: >/etc/resolv.conf
# Emulation is slow: start little, and wait long.
rm -rf /etc/systemd/system/*.wants /var/log/journal \\
    /lib/systemd/system/multi-user.target.wants /lib/systemd/system/timers.target.wants
find /lib/systemd/system-generators ! -type d ! -name rpc-pipefs-generator -delete
find /lib/systemd/system/sysinit.target.wants -type l ! -name '*journald*' ! -name '*tmpfiles*' \\
    -delete
echo DefaultTimeoutStartSec=600 >>/etc/systemd/system.conf
systemctl enable test-shell
systemctl set-default multi-user.target
"""
vmlab: Any = None


def vmlab_load(path: str, directory: str) -> None:
    """Imports vmlab, and gives its guests our first process and a root disk."""
    global vmlab
    os.environ["VMLAB_DIR"] = directory
    sys.path.insert(0, path)
    vmlab = importlib.import_module("vmlab")
    vmlab.PACKAGES = ["linux-image-amd64", "busybox-static", "kmod"]
    vmlab.BOOT_MODULES += ["crc32c_generic", "ext4"]
    vmlab.HERE = directory
    shutil.copy(f"{HERE}/vm_init", f"{directory}/init")
    disk = vmlab.disk
    vmlab.disk = lambda name, megabytes: disk(name, megabytes) + (
        disk(f"{name}-root", 512) if re.fullmatch(r"n\d", name) else [])


class Guides(guide.Runner):
    wait_s = WAIT_S
    # Polling and Python fence agents would take most of an emulated CPU.
    pause_s = 5
    fencing = guide.FENCING.replace(" op monitor interval=60s", "")
    packages: list[str]

    @classmethod
    def setUpClass(cls) -> None:
        cls.packages = test_package.packages_get(cls)
        vmlab.prepare()

    def image_make(self) -> None:
        image = test_systemd.Machine()
        self.addCleanup(image.end)
        image.make()
        for package in self.packages:
            shutil.copy(package, image.path("root"))
        image.write("usr/local/lib/test-shell", SHELL)
        image.write("etc/systemd/system/test-shell.service", SHELL_UNIT)
        names = {word for step in self.steps if step.command.startswith("apt install ")
                 for word in step.command.split()[2:]}
        done = subprocess.run(
            ["systemd-nspawn", "-q", "--register=no", "--keep-unit", "--pipe", "-D", image.root,
             f"--machine=guides{os.getpid()}", "sh", "-c", INSTALL, "sh", *names],
            stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False, timeout=WAIT_S)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        image.write("etc/hosts", "127.0.0.1 localhost\n" + "".join(
            f"192.0.2.{guest.node} {name}\n" for name, guest in self.guests.items()))
        os.makedirs(f"{vmlab.LAYER}/image", exist_ok=True)
        vmlab.run("mount", "--bind", image.root, f"{vmlab.LAYER}/image")
        self.addCleanup(vmlab.run, "umount", "--lazy", f"{vmlab.LAYER}/image")

    def event_setup(self, _kind: str) -> None:
        self.nodes = ["node1", "node2"]
        names = dict.fromkeys([*self.nodes, *(step.host for step in self.steps if step.host)])
        self.guests = {name: vmlab.Guest(number) for number, name in enumerate(names, 1)}
        self.image_make()
        self.addCleanup(vmlab.down)
        for guest in self.guests.values():
            vmlab.run("mkfs.ext4", "-qF", f"{guest.base}-root.raw", "512M")
            vmlab.run("truncate", "-s", "0", f"{guest.base}.raw")
            guest.start()
        vmlab.ip("link", "property", "add", "dev", "switch", "altname", "ring")
        self.controllers = {}
        for name in self.nodes:
            guest = self.guests[name]
            self.controllers[name] = Bmc(guest.pid(), f"192.0.2.{100 + guest.node}")
            self.addCleanup(self.controllers[name].end)
            self.controllers[name].connect(guest.pid())
        for guest in self.guests.values():
            guest.wait_boot(seconds=WAIT_S)
        # Emulated guests are slow, and parallel probes starve Corosync.
        self.cluster_create("--failover patient", "op_defaults timeout=300s\n"
                            "property stonith-timeout=300s node-action-limit=1\n")

    def event_disconnect(self, name: str) -> None:
        """Pulls the network cable, and waits until the cluster has powered the guest off."""
        process = os.pidfd_open(self.guests[name].pid())
        self.addCleanup(os.close, process)
        self.guests[name].link("down")
        self.assertTrue(select.select([process], [], [], WAIT_S)[0], f"{name} is not fenced")

    def event_boot(self, name: str) -> None:
        guest = self.guests[name]
        vmlab.ip("link", "delete", f"tap{guest.node}")
        guest.start()
        self.controllers[name].connect(guest.pid())
        guest.wait_boot(seconds=WAIT_S)

    def execute(self, host: str, command: str) -> tuple[int, str]:
        status, output = self.guests[host].exec(command, WAIT_S)
        return status, f"{output}\n"


if __name__ == "__main__":
    if len(sys.argv) < 2 or not os.path.exists(f"{sys.argv[1]}/vmlab.py"):
        sys.exit(__doc__)
    with tempfile.TemporaryDirectory(prefix="muster-vm.", dir="/var/tmp") as work:
        vmlab_load(sys.argv.pop(1), work)
        Guides.pages_add("vm")
        run_tests()
