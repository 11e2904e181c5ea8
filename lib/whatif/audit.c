/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "whatif/audit.h"

#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/limits.h"
#include "base/panic.h"
#include "base/text.h"
#include "base/vec.h"
#include "explain/annotate.h"
#include "explain/why.h"
#include "explain/why_bundle.h"
#include "model/address_link.h"
#include "model/config_bundle.h"
#include "model/device.h"
#include "model/failure_mark.h"
#include "model/lookup.h"
#include "model/params.h"
#include "model/stateless.h"
#include "sched/replication.h"
#include "sched/sched.h"
#include "whatif/audit_bundle.h"
#include "whatif/fenceable.h"
#include "whatif/inject.h"
#include "whatif/link_loss.h"

enum {
    ROUNDS_MAX = 4,     /* Plans until a cluster is at rest, or never is. */
    RETRIES_MAX = 16,   /* Further plans after starts that fail as in a drill. */
    REASONS_MAX = 64,   /* Sentences per outcome; the table shows fewer. */
    PAIR_NODES_MIN = 3, /* Of two nodes nothing is left. */
};

static void
at_rest(struct mu_arena *arena, struct mu_audit *audit)
{
    for (unsigned round = 0;; round++) {
        audit->plan = mu_sched_plan(arena, audit->snapshot, MU_SCHED_AHEAD);
        if (round == 0) {
            audit->first_plan = audit->plan;
        }
        if (mu_plan_is_empty(audit->plan) || round == ROUNDS_MAX) {
            return;
        }
        audit->snapshot = mu_inject_plan(arena, audit->snapshot, audit->plan);
    }
}

static bool
is_voter(const struct mu_snapshot *snapshot, uint32_t node)
{
    return !snapshot->status->nodes[node].is_remote;
}

static bool
is_here(const struct mu_snapshot *snapshot, uint32_t node)
{
    const struct mu_status_node *status = &snapshot->status->nodes[node];

    return status->is_remote ? status->remote_state == MU_REMOTE_STATE_ONLINE
                             : status->is_member && status->join == MU_JOIN_MEMBER;
}

/* Tells whether the failure of 'node' is simulated, alone or 'is_paired' with another. */
static bool
is_tried(const struct mu_audit *audit, uint32_t node, bool is_paired)
{
    return is_voter(audit->snapshot, node)
               ? is_here(audit->snapshot, node)
               : audit->remotes.is_tried[node] && (!is_paired || audit->remotes.has_pairs);
}

static void
votes_count(struct mu_audit *audit)
{
    for (uint32_t i = 0; i < audit->snapshot->status->nodes_count; i++) {
        if (is_voter(audit->snapshot, i)) {
            audit->votes++;
            audit->members += is_here(audit->snapshot, i);
        }
    }
}

static void
tally_init(struct mu_arena *arena, const struct mu_config *config,
           struct mu_audit_tally *tally)
{
    tally->running = mu_arena_new(arena, uint32_t, config->resources_count + 1);
    tally->promoted =
        mu_arena_new(arena, uint32_t, config->resources_count + 1);
}

/* A container counts for its bundle too. */
static void
tally_add(struct mu_audit_tally *tally, const struct mu_config *config,
          const struct mu_plan_placement *place)
{
    uint32_t bundle = mu_audit_bundle_of_container(config, place->primitive);

    tally->running[place->primitive]++;
    tally->promoted[place->primitive] += place->role == MU_ROLE_PROMOTED;
    if (bundle != MU_CONFIG_NONE) {
        tally->running[bundle]++;
    }
}

static bool
is_up(const struct mu_snapshot *snapshot, const struct mu_plan *plan,
      const struct mu_plan_placement *place)
{
    return place->node != MU_PLAN_NONE && place->primitive != MU_CONFIG_NONE &&
           place->role >= MU_ROLE_STARTED && !place->is_failed &&
           !mu_address_link_is_lost(mu_address_link_get(snapshot, place->primitive, place->node).state) &&
           (is_voter(snapshot, place->node) ? is_here(snapshot, place->node)
                                            : plan->nodes_after[place->node].is_online &&
                                                  !plan->nodes_after[place->node].is_unclean);
}

static bool
is_fence_device(const struct mu_config *config, uint32_t index)
{
    return config->resources[index].kind == MU_RESOURCE_PRIMITIVE &&
           config->resources[index].agent_class == MU_AGENT_FENCE;
}

static void
events_make(struct mu_arena *arena, struct mu_audit *audit)
{
    const struct mu_snapshot *snapshot = audit->snapshot;
    uint32_t nodes_count = snapshot->status->nodes_count;
    MU_VEC(struct mu_audit_event) events = {0};

    for (uint32_t i = 0; i < nodes_count; i++) {
        if (is_tried(audit, i, false)) {
            *mu_vec_add(arena, &events) =
                (struct mu_audit_event){MU_AUDIT_NODE, i, MU_PLAN_NONE};
            *mu_vec_add(arena, &events) =
                (struct mu_audit_event){MU_AUDIT_MAINTENANCE, i, MU_PLAN_NONE};
        }
        for (uint32_t k = i + 1;
             audit->members >= PAIR_NODES_MIN && is_tried(audit, i, true) && k < nodes_count; k++) {
            if (is_tried(audit, k, true)) {
                *mu_vec_add(arena, &events) =
                    (struct mu_audit_event){MU_AUDIT_PAIR, i, k};
            }
        }
    }
    for (uint32_t i = 0; i < snapshot->config->resources_count; i++) {
        if (is_fence_device(snapshot->config, i)) {
            if (snapshot->config->options.fencing_enabled &&
                mu_device_is_enabled(snapshot->config, i) &&
                !mu_lease_is_device(snapshot->config, i)) {
                *mu_vec_add(arena, &events) =
                    (struct mu_audit_event){MU_AUDIT_DEVICE, i, MU_PLAN_NONE};
            }
        } else if (audit->tally.running[i] > 0 &&
                   (snapshot->config->resources[i].bundle ||
                    mu_audit_bundle_is_service(snapshot->config, i))) {
            *mu_vec_add(arena, &events) =
                (struct mu_audit_event){MU_AUDIT_RESOURCE, i, MU_PLAN_NONE};
        }
    }
    for (uint32_t i = 0; audit->leases && i < audit->leases->arbiters_count; i++) {
        *mu_vec_add(arena, &events) = (struct mu_audit_event){MU_AUDIT_ARBITER, i, MU_PLAN_NONE};
    }
    if (audit->leases && mu_resets_predict_if_isolated(arena, audit->leases, audit->plan).count > 0) {
        *mu_vec_add(arena, &events) = (struct mu_audit_event){MU_AUDIT_NETWORK, 0, MU_PLAN_NONE};
    }
    audit->events = events.items;
    audit->events_count = (uint32_t)events.count;
}

