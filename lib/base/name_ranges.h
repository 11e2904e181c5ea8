/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_BASE_NAME_RANGES_H
#define MU_BASE_NAME_RANGES_H

/* Name ranges: writes many names briefly, in the host list notation of Slurm and pdsh.
 *
 * "w1 w2 w3 w7 db" becomes "db, w[1-3,7]". The number of a name is its last run of digits
 * before the first dot. Leading zeros are kept.
 *
 * Invariant: each distinct name is either written or counted in "and N more". */

#include <stddef.h>

#include "base/arena.h"

/* Returns the list on 'arena', in natural order. After 'length_max' characters, the remaining
 * names are only counted; the first range is always written. */
const char *mu_name_ranges_format(struct mu_arena *arena, const char *const *names, size_t count,
                                  size_t length_max);

#endif /* MU_BASE_NAME_RANGES_H */
