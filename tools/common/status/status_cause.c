/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/status/status_cause.h"

#include <string.h>

#include "base/index.h"
#include "base/name_ranges.h"
#include "base/text.h"
#include "base/vec.h"
#include "tools/common/cli/field.h"
#include "tools/common/status/status_fold.h"

enum { NAMES_LENGTH = 60 };

typedef MU_VEC(const char *) name_vec;

struct problem {
    json_t *json;
    json_t *node;        /* Of a cause: its entry in "nodes", if it is about a node. */
    name_vec affected;   /* Of a cause: the resources, with repetitions. */
    bool is_consequence; /* It leaves the list. */
};

struct resource {
    json_t *json;
    struct resource *parent;
    struct problem *cause;   /* An unclean node that has this resource, or a part of it. */
    size_t stopped_count;    /* Of a clone: the instances that lack a node. */
    struct problem *error;   /* The first that is about this resource and no consequence. */
    struct problem *blocker; /* Of a group: the error that keeps the next member stopped. */
    struct problem *doubled; /* Of a group: the error of a member that is blocked on two nodes. */
};

struct grouping {
    struct mu_arena *arena;
    json_t *status;
    MU_VEC(struct problem) problems;
    struct resource *resources;
    size_t resources_count;
    struct mu_index resource_index;
    struct mu_index unclean_index; /* By node name: its problem. */
    struct problem *quorum;        /* Or null. */
    struct problem *offline;       /* The first about an offline member, or null. */
    size_t offline_count;
    size_t hosts_count; /* The nodes that can run an instance of a clone: all but bundle nodes. */
};

static bool
repeats_text(const json_t *problem, const char *text)
{
    return text && strstr(mu_field_text_or(problem, "text", ""), text);
}

/* Warnings about a quorum device have the same code. */
static bool
is_quorum_problem(const json_t *status, const json_t *problem)
{
    return mu_field_text_equals(problem, "code", "quorum") &&
           mu_field_text_equals(problem, "severity", "error") &&
           !mu_field_text(json_object_get(status, "cluster"), "waiting_for");
}

static bool
is_node_problem(const json_t *problem)
{
    return mu_field_text_equals(problem, "code", "node") && !mu_field_text(problem, "node") &&
           !mu_field_text_equals(problem, "severity", "notice");
}

static void
add_detail(struct problem *cause, const char *text)
{
    if (!json_is_array(json_object_get(cause->json, "details"))) {
        mu_field_set(cause->json, "details", json_array());
    }
    (void)json_array_append_new(json_object_get(cause->json, "details"), json_string(text));
}

/* Either of the two may be null. */
static void
set_next(const struct grouping *grouping, struct problem *cause, const char *first,
         const char *second)
{
    const char *next = first && second ? mu_text_make(grouping->arena, "%s; %s", first, second)
                       : first         ? first
                                       : second;

    mu_field_set(cause->json, "next", json_pack("s?", next));
}

static struct problem *
find_unclean(const struct grouping *grouping, const char *node)
{
    uint32_t at = mu_index_find(&grouping->unclean_index, node);

    return at < grouping->problems.count ? &grouping->problems.items[at] : NULL;
}

static struct resource *
find_resource(const struct grouping *grouping, const char *id)
{
    uint32_t at = mu_index_find(&grouping->resource_index, id);

    return at < grouping->resources_count ? &grouping->resources[at] : NULL;
}

const json_t *
mu_status_cause_find_fencing(const json_t *status, const char *node)
{
    mu_field_foreach(one, status, "fencing")
    {
        if (mu_field_text_equals(one, "target", node) && !mu_field_text(one, "ended") &&
            !mu_field_text_equals(one, "action", "on")) {
            return one;
        }
    }
    return NULL;
}

/* ---- Causes --------------------------------------------------------------------------------- */

