/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "review/outcome.h"

#include <string.h>

#include "base/array.h"
#include "base/index.h"
#include "base/text.h"
#include "base/value.h"
#include "model/lookup.h"
#include "model/params.h"
#include "model/remote_salt.h"
#include "replica/remotes.h"
#include "replica/safety.h"
#include "replica/state_dump.h"
#include "review/race.h"
#include "sched/sched.h"

struct races {
    struct mu_race same_scores;
    struct mu_race any_scores; /* It includes the other race. */
};

/* The history shows the state if its newest operation has succeeded. */
static bool
is_state_known(const struct mu_status_resource *resource)
{
    int32_t failure = 0;

    for (uint32_t i = 0; i < resource->ops_count; i++) {
        if (resource->ops[i].is_failure && resource->ops[i].call_id > failure) {
            failure = resource->ops[i].call_id;
        }
    }
    return MU_ANY(op, resource->ops, resource->ops_count, op->call_id > failure);
}

static struct mu_status_resource
drop_failures(struct mu_arena *arena, struct mu_status_resource resource)
{
    struct mu_status_op *ops =
        mu_arena_copy(arena, resource.ops, resource.ops_count * sizeof(*ops));

    MU_KEEP_IF(op, ops, resource.ops_count, !op->is_failure);
    resource.ops = ops;
    return resource;
}

/* The probes after a cleanup find each resource in its last known state. The scheduler alone would
 * take all of them for stopped. The histories of both nodes are sorted by ID. */
static void
restore_histories(struct mu_arena *arena, const struct mu_status_node *before,
                  struct mu_status_node *after)
{
    struct mu_status_resource *all = mu_arena_new(
        arena, struct mu_status_resource, before->resources_count + after->resources_count + 1);
    uint32_t count = 0;
    uint32_t at = 0;

    for (uint32_t i = 0; i < before->resources_count; i++) {
        const struct mu_status_resource *was = &before->resources[i];

        if (at < after->resources_count && strcmp(after->resources[at].id, was->id) == 0) {
            all[count++] = after->resources[at++];
        } else if (is_state_known(was)) {
            all[count++] = drop_failures(arena, *was);
        }
    }
    after->resources = all;
    after->resources_count = count;
}

bool
mu_outcome_has_released(const struct mu_review_outcome *outcome, const struct mu_status_flight *op)
{
    const struct mu_status *before = outcome->before ? outcome->before->status : NULL;

    return !before || !MU_ANY(old, before->flights, before->flights_count, old->op_id == op->op_id);
}

/* A request can release actions that were waiting. They are planned as its effects. */
static const struct mu_snapshot *
make_plan_input(const struct mu_review_outcome *outcome, enum mu_request_type type)
{
    struct mu_arena *arena = outcome->arena;
    struct mu_snapshot *snapshot = mu_arena_copy(arena, outcome->applied, sizeof(*snapshot));
    struct mu_status *status = mu_arena_copy(arena, snapshot->status, sizeof(*status));

    status->flights =
        mu_arena_copy(arena, status->flights, status->flights_count * sizeof(*status->flights));
    MU_KEEP_IF(op, status->flights, status->flights_count, !mu_outcome_has_released(outcome, op));
    if (type == MU_REQUEST_CLEANUP && outcome->before) {
        status->nodes =
            mu_arena_copy(arena, status->nodes, status->nodes_count * sizeof(*status->nodes));
        for (uint32_t i = 0; i < status->nodes_count; i++) {
            restore_histories(arena, &outcome->before->status->nodes[i], &status->nodes[i]);
        }
    }
    snapshot->status = status;
    return snapshot;
}

/* Returns the address and the key salt with which 'name' is connected, or null. */
static const char *
describe_endpoint(struct mu_arena *arena, const struct mu_snapshot *snapshot, const char *name)
{
    const struct mu_config_node *entry =
        snapshot ? mu_config_find_node(snapshot->config, name) : NULL;
    struct mu_params_context context;
    const char *server;
    const char *port;
    const char *salt;

    if (!entry || entry->connection == MU_CONFIG_NONE) {
        return NULL;
    }
    context = (struct mu_params_context){
        .config = snapshot->config, .resource = entry->connection, .now_ms = snapshot->now_ms};
    server = mu_params_lookup_param(&context, "server");
    port = mu_params_lookup_param(&context, "port");
    salt = mu_params_lookup_meta(&context, MU_REMOTE_SALT_NAME);
    return mu_text_make(arena, "%s %s %s", server ? server : name, port ? port : "",
                        salt ? salt : "");
}

