/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_CRM_ACL_CHECK_H
#define MU_CRM_ACL_CHECK_H

/* Finds ACLs that grant more, or deny less, than they appear to. */

#include "crm/report.h"
#include "doc/doc.h"

/* Warns of each user and group that is effectively root without having write access to
 * the whole configuration, unless its acl_target or acl_group, or one of its roles, has
 * "root" in its description. Also warns of invalid or slow XPaths, of XPath values without
 * quotes, and of short names for resources that do not exist. */
void mu_acl_check_warn_of_risks(const struct mu_doc *cib, struct mu_report *report);

/* Returns whether a role has an XPath that is too slow to be checked at every change. */
bool mu_acl_check_has_slow_xpath(struct mu_arena *arena, const struct mu_doc *cib);

#endif /* MU_CRM_ACL_CHECK_H */
