/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Problems: the problems of the status, the worst first, each with its remedy. */

import {may} from "../core/access.js";
import {el} from "../core/dom.js";
import {briefly, sentence} from "../core/format.js";
import {problemsOf, WHATS_MAX} from "../core/health.js";
import {age, now, state} from "../core/state.js";
import {configuredId, isBeingFenced} from "../core/status.js";
import {linkButton, nodeLink, pager, pathTo, resourceLink} from "../core/widgets.js";
import {action, confirmOffControl} from "../operations/control.js";

const COLORS = {error: "bad", warning: "warn"};
const PAGE_SIZE = 8;

function subject(name) {
  const {nodes, resources} = state.status;
  if (resources.some(one => one.id === name || configuredId(one.id) === name)) return resourceLink(name);
  return nodes.some(node => node.name === name) ? nodeLink(name) : el("strong", null, name);
}

/* For the subjects that are neither a node nor a resource: the view in which to go on. */
const VIEWS = new Map([
  ["fencing", ["Open fencing", "fencing"]], ["self-fencing", ["Open fencing", "fencing"]],
  ["jobs", ["Open jobs", "jobs"]], ["configuration", ["Open the editor", "editor"]],
  ["drill", ["Open the findings", "checks"]], ["drill warning", ["Open the findings", "checks"]],
]);

function drawRemedy({what, whats, remedy, clear}) {
  if (remedy === "clearstate" && [...whats].every(name => isBeingFenced(state.status, name, now()))) return null;
  const failed = remedy === "cleanup" ? [...new Set([...whats].map(configuredId))] : [];
  const cleanups = failed.filter(id => may("cleanup", id)).slice(0, WHATS_MAX).map(resource =>
    action(`Clean up ${resource}`, `Clean up ${resource}`, {do: "cleanup", resource}));
  const lost = remedy === "clearstate" ? [...whats].filter(name => may("fence", name)).slice(0, WHATS_MAX) : [];
  const controls = [...cleanups, ...lost.map(name => confirmOffControl(name, `Confirm power-off of ${name}`))];
  const other = remedy === "add-fence-device" ? may("new-resource") && linkButton("Add fence device", "new-fence-device")
    : !remedy && VIEWS.has(what) && linkButton(...VIEWS.get(what));
  const log = failed.length === 1 && !location.hash.startsWith(`${pathTo("resource")}/`) &&
    linkButton("Show the cause", "resource", failed[0]);
  return [clear && !controls.length && el("p", null, "Clear with ", el("code", null, clear)),
          (controls.length > 0 || other || log) && el("div", {class: "row"}, log, controls, other)];
}

const problemCard = one => el("li", {class: `card ${COLORS[one.severity] || "dim"}`, key: one.key},
  el("div", {class: "row apart"},
    el("p", {class: "row"}, [...one.whats].slice(0, WHATS_MAX).map(subject),
      one.whats.size > WHATS_MAX && ` and ${one.whats.size - WHATS_MAX} more`,
      one.on.size > 0 && ` on ${briefly([...one.on])}`),
    one.since && el("span", {class: "dim"}, `for ${age(one.since)}`)),
  el("p", null, sentence(one.text)),
  one.next && el("p", null, `Next: ${one.next}`),
  !state.past && drawRemedy(one));

/* Returns a function that draws some of the status's problems, or nothing if there are none. */
export function problemList() {
  const page = pager(PAGE_SIZE);
  return all => {
    const problems = problemsOf(all);
    return problems.length > 0 && el("section", {class: "stack", "aria-label": "Problems"},
      page(problems, shown => el("ul", {id: "problems"}, shown.map(problemCard))));
  };
}
