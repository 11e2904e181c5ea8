/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Revisions: who changed the configuration, when, why and how. */

import {may} from "./access.js";
import {ask, read} from "./api.js";
import {el} from "./dom.js";
import {clock, count} from "./format.js";
import {query} from "./state.js";
import {difference, loaded} from "./widgets.js";

const REVISIONS_MAX = 5;
const OBJECTS_MAX = 10;

/* A query whose value is {current, revisions}, the newest first. */
export const revisions = () => query("revisions", () => ask("revisions"), {refresh: "revision"});

/* A query for the objects that differ between two revisions. */
export const changesBetween = (from, to) =>
  query(`diff ${from} ${to}`, async () => (await read("diff", {from, to})).objects, {refresh: "never"});

const linesOf = text => text?.replace(/\n$/, "").split("\n").map(line => line.replace(/ \\$/, "")) ?? [];

/* Draws objects of changesBetween(), with their unchanged lines as context. */
export const drawChanges = objects => difference(objects.flatMap(({before, after}) => {
  const [removed, added] = [linesOf(before), linesOf(after)];
  const lines = [];
  for (const line of added) {
    const at = removed.indexOf(line);
    while (removed.length && (at < 0 ? !added.includes(removed[0]) : removed[0] !== line)) lines.push(`- ${removed.shift()}`);
    if (at >= 0) removed.shift();
    lines.push(`${at >= 0 ? " " : "+"} ${line}`);
  }
  return [...lines, ...removed.map(line => `- ${line}`)];
}).join("\n"));

/* Draws what has happened to the configuration after the revision 'base'. */
export const drawChangesSince = base => loaded(revisions(), ({current, revisions: all}) => {
  const at = all.findIndex(one => one.revision === base);
  const newer = at < 0 ? all : all.slice(0, at);
  return [
    el("ul", {class: "list"}, newer.slice(0, REVISIONS_MAX).map(one => el("li", null,
      el("strong", null, one.by), ` on ${one.node}, ${clock(one.at)}, revision ${one.revision}: ${one.message}`)),
    newer.length > REVISIONS_MAX && el("li", {class: "dim"}, `and ${count(newer.length - REVISIONS_MAX, "earlier revision")}`)),
    at > 0 && all[at].kept && may("read-all") && loaded(changesBetween(base, current), objects => [
      objects.length > 0 && drawChanges(objects.slice(0, OBJECTS_MAX)),
      objects.length > OBJECTS_MAX && el("p", {class: "dim"}, `and ${count(objects.length - OBJECTS_MAX, "more object")}`),
    ]),
  ];
});
