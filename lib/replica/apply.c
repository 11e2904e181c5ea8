/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "replica/apply.h"

#include <stdarg.h>

#include "base/array.h"
#include "base/panic.h"
#include "base/text.h"
#include "replica/apply_link.h"
#include "replica/doubt.h"
#include "replica/failure_record.h"
#include "replica/fence.h"
#include "replica/former_agent.h"
#include "replica/grace.h"
#include "replica/readmission.h"
#include "replica/runner.h"
#include "replica/safety.h"
#include "replica/ticket.h"
#include "replica/unproven.h"

/* Two TICKs: what a clock that is right can be away from the newest one. */
static const int64_t WALL_SLACK_MS = 2000;

/* Decodes 'body' as 'kind' and hands it to 'function' when it is sound. */
#define APPLY_BODY(kind, function)                                             \
    do {                                                                       \
        struct mu_body_##kind decoded = {0};                                   \
                                                                               \
        if (mu_body_decode(apply->scratch, body, mu_body_##kind, &decoded)) {  \
            function(apply, &decoded);                                         \
        }                                                                      \
    } while (0)

/* Returns whether 'row' is a failed stop whose leftovers no probe would find. */
static bool
is_unverifiable_stop(const struct mu_state *state, const struct mu_state_history *row)
{
    return strcmp(row->op.name, "stop") == 0 && row->status != MU_OP_STATUS_PENDING &&
           mu_evidence_get_activity(state, row) == MU_HOLD_YES &&
           (row->rc == MU_RC_NOT_INSTALLED ||
            (state->config && !state->config->options.enable_startup_probes)) &&
           mu_state_level(state) >= MU_FEATURE_UNVERIFIABLE_STOP;
}

/* What will be looked for is forgotten. What is not configured any more and was
 * held there is not looked for: it stays on record, to be stopped. */
void
mu_apply_node_reset(struct mu_apply *apply, struct mu_state_node *node)
{
    struct mu_state *state = apply->state;
    struct mu_state_node_history *history;
    const char *resource = NULL;
    bool is_left = false;
    bool is_promoted = false;
    uint32_t kept = 0;
    uint32_t i = 0;

    (void)mu_apply_moves_doubt(state, node, NULL);
    while (i < state->pending_ops_count) {
        if (state->pending_ops[i].node_id == node->id) {
            mu_state_remove_pending_op(state, state->pending_ops[i].op_id);
        } else {
            i++;
        }
    }
    mu_apply_repeat_void_probes(apply, node);
    mu_state_forget_inactive(state, node->id);
    history = mu_state_get_node_history(state, node->id);
    if (!history) {
        return;
    }
    for (i = 0; i < history->count; i++) {
        const struct mu_state_history *row = &history->rows[i];

        if (!resource || strcmp(resource, row->op.resource) != 0) {
            const bool is_hidden = mu_safety_is_undiscoverable(state, node, row->op.resource);

            resource = row->op.resource;
            is_promoted = is_hidden && mu_evidence_may_be_promoted(state, row);
            /* After a failed action, only a user can vouch that the resource is inactive. */
            is_left = (is_hidden && strcmp(row->op.name, "monitor") != 0 &&
                       mu_evidence_is_failure(row)) ||
                      (is_hidden && strcmp(row->op.name, "stop") == 0) ||
                      is_unverifiable_stop(state, row) ||
                      mu_safety_must_keep_history(state, node, resource) ||
                      mu_evidence_runs_former_agent(state, node->id, resource);
        }
        if (is_left && row->slot != MU_SLOT_RECURRING) {
            history->rows[kept++] = *row;
        }
        if (is_left && row->status == MU_OP_STATUS_PENDING && kept > 0) {
            /* Its end will never be known: it counts as running. */
            history->rows[kept - 1].op.name = mu_state_text(state, "monitor");
            history->rows[kept - 1].status = MU_OP_STATUS_DONE;
            history->rows[kept - 1].rc = is_promoted ? MU_RC_PROMOTED : MU_RC_OK;
        }
    }
    history->count = kept;
}

/* A joiner has the state: from now on it can be asked for things. What it ran
 * before is not known any more; probes will tell. */
static void
synced_apply(struct mu_apply *apply, const struct mu_body_synced *body)
{
    struct mu_state *state = apply->state;
    struct mu_state_node *node = mu_state_get_node(state, apply->sender_id);
    const struct mu_state_member *member =
        mu_state_get_member(state, apply->sender_id);

    if (!node || !member || body->view != state->view ||
        member->incarnation != apply->sender_incarnation ||
        node->state != MU_NODE_STATE_PENDING) {
        return;
    }
    mu_apply_node_reset(apply, node);
    node->has_run = true;
    node->joined_view = state->view;
    mu_apply_node_state(apply, node, MU_NODE_STATE_ACTIVE,
                        "it has received the cluster state");
}

static void
promised_apply(struct mu_apply *apply, const struct mu_body_promised *body)
{
    struct mu_state *state = apply->state;
    struct mu_state_member *member =
        mu_state_get_member(state, apply->sender_id);
    bool was_complete = state->is_complete;

    if (!member || member->incarnation != apply->sender_incarnation ||
        body->epoch != state->epoch) {
        return;
    }
    if (body->is_tentative) {
        struct mu_outcome *outcome = mu_apply_add(apply, MU_OUTCOME_RESERVED);

        outcome->node_id = member->node_id;
        outcome->index = body->epoch;
        return;
    }
    member->has_promised = true;
    if (body->kept_serial > member->kept_serial && mu_state_level(state) >= MU_FEATURE_RULES_0_3) {
        member->kept_serial = body->kept_serial;
        mu_runner_advance(apply);
    }
    mu_apply_completeness(apply);
    if (state->is_complete && !was_complete) {
        mu_apply_trace(apply, MU_TRACE_INFO, MU_TOPIC_VIEW, NULL,
                       "membership change %llu is committed (epoch %llu); "
                       "configuration changes are accepted",
                       (unsigned long long)state->view, (unsigned long long)state->epoch);
    }
}

/* A node whose daemon is too old to join is healthy, but cannot report what it runs. Its grace
 * period is renewed while that daemon runs. A fencing that has been decided goes on. Without
 * probes, nothing would keep its resources from starting elsewhere. */
static void
await_outdated_node(struct mu_apply *apply, struct mu_state_node *node)
{
    const struct mu_state *state = apply->state;

    if (mu_state_level(state) < MU_FEATURE_AWAIT_OUTDATED || !state->config ||
        !state->config->options.enable_startup_probes ||
        !state->config->options.fencing_enabled || mu_state_is_left_alone(node) ||
        mu_state_find_member(state, node->id) || mu_state_find_fence(state, node->id)) {
        return;
    }
    if (node->state == MU_NODE_STATE_UNCLEAN ||
        (node->state == MU_NODE_STATE_UNKNOWN && state->config->options.startup_fencing)) {
        mu_apply_node_state(apply, node, MU_NODE_STATE_LOST_GRACE,
                            "its musterd is too old to join");
        node->is_unheard = node->has_run = true;
    }
    if (node->state == MU_NODE_STATE_LOST_GRACE) {
        node->grace_until_ms = state->time_ms + mu_grace_daemon_ms(state);
    }
}

static void
await_stalled_nodes(struct mu_state *state, const struct mu_body_tick *body)
{
    const int64_t until_ms = state->time_ms + MU_STATE_GRACE_MS;

    for (uint32_t i = 0; i < body->stalled_count; i++) {
        struct mu_state_node *node = mu_state_get_node(state, body->stalled[i]);

        if (node && node->state == MU_NODE_STATE_LOST_GRACE && node->grace_until_ms < until_ms) {
            node->grace_until_ms = until_ms;
        }
    }
}

/* A property set that takes or loses effect outdates the plan, as a new configuration does. */
static void
set_wall_clock(struct mu_apply *apply, int64_t wall_ms)
{
    struct mu_state *state = apply->state;
    const struct mu_rule_input before = {.now_ms = state->wall_ms};
    const struct mu_rule_input after = {.now_ms = wall_ms};

    state->wall_ms = wall_ms;
    if (state->config && mu_state_level(state) >= MU_FEATURE_OPTION_RULES &&
        MU_ANY(set, state->config->properties.blocks, state->config->properties.count,
               mu_rule_is_true(set->rule, &before, NULL) !=
                   mu_rule_is_true(set->rule, &after, NULL))) {
        mu_state_resolve_options(state, state->config);
        mu_readmission_apply(apply);
        mu_apply_touch(apply);
    }
}

/* Without fencing, an outdated voter can start resources, and no epoch records that. */
static bool
could_outdated_voter_run(const struct mu_state *state)
{
    return state->superseded_index != 0 && state->config &&
           !state->config->options.fencing_enabled &&
           mu_state_level(state) >= MU_FEATURE_MISSED_REMOVAL;
}

void
mu_apply_recheck_superseded(struct mu_apply *apply)
{
    if (could_outdated_voter_run(apply->state) && !mu_apply_has_unfenced_voter(apply->state)) {
        mu_apply_remote_recheck_superseded(apply);
        apply->state->superseded_index = 0;
    }
}

/* Cluster time moves; what was due by it happens, in the same order on every
 * node. */
static void
tick_apply(struct mu_apply *apply, const struct mu_body_tick *body)
{
    struct mu_state *state = apply->state;
    int64_t elapsed_ms = body->time_ms > state->time_ms ? body->time_ms - state->time_ms : 0;
    int64_t expected_ms = state->wall_ms + elapsed_ms;

    /* A member of release 0.4 has joined since it was sent, and cannot decode it. */
    if ((body->pause_ms > 0 || body->stalled_count > 0) &&
        mu_state_level(state) < MU_FEATURE_PAUSE) {
        return;
    }
    /* One TICK from a clock that has jumped ahead ends no lease. */
    mu_ticket_expire(apply, expected_ms < body->wall_ms ? expected_ms : body->wall_ms);
    state->time_ms += elapsed_ms;
    set_wall_clock(apply, body->wall_ms);
    state->is_config_waiting = false; /* It would have come by now. */
    mu_apply_jobs_propose(apply);
    if (body->has_zone) {
        mu_state_set_zone(state, &body->zone);
        mu_apply_touch(apply);
    }
    state->pause_ms = body->pause_ms > 0 ? body->pause_ms : state->pause_ms;
    await_stalled_nodes(state, body);
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        struct mu_state_node *node = &state->nodes[i];

        if (node->is_remote) {
            continue;
        }
        if (MU_ANY(id, body->outdated, body->outdated_count, *id == node->id)) {
            await_outdated_node(apply, node);
        }
        mu_doubt_release_leaving(apply, node);
        if (mu_state_is_left_alone(node) &&
            !mu_safety_is_left_alone(state, node)) {
            node->grace_until_ms = state->time_ms + mu_grace_daemon_ms(state);
            mu_apply_touch(apply);
        }
        if (node->state == MU_NODE_STATE_PENDING && node->grace_until_ms != 0 &&
            node->grace_until_ms <= state->time_ms) {
            node->grace_until_ms = 0;
            mu_apply_touch(apply);
        }
        if (node->state == MU_NODE_STATE_LOST_GRACE &&
            node->grace_until_ms <= state->time_ms) {
            mu_apply_node_lost(apply, node);
            mu_apply_node_state(apply, node, MU_NODE_STATE_UNCLEAN,
                                "its musterd did not return within the grace "
                                "period");
        }
    }
    mu_apply_recheck_superseded(apply);
    mu_apply_remote_tick(apply, body, elapsed_ms);
    mu_dampen_tick(apply);
    mu_unproven_on_tick(state);
    mu_failure_record_on_tick(apply);
    mu_runner_tick(apply);
    mu_readmission_apply(apply);
    mu_fence_tick(apply);
}

