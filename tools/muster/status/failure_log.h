/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_MUSTER_FAILURE_LOG_H
#define MU_TOOLS_MUSTER_FAILURE_LOG_H

/* Failure log: fetches the messages of a failed service from its node, and formats them.
 *
 * Invariants: a log that is unavailable never fails the command; its entry has the cause instead.
 * Replies are untrusted: an entry has no control character and no secret of the configuration. */

#include <jansson.h>

#include "base/vec.h"
#include "model/snapshot.h"
#include "tools/common/cli/scrub.h"
#include "tools/common/cli/tool.h"

struct mu_failure {
    const char *resource; /* The history ID. */
    const char *node;
    const char *operation; /* Null if only a failure mark is left. */
    int64_t at_ms;
    const char *reason; /* The exit reason, or null. */
    const char *check;  /* The health check, if that has failed; or null. */
};

/* The last failure of each resource on each node, newest first. */
typedef MU_VEC(struct mu_failure) mu_failures;

struct mu_failure_log_reader {
    struct mu_tool *tool;
    const json_t *status;   /* The response to "status". */
    struct mu_scrub *scrub; /* Null: it is made from the configuration when it is needed. */
    int lines_max;
    int64_t timeout_ms; /* For one log. All logs together get three times as long. */
    int64_t spent_ms;
};

/* Adds 'failure', unless it is superseded, or its resource is not in 'config' or has no log. */
void mu_failure_log_add(struct mu_arena *arena, mu_failures *failures,
                        const struct mu_config *config, struct mu_failure failure);

/* Returns the failures that have not been cleaned up. */
mu_failures mu_failure_log_list(struct mu_arena *arena, const struct mu_snapshot *snapshot);

/* Returns an entry of "logs", as under SERVICE LOGS in muster(8); a new reference. */
json_t *mu_failure_log_fetch(struct mu_failure_log_reader *reader,
                             const struct mu_failure *failure);

/* Appends such an entry to 'text'. */
void mu_failure_log_write(const json_t *log, struct mu_text_buffer *text);

#endif /* MU_TOOLS_MUSTER_FAILURE_LOG_H */
