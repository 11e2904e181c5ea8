/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/plan_limit.h"

#include <string.h>

#include "base/array.h"
#include "base/limits.h"
#include "base/text.h"
#include "base/value.h"
#include "model/params.h"
#include "model/pattern.h"

/* These are bytes, rounded down. They are constants, so that all architectures decide alike. */
enum {
    INSTANCE_SIZE = 600,
    ACTION_SIZE = 600,
    LOCATION_SIZE = 64,
    PAIR_SIZE = 64,
    PARAMETER_SIZE = 16,
    SCORE_SIZE = 4,
    ENCODED_ACTION_SIZE = 32,
    ENCODED_EDGE_SIZE = 2,
    MIB = 1 << 20,
};

struct share {
    const char *kind;
    const char *id;
    uint64_t size;
};

struct tally {
    uint64_t total;
    struct share largest;
};

struct estimator {
    const struct mu_snapshot *snapshot;
    uint64_t members_count;
    uint64_t scores_size;  /* One score for each node. */
    uint64_t probed_count; /* Probes whose results the status has, and that are not deducted yet. */
    uint64_t pairs_count;  /* The pairs of resources that sets have expanded to. */
    uint64_t red_count;    /* Nodes whose health gives each resource a location. */
    uint64_t copies_count;
    struct tally memory;
    struct tally message;
    struct tally unique;   /* Counts the primitives of globally unique clones. */
    struct tally patterns; /* Counts those that are too complex. */
};

struct instances {
    uint64_t count;
    uint64_t active_count;
    bool is_unique;
    bool is_notified;
};

static uint64_t
pick_smaller(uint64_t one, uint64_t other)
{
    return one < other ? one : other;
}

static void
tally_add(struct tally *tally, struct share share)
{
    tally->total += share.size;
    if (share.size > tally->largest.size) {
        tally->largest = share;
    }
}

static bool
is_red(const struct mu_status_node *node)
{
    return MU_ANY(pair, node->attributes, node->attributes_count,
                  strncmp(pair->name, "#health", strlen("#health")) == 0 &&
                      mu_text_equal_or_null(pair->value, "red"));
}

static void
nodes_count(struct estimator *estimator)
{
    const struct mu_status *status = estimator->snapshot->status;
    const char *strategy = estimator->snapshot->config->options.node_health_strategy;
    bool is_red_banned = mu_text_equal_or_null(strategy, "migrate-on-red") ||
                         mu_text_equal_or_null(strategy, "only-green");

    estimator->scores_size = (uint64_t)status->nodes_count * SCORE_SIZE;
    for (uint32_t i = 0; i < status->nodes_count; i++) {
        const struct mu_status_node *node = &status->nodes[i];

        if (!node->is_remote) {
            estimator->members_count++;
            estimator->probed_count += node->resources_count;
        }
        if (is_red_banned && is_red(node)) {
            estimator->red_count++;
        }
    }
}

/* Only members count as hosts, because most clones are kept off the remote nodes. */
static struct instances
instances_count(const struct estimator *estimator, uint32_t clone)
{
    const struct mu_snapshot *snapshot = estimator->snapshot;
    const struct mu_params_context context = {
        .config = snapshot->config, .resource = clone, .now_ms = snapshot->now_ms};
    const char *role = mu_params_meta(&context, "target-role", NULL);
    int32_t most = mu_value_score(mu_params_meta(&context, "clone-max", NULL), -1);
    int32_t per_node = mu_value_score(mu_params_meta(&context, "clone-node-max", NULL), 1);
    struct instances instances = {
        .count = pick_smaller(most < 0 ? snapshot->status->nodes_count : (uint64_t)most,
                              MU_INSTANCES_COUNT_MAX),
        .is_unique = mu_params_is_unique(&context),
        .is_notified = mu_value_bool(mu_params_meta(&context, "notify", NULL), false),
    };

    if (per_node > 0 && (!role || mu_text_casecmp(role, "Stopped") != 0)) {
        instances.active_count =
            pick_smaller(instances.count,
                         estimator->members_count * (instances.is_unique ? (uint64_t)per_node : 1));
    }
    return instances;
}

static uint64_t
primitive_estimate(struct estimator *estimator, const struct mu_config_resource *primitive,
                   const struct instances *instances)
{
    uint64_t probes = estimator->members_count * (instances->is_unique ? instances->count : 1);
    uint64_t probed = pick_smaller(probes, estimator->probed_count);
    uint64_t operations = 1;
    uint64_t parameters = 0;

    estimator->probed_count -= probed;
    estimator->copies_count += instances->count > 1 ? instances->count - 1 : 0;
    for (uint32_t i = 0; i < primitive->ops_count; i++) {
        operations += primitive->ops[i].interval_ms > 0 ? 1 : 0;
    }
    for (uint32_t i = 0; i < primitive->params.count; i++) {
        parameters += primitive->params.blocks[i].pairs_count;
    }
    return instances->count * (INSTANCE_SIZE + estimator->scores_size) +
           (probes - probed + instances->active_count * operations) * ACTION_SIZE +
           operations * parameters * PARAMETER_SIZE;
}

