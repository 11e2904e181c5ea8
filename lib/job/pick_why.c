/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Explains why a job waits, from the outcome of a trial pick. */

#include <inttypes.h>

#include "base/array.h"
#include "base/text.h"
#include "base/time.h"
#include "job/pick_private.h"

/* What the nodes that take a job have of one of its needs. */
struct supply {
    struct mu_pick_demand demand;
    const struct mu_pick_host *freest; /* Null: no node takes the job. */
    int64_t free, usable, capacity;    /* The most on any node. */
    bool is_defined;                   /* A node has this capacity. */
    bool is_unknown;                   /* A node has not reported it. */
};

struct question {
    const struct mu_pick *pick;
    const struct mu_pick_turn *turn;
    const struct mu_job *job;
    struct mu_arena *arena;
};

static const char *
dependency_wait_explain(const struct mu_job_context *context, const struct mu_job *job,
                        struct mu_arena *arena)
{
    for (uint32_t i = 0; i < job->after_count; i++) {
        const struct mu_job *before = mu_job_table_find(context->jobs, job->after[i]);

        if (!before) {
            return mu_text_make(arena,
                                "job %" PRIu64 " has not succeeded and can no longer be retried; "
                                "run \"muster job cancel %" PRIu64 "\"",
                                job->after[i], job->id);
        }
        if (before->ended_ms != 0) {
            return mu_text_make(arena,
                                "job %" PRIu64 " has not succeeded; run \"muster job retry %" PRIu64
                                "\" or \"muster job cancel %" PRIu64 "\"",
                                before->id, before->id, job->id);
        }
    }
    return mu_text_make(arena, "waiting for job %" PRIu64 "%s", job->after[0],
                        job->after_kinds[0] == MU_JOB_AFTER_FAILURE ? " to fail" : "");
}

/* Why no task of 'job' may start, whatever is free; null if one may. */
static const char *
blocked_job_explain(const struct mu_job_context *context, const struct mu_job *job,
                    struct mu_arena *arena)
{
    char moment[MU_TIME_SIZE];

    if (job->is_held) {
        return mu_text_make(arena, "held%s; run \"muster job release %" PRIu64 "\" to release it",
                            job->counts.lost > 0 ? ", and nodes have failed under its tasks" : "",
                            job->id);
    }
    if (job->after_count > 0) {
        return dependency_wait_explain(context, job, arena);
    }
    if (job->not_before_ms > context->wall_ms) {
        mu_time_format(job->not_before_ms, moment);
        return mu_text_make(arena, "deferred until %s", moment);
    }
    if (context->obstacle) {
        return context->obstacle;
    }
    if (job->kind == MU_JOB_KIND_WIDE && job->running > 0) {
        return "waiting until its processes have ended on all nodes, or those are fenced";
    }
    if (job->at_once > 0 && job->running >= job->at_once) {
        return mu_text_make(arena, "limit of %" PRIu32 " concurrent tasks reached", job->running);
    }
    if (mu_job_ready_tasks_count(job, context->wall_ms) == 0) {
        mu_time_format(mu_job_next_ready_ms(job, context->wall_ms), moment);
        return mu_text_make(arena, "next retry at %s", moment);
    }
    return NULL;
}

static bool
is_host_eligible(const struct mu_pick_host *host, const struct mu_job *job)
{
    return !host->node->obstacle && mu_pick_is_allowed_on_host(host, job);
}

/* Why no node is selected, if the job's own node or resource is not the cause; or null. */
static const char *
no_selected_node_explain(const struct question *question)
{
    const struct mu_job_context *context = question->pick->context;
    const struct mu_job *job = question->job;
    const uint32_t queue = mu_pick_find_job_queue(context, job);
    const bool has_queue_filter =
        queue < context->queues_count && !mu_job_filter_is_empty(&context->queues[queue].filter);
    struct mu_job unfiltered = *job;

    unfiltered.filter = (struct mu_job_filter){0};
    unfiltered.queue = "";
    for (uint32_t i = 0; i < context->nodes_count; i++) {
        struct mu_pick_permit permit = {0};
        const struct mu_pick_host host = {
            .context = context, .node = &context->nodes[i], .permit = &permit};

        if (mu_pick_is_allowed_on_host(&host, &unfiltered)) {
            return mu_text_make(question->arena,
                                "no eligible node matches the constraint and exclusions of the "
                                "job%s; see \"muster job show %" PRIu64 "\"%s",
                                has_queue_filter ? " and its queue" : "", job->id,
                                has_queue_filter ? " and \"muster job queues\"" : "");
        }
    }
    if (!mu_pick_may_use_members(job) &&
        MU_ANY(node, context->nodes, context->nodes_count,
               node->is_reserved_member && (!*job->node || mu_text_equal(job->node, node->name)))) {
        return "job-use-members is false, and no remote node is eligible";
    }
    return NULL;
}

