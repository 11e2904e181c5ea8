/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Live moves that were cut short. A resource arrives on the target while the
 * source works: what the target says of it counts only once the source has
 * ended. */

#include <string.h>

#include "base/array.h"
#include "model/discovery.h"
#include "replica/apply.h"
#include "replica/earlier.h"
#include "replica/evidence.h"
#include "replica/feature.h"
#include "replica/former_agent.h"
#include "replica/removed.h"
#include "replica/safety.h"

static void
move_add(struct mu_state *state, uint32_t node_id, uint32_t target_id,
         const char *resource)
{
    struct mu_state_move *moves = mu_arena_new(
        state->arena, struct mu_state_move, state->moves_count + 1);

    for (uint32_t i = 0; i < state->moves_count; i++) {
        moves[i] = state->moves[i];
    }
    moves[state->moves_count++] = (struct mu_state_move){
        node_id, target_id, mu_state_text(state, resource)};
    state->moves = moves;
}

void
mu_apply_move_lost(struct mu_state *state,
                   const struct mu_pending_op *flight)
{
    const struct mu_state_node *target =
        mu_state_find_node_by_name(state, flight->migrate_target);

    if (target) {
        move_add(state, flight->node_id, target->id, flight->op.resource);
    }
}

static void
unknown_move_add(struct mu_state *state, const struct mu_state_node *node, const char *resource)
{
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        const struct mu_state_node *other = &state->nodes[i];

        if (other != node && other->state != MU_NODE_STATE_DOWN &&
            mu_safety_hold(state, other, resource) != MU_HOLD_YES) {
            move_add(state, node->id, other->id, resource);
        }
    }
}

static const struct mu_pending_op *
flight_find(const struct mu_state *state, uint32_t node_id,
            const char *resource)
{
    return MU_FIND(op, state->pending_ops, state->pending_ops_count,
                   op->node_id == node_id && strcmp(op->op.resource, resource) == 0);
}

static bool
is_removed(const struct mu_state *state, const char *resource)
{
    return mu_state_find_primitive(state->config, resource) == MU_CONFIG_NONE;
}

/* Returns a record that names the agent of 'resource': the target's, or, once that is
 * gone with its stop, any. Null when there is none. */
static const struct mu_state_history *
record_find(const struct mu_state *state, uint32_t target_id, const char *resource)
{
    const struct mu_state_history *row = mu_evidence_find_last_op(state, target_id, resource);

    for (uint32_t i = 0; !row && i < state->nodes_count; i++) {
        row = mu_evidence_find_last_op(state, state->nodes[i].id, resource);
    }
    return row;
}

/* Forgets what is known of the target, and tells whether there was anything to
 * forget. An operation that is in flight there will tell by itself. */
static bool
target_forget(struct mu_state *state, uint32_t target_id, const char *resource)
{
    const struct mu_state_filter filter = {.node_id = target_id,
                                           .resource = resource};
    const struct mu_state_node *target = mu_state_find_node(state, target_id);
    const struct mu_pending_op *there =
        flight_find(state, target_id, resource);
    const struct mu_state_history *row = record_find(state, target_id, resource);
    const struct mu_state_history like =
        row ? *row : (struct mu_state_history){0};
    bool is_any;

    if (there && there->task != MU_TASK_MONITOR) {
        return false;
    }
    is_any = mu_state_forget(state, &filter) > 0;
    if (target && target->state != MU_NODE_STATE_DOWN) {
        mu_former_agent_on_arrival(state, target, resource);
    }
    if (is_any && target && target->is_remote) {
        mu_state_get_node(state, target_id)->remote.is_unprobed = true;
    }
    /* Nobody probes what has left the configuration: it must be stopped there. */
    if (row && target && is_removed(state, resource) &&
        (is_any || target->state != MU_NODE_STATE_DOWN)) {
        mu_removed_presume_active(state, target, &like);
    }
    return is_any;
}

void
mu_apply_move_not_begun(struct mu_state *state, const struct mu_pending_op *flight)
{
    const struct mu_state_node *node = mu_state_find_node(state, flight->node_id);

    if (flight->task == MU_TASK_MIGRATE_FROM && mu_state_level(state) >= MU_FEATURE_LOST_ARRIVAL &&
        !mu_evidence_is_migration_target(state, node, flight->op.resource, NULL)) {
        (void)target_forget(state, flight->node_id, flight->op.resource);
    }
}

void
mu_apply_moves_end(struct mu_apply *apply, const struct mu_state_node *node,
                   const char *resource)
{
    struct mu_state *state = apply->state;
    uint32_t kept = 0;
    bool is_any;

    for (uint32_t i = 0; i < state->moves_count; i++) {
        struct mu_state_move move = state->moves[i];
        const struct mu_pending_op *there =
            flight_find(state, move.target_id, move.resource);

        if (move.node_id != node->id ||
            (resource && strcmp(move.resource, resource) != 0)) {
            state->moves[kept++] = move;
        } else if (there && (there->task == MU_TASK_MONITOR || is_removed(state, move.resource))) {
            /* It may have looked, or stopped it, too early: that does not count. */
            move.node_id = move.target_id;
            state->moves[kept++] = move;
        } else {
            (void)target_forget(state, move.target_id, move.resource);
        }
    }
    is_any = kept < state->moves_count;
    state->moves_count = kept;
    if (is_any) {
        mu_apply_touch(apply);
    }
}

