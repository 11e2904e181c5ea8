/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the jobs that could start tasks, and the order of their turns.
 *
 * What a job or user has had lately is read from the runs and the newest ends of the table, so
 * a new coordinator continues where the old one stopped. */

#include <stdlib.h>
#include <string.h>

#include "base/index.h"
#include "base/map.h"
#include "job/pick_private.h"

enum {
    /* The number of finished runs that count as recent. */
    ENDS_READ = 512,
    /* The table's clock advances once a second, so only a shorter task can start and finish at
     * the same time. The tasks of a job are short if one in SHORT_SHARE did, and if none has
     * been running for LONG_MS. */
    SHORT_SHARE = 8,
    LONG_MS = 10000,
    /* By that clock, an end is recent for one to two seconds. */
    RECENT_MS = 2000,
};

/* The running and the recent tasks of a job. */
struct activity {
    uint64_t last_run;
    int64_t last_start_ms;
    int64_t running_since_ms; /* Of the newest running task. */
    int64_t last_end_ms;
    uint32_t ends, short_ends, recent_ends;
    bool has_long_run;
};

struct reading {
    struct mu_pick *pick;
    struct mu_map activity_positions; /* By job ID, counted from 1. */
    MU_VEC(struct activity) activities;
    struct mu_index user_positions; /* By name. */
    MU_VEC(struct mu_pick_user *) users;
    struct mu_map flow_positions;  /* By user, level and priority, counted from 1. */
    const struct mu_job *last_job; /* The last one whose flow was looked up. */
    struct mu_pick_flow *last_flow;
};

static int64_t
maximum(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

static struct activity *
job_activity_record(struct reading *reading, uint64_t id, uint64_t number, int64_t granted_ms)
{
    uint32_t *position = mu_map_at(&reading->activity_positions, id);
    struct activity *activity;

    if (*position == 0) {
        (void)mu_vec_add(reading->pick->arena, &reading->activities);
        *position = (uint32_t)reading->activities.count;
    }
    activity = &reading->activities.items[*position - 1];
    if (number > activity->last_run) {
        activity->last_run = number;
        activity->last_start_ms = granted_ms;
    }
    return activity;
}

static void
recent_finish_count(const struct mu_pick *pick, struct activity *activity, uint32_t node_id)
{
    activity->recent_ends++;
    for (uint32_t i = 0; i < pick->context->nodes_count; i++) {
        if (pick->hosts[i].node->id == node_id) {
            pick->hosts[i].recent_ends++;
            return;
        }
    }
}

static void
job_activities_read(struct reading *reading)
{
    const struct mu_jobs *jobs = reading->pick->context->jobs;

    for (uint32_t i = 0; i < jobs->runs_count; i++) {
        const struct mu_job_run *run = &jobs->runs[i];
        struct activity *activity =
            job_activity_record(reading, run->job, run->number, run->granted_ms);

        activity->running_since_ms = run->granted_ms;
        activity->has_long_run |= reading->pick->context->wall_ms - run->granted_ms >= LONG_MS;
    }
    for (uint32_t i = jobs->ends_count > ENDS_READ ? jobs->ends_count - ENDS_READ : 0;
         i < jobs->ends_count; i++) {
        const struct mu_job_end *end = &jobs->ends[i];
        struct activity *activity =
            job_activity_record(reading, end->job, end->number, end->granted_ms);

        activity->last_end_ms = end->ended_ms;
        activity->ends++;
        activity->short_ends +=
            end->how == MU_JOB_EXITED && end->rc == 0 && end->ended_ms == end->granted_ms;
        if (end->how == MU_JOB_EXITED &&
            reading->pick->context->wall_ms - end->ended_ms < RECENT_MS) {
            recent_finish_count(reading->pick, activity, end->node_id);
        }
    }
}

int32_t
mu_pick_job_priority_level(const struct mu_job *job)
{
    bool is_from_root = *job->series || job->is_priority_granted || strcmp(job->user, "root") == 0;

    return job->priority <= 0 || is_from_root ? job->priority : 0;
}

/* Returns null for a job of a schedule. */
static struct mu_pick_user *
user_find(struct reading *reading, const struct mu_job *job)
{
    struct mu_arena *arena = reading->pick->arena;
    uint32_t position;

    if (*job->series) {
        return NULL;
    }
    position = mu_index_find(&reading->user_positions, job->user);
    if (position == MU_INDEX_NONE) {
        position = (uint32_t)reading->users.count;
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): a vector of pointers. */
        *mu_vec_add(arena, &reading->users) = mu_arena_new(arena, struct mu_pick_user, 1);
        reading->users.items[position]->number = position + 1;
        (void)mu_index_add(&reading->user_positions, job->user, position);
    }
    return reading->users.items[position];
}

