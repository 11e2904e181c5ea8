/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SHOW_STATELESS_H
#define MU_SHOW_STATELESS_H

/* Stateless: tells what the stateless resources risk, or that they cannot fail over yet. */

#include "base/diagnostic.h"
#include "show/status_context.h"

/* Returns at most one diagnostic, on 'arena'. */
struct mu_diagnostics mu_show_stateless_risks(const struct mu_status_context *context,
                                              struct mu_arena *arena);

/* Describes the first running resource that is unmanaged for lack of both fencing and "stateless",
 * with the remedy. Returns null if there is none. */
const char *mu_show_stateless_describe_stranded(const struct mu_snapshot *snapshot,
                                                const struct mu_plan *plan, struct mu_arena *arena);

#endif /* MU_SHOW_STATELESS_H */
