# SPDX-License-Identifier: GPL-2.0-or-later
"""Decides from the observations of one event whether the cluster was worse than one machine.

The functions are pure. Times are seconds since the start of the event."""

import enum
import itertools
from typing import Callable, NamedTuple, Sequence

STATUS_S = 10


class Rule(enum.Enum):
    LOSS = "loss"
    RESET = "reset"
    TWICE = "twice"
    STATUS = "status"
    RECOVERY = "recovery"


class Exemption(NamedTuple):
    """RESET covers one reset of each node that the event hits. TWICE covers the time until
    STATUS_S after the cause is gone. No other rule has exemptions."""
    rule: Rule
    shapes: tuple[str, ...]
    reason: str


class Sample(NamedTuple):
    at: float
    failed: frozenset[str]  # The clients whose request of that moment was not served.
    health: str  # As in the status, or "unknown" if no node answers.
    twice: frozenset[str] = frozenset()  # The units and addresses that several nodes run.


class Observation(NamedTuple):
    plain: Sequence[Sample]
    cluster: Sequence[Sample]
    undone_at: float = 0
    targets: Sequence[str] = ()
    resets: Sequence[str] = ()
    is_recovered: bool = True


class Violation(NamedTuple):
    rule: Rule
    text: str


def lost_s(samples: Sequence[Sample], client: str) -> float:
    return sum(after.at - one.at for one, after in itertools.pairwise(samples) if client in one.failed)


def longest_s(samples: Sequence[Sample], condition: Callable[[Sample], bool]) -> float:
    runs = [list(run) for is_met, run in itertools.groupby(samples, condition) if is_met]
    return max((run[-1].at - run[0].at for run in runs), default=0)


def find_violations(seen: Observation, failover_s: dict[str, float], exempt: set[Rule]) -> list[Violation]:
    found = []
    for client, allowed_s in failover_s.items():
        plain_s, cluster_s = lost_s(seen.plain, client), lost_s(seen.cluster, client)
        if cluster_s > plain_s + allowed_s:
            found.append(Violation(Rule.LOSS, f"{client} lost {cluster_s:.1f} s, but {plain_s:.1f} s on the"
                                              f" plain machine; a failover takes {allowed_s:.1f} s"))
    for node in sorted(set(seen.resets)):
        if seen.resets.count(node) > (1 if Rule.RESET in exempt and node in seen.targets else 0):
            found.append(Violation(Rule.RESET, f"{node} was reset (count: {seen.resets.count(node)})"))
    twice = [one for one in seen.cluster
             if one.twice and (Rule.TWICE not in exempt or one.at > seen.undone_at + STATUS_S)]
    if twice:
        names = ", ".join(sorted({name for one in twice for name in one.twice}))
        found.append(Violation(Rule.TWICE, f"{names} ran twice from {twice[0].at:.1f} s to {twice[-1].at:.1f} s"))
    for text, seconds in (
            ("healthy while a client failed",
             longest_s(seen.cluster, lambda one: bool(one.failed) and one.health == "healthy")),
            ("outage or unknown while all clients were served",
             longest_s(seen.cluster, lambda one: not one.failed and one.health in ("outage", "unknown")))):
        if seconds > STATUS_S:
            found.append(Violation(Rule.STATUS, f"{text}, for {seconds:.1f} s"))
    if not seen.is_recovered:
        last = seen.cluster[-1]
        found.append(Violation(Rule.RECOVERY, f"incomplete {last.at - seen.undone_at:.0f} s after the cause was gone;"
                                              f" status: {last.health}; failing clients: {sorted(last.failed)}"))
    return found
