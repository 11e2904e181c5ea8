/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reasons: one sentence for each, and what lifts it. */

#include <inttypes.h>
#include <string.h>

#include "base/array.h"
#include "base/limits.h"
#include "base/text.h"
#include "explain/why.h"
#include "explain/why_bundle.h"
#include "model/address_link.h"
#include "model/names.h"
#include "model/override.h"
#include "model/rule_date.h"
#include "model/ticket_edit.h"
#include "sched/location.h"
#include "sched/node_state.h"

enum {
    NODES_TOLD_MAX = 3, /* Where another resource is to be. */
};

/* Whose attributes a rule looks at. */
struct about {
    const struct mu_snapshot *snapshot;
    uint32_t node;
};

const char *
mu_why_kind(enum mu_reason_kind kind)
{
    static const char *const words[] = {
        [MU_REASON_NONE] = "none",
        [MU_REASON_LOCATION] = "location",
        [MU_REASON_RULE] = "rule",
        [MU_REASON_HEALTH] = "health",
        [MU_REASON_STICKINESS] = "stickiness",
        [MU_REASON_THRESHOLD] = "threshold",
        [MU_REASON_FAILED] = "failed",
        [MU_REASON_UNUSABLE] = "unusable",
        [MU_REASON_MISCONFIGURED] = "misconfigured",
        [MU_REASON_STOP_FAILED] = "stop-failed",
        [MU_REASON_UNPROVEN] = "unproven",
        [MU_REASON_ON_FAIL_STOP] = "on-fail-stop",
        [MU_REASON_COLOCATION] = "colocation",
        [MU_REASON_DEPENDENT] = "dependent",
        [MU_REASON_UNPAIRED] = "unpaired",
        [MU_REASON_TICKET] = "ticket",
        [MU_REASON_UTILIZATION] = "utilization",
        [MU_REASON_CLONE_MAX] = "clone-max",
        [MU_REASON_CLONE_NODE_MAX] = "clone-node-max",
        [MU_REASON_CLONE] = "clone",
        [MU_REASON_EXCLUSIVE] = "exclusive",
        [MU_REASON_SHUTDOWN_LOCK] = "shutdown-lock",
        [MU_REASON_STOPPED] = "stopped",
        [MU_REASON_QUORUM] = "quorum",
        [MU_REASON_REMOVED] = "removed",
        [MU_REASON_UNMANAGED] = "unmanaged",
        [MU_REASON_MULTIPLE_ACTIVE] = "multiple-active",
        [MU_REASON_MEMBERS_ONLY] = "members-only",
        [MU_REASON_CONTAINER] = "container",
        [MU_REASON_PREREQUISITE] = "prerequisite",
        [MU_REASON_RECONNECT] = "reconnect",
        [MU_REASON_LEAVING] = "leaving",
        [MU_REASON_AVOIDED] = "avoided",
        [MU_REASON_PROMOTION] = "promotion",
        [MU_REASON_REPLICA] = "replica",
        [MU_REASON_FAILBACK] = "failback",
        [MU_REASON_LINK] = "link",
        [MU_REASON_UNAVAILABLE] = "unavailable",
    };

    return words[kind];
}

static const char *
node_name(const struct mu_why *why, uint32_t node)
{
    return node < why->snapshot->status->nodes_count
               ? why->snapshot->status->nodes[node].name
               : "a node";
}

static const char *
wish_word(const struct mu_why *why, int32_t score, uint32_t node)
{
    if (score <= -MU_SCORE_INFINITY) {
        return "forbids it";
    }
    if (score < 0) {
        return mu_text_make(why->arena, "lowers the score (%+d)", (int)score);
    }
    return score >= MU_SCORE_INFINITY
               ? mu_text_make(why->arena, "requires %s", node_name(why, node))
               : mu_text_make(why->arena, "prefers %s (%+d)", node_name(why, node), (int)score);
}

static const char *
rule_lookup(const void *context, const char *name)
{
    const struct about *about = context;
    const struct mu_snapshot *snapshot = about->snapshot;

    return mu_node_state_value(
        snapshot,
        mu_config_find_node(snapshot->config,
                            snapshot->status->nodes[about->node].name),
        about->node, name, NULL);
}

/* The score-attribute of the rule, if the node lacks it; or null. */
static const char *
missing_score_attribute(const struct mu_why *why,
                        const struct mu_plan_reason *reason,
                        const struct about *about)
{
    const char *name = reason->rule->score_attribute;

    if (!name) {
        return NULL;
    }
    name = mu_location_expand(why->arena, name, reason->matches);
    return rule_lookup(about, name) ? NULL : name;
}

