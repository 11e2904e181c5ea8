# SPDX-License-Identifier: GPL-2.0-or-later
"""Additions to a generated cluster with remote and guest nodes (generate.py). Each returns whether
it found something to change."""

import xml.etree.ElementTree as ET

import more_fencing
from draft import Draft, meta_get
from generate_history import UUID

NOT_CONNECTED = 8  # The status of an operation.


def hosts(at: Draft) -> list[ET.Element]:
    """The connections of remote nodes and the containers of guests."""
    return [one for one in at.tops()
            if one.get("type") == "remote" or meta_get(one, "remote-node")]


def node_of(host: ET.Element) -> str:
    return str(meta_get(host, "remote-node", host.get("id")))


def services(at: Draft) -> list[ET.Element]:
    return [one for one in at.tops() if one.get("class") != "stonith" and one not in hosts(at)]


def records(at: Draft, name: str) -> list[ET.Element]:
    return [one for one in at.cib.iter("lrm_resource") if one.get("id") == name]


def result_add(at: Draft, record: ET.Element, task: str, result: tuple[int, int]) -> ET.Element:
    """Records one more operation; 'result' is its status and exit code."""
    status, code = result
    name = record.get("id")
    entry = f"{name}_last_failure_0" if code else f"{name}_last_0"
    call_id = max([int(one.get("call-id", "0")) for one in record], default=0) + 100
    key = f"{call_id}:1:0:{UUID}"
    digest = next(one.get("op-digest", "") for one in record if one.get("operation") == "start")
    record[:] = [one for one in record if one.get("id") != entry]
    return ET.SubElement(record, "lrm_rsc_op", {
        "id": entry, "operation_key": f"{name}_{task}_0", "operation": task,
        "crm_feature_set": "3.16.1", "transition-key": key,
        "transition-magic": f"{status}:{code};{key}", "call-id": str(call_id),
        "rc-code": str(code), "op-status": str(status), "interval": "0", "op-digest": digest,
        "last-rc-change": str(at.now_s() - 10)})


def active(found: list[ET.Element]) -> list[ET.Element]:
    return [one for one in found if any(op.get("operation") == "start" for op in one)]


def host_remove(at: Draft) -> bool:
    """A node leaves the configuration, and its history stays."""
    host = at.pick(hosts(at))
    if host is None:
        return False
    name, node = host.get("id", ""), node_of(host)
    if name != node:
        for record in records(at, node):
            record.set("container", name)
    at.section("resources").remove(host)
    for one in list(at.section("constraints")):
        if name in (one.get("rsc"), one.get("with-rsc"), one.get("first"), one.get("then")):
            at.section("constraints").remove(one)
    if at.lots.chance(0.5):
        at.section("nodes")[:] = [one for one in at.nodes() if one.get("id") != node]
    return True


def container_set(at: Draft) -> bool:
    """A service is inside another one, a remote node or a guest."""
    inner = at.pick(one for one in services(at) if one.tag == "primitive")
    outer = at.pick(one for one in services(at) + hosts(at)
                    if one.tag == "primitive" and one is not inner
                    and not meta_get(one, "container"))
    if inner is None or outer is None:
        return False
    return bool(at.pair_set(inner, "meta_attributes", "container", outer.get("id")))


def guest_group(at: Draft) -> bool:
    """The container of a guest is the last member of a group."""
    host = at.pick(one for one in hosts(at) if one.get("type") != "remote")
    group = at.pick(one for one in services(at) if one.tag == "group")
    if host is None or group is None:
        return False
    at.section("resources").remove(host)
    group.append(host)
    return True


def host_constrain(at: Draft) -> bool:
    host, service = at.pick(hosts(at)), at.pick(services(at))
    if host is None or service is None:
        return False
    first, then = at.lots.pick([(host, service), (service, host), (service, host)])
    if at.lots.chance(0.5):
        ET.SubElement(at.section("constraints"), "rsc_order", id=at.id(), first=first.get("id"),
                      then=then.get("id"))
    else:
        ET.SubElement(at.section("constraints"), "rsc_colocation", {
            "id": at.id(), "rsc": then.get("id"), "with-rsc": first.get("id"),
            "score": at.lots.pick(["INFINITY", "INFINITY", "100", "-INFINITY"])})
    return True


def host_fail(at: Draft) -> bool:
    """A connection or a container could not be started or stopped."""
    record = at.pick(active([record for host in hosts(at)
                             for name in sorted({host.get("id", ""), node_of(host)})
                             for record in records(at, name)]))
    if record is None:
        return False
    result_add(at, record, at.lots.pick(["start", "stop"]), (4, 1))
    return True


def inside_fail(at: Draft) -> bool:
    """An operation on a remote node failed, or found the node disconnected."""
    record = at.pick(active(at.cib.findall("status/node_state[@remote_node]//lrm_resource")))
    if record is None:
        return False
    result_add(at, record, at.lots.pick(["start", "stop"]),
               (at.lots.pick([4, NOT_CONNECTED]), 1))
    return True


def on_fail_set(at: Draft) -> bool:
    operation = at.pick(one for host in hosts(at) for one in host.iter("op"))
    if operation is None:
        return False
    operation.set("on-fail", at.lots.pick(["ignore", "block", "stop", "restart", "standby"]))
    return True


def host_mode_set(at: Draft) -> bool:
    host = at.pick(hosts(at))
    name, value = at.lots.pick([("target-role", "Stopped"), ("is-managed", "false"),
                                ("maintenance", "true"), ("migration-threshold", "1"),
                                ("failure-timeout", "30s"), ("requires", "fencing")])
    return host is not None and bool(at.pair_set(host, "meta_attributes", name, value))


def discovery_end(at: Draft) -> bool:
    state = at.pick(at.cib.iterfind("status/node_state[@remote_node]"))
    return state is not None and bool(
        at.transient_set(state, "resource-discovery-enabled", "false"))


ADDITIONS = [host_remove, host_remove, container_set, guest_group, host_constrain, host_fail,
             inside_fail, on_fail_set, host_mode_set, discovery_end, more_fencing.unfencing_add,
             more_fencing.requires_add]
