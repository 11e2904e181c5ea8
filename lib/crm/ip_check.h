/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_CRM_IP_CHECK_H
#define MU_CRM_IP_CHECK_H

/* IP check: finds the parameters of ocf:muster:ip that the agent would refuse on every node. */

#include "crm/report.h"
#include "model/config.h"

/* Reports an error about resource 'index', if it has that agent. */
void mu_ip_check_values(const struct mu_config *config, uint32_t index, struct mu_report *report);

#endif /* MU_CRM_IP_CHECK_H */
