# SPDX-License-Identifier: GPL-2.0-or-later
"""Additions to a generated cluster with bundles: roles in constraints, opt-in placement, options,
and the states that a replica passes through while it starts, stops or is cleaned up."""

import xml.etree.ElementTree as ET
from collections.abc import Callable

from draft import Draft

SCORES = ["INFINITY", "INFINITY", "-INFINITY", "5000", "-5000"]


def bundles(at: Draft) -> list[ET.Element]:
    return list(at.cib.iter("bundle"))


def is_promotable(resource: ET.Element) -> bool:
    return any(one.get("promoted-max") or one.get("name") == "promotable"
               for one in resource.iter())


def options(at: Draft, name: str, value: str) -> None:
    at.pair_set(at.section("crm_config"), "cluster_property_set", name, value)


def ends_pick(at: Draft) -> tuple[ET.Element, ET.Element] | None:
    """Two resources, in the direction that the other constraints have: there are no loops."""
    tops = [one for one in at.section("resources") if one.get("id") not in ("fence", "far")]
    if len(tops) < 2:
        return None
    first, then = sorted(at.lots.some(tops, 2, 2), key=lambda one: one.get("id"),
                         reverse=len(at.nodes()) % 2 == 0)
    return first, then


def role_pick(at: Draft, resource: ET.Element) -> str:
    return at.lots.pick(["Promoted"] * 4 + ["Unpromoted", "Started"]) \
        if is_promotable(resource) else "Started"


def colocation_add(at: Draft) -> None:
    ends = ends_pick(at)
    if ends:
        ET.SubElement(at.section("constraints"), "rsc_colocation", {
            "id": at.id(), "score": at.lots.pick(SCORES),
            "rsc": ends[1].attrib["id"], "rsc-role": role_pick(at, ends[1]),
            "with-rsc": ends[0].attrib["id"], "with-rsc-role": role_pick(at, ends[0])})


def order_add(at: Draft) -> None:
    ends = ends_pick(at)
    if not ends:
        return
    verbs = [at.lots.pick(["start", "promote"]) if is_promotable(one) else "start" for one in ends]
    ET.SubElement(at.section("constraints"), "rsc_order", {
        "id": at.id(), "first": ends[0].attrib["id"], "first-action": verbs[0],
        "then": ends[1].attrib["id"], "then-action": verbs[1],
        "kind": at.lots.pick(["Mandatory"] * 3 + ["Optional"]),
        "symmetrical": at.lots.pick(["true"] * 4 + ["false"])})
    if at.lots.chance(0.5):
        for one in ends:
            if one.tag in ("bundle", "clone"):
                at.pair_set(one, "meta_attributes", "interleave", "true")


def opt_in_add(at: Draft) -> None:
    """The bundle runs and is probed only where a node attribute says so."""
    name = at.lots.pick(bundles(at)).attrib["id"]
    for node in at.nodes():
        if at.lots.chance(0.8):
            at.pair_set(node, "instance_attributes", f"{name}-role", "true")
    location = ET.SubElement(at.section("constraints"), "rsc_location",
                             {"id": at.id(), "rsc": name, "resource-discovery": "exclusive"})
    ET.SubElement(ET.SubElement(location, "rule", id=at.id(), score="0"), "expression",
                  id=at.id(), attribute=f"{name}-role", operation="eq", value="true")


def promotion_location_add(at: Draft) -> None:
    bundle = at.pick(one for one in bundles(at) if is_promotable(one))
    if bundle is not None:
        name = bundle.attrib["id"]
        ET.SubElement(at.section("constraints"), "rsc_location", id=at.id(), role="Promoted",
                      rsc=at.lots.pick([name, f"{name}-app"]), node=f"{name}-{at.lots.below(2)}",
                      score=at.lots.pick(SCORES))


def meta_add(at: Draft) -> None:
    bundle = at.lots.pick(bundles(at))
    name, values = at.lots.pick([
        ("target-role", ["Stopped", "Unpromoted" if is_promotable(bundle) else "Started"]),
        ("is-managed", ["false"]), ("maintenance", ["true"]), ("priority", ["10"]),
        ("migration-threshold", ["1"]), ("notify", ["true"]), ("requires", ["quorum"])])
    at.pair_set(at.lots.pick([bundle, *bundle.iter("primitive")]), "meta_attributes", name,
                at.lots.pick(values))


