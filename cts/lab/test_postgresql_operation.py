#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The daily operation of a database under ocf:muster:postgresql with quorum commit, while a client writes."""

import os
import sys
import unittest

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from lab import SKIPPED, Lab, run_tests  # noqa: E402
from pg_surroundings import (NEW_BINDIR, Repository, Subscriber, delay_flushes, install_slow_disk,  # noqa: E402
                             make_shared_directory)
from postgresql import BINDIR, CLONE, DATA, PRIMITIVE, Database, PostgresqlTest  # noqa: E402

TIMELINE = "select left(pg_walfile_name(pg_current_wal_lsn()), 8)"
SWITCH = "comment on table written is 'new'; select pg_walfile_name(pg_switch_wal())"


class QuorumTest(PostgresqlTest):
    bindir = BINDIR
    settings = "wal_level = logical"

    @classmethod
    def make_lab(cls):
        cls.directory = cls.enterClassContext(make_shared_directory())
        return Lab(3, "--share", cls.directory, "--in-memory", token_ms=2000)

    @classmethod
    def prepare_nodes(cls):
        pass

    @classmethod
    def prepare_lab(cls):
        cls.database = cls.enterClassContext(Database(cls.lab, cls.bindir))
        cls.prepare_nodes()
        cls.database.create(fsync=True, settings=cls.settings)
        cls.database.configure("mode=quorum storage_timeout=8s")
        cls.database.start_client()

    def recover(self, is_sync=True):
        super().recover(is_sync)
        self.await_setting("ANY 1")
        for node in self.standbys:
            self.await_attribute(node, "replication-state", "sync")

    def await_setting(self, text):
        self.lab.wait(lambda: text in str(self.database.query(self.primary, "show synchronous_standby_names")), text)

    def await_health(self):
        self.lab.wait(lambda: self.status()["health"] == "healthy", "the cluster is healthy")

    def everywhere(self, statement):
        return [self.database.execute(node, statement)[0] for node in self.lab.nodes]

    def fail_over(self):
        self.lab.cut(self.primary)
        new = self.lab.wait(self.database.find_primary, "a failover")
        self.database.verify()
        self.lab.boot(self.primary)
        self.lab.wait_online()
        return new


