/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "node/agents.h"

#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "model/exposure.h"
#include "model/names.h"
#include "node/core_private.h"
#include "node/health.h"
#include "replica/earlier.h"
#include "replica/evidence.h"
#include "replica/feature.h"
#include "replica/former_agent.h"
#include "replica/former_params.h"
#include "replica/old_reason.h"
#include "replica/removed.h"

struct mu_agents *
mu_agents_find_for_node(struct mu_core *core, uint32_t node_id)
{
    struct mu_core_link *link;

    if (node_id == core->node_id) {
        return &core->execution.local;
    }
    link = mu_links_find(core, node_id);
    return link && link->phase == MU_LINK_PHASE_UP ? &link->agents : NULL;
}

void
mu_agents_clear(struct mu_agents *agents)
{
    agents->serial = 0;
    agents->execs.count = 0;
    agents->recurring.count = 0;
    agents->deferred.count = 0;
    agents->delays.count = 0;
    agents->unheard.count = 0;
    agents->arrivals.count = 0;
    mu_health_clear(agents);
}

bool
mu_agents_has_op_id(const mu_agents_op_ids *list, uint64_t op_id)
{
    return MU_ANY(item, list->items, list->count, *item == op_id);
}

void
mu_agents_add_op_id(struct mu_core *core, mu_agents_op_ids *list, uint64_t op_id)
{
    if (!mu_agents_has_op_id(list, op_id)) {
        *mu_vec_add(&core->execution.arena, list) = op_id;
    }
}

const struct mu_pending_op *
mu_agents_find_pending(const struct mu_core *core, const struct mu_agents *agents,
                       const char *resource)
{
    const struct mu_state_node *node = mu_state_find_node(&core->state, agents->node_id);
    const struct mu_pending_op *pending = NULL;

    while (node && (pending = mu_state_next_pending_op(&core->state, node, pending))) {
        if (strcmp(pending->op.resource, resource) == 0) {
            break;
        }
    }
    return pending;
}

struct mu_core_exec *
mu_agents_find_exec(struct mu_agents *agents, uint64_t exec_id)
{
    return MU_FIND(exec, agents->execs.items, agents->execs.count, exec->exec_id == exec_id);
}

struct mu_core_exec *
mu_agents_add_exec(struct mu_core *core, struct mu_agents *agents, enum mu_core_exec_kind kind,
                   struct mu_op op)
{
    struct mu_core_exec *exec = mu_agents_find_exec(agents, 0);

    if (!exec) {
        exec = mu_vec_add(&core->execution.arena, &agents->execs);
    }
    *exec = (struct mu_core_exec){
        .exec_id = core->execution.next_exec_id++, .kind = kind, .began = core->now};
    mu_op_copy_to_buffer(&exec->op, op);
    return exec;
}

static struct mu_params_context
params_context_make(struct mu_core *core, uint32_t node_id, uint32_t primitive)
{
    return (struct mu_params_context){
        .config = core->state.config,
        .resource = primitive,
        .node = mu_state_node_status(&core->state, node_id, &core->scratch),
        .is_coordinator = mu_view_coordinator(core) == node_id,
        .now_ms = core->wall_ms};
}

struct mu_params
mu_agents_resolve_params(struct mu_core *core, uint32_t node_id, uint32_t primitive,
                         struct mu_op op)
{
    const struct mu_params_context context = params_context_make(core, node_id, primitive);
    struct mu_params params;

    mu_params_resolve(&core->scratch, &context, op.name, op.interval_ms, &params);
    return params;
}

/* A node can claim that any resource is active on it, and so cause these operations. If the
 * resource was once allowed there, the remote daemon fills in the values that it was given then. */
static void
secrets_mask(struct mu_core *core, const struct mu_params_context *context,
             struct mu_core_exec *exec, struct mu_exec_request *request)
{
    static const char *const NAMES[] = {"monitor", "stop", "demote", "notify", "migrate_to"};
    const struct mu_pair *masked = request->params;

    for (size_t i = 0; i < sizeof(NAMES) / sizeof(NAMES[0]); i++) {
        if (strcmp(exec->op.name, NAMES[i]) == 0) {
            masked =
                mu_exposure_mask_secrets(&core->scratch, request->params, request->params_count);
        }
    }
    if (masked != request->params && !mu_exposure_may_run_on_remote(context)) {
        request->params = masked;
        exec->is_masked = true;
    }
}

bool
mu_agents_is_forbidden_on_remote(struct mu_core *core, const struct mu_agents *agents,
                                 const char *resource)
{
    uint32_t primitive = mu_state_find_primitive(core->state.config, resource);
    struct mu_params_context context;

    if (primitive == MU_CONFIG_NONE) {
        return false;
    }
    context = params_context_make(core, agents->node_id, primitive);
    return !mu_exposure_may_run_on_remote(&context);
}

