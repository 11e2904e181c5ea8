/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SIM_DRAIN_H
#define MU_SIM_DRAIN_H

/* Sim drain: submits drains during the faults. Their clients follow them, cancel them or are
 * killed.
 *
 * Invariant (P5): every drain ends. After the recovery, a drain whose client is killed at once
 * still sets the standby, and nothing runs on a node that it reports as empty. */

#include <stdbool.h>

#include "base/prng.h"

struct mu_sim;
struct mu_state;

struct mu_sim_drain {
    struct mu_prng prng;
    uint64_t owner; /* Of the newest drain. */
    uint32_t target;
    uint32_t serial; /* Of its newest step that was checked. */
    bool is_killed;  /* Its client sends nothing more. */
    bool is_last;    /* It was started after the recovery. */
};

void mu_sim_drain_init(struct mu_sim *sim);

/* Starts the last drain in the recovered cluster. Returns whether it did. */
bool mu_sim_drain_advance(struct mu_sim *sim, const struct mu_state *state);

/* Checks the state of a node after each message. */
void mu_sim_drain_check(struct mu_sim *sim, const struct mu_state *state);

/* Returns whether the standby of a drain has yet to expire. */
bool mu_sim_drain_has_standby(const struct mu_sim *sim, const struct mu_state *state);

#endif /* MU_SIM_DRAIN_H */
