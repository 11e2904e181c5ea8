/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The part of balance_trial.h that reads the present cluster and simulates nothing. */

#include <string.h>

#include "base/text.h"
#include "base/time.h"
#include "base/union_find.h"
#include "model/failcount.h"
#include "model/override.h"
#include "model/params.h"
#include "procedure/balance_trial.h"
#include "sched/sched.h"

struct mu_diagnostic *
mu_balance_make_obstacle(struct mu_arena *arena, enum mu_code condition, const char *remedy,
                         const char *format, ...)
{
    struct mu_diagnostic *obstacle = mu_arena_new(arena, struct mu_diagnostic, 1);
    va_list args;

    va_start(args, format);
    obstacle->message = mu_text_vmake(arena, format, args);
    va_end(args);
    obstacle->severity = MU_SEVERITY_NOTICE;
    obstacle->code = condition;
    obstacle->remedies.advice = mu_arena_strdup(arena, remedy);
    return obstacle;
}

const char *
mu_balance_format_duration(struct mu_arena *arena, int64_t span_ms)
{
    char text[MU_TIME_SIZE];

    mu_time_span(span_ms, text);
    return mu_arena_strdup(arena, text);
}

/* ---- What runs together ----------------------------------------------------------------- */

/* Only resources on one node are joined: a colocation can also be by a node attribute. */
static void
colocated_resources_join(struct mu_balance_context *cluster, uint32_t dependent, uint32_t primary,
                         int32_t score)
{
    dependent = mu_config_outermost(cluster->snapshot->config, dependent);
    primary = mu_config_outermost(cluster->snapshot->config, primary);
    if (score <= 0 || cluster->node[dependent] == MU_PLAN_NONE ||
        cluster->node[dependent] != cluster->node[primary]) {
        return;
    }
    mu_union_find_join(cluster->kin, dependent, primary);
    if (score >= MU_SCORE_INFINITY) {
        mu_union_find_join(cluster->lead, dependent, primary);
    }
}

/* In a sequential set each resource depends on the one before; a set depends on the next. */
static void
colocation_sets_join(struct mu_balance_context *cluster,
                     const struct mu_config_colocation *colocation)
{
    for (uint32_t i = 0; i < colocation->sets_count; i++) {
        const struct mu_config_set *set = &colocation->sets[i];
        uint32_t next_count = i + 1 < colocation->sets_count ? set[1].resources_count : 0;

        for (uint32_t k = 0; k < set->resources_count; k++) {
            if (k > 0 && set->is_sequential) {
                colocated_resources_join(cluster, set->resources[k], set->resources[k - 1],
                                         set->has_score ? set->score : colocation->score);
            }
            for (uint32_t n = 0; n < next_count; n++) {
                colocated_resources_join(cluster, set->resources[k], set[1].resources[n],
                                         colocation->score);
            }
        }
    }
}

static void
placements_find(struct mu_balance_context *cluster)
{
    const struct mu_config *config = cluster->snapshot->config;

    for (uint32_t i = 0; i < cluster->plan->before_count; i++) {
        const struct mu_plan_placement *one = &cluster->plan->before[i];
        uint32_t top;

        if (one->primitive == MU_PLAN_NONE || one->role < MU_ROLE_STARTED ||
            config->resources[one->primitive].agent_class == MU_AGENT_FENCE ||
            config->resources[one->primitive].remote_node != MU_CONFIG_NONE) {
            continue;
        }
        top = mu_config_outermost(config, one->primitive);
        if (config->resources[top].kind != MU_RESOURCE_CLONE &&
            config->resources[top].kind != MU_RESOURCE_BUNDLE) {
            cluster->node[top] = one->node;
        }
    }
}

