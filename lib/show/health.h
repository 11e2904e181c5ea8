/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SHOW_HEALTH_H
#define MU_SHOW_HEALTH_H

/* Health: lists the expected services that are not known to serve, and those that are down with no
 * recovery in progress.
 *
 * A service is up if an instance that has not failed has the wanted role (see whatif/wanted.h) on a
 * node that is not unclean. A connection is no service. After a failure, a service with a health
 * check is down until it has started again. */

#include "show/status_context.h"
#include "show/tree.h"

/* The fields of the status with these names; see muster-api(7). */
struct mu_health_lists {
    json_t *down;
    json_t *unserved;
};

/* Returns new arrays. */
struct mu_health_lists mu_health_list_resources(const struct mu_status_context *context,
                                                const struct mu_tree *tree, struct mu_arena *arena);

/* Returns whether the instance is starting or stopping. It then counts as active for the scheduler,
 * but does not serve. */
bool mu_health_is_in_transition(const struct mu_tree_item *item);

/* Returns whether no start of the history id 'resource' has succeeded since its last failure. */
bool mu_health_is_recovering(const struct mu_state *state, const char *resource);

#endif /* MU_SHOW_HEALTH_H */