class Failures(QuorumTest):
    settings = "max_standby_streaming_delay = -1"

    @classmethod
    def prepare_nodes(cls):
        for node in cls.lab.nodes:
            install_slow_disk(cls.lab, node)

    def test_a_standby_that_is_behind_fetches_the_commits_before_its_promotion(self):
        behind, ahead = self.standbys
        self.parameter("standby_timeout", "60s")
        self.good("configure", "location", "never", CLONE, "role=Promoted", "-inf:", ahead, "--wait")
        self.recover()
        sender = self.database.execute(
            self.primary, f"select pid from pg_stat_replication where application_name = '{behind}'")[0]
        self.lab.run(self.primary, "kill", "-STOP", sender)
        self.database.wait_for_writes()
        self.assertEqual(self.fail_over(), behind)
        self.assertIn("fetching the last WAL", self.read_log(behind)[self.offsets[behind]:])
        self.good("configure", "delete", "never")
        self.parameter("standby_timeout", "5s")

    def test_a_change_of_the_standbys_is_completed_without_the_daemon(self):
        self.parameter("standby_timeout", "60s")
        self.recover()
        sender = self.database.execute(self.primary, "select min(pid) from pg_stat_replication")[0]
        self.lab.run(self.primary, "kill", "-STOP", sender)
        self.parameter("mode", "sync")
        self.await_setting("no standby")
        self.good("configure", "property", "maintenance-mode=true", "--wait")
        self.lab.stop_daemon(self.primary)
        self.lab.run(self.primary, "kill", "-CONT", sender)
        self.database.wait_for_writes()
        self.lab.start_daemon(self.primary)
        self.lab.wait_online()
        self.good("configure", "property", "maintenance-mode=false", "--wait")
        self.parameter("mode", "quorum")
        self.parameter("standby_timeout", "5s")

    def test_the_standby_whose_replay_is_free_is_promoted(self):
        blocked, free = self.standbys
        self.database.execute(self.primary, "create table report ()")
        self.lab.wait(lambda: self.database.query(blocked, "select count(*) from report"), "the table exists")

        def is_locked():
            self.database.query(blocked, "select count(*), pg_sleep(600) from report", 1)
            return self.database.query(blocked, "select 1 from pg_stat_activity where wait_event = 'PgSleep'")
        self.lab.wait(is_locked, "a query holds the table")
        self.database.execute(self.primary, "drop table report")
        self.await_attribute(blocked, "master", "96")
        self.assertEqual(self.fail_over(), free)

    def test_a_slow_standby_is_reported_and_not_awaited(self):
        slow, fast = self.standbys
        delay_flushes(self.lab, slow, 400)
        self.await_attribute(self.primary, "replication-problem", f"the standby on {slow} is slow")
        self.await_setting(f'FIRST 1 ("{fast}")')
        self.parameter("async_nodes", slow)
        self.await_attribute(slow, "replication-state", "async")
        self.await_health()
        self.assertIn("asynchronous only", self.tool("resource", "move", CLONE, slow).stderr)
        delay_flushes(self.lab, slow, 0)
        self.good("resource", "param", PRIMITIVE, "delete", "async_nodes", "--wait")

    def test_a_hung_primary_is_replaced_unlike_a_slow_one(self):
        old = self.primary
        delay_flushes(self.lab, old, 1500)
        for _ in range(2):
            self.database.wait_for_writes()
        self.assertEqual(self.database.attributes("replication-state", old)[old], "primary")
        delay_flushes(self.lab, old, 600000)
        try:
            self.lab.wait(lambda: self.database.find_primary() in self.standbys, "a failover")
            self.await_attribute(old, "replication-problem", "storage completes no flush")
            # The monitor fails, unless the lowered score has already moved the primary.
            self.lab.wait(lambda: "storage completes no flush" in str(self.status()["problems"]),
                          "the status names the cause")
        finally:
            delay_flushes(self.lab, old, 0)