static const char *
rule_text(const struct mu_why *why, const struct mu_plan_reason *reason,
          uint32_t node)
{
    struct about about = {.snapshot = why->snapshot, .node = node};
    struct mu_rule_input input = {
        .now_ms = why->snapshot->now_ms,
        .node_lookup = rule_lookup,
        .node_context = &about,
        .matches = reason->matches,
        .matches_count = reason->matches ? 10 : 0,
    };
    bool is_true = mu_rule_is_true(reason->rule->rule, &input, NULL);
    const char *missing = missing_score_attribute(why, reason, &about);
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, why->arena);
    if (is_true && missing) {
        mu_text_buffer_add(&text, "its score-attribute %s is not set", missing);
    } else {
        mu_rule_explain(reason->rule->rule, &input, &text);
    }
    return mu_text_make(why->arena, "location %s %s: %s", reason->source,
                        is_true ? wish_word(why, mu_why_score(reason, node), node)
                                : "does not apply",
                        text.data ? text.data : "");
}

/* An instance of a clone, or a container of a bundle. */
static bool
is_numbered(const struct mu_why *why, uint32_t instance)
{
    uint32_t parent = why->plan->instances[instance].parent;

    return parent != MU_PLAN_NONE &&
           why->plan->instances[parent].config != MU_PLAN_NONE &&
           why->snapshot->config->resources[why->plan->instances[parent].config]
                   .kind != MU_RESOURCE_GROUP;
}

static const char *
instance_name(const struct mu_why *why, uint32_t instance)
{
    return instance < why->plan->instances_count
               ? why->plan->instances[instance].id
               : "another resource";
}

/* Copies of a primitive in a clone share its name. */
static const char *
part_name(const struct mu_why *why, uint32_t instance)
{
    uint32_t config = why->plan->instances[instance].config;

    return config == MU_PLAN_NONE ? instance_name(why, instance)
                                  : why->snapshot->config->resources[config].id;
}

/* Tells whether another reason names an operation that failed there. */
static bool
is_failure_told(const struct mu_why *why, const struct mu_plan_reason *reason)
{
    struct mu_why_reasons reasons;

    mu_why_list(why, reason->instance, reason->node, &reasons);
    return MU_ANY(item, reasons.items, reasons.count, (*item)->op);
}

const struct mu_status_op *
mu_why_failure(const struct mu_why *why, uint32_t instance, uint32_t node)
{
    const struct mu_status_node *status = &why->snapshot->status->nodes[node];
    const char *id = part_name(why, instance);
    const struct mu_status_op *newest = NULL;

    for (uint32_t i = 0; i < status->resources_count; i++) {
        const struct mu_status_resource *one = &status->resources[i];

        if (strcmp(one->id, id) != 0 &&
            strcmp(one->id, instance_name(why, instance)) != 0) {
            continue;
        }
        for (uint32_t k = 0; k < one->ops_count; k++) {
            const struct mu_status_op *op = &one->ops[k];
            bool has_failed =
                op->is_failure || (op->call_id >= 0 && op->expected_rc >= 0 &&
                                   op->rc != op->expected_rc);

            if (has_failed &&
                (!newest || op->last_change_ms > newest->last_change_ms)) {
                newest = op;
            }
        }
    }
    return newest;
}

/* ": its start failed: the disk is full", unless that is told
 * anyway. */
static const char *
cause_text(const struct mu_why *why, const struct mu_plan_reason *reason)
{
    const struct mu_status_op *op =
        reason->node == MU_PLAN_NONE || is_failure_told(why, reason)
            ? NULL
            : mu_why_failure(why, reason->other, reason->node);

    return op ? mu_names_failure(why->arena, op) : "";
}

static const char *
threshold_text(const struct mu_why *why, const struct mu_plan_reason *reason)
{
    const char *count = reason->numbers[0] >= MU_SCORE_INFINITY
                            ? "INFINITY"
                            : mu_text_make(why->arena, "%d", (int)reason->numbers[0]);
    const bool is_own = reason->other == reason->instance || is_numbered(why, reason->other);
    const char *whose =
        is_own ? "its" : mu_text_make(why->arena, "%s's", part_name(why, reason->other));
    const char *cause = cause_text(why, reason);
    const char *expiry = "";
    struct mu_rule_date date;

    if (reason->numbers[0] < reason->numbers[1]) {
        return mu_text_make(why->arena,
                            "%s fail count, with those of the resources in it, has reached "
                            "migration-threshold",
                            whose);
    }
    if (reason->until_ms != 0) {
        mu_rule_date_from(reason->until_ms / 1000, &date);
        expiry = mu_text_make(why->arena, ", expires at %02d:%02d:%02dZ", date.hour, date.minute,
                              date.second);
    }
    if (*cause && reason->numbers[0] >= MU_SCORE_INFINITY && is_own) {
        return mu_text_make(why->arena, "%s (banned there until the failure is cleared%s)", cause,
                            expiry);
    }
    return mu_text_make(why->arena, "%s fail count (%s%s) has reached migration-threshold%s%s",
                        whose, count, expiry, *cause ? ": " : "", cause);
}

