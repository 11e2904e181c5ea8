/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/location.h"

#include <string.h>

#include "base/text.h"
#include "base/value.h"
#include "model/exclusive_unit.h"
#include "model/names.h"
#include "model/update_mark.h"
#include "sched/action.h"
#include "sched/bundle.h"
#include "sched/explain.h"
#include "sched/failure.h"
#include "sched/node_state.h"
#include "sched/remote.h"
#include "sched/score.h"
#include "sched/setup.h"

/* What the colours are worth under the strategy in force. */
struct palette {
    int32_t base;
    int32_t green;
    int32_t yellow;
    int32_t red;
};

static bool
palette_make(const struct mu_config_options *options,
             struct palette *ret_palette)
{
    const char *strategy = options->node_health_strategy;

    *ret_palette = (struct palette){.red = -MU_SCORE_INFINITY};
    if (!strategy || mu_text_casecmp(strategy, "none") == 0) {
        return false;
    }
    if (mu_text_casecmp(strategy, "migrate-on-red") == 0) {
        return true;
    }
    if (mu_text_casecmp(strategy, "only-green") == 0) {
        ret_palette->yellow = -MU_SCORE_INFINITY;
        return true;
    }
    ret_palette->green = options->node_health_green;
    ret_palette->yellow = options->node_health_yellow;
    ret_palette->red = options->node_health_red;
    if (mu_text_casecmp(strategy, "progressive") == 0) {
        ret_palette->base = options->node_health_base;
        return true;
    }
    return mu_text_casecmp(strategy, "custom") == 0;
}

#define HEALTH_PREFIX "#health"

static int32_t
value_score(const char *value, const struct palette *palette)
{
    if (mu_text_casecmp(value, "red") == 0) {
        return palette->red;
    }
    if (mu_text_casecmp(value, "yellow") == 0) {
        return palette->yellow;
    }
    if (mu_text_casecmp(value, "green") == 0) {
        return palette->green;
    }
    return mu_value_score(value, 0);
}

/* '*worst' is the first of those that speak most against the node. */
static void
pair_add(const struct mu_pair *pair, const struct palette *palette,
         int32_t *sum, const struct mu_pair **worst)
{
    int32_t score;

    if (strncmp(pair->name, HEALTH_PREFIX, strlen(HEALTH_PREFIX)) != 0 ||
        !pair->value) {
        return;
    }
    score = value_score(pair->value, palette);
    *sum = mu_score_add(*sum, score);
    if (score < 0 &&
        (!*worst || score < value_score((*worst)->value, palette))) {
        *worst = pair;
    }
}

static int32_t
node_sum(struct mu_sched *sched, uint32_t node, const struct palette *palette,
         const struct mu_pair **ret_worst)
{
    const struct mu_status_node *status = sched->nodes[node].status;
    const struct mu_config_node *config = sched->nodes[node].config;
    struct mu_rule_input input = {.now_ms = sched->now_ms};
    int32_t sum = palette->base;

    for (uint32_t i = 0; i < status->attributes_count; i++) {
        pair_add(&status->attributes[i], palette, &sum, ret_worst);
    }
    for (uint32_t i = 0; config && i < config->attributes.count; i++) {
        const struct mu_config_block *block = &config->attributes.blocks[i];

        if (!mu_rule_is_true(block->rule, &input, &sched->next_change)) {
            continue;
        }
        for (uint32_t j = 0; j < block->pairs_count; j++) {
            pair_add(&block->pairs[j], palette, &sum, ret_worst);
        }
    }
    return sum;
}

/* Makes an empty location constraint for 'resource'; it says nothing yet. */
static struct mu_location *
location_new(struct mu_sched *sched, struct mu_sched_resource *resource,
             const char *id)
{
    struct mu_location *location =
        mu_arena_new(sched->arena, struct mu_location, 1);

    location->kind = MU_REASON_LOCATION;
    location->id = id;
    location->resource = resource;
    location->scores =
        mu_arena_new(sched->arena, int32_t, sched->nodes_count + 1);
    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        location->scores[i] = MU_SCORE_ABSENT;
    }
    *mu_vec_add(sched->arena, &sched->locations) = location;
    *mu_vec_add(sched->arena, &resource->locations) = location;
    return location;
}

