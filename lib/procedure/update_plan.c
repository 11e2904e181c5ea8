/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "procedure/update_plan.h"

#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "model/update_mark.h"
#include "procedure/update_failback.h"
#include "procedure/update_replica.h"
#include "sched/replication.h"
#include "sched/sched.h"
#include "whatif/audit.h"
#include "whatif/audit_bundle.h"
#include "whatif/inject.h"

enum {
    TRIALS_MAX = 4,        /* Members whose drain is simulated to choose one. */
    PRIMARY_WEIGHT = 1000, /* A switchover counts as this many other moves. */
};

/* A node that is still to be updated. */
struct candidate {
    const char *name;
    uint32_t node;
    bool is_remote;
    bool is_coordinator;
    bool has_primary;
    bool has_replica;
    int64_t weight; /* Of what must move when it is drained. */
    int64_t score;  /* The sum of its replicas' positive promotion scores. */
};

struct planning {
    struct mu_arena *arena;
    const struct mu_update_plan_input *input;
    const struct mu_audit *audit;
    struct mu_update_replicas now; /* The cluster once it has settled. */
    struct candidate *candidates;  /* A step consists of the first ones. */
    uint32_t count;
    uint32_t culprit; /* Index into input->nodes of a node that does not exist. */
};

/* Returns the one of the first 'count' candidates that runs 'place' or hosts its guest, or null. */
static struct candidate *
hosting_candidate_find(const struct planning *planning, uint32_t count,
                       const struct mu_plan_placement *place)
{
    uint32_t host;

    if (place->node == MU_PLAN_NONE || place->primitive == MU_CONFIG_NONE ||
        place->role < MU_ROLE_STARTED) {
        return NULL;
    }
    host = mu_update_replica_host(&planning->now, place->node);
    for (uint32_t i = 0; i < count; i++) {
        if (planning->candidates[i].node == host || planning->candidates[i].node == place->node) {
            return &planning->candidates[i];
        }
    }
    return NULL;
}

/* An unpromoted instance of a clone stops with its node in any order. */
static int64_t
placement_move_weight(const struct mu_config *config, const struct mu_plan_placement *place)
{
    return place->role == MU_ROLE_PROMOTED
               ? PRIMARY_WEIGHT
               : mu_update_failback_is_movable(config, place->primitive);
}

/* The best replica goes after the others, so a synchronous standby is replaced only once. */
static int
candidate_cmp(const void *a, const void *b)
{
    const struct candidate *left = a;
    const struct candidate *right = b;
    const int64_t keys[] = {left->has_primary - right->has_primary,
                            left->is_remote - right->is_remote,
                            left->weight - right->weight,
                            left->score - right->score,
                            left->is_coordinator - right->is_coordinator,
                            mu_text_natural_cmp(left->name, right->name)};

    for (size_t i = 0; i < sizeof(keys) / sizeof(keys[0]); i++) {
        if (keys[i] != 0) {
            return keys[i] < 0 ? -1 : 1;
        }
    }
    return strcmp(left->name, right->name);
}

static void
candidate_weigh(const struct planning *planning, struct candidate *candidate,
                const struct mu_plan_placement *place)
{
    candidate->weight += placement_move_weight(planning->now.snapshot->config, place);
    if (mu_update_replica_is_replica(&planning->now, place)) {
        int32_t score = mu_update_replica_score(&planning->now, place);

        candidate->has_replica = true;
        candidate->has_primary |= place->role == MU_ROLE_PROMOTED;
        candidate->score += score > 0 ? score : 0;
    }
}

/* A resource in a guest counts for the guest and for its host. */
static void
candidates_sort(const struct planning *planning)
{
    const struct mu_plan *plan = planning->now.plan;

    for (uint32_t i = 0; i < plan->before_count; i++) {
        const struct mu_plan_placement *place = &plan->before[i];
        uint32_t host;

        if (!hosting_candidate_find(planning, planning->count, place)) {
            continue;
        }
        host = mu_update_replica_host(&planning->now, place->node);
        for (uint32_t k = 0; k < planning->count; k++) {
            struct candidate *one = &planning->candidates[k];

            if (one->node == host || one->node == place->node) {
                candidate_weigh(planning, one, place);
            }
        }
    }
    qsort(planning->candidates, planning->count, sizeof(*planning->candidates), candidate_cmp);
}

