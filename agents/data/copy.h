/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_AGENTS_DATA_COPY_H
#define MU_AGENTS_DATA_COPY_H

/* Copy: makes a copy of the directories equal to them, in passes that each do what is left.
 *
 * rsync copies new files and all metadata. Its test by size and modification time can miss a
 * change, and its checksums read everything. So each pass lists the versions of the files: path,
 * inode and change time. The next pass compares the contents of the files that are not in the list,
 * and of those that rsync has copied.
 *
 * Invariant: the final pass reads no unchanged file, and fails if a process still writes. */

#include "agents/data/task.h"

enum mu_data_pass {
    MU_DATA_PASS_FIRST, /* Trusts nothing of an earlier command, and verifies its own copy. */
    MU_DATA_PASS_NEXT,
    MU_DATA_PASS_FINAL,
};

/* Copies each directory DIR to ROOT/DIR, and flushes it. 'roots' has an entry for each directory.
 * Only root may have access to them. */
bool mu_data_copy(struct mu_data_task *task, const char *const *roots, enum mu_data_pass pass);

#endif /* MU_AGENTS_DATA_COPY_H */
