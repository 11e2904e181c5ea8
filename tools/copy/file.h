/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COPY_FILE_H
#define MU_TOOLS_COPY_FILE_H

/* Copy file: finds and reads a file, directory or symbolic link, for both ends of a copy.
 *
 * Invariants: a link is followed only if no user but root could have placed it, and never as the
 * last component of a path. No path that is specific to a node, or on a volume, is opened. A
 * function that returns false has set the context's error. */

#include <jansson.h>
#include <sys/stat.h>

#include "base/span.h"
#include "base/text.h"

#define MU_COPY_BACKUPS "/var/lib/muster-copy"
#define MU_COPY_STAGED_PREFIX ".muster-copy-"

/* A node receives a copy as one message, which delays the other messages of the cluster. */
enum { MU_COPY_MIB_MAX = 4, MU_COPY_SIZE_MAX = MU_COPY_MIB_MAX << 20, MU_COPY_COUNT_MAX = 2000 };

struct mu_copy_context {
    struct mu_arena *arena;
    json_t *volumes;             /* The ID of an ocf:muster:volume for each of its directories. */
    const char *state_directory; /* Null until it is needed. */
    const char *error;           /* The first error, or null. */
};

struct mu_copy_file {
    const char *path;   /* Absolute, and without a link before the last component. */
    const char *name;   /* The last component. */
    int directory_fd;   /* Of the parent; -1 if that is missing. */
    bool is_trusted;    /* Only root can change the parent and its ancestors. */
    int fd;             /* Opened with O_PATH; -1 if the file is missing. */
    struct stat status; /* Zero if the file is missing. */
};

/* Declares a file that is closed at the end of its block. */
#define MU_COPY_FILE(variable) \
    __attribute__((cleanup(mu_copy_file_close))) struct mu_copy_file variable = { \
        .directory_fd = -1, .fd = -1}

/* Records why 'path' cannot be copied, and returns false. */
MU_PRINTF(3, 4)
bool mu_copy_fail(struct mu_copy_context *context, const char *path, const char *format, ...);

/* Opens the absolute 'path'. A missing file or parent is no error. */
bool mu_copy_file_open(struct mu_copy_context *context, const char *path,
                       struct mu_copy_file *file);
void mu_copy_file_close(struct mu_copy_file *file);

/* Returns a path of the open file that no rename can redirect. */
const char *mu_copy_file_pin_path(struct mu_arena *arena, const struct mu_copy_file *file);

/* Reads the content of a file or the target of a link, with a NUL after it. A directory is empty.
 */
bool mu_copy_file_read(struct mu_copy_context *context, const struct mu_copy_file *file,
                       struct mu_span *ret_content);

bool mu_copy_file_has_acl(struct mu_arena *arena, const struct mu_copy_file *file);

const char *mu_copy_format_digest(struct mu_arena *arena, const void *data, size_t size);

#endif /* MU_TOOLS_COPY_FILE_H */