const struct mu_audit *
mu_audit_make(struct mu_arena *arena, const struct mu_snapshot *snapshot)
{
    return mu_audit_make_with(arena, snapshot, &(struct mu_audit_facts){0});
}

/* A cluster that is quorate with fewer votes than assumed has a lower number of
 * expected votes. */
static const struct mu_votes *
votes_assume(struct mu_arena *arena, const struct mu_snapshot *snapshot)
{
    struct mu_votes *votes = mu_votes_make_default(arena, snapshot->status);

    if (snapshot->is_quorate && !mu_votes_is_quorate_without(votes, NULL)) {
        votes->expected = mu_votes_total(votes, NULL);
    }
    return votes;
}

/* A crash loop and a failed live drill count like a failed drill. Where bans expire, a loop that is
 * over counts only as long as its failures do. */
static bool
is_obstacle(const struct mu_status_node *node, struct mu_failure_mark mark)
{
    if (mark.cause == MU_SERIES_CRASH && mark.phase == MU_SERIES_STABLE) {
        mark.count = mu_failure_sum_counts(node->attributes, node->attributes_count, mark.resource);
    }
    return mark.kind == MU_MARK_DRILL || (mark.is_loop && mark.count >= MU_FAILURE_LOOP_COUNT &&
                                          !mu_failure_mark_is_repaired(&mark));
}

void
mu_audit_add_obstacles(struct mu_arena *arena, const struct mu_status *status,
                       enum mu_audit_marks marks, struct mu_audit_facts *facts)
{
    MU_VEC(struct mu_audit_obstacle) all = {0};

    for (uint32_t i = 0; i < facts->obstacles_count; i++) {
        *mu_vec_add(arena, &all) = facts->obstacles[i];
    }
    for (uint32_t i = 0; i < status->nodes_count; i++) {
        const struct mu_status_node *node = &status->nodes[i];
        struct mu_failure_mark mark;
        uint32_t at = 0;

        while (mu_failure_mark_next(node->attributes, node->attributes_count, &at, &mark)) {
            if (marks == MU_AUDIT_MARKS_UNTESTED ? mark.kind == MU_MARK_UNTESTED
                                                 : is_obstacle(node, mark)) {
                *mu_vec_add(arena, &all) = (struct mu_audit_obstacle){
                    .resource = mu_arena_strndup(arena, mark.resource, strcspn(mark.resource, ":")),
                    .node = node->name,
                    .is_fatal = mark.kind == MU_MARK_DRILL && mark.is_here};
            }
        }
    }
    facts->obstacles = all.items;
    facts->obstacles_count = (uint32_t)all.count;
}

static bool
is_missing_until_timeout(const struct mu_snapshot *snapshot,
                         const struct mu_status_resource *history)
{
    const bool is_missing = history->ops_count > 0 &&
                            MU_ALL(op, history->ops, history->ops_count,
                                   op->task == MU_OP_TASK_MONITOR && op->key.interval_ms == 0 &&
                                       op->rc == MU_RC_NOT_INSTALLED);
    const uint32_t index =
        is_missing ? mu_config_find_resource(snapshot->config, history->id) : MU_CONFIG_NONE;

    return index != MU_CONFIG_NONE &&
           mu_lookup_meta(snapshot->config, index, snapshot->now_ms, "failure-timeout");
}

static void
probes_repeat(struct mu_arena *arena, const struct mu_snapshot *snapshot,
              struct mu_status_node *node)
{
    struct mu_status_resource *histories =
        mu_arena_copy(arena, node->resources, node->resources_count * sizeof(*histories));

    for (uint32_t i = 0; i < node->resources_count; i++) {
        if (is_missing_until_timeout(snapshot, &histories[i])) {
            struct mu_status_op *ops =
                mu_arena_copy(arena, histories[i].ops, histories[i].ops_count * sizeof(*ops));

            for (uint32_t k = 0; k < histories[i].ops_count; k++) {
                ops[k].last_change_ms = snapshot->now_ms;
            }
            histories[i].ops = ops;
        }
    }
    node->resources = histories;
}

/* A failure-timeout ends the ban of a node that lacks the software, but installs nothing. The next
 * probe is therefore assumed to fail again. */
static const struct mu_snapshot *
missing_software_keep(struct mu_arena *arena, const struct mu_snapshot *snapshot)
{
    struct mu_status *status = NULL;
    struct mu_snapshot *copy = NULL;

    for (uint32_t i = 0; i < snapshot->status->nodes_count; i++) {
        const struct mu_status_node *node = &snapshot->status->nodes[i];

        if (!MU_ANY(one, node->resources, node->resources_count,
                    is_missing_until_timeout(snapshot, one))) {
            continue;
        }
        if (!status) {
            copy = mu_arena_copy(arena, snapshot, sizeof(*copy));
            copy->status = status = mu_arena_copy(arena, snapshot->status, sizeof(*status));
            status->nodes =
                mu_arena_copy(arena, status->nodes, status->nodes_count * sizeof(*status->nodes));
        }
        probes_repeat(arena, snapshot, &status->nodes[i]);
    }
    return copy ? copy : snapshot;
}

const struct mu_audit *
mu_audit_make_with(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                   const struct mu_audit_facts *facts)
{
    struct mu_audit *audit = mu_arena_new(arena, struct mu_audit, 1);

    audit->snapshot = missing_software_keep(arena, snapshot);
    audit->facts = *facts;
    mu_audit_add_obstacles(arena, snapshot->status, MU_AUDIT_MARKS_FAILED, &audit->facts);
    at_rest(arena, audit);
    audit->snapshot = mu_audit_remote_fill_node_states(arena, audit->snapshot, audit->plan);
    if (!facts->votes) {
        audit->facts.votes = votes_assume(arena, audit->snapshot);
    }
    audit->leases = mu_leases_make(arena, audit->snapshot, facts->votes);
    audit->remotes = mu_audit_remote_choose_sample(arena, audit->snapshot, audit->leases);
    votes_count(audit);
    tally_init(arena, snapshot->config, &audit->tally);
    for (uint32_t i = 0; i < audit->plan->after_count; i++) {
        const struct mu_plan_placement *place = &audit->plan->after[i];

        if (is_up(audit->snapshot, audit->plan, place)) {
            tally_add(&audit->tally, snapshot->config, place);
        }
    }
    events_make(arena, audit);
    return audit;
}

