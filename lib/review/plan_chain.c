/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "review/plan_chain.h"

#include "base/array.h"
#include "base/text.h"
#include "doc/doc.h"
#include "explain/annotate.h"
#include "sched/inject_plan.h"
#include "sched/intent.h"

struct builder {
    struct mu_arena *arena;
    struct mu_span xml;
    struct mu_doc *doc; /* It is parsed when the first override ends. */
    bool has_reasons;
};

const struct mu_status_node *
mu_plan_chain_find_connected(const struct mu_snapshot *snapshot, const struct mu_action *action)
{
    const struct mu_config *config = snapshot->config;
    uint32_t index = MU_CONFIG_NONE;

    if (action->kind == MU_ACTION_RESOURCE && action->task == MU_TASK_START &&
        action->primitive != MU_PLAN_NONE) {
        index = config->resources[action->primitive].remote_node;
    }
    if (index == MU_CONFIG_NONE || config->nodes[index].remote_kind != MU_REMOTE_KIND_REMOTE) {
        return NULL;
    }
    index = mu_status_find_node(snapshot->status, config->nodes[index].name);
    return index != MU_CONFIG_NONE &&
                   snapshot->status->nodes[index].remote_state != MU_REMOTE_STATE_ONLINE
               ? &snapshot->status->nodes[index]
               : NULL;
}

static bool
is_unreachable(const struct mu_status_node *node)
{
    return node && node->avoid && node->remote_state != MU_REMOTE_STATE_ONLINE;
}

static bool
is_connection_retry(const struct mu_plan_step *step, const struct mu_action *action)
{
    return is_unreachable(mu_plan_chain_find_connected(step->snapshot, action));
}

/* A node that was connected until now is unclean only because it is about to be fenced. */
static bool
awaits_fencing(const struct mu_status_node *node)
{
    return node && !node->avoid && node->remote_state == MU_REMOTE_STATE_UNCLEAN;
}

static bool
is_premature_connection(const struct mu_plan_step *step, const struct mu_action *action)
{
    return awaits_fencing(mu_plan_chain_find_connected(step->snapshot, action));
}

/* The arrival of a remote node ends a plan, so a move that has waited for it is planned again. */
static bool
is_deferred_move(const struct mu_plan_step *step, const struct mu_action *action)
{
    return MU_ANY(first, action->after, action->after_count,
                  mu_plan_is_sparing(action, (uint32_t)(first - action->after)) &&
                      mu_plan_chain_find_connected(step->snapshot, &step->plan->actions[*first]));
}

/* The return of a restarted guest ends a plan too. Its instance is stopped at that time, so the
 * next plan can promote another one. */
static bool
is_deferred_primary(const struct mu_plan_step *step, const struct mu_action *action)
{
    const struct mu_plan *plan = step->plan;
    const struct mu_status_node *node;
    const struct mu_config_node *entry;

    if (action->kind != MU_ACTION_RESOURCE || action->task != MU_TASK_START) {
        return false;
    }
    node = &step->snapshot->status->nodes[action->node];
    if (node->remote_state != MU_REMOTE_STATE_ONLINE || node->config_node == MU_CONFIG_NONE) {
        return false;
    }
    entry = &step->snapshot->config->nodes[node->config_node];
    return entry->container != MU_CONFIG_NONE &&
           MU_ANY(one, plan->actions, plan->actions_count,
                  one->task == MU_TASK_PROMOTE && one->node == action->node &&
                      one->primitive == action->primitive) &&
           MU_ANY(one, plan->actions, plan->actions_count,
                  one->kind == MU_ACTION_RESOURCE && one->task == MU_TASK_START &&
                      one->primitive == entry->container);
}