void
mu_location_ban_promotion(struct mu_sched *sched, struct mu_sched_resource *clone, uint32_t node,
                          const struct mu_plan_reason *why)
{
    struct mu_location *location = location_new(sched, clone, "link");
    struct mu_plan_reason reason = *why;

    location->kind = why->kind;
    location->role = MU_ROLE_PROMOTED;
    location->scores[node] = -MU_SCORE_INFINITY;
    reason.is_promotion = true;
    reason.node = node;
    reason.score = -MU_SCORE_INFINITY;
    mu_explain_add_reason(sched, clone, &reason);
}

/* Tells, by place in 'sched->top', who does not mind unhealthy nodes. */
static bool *
exempt_list(struct mu_sched *sched)
{
    bool *is_exempt = mu_arena_new(sched->arena, bool, sched->top.count + 1);

    for (size_t i = 0; i < sched->top.count; i++) {
        const char *value =
            mu_setup_meta(sched, sched->top.items[i], "allow-unhealthy-nodes");

        is_exempt[i] = mu_value_bool(value, false);
    }
    return is_exempt;
}

/* node-health-strategy turns the attributes named #health-... of a node into a
 * score for every resource there. */
static void
health_apply(struct mu_sched *sched)
{
    struct palette palette;
    const bool *is_exempt;

    if (!palette_make(sched->options, &palette)) {
        return;
    }
    is_exempt = exempt_list(sched);
    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        const struct mu_pair *worst = NULL;
        const char *detail;
        int32_t score = node_sum(sched, i, &palette, &worst);

        sched->nodes[i].is_unhealthy = worst && score < 0;
        if (score == 0) {
            continue;
        }
        detail = worst ? mu_text_make(sched->arena, "%s is %s", worst->name,
                                      worst->value)
                       : NULL;
        for (size_t j = 0; j < sched->top.count; j++) {
            struct mu_sched_resource *resource = sched->top.items[j];

            if (!is_exempt[j] && !resource->bundle) {
                struct mu_location *location =
                    location_new(sched, resource, "node-health-strategy");

                location->scores[i] = score;
                location->kind = MU_REASON_HEALTH;
                location->detail = detail;
            }
        }
    }
}

/* One location constraint on its way to the resources it is about. */
struct origin {
    struct mu_sched *sched;
    const struct mu_config_location *config;
    const char *const *matches; /* Of its rsc-pattern, or null. */
    unsigned matches_count;
};

enum { MATCHES_COUNT_MAX = 10 };

static struct mu_location *
location_make(const struct origin *origin, struct mu_sched_resource *resource,
              enum mu_role role)
{
    struct mu_location *location =
        location_new(origin->sched, resource, origin->config->id);

    /* What is started, or not promoted, has to be before it can be more. */
    location->role = role == MU_ROLE_PROMOTED || role == MU_ROLE_STOPPED
                         ? role
                         : MU_ROLE_UNKNOWN;
    location->discovery = origin->config->discovery;
    if (location->discovery == MU_DISCOVERY_EXCLUSIVE) {
        /* Even if its rule names no node at all. */
        resource->has_exclusive_discovery = true;
    }
    return location;
}

/* Puts the submatches of the pattern in for %0 to %9. */
const char *
mu_location_expand(struct mu_arena *arena, const char *name,
                   const char *const *matches)
{
    struct mu_text_buffer text;

    if (!matches || !strchr(name, '%')) {
        return name;
    }
    mu_text_buffer_init(&text, arena);
    for (const char *c = name; *c != '\0'; c++) {
        if (c[0] == '%' && c[1] >= '0' && c[1] <= '9') {
            unsigned index = (unsigned)(c[1] - '0');

            if (matches[index]) {
                mu_text_buffer_add(&text, "%s", matches[index]);
            }
            c++;
        } else {
            mu_text_buffer_append(&text, c, 1);
        }
    }
    return text.data ? text.data : name;
}

static int32_t
rule_score(const struct origin *origin, uint32_t node, /* Or NONE. */
           const struct mu_config_location_rule *rule)
{
    const char *text;
    int32_t score;

    if (!rule->score_attribute) {
        return rule->score;
    }
    if (node == MU_STATE_NONE) {
        return -MU_SCORE_INFINITY;
    }
    text = mu_node_state_attribute(origin->sched, node,
                                   mu_location_expand(origin->sched->arena,
                                                      rule->score_attribute,
                                                      origin->matches));
    if (!text || mu_text_parse_score(text, &score) < 0) {
        return text ? 0 : -MU_SCORE_INFINITY;
    }
    return score;
}

