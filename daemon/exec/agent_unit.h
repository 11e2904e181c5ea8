/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_EXEC_AGENT_UNIT_H
#define MU_DAEMON_EXEC_AGENT_UNIT_H

/* Agent unit: how is a unit of systemd set up on this machine?
 *
 * Its name with the suffix, whether there is a file of it, and the drop-in by
 * which the cluster takes charge of it. Only mu_agent_unit_query() talks to
 * systemd; operations on units are in agent_systemd.h. */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/arena.h"
#include "base/attr.h"
#include "model/unit_name.h"

/* The settings of a unit that the cluster depends on. */
struct mu_agent_unit_facts {
    const char *name;            /* With its suffix; set by the caller. */
    bool has_answered;           /* systemd answered in time. */
    int64_t stop_ms;             /* TimeoutStopSec; INT64_MAX: infinity. */
    const char *missing_program; /* An ExecStart that cannot be run, or null. */
};

/* Asks systemd for the facts of 'count' services; strings are on 'arena'. Blocks
 * for at most 300 ms in all. */
void mu_agent_unit_query(struct mu_arena *arena,
                         struct mu_agent_unit_facts *units, size_t count);

/* Tells whether systemd runs on this machine. */
bool mu_agent_unit_is_systemd_here(void);

/* Tells whether there is a file of the service 'name', or of the template that
 * it is an instance of, and systemd runs. */
bool mu_agent_unit_exists(const char *name);

/* Writes the drop-in of 'unit' below 'directory' unless it is there as it should
 * be. 1 when it was written, 0, or negative errno. A unit that is ordered after
 * this daemon keeps that order, because a cycle would break the shutdown. */
MU_NODISCARD int mu_agent_unit_take(const char *directory, const char *unit, bool follows_daemon);

/* Returns whether that drop-in exists. */
bool mu_agent_unit_is_taken(const char *directory, const char *unit);

/* Removes that drop-in. 1 when it was there, 0, or negative errno. */
MU_NODISCARD int mu_agent_unit_release(const char *directory, const char *unit);

#endif /* MU_DAEMON_EXEC_AGENT_UNIT_H */
