# SPDX-License-Identifier: GPL-2.0-or-later
"""Random CIBs with resources of each kind, constraints, tickets and a history."""

import random
import xml.etree.ElementTree as ET

from calls import EMPTY

NODES = ["alpha", "beta", "Gamma"]
PLAIN = ["web", "ip", "db", "mail", "fs", "made", "shared"]
COLLECTIVES = ["shop", "caches", "dbs", "stacks", "workers"]
MEMBERS = {"shop": ["cart", "till"], "caches": ["cache"], "dbs": ["pg"], "stacks": ["dlm", "lvm"],
           "workers": ["worker"]}
TICKETS = ["site", "ticketA", "ticketB", "backup"]
META = {"target-role": ["Stopped", "Started", "Unpromoted"], "is-managed": ["true", "false"],
        "priority": ["1", "10"], "resource-stickiness": ["100", "INFINITY"], "note": ["a b", "x<y"]}
PARAMS = {"fake": ["1", "two"], "passwd": ["secret"], "op_sleep": ["0"], "envfile": ["/dev/null"]}
UTILIZATION = {"cpu": ["1", "4"], "memory": ["512"]}
SETS = {"meta_attributes": META, "instance_attributes": PARAMS, "utilization": UTILIZATION}
SCORES = ["INFINITY", "-INFINITY", "100", "-5", "INFINITY"]


def add(parent: ET.Element, tag: str, ident: str, **attributes: str) -> ET.Element:
    return ET.SubElement(parent, tag, {"id": ident, **{name.replace("__", "-"): value
                                                       for name, value in attributes.items()}})


def section(cib: ET.Element, name: str) -> ET.Element:
    return next(cib.iter(name))


def sets_add(rng: random.Random, owner: ET.Element) -> None:
    for tag, values in SETS.items():
        if tag != "meta_attributes" and owner.tag not in ("primitive", "template"):
            continue
        for number in range(rng.choice([0, 0, 0, 0, 1, 1, 1, 2])):
            ident = f"{owner.get('id')}-{tag}{number or ''}"
            block = add(owner, tag, ident, **({"score": str(number)} if number else {}))
            for name in rng.sample(sorted(values), rng.randint(0, 2)):
                add(block, "nvpair", f"{ident}-{name}", name=name, value=rng.choice(values[name]))


def primitive_add(rng: random.Random, parent: ET.Element, ident: str, tag: str = "primitive") -> None:
    agent = {"class": "ocf", "provider": "pacemaker", "type": "Stateful" if ident == "pg" else "Dummy"}
    element = add(parent, tag, ident, **({"template": "model"} if ident == "made" else agent))
    if ident == "shared":
        ET.SubElement(element, "meta_attributes", {"id-ref": "common"})
    sets_add(rng, element)
    if rng.random() < 0.5:
        add(ET.SubElement(element, "operations"), "op", f"{ident}-monitor", name="monitor", interval="10s",
            timeout="30s")


def resources_add(rng: random.Random, resources: ET.Element) -> None:
    primitive_add(rng, resources, "model", "template")
    for ident in PLAIN:
        primitive_add(rng, resources, ident)
    add(add(resources[1], "meta_attributes", "common"), "nvpair", "common-1", name="critical", value="true")
    add(resources, "primitive", "power", **{"class": "stonith", "type": "fence_dummy"})
    for ident, members in MEMBERS.items():
        outer = add(resources, "group" if ident == "shop" else "clone", ident)
        inner = add(outer, "group", "stack") if ident == "stacks" else outer
        for member in members:
            primitive_add(rng, inner, member)
        if ident in ("dbs", "workers"):
            add(add(outer, "meta_attributes", f"{ident}-kind"), "nvpair", f"{ident}-kind-1",
                name="promotable" if ident == "dbs" else "globally-unique", value="true")
        sets_add(rng, outer)