/* What an operation that failed means for the place. */
static const char *
unproven_text(const struct mu_why *why, const struct mu_plan_reason *reason)
{
    return mu_text_make(why->arena, "its agent is not known to work, and on %s %s",
                        node_name(why, reason->other_node),
                        reason->op ? mu_names_failure(why->arena, reason->op) : "its stop failed");
}

static const char *
failure_text(const struct mu_why *why, const struct mu_plan_reason *reason)
{
    static const char *const before[MU_REASON_PROMOTION + 1] = {
        [MU_REASON_UNUSABLE] = "its agent cannot run there: ",
        [MU_REASON_MISCONFIGURED] = "its configuration is invalid: ",
    };
    static const char *const after[MU_REASON_PROMOTION + 1] = {
        [MU_REASON_FAILED] = ", so it must move to another node",
        [MU_REASON_ON_FAIL_STOP] = ", and on-fail is stop",
    };
    bool is_block =
        reason->kind == MU_REASON_ON_FAIL_STOP && reason->numbers[1];

    if (reason->kind == MU_REASON_UNPROVEN) {
        return unproven_text(why, reason);
    }
    if (reason->kind == MU_REASON_FAILED && reason->score > 0) { /* See sched/check_move.h. */
        return mu_text_make(why->arena, "its health check has failed on %s",
                            node_name(why, reason->other_node));
    }
    return mu_text_make(
        why->arena, "%s%s%s", before[reason->kind] ? before[reason->kind] : "",
        mu_names_failure(why->arena, reason->op),
        is_block              ? ", and on-fail is block"
        : after[reason->kind] ? after[reason->kind]
                              : "");
}

/* Groups hold together by colocations that have the group's id. */
static bool
is_group_of(const struct mu_why *why, const struct mu_plan_reason *reason)
{
    const struct mu_plan *plan = why->plan;
    uint32_t parent = plan->instances[reason->instance].parent;

    return reason->other != MU_PLAN_NONE && parent != MU_PLAN_NONE &&
           plan->instances[reason->other].parent == parent &&
           strcmp(plan->instances[parent].id, reason->source) == 0;
}

/* Returns what the source of a colocation is. */
static const char *
source_kind(const struct mu_why *why, const struct mu_plan_reason *reason)
{
    if (mu_text_equal_or_null(mu_why_bundle_find_id(why, reason->instance), reason->source)) {
        return "bundle";
    }
    return is_group_of(why, reason) ? "group" : "colocation";
}

/* It is 'whole', or what stands for an instance or group of it. */
static bool
is_first_part(const struct mu_why *why, uint32_t instance, uint32_t whole)
{
    const struct mu_plan_instance *all = why->plan->instances;

    if (all[instance].config != MU_PLAN_NONE &&
        why->snapshot->config->resources[all[instance].config].kind !=
            MU_RESOURCE_PRIMITIVE) {
        return false;
    }
    while (instance != whole && instance != MU_PLAN_NONE &&
           (all[instance].member == 0 || is_numbered(why, instance))) {
        instance = all[instance].parent;
    }
    return instance == whole;
}

/* "db's target-role is Stopped; ": the first step of a sentence about
 * 'instance', which runs nowhere. Empty if it has no single root cause. */
static const char *
root_text(const struct mu_why *why, uint32_t instance, bool is_promotion)
{
    const char *text = mu_why_root(why, instance, is_promotion, MU_PLAN_NONE);

    return text ? mu_text_make(why->arena, "%s; ", text) : "";
}

/* Tells whether 'instance' will be promoted; for a container, whether what is inside will be. */
static bool
will_be_promoted(const struct mu_why *why, uint32_t instance)
{
    const struct mu_plan_instance *all = why->plan->instances;
    const struct mu_config *config = why->snapshot->config;
    uint32_t inside = all[instance].config == MU_PLAN_NONE
                          ? MU_CONFIG_NONE
                          : config->resources[all[instance].config].guest_node;

    for (uint32_t i = 0; inside != MU_CONFIG_NONE && i < why->plan->instances_count; i++) {
        if (all[i].role_after == MU_ROLE_PROMOTED && all[i].node != MU_PLAN_NONE &&
            strcmp(node_name(why, all[i].node), config->nodes[inside].name) == 0) {
            return mu_why_bundle_find_id(why, i) != NULL;
        }
    }
    return all[instance].role_after == MU_ROLE_PROMOTED;
}

/* An instance that has no node stays active if its stop is blocked. */
static const char *
unplaced_text(const struct mu_why *why, uint32_t instance)
{
    uint32_t node = why->plan->instances[instance].outcome;

    return node == MU_PLAN_NONE || mu_why_part(why, instance) != instance
               ? "which cannot run"
               : mu_text_make(why->arena, "which may not run but is still active on %s",
                              node_name(why, node));
}

