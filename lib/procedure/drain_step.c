/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "procedure/drain_step.h"

#include "base/array.h"
#include "base/text.h"
#include "procedure/tolerance.h"
#include "sched/replication.h"
#include "sched/sched.h"
#include "sched/suspension.h"
#include "whatif/inject.h"

enum {
    SWITCHOVER_MS = 30000, /* For standbys and promotion scores to follow a new primary. */
    VISIBLE_MS = 30000,    /* For the status to show the standby. */
    LIST_MAX = 256,        /* Of the lists in the record, which each step stores. */
    /* Nodes times resources. A larger audit would delay a drain too much for a mere warning. */
    AUDIT_SIZE_MAX = 4096,
};

static const char SUSPENDED[] = "planning is suspended, so no resource can move";

struct stepping {
    struct mu_arena *arena;
    const struct mu_drain_step_input *input;
    const struct mu_snapshot *snapshot;
    const struct mu_drain_record *drain;
    struct mu_drain_progress *progress;
    int64_t elapsed_ms; /* In this stage. */
};

static bool
has_demotion(const struct mu_plan *plan, uint32_t primitive)
{
    return MU_ANY(one, plan->actions, plan->actions_count,
                  one->kind == MU_ACTION_RESOURCE && one->task == MU_TASK_DEMOTE &&
                      one->primitive == primitive);
}

mu_drain_roles
mu_drain_step_list_displaced(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                             const char *node)
{
    const uint32_t index = mu_status_find_node(snapshot->status, node);
    const struct mu_plan *now = mu_sched_plan(arena, snapshot, MU_SCHED_STATE);
    const struct mu_plan *then = NULL;
    mu_drain_roles roles = {0};

    for (uint32_t i = 0; index != MU_CONFIG_NONE && i < now->before_count; i++) {
        const struct mu_plan_placement *one = &now->before[i];

        if (one->node == MU_PLAN_NONE || one->primitive == MU_CONFIG_NONE ||
            (one->role != MU_ROLE_PROMOTED &&
             !mu_text_equal_or_null(one->pending_task, "promote"))) {
            continue;
        }
        /* Constraints and utilization can also displace a role on another node. */
        if (one->node != index && !then) {
            then = mu_sched_plan(arena, mu_inject_node_standby(arena, snapshot, index), 0);
        }
        if (one->node == index || has_demotion(then, one->primitive)) {
            *mu_vec_add(arena, &roles) =
                (struct mu_pair){snapshot->config->resources[one->primitive].id,
                                 snapshot->status->nodes[one->node].name};
        }
    }
    return roles;
}

static enum mu_drain_step
stage_enter(const struct stepping *work, enum mu_drain_stage stage)
{
    work->progress->stage = stage;
    work->progress->since_ms = work->input->now_ms;
    return MU_DRAIN_STEP_STORE;
}

static enum mu_drain_step
drain_refuse(const struct stepping *work, const char *obstacle)
{
    work->progress->obstacle = obstacle;
    return stage_enter(work, MU_DRAIN_REFUSED);
}

static const struct mu_verdict *
tolerance_measure(const struct stepping *work)
{
    return mu_tolerance_measure(work->arena, work->snapshot, &work->input->facts,
                                work->drain->node);
}

/* Records what the end of the drain is compared with. */
static void
baseline_record(const struct stepping *work)
{
    const struct mu_snapshot *snapshot = work->snapshot;
    const struct mu_plan *plan = mu_sched_plan(work->arena, snapshot, MU_SCHED_STATE);
    const mu_replications list = mu_replication_list(work->arena, snapshot, plan);
    const uint32_t node = mu_status_find_node(snapshot->status, work->drain->node);
    struct mu_drain_progress *progress = work->progress;
    uint32_t count = 0;

    progress->has_primary =
        mu_drain_step_list_displaced(work->arena, snapshot, work->drain->node).count > 0;
    progress->resources = mu_arena_new(work->arena, const char *, plan->before_count + 1);
    for (uint32_t i = 0; i < plan->before_count; i++) {
        if (plan->before[i].node == node && plan->before[i].primitive != MU_CONFIG_NONE) {
            progress->resources[count++] =
                snapshot->config->resources[plan->before[i].primitive].id;
        }
    }
    /* A role goes to another instance, which only an idle cluster is sure to show. */
    progress->needs_idle = progress->has_primary || count > LIST_MAX;
    progress->resources_count = progress->needs_idle ? 0 : count;
    progress->replicas = mu_arena_new(work->arena, struct mu_pair, list.count + 1);
    for (size_t i = 0; i < list.count && progress->replicas_count < LIST_MAX; i++) {
        if (list.items[i].is_healthy) {
            progress->replicas[progress->replicas_count++] =
                (struct mu_pair){list.items[i].id, list.items[i].node};
        }
    }
    if (work->drain->is_strict ||
        (uint64_t)snapshot->status->nodes_count * snapshot->config->resources_count <=
            AUDIT_SIZE_MAX) {
        progress->tolerance = tolerance_measure(work)->tolerates;
    }
}

