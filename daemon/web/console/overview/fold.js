/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fold: keeps the number of elements small in a large cluster. */

import {el} from "../core/dom.js";
import {redraw} from "../core/state.js";

/* Returns fold(key, summary, draw), a <details> element that calls draw() only while it is open. */
export function folds() {
  const opened = new Set();
  return (key, summary, draw) => el("details", {
    key, class: "folded",
    ontoggle: ({target}) => {
      if (target.open) opened.add(key);
      else opened.delete(key);
      redraw();
    },
  }, el("summary", null, summary), opened.has(key) && draw());
}

/* The first 'limit' items as list items, and a link to the view that has all. */
export const firstOf = (items, limit, draw, href) => [
  items.slice(0, limit).map(one => draw(one)),
  items.length > limit && el("li", {key: " more", class: "ops-more"}, el("a", {href}, `${items.length - limit} more`)),
];
