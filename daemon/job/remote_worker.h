/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_JOB_REMOTE_WORKER_H
#define MU_DAEMON_JOB_REMOTE_WORKER_H

/* Remote worker: connects the messages of remote/work.h to the job runner, the load sampler and
 * the handlers of node queries, in muster-remoted.
 *
 * Invariants: no callback runs inside a call. The runner and the sampler are created when they
 * are first needed, so the node of a bundle pays for neither. */

#include <stdbool.h>

#include "base/span.h"
#include "daemon/exec/exec.h"
#include "sys/loop.h"

struct mu_remote_worker_config {
    struct mu_loop *loop;
    const char *state_directory;       /* Borrowed for the life of the worker. */
    const struct mu_exec_config *exec; /* Likewise. */
    /* Sends a JOB frame to the present executor, if there is one. */
    void (*send)(void *user, struct mu_span payload);
    /* Reports whether a run might be active: after each takeover, and when that changes. */
    void (*busy)(void *user, bool is_busy);
    /* Returns why the watchdog cannot be tested, or null. */
    const char *(*check_test)(void *user);
    /* Starts that test, which closes the link. */
    void (*start_test)(void *user);
    int64_t (*get_watchdog_pause_ms)(void *user); /* Can be null. */
    /* Answers the query REMOTE_KEY, with JSON text on the heap. */
    char *(*replace_key)(void *user, const char *text);
    void *user;
};

struct mu_remote_worker;

struct mu_remote_worker *mu_remote_worker_new(const struct mu_remote_worker_config *config);

/* Takes the payload of a JOB frame. */
void mu_remote_worker_receive(struct mu_remote_worker *worker, struct mu_span payload);

/* Discards what was received from the former executor and is not handled yet. */
void mu_remote_worker_clear_inbox(struct mu_remote_worker *worker);

/* Runs go on. Null is accepted. */
void mu_remote_worker_free(struct mu_remote_worker *worker);

#endif /* MU_DAEMON_JOB_REMOTE_WORKER_H */
