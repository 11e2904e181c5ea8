#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""ocf:muster:postgresql while a client writes: each way to rejoin, and each kind of bad input."""

import os
import re
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from lab import SKIPPED, kernel, run_tests  # noqa: E402
from postgresql import BINDIR, CLONE, DATA, LOCAL, PRIMITIVE, STATE, PostgresqlTest  # noqa: E402


class Rejoin(PostgresqlTest):
    def test_a_switchover_and_a_restart_need_no_repair(self):
        for node in self.standbys[0], self.primary:
            self.await_attribute(node, "replication-state", "sync")
            self.good("resource", "move", CLONE, node)
            self.recover()
            self.assertEqual(self.primary, node)
        self.good("resource", "restart", CLONE)
        self.recover()
        self.assertEqual([self.repairs(node) for node in self.lab.nodes], [[], [], []])

    def test_a_diverged_primary_is_rewound(self):
        self.database.execute(self.primary, "checkpoint")
        for node in self.lab.nodes:
            self.as_postgres(node, "umask 277; uname -n >$PGDATA/server.key; ln -s server.key $PGDATA/own.pem")
        old = self.crash_with_own_row(-1)
        self.recover()
        self.assertEqual(self.as_postgres(old, "test -L $PGDATA/own.pem; cat $PGDATA/own.pem"), f"{old}\n")
        self.assertEqual(self.repairs(old), ["rewinding"], self.read_log(old))
        self.assertEqual(self.database.execute(old, "select 1 from written where number = -1"), [])

    def test_a_killed_copy_is_repeated(self):
        node = self.standbys[0]
        self.standby(node)
        self.as_postgres(node, "rm -r $PGDATA")
        self.lab.write(node, "/run/slow", '#!/bin/sh\nexec /var/lib/pg_basebackup --max-rate=32k "$@"\n')
        self.lab.shell(node, f"chmod 755 /run/slow; cp {BINDIR}/pg_basebackup /var/lib;"
                             f"mount --bind /run/slow {BINDIR}/pg_basebackup")
        self.online(node)
        self.lab.wait(lambda: self.lab.shell(node, "pgrep -cx pg_basebackup", check=False).strip() == "2",
                      "the copy receives WAL")
        self.lab.shell(node, f"umount -l {BINDIR}/pg_basebackup; pkill -KILL --oldest -x pg_basebackup")
        self.recover()
        self.assertFalse(self.lab.files(node, f"{DATA}.saved-*"))

    def test_a_power_loss_of_all_nodes(self):
        for action in self.lab.cut, self.lab.boot:
            for node in self.lab.nodes:
                action(node)
        self.lab.wait_online()
        self.recover()

    def test_the_supervisor_and_the_record_return(self):
        before = self.as_postgres(self.primary, "head -1 $PGDATA/postmaster.pid")
        self.lab.shell(self.primary, "pkill -KILL -x muster-postgres")
        self.good("configure", "delete", f"{PRIMITIVE}-replication", "--force")
        self.standby(self.standbys[0])
        self.database.wait_for_writes()
        self.online(self.standbys[0])
        self.recover()
        self.assertEqual(self.as_postgres(self.primary, "head -1 $PGDATA/postmaster.pid"), before)

    def test_the_supervisor_is_not_root_and_is_replaced_with_its_relay(self):
        def find():
            return self.lab.shell(self.primary, "ps -C muster-postgres -o pid=,ruser=,euser=,suser=",
                                  check=False).split()
        pid, *users = find()
        self.assertEqual(users, ["postgres"] * 3)
        self.lab.shell(self.primary, "kill -KILL $(pgrep --oldest -x muster-pg-relay)")
        self.lab.wait(lambda: find()[:1] not in ([], [pid]), "a new supervisor")

    def test_a_slot_is_limited_and_its_standby_is_copied(self):
        node = self.standbys[0]
        self.parameter("max_slot_size", "2MB")
        self.standby(node)
        for statement in "alter system set wal_keep_size = 0", "select pg_reload_conf()":
            self.database.execute(self.primary, statement)
        needed = self.database.execute(self.primary, "select pg_walfile_name(pg_current_wal_lsn())")[0]
        self.lab.wait(lambda: not self.database.execute(self.primary, f"""
            do $$ begin perform pg_switch_wal(); end $$; checkpoint;
            select 1 from pg_ls_waldir() where name = '{needed}'"""), "the WAL is removed")
        for statement in "alter system reset wal_keep_size", "select pg_reload_conf()":
            self.database.execute(self.primary, statement)
        self.parameter("max_slot_size", "1GB")
        self.online(node)
        self.recover()
        self.assertEqual(self.repairs(node), ["copying"])
        self.lab.wait(lambda: not self.lab.files(node, f"{DATA}.*"), "the old data is deleted")


