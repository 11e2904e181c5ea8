/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_VOTES_H
#define MU_MODEL_VOTES_H

/* Votes: predicts which nodes keep quorum when others crash.
 *
 * A model of Corosync's votequorum(5) and corosync-qdevice(8), for nodes that crash at the same
 * moment. It does not decide between the sides of a network split. Two options need no field:
 * wait_for_all only concerns nodes that have no quorum, and last_man_standing lowers 'expected'
 * only after a quorate interval.
 *
 * Invariant: quorum is promised only if every surviving node has it. */

#include <stdbool.h>
#include <stdint.h>

#include "base/arena.h"
#include "model/status.h"

struct mu_votes_node {
    const char *name;
    uint32_t id; /* Corosync's node id. */
    uint32_t votes;
    bool is_member;
    bool has_device_vote; /* The quorum device votes for this node now. */
};

enum mu_votes_tie_breaker { /* auto_tie_breaker_node */
                            MU_VOTES_TIE_NONE,
                            MU_VOTES_TIE_LOWEST,
                            MU_VOTES_TIE_HIGHEST,
                            MU_VOTES_TIE_LIST,
};

enum mu_votes_algorithm {
    MU_VOTES_NO_DEVICE,
    MU_VOTES_FFSPLIT, /* Votes for at least half of the configured nodes. */
    MU_VOTES_LMS,     /* Votes for any nodes that reach it. */
};

struct mu_votes_device {
    enum mu_votes_algorithm algorithm;
    const char *host; /* Or null. */
    uint32_t votes;
};

struct mu_votes {
    const struct mu_votes_node *nodes; /* The whole nodelist. */
    uint32_t nodes_count;
    uint32_t expected; /* Expected votes now, the device's included. */
    bool is_two_node;
    enum mu_votes_tie_breaker tie_breaker;
    const uint32_t *tie_ids; /* For MU_VOTES_TIE_LIST. */
    uint32_t tie_ids_count;
    struct mu_votes_device device;
};

/* Returns the votes to assume without Corosync: one for each node, two_node for
 * two nodes, no quorum device. */
struct mu_votes *mu_votes_make_default(struct mu_arena *arena, const struct mu_status *status);

/* Returns the index of the node 'name', or MU_CONFIG_NONE. */
uint32_t mu_votes_find_node(const struct mu_votes *votes, const char *name);

/* Returns how many votes make a quorum. */
uint32_t mu_votes_quorum_threshold(const struct mu_votes *votes);

/* Returns the votes of the members that are not 'lost', with the device's if it
 * votes for them all. 'lost' is indexed like votes->nodes; null: none is. */
uint32_t mu_votes_total(const struct mu_votes *votes, const bool *lost);

/* Returns whether these members are quorate. */
bool mu_votes_is_quorate_without(const struct mu_votes *votes, const bool *lost);

enum { MU_VOTES_WITNESS_WEIGHT = 1 }; /* So the witness only breaks ties. */

/* Returns the weight of node 'index' as a voter on leases: twice its votes, and one more for
 * the tie breaker of three or more nodes without a witness. That is Corosync's
 * auto_tie_breaker_node among the whole nodelist, or else the node with the lowest id. */
uint32_t mu_votes_lease_weight(const struct mu_votes *votes, uint32_t index, bool has_witness);

#endif /* MU_MODEL_VOTES_H */
