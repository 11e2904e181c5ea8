/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Resources: the list of all resources except fence devices. */

import {may} from "../core/access.js";
import {el} from "../core/dom.js";
import {briefly} from "../core/format.js";
import {age, state} from "../core/state.js";
import {flatten, isFencing, noteOf, placesOf, stateOf, tallyOf, treeOf} from "../core/status.js";
import {heading, link, linkButton, resourceLink, stateMark} from "../core/widgets.js";
import {filteredTable} from "./filter.js";

export const COLUMNS = ["Resource", "State", "Node", "Type", "Since", "Note"];

export const typeOf = one => one.agent || (one.promotable ? "promotable clone" : one.kind);

/* With 'isNested', a member or instance is indented below its parent. */
export function resourceRow(item, isNested) {
  const {one} = item;
  const tally = tallyOf(item);
  return {key: one.id, cells: [
    el("span", {class: isNested && "ops-nested"}, resourceLink(one.id)), stateMark(stateOf(one, tally)),
    briefly(placesOf(tally)) || "–", typeOf(one), el("span", {class: "state dim"}, age(tally.since)), noteOf(one),
  ]};
}

const FILTERS = {
  "All": () => true,
  "Not healthy": item => tallyOf(item).healthy < tallyOf(item).count,
  "Started": item => tallyOf(item).active > 0,
  "Stopped": item => item.one.state !== "unknown" && !tallyOf(item).active,
  "Failed": item => flatten(item).some(({one}) => one.failed),
  "Unmanaged or in maintenance": ({one}) => one.managed === false,
};

export default () => {
  const drawTable = filteredTable({
    noun: "resource", columns: COLUMNS, filters: FILTERS,
    textOf: ({one, top}) => [one.id, top.one.id, typeOf(one), ...one.nodes].join(" "),
    rowOf: item => resourceRow(item, item !== item.top),
  });
  return () => {
    const items = treeOf(state.status.resources).filter(item => !isFencing(item)).flatMap(flatten);
    return [
      heading("Resources", may("new-resource") && linkButton("Protect a service", "protect"),
        may("new-resource") && linkButton("Add resource", "new-resource")),
      items.length ? drawTable(items) : el("p", {class: "card"}, "There are no resources to show. The ", link("overview"),
        " lists the first steps."),
      !state.past && el("p", {class: "dim"}, "Fence devices are listed under ", link("Fencing", "fencing"), "."),
    ];
  };
};
