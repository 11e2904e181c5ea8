/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <string.h>

#include "base/pair.h"
#include "model/names.h"
#include "tools/common/cli/field.h"
#include "tools/common/preview/plan_names.h"
#include "tools/muster/simulate/simulate.h"

static void
set(json_t *object, const char *name, const char *value)
{
    if (value) {
        json_object_set_new(object, name, json_string(value));
    }
}

/* Null, which json_pack() omits for "s*", unless the flag is set. */
static const char *
flag(bool is_set, const char *name)
{
    return is_set ? name : NULL;
}

static json_t *
node_json(const char *name, const struct mu_plan_node *node)
{
    return json_pack("{s:s*, s:b, s:[s*, s*, s*, s*]}", "name", name, "online", node->is_online,
                     "flags", flag(node->is_unclean, "unclean"), flag(node->is_pending, "pending"),
                     flag(node->is_standby, "standby"),
                     flag(node->is_in_maintenance, "maintenance"));
}

static json_t *
placement_json(const struct mu_snapshot *snapshot,
               const struct mu_plan_placement *placement)
{
    json_t *flags =
        json_pack("[s*, s*, s*, s*]", flag(placement->is_failed, "failed"),
                  flag(placement->is_blocked, "blocked"), flag(!placement->is_managed, "unmanaged"),
                  flag(placement->is_removed, "orphan"));
    enum mu_role role = placement->role == MU_ROLE_UNKNOWN ? MU_ROLE_STOPPED : placement->role;

    return json_pack("{s:s*, s:s*, s:s*, s:s, s:o, s:o*}", "rsc", placement->resource, "inst",
                     placement->instance, "node", mu_plan_names_node(snapshot, placement->node),
                     "role", mu_names_role(role), "flags", flags, "reason",
                     json_string(placement->reason));
}

static json_t *
status_json(const struct mu_snapshot *snapshot, const struct mu_plan *plan,
            bool is_after)
{
    json_t *nodes = json_array();
    json_t *resources = json_array();
    const struct mu_plan_placement *list =
        is_after ? plan->after : plan->before;
    uint32_t count = is_after ? plan->after_count : plan->before_count;

    for (uint32_t i = 0; i < plan->nodes_count; i++) {
        json_array_append_new(
            nodes, node_json(snapshot->status->nodes[i].name,
                             is_after ? &plan->nodes_after[i]
                                      : &plan->nodes_before[i]));
    }
    for (uint32_t i = 0; i < count; i++) {
        json_array_append_new(resources, placement_json(snapshot, &list[i]));
    }
    return json_pack("{s:o, s:o}", "nodes", nodes, "resources", resources);
}

static json_t *
scores_json(const struct mu_snapshot *snapshot, const struct mu_plan *plan)
{
    json_t *scores = json_array();

    for (uint32_t i = 0; i < plan->scores_count; i++) {
        const struct mu_plan_score *score = &plan->scores[i];
        const char *kind = score->kind == MU_SCORE_PRIMITIVE ? "primitive" : "promotion";

        json_array_append_new(scores, json_pack("[s, s*, s?, i]", kind, score->instance,
                                                mu_plan_names_node(snapshot, score->node),
                                                (int)score->score));
    }
    return scores;
}

json_t *
mu_muster_simulate_json(const struct mu_snapshot *snapshot,
                        const struct mu_plan *plan)
{
    json_t *answer = json_object();
    json_t *actions = json_array();
    json_t *warnings = mu_field_build_strings(plan->warnings, plan->warnings_count);

    set(answer, "format", "sched-result-1");
    json_object_set_new(answer, "now",
                        json_integer(snapshot->now_ms / 1000));
    json_object_set_new(answer, "before",
                        status_json(snapshot, plan, false));
    for (uint32_t i = 0; i < plan->actions_count; i++) {
        json_array_append_new(actions,
                              mu_muster_simulate_action_json(
                                  snapshot, &plan->actions[i], i));
    }
    json_object_set_new(answer, "actions", actions);
    json_object_set_new(answer, "after", status_json(snapshot, plan, true));
    json_object_set_new(answer, "scores", scores_json(snapshot, plan));
    if (plan->next_change_ms != INT64_MAX) {
        json_object_set_new(answer, "next_change",
                            json_integer(plan->next_change_ms / 1000));
    }
    json_object_set_new(answer, "warnings", warnings);
    return answer;
}

