# SPDX-License-Identifier: GPL-2.0-or-later
"""A database under ocf:heartbeat:pgsql in a lab, with a client that writes.

postgresql.py has the same for ocf:muster:postgresql."""

import glob
import subprocess
import sys

from lab import HERE, LabTest

ADDRESS = "10.77.0.100"
DATA = "/var/lib/pgsql/data"
PROGRAMS = max(glob.glob("/usr/lib/postgresql/*/bin"), default="",
               key=lambda path: int(path.split("/")[4]))
# A power cut of the lab ends processes and loses nothing that is written.
SETTINGS = """\
listen_addresses = '*'
fsync = off
hot_standby_feedback = on
wal_keep_size = 512MB
wal_sender_timeout = 5000
wal_receiver_status_interval = 1
restart_after_crash = off
"""
MAKE = f"""set -e; cd /
as() {{ runuser -u postgres -- "$@"; }}
install -d -o postgres -m 700 /var/lib/pgsql
install -d -o postgres -m 2775 /run/postgresql
as {PROGRAMS}/initdb -N -D {DATA} -A trust --locale=C.UTF-8 >/dev/null
cat >>{DATA}/postgresql.conf
echo 'host all,replication all 10.77.0.0/24 trust' >>{DATA}/pg_hba.conf
as {PROGRAMS}/pg_ctl -D {DATA} -l /dev/null -w start >/dev/null
as psql -qc 'create table written (number int primary key)'
"""
# The arguments are the source node, and an optional suffix for the directory.
COPY = f"""set -e; cd /
install -d -o postgres -m 700 /var/lib/pgsql
runuser -u postgres -- {PROGRAMS}/pg_basebackup -N -h "$1" -D {DATA}$2 -c fast
"""
# The default psql is a Perl wrapper, which costs more than the queries of a monitor.
CONFIGURATION = f"""\
primitive power stonith:fence_lab params pcmk_host_list="node1 node2 node3"
primitive ip ocf:heartbeat:IPaddr2 params ip={ADDRESS} nic=eth0 \\
  op monitor interval=10s
primitive db ocf:heartbeat:pgsql params pgctl={PROGRAMS}/pg_ctl pgdata={DATA} \\
  rep_mode=sync node_list="node1 node2 node3" master_ip={ADDRESS} \\
  psql={PROGRAMS}/psql \\
  xlog_check_count=1 socketdir=/run/postgresql logfile=/var/log/database \\
  op start timeout=120s op promote timeout=120s op demote timeout=120s \\
  op stop timeout=120s op notify timeout=90s \\
  op monitor interval=2s timeout=60s role=Promoted \\
  op monitor interval=3s timeout=60s role=Unpromoted
clone databases db meta promotable=true notify=true
colocation ip-with-primary inf: ip databases:Promoted
order ip-after-promotion inf: databases:promote ip:start symmetrical=false
order ip-after-demotion 0: databases:demote ip:stop symmetrical=false
property stonith-enabled=true no-quorum-policy=stop
rsc_defaults resource-stickiness=100 migration-threshold=1
"""
# The user and the database of sql_writer.py.
MAKE_APP = ("as psql -q template1 -c 'create role app login superuser'"
            " -c 'create database app template postgres'")


class DatabaseTest(LabTest):
    """A lab with the database on each node, and a client."""

    shares_lab = False

    def make_database(self, first: str) -> None:
        """The node 'first' has the newest data, so the agent promotes it."""
        self.lab.run(first, "sh", "-c", MAKE + MAKE_APP, text=SETTINGS)
        for node in self.lab.nodes:
            if node != first:
                self.lab.run(node, "sh", "-c", COPY, "copy", first)
        self.lab.shell(first, f"cd /; runuser -u postgres --"
                       f" {PROGRAMS}/pg_ctl -D {DATA} -w stop")

    # -- seeing

    def ask(self, node: str, query: str) -> list[str]:
        """What the server of a node answers; nothing when it does not."""
        done = self.lab.run(
            node, "timeout", "10", f"{PROGRAMS}/psql", "-XAtq", "-h",
            "/run/postgresql", "-U", "app", "-c", query, check=False)
        return done.stdout.split()

    def primaries(self) -> list[str]:
        """The nodes that are on and would take a write."""
        return [node for node in self.lab.nodes if self.lab.is_on(node)
                and self.ask(node, "select pg_is_in_recovery()") == ["f"]]

    def wait_for_replica(self, primary: str) -> str:
        """The node that has whatever is acknowledged, once the agent has said
        so: from then on it may be promoted."""
        def found() -> list[str]:
            return [name for name, node in self.lab.nodes_told(primary).items()
                    if node["attributes"].get("db-status") == "HS:sync"]
        return self.lab.wait(found, f"{primary} has a replica")[0]

    def acknowledged(self) -> list[int]:
        with open(self.log, encoding="ascii") as writes:
            return [int(line.split()[0]) for line in writes if line.endswith("\n")]

    def wait_for_writes(self, what: str) -> str:
        """Until the client is served again; by which node, of just one."""
        seen = len(self.acknowledged())
        self.lab.wait(lambda: len(self.acknowledged()) > seen + 5,
                      f"the client writes {what}")
        found = self.primaries()
        self.assertEqual(len(found), 1, f"{found} take writes {what}")
        return found[0]

    def begin_client(self) -> subprocess.Popen[bytes]:
        self.log = f"{self.lab.places.run}/acknowledged"
        open(self.log, "wb").close()
        client = subprocess.Popen(
            ["setpriv", "--pdeathsig", "KILL", "--", "nsenter", "--net", "--target",
             str(self.lab.node("client")["pid"]), sys.executable, f"{HERE}/sql_writer.py",
             self.log, ADDRESS])
        self.addCleanup(self.end_client, client)
        return client

    def end_client(self, client: subprocess.Popen[bytes]) -> None:
        client.kill()
        client.wait()

    def assert_nothing_lost(self, primary: str) -> None:
        acknowledged = self.acknowledged()
        kept = set(self.ask(primary, "select number from written"))
        self.assertEqual([number for number in acknowledged
                          if str(number) not in kept], [])
