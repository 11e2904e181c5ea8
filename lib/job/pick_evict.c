/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Stops tasks on nodes that must be empty, and where resources need their capacity.
 *
 * Only declarations count here: no task is stopped because of a measurement. */

#include <string.h>

#include "job/pick_private.h"

struct eviction {
    const struct mu_pick_host *host;
    int64_t *left;  /* Per pool, beside the resources and the tasks that stay. */
    bool *is_going; /* Per task. */
};

/* Whether tasks must fit into the pool. A measured capacity is not reserved for anything, unless
 * resources declare that they need some of it. */
static bool
is_capacity_enforced(const struct mu_pick_host *host, const struct mu_pick_pool *pool)
{
    bool is_automatic = (pool == host->cpu && host->node->is_cpu_automatic) ||
                        (pool == host->memory && host->node->is_memory_automatic);

    return !is_automatic || pool->room->left < pool->room->capacity;
}

/* Adds what a task of 'job' takes, times 'sign', to what is left. Returns whether one of those
 * pools is overcommitted. */
static bool
free_capacity_adjust(const struct eviction *eviction, const struct mu_job *job, int sign)
{
    const struct mu_pick_host *host = eviction->host;
    struct mu_pick_demand demands[MU_PICK_DEMANDS_MAX];
    uint32_t count = mu_pick_shares_cpu(job) ? 0 : mu_pick_list_task_demands(host, job, demands);
    bool is_short = false;

    for (uint32_t i = 0; i < count; i++) {
        if (demands[i].pool && is_capacity_enforced(host, demands[i].pool)) {
            int64_t *left = &eviction->left[demands[i].pool - host->pools];

            *left += sign * demands[i].amount;
            is_short |= *left < 0;
        }
    }
    return is_short;
}

/* Whether the newer task of 'job' goes before that of 'other'. */
static bool
is_evicted_before(const struct mu_job *job, const struct mu_job *other)
{
    if (mu_pick_job_priority_level(job) != mu_pick_job_priority_level(other)) {
        return mu_pick_job_priority_level(job) < mu_pick_job_priority_level(other);
    }
    return job->priority <= other->priority || strcmp(job->user, other->user) != 0;
}

/* Of the tasks that can be restarted and are in the way, returns the newest of the lowest
 * priority; the number of tasks if there is none. */
static size_t
victim_find(const struct eviction *eviction)
{
    const struct mu_pick_host *host = eviction->host;
    size_t victim = host->tasks.count;

    for (size_t i = 0; i < host->tasks.count; i++) {
        const struct mu_job *job = host->tasks.items[i].job;

        if (!eviction->is_going[i] && !job->is_once &&
            (victim == host->tasks.count ||
             is_evicted_before(job, host->tasks.items[victim].job)) &&
            (host->node->is_leaving || free_capacity_adjust(eviction, job, 0))) {
            victim = i;
        }
    }
    return victim;
}

/* A task that is being stopped counts as gone here, but its capacity is not free yet. */
static void
host_evict_tasks(struct mu_pick *pick, const struct mu_pick_host *host)
{
    const struct eviction eviction = {
        .host = host,
        .left = mu_arena_new(pick->arena, int64_t, host->node->rooms_count + 1),
        .is_going = mu_arena_new(pick->arena, bool, host->tasks.count + 1)};
    struct mu_job_entry *entry;
    size_t victim;

    for (uint32_t i = 0; i < host->node->rooms_count; i++) {
        eviction.left[i] = host->node->rooms[i].left;
    }
    for (size_t i = 0; i < host->tasks.count; i++) {
        eviction.is_going[i] = host->tasks.items[i].run->stop != MU_JOB_STOP_NONE;
        (void)free_capacity_adjust(&eviction, host->tasks.items[i].job,
                                   eviction.is_going[i] ? 0 : -1);
    }
    while ((victim = victim_find(&eviction)) < host->tasks.count &&
           (entry = mu_pick_add_entry(pick, MU_JOB_ENTRY_STOP)) != NULL) {
        entry->number = host->tasks.items[victim].run->number;
        entry->stop = MU_JOB_STOP_ROOM;
        eviction.is_going[victim] = true;
        (void)free_capacity_adjust(&eviction, host->tasks.items[victim].job, 1);
    }
}

void
mu_pick_evict_tasks(struct mu_pick *pick)
{
    for (uint32_t i = 0; i < pick->context->nodes_count; i++) {
        const struct mu_pick_host *host = &pick->hosts[i];
        bool must_clear = host->node->is_leaving;

        for (uint32_t k = 0; k < host->node->rooms_count; k++) {
            must_clear |= host->pools[k].free < 0 && is_capacity_enforced(host, &host->pools[k]);
        }
        if (must_clear) {
            host_evict_tasks(pick, host);
        }
    }
}
