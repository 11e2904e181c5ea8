/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SIM_UPDATE_H
#define MU_SIM_UPDATE_H

/* Sim update: an operator starts, pauses, resumes, aborts and restarts updates during the faults.
 *
 * Afterwards an update must finish, or stop for the operator, who aborts it. With "lost-voter", the
 * recovered cluster then loses a voter, and one more node is to be updated and rebooted.
 *
 * P1  An update's command never runs twice at once on a machine. The exception is the lost history
 *     of a forced start (sim_survivor.h).
 * P2  A planned step never costs another node its quorum or its lease. This is checked in the last
 *     stage, where no fault can be the cause. */

#include <stdbool.h>
#include <stdint.h>

#include "base/prng.h"

struct mu_sim;
struct mu_sim_job_run;

enum mu_sim_update_stage {
    MU_SIM_UPDATE_FAULTS,
    MU_SIM_UPDATE_LOSING, /* The cluster has yet to notice the lost voter. */
    MU_SIM_UPDATE_WATCHED,
    MU_SIM_UPDATE_OVER,
};

struct mu_sim_update {
    struct mu_prng prng;
    enum mu_sim_update_stage stage;
    uint32_t starts_left;
    uint64_t serial; /* Of the record that the trace has shown last. */
    int64_t stage_us;
    uint32_t absent; /* The node that has been shut down; or 0. */
    uint32_t target;
    uint64_t id;           /* The id of the watched update. */
    uint32_t quorate_mask; /* The other nodes that had quorum before it, */
    uint32_t leased_mask;  /* and those that had a lease. */
};

void mu_sim_update_init(struct mu_sim *sim);

/* A run of the job 'name' starts, and is not in the list yet. Returns its duration, or 0 if it is
 * not part of an update. */
int64_t mu_sim_update_start_run(struct mu_sim *sim, struct mu_sim_job_run *run, const char *name);

/* The cluster is well. Returns true if the stage of P2 starts. */
bool mu_sim_update_advance(struct mu_sim *sim);

/* Returns true during that stage. */
bool mu_sim_update_is_staged(const struct mu_sim *sim);

#endif /* MU_SIM_UPDATE_H */
