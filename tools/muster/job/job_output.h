/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_MUSTER_JOB_OUTPUT_H
#define MU_TOOLS_MUSTER_JOB_OUTPUT_H

/* Job output: writes the output of tasks to standard output. */

#include <stdbool.h>
#include <stdint.h>

#include "tools/common/cli/tool.h"

/* Writes the bytes that the hexadecimal 'digits' stand for. Files and pipes get them unchanged;
 * a terminal gets no control characters. */
void mu_job_output_write(const struct mu_tool *tool, const char *digits);

/* Sleeps. Returns false at once if the program that reads standard output has exited. */
bool mu_job_output_sleep(int64_t span_ms);

#endif /* MU_TOOLS_MUSTER_JOB_OUTPUT_H */
