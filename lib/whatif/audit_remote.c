/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "whatif/audit_remote.h"

#include <stdlib.h>

#include "explain/annotate.h"
#include "sched/sched.h"
#include "whatif/fenceable.h"

enum {
    PAIRED_NODES_MAX = 16, /* Members included. */
    TRIED_MIN = 8,
    EFFORT_MAX = 4 << 20, /* Nodes times resources times simulated failures. */
    WEIGHT_INSTANCE = 1,
    WEIGHT_SERVICE = 1 << 10,
};

static const uint64_t weight_pinned = (uint64_t)1 << 32;
static const uint64_t weight_unfenceable = (uint64_t)1 << 60;

struct candidate {
    uint32_t node;
    uint64_t weight; /* 0: it runs nothing. */
};

const struct mu_snapshot *
mu_audit_remote_fill_node_states(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                                 const struct mu_plan *plan)
{
    struct mu_snapshot *next = mu_arena_copy(arena, snapshot, sizeof(*next));
    struct mu_status *status = mu_arena_copy(arena, snapshot->status, sizeof(*status));

    status->nodes =
        mu_arena_copy(arena, status->nodes, status->nodes_count * sizeof(*status->nodes));
    next->status = status;
    for (uint32_t i = 0; i < status->nodes_count; i++) {
        struct mu_status_node *node = &status->nodes[i];
        const struct mu_plan_node *found = &plan->nodes_before[i];

        if (node->is_remote && node->remote_state == MU_REMOTE_STATE_UNSET) {
            node->remote_state = found->is_unclean  ? MU_REMOTE_STATE_UNCLEAN
                                 : found->is_online ? MU_REMOTE_STATE_ONLINE
                                                    : MU_REMOTE_STATE_DOWN;
            node->is_reconnect_delayed = !found->is_online;
            node->is_member = found->is_online;
        }
    }
    return next;
}

bool
mu_audit_remote_is_machine(const struct mu_snapshot *snapshot, uint32_t node)
{
    const struct mu_status_node *status = &snapshot->status->nodes[node];

    return !status->is_remote ||
           (status->config_node != MU_CONFIG_NONE &&
            snapshot->config->nodes[status->config_node].connection != MU_CONFIG_NONE &&
            snapshot->config->nodes[status->config_node].container == MU_CONFIG_NONE);
}

static int
candidate_cmp(const void *a, const void *b)
{
    const struct candidate *left = a;
    const struct candidate *right = b;

    if (left->weight != right->weight) {
        return left->weight > right->weight ? -1 : 1;
    }
    return (left->node > right->node) - (left->node < right->node);
}

/* Returns, by node, how much depends on it. */
static uint64_t *
node_weights_make(struct mu_arena *arena, const struct mu_snapshot *snapshot)
{
    const struct mu_config *config = snapshot->config;
    const struct mu_plan *plan = mu_annotate_plan(arena, snapshot, MU_SCHED_AHEAD);
    uint64_t *weights = mu_arena_new(arena, uint64_t, snapshot->status->nodes_count + 1);

    for (uint32_t i = 0; i < plan->instances_count; i++) {
        const struct mu_plan_instance *one = &plan->instances[i];

        if (one->current == MU_PLAN_NONE || one->config == MU_CONFIG_NONE ||
            config->resources[one->config].kind != MU_RESOURCE_PRIMITIVE) {
            continue;
        }
        if (one->role_before != MU_ROLE_PROMOTED &&
            config->resources[mu_config_outermost(config, one->config)].kind == MU_RESOURCE_CLONE) {
            weights[one->current] += WEIGHT_INSTANCE;
        } else {
            weights[one->current] += one->choice == MU_CHOICE_ONLY ? weight_pinned : WEIGHT_SERVICE;
        }
    }
    return weights;
}

static void
node_sample_select(struct mu_arena *arena, const struct mu_fenceable *means,
                   struct candidate *candidates, struct mu_audit_remotes *remotes)
{
    const struct mu_snapshot *snapshot = means->snapshot;
    uint64_t size = (uint64_t)snapshot->status->nodes_count * snapshot->config->resources_count;
    uint64_t most = EFFORT_MAX / size > TRIED_MIN ? EFFORT_MAX / size : TRIED_MIN;
    const uint64_t *weights = node_weights_make(arena, snapshot);
    uint32_t busy = 0;

    for (uint32_t i = 0; i < remotes->online; i++) {
        struct candidate *one = &candidates[i];

        one->weight = weights[one->node];
        if (one->weight > 0 && snapshot->config->options.fencing_enabled &&
            !mu_fenceable_can_fence_node(means, one->node, arena)) {
            one->weight += weight_unfenceable;
        }
        busy += one->weight > 0 ? 1 : 0;
    }
    qsort(candidates, remotes->online, sizeof(*candidates), candidate_cmp);
    remotes->tried = busy < most ? busy : (uint32_t)most;
    remotes->skipped = busy - remotes->tried;
}

struct mu_audit_remotes
mu_audit_remote_choose_sample(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                              const struct mu_leases *leases)
{
    const struct mu_status *status = snapshot->status;
    struct candidate *candidates = mu_arena_new(arena, struct candidate, status->nodes_count + 1);
    bool *is_tried = mu_arena_new(arena, bool, status->nodes_count + 1);
    struct mu_audit_remotes remotes = {.is_tried = is_tried};
    uint32_t members = 0;

    for (uint32_t i = 0; i < status->nodes_count; i++) {
        members += status->nodes[i].is_remote ? 0 : 1;
        if (status->nodes[i].remote_state == MU_REMOTE_STATE_ONLINE &&
            mu_audit_remote_is_machine(snapshot, i)) {
            candidates[remotes.online++].node = i;
        }
    }
    remotes.tried = remotes.online;
    remotes.has_pairs = remotes.online == 0 || members + remotes.online <= PAIRED_NODES_MAX;
    if (!remotes.has_pairs) {
        node_sample_select(arena, &(struct mu_fenceable){.snapshot = snapshot, .leases = leases},
                           candidates, &remotes);
    }
    for (uint32_t i = 0; i < remotes.tried; i++) {
        is_tried[candidates[i].node] = true;
    }
    return remotes;
}
