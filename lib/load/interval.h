/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_LOAD_INTERVAL_H
#define MU_LOAD_INTERVAL_H

/* Interval: how often each thing is measured and reported.
 *
 * The intervals keep the cost below 0.1 % of a core. Only a short balance-hold, which needs
 * fresher figures, can raise it. */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/instant.h"

enum { MU_LOAD_SAMPLE_MS = 2000 };

struct mu_load_interval {
    int64_t hold_ms; /* balance-hold */
    size_t processes_count;
    bool is_overloaded;
    bool is_changing; /* A resource has just started or stopped. */
};

/* The least time between two samples of the resources, and of the jobs. */
int64_t mu_load_interval_resources_ms(const struct mu_load_interval *pace);
int64_t mu_load_interval_jobs_ms(uint32_t jobs_count);

/* The time over which the CPU usage of a resource is averaged. */
int64_t mu_load_interval_smooth_ms(const struct mu_load_interval *pace);

/* Returns whether a change may be reported at 'now', and if so, accounts for it in '*paid_until'. A
 * few reports may follow each other at once, so that a sudden change is known soon. A load that
 * keeps changing is reported less often, the more members have to receive it. */
bool mu_load_interval_admit_report(struct mu_instant *paid_until, struct mu_instant now,
                                   int64_t hold_ms, uint32_t members_count);

#endif /* MU_LOAD_INTERVAL_H */