class Archive(PostgresqlTest):
    """Each node has a part of the archive. As in PostgreSQL's manual, the command refuses a duplicate."""

    settings = f"""archive_mode = on
archive_command = 'while test -e /run/hang; do sleep 0.1; done; test ! -f {DATA}-%f && cp %p {DATA}-%f'
wal_keep_size = 0"""

    def make_backlog(self):
        self.lab.shell(self.primary, "touch /run/hang")
        return [self.database.execute(self.primary, "comment on table written is 'new';"
                                      "select pg_walfile_name(pg_switch_wal())")[0] for _ in range(4)]

    def recycle_wal(self):
        for node in self.primary, *self.standbys:
            self.await_attribute(node, "postgresql", "backlog=kept")
            self.database.execute(node, "checkpoint")

    def digests(self, node, prefix, names):
        return self.lab.shell(node, "".join(f"cksum <{prefix}{name};" for name in names), check=False)

    def test_a_new_standby_inherits_the_backlog_in_a_switchover(self):
        old, new = self.primary, self.standbys[0]
        self.standby(new)
        self.as_postgres(new, "rm -r $PGDATA")
        names = self.make_backlog()
        expected = self.digests(old, f"{DATA}/pg_wal/", names)
        self.online(new)
        self.recover()
        self.recycle_wal()
        self.good("resource", "move", CLONE, new)
        self.lab.wait(lambda: self.digests(new, f"{DATA}-", names) == expected, "the backlog is archived")
        self.lab.shell(old, "rm /run/hang")
        self.recover()
        self.assertEqual(self.repairs(old), [])
        self.assertFalse(self.lab.files(new, f"{STATE}/archive-gap"))

    def test_a_duplicate_does_not_block_the_backlog_after_a_failover(self):
        old, (duplicate, *names) = self.primary, self.make_backlog()
        expected = self.digests(old, f"{DATA}/pg_wal/", names)
        for node in self.standbys:
            self.as_postgres(node, f"touch $PGDATA-{duplicate}")
        self.recycle_wal()
        self.lab.cut(old)
        new = self.lab.wait(self.database.find_primary, "a failover")
        self.lab.boot(old)
        self.lab.wait(lambda: self.digests(new, f"{DATA}-", names) == expected, "the backlog is archived")
        for node in self.standbys:
            self.as_postgres(node, f"rm $PGDATA-{duplicate}")
        self.lab.wait_online()

    def test_an_invalidated_slot_is_replaced(self):
        self.await_attribute(self.primary, "postgresql", "backlog=kept")
        setting = self.database.execute(self.primary, "select min(name) from pg_settings where name in "
                                        "('idle_replication_slot_timeout', 'max_slot_wal_keep_size')")[0]
        self.make_backlog()
        self.recover()
        for statement in f"alter system set {setting} = 1", "select pg_reload_conf()":
            self.database.execute(self.primary, statement)
        self.lab.wait(lambda: self.database.execute(self.primary, "checkpoint")
                      or re.search("invalidating .*muster_archive", self.read_log(self.primary)), "the slot is lost")
        for statement in f"alter system reset {setting}", "select pg_reload_conf()":
            self.database.execute(self.primary, statement)
        self.lab.shell(self.primary, "rm /run/hang")
        self.lab.wait(lambda: self.database.execute(self.primary, "select wal_status from pg_replication_slots "
                                                    "where slot_name ~ 'archive'") == ["reserved"], "a new slot")

    def test_the_slot_is_limited_while_musterd_is_down(self):
        def has_slot():
            return self.database.execute(node, "select 1 from pg_replication_slots where slot_name ~ 'archive'")
        node = self.standbys[0]
        self.lab.wait(has_slot, "the slot exists")
        self.parameter("max_slot_size", "8MB")
        self.good("configure", "property", "maintenance-mode=true", "--wait")
        self.lab.stop_daemon(node)
        for _ in range(10):
            self.database.execute(self.primary, "comment on table written is 'new'; select pg_switch_wal()")
        self.lab.wait(lambda: not has_slot(), "the slot is dropped")
        self.lab.start_daemon(node)
        self.lab.wait_online()
        self.good("configure", "property", "maintenance-mode=false", "--wait")
        self.lab.wait(has_slot, "the slot is back")