/* Why no node takes the job, whatever it needs; null if one does. */
static const char *
no_eligible_node_explain(const struct question *question)
{
    const struct mu_job_context *context = question->pick->context;
    const struct mu_job *job = question->job;
    const struct mu_job_node *shut = NULL;
    const char *unselected;

    for (uint32_t i = 0; i < context->nodes_count; i++) {
        if (is_host_eligible(&question->pick->hosts[i], job)) {
            return NULL;
        }
        if (!shut && mu_pick_is_allowed_on_host(&question->pick->hosts[i], job)) {
            shut = &context->nodes[i];
        }
    }
    if (shut) {
        return mu_text_make(question->arena, "%s: %s%s", shut->name, shut->obstacle,
                            job->refused_count > 0 ? ", and the other nodes cannot run the job"
                                                   : "");
    }
    if (job->refused_count > 0) {
        return "no node can run the job as submitted";
    }
    unselected = no_selected_node_explain(question);
    if (unselected) {
        return unselected;
    }
    if (*job->resource) {
        return mu_text_make(question->arena, "%s is not active%s%s", job->resource,
                            *job->node ? " on " : "", job->node);
    }
    return mu_text_make(question->arena, "node \"%s\" not found", job->node);
}

static void
supply_add_host_capacity(struct supply *supply, const struct mu_pick_host *host)
{
    const struct mu_pick_pool *pool = NULL;
    int64_t free;

    for (uint32_t i = 0; i < host->node->rooms_count; i++) {
        pool =
            mu_text_equal(host->pools[i].room->name, supply->demand.name) ? &host->pools[i] : pool;
    }
    free = pool && pool->free > 0 ? pool->free : 0;
    if (!supply->freest || free > supply->free) {
        supply->freest = host;
        supply->free = free;
    }
    if (!pool) {
        supply->is_unknown |=
            host->node->is_memory_automatic && mu_text_equal(supply->demand.name, "memory");
        return;
    }
    supply->is_defined = true;
    supply->usable = pool->usable > supply->usable ? pool->usable : supply->usable;
    if (pool->room->capacity > supply->capacity) {
        supply->capacity = pool->room->capacity;
    }
}

/* The higher, the longer the need will be in the way; 0: some node has enough free. */
static int
shortage_severity(const struct supply *supply)
{
    return (supply->capacity < supply->demand.amount) + (supply->usable < supply->demand.amount) +
           (supply->free < supply->demand.amount);
}

/* Returns the supply of the need that is most in the way. Some node must take the job. */
static struct supply
worst_shortage_find(const struct question *question)
{
    const struct mu_pick *pick = question->pick;
    struct mu_pick_demand demands[MU_PICK_DEMANDS_MAX];
    const struct mu_pick_host *first = pick->hosts;
    struct supply worst = {0};
    uint32_t count;

    while (!is_host_eligible(first, question->job)) {
        first++;
    }
    count = mu_pick_list_task_demands(first, question->job, demands);
    for (uint32_t i = 0; i < count; i++) {
        struct supply supply = {.demand = demands[i]};

        for (uint32_t k = 0; k < pick->context->nodes_count; k++) {
            if (is_host_eligible(&pick->hosts[k], question->job)) {
                supply_add_host_capacity(&supply, &pick->hosts[k]);
            }
        }
        worst = shortage_severity(&supply) > shortage_severity(&worst) ? supply : worst;
    }
    return worst;
}

static const char *
shortage_text(const struct question *question, const struct supply *supply)
{
    if (!supply->freest) {
        return "no single node has enough free capacity for all of its needs";
    }
    return mu_text_make(
        question->arena, "needs %s=%" PRId64 ", but at most %" PRId64 " is free (on %s)",
        supply->demand.name, supply->demand.amount, supply->free, supply->freest->node->name);
}

