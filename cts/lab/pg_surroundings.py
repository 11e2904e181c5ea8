# SPDX-License-Identifier: GPL-2.0-or-later
"""What surrounds a database of postgresql.py: slow disks, pgBackRest and a logical subscriber."""

import contextlib
import glob
import shutil
import tempfile
from typing import Iterator

from lab import DEADLINE_S, HERE, Lab, kernel
from postgresql import ADDRESS, DATA, Database, require_rows

# Failover slots need version 17. cts/packages installs it if the distribution's is older.
NEW_BINDIR = max(glob.glob("/usr/lib/postgresql/1[7-9]/bin") + glob.glob("/usr/lib/postgresql/[2-9]?/bin")
                 or glob.glob("/var/cache/muster-test-tools/postgresql/bin"), default="")


def install_slow_disk(lab: Lab, node: str) -> None:
    """It affects the processes that start from now on."""
    lab.shell(node, "cc -shared -fPIC -xc -o /usr/lib/slow_flush.so - && chmod 755 /usr/lib/slow_flush.so &&"
              " echo /usr/lib/slow_flush.so >/etc/ld.so.preload", text=kernel.read_text(f"{HERE}/slow_flush.c"))


def delay_flushes(lab: Lab, node: str, delay_ms: int) -> None:
    lab.run(node, "truncate", "-s", str(delay_ms), "/run/flush-delay")


@contextlib.contextmanager
def make_shared_directory() -> Iterator[str]:
    """For the lab's option --share."""
    with tempfile.TemporaryDirectory(prefix="muster-pg.") as directory:
        shutil.chown(directory, "postgres")
        yield directory


class Repository:
    """pgBackRest at its defaults, with a directory that all nodes share."""

    def __init__(self, database: Database, directory: str) -> None:
        self.database, self.directory = database, directory
        self.program = f"{shutil.which('pgbackrest', path=f'{database.bindir}:/usr/bin')} --stanza=main"
        self.settings = f"archive_mode = on\narchive_command = '{self.program} archive-push %p'\n"
        for node in database.lab.nodes:
            database.lab.write(node, "/etc/pgbackrest.conf", f"[global]\nrepo1-path={directory}/repository\n"
                               f"[main]\npg1-path={DATA}\npg1-socket-path=/run/postgresql\n")

    def run(self, node: str, arguments: str) -> None:
        self.database.as_postgres(node, f"{self.program} {arguments}")

    def back_up(self, primary: str) -> None:
        self.run(primary, "stanza-create")
        self.run(primary, "--start-fast --archive-timeout=120 backup")

    def recover(self, node: str, directory: str, options: str = "") -> None:
        """Restore the last backup, and leave a server on port 5440 that has finished its recovery."""
        self.run(node, f"--pg1-path={directory} {options} restore")
        self.database.as_postgres(node, f"pg_ctl -W -D {directory} -l {self.directory}/recovery.log -o '-p 5440' start")
        self.database.lab.wait(lambda: self.query(node, "select pg_is_in_recovery()") == ["f"],
                               "the recovery ends", 5 * DEADLINE_S, 0.5)

    def query(self, node: str, statement: str) -> list[str]:
        return self.database.as_postgres(node, f"psql -XAt -p 5440 app -c '{statement}' || true").split()

    def verify(self, primary: str) -> None:
        """Raise RowsLost unless a restore has every row that is acknowledged by now."""
        expected, directory = self.database.acknowledged(), f"{self.directory}/restored"
        self.run(primary, "--archive-timeout=120 check")
        self.recover(primary, directory, "--archive-mode=off")
        rows = self.query(primary, "table written")
        self.database.as_postgres(primary, f"pg_ctl -D {directory} -m immediate stop; rm -r {directory}")
        require_rows("the restore", expected, rows)


class Subscriber:
    """A server on the client's machine, which subscribes at the service address with a failover slot."""

    def __init__(self, database: Database, directory: str, primary: str) -> None:
        self.database = database
        self.psql = f"psql -XAtq -h {directory} -p 5441"
        database.execute(primary, "create publication everything for table written")
        database.as_postgres("client", f"""export PGDATA={directory}/subscriber; initdb -N --wal-segsize=1
            pg_ctl -l $PGDATA/log start -o '-p 5441 -k {directory} -F --wal-retrieve-retry-interval=500ms'
            {self.psql} -c 'create table written (number int primary key)' -c "create subscription copy connection
                'host={ADDRESS} user=app keepalives_idle=1 keepalives_interval=1 tcp_user_timeout=2000'
                publication everything with (failover)" """)

    def wait_for_slot_copies(self, primary: str) -> None:
        """The agents need a moment to notice a new slot. Until then, the standbys seem redundant."""
        sql = "select slot_name from pg_replication_slots where synced and not temporary"
        standbys = [node for node in self.database.lab.nodes if node != primary]
        self.database.lab.wait(lambda: all("copy" in self.database.query(node, sql) for node in standbys),
                               "each standby has a copy of the new slot", pause_s=0.5)

    def read_rows(self) -> list[str]:
        return self.database.as_postgres("client", f"{self.psql} -c 'table written'").split()

    def verify(self, primary: str) -> None:
        """It must get every acknowledged row, and have none that the primary lacks."""
        expected = set(self.database.acknowledged())
        self.database.lab.wait(lambda: expected.issubset(self.read_rows()), "the subscriber has all rows", pause_s=0.5)
        rows = set(self.read_rows())
        self.database.lab.wait(lambda: rows.issubset(self.database.read_rows(primary, "true")),
                               "the primary has the subscriber's rows", pause_s=0.5)