/* One event on its way to an outcome. */
struct trial {
    struct mu_arena *arena;
    const struct mu_audit *audit;
    const struct mu_snapshot *snapshot; /* After the event. */
    const struct mu_leases *leases;     /* Likewise; or null. */
    const struct mu_plan *plan; /* Null if a device, an arbiter or the network fails. */
    const char **obstacles; /* Per action: what it waits for in vain, or null. */
    uint32_t unfenceable; /* A node that cannot be fenced, or NONE. */
    const uint32_t *lost; /* The nodes that crash. */
    uint32_t lost_count;
    uint32_t votes_left;
    MU_VEC(struct mu_audit_obstacle) failed_drills; /* Those that have counted. */
    struct mu_audit_tally tally;
    struct mu_audit_outcome *outcome;
    uint32_t reasons_count;
    MU_VEC(struct mu_audit_loss) losses;
};

static struct mu_audit_fault
fault_find(const struct mu_audit *audit, uint32_t node)
{
    const char *name = audit->snapshot->status->nodes[node].name;

    for (uint32_t i = 0; i < audit->facts.faults_count; i++) {
        if (strcmp(audit->facts.faults[i].node, name) == 0) {
            return audit->facts.faults[i];
        }
    }
    return (struct mu_audit_fault){.node = name};
}

/* Tells whether the fencing of 'node' can depend on what fails in 'trial'. A remote node has no
 * part in the votes, and there may be a device for each one. */
static bool
may_depend_on(const struct trial *trial, uint32_t node)
{
    const struct mu_snapshot *snapshot = trial->snapshot;
    const struct mu_audit_event *event = &trial->outcome->event;
    const struct mu_params_context device = {
        .config = snapshot->config, .resource = event->first, .now_ms = snapshot->now_ms};

    return is_voter(snapshot, node) ||
           (event->kind == MU_AUDIT_DEVICE && mu_audit_remote_is_machine(snapshot, node) &&
            mu_device_knows(trial->arena, &device, snapshot->status->nodes[node].name, NULL));
}

/* A device, a witness or a disk is missed when a node is to be fenced, not before. */
static void
fencing_compare(struct trial *trial, const struct mu_fenceable *after, const char *cause)
{
    const struct mu_snapshot *snapshot = trial->snapshot;
    const struct mu_fenceable before = {snapshot, trial->audit->leases, NULL, false};

    for (uint32_t i = 0; i < snapshot->status->nodes_count; i++) {
        const char *name = snapshot->status->nodes[i].name;

        if (!may_depend_on(trial, i) || mu_fenceable_can_fence_node(after, i, trial->arena) ||
            !mu_fenceable_can_fence_node(&before, i, trial->arena)) {
            continue;
        }
        *mu_vec_add(trial->arena, &trial->losses) = (struct mu_audit_loss){
            .level = MU_AUDIT_DEGRADED,
            .service = name,
            .part = name,
            .text = mu_text_make(trial->arena,
                                 "%s; if the node fails, its resources are not recovered", cause)};
    }
}

static void
device_fail(struct trial *trial, uint32_t device)
{
    const struct mu_snapshot *snapshot = trial->snapshot;
    bool *broken =
        mu_arena_new(trial->arena, bool, snapshot->config->resources_count + 1);

    broken[device] = true;
    fencing_compare(trial, &(struct mu_fenceable){snapshot, trial->leases, broken, false},
                    "no other fence device can fence this node");
}

static struct mu_snapshot *
nodes_lose(struct trial *trial)
{
    const struct mu_votes *votes = trial->audit->facts.votes;
    bool *lost = mu_arena_new(trial->arena, bool, votes->nodes_count + 1);
    const struct mu_snapshot *before = trial->snapshot;
    struct mu_snapshot *next = NULL;

    for (uint32_t i = 0; i < trial->lost_count; i++) {
        uint32_t node = trial->lost[i];
        uint32_t voter = mu_votes_find_node(votes, before->status->nodes[node].name);

        if (voter != MU_CONFIG_NONE) {
            lost[voter] = true;
        }
        next = mu_inject_node_lost(trial->arena, next ? next : before, node);
    }
    mu_assert(next);
    trial->votes_left = mu_votes_total(votes, lost);
    next->is_quorate = before->is_quorate && mu_votes_is_quorate_without(votes, lost);
    return next;
}

/* Loses the nodes of the event, and those that reset themselves without them. */
static struct mu_snapshot *
nodes_crash(struct trial *trial)
{
    struct mu_snapshot *next = nodes_lose(trial);
    struct mu_resets *resets = &trial->outcome->resets;
    uint32_t *lost;

    if (!trial->leases) {
        return next;
    }
    *resets = mu_resets_predict_after_loss(trial->arena, trial->leases, next, trial->audit->plan,
                               MU_CONFIG_NONE);
    trial->leases = resets->leases;
    lost = mu_arena_new(trial->arena, uint32_t, trial->lost_count + resets->count);
    memcpy(lost, trial->lost, trial->lost_count * sizeof(*lost));
    memcpy(lost + trial->lost_count, resets->nodes, resets->count * sizeof(*lost));
    trial->lost = lost;
    trial->lost_count += resets->count;
    return mu_resets_inject_lapsed_leases(trial->arena, resets,
                                   resets->count > 0 ? nodes_lose(trial) : next);
}

/* Returns, by resource, the fence devices that no remaining node may run. */
static const bool *
devices_stranded(const struct trial *trial)
{
    const struct mu_snapshot *snapshot = trial->snapshot;
    const struct mu_config *config = snapshot->config;
    bool *stranded =
        mu_arena_new(trial->arena, bool, config->resources_count + 1);

    for (uint32_t i = 0; i < config->resources_count; i++) {
        stranded[i] = is_fence_device(config, i);
        for (uint32_t k = 0; stranded[i] && k < snapshot->status->nodes_count;
             k++) {
            stranded[i] = !is_voter(snapshot, k) || !is_here(snapshot, k) ||
                          mu_device_is_banned(&(struct mu_params_context){
                              .config = config,
                              .resource = i,
                              .node = &snapshot->status->nodes[k],
                              .now_ms = snapshot->now_ms});
        }
    }
    return stranded;
}

