/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/location_link.h"

#include "base/text.h"
#include "base/union_find.h"
#include "model/address_link.h"
#include "sched/explain.h"
#include "sched/location.h"
#include "sched/node_state.h"
#include "sched/score.h"

#define NO_LIMIT UINT64_MAX

/* One address in a state outweighs thousands in a better one. The lowest bit marks a move. */
static const uint64_t COSTS[] = {
    [MU_ADDRESS_LINK_UP] = 0,
    [MU_ADDRESS_LINK_CHECKING] = UINT64_C(1) << 30, /* The gateway might be dead for all nodes. */
    [MU_ADDRESS_LINK_UNKNOWN] = UINT64_C(1) << 30,
    [MU_ADDRESS_LINK_HELD] = 2,
    [MU_ADDRESS_LINK_FLAPPING] = UINT64_C(1) << 15,
    [MU_ADDRESS_LINK_NO_GATEWAY] = UINT64_C(1) << 30,
    [MU_ADDRESS_LINK_NO_CARRIER] = UINT64_C(1) << 45,
    [MU_ADDRESS_LINK_DOWN] = UINT64_C(1) << 45,
    [MU_ADDRESS_LINK_NO_INTERFACE] = UINT64_C(1) << 45,
};

struct candidate {
    uint64_t cost;
    struct mu_address_link worst;
    bool is_current; /* The service runs on this node. */
};

/* What a placement gives a service. */
struct tally {
    uint32_t addresses;
    uint32_t roles;  /* One for each primitive that runs, and one more if it is promoted. */
    uint32_t scored; /* Promotions that the agent allows, and not only a location constraint. */
    uint32_t rivals;
};

struct service {
    MU_VEC(uint32_t) members; /* Indexes into sched->resources, which are equal in all trials. */
    MU_VEC(uint32_t) rivals;  /* Likewise: the addresses that it displaces from its node. */
    struct candidate *nodes;
    struct tally unlimited;
    uint64_t limit;
};

struct mu_link_limits {
    MU_VEC(struct service) services;
};

static bool
is_address(const struct mu_sched *sched, const struct mu_sched_resource *resource)
{
    return mu_address_link_classify(sched->config, resource->config) == MU_ADDRESS_FOLLOWING;
}

struct mu_link_limits *
mu_location_link_new(struct mu_arena *arena, const struct mu_snapshot *snapshot)
{
    const bool has_reports = mu_address_link_has_reports(snapshot->status);

    for (uint32_t i = 0; has_reports && i < snapshot->config->resources_count; i++) {
        if (mu_address_link_classify(snapshot->config, i) == MU_ADDRESS_FOLLOWING) {
            return mu_arena_new(arena, struct mu_link_limits, 1);
        }
    }
    return NULL;
}

/* ---- Services ------------------------------------------------------------ */

/* Addresses that need any instance of the same clone are independent of each other. */
static bool
is_binding(const struct mu_colocation *colocation, const struct mu_sched_resource *primary)
{
    return colocation->score >= MU_SCORE_INFINITY && colocation->has_influence &&
           !colocation->attribute &&
           (!mu_state_has_instances(primary) ||
            (colocation->primary_role == MU_ROLE_PROMOTED && primary->traits->promoted_max == 1));
}

/* Returns the services as a disjoint-set forest. The members of a group have colocations. */
static uint32_t *
sets_make(const struct mu_sched *sched)
{
    uint32_t *parents = mu_union_find_new(sched->arena, (uint32_t)sched->resources.count);

    for (size_t i = 0; i < sched->resources.count; i++) {
        const struct mu_sched_resource *one = sched->resources.items[i];

        if (one->parent &&
            (one->parent->kind != MU_RESOURCE_GROUP || one->parent->children[0] == one)) {
            mu_union_find_join(parents, one->index, one->parent->index);
        }
    }
    for (size_t i = 0; i < sched->colocations.count; i++) {
        const struct mu_colocation *one = sched->colocations.items[i];
        const struct mu_sched_resource *primary =
            one->primary->contents ? one->primary->contents : one->primary;

        if (is_binding(one, primary)) {
            mu_union_find_join(parents, one->dependent->index, primary->index);
        }
    }
    return parents;
}

