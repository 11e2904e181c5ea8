/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Health: the summary of the cluster that every view shows. Pure functions. */

import {clock, count} from "./format.js";
import {localNodeOf, verdictOf} from "./status.js";

const HEALTH = {
  healthy: ["good", "●", "Healthy"],
  risky: ["warn", "●", "Healthy but at risk"],
  degraded: ["warn", "▲", "Degraded"],
  outage: ["bad", "✖", "Outage"],
  unknown: ["bad", "?", "Status unknown"],
};
export const WHATS_MAX = 4;

/* Before a cold start Corosync might well have quorum. */
function quorumOf(cluster) {
  if (typeof cluster.waiting_for !== "string") return cluster.quorate ? "quorate" : "no quorum";
  return cluster.waiting_for ? `waiting for ${cluster.waiting_for}` : "waiting to start";
}

function selfFencingOf({online, armed, unknown, fenceable, failover_ms, outage_ms, witness, disks,
                        remote_online, remote_armed, remote_failover_ms}) {
  const seconds = ms => `${Math.round(ms / 100) / 10} s`;
  const word = ({granting}) => granting === null ? "unknown" : granting ? "ok" : "missing";
  const caveat = fenceable < armed ? ` but ${fenceable} fenceable` : "";
  return "self-fencing: " + [
    online > 0 && unknown === online ? "arming unknown" : `${armed} of ${online} armed${caveat}`,
    failover_ms && `failover ${seconds(failover_ms)}`, outage_ms && `survives a ${seconds(outage_ms)} outage`,
    witness && `witness ${word(witness)}`,
    disks.length > 0 && (disks[0].granting === null ? "disks unknown"
      : `${disks.filter(disk => disk.granting).length} of ${disks.length} disks ok`),
    remote_online && `${remote_armed} of ${remote_online} remote nodes armed`,
    remote_failover_ms && `their failover ${seconds(remote_failover_ms)}`,
  ].filter(text => text).join(", ");
}

/* Merges problems that have the same text, and sorts them by severity. */
export function problemsOf(all) {
  const found = new Map();
  for (const one of all.filter(each => each.what !== "resilience")) {
    const key = `${one.severity} ${one.text}`;
    const same = found.get(key) || {...one, key, whats: new Set(), on: new Set()};
    same.whats.add(one.what);
    if (one.node) same.on.add(one.node);
    found.set(key, same);
  }
  const rank = one => ["error", "warning"].indexOf(one.severity) + 1 || 3;
  return [...found.values()].sort((a, b) => rank(a) - rank(b));
}

/* Returns why the status might not be that of the cluster, or null. No change starts meanwhile. */
export function doubtOf({status, trouble}) {
  if (trouble || !status || status.cluster.quorate) return trouble;
  return typeof status.cluster.waiting_for === "string"
    ? `The cluster has not started on ${localNodeOf(status)}: it is ${quorumOf(status.cluster)}`
    : `There is no quorum on ${localNodeOf(status)}; the other nodes might run the cluster without it`;
}

/* Returns {color, mark, words, details, problems}. */
export function healthOf({status, trouble}) {
  const cluster = status ? status.cluster : {};
  const isAtRisk = status?.health === "healthy" && cluster.tolerates === 0 && status.nodes.length > 1;
  const isUnknown = trouble || !status || typeof cluster.waiting_for === "string" ||
    (!cluster.quorate && status.health === "healthy");
  const [color, mark, words] = HEALTH[isUnknown ? "unknown" : isAtRisk ? "risky" : status.health] || HEALTH.unknown;
  const up = status ? status.nodes.filter(node => node.online).length : 0;
  const problems = status ? problemsOf(status.problems).filter(one => one.severity !== "notice") : [];
  const details = !status ? "" : trouble ? `Showing the status as of ${clock(status.now)}.` : [
    cluster.remote_fencing_paused && "fencing paused",
    `${up} of ${count(status.nodes.length, "node")} up`, quorumOf(cluster),
    status.down?.length > 0 && `down: ${status.down.slice(0, WHATS_MAX).join(", ")}${status.down.length > WHATS_MAX ? " …" : ""}`,
    cluster.fencing_enabled === false && "fencing disabled",
    cluster.maintenance && "in maintenance", problems.length > 0 && count(problems.length, "problem"),
    cluster.quorum_device && `quorum device ${cluster.quorum_device.voting ? "voting" : "not voting"}`,
    cluster.self_fencing && selfFencingOf(cluster.self_fencing),
    verdictOf(cluster)].filter(text => text).join(" · ");
  return {color, mark, words, details, problems};
}
