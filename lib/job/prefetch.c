/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "job/prefetch.h"

#include "job/pick_private.h"

enum { RECENT_PER_TASK = 4, STOCK_MAX = 48 };

int64_t
mu_job_prefetch_base_depth(int64_t cpus)
{
    return cpus / 4 > MU_JOB_PREFETCH_MIN ? cpus / 4 : MU_JOB_PREFETCH_MIN;
}

int64_t
mu_job_prefetch_depth(int64_t cpus, uint32_t recent)
{
    int64_t basic = mu_job_prefetch_base_depth(cpus);
    int64_t stock = recent / RECENT_PER_TASK < STOCK_MAX ? recent / RECENT_PER_TASK : STOCK_MAX;

    return stock > basic ? stock : basic;
}

static bool
has_finished(const struct mu_job_prefetch_node *node, uint64_t number)
{
    for (size_t i = 0; i < node->finished_count; i++) {
        if (node->finished[i] == number) {
            return true;
        }
    }
    return false;
}

struct mu_job_prefetch
mu_job_prefetch_find_runs(const struct mu_jobs *jobs, const struct mu_job_prefetch_node *node)
{
    struct mu_job_prefetch prefetch = {0};
    uint32_t busy = 0;

    for (size_t i = 0; node->cpus > 0 && i < node->runs_count; i++) {
        const struct mu_job_run *run = mu_job_table_find_run(jobs, node->runs[i]);
        const struct mu_job *job = mu_job_table_find(jobs, run->job);
        bool is_bulk = mu_pick_has_default_needs(job) && !*job->series;

        if (run->number <= node->started) {
            busy += is_bulk && !has_finished(node, run->number);
        } else if (!is_bulk || *job->resource || job->is_once || run->stop != MU_JOB_STOP_NONE) {
            return (struct mu_job_prefetch){0};
        } else if (busy < node->cpus) {
            busy++;
        } else {
            if (prefetch.count++ == 0) {
                prefetch.first = run->number;
            }
            if (prefetch.surplus == 0 &&
                busy + prefetch.count > node->cpus + mu_job_prefetch_base_depth(node->cpus)) {
                prefetch.surplus = run->number;
            }
        }
    }
    return prefetch;
}
