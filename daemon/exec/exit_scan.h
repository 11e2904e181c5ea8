/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_EXEC_EXIT_SCAN_H
#define MU_DAEMON_EXEC_EXIT_SCAN_H

/* Exit scan: finds the processes of OCF resources in /proc. A scan can block, so it must not run in
 * the event loop.
 *
 * A process belongs to the resource of its parent, of its tag, or that daemon/load/owner.h finds.
 * The tag is the soft RLIMIT_LOCKS, which Linux has not enforced since 2.4.25 (getrlimit(2)).
 * Unlike the session and the environment, a daemon keeps it, and it needs no record on disk.
 *
 * "su -" removes all these signs. A resource without any process therefore gets the unowned daemons
 * that appeared during its start. A wrong guess costs one monitor. */

#include <sys/types.h>

#include "base/instant.h"
#include "load/target.h"

enum { MU_EXIT_SCAN_PROCESSES_MAX = 8 };

/* The main processes, whose parents do not belong to the resource, and then the oldest others. */
struct mu_exit_scan_result {
    pid_t pids[MU_EXIT_SCAN_PROCESSES_MAX];
    uint32_t count;
    uint32_t main_count;
};

/* Never returns 0. */
uint32_t mu_exit_scan_make_tag(const char *resource);

/* Records in the run directory, also for a later daemon, that a start ran from 'began' until now.
 */
void mu_exit_scan_record_start(const char *directory, const char *resource,
                               struct mu_instant began);
void mu_exit_scan_remove_start(const char *directory, const char *resource);

/* Returns one result for each target. Running agents and their children are left out. */
struct mu_exit_scan_result *mu_exit_scan_run(struct mu_arena *arena, const char *directory,
                                             const struct mu_load_targets *targets);

#endif /* MU_DAEMON_EXEC_EXIT_SCAN_H */
