/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_CRM_LEASE_CHECK_H
#define MU_CRM_LEASE_CHECK_H

/* Lease check: finds settings of self-fencing that contradict each other or have no effect.
 *
 * It sees only what it is given. What depends on the nodes, such as a watchdog, the key and
 * the addresses behind host names, is reported by each node; see model/lease.h. */

#include "crm/report.h"
#include "model/config.h"
#include "ring/ringconf.h"

/* Reports errors and warnings about the lease device that is resource 'index'. */
void mu_lease_check_device(const struct mu_config *config, uint32_t index, int64_t now_ms,
                           struct mu_report *report);

/* Reports errors and warnings about the properties and the fencing topology. */
void mu_lease_check_cluster(const struct mu_config *config, int64_t now_ms,
                            struct mu_report *report);

/* Reports an error if 'witness' is an IP address of a node in 'conf'. */
void mu_lease_check_witness(const struct mu_ringconf *conf, const char *witness,
                            struct mu_report *report);

#endif /* MU_CRM_LEASE_CHECK_H */
