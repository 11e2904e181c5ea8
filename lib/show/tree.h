/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SHOW_TREE_H
#define MU_SHOW_TREE_H

/* Tree: the resource hierarchy, with the location and health of each item.
 *
 * Made of a snapshot and the plan for it; whatever shows resources renders it: the status as JSON,
 * and with that "muster status", "muster top", metrics and the web page, and the text and XML of
 * crm_mon.
 *
 * Invariant: copies are in the order of their numbers. */

#include <stdbool.h>
#include <stdint.h>

#include "base/vec.h"
#include "sched/plan.h"

/* What a primitive is to a replica of a bundle, in the order in which parts are listed. */
enum mu_tree_part {
    MU_TREE_PART_NONE,
    MU_TREE_PART_ADDRESS,
    MU_TREE_PART_PRIMITIVE,
    MU_TREE_PART_CONTAINER,
    MU_TREE_PART_CONNECTION,
};

struct mu_tree_item {
    enum mu_resource_kind kind;
    const char *id;         /* Anonymous instances share it. */
    const char *name;       /* With the number of the copy, such as ping:0. */
    const char *resource;   /* Of a primitive, as agent and history know it. */
    const char *agent;      /* Likewise: class:provider:type. */
    uint32_t index;         /* Into config->resources, or MU_CONFIG_NONE: no longer
                               configured. */
    uint32_t number;        /* The number of the copy, or MU_CONFIG_NONE outside clones. */
    enum mu_role role;      /* The most it is anywhere. */
    enum mu_role best_role; /* The highest among the copies of a primitive. The same part of
                               all replicas counts as copies. */
    enum mu_tree_part part; /* The children of a bundle are parts, replica by replica. */
    uint32_t replica;       /* Of a part: the number of its replica. */
    bool is_connection;     /* The primitive connects to the remote node of its name. */
    const char *wanted;     /* target-role as it is written, or null. */
    enum mu_role target;    /* The same; UNKNOWN: not set. */
    uint32_t *nodes;        /* Where a primitive is active, into status->nodes, in
                               the order in which that was found out. */
    uint32_t nodes_count;
    uint32_t locked_to;    /* The node that it waits for, or MU_CONFIG_NONE. */
    const char *pending;   /* Operation in flight, or null. */
    uint32_t pending_node; /* Where it runs, or MU_CONFIG_NONE. */
    const char *next;      /* The same, or else the one that comes next to make it as
                              wanted; null when there is none. */
    const char *reason;    /* Why it is not as wanted; null when it is. */
    const struct mu_plan_placement *after; /* Where the plan leads. */
    bool is_failed, is_blocked, is_managed, is_removed, is_disabled;
    bool is_failure_ignored; /* A primitive failed with on-fail=ignore. */
    bool is_duplicated;      /* A primitive is known to run on several nodes. */
    bool is_unknown;         /* A primitive was last seen on an unclean node. */
    bool is_held;      /* A primitive was last seen only on nodes that are being connected again. */
    bool is_unseen;    /* A primitive has no record, but might run; see mu_why_unseen(). */
    bool is_stranded;  /* A managed primitive was last seen only on nodes that are offline and
                          not unclean, as in a failed guest. */
    bool needs_member; /* A group member stays stopped because the preceding one does. */
    bool is_in_maintenance; /* Its own. */
    bool is_promotable, is_unique;
    int64_t copies_max;                     /* Clones: clone-max. */
    const struct mu_tree_item *parent;      /* Or null. */
    MU_VEC(struct mu_tree_item *) children; /* Members or copies. */
    uint32_t rows_count;                    /* The number of descendants. */
};

struct mu_tree {
    MU_VEC(struct mu_tree_item *) items; /* Top-level items; removed resources come last. */
    MU_VEC(struct mu_tree_item *) rows;  /* All, each followed by what is in it. */
    struct mu_tree_item **instances;     /* Primitives, by 'index', then by name. */
    uint32_t instances_count;
    uint32_t *first; /* By configured primitive: the first of its instances, if it has any. */
    uint32_t *running_counts; /* Instances that are active, by node. */
};

/* Makes the tree on 'arena'; it borrows from 'snapshot' and 'plan'. */
void mu_tree_make(struct mu_tree *tree, struct mu_arena *arena, const struct mu_snapshot *snapshot,
                  const struct mu_plan *plan);

/* The same without the stopped instances beyond clone-max, of which only a history is left. */
void mu_tree_make_without_surplus(struct mu_tree *tree, struct mu_arena *arena,
                                  const struct mu_snapshot *snapshot, const struct mu_plan *plan);

/* Returns the IP address that the part 'item' of a replica manages, or null. */
const char *mu_tree_get_address(const struct mu_config *config, const struct mu_tree_item *item);

#endif /* MU_SHOW_TREE_H */
