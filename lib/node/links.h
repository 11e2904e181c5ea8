/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_NODE_LINKS_H
#define MU_NODE_LINKS_H

/* Links: this member as the executor of remote nodes; see muster-protocol(7), REMOTE NODES.
 *
 * A link is visited when its own deadline is due, so an event costs the same with any number of
 * links.
 *
 * Invariant: a remote node is sent nothing but TAKE unless the state gives this member its link.
 * Whatever it sends concerns only its own node. */

#include <stdbool.h>
#include <stdint.h>

#include "base/map.h"
#include "base/vec.h"
#include "node/agents.h"
#include "replica/body.h"

enum mu_link_phase {
    MU_LINK_PHASE_PAUSING,  /* Between two tries of one start. */
    MU_LINK_PHASE_OPENING,  /* The transport connects. */
    MU_LINK_PHASE_TAKING,   /* TAKE was sent. */
    MU_LINK_PHASE_WELCOMED, /* The state does not show the link yet. */
    MU_LINK_PHASE_UP,
    MU_LINK_PHASE_LOST, /* It is closed, but the state still shows it. */
};

/* The grant of a lease; see link_lease.c. */
struct mu_link_lease {
    int64_t offered_ms;         /* The length of the lease in the newest BEAT. */
    struct mu_link_terms terms; /* As the node has reported them. */
    bool is_holding;            /* Likewise. */
    bool has_fault;             /* It cannot be armed. */
    bool is_fault_logged;
    struct mu_instant publish_due; /* The attributes of its watchdog are not sent before. */
    bool is_awaiting;              /* It is not armed, and gets a BEAT once a grant is possible. */
    uint32_t haste_count;          /* How often that was so. */
    uint64_t waiting_number;       /* A BEAT that no LINKS has confirmed yet; or 0. */
    uint64_t waiting_round;        /* The round of LINKS in which it arrived. */
    uint64_t number;               /* The newest confirmed BEAT; or 0. */
    uint64_t disarming_count;      /* Terms are outdated until it has read so many BEAT frames. */
    bool has_sent_empty;           /* The newest BEAT has reported that the node has no work. */
    uint64_t empty_serial;         /* Of the execution when 'is_empty' was found. */
    bool is_empty;
};

/* The link to one remote node, or the attempt to make it. */
struct mu_core_link {
    uint32_t node_id;
    enum mu_link_phase phase;
    uint64_t id;                 /* For the transport; 0: it is closed. */
    struct mu_state_link number; /* Its op_id is the operation that makes it. */
    struct mu_instant due;       /* Of the next visit. */
    size_t heap_index;
    struct mu_instant began;
    struct mu_instant attempt_end; /* No try starts later; 0: there is only one. */
    /* The end of the phase. While it is up: when its silence is too long. */
    struct mu_instant limit;
    uint32_t extensions_count; /* Of the limit, since the newest frame. */
    bool is_accepted;          /* The machine has accepted the TCP connection of this try. */
    bool is_in_use;            /* The node has refused a try because of a newer link. */
    uint64_t stop_op_id;       /* A stop of the connection that waits for the node's jobs; or 0. */
    char params_digest[MU_CORE_DIGEST_SIZE]; /* Of the connection, for the result. */

    /* From WELCOME. */
    char boot_id[MU_NAME_SIZE_MAX];
    uint64_t machine_id;
    char release[64];
    uint32_t version; /* The version of the link protocol. */
    uint64_t incarnation;
    struct mu_state_link previous;
    uint64_t sequence;
    uint32_t processors;

    bool is_leaving;
    enum mu_link_cause cause;             /* LOST */
    char reason[MU_CHANGE_TEXT_SIZE_MAX]; /* LOST, or why the last try has failed. */
    bool has_change;                      /* It is on the list for the next LINKS. */
    struct mu_instant report_due;         /* The same report is not repeated before this time. */

    struct mu_instant beat_due;
    uint64_t beats_sent;
    uint64_t beats_read;          /* As the node has reported. */
    uint32_t unread_count;        /* Its BEAT frames in a row that have reported no progress. */
    struct mu_instant window_end; /* What has arrived in one second, against floods. */
    uint32_t window_frames;
    size_t window_size;

    struct mu_link_lease lease;
    struct mu_agents agents;
};

/* All memory is on the arena of the execution, and is used again. */
struct mu_core_links {
    MU_VEC(struct mu_core_link *) sorted; /* By node id. */
    MU_VEC(struct mu_core_link *) heap;   /* The earliest 'due' first. */
    MU_VEC(struct mu_core_link *) spares;
    uint32_t opened_count;
    uint64_t seen_view;
    struct mu_instant unquorate_since; /* Or 0. */
    struct mu_core_takeover takeover;  /* Only shown to users. */

    /* LINKS messages. A round lasts until one of its messages has come back. */
    MU_VEC(uint32_t) news; /* Node ids. */
    struct mu_instant message_due;
    uint64_t round;
    uint64_t round_sequence;  /* Of its first message; 0: the round is over. */
    uint64_t last_sequence;   /* Of its newest message. */
    uint64_t confirmed_round; /* The newest that has come back with quorum. */
    bool is_grant_awaited;    /* A node that is not armed waits for the next round. */
    bool is_round_awaited;    /* Likewise for the open one. */

