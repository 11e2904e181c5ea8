/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_CRM_CONTRADICTION_CHECK_H
#define MU_CRM_CONTRADICTION_CHECK_H

/* Opposite check: which two constraints cannot both be kept?
 *
 * One wants two resources on the same node and another never, or each of the
 * two has to wait for the other. Only constraints of two resources are
 * compared; longer loops are told by the planner. */

#include "crm/report.h"
#include "model/config.h"

/* Warns of all such pairs. */
void mu_contradiction_check(const struct mu_config *config,
                       struct mu_report *report);

#endif /* MU_CRM_CONTRADICTION_CHECK_H */
