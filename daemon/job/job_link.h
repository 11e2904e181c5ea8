/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_JOB_JOB_LINK_H
#define MU_DAEMON_JOB_JOB_LINK_H

/* Job link: connects the core to the job runner and to clients.
 *
 * It turns effects of the core into calls of the runner, and finished runs and client requests into
 * events. Events are delivered one at a time from the loop, so the core is never reentered. */

#include <stdint.h>

#include "base/attr.h"
#include "base/errbuf.h"
#include "daemon/job/job_run.h"
#include "node/effect.h"
#include "node/event.h"
#include "sys/loop.h"

struct mu_job_link;

struct mu_job_link_config {
    struct mu_loop *loop;
    const char *folder;                               /* For runs. */
    void (*step)(void *user, struct mu_event *event); /* Gives the core an event. */
    void *user;
};

/* Returns a new link; 0 or negative errno with a message. */
MU_NODISCARD int mu_job_link_new(const struct mu_job_link_config *config,
                                 struct mu_job_link **ret_link, struct mu_errbuf *err);

/* Queues 'request' of 'client'; 'entry' is copied. 0, -E2BIG when the queue is full, or another
 * negative errno. */
MU_NODISCARD int mu_job_link_queue_request(struct mu_job_link *link, uint64_t client,
                                           uint64_t request, const struct mu_job_entry *entry);

/* Performs a JOB effect on node 'node'. */
void mu_job_link_perform_effect(struct mu_job_link *link, const struct mu_effect *effect,
                                const char *node);

/* Returns the reply to the query JOB_OUTPUT as JSON text on the heap, or null. */
char *mu_job_link_output_reply(const struct mu_job_link *link, uint64_t number, uint64_t offset);

/* Writes the path of the file that holds the output of a run. */
void mu_job_link_output_path(const struct mu_job_link *link, uint64_t number,
                             char path[MU_JOB_RUN_PATH_SIZE]);

/* Discards queued requests; runs continue. Null is accepted. */
void mu_job_link_free(struct mu_job_link *link);

#endif /* MU_DAEMON_JOB_JOB_LINK_H */
