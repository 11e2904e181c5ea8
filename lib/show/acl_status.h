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

#include "acl/acl.h"
#include "model/cib_status.h"

/* The elements of a history, and those around it. */
#define MU_ACL_STATUS_TYPES "node_state lrm lrm_resources lrm_resource lrm_rsc_op"

/* Returns 'status' without the histories that add nothing for 'user' under the ACLs of 'cib'.
 * All histories of 'resource', which may be null, are kept. Returns 'status' itself if a rule might
 * need all of it. */
const struct mu_status *mu_acl_status_deduplicate(struct mu_arena *arena,
                                                  const struct mu_status *status,
                                                  const struct mu_doc *cib,
                                                  const struct mu_acl_user *user,
                                                  const char *resource);

/* Returns 'status' without any history. */
const struct mu_status *mu_acl_status_strip_histories(struct mu_arena *arena,
                                                      const struct mu_status *status);

/* Adds the histories of the abridged 'status' to 'element', which was written without them. They
 * get only their ids and the text that the filter might edit. */
void mu_acl_status_add_histories(struct mu_doc_element *element, const struct mu_status *status);

#endif /* MU_SHOW_ACL_STATUS_H */
