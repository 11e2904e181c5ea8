/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_CRM_DELAY_CHECK_H
#define MU_CRM_DELAY_CHECK_H

/* Finds fence delays that have no effect. Such a delay leaves the choice of the survivor of a
 * split to the automatic delay. */

#include "crm/report.h"
#include "model/params.h"

/* Adds a warning to 'report' for each reason why a delay of the fence device 'device' is unused. */
void mu_delay_check(const struct mu_params_context *device, struct mu_arena *scratch,
                    struct mu_report *report);

#endif /* MU_CRM_DELAY_CHECK_H */
