/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_FENCE_H
#define MU_REPLICA_FENCE_H

/* Fence: who shoots whom, with what, and when again?
 *
 * A fencing is a list of steps that is a function of the configuration: for
 * each level of the target's topology its devices in turn, or without topology
 * each usable device as a level of its own. A step is tried a few times, on
 * changing executors; a failed step leads to the next level; after the last
 * level all begins again after a pause. All progress is replicated, so any
 * member can go on when an executor or the coordinator dies.
 *
 * With self-fencing, the expiry of the target's lease is a step too; see
 * fence_lease.h.
 *
 * Invariant: a fencing ends only by proof: an agent's success, an expired lease,
 * the target's new boot identity, or a person's word. */

#include "replica/apply.h"

/* The meta attribute of a fence action that carries the cause. */
#define MU_FENCE_CAUSE "cause"
/* The meta attribute with the instance whose failure is that cause. */
#define MU_FENCE_CAUSE_RESOURCE "cause-resource"
/* The meta attribute with the name of the client that requests the fencing. */
#define MU_FENCE_CLIENT "client"

/* Starts to fence node 'target_id' and returns the operation's id; joins a
 * fencing that is pending already. 'action_index' of the plan waits for it. */
uint64_t mu_fence_begin(struct mu_apply *apply, uint32_t target_id,
                        const struct mu_state_action *action,
                        uint32_t action_index);

/* Applies the result of an attempt. Late or unknown ones are ignored. */
void mu_fence_result(struct mu_apply *apply, const struct mu_body_result *body);

/* Tells whether 'body' is the verdict of a guard, and applies such a one. */
bool mu_fence_is_lease_result(const struct mu_state *state, const struct mu_body_result *body);
void mu_fence_lease_result(struct mu_apply *apply, const struct mu_body_result *body);

/* Ends the pending fencing of 'target_id', if any: it is known to be down
 * ('how' says why), or not needed any more. */
void mu_fence_end(struct mu_apply *apply, uint32_t target_id, bool is_down,
                  const char *how);

/* Ends the pending fencing of a node that has rebooted. An "off" is recorded as cancelled. */
void mu_fence_end_by_boot(struct mu_apply *apply, struct mu_state_node *target);

/* Returns whether the device's agent has not begun, because the fence delay is still running. */
bool mu_fence_is_in_delay(const struct mu_state *state, const struct mu_state_fence *fence,
                          struct mu_arena *arena);

/* Tells whether the target of the pending 'fence' may rejoin without a reboot, which cancels
 * the fencing: no device has a command that could still reach the node. */
bool mu_fence_is_cancellable(const struct mu_state *state, const struct mu_state_fence *fence,
                             struct mu_arena *arena);

/* A node that was being let in is lost, or begins anew: what is in flight was for
 * the life that is over. */
void mu_fence_end_unfencing(struct mu_apply *apply, uint32_t target_id);

/* Returns whether an enabled device cuts nodes off from the storage, and so leaves them running. */
bool mu_fence_has_unfencing_device(const struct mu_state *state);

/* Tells whether any fencing has not ended yet. */
bool mu_fence_any_pending(const struct mu_state *state);

/* Returns for how long a device may still do to 'target_id' what it was told by an
 * attempt that was called off; 0: not any more. The node is given no work meanwhile. */
int64_t mu_fence_late_ms(const struct mu_state *state, uint32_t target_id);

/* Restarts the timeout of an attempt that its executor, the sender, has deferred. */
void mu_fence_extend(struct mu_apply *apply, uint64_t op_id);

/* Takes attempts away from executors that are gone. */
void mu_fence_reassign(struct mu_apply *apply);

/* Something has happened in the cluster: what was given up after
 * fencing-max-attempts is tried again soon. */
void mu_fence_hasten(const struct mu_state *state,
                     struct mu_state_fence *fence);

/* A fence device was corrected: every fencing that pauses is tried again at once. */
void mu_fence_retry(struct mu_state *state);

/* Starts tries that are due, gives up those that are overdue. */
void mu_fence_tick(struct mu_apply *apply);

/* Returns the earliest cluster time at which mu_fence_tick() has work, or
 * INT64_MAX. */
int64_t mu_fence_deadline(const struct mu_state *state);

/* Returns how many nodes a device, an index of a primitive, may switch at once. */
uint32_t mu_fence_limit(const struct mu_state *state, uint32_t device);

/* Returns how long a fencing may still occupy 'device' on a node: other operations
 * on it wait there. */
int64_t mu_fence_busy_ms(const struct mu_state *state, uint32_t node_id,
                         const char *device);

/* A fence device is to be stopped on a node: cancels the agents that still run there although
 * a lease has ended their fencing. */
void mu_fence_free_devices(struct mu_apply *apply, uint32_t node_id);

/* One device by which a node would be ended. */
struct mu_fence_way {
    uint32_t device;      /* Index of the stonith primitive. */
    uint32_t level;       /* All devices of a level are needed, and one level. */
    const char *port;     /* What the device calls the node. */
    uint32_t executor_id; /* Who would run the agent first; 0: nobody may. */
    bool is_started;      /* It has answered where it was asked last. For the lease
                             step: the target reports that it is armed. */
    bool is_lease;        /* The lease step: 'device' is a lease device, or
                             MU_CONFIG_NONE, and no agent is to be asked. */
};

/* Returns how many ways there are to end 'target_id' now, in the order in which
 * they would be tried, on 'arena'. */
uint32_t mu_fence_ways(const struct mu_state *state, uint32_t target_id,
                       struct mu_arena *arena,
                       const struct mu_fence_way **ret_ways);

/* What the executor of a fencing is to run now. */
struct mu_fence_attempt {
    uint32_t device;       /* Index of the stonith primitive. */
    const char *action;    /* reboot, off, on. */
    const char *port;      /* What the device calls the target. */
    int64_t timeout_ms;
    int64_t delay_ms;
    int64_t answer_ms;     /* How long the executor may take: an agent that
                              cannot reboot gets the time of an "off". */
    bool opens_level;      /* The first device of its level. */
    bool is_return;        /* "on" after all devices were off. */
    bool is_lease;         /* The lease step (fence_lease.h): no agent is run, and
                              'device' can be MU_CONFIG_NONE. */
    bool is_sbd;           /* The lease step of an SBD device: an executor on which
                              sbd runs is to run the agent all the same. */
};

/* Returns whether the proof of a lease has ended the fencing while a device's attempt goes on. */
bool mu_fence_is_overtaken(const struct mu_state_fence *fence);

/* Describes the current attempt on 'arena'; false when the configuration has
 * no device for it any more. */
bool mu_fence_describe(const struct mu_state *state,
                       const struct mu_state_fence *fence,
                       struct mu_arena *arena,
                       struct mu_fence_attempt *ret_attempt);

#endif /* MU_REPLICA_FENCE_H */
