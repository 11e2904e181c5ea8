# SPDX-License-Identifier: GPL-2.0-or-later
"""Gives each node its own cgroups and cgroup namespace, with limits for CPU and memory.

In each hierarchy a node has the cgroup LAB/NODE, which carries the limits and is the root of
its namespace. Its processes run in LAB/NODE/system, because cgroup v2 allows no processes in a
cgroup that passes controllers on. A lab without limits also works without any cgroup.
"""

from __future__ import annotations

import contextlib
import json
import math
import os
import re
import select
import signal
import time
from typing import Any, NamedTuple

from muster_lab import kernel
from muster_lab.place import LabError, Places, worker_names

CLONE_NEWCGROUP = 0x2000000
CONTROLLERS = frozenset(("cpu", "cpuacct", "memory"))
# Of cgroup v1; container runtimes fail without them.
CONTAINER_CONTROLLERS = frozenset(("devices", "freezer", "pids"))
LEAF = "system"
MOUNT_FOLDER = "/sys/fs/cgroup"
# Short, so that a throttled node does not stall for long.
PERIOD_US = 10000
QUOTA_MIN_US = 1000
CPUS_MIN = 0.05
MEMORY_MIN_MIB = 64
REMOVE_S = 10


class Hierarchy(NamedTuple):
    """A mounted hierarchy, and the lab's place in it."""

    version: int
    controllers: frozenset[str]
    mount_point: str
    origin: str  # The cgroup of the keeper.
    top: str  # The cgroup of the lab.


def parse_limits(option: str, text: str | None, names: list[str]) -> dict[str, float]:
    """Return the limits of --cpus or --memory by node name."""
    count = len(names)
    words = text.split(",") if text is not None else ["max"]
    if len(words) not in (1, count):
        raise LabError(f'invalid value "{text}" for {option}: expected one value for all'
                       f" nodes, or {count} values separated by commas")
    pattern, least, unit = (r"\d*\.?\d+", CPUS_MIN, "cores") if option == "--cpus" \
        else (r"\d+", MEMORY_MIN_MIB, "MiB")
    for word in words:
        if word != "max" and not (re.fullmatch(pattern, word) and least <= float(word) < 1e8):
            raise LabError(f'invalid value "{word}" for {option}: expected a number of'
                           f' {unit}, at least {least}, or "max"')
    return {node: float(word) for node, word in zip(names, words * count)
            if word != "max"}


def write(folder: str, name: str, value: object) -> None:
    """Write to a file of a cgroup."""
    with open(f"{folder}/{name}", "w", encoding="ascii") as file:
        file.write(str(value))


def passed_on(folder: str) -> frozenset[str]:
    """Return the controllers that the children of a v2 cgroup get."""
    return CONTROLLERS.intersection(kernel.read_text(f"{folder}/cgroup.subtree_control").split())


def find_hierarchies(name: str, needs_controllers: bool,
                     known: frozenset[str] = CONTROLLERS) -> list[Hierarchy]:
    """Return the hierarchies of interest, with 'name' as the lab's cgroup."""
    own = dict(line.split(":", 2)[1:] for line in
               kernel.read_text("/proc/self/cgroup").splitlines())
    found = {}
    for line in kernel.read_text("/proc/self/mountinfo").splitlines():
        fields = line.split()
        root, mount_point, kind = fields[3].rstrip("/"), fields[4], fields[-3]
        controllers = known.intersection(fields[-1].split(","))
        key = next((key for key in own if controllers.intersection(key.split(","))), "")
        if not mount_point.startswith(MOUNT_FOLDER) or key not in own \
                or kind != ("cgroup" if key else "cgroup2") \
                or not f"{own[key]}/".startswith(f"{root}/"):
            continue
        origin = parent = os.path.normpath(mount_point + own[key][len(root):])
        if not key:
            # A cgroup with processes cannot pass controllers on, so limits need an ancestor.
            wanted = passed_on(mount_point) if needs_controllers else frozenset()
            while passed_on(parent) < wanted:
                parent = os.path.dirname(parent)
            controllers = passed_on(parent)
        found[key] = Hierarchy(1 if key else 2, controllers, mount_point, origin,
                               f"{parent}/{name}")
    return list(found.values())


