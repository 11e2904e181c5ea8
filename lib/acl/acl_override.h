/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_ACL_ACL_OVERRIDE_H
#define MU_ACL_ACL_OVERRIDE_H

/* Authorizes overrides by the attribute that they stand for.
 *
 * Roles name attributes such as standby, maintenance and target-role. Muster also keeps
 * these in transient attributes and, for a restart or a limited time, in "cli-" sets with
 * a date rule (crm/edit_timed.c). A user who may write the plain attribute of an object
 * may create and remove those forms, too. */

#include "acl/acl.h"

/* Like mu_acl_check_change(), with the rule above. A set may also be deleted together
 * with its last attributes. */
MU_NODISCARD int mu_acl_override_check(struct mu_arena *scratch, const struct mu_doc *from,
                                       const struct mu_doc *to, const struct mu_acl_user *user,
                                       struct mu_errbuf *err);

/* Returns the plain attribute 'name' in the sets called 'tag' of 'object', and adds it if it
 * is missing. */
const struct mu_doc_element *mu_acl_override_ensure_nvpair(struct mu_doc_element *object,
                                                           const char *tag, const char *name);

/* Returns whether 'name' is standby or maintenance, and 'user' may write that permanent
 * attribute of 'node'. The mark of a drain counts as standby. */
bool mu_acl_override_may_set(struct mu_arena *scratch, const struct mu_doc *cib,
                             const struct mu_acl_user *user, const char *node, const char *name);

#endif /* MU_ACL_ACL_OVERRIDE_H */