static const char **
candidate_names(struct mu_arena *arena, const struct candidate *candidates, uint32_t count)
{
    const char **names = mu_arena_new(arena, const char *, count);

    for (uint32_t i = 0; i < count; i++) {
        names[i] = candidates[i].name;
    }
    return names;
}

static const struct mu_snapshot *
drain_inject(const struct planning *planning, const struct candidate *candidates, uint32_t count)
{
    return mu_update_replica_inject_drain(
        &planning->now, mu_inject_update_mark(planning->arena, planning->now.snapshot,
                                              candidate_names(planning->arena, candidates, count),
                                              count, MU_UPDATE_MARK_DRAINED));
}

/* Returns the weight of what would move from 'candidate' to a node that it must leave again. */
static int64_t
repeated_moves_cost(const struct planning *planning, const struct candidate *candidate)
{
    const struct mu_snapshot *drained = drain_inject(planning, candidate, 1);
    const struct mu_plan *plan = mu_sched_plan(planning->arena, drained, MU_SCHED_AHEAD);
    int64_t weight = candidate->weight;

    for (uint32_t i = 0; i < plan->after_count; i++) {
        if (hosting_candidate_find(planning, planning->count, &plan->after[i])) {
            weight += placement_move_weight(drained->config, &plan->after[i]);
        }
    }
    for (uint32_t i = 0; i < planning->count; i++) {
        weight -= planning->candidates[i].weight;
    }
    return weight;
}

/* Returns whether candidate 'index' exists and may go as early as the first. */
static bool
has_same_rank(const struct planning *planning, uint32_t index)
{
    const struct candidate *all = planning->candidates;

    return index < planning->count && all[index].is_remote == all[0].is_remote &&
           all[index].has_primary == all[0].has_primary;
}

static void
candidates_swap(struct candidate *left, struct candidate *right)
{
    const struct candidate kept = *left;

    *left = *right;
    *right = kept;
}

/* Puts the member first whose drain causes the fewest detours. */
static void
next_member_choose(const struct planning *planning)
{
    struct candidate *all = planning->candidates;
    int64_t least =
        all[0].weight > 0 && has_same_rank(planning, 1) ? repeated_moves_cost(planning, all) : 0;

    for (uint32_t i = 1; least > 0 && i < TRIALS_MAX && has_same_rank(planning, i); i++) {
        int64_t weight = repeated_moves_cost(planning, &all[i]);

        if (weight < least) {
            least = weight;
            candidates_swap(&all[0], &all[i]);
        }
    }
}

/* Adds the resources of which 'candidate' has replicas to 'is_taken', unless one is taken. */
static bool
replicas_claim_for_batch(const struct planning *planning, const struct candidate *candidate,
                         bool *is_taken)
{
    const struct mu_plan *plan = planning->now.plan;

    for (unsigned pass = 0; candidate->has_replica && pass < 2; pass++) {
        for (uint32_t i = 0; i < plan->before_count; i++) {
            const struct mu_plan_placement *place = &plan->before[i];

            if (place->node == MU_PLAN_NONE ||
                (place->node != candidate->node &&
                 mu_update_replica_host(&planning->now, place->node) != candidate->node) ||
                !mu_update_replica_is_replica(&planning->now, place)) {
                continue;
            }
            if (pass == 0 && is_taken[place->primitive]) {
                return false;
            }
            is_taken[place->primitive] = pass == 1;
        }
    }
    return true;
}

/* Puts a batch first and returns its size. It has at most one replica of each resource, which
 * might have a quorum of its own. */
static uint32_t
batch_choose(const struct planning *planning)
{
    bool *is_taken =
        mu_arena_new(planning->arena, bool, planning->now.snapshot->config->resources_count + 1);
    uint32_t count = 0;

    for (uint32_t i = 0;
         has_same_rank(planning, i) && (i == 0 || count < planning->input->batch_size); i++) {
        if (replicas_claim_for_batch(planning, &planning->candidates[i], is_taken)) {
            candidates_swap(&planning->candidates[count++], &planning->candidates[i]);
        }
    }
    return count;
}

