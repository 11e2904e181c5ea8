/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SHOW_CHECK_PROBLEMS_H
#define MU_SHOW_CHECK_PROBLEMS_H

/* Check problems: lists the resources whose health check does not confirm that they serve clients.
 * degraded.h lists the checks that cannot be run, or that fail within their grace period.
 *
 * Invariant: every entry is a warning, so the cluster is not shown as healthy. The only notices are
 * a check that maintenance has paused, and unknown reachability, because servers are often not
 * allowed to connect to the service. */

#include "base/diagnostic.h"
#include "replica/state.h"

/* 'state' must have a configuration. */
struct mu_diagnostics mu_check_problems_list(const struct mu_state *state, struct mu_arena *arena);

#endif /* MU_SHOW_CHECK_PROBLEMS_H */
