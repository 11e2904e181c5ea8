/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_EXEC_EXEC_PROCESS_H
#define MU_DAEMON_EXEC_EXEC_PROCESS_H

/* Exec process: supervises one process from the event loop. Agents, alert agents and
 * the parents of jobs all run on it.
 *
 * The process is either a child or adopted from a previous daemon. Its owner decides
 * when it has run for too long; this module kills its tree and reaps it.
 *
 * Invariant: the exit is reported exactly once, unless mu_exec_process_done() comes
 * first; always from the loop, never from inside a call. */

#include <stdbool.h>
#include <stdint.h>

#include "base/attr.h"
#include "daemon/exec/exec_child.h"
#include "daemon/exec/exec_output.h"
#include "sys/exec_tree.h"
#include "sys/loop.h"
#include "sys/spawn.h"

enum { MU_EXEC_STDOUT, MU_EXEC_STDERR, MU_EXEC_STREAMS_COUNT };

/* The status of an adopted process is unknown, and reported as exit status 0. */
struct mu_exec_exit {
    int status;           /* The exit status; -1 after a signal, or if it is alive. */
    int signal;           /* The signal that terminated it, or 0. */
    bool is_killed;       /* The owner has called mu_exec_process_kill(). */
    bool has_survivors;   /* Part of the tree has survived SIGKILL. */
    bool is_leader_alive; /* So has the process itself, which is not reaped. */
};

/* The function may release, restart or free the process. */
typedef void mu_exec_process_function(void *user, const struct mu_exec_exit *exit);

enum mu_exec_process_state {
    MU_EXEC_PROCESS_IDLE, /* Not started, or its exit has been reported. */
    MU_EXEC_PROCESS_RUNNING,
    MU_EXEC_PROCESS_TERMINATING, /* Waiting for the grace period to pass. */
    MU_EXEC_PROCESS_KILLING,
};

/* Embedded in its owner, and must not move. Owners only read the members. */
struct mu_exec_process {
    struct mu_loop *loop;
    mu_exec_process_function *function;
    void *user;
    enum mu_exec_process_state state;
    struct mu_exec_tree tree;
    bool is_adopted;
    int pidfd;                      /* Negative: none. */
    struct mu_exec_output *streams; /* Null unless its output is captured. */
    struct mu_loop_timer timer;
    struct mu_instant kill_end; /* When survivors are given up. */
};

void mu_exec_process_init(struct mu_exec_process *process, struct mu_loop *loop,
                          mu_exec_process_function *function, void *user);

/* Starts an agent and captures its output. The marker of the plan's record must outlive
 * the process. Returns 0, or a negative errno as mu_exec_child_start() does; then neither
 * a process nor a record is left. */
MU_NODISCARD int mu_exec_process_start(struct mu_exec_process *process,
                                       const struct mu_exec_child_plan *plan);

/* Starts a program without a record and without pipes to this daemon, so that it can
 * outlive it. It has no marker: signal it, do not kill it. Returns 0 or a negative
 * errno. */
MU_NODISCARD int mu_exec_process_spawn(struct mu_exec_process *process,
                                       const struct mu_spawn *spawn);

/* Supervises the leader of 'tree', which is not a child. The tree's marker must outlive
 * the process. Returns 0 or a negative errno: -ESRCH if the leader is gone. */
MU_NODISCARD int mu_exec_process_adopt(struct mu_exec_process *process,
                                       const struct mu_exec_tree *tree);

/* Sends a signal to the running process alone. */
void mu_exec_process_signal(const struct mu_exec_process *process, int signal);

/* Kills the tree of the running process. With a grace period, its process group first
 * receives SIGTERM, and SIGKILL follows when the leader exits or the period has passed. */
void mu_exec_process_kill(struct mu_exec_process *process, int64_t grace_ms);

/* Returns the descriptor of a surviving leader; the caller now owns it. */
MU_NODISCARD int mu_exec_process_take_pidfd(struct mu_exec_process *process);

/* Stops supervising and discards the output. A running process keeps running. The struct
 * can then be used again. */
void mu_exec_process_done(struct mu_exec_process *process);

#endif /* MU_DAEMON_EXEC_EXEC_PROCESS_H */
