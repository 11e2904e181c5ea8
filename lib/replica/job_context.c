/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/map.h"
#include "base/text.h"
#include "base/vec.h"
#include "job/need.h"
#include "job/spec.h"
#include "model/rule.h"
#include "model/series_name.h"
#include "replica/apply.h"
#include "replica/drill_fence.h"
#include "replica/feature.h"
#include "replica/fence_lease.h"
#include "replica/job_context.h"
#include "replica/job_health.h"
#include "replica/job_hosts.h"
#include "replica/remotes.h"
#include "replica/safety.h"

static const char queue_prefix[] = MU_JOB_QUEUE_PREFIX;

struct builder {
    const struct mu_state *state;
    struct mu_arena *arena;
    struct mu_rule_input input;
    /* Chains the plan's starts and stops by node. Positions are counted from 1. */
    struct mu_map first_action; /* By node ID. */
    uint32_t *next_action;      /* Parallel to the actions. */
    struct mu_map targets;      /* Of live migrations; only while services are counted. */
};

struct names {
    MU_VEC(const char *) ids;
};

bool
mu_job_context_has_boot_ended(const struct mu_state *state, uint32_t node_id, uint64_t life)
{
    const struct mu_state_node *node = mu_state_find_node(state, node_id);
    const struct mu_config *config = state->config;
    bool is_fenced = !config || config->options.fencing_enabled;

    if (!node || node->state == MU_NODE_STATE_DOWN ||
        (*node->boot_id && mu_job_hash_boot_id(node->boot_id) != life)) {
        return true;
    }
    if (node->state == MU_NODE_STATE_UNKNOWN) {
        return config && (!is_fenced || !config->options.startup_fencing) &&
               state->time_ms - state->quorate_since_ms >= MU_STATE_UNSEEN_GRACE_MS;
    }
    return node->state == MU_NODE_STATE_UNCLEAN && !is_fenced;
}

bool
mu_job_context_is_job_host(const struct mu_state *state, uint32_t node_id)
{
    const struct mu_state_node *node = mu_state_find_node(state, node_id);

    return node && node->remote.kind != MU_REMOTE_KIND_BUNDLE;
}

bool
mu_job_context_is_in_maintenance(const struct mu_state *state, const struct mu_state_node *node)
{
    struct mu_config_options options = {0};

    if (state->config) {
        mu_config_options_at(state->config, state->wall_ms, &options, NULL);
    }
    return options.maintenance_mode || mu_safety_is_said_of(state, node, "maintenance");
}

bool
mu_job_context_is_node_draining(const struct mu_state *state, uint32_t node_id)
{
    const struct mu_state_node *node = mu_state_find_node(state, node_id);

    return node && (mu_safety_is_said_of(state, node, "standby") ||
                    mu_job_context_is_in_maintenance(state, node));
}

bool
mu_job_context_has_entry(const struct mu_state *state, enum mu_job_entry_type type,
                         uint32_t node_id)
{
    return MU_ANY(entry, state->job_entries, state->job_entries_count,
                  entry->type == type && entry->node_id == node_id);
}

/* A wide grant counts for all nodes, so that it need not be decoded. It waits for one commit. */
bool
mu_job_context_may_have_grant(const struct mu_state *state, uint32_t node_id)
{
    return mu_job_context_has_entry(state, MU_JOB_ENTRY_GRANT, node_id) ||
           mu_job_context_has_entry(state, MU_JOB_ENTRY_GRANT_WIDE, 0);
}

static bool
is_action_pending(const struct mu_state_action *action)
{
    return action->kind == MU_ACTION_RESOURCE &&
           (action->run == MU_RUN_WAITING || action->run == MU_RUN_RUNNING) &&
           (action->task == MU_TASK_START || action->task == MU_TASK_STOP);
}

static void
pending_actions_index(struct builder *builder)
{
    const struct mu_state *state = builder->state;

    mu_map_init(&builder->first_action, builder->arena);
    builder->next_action = mu_arena_new(builder->arena, uint32_t, state->actions_count + 1);
    for (uint32_t i = state->actions_count; i-- > 0;) {
        if (is_action_pending(&state->actions[i])) {
            uint32_t *first = mu_map_at(&builder->first_action, state->actions[i].node_id);

            builder->next_action[i] = *first;
            *first = i + 1;
        }
    }
}

