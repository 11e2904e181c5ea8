/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The rules about what a change removes: running resources, their probes, and data records.
 *
 * Invariant: a change that removes no resource and concerns no promotable clone costs neither a
 * plan nor a second parse. */

#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "crm/data_record.h"
#include "crm/preserve.h"
#include "model/discovery.h"
#include "model/names.h"
#include "model/params.h"
#include "review/rule.h"
#include "sched/sched.h"

enum { NAMES_COUNT_MAX = 5, RECORDS_COUNT_MAX = 12 };

static bool
is_service(const struct mu_config_resource *resource)
{
    return resource->kind == MU_RESOURCE_PRIMITIVE && !resource->is_implied &&
           resource->agent_class != MU_AGENT_FENCE;
}

static bool
is_named(const struct mu_review *review, const char *id)
{
    return review->options.objects && mu_names_is_among(id, review->options.objects);
}

static bool
is_removed(const struct mu_review *review, const struct mu_config_resource *resource)
{
    return resource->kind == MU_RESOURCE_PRIMITIVE &&
           mu_config_find_primitive(review->config, resource->id) == MU_CONFIG_NONE;
}

static bool
is_running(const struct mu_plan *plan, uint32_t primitive)
{
    return MU_ANY(place, plan->before, plan->before_count,
                  place->primitive == primitive && place->node != MU_PLAN_NONE);
}

struct removed {
    const char *first; /* Null: there is none. */
    const char *names;
};

/* Lists the running primitives that the change removes: those that the user has named, or else the
 * other services. */
static struct removed
running_list(const struct mu_review *review, bool wants_named)
{
    /* Without planning, nothing can be stopped first, and a removal can be the only way out. */
    const struct mu_snapshot *before = review->is_suspended ? NULL : review->outcome->before;
    const struct mu_plan *plan = NULL;
    struct mu_text_buffer names;
    const char *first = NULL;
    unsigned count = 0;

    mu_text_buffer_init(&names, review->arena);
    for (uint32_t i = 0; before && i < before->config->resources_count; i++) {
        const struct mu_config_resource *one = &before->config->resources[i];

        if (!is_removed(review, one) || is_named(review, one->id) != wants_named ||
            !(wants_named || is_service(one))) {
            continue;
        }
        plan = plan ? plan : mu_sched_plan(review->arena, before, MU_SCHED_STATE);
        if (is_running(plan, i) && ++count <= NAMES_COUNT_MAX) {
            mu_text_buffer_add(&names, "%s%s", first ? ", " : "", one->id);
            first = first ? first : one->id;
        }
    }
    if (count > NAMES_COUNT_MAX) {
        mu_text_buffer_add(&names, " and %u more", count - NAMES_COUNT_MAX);
    }
    return (struct removed){first, names.data};
}

void
mu_rule_check_named_running(struct mu_review *review)
{
    const struct removed running = running_list(review, true);

    if (running.first) {
        const bool is_one = strcmp(running.first, running.names) == 0;
        const char *message =
            is_one ? mu_text_make(review->arena, "resource \"%s\" is running", running.first)
                   : mu_text_make(review->arena, "resources %s are running", running.names);

        mu_rule_report(review, running.first, message)->remedies.advice = mu_text_make(
            review->arena,
            "run \"muster resource stop %s\" first%s, or use --force to stop %s automatically",
            running.first, is_one ? "" : " and stop the others too", is_one ? "it" : "them");
    }
}

static bool
keeps_a_service(const struct mu_review *review)
{
    return MU_ANY(one, review->config->resources, review->config->resources_count, is_service(one));
}

/* An empty file would end a suspension, and then stop every service. */
static bool
might_remove_running(const struct mu_review *review)
{
    const struct mu_config *former = review->former;

    return review->is_suspended && !review->options.objects && former &&
           MU_ANY(one, former->resources, former->resources_count, is_service(one));
}

void
mu_rule_check_removes_all(struct mu_review *review)
{
    const char *names;

    if (keeps_a_service(review)) {
        return;
    }
    names = running_list(review, false).names;
    if (names || might_remove_running(review)) {
        const char *message =
            names ? mu_text_make(review->arena,
                                 "this change removes all resources, including running ones (%s)",
                                 names)
                  : "this change removes all resources, and some might be running";

        mu_rule_report(review, NULL, message)->remedies.advice =
            review->blank.is_forcible ? "check that the input is complete, or use --force" : NULL;
    }
}

