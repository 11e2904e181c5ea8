/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Layout: the graph of order and colocation constraints, and its coordinates.
 *
 * A vertex is an outermost resource, or a junction that stands for a set. An edge leads from the
 * resource that is depended on to the one that depends on it. */

import {drawLayers} from "./layers.js";
import {linksOf} from "./relations.js";

export const BOX = {height: 46, padding: 12, nameWidth: 8.8, noteWidth: 6.9, charactersMax: 26};
const VERTICES_MAX = 30;
const EDGES_MAX = 90;
const JUNCTION_SIZE = 10;
const cache = new WeakMap();

export const shorten = text => text.length > BOX.charactersMax ? `${text.slice(0, BOX.charactersMax - 1)}…` : text;

/* An edge is drawn between outermost resources, so its label names a member that it refers to. */
function labelOf({type, isNegative, isOptional, isSerial}, {sources, targets}, [source, target]) {
  const words = (...list) => list.filter(Boolean).join(" ");
  if (isSerial) return "one at a time";
  if (type === "order") {
    const first = words(!sources.needsAll && "any", sources.qualifier !== "start" && sources.qualifier, source);
    return words(first && `${first},`, "then", targets.qualifier !== "start" && targets.qualifier, target);
  }
  const verb = isNegative ? isOptional ? "avoids" : "never with" : isOptional ? "prefers" : "with";
  return targets ? words(targets.qualifier, target, verb, sources.qualifier, source) : "apart";
}

function edgesOf(constraint, link, {tops, expand}, junction) {
  const membersOf = set =>
    (set?.ids ?? []).flatMap(expand).map(id => ({top: tops.get(id) ?? id, member: tops.get(id) !== id && id}));
  const [sources, targets] = [membersOf(link.sources), membersOf(link.targets)];
  const edge = (from, to, label) =>
    ({from: from.top, to: to.top, label, constraint, isMutual: !link.targets || constraint.isSerial});
  const label = (from, to) => labelOf(constraint, link, [from?.member, to?.member]);
  if (!link.targets && sources.length === 2) return [edge(sources[0], sources[1], label())];
  if (link.targets && (sources.length === 1 || targets.length === 1)) {
    return sources.flatMap(from => targets.map(to => edge(from, to, label(from, to))));
  }
  return [...sources.map(from => edge(from, {top: junction}, link.targets ? from.member || "" : label())),
          ...targets.map(to => edge({top: junction}, to, label(null, to)))];
}

/* No ID of a resource starts with a space. */
export const isJunction = id => id.startsWith(" ");

/* Returns a Map from each vertex to its edges. */
export function graphOf(relations) {
  if (cache.has(relations)) return cache.get(relations);
  const graph = new Map();
  const edges = relations.constraints.flatMap(constraint =>
    linksOf(constraint).flatMap((link, i) => edgesOf(constraint, link, relations, ` ${constraint.id} ${i}`)));
  for (const edge of edges.filter(one => one.from !== one.to)) {
    for (const id of [edge.from, edge.to]) {
      if (!graph.has(id)) graph.set(id, []);
      graph.get(id).push(edge);
    }
  }
  cache.set(relations, graph);
  return graph;
}

/* Returns {vertices, edges, isWhole, isCut}: the whole graph if it is small, or else the part that is
 * nearest to 'seeds'. 'isCut' is true if constraints of the drawn resources are omitted. */
export function neighborhoodOf(graph, seeds) {
  const isWhole = graph.size <= VERTICES_MAX;
  const vertices = new Set(isWhole ? graph.keys() : seeds.filter(id => graph.has(id)).slice(0, VERTICES_MAX));
  const edges = new Set();
  let isCut = false;
  for (const id of vertices) {
    for (const edge of graph.get(id)) {
      const other = edge.from === id ? edge.to : edge.from;
      if (edges.has(edge)) continue;
      if (edges.size < EDGES_MAX && (vertices.has(other) || vertices.size < VERTICES_MAX)) {
        vertices.add(other);
        edges.add(edge);
      } else {
        isCut = true;
      }
    }
  }
  return {vertices: [...vertices].sort(), edges: [...edges], isWhole, isCut};
}

/* Returns {width, height, boxes, paths}: a box for each vertex, and a path for each edge. */
export function layOut({vertices, edges}, isVertical) {
  const boxOf = id => isJunction(id) ? {width: JUNCTION_SIZE, height: JUNCTION_SIZE}
    : {width: Math.max(140, 2 * BOX.padding + (shorten(id).length + 2) * BOX.nameWidth), height: BOX.height};
  const edgeOf = ({from, to, label}) =>
    ({from: vertices.indexOf(from), to: vertices.indexOf(to), width: shorten(label).length * BOX.noteWidth + 8, height: 16});
  return drawLayers(vertices.map(boxOf), edges.map(edgeOf), isVertical);
}
