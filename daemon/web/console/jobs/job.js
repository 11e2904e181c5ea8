/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Job: the page of one job, with its progress, its runs and the output of any task. */

import {ask} from "../core/api.js";
import {el} from "../core/dom.js";
import {Form} from "../core/form.js";
import {clock, dateTime, duration, sentence, span} from "../core/format.js";
import {age} from "../core/state.js";
import {
  button, card, facts, heading, link, linkButton, loaded, nodeLink, pager, resourceLink, stateMark, table,
} from "../core/widgets.js";
import {MARKS, isFinished, isOwn, isSuccess, jobControls, jobLink, jobMark, poll, remarkOf, resultOf} from "./common.js";
import {Output} from "./output.js";
import {drawProgress} from "./progress.js";

const POLL_MS = 1000;
/* The answer for a large array is large. */
const LARGE_POLL_MS = 5000;
const LARGE_ARRAY = 500;
const FINISHED_POLL_MS = 30000;

async function fetchJob(id, task) {
  if (!/^[1-9]\d{0,14}$/.test(id)) throw new Error("a job ID is a number; choose a job from the list");
  const {jobs: [job]} = await ask("jobs", {id: Number(id), task});
  if (!job) throw new Error("job not found; the results of a job are kept for seven days");
  return job;
}

function intervalOf(job) {
  if (job && isFinished(job)) return FINISHED_POLL_MS;
  return job?.parts.all > LARGE_ARRAY ? LARGE_POLL_MS : POLL_MS;
}

/* Newest first. */
const runsOf = job => [...new Map([...job.ends, ...job.runs].map(run => [run.run, run])).values()].sort((a, b) => b.run - a.run);

