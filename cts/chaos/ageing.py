#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Give a cluster the work of a year, and compare each daemon with one that has just loaded the same state.

    sudo MUSTER_TREE=DIR cts/chaos/ageing.py

The exit status is 0 only if the memory, and the CPU time of a status after a change, are within 25 %,
and no aged daemon was restarted during the run.
"""

import argparse
import os
import re
import statistics
import sys
import time

sys.dont_write_bytecode = True
sys.path.insert(0, f"{os.path.dirname(os.path.abspath(__file__))}/../lab")
from lab import DUMMY, Lab, LabError, kernel  # noqa: E402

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


def measure_status_ms(lab: Lab, node: str, pid: int) -> float:
    before = int(kernel.read_text(f"/proc/{pid}/schedstat").split()[0])
    lab.muster_status(node)
    return (int(kernel.read_text(f"/proc/{pid}/schedstat").split()[0]) - before) / 1e6


def measure_memory_mb(pid: int) -> float:
    """Corosync's buffers do not count: they have a fixed size, and become resident with any traffic."""
    return sum(map(int, re.findall(r"Rss(?:Anon|File):\s*(\d+)", kernel.read_text(f"/proc/{pid}/status")))) / 1000


def check_not_restarted(lab: Lab, first_pids: dict[str, int]) -> None:
    """The lab restarts a daemon that has crashed, and such a daemon would pass because it is young."""
    for node, pid in first_pids.items():
        if find_daemon(lab, node) != pid:
            raise LabError(f"musterd on {node} was restarted during the run; see its log for the cause")


def compare(lab: Lab) -> bool:
    """The daemons take turns, so that the load of the machine affects all alike."""
    *aged, fresh = lab.nodes
    lab.stop_daemon(fresh)
    lab.wait_online(aged)
    lab.start_daemon(fresh)
    lab.wait_online()
    pids = {node: find_daemon(lab, node) for node in lab.nodes}
    times: dict[str, list[float]] = {node: [] for node in pids}
    for number in range(SAMPLES):
        for node, pid in pids.items():
            lab.muster(node, "--wait", "node", "status-attr", node, "set", "counter", str(number))
            times[node].append(measure_status_ms(lab, node, pid))
    time.sleep(IDLE_S)
    costs = {node: (measure_memory_mb(pid), statistics.median(times[node])) for node, pid in pids.items()}
    for node, (memory_mb, status_ms) in costs.items():
        print(f"{node} ({'aged' if node in aged else 'fresh'}): {memory_mb:.1f} MB, {status_ms:.2f} ms")
    return all(old <= RATIO_MAX * new for node in aged for old, new in zip(costs[node], costs[fresh]))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--days", type=int, default=365, help="default: 365")
    options = parser.parse_args()
    with Lab(3, token_ms=5000) as lab:
        lab.wait_online()
        lab.muster("node1", "--wait", "configure", "load", "update", "-", text="".join(
            f"primitive web{number} {DUMMY} op monitor interval=5s\n" for number in range(10))
            + "primitive power stonith:fence_lab\nlocation home web0 inf: node1\n")
        first_pids = {node: find_daemon(lab, node) for node in lab.nodes[:-1]}
        for day in range(options.days):
            lab.run(lab.nodes[day % 3], "sh", "-ec", f"PATH=/usr/libexec/muster/pcmk:$PATH day={day}; {DAY}")
        is_within_limit = compare(lab)
        check_not_restarted(lab, first_pids)
        return 0 if is_within_limit else 1


if __name__ == "__main__":
    sys.exit(main())
