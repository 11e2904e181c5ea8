/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SYS_SEGMENT_LIST_H
#define MU_SYS_SEGMENT_LIST_H

/* Segment list: finds the files of a recording, and the one that covers a time.
 *
 * Invariant: a time that no file covers is an error that names the nearest recorded times. */

#include "base/vec.h"
#include "sys/segment.h"

/* In the state directory, and in a report. */
#define MU_SEGMENT_DIRECTORY "recording"

struct mu_segment_file {
    const char *path;
    uint64_t number; /* Grows with each new file. */
    uint64_t size;
};

typedef MU_VEC(struct mu_segment_file) mu_segment_files;

const char *mu_segment_list_file_name(struct mu_arena *arena, uint64_t number);

/* Lists the files in 'directory', oldest first. Returns 0 or a negative errno. */
MU_NODISCARD int mu_segment_list_scan(const char *directory, struct mu_arena *arena,
                                      mu_segment_files *ret_files);

/* The same for a path from a user: a file, a directory of files, or the parent of
 * MU_SEGMENT_DIRECTORY. An empty list is an error. Errors have a message. */
MU_NODISCARD int mu_segment_list_open(const char *path, struct mu_arena *arena,
                                      mu_segment_files *ret_files, struct mu_errbuf *err);

/* Reads the segment that covers 'wall_ms'. For the last few seconds, it waits for the writer.
 * Returns 0 or a negative errno with a message; -ERANGE: the time is not recorded. */
MU_NODISCARD int mu_segment_list_read_at_time(const char *path, int64_t wall_ms,
                                              struct mu_arena *arena,
                                              struct mu_segment *ret_segment,
                                              struct mu_errbuf *err);

#endif /* MU_SYS_SEGMENT_LIST_H */
