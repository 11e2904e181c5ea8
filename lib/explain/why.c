/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "explain/why.h"

#include <string.h>

#include "base/array.h"
#include "base/limits.h"
#include "base/steps.h"
#include "base/text.h"
#include "base/time.h"
#include "base/vec.h"
#include "explain/why_bundle.h"
#include "model/failure_mark.h"
#include "model/names.h"
#include "model/stateless.h"
#include "model/update_mark.h"
#include "sched/state.h"

enum {
    SHORT_LENGTH_MAX = 56, /* A sentence that needs no splitting. */
};

static const char NO_QUORUM[] = "this partition does not have quorum";
static const char NO_DEVICE[] = "fencing is enabled but no fence device is configured";

const char *
mu_why_first_line(struct mu_arena *arena, const char **rest)
{
    const char *text = *rest;

    if (text && strlen(text) > SHORT_LENGTH_MAX) {
        return mu_steps_split_next(arena, rest);
    }
    *rest = NULL;
    return text;
}

/* Returns what follows 'prefix' in 'text', or null if it starts otherwise. */
static const char *
after_prefix(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0 ? text + strlen(prefix) : NULL;
}

const char *
mu_why_named(const struct mu_why *why, const char *id, const char *text)
{
    const char *verb = after_prefix(text, "it ");
    const char *owned = after_prefix(text, "its ");

    if (text == NO_QUORUM || text == NO_DEVICE) {
        return text;
    }
    if (verb) {
        return mu_text_make(why->arena, "%s %s", id, verb);
    }
    return owned ? mu_text_make(why->arena, "%s's %s", id, owned)
                 : mu_text_make(why->arena, "%s: %s", id, text);
}

const char *
mu_why_on_node(const struct mu_why *why, uint32_t node, const char *text)
{
    const char *name = why->snapshot->status->nodes[node].name;
    const char *rest = after_prefix(text, "the node");

    return rest ? mu_text_make(why->arena, "%s%s", name, rest)
                : mu_text_make(why->arena, "on %s, %s", name, text);
}

uint32_t
mu_why_find(const struct mu_plan *plan, const char *id)
{
    return MU_FIND_INDEX(instance, plan->instances, plan->instances_count, MU_PLAN_NONE,
                         strcmp(instance->id, id) == 0);
}

static const char *
node_name(const struct mu_why *why, uint32_t node)
{
    return why->snapshot->status->nodes[node].name;
}

/* Returns the instance that blocks 'instance' by being active twice: itself, or another member of
 * its group. Returns null if there is none. */
static const struct mu_plan_instance *
duplicate_find(const struct mu_why *why, uint32_t instance)
{
    const struct mu_plan_instance *all = why->plan->instances;
    const uint32_t parent = all[instance].parent;

    if (all[instance].active_count > 1) {
        return &all[instance];
    }
    return parent != MU_PLAN_NONE && !all[instance].is_failed &&
                   why->snapshot->config->resources[all[parent].config].kind == MU_RESOURCE_GROUP
               ? MU_FIND(one, all, why->plan->instances_count,
                         one->parent == parent && one->is_blocked && one->active_count > 1)
               : NULL;
}

/* A failure that nothing more may be done about, or too many that are active.
 */
static const char *
block_text(const struct mu_why *why, uint32_t instance)
{
    const struct mu_plan_instance *about = &why->plan->instances[instance];
    bool has_fencing = why->snapshot->config->options.fencing_enabled &&
                       !why->plan->lacks_fence_device;
    const struct mu_status_op *op =
        mu_why_failure(why, instance, about->current);
    const struct mu_plan_instance *duplicate = duplicate_find(why, instance);

    if (op && op->task == MU_OP_TASK_STOP && !has_fencing) {
        return mu_text_make(
            why->arena, "%s, and %s cannot be fenced",
            mu_names_failure(why->arena, op),
            node_name(why, about->current));
    }
    for (uint32_t i = 0; i < why->snapshot->status->nodes_count; i++) {
        const struct mu_status_node *node = &why->snapshot->status->nodes[i];
        const struct mu_status_op *failure = mu_why_failure(why, instance, i);

        if (failure && mu_failure_mark_find(node->attributes, node->attributes_count,
                                            MU_MARK_STOPS, failure->key.resource)
                               .count >= MU_FAILURE_LOOP_COUNT) {
            return mu_text_make(why->arena,
                                "its stop keeps failing on %s, and fencing has not helped",
                                node->name);
        }
    }
    if (duplicate) {
        return mu_text_make(why->arena, "%s is active on %u nodes and multiple-active is block",
                            duplicate == about ? "it" : duplicate->id, duplicate->active_count);
    }
    return mu_text_make(
        why->arena, "%s, and on-fail is block",
        mu_names_failure(why->arena, op));
}

/* Half of the members cannot give up a remote node, which the other half might still use. */
static const char *
held_text(const struct mu_why *why, uint32_t node)
{
    const struct mu_status *status = why->snapshot->status;
    const char *rival = NULL;
    int32_t lead = 0;

    if (!status->nodes[node].is_remote) {
        return mu_text_make(why->arena, "musterd on %s is temporarily unavailable",
                            node_name(why, node));
    }
    for (uint32_t i = 0; i < status->nodes_count; i++) {
        const struct mu_status_node *one = &status->nodes[i];

        if (!one->is_remote) {
            lead += one->is_member ? 1 : -1;
            rival = !one->is_member && one->expected == MU_EXPECTED_MEMBER ? one->name : rival;
        }
    }
    if (rival && !why->snapshot->is_quorate) {
        return mu_text_make(why->arena, "%s is not connected, and recovery waits for quorum",
                            node_name(why, node));
    }
    if (rival && lead <= 0) {
        return mu_text_make(why->arena,
                            "%s is not connected, and recovery waits until %s is fenced or "
                            "confirmed off",
                            node_name(why, node), rival);
    }
    return mu_text_make(why->arena, "%s is not connected", node_name(why, node));
}