void
mu_agents_limit_remote_result(struct mu_core *core, const struct mu_agents *agents,
                              const struct mu_core_exec *exec, struct mu_link_done *done)
{
    struct mu_exec_result *result = &done->result;
    bool is_withheld = false;

    if (result->rc == MU_RC_NOT_CONFIGURED &&
        mu_agents_is_forbidden_on_remote(core, agents, exec->op.resource)) {
        result->rc = MU_RC_INVALID_PARAM;
    }
    for (uint32_t i = 0; exec->is_masked && i < done->params_count; i++) {
        is_withheld |= strstr(done->params[i].value, MU_NAMES_HIDDEN) != NULL;
    }
    if (is_withheld && strcmp(exec->op.name, "stop") == 0 &&
        (result->end != MU_OP_END_EXITED || result->rc != MU_RC_OK)) {
        result->exit_reason = "the agent got no secrets, because the resource may not run on this "
                              "node; stop it there by hand or allow it there, then clean it up";
    }
}

static void
request_fill_from_config(struct mu_core *core, const struct mu_agents *agents,
                         struct mu_core_exec *exec, uint32_t primitive,
                         struct mu_exec_request *request)
{
    const struct mu_config *config = core->state.config;
    const struct mu_config_resource *resource = &config->resources[primitive];
    const struct mu_params params =
        mu_agents_resolve_params(core, agents->node_id, primitive, request->op);

    mu_params_digest(&params, exec->params_digest);
    exec->again_ms =
        mu_recurring_next_delay_ms(&params, exec->op.interval_ms, exec->op.interval_ms);
    exec->timeout_ms = params.timeout_ms;
    exec->limit_ms = params.timeout_ms;
    request->agent_class = resource->agent_class;
    request->provider = resource->provider;
    request->type = resource->type;
    request->params = params.params;
    request->params_count = params.params_count;
    request->meta = params.meta;
    request->meta_count = params.meta_count;
    request->timeout_ms = params.timeout_ms;
    /* The deadline of the operation includes this delay. A delayed recurring operation is left out
     * of the plan instead: see sched/start_delay.h. */
    if (exec->kind == MU_CORE_EXEC_FLIGHT && exec->op.interval_ms == 0) {
        request->delay_ms = params.start_delay_ms;
    }
    if (!params.is_timeout_set) {
        mu_overtime_allow_longer_timeout(core, agents, exec, request);
    }
    if (resource->guest_node != MU_CONFIG_NONE &&
        config->nodes[resource->guest_node].remote_kind == MU_REMOTE_KIND_BUNDLE) {
        request->replica_node = config->nodes[resource->guest_node].name;
    }
}

static struct mu_params_context
earlier_context_make(struct mu_core *core, uint32_t node_id, const struct mu_config *config,
                     const char *resource)
{
    struct mu_state *former = mu_arena_copy(&core->scratch, &core->state, sizeof(core->state));

    former->config = config;
    return (struct mu_params_context){.config = config,
                                      .resource = mu_state_find_primitive(config, resource),
                                      .node = mu_state_node_status(former, node_id, &core->scratch),
                                      .now_ms = core->wall_ms};
}

static bool
has_run_with(const struct mu_state_history *row, const struct mu_params *params)
{
    char digest[MU_CORE_DIGEST_SIZE];

    mu_params_digest(params, digest);
    return mu_text_equal(digest, row->params_digest);
}

static bool
cached_params_find(struct mu_core *core, const struct mu_agents *agents,
                   const struct mu_state_history *row, struct mu_params *ret_params)
{
    *ret_params = (struct mu_params){0};
    return !agents->link &&
           mu_param_cache_get(core, mu_param_cache_key(row->op.resource), &ret_params->params,
                              &ret_params->params_count) &&
           has_run_with(row, ret_params);
}

/* Finds the parameters of the operation 'name' in the revision with which 'row' has run. */
static bool
earlier_params_find(struct mu_core *core, const struct mu_state_history *row, const char *name,
                    struct mu_params *ret_params)
{
    const struct mu_revisions *log = &core->state.revisions;
    size_t budget = MU_EARLIER_SIZE_MAX + core->state.config_xml.size;

    for (uint32_t i = log->count; i > 1; i--) {
        const struct mu_config *config =
            mu_earlier_read(&core->scratch, &core->state, &log->items[i - 2], &budget);
        struct mu_params_context context;

        if (mu_state_find_primitive(config, row->op.resource) == MU_CONFIG_NONE) {
            break;
        }
        context = earlier_context_make(core, row->node_id, config, row->op.resource);
        mu_params_resolve(&core->scratch, &context, row->op.name, 0, ret_params);
        if (has_run_with(row, ret_params)) {
            mu_params_resolve(&core->scratch, &context, name, 0, ret_params);
            return true;
        }
    }
    return false;
}

