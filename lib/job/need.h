/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_JOB_NEED_H
#define MU_JOB_NEED_H

/* Need: reads the amount of a capacity that a job or a schedule declares. */

#include <stdbool.h>
#include <stdint.h>

/* A job has this environment variable if its memory need is known to be in MiB. Every release
 * stores a variable, so it needs no feature level. */
#define MU_JOB_NEED_MIB_VARIABLE "MUSTER_JOB_MEMORY_MIB"

/* Returns the amount 'text' of the capacity 'name', or 0 unless it is a positive integer.
 * Memory is in MiB, or has one of the units K, M, G and T, which count in powers of 1024 and
 * can be followed by "B" or "iB"; it is rounded up to MiB. */
int32_t mu_job_need_parse_amount(const char *name, const char *text);

/* Returns whether the valid amount 'text' has a unit. */
bool mu_job_need_has_unit(const char *text);

/* Returns whether a node's declared memory capacity is evidently in MiB. 'measured_mib' is negative
 * if unknown. In doubt it is not: a limit in the wrong unit would kill every job. */
bool mu_job_need_is_capacity_mib(int32_t declared, int32_t measured_mib);

#endif /* MU_JOB_NEED_H */
