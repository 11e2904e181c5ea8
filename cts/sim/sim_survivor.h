/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SIM_SURVIVOR_H
#define MU_SIM_SURVIVOR_H

/* Sim survivor: do the documented commands bring the services up from one disk?
 *
 * In the middle of the faults all nodes but one lose power. An operator follows
 * muster-recovery(7) on the last one, and may then change the configuration. In
 * half of the runs the others are repaired after that, one at a time.
 *
 * Invariants: check_live.c holds with whatever nodes are left (I6). A node that
 * returns does not change the configuration, and what was acknowledged before
 * is in the log of revisions (R1). */

#include <stdbool.h>
#include <stdint.h>

struct mu_sim;

struct mu_sim_survivor {
    uint32_t node;          /* 0: not chosen yet, or not in this run. */
    uint32_t acked_version; /* The newest before the forced start; 0: none. */
    uint32_t
        running_version; /* In force before the others returned; 0: none has. */
    uint32_t acked_count; /* The operator's change is done at this count. */
    bool has_changed;
    bool is_forced;
    int64_t asked_us; /* When the operator gave the last command. */
};

/* Takes the power of all nodes but one, before the remaining faults are healed.
 */
void mu_sim_survivor_begin(struct mu_sim *sim);

/* The cluster is not well: the operator gives the next command, if one is due.
 */
void mu_sim_survivor_tend(struct mu_sim *sim);

/* The cluster is well: begins the next stage. False when there is none. */
bool mu_sim_survivor_advance(struct mu_sim *sim);

/* Tells whether the operator still waits for a change to be acknowledged. */
bool mu_sim_survivor_is_changing(const struct mu_sim *sim);

#endif /* MU_SIM_SURVIVOR_H */
