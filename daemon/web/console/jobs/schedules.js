/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Schedules: the list of schedules, with their next run and last result. */

import {may} from "../core/access.js";
import {read} from "../core/api.js";
import {propose} from "../core/change.js";
import {el} from "../core/dom.js";
import {Form} from "../core/form.js";
import {clock} from "../core/format.js";
import {hasWords} from "../core/lists.js";
import {state} from "../core/state.js";
import {button, heading, linkButton, loaded, pager, pathTo, resourceLink, stateMark, table} from "../core/widgets.js";
import {MARKS, jobLink, poll} from "./common.js";

const POLL_MS = 5000;

const STATES = {
  active: ["good", "●", "Enabled"], running: MARKS.running, waiting: MARKS.waiting, overdue: ["warn", "▲", "Overdue"],
  finished: ["dim", "–", "Finished"], stopped: ["dim", "○", "Stopped"], failed: MARKS.failed,
};

function controls({name, resource}) {
  const control = (verb, request) =>
    button(verb, () => propose(`${verb} schedule ${resource}`, request), {key: verb, "aria-label": `${verb} ${name}`});
  return [
    may("start", resource) &&
      (isEnabled(name) ? control("Disable", {do: "stop", resource}) : control("Enable", {do: "start", resource})),
    may("resource", resource) && !isEnabled(name) && control("Delete", {do: "delete", ids: [resource]}),
  ];
}

/* A schedule can also be stopped because no node can run it. */
const isEnabled = name => state.status.schedules?.find(one => one.name === name)?.enabled ?? true;

const drawLast = ({last}) => last?.job ? [
  stateMark(MARKS[last.outcome] ?? ["dim", "?", "Unknown"]),
  el("p", {class: "dim"}, jobLink(last.job), last.ended && `, ${clock(last.ended)}`),
] : el("span", {class: "dim"}, "None recorded");

const drawSchedules = schedules => table("Schedules", ["Schedule", "When", "State", "Next run", "Last result", "Actions"],
  schedules.map(one => ({key: one.name, cells: [
    el("div", {class: "job-name"}, resourceLink(one.resource),
      el("p", {class: "dim"}, [one.user && `as ${one.user}`, one.node && `on ${one.node}`].filter(Boolean).join(" "))),
    [el("code", null, one.when), one.timezone && el("p", {class: "dim"}, one.timezone)],
    [stateMark(STATES[one.state] ?? ["warn", "?", "Unknown"]), one.job && el("p", null, jobLink(one.job)),
     one.reason && el("p", {class: "dim job-remark"}, one.reason)],
    [el("span", {class: "job-narrow dim"}, "Next run: "), one.next ? clock(one.next) : el("span", {class: "dim"}, "None")],
    [el("span", {class: "job-narrow dim"}, "Last result: "), drawLast(one)],
    el("div", {class: "job-actions"},
      el("a", {class: "button", href: `${pathTo("jobs")}?schedule=${encodeURIComponent(one.name)}`,
               "aria-label": `Jobs of ${one.name}`}, "Jobs"),
      controls(one)),
  ]})));

export default function open() {
  const form = new Form();
  const pages = pager(25);

  const draw = ({schedules}) => {
    const shown = schedules.filter(one => hasWords(one.name, form.values.text));
    if (schedules.length === 0) return el("p", {class: "dim"},
      "There are no schedules. A schedule runs a command at regular times, like cron with failover. ",
      may("new-resource") && "Choose New schedule to create one.");
    return [
      (schedules.length > 10 || form.values.text) && form.field("text", "Find a schedule", {type: "search"}),
      shown.length > 0 ? pages(shown, drawSchedules) : el("p", {class: "dim"}, "No schedule matches. Change the filter."),
      el("p", {class: "dim help"},
        "Times are in your browser's time zone. To delete a schedule, disable it first. ",
        "Only root can run a schedule at once, on a node with ",
        el("code", null, "muster schedule run NAME"), "."),
    ];
  };

  return () => [
    heading("Schedules", may("new-resource") && linkButton("New schedule", "new-schedule")),
    el("section", {class: "card stack", id: "schedules"}, loaded(poll("schedules", () => read("schedule-list"), POLL_MS), draw)),
  ];
}
