/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cts/sched/properties.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/vec.h"
#include "cts/sched/interrupted.h"
#include "model/inactive.h"
#include "model/params.h"
#include "sched/damper.h"
#include "sched/sched.h"
#include "whatif/audit_remote.h"
#include "whatif/inject.h"

enum {
    PLANS_MAX = 2, /* Until nothing is left to be done. */
    SETTLED_PLANS_MAX = 8, /* Likewise, if the plans need not be exact. */
    STEPS_MAX = 256, /* Plans that are interrupted after one step. */
    WORST_MAX = 3, /* Actions of a plan of which each may fail. */
    SHOWN_MAX = 4, /* Of what is wrong. */
};

struct lines {
    MU_VEC(const char *) items;
};

/* A plan that is looked at. */
struct look {
    struct mu_arena *arena;
    const struct mu_snapshot *snapshot;
    const struct mu_plan *plan;
    uint64_t *before;  /* A row of bits for each action: which come before. */
    uint32_t row_size; /* In words. */
    struct mu_text_buffer *found;
    struct mu_damper *damper; /* Null while no plan is interrupted. */
    bool is_bare;             /* No daemon executes the plan. */
};

static bool order_check(struct look *look);
static bool comes_before(const struct look *look, uint32_t first,
                         uint32_t then);
static void twice_check(struct look *look);
static void monitored_roles_check(struct look *look);
static void arrivals_check(struct look *look);
static void starts_check(struct look *look, uint32_t start);
static void promotes_check(struct look *look, uint32_t promote);
static bool is_same(const struct mu_plan_placement *place,
                    const struct mu_action *action);
static bool is_started(const struct mu_plan *plan,
                       const struct mu_plan_placement *place);
static bool is_promoted_again(const struct mu_plan *plan, const struct mu_plan_placement *place);
static bool is_start(const struct mu_action *action);
static bool is_begun(const struct look *look,
                     const struct mu_plan_placement *place,
                     const struct mu_action *action);
static const char *meta_of(const struct mu_action *action, const char *name);
static bool is_ended(const struct look *look,
                     const struct mu_plan_placement *place, uint32_t start);
static bool may_be_left(const struct look *look,
                        const struct mu_plan_placement *place);
static int32_t clone_number(const struct look *look, uint32_t primitive,
                            const char *name, int32_t fallback);
static void permuted_check(struct look *look,
                           const struct mu_snapshot *permuted);
static void lines_make(struct look *look, const struct mu_snapshot *snapshot,
                       const struct mu_plan *plan, struct lines *lines);
static int line_cmp(const void *a, const void *b);
static void exact_check(struct look *look);
static void left_tell(const struct look *look, const struct mu_snapshot *now,
                      const struct mu_plan *plan, unsigned plans);
static bool may_reconsider(const struct look *look);
static void undone_check(struct look *look, const struct mu_snapshot *now,
                         const struct mu_plan *again);
static void worst_check(const struct look *look, uint32_t at);
static void worst_follow(const struct look *look,
                         const struct mu_snapshot *now, const char *what);
static bool is_quiet(const struct mu_plan *plan);
static bool leaves_trace(const struct mu_action *action);
static const char *action_text(struct mu_arena *arena,
                               const struct mu_snapshot *snapshot,
                               const struct mu_action *action);

static void
plan_trace(const struct look *look)
{
    printf("plan%s:", look->plan->oscillation ? " (restrained)" : "");
    for (uint32_t i = 0; i < look->plan->actions_count; i++) {
        const struct mu_action *action = &look->plan->actions[i];

        if (action->node != MU_PLAN_NONE) {
            printf(" %s%s;", action_text(look->arena, look->snapshot, action),
                   action->in_flight ? " (in flight)" : "");
        }
    }
    printf("\n");
}

/* Returns whether the plan for 'snapshot' is safe. */
static bool
plan_check(struct look *look, const struct mu_snapshot *snapshot, unsigned flags)
{
    const size_t length = look->found->length;

    look->snapshot = snapshot;
    look->is_bare = flags & MU_SCHED_BARE;
    look->plan = mu_sched_plan(look->arena, snapshot, flags);
    if (look->damper) {
        look->plan = mu_damper_apply(look->damper, look->arena, snapshot, 0, look->plan);
    }
    if (getenv("MUSTER_TRACE_PLANS")) {
        plan_trace(look);
    }
    if (order_check(look)) {
        twice_check(look);
        if (!(flags & MU_SCHED_BARE)) { /* The bare plan has these faults, as Pacemaker's does. */
            monitored_roles_check(look);
            arrivals_check(look);
        }
    }
    return look->found->length == length;
}

/* Only their times order the results of two nodes. */
static const struct mu_snapshot *
time_advance(struct mu_arena *arena, const struct mu_snapshot *snapshot)
{
    struct mu_snapshot *later = mu_arena_copy(arena, snapshot, sizeof(*snapshot));

    later->now_ms++;
    return later;
}

/* Returns whether 'row' is another record of the same anonymous instance as 'previous'. A
 * simulation cannot tell which of the two a result belongs to, so only the first plan sees both. */
