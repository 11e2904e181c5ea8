# SPDX-License-Identifier: GPL-2.0-or-later
"""Decides whether the rules of self-fencing required a reset.

It knows the faults, the lab's events and Corosync's logs, and asks Muster nothing. The
reset of a node is required only by one of these rules:

  lease     for the whole outage before the reset, the node reached no majority of voters
  lost      in this boot it dropped out of a Corosync membership that had quorum without it,
            unless it left in order and one of the remaining members could hear that
  failed    a fault made it unclean in another way, such as a stop that hangs

A remote node has these rules instead:

  stalled   its daemon was frozen for the whole outage before the reset
  lost      in this boot it was unreachable for so long that the cluster had to fence it
  lease     during its whole lease, no majority of members ran for long enough to renew it

No rule applies to a node that is protected: it is empty, or all nodes shut down in order.
"""

import dataclasses
import math
import re
import time

from cluster import Cluster

# The default for the lab's token timeout.
OUTAGE_S = 3.0
# Between a request to the lab, or a signal, and its effect.
SLACK_S = 0.3
# From the start of a guard until it grants: 0.5 s by the protocol, the rest for the launch.
STARTING_S = 1.5
# A guard that stalls or exits has fed its watchdog for the last time up to so long before.
PERIOD_S = 0.4
STEP_S = 0.05
WITNESS = "witness"
REMOTE_LEASE_S = 30 + OUTAGE_S
# Two silences of 3 s, of which the first starts with the last heartbeat.
REMOTE_SILENCE_S = 5.0
# For members that have booted to form a cluster, probe, and connect.
REMOTE_CONNECT_S = 20.0


@dataclasses.dataclass
class Gap:
    """A time in which 'node' exchanges nothing with 'peers'."""

    node: str
    peers: set[str]
    start: float
    end: float = math.inf

    def separates(self, one: str, other: str, at: float) -> bool:
        return self.start <= at <= self.end and (
            (one == self.node and other in self.peers)
            or (other == self.node and one in self.peers))


