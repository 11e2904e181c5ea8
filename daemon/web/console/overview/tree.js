/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tree: the resources as "muster status" lists them. */

import {el} from "../core/dom.js";
import {briefly} from "../core/format.js";
import {age} from "../core/state.js";
import {noteOf, placesOf, stateOf, tallyOf} from "../core/status.js";
import {resourceLink, stateMark} from "../core/widgets.js";

/* Healthy members of 'item' are listed only if 'isFull'. */
export function serviceRow(item, isFull) {
  const one = item.one;
  const tally = tallyOf(item);
  const kind = one.promotable ? "promotable" : one.kind;
  const below = item.below.filter(child => isFull || tallyOf(child).healthy < tallyOf(child).count);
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
      note && el("span", {class: "note"}, note)),
    below.length > 0 && el("ul", {class: "below"}, below.map(child => serviceRow(child, isFull))));
}
