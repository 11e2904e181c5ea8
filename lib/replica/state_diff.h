/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_STATE_DIFF_H
#define MU_REPLICA_STATE_DIFF_H

/* State diff: derives what has happened in the cluster since an observer's baseline.
 *
 * The event history and the alerts render these changes. Each has a baseline of its own, because
 * they run at different times, and that of the alerts outlives the daemon.
 *
 * Invariant: a change is reported once for each baseline. */

#include "base/vec.h"
#include "replica/state.h"
#include "wire/archive.h"

struct mu_baseline_attributes {
    struct mu_pair *items; /* Sorted by name. */
    uint32_t count;
    bool is_known;
};

/* With all zeros, everything in the state is new. */
struct mu_state_baseline {
    uint64_t view;
    uint64_t config_index;
    uint64_t plan_number;
    bool is_forced;
    int32_t next_call_id;
    struct mu_baseline_attributes attributes; /* Of the scope's executor. */
    struct mu_baseline_node *nodes;           /* Sorted by id. */
    uint32_t nodes_count;
    uint32_t nodes_capacity;
    struct mu_baseline_fence *fences;
    uint32_t fences_count;
    uint32_t fences_capacity;
};

/* Spares an observer the cost of changes that it would ignore. */
struct mu_diff_scope {
    /* Selects the results and attributes of one member; 0: all results, and no attributes. */
    uint32_t executor_id;
    bool has_remote_results;    /* Adds the results of that member's remote nodes. */
    bool has_remote_attributes; /* Adds the attributes of that member's remote nodes. */
    bool has_leases;
};

enum mu_node_change_kind {
    MU_NODE_CHANGE_RESET, /* It reports that its guard ended its previous boot. */
    MU_NODE_CHANGE_LEASE,
    MU_NODE_CHANGE_STATE,
    MU_NODE_CHANGE_JOINED,
    MU_NODE_CHANGE_LEFT, /* A restart of its daemon does not count. */
};

struct mu_node_change {
    enum mu_node_change_kind kind;
    const struct mu_state_node *node;
};

enum mu_fence_change_kind {
    MU_FENCE_CHANGE_REQUESTED,
    MU_FENCE_CHANGE_PROGRESS, /* Its state or its attempt has changed. */
    MU_FENCE_CHANGE_FAILED,   /* A round over all devices has failed. */
    MU_FENCE_CHANGE_DONE,
};

struct mu_fence_change {
    enum mu_fence_change_kind kind;
    const struct mu_state_fence *fence;
};

enum mu_result_change_kind {
    MU_RESULT_CHANGE_RECORDED,
    MU_RESULT_CHANGE_FAILURE,      /* The row of the failure slot. */
    MU_RESULT_CHANGE_FAILURE_COPY, /* The same failure in the slot of its operation. */
    /* A success that has left the history already, such as the stop of a quick restart, or the
     * last stop of a deleted resource. */
    MU_RESULT_CHANGE_REPLACED,
};

struct mu_result_change {
    enum mu_result_change_kind kind;
    const struct mu_state_history *row;
};

struct mu_attribute_change {
    const struct mu_state_node *node;
    struct mu_pair attribute; /* The value of a deleted attribute is empty. */
};

struct mu_state_diff {
    bool is_first_view; /* The baseline had no view, so results can be old. */
    bool is_renumbered; /* The call ids have restarted, so all results are listed. */
    bool has_new_view;
    bool has_forced_start;
    bool has_new_config;
    bool has_new_plan;
    MU_VEC(struct mu_node_change) nodes;
    MU_VEC(struct mu_fence_change) fences;
    MU_VEC(struct mu_result_change) results;
    MU_VEC(struct mu_attribute_change) attributes;
};

/* Returns the changes on 'scratch'; they point into 'state'. Advances 'baseline', whose rows are on
 * 'arena'. */
struct mu_state_diff mu_state_find_changes(const struct mu_state *state,
                                           struct mu_state_baseline *baseline,
                                           struct mu_diff_scope scope, struct mu_arena *arena,
                                           struct mu_arena *scratch);

/* Writes or reads the part of a baseline that determines results, the executor's attributes, and
 * the changes JOINED, LEFT, FAILED and DONE. Other changes are reported again after reading. */
void mu_state_visit_baseline(struct mu_archive *archive, struct mu_state_baseline *baseline);

#endif /* MU_REPLICA_STATE_DIFF_H */
