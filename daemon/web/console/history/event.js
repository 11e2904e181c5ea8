/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Event: how the log and a timeline show one event. */

import {el} from "../core/dom.js";
import {link} from "../core/widgets.js";

export const KINDS = {
  node: "Node", fencing: "Fencing", result: "Operation", configuration: "Configuration", view: "Membership",
  coordinator: "Coordinator", lease: "Self-fencing", resilience: "Resilience", job: "Job", balance: "Load",
  update: "Update", drill: "Drill", procedure: "Procedure", plan: "Plan", begin: "Initiated",
};

export const kindName = event => el("span", {class: "dim"}, KINDS[event.kind] ?? event.kind);

/* A link to the cluster as it was at a time. */
export const pastLink = (when, text = "State then") => link(text, "past", new Date(when).toJSON());

export function eventText({text, operation}) {
  /* A probe that finds a resource running is unexpected too, but no failure. */
  const isProbe = operation?.task === "monitor" && !operation.interval;
  return el("span", {class: operation?.ok === false && (isProbe ? "warn" : "bad")}, text);
}
