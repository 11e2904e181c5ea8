/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "node/core.h"

#include <stdarg.h>
#include <string.h>

#include "base/array.h"
#include "base/panic.h"
#include "base/text.h"
#include "node/core_private.h"
#include "node/health.h"
#include "replica/fence.h"
#include "replica/remotes.h"
#include "replica/runner.h"
#include "sched/suspension.h"

static const size_t ARENA_SIZE_MAX = (size_t)1 << 30;
static const int64_t FROZEN_MS = 300;

struct mu_core *
mu_core_new(void)
{
    struct mu_arena own;
    struct mu_core *core;
    struct mu_arena *arenas[13];

    mu_arena_init(&own, ARENA_SIZE_MAX);
    core = mu_arena_new(&own, struct mu_core, 1);
    core->own = own;
    arenas[0] = &core->scratch;
    arenas[1] = &core->boot_arena;
    arenas[2] = &core->membership.ring_arena;
    arenas[3] = &core->outbox.held_arena;
    arenas[4] = &core->outbox.arena;
    arenas[5] = &core->state_arena;
    arenas[6] = &core->config_arena;
    arenas[7] = &core->execution.arena;
    arenas[8] = &core->execution.memory_arena;
    arenas[9] = &core->coordination.plan_arena;
    arenas[10] = &core->storage.record_arena;
    arenas[11] = &core->outbox.partial_arena;
    arenas[12] = &core->nodelist_arena;
    for (size_t i = 0; i < sizeof(arenas) / sizeof(arenas[0]); i++) {
        mu_arena_init(arenas[i], ARENA_SIZE_MAX);
    }
    mu_arena_init(&core->storage.pending_arena, ARENA_SIZE_MAX);
    mu_arena_init(&core->storage.kept_arena, ARENA_SIZE_MAX);
    mu_arena_init(&core->storage.backlog.arena, ARENA_SIZE_MAX);
    mu_arena_init(&core->fallback.arena, ARENA_SIZE_MAX);
    mu_arena_init(&core->handover.arena, ARENA_SIZE_MAX);
    mu_arena_init(&core->jobs.arena, ARENA_SIZE_MAX);
    mu_arena_init(&core->remote_work.arena, ARENA_SIZE_MAX);
    mu_arena_init(&core->remote_loads.arena, ARENA_SIZE_MAX);
    mu_arena_init(&core->draft.arena, ARENA_SIZE_MAX);
    mu_state_init(&core->state, &core->state_arena, &core->config_arena);
    core->phase = MU_CORE_BOOTING;
    core->shutdown_deadline = MU_INSTANT_NEVER;
    core->expiry.request = UINT64_MAX - 1;
    core->outbox.own_request = UINT64_MAX / 4 * 3; /* Apart from those and from clients'. */
    core->damping.damper = mu_damper_new(&core->own);
    mu_coordination_reset(core);
    mu_arming_init(core);
    return core;
}

void
mu_core_free(struct mu_core *core)
{
    struct mu_arena own;

    if (!core) {
        return;
    }
    mu_arena_done(&core->scratch);
    mu_arena_done(&core->boot_arena);
    mu_arena_done(&core->nodelist_arena);
    mu_arena_done(&core->membership.ring_arena);
    mu_arena_done(&core->outbox.held_arena);
    mu_arena_done(&core->outbox.arena);
    mu_arena_done(&core->state_arena);
    mu_arena_done(&core->config_arena);
    mu_arena_done(&core->execution.arena);
    mu_arena_done(&core->execution.memory_arena);
    mu_arena_done(&core->coordination.plan_arena);
    mu_arena_done(&core->storage.record_arena);
    mu_arena_done(&core->outbox.partial_arena);
    mu_arena_done(&core->storage.pending_arena);
    mu_arena_done(&core->storage.kept_arena);
    mu_arena_done(&core->storage.backlog.arena);
    mu_arena_done(&core->fallback.arena);
    mu_arena_done(&core->handover.arena);
    mu_arena_done(&core->jobs.arena);
    mu_arena_done(&core->remote_work.arena);
    mu_arena_done(&core->remote_loads.arena);
    mu_arena_done(&core->draft.arena);
    mu_arming_done(core);
    mu_loads_done(core);
    own = core->own;
    mu_arena_done(&own);
}