static bool
lacks_fence_device(const struct mu_why *why, const struct mu_plan_instance *about)
{
    return why->plan->lacks_fence_device &&
           !mu_stateless_applies(why->snapshot->config, about->config, why->snapshot->now_ms);
}

const char *
mu_why_kept(const struct mu_why *why, uint32_t instance)
{
    const struct mu_plan_instance *about = &why->plan->instances[instance];
    const struct mu_config_options *options = &why->snapshot->config->options;

    if (about->choice == MU_CHOICE_LEFT) {
        return MU_PLAN_LEFT_REASON;
    }
    if (lacks_fence_device(why, about)) {
        return NO_DEVICE;
    }
    if (about->is_blocked && about->current != MU_PLAN_NONE) {
        return block_text(why, instance);
    }
    if (about->current != MU_PLAN_NONE &&
        why->plan->nodes_before[about->current].is_in_maintenance) {
        return mu_text_make(why->arena, "%s is in maintenance",
                            node_name(why, about->current));
    }
    if (about->is_in_maintenance) {
        return options->maintenance_mode ? "the cluster is in maintenance"
                                         : "it is in maintenance";
    }
    if (about->current != MU_PLAN_NONE &&
        why->snapshot->status->nodes[about->current].is_held) {
        return held_text(why, about->current);
    }
    return "it is unmanaged";
}

static bool
is_left_alone(const struct mu_plan_instance *about)
{
    return !about->is_managed || about->choice == MU_CHOICE_LEFT;
}

/* Commands take no instance number. */
static const char *
configured_id(const struct mu_why *why, const char *instance)
{
    return mu_arena_strndup(why->arena, instance, strcspn(instance, ":"));
}

struct mu_why_remedies
mu_why_release(const struct mu_why *why, uint32_t instance)
{
    const struct mu_plan_instance *about = &why->plan->instances[instance];
    const char *node =
        about->current == MU_PLAN_NONE ? NULL : node_name(why, about->current);
    const char *bundle = mu_why_bundle_find_id(why, instance);
    const char *id = bundle ? bundle : configured_id(why, about->id);
    const struct mu_plan_instance *duplicate =
        about->is_blocked ? duplicate_find(why, instance) : NULL;

    if (lacks_fence_device(why, about)) {
        return (struct mu_why_remedies){
            .items = {"configure a fence device (\"muster ra list stonith\" lists the agents)",
                      "muster configure property self-fencing=true"},
            .count = 2};
    }
    /* A cleanup ignores an instance that has not failed. */
    if (duplicate) {
        return mu_why_single(mu_text_make(
            why->arena, "stop %s manually on all nodes but one, then: muster resource refresh %s",
            duplicate->id, configured_id(why, duplicate->id)));
    }
    if (node && about->is_blocked) {
        return mu_why_cleanup(why, about->id, node);
    }
    if (node && why->plan->nodes_before[about->current].is_in_maintenance) {
        return mu_why_single(mu_text_make(why->arena, "muster node ready %s", node));
    }
    if (about->is_in_maintenance) {
        return mu_why_single(
            why->snapshot->config->options.maintenance_mode
                ? "muster maintenance stop"
                : mu_text_make(why->arena, "muster maintenance stop resource %s", id));
    }
    if (about->is_removed ||
        (node && why->snapshot->status->nodes[about->current].is_held)) {
        return mu_why_single(NULL);
    }
    return mu_why_single(mu_text_make(why->arena, "muster resource manage %s", id));
}

/* Returns a score as people write it. */
static const char *
why_score_text(const struct mu_why *why, int32_t score)
{
    if (mu_state_is_infinite(score)) {
        return score < 0 ? "-INFINITY" : "INFINITY";
    }
    return mu_text_make(why->arena, "%d", (int)score);
}

/* In an opt-in cluster the cause is often a rule that does not hold. */
static const char *
not_allowed_text(const struct mu_why *why, uint32_t instance, uint32_t node)
{
    static const char text[] =
        "no constraint allows it (symmetric-cluster is false)";
    struct mu_why_reasons reasons;

    mu_why_list(why, instance, node, &reasons);
    for (uint32_t i = 0; i < reasons.count; i++) {
        if (reasons.items[i]->kind == MU_REASON_RULE &&
            !reasons.items[i]->is_promotion) {
            return mu_text_make(why->arena, "%s: %s", text,
                                mu_why_reason(why, reasons.items[i], node));
        }
    }
    return text;
}

const char *
mu_why_not(const struct mu_why *why, uint32_t instance, uint32_t node)
{
    const struct mu_plan_instance *about = &why->plan->instances[instance];
    const char *state = mu_why_node(why, node);
    struct mu_why_reasons reasons;
    struct mu_text_buffer text;
    const char *between = "";
    bool has_failure = false;

    state = state ? state : mu_why_bundle_explain_exclusion(why, instance, node);
    if (state) {
        return state;
    }
    if (about->scores && about->scores[node] == MU_SCORE_ABSENT) {
        return not_allowed_text(why, instance, node);
    }
    mu_text_buffer_init(&text, why->arena);
    for (int pass = 0; pass < 2; pass++) {
        mu_why_list(why, instance, pass == 0 ? node : MU_PLAN_NONE, &reasons);
        for (uint32_t i = 0; i < reasons.count; i++) {
            int32_t score = mu_why_score(reasons.items[i], node);

            if (reasons.items[i]->kind == MU_REASON_UNAVAILABLE && node != about->node) {
                return mu_why_reason(why, reasons.items[i], node);
            }
            if (reasons.items[i]->is_promotion ||
                (score > -MU_SCORE_INFINITY &&
                 (!about->scores || about->scores[node] >= 0 || score >= 0))) {
                continue;
            }
            if (has_failure && reasons.items[i]->kind == MU_REASON_THRESHOLD) {
                continue; /* It is the same failure that counts. */
            }
            has_failure = has_failure || reasons.items[i]->op;
            mu_text_buffer_add(&text, "%s%s", between,
                               mu_why_reason(why, reasons.items[i], node));
            between = " and ";
        }
    }
    if (about->scores && about->scores[node] >= 0) {
        return NULL;
    }
    if (!text.data && about->scores) {
        return mu_text_make(why->arena, "its score is %s",
                            why_score_text(why, about->scores[node]));
    }
    return text.data;
}