static void
decide_apply(struct mu_apply *apply, const struct mu_body_decide *body)
{
    if (body->version != apply->state->version ||
        body->number != apply->state->plan_number) {
        mu_apply_trace(apply, MU_TRACE_DEBUG, MU_TOPIC_PLAN, NULL,
                       "discarding an outdated plan for state version %llu",
                       (unsigned long long)body->version);
        return;
    }
    mu_runner_install(apply, body);
}

static void
recurring_apply(struct mu_apply *apply, const struct mu_body_recurring *body)
{
    mu_apply_recurring(apply, body->node_id != 0 ? body->node_id : apply->sender_id, body);
}

void
mu_apply_message(struct mu_apply *apply, enum mu_msg_type type,
                 struct mu_span body)
{
    apply->state->position++;
    switch (type) {
    case MU_MSG_SYNCED:
        APPLY_BODY(synced, synced_apply);
        break;
    case MU_MSG_PROMISED:
        APPLY_BODY(promised, promised_apply);
        break;
    case MU_MSG_TICK:
        APPLY_BODY(tick, tick_apply);
        break;
    case MU_MSG_CONFIG:
        APPLY_BODY(config, mu_apply_config);
        break;
    case MU_MSG_STORED:
        APPLY_BODY(stored, mu_apply_stored);
        break;
    case MU_MSG_DECIDE:
        APPLY_BODY(decide, decide_apply);
        break;
    case MU_MSG_RESULT:
        APPLY_BODY(result, mu_apply_reported_result);
        break;
    case MU_MSG_EXTEND:
        APPLY_BODY(extend, mu_apply_extend);
        break;
    case MU_MSG_RECURRING:
        APPLY_BODY(recurring, recurring_apply);
        break;
    case MU_MSG_REQUEST:
        APPLY_BODY(request, mu_apply_request);
        break;
    case MU_MSG_JOBS:
        APPLY_BODY(jobs, mu_apply_jobs);
        break;
    case MU_MSG_LINKS:
        APPLY_BODY(links, mu_apply_link_reports);
        break;
    case MU_MSG_HELLO:
    case MU_MSG_EXCLUDE:
    case MU_MSG_VIEW:
    case MU_MSG_SNAPSHOT:
    case MU_MSG_LOAD:
    case MU_MSG_LOADS:
    case MU_MSG_RESULTS:
        break; /* These belong to lib/node. */
    }
}

