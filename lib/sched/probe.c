/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/probe.h"

#include "base/array.h"
#include "base/text.h"
#include "sched/action.h"
#include "sched/bundle.h"
#include "sched/explain.h"
#include "sched/fence.h"
#include "sched/instance.h"
#include "sched/node_state.h"
#include "sched/location.h"
#include "sched/order.h"
#include "sched/probe_set.h"
#include "sched/remote.h"
#include "sched/remote_order.h"

/* Without fencing a node that does not take part yet counts as one that is
 * down: but for what is recorded there, nothing waits for it. */
static bool
is_not_waited_for(const struct mu_sched *sched,
                  const struct mu_sched_node *node)
{
    return node->is_pending && !sched->is_fencing_enabled;
}

/* The same member of another instance of an anonymous cloned group. Members
 * are made right after their group. */
static bool
is_known_by_twin(struct mu_sched_resource *resource, uint32_t node)
{
    const struct mu_sched_resource *clone = mu_state_clone_of(resource);
    uint32_t at;

    if (!clone || resource->is_unique || resource->parent == clone) {
        return false;
    }
    at = resource->index - resource->parent->index - 1;
    for (uint32_t i = 0; i < clone->children_count; i++) {
        const struct mu_sched_resource *group = clone->children[i];

        if (at < group->children_count &&
            group->children[at]->config == resource->config &&
            mu_state_has_node(group->children[at]->known, node)) {
            return true;
        }
    }
    return false;
}

static bool
is_wanted(struct mu_sched *sched, struct mu_sched_resource *resource,
          uint32_t node)
{
    if ((resource->container && !resource->is_connection) || mu_remote_has_reported_state(sched, resource)) {
        return false;
    }
    if (resource->is_removed || mu_state_has_node(resource->known, node) ||
        is_known_by_twin(resource, node)) {
        return false;
    }
    return mu_location_allows_discovery(resource, node) &&
           (!sched->nodes[node].is_remote || mu_remote_order_should_probe(sched, resource, node));
}

static struct mu_sched_action *
probe_add(struct mu_sched *sched, struct mu_sched_resource *resource, uint32_t node)
{
    struct mu_sched_resource *clone = mu_state_clone_of(resource);
    struct mu_sched_resource *starting = clone ? clone : resource;
    struct mu_sched_action *probe = mu_action_new_probe(sched, resource, node);
    uint32_t flags = MU_ORDER_ORDERED;

    mu_fence_unfence_before(sched, resource, node, probe, MU_ORDER_ORDERED);
    probe->expected_rc = MU_RC_NOT_RUNNING;
    if (mu_state_runs_on(resource, node)) {
        probe->expected_rc =
            resource->role == MU_ROLE_PROMOTED ? MU_RC_PROMOTED : MU_RC_OK;
    }
    if (sched->annotator) {
        mu_explain_set_cause(sched, probe, "its state on this node is unknown");
    }
    if (!mu_action_has(probe, MU_FLAG_RUNNABLE) &&
        starting->running_on.count == 0) {
        /* It may run there, so it is not started; what is active already is
         * not stopped for that. */
        flags |= MU_ORDER_UNRUNNABLE_BLOCKS;
    }
    mu_order_before(sched, probe, starting, MU_VERB_START, flags);
    if (starting->is_reload) {
        mu_order_before(sched, probe, starting, MU_VERB_RELOAD, MU_ORDER_ORDERED);
    }
    return probe;
}

static bool
primitive_probe(struct mu_sched *sched, struct mu_sched_resource *resource,
                uint32_t node)
{
    return is_wanted(sched, resource, node) && probe_add(sched, resource, node);
}

static bool resource_probe(struct mu_sched *sched,
                           struct mu_sched_resource *resource, uint32_t node);

