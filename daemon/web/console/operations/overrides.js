/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Overrides: the temporary changes that are in effect, each with a button that ends it. */

import {may} from "../core/access.js";
import {el} from "../core/dom.js";
import {clock, span} from "../core/format.js";
import {now, state} from "../core/state.js";
import {card, link, nodeLink, pager, resourceLink} from "../core/widgets.js";
import {action} from "./control.js";

const PAGE_SIZE = 10;
const BANNER_MAX = 3;

/* For each kind: its description, the label of its button, and the action that ends it. */
const kindOf = ({kind, resource, node}) => ({
  move: [`is pinned to ${node || "some nodes"}`, "Unpin", {do: "clear", resource, node}],
  ban: [`is banned from ${node || "some nodes"}`, "Remove ban", {do: "clear", resource, node}],
  maintenance: ["is in maintenance", "End maintenance", {do: "maintenance-stop", resource, node}],
  standby: ["is in standby", "Bring online", {do: "online", node}],
  stopped: ["is kept stopped", "Start", {do: "start", resource}],
  restart: ["is being restarted", "Start", {do: "start", resource}],
  drill: ["is in a live drill"],
  unmanaged: ["is unmanaged", "Manage", {do: "manage", resource}],
  "stop-all": ["keeps all resources stopped", "Start all resources", {do: "stop-all-end"}],
})[kind] ?? [`has the override ${kind}`];

function mayEnd({kind, resource, node}) {
  if (kind === "maintenance") {
    return resource ? may("resource-maintenance", resource) : node ? may("node-maintenance", node) : may("maintenance");
  }
  const what = {move: "move", ban: "move", standby: "standby", stopped: "start", restart: "start", unmanaged: "resource"}[kind];
  return what ? may(what, resource || node) : may("options");
}

function endOf({until, ends, once}) {
  if (!until) return ends ? `; this ends ${ends}` : once ? " until that is complete" : ", with no expiry";
  const leftMs = Date.parse(until) - now();
  if (leftMs <= 0) return `; this expired at ${clock(until)}`;
  return ` until ${once ? "that is complete, at the latest " : ""}${clock(until)} (${span(leftMs)} left)`;
}

function overrideRow(one) {
  const [text, label, request] = kindOf(one);
  /* A resource's override with its own end guards a data transfer, which the button would break. */
  const isOffered = request && mayEnd(one) && !(one.resource && one.ends);
  return el("li", {key: `${one.kind} ${one.id} ${one.node}`, class: "ops-override"},
    el("div", null,
      el("p", null,
        one.resource ? resourceLink(one.resource) : one.node ? nodeLink(one.node) : el("strong", null, "The cluster"),
        ` ${text}${endOf(one)}`, one.by && `, set by ${one.by}`, one.message && `: ${one.message}`),
      !isOffered && !state.past && el("p", null, "To undo, run ", el("code", null, one.clear))),
    isOffered && action(label, `${label}: ${one.resource || one.node || "the cluster"}`, request));
}

/* Returns a function that draws a card with some overrides, or nothing if there are none. */
export function overrideList() {
  const page = pager(PAGE_SIZE);
  return overrides => overrides.length > 0 && card("Manual overrides",
    page(overrides, shown => el("ul", {id: "overrides", class: "list"}, shown.map(overrideRow))));
}

/* The banner above every view. */
export function drawMaintenance() {
  const all = state.status.overrides.filter(one => one.kind === "maintenance");
  return all.length > 0 && el("section", {id: "maintenance", class: "card", "aria-label": "Maintenance"},
    el("ul", {class: "list"}, all.slice(0, BANNER_MAX).map(overrideRow),
      all.length > BANNER_MAX &&
        el("li", null, `${all.length - BANNER_MAX} more are in maintenance; see the `, link("overview"), ".")));
}
