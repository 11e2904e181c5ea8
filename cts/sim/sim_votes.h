/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SIM_VOTES_H
#define MU_SIM_VOTES_H

/* Sim votes: which partition does Corosync call quorate?
 *
 * A model of votequorum(5) and corosync-qdevice(8). It shares no code with the
 * product.
 *
 * Invariant: the quorum device gives its votes to one ring at a time. */

#include <stdbool.h>
#include <stdint.h>

#include "cts/sim/sim_members.h"
#include "model/votes.h"

struct mu_sim;
struct mu_sim_options;
struct mu_sim_totem;

enum mu_sim_quorum {
    MU_SIM_QUORUM_MAJORITY, /* One vote for each node. */
    MU_SIM_QUORUM_TWO_NODE, /* With wait_for_all. */
    MU_SIM_QUORUM_FFSPLIT,  /* A quorum device with one vote. */
    MU_SIM_QUORUM_LMS,      /* A quorum device with one vote less than the nodes. */
    MU_SIM_QUORUM_UNEQUAL,
    MU_SIM_QUORUM_TIE_BREAKER,       /* auto_tie_breaker, lowest node id. */
    MU_SIM_QUORUM_LAST_MAN_STANDING, /* With wait_for_all and auto_tie_breaker.
                                      */
};

struct mu_sim_votes_options {
    enum mu_sim_quorum kind;
    uint32_t extra[MU_SIM_NODES_MAX + 1]; /* Votes of a node beyond its first. */
    int64_t outage_us, outage_end_us;     /* The quorum device is down in between. */
};

struct mu_sim_votes {
    const struct mu_sim_totem *holder;        /* Has, or last had, the device's votes. */
    uint32_t expected[MU_SIM_NODES_MAX + 1];  /* last_man_standing; 0: as configured. */
    int64_t changed_us[MU_SIM_NODES_MAX + 1]; /* When the node activated its ring. */
    uint32_t unblocked_mask;                  /* Expect no more votes than are present. */
    uint32_t before_mask; /* Members before the newest announced crash; 0: none. */
};

/* Draws a quorum setup, with or without a quorum device, and a number of nodes that suits it. */
void mu_sim_votes_draw(struct mu_sim_options *options, bool has_device);

/* Returns the name of a setup for the story. */
const char *mu_sim_votes_name(enum mu_sim_quorum kind);

/* Starts the timer for setups in which quorum can change within a ring. */
void mu_sim_votes_init(struct mu_sim *sim);

/* 'node' activates 'totem': tells whether it is quorate there. */
bool mu_sim_votes_activate(struct mu_sim *sim, uint32_t node, const struct mu_sim_totem *totem);

/* Returns true if the other nodes stay quorate when 'victim' leaves a complete membership. */
bool mu_sim_votes_tolerates(const struct mu_sim *sim, uint32_t victim);

/* Performs MU_EFFECT_UNBLOCK_QUORUM. Nodes that join adopt the lowered votes, until all
 * nodes are back. */
void mu_sim_votes_unblock(struct mu_sim *sim, uint32_t node);

/* Returns on 'arena' what Corosync on 'node' tells its daemon of the votes. */
const struct mu_votes *mu_sim_votes_report(const struct mu_sim *sim, uint32_t node,
                                           struct mu_arena *arena);

#endif /* MU_SIM_VOTES_H */