/* What makes a node able to run something at all. */
static const char *
node_remedy(const struct mu_why *why, uint32_t node)
{
    const struct mu_plan_node *about = &why->plan->nodes_before[node];
    const struct mu_status_node *status = &why->snapshot->status->nodes[node];

    if (about->is_standby && about->is_online && !about->is_pending) {
        if (mu_update_mark_is_drained(
                mu_pair_find(status->attributes, status->attributes_count, MU_UPDATE_MARK))) {
            return "muster cluster update --abort";
        }
        return mu_text_make(why->arena, "muster node online %s",
                            node_name(why, node));
    }
    if (about->is_in_maintenance && about->is_online) {
        return mu_text_make(why->arena, "muster node ready %s",
                            node_name(why, node));
    }
    return NULL;
}

/* Tells whether 'reason' has taken the node from an instance without changing a score. */
static bool
is_eviction(const struct mu_plan_reason *reason)
{
    return reason->kind == MU_REASON_UNPAIRED ||
           (reason->kind == MU_REASON_COLOCATION && reason->numbers[1]);
}

/* The first that speaks against all nodes, or null. */
static const struct mu_plan_reason *
everywhere_find(const struct mu_why *why, uint32_t instance)
{
    struct mu_why_reasons reasons;

    mu_why_list(why, instance, MU_PLAN_NONE, &reasons);
    for (uint32_t i = 0; i < reasons.count; i++) {
        if (!reasons.items[i]->is_promotion &&
            (reasons.items[i]->score <= -MU_SCORE_INFINITY ||
             is_eviction(reasons.items[i]))) {
            return reasons.items[i];
        }
    }
    return NULL;
}

const char *
mu_why_everywhere(const struct mu_why *why, uint32_t instance)
{
    const struct mu_plan_instance *about = &why->plan->instances[instance];
    const struct mu_config_options *options = &why->snapshot->config->options;
    const struct mu_plan_reason *reason;

    if (about->is_disabled) {
        return mu_why_target_role(why, instance, MU_ROLE_STOPPED).text;
    }
    if (why->plan->suspension) {
        return why->plan->warnings[0];
    }
    if (lacks_fence_device(why, about)) {
        return NO_DEVICE;
    }
    if (about->choice == MU_CHOICE_STOP_ALL) {
        return "stop-all-resources is true";
    }
    if (is_left_alone(about)) {
        return mu_why_kept(why, instance);
    }
    reason = everywhere_find(why, instance);
    if (reason) {
        return mu_why_reason(why, reason, MU_PLAN_NONE);
    }
    return !why->snapshot->is_quorate &&
                   options->quorum_policy != MU_QUORUM_IGNORE
               ? NO_QUORUM
               : NULL;
}

enum {
    NODES_TOLD_MAX = 4, /* In one sentence; the table of nodes has all. */
    CHAIN_LENGTH_MAX = 64,
};

/* The one step that makes 'node' able to run 'instance'; nothing when there is
 * none, when one is not enough, or when it can. */
static struct mu_why_remedies
one_remedy(const struct mu_why *why, uint32_t instance, uint32_t node)
{
    const int32_t *scores = why->plan->instances[instance].scores;
    struct mu_why_reasons reasons;
    struct mu_why_remedies found = {0};

    if (mu_why_node(why, node)) {
        return mu_why_single(scores && scores[node] >= 0 ? node_remedy(why, node) : NULL);
    }
    mu_why_list(why, instance, node, &reasons);
    for (uint32_t i = 0; i < reasons.count; i++) {
        struct mu_why_remedies lift;

        if (reasons.items[i]->is_promotion ||
            mu_why_score(reasons.items[i], node) > -MU_SCORE_INFINITY) {
            continue;
        }
        lift = mu_why_lift(why, reasons.items[i], instance, node);
        if (lift.count == 0 || (found.count > 0 && strcmp(found.items[0], lift.items[0]) != 0)) {
            return mu_why_single(NULL);
        }
        found = lift;
    }
    return found;
}

/* For what no node can run: the remedies of all nodes that lack but one. */
static struct mu_why_remedies
remedies_collect(const struct mu_why *why, uint32_t instance)
{
    struct mu_why_remedies all = {0};

    for (uint32_t node = 0; node < why->plan->nodes_count && all.count < MU_WHY_REMEDIES_MAX;
         node++) {
        const struct mu_why_remedies one = one_remedy(why, instance, node);
        uint32_t i = 0;

        while (one.count > 0 && i < all.count && strcmp(all.items[i], one.items[0]) != 0) {
            i++;
        }
        if (all.count == 0) {
            all = one;
        } else if (one.count > 0 && i == all.count) {
            all.items[all.count++] = one.items[0];
        }
    }
    return all;
}