static const char *
node_state_obstacle_find(const struct planning *planning, uint32_t count)
{
    const struct mu_plan *plan = planning->audit->first_plan;

    for (uint32_t i = 0; i < count; i++) {
        const struct candidate *one = &planning->candidates[i];
        const struct mu_plan_node *node = &plan->nodes_before[one->node];

        if (!node->is_online || node->is_unclean || node->is_shutting_down) {
            return mu_text_make(planning->arena,
                                "node \"%s\" is not online; start it, or update only the others",
                                one->name);
        }
    }
    for (uint32_t i = 0; i < plan->before_count; i++) {
        const struct mu_plan_placement *place = &plan->before[i];
        const struct candidate *one = hosting_candidate_find(planning, count, place);

        if (one && (!place->is_managed || place->is_blocked)) {
            return mu_text_make(planning->arena,
                                "resource \"%s\" cannot leave node \"%s\": it is unmanaged, in "
                                "maintenance or blocked; run \"muster why %s\"",
                                place->resource, one->name, place->resource);
        }
    }
    return NULL;
}

/* Even without a reboot, the command might restart Corosync or the guard. */
static const char *
quorum_obstacle_find(const struct planning *planning, const struct mu_snapshot *drained,
                     const struct mu_plan *plan)
{
    struct mu_arena *arena = planning->arena;
    const struct candidate *member = planning->candidates;
    const struct mu_votes *votes = planning->audit->facts.votes;
    bool *lost = mu_arena_new(arena, bool, votes->nodes_count + 1);
    uint32_t voter = mu_votes_find_node(votes, member->name);
    const char *harm = NULL;

    if (voter == MU_CONFIG_NONE || votes->nodes_count == 1) {
        return NULL;
    }
    lost[voter] = true;
    if (!mu_votes_is_quorate_without(votes, lost)) {
        return mu_text_make(arena,
                            "the cluster would lose quorum without node \"%s\" (%u of %u votes "
                            "left); bring back or add a node or a quorum device",
                            member->name, mu_votes_total(votes, lost), votes->expected);
    }
    if (planning->audit->leases) {
        const struct mu_resets resets = mu_resets_predict_after_loss(
            arena, planning->audit->leases, mu_inject_node_lost(arena, drained, member->node), plan,
            MU_CONFIG_NONE);

        harm = mu_resets_describe_lease_loss(arena, &resets, planning->audit->leases);
    }
    return harm ? mu_text_make(arena,
                               "without node \"%s\", %s; run \"muster status\" to "
                               "find the missing voter",
                               member->name, harm)
                : NULL;
}

/* Returns whether 'plan' leaves a clone of several instances without a promoted one. */
static bool
loses_primary(const struct mu_plan *plan, uint32_t primitive)
{
    uint32_t instances = 0;
    uint32_t promoted = 0;

    for (uint32_t i = 0; i < plan->after_count; i++) {
        if (plan->after[i].primitive == primitive) {
            instances++;
            promoted += plan->after[i].role == MU_ROLE_PROMOTED;
        }
    }
    return promoted == 0 && instances > 1;
}

static const char *
promotion_obstacle_find(const struct planning *planning, uint32_t count, const struct mu_plan *plan)
{
    for (uint32_t i = 0; i < plan->before_count; i++) {
        const struct mu_plan_placement *place = &plan->before[i];
        const struct candidate *one =
            place->role == MU_ROLE_PROMOTED ? hosting_candidate_find(planning, count, place) : NULL;

        if (one && loses_primary(plan, place->primitive)) {
            return mu_text_make(planning->arena,
                                "resource \"%s\" is promoted on node \"%s\", and no replica can be "
                                "promoted; check the replication, or run \"muster node drain %s\" "
                                "to accept an outage",
                                place->resource, one->name, one->name);
        }
    }
    return NULL;
}

/* A current replica stays while another one is behind, because it might be the last. Without a
 * primary, it is not known which replicas are current. */
