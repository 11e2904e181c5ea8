/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "procedure/balance.h"

#include <stdlib.h>
#include <string.h>

#include "base/size.h"
#include "base/text.h"
#include "base/time.h"
#include "base/vec.h"
#include "procedure/balance_trial.h"

enum { UNFIT_NAMED_MAX = 8 };
enum {
    SETTLE_MIN_MS = 10000, /* Smoothed figures need this long to show a move. */
    GAIN_LIVE_MIN = 5,     /* Percentage points; smaller changes are not even reported. */
    GAIN_STOP_MIN = 10,    /* Downtime must be worth more. */
    TARGET_SHARE = 80,     /* The target ends at this per cent of the source's load, or less. */
    LIMIT_SHARE = 94,      /* It also ends at this per cent of the overload limit, or less. */
    HIDDEN_DEMAND = 25,    /* Per cent more CPU is expected of what leaves a saturated node. */
    TRIALS_MAX = 256,      /* In one decision; an audit counts as AUDIT_COST. */
    AUDIT_COST = 8,
};
static const size_t scratch_size_max = MU_SIZE_GIB(4);

/* A node, after the moves found so far. */
struct host {
    const struct mu_load *load;
    int64_t used[MU_BALANCE_METRICS_COUNT];
    int64_t capacity[MU_BALANCE_METRICS_COUNT];
    const char *unfit;  /* Why it is no target, or null. */
    const char *remedy; /* For 'unfit'; null if waiting can help. */
    bool is_settling;
    bool is_done; /* As a source. */
};

/* Resources that leave one node together. */
struct unit {
    uint32_t lead;
    uint32_t from;
    enum mu_balance_metric metric;
    int64_t use[MU_BALANCE_METRICS_COUNT];
    MU_VEC(const char *) members;
    const char *unmeasured; /* A primitive whose usage is unknown, or null. */
    bool is_live;
};

struct option {
    struct unit unit;
    uint32_t to;
    int32_t rank; /* The lowest is tried first. */
};

struct search {
    struct mu_balance_context cluster;
    struct mu_arena scratch;
    struct host *hosts;
    struct mu_balance_node *nodes;
    MU_VEC(struct mu_balance_move) moves;
    MU_VEC(struct mu_diagnostic) obstacles;
    MU_VEC(struct option) options;   /* Of the source under examination. */
    struct mu_diagnostic **refusals; /* Likewise; by lead. */
    uint32_t effort;
};

struct mu_balance_policy
mu_balance_policy(const struct mu_config *config, int64_t now_ms)
{
    struct mu_config_options options;
    struct mu_instant next = MU_INSTANT_NEVER;
    struct mu_balance_policy policy = {.mode = MU_BALANCE_SUGGEST};
    const char *paused = mu_config_option(config, MU_BALANCE_PAUSE_PROPERTY);

    mu_config_options_at(config, now_ms, &options, &next);
    for (enum mu_balance_mode mode = MU_BALANCE_OFF; mode <= MU_BALANCE_AUTO; mode++) {
        if (mu_text_casecmp(options.balance, mu_balance_mode_name(mode)) == 0) {
            policy.mode = mode;
        }
    }
    policy.threshold = options.balance_threshold;
    policy.hold_ms = options.balance_hold_ms;
    policy.settle_ms = policy.hold_ms > SETTLE_MIN_MS ? policy.hold_ms : SETTLE_MIN_MS;
    policy.is_in_maintenance = options.maintenance_mode;
    if (paused && *paused && mu_time_parse(paused, &policy.paused_until_ms) < 0) {
        policy.paused_until_ms = INT64_MAX; /* A mistyped time must not permit moves. */
    }
    if (policy.paused_until_ms <= now_ms) {
        policy.paused_until_ms = 0;
    }
    return policy;
}

const char *
mu_balance_mode_name(enum mu_balance_mode mode)
{
    static const char *const names[] = {
        [MU_BALANCE_OFF] = "off", [MU_BALANCE_SUGGEST] = "suggest", [MU_BALANCE_AUTO] = "auto"};

    return names[mode];
}

/* ---- Nodes ------------------------------------------------------------------------------ */

