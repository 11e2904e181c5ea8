/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_PREREQUISITE_H
#define MU_MODEL_PREREQUISITE_H

/* Prerequisite: follows mandatory order constraints without a scheduler.
 *
 * Invariant: a group, clone or bundle counts as one resource. The replicas apply messages with this
 * function, so a change of its results needs a feature gate. */

#include "model/config.h"

/* Returns whether the start of any remote node's connection waits for 'resource', directly or
 * through other resources. */
bool mu_prerequisite_is_of_remote(const struct mu_config *config, uint32_t resource);

#endif /* MU_MODEL_PREREQUISITE_H */