static const char *
replica_lag_obstacle_find(const struct planning *planning, uint32_t count)
{
    const struct mu_update_replicas *now = &planning->now;
    const struct mu_plan_placement *places = now->plan->before;

    for (uint32_t i = 0; i < now->plan->before_count; i++) {
        const struct candidate *one = hosting_candidate_find(planning, count, &places[i]);

        if (!one || !mu_update_replica_is_replica(now, &places[i])) {
            continue;
        }
        if (mu_update_replica_lacks_primary(now, &places[i])) {
            return mu_text_make(now->arena,
                                "resource \"%s\" has no promoted instance, and node \"%s\" might "
                                "have its newest data; recover or stop the resource",
                                places[i].resource, one->name);
        }
        /* A drain would discard the work of a copy. */
        if (mu_replication_read(now->arena, now->snapshot, now->plan, &places[i]).is_rejoining) {
            return mu_update_replica_describe_lag(now, &places[i]);
        }
        if (mu_update_replica_lag_evidence(now, &places[i])) {
            continue;
        }
        for (uint32_t k = 0; k < now->plan->before_count; k++) {
            const char *text = places[k].primitive == places[i].primitive
                                   ? mu_update_replica_describe_lag(now, &places[k])
                                   : NULL;

            if (text) {
                return mu_replication_read(now->arena, now->snapshot, now->plan, &places[k])
                               .is_rejoining
                           ? text
                           : mu_text_make(now->arena, "%s; repair the replica, or drain its node",
                                          text);
            }
        }
    }
    return NULL;
}

/* Returns why the first 'count' candidates must not leave together, or null. */
static const char *
drain_obstacle_find(const struct planning *planning, uint32_t count)
{
    const struct candidate *first = planning->candidates;
    const char *text = node_state_obstacle_find(planning, count);
    struct mu_audit audit = *planning->audit;
    const struct mu_audit_outcome *outcome;

    text = text ? text : replica_lag_obstacle_find(planning, count);
    audit.snapshot = drain_inject(planning, first, count);
    if (!text && (!first->is_remote || first->has_primary)) {
        const struct mu_plan *plan = mu_sched_plan(planning->arena, audit.snapshot, MU_SCHED_AHEAD);

        text = quorum_obstacle_find(planning, audit.snapshot, plan);
        text = text ? text : promotion_obstacle_find(planning, count, plan);
    }
    if (text || planning->input->may_stop) {
        return text;
    }
    outcome =
        mu_audit_run(planning->arena, &audit,
                     (struct mu_audit_event){MU_AUDIT_MAINTENANCE, first->node, MU_PLAN_NONE});
    if (outcome->level != MU_AUDIT_LOST) {
        return NULL;
    }
    if (audit.snapshot->status->nodes_count == 1) {
        return mu_text_make(planning->arena,
                            "resource \"%s\" would stop, because node \"%s\" is the only node; to "
                            "accept that, use --allow-stop",
                            outcome->losses[0].part, first->name);
    }
    return mu_text_make(planning->arena,
                        "resource \"%s\" would stop without node \"%s\": %s; let another node run "
                        "the resource, or use --allow-stop",
                        outcome->losses[0].part, first->name, outcome->losses[0].text);
}

/* Returns an obstacle to any step, or null. */
static const char *
planning_start(struct planning *planning, const struct mu_snapshot *snapshot)
{
    const struct mu_update_plan_input *input = planning->input;
    struct mu_arena *arena = planning->arena;

    if (!snapshot->is_quorate) {
        return "the cluster has no quorum; start the missing nodes";
    }
    planning->count = input->nodes_count;
    planning->candidates = mu_arena_new(arena, struct candidate, planning->count + 1);
    for (uint32_t i = 0; i < planning->count; i++) {
        uint32_t node = mu_status_find_node(snapshot->status, input->nodes[i]);

        if (node == MU_PLAN_NONE) {
            planning->culprit = i;
            return mu_text_make(arena, "node \"%s\" not found; update only the others",
                                input->nodes[i]);
        }
        planning->candidates[i] =
            (struct candidate){.name = input->nodes[i],
                               .node = node,
                               .is_remote = snapshot->status->nodes[node].is_remote,
                               .is_coordinator = node == snapshot->coordinator};
    }
    planning->audit =
        mu_audit_make_with(arena, snapshot,
                           &(struct mu_audit_facts){.votes = input->votes,
                                                    .obstacles = input->failed_drills,
                                                    .obstacles_count = input->failed_drills_count});
    planning->now =
        (struct mu_update_replicas){arena, planning->audit->snapshot, planning->audit->plan};
    return NULL;
}

static bool
is_service_up(const struct mu_plan_placement *places, uint32_t count, uint32_t primitive,
              bool is_promoted)
{
    for (uint32_t i = 0; i < count; i++) {
        if (places[i].primitive == primitive && places[i].node != MU_PLAN_NONE &&
            places[i].role >= (is_promoted ? MU_ROLE_PROMOTED : MU_ROLE_STARTED) &&
            !places[i].is_failed) {
            return true;
        }
    }
    return false;
}

