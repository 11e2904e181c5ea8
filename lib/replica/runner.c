/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "replica/runner.h"

#include <string.h>

#include "base/array.h"
#include "base/panic.h"
#include "model/failcount.h"
#include "replica/apply_link.h"
#include "replica/doubt.h"
#include "replica/drained_role.h"
#include "replica/early_connection.h"
#include "replica/evidence.h"
#include "replica/failure_record.h"
#include "replica/feature.h"
#include "replica/fence.h"
#include "replica/former_agent.h"
#include "replica/grace.h"
#include "replica/hidden.h"
#include "replica/old_reason.h"
#include "replica/removed.h"
#include "replica/safety.h"

/* Stands in for cluster-delay while there is no configuration. */
static const int64_t RESULT_SLACK_MS = 30000;

/* How long an operation counts for the limits of parallel work. */
static const int64_t FRESH_MS = 3000;

/* How long a run of a monitor may hold up what comes next. */
static const int64_t YIELD_MS = 10000;

/* How long a start on a remote node waits for a member's disk. */
static const int64_t KEPT_MS = 5000;

/* The probes of sets that run at once, on all nodes together. More would only delay other messages. */
enum { SET_PROBES_MAX = 1024 };

enum limit {
    LIMIT_NONE, /* It may go. */
    LIMIT_BUSY, /* Another operation of its resource is in flight, or its node is awaited. */
    LIMIT_FULL, /* So much is in flight that nothing of its queue may go. */
};

static void
action_copy(struct mu_state *state, const struct mu_state_action *from,
            struct mu_state_action *to)
{
    *to = *from;
    to->op.name = mu_state_text(state, from->op.name);
    to->op.resource = mu_state_text(state, from->op.resource);
    to->instance = mu_state_text(state, from->instance);
    to->agent.class_name = mu_state_text(state, from->agent.class_name);
    to->agent.provider = mu_state_text(state, from->agent.provider);
    to->agent.type = mu_state_text(state, from->agent.type);
    to->run = MU_RUN_WAITING;
    to->nodes = from->nodes ? mu_arena_copy(state->arena, from->nodes, sizeof(*from->nodes)) : NULL;
    to->meta = mu_arena_new(state->arena, struct mu_pair, from->meta_count + 1);
    for (uint32_t i = 0; i < from->meta_count; i++) {
        to->meta[i].name = mu_state_text(state, from->meta[i].name);
        to->meta[i].value = mu_state_text(state, from->meta[i].value);
    }
    to->after = mu_arena_new(state->arena, uint32_t, from->after_count + 1);
    for (uint32_t i = 0; i < from->after_count; i++) {
        to->after[i] = from->after[i];
    }
}

/* An action that was in flight when the plan was made: it goes on, or it has
 * succeeded meanwhile (had it failed, the plan would be out of date). */
static void
flight_adopt(struct mu_apply *apply, uint32_t index)
{
    struct mu_state *state = apply->state;
    struct mu_state_action *action = &state->actions[index];
    struct mu_pending_op *flight = mu_state_get_pending_op(state, action->op_id);
    struct mu_state_fence *fence = mu_state_get_fence(state, action->op_id);

    if (flight) {
        flight->action = index;
        flight->lock_ms = action->lock_ms;
        action->run = MU_RUN_RUNNING;
    } else if (fence && (fence->state == MU_FENCE_RUNNING ||
                         fence->state == MU_FENCE_PAUSING)) {
        fence->action_index = index;
        action->run = MU_RUN_RUNNING;
        mu_fence_hasten(state, fence);
    } else {
        action->run = MU_RUN_DONE;
    }
}

/* What is under way, as far as the limits count it. */
struct load {
    uint32_t on_node;
    bool is_busy; /* With the resource of the action itself. */
};

/* An agent's result travels and is applied within this time after the agent's
 * own deadline, or its node is taken to have lost the operation. */
static int64_t
slack_ms(const struct mu_state *state)
{
    return state->config ? state->config->options.cluster_delay_ms : RESULT_SLACK_MS;
}

/* Returns the cluster time at which an operation was released. */
static int64_t
released_ms(const struct mu_state *state, const struct mu_pending_op *flight)
{
    return flight->deadline_ms - flight->timeout_ms - slack_ms(state);
}

/* The first run of a monitor is an operation of the plan. It may be setting the
 * scores by which the next instance is promoted, so it gets a moment to end; then
 * it yields as all later ones do. A plan that stops what is still being told of
 * something has given up hope of an answer. */
static bool
gives_way(const struct mu_state *state, const struct mu_pending_op *flight,
          const struct mu_state_action *action)
{
    bool is_yielding =
        flight->task == MU_TASK_MONITOR
            ? flight->op.interval_ms > 0 && action->task != MU_TASK_MONITOR &&
                  released_ms(state, flight) + YIELD_MS <= state->time_ms
            : flight->task == MU_TASK_NOTIFY &&
                  (action->task == MU_TASK_STOP ||
                   action->task == MU_TASK_DEMOTE);

    return is_yielding && flight->node_id == action->node_id &&
           strcmp(flight->op.resource, action->op.resource) == 0 &&
           !(action->task == MU_TASK_NOTIFY &&
             mu_runner_spares_monitor(state, action->node_id, action->op.resource));
}

