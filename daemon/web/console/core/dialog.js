/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Dialog: modal dialogs, which are redrawn with the page. */

import {el, patch} from "./dom.js";
import {drawNow, redraw} from "./state.js";
import {button, guarded} from "./widgets.js";

const dialogs = new Map();
let dialogsCount = 0;

/* Shows the elements that draw() returns. Returns {element, close}. */
export function openDialog(title, draw, onClose) {
  const id = `dialog${++dialogsCount}`;
  const close = () => {
    if (!dialogs.delete(element)) return;
    element.close();
    element.remove();
    onClose?.();
    redraw();
    /* After that redraw: the control that opened the dialog might be gone. */
    setTimeout(() => document.activeElement === document.body &&
      document.querySelector("#page h1")?.focus({preventScroll: true}));
  };
  const element = el("dialog", {"aria-labelledby": id, onclose: close});
  dialogs.set(element, {close, draw: () => el("div", {class: "stack"},
    el("div", {class: "row apart"}, el("h2", {id}, title), button("Close", close)), guarded(draw))});
  document.body.append(element);
  drawNow();
  element.showModal();
  element.querySelector("input, select, textarea")?.focus();
  return {element, close};
}

export function drawDialogs() {
  dialogs.forEach(({draw}, element) => patch(element, draw()));
}

export function closeDialogs() {
  [...dialogs.values()].reverse().forEach(({close}) => close());
}
