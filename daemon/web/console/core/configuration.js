/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Configuration: the <configuration> element of the CIB, as the user may see it.
 *
 * Forms edit this XML in place, so they keep everything that they do not show. */

import {ask} from "./api.js";
import {query} from "./state.js";
import {parseXml} from "./trusted.js";

export async function fetchConfiguration() {
  const {xml, base, partial} = await ask("cib", {status: false});
  const cib = parseXml(xml);
  /* A browser returns what it has parsed before an error; applying that would delete the rest. */
  if (cib.querySelector("parsererror")) throw new Error("the browser cannot parse the configuration; use the text editor");
  const root = cib.querySelector("configuration");
  if (!root) throw new Error("you may not read the configuration; ask for an ACL role with read access");
  return {root, revision: base, isPartial: Boolean(partial)};
}

/* A query whose value is {root, revision, isPartial}. Do not modify it. */
export const configuration = () => query("configuration", fetchConfiguration, {refresh: "revision"});

export const findById = (root, id) => root.querySelector(`[id="${CSS.escape(id)}"]`);

/* Returns a request for propose() that applies edit(root) to the current configuration.
 * 'edit' may throw an Error for the user. */
export const editConfiguration = edit => async () => {
  const {root, revision} = await fetchConfiguration();
  edit(root);
  return {do: "apply", text: new XMLSerializer().serializeToString(root), overrides: true, revision};
};
