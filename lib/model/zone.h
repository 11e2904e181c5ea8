/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_ZONE_H
#define MU_MODEL_ZONE_H

/* Zone: what does a clock on the wall show?
 *
 * The offsets of a time zone from UTC over a few years, as a table without
 * pointers that can be copied and sent. Who can read the machine's zone makes
 * it (lib/sys/zone.h); it is the same for all who judge a rule. A zone of zeros
 * is UTC. Points in time are seconds since 1970, those of a wall clock are
 * seconds since it showed the beginning of 1970. */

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

/* Tells whether two zones have the same table. */
bool mu_zone_is_equal(const struct mu_zone *a, const struct mu_zone *b);

/* Returns what is added to UTC at a point in time. */
int32_t mu_zone_offset_s(const struct mu_zone *zone, int64_t at_s);

/* Returns when that changes next; INT64_MAX: never, as far as is known. */
int64_t mu_zone_next_s(const struct mu_zone *zone, int64_t at_s);

/* Returns when a wall clock shows 'wall_s': the first time when it does so
 * twice, and the change when it leaves that out. */
int64_t mu_zone_from_wall_s(const struct mu_zone *zone, int64_t wall_s);

#endif /* MU_MODEL_ZONE_H */
