# SPDX-License-Identifier: GPL-2.0-or-later
"""Connects the watchdog stand-in of a node to its power.

Each boot has a real-time process outside the node, so a reset is punctual while the
node is frozen, the keeper is busy, or the machine is saturated.
"""

from __future__ import annotations

import contextlib
import json
import os
import signal
import socket
import time
from typing import Any

from muster_lab import kernel, watchdog


class ResetLine:
    """The keeper's end."""

    def __init__(self, server: socket.socket, init_pid: int, port: str, mode: str) -> None:
        self.control, other = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        # While it is open, no other namespace gets its number.
        namespace = os.open(f"/proc/{init_pid}/ns/pid", os.O_RDONLY)

        def serve() -> None:
            watchdog.become_punctual()
            stand_in = watchdog.StandIn(server, other, mode)
            cause = stand_in.serve()
            pids = kernel.pids_in(os.readlink(f"/proc/self/fd/{namespace}"))
            # Stopping is silent and immediate; closing a port can wait for a kernel lock.
            entered = kernel.entered_by(pids)
            kernel.send_signal(set(pids) - entered.keys(), signal.SIGSTOP)
            kernel.send_signal(entered, signal.SIGKILL)
            other.send(json.dumps({"cause": cause, "at": time.monotonic(),
                                   "due": stand_in.due}).encode())
            with contextlib.suppress(OSError):  # An isolated node's port is on no bridge.
                kernel.close_port(port)
            kernel.send_signal(pids, signal.SIGKILL)
            kernel.send_signal(entered.values(), signal.SIGCONT)

        self.pid = kernel.fork_helper("lab:watchdog", serve,
                                      server.fileno(), other.fileno(), namespace)
        for unused in (server, other):
            unused.close()
        os.close(namespace)

    def send(self, order: str) -> None:
        with contextlib.suppress(OSError):  # It has just fired.
            self.control.send(order.encode())

    def close(self) -> dict[str, Any] | None:
        """After the node's last process has exited. Return the reset, if there was one."""
        os.kill(self.pid, signal.SIGKILL)
        os.waitpid(self.pid, 0)
        with self.control:
            # An order that was never read shows as one error before the data.
            for _ in range(2):
                with contextlib.suppress(OSError, ValueError):
                    return dict(json.loads(self.control.recv(4096, socket.MSG_DONTWAIT)))
        return None
