/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_CTS_UNIT_BALANCE_WORLD_H
#define MU_CTS_UNIT_BALANCE_WORLD_H

/* Balance world: a cluster whose resources have a true demand, for tests of load balancing.
 *
 * A saturated node shares its CPU out, so its report shows less than the demand. A move is
 * made as the daemon makes it, with the real constraint and the real scheduler, and fails
 * the test if it stops anything that does not allow that. */

#include "doc/doc.h"
#include "procedure/balance_auto.h"

enum { WORLD_NODES_MAX = 6, WORLD_RESOURCES_MAX = 48, WORLD_HOLD_MS = 600000 };

struct world_demand {
    int32_t cpu_milli, memory_mib;
};

struct world {
    struct mu_arena arena;
    struct mu_doc *cib;
    struct mu_snapshot snapshot;
    uint32_t nodes_count; /* They are called n1, n2, ... */
    struct world_demand capacity[WORLD_NODES_MAX];
    struct world_demand foreign[WORLD_NODES_MAX];    /* Of work outside the cluster. */
    bool is_unknown[WORLD_NODES_MAX];                /* The node sends no report. */
    struct world_demand demand[WORLD_RESOURCES_MAX]; /* Like config->resources. */
    bool is_max_min;   /* A saturated node cuts the largest demands, not all in proportion. */
    int64_t steady_ms; /* For how long the reports claim the load to have been as it is. */
    struct mu_load loads[WORLD_NODES_MAX];
    struct mu_balance_revision revisions[256]; /* Oldest first. */
    uint32_t revisions_count;
};

/* Makes nodes of 4 CPUs and 16 GiB, without resources. */
void world_init(struct world *world, uint32_t nodes_count);
void world_done(struct world *world);

/* Applies 'text', in crm syntax. The second one also runs the cluster until it is idle. */
void world_edit(struct world *world, const char *text);
void world_configure(struct world *world, const char *text);

void world_demand(struct world *world, const char *id, int32_t cpu_milli, int32_t memory_mib);

/* Measures the load. The result is valid until the next call. */
struct mu_balance_input world_input(struct world *world);

/* Returns the true demand on a node, which can exceed its capacity. */
struct world_demand world_total(struct world *world, uint32_t node);

/* Makes 'move' and records it as a revision of 'user'. */
void world_move(struct world *world, const struct mu_balance_move *move, const char *user);

void world_record(struct world *world, const char *user, const char *message);

#endif /* MU_CTS_UNIT_BALANCE_WORLD_H */
