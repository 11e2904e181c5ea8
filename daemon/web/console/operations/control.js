/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Control: the buttons that start an operation. The dialogs are loaded at the first click,
 * so that the first view does not wait for them. */

import {may} from "../core/access.js";
import {openDialog} from "../core/dialog.js";
import {el} from "../core/dom.js";
import {count} from "../core/format.js";
import {doubtOf} from "../core/health.js";
import {state} from "../core/state.js";
import {button} from "../core/widgets.js";

/* onClick() gets the module dialogs.js. While the status is in doubt, the button does nothing but keeps the focus. */
export const control = (text, onClick, attributes) =>
  button(text, () => doubtOf(state) || import("./dialogs.js").then(onClick, () => openDialog(text, () =>
    el("p", null, "Cannot load this dialog. The node does not respond, or Muster was upgraded. Reload the page."))),
    {key: text, "aria-disabled": doubtOf(state) && "true", ...attributes});

/* A button for an action that needs no further input. */
export const action = (text, title, request, attributes) => control(text, ({propose}) => propose(title, request), attributes);

/* 'target' is {node}, {resource}, or {} for the cluster. */
export const startMaintenance = (name, target) => control("Start maintenance", ({askEnd}) =>
  askEnd(`Start maintenance of ${name}`, {do: "maintenance-start", ...target}, {
    text: "Resources in maintenance keep running, but are not started, stopped, monitored or recovered.",
    ends: "duration",
  }));

export const confirmOffControl = (name, label = "Confirm power-off") => control(label, ({warn}) =>
  warn(`Confirm that ${name} is off`, {do: "clearstate", node: name}, name,
    `Confirm only if you have verified that node "${name}" is powered off. The cluster immediately starts its ` +
    "resources elsewhere. If the node is still running, this can corrupt shared data."), {class: "danger"});

export function releaseControl() {
  const paused = state.status.nodes.filter(node => node.fencing_paused);
  return state.status.cluster.remote_fencing_paused && may("fence", paused[0]?.name) && control("Release fencing", ({warn}) =>
    warn("Release fencing", {do: "fence-release"}, "release",
      `This fences ${count(paused.length, "unreachable remote node")}. If only the network has failed, they are still ` +
      "running, and their services are interrupted."), {class: "danger"});
}

/* Each entry of 'controls' is false without its permission. If all are, the user is told, once the permissions are known. */
export const orReadOnly = (kind, controls) => controls.some(Boolean) ? controls : state.permissions &&
  el("p", {class: "dim"}, `You have read-only access to this ${kind}. To change it, ask an administrator for permission.`);
