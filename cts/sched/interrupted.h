/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_CTS_SCHED_INTERRUPTED_H
#define MU_CTS_SCHED_INTERRUPTED_H

/* Interrupted: what if a plan is made again while the last one is carried out?
 *
 * Whatever has just been started, the new plan knows it, and has besides just what
 * was left of the one before: nothing is done twice, and nothing is forgotten.
 *
 * This holds for the plan that the cluster runs. The bare plan can start a bundle before its
 * prerequisite is ready, and the next plan must then restart that bundle. */

#include "base/text.h"
#include "sched/plan.h"

/* Appends a line to 'found' for each difference. The cluster is looked at on its
 * way until nothing is left to be done, a few operations at each step. */
void mu_interrupted_check(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                          struct mu_text_buffer *found);

struct mu_interruption {
    const struct mu_action *begun;    /* An action that is ready and takes time; or null. */
    const struct mu_snapshot *during; /* Only that action is in flight. */
    const struct mu_snapshot *after;  /* All actions that are ready have succeeded. */
};

/* Runs one step of 'plan'. 'choice' is any number, and selects 'begun'. */
struct mu_interruption mu_interrupted_step(struct mu_arena *arena,
                                           const struct mu_snapshot *snapshot,
                                           const struct mu_plan *plan, unsigned choice);

/* Returns whether the plan for 'during' has that action, and does not repeat it meanwhile. A
 * second stop is harmless. */
bool mu_interrupted_is_awaited(struct mu_arena *arena, const struct mu_plan *plan);

#endif /* MU_CTS_SCHED_INTERRUPTED_H */