/* Lists the services that move away from the first 'count' candidates. */
static struct mu_update_services
displaced_services_list(const struct planning *planning, uint32_t count)
{
    const struct mu_config *config = planning->now.snapshot->config;
    const struct mu_plan *plan = planning->now.plan;
    struct mu_update_services services = {0};

    if (planning->input->may_stop) {
        plan = mu_sched_plan(planning->arena, drain_inject(planning, planning->candidates, count),
                             MU_SCHED_AHEAD);
    }
    for (uint32_t i = 0; i < plan->before_count; i++) {
        const struct mu_plan_placement *place = &plan->before[i];
        bool is_promoted = place->role == MU_ROLE_PROMOTED;

        if (hosting_candidate_find(planning, count, place) &&
            mu_audit_bundle_is_service(config, place->primitive) &&
            is_service_up(plan->after, plan->after_count, place->primitive, is_promoted)) {
            *mu_vec_add(planning->arena, &services.list) =
                (struct mu_update_service){config->resources[place->primitive].id, is_promoted};
        }
    }
    return services;
}

static struct mu_update_services *
failbacks_list(const struct planning *planning, uint32_t count)
{
    struct mu_update_services *returns =
        mu_arena_new(planning->arena, struct mu_update_services, count);

    for (uint32_t i = 0; planning->input->has_failback && i < count; i++) {
        returns[i] = mu_update_failback_list_services(&planning->now, planning->candidates[i].node);
    }
    return returns;
}

struct mu_update_plan_step
mu_update_plan_next_batch(struct mu_arena *arena, const struct mu_update_plan_input *input)
{
    struct planning planning = {.arena = arena, .input = input};
    struct mu_update_plan_step step;
    const char *obstacle;
    uint32_t count = 1;

    if (input->nodes_count == 0) {
        return (struct mu_update_plan_step){0};
    }
    obstacle = planning_start(&planning,
                              mu_inject_update_mark(arena, input->snapshot, input->nodes,
                                                    input->nodes_count, MU_UPDATE_MARK_WAITING));
    if (obstacle) {
        return (struct mu_update_plan_step){
            .nodes = &input->nodes[planning.culprit], .nodes_count = 1, .obstacle = obstacle};
    }
    candidates_sort(&planning);
    if (planning.candidates[0].is_remote) {
        count = batch_choose(&planning);
    } else {
        next_member_choose(&planning);
    }
    obstacle = drain_obstacle_find(&planning, count);
    while (obstacle && count > 1) {
        count = (count + 1) / 2;
        obstacle = drain_obstacle_find(&planning, count);
    }
    step = (struct mu_update_plan_step){.nodes = candidate_names(arena, planning.candidates, count),
                                        .nodes_count = count,
                                        .obstacle = obstacle};
    if (!obstacle) {
        step.services = displaced_services_list(&planning, count);
        step.returns = failbacks_list(&planning, count);
    }
    return step;
}

/* Returns whether an administrator has removed or stopped 'primitive'. */
static bool
is_removed_or_disabled(const struct mu_plan *plan, uint32_t primitive)
{
    for (uint32_t i = 0; primitive != MU_CONFIG_NONE && i < plan->before_count; i++) {
        if (plan->before[i].primitive == primitive && !plan->before[i].is_disabled) {
            return false;
        }
    }
    return true;
}

/* A replica that runs might still be elected by its agent. */
static struct mu_update_plan_check
service_check(const struct planning *planning, const struct mu_update_service *service)
{
    const struct mu_plan *plan = planning->now.plan;
    bool is_promoted = service->is_promoted;
    const char *id = service->id;
    uint32_t primitive = mu_config_find_primitive(planning->now.snapshot->config, id);
    bool is_done = is_service_up(plan->before, plan->before_count, primitive, is_promoted);

    for (uint32_t i = 0; i < plan->actions_count; i++) {
        is_done &= plan->actions[i].primitive != primitive ||
                   plan->actions[i].task != (is_promoted ? MU_TASK_PROMOTE : MU_TASK_START);
    }
    if (is_done || is_removed_or_disabled(plan, primitive)) {
        return (struct mu_update_plan_check){MU_UPDATE_PLAN_READY, NULL};
    }
    if (planning->audit->tally.running[primitive] == 0) {
        return (struct mu_update_plan_check){
            MU_UPDATE_PLAN_FAILED,
            mu_text_make(planning->arena,
                         "resource \"%s\" cannot start on another node; run \"muster why %s\"", id,
                         id)};
    }
    return (struct mu_update_plan_check){
        MU_UPDATE_PLAN_WAITING,
        mu_text_make(planning->arena, "resource \"%s\" has not %s on another node", id,
                     is_promoted ? "been promoted" : "started")};
}

