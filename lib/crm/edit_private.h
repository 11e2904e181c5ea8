/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_CRM_EDIT_PRIVATE_H
#define MU_CRM_EDIT_PRIVATE_H

/* Edit private: how a change begins and ends, for edit*.c only. */

#include "crm/edit.h"
#include "crm/workspace.h"

struct mu_config;

/* One change while it is made. */
struct mu_edit {
    struct mu_arena arena;
    struct mu_workspace workspace;
    struct mu_doc *cib;
    const struct mu_config *config; /* Of 'cib', once it has been needed; else null. */
};

/* Opens 'cib'. Whatever it returns, mu_edit_end() must follow. */
MU_NODISCARD int mu_edit_begin(struct mu_edit *edit, struct mu_doc *cib,
                               struct mu_report *report);

/* Keeps the change when 'r' is 0, releases memory, and returns 'r'. */
int mu_edit_end(struct mu_edit *edit, int r);

/* A clone acts as one, so what is meant for its child is meant for it; the
 * members of a group are told apart. */
struct mu_doc_element *mu_edit_topmost(struct mu_doc_element *resource);

/* Returns the node, which is added if only a resource defines it; or null with
 * '*ret_result' set. */
struct mu_doc_element *mu_edit_node_find_or_add(struct mu_edit *edit, const char *uname,
                                        int *ret_result);

/* As the functions of edit.h without "_in", within a change that is open. */
MU_NODISCARD int mu_edit_node_standby_in(struct mu_edit *edit, const char *uname, bool is_on);
MU_NODISCARD int mu_edit_node_maintenance_in(struct mu_edit *edit, const char *uname, bool is_on);
MU_NODISCARD int mu_edit_timed_in(struct mu_edit *edit, const struct mu_edit_timed *timed,
                                  bool *ret_was_set);
const char *mu_edit_get_in(const struct mu_doc_element *object, enum mu_edit_set set,
                           const char *name);

/* Adds a set 'tag' to 'object' where sets belong; its id is not set. */
struct mu_doc_element *mu_edit_set_add(struct mu_edit *edit,
                                       struct mu_doc_element *object,
                                       const char *tag);

/* Fails if 'uname' is a bundle node, on which no move or ban would have an effect. */
int mu_edit_node_refuse_replica(struct mu_edit *edit, const char *uname);

#endif /* MU_CRM_EDIT_PRIVATE_H */