/* Also drops what waits for a dropped action. Returns the plan itself if nothing is dropped. */
static const struct mu_plan *
drop_actions(struct mu_arena *arena, const struct mu_plan_step *step,
             bool (*is_dropped)(const struct mu_plan_step *, const struct mu_action *),
             const char *cause)
{
    const struct mu_plan *plan = step->plan;
    const char **causes = mu_arena_new(arena, const char *, plan->actions_count + 1);

    for (uint32_t i = 0; i < plan->actions_count; i++) {
        causes[i] = is_dropped(step, &plan->actions[i]) ? cause : NULL;
    }
    if (!MU_ANY(one, causes, plan->actions_count, *one)) {
        return plan;
    }
    mu_plan_propagate(plan, causes);
    return mu_plan_without(arena, plan, causes);
}

static struct mu_plan_step
plan_step(const struct builder *builder, const struct mu_snapshot *snapshot, unsigned flags)
{
    return (struct mu_plan_step){.snapshot = snapshot,
                                 .plan = builder->has_reasons
                                             ? mu_annotate_plan(builder->arena, snapshot, flags)
                                             : mu_sched_plan(builder->arena, snapshot, flags)};
}

static struct mu_plan_step
run_step(const struct builder *builder, const struct mu_plan_step *step)
{
    const struct mu_snapshot *next = mu_inject_plan(builder->arena, step->snapshot, step->expected);

    for (uint32_t i = 0; step->expected != step->plan && i < next->status->nodes_count; i++) {
        next->status->nodes[i].is_reconnect_delayed |= is_unreachable(&next->status->nodes[i]);
    }
    for (uint32_t i = 0; i < step->snapshot->status->nodes_count; i++) {
        const struct mu_status_node *node = &step->snapshot->status->nodes[i];
        const struct mu_config_node *entry =
            awaits_fencing(node) ? mu_config_find_node(next->config, node->name) : NULL;

        /* A guest returns with the restart of its container. */
        if (entry && entry->remote_kind == MU_REMOTE_KIND_REMOTE) {
            next->status->nodes[i].is_reconnect_delayed = true;
        }
    }
    return plan_step(builder, next, MU_SCHED_AHEAD);
}

static bool
has_former_agent(const struct mu_status_node *node, const struct mu_action *action)
{
    const struct mu_agent_spec *agent = &action->agent;
    const struct mu_status_resource *history = MU_FIND(one, node->resources, node->resources_count,
                                                       mu_text_equal(one->id, action->op.resource));

    return history && !(mu_text_equal_or_null(history->class_name, agent->class_name) &&
                        mu_text_equal_or_null(history->provider, agent->provider) &&
                        mu_text_equal_or_null(history->type, agent->type));
}

static bool
starts_new_agent(const struct mu_plan_step *step, const struct mu_action *action)
{
    const struct mu_action *actions = step->plan->actions;
    const struct mu_status_node *nodes = step->snapshot->status->nodes;

    return action->kind == MU_ACTION_RESOURCE && action->task == MU_TASK_START &&
           MU_ANY(first, action->after, action->after_count,
                  actions[*first].task == MU_TASK_DELETE &&
                      actions[*first].primitive == action->primitive &&
                      has_former_agent(&nodes[actions[*first].node], action));
}

static bool
keeps_placement(const struct mu_plan *plan, const struct mu_action *start)
{
    return MU_ANY(one, plan->after, plan->after_count,
                  one->primitive == start->primitive && one->node == start->node);
}

/* Deleting the history of a former agent ends a plan. The next plan can choose another node,
 * because the stickiness and the failed probes are gone. If it chooses the same node, the plan is
 * returned whole, so that users see one restart. */
static const struct mu_plan *
drop_superseded_starts(struct mu_arena *arena, const struct mu_plan_step *step)
{
    const struct mu_plan *plan = step->plan;
    const struct mu_plan *part = drop_actions(arena, step, starts_new_agent, "its agent is new");
    const struct mu_plan *next;

    if (part == plan) {
        return plan;
    }
    next = mu_sched_plan(arena, mu_inject_plan(arena, step->snapshot, part), MU_SCHED_AHEAD);
    return MU_ANY(one, plan->actions, plan->actions_count,
                  starts_new_agent(step, one) && !keeps_placement(next, one))
               ? part
               : plan;
}