/* Tells whether a pending operation is on a remote node without a link. */
static bool
is_suspended(const struct mu_state *state, uint32_t index)
{
    const struct mu_pending_op *flight = &state->pending_ops[index];

    return flight->sequence != 0 && !mu_state_find_executor(state, flight->node_id);
}

static bool
is_batch_full(const struct mu_state *state)
{
    const int32_t limit = state->config ? state->config->options.batch_limit : 0;
    int32_t count = 0;

    for (uint32_t i = 0; count < limit && i < state->pending_ops_count; i++) {
        count += state->pending_ops[i].remote_id == 0 && !is_suspended(state, i);
    }
    return limit > 0 && count >= limit;
}

/* A limit that somebody has set counts an operation for as long as it runs. The
 * one that holds by itself only keeps bursts off the processors: what has been
 * under way for a while waits for something else, and must not make the
 * recovery of others wait with it. Nor must probes. */
static struct load
load_measure(const struct mu_state *state, const struct mu_state_action *action,
             const struct mu_config_options *options)
{
    const struct mu_state_node *node = mu_state_find_node(state, action->node_id);
    const struct mu_pending_op *flight = NULL;
    const bool counts_probes =
        mu_state_is_probe(action) || mu_state_level(state) < MU_FEATURE_PROBE_SETS;
    struct load load = {0};

    while (node && (flight = mu_state_next_pending_op(state, node, flight))) {
        bool is_fresh = released_ms(state, flight) + FRESH_MS > state->time_ms &&
                        (counts_probes || flight->task != MU_TASK_MONITOR || flight->op.interval_ms > 0);

        load.on_node += flight->remote_id == 0 && (is_fresh || options->node_action_limit > 0);
        load.is_busy |= strcmp(flight->op.resource, action->op.resource) == 0 &&
                        !gives_way(state, flight, action);
    }
    return load;
}

/* Tells whether the node 'name' moves as many resources alive as it may. A move
 * is two operations, one at each end; it goes on between them. */
static bool
has_moves(const struct mu_state *state, const char *name, int32_t limit)
{
    int32_t count = 0;

    for (uint32_t i = 0; i < state->pending_ops_count; i++) {
        const struct mu_pending_op *flight = &state->pending_ops[i];

        count += flight->remote_id == 0 &&
                 (flight->task == MU_TASK_MIGRATE_TO || flight->task == MU_TASK_MIGRATE_FROM) &&
                 (strcmp(flight->migrate_source, name) == 0 ||
                  strcmp(flight->migrate_target, name) == 0);
    }
    for (uint32_t i = 0; i < state->actions_count; i++) {
        const struct mu_state_action *action = &state->actions[i];

        count += action->task == MU_TASK_MIGRATE_FROM &&
                 action->run == MU_RUN_WAITING && state->blockers[i] == 0 &&
                 (strcmp(mu_state_get_meta(action, "migrate_source"), name) == 0 ||
                  strcmp(mu_state_get_meta(action, "migrate_target"), name) == 0);
    }
    return count >= limit;
}

/* A cold start takes a remote node for empty if the disk says that it was down. So it gets
 * work only when no disk says so any more; see node/storage.c. */
static bool
awaits_disks(const struct mu_state *state, const struct mu_state_node *node)
{
    if (node->executor_id == 0 || state->time_ms - node->remote.failed_ms >= KEPT_MS ||
        !mu_apply_may_complete(state)) {
        return false;
    }
    return MU_ANY(member, state->members, state->members_count,
                  member->kept_serial < node->remote.kept_serial);
}

/* Tells whether 'action' on 'node' would bring a resource to a node that awaits disks. */
static bool
brings_early(const struct mu_state *state, const struct mu_state_action *action,
             const struct mu_state_node *node)
{
    if (action->task == MU_TASK_MIGRATE_TO && state->remotes_count > 0) {
        node = mu_state_find_node_by_name(state, mu_state_get_meta(action, "migrate_target"));
    } else if (action->task != MU_TASK_START) {
        return false;
    }
    return node && awaits_disks(state, node);
}

/* No limit of parallel work concerns a connection, but an attempt that failed is not
 * repeated at once. */
static enum limit
connection_limit(const struct mu_state *state, const struct mu_state_action *action)
{
    static const struct mu_config_options none = {0};
    const struct mu_state_node *node = mu_remotes_find_by_connection(state, action->op.resource);

    return load_measure(state, action, &none).is_busy ||
                   (node && node->remote.retry_ms != 0 &&
                    (action->task == MU_TASK_START || action->task == MU_TASK_MIGRATE_TO))
               ? LIMIT_BUSY
               : LIMIT_NONE;
}