/* With changed parameters, the agent would stop another address or mount than the active one. */
static void
active_params_restore(struct mu_core *core, const struct mu_agents *agents,
                      struct mu_core_exec *exec, uint32_t primitive,
                      struct mu_exec_request *request)
{
    const struct mu_state_history *row =
        mu_text_equal(request->op.name, "monitor")
            ? mu_former_params_find(&core->scratch, &core->state, agents->node_id,
                                    request->op.resource)
            : mu_evidence_find_last_op(&core->state, agents->node_id, request->op.resource);
    char digest[MU_CORE_DIGEST_SIZE];
    struct mu_params params;

    if (!row || !*row->params_digest || mu_text_equal(row->params_digest, exec->params_digest) ||
        !mu_former_params_are_active(row)) {
        return;
    }
    params = mu_agents_resolve_params(core, agents->node_id, primitive, row->op);
    mu_params_digest(&params, digest);
    if (mu_text_equal(digest, row->params_digest)) {
        return;
    }
    /* If either operation has parameters of its own, the cache is only the last resort. */
    if ((mu_text_equal(digest, exec->params_digest) &&
         cached_params_find(core, agents, row, &params)) ||
        earlier_params_find(core, row, request->op.name, &params) ||
        cached_params_find(core, agents, row, &params)) {
        request->params = params.params;
        request->params_count = params.params_count;
        mu_params_digest(&params, exec->params_digest);
    }
}

/* No daemon remembers the removed resource. Without its parameters most agents fail to stop, and
 * the node would be fenced. */
static void
removed_params_recover(struct mu_core *core, const struct mu_agents *agents,
                       struct mu_core_exec *exec, struct mu_exec_request *request)
{
    const struct mu_pending_op *pending = mu_state_find_pending_op(&core->state, exec->op_id);
    const struct mu_config *config = mu_removed_read_config(
        &core->scratch, &core->state, request->op.resource, pending ? &pending->agent : NULL);
    struct mu_params_context context;
    struct mu_params params;

    if (!config && pending) {
        config = mu_removed_read_config(&core->scratch, &core->state, request->op.resource, NULL);
    }
    if (!config) {
        return;
    }
    context = earlier_context_make(core, agents->node_id, config, request->op.resource);
    mu_params_resolve(&core->scratch, &context, request->op.name, 0, &params);
    request->params = params.params;
    request->params_count = params.params_count;
    request->timeout_ms = params.timeout_ms;
    if (agents->link) {
        secrets_mask(core, &context, exec, request);
    }
}

static void
op_timeout_save(struct mu_core *core, uint32_t primitive, struct mu_op op)
{
    int64_t timeout_ms = mu_agents_resolve_params(core, core->node_id, primitive, op).timeout_ms;
    const struct mu_pair pair = {"timeout",
                                 mu_text_make(&core->scratch, "%lld", (long long)timeout_ms)};

    mu_param_cache_put(core, op, &pair, 1);
}

/* Keeps the resource's own timeouts for the operations that can follow its removal. */
static void
removal_timeouts_save(struct mu_core *core, uint32_t primitive, const char *name)
{
    const struct mu_config_resource *resource = &core->state.config->resources[primitive];

    for (uint32_t i = 0; i < resource->ops_count; i++) {
        if (mu_names_is_among(resource->ops[i].name, "stop demote")) {
            op_timeout_save(core, primitive, (struct mu_op){name, resource->ops[i].name, 0});
        }
    }
    if (mu_params_is_container(resource)) {
        op_timeout_save(core, primitive, (struct mu_op){name, "stop", 0});
    }
}

/* Sets the parameters and the timeout that the resource had. The timeout is 0 if unknown. */
static void
request_fill_for_removed(struct mu_core *core, const struct mu_agents *agents,
                         struct mu_core_exec *exec, struct mu_exec_request *request)
{
    const struct mu_pending_op *pending = mu_state_find_pending_op(&core->state, exec->op_id);
    const struct mu_op key = mu_param_cache_key(request->op.resource);
    const struct mu_pair *timeout;
    uint32_t count;