static enum mu_drain_step
takeover_await(const struct stepping *work)
{
    const struct mu_replication_drain replicas =
        work->snapshot ? mu_replication_check_drain(work->arena, work->snapshot, work->drain->node)
                       : (struct mu_replication_drain){0};
    const char *obstacle = replicas.harm ? replicas.harm : work->input->conflict;
    struct mu_drain_progress *progress = work->progress;

    /* Without a plan no harm shows, and the resources would move at some later time. */
    if (work->snapshot && mu_suspension_find_cause(work->arena, work->snapshot)) {
        return drain_refuse(work, SUSPENDED);
    }
    if (obstacle && (work->elapsed_ms >= work->drain->timeout_ms ||
                     (replicas.harm && !replicas.is_temporary))) {
        return drain_refuse(work, obstacle);
    }
    if (obstacle && mu_text_equal(obstacle, progress->obstacle)) {
        return MU_DRAIN_STEP_WAIT;
    }
    if (obstacle) {
        progress->obstacle = obstacle;
        return MU_DRAIN_STEP_STORE;
    }
    if (work->elapsed_ms >= mu_drain_step_duration_ms(work->drain)) {
        return drain_refuse(work, "the cluster could not start the drain before its deadline");
    }
    if (work->snapshot) {
        baseline_record(work);
    }
    progress->obstacle = "";
    progress->prepared_ms = work->input->now_ms;
    return stage_enter(work, MU_DRAIN_PREPARING);
}

static enum mu_drain_step
standby_await(const struct stepping *work)
{
    if (!work->input->is_edited) {
        return work->elapsed_ms < MU_DRAIN_GRACE_MS
                   ? MU_DRAIN_STEP_EDIT
                   : drain_refuse(work, "the cluster could not store the standby");
    }
    if (work->input->is_standby) {
        return stage_enter(work, MU_DRAIN_MOVING);
    }
    return work->elapsed_ms < VISIBLE_MS ? MU_DRAIN_STEP_WAIT
                                         : stage_enter(work, MU_DRAIN_CANCELLED);
}

static bool
is_switchover_recent(const struct stepping *work)
{
    return work->progress->idle_ms == 0 ||
           work->input->now_ms - work->progress->idle_ms < SWITCHOVER_MS;
}

/* A replica that was healthy, and still runs, must be healthy again and have a primary. */
static bool
has_recovered(const mu_replications *list, struct mu_pair old)
{
    const struct mu_replication *now =
        MU_FIND(one, list->items, list->count,
                mu_text_equal(one->id, old.name) && mu_text_equal(one->node, old.value));

    return !now ||
           (now->is_healthy && MU_ANY(one, list->items, list->count,
                                      one->is_promoted && mu_text_equal(one->id, old.name)));
}

static bool
awaits_replicas(const struct stepping *work)
{
    mu_replications list;

    if (!work->snapshot || work->progress->replicas_count == 0 || !is_switchover_recent(work)) {
        return false;
    }
    list = mu_replication_list(work->arena, work->snapshot, NULL);
    for (uint32_t i = 0; i < work->progress->replicas_count; i++) {
        if (!has_recovered(&list, work->progress->replicas[i])) {
            return true;
        }
    }
    return false;
}

static bool
has_settled(const struct mu_plan *plan, uint32_t primitive)
{
    return MU_ANY(one, plan->before, plan->before_count,
                  one->primitive == primitive && one->node != MU_PLAN_NONE) &&
           !MU_ANY(one, plan->before, plan->before_count,
                   one->primitive == primitive && (one->is_pending || one->is_failed)) &&
           !MU_ANY(one, plan->actions, plan->actions_count,
                   one->kind == MU_ACTION_RESOURCE && one->primitive == primitive);
}

