/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_WHATIF_PAUSE_LIMIT_H
#define MU_WHATIF_PAUSE_LIMIT_H

/* Pause limit: finds the longest pause that every node survives, and the failover time it costs.
 *
 * Invariant: the result is the minimum of the timers in force, not of those that were asked for. */

#include "whatif/finding.h"

struct mu_pause_limit {
    int64_t pause_ms;    /* 0 if no member has reported its token timeout. */
    int64_t failover_ms; /* From the loss of a member until its recovery can start, at least. */
    const char *timer;   /* "token", "release", "lease" or "watchdog". */
    const char *node;    /* The first node with that limit. */
    const char *remedy;  /* How to allow a longer pause. */
};

struct mu_pause_limit mu_pause_limit_find(const struct mu_finding_view *view,
                                          const struct mu_machine *machines, uint32_t count);

#endif /* MU_WHATIF_PAUSE_LIMIT_H */