class Oracle:
    """One for a run."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.weights = dict.fromkeys(cluster.nodes, 2)
        if cluster.has_witness:
            self.weights[WITNESS] = 1
        else:
            self.weights[cluster.nodes[0]] += 1
        self.begun = time.monotonic()
        self.gaps: list[Gap] = []
        self.failed: dict[str, str] = {}
        self.protected: dict[str, str] = {}
        self.orderly: set[str] = set()
        self.judged_count = 0

    def begin_round(self) -> None:
        self.begun = time.monotonic()
        self.gaps, self.failed, self.protected, self.orderly = [], {}, {}, set()

    def open_gap(self, node: str, peers: set[str] | None = None) -> Gap:
        """For a fault that the lab does not record; it ends at the latest with the boot.
        'peers' is None if the guard stalls, and empty if the network drops everything."""
        start = time.monotonic() - (PERIOD_S if peers is None else 0)
        self.gaps.append(Gap(node, peers or set(self.weights), start))
        return self.gaps[-1]

    def judge(self) -> list[tuple[bool, str]]:
        """Return for each new reset whether it was required, and why."""
        resets = self.cluster.events("reset")
        fresh, self.judged_count = resets[self.judged_count:], len(resets)
        verdicts = []
        for reset in fresh:
            node = reset["node"]
            rule = None if node in self.protected else self.find_rule(node, reset["at"])
            why = rule or self.protected.get(node, "no rule requires it")
            verdicts.append((bool(rule), f"{node} was reset ({reset['cause']})"
                             f" {reset['at'] - self.begun:.1f} s into the round: {why}"))
        return verdicts

    def find_rule(self, node: str, at: float) -> str | None:
        gaps = self.list_gaps()
        if node in self.cluster.remotes:
            return self.find_remote_rule(gaps, node, at)
        steps = round((OUTAGE_S - 2 * SLACK_S) / STEP_S)
        if not any(self.has_majority(gaps, node, at - SLACK_S - step * STEP_S)
                   for step in range(steps + 1)):
            return "lease"
        if self.was_lost(node, at):
            return "lost"
        return f"failed ({self.failed[node]})" if node in self.failed else None

    def find_remote_rule(self, gaps: list[Gap], node: str, at: float) -> str | None:
        if any(gap.node == node and gap.start < at - OUTAGE_S + 1 and gap.end > at - SLACK_S
               for gap in self.gaps):
            return "stalled"
        booted = self.find_boot(node, at)
        if any(gap.node == node and min(gap.end, at) - max(gap.start, booted) >= REMOTE_SILENCE_S
               for gap in gaps):
            return "lost"
        working_s = 0.0
        for step in range(round(REMOTE_LEASE_S / STEP_S)):
            has_majority = any(self.has_majority(gaps, member, at - step * STEP_S)
                               for member in self.cluster.nodes)
            working_s = working_s + STEP_S if has_majority else 0
            if working_s > REMOTE_CONNECT_S:
                return None
        return "lease" if working_s < REMOTE_SILENCE_S else None

    def find_boot(self, node: str, at: float) -> float:
        return float(max(event["monotonic"] for event in self.cluster.events("boot")
                         if event["node"] == node and event["monotonic"] < at))

    def has_majority(self, gaps: list[Gap], node: str, at: float) -> bool:
        reached = sum(weight for voter, weight in self.weights.items()
                      if not any(gap.separates(node, voter, at) for gap in gaps))
        return 2 * reached > sum(self.weights.values())

    def list_gaps(self) -> list[Gap]:
        events = self.cluster.events(since=self.begun)

        def find_next(node: str, after: float, *kinds: str) -> float:
            return min((event["monotonic"] for event in events if event["what"] in kinds
                        and event["node"] == node and event["monotonic"] >= after),
                       default=math.inf)
        gaps = [dataclasses.replace(gap, end=min(gap.end, find_next(gap.node, gap.start, "off")))
                for gap in self.gaps]
        for event in events:
            node, what, start = event.get("node"), event["what"], event["monotonic"]
            if what == "isolate":
                end = find_next(node, start, "rejoin")
            elif what in ("power-off", "off", "reset"):
                start = event.get("at", start)
                end = find_next(node, start, "ready") + STARTING_S
            elif what == "stop-guard":
                end = find_next(node, start, "start-guard", "ready") + STARTING_S
                start -= PERIOD_S
            elif what in ("kill-guard", "restart-guard"):
                end = start + STARTING_S
            else:
                continue
            gaps.append(Gap(node, set(self.weights), start, end))
        return gaps

    def was_lost(self, node: str, at: float) -> bool:
        booted = self.find_boot(node, at)
        count = len(self.cluster.nodes)
        for observer in set(self.cluster.nodes) - {node}:
            was_member = False
            for when, members in self.read_memberships(observer):
                if not booted < when < at:
                    continue
                if node in members:
                    was_member = True
                elif was_member and when > self.begun and (2 * len(members) > count or count == 2):
                    if node not in self.orderly or all(self.was_cut(node, one, when) for one in members):
                        return True
                    was_member = False
        return False

    def was_cut(self, node: str, peer: str, when: float) -> bool:
        """Whether their link was cut shortly before a membership changed. A gap with all voters
        does not count, because it can be a fault of the guard alone."""
        return any(gap.peers < set(self.weights) and gap.start < when
                   and gap.separates(node, peer, max(gap.start, when - OUTAGE_S)) for gap in self.gaps)

    def read_memberships(self, observer: str) -> list[tuple[float, set[str]]]:
        """Return the memberships that Corosync has logged, with monotonic times."""
        offset = time.time() - time.monotonic()
        year = time.localtime().tm_year
        return [(time.mktime(time.strptime(f"{year} {stamp}", "%Y %b %d %H:%M:%S"))
                 + int(millis) / 1000 - offset, {f"node{number}" for number in members.split()})
                for stamp, millis, members in re.findall(
                    r"^(\w+ +\d+ [\d:]+)\.(\d+) .*\[QUORUM\] Members\[\d+\]: ([\d ]+)$",
                    self.cluster.log(observer, "corosync/corosync.log"), re.M)]