/* Returns the worst result. During an election, what depends on the primary has no place yet. */
static struct mu_update_plan_check
services_check(const struct planning *planning, const struct mu_update_services *services)
{
    struct mu_update_plan_check worst = {MU_UPDATE_PLAN_READY, NULL};

    for (size_t i = 0; services && i < services->list.count; i++) {
        const struct mu_update_plan_check check = service_check(planning, &services->list.items[i]);

        if (services->list.items[i].is_promoted && check.state != MU_UPDATE_PLAN_READY) {
            return check;
        }
        worst = check.state > worst.state ? check : worst;
    }
    return worst;
}

/* Until a drained synchronous standby has a successor, the database cannot fail over. */
static const char *
sync_standby_obstacle_find(const struct mu_update_replicas *now)
{
    for (uint32_t i = 0; i < now->plan->before_count; i++) {
        const struct mu_plan_placement *place = &now->plan->before[i];

        if (mu_update_replica_is_replica(now, place) && mu_update_replica_awaits_sync(now, place)) {
            return mu_text_make(now->arena, "resource \"%s\" has no synchronous standby yet",
                                place->resource);
        }
    }
    return NULL;
}

/* The drained nodes cannot leave because of 'obstacle'. They wait for the missing voter only if no
 * service is down that they could run. */
static struct mu_update_plan_check
outage_check(const struct planning *planning, const char *obstacle)
{
    const struct mu_update_plan_input *input = planning->input;
    const struct mu_plan *drained = planning->audit->plan;
    const struct mu_snapshot *released = mu_inject_update_mark(
        planning->arena, input->snapshot, input->nodes, input->nodes_count, MU_UPDATE_MARK_WAITING);
    const struct mu_plan *plan = mu_audit_make(planning->arena, released)->plan;

    for (uint32_t i = 0; i < plan->before_count; i++) {
        const struct mu_plan_placement *place = &plan->before[i];

        if (place->primitive != MU_CONFIG_NONE &&
            is_service_up(place, 1, place->primitive, false) &&
            mu_audit_bundle_is_service(released->config, place->primitive) &&
            !is_service_up(drained->before, drained->before_count, place->primitive,
                           place->role == MU_ROLE_PROMOTED)) {
            return (struct mu_update_plan_check){
                MU_UPDATE_PLAN_FAILED,
                mu_text_make(planning->arena, "resource \"%s\" needs this node, and %s",
                             place->resource, obstacle)};
        }
    }
    return (struct mu_update_plan_check){MU_UPDATE_PLAN_WAITING, obstacle};
}

struct mu_update_plan_check
mu_update_plan_check_drain(struct mu_arena *arena, const struct mu_update_plan_input *input,
                           const struct mu_update_services *services)
{
    struct planning planning = {.arena = arena, .input = input};
    const char *text = planning_start(&planning, input->snapshot);
    struct mu_update_plan_check check;
    const struct mu_plan *plan;

    if (!planning.audit) {
        return (struct mu_update_plan_check){MU_UPDATE_PLAN_WAITING, text};
    }
    plan = planning.audit->first_plan;
    planning.now = (struct mu_update_replicas){arena, input->snapshot, plan};
    check = services_check(&planning, services);
    text = sync_standby_obstacle_find(&planning.now);
    if (!text && planning.count > 0) {
        text = quorum_obstacle_find(&planning, planning.audit->snapshot, planning.audit->plan);
        check =
            text && check.state != MU_UPDATE_PLAN_FAILED ? outage_check(&planning, text) : check;
    }
    return text && check.state != MU_UPDATE_PLAN_FAILED
               ? (struct mu_update_plan_check){MU_UPDATE_PLAN_WAITING, text}
               : check;
}
