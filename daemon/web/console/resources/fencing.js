/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fencing: the fence devices, self-fencing, what cannot be fenced, and recent fencing operations. */

import {may, unlessHidden} from "../core/access.js";
import {read} from "../core/api.js";
import {el} from "../core/dom.js";
import {brief, briefly, dateTime, sentence} from "../core/format.js";
import {groupBy} from "../core/lists.js";
import {query, state} from "../core/state.js";
import {configuredId, isFenceDevice, noteOf, stateOf, tallyOf} from "../core/status.js";
import {button, card, failure, heading, link, linkButton, nodeLink, pager, pathTo, resourceLink, stateMark,
        table} from "../core/widgets.js";
import {drawFailingFences, testFencing} from "./fence-test.js";

const RECENT_COUNT = 10;

function drawWarnings({fencing_enabled: isEnabled, faults = []}) {
  const byCause = new Map();
  for (const {node, fencing, devices} of faults) {
    const cause = fencing ? `cannot be fenced: ${fencing}` : devices && `can be fenced only by self-fencing: ${devices}`;
    if (cause) byCause.set(cause, [...byCause.get(cause) ?? [], node]);
  }
  return [
    isEnabled === false && el("p", {class: "card warn", key: "disabled"},
      "Fencing is disabled. A node that stops responding is assumed to be off, " +
      "so a resource might run twice and damage its data. Set fencing-enabled in the ", link("options", "options"), "."),
    byCause.size > 0 && el("ul", {class: "card list bad", key: "faults"},
      [...byCause].slice(0, RECENT_COUNT).map(([cause, nodes]) => el("li", null, `${briefly(nodes)} ${cause}`))),
  ];
}

function targetsOf(device) {
  if (!device) return el("span", {class: "dim"}, "unknown");
  if (!device.enabled) return el("span", {class: "warn"}, "no node: the device is disabled");
  if (device.dynamic) return "the nodes that the device reports";
  return briefly(device.targets) || el("span", {class: "bad"}, "no node: check its host list or map");
}

/* 'instances' are the entries of the status for one device; a cloned device has several. */
function deviceRow([id, instances], configured, mayTest) {
  const one = instances.find(instance => instance.failed) ?? instances[0];
  const tally = tallyOf({one: {}, below: instances.map(instance => ({one: instance, below: []}))});
  return {key: id, cells: [
    [resourceLink(id), el("div", {class: "dim help"}, one.agent.replace("stonith:", ""))],
    [stateMark(stateOf(one, tally)), el("div", {class: "dim help"}, noteOf(one))],
    targetsOf(configured?.find(device => device.id === id)),
    el("div", {class: "row"},
      mayTest && button("Test", () => testFencing(id), {"aria-label": `Test ${id}`}),
      may("resource", id) &&
        el("a", {class: "button", href: pathTo("resource", id, "edit"), "aria-label": `Edit ${id}`}, "Edit")),
  ]};
}

const drawAdvice = isSelfFencing => [
  el("p", null, unlessHidden("No fence device is configured.", "fence devices"), " ",
    isSelfFencing ? "The nodes rely on self-fencing."
    : "Before the cluster restarts the resources of a lost node elsewhere, it must be sure that the node is off. " +
      "While fencing is enabled and no node can be fenced, no resource starts."),
  !isSelfFencing && el("p", null, "If the nodes have a management controller (IPMI, iLO, iDRAC), a switched power outlet or a " +
    "hypervisor, add a fence device for it. Otherwise use self-fencing."),
];

function drawSelfFencing(leases) {
  if (!leases) {
    return el("p", null,
      "Off. With self-fencing, the watchdog of a node that has lost the cluster resets that node, so no fence " +
      "device is needed. Each node needs a watchdog, and two nodes also need a witness or a shared disk: see muster-fence(8). " +
      "Then set self-fencing in the ", link("options", "options"), ".");
  }
  const voters = [leases.witness, ...leases.disks ?? []].filter(one => one?.problem);
  return [
    el("p", {class: leases.fenceable < leases.online ? "warn" : null},
      `On. Of ${leases.online} online nodes, ${leases.armed} are armed and ${leases.fenceable} can be fenced by lease now.`),
    leases.failover_ms && el("p", null, `A lost node counts as fenced after ${brief(leases.failover_ms)} at the earliest.`),
    voters.map(one => el("p", {class: "warn"}, `${one.address ?? one.path}: ${one.problem}`)),
    state.status.nodes.filter(node => node.lease?.problem).slice(0, RECENT_COUNT).map(node =>
      el("p", {class: "warn"}, nodeLink(node.name), `: ${node.lease.problem}`)),
  ];
}

const drawRecent = rows => table("Recent fencing", ["Requested", "Node", "Action", "State", "Device", "Cause"],
  [...rows].sort((a, b) => (b.asked ?? "").localeCompare(a.asked ?? "")).slice(0, RECENT_COUNT).map(row => ({cells: [
    row.asked ? dateTime(row.asked) : "unknown", row.target ? nodeLink(row.target) : "a removed node", row.action,
    row.by_lease && row.action === "off" && row.state === "done" ? "done (power-off unconfirmed)" : row.state,
    row.by_lease ? "lease" : row.device, sentence(row.cause ?? "")]})));

export default () => {
  const page = pager();
  return () => {
    const {cluster, resources, fencing = []} = state.status;
    const devices = groupBy(resources.filter(isFenceDevice), one => configuredId(one.id));
    const configured = query("fence-devices", () => read("fence-devices"), {refresh: "revision"});
    const mayTest = may("fence-check");
    return [
      heading("Fencing",
        mayTest && (devices.size > 0 || cluster.self_fencing) && button("Test all", () => testFencing(null)),
        may("new-resource") && linkButton("Add fence device", "new-fence-device")),
      drawFailingFences(), drawWarnings(cluster),
      card("Fence devices", configured.error && failure(configured.error), !devices.size ? drawAdvice(cluster.self_fencing)
        : page([...devices], shown => table("Fence devices",
          ["Device", "State", "Can fence", el("span", {class: "unseen"}, "Actions")],
          shown.map(device => deviceRow(device, configured.value?.devices, mayTest))))),
      card("Self-fencing", drawSelfFencing(cluster.self_fencing)),
      fencing.length > 0 && card("Recent fencing", drawRecent(fencing)),
    ];
  };
};
