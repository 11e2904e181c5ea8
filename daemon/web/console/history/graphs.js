/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Graphs: past load and the duration of failovers. Every graph has a table with its figures. */

import {ask} from "../core/api.js";
import {el} from "../core/dom.js";
import {Form} from "../core/form.js";
import {clock, dateTime, duration} from "../core/format.js";
import {hasWords} from "../core/lists.js";
import {query, state} from "../core/state.js";
import {localNodeOf} from "../core/status.js";
import {button, card, heading, loaded, nodeLink, pager, table} from "../core/widgets.js";
import {chart} from "./chart.js";
import {failoversQuery, isOver, titleOf} from "./failover.js";
import {drawNoFailovers, failoversTable} from "./failovers.js";

const REFRESH_MS = 20 * 1000;
const CHOSEN_MAX = 8; /* The limit of the request. */
const FAILOVERS_MAX = 30;
const PERIODS = [["60", "Last hour"], ["360", "Last 6 hours"], ["1440", "Last 24 hours"]];
const METRICS = {cpu: "CPU", memory: "Memory"};

const percent = value => value === null ? "unknown" : `${value} %`;

const timesOf = load => load.cpu_mean.map((_, i) => dateTime(Date.parse(load.start) + i * load.step_ms).slice(0, -3));

function linesOf(load, metric) {
  const lines = load.series.map((one, i) => ({label: one.node, data: one[`${metric}_mean`], color: `history-${i}`}));
  return load.series.length === load.nodes.length ? lines : [
    ...lines,
    {label: "Mean of all nodes", data: load[`${metric}_mean`], color: "ink"},
    {label: "Maximum", data: load[`${metric}_max`], color: "dim", isDashed: true},
  ];
}

function drawMetric(load, metric, view) {
  const times = timesOf(load);
  const peak = Math.max(...load[`${metric}_max`].filter(value => value !== null));
  const label = `${METRICS[metric]} usage since ${times[0]}: ${peak < 0 ? "unknown" : `at most ${percent(peak)}`}`;
  return el("div", {class: "stack"}, el("h3", null, METRICS[metric]), view.charts[metric](label,
    {series: linesOf(load, metric), ticks: times.map(time => time.slice(-5)), titles: times, max: 100, format: percent}));
}

function drawChoice(node, drawn, choose) {
  const isDrawn = drawn.includes(node);
  return button(isDrawn ? "Hide" : "Draw", () => {
    if (isDrawn) choose(drawn.filter(one => one !== node));
    else choose([...drawn, node].slice(-CHOSEN_MAX));
  }, {"aria-label": `${isDrawn ? "Hide" : "Draw"} ${node}`});
}

const COLUMNS = {cpu_mean: "CPU mean", cpu_max: "CPU maximum", memory_mean: "Memory mean", memory_max: "Memory maximum"};

function drawNodes(load, view) {
  const drawn = view.chosen ?? load.series.map(one => one.node);
  const typed = view.form.values.node ?? "";
  const nodes = load.nodes.filter(one => hasWords(one.node, typed)).sort((a, b) =>
    load.nodes.length > CHOSEN_MAX && b.cpu_mean - a.cpu_mean || a.node.localeCompare(b.node, "en", {numeric: true}));
  return [
    (load.nodes.length > CHOSEN_MAX || typed) && view.form.field("node", "Find a node",
      {type: "search", help: `The busiest nodes come first. You can draw up to ${CHOSEN_MAX} nodes.`}),
    view.nodesPage(nodes, page => table("Load by node", ["Node", ...Object.values(COLUMNS), "Graph"], page.map(one => ({
      key: one.node,
      cells: [nodeLink(one.node), ...Object.keys(COLUMNS).map(key => percent(one[key])),
              drawChoice(one.node, drawn, chosen => view.chosen = chosen)],
    })))),
  ];
}

function drawSamples(load, page) {
  const rows = timesOf(load).map((time, i) => ({cells: [time, ...Object.keys(COLUMNS).map(key => percent(load[key][i]))]}));
  return el("details", null, el("summary", null, "Load of all nodes as a table"),
    page(rows.reverse(), shown => table("Load by time", ["Time", ...Object.values(COLUMNS)], shown)));
}

const drawLoad = (load, view) => load.nodes.length === 0
  ? el("p", null, "No node that you may see has reported its load in this period. Reports arrive within a minute ",
    "after a node joins the cluster.")
  : [
    el("div", {class: "history-pair"}, Object.keys(METRICS).map(metric => drawMetric(load, metric, view))),
    el("p", {class: "dim help"}, `The graphs begin at ${timesOf(load)[0]}. `,
      `The record starts when musterd starts on ${localNodeOf(state.status)}, and has one sample per `,
      "minute for 24 hours. A gap means that a node did not report."),
    drawNodes(load, view), drawSamples(load, view.samplesPage),
  ];

/* Splits a failover at the end of its fencing and at its first start. */
function phasesOf({fence_done_after_ms, first_start_after_ms, settled_after_ms}) {
  const fenced = fence_done_after_ms ?? 0;
  const started = Math.max(fenced, first_start_after_ms ?? settled_after_ms);
  return [fenced, started - fenced, Math.max(0, settled_after_ms - started)];
}

function drawDurations(all, view) {
  const failovers = all.filter(isOver).slice(-FAILOVERS_MAX);
  const longest = duration(Math.max(...failovers.map(one => one.settled_after_ms)));
  const summary = failovers.length === 1 ? `The only completed failover took ${longest}.`
    : `The longest of the last ${failovers.length} failovers took ${longest}.`;
  const phases = [["Fencing", "warn"], ["Before the first start", "dim"], ["From the first start until idle", "good"]];
  if (all.length === 0) return drawNoFailovers();
  return failovers.length === 0 ? failoversTable(all.slice(-FAILOVERS_MAX)) : [
    el("p", null, summary),
    view.charts.durations(summary, {
      series: phases.map(([label, color], i) => ({label, color, data: failovers.map(one => phasesOf(one)[i])})),
      ticks: failovers.map(one => clock(one.lost)), titles: failovers.map(one => `${clock(one.lost)} ${titleOf(one)}`),
      hasBars: true, format: duration, formatAxis: ms => `${ms / 1000} s`,
    }),
    el("details", null, el("summary", null, "Failover times as a table"), failoversTable([...failovers].reverse())),
  ];
}

export default ({node}) => {
  const view = {form: new Form({minutes: PERIODS[0][0]}), chosen: node && [node], nodesPage: pager(10), samplesPage: pager(20),
                charts: {cpu: chart(), memory: chart(), durations: chart()}};
  let shown;
  return () => {
    const request = {minutes: Number(view.form.values.minutes), node: view.chosen ? view.chosen.join() : undefined};
    const {value, error} = query(`load ${JSON.stringify(request)}`, () => ask("load-history", request), {refresh: REFRESH_MS});
    /* The previous graphs stay until the next ones arrive, so that the focus is not lost. */
    shown = value ?? shown;
    return [
      heading("Graphs"),
      el("section", {id: "load", class: "card stack history-nowrap"},
        el("div", {class: "row apart"}, el("h2", null, "Load"), view.form.field("minutes", "Period", {choices: PERIODS})),
        loaded({value: shown, error}, load => drawLoad(load, view))),
      el("div", {id: "durations", class: "history-nowrap"},
        card("Failover times", loaded(failoversQuery(), all => drawDurations(all, view)))),
    ];
  };
};
