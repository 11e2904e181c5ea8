/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Drill: the findings of "muster drill".
 *
 * The status names only the checks that have findings. Paths and program output come from a new
 * drill, which runs on request, because it calls the agents on every node. */

import {may} from "../core/access.js";
import {read} from "../core/api.js";
import {el} from "../core/dom.js";
import {briefly, clock} from "../core/format.js";
import {now, redraw, state} from "../core/state.js";
import {button, card, failure, nodeLink, pager, resourceLink, stateMark} from "../core/widgets.js";

const PAGE_SIZE = 15;
const MARKS = {failed: ["bad", "✗"], warning: ["warn", "▲"]};

const isFinding = ({result}) => !["passed", "accepted"].includes(result);

const checkRow = one => [
  el("p", null, el("span", {class: "dim"}, `${[one.check, one.subject].filter(Boolean).join(" ")}: `), one.text),
  one.detail && el("pre", {tabindex: 0}, one.detail),
];

const findingRow = one => el("li", null,
  el("p", {class: "row"}, stateMark([...MARKS[one.result] ?? ["dim", "?"], one.result]),
    el("span", null, one.resource ? [resourceLink(one.resource), " on "] : "Fencing of ", nodeLink(one.node))),
  one.text && el("p", null, one.text), one.checks?.filter(isFinding).map(checkRow));

const countsOf = ({counts}) =>
  Object.entries(counts).filter(([, number]) => number).map(([result, number]) => `${number} ${result}`).join(", ") ||
  "nothing was tested";

/* Returns a function that draws the card. */
export function drillCard() {
  const pages = {stored: pager(PAGE_SIZE), report: pager(PAGE_SIZE)};
  const list = shown => el("ul", {class: "ops-findings"}, shown.map(findingRow));
  let run = {};

  async function start() {
    if (run.isRunning) return;
    run = {isRunning: true};
    run = await read("drill").then(report => ({report, at: now()}), error => ({error}));
    redraw();
  }

  const drawStored = drill => drill ? [
    el("p", null, `Results since ${clock(drill.at)}: ${countsOf(drill)}.`), pages.stored(drill.findings ?? [], list),
  ] : el("p", {class: "dim"}, "No results are available. A drill tests whether the standby nodes could take over.");

  const drawReport = ({report, at}) => [
    el("h3", null, `Details of the drill at ${clock(at)}`), el("p", null, `Result: ${countsOf(report)}.`),
    report.without_standby.length > 0 &&
      el("p", {class: "warn"}, `No other node can take over ${briefly(report.without_standby)}.`),
    pages.report([...report.tests, ...report.fencing].filter(isFinding), list),
  ];

  return () => card("Standby drill", el("div", {id: "drill", class: "stack"},
    drawStored(state.status.cluster.drill),
    may("new-resource") && el("div", {key: "run", class: "row"},
      button("Run a drill", start, {"aria-disabled": run.isRunning && "true"}),
      el("span", {class: "dim"}, run.isRunning ? "Running …" : "It shows the details, and starts or stops nothing.")),
    run.error && failure(run.error), run.report && drawReport(run)));
}
