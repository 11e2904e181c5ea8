/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_STORE_CRASH_FILE_H
#define MU_DAEMON_STORE_CRASH_FILE_H

/* Crash file: keeps the record of node/crash_loop.h in the run directory, and counts the failures.
 *
 * A failure is a fault or an abort at any time, or any death during a computation on the cluster
 * state, such as one by the OOM killer. A computation that exceeds its CPU time is aborted. The
 * file is mapped, so marking a computation needs no system call.
 *
 * The signal handlers need global state, so a process has one crash file, for its main thread.
 *
 * Invariant: the failure of a forked worker is never counted. */

#include "node/crash_loop.h"

/* Without a usable file, logs a warning; the record then ends with the process. */
void mu_crash_file_open(const char *run_directory);

/* Deletes the record, because the daemon exits in good order. */
void mu_crash_file_close(void);

struct mu_crash_record mu_crash_file_read(void);
void mu_crash_file_write(struct mu_crash_record record);

/* Sets the CPU time of one computation; 0: unlimited. */
void mu_crash_file_set_timeout(int timeout_s);

/* These enclose a computation, and can be nested. */
void mu_crash_file_enter(void);
void mu_crash_file_leave(void);

#endif /* MU_DAEMON_STORE_CRASH_FILE_H */
