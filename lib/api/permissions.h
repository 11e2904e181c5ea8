/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_API_PERMISSIONS_H
#define MU_API_PERMISSIONS_H

/* Answers the request "permissions": what a client may change, so that a user interface can
 * hide the rest. It evaluates the ACLs once, for the elements that the changes would write.
 *
 * Invariants: the answer authorizes nothing, and names no object that is hidden. */

#include "api/authorize.h"

/* Returns a new reference to the result that muster-api(7) describes, or null if there is no
 * memory. */
json_t *mu_permissions_list(const struct mu_authorize_client *client, struct mu_arena *scratch);

#endif /* MU_API_PERMISSIONS_H */
