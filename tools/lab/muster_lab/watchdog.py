# SPDX-License-Identifier: GPL-2.0-or-later
"""The watchdog stand-in: a Unix socket that muster-guard uses in place of a device.

One packet is one command, answered with "ok [N]" or "error TEXT": timeout N, get, fires,
feed, stop, reset, off, crashdump. It serves one client at a time, and closing the connection
changes nothing. This module needs only the standard library, and never touches a real
watchdog: its caller cuts the power.
"""

from __future__ import annotations

import contextlib
import os
import select
import socket
import time

# What the stand-in can be told over its control socket.
MODES = ("ok", "late", "never")
PAUSE, RESUME = "pause", "resume"
TIMEOUT_S_DEFAULT = 60
TIMEOUT_S_MAX = 65535
ACTIONS = ("reset", "off", "crashdump")


def listen(path: str) -> socket.socket:
    with contextlib.suppress(FileNotFoundError):
        os.unlink(path)
    server = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    server.bind(path)
    os.chmod(path, 0o600)
    server.listen(8)
    return server


def become_punctual() -> None:
    """Run before all other work, as hardware does; or as near to that as is allowed."""
    try:
        os.sched_setscheduler(0, os.SCHED_FIFO | os.SCHED_RESET_ON_FORK, os.sched_param(99))
    except OSError:
        with contextlib.suppress(OSError):
            os.setpriority(os.PRIO_PROCESS, 0, -20)


class StandIn:
    """The watchdog of one boot of one machine."""

    def __init__(self, server: socket.socket, control: socket.socket | None = None,
                 mode: str = "ok") -> None:
        self.server = server
        self.control = control
        self.mode = mode
        self.client: socket.socket | None = None
        self.refused: list[socket.socket] = []
        self.timeout_s = TIMEOUT_S_DEFAULT
        self.due: float | None = None  # On the monotonic clock; None: it is stopped.
        self.paused_at: float | None = None
        self.cause: str | None = None

    def serve(self) -> str:
        """Return when the power must be cut, with the cause: "timeout" or an action."""
        while not self.cause:
            sockets = [self.control, self.client, *self.refused, self.server]
            left_s = self.left_s()
            # Bounded: if another thread closes a socket, a select() that the kernel restarts holds
            # whatever file has its number by then, such as a pipe that subprocess reads to its end.
            ready, _, _ = select.select([one for one in sockets if one], [], [],
                                        1 if left_s is None else min(left_s, 1))
            if self.left_s() == 0:
                return "timeout"
            # One at a time, so that a client's hangup counts before the next connection.
            if ready:
                self.read(ready[0])
        return self.cause

    def left_s(self) -> float | None:
        if self.due is None or self.paused_at is not None or self.mode == "never":
            return None
        return max(0.0, self.due + self.late_s() - time.monotonic())

    def late_s(self) -> int:
        return self.timeout_s if self.mode == "late" else 0

    def read(self, source: socket.socket) -> None:
        if source is self.server:
            connection, _ = source.accept()
            connection.setblocking(False)
            if self.client:
                self.refused.append(connection)
            else:
                self.client = connection
            return
        try:
            text = source.recv(256).decode(errors="replace")
        except OSError:
            text = ""
        if not text:
            self.close(source)
        elif source is self.control:
            self.obey(text)
        else:
            answer = self.answer(text.split()) if source is self.client else "error busy"
            if not self.cause:
                with contextlib.suppress(OSError):
                    source.send(f"{answer}\n".encode(), socket.MSG_NOSIGNAL)

    def close(self, source: socket.socket) -> None:
        source.close()
        if source is self.client:
            self.client = None
        elif source is self.control:
            self.control = None
        else:
            self.refused.remove(source)

    def obey(self, order: str) -> None:
        if order in MODES:
            self.mode = order
        elif order == PAUSE and self.paused_at is None:
            self.paused_at = time.monotonic()
        elif order == RESUME and self.paused_at is not None:
            if self.due is not None:
                self.due = min(self.due - self.paused_at, self.timeout_s) + time.monotonic()
            self.paused_at = None

    def answer(self, command: list[str]) -> str:
        text = " ".join(command)
        name, _, seconds = text.partition(" ")
        if name == "timeout" and seconds.isdecimal() and int(seconds) > 0:
            self.timeout_s = min(int(seconds), TIMEOUT_S_MAX)
            # The kernel sends a keepalive when the timeout of a running device is set.
            if self.due is not None:
                self.due = time.monotonic() + self.timeout_s
            return f"ok {self.timeout_s}"
        if text == "get":
            return f"ok {self.timeout_s}"
        if text == "fires":
            return f"ok {(self.timeout_s + self.late_s()) * 1000}"
        if text == "feed":
            self.due = time.monotonic() + self.timeout_s
        elif text == "stop":
            self.due = None
        elif text in ACTIONS:
            self.cause = text
        else:
            return "error invalid command"
        return "ok"