struct mu_why_remedies
mu_why_remedy(const struct mu_why *why, uint32_t instance, uint32_t node)
{
    const struct mu_plan_instance *about = &why->plan->instances[instance];
    struct mu_why_reasons reasons;
    const char *text;

    if (about->choice == MU_CHOICE_KEPT &&
        (node == MU_PLAN_NONE || node == about->current)) {
        return mu_why_release(why, instance);
    }
    if (node != MU_PLAN_NONE && mu_why_node(why, node)) {
        return mu_why_single(node_remedy(why, node));
    }
    for (int pass = 0; pass < (node == MU_PLAN_NONE ? 1 : 2); pass++) {
        mu_why_list(why, instance, pass == 0 ? MU_PLAN_NONE : node, &reasons);
        for (uint32_t i = 0; i < reasons.count; i++) {
            struct mu_why_remedies lift;

            if (mu_why_score(reasons.items[i], node) > -MU_SCORE_INFINITY &&
                !is_eviction(reasons.items[i])) {
                continue;
            }
            lift = mu_why_lift(why, reasons.items[i], instance, node);
            if (lift.count > 0) {
                return lift;
            }
        }
    }
    if (node != MU_PLAN_NONE) {
        return mu_why_single(NULL);
    }
    text = mu_why_everywhere(why, instance);
    if (!text && about->blocked && about->blocker != MU_PLAN_NONE &&
        about->blocker != instance) {
        return mu_why_single(mu_why_root_remedy(why, about->blocker));
    }
    if (!text) {
        return about->node == MU_PLAN_NONE ? remedies_collect(why, instance) : mu_why_single(NULL);
    }
    return mu_why_single(
        text == NO_QUORUM
            ? "start more nodes; if they are powered off and will stay off, run "
              "\"muster cluster force-start\""
        : about->choice == MU_CHOICE_STOP_ALL
            ? "muster configure property stop-all-resources=false"
            : NULL);
}

/* Per node why 'instance' cannot run there, or null; nothing about 'node' and
 * 'other'. */
static const char **
obstacles_list(const struct mu_why *why, uint32_t instance, uint32_t node,
               uint32_t other)
{
    const char **texts =
        mu_arena_new(why->arena, const char *, why->plan->nodes_count + 1);

    for (uint32_t i = 0; i < why->plan->nodes_count; i++) {
        texts[i] = i == node || i == other || mu_why_bundle_explain_exclusion(why, instance, i)
                       ? NULL
                       : mu_why_not(why, instance, i);
    }
    return texts;
}

/* Returns 'node' and all behind it that have the same obstacle, "n1, n2 and
 * n3", and takes it from their list. */
static const char *
names_take(const struct mu_why *why, const char **texts, uint32_t node,
           uint32_t *ret_count)
{
    const char *text = texts[node];
    struct mu_text_buffer names;
    uint32_t all = 0;
    uint32_t told = 0;

    for (uint32_t i = node; i < why->plan->nodes_count; i++) {
        all += texts[i] && strcmp(texts[i], text) == 0;
    }
    mu_text_buffer_init(&names, why->arena);
    for (uint32_t i = node; i < why->plan->nodes_count; i++) {
        if (!texts[i] || strcmp(texts[i], text) != 0) {
            continue;
        }
        texts[i] = NULL;
        if (told < NODES_TOLD_MAX) {
            mu_text_buffer_add(&names, "%s%s",
                               told == 0         ? ""
                               : told + 1 == all ? " and "
                                                 : ", ",
                               node_name(why, i));
        }
        told++;
    }
    if (all > NODES_TOLD_MAX) {
        mu_text_buffer_add(&names, " and %u more", all - NODES_TOLD_MAX);
    }
    *ret_count = all;
    return names.data;
}

static const char *
nowhere_text(const struct mu_why *why, uint32_t instance)
{
    const char *reason = mu_why_everywhere(why, instance);
    struct mu_text_buffer text;
    const char **texts;
    uint32_t told = 0;

    if (reason) {
        return reason;
    }
    mu_text_buffer_init(&text, why->arena);
    mu_text_buffer_add(&text, "no node can run it");
    texts = obstacles_list(why, instance, MU_PLAN_NONE, MU_PLAN_NONE);
    for (uint32_t node = 0; node < why->plan->nodes_count; node++) {
        const char *obstacle = texts[node];
        const char *names;
        const char *state;
        uint32_t count;

        if (!obstacle || told++ >= NODES_TOLD_MAX) {
            continue;
        }
        names = names_take(why, texts, node, &count);
        state = after_prefix(obstacle, "the node is ");
        if (count == 1) {
            mu_text_buffer_add(&text, "; %s", mu_why_on_node(why, node, obstacle));
        } else if (state) {
            mu_text_buffer_add(&text, "; %s are %s", names, state);
        } else {
            mu_text_buffer_add(&text, "; on %s, %s", names, obstacle);
        }
    }
    if (told > NODES_TOLD_MAX) {
        mu_text_buffer_add(&text, "; %u more nodes are not listed",
                           told - NODES_TOLD_MAX);
    }
    return text.data;
}

/* The colocation that alone keeps 'instance' from another node, which could otherwise run it.
 * Null: there is no such node. */
static const char *
company_text(const struct mu_why *why, uint32_t instance)
{
    const struct mu_plan_instance *about = &why->plan->instances[instance];
    struct mu_why_reasons reasons;

    for (uint32_t node = 0; node < why->plan->nodes_count; node++) {
        const char *obstacle = mu_why_not(why, instance, node);
        bool is_company = false;

        if (node == about->node || mu_why_node(why, node) ||
            mu_why_bundle_explain_exclusion(why, instance, node)) {
            continue;
        }
        mu_why_list(why, instance, node, &reasons);
        for (uint32_t i = 0; i < reasons.count && obstacle; i++) {
            is_company |= reasons.items[i]->kind == MU_REASON_COLOCATION &&
                          !reasons.items[i]->is_apart &&
                          strcmp(mu_why_reason(why, reasons.items[i], node),
                                 obstacle) == 0;
        }
        if (is_company) {
            return obstacle;
        }
    }
    return NULL;
}

