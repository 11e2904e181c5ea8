/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/job/job_usage.h"

const char *
mu_job_containment(void)
{
    return "none";
}

struct mu_job_usage
mu_job_usage_total(void)
{
    return (struct mu_job_usage){.cpu_us = -1, .memory_bytes = -1};
}

uint32_t
mu_job_usage_list(struct mu_job_usage *items, uint32_t capacity)
{
    (void)items;
    (void)capacity;
    return 0;
}
