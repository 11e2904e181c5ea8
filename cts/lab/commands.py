# SPDX-License-Identifier: GPL-2.0-or-later
"""The commands of muster, and sample arguments for the tests that run all of them.

The names come from command.def, so a new command fails those tests until it has a sample here."""

import re

from lab import DUMMY, HERE

# The samples refer to these objects; /run/base.crm has this text.
CONFIGURATION = f"""property stonith-enabled=false
node node1 attributes rack=7 utilization cpu=4
primitive a {DUMMY} params fake=x meta priority=1 utilization cpu=1 op monitor interval=60s
primitive b {DUMMY}
primitive c {DUMMY}
primitive d {DUMMY}
primitive cron ocf:muster:schedule params when=yearly command=true
group g c
primitive state ocf:pacemaker:Stateful
clone states state meta promotable=true
role reader read xpath:/cib
alert note /bin/true
"""
# Changes of the configuration, which succeed as a dry run and on a file.
CHANGES = {
    "apply": "/run/base.crm --yes",
    "configure load": "update /run/base.crm",
    "configure filter": "'sed s/fake=x/fake=y/'",
    "configure edit": "a",
    "configure primitive": f"new {DUMMY}",
    "configure group": "new a b",
    "configure clone": "new b",
    "configure ms": "new b --force",
    "configure bundle": "new docker image=any --force",
    "configure rsc_template": f"new {DUMMY}",
    "configure location": "new a 5: node1",
    "configure colocation": "new 5: a b",
    "configure order": "new Mandatory: a b",
    "configure rsc_ticket": "new paper: a",
    "configure tag": "new: a b",
    "configure node": "node1 attributes rack=8",
    "configure property": "batch-limit=5",
    "configure rsc_defaults": "priority=2",
    "configure op_defaults": "timeout=30s",
    "configure monitor": "b 30s",
    "configure role": "new read xpath:/cib",
    "configure acl_target": "nobody reader",
    "configure acl_group": "nogroup reader",
    "configure alert": "new /bin/true",
    "configure xml": """'<tag id="new"><obj_ref id="a"/></tag>'""",
    "configure delete": "b --force",
    "configure rename": "b new --force",
    "configure modgroup": "g add d",
    "configure set": "a.fake y",
    "configure erase": "--force --yes",
    "configure default-timeouts": "a",
    "configure upgrade": "force",
    "resource start": "a", "resource stop": "a", "resource manage": "a",
    "resource unmanage": "a", "resource maintenance": "a on", "resource clear": "a",
    "resource promote": "states", "resource demote": "states",
    "resource move": "a node1 --force", "resource ban": "a node1 --force",
    "resource trace": "a start", "resource untrace": "a",
    "node standby": "node1 --force", "node online": "node1",
    "node maintenance": "node1", "node ready": "node1",
    "maintenance on": "", "maintenance off": "",
    "assist template": "b d", "assist weak-bond": "a b",
}
# Arguments with which the other commands succeed on one node, in this order; default: none.
OTHERS = {
    "why": "a", "plan": "/run/base.crm", "diff": "0.1", "simulate": "node-down node1",
    "rollback": "current --yes", "report": "-o /run/report.tar.gz", "api": "status",
    "protect": "--ip 10.77.0.99 --name vip --yes", "unprotect": "vip --yes",
    "configure save": "-", "configure validate-all": "a",
    "resource locate": "a g", "resource restart": "b", "resource fail": "b",
    "resource param": "a show fake", "resource meta": "a show priority",
    "resource utilization": "a show cpu", "resource failcount": "a show node1",
    "resource constraints": "a", "node attribute": "node1 show rack",
    "node utilization": "node1 show cpu", "node status-attr": "node1 set mood good",
    "node drain": "node1 --dry-run",
    "maintenance start": "resource d", "maintenance stop": "resource d",
    "job submit": "--wait -- echo hello", "job map": "-- echo hello",
    "job show": "1", "job output": "1", "job wait": "1",
    "schedule run": "cron --wait", "schedule preview": "cron",
    "schedule import": "--system /run/crontab",
    "site ticket": "grant paper --force --yes",
    "cib new": "copy", "cib diff": "copy", "cib reset": "copy", "cib commit": "copy",
    "cib delete": "copy", "cib import": "/run/base.xml imported",
    "cibstatus save": "/run/saved.xml", "fence disk": "create /var/lib/sbd.img",
    "ra list": "ocf heartbeat", "ra info": DUMMY, "ra validate": DUMMY, "ra providers": "Dummy",
}
# Dry runs on the three nodes and the additional objects of test_dry_run.py; default: CHANGES.
PREVIEWS = {
    "apply": ["/run/dry.crm"],
    "rollback": ["-1"],
    "protect": ["--ip 10.77.0.99"],
    "unprotect": ["vip"],
    "drill": [""],
    "balance": ["--apply", "resume"],
    "cluster force-start": [""],
    "configure load": ["update /run/dry.crm"],
    "configure ms": ["x b"],
    "configure location": ["x a inf: node2"],
    "configure fencing_topology": ["node1: f"],
    "configure property": ["maintenance-mode=true"],
    "configure rsc_defaults": ["target-role=Stopped"],
    "configure monitor": ["b 7s:20s"],
    "configure xml": ["\"<rsc_location id='x' rsc='a' node='node2' score='INFINITY'/>\""],
    "configure delete": ["home"],
    "configure rename": ["home house"],
    "configure set": ["stopped.target-role Started"],
    "configure erase": ["--force"],
    "configure filter": ["'sed s/node1/node2/' home"],
    "resource trace": ["a"],
    "cluster start": [""],
    "cluster stop": [""],
    "cluster restart": [""],
    "cluster enable": [""],
    "cluster disable": [""],
    "resource start": ["stopped"],
    "resource restart": ["a"],
    "resource promote": ["a"],
    "resource demote": ["a"],
    "resource move": ["b", "b node2 --stay --force"],
    "resource ban": ["a"],
    "resource clear": ["stopped"],
    "resource cleanup": ["", "a"],
    "resource refresh": ["", "a node1"],
    "resource fail": ["a"],
    "resource param": ["a set fake x"],
    "resource meta": ["a set target-role Stopped"],
    "resource utilization": ["a set memory 1"],
    "resource failcount": ["a set node1 INFINITY", "a delete node1"],
    "node standby": ["node2", "node2 reboot", "node2 --for 1h"],
    "node drain": ["node2", "node3 --undo"],
    "node online": ["node3"],
    "node maintenance": ["node2"],
    "node ready": ["node2"],
    "node fence": ["node2"],
    "fence check": ["--watchdog node3"],
    "node clearstate": ["node2"],
    "fence release": [""],
    "node delete": ["node2"],
    "node attribute": ["node2 set x 1"],
    "node utilization": ["node2 set memory 1"],
    "node status-attr": ["node2 set standby on"],
    "maintenance start": ["--for 1h", "node node2"],
    "maintenance stop": ["resource kept"],
    "maintenance off": ["kept"],
    "site ticket": ["grant t", "revoke t"],
    "schedule run": ["cron"],
    "job cancel": ["1"],
    "job hold": ["1"],
    "job release": ["1"],
    "job retry": ["1"],
}


def read_definitions() -> dict[str, str]:
    """Returns each command's row in command.def, by the name of the command."""
    with open(f"{HERE}/../../tools/muster/command.def", encoding="utf-8") as file:
        rows = re.finditer(r'^(COMMAND|STATEMENT|ALSO)\("([^"]+)".*\n(?: .*\n)*', file.read(), re.M)
    return {row[2] if row[1] == "COMMAND" else f"configure {row[2]}": row[0] for row in rows}
