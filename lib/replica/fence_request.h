/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_FENCE_REQUEST_H
#define MU_REPLICA_FENCE_REQUEST_H

/* Fence request: validates a user's request to fence a node, and starts the fencing.
 *
 * The request is recorded in the node's transient attributes, so that the scheduler starts the
 * fencing later if there is no device or no quorum now. For a node that is down, the fencing
 * starts at once or is refused: it must not hit the node when it returns.
 *
 * Invariant: a request for "off" is never completed by a reboot. */

#include "replica/apply.h"

/* Returns 0 if the members can carry out 'action' (empty: fencing-action) on 'node', or else
 * -EBADMSG or -EPROTO. The sender calls it too, because an older release refuses nothing. */
MU_NODISCARD int mu_fence_request_check(const struct mu_state *state,
                                        const struct mu_state_node *node, const char *action,
                                        struct mu_errbuf *err);

/* Applies the request. Errors as above, with the state unchanged. */
MU_NODISCARD int mu_fence_request_apply(struct mu_apply *apply, struct mu_state_node *node,
                                        const struct mu_body_request *body, struct mu_errbuf *err);

/* Returns 0 if all members support unfencing on request and delays, or else -EPROTO. */
MU_NODISCARD int mu_fence_request_check_level(const struct mu_state *state, struct mu_errbuf *err);

/* Starts to unfence or power on 'node', unless it must be fenced. Each device gets one round of
 * attempts. Returns 0, -ENOENT if there is no device, or -EPROTO. */
MU_NODISCARD int mu_fence_request_unfence(struct mu_apply *apply, const struct mu_state_node *node,
                                          const struct mu_body_request *body,
                                          struct mu_errbuf *err);

/* Returns whether the agent of a requested unfencing has failed or was cancelled in the last
 * 'period_ms'. Its device could still carry out the "on", and so undo a fencing. */
bool mu_fence_request_has_late_unfencing(const struct mu_state *state, uint32_t node_id,
                                         int64_t period_ms);

/* Adds the confirmation of a named client to the history, unless it completes a fencing. */
void mu_fence_request_record_confirmation(struct mu_apply *apply, const struct mu_state_node *node,
                                          const struct mu_body_request *body);

/* Removes from the fencings what the oldest member does not support. */
void mu_fence_request_downgrade(struct mu_apply *apply);

/* Returns whether a request to power off 'node', which can be null, is pending. */
bool mu_fence_request_wants_power_off(const struct mu_state *state,
                                      const struct mu_state_node *node);

/* Returns whether 'node' has a pending fencing that is to power it off, for whatever reason. */
bool mu_fence_request_is_off_pending(const struct mu_state *state,
                                     const struct mu_state_node *node);

/* Returns whether the fencing of 'node' continues although the node returns: a user wants it off,
 * and a device is at work. After a failure it does not, so that a reboot still ends the outage. */
bool mu_fence_request_continues_after_rejoin(const struct mu_state *state,
                                             const struct mu_state_node *node,
                                             struct mu_arena *arena);

/* Returns whether 'node' was lost while joining, just after an "off": the join can be older. */
bool mu_fence_request_is_off_recent(const struct mu_state *state, const struct mu_state_node *node);

/* Handles a client's change of the attribute "terminate", with which crmsh requests a fencing.
 * A null 'value' deletes it. Returns whether the change must be applied as a request to fence,
 * because the scheduler ignores the attribute of a node that has left. */
bool mu_fence_request_set_terminate(struct mu_state *state, struct mu_state_node *node,
                                    const char *value);

/* Powers off a node that was just fenced in another way, if a device can do that. */
void mu_fence_request_power_off(struct mu_apply *apply, uint32_t node_id);

#endif /* MU_REPLICA_FENCE_REQUEST_H */
