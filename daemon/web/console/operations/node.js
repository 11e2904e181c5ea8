/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Node: the state of one node, what runs on it, and its actions. */

import {may, unlessHidden} from "../core/access.js";
import {configuration} from "../core/configuration.js";
import {el} from "../core/dom.js";
import {dateTime} from "../core/format.js";
import {age, now, state} from "../core/state.js";
import {flatten, isRemote, isBeingFenced, nodeState, treeOf} from "../core/status.js";
import {card, facts, heading, link, loaded, pager, resourceLink, stateMark, table} from "../core/widgets.js";
import {roleOf} from "../overview/nodes.js";
import {problemList} from "../overview/problems.js";
import {action, confirmOffControl, control, orReadOnly, releaseControl, startMaintenance} from "./control.js";
import {cpuOf, loadOf, memoryOf} from "./nodes.js";
import {overrideList} from "./overrides.js";
import {COLUMNS, resourceRow} from "./resources.js";

const ATTRIBUTES_PAGE_SIZE = 20;

function fencingControls({name, unclean, fencing_paused: isPaused}) {
  const isLocal = name === state.status.cluster.local;
  return [
    control("Fence", ({warn}) => warn(`Fence ${name}`, {do: "fence", node: name}, name,
      `Node "${name}" is powered off or rebooted at once, without stopping its resources.` +
      (isLocal ? " This node serves the console; you will have to continue on another node." : "")), {class: "danger"}),
    unclean && !isLocal && !isBeingFenced(state.status, name, now()) && confirmOffControl(name),
    isPaused && releaseControl(),
  ];
}

function drawControls(node) {
  const {name} = node;
  const timed = (label, title, verb, text) => control(label, ({askEnd}) => askEnd(title, {do: verb, node: name}, {text}));
  return orReadOnly("node", [
    may("standby", name) && [
      node.standby ? action("Bring online", `Bring ${name} online`, {do: "online", node: name}) : [
        timed("Put in standby", `Put ${name} in standby`, "standby", "A node in standby runs no resources, but keeps its vote."),
        node.online && timed("Drain", `Drain ${name}`, "drain",
          "Puts the node in standby, waits until its resources have moved, and reports those that could not move."),
      ],
    ],
    may("node-maintenance", name) && [!node.maintenance && startMaintenance(name, {node: name})],
    may("fence", name) && fencingControls(node),
  ]);
}

function fencingOf(name) {
  const last = state.status.fencing.filter(one => one.target === name).reduce((a, b) => a?.asked > b.asked ? a : b, null);
  return last && [`${last.action} ${last.state}`, last.device && `device ${last.device}`, last.waiting_for,
                  last.asked && `requested ${dateTime(last.asked)}`].filter(text => text).join(", ");
}

function drawState(node) {
  const related = (text, path) => el("a", {href: `#/${path}?node=${encodeURIComponent(node.name)}`}, text);
  return el("section", {id: "state", class: "card stack", "aria-label": "State"},
    facts([
      ["State", [stateMark(nodeState(node)), node.reason && `: ${node.reason}`]],
      ["Since", node.since && `${dateTime(node.since)} (${age(node.since)} ${state.past ? "earlier" : "ago"})`],
      ["Role", roleOf(node) || "member"],
      ["Address", state.status.cluster.votes?.nodes.find(one => one.name === node.name)?.addresses?.join(", ")],
      ["Runs in", node.container && resourceLink(node.container)],
      ["Connection", node.connection_failure], ["Version", node.version],
      ["Self-fencing", node.lease ? [node.lease.state, node.lease.problem && `: ${node.lease.problem}`] : node.armed && "armed"],
      ["Last fencing", fencingOf(node.name)],
    ]),
    el("div", {class: "row"}, drawControls(node)),
    el("p", {class: "row ops-links"}, related("What if it fails?", "map"), related("Events", "events")));
}

function drawLoad(node) {
  const load = loadOf(node);
  const waiting = percent => Number.isFinite(percent) ? `${percent} %` : "unknown";
  return card("Load", !load
    ? el("p", {class: "dim"}, isRemote(node) ? "Only members report their load." : "No current report.")
    : facts([["CPU", cpuOf(load)], ["Memory", memoryOf(load)], ["CPU pressure", waiting(load.pressure_cpu)],
             ["Memory pressure", waiting(load.pressure_memory)], ["I/O pressure", waiting(load.pressure_io)]]));
}

/* The status has only the transient attributes. */
function drawAttributes(node, page) {
  const row = (name, value, kind) => [name, [value, el("span", {class: "dim"}, ` (${kind})`)]];
  const configured = state.past ? {value: null} : configuration();
  const entry = [...configured.value?.root.querySelectorAll("nodes > node") ?? []]
    .find(one => one.getAttribute("uname") === node.name);
  const rows = [
    ...[...entry?.querySelectorAll("nvpair") ?? []].map(pair => row(pair.getAttribute("name"), pair.getAttribute("value"),
      (pair.parentNode.tagName === "utilization" ? "capacity" : "permanent") +
      (pair.parentNode.querySelector("rule") ? ", under a rule" : ""))),
    ...Object.entries(node.attributes ?? {}).map(([name, value]) => row(name, value, "transient")),
  ];
  return card(state.past ? "Transient attributes" : "Attributes", rows.length > 0 && page(rows, facts),
    loaded(configured, () => !rows.length && el("p", {class: "dim"}, "No attributes are set.")));
}

export default ({name}) => {
  const drawProblems = problemList();
  const drawOverrides = overrideList();
  const page = pager();
  const attributesPage = pager(ATTRIBUTES_PAGE_SIZE);
  return () => {
    const {nodes, overrides, problems, resources} = state.status;
    const node = nodes.find(one => one.name === name);
    if (!node) {
      return [heading(name), el("p", {class: "card"}, `Node "${name}" not found. `,
        state.past ? "It did not exist at that time. " : "It was removed, or you may not see it. ",
        link("Show all nodes", "nodes"))];
    }
    const items = treeOf(resources).flatMap(flatten).filter(({one}) => one.kind === "primitive" && one.nodes.includes(name));
    return [
      heading(name),
      drawProblems(problems.filter(one => one.node === name || one.what === name)),
      el("div", {class: "columns"},
        el("div", {class: "stack ops-table"},
          drawState(node), drawOverrides(overrides.filter(one => one.node === name)),
          card("Resources", items.length
            ? page(items, shown => table("Resources on this node", COLUMNS, shown.map(item => resourceRow(item, false))))
            : el("p", {class: "dim"},
              node.unclean ? "Unknown until the node is fenced."
                : unlessHidden("No resources are running on this node.", "resources")))),
        el("div", {class: "stack"}, !state.past && drawLoad(node), drawAttributes(node, attributesPage))),
    ];
  };
};