/* Every view that we announce from now on brings it to all. */
static void
nodelist_set(struct mu_core *core, const struct mu_node_id_name *nodes,
             uint32_t count)
{
    mu_assert(count <= MU_MEMBERS_COUNT_MAX);
    mu_arena_reset(&core->nodelist_arena);
    core->nodelist =
        mu_arena_new(&core->nodelist_arena, struct mu_body_node, count + 1);
    core->nodelist_votes = mu_arena_new(&core->nodelist_arena, uint32_t, count + 1);
    core->nodelist_count = count;
    for (uint32_t i = 0; i < count; i++) {
        core->nodelist[i].id = nodes[i].id;
        core->nodelist_votes[i] = nodes[i].votes;
        core->nodelist[i].name =
            mu_arena_strdup(&core->nodelist_arena, nodes[i].name);
    }
}

static void
boot(struct mu_core *core, const struct mu_event_boot *event)
{
    mu_assert(event->incarnation != 0);
    core->node_id = event->node_id;
    core->boot_id = mu_arena_strdup(&core->boot_arena, event->boot_id);
    core->machine_id = event->machine_id;
    core->incarnation = event->incarnation;
    core->feature_level =
        event->feature_level > 0 ? event->feature_level : MU_FEATURE_LEVEL;
    core->processors = event->processors > 0 ? event->processors : 1;
    core->has_watchdog = event->watchdog_ms > 0;
    nodelist_set(core, event->nodelist, event->nodelist_count);
    core->allows_minority = event->allows_minority;
    core->is_two_node = event->is_two_node;
    mu_crash_loop_boot(core, event);
    mu_execution_boot(core, event);
    mu_storage_boot(core, event);
    mu_fallback_load_at_boot(core, event->fallback);
    mu_core_add(core, MU_EFFECT_WATCHDOG)->watchdog_feed = true;
    core->phase = MU_CORE_OFFLINE;
}

static void
nodelist_change(struct mu_core *core, const struct mu_event_nodelist *event)
{
    nodelist_set(core, event->nodes, event->nodes_count);
    core->allows_minority = event->allows_minority;
    core->is_two_node = event->is_two_node;
}

static void
shutdown_start(struct mu_core *core, bool is_cluster_shutdown)
{
    if (is_cluster_shutdown) {
        core->cluster_shutdown = core->now;
    }
    if (!core->is_shutting) {
        mu_client_shutdown(core);
    }
}

static void
event_dispatch(struct mu_core *core, const struct mu_event *event)
{
    switch (event->type) {
    case MU_EVENT_BOOT:
        boot(core, &event->boot);
        break;
    case MU_EVENT_RING:
        mu_view_ring(core, &event->ring);
        break;
    case MU_EVENT_QUORUM:
        mu_view_quorum(core, &event->quorum);
        break;
    case MU_EVENT_GROUP:
        mu_view_group(core, &event->group);
        break;
    case MU_EVENT_MESSAGE:
        mu_outbox_receive(core, &event->message);
        break;
    case MU_EVENT_RING_LOST:
        mu_view_lost(core);
        break;
    case MU_EVENT_OP_RESULT:
        mu_execution_result(core, &event->op_result);
        break;
    case MU_EVENT_STORED:
        mu_storage_stored(core, &event->stored);
        break;
    case MU_EVENT_REQUEST:
        mu_client_request(core, &event->request);
        break;
    case MU_EVENT_CLIENT_GONE:
        mu_client_gone(core, event->client_gone);
        break;
    case MU_EVENT_TIMER:
        break; /* What is due is found below. */
    case MU_EVENT_CHECK:
        mu_health_note_change(core, mu_agents_find_for_node(core, core->node_id), event->check_resource);
        break;
    case MU_EVENT_NODELIST:
        nodelist_change(core, &event->nodelist);
        break;
    case MU_EVENT_JOB:
        mu_jobs_handle_request(core, &event->job);
        break;
    case MU_EVENT_JOB_END:
        mu_jobs_on_run_finished(core, &event->job_end);
        break;
    case MU_EVENT_SITE:
        mu_arming_set_site(core, event->site);
        break;
    case MU_EVENT_GUARD_LINK:
        mu_arming_on_guard_connection(core, &event->guard_link);
        break;
    case MU_EVENT_GUARD_REPORT:
        mu_arming_on_guard_report(core, event->guard_report);
        break;
    case MU_EVENT_REMOTE_QUERY:
        mu_remote_work_relay_query(core, &event->remote_query);
        break;
    case MU_EVENT_LOAD:
        mu_loads_on_local_sample(core, event->load);
        break;
    case MU_EVENT_LINK:
        mu_link_receive_event(core, &event->link);
        break;
    case MU_EVENT_SHUTDOWN:
        shutdown_start(core, event->is_cluster_shutdown);
        break;
    }
}

