/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SHOW_STATUS_CONTEXT_H
#define MU_SHOW_STATUS_CONTEXT_H

/* Status context: the state, snapshot and plan to be rendered.
 *
 * It is the only input of lib/show. The caller fills it in and owns what it points to. */

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "node/core.h"
#include "replica/origin.h"
#include "replica/state.h"
#include "sched/plan.h"

enum { MU_RESILIENCE_TEXT_SIZE = 384 };

/* The failure tolerance of the cluster; see whatif/verdict.h. */
struct mu_resilience_answer {
    char text[MU_RESILIENCE_TEXT_SIZE];   /* "tolerates 1 node failure" */
    char figure[MU_RESILIENCE_TEXT_SIZE]; /* "survives any 1 node; not n2+n3" */
    uint32_t tolerates;
    uint32_t nodes;      /* Nodes that are online. */
    uint32_t lost_nodes; /* Nodes whose failure is not tolerated. */
    uint32_t lost_pairs; /* Pairs whose failure is not tolerated. */
    bool is_current;     /* Nothing has changed since it was computed. */
    bool is_unverified;  /* See struct mu_verdict. */
};

/* What the daemon measures outside the replicated state. Null: unknown. */
struct mu_readings {
    const json_t *votes;    /* Corosync's; see muster-api(7). */
    const json_t *fencing;  /* For each node, which devices respond. */
    const json_t *disks;    /* By node name: why it cannot write its state. */
    const json_t *recorder; /* Why this node cannot record: "text", "next". */
    const json_t *balance;  /* The notice of load balancing: "node", "text", "next". */
    const json_t *drill;    /* The summary of the drill results; see muster-drill(8). */
    const json_t *machines; /* By node name: the report of show/machine.h. */
    uint64_t version;       /* Changes when any of them does. */
};

struct mu_status_context {
    const struct mu_state *state;       /* Null before the node has one. */
    const struct mu_snapshot *snapshot; /* Null while there is no
                                           configuration. */
    const struct mu_plan *plan;         /* Null with 'snapshot'. */
    enum mu_core_phase phase;
    uint32_t node_id;     /* Ours. */
    uint32_t coordinator; /* Node id, or 0. */
    bool is_quorate;
    bool is_lease_expired; /* This node receives no messages, not even its own. */
    bool is_idle;
    int64_t wall_ms;
    const char *trouble;     /* A fault of the daemon, or null. */
    uint32_t outdated_id;    /* As mu_core_find_outdated() returns it. */
    uint32_t substitute_id;  /* As mu_core_find_substitute() returns it. */
    const char *unsupported; /* As mu_core_list_unsupported() returns it. */
    const char *awaited;     /* As mu_core_list_awaited() returns it. */
    const char *last_reset;  /* Why the guard ended this node's previous boot; or null. */
    const struct mu_core_splits *splits;        /* Or null. */
    const struct mu_forced_start *forced_start; /* Or null. */
    struct mu_core_takeover takeover;
    const char *cluster_name;                   /* Corosync's, or null. */
    const struct mu_resilience_answer *outlook; /* Or null. */
    struct mu_readings readings;
    struct mu_loads loads; /* They change all the time: no cached answer may hold them. */
    const struct mu_origins *origins; /* Who set the overrides; or null. */
};

#endif /* MU_SHOW_STATUS_CONTEXT_H */
