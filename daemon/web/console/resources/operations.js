/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Operations: the part of a form that edits the <op> elements of a primitive.
 *
 * Invariant: an operation keeps its ID, and every attribute and child that the form does not show. */

import {el} from "../core/dom.js";
import {button} from "../core/widgets.js";
import {addChild, childrenOf, freeId, setAttribute, sharersOf} from "../core/xml.js";
import {drawSharers} from "./editing.js";
import {controlOf} from "./settings.js";

const COLUMNS = {name: "Action", interval: "Interval", timeout: "Timeout", role: "Role", "on-fail": "On failure"};
const NAMES = Object.keys(COLUMNS);

export const operationsOf = primitive => childrenOf(primitive, "operations").flatMap(list => childrenOf(list, "op"));

export const attributesOf = element => Object.fromEntries([...element.attributes].map(one => [one.name, one.value]));

/* The settings of an operation other than 'shown', as text. */
export const furtherSettings = (op, shown) => [
  ...Object.entries(attributesOf(op)).filter(([name]) => name !== "id" && !shown.includes(name)),
  ...[...op.querySelectorAll("nvpair[name]")].map(pair => [pair.getAttribute("name"), pair.getAttribute("value")]),
].map(pair => pair.join("=")).join(" ");

export class Operations {
  /* 'primitive' is null for a new resource. 'settings' are the options of operations. */
  constructor(form, primitive, settings, actions) {
    Object.assign(this, {form, settings, actions, rows: [], removed: []});
    this.isShared = childrenOf(primitive, "operations").some(list => list.hasAttribute("id-ref"));
    this.sharers = sharersOf(primitive, "operations");
    operationsOf(primitive).forEach(op => this.add(attributesOf(op), op));
  }

  add(values, op) {
    const row = {key: this.form.newKey(), op, initial: values};
    NAMES.forEach(name => { this.form.values[`${row.key} ${name}`] = values[name] ?? ""; });
    this.rows.push(row);
    return row;
  }

  value(row, name) {
    return this.form.values[`${row.key} ${name}`];
  }

  /* Replaces the operations of a new resource, except those that the user has edited or added. */
  advise(operations) {
    const kept = this.rows.filter(row => !row.isAdvised ||
      NAMES.some(name => this.value(row, name) !== (row.initial[name] ?? "")));
    this.rows = [];
    for (const values of operations) {
      const isKept = kept.some(({initial}) => initial.name === values.name && initial.role === values.role);
      if (!isKept) this.add(values).isAdvised = true;
    }
    this.rows.unshift(...kept);
  }

  changedNames(row) {
    return NAMES.filter(name => this.value(row, name) !== (row.op?.getAttribute(name) ?? ""));
  }

  changes() {
    return [...this.removed.map(() => ({names: []})), ...this.rows.flatMap(row => this.changedNames(row).map(name =>
      ({key: `${row.key} ${name}`, names: [name], value: this.value(row, name), operation: this.value(row, "name")})))];
  }

  write(primitive) {
    const find = ({id}) => operationsOf(primitive).find(op => op.id === id);
    this.removed.forEach(op => find(op).remove());
    for (const row of this.rows) {
      const interval = this.value(row, "interval") || "0s";
      const op = row.op ? find(row.op) : addChild(childrenOf(primitive, "operations")[0] ?? addChild(primitive, "operations"),
        "op", {id: freeId(primitive, `${primitive.id}-${this.value(row, "name")}-${interval}`), interval});
      this.changedNames(row).forEach(name => setAttribute(op, name, name === "interval" ? interval : this.value(row, name)));
    }
  }

  drawField(row, name) {
    const setting = this.settings.find(one => one.name === name);
    const options = name === "name"
      ? {isRequired: true, suggestions: [...new Set(["monitor", "start", "stop", ...this.actions.map(one => one.name)])]}
      : {...controlOf(setting, row.initial[name] ?? ""), mayHaveLines: false, ...name === "timeout" && {placeholder: "default"}};
    return this.form.field(`${row.key} ${name}`, COLUMNS[name], options);
  }

  drawRow(row, index) {
    const further = row.op && furtherSettings(row.op, NAMES);
    const remove = ({target}) => {
      target.closest("section").querySelector(".resource-add").focus();
      this.rows = this.rows.filter(one => one !== row);
      if (row.op) this.removed.push(row.op);
    };
    return el("div", {key: row.key, class: "resource-operation", role: "group", "aria-label": `Operation ${index + 1}`},
      NAMES.map(name => this.drawField(row, name)),
      button("Remove", remove, {"aria-label": `Remove operation ${this.value(row, "name")}`.trim()}),
      further && el("p", {class: "dim help"}, `Also set, and kept: ${further}`));
  }

  draw() {
    if (this.isShared) return el("p", null, "The operations are shared with another resource. Edit them there.");
    return [
      el("p", {class: "dim help"},
        "A monitor with an interval detects failures. An action with the interval 0 only sets a timeout."),
      drawSharers(this.sharers),
      el("div", {class: "resource-operations"}, this.rows.map((row, i) => this.drawRow(row, i))),
      el("div", null, button("Add operation", () => this.form.focus(`${this.add({}).key} name`), {class: "resource-add"})),
    ];
  }
}
