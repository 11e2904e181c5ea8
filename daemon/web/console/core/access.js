/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Access: which controls to show. The daemon decides what is allowed; this only predicts it. */

import {ask} from "./api.js";
import {query, state} from "./state.js";

export const fetchPermissions = () => ask("permissions");

/* Keeps state.permissions current; called for every redraw. Roles are part of the configuration. */
export function refreshPermissions() {
  state.permissions = query("permissions", fetchPermissions, {refresh: "revision"}).value ?? state.permissions;
}

/* Returns whether the user has the permission 'what': a field of the response to "permissions" in
 * muster-api(7), with "-" for "_". 'name' is a resource or a node; without it, one is enough.
 * False until the permissions are known. */
export function may(what, name) {
  if (!state.permissions) return false;
  const granted = state.permissions[what.replaceAll("-", "_")];
  if (granted === undefined) throw new Error(`unknown permission "${what}"`);
  if (!Array.isArray(granted)) return granted;
  /* The instances of a clone share one definition. */
  return name === undefined || granted.includes(name) || granted.includes(name.replace(/:\d+$/, ""));
}