/* Where the other end of a colocation is to be. If nowhere, '*ret_root' is its
 * root_text(). */
static const char *
where_text(const struct mu_why *why, const struct mu_plan_reason *reason, const char **ret_root)
{
    bool is_promoted = reason->numbers[0] == MU_ROLE_PROMOTED;
    const char *verb =
        is_promoted ? "which is promoted" : "which is placed";
    const struct mu_plan_instance *last = NULL;
    uint32_t first = 0;
    uint32_t end = why->plan->instances_count;
    struct mu_text_buffer nodes;
    uint32_t count = 0;
    bool can_run = false;

    if (mu_why_part(why, reason->other) == reason->other) {
        first = reason->other; /* A primitive: nothing is inside it. */
        end = first + 1;
    }
    mu_text_buffer_init(&nodes, why->arena);
    for (uint32_t i = first; i < end; i++) {
        const struct mu_plan_instance *one = &why->plan->instances[i];

        if (one->node == MU_PLAN_NONE ||
            !is_first_part(why, i, reason->other) ||
            (is_promoted && !will_be_promoted(why, i))) {
            continue;
        }
        last = one;
        can_run |= one->outcome == one->node;
        if (count < NODES_TOLD_MAX) {
            mu_text_buffer_add(&nodes, "%s%s", count > 0 ? ", " : "",
                               node_name(why, one->node));
        }
        count++;
    }
    if (count == 0) {
        *ret_root = root_text(why, reason->other, is_promoted);
        return is_promoted ? "which has no promoted instance" : unplaced_text(why, reason->other);
    }
    if (count == 1 && !last->is_managed && last->current == MU_PLAN_NONE) {
        return "which is unmanaged and stopped";
    }
    if (count == 1 && last->blocked) {
        return mu_text_make(why->arena, "which is placed on %s but cannot %s",
                            nodes.data, is_promoted ? "be promoted" : "start");
    }
    if (count > NODES_TOLD_MAX) {
        mu_text_buffer_add(&nodes, " and %u more", count - NODES_TOLD_MAX);
    }
    if (!can_run) {
        return mu_text_make(why->arena, "which is placed on %s but cannot run there", nodes.data);
    }
    return mu_text_make(why->arena, "%s on %s", verb, nodes.data);
}

/* A colocation by node-attribute compares that attribute instead of nodes. */
static const char *
attribute_text(const struct mu_why *why, const struct mu_plan_reason *reason,
               uint32_t node)
{
    const struct mu_config *config = why->snapshot->config;
    const struct about about = {.snapshot = why->snapshot, .node = node};

    for (uint32_t i = 0; i < config->colocations_count && node != MU_PLAN_NONE;
         i++) {
        const char *name = config->colocations[i].node_attribute;
        const char *value;

        if (!name || strcmp(name, "#uname") == 0 ||
            strcmp(config->colocations[i].id, reason->source) != 0) {
            continue;
        }
        value = rule_lookup(&about, name);
        return mu_text_make(why->arena, " (its node-attribute %s is %s on %s)",
                            name, value ? value : "not set",
                            node_name(why, node));
    }
    return "";
}

static const char *
colocation_text(const struct mu_why *why, const struct mu_plan_reason *reason,
                uint32_t node)
{
    int32_t score = mu_why_score(reason, node);
    const char *of = source_kind(why, reason);
    const char *other = instance_name(why, reason->other);
    const char *root = "";
    const char *where = mu_text_make(why->arena, "%s%s", where_text(why, reason, &root),
                                     attribute_text(why, reason, node));

    if (reason->is_apart) {
        return mu_text_make(why->arena, "%s %s keeps it away from %s, %s", of,
                            reason->source, other, where);
    }
    if (mu_state_is_infinite(score) || reason->numbers[1]) {
        return mu_text_make(why->arena, "%s%s %s keeps %s with %s, %s", root, of, reason->source,
                            *root ? instance_name(why, reason->instance) : "it", other, where);
    }
    return mu_text_make(why->arena, "%s %s prefers to keep it with %s, %s (%+d)", of,
                        reason->source, other, where, (int)score);
}

/* The wishes of what is to be elsewhere count the other way round: what it
 * cannot have is left for this one. */
static const char *
apart_text(const struct mu_why *why, const struct mu_plan_reason *reason,
           int32_t score)
{
    const char *wish = score < 0                      ? "prefers this node"
                       : score >= -reason->numbers[0] ? "cannot run on this node"
                                                      : "avoids this node";

    return mu_text_make(why->arena,
                        "colocation %s keeps %s away from it, and "
                        "%s %s%s",
                        reason->source, instance_name(why, reason->other),
                        instance_name(why, reason->other), wish,
                        mu_state_is_infinite(score)
                            ? ""
                            : mu_text_make(why->arena, " (%+d)", (int)score));
}

