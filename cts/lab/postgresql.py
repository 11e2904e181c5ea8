# SPDX-License-Identifier: GPL-2.0-or-later
"""A database under ocf:muster:postgresql in a lab, with a client that writes.

    with Lab(3) as lab, Database(lab) as database:
        database.create()
        database.configure("without_standby=block")
        database.start_client()
        lab.cut(database.wait_for_redundancy())
        database.wait_for_writes()
        database.verify()

All facts about the data come from PostgreSQL, and never from the cluster. The environment variable
MUSTER_PG_BINDIR selects the version; its directory must not be under /tmp or a home directory.
"""

import contextlib
import os
import socket
import struct
import subprocess
import sys
from typing import Iterable

from lab import DEADLINE_S, HERE, Lab, LabTest, kernel
from pgsql import ADDRESS, DATA, PROGRAMS

BINDIR = os.environ.get("MUSTER_PG_BINDIR") or PROGRAMS
CLONE, PRIMITIVE = "postgresql", "postgresql-db"
STATE = f"/var/lib/muster-postgresql/{PRIMITIVE}"
PROTOCOL_VERSION = 3 << 16
SETTINGS = """\
listen_addresses = '*'
unix_socket_directories = '/run/postgresql'
wal_keep_size = 256MB
shared_buffers = 16MB
"""
ACCESS = """\
local all app trust
local all,replication all peer
host app app 10.77.0.0/24 trust
host replication,postgres muster_replication 10.77.0.0/24 scram-sha-256
"""
CONFIGURATION = f"""\
primitive {PRIMITIVE} ocf:muster:postgresql params pgdata={DATA} replication_password=secret {{}} \\
  op monitor interval=1s timeout=10s role=Promoted op monitor interval=5s timeout=10s role=Unpromoted \\
  op start timeout=60s op stop timeout=120s op promote timeout=300s op demote timeout=120s
clone {CLONE} {PRIMITIVE} meta promotable=true retry-any-replica=true migration-threshold=3 \\
  failure-backoff=10s resource-stickiness=100
primitive {CLONE}-ip ocf:muster:ip params ip={ADDRESS} op monitor interval=10s
colocation ip-with-primary inf: {CLONE}-ip {CLONE}:Promoted
order ip-after-promotion Mandatory: {CLONE}:promote {CLONE}-ip:start symmetrical=false
order ip-after-demotion Optional: {CLONE}:demote {CLONE}-ip:stop symmetrical=false
"""
LOCAL = "set synchronous_commit = local;"
# What a restore leaves in the configuration, where it does not affect a primary.
LEFTOVERS = """restore_command = 'sleep 1; false'
include_if_exists = 'missing.conf'
recovery_target = immediate
recovery_target_action = promote"""


class RowsLost(AssertionError):
    """A server lacks rows that a client was told are committed."""


class QueryError(OSError):
    """The server has returned an error."""


class Session:
    """The simple query protocol, as the user "app". Unlike psql it costs no process, and unlike
    PQexec() it has a deadline: that of the socket. Every failure is an OSError."""

    def __init__(self, connection: socket.socket) -> None:
        self.connection = connection
        self.received = bytearray()
        self.exchange(b"", struct.pack("!i", PROTOCOL_VERSION) + b"user\0app\0\0")

    def query(self, statements: str) -> list[str]:
        """Return the first column of all rows."""
        return self.exchange(b"Q", statements.encode() + b"\0")

    def read(self, size: int) -> bytes:
        while len(self.received) < size:
            if not (more := self.connection.recv(65536)):
                raise ConnectionResetError("the server has closed the connection")
            self.received += more
        data = bytes(self.received[:size])
        del self.received[:size]
        return data

    def exchange(self, kind: bytes, body: bytes) -> list[str]:
        self.connection.sendall(kind + struct.pack("!i", len(body) + 4) + body)
        rows = []
        while kind != b"Z":
            kind, size = struct.unpack("!ci", self.read(5))
            body = self.read(size - 4)
            if kind == b"E":
                raise QueryError(body.replace(b"\0", b" ").decode(errors="replace"))
            if kind == b"D":
                rows.append(body[6:6 + struct.unpack_from("!i", body, 2)[0]].decode())
        return rows


class Client(contextlib.ExitStack):
    """sql_writer.py on the lab's client machine, for any agent. It ends with the block."""

    def __init__(self, lab: Lab) -> None:
        super().__init__()
        self.lab = lab
        self.path = f"{lab.places.run}/acknowledged"

    def launch(self, program: str, *arguments: str) -> None:
        process = self.enter_context(subprocess.Popen(
            ["setpriv", "--pdeathsig", "KILL", "--", "nsenter", "--net", "--target",
             str(self.lab.node("client")["pid"]), sys.executable, "-B", program, *arguments]))
        self.callback(process.kill)

    def start_client(self) -> None:
        self.launch(f"{HERE}/sql_writer.py", self.path, ADDRESS)

    def acknowledged(self) -> list[str]:
        return [line.split()[0] for line in kernel.read_text(self.path).split("\n")[:-1]]

    def log_size(self) -> int:
        return os.path.getsize(self.path) if os.path.exists(self.path) else 0


