/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "zone/zone.h"

bool
mu_zone_is_equal(const struct mu_zone *a, const struct mu_zone *b)
{
    bool is_equal = a->offset_s == b->offset_s && a->changes_count == b->changes_count;

    for (uint32_t i = 0; is_equal && i < a->changes_count; i++) {
        is_equal = a->changes[i].at_s == b->changes[i].at_s &&
                   a->changes[i].offset_s == b->changes[i].offset_s;
    }
    return is_equal;
}

int32_t
mu_zone_offset_s(const struct mu_zone *zone, int64_t at_s)
{
    int32_t offset_s = zone->offset_s;

    for (uint32_t i = 0; i < zone->changes_count && zone->changes[i].at_s <= at_s; i++) {
        offset_s = zone->changes[i].offset_s;
    }
    return offset_s;
}

int64_t
mu_zone_next_transition_s(const struct mu_zone *zone, int64_t at_s)
{
    for (uint32_t i = 0; i < zone->changes_count; i++) {
        if (zone->changes[i].at_s > at_s) {
            return zone->changes[i].at_s;
        }
    }
    return INT64_MAX;
}

int64_t
mu_zone_local_to_utc_s(const struct mu_zone *zone, int64_t wall_s)
{
    int32_t offset_s = zone->offset_s;

    for (uint32_t i = 0; i < zone->changes_count; i++) {
        const struct mu_zone_change *change = &zone->changes[i];

        if (wall_s - offset_s < change->at_s) {
            break;
        }
        if (wall_s - change->offset_s < change->at_s) {
            return change->at_s;
        }
        offset_s = change->offset_s;
    }
    return wall_s - offset_s;
}