/* Adds the top-level resource 'top', and returns the index of the next. */
static uint32_t
resource_estimate(struct estimator *estimator, uint32_t top)
{
    const struct mu_config *config = estimator->snapshot->config;
    struct instances instances = {.count = 1, .active_count = 1};
    struct share share = {"resource", config->resources[top].id,
                          estimator->red_count * (LOCATION_SIZE + estimator->scores_size)};
    uint64_t primitives = 0;
    uint64_t names_size = 0;
    uint32_t index = top;

    do {
        const struct mu_config_resource *resource = &config->resources[index];

        if (resource->kind == MU_RESOURCE_CLONE) {
            instances = instances_count(estimator, index);
        } else if (resource->kind == MU_RESOURCE_PRIMITIVE) {
            share.size += primitive_estimate(estimator, resource, &instances);
            names_size += strlen(resource->id) + strlen(":0 ");
            primitives++;
        }
        index++;
    } while (index < config->resources_count && config->resources[index].parent != MU_CONFIG_NONE);
    tally_add(&estimator->memory, share);
    if (instances.is_unique) {
        share.size = instances.count * primitives;
        tally_add(&estimator->unique, share);
    }
    if (instances.is_notified) {
        /* Each start, and the notification after it, lists the inactive and starting instances. */
        share.size = 2 * instances.active_count * primitives *
                     (instances.count + instances.active_count) * names_size;
        tally_add(&estimator->message, share);
    }
    return index;
}

static void
location_estimate(struct estimator *estimator, const struct mu_config_location *location)
{
    uint64_t count = location->resource == MU_CONFIG_NONE ? location->matches_count : 1;

    for (uint32_t i = 0; i < location->sets_count; i++) {
        count += location->sets[i].resources_count;
    }
    count *= location->rules_count > 0 ? location->rules_count : 1;
    tally_add(&estimator->memory, (struct share){"constraint", location->id,
                                                 count * (LOCATION_SIZE + estimator->scores_size)});
    if (mu_pattern_is_location_too_complex(location)) {
        tally_add(&estimator->patterns, (struct share){"constraint", location->id, 1});
    }
}

/* The scheduler expands no more than MU_PAIRS_COUNT_MAX pairs. */
static void
sets_estimate(struct estimator *estimator, const char *id, const struct mu_config_set *sets,
              uint32_t count)
{
    uint64_t pairs = 0;

    for (uint32_t i = 1; i < count; i++) {
        pairs += (uint64_t)(sets[i - 1].is_sequential ? 1 : sets[i - 1].resources_count) *
                 (sets[i].is_sequential ? 1 : sets[i].resources_count);
    }
    pairs = pick_smaller(pairs, MU_PAIRS_COUNT_MAX - estimator->pairs_count);
    estimator->pairs_count += pairs;
    tally_add(&estimator->memory, (struct share){"constraint", id, pairs * PAIR_SIZE});
}

static void
config_estimate(struct estimator *estimator, const struct mu_config *config)
{
    for (uint32_t i = 0; i < config->resources_count;) {
        i = resource_estimate(estimator, i);
    }
    for (uint32_t i = 0; i < config->locations_count; i++) {
        location_estimate(estimator, &config->locations[i]);
    }
    for (uint32_t i = 0; i < config->orders_count; i++) {
        const struct mu_config_order *order = &config->orders[i];

        sets_estimate(estimator, order->id, order->sets, order->sets_count);
    }
    for (uint32_t i = 0; i < config->colocations_count; i++) {
        const struct mu_config_colocation *colocation = &config->colocations[i];

        sets_estimate(estimator, colocation->id, colocation->sets, colocation->sets_count);
    }
    for (uint32_t i = 0; i < config->levels_count; i++) {
        const struct mu_config_level *level = &config->levels[i];

        if (level->target_pattern && mu_pattern_is_too_complex(level->target_pattern)) {
            tally_add(&estimator->patterns,
                      (struct share){"fencing level", level->id ? level->id : "", 1});
        }
    }
}

static const struct mu_diagnostic *
diagnostic_make(struct mu_arena *arena, const struct tally *tally, const char *message,
                struct mu_remedies remedies)
{
    const struct mu_diagnostic diagnostic = {.code = MU_CODE_PLANNING,
                                             .severity = MU_SEVERITY_ERROR,
                                             .object = tally->largest.id,
                                             .message = message,
                                             .remedies = remedies};

    return mu_arena_copy(arena, &diagnostic, sizeof(diagnostic));
}

