/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_RECORDING_OBSERVATION_H
#define MU_RECORDING_OBSERVATION_H

/* Observation: converts what a node knows beside the replicated state to JSON and back.
 *
 * Together with the state, these fields determine the status. Measured load is not among them.
 * They come in three groups, which change at different rates.
 *
 * Invariant: a field that is missing or of another type reads as unknown. */

#include "show/status_context.h"

/* Each returns a new object that shares nothing with 'context'. */
json_t *mu_observation_make_role_json(const struct mu_status_context *context);
json_t *mu_observation_make_daemon_json(const struct mu_status_context *context);
/* Omits the fields that have the same value in 'known'. */
json_t *mu_observation_make_readings_json(const struct mu_status_context *context,
                                          const json_t *known);

/* Returns a digest of the fields of mu_observation_make_daemon_json(), which is much cheaper. */
struct mu_digest mu_observation_digest_daemon(const struct mu_status_context *context);

/* Returns a status context with the fields of all groups, borrowed from 'fields' or on 'arena'. */
struct mu_status_context mu_observation_to_status_context(const json_t *fields,
                                                          struct mu_arena *arena);

/* Returns 'fields' as the bytes of an entry. */
struct mu_span mu_observation_encode(const json_t *fields, struct mu_arena *arena);

#endif /* MU_RECORDING_OBSERVATION_H */