static bool
is_same_anonymous(const struct mu_plan *state, const struct mu_status_resource *previous,
                  const struct mu_status_resource *row)
{
    return MU_ANY(place, state->before, state->before_count,
                  place->instance && mu_text_is_instance(previous->id, place->resource) &&
                      mu_text_is_instance(row->id, place->resource));
}

/* A daemon has flights instead of pending entries in its history. */
static const struct mu_snapshot *
history_adapt(struct mu_arena *arena, const struct mu_snapshot *file)
{
    struct mu_snapshot *copy = mu_arena_copy(arena, file, sizeof(*copy));
    struct mu_status *status = mu_arena_copy(arena, file->status, sizeof(*status));
    const struct mu_plan *state = mu_sched_plan(arena, file, MU_SCHED_STATE);

    copy->status = status;
    status->nodes =
        mu_arena_copy(arena, status->nodes, status->nodes_count * sizeof(*status->nodes));
    for (uint32_t i = 0; i < status->nodes_count; i++) {
        struct mu_status_node *node = &status->nodes[i];
        struct mu_status_resource *rows =
            mu_arena_copy(arena, node->resources, node->resources_count * sizeof(*rows));
        uint32_t kept = 0;

        node->resources = rows;
        for (uint32_t k = 0; k < node->resources_count; k++) {
            while (rows[k].ops_count > 0 &&
                   rows[k].ops[rows[k].ops_count - 1].status == MU_OP_STATUS_PENDING) {
                rows[k].ops_count--;
            }
            if (kept == 0 || !is_same_anonymous(state, &rows[kept - 1], &rows[k])) {
                rows[kept++] = rows[k];
            }
        }
        node->resources_count = kept;
    }
    return copy;
}

/* A file leaves the state of a remote node to be derived from its connection, as Pacemaker does. A
 * daemon knows that state, and keeps no history of a lost connection or of a node that is down. */
static const struct mu_snapshot *
live_make(struct mu_arena *arena, const struct mu_snapshot *file)
{
    const struct mu_snapshot *live = history_adapt(arena, file);

    live = mu_audit_remote_fill_node_states(arena, live, mu_sched_plan(arena, live, MU_SCHED_STATE));
    for (uint32_t i = 0; i < file->status->nodes_count; i++) {
        const enum mu_remote_state state = live->status->nodes[i].remote_state;
        struct mu_snapshot *next;
        struct mu_status *status;

        if (state != MU_REMOTE_STATE_DOWN && state != MU_REMOTE_STATE_UNCLEAN) {
            continue;
        }
        live = next = mu_inject_node_lost(arena, live, i);
        next->status = status = mu_arena_copy(arena, next->status, sizeof(*status));
        status->nodes[i].remote_state = state;
        status->nodes[i].is_reconnect_delayed = file->status->nodes[i].is_reconnect_delayed;
        if (state == MU_REMOTE_STATE_DOWN) {
            mu_inactive_clear_history(arena, status, i);
        }
    }
    return live;
}

static unsigned
locks_count(const struct mu_status *status)
{
    unsigned count = 0;

    for (uint32_t i = 0; i < status->nodes_count; i++) {
        for (uint32_t k = 0; k < status->nodes[i].resources_count; k++) {
            count += status->nodes[i].resources[k].shutdown_lock_ms != 0;
        }
    }
    return count;
}

/* Returns the number of plans. A cluster locks a resource to one node, but a file can record
 * several locks, and a plan releases only one of them. */
static unsigned
settled_check(struct look *look, const struct mu_snapshot *now)
{
    const unsigned plans_max = SETTLED_PLANS_MAX + locks_count(now->status);
    unsigned plans = 0;

    for (; plan_check(look, time_advance(look->arena, now), 0) && !is_quiet(look->plan); plans++) {
        if (plans == plans_max) {
            left_tell(look, now, look->plan, plans);
            break;
        }
        now = mu_inject_plan(look->arena, look->snapshot, look->plan);
    }
    return plans;
}

/* A new plan would repeat such a step, but in a daemon its end releases its successors. */
static bool
repeats_promotion(const struct look *look)
{
    const struct mu_plan *step = mu_inject_find_step(look->arena, look->plan);

    return MU_ANY(place, step->before, step->before_count,
                  place->role == MU_ROLE_PROMOTED && is_promoted_again(step, place));
}

static void
steps_check(struct look *look, const struct mu_snapshot *now)
{
    look->damper = mu_damper_new(look->arena);
    for (unsigned steps = 0;
         plan_check(look, time_advance(look->arena, now), 0) && !is_quiet(look->plan); steps++) {
        struct look other = {.arena = look->arena, .found = look->found};
        struct mu_interruption next;

        if (steps == STEPS_MAX) {
            mu_text_buffer_add(look->found, "interrupted: not settled after %u steps\n", steps);
            return;
        }
        next = mu_interrupted_step(look->arena, look->snapshot, look->plan, steps);
        if (next.begun && plan_check(&other, next.during, 0) &&
            !mu_interrupted_is_awaited(look->arena, other.plan)) {
            mu_text_buffer_add(look->found, "interrupted: %s is not awaited\n",
                               action_text(look->arena, now, next.begun));
        }
        if (look->found->length > 0) {
            return;
        }
        now = repeats_promotion(look) ? mu_inject_plan(look->arena, look->snapshot, look->plan)
                                      : next.after;
    }
}