/* What holds an action back: too much at once, or another operation of the
 * same resource. */
static enum limit
limit_find(const struct mu_state *state, const struct mu_state_action *action)
{
    static const struct mu_config_options none = {0};
    const struct mu_config_options *options =
        state->config ? &state->config->options : &none;
    const struct mu_state_node *node = mu_state_find_node(state, action->node_id);
    uint32_t node_limit = node && node->is_remote ? 2 * node->remote.processors : 8;
    struct load load;

    if (action->kind == MU_ACTION_FENCE &&
        (mu_grace_rejoin_ms(state, node) > 0 || mu_doubt_defers_fencing(state, node))) {
        return LIMIT_BUSY;
    }
    if (action->kind != MU_ACTION_RESOURCE || action->task == MU_TASK_CANCEL ||
        action->task == MU_TASK_DELETE) {
        return LIMIT_NONE;
    }
    if (mu_remotes_is_connection(state, &action->agent)) {
        return connection_limit(state, action);
    }
    if (brings_early(state, action, node)) {
        return LIMIT_BUSY;
    }
    for (uint32_t i = 0; i < state->members_count; i++) {
        if (state->members[i].node_id == action->node_id) {
            node_limit = 2 * state->members[i].processors;
        }
    }
    if (action->nodes && node_limit * state->remotes_count > SET_PROBES_MAX) {
        node_limit = SET_PROBES_MAX / state->remotes_count;
    }
    if (options->node_action_limit > 0) {
        node_limit = (uint32_t)options->node_action_limit;
    }
    load = load_measure(state, action, options);
    if (load.on_node >= (node_limit > 0 ? node_limit : 1) || is_batch_full(state)) {
        return LIMIT_FULL;
    }
    if (action->task == MU_TASK_MIGRATE_TO && options->migration_limit > 0 &&
        (has_moves(state, mu_state_get_meta(action, "migrate_source"),
                   options->migration_limit) ||
         has_moves(state, mu_state_get_meta(action, "migrate_target"),
                   options->migration_limit))) {
        return LIMIT_BUSY;
    }
    /* This comes last, because it visits all pending operations. */
    return load.is_busy || (action->task != MU_TASK_MONITOR && mu_hidden_is_verifying(state))
               ? LIMIT_BUSY
               : LIMIT_NONE;
}

static bool
changes_role(const struct mu_state_action *action)
{
    return action->kind == MU_ACTION_RESOURCE &&
           (action->task == MU_TASK_PROMOTE || action->task == MU_TASK_DEMOTE);
}

static bool
is_of_same(const struct mu_state_action *a, const struct mu_state_action *b)
{
    return a->kind == MU_ACTION_RESOURCE && a->node_id == b->node_id &&
           strcmp(a->op.resource, b->op.resource) == 0;
}

/* Tells whether the monitor that a cancel ends watches on until its instance changes
 * its role. Others are told of that first, and may hang over it for long; an instance
 * that dies meanwhile must not be promoted. */
static bool
is_watched_until_later(const struct mu_state *state, uint32_t cancel)
{
    for (uint32_t i = state->successors_start[cancel]; i < state->successors_start[cancel + 1];
         i++) {
        const struct mu_state_action *next =
            &state->actions[state->successors[i]];

        if (changes_role(next) && is_of_same(next, &state->actions[cancel])) {
            return true;
        }
    }
    return false;
}

static void
monitor_end(struct mu_state *state, const struct mu_state_action *cancel)
{
    const struct mu_state_filter filter = {.node_id = cancel->node_id,
                                           .resource = cancel->op.resource,
                                           .recurring_only = true,
                                           .interval_ms = cancel->op.interval_ms,
                                           .op_name = cancel->op.name};

    (void)mu_state_forget(state, &filter);
}

static void
action_done(struct mu_state *state, uint32_t index)
{
    state->done_count += state->actions[index].run != MU_RUN_DONE;
    state->actions[index].run = MU_RUN_DONE;
    for (uint32_t i = state->successors_start[index];
         i < state->successors_start[index + 1]; i++) {
        uint32_t next = state->successors[i];

        mu_assert(state->blockers[next] > 0);
        state->blockers[next]--;
        if (state->blockers[next] == 0 &&
            state->actions[next].run == MU_RUN_WAITING) {
            mu_state_queue_action(state, next);
        }
    }
}

/* Cuts short what gives way to 'action'. */
static void
way_clear(struct mu_apply *apply, const struct mu_state_action *action)
{
    struct mu_state *state = apply->state;
    const struct mu_state_node *node = mu_state_find_node(state, action->node_id);
    const struct mu_pending_op *flight = NULL;

    while (node && (flight = mu_state_next_pending_op(state, node, flight))) {
        uint32_t yielding = flight->action;

        if (!gives_way(state, flight, action)) {
            continue;
        }
        mu_apply_cut_short(apply, flight->op_id); /* Removes it. */
        flight = NULL;
        if (yielding != MU_PLAN_NONE) {
            action_done(state, yielding);
        }
    }
}