void
mu_balance_context_set(struct mu_balance_context *cluster, const struct mu_snapshot *snapshot)
{
    const struct mu_config *config = snapshot->config;
    const uint32_t count = config->resources_count;

    cluster->snapshot = snapshot;
    cluster->plan = mu_sched_plan(cluster->arena, snapshot, MU_SCHED_AHEAD);
    cluster->has_tolerance = false;
    cluster->node = mu_arena_new(cluster->arena, uint32_t, count + 1);
    cluster->lead = mu_arena_new(cluster->arena, uint32_t, count + 1);
    cluster->kin = mu_arena_new(cluster->arena, uint32_t, count + 1);
    for (uint32_t i = 0; i < count; i++) {
        cluster->node[i] = MU_PLAN_NONE;
        cluster->lead[i] = cluster->kin[i] = i;
    }
    placements_find(cluster);
    for (uint32_t i = 0; i < config->colocations_count; i++) {
        const struct mu_config_colocation *one = &config->colocations[i];

        if (one->dependent != MU_CONFIG_NONE) {
            colocated_resources_join(cluster, one->dependent, one->primary, one->score);
        }
        colocation_sets_join(cluster, one);
    }
    for (uint32_t i = 0; i < count; i++) {
        cluster->lead[i] = mu_union_find_get(cluster->lead, i);
        cluster->kin[i] = mu_union_find_get(cluster->kin, i);
    }
}

/* ---- The cluster ------------------------------------------------------------------------ */

static struct mu_diagnostic *
recent_failure_check(const struct mu_balance_context *cluster, const struct mu_status_node *node)
{
    for (uint32_t i = 0; i < node->attributes_count; i++) {
        struct mu_failcount_key key;
        int64_t seconds;
        int64_t age_ms;

        if (!mu_failcount_parse_name(node->attributes[i].name, &key) || !key.is_time ||
            mu_text_parse_int64(node->attributes[i].value, &seconds) < 0 || seconds < 0 ||
            seconds > INT64_MAX / 1000) {
            continue;
        }
        age_ms = cluster->snapshot->now_ms - seconds * 1000;
        if (age_ms < cluster->policy.hold_ms) {
            return mu_balance_make_obstacle(
                cluster->arena, MU_CODE_FAILURE,
                mu_text_make(
                    cluster->arena, "wait %s, or run \"muster resource cleanup %.*s\"",
                    mu_balance_format_duration(cluster->arena, cluster->policy.hold_ms - age_ms),
                    (int)key.resource_length, key.resource),
                "resource \"%.*s\" failed on %s %s ago", (int)key.resource_length, key.resource,
                node->name, mu_balance_format_duration(cluster->arena, age_ms));
        }
    }
    return NULL;
}

/* A monitor whose start-delay has not elapsed does not make the cluster busy. */
static bool
is_busy(const struct mu_balance_context *cluster)
{
    const struct mu_overrides overrides =
        mu_override_list(cluster->arena, cluster->snapshot->config);

    for (uint32_t i = 0; i < overrides.count; i++) {
        if (overrides.items[i].is_once && overrides.items[i].role != MU_ROLE_PROMOTED) {
            return true;
        }
    }
    return !mu_plan_is_empty(cluster->plan) &&
           !mu_plan_is_empty(mu_sched_plan(cluster->arena, cluster->snapshot, 0));
}

struct mu_diagnostic *
mu_balance_check_cluster(const struct mu_balance_context *cluster)
{
    const struct mu_snapshot *snapshot = cluster->snapshot;
    struct mu_arena *arena = cluster->arena;
    struct mu_diagnostic *obstacle = NULL;
    const char *fault = mu_verdict_find_current_fault(arena, snapshot, cluster->plan);

    if (cluster->policy.mode == MU_BALANCE_OFF) {
        return mu_balance_make_obstacle(arena, MU_CODE_DISABLED,
                                        "muster configure property balance=suggest",
                                        "load balancing is off");
    }
    if (fault) {
        return mu_balance_make_obstacle(arena,
                                        snapshot->is_quorate ? MU_CODE_FAILURE : MU_CODE_QUORUM,
                                        "muster status", "%s", fault);
    }
    if (cluster->policy.is_in_maintenance) {
        return mu_balance_make_obstacle(arena, MU_CODE_MAINTENANCE, "muster maintenance stop",
                                        "the cluster is in maintenance mode");
    }
    if (cluster->input->procedure) {
        return mu_balance_make_obstacle(arena, MU_CODE_BUSY, "muster status", "%s",
                                        cluster->input->procedure);
    }
    if (is_busy(cluster)) {
        return mu_balance_make_obstacle(arena, MU_CODE_BUSY, "muster wait",
                                        "the cluster is busy with other actions");
    }
    for (uint32_t i = 0; i < snapshot->status->nodes_count && !obstacle; i++) {
        obstacle = recent_failure_check(cluster, &snapshot->status->nodes[i]);
    }
    return obstacle;
}

/* ---- One resource ----------------------------------------------------------------------- */

