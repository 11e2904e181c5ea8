/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Chart: a Chart.js canvas in the console's colors. It is painted only when its data or the color
 * scheme changes, not on every redraw. */

import {el, widget} from "../core/dom.js";
import {query, redraw} from "../core/state.js";
import {loadLibrary} from "../core/trusted.js";
import {loaded} from "../core/widgets.js";

const darkScheme = matchMedia("(prefers-color-scheme: dark)");
const charts = new WeakMap();

darkScheme.addEventListener("change", redraw);

function paint(Chart, element, {type, labels, datasets, options}) {
  const style = getComputedStyle(element);
  const colorOf = name => style.getPropertyValue(`--${name}`).trim();
  const entry = charts.get(element);
  const hidden = entry.chart?.data.datasets.filter((_, i) => !entry.chart.isDatasetVisible(i)).map(one => one.label);
  Object.assign(Chart.defaults, {color: colorOf("dim"), borderColor: colorOf("line")});
  Chart.defaults.font.family = style.fontFamily;
  entry.chart?.destroy();
  entry.chart = new Chart(element.firstChild, {
    type,
    data: {labels, datasets: datasets.map(({color, ...rest}) =>
      ({...rest, borderColor: colorOf(color), backgroundColor: colorOf(color), hidden: hidden?.includes(rest.label)}))},
    options: {
      animation: false, maintainAspectRatio: false, interaction: {mode: "index", intersect: false}, ...options,
      plugins: {legend: {position: "bottom", labels: {boxWidth: 12, boxHeight: 12}}, ...options.plugins},
    },
  });
}

/* 'label' is the text alternative. 'settings' has the type, labels, datasets and options of
 * Chart.js; the 'color' of a dataset is the name of a CSS variable. */
export function chart(label, settings) {
  return loaded(query("Chart", () => loadLibrary("Chart"), {refresh: "never"}), Chart =>
    widget({class: "history-chart", role: "img", "aria-label": label}, {
      mount(element) {
        element.append(el("canvas"));
        charts.set(element, {});
        return () => charts.get(element).chart?.destroy();
      },
      update(element) {
        const stamp = JSON.stringify([darkScheme.matches, settings.labels, settings.datasets]);
        if (charts.get(element).stamp === stamp) return;
        charts.get(element).stamp = stamp;
        paint(Chart, element, settings);
      },
    }));
}