static void
rule_read(const struct origin *origin, struct mu_sched_resource *resource,
          const struct mu_config_location_rule *rule,
          struct mu_location *location)
{
    struct mu_sched *sched = origin->sched;

    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        const struct mu_params_context params = {
            .config = sched->config,
            .resource = resource->config,
            .node = sched->nodes[i].status,
            .is_coordinator = i == sched->coordinator,
            .now_ms = sched->now_ms,
            .next = &sched->next_change,
        };
        struct mu_node_state_context context = {.sched = sched, .node = i};
        struct mu_rule_input input = {
            .now_ms = sched->now_ms,
            .node_lookup = mu_node_state_lookup,
            .node_context = &context,
            .params_lookup = mu_params_lookup_param,
            .meta_lookup = mu_params_lookup_meta,
            .resource_context = &params,
            .matches = origin->matches,
            .matches_count = origin->matches_count,
        };

        if (mu_rule_is_true(rule->rule, &input, &sched->next_change)) {
            location->scores[i] =
                rule_score(origin, mu_bundle_attribute_node(sched, resource, i, true), rule);
            if (mu_rule_is_or(rule->rule)) {
                location->scores[i] = mu_score_add(
                    mu_node_state_score(&sched->nodes[i]), location->scores[i]);
            }
        }
    }
}

static void
resource_read(const struct origin *origin, struct mu_sched_resource *resource,
              enum mu_role role, int32_t score)
{
    struct mu_sched *sched = origin->sched;
    const struct mu_config_location *config = origin->config;
    struct mu_location *location;
    uint32_t node;

    if (!resource) {
        return;
    }
    if (config->rules_count > 0) {
        for (uint32_t i = 0; i < config->rules_count; i++) {
            const struct mu_config_location_rule *rule = &config->rules[i];

            location = location_make(origin, resource,
                                     rule->role != MU_ROLE_UNKNOWN ? rule->role
                                                                   : role);
            location->kind = MU_REASON_RULE;
            location->rule = rule;
            location->matches = origin->matches;
            rule_read(origin, resource, rule, location);
        }
        return;
    }
    if (!config->node) {
        return;
    }
    location = location_make(origin, resource, role);
    node = mu_state_find_node(sched, config->node);
    if (node != MU_STATE_NONE) {
        location->scores[node] = score;
    }
    for (uint32_t i = 0; node == MU_STATE_NONE && i < sched->nodes_count; i++) {
        if (mu_text_casecmp(sched->nodes[i].name, config->node) == 0) {
            location->scores[i] = score;
        }
    }
}

static void
pattern_read(struct mu_sched *sched, const struct mu_config_location *config)
{
    for (uint32_t i = 0; i < config->matches_count; i++) {
        const struct mu_config_match *match = &config->matches[i];
        struct origin origin = {.sched = sched,
                                .config = config,
                                .matches = match->submatches,
                                .matches_count = MATCHES_COUNT_MAX};

        resource_read(&origin, sched->named[match->resource], config->role,
                      config->score);
    }
}

static void
constraint_read(struct mu_sched *sched, const struct mu_config_location *config)
{
    struct origin origin = {.sched = sched, .config = config};

    if (config->pattern) {
        pattern_read(sched, config);
    } else if (config->resource != MU_CONFIG_NONE) {
        resource_read(&origin, sched->named[config->resource], config->role,
                      config->score);
    }
    for (uint32_t i = 0; i < config->sets_count; i++) {
        const struct mu_config_set *set = &config->sets[i];

        for (uint32_t j = 0; j < set->resources_count; j++) {
            resource_read(&origin, sched->named[set->resources[j]],
                          set->role != MU_ROLE_UNKNOWN ? set->role
                                                       : config->role,
                          set->has_score ? set->score : config->score);
        }
    }
}

void
mu_location_make(struct mu_sched *sched)
{
    health_apply(sched);
    for (uint32_t i = 0; i < sched->config->locations_count; i++) {
        constraint_read(sched, &sched->config->locations[i]);
    }
}

