/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Chart: lines or stacked bars. The SVG has the units of the data and is stretched to fit, so all
 * text is outside of it. A null value is a gap, never a zero. */

import {el, svg} from "../core/dom.js";
import {redraw} from "../core/state.js";

const STEPS = 4;
const LABELS_MAX = 4;
const BAR_SHARE_MAX = 0.06;

const colorOf = ({color}) => ({color: `var(--${color})`});

/* Returns the lowest round top of the axis that is not below 'peak'. */
function topOf(peak) {
  const unit = STEPS * 10 ** Math.floor(Math.log10(Math.max(1, peak / STEPS)));
  return [1, 2, 3, 5, 10].map(factor => factor * unit).find(top => top >= peak);
}

const sumOf = (series, i) => series.reduce((sum, one) => sum + one.data[i], 0);

function drawLine(one, top) {
  const has = i => (one.data[i] ?? null) !== null;
  const pathOf = step => one.data.map((value, i) => has(i) ? step(i, `${i + 0.5} ${top - value}`) : "").join("");
  return [
    svg("path", {"stroke-dasharray": one.isDashed && "4 5", d: pathOf((i, at) => `${has(i - 1) ? "L" : "M"}${at}`)}),
    /* A sample between two gaps has no line. */
    svg("path", {class: "history-dots", d: pathOf((i, at) => has(i - 1) || has(i + 1) ? "" : `M${at}v0.001`)}),
  ];
}

function drawBars({data}, top, below) {
  const width = Math.min(0.7, data.length * BAR_SHARE_MAX);
  return data.map((height, i) => svg("rect", {x: i + 0.5 - width / 2, y: top - sumOf(below, i) - height, width, height}));
}

const nameOf = one => [el("span", {style: colorOf(one), "aria-hidden": "true"}, "■ "), one.label];

/* Returns a function that draws a chart. 'label' is its text alternative. Each of 'series' is
 * {label, data, color, isDashed}, where the color names a CSS variable. 'ticks' and 'titles' have the
 * short and the long name of each sample. formatAxis() and format() turn a value into text. */
export function chart() {
  const hidden = new Set();
  let pointed = null;
  const point = index => {
    if (index !== pointed) redraw();
    pointed = index;
  };
  const toggle = ({label}) => {
    if (!hidden.delete(label)) hidden.add(label);
    redraw();
  };

  return (label, {series, ticks, titles, hasBars, max, format, formatAxis = format}) => {
    const shown = series.filter(one => !hidden.has(one.label));
    const top = max ?? topOf(Math.max(...ticks.map((_, i) => sumOf(shown, i))));
    const levels = Array.from({length: STEPS + 1}, (_, i) => top * (STEPS - i) / STEPS);
    const stride = Math.ceil(ticks.length / LABELS_MAX);
    const hasTip = pointed in titles;
    const onpointermove = ({clientX, currentTarget}) => {
      const {left, width} = currentTarget.getBoundingClientRect();
      point(Math.floor((clientX - left) / width * ticks.length));
    };
    const plot = el("div", {class: "history-plot", onpointermove, onpointerdown: onpointermove,
                            onpointerleave: ({pointerType}) => pointerType === "touch" || point(null)},
      svg("svg", {viewBox: `0 0 ${ticks.length} ${top}`, preserveAspectRatio: "none"},
        svg("path", {class: "history-grid",
                     d: levels.map(y => `M0 ${y}H${ticks.length}`).join("") + (hasTip ? `M${pointed + 0.5} 0V${top}` : "")}),
        shown.map((one, i) => svg("g", {"data-name": one.label, style: colorOf(one)},
          hasBars ? drawBars(one, top, shown.slice(0, i)) : drawLine(one, top)))),
      ticks.flatMap((text, i) => i % stride !== Math.floor((stride - 1) / 2) ? []
        : el("span", {style: {left: `min(${100 * (i + 0.5) / ticks.length}%, 100% - ${text.length / 2}ch)`}}, text)),
      hasTip && el("div", {class: "history-tip", style: {[pointed < ticks.length / 2 ? "right" : "left"]: 0}},
        el("strong", null, titles[pointed]), shown.map(one => el("div", null, nameOf(one), `: ${format(one.data[pointed])}`))));
    return el("div", {class: "history-chart"},
      el("div", {role: "img", "aria-label": label},
        el("div", {class: "history-levels"}, levels.map(level => el("span", null, formatAxis(level)))), plot),
      el("div", {class: "history-series"}, series.map(one =>
        el("button", {type: "button", "aria-pressed": String(shown.includes(one)), onclick: () => toggle(one)}, nameOf(one)))));
  };
}
