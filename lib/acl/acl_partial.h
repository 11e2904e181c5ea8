/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_ACL_ACL_PARTIAL_H
#define MU_ACL_ACL_PARTIAL_H

/* Makes a CIB that mu_acl_filter_cib() has filtered consistent, so that it can be planned for.
 *
 * Invariant: what is hidden or masked does not look like a change or like an error. */

#include "base/arena.h"
#include "doc/doc.h"

/* Adapts the operation history of 'seen', a filtered copy of 'whole'. A digest of the real
 * parameters becomes that of the visible ones, and the history of a hidden resource is
 * removed. The digest of parameters that have really changed stays. */
void mu_acl_partial_adapt_history(struct mu_arena *scratch, const struct mu_doc *whole,
                                  struct mu_doc *seen);

/* Removes from the configuration of 'seen' whatever refers to a missing element. */
void mu_acl_partial_prune_dangling(struct mu_arena *scratch, struct mu_doc *seen);

#endif /* MU_ACL_ACL_PARTIAL_H */