void
mu_apply_touch(struct mu_apply *apply)
{
    apply->state->version++;
    mu_runner_drop(apply);
}

static enum mu_log_kind
node_log_kind(enum mu_node_state to)
{
    if (to == MU_NODE_STATE_ACTIVE) {
        return MU_LOG_NODE_JOINED;
    }
    if (to == MU_NODE_STATE_LOST_GRACE) {
        return MU_LOG_NODE_DAEMON_LOST;
    }
    return to == MU_NODE_STATE_UNCLEAN ? MU_LOG_NODE_LOST : MU_LOG_PLAIN;
}

/* The links of a voter end with its daemon's part in the view. */
static void
links_end(struct mu_apply *apply, const struct mu_state_node *node)
{
    if (mu_state_is_voter(node) && apply->state->remotes_count > 0) {
        mu_apply_link_drop_all_of_member(
            apply, node,
            &(struct mu_link_loss){
                .cause = MU_LINK_CAUSE_EXECUTOR,
                .reason = mu_text_make(apply->scratch, "node \"%s\" has left", node->name),
                .is_unheard = true});
    }
}

void
mu_apply_node_state(struct mu_apply *apply, struct mu_state_node *node,
                    enum mu_node_state to, const char *why)
{
    const struct mu_trace about = {.node = node->name,
                                   .kind = node_log_kind(to)};
    bool is_bad = to == MU_NODE_STATE_UNCLEAN || to == MU_NODE_STATE_LOST_GRACE;

