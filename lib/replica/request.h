/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_REQUEST_H
#define MU_REPLICA_REQUEST_H

/* Request: a change that a client asks of the replicated state.
 *
 * A node passes it on as a message (body.h), and a preview applies it to a copy of the
 * state. Its strings are borrowed. */

#include <stdbool.h>
#include <stdint.h>

#include "base/span.h"
#include "cib/writers.h"

enum mu_request_type {
    MU_REQUEST_CONFIG,     /* Replace the configuration by 'xml'. */
    MU_REQUEST_CLEANUP,    /* Clear failures (or all history). */
    MU_REQUEST_ATTRIBUTE,  /* Set or delete a transient attribute. */
    MU_REQUEST_FENCE,      /* Fence a node. */
    MU_REQUEST_CONFIRM,    /* A user confirms that a node is down. */
    MU_REQUEST_TICKET,     /* Grant, revoke, standby, activate. */
    MU_REQUEST_FAIL,       /* Treat a resource as failed. */
    MU_REQUEST_NODE_QUERY, /* Ask the nodes; see api/node_query.def. */
    MU_REQUEST_NODE_REPLY, /* A node's reply to the query 'name' of the
                              node 'node': 'value'. */
    /* A user confirms that all missing nodes are off: continue without them. */
    MU_REQUEST_FORCE_START,
    MU_REQUEST_WITHDRAW,      /* A daemon withdraws its proposal, which has timed
                                 out; never from a client. */
    MU_REQUEST_FENCE_RELEASE, /* End the fencing pause for the remote nodes that are
                                 unreachable now. */
    MU_REQUEST_UNFENCE,       /* Run the action "on" for a node. */
};

/* Name of a CLEANUP that is about past fencings instead of resources. */
#define MU_CLEANUP_FENCING "fencing"

struct mu_request {
    uint64_t client;  /* Named by the driver; echoed in the reply. */
    uint64_t request; /* Unique for this daemon's incarnation. */
    enum mu_request_type type;
    const char *user;             /* The requesting user, for the log. */
    const char *program;          /* The client's self-reported name, or null. */
    const char *message;          /* Why, or null. */
    uint32_t objects_count;       /* CONFIG: how many objects it changes. */
    enum mu_change_source source; /* CONFIG: what kind of client makes it. */
    struct mu_span xml;           /* CONFIG: a <configuration> element. */
    const char *base_revision;    /* CONFIG: refuse unless this is current; or
                                  null. */
    const char *resource;         /* CLEANUP (null: all), FAIL. NODE_REPLY: the remote node that
                                     replies; null: the sender does. */
    const char *node;             /* Name; null: all where that makes sense. */
    const char *name;             /* ATTRIBUTE: attribute; TICKET: ticket; FENCE:
                                     action (null: as configured); CLEANUP: see
                                     above. */
    const char *value;            /* ATTRIBUTE: null deletes; TICKET: verb; FENCE,
                                     UNFENCE: the client for the history, or null. */
    bool is_all;                  /* CLEANUP: also clear successes (refresh). FENCE: no delays. */
    int64_t delay_ms;             /* ATTRIBUTE: the dampening; FENCE, UNFENCE: the delay. */
    int64_t timeout_ms;           /* FENCE, UNFENCE: replaces fencing-timeout; or 0. */
    uint32_t remote_id;           /* The remote node that the client is on; or 0. */
};

#endif /* MU_REPLICA_REQUEST_H */
