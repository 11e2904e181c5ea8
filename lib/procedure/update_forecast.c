/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "procedure/update_forecast.h"

#include <string.h>

#include "base/text.h"
#include "model/update_mark.h"
#include "procedure/update_failback.h"
#include "procedure/update_replica.h"
#include "sched/sched.h"
#include "whatif/audit_bundle.h"
#include "whatif/inject.h"

enum {
    ROUNDS_MAX = 4, /* Plans until the cluster has settled, or never does. */
    UNKNOWN = MU_UPDATE_FORECAST_UNKNOWN,
};

struct simulation {
    struct mu_arena *arena;  /* For the forecast. */
    struct mu_arena scratch; /* For 'snapshot' and the plans of one step. */
    const struct mu_snapshot *snapshot;
    const struct mu_plan *plan; /* The newest. */
    struct mu_update_forecast *forecast;
    MU_VEC(struct mu_status_duration) durations; /* The assumed ones, then the measured ones. */
};

/* Of two durations for one operation, downtime.h uses the later. */
static void
missing_durations_assume(struct simulation *simulation)
{
    const struct mu_status *status = simulation->snapshot->status;

    for (uint32_t i = 0; i < status->durations_count; i++) {
        struct mu_status_duration one = status->durations[i];
        bool is_start = strcmp(one.task, "start") == 0;

        if (is_start || strcmp(one.task, "promote") == 0) {
            one.task = is_start ? "stop" : "demote";
            *mu_vec_add(simulation->arena, &simulation->durations) = one;
        }
    }
    for (uint32_t i = 0; i < status->durations_count; i++) {
        *mu_vec_add(simulation->arena, &simulation->durations) = status->durations[i];
    }
}

/* Returns the name of the service that 'primitive' provides, or null. A bundle without a
 * primitive consists of its containers. */
static const char *
service_name(const struct mu_config *config, uint32_t primitive)
{
    uint32_t bundle;

    if (primitive == MU_CONFIG_NONE) {
        return NULL;
    }
    bundle = mu_audit_bundle_of_container(config, primitive);
    primitive = bundle == MU_CONFIG_NONE ? primitive : bundle;
    return mu_audit_bundle_is_service(config, primitive) ? config->resources[primitive].id : NULL;
}

static struct mu_update_forecast_service *
service_find(const struct simulation *simulation, const char *name, bool is_promotion)
{
    for (size_t i = 0; i < simulation->forecast->services.count; i++) {
        struct mu_update_forecast_service *service = &simulation->forecast->services.items[i];

        if (service->name == name && service->is_promotion == is_promotion) {
            return service;
        }
    }
    return NULL;
}

static void
services_list(struct simulation *simulation)
{
    const struct mu_update_replicas now = {simulation->arena, simulation->snapshot,
                                           simulation->plan};
    struct mu_update_forecast *forecast = simulation->forecast;

    for (uint32_t i = 0; i < now.plan->before_count; i++) {
        const struct mu_plan_placement *place = &now.plan->before[i];
        const char *name = service_name(now.snapshot->config, place->primitive);
        bool is_replica = mu_update_replica_is_replica(&now, place);
        const char *warning = is_replica ? mu_update_replica_warning(&now, place) : NULL;

        if (name && place->role >= (is_replica ? MU_ROLE_PROMOTED : MU_ROLE_STARTED) &&
            !service_find(simulation, name, is_replica)) {
            *mu_vec_add(simulation->arena, &forecast->services) =
                (struct mu_update_forecast_service){.name = name, .is_promotion = is_replica};
        }
        if (warning) {
            *mu_vec_add(simulation->arena, &forecast->warnings) = warning;
        }
    }
}

static uint32_t
instances_count(const struct mu_config *config, const struct mu_update_forecast_service *service,
                const struct mu_plan_placement *places, uint32_t places_count)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < places_count; i++) {
        count += places[i].role >= (service->is_promotion ? MU_ROLE_PROMOTED : MU_ROLE_STARTED) &&
                 service_name(config, places[i].primitive) == service->name;
    }
    return count;
}

/* Returns whether some instance provides 'service' throughout the newest plan. */
static bool
is_uninterrupted(const struct simulation *simulation,
                 const struct mu_update_forecast_service *service)
{
    const struct mu_config *config = simulation->snapshot->config;
    const struct mu_plan *plan = simulation->plan;
    int64_t count = instances_count(config, service, plan->before, plan->before_count);

    for (uint32_t i = 0; i < plan->actions_count; i++) {
        count -= plan->actions[i].task == (service->is_promotion ? MU_TASK_DEMOTE : MU_TASK_STOP) &&
                 service_name(config, plan->actions[i].primitive) == service->name;
    }
    return count > 0;
}

