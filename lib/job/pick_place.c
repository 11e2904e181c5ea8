/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Chooses the node for a task, and the node on which a waiting job gets its reservation. */

#include "job/pick_private.h"
#include "job/prefetch.h"

enum {
    CORE_MILLI = 1000,
    SHARE_ALL = 1 << 20,
    /* Measured speeds that differ by less than this percentage count as equal. */
    NOISE_PERCENT = 10,
    /* A node is clearly better than another if a task runs this many times as fast there. */
    BETTER_FACTOR = 2,
    /* A node runs at most this many more tasks of schedules than it has CPUs. */
    SCHEDULE_EXTRA_SLOTS = 2,
    /* A task that is younger than this is expected to finish soon. */
    YOUNG_MS = 5000,
};

enum fit {
    FIT_NONE,
    FIT_SHARED, /* On a CPU that is booked already. */
    FIT_FREE,
};

/* Schedules that overlap each other would never leave a node to an aged job, so it may share
 * their CPUs as they share those of others. */
static int64_t
capacity_available_to_job(const struct mu_pick_turn *turn, const struct mu_pick_host *host,
                          const struct mu_pick_pool *pool)
{
    return pool->free - pool->reserved +
           (turn->is_aged && pool == host->cpu ? host->scheduled + host->scheduled_reserved : 0);
}

/* A declared capacity is never exceeded, and more tasks must not exhaust the memory. */
static bool
has_prefetch_slot(const struct mu_pick_host *host, const struct mu_pick_turn *turn)
{
    const struct mu_load *load = host->node->load;
    const struct mu_pick_pool *cpu = host->cpu;
    int64_t extra = mu_job_prefetch_depth(cpu->usable, turn->is_frequent ? host->recent_ends : 0);

    return host->node->is_cpu_automatic && cpu->usable == cpu->room->capacity &&
           cpu->reserved == 0 && cpu->free + extra > 0 && !host->is_saturated && load &&
           mu_load_percent(load->memory_available_mib, load->memory_total_mib) >=
               MU_LOAD_MEMORY_RESERVE &&
           load->memory_available_mib / MU_JOB_PREFETCH_MIN >= load->memory_jobs_mib;
}

static bool
may_share_cpu(const struct mu_pick *pick, const struct mu_pick_host *host,
              const struct mu_pick_turn *turn)
{
    if (!host->cpu || host->cpu->room->capacity <= 0 || !mu_pick_has_default_needs(turn->job)) {
        return false;
    }
    if (*turn->job->series) {
        return pick->context->wall_ms - turn->since_ms >= MU_PICK_SCHEDULE_WAIT_MS &&
               host->scheduled < (int64_t)host->cpu->room->capacity + SCHEDULE_EXTRA_SLOTS;
    }
    /* A node keeps no stock of these, and would start them all at once; see prefetch.h. */
    return turn->is_short && !turn->job->is_once && !*turn->job->resource &&
           has_prefetch_slot(host, turn);
}

/* 'ret_share' is the smallest share of anything needed that would remain. */
static enum fit
fit_check(const struct mu_pick *pick, const struct mu_pick_host *host,
          const struct mu_pick_turn *turn, int64_t *ret_share)
{
    struct mu_pick_demand demands[MU_PICK_DEMANDS_MAX];
    uint32_t count = mu_pick_list_task_demands(host, turn->job, demands);
    enum fit fit = FIT_FREE;

    *ret_share = SHARE_ALL;
    for (uint32_t i = 0; i < count; i++) {
        const struct mu_pick_pool *pool = demands[i].pool;
        int64_t left;

        if (!pool || pool->room->capacity <= 0) {
            return FIT_NONE;
        }
        left = capacity_available_to_job(turn, host, pool) - demands[i].amount;
        if (left < 0) {
            if (!may_share_cpu(pick, host, turn)) {
                return FIT_NONE;
            }
            fit = FIT_SHARED;
        }
        left = left * SHARE_ALL / pool->room->capacity;
        *ret_share = left < *ret_share ? left : *ret_share;
    }
    return fit;
}

/* The CPU time per needed CPU that one more task would get, or MU_LOAD_UNKNOWN. It exceeds a
 * core on a node with idle CPUs, which fills the nodes in proportion to their spare CPU. */
static int64_t
task_cpu_share_milli(const struct mu_pick_host *host, const struct mu_job *job)
{
    return host->spare_milli < 0 ? MU_LOAD_UNKNOWN
                                 : host->spare_milli / (host->weight + mu_pick_task_cpu_count(job));
}

/* What the nodes that suit a job could do for it. Read once per task, not once per node. */
struct alternatives {
    bool is_known;
    int64_t spare_milli; /* Of all together. */
    /* The two that give a task the most CPU time, of those that make progress. */
    const struct mu_pick_host *fastest[2];
};

