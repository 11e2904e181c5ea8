/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Access: which controls to show. The daemon decides what is allowed; this only predicts it. */

import {state} from "./state.js";

/* Returns whether the user may change 'what':
 *   "resource" (with its ID), "node" (with its name), "new-resource", "constraints", "options",
 *   "configuration" (any part of it), "rollback", "fence" (with the node's name), "jobs".
 * False until the permissions are known. */
export function may(what, name) {
  return Boolean(what || name) && Boolean(state.hello?.may_change);
}