static struct mu_pick_flow *
flow_find(struct reading *reading, const struct mu_job *job)
{
    struct mu_pick *pick = reading->pick;
    const struct mu_job *last = reading->last_job;
    struct mu_pick_user *user;
    uint32_t *position;

    if (last && last->priority == job->priority && !*last->series == !*job->series &&
        reading->last_flow->level == mu_pick_job_priority_level(job) &&
        strcmp(last->user, job->user) == 0) {
        return reading->last_flow;
    }
    user = user_find(reading, job);
    position = mu_map_at(&reading->flow_positions,
                         (uint64_t)(user ? user->number : 0) << 33 |
                             (uint64_t)(mu_pick_job_priority_level(job) == job->priority) << 32 |
                             (uint32_t)job->priority);
    if (*position == 0) {
        struct mu_pick_flow *flow = mu_arena_new(pick->arena, struct mu_pick_flow, 1);

        *flow = (struct mu_pick_flow){
            .user = user, .priority = job->priority, .level = mu_pick_job_priority_level(job)};
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): a vector of pointers. */
        *mu_vec_add(pick->arena, &pick->flows) = flow;
        *position = (uint32_t)pick->flows.count;
    }
    reading->last_job = job;
    reading->last_flow = pick->flows.items[*position - 1];
    return reading->last_flow;
}

/* Whether nodes have refused the job, and too few others can ever take it. */
static bool
is_unschedulable(const struct mu_pick *pick, const struct mu_job *job)
{
    uint32_t missing = job->kind == MU_JOB_KIND_WIDE ? job->parts : 1;

    for (uint32_t i = 0; job->refused_count > 0 && i < pick->context->nodes_count; i++) {
        if (mu_pick_is_allowed_on_host(&pick->hosts[i], job) &&
            mu_pick_may_fit(&pick->hosts[i], job) && --missing == 0) {
            return false;
        }
    }
    return job->refused_count > 0;
}

/* Half of the entries stay available, so that a mass of expired jobs delays no other. */
static void
job_abandon(struct mu_pick *pick, const struct mu_job *job, enum mu_job_entry_type type)
{
    struct mu_job_entry *entry =
        pick->entries.count <= pick->max / 2 ? mu_pick_add_entry(pick, type) : NULL;

    if (entry) {
        entry->id = job->id;
    }
}

/* Returns how many tasks of 'job' may start if there is capacity. */
static uint32_t
startable_tasks_count(struct mu_pick *pick, const struct mu_job *job)
{
    const struct mu_job_context *context = pick->context;
    uint32_t ready;

    if (job->ended_ms != 0) {
        return 0;
    }
    if (job->begin_by_ms != 0 && job->begin_by_ms <= context->wall_ms &&
        mu_job_has_unstarted(job)) {
        if (job->begin_by_ms <= context->wall_ms - context->table_lag_ms) {
            job_abandon(pick, job, MU_JOB_ENTRY_EXPIRE); /* Earlier, the table would ignore it. */
        }
        return 0;
    }
    if (job->is_held || job->after_count > 0 || job->not_before_ms > context->wall_ms ||
        context->obstacle || (job->at_once > 0 && job->running >= job->at_once) ||
        (job->kind == MU_JOB_KIND_WIDE && job->running > 0)) {
        return 0;
    }
    ready = mu_job_ready_tasks_count(job, context->wall_ms);
    if (ready > 0 && is_unschedulable(pick, job)) {
        job_abandon(pick, job, MU_JOB_ENTRY_GIVE_UP);
        return 0;
    }
    return job->at_once > 0 && ready > job->at_once - job->running ? job->at_once - job->running
                                                                   : ready;
}

/* A job ages while neither it nor an older job of its user gets anything. To wait behind the
 * user's own older jobs is not to starve. */
static void
ready_job_enqueue(struct mu_pick *pick, struct mu_pick_flow *flow, const struct mu_job *job,
                  const struct activity *activity, uint32_t ready)
{
    const struct mu_job_context *context = pick->context;
    const struct mu_pick_user *user = flow->user;
    struct mu_pick_turn *turn = &pick->turns[pick->turns_count++];
    int64_t ready_ms = maximum(job->submitted_ms, job->not_before_ms);

    *turn = (struct mu_pick_turn){
        .job = job,
        .flow = flow,
        .last_run = user ? user->last_run : 0,
        .since_ms = maximum(ready_ms, activity->last_start_ms),
        .ready = ready,
        .is_aged = user && context->aging_ms > 0 && user->running_since_ms < ready_ms &&
                   context->wall_ms - maximum(ready_ms, user->last_end_ms) >= context->aging_ms,
        .is_short = user && job->kind == MU_JOB_KIND_ARRAY &&
                    activity->short_ends * SHORT_SHARE > activity->ends && !activity->has_long_run,
        .is_frequent = activity->recent_ends * SHORT_SHARE >= ENDS_READ};
    *(flow->tail ? &flow->tail->next : &flow->head) = turn;
    flow->tail = turn;
}

