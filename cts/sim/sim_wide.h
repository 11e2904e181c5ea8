/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SIM_WIDE_H
#define MU_SIM_WIDE_H

/* Sim wide: submits jobs on several nodes and jobs that exclude a node, and checks their runs.
 *
 * As in tools/task/wide.c, the first task runs the command, and the others exit when they notice
 * its end. The runs of one attempt have consecutive numbers.
 *
 * W1  No run starts while one of another attempt is alive.
 * W2  The runs of an attempt are on distinct nodes, and each is told its own place among them.
 * W3  A command that has succeeded with all of its nodes does not start again.
 * W4  No run starts on a node that its job excludes.
 * W5  In the end, a job waits only if it has too few nodes. */

#include "cts/sim/sim_job.h"
#include "replica/state.h"

/* Gives some submissions several nodes, or an exclusion. */
void mu_sim_wide_draw(struct mu_sim *sim, struct mu_job *job);

/* Checks the list of nodes that the run 'part' of 'parts' on 'node' has received. */
void mu_sim_wide_check_hosts(struct mu_sim *sim, const struct mu_sim_job_run *run, uint32_t parts,
                             const struct mu_pair *hosts, uint32_t hosts_count);

/* Checks a run that starts. */
void mu_sim_wide_check_start(struct mu_sim *sim, const struct mu_sim_job_run *run);

/* Returns the run of task 'part' in the attempt of 'run', or null if it has not started. */
struct mu_sim_job_run *mu_sim_wide_find_run(struct mu_sim *sim, const struct mu_sim_job_run *run,
                                            uint32_t part);

/* Returns whether no task of the attempt of 'run' has been refused, stopped or lost so far. */
bool mu_sim_wide_is_intact(struct mu_sim *sim, const struct mu_sim_job_run *run);

/* Returns whether 'job' rightly waits for more nodes. */
bool mu_sim_wide_lacks_nodes(struct mu_sim *sim, const struct mu_state *state,
                             const struct mu_job *job);

#endif /* MU_SIM_WIDE_H */