/* Returns why the remaining nodes cannot fence 'node', or null. */
static const char *
fence_fault(const struct trial *trial, uint32_t node)
{
    struct mu_audit_fault fault = fault_find(trial->audit, node);
    const struct mu_fenceable means = {trial->snapshot, trial->leases, devices_stranded(trial),
                                       false};
    const char *why = mu_fenceable_explain(&means, node, fault.fencing,
                                           "no other node can run its fence device", trial->arena);

    if (why && trial->leases && trial->leases->nodes[node].is_covered) {
        /* A guard's report can have several parts, which do not fit in parentheses. */
        return mu_text_make(trial->arena, "%s cannot be fenced: %s", fault.node, why);
    }
    return why ? mu_text_make(trial->arena, "%s cannot be fenced (%s)",
                              fault.node, why)
               : NULL;
}

static bool
has_no_member_left(const struct trial *trial)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < trial->lost_count; i++) {
        count += is_voter(trial->snapshot, trial->lost[i]) ? 1 : 0;
    }
    return trial->lost_count > 0 && count >= trial->audit->members;
}

/* A remote node that runs nothing is written off without fencing, and so are stateless
 * resources. */
static bool
needs_fencing(const struct trial *trial, uint32_t node)
{
    const struct mu_plan *plan = trial->audit->plan;
    bool is_busy = is_voter(trial->snapshot, node);

    for (uint32_t i = 0; !is_busy && i < plan->after_count; i++) {
        is_busy = plan->after[i].node == node;
    }
    return is_busy &&
           !mu_stateless_applies_to_all(trial->snapshot->config, trial->snapshot->now_ms);
}

/* Returns the first 'count' lost nodes: "n1, n2 and n3". */
static const char *
lost_names_format(const struct trial *trial, uint32_t count)
{
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, trial->arena);
    for (uint32_t i = 0; i < count; i++) {
        const char *separator = i + 1 < count ? ", " : " and ";

        mu_text_buffer_add(&text, "%s%s", i > 0 ? separator : "",
                           trial->snapshot->status->nodes[trial->lost[i]].name);
    }
    return text.data;
}

/* Returns what stands in the way of any recovery, or null. */
static const char *
recovery_fault(const struct trial *trial)
{
    const struct mu_snapshot *snapshot = trial->snapshot;
    const struct mu_votes *votes = trial->audit->facts.votes;

    if (trial->outcome->resets.count > 0) {
        const uint32_t count = trial->lost_count - trial->outcome->resets.count;

        return mu_text_make(trial->arena, "if %s %s, then %s", lost_names_format(trial, count),
                            count == 1 ? "fails" : "fail", trial->outcome->resets.text);
    }
    if (has_no_member_left(trial)) {
        return "no other node is online";
    }
    if (!snapshot->is_quorate) {
        return mu_text_make(
            trial->arena, "quorum would be lost without %s (%u of %u votes would remain)",
            lost_names_format(trial, trial->lost_count), trial->votes_left,
            votes->expected);
    }
    for (uint32_t i = 0;
         snapshot->config->options.fencing_enabled && i < trial->lost_count;
         i++) {
        const char *fault =
            needs_fencing(trial, trial->lost[i]) ? fence_fault(trial, trial->lost[i]) : NULL;

        if (fault) {
            return fault;
        }
    }
    for (uint32_t i = 0; i < snapshot->status->nodes_count; i++) {
        struct mu_audit_fault fault = fault_find(trial->audit, i);

        if (fault.disk && is_here(snapshot, i)) {
            return mu_text_make(trial->arena,
                                "%s cannot write to its state "
                                "directory (%s)",
                                fault.node, fault.disk);
        }
    }
    return NULL;
}

/* Where the primitive runs; of several instances, the promoted one; of a bundle, a container. */
static const struct mu_plan_placement *
place_of(const struct mu_audit *audit, uint32_t primitive)
{
    const struct mu_plan_placement *found = NULL;

    for (uint32_t i = 0; i < audit->plan->after_count; i++) {
        const struct mu_plan_placement *place = &audit->plan->after[i];

        if (is_up(audit->snapshot, audit->plan, place) &&
            (place->primitive == primitive ||
             mu_audit_bundle_of_container(audit->snapshot->config, place->primitive) ==
                 primitive) &&
            (!found || place->role > found->role)) {
            found = place;
        }
    }
    return found;
}

static void
event_happen(struct trial *trial, struct mu_audit_event event)
{
    const struct mu_audit *audit = trial->audit;
    const struct mu_plan_placement *place;
    struct mu_snapshot *next =
        mu_arena_copy(trial->arena, trial->snapshot, sizeof(*next));

    switch (event.kind) {
    case MU_AUDIT_NODE:
    case MU_AUDIT_PAIR:
        next = nodes_crash(trial);
        break;
    case MU_AUDIT_RESOURCE:
        place = place_of(audit, event.first);
        mu_assert(place);
        next = mu_inject_resource_failed(trial->arena, trial->snapshot,
                                         place->node, place->resource, true);
        break;
    case MU_AUDIT_MAINTENANCE:
        next =
            mu_inject_node_standby(trial->arena, trial->snapshot, event.first);
        break;
    case MU_AUDIT_DEVICE:
    case MU_AUDIT_ARBITER:
    case MU_AUDIT_NETWORK:
        mu_unreachable();
    }
    next->had_quorum = true;
    trial->snapshot = next;
    trial->outcome->has_quorum = next->is_quorate;
}

/* What waits for the fencing of a node that no device can switch waits for
 * ever. */
static void
blocked_find(struct trial *trial)
{
    const struct mu_plan *plan = trial->plan;

    trial->obstacles =
        mu_arena_new(trial->arena, const char *, plan->actions_count + 1);
    for (uint32_t i = 0; i < plan->actions_count; i++) {
        const struct mu_action *action = &plan->actions[i];

        if (action->kind == MU_ACTION_FENCE &&
            action->task != MU_TASK_FENCE_ON &&
            fence_fault(trial, action->node)) {
            trial->obstacles[i] = "fencing";
            trial->unfenceable = action->node;
        }
    }
    mu_plan_propagate(plan, trial->obstacles);
}

