/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_API_API_WORKER_H
#define MU_DAEMON_API_API_WORKER_H

/* Runs expensive work for clients in child processes, so that it can neither delay nor crash the
 * daemon.
 *
 * A worker is a fork, and runs the daemon's own code on the state as of its start. Whatever must
 * outlast it, such as a response or a submitted change, is a task that it hands back with
 * mu_api_worker_run_in_daemon().
 *
 * Invariants: the tasks of one client run in order. A worker that fails has no effect but its
 * fallback. The number of workers, their time and the wait for one are bounded, and other users
 * cannot occupy root's workers. A change takes effect only under the configuration that authorized
 * it. */

#include "base/span.h"
#include "daemon/api/api.h"

/* A function call that can be copied to another process: it must follow no pointer in its data. */
struct mu_api_task {
    void (*function)(struct mu_api *api, const struct mu_api_task *task);
    uint64_t client;
    const void *data;
    size_t data_size;
    const char *text;
    size_t text_size;
};

enum mu_api_work {
    MU_API_WORK_REQUEST, /* If it fails, the client gets an error. */
    MU_API_WORK_CHANGE,  /* A request that might change something. It outlasts its client. */
    MU_API_WORK_OUTPUT,  /* If it fails, the client is disconnected. */
};

/* The client of the output for other nodes. */
#define MU_API_WORKER_PEERS UINT64_MAX

/* Never returns null. */
struct mu_api_workers *mu_api_worker_new(struct mu_api *api);

/* Kills the workers. */
void mu_api_worker_free(struct mu_api_workers *workers);

/* Returns false in a worker, and if the host has no event loop. */
bool mu_api_worker_is_available(const struct mu_api *api);

/* Runs 'task' in a worker. Its client has known credentials; its text and data are copied.
 * While the API borrows the result of a job search, a request starts at once or fails. */
void mu_api_worker_add_task(struct mu_api *api, const struct mu_api_task *task,
                            enum mu_api_work work);

/* Runs 'task' in the daemon: at once, or when the calling worker has finished. */
void mu_api_worker_run_in_daemon(struct mu_api *api, const struct mu_api_task *task);

/* Returns whether the caller runs in a worker. */
bool mu_api_worker_is_inside(const struct mu_api *api);

/* In a worker: the tasks that it has handed back since the previous call run only if it dies before
 * the next call, or before it has finished. */
void mu_api_worker_set_fallback(struct mu_api *api);

/* Returns whether output for 'client' waits, which later output must not overtake. */
bool mu_api_worker_has_output(const struct mu_api *api, uint64_t client);

/* Returns the results that are being applied, if they contain 'text'; otherwise null. */
struct mu_mapping *mu_api_worker_find_results_mapping(const struct mu_api *api, const char *text);

/* Returns false if a change of 'client' continues; mu_api_client_gone() is then called again. */
bool mu_api_worker_cancel_client_tasks(struct mu_api *api, uint64_t client);

#endif /* MU_DAEMON_API_API_WORKER_H */
