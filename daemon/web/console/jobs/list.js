/* SPDX-License-Identifier: GPL-2.0-or-later */
/* List: the unfinished and finished jobs, and the queues. */

import {may} from "../core/access.js";
import {ask} from "../core/api.js";
import {el} from "../core/dom.js";
import {Form} from "../core/form.js";
import {clock} from "../core/format.js";
import {hasWords} from "../core/lists.js";
import {redraw} from "../core/state.js";
import {button, card, failure, heading, link, linkButton, loaded, pager, table} from "../core/widgets.js";
import {bar, countsText, isFinished, isOwn, jobControls, jobMark, poll, remarkOf} from "./common.js";

const POLL_MS = 2000;
/* A list of thousands of jobs takes many requests. */
const LONG_POLL_MS = 10000;
const LONG_LIST = 1000;
/* For one click. The first pages of the archive are mostly empty: the table still has their jobs. */
const ARCHIVE_JOBS = 100;
const ARCHIVE_PAGES = 30;

const FILTERS = {
  "All jobs": () => true,
  "Unfinished": job => !isFinished(job),
  "Finished": isFinished,
  "Failed or lost": job => job.parts.failed + job.parts.lost > 0 || job.expired,
  "My jobs": isOwn,
};

async function fetchJobs(schedule) {
  const jobs = [];
  let page = {above: 0};
  do {
    page = await ask("jobs", {all: true, above: page.above, schedule});
    jobs.push(...page.jobs);
  } while (page.above);
  return {...page, jobs};
}

const drawJobs = jobs => table("Jobs", ["Job", "State", "User", "Submitted", "Details", "Actions"], jobs.map(job => ({
  key: job.id,
  cells: [
    el("span", {class: "job-name"}, link(`${job.id} ${job.name ?? ""}`.trim(), "job", job.id)),
    jobMark(job), job.user, clock(job.submitted),
    el("div", {class: "job-remark"}, remarkOf(job),
      job.queue && el("p", {class: "dim"}, `Queue ${job.queue}`),
      job.parts.all > 1 && [bar(job.parts, job.parts.all), el("p", {class: "dim"}, countsText(job.parts))]),
    el("div", {class: "job-actions"}, jobControls(job, {isNamed: true})),
  ],
})));

const drawQueues = queues => table("Queues", ["Queue", "Running tasks", "Pending tasks", "Limit", "Limit per node"],
  queues.map(one => ({key: one.name,
                      cells: [one.name, one.running, one.waiting, one.at_once || "none", one.per_node || "none"]})));

/* The jobs that the job table no longer holds, which are loaded on request. */
class Archive {
  jobs = [];
  next = null; /* 0: there is no older job. */
  error = null;
  isLoading = false;

  constructor(schedule) {
    this.schedule = schedule;
  }

  async load(start) {
    if (this.isLoading) return;
    this.isLoading = true;
    try {
      const wanted = this.jobs.length + ARCHIVE_JOBS;
      this.error = null;
      this.next = start;
      for (let i = 0; i < ARCHIVE_PAGES && this.next > 0 && this.jobs.length < wanted; i++) {
        const page = await ask("jobs", {archive: this.next, schedule: this.schedule});
        this.jobs.push(...page.jobs);
        this.next = page.archive;
        if (page.unanswered) this.error = new Error(`the list may be incomplete: ${page.unanswered} did not respond`);
      }
    } catch (error) {
      this.error = error;
    }
    this.isLoading = false;
    redraw();
  }

  draw({archive}) {
    const start = this.next ?? archive;
    return [this.error && failure(this.error), start > 0 && el("div", {class: "row"},
      button("Load older jobs", () => this.load(start), {"aria-disabled": String(this.isLoading)}),
      el("span", {class: "dim"}, "Older jobs are archived; the filter applies to those that are loaded."))];
  }
}

export default function open({schedule}) {
  const form = new Form({show: "All jobs"});
  const archive = new Archive(schedule);
  const [jobPages, queuePages] = [pager(25), pager(10)];
  let listed = {value: undefined};

  const isShown = job => FILTERS[form.values.show](job) &&
    hasWords(`${job.id} ${job.name ?? ""} ${job.user} ${job.queue ?? ""}`, form.values.text);

  const drawList = answer => {
    const all = [...new Map([...archive.jobs, ...answer.jobs].map(job => [job.id, job])).values()];
    const shown = all.filter(isShown).sort((a, b) => isFinished(a) - isFinished(b) || b.id - a.id);
    return [
      el("section", {class: "card stack", id: "jobs"},
        all.length > 0 && el("div", {class: "row"},
          form.field("text", "Find a job", {type: "search", placeholder: "ID, name or user"}),
          form.field("show", "Show", {choices: Object.keys(FILTERS)})),
        shown.length > 0 ? jobPages(shown, drawJobs) : el("p", {class: "dim"},
          all.length > 0 ? "No job matches. Change the filter to see more."
          : schedule ? "This schedule has no recent job."
          : ["There are no jobs. A job is a command that the cluster runs on a node with spare capacity. ",
             may("jobs") ? "Choose New job to submit one." : "To submit jobs, ask to be added to the group muster-job."]),
        archive.draw(answer)),
      answer.queues.length > 0 && card("Queues", queuePages(answer.queues, drawQueues)),
    ];
  };

  return () => {
    const isLong = listed.value?.jobs.length > LONG_LIST;
    listed = poll(`jobs ${schedule}`, () => fetchJobs(schedule), isLong ? LONG_POLL_MS : POLL_MS);
    return [
      heading(schedule ? `Jobs of schedule ${schedule}` : "Jobs",
        schedule ? linkButton("All jobs", "jobs") : may("jobs") && linkButton("New job", "new-job")),
      loaded(listed, drawList),
    ];
  };
}
