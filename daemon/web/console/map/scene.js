/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Scene: the status, indexed for the map. Pure functions.
 *
 * An item is an entry of treeOf(); a leaf is an item that is one instance of a primitive. */

import {groupBy} from "../core/lists.js";
import {configuredId, isFenceDevice, stateOf, tallyOf, treeOf} from "../core/status.js";

export const NOWHERE = "";
const cache = new WeakMap();

export const leavesOf = item => item.below.length ? item.below.flatMap(leavesOf) : [item];

export const kindOf = ({one}) => one.promotable && one.kind === "clone" ? "promotable clone" : one.kind;

export const markOf = item => stateOf(item.one, tallyOf(item));

function append(map, key, value) {
  if (!map.has(key)) map.set(key, []);
  map.get(key).push(value);
}

/* The parts of a bundle are shown where their container runs. */
function index(scene, item, hosts) {
  const {one} = item;
  scene.items.set(one.id, item);
  item.below.forEach(child => index(scene, child, one.kind === "replica" ? one.nodes : hosts));
  if (item.below.length) return;
  item.hosts = one.nodes.length && hosts?.length ? hosts : one.nodes;
  /* A clone need not run on every node. */
  const isSpare = item.top.one.kind === "clone" && item.top.one.nodes.length > 0 && !one.failed;
  for (const host of item.hosts.length || isSpare ? item.hosts : [NOWHERE]) append(scene.leaves, host, item);
}

/* Returns {nodes, items, leaves}: 'items' by ID, and 'leaves' by the name of their node or NOWHERE. */
export function sceneOf(status) {
  if (cache.has(status)) return cache.get(status);
  const scene = {nodes: status.nodes.filter(node => node.kind !== "bundle"), items: new Map(), leaves: new Map()};
  treeOf(status.resources).forEach(top => index(scene, top, null));
  cache.set(status, scene);
  return scene;
}

/* Returns the items that a name stands for: a resource that is cloned has one for each instance. */
export const findItems = (scene, id) =>
  scene.items.has(id) ? [scene.items.get(id)] : [...scene.items.values()].filter(item => configuredId(item.one.id) === id);

export const isDevice = item => isFenceDevice(item.one);

/* Returns a Map from each top item to those of 'leaves' that belong to it. */
export const byTop = leaves => groupBy(leaves, leaf => leaf.top);
