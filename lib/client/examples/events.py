#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Prints what happens in the cluster, until nothing has happened for a while.

usage: events.py [SECONDS]

It needs nothing but Python: a request is a header of twelve bytes and JSON.
"""

import json
import os
import socket
import struct
import sys
import typing

HEADER = struct.Struct("<4sII")
REQUEST, RESPONSE, EVENT, REFUSAL = 1, 2, 3, 4


class Muster:
    """A connection to the daemon of this machine."""

    def __init__(self, timeout_s: float = 10.0) -> None:
        self.socket = socket.socket(socket.AF_UNIX)
        self.socket.settimeout(timeout_s)
        self.socket.connect(os.environ.get("MUSTER_SOCKET",
                                           "/run/muster/musterd.sock"))

    def exactly(self, size: int) -> bytes:
        """Reads 'size' bytes."""
        data = b""
        while len(data) < size:
            more = self.socket.recv(size - len(data))
            if not more:
                raise EOFError("musterd closed the connection")
            data += more
        return data

    def receive(self) -> tuple[int, typing.Any]:
        """Returns the kind of the next frame and what is in it."""
        magic, kind, size = HEADER.unpack(self.exactly(HEADER.size))
        data = self.exactly(size)
        if magic != b"MUS1" or kind == REFUSAL:
            raise PermissionError(data.decode(errors="replace"))
        return kind, json.loads(data)

    def ask(self, request: str, **members: object) -> typing.Any:
        """Returns the answer to a request. Events that come before it are lost."""
        text = json.dumps({"request": request, **members}).encode()
        self.socket.sendall(HEADER.pack(b"MUS1", REQUEST, len(text)) + text)
        kind, answer = self.receive()
        while kind != RESPONSE:
            kind, answer = self.receive()
        if "error" in answer:
            raise RuntimeError(answer["error"]["text"])
        return answer["result"]


def main() -> int:
    """Follows the events."""
    muster = Muster()
    muster.ask("events")
    muster.socket.settimeout(float(sys.argv[1]) if len(sys.argv) > 1 else 60.0)
    try:
        while True:
            event = muster.receive()[1]
            print(event["at"], event["kind"], event["text"], flush=True)
    except socket.timeout:
        return 0


if __name__ == "__main__":
    sys.exit(main())
