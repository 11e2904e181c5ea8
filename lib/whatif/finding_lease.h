/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_WHATIF_FINDING_LEASE_H
#define MU_WHATIF_FINDING_LEASE_H

/* Finding lease: the findings about self-fencing. 'leases' is never null. */

#include "whatif/finding.h"

/* Adds what the configuration and the reports of the guards show. */
void mu_finding_lease_check_reports(const struct mu_leases *leases,
                                    struct mu_diagnostics *findings);

/* The part of that which concerns missing grants. */
void mu_finding_lease_check_guards(const struct mu_leases *leases, struct mu_diagnostics *findings);

/* Adds the watchdogs that make a failover slower. They are no fault: the wait allows for them. */
void mu_finding_lease_check_watchdogs(const struct mu_leases *leases,
                                      struct mu_diagnostics *findings);

/* Adds what the machines that have answered show. */
void mu_finding_lease_check_machines(const struct mu_leases *leases,
                                     const struct mu_machine *machines, uint32_t count,
                                     struct mu_diagnostics *findings);

/* What decides whether leases suit a site. */
struct mu_finding_site {
    const char *what;     /* The subject of the findings. */
    uint32_t links_count; /* Corosync's; 0: unknown. */
    bool is_virtual;
};

/* Adds the risks that self-fencing has at this site even when it works. */
void mu_finding_lease_check_environment(const struct mu_leases *leases, struct mu_finding_site site,
                                        struct mu_diagnostics *findings);

/* Reports a third site that votes only on quorum or only on leases. */
void mu_finding_lease_check_rooms(const struct mu_leases *leases, bool has_quorum_device,
                                  struct mu_diagnostics *findings);

/* Returns whether a single link of 'machine' is a finding of self-fencing. 'leases' may be null. */
bool mu_finding_lease_is_single_link_risk(const struct mu_leases *leases,
                                          const struct mu_machine *machine);

#endif /* MU_WHATIF_FINDING_LEASE_H */