/* Of an anonymous clone one instance is probed: the one that will be there. */
static bool
clone_probe(struct mu_sched *sched, struct mu_sched_resource *clone,
            uint32_t node)
{
    bool is_made = false;
    struct mu_sched_resource *chosen = NULL;

    if (clone->bundle) {
        return false; /* Each instance is probed in its replica only. */
    }
    if (!clone->is_probed) {
        mu_instance_sort_by_number(clone);
        clone->is_probed = true;
    }
    if (clone->has_exclusive_discovery &&
        (clone->scores[node] == MU_SCORE_ABSENT || !clone->discovery ||
         clone->discovery[node] != MU_DISCOVERY_EXCLUSIVE)) {
        return false;
    }
    if (clone->is_unique) {
        for (uint32_t i = 0; i < clone->children_count; i++) {
            is_made =
                resource_probe(sched, clone->children[i], node) || is_made;
        }
        return is_made;
    }
    if (clone->children_count == 0) {
        return false;
    }
    if (clone->children[0]->kind == MU_RESOURCE_PRIMITIVE &&
        mu_state_has_node(clone->known, node)) {
        return false; /* What is known of one is known of all. */
    }
    for (uint32_t i = 0; i < clone->children_count && !chosen; i++) {
        if (mu_instance_node_of(clone->children[i]) == node) {
            chosen = clone->children[i];
        }
    }
    return resource_probe(sched, chosen ? chosen : clone->children[0], node);
}

/* Groups in clones are the deepest: the recursion is three deep. */
static bool
resource_probe(struct mu_sched *sched, struct mu_sched_resource *resource,
               uint32_t node)
{
    bool is_made = false;

    switch (resource->kind) {
    case MU_RESOURCE_PRIMITIVE:
        return primitive_probe(sched, resource, node);
    case MU_RESOURCE_GROUP:
    case MU_RESOURCE_BUNDLE:
        for (uint32_t i = 0; i < resource->children_count; i++) {
            is_made =
                resource_probe(sched, resource->children[i], node) || is_made;
        }
        return is_made;
    case MU_RESOURCE_CLONE:
        return clone_probe(sched, resource, node);
    }
    return false;
}

/* A replica that has left the configuration ran only the primitive of its bundle, and the
 * agents of other resources would fail in its container. */
static bool
is_former_replica(struct mu_sched *sched, const struct mu_sched_node *node)
{
    return node->is_live && node->connection && node->connection->is_removed &&
           mu_bundle_former_container(sched, node->connection->id);
}

/* Probes 'resource' on 'unknown', after the start of the connections of 'gated' (or null). */
static void
set_probe(struct mu_sched *sched, struct mu_sched_resource *resource, struct mu_node_set unknown,
          const struct mu_node_set *gated)
{
    const uint32_t first = mu_node_set_find_next(&unknown, 0);
    struct mu_sched_action *probe;

    for (size_t i = 0; i < resource->running_on.count; i++) {
        if (mu_node_set_has(&unknown, resource->running_on.items[i])) {
            mu_node_set_remove(&unknown, resource->running_on.items[i]);
            (void)probe_add(sched, resource, resource->running_on.items[i]);
        }
    }
    /* A rule can give each node another timeout. */
    if (mu_node_set_count(&unknown) < 2 ||
        mu_action_params(sched, resource, first, "monitor", 0)->needs_node) {
        MU_NODE_SET_FOREACH (node, &unknown) {
            (void)probe_add(sched, resource, node);
        }
        return;
    }
    probe = probe_add(sched, resource, mu_node_set_find_next(&unknown, 0));
    probe->nodes = mu_arena_copy(sched->arena, &unknown, sizeof(unknown));
    *mu_vec_add(sched->arena, &sched->probe_sets) = probe;
    if (sched->annotator) {
        mu_explain_set_cause(sched, probe,
                             mu_text_make(sched->arena,
                                          "its state on this and %u other remote node(s) is unknown",
                                          mu_node_set_count(&unknown) - 1));
    }
    if (gated) {
        (void)mu_order_edge(sched, mu_probe_set_get_gate(sched, gated), probe, MU_ORDER_ORDERED);
    }
}

