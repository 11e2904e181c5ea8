/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Agents of this node: what was released for it, and what it repeats. */

#include <string.h>

#include "base/panic.h"
#include "base/text.h"
#include "model/names.h"
#include "model/params.h"
#include "node/core_private.h"
#include "node/work.h"
#include "replica/evidence.h"
#include "replica/fence.h"
#include "replica/removed.h"
#include "replica/runner.h"
#include "replica/safety.h"

/* Without a TICK for this long nothing new is launched: the others may have
 * formed a ring without us. Less than Corosync needs to do that. */
static const int64_t LEASE_MS = 3000;
static const int64_t REPORT_MS = 2000;
static const int64_t CHECK_AGAIN_MS = 100;
static const int64_t REST_MS = 10 * 1000;
/* Well within the default cluster-delay, by which a stop may exceed its timeout. */
static const int64_t PROBE_FOR_STOP_MS = 10000;
static const size_t MEMORY_SIZE_MIN = 1 << 20;

bool
mu_core_is_deaf(const struct mu_core *core, struct mu_instant now)
{
    return core->phase == MU_CORE_ACTIVE && now.ms - core->lease.renewed.ms > LEASE_MS;
}

static bool
is_lease_fresh(const struct mu_core *core)
{
    return core->phase == MU_CORE_ACTIVE && !core->lease.is_behind &&
           !mu_core_is_deaf(core, core->now);
}

/* What is under way for a resource on this node, or null. */
static const struct mu_pending_op *
flight_of(const struct mu_core *core, const char *resource)
{
    for (uint32_t i = 0; i < core->state.pending_ops_count; i++) {
        const struct mu_pending_op *flight = &core->state.pending_ops[i];

        if (flight->node_id == core->node_id &&
            strcmp(flight->op.resource, resource) == 0) {
            return flight;
        }
    }
    return NULL;
}

/* Whether the state knows anything of a resource on this node. */
static bool
is_known(const struct mu_core *core, const char *resource)
{
    const struct mu_state_node_history *history =
        mu_state_node_history(&core->state, core->node_id);

    for (uint32_t i = 0; i < history->count; i++) {
        const struct mu_state_history *row = &history->rows[i];

        if (strcmp(row->op.resource, resource) == 0) {
            return true;
        }
    }
    return flight_of(core, resource) != NULL;
}

/* The key under which the parameters of a resource are cached. */
static struct mu_op
params_key(const char *resource)
{
    return (struct mu_op){.resource = resource, .name = ""};
}

static struct mu_core_param_cache *
memory_find(const struct mu_core *core, struct mu_op op)
{
    for (size_t i = 0; i < core->execution.memories.count; i++) {
        struct mu_core_param_cache *memory = &core->execution.memories.items[i];

        if (mu_op_equal(mu_op_load(&memory->op), op)) {
            return memory;
        }
    }
    return NULL;
}

static const struct mu_pair *
pairs_copy(struct mu_arena *arena, const struct mu_pair *pairs, uint32_t count)
{
    struct mu_pair *copies = mu_arena_new(arena, struct mu_pair, count + 1);

    for (uint32_t i = 0; i < count; i++) {
        copies[i] = (struct mu_pair){mu_arena_strdup(arena, pairs[i].name),
                                     mu_arena_strdup(arena, pairs[i].value)};
    }
    return copies;
}

static bool
pairs_are_equal(const struct mu_core_param_cache *a, const struct mu_core_param_cache *b)
{
    if (a->pairs_count != b->pairs_count) {
        return false;
    }
    for (uint32_t i = 0; i < a->pairs_count; i++) {
        if (!mu_text_equal(a->pairs[i].name, b->pairs[i].name) ||
            !mu_text_equal(a->pairs[i].value, b->pairs[i].value)) {
            return false;
        }
    }
    return true;
}

/* Forgets what belongs to resources that are gone from this node, and what was
 * replaced, when that may be worth it. Effects of this step keep what they
 * refer to: they have it on the scratch arena. */
static void
memories_compact(struct mu_core *core)
{
    const struct mu_core_param_cache *items = core->execution.memories.items;
    size_t count = core->execution.memories.count;
    struct mu_arena former = core->execution.memory_arena;

    if (former.used < MEMORY_SIZE_MIN || former.used < 2 * core->execution.memory_live) {
        return;
    }
    mu_arena_init(&core->execution.memory_arena, former.size_max);
    memset(&core->execution.memories, 0, sizeof(core->execution.memories));
    for (size_t i = 0; i < count; i++) {
        if (is_known(core, items[i].op.resource)) {
            struct mu_core_param_cache *kept =
                mu_vec_add(&core->execution.memory_arena, &core->execution.memories);

            *kept = items[i];
            kept->pairs = pairs_copy(&core->execution.memory_arena, items[i].pairs,
                                     items[i].pairs_count);
        }
    }
    mu_arena_done(&former);
    core->execution.memory_live = core->execution.memory_arena.used;
}

/* Takes the pairs of 'told' for those that the resource, or its recurring
 * operation 'op', was told last. */
static void
remember(struct mu_core *core, const struct mu_core_param_cache *told, struct mu_op op)
{
    struct mu_core_param_cache *memory = memory_find(core, op);

    if (memory && pairs_are_equal(memory, told)) {
        return;
    }
    memories_compact(core);
    memory = memory_find(core, op);
    if (!memory) {
        memory = mu_vec_add(&core->execution.memory_arena, &core->execution.memories);
        mu_op_store(&memory->op, op);
    }
    memory->pairs =
        pairs_copy(&core->execution.memory_arena, told->pairs, told->pairs_count);
    memory->pairs_count = told->pairs_count;
}

