#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Random faults on a service that "muster protect --data --disk" has put on real DRBD.

MUSTER_TREE names an installation. A client writes throughout. Each round injects a fault, removes
its cause, and requires that:

  - the service continues whenever a current copy can run, and never runs on another copy;
  - the stated tolerance is 0 while DRBD has one good copy, and is 1 only when it has two;
  - redundancy returns by itself; after a replaced disk or a forced promotion, the round runs the
    command that the status names;
  - the service's file and both disks then contain every acknowledged write;
  - no running node is fenced or resets itself, except for one node in a network split.

Some rounds test the tolerance by cutting the primary's power as soon as the status states 1.
Every fault occurs once before any is repeated. A seed repeats the faults, but not their timing.
The logs are in MUSTER_LAB_LOGS, or in a new directory that is kept after a failure.
"""

import argparse
import itertools
import json
import random
import re
import sys
import time
from typing import Any, Callable, Iterator

sys.dont_write_bytecode = True
from cluster_pair import PLAIN_UDP, Node, Pair, log_directory, start_pair
from record_service import Service, wait_until

DISK_MB = 128
WRITE_PAUSE_S = 0.5
STATUS_PAUSE_S = 2
# How long the status may lag behind DRBD. It includes Corosync's timeouts, on a loaded host.
STATUS_LAG_S = 60
PROOF_PROBABILITY = 0.15


def require(is_true: object, problem: str) -> None:
    if not is_true:
        raise AssertionError(problem)


def read_tolerance(node: Node) -> object:
    return node.read_status().get("cluster", {}).get("tolerates")


def find_remedy(status: dict[str, Any], command: str) -> str:
    """Returns the whole command that a problem names, if it starts with "muster COMMAND"."""
    found = re.search(rf'muster {command}[\w /-]*', json.dumps(status.get("problems")))
    return found[0] if found else ""


class Round:
    """The methods fault_NAME start with a redundant mirror, and leave the recovery to the cluster."""

    def __init__(self, pair: Pair, service: Service, seed: str) -> None:
        self.pair = pair
        self.service = service
        self.random = random.Random(seed)
        self.details: list[str] = []
        self.is_forced = False
        self.primary = self.find_primary()  # The roles are those at the start of the round.
        self.secondary = self.other(self.primary)

    def other(self, node: Node) -> Node:
        return self.pair.nodes[2 - node.node]

    def find_primary(self) -> Node:
        found = [node for node in self.pair.nodes if "ro:Primary" in node.read_drbd()]
        require(len(found) == 1, f"DRBD has {len(found)} primaries")
        return found[0]

    def choose_node(self, purpose: str) -> Node:
        role, node = self.random.choice([("primary", self.primary), ("secondary", self.secondary)])
        self.details.append(f"{role} {purpose}")
        return node

    def wait_drbd(self, node: Node, pattern: str) -> None:
        wait_until(lambda: re.search(pattern, node.read_drbd()), f'"{pattern}" in /proc/drbd of {node.name}')

    def wait_remedy(self, node: Node, command: str) -> str:
        wait_until(lambda: find_remedy(node.read_status(), command), f'the status to name "{command}"', STATUS_PAUSE_S)
        return find_remedy(node.read_status(), command)

    def run_remedy(self, node: Node, command: str) -> None:
        node.run(f"{self.wait_remedy(node, command)} --yes")

    def expect_no_tolerance(self, node: Node) -> None:
        wait_until(lambda: read_tolerance(node) == 0, "the tolerance 0", STATUS_PAUSE_S, STATUS_LAG_S)

    def expect_service(self, node: Node) -> None:
        """The service must run on 'node', which has the only good copy."""
        self.service.wait_writes()
        self.wait_drbd(node, "ro:Primary")
        self.service.wait_writes()
        self.service.verify_file(node)
        self.expect_no_tolerance(node)

    def expect_outage(self, node: Node) -> None:
        """The only running node must not use its copy, and must name the way out."""
        self.wait_remedy(node, "mirror promote")
        node.run("muster wait --timeout 300")
        require("ro:Primary" not in node.read_drbd(), f"{node.name} was promoted without a current copy")
        require(not read_tolerance(node), "the status states a tolerance during an outage")

    def is_recovered(self) -> bool:
        if not all("cs:" in node.read_drbd() for node in self.pair.nodes):
            return False
        status = self.primary.read_status()
        if self.is_forced and (command := find_remedy(status, "mirror discard")):
            self.is_forced = False
            self.details.append("split brain")
            self.primary.run(f"{command} --yes")
        if not status.get("cluster", {}).get("tolerates"):
            return False
        for node in self.pair.nodes:
            state = node.read_drbd()
            require("ds:UpToDate/UpToDate" in state, f"the tolerance is 1, but {node.name} has:\n{state}\n{status}")
        return bool(status["cluster"]["idle"])

    def recover(self) -> None:
        for node in self.pair.nodes:
            self.pair.power(node, True)
        wait_until(self.is_recovered, "redundancy", STATUS_PAUSE_S)
        self.service.wait_writes()

    def verify(self) -> None:
        self.service.verify_file(self.find_primary())
        for node in self.pair.nodes:
            self.service.verify_disk(node)
            require(node not in self.pair.fenced, f"{node.name} was fenced needlessly")
            require(node.boots() == node.expected_boots, f"{node.name} has reset itself")

    def lose(self, node: Node) -> None:
        self.pair.power(node, False)
        self.expect_service(self.other(node))

    def boot_alone(self, node: Node) -> None:
        self.pair.power(node, True)
        node.wait_boot()
        self.run_remedy(node, "cluster force-start")

    def lose_both_in_turn(self) -> Node:
        """Returns the node with the stale copy."""
        first = self.choose_node("fails first")
        self.lose(first)
        self.pair.power(self.other(first), False)
        return first

    def lose_both(self) -> None:
        first = self.choose_node("fails first")
        for node in first, self.other(first):
            self.pair.power(node, False)

    def fail_disk(self, node: Node) -> None:
        node.set_disk_failed(True)
        self.wait_drbd(node, "ds:Diskless|cs:Unconfigured")  # The agent disconnects a diskless secondary.
        self.expect_service(self.other(node))

    def replace_disk(self, node: Node) -> None:
        self.fail_disk(node)
        node.replace_disk()
        self.run_remedy(self.other(node), "mirror replace")

    def set_resync_options(self, options: str) -> None:
        """The nodes exchange these options when they connect, so each node with a disk needs them."""
        for node in self.pair.nodes:
            for minor in re.findall(r"(\d+): cs:.* ds:(?!Diskless)", node.read_drbd()):
                node.run(f"/lib/drbd/drbdsetup-84 disk-options {minor} {options}")

    def start_slow_resync(self) -> None:
        """The resynchronization would take more than three minutes, until finish_resync()."""
        self.set_resync_options("--c-plan-ahead=0 --resync-rate=40k")
        self.cut_mirror()
        self.primary.run(f"dd if=/dev/zero of={self.service.directory}/ballast bs=1M count=8 conv=fsync")
        self.pair.cut("none")
        self.wait_drbd(self.secondary, "cs:SyncTarget")
        self.expect_service(self.primary)

    def finish_resync(self) -> None:
        self.set_resync_options("--c-plan-ahead=20 --resync-rate=20M")

    def cut_mirror(self) -> None:
        self.pair.cut("mirror")
        self.expect_service(self.primary)

    def fault_power_primary(self) -> None:
        self.lose(self.primary)

    def fault_power_secondary(self) -> None:
        self.lose(self.secondary)

    def fault_power_both(self) -> None:
        self.lose_both()

    def fault_current_returns_first(self) -> None:
        current = self.other(self.lose_both_in_turn())
        self.boot_alone(current)
        self.expect_service(current)

    def fault_stale_returns_first(self) -> None:
        stale = self.lose_both_in_turn()
        self.boot_alone(stale)
        self.expect_outage(stale)

    def fault_forced_promotion(self) -> None:
        """Both copies have every acknowledged write, but only the operator knows that."""
        self.lose_both()
        node = self.choose_node("returns alone")
        self.boot_alone(node)
        self.expect_outage(node)
        self.run_remedy(node, "mirror promote")
        self.is_forced = True
        self.expect_service(node)

    def fault_slow_fencing(self) -> None:
        self.pair.is_fencing_broken = True
        self.pair.power(self.secondary, False)
        self.wait_drbd(self.primary, "Primary/Unknown")
        self.expect_no_tolerance(self.primary)
        time.sleep(self.random.uniform(10, 40))
        self.run_remedy(self.primary, "node clearstate")
        self.pair.is_fencing_broken = False
        self.expect_service(self.primary)

    def fault_cut_mirror(self) -> None:
        self.cut_mirror()
        self.pair.cut("none")

    def fault_cut_all(self) -> None:
        self.pair.cut("all")
        wait_until(lambda: self.pair.fenced, "a fencing")
        self.expect_service(self.other(self.pair.fenced.pop(0)))
        self.pair.cut("none")

    def fault_cut_then_power(self) -> None:
        self.cut_mirror()
        self.lose_only_copy()
        self.pair.cut("none")

    def lose_only_copy(self) -> None:
        self.pair.power(self.primary, False)
        self.expect_outage(self.secondary)

    def fault_disk_primary(self) -> None:
        self.replace_disk(self.primary)

    def fault_disk_secondary(self) -> None:
        self.replace_disk(self.secondary)

    def fault_disk_returns(self) -> None:
        """The metadata of the failed disk still describes it as current."""
        node = self.choose_node("fails")
        self.fail_disk(node)
        self.lose_both()
        node.set_disk_failed(False)

    def fault_resync_power_source(self) -> None:
        self.start_slow_resync()
        self.lose_only_copy()
        self.finish_resync()

    def fault_resync_power_target(self) -> None:
        self.start_slow_resync()
        self.lose(self.secondary)
        self.finish_resync()

    def fault_resync_power_both(self) -> None:
        """The source has the same metadata as if its disk had failed at the end of the resynchronization."""
        self.start_slow_resync()
        self.lose_both()
        self.boot_alone(self.primary)
        self.expect_outage(self.primary)

    def fault_resync_cut(self) -> None:
        self.start_slow_resync()
        self.fault_cut_mirror()
        self.finish_resync()

    def fault_resync_disk(self) -> None:
        self.start_slow_resync()
        self.replace_disk(self.secondary)
        self.finish_resync()

    def fault_resync_drain(self) -> None:
        self.start_slow_resync()
        status, output = self.primary.exec(f"muster node drain {self.primary.name} --deadline 10")
        require(status == 1, f"the drain of the only good copy exited with {status}:\n{output}")
        self.expect_service(self.primary)
        self.primary.run(f"muster node online {self.primary.name}")
        self.finish_resync()

    def fault_drain(self) -> None:
        node = self.choose_node("is drained")
        node.run(f"muster node drain {node.name} --deadline 300")
        self.expect_service(self.other(node))
        node.run(f"muster node online {node.name}")

    def fault_update(self) -> None:
        self.primary.run("muster cluster update --yes --follow -- true")

    def fault_update_reboot(self) -> None:
        node = self.choose_node("reboots")
        node.expected_boots += 1
        self.other(node).run(f"muster cluster update --yes --follow --reboot --node {node.name} -- true")

    def play(self, fault: str) -> None:
        time.sleep(self.random.uniform(0, WRITE_PAUSE_S))
        FAULTS[fault](self)
        self.recover()
        if self.random.random() < PROOF_PROBABILITY:
            self.details.append("then a power cut")
            self.lose(self.find_primary())
            self.recover()
        self.verify()


FAULTS: dict[str, Callable[[Round], None]] = {
    name[len("fault_"):].replace("_", "-"): method for name, method in vars(Round).items() if name.startswith("fault_")}


def draw_faults(seed: int) -> Iterator[str]:
    generator = random.Random(seed)
    while True:
        yield from generator.sample(sorted(FAULTS), len(FAULTS))


def play_rounds(pair: Pair, service: Service, faults: list[str], seed: int) -> None:
    for number, fault in enumerate(faults, 1):
        started, cpu_s, result = time.monotonic(), pair.cpu_s(), "FAILED"
        pair.mark_logs(f"round {number}: {fault}")
        current = Round(pair, service, f"{seed}/{number}")
        try:
            current.play(fault)
            result = "passed"
        finally:
            print(f"round {number}: {', '.join([fault, *current.details])}: {result}; {len(service.acknowledged)}"
                  f" writes, {time.monotonic() - started:.0f} s, {pair.cpu_s() - cpu_s:.0f} CPU seconds", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seed", type=int, default=1, help="default: 1")
    choice = parser.add_mutually_exclusive_group()
    choice.add_argument("--rounds", type=int, default=60, help="default: 60")
    choice.add_argument("--faults", nargs="+", choices=FAULTS, metavar="FAULT",
                        help=f"inject these faults in order: {', '.join(FAULTS)}")
    options = parser.parse_args()
    faults = options.faults or list(itertools.islice(draw_faults(options.seed), options.rounds))
    with log_directory() as logs, start_pair(logs, disk_mb=DISK_MB, transport=PLAIN_UDP) as pair:
        service = Service(pair, "shop", 0)
        service.start(pair.nodes[0])
        with service.client(WRITE_PAUSE_S, "192.0.2.1"):
            service.protect(pair.nodes[0], "/dev/vdc")
        with service.client(WRITE_PAUSE_S):
            Round(pair, service, "").recover()
            play_rounds(pair, service, faults, options.seed)
    print(f"seed {options.seed}: {len(faults)} rounds passed; no write of {len(service.acknowledged)} was lost")


if __name__ == "__main__":
    main()