/* Fence devices must be able to run anywhere, clones run everywhere. */
static bool
may_wait(struct mu_sched_resource *resource)
{
    return resource->kind == MU_RESOURCE_PRIMITIVE &&
           !resource->is_fence_device && !mu_remote_is_machine_connection(resource) &&
           !mu_state_clone_of(resource) && !resource->bundle;
}

/* It is the cluster's record that is cleared: the node need not be there. */
static void
end(struct mu_sched *sched, struct mu_sched_resource *resource, uint32_t node,
    const char *why)
{
    struct mu_sched_action *action =
        mu_action_new(sched, resource, mu_key(MU_VERB_LRM_DELETE), node);

    action->kind = MU_ACTION_NODE;
    mu_explain_set_cause(sched, action, why);
}

/* What runs on one node only, which is about to leave, is to wait for it. A
 * lock that is recorded for what runs by now is void. */
static void
find(struct mu_sched *sched, struct mu_sched_resource *resource)
{
    const struct mu_sched_node *node;
    struct mu_instant since = {0};

    if (!may_wait(resource)) {
        resource->lock_node = MU_STATE_NONE;
        return;
    }
    if (resource->lock_node != MU_STATE_NONE) {
        if (resource->running_on.count > 0 &&
            (!resource->pending_task || resource->pending_node != resource->lock_node)) {
            end(sched, resource, resource->lock_node,
                "it is active, so its shutdown "
                "lock is released");
        }
        if (resource->running_on.count > 0) {
            /* What is in flight on that node ends the lock with its result. */
            resource->lock_node = MU_STATE_NONE;
        }
        return;
    }
    if (!sched->options->shutdown_lock || resource->running_on.count != 1) {
        return;
    }
    node = &sched->nodes[resource->running_on.items[0]];
    /* A remote node whose connection was deleted never returns. */
    if (!node->is_shutting_down || node->is_unclean ||
        (node->is_live && node->connection && node->connection->is_removed)) {
        return;
    }
    resource->lock_node = node->index;
    since.ms = node->shutdown_ms;
    resource->lock_time_ms = since.ms > 0 ? since.ms : sched->now_ms;
    if (sched->options->shutdown_lock_limit_ms > 0 && since.ms > 0) {
        sched->next_change = mu_instant_min(
            sched->next_change,
            mu_instant_after(since,
                             sched->options->shutdown_lock_limit_ms + 1000));
    }
}

/* With shutdown-lock=true what is stopped because its node leaves in order is
 * not started anywhere else until the node is back, or for so long as
 * shutdown-lock-limit says. Locks of the past stand in the history; a stop that
 * makes a new one says so (mu_action.lock_ms). */
static void
lock_apply(struct mu_sched *sched)
{
    for (size_t i = 0; i < sched->resources.count; i++) {
        struct mu_sched_resource *resource = sched->resources.items[i];

        find(sched, resource);
        if (resource->lock_node == MU_STATE_NONE) {
            continue;
        }
        for (uint32_t node = 0; node < sched->nodes_count; node++) {
            if (node != resource->lock_node) {
                mu_score_give(sched, resource, node, -MU_SCORE_INFINITY,
                              &(struct mu_plan_reason){
                                  .kind = MU_REASON_SHUTDOWN_LOCK,
                                  .other_node = resource->lock_node});
            }
        }
    }
}

static void
one_apply(struct mu_sched *sched, struct mu_sched_resource *resource,
          const struct mu_location *location, bool is_score_hidden)
{
    if (location->role != MU_ROLE_UNKNOWN &&
        location->role != resource->next_role) {
        return;
    }
    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        int32_t score = location->scores[i];

        if (score == MU_SCORE_ABSENT) {
            continue;
        }
        if (is_score_hidden) {
            score = 0;
        }
        if (resource->scores[i] != MU_SCORE_ABSENT) {
            score = mu_score_add(resource->scores[i], score);
        }
        mu_score_set(sched, resource, i, score, MU_SCORE_TOLD);
        if (location->discovery != MU_DISCOVERY_ALWAYS) {
            if (!resource->discovery) {
                resource->discovery =
                    mu_arena_new(sched->arena, uint8_t, sched->nodes_count);
            }
            if (resource->discovery[i] < location->discovery) {
                resource->discovery[i] = (uint8_t)location->discovery;
            }
            if (location->discovery == MU_DISCOVERY_EXCLUSIVE) {
                resource->has_exclusive_discovery = true;
            }
        }
    }
}

