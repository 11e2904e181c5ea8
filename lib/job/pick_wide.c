/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Gives a wide job all of its nodes at once, or reserves them together. */

#include <stdlib.h>
#include <string.h>

#include "job/pick_private.h"

struct candidate {
    struct mu_pick_host *host;
    bool has_queue_slot; /* If not, the others are zero. */
    bool is_free;
    uint32_t attempts; /* Of the job, in which the node has taken part. */
    int64_t cost;
};

static int
candidate_cmp(const void *a, const void *b)
{
    const struct candidate *one = a;
    const struct candidate *other = b;

    if (one->has_queue_slot != other->has_queue_slot) {
        return one->has_queue_slot ? -1 : 1;
    }
    if (one->is_free != other->is_free) {
        return one->is_free ? -1 : 1;
    }
    if (one->attempts != other->attempts) {
        return one->attempts < other->attempts ? -1 : 1;
    }
    if (one->cost != other->cost) {
        return one->cost < other->cost ? -1 : 1;
    }
    return (one->host > other->host) - (one->host < other->host);
}

/* What tasks take of the limits that apply to a job. */
struct usage {
    uint32_t queue;
    uint32_t user;
};

/* Counts the tasks on 'count' nodes that are not expected to finish soon. */
static struct usage
long_tasks_count(const struct mu_pick *pick, const struct mu_pick_turn *turn,
                 const struct mu_pick_host *hosts, uint32_t count)
{
    const int64_t cutoff_ms = mu_pick_long_task_cutoff_ms(pick, turn);
    struct usage usage = {0};

    for (const struct mu_pick_host *host = hosts; host < hosts + count; host++) {
        for (size_t i = 0;
             i < host->tasks.count && host->tasks.items[i].run->granted_ms < cutoff_ms; i++) {
            const struct mu_job *job = host->tasks.items[i].job;

            usage.queue += strcmp(job->queue, turn->job->queue) == 0;
            usage.user += !*job->series && strcmp(job->user, turn->job->user) == 0;
        }
    }
    return usage;
}

/* By node ID. A failure does not tell which node has caused it, so a retry avoids them all. */
static struct mu_map
earlier_attempts_count(const struct mu_pick *pick, const struct mu_job *job)
{
    const struct mu_jobs *jobs = pick->context->jobs;
    const bool is_retry = job->again.count > 0 && job->again.items[0].tries > 0;
    struct mu_map attempts;

    mu_map_init(&attempts, pick->arena);
    for (uint32_t i = 0; is_retry && i < jobs->ends_count; i++) {
        if (jobs->ends[i].job == job->id) {
            ++*mu_map_at(&attempts, jobs->ends[i].node_id);
        }
    }
    return attempts;
}

/* Returns the nodes that are free or worth a reservation, the best first. */
static uint32_t
candidates_list(const struct mu_pick *pick, const struct mu_pick_turn *turn,
                struct candidate *candidates)
{
    const uint32_t queue = mu_pick_find_job_queue(pick->context, turn->job);
    const uint32_t per_node =
        queue < pick->context->queues_count ? pick->context->queues[queue].per_node : 0;
    const struct mu_map attempts = earlier_attempts_count(pick, turn->job);
    uint32_t count = 0;

    for (uint32_t i = 0; i < pick->context->nodes_count; i++) {
        struct candidate one = {.host = &pick->hosts[i]};

        if (!mu_pick_is_host_suitable(one.host, turn->job)) {
            continue;
        }
        one.cost = mu_pick_rate_wide_host(pick, one.host, turn, &one.is_free);
        one.attempts = one.is_free ? mu_map_find(&attempts, one.host->node->id) : 0;
        one.has_queue_slot = per_node == 0 || one.host->queue_tasks[queue] < per_node;
        if (one.cost >= 0 && one.has_queue_slot) {
            candidates[count++] = one;
        } else if (one.cost >= 0 && long_tasks_count(pick, turn, one.host, 1).queue < per_node) {
            candidates[count++] = (struct candidate){.host = one.host};
        }
    }
    qsort(candidates, count, sizeof(*candidates), candidate_cmp);
    return count;
}

