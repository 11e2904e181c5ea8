/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_NODE_RESERVATION_H
#define MU_NODE_RESERVATION_H

/* Reserves an epoch on a majority of the disks before it raises the rank of any of them.
 *
 * An epoch that only a minority has stored is unknown to the next majority, which can choose the
 * same number or a lower one. A disk with that rank would then outrank acknowledged changes. So the
 * members first store a tentative promise, which keeps the former rank of their disks. */

#include <stdbool.h>
#include <stdint.h>

#include "replica/state.h"

/* The members that have reported a tentative promise. It is local, because it decides only when
 * this node writes. */
struct mu_reservation {
    uint64_t epoch;
    uint32_t ids[MU_MEMBERS_COUNT_MAX];
    uint32_t count;
};

void mu_reservation_add(struct mu_reservation *reservation, uint64_t epoch, uint32_t node_id);

/* Returns whether no disk may take the rank of the current epoch yet. */
bool mu_reservation_is_pending(const struct mu_reservation *reservation,
                               const struct mu_state *state);

#endif /* MU_NODE_RESERVATION_H */