static void
leave_if_due(struct mu_core *core)
{
    if (!mu_handover_is_leave_due(core)) {
        return;
    }
    mu_jobs_stop_for_shutdown(core);
    core->phase = MU_CORE_ENDED;
    mu_arming_send_final_order(core);
    mu_lease_report_publish_disarm(core);
    mu_core_add(core, MU_EFFECT_EXIT)->exit_code = 0;
}

/* What follows from where we are now, whatever has happened. */
static void
consider(struct mu_core *core)
{
    mu_handover_consider(core);
    leave_if_due(core);
    mu_view_consider(core);
    mu_fenced_consider(core);
    mu_client_expire(core);
    mu_client_repeat_shutdown(core);
    mu_outbox_resend(core, false);
    mu_client_withdraw(core);
    mu_ticket_timers_check_expiry(core);
    mu_force_request_if_needed(core);
    mu_fallback_save_if_due(core);
    mu_storage_consider(core);
    mu_conflict_propose_revision(core);
    mu_crash_loop_consider(core);
    mu_coordination_consider(core);
    mu_arming_refresh_lease(core);
    mu_execution_consider(core, mu_agents_find_for_node(core, core->node_id));
    mu_outside_check_run_due(core);
    mu_links_process_due(core);
    mu_jobs_reconcile(core);
    mu_remote_work_process_due(core);
    mu_revocation_sync_and_report(core);
    mu_arming_update_guard(core);
    mu_lease_report_publish(core);
    mu_machine_id_reconcile(core);
    mu_loads_send_if_due(core);
    mu_load_attributes_update_local(core);
    if (core->is_shutting && core->phase != MU_CORE_ENDED &&
        mu_instant_is_due(core->shutdown_deadline, core->now)) {
        mu_core_trace(core, MU_TRACE_ERROR, MU_TOPIC_SELF,
                      "timed out moving resources off this node "
                      "(shutdown-escalation); leaving the cluster anyway");
        mu_core_add(core, MU_EFFECT_EXIT)->exit_code = 1;
        core->phase = MU_CORE_ENDED;
    }
}

void
mu_core_step(struct mu_core *core, const struct mu_event *event,
             struct mu_effects *ret_effects)
{
    mu_assert(event->now.ms >= core->now.ms);
    mu_assert((core->phase == MU_CORE_BOOTING) ==
              (event->type == MU_EVENT_BOOT));
    mu_arena_reset(&core->scratch);
    memset(&core->effects, 0, sizeof(core->effects));
    mu_applied_reset(core);
    if (event->now.ms - core->now.ms > FROZEN_MS) {
        mu_lease_on_daemon_stall(&core->lease);
    }
    if (event->now.ms - core->now.ms > MU_VIEW_SILENCE_MS &&
        event->now.ms - mu_core_deadline(core).ms > MU_VIEW_SILENCE_MS) {
        mu_view_on_stall(core, event->now);
    }
    core->now = event->now;
    core->wall_ms = event->wall_ms;
    if (event->zone) {
        core->zone = *event->zone;
    }
    core->is_changed = core->has_heartbeat = false;
    /* Before anything points into it, and after the effects of the step before
     * have been performed. */
    mu_state_compact(&core->state, &core->scratch);
    if (core->phase != MU_CORE_ENDED) {
        event_dispatch(core, event);
        consider(core);
    }
    if (core->is_changed || core->has_heartbeat) {
        mu_core_add(core, MU_EFFECT_CHANGED)->is_heartbeat = !core->is_changed;
    }
    ret_effects->items = core->effects.items;
    ret_effects->count = (uint32_t)core->effects.count;
}