static bool
starts_in_vain(const struct trial *trial, const struct mu_plan_placement *place)
{
    const struct mu_plan *plan = trial->plan;

    for (uint32_t i = 0;
         trial->unfenceable != MU_PLAN_NONE && i < plan->actions_count; i++) {
        const struct mu_action *action = &plan->actions[i];

        if (trial->obstacles[i] && action->kind == MU_ACTION_RESOURCE &&
            action->node == place->node &&
            action->primitive == place->primitive &&
            (action->task == MU_TASK_START ||
             (action->task == MU_TASK_PROMOTE &&
              place->role == MU_ROLE_PROMOTED)) &&
            strcmp(action->op.resource, place->resource) == 0) {
            return true;
        }
    }
    return false;
}

/* It was to move, and its stop waits for ever with its start: it runs on. */
static bool
runs_on(const struct trial *trial, const struct mu_plan_placement *place)
{
    const struct mu_plan *plan = trial->plan;

    for (uint32_t i = 0; i < plan->actions_count; i++) {
        const struct mu_action *action = &plan->actions[i];

        if (trial->obstacles[i] && action->kind == MU_ACTION_RESOURCE &&
            action->primitive == place->primitive &&
            (action->task == MU_TASK_STOP || action->task == MU_TASK_DEMOTE ||
             action->task == MU_TASK_MIGRATE_TO) &&
            is_here(trial->snapshot, action->node) &&
            strcmp(action->op.resource, place->resource) == 0 &&
            (!place->instance || !action->instance ||
             strcmp(action->instance, place->instance) == 0)) {
            return true;
        }
    }
    return false;
}

/* A simulated stop replaces the failure in the history, so the trial must remember a fatal one. */
static bool
has_failed_fatally(const struct trial *trial, const char *resource)
{
    return MU_ANY(drill, trial->failed_drills.items, trial->failed_drills.count,
                  drill->is_fatal && mu_text_equal(drill->resource, resource));
}

/* Returns the failed drill by which the plan's start or promotion of 'place' fails, or null. */
static const struct mu_audit_obstacle *
failed_drill_find(const struct trial *trial, const struct mu_plan_placement *place)
{
    const struct mu_audit_facts *facts = &trial->audit->facts;

    for (uint32_t i = 0; i < facts->obstacles_count; i++) {
        const struct mu_audit_obstacle *one = &facts->obstacles[i];
        bool applies =
            mu_text_equal(one->resource, trial->snapshot->config->resources[place->primitive].id) &&
            (mu_text_equal(one->node, trial->snapshot->status->nodes[place->node].name) ||
             has_failed_fatally(trial, one->resource));

        for (uint32_t k = 0; applies && k < trial->plan->actions_count; k++) {
            const struct mu_action *action = &trial->plan->actions[k];

            if (action->primitive == place->primitive && action->node == place->node &&
                (action->task == MU_TASK_START || action->task == MU_TASK_PROMOTE ||
                 action->task == MU_TASK_MIGRATE_FROM)) {
                return one;
            }
        }
    }
    return NULL;
}

/* Lets these actions fail, so that the scheduler tries the next node. Returns whether
 * there were any. */
static bool
failed_drills_inject(struct trial *trial)
{
    const struct mu_snapshot *next = NULL;

    for (uint32_t i = 0; trial->audit->facts.obstacles_count > 0 && i < trial->plan->after_count;
         i++) {
        const struct mu_plan_placement *place = &trial->plan->after[i];
        const struct mu_audit_obstacle *found =
            is_up(trial->snapshot, trial->plan, place) ? failed_drill_find(trial, place) : NULL;

        if (found) {
            *mu_vec_add(trial->arena, &trial->failed_drills) = *found;
            next = mu_inject_op_failed(
                trial->arena,
                next ? next : mu_inject_plan(trial->arena, trial->snapshot, trial->plan),
                place->node,
                &(struct mu_inject_failure){
                    {.id = place->resource}, place->primitive, "start", found->is_fatal});
        }
    }
    trial->snapshot = next ? next : trial->snapshot;
    return next != NULL;
}

/* Returns the first node on which a failed drill has kept 'resource' from starting, or null. */
static const char *
failed_drill_node(const struct trial *trial, const char *resource)
{
    for (size_t i = 0; i < trial->failed_drills.count; i++) {
        if (mu_text_equal_or_null(trial->failed_drills.items[i].resource, resource)) {
            return trial->failed_drills.items[i].node;
        }
    }
    return NULL;
}

static void
trial_tally(struct trial *trial)
{
    tally_init(trial->arena, trial->snapshot->config, &trial->tally);
    for (uint32_t i = 0; i < trial->plan->after_count; i++) {
        const struct mu_plan_placement *place = &trial->plan->after[i];

        if (is_up(trial->snapshot, trial->plan, place) && !failed_drill_find(trial, place) &&
            (!starts_in_vain(trial, place) || runs_on(trial, place))) {
            tally_add(&trial->tally, trial->snapshot->config, place);
        }
    }
}

static bool
is_short(const struct trial *trial)
{
    const struct mu_audit_tally *old = &trial->audit->tally;

    for (uint32_t i = 0; i < trial->snapshot->config->resources_count; i++) {
        if (trial->snapshot->config->resources[i].remote_node == MU_CONFIG_NONE &&
            (trial->tally.running[i] < old->running[i] ||
             trial->tally.promoted[i] < old->promoted[i])) {
            return true;
        }
    }
    return false;
}

/* What one plan leaves undone, such as the rest after a probe, the next one may
 * do. Most events need one. */
static void
trial_settle(struct trial *trial)
{
    unsigned retries = 0;

    for (unsigned round = 1;; round++) {
        trial->plan = mu_annotate_plan(trial->arena, trial->snapshot, MU_SCHED_AHEAD);
        if (round == 1 && trial->outcome->event.kind == MU_AUDIT_NODE) {
            trial->outcome->shifts =
                mu_rebalance_list_moves(trial->arena, trial->snapshot, trial->plan);
        }
        blocked_find(trial);
        trial_tally(trial);
        if (trial->unfenceable == MU_PLAN_NONE && retries < RETRIES_MAX &&
            failed_drills_inject(trial)) {
            retries++;
            continue;
        }
        if (round == ROUNDS_MAX + retries || retries == RETRIES_MAX ||
            trial->unfenceable != MU_PLAN_NONE ||
            mu_plan_is_empty(trial->plan) || !is_short(trial)) {
            return;
        }
        trial->snapshot =
            mu_inject_plan(trial->arena, trial->snapshot, trial->plan);
    }
}