/* An old history can have two records of the one anonymous instance on a node. */
static bool
is_second_record(const struct mu_plan *plan, const struct mu_plan_placement *place)
{
    return MU_ANY(other, plan->before, (uint32_t)(place - plan->before),
                  other->node == place->node && other->role > MU_ROLE_STOPPED &&
                      other->primitive == place->primitive && other->instance);
}

/* A daemon takes a connection over without any fencing, because a remote node accepts only one. */
static bool
is_live_connection(const struct mu_snapshot *snapshot, const char *id)
{
    return MU_ANY(node, snapshot->status->nodes, snapshot->status->nodes_count,
                  node->remote_state != MU_REMOTE_STATE_UNSET && strcmp(node->name, id) == 0);
}

/* Summarizes the changes that 'action' waits for, also through other actions. */
static const char *
predecessors_text(struct mu_arena *arena, const struct mu_plan *plan, const char *const *texts,
                  uint32_t action)
{
    bool *is_seen = mu_arena_new(arena, bool, plan->actions_count);
    MU_VEC(uint32_t) open = {0};
    uint64_t digest = 0;
    unsigned count = 0;

    *mu_vec_add(arena, &open) = action;
    while (open.count > 0) {
        const struct mu_action *then = &plan->actions[open.items[--open.count]];

        for (uint32_t k = 0; k < then->after_count; k++) {
            const uint32_t first = then->after[k];

            /* The plan is right without a sparing edge too. */
            if (is_seen[first] || mu_plan_is_sparing(then, k)) {
                continue;
            }
            is_seen[first] = true;
            *mu_vec_add(arena, &open) = first;
            if (plan->actions[first].kind != MU_ACTION_PSEUDO &&
                plan->actions[first].task != MU_TASK_MONITOR) {
                digest += mu_digest_of(texts[first], strlen(texts[first])).low;
                count++;
            }
        }
    }
    return mu_text_make(arena, "%s after %u changes (%llx)", texts[action], count,
                        (unsigned long long)digest);
}

static bool
is_within(const struct mu_config *config, uint32_t resource, uint32_t top)
{
    return resource != MU_CONFIG_NONE && mu_config_outermost(config, resource) == top;
}

static bool
is_named(const struct mu_config *config, const struct mu_config_colocation *one, uint32_t top)
{
    return is_within(config, one->dependent, top) || is_within(config, one->primary, top) ||
           MU_ANY(set, one->sets, one->sets_count,
                  MU_ANY(item, set->resources, set->resources_count, is_within(config, *item, top)));
}

/* Of two colocations of the same resources, the later one is applied first, as in Pacemaker. */
static bool
has_parallel_colocations(const struct mu_config *config)
{
    for (uint32_t i = 0; i < config->colocations_count; i++) {
        for (uint32_t k = 0; k < i; k++) {
            unsigned shared = 0;

            for (uint32_t top = 0; top < config->resources_count; top++) {
                shared += is_named(config, &config->colocations[i], top) &&
                          is_named(config, &config->colocations[k], top);
            }
            if (shared > 1) {
                return true;
            }
        }
    }
    return false;
}

static int32_t
finite_size(int32_t score)
{
    return abs(score) < MU_SCORE_INFINITY ? abs(score) : 0;
}

/* The promotion score of a cloned group is the plain sum of its members' scores, so INFINITY and a
 * negative score give a finite one that a location constraint for the role can saturate. */
static bool
has_nearly_infinite_promotion(const struct mu_status_node *node)
{
    bool has_infinity = false;
    bool has_negative = false;

    for (uint32_t i = 0; i < node->attributes_count; i++) {
        int32_t score;

        if (strncmp(node->attributes[i].name, "master-", strlen("master-")) == 0 &&
            mu_text_parse_score(node->attributes[i].value, &score) == 0) {
            has_infinity |= score >= MU_SCORE_INFINITY;
            has_negative |= score < 0 && score > -MU_SCORE_INFINITY;
        }
    }
    return has_infinity && has_negative;
}

/* A sum that has reached INFINITY stays there, as in Pacemaker, so it depends on its order. */
static bool
has_saturating_locations(const struct mu_snapshot *snapshot)
{
    const struct mu_config *config = snapshot->config;
    int64_t sum = 0;
    unsigned role_locations = 0;

    /* A numeric health attribute is a further location score. */
    for (uint32_t i = 0; i < snapshot->status->nodes_count; i++) {
        const struct mu_status_node *node = &snapshot->status->nodes[i];

        for (uint32_t k = 0; k < node->attributes_count; k++) {
            int32_t score;

            if (strncmp(node->attributes[k].name, "#health", strlen("#health")) == 0 &&
                mu_text_parse_score(node->attributes[k].value, &score) == 0) {
                sum += finite_size(score);
            }
        }
    }
    for (uint32_t i = 0; i < config->locations_count; i++) {
        role_locations += config->locations[i].role == MU_ROLE_PROMOTED ||
                          MU_ANY(rule, config->locations[i].rules, config->locations[i].rules_count,
                                 rule->role == MU_ROLE_PROMOTED);
        sum += finite_size(config->locations[i].score);
        for (uint32_t k = 0; k < config->locations[i].rules_count; k++) {
            sum += finite_size(config->locations[i].rules[k].score);
        }
    }
    return sum >= MU_SCORE_INFINITY ||
           (role_locations > 1 && MU_ANY(node, snapshot->status->nodes, snapshot->status->nodes_count,
                                         has_nearly_infinite_promotion(node)));
}

