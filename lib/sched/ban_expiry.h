/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_BAN_EXPIRY_H
#define MU_SCHED_BAN_EXPIRY_H

/* Ban expiry: makes a node a standby again after failures have moved a resource with a
 * failure-backoff away from it. A rule of replan.h; retry.h covers resources that are down.
 *
 * Invariants: an expiry moves no resource, which a trial placement proves. A ban that retry.h would
 * never lift does not expire. A missing or masked unit stays banned until a probe finds it. */

#include "sched/state.h"

struct mu_expired_ban {
    struct mu_sched_resource *resource;
    uint32_t node;
    bool needs_probe;
};

struct mu_ban_expiry {
    MU_VEC(struct mu_expired_ban) bans;
    const struct mu_snapshot *trial; /* The input without these bans; null if there are none. */
};

/* Returns the bans that are due in the placement 'sched', and notes there when the next one is. */
struct mu_ban_expiry mu_ban_expiry_find(struct mu_sched *sched);

/* Plans in 'sched' to lift the bans, except where the placement 'trial' differs. */
void mu_ban_expiry_apply(struct mu_sched *sched, const struct mu_ban_expiry *expiry,
                         const struct mu_sched *trial);

#endif /* MU_SCHED_BAN_EXPIRY_H */
