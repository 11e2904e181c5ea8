/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_CRM_DUPLICATE_CHECK_H
#define MU_CRM_DUPLICATE_CHECK_H

/* Twin check: which options have two values, of which one counts?
 *
 * An option may have an old name, and its sets may be several: both values are
 * in the configuration, and each looks as if it held. Sets with a rule or a
 * score are meant so. */

#include "crm/report.h"
#include "model/config.h"

/* Warns of all such options. */
void mu_duplicate_check(const struct mu_config *config, struct mu_report *report);

#endif /* MU_CRM_DUPLICATE_CHECK_H */
