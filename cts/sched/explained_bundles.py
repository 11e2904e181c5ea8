# SPDX-License-Identifier: GPL-2.0-or-later
"""The classes of explained.py that are about bundles."""

import xml.etree.ElementTree as ET
from collections.abc import Iterator

from case import Case, Trial, meta_setter
from decisions import key_of

ROLES = ("Promoted", "Unpromoted", "Master", "Slave")


def promotable(case: Case) -> dict[str | None, ET.Element]:
    return {bundle.get("id"): bundle for bundle in case.bundles
            if any(one.get("promoted-max") or one.get("masters") for one in bundle)}


def replica_by_trial(case: Case) -> Iterator[Trial]:
    """The same as by_trial, for the containers of a bundle. Without constraints on the bundle,
    no host is better than the one that a replica runs on."""
    theirs, ours = case.pacemaker.keys(), case.muster.keys()
    moved = {case.top_of(key[1]) for key in theirs if key[0] == "stop" and (
        key not in ours or key_of("start", *key[1:3]) in ours - theirs)}
    for bundle in case.bundles:
        name = bundle.get("id")
        if name in moved:
            wishes = [one for one in case.constraints("rsc_location") if one.get("rsc") == name]
            wishes += {link.constraint for link in case.links()
                       if name in (link.dependent, link.primary)}
            if wishes:
                yield case.without(*wishes)


def assigned_host(case: Case) -> Iterator[Trial]:
    """With container-attribute-target=host, the promotion score of a replica is that of the host
    that it is assigned to. Pacemaker 2.1.5 takes the host that it runs on; later versions do
    not."""
    targets = [pair for pair in case.cib.iter("nvpair")
               if pair.get("name") == "container-attribute-target"]
    if targets:
        yield case.without(*targets)


def role_inside(case: Case) -> Iterator[Trial]:
    """The role of a replica is that of the primitive inside, and the colocations of a bundle count
    when that role is chosen. Pacemaker 2.1.5 looks at containers only, which have no such roles.
    Later versions look inside, but only at one replica for each dependent instance; Muster obeys
    the colocation on every node. An order with the promotion often says the same again."""
    names = promotable(case)
    bonds = [one for one in case.constraints("rsc_colocation") if one.get("rsc") in names or
             (one.get("with-rsc") in names and one.get("with-rsc-role") in ROLES)]
    orders = [one for one in case.constraints("rsc_order") for bond in bonds
              if (one.get("first"), one.get("then"), one.get("first-action")) ==
              (bond.get("with-rsc"), bond.get("rsc"), "promote")]
    if bonds:
        yield case.without(*bonds)
    if orders:
        yield case.without(*bonds, *orders)


def only_unpromoted(case: Case) -> Iterator[Trial]:
    """An instance that must be with a bundle in its promoted role is not promoted on a node
    without a replica. Pacemaker does not even start it there."""
    names = {bundle.get("id") for bundle in case.bundles}
    bonds = [one for one in case.constraints("rsc_colocation")
             if one.get("with-rsc") in names and one.get("rsc-role") in ("Promoted", "Master")]
    if bonds:
        yield case.without(*bonds)


def address_failed(case: Case) -> Iterator[Trial]:
    """A replica gives up the host on which its address has failed too often. In Pacemaker it can
    keep its place there, where neither it nor another replica then runs."""
    counts = [pair for pair in case.cib.iterfind("status//nvpair") for bundle in case.bundles
              if pair.get("name", "").startswith(f"fail-count-{bundle.get('id')}-ip-")]
    if counts:
        yield case.without(*counts)


def interleaved_inside(case: Case) -> Iterator[Trial]:
    """An instance that is interleaved with a bundle waits for the primitive in the replica beside
    it. Pacemaker 2.1.5 waits for the container, and ignores an order with the promotion, which
    containers do not have; later versions do as Muster."""
    names = {bundle.get("id") for bundle in case.bundles if bundle.find("primitive") is not None}
    ends = {one.get(end) for one in case.constraints("rsc_order") for end in ("first", "then")
            if names & {one.get("first"), one.get("then")}}
    found = [one for one in case.cib.iterfind("configuration/resources/*")
             if one.get("id") in ends and
             one.find("meta_attributes/nvpair[@name='interleave'][@value='true']") is not None]
    if found:
        yield case.edited_each(meta_setter("interleave", "false"), *found)


def promoted_anew(case: Case) -> Iterator[Trial]:
    """What is ordered after the promotion of a bundle restarts when that is promoted anew.
    Pacemaker 2.1.5 overlooks a promotion that only follows from the restart of a container."""
    ours = case.muster.keys()
    names = {case.top_of(key[1]) for key in ours
             if key[0] == "promote" and key_of("stop", *key[1:3]) in ours}
    orders = [one for one in case.constraints("rsc_order") if one.get("first-action") == "promote"
              and one.get("first") in names & promotable(case).keys()]
    if orders:
        yield case.without(*orders)


def primitive_named(case: Case) -> Iterator[Trial]:
    """A location constraint that names the primitive of a bundle counts. Pacemaker 2.1.5 finds
    that primitive only if it has a history."""
    names = {one.get("id") for bundle in case.bundles for one in bundle.iter("primitive")}
    found = [one for one in case.constraints("rsc_location") if one.get("rsc") in names]
    if found:
        yield case.without(*found)


def removed_replica(case: Case) -> Iterator[Trial]:
    """The primitive in a removed replica has the name of those in the other replicas. Pacemaker
    deletes their histories too, and so loses track of what runs; Muster keeps them."""
    removed = []
    for bundle in case.bundles:
        count = max(int(one.get("replicas", 1)) for one in bundle)
        for state in case.cib.iter("node_state"):
            name, _, number = state.get("uname", "").rpartition("-")
            if name == bundle.get("id") and number.isdigit() and int(number) >= count:
                removed.append(state)
    if removed:
        yield case.without(*removed, *case.history({state.get("uname") for state in removed}))


def cancelled_unreachable(case: Case) -> Iterator[Trial]:
    """In maintenance, Pacemaker cancels monitors even in a replica whose connection has failed.
    Nothing can be carried out there."""
    nodes = {node for task, _, node, _, _ in case.pacemaker.keys() - case.muster.keys()
             if task == "cancel" and not case.muster.nodes[node][0]}
    monitors = [one for state in case.cib.iter("node_state") if state.get("uname") in nodes
                for one in state.iter("lrm_rsc_op") if one.get("interval") != "0"]
    if monitors:
        yield case.without(*monitors)


CLASSES = [replica_by_trial, assigned_host, role_inside, interleaved_inside, promoted_anew,
           only_unpromoted, address_failed, primitive_named]
CLASSES_OF_ACTIONS = [removed_replica, cancelled_unreachable]
