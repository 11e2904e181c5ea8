/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_JOB_JOB_DIRECTORY_H
#define MU_DAEMON_JOB_JOB_DIRECTORY_H

/* Job directory: the directory in which release 0.2 keeps a run; see job/run_files.h.
 *
 *     the order is locked      its supervisor is alive
 *     there is a result        the run has finished
 *     there is an output       its supervisor has died
 *
 * It is still used in three cases: for runs that 0.2 has started; for runs that a musterd of 0.2
 * starts after its package was upgraded; and for the order of a schedule's run, by which the
 * schedule agent finds the supervisor. */

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/attr.h"
#include "base/span.h"
#include "daemon/job/job_record.h"

enum { MU_JOB_DIRECTORY_PATH_SIZE = 512 };

/* Writes and returns the path of 'file' of run 'number'; 'jobs' is the directory of all runs. */
const char *mu_job_directory_path(const char *jobs, uint64_t number, const char *file,
                                  char path[static MU_JOB_DIRECTORY_PATH_SIZE]);

/* Writes and returns the path of the record of run 'number'. */
const char *mu_job_directory_record_path(const char *jobs, uint64_t number,
                                         char path[static MU_JOB_DIRECTORY_PATH_SIZE]);

/* As mu_job_record_read_run_state(), for a run that has a record, a directory or both. */
pid_t mu_job_directory_read_run_state(const char *jobs, uint64_t number,
                                      struct mu_job_record_header *ret_header);

/* The others are for supervisors, whose working directory is that of all runs. */

/* Writes and locks the order of a run. Returns its descriptor, or negative errno. */
MU_NODISCARD int mu_job_directory_write_order(uint64_t number, struct mu_span order);

/* Undoes that, and closes 'fd'. */
void mu_job_directory_remove_order(uint64_t number, int fd);

/* Locks the order that 0.2 has written, until the process exits, and reads it into 'buffer'.
 * Returns its size; or a negative errno, also if the run has been started before. */
MU_NODISCARD ssize_t mu_job_directory_claim_order(uint64_t number, void *buffer, size_t size);

/* Copies the output and the result of a finished run from its record to where 0.2 expects them.
 * 0 or negative errno. */
MU_NODISCARD int mu_job_directory_export_legacy(uint64_t number);

#endif /* MU_DAEMON_JOB_JOB_DIRECTORY_H */
