/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps the accounts of the nodes during a pick: what is usable, free and reserved. */

#include <string.h>

#include "base/map.h"
#include "base/text.h"
#include "job/pick_private.h"

enum {
    /* Other work saturates a node if it leaves less than this percentage of the CPU. */
    SATURATED_PERCENT = 15,
    /* A job gets about this percentage even then. */
    LEAST_PERCENT = 2,
};

static int64_t
minimum(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static struct mu_pick_pool *
pool_find(const struct mu_pick_host *host, const char *name)
{
    for (uint32_t i = 0; i < host->node->rooms_count; i++) {
        if (mu_text_equal(host->pools[i].room->name, name)) {
            return &host->pools[i];
        }
    }
    return NULL;
}

static const struct mu_job_need *
need_find(const struct mu_job *job, const char *name)
{
    for (uint32_t i = 0; i < job->needs_count; i++) {
        if (mu_text_equal(job->needs[i].name, name)) {
            return &job->needs[i];
        }
    }
    return NULL;
}

int64_t
mu_pick_task_cpu_count(const struct mu_job *job)
{
    const struct mu_job_need *cpu = need_find(job, "cpu");

    return cpu && cpu->amount > 1 ? cpu->amount : 1;
}

bool
mu_pick_has_default_needs(const struct mu_job *job)
{
    return job->needs_count == 1 && job->needs[0].amount == 1 &&
           mu_text_equal(job->needs[0].name, "cpu") && mu_job_declared_need(job, "cpu") == 0;
}

bool
mu_pick_shares_cpu(const struct mu_job *job)
{
    return *job->series && mu_pick_has_default_needs(job);
}

uint32_t
mu_pick_list_task_demands(const struct mu_pick_host *host, const struct mu_job *job,
                          struct mu_pick_demand demands[MU_PICK_DEMANDS_MAX])
{
    uint32_t count = 0;
    bool needs_memory = false;

    for (uint32_t i = 0; i < job->needs_count && i < MU_JOB_NEEDS_MAX; i++) {
        const struct mu_job_need *need = &job->needs[i];

        if (need->amount > 0) {
            demands[count++] =
                (struct mu_pick_demand){need->name, pool_find(host, need->name), need->amount};
            needs_memory |= mu_text_equal(need->name, "memory");
        }
    }
    /* The memory of a machine alone would admit thousands of small tasks at once. */
    if (needs_memory && host->node->is_memory_automatic && host->cpu && !need_find(job, "cpu")) {
        demands[count++] = (struct mu_pick_demand){"cpu", host->cpu, 1};
    }
    return count;
}

uint32_t
mu_pick_find_job_queue(const struct mu_job_context *context, const struct mu_job *job)
{
    uint32_t i = 0;

    while (i < context->queues_count && strcmp(context->queues[i].name, job->queue) != 0) {
        i++;
    }
    return i;
}

bool
mu_pick_queue_has_capacity(const struct mu_pick *pick, const struct mu_pick_host *host,
                           uint32_t queue)
{
    const struct mu_job_queue *limits;

    if (queue == pick->context->queues_count) {
        return true;
    }
    limits = &pick->context->queues[queue];
    return (limits->at_once == 0 || pick->queue_tasks[queue] < limits->at_once) &&
           (limits->per_node == 0 || host->queue_tasks[queue] < limits->per_node);
}

bool
mu_pick_may_use_members(const struct mu_job *job)
{
    return (*job->node || *job->resource) && (*job->series || strcmp(job->user, "root") == 0);
}

static bool
is_selected(const struct mu_job_node *node, const struct mu_job_filter *filter)
{
    return mu_job_filter_is_empty(filter) ||
           mu_job_filter_matches(filter, node->name, node->attributes, node->attributes_count);
}

static bool
is_job_allowed_on_node(const struct mu_job_context *context, const struct mu_job_node *node,
                       const struct mu_job *job)
{
    const uint32_t queue = mu_pick_find_job_queue(context, job);
    bool has_resource = !*job->resource;

    if ((*job->node && strcmp(job->node, node->name) != 0) || !is_selected(node, &job->filter) ||
        (queue < context->queues_count && !is_selected(node, &context->queues[queue].filter)) ||
        (node->is_reserved_member && !mu_pick_may_use_members(job))) {
        return false;
    }
    for (uint32_t i = 0; i < job->refused_count; i++) {
        if (job->refused[i] == node->id) {
            return false;
        }
    }
    for (uint32_t i = 0; !has_resource && i < node->resources_count; i++) {
        has_resource = strcmp(node->resources[i], job->resource) == 0;
    }
    return has_resource;
}

/* Hundreds of nodes can have refused a job, and each of its tasks asks about every node. */
bool
mu_pick_is_allowed_on_host(const struct mu_pick_host *host, const struct mu_job *job)
{
    if (host->permit->job != job) {
        *host->permit =
            (struct mu_pick_permit){job, is_job_allowed_on_node(host->context, host->node, job)};
    }
    return host->permit->is_allowed;
}

bool
mu_pick_may_fit(const struct mu_pick_host *host, const struct mu_job *job)
{
    struct mu_pick_demand demands[MU_PICK_DEMANDS_MAX];
    uint32_t count = mu_pick_list_task_demands(host, job, demands);

    for (uint32_t i = 0; i < count; i++) {
        const struct mu_pick_demand *demand = &demands[i];
        bool is_unknown =
            (host->node->obstacle && mu_text_equal(demand->name, "cpu")) ||
            (host->node->is_memory_automatic && mu_text_equal(demand->name, "memory"));

        if (demand->pool ? demand->pool->room->capacity < demand->amount : !is_unknown) {
            return false;
        }
    }
    return true;
}

bool
mu_pick_is_host_suitable(const struct mu_pick_host *host, const struct mu_job *job)
{
    struct mu_pick_demand demands[MU_PICK_DEMANDS_MAX];
    uint32_t count;

    if (host->node->obstacle || !mu_pick_is_allowed_on_host(host, job)) {
        return false;
    }
    count = mu_pick_list_task_demands(host, job, demands);
    for (uint32_t i = 0; i < count; i++) {
        if (!demands[i].pool || demands[i].pool->usable < demands[i].amount) {
            return false;
        }
    }
    return true;
}

static void
queue_count_task(struct mu_pick *pick, struct mu_pick_host *host, const struct mu_job *job)
{
    uint32_t queue = mu_pick_find_job_queue(pick->context, job);

    pick->queue_tasks[queue]++;
    host->queue_tasks[queue]++;
}

void
mu_pick_allocate_capacity(struct mu_pick *pick, struct mu_pick_host *host, const struct mu_job *job)
{
    struct mu_pick_demand demands[MU_PICK_DEMANDS_MAX];
    uint32_t count = mu_pick_list_task_demands(host, job, demands);

    for (uint32_t i = 0; i < count; i++) {
        if (demands[i].pool) {
            demands[i].pool->free -= demands[i].amount;
        }
    }
    host->weight += mu_pick_task_cpu_count(job);
    host->scheduled += mu_pick_shares_cpu(job) ? 1 : 0;
    host->progress_ms = pick->context->wall_ms;
    pick->runs_count++;
    queue_count_task(pick, host, job);
}

void
mu_pick_reserve_queue_slot(struct mu_pick *pick, struct mu_pick_host *host,
                           const struct mu_job *job)
{
    pick->is_queue_reserved[mu_pick_find_job_queue(pick->context, job)] = true;
    queue_count_task(pick, host, job);
}

void
mu_pick_add_reservation(struct mu_pick *pick, struct mu_pick_host *host,
                        const struct mu_pick_turn *turn)
{
    struct mu_pick_demand demands[MU_PICK_DEMANDS_MAX];
    uint32_t count = mu_pick_list_task_demands(host, turn->job, demands);

    for (uint32_t i = 0; i < count; i++) {
        struct mu_pick_pool *pool = demands[i].pool;

        pool->reserved += demands[i].amount;
        if ((!pool->holder || !pool->holder->flow->user) && pool->reserved > pool->free) {
            pool->holder = turn;
        }
    }
    host->scheduled_reserved += mu_pick_shares_cpu(turn->job) ? 1 : 0;
    host->holder = host->holder ? host->holder : turn;
    mu_pick_reserve_queue_slot(pick, host, turn->job);
}

/* Limits the memory to what the node reports as available. A task that has not yet allocated
 * all that it declared still may, so the rest is not free. */
static void
memory_limit_to_available(struct mu_pick *pick, struct mu_pick_host *host)
{
    const struct mu_load *load = host->node->load;
    struct mu_map counted; /* By job: measured memory that a task accounts for. */
    int64_t declared = 0;
    int64_t allocated = 0;

    if (!host->memory || !host->node->is_memory_automatic || !load ||
        load->memory_available_mib < 0) {
        return;
    }
    mu_map_init(&counted, pick->arena);
    for (size_t i = 0; i < host->tasks.count; i++) {
        const struct mu_job *job = host->tasks.items[i].job;
        int64_t amount = mu_job_declared_need(job, "memory");
        const struct mu_load_job *usage = amount > 0 ? mu_load_find_job(load, job->id) : NULL;

        declared += amount;
        if (usage && usage->memory_mib > 0) {
            uint32_t *sum = mu_map_at(&counted, job->id);

            amount = minimum(amount, usage->memory_mib - (int64_t)*sum);
            *sum += (uint32_t)amount;
            allocated += amount;
        }
    }
    host->memory->free =
        minimum(host->memory->free, load->memory_available_mib - (declared - allocated));
    host->memory->usable = minimum(
        host->memory->usable, load->memory_available_mib +
                                  (load->memory_jobs_mib >= 0 ? load->memory_jobs_mib : declared));
}

static void
spare_cpu_estimate(struct mu_pick_host *host)
{
    const struct mu_load *load = host->node->load;
    int64_t capacity = load ? load->cpu_capacity_milli : 0;
    int64_t other = load ? mu_load_other_cpu_milli(load) : MU_LOAD_UNKNOWN;
    int64_t lowest = capacity * LEAST_PERCENT / 100 + 1;

    if (load && other < 0 && host->tasks.count == 0) {
        other = load->cpu_used_milli;
    }
    host->spare_milli = MU_LOAD_UNKNOWN;
    if (capacity <= 0 || other < 0) {
        return;
    }
    /* A node that is short of memory is as bad a place as one without CPU time. */
    host->spare_milli =
        capacity - other < lowest || load->memory_short_ms > 0 ? lowest : capacity - other;
    host->is_saturated = host->spare_milli * 100 < capacity * SATURATED_PERCENT;
}

static void
host_init(struct mu_pick *pick, struct mu_pick_host *host, const struct mu_job_node *node)
{
    host->context = pick->context;
    host->node = node;
    host->permit = mu_arena_new(pick->arena, struct mu_pick_permit, 1);
    host->pools = mu_arena_new(pick->arena, struct mu_pick_pool, node->rooms_count + 1);
    host->queue_tasks = mu_arena_new(pick->arena, uint32_t, pick->context->queues_count + 1);
    for (uint32_t i = 0; i < node->rooms_count; i++) {
        const struct mu_job_capacity *room = &node->rooms[i];

        host->pools[i] =
            (struct mu_pick_pool){.room = room, .usable = room->left, .free = room->left};
    }
    host->cpu = pool_find(host, "cpu");
    host->memory = pool_find(host, "memory");
    if (host->cpu && host->cpu->usable > 0 && !node->obstacle) {
        pick->cpu_total += host->cpu->usable;
    }
}

void
mu_pick_hosts_make(struct mu_pick *pick)
{
    const struct mu_job_context *context = pick->context;
    const struct mu_jobs *jobs = context->jobs;
    struct mu_map positions; /* By node ID, counted from 1. */

    mu_map_init(&positions, pick->arena);
    pick->hosts = mu_arena_new(pick->arena, struct mu_pick_host, context->nodes_count + 1);
    pick->queue_tasks = mu_arena_new(pick->arena, uint32_t, context->queues_count + 1);
    pick->is_queue_reserved = mu_arena_new(pick->arena, bool, context->queues_count + 1);
    for (uint32_t i = 0; i < context->nodes_count; i++) {
        host_init(pick, &pick->hosts[i], &context->nodes[i]);
        *mu_map_at(&positions, context->nodes[i].id) = i + 1;
    }
    for (uint32_t i = 0; i < jobs->runs_count; i++) {
        const struct mu_job_run *run = &jobs->runs[i];
        const struct mu_job *job = mu_job_table_find(jobs, run->job);
        uint32_t position = mu_map_find(&positions, run->node_id);

        if (job && position > 0) {
            struct mu_pick_host *host = &pick->hosts[position - 1];

            *mu_vec_add(pick->arena, &host->tasks) = (struct mu_pick_task){run, job};
            mu_pick_allocate_capacity(pick, host, job);
            host->progress_ms = run->granted_ms;
        }
    }
    pick->runs_count = jobs->runs_count;
    for (uint32_t i = 0; i < context->nodes_count; i++) {
        memory_limit_to_available(pick, &pick->hosts[i]);
        spare_cpu_estimate(&pick->hosts[i]);
    }
}
