/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SHOW_FAILURES_H
#define MU_SHOW_FAILURES_H

/* Failures: the problems that failed operations leave, and what the cluster does about them.
 *
 * The context must have a snapshot. The texts are not sanitized. */

#include "base/diagnostic.h"
#include "show/status_context.h"
#include "show/tree.h"

struct mu_diagnostics mu_failures_list(const struct mu_status_context *context,
                                       const struct mu_tree *tree, struct mu_arena *arena);

#endif /* MU_SHOW_FAILURES_H */