    if (node->state == to) {
        return;
    }
    mu_apply_trace(apply, is_bad ? MU_TRACE_WARNING : MU_TRACE_INFO,
                   MU_TOPIC_VIEW, &about, "node \"%s\" is %s: %s", node->name,
                   node->is_remote && to == MU_NODE_STATE_LOST_GRACE ? "not connected"
                                                                     : mu_state_node_word(to),
                   why);
    if (to == MU_NODE_STATE_LOST_GRACE) {
        links_end(apply, node);
    }
    node->state = to;
    /* A node that has left a minority in order can have joined the majority since. */
    node->is_newly_down = to == MU_NODE_STATE_DOWN && node->is_confirmed_off &&
                          !apply->state->is_complete;
    node->is_unheard &= node->is_remote && is_bad;
    node->since_ms = apply->state->wall_ms;
    if (to == MU_NODE_STATE_UNCLEAN) {
        /* What waited for it in peace must not wait for a broken node. */
        (void)mu_state_end_locks(apply->state, node->id, NULL);
    }
    if (to != MU_NODE_STATE_LOST_GRACE) {
        node->grace_until_ms = 0;
    }
    mu_apply_touch(apply);
}

void
mu_apply_node_lost(struct mu_apply *apply, struct mu_state_node *node)
{
    struct mu_state *state = apply->state;
    uint32_t i = 0;

    links_end(apply, node);
    mu_fence_end_unfencing(apply, node->id);
    while (i < state->pending_ops_count) {
        const struct mu_pending_op flight = state->pending_ops[i];
        struct mu_state_history key = {.node_id = node->id,
                                       .op.resource = flight.op.resource,
                                       .op.name = flight.op.name,
                                       .agent = flight.agent};
        struct mu_state_history *row;

        if (flight.node_id != node->id) {
            i++;
            continue;
        }
        mu_state_remove_pending_op(state, flight.op_id);
        mu_former_agent_abandon_probe(state, &flight);
        if (flight.task == MU_TASK_MONITOR || flight.task == MU_TASK_NOTIFY) {
            continue; /* Neither starts anything. */
        }
        if (flight.task == MU_TASK_MIGRATE_TO) {
            mu_apply_move_lost(state, &flight);
        }
        (void)mu_apply_moves_doubt(state, node, flight.op.resource);
        row = mu_evidence_put_history(state, &key);
        row->call_id = state->next_call_id++;
        row->rc = -1;
        row->expected_rc = flight.expected_rc;
        row->status = MU_OP_STATUS_PENDING;
        row->changed_ms = flight.released_wall_ms;
        row->migrate_source = flight.migrate_source;
        row->migrate_target = flight.migrate_target;
    }
}

