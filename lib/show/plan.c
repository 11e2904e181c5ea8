/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The plan: what is in flight, and what the cluster will do next. */

#include "base/text.h"
#include "base/time.h"
#include "explain/why.h"
#include "model/names.h"
#include "show/show.h"

static json_t *
flights_build(const struct mu_status_context *sight)
{
    json_t *flights = json_array();

    for (uint32_t i = 0; sight->state && i < sight->state->pending_ops_count; i++) {
        const struct mu_pending_op *one = &sight->state->pending_ops[i];

        (void)json_array_append_new(
            flights,
            json_pack("{s:s, s:s, s:s?, s:I, s:o, s:I}", "task",
                      mu_plan_word(one->task, one->op.name), "resource",
                      one->instance && *one->instance ? one->instance : one->op.resource,
                      "node", mu_show_node(sight->state, one->node_id),
                      "interval", (json_int_t)one->op.interval_ms, "since",
                      mu_show_time(one->released_wall_ms), "timeout",
                      (json_int_t)one->timeout_ms));
    }
    for (uint32_t i = 0; sight->state && i < sight->state->fences_count; i++) {
        const struct mu_state_fence *one = &sight->state->fences[i];

        if (one->ended_wall_ms == 0) {
            (void)json_array_append_new(
                flights,
                json_pack("{s:s, s:n, s:s?, s:I, s:o, s:n}", "task",
                          one->action, "resource", "node",
                          mu_show_node(sight->state, one->target_id),
                          "interval", (json_int_t)0, "since",
                          mu_show_time(one->asked_wall_ms), "timeout"));
        }
    }
    return flights;
}

json_t *
mu_show_actions(const struct mu_snapshot *snapshot, const struct mu_plan *plan,
                struct mu_arena *scratch)
{
    const struct mu_why why = {scratch, snapshot, plan};
    struct mu_why_waits waits = mu_why_waits_look(&why);
    json_t *actions = json_array();

    for (uint32_t i = 0; i < plan->actions_count; i++) {
        const struct mu_action *one = &plan->actions[i];
        json_t *after = json_array();

        for (uint32_t j = 0; j < one->after_count; j++) {
            (void)json_array_append_new(
                after, json_integer((json_int_t)one->after[j]));
        }
        (void)json_array_append_new(
            actions,
            json_pack("{s:I, s:s, s:s, s:s?, s:s?, s:I, s:b, s:s?, s:s?, s:o}",
                      "id", (json_int_t)i, "kind",
                      one->kind == MU_ACTION_RESOURCE ? "resource"
                      : one->kind == MU_ACTION_FENCE  ? "fence"
                      : one->kind == MU_ACTION_NODE   ? "node"
                                                      : "pseudo",
                      "task",
                      one->kind == MU_ACTION_PSEUDO && one->name
                          ? one->name
                          : mu_plan_word(one->task, one->op.name),
                      "resource", one->instance ? one->instance : one->op.resource,
                      "node",
                      one->node == MU_PLAN_NONE
                          ? NULL
                          : snapshot->status->nodes[one->node].name,
                      "interval", (json_int_t)one->op.interval_ms, "in_flight",
                      one->in_flight ? 1 : 0, "cause", one->cause,
                      "waits_for", mu_why_spared(&waits, i), "after", after));
    }
    return actions;
}

json_t *
mu_show_plan(const struct mu_status_context *sight, struct mu_arena *scratch)
{
    json_t *warnings = json_array();

    for (uint32_t i = 0; sight->plan && i < sight->plan->warnings_count; i++) {
        (void)json_array_append_new(warnings,
                                    json_string(sight->plan->warnings[i]));
    }
    return json_pack("{s:o, s:b, s:s?, s:o, s:o, s:o, s:o}", "now",
                     mu_show_time(sight->wall_ms), "idle",
                     sight->is_idle ? 1 : 0, "revision",
                     sight->state ? mu_show_revision_name(sight->state, scratch, true)
                                  : NULL,
                     "flights", flights_build(sight), "actions",
                     sight->plan
                         ? mu_show_actions(sight->snapshot, sight->plan, scratch)
                         : json_array(), "warnings", warnings,
                     "next_change",
                     sight->plan && sight->plan->next_change_ms != INT64_MAX
                         ? mu_show_time(sight->plan->next_change_ms)
                         : json_null());
}
