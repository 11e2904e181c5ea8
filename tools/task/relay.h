/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_TASK_RELAY_H
#define MU_TOOLS_TASK_RELAY_H

/* Relay: runs one command for the caller at the other end of a channel.
 *
 * Invariant: EXIT follows all output, that is, when the command has exited and every process has
 * closed its output. Only the time limit ends it earlier. */

#include "tools/task/channel.h"

struct mu_task_relay {
    struct mu_task_channel *channel;
    const char *const *argv;
    bool has_input;
    /* This process is a subreaper without other children. All descendants end with the command. */
    bool kills_leftovers;
    const char *cgroup; /* In which an OOM kill is the command's; or null. */
    int64_t limit_ms;   /* 0: none. */
};

/* Makes SIGTERM end the connection instead of this process. The supervisor signals the command too;
 * without a connection, its death is not taken for a failure. */
void mu_task_relay_catch_termination(const struct mu_task_channel *channel);

/* Returns false if the connection has ended; the command is then terminated. */
MU_NODISCARD bool mu_task_relay_run(const struct mu_task_relay *relay);

/* Returns the exit status that a shell gives a wait status, or the negative errno of a launch. */
int mu_task_relay_exit_status(int result);

#endif /* MU_TOOLS_TASK_RELAY_H */
