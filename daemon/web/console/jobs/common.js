/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Common: how the views of jobs show a job's state, progress and controls. */

import {may} from "../core/access.js";
import {propose} from "../core/change.js";
import {el} from "../core/dom.js";
import {briefly, count} from "../core/format.js";
import {invalidate, query, state} from "../core/state.js";
import {button, link, stateMark, table} from "../core/widgets.js";

const PREVIEW_ROWS = 20;
const PAUSE_MS_MAX = 4000;
const changesSeen = new WeakMap();

export const MARKS = {
  running: ["good", "▶", "Running"],
  waiting: ["dim", "○", "Pending"],
  held: ["warn", "‖", "Held"],
  ok: ["good", "✓", "Succeeded"],
  failed: ["bad", "✗", "Failed"],
  lost: ["bad", "?", "Lost"],
  cancelled: ["dim", "–", "Cancelled"],
};

/* The keys of a job's task counts, in the order of the progress bar. */
const COUNTS = ["ok", "failed", "lost", "cancelled", "running", "waiting"];

/* A query that loads after each event of the cluster, and at an interval: not all progress is an event. */
export function poll(key, load, intervalMs) {
  const entry = query(key, load, {refresh: intervalMs, pauseMs: Math.min(intervalMs / 2, PAUSE_MS_MAX)});
  if ((changesSeen.get(entry) ?? state.changes) !== state.changes) invalidate(key);
  changesSeen.set(entry, state.changes);
  return entry;
}

export const isFinished = job => job.state === "ended";

export const isOwn = job => job.user === state.me.user;

export const jobMark = job =>
  stateMark(MARKS[job.outcome ?? (job.held && job.state === "waiting" ? "held" : job.state)] ?? ["dim", "?", "Unknown"]);

export const jobLink = id => link(`Job ${id}`, "job", id);

export const isSuccess = run => run.how === "exited" && run.code === 0;

/* How a finished run has ended. */
export function resultOf({how, code, text}) {
  const result = {
    exited: `exit status ${code}`, signalled: `killed by signal ${code}`, late: "time limit exceeded",
    refused: "could not start", stopped: "stopped", lost: "lost with its node",
  }[how] ?? how;
  return text ? `${result}: ${text}` : result;
}

/* Where a job runs, why it is pending, or why it has failed. It can start with a name. */
export function remarkOf(job) {
  const nodes = [...new Set(job.runs.map(run => run.node))];
  const {failure} = job;
  return [
    nodes.length > 0 && `on ${briefly(nodes)}`,
    job.held && !isFinished(job) ? "held until its owner releases it" : job.reason,
    isFinished(job) && failure && `${resultOf(failure)}${failure.node ? ` on ${failure.node}` : ""}`,
    job.unmet && `the dependency on job ${job.unmet} was not met`,
    job.expired && "not started by its deadline",
  ].filter(Boolean).join("; ");
}

export const countsText = counts =>
  COUNTS.filter(key => counts[key]).map(key => `${counts[key]} ${MARKS[key][2].toLowerCase()}`).join(", ");

/* Only an illustration: the numbers must be beside it. */
export const bar = (counts, total) => el("div", {class: "job-bar", "aria-hidden": "true"},
  COUNTS.filter(key => counts[key] && key !== "waiting").map(key =>
    el("span", {class: `job-${key}`, style: {width: `${100 * counts[key] / total}%`}})));

/* Draws the answer to a dry run: the jobs whose state would change. */
export const drawJobsPreview = ({jobs}) => [
  jobs.length > 0 && table("Changed jobs", ["Job", "New state", "Node or reason"], jobs.slice(0, PREVIEW_ROWS).map(job => ({
    key: job.id,
    cells: [`${job.name} (${job.user})`, jobMark(job),
            [remarkOf(job), job.parts.all > 1 && el("p", {class: "dim"}, countsText(job.parts))]],
  }))),
  jobs.length > PREVIEW_ROWS && el("p", {class: "dim"}, `${count(jobs.length - PREVIEW_ROWS, "more job")} would change.`),
];

/* Returns the buttons for a job. After a change, the views load again by themselves. */
export function jobControls(job, {isNamed = false} = {}) {
  const {waiting, failed, lost, cancelled} = job.parts;
  const offered = {
    Hold: !isFinished(job) && !job.held && waiting > 0,
    Release: !isFinished(job) && job.held,
    Retry: !job.once && failed + lost + cancelled > 0,
    Cancel: !isFinished(job),
  };
  return may("jobs") && isOwn(job) && Object.keys(offered).filter(verb => offered[verb]).map(verb => {
    const title = `${verb} job ${job.id}`;
    const onClick = () => propose(title, {do: `job-${verb.toLowerCase()}`, job: String(job.id), nonce: newNonce()},
                                  {message: false, describe: drawJobsPreview});
    return button(isNamed ? verb : `${verb} job`, onClick, {key: verb, "aria-label": isNamed && title});
  });
}

/* The server applies at most one request with the same nonce. */
export const newNonce = () => crypto.getRandomValues(new Uint32Array(4)).join("-");
