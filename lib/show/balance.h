/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SHOW_BALANCE_H
#define MU_SHOW_BALANCE_H

/* Balance: the decisions of procedure/balance.h as JSON; see muster-balance(8). */

#include <jansson.h>

#include "procedure/balance.h"

/* Convert a change to a new object and back. Null, or an invalid object, is MU_BALANCE_WAIT. */
json_t *mu_show_balance_change_json(const struct mu_balance_change *change);
struct mu_balance_change mu_show_balance_read_change(const json_t *json, struct mu_arena *arena);

/* Reads the earlier moves from the response to the request "revisions", onto 'arena'. */
struct mu_balance_history mu_show_balance_read_history(const json_t *revisions,
                                                       struct mu_arena *arena);

/* Return why 'move' is made, and what it is expected to bring, as sentences. */
const char *mu_show_balance_reason(const struct mu_balance *balance,
                                   const struct mu_balance_move *move, struct mu_arena *arena);
const char *mu_show_balance_gain(const struct mu_balance_move *move, struct mu_arena *arena);

/* Returns a new object. 'delay' is the result of mu_balance_find_auto_obstacle(), or null. */
json_t *mu_show_balance(const struct mu_balance *balance, const struct mu_diagnostic *delay,
                        struct mu_arena *arena);

/* Returns a new number, or JSON's null for MU_LOAD_UNKNOWN. */
json_t *mu_show_balance_metric_json(int32_t figure);

#endif /* MU_SHOW_BALANCE_H */
