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
from collections import Counter
from collections.abc import Callable
from typing import Any

REQUEST, RESPONSE, EVENT = 1, 2, 3
PASSWORD = "right"
HERE = os.path.dirname(os.path.abspath(__file__))
PERMISSIONS = """configuration rollback new_resource constraints options maintenance fence_check jobs resource
    start move cleanup resource_maintenance node standby node_maintenance fence""".split()
CIB = ('<cib admin_epoch="0" epoch="12" num_updates="3"><configuration><crm_config/><nodes>{nodes}</nodes>'
       '<resources>{resources}</resources><constraints>{constraints}</constraints></configuration></cib>')
PRIMITIVE = ('<primitive id="{id}" class="ocf" provider="heartbeat" type="Dummy">'
             '<instance_attributes id="{id}-params"><nvpair id="{id}-state" name="state" value="/run/{id}"/>'
             '</instance_attributes><operations><op id="{id}-monitor" name="monitor" interval="10s"/>'
             '</operations></primitive>')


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


def generate(nodes_count: int = 200, resources_count: int = 1000) -> tuple[Any, str]:
    """The status and the CIB of a healthy cluster, for Cluster(status, cib=cib).

    The nodes are node1...; those after the 32nd are remote nodes. The resources are service-0...
    Of every ten, the first three form a group, the next two are ordered after it and colocated
    with it, and the sixth prefers its node."""
    status = example("healthy")
    names = [f"node{i + 1}" for i in range(nodes_count)]
    primitive = next(one for one in status["resources"] if one["kind"] == "primitive")
    resources: list[Any] = []
    elements, constraints = "", ""
    for i in range(resources_count):
        name, group, place = f"service-{i}", f"group-{i // 10}", i % 10
        node = names[(i // 10 * 7 + max(place - 4, 0) * 31) % nodes_count]
        common = {**primitive, "state": "started", "parent": None, "nodes": [node]}
        if place == 0:
            resources.append({**common, "id": group, "kind": "group", "agent": None})
            elements += f'<group id="{group}">'
        resources.append({**common, "id": name, "parent": group if place < 3 else None})
        elements += PRIMITIVE.format(id=name)
        if place == 2 or (place < 2 and i == resources_count - 1):
            elements += "</group>"
        if place in (3, 4):
            constraints += (f'<rsc_order id="{name}-order" first="{group}" then="{name}"/>'
                            f'<rsc_colocation id="{name}-with" rsc="{name}" with-rsc="{group}" score="INFINITY"/>')
        if place == 5:
            constraints += f'<rsc_location id="{name}-place" rsc="{name}" node="{node}" score="100"/>'
    counts = Counter(one["nodes"][0] for one in resources if one["kind"] == "primitive")
    status.update(resources=resources, down=[], schedules=[], nodes=[
        {**status["nodes"][0], "name": name, "id": i + 1, "kind": "member" if i < 32 else "remote",
         "coordinator": name == "node2", "resources": counts[name]} for i, name in enumerate(names)])
    nodes = "".join(f'<node id="{i + 1}" uname="{name}"/>' for i, name in enumerate(names[:32]))
    return status, CIB.format(nodes=nodes, resources=elements, constraints=constraints)


def free_address() -> str:
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return f"127.0.0.1:{probe.getsockname()[1]}"


def listen(path: str, play: Callable[[socket.socket], None]) -> None:
    listener = socket.socket(socket.AF_UNIX)
    listener.bind(path)
    listener.listen()

    def run() -> None:
        while True:
            connection, _ = listener.accept()
            threading.Thread(target=play, args=(connection,), daemon=True).start()

    threading.Thread(target=run, daemon=True).start()


class Daemon:
    """What musterd answers."""

    def __init__(self, status: Any, cib: str | None = None) -> None:
        self.status = status
        self.cib = cib or CIB.format(nodes="", resources="", constraints="")
        # {request of muster-api(7): its result, or a function of the request}; replaces the default.
        self.answers: dict[str, Any] = {}
        self.history: Any = {"notes": [], "failovers": []}
        self.timelines: dict[str, Any] = {}
        self.may_change = True
        self.sees_all = True  # Of the user muster-web.
        self.hello_lock = threading.Lock()  # Held by a test to delay the permissions.
        self.daemon_lock = threading.Lock()  # Held by a test to make musterd hang.
        self.followers: list[socket.socket] = []

    def tell(self) -> None:
        for one in self.followers:
            write_frame(one, EVENT, {"event": "status"})

    def permissions(self, sees_all: bool) -> Any:
        return {"result": {**dict.fromkeys(PERMISSIONS, self.may_change), "read_all": sees_all}}

    def answer(self, question: Any) -> Any:
        """The response to a request of muster-api(7)."""
        name = question["request"]
        now, revision = self.status["now"], self.status["cluster"].get("revision") or "0.0.0"
        base = revision.rpartition(".")[0]
        if name == "permissions" and name not in self.answers:
            with self.hello_lock:
                return self.permissions(True)
        result = {
            "hello": {"may_change": self.may_change},
            "status": self.status, "history": self.history, "events": {}, "version": {},
            "timeline": self.timelines.get(question.get("id")),
            "nodes": {"local": self.status["nodes"][0]["name"]},
            "cib": {"xml": self.cib, "base": base, "partial": False},
            "revisions": {"current": base, "revisions": []},
            "jobs": {"jobs": [], "queues": [], "series": []},
            "load": {"nodes": []},
            "plan": {"now": now, "idle": True, "revision": revision, "flights": [], "actions": [],
                     "warnings": [], "next_change": None},
            **self.answers,
        }.get(name)
        if result is None:
            return {"error": {"code": -38, "text": f'the played cluster has no answer to "{name}"'}}
        return {"result": result(question) if callable(result) else result}

    def play_daemon(self, connection: socket.socket) -> None:
        while (question := read_frame(connection)) is not None:
            with self.daemon_lock:
                answer = (self.permissions(self.sees_all) if question["request"] == "permissions"
                          else self.answer(question))
            try:
                write_frame(connection, RESPONSE, answer)
            except BrokenPipeError:  # The client has timed out.
                return
            if question["request"] == "events":
                self.followers.append(connection)


class Cluster(Daemon):
    """Serves the page at 'address' as long as the block lasts."""

    def __init__(self, status: Any, *options: str, program: str = "daemon/web/muster-web",
                 path: str | None = None, cib: str | None = None) -> None:
        super().__init__(status, cib)
        # {verb: function of a request that gives code, answer and remarks}
        self.deeds: dict[str, Callable[[Any], tuple[int, Any, str]]] = {}
        self.asked: list[Any] = []  # What was to be done.
        self.folder = tempfile.mkdtemp(prefix="muster-web.")
        listen(f"{self.folder}/musterd", self.play_daemon)
        listen(f"{self.folder}/login", self.play_login)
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
                write_frame(connection, RESPONSE, self.answer(request["ask"]))
                return
            self.asked.append(request)
            if request["do"] not in self.deeds:
                write_frame(connection, RESPONSE, {"error": {
                    "code": -22, "text": f'the played cluster has no action "{request["do"]}"'}})
                return
            code, answer, said = self.deeds[request["do"]](request)
            write_frame(connection, RESPONSE,
                        {"result": {"code": code, "answer": answer, "said": said}})