class Settings(QuorumTest):
    def reload(self, *options, node=None):
        return self.tool("postgresql", "reload", *options, node=node or self.primary)

    def append(self, node, name, line):
        self.as_postgres(node, f"echo '{line} # test' >>$PGDATA/{name}")

    def revert(self, node):
        self.as_postgres(node, "sed -i '/# test/d' $PGDATA/*.conf")

    def test_a_change_is_reported_distributed_and_applied(self):
        self.database.execute(self.primary, "alter system set max_connections = 60")
        self.as_postgres(self.primary, "cd $PGDATA; mkdir more; echo work_mem=7MB >more/a.conf;"
                         " echo include_dir=more >>postgresql.conf; echo local a a reject >>pg_hba.conf")
        self.as_postgres(self.standbys[0], "cd $PGDATA; mkdir more; echo jit=off >more/a.local.conf;"
                         " echo work_mem=9MB >more/deleted.conf")
        for text in "postgresql.conf", "ALTER SYSTEM", "pg_hba.conf":
            self.await_attribute(self.primary, "replication-problem", text)
        self.assertIn('would lose "ALTER SYSTEM SET max_connections"', self.reload(node=self.standbys[0]).stderr)
        self.assertIn("set work_mem", self.reload("--dry-run").stdout)
        self.assertFalse(self.lab.files(self.standbys[0], f"{DATA}/more/a.conf"))
        done = self.reload()
        self.assertEqual(done.returncode, 0, done.stderr)
        self.lab.wait(lambda: self.everywhere("show work_mem") == ["7MB"] * 3, "the reload")
        self.assertCountEqual(self.everywhere("show jit"), ["off", "on", "on"])
        self.await_attribute(self.standbys[0], "replication-notice", "restart is pending for max_connections")
        self.good("configure", "load", "update", "-", "--wait",
                  text=f"primitive app ocf:heartbeat:Dummy\norder app-last Mandatory: {CLONE}:promote app:start\n")
        self.assertIn('"app"', self.good("resource", "restart", CLONE, "--format", "json"))
        self.good("--force", "configure", "delete", "app", "--wait")
        self.assertEqual(self.everywhere("show max_connections"), ["60"] * 3)
        self.await_health()

    def test_a_mistake_stops_nothing(self):
        started = self.everywhere("select pg_postmaster_start_time()")
        for name, line, cause in (("postgresql.conf", "work_mem = much", "work_mem"),
                                  ("postgresql.conf", "shared_preload_libraries = typo", "typo"),
                                  ("postgresql.conf", "session_preload_libraries = absent", "absent"),
                                  ("postgresql.conf", "local_preload_libraries = none", "plugins/none"),
                                  ("postgresql.conf", "listen_addresses = localhost", "would cut off"),
                                  ("pg_hba.conf", "local all all typo", "typo")):
            self.append(self.standbys[0], name, line)
            for done in self.reload(node=self.standbys[0]), self.tool("resource", "restart", CLONE):
                self.assertEqual(done.returncode, 1)
                self.assertIn(cause, done.stderr)
            self.await_attribute(self.standbys[0], "replication-problem", cause)
            self.revert(self.standbys[0])
        self.append(self.primary, "own.local.conf", "jit = off")
        self.append(self.primary, "postgresql.conf", r"include '\'own.local.conf\''")
        self.assertIn("own.local.conf, which is missing", self.reload().stderr)
        self.revert(self.primary)
        self.append(self.standbys[0], "postgresql.conf", "typo = 1")
        self.await_attribute(self.standbys[0], "master", "-INFINITY")
        self.revert(self.standbys[0])
        self.assertEqual(self.everywhere("select pg_postmaster_start_time()"), started)

    def test_a_standby_that_locks_the_agent_out_does_not_count(self):
        node = self.standbys[0]
        self.as_postgres(node, "sed -i '1i local all postgres scram-sha-256 # test' $PGDATA/pg_hba.conf")
        self.assertIn("would lock the agent out", self.reload(node=node).stderr)
        self.as_postgres(node, "sed -i '1i local all +postgres peer' $PGDATA/pg_hba.conf")
        self.append(node, "pg_hba.conf", "hostssl all all all reject")
        self.assertEqual(self.reload("--dry-run", node=node).returncode, 0)
        self.as_postgres(node, "sed -i 1d $PGDATA/pg_hba.conf; pg_ctl reload")
        self.await_attribute(node, "replication-problem", "could not be promoted")
        self.await_attribute(node, "master", "-INFINITY")
        self.revert(node)
        self.as_postgres(node, "pg_ctl reload")

    def test_a_restart_keeps_what_a_switchover_would_leave_behind(self):
        primary, timeline = self.primary, self.database.execute(self.primary, TIMELINE)
        self.database.execute(primary, "select pg_create_logical_replication_slot('feed', 'pgoutput')")
        self.append(self.standbys[0], "postgresql.conf", "wal_level = replica")
        self.assertIn("would cut off", self.reload(node=self.standbys[0]).stderr)
        self.revert(self.standbys[0])
        self.database.execute(primary, "create unlogged table cache as select 7")
        for text in "unlogged", "feed":
            self.await_attribute(primary, "replication-loss", text)
        done = self.done("resource", "move", CLONE, self.standbys[0], "--dry-run")
        self.assertRegex(done.stdout + done.stderr, "leaves behind.*unlogged tables.*slots feed")
        for verbs in ["restart"], ["stop", "start"]:
            for verb in verbs:
                self.good("resource", verb, CLONE, "--wait")
            self.recover()
            self.assertEqual(self.database.execute(primary, f"table cache; {TIMELINE}"), ["7", *timeline])
        self.standby(*self.standbys)
        self.append(primary, "postgresql.conf", "unix_socket_directories = missing")
        self.assertIn("does not start", self.tool("resource", "restart", CLONE).stderr)
        self.lab.wait(lambda: "promote failed" in str(self.status()["problems"]), "another start fails")
        self.revert(primary)
        self.good("resource", "cleanup")
        self.online(*self.standbys)
        self.recover()
        self.assertEqual(self.database.execute(primary, f"table cache; {TIMELINE}"), ["7", *timeline])
        self.database.execute(primary, "drop table cache; select pg_drop_replication_slot('feed')")

    def test_a_restart_reaches_a_primary_from_which_nothing_streams(self):
        self.as_postgres(self.primary, "sed -i '1i host all,replication muster_replication all reject # test'"
                         " $PGDATA/pg_hba.conf; pg_ctl reload")
        self.lab.wait(lambda: not self.database.execute(
            self.primary, "select pg_terminate_backend(pid) from pg_stat_replication"), "no standby")
        for node in self.standbys:
            self.await_attribute(node, "replication-problem", "cannot replicate")
        self.revert(self.primary)
        self.good("resource", "restart", CLONE)

    def test_a_rewind_loses_no_setting(self):
        self.database.execute(self.primary, "checkpoint")
        self.database.execute(self.primary, "alter system set lock_timeout = '77s'")
        old = self.crash_with_own_row(-1)
        self.recover()
        self.assertEqual(self.repairs(old), ["rewinding"])
        self.good("postgresql", "reload", node=old)
        self.lab.wait(lambda: self.everywhere("show lock_timeout") == ["77s"] * 3, "the reload")


