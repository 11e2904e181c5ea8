/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_GUEST_RECORD_H
#define MU_REPLICA_GUEST_RECORD_H

/* Guest record: leaves a trace when a guest or bundle node is recovered through its container.
 *
 * No fence device acts then, and the stop of the container is an ordinary operation. Without
 * these records, a fencing request would never be answered, and a replica could crash for ever
 * without reaching migration-threshold. */

#include "replica/apply.h"

/* Returns whether 'guest' is not down, or a request to fence it has not been answered. */
bool mu_guest_record_is_unresolved(const struct mu_state_node *guest);

/* Returns the container of 'guest' if the cluster may not stop it, because it is unmanaged or its
 * host is in maintenance; else null. */
const char *mu_guest_record_find_unmanaged(const struct mu_state *state,
                                           const struct mu_state_node *guest);

/* If a user has asked to fence 'guest', which is down for the reason 'how', withdraws that request
 * and records the fencing as done. */
void mu_guest_record_fencing(struct mu_apply *apply, struct mu_state_node *guest, const char *how);

/* Returns whether 'resource' is the container of a replica, and has failed on the node since its
 * last start. The plan that stops it might be older than that failure. */
bool mu_guest_record_has_container_failed(const struct mu_state *state, uint32_t node_id,
                                          const char *resource);

/* Returns whether 'resource', which is about to be stopped on the node, is the container of a
 * replica that is unreachable, and has not failed itself. Then '*ret_failure' is a failure of its
 * monitor, which borrows from the state. */
bool mu_guest_record_find_crash(const struct mu_state *state, uint32_t node_id,
                                const char *resource, struct mu_state_history *ret_failure);

#endif /* MU_REPLICA_GUEST_RECORD_H */