static bool
remove_element(struct builder *builder, const char *id)
{
    const struct mu_doc_element *element;

    if (!builder->doc && mu_doc_parse(builder->xml, &builder->doc, NULL) < 0) {
        return false;
    }
    element = mu_doc_find(mu_doc_root(builder->doc), id);
    if (element) {
        mu_doc_remove(mu_doc_edit(builder->doc, element));
    }
    return element != NULL;
}

/* Replaces 'step' if a move or a restart is over at its start, and returns whether it did. */
static bool
end_intentions(struct builder *builder, struct mu_plan_step *step)
{
    struct mu_arena *arena = builder->arena;
    const struct mu_overrides overrides = mu_override_list(arena, step->snapshot->config);
    struct mu_snapshot *next = mu_arena_copy(arena, step->snapshot, sizeof(*next));
    bool is_changed = false;

    for (uint32_t i = 0; i < overrides.count; i++) {
        const struct mu_override *one = &overrides.items[i];

        if (one->is_once &&
            !mu_intent_awaits_plan(arena, one, step->snapshot->config, step->plan) &&
            mu_intent_evaluate(arena, one, step->snapshot, step->plan, true) != MU_INTENT_PENDING) {
            is_changed |= remove_element(builder, one->id);
        }
    }
    if (!is_changed || mu_config_read_old(arena, builder->doc, &next->config, NULL) < 0) {
        return false;
    }
    *next->config->zone = *step->snapshot->config->zone;
    *step = plan_step(builder, next, MU_SCHED_AHEAD);
    step->is_reverted = true;
    return true;
}

static bool
has_fail_count(const struct mu_status_node *node)
{
    struct mu_failcount_key key;

    return MU_ANY(one, node->attributes, node->attributes_count,
                  mu_failcount_parse_name(one->name, &key));
}

/* Replaces the idle 'step' if a retry is due, which MU_SCHED_AHEAD omits. Returns whether it did.
 */
static bool
plan_due_retry(const struct builder *builder, struct mu_plan_step *step)
{
    const struct mu_status *status = step->snapshot->status;

    if (!MU_ANY(node, status->nodes, status->nodes_count, has_fail_count(node))) {
        return false;
    }
    *step = plan_step(builder, step->snapshot, 0);
    return !mu_plan_is_empty(step->plan);
}

const struct mu_plan_chain *
mu_plan_chain_make(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                   const struct mu_plan *plan, struct mu_span xml)
{
    struct builder builder = {.arena = arena, .xml = xml, .has_reasons = plan->instances != NULL};
    struct mu_plan_chain *chain = mu_arena_new(arena, struct mu_plan_chain, 1);
    struct mu_plan_step step = {.snapshot = snapshot, .plan = plan};
    bool has_next = true;

    while (has_next && chain->count < MU_PLAN_CHAIN_STEPS_MAX) {
        step.plan =
            drop_actions(arena, &step, is_deferred_move, "a remote node is being connected");
        step.plan =
            drop_actions(arena, &step, is_premature_connection, "the remote node is being fenced");
        step.plan = drop_actions(arena, &step, is_deferred_primary, "the guest is being restarted");
        step.plan = drop_superseded_starts(arena, &step);
        step.expected =
            drop_actions(arena, &step, is_connection_retry, "the remote node is unreachable");
        chain->steps[chain->count++] = step;
        has_next = !mu_plan_is_empty(step.plan);
        if (has_next) {
            step = run_step(&builder, &step);
        }
        has_next |= end_intentions(&builder, &step);
        if (!has_next && !chain->has_due_retry) {
            chain->has_due_retry = plan_due_retry(&builder, &step);
            has_next = chain->has_due_retry;
        }
    }
    chain->is_truncated = has_next;
    mu_doc_free(builder.doc);
    return chain;
}