static bool
allows_probe(const struct mu_state *state, const struct mu_state_node *node, uint32_t primitive)
{
    return state->config->options.enable_startup_probes &&
           mu_safety_may_probe(state, state->config, primitive, node) &&
           !mu_discovery_is_disabled(state->config, primitive, node->name);
}

/* A start has waited for all probes, and the state has recorded every migration since. */
static bool
was_started(const struct mu_state *state, const char *resource)
{
    return MU_ANY(duration, state->durations, state->durations_count,
                  duration->task == MU_TASK_START && strcmp(duration->name, resource) == 0);
}

/* Returns whether 'primitive' might be migrating, and 'node' still owes the result of its probe. */
static bool
is_unreported(const struct mu_state *state, const struct mu_state_node *node, uint32_t primitive,
              struct mu_earlier_meta *allow_migrate)
{
    const struct mu_config *config = state->config;

    return config->resources[primitive].kind == MU_RESOURCE_PRIMITIVE &&
           !mu_evidence_find_last_op(state, node->id, config->resources[primitive].id) &&
           mu_earlier_was_meta_true(state, allow_migrate, config->resources[primitive].id) &&
           !was_started(state, config->resources[primitive].id) &&
           allows_probe(state, node, primitive);
}

static bool
is_active_on(const struct mu_state *state, uint32_t node_id, const char *resource)
{
    const struct mu_state_history *row = mu_evidence_find_last_op(state, node_id, resource);

    return row && mu_evidence_get_activity(state, row) == MU_HOLD_YES &&
           !mu_evidence_is_failure(row);
}

static bool
is_known_active(const struct mu_state *state, const char *resource)
{
    return MU_ANY(node, state->nodes, state->nodes_count, is_active_on(state, node->id, resource));
}

/* A move from a node to itself stands for a probe that must be repeated there. */
static bool
is_probe_due(const struct mu_state_move *move, uint32_t node_id)
{
    return move->node_id == node_id && move->target_id == node_id;
}

static bool
is_probe_void(const struct mu_state *state, uint32_t node_id, const char *resource)
{
    return MU_ANY(move, state->moves, state->moves_count,
                  is_probe_due(move, node_id) && strcmp(move->resource, resource) == 0);
}

/* A voided probe counts after all if it has found the resource, or if none could replace it. */
static bool
must_keep_result(const struct mu_state *state, const struct mu_state_node *node,
                 const char *resource)
{
    const uint32_t primitive = mu_state_find_primitive(state->config, resource);

    return primitive != MU_CONFIG_NONE &&
           (is_active_on(state, node->id, resource) || !allows_probe(state, node, primitive));
}

/* Voids the probes that have not found 'primitive' beside 'source', or are still running. Returns
 * whether there was a result among them. A remote node without a connection keeps its result until
 * it returns, because an unprobed node would block the start of every resource. A ban from that
 * node changes nothing, because it can be newer than the migration. */
static bool
early_probes_void(struct mu_state *state, const struct mu_state_node *source, uint32_t primitive)
{
    const char *resource = state->config->resources[primitive].id;
    bool is_any = false;

    for (uint32_t i = 0; i < state->nodes_count; i++) {
        const uint32_t id = state->nodes[i].id;
        const struct mu_pending_op *there = flight_find(state, id, resource);
        const struct mu_state_history *row = mu_evidence_find_last_op(state, id, resource);

        if (id == source->id || state->nodes[i].state == MU_NODE_STATE_DOWN ||
            !allows_probe(state, &state->nodes[i], primitive) ||
            is_probe_void(state, id, resource)) {
            continue;
        }
        if (there && there->task == MU_TASK_MONITOR && there->op.interval_ms == 0) {
            move_add(state, id, id, resource);
        } else if (!row || strcmp(row->op.name, "monitor") != 0 ||
                   mu_evidence_get_activity(state, row) != MU_HOLD_NO) {
            continue;
        } else if (state->nodes[i].is_remote && state->nodes[i].executor_id == 0) {
            move_add(state, id, id, resource);
            is_any = true;
        } else {
            is_any |= target_forget(state, id, resource);
        }
    }
    return is_any;
}

/* After a restart of all daemons, only the result of the source's probe reveals a migration, which
 * can have begun under an earlier configuration. Returns whether a result was voided. */
