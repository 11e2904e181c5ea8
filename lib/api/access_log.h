/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_API_ACCESS_LOG_H
#define MU_API_ACCESS_LOG_H

/* Access log: selects and formats the log lines that name the user of a privileged request.
 *
 * Invariants: a line has no value from the request that can be a secret. No number of refused
 * requests displaces the line of an accepted one. */

#include <jansson.h>

#include "api/credentials.h"
#include "api/request_kind.h"
#include "base/instant.h"

enum {
    MU_ACCESS_LOG_PERIOD_MS = 60000,
    MU_ACCESS_LOG_REFUSALS_MAX = 100, /* For one user in one period. */
    MU_ACCESS_LOG_SLOTS_COUNT = 127,
};

/* It has no pointer, so that a worker can hand it to the daemon. */
struct mu_access_log_entry {
    uint32_t uid;
    bool is_refused;
    bool is_polled; /* A client repeats this request while it waits. */
    char text[2 * MU_ERRBUF_SIZE];
};

/* What the current period has logged. Starts zeroed. */
struct mu_access_log {
    struct mu_instant end;
    uint32_t refusals[MU_ACCESS_LOG_SLOTS_COUNT]; /* By a hash of the user ID. */
    struct mu_digest polls[MU_ACCESS_LOG_SLOTS_COUNT];
    uint32_t polls_count;
};

/* Describes 'request', whose fields need not be valid. 'refusal' is its cause, or null. Returns
 * false if such a request is not logged. */
bool mu_access_log_make_entry(const struct mu_api_credentials *who, const json_t *request,
                              const char *refusal, struct mu_arena *scratch,
                              struct mu_access_log_entry *ret_entry);

/* Returns the line to log, or null for a repeated poll and for a refusal above the limit. */
const char *mu_access_log_admit_entry(struct mu_access_log *log,
                                      const struct mu_access_log_entry *entry,
                                      struct mu_instant now, struct mu_arena *scratch);

#endif /* MU_API_ACCESS_LOG_H */
