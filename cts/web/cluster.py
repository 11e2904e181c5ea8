# SPDX-License-Identifier: GPL-2.0-or-later
"""muster-web before a cluster that is played: musterd's socket and that of logins.

A test changes 'status' and the rest, and says tell() when the page should hear of it.
"""

import json
import os
import shutil
import socket
import struct
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable
from typing import Any

REQUEST, RESPONSE, EVENT = 1, 2, 3
PASSWORD = "right"
HERE = os.path.dirname(os.path.abspath(__file__))


def read_frame(connection: socket.socket) -> Any:
    header = connection.recv(12, socket.MSG_WAITALL)
    if len(header) < 12:
        return None
    size = struct.unpack("<4sII", header)[2]
    return json.loads(connection.recv(size, socket.MSG_WAITALL))


def write_frame(connection: socket.socket, kind: int, answer: Any) -> None:
    text = json.dumps(answer).encode()
    connection.sendall(struct.pack("<4sII", b"MUS1", kind, len(text)) + text)


def example(name: str) -> Any:
    """The status of a cluster that is healthy, degraded, or in an outage."""
    with open(f"{HERE}/../status/{name}.json", encoding="utf-8") as file:
        return json.load(file)


def large(count: int) -> Any:
    """The status of a healthy cluster with so many services."""
    status = example("healthy")
    pattern = next(one for one in status["resources"]
                   if one["kind"] == "primitive" and not one["parent"])
    status["resources"] = [
        {**pattern, "id": f"service-{i}", "nodes": [status["nodes"][i % 3]["name"]]}
        for i in range(count)]
    return status


def free_address() -> str:
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return f"127.0.0.1:{probe.getsockname()[1]}"


class Cluster:
    """Serves the page at 'address' as long as the block lasts."""

    def __init__(self, status: Any, *options: str, program: str = "daemon/web/muster-web",
                 path: str | None = None) -> None:
        self.status = status
        self.history: Any = {"notes": [], "failovers": []}
        self.timelines: dict[str, Any] = {}
        # {verb: function of a request that gives code, answer and remarks}
        self.deeds: dict[str, Callable[[Any], tuple[int, Any, str]]] = {}
        self.asked: list[Any] = []  # What was to be done.
        self.may_change = True
        self.hello_lock = threading.Lock()  # Held by a test to delay the permissions.
        self.daemon_lock = threading.Lock()  # Held by a test to make musterd hang.
        self.followers: list[socket.socket] = []
        self.folder = tempfile.mkdtemp(prefix="muster-web.")
        self.serve("musterd", self.play_daemon)
        self.serve("login", self.play_login)
        self.address = free_address()
        # pylint: disable-next=consider-using-with
        self.process = subprocess.Popen(
            [program, "--page", self.address, "--login", f"{self.folder}/login", *options],
            env={**os.environ, "MUSTER_SOCKET": f"{self.folder}/musterd",
                 "PATH": path or os.environ["PATH"]})

    def __enter__(self) -> "Cluster":
        host, port = self.address.split(":")
        deadline = time.monotonic() + 30
        while True:
            try:
                socket.create_connection((host, int(port))).close()
                return self
            except OSError:
                if self.process.poll() is not None or time.monotonic() > deadline:
                    raise
                time.sleep(0.01)

    def __exit__(self, *_: object) -> None:
        self.process.terminate()
        self.process.wait(10)
        shutil.rmtree(self.folder)

    def serve(self, name: str, play: Callable[[socket.socket], None]) -> None:
        listener = socket.socket(socket.AF_UNIX)
        listener.bind(f"{self.folder}/{name}")
        listener.listen()

        def run() -> None:
            while True:
                connection, _ = listener.accept()
                threading.Thread(target=play, args=(connection,), daemon=True).start()

        threading.Thread(target=run, daemon=True).start()

    def tell(self) -> None:
        for one in self.followers:
            write_frame(one, EVENT, {"event": "status"})

    # -- the other side of the sockets

    def answer(self, question: Any) -> Any:
        name = question["request"]
        if name == "timeline":
            return self.timelines[question["id"]]
        if name == "hello":
            with self.hello_lock:
                return {"may_change": self.may_change}
        return {
            "status": self.status, "history": self.history, "events": {}, "version": {},
            "nodes": {"local": self.status["nodes"][0]["name"]},
        }[name]

    def play_daemon(self, connection: socket.socket) -> None:
        while (question := read_frame(connection)) is not None:
            with self.daemon_lock:
                answer = self.answer(question)
            try:
                write_frame(connection, RESPONSE, {"result": answer})
            except BrokenPipeError:  # The client has timed out.
                return
            if question["request"] == "events":
                self.followers.append(connection)

    def play_login(self, connection: socket.socket) -> None:
        login = read_frame(connection)
        if login["password"] != PASSWORD:
            write_frame(connection, RESPONSE,
                        {"error": {"code": -13, "text": "name or password is wrong"}})
            connection.close()
            return
        write_frame(connection, RESPONSE, {"result": {"user": login["user"]}})
        while True:
            byte, ends, _, _ = socket.recv_fds(connection, 1, 1)
            if not byte:
                break
            threading.Thread(target=self.play_person, args=(socket.socket(fileno=ends[0]),),
                             daemon=True).start()
        connection.close()

    def play_person(self, connection: socket.socket) -> None:
        with connection:
            request = read_frame(connection)
            if "ask" in request:
                write_frame(connection, RESPONSE, {"result": self.answer(request["ask"])})
                return
            self.asked.append(request)
            code, answer, said = self.deeds[request["do"]](request)
            write_frame(connection, RESPONSE,
                        {"result": {"code": code, "answer": answer, "said": said}})