def location_add(rng: random.Random, constraints: ET.Element, ident: str) -> None:
    resource, node = rng.choice(PLAIN + COLLECTIVES + ["cart"]), rng.choice(NODES)
    kind = rng.choice(["node", "node", "rule", "pattern", "ban", "prefer"])
    if kind in ("node", "pattern"):
        add(constraints, "rsc_location", ident, node=node, score=rng.choice(SCORES),
            **({"rsc": resource} if kind == "node" else {"rsc__pattern": "^(d|w)"}))
        return
    ids = {"rule": [ident, f"{ident}-rule", f"{ident}-expr", f"{ident}-date"],
           "ban": [f"cli-ban-{resource}-on-{node}{end}" for end in ("", "-rule", "-expr", "-lifetime")],
           "prefer": [f"cli-prefer-{part}{resource}" for part in ("", "rule-", "expr-", "lifetime-end-")]}[kind]
    if constraints.find(f"*[@id='{ids[0]}']") is None:
        rule = add(add(constraints, "rsc_location", ids[0], rsc=resource, role="Started"), "rule", ids[1],
                   score="-INFINITY" if kind == "ban" else "INFINITY", boolean__op="and")
        add(rule, "expression", ids[2], attribute="#uname", value=node, type="string",
            operation=rng.choice(["eq", "ne"]) if kind == "rule" else "eq")
        add(rule, "date_expression", ids[3], operation="lt", end=f"{rng.choice([2001, 2099])}-01-01 00:00:00Z")


def colocation_add(rng: random.Random, constraints: ET.Element, ident: str) -> None:
    names = rng.sample(PLAIN + COLLECTIVES, 5)
    element = add(constraints, "rsc_colocation", ident, score=rng.choice(SCORES))
    if rng.random() < 0.75:
        element.attrib.update({"rsc": names[0], "with-rsc": names[1]})
        if names[1] == "dbs":
            element.set("with-rsc-role", "Promoted")
        if rng.random() < 0.1:
            element.set("node-attribute", "rack")
        return
    for number, part in enumerate(rng.choice([[names[:3]], [names[:2], names[2:]]])):
        kinds: list[dict[str, str]] = [{}, {}, {"sequential": "false"}, {"ordering": "listed"}]
        block = add(element, "resource_set", f"{ident}-{number}", **rng.choice(kinds))
        for name in part:
            add(block, "resource_ref", name)


def history_add(rng: random.Random, lrm: ET.Element, ident: str, state: str) -> None:
    """'state' is the last operation, or "failed"."""
    history = add(lrm, "lrm_resource", ident, **{"class": "ocf", "provider": "pacemaker",
                                                 "type": "Stateful" if ident == "pg" else "Dummy"})
    good = 8 if state == "promote" else 0
    entries: list[tuple[str, str, int, int, int | None]] = [
        ("last_0", "start" if state == "failed" else state, 0, 7 if state == "monitor" else 0, None)]
    if state in ("start", "promote") and rng.random() < 0.6:
        entries.append(("monitor_10000", "monitor", 10000, good, None))
    if state == "failed":
        entries.append(("last_failure_0", "monitor", 10000, 7, 0))
    for number, (end, task, interval, code, expected) in enumerate(entries):
        key = f"1:1:{code if expected is None else expected}:00000000-0000-0000-0000-000000000000"
        reloads = {"op__force__restart": " envfile op_sleep passwd state ", "op__restart__digest": "0" * 32,
                   "op__secure__params": " passwd ", "op__secure__digest": "0" * 32}
        add(history, "lrm_rsc_op", f"{ident}_{end}", operation_key=f"{ident}_{task}_{interval}", operation=task,
            crm_feature_set="3.16.1", transition__key=key, transition__magic=f"0:{code};{key}",
            call__id=str(len(lrm) * 3 + number), rc__code=str(code), op__status="0", interval=str(interval),
            last__rc__change=str(1600000000 + number), exec__time="12", queue__time="0",
            **(reloads if task == "start" and rng.random() < 0.5 else {}))


