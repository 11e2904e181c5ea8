/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Change: the controls that create and remove constraints. */

import {may} from "../core/access.js";
import {propose} from "../core/change.js";
import {configuration, editConfiguration} from "../core/configuration.js";
import {openDialog} from "../core/dialog.js";
import {el} from "../core/dom.js";
import {Form} from "../core/form.js";
import {state} from "../core/state.js";
import {button, link, loaded} from "../core/widgets.js";
import {addChild, checkNewId, freeId, requireNewId, sectionOf} from "../core/xml.js";
import {describe} from "./describe.js";
import {relationsOf} from "./relations.js";

const CHOICES_MAX = 100;
const ROLES = [["", "Any"], "Promoted", "Unpromoted"];
const ACTIONS = ["start", "promote", "demote", "stop"];

const scoreFrom = ({strength, score}) => ({always: "INFINITY", prefer: score, avoid: `-${score}`, never: "-INFINITY"})[strength];

/* A list, or a text field with suggestions if a list would be too long. */
function nameField(form, name, label, names, check) {
  const typed = (form.values[name] ?? "").toLowerCase();
  return form.field(name, label, {
    isRequired: true,
    ...names.length <= CHOICES_MAX ? {choices: [["", "Choose …"], ...names]}
      : {suggestions: names.filter(one => one.toLowerCase().includes(typed)).slice(0, CHOICES_MAX)},
    check: value => names.includes(value) ? check?.(value) : `"${value}" not found; choose a name from the list`,
  });
}

const otherField = (form, label, ids) =>
  nameField(form, "other", label, ids, value => value === form.values.resource && "choose two different resources");

function isPromotable(id) {
  const find = name => state.status.resources.find(one => one.id === name);
  return Boolean(find(id)?.promotable);
}

const roleField = (form, name, label, id) => isPromotable(id) && form.field(name, label, {choices: ROLES});

const strengthFields = (form, choices) => [
  form.field("strength", "Strength", {choices}),
  ["prefer", "avoid"].includes(form.values.strength) && form.field("score", "Score", {
    isRequired: true, help: "The cluster weighs the score against other preferences and against stickiness.",
    check: text => !/^[1-9]\d{0,5}$/.test(text) && "expected a number from 1 to 999999",
  }),
];

/* The XML attributes that each type makes of the form's values, and the fields that it shows. */
const TYPES = {
  location: {
    label: "Location: on which nodes a resource runs", initial: {strength: "prefer"},
    name: ({resource, node, strength}) => `${resource}-${["avoid", "never"].includes(strength) ? "not-on" : "on"}-${node}`,
    attributes: values => ({rsc: values.resource, role: isPromotable(values.resource) && values.role,
                            score: scoreFrom(values), node: values.node}),
    fields: (form, ids) => [
      nameField(form, "resource", "Resource", ids.filter(id => may("constraints") || may("move", id))),
      roleField(form, "role", "Role", form.values.resource),
      nameField(form, "node", "Node", state.status.nodes.filter(node => node.kind !== "bundle").map(node => node.name)),
      strengthFields(form, [["prefer", "Prefer this node"], ["always", "Use this node whenever possible"],
                            ["avoid", "Avoid this node"], ["never", "Never use this node"]])],
  },
  order: {
    label: "Order: which resource starts first", initial: {},
    name: ({resource, other}) => `${resource}-before-${other}`,
    attributes: values => ({kind: values.kind, first: values.resource, "first-action": values.action,
                            then: values.other, "then-action": values.otherAction}),
    fields: (form, ids) => [
      el("div", {class: "map-pair"}, nameField(form, "resource", "First resource", ids),
        form.field("action", "First action", {choices: ACTIONS})),
      el("div", {class: "map-pair"}, otherField(form, "Second resource", ids),
        form.field("otherAction", "Second action", {choices: ACTIONS})),
      form.field("kind", "Kind", {help: "The opposite actions, such as the stops, run in reverse order.", choices: [
        ["Mandatory", "Mandatory: the second requires the first"], ["Optional", "Optional: only if both are due"]]})],
  },
  colocation: {
    label: "Colocation: which resources share a node", initial: {strength: "always"},
    name: ({resource, other, strength}) => `${resource}-${["avoid", "never"].includes(strength) ? "not-with" : "with"}-${other}`,
    attributes: values => ({score: scoreFrom(values), rsc: values.resource, "with-rsc": values.other,
                            "rsc-role": isPromotable(values.resource) && values.role,
                            "with-rsc-role": isPromotable(values.other) && values.otherRole}),
    fields: (form, ids) => [
      nameField(form, "resource", "Resource", ids), roleField(form, "role", "Role", form.values.resource),
      otherField(form, "With resource", ids), roleField(form, "otherRole", "With role", form.values.other),
      strengthFields(form, [["always", "Always together"], ["prefer", "Preferably together"],
                            ["avoid", "Preferably apart"], ["never", "Never together"]])],
  },
};

