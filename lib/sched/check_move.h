/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_CHECK_MOVE_H
#define MU_SCHED_CHECK_MOVE_H

/* Check move: prefers the other nodes after a failed health check. A move cures a fault of the
 * process and a fault of the node with one interruption, and shows whether the fault is neither.
 * A timeout suggests a hung process, which is restarted in place.
 *
 * Invariants: no node is banned or newly allowed. Only a resource with a failure-backoff and a
 * migration-threshold is affected. */

#include "sched/state.h"

/* Call it after the location constraints were applied. */
void mu_check_move_apply(struct mu_sched *sched);

#endif /* MU_SCHED_CHECK_MOVE_H */