static const char *
dependent_text(const struct mu_why *why, const struct mu_plan_reason *reason,
               int32_t score)
{
    const char *of = source_kind(why, reason);
    const char *wish = "avoids this node";

    if (reason->is_apart) {
        return apart_text(why, reason, score);
    }
    if (score <= -MU_SCORE_INFINITY) {
        wish = "cannot run on this node";
    } else if (score >= MU_SCORE_INFINITY) {
        wish = "must run on this node";
    } else if (score >= 0) {
        wish = "prefers this node";
    }
    const char *other = instance_name(why, reason->other);

    return mu_text_make(why->arena, "%s %s ties it to %s, which %s%s", of, reason->source, other,
                        wish,
                        mu_state_is_infinite(score)
                            ? ""
                            : mu_text_make(why->arena, " (%+d)", (int)score));
}

static const char *
location_text(const struct mu_why *why, const char *id, int32_t score, uint32_t node)
{
    return strcmp(id, MU_OVERRIDE_STOP_FIRST) == 0
               ? "the former primary must be stopped during a promotion (" MU_OVERRIDE_STOP_FIRST ")"
               : mu_text_make(why->arena, "location %s %s", id, wish_word(why, score, node));
}

/* A clone has its instances. */
static const char *
enough_text(const struct mu_why *why, const struct mu_plan_reason *reason)
{
    const char *plural = reason->numbers[0] == 1 ? "" : "s";

    if (reason->kind == MU_REASON_CLONE_NODE_MAX && mu_why_bundle_find_id(why, reason->instance)) {
        return mu_text_make(why->arena,
                            "the node is at the limit of %d replica%s (replicas-per-host)",
                            (int)reason->numbers[0], plural);
    }
    return reason->kind == MU_REASON_CLONE_MAX
               ? mu_text_make(why->arena,
                              "the clone is at its limit of %d instance%s (clone-max)",
                              (int)reason->numbers[0], plural)
               : mu_text_make(why->arena,
                              "the node is at the limit of %d instance%s per node (clone-node-max)",
                              (int)reason->numbers[0], plural);
}

/* "clone web-clone avoids this node: location ban forbids it". */
static const char *
clone_text(const struct mu_why *why, const struct mu_plan_reason *reason,
           uint32_t node)
{
    const struct mu_plan_reason *worst = NULL;
    struct mu_why_reasons reasons;

    if (reason->numbers[0]) {
        return mu_text_make(why->arena,
                            "no constraint allows %s on this node (symmetric-cluster is false)",
                            instance_name(why, reason->other));
    }
    for (int pass = 0; pass < 2; pass++) {
        mu_why_list(why, reason->other, pass == 0 ? node : MU_PLAN_NONE,
                    &reasons);
        for (uint32_t i = 0; i < reasons.count; i++) {
            int32_t score = mu_why_score(reasons.items[i], node);

            if (!reasons.items[i]->is_promotion && score < 0 &&
                (!worst || score < mu_why_score(worst, node))) {
                worst = reasons.items[i];
            }
        }
    }
    if (mu_why_score(reason, node) >= 0) {
        return mu_text_make(why->arena, "%s%s prefers this node (%+d)",
                            is_numbered(why, reason->other) ? "" : "clone ",
                            instance_name(why, reason->other),
                            (int)mu_why_score(reason, node));
    }
    return mu_text_make(why->arena, "%s %s avoids this node%s%s",
                        mu_why_bundle_find_id(why, reason->other) ? "bundle" : "clone",
                        instance_name(why, reason->other), worst ? ": " : "",
                        worst ? mu_why_reason(why, worst, node) : "");
}

static const char *
promotion_text(const struct mu_why *why, const struct mu_plan_reason *reason,
               int32_t score)
{
    if (reason->numbers[0]) { /* See mu_retry_bars_promotion(). */
        return "it was retried after failures and might have outdated data, which a cleanup accepts";
    }
    if (!reason->detail) {
        return mu_text_make(why->arena,
                            "its agent has not set a promotion score (attribute master-%s)",
                            part_name(why, mu_why_part(why, reason->instance)));
    }
    return mu_text_make(why->arena, "its promotion score (%s) is %d",
                        reason->detail, (int)score);
}

/* Whether the node has no such capacity at all, rather than too little. */
static bool
lacks_utilization(const struct mu_why *why, const char *name, uint32_t node)
{
    const struct mu_rule_input input = {.now_ms = why->snapshot->now_ms};
    const struct mu_config_node *config =
        mu_config_find_node(why->snapshot->config, node_name(why, node));

    return !config ||
           !mu_config_lookup(&config->utilization, name, &input, NULL);
}