/* Adds what only the plan knows to what the configuration says. */
static void
meta_add(struct mu_core *core, struct mu_exec_request *effect,
         const struct mu_pair *pairs, uint32_t count)
{
    struct mu_pair *meta = mu_arena_new(&core->scratch, struct mu_pair,
                                        effect->meta_count + count + 1);

    for (uint32_t i = 0; i < effect->meta_count; i++) {
        meta[i] = effect->meta[i];
    }
    for (uint32_t i = 0; i < count; i++) {
        meta[effect->meta_count + i] = pairs[i];
    }
    effect->meta = meta;
    effect->meta_count += count;
}

/* Until when what comes next for an instance waits for its running monitor. */
static struct mu_instant
yields_at(const struct mu_core *core, const struct mu_core_exec *monitor)
{
    return mu_instant_after(monitor->began,
                            mu_runner_patience_ms(&core->state));
}

static bool
is_monitor_of(const struct mu_core_exec *exec, const char *resource)
{
    return exec->exec_id != 0 && exec->kind == MU_CORE_EXEC_RECURRING &&
           strcmp(exec->op.resource, resource) == 0;
}

/* Tells whether an operation may begin now. A monitor of its instance that is
 * running may be setting the scores by which the next one is promoted, so it gets
 * a moment to end, and is ended after that. Nobody needs what it finds once the
 * instance stops. */
static bool
way_clear(struct mu_core *core, const struct mu_pending_op *flight)
{
    if (flight->task == MU_TASK_MONITOR) {
        return true;
    }
    for (size_t i = 0; i < core->execution.execs.count; i++) {
        const struct mu_core_exec *other = &core->execution.execs.items[i];

        if (flight->task != MU_TASK_STOP &&
            is_monitor_of(other, flight->op.resource) &&
            !mu_instant_is_due(yields_at(core, other), core->now)) {
            return false;
        }
    }
    for (size_t i = 0; i < core->execution.execs.count; i++) {
        const struct mu_core_exec *other = &core->execution.execs.items[i];

        if (is_monitor_of(other, flight->op.resource)) {
            mu_core_add(core, MU_EFFECT_KILL)->kill_exec_id = other->exec_id;
        }
    }
    return true;
}

static bool
is_move_to(const struct mu_core *core, const struct mu_pending_op *flight,
           uint32_t node_id)
{
    const struct mu_state_node *node =
        mu_state_find_node(&core->state, node_id);

    return flight->task == MU_TASK_MIGRATE_TO && node &&
           strcmp(flight->migrate_target, node->name) == 0;
}

static void
move_say(struct mu_core *core, const struct mu_pending_op *flight)
{
    struct mu_body_synced synced = {MU_SYNCED_MOVE | flight->op_id};

    if (!is_move_to(core, flight, core->node_id)) {
        return;
    }
    if (!mu_arming_admit(core)) {
        *mu_vec_add(&core->execution.arena, &core->execution.arrivals) = flight->op_id;
        return;
    }
    (void)mu_outbox_enqueue(core, MU_MSG_SYNCED, MU_LANE_RESULT,
                            mu_body_encode(&core->scratch, mu_body_synced, &synced));
}

void
mu_execution_say_moves(struct mu_core *core)
{
    for (uint32_t i = 0; i < core->state.pending_ops_count; i++) {
        move_say(core, &core->state.pending_ops[i]);
    }
}

static struct mu_core_exec *
exec_find(struct mu_core *core, uint64_t exec_id)
{
    for (size_t i = 0; i < core->execution.execs.count; i++) {
        if (core->execution.execs.items[i].exec_id == exec_id) {
            return &core->execution.execs.items[i];
        }
    }
    return NULL;
}

static struct mu_core_exec *
exec_add(struct mu_core *core, enum mu_core_exec_kind kind)
{
    struct mu_core_exec *exec = exec_find(core, 0);

    if (!exec) {
        exec = mu_vec_add(&core->execution.arena, &core->execution.execs);
    }
    *exec = (struct mu_core_exec){.exec_id = core->execution.next_exec_id++,
                                  .kind = kind,
                                  .began = core->now};
    return exec;
}

static void
params_resolve(struct mu_core *core, uint32_t primitive, const char *op_name,
               int64_t interval_ms, struct mu_params *ret_params)
{
    const struct mu_params_context context = {
        .config = core->state.config,
        .resource = primitive,
        .node = mu_state_node_status(&core->state, core->node_id, &core->scratch),
        .is_coordinator = mu_view_coordinator(core) == core->node_id,
        .now_ms = core->wall_ms};

    mu_params_resolve(&core->scratch, &context, op_name, interval_ms,
                      ret_params);
}

/* Returns how long to wait until the next run of what is repeated: at a moment
 * that interval-origin names, not sooner than after half an interval, or
 * 'usual_ms'. */
static int64_t
again_ms(const struct mu_params *params, int64_t interval_ms, int64_t usual_ms)
{
    if (!params->has_origin) {
        return usual_ms;
    }
    return params->start_delay_ms < interval_ms / 2
               ? params->start_delay_ms + interval_ms
               : params->start_delay_ms;
}

static void
params_fill(struct mu_core *core, struct mu_core_exec *exec, uint32_t primitive,
            struct mu_exec_request *effect)
{
    struct mu_params params;