/* Primitives that run on a node where they did not. */
static void
moves_count(struct trial *trial)
{
    const struct mu_audit *audit = trial->audit;
    const struct mu_config *config = trial->snapshot->config;
    uint32_t nodes_count = trial->snapshot->status->nodes_count;
    bool *was_there = mu_arena_new(
        trial->arena, bool,
        (size_t)nodes_count * trial->snapshot->config->resources_count + 1);

    for (uint32_t i = 0; i < audit->plan->after_count; i++) {
        const struct mu_plan_placement *place = &audit->plan->after[i];

        if (is_up(audit->snapshot, audit->plan, place)) {
            was_there[(size_t)place->primitive * nodes_count + place->node] =
                true;
        }
    }
    for (uint32_t i = 0; i < trial->plan->after_count; i++) {
        const struct mu_plan_placement *place = &trial->plan->after[i];

        if (is_up(trial->snapshot, trial->plan, place) && !starts_in_vain(trial, place) &&
            (mu_audit_bundle_is_service(config, place->primitive) ||
             mu_audit_bundle_of_container(config, place->primitive) != MU_CONFIG_NONE) &&
            !was_there[(size_t)place->primitive * nodes_count + place->node]) {
            trial->outcome->moved_count++;
        }
    }
}

static void
loss_add(struct trial *trial, enum mu_audit_level level, uint32_t primitive,
         const char *text)
{
    const struct mu_config *config = trial->snapshot->config;
    uint32_t service = mu_config_outermost(config, primitive);

    *mu_vec_add(trial->arena, &trial->losses) =
        (struct mu_audit_loss){.level = level,
                               .service = config->resources[service].id,
                               .part = config->resources[primitive].id,
                               .text = text};
}

/* The instance that is to run and does not. */
static uint32_t
unplaced_find(const struct mu_snapshot *snapshot, const struct mu_plan *plan,
              uint32_t primitive, const char **ret_reason)
{
    for (uint32_t i = 0; i < plan->after_count; i++) {
        const struct mu_plan_placement *place = &plan->after[i];

        if (place->primitive == primitive &&
            (place->node == MU_PLAN_NONE || place->role <= MU_ROLE_STOPPED ||
             !(is_voter(snapshot, place->node) ? snapshot->status->nodes[place->node].is_member
                                               : plan->nodes_after[place->node].is_online))) {
            *ret_reason = place->reason;
            return place->index;
        }
    }
    return MU_PLAN_NONE;
}

static bool
is_blocked(const struct mu_plan *plan, uint32_t primitive)
{
    return MU_ANY(item, plan->after, plan->after_count,
                  item->primitive == primitive && item->is_blocked);
}

/* Returns the node on which failure-backoff will retry 'primitive', or null. A retry is no
 * recovery, because the resource has failed there. */
static const char *
retry_node_find(const struct trial *trial, uint32_t primitive)
{
    const struct mu_plan *plan = trial->plan;
    const struct mu_plan_instance *instance =
        plan && trial->snapshot->is_quorate && trial->unfenceable == MU_PLAN_NONE
            ? MU_FIND(one, plan->instances, plan->instances_count,
                      one->config == primitive && one->retry_ms != 0)
            : NULL;

    return instance ? trial->snapshot->status->nodes[instance->retry_node].name : NULL;
}

enum {
    NODES_NAMED_MAX = 4, /* In the reason for one resource. */
};

/* Tells whether the reason for 'instance' says what is wrong with 'node'. */
static bool
is_named(const struct mu_why *why, uint32_t instance, uint32_t node)
{
    return why->plan->nodes_after[node].is_online && !mu_why_node(why, node) &&
           !mu_why_bundle_explain_exclusion(why, instance, node) && mu_why_not(why, instance, node);
}

/* Says why 'primitive' does not run after the plan of 'trial'. */
static const char *
audit_reason(const struct trial *trial, uint32_t primitive)
{
    const struct mu_snapshot *snapshot = trial->snapshot;
    const struct mu_plan *plan = trial->plan;
    struct mu_text_buffer text;
    const char *reason = NULL;
    struct mu_why why = {trial->arena, snapshot, plan};
    uint32_t instance = unplaced_find(snapshot, plan, primitive, &reason);
    const struct mu_plan_placement *former = place_of(trial->audit, primitive);
    /* Among very many nodes, the one that it ran on must not be left out. */
    uint32_t first = former && !is_voter(snapshot, former->node) ? former->node : MU_PLAN_NONE;
    const char *retry_node = retry_node_find(trial, primitive);
    uint32_t named = 0;

    if (is_blocked(plan, primitive)) {
        return "it is blocked until an administrator intervenes "
               "(on-fail=block)";
    }
    if (instance < plan->instances_count && mu_why_everywhere(&why, instance)) {
        return mu_why_everywhere(&why, instance);
    }
    mu_text_buffer_init(&text, trial->arena);
    mu_text_buffer_add(&text, "no node can run it");
    if (first != MU_PLAN_NONE && !plan->nodes_after[first].is_online) {
        mu_text_buffer_add(&text, "; %s is down", snapshot->status->nodes[first].name);
        named++;
    }
    for (uint32_t k = 0; instance < plan->instances_count && k <= plan->nodes_count; k++) {
        uint32_t i = k == 0 ? first : k - 1;

        if ((i != first) == (k > 0) && i != MU_PLAN_NONE && is_named(&why, instance, i) &&
            ++named <= NODES_NAMED_MAX) {
            mu_text_buffer_add(&text, "; %s",
                               mu_why_on_node(&why, i, mu_why_not(&why, instance, i)));
        }
    }
    if (named > NODES_NAMED_MAX) {
        mu_text_buffer_add(&text, "; %u more %s not listed", named - NODES_NAMED_MAX,
                           named - NODES_NAMED_MAX == 1 ? "node is" : "nodes are");
    }
    if (retry_node) {
        mu_text_buffer_add(&text, "; the cluster retries it on %s (failure-backoff)", retry_node);
    }
    return named > 0 || !reason ? text.data : reason;
}

static const char *
obstacle_describe(const struct mu_snapshot *snapshot, const char *resource, const char *name)
{
    const bool has_looped =
        MU_ANY(node, snapshot->status->nodes, snapshot->status->nodes_count,
               mu_text_equal(node->name, name) &&
                   is_obstacle(node,
                               mu_failure_mark_find(node->attributes, node->attributes_count,
                                                    MU_MARK_SERIES, resource)));

    return has_looped ? "was in a crash loop" : "failed the drill";
}

