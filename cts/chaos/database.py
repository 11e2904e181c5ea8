#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Run random operator commands and faults against PostgreSQL while a client writes.

    sudo MUSTER_TREE=DIR cts/chaos/database.py --seed 1 --commands 200

The agent is ocf:heartbeat:pgsql. A round mixes ten commands with
replication breaks and power cuts. Then the operator ends all overrides, and repairs the
nodes as muster-recovery(7) describes. No command is forced. The seed determines the
steps; the nodes and revisions that they select also depend on timing. A power cut of
the lab kills processes, but does not discard unsynchronized writes.

Exit status: 0 no row was lost; 1 a primary lacked an acknowledged row; 2 the database did
not recover, or too few commands were accepted to prove anything.
"""

import argparse
import collections
import json
import os
import random
import subprocess
import sys
import time
from typing import Callable

sys.dont_write_bytecode = True
sys.path.insert(0, f"{os.path.dirname(os.path.abspath(__file__))}/../lab")
from lab import DUMMY, Lab, LabError  # noqa: E402
from pgsql import ADDRESS, COPY, DATA, MAKE, PROGRAMS, SETTINGS  # noqa: E402
from postgresql import Client, RowsLost, require_rows  # noqa: E402

CONFIGURATION = f"""\
primitive db ocf:heartbeat:pgsql \\
    params pgctl={PROGRAMS}/pg_ctl pgdata={DATA} \\
        socketdir=/run/postgresql logfile=/var/lib/pgsql/log rep_mode=sync repuser=replicator \\
        node_list="node1 node2 node3" master_ip={ADDRESS} xlog_check_count=1 \\
    op start timeout=120s op stop timeout=120s \\
    op promote timeout=120s op demote timeout=120s op notify timeout=90s \\
    op monitor interval=2s timeout=60s role=Promoted \\
    op monitor interval=3s timeout=60s role=Unpromoted \\
    meta migration-threshold=3 resource-stickiness=100
