/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_ZONE_ZONE_H
#define MU_ZONE_ZONE_H

/* Zone: converts between UTC and local time.
 *
 * A zone is a table of UTC offsets over a few years. It has no pointers, so it can be copied and
 * sent. lib/sys/zone.h builds it, and all nodes evaluate rules with the same table. A zeroed zone
 * is UTC.
 *
 * Times are seconds since 1970; local times count from the start of 1970 on the local clock. */

#include <stdbool.h>
#include <stdint.h>

enum { MU_ZONE_CHANGES_MAX = 8 };

struct mu_zone_change {
    int64_t at_s;     /* From here on */
    int32_t offset_s; /* this much is added to UTC. */
};

struct mu_zone {
    int32_t offset_s; /* Before the first change. */
    uint32_t changes_count;
    struct mu_zone_change changes[MU_ZONE_CHANGES_MAX]; /* In order. */
};

/* Returns whether two zones have the same table. */
bool mu_zone_is_equal(const struct mu_zone *a, const struct mu_zone *b);

/* Returns what is added to UTC at a point in time. */
int32_t mu_zone_offset_s(const struct mu_zone *zone, int64_t at_s);

/* Returns when that changes next; INT64_MAX: never, as far as is known. */
int64_t mu_zone_next_transition_s(const struct mu_zone *zone, int64_t at_s);

/* Returns when a wall clock shows 'wall_s': the first time when it does so
 * twice, and the change when it leaves that out. */
int64_t mu_zone_local_to_utc_s(const struct mu_zone *zone, int64_t wall_s);

#endif /* MU_ZONE_ZONE_H */
