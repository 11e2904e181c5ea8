/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_JOB_JOB_RECORD_H
#define MU_DAEMON_JOB_JOB_RECORD_H

/* Job record: the one file of a run, with its state, its result and its output.
 *
 *     the file is locked       its supervisor is alive
 *     it has a result          the run has finished
 *     it has a header          its supervisor has died
 *     it is missing or blank   the run has not started
 *
 * The header is followed by the first 8 MiB of the output, and then by a ring buffer with the
 * latest 8 MiB, so that output of any size can be followed. Nothing is synced to disk: after a
 * reboot the cluster counts the node's runs as lost.
 *
 * Invariants: only the holder of the lock writes; mu_job_record_claim() succeeds once per
 * run. The functions that read output also accept the output file of a 0.2 run directory. */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/stat.h>
#include <sys/types.h>

#include "base/attr.h"

enum {
    MU_JOB_RECORD_HEAD_SIZE = 8 << 20,
    MU_JOB_RECORD_RING_SIZE = 8 << 20,
    MU_JOB_RECORD_CHUNK_SIZE = 64 << 10, /* The most that is appended at once. */
};

/* As stored, in the byte order of the node. A later version reads it after an upgrade. */
struct mu_job_record_header {
    uint64_t output_size; /* All that was printed; may lag until the ring buffer wraps. */
    uint64_t job;         /* A header with neither a job nor a result is blank. */
    uint32_t uid;
    uint32_t has_result;
    int32_t how; /* enum mu_job_end_cause */
    int32_t rc;
    char text[480];
    char cgroup[512]; /* The directory of the cgroup of all its processes, or empty. */
};

/* A record that this process has locked. */
struct mu_job_record {
    int fd;
    int output_error; /* Why the output was not stored to its end, as an errno; or 0. */
    struct mu_job_record_header header;
};

/* Creates and locks the record at 'path', and stores record->header. Returns 0, -EALREADY if
 * the run has been started before, or another negative errno. */
MU_NODISCARD int mu_job_record_claim(struct mu_job_record *record, const char *path);

/* Stores record->header. Async-signal-safe. 0 or negative errno. */
int mu_job_record_store_header(const struct mu_job_record *record);

/* Appends output. After an error, such as a full disk, all further output is discarded. */
void mu_job_record_append_output(struct mu_job_record *record, const char *data, size_t size);

/* Returns the process that has locked the file at 'path', or 0. */
pid_t mu_job_record_lock_holder(const char *path);

/* Reads the state of a run. Returns the process ID of its supervisor; or 0, with the header;
 * or -ENOENT if the run has not started; or another negative errno. */
pid_t mu_job_record_read_run_state(const char *path, struct mu_job_record_header *ret_header);

/* Stores a result for a run that has no supervisor. 0, or negative errno: -EALREADY if it has
 * a supervisor or a result after all. */
int mu_job_record_store_result(const char *path, int32_t how, int32_t rc, const char *text);

/* Clears the record of a run that has finished without output. 0 or negative errno. */
MU_NODISCARD int mu_job_record_clear(const char *path);

/* Marks that the cluster has stored the result, and tests for that mark. */
void mu_job_record_mark_acknowledged(const char *path);
bool mu_job_record_is_acknowledged(const struct stat *status);

/* Returns how many bytes the run has printed, or negative errno: -ENOENT if none is kept. */
int64_t mu_job_record_output_size(const char *path);

/* Reads output from '*offset', which counts all that was printed. If those bytes are no longer
 * kept, '*offset' advances to the next that are, also if the end was discarded. Returns the number
 * of bytes at '*offset', 0 at the present end, or negative errno. */
int64_t mu_job_record_read_output(const char *path, uint64_t *offset, void *buffer, size_t size);

/* The same for readers that cannot skip, such as 0.2. They get the first 8 MiB and, once the run
 * has finished, a line that states how much is omitted, and the end. */
int64_t mu_job_record_output_abridged(const char *path, uint64_t offset, void *buffer, size_t size);

#endif /* MU_DAEMON_JOB_JOB_RECORD_H */
