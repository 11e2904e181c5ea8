/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_COROSYNC_RING_FACTS_H
#define MU_DAEMON_COROSYNC_RING_FACTS_H

/* Ring facts: queries the local Corosync for votes, members and links.
 *
 * Its only evaluation is that a link is faulty if it does not reach a member. */

#include <jansson.h>
#include <stdint.h>

#include "node/event.h"

struct mu_ring_facts;

/* Never null. */
struct mu_ring_facts *mu_ring_facts_new(void);
/* Null is accepted. */
void mu_ring_facts_free(struct mu_ring_facts *facts);

/* Returns {"node_id": ..., "ring": ..., "votes": {...}, "members": [...], "links": [...]}, as in
 * muster-api(7), counts; null when Corosync does not answer soon. */
json_t *mu_ring_facts_get(struct mu_ring_facts *facts, uint32_t node_id);

/* Counts this node and those with a link that is up; 0 when Corosync does not answer soon. */
uint32_t mu_ring_facts_count_linked(struct mu_ring_facts *facts, uint32_t node_id);

#endif /* MU_DAEMON_COROSYNC_RING_FACTS_H */