static struct tally
service_tally(const struct mu_sched *sched, const struct service *service)
{
    struct tally tally = {0};

    for (size_t i = 0; i < service->members.count; i++) {
        const struct mu_sched_resource *one = sched->resources.items[service->members.items[i]];

        if (one->kind == MU_RESOURCE_PRIMITIVE && one->assigned != MU_STATE_NONE) {
            tally.addresses += is_address(sched, one);
            tally.roles += one->next_role == MU_ROLE_PROMOTED ? 2 : 1;
        }
        tally.scored += one->has_promotion_score && one->next_role == MU_ROLE_PROMOTED;
    }
    for (size_t i = 0; i < service->rivals.count; i++) {
        tally.rivals += sched->resources.items[service->rivals.items[i]]->assigned != MU_STATE_NONE;
    }
    return tally;
}

/* Marks the nodes that run the service. Returns false if an unmanaged member ties it to them. */
static bool
service_locate(const struct mu_sched *sched, struct service *service)
{
    for (size_t i = 0; i < service->members.count; i++) {
        struct mu_sched_resource *one = sched->resources.items[service->members.items[i]];
        const uint32_t node =
            mu_state_current_node(sched, one->replica ? one->replica->container : one);

        if (one->kind != MU_RESOURCE_PRIMITIVE || node == MU_STATE_NONE ||
            (mu_state_clone_of(one) && one->role != MU_ROLE_PROMOTED && !is_address(sched, one))) {
            continue;
        }
        if (!one->is_managed) {
            return false;
        }
        service->nodes[node].is_current = true;
    }
    return true;
}

/* A hold-down keeps a service from coming, but is no reason to leave. */
static void
candidate_rate(const struct mu_sched *sched, struct service *service, uint32_t node)
{
    struct candidate *candidate = &service->nodes[node];

    for (size_t i = 0; i < service->members.count; i++) {
        const struct mu_sched_resource *one = sched->resources.items[service->members.items[i]];
        struct mu_address_link link;

        if (!is_address(sched, one) || one->assigned == MU_STATE_NONE) {
            continue;
        }
        link = mu_address_link_get(sched->snapshot, one->config, node);
        if (link.state > MU_ADDRESS_LINK_HELD || !candidate->is_current) {
            candidate->cost += COSTS[link.state];
            candidate->worst = link.state > candidate->worst.state ? link : candidate->worst;
        }
    }
    candidate->cost += candidate->cost > 0 && !candidate->is_current;
}

/* Returns the lowest cost of an available node that is at least 'least'. */
static uint64_t
limit_find(const struct mu_sched *sched, const struct service *service, uint64_t least)
{
    uint64_t limit = NO_LIMIT;

    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        const uint64_t cost = service->nodes[i].cost;

        if (cost >= least && cost < limit && mu_node_state_is_available(&sched->nodes[i])) {
            limit = cost;
        }
    }
    return limit;
}

/* Returns whether links can influence the placement of the service. */
static bool
service_rate(const struct mu_sched *sched, struct service *service)
{
    bool has_cost = false;

    service->unlimited = service_tally(sched, service);
    if (service->unlimited.addresses == 0) {
        return false;
    }
    service->nodes = mu_arena_new(sched->arena, struct candidate, sched->nodes_count);
    if (!service_locate(sched, service)) {
        return false;
    }
    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        candidate_rate(sched, service, i);
        has_cost |= service->nodes[i].cost > 0 && sched->nodes[i].is_online;
    }
    service->limit = limit_find(sched, service, 0);
    return has_cost;
}

/* An exchange of nodes would only pass the outage on to an address that works. */
static void
rivals_add(const struct mu_sched *sched, struct service *primary, const struct service *dependent)
{
    for (size_t i = 0; i < dependent->members.count; i++) {
        const struct mu_sched_resource *one = sched->resources.items[dependent->members.items[i]];

        if (is_address(sched, one) &&
            !mu_address_link_is_lost(
                mu_address_link_get(sched->snapshot, one->config, one->assigned).state)) {
            *mu_vec_add(sched->arena, &primary->rivals) = one->index;
        }
    }
}

