# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs switchovers and faults against a replicated database while a client writes.

After each step, exactly one server accepts writes, and every node that is on has every
acknowledged row; otherwise LabError is raised. The servers are asked, not the cluster manager.
"""

import contextlib
import subprocess
import sys
from typing import Iterable, Iterator, NamedTuple

from lab import HERE, LabError, kernel
from servers import ADDRESS, Server

POLL_S = 0.5


class Outage(NamedTuple):
    """The longest time between two acknowledged writes, on the monotonic clock."""
    step: str
    since: float
    until: float


class Failover:
    """An event is a generator: it acts, and yields the name of each step for play() to verify."""

    def __init__(self, server: Server) -> None:
        self.server, self.manager, self.lab = server, server.manager, server.lab
        self.path = f"{self.lab.places.run}/acknowledged"
        self.primary = self.successor = ""

    @contextlib.contextmanager
    def writing(self) -> Iterator[None]:
        with subprocess.Popen(["setpriv", "--pdeathsig", "KILL", "--", "nsenter", "--net",
                               "--target", str(self.lab.node("client")["pid"]), sys.executable,
                               f"{HERE}/sql_writer.py", self.path, ADDRESS, self.server.name]) as client:
            try:
                yield
            finally:
                client.kill()

    def acknowledged(self) -> dict[int, float]:
        lines = kernel.read_text(self.path).split("\n")[:-1]
        return {int(number): float(at) for number, at in map(str.split, lines)}

    def wait_for_writes(self, step: str) -> None:
        count = len(self.acknowledged())
        self.lab.wait(lambda: len(self.acknowledged()) > count + 5,
                      f"{step}: the client writes", pause_s=POLL_S)

    def verify(self, step: str) -> None:
        self.wait_for_writes(step)
        self.manager.settle()
        self.wait_for_writes(step)
        nodes = self.manager.powered()
        writable = [node for node in nodes if self.server.is_writable(node)]
        if len(writable) != 1:
            raise LabError(f"{step}: expected one server that accepts writes, found {writable}")
        self.primary, = writable
        expected = set(self.acknowledged())
        if lost := sorted(expected - self.server.rows(self.primary)):
            raise LabError(f"{step}: the primary {self.primary} lacks {len(lost)} of"
                           f" {len(expected)} acknowledged rows, from {lost[0]} to {lost[-1]}")
        for node in nodes:
            if node != self.primary and self.server.repair(node, self.primary):
                self.manager.helper("crm_resource", "--cleanup", "-r", "db", "-N", node)
            self.lab.wait(lambda: expected <= self.server.rows(node),
                          f"{step}: {node} has every acknowledged row", pause_s=POLL_S)
        self.successor = self.lab.wait(lambda: self.server.successors(self.primary),
                                       f"{step}: a replica can be promoted", pause_s=POLL_S)[0]
        self.manager.settle()

    def switch(self) -> Iterator[str]:
        target = self.successor
        self.manager.promote("databases", target)
        self.lab.wait(lambda: self.server.is_writable(target), f"{target} is promoted", pause_s=POLL_S)
        yield "planned switchover"
        self.manager.helper("crm_resource", "--clear", "-r", "databases")
        self.verify("removal of the constraint")

    def power_cycle(self, node: str, role: str) -> Iterator[str]:
        self.lab.cut(node)
        yield f"power cut of the {role}"
        self.lab.boot(node)
        yield f"return of the {role}"

    def cut(self) -> Iterator[str]:
        return self.power_cycle(self.primary, "primary")

    def replica(self) -> Iterator[str]:
        return self.power_cycle(self.successor, "replica")

    def kill(self) -> Iterator[str]:
        self.lab.shell(self.primary, f"kill -KILL $(head -1 {self.server.pid_file})")
        yield "kill -9 of the primary"

    def play(self, events: Iterable[str]) -> Iterator[Outage]:
        with self.manager.running(), self.writing():
            self.server.create()
            self.manager.configure(self.server.configuration)
            self.verify("first start")
            for event in events:
                since = max(self.acknowledged().values())
                for step in EVENTS[event](self):
                    self.verify(step)
                    times = [at for at in self.acknowledged().values() if at >= since]
                    yield Outage(step, *max(zip(times, times[1:]), key=lambda gap: gap[1] - gap[0]))
                    since = times[-1]


EVENTS = {"switch": Failover.switch, "cut": Failover.cut, "kill": Failover.kill,
          "replica": Failover.replica}
