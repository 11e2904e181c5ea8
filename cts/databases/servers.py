# SPDX-License-Identifier: GPL-2.0-or-later
"""Replicated database servers on the three nodes of a lab, set up as muster-agents(7) advises.

Each is the resource "db" in the clone "databases", and its primary has the address ADDRESS.
A query of a server that does not respond has an empty result.
"""

import abc
import os

import pgsql
from lab import LabError
from managers import Muster
from pgsql import ADDRESS

CONFIGURATION = f"""\
primitive power stonith:fence_lab params pcmk_host_list="node1 node2 node3"
primitive ip ocf:heartbeat:IPaddr2 params ip={ADDRESS} nic=eth0 op monitor interval=60s
primitive db %s \\
  op monitor interval=5s role=Promoted op monitor interval=10s role=Unpromoted
clone databases db meta promotable=true notify=true interleave=true
colocation ip-with-primary inf: ip databases:Promoted
order ip-after-promotion Mandatory: databases:promote ip:start
rsc_defaults resource-stickiness=100
op_defaults timeout=120s
"""


class Server(abc.ABC):
    name: str  # Of the agent, and of the kind in sql_writer.py.
    package: str
    is_installed: bool
    configuration: str
    pid_file: str
    client: tuple[str, ...]
    rows_query: tuple[str, ...] = ("select number from written",)

    def __init__(self, manager: Muster) -> None:
        self.manager = manager
        self.lab = manager.lab

    def query(self, node: str, *arguments: str) -> list[str]:
        return self.lab.run(node, "timeout", "20", *self.client, *arguments,
                            check=False).stdout.split()

    def rows(self, node: str) -> set[int]:
        return {int(row) for row in self.query(node, *self.rows_query) if row.isdigit()}

    @abc.abstractmethod
    def create(self) -> None:
        """Give all nodes the same empty database, and leave the servers stopped."""

    @abc.abstractmethod
    def is_writable(self, node: str) -> bool:
        """Return whether the server would accept a write."""

    def successors(self, primary: str) -> list[str]:
        """Return the nodes that the agent would promote."""
        return [node for node in self.lab.nodes if node != primary and self.lab.is_on(node)]

    def repair(self, node: str, primary: str) -> bool:
        """Take the manual steps that the agent documents. Return whether there were any."""
        return False


class MariaDB(Server):
    """Semi-synchronous replication with global transaction IDs."""

    name = "mariadb"
    package = "mariadb-server"
    is_installed = os.path.exists("/usr/sbin/mariadbd")
    pid_file = "/run/mysqld/mysqld.pid"
    configuration = CONFIGURATION % (
        'ocf:heartbeat:mariadb params node_list="node1 node2 node3" binary=/usr/sbin/mariadbd'
        f" config=/etc/mysql/ha.cnf datadir=/srv/mysql pid={pid_file} test_table=app.written"
        " replication_user=agent replication_passwd=secret test_user=agent test_passwd=secret"
        " meta migration-threshold=1")
    client = ("mariadb", "-uagent", "-psecret", "-Dapp", "-Ne")
    SETTINGS = """\
[mysqld]
server_id=%d
datadir=/srv/mysql
log_error=/var/log/mysql/error.log
skip_name_resolve
log_bin=mysql-bin
log_slave_updates=ON
gtid_strict_mode=ON
init_rpl_role=SLAVE
rpl_semi_sync_slave_enabled=ON
rpl_semi_sync_master_timeout=600000
slave_net_timeout=10
innodb_buffer_pool_size=32M
innodb_log_file_size=8M
innodb_use_native_aio=OFF
"""
    SCHEMA = """\
flush privileges;
create database app;
create table app.written (number int primary key);
grant select, insert on app.* to app@'%' identified by 'secret';
grant all on *.* to agent@'%' identified by 'secret';
grant all on *.* to agent@localhost identified by 'secret';
insert into mysql.gtid_slave_pos values (0, 1, 1, 1);
"""
    MAKE = """set -e
install -d -o mysql -g mysql /run/mysqld /var/log/mysql /srv/mysql
options="--defaults-file=/etc/mysql/ha.cnf --user=mysql --skip-log-bin"
mariadb-install-db $options --skip-test-db --skip-name-resolve </dev/null
mariadbd $options --bootstrap
"""

    def create(self) -> None:
        for number, node in enumerate(self.lab.nodes, 1):
            self.lab.write(node, "/etc/mysql/ha.cnf", self.SETTINGS % number)
            self.lab.shell(node, self.MAKE, text=self.SCHEMA)

    def is_writable(self, node: str) -> bool:
        return self.query(node, "select @@read_only") == ["0"]

    def repair(self, node: str, primary: str) -> bool:
        self.manager.settle()
        return not self.query(node, "select 1")


