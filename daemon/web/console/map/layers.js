/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Layers: the layered drawing of a small directed graph (Sugiyama, Tagawa and Toda, 1981).
 *
 * Vertices are in the even layers. An edge has a cell of its own in each layer that it crosses,
 * and one of these holds its label. A cell's 'length' is along the edges, its 'breadth' across.
 *
 * Invariant: no two cells overlap, and an edge changes its lane only between two layers. */

const LAYER_GAP = 18;
const CELL_GAP = 14;
const MARGIN = 8;
const SWEEPS = 12;

const meanOf = (cells, fallback) => cells.length ? cells.reduce((sum, one) => sum + one.across, 0) / cells.length : fallback;

/* Longest paths in a depth-first order. An edge that closes a cycle counts in reverse. */
function rank(count, edges) {
  const [order, seen, ranks] = [[], new Set(), Array(count).fill(0)];
  const visit = vertex => {
    if (seen.has(vertex)) return;
    seen.add(vertex);
    edges.filter(edge => edge.from === vertex).forEach(edge => visit(edge.to));
    order.unshift(vertex);
  };
  edges.forEach(edge => visit(edge.from));
  const neighbors = (vertex, side) => edges.flatMap(({from, to}) => from === vertex ? to : to === vertex ? from : [])
    .filter(other => Math.sign(order.indexOf(other) - order.indexOf(vertex)) === side).map(other => ranks[other]);
  for (const vertex of order) ranks[vertex] = Math.max(-2, ...neighbors(vertex, -1)) + 2;
  for (const vertex of [...order].reverse()) {
    const later = neighbors(vertex, 1);
    if (later.length > neighbors(vertex, -1).length) ranks[vertex] = Math.min(...later) - 2;
  }
  return ranks;
}

function countCrossings(layers) {
  let count = 0;
  for (const layer of layers) {
    const segments = layer.flatMap(cell => cell.after.map(next => [cell.across, next.across]));
    for (const a of segments) count += segments.filter(b => a[0] < b[0] && a[1] > b[1]).length;
  }
  return count;
}

/* Moves the cells as near to 'wanted' as their order allows, by pooling adjacent violators. */
function pack(layer) {
  const pools = [];
  let end = 0;
  for (const cell of layer) {
    cell.across = end + cell.breadth / 2;
    end += cell.breadth + CELL_GAP;
    let pool = {cells: [cell], sum: cell.wanted - cell.across};
    while (pools.length && pools.at(-1).sum / pools.at(-1).cells.length > pool.sum / pool.cells.length) {
      const last = pools.pop();
      pool = {cells: [...last.cells, ...pool.cells], sum: last.sum + pool.sum};
    }
    pools.push(pool);
  }
  for (const {cells, sum} of pools) cells.forEach(cell => cell.across += sum / cells.length);
}

/* Keeps the order of the barycenter sweep with the fewest crossings, then straightens the edges. */
function arrange(layers) {
  let best = {crossings: Infinity};
  layers.forEach(pack);
  for (let sweep = 0; sweep < SWEEPS; sweep++) {
    for (const layer of sweep % 2 ? [...layers].reverse() : layers) {
      layer.forEach(cell => cell.wanted = meanOf(sweep % 2 ? cell.after : cell.before, cell.across));
      pack(layer.sort((a, b) => a.wanted - b.wanted));
    }
    const crossings = countCrossings(layers);
    if (crossings <= best.crossings) best = {crossings, layers: layers.map(layer => [...layer])};
  }
  for (let sweep = 0; sweep < 4 * SWEEPS; sweep++) {
    for (const layer of best.layers) {
      layer.forEach(cell => cell.wanted = sweep && meanOf([...cell.before, ...cell.after], cell.across));
      pack(layer);
    }
  }
}

/* Returns the points of an edge. The edges of a vertex are spread over its side. */
function route(chain) {
  const port = (cell, neighbors, next) => cell.across +
    cell.breadth * ((neighbors.filter(one => one.across < next.across).length + 0.5) / neighbors.length - 0.5);
  return chain.flatMap((cell, i) => {
    const [across, start, end] = i === 0 ? [port(cell, cell.after, chain[1]), cell.length, cell.span]
      : i === chain.length - 1 ? [port(cell, cell.before, chain.at(-2)), -cell.span, -cell.length]
        : [cell.across, -cell.span, cell.span];
    return [start, end].map(offset => ({along: cell.along + offset / 2, across}));
  });
}

/* 'vertices' are {width, height}. 'edges' have the indexes 'from' and 'to', which differ, and the size
 * of their label. Returns {width, height, boxes, paths}; x and y are the center of a box or label. */
export function drawLayers(vertices, edges, isVertical) {
  const layers = [];
  const turn = (a, b) => isVertical ? [b, a] : [a, b];
  const addCell = (layer, {width = 0, height = 0}) => {
    const [length, breadth] = turn(width, height);
    const cell = {layer, length, breadth, wanted: 0, before: [], after: []};
    while (layers.length <= layer) layers.push([]);
    layers[layer].push(cell);
    return cell;
  };
  const boxes = rank(vertices.length, edges).map((layer, i) => addCell(layer, vertices[i]));
  const chains = edges.map(edge => {
    const [first, last] = [boxes[edge.from], boxes[edge.to]].sort((a, b) => a.layer - b.layer);
    const chain = [first];
    for (let layer = first.layer + 1; layer <= last.layer; layer++) {
      const cell = layer === last.layer ? last : addCell(layer, 2 * layer === first.layer + last.layer ? edge : {});
      cell.before.push(chain.at(-1));
      chain.at(-1).after.push(cell);
      chain.push(cell);
    }
    return chain;
  });
  arrange(layers);

  const top = Math.min(...layers.flat().map(cell => cell.across - cell.breadth / 2)) - MARGIN;
  let end = 0;
  for (const layer of layers) {
    /* The extra length leaves a straight piece for an arrowhead. */
    const span = Math.max(0, ...layer.map(cell => cell.length + (boxes.includes(cell) ? 3 * MARGIN : 0)));
    layer.forEach(cell => Object.assign(cell, {span, along: end + span / 2, across: cell.across - top}));
    end += span + LAYER_GAP;
  }
  const pointOf = ({along, across}) => isVertical ? {x: across, y: along} : {x: along, y: across};
  const [width, height] = turn(end - LAYER_GAP, Math.max(...layers.flat().map(cell => cell.across + cell.breadth / 2)) + MARGIN);
  const paths = chains.map((chain, i) => {
    const points = route(chain).map(pointOf);
    return {...pointOf(chain[(chain.length - 1) / 2]), points: chain[0] === boxes[edges[i].from] ? points : points.reverse()};
  });
  return {width, height, paths, boxes: boxes.map((cell, i) => ({...vertices[i], ...pointOf(cell)}))};
}
