#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Give a cluster the work of a year, and compare each daemon with one that has just loaded the same state.

    sudo MUSTER_TREE=DIR cts/chaos/ageing.py

The exit status is 0 only if the memory, and the CPU time of a status after a change, are within 25 %.
"""

import argparse
import os
import re
import statistics
import sys
import time

sys.dont_write_bytecode = True
sys.path.insert(0, f"{os.path.dirname(os.path.abspath(__file__))}/../lab")
from lab import DUMMY, Lab, kernel  # noqa: E402

RATIO_MAX = 1.25
SAMPLES = 60
IDLE_S = 15  # An idle daemon returns its free memory within this time.
DAY = f"""
for i in 1 2 3; do echo "primitive day$day-$i {DUMMY} op monitor interval=10s"; done |
    muster --wait configure load update -
for i in $(seq 16); do muster node status-attr $(uname -n) set counter $day-$i; muster status || :; done
for i in 1 2 3 4; do muster metrics; done
for i in 1 2 3 4 5 6; do muster job submit -- echo $i; done
crm_resource --fail --resource web0 --node node1
muster --wait resource cleanup web0
muster --wait --force configure delete day$day-1 day$day-2 day$day-3
"""


def find_daemon(lab: Lab, node: str) -> int:
    """Its workers have the same name, but are younger."""
    found = lab.processes(node, r"(^|/)musterd( |$)")
    return int(min(found, key=lambda pid: int(found[pid][0])))


def measure(lab: Lab, node: str) -> tuple[float, float]:
    """Return the resident memory in MB, and the CPU time of a status in ms."""
    proc = f"/proc/{find_daemon(lab, node)}"
    times = []
    for number in range(SAMPLES):
        lab.muster(node, "--wait", "node", "status-attr", node, "set", "counter", str(number))
        before = int(kernel.read_text(f"{proc}/schedstat").split()[0])
        lab.muster_status(node)
        times.append(int(kernel.read_text(f"{proc}/schedstat").split()[0]) - before)
    time.sleep(IDLE_S)
    resident_kb = re.findall(r"VmRSS:\s*(\d+)", kernel.read_text(f"{proc}/status"))[0]
    return int(resident_kb) / 1000, statistics.median(times) / 1e6


def compare(lab: Lab, node: str) -> bool:
    aged = measure(lab, node)
    lab.stop_daemon(node)
    lab.wait_online([other for other in lab.nodes if other != node])
    lab.start_daemon(node)
    lab.wait_online()
    fresh = measure(lab, node)
    print(f"{node}: {aged[0]:.1f} MB and {aged[1]:.2f} ms; after a restart {fresh[0]:.1f} MB and {fresh[1]:.2f} ms")
    return all(old <= RATIO_MAX * new for old, new in zip(aged, fresh))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--days", type=int, default=365, help="default: 365")
    options = parser.parse_args()
    with Lab(3, token_ms=5000) as lab:
        lab.wait_online()
        lab.muster("node1", "--wait", "configure", "load", "update", "-", text="".join(
            f"primitive web{number} {DUMMY} op monitor interval=5s\n" for number in range(10))
            + "primitive power stonith:fence_lab\nlocation home web0 inf: node1\n")
        for day in range(options.days):
            lab.run(lab.nodes[day % 3], "sh", "-ec", f"PATH=/usr/libexec/muster/pcmk:$PATH day={day}; {DAY}")
        results = [compare(lab, node) for node in lab.nodes]
        return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
