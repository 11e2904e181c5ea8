/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_NODE_MEMBERSHIP_H
#define MU_NODE_MEMBERSHIP_H

/* Membership: turns Corosync's rings into agreed views.
 *
 * See muster-protocol(7), RINGS and VIEWS. */

#include <stdbool.h>
#include <stdint.h>

#include "base/arena.h"
#include "node/core.h"
#include "replica/body.h"

enum {
    /* A daemon that has not sent HELLO within this time is left out; an announced view that was not
     * delivered is announced again. */
    MU_VIEW_SILENCE_MS = 3000,
    /* Rings that can reach each other have merged within this time. */
    MU_VIEW_MERGE_MS = 1000,
};

/* The HELLO of a daemon in the ring. */
struct mu_core_hello {
    uint32_t node_id;
    uint32_t pid;
    uint64_t incarnation; /* 0: no HELLO was received. */
    struct mu_body_hello body;
    bool is_outside; /* It joined the group after the view, and was not admitted. */
};

/* The ring and its view. */
struct mu_core_membership {
    struct mu_arena ring_arena; /* Until the next ring. */
    bool has_ring;
    struct mu_ring_id ring;
    struct mu_instant ring_started;
    struct mu_instant ring_contested; /* When the newest such began; or 0. */
    struct mu_instant ring_changed;   /* When the ring last gained or lost a node. */
    uint32_t ring_nodes[MU_MEMBERS_COUNT_MAX];
    uint32_t ring_nodes_count;
    struct mu_group_member members[MU_MEMBERS_COUNT_MAX];
    uint32_t members_count;
    bool is_in_group;              /* We are among 'members'. */
    bool is_quorum_known;          /* Corosync has reported whether it is quorate. */
    bool is_quorate;               /* As reported by Corosync. */
    struct mu_ring_id quorum_ring; /* For which ring. */
    struct mu_instant quorum_lost; /* When Corosync last reported the loss of quorum. */
    uint32_t linked_count;         /* These two as in mu_event_quorum. */
    int64_t round_ms;
    bool is_objecting; /* This node was excluded before it could send HELLO. */
    bool is_hello_sent;
    bool is_hello_pending;             /* The newest HELLO of this node has not been delivered. */
    struct mu_instant hello_due;       /* When an objection is resent. */
    bool is_decided;                   /* A view was announced in this ring. */
    bool is_view_sent;                 /* By us, and not delivered yet. */
    struct mu_instant view_deadline;   /* For silent members, lost sends. */
    struct mu_instant let_in_deadline; /* For admission to the view of the other nodes. */
    /* Until then, an excluded node can object to a cold start. */
    struct mu_instant objection_deadline;
    struct mu_core_hello hellos[MU_MEMBERS_COUNT_MAX];
    uint32_t hellos_count;
    struct mu_group_member excluded[MU_MEMBERS_COUNT_MAX];
    uint32_t excluded_count;
    struct mu_group_member others[MU_MEMBERS_COUNT_MAX]; /* Have a view without
                                                          us. */
    uint32_t others_count;
    bool is_refusing;             /* We stay out of a view; 'others' are its unsupported members. */
    struct mu_instant synced_due; /* When to confirm the state transfer; 0: confirmed. */
    bool is_hot;                  /* The state is what the group had agreed on. */
    bool was_away;                /* From the group, since the newest view of that state. */
    bool has_lease_lapsed;        /* Since the state last had quorum. */
    bool is_outvoted;             /* It had no quorum since it was last complete. */
    bool is_waiting_logged;       /* "Waiting for nodes" was logged once. */

    bool is_provisional;             /* 'state' is that of a provisional view. */
    bool shows_stored;               /* 'state' is the disk's, for users, while we wait. */
    struct mu_instant sync_deadline; /* The state must have arrived by then. */
    struct mu_core_splits splits;
};

/* view.c: membership. */
void mu_view_ring(struct mu_core *core, const struct mu_event_ring *event);
void mu_view_group(struct mu_core *core, const struct mu_event_group *event);
void mu_view_quorum(struct mu_core *core, const struct mu_event_quorum *event);
void mu_view_lost(struct mu_core *core);
void mu_view_hello(struct mu_core *core, uint32_t node_id, uint32_t pid, uint64_t incarnation,
                   struct mu_span body);
void mu_view_exclude(struct mu_core *core, struct mu_span body);
void mu_view_announced(struct mu_core *core, uint64_t sequence, struct mu_span body);
void mu_view_snapshot(struct mu_core *core, uint32_t node_id, struct mu_span body);
/* Does what is due: HELLO, EXCLUDE, VIEW. Called after every event. */
void mu_view_consider(struct mu_core *core);
struct mu_instant mu_view_deadline(const struct mu_core *core);
/* Node id of the coordinator among the members that are still there; 0 when
 * there is none. */
