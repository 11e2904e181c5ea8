/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Preview: draws the output of a dry run, and how far the cluster has got with it.
 *
 * Invariant: "No resource is interrupted" is shown only for a complete plan that takes effect
 * at once, and no time is given for what waits for a fencing that is already due. */

import {el} from "./dom.js";
import {count, duration, sentence} from "./format.js";
import {healthOf} from "./health.js";
import {configuredId, isHealthy} from "./status.js";
import {difference, link, nodeLink, pager, stateMark, table} from "./widgets.js";

const KINDS = ["ends", "pauses", "migrates", "begins"]; /* The worst first. */
const NOTES_MAX = 5;
const HIDDEN_NAME = "...";

const lengthOf = one => (one.end_ms ?? one.begin_ms) - one.begin_ms;
const timeOf = one => `${one.measured ? "about" : "at most"} ${duration(lengthOf(one))}`;
const plansOf = answer => [answer?.plan, answer?.next_plan, ...answer?.later_plans ?? []].filter(Boolean);

const servicesOf = answer => [...answer?.services ?? answer?.plan?.services ?? []]
  .sort((a, b) => KINDS.indexOf(a.kind) - KINDS.indexOf(b.kind) || lengthOf(b) - lengthOf(a));

function effectOf(one) {
  if (one.waits_for_fencing && one.kind !== "ends") {
    return ["bad", "?", `unknown: waits for the fencing of ${one.waits_for_fencing}`];
  }
  return {
    ends: ["bad", "■", one.promotion ? "no instance stays promoted" : "stops and stays down"],
    pauses: ["warn", "◐", `${one.promotion ? "no promoted instance" : "down"} for ${timeOf(one)}`],
    migrates: ["good", "→", `none; live migration takes ${timeOf(one)}`],
    begins: ["good", "▲", `${one.promotion ? "promoted" : "up"} after ${timeOf(one)}`],
  }[one.kind];
}

const placeOf = ({from, to}) => from && to && from !== to ? `${from} → ${to}` : to ?? from;

/* The actions that matter to users, each after those that it waits for. */
function stepsOf({actions}) {
  const waiting = actions.map(action => action.after.length);
  const followers = actions.map(() => []);
  actions.forEach(action => action.after.forEach(id => followers[id].push(action)));
  const ordered = actions.filter(action => !action.after.length);
  for (const action of ordered) ordered.push(...followers[action.id].filter(next => --waiting[next.id] === 0));
  return ordered.filter(action => !action.routine);
}

/* Returns [color, sentence]. */
function verdictOf(answer, services, steps) {
  if (!answer.plan) return ["warn",
    "The effect on the cluster is unknown" + (answer.status_hidden ? ": your roles hide its state." : ".")];
  const [ends, pauses] = KINDS.map(kind => services.filter(one => one.kind === kind && !one.pending));
  const blocker = pauses.find(one => one.waits_for_fencing)?.waits_for_fencing;
  const stops = ends.filter(one => !one.promotion);
  const doubt = answer.partial ? " The preview is incomplete: further resources might be affected." : "";
  const atRisk = (answer.disruptions ?? []).filter(one => one.kind === "possible-fence");
  const hidden = (answer.disruptions ?? []).filter(one => one.kind === "stop" && one.resource === HIDDEN_NAME);
  const losses = [
    atRisk.length && `${count(atRisk.length, "node")} might be fenced.`,
    stops.length && `${count(stops.length, "resource")} will stop.`,
    hidden.length && `${count(hidden.length, "resource")} that your roles hide will be stopped or restarted.`,
    stops.length < ends.length && `${count(ends.length - stops.length, "resource")} will have no promoted instance.`,
    blocker && `${count(pauses.length, "resource")} will be interrupted, possibly until ${blocker} is fenced.`,
    pauses.length && !blocker &&
      `${count(pauses.length, "resource")} will be interrupted${pauses.length > 1 ? ", the longest" : ""} ` +
      `for ${timeOf(pauses[0])}.`,
  ].filter(Boolean);
  if (losses.length) return [ends.length ? "bad" : "warn", losses.join(" ") + doubt];
  if (answer.steps?.some(one => ["switch-data", "restart"].includes(one.step))) return ["warn",
    `The service will be restarted once.${doubt}`];
  if (doubt) return ["warn", `No downtime is known.${doubt}`];
  if (answer.deferred) return ["warn", sentence(answer.deferred)];
  if (answer.balance) return ["warn", sentence(answer.balance)];
  const isNewFencing = step => ["reboot", "off"].includes(step.task) && !answer.pending_fencing?.includes(step.node);
  if (steps.some(isNewFencing)) return ["warn", "A node will be fenced. All that runs on it will stop."];
  if (answer.pending_fencing || services.some(one => one.pending)) return ["warn",
    "A recovery is already pending. This change interrupts no further resource."];
  return ["good", answer.assumption ? `No resource is interrupted, if ${answer.assumption}.` : "No resource is interrupted."];
}

