/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_CRM_ALERT_CHECK_H
#define MU_CRM_ALERT_CHECK_H

/* Finds alerts that would send nothing, or not what was meant. */

#include "crm/verify.h"

/* Checks the agent, the recipients and the options of the alert 'object'.
 * 'program' may be null. Returns -EBADMSG if a finding is an error, otherwise
 * 0. */
MU_NODISCARD int mu_alert_check(const struct mu_doc_element *object, mu_verify_program_fn *program,
                                struct mu_report *report);

#endif /* MU_CRM_ALERT_CHECK_H */
