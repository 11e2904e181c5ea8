/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_JOB_CONTEXT_H
#define MU_REPLICA_JOB_CONTEXT_H

/* Job context: derives the job scheduler's input from the cluster state.
 *
 * Resources have priority: jobs get only the capacity that no running or planned resource needs. */

#include "job/pick.h"
#include "replica/state.h"

/* Describes the cluster as jobs see it at 'wall_ms', on 'arena'. It borrows from 'state' and
 * from 'loads', which may be null, and is valid until one of them changes. */
struct mu_job_context mu_job_context_make(const struct mu_state *state,
                                          const struct mu_loads *loads, int64_t wall_ms,
                                          struct mu_arena *arena);

/* Returns the capacity "cpu" of all nodes together; a node of unknown size counts as one. */
uint32_t mu_job_context_count_cpus(const struct mu_state *state);

/* Returns the capacity "cpu" that 'load' gives its node; 0 if it is declared or unknown. */
uint32_t mu_job_context_measured_cpus(const struct mu_state *state, const struct mu_load *load);

/* Returns the memory limit of the tasks of 'job' on a node, or 0. A need without a unit counts in
 * the unit of the node's capacity, and is a limit only if that is MiB. 'load' may be null. */
int32_t mu_job_context_memory_limit_mib(const struct mu_state *state, const struct mu_job *job,
                                        uint32_t node_id, const struct mu_load *load,
                                        struct mu_arena *scratch);

/* Returns why the job table cannot change, with the remedy; null if it can. */
const char *mu_job_context_explain_read_only(const struct mu_state *state, struct mu_arena *arena);

/* Returns whether a node runs jobs and is measured. A bundle's node is only part of its host. */
bool mu_job_context_is_job_host(const struct mu_state *state, uint32_t node_id);

/* Returns whether the node or the whole cluster is in maintenance. */
bool mu_job_context_is_in_maintenance(const struct mu_state *state,
                                      const struct mu_state_node *node);

/* Returns whether the node starts no new work because of standby or maintenance. */
bool mu_job_context_is_node_draining(const struct mu_state *state, uint32_t node_id);

/* Returns the number below which the table has every run that may continue. After a forced start,
 * it is above the runs that only the missing nodes knew. */
uint64_t mu_job_context_next_run(const struct mu_state *state);

/* Returns whether an entry of 'type' about a node waits to be stored. */
bool mu_job_context_has_entry(const struct mu_state *state, enum mu_job_entry_type type,
                              uint32_t node_id);

/* Returns whether an entry that waits to be stored might add a run on the node. */
bool mu_job_context_may_have_grant(const struct mu_state *state, uint32_t node_id);

/* Returns whether all runs that started on node 'node_id' in the boot 'life' have ended: the node
 * was fenced, has rebooted, or has left cleanly. */
bool mu_job_context_has_boot_ended(const struct mu_state *state, uint32_t node_id, uint64_t life);

/* Writes at most 'max' entries, and no more than there are runs: LOST for the lives that are over,
 * and STOP for the runs whose resource has left their node or is about to. An array is first held
 * if one of its tasks is lost for the last time. Returns how many. */
uint32_t mu_job_context_find_stale_runs(const struct mu_state *state, struct mu_arena *arena,
                                        struct mu_job_entry *entries, uint32_t max);

/* Returns whether the schedule is configured that submits jobs by this name: its own, or for
 * a clone RESOURCE@NODE. There must be a configuration. */
bool mu_job_context_has_schedule(const struct mu_state *state, const char *name);

/* Finds a job that waits to run with a schedule that was deleted, and so can never start.
 * Returns whether there is one, and the entry that cancels it. */
bool mu_job_context_find_orphan(const struct mu_state *state, struct mu_job_entry *ret_entry);

#endif /* MU_REPLICA_JOB_CONTEXT_H */