/* Many remote nodes are left to status_fold.h, which summarizes their problems instead. */
static void
index_nodes(const json_t *nodes, struct mu_index *index)
{
    size_t remote_count = 0;

    mu_field_foreach_in(node, nodes)
    {
        remote_count += mu_status_fold_is_remote(node);
    }
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *node = json_array_get(nodes, i);

        if (remote_count <= MU_STATUS_FOLD_REMOTE_MAX || !mu_status_fold_is_remote(node)) {
            (void)mu_index_add(index, mu_field_text_or(node, "name", ""), (uint32_t)i);
        }
    }
}

static void
find_causes(struct grouping *grouping)
{
    const json_t *nodes = json_object_get(grouping->status, "nodes");
    struct mu_index node_index;

    mu_index_init(&node_index, grouping->arena);
    mu_index_init(&grouping->unclean_index, grouping->arena);
    index_nodes(nodes, &node_index);
    mu_field_foreach_in(one, nodes)
    {
        grouping->hosts_count += !mu_field_text_equals(one, "kind", "bundle");
    }
    for (size_t i = 0; i < grouping->problems.count; i++) {
        struct problem *one = &grouping->problems.items[i];
        const char *name = mu_field_text(one->json, "what");
        json_t *node = json_array_get(nodes, mu_index_find(&node_index, name));

        if (is_quorum_problem(grouping->status, one->json)) {
            grouping->quorum = one;
        } else if (!node || !is_node_problem(one->json)) {
            continue;
        } else if (mu_field_is_true(node, "unclean") && mu_field_text(one->json, "clear") &&
                   mu_field_text_equals(one->json, "severity", "error")) {
            one->node = node;
            (void)mu_index_add(&grouping->unclean_index, name, (uint32_t)i);
        } else if (mu_field_text_equals(node, "state", "offline") &&
                   !mu_status_fold_is_remote(node)) {
            one->node = node;
            grouping->offline = grouping->offline ? grouping->offline : one;
            grouping->offline_count++;
        }
    }
}

/* A failed attempt to fence an unclean node is the reason why the node is still unclean. */
static void
group_failed_fencing(const struct grouping *grouping, struct problem *one)
{
    const char *name = mu_field_text(one->json, "node");
    struct problem *cause = find_unclean(grouping, name);
    const json_t *fencing = cause ? mu_status_cause_find_fencing(grouping->status, name) : NULL;
    bool is_complete;

    if (!fencing || !mu_field_text_equals(one->json, "code", "fencing") ||
        mu_field_text(one->json, "clear") ||
        !repeats_text(one->json, mu_field_text(fencing, "reason"))) {
        return;
    }
    /* Otherwise the node's own entries tell more than that the fencing is retried. */
    is_complete = !mu_status_fold_is_remote(cause->node) &&
                  !mu_field_text(fencing, "waiting_for") &&
                  mu_field_is_true(json_object_get(grouping->status, "cluster"), "fencing_enabled");
    add_detail(cause, mu_field_text(one->json, "text"));
    set_next(grouping, cause, is_complete ? NULL : mu_field_text(cause->json, "next"),
             mu_field_text(one->json, "next"));
    mu_field_set(cause->node, "explained", json_boolean(is_complete));
    one->is_consequence = true;
}

/* The problem of a node that is fenced for the failure of a resource quotes that failure. */
static void
group_fenced_failure(const struct grouping *grouping, struct problem *one)
{
    const char *name = mu_field_text(one->json, "node");
    const struct problem *cause = find_unclean(grouping, name);
    const json_t *fencing = cause ? mu_status_cause_find_fencing(grouping->status, name) : NULL;
    const char *instance = mu_field_text(fencing, "cause_resource");

    if (instance && mu_field_text_equals(one->json, "code", "resource") &&
        !mu_field_text(one->json, "clear") &&
        repeats_text(cause->json, mu_field_text(fencing, "cause")) &&
        mu_text_is_instance(instance, mu_field_text_or(one->json, "what", ""))) {
        one->is_consequence = true;
    }
}

/* Lost members that are not being fenced wait for quorum, and its remedy covers them. A node that
 * is known to run has no "remedy", and keeps its own warning. */