static void
location_note(struct mu_sched *sched, struct mu_sched_resource *resource,
              const struct mu_location *location)
{
    const struct mu_sched_resource *inner =
        mu_state_is_clone(resource) && resource->children_count > 0 ? resource->children[0]
                                                                    : resource;

    mu_explain_add_reason(sched, resource,
                    &(struct mu_plan_reason){.kind = location->kind,
                                             .numbers[1] = inner->traits->is_uncolocated,
                                             .is_promotion = location->role == MU_ROLE_PROMOTED,
                                             .scores = location->scores,
                                             .source = location->id,
                                             .detail = location->detail,
                                             .rule = location->rule,
                                             .matches = location->matches});
}

/* In a group only the first member gets the score: the others follow it. In a
 * clone every instance gets it. Clones hold groups, groups primitives: the
 * recursion is three deep. */
static void
constraint_apply(struct mu_sched *sched, struct mu_sched_resource *resource,
                 struct mu_location *location, bool is_score_hidden)
{
    one_apply(sched, resource, location, is_score_hidden);
    for (uint32_t i = 0; i < resource->children_count; i++) {
        constraint_apply(sched, resource->children[i], location,
                         is_score_hidden ||
                             (resource->kind == MU_RESOURCE_GROUP && i > 0 &&
                              !resource->traits->is_uncolocated));
        if (resource->replicas && resource->replicas[i].address) {
            one_apply(sched, resource->replicas[i].address, location, false);
            location_note(sched, resource->replicas[i].address, location);
        }
    }
    if (resource->contents && location->role == MU_ROLE_PROMOTED) {
        *mu_vec_add(sched->arena, &resource->contents->locations) = location;
    }
}

/* Returns the only node on which 'resource' runs, or MU_STATE_NONE. A second instance of an
 * exclusive unit that must stop anyway does not count, or it would make the healthy one move. */
static uint32_t
only_node_find(const struct mu_sched *sched, const struct mu_sched_resource *resource)
{
    const bool is_exclusive = resource->is_stop_unexpected && resource->config != MU_STATE_NONE &&
                              mu_exclusive_unit_applies(sched->config, resource->config, sched->now_ms);
    uint32_t found = MU_STATE_NONE;
    uint32_t count = 0;

    for (size_t i = 0; i < resource->running_on.count; i++) {
        const uint32_t node = resource->running_on.items[i];
        const struct mu_sched_action *stop =
            is_exclusive ? mu_action_find(resource, mu_key(MU_VERB_STOP), node) : NULL;

        if (!stop || mu_action_has(stop, MU_FLAG_OPTIONAL)) {
            found = node;
            count++;
        }
    }
    return count == 1 ? found : MU_STATE_NONE;
}

/* Returns the node that gets the stickiness, or NONE. If a split has left a stateless resource on
 * two nodes, the instance that serves is worth more than one that is starting or stopping. */
static uint32_t
sticky_node_find(const struct mu_sched *sched, const struct mu_sched_resource *resource)
{
    const uint32_t *nodes = resource->running_on.items;

    if (resource->running_on.count == 2 && resource->traits->is_stateless && !resource->is_failed &&
        resource->migrate_target == MU_STATE_NONE &&
        (resource->starting_on != MU_STATE_NONE || resource->is_stop_pending) &&
        mu_state_runs_on(resource, resource->pending_node)) {
        return nodes[0] == resource->pending_node ? nodes[1] : nodes[0];
    }
    return only_node_find(sched, resource);
}

static void
stickiness_apply(struct mu_sched *sched, struct mu_sched_resource *resource)
{
    const uint32_t node = sticky_node_find(sched, resource);

    for (uint32_t i = 0; i < resource->children_count; i++) {
        stickiness_apply(sched, resource->children[i]);
    }
    if (resource->children_count > 0 || !resource->is_managed ||
        resource->stickiness < 1 || node == MU_STATE_NONE) {
        return;
    }
    if (!sched->options->symmetric_cluster &&
        resource->scores[node] == MU_SCORE_ABSENT) {
        return; /* It is no longer wanted there. */
    }
    mu_score_give(sched, resource, node, resource->stickiness,
                  &(struct mu_plan_reason){.kind = MU_REASON_STICKINESS});
}

