/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Draft: the text in the editor, and the configuration that it was made from.
 *
 * Invariant: typed text is dropped only when it is applied or discarded. It outlives the view and
 * the login, but stays in memory and with its user, because it can contain passwords. */

import {may} from "../core/access.js";
import {read} from "../core/api.js";
import {briefly} from "../core/format.js";
import {state} from "../core/state.js";
import {append, merge, statementsOf} from "./crm.js";

const drafts = new Map();

export const isEdited = draft => draft.text !== draft.base;

/* Returns the user's {text, base, revision}; they are null until the first rebase(). */
export function currentDraft() {
  if (!drafts.has(state.me.user)) drafts.set(state.me.user, {text: null, base: null, revision: null});
  return drafts.get(state.me.user);
}

/* Resolves to {crm, revision}. */
export const fetchText = () => read("show");

/* Carries the edits over to another revision. Returns the IDs of the objects in conflict. */
export function rebase(draft, {crm, revision}) {
  const {text, conflicts} = !isEdited(draft) ? {text: crm, conflicts: []}
    : crm === draft.base ? {text: draft.text, conflicts: []} : merge(draft.base, draft.text, crm);
  Object.assign(draft, {text, base: crm, revision});
  return conflicts;
}

/* Returns the action that makes the edits. In a partial view, an unchanged statement can refer to
 * a hidden object, and would be refused; blank lines take its place. */
export function actionOf({text, base}) {
  if (may("read-all")) return {do: "apply", text, edited: true};
  const old = new Map(statementsOf(base).map(one => [one.key, one]));
  const changed = statementsOf(text).map(one => {
    const isSame = old.get(one.key)?.text === one.text;
    /* An update cannot remove an option from a set. */
    if (isSame || !/^\s*(property|rsc_defaults|op_defaults)\s/m.test(one.text)) old.delete(one.key);
    return isSame ? one.text.replace(/.+/g, "") : one.text;
  });
  const hasDeletion = [...old.values()].some(one => one.id);
  return {...hasDeletion ? {do: "apply", text} : {do: "update", text: changed.join("\n")}, edited: true};
}

/* Returns a request for propose() that applies the edits, and keeps what others have changed. */
export const applyDraft = draft => async () => {
  const conflicts = rebase(draft, await fetchText());
  if (conflicts.length) {
    throw new Error(`another user has also changed ${briefly(conflicts)}; in the editor, keep one version ` +
                    "of what is between <<<<<<< and >>>>>>>");
  }
  return {...actionOf(draft), revision: draft.revision};
};

/* Adds statements to the end of the user's draft. */
export async function appendToDraft(text) {
  const draft = currentDraft();
  if (!isEdited(draft)) rebase(draft, await fetchText());
  draft.text = append(draft.text, text);
}

addEventListener("beforeunload", event => [...drafts.values()].some(isEdited) && event.preventDefault());