static const char *
utilization_text(const struct mu_why *why, const struct mu_plan_reason *reason)
{
    if (reason->numbers[1] == 0 &&
        lacks_utilization(why, reason->detail, reason->node)) {
        return mu_text_make(why->arena,
                            "it needs %s=%d but the node's utilization attribute %s is not set",
                            reason->detail, (int)reason->numbers[0],
                            reason->detail);
    }
    return mu_text_make(why->arena, "it needs %s=%d but the free capacity is %d",
                        reason->detail, (int)reason->numbers[0],
                        (int)reason->numbers[1]);
}

/* Returns the block that decides the target-role of 'resource' among its own
 * and its template's, if that is 'role'. */
static const struct mu_config_block *
role_block(const struct mu_why *why, const struct mu_config_resource *resource,
           enum mu_role role)
{
    const struct mu_rule_input input = {.now_ms = why->snapshot->now_ms,
                                        .agent_class = resource->class_name,
                                        .agent_provider = resource->provider,
                                        .agent_type = resource->type};

    for (uint32_t i = 0; i < resource->meta.count; i++) {
        const struct mu_config_blocks one = {&resource->meta.blocks[i], 1};
        const char *value = mu_config_lookup(&one, "target-role", &input, NULL);
        enum mu_role found;

        if (value) {
            return mu_names_parse_role(value, &found) && found == role
                       ? one.blocks
                       : NULL;
        }
    }
    return NULL;
}

/* The outermost one counts: starting a member of a disabled group is not the
 * remedy. */
struct mu_why_role
mu_why_target_role(const struct mu_why *why, uint32_t instance,
                   enum mu_role role)
{
    const struct mu_config *config = why->snapshot->config;
    const struct mu_config_resource defaults = {.meta = config->resource_defaults};
    uint32_t own = why->plan->instances[instance].config;
    const char *name = mu_names_role(role);
    struct mu_why_role found = {
        .text = mu_text_make(why->arena, "its target-role is %s", name),
        .resource = part_name(why, instance)};

    if (own == MU_PLAN_NONE) {
        return found;
    }
    if (role_block(why, &defaults, role)) {
        found = (struct mu_why_role){
            mu_text_make(why->arena, "the target-role in rsc_defaults is %s", name),
            config->resources[mu_config_outermost(config, own)].id, true};
    }
    for (uint32_t at = own; at != MU_CONFIG_NONE;
         at = config->resources[at].parent) {
        const struct mu_config_resource *resource = &config->resources[at];
        const struct mu_config_block *block = role_block(why, resource, role);
        const char *owner;

        if (!block) {
            continue;
        }
        owner = at != own ? mu_text_make(why->arena, "the target-role of %s",
                                         resource->id)
                : block->is_of_template
                    ? mu_text_make(why->arena, "the target-role of its template %s",
                                   resource->template_id)
                    : "its target-role";
        found = (struct mu_why_role){
            mu_text_make(why->arena, "%s is %s", owner, name), resource->id,
            at != own};
    }
    return found;
}

static struct mu_why_role
stopped_role(const struct mu_why *why, const struct mu_plan_reason *reason)
{
    enum mu_role role = (enum mu_role)reason->numbers[0];

    return mu_why_target_role(why, reason->instance,
                              role == MU_ROLE_UNKNOWN ? MU_ROLE_STOPPED : role);
}

/* What holds for the resource wherever it is. */
static const char *
state_text(const struct mu_why *why, const struct mu_plan_reason *reason)
{
    static const char *const fixed[MU_REASON_UNAVAILABLE + 1] = {
        [MU_REASON_EXCLUSIVE] =
            "resource-discovery=exclusive restricts it to other nodes",
        [MU_REASON_QUORUM] = "this partition does not have quorum",
        [MU_REASON_REMOVED] = "it is no longer in the configuration",
        [MU_REASON_MULTIPLE_ACTIVE] =
            "it was active on more than one node and multiple-active is "
            "stop_only",
        [MU_REASON_MEMBERS_ONLY] =
            "this type of resource cannot run on a remote node",
        [MU_REASON_FAILBACK] = "it ran there before the cluster update",
        [MU_REASON_PREREQUISITE] = "the connection to that node depends on it",
        [MU_REASON_RECONNECT] = "the remote node is unreachable; waiting to retry the connection",
        [MU_REASON_LEAVING] = "its remote node is shutting down",
        [MU_REASON_AVOIDED] = "its last connection to the remote node failed or was lost",
    };

    if (reason->kind == MU_REASON_UNMANAGED) {
        /* Why it is blocked is told by reasons of its own. */
        return why->plan->instances[reason->instance].is_blocked
                   ? "it is blocked"
                   : mu_why_kept(why, reason->instance);
    }
    if (reason->kind == MU_REASON_UNAVAILABLE) {
        return reason->numbers[0] ? "the node is unclean and must be fenced"
                                  : "the node was not yet connected when this resource was placed";
    }
    if (reason->kind == MU_REASON_SHUTDOWN_LOCK) {
        return mu_text_make(why->arena,
                            "it is locked to %s, which was shut down (shutdown-lock)",
                            node_name(why, reason->other_node));
    }
    if (reason->kind == MU_REASON_CONTAINER) {
        return mu_text_make(why->arena, "its meta attribute container restricts it to %s",
                            node_name(why, reason->other_node));
    }
    if (reason->kind == MU_REASON_STOPPED) {
        return stopped_role(why, reason).text;
    }
    return fixed[reason->kind];
}

