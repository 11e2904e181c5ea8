/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_MUSTER_DRAIN_FOLLOW_H
#define MU_TOOLS_MUSTER_DRAIN_FOLLOW_H

/* Submits a drain, and follows it to its result.
 *
 * If the cluster has no record of the drain, this module runs procedure/drain_step.h itself: beside
 * a member of release 0.4, for an offline node, or if nothing can be stored.
 *
 * Invariant: it changes nothing while the cluster directs the drain. */

#include "tools/common/client/admission.h"

struct mu_drain_follow {
    struct mu_drain_record record; /* The caller sets the node and the timeout. */
    json_t *before;                /* The status before the standby. The caller releases it. */
    int64_t started_ms;            /* The time of that status. */
};

/* Returns an exit code. With MU_TOOL_OK, the record has a result, which is not printed yet. */
MU_NODISCARD int mu_drain_follow_run(struct mu_tool *tool, struct mu_drain_follow *drain);

/* Sets or previews the standby of a drain. Returns an exit code. */
MU_NODISCARD int mu_drain_follow_set_standby(struct mu_tool *tool, const char *node);

#endif /* MU_TOOLS_MUSTER_DRAIN_FOLLOW_H */