    params_resolve(core, primitive, exec->op.name, exec->op.interval_ms, &params);
    mu_params_digest(&params, exec->params_digest);
    exec->again_ms = again_ms(&params, exec->op.interval_ms, exec->op.interval_ms);
    effect->params = params.params;
    effect->params_count = params.params_count;
    effect->meta = params.meta;
    effect->meta_count = params.meta_count;
    effect->timeout_ms = params.timeout_ms;
    /* The deadline of the operation includes this delay. A delayed recurring
     * operation is left out of the plan instead: see sched/start_delay.h. */
    if (exec->kind == MU_CORE_EXEC_FLIGHT && exec->op.interval_ms == 0 &&
        mu_state_level(&core->state) >= MU_FEATURE_START_DELAY) {
        effect->delay_ms = params.start_delay_ms;
    }
}

/* This daemon has never run the removed resource. Without its parameters most agents
 * fail to stop, and the node would be fenced. */
static void
params_recover(struct mu_core *core, struct mu_exec_request *effect)
{
    const struct mu_config *config =
        mu_removed_read_config(&core->scratch, &core->state, effect->op.resource);
    struct mu_state *former = mu_arena_new(&core->scratch, struct mu_state, 1);
    struct mu_params params;

    if (!config) {
        return;
    }
    *former = core->state;
    former->config = config;
    mu_params_resolve(
        &core->scratch,
        &(struct mu_params_context){
            .config = config,
            .resource = mu_state_find_primitive(config, effect->op.resource),
            .node = mu_state_node_status(former, core->node_id, &core->scratch),
            .now_ms = core->wall_ms},
        effect->op.name, 0, &params);
    effect->params = params.params;
    effect->params_count = params.params_count;
}

/* The agent that a change has replaced stops the resource with what it was told. */
static bool
is_by_former_agent(const struct mu_core *core, const struct mu_pending_op *flight)
{
    const struct mu_state_history *last =
        mu_evidence_find_last(&core->state, flight->node_id, flight->op.resource);

    return (flight->task == MU_TASK_STOP || flight->task == MU_TASK_DEMOTE) && last &&
           mu_evidence_has_former_agent(&core->state, last);
}

static struct mu_exec_request *
effect_fill(struct mu_core *core, struct mu_core_exec *exec, uint32_t primitive)
{
    const struct mu_config *config = core->state.config;
    struct mu_effect *effect;

    if (strcmp(exec->op.name, "stop") == 0) {
        mu_jobs_stop_bound(core, exec->op.resource);
    }
    effect = mu_core_add(core, MU_EFFECT_EXEC);
    effect->exec.exec_id = exec->exec_id;
    effect->exec.op.resource = mu_arena_strdup(&core->scratch, exec->op.resource);
    effect->exec.op.name = mu_arena_strdup(&core->scratch, exec->op.name);
    effect->exec.op.interval_ms = exec->op.interval_ms;
    if (primitive != MU_CONFIG_NONE && config) {
        const struct mu_config_resource *resource =
            &config->resources[primitive];

        effect->exec.agent_class = resource->agent_class;
        effect->exec.provider = resource->provider;
        effect->exec.type = resource->type;
        params_fill(core, exec, primitive, &effect->exec);
        remember(
            core,
            &(struct mu_core_param_cache){.pairs = effect->exec.params,
                                     .pairs_count = effect->exec.params_count},
            params_key(exec->op.resource));
    } else {
        const struct mu_core_param_cache *memory =
            memory_find(core, params_key(exec->op.resource));

        if (memory) {
            effect->exec.params =
                pairs_copy(&core->scratch, memory->pairs, memory->pairs_count);
            effect->exec.params_count = memory->pairs_count;
        } else {
            params_recover(core, &effect->exec);
        }
    }
    return &effect->exec;
}

static void
result_owe(struct mu_core *core, struct mu_body_result *result)
{
    struct mu_outbox_entry *owed =
        mu_outbox_enqueue(core, MU_MSG_RESULT, MU_LANE_RESULT,
                          mu_body_encode(&core->scratch, mu_body_result, result));

    owed->op_id = result->op_id;
}

static void
launch_refuse(struct mu_core *core, uint64_t op_id)
{
    result_owe(core, &(struct mu_body_result){.op_id = op_id,
                                              .result.end = MU_OP_END_CANCELLED,
                                              .result.rc = MU_RESULT_NOT_BEGUN});
}

/* A resource that is only presumed active is probed first, so that no stop runs where
 * the resource does not. */
static void
probe_substitute(const struct mu_core *core, const struct mu_pending_op *flight,
                 struct mu_core_exec *exec, struct mu_exec_request *effect)
{
    const struct mu_state_history *last =
        mu_evidence_find_last(&core->state, flight->node_id, flight->op.resource);

    if (flight->task == MU_TASK_STOP && last && mu_evidence_is_presumed(&core->state, last)) {
        exec->is_probe_for_stop = true;
        effect->op.name = "monitor";
        if (effect->timeout_ms > PROBE_FOR_STOP_MS) {
            effect->timeout_ms = PROBE_FOR_STOP_MS;
        }
    }
}

