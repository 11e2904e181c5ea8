/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_PROCEDURE_BALANCE_NEEDS_H
#define MU_PROCEDURE_BALANCE_NEEDS_H

/* Balance needs: proposes utilization values from what was measured.
 *
 * The units are those of jobs: "cpu" in whole CPUs and "memory" in MiB. A resource needs its
 * 95th percentile on the node where that is highest; a node offers its capacity.
 *
 * Invariant: nothing is proposed for a figure that is unknown. */

#include "load/load.h"
#include "model/snapshot.h"
#include "procedure/balance_record.h"

struct mu_balance_need {
    const char *name;
    bool is_node;
    int64_t observed_ms;                        /* Resources only. */
    int32_t measured[MU_BALANCE_METRICS_COUNT]; /* Thousandths of a CPU, MiB; or unknown. */
    int32_t proposed[MU_BALANCE_METRICS_COUNT]; /* Or MU_LOAD_UNKNOWN. */
};

struct mu_balance_needs {
    const struct mu_balance_need *items; /* Nodes, then primitives other than fence devices. */
    uint32_t count;
};

/* Returns the name of the utilization attribute. */
const char *mu_balance_utilization_name(enum mu_balance_metric metric);

struct mu_balance_needs mu_balance_needs(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                                         const struct mu_loads *loads);

/* Returns whether 'node', an item of 'needs', has no measured capacity of 'metric' while a
 * resource is to need some. Unless the node declares a capacity, it cannot run that resource. */
bool mu_balance_needs_lack_capacity(const struct mu_balance_needs *needs,
                                    const struct mu_balance_need *node,
                                    enum mu_balance_metric metric);

#endif /* MU_PROCEDURE_BALANCE_NEEDS_H */