/* Returns [color, text] pairs. Standard error repeats the diagnostics, with their position. */
function notesOf({answer, remarks}) {
  const diagnostics = answer?.diagnostics ?? [];
  const colors = {error: "bad", warning: "warn", info: "dim"};
  const isNew = text => !diagnostics.some(one => text.includes(one.text));
  const warnings = [answer?.alarm, answer?.self_fencing && `self-fencing: ${answer.self_fencing}`,
                    ...plansOf(answer).flatMap(plan => plan.warnings).filter(isNew), ...remarks.filter(isNew)];
  return Object.entries(colors).flatMap(([severity, color]) => [
    ...severity === "warning" ? new Set(warnings.filter(Boolean)) : [],
    ...severity === "info" ? answer?.limits ?? [] : [],
    ...diagnostics.filter(one => one.severity === severity).map(one => one.text),
  ].map(text => [color, text]));
}

function tasksOf(steps) {
  const counts = new Map();
  steps.forEach(({task}) => counts.set(task, (counts.get(task) ?? 0) + 1));
  return [...counts].map(([task, number]) => `${number} ${task}`).join(", ");
}

const fold = (key, summary, content) => el("details", {key}, el("summary", null, summary), el("div", {class: "stack"}, content));
const section = (title, ...content) => el("section", {class: "change-section"}, el("h3", null, title), content);
const drawNotes = notes => el("ul", {class: "list"}, notes.map(([color, text]) => el("li", {class: color}, sentence(text))));

const drawSteps = steps => el("ol", {class: "change-steps"}, steps.map(step =>
  el("li", null, [step.task, step.resource, step.resource && step.node && "on", step.node].filter(Boolean).join(" "),
    step.cause && el("span", {class: "dim"}, `: ${step.cause}`))));

const drawServices = services => table("Downtime", ["Resource", "Expected downtime", "Node"], services.map(one =>
  ({cells: [one.service, el("span", {title: one.text}, stateMark(effectOf(one))), placeOf(one)]})));

const drawUnfenced = nodes => nodes.length > 0 && el("p", {class: "warn"}, "Waiting for the fencing of ",
  nodes.slice(0, NOTES_MAX).map((node, i) => [i > 0 && ", ", nodeLink(node)]),
  nodes.length > NOTES_MAX && ` and ${nodes.length - NOTES_MAX} more`,
  ". If it keeps failing, correct the ", link("fence device", "fencing"),
  ", or power the node off and choose “Confirm power-off” on its page.");

function stoppedSummaryOf(stopped, services) {
  const stopping = new Set(services.filter(one => one.kind === "ends" && !one.promotion).map(one => one.service));
  const already = stopped.filter(one => !stopping.has(one.resource)).length;
  return `${count(stopped.length, "resource")} will not be running afterwards` +
    (already ? ` (${already < stopped.length ? `${already} ` : ""}not running now either)` : "");
}

/* Returns a function that draws 'preview', the result of a dry run. A 'summary' stands for the
 * difference, which is then folded. */
