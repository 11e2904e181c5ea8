/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/bare.h"

#include "base/array.h"
#include "model/inactive.h"
#include "model/stateless.h"
#include "sched/bundle.h"
#include "sched/change.h"
#include "sched/check_move.h"
#include "sched/clone.h"
#include "sched/colocate.h"
#include "sched/failure.h"
#include "sched/fence.h"
#include "sched/flight.h"
#include "sched/history.h"
#include "sched/implied.h"
#include "sched/location.h"
#include "sched/location_link.h"
#include "sched/migrate.h"
#include "sched/mounted.h"
#include "sched/node_state.h"
#include "sched/notify.h"
#include "sched/order.h"
#include "sched/place.h"
#include "sched/probe.h"
#include "sched/probe_set.h"
#include "sched/propagate.h"
#include "sched/recurring.h"
#include "sched/remote.h"
#include "sched/remote_order.h"
#include "sched/remote_place.h"
#include "sched/result.h"
#include "sched/retry.h"
#include "sched/setup.h"
#include "sched/deferred_stop.h"
#include "sched/transition.h"

/* The options that hold now: sets of them may have rules with dates. */
static const struct mu_config_options *
options_now(struct mu_sched *sched)
{
    const struct mu_config_blocks *properties = &sched->config->properties;
    struct mu_config_options *options;
    bool has_rule = MU_ANY(block, properties->blocks, properties->count, block->rule);

    if (!has_rule) {
        return &sched->config->options;
    }
    options = mu_arena_new(sched->arena, struct mu_config_options, 1);
    mu_config_options_at(sched->config, sched->now_ms, options,
                         &sched->next_change);
    return options;
}

/* Groups, in clones too, hold together. */
static void
groups_colocate(struct mu_sched *sched)
{
    for (size_t i = 0; i < sched->resources.count; i++) {
        if (sched->resources.items[i]->kind == MU_RESOURCE_GROUP) {
            mu_colocate_group(sched, sched->resources.items[i]);
        }
    }
}

static void
actions_make(struct mu_sched *sched)
{
    mu_probe_run(sched);
    for (size_t i = 0; i < sched->top.count; i++) {
        mu_transition_act(sched, sched->top.items[i]);
    }
}

/* The safety check lets nothing arrive on another node then, so a move would end with its stop. */
static void
frozen_partition_pin(struct mu_sched *sched)
{
    if (!mu_place_is_pinned(sched)) {
        return;
    }
    for (size_t i = 0; i < sched->resources.count; i++) {
        struct mu_sched_resource *resource = sched->resources.items[i];

        resource->stickiness = MU_SCORE_INFINITY;
        resource->may_not_migrate |= resource->migrate_target == MU_STATE_NONE;
    }
}

struct mu_sched *
mu_bare_read(struct mu_arena *arena, const struct mu_snapshot *snapshot,
             unsigned flags, const struct mu_sched_annotator *annotator)
{
    struct mu_sched *sched = mu_arena_new(arena, struct mu_sched, 1);

    sched->arena = arena;
    sched->snapshot = snapshot;
    sched->config = snapshot->config;
    sched->status = mu_inactive_adapt(arena, snapshot->status, snapshot->config);
    sched->flags = flags;
    sched->annotator = annotator;
    sched->now_ms = snapshot->now_ms;
    sched->is_quorate = snapshot->is_quorate;
    sched->next_change = MU_INSTANT_NEVER;
    sched->options = options_now(sched);
    sched->is_maintenance = sched->options->maintenance_mode;
    sched->is_fencing_enabled = sched->options->fencing_enabled;
    sched->coordinator = snapshot->coordinator;
    sched->quorum_policy = sched->options->quorum_policy;
    if (sched->quorum_policy == MU_QUORUM_FENCE &&
        (!sched->is_fencing_enabled ||
         (!sched->is_quorate && !snapshot->had_quorum))) {
        sched->quorum_policy = MU_QUORUM_STOP; /* Nobody to be ended. */
    }
    if (!sched->is_quorate && !snapshot->had_quorum && sched->status->nodes_count == 2 &&
        mu_stateless_applies_to_all(sched->config, sched->now_ms)) {
        sched->quorum_policy = MU_QUORUM_IGNORE; /* See node/provisional.h. */
    }
    sched->cache = mu_params_cache_new(arena, snapshot);

    mu_setup_run(sched);
    mu_remote_link(sched);
    mu_bundle_build_replicas(sched);
    mu_node_state_run(sched);
    mu_failure_read_failcounts(sched);
    mu_failure_read_blocks(sched);
    mu_history_run(sched);
    mu_fence_keep_replacements(sched);
    mu_flight_read(sched);
    mu_mounted_keep_bases(sched);
    frozen_partition_pin(sched);
    mu_result_note_before(sched);
    if (!(flags & MU_SCHED_STATE) || (flags & MU_SCHED_BANS)) {
        mu_location_make(sched);
    }
    return sched;
}

void
mu_bare_place(struct mu_sched *sched, const struct mu_link_limits *limits)
{
    if (sched->flags & MU_SCHED_STATE) {
        return;
    }
    mu_colocate_make(sched);
    mu_order_make(sched);
    mu_location_apply_tickets(sched);
    mu_location_apply(sched);
    mu_remote_place_ban_prerequisites(sched);
    mu_check_move_apply(sched);
    mu_bundle_reserve_nodes(sched);
    mu_deferred_stop_mark_displaced(sched);
    mu_location_link_apply(sched, limits);
    groups_colocate(sched);
    mu_implied_add_orderings(sched);
    mu_change_check_all_resources(sched);

    mu_place_run(sched);
}

const struct mu_plan *
mu_bare_plan(struct mu_sched *sched)
{
    if (sched->flags & MU_SCHED_STATE) {
        return mu_result_make(sched);
    }
    actions_make(sched);
    if (!(sched->flags & MU_SCHED_BARE)) {
        mu_colocate_warn_of_conflicts(sched);
    }
    mu_retry_run(sched);
    mu_remote_order_add_orderings(sched);
    mu_fence_run(sched);
    mu_flight_act(sched);
    mu_migrate_order(sched);
    mu_propagate_run(sched);
    mu_probe_set_prune(sched);
    mu_recurring_keep_for_blocked(sched);
    mu_notify_run(sched);
    mu_flight_release(sched);
    mu_clone_order_instances(sched);
    return mu_result_make(sched);
}
