/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_TIMESPEC_H
#define MU_TOOLS_COMMON_TIMESPEC_H

/* Timespec: reads the points in time that commands take, and prints what it has understood.
 *
 * Invariant: MUSTER_TIMEZONE replaces the default zone of every option, but never a zone that the
 * user has specified. Pacemaker's commands ignore the variable. */

#include <stdint.h>

#include "base/time.h"
#include "job/user_time.h"
#include "tools/common/cli/tool.h"

struct mu_timespec {
    const char *name; /* The option or argument. */
    const char *text;
    enum mu_user_time_kind kind;
    bool is_local;         /* The default zone is that of the node instead of UTC. */
    bool is_quiet;         /* Print only errors. */
    const char *zone;      /* A zone that the user has specified elsewhere, or null. */
    const int64_t *now_ms; /* The origin of a duration; null: the present. */
};

/* Returns an exit code. */
MU_NODISCARD int mu_timespec_parse(struct mu_tool *tool, struct mu_timespec spec,
                                   int64_t *ret_wall_ms);

/* Converts a timestamp of the API to the zone of MUSTER_TIMEZONE. Returns 'ret_text'. */
const char *mu_timespec_localize(const char *timestamp, char ret_text[MU_TIME_SIZE]);

/* Reads a date (ISO 8601) or a span of time from now (PT5M, 2h, 90) as the
 * crm shell's LIFETIME. '*ret_until' stays null for what is neither. Returns
 * an exit code. */
MU_NODISCARD int mu_timespec_read(struct mu_tool *tool, const char *text,
                                  const char **ret_until);

/* The same for the value of the option 'name', which must be one of them and
 * lie in the future; says what is wrong. */
MU_NODISCARD int mu_timespec_after(struct mu_tool *tool, const char *name,
                                   const char *text, const char **ret_until);

/* Reads the option 'name' as a time, or as a duration before now. '*ret_wall_ms' is unchanged
 * if the option is absent. Returns an exit code. */
MU_NODISCARD int mu_timespec_before(struct mu_tool *tool, const char *name, int64_t *ret_wall_ms);

/* Returns a point in time as rules want it: "2026-11-21 21:00:00Z", on the
 * tool's arena. */
const char *mu_moment_text(struct mu_tool *tool, int64_t wall_ms);

#endif /* MU_TOOLS_COMMON_TIMESPEC_H */
