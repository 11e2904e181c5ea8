/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Overview: the state of the cluster at a glance, problems first.
 *
 * This is the first view. It is drawn from the status alone, with a bounded number of elements;
 * the history and the modules for changes are loaded later. */

import {may, unlessHidden} from "../core/access.js";
import {call} from "../core/api.js";
import {el} from "../core/dom.js";
import {clock} from "../core/format.js";
import {doubtOf, healthOf} from "../core/health.js";
import {query, state} from "../core/state.js";
import {isFencing, treeOf, verdictOf} from "../core/status.js";
import {card, link, loaded, pager, viewTitle} from "../core/widgets.js";
import {releaseControl, startMaintenance} from "../operations/control.js";
import {overrideList} from "../operations/overrides.js";
import {folds} from "./fold.js";
import {drawNodes} from "./nodes.js";
import {problemList} from "./problems.js";
import {drawTree} from "./tree.js";

const UPDATE_PAGE_SIZE = 10;
const EVENTS_MAX = 12;
const EVENT_KINDS = ["configuration", "node", "fencing", "quorum", "alert"];

const linkedCard = (title, more, ...children) => el("section", {class: "card stack"},
  el("div", {class: "row apart"}, el("h2", null, title), more), children);

function drawHealth() {
  const {color, mark, words, details} = healthOf(state);
  return el("section", {id: "health", class: `card ${color}`, "aria-label": "Health"},
    el("span", {class: "mark", "aria-hidden": "true"}, mark),
    el("div", null, viewTitle(words), el("p", null, details)),
    el("div", {class: "row"}, releaseControl(),
      !state.status.cluster.maintenance && may("maintenance") && startMaintenance("the cluster", {})));
}

function drawFirstSteps(hasFencing) {
  const step = (title, text) => el("li", null, el("strong", null, title), el("p", {class: "dim"}, text));
  const offer = (text, path) => may("new-resource") ? link(text, path) : text;
  return card("First steps", el("ol", {class: "list ops-steps"},
    step(hasFencing ? "Fencing is configured" : offer("Add a fence device", "new-fence-device"),
      "The cluster recovers the resources of a lost node only after it has fenced that node."),
    step(offer("Add a resource", "new-resource"),
      ["A resource is a service, an IP address or a file system that the cluster keeps running. ",
       may("new-resource") && ["You can also ", link("protect a systemd service", "protect"), ", or start from a ",
                               link("template", "templates"), "."]]),
    step(link("Run the checks", "checks"), "They find problems that would affect the next failover.")),
  state.permissions && !may("new-resource") &&
    el("p", null, "You may not add resources, and ACLs might hide some from you; ask an administrator."));
}

/* A probe that finds a resource running is not "ok" either. */
const isFailure = ({operation}) => operation && !operation.ok && (operation.task !== "monitor" || operation.interval > 0);

function drawEvents({notes}) {
  const shown = notes.filter(({kind, operation}) => EVENT_KINDS.includes(kind) ||
    (kind === "result" && operation && (!operation.interval || !operation.ok))).slice(-EVENTS_MAX).reverse();
  if (!shown.length) {
    return el("p", {class: "dim"}, notes.length ? `The newest ${notes.length} events are routine.` : "No events are recorded.");
  }
  return el("ol", {id: "log"}, shown.map(note =>
    el("li", {key: note.id}, el("time", {class: "dim", datetime: note.at}, clock(note.at)),
      el("span", {class: isFailure(note) && "bad"}, note.text))));
}

function drawNewestFailover({failovers}) {
  if (!failovers.length) return el("p", {class: "dim"}, "No failovers are recorded on this node.");
  const newest = failovers.reduce((a, b) => a.lost_ms > b.lost_ms ? a : b);
  return loaded(query("failover module", () => import("../history/failover.js"), {refresh: "never"}),
    ({drawFailover}) => drawFailover(newest));
}

function drawTolerance() {
  const verdict = !doubtOf(state) && verdictOf(state.status.cluster);
  return linkedCard("Failure tolerance", link("Details", "checks"),
    el("p", {id: "survives"}, verdict ? `The cluster ${verdict}.` : state.past ? "Unknown." : "Unknown at the moment."));
}

const drawUnfinishedUpdate = page => !state.past && may("read-all") && state.status.problems.some(one => one.what === "update") &&
  query("update module", () => import("../operations/update.js"), {refresh: "never"}).value?.drawUpdate(page);

export default () => {
  const fold = folds();
  const drawProblems = problemList();
  const drawOverrides = overrideList();
  const updatePage = pager(UPDATE_PAGE_SIZE);
  return () => {
    const {cluster, overrides, problems, resources} = state.status;
    const tops = treeOf(resources);
    const devices = tops.filter(isFencing);
    const services = tops.filter(item => !isFencing(item));
    const history = !state.past && query("recent history", () => call("/api/history"), {pauseMs: 1000});
    return [
      drawHealth(), drawProblems(problems), drawUnfinishedUpdate(updatePage), drawNodes(fold),
      el("div", {class: "columns"},
        el("div", {class: "stack"},
          !services.length && !state.past && !doubtOf(state) && drawFirstSteps(devices.length > 0 || cluster.self_fencing),
          services.length > 0 && linkedCard("Resources", link("All resources", "resources"),
            el("div", {id: "services"}, drawTree(services, fold, "#/resources"))),
          linkedCard("Fence devices", link("All fence devices", "fencing"),
            el("div", {id: "devices"}, devices.length ? drawTree(devices, fold, "#/fencing")
              : el("p", {class: "dim"}, cluster.self_fencing ? "None; the nodes use self-fencing."
                : unlessHidden("None is configured.", "fence devices")))),
          drawOverrides(overrides)),
        el("div", {class: "stack"},
          drawTolerance(),
          history && linkedCard("Latest failover", link("All failovers", "failovers"),
            el("div", {id: "failovers"}, loaded(history, drawNewestFailover))),
          history && linkedCard("Recent events", link("All events", "events"), loaded(history, drawEvents)))),
    ];
  };
};