/* The score cancels the stickiness on the temporary node, and restores that on 'node'. */
static void
failback_apply(struct mu_sched *sched, struct mu_sched_resource *resource, uint32_t node,
               const char *id)
{
    int32_t score = resource->stickiness > 0 ? 2 * resource->stickiness + 1 : 1;

    for (uint32_t i = 0; i < resource->children_count; i++) {
        failback_apply(sched, resource->children[i], node, id);
    }
    if (resource->is_managed && score < MU_SCORE_INFINITY &&
        resource->scores[node] != MU_SCORE_ABSENT &&
        strcmp(resource->id, id) == 0) {
        mu_score_give(sched, resource, node, score,
                      &(struct mu_plan_reason){.kind = MU_REASON_FAILBACK});
    }
}

static void
failbacks_apply(struct mu_sched *sched, uint32_t node)
{
    const struct mu_status_node *status = sched->nodes[node].status;
    const size_t length = strlen(MU_UPDATE_MARK_RETURN);

    for (uint32_t i = 0; sched->nodes[node].is_updated && i < status->attributes_count; i++) {
        const char *name = status->attributes[i].name;
        const bool is_return = strncmp(name, MU_UPDATE_MARK_RETURN, length) == 0;

        for (size_t k = 0; is_return && k < sched->top.count; k++) {
            failback_apply(sched, sched->top.items[k], node, name + length);
        }
    }
}

static void
threshold_apply(struct mu_sched *sched, struct mu_sched_resource *resource,
                uint32_t node)
{
    struct mu_plan_reason reason = {.kind = MU_REASON_THRESHOLD, .other = resource->index};
    struct mu_sched_resource *banned;
    int64_t last_ms = 0;

    for (uint32_t i = 0; i < resource->children_count; i++) {
        threshold_apply(sched, resource->children[i], node);
    }
    if (resource->children_count > 0 ||
        mu_action_find(resource, mu_key(MU_VERB_CLEAR_FAILCOUNT), node) ||
        !mu_failure_is_at_threshold(sched, resource, node)) {
        return;
    }
    /* Instances of an anonymous clone cannot be told apart: one that fails
     * too often on a node speaks for all. */
    banned = resource->is_unique ? resource : mu_state_top(resource);
    reason.numbers[0] = mu_failure_count(sched, resource, node, true, &last_ms);
    reason.numbers[1] = resource->traits->migration_threshold;
    if (resource->failure_timeout_ms > 0 && last_ms > 0) {
        reason.until_ms = last_ms + resource->failure_timeout_ms;
    }
    mu_score_give(sched, banned, node, -MU_SCORE_INFINITY, &reason);
    /* A container cannot run without its address. */
    if (resource->replica && resource->replica->address == resource) {
        mu_score_give(sched, resource->replica->container, node, -MU_SCORE_INFINITY, &reason);
    }
}

/* One reason covers all nodes: one for each would make a status cost resources times nodes. */
static void
discovery_apply(struct mu_sched *sched, struct mu_sched_resource *resource)
{
    int32_t *bans = mu_explain_save_scores(sched, resource->scores);

    for (uint32_t i = 0; i < resource->children_count; i++) {
        discovery_apply(sched, resource->children[i]);
    }
    for (uint32_t node = 0; node < sched->nodes_count; node++) {
        bool is_banned = resource->scores[node] != MU_SCORE_ABSENT &&
                         (!resource->discovery ||
                          resource->discovery[node] != MU_DISCOVERY_EXCLUSIVE);

        if (is_banned) {
            resource->scores[node] = -MU_SCORE_INFINITY;
        }
        if (bans) {
            bans[node] = is_banned ? -MU_SCORE_INFINITY : MU_SCORE_ABSENT;
        }
    }
    mu_explain_add_reason(sched, resource,
                    &(struct mu_plan_reason){
                        .kind = MU_REASON_EXCLUSIVE, .node = MU_PLAN_NONE, .scores = bans});
}

