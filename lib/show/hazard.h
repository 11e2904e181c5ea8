/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SHOW_HAZARD_H
#define MU_SHOW_HAZARD_H

/* Hazard: finds what would prevent the next recovery although all services run.
 *
 * Interprets Corosync's votes, the results of fence checks, leases and the state disks. The daemon
 * and the tools get the facts for an audit from the same JSON, so they reach the same verdict.
 * muster-api(7) describes that JSON. */

#include "base/diagnostic.h"
#include "show/status_context.h"
#include "whatif/audit.h"

/* Returns the leases on 'arena'; null if self-fencing is off, or without a snapshot. */
const struct mu_leases *mu_hazard_make_leases(const struct mu_status_context *context,
                                              struct mu_arena *arena);

/* Returns the present hazards, on 'arena'. */
struct mu_diagnostics mu_hazard_list(const struct mu_status_context *context,
                                     struct mu_arena *arena);

/* Returns a new object with the fields "votes", "quorum_device", "faults", "fencing_checked" and,
 * if they apply, "fencing_failed" and "drill". It needs no plan. */
json_t *mu_hazard_build_audit_facts(const struct mu_status_context *context,
                                    struct mu_arena *arena);

/* Reads an object with these fields onto 'arena'; any of them may be absent. */
struct mu_audit_facts mu_hazard_read_audit_facts(const json_t *object, struct mu_arena *arena);

/* Returns whether Corosync is known to list the node as a member. */
bool mu_hazard_is_node_in_ring(const struct mu_status_context *context, uint32_t node_id);

#endif /* MU_SHOW_HAZARD_H */