struct mu_instant
mu_core_deadline(const struct mu_core *core)
{
    struct mu_instant deadline = core->shutdown_deadline;

    if (core->phase == MU_CORE_BOOTING || core->phase == MU_CORE_ENDED) {
        return MU_INSTANT_NEVER;
    }
    deadline = mu_instant_min(deadline, mu_view_deadline(core));
    deadline = mu_instant_min(deadline, mu_handover_deadline(core));
    deadline = mu_instant_min(deadline, mu_outbox_deadline(core));
    deadline = mu_instant_min(deadline, mu_storage_deadline(core));
    deadline = mu_instant_min(deadline, mu_execution_deadline(core, &core->execution.local));
    deadline = mu_instant_min(deadline, mu_links_deadline(core));
    deadline = mu_instant_min(deadline, mu_outside_check_get_deadline(core));
    deadline = mu_instant_min(deadline, mu_jobs_deadline(core));
    deadline = mu_instant_min(deadline, mu_remote_work_deadline(core));
    deadline = mu_instant_min(deadline, mu_arming_deadline(core));
    deadline = mu_instant_min(deadline, mu_revocation_deadline(core));
    deadline = mu_instant_min(deadline, mu_lease_report_deadline(core));
    deadline = mu_instant_min(deadline, mu_load_attributes_deadline(core));
    return mu_instant_min(deadline, mu_coordination_deadline(core));
}

enum mu_core_phase
mu_core_get_phase(const struct mu_core *core)
{
    return core->phase;
}

uint32_t
mu_core_get_node_id(const struct mu_core *core)
{
    return core->node_id;
}

const struct mu_state *
mu_core_get_state(const struct mu_core *core)
{
    return &core->state;
}

uint32_t
mu_core_get_coordinator(const struct mu_core *core)
{
    return mu_view_coordinator(core);
}

bool
mu_core_is_quorate(const struct mu_core *core)
{
    return core->phase == MU_CORE_ACTIVE && core->state.is_quorate;
}

struct mu_core_guarding
mu_core_get_guarding(const struct mu_core *core)
{
    return (struct mu_core_guarding){.is_on = core->arming.policy.is_on,
                                     .is_gated = mu_arming_needs_guard_consent(core),
                                     .has_watchdog = mu_arming_needs_watchdog(core),
                                     .is_bound = mu_arming_is_armed(core)};
}

const char *
mu_core_list_awaited(const struct mu_core *core, struct mu_arena *arena)
{
    struct mu_text_buffer text;

    if (core->phase != MU_CORE_GATHERING || core->membership.is_decided || !core->membership.is_waiting_logged) {
        return NULL;
    }
    mu_text_buffer_init(&text, arena);
    mu_text_buffer_add(&text, "%s", "");
    for (uint32_t i = 0; i < core->nodelist_count; i++) {
        if (!mu_view_has_hello(core, core->nodelist[i].id)) {
            mu_text_buffer_add(&text, "%s%s", text.length > 0 ? ", " : "",
                               core->nodelist[i].name);
        }
    }
    return text.data;
}

const struct mu_core_splits *
mu_core_get_splits(const struct mu_core *core)
{
    return &core->membership.splits;
}

struct mu_core_takeover
mu_core_get_takeover(const struct mu_core *core)
{
    return core->links.takeover;
}

const char *
mu_core_list_unsupported(const struct mu_core *core, struct mu_arena *arena)
{
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, arena);
    for (uint32_t i = 0; i < core->nodelist_count; i++) {
        if (mu_gather_is_blocked_by(core, core->nodelist[i].id)) {
            mu_text_buffer_add(&text, "%s%s", text.length > 0 ? ", " : "",
                               core->nodelist[i].name);
        }
    }
    return text.data;
}

