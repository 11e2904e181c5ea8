/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SHOW_FAILURES_H
#define MU_SHOW_FAILURES_H

/* Failures: the problems that failed operations leave, and what the cluster does about them.
 *
 * The context must have a snapshot. The texts are not sanitized. */

#include "base/diagnostic.h"
#include "show/status_context.h"
#include "show/tree.h"

#define MU_FAILURES_LIVE_DRILL "live drill" /* The object of the hazard of a failed one. */

struct mu_diagnostics mu_failures_list(const struct mu_status_context *context,
                                       const struct mu_tree *tree, struct mu_arena *arena);

/* Returns where and when the stopped 'instance', or what blocks it, is retried; or null. */
const char *mu_failures_describe_retry(const struct mu_status_context *context,
                                       const struct mu_tree_item *instance, struct mu_arena *arena);

/* Returns "waiting for the fencing of NODE", or the like, for the fence action 'fencing'. */
const char *mu_failures_describe_wait(const struct mu_status_context *context,
                                      const struct mu_action *fencing, struct mu_arena *arena);

/* Returns whether 'instance' runs, but is in a crash loop or in a configured hold time. */
bool mu_failures_is_holding(const struct mu_status_context *context,
                            const struct mu_tree_item *instance, struct mu_arena *arena);

/* Adds a hazard for each resource that has failed a live drill on 'node'. */
void mu_failures_add_live_drills(const struct mu_state_node *node, struct mu_diagnostics *list);

/* Returns the failure-timeout of the configured 'instance', or 0 if it has none. */
int64_t mu_failures_get_timeout_ms(const struct mu_status_context *context,
                                   const struct mu_tree_item *instance);

/* Returns whether this partition lacks a quorum that its resources need. */
bool mu_failures_is_stopped_by_quorum(const struct mu_status_context *context);

/* Returns whether 'instance', which may be null, has recovered from its failures, and the loss of
 * quorum or of its node now determines its state. A cleanup is then no remedy. */
bool mu_failures_are_superseded(const struct mu_status_context *context,
                                const struct mu_tree_item *instance);

#endif /* MU_SHOW_FAILURES_H */
