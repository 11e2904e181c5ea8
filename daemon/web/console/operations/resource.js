/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Resource: the state of one resource, the reason for its placement, and its actions. */

import {may} from "../core/access.js";
import {el} from "../core/dom.js";
import {briefly, dateTime} from "../core/format.js";
import {age, state} from "../core/state.js";
import {configuredId, flatten, isFencing, noteOf, placesOf, stateOf, tallyOf, treeOf} from "../core/status.js";
import {card, facts, heading, link, nodeLink, pager, resourceLink, stateMark, table} from "../core/widgets.js";
import {problemList} from "../overview/problems.js";
import {definitionCard, definitionControls} from "../resources/definition.js";
import {action, control, orReadOnly, startMaintenance} from "./control.js";
import {overrideList} from "./overrides.js";
import {COLUMNS, resourceRow, typeOf} from "./resources.js";
import {drawLogs, placement} from "./why.js";

const NODE_LINKS_MAX = 12;

/* The status has only instances of what is cloned; their configured ID stands for all of them. */
function findItem(id) {
  const all = treeOf(state.status.resources).flatMap(flatten);
  const exact = all.find(({one}) => one.id === id);
  const below = exact ? [] : all.filter(({one}) => configuredId(one.id) === id);
  if (!below.length) return exact;
  const {one, top} = below[0];
  const isAny = key => below.some(item => item.one[key]);
  return {top, below, one: {...one, id, parent: top.one.id, state: "", reason: null, pending: null, replication: null,
                            failed: isAny("failed"), blocked: isAny("blocked")}};
}

/* The configured resource to which an action applies: an instance or replica has no settings of its own. */
function targetOf({one, top}) {
  const isInstance = top.one.kind === "clone" && top.below.some(item => configuredId(item.one.id) === configuredId(one.id));
  return isInstance || top.one.kind === "bundle" ? top.one.id : configuredId(one.id);
}

function drawControls(item, overrides) {
  const resource = targetOf(item);
  const top = item.top.one;
  const places = top.promotable ? [...tallyOf(item.top).promotedNodes] : [...tallyOf(item.top).nodes];
  const has = (id, ...kinds) => overrides.some(one => one.resource === id && kinds.includes(one.kind));
  const isStopped = ({one}) => one.target_role === "Stopped";
  const simple = (text, verb, id = resource) => action(text, `${text} ${id}`, {do: verb, resource: id});
  return orReadOnly("resource", [
    may("start", resource) && [
      flatten(item).some(isStopped) && simple("Start", "start"),
      !isStopped(item) && simple("Stop", "stop"),
      tallyOf(item).active > 0 && item.one.managed !== false && simple("Restart", "restart"),
    ],
    may("move", top.id) && [
      (top.kind !== "clone" || top.promotable) && control("Move", ({askMove}) => askMove(top.id, places)),
      control("Ban", ({askBan}) => askBan(top.id, places)),
      has(top.id, "move", "ban") && simple("Clear constraints", "clear", top.id),
    ],
    may("cleanup", resource) && simple("Clean up", "cleanup"),
    may("resource-maintenance", resource) && [!has(resource, "maintenance") && startMaintenance(resource, {resource})],
  ]);
}

function drawState(item, overrides) {
  const {one, top} = item;
  const tally = tallyOf(item);
  const target = targetOf(item);
  const nodes = [...tally.nodes];
  const related = (text, path, id) => el("a", {href: `#/${path}?resource=${encodeURIComponent(id)}`}, text);
  const isImplied = top.one.implied && top.one.kind !== "bundle";
  return el("section", {id: "state", class: "card stack", "aria-label": "State"},
    facts([
      ["State", [stateMark(stateOf(one, tally)), noteOf(one) && `: ${noteOf(one)}`]],
      [one.state === "unknown" ? "Last seen on" : "Node", nodes.length > NODE_LINKS_MAX ? briefly(placesOf(tally))
        : nodes.length > 0 && nodes.map((node, i) =>
          [i > 0 && ", ", nodeLink(node), tally.promotedNodes.has(node) && " (promoted)"])],
      ["Since", tally.since && `${dateTime(tally.since)} (${age(tally.since)} ${state.past ? "earlier" : "ago"})`],
      ["Type", isFencing(item) ? `${typeOf(one)}, a fence device` : typeOf(one)],
      ["Part of", one.parent && resourceLink(one.parent)],
      ["Address", one.address], ["Connects to", one.remote_node && nodeLink(one.remote_node)],
    ]),
    isImplied ? el("p", {class: "dim"}, "A guest node implies this resource. To change it, open that node's resource.")
      : el("div", {class: "row"}, drawControls(item, overrides)),
    target !== one.id && may("start", target) &&
      el("p", {class: "dim"}, "Actions apply to all instances of ", resourceLink(target), "."),
    el("p", {class: "row ops-links"}, related("Constraints", "constraints", top.one.id),
      related("Show on the map", "map", top.one.id), related("Events", "events", configuredId(one.id))));
}

export default ({id}) => {
  const drawProblems = problemList();
  const drawOverrides = overrideList();
  const drawPlacement = placement();
  const page = pager();
  return () => {
    const item = findItem(id);
    if (!item) {
      return [heading(id), el("p", {class: "card"}, `Resource "${id}" not found. `,
        state.past ? "It did not exist at that time. " : "It was deleted, or you may not see it. ",
        link("Show all resources", "resources"))];
    }
    const own = flatten(item);
    const ids = new Set(own.map(({one}) => one.id));
    const names = new Set([...ids, ...[...ids].map(configuredId)]);
    const family = new Set([...names, item.top.one.id, configuredId(item.one.parent ?? id)]);
    const overrides = state.status.overrides.filter(one => family.has(one.resource));
    const explained = item.top.one.kind === "bundle" ? item.top.one.id : configuredId(id);
    return [
      heading(id, !state.past && definitionControls(id)),
      drawProblems(state.status.problems.filter(one => names.has(one.what))),
      drawLogs(explained),
      el("div", {class: "columns"},
        el("div", {class: "stack"},
          drawState(item, overrides), drawOverrides(overrides),
          item.below.length > 0 && el("div", {class: "ops-table"},
            card(item.one.kind === "group" ? "Members" : "Instances", page(own.slice(1), shown =>
              table("Members and instances", COLUMNS, shown.map(each => resourceRow(each, !item.below.includes(each)))))))),
        el("div", {class: "stack"},
          drawPlacement(explained, ids),
          !state.past && definitionCard(id))),
    ];
  };
};
