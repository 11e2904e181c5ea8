# SPDX-License-Identifier: GPL-2.0-or-later
"""Shared disks, each with one path to every node that can fail or hang by itself.

A path is a FUSE file system whose root is one uncached file. One real-time process
serves all paths from memory; the structures are those of <linux/fuse.h>, version 7.26.
"""

from __future__ import annotations

import contextlib
import dataclasses
import errno
import os
import select
import socket
import stat
import struct
from collections.abc import Callable

from muster_lab import kernel, watchdog
from muster_lab.place import LabError, Places

MODES = ("ok", "fail", "hang")
SIZE = 8 << 20
WRITE_SIZE_MAX = 128 << 10
FORGET, GETATTR, SETATTR, OPEN, READ, WRITE, RELEASE, FSYNC = 2, 3, 4, 14, 15, 16, 18, 20
INIT, INTERRUPT, BATCH_FORGET = 26, 36, 42
HEADER_SIZE, WRITE_IN_SIZE = 40, 40
BIG_WRITES, DIRECT_IO = 1 << 5, 1
VALID_S = 1 << 30


@dataclasses.dataclass
class Path:
    """How one node reaches one disk."""

    fd: int
    content: bytearray
    mode: str = "ok"

    def serve(self) -> None:
        try:
            request = os.read(self.fd, WRITE_SIZE_MAX + 4096)
        except (BlockingIOError, FileNotFoundError):  # Its process was killed.
            return
        opcode, unique = struct.unpack_from("=IQ", request, 4)
        if opcode in (FORGET, BATCH_FORGET, INTERRUPT):
            return
        error, body = 0, b""
        try:
            body = self.answer(opcode, request[HEADER_SIZE:])
        except OSError as fault:
            error = -(fault.errno or errno.EIO)
        with contextlib.suppress(FileNotFoundError):
            os.write(self.fd, struct.pack("=IiQ", 16 + len(body), error, unique) + body)

    def answer(self, opcode: int, body: bytes) -> bytes:
        if self.mode == "fail" and opcode in (OPEN, READ, WRITE, FSYNC):
            raise OSError(errno.ENXIO if opcode == OPEN else errno.EIO, "")
        if opcode == INIT:
            return struct.pack("=IIIIHHII36x", 7, 26, 0, BIG_WRITES, 0, 0, WRITE_SIZE_MAX, 1)
        if opcode in (GETATTR, SETATTR):
            return struct.pack("=Q8xQQQ36xIIIIII4x", VALID_S, 1, SIZE, SIZE // 512,
                               stat.S_IFREG | 0o600, 1, 0, 0, 0, 512)
        if opcode == OPEN:
            return struct.pack("=QI4x", 0, DIRECT_IO)
        if opcode in (READ, WRITE):
            offset, size = struct.unpack_from("=QI", body, 8)
            if opcode == READ:
                return bytes(self.content[offset:offset + size])
            if offset + size > SIZE:
                raise OSError(errno.ENOSPC, "")
            self.content[offset:offset + size] = body[WRITE_IN_SIZE:WRITE_IN_SIZE + size]
            return struct.pack("=I4x", size)
        if opcode in (RELEASE, FSYNC):
            return b""
        raise OSError(errno.ENOSYS, "")


def serve_paths(paths: list[Path], control: socket.socket) -> None:
    """A path that hangs is not read, so a process that waits for it can still be killed."""
    watchdog.become_punctual()
    while True:
        served = {path.fd: path for path in paths if path.mode != "hang"}
        ready, _, _ = select.select([control.fileno(), *served], [], [])
        if control.fileno() in ready:
            index, mode = control.recv(256).decode().split()
            paths[int(index)].mode = mode
            continue
        for fd in ready:
            served[fd].serve()


class Disks:
    """The keeper's end. The paths are mounted in its namespace, before any node boots."""

    def __init__(self, places: Places, nodes: list[str], count: int,
                 log: Callable[..., None]) -> None:
        self.log = log
        self.count = count
        self.nodes = nodes
        self.modes = {(node, disk): "ok" for node in nodes for disk in range(1, count + 1)}
        self.files = [places.shared_disk(node, disk) for node, disk in self.modes]
        self.control, self.other = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)

    def start(self) -> None:
        if not self.count:
            return
        contents = [bytearray(SIZE) for _ in range(self.count)]
        paths = [Path(mount_path(file), contents[disk - 1])
                 for file, (_, disk) in zip(self.files, self.modes)]
        kernel.fork_helper("lab:disks", lambda: serve_paths(paths, self.other),
                           self.other.fileno(), *(path.fd for path in paths))
        for path, file in zip(paths, self.files):
            os.close(path.fd)
            # The first close tells the kernel that none needs an answer, not even in a hang.
            os.close(os.open(file, os.O_RDWR))

    def stop(self) -> None:
        for file in self.files:
            kernel.unmount(file)

    def set_mode(self, mode: str, disk: int | None, node: str | None) -> None:
        if mode not in MODES:
            raise LabError(f'unknown mode "{mode}": expected one of {", ".join(MODES)}')
        if not self.count:
            raise LabError('the lab has no shared disk; create it with "--disks N"')
        if disk is not None and not 1 <= disk <= self.count:
            raise LabError(f'invalid value "{disk}" for --disk: expected 1 to {self.count}')
        if node is not None and node not in self.nodes:
            raise LabError(f'node "{node}" has no shared disk; expected one of '
                           + ", ".join(self.nodes))
        for index, key in enumerate(self.modes):
            if node in (None, key[0]) and disk in (None, key[1]):
                self.modes[key] = mode
                self.control.send(f"{index} {mode}".encode())
        self.log("disk-mode", mode=mode, disk=disk, node=node)

    def modes_of(self, node: str) -> list[str]:
        return [mode for (name, _), mode in self.modes.items() if name == node]


def mount_path(file: str) -> int:
    kernel.write_text(file, "")
    fd = os.open("/dev/fuse", os.O_RDWR | os.O_NONBLOCK)
    kernel.mount("lab-disk", file, "fuse", kernel.MS_NOSUID | kernel.MS_NODEV,
                 f"fd={fd},rootmode={stat.S_IFREG:o},user_id=0,group_id=0,"
                 "allow_other,default_permissions")
    return fd
