/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_CRM_ROLE_CHECK_H
#define MU_CRM_ROLE_CHECK_H

/* Role check: finds references to a role that a resource never has, and unmonitored roles.
 *
 * Only resources in a promotable clone or bundle are promoted. For any other resource, a monitor of
 * that role never runs and a constraint on it has no effect, which would go unnoticed until the
 * service fails. */

#include <stdbool.h>
#include <stdint.h>

#include "crm/report.h"
#include "model/config.h"

/* Warns of all such places. 'now_ms' is for rules. */
void mu_role_check(const struct mu_config *config, int64_t now_ms, struct mu_report *report);

#endif /* MU_CRM_ROLE_CHECK_H */
