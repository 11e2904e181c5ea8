/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_WHATIF_LEASES_H
#define MU_WHATIF_LEASES_H

/* Leases: which nodes keep their lease, and whose expiry can be proven.
 *
 * Applies the arithmetic of guard/terms.h to the nodes of a snapshot and to what their guards have
 * reported (model/lease.h). To ask what a loss would do, inject it into the snapshot first.
 *
 * Invariant: a voter counts only if its node is not lost and no guard concerned misses it. The
 * guard of a node that has left the cluster counts for as long as the others receive its
 * packets. */

#include "guard/terms.h"
#include "model/lease.h"
#include "model/snapshot.h"
#include "model/votes.h"

#define MU_LEASES_NO_THIRD_VOTER \
    "a lease needs a third voter; add a node, a witness (self-fencing-witness) or an SBD disk"

enum { MU_LEASES_ARBITERS_MAX = 1 + MU_LEASE_DISKS_MAX };

struct mu_leases_node {
    struct mu_lease_status status;
    struct mu_absences missing;      /* The voters and disks that grant it no lease. */
    struct mu_absences silent_links; /* The voters that do not answer on one link. */
    uint32_t voter;                  /* Index into terms->voters, or MU_CONFIG_NONE. */
    bool is_covered;                 /* A fencing of the node includes the lease step. */
    bool is_member;                  /* The node takes part in the cluster. */
    bool is_voting;                  /* Its guard votes, unless a report misses it. */
    bool is_bound;                   /* The node may run work only under a lease. */
    bool is_left_to_sbd;             /* The SBD agent fences the node, and leases play no part. */
};

/* The witness or a disk. */
struct mu_leases_arbiter {
    const char *key;     /* Its name in a guard's report. */
    const char *address; /* The witness's address, or the disk's path. */
    const char *title;   /* "witness 192.0.2.9" or "SBD disk /dev/sdb". */
    bool is_witness;
    bool is_known; /* The guard of some member reports on it. */
};

struct mu_leases {
    const struct mu_snapshot *snapshot;
    struct mu_lease_policy policy;
    const struct mu_guard_terms *terms; /* Only ids, weights and the number of disks. */
    struct mu_leases_node *nodes;       /* Indexed like status->nodes. */
    struct mu_leases_arbiter arbiters[MU_LEASES_ARBITERS_MAX];
    uint32_t arbiters_count;
    uint32_t failed; /* The index of an arbiter that counts as failed, or MU_CONFIG_NONE. */
    bool is_assumed; /* No node has reported, and all that can be armed count as armed. */
};

/* Returns the leases on 'arena', or null if self-fencing is off. 'votes' are those of a running
 * cluster; with null they are assumed, and so is arming if no node has reported. */
struct mu_leases *mu_leases_make(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                                 const struct mu_votes *votes);

/* Returns a copy on 'arena' for 'after', a later snapshot in which the reports are not updated.
 * A node that is no longer a member there has stopped voting. */
struct mu_leases *mu_leases_copy_for_snapshot(struct mu_arena *arena,
                                              const struct mu_leases *before,
                                              const struct mu_snapshot *after);

/* Returns whether the voters and disks that are left would grant the lease of 'node'. */
bool mu_leases_would_be_granted(const struct mu_leases *leases, uint32_t node);

#define MU_LEASES_SUSPENDED "self-fencing of a remote node is suspended during maintenance"
#define MU_LEASES_SUSPENDED_REMEDY \
    "end the maintenance, or manage the node's connection again; if the node fails before that, " \
    "power it off and run \"muster node clearstate\""

/* Returns whether 'node' (or NONE) is a remote node that gets no lease because it is in maintenance
 * or its connection is unmanaged. */
bool mu_leases_is_suspended(const struct mu_leases *leases, uint32_t node);

/* Returns why the other members could not fence 'node' by its lease, or null if they could. */
const char *mu_leases_explain_unfenceable(const struct mu_leases *leases, uint32_t node,
                                          struct mu_arena *arena);

/* Returns whether all other voting nodes are known to be down. Nothing can fence such a node, so
 * it is disarmed on purpose. */
bool mu_leases_is_last_voter(const struct mu_leases *leases, uint32_t node);

/* A voter or a disk from which members get no grant, at all or on one link. The strings are not
 * null, but for 'node'. */
struct mu_leases_absence {
    const char *title; /* That of the arbiter, or "muster-guard". */
    const char *node;  /* The node of that guard; null for an arbiter. */
    const char *cause; /* As the first of those members reports it. */
    const char *text;  /* "grants no lease to n1, n2: CAUSE". */
    const char *remedy;
    bool is_of_link; /* The voter grants on another link. */
};

struct mu_leases_absences {
    const struct mu_leases_absence *items;
    uint32_t count;
};

/* Returns them on 'arena', except for the guards of nodes that are not members. */
struct mu_leases_absences mu_leases_list_missing_grants(const struct mu_leases *leases,
                                                        struct mu_arena *arena);

struct mu_leases_times {
    int64_t outage_ms;   /* The shortest network outage that resets an armed member. */
    int64_t failover_ms; /* The longest time from a node's loss to the proof, at least. */
};

/* Returns the times of 'node', or of all members for MU_CONFIG_NONE; 0 where they are unknown. */
struct mu_leases_times mu_leases_get_times(const struct mu_leases *leases, uint32_t node);

struct mu_leases_advice {
    const char *text; /* Null: there is nothing to report. */
    const char *remedy;
};

/* Explains a failover time that allows for a late watchdog. The result names no node, so that nodes
 * can share it. */
struct mu_leases_advice mu_leases_advise_on_watchdog(enum mu_guard_timing timing,
                                                     int64_t failover_ms, struct mu_arena *arena);

#endif /* MU_WHATIF_LEASES_H */