/* Only the agent that runs a resource can stop it, whatever is configured now. */
static void
flight_keep_agent(const struct mu_state *state, struct mu_pending_op *flight)
{
    const struct mu_state_history *last =
        mu_evidence_find_last_op(state, flight->node_id, flight->op.resource);

    if (last && *last->agent.type && mu_state_level(state) >= MU_FEATURE_RULES_0_3 &&
        (flight->task == MU_TASK_STOP || flight->task == MU_TASK_DEMOTE ||
         flight->task == MU_TASK_MIGRATE_TO)) {
        flight->agent = last->agent;
    }
}

static void
flight_begin(struct mu_apply *apply, struct mu_state_action *action, uint32_t index)
{
    struct mu_state *state = apply->state;
    struct mu_outcome *outcome;
    struct mu_pending_op *flight;

    action->op_id = state->next_op_id++;
    action->run = MU_RUN_RUNNING;
    flight = mu_state_add_pending_op(state, action->op_id);
    flight->node_id = action->node_id;
    flight->op = action->op;
    flight->instance = action->instance;
    flight->task = action->task;
    flight->timeout_ms = action->timeout_ms;
    flight->expected_rc = action->expected_rc;
    flight->agent = action->agent;
    flight_keep_agent(state, flight);
    flight->migrate_source =
        mu_state_text(state, mu_state_get_meta(action, "migrate_source"));
    flight->migrate_target =
        mu_state_text(state, mu_state_get_meta(action, "migrate_target"));
    if (action->task == MU_TASK_MIGRATE_TO && state->inactive_count > 0) {
        const struct mu_state_node *target = mu_state_find_node_by_name(state, flight->migrate_target);

        /* An arrival is found by the rows of its node. */
        mu_state_expand_inactive(state, target ? target->id : 0, flight->op.resource);
    }
    flight->meta = action->meta;
    flight->meta_count = action->meta_count;
    flight->deadline_ms = state->time_ms + action->start_delay_ms +
                          action->timeout_ms + slack_ms(state) +
                          mu_fence_busy_ms(state, action->node_id,
                                           action->op.resource);
    if (action->task == MU_TASK_STOP && strcmp(action->agent.class_name, "stonith") == 0) {
        mu_fence_free_devices(apply, action->node_id);
    }
    flight->released_wall_ms = state->wall_ms;
    flight->lock_ms = action->lock_ms;
    flight->action = index;
    mu_apply_link_init_pending_op(state, flight);
    mu_drained_role_on_op_launch(apply, flight);
    outcome = mu_apply_add(apply, MU_OUTCOME_LAUNCH);
    outcome->op_id = action->op_id;
    outcome->node_id = action->node_id;
}

void
mu_runner_launch_unplanned(struct mu_apply *apply, const struct mu_pending_op *like)
{
    struct mu_state *state = apply->state;
    const uint64_t op_id = state->next_op_id++;
    struct mu_pending_op *pending = mu_state_add_pending_op(state, op_id);

    *pending = *like;
    pending->op_id = op_id;
    pending->next_op_id = 0;
    pending->action = MU_PLAN_NONE;
    pending->deadline_ms = state->time_ms + pending->timeout_ms + slack_ms(state);
    pending->released_wall_ms = state->wall_ms;
    mu_apply_link_init_pending_op(state, pending);
    *mu_apply_add(apply, MU_OUTCOME_LAUNCH) =
        (struct mu_outcome){.type = MU_OUTCOME_LAUNCH, .op_id = op_id, .node_id = like->node_id};
}

/* A plan knows nothing of a failure that has expired, and takes what was removed for
 * gone. It may still run: its stop is tried again. */
static void
history_delete(struct mu_apply *apply, const struct mu_state_action *action)
{
    struct mu_state *state = apply->state;
    const struct mu_state_history *last =
        mu_evidence_find_last_op(state, action->node_id, action->op.resource);

    if (last && mu_evidence_is_failure(last) &&
        mu_evidence_get_activity(state, last) == MU_HOLD_YES &&
        mu_removed_is_unconfigured(state, action->op.resource)) {
        (void)mu_removed_retry_stop(state, action->node_id, action->op.resource);
        mu_apply_touch(apply);
        return;
    }
    if (mu_state_find_primitive(state->config, action->op.resource) == MU_CONFIG_NONE &&
        mu_state_level(state) >= MU_FEATURE_KEEP_TARGET &&
        mu_evidence_is_migration_target(state, mu_state_find_node(state, action->node_id),
                                        action->op.resource, NULL)) {
        return;
    }
    if (last && mu_removed_presume_next_agent(state, last)) {
        mu_apply_touch(apply);
        return;
    }
    if (last && mu_evidence_has_former_agent(state, last)) {
        mu_apply_touch(apply); /* The next plan probes: the new agent may be missing. */
        mu_former_agent_exempt_from_probe(state, action->node_id, action->op.resource);
    }
    (void)mu_state_forget(state,
                          &(struct mu_state_filter){.node_id = action->node_id,
                                                    .resource = action->op.resource});
}

