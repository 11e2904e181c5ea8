/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "procedure/update_replica.h"

#include <string.h>

#include "base/limits.h"
#include "base/text.h"
#include "model/names.h"
#include "model/params.h"
#include "model/replication_mark.h"
#include "model/update_mark.h"
#include "sched/replication.h"
#include "whatif/inject.h"

enum {
    PAF_CONNECTED_MIN = 2, /* The agent gives 1 to a former primary that has only started. */
};

bool
mu_update_replica_is_replica(const struct mu_update_replicas *replicas,
                             const struct mu_plan_placement *place)
{
    return place->node != MU_PLAN_NONE && place->primitive != MU_CONFIG_NONE &&
           place->role >= MU_ROLE_STARTED &&
           mu_params_is_promotable(replicas->snapshot->config, place->primitive,
                                   replicas->snapshot->now_ms);
}

uint32_t
mu_update_replica_host(const struct mu_update_replicas *replicas, uint32_t node)
{
    const struct mu_plan *plan = replicas->plan;
    uint32_t index = replicas->snapshot->status->nodes[node].config_node;
    uint32_t container =
        index == MU_CONFIG_NONE ? index : replicas->snapshot->config->nodes[index].container;

    for (uint32_t i = 0; container != MU_CONFIG_NONE && i < plan->before_count; i++) {
        if (plan->before[i].primitive == container && plan->before[i].node != MU_PLAN_NONE) {
            return plan->before[i].node;
        }
    }
    return node;
}

static bool
has_agent_type(const struct mu_update_replicas *replicas, const struct mu_plan_placement *place,
               const char *type)
{
    return strcmp(replicas->snapshot->config->resources[place->primitive].type, type) == 0;
}

static const char *
primitive_id(const struct mu_update_replicas *replicas, const struct mu_plan_placement *place)
{
    return replicas->snapshot->config->resources[place->primitive].id;
}

/* The node of the context is the one that has the replica's attributes. */
static struct mu_params_context
params_context_make(const struct mu_update_replicas *replicas,
                    const struct mu_plan_placement *place)
{
    const struct mu_snapshot *snapshot = replicas->snapshot;
    struct mu_params_context context = {.config = snapshot->config,
                                        .resource = place->primitive,
                                        .node = &snapshot->status->nodes[place->node],
                                        .now_ms = snapshot->now_ms};
    const char *target = mu_params_meta(&context, "container-attribute-target", NULL);

    if (target && strcmp(target, "host") == 0) {
        context.node = &snapshot->status->nodes[mu_update_replica_host(replicas, place->node)];
    }
    return context;
}

static const char *
score_attribute_name(const struct mu_update_replicas *replicas,
                     const struct mu_plan_placement *place)
{
    return mu_text_make(replicas->arena, "master-%s", place->resource);
}

static const char *
status_attribute_name(const struct mu_update_replicas *replicas,
                      const struct mu_plan_placement *place)
{
    return mu_text_make(replicas->arena, "%s-status", primitive_id(replicas, place));
}

static const char *
node_attribute_get(const struct mu_update_replicas *replicas, const struct mu_plan_placement *place,
                   const char *name)
{
    const struct mu_params_context context = params_context_make(replicas, place);

    return mu_params_node_attribute(&context, name, NULL);
}

int32_t
mu_update_replica_score(const struct mu_update_replicas *replicas,
                        const struct mu_plan_placement *place)
{
    const char *text = node_attribute_get(replicas, place, score_attribute_name(replicas, place));
    int32_t score;

    return text && mu_text_parse_score(text, &score) == 0 ? score : -MU_SCORE_INFINITY;
}

static const struct mu_plan_placement *
promoted_instance_find(const struct mu_plan *plan, const struct mu_plan_placement *place)
{
    for (uint32_t i = 0; i < plan->before_count; i++) {
        if (plan->before[i].primitive == place->primitive &&
            plan->before[i].role == MU_ROLE_PROMOTED && plan->before[i].node != MU_PLAN_NONE) {
            return &plan->before[i];
        }
    }
    return NULL;
}