class Modes(PostgresqlTest):
    def test_writes_block_without_a_standby(self):
        self.parameter("without_standby", "block")
        self.standby(*self.standbys)
        self.await_attribute(self.primary, "replication-problem", "commits wait for a standby")
        with self.assertRaises(TimeoutError):
            self.database.execute(self.primary, "insert into written values (-2)", 1)
        self.parameter("without_standby", "continue")
        self.database.wait_for_writes()
        self.assertIn(f"holders={self.primary} ", self.good("configure", "show"))
        self.online(*self.standbys)

    def test_a_mistyped_parameter_stops_nothing(self):
        self.parameter("max_lag", "much", "--force")
        self.await_attribute(self.primary, "replication-problem", "max_lag is invalid")
        self.parameter("max_lag", "16MB")
        self.parameter("without_standby", "blok", "--force")
        self.await_attribute(self.primary, "replication-required", "1")
        self.parameter("without_standby", "continue")
        self.assertNotIn("shutdown request", self.read_log(self.primary)[self.offsets[self.primary]:])

    def test_a_limit_can_be_lowered_and_raised_on_the_primary(self):
        self.parameter("standby_timeout", "60s")
        for nodes, value in (self.lab.nodes, "50"), ([self.primary], "120"):
            for node in nodes:
                self.database.execute(node, f"alter system set max_connections = {value}")
            self.good("resource", "restart", CLONE)
            self.recover()
            self.assertEqual(self.database.execute(self.primary, "show max_connections"), [value])
        self.await_attribute(self.standbys[0], "replication-notice", "max_connections was raised")
        self.assertEqual([self.repairs(node) for node in self.lab.nodes], [[], [], []])
        for node in self.standbys:
            self.database.execute(node, "alter system set max_connections = 120")
        self.parameter("standby_timeout", "2s")

    def test_a_role_without_synchronous_commits_is_shown(self):
        self.database.execute(self.primary, "create role hasty; alter role hasty set synchronous_commit = off")
        self.await_attribute(self.primary, "replication-notice", "lowers synchronous_commit")
        self.database.execute(self.primary, "drop role hasty")

    def test_a_stale_standby_is_promoted_only_by_force(self):
        old, (new, other) = self.primary, self.standbys
        self.database.close()
        self.standby(new, other)
        self.database.execute(old, "insert into written values (-3)", 60)
        self.standby(old)
        self.online(new, other)
        self.await_attribute(new, "replication-problem", f"only {old} can have all commits")
        self.assertIsNone(self.database.find_primary())
        self.good("node", "status-attr", new, "set", f"force-promote-{PRIMITIVE}", "true")
        self.database.wait_for_redundancy([new, other])
        self.online(old)
        self.assertIn('"-3"', self.take_saved_rows(old))
        self.assertNotIn('"-3"', self.take_saved_rows(other))
        self.restart_client()

    def test_an_asynchronous_failover_keeps_the_old_data(self):
        self.parameter("mode", "async")
        self.await_attribute(self.standbys[0], "replication-state", "async")
        self.database.close()
        for node in self.standbys:
            self.lab.wait(lambda one=node: set(self.database.read_rows(one, "true"))
                          >= set(self.database.acknowledged()), "the standby has all rows")
        self.assertIn('"-4"', self.take_saved_rows(self.crash_with_own_row(-4)))
        self.parameter("mode", "sync")
        self.restart_client()

    def restart_client(self):
        self.database.verify()
        self.database.execute(self.database.wait_for_redundancy(), "truncate written")
        os.truncate(self.database.path, 0)
        self.database.start_client()