int32_t
mu_balance_node_load_percent(const struct mu_load *load, enum mu_balance_metric metric)
{
    if (!load) {
        return MU_LOAD_UNKNOWN;
    }
    return metric == MU_BALANCE_CPU
               ? mu_load_percent(mu_load_other_cpu_milli(load), load->cpu_capacity_milli)
               : mu_load_percent(mu_load_other_memory_mib(load), load->memory_total_mib);
}

/* Returns the load of 'host' with 'more' on it, in per cent, which can exceed 100. */
static int32_t
projected_load_percent(const struct host *host, enum mu_balance_metric metric, int64_t more)
{
    const int64_t used = host->used[metric] + more > 0 ? host->used[metric] + more : 0;
    const int64_t percent = (used * 100 + host->capacity[metric] / 2) / host->capacity[metric];

    return percent < INT16_MAX ? (int32_t)percent : INT16_MAX;
}

static int32_t
load_limit_percent(const struct search *search, enum mu_balance_metric metric)
{
    return metric == MU_BALANCE_CPU ? search->cluster.policy.threshold
                                    : 100 - MU_LOAD_MEMORY_RESERVE;
}

static int64_t
shortage_duration_ms(const struct mu_load *load, enum mu_balance_metric metric)
{
    return !load ? 0 : metric == MU_BALANCE_CPU ? load->cpu_short_ms : load->memory_short_ms;
}

static bool
is_settling(const struct mu_balance_context *cluster, const char *node)
{
    const struct mu_balance_history *history = &cluster->input->history;
    const int64_t since_ms = cluster->snapshot->now_ms - cluster->policy.settle_ms;

    for (uint32_t i = 0; i < history->count; i++) {
        const struct mu_balance_record *one = &history->items[i];

        if (one->wall_ms + MU_BALANCE_MOVE_LIMIT_MS > since_ms &&
            (strcmp(one->move.from.node, node) == 0 || strcmp(one->move.to.node, node) == 0) &&
            mu_balance_move_finished_ms(cluster->snapshot, one) > since_ms) {
            return true;
        }
    }
    return false;
}

bool
mu_balance_is_bundle_node(const struct mu_snapshot *snapshot, uint32_t index)
{
    const uint32_t configured = snapshot->status->nodes[index].config_node;

    return configured != MU_CONFIG_NONE &&
           snapshot->config->nodes[configured].remote_kind == MU_REMOTE_KIND_BUNDLE;
}

/* Finds what keeps a node from being a target until a user acts. */
static void
target_state_check(struct search *search, uint32_t index)
{
    const struct mu_plan_node *state = &search->cluster.plan->nodes_before[index];
    struct mu_arena *arena = search->cluster.arena;
    struct mu_balance_node *node = &search->nodes[index];
    struct host *host = &search->hosts[index];

    if (node->is_bundle) {
        host->unfit = "belongs to a bundle";
    } else if (state->is_unclean) {
        node->state = "unclean";
        host->unfit = "is unclean";
        host->remedy = mu_text_make(arena, "muster node fence %s", node->name);
    } else if (!state->is_online || state->is_shutting_down) {
        node->state = state->is_online ? "shutting down" : "offline";
        host->unfit = mu_text_make(arena, "is %s", node->state);
        host->remedy = mu_text_make(arena,
                                    search->cluster.snapshot->status->nodes[index].is_remote
                                        ? "muster why %s"
                                        : "start the cluster on %s",
                                    node->name);
    } else if (state->is_in_maintenance) {
        node->state = "maintenance";
        host->unfit = "is in maintenance";
        host->remedy = mu_text_make(arena, "muster node ready %s", node->name);
    } else if (state->is_standby || state->is_standby_on_fail) {
        node->state = "standby";
        host->unfit = "is in standby";
        host->remedy = state->is_standby_on_fail
                           ? mu_text_make(arena, "clean up the failed resource on %s", node->name)
                           : mu_text_make(arena, "muster node online %s", node->name);
    } else if (!host->load) {
        node->state = "reports no load";
        host->unfit = node->state;
        host->remedy = mu_text_make(arena, "if %s runs release 0.2, upgrade it", node->name);
    }
}