const char *
mu_update_replica_describe_lag(const struct mu_update_replicas *now,
                               const struct mu_plan_placement *place)
{
    const char *lag = mu_update_replica_is_replica(now, place)
                          ? mu_update_replica_lag_evidence(now, place)
                          : NULL;

    return lag ? mu_text_make(now->arena, "resource \"%s\" on node \"%s\" has not caught up: %s",
                              place->resource, now->snapshot->status->nodes[place->node].name, lag)
               : NULL;
}

/* With tickets, the primary can be at another site. */
bool
mu_update_replica_lacks_primary(const struct mu_update_replicas *replicas,
                                const struct mu_plan_placement *place)
{
    const struct mu_params_context context = params_context_make(replicas, place);
    const char *text = mu_params_meta(&context, "target-role", NULL);
    enum mu_role role;

    return !promoted_instance_find(replicas->plan, place) && context.config->tickets_count == 0 &&
           !(text && mu_names_parse_role(text, &role) && role == MU_ROLE_UNPROMOTED);
}

/* Only the synchronous standby gets a score, but the primary reports on every standby. These
 * three values stand for the state "streaming" of pg_stat_replication, which follows "catchup". */
static const char *
pgsql_lag_evidence(const struct mu_update_replicas *replicas, const struct mu_plan_placement *place)
{
    const char *name = status_attribute_name(replicas, place);
    const char *value = node_attribute_get(replicas, place, name);

    if (value && (strcmp(value, "HS:sync") == 0 || strcmp(value, "HS:async") == 0 ||
                  strcmp(value, "HS:potential") == 0)) {
        return NULL;
    }
    return mu_text_make(replicas->arena, "it is not streaming (attribute \"%s\" is %s)", name,
                        value ? value : "not set");
}

bool
mu_update_replica_awaits_sync(const struct mu_update_replicas *replicas,
                              const struct mu_plan_placement *place)
{
    const struct mu_params_context context = params_context_make(replicas, place);
    const char *mode = mu_params_lookup_param(&context, "rep_mode");

    if (!has_agent_type(replicas, place, "pgsql") || !mode || strcmp(mode, "sync") != 0 ||
        pgsql_lag_evidence(replicas, place)) {
        return false;
    }
    for (uint32_t i = 0; i < replicas->plan->before_count; i++) {
        const struct mu_plan_placement *other = &replicas->plan->before[i];

        if (other->primitive == place->primitive && other->role != MU_ROLE_PROMOTED &&
            mu_update_replica_is_replica(replicas, other) &&
            mu_update_replica_score(replicas, other) > 0) {
            return false;
        }
    }
    return true;
}

const char *
mu_update_replica_lag_evidence(const struct mu_update_replicas *replicas,
                               const struct mu_plan_placement *place)
{
    const struct mu_plan_placement *primary = promoted_instance_find(replicas->plan, place);
    const char *score = node_attribute_get(replicas, place, score_attribute_name(replicas, place));
    const struct mu_replication reported =
        mu_replication_read(replicas->arena, replicas->snapshot, replicas->plan, place);
    int64_t needed = 1;

    if (mu_update_replica_lacks_primary(replicas, place)) {
        return "no instance is promoted";
    }
    if (reported.is_async_only && reported.is_healthy) {
        return NULL;
    }
    if (primary && reported.state != MU_REPLICATION_NONE) {
        return reported.is_outage ? "it acknowledges no writes"
                                  : mu_replication_find_obstacle(replicas->arena, &reported);
    }
    if (!primary || place->role == MU_ROLE_PROMOTED || has_agent_type(replicas, place, "mariadb")) {
        return NULL;
    }
    if (has_agent_type(replicas, place, "pgsql")) {
        return pgsql_lag_evidence(replicas, place);
    }
    if (has_agent_type(replicas, place, "galera")) {
        return "it has not been promoted, so it has not joined the Galera cluster";
    }
    if (has_agent_type(replicas, place, "pgsqlms")) {
        needed = PAF_CONNECTED_MIN;
    }
    if (mu_update_replica_score(replicas, place) >= needed ||
        !node_attribute_get(replicas, primary, score_attribute_name(replicas, primary))) {
        return NULL;
    }
    return mu_text_make(replicas->arena, "its promotion score is %s (expected at least %lld)",
                        score ? score : "not set", (long long)needed);
}

