/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Form: labelled fields whose values live outside the page.
 *
 * Invariant: neither a redraw nor a rejection changes what the user has typed. */

import {el} from "./dom.js";
import {sentence} from "./format.js";
import {drawNow, redraw} from "./state.js";

let formsCount = 0;

export class Form {
  constructor(values = {}) {
    this.id = `form${++formsCount}`;
    this.values = values;
    this.errors = new Map();
    this.error = null; /* Of the whole form. */
    this.numbers = new Map();
    this.checks = new Map();
    this.multiline = new Set();
    this.keysCount = 0;
  }

  /* A prefix for the names of a group of fields. */
  newKey() {
    return `part${++this.keysCount}`;
  }

  /* Draws the page, and moves the focus to a field. */
  focus(name) {
    drawNow();
    document.getElementById(this.idOf(name))?.focus();
  }

  /* Names can come from agents, so they do not become IDs. */
  idOf(name) {
    if (!this.numbers.has(name)) this.numbers.set(name, this.numbers.size);
    return `${this.id}-${this.numbers.get(name)}`;
  }

  /* Options: type (of an <input>, or "textarea"), choices (values, or [value, label] pairs),
   * suggestions, placeholder, help, isRequired, check(value) (returns a problem or nothing),
   * onChange(value), onEnter() (instead of submitting), mayHaveLines (a text field grows into a
   * textarea when lines are pasted or Shift+Enter is pressed). */
  field(name, label, options = {}) {
    const id = this.idOf(name);
    const error = this.errors.get(name);
    const isCheckbox = options.type === "checkbox";
    const control = this.control(name, options, {
      id, "aria-required": options.isRequired && "true", "aria-invalid": error && "true",
      "aria-describedby": [error && `${id}-error`, options.help && `${id}-help`].filter(Boolean).join(" ") || null,
      oninput: ({target}) => {
        this.values[name] = isCheckbox ? target.checked : target.value;
        this.errors.delete(name);
        options.onChange?.(this.values[name]);
        redraw();
      },
      ...this.keysOf(name, options),
    });
    const caption = el("label", {for: id}, label, options.isRequired && el("span", {"aria-hidden": "true"}, " *"));
    this.checks.set(name, options);
    return el("div", {class: isCheckbox ? "field checkbox" : "field", key: name},
      isCheckbox ? [control, caption] : [caption, control],
      error && el("p", {id: `${id}-error`, class: "bad"}, sentence(error)),
      options.help && el("p", {id: `${id}-help`, class: "dim help"}, options.help));
  }

  keysOf(name, {onEnter, mayHaveLines}) {
    const insert = (event, text) => {
      const {value, selectionStart, selectionEnd, tagName} = event.target;
      if (tagName !== "INPUT" || !mayHaveLines) return;
      event.preventDefault();
      this.values[name] = value.slice(0, selectionStart) + text + value.slice(selectionEnd);
      this.focus(name);
      document.activeElement.setSelectionRange(selectionStart + text.length, selectionStart + text.length);
    };
    return {
      onpaste: event => {
        const text = event.clipboardData.getData("text").replace(/\r\n?/g, "\n");
        if (text.trim().includes("\n")) insert(event, text);
      },
      onkeydown: event => {
        if (event.key !== "Enter") return;
        if (event.shiftKey) insert(event, "\n");
        if (!onEnter) return;
        event.preventDefault();
        onEnter();
        redraw();
      },
    };
  }

  control(name, {type, choices, suggestions, placeholder, mayHaveLines}, attributes) {
    const value = this.values[name] ?? "";
    /* An <input> would drop the line breaks. The field then stays a textarea, to keep the focus. */
    if (mayHaveLines && /[\r\n]/.test(value)) this.multiline.add(name);
    const option = choice => el("option", {value: [choice].flat()[0]}, [choice].flat().at(-1));
    if (type === "checkbox") return el("input", {...attributes, type, checked: Boolean(value)});
    /* A value that is no longer offered would be invisible, but submitted. */
    const isGone = value !== "" && choices?.every(choice => [choice].flat()[0] !== value);
    if (choices) return el("select", {...attributes, value}, choices.map(option), isGone && option(value));
    const text = {...attributes, value, placeholder, spellcheck: "false", autocapitalize: "none",
                  autocomplete: type === "password" ? "new-password" : "off"};
    if (type === "textarea" || this.multiline.has(name)) return el("textarea", {...text, rows: 6});
    return [el("input", {...text, type, list: suggestions && `${attributes.id}-list`}),
            suggestions && el("datalist", {id: `${attributes.id}-list`}, suggestions.map(option))];
  }

  /* Shows why the form was not accepted: at the field 'name', or else above the buttons. */
  reject(text, name) {
    if (this.checks.has(name)) this.errors.set(name, text);
    else this.error = text;
    this.showProblem();
  }

  showProblem() {
    drawNow();
    const place = document.querySelector(`#${this.id} [aria-invalid], #${this.id} [role=alert]`);
    for (let one = place; (one = one?.parentElement.closest("details"));) one.open = true;
    place?.focus();
  }

  /* Checks the fields that are in the page. */
  validate() {
    this.errors.clear();
    this.error = null;
    for (const [name, {isRequired, check}] of this.checks) {
      if (!document.getElementById(this.idOf(name))) continue;
      const value = this.values[name] ?? "";
      const problem = value === "" ? isRequired && "this field is required" : check?.(value);
      if (problem) this.errors.set(name, problem);
    }
    if (this.errors.size) this.showProblem();
    return !this.errors.size;
  }

  /* onSubmit(values) is called only if every field is valid. */
  draw({submit, onSubmit, controls}, ...children) {
    const onsubmit = event => {
      event.preventDefault();
      if (this.validate()) onSubmit(this.values);
      redraw();
    };
    return el("form", {id: this.id, key: this.id, class: "stack", novalidate: true, onsubmit},
      el("div", {class: "stack"}, children),
      this.error && el("p", {class: "bad", role: "alert", tabindex: -1}, sentence(this.error)),
      el("div", {class: "row"}, el("button", {class: "main"}, submit), controls));
  }
}