/* Returns under which condition the change gets 'node' fenced, with the remedy; or null. */
static const char *
describe_fencing_risk(const struct mu_review_outcome *outcome, const struct mu_state *state,
                      const struct mu_state_node *node)
{
    const char *old;
    const char *new;

    if (mu_state_is_left_alone(node) && !mu_safety_is_left_alone(state, node)) {
        return "unless its daemon returns: it left with resources that would be managed again; "
               "start Muster on that node first";
    }
    if (node->remote.kind != MU_REMOTE_KIND_REMOTE) {
        return NULL;
    }
    old = describe_endpoint(outcome->arena, outcome->before, node->name);
    new = describe_endpoint(outcome->arena, outcome->after, node->name);
    if (!old && new && node->state == MU_NODE_STATE_UNKNOWN) {
        return "if it does not answer, and resources would wait for that: a remote node that is "
               "added together with resources might already run them; add its connection in a "
               "separate change, or leave it out";
    }
    if (old && new &&strcmp(old, new) != 0 && !mu_remotes_runs_nothing(state, node)) {
        return "if it cannot be reached after this change of its address or key; to avoid that "
               "risk, put the node in standby before such a change";
    }
    return NULL;
}

static void
list_fencings(struct mu_review_outcome *outcome, const struct mu_state *state)
{
    const struct mu_status *status = outcome->applied->status;

    /* No plan has the requested fencing of a node that is offline or in maintenance. */
    for (uint32_t i = 0; i < status->flights_count; i++) {
        const struct mu_status_flight *one = &status->flights[i];

        if (!one->op.resource && strcmp(one->op.name, "on") != 0 &&
            mu_outcome_has_released(outcome, one)) {
            *mu_vec_add(outcome->arena, &outcome->fencings) =
                (struct mu_disruption){.kind = MU_DISRUPTION_FENCE,
                                       .node = status->nodes[one->node].name,
                                       .primitive = MU_CONFIG_NONE};
        }
    }
    for (uint32_t i = 0; state->config->options.fencing_enabled && i < state->nodes_count; i++) {
        const char *name = state->nodes[i].name;
        const char *risk = describe_fencing_risk(outcome, state, &state->nodes[i]);

        if (risk) {
            *mu_vec_add(outcome->arena, &outcome->fencings) = (struct mu_disruption){
                .kind = MU_DISRUPTION_FENCE,
                .is_possible = true,
                .node = name,
                .primitive = MU_CONFIG_NONE,
                .warning =
                    mu_text_make(outcome->arena, "node \"%s\" would be fenced %s", name, risk)};
        }
    }
}

struct mu_review_outcome *
mu_outcome_apply(struct mu_state *state, const struct mu_request *request, uint32_t coordinator,
                 int64_t wall_ms, struct mu_arena *arena)
{
    struct mu_review_outcome *outcome = mu_arena_new(arena, struct mu_review_outcome, 1);

    outcome->arena = arena;
    outcome->state = state;
    outcome->before = mu_state_make_snapshot(state, coordinator, wall_ms, arena);
    /* A new configuration resets its arena, but 'before' still needs the old configuration. */
    state->config_arena = mu_arena_new_child(arena, state->config_arena->size_max);
    outcome->error = mu_state_dump_change(state, request, wall_ms, arena, &outcome->answer);
    if (outcome->error == 0 && state->config) {
        outcome->applied = mu_state_make_snapshot(state, coordinator, wall_ms, arena);
        outcome->after = make_plan_input(outcome, request->type);
        outcome->xml = state->config_xml;
        list_fencings(outcome, state);
    }
    return outcome;
}

