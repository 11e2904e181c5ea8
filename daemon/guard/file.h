/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_GUARD_FILE_H
#define MU_DAEMON_GUARD_FILE_H

/* File: replaces a small file durably, on a worker.
 *
 * The new content goes into NAME.spare, which is then exchanged with NAME. The spare keeps
 * its blocks, so a full disk takes the write, unless its file system copies on write.
 *
 * Invariant: after a power failure NAME has the old content or the new. */

#include <stdbool.h>

#include "base/arena.h"
#include "base/attr.h"
#include "base/span.h"
#include "daemon/guard/worker.h"

enum { MU_GUARDD_PATH_SIZE = 320 };

struct mu_guardd_file {
    struct mu_guardd_worker worker;
    char directory[MU_GUARDD_PATH_SIZE];
    char path[MU_GUARDD_PATH_SIZE];
    struct mu_arena arena;
    struct mu_span content;              /* Of the newest read or write. */
    char fault[2 * MU_GUARDD_PATH_SIZE]; /* Empty, or why the write that was taken failed. */
};

void mu_guardd_file_init(struct mu_guardd_file *file, const char *directory, const char *name);

/* Blocks, and sets 'content', which is followed by a NUL. A missing file is empty. Returns 0
 * or a negative errno. */
MU_NODISCARD int mu_guardd_file_read(struct mu_guardd_file *file);

/* Starts the worker with a copy of 'content', which may be the file's own. */
void mu_guardd_file_write(struct mu_guardd_file *file, struct mu_span content);

/* Reads the first line of a file in /proc or /sys; false if there is none. */
bool mu_guardd_file_read_line(const char *directory, const char *name, char *buffer, size_t size);

#endif /* MU_DAEMON_GUARD_FILE_H */