static void
launch(struct mu_core *core, uint64_t op_id, bool is_probed)
{
    const struct mu_pending_op *flight =
        mu_state_get_pending_op(&core->state, op_id);
    struct mu_core_exec *exec;
    struct mu_exec_request *effect;
    uint32_t primitive;

    if (!flight || flight->node_id != core->node_id) {
        return;
    }
    if ((mu_work_is_launch(flight) && !mu_arming_admit(core)) || !is_lease_fresh(core) ||
        !way_clear(core, flight)) {
        *mu_vec_add(&core->execution.arena, &core->execution.deferred) = op_id;
        return;
    }
    if (!mu_safety_may_begin(&core->state, flight)) {
        launch_refuse(core, op_id);
        return;
    }
    primitive = is_by_former_agent(core, flight)
                    ? MU_CONFIG_NONE
                    : mu_state_find_primitive(core->state.config, flight->op.resource);
    exec = exec_add(core, MU_CORE_EXEC_FLIGHT);
    exec->op_id = op_id;
    mu_op_store(&exec->op, flight->op);
    effect = effect_fill(core, exec, primitive);
    effect->agent_class = mu_names_agent_class(flight->agent.class_name);
    effect->provider = *flight->agent.provider ? flight->agent.provider : NULL;
    effect->type = flight->agent.type;
    effect->timeout_ms = flight->timeout_ms;
    meta_add(core, effect, flight->meta, flight->meta_count);
    if (!is_probed) {
        probe_substitute(core, flight, exec, effect);
    }
    if (flight->task == MU_TASK_NOTIFY) {
        mu_no_primary_hear(core, flight);
    }
    if (flight->op.interval_ms > 0) {
        remember(core,
                 &(struct mu_core_param_cache){.pairs = flight->meta,
                                          .pairs_count = flight->meta_count},
                 flight->op);
    }
}

void
mu_execution_hear_move(struct mu_core *core, uint32_t node_id, uint64_t op_id)
{
    const struct mu_pending_op *flight =
        mu_state_get_pending_op(&core->state, op_id);

    for (size_t i = 0; flight && i < core->execution.unheard.count; i++) {
        if (core->execution.unheard.items[i] == op_id &&
            is_move_to(core, flight, node_id)) {
            core->execution.unheard.items[i] =
                core->execution.unheard.items[--core->execution.unheard.count];
            launch(core, op_id, false);
            return;
        }
    }
}

/* Digests of what the resource has just been run with. */
static struct mu_state_parts
parts_make(struct mu_core *core, const struct mu_core_exec *exec,
           const struct mu_exec_result *event)
{
    const struct mu_core_param_cache *memory = memory_find(core, params_key(exec->op.resource));
    struct mu_state_parts parts = mu_state_no_parts();
    struct mu_params params = {0};
    char digest[MU_DIGEST_TEXT_SIZE];

    if (!memory || exec->op.interval_ms > 0) {
        return parts;
    }
    params.params = memory->pairs;
    params.params_count = memory->pairs_count;
    if (event->restart_params) {
        mu_params_digest_restart(&params, event->restart_params, digest);
        parts.restart_params = event->restart_params;
        parts.restart_digest = mu_arena_strdup(&core->scratch, digest);
    }
    if (event->private_params) {
        mu_params_digest_nonprivate(&params, event->private_params, digest);
        parts.private_params = event->private_params;
        parts.nonprivate_digest = mu_arena_strdup(&core->scratch, digest);
    }
    return parts;
}

static bool
is_look(const struct mu_core_exec *exec)
{
    return exec->kind == MU_CORE_EXEC_FLIGHT && exec->op.interval_ms == 0 &&
           strcmp(exec->op.name, "monitor") == 0;
}

static struct mu_core_move *
move_find(const struct mu_core *core, const char *resource)
{
    for (size_t i = 0; i < core->execution.moved.count; i++) {
        if (strcmp(core->execution.moved.items[i].resource, resource) == 0) {
            return &core->execution.moved.items[i];
        }
    }
    return NULL;
}

/* Returns whether the result of 'exec' is to tell of a move that nobody knows of.
 * Operations of one resource run one after the other: when a look ends, or the stop of
 * what was removed, the move has ended. It is told once: two nodes that both have one
 * to tell would make each other look for ever. */
static bool
move_tell(struct mu_core *core, const struct mu_core_exec *exec)
{
    const struct mu_state *state = &core->state;
    struct mu_core_move *move = move_find(core, exec->op.resource);
    bool is_telling =
        mu_state_find_primitive(state->config, exec->op.resource) == MU_CONFIG_NONE
            ? exec->op.interval_ms == 0
            : is_look(exec);

    if (!move || move->is_told || !is_telling) {
        return false;
    }
    move->is_told = true;
    return true;
}

static struct mu_op_result
result_make(const struct mu_core *core, const struct mu_exec_result *event)
{
    return (struct mu_op_result){.end = event->end,
                                 .rc = event->rc,
                                 .exec_ms = event->exec_ms,
                                 .wall_ms = core->wall_ms,
                                 .reason = event->exit_reason ? event->exit_reason : ""};
}

static void
flight_result(struct mu_core *core, const struct mu_core_exec *exec,
              const struct mu_exec_result *event)
{
    struct mu_body_result result = {
        .op_id = exec->op_id,
        .attempt = exec->attempt,
        .result = result_make(core, event),
        .params_digest = exec->params_digest,
        .parts = parts_make(core, exec, event),
        .has_moved = move_tell(core, exec),
    };

    result_owe(core, &result);
}

void
mu_execution_check_moves(struct mu_core *core)
{
    size_t kept = 0;

    for (size_t i = 0; i < core->execution.unheard.count; i++) {
        const struct mu_pending_op *flight =
            mu_state_get_pending_op(&core->state, core->execution.unheard.items[i]);
        const struct mu_state_node *target =
            flight ? mu_state_find_node_by_name(&core->state,
                                                flight->migrate_target)
                   : NULL;
        struct mu_core_exec exec = {0};

        if (target && mu_state_find_member(&core->state, target->id)) {
            core->execution.unheard.items[kept++] = core->execution.unheard.items[i];
        } else if (flight) {
            exec.op_id = flight->op_id;
            mu_op_store(&exec.op, flight->op);
            flight_result(core, &exec,
                          &(struct mu_exec_result){
                              .end = MU_OP_END_ERROR,
                              .rc = 1,
                              .exit_reason = "the target was lost before the "
                                             "move began"});
        }
    }
    core->execution.unheard.count = kept;
}