void
mu_rule_check_removes_running(struct mu_review *review)
{
    const struct removed running =
        keeps_a_service(review) ? running_list(review, false) : (struct removed){0};

    if (running.first) {
        (void)mu_rule_report(
            review, running.first,
            mu_text_make(
                review->arena,
                "the cluster will stop running resources that are no longer configured: %s",
                running.names));
    }
}

/* Calls 'check' with both configurations, if the former can have data records. */
static void
documents_compare(struct mu_review *review,
                  void (*check)(struct mu_review *, const struct mu_doc *, struct mu_doc *))
{
    struct mu_doc *before = NULL;
    struct mu_doc *after = NULL;
    bool has_promotable = false;

    for (uint32_t i = 0; review->former && i < review->former->resources_count; i++) {
        has_promotable |= review->former->resources[i].kind == MU_RESOURCE_PRIMITIVE &&
                          mu_params_is_promotable(review->former, i, review->host.now_ms);
    }
    if (has_promotable && mu_doc_parse(review->former_xml, &before, NULL) == 0 &&
        mu_doc_parse(review->request.xml, &after, NULL) == 0) {
        check(review, before, after);
    }
    mu_doc_free(before);
    mu_doc_free(after);
}

static void
orphans_report(struct mu_review *review, const struct mu_doc *before, struct mu_doc *after)
{
    const struct mu_preserve preserve = {.proposed = after,
                                         .current = before,
                                         .base = before,
                                         .writers = review->writers,
                                         .scope = MU_PRESERVE_NAMED};
    const mu_preserve_findings findings = mu_preserve_merge_into_proposal(review->arena, &preserve);
    const struct mu_preserve_finding *orphan =
        MU_FIND(one, findings.items, findings.count, one->outcome == MU_PRESERVE_ORPHANED);

    if (orphan) {
        const char *message = mu_text_make(
            review->arena,
            "%s would no longer apply to a resource that it protects, even if you define that resource again, so a stale replica can be promoted",
            orphan->entry);

        mu_rule_report(review, NULL, message)->remedies.advice =
            review->blank.is_forcible
                ? "keep the names and members of those resources, or check that all replicas are in sync and use --force"
                : "check that all replicas are in sync";
    }
}

void
mu_rule_check_lost_protection(struct mu_review *review)
{
    documents_compare(review, orphans_report);
}

static void
records_report(struct mu_review *review, const struct mu_doc *before, struct mu_doc *after)
{
    const mu_data_record_changes changes =
        mu_data_record_list_changes(review->arena, before, after, &review->writers);

    for (size_t i = 0; i < changes.count && i < RECORDS_COUNT_MAX; i++) {
        const struct mu_data_record_change *one = &changes.items[i];
        const char *clone = one->clone ? mu_text_make(review->arena, "resource \"%s\"", one->clone)
                                       : "a promotable clone";
        const char *message = mu_text_make(
            review->arena,
            "%s records which replicas of %s have current data; %s, a stale replica can be promoted, and acknowledged writes can be lost",
            one->description, clone, one->after ? "with another value" : "without that record");

        /* The rule "lost_protection" covers the records that go with their clone. */
        if (!one->clone || mu_config_find_resource(review->config, one->clone) != MU_CONFIG_NONE) {
            mu_rule_report(review, one->clone, message)->remedies.advice =
                "if possible, bring back the node with the current data instead";
        }
    }
}

void
mu_rule_check_data_record(struct mu_review *review)
{
    /* Agents and hooks maintain these records, and hooks use Pacemaker's commands. */
    const bool may_be_owner = review->request.source == MU_SOURCE_AGENT ||
                              (review->request.source == MU_SOURCE_EXTERNAL &&
                               review->options.entrance == MU_ENTRANCE_PACEMAKER);

    if (!may_be_owner) {
        documents_compare(review, records_report);
    }
}

/* Returns null unless the resource has the agent ocf:muster:TYPE. */
static const char *
agent_param_get(const struct mu_review *review, const struct mu_config *config, uint32_t index,
                const char *type, const char *name)
{
    const struct mu_params_context context = {
        .config = config, .resource = index, .now_ms = review->host.now_ms};

    return index != MU_CONFIG_NONE && mu_text_equal_or_null(config->resources[index].type, type) &&
                   mu_text_equal_or_null(config->resources[index].provider, "muster")
               ? mu_params_lookup_param(&context, name)
               : NULL;
}