/* Why the job would not start even if no other task ran. */
static const char *
never_fits_explain(const struct question *question)
{
    const struct mu_pick *pick = question->pick;
    const struct supply supply = worst_shortage_find(question);
    const char *shortage = shortage_text(question, &supply);
    const struct mu_job_node *shut = NULL;
    bool may_fit = false;

    for (uint32_t i = 0; i < pick->context->nodes_count; i++) {
        const struct mu_pick_host *host = &pick->hosts[i];

        if (mu_pick_is_allowed_on_host(host, question->job) &&
            mu_pick_may_fit(host, question->job)) {
            may_fit |= !host->node->obstacle;
            shut = host->node->obstacle && !shut ? host->node : shut;
        }
    }
    if (supply.freest && !supply.is_defined && (supply.is_unknown || !shut)) {
        return mu_text_make(question->arena,
                            "needs %s=%" PRId64 ", but %s; run \"muster node utilization %s set %s "
                            "AMOUNT\"",
                            supply.demand.name, supply.demand.amount,
                            supply.is_unknown ? "no node has reported its memory yet"
                            : *question->job->node || *question->job->resource
                                ? "its node does not define this capacity"
                                : "no node defines this capacity",
                            supply.freest->node->name, supply.demand.name);
    }
    if (may_fit) {
        return mu_text_make(question->arena, "%s; %s", shortage,
                            supply.is_unknown ? "some nodes have not reported their memory"
                                              : "resources or other processes use too much of it");
    }
    if (shut) {
        return mu_text_make(question->arena, "%s; %s: %s", shortage, shut->name, shut->obstacle);
    }
    return mu_text_make(question->arena,
                        "%s; it can never start, because no eligible node is large enough; run "
                        "\"muster job cancel %" PRIu64 "\"",
                        shortage, question->job->id);
}

static const char *
precedence_reason_text(const struct mu_pick_turn *ahead, const struct mu_pick_turn *turn)
{
    if (!ahead->flow->user && turn->flow->user) {
        return "from a schedule";
    }
    if (ahead->is_aged) {
        return "waiting longer than job-aging-time";
    }
    if (ahead->flow->level > turn->flow->level ||
        (ahead->flow->user == turn->flow->user && ahead->job->priority > turn->job->priority)) {
        return "higher priority";
    }
    return ahead->flow == turn->flow ? "older" : "fair share between users";
}

static bool
has_enough_free(const struct mu_pick_host *host, const struct mu_job *job)
{
    struct mu_pick_demand demands[MU_PICK_DEMANDS_MAX];
    uint32_t count = mu_pick_list_task_demands(host, job, demands);

    for (uint32_t i = 0; i < count; i++) {
        if (demands[i].pool->free < demands[i].amount) {
            return false;
        }
    }
    return true;
}

/* Why a job waits that would start on an empty node. */
static const char *
busy_nodes_explain(const struct question *question)
{
    const struct mu_pick *pick = question->pick;
    const struct mu_pick_turn *turn = question->turn;
    uint32_t queue = mu_pick_find_job_queue(pick->context, question->job);
    const struct mu_pick_turn *ahead = NULL;
    bool has_queue_room = turn->host != NULL;
    struct supply supply;
    const char *shortage;

    for (uint32_t i = 0; i < pick->context->nodes_count; i++) {
        const struct mu_pick_host *host = &pick->hosts[i];
        const struct mu_pick_turn *holder = host->holder;

        if (!mu_pick_is_host_suitable(host, question->job) ||
            !mu_pick_queue_has_capacity(pick, host, queue)) {
            continue;
        }
        has_queue_room = true;
        if (!holder || holder->rank >= turn->rank) {
            continue;
        }
        if (has_enough_free(host, question->job)) {
            return mu_text_make(
                question->arena, "the free capacity of %s is reserved for job %" PRIu64 " (%s)",
                host->node->name, holder->job->id, precedence_reason_text(holder, turn));
        }
        ahead = !ahead || holder->rank < ahead->rank ? holder : ahead;
    }
    supply = worst_shortage_find(question);
    if (!has_queue_room && (!pick->is_queue_reserved[queue] || !supply.freest)) {
        return mu_text_make(question->arena, "queue %s has reached its limit of running tasks%s",
                            question->job->queue,
                            pick->is_queue_reserved[queue] ? ", counting reservations" : "");
    }
    if (!supply.freest && queue < pick->context->queues_count && !turn->host) {
        return mu_text_make(question->arena,
                            "no node has both enough free capacity and a free slot of queue %s",
                            question->job->queue);
    }
    shortage = shortage_text(question, &supply);
    if (ahead) {
        return mu_text_make(question->arena, "%s; job %" PRIu64 " is ahead (%s)", shortage,
                            ahead->job->id, precedence_reason_text(ahead, turn));
    }
    return turn->host && !mu_pick_has_default_needs(question->job)
               ? mu_text_make(question->arena, "%s; capacity on %s is being reserved for it",
                              shortage, turn->host->node->name)
               : shortage;
}