/* A live move that only its source knows of could arrive where nobody looks, should
 * the source be lost: it begins when its target knows, too. */
void
mu_execution_launch(struct mu_core *core, uint64_t op_id)
{
    const struct mu_pending_op *flight =
        mu_state_get_pending_op(&core->state, op_id);

    if (flight && flight->node_id == core->node_id &&
        flight->task == MU_TASK_MIGRATE_TO) {
        *mu_vec_add(&core->execution.arena, &core->execution.unheard) = op_id;
        return;
    }
    if (flight) {
        move_say(core, flight);
    }
    launch(core, op_id, false);
}

/* Whether the fencing has to wait: its device switches as many nodes from here as it
 * may. '*ret_is_begun' tells whether this try is one of them. */
static bool
is_device_busy(const struct mu_core *core, const struct mu_state_fence *fence,
               uint32_t device, bool *ret_is_begun)
{
    uint32_t count = 0;

    *ret_is_begun = false;
    for (size_t i = 0; i < core->execution.execs.count; i++) {
        const struct mu_core_exec *exec = &core->execution.execs.items[i];

        if (exec->exec_id != 0 && exec->kind == MU_CORE_EXEC_FENCE &&
            strcmp(exec->op.resource, fence->device) == 0) {
            count++;
            *ret_is_begun |=
                exec->op_id == fence->op_id && exec->attempt == fence->attempt;
        }
    }
    return count >= mu_fence_limit(&core->state, device);
}

void
mu_execution_fence(struct mu_core *core, uint64_t op_id)
{
    struct mu_state_fence *fence = mu_state_get_fence(&core->state, op_id);
    const struct mu_state_node *target;
    struct mu_fence_attempt attempt;
    struct mu_core_exec *exec;
    struct mu_exec_request *effect;
    bool is_begun;
    bool is_busy;

    if (!fence || fence->state != MU_FENCE_RUNNING ||
        fence->executor_id != core->node_id ||
        !mu_fence_describe(&core->state, fence, &core->scratch, &attempt)) {
        return;
    }
    if (attempt.is_lease && !(attempt.is_sbd && mu_revocation_is_left_to_sbd(core))) {
        return; /* See revocation.h. */
    }
    is_busy = is_device_busy(core, fence, attempt.device, &is_begun);
    if (is_begun) {
        return; /* It was said again while it waited. */
    }
    if (is_busy || !is_lease_fresh(core)) {
        *mu_vec_add(&core->execution.arena, &core->execution.deferred) = op_id;
        return;
    }
    target = mu_state_find_node(&core->state, fence->target_id);
    exec = exec_add(core, MU_CORE_EXEC_FENCE);
    exec->op_id = op_id;
    exec->attempt = fence->attempt;
    mu_op_store(&exec->op, (struct mu_op){fence->device, attempt.action, 0});
    effect = effect_fill(core, exec, attempt.device);
    effect->timeout_ms = attempt.timeout_ms;
    effect->delay_ms = attempt.delay_ms;
    effect->target = target->name;
    effect->target_port = attempt.port;
    effect->is_return = attempt.is_return;
}

void
mu_execution_cancel(struct mu_core *core, uint64_t op_id)
{
    for (size_t i = 0; i < core->execution.execs.count; i++) {
        struct mu_core_exec *exec = &core->execution.execs.items[i];

        if (exec->exec_id != 0 && exec->op_id == op_id) {
            mu_core_add(core, MU_EFFECT_KILL)->kill_exec_id = exec->exec_id;
            exec->op_id = 0;
        }
    }
}

void
mu_execution_run_unplanned(struct mu_core *core, const char *resource, const char *op_name)
{
    struct mu_core_exec *exec = exec_add(core, MU_CORE_EXEC_END);

    mu_op_store(&exec->op, (struct mu_op){resource, op_name, 0});
    (void)effect_fill(core, exec, mu_state_find_primitive(core->state.config, resource));
}

static struct mu_core_recurring *
recurring_find(struct mu_core *core, struct mu_op op)
{
    for (size_t i = 0; i < core->execution.recurring.count; i++) {
        struct mu_core_recurring *recurring = &core->execution.recurring.items[i];

        if (recurring->op.resource[0] && mu_op_equal(mu_op_load(&recurring->op), op)) {
            return recurring;
        }
    }
    return NULL;
}

static const struct mu_state_history *
row_find(const struct mu_core *core, struct mu_op op)
{
    const struct mu_state_history key = {
        .node_id = core->node_id, .op = op, .slot = MU_SLOT_RECURRING};

    return mu_state_find_history(&core->state, &key);
}

/* Whether what a monitor has found is worth a word: not while its instance is
 * being changed, nor by a monitor that nobody wants any more. An instance that is
 * being told something may well answer strangely, but it does run. */
static bool
is_heeded(const struct mu_core *core, const struct mu_core_exec *exec,
          const struct mu_exec_result *event)
{
    const struct mu_pending_op *flight = flight_of(core, exec->op.resource);

    return core->phase == MU_CORE_ACTIVE && event->end != MU_OP_END_CANCELLED &&
           (!flight || (flight->task == MU_TASK_NOTIFY &&
                        event->end == MU_OP_END_EXITED &&
                        event->rc == MU_RC_NOT_RUNNING));
}