static void
release_resource(struct mu_apply *apply, uint32_t index)
{
    struct mu_state *state = apply->state;
    struct mu_state_action *action = &state->actions[index];
    const struct mu_trace about = {
        .resource = action->op.resource,
        .node = mu_apply_node_name(apply, action->node_id),
        .op_name = mu_plan_word(action->task, action->op.name)};
    struct mu_state_filter filter = {.node_id = action->node_id,
                                     .resource = action->op.resource};
    struct mu_errbuf err;

    if (action->task == MU_TASK_CANCEL) {
        if (!is_watched_until_later(state, index)) {
            monitor_end(state, action);
        }
        action_done(state, index);
        return;
    }
    if (action->task == MU_TASK_DELETE) {
        history_delete(apply, action);
        action_done(state, index);
        return;
    }
    way_clear(apply, action);
    if (!mu_safety_may_release(state, action, &err)) {
        mu_apply_trace(apply, MU_TRACE_WARNING, MU_TOPIC_RELEASE, &about,
                       "%s of resource \"%s\" on node \"%s\" is blocked: %s",
                       about.op_name, action->op.resource, about.node,
                       err.text);
        action->run = MU_RUN_HELD;
        state->held_count++;
        return;
    }
    if (action->task == MU_TASK_STOP) {
        mu_apply_count_crash(apply, action->node_id, action->op.resource);
        mu_failure_record_on_stop(apply, action->node_id, action->op.resource);
    }
    if (action->task == MU_TASK_STOP || action->task == MU_TASK_MIGRATE_TO) {
        filter.recurring_only = true;
        filter.interval_ms = -1;
        (void)mu_state_forget(state, &filter);
    }
    for (uint32_t i = 0; changes_role(action) && i < state->actions_count; i++) {
        if (state->actions[i].task == MU_TASK_CANCEL &&
            is_of_same(&state->actions[i], action)) {
            monitor_end(state, &state->actions[i]);
        }
    }
    flight_begin(apply, action, index);
    mu_apply_trace(
        apply, action->task == MU_TASK_MONITOR ? MU_TRACE_DEBUG : MU_TRACE_INFO,
        MU_TOPIC_RELEASE, &about,
        "initiating %s of resource \"%s\" "
        "on node \"%s\"%s",
        about.op_name, action->op.resource, about.node,
        action->task == MU_TASK_RELOAD_AGENT ? ", to apply changed parameters without a restart"
                                             : "");
}

/* The failure itself goes, too, or it would be cleared in every plan to come. */
static void
failcount_clear(struct mu_apply *apply, const struct mu_state_action *action)
{
    struct mu_state *state = apply->state;
    const struct mu_state_filter filter = {.node_id = action->node_id,
                                           .resource = action->op.resource,
                                           .interval_ms = -1,
                                           .failures_only = true};
    const struct mu_op any = {action->op.resource, NULL, -1};
    struct mu_state_node *node = mu_state_get_node(state, action->node_id);
    uint32_t i = 0;

    while (node && i < node->attributes_count) {
        const char *name = node->attributes[i].name;
        struct mu_failcount_key key;

        if (mu_failcount_parse_name(name, &key) && mu_failcount_matches_op(&key, &any)) {
            (void)mu_state_set_attribute(state, node, name, NULL);
        } else {
            i++;
        }
    }
    (void)mu_state_forget(state, &filter);
}

static void
release_node(struct mu_apply *apply, uint32_t index)
{
    struct mu_state *state = apply->state;
    struct mu_state_action *action = &state->actions[index];
    struct mu_state_node *node = mu_state_get_node(state, action->node_id);

    if (action->task == MU_TASK_CLEAR_FAILCOUNT) {
        mu_failure_record_on_clear(apply, node, action->op.resource);
        failcount_clear(apply, action);
    } else if (action->task == MU_TASK_LRM_DELETE ||
               action->task == MU_TASK_DELETE) {
        history_delete(apply, action);
        (void)mu_state_end_locks(state, action->node_id, action->op.resource);
    } else if (action->task == MU_TASK_SHUTDOWN && node && mu_state_is_voter(node)) {
        struct mu_errbuf err;

        if (mu_runner_let_leave(apply, node, &err)) {
            action_done(state, index);
        } else if (mu_safety_has_runs(state, node->id)) {
            action->run = MU_RUN_RUNNING; /* Planned anew when they end. */
        } else {
            mu_apply_trace(apply, MU_TRACE_WARNING, MU_TOPIC_RELEASE, NULL,
                           "node \"%s\" cannot shut down yet: %s", node->name,
                           err.text);
            action->run = MU_RUN_HELD;
            state->held_count++;
        }
        return;
    }
    action_done(state, index);
}