def status_add(rng: random.Random, status: ET.Element) -> None:
    places = {ident: rng.choice(NODES + [""]) for ident in PLAIN + ["shop", "dbs"]}
    for number, node in enumerate(NODES):
        state = add(status, "node_state", str(number + 1), uname=node, in_ccm="true", crmd="online",
                    join="member", expected="member")
        counts = add(add(state, "transient_attributes", str(number + 1)), "instance_attributes", f"status-{node}")
        lrm = ET.SubElement(add(state, "lrm", str(number + 1)), "lrm_resources")
        for ident in PLAIN + MEMBERS["shop"]:
            here = places.get(ident, places["shop"]) == node
            last = rng.choice(["start"] * 5 + ["failed"] if here else ["monitor", "stop", ""])
            if last:
                history_add(rng, lrm, ident, last)
            for task in ("#monitor_10000", "#start_0", "") if last == "failed" or rng.random() < 0.3 else ():
                if rng.random() < (0.6 if task else 0.2):
                    add(counts, "nvpair", f"count-{node}-{len(counts)}", name=f"fail-count-{ident}{task}",
                        value=rng.choice(["1", "3", "INFINITY"]))
        for names in ["cache"], ["pg"], ["dlm", "lvm"], [f"worker:{number}"]:
            for ident in names if rng.random() < 0.7 else []:
                history_add(rng, lrm, ident, "promote" if ident == "pg" and places["dbs"] == node else "start")
    tickets = ET.SubElement(status, "tickets")
    states: list[dict[str, str]] = [
        {"granted": "true", "last__granted": "1600000000"}, {"granted": "false", "standby": "true"},
        {"granted": "true", "owner": "1", "expires": "1600000600", "term": "4"}, {}]
    for ident in rng.sample(TICKETS, rng.randint(0, 3)):
        add(tickets, "ticket_state", ident, **rng.choice(states))


def extras_add(rng: random.Random, cib: ET.Element) -> None:
    """What fewer clusters have: a bundle, a remote node, an orphan, node health, a node that is down."""
    resources, status = section(cib, "resources"), section(cib, "status")
    if rng.random() < 0.15:
        bundle = add(resources, "bundle", "box")
        ET.SubElement(bundle, "docker", image="httpd", replicas="2")
        ET.SubElement(bundle, "network", {"control-port": "3121"})
        primitive_add(rng, bundle, "httpd")
    if rng.random() < 0.15:
        add(resources, "primitive", "far", **{"class": "ocf", "provider": "pacemaker", "type": "remote"})
    if rng.random() < 0.15 and len(status):
        history_add(rng, section(status, "lrm_resources"), "gone", rng.choice(["start", "stop"]))
    if rng.random() < 0.15 and len(status):
        add(section(cib, "cluster_property_set"), "nvpair", "options-2", name="node-health-strategy",
            value=rng.choice(["migrate-on-red", "only-green"]))
        add(section(status, "instance_attributes"), "nvpair", "health", name="#health-disk",
            value=rng.choice(["red", "yellow", "green"]))
    if rng.random() < 0.15 and len(status):
        status[1].attrib.update({"in_ccm": "false", "crmd": "offline", "join": "down", "expected": "down"})
        status[1][:] = []


def cib_make(rng: random.Random) -> str:
    cib = ET.fromstring(EMPTY)
    cib.attrib.update({"crm_feature_set": "3.16.1", "have-quorum": "1"})
    add(add(section(cib, "crm_config"), "cluster_property_set", "options"), "nvpair", "options-1",
        name="stonith-enabled", value=rng.choice(["true", "false"]))
    for number, node in enumerate(NODES):
        add(section(cib, "nodes"), "node", str(number + 1), uname=node)
    if rng.random() < 0.04:
        return ET.tostring(cib, encoding="unicode")
    resources_add(rng, section(cib, "resources"))
    constraints = section(cib, "constraints")
    for number in range(rng.choice([0, 4, 12, 20])):
        rng.choice([location_add, colocation_add])(rng, constraints, f"c{number}")
    for number in range(rng.randint(0, 3)):
        add(constraints, "rsc_ticket", f"t{number}", rsc=rng.choice(PLAIN), ticket=rng.choice(TICKETS))
    if rng.random() < 0.3:
        add(add(ET.SubElement(section(cib, "configuration"), "rsc_defaults"), "meta_attributes", "defaults"),
            "nvpair", "defaults-1", name="resource-stickiness", value="7")
    if rng.random() < 0.85:
        status_add(rng, section(cib, "status"))
    extras_add(rng, cib)
    return ET.tostring(cib, encoding="unicode")
