/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_JOB_SUSPECT_H
#define MU_JOB_SUSPECT_H

/* Suspect: finds the nodes on which work keeps failing that does not fail elsewhere.
 *
 * A node is suspect if its latest failures in a row are too many to be chance, given the rate of
 * failures on the other nodes. It then gets no such work for a pause that doubles with each
 * further failure. One success clears it. Jobs of one user and name count as the same work.
 *
 * Invariant: nothing is stored; the tallies follow from the runs and the newest ends of the table.
 */

#include "base/map.h"
#include "base/vec.h"
#include "job/job.h"

/* The results of one kind of work on one node, or their sum over the nodes that work. */
struct mu_job_tally {
    uint32_t successes;
    uint32_t failures;
    uint32_t streak; /* Failures since the last success. */
    uint32_t running;
    int64_t failed_ms; /* The time of the last failure. */
};

void mu_job_tally_add_result(struct mu_job_tally *tally, bool is_success, int64_t now_ms);

/* Adds 'tally' to 'reference', unless its node is failing. */
void mu_job_tally_add_to_reference(struct mu_job_tally *reference,
                                   const struct mu_job_tally *tally);

bool mu_job_tally_is_suspect(const struct mu_job_tally *tally,
                             const struct mu_job_tally *reference);

/* Returns whether the node is suspect and its pause has not ended. */
bool mu_job_tally_is_paused(const struct mu_job_tally *tally, const struct mu_job_tally *reference,
                            int64_t now_ms);

struct mu_job_node_results {
    uint32_t node_id;
    struct mu_job_tally tally;
    const struct mu_job_end *last_failure; /* Or null. */
};

/* Like jobs, of which a task has failed lately. */
struct mu_job_group {
    MU_VEC(struct mu_job_node_results) nodes;
    struct mu_map positions; /* In 'nodes', by node ID, counted from 1. */
    struct mu_job_tally reference;
};

enum { MU_JOB_FAILED_NODES_MAX = 8 };

struct mu_job_task_failure {
    uint32_t node_id;
    uint32_t earlier; /* The position of the task's previous failure, counted from 1; or 0. */
};

struct mu_job_failures {
    MU_VEC(struct mu_job_group) groups;
    struct mu_map positions; /* In 'groups', by user and name, counted from 1. */
    MU_VEC(struct mu_job_task_failure) tasks;
    struct mu_map task_positions; /* Of the newest in 'tasks', by job and task, counted from 1. */
};

/* Reads the table, and borrows from it. Without a recent failure this costs one pass. */
struct mu_job_failures mu_job_failures_read(const struct mu_jobs *jobs, int64_t wall_ms,
                                            struct mu_arena *arena);

/* Lookups; they return null if nothing is known. */
const struct mu_job_group *mu_job_failures_find_group(const struct mu_job_failures *failures,
                                                      const struct mu_job *job);
const struct mu_job_tally *mu_job_group_find_tally(const struct mu_job_group *group,
                                                   uint32_t node_id);

/* Lists the nodes of the latest failures of a task, the newest first, and returns their number. */
uint32_t mu_job_failures_list_failed_nodes(const struct mu_job_failures *failures,
                                           const struct mu_job *job, uint32_t part,
                                           uint32_t nodes[MU_JOB_FAILED_NODES_MAX]);

#endif /* MU_JOB_SUSPECT_H */
