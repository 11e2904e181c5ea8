/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_SERVICES_BACKGROUND_H
#define MU_DAEMON_SERVICES_BACKGROUND_H

/* Background: computes an answer in a child process, so that the event loop is not blocked.
 *
 * The child sees the daemon's memory as of its start. It cannot outlive the daemon or its
 * time limit.
 *
 * Invariant: at most one child at a time; it has no descriptor of the daemon but the pipe
 * for its answer. */

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#include "base/arena.h"
#include "base/attr.h"
#include "sys/loop.h"

struct mu_background {
    /* Set by the owner. */
    struct mu_loop *loop;
    const char *name; /* The name of the process, so that pidof finds only the daemon. */
    int niceness;
    unsigned extra_s; /* Extends the time limit. */
    void *answer;
    size_t answer_size; /* At most PIPE_BUF, so that the answer arrives in one piece. */
    /* Runs in the child. Returns whether it has filled in 'answer'. */
    bool (*compute)(void *user, struct mu_arena *arena);
    /* Runs in the daemon, once for each child. */
    void (*done)(void *user, bool has_answer);
    void *user;

    pid_t pid; /* 0: there is no child. */
    bool is_awaited;
    int fd; /* While 'is_awaited'. */
};

/* Starts the child; mu_background_reap() must have returned true. Returns 0 or a negative
 * errno. Call mu_background_reap() later in either case. */
MU_NODISCARD int mu_background_start(struct mu_background *background);

/* Returns whether there is no child any more. It does not wait: at a low priority, even the
 * exit of a process can take a while. */
bool mu_background_reap(struct mu_background *background);

/* Kills the child, if any. 'done' is not called for it. */
void mu_background_stop(struct mu_background *background);

#endif /* MU_DAEMON_SERVICES_BACKGROUND_H */
