/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_NODE_OUTBOX_H
#define MU_NODE_OUTBOX_H

/* Outbox: sends and receives messages, and repeats each until it is applied.
 *
 * A client's request is an entry too, and is answered exactly once. */

#include <stdbool.h>
#include <stdint.h>

#include "base/vec.h"
#include "node/core.h"
#include "node/ticket_commit.h"
#include "replica/apply.h"
#include "wire/msg.h"

/* A message that has been received in part. */
struct mu_core_partial {
    uint32_t node_id;
    uint64_t sequence;  /* 0: none. */
    enum mu_msg_type type;
    size_t doors_count; /* As they were when it began. */
    uint32_t received;
    uint32_t total;
    unsigned char *data; /* On the partial arena. */
};

/* A message kept until the state before it is here. */
struct mu_core_held {
    enum mu_msg_type type;
    uint32_t node_id;
    uint64_t incarnation;
    size_t doors_count; /* As they were when it began. */
    struct mu_span body;
};

/* A view that lets us in. Who has no state cannot tell one that came second, and
 * counts for nobody, from one that counts: the state says which it follows. */
struct mu_core_join_view {
    uint32_t source_id;
    uint64_t sequence; /* Of the message. */
    uint64_t number;
    uint64_t previous;
    size_t held_count; /* So much was held before it. */
};

/* Something that we owe the others until it is applied. */
struct mu_outbox_entry {
    enum mu_msg_type type;
    enum mu_lane lane;
    struct mu_span body;    /* On the outbox arena. */
    uint64_t sequence;      /* Of the newest sending; 0: not sent. */
    uint64_t op_id;         /* RESULT, else 0. */
    uint64_t client;        /* REQUEST and CONFIG. */
    uint64_t request;
    bool is_request;
    uint32_t target_id;     /* The node that is to be fenced, or said to be down; */
    uint64_t joined_view;   /* only as long as it has not joined again. */
    bool is_for_now;        /* Once refused it is not asked for again. */
    const char *obstacle;   /* Why it could not be done yet; or null. */
    bool is_force;          /* Asks for forced operation. */
    bool is_delivered;      /* The newest sending, to ourselves. */
    bool is_doubtful;       /* Others may have taken an earlier sending. */
    bool is_batched;        /* A RESULT that can wait for the delivery of the previous batch. */
    bool is_scheduled;      /* Submits a job for the timer of a schedule. */
    bool is_done;
    struct mu_instant sent; /* Or delivered. */
    struct mu_instant deadline; /* When the client is told; or NEVER. */
    struct mu_ticket_commit ticket;
};

enum { MU_OUTBOX_QUERIES_COUNT = 64 };

/* A node query that has been delivered. */
struct mu_outbox_query {
    uint64_t view;
    uint64_t incarnation; /* Of the sender. */
    uint64_t request;
    uint64_t digest; /* Of its text: a fallback keeps the number of the query that it replaces. */
};

/* Messages sent and received. */
struct mu_core_outbox {
    uint64_t own_request;     /* Number of the newest request that no client made. */
    struct mu_instant withdraw_due; /* No proposal is withdrawn again before. */
    uint64_t next_sequence;
    uint64_t own_sequence;    /* Of the message of ours that is being applied;
                                 0: of another. */
    struct mu_core_partial partials[MU_MEMBERS_COUNT_MAX];
    struct mu_arena partial_arena; /* Reset whenever no part is waiting. */
    struct mu_arena held_arena; /* While syncing. */
    MU_VEC(struct mu_core_held) held;
    MU_VEC(struct mu_core_join_view) doors; /* Likewise, the newest last. */
    struct mu_arena arena; /* Reset whenever nothing is owed. */
    MU_VEC(struct mu_outbox_entry) entries;
    struct mu_outbox_query queries[MU_OUTBOX_QUERIES_COUNT]; /* A ring buffer. */
    size_t queries_count;                                    /* Ever added. */
};

