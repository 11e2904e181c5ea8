/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Format: numbers, times and lists as text. */

export const count = (number, word) => `${number} ${word}${number === 1 ? "" : "s"}`;

let clusterNames = new Set();

/* Tells sentence() the names of the nodes and resources. */
export function setNames({nodes, resources}) {
  clusterNames = new Set([...nodes.map(node => node.name), ...resources.map(one => one.id.replace(/:\d+$/, ""))]);
}

/* Capitalizes the first word, unless it is a name or looks like an identifier, as fence_ipmilan does. */
export function sentence(text) {
  const word = text.match(/^(?:self-)?[a-z]+(?=[:;,.]?(?:\s|$))/)?.[0];
  return word && !clusterNames.has(word) ? text[0].toUpperCase() + text.slice(1) : text;
}

/* A long duration, rounded down to one unit. */
export function span(ms) {
  const s = Math.max(0, Math.round(ms / 1000));
  if (s < 60) return `${s} s`;
  if (s < 2 * 3600) return `${Math.floor(s / 60)} min`;
  return s < 2 * 86400 ? `${Math.floor(s / 3600)} h` : `${Math.floor(s / 86400)} d`;
}

/* A short duration. */
export const brief = ms => ms < 1000 ? `${ms} ms` : `${(ms / 1000).toFixed(ms < 10000 ? 1 : 0)} s`;

/* A duration of any length. */
export const duration = ms => ms < 10 * 60 * 1000 ? brief(Math.round(ms)) : span(ms);

const twoDigits = number => String(number).padStart(2, "0");

/* The local date and time, as in 2026-11-21 19:38:16. */
export function dateTime(when) {
  const date = new Date(when);
  return [date.getFullYear(), date.getMonth() + 1, date.getDate()].map(twoDigits).join("-") + " " +
    [date.getHours(), date.getMinutes(), date.getSeconds()].map(twoDigits).join(":");
}

/* The local time, with the date unless it is today. */
export function clock(when) {
  const [day, time] = dateTime(when).split(" ");
  return day === dateTime(Date.now()).split(" ")[0] ? time : `${day} ${time}`;
}

/* A list of names, shortened if it is long. */
export const briefly = (names, between = ", ") =>
  names.length > 12 ? `${names.slice(0, 8).join(between)} and ${names.length - 8} more` : names.join(between);