/* Only news travels: what the state says already is not said again. */
static void
recurring_result(struct mu_core *core, const struct mu_core_exec *exec,
                 const struct mu_exec_result *event)
{
    struct mu_core_recurring *recurring = recurring_find(core, mu_op_load(&exec->op));
    const struct mu_state_history *row =
        row_find(core, mu_op_load(&exec->op));
    struct mu_body_recurring news = {.op = mu_op_load(&exec->op),
                                     .result = result_make(core, event)};
    bool is_ok = event->end == MU_OP_END_EXITED;

    if (!recurring || recurring->exec_id != exec->exec_id) {
        return; /* Cancelled meanwhile. */
    }
    recurring->exec_id = 0;
    if (!row || !is_heeded(core, exec, event)) {
        return;
    }
    if (is_ok == (row->status == MU_OP_STATUS_DONE) &&
        (!is_ok || event->rc == row->rc)) {
        return;
    }
    if (recurring->reported.ms != 0 &&
        core->now.ms - recurring->reported.ms < REPORT_MS) {
        return; /* The news is on its way. */
    }
    recurring->reported = core->now;
    (void)mu_outbox_send(
        core, MU_MSG_RECURRING, MU_LANE_RESULT,
        mu_body_encode(&core->scratch, mu_body_recurring, &news));
}

static void
probe_for_stop_result(struct mu_core *core, const struct mu_core_exec *exec,
                      const struct mu_exec_result *event)
{
    struct mu_exec_result stopped = *event;

    if (event->end != MU_OP_END_EXITED ||
        (event->rc != MU_RC_NOT_RUNNING && event->rc != MU_RC_NOT_INSTALLED)) {
        launch(core, exec->op_id, true);
        return;
    }
    stopped.rc = MU_RC_OK;
    stopped.exit_reason = NULL;
    flight_result(core, exec, &stopped);
}

void
mu_execution_result(struct mu_core *core, const struct mu_exec_result *event)
{
    struct mu_core_exec *found = exec_find(core, event->exec_id);
    struct mu_core_exec exec;

    if (!found) {
        return;
    }
    exec = *found;
    found->exec_id = 0;
    if (exec.kind == MU_CORE_EXEC_END) {
        mu_fenced_result(core, &exec, event);
    } else if (exec.kind == MU_CORE_EXEC_RECURRING) {
        recurring_result(core, &exec, event);
    } else if (exec.op_id != 0 && exec.is_probe_for_stop) {
        probe_for_stop_result(core, &exec, event);
    } else if (exec.op_id != 0) {
        flight_result(core, &exec, event);
    }
}

void
mu_execution_disown(struct mu_core *core)
{
    for (size_t i = 0; i < core->execution.execs.count; i++) {
        struct mu_core_exec *exec = &core->execution.execs.items[i];

        /* A shot that has not been fired yet, or is on its way, was decided by
         * a state that counts no more: the next one decides anew. So it does
         * about looks, which would pile up behind a long start. */
        if (exec->exec_id != 0 &&
            (exec->kind == MU_CORE_EXEC_FENCE || is_look(exec))) {
            mu_core_add(core, MU_EFFECT_KILL)->kill_exec_id = exec->exec_id;
        }
        if (exec->exec_id != 0 && strcmp(exec->op.name, "migrate_to") == 0) {
            mu_execution_note_move(core, exec->op.resource);
        }
        exec->op_id = 0;
    }
    for (size_t i = 0; i < core->execution.moved.count; i++) {
        core->execution.moved.items[i].is_told = false;
    }
    core->execution.deferred.count = 0;
    core->execution.unheard.count = 0;
    core->execution.arrivals.count = 0;
    core->execution.is_recurring_stale = true;
}

/* The first run of all was the operation that the plan asked for. From then on
 * they are spread, so that a hundred resources do not look at once. */
static void
recurring_add(struct mu_core *core, const struct mu_state_history *row)
{
    struct mu_core_recurring *recurring = recurring_find(core, row->op);
    uint32_t primitive =
        mu_state_find_primitive(core->state.config, row->op.resource);
    struct mu_params params = {.has_origin = false};
    struct mu_digest digest;

    if (recurring) {
        recurring->is_wanted = true;
        return;
    }
    for (size_t i = 0; i < core->execution.recurring.count && !recurring; i++) {
        if (!core->execution.recurring.items[i].op.resource[0]) {
            recurring = &core->execution.recurring.items[i];
        }
    }
    if (!recurring) {
        recurring = mu_vec_add(&core->execution.arena, &core->execution.recurring);
    }
    *recurring = (struct mu_core_recurring){.is_wanted = true};
    mu_op_store(&recurring->op, row->op);
    digest = mu_digest_of(row->op.resource, strlen(row->op.resource));
    if (primitive != MU_CONFIG_NONE) {
        params_resolve(core, primitive, row->op.name, row->op.interval_ms,
                       &params);
    }
    recurring->due = mu_instant_after(
        core->now,
        again_ms(&params, row->op.interval_ms,
                 row->op.interval_ms / 2 +
                     (int64_t)(digest.low %
                               (uint64_t)(row->op.interval_ms / 2 + 1))));
}

/* Brings the list of what is repeated in line with the state's history. A run that
 * is under way may end; see way_clear(). */
