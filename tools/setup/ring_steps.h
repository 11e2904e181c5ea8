/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_SETUP_RING_STEPS_H
#define MU_TOOLS_SETUP_RING_STEPS_H

/* Ring steps: observes the nodes, and performs the steps of ring/ring_change.h until none is left.
 *
 * Invariants: a step that changes something is computed and sent while this command owns the
 * cluster's procedure. A signal takes effect only after a reload that is due. */

#include "ring/ring_change.h"
#include "tools/common/cli/tool.h"

struct mu_setup_ring {
    struct mu_tool *tool;
    struct mu_ringconf conf; /* Of this node. */
    struct mu_ringconf_summary summary;
    struct mu_ring_change change;
    const char *witness; /* Its address, or null. */
    const char *pause;   /* The argument of "cluster max-pause", or null. */
    json_t *nodes;       /* The newest response to the request "nodes". */
    json_t *replies;     /* All reports, because the steps borrow from them. */
    bool *was_armed;     /* Indexed like the nodes. */
    bool is_changed;
};

/* Each returns an exit code. Close the ring also after a failure. */
MU_NODISCARD int mu_setup_ring_open(struct mu_tool *tool, struct mu_setup_ring *ring);
MU_NODISCARD int mu_setup_ring_observe(struct mu_setup_ring *ring);
MU_NODISCARD int mu_setup_ring_run_steps(struct mu_setup_ring *ring);

void mu_setup_ring_close(struct mu_setup_ring *ring);

#endif /* MU_TOOLS_SETUP_RING_STEPS_H */
