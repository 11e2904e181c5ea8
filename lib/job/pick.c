/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Gives each job its turn, and grants its tasks one at a time. */

#include <string.h>

#include "job/pick_private.h"

struct mu_job_entry *
mu_pick_add_entry(struct mu_pick *pick, enum mu_job_entry_type type)
{
    struct mu_job_entry *entry;

    if (pick->entries.count >= pick->max) {
        return NULL;
    }
    entry = mu_vec_add(pick->arena, &pick->entries);
    entry->type = type;
    entry->wall_ms = pick->context->wall_ms;
    return entry;
}

static bool
is_entry_list_full(const struct mu_pick *pick)
{
    return pick->entries.count >= pick->max;
}

static bool
is_turn_finished(const struct mu_pick_turn *turn)
{
    return turn->verdict != MU_PICK_OPEN || turn->granted == turn->ready;
}

/* Whether 'b' can only fit on a node where 'a' fits too. */
static bool
is_no_harder_to_place(const struct mu_pick_turn *a, const struct mu_pick_turn *b)
{
    const struct mu_job *one = a->job;
    const struct mu_job *other = b->job;

    if (one->needs_count != other->needs_count || one->refused_count > 0 || a->suspects ||
        !a->flow->user || !b->flow->user || (b->is_short && !a->is_short) ||
        (b->is_aged && !a->is_aged) || (b->is_frequent && !a->is_frequent)) {
        return false;
    }
    for (uint32_t i = 0; i < one->needs_count; i++) {
        if (one->needs[i].amount > other->needs[i].amount ||
            strcmp(one->needs[i].name, other->needs[i].name) != 0) {
            return false;
        }
    }
    return strcmp(one->queue, other->queue) == 0 && strcmp(one->node, other->node) == 0 &&
           strcmp(one->resource, other->resource) == 0 &&
           mu_job_filter_is_equal(&one->filter, &other->filter) &&
           (mu_pick_may_use_members(one) || !mu_pick_may_use_members(other));
}

/* Jobs with equal or larger needs share the reservation, so ten thousand cost little. */
static bool
is_known_not_to_fit(const struct mu_pick *pick, const struct mu_pick_turn *turn)
{
    for (size_t i = pick->refusals.count; i > 0; i--) {
        if (is_no_harder_to_place(pick->refusals.items[i - 1], turn)) {
            return true;
        }
    }
    return false;
}

/* Keeps the refusals that hold a reservation, which are few, and the newest other one. */
static void
refusal_add(struct mu_pick *pick, const struct mu_pick_turn *turn)
{
    if (pick->refusals.count > 0 && !pick->refusals.items[pick->refusals.count - 1]->host) {
        pick->refusals.count--;
    }
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): a vector of pointers. */
    *mu_vec_add(pick->arena, &pick->refusals) = turn;
}

static enum mu_pick_verdict
limits_check(const struct mu_pick *pick, const struct mu_pick_user *user)
{
    uint32_t limit = pick->context->user_limit;
    uint32_t tasks = user ? user->tasks : 0;

    if (user && limit > 0 && tasks + user->reserved >= limit) {
        return MU_PICK_USER_LIMIT;
    }
    /* Tasks with cpu=0 fit anywhere. No user gets more rows of the table than remain. */
    return tasks + pick->runs_count >= MU_JOB_RUNS_MAX ? MU_PICK_RUNS_LIMIT : MU_PICK_OPEN;
}

void
mu_pick_count_grant(struct mu_pick *pick, struct mu_pick_turn *turn, struct mu_pick_host *host)
{
    struct mu_pick_user *user = turn->flow->user;

    turn->granted++;
    mu_pick_allocate_capacity(pick, host, turn->job);
    turn->since_ms = pick->context->wall_ms;
    turn->is_aged = false;
    if (user) {
        user->served = pick->context->jobs->next_run + pick->entries.count;
        user->tasks++;
        user->weight += mu_pick_task_cpu_count(turn->job);
    }
}

static void
task_grant(struct mu_pick *pick, struct mu_pick_turn *turn, struct mu_pick_host *host)
{
    struct mu_job_entry *entry = mu_pick_add_entry(pick, MU_JOB_ENTRY_GRANT);

    entry->id = turn->job->id;
    entry->part = mu_job_nth_ready_task(turn->job, pick->context->wall_ms, turn->granted);
    entry->node_id = host->node->id;
    entry->life = host->node->life;
    mu_pick_count_grant(pick, turn, host);
}

static void
task_defer(struct mu_pick *pick, struct mu_pick_turn *turn)
{
    const struct mu_pick_host *host = mu_pick_reserve_capacity(pick, turn);

    /* Otherwise the user's smaller jobs would keep the user at the limit. */
    if (host && turn->flow->user) {
        turn->flow->user->reserved++;
    }
    if (turn->verdict == MU_PICK_NO_NODE) {
        turn->host = host;
        refusal_add(pick, turn);
    }
}