/* The reason that made most of the difference to the next node. */
static const char *
best_text(const struct mu_why *why, uint32_t instance)
{
    const struct mu_plan_instance *about = &why->plan->instances[instance];
    const struct mu_plan_reason *best = NULL;
    struct mu_why_reasons reasons;
    uint32_t best_node = about->node;
    int64_t most = 0;

    for (int pass = 0; pass < 2; pass++) {
        uint32_t node = pass == 0 ? about->node : about->next;

        mu_why_list(why, instance, node, &reasons);
        for (uint32_t i = 0; i < reasons.count; i++) {
            int64_t gain =
                (int64_t)mu_why_score(reasons.items[i], about->node) -
                mu_why_score(reasons.items[i], about->next);

            if (!reasons.items[i]->is_promotion && gain > most) {
                most = gain;
                best = reasons.items[i];
                best_node = node;
            }
        }
    }
    if (!best) {
        return "this node has the highest score";
    }
    return best_node == about->node
               ? mu_why_reason(why, best, best_node)
               : mu_why_on_node(why, best_node, mu_why_reason(why, best, best_node));
}

/* Why it cannot run on 'node', with the name of it: "n1 is in standby", "on n1,
 * location ban forbids it"; or null. */
static const char *
not_there_text(const struct mu_why *why, uint32_t instance, uint32_t node)
{
    const char *text = mu_why_not(why, instance, node);

    return text ? mu_why_on_node(why, node, text) : NULL;
}

/* It could stay where it is, and goes. */
static const char *
free_text(const struct mu_why *why, uint32_t instance)
{
    const struct mu_plan_instance *about = &why->plan->instances[instance];

    return about->current == MU_PLAN_NONE || about->current == about->node ||
                   not_there_text(why, instance, about->current)
               ? ""
               : mu_text_make(why->arena,
                              "no stickiness keeps it on %s and ",
                              node_name(why, about->current));
}

static const char *
choice_text(const struct mu_why *why, uint32_t instance)
{
    const struct mu_plan_instance *about = &why->plan->instances[instance];
    const char *next =
        about->next == MU_PLAN_NONE ? "" : node_name(why, about->next);
    const char *company;

    switch (about->choice) {
    case MU_CHOICE_NONE:
        break;
    case MU_CHOICE_NOWHERE: /* Only a guest node is assigned while it is unavailable. */
        return mu_why_bundle_find_id(why, instance)
                   ? "it runs only inside its replica"
                   : "no available node can run it, and this guest node might still start";
    case MU_CHOICE_STRANDED:
        return "its node might still run resources, which only this connection can stop";
    case MU_CHOICE_ONLY:
        company = company_text(why, instance);
        return company ? company : "no other node can run it";
    case MU_CHOICE_SCORE:
        return best_text(why, instance);
    case MU_CHOICE_ROOM:
        return mu_text_make(why->arena, "%s has more free capacity than %s",
                            node_name(why, about->node), next);
    case MU_CHOICE_FEWER:
        return mu_text_make(why->arena, "%s%s runs fewer resources than %s",
                            free_text(why, instance),
                            node_name(why, about->node), next);
    case MU_CHOICE_UPDATED:
        return mu_text_make(why->arena, "%s%s has been updated and %s has not",
                            free_text(why, instance), node_name(why, about->node), next);
    case MU_CHOICE_STAYS:
        return "it is already there and no node has a higher score";
    case MU_CHOICE_NAME:
        return mu_text_make(
            why->arena, "%s%s ties with %s and comes first by name",
            free_text(why, instance), node_name(why, about->node), next);
    case MU_CHOICE_KEPT:
        return mu_why_kept(why, instance);
    case MU_CHOICE_STOP_ALL:
        return "stop-all-resources is true";
    case MU_CHOICE_LEFT:
        return MU_PLAN_LEFT_REASON;
    }
    return "the scheduler assigned it there";
}

/* Where it is, where it shall be, and what decided. */
static const char *
move_text(const struct mu_why *why, uint32_t instance)
{
    const struct mu_plan_instance *about = &why->plan->instances[instance];
    const char *to = node_name(why, about->node);
    const char *because = choice_text(why, instance);
    const char *not_there;

    if (about->current == MU_PLAN_NONE) {
        return mu_text_make(why->arena, "%s placed on %s because %s",
                            about->blocked ? "would be" : "is", to, because);
    }
    if (about->active_count > 1 && about->choice == MU_CHOICE_KEPT) {
        return mu_text_make(why->arena, "is not recovered because %s", because);
    }
    if (about->active_count > 1) {
        return mu_text_make(why->arena, "is active on %u nodes; it is placed on %s because %s",
                            about->active_count, to, because);
    }
    if (about->current == about->node && about->is_failed) {
        return about->choice == MU_CHOICE_KEPT
                   ? mu_text_make(why->arena, "has failed on %s and recovery is blocked: %s", to,
                                  because)
                   : mu_text_make(why->arena, "has failed on %s; it stays on %s because %s", to,
                                  to, because);
    }
    if (about->current == about->node) {
        return mu_text_make(why->arena, "%s on %s because %s",
                            about->choice == MU_CHOICE_KEPT ? "stays" : "runs", to, because);
    }
    not_there = not_there_text(why, instance, about->current);
    return mu_text_make(why->arena, "%s from %s to %s because %s",
                        about->blocked ? "would move" : "moves",
                        node_name(why, about->current), to,
                        not_there ? not_there : because);
}

/* Of the others that could be promoted: the last of those that are, or the
 * first of those that are not. */
static uint32_t
rival_of(const struct mu_why *why, uint32_t whole, bool is_promoted)
{
    const struct mu_plan_instance *all = why->plan->instances;
    uint32_t rival = MU_PLAN_NONE;

    for (uint32_t i = 0; i < why->plan->instances_count; i++) {
        bool is_better;

        if (i == whole || all[i].parent != all[whole].parent ||
            all[i].node == MU_PLAN_NONE || all[i].promotion < 0 ||
            (all[i].role_after == MU_ROLE_PROMOTED) != is_promoted) {
            continue;
        }
        is_better = rival == MU_PLAN_NONE ||
                    (is_promoted ? all[i].promotion < all[rival].promotion
                                 : all[i].promotion > all[rival].promotion);
        rival = is_better ? i : rival;
    }
    return rival;
}