static const struct mu_diagnostic *
size_report(struct mu_arena *arena, const struct tally *tally, const char *what, int limit)
{
    return diagnostic_make(
        arena, tally,
        mu_text_make(arena, "the plan needs %llu MiB %s (limit %d MiB); %s \"%s\" needs the most",
                     (unsigned long long)((tally->total + MIB - 1) / MIB), what, limit / MIB,
                     tally->largest.kind, tally->largest.id),
        (struct mu_remedies){
            .advice = "lower clone-max, set notify=false, or remove resources or constraints"});
}

static const struct mu_diagnostic *
expansion_report(struct mu_arena *arena, const struct mu_config *config)
{
    return diagnostic_make(
        arena, &(struct tally){0},
        mu_text_make(arena, "the expanded configuration needs %zu MiB of memory (limit %d MiB)",
                     config->expanded_size / MIB + 1, MU_PLAN_CONFIG_SIZE_MAX / MIB),
        (struct mu_remedies){
            .advice = "use fewer or smaller templates, tags, bundles or id-ref attributes"});
}

struct mu_plan_estimate
mu_plan_limit_estimate(struct mu_arena *arena, const struct mu_snapshot *snapshot)
{
    struct estimator estimator = {.snapshot = snapshot};
    const struct tally *patterns = &estimator.patterns;
    struct mu_plan_estimate estimate = {0};

    nodes_count(&estimator);
    config_estimate(&estimator, snapshot->config);
    estimate.size =
        estimator.memory.total + estimator.message.total + patterns->total * MU_PLAN_MEMORY_MAX;
    estimate.copies_count = estimator.copies_count;
    estimate.exceeds_memory = estimator.memory.total > MU_PLAN_MEMORY_MAX;
    estimate.is_unplannable = estimate.exceeds_memory || patterns->total > 0 ||
                              estimator.unique.total > MU_PLAN_UNIQUE_COUNT_MAX ||
                              estimator.message.largest.size > MU_PLAN_SIZE_MAX;
    if (patterns->total > 0) {
        estimate.excess = diagnostic_make(
            arena, patterns,
            mu_text_make(arena, "the regular expression of %s \"%s\" is too complex",
                         patterns->largest.kind, patterns->largest.id),
            (struct mu_remedies){.advice = "remove nested repetitions and empty alternatives"});
    } else if (estimate.exceeds_memory) {
        estimate.excess = size_report(arena, &estimator.memory, "of memory", MU_PLAN_MEMORY_MAX);
    } else if (estimator.message.total > MU_PLAN_SIZE_MAX) {
        estimate.excess = size_report(arena, &estimator.message, "as a message", MU_PLAN_SIZE_MAX);
    } else if (estimator.unique.total > MU_PLAN_UNIQUE_COUNT_MAX) {
        estimate.excess = diagnostic_make(
            arena, &estimator.unique,
            mu_text_make(
                arena,
                "globally unique clones have %llu instances of primitives (limit %d); resource \"%s\" has the most",
                (unsigned long long)estimator.unique.total, MU_PLAN_UNIQUE_COUNT_MAX,
                estimator.unique.largest.id),
            (struct mu_remedies){.advice = "lower clone-max"});
    }
    if (snapshot->config->expanded_size > MU_PLAN_CONFIG_SIZE_MAX) {
        estimate.size += snapshot->config->expanded_size;
        estimate.excess =
            estimate.excess ? estimate.excess : expansion_report(arena, snapshot->config);
    }
    return estimate;
}

static uint64_t
text_measure(const char *text)
{
    return text ? strlen(text) + 1 : 0;
}

static uint64_t
action_measure(const struct mu_action *action)
{
    uint64_t size = ENCODED_ACTION_SIZE + (uint64_t)action->after_count * ENCODED_EDGE_SIZE +
                    text_measure(action->op.resource) + text_measure(action->op.name) +
                    text_measure(action->instance) + text_measure(action->agent.class_name) +
                    text_measure(action->agent.provider) + text_measure(action->agent.type);

    for (uint32_t i = 0; i < action->meta_count; i++) {
        size += text_measure(action->meta[i].name) + text_measure(action->meta[i].value);
    }
    return size;
}

const struct mu_diagnostic *
mu_plan_limit_check_plan(struct mu_arena *arena, const struct mu_config *config,
                         const struct mu_plan *plan)
{
    struct tally tally = {0};

    for (uint32_t i = 0; i < plan->actions_count; i++) {
        const struct mu_action *action = &plan->actions[i];
        struct share share = {"resource", action->op.resource, action_measure(action)};

        if (action->primitive != MU_PLAN_NONE) {
            share.id = config->resources[mu_config_outermost(config, action->primitive)].id;
        } else if (!share.id) {
            share = (struct share){"action", action->op.name, share.size};
        }
        tally_add(&tally, share);
    }
    return tally.total > MU_PLAN_SIZE_MAX
               ? size_report(arena, &tally, "as a message", MU_PLAN_SIZE_MAX)
               : NULL;
}