static const char *
target_unfit_reason(const struct search *search, uint32_t index)
{
    const struct mu_balance_node *node = &search->nodes[index];
    const struct host *host = &search->hosts[index];

    if (node->percent[MU_BALANCE_CPU] < 0 || node->percent[MU_BALANCE_MEMORY] < 0) {
        return "has an unknown load";
    }
    if (node->overloaded_ms > 0) {
        return "is overloaded";
    }
    if (host->load->calm_ms < search->cluster.policy.hold_ms) {
        return "has not been below the limits for balance-hold yet";
    }
    return host->is_settling ? "took part in a move recently" : NULL;
}

static void
node_read(struct search *search, uint32_t index)
{
    const char *name = search->cluster.snapshot->status->nodes[index].name;
    const bool is_online = search->cluster.plan->nodes_before[index].is_online;
    const struct mu_load *load =
        is_online ? mu_loads_find(&search->cluster.input->loads, name) : NULL;
    struct mu_balance_node *node = &search->nodes[index];
    struct host *host = &search->hosts[index];

    *node = (struct mu_balance_node){
        .name = name,
        .is_online = is_online,
        .is_bundle = mu_balance_is_bundle_node(search->cluster.snapshot, index)};
    *host = (struct host){.load = load, .capacity = {1, 1}};
    for (enum mu_balance_metric metric = 0; metric < MU_BALANCE_METRICS_COUNT; metric++) {
        node->percent[metric] = mu_balance_node_load_percent(load, metric);
        if (node->percent[metric] < 0) {
            continue;
        }
        host->used[metric] = metric == MU_BALANCE_CPU ? mu_load_other_cpu_milli(load)
                                                      : mu_load_other_memory_mib(load);
        host->capacity[metric] =
            metric == MU_BALANCE_CPU ? load->cpu_capacity_milli : load->memory_total_mib;
        if (shortage_duration_ms(load, metric) > node->overloaded_ms) {
            node->overloaded_ms = shortage_duration_ms(load, metric);
            node->metric = metric;
        }
    }
    host->is_settling = is_settling(&search->cluster, name);
    target_state_check(search, index);
    host->unfit = host->unfit ? host->unfit : target_unfit_reason(search, index);
    host->is_done = node->overloaded_ms == 0;
}

/* ---- Estimates -------------------------------------------------------------------------- */

static void
unit_member_add(const struct search *search, struct unit *unit, uint32_t top)
{
    const struct mu_balance_context *cluster = &search->cluster;

    if (unit->members.count == 0) {
        *mu_vec_add(cluster->arena, &unit->members) =
            cluster->snapshot->config->resources[unit->lead].id;
    }
    if (top != unit->lead) {
        *mu_vec_add(cluster->arena, &unit->members) = cluster->snapshot->config->resources[top].id;
    }
    unit->is_live = unit->is_live && mu_balance_can_live_migrate(cluster, top);
    for (uint32_t i = 0; i < cluster->plan->before_count; i++) {
        const struct mu_plan_placement *one = &cluster->plan->before[i];
        const struct mu_load_resource *usage;

        if (!mu_balance_is_active_in(cluster, one, top)) {
            continue;
        }
        usage = mu_load_find_resource(search->hosts[unit->from].load, one->resource);
        if (!usage || usage->cpu_milli < 0 || usage->memory_mib < 0) {
            unit->unmeasured = one->resource;
            continue;
        }
        unit->use[MU_BALANCE_CPU] += usage->cpu_milli;
        unit->use[MU_BALANCE_MEMORY] += usage->memory_mib;
    }
}

/* Without 'is_member', the members are those that must run with 'lead'. */
static struct unit
move_unit_make(const struct search *search, uint32_t lead, enum mu_balance_metric metric,
               const bool *is_member)
{
    const struct mu_config *config = search->cluster.snapshot->config;
    struct unit unit = {
        .lead = lead, .from = search->cluster.node[lead], .metric = metric, .is_live = true};

    for (uint32_t i = 0; i < config->resources_count; i++) {
        if (is_member ? is_member[i] : search->cluster.lead[i] == lead) {
            unit_member_add(search, &unit, i);
        }
    }
    return unit;
}

/* What a resource gets on a saturated node is less than what it asks for. */
static int64_t
unit_demand_estimate(const struct search *search, const struct unit *unit,
                     enum mu_balance_metric metric)
{
    const bool is_hidden = metric == MU_BALANCE_CPU &&
                           search->nodes[unit->from].percent[metric] >= MU_BALANCE_SATURATED;