export function previewOf(preview, summary) {
  const answer = preview.answer ?? {};
  const services = servicesOf(answer);
  const steps = plansOf(answer).flatMap(stepsOf);
  const stopped = plansOf(answer).at(-1)?.stopped ?? [];
  const notes = notesOf(preview);
  const [color, verdict] = verdictOf(answer, services, steps);
  /* What the cluster takes back by itself is a means, not the change. */
  const lines = `${answer.reverts ? "" : answer.difference ?? ""}${answer.state ?? ""}`.split("\n").filter(Boolean);
  const [own, pending] = [false, true].map(isPending => services.filter(one => Boolean(one.pending) === isPending));
  const [pageNotes, pageServices, pagePending, pageLines, pageSteps, pageStopped] =
    [20, 8, 8, 100, 20, 20].map(size => pager(size));
  /* Green above a warning would invite the user to skip it. */
  const shade = color === "good" && notes.some(([its]) => its !== "dim") ? "warn" : color;
  const tasks = `${count(steps.length, "action")}: ${tasksOf(steps)}`;
  const drawLines = () => pageLines(lines, shown => difference(shown.join("\n")));
  return ({hasVerdict, danger}) => [
    danger && el("p", {class: "change-verdict bad"}, danger),
    hasVerdict && !(danger && color === "good") && el("p", {class: `change-verdict ${shade}`}, verdict),
    answer.deferred && verdict !== sentence(answer.deferred) && el("p", {class: "warn"}, sentence(answer.deferred)),
    drawUnfenced(answer.pending_fencing ?? []),
    notes.length > 0 && drawNotes(notes.slice(0, NOTES_MAX)),
    notes.length > NOTES_MAX && fold("notes", count(notes.length - NOTES_MAX, "more message"),
      pageNotes(notes.slice(NOTES_MAX), drawNotes)),
    own.length > 0 && el("div", {class: "change-section"}, pageServices(own, drawServices),
      own.some(one => !one.measured && !one.waits_for_fencing) &&
        el("p", {class: "dim help"}, "“At most” assumes the timeout of an operation that has not been measured yet.")),
    pending.length > 0 && fold("pending", `${count(pending.length, "resource")} affected with or without this change`,
      pagePending(pending, drawServices)),
    summary && el("p", null, summary),
    lines.length > 0 && (summary ? fold("difference", "Difference", drawLines()) : section("Difference", drawLines())),
    steps.length > 0 && (danger ? section(tasks, pageSteps(steps, drawSteps))
                                : fold("steps", tasks, pageSteps(steps, drawSteps))),
    stopped.length > 0 && fold("stopped", stoppedSummaryOf(stopped, services),
      pageStopped(stopped, shown => el("ul", {class: "change-steps"}, shown.map(one =>
        el("li", null, one.resource, el("span", {class: "dim"}, `: ${one.reason}`)))))),
  ];
}

/* Returns the problem of a service that is not yet as planned, or null. */
function shortfallOf(service, instances) {
  const isOn = (one, node) => one.nodes.includes(node) && (!service.promotion || one.role === "Promoted");
  if (service.kind === "ends") return instances.some(one => isOn(one, service.from)) ? `still on ${service.from}` : null;
  if (instances.some(one => isOn(one, service.to) && isHealthy(one))) return null;
  const places = instances.flatMap(one => one.nodes);
  const elsewhere = places.length === 1 && places[0] !== service.to ? `, but on ${places[0]}` : "";
  return instances.find(one => one.reason)?.reason ??
    `not ${service.promotion ? "promoted" : "running"} on ${service.to}${elsewhere}`;
}

/* Returns a function that compares a status with the plan of 'preview'; null means unknown. */
export function progressOf(preview) {
  const services = servicesOf(preview.answer);
  const page = pager(8);
  return status => {
    if (!status) return el("p", {class: "change-verdict warn"}, "The state of the cluster is not known yet.");
    /* The instances of a clone can change their numbers. */
    const instances = new Map(services.map(one => [configuredId(one.service), []]));
    status.resources.forEach(one => instances.get(configuredId(one.id))?.push(one));
    const open = services.map(one => [one.service, shortfallOf(one, instances.get(configuredId(one.service)))])
      .filter(([, problem]) => problem);
    const {deferred} = preview.answer ?? {};
    const {problems} = healthOf({status});
    const [color, text] = !status.cluster.idle ? ["warn", "The cluster is still carrying out actions …"]
      : open.length ? ["bad",
        `The cluster is idle, but ${open.length} of ${count(services.length, "resource")} did not end up as planned.`]
      : [deferred ? "warn" : "good",
        `The cluster is idle.${services.length ? ` ${count(services.length, "resource")} ended up as planned.` : ""}`];
    return [
      deferred && el("p", {class: "change-verdict warn"}, sentence(deferred)),
      el("p", {class: `change-verdict ${color}`}, text),
      drawUnfenced(status.nodes.filter(node => node.unclean).map(node => node.name)),
      open.length > 0 && page(open, shown => el("ul", {class: "change-steps"}, shown.map(([id, problem]) =>
        el("li", null, link(id, "resource", configuredId(id)), `: ${problem}`)))),
      status.cluster.idle && problems.length > 0 &&
        el("p", null, `The cluster reports ${count(problems.length, "problem")}; see the `, link("overview"), "."),
    ];
  };
}
