/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Overview: the state of the cluster at a glance, problems first. */

import {el} from "../core/dom.js";
import {healthOf} from "../core/health.js";
import {state} from "../core/state.js";
import {treeOf} from "../core/status.js";
import {card} from "../core/widgets.js";
import {serviceRow} from "./tree.js";

function drawHealth() {
  const {color, mark, words, details} = healthOf(state);
  return el("section", {id: "health", class: `card ${color}`, "aria-label": "Health"},
    el("span", {class: "mark", "aria-hidden": "true"}, mark), el("h1", {tabindex: -1}, words), el("p", null, details));
}

export default () => () => [
  drawHealth(),
  card("Resources", el("ul", {id: "services"}, treeOf(state.status.resources).map(item => serviceRow(item, false)))),
];
