/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Settings: the part of a form that edits name-value pairs, generated from metadata.js.
 *
 * Invariant: only a value that the user has changed is written. */

import {el} from "../core/dom.js";
import {count} from "../core/format.js";
import {hasWords} from "../core/lists.js";
import {button, link} from "../core/widgets.js";
import {hasIndirectPairs, readPairs, sharersOf, writePair} from "../core/xml.js";
import {drawSharers} from "./editing.js";

/* What the cluster sends in place of a secret that the user may not read. */
export const HIDDEN = "[removed]";
const FILTER_FROM = 12;
const INTEGER = /^[-+]?\d+$/;
/* An agent might understand only the spelling that its default has. */
const BOOLEANS = [["true", "false"], ["yes", "no"], ["1", "0"], ["on", "off"]];

/* The options of Form.field() for the value of a setting, which was 'before' at first. */
export function controlOf(setting, before = "") {
  /* Some agents declare a path as boolean, or a list as integer: a type counts only if the default agrees. */
  const choices = setting.type !== "boolean" ? setting.choices ?? []
    : BOOLEANS.find(pair => pair.includes(setting.default || "false")) ?? [];
  const standard = setting.default ? `default: ${setting.default}` : "";
  if (choices.length) return {choices: [["", standard || "not set"], ...new Set([...choices, before].filter(Boolean))]};
  /* muster validates its own options, but not the parameters of agents. */
  const isInteger = setting.isOfAgent && setting.type === "integer" && INTEGER.test(setting.default ?? "");
  return {type: setting.isSecret ? "password" : undefined, placeholder: standard, mayHaveLines: !setting.isSecret,
          check: value => isInteger && value !== before && !INTEGER.test(value) && `"${value}" is not an integer`};
}

function helpOf(setting, before) {
  const hasType = !["string", "boolean", "enumeration", "select", undefined].includes(setting.type);
  return [setting.isDeprecated && el("strong", {class: "warn"}, "Deprecated. "),
          setting.help, hasType && ` (${setting.type})`,
          setting.isAutomatic && " The cluster sets this parameter; you can leave it empty.",
          before?.includes(HIDDEN) && " You may not read the stored value. It is kept unless you replace it."];
}

export class Settings {
  /* owner      the element that has the sets called 'tag', or null
   * settings   those to offer; a pair with another name is shown too, unless it is in 'except'
   * isFirst    (setting, index): whether it is shown although it is neither set nor required
   * noun       for the fold, as in "12 more parameters"
   * isOpen     whether the user can add a name that is not among the settings
   * isClosed   whether pairs with other names are left to another part
   * isUnsure   whether pairs with other names might be secrets */
  constructor(form, {owner, tag, settings, noun, except = [], isFirst = () => false, isOpen = false, isClosed = false,
                     isUnsure = false}) {
    const stored = readPairs(owner, tag);
    const known = new Set([...settings, ...except].flatMap(one => [one.name, one.oldName]));
    const valueOf = one => stored.get(one.name) ?? stored.get(one.oldName);
    Object.assign(this, {form, tag, noun, isOpen, isIndirect: hasIndirectPairs(owner, tag), key: form.newKey()});
    this.isInherited = this.isIndirect || Boolean(owner?.hasAttribute("template"));
    this.sharers = sharersOf(owner, tag);
    this.entries = [];
    [...settings.filter(one => !one.isObsolete || valueOf(one) !== undefined),
     ...[...stored.keys()].filter(name => !isClosed && !known.has(name)).map(name => ({name, isSecret: isUnsure}))]
      .forEach((setting, i) => this.add(setting, valueOf(setting), isFirst(setting, i)));
    const rank = ({setting}) => setting.isRequired ? 0 : setting.isDeprecated || setting.isAutomatic ? 2 : 1;
    this.entries.sort((a, b) => rank(a) - rank(b));
  }

  add(setting, before, isFirst) {
    if (this.entries.some(one => one.setting.name === setting.name)) return;
    const key = `${this.key}=${setting.name}`;
    this.form.values[key] = before ?? "";
    this.entries.push({setting, key, before, isFirst: isFirst || setting.isRequired || before !== undefined});
  }

  isChanged({key, before}) {
    return this.form.values[key] !== (before ?? "");
  }

  changes() {
    return this.entries.filter(one => this.isChanged(one)).map(({key, setting}) =>
      ({key, names: [setting.name, setting.oldName].filter(Boolean), value: this.form.values[key]}));
  }

  write(owner) {
    this.changes().forEach(({names, value}) => writePair(owner, this.tag, names, value));
  }

  drawEntry(entry) {
    const {setting, key, before} = entry;
    const isRequired = setting.isRequired && !this.isInherited && !this.form.values[`${this.key}=${setting.successorOf}`];
    return el("div", {key, class: this.isChanged(entry) ? "setting changed" : "setting"},
      this.form.field(key, setting.name, {...controlOf(setting, before), isRequired, help: helpOf(setting, before)}),
      setting.details && el("details", {class: "dim help"},
        el("summary", {"aria-label": `More about ${setting.name}`}, "More"), setting.details));
  }

  drawAdder() {
    const key = `${this.key} name`;
    const add = () => {
      const name = this.form.values[key]?.trim();
      if (!name) return;
      this.add({name}, undefined, false);
      this.form.values[key] = this.form.values[`${this.key} filter`] = "";
      this.form.focus(`${this.key}=${name}`);
    };
    return el("div", {class: "row resource-adder"}, this.form.field(key, "Name of a custom attribute", {onEnter: add}),
      button("Add attribute", add));
  }

  drawFold(entries, hasFirst) {
    const key = `${this.key} filter`;
    /* A changed field stays, so that a rejection can mark it. */
    const shown = entries.filter(one => this.isChanged(one) ||
      hasWords(`${one.setting.name} ${one.setting.oldName ?? ""} ${one.setting.help ?? ""}`, this.form.values[key]));
    return el("details", {class: "resource-fold"},
      el("summary", null, hasFirst ? `More ${this.noun}s` : `Show ${this.noun}s`),
      el("div", {class: "stack"},
        entries.length >= FILTER_FROM && this.form.field(key, `Search ${this.noun}s`,
          {type: "search", onEnter: () => null, help: `${shown.length} of ${count(entries.length, this.noun)}`}),
        el("div", {class: "settings"}, shown.map(one => this.drawEntry(one))),
        this.isOpen && this.drawAdder()));
  }

  draw() {
    const first = this.entries.filter(one => one.isFirst);
    const others = this.entries.filter(one => !one.isFirst);
    return [
      this.isIndirect && el("p", {class: "warn"}, "Further values come from rules or shared sets, and might override these. " +
        "They are kept; to change them, use the ", link("text editor", "editor"), "."),
      drawSharers(this.sharers),
      first.length > 0 && el("div", {class: "settings"}, first.map(one => this.drawEntry(one))),
      others.length > 0 && this.drawFold(others, first.length > 0),
    ];
  }
}
