#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Give a cluster and a plain machine the same events, and report where the cluster does worse.

Run it as root, with an installed Muster in MUSTER_TREE. doc/performance.md has the method,
twin_events.py the kinds of events, and twin_services.py the services. Several runs can share a
machine. A seed repeats the events, but not their timing.

Exit status: 0 no violation; 1 a violation, or an event that could not be run; 2 invalid usage.
"""

import argparse
import contextlib
import itertools
import json
import os
import random
import signal
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, Callable, Iterable, Iterator

sys.dont_write_bytecode = True
HERE = Path(__file__).resolve().parent
sys.path[:0] = [f"{HERE}/../lab", f"{HERE}/../../tools/lab"]
from twin_blind_events import BLIND_KINDS  # noqa: E402
from twin_events import KINDS, Action, Kind, Place  # noqa: E402
from twin_judgment import Observation, Sample, find_violations, lost_s  # noqa: E402
from twin_services import DATABASE, SERVICES, Service  # noqa: E402
from twin_site import PAIR, PLAIN, TRIO, Node, Side, isolate_from_host, wait_until  # noqa: E402

KINDS += BLIND_KINDS
RECOVERY_S = 90
# The longest failovers of release 0.4 on a host with spare CPU time, without the service's start.
# A run that measures more, because of load or a regression, must not get a larger allowance.
FAILOVER_S_MAX = {PAIR: 3.0, TRIO: 4.6}
CLIENTS = [client for service in SERVICES for client in service.clients()]
ERRORS = (AssertionError, OSError, subprocess.SubprocessError)
Result = dict[str, Any]


def map_at_once(function: Callable[[Any], Any], items: Iterable[Any]) -> list[Any]:
    with ThreadPoolExecutor(8) as pool:
        return list(pool.map(function, items))


def runs_on(shape: str, unit: str) -> bool:
    return shape == TRIO or unit != DATABASE


def draw_kinds(kinds: list[Kind], seed: int) -> Iterator[Kind]:
    generator = random.Random(seed)
    while True:
        yield from generator.sample(kinds, len(kinds))


def choose_targets(side: Side, kind: Kind) -> list[Node]:
    if kind.place == Place.ALL:
        return side.nodes
    if side.shape == PLAIN:
        return side.nodes if kind.place == Place.ACTIVE else []
    holder = side.find_holder(kind.unit)
    if kind.place == Place.STANDBY:
        return [min((node for node in side.nodes if node is not holder), key=lambda node: len(node.list_running()))]
    return [holder]


def take_samples(side: Side, begun: float) -> list[Sample]:
    """The next event gets all later samples, so that a late reaction counts too."""
    taken = side.clients.samples[:]
    del side.clients.samples[:len(taken)]
    return [one._replace(at=one.at - begun) for one in taken]


class Twins:
    def __init__(self, shape: str, services: list[Service], stack: contextlib.ExitStack) -> None:
        self.plain, self.cluster = self.sides = [Side(one, services, stack) for one in (PLAIN, shape)]
        self.notes: list[str] = []
        map_at_once(Side.set_up, self.sides)
        self.discard_observations()

    def discard_observations(self) -> None:
        for side in self.sides:
            side.clients.samples.clear()
            side.resets.clear()

    def measure_failover(self) -> dict[str, float]:
        """Returns what each client loses by a power cut of node1, which runs all services at first."""
        side, begun = self.cluster, time.monotonic()
        samples = side.clients.samples
        side.nodes[0].set_power(False)
        is_served = wait_until(lambda: samples and samples[-1].at > begun + 1 and not samples[-1].failed, RECOVERY_S)
        failover_s = {client: min(lost_s(samples, client), FAILOVER_S_MAX[side.shape] + one.start_s)
                      for one in side.services for client in one.clients()}
        side.nodes[0].set_power(True)
        if not is_served or not side.settle(RECOVERY_S):
            raise AssertionError(f"the cluster does not recover from a power cut: {side.problems()}")
        self.discard_observations()
        return failover_s

    def act(self, node: Node, kind: Kind, action: Action) -> None:
        if callable(action):
            action(node)
            return
        address = next(one.address for one in node.side.services if one.unit == kind.unit)
        if not wait_until(lambda: node.is_up, RECOVERY_S):
            raise AssertionError(f"{node.name} does not boot")
        try:
            node.run(f"set -e; UNIT={kind.unit} ADDRESS={address}; {action}")
        except AssertionError as error:
            # A script that works on the plain machine can fail on a node because the cluster has reacted.
            if node.side is self.plain:
                raise
            self.notes.append(f"a command failed on {node.name}: {' '.join(str(error).split())}")

    def disturb(self, node: Node, kind: Kind) -> None:
        end = time.monotonic() + kind.hold_s
        self.act(node, kind, kind.inject)
        if kind.undo:
            time.sleep(max(0, end - time.monotonic()))
            self.act(node, kind, kind.undo)
            if node.side is self.plain and isinstance(kind.undo, str):
                self.act(node, kind, "systemctl reset-failed; systemctl start $UNIT")

    def play(self, kind: Kind, recovery_s: float) -> Observation:
        self.notes = []
        for side in self.sides:
            side.targets = choose_targets(side, kind)
        # A node that runs nothing has no reason to be reset. A database standby is a resource too.
        busy = [node.name for node in self.cluster.targets if node.list_running() or node.list_database_processes()]
        begun = time.monotonic()
        map_at_once(lambda node: self.disturb(node, kind), self.plain.targets + self.cluster.targets)
        undone_at = time.monotonic() - begun
        is_plain_recovered, is_recovered = map_at_once(lambda side: side.settle(recovery_s), self.sides)
        if not is_plain_recovered:
            raise AssertionError("the plain machine does not recover; correct the undo of this kind\n"
                                 + self.plain.nodes[0].run("journalctl -n 20", check=False))
        resets, self.cluster.resets = self.cluster.resets, []
        return Observation(take_samples(self.plain, begun), take_samples(self.cluster, begun), undone_at,
                           busy, resets, is_recovered)

    def save_logs(self, directory: Path, seen: Observation, begun: float) -> None:
        directory.mkdir(parents=True, exist_ok=True)
        lines = [f"0 s is {time.ctime(begun)}; the cause was gone at {seen.undone_at:.1f} s"]
        for side, samples in zip(self.sides, (seen.plain, seen.cluster)):
            for (failed, health, twice), run in itertools.groupby(samples, lambda one: one[1:]):
                lines.append(f"{side.shape} {next(run).at:5.1f} {health} failed={sorted(failed)} twice={sorted(twice)}")
            for node in side.nodes:
                (directory / f"{side.shape}-{node.name}.log").write_text(node.run(
                    f"timeout 5 muster status 2>&1; journalctl -o short-precise --since @{int(begun) - 5}",
                    check=False) + "\n" if node.is_up else "The machine is down.\n")
        (directory / "timeline").write_text("\n".join(lines) + "\n")


def run_event(twins: Twins, kind: Kind, failover_s: dict[str, float], recovery_s: float, logs: Path) -> Result:
    begun, shape = time.time(), twins.cluster.shape
    seen = twins.play(kind, recovery_s)
    violations = find_violations(seen, failover_s, {one.rule for one in kind.exemptions if shape in one.shapes})
    result: Result = {"violations": [one.rule.value for one in violations],
                      "plain": [lost_s(seen.plain, client) for client in CLIENTS],
                      "cluster": [lost_s(seen.cluster, client) for client in CLIENTS]}
    print(f"{logs.name:26} {'VIOLATION' if violations else 'ok':9} {time.time() - begun:3.0f} s "
          f" {format_losses([result])}  on {','.join(node.name for node in twins.cluster.targets)}")
    lines = [f"{one.rule.value}: {one.text}" for one in violations] + twins.notes
    lines += [f"exempt: {one.text}" for one in find_violations(seen, failover_s, set())
              if one.rule.value not in result["violations"]]
    stall_s = max(after.at - one.at for one, after in itertools.pairwise(seen.plain))
    if stall_s > 0.7:
        lines.append(f"the host is overloaded: the clients stalled for {stall_s:.1f} s")
    if lines:
        lines += [] if seen.is_recovered else [f"problem: {one}" for one in twins.cluster.problems()]
        twins.save_logs(logs, seen, begun)
        lines.append(f"logs: {logs}")
    print("".join(f"    {line}\n" for line in lines), end="", flush=True)
    return result


def run_events(options: argparse.Namespace, events: list[tuple[int, Kind]]) -> Iterator[Result]:
    twins, failover_s = None, None
    with isolate_from_host(), contextlib.ExitStack() as stack:
        for number, kind in events:
            result: Result = {"shape": options.shape, "kind": kind.name, "is_power_cut": kind.is_power_cut}
            try:
                if not twins:
                    stack.close()
                    twins = Twins(options.shape, [one for one in SERVICES if runs_on(options.shape, one.unit)], stack)
                if not failover_s:
                    failover_s = twins.measure_failover()
                    print("one failover:", ", ".join(f"{one} {failover_s[one]:.1f} s" for one in failover_s),
                          flush=True)
                result |= run_event(twins, kind, failover_s, options.recovery, options.logs / f"{number}-{kind.name}")
                if result["violations"]:
                    if twins.cluster.repair():
                        twins.discard_observations()
                    else:
                        twins = None
            except ERRORS as error:
                print(f"{number}-{kind.name} ERROR {error}", flush=True)
                if not failover_s:
                    raise
                twins = None
            yield result


def format_losses(results: list[Result]) -> str:
    return "  ".join(side + "".join(f" {sum(losses):5.1f}" for losses in zip(*(one[side] for one in results)))
                     for side in ("plain", "cluster"))


def summarize(results: list[Result]) -> int:
    for shape in sorted({one["shape"] for one in results}):
        drawn = [one for one in results if one["shape"] == shape]
        done = [one for one in drawn if "violations" in one]
        failed = [f"{one['kind']} ({', '.join(sorted(set(one['violations'])))})" for one in done if one["violations"]]
        print(f"{shape}: {len(done)} events of {len({one['kind'] for one in done})} kinds,"
              f" {len(failed)} with a violation; {len(drawn) - len(done)} could not be run")
        print(f"  lost seconds of the clients {', '.join(CLIENTS)}")
        print("    without power cuts:", format_losses([one for one in done if not one["is_power_cut"]]))
        if any(one["is_power_cut"] for one in done):
            print("    with power cuts:   ", format_losses(done))
        print("  violations:", ", ".join(sorted(failed)) or "none")
    return 0 if results and all(one.get("violations") == [] for one in results) else 1


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--shape", choices=(PAIR, TRIO), default=PAIR,
                        help="a stateless pair (default), or three self-fencing nodes")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--events", type=int, metavar="N", help="default: one of each kind")
    parser.add_argument("--skip", type=int, default=0, metavar="N",
                        help="omit the first N events of the seed, to divide it among several runs")
    parser.add_argument("--kinds", nargs="+", choices=[kind.name for kind in KINDS], metavar="KIND")
    parser.add_argument("--power-cuts", action="store_true", help="draw power cuts too")
    parser.add_argument("--recovery", type=float, default=RECOVERY_S, metavar="SECONDS",
                        help="the time to become healthy after the cause is gone (default: %(default)s)")
    parser.add_argument("--logs", type=Path, default=Path(f"/var/tmp/muster-twin.{os.getpid()}"), metavar="DIR")
    parser.add_argument("--list", action="store_true", help="only list the kinds, with their exemptions")
    parser.add_argument("--sum", type=Path, nargs="+", metavar="DIR", help="only summarize the logs of earlier runs")
    options = parser.parse_args()
    if options.skip < 0 or (options.events is not None and options.events < 1):
        parser.error("--events must be at least 1, and --skip at least 0")
    if not (options.list or options.sum) and (os.geteuid() or not os.environ.get("MUSTER_TREE")):
        parser.error("run it as root, with an installed Muster in MUSTER_TREE")
    return options


def main() -> int:
    options = parse_arguments()
    if options.list:
        for kind in KINDS:
            print(f"{kind.name:22} {kind.unit}: {kind.place.value}")
            for one in kind.exemptions:
                print(f"    exempt from \"{one.rule.value}\" ({', '.join(one.shapes)}): {one.reason}")
        return 0
    if not options.sum:
        kinds = [kind for kind in KINDS
                 if (options.power_cuts and kind.is_power_cut)
                 or (kind.name in options.kinds if options.kinds else not kind.is_power_cut)]
        kinds = [kind for kind in kinds if runs_on(options.shape, kind.unit)]
        if not kinds:
            sys.exit("these kinds need --shape trio")
        events = itertools.islice(enumerate(draw_kinds(kinds, options.seed), 1),
                                  options.skip, options.skip + (options.events or len(kinds)))
        for number in signal.SIGTERM, signal.SIGHUP:
            signal.signal(number, lambda *_: sys.exit(130))
        options.logs.mkdir(parents=True, exist_ok=True)
        with open(options.logs / "results", "w", encoding="utf-8") as file:
            for result in run_events(options, list(events)):
                print(json.dumps(result), file=file, flush=True)
    return summarize([json.loads(line) for directory in options.sum or [options.logs]
                      for line in (directory / "results").read_text().splitlines()])


if __name__ == "__main__":
    sys.exit(main())
