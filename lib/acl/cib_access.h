/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_ACL_CIB_ACCESS_H
#define MU_ACL_CIB_ACCESS_H

/* CIB access: the ACLs of a CIB file, evaluated exactly as Pacemaker does.
 *
 * This serves CIB_user in Pacemaker's commands and protects nothing: the caller
 * can read the file. The daemon's access control is acl/acl.h, which is
 * stricter (it hides secrets, and "read" overrides an outer "write"). */

#include "acl/acl.h"
#include "base/arena.h"
#include "doc/doc.h"

struct mu_cib_access;

/* Collects the permissions that 'cib' gives 'user'. Borrows 'cib'. */
struct mu_cib_access *mu_cib_access_make(struct mu_arena *arena, const struct mu_doc *cib,
                                         const struct mu_acl_user *user);

bool mu_cib_access_has_permissions(const struct mu_cib_access *access);

/* Returns what the user may do with an element of the CIB. */
enum mu_acl_access mu_cib_access_get_for_element(const struct mu_cib_access *access,
                                                 const struct mu_doc_element *element);

/* Returns a copy of the CIB with what the user may read, or null if that is
 * nothing. The caller frees it. */
struct mu_doc *mu_cib_access_filter_readable(const struct mu_cib_access *access);

/* Returns whether the user may turn the CIB into 'after'. With 'is_replacement', a changed element
 * is checked against the permissions that select its new form. */
bool mu_cib_access_allows_change(struct mu_cib_access *access, const struct mu_doc *after,
                                 bool is_replacement);

#endif /* MU_ACL_CIB_ACCESS_H */
