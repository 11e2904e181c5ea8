/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SHOW_DEGRADED_H
#define MU_SHOW_DEGRADED_H

/* Degraded: reports the monitors whose last result is "running but degraded", as for a duplicate
 * address. The scheduler takes that result for a success, so nothing else shows it. */

#include "base/diagnostic.h"
#include "replica/state.h"

struct mu_diagnostics mu_degraded_list_monitors(const struct mu_state *state,
                                                struct mu_arena *arena);

bool mu_degraded_has_monitor(const struct mu_state *state, const char *node_name,
                             const char *resource);

#endif /* MU_SHOW_DEGRADED_H */
