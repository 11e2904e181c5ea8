/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Definition: how a resource is configured, and the controls that change it, for the resource's page. */

import {may} from "../core/access.js";
import {configuration} from "../core/configuration.js";
import {el} from "../core/dom.js";
import {button, card, link, linkButton, loaded, resourceLink, table} from "../core/widgets.js";
import {agentOf, findResource, hasIndirectPairs, isClone, isTopLevel, membersOf, readPairs} from "../core/xml.js";
import {agentMetadata, isFenceAgent} from "./metadata.js";
import {furtherSettings, operationsOf} from "./operations.js";
import {unprotectButton} from "./protect.js";
import {HIDDEN} from "./settings.js";
import {clone, dissolve, group, remove} from "./structure.js";

const COLUMNS = ["name", "interval", "timeout"];

/* The pairs of 'owner' as a list, or false if it has none. */
export function drawPairs(owner, tag, isSecret = () => false) {
  const pairs = [...readPairs(owner, tag)];
  const isIndirect = hasIndirectPairs(owner, tag);
  return (pairs.length > 0 || isIndirect) && [
    el("dl", {class: "facts resource-pairs"}, pairs.map(([name, value]) => [el("dt", null, name),
      el("dd", null, value === HIDDEN || isSecret(name) ? el("span", {class: "dim"}, "hidden") : el("code", null, value))])),
    isIndirect && el("p", {class: "dim"}, "Further values come from rules or shared sets; see the ", link("text", "editor"), "."),
  ];
}

const section = (title, content) => content && [el("h3", null, title), content];

function drawDefinition(element) {
  const agent = element.tagName === "primitive" ? agentOf(element) : "";
  const {value: metadata, error} = agentMetadata(agent);
  if (!metadata) return loaded({error});
  const isSecret = name => metadata.problem || metadata.parameters.some(one => one.name === name && one.isSecret);
  const operations = operationsOf(element);
  const members = membersOf(element);
  return [
    agent && el("p", null, el("code", null, agent), metadata.summary && ` – ${metadata.summary}`),
    element.hasAttribute("description") && el("p", null, element.getAttribute("description")),
    element.hasAttribute("template") && el("p", null, `Based on the template "${element.getAttribute("template")}".`),
    metadata.problem && el("p", {class: "warn"},
      `Values are hidden, because it is unknown which are secret: ${metadata.problem.message}`),
    section("Contains", members.length > 0 && el("p", {class: "row"}, members.map(one => resourceLink(one.id)))),
    section("Parameters", drawPairs(element, "instance_attributes", isSecret)),
    section("Operations", operations.length > 0 && table("Operations", ["Action", "Interval", "Timeout", "Other"],
      operations.map(op => ({key: op.id,
        cells: [...COLUMNS.map(name => op.getAttribute(name) ?? "default"), furtherSettings(op, COLUMNS)]})))),
    section("Meta attributes", drawPairs(element, "meta_attributes")),
    section("Utilization", drawPairs(element, "utilization")),
  ];
}

export const definitionCard = id => card("Definition", loaded(configuration(), ({root}) => {
  const element = findResource(root, id);
  return element ? drawDefinition(element) : el("p", {class: "dim"},
    "This resource has no definition of its own: a bundle or guest node implies it, or it was deleted.");
}));

/* Those of Edit, Group, Clone, Ungroup, Unclone and Delete that apply and that the user may use. */
export function definitionControls(id) {
  const current = configuration().value;
  const element = current && findResource(current.root, id);
  if (!element || !may("resource", element.id)) return [];
  const isGroup = element.tagName === "group";
  const isService = element.tagName === "primitive" && !isFenceAgent(agentOf(element));
  const mayWrap = may("new-resource") && isTopLevel(element);
  return [
    linkButton("Edit", "resource", element.id, "edit"),
    mayWrap && isService && button("Group", () => group(current, element)),
    mayWrap && (isService || isGroup) && button("Clone", () => clone(current, element)),
    mayWrap && (isGroup || isClone(element)) && button(isGroup ? "Ungroup" : "Unclone", () => dissolve(element)),
    unprotectButton(element),
    button("Delete", () => remove(current, element), {class: "danger"}),
  ];
}
