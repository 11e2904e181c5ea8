/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "replica/evidence.h"

#include <string.h>

#include "model/names.h"
#include "model/params.h"
#include "model/status_edit.h"
#include "replica/feature.h"
#include "replica/hidden.h"
#include "replica/unproven.h"

static const size_t PARAMS_SIZE_MAX = (size_t)1 << 30;

static bool
is_op(const struct mu_state_history *row, const char *op_name)
{
    return strcmp(row->op.name, op_name) == 0;
}

enum mu_on_fail
mu_evidence_get_on_fail(const struct mu_state *state, const struct mu_state_history *row)
{
    struct mu_params_context context = {
        .config = state->config,
        .resource = mu_state_find_primitive(state->config, row->op.resource),
        .now_ms = state->wall_ms};
    struct mu_params params;
    struct mu_arena arena;

    if (context.resource == MU_CONFIG_NONE || row->status == MU_OP_STATUS_NOT_INSTALLED) {
        return MU_ON_FAIL_DEFAULT;
    }
    mu_arena_init(&arena, PARAMS_SIZE_MAX);
    context.node = mu_state_node_status(state, row->node_id, &arena);
    mu_params_resolve_values(&arena, &context, row->op.name, row->op.interval_ms, &params);
    mu_arena_done(&arena);
    return params.on_fail;
}

bool
mu_evidence_is_failure_ignored(const struct mu_state *state, const struct mu_state_history *row)
{
    return mu_evidence_get_on_fail(state, row) == MU_ON_FAIL_IGNORE;
}

static bool
has_succeeded(const struct mu_state_history *row)
{
    return row->status != MU_OP_STATUS_PENDING && row->rc == MU_RC_OK;
}

/* An agent that is missing, or refuses its parameters, runs nothing. No plan stops it
 * there: a doubt would last for ever. */
static bool
probe_found_inactive(const struct mu_state_history *probe)
{
    return probe->rc == MU_RC_NOT_RUNNING || probe->rc == MU_RC_NOT_INSTALLED ||
           probe->rc == MU_RC_INVALID_PARAM;
}

/* When in doubt it runs: a failed start may have left something behind. */
enum mu_hold
mu_evidence_get_activity(const struct mu_state *state, const struct mu_state_history *row)
{
    if (row->status == MU_OP_STATUS_PENDING) {
        return is_op(row, "monitor") ? MU_HOLD_UNKNOWN : MU_HOLD_YES;
    }
    if (is_op(row, "stop")) {
        return has_succeeded(row) ||
                       mu_unproven_find_block(state, row->node_id, row->op.resource) ||
                       (!row->was_promoted && mu_evidence_is_failure_ignored(state, row))
                   ? MU_HOLD_NO
                   : MU_HOLD_YES;
    }
    return row->status == MU_OP_STATUS_NOT_INSTALLED ||
                   (is_op(row, "monitor") && probe_found_inactive(row))
               ? MU_HOLD_NO
               : MU_HOLD_YES;
}

static bool
reports_promoted(const struct mu_state_history *row)
{
    return row->rc == MU_RC_PROMOTED || row->rc == MU_RC_FAILED_PROMOTED ||
           row->rc == MU_RC_DEGRADED_PROMOTED;
}

static bool
reports_unpromoted(const struct mu_state_history *row)
{
    return row->status == MU_OP_STATUS_DONE &&
           (row->rc == MU_RC_OK || row->rc == MU_RC_DEGRADED || row->rc == MU_RC_NOT_RUNNING);
}

/* Returns the newest run of a monitor since 'last' that has reported the role, or null. The other
 * rows of a resource follow its last. */
static const struct mu_state_history *
later_monitor_find(const struct mu_state *state, const struct mu_state_history *last)
{
    const struct mu_state_node_history *history = mu_state_node_history(state, last->node_id);
    const struct mu_state_history *newest = last;

    for (const struct mu_state_history *row = last + 1;
         history->count > 0 && row < history->rows + history->count &&
         strcmp(row->op.resource, last->op.resource) == 0;
         row++) {
        if (row->op.interval_ms > 0 && row->call_id > newest->call_id &&
            (reports_promoted(row) || reports_unpromoted(row))) {
            newest = row;
        }
    }
    return newest == last ? NULL : newest;
}

bool
mu_evidence_has_exited(const struct mu_state *state, const struct mu_state_history *last)
{
    const struct mu_state_history *monitor = later_monitor_find(state, last);

    return last->status != MU_OP_STATUS_PENDING && monitor && monitor->rc == MU_RC_NOT_RUNNING;
}

bool
mu_evidence_may_be_promoted(const struct mu_state *state, const struct mu_state_history *row)
{
    const struct mu_state_history *monitor;

    if (is_op(row, "promote") || (is_op(row, "monitor") && reports_promoted(row))) {
        return true; /* Regardless of any monitor, each plan demotes it first. */
    }
    monitor = later_monitor_find(state, row);
    if (monitor) {
        return reports_promoted(monitor);
    }
    if (is_op(row, "demote")) {
        return !reports_unpromoted(row);
    }
    return (is_op(row, "monitor") ? !reports_unpromoted(row) : row->was_promoted) &&
           mu_evidence_get_activity(state, row) != MU_HOLD_NO;
}

bool
mu_evidence_is_failure(const struct mu_state_history *row)
{
    const struct mu_status_op op = {.task = mu_names_op_task(row->op.name),
                                    .rc = row->rc,
                                    .expected_rc = row->expected_rc,
                                    .status = row->status};

    return row->slot == MU_SLOT_FAILURE ||
           (row->slot == MU_SLOT_LAST && row->status != MU_OP_STATUS_PENDING &&
            mu_status_mark(&op).is_failure);
}