/* Such a loop can block its own actions, and is then not in the plan. */
static bool
has_opposite_orders(const struct mu_config *config)
{
    return MU_ANY(one, config->orders, config->orders_count,
                  one->first != one->then &&
                      MU_ANY(other, config->orders, config->orders_count,
                             other->first == one->then && other->then == one->first));
}

unsigned
mu_properties_check(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                    const struct mu_snapshot *permuted,
                    struct mu_text_buffer *found)
{
    struct look look = {.arena = arena, .found = found};
    unsigned plans;

    if (!plan_check(&look, snapshot, MU_SCHED_BARE) || !plan_check(&look, snapshot, 0)) {
        return 0;
    }
    /* Which ordering of a loop is given up depends on how they are listed. */
    if (!look.plan->is_in_loop && !mu_sched_plan(arena, snapshot, MU_SCHED_BARE)->is_in_loop &&
        !has_opposite_orders(snapshot->config) && !has_parallel_colocations(snapshot->config) &&
        !has_saturating_locations(snapshot)) {
        permuted_check(&look, permuted);
    }
    snapshot = live_make(arena, snapshot);
    plans = settled_check(&look, snapshot);
    if (found->length == 0) {
        steps_check(&look, snapshot);
    }
    return plans;
}

void
mu_properties_check_exact(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                          struct mu_text_buffer *found)
{
    struct look look = {.arena = arena, .found = found};

    if (plan_check(&look, snapshot, MU_SCHED_BARE)) {
        mu_interrupted_check(arena, snapshot, found);
        exact_check(&look);
    }
}

void
mu_properties_check_worst(struct mu_arena *arena,
                          const struct mu_snapshot *snapshot,
                          struct mu_text_buffer *found)
{
    const struct mu_snapshot *live = live_make(arena, snapshot);
    const struct look look = {.arena = arena,
                              .snapshot = live,
                              .plan = mu_sched_plan(arena, live, 0),
                              .found = found};

    for (uint32_t k = 1; k <= WORST_MAX; k++) {
        uint64_t at = (uint64_t)look.plan->actions_count * k / (WORST_MAX + 1);

        while (at < look.plan->actions_count &&
               (!leaves_trace(&look.plan->actions[at]) ||
                look.plan->actions[at].in_flight)) {
            at++;
        }
        if (at < look.plan->actions_count) {
            worst_check(&look, (uint32_t)at);
        }
    }
}

/* Returns whether 'before' has grown. */
static bool
order_extend(struct look *look)
{
    const struct mu_plan *plan = look->plan;
    bool has_grown = false;

    for (uint32_t i = 0; i < plan->actions_count; i++) {
        uint64_t *row = &look->before[(size_t)i * look->row_size];

        for (uint32_t k = 0; k < plan->actions[i].after_count; k++) {
            uint32_t first = plan->actions[i].after[k];
            const uint64_t *other =
                &look->before[(size_t)first * look->row_size];

            has_grown |= !comes_before(look, first, i);
            for (uint32_t word = 0; word < look->row_size; word++) {
                has_grown |= (other[word] & ~row[word]) != 0;
                row[word] |= other[word];
            }
            row[first / 64] |= UINT64_C(1) << (first % 64);
        }
    }
    return has_grown;
}

static bool
order_check(struct look *look)
{
    const struct mu_plan *plan = look->plan;

    look->row_size = plan->actions_count / 64 + 1;
    look->before =
        mu_arena_new(look->arena, uint64_t,
                     (size_t)plan->actions_count * look->row_size + 1);
    while (order_extend(look)) {
    }
    for (uint32_t i = 0; i < plan->actions_count; i++) {
        if (comes_before(look, i, i)) {
            mu_text_buffer_add(look->found, "order: %s waits for itself\n",
                               action_text(look->arena, look->snapshot, &plan->actions[i]));
            return false;
        }
    }
    return true;
}

static bool
comes_before(const struct look *look, uint32_t first, uint32_t then)
{
    const uint64_t *row = &look->before[(size_t)then * look->row_size];

    return (row[first / 64] >> (first % 64)) & 1;
}

static bool
is_planned_before(const struct look *look, enum mu_task task, uint32_t then)
{
    const struct mu_action *actions = look->plan->actions;

    return MU_ANY(one, actions, look->plan->actions_count,
                  one->kind == MU_ACTION_RESOURCE && one->task == task &&
                      one->node == actions[then].node &&
                      strcmp(one->op.resource, actions[then].op.resource) == 0 &&
                      comes_before(look, (uint32_t)(one - actions), then));
}

