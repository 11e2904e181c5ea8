/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SYS_ATOMIC_FILE_H
#define MU_SYS_ATOMIC_FILE_H

/* Atomic file: replaces a file atomically, by renaming a temporary file over it.
 *
 * Readers see the old content or the new, never a part. An existing file or link with
 * the temporary name is removed and never opened, so the directory may be writable
 * for other users. */

#include <stdbool.h>
#include <sys/types.h>

#include "base/attr.h"
#include "base/span.h"

/* What remains after a power failure. */
enum mu_atomic_file_sync {
    MU_ATOMIC_FILE_SYNC_NONE,      /* Possibly an empty or partial file. */
    MU_ATOMIC_FILE_SYNC_CONTENT,   /* The old content or the new. */
    MU_ATOMIC_FILE_SYNC_DIRECTORY, /* The new content. Needs a real 'directory_fd'. */
};

struct mu_atomic_file_owner {
    uid_t uid;
    gid_t gid;
    bool is_optional; /* If the owner cannot be set, the caller keeps the file. */
};

struct mu_atomic_file {
    int directory_fd; /* Both names are relative to it; or AT_FDCWD. */
    const char *name;
    const char *temporary_name;               /* Default, only with AT_FDCWD: a unique one. */
    mode_t mode;                              /* The umask does not apply. */
    const struct mu_atomic_file_owner *owner; /* Default: the caller. */
    enum mu_atomic_file_sync sync;
    const char *header;                           /* Optional text before the content. */
    int (*write)(int fd, struct mu_span content); /* Default: mu_atomic_file_write_all(). */
};

/* Replaces or creates 'file'. Returns 0 or a negative errno. After an error the old
 * file is intact and no temporary file is left, unless only the sync of the directory
 * failed. Any failure to set a required owner is -EPERM. */
MU_NODISCARD int mu_atomic_file_replace(const struct mu_atomic_file *file, struct mu_span content);

/* Writes all of 'content' to a blocking descriptor. Returns 0 or a negative errno. */
MU_NODISCARD int mu_atomic_file_write_all(int fd, struct mu_span content);

#endif /* MU_SYS_ATOMIC_FILE_H */
