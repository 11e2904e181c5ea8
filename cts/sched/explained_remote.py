# SPDX-License-Identifier: GPL-2.0-or-later
"""The classes of explained.py for remote and guest nodes."""

import xml.etree.ElementTree as ET
from collections.abc import Iterator

from case import Case, Trial, meta_of, setter


def nameless_node(case: Case) -> Iterator[Trial]:
    """Pacemaker gives a remote node the attribute #uname only if it has an entry among the nodes,
    or its history is read. Until then no rule finds it by name, and colocations take all such
    nodes for one: a group may be split between them."""
    listed = {one.get("uname") for one in case.cib.iterfind("configuration/nodes/node")}

    def entries_add(nodes: ET.Element) -> None:
        for name in sorted(set(case.muster.nodes) - listed):
            ET.SubElement(nodes, "node", id=name, uname=name, type="remote")
    if set(case.muster.nodes) - listed and not case.bundles:
        yield case.edited(entries_add, case.cib.find("configuration/nodes"), is_said=True)


def unread_mode(case: Case) -> Iterator[Trial]:
    """Pacemaker overlooks that a remote or guest node is in standby or maintenance as long as it
    does not read the node's history, and places resources there. Muster does not."""
    modes = [pair for node in case.cib.iterfind("configuration/nodes/node[@type='remote']")
             for pair in node.iter("nvpair")
             if pair.get("name") in ("standby", "maintenance") and
             pair.get("name") not in case.pacemaker.nodes.get(node.get("uname"), ())]
    if modes:
        yield case.without(*modes)


def into_closed_guest(case: Case) -> Iterator[Trial]:
    """Pacemaker starts what has no other node on a guest even if that is in standby or maintenance,
    or shuts down: it expects every guest to come up. Muster does not."""
    guests = {meta_of(one).get("remote-node") for one in case.cib.iter("primitive")}

    def bans_add(constraints: ET.Element) -> None:
        for name, node in sorted({(case.top_of(name), node) for name, node, _ in case.missing
                                  if node in guests}):
            ET.SubElement(constraints, "rsc_location", id=f"said-{name}-{node}", rsc=name,
                          node=node, score="-INFINITY")
    closed = {node for _, node, _ in case.missing if node in guests and
              ({"standby", "maintenance"} & set(case.muster.nodes[node]) or
               any(one["name"] == node and not one["online"]
                   for one in case.muster.json["after"]["nodes"]))}
    guests &= closed
    if guests:
        yield case.edited(bans_add, case.cib.find("configuration/constraints"), is_said=True)


def active_twice_in_move(case: Case) -> Iterator[Trial]:
    """What is halfway through a live migration is active on both nodes, as it should be. Pacemaker
    applies multiple-active to it, and blocks or stops it. Muster completes the migration."""
    pairs = [pair for pair in case.cib.iter("nvpair") if pair.get("name") == "multiple-active"]
    if pairs and case.cib.find(".//lrm_rsc_op[@operation='migrate_to']") is not None:
        yield case.edited_each(setter(value="stop_start"), *pairs)


def stranded_in_group(case: Case) -> Iterator[Trial]:
    """Without fencing, a member of a group on a remote node that has lost its connection can be
    neither stopped nor started elsewhere. Pacemaker still starts what is to follow that group."""
    members = {one.get("id") for one in case.cib.iterfind(".//group/primitive")}
    stranded = [one for state in case.cib.iterfind("status/node_state[@remote_node]")
                if not case.muster.nodes.get(state.get("uname"), [True])[0]
                for one in case.history(members, state)]
    if stranded and case.option("stonith-enabled") == "false":
        yield case.without(*stranded)


def fenced_without_quorum(case: Case) -> Iterator[Trial]:
    """A partition without quorum does not fence a remote node that the other partition may have
    connected. Pacemaker 2.1.5 does; later versions only with fence-remote-without-quorum."""
    def option_add(options: ET.Element) -> None:
        ET.SubElement(ET.SubElement(options, "cluster_property_set", id="said-quorum"), "nvpair",
                      id="said-fence", name="fence-remote-without-quorum", value="true")
    if case.cib.get("have-quorum") == "0" and case.cib.find(".//*[@type='remote']") is not None:
        yield case.edited(option_add, case.cib.find("configuration/crm_config"))


def removed_on_fail(case: Case) -> Iterator[Trial]:
    """Pacemaker applies on-fail from op_defaults to a connection that has left the configuration,
    and may block it for good. Muster stops it."""
    pairs = [pair for pair in case.cib.iterfind("configuration/op_defaults//nvpair")
             if pair.get("name") == "on-fail"]
    if pairs and any(one.get("id") not in case.tops
                     for one in case.cib.iterfind("status//lrm_resource[@type='remote']")):
        yield case.without(*pairs)


def requires_absent_fencing(case: Case) -> Iterator[Trial]:
    """Without fencing, a resource that might be active on a failed guest waits until the guest's
    container has stopped. Pacemaker 2.1.5 omits that wait for requires=fencing. Muster does not."""
    pairs = [pair for pair in case.cib.iter("nvpair")
             if (pair.get("name"), pair.get("value")) == ("requires", "fencing")]
    has_guest = case.cib.find(".//nvpair[@name='remote-node']") is not None
    if pairs and has_guest and case.option("stonith-enabled") == "false":
        yield case.without(*pairs)


CLASSES = [nameless_node, unread_mode, into_closed_guest, active_twice_in_move,
           stranded_in_group, fenced_without_quorum, removed_on_fail, requires_absent_fencing]
