/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Failure: what "muster simulate" predicts for the failure of a node or a resource.
 *
 * Invariant: every statement comes from the simulation's answer; a failed query predicts nothing. */

import {read} from "../core/api.js";
import {el} from "../core/dom.js";
import {briefly, count, duration, sentence} from "../core/format.js";
import {invalidate, query, state} from "../core/state.js";
import {failure, link, stateMark} from "../core/widgets.js";
import {isDevice} from "./scene.js";

const PAUSE_MS = 2000;
const ROWS_MAX = 20;
const JOB_FATES = {again: "run again", with: "follow their resource", waits: "wait for the node", lost: "are lost"};
let hazards = null;

const isDown = ({outcome}) => outcome === "stops" || outcome === "blocked";

/* The loss of one instance of a clone is no outage, unless no other can take its role. */
const isOutage = one => isDown(one) && !(one.instances_left > 0 && (!one.was_promoted || one.promoted_left > 0));

/* Returns [color, symbol, words] for an outcome. */
export function markOfOutcome(one) {
  if (isDown(one)) return isOutage(one) ? ["bad", "✗", "stays down"] : ["warn", "−", "is lost"];
  return {
    moves: ["warn", "→", `moves to ${one.to}`], starts: ["good", "+", `starts on ${one.to}`],
    restarts: ["warn", "↻", "restarts"], promoted: ["good", "↑", "is promoted"], demoted: ["warn", "↓", "is demoted"],
  }[one.outcome] ?? ["warn", "?", one.outcome];
}

/* Returns {error, step, outcomes, isUnsettled}; 'step' is undefined until it is known. 'fields' name
 * a node or a resource. 'outcomes' maps the IDs of instances to their outcomes. */
export function predict(fields) {
  const key = `simulate ${JSON.stringify(fields)}`;
  const {votes, faults} = state.status.cluster;
  const {value, error} = query(key, () => read(fields.node ? "simulate-node" : "simulate-resource", fields), {pauseMs: PAUSE_MS});
  /* Votes and the results of fence checks change without an event. */
  const latest = JSON.stringify([votes, faults]);
  if (hazards !== null && hazards !== latest) invalidate(key);
  hazards = latest;
  const steps = error ? [] : value?.steps ?? [];
  const step = steps.at(-1);
  return {error, step, outcomes: new Map(step?.outcomes.map(one => [one.rsc, one])),
          isUnsettled: steps.length > 1 && steps[0].outcomes.length > 0};
}

const durationOf = ({downtime_ms: ms, measured}) => `${measured ? "about" : "at most"} ${duration(ms)}`;

function downtimeOf(one) {
  if (one.downtime_ms === undefined) return null;
  if (one.downtime_ms === 0 && one.measured) return "no downtime";
  return `${one.promoted ? "no promoted instance" : "down"} for ${durationOf(one)}`;
}

function verdictOf(step, services) {
  const outages = services.filter(isOutage);
  const down = `${count(outages.length, "resource")} ${outages.length === 1 ? "stays" : "stay"} down`;
  if (step.unmonitored) return ["bad", "✗", "The failure is not detected"];
  if (!step.quorate) return ["bad", "✗", `The cluster is without quorum${outages.length ? `: ${down}` : ""}`];
  if (step.fencing.some(one => one.obstacle)) return ["bad", "✗", `Fencing is not possible${outages.length ? `: ${down}` : ""}`];
  if (outages.length) return ["bad", "✗", sentence(down)];
  if (services.some(one => !isDown(one))) return ["good", "✓", "The cluster recovers"];
  return ["good", "✓", services.length ? "The other instances keep running" : "No service is affected"];
}

