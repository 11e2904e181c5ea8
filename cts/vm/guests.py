# SPDX-License-Identifier: GPL-2.0-or-later
"""Emulated QEMU guests, for what namespaces cannot test: watchdogs, disks and kernel modules.

Guest N has the address 192.0.2.N on a bridge without an uplink, an i6300esb and an iTCO watchdog,
the shared disks vda and vdb, and its own empty disk vdc. Its files survive a reset. If
MUSTER_LAB_LOGS names a directory, the output of the consoles is saved there.
"""

import base64
import contextlib
import json
import os
import select
import shutil
import signal
import socket
import tempfile
import time
from pathlib import Path
from typing import Callable, Iterator, Optional, Sequence, TextIO

from guest_image import READY, WAIT_S, Image, run_on_host

NAMESPACE = f"muster-vm-{os.getpid()}"
BRIDGE = "ring"  # The interface that cts/lab/bmc.py expects.
# With random addresses, QEMU would translate a program again each time that it runs.
# The other options omit self-tests, hardening and tracing, which are slow in emulation.
KERNEL_OPTIONS = ("console=ttyS0 quiet norandmaps mitigations=off cryptomgr.notests init_on_alloc=0 audit=0"
                  " no_timer_check tsc=reliable nowatchdog rodata=off lsm=capability noreplace-smp"
                  " preempt=none transparent_hugepage=never psi=0 hardened_usercopy=off SYSTEMD_BUS_TIMEOUT=600"
                  " initcall_blacklist=tracer_init_tracefs,trace_eval_init,ftrace_check_for_weak_functions,"
                  "init_kprobe_trace,load_system_certificate_list,init_ima,i8042_init,slab_sysfs_init")


def ip(*arguments: str) -> None:
    run_on_host("ip", "-n", NAMESPACE, *arguments)


def make_disk(path: Path, megabytes: int) -> list[str]:
    with path.open("ab") as file:
        file.truncate(megabytes << 20)
    return ["-drive", f"if=none,id={path.name},format=raw,file={path},file.locking=off,cache=unsafe",
            "-device", f"virtio-blk-pci,drive={path.name},share-rw=on"]