static void
release(struct mu_apply *apply, uint32_t index)
{
    struct mu_state *state = apply->state;
    struct mu_state_action *action = &state->actions[index];

    switch (action->kind) {
    case MU_ACTION_RESOURCE:
        if (action->nodes) {
            action->run = MU_RUN_RUNNING; /* See set_probe_release(). */
            apply->has_new_probe_set = true;
            break;
        }
        release_resource(apply, index);
        break;
    case MU_ACTION_FENCE:
        action->run = MU_RUN_RUNNING;
        action->op_id = mu_fence_begin(apply, action->node_id, action, index);
        break;
    case MU_ACTION_NODE:
        release_node(apply, index);
        break;
    case MU_ACTION_PSEUDO:
        action_done(state, index);
        break;
    }
}

/* Releases the first action of a queue that may go. Returns false when none
 * may. */
static bool
queue_release(struct mu_apply *apply, uint32_t queue)
{
    struct mu_state *state = apply->state;
    uint32_t before = MU_PLAN_NONE;
    uint32_t index = state->ready[queue].head;

    while (index != MU_PLAN_NONE) {
        enum limit limit =
            state->actions[index].nodes ? LIMIT_NONE : limit_find(state, &state->actions[index]);
        uint32_t next = state->ready_next[index];

        if (limit == LIMIT_FULL) {
            return false;
        }
        if (limit == LIMIT_NONE) {
            if (before == MU_PLAN_NONE) {
                state->ready[queue].head = next;
            } else {
                state->ready_next[before] = next;
            }
            if (next == MU_PLAN_NONE) {
                state->ready[queue].tail = before;
            }
            release(apply, index);
            return true;
        }
        before = index;
        index = next;
    }
    return false;
}

/* Releases the next probe of a set on the node at 'position'. All nodes take the sets in the same
 * order, so a resource starts long before the last one is probed. Returns false if none may go. */
static bool
set_probe_release(struct mu_apply *apply, uint32_t position)
{
    struct mu_state *state = apply->state;

    for (uint32_t i = 0; i < state->probe_sets_count; i++) {
        const struct mu_state_action *set = &state->actions[state->probe_sets[i]];
        struct mu_state_action probe;
        struct mu_errbuf err;
        enum limit limit;

        if (set->run != MU_RUN_RUNNING || !mu_node_set_has(set->nodes, position)) {
            continue;
        }
        probe = *set;
        probe.node_id = state->nodes[position].id;
        limit = limit_find(state, &probe);
        if (limit == LIMIT_FULL) {
            return false;
        }
        if (limit == LIMIT_NONE && mu_safety_may_release(state, &probe, &err)) {
            flight_begin(apply, &probe, state->probe_sets[i]);
            return true;
        }
    }
    return false;
}

static void
all_queues_mark(struct mu_state *state)
{
    for (uint32_t i = 0; i + 1 < state->ready_count; i++) {
        mu_node_set_add(&state->due, i);
    }
}

static void
set_probes_release(struct mu_apply *apply)
{
    struct mu_state *state = apply->state;
    bool is_full;

    if (state->probe_sets_count == 0 || state->is_plan_dropped) {
        return;
    }
    if (apply->has_new_probe_set) {
        apply->has_new_probe_set = false;
        all_queues_mark(state);
    }
    /* With a batch-limit all nodes are due after every result, so none is visited in vain. */
    is_full = is_batch_full(state);
    MU_NODE_SET_FOREACH(i, &state->due) {
        while (!is_full && i < state->nodes_count && state->nodes[i].is_remote &&
               state->nodes[i].executor_id != 0 && set_probe_release(apply, i)) {
            is_full = is_batch_full(state);
        }
    }
}

static bool
queue_drain(struct mu_apply *apply, uint32_t queue)
{
    bool is_released = false;

    while (!apply->state->is_plan_dropped && queue_release(apply, queue)) {
        is_released = true;
    }
    return is_released;
}

/* Releases until nothing more may go. Releasing can finish actions at once
 * (pseudo actions) and so make others ready. */
static void
advance(struct mu_apply *apply)
{
    const struct mu_state *state = apply->state;
    bool is_released = state->ready_count > 0;

    while (is_released) {
        const uint32_t held_count = state->held_count;

        is_released = false;
        MU_NODE_SET_FOREACH(queue, &state->due) {
            is_released |= queue + 1 < state->ready_count && queue_drain(apply, queue);
        }
        is_released |= queue_drain(apply, state->ready_count - 1);
        is_released |= state->held_count > held_count && mu_early_connection_unblock(apply);
    }
    set_probes_release(apply);
}

static void
queue_mark(struct mu_state *state, uint32_t node_id)
{
    const struct mu_state_node *node = mu_state_find_node(state, node_id);

    if (node) {
        mu_node_set_add(&state->due, (uint32_t)(node - state->nodes));
    }
}

/* Chooses the queues to visit after 'ended' (null: all). The end of an operation frees only its
 * own remote node, unless a limit spans nodes; a TICK visits the others. */