static const char *
place_text(const struct mu_why *why, uint32_t instance)
{
    const struct mu_plan_instance *about = &why->plan->instances[instance];

    return mu_text_make(why->arena, "%s on %s", about->id,
                        why->snapshot->status->nodes[about->node].name);
}

static const char *
promoted_text(const struct mu_why *why, uint32_t whole)
{
    const struct mu_plan_instance *about = &why->plan->instances[whole];
    const char *score = why_score_text(why, about->promotion);
    uint32_t rival = rival_of(why, whole, false);
    const struct mu_plan_instance *other = &why->plan->instances[rival];

    if (rival == MU_PLAN_NONE) {
        return mu_text_make(why->arena, "its promotion score is %s and %s",
                            score,
                            rival_of(why, whole, true) == MU_PLAN_NONE
                                ? "no other instance can be promoted"
                                : "promoted-max allows all candidates");
    }
    if (about->promotion > other->promotion) {
        return mu_text_make(why->arena,
                            "its promotion score (%s) is higher than that of %s (%s)",
                            score, place_text(why, rival),
                            why_score_text(why, other->promotion));
    }
    return mu_text_make(
        why->arena, "its promotion score (%s) ties with %s and %s", score,
        place_text(why, rival),
        about->role_before == MU_ROLE_PROMOTED ? "it is already promoted"
                                               : "it comes first");
}

/* What speaks most against its promotion. */
static const char *
obstacle_text(const struct mu_why *why, uint32_t instance)
{
    uint32_t node = why->plan->instances[instance].node;
    const struct mu_plan_reason *worst = NULL;
    struct mu_why_reasons reasons;

    for (int pass = 0; pass < 2; pass++) {
        mu_why_list(why, instance, pass == 0 ? node : MU_PLAN_NONE, &reasons);
        for (uint32_t i = 0; i < reasons.count; i++) {
            if (reasons.items[i]->is_promotion &&
                (!worst || mu_why_score(reasons.items[i], node) <
                               mu_why_score(worst, node))) {
                worst = reasons.items[i];
            }
        }
    }
    return worst ? mu_why_reason(why, worst, node) : "it cannot run on any node";
}

static const char *
unpromoted_text(const struct mu_why *why, uint32_t instance, uint32_t whole)
{
    const struct mu_plan_instance *about = &why->plan->instances[whole];
    uint32_t rival = rival_of(why, whole, true);
    const struct mu_plan_instance *other = &why->plan->instances[rival];

    if (about->promotion < 0) {
        return obstacle_text(why, instance);
    }
    if (rival == MU_PLAN_NONE) {
        return mu_text_make(why->arena,
                            "promoted-max allows no promoted instance (its score is %s)",
                            why_score_text(why, about->promotion));
    }
    return other->promotion > about->promotion
               ? mu_text_make(why->arena,
                              "%s has a higher promotion score (%s versus %s)",
                              place_text(why, rival),
                              why_score_text(why, other->promotion),
                              why_score_text(why, about->promotion))
               : mu_text_make(why->arena,
                              "%s takes precedence (both have promotion score %s)",
                              place_text(why, rival),
                              why_score_text(why, about->promotion));
}

static bool
is_promotion_blocked(const struct mu_plan_instance *about)
{
    return about->blocked && about->role_after == MU_ROLE_PROMOTED &&
           about->role_before != MU_ROLE_PROMOTED && !is_left_alone(about);
}

const char *
mu_why_promotion(const struct mu_why *why, uint32_t instance)
{
    const struct mu_plan_instance *about = &why->plan->instances[instance];
    uint32_t whole = mu_why_whole(why, instance);

    if (is_left_alone(about)) {
        return about->is_blocked ? "it is blocked" : mu_why_kept(why, instance);
    }
    if (is_promotion_blocked(about)) {
        return about->blocked;
    }
    return about->role_after == MU_ROLE_PROMOTED
               ? promoted_text(why, whole)
               : unpromoted_text(why, instance, whole);
}

/* For instances of promotable clones. */
static const char *
promotion_add(const struct mu_why *why, uint32_t instance)
{
    const struct mu_plan_instance *about = &why->plan->instances[instance];
    const enum mu_role role = is_left_alone(about) ? about->role_before : about->role_after;

    if (role != MU_ROLE_PROMOTED && role != MU_ROLE_UNPROMOTED) {
        return "";
    }
    if (is_promotion_blocked(about)) {
        return mu_text_make(why->arena, "; it would be promoted because %s",
                            promoted_text(why, mu_why_whole(why, instance)));
    }
    return mu_text_make(why->arena, "; it %s because %s",
                        role != MU_ROLE_PROMOTED ? "is not promoted"
                        : about->role_before == MU_ROLE_PROMOTED
                            ? "is promoted"
                            : "will be promoted",
                        mu_why_promotion(why, instance));
}

/* "; not on n2 and n3: location ban forbids it; next choice: n4 (score 50)".
 */
static void
others_add(const struct mu_why *why, uint32_t instance,
           struct mu_text_buffer *text)
{
    const struct mu_plan_instance *about = &why->plan->instances[instance];
    const char *company =
        about->choice == MU_CHOICE_ONLY ? company_text(why, instance) : NULL;
    const char **texts;
    uint32_t told = 0;

    if (about->scores && about->choice != MU_CHOICE_KEPT && about->choice != MU_CHOICE_LEFT) {
        texts = obstacles_list(why, instance, about->node, about->current);
        for (uint32_t node = 0; node < why->plan->nodes_count; node++) {
            const char *obstacle = texts[node];
            uint32_t count;

            if (obstacle && company && strcmp(obstacle, company) == 0) {
                continue; /* That is why it is where it is. */
            }
            if (obstacle && told++ < NODES_TOLD_MAX) {
                mu_text_buffer_add(text, "; not on %s: %s",
                                   names_take(why, texts, node, &count),
                                   obstacle);
            }
        }
    }
    if (told > NODES_TOLD_MAX) {
        mu_text_buffer_add(text, "; not on %u other nodes",
                           told - NODES_TOLD_MAX);
    }
    if (about->next != MU_PLAN_NONE && about->scores) {
        mu_text_buffer_add(text, "; next choice: %s (score %d)",
                           node_name(why, about->next),
                           (int)about->scores[about->next]);
    }
}

