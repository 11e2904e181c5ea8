/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_WHATIF_INJECT_PRIVATE_H
#define MU_WHATIF_INJECT_PRIVATE_H

/* What events and plans leave in the same way. 'node' is the caller's own copy.
 */

#include "model/failcount.h"
#include "model/status.h"

enum { MU_INJECT_RC_BROKEN = 1 }; /* What an agent answers that fails. */

/* A null 'value' removes it. */
void mu_inject_set_attribute(struct mu_arena *arena,
                             struct mu_status_node *node, const char *name,
                             const char *value);

/* Counts a failure as often as the cluster would, or so that it need not be
 * tried again. */
void mu_inject_count_failure(struct mu_arena *arena,
                             struct mu_status_node *node,
                             const struct mu_failcount_failure *failure,
                             bool is_for_good);

#endif /* MU_WHATIF_INJECT_PRIVATE_H */
