/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_JOB_DUE_H
#define MU_JOB_DUE_H

/* Due: finds the due times of a calendar expression in a named time zone.
 *
 * The table of a zone (zone/zone.h) covers only a few years. This module asks the caller
 * for the table around each time that it examines.
 *
 * Invariant: the due times of an expression do not depend on when they are asked for. */

#include "job/calendar.h"
#include "zone/zone_database.h"

enum { MU_DUE_ZONE_SIZE = 64 };

struct mu_due {
    struct mu_calendar calendar;
    char zone[MU_DUE_ZONE_SIZE]; /* Empty: the zone of the node. */
    const struct mu_zone_database *zones;
};

/* Reads 'when', which may end with a time zone or be "@SECONDS" since 1970. 'timezone' is
 * the zone that was specified separately, or empty. Returns 0, or with a message -ENOENT
 * for an unknown zone and -EBADMSG for anything else. */
MU_NODISCARD int mu_due_parse_calendar(const char *when, const char *timezone,
                                       const struct mu_zone_database *zones, struct mu_due *ret_due,
                                       struct mu_errbuf *err);

/* Returns 0 if 'name' is a time zone, otherwise -ENOENT with a message. */
MU_NODISCARD int mu_due_check_zone(const char *name, const struct mu_zone_database *zones,
                                   struct mu_errbuf *err);

/* Returns the first due time after 'after_s', or MU_CALENDAR_NEVER. */
int64_t mu_due_next_s(const struct mu_due *due, int64_t after_s);

/* Returns the last due time after 'after_s' and up to 'until_s', or MU_CALENDAR_NEVER. */
int64_t mu_due_last_s(const struct mu_due *due, int64_t after_s, int64_t until_s);

/* Returns what the zone adds to UTC at 'at_s'. */
int32_t mu_due_utc_offset_s(const struct mu_due *due, int64_t at_s);

#endif /* MU_JOB_DUE_H */
