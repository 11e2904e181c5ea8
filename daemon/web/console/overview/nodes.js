/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Nodes: the nodes as cards. Many nodes share one card for each kind and state. */

import {el} from "../core/dom.js";
import {count} from "../core/format.js";
import {groupBy} from "../core/lists.js";
import {age, state} from "../core/state.js";
import {isRemote, nodeState} from "../core/status.js";
import {nodeLink, stateMark} from "../core/widgets.js";
import {firstOf} from "./fold.js";

const CARDS_MAX = 8; /* Of members, and again of other nodes. */
const NAMES_MAX = 60;

/* Returns the nodes that are too many to be shown one by one. */
export const crowdedOf = nodes => new Set([...groupBy(nodes, isRemote).values()].filter(some => some.length > CARDS_MAX).flat());

export const roleOf = node => [node.coordinator && "coordinator", isRemote(node) && `${node.kind} node`,
  node.connection_host && `connected to ${node.connection_host}`].filter(text => text).join(", ");

const nodeCard = node => el("li", {class: "card", key: node.name},
  el("div", {class: "row apart"}, nodeLink(node.name), stateMark(nodeState(node))),
  el("div", {class: "dim row apart"},
    el("span", null, count(node.resources, "resource"), roleOf(node) && `, ${roleOf(node)}`),
    el("span", null, age(node.since))),
  node.reason && el("p", {class: "dim"}, node.reason));

export function drawNodes(fold) {
  const {nodes} = state.status;
  const crowded = crowdedOf(nodes);
  const folded = groupBy(crowded, node => `${node.kind} ${nodeState(node)[2]}`);
  return el("ul", {id: "nodes", "aria-label": "Nodes"},
    nodes.filter(node => !crowded.has(node)).map(nodeCard),
    [...folded].map(([key, some]) => el("li", {class: "card", key},
      fold(key, [`${count(some.length, `${some[0].kind ?? "member"} node`)} `, stateMark(nodeState(some[0]))], () =>
        el("ul", null, firstOf(some, NAMES_MAX, node => el("li", null, nodeLink(node.name)), "#/nodes"))))));
}
