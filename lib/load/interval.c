/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "load/interval.h"

enum {
    CALM_MS = 60000,
    OVERLOADED_MS = 30000,
    CHANGING_MS = 4000,
    /* Reading takes about 15 us per process and 50 us per job. */
    PROCESS_MS = 30,
    JOB_MS = 250,
    BURST_COUNT = 4,
    /* On average, the whole cluster sends one report in this time. */
    REPORT_MS = 3000,
};

static int64_t
minimum(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

int64_t
mu_load_interval_resources_ms(const struct mu_load_interval *pace)
{
    int64_t wanted_ms = pace->is_changing     ? CHANGING_MS
                        : pace->is_overloaded ? OVERLOADED_MS
                                              : CALM_MS;
    int64_t affordable_ms = (int64_t)pace->processes_count * PROCESS_MS;

    return minimum(wanted_ms > affordable_ms ? wanted_ms : affordable_ms, pace->hold_ms / 4);
}

int64_t
mu_load_interval_jobs_ms(uint32_t jobs_count)
{
    return (int64_t)jobs_count * JOB_MS;
}

int64_t
mu_load_interval_smooth_ms(const struct mu_load_interval *pace)
{
    return minimum(CALM_MS, pace->hold_ms / 10);
}

bool
mu_load_interval_admit_report(struct mu_instant *paid_until, struct mu_instant now, int64_t hold_ms,
                              uint32_t members_count)
{
    int64_t price_ms = minimum((int64_t)members_count * REPORT_MS, hold_ms / 20);
    int64_t debt_ms = paid_until->ms > now.ms ? paid_until->ms - now.ms : 0;

    if (debt_ms > price_ms * BURST_COUNT && price_ms > MU_LOAD_SAMPLE_MS) {
        return false;
    }
    *paid_until = mu_instant_after(now, minimum(debt_ms, price_ms * BURST_COUNT) + price_ms);
    return true;
}
