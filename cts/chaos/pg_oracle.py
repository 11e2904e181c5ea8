# SPDX-License-Identifier: GPL-2.0-or-later
"""What the clients of postgresql.py see, and the rules that it must satisfy.

Besides the client of the service address, one client writes to each node's own address. It finds
a second primary even if that has no service address.
"""

import contextlib
import itertools
import socket
import threading
import time
from typing import Iterable, NamedTuple

from lab import Lab, kernel
from postgresql import PRIMITIVE, Database, Session, require_rows

WRITE_PAUSE_S, POLL_PAUSE_S, CONNECT_PAUSE_S = 0.05, 0.1, 0.3
# Long, because a commit that is acknowledged late is the most likely to be lost.
COMMIT_S = 120
TCP_USER_TIMEOUT = 18  # The type stubs of Debian 12 lack it.


class Write(NamedTuple):
    server: str  # The node and the start time. A server is promoted at most once.
    number: int
    sent: float
    acknowledged: float


def require_one_writer(writes: Iterable[Write]) -> None:
    """A server was certainly the primary from its first acknowledgement until its last successful
    request was sent. These periods must not overlap, however slow the clients are."""
    periods: dict[str, tuple[float, float]] = {}
    for write in writes:
        periods[write.server] = periods.get(write.server, (write.acknowledged,))[0], write.sent
    for one, other in itertools.combinations(periods, 2):
        if periods[one][0] < periods[other][1] and periods[other][0] < periods[one][1]:
            raise AssertionError(f"two servers have acknowledged writes: {one} and {other}")


class CheckedDatabase(Database):
    def __init__(self, lab: Lab, bindir: str) -> None:
        super().__init__(lab, bindir)
        self.writes: list[Write] = []
        self.numbers = itertools.count(-1, -1)  # sql_writer.py uses the others.

    def start_client(self) -> None:
        super().start_client()
        for node in self.lab.nodes:
            threading.Thread(target=self.run_client, daemon=True, args=(
                self.lab.node("client")["pid"], node, self.lab.node(node)["address"])).start()

    def run_client(self, client_pid: int, node: str, address: str) -> None:
        with open(f"/proc/{client_pid}/ns/net", "rb") as namespace:
            kernel.set_namespace(namespace.fileno(), kernel.CLONE_NEWNET)
        while True:
            with contextlib.suppress(OSError), socket.create_connection((address, 5432), 0.5) as connection:
                connection.settimeout(COMMIT_S)
                connection.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
                for option in (socket.TCP_KEEPIDLE, 1), (socket.TCP_KEEPINTVL, 1), (TCP_USER_TIMEOUT, 2000):
                    connection.setsockopt(socket.IPPROTO_TCP, *option)
                self.write(node, Session(connection))
            time.sleep(CONNECT_PAUSE_S)

    def write(self, node: str, session: Session) -> None:
        server = f"{node} (started {session.query('select pg_postmaster_start_time()')[0]})"
        while session.query("select pg_is_in_recovery()") == ["t"]:
            time.sleep(POLL_PAUSE_S)
        for number in self.numbers:
            sent = time.monotonic()
            session.query(f"insert into written values ({number})")
            self.writes.append(Write(server, number, sent, time.monotonic()))
            time.sleep(WRITE_PAUSE_S)

    def acknowledged(self) -> list[str]:
        return [*super().acknowledged(), *(str(write.number) for write in self.writes[:])]

    def has_written(self, since: float) -> bool:
        return bool(self.writes) and self.writes[-1].sent > since

    def verify_primaries(self) -> None:
        """The rules that hold during a fault too. A deposed primary may lack newer rows."""
        expected, since = self.acknowledged(), time.monotonic()
        require_one_writer(self.writes[:])
        time.sleep(4 * WRITE_PAUSE_S)
        if self.has_written(since):
            node = self.writes[-1].server.split()[0]
            if rows := self.read_rows(node, "not pg_is_in_recovery()"):
                require_rows(node, expected, rows)

    def verify_copies(self, primary: str) -> bool:
        """Return whether all nodes have responded. A wrong rewind shows only in a standby's rows."""
        expected = self.acknowledged()
        position = self.query(primary, "select pg_current_wal_flush_lsn()")
        self.verify_primaries()
        for node in self.lab.nodes:
            rows = position and self.read_rows(
                node, f"not pg_is_in_recovery() or pg_last_wal_replay_lsn() >= '{position[0]}'")
            if not rows:
                return False
            require_rows(node, expected, rows)
        return True

    def find_defect(self, since: float) -> str:
        """Return why the database is not fully redundant with a true status, or ""."""
        if not self.has_written(since) or not (primary := self.find_primary()):
            return "no primary acknowledges writes"
        if missing := set(self.lab.nodes) - {primary, *self.find_standbys(primary)}:
            return f"no synchronous standby of {primary}: {', '.join(sorted(missing))}"
        size = self.log_size()
        if defect := self.compare_status(primary):
            return f"status: {defect}"
        if not self.verify_copies(primary):
            return "a standby does not replay"
        return "" if self.log_size() > size else "the service address accepts no writes"

    def compare_status(self, primary: str) -> str:
        status = self.lab.muster_status(primary)
        for node in status.get("nodes", []):
            name = node["name"]
            state, problem, score = (node.get("attributes", {}).get(f"{key}-{PRIMITIVE}")
                                     for key in ("replication-state", "replication-problem", "master"))
            if state != ("primary" if name == primary else "sync") or problem or float(score or 0) <= 0:
                return f"{name} has state {state}, promotion score {score}, problem {problem}"
        if not status.get("cluster", {}).get("idle"):
            return "the cluster is busy"
        return "" if status.get("health") == "healthy" else f"health is {status.get('health')}"
