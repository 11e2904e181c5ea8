/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Relations: reads the constraints of a configuration. Pure functions.
 *
 * A constraint is {id, type, element, sets, score, names, isNegative, isOptional, isSerial}. Its sets are
 * {ids, qualifier, isSequential, needsAll}, also if it names its resources in attributes. They are
 * in the order of dependence: each set depends on the one before it, and so does each member of a
 * sequential set. 'names' are the resources that it mentions, with tags and templates expanded. */

import {childrenOf} from "../core/xml.js";

const TYPES = {rsc_location: "location", rsc_order: "order", rsc_colocation: "colocation", rsc_ticket: "ticket"};
const ROLES = {master: "promoted", slave: "unpromoted", started: ""};
const INFINITY = 1000000;
const cache = new WeakMap();

export const isFalse = text => /^(false|no|n|off|0)$/i.test(text ?? "");

export function scoreOf(text) {
  const score = Number((text ?? "0").replace(/inf(inity)?/i, INFINITY));
  return Math.abs(score) >= INFINITY ? score * Infinity : score;
}

/* A role in lower case; "" if it does not restrict the constraint. */
export const roleOf = text => ROLES[text?.toLowerCase()] ?? text?.toLowerCase() ?? "";

const single = (id, qualifier) => ({ids: [id], qualifier, isSequential: true, needsAll: true});

function plainSets(type, get) {
  if (type === "order") {
    const action = get("first-action") ?? "start";
    return [single(get("first"), action), single(get("then"), get("then-action") ?? action)];
  }
  const own = get("rsc") ? [single(get("rsc"), roleOf(get("rsc-role") ?? get("role")))] : [];
  return type === "colocation" ? [single(get("with-rsc"), roleOf(get("with-rsc-role"))), ...own] : own;
}

function readSet(type, reference, root) {
  const target = reference.getAttribute("id-ref");
  const element = target && root.querySelector(`resource_set[id="${CSS.escape(target)}"]`) || reference;
  const ids = childrenOf(element, "resource_ref").map(one => one.getAttribute("id"));
  return {
    ids: type === "colocation" && element.getAttribute("ordering") === "listed" ? ids.reverse() : ids,
    qualifier: type === "order" ? element.getAttribute("action") ?? "start" : roleOf(element.getAttribute("role")),
    isSequential: !isFalse(element.getAttribute("sequential")),
    needsAll: !isFalse(element.getAttribute("require-all")),
  };
}

/* The resources that each tag and template stands for. */
function readAliases(root) {
  const aliases = new Map([...root.querySelectorAll("tag")].map(tag =>
    [tag.getAttribute("id"), childrenOf(tag, "obj_ref").map(one => one.getAttribute("id"))]));
  for (const one of root.querySelectorAll("primitive[template]")) {
    const template = one.getAttribute("template");
    if (!aliases.has(template)) aliases.set(template, []);
    aliases.get(template).push(one.getAttribute("id"));
  }
  return aliases;
}

function matching(pattern, ids) {
  try {
    const expression = new RegExp(pattern.replace(/^!/, ""));
    return ids.filter(id => expression.test(id) !== pattern.startsWith("!"));
  } catch {
    return []; /* The syntax is POSIX's; the list still shows the constraint when it is not filtered. */
  }
}

function readConstraint(element, root, {expand, tops}) {
  const type = TYPES[element.tagName];
  const get = name => element.getAttribute(name);
  const listed = childrenOf(element, "resource_set").map(set => readSet(type, set, root)).filter(set => set.ids.length);
  /* Between the sets of a colocation, the earlier one depends on the later one. */
  const sets = !listed.length ? plainSets(type, get) : type === "colocation" ? listed.reverse() : listed;
  const score = scoreOf(get("score") ?? childrenOf(element, "resource_set")[0]?.getAttribute("score"));
  const kind = get("kind")?.toLowerCase() ?? (get("score") && score === 0 ? "optional" : "mandatory");
  return {
    id: get("id"), type, element, sets, score,
    names: new Set(get("rsc-pattern") ? matching(get("rsc-pattern"), [...new Set(tops.values())])
                                      : sets.flatMap(set => set.ids.flatMap(expand))),
    isNegative: type !== "order" && score < 0,
    isOptional: type === "order" ? kind !== "mandatory" : Number.isFinite(score),
    isSerial: type === "order" && kind === "serialize",
  };
}

/* Returns {constraints, tops, expand}: 'tops' maps each resource to the outermost one that contains
 * it, and expand(id) returns the resources that an ID in a constraint stands for. */
export function relationsOf(root) {
  if (cache.has(root)) return cache.get(root);
  const aliases = readAliases(root);
  const tops = new Map();
  for (const top of root.querySelectorAll("resources > :is(primitive, group, clone, master, bundle)")) {
    for (const one of [top, ...top.querySelectorAll("primitive, group")]) {
      tops.set(one.getAttribute("id"), top.getAttribute("id"));
    }
  }
  const relations = {tops, expand: id => aliases.get(id) ?? [id]};
  relations.constraints = [...root.querySelectorAll("constraints > *")].filter(element => element.tagName in TYPES)
    .map(element => readConstraint(element, root, relations));
  cache.set(root, relations);
  return relations;
}

/* The constraints of a resource, and of the group, clone or bundle that it belongs to. */
export function constraintsOf({constraints, tops}, id) {
  const top = tops.get(id) ?? id;
  return constraints.filter(({names}) => [...names].some(name => (tops.get(name) ?? name) === top));
}

/* The dependencies of an order or colocation, as {sources, targets}: two sets, of which the second
 * depends on the first. 'targets' is null if the members of 'sources' exclude each other. */
export function linksOf({type, sets, isNegative, isSerial}) {
  if (type !== "order" && type !== "colocation") return [];
  const part = (set, start, end) => ({...set, ids: set.isSequential ? set.ids.slice(start, end) : set.ids});
  return sets.flatMap((set, i) => {
    const isMutual = set.ids.length > 1 && (isSerial || isNegative && set.isSequential);
    const inner = isMutual ? [{sources: set, targets: null}] : !set.isSequential ? []
      : set.ids.slice(1).map((_, k) => ({sources: part(set, k, k + 1), targets: part(set, k + 1, k + 2)}));
    return i ? [{sources: part(sets[i - 1], sets[i - 1].needsAll ? -1 : 0), targets: part(set, 0, 1)}, ...inner] : inner;
  });
}
