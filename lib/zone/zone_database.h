/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_ZONE_ZONE_DATABASE_H
#define MU_ZONE_ZONE_DATABASE_H

/* Zone database: how pure code looks up time zones by name. sys/zone.h has that of the machine. */

#include "zone/zone.h"

struct mu_zone_database {
    /* Returns whether 'name', such as Europe/Berlin, is a time zone. */
    bool (*exists)(const char *name);
    /* Fills 'zone' with its offsets around 'wall_ms'. The name "" is the zone of the machine;
     * an unknown zone is UTC. */
    void (*load)(const char *name, int64_t wall_ms, struct mu_zone *zone);
};

#endif /* MU_ZONE_ZONE_DATABASE_H */
