/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/load/jobs.h"

#include <stdlib.h>

#include "base/panic.h"
#include "daemon/job/job_usage.h"
#include "load/interval.h"

static int
job_compare(const void *a, const void *b)
{
    uint64_t first = ((const struct mu_job_counters *)a)->job;
    uint64_t second = ((const struct mu_job_counters *)b)->job;

    return (first > second) - (first < second);
}

static void
per_job_usage_refresh(struct mu_load_jobs *jobs, int64_t elapsed_ms)
{
    struct mu_job_counters *next = calloc(MU_LOAD_JOBS_COUNT_MAX, sizeof(*next));
    int32_t rates[MU_LOAD_JOBS_COUNT_MAX];
    uint32_t count;

    mu_assert(next);
    count = mu_job_usage_list(next, MU_LOAD_JOBS_COUNT_MAX);
    qsort(next, count, sizeof(*next), job_compare);
    for (uint32_t i = 0, old = 0; i < count; i++) {
        while (old < jobs->count && jobs->items[old].id < next[i].job) {
            old++;
        }
        rates[i] = old < jobs->count && jobs->items[old].id == next[i].job
                       ? mu_load_cpu_rate(jobs->cpu_us[old], next[i].cpu_us, elapsed_ms)
                       : MU_LOAD_UNKNOWN;
    }
    for (uint32_t i = 0; i < count; i++) {
        jobs->items[i] =
            (struct mu_load_job){.id = next[i].job,
                                 .cpu_milli = rates[i],
                                 .memory_mib = mu_load_bytes_to_mib(next[i].memory_bytes)};
        jobs->cpu_us[i] = next[i].cpu_us;
    }
    jobs->count = count;
    free(next);
}

void
mu_load_jobs_sample(struct mu_load_jobs *jobs, struct mu_load_counters *node)
{
    struct mu_job_counters total = mu_job_usage_total();
    int64_t elapsed_ms = node->at.ms - jobs->at.ms;

    node->jobs_cpu_us = total.cpu_us;
    node->jobs_memory_bytes = total.memory_bytes;
    jobs->containment = mu_job_containment_name();
    if (!node->has_jobs) {
        jobs->count = 0;
    } else if (elapsed_ms >= mu_load_interval_jobs_ms(jobs->count)) {
        per_job_usage_refresh(jobs, elapsed_ms);
        jobs->at = node->at;
    }
}