const struct mu_plan *
mu_outcome_get_plan(struct mu_review_outcome *outcome)
{
    if (!outcome->plan) {
        outcome->plan = mu_sched_plan(outcome->arena, outcome->after, MU_SCHED_AHEAD);
    }
    return outcome->plan;
}

const struct mu_plan_chain *
mu_outcome_get_chain(struct mu_review_outcome *outcome)
{
    if (!outcome->chain) {
        outcome->chain = mu_plan_chain_make(outcome->arena, outcome->after,
                                            mu_outcome_get_plan(outcome), outcome->xml);
    }
    return outcome->chain;
}

/* Returns false if 'action' disrupts nothing. */
static bool
classify_action(const struct mu_action *action, enum mu_disruption_kind *ret_kind)
{
    static const struct {
        enum mu_task task;
        enum mu_disruption_kind kind;
    } kinds[] = {
        {MU_TASK_FENCE_REBOOT, MU_DISRUPTION_FENCE}, {MU_TASK_FENCE_OFF, MU_DISRUPTION_FENCE},
        {MU_TASK_STOP, MU_DISRUPTION_STOP},          {MU_TASK_DEMOTE, MU_DISRUPTION_DEMOTE},
        {MU_TASK_PROMOTE, MU_DISRUPTION_PROMOTE},    {MU_TASK_MIGRATE_TO, MU_DISRUPTION_MIGRATE},
    };

    for (size_t i = 0; action->kind != MU_ACTION_PSEUDO && i < MU_COUNT(kinds); i++) {
        if (kinds[i].task == action->task) {
            *ret_kind = kinds[i].kind;
            return !action->in_flight;
        }
    }
    *ret_kind = MU_DISRUPTION_FENCE;
    return mu_plan_is_implied_fencing(action);
}

static const char *
instance_name(const struct mu_action *action)
{
    return action->instance ? action->instance : action->op.resource;
}

static bool
has_fencing(const mu_disruptions *list, const char *node)
{
    return MU_ANY(one, list->items, list->count,
                  one->kind == MU_DISRUPTION_FENCE && !one->is_possible &&
                      strcmp(one->node, node) == 0);
}

/* The executor probes an instance that no agent has confirmed, before it stops it. */
static bool
is_stop_of_presumed(const struct mu_plan_step *step, const struct mu_action *action)
{
    const struct mu_status_node *node = &step->snapshot->status->nodes[action->node];
    const struct mu_status_resource *history =
        action->task == MU_TASK_STOP ? MU_FIND(one, node->resources, node->resources_count,
                                               mu_text_equal(one->id, action->op.resource))
                                     : NULL;

    return history && MU_ANY(op, history->ops, history->ops_count, op->is_presumed);
}

static void
add_disruptions(struct mu_arena *arena, const struct races *races, const struct mu_plan_step *step,
                mu_disruptions *list)
{
    const struct mu_plan *plan = step->expected;
    struct mu_index migrated;

    mu_index_init(&migrated, arena);
    for (uint32_t i = 0; i < plan->actions_count; i++) {
        if (plan->actions[i].kind == MU_ACTION_RESOURCE &&
            plan->actions[i].task == MU_TASK_MIGRATE_FROM) {
            (void)mu_index_add(&migrated, instance_name(&plan->actions[i]), i);
        }
    }
    for (uint32_t i = 0; i < plan->actions_count; i++) {
        const struct mu_action *action = &plan->actions[i];
        struct mu_disruption one = {.primitive = MU_CONFIG_NONE};

        if (!classify_action(action, &one.kind) ||
            (one.kind == MU_DISRUPTION_STOP &&
             mu_index_find(&migrated, instance_name(action)) != MU_INDEX_NONE)) {
            continue;
        }
        one.node = step->snapshot->status->nodes[action->node].name;
        if (one.kind != MU_DISRUPTION_FENCE) {
            one.resource = action->op.resource;
            one.primitive = action->primitive;
            one.needs_probe = is_stop_of_presumed(step, action);
            one.is_possible =
                one.needs_probe || !mu_race_is_certain(&races->same_scores, step, action);
            if (!one.is_possible && !mu_race_is_certain(&races->any_scores, step, action)) {
                one.condition = MU_DISRUPTION_IF_SAME_SCORES;
            }
        } else if (has_fencing(list, one.node)) {
            continue;
        }
        *mu_vec_add(arena, list) = one;
    }
}

