/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_WHATIF_AUDIT_REMOTE_H
#define MU_WHATIF_AUDIT_REMOTE_H

/* Audit remote: selects the remote nodes whose failure an audit simulates.
 *
 * Each simulated failure costs a plan, so a large cluster gets a sample: the nodes most likely to
 * be weak points come first. Those are nodes that nothing can fence, then nodes with a resource
 * that has no other place, then the busiest. Guest and bundle nodes fail with their containers,
 * which are resources.
 *
 * Invariant: a remote node that is left out either runs nothing or is counted in 'skipped'. */

#include "sched/plan.h"
#include "whatif/leases.h"

struct mu_audit_remotes {
    const bool *is_tried; /* By index into status->nodes; false for members. */
    uint32_t tried;
    uint32_t skipped; /* They run something, and their failure is not simulated. */
    uint32_t online;  /* All that are machines of their own and connected. */
    bool has_pairs;   /* All are tried, and few enough to fail in pairs too. */
};

/* Returns 'snapshot' with the state of every remote node stated as in a live cluster, as 'plan',
 * which changes nothing, has found it. */
const struct mu_snapshot *mu_audit_remote_fill_node_states(struct mu_arena *arena,
                                                           const struct mu_snapshot *snapshot,
                                                           const struct mu_plan *plan);

/* Chooses among the remote nodes of such a snapshot. 'leases' may be null. */
struct mu_audit_remotes mu_audit_remote_choose_sample(struct mu_arena *arena,
                                                      const struct mu_snapshot *snapshot,
                                                      const struct mu_leases *leases);

/* Returns whether 'node' is a member or a remote node with a machine of its own. */
bool mu_audit_remote_is_machine(const struct mu_snapshot *snapshot, uint32_t node);

#endif /* MU_WHATIF_AUDIT_REMOTE_H */
