/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_BASE_STEPS_H
#define MU_BASE_STEPS_H

/* Steps: splits a message into lines at its semicolons, except in quotes and parentheses.
 *
 * Invariant: only punctuation counts, and the result is only displayed. */

#include "base/arena.h"

/* Returns the first step of the sentence '*rest' and advances '*rest' to the
 * next step, or to null after the last. */
const char *mu_steps_split_next(struct mu_arena *arena, const char **rest);

#endif /* MU_BASE_STEPS_H */
