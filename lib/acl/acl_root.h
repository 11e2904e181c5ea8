/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_ACL_ACL_ROOT_H
#define MU_ACL_ACL_ROOT_H

/* Finds out whether the roles of a user amount to root access.
 *
 * Agents run as root, so a user who may choose an agent or its parameters can run any program as
 * root. The same holds for alerts, the ACLs and enable-acl.
 *
 * A permission can also match elements that do not exist yet, such as any element with a certain
 * id. mu_acl_root_check_escalation() closes that gap: a user for whom
 * mu_acl_root_explain_equivalence() finds nothing cannot make such a change. Nor can that user
 * change what a health check runs, so the permission to write meta attributes gives no root access.
 */

#include "acl/acl.h"

/* Returns on 'arena' why 'user' is effectively root ("may change the ACLs"), or null. */
const char *mu_acl_root_explain_equivalence(struct mu_arena *arena, const struct mu_doc *cib,
                                            const struct mu_acl_user *user);

/* Returns -EACCES with a message if 'user' is not effectively root in 'from', but would
 * use or gain such access by the change to 'to'. Otherwise 0. */
MU_NODISCARD int mu_acl_root_check_escalation(struct mu_arena *scratch, const struct mu_doc *from,
                                              const struct mu_doc *to,
                                              const struct mu_acl_user *user,
                                              struct mu_errbuf *err);

#endif /* MU_ACL_ACL_ROOT_H */