static void
hosts_grant(struct mu_pick *pick, struct mu_pick_turn *turn, const struct candidate *candidates)
{
    struct mu_job_entry *entry = mu_pick_add_entry(pick, MU_JOB_ENTRY_GRANT_WIDE);

    entry->id = turn->job->id;
    entry->hosts_count = turn->job->parts;
    entry->hosts = mu_arena_new(pick->arena, struct mu_job_host, entry->hosts_count);
    for (uint32_t i = 0; i < entry->hosts_count; i++) {
        struct mu_pick_host *host = candidates[i].host;

        entry->hosts[i] = (struct mu_job_host){host->node->id, host->node->life};
        mu_pick_count_grant(pick, turn, host);
    }
}

/* The limit of the job's queue; UINT32_MAX: none. */
static uint32_t
queue_limit(const struct mu_pick *pick, uint32_t queue)
{
    const uint32_t limit =
        queue < pick->context->queues_count ? pick->context->queues[queue].at_once : 0;

    return limit > 0 ? limit : UINT32_MAX;
}

uint32_t
mu_pick_count_suitable_hosts(const struct mu_pick *pick, const struct mu_job *job)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < pick->context->nodes_count; i++) {
        count += mu_pick_is_host_suitable(&pick->hosts[i], job);
    }
    return count;
}

void
mu_pick_keep_place_in_queue(struct mu_pick *pick, const struct mu_pick_turn *turn)
{
    const struct mu_job_context *context = pick->context;

    if (turn->flow->user->reserved > 0 ||
        mu_pick_find_job_queue(context, turn->job) == context->queues_count ||
        long_tasks_count(pick, turn, pick->hosts, context->nodes_count).user >=
            context->user_limit) {
        return;
    }
    for (uint32_t i = 0; i < context->nodes_count; i++) {
        bool is_free;

        if (mu_pick_is_host_suitable(&pick->hosts[i], turn->job) &&
            mu_pick_rate_wide_host(pick, &pick->hosts[i], turn, &is_free) >= 0) {
            mu_pick_reserve_queue_slot(pick, &pick->hosts[i], turn->job);
            turn->flow->user->reserved++;
            return;
        }
    }
}

/* Until its queue admits the job, its nodes are of use to the jobs of other queues. */
static void
hosts_reserve(struct mu_pick *pick, struct mu_pick_turn *turn, const struct candidate *candidates,
              bool has_queue_room)
{
    const uint32_t width = turn->job->parts;

    /* Also the free nodes, or small jobs would take each of them before the last one is free. */
    for (uint32_t i = 0; i < width; i++) {
        if (has_queue_room) {
            mu_pick_add_reservation(pick, candidates[i].host, turn);
        } else {
            mu_pick_reserve_queue_slot(pick, candidates[i].host, turn->job);
        }
    }
    turn->host = has_queue_room ? candidates[width - 1].host : NULL;
    if (turn->flow->user) {
        turn->flow->user->reserved += width;
    }
}

void
mu_pick_place_wide_job(struct mu_pick *pick, struct mu_pick_turn *turn)
{
    const uint32_t width = turn->job->parts;
    const uint32_t queue = mu_pick_find_job_queue(pick->context, turn->job);
    struct mu_pick_user *user = turn->flow->user;
    const uint32_t user_limit =
        user && pick->context->user_limit > 0 ? pick->context->user_limit : UINT32_MAX;
    const bool has_user_room = !user || user->tasks + user->reserved + width <= user_limit;
    bool has_queue_room = pick->queue_tasks[queue] + width <= queue_limit(pick, queue);
    struct candidate *candidates = pick->wide_scratch;
    struct usage lasting = {0};

    if (!candidates) {
        candidates = mu_arena_new(pick->arena, struct candidate, pick->context->nodes_count + 1);
        pick->wide_scratch = candidates;
    }
    if (!has_user_room || !has_queue_room) {
        lasting = long_tasks_count(pick, turn, pick->hosts, pick->context->nodes_count);
    }
    turn->verdict = MU_PICK_NO_NODE;
    if (width > user_limit || lasting.queue + width > queue_limit(pick, queue) ||
        candidates_list(pick, turn, candidates) < width) {
        return;
    }
    has_queue_room &= candidates[width - 1].has_queue_slot;
    if (!has_user_room) {
        turn->verdict = MU_PICK_USER_LIMIT;
        user->reserved += lasting.user + width <= user_limit ? width : 0;
    } else if (has_queue_room && candidates[width - 1].is_free &&
               pick->runs_count + width <= MU_JOB_RUNS_MAX) {
        turn->verdict = MU_PICK_OPEN;
        hosts_grant(pick, turn, candidates);
    } else {
        hosts_reserve(pick, turn, candidates, has_queue_room);
    }
}