static int64_t
spare_cpu_per_core_milli(const struct mu_pick_host *host)
{
    if (!host) {
        return -1;
    }
    return host->spare_milli /
           (((int64_t)host->node->load->cpu_capacity_milli + CORE_MILLI - 1) / CORE_MILLI);
}

static bool
is_alternative_host(const struct mu_pick_host *host, const struct mu_job *job)
{
    return host->spare_milli > 0 && mu_pick_is_host_suitable(host, job);
}

static struct alternatives
alternative_hosts_find(const struct mu_pick *pick, const struct mu_job *job)
{
    struct alternatives found = {.is_known = true};

    for (uint32_t i = 0; i < pick->context->nodes_count; i++) {
        const struct mu_pick_host *host = &pick->hosts[i];

        if (!is_alternative_host(host, job)) {
            continue;
        }
        found.spare_milli += host->spare_milli;
        if (host->is_saturated ||
            pick->context->wall_ms - host->progress_ms >= MU_PICK_PATIENCE_MS) {
            continue;
        }
        if (spare_cpu_per_core_milli(host) > spare_cpu_per_core_milli(found.fastest[0])) {
            found.fastest[1] = found.fastest[0];
            found.fastest[0] = host;
        } else if (spare_cpu_per_core_milli(host) > spare_cpu_per_core_milli(found.fastest[1])) {
            found.fastest[1] = host;
        }
    }
    return found;
}

/* Whether the task is better off waiting for another node. That holds if other work saturates
 * this node, and at the end of an array of short tasks, if the other nodes would finish all
 * the remaining tasks before this node finishes one. */
static bool
should_await_other_node(const struct mu_pick *pick, const struct mu_pick_host *host,
                        const struct mu_pick_turn *turn, enum fit fit, struct alternatives *all)
{
    int64_t speed = task_cpu_share_milli(host, turn->job);
    int64_t remaining = mu_job_count_waiting_tasks(turn->job) - turn->granted;
    int64_t others_milli;
    bool has_better;

    if (speed < 0 || (!host->is_saturated && !turn->is_short) ||
        pick->context->wall_ms - turn->since_ms >= MU_PICK_PATIENCE_MS) {
        return false;
    }
    if (!all->is_known) {
        *all = alternative_hosts_find(pick, turn->job);
    }
    others_milli =
        all->spare_milli - (is_alternative_host(host, turn->job) ? host->spare_milli : 0);
    has_better =
        spare_cpu_per_core_milli(all->fastest[all->fastest[0] == host]) >= speed * BETTER_FACTOR;
    if (host->is_saturated) {
        return has_better;
    }
    return (has_better || fit == FIT_SHARED) && remaining * speed < others_milli;
}

struct offer {
    struct mu_pick_host *host;
    int64_t speed;
    int64_t share;
};

static bool
is_better_host(const struct offer *a, const struct offer *b)
{
    if (!b->host) {
        return true;
    }
    if (a->speed >= 0 && b->speed >= 0) {
        if (a->speed * 100 > b->speed * (100 + NOISE_PERCENT)) {
            return true;
        }
        if (b->speed * 100 > a->speed * (100 + NOISE_PERCENT)) {
            return false;
        }
    } else if (a->host->is_saturated != b->host->is_saturated) {
        return b->host->is_saturated;
    }
    return a->share > b->share;
}

struct mu_pick_host *
mu_pick_choose_host(const struct mu_pick *pick, struct mu_pick_turn *turn)
{
    uint32_t queue = mu_pick_find_job_queue(pick->context, turn->job);
    const struct mu_pick_host *passed = NULL;
    struct alternatives alternatives = {0};
    struct offer best = {0};

    for (uint32_t i = 0; i < pick->context->nodes_count; i++) {
        struct mu_pick_host *host = &pick->hosts[i];
        struct offer offer = {.host = host};
        enum fit fit;

        if (host->node->obstacle || !mu_pick_is_allowed_on_host(host, turn->job) ||
            !mu_pick_queue_has_capacity(pick, host, queue) ||
            mu_pick_is_host_avoided(pick, host, turn)) {
            continue;
        }
        fit = fit_check(pick, host, turn, &offer.share);
        if (fit == FIT_NONE) {
            continue;
        }
        offer.speed = task_cpu_share_milli(host, turn->job);
        if (!is_better_host(&offer, &best)) {
            continue;
        }
        if (!should_await_other_node(pick, host, turn, fit, &alternatives)) {
            best = offer;
        } else if (fit == FIT_FREE) {
            passed = host;
        }
    }
    if (!best.host) {
        turn->verdict = passed ? MU_PICK_PASSED_OVER : MU_PICK_NO_NODE;
        turn->host = passed;
    }
    return best.host;
}