/* Whether the plan is about to stop a resource on a node. */
static bool
is_stop_pending(const struct builder *builder, uint32_t node_id, const char *resource)
{
    for (uint32_t at = mu_map_find(&builder->first_action, node_id); at > 0;
         at = builder->next_action[at - 1]) {
        const struct mu_state_action *action = &builder->state->actions[at - 1];

        if (strcmp(action->op.resource, resource) == 0) {
            return action->task == MU_TASK_STOP;
        }
    }
    return false;
}

static const char *
remote_ineligible_reason(const struct builder *builder, const struct mu_state_node *node)
{
    const struct mu_config_node *configured = mu_remotes_find_config(builder->state, node);

    if (node->state == MU_NODE_STATE_LOST_GRACE) {
        return "node is not connected";
    }
    if (node->state != MU_NODE_STATE_ACTIVE) {
        return NULL;
    }
    if (!configured ||
        is_stop_pending(builder, node->executor_id,
                        builder->state->config->resources[configured->connection].id)) {
        return "its connection is stopping";
    }
    return node->remote.lease_ms > 0 && node->remote.watchdog_ms == 0 ? "node is not armed" : NULL;
}

/* Returns why no task can start on a node. */
static const char *
node_ineligible_reason(const struct builder *builder, const struct mu_state_node *node)
{
    const struct mu_config *config = builder->state->config;
    const char *obstacle = node->is_remote ? remote_ineligible_reason(builder, node) : NULL;

    if (obstacle) {
        return obstacle;
    }
    if (node->state == MU_NODE_STATE_LEAVING) {
        return "node is shutting down";
    }
    if (node->state == MU_NODE_STATE_UNKNOWN) {
        return "node has not joined yet";
    }
    if (node->state == MU_NODE_STATE_LOST_GRACE) {
        return "musterd is not responding";
    }
    if (node->state != MU_NODE_STATE_ACTIVE) {
        return mu_text_make(builder->arena, "node is %s", mu_state_node_word(node->state));
    }
    if (mu_update_is_node_drained(&builder->state->jobs.update, node->name)) {
        return "node is being updated";
    }
    if (mu_safety_is_said_of(builder->state, node, "standby") ||
        mu_text_equal_or_null(mu_drill_fence_find_standby(builder->state), node->name)) {
        return "node is in standby";
    }
    if (!node->is_remote && mu_fence_lease_status(node).state == MU_LEASE_LAPSED) {
        return "node has no lease";
    }
    if (mu_safety_is_said_of(builder->state, node, "maintenance")) {
        return "node is in maintenance";
    }
    if (config && config->options.node_health_strategy &&
        strcmp(config->options.node_health_strategy, "none") != 0) {
        for (uint32_t i = 0; i < node->attributes_count; i++) {
            if (strncmp(node->attributes[i].name, "#health", 7) == 0 &&
                strcmp(node->attributes[i].value, "red") == 0) {
                return mu_text_make(builder->arena, "health attribute %s is red",
                                    node->attributes[i].name);
            }
        }
    }
    return NULL;
}

/* The CPUs of a node without a declaration; a part of a CPU counts as one. Negative: unknown. */
static int32_t
cpus_count(const struct mu_state *state, const struct mu_state_node *node,
           const struct mu_load *load)
{
    const struct mu_state_member *member;

    if (load && load->cpu_capacity_milli > 0) {
        return (load->cpu_capacity_milli - 1) / 1000 + 1;
    }
    if (node->is_remote) {
        return node->executor_id != 0 ? (int32_t)(node->remote.processors & INT32_MAX) : -1;
    }
    member = mu_state_find_member(state, node->id);
    return member ? (int32_t)member->processors : -1;
}

/* Returns the capacity 'name' as the configuration declares it for 'node', or null. */
static const char *
capacity_find(const struct mu_state *state, const struct mu_state_node *node, const char *name)
{
    const struct mu_config_node *configured =
        node && state->config ? mu_config_find_node(state->config, node->name) : NULL;
    const struct mu_rule_input input = {.now_ms = state->wall_ms};

    return configured ? mu_config_lookup(&configured->utilization, name, &input, NULL) : NULL;
}