static const char *
lost_text(struct trial *trial, uint32_t primitive)
{
    const struct mu_snapshot *snapshot = trial->snapshot;
    uint32_t bundle = mu_config_bundle_of(snapshot->config, primitive);
    const char *drilled = failed_drill_node(trial, snapshot->config->resources[primitive].id);
    const char *unlinked;

    if (trial->outcome->resets.count > 0) {
        return trial->outcome->resets.text;
    }
    if (has_no_member_left(trial)) {
        return "no other node is online";
    }
    if (!snapshot->is_quorate) {
        return mu_text_make(
            trial->arena, "the remaining nodes have no quorum (%u of %u votes)",
            trial->votes_left, trial->audit->facts.votes->expected);
    }
    if (trial->unfenceable != MU_PLAN_NONE) {
        return fence_fault(trial, trial->unfenceable);
    }
    unlinked = mu_link_loss_explain(trial->arena, snapshot, trial->plan, primitive);
    if (unlinked) {
        return unlinked;
    }
    if (drilled) {
        return mu_text_make(trial->arena, "it %s on %s, and no other node starts it",
                            obstacle_describe(trial->audit->snapshot,
                                              snapshot->config->resources[primitive].id, drilled),
                            drilled);
    }
    if (trial->reasons_count++ >= REASONS_MAX) {
        return "no node can run it";
    }
    if (bundle != MU_CONFIG_NONE && trial->tally.running[bundle] == 0 &&
        trial->audit->tally.running[bundle] > 0) {
        primitive = place_of(trial->audit, bundle)->primitive; /* A container has the reason. */
    }
    return audit_reason(trial, primitive);
}

/* Returns why the standbys that remain are too few, or null. */
static const char *
standbys_fault(const struct trial *trial, uint32_t primitive)
{
    const mu_replications replicas =
        mu_replication_list(trial->arena, trial->audit->snapshot, trial->audit->plan);
    const struct mu_replication *strict =
        MU_FIND(one, replicas.items, replicas.count,
                one->place->primitive == primitive && one->required > 0);
    const struct mu_replication *lost =
        MU_FIND(one, replicas.items, replicas.count,
                one->place->primitive == primitive && one->is_promoted && one->quorum > 0);
    uint32_t count = 0;

    for (uint32_t i = 0; (strict || lost) && i < trial->plan->after_count; i++) {
        const struct mu_plan_placement *place = &trial->plan->after[i];
        const struct mu_replication *one = mu_replication_find(&replicas, primitive, place->node);

        if (place->primitive == primitive && one && one->is_promotable &&
            is_up(trial->snapshot, trial->plan, place)) {
            lost = one == lost ? NULL : lost;
            count++;
        }
    }
    if (strict && count <= strict->required) {
        return "the primary has too few standbys to acknowledge writes";
    }
    return lost && count < lost->quorum ? "too few standbys remain to confirm the last commits"
                                        : NULL;
}

static bool
lacks_data(const struct trial *trial, uint32_t primitive)
{
    const mu_replications replicas =
        mu_replication_list(trial->arena, trial->audit->snapshot, trial->audit->plan);

    return replicas.count > 0 && trial->plan &&
           mu_replication_lacks_data(&replicas, trial->snapshot, trial->plan,
                                     trial->snapshot->config->resources[primitive].id);
}

static void
part_compare(struct trial *trial, uint32_t primitive)
{
    const struct mu_audit_tally *old = &trial->audit->tally;
    uint32_t had = old->running[primitive];
    uint32_t has = trial->tally.running[primitive];

    if (had > 0 && has == 0) {
        loss_add(trial, MU_AUDIT_LOST, primitive, lost_text(trial, primitive));
    } else if (old->promoted[primitive] > 0 &&
               trial->tally.promoted[primitive] == 0) {
        loss_add(trial, MU_AUDIT_LOST, primitive, "no instance is promoted");
    } else if (has < had && old->promoted[primitive] > 0 && standbys_fault(trial, primitive)) {
        loss_add(trial, MU_AUDIT_LOST, primitive, standbys_fault(trial, primitive));
    } else if (has < had && old->promoted[primitive] > 0 && lacks_data(trial, primitive)) {
        loss_add(trial, MU_AUDIT_LOST, primitive, "no current copy of its data remains");
    } else if (has < had) {
        loss_add(
            trial, MU_AUDIT_DEGRADED, primitive,
            mu_text_make(trial->arena, "%u of %u instances remain", has, had));
    }
}

static void
services_compare(struct trial *trial)
{
    const struct mu_config *config = trial->snapshot->config;

    for (uint32_t i = 0; i < config->resources_count; i++) {
        if (mu_audit_bundle_is_service(config, i)) {
            part_compare(trial, i);
        }
    }
}

/* Nodes that reset for the same cause leave no majority that could recover anything. */
static void
resets_compare(struct trial *trial)
{
    const struct mu_resets *resets = &trial->outcome->resets;
    const struct mu_plan *plan = trial->audit->plan;

    tally_init(trial->arena, trial->snapshot->config, &trial->tally);
    for (uint32_t i = 0; i < plan->after_count; i++) {
        const struct mu_plan_placement *place = &plan->after[i];
        bool is_kept = is_up(trial->snapshot, plan, place);

        for (uint32_t k = 0; is_kept && k < resets->count; k++) {
            is_kept = resets->nodes[k] != place->node;
        }
        if (is_kept) {
            tally_add(&trial->tally, trial->snapshot->config, place);
        }
    }
    services_compare(trial);
}

static void
arbiter_fail(struct trial *trial, uint32_t arbiter)
{
    struct mu_resets *resets = &trial->outcome->resets;

    *resets = mu_resets_predict_after_loss(trial->arena, trial->leases, trial->snapshot, trial->audit->plan,
                               arbiter);
    if (resets->count > 0) {
        resets_compare(trial);
        return;
    }
    fencing_compare(trial, &(struct mu_fenceable){trial->snapshot, resets->leases, NULL, false},
                    "self-fencing of the node becomes unavailable");
}

