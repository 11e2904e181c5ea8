/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Revisions: the list of configuration changes. */

import {el} from "../core/dom.js";
import {Form} from "../core/form.js";
import {count, dateTime} from "../core/format.js";
import {hasWords} from "../core/lists.js";
import {revisions} from "../core/revisions.js";
import {heading, link, loaded, pager, table} from "../core/widgets.js";

/* The daemon saves a configuration that lost a conflict between partitions under this name. */
export const wasNeverApplied = one => one.program === "musterd (conflict)";

const rowOf = (one, current) => ({key: one.revision, cells: [
  [link(one.revision, "revision", one.revision), one.revision === current && el("span", {class: "dim"}, " current")],
  el("span", {class: "revision-time"}, dateTime(one.at)),
  [one.by, el("span", {class: "dim"}, ` on ${one.node}`)],
  el("span", {class: "revision-reason"}, one.message),
  wasNeverApplied(one) ? "not applied" : count(one.objects, "object"),
]});

export default function open() {
  const form = new Form();
  const page = pager(25);
  const drawList = ({current, revisions: all}) => {
    const found = all.filter(one => hasWords(`${one.revision} ${one.by} ${one.node} ${one.message}`, form.values.filter));
    if (!all.length) return el("p", null, "Nothing has been configured yet. Start with a ", link("template", "templates"), ".");
    return [
      form.field("filter", "Find a revision", {type: "search", placeholder: "user, node or reason"}),
      found.length ? page(found, shown =>
        table("Revisions", ["Revision", "When", "Who", "Why", "Changed"], shown.map(one => rowOf(one, current))))
                   : el("p", null, "No revision matches; try fewer words."),
    ];
  };
  return () => [heading("Revisions"), el("div", {class: "card stack", id: "revisions"}, loaded(revisions(), drawList))];
}
