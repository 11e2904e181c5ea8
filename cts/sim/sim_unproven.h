/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SIM_UNPROVEN_H
#define MU_SIM_UNPROVEN_H

/* Sim unproven: gives one resource an agent that is broken from the start until the faults end.
 *
 * Invariant (N1), in every run and script: no node is fenced for a resource that has never been
 * active. It is not checked beside release 0.4, or once the state has been lost, because the disks
 * learn of a new resource only after a delay. */

#include <stdint.h>

struct mu_sim;
struct mu_state;

void mu_sim_unproven_init(struct mu_sim *sim);

/* Checks N1 in the state of an active node. */
void mu_sim_unproven_check(struct mu_sim *sim, const struct mu_state *state);

#endif /* MU_SIM_UNPROVEN_H */