void
mu_evidence_mark_presumed(struct mu_state *state, struct mu_state_history *row)
{
    if (mu_state_level(state) >= MU_FEATURE_RULES_0_3) {
        mu_reason_set_exit(state, row, MU_FAILURE_PRESUMED, NULL);
    }
}

bool
mu_evidence_is_presumed(const struct mu_state *state, const struct mu_state_history *row)
{
    return row->reason_code == MU_FAILURE_PRESUMED && mu_state_level(state) >= MU_FEATURE_RULES_0_3;
}

bool
mu_evidence_is_confirmed_active(const struct mu_state *state, const struct mu_state_history *last)
{
    return last && mu_evidence_get_activity(state, last) == MU_HOLD_YES &&
           !mu_evidence_is_failure(last) && !mu_evidence_is_presumed(state, last) &&
           !mu_hidden_is_unverified(state, last) && !is_op(last, "migrate_to");
}

bool
mu_evidence_is_activity_unproven(const struct mu_state *state, const struct mu_state_history *row)
{
    return mu_evidence_is_presumed(state, row) ||
           (row->rc == MU_RC_NOT_INSTALLED && (is_op(row, "start") || is_op(row, "monitor")) &&
            mu_state_level(state) >= MU_FEATURE_RULES_0_3);
}

/* A real probe expects "not running". A row that was made from the stop of a removed resource has
 * no agent class, and one from any other operation has a digest. */
bool
mu_evidence_needs_probe(const struct mu_state *state, const struct mu_state_history *row)
{
    return mu_evidence_is_presumed(state, row) ||
           (is_op(row, "monitor") && row->expected_rc == MU_RC_OK && !*row->params_digest &&
            row->agent_class != MU_AGENT_OTHER);
}

bool
mu_evidence_is_other_agent(const struct mu_config *config, const char *id,
                           const struct mu_agent_spec *agent)
{
    uint32_t primitive = mu_state_find_primitive(config, id);
    const struct mu_config_resource *resource;

    if (primitive == MU_CONFIG_NONE) {
        return false;
    }
    resource = &config->resources[primitive];
    return strcmp(agent->class_name, resource->class_name) != 0 ||
           strcmp(agent->provider, resource->provider ? resource->provider : "") != 0 ||
           strcmp(agent->type, resource->type) != 0;
}

bool
mu_evidence_is_defined(const struct mu_config *config, const char *id,
                       const struct mu_agent_spec *agent)
{
    return mu_state_find_primitive(config, id) != MU_CONFIG_NONE &&
           !(agent && mu_evidence_is_other_agent(config, id, agent));
}

bool
mu_evidence_has_former_agent(const struct mu_state *state, const struct mu_state_history *row)
{
    return mu_evidence_is_other_agent(state->config, row->op.resource, &row->agent) &&
           mu_state_level(state) >= MU_FEATURE_RULES_0_3;
}

bool
mu_evidence_runs_former_agent(const struct mu_state *state, uint32_t node_id, const char *resource)
{
    const struct mu_state_history *last = mu_evidence_find_last_op(state, node_id, resource);

    return last && mu_evidence_has_former_agent(state, last) &&
           strcmp(last->agent.class_name, "stonith") != 0 &&
           mu_evidence_get_activity(state, last) == MU_HOLD_YES &&
           mu_state_level(state) >= MU_FEATURE_FORMER_AGENT;
}

const struct mu_state_history *
mu_evidence_find_last_op(const struct mu_state *state, uint32_t node_id, const char *resource)
{
    const struct mu_state_history key = {
        .node_id = node_id, .op.resource = resource, .slot = MU_SLOT_LAST};

    return mu_state_find_history(state, &key);
}

bool
mu_evidence_is_migration_target(const struct mu_state *state, const struct mu_state_node *node,
                                const char *resource, const struct mu_state_history *own)
{
    for (uint32_t i = 0; node && i < state->nodes_count; i++) {
        const struct mu_state_history *row =
            mu_evidence_find_last_op(state, state->nodes[i].id, resource);

        if (row && strcmp(row->op.name, "migrate_to") == 0 &&
            strcmp(row->migrate_target, node->name) == 0 && (!own || own->call_id < row->call_id)) {
            return true;
        }
    }
    return false;
}

static bool
is_promotable(const struct mu_state *state, const char *resource)
{
    uint32_t primitive = mu_state_find_primitive(state->config, resource);

    return primitive != MU_CONFIG_NONE &&
           mu_params_is_promotable(state->config, primitive, state->wall_ms);
}

struct mu_state_history *
mu_evidence_put_history(struct mu_state *state, const struct mu_state_history *key)
{
    bool was_promoted = false;
    bool is_unproven = false;
    struct mu_state_history *row;

    if (key->slot == MU_SLOT_LAST) {
        const struct mu_state_history *before = mu_state_find_history(state, key);

        was_promoted = before && mu_evidence_may_be_promoted(state, before) &&
                       is_promotable(state, key->op.resource);
        is_unproven =
            before && is_op(key, "stop") && mu_evidence_is_activity_unproven(state, before);
    }
    row = mu_state_put_history(state, key);
    if (is_unproven) {
        mu_evidence_mark_presumed(state, row);
    }
    row->was_promoted = was_promoted;
    return row;
}
