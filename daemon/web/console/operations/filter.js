/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Filter: a table with a search field, a choice of states and pages. */

import {el} from "../core/dom.js";
import {Form} from "../core/form.js";
import {count} from "../core/format.js";
import {hasWords} from "../core/lists.js";
import {pager, table} from "../core/widgets.js";

/* Returns a function that draws a list of items.
 *
 * noun      what an item is called
 * filters   {label: predicate}; the first is the default
 * textOf    returns the text of an item that is searched
 * rowOf     returns {key, cells} of an item */
export function filteredTable({noun, columns, filters, textOf, rowOf}) {
  const form = new Form({search: "", filter: Object.keys(filters)[0]});
  let page = pager();
  const onChange = () => { page = pager(); };
  return items => {
    const found = items.filter(filters[form.values.filter]).filter(item => hasWords(textOf(item), form.values.search));
    return el("section", {class: "card stack ops-table"},
      el("div", {class: "row ops-filter"},
        form.field("search", `Find a ${noun}`, {type: "search", onChange}),
        form.field("filter", "Show", {choices: Object.keys(filters), onChange})),
      el("p", {class: "dim", role: "status"},
        !found.length ? `No ${noun} matches; change the search or the filter.`
        : found.length < items.length ? `${found.length} of ${count(items.length, noun)}` : count(items.length, noun)),
      found.length > 0 && page(found, shown => table(`List of ${noun}s`, columns, shown.map(rowOf))));
  };
}
