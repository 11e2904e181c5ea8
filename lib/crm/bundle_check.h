/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_CRM_BUNDLE_CHECK_H
#define MU_CRM_BUNDLE_CHECK_H

/* Bundle check: refuses the settings of a bundle with which its containers cannot work.
 *
 * The configuration reader accepts them, because release 0.2 does. Every message names its
 * object. */

#include "crm/report.h"
#include "model/config.h"

/* Reports invalid addresses, ports and directories, settings that contradict each other, ports that
 * two bundles need, and resources that have the id of a part of a bundle. */
void mu_bundle_check(const struct mu_config *config, struct mu_report *report);

#endif /* MU_CRM_BUNDLE_CHECK_H */