static void
recurring_refresh(struct mu_core *core)
{
    const struct mu_state *state = &core->state;
    const struct mu_state_node_history *history = mu_state_node_history(state, core->node_id);

    core->execution.is_recurring_stale = false;
    for (size_t i = 0; i < core->execution.recurring.count; i++) {
        core->execution.recurring.items[i].is_wanted = false;
    }
    for (uint32_t i = 0; i < history->count; i++) {
        const struct mu_state_history *row = &history->rows[i];

        if (row->slot == MU_SLOT_RECURRING) {
            recurring_add(core, row);
        }
    }
    for (size_t i = 0; i < core->execution.recurring.count; i++) {
        struct mu_core_recurring *recurring = &core->execution.recurring.items[i];

        if (!recurring->is_wanted) {
            recurring->op.resource[0] = '\0';
        }
    }
}

static bool
is_to_end(const struct mu_core *core, const struct mu_core_recurring *recurring)
{
    for (uint32_t i = 0; i < core->state.actions_count; i++) {
        const struct mu_state_action *action = &core->state.actions[i];

        if (action->task == MU_TASK_CANCEL &&
            action->node_id == core->node_id &&
            mu_op_equal(action->op, mu_op_load(&recurring->op))) {
            return true;
        }
    }
    return false;
}

/* A change of role does not wait for one more look at the role that is left, unless
 * the change does not come: somebody may be hanging over the news of it. */
static bool
makes_room(const struct mu_core *core, struct mu_core_recurring *recurring)
{
    if (!is_to_end(core, recurring)) {
        recurring->rests_until = (struct mu_instant){.ms = 0};
        return false;
    }
    if (recurring->rests_until.ms == 0) {
        recurring->rests_until = mu_instant_after(core->now, REST_MS);
    }
    return !mu_instant_is_due(recurring->rests_until, core->now);
}

/* Tells whether an instance is left to what is under way for it. One that hangs
 * over what it is being told may have died of it: half of the time that it has for
 * that, and it is watched again. */
static bool
is_left_alone(const struct mu_core *core, const char *resource)
{
    const struct mu_pending_op *flight = flight_of(core, resource);

    return flight && (flight->task != MU_TASK_NOTIFY ||
                      mu_runner_age_ms(&core->state, flight) <
                          flight->timeout_ms / 2);
}

/* Tells whether it watches a role that the resource has left since: the plan ends
 * such a monitor later, and until then it would find only what is wanted. */
static bool
is_of_former_role(const struct mu_core *core,
                  const struct mu_core_recurring *recurring)
{
    const struct mu_state_history *row =
        row_find(core, mu_op_load(&recurring->op));
    const struct mu_state_history *last = mu_state_find_history(
        &core->state,
        &(struct mu_state_history){.node_id = core->node_id,
                                   .op.resource = recurring->op.resource,
                                   .slot = MU_SLOT_LAST});
    enum mu_op_task task =
        last ? mu_names_op_task(last->op.name) : MU_OP_TASK_OTHER;
    bool is_for_promoted = row && row->expected_rc == MU_RC_PROMOTED;

    return row && last && last->status == MU_OP_STATUS_DONE && last->rc == 0 &&
           (is_for_promoted ? task == MU_OP_TASK_DEMOTE
                            : task == MU_OP_TASK_PROMOTE);
}

/* Until its node has joined, what is recorded of it is an earlier daemon's. Who is to be
 * fenced meanwhile stays so for long. */
static bool
has_joined(const struct mu_core *core)
{
    const struct mu_state_node *own = mu_state_find_node(&core->state, core->node_id);

    return own &&
           (own->state == MU_NODE_STATE_ACTIVE || own->state == MU_NODE_STATE_LEAVING);
}

static void
recurring_run(struct mu_core *core, struct mu_core_recurring *recurring)
{
    uint32_t primitive =
        mu_state_find_primitive(core->state.config, recurring->op.resource);
    const struct mu_core_param_cache *memory;
    struct mu_core_exec *exec;
    struct mu_exec_request *effect;

    recurring->due = mu_instant_after(core->now, recurring->op.interval_ms);
    if (makes_room(core, recurring) || recurring->exec_id != 0 ||
        is_left_alone(core, recurring->op.resource) ||
        primitive == MU_CONFIG_NONE || is_of_former_role(core, recurring)) {
        return;
    }
    if (!has_joined(core) && !memory_find(core, mu_op_load(&recurring->op))) {
        return; /* Told less than before, its agent might find a fault where none is. */
    }
    exec = exec_add(core, MU_CORE_EXEC_RECURRING);
    exec->op = recurring->op;
    recurring->exec_id = exec->exec_id;
    recurring->is_to_choose = false;
    effect = effect_fill(core, exec, primitive);
    recurring->due = mu_instant_after(core->now, exec->again_ms);
    mu_assert(effect->timeout_ms >= 0);
    effect->is_beside = flight_of(core, recurring->op.resource) != NULL;
    memory = memory_find(core, mu_op_load(&recurring->op));
    if (memory) {
        meta_add(core, effect,
                 pairs_copy(&core->scratch, memory->pairs, memory->pairs_count),
                 memory->pairs_count);
    }
}

static bool
is_work(const struct mu_core *core, uint64_t op_id)
{
    for (uint32_t i = 0; i < core->state.pending_ops_count; i++) {
        if (core->state.pending_ops[i].op_id == op_id) {
            return mu_work_is_launch(&core->state.pending_ops[i]);
        }
    }
    return false;
}

bool
mu_execution_has_waiting_work(const struct mu_core *core)
{
    for (size_t i = 0; i < core->execution.deferred.count; i++) {
        if (is_work(core, core->execution.deferred.items[i])) {
            return true;
        }
    }
    return core->execution.arrivals.count > 0;
}

