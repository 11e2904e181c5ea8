/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_PROBE_SET_H
#define MU_SCHED_PROBE_SET_H

/* Probe set: one action that probes a resource on many remote nodes.
 *
 * It keeps a plan from growing with nodes times resources. Only a live cluster can run it.
 *
 * Invariant: a set has every ordering that one of its probes would have. */

#include "sched/state.h"

/* The remote nodes whose probes are alike: those that are connected, and those that the plan
 * connects. */
struct mu_probe_set_nodes {
    struct mu_node_set connected;
    struct mu_node_set connecting;
    bool is_any;
};

/* 'probed' has the nodes on which resources are to be probed. */
struct mu_probe_set_nodes mu_probe_set_classify_nodes(struct mu_sched *sched, const bool *probed);

/* Returns whether the probes of 'resource' are the same on all of those nodes. */
bool mu_probe_set_applies(struct mu_sched *sched, struct mu_sched_resource *resource);

/* Returns the nodes of 'nodes' on which the state of 'resource' is unknown. */
struct mu_node_set mu_probe_set_find_unknown(const struct mu_sched *sched,
                                             const struct mu_sched_resource *resource,
                                             const struct mu_node_set *nodes);

/* Returns the one point that follows the starts of the connections of 'connecting'. */
struct mu_sched_action *mu_probe_set_get_gate(struct mu_sched *sched,
                                              const struct mu_node_set *connecting);

/* After the propagation, removes the nodes from all sets that the plan cannot reach after all. */
void mu_probe_set_prune(struct mu_sched *sched);

#endif /* MU_SCHED_PROBE_SET_H */
