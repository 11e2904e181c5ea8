/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Failover: one failover as a sentence and a timeline. The overview loads this module, so it
 * imports only core/. */

import {ask} from "../core/api.js";
import {el} from "../core/dom.js";
import {briefly, clock, duration} from "../core/format.js";
import {now, query, state} from "../core/state.js";
import {failingFences} from "../core/status.js";
import {failure, pathTo} from "../core/widgets.js";

/* The end of a failover is no event, so views poll until then. */
const POLL_MS = 1000;
const OVERVIEW_BARS_MAX = 8;

export const isOver = one => Number.isInteger(one.settled_after_ms);

export const elapsedMs = one => isOver(one) ? one.settled_after_ms : Math.max(0, asOf() - one.lost_ms);

/* Nothing is known to be running after the last status of a node that no longer responds. */
const asOf = () => state.trouble ? Date.parse(state.status.now) : now();

export const failoverPath = one => `${pathTo("failover", one.id)}?${new URLSearchParams({lost: one.lost})}`;

export function titleOf(one) {
  if (one.resource) return `${one.resource} failed${one.probe ? " its probe" : ""}${one.node ? ` on ${one.node}` : ""}`;
  return `${one.node} ${one.was_online ? "became unclean" : "was lost"}`;
}

let isAnyOpen = false;

/* Returns the query for the failovers that this node has recorded, oldest first. */
export function failoversQuery() {
  const result = query("failovers", () => ask("history", {limit: 1}).then(history => history.failovers),
                       {refresh: isAnyOpen ? POLL_MS : "change"});
  isAnyOpen = Boolean(result.value) && !result.value.every(isOver);
  return result;
}

let endedKey = null;

/* Returns the query for the steps of a failover; 'lost' is optional. */
export function timelineQuery({id, lost}) {
  const key = `timeline ${id} ${lost}`;
  const result = query(key, () => ask("timeline", {id, lost}), {refresh: key === endedKey ? "never" : POLL_MS});
  if (result.value && isOver(result.value)) endedKey = key;
  return result;
}

/* Returns the plan while a failover is in progress. */
export const planDuring = one =>
  isOver(one) ? undefined : query("failover plan", () => ask("plan"), {refresh: POLL_MS}).value;

export const actionText = ({task, resource, node}) =>
  !resource ? `${task === "on" ? "unfence" : "fence"} ${node}` : `${task} ${resource}${node ? ` on ${node}` : ""}`;

/* Steps have the time at which this node saw them, which can be late. A bar must not appear to
 * start before its operation was initiated, or it would overlap the step that it waited for. */
function finishedBarsOf(timeline) {
  const initiated = new Map(timeline.steps.filter(step => step.kind === "begin").map(step => [step.id, step.after_ms]));
  const bars = timeline.steps.filter(step => step.operation && !step.operation.interval).map(step => ({
    text: actionText({...step, task: step.operation.task}),
    from: Math.max(initiated.get(step.cause) ?? 0, step.after_ms - step.operation.ms), to: step.after_ms,
    ms: step.operation.ms,
    kind: !step.resource ? "fence" : step.operation.ok ? step.operation.task
      : step.operation.task === "monitor" ? "probe" : "failed",
  }));
  /* A forced start confirms a node without a fencing operation. */
  if (Number.isInteger(timeline.fence_done_after_ms) && !bars.some(bar => bar.kind === "fence")) {
    bars.push({text: actionText({node: timeline.node}), from: timeline.fence_asked_after_ms ?? 0,
               to: timeline.fence_done_after_ms, kind: "fence"});
  }
  return bars.filter(bar => bar.to > 0);
}

/* The same for a running operation, whose time in the plan is from another node's clock. */
function startOf({resource, node, since}, timeline) {
  const initiated = timeline.steps.findLast(step =>
    step.kind === "begin" && step.node === node && [resource, resource?.split(":")[0]].includes(step.resource));
  return Math.max(initiated?.after_ms ?? 0, Date.parse(since) - timeline.lost_ms);
}

