/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Gives a wide job all of its nodes at once, or reserves them together. */

#include <stdlib.h>

#include "job/pick_private.h"

struct candidate {
    struct mu_pick_host *host;
    bool is_free;
    int64_t cost;
};

static int
candidate_cmp(const void *a, const void *b)
{
    const struct candidate *one = a;
    const struct candidate *other = b;

    if (one->is_free != other->is_free) {
        return one->is_free ? -1 : 1;
    }
    if (one->cost != other->cost) {
        return one->cost < other->cost ? -1 : 1;
    }
    return (one->host > other->host) - (one->host < other->host);
}

/* Returns the nodes that are free or worth a reservation, the best first. */
static uint32_t
candidates_list(const struct mu_pick *pick, const struct mu_pick_turn *turn,
                struct candidate *candidates)
{
    const uint32_t queue = mu_pick_find_job_queue(pick->context, turn->job);
    const uint32_t per_node =
        queue < pick->context->queues_count ? pick->context->queues[queue].per_node : 0;
    uint32_t count = 0;

    for (uint32_t i = 0; i < pick->context->nodes_count; i++) {
        struct candidate one = {.host = &pick->hosts[i]};

        if (!mu_pick_is_host_suitable(one.host, turn->job)) {
            continue;
        }
        one.cost = mu_pick_rate_wide_host(pick, one.host, turn, &one.is_free);
        if (per_node > 0 && one.host->queue_tasks[queue] >= per_node && one.is_free) {
            one = (struct candidate){.host = one.host, .cost = INT32_MAX};
        }
        if (one.cost >= 0) {
            candidates[count++] = one;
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
mu_pick_place_wide_job(struct mu_pick *pick, struct mu_pick_turn *turn)
{
    const uint32_t width = turn->job->parts;
    const uint32_t queue = mu_pick_find_job_queue(pick->context, turn->job);
    struct mu_pick_user *user = turn->flow->user;
    const uint32_t user_limit =
        user && pick->context->user_limit > 0 ? pick->context->user_limit : UINT32_MAX;
    struct candidate *candidates = pick->wide_scratch;

    if (!candidates) {
        candidates = mu_arena_new(pick->arena, struct candidate, pick->context->nodes_count + 1);
        pick->wide_scratch = candidates;
    }
    turn->verdict = MU_PICK_NO_NODE;
    if (width > user_limit || width > queue_limit(pick, queue) ||
        candidates_list(pick, turn, candidates) < width) {
        return;
    }
    if (user && user->tasks + user->reserved + width > user_limit) {
        turn->verdict = MU_PICK_USER_LIMIT;
        user->reserved += width;
        return;
    }
    if (candidates[width - 1].is_free &&
        pick->queue_tasks[queue] + width <= queue_limit(pick, queue) &&
        pick->runs_count + width <= MU_JOB_RUNS_MAX) {
        turn->verdict = MU_PICK_OPEN;
        hosts_grant(pick, turn, candidates);
        return;
    }
    /* Also the free nodes, or small jobs would take each of them before the last one is free. */
    for (uint32_t i = 0; i < width; i++) {
        mu_pick_add_reservation(pick, candidates[i].host, turn);
    }
    turn->host = candidates[width - 1].host;
    if (user) {
        user->reserved += width;
    }
}