/* Returns false if 'top' must be probed node by node. */
static bool
sets_probe(struct mu_sched *sched, struct mu_sched_resource *top,
           const struct mu_probe_set_nodes *nodes)
{
    struct mu_sched_resource **primitives = top->kind == MU_RESOURCE_GROUP ? top->children : &top;
    const uint32_t count = top->kind == MU_RESOURCE_GROUP ? top->children_count : 1;

    if (!nodes->is_any || MU_ANY(one, primitives, count, !mu_probe_set_applies(sched, *one))) {
        return false;
    }
    for (uint32_t i = 0; i < count; i++) {
        set_probe(sched, primitives[i],
                  mu_probe_set_find_unknown(sched, primitives[i], &nodes->connected), NULL);
        set_probe(sched, primitives[i],
                  mu_probe_set_find_unknown(sched, primitives[i], &nodes->connecting),
                  &nodes->connecting);
    }
    return true;
}

static const bool *
probed_nodes_mark(struct mu_sched *sched)
{
    bool *is_probed = mu_arena_new(sched->arena, bool, sched->nodes_count + 1);

    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        const struct mu_sched_node *node = &sched->nodes[i];

        if (!node->is_online && mu_remote_order_is_unrecoverable(sched, node)) {
            mu_node_state_set_unreachable(sched, i);
        }
        is_probed[i] = node->is_online &&
                       (!node->is_unclean || mu_node_state_leaves_unfenced(sched, node)) &&
                       node->discovers && !node->is_held &&
                       !is_not_waited_for(sched, node) && !is_former_replica(sched, node) &&
                       sched->options->enable_startup_probes;
    }
    return is_probed;
}

void
mu_probe_run(struct mu_sched *sched)
{
    const bool *is_probed = probed_nodes_mark(sched);
    const struct mu_probe_set_nodes sets = mu_probe_set_classify_nodes(sched, is_probed);
    /* All resources to probe, and those that no set covers. */
    MU_VEC(struct mu_sched_resource *) probed[2] = {0};

    for (size_t i = 0; i < sched->top.count; i++) {
        struct mu_sched_resource *top = sched->top.items[i];

        /* A live cluster knows where its connections are. */
        if (mu_remote_has_reported_state(sched, top)) {
            continue;
        }
        *mu_vec_add(sched->arena, &probed[0]) = top;
        if (!sets_probe(sched, top, &sets)) {
            *mu_vec_add(sched->arena, &probed[1]) = top;
        }
    }
    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        const struct mu_sched_node *node = &sched->nodes[i];
        const bool is_in_sets =
            mu_node_set_has(&sets.connected, i) || mu_node_set_has(&sets.connecting, i);

        if (is_probed[i] && node->replica && node->replica->instance) {
            (void)primitive_probe(sched, node->replica->instance, i);
        }
        for (size_t j = 0; is_probed[i] && !node->replica && j < probed[is_in_sets].count; j++) {
            (void)resource_probe(sched, probed[is_in_sets].items[j], i);
        }
    }
}

/* Returns the first action that takes down what 'up' brings up, if 'up' is the
 * start or promotion of a primitive; or null. */
static struct mu_sched_action *
down_find(const struct mu_sched_action *up)
{
    const struct mu_sched_resource *resource = up->resource;
    enum mu_verb down = up->verb == MU_VERB_START     ? MU_VERB_STOP
                        : up->verb == MU_VERB_PROMOTE ? MU_VERB_DEMOTE
                                                      : MU_VERB_NONE;

    return down == MU_VERB_NONE || !resource ||
                   resource->kind != MU_RESOURCE_PRIMITIVE
               ? NULL
               : mu_action_find(resource, mu_key(down), MU_STATE_NONE);
}

/* From an action to what its being done requires, and into groups and clones.
 */
