/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "replica/inactive_set.h"

#include <string.h>

#include "base/array.h"
#include "base/rows.h"
#include "base/value.h"
#include "model/failcount.h"
#include "model/inactive.h"
#include "model/lookup.h"
#include "replica/evidence.h"
#include "replica/feature.h"

static bool
is_negative_probe(const struct mu_state_history *entry)
{
    return entry->rc == MU_RC_NOT_RUNNING && entry->expected_rc == MU_RC_NOT_RUNNING &&
           entry->status == MU_OP_STATUS_DONE && entry->op.interval_ms == 0 &&
           strcmp(entry->op.name, "monitor") == 0;
}

/* The scheduler reads locks and fail counts while it replays the history of their node. */
static bool
has_other_record(const struct mu_state *state, const struct mu_state_node *node,
                 const char *resource)
{
    const struct mu_state_node_history *history = mu_state_node_history(state, node->id);
    const uint32_t at = mu_state_find_first_row(history, resource);
    const struct mu_op any = {resource, NULL, -1};
    struct mu_failcount_key key;

    return (at < history->count && strcmp(history->rows[at].op.resource, resource) == 0) ||
           MU_ANY(lock, state->locks, state->locks_count,
                  lock->node_id == node->id && strcmp(lock->resource, resource) == 0) ||
           MU_ANY(pair, node->attributes, node->attributes_count,
                  mu_failcount_parse_name(pair->name, &key) && mu_failcount_matches_op(&key, &any));
}

/* Only a row of its own shows that a probe is newer than a live migration to the node. */
static bool
is_migration_target(const struct mu_state *state, const struct mu_state_node *node,
                    const char *resource)
{
    const char *allowed =
        mu_lookup_meta(state->config, mu_state_find_primitive(state->config, resource),
                       state->wall_ms, "allow-migrate");

    return mu_value_bool(allowed, false) &&
           mu_evidence_is_migration_target(state, node, resource, NULL);
}

static struct mu_state_inactive *
set_add(struct mu_state *state, const struct mu_state_history *entry)
{
    const uint32_t primitive = mu_state_find_primitive(state->config, entry->op.resource);
    const uint32_t at = MU_LOWER_BOUND(set, state->inactive, state->inactive_count,
                                       strcmp(set->row.op.resource, entry->op.resource) < 0);

    MU_ROWS_ROOM(state->arena, state->inactive, state->inactive_count, state->inactive_capacity);
    memmove(&state->inactive[at + 1], &state->inactive[at],
            (state->inactive_count++ - at) * sizeof(*state->inactive));
    state->inactive[at] = (struct mu_state_inactive){
        .row = {.op = {mu_state_text(state, entry->op.resource), "monitor", 0},
                .agent_class = state->config->resources[primitive].agent_class,
                .agent = entry->agent,
                .call_id = state->next_call_id++,
                .rc = MU_RC_NOT_RUNNING,
                .expected_rc = MU_RC_NOT_RUNNING,
                .changed_ms = state->wall_ms,
                .exec_ms = entry->exec_ms,
                .exit_reason = "",
                .params_digest = "",
                .migrate_source = "",
                .migrate_target = "",
                .parts = mu_state_no_parts()}};
    return &state->inactive[at];
}

bool
mu_inactive_set_record(struct mu_state *state, const struct mu_state_history *entry)
{
    const struct mu_state_node *node = mu_state_find_node(state, entry->node_id);
    const char *resource = entry->op.resource;
    struct mu_state_inactive *set;

    if (!node || !node->is_remote || !is_negative_probe(entry) ||
        mu_state_level(state) < MU_FEATURE_PROBE_SETS ||
        !mu_inactive_applies(state->config, resource, &entry->agent) ||
        has_other_record(state, node, resource) || is_migration_target(state, node, resource)) {
        return false;
    }
    set = mu_state_find_inactive(state, resource);
    if (set && mu_node_set_is_empty(&set->nodes)) {
        set->row.call_id = state->next_call_id++;
        set->row.changed_ms = state->wall_ms;
        set->row.exec_ms = entry->exec_ms;
    }
    set = set ? set : set_add(state, entry);
    mu_node_set_add(&set->nodes, (uint32_t)(node - state->nodes));
    return true;
}

static void
set_expand(struct mu_state *state, const struct mu_state_inactive *set)
{
    MU_NODE_SET_FOREACH(position, &set->nodes) {
        mu_state_expand_inactive(state, state->nodes[position].id, set->row.op.resource);
    }
}

static bool
is_configured(const struct mu_state *state, const struct mu_state_inactive *set)
{
    return mu_config_find_primitive(state->config, set->row.op.resource) != MU_CONFIG_NONE;
}

void
mu_inactive_set_expand_changed(struct mu_state *state)
{
    for (uint32_t i = 0; i < state->inactive_count; i++) {
        const struct mu_state_inactive *set = &state->inactive[i];

        if (is_configured(state, set) &&
            !mu_inactive_applies(state->config, set->row.op.resource, &set->row.agent)) {
            set_expand(state, set);
        }
    }
    MU_KEEP_IF(set, state->inactive, state->inactive_count, !mu_node_set_is_empty(&set->nodes));
}

void
mu_inactive_set_drop_removed(struct mu_state *state)
{
    MU_KEEP_IF(set, state->inactive, state->inactive_count, is_configured(state, set));
}

void
mu_inactive_set_expand_all(struct mu_state *state)
{
    for (uint32_t i = 0; i < state->inactive_count; i++) {
        set_expand(state, &state->inactive[i]);
    }
    state->inactive_count = 0;
}
