/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SHOW_WRITERS_H
#define MU_SHOW_WRITERS_H

/* Encodes and decodes the response to the request "writers".
 *
 * Invariant: the response has no strings that an ACL filter could mistake for hidden names. */

#include <jansson.h>

#include "replica/state.h"

/* 'state' may be null. */
json_t *mu_show_writers(const struct mu_state *state);

/* Returns a table that is not tracked if 'response' is null. */
struct mu_writers mu_show_writers_read(const json_t *response, struct mu_arena *arena);

#endif /* MU_SHOW_WRITERS_H */