int32_t
mu_job_context_memory_limit_mib(const struct mu_state *state, const struct mu_job *job,
                                uint32_t node_id, const struct mu_load *load,
                                struct mu_arena *scratch)
{
    int32_t need = mu_job_declared_need(job, "memory");
    const char *declared =
        need > 0 ? capacity_find(state, mu_state_find_node(state, node_id), "memory") : NULL;
    struct mu_job_spec spec;
    int32_t capacity;

    if (!declared || mu_text_parse_score(declared, &capacity) < 0 ||
        mu_job_need_is_capacity_mib(capacity, load ? load->memory_total_mib : MU_LOAD_UNKNOWN) ||
        (mu_job_spec_read(job->spec, scratch, &spec) == 0 &&
         mu_pair_find(spec.environment, spec.environment_count, MU_JOB_NEED_MIB_VARIABLE))) {
        return need;
    }
    return 0;
}

uint32_t
mu_job_context_count_cpus(const struct mu_state *state)
{
    uint64_t sum = 0;

    for (uint32_t i = 0; i < state->nodes_count; i++) {
        const struct mu_state_node *node = &state->nodes[i];
        const char *declared = capacity_find(state, node, "cpu");
        int32_t cpus;

        if (!declared || mu_text_parse_score(declared, &cpus) < 0) {
            cpus = cpus_count(state, node, NULL);
        }
        sum += cpus > 1 ? (uint32_t)cpus : 1;
    }
    return sum < UINT32_MAX ? (uint32_t)sum : UINT32_MAX;
}

uint32_t
mu_job_context_measured_cpus(const struct mu_state *state, const struct mu_load *load)
{
    const struct mu_state_node *node = mu_state_find_node(state, load->node_id);

    if (!node || load->cpu_capacity_milli <= 0 || capacity_find(state, node, "cpu")) {
        return 0;
    }
    return (uint32_t)cpus_count(state, node, load);
}

/* What a node has: as declared for services; otherwise its CPUs and memory as measured. */
static void
capacities_make(const struct builder *builder, const struct mu_state_node *node,
                struct mu_job_node *to)
{
    const struct mu_config_node *configured =
        builder->state->config ? mu_config_find_node(builder->state->config, node->name) : NULL;
    const struct mu_config_blocks none = {0};
    const struct mu_config_blocks *blocks = configured ? &configured->utilization : &none;
    MU_VEC(struct mu_job_capacity) rooms = {0};
    int32_t cpus = cpus_count(builder->state, node, to->load);
    int32_t memory = to->load ? to->load->memory_total_mib : MU_LOAD_UNKNOWN;

    to->is_cpu_automatic = true;
    to->is_memory_automatic = true;
    for (uint32_t i = 0; i < blocks->count; i++) {
        for (uint32_t k = 0; k < blocks->blocks[i].pairs_count; k++) {
            const char *name = blocks->blocks[i].pairs[k].name;
            const char *value = mu_config_lookup(blocks, name, &builder->input, NULL);
            struct mu_job_capacity *room;
            int32_t amount;
            bool is_known = false;

            for (size_t m = 0; m < rooms.count; m++) {
                is_known |= strcmp(rooms.items[m].name, name) == 0;
            }
            if (is_known || !value || mu_text_parse_score(value, &amount) < 0) {
                continue;
            }
            room = mu_vec_add(builder->arena, &rooms);
            *room = (struct mu_job_capacity){name, amount, amount};
            to->is_cpu_automatic &= strcmp(name, "cpu") != 0;
            to->is_memory_automatic &= strcmp(name, "memory") != 0;
        }
    }
    if (to->is_cpu_automatic && cpus >= 0) {
        *mu_vec_add(builder->arena, &rooms) = (struct mu_job_capacity){"cpu", cpus, cpus};
    }
    if (to->is_memory_automatic && memory >= 0) {
        *mu_vec_add(builder->arena, &rooms) = (struct mu_job_capacity){"memory", memory, memory};
    }
    to->rooms = rooms.items;
    to->rooms_count = (uint32_t)rooms.count;
}

/* Takes what a service needs out of the node's rooms. */
static void
service_utilization_subtract(const struct builder *builder,
                             const struct mu_config_resource *resource, struct mu_job_node *node)
{
    for (uint32_t i = 0; resource->utilization.count > 0 && i < node->rooms_count; i++) {
        struct mu_job_capacity *room = &node->rooms[i];
        const char *value =
            mu_config_lookup(&resource->utilization, room->name, &builder->input, NULL);
        int32_t amount;

        if (value && mu_text_parse_score(value, &amount) == 0 && amount > 0) {
            room->left = room->left < INT32_MIN + amount ? INT32_MIN : room->left - amount;
        }
    }
}

