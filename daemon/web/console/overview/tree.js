/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tree: the resources as "muster status" lists them. */

import {el} from "../core/dom.js";
import {briefly} from "../core/format.js";
import {groupBy} from "../core/lists.js";
import {age, state} from "../core/state.js";
import {isHealthy, isRemote, noteOf, placesOf, stateOf, tallyOf} from "../core/status.js";
import {pathTo, resourceLink, stateMark} from "../core/widgets.js";
import {firstOf} from "./fold.js";
import {crowdedOf} from "./nodes.js";

const UNFOLDED_MAX = 14; /* More healthy resources are folded by node. */
const ROWS_MAX = UNFOLDED_MAX;
const BELOW_MAX = 4;
const MEMBERS_MAX = 8;
const NAMES_MAX = 60;

const isWell = item => {
  const tally = tallyOf(item);
  return tally.healthy === tally.count;
};

/* The members of a group in their start order. */
const memberLinks = ({one, below}) => el("ol", {class: "note ops-members", "aria-label": `Members of ${one.id}`},
  firstOf(below, MEMBERS_MAX, member => el("li", null, resourceLink(member.one.id)), pathTo("resource", one.id)));

/* Healthy members and instances of 'item' have no row of their own, unless they report replication. */
function serviceRow(item) {
  const one = item.one;
  const tally = tallyOf(item);
  const kind = one.promotable ? "promotable" : one.kind;
  const below = item.below.filter(child => !isWell(child))
    .concat(item.below.filter(child => isWell(child) && child.one.replication));
  const isToldBelow = below.some(child => child.one.reason && child.one.reason === one.reason);
  const note = item.below.length && (tally.active === tally.count || isToldBelow) ? "" : noteOf(one);
  return el("li", {key: one.id},
    el("div", {class: "service"},
      el("span", null,
        resourceLink(one.id),
        item.below.length > 0 &&
          el("span", {class: "dim"}, `  ${kind} ${one.promotable ? tally.promoted : tally.active}/${tally.count}`)),
      stateMark(stateOf(one, tally)),
      el("span", {class: "where"}, briefly(placesOf(tally), " ") || "–"),
      el("span", {class: "age"}, age(tally.since)),
      one.kind === "group" && item.below.length > 0 && memberLinks(item),
      note && el("span", {class: "note"}, note)),
    below.length > 0 && el("ul", {class: "below"}, firstOf(below, BELOW_MAX, serviceRow, pathTo("resource", one.id))));
}

/* Draws top-level items; 'href' is the view that lists all of them. */
export function drawTree(items, fold, href) {
  const {nodes} = state.status;
  const crowds = new Map([...crowdedOf(nodes)].map(node => [node.name, isRemote(node) ? "remote nodes" : "member nodes"]));
  const isFolded = ({one}) => items.length > UNFOLDED_MAX && one.kind === "primitive" && isHealthy(one) && one.nodes.length === 1;
  const folded = groupBy(items.filter(isFolded), ({one}) => crowds.get(one.nodes[0]) ?? one.nodes[0]);
  const rows = items.filter(item => !isFolded(item));
  /* What does not fit must not hide a failure. */
  const rank = item => item.one.failed ? 0 : isWell(item) ? 2 : 1;
  const ranks = new Map(rows.length > ROWS_MAX ? rows.map(item => [item, rank(item)]) : []);
  if (ranks.size) rows.sort((a, b) => ranks.get(a) - ranks.get(b));
  return [
    el("ul", null, firstOf(rows, ROWS_MAX, serviceRow, href)),
    [...folded.keys()].sort().map(node =>
      fold(`${href} ${node}`, stateMark(["good", "●", `${folded.get(node).length} started on ${node}`]), () =>
        el("ul", null, firstOf(folded.get(node), NAMES_MAX, ({one}) => el("li", null, resourceLink(one.id)), href)))),
  ];
}
