/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_PCMK_DATE_H
#define MU_TOOLS_PCMK_DATE_H

/* Pcmk date: ISO 8601 dates and durations as Pacemaker's commands take them.
 *
 * The calendar is that of the scheduler's rules. A date keeps the offset that
 * it was specified with, because months are added in that offset. */

#include <stdbool.h>
#include <stdint.h>

#include "base/arena.h"
#include "model/rule_date.h"

struct mu_pcmk_date {
    int64_t at_s;     /* Since 1970, UTC. */
    int64_t offset_s; /* From UTC. */
};

/* Returns the current time, in this host's zone. */
struct mu_pcmk_date mu_pcmk_date_now(void);

/* Reads a date, "epoch", or a time of today. A time without an offset is in
 * this host's zone. */
bool mu_pcmk_date_parse(struct mu_arena *arena, const char *text, struct mu_pcmk_date *ret_date);

/* Reads a duration such as P1Y2M3W4DT5H6M7S; each number may have a sign. */
bool mu_pcmk_date_parse_duration(const char *text, struct mu_rule_duration *ret_duration);

struct mu_pcmk_date mu_pcmk_date_add(struct mu_pcmk_date date,
                                     const struct mu_rule_duration *duration);

#endif /* MU_TOOLS_PCMK_DATE_H */
