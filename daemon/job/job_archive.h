/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_JOB_JOB_ARCHIVE_H
#define MU_DAEMON_JOB_JOB_ARCHIVE_H

/* Job archive: the files in which a node keeps the results of all jobs of the cluster.
 *
 * Each job has one file, DIRECTORY/(ID / 1000)/ID, to which lines of job/results.h are
 * appended. Nothing is synced: the job table and the other nodes have the newest results.
 * All functions block, and keep no state; musterd calls them on one thread of their own. */

#include <stdint.h>

#include "base/attr.h"
#include "job/results.h"

/* Appends 'results'; with 'skips_known', only what is not in the file yet. Returns the space
 * that this has taken, or a negative errno. */
MU_NODISCARD int64_t mu_job_archive_append(const char *directory, struct mu_job_results *results,
                                           bool skips_known);

/* Reads the jobs that 'query' selects into 'list'. A file that cannot be read adds nothing. */
void mu_job_archive_read(const char *directory, const struct mu_job_results_query *query,
                         struct mu_job_results_list *list, struct mu_arena *arena);

struct mu_job_archive_limits {
    int64_t now_s;        /* Wall clock. */
    int64_t size_max;     /* Of all files. */
    const uint64_t *live; /* The IDs in the job table, sorted: their files do not expire. */
    size_t live_count;
};

/* Returns the space that the archive may take: 1 GiB, or a tenth of a small file system. */
int64_t mu_job_archive_size_max(const char *directory);

/* Deletes the files that have expired, and then those that job/retention.h chooses. Returns
 * the number of the latter. */
uint32_t mu_job_archive_tidy(const char *directory, const struct mu_job_archive_limits *limits);

#endif /* MU_DAEMON_JOB_JOB_ARCHIVE_H */
