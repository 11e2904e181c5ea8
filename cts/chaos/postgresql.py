#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Inject random faults into a database under ocf:muster:postgresql while clients write.

    sudo MUSTER_TREE=DIR cts/chaos/postgresql.py --shape witness --seed 1 --rounds 100

A round injects a fault and ends it. Nothing is repaired or cleaned up. Then every node must have
every acknowledged row, two servers must never have acknowledged writes at the same time, all
standbys must be synchronous again, and the status must agree.

A round is a hit if its fault provably took effect: a second fault found the promotion, rewind or
copy still running, or a write failed for lack of space. The seed determines the faults, but not
their timing. A power cut of the lab kills processes, but does not discard unsynchronized writes.
MUSTER_PG_BINDIR selects the version of PostgreSQL.

--surroundings adds pgBackRest and a logical subscriber. The subscriber must have every row after
each round, and so must a restore of the first backup at the end. "cts/packages soak" installs
PostgreSQL 17 and a pgBackRest for it.

Exit status: 0 passed; 1 a safety rule was violated; 2 the database did not recover, a command
failed, or a kind of fault never hit.
"""

import argparse
import collections
import os
import random
import signal
import statistics
import sys
import time

sys.dont_write_bytecode = True
sys.path.insert(0, f"{os.path.dirname(os.path.abspath(__file__))}/../lab")
from database import log, poll  # noqa: E402
from lab import Lab, LabError, kernel  # noqa: E402
from pg_machines import VOLUMES, Machines  # noqa: E402
from pg_oracle import CheckedDatabase  # noqa: E402
from pg_surroundings import (NEW_BINDIR, Repository, Subscriber, delay_flushes, install_slow_disk,  # noqa: E402
                             make_shared_directory)
from postgresql import BINDIR, CLONE, PRIMITIVE  # noqa: E402

SHAPES = {"power": (3,), "watchdog": (3, "--watchdog"), "witness": (2, "--witness")}
# Each is a method of Round. They are drawn from a shuffled deck, so that a short run has all.
DECK = {"cut_one": 2, "cut_all": 1, "split": 2, "kill_server": 2, "freeze_server": 1, "kill_manager": 1,
        "break_replication": 1, "stale_standby": 2, "full_disk": 2, "during_promotion": 2,
        "during_rewind": 2, "during_copy": 2, "switchover": 1, "restart": 1, "drain": 1,
        "maintenance": 1, "old_configuration": 1, "lagging_standby": 2, "slow_disk": 2, "change_setting": 2,
        "restored_copy": 2}
SURROUNDINGS_DECK = {"archive_outage": 2}
SETTINGS = "wal_keep_size = 64MB\nmax_wal_size = 32MB\nmin_wal_size = 2MB\n"
# Not acknowledged to a client, and so it may be lost.
BALLAST = ("set synchronous_commit = local; truncate ballast;"
           " insert into ballast select repeat('x', 1000) from generate_series(1, {})")
POSTMASTER, SERVER = r"^\S*/postgres ", r"^\S*/postgres |^postgres: "
AGENT = r"^\S*postgresql\b"
PROMOTION, REWIND, COPY = AGENT + " promote", r"^\S*pg_rewind (?!--version|-V)", r"^\S*pg_basebackup (?!--version|-V)"
RECOVERY_S = 150
CATCH_S = 40
SLOW_S = 15
MISSES_MAX = 4


class Round:
    """The faults. Each returns False if it has missed."""

    # The longest delay of a second fault adapts to the time that the process takes on this machine.
    delays_s = {PROMOTION: 0.1, REWIND: 0.1, COPY: 0.3}

    def __init__(self, database: CheckedDatabase, machines: Machines, seed: str, blocks: bool) -> None:
        self.database, self.machines, self.lab, self.blocks = database, machines, database.lab, blocks
        self.random = random.Random(seed)
        self.primary = self.lab.wait(database.find_primary, "a primary responds")
        self.standbys = [node for node in self.lab.nodes if node != self.primary]
        self.standby = self.random.choice(self.standbys)
        self.victim = self.random.choice([self.primary, self.primary, self.standby])
        self.has_spare = len(self.standbys) > 1 or not blocks
        log(f"  primary {self.primary}, standby {self.standby}, victim {self.victim}")

    def choose(self, *variants: str) -> str:
        log(f"  {(variant := self.random.choice(variants))}")
        return variant

    def muster(self, command: str) -> None:
        log(f"  muster {command}")
        self.lab.muster(self.primary, *command.split())

    def pause(self) -> None:
        time.sleep(self.random.uniform(0, 3))

    def require_writes(self) -> None:
        since = time.monotonic()
        self.lab.wait(lambda: self.database.has_written(since), "writes resume during the fault", RECOVERY_S)
        self.database.verify_primaries()

    def hold(self) -> None:
        """Let the loss of one node last until the cluster has handled it, or end it in the middle."""
        if self.has_spare and self.choose("until writes resume", "until writes resume", "briefly") != "briefly":
            self.require_writes()
        else:
            time.sleep(self.random.uniform(0, 6))

    def cut_one(self) -> None:
        self.lab.cut(self.victim)
        self.hold()

    def cut_all(self) -> None:
        gap_s = self.random.choice([0, 1, 4])
        for switch in self.lab.cut, self.lab.boot:
            for node in self.random.sample(self.lab.nodes, len(self.lab.nodes)):
                time.sleep(self.random.uniform(0, gap_s))
                switch(node)

    def split(self) -> None:
        if self.choose("from the other nodes", "from the other nodes", "from everything") == "from everything":
            self.lab.isolate(self.victim)
            self.machines.faults.callback(self.lab.rejoin, self.victim)
        else:
            self.machines.drop(self.victim, self.lab.nodes)
        self.hold()

    def kill_server(self) -> bool:
        pattern = self.choose(POSTMASTER, SERVER, "^postgres: .*checkpointer", "^postgres: .*wal(sender|receiver)")
        return self.machines.send(self.victim, pattern, signal.SIGKILL)

    def freeze_server(self) -> bool:
        pattern = self.choose(SERVER, SERVER, POSTMASTER, "^postgres: .*wal(sender|receiver)")
        is_hit = self.machines.send(self.victim, pattern, signal.SIGSTOP)
        if pattern == SERVER or (pattern != POSTMASTER and not self.blocks):
            self.hold()
        else:
            time.sleep(self.random.uniform(3, 13))
        return is_hit

    def kill_manager(self) -> bool:
        is_hit = self.machines.send(self.victim, self.choose(AGENT, r"^\S*musterd "), signal.SIGKILL)
        time.sleep(6)  # The status is outdated until the next monitor.
        return is_hit

    def disconnect(self, standbys: list[str]) -> None:
        for node in standbys:
            self.machines.drop(node, self.lab.nodes, 5432)
        since = time.monotonic()
        if not self.blocks or standbys != self.standbys:
            self.require_writes()
        elif poll(lambda: self.database.has_written(since), 8):
            raise AssertionError("a write was acknowledged without a standby, despite without_standby=block")

    def break_replication(self) -> None:
        self.disconnect([self.standby] if self.choose("one standby", "all") != "all" else self.standbys)

    def lose_primary(self) -> None:
        """The standbys get the time for a promotion, which might be wrong."""
        self.machines.cut(self.lab.nodes if self.choose("cut the primary", "cut all") == "cut all" else [self.primary])
        since = time.monotonic()
        self.machines.faults.close()
        for node in self.standbys:
            self.lab.boot(node)
        poll(lambda: self.database.has_written(since), 4 + 3 * self.lab.token_ms / 1000)
        self.database.verify_primaries()

    def stale_standby(self) -> None:
        self.break_replication()
        self.lose_primary()

    def full_disk(self) -> bool:
        def count_errors() -> int:
            return self.machines.read_log(self.victim).count("No space left")

        def is_full() -> bool:
            try:
                self.database.execute(self.primary, BALLAST.format(2000), 3)
            except OSError as error:
                if "No space left" in str(error):
                    return True
            return count_errors() > before or not self.database.query(self.victim, "select 1")
        before = count_errors()
        volumes = self.choose(VOLUMES[0], " ".join(VOLUMES)).split()
        for volume in volumes:
            self.machines.fill(self.victim, volume)
        is_hit = poll(is_full, 10)
        # A failed statement frees space, and the server can outlive the first error.
        for volume in volumes * 2:
            self.machines.exhaust(self.victim, volume)
            is_full()
            time.sleep(0.5)
        self.hold()
        return is_hit

    def interrupt(self, nodes: list[str], pattern: str) -> bool:
        """Inject a second fault. The process is frozen meanwhile, so that it cannot finish first."""
        process = self.machines.catch(nodes, pattern, CATCH_S)
        if not process:
            return False
        time.sleep(self.random.uniform(0, self.delays_s[pattern]))
        # The supervisor and the relay keep the command line of the action that has started them.
        is_hit = process.freeze() and not kernel.read_text(f"{process.path}/comm").startswith("muster-p")
        self.delays_s[pattern] *= 1.3 if is_hit else 0.4
        node = process.node
        others = [one for one in self.lab.nodes if one != node]
        source = self.database.find_primary()
        peer = source if source in others else max(others, key=self.lab.is_on)
        faults = {
            f"cut {node}": lambda: self.lab.cut(node),
            f"cut the peer {peer}": lambda: self.lab.cut(peer),
            "cut all": lambda: self.machines.cut(self.lab.nodes),
            f"split {node}": lambda: self.machines.drop(node, others),
            f"kill the process on {node}": lambda: process.send(signal.SIGKILL),
            "kill the server": lambda: self.machines.send(
                node if pattern == PROMOTION else peer, SERVER, signal.SIGKILL)}
        if not self.lab.is_on(peer):
            del faults[f"cut the peer {peer}"]
        faults[self.choose(*faults)]()
        process.send(signal.SIGCONT)
        time.sleep(self.random.uniform(0, 5))
        return is_hit

    def during_promotion(self) -> bool:
        if self.choose("failover", "switchover") == "failover":
            self.lab.cut(self.primary)
        else:
            self.lab.shell(self.primary, f"muster resource move {CLONE} {self.standby} >/dev/null 2>&1 &")
        return self.interrupt(self.standbys, PROMOTION)

    def during_rewind(self) -> bool:
        self.machines.drop(self.primary, self.standbys, 5432)
        self.database.execute(self.primary, BALLAST.format(1000))
        self.lab.cut(self.primary)
        self.lab.wait(self.database.find_primary, "a standby is promoted", RECOVERY_S, 0.5)
        self.machines.heal()
        return self.interrupt([self.primary], REWIND)

    def during_copy(self) -> bool:
        self.lab.cut(self.standby)
        self.machines.erase_database(self.standby)
        self.machines.heal()
        return self.interrupt([self.standby], COPY)

    def switchover(self) -> None:
        self.muster(f"resource move {CLONE} {self.standby}")
        self.lab.wait(lambda: self.database.find_primary() == self.standby, "the primary moves", RECOVERY_S, 0.5)

    def restart(self) -> None:
        for verb in self.choose("restart", "stop start", "refresh", "reboot").split():
            if verb == "reboot":
                self.lab.halt(self.victim)
            else:
                self.muster(f"resource {verb} {CLONE}")
                self.pause()

    def drain(self) -> None:
        # A drain that would block the writes is refused.
        verb = "standby" if self.blocks and len(self.lab.nodes) == 2 else "drain"
        self.muster(f"node {verb} {self.victim}")
        self.hold()
        self.muster(f"node online {self.victim}")

    def maintenance(self) -> None:
        scope = self.random.choice(["", f"resource {CLONE}", f"node {self.victim}"])
        self.muster(f"maintenance start {scope}")
        self.require_writes()
        if self.choose("no fault", "kill the server") != "no fault":
            self.machines.send(self.victim, SERVER, signal.SIGKILL)
        self.pause()
        self.muster(f"maintenance stop {scope}")

    def old_configuration(self) -> None:
        """An old record would name a standby that has fallen behind since."""
        self.muster("configure save /run/old.crm")
        self.muster(f"resource meta {PRIMITIVE} set priority {self.random.randrange(1, 10000)}")
        self.break_replication()
        self.muster(self.random.choice(["apply --yes --no-wait /run/old.crm", "rollback -1 --yes"]))
        self.lose_primary()

    def lagging_standby(self) -> None:
        """The primary is lost before it has given up on a standby that lacks the last commits."""
        self.machines.drop(self.standby, [self.primary], 5432)
        self.pause()
        self.lose_primary()

    def slow_disk(self) -> None:
        self.machines.faults.callback(delay_flushes, self.lab, self.victim, 0)
        delay_flushes(self.lab, self.victim, int(self.choose("200", "1500", "600000")))
        time.sleep(self.random.uniform(0, 8))
        self.hold()

    def change_setting(self) -> None:
        name, value = self.choose("geqo_threshold", "max_connections", "typo"), str(self.random.randrange(50, 90))
        if name == "typo":
            self.database.execute(self.victim, "alter system set shared_preload_libraries = typo")
            for command in "postgresql reload", f"resource restart {CLONE}":
                if not self.lab.muster(self.victim, *command.split(), check=False).returncode:
                    raise AssertionError(f"muster {command} has accepted a missing library")
            self.database.execute(self.victim, "alter system reset shared_preload_libraries")
            return
        self.database.execute(self.primary, f"alter system set {name} = {value}")
        self.muster("postgresql reload")
        if name == "max_connections":
            self.muster(f"resource restart {CLONE}")
        self.lab.wait(lambda: all(self.database.query(node, f"show {name}") == [value] for node in self.lab.nodes),
                      f"all servers have the new {name}")

    def restored_copy(self) -> None:
        """A backup of a standby runs beside it or replaces it, and the primary is lost soon afterwards."""
        is_beside = self.choose("beside the standby", "in its place") == "beside the standby"
        self.database.as_postgres(self.standby, "pg_basebackup -N -c fast -D /tmp/copy")
        self.muster(f"node standby {self.standby} --wait --yes")
        self.database.as_postgres(self.standby, "pg_ctl -D /tmp/copy -l /dev/null -o '-p 5442' start" if is_beside
                                  else "rm -r $PGDATA; mv /tmp/copy $PGDATA")
        self.muster(f"node online {self.standby}")
        self.pause()
        self.lose_primary()
        self.machines.send(self.standby, "postgres -D /tmp/copy", signal.SIGQUIT)
        self.lab.run(self.standby, "rm", "-rf", "/tmp/copy", check=False)

    def archive_outage(self) -> None:
        repository = f"{self.lab.command[self.lab.command.index('--share') + 1]}/repository"
        self.machines.faults.callback(os.chmod, repository, 0o750)
        os.chmod(repository, 0)
        self.database.execute(self.primary, BALLAST.format(5000))
        if self.choose("switchover", "failover") == "switchover":
            self.switchover()
        else:
            self.lab.cut(self.primary)
            self.hold()


class Soak:
    def __init__(self, database: CheckedDatabase, options: argparse.Namespace) -> None:
        self.database, self.options = database, options
        self.machines = Machines(database.lab)
        self.hits: collections.Counter[str] = collections.Counter()
        self.recoveries_s: dict[str, list[float]] = collections.defaultdict(list)
        self.repository: Repository | None = None
        self.subscriber: Subscriber | None = None

    def prepare(self, directory: str) -> None:
        database, options = self.database, self.options
        self.machines.mount_volumes()
        for node in database.lab.nodes:
            install_slow_disk(database.lab, node)
        self.repository = Repository(database, directory) if options.surroundings else None
        more = f"{self.repository.settings}wal_level = logical" if self.repository else ""
        database.create(fsync=True, settings=SETTINGS + more)
        database.configure(f"mode={options.mode} without_standby={options.without_standby} storage_timeout=10s")
        database.start_client()
        if self.repository:
            self.repository.back_up(primary := database.wait_for_redundancy())
            self.subscriber = Subscriber(database, directory, primary)
            self.subscriber.verify(primary)
            self.subscriber.wait_for_slot_copies(primary)
        self.recover()
        self.database.execute(self.database.wait_for_redundancy(), "create table ballast (filler text)")

    def recover(self) -> float:
        self.machines.heal()
        since, reported = time.monotonic(), ""
        while defect := self.database.find_defect(since):
            if time.monotonic() > since + SLOW_S and defect != reported:
                log(f"  waiting: {(reported := defect)}")
                self.database.verify_primaries()
            if time.monotonic() > since + RECOVERY_S:
                self.database.verify_primaries()
                raise LabError(f"not recovered within {RECOVERY_S} s: {defect}")
            time.sleep(0.5)
        return time.monotonic() - since

    def run(self) -> None:
        options = self.options
        cards = collections.Counter(DECK | SURROUNDINGS_DECK if options.surroundings else DECK)
        order, kinds = random.Random(options.seed), options.only or list(cards.elements())
        deck = [kind for _ in range(0, options.rounds, len(kinds)) for kind in order.sample(kinds, len(kinds))]
        for number in range(options.first, options.rounds + 1):
            log(f"round {number}: {(kind := deck[number - 1])}")
            faults = Round(self.database, self.machines, f"{options.seed} {number}", options.without_standby == "block")
            is_hit = getattr(faults, kind)() is not False
            recovery_s = self.recover()
            self.recoveries_s[kind].append(recovery_s)
            self.hits[kind] += is_hit
            log(f"  {'hit' if is_hit else 'missed'}; fully redundant after {recovery_s:.1f} s")
            if self.subscriber:
                self.subscriber.verify(self.database.wait_for_redundancy())
        if self.repository:
            self.repository.verify(self.database.wait_for_redundancy())
            log("the subscriber and a restore have every acknowledged row")
        for kind, times in self.recoveries_s.items():
            if len(times) >= MISSES_MAX and not self.hits[kind]:
                raise LabError(f"{kind} has never hit")
        if any(".saved-" in name for name in self.machines.list_leftovers()):
            raise LabError("data was kept although it has no acknowledged commit of its own")

    def summarize(self) -> None:
        print(f"{'kind':18} passed  hits  redundant after: median  longest")
        for kind, times in sorted(self.recoveries_s.items()):
            print(f"{kind:18} {len(times):6} {self.hits[kind]:5} {statistics.median(times):22.1f} s"
                  f" {max(times):6.1f} s")
        print(f"{sum(map(len, self.recoveries_s.values()))} rounds passed,",
              f"{len(self.database.acknowledged())} acknowledged rows,",
              f"{len({write.server for write in self.database.writes[:]})} primaries,",
              f"files beside the data: {' '.join(self.machines.list_leftovers()) or 'none'}")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--shape", choices=SHAPES, default="power", help="three nodes with power fencing"
                        " (default) or with self-fencing, or two nodes with a witness")
    parser.add_argument("--without-standby", choices=("continue", "block"), default="continue")
    parser.add_argument("--mode", choices=("quorum", "sync"), default="quorum")
    parser.add_argument("--surroundings", action="store_true")
    parser.add_argument("--seed", type=int, default=1, help="default: 1")
    parser.add_argument("--rounds", type=int, default=sum(DECK.values()), help="default: %(default)s, one deck")
    parser.add_argument("--first", type=int, default=1, metavar="ROUND", help="skip the earlier rounds")
    parser.add_argument("--only", nargs="+", choices=DECK | SURROUNDINGS_DECK, metavar="KIND",
                        help="any of: %(choices)s")
    parser.add_argument("--token", type=int, default=2000, metavar="MS", help="Corosync's timeout (default: 2000)")
    options = parser.parse_args()
    bindir = NEW_BINDIR if options.surroundings and "MUSTER_PG_BINDIR" not in os.environ else BINDIR
    with make_shared_directory() as directory, \
            Lab(*SHAPES[options.shape], "--boot-delay", "500", "--in-memory", "--share", directory,
                token_ms=options.token) as lab, CheckedDatabase(lab, bindir) as database:
        soak = Soak(database, options)
        try:
            soak.prepare(directory)
            soak.run()
        except (AssertionError, LabError, OSError) as error:
            print(f"FAIL: seed {options.seed}: {error}\nlogs: {soak.machines.keep_logs()}")
            print(database.describe())
            return 1 if isinstance(error, AssertionError) else 2
        finally:
            soak.summarize()
    print(f"PASS: seed {options.seed}")
    return 0


if __name__ == "__main__":
    sys.exit(main())
