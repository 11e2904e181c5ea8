/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Nodes: the list of all nodes, with their load. */

import {may} from "../core/access.js";
import {ask} from "../core/api.js";
import {el} from "../core/dom.js";
import {age, query, state} from "../core/state.js";
import {isRemote, nodeState} from "../core/status.js";
import {failure, heading, nodeLink, pager, stateMark} from "../core/widgets.js";
import {roleOf} from "../overview/nodes.js";
import {releaseControl} from "./control.js";
import {filteredTable} from "./filter.js";
import {drawUpdate} from "./update.js";

const LOAD_INTERVAL_MS = 5000;

/* A change of load causes no event, and is not recorded. */
export const loadQuery = () => state.past ? {} : query("node load", () => ask("load"), {refresh: LOAD_INTERVAL_MS});

/* The last report of a node that has gone offline is no longer true. */
export function loadOf(node) {
  const {value, error} = loadQuery();
  return node.online && !error ? value?.nodes.find(one => one.node === node.name) : undefined;
}

const areKnown = (...numbers) => numbers.every(Number.isFinite);
const tenths = number => Math.round(number * 10) / 10;

export const cpuOf = ({cpu_used_milli: used, cpu_capacity_milli: total} = {}) =>
  areKnown(used, total) ? `${tenths(used / 1000)} of ${tenths(total / 1000)} cores` : "unknown";

export const memoryOf = ({memory_available_mib: available, memory_total_mib: total} = {}) =>
  areKnown(available, total) ? `${tenths((total - available) / 1024)} of ${tenths(total / 1024)} GiB` : "unknown";

const FILTERS = {
  "All": () => true,
  "Online": node => node.online,
  "Offline or unclean": node => !node.online || node.unclean,
  "In standby or maintenance": node => node.standby || node.maintenance,
  "Members": node => !isRemote(node),
  "Remote, guest and bundle nodes": isRemote,
};

const unbroken = text => el("span", {class: "state"}, text);

const nodeRow = node => ({key: node.name, cells: [
  nodeLink(node.name), stateMark(nodeState(node)), node.resources, unbroken(cpuOf(loadOf(node))),
  unbroken(memoryOf(loadOf(node))), unbroken(age(node.since)), [roleOf(node), node.reason].filter(text => text).join("; "),
]});

export default () => {
  const drawTable = filteredTable({
    noun: "node", columns: ["Node", "State", "Resources", "CPU", "Memory", "Since", "Note"], filters: FILTERS,
    textOf: node => `${node.name} ${node.state} ${roleOf(node)}`, rowOf: nodeRow,
  });
  const updatePage = pager();
  return () => {
    const {error} = loadQuery();
    return [
      heading("Nodes", releaseControl()),
      error && !state.trouble && failure(new Error(`cannot get the load: ${error.message}`)),
      drawTable(state.status.nodes),
      may("read-all") && drawUpdate(updatePage),
    ];
  };
};
