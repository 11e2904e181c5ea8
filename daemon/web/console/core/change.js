/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Change: the one way in which the console changes the cluster.
 *
 * Invariants: a change is applied only after its preview was shown, at most once for each
 * preview, and only if the configuration is still at the revision for which the preview was made. */

import {CommandError, run} from "./api.js";
import {openDialog} from "./dialog.js";
import {el} from "./dom.js";
import {Form} from "./form.js";
import {sentence} from "./format.js";
import {doubtOf} from "./health.js";
import {fetchStatus} from "./live.js";
import {previewOf, progressOf} from "./preview.js";
import {drawChangesSince} from "./revisions.js";
import {drawNow, state} from "./state.js";
import {button, failure, link, pathTo} from "./widgets.js";

/* Exit statuses of muster(8). */
const FAILED = 1, USAGE = 2, CONFLICT = 5;

const OUTCOMES = {
  planning: ["dim", "Planning …"],
  unchanged: ["dim", "Nothing to change: the cluster is already configured that way."],
  refused: ["bad", "This change would be refused."],
  applying: ["dim", "Applying … The change continues if you close this dialog."],
  conflict: ["warn", "Nothing was changed, because the configuration was modified meanwhile:"],
  unknown: ["warn", "The result is unknown: the change might have been applied."],
};

class Change {
  constructor(title, request, options) {
    Object.assign(this, {title, request, options, form: new Form(), result: null, isForced: false});
    this.isJob = options.message === false;
    this.address = location.hash;
    this.closed = new Promise(resolve => { this.resolve = resolve; });
    this.phase = "planning";
    this.open();
    this.plan();
  }

  open() {
    this.isOpen = true;
    this.dialog = openDialog(this.title, () => this.draw(), () => {
      this.isOpen = false;
      if (this.phase !== "applying") this.resolve(this.result);
    });
    /* A key that is held down must not apply a preview that the user has not read. */
    this.dialog.element.addEventListener("keydown", event => event.repeat && event.key === "Enter" && event.preventDefault());
  }

  /* The focus never rests on a button, where a second Enter would do something else. */
  enter(phase, fields) {
    Object.assign(this, {phase, error: null}, fields);
    drawNow();
    const find = selector => this.dialog.element.querySelector(selector);
    (find("form input") ?? find("#outcome")).focus({preventScroll: true});
  }

  async plan() {
    const {onRejected, isStrict} = this.options;
    this.enter("planning");
    try {
      const request = typeof this.request === "function" ? await this.request() : this.request;
      this.action = {...request, ...this.isForced && {force: true}, ...this.keepsUnknown && {keep: true}};
      const preview = await run({...this.action, preview: true});
      const answer = preview.answer ?? {};
      const flaw = isStrict && answer.diagnostics?.find(one => one.severity === "error");
      this.revision = this.isJob ? null : this.action.revision ?? answer.revision;
      if (preview.code === CONFLICT) return this.enter("conflict");
      if (preview.code !== 0) throw new CommandError(preview);
      if (flaw) throw new CommandError({...preview, answer: {...answer, error: flaw.text}});
      const isUnchanged = answer.unchanged && !("plan" in answer);
      this.enter(isUnchanged ? "unchanged" : answer.refusals ? "refused" : "ready",
                 {preview, drawPreview: previewOf(preview, this.options.summary)});
    } catch (error) {
      if (!onRejected || !this.isOpen) return this.enter("failed", {error});
      this.dialog.close();
      onRejected(error);
    }
  }

  async apply({reason}) {
    if (this.phase !== "ready") return;
    /* run() sends nothing then, so its error is a certain failure. */
    const isBlocked = Boolean(doubtOf(state));
    this.options.onApply?.();
    this.enter("applying");
    const result = await run({...this.action, preview: false, revision: this.revision,
                              message: reason || this.options.message || null}).catch(error => ({error}));
    if (result.code === 0) {
      this.enter("done", {result: {...result, address: this.address},
                          drawProgress: progressOf(this.preview), isStatusNew: false});
    } else {
      /* A change that did not succeed must not go unnoticed. */
      if (!this.isOpen && state.me) this.open();
      if (result.code === CONFLICT) this.enter("conflict");
      else this.enter(isBlocked || [FAILED, USAGE].includes(result.code) ? "failed" : "unknown",
                      {error: result.error ?? new CommandError(result)});
    }
    if (!this.isOpen) this.resolve(this.result);
    state.changes++;
    await fetchStatus();
    this.isStatusNew = true;
    drawNow();
  }

