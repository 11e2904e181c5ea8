#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs every command of the guides that start with "setup vm" in QEMU guests.

Usage: [MUSTER_PACKAGES=DIR] guides.py [Guides.test_NAME]

The guests are node1 and node2, which form a cluster, and a third machine that the page names
(192.0.2.3). Each has the empty disk /dev/vdc (512 MiB). Fencing kills the guest's QEMU process.
They boot a copy of this machine, with muster and the packages that the page installs, such as
muster-drbd."""

import atexit
import contextlib
import os
import shutil
import sys

sys.dont_write_bytecode = True
HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [HERE, f"{HERE}/../lab"]
import booted
import guide
from bmc import Bmc
from guest_image import WAIT_S, Image, prepare
from guests import boot
from lab import run_tests


class Guides(guide.Runner):
    wait_s = WAIT_S
    # Polling and Python fence agents would take most of an emulated CPU.
    pause_s = 5
    fencing = guide.FENCING.replace(" op monitor interval=60s", " pcmk_status_timeout=300s")
    packages: list[str]

    @classmethod
    def setUpClass(cls) -> None:
        cls.packages = booted.packages_get(cls)

    def install(self, image: Image) -> None:
        for package in self.packages:
            shutil.copy(package, image.files.path("root"))
        names = {word for step in self.steps if step.command.startswith("apt install ")
                 for word in step.command.split()[2:]}
        image.install([*names, "kmod", "./muster_*.deb", "pacemaker-", "pacemaker-cli-utils-"])

    def event_setup(self, _kind: str) -> None:
        self.nodes = ["node1", "node2"]
        names = dict.fromkeys([*self.nodes, *(step.host for step in self.steps if step.host)])
        stack = contextlib.ExitStack()
        self.addCleanup(stack.close)
        atexit.register(stack.close)  # After Ctrl-C, unittest runs no cleanup.
        image = stack.enter_context(prepare())
        self.install(image)
        image.finish(list(names), "multi-user.target")
        image.copy_to_disk()
        self.guests = dict(zip(names, stack.enter_context(boot(image, len(names)))))
        self.controllers = {}
        for name in self.nodes:
            guest = self.guests[name]
            self.controllers[name] = Bmc(guest.pid(), f"192.0.2.{100 + guest.node}")
            stack.callback(self.controllers[name].end)
            self.controllers[name].connect(guest.pid())
        # Emulated guests are slow, and parallel probes starve Corosync.
        self.cluster_create("--failover patient", "op_defaults timeout=300s\n"
                            "rsc_defaults health-check-interval=30s health-check-timeout=60s\n"
                            "property stonith-timeout=300s node-action-limit=1\n")

    def event_disconnect(self, name: str) -> None:
        """Pulls the network cable, and waits until the cluster has powered the guest off."""
        self.guests[name].link("down")
        self.guests[name].wait_off()

    def event_crash(self, name: str) -> None:
        """Cuts the power."""
        self.controllers[name].connect(None)
        self.guests[name].kill()

    def event_boot(self, name: str) -> None:
        guest = self.guests[name]
        guest.start()
        self.controllers[name].connect(guest.pid())
        guest.wait_boot()

    def execute(self, host: str, command: str) -> tuple[int, str]:
        status, output = self.guests[host].exec(command)
        return status, f"{output}\n"


if __name__ == "__main__":
    Guides.pages_add("vm")
    run_tests()