void
mu_location_apply(struct mu_sched *sched)
{
    MU_VEC(uint32_t) failed = {0}; /* Nodes with fail counts. */

    lock_apply(sched);
    for (size_t i = 0; i < sched->locations.count; i++) {
        struct mu_location *location = sched->locations.items[i];

        if (location->role == MU_ROLE_STOPPED) {
            continue; /* What is stopped has no place. */
        }
        constraint_apply(sched, location->resource, location, false);
        location_note(sched, location->resource, location);
    }
    for (size_t i = 0; i < sched->top.count; i++) {
        stickiness_apply(sched, sched->top.items[i]);
    }
    for (uint32_t node = 0; node < sched->nodes_count; node++) {
        failbacks_apply(sched, node);
        if (sched->failcounts[node].count > 0) {
            *mu_vec_add(sched->arena, &failed) = node;
        }
    }
    for (size_t i = 0; i < sched->top.count; i++) {
        struct mu_sched_resource *top = sched->top.items[i];

        for (size_t k = 0; k < failed.count; k++) {
            threshold_apply(sched, top, failed.items[k]);
        }
        if (top->has_exclusive_discovery) {
            discovery_apply(sched, top);
        }
    }
}

bool
mu_location_allows_discovery(struct mu_sched_resource *resource, uint32_t node)
{
    struct mu_sched_resource *top = mu_state_top(resource);
    enum mu_discovery discovery =
        resource->discovery ? (enum mu_discovery)resource->discovery[node]
                            : MU_DISCOVERY_ALWAYS;

    return resource->has_exclusive_discovery || top->has_exclusive_discovery
               ? discovery == MU_DISCOVERY_EXCLUSIVE
               : discovery != MU_DISCOVERY_NEVER;
}

void
mu_location_read_lock(struct mu_sched *sched, uint32_t node,
                      struct mu_sched_resource *resource,
                      const struct mu_status_resource *known)
{
    int64_t limit_ms = sched->options->shutdown_lock_limit_ms;

    if (limit_ms > 0) {
        struct mu_instant over = mu_instant_after(
            (struct mu_instant){known->shutdown_lock_ms}, limit_ms);

        if (sched->now_ms > over.ms) {
            end(sched, resource, node,
                "its shutdown lock has expired "
                "(shutdown-lock-limit)");
            return;
        }
        sched->next_change =
            mu_instant_min(sched->next_change, mu_instant_after(over, 1000));
    }
    resource->lock_node = node;
    resource->lock_time_ms = known->shutdown_lock_ms;
}

/* One ticket constraint on its way to a resource. */
struct demand {
    const struct mu_config_ticket *config;
    enum mu_role role; /* UNKNOWN: any. */
    enum mu_loss_policy policy;
    bool is_granted;
    bool is_standby;
};

static void
demand_make(struct mu_sched *sched, uint32_t index, enum mu_role role,
            struct demand *ret_demand)
{
    const struct mu_config_ticket *config = &sched->config->tickets[index];

    *ret_demand = (struct demand){
        .config = config,
        .role = role == MU_ROLE_STARTED ? MU_ROLE_UNKNOWN : role,
        .policy = config->loss_policy,
    };
    if (!config->has_loss_policy) {
        ret_demand->policy =
            role == MU_ROLE_PROMOTED ? MU_LOSS_DEMOTE : MU_LOSS_STOP;
    }
    if (ret_demand->policy == MU_LOSS_FENCE && !sched->is_fencing_enabled) {
        ret_demand->policy = MU_LOSS_STOP;
    }
    for (uint32_t i = 0; i < sched->status->tickets_count; i++) {
        const struct mu_status_ticket *ticket = &sched->status->tickets[i];

        if (strcmp(ticket->id, config->ticket) == 0) {
            ret_demand->is_granted = ticket->is_granted;
            ret_demand->is_standby = ticket->is_standby;
        }
    }
}

static void
ban(struct mu_sched *sched, struct mu_sched_resource *resource,
    const struct demand *demand)
{
    mu_score_give(
        sched, resource, MU_STATE_NONE, -MU_SCORE_INFINITY,
        &(struct mu_plan_reason){.kind = MU_REASON_TICKET,
                                 .source = demand->config->id,
                                 .detail = demand->config->ticket,
                                 .numbers = {demand->is_granted ? 1 : 0}});
}