/* A resource, and the groups and clones that it belongs to, are active there. */
static void
active_resource_names_add(const struct builder *builder, uint32_t primitive, struct names *names)
{
    const struct mu_config *config = builder->state->config;

    for (uint32_t at = primitive; at != MU_CONFIG_NONE; at = config->resources[at].parent) {
        *mu_vec_add(builder->arena, &names->ids) = config->resources[at].id;
    }
}

/* Services that run there, and those that the plan is about to start. */
static void
node_active_resources_record(const struct builder *builder, const struct mu_state_node *node,
                             struct mu_job_node *to)
{
    const struct mu_state *state = builder->state;
    struct names names = {0};
    const struct mu_state_node_history *history = mu_state_node_history(state, node->id);

    for (uint32_t i = 0; state->config && i < history->count; i++) {
        const struct mu_state_history *row = &history->rows[i];
        uint32_t primitive;

        if (row->slot != MU_SLOT_LAST || strcmp(row->agent.class_name, "stonith") == 0 ||
            mu_safety_hold_given(state, node, row->op.resource, &builder->targets) != MU_HOLD_YES) {
            continue;
        }
        primitive = mu_state_find_primitive(state->config, row->op.resource);
        if (primitive == MU_CONFIG_NONE) {
            continue;
        }
        service_utilization_subtract(builder, &state->config->resources[primitive], to);
        if (!is_stop_pending(builder, node->id, row->op.resource)) {
            active_resource_names_add(builder, primitive, &names);
        }
    }
    to->resources = names.ids.items;
    to->resources_count = (uint32_t)names.ids.count;
    for (uint32_t at = mu_map_find(&builder->first_action, node->id); state->config && at > 0;
         at = builder->next_action[at - 1]) {
        const struct mu_state_action *action = &state->actions[at - 1];
        uint32_t primitive;

        if (action->task != MU_TASK_START || action->run != MU_RUN_WAITING ||
            mu_safety_hold_given(state, node, action->op.resource, &builder->targets) ==
                MU_HOLD_YES) {
            continue;
        }
        primitive = mu_state_find_primitive(state->config, action->op.resource);
        if (primitive != MU_CONFIG_NONE) {
            service_utilization_subtract(builder, &state->config->resources[primitive], to);
        }
    }
}

static void
queues_make(const struct builder *builder, struct mu_job_context *context)
{
    const struct mu_config *config = builder->state->config;
    MU_VEC(struct mu_job_queue) queues = {0};

    for (uint32_t i = 0; config && i < config->properties.count; i++) {
        const struct mu_config_block *block = &config->properties.blocks[i];

        for (uint32_t k = 0; k < block->pairs_count; k++) {
            const char *name = block->pairs[k].name;
            const char *value;
            bool is_known = false;

            if (strncmp(name, queue_prefix, strlen(queue_prefix)) != 0) {
                continue;
            }
            for (size_t m = 0; m < queues.count; m++) {
                is_known |= strcmp(queues.items[m].name, name + strlen(queue_prefix)) == 0;
            }
            value = mu_config_lookup(&config->properties, name, &builder->input, NULL);
            if (value && !is_known) {
                *mu_vec_add(builder->arena, &queues) =
                    mu_job_queue_read(name + strlen(queue_prefix), value, builder->arena);
            }
        }
    }
    context->queues = queues.items;
    context->queues_count = (uint32_t)queues.count;
}

/* Whether 'primitive' is the resource called 'id', or belongs to it. */
static bool
is_part_of(const struct mu_config *config, uint32_t primitive, const char *id)
{
    while (primitive != MU_CONFIG_NONE && strcmp(config->resources[primitive].id, id) != 0) {
        primitive = config->resources[primitive].parent;
    }
    return primitive != MU_CONFIG_NONE;
}