/* 'one' is timed with the assumed durations, and 'limits' without them. */
static struct mu_update_forecast_downtime
move_downtime_estimate(const struct simulation *simulation, const struct mu_downtime *one,
                       const struct mu_downtimes *limits)
{
    struct mu_update_forecast_downtime downtime = {0};
    uint32_t unmeasured = one->unmeasured;

    if (one->kind == MU_DOWNTIME_ENDS) {
        return (struct mu_update_forecast_downtime){UNKNOWN, UNKNOWN,
                                                    "stopped until its node is back"};
    }
    if (one->kind != MU_DOWNTIME_PAUSES) {
        return downtime;
    }
    downtime.limit_ms = one->end_ms - one->begin_ms;
    downtime.expected_ms = unmeasured == MU_PLAN_NONE ? downtime.limit_ms : UNKNOWN;
    for (uint32_t i = 0; i < limits->count; i++) {
        const struct mu_downtime *limit = &limits->items[i];

        if (limit->is_promotion == one->is_promotion && strcmp(limit->service, one->service) == 0 &&
            limit->end_ms - limit->begin_ms >= downtime.limit_ms) {
            downtime.limit_ms = limit->end_ms - limit->begin_ms;
            unmeasured = unmeasured == MU_PLAN_NONE ? limit->unmeasured : unmeasured;
        }
    }
    if (unmeasured != MU_PLAN_NONE) {
        const struct mu_action *action = &simulation->plan->actions[unmeasured];

        downtime.doubt = mu_text_make(simulation->arena, "%s of %s has not been measured",
                                      mu_plan_word(action->task, action->op.name),
                                      action->op.resource ? action->op.resource : "a node");
    }
    return downtime;
}

static int64_t
known_durations_sum(int64_t a, int64_t b)
{
    return a == UNKNOWN || b == UNKNOWN ? UNKNOWN : a + b;
}

static void
service_downtime_add(struct mu_update_forecast_service *service,
                     const struct mu_update_forecast_move *move)
{
    struct mu_update_forecast_downtime *sum = &service->downtime;

    service->moves_count += move->kind != MU_DOWNTIME_BEGINS;
    if (!sum->doubt || (move->downtime.expected_ms == UNKNOWN && sum->limit_ms != UNKNOWN)) {
        sum->doubt = move->downtime.doubt;
    }
    sum->expected_ms = known_durations_sum(sum->expected_ms, move->downtime.expected_ms);
    sum->limit_ms = known_durations_sum(sum->limit_ms, move->downtime.limit_ms);
}

static void
moves_record(struct simulation *simulation, struct mu_update_forecast_step *step, bool is_return)
{
    struct mu_snapshot assumed = *simulation->snapshot;
    struct mu_status status = *assumed.status;
    const struct mu_downtimes *limits =
        mu_downtime_estimate(&simulation->scratch, simulation->snapshot, simulation->plan);
    const struct mu_update_forecast_service *previous = NULL;
    const struct mu_downtimes *expected;

    status.durations = simulation->durations.items;
    status.durations_count = (uint32_t)simulation->durations.count;
    assumed.status = &status;
    expected = mu_downtime_estimate(&simulation->scratch, &assumed, simulation->plan);
    for (uint32_t i = 0; i < expected->count; i++) {
        const struct mu_downtime *one = &expected->items[i];
        struct mu_update_forecast_service *service = service_find(
            simulation, service_name(assumed.config, one->primitive), one->is_promotion);
        struct mu_update_forecast_move *move;

        /* The instances of a clone are down at the same time, so one of them counts. */
        if (!service || service == previous || is_uninterrupted(simulation, service) ||
            (one->kind == MU_DOWNTIME_ENDS &&
             instances_count(assumed.config, service, simulation->plan->after,
                             simulation->plan->after_count) > 0)) {
            continue;
        }
        previous = service;
        move = mu_vec_add(simulation->arena, &step->moves);
        *move = (struct mu_update_forecast_move){
            .service = service->name,
            .is_promotion = one->is_promotion,
            .is_return = is_return,
            .kind = one->kind,
            .from = one->from == MU_PLAN_NONE ? NULL : status.nodes[one->from].name,
            .to = one->to == MU_PLAN_NONE ? NULL : status.nodes[one->to].name,
            .downtime = move_downtime_estimate(simulation, one, limits)};
        service_downtime_add(service, move);
    }
}