static void
group_lost_members(struct grouping *grouping)
{
    struct problem *quorum = grouping->quorum;
    const struct problem *first = NULL;
    name_vec names = {0};

    for (size_t i = 0; i < grouping->problems.count; i++) {
        struct problem *one = &grouping->problems.items[i];
        const char *name = mu_field_text(one->node, "name");

        if (!name || mu_status_fold_is_remote(one->node) ||
            !mu_field_text_equals(one->json, "remedy", "clearstate") ||
            mu_status_cause_find_fencing(grouping->status, name)) {
            continue;
        }
        first = first ? first : one;
        if (mu_field_text_equals(one->json, "text", mu_field_text(first->json, "text")) &&
            mu_field_text_equals(one->json, "next", mu_field_text(first->json, "next"))) {
            *mu_vec_add(grouping->arena, &names) = name;
            one->is_consequence = true;
        }
    }
    if (first && names.count > 0) {
        add_detail(quorum, mu_text_make(grouping->arena, "%s: %s",
                                        mu_name_ranges_format(grouping->arena, names.items,
                                                              names.count, NAMES_LENGTH),
                                        mu_field_text(first->json, "text")));
        set_next(grouping, quorum, mu_field_text(first->json, "next"),
                 mu_field_text(quorum->json, "next"));
    }
}

/* ---- Resources ------------------------------------------------------------------------------ */

static bool
is_clone_instance(const struct resource *resource)
{
    return resource->parent && mu_field_text_equals(resource->parent->json, "kind", "clone");
}

bool
mu_status_cause_is_controlled(const json_t *resource)
{
    return mu_field_is_true(resource, "managed") && !mu_field_is_true(resource, "blocked") &&
           !mu_field_text(resource, "pending");
}

static bool
lacks_node(const struct resource *resource)
{
    return is_clone_instance(resource) && mu_status_cause_is_controlled(resource->json) &&
           mu_field_text_equals(resource->json, "state", "stopped") &&
           !mu_field_text_equals(resource->json, "target_role", "Stopped") &&
           !mu_field_is_true(resource->json, "failed");
}

/* A parent precedes its children, so there is no cycle. */
static void
index_resources(struct grouping *grouping)
{
    const json_t *resources = json_object_get(grouping->status, "resources");

    grouping->resources_count = json_array_size(resources);
    grouping->resources =
        mu_arena_new(grouping->arena, struct resource, grouping->resources_count + 1);
    mu_index_init(&grouping->resource_index, grouping->arena);
    for (size_t i = 0; i < grouping->resources_count; i++) {
        struct resource *one = &grouping->resources[i];

        one->json = json_array_get(resources, i);
        one->parent = find_resource(grouping, mu_field_text(one->json, "parent"));
        (void)mu_index_add(&grouping->resource_index, mu_field_text_or(one->json, "id", ""),
                           (uint32_t)i);
        if (one->parent && lacks_node(one)) {
            one->parent->stopped_count++;
        }
    }
}

static void
add_affected(const struct grouping *grouping, struct problem *cause,
             const struct resource *resource)
{
    while (resource->parent) {
        resource = resource->parent;
    }
    cause = cause->is_consequence && grouping->quorum ? grouping->quorum : cause;
    *mu_vec_add(grouping->arena, &cause->affected) = mu_field_text_or(resource->json, "id", "?");
}

static void
explain_instance(const struct resource *resource)
{
    if (is_clone_instance(resource) && mu_status_cause_is_controlled(resource->json)) {
        mu_field_set(resource->json, "explained", json_true());
    }
}

/* If an online node has no instance either, a stopped instance can have another cause. The default
 * of clone-max can count bundle nodes too. */
static bool
lacks_only_offline_nodes(const struct grouping *grouping, const struct resource *clone)
{
    const size_t active = json_array_size(json_object_get(clone->json, "nodes"));
    const size_t all = json_array_size(json_object_get(grouping->status, "nodes"));

    return grouping->offline && active + clone->stopped_count <= all && active > 0 &&
           active + grouping->offline_count >= grouping->hosts_count;
}