static const char *
replica_text(const struct mu_why *why, const struct mu_plan_reason *reason, uint32_t node,
             int32_t score)
{
    return score > 0 ? mu_text_make(why->arena, "this node is its replica of bundle %s",
                                    instance_name(why, reason->other))
                     : mu_why_bundle_explain_exclusion(why, reason->instance, node);
}

static const char *
health_text(const struct mu_why *why, const struct mu_plan_reason *reason, uint32_t node)
{
    return mu_text_make(why->arena, "the node's health%s%s%s %s", reason->detail ? " (" : "",
                        reason->detail ? reason->detail : "", reason->detail ? ")" : "",
                        wish_word(why, mu_why_score(reason, node), node));
}

const char *
mu_why_reason(const struct mu_why *why, const struct mu_plan_reason *reason, uint32_t node)
{
    struct mu_arena *arena = why->arena;
    int32_t score = mu_why_score(reason, node);

    switch (reason->kind) {
    case MU_REASON_NONE:
        break;
    case MU_REASON_LOCATION:
        return location_text(why, reason->source, score, node);
    case MU_REASON_RULE:
        return rule_text(why, reason, node);
    case MU_REASON_HEALTH:
        return health_text(why, reason, node);
    case MU_REASON_STICKINESS:
        return mu_text_make(arena, "it is already there (stickiness %d)", (int)reason->score);
    case MU_REASON_LINK:
        return mu_text_make(arena, "%s%s", reason->detail,
                            reason->score < 0 ? "" : ", but no node with a better link can run it");
    case MU_REASON_THRESHOLD:
        return threshold_text(why, reason);
    case MU_REASON_FAILED:
    case MU_REASON_UNUSABLE:
    case MU_REASON_MISCONFIGURED:
    case MU_REASON_STOP_FAILED:
    case MU_REASON_ON_FAIL_STOP:
    case MU_REASON_UNPROVEN:
        return failure_text(why, reason);
    case MU_REASON_COLOCATION:
        return colocation_text(why, reason, node);
    case MU_REASON_DEPENDENT:
        return dependent_text(why, reason, score);
    case MU_REASON_UNPAIRED:
        return mu_text_make(arena, "%sorder %s requires an instance of %s on the same node",
                            root_text(why, reason->other, false), reason->source,
                            instance_name(why, reason->other));
    case MU_REASON_TICKET:
        return mu_text_make(arena, "ticket %s is %s (constraint %s)", reason->detail,
                            reason->numbers[0] ? "in standby" : "not granted", reason->source);
    case MU_REASON_UTILIZATION:
        return utilization_text(why, reason);
    case MU_REASON_CLONE_MAX:
    case MU_REASON_CLONE_NODE_MAX:
        return enough_text(why, reason);
    case MU_REASON_CLONE:
        return clone_text(why, reason, node);
    case MU_REASON_PROMOTION:
        return promotion_text(why, reason, score);
    case MU_REASON_REPLICA:
        return replica_text(why, reason, node, score);
    case MU_REASON_FAILBACK:
    case MU_REASON_EXCLUSIVE:
    case MU_REASON_SHUTDOWN_LOCK:
    case MU_REASON_STOPPED:
    case MU_REASON_QUORUM:
    case MU_REASON_REMOVED:
    case MU_REASON_UNMANAGED:
    case MU_REASON_MULTIPLE_ACTIVE:
    case MU_REASON_MEMBERS_ONLY:
    case MU_REASON_CONTAINER:
    case MU_REASON_PREREQUISITE:
    case MU_REASON_RECONNECT:
    case MU_REASON_LEAVING:
    case MU_REASON_AVOIDED:
    case MU_REASON_UNAVAILABLE:
        return state_text(why, reason);
    }
    return "";
}

struct mu_why_remedies
mu_why_single(const char *remedy)
{
    return (struct mu_why_remedies){.items = {remedy}, .count = remedy != NULL};
}

struct mu_why_remedies
mu_why_cleanup(const struct mu_why *why, const char *resource, const char *node)
{
    const char *command = mu_text_make(why->arena, "muster resource cleanup %s%s%s", resource,
                                       *node ? " " : "", node);

    return (struct mu_why_remedies){.items = {command}, .count = 1, .is_cleanup = true};
}

