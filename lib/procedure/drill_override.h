/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_PROCEDURE_DRILL_OVERRIDE_H
#define MU_PROCEDURE_DRILL_OVERRIDE_H

/* Adds, renews and removes the overrides of a live drill, which are its only changes.
 *
 * Invariant: a drill removes only its own overrides. One that a user has replaced has the same ID,
 * but another expiry. */

#include "crm/edit.h"
#include "job/drill_record.h"
#include "procedure/procedure_edit.h"

static inline bool
mu_drill_override_is_own(const struct mu_drill_progress *progress, int64_t until_ms)
{
    return until_ms == progress->until_ms || until_ms == progress->former_until_ms;
}

/* Returns whether the current stage has any override. */
bool mu_drill_override_is_needed(const struct mu_drill_record *drill);

/* Replaces the drill's overrides in 'cib' by those of its stage. Returns 0 or a negative errno. */
MU_NODISCARD int mu_drill_override_apply(const struct mu_drill_record *drill, struct mu_doc *cib,
                                         struct mu_report *report);

/* Returns mu_drill_override_apply() as a change by the drill's user. It borrows 'drill'. */
struct mu_procedure_edit mu_drill_override_make_edit(const struct mu_drill_record *drill);

/* Returns the value for 'listed' of a new drill, on 'arena'. */
struct mu_drill_nodes mu_drill_override_list_remotes(struct mu_arena *arena,
                                                     const struct mu_doc *cib);

#endif /* MU_PROCEDURE_DRILL_OVERRIDE_H */
