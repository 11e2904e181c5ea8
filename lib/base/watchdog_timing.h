/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_BASE_WATCHDOG_TIMING_H
#define MU_BASE_WATCHDOG_TIMING_H

/* Watchdog timing: what is known about the time that a watchdog takes to fire.
 *
 * Invariant: an unknown name is never taken for an exact watchdog. */

#include <string.h>

enum mu_guard_timing {
    MU_GUARD_TIMING_EXACT, /* Its driver is known, or it has passed a test with this timeout. */
    MU_GUARD_TIMING_UNTESTED,
    MU_GUARD_TIMING_LATE, /* In its test, but not later than an untested one may be. */
};

static inline const char *
mu_guard_watchdog_timing_name(enum mu_guard_timing timing)
{
    static const char *const names[] = {[MU_GUARD_TIMING_EXACT] = "",
                                        [MU_GUARD_TIMING_UNTESTED] = "untested",
                                        [MU_GUARD_TIMING_LATE] = "late"};

    return names[timing];
}

/* Null counts as the empty name. */
static inline enum mu_guard_timing
mu_guard_parse_timing(const char *name)
{
    if (!name || !*name) {
        return MU_GUARD_TIMING_EXACT;
    }
    return strcmp(name, mu_guard_watchdog_timing_name(MU_GUARD_TIMING_LATE)) == 0
               ? MU_GUARD_TIMING_LATE
               : MU_GUARD_TIMING_UNTESTED;
}

#endif /* MU_BASE_WATCHDOG_TIMING_H */