const isComplete = ({type, resource, node, other}) => resource && (type === "location" ? node : other);

const proposedId = (root, values) => freeId(root, TYPES[values.type].name(values));

function addConstraint(root, values, id) {
  const attributes = Object.entries({id, ...TYPES[values.type].attributes(values)}).filter(([, value]) => value);
  addChild(sectionOf(root, "constraints") ?? addChild(root, "constraints"), `rsc_${values.type}`, Object.fromEntries(attributes));
}

/* The words of the list, so that a constraint reads the same before and after it is created. */
function describeDraft(root, values) {
  const draft = root.cloneNode(false);
  addConstraint(draft, values, "draft");
  return describe(relationsOf(draft).constraints[0]);
}

async function submit(form, dialog, id) {
  const values = {...form.values};
  const request = editConfiguration(root => {
    requireNewId(id, root);
    addConstraint(root, values, id);
  });
  const options = {message: `add constraint ${id}`, onRejected: error => form.reject(error.message)};
  if (await propose(`Add constraint ${id}`, request, options)) dialog.close();
}

function drawForm(form, dialog, root) {
  const {values} = form;
  const types = Object.entries(TYPES).filter(([name]) => name === "location" || may("constraints"));
  const id = isComplete(values) ? proposedId(root, values) : null;
  return form.draw(
    {submit: "Preview", onSubmit: () => submit(form, dialog, values.id || proposedId(root, values)),
     controls: button("Cancel", () => dialog.close())},
    form.field("type", "Type", {choices: types.map(([name, {label}]) => [name, label]),
                                onChange: type => Object.assign(values, TYPES[type].initial)}),
    el("div", {class: "stack", key: values.type}, TYPES[values.type].fields(form, [...relationsOf(root).tops.keys()])),
    form.field("id", "ID", {placeholder: id, check: text => checkNewId(text, root)}),
    el("p", {id: "meaning", class: "map-meaning", role: "status"},
      id ? describeDraft(root, values) : "Fill in the fields to see what the constraint means."),
    may("configuration") && el("p", {class: "dim help"},
      "For rules, resource sets and tickets, use the ", link("text editor", "editor"), "."));
}

function openForm(given) {
  const form = new Form({type: "location", strength: "prefer", score: "100", action: "start", otherAction: "start",
                         kind: "Mandatory", ...given});
  const handle = {close: () => dialog.close()};
  const dialog = openDialog("Add constraint", () => loaded(configuration(), ({root}) => drawForm(form, handle, root)));
}

/* 'given' may name the 'resource' or the 'node' with which the form starts. */
export const addButton = (given, attributes) => (may("constraints") || may("move", given.resource)) &&
  button("Add constraint", () => openForm(given), attributes);

export function removeButton({id, type, names}, revision) {
  const isAllowed = may("constraints") || type === "location" && names.size === 1 && may("move", [...names][0]);
  return isAllowed && button("Remove", () => propose(`Remove constraint ${id}`, {do: "delete", ids: [id], revision},
    {message: `remove constraint ${id}`}), {"aria-label": `Remove ${id}`});
}