void
mu_apply_node_forget(struct mu_apply *apply, struct mu_state_node *node)
{
    struct mu_state *state = apply->state;
    const struct mu_state_filter filter = {.node_id = node->id};
    uint32_t i = 0;

    mu_apply_unreported_moves_end(apply, node); /* Before a remote node's flags are cleared. */
    links_end(apply, node);
    mu_apply_remote_mark_guests_down(apply, node);
    mu_fence_end_unfencing(apply, node->id);
    /* Where nobody saw it go, its moves are still in flight. */
    for (uint32_t k = 0; k < state->pending_ops_count; k++) {
        if (state->pending_ops[k].node_id == node->id &&
            state->pending_ops[k].task == MU_TASK_MIGRATE_TO) {
            mu_apply_move_lost(state, &state->pending_ops[k]);
        }
    }
    mu_apply_moves_end(apply, node, NULL);
    (void)mu_apply_moves_doubt(state, node, NULL);
    (void)mu_state_forget(state, &filter);
    while (i < state->pending_ops_count) {
        if (state->pending_ops[i].node_id == node->id) {
            mu_state_remove_pending_op(state, state->pending_ops[i].op_id);
        } else {
            i++;
        }
    }
}

bool
mu_apply_may_complete(const struct mu_state *state)
{
    uint32_t voters = mu_state_count_voters(state);

    return state->is_forced || 2 * state->members_count > voters ||
           (2 * state->members_count == voters && mu_apply_are_others_down(state));
}

void
mu_apply_epoch_begin(struct mu_state *state, uint64_t epoch)
{
    state->epoch = epoch;
    state->is_complete = false;
    for (uint32_t i = 0; i < state->members_count; i++) {
        state->members[i].has_promised = false;
    }
}

