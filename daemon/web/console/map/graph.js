/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Graph: draws the order and colocation constraints between resources.
 *
 * Invariant: the layout changes only with the structure, so a change of state moves no box. */

import {el, svg} from "../core/dom.js";
import {count} from "../core/format.js";
import {link} from "../core/widgets.js";
import {describe} from "./describe.js";
import {markOfOutcome} from "./failure.js";
import {BOX, graphOf, isJunction, layOut, neighborhoodOf, shorten} from "./layout.js";
import {kindOf, leavesOf, markOf} from "./scene.js";

const NARROW = matchMedia("(max-width: 45rem)");
const CORNER = 16;
const SCALE_MIN = 0.7;
const STYLES = ["order", "together", "apart"];

const styleOf = ({type, isNegative}) => type === "order" ? "order" : isNegative ? "apart" : "together";

const markers = () => svg("svg", {class: "unseen", "aria-hidden": "true"}, STYLES.map(style =>
  svg("marker", {id: `map-${style}`, class: `map-edge map-${style}`, viewBox: "0 0 10 10", refX: 10, refY: 5,
                 markerWidth: 11, markerHeight: 11, markerUnits: "userSpaceOnUse", orient: "auto-start-reverse"},
    svg("path", {d: {order: "M0 0L10 5L0 10z", together: "M0 5L5 1L10 5L5 9z", apart: "M5 0h3v10h-3z"}[style]}))));

/* The line through the points of the layout, with rounded corners. */
function curveOf(points) {
  const at = ({x, y}) => `${x.toFixed(1)} ${y.toFixed(1)}`;
  const toward = (a, b) => {
    const share = Math.min(0.5, CORNER / Math.hypot(b.x - a.x, b.y - a.y));
    return at({x: a.x + (b.x - a.x) * share, y: a.y + (b.y - a.y) * share});
  };
  const inner = points.slice(1, -1).map((point, i) =>
    `L${toward(point, points[i])}Q${at(point)} ${toward(point, points[i + 2])}`);
  return `M${at(points[0])}${inner.join("")}L${at(points.at(-1))}`;
}

/* An order points to what comes later, and a colocation to the resource that is followed. */
function drawEdge({constraint, from, to, label, isMutual}, {points, x, y}) {
  const style = styleOf(constraint);
  const [end, tip] = style === "order" ? ["marker-end", to] : ["marker-start", from];
  return svg("g", {class: `map-edge map-${style} ${constraint.isOptional ? "map-optional" : ""}`, "data-name": constraint.id},
    svg("title", null, `${constraint.id}: ${describe(constraint)}`),
    svg("path", {d: curveOf(points), [end]: !isJunction(tip) && !(isMutual && style === "order") && `url(#map-${style})`}),
    label && svg("text", {x, y}, shorten(label)));
}

function drawVertex(view, id, {x, y, width, height}) {
  if (isJunction(id)) return svg("circle", {class: "map-junction", key: id, cx: x, cy: y, r: width / 2});
  const item = view.scene.items.get(id);
  const mark = item ? markOf(item) : ["dim", "?", "unknown"];
  const effects = (item ? leavesOf(item) : []).map(leaf => view.outcomes.get(leaf.one.id)).filter(Boolean).map(markOfOutcome);
  const effect = effects.find(([color]) => color === "bad") ?? effects.find(([, symbol]) => symbol !== "−") ?? effects[0];
  const nodes = item?.one.nodes ?? [];
  const place = mark[0] === "bad" || !nodes.length ? mark[2] : nodes.length > 1 ? count(nodes.length, "node") : nodes[0];
  const note = effect ? `${effect[1]} ${effect[2]}` : [item?.below.length > 0 && item.one.kind, place].filter(Boolean).join(", ");
  const selector = view.selector({resource: id});
  const fitted = text => text.length * BOX.noteWidth > width - BOX.padding
    ? `${text.slice(0, (width - BOX.padding) / BOX.noteWidth - 2)}…` : text;
  const onkeydown = event => {
    if (event.key !== "Enter" && event.key !== " ") return;
    event.preventDefault();
    selector.onclick(event);
  };
  return svg("g", {key: id, class: `map-vertex ${effect ? `map-${effect[0]}` : ""}`,
                   transform: `translate(${x - width / 2} ${y - height / 2})`},
    svg("title", null, `${id}${item?.below.length ? `, ${kindOf(item)}` : ""}: ${note}`),
    svg("rect", {...selector, role: "button", tabindex: 0, onkeydown, "aria-label": id, "aria-description": note,
                 width, height, rx: 8}),
    svg("text", {x: BOX.padding, y: 19}, svg("tspan", {class: mark[0]}, `${mark[1]} `), shorten(id)),
    svg("text", {x: BOX.padding, y: 36, class: `map-note ${effect?.[0] ?? "dim"}`}, fitted(note)));
}

function drawLegend() {
  const sample = (style, text, more = "") => el("li", null,
    svg("svg", {width: 40, height: 12, "aria-hidden": "true", class: `map-edge map-${style} ${more}`},
      svg("path", {d: "M0 6H38", "marker-end": !more && `url(#map-${style})`})), text);
  return el("ul", {class: "map-legend", "aria-label": "Legend of the dependencies"},
    sample("order", "starts before"), sample("together", "runs with"), sample("apart", "runs apart from"),
    sample("plain", "optional", "map-optional"), el("li", null, el("span", {"aria-hidden": "true"}, "•"), "resource set"));
}

function seedsOf({scene, selection, selected, search, matches}, graph) {
  const leaves = selection.node ? scene.leaves.get(selection.node) ?? [] : [...selected];
  if (leaves.length || !search) return [...new Set(leaves.map(leaf => leaf.top.one.id))];
  return [...graph.keys()].filter(id => !isJunction(id) && matches(id));
}

/* Returns a function that draws the graph of 'relations' for the 'view' of map.js. */
export function dependencies() {
  let structure = null;
  let layout = null;

  function drawPicture(view, part) {
    const wanted = JSON.stringify([NARROW.matches, part.vertices, part.edges.map(({from, to, label}) => [from, to, label])]);
    if (wanted !== structure) {
      structure = wanted;
      layout = layOut(part, NARROW.matches);
    }
    const {width, height, boxes, paths} = layout;
    return el("div", {id: "graph", class: "map-graph"},
      svg("svg", {viewBox: `0 0 ${width} ${height}`, role: "group", "aria-label": "Dependencies",
                  style: {"max-width": `${width}px`, "min-width": `${width * SCALE_MIN}px`}},
        part.edges.map((edge, i) => drawEdge(edge, paths[i])), part.vertices.map((id, i) => drawVertex(view, id, boxes[i]))));
  }

  return (view, relations) => {
    const graph = graphOf(relations);
    if (!graph.size) return el("p", {class: "dim"}, "No order or colocation constraint connects two resources.");
    const part = neighborhoodOf(graph, seedsOf(view, graph));
    if (!part.vertices.length) {
      return el("p", {class: "dim"}, view.selection.node || view.selection.resource
        ? "The selection has no order or colocation constraints."
        : "There are too many dependencies for one picture. Select or search for a node or a resource to see its own.");
    }
    return [
      markers(), drawPicture(view, part), drawLegend(),
      (!part.isWhole || part.isCut) && el("p", {class: "dim help"},
        part.isCut ? "Only the nearest dependencies are shown. " : "Unrelated resources are omitted. ",
        "The ", link("list of constraints", "constraints"), " is complete."),
    ];
  };
}
