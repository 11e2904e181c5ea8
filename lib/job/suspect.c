/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "job/suspect.h"

#include <string.h>

enum {
    STREAK_MIN = 3,
    /* A streak is suspect if chance would produce it in fewer than one of this many cases. */
    ODDS = 20,
    PAUSE_FIRST_MS = 60000,
    DOUBLINGS_MAX = 6,
    /* Older results do not count. It is longer than any pause, so that the pauses can grow. */
    MEMORY_MS = 2 * (PAUSE_FIRST_MS << DOUBLINGS_MAX),
    PART_BITS = 20,
};

void
mu_job_tally_add_result(struct mu_job_tally *tally, bool is_success, int64_t now_ms)
{
    tally->successes += is_success;
    tally->failures += !is_success;
    tally->streak = is_success ? 0 : tally->streak + 1;
    tally->failed_ms = is_success ? tally->failed_ms : now_ms;
}

void
mu_job_tally_add_to_reference(struct mu_job_tally *reference, const struct mu_job_tally *tally)
{
    if (tally->streak < STREAK_MIN) {
        reference->successes += tally->successes;
        reference->failures += tally->failures;
        reference->running += tally->running;
    }
}

/* Each of the node's results could have begun the streak. Without any reference, one task in six
 * is assumed to fail. Integers keep the result the same on all architectures. */
bool
mu_job_tally_is_suspect(const struct mu_job_tally *tally, const struct mu_job_tally *reference)
{
    enum { ONE = 1 << 10 };
    const uint64_t failures = 2 * (uint64_t)reference->failures + 1;
    const uint64_t all = 2 * ((uint64_t)reference->failures + reference->successes + 3);
    const uint64_t rate = failures * ONE / all + 1;
    uint64_t chance = ((uint64_t)tally->successes + tally->failures + 1) * ODDS * ONE;

    for (uint32_t i = 0; rate < ONE && i < tally->streak && chance >= ONE; i++) {
        chance = chance * rate / ONE;
    }
    return tally->streak >= STREAK_MIN && chance < ONE;
}

bool
mu_job_tally_is_paused(const struct mu_job_tally *tally, const struct mu_job_tally *reference,
                       int64_t now_ms)
{
    const uint32_t doublings = tally->streak > STREAK_MIN ? tally->streak - STREAK_MIN : 0;
    const int64_t pause_ms = PAUSE_FIRST_MS
                             << (doublings < DOUBLINGS_MAX ? doublings : DOUBLINGS_MAX);

    /* A clock that is set back must not lengthen the pause without limit. */
    return now_ms - tally->failed_ms < pause_ms && tally->failed_ms - now_ms < pause_ms &&
           mu_job_tally_is_suspect(tally, reference);
}

static uint64_t
group_key(const struct mu_job *job)
{
    return mu_digest_join(mu_digest_of(job->user, strlen(job->user)),
                          mu_digest_of(job->name, strlen(job->name)))
        .low;
}

static bool
is_success(const struct mu_job_end *end)
{
    return end->how == MU_JOB_EXITED && end->rc == 0;
}

/* The result of a wide job says nothing about one of its nodes. A slot of a map has a status with
 * a refusal or a stop if its client blames the node, and otherwise ends as the whole map does. */
static bool
is_node_failure(const struct mu_job *job, const struct mu_job_end *end)
{
    if (job->kind != MU_JOB_KIND_ARRAY) {
        return job->kind == MU_JOB_KIND_MAP && end->rc != 0 &&
               (end->how == MU_JOB_REFUSED || end->how == MU_JOB_STOPPED);
    }
    return !is_success(end) && end->how != MU_JOB_REFUSED && end->how != MU_JOB_STOPPED &&
           end->how != MU_JOB_LOST;
}

static struct mu_job_node_results *
node_results_get(struct mu_job_group *group, uint32_t node_id, struct mu_arena *arena)
{
    uint32_t *position = mu_map_at(&group->positions, node_id);

    if (*position == 0) {
        mu_vec_add(arena, &group->nodes)->node_id = node_id;
        *position = (uint32_t)group->nodes.count;
    }
    return &group->nodes.items[*position - 1];
}

/* All slots of a map do the same work. */
static uint64_t
task_key(const struct mu_job *job, uint32_t part)
{
    return job->id << PART_BITS | (job->kind == MU_JOB_KIND_MAP ? 1 : part);
}

static void
task_failure_add(struct mu_job_failures *failures, const struct mu_job *job,
                 const struct mu_job_end *end, struct mu_arena *arena)
{
    uint32_t *newest = mu_map_at(&failures->task_positions, task_key(job, end->part));

    *mu_vec_add(arena, &failures->tasks) = (struct mu_job_task_failure){end->node_id, *newest};
    *newest = (uint32_t)failures->tasks.count;
}