/* A point of order is named after what it is of: web-group_running_0 is task
 * "running" of web-group. */
static void
action_task_json(json_t *out, const struct mu_action *action)
{
    const char *id = action->instance ? action->instance : action->op.resource;
    const char *task = action->name;
    size_t length;

    set(out, "rsc", action->op.resource);
    set(out, "inst", action->instance);
    if (!task) {
        set(out, "task", mu_plan_word(action->task, action->op.name));
        return;
    }
    if (id && strncmp(task, id, strlen(id)) == 0) {
        task += strlen(id) + 1;
    }
    length = strlen(task);
    if (length > 2 && strcmp(task + length - 2, "_0") == 0) {
        length -= 2;
    }
    json_object_set_new(out, "task", json_stringn(task, length));
}

/* Whether a resource agent is called. */
static bool
is_by_agent(const struct mu_action *action)
{
    return action->kind == MU_ACTION_RESOURCE &&
           action->task != MU_TASK_CANCEL && action->task != MU_TASK_DELETE;
}

/* Notifications: what about, such as post-start. */
static void
notify_set(json_t *out, const struct mu_action *action)
{
    const char *type = mu_pair_find(action->meta, action->meta_count, "notify_type");
    const char *operation = mu_pair_find(action->meta, action->meta_count, "notify_operation");

    if (type && operation) {
        json_object_set_new(out, "notify",
                            json_sprintf("%s-%s", type, operation));
    }
}

/* Returns null if there are no pairs, so that the field is omitted. */
static json_t *
pairs_json(const struct mu_pair *pairs, uint32_t count, bool hides_secrets)
{
    json_t *object = count > 0 ? json_object() : NULL;

    for (uint32_t i = 0; i < count; i++) {
        const char *name = pairs[i].name;
        bool is_hidden = hides_secrets && mu_names_is_secret(name, strlen(name));

        set(object, name, is_hidden ? MU_NAMES_HIDDEN : pairs[i].value);
    }
    return object;
}

json_t *
mu_muster_simulate_action_json(const struct mu_snapshot *snapshot,
                               const struct mu_action *action, uint32_t id)
{
    static const char *const kinds[] = {
        [MU_ACTION_RESOURCE] = "rsc",
        [MU_ACTION_FENCE] = "fence",
        [MU_ACTION_NODE] = "node",
        [MU_ACTION_PSEUDO] = "pseudo",
    };
    json_t *out = json_object();
    json_t *after = json_array();
    json_auto_t *until = json_array();

    json_object_set_new(out, "id", json_integer(id));
    if (mu_plan_is_implied_fencing(action)) {
        set(out, "kind", kinds[MU_ACTION_FENCE]);
        set(out, "task", mu_plan_task_name(action->task));
        json_object_set_new(out, "implied", json_true());
    } else {
        set(out, "kind", kinds[action->kind]);
        action_task_json(out, action);
    }
    set(out, "node", mu_plan_names_node(snapshot, action->node));
    if (action->op.interval_ms > 0) {
        json_object_set_new(out, "interval",
                            json_integer(action->op.interval_ms));
    }
    notify_set(out, action);
    if (is_by_agent(action)) {
        json_object_set_new(out, "timeout",
                            json_integer(action->timeout_ms - action->extension_ms));
        if (action->extension_ms > 0) {
            json_object_set_new(out, "advised_timeout", json_integer(action->timeout_ms));
        }
        json_object_set_new(out, "params", pairs_json(action->params, action->params_count, true));
        json_object_set_new(out, "meta", pairs_json(action->meta, action->meta_count, false));
    }
    for (uint32_t i = 0; i < action->after_count; i++) {
        json_array_append_new(mu_plan_is_sparing(action, i) ? until : after,
                              json_integer(action->after[i]));
    }
    json_object_set_new(out, "after", after);
    if (action->sparing_count > 0) {
        json_object_set(out, "runs_until", until);
    }
    if (action->in_flight) {
        json_object_set_new(out, "in_flight",
                            json_integer((json_int_t)action->in_flight));
    }
    set(out, "cause", action->cause);
    return out;
}
