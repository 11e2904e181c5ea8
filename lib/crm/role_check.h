/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_CRM_ROLE_CHECK_H
#define MU_CRM_ROLE_CHECK_H

/* Role check: what asks for a role that its resource never has, and which role
 * does nobody watch?
 *
 * Only what is in a promotable clone or bundle is promoted. A monitor for that
 * role of anything else never runs, and a constraint on it binds nothing:
 * nobody would notice before the service has failed. */

#include <stdbool.h>
#include <stdint.h>

#include "crm/report.h"
#include "model/config.h"

/* Warns of all such places. 'now_ms' is for rules. */
void mu_role_check(const struct mu_config *config, int64_t now_ms,
                   struct mu_report *report);

#endif /* MU_CRM_ROLE_CHECK_H */
