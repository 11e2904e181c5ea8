/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Submit: the form for a new job.
 *
 * Invariant: a submission whose response was lost is not repeated unknowingly. The requests of one
 * dialog have the same nonce, and the form warns before it opens another. */

import {may} from "../core/access.js";
import {ask} from "../core/api.js";
import {goAfter, propose} from "../core/change.js";
import {el} from "../core/dom.js";
import {Form} from "../core/form.js";
import {fieldOf} from "../core/rejection.js";
import {query, state} from "../core/state.js";
import {heading, linkButton} from "../core/widgets.js";
import {drawJobsPreview, newNonce} from "./common.js";

/* Fields that are named after their option of "muster job submit". */
const OPTIONS = ["name", "array", "node", "queue", "limit", "retries", "at", "directory"];

function requestOf(values, nonce) {
  const text = values.command.trim();
  const isScript = text.includes("\n") || text.startsWith("#!");
  const request = {
    ...isScript ? {do: "job-submit", script: `${text}\n`} : {do: "job-run", command: text},
    ...Object.fromEntries(OPTIONS.map(name => [name, values[name]?.trim() || null])),
    need: values.need?.split(/[\s,]+/).filter(Boolean), once: Boolean(values.once), hold: Boolean(values.hold), nonce,
  };
  /* The default would be the name of the shell. */
  request.name ??= isScript ? "script" : text.split(/\s/)[0].split("/").at(-1).slice(0, 40) || null;
  return request;
}

/* No job has a higher ID, so the answer has only the queues. */
const fetchQueues = () => ask("jobs", {above: Number.MAX_SAFE_INTEGER});

const choices = (none, names) => [["", none], ...names];

export default function open() {
  const form = new Form();
  let isProposing = false;
  let wasSent = false;

  const onSubmit = async values => {
    if (isProposing) return;
    if (wasSent) {
      wasSent = false;
      return form.reject("the job may have been submitted already; check the list of jobs in another tab, " +
                         "and choose Preview again only if it is missing");
    }
    isProposing = true;
    const result = await propose("Submit job", requestOf(values, newNonce()), {
      message: false, describe: drawJobsPreview, onApply: () => { wasSent = true; },
      onRejected: error => form.reject(error.message, fieldOf(error))});
    isProposing = false;
    goAfter(result, "job", result?.answer.id);
  };

  const drawForm = () => {
    const queues = query("queues", fetchQueues, {refresh: "revision"}).value?.queues ?? [];
    return form.draw({submit: "Preview", onSubmit, controls: linkButton("Cancel", "jobs")},
      form.field("command", "Command or script", {type: "textarea", isRequired: true,
        check: text => !text.trim() && "this field is required",
        help: `Runs as ${state.me.user}, with /bin/sh unless the first line is a #! line.`}),
      el("div", {class: "job-fields"},
        form.field("name", "Name", {help: "Shown in the list of jobs."}),
        form.field("array", "Array", {placeholder: "one task",
          help: "1-500%20 runs 500 tasks, 20 at a time. Each has its index in $MUSTER_JOB_TASK."}),
        form.field("node", "Node", {choices: choices("Any node", state.status.nodes.map(node => node.name))}),
        queues.length > 0 && form.field("queue", "Queue", {choices: choices("No queue", queues.map(queue => queue.name))})),
      el("details", null, el("summary", null, "More options"), el("div", {class: "job-fields"},
        form.field("need", "Needs", {placeholder: "cpu=1", help: "For each task, such as cpu=2 memory=4G."}),
        form.field("limit", "Time limit", {placeholder: "none", help: "For each task, such as 30m or 2h."}),
        form.field("retries", "Retries", {placeholder: "0", help: "How often a failed task is retried."}),
        form.field("at", "Start time", {placeholder: "now", help: "2h from now, or 22:00 in the node's time zone."}),
        form.field("directory", "Directory", {help: "Default: your home directory, or / if you have none on this node."}),
        form.field("once", "Never start a task twice", {type: "checkbox",
          help: "If its node fails, the task is lost instead of restarted."}),
        form.field("hold", "Hold until released", {type: "checkbox"}))));
  };

  return () => [heading("New job"), el("section", {class: "card job-form"}, may("jobs") ? drawForm()
    : state.permissions && el("p", null, "You may not submit jobs. Ask an administrator to add you to the group muster-job."))];
}
