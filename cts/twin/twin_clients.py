# SPDX-License-Identifier: GPL-2.0-or-later
"""The clients and the backend of one side: one thread in the network namespace of its switch."""

import asyncio
import contextlib
import ctypes
import socket
import struct
import threading
import time
from typing import Callable

from muster_lab import watchdog
from service_network import CLONE_NEWNET
from twin_judgment import Sample
from twin_services import BACKEND, DATABASE, Service

INTERVAL_S = 0.2
CONNECT_S = 0.5  # Below TCP's first retransmission, which would hide an outage.
ANSWER_S = 4
SILENCE_S = 0.5


async def commit(connection: socket.socket) -> bool:
    startup, query = struct.pack("!i", 3 << 16) + b"user\0app\0database\0postgres\0\0", b"insert into t select\0"
    connection.send(b"".join(kind + struct.pack("!i", len(body) + 4) + body
                             for kind, body in ((b"", startup), (b"Q", query), (b"X", b""))))
    reply = b""
    while more := await asyncio.get_running_loop().sock_recv(connection, 4096):
        reply += more
    return b"INSERT 0 1\0Z" in reply


async def fetch(service: Service, path: str) -> bool:
    loop = asyncio.get_running_loop()
    with contextlib.suppress(OSError), socket.socket() as connection:
        connection.setblocking(False)
        async with asyncio.timeout(CONNECT_S):
            await loop.sock_connect(connection, (service.address, service.port))
        async with asyncio.timeout(ANSWER_S):
            if service.unit == DATABASE:
                return await commit(connection)
            connection.send(f"GET {path} HTTP/1.0\r\n\r\n".encode())
            return (await loop.sock_recv(connection, 4096)).split()[1:2] == [b"200"]
    return False


class Clients(threading.Thread):
    def __init__(self, switch_pid: int, services: list[Service],
                 observe: Callable[[], tuple[str, frozenset[str]]]) -> None:
        super().__init__(daemon=True)
        self.switch_pid = switch_pid
        self.services = services
        self.observe = observe
        self.samples: list[Sample] = []  # In order, on the monotonic clock.
        self.backend_status: int | None = 200  # None: it closes each connection.
        self.backend_delay_s = 0.0
        self.answered_at: dict[str, float] = {}
        self.is_stopping = False

    def run(self) -> None:
        with open(f"/proc/{self.switch_pid}/ns/net", "rb") as namespace:
            if ctypes.CDLL(None, use_errno=True).setns(namespace.fileno(), CLONE_NEWNET):
                raise OSError(ctypes.get_errno(), "cannot enter the network of the switch")
        watchdog.become_punctual()
        asyncio.run(self.poll())

    def stop(self) -> None:
        self.is_stopping = True
        self.join(ANSWER_S)

    async def poll(self) -> None:
        pending = []
        async with await asyncio.start_server(self.serve_backend, *BACKEND):
            while not self.is_stopping:
                pending.append(asyncio.create_task(self.sample()))
                await asyncio.sleep(INTERVAL_S)
                while pending and pending[0].done():
                    self.samples.append(pending.pop(0).result())

    async def sample(self) -> Sample:
        at, state = time.monotonic(), self.observe()
        requests = {client: asyncio.create_task(self.is_served(client, service, path))
                    for service in self.services for client, path in zip(service.clients(), service.paths)}
        return Sample(at, frozenset([client for client, request in requests.items() if not await request]), *state)

    async def is_served(self, client: str, service: Service, path: str) -> bool:
        """A slow service keeps answering. A stalled one does not, and that time is lost even if
        the answers arrive in the end."""
        begun = time.monotonic()
        request = asyncio.create_task(fetch(service, path))
        await asyncio.wait([request], timeout=SILENCE_S)
        is_stalled = not request.done() and self.answered_at.get(client, 0) < begun
        if not await request:
            return False
        self.answered_at[client] = time.monotonic()
        return not is_stalled

    async def serve_backend(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.suppress(OSError, asyncio.CancelledError), contextlib.closing(writer):
            await asyncio.wait_for(reader.read(4096), ANSWER_S)
            await asyncio.sleep(self.backend_delay_s)
            if self.backend_status:
                writer.write(f"HTTP/1.0 {self.backend_status} Backend\r\nContent-Length: 0\r\n\r\n".encode())
