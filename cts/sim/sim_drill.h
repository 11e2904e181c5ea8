/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SIM_DRILL_H
#define MU_SIM_DRILL_H

/* Sim drill: starts live drills of every method during the faults, and aborts some of them.
 *
 * Unlike the command, it also starts drills that cannot succeed.
 *
 * Invariant (P4): every drill ends, and leaves no override behind. Only a drill that could not
 * change the configuration, or whose record was lost, may leave its overrides to their expiry. */

#include <stdbool.h>

#include "base/prng.h"
#include "base/vec.h"

struct mu_sim;
struct mu_state;

struct mu_sim_drill_expiry {
    int64_t until_ms;
    bool is_late; /* A clock that was ahead has set it, so it can outlast the run. */
};

struct mu_sim_drill {
    struct mu_prng prng;
    uint64_t owner;        /* Of the newest drill; counts from 1. */
    uint32_t fence_target; /* The node that its command has yet to fence, or 0. */
    uint32_t serial;       /* Of its newest step that was checked. */
    bool has_run_last;     /* mu_sim_drill_advance() has started its drill. */
    MU_VEC(struct mu_sim_drill_expiry) expiries; /* Of the overrides of all drills. */
};

void mu_sim_drill_init(struct mu_sim *sim);

/* For scripts: a client of 'node' starts a drill that puts 'origin' in standby, or aborts it. */
void mu_sim_drill_start(struct mu_sim *sim, uint32_t node, uint32_t origin);
void mu_sim_drill_abort(struct mu_sim *sim, uint32_t node);

/* Starts a drill in the recovered cluster, if the faults have admitted none. Returns whether it
 * did. */
bool mu_sim_drill_advance(struct mu_sim *sim, const struct mu_state *state);

/* Checks the state of a node after each message. */
void mu_sim_drill_check(struct mu_sim *sim, const struct mu_state *state);

/* Returns whether an override of a drill remains that has to end before the run does. */
bool mu_sim_drill_awaits_expiry(const struct mu_sim *sim, const struct mu_state *state);

#endif /* MU_SIM_DRILL_H */
