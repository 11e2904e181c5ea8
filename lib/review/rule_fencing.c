/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The rules about fencing: the nodes and jobs that a change costs, and its effect on leases.
 *
 * Invariant: a fencing that was requested, or that is due anyway, causes no finding by itself. */

#include "base/array.h"
#include "base/text.h"
#include "job/job.h"
#include "model/discovery.h"
#include "model/params.h"
#include "model/prerequisite.h"
#include "replica/evidence.h"
#include "replica/feature.h"
#include "review/rule.h"
#include "whatif/lease_change.h"

static bool
is_fencing(const struct mu_action *action)
{
    return action->kind != MU_ACTION_PSEUDO &&
           (action->task == MU_TASK_FENCE_REBOOT || action->task == MU_TASK_FENCE_OFF);
}

static bool
is_due_anyway(struct mu_review *review, const char *node)
{
    const uint32_t index = mu_status_find_node(review->outcome->before->status, node);
    const struct mu_plan *plan = mu_rule_get_former_plan(review);

    return MU_ANY(one, plan->actions, plan->actions_count, is_fencing(one) && one->node == index);
}

static bool
has_new_agent(const struct mu_config *former, const struct mu_config_resource *primitive)
{
    const struct mu_agent_spec agent = {.class_name = primitive->class_name,
                                        .provider = primitive->provider ? primitive->provider : "",
                                        .type = primitive->type};
    const uint32_t index = former ? mu_config_find_resource(former, primitive->id) : MU_CONFIG_NONE;

    return index == MU_CONFIG_NONE || former->resources[index].kind != MU_RESOURCE_PRIMITIVE ||
           mu_evidence_is_other_agent(former, primitive->id, &agent);
}

static bool
is_failed_stop_fenced(struct mu_review *review, uint32_t resource)
{
    const struct mu_params_context context = {
        .config = review->config, .resource = resource, .now_ms = review->outcome->after->now_ms};
    struct mu_params params;

    mu_params_resolve_values(review->arena, &context, "stop", 0, &params);
    return params.on_fail != MU_ON_FAIL_BLOCK && params.on_fail != MU_ON_FAIL_IGNORE;
}

/* An older member cannot block a new resource as replica/unproven.h does. One finding is enough,
 * also for a file with many resources. */
static void
new_agents_check(struct mu_review *review)
{
    const struct mu_config *config = review->config;
    const struct mu_state *state = review->outcome->state;

    if (!config || !config->options.fencing_enabled || !state ||
        mu_state_level(state) >= MU_FEATURE_UNPROVEN) {
        return;
    }
    for (uint32_t i = 0; i < config->resources_count; i++) {
        const struct mu_config_resource *one = &config->resources[i];

        if (one->kind == MU_RESOURCE_PRIMITIVE && one->agent_class != MU_AGENT_FENCE &&
            one->remote_node == MU_CONFIG_NONE && has_new_agent(review->former, one) &&
            is_failed_stop_fenced(review, i)) {
            const char *message = mu_text_make(
                review->arena,
                "nodes can be fenced if the new agent of resource \"%s\" does not work, because a member runs release 0.4 or earlier",
                one->id);

            mu_rule_report(review, one->id, message)->remedies.advice =
                "finish the upgrade first, or give each new resource \"op stop on-fail=block\" until it has run";
            return;
        }
    }
}

/* The members of a group are indexed in their order. */
static bool
follows_connection(const struct mu_config *config, uint32_t resource)
{
    const uint32_t group = config->resources[resource].parent;

    return group != MU_CONFIG_NONE &&
           MU_ANY(node, config->nodes, config->nodes_count,
                  node->connection < resource &&
                      config->resources[node->connection].parent == group);
}

/* Returns a remote node whose probe the prerequisite 'resource' waits for, or null. */
static const char *
unbanned_node_find(const struct mu_config *config, const bool *is_prerequisite, uint32_t resource)
{
    const struct mu_config_resource *one =
        resource != MU_CONFIG_NONE && is_prerequisite && is_prerequisite[resource]
            ? &config->resources[resource]
            : NULL;
    const struct mu_config_node *node =
        one && one->kind == MU_RESOURCE_PRIMITIVE && !one->is_implied &&
                one->agent_class != MU_AGENT_FENCE && one->remote_node == MU_CONFIG_NONE &&
                one->guest_node == MU_CONFIG_NONE && !follows_connection(config, resource)
            ? MU_FIND(other, config->nodes, config->nodes_count,
                      other->remote_kind == MU_REMOTE_KIND_REMOTE &&
                          !mu_discovery_is_banned(config, resource, other->name))
            : NULL;

    return node ? node->name : NULL;
}

