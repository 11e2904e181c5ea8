/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_PROCEDURE_PROCEDURE_EDIT_H
#define MU_PROCEDURE_PROCEDURE_EDIT_H

/* Makes the revisions of a procedure that acts for a user.
 *
 * Invariant: a restricted user's change is authorized against the configuration that it replaces.
 */

#include "acl/acl.h"
#include "crm/edit.h"
#include "replica/request.h"
#include "replica/state.h"

struct mu_procedure_edit {
    /* Returns 0 or a negative errno. */
    int (*apply)(const void *record, struct mu_doc *cib, struct mu_report *report);
    const void *record;
    struct mu_acl_user user;
    bool is_restricted;
    const char *message;
};

/* Returns 'wall_ms' as the end of an override. */
const char *mu_procedure_edit_format_date(struct mu_arena *arena, int64_t wall_ms);

/* Returns whether the ACLs of 'cib' permit the change. */
bool mu_procedure_edit_is_permitted(const struct mu_procedure_edit *edit, const struct mu_doc *cib,
                                    struct mu_arena *arena);

/* Returns false if the change is refused. The request has XML only if there is a change to make. */
bool mu_procedure_edit_make_request(const struct mu_procedure_edit *edit,
                                    const struct mu_state *state, struct mu_arena *arena,
                                    struct mu_request *ret_request);

#endif /* MU_PROCEDURE_PROCEDURE_EDIT_H */
