/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Checks: the findings of "muster check" and "muster audit", each with its remedy.
 *
 * Both are expensive in a large cluster, so they run when the view opens and on request.
 *
 * Invariant: a result is shown with its time, and never after a later run has failed. */

import {read} from "../core/api.js";
import {el} from "../core/dom.js";
import {briefly, clock, count, sentence} from "../core/format.js";
import {age, invalidate, now, query, state} from "../core/state.js";
import {isRemote} from "../core/status.js";
import {button, card, failure, heading, pager, stateMark} from "../core/widgets.js";
import {groupBy} from "../overview/fold.js";

const PAGE_SIZE = 15;
const REASONS_MAX = 5;
const RISKS = {high: ["bad", "✗", "high risk"], medium: ["warn", "▲", "medium risk"], low: ["dim", "●", "low risk"]};

const remedy = text => el("p", null, el("span", {class: "dim"}, "Remedy: "), text.startsWith("muster ") ? el("code", null, text) : text);

const findingRow = one => el("li", null,
  el("p", {class: "row"}, stateMark(RISKS[one.risk] ?? ["dim", "●", one.risk]),
    el("strong", null, one.nodes.length ? briefly(one.nodes) : one.what)),
  el("p", null, sentence(one.text)), remedy(one.remedy));

function drawCheck({findings, nodes}, page) {
  const silent = state.status.nodes.filter(node => (!isRemote(node) || node.name in nodes) && !nodes[node.name]);
  return [
    el("p", null, `${findings.length ? count(findings.length, "finding") : "No findings"}; `,
      `${count(Object.values(nodes).filter(one => one).length, "node")} responded.`),
    silent.length > 0 && el("p", {class: "warn"}, `Not checked: ${briefly(silent.map(node => node.name))}.`),
    page(findings, shown => el("ul", {class: "ops-findings"}, shown.map(findingRow))),
  ];
}

function eventRow(event) {
  const reasons = [...groupBy(event.losses, loss => loss.reason)];
  const service = event.losses[0]?.service;
  return el("li", null,
    el("p", null, el("strong", {class: event.level === "lost" ? "bad" : "warn"}, `If ${event.event}: `),
      event.lost ? `${count(event.lost, "resource")} down` : event.cause || `${count(event.degraded, "resource")} degraded`),
    reasons.slice(0, REASONS_MAX).map(([reason, losses]) =>
      el("p", {class: "dim"}, `${briefly(losses.map(loss => loss.part))}: ${reason}`)),
    reasons.length > REASONS_MAX && el("p", {class: "dim"}, `${count(reasons.length - REASONS_MAX, "more reason")}`),
    event.advice ? remedy(event.advice) : service && el("p", null,
      el("a", {href: `#/resource/${encodeURIComponent(service)}`}, `Review the placement of ${service}`)));
}

function drawAudit({verdict, events, warnings = []}, page) {
  const harmful = events.filter(event => event.level !== "kept" || event.cause);
  const warningRow = one => el("li", null, el("p", {class: "warn"}, sentence(one.text)), remedy(one.remedy));
  return [
    verdict && el("p", null, el("strong", null, `The cluster ${verdict}.`)),
    !harmful.length && el("p", null, "None of the simulated failures causes an outage."),
    page([...warnings, ...harmful], shown =>
      el("ul", {class: "ops-findings"}, shown.map(one => one.event ? eventRow(one) : warningRow(one)))),
  ];
}

async function runCheck(verb) {
  const started = {at: new Date(now()).toISOString(), revision: state.status.cluster.revision};
  return {...started, answer: await read(verb)};
}

function drawResult(verb, draw, page) {
  const {value, error, isLoading} = query(`checks ${verb}`, () => runCheck(verb), {refresh: "never", pauseMs: 0});
  if (error) return failure(new Error(`cannot run "muster ${verb}", so its result is unknown: ${error.message}`));
  if (!value || isLoading) return el("p", {class: "dim"}, "Running …");
  return el("div", {id: verb, class: "stack"},
    el("p", {class: "dim"}, "Result of ", el("time", {datetime: value.at}, clock(value.at)), ` (${age(value.at)} ago). `,
      value.revision !== state.status.cluster.revision && el("span", {class: "warn"}, "The cluster has changed since; run the checks again.")),
    draw(value.answer, page));
}

export default () => {
  const pages = [pager(PAGE_SIZE), pager(PAGE_SIZE)];
  return () => [
    heading("Checks", button("Run again", () => ["check", "audit"].forEach(verb => invalidate(`checks ${verb}`)))),
    el("div", {class: "columns"},
      card("Nodes and configuration", drawResult("check", drawCheck, pages[0])),
      card("Failure tolerance", drawResult("audit", drawAudit, pages[1]))),
  ];
};