    /* Nodes with runs or arriving migrations. On the scratch arena; null until it is needed. */
    const struct mu_map *engaged;
};

/* links.c: the table of links, and their visits. */
struct mu_core_link *mu_links_find(const struct mu_core *core, uint32_t node_id);
/* Replaces any link to the node by a closed one, which is due. */
struct mu_core_link *mu_links_add(struct mu_core *core, uint32_t node_id,
                                  struct mu_state_link number);
/* Closes the link and removes it. The pointer stays readable until the next mu_links_add(). */
void mu_links_remove(struct mu_core *core, struct mu_core_link *link);
/* Asks the transport to connect, and returns the effect for the address. */
struct mu_effect_link *mu_links_open(struct mu_core *core, struct mu_core_link *link);
void mu_links_close(struct mu_core *core, struct mu_core_link *link);
struct mu_effect_link *mu_links_send(struct mu_core *core, const struct mu_core_link *link,
                                     const struct mu_link_frame *frame);
/* Has the link visited in this step. Null is accepted. */
void mu_links_wake(struct mu_core *core, struct mu_core_link *link);
/* Closes a link or ends a try, and reports that. 'reason' has the remedy. */
void mu_links_mark_lost(struct mu_core *core, struct mu_core_link *link, enum mu_link_cause cause,
                        const char *reason);
/* As above, because the node does not answer. */
void mu_links_mark_unresponsive(struct mu_core *core, struct mu_core_link *link);
/* Returns how long the node may be silent before its link is given up. */
int64_t mu_links_silence_ms(const struct mu_core *core, const struct mu_core_link *link);
/* Records that another node has taken 'link' over; see mu_core_get_takeover(). */
void mu_links_record_takeover(struct mu_core *core, const struct mu_core_link *link);
/* Brings the link to a node in line with the state. */
void mu_links_reconcile(struct mu_core *core, uint32_t node_id);
/* Closes all without a report: the state that gave them to this member is gone. */
void mu_links_close_all(struct mu_core *core);
/* Returns whether operations wait, so that a partition with quorum can take the links. */
bool mu_links_awaits_takeover(const struct mu_core *core);
/* Returns a number that no other link has had if this member commands the node; else 0. */
uint64_t mu_links_session_id(const struct mu_core *core, uint32_t node_id);
/* Sends a JOB frame; it is dropped without a session. */
void mu_links_send_job(struct mu_core *core, uint32_t node_id, struct mu_span payload);
/* Returns whether work may start on the node now. */
bool mu_links_admit_work(struct mu_core *core, uint32_t node_id);
/* Called after every event. */
void mu_links_process_due(struct mu_core *core);
struct mu_instant mu_links_deadline(const struct mu_core *core);

/* link_receive.c: takes MU_EVENT_LINK, and contains a node that violates the protocol. */
void mu_link_receive_event(struct mu_core *core, const struct mu_event_link *event);

/* link_report.c: the LINKS message. */
/* Lists the link for the next message if the state lacks something. Returns when to ask again. */
struct mu_instant mu_link_report_queue_change(struct mu_core *core, struct mu_core_link *link);
void mu_link_report_send_if_due(struct mu_core *core);
/* This node's message 'sequence' was delivered to it. */
void mu_link_report_on_delivered(struct mu_core *core, uint64_t sequence);

/* link_lease.c: BEAT frames, which grant the lease. */
void mu_link_lease_send_heartbeat(struct mu_core *core, struct mu_core_link *link);
void mu_link_lease_on_heartbeat(struct mu_core *core, struct mu_core_link *link,
                                const struct mu_link_beat *beat);
/* Sends the next BEAT in this step, because a stop on the node can have left it idle. */
void mu_link_lease_notice_stop(struct mu_core *core, uint32_t node_id);
/* Notifies the node whether it holds work, before its connection is stopped. */
void mu_link_lease_notify_before_stop(struct mu_core *core, struct mu_core_link *link);
bool mu_link_lease_admit_work(struct mu_core *core, struct mu_core_link *link);
/* The same for work that arrives by a live migration, and so not through this link. */
bool mu_link_lease_admit_migration(struct mu_core *core, struct mu_core_link *link);

/* connection.c: answers the operations of connection resources. */
void mu_connection_execute_op(struct mu_core *core, const struct mu_pending_op *pending);
/* Starts the next try of a link that is PAUSING. */
void mu_connection_start_attempt(struct mu_core *core, struct mu_core_link *link);
/* A try has failed with the link's 'cause' and 'reason'. The link may be removed. */
void mu_connection_on_attempt_failed(struct mu_core *core, struct mu_core_link *link);
/* The state shows the link. */
void mu_connection_on_established(struct mu_core *core, const struct mu_core_link *link);
/* Goes on with the link's 'stop_op_id'. Returns whether the link was removed. */
bool mu_connection_stop(struct mu_core *core, struct mu_core_link *link);

#endif /* MU_NODE_LINKS_H */
