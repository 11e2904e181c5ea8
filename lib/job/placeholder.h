/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_JOB_PLACEHOLDER_H
#define MU_JOB_PLACEHOLDER_H

/* Placeholder: puts the input of a map's task into its command.
 *
 * {} is the input, {/} its last component, {//} its directory, {.} and {/.} the first two without
 * an extension, and {#} the number of the task.
 *
 * Invariant: input stays data. It never becomes another argument, and is not expanded again. */

#include <stdbool.h>
#include <stdint.h>

#include "base/arena.h"

struct mu_placeholder_values {
    const char *input; /* Null: the task gets it on standard input. */
    uint64_t number;
};

/* Returns whether 'word' has a placeholder other than {#}. */
bool mu_placeholder_uses_input(const char *word);

/* Both commands end with null. Without a placeholder for it, the input is the last argument. */
const char *const *mu_placeholder_expand_command(const char *const *words,
                                                 const struct mu_placeholder_values *values,
                                                 struct mu_arena *arena);

#endif /* MU_JOB_PLACEHOLDER_H */
