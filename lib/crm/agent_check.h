/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_CRM_AGENT_CHECK_H
#define MU_CRM_AGENT_CHECK_H

/* Agent check: finds settings of an agent or its operations that lose data or writes in a failover.
 *
 * One table has the facts that agent metadata cannot express. */

#include <stdint.h>

#include "crm/report.h"
#include "crm/verify.h"
#include "model/config.h"

/* Warns of all such settings. 'now_ms' is for rules. */
void mu_agent_check_settings(const struct mu_config *config, int64_t now_ms,
                             struct mu_report *report);

/* Reports if op_defaults gives the resource 'index' less time to stop than its agent advises. */
void mu_agent_check_stop_timeout(const struct mu_config *config, uint32_t index,
                                 const struct mu_verify_options *options, struct mu_report *report);

/* The metadata of other providers often omits values that their agents accept. */
#define MU_AGENT_CHECK_PROVIDER "muster"

/* Reports as errors the parameter values of the resource 'index' that its agent's metadata rules
 * out. Values that the resource already has in 'former', which may be null, are not checked. */
void mu_agent_check_values(const struct mu_config *config, uint32_t index,
                           const struct mu_config *former, const struct mu_verify_options *options,
                           struct mu_report *report);

#endif /* MU_CRM_AGENT_CHECK_H */
