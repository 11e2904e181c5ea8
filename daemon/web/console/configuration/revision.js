/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Revision: one change of the configuration, and the way back to it. */

import {may} from "../core/access.js";
import {propose} from "../core/change.js";
import {el} from "../core/dom.js";
import {dateTime} from "../core/format.js";
import {changesBetween, drawChanges, revisions} from "../core/revisions.js";
import {button, card, heading, link, loaded, pager} from "../core/widgets.js";
import {wasNeverApplied} from "./revisions.js";

const rollBack = ({revision}) => button(`Roll back to ${revision}`, () =>
  propose(`Roll back to revision ${revision}`, {do: "rollback", to: revision}, {message: `rollback to revision ${revision}`}),
{key: revision});

function drawDifference(from, to, page) {
  if (!may("read-all")) return el("p", {class: "dim"},
    "To see the difference, you need a role with read access to the whole cluster.");
  if (!from) return el("p", {class: "dim"}, "This is the oldest known revision, so there is none to compare it with.");
  if (!from.kept || !to.kept) return el("p", {class: "dim"},
    `The content of revision ${(to.kept ? from : to).revision} is no longer kept.`);
  return loaded(changesBetween(from.revision, to.revision), objects =>
    objects.length ? page(objects, drawChanges) : el("p", {class: "dim"}, "There is no difference."));
}

export default function open({id}) {
  const [pageOwn, pageSince] = [pager(20), pager(20)];
  const draw = ({current, revisions: all}) => {
    const at = all.findIndex(one => one.revision === id);
    if (at < 0) return el("p", null, `Revision "${id}" was not found; see the list of `, link("revisions", "revisions"), ".");
    const one = all[at];
    const newest = all.find(other => other.revision === current);
    const previous = all.slice(at + 1).find(other => !wasNeverApplied(other));
    const canRestore = target => may("rollback") && target?.kept;
    return [
      el("div", {class: "card stack", id: "revision"},
        el("p", null, el("strong", null, one.by), ` on ${one.node}, ${dateTime(one.at)}, with ${one.program}`),
        el("p", null, one.message),
        wasNeverApplied(one) && el("p", {class: "warn"},
          "This configuration conflicted with another, and was saved but not applied."),
        el("div", {class: "row"},
          previous && link(`Older: ${previous.revision}`, "revision", previous.revision),
          at > 0 && link(`Newer: ${all[at - 1].revision}`, "revision", all[at - 1].revision),
          link("All revisions", "revisions"))),
      !wasNeverApplied(one) && card("What this revision changed", drawDifference(previous, one, pageOwn),
        one === all.find(other => !["agent", "cluster"].includes(other.writer)) &&
        canRestore(previous) && el("div", {class: "row"},
          rollBack(previous), el("span", {class: "dim"}, "Undoes this change."))),
      one !== newest && card("How this revision differs from the current one", drawDifference(newest, one, pageSince),
        canRestore(one) && el("div", {class: "row"}, rollBack(one))),
    ];
  };
  return () => [heading(`Revision ${id}`), loaded(revisions(), draw)];
}
