/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Describe: a constraint of relations.js in plain words. Pure functions.
 *
 * The words explain the main effect; the crm text beside them is the complete definition. */

import {briefly} from "../core/format.js";
import {childrenOf} from "../core/xml.js";
import {isFalse, roleOf, scoreOf} from "./relations.js";

const COMPARISONS = {eq: "is", ne: "is not", lt: "is less than", gt: "is greater than", lte: "is at most",
                     gte: "is at least", defined: "is defined", not_defined: "is not defined"};
const LOSS_POLICIES = {stop: "stop", demote: "demote", fence: "fence the node", freeze: "keep running, but do not start"};

const listOf = (ids, word) =>
  ids.length > 12 || ids.length < 2 ? briefly(ids) : `${ids.slice(0, -1).join(", ")} ${word} ${ids.at(-1)}`;

const subjectOf = ({ids, qualifier}) => `${qualifier ? `the ${qualifier} instance of ` : ""}${listOf(ids, "and")}`;

function describeDate(element) {
  const get = name => element.getAttribute(name);
  const fields = tag => [...childrenOf(element, tag)[0]?.attributes ?? []].filter(({name}) => name !== "id")
    .map(({name, value}) => `${name}=${value}`).join(" ");
  if (get("operation") === "date_spec") return `the time matches ${fields("date_spec")}`;
  return "the time is " + [get("start") && `after ${get("start")}`, get("end") && `before ${get("end")}`,
                           fields("duration") && `within ${fields("duration")}`].filter(Boolean).join(" and ");
}

function describeCondition(element) {
  const get = name => element.getAttribute(name);
  if (get("id-ref")) return `the rule ${get("id-ref")} applies`;
  if (element.tagName === "date_expression") return describeDate(element);
  if (element.tagName === "rule") {
    const text = [...element.children].map(describeCondition).join(` ${get("boolean-op") ?? "and"} `);
    return element.parentElement.tagName === "rule" ? `(${text})` : text;
  }
  const source = {param: "the parameter", meta: "the meta attribute"}[get("value-source")];
  return [get("attribute") === "#uname" ? "the node" : get("attribute"), COMPARISONS[get("operation")] ?? get("operation"),
          source, get("value")].filter(text => text).join(" ");
}

/* A score of INFINITY for a location does not forbid the other nodes. */
function describePlace(subject, score, place) {
  if (score === -Infinity) return `Never run ${subject} on ${place}`;
  if (score === Infinity) return `Run ${subject} on ${place} whenever possible`;
  if (score === 0) return `Allow ${subject} on ${place}`;
  return score > 0 ? `Prefer to run ${subject} on ${place} (score ${score})`
                   : `Avoid running ${subject} on ${place} (score ${score})`;
}

function describeLocation({element, sets, score}) {
  const pattern = element.getAttribute("rsc-pattern");
  const matched = {ids: [`resources that match /${pattern}/`], qualifier: roleOf(element.getAttribute("role"))};
  const subject = (pattern ? [matched] : sets).map(subjectOf).join(", ");
  const rules = childrenOf(element, "rule");
  if (!rules.length) return describePlace(subject, score, element.getAttribute("node"));
  return rules.map(rule => {
    const get = name => rule.getAttribute(name);
    const role = roleOf(get("role"));
    const own = role && !sets[0]?.qualifier ? `the ${role} instance of ${subject}` : subject;
    if (get("id-ref")) return `Place ${own} by the rule ${get("id-ref")}`;
    return `${get("score-attribute") ? `Prefer a node for ${own} by its attribute ${get("score-attribute")}`
                                     : describePlace(own, scoreOf(get("score")), "a node")}, if ${describeCondition(rule)}`;
  }).join(". ");
}

function describeOrder({element, sets, isOptional, isSerial}) {
  const steps = sets.map(({ids, qualifier, isSequential, needsAll}) =>
    `${qualifier} ${isSequential && needsAll ? briefly(ids, ", then ") : listOf(ids, needsAll ? "and" : "or")}`).join(", then ");
  if (isSerial) return `Never run these actions at the same time: ${steps.replaceAll(", then ", ", ")}`;
  return `First ${steps}${isOptional ? ", but only if these actions are due together" : ""}` +
    (isFalse(element.getAttribute("symmetrical")) ? "; the opposite actions are not ordered" : "");
}

function describeColocation({element, sets, score, isNegative, isOptional}) {
  const attribute = element.getAttribute("node-attribute");
  const place = attribute ? `on nodes with the same ${attribute}` : "on the same node";
  const verb = isNegative ? isOptional ? "Avoid running" : "Never run" : isOptional ? "Prefer to run" : "Always run";
  const [primary, ...dependents] = sets.map(subjectOf);
  const text = dependents.length ? `${dependents.reverse().join(` ${place} as `)} ${place} as ${primary}` : `${primary} ${place}`;
  if (sets.length === 1 && !sets[0].isSequential) return `No effect: the members of the only set (${primary}) are independent`;
  return `${verb} ${text}${isOptional ? ` (score ${score})` : ""}`;
}

function describeTicket({element, sets}) {
  const policy = element.getAttribute("loss-policy") ?? "stop";
  return `Run ${listOf(sets.map(subjectOf), "and")} only while this site has the ticket ${element.getAttribute("ticket")}. ` +
    `If the ticket is lost, ${LOSS_POLICIES[policy] ?? policy}`;
}

const DESCRIBERS = {location: describeLocation, order: describeOrder, colocation: describeColocation, ticket: describeTicket};

export const describe = constraint => `${DESCRIBERS[constraint.type](constraint)}.`;
