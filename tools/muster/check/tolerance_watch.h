/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_MUSTER_TOLERANCE_WATCH_H
#define MU_TOOLS_MUSTER_TOLERANCE_WATCH_H

/* Compares the failure tolerance during a procedure that a command directs; see
 * procedure/tolerance.h.
 *
 * Invariant: the start is audited at most once, and only if the tolerance might have fallen. */

#include <jansson.h>

#include "procedure/tolerance.h"
#include "tools/common/cli/tool.h"

struct mu_tolerance_watch {
    const struct mu_snapshot *snapshot; /* Of the start, until it is measured. */
    struct mu_audit_facts facts;        /* Of the start. */
    uint32_t baseline;                  /* An upper bound until 'snapshot' is measured. */
};

/* Describes a loss of tolerance in an idle cluster, or returns null. */
const char *mu_tolerance_watch_find_loss(struct mu_tool *tool, struct mu_tolerance_watch *watch,
                                         const json_t *status);

#endif /* MU_TOOLS_MUSTER_TOLERANCE_WATCH_H */
