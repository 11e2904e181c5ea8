/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SHOW_ACL_HISTORY_H
#define MU_SHOW_ACL_HISTORY_H

/* Lets operation histories bypass the ACL filter if its result for them is known.
 *
 * Histories are most of a large CIB. Those that the filter would remove are dropped, and each run
 * of those that it would leave unchanged is replaced by one placeholder. The view decides this,
 * because it has a counterpart of every history (acl_status.h).
 *
 * Invariant: to fold, filter and unfold gives the same text as to filter. */

#include "show/acl_view.h"

struct mu_acl_history {
    struct mu_span folded;
    MU_VEC(struct mu_span) runs; /* Borrowed from the original text. */
};

/* 'cib' is from mu_show_cib_apart(), for the state of 'view'. */
struct mu_acl_history mu_acl_history_replace_with_placeholders(struct mu_arena *arena,
                                                               const struct mu_acl_view *view,
                                                               struct mu_span cib);

/* 'filtered' is from mu_doc_write_pretty(). */
struct mu_span mu_acl_history_expand_placeholders(struct mu_arena *arena,
                                                  const struct mu_acl_history *history,
                                                  struct mu_span filtered);

#endif /* MU_SHOW_ACL_HISTORY_H */