/* Returns 1 or 0, or -1 if the meta attribute is not set. */
static int
meta_get_tristate(const struct mu_snapshot *snapshot, uint32_t resource, const char *name)
{
    const struct mu_params_context context = {
        .config = snapshot->config, .resource = resource, .now_ms = snapshot->now_ms};
    const char *text = mu_params_meta(&context, name, NULL);
    bool value;

    return text && mu_text_parse_bool(text, &value) == 0 ? value : -1;
}

bool
mu_balance_may_stop(const struct mu_snapshot *snapshot, uint32_t primitive)
{
    return meta_get_tristate(snapshot, primitive, "balance") == 1;
}

const char *
mu_balance_stop_remedy(struct mu_arena *arena, const struct mu_config *config, uint32_t primitive)
{
    return mu_text_make(arena,
                        "if a restart is acceptable, run: muster resource meta %s set "
                        "balance true",
                        config->resources[mu_config_outermost(config, primitive)].id);
}

bool
mu_balance_is_active_in(const struct mu_balance_context *cluster,
                        const struct mu_plan_placement *one, uint32_t top)
{
    return one->primitive != MU_PLAN_NONE && one->role >= MU_ROLE_STARTED &&
           mu_config_outermost(cluster->snapshot->config, one->primitive) == top;
}

bool
mu_balance_can_live_migrate(const struct mu_balance_context *cluster, uint32_t top)
{
    for (uint32_t i = 0; i < cluster->plan->before_count; i++) {
        const struct mu_plan_placement *one = &cluster->plan->before[i];

        if (mu_balance_is_active_in(cluster, one, top) &&
            meta_get_tristate(cluster->snapshot, one->primitive, "allow-migrate") != 1) {
            return false;
        }
    }
    return true;
}

static int64_t
history_started_ms(const struct mu_status_resource *history, int64_t newest_ms)
{
    for (uint32_t i = 0; i < history->ops_count; i++) {
        const struct mu_status_op *op = &history->ops[i];

        if ((op->task == MU_OP_TASK_START || op->task == MU_OP_TASK_MIGRATE_FROM) &&
            op->last_change_ms > newest_ms) {
            newest_ms = op->last_change_ms;
        }
    }
    return newest_ms;
}

/* Returns when the outermost resource 'top' last started or arrived; 0 if unknown. */
static int64_t
start_time(const struct mu_snapshot *snapshot, uint32_t top)
{
    int64_t newest_ms = 0;

    for (uint32_t i = 0; i < snapshot->status->nodes_count; i++) {
        const struct mu_status_node *node = &snapshot->status->nodes[i];

        for (uint32_t k = 0; k < node->resources_count; k++) {
            uint32_t index = mu_config_find_resource(snapshot->config, node->resources[k].id);

            if (index != MU_CONFIG_NONE && mu_config_outermost(snapshot->config, index) == top) {
                newest_ms = history_started_ms(&node->resources[k], newest_ms);
            }
        }
    }
    return newest_ms;
}

int64_t
mu_balance_move_finished_ms(const struct mu_snapshot *snapshot,
                            const struct mu_balance_record *record)
{
    const uint32_t top = mu_config_find_resource(snapshot->config, record->move.resource);
    const int64_t started_ms = top == MU_CONFIG_NONE ? 0 : start_time(snapshot, top);

    return started_ms > record->wall_ms && started_ms - record->wall_ms < MU_BALANCE_MOVE_LIMIT_MS
               ? started_ms
               : record->wall_ms;
}

static struct mu_diagnostic *
primitive_movable_check(const struct mu_balance_context *cluster,
                        const struct mu_plan_placement *one)
{
    const struct mu_snapshot *snapshot = cluster->snapshot;
    const char *remedy = mu_balance_stop_remedy(cluster->arena, snapshot->config, one->primitive);
    const int flag = meta_get_tristate(snapshot, one->primitive, "balance");

    if (!one->is_managed || one->is_failed || one->is_blocked) {
        return mu_balance_make_obstacle(
            cluster->arena, MU_CODE_NOT_MOVABLE,
            mu_text_make(cluster->arena, "muster why %s", one->resource), "%s %s", one->resource,
            one->is_failed ? "has failed" : "is not managed");
    }
    if (flag == 0) {
        return mu_balance_make_obstacle(
            cluster->arena, MU_CODE_NOT_ALLOWED,
            "to allow moves, delete that meta attribute or set it to true",
            "%s has the meta attribute balance=false", one->resource);
    }
    if (flag != 1 && meta_get_tristate(snapshot, one->primitive, "allow-migrate") != 1) {
        return mu_balance_make_obstacle(cluster->arena, MU_CODE_NOT_ALLOWED, remedy,
                                        "%s cannot migrate live, and balancing may not stop it",
                                        one->resource);
    }
    return NULL;
}

