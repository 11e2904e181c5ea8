/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_TIME_FORMAT_H
#define MU_MODEL_TIME_FORMAT_H

/* Moment text: what does a point in time look like in a format of date(1)?
 *
 * Words are those of the C locale. %N is the part of a second that follows the
 * dot, in six digits, or in as many as stand before the N. A letter that is not
 * known stays as it is. */

#include <stdint.h>

#include "base/arena.h"
#include "model/zone.h"

/* Returns 'wall_ms' (milliseconds since 1970) in 'format', on 'arena'. */
const char *mu_time_format_custom(struct mu_arena *arena, const char *format,
                                int64_t wall_ms, const struct mu_zone *zone);

#endif /* MU_MODEL_TIME_FORMAT_H */