static void
job_add_to_flow(struct reading *reading, const struct mu_job *job)
{
    static const struct activity none = {0};
    uint32_t position = mu_map_find(&reading->activity_positions, job->id);
    const struct activity *activity = position ? &reading->activities.items[position - 1] : &none;
    uint32_t ready = startable_tasks_count(reading->pick, job);
    struct mu_pick_flow *flow;
    struct mu_pick_user *user;

    if (position == 0 && ready == 0) {
        return;
    }
    flow = flow_find(reading, job);
    user = flow->user;
    if (user && position > 0) {
        user->last_run = activity->last_run > user->last_run ? activity->last_run : user->last_run;
        user->running_since_ms = maximum(user->running_since_ms, activity->running_since_ms);
        user->last_end_ms = maximum(user->last_end_ms, activity->last_end_ms);
        user->tasks += job->running;
        user->weight += job->running * mu_pick_task_cpu_count(job);
    }
    if (user && !user->is_active && (job->running > 0 || ready > 0)) {
        user->is_active = true;
        reading->pick->users_count++;
    }
    if (ready > 0) {
        ready_job_enqueue(reading->pick, flow, job, activity, ready);
    }
}

static int
flow_cmp(const void *a, const void *b)
{
    const struct mu_pick_flow *one = *(struct mu_pick_flow *const *)a;
    const struct mu_pick_flow *other = *(struct mu_pick_flow *const *)b;

    if (!one->user != !other->user) {
        return one->user ? 1 : -1;
    }
    if (one->level != other->level) {
        return one->level > other->level ? -1 : 1;
    }
    if (one->user && one->user != other->user) {
        return one->user->number < other->user->number ? -1 : 1;
    }
    return (one->priority < other->priority) - (one->priority > other->priority);
}

/* Sorts the flows, and puts those of one user and level behind the highest of them. */
static void
flows_sort(struct mu_pick *pick)
{
    struct mu_pick_flow *previous = NULL;
    size_t kept = 0;

    if (pick->flows.count > 1) {
        qsort(pick->flows.items, pick->flows.count, sizeof(struct mu_pick_flow *), flow_cmp);
    }
    for (size_t i = 0; i < pick->flows.count; i++) {
        struct mu_pick_flow *flow = pick->flows.items[i];

        if (previous && previous->user == flow->user && previous->level == flow->level) {
            previous->lower = flow;
        } else {
            pick->flows.items[kept++] = flow;
        }
        previous = flow;
    }
    pick->flows.count = kept;
}

void
mu_pick_queue_waiting_jobs(struct mu_pick *pick)
{
    const struct mu_jobs *jobs = pick->context->jobs;
    struct reading reading = {.pick = pick};

    mu_map_init(&reading.activity_positions, pick->arena);
    mu_map_init(&reading.flow_positions, pick->arena);
    mu_index_init(&reading.user_positions, pick->arena);
    job_activities_read(&reading);
    pick->turns = mu_arena_new(pick->arena, struct mu_pick_turn, jobs->totals.open + 1);
    for (uint32_t i = 0; i < jobs->jobs_count; i++) {
        job_add_to_flow(&reading, &jobs->jobs[i]);
    }
    flows_sort(pick);
}

/* All users with less than an equal share of the CPUs rank the same. Otherwise a reservation
 * would defeat itself: it lowers what the others run, and they would come first again. */
static int64_t
fair_share_rank(const struct mu_pick *pick, const struct mu_pick_user *user)
{
    return user && user->weight * pick->users_count >= pick->cpu_total ? user->weight : 0;
}

/* When the user was last served, as a run number. Younger jobs that pass a wide job do not count
 * against it, unless the user has put it ahead of older ones. */
static uint64_t
user_last_run_number(const struct mu_pick_flow *flow)
{
    if (flow->user && flow->user->served > 0) {
        return flow->user->served;
    }
    return flow->user && flow->priority != flow->level ? flow->user->last_run
                                                       : flow->head->last_run;
}

static bool
is_flow_served_before(const struct mu_pick *pick, const struct mu_pick_flow *a,
                      const struct mu_pick_flow *b)
{
    uint64_t a_run;
    uint64_t b_run;

    if (!a->head || !b->head) {
        return a->head != NULL;
    }
    a_run = user_last_run_number(a);
    b_run = user_last_run_number(b);
    if (fair_share_rank(pick, a->user) != fair_share_rank(pick, b->user)) {
        return fair_share_rank(pick, a->user) < fair_share_rank(pick, b->user);
    }
    return a_run != b_run ? a_run < b_run : a->head->job->id < b->head->job->id;
}

void
mu_pick_flow_heap_sift_down(const struct mu_pick *pick, struct mu_pick_flow **flows, size_t count,
                            size_t at)
{
    for (size_t child = 2 * at + 1; child < count; at = child, child = 2 * at + 1) {
        struct mu_pick_flow *parent = flows[at];

        child += child + 1 < count && is_flow_served_before(pick, flows[child + 1], flows[child]);
        if (!is_flow_served_before(pick, flows[child], parent)) {
            return;
        }
        flows[at] = flows[child];
        flows[child] = parent;
    }
}