/* The constraint of a new move would replace that of the user's move. */
static struct mu_diagnostic *
override_check(const struct mu_balance_context *cluster, uint32_t top)
{
    const struct mu_config *config = cluster->snapshot->config;
    const struct mu_overrides overrides = mu_override_list(cluster->arena, config);

    for (uint32_t i = 0; i < overrides.count; i++) {
        const struct mu_override *one = &overrides.items[i];

        if (one->kind == MU_OVERRIDE_MOVE && mu_config_outermost(config, one->resource) == top) {
            const char *id = config->resources[one->resource].id;

            return mu_balance_make_obstacle(
                cluster->arena, MU_CODE_NOT_MOVABLE,
                mu_text_make(cluster->arena, "muster resource clear %s", id),
                "%s was placed with \"muster resource move\"", id);
        }
    }
    return NULL;
}

/* A start that is older than the revision log might have been a move. */
static struct mu_diagnostic *
cooldown_check(const struct mu_balance_context *cluster, uint32_t top)
{
    const struct mu_balance_history *history = &cluster->input->history;
    const char *id = cluster->snapshot->config->resources[top].id;
    const int64_t now_ms = cluster->snapshot->now_ms;
    const int64_t rest_ms = cluster->policy.settle_ms * MU_BALANCE_REST_HOLDS;
    const int64_t started_ms = start_time(cluster->snapshot, top);
    int64_t until_ms =
        started_ms + (started_ms < history->known_since_ms ? rest_ms : cluster->policy.hold_ms);

    for (uint32_t i = 0; i < history->count; i++) {
        if (mu_balance_has_member(&history->items[i].move, id) &&
            history->items[i].wall_ms + rest_ms > until_ms) {
            until_ms = history->items[i].wall_ms + rest_ms;
        }
    }
    if (until_ms <= now_ms) {
        return NULL;
    }
    return mu_balance_make_obstacle(
        cluster->arena, MU_CODE_RESTING,
        mu_text_make(cluster->arena, "wait %s",
                     mu_balance_format_duration(cluster->arena, until_ms - now_ms)),
        "%s was started or moved recently", id);
}

struct mu_diagnostic *
mu_balance_check_movable(const struct mu_balance_context *cluster, uint32_t top)
{
    struct mu_diagnostic *obstacle = NULL;

    for (uint32_t i = 0; i < cluster->plan->before_count && !obstacle; i++) {
        if (mu_balance_is_active_in(cluster, &cluster->plan->before[i], top)) {
            obstacle = primitive_movable_check(cluster, &cluster->plan->before[i]);
        }
    }
    obstacle = obstacle ? obstacle : override_check(cluster, top);
    return obstacle ? obstacle : cooldown_check(cluster, top);
}

struct mu_diagnostic *
mu_balance_check_reversal(const struct mu_balance_context *cluster, uint32_t top, uint32_t to)
{
    const struct mu_balance_history *history = &cluster->input->history;
    const char *id = cluster->snapshot->config->resources[top].id;
    const char *node = cluster->snapshot->status->nodes[to].name;

    for (uint32_t i = 0; i < history->count; i++) {
        const struct mu_balance_record *one = &history->items[i];
        const int64_t left_ms = one->wall_ms + cluster->policy.settle_ms * MU_BALANCE_DAY_HOLDS -
                                cluster->snapshot->now_ms;

        if (left_ms > 0 && strcmp(one->move.from.node, node) == 0 &&
            mu_balance_has_member(&one->move, id)) {
            return mu_balance_make_obstacle(
                cluster->arena, MU_CODE_RESTING,
                mu_text_make(cluster->arena, "wait %s, or run: muster resource move %s %s",
                             mu_balance_format_duration(cluster->arena, left_ms), id, node),
                "a move to %s would reverse the move of %s in revision %s", node, id,
                one->revision);
        }
    }
    return NULL;
}