class Redis(Server):
    name = "redis"
    package = "redis-server"
    is_installed = os.path.exists("/usr/bin/redis-server")
    pid_file = "/run/redis/redis-server.pid"
    configuration = CONFIGURATION % (
        "ocf:heartbeat:redis params config=/etc/redis/redis.conf wait_last_known_master=true")
    client = ("redis-cli",)
    rows_query = ("smembers", "written")
    SETTINGS = """\
bind 0.0.0.0
protected-mode no
dir /srv/redis
dbfilename dump.rdb
appendonly yes
# By default, Redis acknowledges a write that it holds back during a slow fsync.
appendfsync always
logfile /var/log/redis/redis-server.log
repl-timeout 10
repl-ping-replica-period 1
repl-diskless-sync-delay 0
"""

    def create(self) -> None:
        for node in self.lab.nodes:
            self.lab.write(node, "/etc/redis/redis.conf", self.SETTINGS)
            self.lab.shell(node, "install -d -o redis -g redis /srv/redis /var/log/redis")

    def is_writable(self, node: str) -> bool:
        return self.query(node, "role")[:1] == ["master"]


class PostgreSQL(Server):
    """The cluster of cts/lab/pgsql.py."""

    name = "pgsql"
    package = "postgresql"
    is_installed = bool(pgsql.PROGRAMS)
    pid_file = f"{pgsql.DATA}/postmaster.pid"
    configuration = pgsql.CONFIGURATION.replace("promotion inf:", "promotion Mandatory:") \
        .replace("demotion 0:", "demotion Optional:")  # The crm shell accepts no score in an order.
    client = (f"{pgsql.PROGRAMS}/psql", "-XAtq", "-Upostgres", "-dapp", "-c")
    LOCK = "/var/lib/pgsql/tmp/PGSQL.lock"

    def create(self) -> None:
        self.lab.shell("node1", pgsql.MAKE + pgsql.MAKE_APP, text=pgsql.SETTINGS)
        for node in self.lab.nodes[1:]:
            self.lab.run(node, "sh", "-c", pgsql.COPY, "copy", "node1")
        self.lab.shell("node1", f"runuser -u postgres -- {pgsql.PROGRAMS}/pg_ctl -D {pgsql.DATA} stop")

    def is_writable(self, node: str) -> bool:
        return self.query(node, "select pg_is_in_recovery()") == ["f"]

    def successors(self, primary: str) -> list[str]:
        return [node for node in super().successors(primary)
                if self.manager.attribute(node, "master-db") == "100"]

    def repair(self, node: str, primary: str) -> bool:
        """The agent locks a former primary, and bans a standby that is ahead of the new primary."""
        is_banned = self.manager.is_banned("db", node)
        if is_banned:
            if self.lab.run(node, "grep", "-rqs", "My data is newer", "/var/log", check=False).returncode:
                raise LabError(f"db is banned from {node}, but its agent has not asked for that")
            print(f"the agent has banned {node}, whose data is ahead of {primary}", flush=True)
        elif not self.lab.files(node, self.LOCK):
            return False
        # The cluster retries the start meanwhile, and the agent's stop hangs if the data is missing.
        swap = f"mv {pgsql.DATA} {pgsql.DATA}.old; mv {pgsql.DATA}.new {pgsql.DATA}; rm -r {pgsql.DATA}.old"
        self.lab.run(node, "sh", "-c", f"{pgsql.COPY} {swap}; rm -f {self.LOCK}", "copy", primary, ".new")
        if is_banned:
            self.manager.helper("crm_resource", "--clear", "-r", "db", "-N", node)
        return True


SERVERS: dict[str, type[Server]] = {"pgsql": PostgreSQL, "mariadb": MariaDB, "redis": Redis}