/* What a blocked start or promotion means for the instance. */
static const char *
blocked_state(const struct mu_why *why, uint32_t instance)
{
    const struct mu_plan_instance *about = &why->plan->instances[instance];

    if (about->outcome == MU_PLAN_NONE) {
        return "cannot start";
    }
    if (about->active_count > 1) {
        return mu_text_make(why->arena, "is active on %u nodes and recovery is blocked",
                            about->active_count);
    }
    return about->role_after == MU_ROLE_PROMOTED ? "cannot be promoted" : "is blocked";
}

const char *
mu_why_retry(const struct mu_why *why, uint32_t instance)
{
    const struct mu_plan_instance *about = &why->plan->instances[instance];
    char time[MU_TIME_SIZE];

    if (about->retry_ms == 0) {
        return "";
    }
    mu_time_format(about->retry_ms > why->snapshot->now_ms ? about->retry_ms : why->snapshot->now_ms,
                   time);
    return mu_text_make(why->arena, "the next retry is on %s at %.19sZ (failure-backoff)",
                        node_name(why, about->retry_node), time);
}

const char *
mu_why_instance(const struct mu_why *why, uint32_t instance)
{
    const struct mu_plan_instance *about = &why->plan->instances[instance];
    struct mu_text_buffer text;

    if (about->node == MU_PLAN_NONE && about->current != MU_PLAN_NONE &&
        (is_left_alone(about) || why->plan->suspension)) {
        return mu_text_make(why->arena, "stays on %s: %s",
                            node_name(why, about->current),
                            mu_why_everywhere(why, instance));
    }
    if (about->node == MU_PLAN_NONE && about->outcome != MU_PLAN_NONE) {
        return mu_text_make(why->arena, "is due to stop, but the cluster cannot stop it on %s now: %s",
                            node_name(why, about->outcome), nowhere_text(why, instance));
    }
    if (about->node == MU_PLAN_NONE) {
        return mu_text_make(why->arena, "%s: %s%s%s",
                            about->current == MU_PLAN_NONE ? "is stopped" : "will be stopped",
                            nowhere_text(why, instance), about->retry_ms != 0 ? "; " : "",
                            mu_why_retry(why, instance));
    }
    /* Fencing stops even an unmanaged resource. */
    if ((about->blocked || is_left_alone(about)) && about->current == about->node &&
        about->outcome == MU_PLAN_NONE) {
        return mu_text_make(why->arena, "will be stopped on %s and cannot restart: %s",
                            node_name(why, about->node),
                            about->blocked ? about->blocked : mu_why_kept(why, instance));
    }
    mu_text_buffer_init(&text, why->arena);
    if (!about->blocked) {
        mu_text_buffer_add(&text, "%s", move_text(why, instance));
    } else if (about->active_count > 1) {
        mu_text_buffer_add(&text, "%s: %s", blocked_state(why, instance), about->blocked);
    } else {
        mu_text_buffer_add(&text, "%s: %s; %s %s", blocked_state(why, instance), about->blocked,
                           about->id, move_text(why, instance));
    }
    mu_text_buffer_add(&text, "%s", promotion_add(why, instance));
    others_add(why, instance, &text);
    return text.data;
}

const char *
mu_why_stopped(const struct mu_why *why, uint32_t instance)
{
    const struct mu_plan_instance *about = &why->plan->instances[instance];

    if (about->node != MU_PLAN_NONE && about->active_count > 1 && !about->blocked &&
        !mu_why_everywhere(why, instance)) {
        return "it is active on several nodes, and starts after it has stopped on all of them";
    }
    return about->node != MU_PLAN_NONE && about->blocked ? about->blocked
                                                         : nowhere_text(why, instance);
}

const char *
mu_why_place(const struct mu_why *why, uint32_t instance, bool is_promotion)
{
    const struct mu_plan_instance *about = &why->plan->instances[instance];

    if (is_promotion) {
        return mu_why_promotion(why, instance);
    }
    if (about->node == MU_PLAN_NONE) {
        return mu_why_stopped(why, instance);
    }
    return about->current == MU_PLAN_NONE
               ? choice_text(why, instance)
               : mu_text_make(why->arena, "it %s", move_text(why, instance));
}

bool
mu_why_is_for_move(const struct mu_why *why, uint32_t instance,
                   const struct mu_action *action)
{
    const struct mu_plan_instance *about = &why->plan->instances[instance];

    return action->is_by_place && about->node != MU_PLAN_NONE &&
           about->current != MU_PLAN_NONE && about->active_count <= 1 &&
           about->current != about->node;
}

static bool
is_primitive(const struct mu_why *why, uint32_t instance)
{
    uint32_t config = why->plan->instances[instance].config;

    return config == MU_PLAN_NONE ||
           why->snapshot->config->resources[config].kind ==
               MU_RESOURCE_PRIMITIVE;
}

uint32_t
mu_why_part(const struct mu_why *why, uint32_t instance)
{
    const struct mu_plan_instance *all = why->plan->instances;
    uint32_t found = MU_PLAN_NONE;

    if (is_primitive(why, instance)) {
        return instance;
    }
    for (uint32_t i = 0; i < why->plan->instances_count; i++) {
        uint32_t whole = i;

        while (whole != instance && whole != MU_PLAN_NONE) {
            whole = all[whole].parent;
        }
        if (whole == instance && is_primitive(why, i) &&
            (found == MU_PLAN_NONE || all[i].node == MU_PLAN_NONE)) {
            found = i;
            if (all[i].node == MU_PLAN_NONE) {
                break;
            }
        }
    }
    return found;
}