    return unit->use[metric] * (100 + (is_hidden ? HIDDEN_DEMAND : 0)) / 100;
}

static struct mu_balance_move
move_estimate(const struct search *search, const struct unit *unit, uint32_t to)
{
    const enum mu_balance_metric metric = unit->metric;
    const struct host *source = &search->hosts[unit->from];
    const struct host *target = &search->hosts[to];

    return (struct mu_balance_move){
        .resource = search->cluster.snapshot->config->resources[unit->lead].id,
        .members = unit->members.items,
        .members_count = (uint32_t)unit->members.count,
        .metric = metric,
        .from = {.node = search->nodes[unit->from].name,
                 .before = projected_load_percent(source, metric, 0),
                 .after = projected_load_percent(source, metric, -unit->use[metric])},
        .to = {.node = search->nodes[to].name,
               .before = projected_load_percent(target, metric, 0),
               .after = projected_load_percent(target, metric,
                                               unit_demand_estimate(search, unit, metric))},
        .is_live = unit->is_live};
}

static struct mu_diagnostic *
unknown_usage_obstacle_make(const struct search *search, const struct unit *unit)
{
    return mu_balance_make_obstacle(search->cluster.arena, MU_CODE_UNKNOWN_LOAD,
                                    "wait a minute; see MEASUREMENT in muster-balance(8)",
                                    "the usage of %s is unknown", unit->unmeasured);
}

/* The margins keep the target clear of becoming the next source. */
static struct mu_diagnostic *
move_estimate_check(const struct search *search, const struct unit *unit, uint32_t to)
{
    const struct mu_balance_move move = move_estimate(search, unit, to);
    const int32_t gain_min = unit->is_live ? GAIN_LIVE_MIN : GAIN_STOP_MIN;

    if (unit->unmeasured) {
        return unknown_usage_obstacle_make(search, unit);
    }
    for (enum mu_balance_metric metric = 0; metric < MU_BALANCE_METRICS_COUNT; metric++) {
        const int32_t after = projected_load_percent(&search->hosts[to], metric,
                                                     unit_demand_estimate(search, unit, metric));
        int32_t allowed = load_limit_percent(search, metric) * LIMIT_SHARE / 100;

        if (metric == unit->metric && move.from.before * TARGET_SHARE / 100 < allowed) {
            allowed = move.from.before * TARGET_SHARE / 100;
        }
        if (after > allowed) {
            return mu_balance_make_obstacle(
                search->cluster.arena, MU_CODE_CAPACITY, "add capacity, or reduce the load",
                "the best target, %s, would reach %d%% of its %s; at most %d%% is allowed",
                move.to.node, after, mu_balance_metric_name(metric), allowed);
        }
    }
    if (mu_balance_gain(&move) < gain_min) {
        return mu_balance_make_obstacle(
            search->cluster.arena, MU_CODE_GAIN,
            mu_text_make(search->cluster.arena,
                         "to move it anyway, run: muster resource move %s %s", move.resource,
                         move.to.node),
            "a move to %s would gain %d percentage points; a %s needs %d", move.to.node,
            mu_balance_gain(&move), unit->is_live ? "live migration" : "restart", gain_min);
    }
    return NULL;
}

/* ---- One source ------------------------------------------------------------------------- */

static void
obstacle_add(struct search *search, const char *node, struct mu_diagnostic *obstacle)
{
    obstacle->node = node;
    *mu_vec_add(search->cluster.arena, &search->obstacles) = *obstacle;
}

/* Lists the targets for 'unit'. Returns false if it is too small to be worth a mention. */
static bool
candidate_moves_add(struct search *search, const struct unit *unit)
{
    const struct mu_balance_context *cluster = &search->cluster;
    const struct host *source = &search->hosts[unit->from];
    struct mu_diagnostic **refusal = &search->refusals[unit->lead];

    if (unit->unmeasured) {
        *refusal = unknown_usage_obstacle_make(search, unit);
        return true;
    }
    if (unit->use[unit->metric] * 100 < source->capacity[unit->metric] * GAIN_LIVE_MIN) {
        return false;
    }
    for (uint32_t i = 0; i < cluster->snapshot->config->resources_count && !*refusal; i++) {
        *refusal = cluster->lead[i] == unit->lead ? mu_balance_check_movable(cluster, i) : NULL;
    }
    for (uint32_t to = 0; to < cluster->plan->nodes_count && !*refusal; to++) {
        if (!search->hosts[to].unfit) {
            const struct mu_balance_move move = move_estimate(search, unit, to);
            const int32_t benefit = mu_balance_gain(&move) - (unit->is_live ? 0 : GAIN_STOP_MIN);

            *mu_vec_add(cluster->arena, &search->options) =
                (struct option){.unit = *unit, .to = to, .rank = move.to.after - benefit * 1000};
        }
    }
    return true;
}