/* Runs plans until one is empty, and records their moves in 'step' unless that is null. */
static void
run_until_idle(struct simulation *simulation, struct mu_update_forecast_step *step, bool is_return)
{
    struct mu_arena *scratch = &simulation->scratch;

    for (unsigned round = 0;; round++) {
        const struct mu_update_replicas now = {
            scratch, simulation->snapshot,
            mu_sched_plan(scratch, simulation->snapshot, MU_SCHED_AHEAD)};

        simulation->plan = now.plan;
        if (mu_plan_is_empty(now.plan) || round == ROUNDS_MAX) {
            simulation->snapshot = mu_update_replica_inject_rejoined(&now);
            return;
        }
        if (step) {
            moves_record(simulation, step, is_return);
        }
        simulation->snapshot = mu_update_replica_inject_switchovers(
            &now, mu_inject_plan(scratch, now.snapshot, now.plan));
    }
}

static void
history_copy(struct mu_arena *arena, struct mu_status_resource *row)
{
    struct mu_status_op *ops = mu_arena_copy(arena, row->ops, row->ops_count * sizeof(*ops));

    row->id = mu_arena_strdup(arena, row->id);
    row->ops = ops;
    for (uint32_t i = 0; i < row->ops_count; i++) {
        ops[i].key.resource = row->id;
        ops[i].key.name = mu_arena_strdup(arena, ops[i].key.name);
        ops[i].digest_all = mu_arena_strdup(arena, ops[i].digest_all);
        ops[i].migrate_source = mu_arena_strdup(arena, ops[i].migrate_source);
        ops[i].migrate_target = mu_arena_strdup(arena, ops[i].migrate_target);
    }
}

static void
inactive_copy(struct mu_arena *arena, struct simulation *simulation)
{
    struct mu_snapshot *snapshot = mu_arena_copy(arena, simulation->snapshot, sizeof(*snapshot));
    struct mu_status *status = mu_arena_copy(arena, snapshot->status, sizeof(*status));

    status->inactive =
        mu_arena_copy(arena, status->inactive, status->inactive_count * sizeof(*status->inactive));
    for (uint32_t i = 0; i < status->inactive_count; i++) {
        history_copy(arena, &status->inactive[i].history);
    }
    snapshot->status = status;
    simulation->snapshot = snapshot;
}

/* A simulated snapshot borrows from all plans before it. Copies those parts and frees the plans,
 * which would fill the memory in an update of hundreds of steps. */
static void
scratch_compact(struct simulation *simulation)
{
    struct mu_arena old = simulation->scratch;
    struct mu_arena *arena = &simulation->scratch;

    mu_arena_init(arena, old.size_max);
    simulation->snapshot = mu_inject_update_mark(arena, simulation->snapshot, NULL, 0, NULL);
    for (uint32_t i = 0; i < simulation->snapshot->status->nodes_count; i++) {
        struct mu_status_node *node = &simulation->snapshot->status->nodes[i];
        struct mu_pair *pairs = mu_arena_new(arena, struct mu_pair, node->attributes_count + 1);
        struct mu_status_resource *rows =
            mu_arena_copy(arena, node->resources, node->resources_count * sizeof(*rows));

        for (uint32_t k = 0; k < node->attributes_count; k++) {
            pairs[k].name = mu_arena_strdup(arena, node->attributes[k].name);
            pairs[k].value = mu_arena_strdup(arena, node->attributes[k].value);
        }
        for (uint32_t k = 0; k < node->resources_count; k++) {
            history_copy(arena, &rows[k]);
        }
        node->attributes = pairs;
        node->resources = rows;
    }
    inactive_copy(arena, simulation);
    simulation->plan = NULL;
    mu_arena_done(&old);
}

/* 'batch' has the nodes of 'step', which have caught up. */
static void
failback_simulate(struct simulation *simulation, struct mu_update_forecast_step *step,
                  struct mu_update_plan_input batch)
{
    struct mu_arena *scratch = &simulation->scratch;
    const struct mu_update_services *returns = step->plan.returns;

    step->plan.returns = NULL; /* They are on the scratch arena. */
    batch.snapshot = simulation->snapshot;
    if (batch.has_failback && !mu_update_failback_find_obstacle(scratch, &batch, returns)) {
        simulation->snapshot = mu_update_failback_inject_marks(scratch, &batch, returns, true);
        run_until_idle(simulation, step, true);
        batch.snapshot = simulation->snapshot;
        simulation->snapshot = mu_update_failback_inject_marks(scratch, &batch, returns, false);
    }
}