/* Returns whether the node's resources run elsewhere, whatever else goes on in the cluster. */
static bool
have_resources_settled(const struct stepping *work)
{
    const struct mu_plan *plan;

    if (!work->snapshot || work->input->has_resources || work->progress->needs_idle) {
        return false;
    }
    plan = mu_sched_plan(work->arena, work->snapshot, 0);
    for (uint32_t i = 0; i < work->progress->resources_count; i++) {
        const uint32_t primitive =
            mu_config_find_resource(work->snapshot->config, work->progress->resources[i]);

        if (!has_settled(plan, primitive)) {
            return false;
        }
    }
    return true;
}

/* The drain's own switchover lowers the tolerance for a moment, which deserves no warning. */
static const char *
incident_find(const struct stepping *work)
{
    const struct mu_drain_progress *progress = work->progress;
    const struct mu_verdict *verdict;

    if (work->input->incident || !work->snapshot || !work->input->is_idle ||
        progress->tolerance == 0 ||
        (progress->has_primary && !work->drain->is_strict && is_switchover_recent(work))) {
        return work->input->incident;
    }
    verdict = tolerance_measure(work);
    return verdict->tolerates < progress->tolerance
               ? mu_tolerance_describe_loss(work->arena, progress->tolerance, verdict->text)
               : NULL;
}

static enum mu_drain_step
moves_await(const struct stepping *work)
{
    const struct mu_drain_step_input *input = work->input;
    struct mu_drain_progress *progress = work->progress;
    const bool has_tasks = input->has_tasks && !work->drain->is_job;
    const bool is_late = work->elapsed_ms >= work->drain->timeout_ms;
    enum mu_drain_step step = MU_DRAIN_STEP_WAIT;
    const char *incident;

    if (!input->is_standby) {
        return stage_enter(work, MU_DRAIN_CANCELLED);
    }
    if (input->is_idle && progress->idle_ms == 0) {
        progress->idle_ms = input->now_ms;
        step = MU_DRAIN_STEP_STORE;
    }
    if (!is_late && awaits_replicas(work)) {
        return step;
    }
    incident = *progress->incident ? NULL : incident_find(work);
    if (incident) {
        progress->incident = incident;
        return work->drain->is_strict ? stage_enter(work, MU_DRAIN_STOPPED) : MU_DRAIN_STEP_STORE;
    }
    if (is_late || (!has_tasks && (input->is_idle || have_resources_settled(work)))) {
        return stage_enter(work,
                           has_tasks || input->has_resources ? MU_DRAIN_OCCUPIED : MU_DRAIN_EMPTY);
    }
    return step;
}

enum mu_drain_step
mu_drain_step(struct mu_arena *arena, const struct mu_drain_step_input *input,
              struct mu_drain_record *drain)
{
    struct mu_drain_progress *progress = &drain->progress;
    const struct stepping work = {arena, input,    input->snapshot,
                                  drain, progress, input->now_ms - progress->since_ms};

    if (!mu_drain_record_is_open(drain)) {
        return MU_DRAIN_STEP_WAIT;
    }
    /* A clock that is set back must not postpone the deadline by as much. */
    if (work.elapsed_ms < -MU_DRAIN_GRACE_MS) {
        progress->idle_ms = 0;
        return stage_enter(&work, progress->stage);
    }
    if (input->fencing && input->awaits_fencing && work.elapsed_ms < drain->timeout_ms) {
        return MU_DRAIN_STEP_WAIT;
    }
    if (input->fencing) {
        progress->incident = input->fencing;
        return stage_enter(&work, MU_DRAIN_STOPPED);
    }
    if (progress->stage == MU_DRAIN_WAITING) {
        return takeover_await(&work);
    }
    return progress->stage == MU_DRAIN_PREPARING ? standby_await(&work) : moves_await(&work);
}

void
mu_drain_step_end_suspended(struct mu_drain_record *drain)
{
    if (drain->progress.stage == MU_DRAIN_WAITING) {
        drain->progress.stage = MU_DRAIN_REFUSED;
        drain->progress.obstacle = SUSPENDED;
    } else {
        drain->progress.stage = MU_DRAIN_STOPPED;
        drain->progress.incident = SUSPENDED;
    }
}

int64_t
mu_drain_step_duration_ms(const struct mu_drain_record *drain)
{
    return drain->timeout_ms < INT32_MAX - MU_DRAIN_GRACE_MS ? drain->timeout_ms + MU_DRAIN_GRACE_MS
                                                             : INT32_MAX;
}
