/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_JOB_NEED_H
#define MU_JOB_NEED_H

/* Need: reads the amount of a capacity that a job or a schedule declares. */

#include <stdint.h>

/* Returns the amount 'text' of the capacity 'name', or 0 unless it is a positive integer.
 * Memory is in MiB, or has one of the units K, M, G and T, which count in powers of 1024 and
 * can be followed by "B" or "iB"; it is rounded up to MiB. */
int32_t mu_job_need_read(const char *name, const char *text);

#endif /* MU_JOB_NEED_H */
