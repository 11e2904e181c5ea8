/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Editor: the configuration as text. A dry run checks the text whenever the user pauses. */

import {may} from "../core/access.js";
import {CommandError, run} from "../core/api.js";
import {propose} from "../core/change.js";
import {openDialog} from "../core/dialog.js";
import {el} from "../core/dom.js";
import {count, sentence} from "../core/format.js";
import {drawChangesSince} from "../core/revisions.js";
import {invalidate, query, redraw, revision, state} from "../core/state.js";
import {button, failure, heading, link, pager} from "../core/widgets.js";
import {CodeField} from "./code.js";
import {statementsOf} from "./crm.js";
import {actionOf, applyDraft, currentDraft, fetchText, isEdited, rebase} from "./draft.js";

const PAUSE_MS = 500;
const RETRY_MS = 5000;
const NO_PROBLEMS = [];

/* Places a diagnostic that names an object, and perhaps an attribute, but no line. */
function locate({object, name}, statements, lines) {
  const found = statements.find(one => one.key === object) ?? statements.find(one => one.id === object);
  if (!object || !found) return {line: null};
  for (let line = found.line; name && line < Math.min(found.end, lines.length); line++) {
    const column = lines[line].replace(/[\t:]/g, " ").indexOf(` ${name}=`) + 1;
    if (column) return {line, column, width: name.length};
  }
  return {line: found.line};
}

/* Resolves to the problems of a draft, with lines and columns from 0. */
async function check({text, base}) {
  const result = await run({...actionOf({text, base}), preview: true});
  const {diagnostics = [], refusals = []} = result.answer ?? {};
  const [statements, lines] = [statementsOf(text), text.split("\n")];
  const problems = diagnostics.filter(one => one.severity !== "info").map(one => ({
    severity: one.severity,
    text: one.text + (one.suggestion ? `; did you mean "${one.suggestion}"?` : ""),
    ...one.line ? {line: one.line - 1, column: one.column - 1, width: one.width} : locate(one, statements, lines),
  }));
  const general = refusals.map(one => one.text);
  if (result.code !== 0 && !problems.some(one => one.severity === "error")) general.push(new CommandError(result).message);
  return [...general.map(message => ({severity: "error", text: message, line: null})), ...problems]
    .sort((a, b) => a.severity.localeCompare(b.severity) || a.line - b.line);
}

function summaryOf(problems) {
  const errors = problems.filter(one => one.severity === "error").length;
  const parts = [errors && count(errors, "error"), problems.length > errors && count(problems.length - errors, "warning")];
  return [errors ? "bad" : problems.length ? "warn" : "good", parts.filter(Boolean).join(", ") || "No new errors or warnings"];
}

function confirmDiscard(draft) {
  const dialog = openDialog("Discard your changes?", () => [
    el("p", null, "The editor returns to the configuration of the cluster. This cannot be undone."),
    el("div", {class: "row"}, button("Discard", () => {
      draft.text = draft.base;
      dialog.close();
    }, {class: "danger"}), button("Keep editing", () => dialog.close())),
  ]);
}

class Editor {
  constructor(id) {
    this.draft = currentDraft();
    this.wanted = id;    /* The object to go to. */
    this.missing = null; /* That object, if the text does not have it. */
    this.checked = {text: null, problems: NO_PROBLEMS, error: null};
    this.isWaiting = false; /* For the user to pause, or for a check. */
    this.isProposing = false;
    this.page = pager(5);
    this.field = new CodeField(text => {
      this.draft.text = text;
      this.typedAt = performance.now();
      redraw();
    });
  }