static bool
unreported_probes_void(struct mu_apply *apply, const struct mu_state_node *source)
{
    struct mu_state *state = apply->state;
    struct mu_arena arena;
    struct mu_earlier_meta allow_migrate = {.arena = &arena, .name = "allow-migrate"};
    bool is_any = false;

    mu_arena_init(&arena, apply->scratch->size_max);
    for (uint32_t i = 0; i < state->config->resources_count; i++) {
        if (is_unreported(state, source, i, &allow_migrate) &&
            !is_known_active(state, state->config->resources[i].id)) {
            is_any |= early_probes_void(state, source, i);
        }
    }
    mu_arena_done(&arena);
    return is_any;
}

void
mu_apply_unreported_moves_end(struct mu_apply *apply, const struct mu_state_node *node)
{
    struct mu_state *state = apply->state;
    const uint32_t moves_count = state->moves_count;
    const bool may_be_source =
        node->state != MU_NODE_STATE_DOWN &&
        (!node->is_remote || (node->state != MU_NODE_STATE_UNKNOWN && node->remote.is_unprobed));
    bool is_any;

    if (mu_state_level(state) < MU_FEATURE_UNREPORTED_SOURCE || !state->config) {
        return;
    }
    /* A node that has ended runs nothing, and must not count as unprobed. */
    MU_KEEP_IF(move, state->moves, state->moves_count, !is_probe_due(move, node->id));
    is_any = state->moves_count < moves_count;
    is_any |= may_be_source && unreported_probes_void(apply, node);
    if (is_any) {
        mu_apply_touch(apply);
    }
}

void
mu_apply_repeat_void_probes(struct mu_apply *apply, const struct mu_state_node *node)
{
    struct mu_state *state = apply->state;
    const uint32_t count = state->moves_count;
    const struct mu_state_move *moves =
        mu_arena_copy(apply->scratch, state->moves, count * sizeof(*moves));

    for (uint32_t i = 0; mu_state_level(state) >= MU_FEATURE_UNREPORTED_SOURCE && i < count; i++) {
        if (is_probe_due(&moves[i], node->id) && !flight_find(state, node->id, moves[i].resource)) {
            mu_apply_moves_end(apply, node, moves[i].resource);
        }
    }
}

/* A remote node keeps running its agent if the cluster fails the operation without that node. */
static bool
may_outlast_result(const struct mu_state *state, const struct mu_state_node *node,
                   const struct mu_body_result *body)
{
    return node->is_remote && mu_state_level(state) >= MU_FEATURE_ABANDONED_MIGRATION &&
           ((body->result.end == MU_OP_END_ERROR && body->has_moved) ||
            body->reason_code == MU_FAILURE_NO_RESULT);
}

bool
mu_apply_move_on_result(struct mu_apply *apply, const struct mu_state_node *node,
                        const struct mu_pending_op *ended, const struct mu_body_result *body)
{
    const bool may_still_run =
        ended->task == MU_TASK_MIGRATE_TO && may_outlast_result(apply->state, node, body);
    bool is_void = ended->task == MU_TASK_MONITOR && ended->op.interval_ms == 0 &&
                   mu_state_level(apply->state) >= MU_FEATURE_UNREPORTED_SOURCE &&
                   is_probe_void(apply->state, node->id, ended->op.resource);

    if (is_void && must_keep_result(apply->state, node, ended->op.resource)) {
        MU_KEEP_IF(move, apply->state->moves, apply->state->moves_count,
                   !is_probe_due(move, node->id) ||
                       strcmp(move->resource, ended->op.resource) != 0);
        mu_apply_touch(apply);
        is_void = false;
    }
    if (body->has_moved && !may_still_run) {
        unknown_move_add(apply->state, node, ended->op.resource);
    }
    if (ended->op.interval_ms == 0) {
        mu_apply_moves_end(apply, node, ended->op.resource);
    }
    if (may_still_run) {
        mu_apply_move_lost(apply->state, ended);
    }
    return is_void;
}

bool
mu_apply_moves_doubt(struct mu_state *state, const struct mu_state_node *node,
                     const char *resource)
{
    const struct mu_state_node_history *history = mu_state_node_history(state, node->id);
    bool is_any = false;
    uint32_t i = resource ? mu_state_find_first_row(history, resource) : 0;

    while (i < history->count && (!resource || strcmp(history->rows[i].op.resource, resource) == 0)) {
        const struct mu_state_history row = history->rows[i++];
        struct mu_state_history key = {.op.resource = row.op.resource,
                                       .slot = MU_SLOT_LAST};
        const struct mu_state_history *there;
        const struct mu_state_node *target;

        if (row.slot != MU_SLOT_LAST || row.status == MU_OP_STATUS_PENDING ||
            strcmp(row.op.name, "migrate_to") != 0) {
            continue;
        }
        target = mu_state_find_node_by_name(state, row.migrate_target);
        if (!target || target == node) {
            continue;
        }
        key.node_id = target->id;
        there = mu_state_find_history(state, &key);
        if (there && there->call_id < row.call_id &&
            target_forget(state, target->id, row.op.resource)) {
            is_any = true;
        }
    }
    return is_any;
}
