/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_CRM_LOAD_CHECK_H
#define MU_CRM_LOAD_CHECK_H

/* Load check: warns of rules about #load-cpu, #load-memory and #load-io that cannot match, or
 * that turn a high load into an outage or into endless moves, and of a pause without an end. */

#include "crm/report.h"
#include "doc/doc.h"

/* Checks the rules and properties within 'object', which messages call 'subject'. */
void mu_load_check_rules(const struct mu_doc_element *object, const char *subject,
                         struct mu_report *report);

#endif /* MU_CRM_LOAD_CHECK_H */
