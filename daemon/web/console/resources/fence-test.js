/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fence test: runs "muster fence check", which only queries devices, and shows its findings.
 *
 * Invariant: a device that no node has queried is shown as not tested, never as working. */

import {read} from "../core/api.js";
import {openDialog} from "../core/dialog.js";
import {el} from "../core/dom.js";
import {briefly, count, sentence} from "../core/format.js";
import {redraw, state} from "../core/state.js";
import {failingFences} from "../core/status.js";
import {loaded, nodeLink, pager, stateMark, table} from "../core/widgets.js";

const FAILING_MAX = 5;

const faultOf = way => !way.good ? way.text
  : [way.lease?.problem, ...way.lease?.missing?.map(text => `no lease from ${text}`) ?? [],
    ...way.lease?.silent_links?.map(text => `no lease on a link to ${text}`) ?? []].filter(Boolean).join("; ");

/* One row for each node and device; the failures first. */
function rowsOf(nodes, device) {
  return nodes.flatMap(({node, devices, hint}) => devices.length || device
    ? devices.filter(way => !device || way.device === device).map(way => ({...way, node, fault: faultOf(way)}))
    : [{node, fault: hint ?? "no fence device was found for this node"}],
  ).sort((a, b) => Boolean(b.fault) - Boolean(a.fault));
}

function verdictOf(rows, device) {
  const failed = rows.filter(row => row.fault).length;
  if (!rows.length && !device) return ["warn", "?", "Not tested: there is no node to test."];
  if (!rows.length) {
    return ["warn", "?", `Not tested: no node uses ${device}. Check that the device is started, that its host list or map ` +
      "names a node, and that the fencing levels include it."];
  }
  return failed ? ["bad", "✗", `Failed: ${failed} of ${count(rows.length, "check")}.`]
    : ["good", "✓", `Passed: ${count(rows.length, "check")}.`];
}

const drawRows = rows => table("Test results", ["Node", "Device", "Checked from", "Result"], rows.map(row => ({cells: [
  row.node, row.device, row.by,
  stateMark(row.fault ? ["bad", "✗", sentence(row.fault)]
    : ["good", "✓", row.lease ? "Armed" : `Responds; power is ${row.state}`]),
]})));

/* A device can answer queries and still fail to fence. */
export const drawFailingFences = () => failingFences(state.status).slice(0, FAILING_MAX).map(one =>
  el("p", {class: "card bad", key: `${one.action} ${one.target}`},
    `Fencing (${one.action}) of `, one.target ? nodeLink(one.target) : "a removed node",
    ` is failing${one.device && !one.by_lease ? ` with device ${one.device}` : ""} (attempt ${one.attempt}): ${one.reason}`));

/* Tests one device, or all if 'device' is null. */
export function testFencing(device) {
  const test = {};
  const page = pager(20);
  const draw = ({nodes}) => {
    const rows = rowsOf(nodes, device);
    const exposed = nodes.filter(one => !one.can_be_fenced).map(one => one.node);
    return [el("p", null, el("strong", null, stateMark(verdictOf(rows, device)))),
            rows.length > 0 && page(rows, drawRows),
            exposed.length > 0 && el("p", {class: "bad"}, `Cannot be fenced now: ${briefly(exposed)}.`)];
  };
  openDialog(device ? `Test ${device}` : "Test fencing", () => [
    el("p", {class: "dim"}, "The test asks the devices for the power state of their nodes. It powers nothing off, " +
      "so it cannot prove that a device is permitted to do so."),
    drawFailingFences(),
    el("div", {id: "fence-test", class: "stack", role: "status"}, loaded(test, draw)),
  ]);
  read("fence-check").then(value => { test.value = value; }, error => { test.error = error; }).finally(redraw);
}
