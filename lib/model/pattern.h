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

struct mu_config_location;

/* Returns false for what mu_config_pattern_is_bounded() rejects, which is never compiled either. */
bool mu_pattern_is_too_complex(const char *pattern);

/* Returns whether regexec() might never return if it is asked for the submatches. */
bool mu_pattern_has_unsafe_submatches(const char *pattern);

/* Also returns true if the rules of 'location' refer to unsafe submatches. */
bool mu_pattern_is_location_too_complex(const struct mu_config_location *location);

/* Returns whether a pattern is bounded, and regcomp() would accept it, given enough time. */
bool mu_pattern_is_valid(const char *pattern);

#endif /* MU_MODEL_PATTERN_H */