/* The plan takes a running demotion for done, but the instance is promoted until it has ended. */
static enum mu_role
reached_role(const struct mu_sched_resource *resource)
{
    return resource->role == MU_ROLE_UNPROMOTED && resource->pending_task &&
                   mu_action_verb_of(resource->pending_task) == MU_VERB_DEMOTE
               ? MU_ROLE_PROMOTED
               : resource->role;
}

static void
loss_apply(struct mu_sched *sched, struct mu_sched_resource *resource,
           const struct demand *demand)
{
    bool is_role =
        demand->role == MU_ROLE_UNKNOWN || demand->role == reached_role(resource);

    switch (demand->policy) {
    case MU_LOSS_STOP:
        ban(sched, resource, demand);
        break;
    case MU_LOSS_DEMOTE:
        /* Promotion is prevented when the roles are chosen. */
        if (demand->role != MU_ROLE_PROMOTED) {
            ban(sched, resource, demand);
        }
        break;
    case MU_LOSS_FENCE:
        if (!is_role) {
            break;
        }
        ban(sched, resource, demand);
        for (size_t i = 0; i < resource->running_on.count; i++) {
            mu_node_state_set_unclean(
                sched, resource->running_on.items[i],
                mu_text_make(sched->arena,
                             "ticket %s was lost while %s was "
                             "active there",
                             demand->config->ticket, resource->id));
        }
        break;
    case MU_LOSS_FREEZE:
        if (is_role) {
            resource->is_managed = false;
            resource->is_blocked = true;
        }
        break;
    }
}

/* Groups in clones are the deepest: the recursion is three deep. */
static void
demand_apply(struct mu_sched *sched, struct mu_sched_resource *resource,
             const struct demand *demand)
{
    for (uint32_t i = 0; i < resource->children_count; i++) {
        demand_apply(sched, resource->children[i], demand);
    }
    for (size_t i = 0; i < resource->parts.count; i++) {
        demand_apply(sched, resource->parts.items[i], demand);
    }
    if (resource->children_count > 0) {
        return;
    }
    if (!demand->is_granted && resource->running_on.count > 0) {
        loss_apply(sched, resource, demand);
    } else if (demand->role != MU_ROLE_PROMOTED ||
               demand->policy == MU_LOSS_STOP) {
        ban(sched, resource, demand);
    }
}

static void
demand_add(struct mu_sched *sched, uint32_t index, uint32_t resource,
           enum mu_role role)
{
    struct mu_sched_resource *found = sched->named[resource];
    struct demand demand;

    if (!found) {
        return;
    }
    demand_make(sched, index, role, &demand);
    if (demand.role == MU_ROLE_PROMOTED) {
        *mu_vec_add(sched->arena, found->contents ? &found->contents->tickets : &found->tickets) =
            index;
    }
    if (!demand.is_granted || demand.is_standby) {
        demand_apply(sched, found, &demand);
    }
}

void
mu_location_apply_tickets(struct mu_sched *sched)
{
    for (uint32_t i = 0; i < sched->config->tickets_count; i++) {
        const struct mu_config_ticket *config = &sched->config->tickets[i];

        if (config->resource != MU_CONFIG_NONE) {
            demand_add(sched, i, config->resource, config->role);
        }
        for (uint32_t j = 0; j < config->sets_count; j++) {
            const struct mu_config_set *set = &config->sets[j];

            for (uint32_t k = 0; k < set->resources_count; k++) {
                demand_add(sched, i, set->resources[k], set->role);
            }
        }
    }
}

void
mu_location_require_ticket(struct mu_sched *sched,
                           struct mu_sched_resource *clone, int32_t *scores)
{
    for (size_t i = 0; i < clone->tickets.count; i++) {
        struct demand demand;

        demand_make(sched, clone->tickets.items[i], MU_ROLE_PROMOTED, &demand);
        if (demand.is_granted && !demand.is_standby) {
            continue;
        }
        for (uint32_t node = 0; node < sched->nodes_count; node++) {
            scores[node] = -MU_SCORE_INFINITY;
        }
        mu_explain_add_reason(
            sched, clone,
            &(struct mu_plan_reason){.kind = MU_REASON_TICKET,
                                     .is_promotion = true,
                                     .node = MU_PLAN_NONE,
                                     .score = -MU_SCORE_INFINITY,
                                     .source = demand.config->id,
                                     .detail = demand.config->ticket,
                                     .numbers = {demand.is_granted ? 1 : 0}});
    }
}
