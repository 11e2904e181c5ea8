/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_SERVICES_FENCE_CHECK_H
#define MU_DAEMON_SERVICES_FENCE_CHECK_H

/* Fence check: tests whether the nodes could be fenced now.
 *
 * It queries each device that this node would use, for each target, without fencing anything. The
 * requester evaluates the replies. */

#include "daemon/exec/exec.h"
#include "node/effect.h"
#include "replica/state.h"

struct mu_fence_checks; /* Those under way. */

/* 'facts' is JSON: {"fencing": [{"node", "device", "level", "state", "text"}]};
 * state is on, off, good (it answers, and cannot tell), failed or nobody. For the
 * lease step see api/fence_lease.h. */
typedef void mu_fence_check_function(void *user, const struct mu_effect_node_query *survey,
                                     const char *facts);

struct mu_fence_checks *mu_fence_checks_new(struct mu_exec *exec, mu_fence_check_function *function,
                                            void *user);

/* Starts the queries. The reply is delivered once, later, from the loop. */
void mu_fence_checks_start(struct mu_fence_checks *checks, const struct mu_state *state,
                           uint32_t node_id, const struct mu_effect_node_query *survey);

/* Starts the node query FENCE_DEVICE, whose argument is 'text'. Returns false, and sends no
 * reply, if this node has no such device or operation. */
bool mu_fence_checks_query_device(struct mu_fence_checks *checks, const struct mu_state *state,
                                  uint32_t node_id, const struct mu_effect_node_query *survey,
                                  const char *text);

/* Lets this node's watchdog fire; see watchdog_test.h. */
void mu_fence_checks_test_watchdog(struct mu_fence_checks *checks,
                                   const struct mu_effect_node_query *query);

/* Call it only after the executor is freed, because results might be pending. */
void mu_fence_checks_free(struct mu_fence_checks *checks);

#endif /* MU_DAEMON_SERVICES_FENCE_CHECK_H */