void
mu_execution_give_back(struct mu_core *core)
{
    size_t kept = 0;

    for (size_t i = 0; i < core->execution.deferred.count; i++) {
        uint64_t op_id = core->execution.deferred.items[i];

        if (is_work(core, op_id)) {
            launch_refuse(core, op_id);
        } else {
            core->execution.deferred.items[kept++] = op_id;
        }
    }
    core->execution.deferred.count = kept;
}

/* The target of a live migration agrees to it once its guard has accepted the work. Only the
 * source can give it back, and does so when the target has published that it has no lease. */
static void
migrations_consider(struct mu_core *core)
{
    size_t count = core->execution.arrivals.count;
    size_t kept = 0;

    core->execution.arrivals.count = 0;
    for (size_t i = 0; i < count; i++) {
        const struct mu_pending_op *op =
            mu_state_get_pending_op(&core->state, core->execution.arrivals.items[i]);

        if (op) {
            move_say(core, op);
        }
    }
    for (size_t i = 0; i < core->execution.unheard.count; i++) {
        uint64_t op_id = core->execution.unheard.items[i];
        const struct mu_pending_op *op = mu_state_get_pending_op(&core->state, op_id);

        if (op && mu_lease_report_is_lapsed(core, op->migrate_target)) {
            launch_refuse(core, op_id);
        } else {
            core->execution.unheard.items[kept++] = op_id;
        }
    }
    core->execution.unheard.count = kept;
}

void
mu_execution_consider(struct mu_core *core)
{
    if (core->execution.is_fenced) {
        return; /* What we run is being ended, not looked after. */
    }
    if (core->execution.is_recurring_stale) {
        recurring_refresh(core);
    }
    if (core->phase == MU_CORE_ACTIVE) {
        migrations_consider(core);
    }
    if (core->execution.deferred.count > 0 && mu_execution_may_begin(core)) {
        size_t count = core->execution.deferred.count;

        for (size_t i = 0; i < count; i++) {
            uint64_t op_id = core->execution.deferred.items[i];

            /* Each asks again whether it is still wanted: the target of a fencing may
             * have come back meanwhile, or somebody else have switched it. */
            launch(core, op_id, false);
            mu_execution_fence(core, op_id);
        }
        /* Some were put off again, and stand behind. */
        core->execution.deferred.count -= count;
        memmove(core->execution.deferred.items, core->execution.deferred.items + count,
                core->execution.deferred.count * sizeof(*core->execution.deferred.items));
    }
    for (size_t i = 0; i < core->execution.recurring.count; i++) {
        struct mu_core_recurring *recurring = &core->execution.recurring.items[i];

        if (mu_no_primary_is_due(core, recurring)) {
            recurring->is_to_choose = false;
            recurring->due = core->now;
        }
        if (recurring->op.resource[0] &&
            mu_instant_is_due(recurring->due, core->now)) {
            recurring_run(core, recurring);
        }
    }
}

void
mu_execution_check(struct mu_core *core, const char *resource)
{
    for (size_t i = 0; i < core->execution.recurring.count; i++) {
        struct mu_core_recurring *recurring = &core->execution.recurring.items[i];

        if (strcmp(recurring->op.resource, resource) == 0 &&
            strcmp(recurring->op.name, "monitor") == 0) {
            /* One that runs may have looked before the change. */
            recurring->due = mu_instant_after(
                core->now, recurring->exec_id != 0 ? CHECK_AGAIN_MS : 0);
        }
    }
}

struct mu_instant
mu_execution_deadline(const struct mu_core *core)
{
    struct mu_instant deadline = MU_INSTANT_NEVER;

    for (size_t i = 0; !core->execution.is_fenced && i < core->execution.recurring.count; i++) {
        const struct mu_core_recurring *recurring = &core->execution.recurring.items[i];

        if (recurring->op.resource[0]) {
            deadline = mu_instant_min(deadline, recurring->due);
        }
    }
    for (size_t i = 0; core->execution.deferred.count > 0 && i < core->execution.execs.count; i++) {
        const struct mu_core_exec *exec = &core->execution.execs.items[i];

        if (is_monitor_of(exec, exec->op.resource) &&
            !mu_instant_is_due(yields_at(core, exec), core->now)) {
            deadline = mu_instant_min(deadline, yields_at(core, exec));
        }
    }
    return deadline;
}

/* What came while this daemon was frozen can be out of date: one message starts
 * what a later one finds running elsewhere. Our own word comes behind them all: any,
 * or one that promises no epoch and so changes nothing. */
bool
mu_execution_may_begin(struct mu_core *core)
{
    struct mu_body_promised nothing = {0};

    if (core->lease.is_behind && core->lease.behind_sequence == 0 &&
        core->phase == MU_CORE_ACTIVE) {
        (void)mu_outbox_send(
            core, MU_MSG_PROMISED, MU_LANE_VIEW,
            mu_body_encode(&core->scratch, mu_body_promised, &nothing));
    }
    return is_lease_fresh(core);
}

void
mu_execution_note_move(struct mu_core *core, const char *resource)
{
    if (!move_find(core, resource)) {
        mu_vec_add(&core->boot_arena, &core->execution.moved)->resource =
            mu_arena_strdup(&core->boot_arena, resource);
    }
}

void
mu_execution_boot(struct mu_core *core, const struct mu_event_boot *event)
{
    for (uint32_t i = 0; i < event->moved_count; i++) {
        mu_execution_note_move(core, event->moved[i]);
    }
    /* Numbers of one life must not be taken for those of another. */
    core->execution.next_exec_id = ((event->incarnation & 0xffffff) << 32) + 1;
}

void
mu_execution_invalidate(struct mu_core *core)
{
    core->execution.is_recurring_stale = true;
}