/* Reports the first prerequisite of a connection that this change leaves without a ban. */
static void
prerequisites_check(struct mu_review *review)
{
    const struct mu_config *before =
        review->outcome->before ? review->outcome->before->config : NULL;
    const struct mu_config *after = review->outcome->after->config;
    const bool *is_needed = after->options.fencing_enabled && after->options.startup_fencing
                                ? mu_prerequisite_mark_all(review->arena, after)
                                : NULL;
    const bool *was_needed =
        is_needed && before ? mu_prerequisite_mark_all(review->arena, before) : NULL;

    for (uint32_t i = 0; is_needed && i < after->resources_count; i++) {
        const char *id = after->resources[i].id;
        const char *node = unbanned_node_find(after, is_needed, i);

        if (node && !(was_needed && unbanned_node_find(before, was_needed,
                                                       mu_config_find_resource(before, id)))) {
            const char *message = mu_text_make(
                review->arena,
                "a remote connection is ordered after \"%s\", which is not banned from remote node \"%s\"; if that node is reachable only through the resource, every restart of the cluster fences the node",
                id, node);

            mu_rule_report(review, id, message)->remedies.advice =
                "ban the resource from all remote nodes; see \"Connections with a prerequisite\" in muster-remote(7)";
            return;
        }
    }
}

/* Reports the first unclean remote node whose connection this change removes. Its fencing is due
 * anyway, but a connection would also have ended that state. */
static void
removed_connections_check(struct mu_review *review)
{
    const struct mu_snapshot *before = review->config ? review->outcome->before : NULL;

    for (uint32_t i = 0; before && i < before->status->nodes_count; i++) {
        const struct mu_status_node *node = &before->status->nodes[i];
        const struct mu_config_node *entry = node->remote_state == MU_REMOTE_STATE_UNCLEAN
                                                 ? mu_config_find_node(before->config, node->name)
                                                 : NULL;

        if (entry && entry->remote_kind == MU_REMOTE_KIND_REMOTE &&
            entry->connection != MU_CONFIG_NONE &&
            mu_config_find_primitive(review->config, node->name) == MU_CONFIG_NONE) {
            const char *message = mu_text_make(
                review->arena,
                "remote node \"%s\" is unclean and might still be running resources; without its connection resource, the cluster cannot reconnect to the node, and still has to fence it",
                node->name);

            mu_rule_report(review, node->name, message)->remedies.advice = mu_text_make(
                review->arena,
                "if you have verified that the node is powered off, run \"muster node clearstate %s\"",
                node->name);
            return;
        }
    }
}

void
mu_rule_check_fencing(struct mu_review *review)
{
    const struct mu_plan *plan = mu_outcome_get_plan(review->outcome);
    const mu_disruptions *fencings = &review->outcome->fencings;

    if (review->request.type == MU_REQUEST_FENCE) {
        return;
    }
    new_agents_check(review);
    prerequisites_check(review);
    removed_connections_check(review);
    for (size_t i = 0; i < fencings->count; i++) {
        if (fencings->items[i].warning) {
            (void)mu_rule_report(review, fencings->items[i].node, fencings->items[i].warning);
        }
    }
    for (uint32_t i = 0; i < plan->actions_count; i++) {
        const struct mu_action *action = &plan->actions[i];
        const char *node =
            is_fencing(action) ? review->outcome->after->status->nodes[action->node].name : NULL;

        if (node && !is_due_anyway(review, node)) {
            (void)mu_rule_report(
                review, node,
                mu_text_make(review->arena, "this change causes the fencing of node \"%s\"", node));
        }
    }
}

void
mu_rule_check_job_loss(struct mu_review *review)
{
    const struct mu_jobs *jobs = review->request.type == MU_REQUEST_FENCE ? review->jobs : NULL;
    unsigned count = 0;

    for (uint32_t i = 0; jobs && i < jobs->runs_count; i++) {
        const struct mu_job *job = mu_job_table_find(jobs, jobs->runs[i].job);

        count += jobs->runs[i].node_id == review->node_id && job && job->is_once;
    }
    if (count > 0) {
        const char *message = mu_text_make(
            review->arena,
            "the fencing of node \"%s\" kills %u job task%s that will not be restarted (submitted with --once)",
            review->request.node, count, count == 1 ? "" : "s");

        mu_rule_report(review, review->request.node, message)->remedies.advice =
            "see \"muster job list --all\"";
    }
}

void
mu_rule_check_lease_change(struct mu_review *review)
{
    struct mu_arena *arena = review->arena;
    const char *consequence =
        mu_lease_change_describe(mu_leases_make(arena, review->outcome->before, NULL),
                                 mu_leases_make(arena, review->outcome->after, NULL), arena);

    if (consequence) {
        mu_rule_report(review, NULL, "this change affects self-fencing")->detail = consequence;
    }
}

void
mu_rule_check_lease_stop(struct mu_review *review)
{
    const struct mu_snapshot *before = review->outcome->before;
    const struct mu_leases *leases = mu_leases_make(review->arena, before, review->votes);
    const uint32_t node = mu_status_find_node(before->status, review->request.node);
    const char *consequence =
        leases && before->status->nodes[node].remote_state == MU_REMOTE_STATE_UNSET
            ? mu_lease_change_describe_stop(leases, node, review->arena)
            : NULL;

    if (consequence) {
        (void)mu_rule_report(review, review->request.node, consequence);
    }
}
