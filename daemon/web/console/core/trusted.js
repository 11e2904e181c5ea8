/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Trusted: the only two places where the content security policy lets a string become more
 * than text. One parses XML into a document that is never shown; one loads a library. */

import {el} from "./dom.js";

const policy = window.trustedTypes?.createPolicy("muster", {createHTML: text => text, createScriptURL: path => path});

export const parseXml = text => new DOMParser().parseFromString(policy?.createHTML(text) ?? text, "application/xml");

const loadFile = file => new Promise((onload, onerror) => {
  const path = `/library/${file}`;
  const isStyle = file.endsWith(".css");
  const element = el(isStyle ? "link" : "script", {onload, onerror, ...isStyle && {rel: "stylesheet", href: path}});
  if (!isStyle) element.src = policy?.createScriptURL(path) ?? path;
  /* First, so that the console's style sheet overrides a library's. */
  document.head.prepend(element);
});

/* Resolves to CodeMirror 5, or to false if this node does not have that optional library. */
export const loadCodeMirror = async () => window.CodeMirror ??
  Promise.all(["codemirror.js", "codemirror.css"].map(loadFile)).then(() => window.CodeMirror ?? false, () => false);
