/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_PENDING_PREVIEW_H
#define MU_TOOLS_COMMON_PENDING_PREVIEW_H

/* Pending preview: separates a change from the state in which it finds the cluster. A plan also
 * contains the recovery that is already due, and lacks what maintenance defers.
 *
 * Invariant: the plan is only annotated; nothing is removed from it. */

#include <jansson.h>
#include <stdbool.h>

#include "base/text.h"
#include "sched/plan.h"

struct mu_pending_preview {
    const struct mu_snapshot *before; /* Without the change. */
    const struct mu_snapshot *after;
    const struct mu_plan *plan; /* For 'after'. */
    const char *difference;     /* Of the configuration, or null. */
    bool is_cleanup;
};

/* Returns whether 'plan' involves an unclean node, or a failed or unmanaged resource.
 * Otherwise mu_pending_preview_add_warnings() is not worth a second run of the scheduler. */
bool mu_pending_preview_is_needed(const struct mu_plan *plan);

/* Annotates 'answer', which has its plans already, or, if that is null, appends to 'text'. */
void mu_pending_preview_add_warnings(const struct mu_pending_preview *change, json_t *answer,
                                     struct mu_text_buffer *text);

#endif /* MU_TOOLS_COMMON_PENDING_PREVIEW_H */