static int
candidate_move_cmp(const void *a, const void *b)
{
    const struct option *left = a;
    const struct option *right = b;

    if (left->rank != right->rank) {
        return left->rank < right->rank ? -1 : 1;
    }
    if (left->unit.lead != right->unit.lead) {
        return left->unit.lead < right->unit.lead ? -1 : 1;
    }
    return (left->to > right->to) - (left->to < right->to);
}

static void
move_accept(struct search *search, const struct unit *unit, uint32_t to)
{
    struct mu_balance_context *cluster = &search->cluster;
    struct mu_balance_trial trial = {.lead = unit->lead, .to = to};

    *mu_vec_add(cluster->arena, &search->moves) = move_estimate(search, unit, to);
    for (enum mu_balance_metric metric = 0; metric < MU_BALANCE_METRICS_COUNT; metric++) {
        search->hosts[to].used[metric] += unit_demand_estimate(search, unit, metric);
        search->hosts[unit->from].used[metric] -= unit->use[metric];
    }
    /* Once more, because the result must outlive the scratch arena. */
    (void)mu_balance_simulate_move(cluster, cluster->arena, &trial);
    mu_balance_context_set(cluster, trial.after);
}

/* Accepts the option, or returns why not. The cheap checks come first. */
static struct mu_diagnostic *
candidate_move_try(struct search *search, const struct option *option)
{
    struct mu_balance_trial trial = {.lead = option->unit.lead, .to = option->to};
    struct mu_diagnostic *obstacle = move_estimate_check(search, &option->unit, option->to);
    struct unit unit;

    if (obstacle) {
        return obstacle;
    }
    if (search->effort++ >= TRIALS_MAX) {
        return mu_balance_make_obstacle(search->cluster.arena, MU_CODE_EFFORT,
                                        "remove the other obstacles first",
                                        "not examined, because too many moves were tried before");
    }
    mu_arena_reset(&search->scratch);
    obstacle = mu_balance_simulate_move(&search->cluster, &search->scratch, &trial);
    if (obstacle) {
        return obstacle;
    }
    unit = move_unit_make(search, trial.lead, option->unit.metric, trial.is_member);
    unit.is_live = trial.is_live;
    obstacle = move_estimate_check(search, &unit, option->to);
    if (obstacle) {
        return obstacle;
    }
    search->effort += AUDIT_COST;
    obstacle = mu_balance_check_tolerance(&search->cluster, &search->scratch, &trial);
    if (!obstacle) {
        move_accept(search, &unit, option->to);
    }
    return obstacle;
}

/* Finds one move away from 'from', or adds the obstacles. */
static bool
move_find_for_metric(struct search *search, uint32_t from, enum mu_balance_metric metric)
{
    const struct mu_balance_context *cluster = &search->cluster;
    const struct mu_config *config = cluster->snapshot->config;
    const char *name = search->nodes[from].name;
    bool has_candidate = false;

    search->options.count = 0;
    search->refusals =
        mu_arena_new(cluster->arena, struct mu_diagnostic *, config->resources_count + 1);
    for (uint32_t i = 0; i < config->resources_count; i++) {
        if (cluster->node[i] == from && cluster->lead[i] == i) {
            const struct unit unit = move_unit_make(search, i, metric, NULL);

            has_candidate = candidate_moves_add(search, &unit) || has_candidate;
        }
    }
    if (search->options.count > 1) {
        qsort(search->options.items, search->options.count, sizeof(struct option),
              candidate_move_cmp);
    }
    for (size_t i = 0; i < search->options.count; i++) {
        const struct option *option = &search->options.items[i];
        struct mu_diagnostic *obstacle = candidate_move_try(search, option);

        if (!obstacle) {
            return true;
        }
        if (!search->refusals[option->unit.lead]) {
            search->refusals[option->unit.lead] = obstacle;
        }
    }
    for (uint32_t i = 0; i < config->resources_count; i++) {
        if (search->refusals[i]) {
            search->refusals[i]->object = config->resources[i].id;
            obstacle_add(search, name, search->refusals[i]);
        }
    }
    if (!has_candidate) {
        obstacle_add(
            search, name,
            mu_balance_make_obstacle(cluster->arena, MU_CODE_NO_RESOURCE,
                                     "look for the cause with top(1) on the node",
                                     "no resource that could move uses %d%% or more of the "
                                     "node's %s; clone instances do not move",
                                     GAIN_LIVE_MIN, mu_balance_metric_name(metric)));
    }
    return false;
}

