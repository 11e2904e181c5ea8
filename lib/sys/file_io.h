/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SYS_FILE_IO_H
#define MU_SYS_FILE_IO_H

/* File I/O: reads files of a bounded size. To replace a file, use atomic_file.h.
 *
 * Invariant: a short or interrupted read(2) never truncates the result. */

#include <fcntl.h>
#include <sys/types.h>

#include "base/arena.h"
#include "base/span.h"

/* Reads until the end, or until 'buffer' is full. Returns the size, or a negative errno. */
ssize_t mu_file_read_fd(int fd, void *buffer, size_t size);

/* The same for a path. 'flags' are added to those of open(2), such as O_NOFOLLOW. */
ssize_t mu_file_read(const char *path, int flags, void *buffer, size_t size);
ssize_t mu_file_read_at(int directory_fd, const char *path, int flags, void *buffer, size_t size);

/* Reads a whole regular file onto 'arena', with a NUL after it. Returns 0, -EFBIG or another
 * negative errno; '*ret_content' is unchanged then. */
int mu_file_load(int directory_fd, const char *path, size_t size_max, struct mu_arena *arena,
                 struct mu_span *ret_content);

/* Returns a descriptor from which 'data' can be read, or -1 with errno set. */
int mu_file_open_memory(const void *data, size_t size);

/* Sets the OOM score adjustment of this process, with system calls only. Returns 0 or a negative
 * errno. */
int mu_file_write_oom_score(const char *score);

#endif /* MU_SYS_FILE_IO_H */