/* Follows the colocations that keep 'instance' from all nodes to their end.
 * '*is_promotion' becomes true where one asks for the promoted role. */
static uint32_t
root_find(const struct mu_why *why, uint32_t instance, bool *is_promotion)
{
    const struct mu_plan_instance *all = why->plan->instances;

    for (unsigned i = 0; i < CHAIN_LENGTH_MAX; i++) {
        uint32_t part = mu_why_part(why, instance);
        const struct mu_plan_reason *reason = NULL;

        if (part == MU_PLAN_NONE) {
            break;
        }
        /* An instance that runs explains more than one that found no node. */
        const uint32_t placed = mu_why_bundle_find_placed_instance(why, instance, *is_promotion);

        if (placed != MU_PLAN_NONE) {
            return placed;
        }
        for (uint32_t k = 0; k < why->plan->instances_count &&
                             all[part].parent != MU_PLAN_NONE &&
                             part != instance;
             k++) {
            if (all[k].config == all[part].config &&
                all[k].node != MU_PLAN_NONE) {
                return k;
            }
        }
        if (all[part].node == MU_PLAN_NONE && !all[part].is_disabled &&
            all[part].is_managed) {
            reason = everywhere_find(why, part);
        }
        if (!reason || (reason->kind != MU_REASON_COLOCATION &&
                        reason->kind != MU_REASON_UNPAIRED)) {
            return part;
        }
        instance = reason->other;
        *is_promotion = reason->kind == MU_REASON_COLOCATION &&
                        reason->numbers[0] == MU_ROLE_PROMOTED;
    }
    return MU_PLAN_NONE;
}

/* The sentence of such a reason explains another resource, perhaps in a cycle. */
static bool
is_about_other(const struct mu_plan_reason *reason)
{
    return reason->kind == MU_REASON_COLOCATION ||
           reason->kind == MU_REASON_DEPENDENT ||
           reason->kind == MU_REASON_UNPAIRED || reason->kind == MU_REASON_CLONE;
}

/* The strongest reason of its own against 'instance' on 'node', or null. */
static const char *
own_obstacle(const struct mu_why *why, uint32_t instance, uint32_t node,
             bool is_promotion)
{
    const int32_t *scores = why->plan->instances[instance].scores;
    const struct mu_plan_reason *worst = NULL;
    struct mu_why_reasons reasons;

    if (!is_promotion && scores && scores[node] == MU_SCORE_ABSENT) {
        return not_allowed_text(why, instance, node);
    }
    for (int pass = 0; pass < 2; pass++) {
        mu_why_list(why, instance, pass == 0 ? node : MU_PLAN_NONE, &reasons);
        for (uint32_t i = 0; i < reasons.count; i++) {
            const struct mu_plan_reason *one = reasons.items[i];

            if (one->is_promotion == is_promotion && !is_about_other(one) &&
                mu_why_score(one, node) < (worst ? mu_why_score(worst, node) : 0)) {
                worst = one;
            }
        }
    }
    return worst ? mu_why_reason(why, worst, node) : NULL;
}

/* The obstacle on the first usable node, with its name unless all have it. Of a replica, what
 * drives it from its host is told: the other hosts are only full. */
static const char *
nodes_obstacle(const struct mu_why *why, uint32_t instance)
{
    bool is_replica = mu_why_bundle_find_id(why, instance) != NULL;
    const char *first = NULL;
    uint32_t first_node = 0;
    bool is_shared = true;

    for (uint32_t node = 0; node < why->plan->nodes_count; node++) {
        const char *text;

        if (mu_why_node(why, node) || mu_why_bundle_explain_exclusion(why, instance, node)) {
            continue;
        }
        text = own_obstacle(why, instance, node, false);
        is_shared = is_shared && text && (!first || strcmp(first, text) == 0);
        if (text && (!first || (is_replica && node == why->plan->instances[instance].current))) {
            first = text;
            first_node = node;
        }
    }
    if (is_replica && is_shared && first && after_prefix(first, "the node")) {
        return mu_text_make(why->arena, "every available node%s", after_prefix(first, "the node"));
    }
    return !first || is_shared ? first : mu_why_on_node(why, first_node, first);
}

const char *
mu_why_root(const struct mu_why *why, uint32_t instance, bool is_promotion,
            uint32_t subject)
{
    uint32_t root = root_find(why, instance, &is_promotion);
    const struct mu_plan_instance *about;
    const char *text;

    if (root == MU_PLAN_NONE) {
        return NULL;
    }
    about = &why->plan->instances[root];
    if (about->node != MU_PLAN_NONE) {
        text = is_promotion &&
                       why->plan->instances[mu_why_whole(why, root)].promotion < 0
                   ? own_obstacle(why, root, about->node, true)
                   : NULL;
    } else {
        text = mu_why_everywhere(why, root);
        text = text ? text : nodes_obstacle(why, root);
    }
    if (!text || root == subject ||
        (about->is_disabled &&
         mu_why_target_role(why, root, MU_ROLE_STOPPED).is_inherited)) {
        return text;
    }
    return mu_why_named(why, about->id, text);
}

const char *
mu_why_root_remedy(const struct mu_why *why, uint32_t instance)
{
    const struct mu_plan_instance *all = why->plan->instances;
    bool is_promotion = false;
    uint32_t root = root_find(why, instance, &is_promotion);

    if (root != MU_PLAN_NONE && all[root].is_disabled) {
        return mu_text_make(
            why->arena, "muster resource start %s",
            mu_why_target_role(why, root, MU_ROLE_STOPPED).resource);
    }
    return mu_text_make(why->arena, "see \"muster why %s\"",
                        all[root == MU_PLAN_NONE ? instance : root].id);
}
