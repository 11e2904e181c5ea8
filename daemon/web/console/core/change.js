/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Change: the one way in which the console changes the cluster.
 *
 * Invariant: a change is applied only after its preview was shown, and only if the
 * configuration is still at the revision for which the preview was made. */

import {CommandError, run} from "./api.js";
import {openDialog} from "./dialog.js";
import {el} from "./dom.js";
import {Form} from "./form.js";
import {count, sentence} from "./format.js";
import {refreshStatus} from "./live.js";
import {drawNow, state} from "./state.js";
import {button, difference, failure} from "./widgets.js";

function drawPreview({answer, remarks}, describe) {
  const plan = answer?.plan;
  const steps = plan?.actions.filter(action => action.node && !action.interval) ?? [];
  const warnings = [...plan?.warnings.map(one => one.text ?? one) ?? [], answer?.alarm, ...remarks];
  return el("div", {class: "stack", id: "plan"},
    plan && el("ul", null, plan.services.length ? plan.services.map(one => el("li", null, one.text))
                                                : el("li", null, "No resource is interrupted.")),
    describe?.(answer),
    warnings.filter(text => text).map(text => el("p", {class: "warn"}, sentence(text))),
    answer?.difference && difference(answer.difference),
    steps.length > 0 && el("details", null, el("summary", null, count(steps.length, "action")),
      el("ol", null, steps.map(step => el("li", null, `${step.task} ${step.resource || ""} on ${step.node}`,
        step.cause && el("span", {class: "dim"}, `: ${step.cause}`))))));
}

async function succeed(request) {
  const result = await run(request);
  if (result.code !== 0) throw new CommandError(result);
  return result;
}

/* Previews an action of action.def in a dialog, and applies it if the user agrees. Resolves, when
 * the dialog is closed, to the result of the command, or to null if it was not applied.
 *
 * request      the action, or an async function that returns it
 * message      the reason to record if the user gives none; false if the action takes none
 * confirm      a name that the user must type first
 * describe     draws more of the answer to the preview
 * onRejected   gets the error if the preview fails; the dialog then closes instead of showing it */
export function propose(title, request, {message, confirm, describe, onRejected} = {}) {
  const form = new Form();
  const change = {action: null, preview: null, result: null, error: null, progress: "Planning …"};
  const show = (fields, selector) => {
    Object.assign(change, fields);
    drawNow();
    dialog.element.querySelector(selector)?.focus();
  };
  const apply = async ({reason}) => {
    const {action, preview} = change;
    show({progress: "Applying …"}, "button");
    try {
      const result = await succeed({...action, preview: false, revision: message === false ? null : action.revision ?? preview.answer?.revision,
                                    message: reason || message || null});
      show({result, progress: null}, "button");
    } catch (error) {
      show({error, progress: null}, "button");
    }
    state.changes++;
    refreshStatus();
  };
  const draw = () => [
    el("p", {id: "outcome", role: "status", class: change.result ? "good" : "dim"},
      change.result ? `Done: ${change.result.answer?.text || change.result.remarks.join(" ") || "as planned"}` : change.progress),
    change.error && failure(change.error),
    change.preview && !change.result && drawPreview(change.preview, describe),
    change.preview && !change.progress && !change.result && !change.error && form.draw(
      {submit: "Apply", onSubmit: apply, controls: button("Cancel", () => dialog.close())},
      confirm && form.field("confirm", `Type ${confirm} to confirm`,
        {isRequired: true, check: text => text !== confirm && `this is not ${confirm}`}),
      message !== false && form.field("reason", "Reason", {placeholder: message})),
  ];
  const {promise, resolve} = withResolvers();
  const dialog = openDialog(title, draw, () => resolve(change.result));
  (async () => {
    try {
      const action = typeof request === "function" ? await request() : request;
      show({action, preview: await succeed({...action, preview: true}), progress: null}, "input, .main");
    } catch (error) {
      if (!onRejected) return show({error, progress: null}, "button");
      dialog.close();
      onRejected(error);
    }
  })();
  return promise;
}

function withResolvers() {
  let resolve;
  const promise = new Promise(callback => { resolve = callback; });
  return {promise, resolve};
}