/* outbox.c: messages out and in. */
uint64_t mu_outbox_send(struct mu_core *core, enum mu_msg_type type,
                        enum mu_lane lane, struct mu_span body);
void mu_outbox_receive(struct mu_core *core,
                       const struct mu_event_message *event);
void mu_outbox_reset(struct mu_core *core);
/* Returns a number for a request that no client made. */
uint64_t mu_outbox_next_request(struct mu_core *core);
/* Discards the messages that were held for a state that will not arrive. */
void mu_outbox_drop_held(struct mu_core *core);
/* Marks the place in the held messages at which 'view' admits this node. */
void mu_outbox_add_join_view(struct mu_core *core, const struct mu_body_view *view,
                             uint64_t sequence);
/* Applies what was held while the state was on its way: what began after the view
 * 'door' of 'doors', which it follows. */
void mu_outbox_replay(struct mu_core *core, size_t door);
/* Owes 'body' to the group until it is applied. */
struct mu_outbox_entry *mu_outbox_enqueue(struct mu_core *core,
                                          enum mu_msg_type type, enum mu_lane lane,
                                          struct mu_span body);
/* Like mu_outbox_enqueue(), but leaves the sending to mu_outbox_resend(). */
struct mu_outbox_entry *mu_outbox_add(struct mu_core *core, enum mu_msg_type type,
                                      enum mu_lane lane, struct mu_span body);
/* Sends again what is owed: all of it after a view, or what is overdue. */
void mu_outbox_resend(struct mu_core *core, bool is_all);
/* Records the delivery of a node query, and returns whether it is the first in this view. A slow
 * ring also delivers the copy that its sender has sent again. In another view, the replies to the
 * first one might not have reached the sender. */
bool mu_outbox_admit_query(struct mu_core *core, const struct mu_outcome *query);
/* Forgets results that are owed: the state that asked for them is gone. */
void mu_outbox_forget_results(struct mu_core *core);
struct mu_instant mu_outbox_deadline(const struct mu_core *core);

/* client.c: requests of tools. */
void mu_client_request(struct mu_core *core,
                       const struct mu_request *event);
/* Answers a request that is not passed on. */
void mu_client_reply(struct mu_core *core, const struct mu_request *event, int error,
                     const char *text);
/* Passes a request on, until it is answered or has timed out. */
struct mu_outbox_entry *mu_client_enqueue(struct mu_core *core,
                                          const struct mu_request *event);
/* Withdraws a proposal of ours whose client was told of a timeout. */
void mu_client_withdraw(struct mu_core *core);
/* Makes the outbox entry 'index' expire now. 'reason' must be a constant. */
void mu_client_cancel(struct mu_core *core, size_t index, const char *reason);
void mu_client_gone(struct mu_core *core, uint64_t client);
void mu_client_answer(struct mu_core *core, const struct mu_outcome *outcome);
/* Whether a fencing, or the word that a node is down, is about an earlier life of the
 * node: it must not hit the new one. */
bool mu_client_is_outdated(const struct mu_core *core, const struct mu_outbox_entry *owed);
/* Answers requests whose time is up. */
void mu_client_expire(struct mu_core *core);
void mu_client_shutdown(struct mu_core *core);

/* Requests the shutdown again after a rejoin, which clears it in the cluster state. */
void mu_client_repeat_shutdown(struct mu_core *core);

/* Makes the next state count as a rejoin, whatever its view numbers are. */
void mu_client_invalidate_shutdown_view(struct mu_core *core);

/* Sends a request of this daemon once; it sets the number and the user. */
void mu_outbox_send_request(struct mu_core *core, enum mu_lane lane, struct mu_request request);

/* Sends a change of a transient attribute once; a null value deletes it. */
void mu_outbox_send_attribute(struct mu_core *core, const char *node, const struct mu_pair *change);

#endif /* MU_NODE_OUTBOX_H */