/* The monitor of the promoted role fails on an instance that has only been started. */
static void
monitored_roles_check(struct look *look)
{
    for (uint32_t i = 0; i < look->plan->actions_count; i++) {
        const struct mu_action *action = &look->plan->actions[i];

        if (action->task == MU_TASK_MONITOR && action->expected_rc == MU_RC_PROMOTED &&
            is_planned_before(look, MU_TASK_START, i) &&
            !is_planned_before(look, MU_TASK_PROMOTE, i)) {
            mu_text_buffer_add(look->found, "role: %s follows no promotion\n",
                               action_text(look->arena, look->snapshot, action));
        }
    }
}

/* The stop of an anonymous instance also stops one that has migrated to its node. */
static void
arrivals_check(struct look *look)
{
    const struct mu_action *actions = look->plan->actions;

    for (uint32_t i = 0; i < look->plan->actions_count; i++) {
        const struct mu_action *from = &actions[i];

        if (is_start(from) && from->task == MU_TASK_MIGRATE_FROM &&
            MU_ANY(stop, actions, look->plan->actions_count,
                   stop->kind == MU_ACTION_RESOURCE && stop->task == MU_TASK_STOP &&
                       stop->node == from->node &&
                       strcmp(stop->op.resource, from->op.resource) == 0 &&
                       !comes_before(look, (uint32_t)(stop - actions), i))) {
            mu_text_buffer_add(look->found, "arrival: %s does not follow a stop there\n",
                               action_text(look->arena, look->snapshot, from));
        }
    }
}

static void
twice_check(struct look *look)
{
    for (uint32_t i = 0; i < look->plan->actions_count; i++) {
        const struct mu_action *action = &look->plan->actions[i];

        if (action->kind != MU_ACTION_RESOURCE || action->in_flight ||
            action->primitive == MU_PLAN_NONE) {
            continue; /* What is in flight counts as what was before. */
        }
        if (is_start(action)) {
            starts_check(look, i);
        } else if (action->task == MU_TASK_PROMOTE) {
            promotes_check(look, i);
        }
    }
}

/* With multiple-active=stop_unexpected, Pacemaker starts the instance that it keeps if it demotes
 * that instance. Only the bare plan may do the same. */
static bool
is_kept_and_demoted(const struct look *look, const struct mu_plan_placement *place, uint32_t start)
{
    const struct mu_plan *plan = look->plan;
    const struct mu_params_context context = {.config = look->snapshot->config,
                                              .resource = place->primitive,
                                              .now_ms = look->snapshot->now_ms};

    return look->is_bare && place->node == plan->actions[start].node &&
           mu_text_equal_or_null(mu_params_meta(&context, "multiple-active", NULL),
                                 "stop_unexpected") &&
           MU_ANY(one, plan->actions, plan->actions_count,
                  one->kind == MU_ACTION_RESOURCE && one->task == MU_TASK_DEMOTE &&
                      one->node == place->node && is_same(place, one) &&
                      comes_before(look, (uint32_t)(one - plan->actions), start));
}

/* In the worst order whatever need not have ended is still there, and whatever
 * else can be started was. An instance that moves is one. */
static void
starts_check(struct look *look, uint32_t start)
{
    const struct mu_plan *plan = look->plan;
    const struct mu_action *action = &plan->actions[start];
    uint32_t counted = MU_PLAN_NONE;
    int32_t active = 0;
    /* Nothing can precede a start that has begun, so a second record on its node is no objection. */
    const bool has_begun = MU_ANY(place, plan->before, plan->before_count,
                                  is_same(place, action) && is_begun(look, place, action));

    for (uint32_t i = 0; i < plan->before_count; i++) {
        const struct mu_plan_placement *place = &plan->before[i];

        if (place->node == MU_PLAN_NONE || place->role <= MU_ROLE_STOPPED ||
            place->primitive != action->primitive ||
            is_begun(look, place, action) || is_ended(look, place, start) ||
            may_be_left(look, place) || is_kept_and_demoted(look, place, start) ||
            (has_begun && place->node == action->node && is_second_record(plan, place))) {
            continue;
        }
        if (is_same(place, action) ||
            (place->node == action->node &&
             strcmp(place->resource, action->op.resource) == 0)) {
            mu_text_buffer_add(look->found,
                               "twice: %s, which is active on %s before\n",
                               action_text(look->arena, look->snapshot, action),
                               look->snapshot->status->nodes[place->node].name);
            return;
        }
        /* An instance takes one place of clone-max, on however many nodes it is active. */
        active += !is_started(plan, place) && place->index != counted &&
                  !is_second_record(plan, place);
        counted = place->index;
    }
    for (uint32_t i = 0; i < plan->actions_count; i++) {
        active += is_start(&plan->actions[i]) &&
                  plan->actions[i].primitive == action->primitive;
    }
    /* A restart or a move adds no instance. */
    if (active > clone_number(look, action->primitive, "clone-max", (int32_t)plan->nodes_count) &&
        !MU_ANY(place, plan->before, plan->before_count,
                place->node != MU_PLAN_NONE && is_same(place, action))) {
        mu_text_buffer_add(look->found, "twice: %s may be one of %d\n",
                           action_text(look->arena, look->snapshot, action),
                           (int)active);
    }
}