def option_add(at: Draft) -> None:
    name, value = at.lots.pick([
        ("stonith-enabled", "false"), ("maintenance-mode", "true"), ("stop-all-resources", "true"),
        ("no-quorum-policy", "stop"), ("no-quorum-policy", "freeze"),
        ("no-quorum-policy", "demote")])
    options(at, name, value)
    if name == "no-quorum-policy":
        at.cib.set("have-quorum", "0")


def utilization_add(at: Draft) -> None:
    options(at, "placement-strategy", at.lots.pick(["utilization", "minimal"]))
    for node in at.nodes():
        at.pair_set(node, "utilization", "cpu", str(at.lots.between(1, 4)))
    for one in at.primitives():
        if "app" in one.attrib["id"]:
            at.pair_set(one, "utilization", "cpu", "1")


def on_fail_add(at: Draft) -> None:
    """A monitor of the primitive has failed."""
    record = at.pick(one for one in at.cib.iter("lrm_resource") if "-app" in one.attrib["id"])
    if record is None or len(record) != 2:
        return
    name = record.attrib["id"].split(":")[0]
    last = record[-1]
    ET.SubElement(record, "lrm_rsc_op", {
        **last.attrib, "id": f"{name}_last_failure_0", "rc-code": "1",
        "call-id": str(int(last.attrib["call-id"]) + 1000),
        "transition-magic": f"0:1;{last.get('transition-key')}"})
    answer = at.lots.pick(["restart", "block", "stop", "fence", "ignore", "demote"])
    for op in at.cib.iterfind(f".//primitive[@id='{name}']/operations/op"):
        if answer != "demote" or op.get("role"):
            op.set("on-fail", answer)


def replica_rewind(at: Draft) -> None:
    """A replica has come up in part, or the history of some parts was cleaned up."""
    state = at.pick(one for one in at.cib.iter("node_state") if one.attrib["id"].startswith("box"))
    if state is None:
        return
    name, number = state.attrib["id"].split("-")
    inner = [one.attrib["id"] for one in state.iter("lrm_resource")]
    containers = [f"{name}-docker-{number}", f"{name}-podman-{number}"]
    is_cleaned = at.lots.chance(0.5)
    outer = at.lots.pick([[], [state.attrib["id"]]] +
                         ([containers, [state.attrib["id"], *containers]] if is_cleaned else []))
    for records in at.cib.iter("lrm_resources"):
        names = inner if records is state.find("lrm/lrm_resources") else outer
        for record in [one for one in records if one.get("id") in names]:
            if is_cleaned:
                records.remove(record)
            else:
                record_stop(record)


def record_stop(record: ET.Element) -> None:
    del record[1:]
    key = record[0].attrib["transition-key"].split(":")
    key[2] = "7"
    record[0].attrib.update({
        "operation": "monitor", "operation_key": f"{record.get('id')}_monitor_0", "rc-code": "7",
        "transition-key": ":".join(key), "transition-magic": f"0:7;{':'.join(key)}"})


def node_trouble_add(at: Draft) -> None:
    """Unlike the generator's own trouble, this can hit a remote node and its connection host."""
    state = at.lots.pick([one for one in at.cib.iter("node_state")
                          if not one.attrib["id"].startswith("box")])
    at.transient_set(state, at.lots.pick(["standby", "standby", "maintenance"]), "true")


def other_add(at: Draft) -> None:
    """A group or a promotable clone, which has not been probed yet."""
    kind = at.lots.pick(["group", "clone"])
    top = ET.SubElement(at.section("resources"), kind, id=f"app-{at.id()}")
    for number in range(2 if kind == "group" else 1):
        ET.SubElement(top, "primitive", {"class": "ocf", "provider": "pacemaker"},
                      id=f"{top.get('id')}-{number}", type="Stateful")
    if kind == "clone":
        at.block_add(top, "meta_attributes", {"promotable": "true", "clone-max": len(at.nodes())})
        for score, node in enumerate(at.lots.some(at.nodes(), 99), 1):
            at.pair_set(node, "instance_attributes", f"master-{top.get('id')}-0", str(score))
    at.lots.pick([colocation_add, order_add])(at)


ADDITIONS: list[Callable[[Draft], None]] = [
    colocation_add, colocation_add, order_add, order_add, opt_in_add, promotion_location_add,
    meta_add, option_add, utilization_add, on_fail_add, replica_rewind, replica_rewind,
    node_trouble_add, other_add]