static void
queues_mark(struct mu_state *state, const struct mu_state_action *ended)
{
    state->due = (struct mu_node_set){0};
    if (!ended || state->remotes_count == 0 || ended->task == MU_TASK_MIGRATE_FROM ||
        (state->config && state->config->options.batch_limit > 0)) {
        all_queues_mark(state);
        return;
    }
    for (uint32_t i = ended->nodes ? state->members_count : 0; i <= state->members_count; i++) {
        queue_mark(state, i < state->members_count ? state->members[i].node_id : ended->node_id);
    }
}

void
mu_runner_advance(struct mu_apply *apply)
{
    queues_mark(apply->state, NULL);
    advance(apply);
}

void
mu_runner_install(struct mu_apply *apply, const struct mu_body_decide *body)
{
    struct mu_state *state = apply->state;

    for (uint32_t i = 0; i < body->actions_count; i++) {
        for (uint32_t k = 0; k < body->actions[i].after_count; k++) {
            if (body->actions[i].after[k] >= body->actions_count) {
                return; /* No graph: not a plan. */
            }
        }
    }
    for (uint32_t i = 0; i < state->pending_ops_count; i++) {
        state->pending_ops[i].action = MU_PLAN_NONE;
    }
    for (uint32_t i = 0; i < state->fences_count; i++) {
        state->fences[i].action_index = MU_PLAN_NONE;
    }
    state->actions = mu_arena_new(state->arena, struct mu_state_action,
                                  body->actions_count + 1);
    state->actions_count = body->actions_count;
    for (uint32_t i = 0; i < body->actions_count; i++) {
        action_copy(state, &body->actions[i], &state->actions[i]);
    }
    state->plan_version = body->version;
    state->plan_number++;
    state->is_plan_dropped = false;
    for (uint32_t i = 0; i < state->actions_count; i++) {
        if (state->actions[i].op_id != 0) {
            flight_adopt(apply, i);
        }
    }
    mu_state_index_plan(state);
    (void)mu_early_connection_unblock(apply);
    mu_apply_trace(apply, MU_TRACE_DEBUG, MU_TOPIC_PLAN, NULL,
                   "starting plan %llu with %u actions",
                   (unsigned long long)state->plan_number,
                   state->actions_count);
    mu_apply_remote_on_new_plan(apply);
    mu_former_agent_drop_stopped(state);
    mu_hidden_probe_unverified(apply);
    mu_runner_advance(apply);
}

void
mu_runner_drop(struct mu_apply *apply)
{
    struct mu_state *state = apply->state;

    if (state->is_plan_dropped) {
        return;
    }
    state->is_plan_dropped = true;
    for (uint32_t i = 0; i < state->actions_count; i++) {
        if (state->actions[i].run == MU_RUN_WAITING) {
            state->actions[i].run = MU_RUN_DROPPED;
        }
    }
}

void
mu_runner_end(struct mu_apply *apply, uint32_t action, bool is_success)
{
    struct mu_state *state = apply->state;

    if (action == MU_PLAN_NONE || action >= state->actions_count) {
        return;
    }
    if (state->actions[action].run != MU_RUN_RUNNING) {
        return;
    }
    if (!is_success && !state->actions[action].can_fail) {
        state->actions[action].run = MU_RUN_FAILED;
        mu_runner_drop(apply);
        return;
    }
    queues_mark(state, &state->actions[action]);
    action_done(state, action);
    advance(apply);
}

void
mu_runner_end_op(struct mu_apply *apply, const struct mu_pending_op *op, bool is_success)
{
    struct mu_state *state = apply->state;
    const struct mu_state_node *node = mu_state_find_node(state, op->node_id);
    struct mu_state_action *set = op->action < state->actions_count ? &state->actions[op->action] : NULL;

    if (!set || !set->nodes || set->run != MU_RUN_RUNNING || !is_success || !node) {
        mu_runner_end(apply, op->action, is_success);
        return;
    }
    mu_node_set_remove(set->nodes, (uint32_t)(node - state->nodes));
    queues_mark(state, &(struct mu_state_action){.node_id = node->id, .nodes = set->nodes});
    if (mu_node_set_is_empty(set->nodes)) {
        MU_KEEP_IF(index, state->probe_sets, state->probe_sets_count, *index != op->action);
        action_done(state, op->action);
    }
    advance(apply);
}

void
mu_runner_tick(struct mu_apply *apply)
{
    struct mu_state *state = apply->state;
    const struct mu_failure_reason reason = {.code = MU_FAILURE_NO_RESULT};
    /* Frozen: the failure of a remote node's connection is stored as text. */
    const char *text = mu_state_level(state) >= MU_FEATURE_REASON_CODES
                           ? "the node sent no result"
                           : mu_old_reason_format(apply->scratch, reason);
    uint32_t i = 0;

    while (i < state->pending_ops_count) {
        const struct mu_pending_op *flight = &state->pending_ops[i];
        struct mu_body_result lost = {.op_id = flight->op_id,
                                      .result.end = MU_OP_END_TIMEOUT,
                                      .result.rc = 1,
                                      .result.exec_ms = flight->timeout_ms,
                                      .result.wall_ms = state->wall_ms,
                                      .result.reason = text,
                                      .reason_code = reason.code,
                                      .params_digest = ""};
        const struct mu_state_node *node =
            mu_state_find_node(state, flight->node_id);

        if (flight->deadline_ms > state->time_ms ||
            (node && node->state == MU_NODE_STATE_LOST_GRACE)) {
            i++;
            continue;
        }
        mu_apply_result(apply, &lost); /* Removes the flight. */
    }
    mu_runner_advance(apply); /* Old flights do not count for the limits. */
}