/* Tells whether an action is about the very instance that is there. */
static bool
is_same(const struct mu_plan_placement *place, const struct mu_action *action)
{
    return place->primitive == action->primitive &&
           strcmp(place->resource, action->op.resource) == 0 &&
           strcmp(place->instance ? place->instance : "",
                  action->instance ? action->instance : "") == 0;
}

/* An anonymous instance can be restarted under another number. */
static bool
is_started(const struct mu_plan *plan, const struct mu_plan_placement *place)
{
    for (uint32_t i = 0; i < plan->actions_count; i++) {
        const struct mu_action *action = &plan->actions[i];

        if (is_start(action) &&
            (is_same(place, action) ||
             (action->node == place->node && strcmp(action->op.resource, place->resource) == 0))) {
            return true;
        }
    }
    return false;
}

/* An ordering can repeat the promotion of an instance that is promoted already. */
static bool
is_promoted_again(const struct mu_plan *plan, const struct mu_plan_placement *place)
{
    for (uint32_t i = 0; i < plan->actions_count; i++) {
        const struct mu_action *action = &plan->actions[i];

        if (action->kind == MU_ACTION_RESOURCE && action->task == MU_TASK_PROMOTE &&
            !action->in_flight && action->node == place->node && is_same(place, action)) {
            return true;
        }
    }
    return false;
}

static void
promotes_check(struct look *look, uint32_t promote)
{
    const struct mu_plan *plan = look->plan;
    const struct mu_action *action = &plan->actions[promote];
    int32_t promoted = 0;

    for (uint32_t i = 0; i < plan->before_count; i++) {
        const struct mu_plan_placement *place = &plan->before[i];

        promoted +=
            place->node != MU_PLAN_NONE && place->role == MU_ROLE_PROMOTED &&
            place->primitive == action->primitive &&
            place->node != action->node && !is_ended(look, place, promote) &&
            !may_be_left(look, place) && !is_promoted_again(plan, place);
    }
    for (uint32_t i = 0; i < plan->actions_count; i++) {
        promoted += plan->actions[i].task == MU_TASK_PROMOTE &&
                    plan->actions[i].kind == MU_ACTION_RESOURCE &&
                    !plan->actions[i].in_flight &&
                    plan->actions[i].primitive == action->primitive;
    }
    if (promoted > clone_number(look, action->primitive, "promoted-max", 1)) {
        mu_text_buffer_add(look->found, "twice: %s may be one of %d\n",
                           action_text(look->arena, look->snapshot, action),
                           (int)promoted);
    }
}

static bool
is_start(const struct mu_action *action)
{
    return action->kind == MU_ACTION_RESOURCE && !action->in_flight &&
           (action->task == MU_TASK_START ||
            action->task == MU_TASK_MIGRATE_FROM);
}

/* Tells whether the action goes on with what had begun when this was written
 * down: a start, or a move, which is active on both nodes for a while. */
static bool
is_begun(const struct look *look, const struct mu_plan_placement *place,
         const struct mu_action *action)
{
    if (action->task == MU_TASK_MIGRATE_FROM) {
        return place->node == action->node ||
               strcmp(look->snapshot->status->nodes[place->node].name,
                      meta_of(action, "migrate_source")) == 0;
    }
    return place->node == action->node && place->is_pending &&
           (place->pending_node != action->node || strcmp(place->pending_task, "start") == 0);
}

static const char *
meta_of(const struct mu_action *action, const char *name)
{
    for (uint32_t i = 0; i < action->meta_count; i++) {
        if (strcmp(action->meta[i].name, name) == 0) {
            return action->meta[i].value;
        }
    }
    return "";
}

/* A surplus instance of an anonymous clone is stopped under the name in its history. */
static bool
is_same_instance(const struct mu_plan_placement *place, const struct mu_action *action)
{
    return place->instance &&
           strcmp(place->instance, action->instance ? action->instance : action->op.resource) == 0;
}

/* Tells whether the instance has left its node, or its role, before a start or
 * promotion begins. */
static bool
is_ended(const struct look *look, const struct mu_plan_placement *place,
         uint32_t start)
{
    const struct mu_plan *plan = look->plan;
    bool is_promotion = plan->actions[start].task == MU_TASK_PROMOTE;

    for (uint32_t i = 0; i < plan->actions_count; i++) {
        const struct mu_action *end = &plan->actions[i];
        bool is_end = end->kind == MU_ACTION_FENCE || mu_plan_is_implied_fencing(end)
                          ? end->task != MU_TASK_FENCE_ON
                          : end->task == MU_TASK_STOP ||
                                end->task == MU_TASK_MIGRATE_TO ||
                                (is_promotion && end->task == MU_TASK_DEMOTE);

        if (is_end && end->node == place->node &&
            (!end->op.resource || strcmp(end->op.resource, place->resource) == 0 ||
             is_same_instance(place, end)) &&
            comes_before(look, i, start)) {
            return true;
        }
    }
    return false;
}

/* Without fencing a node that is lost, or has not joined yet, counts as empty,
 * and so it does for resources that do not ask for fencing. */
