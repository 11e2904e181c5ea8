/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Protect: the form for "muster protect", and the button for "muster unprotect". */

import {may} from "../core/access.js";
import {goAfter, propose} from "../core/change.js";
import {el} from "../core/dom.js";
import {Form} from "../core/form.js";
import {fieldOf} from "../core/rejection.js";
import {state} from "../core/state.js";
import {button, heading, linkButton} from "../core/widgets.js";

const TEXTS = ["ip", "nodes", "gateway", "nic", "name"];
const UNIT_TEXTS = ["check", "check-text", "disk", "disk-type"];
const DATABASE_TEXTS = ["read-ip", "mode", "async-nodes", "without-standby", "max-lag", "pgdata"];

const isDatabase = values => values.unit?.trim() === "postgresql";

function fieldsOf(values) {
  const names = [...TEXTS, ...(isDatabase(values) ? DATABASE_TEXTS : UNIT_TEXTS)];
  return {
    units: values.unit?.match(/[^\s,]+/g) ?? [],
    data: isDatabase(values) ? null : values.data?.match(/[^\s,]+/g),
    ...Object.fromEntries(names.map(name => [name, values[name]?.trim() || null])),
    stateless: Boolean(values.stateless) && !isDatabase(values),
  };
}

const quote = text => /^[\w@:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;

const commandOf = ({units, ...options}) => ["muster", "protect", ...units,
  ...Object.entries(options).flatMap(([name, value]) =>
    value === true ? `--${name}` : [value || []].flat().flatMap(one => [`--${name}`, one]))].map(quote).join(" ");

const drawLimit = command => el("div", null,
  el("p", null, "The console must run on one of the service's nodes, and waits ten minutes. " +
    "For a longer copy, or to complete one, run this command there:"),
  el("pre", {id: "protect-command", tabindex: 0}, command));

const drawCommand = fields => fields.data && drawLimit(commandOf(fields));

const describe = answer => answer?.steps?.length > 0 && el("section", {class: "change-section"},
  el("h3", null, "On the nodes"), el("ol", {class: "change-steps"}, answer.steps.map(step => el("li", null, step.text))));

const describeUndo = (id, answer) => el("div", null, describe(answer),
  answer?.steps?.some(one => one.step === "copy-data") && drawLimit(`muster unprotect ${quote(id)}`));

/* Only for a group or clone that has the members of a protected service. */
export const unprotectButton = ({id, tagName, children}) =>
  may("new-resource") && [...children].some(one => tagName === "group" ? [`${id}-ip`, `${id}-service`].includes(one.id)
    : one.id === `${id}-db` && one.getAttribute("type") === "postgresql") &&
  button("Unprotect", async () => goAfter(
    await propose(`Unprotect ${id}`, {do: "unprotect", name: id},
      {message: `unprotect ${id}`, describe: answer => describeUndo(id, answer)}), "resources"));

export default function open() {
  const form = new Form();

  const onSubmit = async values => {
    const fields = fieldsOf(values);
    const subject = fields.units.join(" ") || fields.ip || fields.name;
    if (!subject) return form.reject("specify a unit, an address, or both", "unit");
    const result = await propose(`Protect ${subject}`, {do: "protect", ...fields},
      {message: `protect ${subject}`, describe, onRejected: error => form.reject(error.message, fieldOf(error)?.toLowerCase())});
    goAfter(result, "resource", result?.answer?.name);
  };

  const drawUnitFields = () => [
    form.field("check", "Health check", {help: "Such as http://192.0.2.10/, tcp://192.0.2.10:25 or a command with an " +
      "absolute path. Use the virtual address, so that another node also tests it. " +
      "Without a check, a service that hangs is not detected."}),
    form.field("check-text", "Expected text", {help: "An HTTP check fails unless the page contains this text."}),
    form.field("data", "Data directories", {help: "Such as /var/lib/mysql /var/www. They fail over with the service. " +
      "Other files stay on their node."}),
    el("div", {class: "job-fields"},
      form.field("disk", "Disk for the data",
        {help: "An empty device, such as /dev/vg0/shop. A network file system needs none."}),
      form.field("disk-type", "Type of disk", {
        choices: [["", "detect"], ["mirror", "a mirror between two nodes"], ["shared", "shared by the nodes"]]})),
    form.field("stateless", "Stateless", {type: "checkbox",
      help: "Fail over without fencing or a third voter. If the network splits, the service can run on both sides."}),
  ];

  const drawDatabaseFields = () => [
    form.field("read-ip", "Address for reading", {help: "A second unused address, which follows a current standby."}),
    form.field("mode", "Replication", {
      choices: [["", "as configured, or quorum"], ["quorum", "quorum"], ["sync", "synchronous"], ["async", "asynchronous"]],
      help: "With asynchronous replication, a failover can lose the last commits."}),
    form.field("async-nodes", "Asynchronous nodes", {help: "Distant standbys, which are never awaited or promoted."}),
    form.field("without-standby", "Without a standby", {
      choices: [["", "as configured, or continue"], ["continue", "continue alone"], ["block", "block writes"]]}),
    form.field("max-lag", "Maximum lag", {placeholder: "16MB"}),
    form.field("pgdata", "Data directory", {placeholder: "that of the running server"}),
  ];

  const drawForm = () => form.draw({submit: "Preview", onSubmit, controls: linkButton("Cancel", "resources")},
    form.field("unit", "Systemd units", {help: "Such as nginx, or several in the order of their start: mariadb apache2. " +
      "Their sockets and timers are included. One running instance " +
      "is taken over without a restart; the others are stopped. Enter postgresql to replicate the database of this node."}),
    form.field("ip", "Virtual IP address", {help: "An unused address that moves with the service, such as 192.0.2.10."}),
    form.field("nodes", "Limit to nodes", {placeholder: "as configured, or all",
      help: "Such as node1, node2. The other nodes are not changed."}),
    isDatabase(form.values) ? drawDatabaseFields() : drawUnitFields(),
    el("div", {class: "job-fields"},
      form.field("gateway", "Gateway", {suggestions: ["auto"], help: "The address leaves a node that cannot reach it."}),
      form.field("nic", "Interface", {placeholder: "that of the subnet"}),
      form.field("name", "Name", {placeholder: "that of the first unit"})),
    drawCommand(fieldsOf(form.values)));

  return () => [heading("Protect a service"), el("section", {class: "card job-form"},
    may("new-resource") ? drawForm()
    : state.permissions && el("p", null, "You may not protect services. Ask for an ACL role that can change resources."))];
}
