/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_STORE_STORE_JOURNAL_H
#define MU_DAEMON_STORE_STORE_JOURNAL_H

/* Journal: consecutive steps in one file, so that a step costs one write and one sync.
 *
 * The file has the name of its first step. Release 0.2 therefore takes it for a corrupt step,
 * and knows that its state is incomplete. Each step begins on a block boundary, so a torn write
 * cannot damage an earlier step. Once a step is synced, the magic of the next one is written
 * behind it: an unreadable step that is followed by a magic is corrupt, and any other was never
 * acknowledged. A journal is appended to only by the process that created it. */

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#include "base/attr.h"
#include "base/span.h"
#include "daemon/store/store_file.h"

struct mu_store_journal {
    int fd;         /* -1: the next step begins a new file. */
    off_t end;      /* Where the next step goes. */
    bool is_failed; /* A step that was reported as not stored could not be removed. */
};

struct mu_store_journal_step {
    const char *name;
    struct mu_span bytes;
    size_t offset; /* In the file. */
};

/* Returns 0 to go on, or a negative errno. */
typedef int mu_store_journal_visit(void *user, const struct mu_store_journal_step *step);

/* Stores a step durably. Returns 0 or a negative errno. */
MU_NODISCARD int mu_store_journal_append(struct mu_store_journal *journal, int directory,
                                         const char *name, struct mu_span bytes);

/* Ends the current file, if there is one. */
void mu_store_journal_close(struct mu_store_journal *journal);

/* Visits the steps of 'file', oldest first. Returns 0, -EMEDIUMTYPE if the file is not a
 * journal, -EBADMSG after the last step before a corrupt one, or another negative errno. */
MU_NODISCARD int mu_store_journal_read(int directory, const char *file,
                                       mu_store_journal_visit *visit, void *user);

/* Removes the step 'name' and all later ones from the journal that has it behind its first
 * step. Returns 0, also if there is none, or a negative errno. */
MU_NODISCARD int mu_store_journal_truncate_at(int directory, const char *name);

#endif /* MU_DAEMON_STORE_STORE_JOURNAL_H */