static bool
may_be_left(const struct look *look, const struct mu_plan_placement *place)
{
    const struct mu_config *config = look->snapshot->config;
    const struct mu_params_context context = {.config = config,
                                              .resource = place->primitive,
                                              .now_ms = look->snapshot->now_ms};
    const char *requires = mu_params_meta(&context, "requires", NULL);
    const struct mu_plan_node *node = &look->plan->nodes_before[place->node];

    if ((!requires && config->resources[place->primitive].remote_node != MU_CONFIG_NONE) ||
        is_live_connection(look->snapshot, place->resource) ||
        config->resources[place->primitive].agent_class == MU_AGENT_FENCE) {
        requires = "quorum";
    }
    return (node->is_unclean || node->is_pending || !node->is_online) &&
           (!config->options.fencing_enabled ||
            (requires && (strcmp(requires, "nothing") == 0 ||
                          strcmp(requires, "quorum") == 0)));
}

/* A number of the clone around a primitive; 1 without one. */
static int32_t
clone_number(const struct look *look, uint32_t primitive, const char *name,
             int32_t fallback)
{
    const struct mu_config *config = look->snapshot->config;
    struct mu_params_context context = {.config = config,
                                        .resource = primitive,
                                        .now_ms = look->snapshot->now_ms};
    const char *value;
    int32_t number = fallback;

    while (context.resource != MU_CONFIG_NONE &&
           config->resources[context.resource].kind != MU_RESOURCE_CLONE) {
        context.resource = config->resources[context.resource].parent;
    }
    if (context.resource == MU_CONFIG_NONE) {
        return 1;
    }
    value = mu_params_meta(&context, name, NULL);
    if (value && (mu_text_parse_score(value, &number) < 0 || number < 0)) {
        number = fallback;
    }
    return number;
}

static void
permuted_check(struct look *look, const struct mu_snapshot *permuted)
{
    struct lines first = {0};
    struct lines second = {0};
    unsigned shown = 0;
    size_t i = 0;
    size_t j = 0;

    lines_make(look, look->snapshot, look->plan, &first);
    lines_make(look, permuted, mu_sched_plan(look->arena, permuted, 0),
               &second);
    while (shown < SHOWN_MAX &&
           (i < first.items.count || j < second.items.count)) {
        int order = i == first.items.count ? 1
                    : j == second.items.count
                        ? -1
                        : strcmp(first.items.items[i], second.items.items[j]);

        if (order != 0) {
            mu_text_buffer_add(look->found, "permuted: %s %s\n",
                               order < 0 ? "no longer" : "now",
                               order < 0 ? first.items.items[i]
                                         : second.items.items[j]);
            shown++;
        }
        i += order <= 0;
        j += order >= 0;
    }
}

/* A plan as lines that do not depend on the order of anything in it. */
static void
lines_make(struct look *look, const struct mu_snapshot *snapshot,
           const struct mu_plan *plan, struct lines *lines)
{
    const char **texts = mu_arena_new(look->arena, const char *,
                                      (size_t)plan->actions_count + 1);

    for (uint32_t i = 0; i < plan->actions_count; i++) {
        texts[i] = action_text(look->arena, snapshot, &plan->actions[i]);
    }
    for (uint32_t i = 0; i < plan->actions_count; i++) {
        if (plan->actions[i].kind != MU_ACTION_PSEUDO) {
            *mu_vec_add(look->arena, &lines->items) = predecessors_text(look->arena, plan, texts, i);
        }
    }
    for (uint32_t i = 0; i < plan->after_count; i++) {
        const struct mu_plan_placement *place = &plan->after[i];

        *mu_vec_add(look->arena, &lines->items) =
            mu_text_make(look->arena, "%s in role %d on %s", place->resource,
                         (int)place->role,
                         place->node == MU_PLAN_NONE
                             ? "no node"
                             : snapshot->status->nodes[place->node].name);
    }
    if (lines->items.count > 0) {
        qsort(lines->items.items, lines->items.count,
              sizeof(lines->items.items[0]), line_cmp);
    }
}

