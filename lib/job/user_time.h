/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_JOB_USER_TIME_H
#define MU_JOB_USER_TIME_H

/* User time: parses a point in time as users type it, or copy it from a log; see TIMES in
 * muster(8).
 *
 * Invariants: the offset is the one in force at that time, not now. As in a schedule, a local time
 * that occurs twice is the first, and one that is skipped is the time of the clock change. */

#include "base/attr.h"
#include "zone/zone_database.h"

enum mu_user_time_kind {
    MU_USER_TIME_PAST,  /* A duration counts backward, and a time of day is the latest one. */
    MU_USER_TIME_NEXT,  /* A duration counts forward, and a time of day is the next one. */
    MU_USER_TIME_DATED, /* A duration counts forward, and a time of day requires a date. */
};

struct mu_user_time_rules {
    enum mu_user_time_kind kind;
    const char *zone; /* The default zone; empty: that of the node. */
    int64_t now_ms;
    const struct mu_zone_database *zones;
};

/* Returns 0 or -EBADMSG. */
MU_NODISCARD int mu_user_time_parse(const char *text, const struct mu_user_time_rules *rules,
                                    int64_t *ret_wall_ms);

#endif /* MU_JOB_USER_TIME_H */
