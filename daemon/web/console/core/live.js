/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Live: keeps state.status current, and sets state.trouble whenever it might not be.
 *
 * A node that loses power closes no connection, so the server sends a heartbeat every second
 * and a watchdog counts the silence. A hidden tab only polls: each stream takes one of the six
 * connections that a browser allows for all tabs.
 *
 * Invariant: state.trouble is cleared only by a new status, and never while the stream is lost. */

import {call, credentials} from "./api.js";
import {setNames} from "./format.js";
import {redraw, state} from "./state.js";
import {localNodeOf} from "./status.js";

const HEARTBEAT = ": here\n\n";
const STATUS_PAUSE_MS = 50;
/* Votes, fence checks and disks change the verdict without an event, and a hung musterd sends none. */
const POLL_MS = 2000;
const TICK_MS = 500;
const SILENCE_MAX_MS = 3000;
const STATUS_WAIT_MAX_MS = 3500;
const RECONNECT_MS = 1000;
const CONNECT_MAX_MS = 5000;

let stream = null;  /* {controller, silentMs, heardAt, isPaused} of the stream of events; null after logout. */
let request = null; /* {controller, waitedMs} of the pending request for the status. */
let silentMs = 0;   /* Since the server was last heard, on any stream. */
let idleMs = 0;     /* Since the last request for the status. */
let tickedAt = Date.now();
let isLost = false;
let isFetching = false;
let isFetchDue = false;

function report(trouble) {
  if (state.trouble === trouble) return;
  state.trouble = trouble;
  redraw();
}

function lose(trouble) {
  isLost = true;
  request?.controller.abort();
  report(trouble);
}

export async function fetchStatus() {
  const me = state.me;
  const {controller: {signal}} = request = {controller: new AbortController(), waitedMs: 0};
  try {
    const status = await call("/api/status", undefined, signal);
    if (state.me !== me) return;
    state.status = Object.assign(status, {receivedAt: performance.now()});
    setNames(status);
    if (!isLost) state.trouble = null;
    redraw();
  } catch (error) {
    if (state.me === me && !isLost && !signal.aborted) {
      report(`Cannot get the status from musterd on ${localNodeOf(state.status)}: ${error.message}`);
    }
  } finally {
    if (request?.controller.signal === signal) request = null;
    idleMs = 0;
  }
}

/* Never two requests at a time: the calls that come meanwhile cause one more. */
export async function refreshStatus() {
  isFetchDue = true;
  if (isFetching) return;
  isFetching = true;
  while (isFetchDue) {
    isFetchDue = false;
    await fetchStatus();
    await new Promise(done => setTimeout(done, STATUS_PAUSE_MS));
  }
  isFetching = false;
}

export function stopListening() {
  stream?.controller.abort();
  stream = null;
  silentMs = 0;
  isLost = false;
}

function receive(text) {
  silentMs = stream.silentMs = 0;
  stream.heardAt = Date.now();
  isLost = false;
  if (!text.replaceAll(HEARTBEAT, "")) return;
  state.changes++;
  refreshStatus();
}

/* 'seen' is the number of changes that the status includes; with 0, the server reports a change at once. */
export async function listen(seen) {
  stream?.controller.abort();
  const own = stream = {controller: new AbortController(), silentMs: 0, heardAt: 0, isPaused: document.hidden};
  if (own.isPaused) {
    isLost = false;
    silentMs = 0;
    return;
  }
  try {
    /* An EventSource cannot send the token. */
    const response = await fetch(`/api/events?seen=${seen}`, {headers: credentials(), signal: own.controller.signal});
    if (response.status === 401) await call("/api/me");
    if (!response.ok) throw new Error();
    const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
    for (let part; !(part = await reader.read()).done && stream === own;) receive(part.value);
  } catch { /* Reported below. */ }
  if (stream !== own) return;
  /* A stream that has worked gets one more attempt: a change of the browser's network also ends it. */
  if (!own.heardAt) lose(`Cannot connect to muster-web on ${localNodeOf(state.status)}`);
  setTimeout(() => stream === own && listen(0), own.heardAt ? STATUS_PAUSE_MS : RECONNECT_MS);
}

/* Without a heartbeat, a dead node cannot be told from a hung musterd. */
function poll() {
  if (!request && idleMs >= POLL_MS) refreshStatus();
  if (!(request?.waitedMs > CONNECT_MAX_MS)) return;
  request.controller.abort();
  report(`No response from ${localNodeOf(state.status)}, or from its musterd`);
}

/* Only time in which the page has run counts as silence: in a throttled tab, or after a suspend,
 * the heartbeats might still wait to be delivered. */
function watch() {
  const elapsedMs = Date.now() - tickedAt;
  const countedMs = Math.max(TICK_MS, Math.min(elapsedMs, 2 * TICK_MS));
  tickedAt += elapsedMs;
  if (!stream) return;
  idleMs += Math.max(TICK_MS, elapsedMs);
  if (request) request.waitedMs += countedMs;
  if (stream.isPaused) return poll();
  silentMs += countedMs;
  stream.silentMs += countedMs;
  if (!isLost && silentMs > SILENCE_MAX_MS) {
    lose(`No response from ${localNodeOf(state.status)}; it might be down or unreachable`);
  } else if (!isLost && silentMs < SILENCE_MAX_MS / 2 && request?.waitedMs > STATUS_WAIT_MAX_MS) {
    report(`No response from musterd on ${localNodeOf(state.status)}; the node itself is reachable`);
  }
  /* Connections rarely survive a suspend. */
  const hasSlept = elapsedMs > SILENCE_MAX_MS && tickedAt - stream.heardAt > SILENCE_MAX_MS;
  if (hasSlept) request?.controller.abort();
  if (hasSlept || stream.silentMs > CONNECT_MAX_MS) listen(0);
  else if (!isLost && !request && idleMs >= POLL_MS) refreshStatus();
}

setInterval(watch, TICK_MS);
document.addEventListener("visibilitychange", () => stream && listen(0));
