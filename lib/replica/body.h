/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_BODY_H
#define MU_REPLICA_BODY_H

/* Body: what the messages between cores say.
 *
 * One struct per type of message, with one function that encodes or decodes it
 * (see wire/archive.h). Decoding is total: whatever the bytes are, the result
 * is bounded, and failure is reported once. */

#include "model/exec_request.h"
#include "model/op.h"
#include "replica/feature.h"
#include "replica/request.h"
#include "replica/state.h"
#include "wire/archive.h"
#include "wire/msg.h"

/* In place of an exit code: its node gives an operation back. */
enum { MU_RESULT_NOT_BEGUN = -1000 };

struct mu_body_node { /* Of a nodelist. */
    uint32_t id;
    const char *name;
};

#define MU_HELLO_PROPOSED ((uint64_t)1 << 63)
#define MU_HELLO_NO_QUORUM ((uint64_t)1 << 63)

struct mu_body_hello {
    const char *boot_id;
    uint32_t feature_level; /* Highest that the sender speaks. */
    uint32_t processors;
    bool is_hot;            /* Has a replicated state and took part in it. */
    uint64_t state_epoch;
    uint64_t state_view;    /* With MU_HELLO_NO_QUORUM it is one without quorum:
                               of two the lower counts, and so the other one. */
    uint64_t position;
    uint64_t machine_id;    /* Is sent only when not hot. Release 0.3 sends 0. */
    uint64_t digest_high;   /* Of the state; 0 when not hot. */
    uint64_t digest_low;
    uint64_t live_nodes[2]; /* When not hot: a bit for each entry of 'nodelist' that was not
                               down in 'promised_epoch'. Release 0.3 sets none. */
    uint64_t state_index;   /* Newest configuration in the state; with
                               MU_HELLO_PROPOSED it is being decided. Without a state:
                               the index of the fallback, or 0. */
    uint64_t promised_epoch; /* On disk. */
    uint32_t promised_ids[MU_MEMBERS_COUNT_MAX]; /* With whom. */
    uint32_t promised_count;
    uint64_t durable_epoch; /* Of the newest configuration on disk, */
    uint64_t durable_index; /* 0: none. */
    bool is_damaged;        /* The disk's content was unreadable. */
    bool is_outvoted;       /* The state had no quorum: others may know more. */
    bool is_quorate;        /* As Corosync says for this ring. */
    struct mu_body_node *nodelist;
    uint32_t nodelist_count;
    bool wants_force;       /* A user has confirmed that the missing nodes are off. */
    bool has_linked_peer;   /* A node outside the ring answers on the sender's links. */
};

struct mu_body_view_member {
    uint32_t node_id;
    uint32_t pid;
    uint64_t incarnation;
    const char *boot_id;
    uint32_t feature_level;
    uint32_t processors;
    bool is_joiner; /* Gets the state from the source. */
};

struct mu_body_view {
    uint64_t number;
    uint64_t previous;  /* View of the source's state; see node/view.c. */
    uint64_t epoch;
    bool is_quorate;
    bool is_cold;       /* The source starts from its disk. */
    uint32_t source_id; /* Who has the state. */
    int64_t wall_ms;
    struct mu_body_view_member *members; /* Sorted by node id. */
    uint32_t members_count;
    struct mu_body_node *nodelist;
    uint32_t nodelist_count;
    uint32_t *ring_nodes; /* Nodes in the ring, with or without a daemon. */
    uint32_t ring_nodes_count;
    bool was_away; /* The source, from the group: others may have gone on without it. */
    uint32_t *doubted_nodes; /* Down in the state, but not in a later epoch. Needs 'was_away'. */
    uint32_t doubted_nodes_count;
};

struct mu_body_exclude {
    uint64_t view;    /* That the sender is active in; 0: it has none. */
    uint32_t node_id;
    uint32_t pid;
};

struct mu_body_snapshot {
    uint64_t view;
    struct mu_span state;
    uint64_t sequence; /* Of the message with the view. */
};

/* In place of a view: the number of a live move to the sender, who knows of it. */
#define MU_SYNCED_MOVE ((uint64_t)1 << 63)

struct mu_body_synced {
    uint64_t view;
};

struct mu_body_promised {
    uint64_t epoch;
    uint64_t kept_serial; /* Of the state that the promise records; 0: no remote nodes. */
    bool is_tentative;    /* See node/reservation.h. */
};

