/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Update: the progress of "muster cluster update". Only root controls an update, so there are no buttons. */

import {ask} from "../core/api.js";
import {el} from "../core/dom.js";
import {clock, sentence} from "../core/format.js";
import {query, state} from "../core/state.js";
import {card, facts, link, loaded, nodeLink, stateMark, table} from "../core/widgets.js";

const REFRESH_MS = 2000;
const MARKS = {done: ["good", "●"], pending: ["dim", "○"], skipped: ["dim", "○"]};

const markOf = ({phase, failed}) =>
  failed ? ["bad", "✗", "failed"] : [...MARKS[phase] ?? ["warn", "◌"], phase.replace("-", " ")];

const nodeRow = node => ({key: node.name, cells: [
  nodeLink(node.name), stateMark(markOf(node)), node.since && clock(node.since),
  node.job && link(String(node.job), "job", node.job), node.reason,
]});

const drawProgress = ({text, waiting, next, message, started, ended, nodes}, page) => [
  el("p", null, sentence(text)),
  el("progress", {"aria-label": "Updated nodes", max: nodes.length, value: nodes.filter(node => node.phase === "done").length}),
  facts([["Reason", message], ["Started", started && clock(started)], ["Ended", ended && clock(ended)],
         ["Waiting", waiting], ["Next", next]]),
  page(nodes, shown => table("Progress by node", ["Node", "Phase", "Since", "Job", "Note"], shown.map(nodeRow))),
];

/* Draws the newest update, if there is one. What it waits for can change without an event. */
export function drawUpdate(page) {
  const isUnfinished = state.status.problems.some(one => one.what === "update");
  const update = query("update", () => ask("update"), {refresh: isUnfinished ? REFRESH_MS : "change"});
  return Boolean(update.value?.id) && el("div", {key: "update", id: "update", class: "ops-table"},
    card("Cluster update", loaded(update, value => drawProgress(value, page))));
}