static void
services_collect(const struct mu_sched *sched, struct mu_link_limits *limits)
{
    struct service *by_root = mu_arena_new(sched->arena, struct service, sched->resources.count);
    uint32_t *parents = sets_make(sched);

    for (uint32_t i = 0; i < sched->resources.count; i++) {
        struct service *service = &by_root[mu_union_find_get(parents, i)];

        *mu_vec_add(sched->arena, &service->members) = i;
    }
    for (size_t i = 0; i < sched->colocations.count; i++) {
        const struct mu_colocation *one = sched->colocations.items[i];

        if (one->score <= -MU_SCORE_INFINITY && one->has_influence) {
            rivals_add(sched, &by_root[mu_union_find_get(parents, one->primary->index)],
                       &by_root[mu_union_find_get(parents, one->dependent->index)]);
        }
    }
    for (size_t i = 0; i < sched->resources.count; i++) {
        if (service_rate(sched, &by_root[i])) {
            *mu_vec_add(sched->arena, &limits->services) = by_root[i];
        }
    }
}

bool
mu_location_link_revise(const struct mu_sched *sched, struct mu_link_limits *limits,
                        bool may_search)
{
    bool has_changed = false;

    if (!limits) {
        return false;
    }
    if (limits->services.count == 0) {
        services_collect(sched, limits);
        return limits->services.count > 0;
    }
    for (size_t i = 0; i < limits->services.count; i++) {
        struct service *service = &limits->services.items[i];
        const struct tally tally = service_tally(sched, service);

        if (service->limit != NO_LIMIT &&
            (tally.addresses < service->unlimited.addresses ||
             tally.roles < service->unlimited.roles || tally.scored < service->unlimited.scored ||
             tally.rivals < service->unlimited.rivals)) {
            service->limit = may_search ? limit_find(sched, service, service->limit + 1) : NO_LIMIT;
            has_changed = true;
        }
    }
    return has_changed;
}

/* ---- Bans ---------------------------------------------------------------- */

static struct mu_plan_reason
reason_make(const struct mu_sched *sched, const struct mu_address_link *link, uint32_t node)
{
    return (struct mu_plan_reason){
        .kind = MU_REASON_LINK,
        .node = node,
        .numbers = {(int32_t)link->state},
        .detail = sched->annotator ? mu_address_link_describe(sched->arena, link) : NULL};
}

/* A start would fail. */
static bool
lacks_interface(const struct mu_sched_resource *address, const struct mu_address_link *link,
                uint32_t node)
{
    return link->state == MU_ADDRESS_LINK_NO_INTERFACE &&
           (address->is_failed || !mu_state_runs_on(address, node));
}

static void
service_limit(struct mu_sched *sched, const struct service *service, uint32_t node)
{
    const struct candidate *candidate = &service->nodes[node];
    const struct mu_plan_reason reason = reason_make(sched, &candidate->worst, node);
    const bool is_banned = candidate->cost > service->limit;

    for (size_t i = 0; i < service->members.count; i++) {
        struct mu_sched_resource *one = sched->resources.items[service->members.items[i]];

        if (is_banned && mu_state_is_clone(one) && one->traits->is_promotable) {
            /* The address's ban only lowers the score to 1, which a replica might not exceed. */
            mu_location_ban_promotion(sched, one, node, &reason);
        }
        if (!is_address(sched, one) || (lacks_interface(one, &candidate->worst, node) &&
                                        one->scores[node] == -MU_SCORE_INFINITY)) {
            continue;
        }
        if (is_banned) {
            mu_score_give(sched, one, node, -MU_SCORE_INFINITY, &reason);
        } else {
            mu_explain_add_reason(sched, one, &reason);
        }
    }
}

static void
missing_interfaces_ban(struct mu_sched *sched, struct mu_sched_resource *address)
{
    for (uint32_t node = 0; node < sched->nodes_count; node++) {
        const struct mu_address_link link =
            mu_address_link_get(sched->snapshot, address->config, node);

        if (lacks_interface(address, &link, node)) {
            const struct mu_plan_reason reason = reason_make(sched, &link, node);

            mu_score_give(sched, address, node, -MU_SCORE_INFINITY, &reason);
        }
    }
}

void
mu_location_link_apply(struct mu_sched *sched, const struct mu_link_limits *limits)
{
    for (size_t i = 0; limits && i < sched->resources.count; i++) {
        struct mu_sched_resource *one = sched->resources.items[i];

        if (is_address(sched, one) && one->is_managed && one->next_role != MU_ROLE_STOPPED) {
            missing_interfaces_ban(sched, one);
        }
    }
    for (size_t i = 0; limits && i < limits->services.count; i++) {
        for (uint32_t node = 0; node < sched->nodes_count; node++) {
            if (limits->services.items[i].nodes[node].cost > 0) {
                service_limit(sched, &limits->services.items[i], node);
            }
        }
    }
}