/* How much of 'pool' the tasks hold that started before 'time_ms'. */
static int64_t
capacity_of_older_tasks(const struct mu_pick_host *host, const struct mu_pick_pool *pool,
                        int64_t time_ms)
{
    int64_t held = 0;

    for (size_t i = 0; i < host->tasks.count && host->tasks.items[i].run->granted_ms < time_ms;
         i++) {
        struct mu_pick_demand demands[MU_PICK_DEMANDS_MAX];
        uint32_t count = mu_pick_list_task_demands(host, host->tasks.items[i].job, demands);

        for (uint32_t k = 0; k < count; k++) {
            held += demands[k].pool == pool ? demands[k].amount : 0;
        }
    }
    return held;
}

static int64_t
half_of_wait_ms(const struct mu_pick *pick, const struct mu_pick_turn *turn)
{
    return turn->since_ms + (pick->context->wall_ms - turn->since_ms) / 2;
}

int64_t
mu_pick_long_task_cutoff_ms(const struct mu_pick *pick, const struct mu_pick_turn *turn)
{
    const int64_t aging_ms = pick->context->aging_ms;

    return aging_ms > 0 ? half_of_wait_ms(pick, turn) - aging_ms : INT64_MIN;
}

/* Rates a node for a reservation, the lower the better; negative if it would not help there.
 *
 * The node that lacks the least is best. It lacks ever less while it is reserved, so the choice
 * is stable. But the last task there might run for days, so a node is worse than all others if
 * a task must finish that has run for half as long as the job has waited. After twice the
 * duration of the usual tasks, only the nodes with unusual ones are rated like that.
 *
 * If that task is older still by job-aging-time, the node is not kept idle at all. Tasks that
 * start meanwhile delay the job by at most twice their duration, for the same reason. */
static int64_t
reservation_cost(const struct mu_pick *pick, const struct mu_pick_host *host,
                 const struct mu_pick_turn *turn)
{
    struct mu_pick_demand demands[MU_PICK_DEMANDS_MAX];
    uint32_t count = mu_pick_list_task_demands(host, turn->job, demands);
    int64_t halfway_ms = half_of_wait_ms(pick, turn);
    int64_t cost = 0;
    bool is_first = false;
    bool is_stuck = false;

    for (uint32_t i = 0; i < count; i++) {
        const struct mu_pick_turn *holder = demands[i].pool->holder;

        is_first |= capacity_available_to_job(turn, host, demands[i].pool) < demands[i].amount &&
                    (!holder || (turn->is_aged && !holder->flow->user));
    }
    for (uint32_t i = 0; is_first && i < count; i++) {
        const struct mu_pick_pool *pool = demands[i].pool;
        int64_t lack = demands[i].amount - capacity_available_to_job(turn, host, pool);
        int64_t rest = pool->usable - demands[i].amount;

        if (lack <= 0) {
            continue;
        }
        if (capacity_of_older_tasks(host, pool, mu_pick_long_task_cutoff_ms(pick, turn)) > rest) {
            return -1;
        }
        cost += lack * SHARE_ALL / demands[i].amount;
        is_stuck |= capacity_of_older_tasks(host, pool, halfway_ms - YOUNG_MS) > rest;
    }
    return !is_first ? -1 : is_stuck ? INT64_MAX / 2 + cost : cost;
}

/* The slowest node sets the pace of all, so a saturated one comes last. */
int64_t
mu_pick_rate_wide_host(const struct mu_pick *pick, const struct mu_pick_host *host,
                       const struct mu_pick_turn *turn, bool *ret_is_free)
{
    int64_t share;

    *ret_is_free = fit_check(pick, host, turn, &share) == FIT_FREE;
    if (!*ret_is_free) {
        return reservation_cost(pick, host, turn);
    }
    return (host->is_saturated ? 2 * SHARE_ALL : SHARE_ALL) -
           (share < SHARE_ALL ? share : SHARE_ALL);
}

struct mu_pick_host *
mu_pick_reserve_capacity(struct mu_pick *pick, const struct mu_pick_turn *turn)
{
    uint32_t queue = mu_pick_find_job_queue(pick->context, turn->job);
    struct mu_pick_host *best = NULL;
    int64_t best_cost = INT64_MAX;

    for (uint32_t i = 0; i < pick->context->nodes_count; i++) {
        struct mu_pick_host *host = &pick->hosts[i];

        if (mu_pick_is_host_suitable(host, turn->job) &&
            mu_pick_queue_has_capacity(pick, host, queue) &&
            !mu_pick_is_host_avoided(pick, host, turn)) {
            int64_t cost = reservation_cost(pick, host, turn);

            if (cost >= 0 && cost < best_cost) {
                best = host;
                best_cost = cost;
            }
        }
    }
    if (best) {
        mu_pick_add_reservation(pick, best, turn);
    }
    return best;
}