/* Finds the resources on unclean nodes, and the instances that only lack the offline nodes. */
static void
find_affected(struct grouping *grouping)
{
    for (size_t i = 0; i < grouping->resources_count; i++) {
        struct resource *one = &grouping->resources[i];
        const json_t *nodes = json_object_get(one->json, "nodes");
        struct problem *cause = find_unclean(grouping, json_string_value(json_array_get(nodes, 0)));

        if (cause && json_array_size(nodes) == 1 &&
            mu_field_text_equals(one->json, "state", "unknown")) {
            add_affected(grouping, cause, one);
            explain_instance(one);
            for (struct resource *at = one; at; at = at->parent) {
                at->cause = cause;
            }
        } else if (one->parent && lacks_node(one) &&
                   lacks_only_offline_nodes(grouping, one->parent)) {
            add_affected(grouping, grouping->offline, one);
            explain_instance(one);
        }
    }
}

/* Returns the primitive whose "reason" is all that 'problem' reports, or null. */
static struct resource *
find_restated_resource(const struct grouping *grouping, const struct problem *problem)
{
    const json_t *json = problem->json;
    struct resource *resource = find_resource(grouping, mu_field_text(json, "what"));

    return resource && !problem->is_consequence && mu_field_text_equals(json, "code", "resource") &&
                   !mu_field_text(json, "node") && !mu_field_text(json, "clear") &&
                   !mu_field_text(json, "remedy") &&
                   mu_field_text_equals(resource->json, "kind", "primitive") &&
                   repeats_text(json, mu_field_text(resource->json, "reason"))
               ? resource
               : NULL;
}

/* Returns the unclean node that has 'resource', or the instance whose role it is to take over. */
static struct problem *
find_awaited_node(const struct resource *resource)
{
    if (!resource->cause && is_clone_instance(resource) &&
        mu_field_text_equals(resource->json, "target_role", "Promoted") &&
        mu_field_text_equals(resource->json, "state", "unpromoted")) {
        return resource->parent->cause;
    }
    return resource->cause;
}

/* The row of a resource still shows the reason that its problem has restated. */
static void
group_resource_problems(struct grouping *grouping)
{
    for (size_t i = 0; i < grouping->problems.count; i++) {
        struct problem *one = &grouping->problems.items[i];
        const struct resource *resource = find_restated_resource(grouping, one);
        struct problem *cause = resource ? find_awaited_node(resource) : NULL;

        if (cause) {
            explain_instance(resource);
        } else if (resource && mu_field_text_equals(resource->json, "state", "stopped")) {
            cause = grouping->quorum;
        }
        if (cause) {
            add_affected(grouping, cause, resource);
            one->is_consequence = true;
        }
    }
}

/* ---- Groups --------------------------------------------------------------------------------- */

static void
find_resource_errors(const struct grouping *grouping)
{
    for (size_t i = 0; i < grouping->problems.count; i++) {
        struct problem *one = &grouping->problems.items[i];
        struct resource *resource = find_resource(grouping, mu_field_text(one->json, "what"));

        if (resource && !resource->error && !one->is_consequence &&
            mu_field_text_equals(one->json, "severity", "error")) {
            resource->error = one;
        }
    }
}

/* Problems that restate the same reason are shown as one, so the first must name all that they
 * affect. 'firsts' has that problem by text. */
static struct problem *
find_shown_problem(const struct grouping *grouping, struct mu_index *firsts,
                   struct problem *problem)
{
    const char *text = mu_field_text_or(problem->json, "text", "");

    if (!find_restated_resource(grouping, problem)) {
        return problem;
    }
    (void)mu_index_add(firsts, text, (uint32_t)(problem - grouping->problems.items));
    return &grouping->problems.items[mu_index_find(firsts, text)];
}

/* The row of a later member still shows its reason, which can be one of its own. */
static void
group_later_members(const struct grouping *grouping)
{
    struct mu_index firsts;

    mu_index_init(&firsts, grouping->arena);
    for (size_t i = 0; i < grouping->resources_count; i++) {
        const struct resource *one = &grouping->resources[i];
        struct problem *blocker = one->parent && mu_field_is_true(one->json, "needs_member")
                                      ? one->parent->blocker
                                      : NULL;

        if (blocker && one->error && find_restated_resource(grouping, one->error) &&
            !mu_field_text_equals(one->error->json, "text", mu_field_text(blocker->json, "text"))) {
            *mu_vec_add(grouping->arena, &blocker->affected) = mu_field_text(one->json, "id");
            one->error->is_consequence = true;
        } else if (!blocker && one->error) {
            blocker = find_shown_problem(grouping, &firsts, one->error);
        }
        if (one->parent) {
            one->parent->blocker = blocker;
        }
    }
}