def require_rows(node: str | None, expected: list[str], rows: Iterable[str]) -> None:
    if lost := sorted(map(int, set(expected).difference(rows))):
        raise RowsLost(f"{node} lacks {len(lost)} of {len(expected)} acknowledged rows,"
                       f" from {lost[0]} to {lost[-1]}")


class Database(Client):
    def __init__(self, lab: Lab, bindir: str = BINDIR) -> None:
        super().__init__(lab)
        self.bindir = bindir

    def create(self, fsync: bool = False, segment_mb: int = 1, settings: str = "") -> None:
        """Leave a stopped database on node1. A power cut of the lab loses nothing without fsync."""
        for node in self.lab.nodes:
            self.lab.shell(node, f"install -d -o postgres -m 700 {os.path.dirname(DATA)}/")
        self.lab.shell("node1", f"""set -e; cd /
            as() {{ runuser -u postgres -- "$@"; }}
            install -d -o postgres -m 2775 /run/postgresql
            as {self.bindir}/initdb -N -D {DATA} -A peer --locale=C.UTF-8 --wal-segsize={segment_mb}
            cat >>{DATA}/postgresql.conf
            printf '{ACCESS}' >{DATA}/pg_hba.conf
            as {self.bindir}/pg_ctl -D {DATA} -l /dev/null -w start
            as {self.bindir}/psql -Xqh /run/postgresql -c 'create role app login superuser' \\
                -c 'create database app strategy file_copy'
            {self.bindir}/psql -Xqh /run/postgresql -U app -c 'create table written (number int primary key)'
            as {self.bindir}/pg_ctl -D {DATA} -w stop""", text=f"{SETTINGS}fsync = {fsync}\n{settings}\n")

    def configure(self, parameters: str = "", more: str = "") -> None:
        """Make node1 the first primary. A lab without watchdogs also gets power fencing."""
        lab = self.lab
        text = CONFIGURATION.format(f"bindir={self.bindir} {parameters}")
        if not {"--watchdog", "--witness", "--disks"}.intersection(lab.command):
            text += (f'primitive power stonith:fence_lab params pcmk_host_list="{" ".join(lab.nodes)}"\n'
                     "property stonith-enabled=true\n")
        lab.wait_online()
        lab.muster("node1", "configure", "load", "update", "-", text=text + more)
        lab.muster("node1", "node", "status-attr", "node1", "set", f"force-promote-{PRIMITIVE}", "true")

    def as_postgres(self, node: str, script: str) -> str:
        return str(self.lab.run(node, "runuser", "-u", "postgres", "--", "sh", "-ec", f"cd /; PATH={self.bindir}:$PATH;"
                                f" export PGDATA={DATA} PGHOST=/run/postgresql; {script}").stdout)

    def execute(self, node: str, statements: str, timeout_s: float = 10) -> list[str]:
        """Return the first column of all rows, or raise OSError."""
        with socket.socket(socket.AF_UNIX) as connection:
            connection.settimeout(timeout_s)
            connection.connect(f"{self.lab.root(node)}/run/postgresql/.s.PGSQL.5432")
            return Session(connection).query(statements)

    def query(self, node: str, statements: str, timeout_s: float = 10) -> list[str]:
        """Like execute(), but return no rows after a failure."""
        try:
            return self.execute(node, statements, timeout_s)
        except OSError:
            return []

    def find_primary(self) -> str | None:
        """Return the node whose server is not in recovery, if there is exactly one."""
        found = [node for node in self.lab.nodes if self.query(node, "select pg_is_in_recovery()", 2) == ["f"]]
        return found[0] if len(found) == 1 else None

    def find_standbys(self, primary: str, is_sync: bool = True) -> list[str]:
        return self.query(primary, "select application_name from pg_stat_replication where state = 'streaming'"
                          + " and sync_state in ('sync', 'quorum')" * is_sync + " order by 1")

    def attributes(self, name: str, by: str) -> dict[str, str]:
        """Return the attribute NAME-PRIMITIVE of each node, as the daemon of node 'by' reports it."""
        return {node: told.get("attributes", {}).get(f"{name}-{PRIMITIVE}", "")
                for node, told in self.lab.nodes_told(by).items()}

    def wait_for_writes(self, timeout_s: float = DEADLINE_S) -> None:
        # The first acknowledgements might be those of earlier commits.
        for _ in range(3):
            size = self.log_size()
            self.lab.wait(lambda old=size: self.log_size() > old, "the client writes", timeout_s)

    def wait_for_redundancy(self, nodes: Iterable[str] = (), is_sync: bool = True,
                            timeout_s: float = DEADLINE_S) -> str:
        """Return the primary, once the other 'nodes' (default: all) stream and can be promoted."""
        wanted = set(nodes or self.lab.nodes)

        def find() -> str | None:
            primary = self.find_primary()
            if not primary or {primary, *self.find_standbys(primary, is_sync)} != wanted:
                return None
            scores = self.attributes("master", primary)
            return primary if all(float(scores.get(node) or 0) > 0 for node in wanted) else None
        return str(self.lab.wait(find, f"full redundancy on {', '.join(sorted(wanted))}", timeout_s, 0.5))

    def read_rows(self, node: str, condition: str) -> list[str]:
        """Return [] unless the server satisfies the SQL condition; [""] if the table is empty."""
        reply = self.query(node, f"select {condition}; select string_agg(number::text, ' ') from written")
        return reply[1].split(" ") if reply[:1] == ["t"] else []

    def verify(self) -> int:
        """Wait for a primary, and return the number of acknowledged rows, or raise RowsLost."""
        expected = self.acknowledged()

        def compare() -> bool:
            primary = self.find_primary()
            if rows := self.read_rows(primary, "not pg_is_in_recovery()") if primary else []:
                require_rows(primary, expected, rows)
            return bool(rows)
        self.lab.wait(compare, "exactly one primary responds", pause_s=0.5)
        return len(expected)

    def describe(self, log_lines: int = 25) -> str:
        """Return the status, the attributes, the record and the ends of the agent's logs."""
        text = ""
        if by := next(filter(self.lab.muster_status, self.lab.nodes), None):
            text = self.lab.shell(by, "muster status; muster node show;"
                                  f" muster configure show {PRIMITIVE}-replication", check=False)
        for node in self.lab.nodes:
            lines = kernel.read_text(f"{self.lab.root(node)}{STATE}/log").splitlines()[-log_lines:]
            text += "".join(f"{node}: {line}\n" for line in lines)
        return text


