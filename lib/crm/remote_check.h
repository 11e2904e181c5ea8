/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_CRM_REMOTE_CHECK_H
#define MU_CRM_REMOTE_CHECK_H

/* Remote check: validates connections, guest nodes and bundles.
 *
 * The configuration reader only warns about these, because release 0.2 accepts them. What
 * would not be obeyed is an error here. Every message names its object. */

#include "crm/report.h"
#include "model/config.h"

/* Returns whether a warning of the reader is about a connection, a guest node or a bundle that
 * cannot be run as it is written. */
bool mu_remote_check_is_fatal_warning(const struct mu_config *config,
                                      const struct mu_diagnostic *warning);

/* Reports invalid and ineffective options, and connections to the same address. */
void mu_remote_check(const struct mu_config *config, struct mu_report *report);

/* Warns about remote nodes that no device can fence, unless they can fence themselves. */
void mu_remote_check_fencing(const struct mu_config *config, int64_t now_ms,
                             struct mu_report *report);

/* Returns a sentence if resources are probed on remote nodes very many times, else null. */
const char *mu_remote_check_probe_count(const struct mu_config *config, struct mu_arena *arena);

#endif /* MU_CRM_REMOTE_CHECK_H */