static bool
may_follow(const struct mu_edge *edge)
{
    const struct mu_sched_resource *resource = edge->first->resource;
    const struct mu_sched_resource *next = edge->then->resource;

    return (edge->flags & MU_ORDER_FIRST_IMPLIES_THEN) ||
           (resource && resource->kind != MU_RESOURCE_PRIMITIVE && next &&
            !mu_state_is_clone(next) && next->parent == resource);
}

/* Marks all from which restart_follow() may come to what it looks for: where
 * nothing is to be stopped it has nowhere to go. */
static void
restarts_mark(struct mu_sched *sched)
{
    MU_VEC(struct mu_sched_action *) queue = {0};

    for (size_t i = 0; i < sched->actions.count; i++) {
        struct mu_sched_action *action = sched->actions.items[i];

        if (down_find(action)) {
            action->is_before_restart = true;
            *mu_vec_add(sched->arena, &queue) = action;
        }
    }
    while (queue.count > 0) {
        const struct mu_sched_action *then = queue.items[--queue.count];

        for (const struct mu_edge *edge = then->before; edge;
             edge = edge->next_before) {
            if (!edge->first->is_before_restart && may_follow(edge)) {
                edge->first->is_before_restart = true;
                *mu_vec_add(sched->arena, &queue) = edge->first;
            }
        }
    }
}

/* What must be stopped for a restart that follows from a start of one resource.
 * It is the same for each of its probes. */
struct restarts {
    struct mu_sched *sched;
    const struct mu_sched_resource *resource;
    MU_VEC(struct mu_sched_action *) stops;
};

/* A probe that cannot be run does not block a clone of which instances are
 * active, or these would be stopped. Nor may further ones be started: there
 * could be too many. */
static void
starts_block(struct mu_sched *sched, struct mu_sched_action *probe,
             const struct mu_edge *edge)
{
    struct mu_sched_resource *clone = edge->then->resource;

    if (mu_action_has(probe, MU_FLAG_RUNNABLE) || !clone ||
        !mu_state_is_clone(clone) || edge->then->verb != MU_VERB_START ||
        (edge->flags & MU_ORDER_UNRUNNABLE_BLOCKS) ||
        mu_state_top(probe->resource) != clone) {
        return;
    }
    for (struct mu_edge *next = edge->then->after; next;
         next = next->next_after) {
        const struct mu_sched_resource *instance = next->then->resource;

        if (next->then->verb == MU_VERB_START && instance &&
            instance->running_on.count == 0 &&
            mu_state_clone_of(next->then->resource) == clone) {
            (void)mu_order_edge(sched, probe, next->then,
                                MU_ORDER_ORDERED | MU_ORDER_UNRUNNABLE_BLOCKS);
        }
    }
}

/* If A may turn out to run elsewhere, B, which must restart when A does, is
 * not stopped before that is known. Each action is visited once per resource:
 * the recursion is as deep as the longest chain of orderings. */
static void
restart_follow(struct restarts *restarts, struct mu_sched_action *after)
{
    struct mu_sched *sched = restarts->sched;
    struct mu_sched_resource *resource = after->resource;
    struct mu_sched_resource *partner = NULL;
    bool is_interleaved;

    if (after->visit == sched->visit || !after->is_before_restart ||
        sched->restarts_count > MU_RESTARTS_COUNT_MAX) {
        return;
    }
    after->visit = sched->visit;
    if (resource != restarts->resource) {
        for (struct mu_sched_action *then = down_find(after); then;
             then = mu_action_find_next(then)) {
            if (!mu_action_has(then, MU_FLAG_PSEUDO)) {
                *mu_vec_add(sched->arena, &restarts->stops) = then;
            }
        }
    }
    is_interleaved = resource && mu_state_has_instances(resource) &&
                     resource->traits->is_interleave;
    if (is_interleaved) {
        partner = mu_instance_find_partner(sched, restarts->resource, resource,
                                           MU_ROLE_UNKNOWN, false);
    }
    for (struct mu_edge *edge = after->after; edge; edge = edge->next_after) {
        bool is_inward = !(edge->flags & MU_ORDER_FIRST_IMPLIES_THEN);

        if (!may_follow(edge) ||
            (is_inward &&
             (restarts->resource->parent == resource ||
              (is_interleaved && partner != edge->then->resource)))) {
            continue;
        }
        restart_follow(restarts, edge->then);
    }
}

