/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SIM_BALANCE_H
#define MU_SIM_BALANCE_H

/* Sim balance: overloads nodes during the faults, in a cluster with balance=auto.
 *
 * One node at a time has other work, and one of its resources is heavy. A move of that resource
 * helps, unless the overload has gone elsewhere by the time of its review.
 *
 * Invariant (P3): no move is in progress together with a node of an update. */

#include <stdint.h>

#include "base/prng.h"
#include "cts/sim/sim_members.h"

struct mu_sim;
struct mu_state;

struct mu_sim_balance {
    struct mu_prng prng;
    uint32_t node;     /* Has other work; or 0. */
    uint32_t resource; /* The heavy one, as mu_sim_agent_resource(). */
    int64_t until_us;  /* When both are drawn again. */
    /* The newest report of each node. */
    struct mu_sim_balance_report {
        uint64_t generation;
        int32_t used_milli;
        int64_t sent_us;
    } reports[MU_SIM_NODES_MAX + 1];
};

void mu_sim_balance_init(struct mu_sim *sim);

/* Checks the state of a node after each message. */
void mu_sim_balance_check(struct mu_sim *sim, const struct mu_state *state);

#endif /* MU_SIM_BALANCE_H */
