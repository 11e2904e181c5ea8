/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "show/stateless.h"

#include "base/text.h"
#include "model/stateless.h"
#include "replica/feature.h"
#include "replica/safety.h"

static const char *
lost_member_find(const struct mu_state *state)
{
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        const struct mu_state_node *node = &state->nodes[i];

        if (mu_state_is_voter(node) &&
            (node->state == MU_NODE_STATE_UNCLEAN || node->state == MU_NODE_STATE_UNKNOWN) &&
            !mu_state_find_member(state, node->id)) {
            return node->name;
        }
    }
    return NULL;
}

static void
risk_describe(const struct mu_state *state, const char *names, struct mu_diagnostic *risk,
              struct mu_arena *arena)
{
    const char *lost = lost_member_find(state);

    if (mu_state_level(state) < MU_FEATURE_STATELESS) {
        risk->severity = MU_SEVERITY_WARNING;
        risk->message = mu_text_make(
            arena, "%s cannot fail over without fencing: a member runs release 0.3", names);
        risk->remedies.advice = "upgrade every member";
        return;
    }
    risk->severity = lost ? MU_SEVERITY_WARNING : MU_SEVERITY_NOTICE;
    risk->message =
        lost ? mu_text_make(arena, "%s might also run on %s, if that node is only cut off", names,
                            lost)
             : mu_text_make(arena, "in a network split, %s can run on both sides", names);
    risk->detail = lost ? "a second instance is stopped when that node rejoins" : NULL;
}

const char *
mu_show_stateless_describe_stranded(const struct mu_snapshot *snapshot, const struct mu_plan *plan,
                                    struct mu_arena *arena)
{
    const struct mu_config *config = snapshot->config;

    for (uint32_t i = 0; plan->lacks_fence_device && i < plan->before_count; i++) {
        const struct mu_plan_placement *one = &plan->before[i];

        if (one->node != MU_PLAN_NONE && one->is_managed && one->primitive != MU_PLAN_NONE &&
            !mu_stateless_is_declared(config, one->primitive, snapshot->now_ms) &&
            mu_stateless_find_conflict(config, one->primitive, snapshot->now_ms) ==
                MU_STATELESS_NO_CONFLICT) {
            const char *id = config->resources[one->primitive].id;

            return mu_text_make(
                arena,
                "resource \"%s\" stays on node \"%s\", and cannot be stopped, moved or recovered: "
                "it is not stateless, and no fence device is configured; configure one or, if two "
                "instances can do no harm, run: muster resource meta %s set stateless true",
                id, snapshot->status->nodes[one->node].name, id);
        }
    }
    return NULL;
}

struct mu_diagnostics
mu_show_stateless_risks(const struct mu_status_context *context, struct mu_arena *arena)
{
    const struct mu_config *config = context->state->config;
    struct mu_diagnostics list = {.arena = arena};
    struct mu_diagnostic risk = {.code = MU_CODE_STATELESS, .object = "stateless"};
    const char *first = NULL;
    const char *stranded =
        mu_show_stateless_describe_stranded(context->snapshot, context->plan, arena);
    uint32_t count = 0;

    for (uint32_t i = 0; config && i < config->resources_count; i++) {
        if (config->resources[i].kind == MU_RESOURCE_PRIMITIVE &&
            mu_stateless_applies(config, i, context->wall_ms)) {
            first = first ? first : config->resources[i].id;
            count++;
        }
    }
    if (stranded) {
        *mu_vec_add(arena, &list) = (struct mu_diagnostic){.code = MU_CODE_FENCING,
                                                           .severity = MU_SEVERITY_WARNING,
                                                           .object = "fencing",
                                                           .message = stranded};
    }
    if (mu_safety_is_provisional(context->state)) {
        *mu_vec_add(arena, &list) = (struct mu_diagnostic){
            .code = MU_CODE_QUORUM,
            .severity = MU_SEVERITY_WARNING,
            .object = "quorum",
            .message = "this node started alone: it runs the stateless resources of its stored "
                       "configuration, which is read-only and might be outdated",
            .detail = "start the other node; if it is powered off and will stay off, run: muster "
                      "cluster force-start"};
    }
    if (first) {
        risk_describe(context->state,
                      count == 1 ? first : mu_text_make(arena, "%s and %u more", first, count - 1),
                      &risk, arena);
        *mu_vec_add(arena, &list) = risk;
    }
    return list;
}
