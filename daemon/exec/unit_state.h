/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_EXEC_UNIT_STATE_H
#define MU_DAEMON_EXEC_UNIT_STATE_H

/* Unit state: decodes the properties of a unit; see org.freedesktop.systemd1(5).
 *
 * Invariant: a member keeps its value if the message lacks the property. */

#include <stdbool.h>
#include <stdint.h>
#include <systemd/sd-bus.h>

enum { MU_UNIT_STATE_SIZE = 32 };

struct mu_unit_state {
    char load_state[MU_UNIT_STATE_SIZE];
    char active_state[MU_UNIT_STATE_SIZE];
    char sub_state[MU_UNIT_STATE_SIZE];
    char file_state[MU_UNIT_STATE_SIZE];
    char type[MU_UNIT_STATE_SIZE];
    uint32_t queued_job;    /* The unit's job, of any client; 0: none. */
    int64_t start_ms;       /* TimeoutStartSec; 0: unknown or infinite. */
    int64_t stop_ms;        /* TimeoutStopSec; 0: unknown or infinite. */
    int64_t active_wall_ms; /* When it became active. */
    int is_outdated;        /* Its files are newer than what systemd has read; an int for sd-bus. */
    int remains;            /* RemainAfterExit; an int for sd-bus. */
    bool follows_daemon;    /* It is ordered after musterd or muster-remoted. */
};

/* Lists of unit names, each null or terminated by null. */
struct mu_unit_triggers {
    char **targets; /* Triggers. */
    char **sources; /* TriggeredBy. */
};

/* Reads a dictionary of properties, and replaces the lists of 'triggers' unless that is null.
 * Returns a negative errno if the message has no ActiveState. */
int mu_unit_state_read(sd_bus_message *message, struct mu_unit_state *state,
                       struct mu_unit_triggers *triggers);

bool mu_unit_state_is_active(const struct mu_unit_state *state);

/* Frees a list of names, which may be null. */
void mu_unit_state_free_names(char **names);

#endif /* MU_DAEMON_EXEC_UNIT_STATE_H */
