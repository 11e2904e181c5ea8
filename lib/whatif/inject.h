/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_WHATIF_INJECT_H
#define MU_WHATIF_INJECT_H

/* Inject: applies a simulated event to a snapshot, for what-if analysis.
 *
 * Each function returns a new snapshot on 'arena' that borrows the unchanged parts; the input is
 * not modified. The scheduler (sched.h) computes the consequences, and its plan can be injected
 * too. The caller updates quorum. */

#include "sched/inject_plan.h"

/* Node 'node' went silent. Another coordinator is found. */
struct mu_snapshot *mu_inject_node_lost(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                                        uint32_t node);

/* Node 'node' joined and waits for work. */
struct mu_snapshot *mu_inject_node_joined(struct mu_arena *arena,
                                          const struct mu_snapshot *snapshot, uint32_t node);

/* Node 'node' was put into standby. */
struct mu_snapshot *mu_inject_node_standby(struct mu_arena *arena,
                                           const struct mu_snapshot *snapshot, uint32_t node);

/* The resource that histories call 'resource' was found broken on 'node', once
 * more, or 'is_for_good': it need not be tried again there. */
struct mu_snapshot *mu_inject_resource_failed(struct mu_arena *arena,
                                              const struct mu_snapshot *snapshot, uint32_t node,
                                              const char *resource, bool is_for_good);

/* The transient attribute 'name' of a node was set; a null 'value' removes
 * it. */
struct mu_snapshot *mu_inject_attribute(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                                        uint32_t node, const char *name, const char *value);

/* A user has confirmed that 'node' is down. */
struct mu_snapshot *mu_inject_node_down(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                                        uint32_t node);

/* Returns a copy of 'snapshot' in which 'nodes' have the MU_UPDATE_MARK 'mark', or none. */
const struct mu_snapshot *mu_inject_update_mark(struct mu_arena *arena,
                                                const struct mu_snapshot *snapshot,
                                                const char *const *nodes, uint32_t count,
                                                const char *mark);

/* The histories with failures (all of them if 'is_all') and the fail counts of the resource at
 * index 'resource' (MU_CONFIG_NONE: of all) were cleared on 'node'. */
struct mu_snapshot *mu_inject_cleanup(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                                      uint32_t node, uint32_t resource, bool is_all);

/* Applies 'verb' to ticket 'id': grant, revoke, standby or activate. Returns null for any other
 * value. */
struct mu_snapshot *mu_inject_ticket(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                                     const char *id, const char *verb);

/* The primitive 'id', which must be configured, was found running on 'node'. */
struct mu_snapshot *mu_inject_found_running(struct mu_arena *arena,
                                            const struct mu_snapshot *snapshot, uint32_t node,
                                            const char *id);
/* The same in the promoted role. */
struct mu_snapshot *mu_inject_found_promoted(struct mu_arena *arena,
                                             const struct mu_snapshot *snapshot, uint32_t node,
                                             const char *id);

/* An operation that failed. */
struct mu_inject_failure {
    struct mu_status_resource agent; /* Id in histories and agent. */
    uint32_t primitive;              /* In the configuration. */
    const char *op;                  /* start, stop, promote, demote. */
    bool is_fatal;                   /* With "not configured": no other node is tried. */
};

/* An operation failed on 'node', whether the resource runs there or not. */
struct mu_snapshot *mu_inject_op_failed(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                                        uint32_t node, const struct mu_inject_failure *failure);

#endif /* MU_WHATIF_INJECT_H */
