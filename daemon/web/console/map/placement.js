/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Placement: the nodes, and the resources that run on each.
 *
 * A large cluster is drawn as tiles, and only the nodes that matter to the selection or the search
 * as cards, so the number of elements does not grow with the number of resources. */

import {el} from "../core/dom.js";
import {count} from "../core/format.js";
import {isHealthy, isRemote, nodeState, noteOf} from "../core/status.js";
import {pager, stateMark} from "../core/widgets.js";
import {markOfOutcome} from "./failure.js";
import {NOWHERE, byTop, isDevice, kindOf, markOf} from "./scene.js";

const CARDS_MAX = 9;
const NEIGHBORS_MAX = 4;
const LEAVES_MAX = 16;
const TILES_MAX = 256;

const symbol = ([color, mark]) => el("span", {class: color, "aria-hidden": "true"}, mark);

/* The style sheet stretches this button over its parent, so its name is only that of the object. */
const picker = (view, wanted, description) =>
  el("button", {...view.selector(wanted), type: "button", class: "map-name", "aria-description": description},
    wanted.node ?? wanted.resource);

function drawLeaf(view, leaf, host) {
  const {id} = leaf.one;
  const mark = markOf(leaf);
  const outcome = view.outcomes.get(id);
  const note = [!["started", "stopped"].includes(mark[2]) && mark[2], leaf.one.blocked && "blocked",
                leaf.one.managed === false && "unmanaged", host === NOWHERE && leaf.one.target_role === "Stopped" && "disabled"];
  const effect = outcome && markOfOutcome(outcome);
  const tint = effect?.[0] ?? (leaf.one.failed && "bad");
  return el("div", {key: id, title: noteOf(leaf.one) || null, class: `map-chip ${tint ? `map-${tint}` : ""}`},
    symbol(mark), picker(view, {resource: id}, host ? `${mark[2]} on ${host}` : mark[2]),
    effect ? el("small", null, stateMark(effect))
           : el("small", {class: mark[0] === "bad" ? "bad" : "dim"}, note.filter(Boolean).join(", ")));
}

const drawLeaves = (view, leaves, host) => [...byTop(leaves)].map(([top, own]) => !top.below.length ? drawLeaf(view, top, host)
  : el("div", {class: "map-container", key: top.one.id},
    el("div", {class: "map-caption"}, picker(view, {resource: top.one.id}, kindOf(top)),
      el("small", {class: "dim"}, kindOf(top))),
    own.map(leaf => drawLeaf(view, leaf, host))));

/* What the user looks for, and what needs attention, is never among the omitted. */
function shorten(view, leaves) {
  if (leaves.length <= LEAVES_MAX) return leaves;
  const rank = leaf => view.selected.has(leaf) ? 0 : !isHealthy(leaf.one) ? 1 : view.outcomes.has(leaf.one.id) ? 2 : 3;
  const kept = new Set([...leaves].sort((a, b) => rank(a) - rank(b)).slice(0, LEAVES_MAX));
  return leaves.filter(leaf => kept.has(leaf));
}

const arrivalsOn = (view, host) => [...view.outcomes.values()].filter(one => one.to === host && one.from !== host);

function drawContent(view, host) {
  const all = view.scene.leaves.get(host) ?? [];
  const found = view.matches(host) ? all : all.filter(leaf => view.matches(leaf.one.id) || view.matches(leaf.top.one.id));
  const shown = shorten(view, found);
  const arrivals = arrivalsOn(view, host);
  const devices = shown.filter(isDevice);
  return [
    el("div", {class: "map-chips"}, drawLeaves(view, shown.filter(leaf => !isDevice(leaf)), host)),
    all.length === 0 && arrivals.length === 0 && el("p", {class: "dim help"}, "No resources"),
    all.length > shown.length && el("p", {class: "dim help"}, found.length > shown.length
      ? `${found.length - shown.length} more; search to find one`
      : `${count(all.length - found.length, "resource")} hidden by the search`),
    arrivals.length > 0 && el("div", {class: "map-chips"},
      arrivals.slice(0, LEAVES_MAX).map(one => el("p", {class: "map-chip map-arrival"},
        symbol(["", "+"]), el("span", {class: "map-name"}, one.rsc), el("small", null, "would run here"))),
      arrivals.length > LEAVES_MAX && el("p", {class: "dim help"}, `${arrivals.length - LEAVES_MAX} more would run here`)),
    devices.length > 0 && el("div", {class: "map-chips map-devices"},
      el("p", {class: "dim help"}, "Fence devices"), drawLeaves(view, devices, host)),
  ];
}

