/* SPDX-License-Identifier: GPL-2.0-or-later */
/* XML: reads and edits the resources and the name-value pairs of a <configuration>.
 *
 * Invariant: a set with a rule, and whatever is an id-ref, is neither read nor changed. */

import {findById} from "./configuration.js";
import {configuredId} from "./status.js";

const RESOURCES = ["primitive", "group", "clone", "master", "bundle"];

export const childrenOf = (element, ...tags) => [...element?.children ?? []].filter(one => tags.includes(one.tagName));

export const sectionOf = (root, tag) => childrenOf(root, tag)[0];

export const membersOf = element => childrenOf(element, ...RESOURCES);

export const isClone = element => ["clone", "master"].includes(element.tagName);

export const isTopLevel = element => element.parentElement.tagName === "resources";

/* 'id' can be that of a clone instance, such as "web:1". */
export function findResource(root, id) {
  const section = sectionOf(root, "resources");
  const found = section && (findById(section, id) ?? findById(section, configuredId(id)));
  return RESOURCES.includes(found?.tagName) ? found : null;
}

/* The full name of a primitive's agent, which can come from its template; "" if it is hidden. */
export function agentOf(primitive) {
  const template = primitive.getAttribute("template");
  const source = template ? findById(primitive.closest("resources"), template) : primitive;
  return ["class", "provider", "type"].map(name => source?.getAttribute(name)).filter(Boolean).join(":");
}

export function agentAttributes(agent) {
  const [kind, ...rest] = agent.split(":");
  return {class: kind, ...kind === "ocf" && {provider: rest.shift()}, type: rest.join(":")};
}

/* An ID that begins with 'wanted' and is not in use. */
export function freeId(element, wanted) {
  const base = wanted.replace(/[^\p{L}\p{N}_.-]/gu, "_");
  let id = base;
  for (let i = 2; findById(element.ownerDocument, id); i++) id = `${base}-${i}`;
  return id;
}

/* Returns why 'id' cannot be the ID of a new object, or nothing. Without 'root', only the form is checked. */
export const checkNewId = (id, root) => !/^[\p{L}_][\p{L}\p{N}_.-]*$/u.test(id)
  ? 'use a letter or "_", followed by letters, digits, "_", "-" or "."'
  : root && findById(root, id) && `the ID "${id}" already exists; choose another`;

export function requireNewId(id, root) {
  const problem = checkNewId(id, root);
  if (problem) throw new Error(problem);
}

export function addChild(parent, tag, attributes = {}, before = null) {
  const element = parent.ownerDocument.createElement(tag);
  Object.entries(attributes).forEach(([name, value]) => element.setAttribute(name, value));
  return parent.insertBefore(element, before);
}

export function setAttribute(element, name, value) {
  if (value === "") element.removeAttribute(name);
  else element.setAttribute(name, value);
}

const isPlain = set => !set.hasAttribute("id-ref") && !childrenOf(set, "rule").length;

const BOOTSTRAP = "cib-bootstrap-options";

function rankOf(set) {
  const score = (set.getAttribute("score") ?? "0").replace(/INF(INITY)?/i, "1000000");
  return set.id === BOOTSTRAP ? Number.MAX_SAFE_INTEGER : Number(score) || 0;
}

/* In the order of their precedence. */
const plainSets = (owner, tag) => childrenOf(owner, tag).filter(isPlain).sort((a, b) => rankOf(b) - rankOf(a));

const plainPairs = (owner, tag) =>
  plainSets(owner, tag).flatMap(set => childrenOf(set, "nvpair")).filter(pair => !pair.hasAttribute("id-ref"));

/* The pairs in the sets called 'tag' of 'owner', which may be null, as a Map. */
export function readPairs(owner, tag) {
  const values = new Map();
  for (const pair of plainPairs(owner, tag)) {
    if (!values.has(pair.getAttribute("name"))) values.set(pair.getAttribute("name"), pair.getAttribute("value") ?? "");
  }
  return values;
}

/* Whether 'owner' has values that readPairs() does not return. */
export const hasIndirectPairs = (owner, tag) =>
  childrenOf(owner, tag).some(set => !isPlain(set) || set.querySelector("nvpair[id-ref]"));

/* The IDs of the other objects that refer to a set or pair of 'owner', and so change with it. */
export function sharersOf(owner, tag) {
  const ids = new Set(childrenOf(owner, tag).flatMap(set => [set, ...set.children]).map(one => one.id));
  const users = [...owner?.ownerDocument.querySelectorAll("[id-ref]") ?? []].filter(one => ids.has(one.getAttribute("id-ref")))
    .map(one => one.closest([...RESOURCES, "template", "node", "alert", "configuration > *"].join()));
  return [...new Set(users)].filter(one => one && one !== owner).map(one => one.id || one.tagName);
}

function removePair(pair) {
  const set = pair.parentElement;
  pair.remove();
  if (!set.children.length && !set.ownerDocument.querySelector(`[id-ref="${CSS.escape(set.id)}"]`)) set.remove();
}

/* Sets the pair called names[0], or an existing one with any of 'names'; "" removes it. */
export function writePair(owner, tag, names, value) {
  const pairs = plainPairs(owner, tag).filter(pair => names.includes(pair.getAttribute("name")));
  if (value === "") {
    pairs.forEach(removePair);
  } else if (pairs.length) {
    pairs.forEach(pair => pair.setAttribute("value", value));
  } else {
    const id = owner.tagName === "crm_config" ? BOOTSTRAP : `${owner.id || owner.tagName}-${tag}`;
    const set = plainSets(owner, tag)[0] ?? addChild(owner, tag, {id: freeId(owner, id)}, membersOf(owner)[0]);
    addChild(set, "nvpair", {id: freeId(owner, `${set.id}-${names[0]}`), name: names[0], value});
  }
}