/* Ids are unique: this is a total order. */
static int
loss_cmp(const void *a, const void *b)
{
    const struct mu_audit_loss *left = a;
    const struct mu_audit_loss *right = b;
    int order;

    if (left->level != right->level) {
        return left->level > right->level ? -1 : 1;
    }
    order = mu_text_natural_cmp(left->service, right->service);
    if (order == 0) {
        order = strcmp(left->service, right->service);
    }
    return order != 0 ? order : strcmp(left->part, right->part);
}

static void
losses_seal(struct trial *trial)
{
    struct mu_audit_outcome *outcome = trial->outcome;
    const char *last = NULL;

    MU_SORT(trial->losses.items, trial->losses.count, loss_cmp);
    for (size_t i = 0; i < trial->losses.count; i++) {
        const struct mu_audit_loss *loss = &trial->losses.items[i];
        bool is_new = !last || strcmp(last, loss->service) != 0;

        last = loss->service;
        if (loss->level > outcome->level) {
            outcome->level = loss->level;
        }
        outcome->lost_count += is_new && loss->level == MU_AUDIT_LOST;
        outcome->degraded_count += is_new && loss->level == MU_AUDIT_DEGRADED;
    }
    outcome->losses = trial->losses.items;
    outcome->losses_count = (uint32_t)trial->losses.count;
}

/* After a failed drill, a retry is expected to fail. */
static const char *
useful_retry_node_find(struct trial *trial, const char *part)
{
    return failed_drill_node(trial, part)
               ? NULL
               : retry_node_find(trial, mu_config_find_resource(trial->audit->snapshot->config, part));
}

/* Names a service that no retry brings back, if there is one. */
static const char *
losses_describe(struct trial *trial, const char *event)
{
    const struct mu_audit_outcome *outcome = trial->outcome;
    const char *retry = NULL;

    for (uint32_t i = 0; i < outcome->losses_count && outcome->losses[i].level == MU_AUDIT_LOST; i++) {
        const struct mu_audit_loss *loss = &outcome->losses[i];
        const char *node;

        if (i > 0 && strcmp(loss->service, loss[-1].service) == 0) {
            continue;
        }
        node = useful_retry_node_find(trial, loss->part);
        if (!node) {
            return mu_text_make(trial->arena, "%s is not recovered if %s", loss->part, event);
        }
        retry = retry ? retry
                      : mu_text_make(trial->arena, "if %s, %s is down until a retry on %s succeeds",
                                     event, loss->part, node);
    }
    return retry;
}

static const struct mu_audit_outcome *
trial_run(struct mu_arena *arena, const struct mu_audit *audit,
          struct mu_audit_event event, const uint32_t *lost, uint32_t count)
{
    struct mu_audit_outcome *outcome =
        mu_arena_new(arena, struct mu_audit_outcome, 1);
    struct trial trial = {.arena = arena,
                          .audit = audit,
                          .snapshot = audit->snapshot,
                          .leases = audit->leases,
                          .unfenceable = MU_PLAN_NONE,
                          .lost = lost,
                          .lost_count = count,
                          .outcome = outcome};

    outcome->event = event;
    outcome->has_quorum = audit->snapshot->is_quorate;
    if (event.kind == MU_AUDIT_DEVICE) {
        device_fail(&trial, event.first);
    } else if (event.kind == MU_AUDIT_ARBITER) {
        arbiter_fail(&trial, event.first);
    } else if (event.kind == MU_AUDIT_NETWORK) {
        outcome->resets = mu_resets_predict_if_isolated(arena, audit->leases, audit->plan);
        outcome->has_quorum = false;
        resets_compare(&trial);
    } else {
        event_happen(&trial, event);
        outcome->cause = count > 0 ? recovery_fault(&trial) : NULL;
        trial_settle(&trial);
        moves_count(&trial);
        services_compare(&trial);
    }
    losses_seal(&trial);
    if (count > 0 && trial.plan && trial.plan->suspension) {
        outcome->cause = "planning is suspended";
    }
    if (count > 0 && !outcome->cause && outcome->level == MU_AUDIT_LOST) {
        outcome->cause = losses_describe(
            &trial, mu_text_make(arena, "%s %s", lost_names_format(&trial, count),
                                 count == 1 ? "fails" : "fail"));
        for (uint32_t i = 0; i < outcome->losses_count; i++) {
            const char *node = failed_drill_node(&trial, outcome->losses[i].part);

            if (node) {
                outcome->cause = mu_text_make(
                    arena, "%s (%s %s on %s)", outcome->cause, outcome->losses[i].part,
                    obstacle_describe(trial.audit->snapshot, outcome->losses[i].part, node), node);
                break;
            }
        }
    }
    return outcome;
}

const struct mu_audit_outcome *
mu_audit_lose(struct mu_arena *arena, const struct mu_audit *audit,
              const uint32_t *nodes, uint32_t count)
{
    const struct mu_audit_event event = {
        count > 1 ? MU_AUDIT_PAIR : MU_AUDIT_NODE, nodes[0],
        count > 1 ? nodes[1] : MU_PLAN_NONE};

    return trial_run(arena, audit, event, nodes, count);
}

const struct mu_audit_outcome *
mu_audit_run(struct mu_arena *arena, const struct mu_audit *audit,
             struct mu_audit_event event)
{
    const uint32_t nodes[] = {event.first, event.second};

    return trial_run(arena, audit, event, nodes,
                     event.kind == MU_AUDIT_PAIR ? 2
                                                 : event.kind == MU_AUDIT_NODE);
}

int
mu_audit_cmp(const struct mu_audit_outcome *left,
             const struct mu_audit_outcome *right)
{
    const int64_t keys[][2] = {
        {right->level, left->level},
        {left->event.kind == MU_AUDIT_NETWORK, right->event.kind == MU_AUDIT_NETWORK},
        {left->event.kind == MU_AUDIT_PAIR, right->event.kind == MU_AUDIT_PAIR},
        {right->lost_count, left->lost_count},
        {right->degraded_count, left->degraded_count},
        {right->moved_count, left->moved_count},
        {left->event.kind, right->event.kind},
        {left->event.first, right->event.first},
        {left->event.second, right->event.second},
    };

    for (size_t i = 0; i < sizeof(keys) / sizeof(keys[0]); i++) {
        if (keys[i][0] != keys[i][1]) {
            return keys[i][0] < keys[i][1] ? -1 : 1;
        }
    }
    return 0;
}

bool
mu_audit_has_all_pairs(const struct mu_audit *audit)
{
    return audit->remotes.has_pairs || audit->remotes.tried == 0;
}