const char *
mu_update_replica_warning(const struct mu_update_replicas *replicas,
                          const struct mu_plan_placement *place)
{
    const char *text = NULL;
    struct mu_replication reported;

    if (place != promoted_instance_find(replicas->plan, place)) {
        return NULL;
    }
    reported = mu_replication_read(replicas->arena, replicas->snapshot, replicas->plan, place);
    if (reported.state != MU_REPLICATION_NONE) {
        text = reported.loss
                   ? mu_text_make(replicas->arena, "a switchover leaves behind %s",
                                  mu_text_clean(replicas->arena, reported.loss, MU_TEXT_LINE))
                   : NULL;
    } else if (has_agent_type(replicas, place, "pgsql")) {
        text = "the pgsql agent does not start a former primary while its PGSQL.lock exists; let "
               "the update's command remove the file as muster-agents(7) shows";
    } else if (has_agent_type(replicas, place, "mariadb")) {
        text = "the mariadb agent does not report replication lag, so the update waits only until "
               "a replica has started; the election of a new primary adds to the downtime";
    } else if (has_agent_type(replicas, place, "mysql") ||
               has_agent_type(replicas, place, "redis") ||
               !node_attribute_get(replicas, place, score_attribute_name(replicas, place))) {
        text = "the agent does not report whether a replica has caught up, so the update might "
               "continue while a replica is behind";
    }
    return text ? mu_text_make(replicas->arena, "resource \"%s\": %s",
                               primitive_id(replicas, place), text)
                : NULL;
}

/* Sets the attribute 'name' of a replica in a copy of 'snapshot'. */
static const struct mu_snapshot *
attribute_inject(const struct mu_update_replicas *replicas, const struct mu_snapshot *snapshot,
                 const struct mu_plan_placement *place, struct mu_pair attribute)
{
    uint32_t node =
        (uint32_t)(params_context_make(replicas, place).node - replicas->snapshot->status->nodes);

    return mu_inject_attribute(replicas->arena, snapshot, node, attribute.name, attribute.value);
}

static const struct mu_snapshot *
state_inject(const struct mu_update_replicas *replicas, const struct mu_snapshot *snapshot,
             const struct mu_plan_placement *place, enum mu_replication_state state)
{
    const char *name = mu_text_make(replicas->arena, MU_REPLICATION_MARK_STATE "%s",
                                    primitive_id(replicas, place));

    return attribute_inject(replicas, snapshot, place,
                            (struct mu_pair){name, mu_replication_state_name(state)});
}

const struct mu_snapshot *
mu_update_replica_inject_rejoined(const struct mu_update_replicas *replicas)
{
    const struct mu_snapshot *snapshot = replicas->snapshot;
    const mu_replications list = mu_replication_list(replicas->arena, snapshot, replicas->plan);

    for (size_t i = 0; i < list.count; i++) {
        const struct mu_replication *one = &list.items[i];

        if (one->is_rejoining) {
            snapshot = state_inject(replicas, snapshot, one->place, MU_REPLICATION_SYNC);
        }
        if (one->is_rejoining && !one->is_promotable) {
            snapshot =
                attribute_inject(replicas, snapshot, one->place,
                                 (struct mu_pair){score_attribute_name(replicas, one->place), "1"});
        }
    }
    return snapshot;
}

/* Gives each replica of 'pair' what the agent has published about the other. */
static const struct mu_snapshot *
attributes_swap(const struct mu_update_replicas *replicas, const struct mu_snapshot *snapshot,
                const struct mu_plan_placement *const pair[2])
{
    for (unsigned i = 0; i < 2; i++) {
        const struct mu_plan_placement *other = pair[1 - i];
        const char *status = status_attribute_name(replicas, other);
        const char *score =
            node_attribute_get(replicas, other, score_attribute_name(replicas, other));

        snapshot =
            attribute_inject(replicas, snapshot, pair[i],
                             (struct mu_pair){score_attribute_name(replicas, pair[i]), score});
        if (has_agent_type(replicas, other, "pgsql")) {
            snapshot = attribute_inject(
                replicas, snapshot, pair[i],
                (struct mu_pair){status, node_attribute_get(replicas, other, status)});
        }
    }
    return snapshot;
}