uint32_t
mu_core_find_outdated(const struct mu_core *core)
{
    for (uint32_t i = 0; i < core->membership.hellos_count; i++) {
        if (mu_gather_is_unsupported(core, core->membership.hellos[i].body.feature_level)) {
            return core->membership.hellos[i].node_id;
        }
    }
    return 0;
}

uint32_t
mu_core_find_substitute(const struct mu_core *core)
{
    const struct mu_core_hello *found = MU_FIND(
        hello, core->membership.hellos, core->membership.hellos_count,
        mu_machine_id_is_substitute(&core->state, mu_state_find_node(&core->state, hello->node_id),
                                    hello->body.boot_id, hello->body.machine_id));

    return found ? found->node_id : 0;
}

static bool
has_work(const struct mu_state *state)
{
    /* A finished plan is followed by another, which can have more actions. */
    if (state->config && state->actions_count > 0 && state->done_count == state->actions_count) {
        return true;
    }
    for (uint32_t i = 0; i < state->pending_ops_count; i++) {
        if (!mu_remotes_is_retrying_connection(state, state->pending_ops[i].op.resource)) {
            return true;
        }
    }
    return state->config && MU_ANY(action, state->actions, state->actions_count,
                                   state->remotes_count == 0 ||
                                       (action->run != MU_RUN_DONE &&
                                        !mu_remotes_is_retrying_connection(state, action->op.resource)));
}

/* Beside an older release, a half without fencing never decides that a guest is lost. If no plan
 * restarts its container, nothing happens until the host returns or is confirmed to be off. */
static bool
is_stranded_guest(const struct mu_state *state, const struct mu_state_node *node)
{
    return node->is_remote && node->remote.kind != MU_REMOTE_KIND_REMOTE &&
           node->remote.retry_ms == 0 && state->config && !state->config->options.fencing_enabled &&
           state->is_quorate && !mu_remotes_may_give_up(state, node);
}

bool
mu_core_is_idle(const struct mu_core *core)
{
    const struct mu_state *state = &core->state;

    if (core->phase != MU_CORE_ACTIVE || has_work(state)) {
        return false;
    }
    /* A proposal that these members cannot commit waits for an administrator. */
    if (state->proposal.is_present && !state->proposal.is_jobs && mu_apply_may_complete(state)) {
        return false;
    }
    if (mu_fence_any_pending(state)) {
        return false;
    }
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        if (state->nodes[i].state == MU_NODE_STATE_PENDING ||
            (state->nodes[i].state == MU_NODE_STATE_LOST_GRACE &&
             !mu_state_is_left_alone(&state->nodes[i]) &&
             !is_stranded_guest(state, &state->nodes[i]) &&
             !mu_gather_runs_outdated_daemon(core, state->nodes[i].id))) {
            return false;
        }
    }
    return !state->config || !mu_runner_is_outdated(state);
}

bool
mu_core_is_planning_suspended(const struct mu_core *core)
{
    const struct mu_state_node *coordinator =
        mu_state_find_node(&core->state, mu_view_coordinator(core));

    return core->coordination.is_suspended ||
           mu_crash_loop_get_suspension(core) != MU_SUSPENSION_NONE ||
           (coordinator && mu_state_get_attribute(coordinator, MU_SUSPENSION_ATTRIBUTE));
}

bool
mu_core_is_at_rest(const struct mu_core *core)
{
    const struct mu_config *config = core->state.config;

    return mu_core_is_idle(core) &&
           (!config || core->state.is_quorate || core->membership.is_provisional ||
            config->options.quorum_policy == MU_QUORUM_IGNORE);
}

const struct mu_snapshot *
mu_core_make_snapshot(const struct mu_core *core, struct mu_arena *arena,
                      int64_t wall_ms)
{
    const struct mu_snapshot *shared =
        mu_state_make_snapshot(&core->state, mu_view_coordinator(core), wall_ms, arena);
    struct mu_snapshot *snapshot = shared ? mu_arena_copy(arena, shared, sizeof(*shared)) : NULL;

    if (snapshot) {
        snapshot->suspension = mu_crash_loop_get_suspension(core);
    }
    return snapshot;
}

