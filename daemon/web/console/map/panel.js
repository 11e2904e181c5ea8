/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Panel: the selected node or resource, the effect of its failure, and its constraints. */

import {el} from "../core/dom.js";
import {briefly, sentence} from "../core/format.js";
import {configuredId, nodeState, noteOf} from "../core/status.js";
import {button, linkButton, pathTo, stateMark} from "../core/widgets.js";
import {addButton, removeButton} from "./change.js";
import {describe} from "./describe.js";
import {drawPrediction} from "./failure.js";
import {constraintsOf, relationsOf} from "./relations.js";
import {kindOf, markOf} from "./scene.js";

const CONSTRAINTS_MAX = 8;

const frame = (view, title, ...children) =>
  el("section", {id: "selection", class: "card stack map-panel", "aria-label": "Selection"},
    el("div", {class: "row apart"}, el("h2", {tabindex: -1}, title), button("Clear selection", view.clear)), children);

function drawConstraints(view, find, resource) {
  const found = view.configuration ? find(relationsOf(view.configuration.root)) : [];
  const address = pathTo("constraints") + (resource ? `?${new URLSearchParams({resource})}` : "");
  return found.length > 0 && [
    el("h3", null, "Constraints"),
    el("ul", {class: "map-own"}, found.slice(0, CONSTRAINTS_MAX).map(one =>
      el("li", {key: one.id}, el("span", null, describe(one)), removeButton(one, view.configuration.revision)))),
    el("a", {href: address}, found.length > CONSTRAINTS_MAX ? `Show all ${found.length} in the list` : "Show in the list"),
  ];
}

function drawNode(view, node) {
  const {name} = node;
  return frame(view, `Node ${name}`,
    el("p", null, stateMark(nodeState(node)), node.reason && el("span", {class: "dim"}, `: ${node.reason}`)),
    el("div", {class: "row"}, linkButton("Open node", "node", name), addButton({node: name})),
    el("h3", null, `If ${name} fails`),
    view.prediction ? drawPrediction(view)
      : el("p", {class: "dim"}, "This node is not online. Select another node to see what a further failure would do."),
    drawConstraints(view, ({constraints}) => constraints.filter(one => one.element.getAttribute("node") === name)));
}

function drawResource(view, [item, ...others]) {
  const {one} = item;
  const id = configuredId(one.id);
  const {candidates, victim} = view;
  /* A constraint can name a member of a group, but not an instance of a clone or bundle. */
  const constrained = item.top.one.kind === "group" ? id : item.top.one.id;
  const facts = [item.below.length ? kindOf(item) : one.agent, item.top !== item && `in ${kindOf(item.top)} ${item.top.one.id}`];
  return frame(view, `Resource ${view.selection.resource}`,
    el("div", null,
      !others.length && el("p", null, stateMark(markOf(item)),
        one.nodes.length > 0 && `${one.nodes.length > 1 ? "; active" : ""} on ${briefly(one.nodes)}`),
      el("p", {class: "dim help"}, facts.filter(Boolean).join(", ")),
      noteOf(one) && el("p", {class: "help"}, `${sentence(noteOf(one))}.`)),
    el("div", {class: "row"}, linkButton("Open resource", "resource", constrained), addButton({resource: constrained})),
    el("h3", null, victim ? `If ${victim.one.id} fails on ${victim.hosts[0]}` : "If it fails"),
    candidates.length > 1 && view.form.field("victim", "Failing member",
      {choices: candidates.map(leaf => [leaf.one.id, `${leaf.one.id} on ${leaf.hosts[0]}`])}),
    view.prediction ? drawPrediction(view)
      : el("p", {class: "dim"}, "This resource is not running normally, so there is no failure to simulate."),
    drawConstraints(view, relations => constraintsOf(relations, constrained), constrained));
}

export function drawPanel(view) {
  const {node, resource} = view.selection;
  if (view.node) return drawNode(view, view.node);
  if (view.items.length) return drawResource(view, view.items);
  if (node || resource) {
    return frame(view, "Not found", el("p", null,
      `${node ? "Node" : "Resource"} "${node ?? resource}" does not exist, or you may not see it. Select another one.`));
  }
  return el("section", {class: "card stack map-hint", "aria-label": "Selection"},
    el("h2", null, "What if it fails?"),
    el("p", {class: "dim"}, "Select a node or a resource to see what would move, what would restart and what would stay down. " +
      "This is a simulation: it changes nothing in the cluster."));
}
