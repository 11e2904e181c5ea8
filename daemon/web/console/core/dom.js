/* SPDX-License-Identifier: GPL-2.0-or-later */
/* DOM: builds elements, and updates the page to match them.
 *
 * A view builds all of its elements for every redraw. patch() copies the differences into the
 * page, so the focus, the scroll position and open <details> survive.
 *
 * Invariant: a string becomes a text node or an attribute value, never markup. */

const SVG = "http://www.w3.org/2000/svg";
const PROPERTIES = new Set(["value", "checked"]);
const properties = new WeakMap();
const widgets = new WeakMap();
const mounted = new Map();
let unmounted = [];

const isAbsent = value => value === false || value === null || value === undefined;

/* An absent child keeps its position, so that its siblings are matched with themselves. */
const nodesOf = children => children.flat(Infinity).map(child =>
  child instanceof Node ? child : document.createTextNode(isAbsent(child) ? "" : child));

function fill(element, attributes, children) {
  const own = {};
  element.append(...nodesOf(children));
  for (const [name, value] of Object.entries(attributes || {})) {
    if (name.startsWith("on") || PROPERTIES.has(name)) {
      if (value !== undefined) element[name] = own[name] = value;
    } else if (name === "style") {
      Object.entries(value || {}).forEach(([property, text]) => element.style.setProperty(property, text));
    } else if (!isAbsent(value)) {
      element.setAttribute(name === "key" ? "data-key" : name, value === true ? "" : value);
    }
  }
  properties.set(element, own);
  return element;
}

/* Attributes: "key" identifies an element among its siblings; "onclick" and the like are
 * functions; "style" is an object; "value" and "checked" are set again on every redraw. */
export const el = (tag, attributes, ...children) => fill(document.createElement(tag), attributes, children);

export const svg = (tag, attributes, ...children) =>
  fill(document.createElementNS(SVG, tag), attributes, children);

/* An element whose content belongs to a library. mount(element) runs once it is in the page
 * and may return a function that cleans up; update(element) runs then and on every redraw. */
export function widget(attributes, {mount, update}) {
  const element = el("div", attributes);
  widgets.set(element, {mount, update});
  unmounted.push(element);
  return element;
}

function sync(old, wanted) {
  const isOurs = name => name !== "style" && !(name === "open" && old.tagName === "DETAILS");
  for (const name of old.getAttributeNames()) {
    if (isOurs(name) && !wanted.hasAttribute(name)) old.removeAttribute(name);
  }
  for (const {name, value} of wanted.attributes) {
    if (isOurs(name) && old.getAttribute(name) !== value) old.setAttribute(name, value);
  }
  if (old.style.cssText !== wanted.style.cssText) old.style.cssText = wanted.style.cssText;
  if (widgets.has(wanted)) widgets.get(wanted).update?.(old);
  else patchNodes(old, [...wanted.childNodes]);
  const own = properties.get(wanted);
  for (const name of Object.keys(properties.get(old))) {
    if (name.startsWith("on") && !(name in own)) old[name] = null;
  }
  for (const [name, value] of Object.entries(own)) {
    if (old[name] !== value) old[name] = value;
  }
  properties.set(old, own);
}

const keyOf = node => node.getAttribute?.("data-key") ?? null;

function patchNodes(place, wanted) {
  const keys = new Set(wanted.map(keyOf));
  const keyed = new Map();
  const unkeyed = [];
  for (const old of [...place.childNodes]) {
    const key = keyOf(old);
    if (key === null) unkeyed.push(old);
    else if (keys.has(key) && !keyed.has(key)) keyed.set(key, old);
    else old.remove();
  }
  let position = 0;
  const nodes = wanted.map(one => {
    const key = keyOf(one);
    const old = key === null ? unkeyed[position++] : keyed.get(key);
    keyed.delete(key);
    if (old?.nodeName !== one.nodeName || widgets.has(old) !== widgets.has(one)) {
      old?.remove();
      return one;
    }
    if (old.nodeType !== Node.TEXT_NODE) sync(old, one);
    else if (old.data !== one.data) old.data = one.data;
    return old;
  });
  unkeyed.slice(position).forEach(old => old.remove());
  let next = place.firstChild;
  for (const node of nodes) {
    if (node === next) next = next.nextSibling;
    else place.insertBefore(node, next);
  }
}

/* Makes the content of 'place' equal to 'children'. */
export function patch(place, ...children) {
  patchNodes(place, nodesOf(children));
  for (const [element, cleanUp] of mounted) {
    if (element.isConnected) continue;
    mounted.delete(element);
    cleanUp?.();
  }
  for (const element of unmounted.filter(one => one.isConnected)) {
    mounted.set(element, widgets.get(element).mount(element));
    widgets.get(element).update?.(element);
  }
  unmounted = [];
}