/* Grants one task, or ends the turn with a verdict. */
static void
task_try_grant(struct mu_pick *pick, struct mu_pick_turn *turn)
{
    struct mu_pick_host *host;

    turn->rank = ++pick->verdicts_count;
    turn->verdict = limits_check(pick, turn->flow->user);
    if (turn->verdict == MU_PICK_OPEN && turn->job->kind == MU_JOB_KIND_WIDE) {
        mu_pick_place_wide_job(pick, turn);
        return;
    }
    if (turn->verdict == MU_PICK_USER_LIMIT && turn->is_aged) {
        mu_pick_keep_place_in_queue(pick, turn);
    }
    if (turn->verdict == MU_PICK_OPEN && is_known_not_to_fit(pick, turn)) {
        turn->verdict = MU_PICK_NO_NODE;
    }
    if (turn->verdict != MU_PICK_OPEN) {
        return;
    }
    mu_pick_avoid_failing_hosts(pick, turn);
    do {
        turn->verdict = MU_PICK_OPEN;
        turn->host = NULL;
        host = mu_pick_choose_host(pick, turn);
    } while (!host && mu_pick_relax_avoidance(pick, turn));
    if (host) {
        task_grant(pick, turn, host);
    } else {
        task_defer(pick, turn);
    }
}

/* Drops the turns that are over, and returns the flow with the user's next turn. */
static struct mu_pick_flow *
flow_skip_finished_turns(struct mu_pick_flow *flow)
{
    while (flow->head ? is_turn_finished(flow->head) : flow->lower != NULL) {
        if (flow->head) {
            flow->head = flow->head->next;
        } else {
            flow = flow->lower;
        }
    }
    return flow;
}

/* Serves 'count' flows of one level until none has a turn left. */
static void
priority_level_schedule(struct mu_pick *pick, struct mu_pick_flow **flows, size_t count)
{
    for (size_t i = count; i > 0; i--) {
        flows[i - 1] = flow_skip_finished_turns(flows[i - 1]);
        mu_pick_flow_heap_sift_down(pick, flows, count, i - 1);
    }
    while (!is_entry_list_full(pick) && flows[0]->head) {
        task_try_grant(pick, flows[0]->head);
        flows[0] = flow_skip_finished_turns(flows[0]);
        mu_pick_flow_heap_sift_down(pick, flows, count, 0);
    }
}

static void
priority_levels_schedule(struct mu_pick *pick, size_t from, size_t to)
{
    struct mu_pick_flow **flows = pick->flows.items;

    while (from < to) {
        size_t end = from + 1;

        while (end < to && flows[end]->level == flows[from]->level) {
            end++;
        }
        priority_level_schedule(pick, flows + from, end - from);
        from = end;
    }
}

/* Aging gets a user one task, not all that wait: priorities must matter in a backlog too. */
static void
aged_jobs_schedule(struct mu_pick *pick)
{
    for (uint32_t i = 0; i < pick->turns_count && !is_entry_list_full(pick); i++) {
        struct mu_pick_turn *turn = &pick->turns[i];

        turn->is_aged = turn->is_aged && turn->flow->user->served == 0;
        if (turn->is_aged) {
            task_try_grant(pick, turn);
        }
    }
}

struct mu_pick *
mu_pick_run_scheduling_pass(const struct mu_job_context *context, struct mu_arena *arena,
                            uint32_t max)
{
    struct mu_pick *pick = mu_arena_new(arena, struct mu_pick, 1);
    size_t schedules = 0;

    *pick = (struct mu_pick){.context = context, .arena = arena, .max = max};
    mu_pick_hosts_make(pick);
    mu_pick_evict_tasks(pick);
    mu_pick_queue_waiting_jobs(pick);
    if (pick->turns_count > 0) {
        pick->failures = mu_job_failures_read(context->jobs, context->wall_ms, arena);
    }
    while (schedules < pick->flows.count && !pick->flows.items[schedules]->user) {
        schedules++;
    }
    priority_levels_schedule(pick, 0, schedules);
    aged_jobs_schedule(pick);
    priority_levels_schedule(pick, schedules, pick->flows.count);
    return pick;
}

uint32_t
mu_job_pick_next_entries(const struct mu_job_context *context, struct mu_arena *arena, uint32_t max,
                         struct mu_job_entry **ret_entries)
{
    const struct mu_pick *pick = mu_pick_run_scheduling_pass(context, arena, max);

    *ret_entries = pick->entries.items;
    return (uint32_t)pick->entries.count;
}
