/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SHOW_READINESS_H
#define MU_SHOW_READINESS_H

/* Readiness: sums up for "muster check" whether the next failover will work.
 *
 * It tests nothing itself: it combines the findings, the audit's verdict and the status.
 *
 * Invariant: the cluster is ready only if no area has failed and none is unknown. */

#include <jansson.h>

#include "base/diagnostic.h"
#include "whatif/site_loss.h"
#include "whatif/verdict.h"

struct mu_readiness_input {
    const struct mu_diagnostics *findings;
    const json_t *status;             /* Null for a file. */
    const struct mu_verdict *verdict; /* Null: the file has no online node. */
    uint32_t silent_count;            /* Nodes that have not answered. */
    bool has_fencing;
    bool is_all_stateless;
    bool has_self_fencing;
    uint32_t voters_count;
    uint32_t device_votes_count; /* The voters that have answered with the quorum device's vote. */
    const char *rooms_missing;   /* As mu_rooms_list_missing_requirements(). */
    struct mu_site_losses sites; /* Required only if nothing is missing. */
    bool needs_drill;            /* A drill would test at least one resource. */
};

/* Returns a new object: "failover" of "check" in muster(8). */
json_t *mu_readiness_build(const struct mu_readiness_input *input, struct mu_arena *arena);

#endif /* MU_SHOW_READINESS_H */
