/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_CTS_SCHED_INTERRUPTED_H
#define MU_CTS_SCHED_INTERRUPTED_H

/* Interrupted: what if a plan is made again while the last one is carried out?
 *
 * Whatever has just been started, the new plan knows it, and has besides just what
 * was left of the one before: nothing is done twice, and nothing is forgotten. */

#include "base/text.h"
#include "model/snapshot.h"

/* Appends a line to 'found' for each difference. The cluster is looked at on its
 * way until nothing is left to be done, a few operations at each step. */
void mu_interrupted_check(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                          struct mu_text_buffer *found);

#endif /* MU_CTS_SCHED_INTERRUPTED_H */
