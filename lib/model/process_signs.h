/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_PROCESS_SIGNS_H
#define MU_MODEL_PROCESS_SIGNS_H

/* Process signs: tells how to recognize the processes of well-known OCF agents, other than by
 * their environment. The signs are hints, which can also match a process of another service. */

#include <stdbool.h>

#include "base/arena.h"

struct mu_process_signs {
    bool is_processless;   /* The agent leaves no process. */
    const char *programs;  /* The main process has one of these names; or null. */
    const char *parameter; /* The parameter that tells instances apart; or null. */
};

struct mu_process_signs mu_process_signs_find(const char *type);

/* Returns the argument or working directory of the main process of resource 'id', or null.
 * 'value' is that of 'parameter', or null. */
const char *mu_process_signs_make_argument(const char *type, const char *id, const char *value,
                                           struct mu_arena *arena);

#endif /* MU_MODEL_PROCESS_SIGNS_H */