function barsOf(timeline, plan) {
  const to = elapsedMs(timeline);
  const finished = finishedBarsOf(timeline);
  const running = (plan?.flights ?? []).filter(one => one.task !== "monitor").map(one => ({
    text: actionText(one), from: Math.min(to, startOf(one, timeline)), to,
    kind: one.resource ? one.task : "fence", isRunning: true,
    isFailing: !one.resource && failingFences(state.status).some(fence => fence.target === one.node),
  }));
  return [...finished, ...running].sort((a, b) => a.from - b.from || a.to - b.to);
}

function drawBar(bar, endMs) {
  const percent = ms => `${ms / endMs * 100}%`;
  const note = bar.isFailing ? "failing; retrying" : bar.isRunning ? "running" : bar.kind === "failed" && "failed";
  return el("li", null,
    el("span", null, bar.text, note && el("span", {class: bar.isRunning && !bar.isFailing ? "dim" : "bad"}, ` (${note})`)),
    el("span", {class: "history-track", "aria-hidden": "true"},
      el("span", {class: "history-bar", "data-kind": bar.kind, "data-running": bar.isRunning,
                  style: {left: `min(${percent(bar.from)}, 100% - 3px)`, width: percent(bar.to - bar.from)}})),
    el("span", {class: "history-time"}, duration(bar.ms ?? bar.to - bar.from)));
}

/* Draws the operations as bars. If there are too many, the running, failed and longest stay. */
export function drawBars(timeline, barsMax) {
  const all = barsOf(timeline, planDuring(timeline));
  const weight = bar => Number(Boolean(bar.isRunning) || bar.kind === "failed");
  const kept = new Set([...all].sort((a, b) => weight(b) - weight(a) || (b.to - b.from) - (a.to - a.from))
    .slice(0, barsMax));
  const endMs = Math.max(1, elapsedMs(timeline), ...all.map(bar => bar.to));
  return all.length > 0 && el("div", {class: "history-bars"},
    el("ol", null, all.filter(bar => kept.has(bar)).map(bar => drawBar(bar, endMs))),
    el("div", {class: "history-scale", "aria-hidden": "true"},
      el("span", null, ["0", duration(endMs / 2), duration(endMs)].map(text => el("span", null, text)))),
    all.length > kept.size && el("p", {class: "dim help"}, `${all.length - kept.size} more operations are not drawn.`));
}

/* Returns the last step of each resource whose recovery ended with a failed operation. */
export function unrecoveredOf(timeline) {
  const last = new Map();
  for (const step of timeline.steps) {
    const {task, ok} = step.operation ?? {};
    if (["start", "promote"].includes(task) || (task === "stop" && !ok)) last.set(step.resource, step);
  }
  /* Fencing stops whatever ran on the node. */
  const isFenced = ({node, after_ms}) => timeline.steps.some(step =>
    step.kind === "fencing" && step.operation && step.node === node && step.after_ms >= after_ms);
  return [...last.values()].filter(step => !step.operation.ok && !(step.operation.task === "stop" && isFenced(step)));
}

export function outcomeOf(timeline) {
  const time = duration(elapsedMs(timeline));
  const failed = timeline.steps && !timeline.truncated ? unrecoveredOf(timeline).map(step => step.resource) : [];
  if (!isOver(timeline)) return el("span", {class: "warn"}, `Recovery is in progress, for ${time} so far.`);
  return failed.length ? el("span", {class: "bad"}, `Recovery of ${briefly(failed)} failed after ${time}.`)
    : `The cluster was idle again after ${time}.`;
}

/* 'one' is an entry of the field "failovers" of the history. */
export function drawFailover(one) {
  const {value: timeline, error} = timelineQuery(one);
  return el("div", {key: `${one.id} ${one.lost}`},
    el("p", null, el("a", {class: "history-title", href: failoverPath(one)}, titleOf(one)), ` at ${clock(one.lost)}. `,
      outcomeOf(timeline ?? one)),
    error && failure(error),
    timeline && drawBars(timeline, OVERVIEW_BARS_MAX));
}
