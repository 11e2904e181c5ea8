/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_STATELESS_H
#define MU_MODEL_STATELESS_H

/* Stateless resources: those that are recovered from a lost member without fencing.
 *
 * Invariant: a resource for which the meta attribute "stateless" is invalid keeps its protection,
 * even if a client has stored the attribute without validation. */

#include "model/config.h"

enum { MU_STATELESS_STOP_RETRY_MS = 10000 };

/* Why a resource cannot be stateless. */
enum mu_stateless_conflict {
    MU_STATELESS_NO_CONFLICT,
    MU_STATELESS_PROMOTABLE,
    MU_STATELESS_STORAGE,  /* Its agent is known to write shared data. */
    MU_STATELESS_NODE,     /* It is a connection or a guest, or belongs to a bundle. */
    MU_STATELESS_REQUIRES, /* Its "requires" asks for fencing or unfencing. */
};

/* Returns whether the resource sets or inherits stateless=true; a fence device never does. */
bool mu_stateless_is_declared(const struct mu_config *config, uint32_t resource, int64_t now_ms);

enum mu_stateless_conflict mu_stateless_find_conflict(const struct mu_config *config,
                                                      uint32_t resource, int64_t now_ms);

/* Returns whether the resource is declared stateless, and can be. Accepts MU_CONFIG_NONE. */
bool mu_stateless_applies(const struct mu_config *config, uint32_t resource, int64_t now_ms);

/* Returns whether there are services, and all of them are stateless. */
bool mu_stateless_applies_to_all(const struct mu_config *config, int64_t now_ms);

/* Returns whether a failed stop that blocks the resource is retried: it is stateless, and its stop
 * has no on-fail=block. Accepts MU_CONFIG_NONE. */
bool mu_stateless_retries_stop(const struct mu_config *config, uint32_t resource, int64_t now_ms,
                               struct mu_arena *scratch);

#endif /* MU_MODEL_STATELESS_H */