const char *
mu_why_join(const struct mu_why *why, struct mu_why_remedies remedies)
{
    const char *text = remedies.items[0];

    for (uint32_t i = 1; i < remedies.count; i++) {
        text = mu_text_make(why->arena, "%s; or: %s", text, remedies.items[i]);
    }
    return text;
}

static const char *
location_lift(const struct mu_why *why, const char *id, const char *resource)
{
    if (strcmp(id, MU_OVERRIDE_STOP_FIRST) == 0) {
        return NULL;
    }
    return strncmp(id, "cli-", 4) == 0 ? mu_text_make(why->arena, "muster resource clear %s", resource)
                                       : mu_text_make(why->arena, "muster configure delete %s", id);
}

/* Only booth knows whether another site has a ticket that it manages. */
static const char *
ticket_lift(const struct mu_why *why, const char *id, bool is_granted)
{
    const struct mu_status_ticket *ticket = mu_ticket_find(why->snapshot->status, id);

    if (!is_granted && ticket && mu_ticket_get_attribute(ticket, "owner")) {
        return mu_text_make(why->arena, "booth grant %s", id);
    }
    return mu_text_make(why->arena, "muster site ticket %s %s", is_granted ? "activate" : "grant",
                        id);
}

static const char *
utilization_lift(const struct mu_why *why, const struct mu_plan_reason *reason, const char *node)
{
    return lacks_utilization(why, reason->detail, reason->node)
               ? mu_text_make(why->arena, "muster node utilization %s set %s CAPACITY", node,
                              reason->detail)
               : mu_text_make(why->arena, "free up capacity for %s=%d on %s", reason->detail,
                              (int)reason->numbers[0], node);
}

struct mu_why_remedies
mu_why_lift(const struct mu_why *why, const struct mu_plan_reason *reason,
            uint32_t instance, uint32_t node)
{
    const char *id = why->plan->instances[instance].id;
    const char *where = node == MU_PLAN_NONE ? "" : node_name(why, node);
    const char *bundle = mu_why_bundle_find_id(why, instance);

    switch (reason->kind) {
    case MU_REASON_LOCATION:
        return mu_why_single(location_lift(why, reason->source, bundle ? bundle : id));
    case MU_REASON_THRESHOLD:
        return mu_why_cleanup(why, part_name(why, reason->other), where);
    case MU_REASON_FAILED:
    case MU_REASON_UNUSABLE:
    case MU_REASON_MISCONFIGURED:
    case MU_REASON_STOP_FAILED:
    case MU_REASON_ON_FAIL_STOP:
        return mu_why_cleanup(why, id, where);
    case MU_REASON_MULTIPLE_ACTIVE:
        return mu_why_cleanup(why, id, "");
    case MU_REASON_UNPROVEN:
        return mu_why_cleanup(why, mu_arena_strndup(why->arena, id, strcspn(id, ":")),
                              reason->op ? "" : node_name(why, reason->other_node));
    case MU_REASON_LINK:
        return mu_why_single(mu_address_link_advise(why->arena, (unsigned)reason->numbers[0], where));
    case MU_REASON_TICKET:
        return mu_why_single(ticket_lift(why, reason->detail, reason->numbers[0] != 0));
    case MU_REASON_SHUTDOWN_LOCK:
        return mu_why_single(
            mu_text_make(why->arena, "start node %s", node_name(why, reason->other_node)));
    case MU_REASON_STOPPED:
        return mu_why_single(
            mu_text_make(why->arena, "muster resource start %s",
                         stopped_role(why, reason).resource));
    case MU_REASON_UTILIZATION:
        return mu_why_single(utilization_lift(why, reason, where));
    case MU_REASON_COLOCATION:
        return mu_why_single(
            node == MU_PLAN_NONE && (reason->score < 0 || reason->numbers[1])
                ? mu_why_root_remedy(why, reason->other)
                : NULL);
    case MU_REASON_NONE:
    case MU_REASON_RULE:
    case MU_REASON_HEALTH:
    case MU_REASON_STICKINESS:
    case MU_REASON_FAILBACK:
    case MU_REASON_QUORUM:
    case MU_REASON_REMOVED:
    case MU_REASON_DEPENDENT:
    case MU_REASON_UNPAIRED:
    case MU_REASON_CLONE_MAX:
    case MU_REASON_CLONE_NODE_MAX:
    case MU_REASON_CLONE:
    case MU_REASON_REPLICA:
    case MU_REASON_EXCLUSIVE:
    case MU_REASON_MEMBERS_ONLY:
    case MU_REASON_CONTAINER:
    case MU_REASON_PREREQUISITE:
    case MU_REASON_RECONNECT:
    case MU_REASON_LEAVING:
    case MU_REASON_AVOIDED:
    case MU_REASON_PROMOTION:
    case MU_REASON_UNAVAILABLE:
        break;
    case MU_REASON_UNMANAGED:
        return mu_why_release(why, reason->instance);
    }
    return mu_why_single(NULL);
}
