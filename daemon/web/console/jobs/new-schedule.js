/* SPDX-License-Identifier: GPL-2.0-or-later */
/* New schedule: the form for the common parameters of a schedule, with its next due times. */

import {may} from "../core/access.js";
import {read} from "../core/api.js";
import {goAfter, propose} from "../core/change.js";
import {editConfiguration} from "../core/configuration.js";
import {el} from "../core/dom.js";
import {Form} from "../core/form.js";
import {dateTime, sentence} from "../core/format.js";
import {fieldOf} from "../core/rejection.js";
import {query, state} from "../core/state.js";
import {heading, linkButton} from "../core/widgets.js";
import {addChild, agentAttributes, checkNewId, freeId, sectionOf, writePair} from "../core/xml.js";

const PARAMETERS = ["when", "command", "user", "timezone", "limit"];
const TYPING_MS = 300;

function addSchedule(root, values) {
  const id = values.name.trim();
  const problem = checkNewId(id, root);
  if (problem) throw Object.assign(new Error(problem), {field: "name"});
  const resources = sectionOf(root, "resources") ?? addChild(root, "resources");
  const primitive = addChild(resources, "primitive", {id, ...agentAttributes("ocf:muster:schedule")});
  PARAMETERS.forEach(name => writePair(primitive, "instance_attributes", [name], values[name]?.trim() ?? ""));
  writePair(primitive, "meta_attributes", ["critical"], "false");
  addChild(addChild(primitive, "operations"), "op", {id: freeId(root, `${id}-monitor-30s`), name: "monitor", interval: "30s"});
}

export default function open() {
  const form = new Form({user: state.me.user});
  const expression = () => JSON.stringify([form.values.when?.trim(), form.values.timezone?.trim()]);

  /* Resolves to the answer or to {problem}: an expression does not become valid by asking again. */
  const fetchTimes = async () => {
    const asked = expression();
    await new Promise(done => setTimeout(done, TYPING_MS));
    if (asked !== expression()) return null;
    const [when, timezone] = JSON.parse(asked);
    return read("schedule-preview", {expression: when, timezone: timezone || null}).catch(error => ({problem: error.message}));
  };

  const drawTimes = () => {
    const value = form.values.when?.trim() && query(`due ${expression()}`, fetchTimes, {refresh: 60 * 1000}).value;
    return el("div", {id: "due", key: "due", class: "job-due", role: "status"},
      !value ? el("p", {class: "dim"}, "The next due times appear here.")
      : value.problem ? el("p", {class: "warn"}, sentence(value.problem))
      : value.times.length === 0 ? el("p", {class: "warn"}, "This schedule would never be due.")
      : [el("p", {class: "dim"}, "Next due times, in your browser's time zone:"), el("ul", null, value.times.map(time =>
          el("li", null, `${dateTime(time)} ${new Date(time).toLocaleDateString("en", {weekday: "long"})}`)))]);
  };

  const onSubmit = async values => {
    const name = values.name.trim();
    const result = await propose(`Create schedule ${name}`, editConfiguration(root => addSchedule(root, values)),
      {message: `create schedule ${name}`, onRejected: error => form.reject(error.message, fieldOf(error))});
    goAfter(result, "schedules");
  };

  const drawForm = () => form.draw({submit: "Preview", onSubmit, controls: linkButton("Cancel", "schedules")},
    form.field("name", "Name", {isRequired: true, check: text => checkNewId(text.trim())}),
    form.field("command", "Command", {isRequired: true, help: "Run by /bin/sh on one node of the cluster."}),
    el("div", {class: "job-fields"},
      form.field("when", "When", {isRequired: true,
        help: "As in a crontab (30 2 * * 1-5) or a systemd timer (Mon..Fri 02:30, daily)."}),
      form.field("timezone", "Time zone", {placeholder: "that of the node", help: "Such as Europe/Berlin."})),
    drawTimes(),
    el("div", {class: "job-fields"},
      form.field("user", "Run as", {isRequired: true, help: "This user must exist on the nodes."}),
      form.field("limit", "Time limit", {placeholder: "none", help: "Such as 30m or 2h."})));

  return () => [heading("New schedule"), el("section", {class: "card job-form"},
    may("new-resource") ? drawForm()
    : state.permissions && el("p", null, "You may not create schedules. Ask for an ACL role that can change resources."))];
}