  /* Checks never overlap, and none is left to start after the view is closed. */
  async checkIfDue() {
    const {text} = this.draft;
    const pause = PAUSE_MS - (performance.now() - (this.typedAt ?? -PAUSE_MS));
    const isDue = this.checked.text !== text || this.checked.error && performance.now() > this.checked.retryAt;
    if (this.isWaiting || !isDue) return;
    this.isWaiting = true;
    if (pause > 0) await new Promise(done => setTimeout(done, pause));
    else this.checked = await check(this.draft).then(problems => ({text, problems}),
      error => ({text, problems: NO_PROBLEMS, error, retryAt: performance.now() + RETRY_MS}));
    this.isWaiting = false;
    redraw();
  }

  async preview() {
    const {draft} = this;
    this.isProposing = true;
    let sent;
    const request = async () => {
      const action = await applyDraft(draft)();
      sent = draft.text;
      return action;
    };
    /* What was typed after the dialog was closed remains an edit. */
    if (await propose("Change the configuration", request, {message: "edited in the web console"})) draft.base = sent;
    this.isProposing = false;
    invalidate("crm");
  }

  drawProblems() {
    const {text, problems, error} = this.checked;
    const [color, summary] = text !== this.draft.text ? ["dim", "Checking …"]
      : error ? ["warn", `Cannot check the text: ${error.message}`] : summaryOf(problems);
    return [
      el("p", {id: "check", role: "status", class: color}, summary),
      this.page(problems, shown => el("ul", {class: "list"}, shown.map(one => el("li", null,
        one.line !== null && [button(`Line ${one.line + 1}`,
          () => this.field.goTo(one.line, one.column), {class: "code-jump"}), " "],
        el("span", {class: one.severity === "error" ? "bad" : "warn"}, `${sentence(one.severity)}: `), one.text)))),
    ];
  }

  drawText(latest) {
    const {draft} = this;
    const isWritable = may("configuration");
    const hasEdits = isEdited(draft);
    if (this.wanted) {
      const {line} = locate({object: this.wanted}, statementsOf(draft.text), []);
      if (line === null) this.missing = this.wanted;
      else this.field.goTo(line);
      this.wanted = null;
    }
    if (hasEdits && !this.isProposing) this.checkIfDue();
    return [
      this.missing && el("p", {class: "warn"}, `Object "${this.missing}" was not found in the configuration.`),
      hasEdits && !this.isProposing && latest && latest.crm !== draft.base && latest.revision === revision() &&
        el("section", {id: "meanwhile", class: "card stack"},
          el("h2", null, "The configuration was changed while you were editing"), drawChangesSince(draft.revision),
          el("div", {class: "row"}, button("Merge into my text", () => rebase(draft, latest)))),
      el("div", {key: "field"}, this.field.draw({text: draft.text,
        problems: hasEdits ? this.checked.problems : NO_PROBLEMS, isReadOnly: !isWritable})),
      el("div", {key: "problems", class: "stack code-problems"}, hasEdits ? this.drawProblems() : el("p", {class: "dim"},
        "This is ", link(`revision ${draft.revision}`, "revision", draft.revision), ". ",
        isWritable ? "The text is checked as you type; nothing changes until you apply its preview. See muster-crm(7)."
                   : "You have read-only access; to edit the text, ask an administrator for write access.")),
      state.permissions && !may("read-all") &&
        el("p", {class: "dim"}, "Your roles hide a part of the configuration. Your changes leave that part as it is."),
    ];
  }

  draw() {
    const {draft} = this;
    const {value: latest, error} = query("crm", fetchText, {refresh: "revision"});
    if (latest && latest !== this.latest && !isEdited(draft)) rebase(draft, this.latest = latest);
    return [
      heading("Configuration", may("configuration") && draft.text !== null && [
        isEdited(draft) && button("Discard changes", () => confirmDiscard(draft), {key: "discard"}),
        button("Preview", () => this.preview(), {class: "main", key: "preview"})]),
      error && failure(error),
      draft.text !== null ? this.drawText(latest) : !error && el("p", {class: "dim"}, "Loading …"),
    ];
  }
}

export default function open({id}) {
  const editor = new Editor(id);
  return () => editor.draw();
}
