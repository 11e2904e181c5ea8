/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_CHANGE_H
#define MU_SCHED_CHANGE_H

/* Change: detects operations that ran with other parameters than the current ones.
 *
 * Compares the digests that the history recorded with those of the configuration, and answers a
 * difference with reload, restart or a new monitor. */

#include "sched/state.h"

enum mu_change {
    MU_CHANGE_NONE,
    /* Not recorded; a reload suffices if the history shows that no restart is needed. */
    MU_CHANGE_UNKNOWN,
    MU_CHANGE_RELOADABLE,
    MU_CHANGE_RESTART,
};

/* Returns the single action that clears the failures of 'resource' on 'node'. Like any action, it
 * does not run for an unmanaged resource or on an unavailable node. */
struct mu_sched_action *mu_change_schedule_failcount_clear(struct mu_sched *sched,
                                                           struct mu_sched_resource *resource,
                                                           uint32_t node);

/* Returns how the parameters changed since 'op' ran. */
enum mu_change mu_change_classify_params(struct mu_sched *sched,
                                         const struct mu_sched_resource *resource, uint32_t node,
                                         const struct mu_status_op *op);

/* Remembers the resource when 'known', its history on 'node', is that of
 * another agent. */
void mu_change_detect_new_agent(struct mu_sched *sched, struct mu_sched_resource *resource,
                                uint32_t node, const struct mu_status_resource *known);

/* Checks the history of all active resources. Schedules reloads, restarts, new monitors, and the
 * cancellation of removed monitors. */
void mu_change_check_all_resources(struct mu_sched *sched);

/* Does what mu_change_check_all_resources() leaves out for the connection of a replica whose
 * address is that of its host. Its container has been placed. */
void mu_change_check_connection(struct mu_sched *sched, struct mu_sched_resource *connection);

#endif /* MU_SCHED_CHANGE_H */
