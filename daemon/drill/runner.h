/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_DRILL_RUNNER_H
#define MU_DAEMON_DRILL_RUNNER_H

/* Drill runner: runs muster-inventory for the node query DRILL, in musterd and muster-remoted.
 *
 * A task {"id", "resource", ...} starts a helper, and {"id"} polls it. The reply is
 * {"running": true}, {"inventory"} or {"error"}.
 *
 * Invariant: no call waits. A helper is killed at its deadline; one that cannot be killed keeps
 * its slot, so that a hung file system cannot accumulate processes. A query is repeated after a
 * membership change, so a result outlasts its first poll, and its task does not run again. */

#include "daemon/exec/exec.h"

struct mu_drill_runner;

/* 'exec' is borrowed for the life of the runner. */
struct mu_drill_runner *mu_drill_runner_new(const struct mu_exec_config *exec);

/* The same for another helper, whose absolute path is borrowed too. */
struct mu_drill_runner *mu_drill_runner_new_for(const struct mu_exec_config *exec,
                                                const char *program);

/* Returns the reply to 'text' as JSON on the heap. */
char *mu_drill_runner_reply(struct mu_drill_runner *runner, const char *text);

/* Kills the helpers. Null is accepted. */
void mu_drill_runner_free(struct mu_drill_runner *runner);

#endif /* MU_DAEMON_DRILL_RUNNER_H */
