/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_CTS_PICK_WORLD_H
#define MU_CTS_PICK_WORLD_H

/* A job table and a few nodes, for the tests of the pick. Time passes only when a test
 * changes 'scene.wall_ms'. */

#include "job/pick.h"

enum { WORLD_NODES_MAX = 4, WORLD_MEMORY_MIB = 1000 };

struct world {
    struct mu_arena arena;
    struct mu_arena scratch; /* Reset by every pick. */
    struct mu_jobs jobs;
    struct mu_job_context scene;
    struct mu_job_node nodes[WORLD_NODES_MAX];
    struct mu_job_capacity rooms[WORLD_NODES_MAX][2]; /* "cpu" and "memory". */
    struct mu_load loads[WORLD_NODES_MAX];
    struct mu_job_queue queue; /* "night" */
    uint32_t pick_max;
    struct mu_job_entry *entries; /* Of the last pick. */
};

extern struct world world;

void world_setup(void);
void world_teardown(void);

/* Adds a node with declared capacities; the first is "node1" and has the ID 1. */
void world_add_node(int32_t cpus);
/* Adds a node without declarations, on which other work uses 'other_milli'. */
struct mu_load *world_add_measured_node(int32_t capacity_milli, int32_t other_milli);

/* Returns a job without options. */
struct mu_job world_job(const char *user, uint32_t tasks);
void world_add_need(struct mu_job *job, const char *name, int32_t amount);
/* Gives a job of a schedule a new due time. Returns the ID. */
uint64_t world_submit(struct mu_job job);

/* Picks and applies the entries. Returns their number. */
uint32_t world_pick(void);
void world_end(uint64_t run, enum mu_job_end_cause how, int32_t rc);
/* Lets the newest 'count' running tasks of a job succeed. */
void world_finish(uint64_t id, uint32_t count);

const struct mu_job *world_find(uint64_t id);
/* Counts the running tasks on a node. */
uint32_t world_count_on(uint32_t node_id);
const char *world_why(uint64_t id);

#endif /* MU_CTS_PICK_WORLD_H */