static bool
has_resource_left(const struct builder *builder, const struct mu_job_run *run, const char *resource)
{
    const struct mu_state *state = builder->state;
    const struct mu_state_node *node = mu_state_find_node(state, run->node_id);
    bool is_gone = false;
    const struct mu_state_node_history *history = mu_state_node_history(state, run->node_id);

    if (!*resource || !node || !state->config) {
        return false;
    }
    for (uint32_t i = 0; i < history->count; i++) {
        const struct mu_state_history *row = &history->rows[i];
        enum mu_hold hold;

        if (row->slot != MU_SLOT_LAST ||
            !is_part_of(state->config, mu_state_find_primitive(state->config, row->op.resource),
                        resource)) {
            continue;
        }
        hold = mu_safety_hold(state, node, row->op.resource);
        if (hold == MU_HOLD_NO || is_stop_pending(builder, node->id, row->op.resource)) {
            is_gone = true;
        } else if (hold == MU_HOLD_YES) {
            return false;
        }
    }
    return is_gone;
}

/* The command of an update can take its node out of the cluster, and outlives a fencing without a
 * reset. No other node waits to run it, so only a new boot proves its loss, even after a
 * cancellation. Release 0.3 would fence a remote node for an abandoned run. */
static bool
is_run_lost(const struct mu_state *state, const struct mu_job_run *run)
{
    const struct mu_state_node *node = mu_state_find_node(state, run->node_id);
    const struct mu_update *update = &state->jobs.update;

    if (!mu_job_context_has_boot_ended(state, run->node_id, run->life)) {
        return false;
    }
    if (!node || (*node->boot_id && mu_job_hash_boot_id(node->boot_id) != run->life)) {
        return true;
    }
    if (node->is_remote && (mu_state_level(state) < MU_FEATURE_PROCEDURE ||
                            (node->was_fenced && node->remote.kind == MU_REMOTE_KIND_GUEST))) {
        return node->was_fenced || !mu_update_is_command_job(update, run->job);
    }
    for (uint32_t i = 0; i < update->nodes_count; i++) {
        if (update->nodes[i].job == run->job) {
            return false;
        }
    }
    return !mu_job_health_is_abandoned(&state->jobs, run);
}

/* Each of the other tasks could cost as many nodes again. */
static bool
must_hold_array(const struct mu_job *job, const struct mu_job_run *lost)
{
    return job && job->kind == MU_JOB_KIND_ARRAY && !job->is_held &&
           lost->losses + 1 >= MU_JOB_LOSSES_MAX && mu_job_count_waiting_tasks(job) > 0;
}

uint32_t
mu_job_context_find_stale_runs(const struct mu_state *state, struct mu_arena *arena,
                               struct mu_job_entry *entries, uint32_t max)
{
    struct builder builder = {.state = state, .arena = arena};
    uint32_t count = 0;

    pending_actions_index(&builder);
    for (uint32_t i = 0; i < state->jobs.runs_count && count < max; i++) {
        const struct mu_job_run *run = &state->jobs.runs[i];
        const struct mu_job *job = mu_job_table_find(&state->jobs, run->job);
        bool is_declared = false;

        if (!is_run_lost(state, run)) {
            if (run->stop == MU_JOB_STOP_NONE && job &&
                has_resource_left(&builder, run, job->resource)) {
                entries[count++] = (struct mu_job_entry){
                    .type = MU_JOB_ENTRY_STOP, .number = run->number, .stop = MU_JOB_STOP_ROOM};
            }
            continue;
        }
        if (must_hold_array(job, run)) {
            entries[count++] = (struct mu_job_entry){
                .type = MU_JOB_ENTRY_CONTROL, .id = job->id, .word = MU_JOB_HOLD, .user = "root"};
            continue;
        }
        for (uint32_t k = 0; k < count; k++) {
            is_declared |= entries[k].type == MU_JOB_ENTRY_LOST &&
                           entries[k].node_id == run->node_id && entries[k].life == run->life;
        }
        if (!is_declared) {
            entries[count++] = (struct mu_job_entry){
                .type = MU_JOB_ENTRY_LOST, .node_id = run->node_id, .life = run->life};
        }
    }
    return count;
}

bool
mu_job_context_has_schedule(const struct mu_state *state, const char *name)
{
    const struct mu_series_name parts = mu_series_name_split(name);

    return (!parts.node || mu_state_find_node_by_name(state, parts.node)) &&
           mu_config_find_resource(state->config, parts.resource) != MU_CONFIG_NONE;
}

/* A job with where=best names no resource, and can run without its schedule. */
static bool
is_bound_to_schedule(const struct mu_job *job)
{
    return *job->resource && strcmp(job->resource, mu_series_name_split(job->series).resource) == 0;
}

