/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_GUARD_ABSENCE_H
#define MU_GUARD_ABSENCE_H

/* Absence: decodes the lists of voters and disks in a guard's report.
 *
 * Release 0.3 fixes their format, in the control socket and in the "#lease" attributes: one entry
 * per line, "NAME" or "NAME: CAUSE". The cause is only shown.
 *
 * Invariant: no other module takes these lists apart. */

#include <stdint.h>

#include "base/arena.h"

/* The strings are never null. */
struct mu_absence {
    const char *line; /* The whole entry, for display. */
    const char *name; /* Of a node; "witness"; or the path of a disk. */
    const char *cause;
};

struct mu_absences {
    const struct mu_absence *items;
    uint32_t count;
};

/* Returns the entries of 'list' on 'arena'. */
struct mu_absences mu_absence_decode(struct mu_arena *arena, const char *list);

/* Returns the first entry for 'name', or null. */
const struct mu_absence *mu_absence_find(struct mu_absences absences, const char *name);

#endif /* MU_GUARD_ABSENCE_H */