clone databases db meta promotable=true notify=true
primitive db-ip ocf:muster:ip params ip={ADDRESS} op monitor interval=10s
colocation ip-with-primary inf: db-ip databases:Promoted
order ip-after-promote Mandatory: databases:promote db-ip:start symmetrical=false
order ip-after-demote Optional: databases:demote db-ip:stop symmetrical=false
"""
LOCK = "/var/lib/pgsql/tmp/PGSQL.lock"
FILE = "/run/cluster.crm"
ROUND_COMMANDS = 10
FAULT_CHANCE = 0.12
# After this time the operator continues, even if the cluster is still busy.
PATIENCE_S = 10
# A standby that does not replicate after this time gets a new copy.
OVERDUE_S = 40
RECOVERY_S = 400
HEALTHY_ATTEMPTS = 5
# The commands are drawn from a shuffled deck, so that a short run has every kind too.
DECK = {"apply-old": 3, "apply-new": 2, "rollback-last": 2, "rollback-old": 3, "drain": 2,
        "online": 1, "maintenance": 1, "end-maintenance": 1, "stop": 2, "start": 1, "move": 1,
        "clear": 1}


def log(text: str) -> None:
    print(time.strftime("%H:%M:%S"), text, flush=True)


def poll(condition: Callable[[], object], timeout_s: float) -> bool:
    deadline = time.monotonic() + timeout_s
    while not condition():
        if time.monotonic() > deadline:
            return False
        time.sleep(0.5)
    return True


class Database(Client):
    """The servers and their client. Asks PostgreSQL, and never the cluster, about the data."""

    def create(self) -> None:
        lab = self.lab
        lab.run("node1", "sh", "-c", MAKE + "as psql -qc 'create role replicator login replication'"
                " -c 'create role app login' -c 'create database app owner app'\n"
                "as psql -qU app -c 'create table written (number int primary key)'", text=SETTINGS)
        for node in lab.nodes[1:]:
            lab.run(node, "sh", "-c", COPY, "copy", "node1")
        lab.shell("node1", f"cd /; runuser -u postgres -- {PROGRAMS}/pg_ctl -D {DATA} -w stop")
        lab.muster("node1", "configure", "load", "update", "-", text=(
            'primitive power stonith:fence_lab params pcmk_host_list="node1 node2 node3"\n'
            "property stonith-enabled=true\n"))
        lab.muster("node1", "configure", text=CONFIGURATION)

    def shell(self, node: str, script: str) -> str | None:
        """Return the output, or None if the script fails or the node is off."""
        try:
            return str(self.lab.shell(node, script))
        except LabError:
            return None

    def query(self, statement: str) -> list[str]:
        """Ask the server that has the client's address."""
        if not self.find_primary():
            return []
        return (self.shell("client", f'PGCONNECT_TIMEOUT=2 timeout 20 {PROGRAMS}/psql -XAtq'
                                     f' -h {ADDRESS} -U postgres app -c "{statement}"') or "").split()

    def find_primary(self) -> str | None:
        return next((node for node in self.lab.nodes if self.lab.processes(node, ": walwriter")), None)

    def find_standbys(self, sync_state: str = "%") -> list[str]:
        return self.query("select application_name from pg_stat_replication"
                          f" where state = 'streaming' and sync_state like '{sync_state}'")

    def wait_for_writes(self, timeout_s: float) -> bool:
        size = self.log_size()
        return poll(lambda: self.log_size() > size, timeout_s)

    def verify(self) -> bool:
        """Return whether a primary has answered. Raise RowsLost if it lacks a row."""
        expected = self.acknowledged()
        rows = self.query("select pg_is_in_recovery(); select number from written")
        if rows[:1] != ["f"]:
            return False
        require_rows(self.find_primary(), expected, rows)
        return True

    def break_replication(self, node: str) -> bool:
        """Only a synchronous standby fails silently. The agent never compares positions, so it would
        record any other as synchronous, without its last rows, until wal_sender_timeout expires.
        No cluster manager can tell that record from a true one."""
        is_synchronous = node in self.find_standbys("sync")
        if self.shell(node, f"ip route replace blackhole {ADDRESS}") is None:
            return False
        if not is_synchronous:
            self.query("select pg_terminate_backend(pid) from pg_stat_replication"
                       f" where application_name = '{node}'")
        return True

    def is_locked_out(self, node: str) -> bool:
        return bool(self.lab.files(node, LOCK)) and not self.lab.processes(node, "bin/postgres ")

    def timeline(self, node: str) -> int:
        """Every promotion starts a timeline."""
        return max((int(os.path.basename(path)[:8], 16)
                    for path in self.lab.files(node, f"{DATA}/pg_wal/*.history")), default=1)

    def copy(self, node: str) -> bool:
        """Replace the data of a node, but only from another node that has every row."""
        if self.find_primary() == node or not self.verify():
            return False
        return self.shell(node, f"""set -e; cd /; rm -rf {DATA}.new {DATA}.old
            runuser -u postgres -- timeout 60 {PROGRAMS}/pg_basebackup -h {ADDRESS} \\
                -U replicator -c fast --no-sync -D {DATA}.new
            touch {LOCK}
            runuser -u postgres -- {PROGRAMS}/pg_ctl -D {DATA} -m immediate stop || true
            mv {DATA} {DATA}.old; mv {DATA}.new {DATA}; rm {LOCK}""") is not None

    def unlock(self, node: str) -> bool:
        """Remove the lock file, but only if no other node has been promoted since."""
        return (not self.find_primary() and all(map(self.lab.is_on, self.lab.nodes))
                and self.timeline(node) == max(map(self.timeline, self.lab.nodes))
                and self.shell(node, f"rm {LOCK}") is not None)


