/* SPDX-License-Identifier: GPL-2.0-or-later */
/* API: the requests of muster-web-api(7). The console has no other source of data. */

import {doubtOf} from "./health.js";
import {state} from "./state.js";

/* Unlike a cookie, this storage is private to the page's port. */
const storage = (() => {
  try {
    return localStorage;
  } catch {
    return {}; /* The browser stores nothing: a reload asks for the password. */
  }
})();

const READ_TIMEOUT_MS = 60 * 1000;
/* Longer than the server lets a command run. */
const CHANGE_TIMEOUT_MS = 12 * 60 * 1000;

export const credentials = () => ({"X-Muster-Token": storage.token || ""});

/* Dispatches "expired" when the server no longer knows the session. */
export const session = new EventTarget();

/* A command has failed. 'code' is its exit status and 'answer' its JSON output. */
export class CommandError extends Error {
  constructor({code, answer, remarks}) {
    super(answer?.error || remarks.join(" ") || `the command failed with exit status ${code}`);
    Object.assign(this, {code, answer, remarks});
  }
}

/* Sends a GET request, or a POST request if there is a body. A 'signal' replaces the timeout. */
export async function call(path, body, signal) {
  const {token} = storage;
  const response = await fetch(path, {
    ...body && {method: "POST", body: JSON.stringify(body)},
    headers: {"Content-Type": "application/json", ...credentials()},
    signal: signal ?? AbortSignal.timeout(body?.preview === false ? CHANGE_TIMEOUT_MS : READ_TIMEOUT_MS),
  }).catch(() => {
    throw new Error("no response from the node");
  });
  const text = await response.text();
  let found;
  if (response.status === 401) {
    /* A late response must not end the next session. */
    if (token === storage.token) session.dispatchEvent(new Event("expired"));
    throw new Error("the login expired during this request; try again");
  }
  try {
    found = JSON.parse(text);
  } catch {
    throw new Error(text.trim() || `no valid response (HTTP ${response.status})`);
  }
  if (found.error) throw new Error(found.error.text || "request refused");
  return found.result === undefined ? found : found.result;
}

/* Sends a read-only request of muster-api(7). */
export const ask = (request, fields) => call("/api/ask", {request, ...fields});

/* Runs an action of action.def. Resolves to {code, answer, remarks}, whatever the exit status. */
export async function run(request) {
  const doubt = "preview" in request && doubtOf(state);
  if (doubt) throw new Error(`${doubt}. Nothing was changed; try again later, or use the console of another node.`);
  /* Frozen: a field of the API. */
  const {code, answer, said: stderr} = await call("/api/do", request);
  return {code, answer, remarks: stderr.split("\n").map(line => line.trim()).filter(Boolean)};
}

/* Runs a read-only action and resolves to its answer. "check" and others report findings by
 * their exit status, so only an answer that is missing or an error is a failure. */
export async function read(verb, fields) {
  const result = await run({do: verb, ...fields});
  if (result.answer === null || result.answer.error) throw new CommandError(result);
  return result.answer;
}

export async function logIn(user, password) {
  storage.token = (await call("/api/login", {user, password, token: true})).token;
}

/* Also deletes what views have stored in the browser. */
export async function logOut() {
  const ending = call("/api/logout", {}).catch(() => null);
  Object.keys(storage).forEach(key => delete storage[key]);
  await ending;
}
