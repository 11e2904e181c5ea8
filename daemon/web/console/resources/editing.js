/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Editing: what all forms share that change the configuration.
 *
 * A form consists of parts. A part's changes() returns {key, names, value, operation} for each field
 * that the user has changed, its write(element) applies them, and draw() returns its elements.
 *
 * Invariant: a change is refused if its object differs from the one that the form was opened on. */

import {propose} from "../core/change.js";
import {editConfiguration} from "../core/configuration.js";
import {el} from "../core/dom.js";
import {Form} from "../core/form.js";
import {briefly} from "../core/format.js";
import {changeOf, diagnosticOf} from "../core/rejection.js";
import {redraw} from "../core/state.js";
import {button, card, loaded} from "../core/widgets.js";
import {checkNewId} from "../core/xml.js";

export const SUBMIT = "Preview";

/* Draws the values of several queries once all have one. */
export const allLoaded = (queries, draw) => loaded({
  error: queries.find(one => one.error)?.error,
  value: queries.every(one => one.value !== undefined) ? queries.map(one => one.value) : undefined,
}, values => draw(...values));

export const notPermitted = what => el("p", {class: "card"},
  `You may not ${what}. Ask an administrator for membership in the group "muster", or for an ACL role with write access.`);

export const drawSharers = ids => ids.length > 0 &&
  el("p", {class: "warn"}, `These settings are shared: a change here can also change ${briefly(ids)}.`);

/* The field for the ID of a new object. */
export const nameField = (form, root, label = "Name") =>
  form.field("id", label, {isRequired: true, check: id => checkNewId(id, root)});

/* Shows a rejection at the changed field that it names, or else for the whole form. */
export function showRejection(form, error, changes) {
  form.reject(diagnosticOf(error).text ?? error.message, changeOf(error, changes)?.key);
}

/* Previews and applies edit(root). Resolves to a true value if it was applied. */
export const proposeEdit = (title, form, parts, edit) => propose(title, editConfiguration(edit), {
  message: title, isStrict: true, onRejected: error => showRejection(form, error, parts.flatMap(part => part.changes())),
});

export const drawParts = parts => parts.map(part => part.title ? card(part.title, part.draw()) : part.draw());

const serialize = elements => elements.map(one => one ? new XMLSerializer().serializeToString(one) : "").join();

/* Returns draw(root, build) for a form on existing objects. build(form) returns the parts.
 *
 * subject    for messages, as in 'resource "web"'
 * select     (root): the elements that the form shows
 * write      (root, parts): applies the parts */
export function editor({title, subject, select, write, onDone}) {
  const conflict = `someone else has changed ${subject} since you opened this form`;
  let opened = null; /* {form, parts, text} */
  let latest = {};   /* {root, text} */
  let phase = "editing";
  const hasChanges = () => opened.parts.some(part => part.changes().length);
  const submit = async () => {
    const {form, parts, text} = opened;
    if (!hasChanges()) return form.reject("you have changed nothing, so there is nothing to apply");
    phase = "proposing";
    const result = await proposeEdit(title, form, parts, root => {
      if (serialize(select(root)) !== text) {
        throw new Error(`${conflict}; nothing was applied; reload the form and repeat your change`);
      }
      write(root, parts);
    });
    phase = result ? "applied" : "editing";
    if (result) onDone?.(result);
    redraw();
  };
  return (root, build) => {
    if (latest.root !== root) latest = {root, text: serialize(select(root))};
    const isStale = () => opened.text !== latest.text && phase !== "proposing";
    if (!opened || (isStale() && (phase === "applied" || !hasChanges()))) {
      const form = new Form();
      opened = {form, parts: build(form), text: latest.text};
      phase = "editing";
    }
    return opened.form.draw({submit: SUBMIT, onSubmit: submit, controls: isStale() && [
      button("Discard my changes and reload", () => { opened = null; }),
      el("span", {class: "warn", role: "status"}, `Someone else has changed ${subject}.`)]}, drawParts(opened.parts));
  };
}
