/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_HISTORY_ORDER_H
#define MU_SCHED_HISTORY_ORDER_H

/* Determines the order in which the resource histories of a node are replayed. */

#include "base/arena.h"
#include "model/status.h"

/* Returns, on 'arena', the places of a node's records in the order in which
 * they are to be replayed: by name. But where records of old number the
 * instances of a clone, and several tell that they are active though one may
 * be, the one that was started last comes first, and so is kept. */
uint32_t *mu_history_order_records(struct mu_arena *arena, const struct mu_status_node *status);

/* Returns whether 'a' is newer than 'b'. Call IDs decide on one node, and times between nodes. */
bool mu_history_order_is_newer(const struct mu_status_op *a, const struct mu_status_op *b,
                               bool is_same_node);

#endif /* MU_SCHED_HISTORY_ORDER_H */