const quote = word => /^[\w%+,./:=@-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;

function drawDetails(job) {
  const jobs = ids => ids?.length > 0 && el("div", {class: "row"}, ids.map(jobLink));
  const details = {
    "Command": job.script_size > 0 ? `A script of ${job.script_size} bytes`
      : job.command?.length > 0 && el("code", null, job.command.map(quote).join(" ")),
    "User": job.user,
    "Schedule": job.schedule && link(job.schedule, "schedules"),
    "Submitted": dateTime(job.submitted),
    "Not before": job.not_before && dateTime(job.not_before),
    "Start deadline": job.begin_by && dateTime(job.begin_by),
    "Finished": job.ended && dateTime(job.ended),
    "Only on node": job.node && nodeLink(job.node),
    "With resource": job.resource && resourceLink(job.resource),
    "After success of": jobs(job.after),
    "After failure of": jobs(job.after_failure),
    "After": jobs(job.after_any),
    "Queue": job.queue,
    "Priority": job.priority,
    "Needs": Object.entries(job.needs ?? {}).map(([name, amount]) => `${name}=${amount}`).join(" "),
    "Tasks at a time": job.at_once,
    "Time limit": job.limit_ms && span(job.limit_ms),
    "Retries": job.retries,
    "If its node fails": job.once ? "Not started again" : "Restarted after fencing",
    "Directory": job.folder,
    "Output file": job.output,
  };
  return card("Details", facts(Object.entries(details)));
}

function runMark(run) {
  if (!run.how) return stateMark(run.stopping ? ["warn", "■", "Stopping"] : MARKS.running);
  if (isSuccess(run)) return stateMark(MARKS.ok);
  return stateMark([run.how === "stopped" ? "dim" : "bad", "✗", sentence(resultOf(run))]);
}

/* Which task and run the user reads. */
class Selection {
  form = new Form();
  task = null; /* Null: the first. */
  run = null;  /* Null: the newest. */
  output = null;

  choose(task, run) {
    Object.assign(this, {task, run});
    this.form.values.task = String(task);
  }

  drawChooser(job) {
    const {first_index: first, index_step: step} = job;
    const last = first + (job.parts.all - 1) * step;
    const range = `${first} to ${last}${step > 1 ? ` in steps of ${step}` : ""}`;
    const check = text => !(/^\d+$/.test(text) && text >= first && text <= last && (text - first) % step === 0) &&
      `this job has the tasks ${range}`;
    return el("div", {class: "job-chooser"},
      this.form.draw({submit: "Show output", onSubmit: ({task}) => this.choose(Number(task || first), null)},
        this.form.field("task", "Task", {placeholder: range, check})));
  }

  drawRun(job) {
    const run = runsOf(job).find(one => this.run === null || one.run === this.run);
    if (!run) return el("p", {class: "dim"}, job.task?.state === "ended" || isFinished(job)
      ? "No run of this task is recorded." : "The task has not started. Its output will appear here.");
    if (this.output?.source.run !== run.run) this.output = new Output(job.id, run);
    return [
      el("p", null, job.parts.all > 1 && `Task ${run.part}, `, job.parts.all > 1 ? "attempt" : "Attempt",
        ` ${run.tries} on ${run.node ?? "an unknown node"}: `, runMark(run)),
      job.output ? el("p", {class: "dim"}, `The job writes its output to ${job.output} on that node.`)
                 : this.output.draw(Boolean(run.how)),
    ];
  }

  draw(job) {
    if (!isOwn(job)) return card("Output", el("p", {class: "dim"},
      `Only ${job.user === "root" ? "" : `${job.user} and `}root can read the output of this job. On a node, use `,
      el("code", null, `muster job output ${job.id}`), "."));
    if (job.parts.all === 1) return card("Output", this.drawRun(job));
    const task = this.task ?? job.first_index;
    const interval = isFinished(job) ? FINISHED_POLL_MS : 2 * POLL_MS;
    return card("Output", this.drawChooser(job),
      loaded(poll(`task ${job.id}.${task}`, () => fetchJob(job.id, task), interval), one => this.drawRun(one)));
  }
}

export default function open({id}) {
  const selection = new Selection();
  const filter = new Form();
  const [nodePages, runPages] = [pager(20), pager(10)];
  let found = {value: undefined};

  const drawRuns = job => {
    const isArray = job.parts.all > 1;
    const runs = runsOf(job).filter(run => !filter.values.failures || (run.how && !isSuccess(run)));
    const show = run => {
      selection.choose(run.part, run.run);
      document.getElementById("job-output").focus();
    };
    const draw = shown => table("Runs", [isArray ? "Task" : "Attempt", "Node", "Result", "Started", "Duration", "Output"],
      shown.map(run => ({key: run.run, cells: [
        isArray ? run.part : run.tries, run.node && nodeLink(run.node), runMark(run), run.since && clock(run.since),
        run.ended && run.since ? duration(Math.max(0, Date.parse(run.ended) - Date.parse(run.since))) : age(run.since),
        isOwn(job) && button("Show", () => show(run), {"aria-label": `Show task ${run.part}, attempt ${run.tries}`}),
      ]})));
    return job.runs.length + job.ends.length > 0 && card("Runs",
      isArray && filter.field("failures", "Only unsuccessful runs", {type: "checkbox"}),
      runs.length > 0 ? runPages(runs, draw) : el("p", {class: "dim"}, "No listed run was unsuccessful."),
      job.ends_omitted > 0 && el("p", {class: "dim help"}, `${job.ends_omitted} more runs are listed by `,
        el("code", null, `muster job show --full ${job.id}`), "."));
  };

  const draw = job => [
    el("p", {id: "job-state", class: "row"}, jobMark(job), el("span", null, remarkOf(job))),
    el("div", {class: "columns"},
      el("div", {class: "stack"}, job.parts.all > 1 && drawProgress(job, nodePages),
        el("div", {id: "job-output", key: "output", tabindex: -1}, selection.draw(job))),
      el("div", {class: "stack job-runs"}, drawDetails(job), drawRuns(job))),
  ];

  return () => {
    found = poll(`job ${id}`, () => fetchJob(id), intervalOf(found.value));
    const job = found.value;
    return [heading(job?.name ? `Job ${id}: ${job.name}` : `Job ${id}`, job && jobControls(job), linkButton("All jobs", "jobs")),
            loaded(found, draw)];
  };
}