class Guest:
    memory_mb = 768

    def __init__(self, node: int, image: Image, directory: Path, options: Sequence[str]) -> None:
        self.node = node
        self.base = directory / f"n{node}"
        self.pidfd: Optional[int] = None
        self.options = [*options, "-kernel", image.unpacked / "boot/vmlinux",
                        "-initrd", image.directory / "initramfs.cpio"]
        self.options += [*make_disk(directory / "sbd", 8), *make_disk(directory / "shared", 256),
                         *self.make_data_disk(), *make_disk(directory / f"n{node}-root", 2048)]
        for tag, path in ("image", image.files.root), ("modules", image.unpacked / "usr/lib/modules"):
            self.options += ["-virtfs",
                             f"local,path={path},mount_tag={tag},security_model=none,readonly=on,multidevs=remap"]
        run_on_host("mkfs.ext4", "-qF", "-E", "lazy_itable_init=0", "-d", image.local, f"{self.base}-root")
        ip("tuntap", "add", f"tap{node}", "mode", "tap")

    def make_data_disk(self) -> list[str]:
        return make_disk(Path(f"{self.base}-data"), 512)

    def start(self) -> None:
        self.kill()
        self.link("up")
        run_on_host("ip", "netns", "exec", NAMESPACE, "env", "GLIBC_TUNABLES=glibc.malloc.hugetlb=1",
                    "qemu-system-x86_64", "-machine", "q35", "-accel", "tcg",
                    "-m", str(self.memory_mb), "-nodefaults", "-display", "none",
                    "-append", f"{KERNEL_OPTIONS} guest_number={self.node}",
                    "-serial", f"file:{self.base}.console",
                    "-serial", f"unix:{self.base}.shell,server=on,wait=off",
                    "-qmp", f"unix:{self.base}.qmp,server=on,wait=off",
                    "-qmp", f"unix:{self.base}.events,server=on,wait=off",
                    "-device", "i6300esb", "-action", "watchdog=reset",
                    "-netdev", f"tap,id=net,ifname=tap{self.node},script=no,downscript=no",
                    "-device", f"virtio-net-pci,netdev=net,romfile=,mac=52:54:00:00:00:{self.node:02x}",
                    *self.options, "-daemonize", "-pidfile", f"{self.base}.pid")
        self.pidfd = os.pidfd_open(self.pid())

    def wait_off(self) -> None:
        if self.pidfd is not None and not select.select([self.pidfd], [], [], WAIT_S)[0]:
            raise TimeoutError(f"guest {self.node} was not powered off within {WAIT_S} s")

    def kill(self) -> None:
        if self.pidfd is None:
            return
        with contextlib.suppress(ProcessLookupError):
            signal.pidfd_send_signal(self.pidfd, signal.SIGKILL)
        self.wait_off()
        os.close(self.pidfd)
        self.pidfd = None
        if logs := os.environ.get("MUSTER_LAB_LOGS"):
            shutil.copy(f"{self.base}.console", f"{logs}/n{self.node}-{time.strftime('%H%M%S')}.console")

    def pid(self) -> int:
        return int(Path(f"{self.base}.pid").read_text(encoding="ascii"))

    def console(self) -> str:
        return Path(f"{self.base}.console").read_text(encoding="utf-8", errors="replace")

    def boots(self) -> int:
        return self.console().count(READY)

    def wait_boot(self, count: int = 1) -> None:
        end = time.monotonic() + WAIT_S
        while self.boots() < count:
            if time.monotonic() > end:
                raise TimeoutError(f"guest {self.node} did not boot within {WAIT_S} s:\n{self.console()[-2000:]}")
            time.sleep(0.1)

    def connect(self, kind: str, seconds: float) -> TextIO:
        with socket.socket(socket.AF_UNIX) as link:
            link.settimeout(seconds)
            link.connect(f"{self.base}.{kind}")
            return link.makefile("rw", errors="replace")

    def exec(self, command: str) -> tuple[int, str]:
        """Returns the exit status and the output of a shell command."""
        with self.connect("shell", WAIT_S) as link:
            print(base64.b64encode(command.encode()).decode(), file=link, flush=True)
            output = ""
            try:
                for line in link:
                    if line.startswith("@@ "):
                        return int(line[3:]), output.strip()
                    output += line
            except TimeoutError as error:
                raise TimeoutError(f"guest {self.node} did not finish within {WAIT_S} s: {command}") from error
        raise EOFError(f"guest {self.node} was powered off during: {command}")

    def monitor(self, kind: str, seconds: float) -> TextIO:
        link = self.connect(kind, seconds)
        link.readline()
        print('{"execute": "qmp_capabilities"}', file=link, flush=True)
        link.readline()
        return link

    def qmp(self, command: str, **arguments: object) -> str:
        with self.monitor("qmp", WAIT_S) as link:
            print(json.dumps({"execute": command, "arguments": arguments, "id": command}), file=link, flush=True)
            # Events can precede the reply, and QEMU can drop the command of a client that has left.
            return next((line.strip() for line in link if json.loads(line).get("id") == command), "")

    def watch_reset(self, seconds: float) -> Callable[[], Optional[float]]:
        """Returns a function that waits for the next reset, and returns its time on the host's
        clock, or None after 'seconds'."""
        link = self.monitor("events", seconds)

        def wait() -> Optional[float]:
            with link, contextlib.suppress(socket.timeout):
                for event in map(json.loads, link):
                    if event.get("event") == "RESET":
                        return event["timestamp"]["seconds"] + event["timestamp"]["microseconds"] / 1e6
            return None
        return wait

    def link(self, state: str) -> None:
        """While the link is "down", the guest keeps its carrier and its packets are lost."""
        ip("link", "set", f"tap{self.node}", "up", *(["master", BRIDGE] if state == "up" else ["nomaster"]))


@contextlib.contextmanager
def network() -> Iterator[None]:
    run_on_host("ip", "netns", "add", NAMESPACE)
    try:
        ip("link", "add", BRIDGE, "up", "type", "bridge")
        yield
    finally:
        run_on_host("ip", "netns", "delete", NAMESPACE)


@contextlib.contextmanager
def boot(image: Image, count: int, options: Sequence[str] = ()) -> Iterator[list[Guest]]:
    """Boots guests with new disks. 'options' are passed to QEMU."""
    with contextlib.ExitStack() as stack:
        directory = Path(stack.enter_context(tempfile.TemporaryDirectory(dir=image.directory)))
        stack.enter_context(network())
        guests = [Guest(node, image, directory, options) for node in range(1, count + 1)]
        for guest in guests:
            stack.callback(guest.kill)
            guest.start()
        for guest in guests:
            guest.wait_boot()
        yield guests