bool
mu_job_context_find_orphan(const struct mu_state *state, struct mu_job_entry *ret_entry)
{
    for (uint32_t i = 0; state->config && i < state->jobs.jobs_count; i++) {
        const struct mu_job *job = &state->jobs.jobs[i];

        if (job->ended_ms == 0 && job->running == 0 && *job->series && is_bound_to_schedule(job) &&
            !mu_job_context_has_schedule(state, job->series)) {
            *ret_entry = (struct mu_job_entry){
                .type = MU_JOB_ENTRY_CONTROL, .word = MU_JOB_CANCEL, .id = job->id, .user = "root"};
            return true;
        }
    }
    return false;
}

const char *
mu_job_context_explain_read_only(const struct mu_state *state, struct mu_arena *arena)
{
    if (!state->is_quorate) {
        return "the partition has no quorum";
    }
    if (state->is_complete ? !mu_apply_is_fencing_only(state) : mu_apply_may_complete(state)) {
        return state->is_complete ? NULL : "too few nodes have stored the new membership on disk";
    }
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        const struct mu_state_node *node = &state->nodes[i];

        if (mu_state_is_voter(node) && node->state != MU_NODE_STATE_DOWN &&
            !mu_state_find_member(state, node->id)) {
            return mu_text_make(arena,
                                "node \"%s\" has not been fenced; fix its fencing, or power it off "
                                "and run \"muster node clearstate %s\"",
                                node->name, node->name);
        }
    }
    return "musterd runs on too few nodes; run \"muster cluster start\" on more of them, or "
           "\"muster cluster force-start\" if the others stay off";
}

uint64_t
mu_job_context_next_run(const struct mu_state *state)
{
    const uint64_t generation = mu_state_epoch_generation(state->epoch);
    const uint64_t first = generation > 0 && mu_state_level(state) >= MU_FEATURE_RUN_NUMBERS
                               ? mu_job_first_run_of_epoch(mu_state_epoch_shorten(
                                     mu_state_epoch_first_of_generation(generation)))
                               : 0;

    return first > state->jobs.next_run ? first : state->jobs.next_run;
}

/* The first run since the forced start shows that the wait is over. If there was none, and a
 * majority has returned, only a job that is older than the forced start can have an unknown run. */
static bool
may_have_unknown_runs(const struct mu_state *state)
{
    const int64_t forced_ms = (int64_t)mu_state_epoch_generation(state->epoch) * 1000;

    return mu_job_context_next_run(state) > state->jobs.next_run &&
           (state->is_forced || state->members_count < mu_state_majority(state) ||
            MU_ANY(job, state->jobs.jobs, state->jobs.jobs_count,
                   job->ended_ms == 0 && !job->is_held && job->submitted_ms < forced_ms));
}

/* A remote node can have runs that only the missing nodes of a forced start knew, and stops them
 * when it is connected. Until then, any task might be active already. */
static const char *
unknown_runs_reason(const struct builder *builder)
{
    const struct mu_state *state = builder->state;
    const int64_t stop_ms = MU_JOB_KILL_DELAY_MS + 2000;
    const uint32_t count = may_have_unknown_runs(state) ? state->nodes_count : 0;

    for (uint32_t i = 0; i < count; i++) {
        const struct mu_state_node *node = &state->nodes[i];
        const int64_t age_ms = state->wall_ms - node->since_ms;

        if (!node->is_remote || !mu_job_context_is_job_host(state, node->id) ||
            mu_job_context_has_boot_ended(state, node->id, mu_job_hash_boot_id(node->boot_id))) {
            continue;
        }
        if (node->executor_id == 0) {
            return mu_text_make(builder->arena,
                                "remote node \"%s\" might run tasks from before the forced start; "
                                "connect it, or power it off and run \"muster node clearstate %s\"",
                                node->name, node->name);
        }
        if (age_ms >= 0 && age_ms < stop_ms) {
            return "the remote nodes are stopping any tasks from before the forced start";
        }
    }
    return NULL;
}

static const char *
cluster_blocked_reason(const struct builder *builder, const struct mu_config_options *options)
{
    const char *why = mu_job_context_explain_read_only(builder->state, builder->arena);

    if (!builder->state->config) {
        return "the cluster has no configuration yet";
    }
    if (why) {
        return why;
    }
    return options->maintenance_mode ? "the cluster is in maintenance"
                                     : unknown_runs_reason(builder);
}

