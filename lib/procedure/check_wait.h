/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_PROCEDURE_CHECK_WAIT_H
#define MU_PROCEDURE_CHECK_WAIT_H

/* Check wait: tells updates and live drills whether the health checks of instances have passed.
 *
 * A completed operation is no proof: only a start waits for the check, and not if the check cannot
 * be run or the daemon restarts. The proof is a monitor that has not been degraded for the hold
 * time. An outside check that has ever passed must also have had time to fail, and must not fail.
 *
 * Invariant: a wait ends within the grace period and the hold time after the last operation,
 * or within the time for an outside verdict after the last operation of the group. */

#include "model/snapshot.h"

enum mu_check_wait_state {
    MU_CHECK_WAIT_PASSED, /* Also without a check. */
    MU_CHECK_WAIT_PENDING,
    MU_CHECK_WAIT_OVERDUE,
    MU_CHECK_WAIT_UNREACHABLE, /* The outside check fails, no matter since when. */
};

struct mu_check_wait {
    enum mu_check_wait_state state;
    const char *text; /* Null if it has passed. */
};

/* Returns the worst state among the instances of the primitive 'id', or of all if it is null. A
 * result that is not newer than 'since_ms' is never overdue. */
struct mu_check_wait mu_check_wait_find(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                                        const char *id, int64_t since_ms);

#endif /* MU_PROCEDURE_CHECK_WAIT_H */