    if (!agents->link && pending && mu_former_agent_is_probe(&core->state, pending)) {
        /* The cache has the parameters of the new agent, and a stop might follow. */
        removed_params_recover(core, agents, exec, request);
        mu_param_cache_put(core, key, request->params, request->params_count);
    } else if (agents->link ||
               !mu_param_cache_get(core, key, &request->params, &request->params_count)) {
        removed_params_recover(core, agents, exec, request);
    } else if (request->op.interval_ms > 0 ||
               !mu_param_cache_get(core, request->op, &timeout, &count) ||
               mu_text_parse_int64(timeout->value, &request->timeout_ms) < 0) {
        request->timeout_ms = 0;
    }
}

/* A monitor or a notification only fills an empty cache, as after a restart of the daemon. */
static void
params_save(struct mu_core *core, const struct mu_exec_request *request)
{
    const struct mu_op key = mu_param_cache_key(request->op.resource);
    const struct mu_pair *cached;
    uint32_t count;

    if ((request->op.interval_ms == 0 && !mu_text_equal(request->op.name, "notify")) ||
        !mu_param_cache_get(core, key, &cached, &count)) {
        mu_param_cache_put(core, key, request->params, request->params_count);
    }
}

struct mu_link_do
mu_agents_prepare_request(struct mu_core *core, struct mu_agents *agents, struct mu_core_exec *exec,
                          uint32_t primitive)
{
    struct mu_link_do run = {
        .is_removed = primitive == MU_CONFIG_NONE || !core->state.config,
        .request = {.exec_id = exec->exec_id,
                    .op = {.resource = mu_arena_strdup(&core->scratch, exec->op.resource),
                           .name = mu_arena_strdup(&core->scratch, exec->op.name),
                           .interval_ms = exec->op.interval_ms}}};
    struct mu_exec_request *request = &run.request;
    const struct mu_op key = mu_param_cache_key(request->op.resource);

    if (strcmp(exec->op.name, "stop") == 0) {
        mu_jobs_stop_for_resource(core, agents->node_id, exec->op.resource);
    }
    if (run.is_removed) {
        request_fill_for_removed(core, agents, exec, request);
        return run;
    }
    request_fill_from_config(core, agents, exec, primitive, request);
    if (exec->op.interval_ms == 0 && mu_names_is_among(exec->op.name, "stop demote monitor")) {
        active_params_restore(core, agents, exec, primitive, request);
    }
    if (agents->link) {
        const struct mu_params_context context =
            params_context_make(core, agents->node_id, primitive);

        secrets_mask(core, &context, exec, request);
    } else if (!mu_evidence_runs_former_agent(&core->state, core->node_id, key.resource)) {
        params_save(core, request);
        removal_timeouts_save(core, primitive, request->op.resource);
    }
    return run;
}

void
mu_agents_add_meta(struct mu_core *core, struct mu_link_do *run, const struct mu_pair *pairs,
                   uint32_t count)
{
    struct mu_exec_request *request = &run->request;
    struct mu_pair *meta =
        mu_arena_new(&core->scratch, struct mu_pair, request->meta_count + count + 1);

    for (uint32_t i = 0; i < request->meta_count; i++) {
        meta[i] = request->meta[i];
    }
    for (uint32_t i = 0; i < count; i++) {
        meta[request->meta_count + i] = pairs[i];
    }
    request->meta = meta;
    request->meta_count += count;
    run->planned_count = count;
}

void
mu_agents_start_operation(struct mu_core *core, struct mu_agents *agents,
                          const struct mu_link_do *run)
{
    struct mu_effect_link *effect;

    if (!agents->link) {
        mu_core_add(core, MU_EFFECT_EXEC)->exec = run->request;
        return;
    }
    effect = mu_links_send(
        core, agents->link,
        &(struct mu_link_frame){.type = MU_LINK_DO, .number = run->request.exec_id, .run = *run});
    if (strcmp(run->request.op.name, "start") == 0) {
        effect->key_node = run->request.replica_node;
    }
}

void
mu_agents_kill_operation(struct mu_core *core, struct mu_agents *agents, uint64_t exec_id)
{
    if (agents->link) {
        (void)mu_links_send(core, agents->link,
                            &(struct mu_link_frame){.type = MU_LINK_KILL, .number = exec_id});
    } else {
        mu_core_add(core, MU_EFFECT_KILL)->kill_exec_id = exec_id;
    }
}

struct mu_op_result
mu_agents_make_result(struct mu_core *core, const struct mu_exec_result *event)
{
    const char *reason = event->exit_reason ? event->exit_reason : "";

    if (mu_state_level(&core->state) < MU_FEATURE_REASON_CODES) {
        reason = mu_old_reason_escape(&core->scratch, reason);
    }
    return (struct mu_op_result){.end = event->end,
                                 .rc = event->rc,
                                 .exec_ms = event->exec_ms,
                                 .wall_ms = core->wall_ms,
                                 .reason = reason};
}