struct mu_body_extend {
    uint64_t op_id;
};

struct mu_body_tick {
    int64_t time_ms;
    int64_t wall_ms;
    uint64_t digest_position; /* 0: no digest in this one. */
    uint64_t digest_high;
    uint64_t digest_low;
    bool has_zone; /* The cluster's time zone is another one from now on. */
    struct mu_zone zone;
    uint64_t position; /* Of the sender's state when it read the time; 0: no lease needs it. */
    uint32_t *outdated; /* Nodes whose running daemon is too old; MU_FEATURE_AWAIT_OUTDATED. */
    uint32_t outdated_count;
    uint32_t pause_ms; /* A new token timeout, or 0; MU_FEATURE_PAUSE. */
    uint32_t *stalled; /* Nodes whose silent daemon is still awaited; MU_FEATURE_PAUSE. */
    uint32_t stalled_count;
};

struct mu_body_config {
    uint64_t request;
    const char *base_revision; /* Empty: whatever is current. */
    const char *user;
    const char *program;
    const char *message;
    uint32_t objects_count;    /* How many objects it changes. */
    struct mu_span xml;
    bool is_difference;        /* 'xml' leads (wire/delta.h) from the configuration */
    struct mu_digest base;     /* with this digest, which is in force, */
    struct mu_digest whole;    /* to that with this one. See difference.h. */
    bool is_kept;              /* 'xml' only becomes a revision; see conflict.c. */
    uint64_t kept_index;       /* Where it forked, with MU_FEATURE_STRAY_REMOTE; else 0. */
    enum mu_change_source source; /* Any but the default needs MU_FEATURE_WRITERS. */
};

struct mu_body_stored {
    uint64_t epoch;
    uint64_t index;
    bool is_stored;
    const char *reason; /* Why not; else empty. */
};

struct mu_body_decide {
    uint64_t number;  /* Of the plan that it replaces: once only. */
    uint64_t version;
    struct mu_state_action *actions; /* 'op_id' is set only for those that are
                                        in flight. */
    uint32_t actions_count;
};

struct mu_body_result {
    uint64_t op_id;
    uint32_t attempt; /* Fencing only. */
    struct mu_op_result result;
    const char *params_digest;
    struct mu_state_parts parts;
    bool has_moved; /* Likewise: before this look, a live move from here has
                       ended of which the state does not know. With the error of a
                       migrate_to: a former executor might have started it. */
    enum mu_failure_code reason_code; /* Never sent: set only if the replica made the result. */
};

struct mu_body_recurring {
    struct mu_op op;
    struct mu_op_result result;
    uint32_t node_id; /* The remote node that it ran on; 0: the sender. */
};

enum mu_link_news {
    MU_LINK_NEWS_UP,    /* The node has accepted the link of a pending operation. */
    MU_LINK_NEWS_DOWN,  /* The link that stands in the state has ended. */
    MU_LINK_NEWS_LEAVE, /* The node's daemon asks to shut down. */
    MU_LINK_NEWS_ARMED, /* 'watchdog_ms' has changed. */
    MU_LINK_NEWS_MACHINE, /* The ID of the node's machine, or, as the only entry, the sender's. */
};

/* Applying an entry twice is harmless. */
struct mu_body_link {
    enum mu_link_news news;
    uint32_t node_id;
    struct mu_state_link link;
    const char *boot_id;           /* UP. */
    uint64_t incarnation;          /* UP: of the node's daemon. */
    struct mu_state_link previous; /* UP: the last link that gave that daemon an operation. */
    uint64_t sequence;             /* UP: the highest that the daemon has received. */
    uint32_t processors;           /* UP. */
    const char *version;           /* UP. */
    int64_t watchdog_ms;           /* UP, ARMED: the timeout of its watchdog; 0: not armed. */
    uint64_t machine_id;           /* MACHINE. */
    enum mu_link_cause cause;      /* DOWN. */
    const char *reason;            /* DOWN: the cause and the remedy, for users. */
};

struct mu_body_links { /* Empty: the sender is only alive. */
    struct mu_body_link *entries;
    uint32_t entries_count;
};

