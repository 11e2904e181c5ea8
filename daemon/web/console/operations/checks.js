/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Checks: the findings of "muster check" and "muster audit", each with its remedy.
 *
 * Both are expensive in a large cluster, so they run when the view opens and on request.
 *
 * Invariant: a result is shown with its time, and never after a later run has failed. */

import {read} from "../core/api.js";
import {el} from "../core/dom.js";
import {briefly, clock, count, sentence} from "../core/format.js";
import {groupBy} from "../core/lists.js";
import {age, invalidate, now, query, state} from "../core/state.js";
import {isRemote} from "../core/status.js";
import {button, card, failure, heading, link, pager, stateMark} from "../core/widgets.js";
import {folds} from "../overview/fold.js";
import {drillCard} from "./drill.js";

const PAGE_SIZE = 15;
const REASONS_MAX = 5;
const RISKS = {high: ["bad", "✗", "high risk"], medium: ["warn", "▲", "medium risk"], low: ["dim", "●", "low risk"]};

const remedy = (text, command) =>
  el("p", null, el("span", {class: "dim"}, "Remedy: "), command ? el("code", null, command) : text);

const findingRow = one => el("li", null,
  el("p", {class: "row"}, stateMark(RISKS[one.risk] ?? ["dim", "●", one.risk]),
    el("strong", null, one.nodes.length ? briefly(one.nodes) : one.what)),
  el("p", null, sentence(one.text)), remedy(one.remedy, one.command));

function drawCheck({findings, nodes}, page) {
  const silent = state.status.nodes.filter(node => Object.hasOwn(nodes, node.name) ? !nodes[node.name] : !isRemote(node));
  return [
    el("p", null, `${findings.length ? count(findings.length, "finding") : "No findings"}; `,
      `${count(Object.values(nodes).filter(one => one).length, "node")} responded.`),
    silent.length > 0 && el("p", {class: "warn"}, `Not checked: ${briefly(silent.map(node => node.name))}.`),
    page(findings, shown => el("ul", {class: "ops-findings"}, shown.map(findingRow))),
  ];
}

/* For these, the audit counts nodes, not resources. */
const isAboutFencing = ({kind}) => ["fence_device", "sbd_disk", "witness"].includes(kind);

/* The audit has specific advice for few events; the others point to the place to look. */
function adviceOf(event) {
  if (event.advice) return remedy(event.advice);
  if (isAboutFencing(event)) return el("p", null, link("Add another way to fence the nodes", "fencing"));
  if (event.quorum === false) return remedy("add nodes or a quorum device, if the cluster must tolerate this");
  const service = event.losses.find(loss => loss.level === "lost")?.service;
  return service && el("p", null, link(`Review the placement of ${service}`, "resource", service));
}

function effectOf(event) {
  if (event.lost) return `${count(event.lost, "resource")} down`;
  return event.cause || (isAboutFencing(event) ? "fencing is at risk" : `${count(event.degraded, "resource")} degraded`);
}

function eventRow(event) {
  const reasons = [...groupBy(event.losses, loss => loss.reason)];
  return el("li", null,
    el("p", null, el("strong", {class: event.level === "lost" ? "bad" : "warn"}, `If ${event.event}: `), effectOf(event)),
    reasons.slice(0, REASONS_MAX).map(([reason, losses]) =>
      el("p", {class: "dim"}, `${briefly(losses.map(loss => loss.part))}: ${reason}`)),
    reasons.length > REASONS_MAX && el("p", {class: "dim"}, count(reasons.length - REASONS_MAX, "more reason")),
    adviceOf(event));
}

const warningRow = one => el("li", null, el("p", {class: "warn"}, sentence(one.text)), remedy(one.remedy, one.command));

function drawAudit({verdict, events, warnings = []}, {page, minorPage, fold}) {
  const harmful = events.filter(event => event.level !== "kept" || event.cause);
  const isMinor = event => event.level !== "lost" && !event.cause && !adviceOf(event);
  const minor = harmful.filter(isMinor);
  const list = shown => el("ul", {class: "ops-findings"}, shown.map(one => one.event ? eventRow(one) : warningRow(one)));
  return [
    verdict && el("p", null, el("strong", null, `The cluster ${verdict}.`)),
    !harmful.length && el("p", null, "None of the simulated failures causes an outage."),
    page([...warnings, ...harmful.filter(event => !isMinor(event))], list),
    minor.length > 0 && fold("minor", `Degraded, but no outage: ${count(minor.length, "case")}`, () => minorPage(minor, list)),
  ];
}

/* A failure is a result too: query() would repeat the run every few seconds. */
async function runCheck(verb) {
  const started = {at: new Date(now()).toISOString(), revision: state.status.cluster.revision};
  return read(verb).then(answer => ({...started, answer}), error => ({error}));
}

function drawResult(verb, draw) {
  const {value, isLoading} = query(`checks ${verb}`, () => runCheck(verb), {refresh: "never", pauseMs: 0});
  if (!value || isLoading) return el("p", {class: "dim"}, "Running …");
  if (value.error) return failure(new Error(`cannot run "muster ${verb}", so its result is unknown: ${value.error.message}`));
  return el("div", {id: verb, class: "stack"},
    el("p", {class: "dim"}, "Result of ", el("time", {datetime: value.at}, clock(value.at)), ` (${age(value.at)} ago). `,
      value.revision !== state.status.cluster.revision &&
        el("span", {class: "warn"}, "The cluster has changed since; run the checks again.")),
    draw(value.answer));
}

export default () => {
  const page = pager(PAGE_SIZE);
  const audit = {page: pager(PAGE_SIZE), minorPage: pager(PAGE_SIZE), fold: folds()};
  const drawDrill = drillCard();
  return () => [
    heading("Checks", button("Run again", () => ["check", "audit"].forEach(verb => invalidate(`checks ${verb}`)))),
    el("div", {class: "columns"},
      card("Nodes and configuration", drawResult("check", answer => drawCheck(answer, page))),
      el("div", {class: "stack"},
        drawDrill(), card("Failure tolerance", drawResult("audit", answer => drawAudit(answer, audit))))),
  ];
};
