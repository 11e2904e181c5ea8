/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_CRM_DUPLICATE_CHECK_H
#define MU_CRM_DUPLICATE_CHECK_H

/* Duplicate check: finds options that are set twice with different values.
 *
 * An option can appear under its old name or in several sets, and only one value takes effect. Sets
 * with a rule or a score are intentional, and are not reported. */

#include "crm/report.h"
#include "model/config.h"

/* Warns of all such options. */
void mu_duplicate_check_options(const struct mu_config *config, struct mu_report *report);

#endif /* MU_CRM_DUPLICATE_CHECK_H */
