/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SYS_RETIRE_H
#define MU_SYS_RETIRE_H

/* Retire: empties a state directory without deleting anything.
 *
 * The entries move into retired/incomplete/, which gets its final name, a UTC
 * timestamp, once all of them are there. retired/ itself and the lost+found/ of
 * a dedicated file system stay. The lock is on the directory, so it stays too.
 *
 * Invariant: after a power cut every entry is in exactly one of the two places,
 * and if only some have moved, mu_retire_is_interrupted() reports it. */

#include <limits.h>
#include <stdbool.h>

#include "base/attr.h"
#include "base/errbuf.h"

/* Files whose names start with this describe the machine's watchdog, and stay as well. */
#define MU_RETIRE_GUARD_NOTES "guard-notes"

/* Moves the contents of 'directory' into DIRECTORY/retired/TIMESTAMP (mode
 * 0700) and returns that path; it is empty when there was nothing to move.
 * Completes an interrupted call. The caller holds the directory's flock() and
 * reopens whatever it had open in there. 0 or negative errno. */
MU_NODISCARD int mu_retire_archive_state_dir(const char *directory, char ret_path[static PATH_MAX],
                                             struct mu_errbuf *err);

/* Returns whether an earlier call did not finish. What is left in 'directory' is
 * then a fragment: call mu_retire_archive_state_dir() before reading any of it. */
bool mu_retire_is_interrupted(const char *directory);

#endif /* MU_SYS_RETIRE_H */