static struct mu_diagnostic *
no_target_obstacle_find(const struct search *search, uint32_t from)
{
    const char *remedy = NULL;
    struct mu_text_buffer text;
    unsigned count = 0;

    mu_text_buffer_init(&text, search->cluster.arena);
    for (uint32_t i = 0; i < search->cluster.plan->nodes_count; i++) {
        if (!search->hosts[i].unfit) {
            return NULL;
        }
        if (i == from || search->nodes[i].is_bundle) {
            continue;
        }
        if (count++ < UNFIT_NAMED_MAX) {
            mu_text_buffer_add(&text, "%s%s %s", text.length ? "; " : "", search->nodes[i].name,
                               search->hosts[i].unfit);
        }
        remedy = remedy ? remedy : search->hosts[i].remedy;
    }
    if (count > UNFIT_NAMED_MAX) {
        mu_text_buffer_add(&text, "; and %u more", count - UNFIT_NAMED_MAX);
    }
    if (!remedy) {
        remedy = text.length ? "wait, or add a node" : "add a node";
    }
    return mu_balance_make_obstacle(search->cluster.arena, MU_CODE_NO_TARGET, remedy,
                                    "no node can take work: %s",
                                    text.length ? text.data : "the cluster has only one node");
}

static struct mu_diagnostic *
source_node_obstacle_find(const struct search *search, uint32_t from)
{
    struct mu_arena *arena = search->cluster.arena;
    const struct mu_balance_policy *policy = &search->cluster.policy;
    const int64_t left_ms = policy->hold_ms - search->nodes[from].overloaded_ms;

    if (search->hosts[from].is_settling) {
        return mu_balance_make_obstacle(
            arena, MU_CODE_SETTLING,
            mu_text_make(arena, "wait up to %s",
                         mu_balance_format_duration(arena, policy->settle_ms)),
            "the node took part in a move recently, and its load is not settled yet");
    }
    if (left_ms > 0) {
        return mu_balance_make_obstacle(arena, MU_CODE_HOLD,
                                        mu_text_make(arena,
                                                     "wait %s, or lower the property balance-hold",
                                                     mu_balance_format_duration(arena, left_ms)),
                                        "the overload has not lasted for %s yet",
                                        mu_balance_format_duration(arena, policy->hold_ms));
    }
    return no_target_obstacle_find(search, from);
}

/* Memory comes first: a shortage of it kills processes. Returns whether a move was found. */
static bool
move_find_for_node(struct search *search, uint32_t from)
{
    static const enum mu_balance_metric order[] = {MU_BALANCE_MEMORY, MU_BALANCE_CPU};
    const struct host *host = &search->hosts[from];
    struct mu_diagnostic *obstacle = source_node_obstacle_find(search, from);
    const size_t known = search->obstacles.count;

    if (obstacle) {
        obstacle_add(search, search->nodes[from].name, obstacle);
        return false;
    }
    for (size_t i = 0; i < sizeof(order) / sizeof(order[0]); i++) {
        const int64_t short_ms = shortage_duration_ms(host->load, order[i]);

        if (short_ms > 0 && short_ms >= search->cluster.policy.hold_ms &&
            projected_load_percent(host, order[i], 0) >= load_limit_percent(search, order[i]) &&
            move_find_for_metric(search, from, order[i])) {
            search->obstacles.count = known;
            return true;
        }
    }
    return false;
}

