/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_CRM_CONTRADICTION_CHECK_H
#define MU_CRM_CONTRADICTION_CHECK_H

/* Contradiction check: finds pairs of constraints that cannot both be satisfied.
 *
 * These are a mandatory colocation with a mandatory anti-colocation, and two opposite orderings.
 * Only constraints between two resources are compared; the scheduler reports longer cycles. */

#include "crm/report.h"
#include "model/config.h"

/* Warns of all such pairs. */
void mu_contradiction_check_constraints(const struct mu_config *config, struct mu_report *report);

#endif /* MU_CRM_CONTRADICTION_CHECK_H */
