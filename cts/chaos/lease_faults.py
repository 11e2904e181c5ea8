# SPDX-License-Identifier: GPL-2.0-or-later
"""Faults of a cluster that fences by lease, and what the oracle must know of the others.

A paused virtual machine is not among them, because no lease covers it.
"""

import re
import threading
import time

import faults
from faults import Broken, Mendable
from oracle import WITNESS, Oracle

# Each makes its node unclean while Corosync can keep it as a member.
UNCLEAN = {"freeze-daemon", "stop-hangs", "disk-read-only"}
# Each ends with a clean leave, after which no fencing is due.
ORDERLY = {"halt", "restart-corosync"}
# With the prefix "remote-", each strikes a remote node.
REMOTE = [f"remote-{name}" for name in ("blink", "crash-services", "cut", "freeze-daemon", "halt",
                                        "isolate", "kill-daemon", "stop-daemon")]


def names(has_witness: bool) -> list[str]:
    """All that can be drawn in a cluster without a fence device."""
    own = sorted(name[6:].replace("_", "-") for name in vars(LeaseFaults)
                 if name.startswith("fault_"))
    return [name for name in faults.names(False) + own if not name.startswith("fence-")
            and (has_witness or not name.startswith("witness-"))]


class LeaseFaults(faults.Faults):
    """One round's."""

    oracle: Oracle

    def begin(self, kind: str, node: str) -> Broken:
        if kind == "remote-kill-daemon":
            self.cluster.kill(node, "muster-remoted")
            return set(), None
        if kind == "remote-freeze-daemon":
            return self.with_gap(super().freeze(node, "muster-remoted"), node)
        if kind in REMOTE:
            return super().begin(kind.removeprefix("remote-"), node)
        if kind in UNCLEAN:
            self.oracle.failed[node] = kind
        if kind in ORDERLY:
            self.oracle.orderly.add(node)
        return super().begin(kind, node)

    def with_gap(self, broken: Mendable, node: str, peers: set[str] | None = None) -> Mendable:
        gap = self.oracle.open_gap(node, peers)

        def heal() -> None:
            broken[1]()
            gap.end = time.monotonic()
        return broken[0], heal

    def freeze(self, node: str, process: str | None) -> Mendable:
        broken = super().freeze(node, process)
        return self.with_gap(broken, node) if process in (None, "muster-guard") else broken

    def filter(self, node: str, rule: str) -> Mendable:
        """A grant is a round trip, so a filter in one direction cuts the link. Random loss
        cuts nothing: the guard repeats its request often enough."""
        broken = super().filter(node, rule)
        if "random" in rule:
            return broken
        addresses = re.findall(r"\d+\.\d+\.\d+\.\d+", rule)
        return self.with_gap(broken, node, {name for name in self.cluster.nodes
                                            if self.cluster.address(name) in addresses})

    # -- the guard

    def fault_kill_guard(self, node: str) -> Broken:
        self.request("kill-guard", node)
        return set(), None

    def fault_restart_guard(self, node: str) -> Broken:
        self.request("restart-guard", node)
        return set(), None

    def fault_kill_all_guards(self, _node: str) -> Broken:
        for name in self.cluster.nodes:
            self.request("kill-guard", name)
        return set(), None

    def fault_stop_guard(self, node: str) -> Broken:
        self.request("stop-guard", node)
        return {node}, lambda: self.request("start-guard", node)

    def fault_freeze_guard(self, node: str) -> Broken:
        return self.freeze(node, "muster-guard")

    def fault_block_guard(self, node: str) -> Broken:
        """A firewall drops the guards' datagrams, and lets Corosync's pass."""
        return self.filter(node, "udp dport 5415 drop")

    def fault_witness_cut(self, _node: str) -> Broken:
        return set(), self.fault_cut(WITNESS)[1]

    def fault_witness_restart(self, _node: str) -> Broken:
        return self.fault_restart_guard(WITNESS)

    # -- what must reset no node

    def fault_restart_corosync(self, node: str) -> Broken:
        self.request("restart-corosync", node)
        return {node}, None

    def fault_change_outage(self, node: str) -> Broken:
        """Every node disarms and arms again, twice."""
        def set_outage(seconds: int) -> bool:
            return any(self.cluster.try_muster(by, "configure", "property",
                                               f"self-fencing-outage={seconds}s").returncode == 0
                       for by in [node, *self.cluster.nodes])
        set_outage(4)
        return set(), lambda: set_outage(3)

    def fault_isolate_empty(self, node: str) -> Broken:
        self.cluster.wait(lambda: self.cluster.try_muster(
            node, "node", "drain", node).returncode == 0, f"{node} is drained")
        self.oracle.protected[node] = "it was empty"
        self.cluster.isolate(node)

        def heal() -> None:
            self.cluster.rejoin(node)
            self.let_work(node)
        return {node}, heal

    def fault_halt_all(self, _node: str) -> Broken:
        """The nodes shut down in order, at once or one after the other."""
        nodes = self.rng.sample(self.cluster.nodes, len(self.cluster.nodes))
        self.oracle.protected.update(dict.fromkeys(nodes, "all nodes shut down in order"))
        threads = [threading.Thread(target=self.request, args=("halt", name)) for name in nodes]
        for thread in threads:
            thread.start()
            thread.join(self.rng.choice((0, 0, 1, 60)))
        for thread in threads:
            thread.join()
        return set(nodes), lambda: [self.cluster.boot(name) for name in nodes]