/* Returns the node that is furthest above a limit and not done with, or MU_PLAN_NONE. */
static uint32_t
most_overloaded_node_find(const struct search *search)
{
    uint32_t worst = MU_PLAN_NONE;
    int32_t worst_excess = INT32_MIN;

    for (uint32_t i = 0; i < search->cluster.plan->nodes_count; i++) {
        for (enum mu_balance_metric metric = 0; metric < MU_BALANCE_METRICS_COUNT; metric++) {
            int32_t excess = projected_load_percent(&search->hosts[i], metric, 0) -
                             load_limit_percent(search, metric);

            if (!search->hosts[i].is_done && excess > worst_excess) {
                worst = i;
                worst_excess = excess;
            }
        }
    }
    return worst;
}

static void
search_init(struct search *search, struct mu_arena *arena, const struct mu_balance_input *input)
{
    const struct mu_snapshot *snapshot = input->snapshot;

    *search = (struct search){
        .cluster = {.arena = arena,
                    .input = input,
                    .policy = mu_balance_policy(snapshot->config, snapshot->now_ms)}};
    mu_balance_context_set(&search->cluster, snapshot);
}

const struct mu_balance *
mu_balance_choose_moves(struct mu_arena *arena, const struct mu_balance_input *input)
{
    const uint32_t count = input->snapshot->status->nodes_count;
    struct mu_balance *balance = mu_arena_new(arena, struct mu_balance, 1);
    struct mu_diagnostic *obstacle;
    struct search search;

    search_init(&search, arena, input);
    search.hosts = mu_arena_new(arena, struct host, count + 1);
    search.nodes = mu_arena_new(arena, struct mu_balance_node, count + 1);
    for (uint32_t i = 0; i < count; i++) {
        node_read(&search, i);
    }
    obstacle = mu_balance_check_cluster(&search.cluster);
    if (obstacle) {
        obstacle_add(&search, NULL, obstacle);
    }
    mu_arena_init(&search.scratch, scratch_size_max);
    while (!obstacle && (input->moves_max == 0 || search.moves.count < input->moves_max)) {
        const uint32_t from = most_overloaded_node_find(&search);

        if (from == MU_PLAN_NONE) {
            break;
        }
        search.hosts[from].is_done = !move_find_for_node(&search, from);
    }
    mu_arena_done(&search.scratch);
    *balance = (struct mu_balance){.policy = search.cluster.policy,
                                   .nodes = search.nodes,
                                   .nodes_count = count,
                                   .moves = search.moves.items,
                                   .moves_count = (uint32_t)search.moves.count,
                                   .obstacles = search.obstacles.items,
                                   .obstacles_count = (uint32_t)search.obstacles.count};
    return balance;
}

const struct mu_diagnostic *
mu_balance_recheck_move(struct mu_arena *arena, const struct mu_balance_input *input,
                        const struct mu_balance_move *move)
{
    const struct mu_config *config = input->snapshot->config;
    const struct mu_status *status = input->snapshot->status;
    struct mu_balance_trial trial = {.lead = mu_config_find_resource(config, move->resource),
                                     .to = mu_status_find_node(status, move->to.node)};
    const struct mu_diagnostic *obstacle;
    struct search search;
    bool is_same;

    search_init(&search, arena, input);
    obstacle = mu_balance_check_cluster(&search.cluster);
    if (obstacle) {
        return obstacle;
    }
    is_same = trial.lead != MU_CONFIG_NONE && trial.to != MU_PLAN_NONE &&
              search.cluster.node[trial.lead] != MU_PLAN_NONE &&
              search.cluster.node[trial.lead] == mu_status_find_node(status, move->from.node);
    obstacle = is_same ? mu_balance_simulate_move(&search.cluster, arena, &trial) : NULL;
    if (obstacle) {
        return obstacle;
    }
    for (uint32_t i = 0; i < config->resources_count && is_same; i++) {
        is_same = trial.is_member[i] == mu_balance_has_member(move, config->resources[i].id);
    }
    if (!is_same || trial.is_live != move->is_live) {
        return mu_balance_make_obstacle(arena, MU_CODE_BUSY, "muster balance",
                                        "the cluster has changed since the move was chosen");
    }
    return mu_balance_check_tolerance(&search.cluster, arena, &trial);
}
