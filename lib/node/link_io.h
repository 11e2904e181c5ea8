/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_NODE_LINK_IO_H
#define MU_NODE_LINK_IO_H

/* Link I/O: the events and effects by which a core uses links to remote nodes.
 *
 * The transport carries whole frames (remote/link.h) in order, and does not decode them. The
 * core has a deadline for every link, and ignores events with ids that it does not know. */

#include <stdint.h>

#include "base/span.h"

enum mu_link_change {
    MU_LINK_ACCEPTED, /* The peer's kernel has answered, so the machine has power. */
    MU_LINK_OPENED,   /* The peer has proven that it has the key. */
    MU_LINK_FRAME,
    MU_LINK_CLOSED, /* Or it could not be opened. The id is not used again. */
};

/* A link is quiet if no input waits to be read, and it has neither been opened nor received any for
 * so long. Only the transport can distinguish that from a daemon that is behind with its work. */
enum { MU_LINK_QUIET_MS = 1500 };

enum mu_link_fault {
    MU_LINK_FAULT_UNREACHABLE, /* No answer, or no route. */
    MU_LINK_FAULT_UNRESOLVED,  /* The name has no address, which proves nothing about the node. */
    MU_LINK_FAULT_REFUSED,     /* The machine answers, but nothing listens on the port. */
    MU_LINK_FAULT_HANDSHAKE,   /* No key, a wrong key, or another program listens. */
    MU_LINK_FAULT_HANGUP,      /* The peer has closed or reset the connection. */
    MU_LINK_FAULT_OVERFLOW,    /* The peer does not read, or its frame is too long. */
    MU_LINK_FAULT_QUIET,       /* Answers MU_EFFECT_LINK_EXPIRE, without a text. */
};

struct mu_event_link {
    uint64_t id; /* The id of MU_EFFECT_LINK_OPEN. */
    enum mu_link_change change;
    const char *cluster;      /* OPENED: an identity that all members, and only these, share. */
    struct mu_span bytes;     /* FRAME */
    enum mu_link_fault fault; /* CLOSED */
    const char *text;         /* CLOSED: the cause, with the remedy if one is known. */
};

struct mu_effect_link {
    uint64_t id; /* Not 0. */

    /* OPEN. The node's name and the salt select the key. */
    const char *node;
    const char *salt;    /* Empty if there is none. */
    const char *address; /* A host name, or an IPv4 or IPv6 address. */
    uint16_t port;

    /* SEND */
    struct mu_span bytes;
    const char *key_node; /* Append the key file of this replica's node to the frame; or null. */
};

/* An ASK frame. The adapter sends its ANSWER frames on the link itself. */
struct mu_effect_link_ask {
    uint64_t id;
    const char *node; /* The remote node, as authenticated. */
    uint64_t number;
    struct mu_span bytes; /* Untrusted. */
};

#endif /* MU_NODE_LINK_IO_H */
