/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_JOB_JOB_PAGES_H
#define MU_DAEMON_JOB_JOB_PAGES_H

/* Job pages: asks the kernel which cgroup has allocated the pages of a file in a tmpfs.
 *
 * This needs /proc/kpagecgroup, CAP_SYS_ADMIN and Linux 5.14.
 *
 * Invariant: a page that cannot be examined, such as one in swap, counts for nobody. */

#include <stdint.h>

struct mu_job_pages {
    int64_t own_bytes;     /* Are charged to the job. */
    int64_t foreign_bytes; /* Are charged to another cgroup. */
};

/* Examines the file up to the offset 'size_max'. 'cgroup' is the job's memory cgroup. */
struct mu_job_pages mu_job_pages_count(int fd, const char *cgroup, int64_t size_max);

#endif /* MU_DAEMON_JOB_JOB_PAGES_H */
