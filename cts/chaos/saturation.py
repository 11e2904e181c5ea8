#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Saturate every core beside an armed cluster, and count the resets.

    sudo MUSTER_TREE=DIR cts/chaos/saturation.py --seconds 3600

Three nodes without a fence device each run resources, so each watchdog runs. The exit
status is 0 only if no node was reset and all are still armed.
"""

import argparse
import os
import signal
import sys
import time

sys.dont_write_bytecode = True
sys.path.insert(0, f"{os.path.dirname(os.path.abspath(__file__))}/../lab")
from lab import DUMMY, Lab, kernel  # noqa: E402

RESOURCES_PER_NODE = 5
PROGRESS_S = 300
# cts/tidy/chaos_messages.py checks that the product still has these messages.
LATE_MESSAGES = ("cannot renew the self-fencing lease of this node",)


def spin(niceness: int) -> None:
    os.setsid()
    kernel.set_session_priority(niceness)
    while True:
        pass


def read_ticks() -> tuple[int, int]:
    """Return the idle time and the total time of all cores."""
    ticks = [int(field) for field in kernel.read_text("/proc/stat").split()[1:9]]
    return ticks[3] + ticks[4], sum(ticks)


def count_lines(lab: Lab, path: str, text: str) -> int:
    return sum(lab.log(node, path).count(text) for node in lab.nodes)


def count_trouble(lab: Lab) -> tuple[int, int]:
    return (count_lines(lab, "muster-guard.log", LATE_MESSAGES[0]),
            count_lines(lab, "corosync/corosync.log", "A processor failed"))


def saturate(lab: Lab, options: argparse.Namespace) -> str:
    """Return the summary."""
    (idle, total), before = read_ticks(), count_trouble(lab)
    spinners = [kernel.fork_helper("spinner", lambda: spin(options.nice))
                for _ in range(options.spinners)]
    begun = time.monotonic()
    try:
        while (left_s := begun + options.seconds - time.monotonic()) > 0:
            time.sleep(min(left_s, PROGRESS_S))
            print(f"{time.monotonic() - begun:.0f} s: {len(lab.resets())} resets", flush=True)
        idle_after, total_after = read_ticks()
    finally:
        for pid in spinners:
            os.kill(pid, signal.SIGKILL)
            os.waitpid(pid, 0)
    late, tokens = (now - then for now, then in zip(count_trouble(lab), before))
    return (f"{options.seconds:g} s with {options.spinners} spinners at nice {options.nice},"
            f" cores {100 - 100 * (idle_after - idle) / (total_after - total):.1f} % busy:"
            f" {len(lab.resets())} resets, {late} late renewals, {tokens} lost tokens")


def main() -> int:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seconds", type=float, default=3600, help="default: 3600")
    parser.add_argument("--spinners", type=int, default=2 * len(os.sched_getaffinity(0)),
                        help="busy processes (default: two per core)")
    parser.add_argument("--nice", type=int, default=0, choices=range(-20, 20), metavar="N",
                        help="their priority, from -20 (highest) to 19 (default: 0)")
    parser.add_argument("--token", type=int, default=1200, metavar="MS",
                        help="Corosync's token timeout (default: 1200, the normal preset)")
    options = parser.parse_args()
    with Lab(3, "--watchdog", token_ms=options.token) as lab:
        lab.muster("node1", "configure", "load", "update", "-", text="".join(
            f"primitive {node}-{number} {DUMMY} op monitor interval=5s timeout=120s\n"
            f"location {node}-{number}-home {node}-{number} 100: {node}\n"
            for node in lab.nodes for number in range(RESOURCES_PER_NODE)))
        lab.wait(lambda: all(len(lab.files(node, "/run/resource-agents/Dummy-*"))
                             == RESOURCES_PER_NODE for node in lab.nodes), "the resources run")
        print(saturate(lab, options))
        lab.wait_armed()
        if lab.resets():
            lab.keep_logs()
        return 1 if lab.resets() else 0


if __name__ == "__main__":
    sys.exit(main())