class Backups(QuorumTest):
    @classmethod
    def prepare_nodes(cls):
        cls.repository = Repository(cls.database, cls.directory)
        cls.settings = f"{cls.repository.settings}wal_keep_size = 0"

    def test_the_archive_is_watched_and_serves_standbys_and_restores(self):
        self.database.execute(self.primary, SWITCH)
        self.await_attribute(self.primary, "replication-problem", "archive is failing")
        self.repository.back_up(self.primary)
        self.await_health()
        node = self.standbys[0]
        self.parameter("max_slot_size", "2MB")
        self.standby(node)
        self.good("resource", "move", CLONE, self.standbys[1])
        needed = self.database.execute(self.standbys[1], SWITCH)[0]
        self.lab.wait(lambda: len(self.database.execute(self.standbys[1], f"""{SWITCH}; checkpoint;
            select 1 from pg_ls_waldir() where name = '{needed}'""")) == 1, "the WAL is removed", pause_s=0.5)
        self.parameter("max_slot_size", "1GB")
        self.online(node)
        self.recover()
        self.assertIn("catching up from the WAL archive", self.read_log(node))
        self.assertEqual(self.repairs(node), [])
        self.repository.verify(self.primary)
        self.check_that_old_data_gets_a_new_timeline()

    def check_that_old_data_gets_a_new_timeline(self):
        node, (timeline,) = self.standbys[0], self.database.execute(self.primary, TIMELINE)
        self.standby(node)
        self.good("resource", "move", CLONE, self.standbys[1])
        self.repository.run(self.standbys[1], "check")
        self.database.close()
        self.good("resource", "stop", CLONE, "--wait")
        self.online(node)
        self.good("node", "status-attr", node, "set", f"force-promote-{PRIMITIVE}", "true")
        self.good("resource", "start", CLONE)
        self.assertEqual(self.database.wait_for_redundancy(), node)
        self.assertEqual(int(self.database.execute(node, TIMELINE)[0], 16), int(timeline, 16) + 2)
        self.database.execute(node, "truncate written")
        os.truncate(self.database.path, 0)
        self.database.start_client()
        self.repository.run(node, "check")


@unittest.skipUnless(NEW_BINDIR, "PostgreSQL 17 is not installed; see cts/packages")
class Logical(QuorumTest):
    bindir = NEW_BINDIR

    def test_a_subscriber_follows_the_primary(self):
        first = self.primary
        subscriber = Subscriber(self.database, self.directory, first)
        for node in self.lab.nodes:
            self.await_attribute(node, "postgresql", "slots=")
        for action in (lambda: self.good("resource", "move", CLONE, self.standbys[0]),
                       lambda: self.good("resource", "move", CLONE, first),
                       lambda: self.good("resource", "restart", CLONE), self.fail_over):
            self.recover()
            action()
            self.recover()
            subscriber.verify(self.primary)
        self.assertEqual(self.database.execute(self.primary, "show synchronized_standby_slots")[0].count("muster"), 2)


if __name__ == "__main__":
    if not BINDIR:
        print("PostgreSQL is not installed; cts/packages installs it")
        sys.exit(SKIPPED)
    run_tests()
