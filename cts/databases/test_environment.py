#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The calls that the agent of a promotable clone with notifications receives.

"test_environment.py --record" runs the installed Pacemaker, and rewrites pacemaker_calls.txt.
"""

import os
import re
import sys
import unittest
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, f"{os.path.dirname(os.path.abspath(__file__))}/../lab")
from lab import run_tests
from managers import Muster, Pacemaker

RECORDED = Path(__file__).resolve().with_name("pacemaker_calls.txt")
HEADER = """\
# SPDX-License-Identifier: GPL-2.0-or-later
# Written by "test_environment.py --record". Each call lists what differs from the previous call.
"""
AGENT = """#!/bin/sh
if [ "$1" = meta-data ]; then
    echo '<resource-agent name="Recorder" version="1"><version>1.1</version><parameters>'
    echo '<parameter name="alpha"><content type="string"/></parameter></parameters><actions>'
    printf '<action name="%s" timeout="20s"/>' start stop monitor promote demote notify meta-data
    echo '</actions></resource-agent>'
    exit
fi
case $1 in
notify) call="$OCF_RESKEY_CRM_meta_notify_type-$OCF_RESKEY_CRM_meta_notify_operation" ;;
monitor) call="monitor-${OCF_RESKEY_CRM_meta_role:-probe}" ;;
validate-all) exit ;;
*) call=$1 ;;
esac
printf '%s\\n%s\\n\\n' "$call" "$(env)" >>/var/log/calls
while [ -e "/run/hold-$call" ]; do sleep 0.1; done
case $1 in
start | demote) echo 0 >/run/status ;;
promote) echo 8 >/run/status ;;
stop) rm -f /run/status ;;
monitor) exit "$(cat /run/status 2>/dev/null || echo 7)" ;;
esac
"""
# Constraints instead of promotion scores from the agent, whose timing would change the plans.
CONFIGURATION = """\
primitive power stonith:fence_lab params pcmk_host_list="node1 node2 node3"
primitive db ocf:lab:Recorder params alpha="two words" meta priority=5 own-name=x \\
  op start interval=0 timeout=301s op stop interval=0 timeout=302s \\
  op promote interval=0 timeout=303s op demote interval=0 timeout=304s \\
  op notify interval=0 timeout=305s \\
  op monitor interval=3600s timeout=306s role=Promoted OCF_CHECK_LEVEL=10 \\
  op monitor interval=3601s timeout=307s role=Unpromoted
clone databases db meta promotable=true notify=true interleave=true
location first databases role=Promoted 200: node3
location second databases role=Promoted 100: node2
"""


def calls(lab, node):
    """[(call, environment)] in the order of their start."""
    records = [record.splitlines() for record in lab.log(node, "calls").split("\n\n")[:-1]]
    return [(call, dict(line.split("=", 1) for line in lines)) for call, *lines in records]


def start(manager):
    manager.lab.install_agent("Recorder", AGENT)
    manager.configure(CONFIGURATION)


def wait_for_roles(manager, statuses):
    def read():
        return [manager.lab.shell(node, "cat /run/status || echo 7").strip()
                for node in manager.powered()]
    manager.lab.wait(lambda: read() == statuses.split(), f"the monitors would return {statuses}")
    manager.settle()


def record(manager):
    """{(step, node): calls} for the life of the clone."""
    def standby(value):
        manager.helper("crm_attribute", "-N", "node3", "-n", "standby", "-v", value)

    found = {}
    with manager.running() as lab:
        seen = dict.fromkeys(lab.nodes, 0)
        for step, act, statuses in (("start", lambda: start(manager), "0 0 8"),
                                    ("standby", lambda: standby("on"), "0 8 7"),
                                    ("online", lambda: standby("off"), "0 0 8"),
                                    ("power cut", lambda: lab.cut("node3"), "0 8")):
            act()
            wait_for_roles(manager, statuses)
            for node in lab.nodes:
                found[step, node] = calls(lab, node)[seen[node]:]
                seen[node] += len(found[step, node])
    return found


def comparable(environment):
    """Pacemaker numbers and lists anonymous instances in the order in which their nodes joined."""
    found = {}
    for name, value in environment.items():
        if name.endswith(("_resource", "_uname")):
            value = " ".join(sorted(re.sub(r":\d+", ":N", value).split(" ")))
        elif name.endswith("_meta_clone") and value.isdigit():
            value = "N"
        elif name.endswith("_notify_key_operation") and value == "stonith":
            value = "stopped"  # A known difference, in the post-stop notification after a fencing.
        # HA_SBIN_DIR leads agents to Muster's commands.
        if name.startswith(("OCF_", "HA_", "PCMK_")) and name != "HA_SBIN_DIR":
            found[name] = value
    return found


def render(steps):
    text, before = HEADER, {}
    for (step, node), received in steps.items():
        for call, environment in received:
            now = comparable(environment)
            text += f"{step}, {node}: {call}\n" + "".join(
                f'    {name}="{now[name]}"\n' if name in now else f"    unset {name}\n"
                for name in sorted({*before, *now}) if before.get(name) != now.get(name))
            before = now
    return text


class Environment(unittest.TestCase):
    maxDiff = None

    def test_calls_and_variables_are_those_of_pacemaker(self):
        self.assertEqual(render(record(Muster())).splitlines(), RECORDED.read_text().splitlines())

    def test_a_new_plan_repeats_no_notification_and_the_clone_stops(self):
        manager = Muster()
        with manager.running() as lab:
            def received(node):
                return [call for call, _ in calls(lab, node) if call.endswith(("demote", "stop"))]

            start(manager)
            wait_for_roles(manager, "0 0 8")
            lab.write("node2", "/run/hold-pre-demote", "")
            lab.muster("node1", "resource", "stop", "databases")
            lab.wait(lambda: all(map(received, lab.nodes)), "all instances are being notified")
            manager.helper("attrd_updater", "-n", "something", "-U", "1")
            manager.configure("location third databases role=Promoted 50: node1\n")
            lab.run("node2", "rm", "/run/hold-pre-demote")
            wait_for_roles(manager, "7 7 7")
            self.assertEqual(received("node3"), ["pre-demote", "demote", "post-demote", "pre-stop", "stop"])
            self.assertEqual(received("node2"), ["pre-demote", "post-demote", "pre-stop", "stop"])


if __name__ == "__main__":
    if sys.argv[1:] == ["--record"]:
        RECORDED.write_text(render(record(Pacemaker())))
    else:
        run_tests()
