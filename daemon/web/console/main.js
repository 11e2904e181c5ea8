/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Main: logs the user in, and draws the view that the address names. */

import {refreshPermissions} from "./core/access.js";
import {call, logIn, logOut, session} from "./core/api.js";
import {closeDialogs, drawDialogs} from "./core/dialog.js";
import {el, patch} from "./core/dom.js";
import {sentence} from "./core/format.js";
import {fetchStatus, listen, stopListening} from "./core/live.js";
import {drawNow, onDraw, query, redraw, reset, state} from "./core/state.js";
import {failure, heading} from "./core/widgets.js";
import {drawFrame} from "./frame.js";
import {findRoute} from "./routes.js";

const RETRY_MS = 3000;
const $ = id => document.getElementById(id);

let view = null; /* {section, route, key, open, draw} */
let viewsCount = 0;

const notice = (title, text) => () => () => [heading(title), el("p", null, text)];

async function loadView() {
  const number = ++viewsCount;
  const found = findRoute(location.hash);
  const open = !found ? notice("Page not found", "This address does not exist in the console.")
    : await import(`./${found.route.module}`).then(module => module.default, () =>
      notice("Cannot load this page", "The node does not respond, or Muster was upgraded. Reload the page."));
  if (number === viewsCount) view = {...found, key: `view${number}`, open, draw: null};
}

function drawView() {
  try {
    view.draw ??= view.open(view.parameters);
    return el("div", {key: view.key, class: "stack"}, view.draw());
  } catch (error) {
    /* The frame must go on showing whether the status is current. */
    reportError(error);
    return failure(new Error(`this page cannot be drawn: ${error.message}`));
  }
}

function draw() {
  if (!state.me || !view) return;
  if (state.status) refreshPermissions();
  patch($("page"), drawFrame(view, state.status && drawView(), leave));
  drawDialogs();
}

function showLogin() {
  /* Several requests can fail with 401; a late one must not move the focus of a user who is typing. */
  if (!$("login").hidden) return;
  stopListening();
  closeDialogs();
  reset();
  view = null;
  patch($("page"));
  $("page").hidden = true;
  $("login").hidden = false;
  document.title = "Muster";
  document.querySelector("[name=user]").focus();
}

async function leave() {
  await logOut();
  showLogin();
}

async function begin() {
  const loading = loadView();
  try {
    /* One request at a time, so that no 401 can arrive after the login. */
    state.me = await call("/api/me");
  } catch {
    if ($("login").hidden) setTimeout(begin, RETRY_MS);
    return;
  }
  await Promise.all([fetchStatus(), loading]);
  if (!state.me) return;
  $("login").hidden = true;
  $("page").hidden = false;
  drawNow();
  listen(state.me.seen || 0);
}

document.querySelector("form").addEventListener("submit", async event => {
  const form = event.target;
  event.preventDefault();
  $("refusal").textContent = "";
  form.querySelector("button").disabled = true;
  try {
    await logIn(form.user.value, form.password.value);
    await begin();
  } catch (error) {
    $("refusal").textContent = sentence(error.message);
    form.user.focus();
  }
  form.password.value = "";
  form.querySelector("button").disabled = false;
});

addEventListener("hashchange", async () => {
  closeDialogs();
  await loadView();
  drawNow();
  scrollTo(0, 0);
  document.querySelector("#page h1")?.focus({preventScroll: true});
});

session.addEventListener("expired", showLogin);
onDraw(draw);
/* Ages grow, and queries with an interval become due. */
setInterval(redraw, 1000);
begin();
