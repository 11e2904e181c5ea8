#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""muster protect postgresql and unprotect: in Debian's layout on machines with a real systemd,
and in muster-lab, where the upstream layout is converted from the agent pgsql."""

import json
import os
import re
import shutil
import sys
import unittest

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
import booted  # noqa: E402
import pgsql  # noqa: E402
from lab import SKIPPED, Lab, run_tests  # noqa: E402
from pgsql import ADDRESS, PROGRAMS  # noqa: E402

VERSION = os.path.basename(os.path.dirname(PROGRAMS))
DATA = f"/var/lib/postgresql/{VERSION}/main"
ETC = f"/etc/postgresql/{VERSION}/main"
HBA = f"{ETC}/pg_hba.conf"
UNIT = f"postgresql@{VERSION}-main"
PSQL = f"cd /; runuser -u postgres -- {PROGRAMS}/psql -XAtq"
PROTECT = "muster protect postgresql --yes"
HELPER = "/usr/libexec/muster/setup-postgresql"
CREATE = ("rm -rf /etc/postgresql/* /var/lib/postgresql/*;"
          f" pg_createcluster --locale C.UTF-8 -o fsync=off {VERSION} main -- -N")
VIP, READ_VIP = "192.0.2.10", "192.0.2.11"


class Debian(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.network, (cls.one, cls.two) = booted.boot_cluster(2, cls.addClassCleanup)
        cls.both(f"systemctl stop {UNIT}; {CREATE}; systemctl start {UNIT}")
        cls.one.run(f"{PSQL} -c \"create role app login superuser password 'x'\""
                    " -c 'create table t as select 1 n'")

    @classmethod
    def both(cls, command):
        return [machine.run(command, check=False) for machine in (cls.one, cls.two)]

    def refused(self, arguments, reason, machine=None):
        self.assertIn(reason, (machine or self.one).run(f"! {PROTECT} {arguments} 2>&1"))

    def ask(self, address, query):
        return self.network.run(f"{PROGRAMS}/psql", "-XAtqc", query,
                                f"postgresql://app:x@{address}/postgres").stdout.strip()

    def test_1_bad_input_changes_nothing(self):
        self.refused(f"--ip {VIP}", "has no fencing")
        self.one.run("muster --force configure property fencing-enabled=false")
        state = f"muster configure show; md5sum {ETC}/*.*; systemctl show -p MainPID {UNIT}"
        before = self.both(state)
        for arguments, reason in (
                ("", "missing argument"), ("--stateless", "does not apply"),
                (f"--ip {VIP} --async-nodes node1", "the nodes of standbys"),
                (f"--ip {VIP} --async-nodes NODE2 --without-standby block", "no standby would be left"),
                ("--mode fast", "sync or async"), ("--max-lag much", "such as 16MB"),
                (f"--ip {VIP} --read-ip {VIP}", "different"), ("--ip 192.0.2.2", "own address"),
                (f"--ip {VIP} --read-ip 192.0.2.99", "in use by host"),
                (f"--ip {VIP} --pgdata /srv", "not a data directory")):
            with self.subTest(arguments):
                self.refused(arguments, reason)
        self.assertIn("applies only", self.one.run(
            "! muster protect postgresql.service --mode sync 2>&1"))
        for name in "postgres", "PostgreSQL", UNIT:
            self.assertIn('run "muster protect postgresql"', self.one.run(
                f"muster protect {name} --dry-run 2>&1", check=False))
        self.refused(f"--ip {VIP}", "another database with user data", self.two)
        parent, extra = os.path.dirname(DATA), f"{ETC}/conf.d/x.conf"
        log = f"/var/log/postgresql/postgresql-{VERSION}-main.log"
        for machine, change, undo, reason in (
                (self.two, f"mv {HELPER} /opt/x", f"mv /opt/x {HELPER}", "muster-postgresql"),
                (self.two, f"mount -t tmpfs x {PROGRAMS}", f"umount {PROGRAMS}", "major version"),
                (self.two, f"mount --bind {DATA} {DATA}", f"umount {DATA}", "mount point"),
                (self.two, f"chown root: {parent}", f"chown postgres: {parent}", "not writable"),
                (self.two, f"mount -t tmpfs -o size=9M x {parent}; install -do postgres {DATA}",
                 f"umount {parent}", "too little space"),
                (self.two, f"chown root {log}", f"chown postgres {log}", "cannot write"),
                (self.one, f"echo hots >>{HBA}", f"sed -i '$d' {HBA}", "would not start again"),
                (self.one, f"printf 'host all all all trust\\r' >>{HBA}", f"sed -i '$d' {HBA}",
                 "requires no password"),
                (self.one, f"echo wal_level=minimal >{extra}", f"rm {extra}", "wal_level"),
                (self.one, f"echo max_wal_senders=1 >{extra}", f"rm {extra}", "at least 2"),
                (self.one, f"{PSQL} -c 'create unlogged table u ()'", f"{PSQL} -c 'drop table u'",
                 '"postgres" has unlogged tables'),
                (self.one, f"install -do postgres /srv/ts; {PSQL} -c \"create tablespace ts"
                 " location '/srv/ts'\"", f"{PSQL} -c 'drop tablespace ts'", "/srv is not")):
            machine.run(change)
            with self.subTest(reason):
                self.refused(f"--ip {VIP}", reason)
            machine.run(undo)
        self.one.run(f"echo hostnossl all all all reject >>{HBA}")
        self.assertIn('begin with "hostssl', self.one.run(f"{PROTECT} --ip {VIP} --dry-run 2>&1"))
        self.one.run(f"sed -i '$d' {HBA}; printf '# more\\rjit = off\\n' >>{ETC}/postgresql.conf")
        self.assertIn("carriage return", self.one.run(f"{PROTECT} --ip {VIP} --dry-run 2>&1"))
        self.one.run(f"sed -i '$d' {ETC}/postgresql.conf")
        preview = self.one.run(f"{PROTECT} --ip {VIP} --dry-run 2>&1")
        for text in ("admits clients", "fsync = off", "start.conf", "postgresql.auto.conf",
                     "restart the database"):
            self.assertIn(text, preview)
        self.assertRegex(preview, r"promote +postgresql-db\S* on node1")
        self.assertEqual(self.both(state), before)

    def test_2_takeover_and_return(self):
        self.two.run("cd /; runuser -u postgres -- psql -c analyze template1")  # As autovacuum does.
        self.one.run("muster --force configure property fencing-enabled=false;"
                     f" sed -i '1i host all app samenet scram-sha-256\\nhost all,replication all"
                     f" all reject' {ETC}/pg_hba.conf; echo work_mem=7MB >{ETC}/conf.d/own.conf")
        self.one.run(f"chmod 600 {ETC}/postgresql.conf {ETC}/conf.d/own.conf;"
                     f" chown postgres {ETC}/conf.d/own.conf")
        output = self.one.run(f"{PROTECT} --ip {VIP} --read-ip {READ_VIP} --mode async 2>&1")
        self.assertNotIn("stays stopped", output)
        self.assertEqual(self.two.run(f"stat -c %a {ETC}/postgresql.conf {ETC}/conf.d/own.conf"),
                         "600\n600")
        self.assertIn("node2: sync", self.one.run(f"{PROTECT} --mode sync 2>&1"))
        self.assertIn("runs on node1, with 1 current standby", output)
        password = re.search(
            r"replication_password=\W?(\w{32})", self.two.run("muster configure show"))
        self.assertNotIn(password[1], output + self.one.run("muster log; journalctl"))
        self.assertEqual(self.ask(READ_VIP, "select pg_is_in_recovery(), n,"
                                  " current_setting('work_mem') from t"), "t|1|7MB")
        self.two.run(f"test -s {ETC}/pg_hba.conf.before-muster")
        self.assertEqual(self.both(f"systemctl restart postgresql; systemctl is-active {UNIT}"),
                         ["inactive"] * 2)
        self.two.run(f"echo work_mem=8MB >{ETC}/conf.d/own.conf; muster postgresql reload")
        self.one.run(f"grep 8MB {ETC}/conf.d/own.conf && pg_ctlcluster $(ls /etc/postgresql) main reload")
        started = self.ask(VIP, "select pg_postmaster_start_time()")
        self.assertIn("nothing to change", self.two.run(f"{PROTECT} 2>&1"))
        self.two.run(f"sed -i '/by muster/d' {HBA}")
        output = self.two.run(f"{PROTECT} --format json")
        self.assertIn('"changed": true', output)
        self.assertNotIn("unchanged", output)
        self.both(f"sed -i '/by muster/s/^host/hostssl/; s/$/\\r/' {HBA}")
        self.two.run(f"{PROTECT} --without-standby block --max-lag 1MB --read-ip none")
        self.assertEqual(self.both(f"awk '/by muster/ {{print $1}}' {HBA}"),
                         ["hostssl\nhostssl"] * 2)
        self.both(f"sed -i s/^hostssl/host/ {HBA}; {PSQL} -c 'select pg_reload_conf()'")  # No TLS.
        self.assertEqual(self.ask(VIP, "select pg_postmaster_start_time()"), started)

        self.assertRegex(self.one.run("muster configure show | sed s/=1MB/=2MB/ | muster apply -"),
                         r"reload-agent .* on node2 +done")
        self.one.run("muster resource restart postgresql; muster wait")
        self.assertEqual(self.ask(VIP, "select pg_is_in_recovery()"), "f")
        self.one.run(PROTECT)  # Waits for the standby.
        self.one.run("muster --wait resource move postgresql node2")
        self.ask(VIP, "insert into t values (2)")
        self.two.run(f"{PSQL} -c 'create unlogged table cache as select 7'")
        self.assertNotIn("unknown", self.one.run("muster configure verify 2>&1", check=False))
        self.two.run(f"echo synchronous_standby_names=old >>{ETC}/conf.d/own.conf")
        self.assertNotIn("stays down", self.one.run("muster unprotect postgresql --yes --wait"))
        self.assertEqual(self.ask(VIP, "show synchronous_standby_names"), "")
        self.assertIn("7", self.two.run(f"{PSQL} -c 'table cache' -c 'drop table cache'"))
        self.assertEqual(self.ask(VIP, "insert into t values (3); select sum(n) from t"), "6")
        self.assertEqual(self.ask(VIP, "select count(*) from pg_replication_slots"), "0")
        self.assertEqual(self.both(f"systemctl is-active {UNIT}"), ["inactive", "active"])
        self.assertNotIn("postgresql", self.one.run("muster configure show"))
        self.assertEqual(self.both("ls /var/lib/muster-postgresql"), ["", ""])
        self.refused(f"--ip {VIP}", "is a standby")
        self.assertIn("runs on node2, with 1", self.two.run(f"{PROTECT} --ip {VIP} 2>&1"))

        self.two.run("muster --wait resource stop postgresql;"
                     " muster --wait configure delete postgresql postgresql-db postgresql-ip")
        self.assertIn("on the last primary", self.two.run("! muster unprotect postgresql 2>&1"))
        self.assertNotIn("stays stopped", self.two.run(f"{PROTECT} --name postgresql --ip {VIP}"))
        self.two.run(f"muster unprotect postgresql --yes && systemctl is-active {UNIT}")


class InLab(pgsql.DatabaseTest):
    @classmethod
    def make_lab(cls):
        return Lab(3, token_ms=5000)

    def prepare_lab(self):
        self.done("configure", "load", "update", "-",
                  text=pgsql.CONFIGURATION.splitlines()[0])

    def protect(self, arguments=""):
        result = json.loads(self.lab.shell("node1", f"{PROTECT} --format json {arguments}",
                                           timeout_s=180))
        return result["node"], result["standbys"]

    def store_record(self, text):
        self.done("--force", "configure", "property", "postgresql-db-replication:",
                  f"postgresql-db-record={text}")
        self.assertIn(f'"{text}"', self.good("configure", "show"))

    def test_stopped_database_and_new_node(self):
        self.lab.shell("node1", CREATE)
        self.lab.shell("node3", "rm -rf /etc/postgresql/* /var/lib/postgresql/*")
        self.lab.shell("node1", "printf '%s\\n' restore_command=false recovery_min_apply_delay=1h"
                       f" >{ETC}/conf.d/own.conf")
        preview = self.lab.shell("node1", f"{PROTECT} --ip {ADDRESS} --dry-run 2>&1")
        self.assertNotIn("tolerate", preview)
        self.assertEqual(re.findall(r"agent overrides (\w+)", preview),
                         ["recovery_min_apply_delay"])
        self.lab.shell("node1", f"cp -a {DATA} {DATA}.old")
        self.lab.halt("node3")
        self.assertIn("postgresql-ip-only-nodes", self.lab.shell(
            "node1", f"{PROTECT} --ip {ADDRESS} --nodes node1,node2 --dry-run"))
        self.assertEqual(self.protect(f"--ip {ADDRESS} --force"), ("node1", 1))
        process = self.lab.shell("node1", f"head -1 {DATA}/postmaster.pid")
        self.lab.boot("node3")
        self.lab.wait_online()
        self.lab.shell("node3", f"{CREATE}; pg_ctlcluster {VERSION} main start")
        self.done("--wait", "resource", "refresh", "postgresql", "node3")
        self.lab.shell("node3", f"{PSQL} -c 'select 1' && pg_dropcluster --stop {VERSION} main")
        self.assertEqual(self.protect(), ("node1", 2))
        self.assertIn("first move the primary", self.lab.shell("node1", f"! {PROTECT} --nodes node2,node3 2>&1"))
        self.assertEqual(self.protect("--nodes node1,node2"), ("node1", 1))
        self.assertEqual(self.protect("--nodes all"), ("node1", 2))
        self.assertEqual(self.lab.shell("node1", f"head -1 {DATA}/postmaster.pid"), process)
        self.done("--wait", "resource", "stop", "postgresql")  # As after an interrupted release.
        self.lab.halt("node3")
        self.assertIn("offline node might", self.lab.shell(
            "node1", "! muster unprotect postgresql --yes 2>&1"))
        self.lab.boot("node3")
        self.lab.wait_online()
        record = re.search(r'-record="(.*)"', self.good("configure", "show"))[1]
        self.store_record(f"{record} generation=7")
        self.assertIn("forced start", self.lab.shell(
            "node1", "! muster unprotect postgresql --yes 2>&1"))
        self.store_record(record)
        self.done("unprotect", "postgresql", "--yes")
        self.lab.shell("node1", f"{PSQL} -c 'create table t ()'")
        self.lab.shell("node1", f"pg_ctlcluster {VERSION} main stop; rm -r {DATA};"
                       f" mv {DATA}.old {DATA}")
        self.assertIn("has newer data", self.lab.shell("node1", f"! {PROTECT} --ip {ADDRESS} 2>&1"))

    def test_conversion(self):
        def inodes():
            return [self.lab.shell(node, f"stat -c %i,%w {pgsql.DATA}/PG_VERSION")
                    for node in self.lab.nodes]

        self.make_database("node2")
        self.done("configure", "load", "update", "-", text=pgsql.CONFIGURATION)
        client = self.begin_client()
        self.wait_for_replica(self.wait_for_writes("at first"))
        before = inodes()
        self.assertEqual(self.protect(), ("node2", 2))
        self.assertEqual(self.wait_for_writes("after the conversion"), "node2")
        self.assertEqual(inodes(), before)
        self.assertNotRegex(self.good("configure", "show"), "heartbeat:pgsql|data-status")
        self.done("unprotect", "postgresql", "--yes")
        self.assertEqual(self.wait_for_writes("after the release"), "node2")
        self.end_client(client)
        self.assert_nothing_lost("node2")


if __name__ == "__main__":
    if not PROGRAMS or not shutil.which("systemd-nspawn"):
        print("postgresql or systemd-nspawn is not installed")
        sys.exit(SKIPPED)
    run_tests()
