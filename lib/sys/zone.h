/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SYS_ZONE_H
#define MU_SYS_ZONE_H

/* Zone: in which time zone is this machine? For the daemon and the tools. */

#include <stdint.h>

#include "model/zone.h"

/* Fills 'zone' with the offsets of the machine's zone (or that of TZ) from the
 * beginning of the year before 'wall_ms' on. Called again for a time of the
 * same year it gives the same, unless the zone was set anew. */
void mu_zone_here(int64_t wall_ms, struct mu_zone *zone);

#endif /* MU_SYS_ZONE_H */