uint32_t mu_view_coordinator(const struct mu_core *core);
/* Returns whether another member could coordinate in our place. */
bool mu_view_has_successor(const struct mu_core *core);
/* How long Corosync may need to take a node back that answers on its links. */
int64_t mu_view_rounds_ms(const struct mu_core *core);
/* Until when a ring without quorum is taken for one of a moment, which is to cost nothing. */
struct mu_instant mu_view_quorum_awaited(const struct mu_core *core);
/* Adds a changed token timeout, and the stalled daemons that systemd is still to restart. */
void mu_view_add_pause(struct mu_core *core, struct mu_body_tick *tick);
/* See provisional.h. After the view has ended, its state remains until it is discarded. */
void mu_view_enter_provisional(struct mu_core *core, struct mu_body_view *view);
void mu_view_end_provisional(struct mu_core *core);
void mu_view_discard_provisional(struct mu_core *core);
/* This daemon has hung until 'now', so the silence of the others proves nothing. */
void mu_view_on_stall(struct mu_core *core, struct mu_instant now);
/* If 'node_id' is this node, completes its join; see readmission.h. */
void mu_view_on_readmitted(struct mu_core *core, uint32_t node_id);
/* Discards the state and rejoins the group. */
void mu_view_rejoin(struct mu_core *core, const char *why);

/* Helpers of the view machine's two files. */
bool mu_view_has_member(const struct mu_core *core, uint32_t node_id, uint32_t pid);
bool mu_view_has_ring_node(const struct mu_core *core, uint32_t node_id);
bool mu_view_is_excluded(const struct mu_core *core, uint32_t node_id, uint32_t pid);
bool mu_view_has_hello(const struct mu_core *core, uint32_t node_id);
struct mu_core_hello *mu_view_find_hello(struct mu_core *core, uint32_t node_id);
bool mu_view_is_of_member(const struct mu_core *core, const struct mu_core_hello *hello);
bool mu_view_may_join(struct mu_core *core, const struct mu_core_hello *hello);
void mu_view_add_member(struct mu_body_view *view, const struct mu_core_hello *hello,
                        bool is_joiner);
void mu_view_announce(struct mu_core *core, struct mu_body_view *view);

/* gather.c: the first view of a ring. */
void mu_gather_hello(struct mu_core *core);
/* Sends HELLO again, unless this ring has a view already. */
void mu_gather_repeat_hello(struct mu_core *core);
void mu_gather_consider(struct mu_core *core);
/* Loads the stored configuration, which users see while this node waits. */
void mu_gather_show_stored(struct mu_core *core);
struct mu_instant mu_gather_deadline(const struct mu_core *core);
bool mu_gather_has_same_state(const struct mu_body_hello *a, const struct mu_body_hello *b);
/* Records the members of a view that excludes this node, because only they can admit it; and
 * returns whether any of them is still in the group. */
void mu_gather_learn_others(struct mu_core *core, const struct mu_body_view *view);
bool mu_gather_has_others(const struct mu_core *core);
/* Whether a daemon of 'level' is too old to share a view with this one. */
bool mu_gather_is_unsupported(const struct mu_core *core, uint32_t level);
/* Whether such a daemon is running on the node. */
bool mu_gather_runs_outdated_daemon(const struct mu_core *core, uint32_t node_id);
/* Whether such a daemon on that node keeps this one from joining or starting a cluster. */
bool mu_gather_is_blocked_by(const struct mu_core *core, uint32_t node_id);
/* Whether this daemon has no state, and leaves the cold start to unsupported daemons. */
bool mu_gather_is_deferring(const struct mu_core *core);
void mu_gather_exclude(struct mu_core *core, uint32_t node_id, uint32_t pid);
/* The epoch of a quorate view of so many members that follows 'epoch'. */
uint64_t mu_gather_next_epoch(const struct mu_core *core, uint64_t epoch, uint32_t members_count);
/* Whether we, who are few, one of two, or had no quorum until now, lack what a daemon in
 * the ring knows, or has on its disk, and others may have acknowledged. */
bool mu_gather_is_overtaken(const struct mu_core *core);
/* Whether the configuration may be changed with this node's disk. */
bool mu_gather_may_count(const struct mu_core *core, const struct mu_core_hello *hello);

/* A user has acknowledged every split brain. */
void mu_view_clear_splits(struct mu_core *core);

#endif /* MU_NODE_MEMBERSHIP_H */
