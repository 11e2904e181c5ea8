/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_CRM_SCHEDULE_CHECK_H
#define MU_CRM_SCHEDULE_CHECK_H

/* Schedule check: finds invalid values of schedules, and schedules that could move a service.
 *
 * What fails again and again goes to another node, and takes along what has to be with
 * it: a database for the sake of its nightly backup. With critical=false it stays. */

#include "crm/report.h"
#include "crm/verify.h"
#include "model/config.h"

/* Warns of all such schedules. */
void mu_schedule_check(const struct mu_config *config, struct mu_report *report);

/* Reports errors and warnings about the parameters of resource 'index', if it is a schedule. */
void mu_schedule_check_values(const struct mu_config *config, uint32_t index,
                              const struct mu_verify_options *options, struct mu_report *report);

#endif /* MU_CRM_SCHEDULE_CHECK_H */