bool
mu_apply_has_unfenced_voter(const struct mu_state *state)
{
    return MU_ANY(node, state->nodes, state->nodes_count,
                  mu_state_is_voter(node) && node->state != MU_NODE_STATE_DOWN &&
                      !mu_state_find_member(state, node->id));
}

/* What a complete state knows is on disks, so the record of any later epoch includes it. */
static void
complete_epoch_update(struct mu_state *state)
{
    const bool is_encoded = mu_state_level(state) >= MU_FEATURE_MISSED_BOOT;

    if (is_encoded && !state->is_complete) {
        return;
    }
    state->complete_epoch = is_encoded ? state->epoch : 0;
    state->complete_view = mu_state_level(state) >= MU_FEATURE_SILENT_QUORUM ? state->view : 0;
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        state->nodes[i].is_newly_down = false;
    }
}

void
mu_apply_completeness(struct mu_apply *apply)
{
    struct mu_state *state = apply->state;
    uint32_t promised = 0;
    bool is_majority;

    for (uint32_t i = 0; i < state->members_count; i++) {
        promised += state->members[i].has_promised ? 1 : 0;
    }
    if (state->superseded_index != 0 && !mu_apply_has_unfenced_voter(state) &&
        !could_outdated_voter_run(state)) {
        state->superseded_index = 0;
    }
    is_majority = promised >= mu_state_majority(state);
    state->is_complete =
        state->is_quorate && state->members_count > 0 &&
        (is_majority || (promised == state->members_count &&
                         mu_apply_may_complete(state)));
    complete_epoch_update(state);
    state->is_unconfirmed &= !state->is_complete && mu_state_level(state) >= MU_FEATURE_RESERVATION;
    mu_apply_ask_members(state, false);
    mu_apply_settle_proposal(apply);
    mu_apply_jobs_propose(apply);
}

struct mu_outcome *
mu_apply_add(struct mu_apply *apply, enum mu_outcome_type type)
{
    struct mu_outcome *outcome = mu_vec_add(apply->scratch, &apply->outcomes);

    outcome->type = type;
    return outcome;
}

void
mu_apply_answer(struct mu_apply *apply, uint64_t request, int error,
                const char *text)
{
    struct mu_outcome *outcome = mu_apply_add(apply, MU_OUTCOME_ANSWER);

    outcome->incarnation = apply->sender_incarnation;
    outcome->request = request;
    outcome->error = error;
    outcome->text = mu_arena_strdup(apply->scratch, text);
}

void
mu_apply_trace(struct mu_apply *apply, enum mu_trace_level level,
               enum mu_topic topic, const struct mu_trace *about,
               const char *format, ...)
{
    struct mu_outcome *outcome = mu_apply_add(apply, MU_OUTCOME_TRACE);
    va_list args;

    if (about) {
        outcome->trace.kind = about->kind;
        outcome->trace.resource =
            mu_arena_strdup(apply->scratch, about->resource);
        outcome->trace.node = mu_arena_strdup(apply->scratch, about->node);
        outcome->trace.op_name =
            mu_arena_strdup(apply->scratch, about->op_name);
    }
    outcome->trace.level = level;
    outcome->trace.topic = topic;
    va_start(args, format);
    outcome->trace.text = mu_text_vmake(apply->scratch, format, args);
    va_end(args);
}

int64_t
mu_apply_bound_wall_ms(const struct mu_apply *apply, int64_t wall_ms)
{
    int64_t newest_ms = apply->state->wall_ms;

    if (wall_ms < newest_ms - WALL_SLACK_MS) {
        return newest_ms;
    }
    return wall_ms > newest_ms + WALL_SLACK_MS ? newest_ms : wall_ms;
}

const char *
mu_apply_node_name(const struct mu_apply *apply, uint32_t node_id)
{
    const struct mu_state_node *node =
        mu_state_find_node(apply->state, node_id);

    return node ? node->name
                : mu_text_make(apply->scratch, "node ID %u", node_id);
}
