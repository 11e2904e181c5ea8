/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/ban_expiry.h"

#include "base/array.h"
#include "model/failcount.h"
#include "model/failure_mark.h"
#include "sched/action.h"
#include "sched/change.h"
#include "sched/explain.h"
#include "sched/history.h"
#include "sched/node_state.h"
#include "sched/retry.h"
#include "sched/stale.h"
#include "sched/ties.h"

enum {
    BAN_BACKOFFS = 6, /* A ban lasts for so many times the failure-backoff. */
    BAN_MS_MIN = 60000,
};

static bool
is_settled(const struct mu_sched_resource *resource)
{
    return resource->running_on.count == 1 && resource->running_on.items[0] == resource->assigned &&
           !resource->is_failed && !resource->pending_task;
}

/* A failure-timeout is the user's own rule for how long a ban lasts. */
static bool
is_candidate(const struct mu_sched *sched, struct mu_sched_resource *resource)
{
    return resource->kind == MU_RESOURCE_PRIMITIVE && resource->config != MU_STATE_NONE &&
           is_settled(resource) && resource->failure_timeout_ms == 0 && !resource->is_connection &&
           !resource->replica && resource->launched.count == 0 && !mu_state_clone_of(resource) &&
           sched->config->resources[resource->config].agent_class != MU_AGENT_FENCE;
}

static bool
has_failure(const struct mu_status_resource *history)
{
    return MU_ANY(op, history->ops, history->ops_count,
                  op->is_failure || op->rc == MU_RC_NOT_INSTALLED);
}

static bool
may_have_ban(const struct mu_sched_node *node)
{
    return mu_node_state_is_available(node) &&
           MU_ANY(history, node->status->resources, node->status->resources_count,
                  has_failure(history));
}

/* While its health check fails, a service would try every node that becomes available. */
static bool /* NOLINTNEXTLINE(misc-no-recursion): resources nest three deep. */
is_degraded(const struct mu_sched_resource *resource, const struct mu_status_node *host)
{
    const struct mu_status_resource *history =
        resource->kind == MU_RESOURCE_PRIMITIVE ? mu_history_find(host, resource->name) : NULL;

    return history ? MU_ANY(op, history->ops, history->ops_count,
                            op->key.interval_ms > 0 && op->rc == MU_RC_DEGRADED)
                   : MU_ANY(child, resource->children, resource->children_count,
                            is_degraded(*child, host));
}

static void
ban_consider(struct mu_sched *sched, struct mu_ban_expiry *expiry,
             struct mu_sched_resource *resource, uint32_t node)
{
    const struct mu_status_op *failure = mu_retry_find_ban(sched, resource, node);
    struct mu_expired_ban ban = {resource, node, false};
    struct mu_instant due;
    int64_t ban_ms;
    bool is_probe;

    if (!failure || is_degraded(mu_state_top(resource), sched->nodes[resource->assigned].status)) {
        return;
    }
    is_probe = failure->task == MU_OP_TASK_MONITOR && failure->key.interval_ms == 0;
    ban.needs_probe = failure->rc == MU_RC_NOT_INSTALLED &&
                      sched->config->resources[resource->config].agent_class == MU_AGENT_SYSTEMD;
    if (is_probe && !ban.needs_probe) {
        return; /* If another probe by an agent failed, the working instance would be restarted. */
    }
    ban_ms = BAN_BACKOFFS * mu_failure_backoff_ms(sched->config, resource->config, sched->now_ms);
    due = mu_instant_after(
        (struct mu_instant){failure->last_change_ms},
        mu_failure_delay_ms(ban_ms > BAN_MS_MIN ? ban_ms : BAN_MS_MIN,
                            is_probe ? mu_stale_find_series(sched, resource, node).retries : 0));
    if (sched->now_ms < due.ms) {
        sched->next_change = mu_instant_min(sched->next_change, due);
    } else {
        *mu_vec_add(sched->arena, &expiry->bans) = ban;
    }
}

