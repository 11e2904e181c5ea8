/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Failover: one failover as a sentence and a timeline. */

import {ask} from "../core/api.js";
import {el} from "../core/dom.js";
import {brief, clock} from "../core/format.js";
import {query} from "../core/state.js";

function barsOf(timeline) {
  const bars = [];
  if (timeline.fence_done_after_ms !== null && timeline.fence_done_after_ms !== undefined) {
    bars.push({text: `fence ${timeline.node}`, from: timeline.fence_asked_after_ms || 0,
               to: timeline.fence_done_after_ms, kind: "fence"});
  }
  for (const step of timeline.steps || []) {
    const operation = step.operation;
    if (step.kind !== "result" || !operation || operation.interval) continue;
    bars.push({text: `${operation.task} ${step.resource} on ${step.node}`, to: step.after_ms,
               from: Math.max(0, step.after_ms - operation.ms),
               kind: operation.ok ? operation.task : "broken"});
  }
  return bars.filter(bar => bar.to > 0).sort((a, b) => a.from - b.from || a.to - b.to);
}

function picture(timeline) {
  const bars = barsOf(timeline);
  if (!bars.length) return null;
  const end = Math.max(1, timeline.settled_after_ms || 0, ...bars.map(bar => bar.to));
  return el("div", {class: "picture"},
    el("ol", null, bars.map(bar => {
      const mark = el("span", {class: `bar ${bar.kind}`,
                               style: {left: `${bar.from / end * 100}%`, width: `${(bar.to - bar.from) / end * 100}%`}});
      return el("li", null, el("span", null, bar.text), el("span", {class: "track", "aria-hidden": "true"}, mark),
        el("span", {class: "time"}, brief(bar.to - bar.from)));
    })),
    el("div", {class: "scale", "aria-hidden": "true"}, el("span"),
      el("span", null, el("span", null, "0"), el("span", null, brief(Math.round(end / 2))), el("span", null, brief(end))),
      el("span")));
}

/* Returns the resources whose last start or promotion in a failover failed. */
function unrecoveredOf(timeline) {
  const last = new Map();
  for (const step of timeline?.steps || []) {
    if (step.kind === "result" && ["start", "promote"].includes(step.operation?.task)) last.set(step.resource, step.operation.ok);
  }
  return [...last].filter(([, isOk]) => !isOk).map(([resource]) => resource);
}

/* 'one' is an entry of the field "failovers" of the history. */
export function drawFailover(one) {
  const what = one.resource ? `${one.resource} failed${one.node ? ` on ${one.node}` : ""}`
                            : `${one.node} ${one.was_online ? "became unclean" : "was lost"}`;
  const isOver = Number.isInteger(one.settled_after_ms);
  const timeline = query(`timeline ${one.id} ${isOver}`, () => ask("timeline", {id: one.id}),
                         {refresh: isOver ? "never" : "change"}).value;
  const failed = unrecoveredOf(timeline);
  return el("div", {key: one.id},
    el("p", null, el("strong", null, what), ` at ${clock(one.lost)}. `,
      !isOver ? "Recovery is in progress."
      : failed.length ? el("span", {class: "bad"},
                           `Recovery of ${failed.join(", ")} failed after ${brief(one.settled_after_ms)}.`)
      : `The cluster was idle again after ${brief(one.settled_after_ms)}.`),
    timeline && picture(timeline));
}
