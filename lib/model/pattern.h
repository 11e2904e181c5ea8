/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_PATTERN_H
#define MU_MODEL_PATTERN_H

/* Pattern: estimates what an extended regular expression costs the C library.
 *
 * regcomp() copies the operand of each repetition, and then follows every path between two states
 * that consumes no character. Both numbers can double with each character of a pattern.
 *
 * Invariant: a pattern that is too complex is never compiled. Release 0.4 accepted some, so the
 * reader keeps them without matches, and sched/plan_limit.h reports them. */

#include <stdbool.h>

/* Returns false for what mu_config_pattern_is_bounded() rejects, which is never compiled either. */
bool mu_pattern_is_too_complex(const char *pattern);

#endif /* MU_MODEL_PATTERN_H */