class PostgresqlTest(LabTest):
    """Each test begins and ends with full redundancy, and with all acknowledged rows."""

    settings = LEFTOVERS

    @classmethod
    def make_lab(cls) -> Lab:
        return Lab(3)

    @classmethod
    def prepare_lab(cls) -> None:
        cls.database = Database(cls.lab)
        cls.addClassCleanup(cls.database.close)
        cls.database.create(settings=cls.settings)
        cls.database.configure("standby_timeout=2s")
        cls.database.start_client()

    def setUp(self) -> None:
        super().setUp()
        self.recover()
        self.good("resource", "cleanup", "--wait")
        self.offsets = {node: len(self.read_log(node)) for node in self.lab.nodes}

    def tearDown(self) -> None:
        try:
            self.recover()
        finally:
            if sys.exc_info()[0] or self.failed_count() > self.failed_before:
                print(self.database.describe())

    def recover(self, is_sync: bool = True) -> None:
        self.database.wait_for_writes()
        self.primary = self.database.wait_for_redundancy(is_sync=is_sync)
        self.standbys = [node for node in self.lab.nodes if node != self.primary]
        self.database.verify()

    def read_log(self, node: str) -> str:
        return kernel.read_text(f"{self.lab.root(node)}{STATE}/log")

    def repairs(self, node: str) -> list[str]:
        log = self.read_log(node)[self.offsets[node]:]
        return [kind for kind in ("rewinding", "copying") if f"muster: {kind} the data" in log]

    def as_postgres(self, node: str, script: str) -> str:
        return self.database.as_postgres(node, script)

    def await_attribute(self, node: str, name: str, text: str) -> None:
        self.lab.wait(lambda: text in self.database.attributes(name, node).get(node, ""),
                      f"{name} of {node} has {text}")

    def parameter(self, name: str, value: str, *options: str) -> None:
        self.good("resource", "param", PRIMITIVE, "set", name, value, "--wait", *options)

    def standby(self, *nodes: str) -> None:
        self.good("node", "standby", *nodes, "--wait")

    def online(self, *nodes: str) -> None:
        self.good("node", "online", *nodes, "--wait")

    def crash_with_own_row(self, number: int) -> str:
        """The primary dies with a row that no standby has."""
        self.lab.shell(self.primary, "pkill -STOP -f '^postgres: walsender'")
        self.database.execute(self.primary, f"{LOCAL} insert into written values ({number})")
        self.lab.cut(self.primary)
        self.lab.wait(lambda: self.database.find_primary() in self.standbys, "a failover")
        self.lab.boot(self.primary)
        self.lab.wait_online()
        return self.primary

    def take_saved_rows(self, node: str) -> str:
        self.await_attribute(node, "replication-notice", f"{DATA}.saved-")
        return self.as_postgres(node, """export PGDATA=$(echo $PGDATA.saved-*); rm -f $PGDATA/standby.signal
            echo 'select number from written where number < 0' | postgres --single app; rm -r $PGDATA""")
