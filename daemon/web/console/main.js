/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Main: logs the user in, and draws the view that the address names.
 *
 * Invariant: a loaded page serves one user. When the login expires, the page is hidden and waits
 * for the same user; a logout or another user reloads it, so no module keeps anything. */

import {fetchPermissions, refreshPermissions} from "./core/access.js";
import {call, logIn, logOut, session} from "./core/api.js";
import {closeDialogs, drawDialogs} from "./core/dialog.js";
import {el, patch} from "./core/dom.js";
import {sentence} from "./core/format.js";
import {fetchStatus, listen, refreshStatus, stopListening} from "./core/live.js";
import {drawNow, onDraw, painted, redraw, state} from "./core/state.js";
import {guarded, heading} from "./core/widgets.js";
import {drawFrame} from "./frame.js";
import {findRoute} from "./routes.js";

const RETRY_MS = 3000;
const FORMS_MAX = 10;
const $ = id => document.getElementById(id);

let view = null; /* {section, route, key, open, draw, isLeft} */
let viewsCount = 0;
const forms = new Map(); /* The latest views with a form, by the ID in their entry of the browser's history. */
let owner = null; /* The name of the user for whom this page was drawn. */
const hiddenDialogs = [];
let isLeaving = false;

const notice = (title, text) => () => () => [heading(title), el("p", null, text)];

/* The input stays in memory, because it can contain passwords. */
function keepForm() {
  const form = `${performance.timeOrigin} ${view.key}`;
  history.replaceState({form}, "");
  forms.set(form, view);
  if (forms.size > FORMS_MAX) forms.delete(forms.keys().next().value);
}

async function loadView() {
  const number = ++viewsCount;
  if (forms.has(history.state?.form)) {
    view = Object.assign(forms.get(history.state.form), {isLeft: false});
    return;
  }
  const found = findRoute(location.hash);
  const open = !found ? notice("Page not found", "This address does not exist in the console.")
    : await import(`./${found.route.module}`).then(module => module.default, () =>
      notice("Cannot load this page", "The node does not respond, or Muster was upgraded. Reload the page."));
  if (number !== viewsCount) return;
  view = {...found, key: `view${number}`, open, draw: null};
  if (found?.route.isForm) keepForm();
}

/* After an exception, the frame must go on showing whether the status is current. */
const drawView = () => guarded(() => {
  view.draw ??= view.open(view.parameters);
  return el("div", {key: view.key, class: "stack", inert: view.isLeft}, view.draw());
});

function draw() {
  if (!state.me || !view) return false;
  if (state.status) refreshPermissions();
  const focused = document.activeElement;
  patch($("page"), drawFrame(view, state.status && drawView(), leave));
  /* A control can go with the state that it has changed, as "Stop" does. */
  if (!focused.isConnected && document.activeElement === document.body) {
    document.querySelector("#page h1")?.focus({preventScroll: true});
  }
  drawDialogs();
  return true;
}

function hidePage() {
  stopListening();
  state.me = null;
  $("page").hidden = true;
  document.title = "Muster";
  $("icon").href = "data:,";
  /* A modal dialog would block the login form, and closing it would discard what was typed. */
  hiddenDialogs.push(...document.querySelectorAll("dialog[open]"));
  hiddenDialogs.forEach(dialog => dialog.remove());
}

function showPage() {
  $("login").hidden = true;
  $("page").hidden = false;
  for (const dialog of hiddenDialogs.splice(0).filter(one => one.open)) {
    dialog.removeAttribute("open");
    document.body.append(dialog);
    dialog.showModal();
  }
  drawNow();
}

function showLogin() {
  /* Several requests can fail with 401; a late one must not move the focus of a user who is typing. */
  if (!$("login").hidden || isLeaving) return;
  hidePage();
  $("expiry").hidden = owner === null;
  $("login").hidden = false;
  document.querySelector("#login [name=user]").focus();
}

/* Reloads the page as soon as 'ending' is settled. */
async function startOver(ending) {
  isLeaving = true;
  hidePage();
  patch($("page"));
  $("login").hidden = true;
  await ending;
  history.replaceState(null, "", "/");
  location.reload();
}

const leave = () => startOver(logOut());

async function begin() {
  const [me, permissions] = await Promise.all([
    call("/api/me").catch(() => null), fetchPermissions().catch(() => null), fetchStatus(), view ?? loadView()]);
  if (isLeaving) return;
  if (!me) {
    if ($("login").hidden) setTimeout(begin, RETRY_MS);
  } else if (owner !== null && owner !== me.user) {
    startOver();
  } else {
    owner = me.user;
    Object.assign(state, {me, permissions});
    state.changes++;
    showPage();
    await painted();
    if (state.me !== me) return;
    listen(me.seen || 0);
    /* The status might be older than 'seen'. */
    refreshStatus();
  }
}

document.querySelector("form").addEventListener("submit", async event => {
  const form = event.target;
  event.preventDefault();
  $("refusal").textContent = "";
  form.querySelector("button").disabled = true;
  try {
    await logIn(form.user.value, form.password.value);
    await begin();
    if (!state.me && !isLeaving) throw new Error("the node accepted the login but then did not respond; try again");
    form.user.value = "";
  } catch (error) {
    $("refusal").textContent = sentence(error.message);
    form.user.focus();
  }
  form.password.value = "";
  form.querySelector("button").disabled = false;
});

addEventListener("hashchange", async () => {
  closeDialogs();
  /* Until the next view is loaded, a click would act on the object of the previous address. */
  if (view) view.isLeft = true;
  drawNow();
  await loadView();
  drawNow();
  scrollTo(0, 0);
  document.querySelector("#page h1")?.focus({preventScroll: true});
});

/* All tabs share the session: another one has logged out or in. */
addEventListener("storage", ({key, newValue}) => {
  if (key !== "token" || isLeaving) return;
  if (newValue === null) {
    startOver();
  } else {
    hidePage();
    begin();
  }
});

session.addEventListener("expired", showLogin);
onDraw(draw);
/* Ages grow, and queries with an interval become due. */
setInterval(redraw, 1000);
begin();
