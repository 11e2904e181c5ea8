/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_JOB_HOSTS_H
#define MU_REPLICA_JOB_HOSTS_H

/* Job hosts: the attributes by which jobs select nodes, and the addresses of a wide job's nodes.
 *
 * The results are on the arena, and borrow from the state. */

#include "replica/state.h"

/* Lists the attributes of 'node', the transient ones first, and returns their number. */
uint32_t mu_job_hosts_list_attributes(const struct mu_state *state,
                                      const struct mu_state_node *node, int64_t wall_ms,
                                      struct mu_arena *arena,
                                      const struct mu_pair **ret_attributes);

/* Lists the name and address of each node on which 'job' runs, in the order of its runs, and
 * returns their number. */
uint32_t mu_job_hosts_list(const struct mu_state *state, const struct mu_job *job,
                           struct mu_arena *arena, struct mu_pair **ret_hosts);

#endif /* MU_REPLICA_JOB_HOSTS_H */
