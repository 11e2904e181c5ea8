# SPDX-License-Identifier: GPL-2.0-or-later
"""The planned work of "chaos.py --combined": jobs, updates and load balancing.

Tasks and update commands hold a lock that all nodes see, and record their start and end in a shared
log (see Task). That log decides what has run, and what Muster reports is compared with it.
"""

import collections
import json
import random
import re
import time
from collections.abc import Callable
from typing import Any

from cluster import AGENT, OPS, Cluster, kernel

TASKS_COUNT = 3
BALANCE_EVERY = 5  # Rounds.
BALANCE_WAIT_S = 40
STATUS_LOST = 125
TIMEOUTS = ("--wait-timeout", "20s", "--drain-timeout", "60s", "--reboot-timeout", "60s")


class Workload:
    """Starts work before the faults of a round, and finishes it afterwards as an operator would."""

    def __init__(self, cluster: Cluster, find: Callable[[str, str], None]) -> None:
        self.cluster = cluster
        self.find = find
        self.rng = random.Random()
        self.counts: collections.Counter[str] = collections.Counter()
        self.jobs: dict[str, str] = {}  # {name: ID} of acknowledged jobs that are not checked yet.
        self.update = ""                # The name of the acknowledged update that is still open.
        self.starts_max: dict[str, int] = {}  # Of each update's command on a node, and of --once jobs.
        self.updated: set[str] = set()  # The nodes of this round's update.
        self.rebooted: set[str] = set()
        self.hog = ""                   # The service that overloads a remote node.

    def run(self, *words: str, text: str | None = None) -> str:
        """On a settled cluster, where every command must succeed."""
        return str(self.cluster.muster(self.rng.choice(self.cluster.nodes), *words, text=text).stdout)

    def task(self, name: str) -> list[str]:
        return ["--", "sh", f"{self.cluster.folder}/Task", name, str(self.rng.choice((1, 2, 4)))]

    def count(self, pattern: str) -> int:
        return len(re.findall(f" {pattern}$", kernel.read_text(f"{self.cluster.folder}/log"), re.M))

    def start(self, number: int, rng: random.Random, may_update: bool) -> str:
        """Return a description of the update."""
        self.rng = rng
        self.updated, self.rebooted = set(), set()
        if number % BALANCE_EVERY == 1:
            self.overload(f"hog{number}")
        for name, option in (f"array{number}", f"--array=1-{TASKS_COUNT}"), (f"once{number}", "--once"):
            self.jobs[name] = self.run("job", "submit", option, *self.task(name)).strip()
        self.starts_max[f"once{number}.1"] = 1
        if not may_update:
            return "no update"
        nodes = rng.sample(self.cluster.nodes + self.cluster.remotes, rng.choice((1, 1, 2)))
        options = [f"--node={node}" for node in nodes] + ["--reboot"] * (rng.random() < 0.25)
        self.updated = set(nodes)
        self.rebooted = self.updated if "--reboot" in options else set()
        self.run("cluster", "update", "--detach", "--force", *options,
                 *TIMEOUTS[:None if self.rebooted else -2], *self.task(f"update{number}"))
        self.update = f"update{number}"
        self.starts_max.update({f"{self.update}.{node}": 1 for node in nodes})
        if not self.hog:
            time.sleep(rng.uniform(0, 6))  # The faults meet every phase.
        return f"update {' '.join(options)}"

    def overload(self, name: str) -> None:
        """Return when the move has started, so that the update and the faults meet it."""
        self.run("balance", "resume")
        self.run("configure", "load", "update", "-", text=(
            f"primitive {name} {AGENT} params busy=true delay=1 {OPS} meta balance=true\n"
            f"location {name}-home {name} 50: {self.rng.choice(self.cluster.remotes)}\n"))
        self.hog = name
        deadline = time.monotonic() + BALANCE_WAIT_S
        while not self.count(f"{name} stop") and time.monotonic() < deadline:
            time.sleep(0.2)
        self.counts["moves"] += bool(self.count(f"{name} stop"))

    def finish(self) -> str:
        """Call it while all nodes are online. Return what is unfinished; empty if nothing is."""
        if self.hog:
            self.cluster.try_muster("node1", "--force", "configure", "delete", self.hog)
            shown = self.cluster.try_muster("node1", "configure", "show")
            if shown.returncode == 0 and f"primitive {self.hog} " not in shown.stdout:
                self.hog = ""
            return "the overload is being removed"
        return (self.update and self.finish_update()) or self.finish_jobs()

    def finish_update(self) -> str:
        done = self.cluster.try_muster("node1", "cluster", "update", "--status", "--format", "json")
        if done.returncode:
            return f"the update is unknown: {done.stderr}"
        record = json.loads(done.stdout)
        if f" {self.update} " not in (record.get("command") or ""):
            self.find("lost", f"{self.update} was acknowledged, but the last update is {record}")
            self.update = ""
        elif record["state"] in ("done", "aborted"):
            self.counts[record["state"]] += 1
            for node in record["nodes"]:
                if node["phase"] == "done" and not self.count(f"{self.update}.{node['name']} finished"):
                    self.find("lost", f"{self.update} is done on {node['name']} without its command")
            self.update = ""
        elif record["state"] in ("failed", "paused"):
            self.decide(record)
        return f"the update is {record['state']}: {record.get('waiting')}"

    def decide(self, record: dict[str, Any]) -> None:
        action = self.rng.choice(("--resume", "--resume", "--abort"))
        for node in record["nodes"]:
            if action == "--resume" and node["failed"] and node["phase"] == "updating":
                self.starts_max[f"{self.update}.{node['name']}"] += 1
        self.counts["stops"] += 1
        self.cluster.try_muster("node1", "resource", "cleanup")
        self.cluster.try_muster("node1", "cluster", "update", action, "--detach")

    def finish_jobs(self) -> str:
        """A job that the cluster has lost stays unfinished."""
        for name, number in list(self.jobs.items()):
            is_once = name.startswith("once")
            done = self.cluster.try_muster("node1", "job", "wait", number, "--timeout", "2s")
            if is_once and done.returncode == STATUS_LOST:
                self.counts["interrupted"] += 1
            elif done.returncode:
                return f"job {number} ({name}) has not succeeded: {done.returncode} {done.stderr}"
            elif not all(self.count(f"{name}.{task + 1} finished")
                         for task in range(1 if is_once else TASKS_COUNT)):
                self.find("lost", f"job {number} ({name}) has succeeded without all of its tasks")
            self.counts["jobs"] += 1
            del self.jobs[name]
        return ""

    def check_starts(self) -> None:
        """Of all rounds, because a cold start could revive old work."""
        starts = collections.Counter(re.findall(
            r" (\S+) launched$", kernel.read_text(f"{self.cluster.folder}/log"), re.M))
        for name, count in starts.items():
            if not name.startswith("array") and count > self.starts_max.get(name, 0):
                self.find("active", f"{name} was started {count} times")
                self.starts_max[name] = count

    def check_coverage(self) -> None:
        for kind in "done", "moves", "jobs":
            if not self.counts[kind]:
                self.find("trouble", f"a kind of work has never taken place: {self.describe()}")

    def describe(self) -> str:
        return ("{done} updates done, {aborted} aborted ({stops} stops), {moves} balancing moves,"
                " {jobs} jobs ({interrupted} with --once interrupted)").format_map(self.counts)
