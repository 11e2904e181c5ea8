/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_CRM_VERIFY_QUEUE_H
#define MU_CRM_VERIFY_QUEUE_H

/* Verify queue: checks a property that defines a job queue, such as
 * job-queue-night="at-once=4 per-node=1". */

#include "crm/report.h"
#include "doc/doc.h"

/* Returns whether 'pair' defines a queue, and warns if its limits cannot be read. The warning
 * starts with 'subject' and refers to the element 'id'. */
bool mu_verify_queue(struct mu_report *report, const char *subject, const char *id,
                     const struct mu_doc_element *pair);

#endif /* MU_CRM_VERIFY_QUEUE_H */
