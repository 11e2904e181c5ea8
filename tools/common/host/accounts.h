/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_ACCOUNTS_H
#define MU_TOOLS_COMMON_ACCOUNTS_H

/* Compares the ACLs with this node's users and groups.
 *
 * Finds holders of roles that the name service does not know, and users whom the ACLs lock
 * out. A file is not checked: it may belong to another machine. */

#include "acl/acl_summary.h"
#include "crm/report.h"
#include "doc/doc.h"
#include "tools/common/cli/tool.h"

/* Returns the existing users that 'cib' names or that are in the daemon's groups. */
struct mu_acl_accounts mu_accounts_list(struct mu_arena *arena, const struct mu_doc *cib);

/* Adds the warnings about the cluster's configuration 'cib' to 'report'. */
void mu_accounts_check(const struct mu_tool *tool, const struct mu_doc *cib,
                       struct mu_report *report);

/* Prints the warnings that apply to 'after', but not to the CIB in 'before'. */
void mu_accounts_warn_new(struct mu_tool *tool, struct mu_span before, const struct mu_doc *after);

#endif /* MU_TOOLS_COMMON_ACCOUNTS_H */
