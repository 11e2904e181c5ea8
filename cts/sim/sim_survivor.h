/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SIM_SURVIVOR_H
#define MU_SIM_SURVIVOR_H

/* Sim survivor: checks that the documented commands bring the services up from one disk.
 *
 * In the middle of the faults all nodes but one, or with "room" half of them, lose power. An
 * operator follows muster-recovery(7), and can then change the configuration. In most runs the
 * other nodes are repaired after that, one at a time.
 *
 * F1  From every state with one intact disk, check_live.c holds with the nodes that are left.
 * F2  A node that returns does not change the configuration, and what was acknowledged before is
 *     in the revision log.
 *
 * A forced start has these exceptions to the other invariants:
 *
 * - Blind majority (G1, S1, S3): a majority that boots without reaching the forced node lacks its
 *   changes, and can start its resources a second time. Only the feature "blind-majority" boots
 *   nodes in that way, and it is never drawn.
 * - Unknown remote node (R1): a node that only the others know keeps its resources, so the operator
 *   powers it off first.
 * - Lost rejection (S3): a rejected change can take effect if only the other nodes have stored its
 *   rejection.
 * - Lost history (J2 to J4, P1, T1): jobs, their outcomes and ticket changes are lost if only the
 *   other nodes have stored them. */

#include <stdbool.h>
#include <stdint.h>

struct mu_sim;
struct mu_state;

struct mu_sim_survivor {
    uint32_t node;            /* 0: not chosen yet, or not in this run. */
    uint32_t acked_version;   /* The newest before the forced start; 0: none. */
    uint64_t acked_ring;      /* The newest ring when it was acknowledged. */
    uint32_t running_version; /* In force before the others returned; 0: none has. */
    uint64_t running_ring;    /* The newest ring at that time. */
    uint32_t acked_count;     /* The operator's change is done at this count. */
    uint32_t disarmed_mask;   /* Lost nodes that had left their resources in maintenance. */
    bool has_changed;
    bool is_forced;        /* The history has forked, for whatever reason. */
    bool has_forced_start; /* The operator has run "force-start". */
    bool has_restart;      /* A daemon was upgraded after the loss, which can end a forced start. */
    bool is_over;          /* All nodes are back. */
    int64_t asked_us;      /* When the operator gave the last command. */
    struct {
        uint32_t mask;
        uint64_t epoch;
        uint64_t sequence;
    } complete; /* The members and the progress of the newest view that could commit. */
    struct {
        uint32_t node;
        uint64_t epoch;
        int64_t at_us;
    } sole_ack;            /* The first change that one of two nodes acknowledged in its epoch. */
    bool is_fork_needless; /* The newest fencing was against a winner whose claim was visible. */
};

/* Takes the power of all nodes but one, before the remaining faults are healed.
 */
void mu_sim_survivor_begin(struct mu_sim *sim);

/* The operator accepts that the cluster continues from one disk, without what only the others
 * know. F2 takes over from the checks of a single history. */
void mu_sim_survivor_fork(struct mu_sim *sim);

/* The same holds if the operator has confirmed to an outdated half that the other half is off. */
void mu_sim_survivor_note_confirmation(struct mu_sim *sim, const struct mu_state *state);

/* It also holds if an idle half has outlived its lease, and then fences the half that has continued
 * without it, unless that half is a single node that could claim the takeover; see "Limits" in
 * doc/self-fencing.md. 'state' is complete and quorate. */
void mu_sim_survivor_note_complete_view(struct mu_sim *sim, const struct mu_state *state);

/* 'node' has acknowledged a configuration or a job request that no schedule has made. */
void mu_sim_survivor_note_ack(struct mu_sim *sim, uint32_t node);

/* The fence agent of 'node' starts to act on 'target'. */
void mu_sim_survivor_note_fencing(struct mu_sim *sim, uint32_t node, uint32_t target);

/* Checks F2's revision log. All nodes must have returned since the fork. */
void mu_sim_survivor_check_kept(struct mu_sim *sim, const struct mu_state *state);

/* The cluster is not well: the operator gives the next command, if one is due.
 */
void mu_sim_survivor_tend(struct mu_sim *sim);

/* The cluster is well: begins the next stage. False when there is none. */
bool mu_sim_survivor_advance(struct mu_sim *sim);

/* Returns true from the loss of the nodes until all of them are back. */
bool mu_sim_survivor_is_active(const struct mu_sim *sim);

/* Returns whether the operator still waits for a change to be acknowledged. */
bool mu_sim_survivor_is_changing(const struct mu_sim *sim);

/* While the peer is off, a stateless resource must stay so. If the newest version was refused for
 * that reason, the operator continues from the configuration of the running 'node'. */
void mu_sim_survivor_drop_refused_changes(struct mu_sim *sim, uint32_t node);

#endif /* MU_SIM_SURVIVOR_H */