static void
groups_add(struct mu_job_failures *failures, const struct mu_jobs *jobs, uint32_t first,
           struct mu_arena *arena)
{
    for (uint32_t i = first; i < jobs->ends_count; i++) {
        const struct mu_job_end *end = &jobs->ends[i];
        const struct mu_job *job = is_success(end) ? NULL : mu_job_table_find(jobs, end->job);
        uint32_t *position;

        if (!job || !is_node_failure(job, end)) {
            continue;
        }
        task_failure_add(failures, job, end, arena);
        position = mu_map_at(&failures->positions, group_key(job));
        if (*position == 0) {
            mu_map_init(&mu_vec_add(arena, &failures->groups)->positions, arena);
            *position = (uint32_t)failures->groups.count;
        }
    }
}

/* Consecutive rows mostly belong to one job. */
struct cursor {
    const struct mu_jobs *jobs;
    struct mu_job_failures *failures;
    const struct mu_job *job;
    uint32_t position;
};

static struct mu_job_group *
cursor_find_group(struct cursor *cursor, uint64_t id)
{
    if (!cursor->job || cursor->job->id != id) {
        cursor->job = mu_job_table_find(cursor->jobs, id);
        cursor->position =
            cursor->job ? mu_map_find(&cursor->failures->positions, group_key(cursor->job)) : 0;
    }
    return cursor->position > 0 ? &cursor->failures->groups.items[cursor->position - 1] : NULL;
}

static void
result_count(struct mu_job_group *group, const struct mu_job *job, const struct mu_job_end *end,
             struct mu_arena *arena)
{
    struct mu_job_node_results *node;

    if (job->kind == MU_JOB_KIND_WIDE || end->how == MU_JOB_STOPPED ||
        (!is_success(end) && !is_node_failure(job, end))) {
        return;
    }
    node = node_results_get(group, end->node_id, arena);
    mu_job_tally_add_result(&node->tally, is_success(end), end->ended_ms);
    if (!is_success(end)) {
        node->last_failure = end;
    }
    /* Such a refusal already stands for a streak. */
    if (end->how == MU_JOB_REFUSED && node->tally.streak < STREAK_MIN) {
        node->tally.streak = STREAK_MIN;
    }
}

static void
references_sum(struct mu_job_failures *failures)
{
    for (size_t i = 0; i < failures->groups.count; i++) {
        struct mu_job_group *group = &failures->groups.items[i];

        for (size_t k = 0; k < group->nodes.count; k++) {
            mu_job_tally_add_to_reference(&group->reference, &group->nodes.items[k].tally);
        }
    }
}

struct mu_job_failures
mu_job_failures_read(const struct mu_jobs *jobs, int64_t wall_ms, struct mu_arena *arena)
{
    struct mu_job_failures failures = {0};
    struct cursor cursor = {.jobs = jobs, .failures = &failures};
    uint32_t first = 0;

    mu_map_init(&failures.positions, arena);
    mu_map_init(&failures.task_positions, arena);
    while (first < jobs->ends_count && wall_ms - jobs->ends[first].ended_ms > MEMORY_MS) {
        first++;
    }
    groups_add(&failures, jobs, first, arena);
    if (!failures.groups.items) {
        return failures;
    }
    for (uint32_t i = first; i < jobs->ends_count; i++) {
        struct mu_job_group *group = cursor_find_group(&cursor, jobs->ends[i].job);

        if (group) {
            result_count(group, cursor.job, &jobs->ends[i], arena);
        }
    }
    for (uint32_t i = 0; i < jobs->runs_count; i++) {
        struct mu_job_group *group = cursor_find_group(&cursor, jobs->runs[i].job);

        if (group) {
            node_results_get(group, jobs->runs[i].node_id, arena)->tally.running++;
        }
    }
    references_sum(&failures);
    return failures;
}

const struct mu_job_group *
mu_job_failures_find_group(const struct mu_job_failures *failures, const struct mu_job *job)
{
    const uint32_t position =
        failures->groups.count > 0 ? mu_map_find(&failures->positions, group_key(job)) : 0;

    return position > 0 ? &failures->groups.items[position - 1] : NULL;
}

const struct mu_job_tally *
mu_job_group_find_tally(const struct mu_job_group *group, uint32_t node_id)
{
    const uint32_t position = mu_map_find(&group->positions, node_id);

    return position > 0 ? &group->nodes.items[position - 1].tally : NULL;
}

uint32_t
mu_job_failures_list_failed_nodes(const struct mu_job_failures *failures, const struct mu_job *job,
                                  uint32_t part, uint32_t nodes[MU_JOB_FAILED_NODES_MAX])
{
    uint32_t position = mu_map_find(&failures->task_positions, task_key(job, part));
    uint32_t count = 0;

    while (position > 0 && count < MU_JOB_FAILED_NODES_MAX) {
        nodes[count++] = failures->tasks.items[position - 1].node_id;
        position = failures->tasks.items[position - 1].earlier;
    }
    return count;
}
