/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_TIME_FORMAT_H
#define MU_MODEL_TIME_FORMAT_H

/* Time format: formats a time with the specifiers of date(1).
 *
 * Names are those of the C locale. %N is the fraction of a second, in six digits or the specified
 * width. An unknown specifier is copied unchanged. */

#include <stdint.h>

#include "base/arena.h"
#include "zone/zone.h"

/* Returns 'wall_ms' (milliseconds since 1970) in 'format', on 'arena'. */
const char *mu_time_format_custom(struct mu_arena *arena, const char *format, int64_t wall_ms,
                                  const struct mu_zone *zone);

#endif /* MU_MODEL_TIME_FORMAT_H */
