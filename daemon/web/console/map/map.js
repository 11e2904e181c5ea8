/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Map: a picture of the cluster, in which the user selects a node or a resource.
 *
 * For each redraw it builds one 'view', which the parts of the picture share. */

import {configuration} from "../core/configuration.js";
import {el} from "../core/dom.js";
import {Form} from "../core/form.js";
import {drawNow, state} from "../core/state.js";
import {configuredId} from "../core/status.js";
import {card, heading, loaded, pathTo, stateMark} from "../core/widgets.js";
import {addButton} from "./change.js";
import {predict} from "./failure.js";
import {dependencies} from "./graph.js";
import {drawPanel} from "./panel.js";
import {placement} from "./placement.js";
import {relationsOf} from "./relations.js";
import {findItems, leavesOf, sceneOf} from "./scene.js";

const CANDIDATES_MAX = 100;
const STATES = [["good", "●", "started"], ["good", "◉", "promoted"], ["warn", "◌", "changing"], ["warn", "○", "stopped"],
                ["bad", "✗", "failed"], ["bad", "?", "unknown"]];

/* Resolves the selection to {node, items, selected, candidates, victim, prediction, outcomes, failing}.
 * Only a primitive can fail, so the 'victim' of a group or clone is one of its 'candidates'. */
function resolve(scene, selection, form) {
  const node = scene.nodes.find(one => one.name === selection.node);
  const items = selection.resource ? findItems(scene, selection.resource) : [];
  const selected = new Set(items.flatMap(leavesOf));
  const candidates = [...selected].filter(({one}) => one.nodes.length > 0 && !one.failed && one.state !== "unknown")
    .sort((a, b) => (b.one.role === "Promoted") - (a.one.role === "Promoted")).slice(0, CANDIDATES_MAX);
  const victim = candidates.find(leaf => leaf.one.id === form.values.victim) ?? candidates[0];
  const failing = node?.online && !node.unclean ? node.name : null;
  const prediction = failing ? predict({node: failing})
    : victim && predict({resource: `${configuredId(victim.one.id)}@${victim.one.nodes[0]}`});
  form.values.victim = victim?.one.id;
  return {node, items, selected, candidates, victim, failing, prediction, outcomes: prediction?.outcomes ?? new Map()};
}

const drawLegend = () => el("ul", {class: "map-legend", "aria-label": "Legend of the resources"},
  STATES.map(mark => el("li", null, stateMark(mark))));

export default parameters => {
  const form = new Form({search: ""});
  const drawPlacement = placement();
  const drawDependencies = dependencies();
  let selection = parameters.node ? {node: parameters.node} : parameters.resource ? {resource: parameters.resource} : {};
  let origin = null; /* The control with which the user has selected. */

  function select(wanted) {
    selection = wanted;
    form.values.victim = null;
    /* Unlike an assignment to the address, this keeps the view and its scroll position. */
    history.replaceState(null, "", `${pathTo("map")}?${new URLSearchParams(wanted)}`.replace(/\?$/, ""));
    drawNow();
  }

  function clear() {
    select({});
    (origin?.isConnected ? origin : document.querySelector("#page h1")).focus();
  }

  /* The attributes of a control that selects {node} or {resource}. */
  function selector(wanted) {
    const isSelected = wanted.node === selection.node && wanted.resource === selection.resource;
    const onclick = event => {
      origin = event.currentTarget;
      select(isSelected ? {} : wanted);
      /* A user of the keyboard would otherwise have to pass all other controls. */
      if (!event.detail) document.querySelector("#selection h2")?.focus();
    };
    return {"aria-pressed": String(isSelected), onclick};
  }

  return () => {
    const scene = sceneOf(state.status);
    const search = form.values.search.trim().toLowerCase();
    const view = {scene, selection, selector, clear, form, search, configuration: configuration().value,
                  matches: name => name.toLowerCase().includes(search), ...resolve(scene, selection, form)};
    const onkeydown = event => event.key === "Escape" && (selection.node || selection.resource) ? clear() : undefined;
    return [
      heading("Map", el("div", {class: "map-search"},
        form.field("search", "Search", {type: "search", placeholder: "Node or resource"})), addButton({})),
      el("div", {class: "map", onkeydown},
        el("div", {class: "stack"},
          card(["What runs where", view.outcomes.size > 0 && el("span", {class: "map-simulated"}, " with a simulated failure")],
            drawPlacement(view), drawLegend()),
          card("Dependencies", loaded(configuration(), ({root}) => drawDependencies(view, relationsOf(root))))),
        drawPanel(view)),
    ];
  };
};
