/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Access: which controls to show. The daemon decides what is allowed; this only predicts it. */

import {ask} from "./api.js";
import {query, state} from "./state.js";
import {configuredId} from "./status.js";

/* A musterd of 0.2, which runs on until it is restarted, tells only what the groups permit. */
export const fetchPermissions = () => ask("permissions").catch(async error => {
  const hello = await ask("hello");
  if (hello.requests?.some(one => one.name === "permissions")) throw error;
  return {mayChange: hello.may_change};
});

/* Keeps state.permissions current; called for every redraw. Roles are part of the configuration. */
export function refreshPermissions() {
  state.permissions = query("permissions", fetchPermissions, {refresh: "revision"}).value ?? state.permissions;
}

/* Returns whether the user has the permission 'what': a field of the response to "permissions" in
 * muster-api(7), with "-" for "_". 'name' is a resource or a node; without it, one is enough.
 * False until the permissions are known. */
export function may(what, name) {
  if (!state.permissions) return false;
  if ("mayChange" in state.permissions) return what === "read-all" || state.permissions.mayChange;
  const granted = state.permissions[what.replaceAll("-", "_")];
  if (granted === undefined) throw new Error(`unknown permission "${what}"`);
  if (!Array.isArray(granted)) return granted;
  /* The instances of a clone share one definition. */
  return name === undefined || granted.includes(name) || granted.includes(configuredId(name));
}

/* For an empty list: 'text', which says that there is nothing, only if no ACL can hide anything. */
export const unlessHidden = (text, things) =>
  may("read-all") || !state.permissions ? text : `No ${things} are visible to you; your ACL roles might hide some.`;