const stateOfNode = (view, node) => view.failing === node.name ? ["bad", "✗", "if it fails"] : nodeState(node);

const drawCard = (view, node) => el("div", {class: `map-node ${view.failing === node.name ? "map-failing" : ""}`, key: node.name,
                                           role: "group", "aria-label": `Node ${node.name}`, "data-node": node.name},
  el("div", {class: `map-head map-${stateOfNode(view, node)[0]}`},
    picker(view, {node: node.name}, `node, ${nodeState(node)[2]}`),
    el("small", {class: "dim"}, node.coordinator ? "coordinator" : isRemote(node) && node.kind),
    el("small", null, stateMark(stateOfNode(view, node)))),
  drawContent(view, node.name));

const failedOn = (view, node) => (view.scene.leaves.get(node.name) ?? []).filter(leaf => leaf.one.failed).length;

function drawTile(view, node, involved) {
  const leaves = view.scene.leaves.get(node.name) ?? [];
  const failed = failedOn(view, node);
  const mark = failed && node.online ? ["bad", "✗", `${failed} failed`] : stateOfNode(view, node);
  const title = `${mark[2]}, ${count(leaves.length, "resource")}`;
  return el("div", {
    key: node.name, title,
    class: `map-tile ${mark[0] === "good" ? "" : `map-${mark[0]}`} ${involved.has(node.name) ? "map-involved" : ""}`,
  }, symbol(mark), picker(view, {node: node.name}, title), el("small", {class: "dim"}, leaves.length));
}

/* The names of the nodes that the selection and its failure involve, the most important first. */
const involvedOf = view => new Set([view.selection.node, ...[...view.selected].flatMap(leaf => leaf.hosts),
                                    ...[...view.outcomes.values()].flatMap(one => [one.to, one.from])].filter(Boolean));

function drawLarge(view, page) {
  const {nodes, leaves} = view.scene;
  const involved = involvedOf(view);
  const found = !view.search ? nodes : nodes.filter(node => view.matches(node.name) ||
    leaves.get(node.name)?.some(leaf => view.matches(leaf.one.id) || view.matches(leaf.top.one.id)));
  const opened = view.search ? found : [...involved].map(name => nodes.find(node => node.name === name)).filter(Boolean);
  /* These come first, because not all tiles are visible at once. */
  const isTroubled = node => nodeState(node)[0] !== "good" || failedOn(view, node) > 0;
  return {
    cards: opened.slice(0, NEIGHBORS_MAX),
    tiles: [
      page([...found].sort((a, b) => isTroubled(b) - isTroubled(a)), shown =>
        el("div", {class: "map-tiles", role: "group", "aria-label": "All nodes"},
          shown.map(node => drawTile(view, node, involved)))),
      el("p", {class: "dim help"}, !found.length ? "No node or running resource matches the search."
        : opened.length > NEIGHBORS_MAX ? `${NEIGHBORS_MAX} of ${opened.length} relevant nodes are open below.`
        : `${count(found.length, "node")}, those with problems first. A tile shows its number of resources.`),
    ],
  };
}

/* Returns a function that draws the nodes for the 'view' of map.js. */
export function placement() {
  const page = pager(TILES_MAX);
  return view => {
    const {cards, tiles} = view.scene.nodes.length > CARDS_MAX ? drawLarge(view, page) : {cards: view.scene.nodes};
    return [tiles, el("div", {id: "placement", key: "cards", class: "map-nodes"},
      cards.map(node => drawCard(view, node)),
      view.scene.leaves.has(NOWHERE) &&
        el("div", {class: "map-node map-nowhere", key: " ", role: "group", "aria-label": "Not running"},
          el("p", {class: "map-head"}, el("strong", null, "Not running")), drawContent(view, NOWHERE)))];
  };
}
