/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Templates: a form for each recipe of the manual.
 *
 * Invariant: a template only adds objects; it never replaces one that has the same ID. */

import {may} from "../core/access.js";
import {goAfter, propose} from "../core/change.js";
import {configuration} from "../core/configuration.js";
import {el} from "../core/dom.js";
import {Form} from "../core/form.js";
import {state} from "../core/state.js";
import {isRemote} from "../core/status.js";
import {button, card, heading, link, loaded} from "../core/widgets.js";
import {checkNewId} from "../core/xml.js";
import {statementsOf} from "./crm.js";
import {appendToDraft, fetchText} from "./draft.js";
import {FORMS, RECIPES} from "./recipes.js";

const members = () => state.status.nodes.filter(node => !isRemote(node)).map(node => node.name);

function isAddress(text) {
  const parts = text.split(".");
  return /^[\da-f]*:[\da-f:.]+$/i.test(text) || parts.length === 4 && parts.every(part => /^\d{1,3}$/.test(part) && part < 256);
}

const checkIds = (ids, root) => ids.map(id => checkNewId(id, root)).find(Boolean);

/* For each kind of field: check(value, root), and initial(example) if the example would be wrong here. */
const KINDS = {
  text: {},
  address: {initial: () => "", check: text => !isAddress(text) && "expected an IPv4 or IPv6 address, without a prefix length"},
  number: {check: text => !/^\d+$/.test(text) && "expected a whole number"},
  node: {initial: () => ""},
  id: {check: (text, root) => checkIds([text], root)},
  ids: {check: (text, root) => checkIds(text.split(/\s+/), root)},
};

function drawField(form, [name, kind, label, example, help], root) {
  return form.field(name, label, kind === "node" ? {help, choices: [["", "None"], ...members()]} : {
    help, isRequired: true, placeholder: example,
    check: text => text.trim() ? KINDS[kind].check?.(text.trim(), root) : "this field is required",
  });
}

/* Also catches the IDs that a template derives, and those that were taken a moment ago. */
async function requestFor(text) {
  const {crm, revision} = await fetchText();
  const keys = new Set(statementsOf(crm).map(one => one.key));
  const taken = statementsOf(text).find(one => keys.has(one.key));
  if (taken) throw new Error(`ID "${taken.id}" already exists; choose other names`);
  return {do: "update", text, revision};
}

function openRecipe(name) {
  const {title, summary, prepare, fields, write} = RECIPES[name];
  const form = new Form(Object.fromEntries(fields.map(([key, kind, , example]) => [key, KINDS[kind].initial?.() ?? example])));
  const isDetail = ([, kind], i) => i > 0 && kind === "id";
  const textOf = () => write(Object.fromEntries(Object.entries(form.values).map(([key, value]) => [key, value.trim()])));
  const onRejected = error => form.reject(error.message);
  const onSubmit = async () => {
    goAfter(await propose(`Add: ${title}`, () => requestFor(textOf()),
      {message: `added from the template "${title}"`, onRejected}), "resources");
  };
  const edit = () => form.validate() && appendToDraft(textOf()).then(() => {
    location.hash = `#/editor?id=${encodeURIComponent(statementsOf(textOf()).find(one => !checkNewId(one.id)).id)}`;
  }, onRejected);
  const drawForm = ({root}) => form.draw({submit: "Preview", onSubmit, controls: button("Open in the editor", edit)},
    el("div", {class: "template-fields"},
      fields.filter((field, i) => !isDetail(field, i)).map(field => drawField(form, field, root))),
    el("details", null, el("summary", null, "IDs of the parts"),
      el("div", {class: "template-fields"}, fields.filter(isDetail).map(field => drawField(form, field, root)))));
  return () => [
    heading(title, link("All templates", "templates")),
    el("p", null, summary),
    el("div", {class: "columns"},
      card("Settings", may("new-resource") ? loaded(configuration(), drawForm)
        : el("p", {class: "dim"}, "You may not create resources; ask an administrator for write access.")),
      el("div", {class: "stack"},
        card("Prepare the nodes first", el("ol", {class: "list template-steps"}, prepare.map(step => el("li", null, step))),
          el("p", {class: "dim help"}, "The cluster needs ", link("fencing", "fencing"),
            `. The commands are in the manual: recipes/${name}.md.`)),
        card("Configuration", el("pre", {id: "template-text", tabindex: 0}, textOf())))),
  ];
}

const drawList = () => [
  heading("Templates"),
  el("p", null, "A template adds a complete service, configured as in a recipe of the manual."),
  el("ul", {class: "template-list"}, Object.entries({...RECIPES, ...FORMS}).map(([name, {title, summary, path}]) =>
    el("li", {class: "card stack"}, el("h2", null, el("a", {href: path ? `#/${path}` : `#/templates?name=${name}`}, title)),
      el("p", {class: "dim"}, summary)))),
];

export default ({name}) => Object.hasOwn(RECIPES, name) ? openRecipe(name) : drawList;
