/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SIM_SCENARIOS_H
#define MU_SIM_SCENARIOS_H

/* Sim scenes: which faults are worse together than each of them alone?
 *
 * Faults drawn one by one rarely meet: a disk that is full while another node
 * is off, a daemon that dies again before it has looked round. A scene is such a
 * meeting, with times and nodes drawn again each time. Its parts are ordinary
 * faults, so a failing run is made shorter as always.
 *
 * Invariant: a scene has ended MU_SIM_SCENE_US after its beginning. */

#include <stdint.h>

struct mu_sim;

enum { MU_SIM_SCENE_US = 45000000 };

/* How many there are; they are numbered from 1. */
uint32_t mu_sim_scenarios_count(void);

/* Puts the faults of scene 'number' into the queue, beginning at 'at_us'. */
void mu_sim_scenarios_init(struct mu_sim *sim, uint32_t number, int64_t at_us);

#endif /* MU_SIM_SCENARIOS_H */