def remove_tree(top: str, patience_s: float) -> None:
    """Remove a cgroup of the lab with all below it. Killed processes need time to exit."""
    deadline = time.monotonic() + patience_s
    while True:
        for folder, _, _ in os.walk(top, topdown=False):
            # What is left here is an nsenter that was stopped with its child.
            kernel.send_signal([int(pid) for pid in kernel.read_text(
                f"{folder}/cgroup.procs").split() if pid != "0"], signal.SIGCONT)
            with contextlib.suppress(OSError):
                os.rmdir(folder)
        if not os.path.isdir(top) or time.monotonic() >= deadline:
            return
        time.sleep(0.02)


def remove(places: Places) -> None:
    """Remove the cgroups of a lab whose nodes are off."""
    for top in json.loads(kernel.read_text(places.cgroups) or "[]"):
        remove_tree(top, REMOVE_S)


class Cgroups:
    """The cgroups of one lab."""

    def __init__(self, options: dict[str, Any], places: Places) -> None:
        self.places = places
        self.nodes = frozenset(worker_names(options))
        self.limits = {"cpu": options["cpus"], "memory": options["memory"]}
        self.has_containers = bool(options["containers"])
        self.name = f"muster-lab.{options['lab']}.{os.urandom(4).hex()}"
        self.hierarchies: list[Hierarchy] = []
        self.unthrottled: int | None = None

    def create(self) -> None:
        """In the keeper: create the lab's cgroup wherever that is permitted."""
        known = CONTROLLERS | CONTAINER_CONTROLLERS if self.has_containers else CONTROLLERS
        found = find_hierarchies(self.name, any(self.limits.values()), known)
        kernel.write_text(self.places.cgroups, json.dumps([one.top for one in found]))
        start_cleaner([one.top for one in found])
        for hierarchy in found:
            with contextlib.suppress(OSError):
                os.mkdir(hierarchy.top)
                pass_on(hierarchy, hierarchy.top)
                self.hierarchies.append(hierarchy)
        for controller, option in (("cpu", "--cpus"), ("memory", "--memory")):
            if self.limits[controller] and not any(
                    controller in one.controllers for one in self.hierarchies):
                raise LabError(f"cannot obey {option}: no writable cgroup has the {controller}"
                               " controller; omit the option, or run the lab on a host or in a"
                               " privileged container")

    def of_node(self, node: str) -> list[tuple[Hierarchy, str]]:
        """Return each hierarchy with the cgroup that 'node' has in it."""
        return [(one, f"{one.top}/{node}") for one in self.hierarchies if node in self.nodes]

    def prepare(self, node: str) -> None:
        """In the keeper: give a node that is about to boot new cgroups."""
        for hierarchy, folder in self.of_node(node):
            remove_tree(folder, 0)
            os.makedirs(f"{folder}/{LEAF}", exist_ok=True)
            cpus, mib = self.limits["cpu"].get(node), self.limits["memory"].get(node)
            if cpus and "cpu" in hierarchy.controllers:
                period_us = max(PERIOD_US, math.ceil(QUOTA_MIN_US / cpus))
                quota_us = round(cpus * period_us)
                if hierarchy.version == 1:
                    write(folder, "cpu.cfs_period_us", period_us)
                    write(folder, "cpu.cfs_quota_us", quota_us)
                else:
                    write(folder, "cpu.max", f"{quota_us} {period_us}")
            if mib and "memory" in hierarchy.controllers:
                write(folder, "memory.limit_in_bytes" if hierarchy.version == 1
                      else "memory.max", int(mib) << 20)

    def join_files(self, node: str) -> list[str]:
        """Return the files to which a process with one thread writes 0 to join a node."""
        return [f"{folder}/{LEAF}/{join_file(hierarchy)}"
                for hierarchy, folder in self.of_node(node)]

    def enter(self, node: str) -> None:
        """In a node's first process: join its cgroups and create its cgroup namespace."""
        for hierarchy, folder in self.of_node(node):
            if hierarchy.version == 1 and "cpu" in hierarchy.controllers:
                with contextlib.suppress(OSError):
                    self.unthrottled = os.open(f"{hierarchy.origin}/tasks", os.O_WRONLY)
            write(folder, join_file(hierarchy), 0)
        if self.of_node(node):
            kernel.unshare(CLONE_NEWCGROUP)
        for hierarchy, folder in self.of_node(node):
            write(f"{folder}/{LEAF}", join_file(hierarchy), 0)
            pass_on(hierarchy, folder)

    def leave_cpu_limit(self) -> None:
        """For Corosync and the guard: a real-time process is not throttled either."""
        if self.unthrottled is not None:
            with contextlib.suppress(OSError):
                os.write(self.unthrottled, b"0")

    def mount_sys(self, node: str) -> None:
        """In a node: mount /sys, in which only the node's own cgroups are visible."""
        flags = kernel.MS_NOSUID | kernel.MS_NODEV | kernel.MS_NOEXEC
        if self.has_containers:
            self.replace_sys(node, flags)
            return
        held = {hierarchy.mount_point: os.open(folder, os.O_PATH)
                for hierarchy, folder in self.of_node(node)}
        kernel.mount("sysfs", "/sys", "sysfs", flags)
        if held and MOUNT_FOLDER not in held:
            kernel.mount("tmpfs", MOUNT_FOLDER, "tmpfs", flags, "mode=755")
        for mount_point, descriptor in held.items():
            os.makedirs(mount_point, exist_ok=True)
            kernel.mount(f"/proc/self/fd/{descriptor}", mount_point, None, kernel.MS_BIND)
            os.close(descriptor)

    def replace_sys(self, node: str, flags: int) -> None:
        """Container runtimes search the mount table, so it must not list the host's cgroups."""
        hierarchies = [hierarchy for hierarchy, _ in self.of_node(node)]
        kernel.unmount("/sys")
        kernel.mount("sysfs", "/sys", "sysfs", flags)
        if all(one.mount_point != MOUNT_FOLDER for one in hierarchies):
            kernel.mount("tmpfs", MOUNT_FOLDER, "tmpfs", flags, "mode=755")
        for one in hierarchies:
            os.makedirs(one.mount_point, exist_ok=True)
            kernel.mount("cgroup", one.mount_point, "cgroup" if one.version == 1 else "cgroup2",
                         flags, ",".join(one.controllers) if one.version == 1 else None)


def join_file(hierarchy: Hierarchy) -> str:
    """Moving one thread needs no lock on all processes, and is much faster."""
    return "tasks" if hierarchy.version == 1 else "cgroup.procs"


def pass_on(hierarchy: Hierarchy, folder: str) -> None:
    """Enable the controllers for the children of a v2 cgroup."""
    if hierarchy.version == 2 and hierarchy.controllers:
        write(folder, "cgroup.subtree_control",
              " ".join(f"+{name}" for name in sorted(hierarchy.controllers)))


def start_cleaner(tops: list[str]) -> None:
    """Start a process that removes the cgroups when the caller exits, even by SIGKILL."""
    keeper = kernel.pidfd_open(os.getpid())
    if os.fork() == 0:
        try:
            kernel.set_process_name("lab:cgroups")
            kernel.close_all_but(keeper)
            os.setsid()
            select.select([keeper], [], [])
            for top in tops:
                remove_tree(top, REMOVE_S)
        finally:
            os._exit(0)
    os.close(keeper)