static bool
is_failcount_of(const struct mu_pair *attribute, const char *resource)
{
    struct mu_failcount_key key;

    return mu_failcount_parse_name(attribute->name, &key) &&
           mu_failcount_matches_op(&key, &(struct mu_op){resource, NULL, -1});
}

/* 'attributes' and 'histories' are those of 'node', and are writable. */
static void
records_remove(struct mu_status_node *node, struct mu_pair *attributes,
               struct mu_status_resource *histories, const char *resource)
{
    MU_KEEP_IF(one, attributes, node->attributes_count, !is_failcount_of(one, resource));
    MU_KEEP_IF(one, histories, node->resources_count, !mu_text_equal(one->id, resource));
}

/* The bans are sorted by node. */
static const struct mu_snapshot *
trial_make(const struct mu_sched *sched, const struct mu_ban_expiry *expiry)
{
    struct mu_arena *arena = sched->arena;
    struct mu_snapshot *trial = mu_arena_copy(arena, sched->snapshot, sizeof(*trial));
    struct mu_status *status = mu_arena_copy(arena, sched->status, sizeof(*status));
    struct mu_status_resource *histories = NULL;
    struct mu_pair *attributes = NULL;

    status->nodes =
        mu_arena_copy(arena, status->nodes, status->nodes_count * sizeof(*status->nodes));
    for (size_t i = 0; i < expiry->bans.count; i++) {
        const struct mu_expired_ban *ban = &expiry->bans.items[i];
        struct mu_status_node *node = &status->nodes[ban->node];

        if (i == 0 || ban[-1].node != ban->node) {
            attributes = mu_arena_copy(arena, node->attributes,
                                       node->attributes_count * sizeof(*attributes));
            histories =
                mu_arena_copy(arena, node->resources, node->resources_count * sizeof(*histories));
            node->attributes = attributes;
            node->resources = histories;
        }
        records_remove(node, attributes, histories, ban->resource->name);
    }
    trial->status = status;
    return trial;
}

struct mu_ban_expiry
mu_ban_expiry_find(struct mu_sched *sched)
{
    struct mu_ban_expiry expiry = {0};

    for (uint32_t node = 0; sched->is_quorate && node < sched->nodes_count; node++) {
        if (!may_have_ban(&sched->nodes[node])) {
            continue;
        }
        for (size_t i = 0; i < sched->resources.count; i++) {
            struct mu_sched_resource *one = sched->resources.items[i];

            if (one->assigned != node && is_candidate(sched, one)) {
                ban_consider(sched, &expiry, one, node);
            }
        }
    }
    expiry.trial = expiry.bans.count > 0 ? trial_make(sched, &expiry) : NULL;
    return expiry;
}

void
mu_ban_expiry_apply(struct mu_sched *sched, const struct mu_ban_expiry *expiry,
                    const struct mu_sched *trial)
{
    const uint32_t *ties = mu_ties_find(sched->arena, sched->config);
    bool *would_move = mu_arena_new(sched->arena, bool, sched->config->resources_count);

    /* Only the histories of clones and of removed resources add instances, so the indexes agree. */
    for (size_t i = 0; i < sched->resources.count && i < trial->resources.count; i++) {
        const struct mu_sched_resource *one = sched->resources.items[i];
        const struct mu_sched_resource *other = trial->resources.items[i];

        if (one->kind == MU_RESOURCE_PRIMITIVE && one->config != MU_STATE_NONE &&
            (one->assigned != other->assigned || one->next_role != other->next_role)) {
            would_move[ties[one->config]] = true;
        }
    }
    for (size_t i = 0; i < expiry->bans.count; i++) {
        const struct mu_expired_ban *ban = &expiry->bans.items[i];

        if (would_move[ties[ban->resource->config]]) {
            continue;
        }
        if (ban->needs_probe) {
            mu_explain_set_cause(
                sched, mu_action_get(sched, ban->resource, mu_key(MU_VERB_DELETE), ban->node, true),
                "its unit might be available by now (failure-backoff)");
        }
        mu_explain_set_cause(sched,
                             mu_change_schedule_failcount_clear(sched, ban->resource, ban->node),
                             "its ban has expired (failure-backoff)");
    }
}