static void
add_possible(const struct mu_review_outcome *outcome, uint32_t primitive,
             enum mu_disruption_condition condition, mu_disruptions *list)
{
    const struct mu_config *config = outcome->after->config;
    const struct mu_config_resource *resource = &config->resources[primitive];
    const int64_t now_ms = outcome->after->now_ms;
    const bool is_promotable = mu_params_is_promotable(config, primitive, now_ms);
    const bool is_possible[] = {
        [MU_DISRUPTION_STOP] = true,
        [MU_DISRUPTION_DEMOTE] = is_promotable,
        [MU_DISRUPTION_PROMOTE] = is_promotable,
        [MU_DISRUPTION_MIGRATE] =
            mu_value_bool(mu_lookup_meta(config, primitive, now_ms, "allow-migrate"),
                          resource->remote_node != MU_CONFIG_NONE),
    };

    for (size_t kind = 0; kind < MU_COUNT(is_possible); kind++) {
        if (is_possible[kind]) {
            *mu_vec_add(outcome->arena, list) =
                (struct mu_disruption){.kind = (enum mu_disruption_kind)kind,
                                       .condition = condition,
                                       .is_possible = true,
                                       .resource = resource->id,
                                       .primitive = primitive};
        }
    }
}

static bool
is_listed_for_any_node(const mu_disruptions *list, const char *resource)
{
    return MU_ANY(one, list->items, list->count,
                  !one->node && mu_text_equal(one->resource, resource));
}

/* Each new plan can repeat the uncertain demotes of a removed clone. */
static void
add_repeated_demotes(struct mu_arena *arena, const struct mu_snapshot *after, mu_disruptions *list)
{
    const size_t planned = list->count;

    for (size_t i = 0; i < planned; i++) {
        struct mu_disruption one = list->items[i];

        if (one.kind == MU_DISRUPTION_DEMOTE &&
            (one.is_possible || one.condition != MU_DISRUPTION_ALWAYS) &&
            mu_race_has_shared_role(after, one.primitive) &&
            !is_listed_for_any_node(list, one.resource)) {
            one.condition = one.is_possible ? MU_DISRUPTION_ALWAYS : MU_DISRUPTION_IF_NEW_SCORE;
            one.is_possible = true;
            one.node = NULL;
            *mu_vec_add(arena, list) = one;
        }
    }
}

mu_disruptions
mu_outcome_list_disruptions(struct mu_review_outcome *outcome)
{
    const struct mu_plan_chain *chain = mu_outcome_get_chain(outcome);
    const struct races races = {
        .same_scores = mu_race_find(outcome, MU_RACE_SAME_SCORES),
        .any_scores = mu_race_find(outcome, MU_RACE_ANY_SCORES),
    };
    mu_disruptions list = {0};

    for (size_t i = 0; i < outcome->fencings.count; i++) {
        *mu_vec_add(outcome->arena, &list) = outcome->fencings.items[i];
    }
    for (uint32_t i = 0; i < chain->count; i++) {
        add_disruptions(outcome->arena, &races, &chain->steps[i], &list);
    }
    add_repeated_demotes(outcome->arena, outcome->after, &list);
    for (uint32_t i = 0; i < outcome->after->config->resources_count; i++) {
        if (races.same_scores.is_undecided[i]) {
            add_possible(outcome, i, MU_DISRUPTION_ALWAYS, &list);
        } else if (races.any_scores.is_undecided[i]) {
            add_possible(outcome, i, MU_DISRUPTION_IF_NEW_SCORE, &list);
        }
    }
    return list;
}

const char *
mu_outcome_disruption_name(enum mu_disruption_kind kind)
{
    static const char *const names[] = {
        [MU_DISRUPTION_FENCE] = "fence",     [MU_DISRUPTION_STOP] = "stop",
        [MU_DISRUPTION_DEMOTE] = "demote",   [MU_DISRUPTION_PROMOTE] = "promote",
        [MU_DISRUPTION_MIGRATE] = "migrate",
    };

    return names[kind];
}