int64_t
mu_runner_deadline(const struct mu_state *state)
{
    int64_t deadline_ms = INT64_MAX;

    for (uint32_t i = 0; i < state->pending_ops_count; i++) {
        const struct mu_pending_op *flight = &state->pending_ops[i];
        const struct mu_state_node *node =
            flight->deadline_ms < deadline_ms ? mu_state_find_node(state, flight->node_id) : NULL;
        bool is_excused = node && node->state == MU_NODE_STATE_LOST_GRACE;

        if (!is_excused && flight->deadline_ms < deadline_ms) {
            deadline_ms = flight->deadline_ms;
        }
    }
    return deadline_ms;
}

bool
mu_runner_is_finished(const struct mu_state *state)
{
    return !state->is_plan_dropped && state->done_count == state->actions_count;
}

bool
mu_runner_is_held(const struct mu_state *state)
{
    return state->held_count > 0;
}

bool
mu_runner_is_outdated(const struct mu_state *state)
{
    return state->is_plan_dropped || state->plan_version != state->version;
}

bool
mu_runner_may_plan(const struct mu_state *state, const char *resource, enum mu_task task)
{
    bool is_planned = mu_runner_is_outdated(state);

    for (uint32_t i = 0; !is_planned && i < state->actions_count; i++) {
        const struct mu_state_action *action = &state->actions[i];

        is_planned = action->task == task && action->run != MU_RUN_DONE &&
                     action->op.interval_ms == 0 && strcmp(action->op.resource, resource) == 0;
    }
    return is_planned;
}

void
mu_runner_resume(struct mu_state *state, const struct mu_state_node *node)
{
    const struct mu_pending_op *flight = NULL;

    while ((flight = mu_state_next_pending_op(state, node, flight))) {
        int64_t deadline_ms = state->time_ms + flight->timeout_ms + slack_ms(state);

        if (deadline_ms > flight->deadline_ms) {
            mu_state_get_pending_op(state, flight->op_id)->deadline_ms = deadline_ms;
        }
    }
}

void
mu_runner_extend(const struct mu_state *state, struct mu_pending_op *pending)
{
    /* It must not count for the limits of parallel work again. */
    int64_t extra_ms = mu_runner_age_ms(state, pending) - FRESH_MS;

    if (extra_ms > 0) {
        pending->deadline_ms += extra_ms;
    }
}

bool
mu_runner_spares_monitor(const struct mu_state *state, uint32_t node_id, const char *resource)
{
    for (uint32_t i = 0; i < state->actions_count; i++) {
        const struct mu_state_action *action = &state->actions[i];

        if (action->kind == MU_ACTION_RESOURCE && action->run == MU_RUN_WAITING &&
            action->node_id == node_id && (changes_role(action) || action->task == MU_TASK_STOP) &&
            strcmp(action->op.resource, resource) == 0) {
            return false;
        }
    }
    return mu_state_level(state) >= MU_FEATURE_EXTEND;
}

int64_t
mu_runner_age_ms(const struct mu_state *state,
                 const struct mu_pending_op *flight)
{
    return state->time_ms - released_ms(state, flight);
}

int64_t
mu_runner_patience_ms(const struct mu_state *state)
{
    int64_t half_ms = slack_ms(state) / 2;

    return half_ms < YIELD_MS ? half_ms : YIELD_MS;
}

bool
mu_runner_let_leave(struct mu_apply *apply, struct mu_state_node *node,
                    struct mu_errbuf *err)
{
    if (!mu_safety_may_leave(apply->state, node, err)) {
        return false;
    }
    node->was_fenced = false;
    if (mu_safety_is_left_alone(apply->state, node)) {
        /* It is not known to run nothing: quite the contrary. */
        node->grace_until_ms = INT64_MAX;
        (void)mu_state_set_attribute(apply->state, node, "shutdown", NULL);
        mu_apply_node_state(apply, node, MU_NODE_STATE_LOST_GRACE,
                            "it has shut down, and its resources in "
                            "maintenance keep running");
    } else {
        mu_apply_node_forget(apply, node);
        mu_apply_node_state(apply, node, MU_NODE_STATE_DOWN,
                            "it has shut down cleanly");
    }
    mu_apply_add(apply, MU_OUTCOME_MAY_LEAVE)->node_id = node->id;
    return true;
}