class BadInput(PostgresqlTest):
    def test_another_database_is_left_alone(self):
        node = self.standbys[0]
        self.standby(node)
        self.as_postgres(node, "rm -r $PGDATA; initdb -N; pg_ctl -l /dev/null start; psql -c analyze;"
                               "pg_ctl stop; cp -a $PGDATA $PGDATA-unused;"
                               "pg_ctl -l /dev/null start; psql -c 'create table mine ()'")
        self.lab.shell(node, f"rm {STATE}/state")
        self.good("resource", "refresh", "--wait")
        self.online(node)
        self.await_attribute(node, "replication-problem", "another database runs")
        self.standby(node)
        self.as_postgres(node, "psql -c 'table mine'; pg_ctl stop")
        digest = "tar c $PGDATA 2>/dev/null | cksum"
        before = self.as_postgres(node, digest)
        self.online(node)
        self.await_attribute(node, "replication-problem", "contains another database")
        self.assertEqual(self.as_postgres(node, digest), before)
        self.standby(node)
        self.as_postgres(node, "echo 14 >$PGDATA/PG_VERSION")
        self.tool("node", "online", node, "--wait")
        self.assertIn("has data of PostgreSQL 14", str(self.status()["problems"]))
        self.as_postgres(node, "rm -r $PGDATA; mv $PGDATA-unused $PGDATA")
        self.good("resource", "cleanup")
        self.recover()
        self.assertTrue(self.lab.files(node, f"{DATA}.unused-*/PG_VERSION"))

    def test_a_tablespace_needs_its_directory_and_space(self):
        node, space = self.standbys[0], f"{DATA}-space"
        for one in self.lab.nodes:
            self.as_postgres(one, f"mkdir {space}")
        for statement in (f"create tablespace space location '{space}'",
                          "create table spaced tablespace space as select 7"):
            self.database.execute(self.primary, statement)
        self.standby(node)
        self.as_postgres(node, f"rm -r $PGDATA; touch {space}/mine")
        self.online(node)
        self.await_attribute(node, "replication-problem", f"{space} is not empty")
        self.lab.shell(node, f"test -e {space}/mine && mount -t tmpfs -o size=1m,uid=postgres small {space}")
        self.await_attribute(node, "replication-problem", "MB of free space")
        self.lab.shell(node, f"umount {space}; rm -r {space}")
        self.recover()
        self.assertEqual(self.database.execute(node, "table spaced"), ["7"])
        for statement in "drop table spaced", "drop tablespace space":
            self.database.execute(self.primary, statement)
        self.lab.wait(lambda: not self.lab.files(node, f"{space}/*"), "the tablespace is dropped")

    def test_a_wrong_configuration_causes_no_copy(self):
        node = self.standbys[0]
        self.as_postgres(node, "echo 'shared_preload_libraries = typo' >>$PGDATA/postgresql.conf; pg_ctl stop -W")
        self.await_attribute(node, "replication-problem", "typo")
        self.lab.wait(lambda: self.read_log(node).count('] FATAL:  could not access file "typo"') > 3, "four starts")
        self.as_postgres(node, "sed -i /typo/d $PGDATA/postgresql.conf")
        self.recover()
        self.assertEqual(self.repairs(node), [])

    def test_blocked_replication_is_shown(self):
        self.as_postgres(self.primary, "sed -i '1i host replication all all reject' $PGDATA/pg_hba.conf;"
                                       "pg_ctl reload")
        self.lab.wait(lambda: not self.database.execute(
            self.primary, "select pg_terminate_backend(pid) from pg_stat_replication"), "no standby")
        self.await_attribute(self.standbys[0], "replication-problem", "pg_hba.conf")
        self.database.wait_for_writes()
        self.as_postgres(self.primary, "sed -i 1d $PGDATA/pg_hba.conf; pg_ctl reload")
        self.recover()
        self.assertEqual(self.repairs(self.standbys[0]), [])

    def test_a_standby_that_is_promoted_by_hand_acknowledges_nothing(self):
        node, primary = self.standbys[0], self.primary
        self.good("resource", "maintenance", CLONE, "on", "--wait")
        self.as_postgres(node, "pg_ctl promote")
        with self.assertRaises(TimeoutError):
            self.database.execute(node, "insert into written values (-5)", 1)
        self.database.execute(node, f"{LOCAL} insert into written values (-6)")
        self.good("resource", "maintenance", CLONE, "off")
        self.recover()
        self.assertEqual(self.primary, primary)
        self.assertIn('"-6"', self.take_saved_rows(node))

    def check_that_a_copy_cannot_stream(self, node, error):
        self.as_postgres(node, "pg_basebackup -h /run/postgresql -N -c fast -D $PGDATA-copy")
        self.standby(node)
        self.as_postgres(node, "pg_ctl -D $PGDATA-copy -l $PGDATA-copy/log -o '-p 5440 --recovery-target= "
                               "--restore-command=' start")
        self.lab.wait(lambda: error in kernel.read_text(f"{self.lab.root(node)}{DATA}-copy/log"), "the copy fails")
        self.assertNotIn(node, self.database.find_standbys(self.primary, is_sync=False))
        self.online(node)
        self.recover()
        self.as_postgres(node, "pg_ctl -D $PGDATA-copy -m immediate stop; rm -r $PGDATA-copy")

    def test_a_restored_backup_is_no_standby(self):
        self.check_that_a_copy_cannot_stream(self.standbys[0], "muster_standby_only")

    def test_a_standby_that_is_restarted_by_hand_streams_unlike_its_backup(self):
        node = self.standbys[0]
        self.good("resource", "maintenance", CLONE, "on", "--wait")
        self.as_postgres(node, "pg_ctl -s -l /dev/null restart")
        self.await_attribute(node, "replication-notice", "started by hand")
        self.recover()
        self.good("resource", "maintenance", CLONE, "off", "--wait")
        self.check_that_a_copy_cannot_stream(node, "no password supplied")

    def test_a_primary_that_is_restarted_by_hand_stays(self):
        self.good("resource", "maintenance", CLONE, "on", "--wait")
        self.as_postgres(self.primary, "pg_ctl -s stop")
        self.await_attribute(self.primary, "replication-state", "failed")
        # The maintenance ends before the supervisor has seen the new server.
        self.lab.shell(self.primary, "pkill -STOP -x muster-postgres")
        before = self.as_postgres(self.primary, "pg_ctl -s -l /dev/null restart; head -1 $PGDATA/postmaster.pid")
        self.good("resource", "maintenance", CLONE, "off", "--wait")
        self.lab.shell(self.primary, "pkill -CONT -x muster-postgres")
        self.good("resource", "refresh", "--wait")
        self.recover()
        self.assertEqual(self.as_postgres(self.primary, "head -1 $PGDATA/postmaster.pid"), before)


if __name__ == "__main__":
    if not BINDIR:
        print("PostgreSQL is not installed; cts/packages installs it")
        sys.exit(SKIPPED)
    run_tests()
