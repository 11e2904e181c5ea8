/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SIM_LEASE_H
#define MU_SIM_LEASE_H

/* Sim lease: the faults and checks of self-fencing; sim_guard.h has the guards.
 *
 * The cluster has no fence device, a broken one or a working one, and the guards have faults
 * of their own. With node-loss, every node must be armed after the faults. Then one loses power
 * permanently: its resources must be recovered, and no other node may be reset (G2).
 *
 * Invariant (G1): when a guard reports a proof, the target has been off or empty since the
 * request. The exception is a majority that boots without reaching a forced node, which is unarmed
 * ("blind majority" in sim_survivor.h). */

#include <stdbool.h>
#include <stdint.h>

#include "base/prng.h"
#include "base/text.h"
#include "cts/sim/sim_members.h"
#include "guard/control.h"

struct mu_sim;
struct mu_sim_fault;
struct mu_sim_options;

enum mu_sim_lease_device {
    MU_SIM_LEASE_DEVICE_WORKS,
    MU_SIM_LEASE_DEVICE_NONE,
    MU_SIM_LEASE_DEVICE_FAILS,
    MU_SIM_LEASE_DEVICE_HANGS,
};

/* The newest request of one node's daemon against one target. */
struct mu_sim_lease_request {
    uint64_t op_id;
    uint64_t boots_count; /* Of the target, when the guard got the request. */
    bool was_off;
    bool is_proven;
};

struct mu_sim_lease {
    struct mu_sim_lease_request requests[MU_SIM_NODES_MAX + 1][MU_SIM_NODES_MAX + 1];
    uint64_t proofs_count;
    uint32_t victim;       /* Has lost power permanently; or 0. */
    uint64_t resets_count; /* Of all nodes until then. */
};

/* Draws the shape of the cluster. */
void mu_sim_lease_draw(struct mu_prng *prng, struct mu_sim_options *options);

/* Adds the witness or the SBD disks that the final shape needs. */
void mu_sim_lease_draw_voters(struct mu_sim_options *options);

/* Writes the SBD fence device, if any. */
void mu_sim_lease_write_resources(const struct mu_sim *sim, struct mu_text_buffer *text);

/* Queues the faults of the guards. */
void mu_sim_lease_init(struct mu_sim *sim);

/* Begins one of them. */
void mu_sim_lease_begin_fault(struct mu_sim *sim, const struct mu_sim_fault *fault);

/* Ends them. A broken fence device stays broken. */
void mu_sim_lease_heal(struct mu_sim *sim);

/* The guard of 'node' gets 'order', or reports the proof of a request. */
void mu_sim_lease_note_order(struct mu_sim *sim, uint32_t node, const struct mu_guard_order *order);
void mu_sim_lease_note_proof(struct mu_sim *sim, uint32_t node, uint64_t op_id);

/* An agent begins to start a resource on 'node'. If the node is bound, its guard must
 * know that it holds work (G3). */
void mu_sim_lease_check_launch(struct mu_sim *sim, uint32_t node, uint32_t resource);

/* Returns whether the active daemon of 'node' has yet to report that it is armed. */
bool mu_sim_lease_is_arming(struct mu_sim *sim, uint32_t node);

/* All is well. Returns false if the drill is over. */
bool mu_sim_lease_advance(struct mu_sim *sim);

#endif /* MU_SIM_LEASE_H */
