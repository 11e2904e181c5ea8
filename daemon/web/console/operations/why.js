/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Why: the scheduler's reasons for the placement of a resource, and its log after a failure, as
 * "muster why" gives them. */

import {read} from "../core/api.js";
import {el} from "../core/dom.js";
import {clock} from "../core/format.js";
import {query, state} from "../core/state.js";
import {card, loaded, nodeLink, pager} from "../core/widgets.js";
import {folds} from "../overview/fold.js";

const INSTANCES_PAGE_SIZE = 10;
const NODES_PAGE_SIZE = 20;

const scoreRow = node => el("li", {key: node.node}, nodeLink(node.node), ": ",
  node.possible ? `eligible, score ${node.score}` : `not eligible: ${node.not || "the resource is not allowed on this node"}`,
  node.remedy && !state.past && [". ", el("code", null, node.remedy)]);

const whyQuery = (resource, at) =>
  query(`why ${resource} ${at}`, () => read("why", {resource, at}), {refresh: at ? "never" : "change"});

function drawLines({resource, node, source, lines, unavailable}) {
  if (unavailable) return el("p", {class: "warn"}, `The log is not available: ${unavailable}`);
  if (!lines.length) return el("p", {class: "dim"}, `The journal has no messages from ${source} for this failure.`);
  return el("pre", {tabindex: 0, role: "group", "aria-label": `Log of ${resource} on ${node}`}, lines.map(line =>
    el("span", null, el("span", {class: "dim"}, `${clock(line.at)} ${line.from}: `), `${line.text}\n`)));
}

const logRow = log => el("li", {key: `${log.resource} ${log.node}`},
  el("p", null, log.operation ? `The ${log.operation} of ` : "", el("strong", null, log.resource),
    " failed on ", nodeLink(log.node), ` at ${clock(log.at)}.`),
  log.reason && el("p", null, `Reason: ${log.reason}`),
  log.check && el("p", null, `Configured check: ${log.check}`),
  drawLines(log));

/* Draws nothing unless the resource has failed. */
export function drawLogs(resource) {
  const logs = whyQuery(resource, state.past ?? undefined).value?.flatMap(one => one.logs ?? []) ?? [];
  return logs.length > 0 && el("div", {key: "service-log", id: "service-log"},
    card("Service log", el("ul", {class: "stack"}, logs.map(logRow))));
}

/* Returns draw(resource, ids). If the answer has instances with these IDs, only those are shown. */
export function placement() {
  const fold = folds();
  const page = pager(INSTANCES_PAGE_SIZE);
  const nodesPage = pager(NODES_PAGE_SIZE);
  const instanceRow = one => el("li", {key: one.instance},
    el("p", null, el("strong", null, one.instance), " ",
      one.sentence || one.reason || `is ${(one.role || "stopped").toLowerCase()}`),
    one.remedy && !state.past && el("p", {class: "dim"}, "To change this, run ", el("code", null, one.remedy)),
    one.nodes?.length > 0 && fold(one.instance, el("span", {class: "dim"}, "Scores by node"), () =>
      nodesPage(one.nodes, shown => el("ul", null, shown.map(scoreRow)))));
  return (resource, ids) => card("Placement",
    loaded(whyQuery(resource, state.past ?? undefined), all => {
      const own = all.filter(one => ids.has(one.instance));
      return page(own.length ? own : all, shown => el("ul", {class: "list", id: "why"}, shown.map(instanceRow)));
    }));
}