function drawConditions(step, isNode) {
  const blocked = step.fencing.filter(one => one.obstacle);
  const fenced = step.fencing.filter(one => !one.obstacle).map(one => one.node);
  const fates = Object.entries(JOB_FATES).map(([fate, words]) =>
    [words, (step.jobs ?? []).filter(job => job.fate === fate)]);
  return el("ul", {class: "map-conditions"},
    step.unmonitored && el("li", null, "The resource has no monitor operation. Add one; the cluster then reacts as follows."),
    isNode &&
      el("li", null, step.quorate ? "The other nodes keep quorum." : "The remaining nodes have too few votes for quorum."),
    fenced.length > 0 && el("li", null, `The cluster fences ${briefly(fenced)}.`),
    blocked.map(one => el("li", null, `Recovery waits until ${one.node} is fenced, but ${one.obstacle}. See `,
      link("Fencing", "fencing"), ".")),
    isNode && state.status.cluster.fencing_enabled === false &&
      el("li", {class: "warn"}, "Fencing is disabled: if the node is only cut off, its resources can run twice."),
    step.resets && el("li", null, `Self-fencing: ${step.resets}.`),
    fates.map(([words, jobs]) => jobs.length > 0 &&
      el("li", null, `Jobs that ${words}: ${briefly(jobs.map(job => job.name || job.id))}.`)));
}

function detailOf(one) {
  if (isOutage(one)) {
    return [one.instances_left > 0 && "No instance is promoted in its place.", one.reason && `Cause: ${one.reason}.`]
      .filter(Boolean).join(" ");
  }
  if (isDown(one)) return `${count(one.instances_left, "other instance")} will be running.`;
  const place = {moves: `from ${one.from}`, starts: null}[one.outcome];
  const text = [place === undefined ? `on ${one.to}` : place, downtimeOf(one)].filter(Boolean).join("; ");
  return text && `${sentence(text)}.`;
}

function drawOutcomes(title, outcomes) {
  const rows = list => el("ul", {class: "map-outcomes"}, list.map(one => el("li", {key: one.rsc, "data-name": one.rsc},
    el("strong", null, one.rsc), " ", stateMark(markOfOutcome(one)), el("p", {class: "dim help"}, detailOf(one)))));
  const rest = outcomes.slice(ROWS_MAX);
  return outcomes.length > 0 && el("div", {key: title},
    el("h4", null, title), rows(outcomes.slice(0, ROWS_MAX)),
    rest.length > 0 && el("details", null, el("summary", null, `${rest.length} more`),
      el("p", {class: "help"}, rest.map(one => `${one.rsc} ${markOfOutcome(one)[2]}`).join("; "))));
}

/* Draws the prediction of the 'view' of map.js. */
export function drawPrediction({prediction: {error, step, isUnsettled}, scene, configuration, failing}) {
  if (!step) return error ? failure(error) : el("p", {class: "dim"}, "Simulating …");
  const isOfDevice = one => scene.items.has(one.rsc) && isDevice(scene.items.get(one.rsc));
  const isOfConnection = one => Boolean(scene.items.get(one.rsc)?.one.remote_node);
  const services = step.outcomes.filter(one => !isOfDevice(one) && !isOfConnection(one));
  const verdict = verdictOf(step, services);
  const timed = services.filter(one => one.downtime_ms > 0);
  const longest = {downtime_ms: Math.max(...timed.map(one => one.downtime_ms)), measured: timed.every(one => one.measured)};
  return el("div", {id: "prediction", class: "stack"},
    el("div", {id: "verdict", class: `map-verdict ${verdict[0]}`, role: "status"}, el("strong", null, stateMark(verdict)),
      timed.length > 0 && !step.unmonitored &&
        el("p", null, `The longest interruption is ${durationOf(longest)}, plus the time to detect the failure.`)),
    isUnsettled && el("p", {class: "warn"},
      "The cluster is still changing. This prediction starts from the state that it is about to reach."),
    configuration?.isPartial && el("p", {class: "warn"},
      "Your ACL role hides a part of the configuration, so the cluster might react differently."),
    drawConditions(step, Boolean(failing)),
    drawOutcomes("Stays down", services.filter(isOutage)),
    drawOutcomes("Moves", services.filter(one => one.outcome === "moves" || one.outcome === "starts")),
    drawOutcomes("Restarts", services.filter(one => one.outcome === "restarts")),
    drawOutcomes("Clone instances", services.filter(one => isDown(one) ? !isOutage(one) : /moted$/.test(one.outcome))),
    drawOutcomes("Connections to remote nodes", step.outcomes.filter(isOfConnection)),
    drawOutcomes("Fence devices", step.outcomes.filter(isOfDevice)),
    timed.length > 0 && !longest.measured && el("p", {class: "dim help"},
      "“At most” means that an operation has never run in this cluster, so its timeout is assumed."));
}