/* Each resource of a long chain may wait for the probes of all before it. */
static void
restart_wait(struct mu_sched *sched, struct mu_sched_action *probe,
             struct mu_sched_action *stop)
{
    if (sched->restarts_count >= MU_RESTARTS_COUNT_MAX) {
        if (sched->restarts_count++ == MU_RESTARTS_COUNT_MAX) {
            mu_explain_warn(sched, "chains of order constraints are too long: "
                                   "some resources are stopped before all "
                                   "probes have finished; split the chains");
        }
        return;
    }
    if (mu_order_edge(sched, probe, stop, MU_ORDER_ORDERED)) {
        sched->restarts_count++;
    }
}

static void
restarts_follow(struct mu_sched *sched, struct mu_sched_resource *resource)
{
    struct restarts restarts = {.sched = sched, .resource = resource};

    for (uint32_t i = 0; i < resource->children_count; i++) {
        restarts_follow(sched, resource->children[i]);
    }
    sched->visit++;
    for (struct mu_sched_action *probe = resource->probes; probe;
         probe = probe->next) {
        for (struct mu_edge *edge = probe->after; edge;
             edge = edge->next_after) {
            starts_block(sched, probe, edge);
            restart_follow(&restarts, edge->then);
        }
    }
    for (struct mu_sched_action *probe = resource->probes; probe;
         probe = probe->next) {
        for (size_t i = 0; i < restarts.stops.count; i++) {
            restart_wait(sched, probe, restarts.stops.items[i]);
        }
    }
}

/* The probe of what is in a container may have to wait until that is started again. */
static bool
is_before_container_stop(const struct mu_ordering *ordering)
{
    return ordering->then_resource &&
           ordering->first_resource->container == ordering->then_resource &&
           (ordering->then ? ordering->then->key : ordering->then_key) == mu_key(MU_VERB_STOP);
}

/* "Stop A, then X" means "find out about A, then X" as well. */
static void
stops_follow(struct mu_sched *sched)
{
    for (size_t i = 0; i < sched->orderings.count; i++) {
        const struct mu_ordering *ordering = &sched->orderings.items[i];
        uint32_t flags = MU_ORDER_ORDERED;
        enum mu_verb first_verb = ordering->first
                                      ? ordering->first->verb
                                      : mu_key_verb(ordering->first_key);

        if (first_verb != MU_VERB_STOP || !ordering->first_resource ||
            !ordering->first_resource->probes ||
            ordering->first_resource == ordering->then_resource ||
            is_before_container_stop(ordering) ||
            (ordering->then && (ordering->then->verb == MU_VERB_SHUTDOWN ||
                                ordering->then->verb == MU_VERB_UNFENCE))) {
            continue;
        }
        if (ordering->flags == MU_ORDER_SAME_NODE_REQUIRED ||
            ordering->flags == MU_ORDER_ON_TARGET) {
            flags = ordering->flags;
        }
        for (struct mu_sched_action *probe = ordering->first_resource->probes;
             probe; probe = probe->next) {
            struct mu_sched_action *then = ordering->then;

            if (then) {
                (void)mu_order_edge(sched, probe, then, flags);
                continue;
            }
            for (then = mu_action_find(ordering->then_resource,
                                       ordering->then_key, MU_STATE_NONE);
                 then; then = mu_action_find_next(then)) {
                (void)mu_order_edge(sched, probe, then, flags);
            }
        }
    }
}

void
mu_probe_order(struct mu_sched *sched)
{
    restarts_mark(sched);
    for (size_t i = 0; i < sched->top.count; i++) {
        restarts_follow(sched, sched->top.items[i]);
    }
    stops_follow(sched);
}
