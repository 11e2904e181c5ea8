/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SHOW_ACL_STATUS_H
#define MU_SHOW_ACL_STATUS_H

/* Abridges the status section for the evaluation of ACLs.
 *
 * The operation history grows with the product of nodes and resources, but is nearly the same on
 * all nodes. Unless a rule can distinguish two copies, one of them is enough.
 *
 * Invariant: every element that is omitted has a counterpart with the same id, the same free text
 * and the same access. */

#include "model/acl.h"
#include "model/cib_status.h"

/* Returns 'status' without the histories that add nothing for 'user' under the ACLs of 'cib'.
 * All histories of 'resource', which may be null, are kept. */
const struct mu_status *mu_acl_status_abridge(struct mu_arena *arena,
                                              const struct mu_status *status,
                                              const struct mu_doc *cib,
                                              const struct mu_acl_user *user, const char *resource);

#endif /* MU_SHOW_ACL_STATUS_H */
