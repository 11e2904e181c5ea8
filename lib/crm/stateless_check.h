/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_CRM_STATELESS_CHECK_H
#define MU_CRM_STATELESS_CHECK_H

/* Stateless check: refuses stateless=true where the cluster would not obey it. */

#include "crm/report.h"
#include "model/config.h"

/* Returns false after an error. Examines every resource, because a change of a group or of the
 * defaults affects those that inherit the attribute. */
bool mu_stateless_check(const struct mu_config *config, int64_t now_ms, struct mu_report *report);

#endif /* MU_CRM_STATELESS_CHECK_H */
