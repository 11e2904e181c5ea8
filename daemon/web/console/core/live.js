/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Live: keeps state.status current, and sets state.trouble whenever it might not be. */

import {call, credentials} from "./api.js";
import {sentence} from "./format.js";
import {redraw, state} from "./state.js";

const STATUS_PAUSE_MS = 50;
/* Votes, fence checks and disks change the verdict without an event. */
const POLL_MS = 3000;
const RECONNECT_MS = 3000;

let stream = null; /* Aborts the stream of events. */
let isLive = false;
let isFetching = false;
let isFetchDue = false;

export async function fetchStatus() {
  const me = state.me;
  try {
    const status = await call("/api/status");
    if (state.me !== me) return;
    state.status = Object.assign(status, {receivedAt: performance.now()});
    state.trouble = null;
  } catch (error) {
    state.trouble = sentence(error.message);
  }
  redraw();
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
  stream?.abort();
  isLive = false;
}

/* 'seen' is the number of changes that the status includes; 0 if unknown. */
export async function listen(seen) {
  stopListening();
  const {signal} = stream = new AbortController();
  try {
    /* An EventSource cannot send the token. */
    const response = await fetch(`/api/events?seen=${seen}`, {headers: credentials(), signal});
    if (response.status === 401) await call("/api/me");
    if (!response.ok) throw new Error();
    const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
    isLive = true;
    for (let part; !(part = await reader.read()).done;) {
      if (!part.value.includes("changed")) continue;
      state.changes++;
      refreshStatus();
    }
  } catch { /* Reported below. */ }
  if (signal.aborted) return;
  isLive = false;
  state.trouble = "Cannot connect to the node";
  redraw();
  setTimeout(() => signal.aborted || listen(0), RECONNECT_MS);
}

setInterval(() => isLive && refreshStatus(), POLL_MS);