static void
step_simulate(struct simulation *simulation, struct mu_update_forecast_step *step,
              struct mu_update_plan_input batch)
{
    struct mu_arena *scratch = &simulation->scratch;
    const struct mu_update_replicas now = {
        scratch, simulation->snapshot,
        mu_sched_plan(scratch, simulation->snapshot, MU_SCHED_STATE)};

    batch.nodes = step->plan.nodes;
    batch.nodes_count = step->plan.nodes_count;
    simulation->snapshot = mu_update_replica_inject_drain(
        &now, mu_inject_update_mark(scratch, now.snapshot, batch.nodes, batch.nodes_count,
                                    MU_UPDATE_MARK_DRAINED));
    run_until_idle(simulation, step, false);
    for (uint32_t i = 0; i < batch.nodes_count; i++) {
        const uint32_t node = mu_status_find_node(now.snapshot->status, batch.nodes[i]);

        simulation->snapshot =
            mu_inject_cleanup(scratch, simulation->snapshot, node, MU_CONFIG_NONE, false);
    }
    simulation->snapshot = mu_inject_update_mark(scratch, simulation->snapshot, batch.nodes,
                                                 batch.nodes_count, MU_UPDATE_MARK_DONE);
    run_until_idle(simulation, step, true);
    failback_simulate(simulation, step, batch);
    scratch_compact(simulation);
}

static void
all_steps_simulate(struct simulation *simulation, struct mu_update_plan_input rest)
{
    struct mu_arena *arena = simulation->arena;
    const char **names = mu_arena_copy(arena, rest.nodes, rest.nodes_count * sizeof(*names));

    rest.nodes = names;
    rest.snapshot = mu_update_replica_inject_rejoined(&(struct mu_update_replicas){
        &simulation->scratch, rest.snapshot,
        mu_sched_plan(&simulation->scratch, rest.snapshot, MU_SCHED_STATE)});
    while (rest.nodes_count > 0) {
        struct mu_update_forecast_step *step = mu_vec_add(arena, &simulation->forecast->steps);
        struct mu_update_plan_step *plan = &step->plan;

        *plan = mu_update_plan_next_batch(&simulation->scratch, &rest);
        plan->nodes = mu_arena_copy(arena, plan->nodes, plan->nodes_count * sizeof(*names));
        plan->services.list.items =
            mu_arena_copy(arena, plan->services.list.items,
                          plan->services.list.count * sizeof(*plan->services.list.items));
        if (plan->obstacle) {
            plan->obstacle = mu_arena_strdup(arena, plan->obstacle);
            simulation->forecast->obstacle = plan->obstacle;
            return;
        }
        step_simulate(simulation, step, rest);
        rest.snapshot = simulation->snapshot;
        for (uint32_t i = 0; i < plan->nodes_count; i++) {
            uint32_t at = 0;

            while (names[at] != plan->nodes[i]) {
                at++;
            }
            names[at] = names[--rest.nodes_count];
        }
    }
}

static void
failbacks_warn(struct mu_arena *arena, struct mu_update_forecast *forecast)
{
    for (size_t i = 0; i < forecast->end.moves.count; i++) {
        const struct mu_update_forecast_move *move = &forecast->end.moves.items[i];

        if (move->is_promotion && move->to) {
            *mu_vec_add(arena, &forecast->warnings) = mu_text_make(
                arena,
                "resource \"%s\" switches over again after the update, because the configuration "
                "prefers node \"%s\"; to avoid that, lower or remove the preference",
                move->service, move->to);
        }
    }
}

const struct mu_update_forecast *
mu_update_forecast_make(struct mu_arena *arena, const struct mu_update_plan_input *input)
{
    struct mu_update_forecast *forecast = mu_arena_new(arena, struct mu_update_forecast, 1);
    struct simulation simulation = {
        .arena = arena, .snapshot = input->snapshot, .forecast = forecast};

    mu_arena_init(&simulation.scratch, arena->size_max);
    missing_durations_assume(&simulation);
    run_until_idle(&simulation, NULL, false);
    services_list(&simulation);
    simulation.snapshot =
        mu_inject_update_mark(&simulation.scratch, simulation.snapshot, input->nodes,
                              input->nodes_count, MU_UPDATE_MARK_WAITING);
    all_steps_simulate(&simulation, *input);
    if (!forecast->obstacle) {
        simulation.snapshot = mu_inject_update_mark(&simulation.scratch, simulation.snapshot,
                                                    input->nodes, input->nodes_count, NULL);
        run_until_idle(&simulation, &forecast->end, true);
        failbacks_warn(arena, forecast);
    }
    mu_arena_done(&simulation.scratch);
    return forecast;
}
