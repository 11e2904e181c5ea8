# SPDX-License-Identifier: GPL-2.0-or-later
"""A lab in which two services overload a small node; for test_balance.py and cts/demo.

The load is real, but stays within small CPU quotas. Where a service runs is read from the
processes of the nodes, because a command on a node would add to its load.
"""

from lab import Lab

CPUS = {"node1": 0.15, "node2": 0.15, "node3": 0.5}
# CPUs that each service uses. Only "search" may be restarted, and node3 suits it best.
SERVICES = {"db": 0.08, "search": 0.065}
HOLD_S = 3
SETTLE_S = 10  # What Muster waits after a move if the hold time is shorter.

# It catches up after a delay, so a busy machine does not lower its share.
WORKER = """\
import sys, time
share, begun, used = float(sys.argv[2]), time.monotonic(), time.process_time()
while True:
    if time.process_time() - used > share * (time.monotonic() - begun):
        time.sleep(0.02)
"""

AGENT = """#!/bin/sh
pidfile=/run/work-$OCF_RESOURCE_INSTANCE.pid
case $1 in
meta-data)
    echo '<resource-agent name="Work"><version>1.1</version><parameters>
<parameter name="cpus"><content type="string"/></parameter></parameters><actions>
<action name="start" timeout="20s"/><action name="stop" timeout="20s"/>
<action name="monitor" timeout="20s"/></actions></resource-agent>' ;;
start)
    while [ -e /run/hold-start ]; do touch /run/start-held; sleep 0.1; done
    setsid python3 -IS /run/work.py "$OCF_RESOURCE_INSTANCE" "$OCF_RESKEY_cpus" \\
        </dev/null >/dev/null 2>&1 &
    echo $! >"$pidfile" ;;
stop) if [ -e "$pidfile" ]; then kill "$(cat "$pidfile")"; rm "$pidfile"; fi ;;
monitor) [ -e "$pidfile" ] || exit 7 ;;
esac
"""

CONFIGURATION = f"""\
property stonith-enabled=false balance-hold={HOLD_S}s
rsc_defaults resource-stickiness=100
primitive db ocf:lab:Work params cpus={SERVICES["db"]}
primitive search ocf:lab:Work params cpus={SERVICES["search"]} meta balance=true
location db-home db 50: node1
location search-home search 50: node1
"""


def make_lab(**options: str | None) -> Lab:
    """Return the lab, not yet started."""
    return Lab(3, "--cpus", ",".join(map(str, CPUS.values())), **options)


def places(lab: Lab) -> dict[str, list[str]]:
    """Return the nodes on which each service has a process."""
    return {service: [node for node in lab.nodes
                      if lab.processes(node, rf"work\.py {service} ")]
            for service in SERVICES}


def start_services(lab: Lab, mode: str) -> None:
    """Start both services on node1, with the property balance=MODE."""
    for node in lab.nodes:
        lab.write(node, "/run/work.py", WORKER)
    lab.install_agent("Work", AGENT)
    lab.run("node3", "muster", "configure", "load", "update", "-",
            text=f"{CONFIGURATION}property balance={mode}\n")
    lab.wait(lambda: places(lab) == {"db": ["node1"], "search": ["node1"]},
             "both services run on node1")