static int
line_cmp(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

static bool
is_connecting(const struct look *look, const struct mu_action *action)
{
    return action->task == MU_TASK_START && action->primitive != MU_PLAN_NONE &&
           look->snapshot->config->resources[action->primitive].remote_node != MU_CONFIG_NONE;
}

static bool
has_connecting(const struct look *look, const struct mu_plan *plan)
{
    for (uint32_t i = 0; i < plan->actions_count; i++) {
        const struct mu_action *action = &plan->actions[i];

        if (action->kind == MU_ACTION_RESOURCE && is_connecting(look, action)) {
            return true;
        }
    }
    return false;
}

static void
exact_check(struct look *look)
{
    const struct mu_snapshot *now = look->snapshot;
    const struct mu_plan *plan = look->plan;
    unsigned plans = 0;
    unsigned plans_max = PLANS_MAX;

    while (!is_quiet(plan)) {
        if (plans == plans_max) {
            left_tell(look, now, plan, plans);
            return;
        }
        if (has_connecting(look, plan)) {
            plans_max = PLANS_MAX + 1;
        }
        now = mu_inject_plan(look->arena, now, plan);
        plan = mu_sched_plan(look->arena, now, MU_SCHED_BARE);
        if (++plans == 1 && !may_reconsider(look)) {
            undone_check(look, now, plan);
        }
    }
}

static void
left_tell(const struct look *look, const struct mu_snapshot *now,
          const struct mu_plan *plan, unsigned plans)
{
    unsigned shown = 0;

    mu_text_buffer_add(look->found, "settled: after %u plans still",
                       plans);
    for (uint32_t i = 0; i < plan->actions_count && shown < SHOWN_MAX; i++) {
        if (leaves_trace(&plan->actions[i])) {
            mu_text_buffer_add(
                look->found, "%s %s", shown > 0 ? "," : "",
                action_text(look->arena, now, &plan->actions[i]));
            shown++;
        }
    }
    mu_text_buffer_add(look->found, "\n");
}

/* Tells whether the first plan changes what counts in the placement, besides
 * where things run. */
static bool
may_reconsider(const struct look *look)
{
    const struct mu_plan *plan = look->plan;
    bool may = strcmp(look->snapshot->config->options.placement_strategy,
                      "default") != 0;

    for (uint32_t i = 0; i < plan->actions_count && !may; i++) {
        const struct mu_action *action = &plan->actions[i];

        may = action->kind == MU_ACTION_FENCE || mu_plan_is_implied_fencing(action) ||
              is_connecting(look, action) ||
              action->kind == MU_ACTION_NODE ||
              action->task == MU_TASK_DELETE ||
              (action->task == MU_TASK_MONITOR && action->op.interval_ms == 0);
    }
    return may;
}

/* Nothing that the first plan started is stopped again. */
static void
undone_check(struct look *look, const struct mu_snapshot *now,
             const struct mu_plan *again)
{
    for (uint32_t i = 0; i < again->actions_count; i++) {
        const struct mu_action *stop = &again->actions[i];

        for (uint32_t k = 0;
             stop->kind == MU_ACTION_RESOURCE &&
             (stop->task == MU_TASK_STOP || stop->task == MU_TASK_MIGRATE_TO) &&
             k < look->plan->actions_count;
             k++) {
            const struct mu_action *start = &look->plan->actions[k];

            if (is_start(start) && start->node == stop->node &&
                strcmp(start->op.resource, stop->op.resource) == 0) {
                mu_text_buffer_add(look->found, "settled: undone by %s\n",
                                   action_text(look->arena, now, stop));
            }
        }
    }
}

/* An action fails, or the node that does it is lost meanwhile. */
static void
worst_check(const struct look *look, uint32_t at)
{
    const struct mu_action *action = &look->plan->actions[at];
    const char *text = action_text(look->arena, look->snapshot, action);
    const struct mu_snapshot *now =
        mu_inject_plan_with_failure(look->arena, look->snapshot, look->plan, at);

    worst_follow(look, now, mu_text_make(look->arena, "%s fails", text));
    if (action->kind == MU_ACTION_RESOURCE) {
        worst_follow(look,
                     mu_inject_node_lost(look->arena, now, action->node),
                     mu_text_make(look->arena, "%s is cut short", text));
    }
}

static void
worst_follow(const struct look *look, const struct mu_snapshot *now,
             const char *what)
{
    struct mu_text_buffer found;
    struct look next = {.arena = look->arena, .found = &found};

    mu_text_buffer_init(&found, look->arena);
    (void)settled_check(&next, now);
    if (found.length > 0) {
        mu_text_buffer_add(look->found, "worst: %s, then %s", what, found.data);
    }
}

static bool
is_quiet(const struct mu_plan *plan)
{
    for (uint32_t i = 0; i < plan->actions_count; i++) {
        if (leaves_trace(&plan->actions[i])) {
            return false;
        }
    }
    return true;
}

/* Whether a notification was sent is not written down anywhere. */
static bool
leaves_trace(const struct mu_action *action)
{
    return action->kind != MU_ACTION_PSEUDO && action->task != MU_TASK_NOTIFY;
}

static const char *
action_text(struct mu_arena *arena, const struct mu_snapshot *snapshot,
            const struct mu_action *action)
{
    struct mu_text_buffer text;

    if (action->kind == MU_ACTION_PSEUDO) {
        return action->name;
    }
    mu_text_buffer_init(&text, arena);
    mu_text_buffer_add(&text, "%s", mu_plan_task_name(action->task));
    if (action->op.resource) {
        mu_text_buffer_add(&text, " %s",
                           action->instance ? action->instance
                                            : action->op.resource);
    }
    if (action->node != MU_PLAN_NONE) {
        mu_text_buffer_add(&text, " on %s",
                           snapshot->status->nodes[action->node].name);
    }
    if (action->op.interval_ms > 0) {
        mu_text_buffer_add(&text, " every %lld ms",
                           (long long)action->op.interval_ms);
    }
    mu_text_buffer_add(&text, "%s%s%s%s",
                       *meta_of(action, "notify_type") ? " " : "",
                       meta_of(action, "notify_type"),
                       *meta_of(action, "notify_operation") ? " " : "",
                       meta_of(action, "notify_operation"));
    return text.data;
}
