/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "show/check_problems.h"

#include "base/value.h"
#include "health/outside_mark.h"
#include "model/health_check.h"
#include "model/lookup.h"
#include "replica/evidence.h"
#include "replica/feature.h"
#include "replica/job_context.h"

static void
warning_add(struct mu_diagnostics *list, const struct mu_diagnostic *problem)
{
    struct mu_diagnostic *added = mu_vec_add(list->arena, list);

    *added = *problem;
    added->code = MU_CODE_HEALTH_CHECK;
    added->severity = MU_SEVERITY_WARNING;
}

static bool
has_check(const struct mu_state *state, const char *resource)
{
    return mu_health_check_read(state->config, mu_state_find_primitive(state->config, resource),
                                state->wall_ms)
               .target != NULL;
}

/* 'attribute' is any transient attribute of 'observer'. */
static void
reachability_add(struct mu_diagnostics *list, const char *observer, const struct mu_pair *attribute)
{
    bool is_lost =
        strncmp(attribute->name, MU_OUTSIDE_CHECK_LOST, strlen(MU_OUTSIDE_CHECK_LOST)) == 0;
    const char *prefix = is_lost ? MU_OUTSIDE_CHECK_LOST : MU_OUTSIDE_CHECK_UNKNOWN;
    const char *cause = strchr(attribute->value, ' ');
    struct mu_arena *arena = list->arena;
    struct mu_diagnostic problem = {.code = MU_CODE_HEALTH_CHECK};

    if (!cause || strncmp(attribute->name, prefix, strlen(prefix)) != 0) {
        return;
    }
    problem.object = attribute->name + strlen(prefix);
    problem.node = mu_arena_strndup(arena, attribute->value, (size_t)(cause - attribute->value));
    cause = mu_text_clean(arena, cause + 1, MU_TEXT_LINE);
    if (is_lost) {
        problem.severity = MU_SEVERITY_WARNING;
        problem.message =
            mu_text_make(arena, "answers on its own node, but not from %s: %s", observer, cause);
        problem.detail = mu_text_make(
            arena,
            "clients might not be served; check the firewall and the network between %s and %s, "
            "or move the service with \"muster resource move\"",
            observer, problem.node);
    } else {
        problem.severity = MU_SEVERITY_NOTICE;
        problem.message = mu_text_make(
            arena, "reachability from outside is unknown; the health check from %s reports: %s",
            observer, cause);
        problem.detail =
            "to have the network path tested, allow the cluster nodes to connect to the service";
    }
    *mu_vec_add(arena, list) = problem;
}

/* Maintenance cancels the monitors; is-managed=false does not. */
static bool
is_paused(const struct mu_state *state, const struct mu_state_node *node, const char *resource)
{
    uint32_t primitive = mu_state_find_primitive(state->config, resource);

    return mu_job_context_is_in_maintenance(state, node) ||
           mu_value_bool(mu_lookup_meta(state->config, primitive, state->wall_ms, "maintenance"),
                         false);
}

static void
node_problems_add(struct mu_diagnostics *list, const struct mu_state *state,
                  const struct mu_state_node *node)
{
    const struct mu_state_node_history *history = mu_state_node_history(state, node->id);
    const struct mu_pending_op *pending = NULL;

    for (uint32_t i = 0; i < node->attributes_count; i++) {
        reachability_add(list, node->name, &node->attributes[i]);
    }
    while ((pending = mu_state_next_pending_op(state, node, pending))) {
        if (pending->task == MU_TASK_START && has_check(state, pending->op.resource)) {
            warning_add(
                list,
                &(struct mu_diagnostic){
                    .object = pending->op.resource,
                    .node = node->name,
                    .message = "starting: the health check has not passed yet",
                    .detail = "the start fails unless the check passes within health-check-grace"});
        }
    }
    for (uint32_t i = 0; i < history->count; i++) {
        const struct mu_state_history *row = &history->rows[i];

        if (row->slot == MU_SLOT_LAST && mu_evidence_get_activity(state, row) == MU_HOLD_YES &&
            has_check(state, row->op.resource) && is_paused(state, node, row->op.resource)) {
            *mu_vec_add(list->arena, list) = (struct mu_diagnostic){
                .code = MU_CODE_HEALTH_CHECK,
                .severity = MU_SEVERITY_NOTICE,
                .object = row->op.resource,
                .node = node->name,
                .message = "state unknown: the health check is paused during maintenance",
                .detail =
                    "the last known state is shown; to resume the check, end the maintenance"};
        }
        /* With on-fail=ignore, no other problem shows that the failure lasts. */
        if (row->slot == MU_SLOT_RECURRING && row->rc == MU_RC_HEALTH_CHECK &&
            has_check(state, row->op.resource)) {
            warning_add(list,
                        &(struct mu_diagnostic){
                            .object = row->op.resource,
                            .node = node->name,
                            .message = row->exit_reason,
                            .detail =
                                "clients might not be served; fix the service, or correct the meta "
                                "attribute health-check",
                            .since_ms = row->changed_ms});
        }
    }
}

struct mu_diagnostics
mu_check_problems_list(const struct mu_state *state, struct mu_arena *arena)
{
    const struct mu_config *config = state->config;
    bool is_supported = mu_state_level(state) >= MU_FEATURE_HEALTH_CHECK;
    struct mu_diagnostics list = {.arena = arena};
    bool has_checks = false;

    for (uint32_t i = 0; i < config->resources_count; i++) {
        struct mu_diagnostic problem;

        if (!mu_health_check_is_set(&config->resources[i])) {
            continue;
        }
        has_checks = true;
        problem = (struct mu_diagnostic){
            .object = config->resources[i].id,
            .message = is_supported ? mu_health_check_validate(arena, config, i)
                                    : "the health check is not run, because a cluster node has a "
                                      "release older than 0.4",
            .detail = is_supported ? "to correct the configuration, run: muster configure edit"
                                   : "upgrade Muster on all cluster nodes"};
        if (problem.message) {
            warning_add(&list, &problem);
        }
    }
    for (uint32_t i = 0; has_checks && is_supported && i < state->nodes_count; i++) {
        if (state->nodes[i].state == MU_NODE_STATE_ACTIVE) {
            node_problems_add(&list, state, &state->nodes[i]);
        }
    }
    return list;
}
