/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_SETUP_ARCHIVE_H
#define MU_TOOLS_SETUP_ARCHIVE_H

/* Setup archive: packs files into a POSIX ustar archive in memory, and back.
 *
 * The member SHA256SUMS lists all others, in the format of sha256sum(1).
 * Invariant: an archive is unpacked only if it is complete, every member has
 * its checksum, and no name leads out of a directory. */

#include <stddef.h>

#include "base/arena.h"
#include "base/attr.h"
#include "base/errbuf.h"
#include "base/text.h"
#include "base/vec.h"

struct mu_setup_archive_file {
    const char *name;
    const char *data; /* Followed by a NUL once unpacked. */
    size_t size;
};

struct mu_setup_archive {
    MU_VEC(struct mu_setup_archive_file) files;
};

/* Returns the member 'name', or null. */
const struct mu_setup_archive_file *mu_setup_archive_find(const struct mu_setup_archive *archive,
                                                          const char *name);

/* Appends the archive to 'bytes'. 0, or -ENAMETOOLONG. */
MU_NODISCARD int mu_setup_archive_pack(const struct mu_setup_archive *archive,
                                       struct mu_text_buffer *bytes, struct mu_errbuf *err);

/* Reads 'size' bytes into '*ret_archive', on 'arena'. 0, or -EBADMSG. */
MU_NODISCARD int mu_setup_archive_unpack(struct mu_arena *arena, const char *bytes, size_t size,
                                         struct mu_setup_archive *ret_archive,
                                         struct mu_errbuf *err);

#endif /* MU_TOOLS_SETUP_ARCHIVE_H */