static bool
is_blocked_member(const struct resource *resource)
{
    return resource->error && resource->parent && mu_field_is_true(resource->json, "blocked") &&
           mu_field_text_equals(resource->parent->json, "kind", "group");
}

/* With multiple-active=block, one member blocks its whole group, and its remedy releases all. */
static void
group_blocked_members(const struct grouping *grouping)
{
    for (size_t i = 0; i < grouping->resources_count; i++) {
        const struct resource *one = &grouping->resources[i];

        if (is_blocked_member(one) && !one->parent->doubled &&
            json_array_size(json_object_get(one->json, "nodes")) > 1) {
            one->parent->doubled = one->error;
        }
    }
    for (size_t i = 0; i < grouping->resources_count; i++) {
        const struct resource *one = &grouping->resources[i];
        struct problem *cause = is_blocked_member(one) ? one->parent->doubled : NULL;
        const char *command = cause ? mu_field_text(cause->json, "clear") : NULL;

        if (command && cause != one->error &&
            mu_field_text_equals(one->error->json, "clear", command)) {
            *mu_vec_add(grouping->arena, &cause->affected) = mu_field_text(one->json, "id");
            one->error->is_consequence = true;
        }
    }
}

/* ---- The whole ------------------------------------------------------------------------------ */

static json_t *
list_remaining_problems(const struct grouping *grouping)
{
    json_t *remaining = json_array();

    for (size_t i = 0; i < grouping->problems.count; i++) {
        const struct problem *one = &grouping->problems.items[i];

        if (one->is_consequence) {
            continue;
        }
        if (one->affected.count > 0) {
            /* Without quorum, a resource might have a further reason to be stopped. */
            mu_field_set(
                one->json, "affected",
                json_sprintf("%s: %s",
                             one == grouping->quorum ? "stopped or unknown resources" : "affected",
                             mu_name_ranges_format(grouping->arena, one->affected.items,
                                                   one->affected.count, NAMES_LENGTH)));
        }
        (void)json_array_append(remaining, one->json);
    }
    return remaining;
}

static bool
might_have_cause(const json_t *status)
{
    mu_field_foreach(one, status, "problems")
    {
        if (is_quorum_problem(status, one) || is_node_problem(one)) {
            return true;
        }
    }
    mu_field_foreach(one, status, "resources")
    {
        if (mu_field_is_true(one, "needs_member") || mu_field_is_true(one, "blocked")) {
            return true;
        }
    }
    return false;
}

json_t *
mu_status_cause_group(const json_t *status, struct mu_arena *arena)
{
    struct grouping grouping = {.arena = arena};
    const json_t *problems;

    grouping.status = might_have_cause(status) ? json_deep_copy(status) : NULL;
    if (!grouping.status) {
        return NULL;
    }
    problems = json_object_get(grouping.status, "problems");
    for (size_t i = 0; i < json_array_size(problems); i++) {
        mu_vec_add(arena, &grouping.problems)->json = json_array_get(problems, i);
    }
    find_causes(&grouping);
    for (size_t i = 0; i < grouping.problems.count; i++) {
        group_failed_fencing(&grouping, &grouping.problems.items[i]);
        group_fenced_failure(&grouping, &grouping.problems.items[i]);
    }
    if (grouping.quorum) {
        group_lost_members(&grouping);
    }
    index_resources(&grouping);
    find_affected(&grouping);
    group_resource_problems(&grouping);
    find_resource_errors(&grouping);
    group_later_members(&grouping);
    group_blocked_members(&grouping);
    mu_field_set(grouping.status, "problems", list_remaining_problems(&grouping));
    return grouping.status;
}
