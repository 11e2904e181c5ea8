/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Progress: the tasks of a job array, in total and by node.
 *
 * The totals and the running tasks are always complete. The API lists a limited number of finished
 * runs, so the table states which of them it counts. */

import {el} from "../core/dom.js";
import {count} from "../core/format.js";
import {card, nodeLink, table} from "../core/widgets.js";
import {bar, countsText, isSuccess} from "./common.js";

function kindOf(end) {
  if (isSuccess(end)) return "ok";
  return end.how === "stopped" || end.how === "lost" ? "cancelled" : "failed";
}

/* The nodes with the most failures come first. */
function countByNode(job) {
  const nodes = new Map();
  const add = (node, kind) => {
    if (!nodes.has(node)) nodes.set(node, {node, running: 0, ok: 0, failed: 0, cancelled: 0, all: 0});
    nodes.get(node)[kind]++;
    nodes.get(node).all++;
  };
  job.runs.forEach(run => add(run.node, "running"));
  /* A run that no node accepts is listed again as the final one. */
  new Map(job.ends.map(end => [end.run, end])).forEach(end => add(end.node, kindOf(end)));
  const {compare} = new Intl.Collator("en", {numeric: true});
  return [...nodes.values()].sort((a, b) => b.failed - a.failed || compare(a.node, b.node));
}

export function drawProgress(job, pages) {
  const {all, waiting, running} = job.parts;
  const nodes = countByNode(job);
  const most = Math.max(...nodes.map(one => one.all));
  const drawNodes = shown => table("Runs by node", ["Node", "Running", "Succeeded", "Failed", "Interrupted", "Share"],
    shown.map(one => ({
      key: String(one.node),
      cells: [one.node ? nodeLink(one.node) : "Unknown node", one.running, one.ok,
              el("span", {class: one.failed > 0 && "bad"}, one.failed), one.cancelled, bar(one, most)],
    })));
  return card("Progress",
    el("p", {id: "progress"}, el("strong", null, `${all - waiting - running} of ${all} tasks finished`),
      `: ${countsText(job.parts)}`),
    bar(job.parts, all),
    nodes.length > 0 && el("div", {id: "by-node", class: "stack"}, pages(nodes, drawNodes),
      el("p", {class: "dim help"}, job.ends_omitted > 0
        ? `By node, all running tasks are counted, but only ${job.ends.length} of the ` +
          `${count(job.ends.length + job.ends_omitted, "finished run")}: the first failures and the newest runs.`
        : "A task that was retried or restarted counts once for each run.")));
}
