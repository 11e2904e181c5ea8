/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Constraints: the list of all constraints, in plain words and in the crm language. */

import {read} from "../core/api.js";
import {configuration} from "../core/configuration.js";
import {el} from "../core/dom.js";
import {Form} from "../core/form.js";
import {count, sentence} from "../core/format.js";
import {query} from "../core/state.js";
import {button, failure, heading, loaded, pager} from "../core/widgets.js";
import {addButton, removeButton} from "./change.js";
import {describe} from "./describe.js";
import {constraintsOf, relationsOf} from "./relations.js";

const TYPES = [["", "All types"], ["location", "Location"], ["order", "Order"], ["colocation", "Colocation"],
               ["ticket", "Ticket"]];
const SUGGESTIONS_MAX = 50;

/* Resolves to a map from IDs to statements. A statement starts in the first column, with its type and ID. */
async function fetchStatements() {
  const {crm} = await read("show", {ids: ["type:location", "type:order", "type:colocation", "type:rsc_ticket"]});
  return new Map(crm.split(/\n(?=\S)/).filter(text => !text.startsWith("#"))
    .map(text => [text.split(/\s+/, 2)[1], text.trimEnd()]));
}

function select(relations, {resource, type}) {
  const text = resource.trim().toLowerCase();
  const found = relations.tops.has(resource.trim()) ? constraintsOf(relations, resource.trim())
    : relations.constraints.filter(one => [one.id, ...one.names].some(name => name.toLowerCase().includes(text)));
  return found.filter(one => !type || one.type === type);
}

const drawRow = (constraint, statements, revision) => el("li", {key: constraint.id},
  el("span", {class: "dim"}, sentence(constraint.type)),
  el("div", null,
    el("p", null, describe(constraint)),
    el("code", {class: "dim"}, statements?.get(constraint.id) ?? constraint.id),
    constraint.id.startsWith("cli-") && el("p", {class: "dim help"}, "Created by a move or a ban.")),
  removeButton(constraint, revision));

export default parameters => {
  const filter = new Form({resource: parameters.resource ?? "", type: ""});
  const page = pager();

  function drawList({root, revision, isPartial}) {
    const relations = relationsOf(root);
    const found = select(relations, filter.values);
    const total = relations.constraints.length;
    const statements = total > 0 ? query("constraint statements", fetchStatements, {refresh: "revision"}) : {};
    const suggestions = [...relations.tops.keys()].filter(id => id.includes(filter.values.resource)).slice(0, SUGGESTIONS_MAX);
    return el("section", {class: "card stack", "aria-label": "Constraints"},
      total > 0 && el("div", {class: "row map-filter"},
        filter.field("resource", "Resource", {type: "search", placeholder: "All resources", suggestions}),
        filter.field("type", "Show", {choices: TYPES}),
        el("p", {class: "dim", role: "status"}, found.length < total && `${found.length} of `, count(total, "constraint")),
        found.length < total && button("Show all", () => Object.assign(filter.values, {resource: "", type: ""}))),
      total === 0 && el("p", null,
        !isPartial && "There are no constraints, so the cluster chooses the nodes and the start order freely. ",
        "A constraint can keep resources together or apart, order them, or tie them to nodes."),
      isPartial && el("p", {class: "warn"},
        "Your ACL role hides a part of the configuration, so there might be more constraints."),
      statements.error && failure(statements.error),
      page(found, shown => el("ul", {id: "constraints", class: "map-constraints"},
        shown.map(one => drawRow(one, statements.value, revision)))));
  }

  return () => {
    const {value} = configuration();
    const resource = value && relationsOf(value.root).tops.has(filter.values.resource) ? filter.values.resource : undefined;
    return [heading("Constraints", addButton({resource}, {class: "main"})), loaded(configuration(), drawList)];
  };
};
