/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_HEALTH_HOLD_TIME_H
#define MU_HEALTH_HOLD_TIME_H

/* Hold time: how long a resource must run without a failure before it counts as working.
 *
 * Status, alerts, updates and live drills all use this definition. It never influences a plan. */

#include "model/snapshot.h"

struct mu_hold_time {
    int64_t wait_ms;    /* The hold time, and the time that a monitor needs to see a failure. */
    int64_t monitor_ms; /* The longest time between two monitors; 0: there is none. */
    bool is_configured; /* By hold-time or health-check. Only then does it degrade the health. */
};

struct mu_hold_time mu_hold_time_read(struct mu_arena *arena, const struct mu_config *config,
                                      uint32_t primitive, int64_t now_ms);

/* Returns the wall clock at which the wait ends for the instance with 'history', or 0 if the wait
 * is over, or if the instance was not started or promoted. */
int64_t mu_hold_time_find_end(const struct mu_hold_time *hold,
                              const struct mu_status_resource *history, int64_t now_ms);

/* What the outside check (node/outside_check.h) says about a resource on one node. */
struct mu_hold_time_outside {
    int64_t wait_ms;      /* For a verdict, after the last operation; 0: it has never passed. */
    const char *observer; /* The member from which it fails after an earlier pass, or null. */
    const char *cause;
};

struct mu_hold_time_outside mu_hold_time_read_outside(struct mu_arena *arena,
                                                      const struct mu_snapshot *snapshot,
                                                      uint32_t primitive, const char *holder);

#endif /* MU_HEALTH_HOLD_TIME_H */