  outcome() {
    if (this.phase !== "done") return OUTCOMES[this.phase] ?? ["dim", ""];
    const {answer, remarks} = this.result;
    /* The daemon's text is a bare "done" for most requests, and does not mention what is deferred. */
    const text = this.preview.answer?.deferred ? "" : answer?.text || remarks.join(" ");
    return ["good", `Done: ${answer?.revision ? `the change is committed as revision ${answer.revision}`
                                             : text && text !== "done" ? text : "the cluster has accepted the request"}.`];
  }

  drawPlan() {
    return el("div", {class: "stack", id: "plan", key: "plan"},
      this.options.describe?.(this.preview.answer), this.drawPreview({hasVerdict: !this.isJob, danger: this.options.danger}));
  }

  drawForm() {
    const {confirm, message} = this.options;
    return el("div", {class: "change-controls", key: "controls"}, this.form.draw(
      {submit: "Apply", onSubmit: values => this.apply(values), controls: button("Cancel", () => this.dialog.close())},
      confirm && this.form.field("confirm", `Type ${confirm} to confirm`,
        {isRequired: true, check: text => text !== confirm && `the text must be ${confirm}`}),
      !this.isJob && this.form.field("reason", "Reason", {placeholder: message})));
  }

  drawRefusals() {
    const {refusals} = this.preview.answer;
    return [
      refusals.map(one => el("p", null, sentence(one.text))),
      this.preview.answer.unknown_writer && el("div", {class: "row"}, button("Keep those values", () => {
        this.keepsUnknown = true;
        this.plan();
      }), el("span", {class: "dim"}, "Previews the change with --keep-unknown.")),
      refusals.every(one => one.forcible) && el("div", {class: "row"}, button("Override", () => {
        this.isForced = true;
        this.plan();
      }, {class: "danger"}), el("span", {class: "dim"}, "Previews the change with --force.")),
    ];
  }

  draw() {
    const [color, text] = this.outcome();
    /* A request that names its own revision would meet the same conflict again. */
    const canRepeat = this.phase !== "conflict" || typeof this.request === "function" || !this.request.revision;
    const again = canRepeat && el("div", {class: "row"}, button("Preview again", () => this.plan(), {class: "main"}));
    return [
      el("p", {id: "outcome", role: "status", tabindex: -1, class: text ? color : "unseen"}, text),
      this.error && failure(this.error),
      {
        ready: () => [this.drawPlan(), this.drawForm()],
        refused: () => [this.drawRefusals(), this.drawPlan()],
        applying: () => this.drawPlan(),
        done: () => [
          this.result.answer?.revision && this.result.remarks.filter(one => !this.preview.remarks.includes(one))
            .map(one => el("p", {class: "warn"}, sentence(one))),
          !this.isJob && el("div", {id: "progress", class: "stack", role: "status"},
            this.drawProgress(this.isStatusNew && !doubtOf(state) ? state.status : null)),
        ],
        conflict: () => [drawChangesSince(this.revision), again],
        failed: () => again,
        unknown: () => [el("p", null, "Before you repeat the change, check the ",
          this.isJob ? link("jobs", "jobs")
            : [link("revisions", "revisions"), " and the ", link("events", "events")], "."), again],
      }[this.phase]?.(),
    ];
  }
}

/* Previews an action of action.def in a dialog, and applies it if the user agrees. Resolves, when
 * the dialog is closed, to the result of the command, or to null if it is not known to be applied.
 *
 * request      the action, or an async function that returns it for each preview
 * message      the reason to record if the user gives none; false for an action on jobs, which
 *              has no reason and does not depend on the configuration
 * confirm      a name that the user must type first
 * summary      a sentence to show in place of the difference
 * danger       a warning that heads the preview, in place of a reassuring verdict
 * describe     gets the answer of the dry run, and returns further elements for the preview
 * onApply      is called before the change is sent
 * onRejected   gets the error if the preview fails; the dialog then closes instead of showing it
 * isStrict     an error that does not stop the command, such as a missing parameter, fails the preview */
export const propose = (title, request, options = {}) => new Change(title, request, options).closed;

/* Opens a view if 'result' of propose() says that the change was applied, unless the user has gone elsewhere. */
export function goAfter(result, ...parts) {
  if (result?.address === location.hash) location.hash = pathTo(...parts);
}
