/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Parts: the sections of the form for a resource, new or existing. */

import {el} from "../core/dom.js";
import {failure} from "../core/widgets.js";
import {isClone, readPairs, sectionOf, setAttribute} from "../core/xml.js";
import {isFenceAgent} from "./metadata.js";
import {Operations} from "./operations.js";
import {Settings} from "./settings.js";

const FIRST_COUNT = 4;
const TARGETS_FIRST = ["pcmk_host_map", "pcmk_host_list", "pcmk_delay_base", "pcmk_delay_max"];
/* Fence agents need these, but most do not declare them as required. */
const LOGIN = ["ip", "username", "password"];

export const titled = (title, part) => Object.assign(part, {title});

export function descriptionPart(form, element) {
  const before = form.values.description = element?.getAttribute("description") ?? "";
  const changes = () => form.values.description === before ? []
    : [{key: "description", names: ["description"], value: form.values.description}];
  return {changes, draw: () => form.field("description", "Description", {mayHaveLines: true}),
          write: target => changes().forEach(({value}) => setAttribute(target, "description", value))};
}

/* The meta attributes that apply unless 'element' sets them: of its containers, then rsc_defaults. */
function inheritedBy(element, root) {
  const owners = [];
  for (let one = element?.parentElement; one && one.tagName !== "resources"; one = one.parentElement) owners.unshift(one);
  return new Map([sectionOf(root, "rsc_defaults"), ...owners].flatMap(owner => [...readPairs(owner, "meta_attributes")]));
}

export function metaPart(form, {root, element, options}) {
  const inherited = inheritedBy(element, root);
  const isForClone = Boolean(element) && isClone(element);
  return titled("Meta attributes", new Settings(form, {
    owner: element, tag: "meta_attributes", noun: "meta attribute", isOpen: true,
    settings: options("resource").filter(one => isForClone || !one.isForClones)
      .map(one => ({...one, default: inherited.get(one.name) ?? one.default})),
    isFirst: one => one.isForClones,
  }));
}

/* Returns {parameters, operations}; the first is a list of parts. */
export function primitiveParts(form, {element, agent, metadata, options}) {
  const isDevice = isFenceAgent(agent);
  const common = {owner: element, tag: "instance_attributes"};
  const targets = isDevice ? options("device") : [];
  const isFirst = (one, i) => !one.isDeprecated && !one.isAutomatic &&
    (isDevice && metadata.parameters.length > 2 * FIRST_COUNT ? LOGIN.includes(one.name) : i < FIRST_COUNT);
  const loginRank = ({name}) => isDevice && LOGIN.includes(name) ? LOGIN.indexOf(name) : LOGIN.length;
  const own = metadata.parameters.filter(one => !targets.some(({name}) => name === one.name));
  const parameters = [
    titled("Parameters", new Settings(form, {
      ...common, noun: "parameter", except: targets, isFirst, isUnsure: Boolean(metadata.problem),
      settings: own.sort((a, b) => loginRank(a) - loginRank(b))})),
    titled("Nodes to fence", new Settings(form, {
      ...common, owner: isDevice ? element : null, noun: "fencing option", settings: targets, isClosed: true,
      isFirst: one => TARGETS_FIRST.includes(one.name)})),
  ];
  return {parameters: parameters.filter(part => part.entries.length),
          operations: titled("Operations", new Operations(form, element, options("operation"), metadata.actions))};
}

export const drawAgent = (agent, {summary, description, problem}) => [
  el("p", null, el("code", null, agent), summary && ` – ${summary}`),
  description && el("details", {class: "dim help"}, el("summary", null, "About this agent"), description),
  problem && failure(problem),
];