class Operator:
    def __init__(self, database: Database, seed: int) -> None:
        self.database, self.lab = database, database.lab
        self.steps = random.Random(seed)
        # Separate, because the number of choices depends on timing.
        self.choices = random.Random(f"choices {seed}")
        self.deck: list[str] = []
        self.files: list[str] = []
        self.revisions: list[str] = []
        self.drained: list[str] = []
        self.maintained: list[str] = []
        self.results: collections.Counter[tuple[str, str]] = collections.Counter()
        self.events: collections.Counter[str] = collections.Counter()

    def run(self, script: str, text: str = "") -> "subprocess.CompletedProcess[str]":
        """Run a script on any node that is on."""
        for node in self.choices.sample(self.lab.nodes, len(self.lab.nodes)):
            if self.lab.processes(node, "musterd"):
                try:
                    done: subprocess.CompletedProcess[str] = self.lab.run(
                        node, "sh", "-c", script, text=text, check=False)
                    return done
                except LabError:
                    continue
        return subprocess.CompletedProcess(script, 1, "", "no node is on")

    def note(self, event: str, subject: str) -> None:
        self.events[event] += 1
        log(f"  {event}: {subject}")

    def save(self) -> None:
        """Keep the configuration for a later apply, and its revision for a rollback."""
        saved = self.run(f"muster configure save {FILE} >&2 && cat {FILE}")
        listed = self.run("muster revisions --format json")
        if saved.returncode == listed.returncode == 0:
            self.files.append(saved.stdout)
            self.revisions.append(json.loads(listed.stdout)["revisions"][0]["revision"])

    def pick_node(self) -> str:
        """Prefer the synchronous standby: without it, the agent's records change."""
        return str(self.choices.choice(self.lab.nodes + 3 * self.database.find_standbys("sync")))

    def compose(self, kind: str) -> tuple[str, str]:
        """Return the arguments of a command, and the contents of its file."""
        choice, node, text = self.choices.choice, self.pick_node(), ""
        if kind == "apply-old":
            text = choice(self.files)
        elif kind == "apply-new":
            self.save()
            text = self.files[-1] + (f"primitive extra-{self.results.total()} {DUMMY}"
                                     " meta target-role=Stopped\n")
        elif kind == "drain":
            self.drained.append(node)
        elif kind == "maintenance":
            self.maintained.append(choice(["", "resource databases", f"node {node}"]))
        scope = self.maintained[-1] if self.maintained else ""
        return {
            "apply-old": f"apply --no-wait {FILE}",
            "apply-new": f"apply --no-wait {FILE}",
            "rollback-last": "rollback -1 --yes",
            "rollback-old": f"rollback {choice(self.revisions[-4:])} --yes",
            "drain": f"node drain {node} --deadline {PATIENCE_S}s",
            "online": f"node online {choice(self.drained or [node])}",
            "maintenance": f"maintenance start {scope}",
            "end-maintenance": f"maintenance stop {scope}",
            "stop": "resource stop databases",
            "start": "resource start databases",
            "move": f"resource move databases {node} --timeout {PATIENCE_S}" + choice(["", " --stay"]),
            "clear": "resource clear databases",
        }[kind], text

    def command(self) -> None:
        if not self.deck:
            self.deck = self.steps.sample(list(DECK), sum(DECK.values()), counts=DECK.values())
        kind = self.deck.pop()
        arguments, text = self.compose(kind)
        done = self.run(f"cat >{FILE} && muster {arguments}", text)
        self.results[kind, "refused" if done.returncode else "accepted"] += 1
        error = f": exit {done.returncode}: {' '.join(done.stderr.split())[:200]}"
        log(f"{self.results.total()} {kind}: muster {arguments}{error if done.returncode else ''}")
        self.run(f"muster wait --timeout {PATIENCE_S}")
        self.events["commands followed by writes"] += self.database.wait_for_writes(1)
        self.database.verify()

    def fault(self) -> None:
        kind = self.steps.choices(["break", "primary", "any", "all"], [6, 2, 1, 1])[0]
        node, primary = self.pick_node(), self.database.find_primary()
        if kind == "break":
            if node == primary:
                node = self.choices.choice([one for one in self.lab.nodes if one != primary])
            if self.database.break_replication(node):
                self.note("replication breaks", node)
        else:
            nodes = {"all": self.lab.nodes, "primary": [primary or node], "any": [node]}[kind]
            for node in nodes:
                self.lab.cut(node)
            self.note("power cuts", " ".join(nodes))
            time.sleep(self.steps.uniform(0, 8))
            self.boot()
        if primary and kind != "all":
            time.sleep(0.5)
            self.database.wait_for_writes(PATIENCE_S)

    def boot(self) -> None:
        def is_complete() -> bool:
            for node in self.lab.nodes:
                if not self.lab.is_on(node):
                    self.lab.boot(node)
            return all(self.lab.online(node) == self.lab.nodes for node in self.lab.nodes)
        self.lab.wait(is_complete, "all nodes are online", pause_s=1)

    def repair(self, is_overdue: bool) -> None:
        """A standby that is overdue has diverged, or the agent has banned it."""
        database = self.database
        for node in self.lab.nodes:
            is_locked = database.is_locked_out(node)
            if (is_locked or is_overdue and node not in database.find_standbys()) and database.copy(node):
                self.note("copies", node)
            elif is_locked and database.unlock(node):
                self.note("unlocks", node)
            elif not is_overdue:
                continue
            self.run(f"muster resource clear db {node}; muster resource cleanup db {node}")

    def recover(self) -> None:
        """End all faults and overrides; return when the client writes to three copies."""
        database = self.database
        self.boot()
        for node in self.lab.nodes:
            database.shell(node, f"ip route del blackhole {ADDRESS}")
        scopes = ["", "resource databases", *(f"node {node}" for node in self.lab.nodes)]
        self.run("".join(f"muster maintenance stop {scope}; " for scope in scopes)
                 + "muster node online --all; muster resource clear databases;"
                 f" muster resource start databases; muster wait --timeout {PATIENCE_S}")
        self.drained, self.maintained = [], []
        # A quick repair would hide the promotion of a stale standby.
        database.wait_for_writes(PATIENCE_S)
        primary = database.find_primary()
        started = checked = time.monotonic()
        while not (database.verify() and len(database.find_standbys()) == 2
                   and "db-status=HS:sync" in self.run("muster node show").stdout
                   and database.wait_for_writes(1)):
            if time.monotonic() > started + RECOVERY_S:
                raise LabError(f"the database has not recovered within {RECOVERY_S} s")
            if primary != (found := database.find_primary()):
                primary, checked = found, time.monotonic()
            # A promotion waits for all starts. A cleanup before it would repeat a start that hangs.
            is_overdue = time.monotonic() > checked + OVERDUE_S and (
                bool(primary) or self.run("muster wait --timeout 1").returncode == 0)
            self.repair(is_overdue)
            checked = time.monotonic() if is_overdue else checked
            time.sleep(1)
        self.save()
        log(f"primary {database.find_primary()} has all {len(database.acknowledged())} rows")

    def list_unaccepted(self) -> list[str]:
        # Most maintenance lasts until the end of its round.
        return [kind for kind in DECK if kind != "end-maintenance" and not self.results[kind, "accepted"]]

    def repeat_unaccepted(self) -> None:
        """Faults can make the cluster rightly refuse every move, so try again on a healthy one."""
        for kind in self.list_unaccepted():
            for _ in range(HEALTHY_ATTEMPTS):
                self.deck.append(kind)
                self.command()
                self.recover()
                if self.results[kind, "accepted"]:
                    break

    def soak(self, commands: int) -> None:
        for number in range(commands):
            is_first = number % ROUND_COMMANDS == 0
            if is_first:
                self.recover()
            if self.steps.random() < (0.7 if is_first else FAULT_CHANCE):
                self.fault()
            self.command()
        self.recover()
        self.repeat_unaccepted()
        if unused := self.list_unaccepted():
            raise LabError(f"never accepted, even by a healthy cluster: {', '.join(unused)}")
        if 2 * sum(self.results[kind, "accepted"] for kind in DECK) < commands:
            raise LabError("most commands were refused")
        for event in "commands followed by writes", "replication breaks", "power cuts":
            if not self.events[event]:
                raise LabError(f"no {event}; use more --commands")

    def summarize(self) -> None:
        for kind in DECK:
            print(f"{kind:16} {self.results[kind, 'accepted']:3} accepted,"
                  f" {self.results[kind, 'refused']:3} refused or incomplete")
        print(f"{self.results.total()} commands, {len(self.database.acknowledged())} acknowledged rows,",
              f"{max(map(self.database.timeline, self.lab.nodes)) - 1} promotions,",
              ", ".join(f"{count} {event}" for event, count in sorted(self.events.items())))


def main() -> int:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seed", type=int, default=1, help="default: 1")
    parser.add_argument("--commands", type=int, default=200, help="default: 200")
    parser.add_argument("--token", type=int, default=3000, metavar="MS",
                        help="Corosync's token timeout (default: 3000)")
    options = parser.parse_args()
    with Lab(3, "--boot-delay", "500", token_ms=options.token) as lab, Database(lab) as database:
        lab.wait_online()
        database.create()
        operator = Operator(database, options.seed)
        database.start_client()
        try:
            operator.soak(options.commands)
        except (RowsLost, LabError) as error:
            print(operator.run("muster status; muster node show; muster revisions").stdout)
            print(f"FAIL: seed {options.seed}: {error}")
            lab.keep_logs()
            return 1 if isinstance(error, RowsLost) else 2
        finally:
            operator.summarize()
    print(f"PASS: seed {options.seed}: no acknowledged row was lost")
    return 0


if __name__ == "__main__":
    sys.exit(main())