struct mu_effect *
mu_core_add(struct mu_core *core, enum mu_effect_type type)
{
    struct mu_effect *effect = mu_vec_add(&core->scratch, &core->effects);

    effect->type = type;
    return effect;
}

struct mu_trace *
mu_core_trace(struct mu_core *core, enum mu_trace_level level,
              enum mu_topic topic, const char *format, ...)
{
    struct mu_effect *effect = mu_core_add(core, MU_EFFECT_TRACE);
    va_list args;

    effect->trace.level = level;
    effect->trace.topic = topic;
    va_start(args, format);
    effect->trace.text = mu_text_vmake(&core->scratch, format, args);
    va_end(args);
    return &effect->trace;
}

struct mu_apply
mu_core_make_apply(struct mu_core *core, uint32_t node_id, uint64_t incarnation)
{
    return (struct mu_apply){.state = &core->state,
                             .draft = &core->draft,
                             .scratch = &core->scratch,
                             .sender_id = node_id,
                             .sender_incarnation = incarnation};
}

static void
node_query_settle(struct mu_core *core, const struct mu_outcome *outcome)
{
    const struct mu_state_node *node =
        mu_state_find_node(&core->state, outcome->node_id);
    bool is_answer = outcome->type == MU_OUTCOME_NODE_REPLY;
    struct mu_effect *effect;

    if (!node || (!is_answer && !mu_outbox_admit_query(core, outcome))) {
        return;
    }
    effect = mu_core_add(core, is_answer ? MU_EFFECT_NODE_REPLY : MU_EFFECT_NODE_QUERY);
    effect->node_query.node = node->name;
    effect->node_query.request = outcome->request;
    effect->node_query.is_for_us = !is_answer || outcome->index == core->node_id;
    effect->node_query.facts = outcome->text;
    effect->node_query.is_from_remote = node->is_remote;
}

static void
outcome_settle(struct mu_core *core, const struct mu_outcome *outcome)
{
    struct mu_effect *effect;

    switch (outcome->type) {
    case MU_OUTCOME_LAUNCH:
        mu_execution_launch(core, outcome->op_id);
        break;
    case MU_OUTCOME_FENCE:
        mu_execution_fence(core, outcome->op_id);
        break;
    case MU_OUTCOME_CANCEL:
        mu_execution_cancel(core, outcome->node_id, outcome->op_id);
        break;
    case MU_OUTCOME_ANSWER:
        if (outcome->incarnation == core->incarnation) {
            mu_client_answer(core, outcome);
        }
        break;
    case MU_OUTCOME_MAY_LEAVE:
        if (outcome->node_id == core->node_id) {
            mu_handover_allow_leave(core);
            leave_if_due(core);
        }
        break;
    case MU_OUTCOME_NODE_QUERY:
    case MU_OUTCOME_NODE_REPLY:
        node_query_settle(core, outcome);
        break;
    case MU_OUTCOME_JOBS_APPLIED:
        mu_core_add(core, MU_EFFECT_JOBS_APPLIED)->jobs_applied =
            (struct mu_effect_jobs_applied){.batch = outcome->index, .finished = outcome->finished};
        break;
    case MU_OUTCOME_LINK:
        mu_links_reconcile(core, outcome->node_id);
        break;
    case MU_OUTCOME_RESERVED:
        mu_storage_on_reserved(core, outcome->index, outcome->node_id);
        break;
    case MU_OUTCOME_READMITTED:
        mu_view_on_readmitted(core, outcome->node_id);
        break;
    case MU_OUTCOME_TRACE:
        effect = mu_core_add(core, MU_EFFECT_TRACE);
        effect->trace = outcome->trace;
        break;
    }
}

void
mu_core_settle_outcomes(struct mu_core *core, struct mu_apply *apply)
{
    for (size_t i = 0; i < apply->outcomes.count; i++) {
        outcome_settle(core, &apply->outcomes.items[i]);
    }
    if (apply->has_full_cleanup) {
        mu_view_clear_splits(core);
        mu_crash_loop_request_retry(core);
    }
    if (apply->has_forced_start) {
        mu_force_on_applied(core, apply);
    }
}
