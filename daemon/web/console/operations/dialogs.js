/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Dialogs: ask for the arguments of an operation, and then propose it.
 *
 * A dialog stays open below the preview, so that a refusal keeps what was typed. */

import {propose} from "../core/change.js";
import {openDialog} from "../core/dialog.js";
import {el} from "../core/dom.js";
import {Form} from "../core/form.js";
import {dateTime} from "../core/format.js";
import {fieldOf} from "../core/rejection.js";
import {now, state} from "../core/state.js";
import {button} from "../core/widgets.js";

export {propose};

/* A change with an end is stored as rules, which tell a user little. */
const summaryOf = (title, {ends, duration, date}) => ({
  moved: `${title}: the cluster adds a temporary constraint, and removes it by itself.`,
  duration: `${title}: ends by itself after ${duration}.`,
  date: `${title}: ends by itself at ${dateTime(date)}.`,
})[ends];

/* draw(form) returns the fields, and requestOf(values) the action. */
function ask(title, {values, draw, requestOf, confirm, danger}) {
  const form = new Form(values);
  const onRejected = error => form.reject(error.message, fieldOf(error) === "for" ? form.values.ends : null);
  const onSubmit = async () => {
    const summary = summaryOf(title, form.values);
    if (await propose(title, requestOf(form.values), {confirm, danger, onRejected, summary})) dialog.close();
  };
  const dialog = openDialog(title, () =>
    form.draw({submit: "Preview", onSubmit, controls: button("Cancel", () => dialog.close())}, draw(form)));
}

function checkDate(text) {
  if (!dateTime(text).startsWith(text.replace("T", " "))) return "this time does not exist in your time zone";
  return Date.parse(text) <= now() && `this time has passed; the cluster's time is ${dateTime(now())}`;
}

function dateHelp(text) {
  const date = new Date(text);
  return `In your time zone, ${Intl.DateTimeFormat().resolvedOptions().timeZone}.` +
    (isNaN(date) ? "" : ` That is ${date.toISOString().slice(0, 16).replace("T", " ")} UTC.`);
}

const ENDS = [["duration", "After a duration"], ["date", "At a date and time"], ["never", "When it is ended manually"]];

const endFields = (form, label = "Ends", choices = ENDS) => [
  form.field("ends", label, {choices}),
  form.values.ends === "duration" && form.field("duration", "Duration", {
    isRequired: true, help: "For example 30min, 2h or 1d.",
    /* The command would take a bare number as seconds. */
    check: text => /^\s*[\d.]*\s*$/.test(text) && "add a unit, such as min or h",
  }),
  form.values.ends === "date" && form.field("date", "Date and time",
    {type: "datetime-local", isRequired: true, check: checkDate, help: dateHelp(form.values.date)}),
];

/* A date is sent in UTC, because the node's time zone can differ from the browser's. */
function endOf({ends, duration, date}) {
  if (ends === "duration") return {for: duration.replaceAll(" ", "")};
  return ends === "date" ? {for: new Date(date).toISOString()} : {};
}

export const askEnd = (title, request, {text, ends = "never"}) => ask(title, {
  values: {ends},
  draw: form => [el("p", null, text), endFields(form)],
  requestOf: values => ({...request, ...endOf(values)}),
});

export function askMove(resource, places) {
  const targets = () => state.status.nodes.filter(node =>
    node.online && !node.standby && node.kind !== "bundle" && !places.includes(node.name)).map(node => node.name);
  ask(`Move ${resource}`, {
    values: {node: "", ends: "moved"},
    draw: form => [form.field("node", "Move to", {choices: [["", "The next best node"], ...targets()]}),
                   endFields(form, "The constraint ends", [["moved", "When the move is complete"], ...ENDS])],
    requestOf: values => ({do: "move", resource, node: values.node || null, stay: values.ends === "never", ...endOf(values)}),
  });
}

export function askBan(resource, places) {
  const names = state.status.nodes.filter(node => node.kind !== "bundle").map(node => node.name);
  ask(`Ban ${resource}`, {
    values: {node: places.find(name => names.includes(name)) ?? names[0], ends: "never"},
    draw: form => [form.field("node", "Ban from", {choices: names}), endFields(form)],
    requestOf: values => ({do: "ban", resource, node: values.node, ...endOf(values)}),
  });
}

/* Shows a warning first. After the preview, the user must type 'confirm'. */
export const warn = (title, request, confirm, text) => ask(title, {
  confirm, danger: text, draw: () => el("p", {class: "bad"}, el("strong", null, text)), requestOf: () => request,
});
