/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_GUARD_TERMS_H
#define MU_GUARD_TERMS_H

/* Terms: who grants a node's lease, and for how long.
 *
 * The lease protocol is specified in muster-protocol(7), LEASES. This module holds its
 * arithmetic, so that the guard, the audit and the setup commands print the same numbers. */

#include <stdbool.h>
#include <stdint.h>

#include "base/digest.h"
#include "base/limits.h"
#include "base/span.h"
#include "base/watchdog_timing.h"
#include "wire/archive.h"

enum {
    MU_GUARD_VOTERS_MAX = MU_MEMBERS_COUNT_MAX + 1, /* The nodes and the witness. */
    MU_GUARD_LINKS_MAX = 8,
    MU_GUARD_DISKS_MAX = 3,
    MU_GUARD_NAME_SIZE = 64, /* As in a slot of an SBD disk. */
    MU_GUARD_PATH_SIZE = 256,
    MU_GUARD_PORT = 5415, /* UDP. */

    MU_GUARD_PERIOD_MS = 400, /* Between two renewals. */
    MU_GUARD_RETRY_MS = 50,   /* The same while a renewal or a revocation is outstanding. */
    MU_GUARD_BLOCK_MS = 500,  /* One request to revoke stops a voter's grants for so long. */
    MU_GUARD_LATE_MS = 200,   /* By so much the watchdog may fire after the lease. */
    MU_GUARD_OUTAGE_MS_MAX = 3600 * 1000,
};

#define MU_GUARD_WITNESS_ID UINT32_MAX

struct mu_guard_address {
    uint8_t ip[16]; /* IPv6, or IPv4 mapped to it; in network order. */
    uint16_t port;
};

struct mu_guard_voter {
    uint32_t id;     /* Corosync's node id, or MU_GUARD_WITNESS_ID. */
    uint32_t weight; /* Twice its votes, and one more if it breaks a tie. */
    char name[MU_GUARD_NAME_SIZE];
    struct mu_guard_address addresses[MU_GUARD_LINKS_MAX];
    uint32_t addresses_count;
};

/* What a node does when its lease has expired, before the watchdog would reset it. */
enum mu_guard_action {
    MU_GUARD_REBOOT,
    MU_GUARD_OFF,
    MU_GUARD_CRASHDUMP,
};

struct mu_guard_terms {
    uint32_t self_id;     /* This node. */
    uint64_t cluster;     /* A digest of the cluster's identity. */
    struct mu_digest key; /* Authenticates datagrams; see mu_guard_derive_key(). */
    struct mu_guard_voter voters[MU_GUARD_VOTERS_MAX]; /* Sorted by id; this node included. */
    uint32_t voters_count;                             /* 0: there are no terms. */
    char disks[MU_GUARD_DISKS_MAX][MU_GUARD_PATH_SIZE];
    uint32_t disks_count;
    int64_t outage_ms; /* The network outage to survive, and so the watchdog's timeout. */
};

/* Returns the key for the guards of the cluster whose Corosync key is 'authkey'. The
 * result does not reveal 'authkey', so a witness can have it. */
struct mu_digest mu_guard_derive_key(struct mu_span authkey);

/* Returns the default outage: the time that Corosync needs to detect a lost node, rounded
 * up to the whole seconds that a watchdog counts. */
int64_t mu_guard_default_outage_ms(int64_t detection_ms);

/* Returns the duration of a lease that survives 'outage_ms'. */
int64_t mu_guard_lease_ms(int64_t outage_ms);

/* Returns how long after its last grant a voter reports that lease as expired. */
int64_t mu_guard_fencing_wait_ms(int64_t outage_ms);

/* Returns the time from a keepalive to the reset that a lease has to allow for. */
int64_t mu_guard_watchdog_firing_ms(int64_t timeout_ms, enum mu_guard_timing timing);

/* Returns the index of the voter with 'id', or -1. */
int mu_guard_find_voter(const struct mu_guard_terms *terms, uint32_t id);

/* Returns whether the marked voters can grant a lease. 'marks' is indexed like the voters. */
bool mu_guard_is_majority(const struct mu_guard_terms *terms, const bool *marks);

/* Returns whether every majority contains a marked voter. */
bool mu_guard_blocks_majority(const struct mu_guard_terms *terms, const bool *marks);

/* Returns how many of the disks grant a lease, and how many prove that it has expired. */
uint32_t mu_guard_disks_needed_to_grant_lease(const struct mu_guard_terms *terms);
uint32_t mu_guard_disks_needed_to_prove_expiry(const struct mu_guard_terms *terms);

/* Returns whether a lease can survive the loss of any other node. It cannot with one node,
 * nor with two nodes that have neither a witness nor a disk. */
bool mu_guard_has_third_voter(const struct mu_guard_terms *terms);

/* Returns a digest of what all nodes must agree on: the voters, their weights and the
 * number of disks. Never 0. */
uint64_t mu_guard_voter_set_digest(const struct mu_guard_terms *terms);

/* Returns whether two terms are equal. */
bool mu_guard_terms_equal(const struct mu_guard_terms *a, const struct mu_guard_terms *b);

/* Copies only the part that is in use, so that unused pages stay unmapped. */
void mu_guard_copy_terms(struct mu_guard_terms *to, const struct mu_guard_terms *from);

/* Encodes or decodes the length of an array; more than 'count_max' fails the reader. */
void mu_guard_visit_count(struct mu_archive *archive, uint32_t *count, uint32_t count_max);

/* Encodes or decodes 'terms'; see wire/archive.h. Terms with voters fail the reader unless
 * this node is among them and the outage is within its limits. */
void mu_guard_visit_terms(struct mu_archive *archive, struct mu_guard_terms *terms);

#endif /* MU_GUARD_TERMS_H */
