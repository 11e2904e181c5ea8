/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Structure: groups, clones and deletes resources.
 *
 * These changes are not edits of the XML, because the commands of muster also adapt the
 * constraints that refer to the resources. */

import {goAfter, propose} from "../core/change.js";
import {fetchConfiguration} from "../core/configuration.js";
import {openDialog} from "../core/dialog.js";
import {el} from "../core/dom.js";
import {Form} from "../core/form.js";
import {agentOf, freeId, isClone, membersOf, requireNewId} from "../core/xml.js";
import {SUBMIT, allLoaded, nameField, showRejection} from "./editing.js";
import {Members} from "./members.js";
import {agentMetadata, canPromote, isFenceAgent} from "./metadata.js";
import {CLONE_MODES} from "./new.js";

/* Opens a form that creates the container form.values.id with the statement that the form composes. */
function containerDialog(title, {root}, form, drawFields) {
  const submit = async text => {
    const {id} = form.values;
    const onRejected = error => showRejection(form, error, []);
    /* An update would replace a container that another user has created since the form was opened. */
    const request = async () => {
      const latest = await fetchConfiguration();
      requireNewId(id, latest.root);
      return {do: "update", text, revision: latest.revision};
    };
    const result = await propose(title, request, {message: title, onRejected});
    if (result) dialog.close();
    goAfter(result, "resource", id);
  };
  const dialog = openDialog(title, () => drawFields((textOf, ...fields) =>
    form.draw({submit: SUBMIT, onSubmit: () => submit(textOf())}, nameField(form, root), fields)));
}

export function group(current, element) {
  const form = new Form({id: freeId(element, `${element.id}-group`)});
  const members = new Members(form, current.root, [element.id]);
  containerDialog(`Group ${element.id}`, current, form, draw =>
    draw(() => `group ${form.values.id} ${members.ids.join(" ")}\n`, members.draw()));
}

export function clone(current, element) {
  const form = new Form({id: freeId(element, `${element.id}-clone`), mode: "clone"});
  const primitives = element.tagName === "group" ? membersOf(element) : [element];
  containerDialog(`Clone ${element.id}`, current, form, draw =>
    allLoaded(primitives.map(one => agentMetadata(agentOf(one))), (...metadata) => draw(
      () => `clone ${form.values.id} ${element.id}${form.values.mode === "promotable" ? " meta promotable=true" : ""}\n`,
      form.field("mode", "Runs", {choices: CLONE_MODES.slice(0, metadata.some(canPromote) ? 2 : 1)}),
      el("p", {class: "dim help"}, "To limit the number of instances, edit the clone afterwards.",
        form.values.mode === "promotable" &&
          " To detect failures of the promoted instance, add a monitor with the role Promoted."))));
}

/* Removes a group or clone, and keeps what it contains. */
export async function dissolve(element) {
  const title = `${isClone(element) ? "Unclone" : "Ungroup"} ${element.id}`;
  const [first] = membersOf(element);
  const result = await propose(title, {do: "delete", ids: [element.id]}, {message: title});
  goAfter(result, ...first ? ["resource", first.id] : ["resources"]);
}

const withContents = element => [element.id, ...membersOf(element).flatMap(withContents)];

/* Deletes a resource with all that it contains. "force" stops what is running first, as the preview shows. */
export async function remove({revision}, element) {
  const ids = withContents(element);
  const title = `Delete ${element.id}${ids.length > 1 ? " and its contents" : ""}`;
  const result = await propose(title, {do: "delete", ids, force: true, revision}, {message: title});
  goAfter(result, isFenceAgent(agentOf(element)) ? "fencing" : "resources");
}
