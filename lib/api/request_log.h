/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_API_REQUEST_LOG_H
#define MU_API_REQUEST_LOG_H

/* Request log: words the log lines for a client's request to the cluster, and for its failure.
 *
 * Changes of the configuration are omitted, because the revision log has them. Only the newest
 * MU_REQUEST_LOG_SLOTS_COUNT requests are kept, so the failure of an older one is not logged. */

#include <stdint.h>

#include "base/arena.h"
#include "replica/request.h"

enum { MU_REQUEST_LOG_SLOTS_COUNT = 32, MU_REQUEST_LOG_TEXT_SIZE = 256 };

struct mu_request_log {
    struct mu_request_log_slot {
        uint64_t request;                    /* The number of the request; 0 if the slot is free. */
        char text[MU_REQUEST_LOG_TEXT_SIZE]; /* What was requested, and by which user. */
    } slots[MU_REQUEST_LOG_SLOTS_COUNT];
    uint32_t next; /* The slot that is overwritten next. */
};

/* Returns the line for 'request', which has its number, or null if it is not logged. */
const char *mu_request_log_add(struct mu_request_log *log, const struct mu_request *request,
                               struct mu_arena *arena);

/* Returns the line for the failure of the request with the number 'request', or null. */
const char *mu_request_log_describe_failure(const struct mu_request_log *log, uint64_t request,
                                            const char *cause, struct mu_arena *arena);

#endif /* MU_API_REQUEST_LOG_H */
