/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SYS_ZONE_H
#define MU_SYS_ZONE_H

/* Zone: reads the local time zone. For the daemon and the tools. */

#include <stdbool.h>
#include <stdint.h>

#include "zone/zone_database.h"

/* Fills 'zone' with the offsets of the machine's zone (or that of TZ) from the beginning of the
 * year before 'wall_ms' on. Called again for a time of the same year it gives the same, unless the
 * zone has changed. */
void mu_zone_read_local(int64_t wall_ms, struct mu_zone *zone);

/* The zones in /usr/share/zoneinfo. Loading one changes TZ for a moment, so that is not for
 * threads. */
extern const struct mu_zone_database mu_zone_database;

/* Returns whether 'name' is any readable file or directory of that database. */
bool mu_zone_has_file(const char *name);

#endif /* MU_SYS_ZONE_H */