struct mu_body_request {
    uint64_t request;
    enum mu_request_type type;
    const char *user;
    const char *message;
    const char *resource; /* Empty: all. */
    const char *node;     /* Empty: all. */
    const char *name;
    const char *value;
    bool has_value;
    bool is_all;
    int64_t wall_ms;
    int64_t delay_ms; /* ATTRIBUTE: it counts after that. */
    uint32_t remote_id; /* The remote node that has sent it; or 0. */
    int64_t timeout_ms; /* FENCE, UNFENCE: replaces fencing-timeout; or 0. */
};

struct mu_body_jobs {
    struct mu_job_entry *entries;
    uint32_t entries_count;
};

/* Visits: encode from, or decode into, the struct. */
void mu_body_hello(struct mu_archive *archive, struct mu_body_hello *body);
void mu_body_view(struct mu_archive *archive, struct mu_body_view *body);
void mu_body_exclude(struct mu_archive *archive, struct mu_body_exclude *body);
void mu_body_snapshot(struct mu_archive *archive,
                      struct mu_body_snapshot *body);
void mu_body_synced(struct mu_archive *archive, struct mu_body_synced *body);
void mu_body_promised(struct mu_archive *archive,
                      struct mu_body_promised *body);
void mu_body_extend(struct mu_archive *archive, struct mu_body_extend *body);
void mu_body_tick(struct mu_archive *archive, struct mu_body_tick *body);
void mu_body_config(struct mu_archive *archive, struct mu_body_config *body);
void mu_body_stored(struct mu_archive *archive, struct mu_body_stored *body);
void mu_body_decide(struct mu_archive *archive, struct mu_body_decide *body);
void mu_body_result(struct mu_archive *archive, struct mu_body_result *body);
void mu_body_recurring(struct mu_archive *archive,
                       struct mu_body_recurring *body);
void mu_body_request(struct mu_archive *archive, struct mu_body_request *body);
void mu_body_links(struct mu_archive *archive, struct mu_body_links *body);
void mu_body_jobs(struct mu_archive *archive, struct mu_body_jobs *body);

/* Returns the message for the configuration that a client wants. */
struct mu_body_config mu_body_config_make(const struct mu_request *event);

/* Likewise for whatever else it asks for. */
struct mu_body_request
mu_body_request_make(const struct mu_request *event, int64_t wall_ms);

/* Visits digests of parts of the parameters; shared with the state. */
void mu_body_parts(struct mu_archive *archive, struct mu_state_parts *parts);

/* Visits the name of a link; shared with the state. */
void mu_body_link_id(struct mu_archive *archive, struct mu_state_link *link);

/* Visits a time zone; shared with the state. */
void mu_body_zone(struct mu_archive *archive, struct mu_zone *zone);

/* Visits at most MU_MEMBERS_COUNT_MAX node ids; a longer list fails the reader. */
void mu_body_ids(struct mu_archive *archive, uint32_t *ids, uint32_t *count);

void mu_body_node_set(struct mu_archive *archive, struct mu_node_set *set);

/* Visits one action of a plan; shared with the state. */
void mu_body_action(struct mu_archive *archive, struct mu_state_action *action);

/* Follows the actions that mu_body_action() has visited. */
void mu_body_probe_sets(struct mu_archive *archive, struct mu_state_action *actions, uint32_t count);

/* Encodes 'body' with 'visit' on 'arena'. */
#define mu_body_encode(arena, visit, body)                                     \
    __extension__({                                                                      \
        struct mu_writer body_writer;                                          \
        struct mu_archive body_archive = {.writer = &body_writer};             \
                                                                               \
        mu_writer_init(&body_writer, (arena));                                 \
        visit(&body_archive, (body));                                          \
        mu_writer_get(&body_writer);                                           \
    })

/* Decodes 'bytes' with 'visit' into 'body', with texts on 'arena'; true when
 * all of it was understood. */
#define mu_body_decode(arena_, bytes, visit, body)                             \
    __extension__({                                                                      \
        struct mu_reader body_reader;                                          \
        struct mu_archive body_archive = {.reader = &body_reader,              \
                                          .arena = (arena_)};                  \
                                                                               \
        mu_reader_init(&body_reader, (bytes));                                 \
        visit(&body_archive, (body));                                          \
        mu_reader_is_done(&body_reader);                                       \
    })

#endif /* MU_REPLICA_BODY_H */
