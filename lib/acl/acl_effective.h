/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_ACL_ACL_EFFECTIVE_H
#define MU_ACL_ACL_EFFECTIVE_H

/* Authorizes a change as the cluster will read it.
 *
 * Permissions match XML, but the cluster ignores some valid XML, such as "rsc" beside a resource
 * set, and follows references to other elements. A change must therefore be permitted twice: as it
 * is written, and without the ignored parts and with its new references resolved.
 *
 * Invariant: this only refuses changes of users to whom ACLs apply. It has no influence on which
 * configurations are valid, or on their meaning. */

#include "acl/acl.h"

/* Makes the second check. Returns 0, or -EACCES with a message. */
MU_NODISCARD int mu_acl_effective_check(struct mu_arena *scratch, const struct mu_doc *from,
                                        const struct mu_doc *to, const struct mu_acl_user *user,
                                        struct mu_errbuf *err);

#endif /* MU_ACL_ACL_EFFECTIVE_H */
