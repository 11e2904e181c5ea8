/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Status: reads the response to "status" as "muster status" does. Pure functions. */

const PENDING = {
  start: "starting", stop: "stopping", promote: "promoting", demote: "demoting",
  monitor: "monitoring", migrate_to: "migrating", migrate_from: "migrating",
};

export const isHealthy = one =>
  one.state !== "unknown" && !one.reason && !one.pending && !one.failed && !one.blocked && one.managed !== false &&
  one.replication?.healthy !== false;

export const isRemote = node => Boolean(node.kind) && node.kind !== "member";

export function treeOf(resources) {
  const known = new Map();
  const tops = [];
  for (const one of resources) {
    const parent = known.get(one.parent);
    const item = {one, below: [], top: null};
    item.top = parent ? parent.top : item;
    (parent ? parent.below : tops).push(item);
    known.set(one.id, item);
  }
  return tops;
}

export function tallyOf(item, tally = {count: 0, active: 0, promoted: 0, healthy: 0, nodes: new Set(),
                                promotedNodes: new Set(), since: item.one.since_inexact ? "" : item.one.since ?? ""}) {
  const one = item.one;
  if (item.below.length) {
    item.below.forEach(child => tallyOf(child, tally));
    if (one.kind === "bundle" || one.kind === "replica") tally.nodes = new Set(one.nodes);
    return tally;
  }
  tally.count++;
  const isKnown = one.state !== "unknown";
  tally.active += isKnown && one.serving !== false && one.nodes.length > 0;
  if (isKnown && one.role === "Promoted") {
    tally.promoted++;
    if (one.replication?.state === "blocked") tally.isBlocked = true;
    one.nodes.forEach(node => tally.promotedNodes.add(node));
  }
  tally.healthy += isHealthy(one);
  one.nodes.forEach(node => tally.nodes.add(node));
  return tally;
}

export const placesOf = tally => [...tally.nodes].map(node =>
  tally.nodes.size > 1 && tally.promotedNodes.has(node) ? `${node} (promoted)` : node);

export function stateOf(one, tally) {
  if (one.state === "unknown") return ["bad", "?", "unknown"];
  if (one.pending) return ["warn", "◌", PENDING[one.pending] || one.pending];
  if (one.failed) return ["bad", "✗", "failed"];
  if (tally.isBlocked) return ["bad", "✗", "writes blocked"];
  if (tally.promoted) return ["good", "◉", "promoted"];
  if (!tally.active && tally.nodes.size) return ["warn", "◌", "not serving"];
  if (!tally.active) return ["warn", "○", "stopped"];
  return [tally.healthy < tally.count ? "warn" : "good", "●",
          tally.active < tally.count ? "partly started" : "started"];
}

export function noteOf(one) {
  /* A group, clone or bundle has the reason of one of its parts. */
  const part = one.nodes.length > 0 && {group: "member", clone: "instance", bundle: "replica"}[one.kind];
  const reason = one.reason && part ? `for at least one ${part}, ${one.reason}` : one.reason;
  return [one.blocked ? "blocked" : one.managed === false && "unmanaged", reason, one.replication?.text]
    .filter(text => text).join(", ");
}

export function nodeState(node) {
  if (node.unclean) return ["bad", "✗", "unclean"];
  if (!node.online) return ["bad", "○", node.state];
  if (node.standby) return ["warn", "●", "standby"];
  return node.maintenance ? ["warn", "●", "maintenance"] : ["good", "●", node.state];
}

/* An older daemon has only 'survives'. */
export const verdictOf = cluster => "verdict" in cluster ? cluster.verdict : cluster.survives;

export const isFenceDevice = resource => Boolean(resource.agent?.startsWith("stonith:"));

/* The ID in the configuration of an instance such as "db:1". */
export const configuredId = id => id.replace(/:\d+$/, "");

/* An item of the tree and everything below it. */
export const flatten = item => [item, ...item.below.flatMap(flatten)];

/* Whether an item is a fence device, or a group or clone of fence devices. */
export const isFencing = item => item.below.length ? item.below.every(isFencing) : isFenceDevice(item.one);

/* The node that serves the console, for a sentence. */
export const localNodeOf = status => status?.cluster.local ? `node "${status.cluster.local}"` : "this node";

const FENCING_MS = 60 * 1000;

/* Whether the fencing of a node proceeds normally. One that waits for a lease can stall without failing. */
export const isBeingFenced = ({fencing = []}, name, nowMs) => fencing.some(one =>
  one.target === name && one.state === "running" && !one.reason && nowMs - Date.parse(one.asked) < FENCING_MS);

/* The fencing operations that are pending and have failed at least once. */
export const failingFences = ({fencing = []}) => fencing.filter(one => !one.ended && one.reason);