static const char *
wide_job_explain(const struct question *question)
{
    const struct mu_job_context *context = question->pick->context;
    const struct mu_job *job = question->job;
    const uint32_t suitable = mu_pick_count_suitable_hosts(question->pick, job);
    const uint32_t queue = mu_pick_find_job_queue(context, job);
    const uint32_t at_once = queue < context->queues_count ? context->queues[queue].at_once : 0;

    if (suitable < job->parts) {
        return mu_text_make(question->arena,
                            "needs %" PRIu32 " nodes, but only %" PRIu32
                            " can run it; the others are unavailable, excluded by the job's "
                            "options, or too small for its tasks",
                            job->parts, suitable);
    }
    if ((at_once > 0 && at_once < job->parts) ||
        (context->user_limit > 0 && context->user_limit < job->parts)) {
        return mu_text_make(question->arena,
                            "each of its %" PRIu32 " nodes counts as a task, which exceeds %s; "
                            "raise that limit, or cancel the job",
                            job->parts,
                            at_once > 0 && at_once < job->parts ? "the limit of its queue"
                                                                : "job-user-limit");
    }
    return mu_text_make(question->arena, "waiting for capacity on %" PRIu32 " nodes%s%s",
                        job->parts, queue < context->queues_count ? " and in its queue" : "",
                        question->turn->host ? "; it is being reserved" : "");
}

static const char *
verdict_explain(const struct question *question)
{
    const struct mu_pick_turn *turn = question->turn;

    switch (turn->verdict) {
    case MU_PICK_OPEN:
        return "about to start";
    case MU_PICK_USER_LIMIT:
        return mu_text_make(question->arena,
                            "user \"%s\" has reached job-user-limit (%" PRIu32 " running tasks%s)",
                            question->job->user, question->pick->context->user_limit,
                            turn->flow->user->reserved > 0 ? ", counting reservations" : "");
    case MU_PICK_RUNS_LIMIT:
        return mu_text_make(question->arena,
                            "too many tasks are running: the cluster runs at most %d, and one user "
                            "at most half of what the others leave",
                            MU_JOB_RUNS_MAX);
    case MU_PICK_PASSED_OVER:
        return mu_text_make(question->arena, "waiting up to %d s for a faster node: %s %s",
                            MU_PICK_PATIENCE_MS / 1000, turn->host->node->name,
                            turn->host->is_saturated ? "is overloaded by other work"
                                                     : "would finish the task last");
    case MU_PICK_NO_NODE:
        break;
    }
    if (question->job->kind == MU_JOB_KIND_WIDE) {
        return wide_job_explain(question);
    }
    return turn->suspects ? "waiting for another node than those on which its tasks have failed"
                          : busy_nodes_explain(question);
}

static const struct mu_pick_turn *
turn_find(const struct mu_pick *pick, uint64_t id)
{
    uint32_t at = MU_LOWER_BOUND(turn, pick->turns, pick->turns_count, turn->job->id < id);

    return at < pick->turns_count && pick->turns[at].job->id == id ? &pick->turns[at] : NULL;
}

static const struct mu_pick *
scheduling_dry_run(const struct mu_job_context *context, struct mu_arena *arena)
{
    struct mu_job_memo *memo = context->memo;

    if (!memo) {
        return mu_pick_run_scheduling_pass(context, arena, UINT32_MAX);
    }
    if (!memo->pick) {
        /* The caller may move its scene. */
        memo->pick = mu_pick_run_scheduling_pass(
            mu_arena_copy(memo->arena, context, sizeof(*context)), memo->arena, UINT32_MAX);
    }
    return memo->pick;
}

const char *
mu_job_explain_wait(const struct mu_job_context *context, const struct mu_job *job,
                    struct mu_arena *arena)
{
    struct question question = {.job = job, .arena = arena};
    const char *why;

    if (job->ended_ms != 0 || mu_job_count_waiting_tasks(job) == 0) {
        return NULL;
    }
    why = blocked_job_explain(context, job, arena);
    if (why) {
        return why;
    }
    question.pick = scheduling_dry_run(context, arena);
    question.turn = turn_find(question.pick, job->id);
    why = no_eligible_node_explain(&question);
    if (why) {
        return why;
    }
    if (!question.turn) {
        return job->refused_count > 0 ? "no node can run the job as submitted"
                                      : "its deadline for starting has passed";
    }
    if (question.turn->granted > 0 && question.turn->verdict == MU_PICK_OPEN) {
        return verdict_explain(&question);
    }
    for (uint32_t i = 0; i < context->nodes_count; i++) {
        if (mu_pick_is_host_suitable(&question.pick->hosts[i], job)) {
            return verdict_explain(&question);
        }
    }
    return never_fits_explain(&question);
}
