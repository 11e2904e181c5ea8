/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_PREREQUISITE_H
#define MU_MODEL_PREREQUISITE_H

/* Prerequisite: follows mandatory order constraints without a scheduler.
 *
 * Invariant: a group, clone or bundle counts as one resource. The replicas apply messages with
 * these functions, so a change of their results needs a feature gate. */

#include "base/arena.h"
#include "model/config.h"

/* Returns on 'arena' a flag for each resource: whether the start of any remote node's connection
 * waits for it, directly or through other resources. Returns null if there is no such resource. */
const bool *mu_prerequisite_mark_all(struct mu_arena *arena, const struct mu_config *config);

/* Returns the flag of one resource. */
bool mu_prerequisite_is_of_remote(const struct mu_config *config, uint32_t resource);

#endif /* MU_MODEL_PREREQUISITE_H */
