/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SIM_PROCEDURE_H
#define MU_SIM_PROCEDURE_H

/* Sim procedure: drives lib/procedure on each node, as daemon/services/procedure_runner.c does.
 *
 * It knows no kind of procedure. A step takes time, so the state can change before it is submitted.
 *
 * Invariant: nothing is drawn or queued before mu_sim_procedure_init(). */

#include <stdbool.h>
#include <stdint.h>

#include "base/prng.h"
#include "cts/sim/sim_members.h"

struct mu_job_entry;
struct mu_sim;

struct mu_sim_procedure_runner {
    uint64_t generation; /* Of the daemon that the other members belong to. */
    int64_t poll_us;     /* When the next poll is due. */
    int64_t rest_us;     /* No analysis starts earlier. */
    uint64_t config_index;
    int64_t reviewed_ms;
    bool is_computing;
};

struct mu_sim_procedures {
    struct mu_prng prng;
    bool is_on;
    struct mu_sim_procedure_runner runners[MU_SIM_NODES_MAX + 1];
};

/* Each feature that needs procedures calls this before the run. */
void mu_sim_procedure_init(struct mu_sim *sim);

/* Performs MU_EFFECT_CHANGED. */
void mu_sim_procedure_note_change(struct mu_sim *sim, uint32_t node);

/* Submits 'entry', whose contents live as long as 'sim'. The state shows the outcome. */
void mu_sim_procedure_submit(struct mu_sim *sim, uint32_t node, const struct mu_job_entry *entry);

/* Returns a random node whose daemon responds and has quorum, or 0. */
uint32_t mu_sim_procedure_draw_node(struct mu_sim *sim);

#endif /* MU_SIM_PROCEDURE_H */
