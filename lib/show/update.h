/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SHOW_UPDATE_H
#define MU_SHOW_UPDATE_H

/* Renders a cluster update. Its command is kept apart: like a job's, it can hold secrets. */

#include <jansson.h>

#include "base/diagnostic.h"
#include "job/update.h"
#include "replica/state.h"

/* Returns a new object: the answer to the request "update" of muster-api(7). */
json_t *mu_show_update(const struct mu_update *update, struct mu_arena *scratch);

/* Adds the commands to such an 'answer'. Only root on a member may see them. */
void mu_show_update_add_commands(json_t *answer, const struct mu_update *update,
                                 struct mu_arena *scratch);

/* Returns the entry that the status has while 'update' is open, on 'arena'. */
struct mu_diagnostic mu_show_update_problem(const struct mu_update *update, struct mu_arena *arena);

/* Returns a new object for the field "procedure" of the status, or null if none is in progress. */
json_t *mu_show_procedure(const struct mu_state *state, struct mu_arena *scratch);

/* Returns the notice of the status about 'procedure', which is no update. */
struct mu_diagnostic mu_show_procedure_problem(const struct mu_procedure *procedure,
                                               struct mu_arena *arena);

#endif /* MU_SHOW_UPDATE_H */