static int
node_cmp(const void *a, const void *b)
{
    return strcmp(((const struct mu_job_node *)a)->name, ((const struct mu_job_node *)b)->name);
}

/* Reading the histories of all nodes is the largest cost of a scene, and mostly of no use. */
static bool
needs_service_utilization(const struct mu_state *state)
{
    for (uint32_t i = 0; state->config && i < state->config->resources_count; i++) {
        if (state->config->resources[i].utilization.count > 0) {
            return true;
        }
    }
    return MU_ANY(job, state->jobs.jobs, state->jobs.jobs_count,
                  job->ended_ms == 0 && *job->resource);
}

static bool
has_filter(const struct mu_job_context *context)
{
    return MU_ANY(queue, context->queues, context->queues_count,
                  !mu_job_filter_is_empty(&queue->filter)) ||
           MU_ANY(job, context->jobs->jobs, context->jobs->jobs_count,
                  job->ended_ms == 0 && job->filter.constraint && *job->filter.constraint);
}

/* The loss of another task on its node would take an abandoned command out of the table too. */
static void
abandoned_command_nodes_block(const struct mu_state *state, struct mu_job_context *context)
{
    for (uint32_t i = 0; i < state->jobs.runs_count; i++) {
        const struct mu_job_run *run = &state->jobs.runs[i];
        const bool is_abandoned = mu_job_health_is_abandoned(&state->jobs, run);

        for (uint32_t k = 0; is_abandoned && k < context->nodes_count; k++) {
            if (context->nodes[k].id == run->node_id && !context->nodes[k].obstacle) {
                context->nodes[k].obstacle = "the command of an update is being stopped";
            }
        }
    }
}

struct mu_job_context
mu_job_context_make(const struct mu_state *state, const struct mu_loads *loads, int64_t wall_ms,
                    struct mu_arena *arena)
{
    struct builder builder = {.state = state, .arena = arena, .input.now_ms = wall_ms};
    bool has_services = needs_service_utilization(state);
    struct mu_job_context context = {.jobs = &state->jobs, .wall_ms = wall_ms};
    struct mu_config_options options = {.job_use_members = true};
    bool has_filters;

    if (state->config) {
        mu_config_options_at(state->config, wall_ms, &options, NULL);
    }
    context.table_lag_ms = wall_ms - state->wall_ms;
    context.user_limit = (uint32_t)options.job_user_limit;
    context.aging_ms = options.job_aging_ms;
    context.memo = mu_arena_new(arena, struct mu_job_memo, 1);
    context.memo->arena = arena;
    context.nodes = mu_arena_new(arena, struct mu_job_node, state->nodes_count + 1);
    queues_make(&builder, &context);
    has_filters = has_filter(&context);
    pending_actions_index(&builder);
    if (has_services) {
        builder.targets = mu_safety_list_targets(arena, state);
    }
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        const struct mu_state_node *node = &state->nodes[i];
        struct mu_job_node *to = &context.nodes[context.nodes_count];

        if (!mu_job_context_is_job_host(state, node->id)) {
            continue;
        }
        context.nodes_count++;
        to->id = node->id;
        to->name = node->name;
        to->life = mu_job_hash_boot_id(node->boot_id);
        to->load = mu_loads_find_id(loads, node->id);
        to->obstacle = node_ineligible_reason(&builder, node);
        to->is_leaving = node->state == MU_NODE_STATE_LEAVING ||
                         (node->state == MU_NODE_STATE_ACTIVE &&
                          (mu_safety_is_said_of(state, node, "standby") ||
                           mu_update_is_node_drained(&state->jobs.update, node->name)));
        to->is_reserved_member = !node->is_remote && !options.job_use_members;
        capacities_make(&builder, node, to);
        if (has_filters) {
            to->attributes_count =
                mu_job_hosts_list_attributes(state, node, wall_ms, arena, &to->attributes);
        }
        if (has_services) {
            node_active_resources_record(&builder, node, to);
        }
    }
    abandoned_command_nodes_block(state, &context);
    qsort(context.nodes, context.nodes_count, sizeof(*context.nodes), node_cmp);
    context.obstacle = cluster_blocked_reason(&builder, &options);
    return context;
}