static bool
is_marked_drained(const struct mu_status_node *node)
{
    const char *mark = mu_pair_find(node->attributes, node->attributes_count, MU_UPDATE_MARK);

    return mu_update_mark_is_drained(mark);
}

static bool
is_drained(const struct mu_update_replicas *replicas, const struct mu_snapshot *drained,
           const struct mu_plan_placement *place)
{
    const struct mu_status_node *nodes = drained->status->nodes;

    return is_marked_drained(&nodes[place->node]) ||
           is_marked_drained(&nodes[mu_update_replica_host(replicas, place->node)]);
}

/* pgsql makes another standby synchronous. mariadb gives a score only to the primary, and elects
 * the next one after the demotion. */
static bool
agent_transfers_score(const struct mu_update_replicas *replicas,
                      const struct mu_plan_placement *place)
{
    return has_agent_type(replicas, place, place->role == MU_ROLE_PROMOTED ? "mariadb" : "pgsql") &&
           mu_update_replica_score(replicas, place) > 0;
}

const struct mu_snapshot *
mu_update_replica_inject_drain(const struct mu_update_replicas *replicas,
                               const struct mu_snapshot *drained)
{
    const struct mu_plan *plan = replicas->plan;

    for (uint32_t i = 0; i < plan->before_count; i++) {
        const struct mu_plan_placement *pair[2] = {&plan->before[i]};

        if (!mu_update_replica_is_replica(replicas, pair[0]) ||
            !is_drained(replicas, drained, pair[0]) || !agent_transfers_score(replicas, pair[0])) {
            continue;
        }
        for (uint32_t k = 0; k < plan->before_count; k++) {
            pair[1] = &plan->before[k];
            if (pair[1]->primitive == pair[0]->primitive && pair[1]->role != MU_ROLE_PROMOTED &&
                mu_update_replica_is_replica(replicas, pair[1]) &&
                !is_drained(replicas, drained, pair[1]) &&
                !mu_update_replica_lag_evidence(replicas, pair[1])) {
                drained = attributes_swap(replicas, drained, pair);
                break;
            }
        }
    }
    return drained;
}

static bool
is_promoted_after(const struct mu_plan *plan, const struct mu_plan_placement *place)
{
    for (uint32_t i = 0; i < plan->after_count; i++) {
        if (plan->after[i].primitive == place->primitive && plan->after[i].node == place->node &&
            plan->after[i].role == MU_ROLE_PROMOTED) {
            return true;
        }
    }
    return false;
}

/* Returns the replica that 'plan' promotes in the place of 'primary', or null. */
static const struct mu_plan_placement *
successor_find(const struct mu_plan *plan, const struct mu_plan_placement *primary)
{
    if (primary->role != MU_ROLE_PROMOTED || primary->primitive == MU_CONFIG_NONE ||
        is_promoted_after(plan, primary)) {
        return NULL;
    }
    for (uint32_t i = 0; i < plan->before_count; i++) {
        const struct mu_plan_placement *place = &plan->before[i];

        if (place->primitive == primary->primitive && place->role != MU_ROLE_PROMOTED &&
            place->node != MU_PLAN_NONE && is_promoted_after(plan, place)) {
            return place;
        }
    }
    return NULL;
}

const struct mu_snapshot *
mu_update_replica_inject_switchovers(const struct mu_update_replicas *replicas,
                                     const struct mu_snapshot *after)
{
    const struct mu_plan *plan = replicas->plan;

    for (uint32_t i = 0; i < plan->before_count; i++) {
        const struct mu_plan_placement *pair[2] = {&plan->before[i],
                                                   successor_find(plan, &plan->before[i])};

        if (pair[1] && mu_update_replica_score(replicas, pair[0]) >
                           mu_update_replica_score(replicas, pair[1])) {
            after = attributes_swap(replicas, after, pair);
        }
    }
    return after;
}
