#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Measure the memory and the CPU time of muster-guard on three armed nodes that run resources.

Usage: guard.py [SECONDS]      as root, with MUSTER_TREE as for a lab test

The figures are those of the worst node. The CPU time includes the kernel's, also for delivering
datagrams to the other nodes, which share the machine.
"""

import re
import sys
import time
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "lab"))
from lab import Lab  # noqa: E402

NODES = ("node1", "node2", "node3")


def guard_pids(lab: Lab, node: str) -> list[int]:
    """The guard, and then its disk workers."""
    guard = min(lab.processes(node, "muster-guard"))
    children = Path(f"/proc/{guard}/task/{guard}/children").read_text().split()
    return [guard, *map(int, children)]


def cpu_s(pid: int) -> float:
    tasks = Path(f"/proc/{pid}/task").iterdir()
    return sum(int((task / "schedstat").read_text().split()[0]) for task in tasks) / 1e9


def memory_kib(pid: int, kind: str) -> int:
    text = Path(f"/proc/{pid}/smaps_rollup").read_text()
    return int(re.findall(rf"^{kind}: +(\d+)", text, re.M)[0])


def measure(disks: int, seconds: float) -> None:
    with Lab(len(NODES), "--watchdog", *(["--disks", str(disks)] if disks else [])) as lab:
        lab.wait_armed()
        lab.run("node1", "muster", "configure", "primitive", "work", "ocf:heartbeat:Dummy")
        lab.run("node1", "muster", "configure", "clone", "everywhere", "work")
        lab.wait_settled()
        time.sleep(3)
        groups = [guard_pids(lab, node) for node in NODES]
        before = {pid: cpu_s(pid) for pids in groups for pid in pids}
        time.sleep(seconds)
        share = {pid: 100 * (cpu_s(pid) - start) / seconds for pid, start in before.items()}
        rss = max(memory_kib(pids[0], "Rss") for pids in groups)
        # The workers share the program's pages with the guard.
        workers = max(sum(memory_kib(pid, "Private_Dirty") for pid in pids[1:]) for pids in groups)
        print(f"{disks:5} {rss:9} {workers:13} {max(share[pids[0]] for pids in groups):9.3f}"
              f" {max(sum(share[pid] for pid in pids[1:]) for pids in groups):13.3f}", flush=True)


def main() -> None:
    print("disks RSS (KiB) workers (KiB)   CPU (%)   workers (%)")
    for disks in (0, 1, 3):
        measure(disks, float(sys.argv[1]) if sys.argv[1:] else 30)


if __name__ == "__main__":
    main()