/* Two disks that have been replaced still form a valid mirror, with old data. */
void
mu_rule_check_mirror_disk(struct mu_review *review)
{
    static const char *const names[] = {"disk", "hosts"};

    for (uint32_t i = 0; review->former && i < review->former->resources_count; i++) {
        const char *id = review->former->resources[i].id;

        for (size_t j = 0; j < MU_COUNT(names); j++) {
            const char *before = agent_param_get(review, review->former, i, "drbd", names[j]);
            const char *after =
                before
                    ? agent_param_get(review, review->config,
                                      mu_config_find_resource(review->config, id), "drbd", names[j])
                    : NULL;

            if (after && !mu_text_equal(before, after)) {
                const char *message = mu_text_make(
                    review->arena,
                    "parameter \"%s\" of resource \"%s\" would change, so the mirror can return to an old copy, and acknowledged writes can be lost",
                    names[j], id);

                mu_rule_report(review, id, message)->remedies.advice =
                    "keep the current value, and change it with \"muster mirror replace\"";
            }
        }
    }
}

/* No plan shows this outage: the units of the service start only where the data is mounted. */
void
mu_rule_check_removes_volume(struct mu_review *review)
{
    for (uint32_t i = 0; review->former && i < review->former->resources_count; i++) {
        const char *id = review->former->resources[i].id;

        if (agent_param_get(review, review->former, i, "volume", "device") &&
            mu_config_find_primitive(review->config, id) == MU_CONFIG_NONE) {
            const char *message = mu_text_make(
                review->arena,
                "volume \"%s\" would be removed, so its service can no longer run: the data stays on the unmounted disk",
                id);

            mu_rule_report(review, id, message)->remedies.advice =
                "keep the volume, or first copy the data back with \"muster unprotect\"";
        }
    }
}

static bool
is_probe_forbidden(const struct mu_snapshot *snapshot, const char *id, const char *node)
{
    const uint32_t primitive = mu_config_find_primitive(snapshot->config, id);
    const uint32_t index = mu_status_find_node(snapshot->status, node);

    return primitive != MU_CONFIG_NONE && index != MU_CONFIG_NONE &&
           mu_discovery_forbids_probe(
               &(struct mu_params_context){.config = snapshot->config,
                                           .resource = primitive,
                                           .node = &snapshot->status->nodes[index],
                                           .now_ms = snapshot->now_ms});
}

/* "muster unprotect" bans an unmanaged service from all nodes, and wants it to be forgotten. */
static bool
loses_probe(const struct mu_review_outcome *outcome, const struct mu_plan_placement *place)
{
    const struct mu_snapshot *after = outcome->after;
    const char *id = after->config->resources[place->primitive].id;
    const char *node = after->status->nodes[place->node].name;

    return is_probe_forbidden(after, id, node) && !is_probe_forbidden(outcome->before, id, node) &&
           (place->is_managed ||
            !MU_ALL(one, after->status->nodes, after->status->nodes_count,
                    mu_discovery_is_banned(after->config, place->primitive, one->name)));
}

/* The history is not stored on disk, so only a probe can find a resource after a cold start. */
void
mu_rule_check_undiscoverable(struct mu_review *review)
{
    const struct mu_plan *plan = mu_outcome_get_plan(review->outcome);
    const struct mu_snapshot *after = review->outcome->after;
    const bool is_limited = mu_discovery_has_limits(after->config);
    unsigned count = 0;

    for (uint32_t i = 0; is_limited && i < plan->before_count && count < NAMES_COUNT_MAX; i++) {
        const struct mu_plan_placement *place = &plan->before[i];

        if (place->primitive != MU_CONFIG_NONE && place->node != MU_PLAN_NONE &&
            loses_probe(review->outcome, place)) {
            const char *id = after->config->resources[place->primitive].id;
            const char *message = mu_text_make(
                review->arena,
                "resource \"%s\" is active on node \"%s\" and would no longer be probed there, so it can run twice if the whole cluster restarts before it has left that node",
                id, after->status->nodes[place->node].name);

            mu_rule_report(review, id, message)->remedies.advice =
                "limit resource-discovery only after \"muster status\" shows that the resource has left the node";
            count++;
        }
    }
}
