/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_JOB_RUN_FILES_H
#define MU_JOB_RUN_FILES_H

/* Run files: names the files and the process marker of a job's run.
 *
 * The daemon, muster-job and the schedule agent communicate through them, also across
 * an upgrade, so these names never change. See daemon/job/job_run.h for the protocol. */

#include <inttypes.h>
#include <stdint.h>

#include "base/text.h"

/* In the directory of all runs: the directory of their records, which are named by number. */
#define MU_JOB_RUN_RECORDS "runs"
/* Likewise: the directory of the bitmaps of silent runs; see daemon/job/job_recycle.h. */
#define MU_JOB_RUN_SILENT "silent"

/* The files in the directory of a run; see daemon/job/job_directory.h. */
#define MU_JOB_RUN_ORDER "order"
#define MU_JOB_RUN_OUTPUT "output"
#define MU_JOB_RUN_RESULT "result"

/* Relative to the directory of all runs: each schedule that is started here locks the file of
 * its name. */
#define MU_JOB_RUN_SCHEDULES "../schedules"

enum { MU_JOB_RUN_MARKER_SIZE = 40 };

/* Writes the marker that each process of run 'number' has in its environment. */
static inline void
mu_job_run_format_env_marker(uint64_t number, char marker[MU_JOB_RUN_MARKER_SIZE])
{
    (void)mu_text_format(marker, MU_JOB_RUN_MARKER_SIZE, "job-%" PRIu64, number);
}

#endif /* MU_JOB_RUN_FILES_H */
