# SPDX-License-Identifier: GPL-2.0-or-later
"""Self-fencing inside a node: its devices, and muster-guard as its unit would run it."""

from __future__ import annotations

import os
import signal
import stat
import time
from collections.abc import Callable

from muster_lab.kernel import MS_BIND, MS_NOSUID, MS_REC, mount, write_text

# What the keeper asks of a node's first process, beside the orders for musterd.
STOP_SIGNAL, START_SIGNAL = signal.SIGRTMIN, signal.SIGRTMIN + 1
# As in muster-guard.service; 127 is a missing program.
RESTART_S = 0.05
FINAL_STATUSES = (2, 3, 127)
CRASH_SIGNALS = (signal.SIGSEGV, signal.SIGBUS, signal.SIGILL, signal.SIGFPE, signal.SIGABRT)


def mount_devices(staging: str, added: dict[str, str]) -> None:
    """Give the node a /dev of its own: the machine's without any watchdog, and 'added'."""
    os.makedirs(staging, exist_ok=True)
    mount("tmpfs", staging, "tmpfs", MS_NOSUID, "mode=755")
    for entry in os.scandir("/dev"):
        if entry.name.startswith("watchdog") or entry.path in added:
            continue
        path = f"{staging}/{entry.name}"
        status = entry.stat(follow_symlinks=False)
        if entry.is_symlink():
            os.symlink(os.readlink(entry.path), path)
        elif entry.is_dir():
            os.mkdir(path)
            mount(entry.path, path, None, MS_BIND | MS_REC)
        elif stat.S_ISCHR(status.st_mode) or stat.S_ISBLK(status.st_mode):
            os.mknod(path, status.st_mode, status.st_rdev)
            os.chown(path, status.st_uid, status.st_gid)
            os.chmod(path, stat.S_IMODE(status.st_mode))
    for device, source in added.items():
        path = f"{staging}/{os.path.basename(device)}"
        write_text(path, "")
        mount(source, path, None, MS_BIND)
    mount(staging, "/dev", None, MS_BIND | MS_REC)


class GuardUnit:
    """Starts, stops and restarts muster-guard; 'launch' returns the new process."""

    def __init__(self, launch: Callable[[], int]) -> None:
        self.launch = launch
        self.pid: int | None = None
        self.is_wanted = False
        self.is_stopping = False
        self.restart_at: float | None = None

    def start(self) -> None:
        self.is_wanted = True
        self.restart_at = None
        if not self.pid:
            os.makedirs("/run/muster", 0o755, exist_ok=True)
            os.makedirs("/var/lib/muster", 0o750, exist_ok=True)
            self.pid = self.launch()

    def stop(self) -> None:
        self.is_wanted = False
        self.restart_at = None
        if self.pid and not self.is_stopping:
            self.is_stopping = True
            os.kill(self.pid, signal.SIGTERM)

    def on_exit(self, status: int) -> None:
        self.pid = None
        if os.WIFSIGNALED(status) and os.WTERMSIG(status) in CRASH_SIGNALS:
            with open("/var/log/muster-guard.log", "a", encoding="ascii") as log:
                log.write("muster-lab: muster-guard crashed: "
                          f"{signal.strsignal(os.WTERMSIG(status))}\n")
        if self.is_wanted and self.is_stopping:
            self.start()
        elif self.is_wanted and os.waitstatus_to_exitcode(status) not in FINAL_STATUSES:
            self.restart_at = time.monotonic() + RESTART_S
        self.is_stopping = False

    def restart_if_due(self) -> None:
        if self.restart_at is not None and self.restart_at <= time.monotonic():
            self.start()
