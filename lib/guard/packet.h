/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_GUARD_PACKET_H
#define MU_GUARD_PACKET_H

/* Packet: the datagrams between guards.
 *
 * A holder sends RENEW, and a voter answers with REPLY. Both end with a message
 * authentication code. WRONG_KEY has none, so it may only change what is reported. A later
 * release may append fields. */

#include "guard/disk_io.h"
#include "guard/terms.h"

/* At most half of the nodes are ever fenced at once; and a reply fits into one frame. */
enum { MU_GUARD_ENTRIES_MAX = MU_MEMBERS_COUNT_MAX / 2 };

enum mu_guard_packet_type {
    MU_GUARD_RENEW,
    MU_GUARD_REPLY,
    MU_GUARD_WRONG_KEY,
};

enum mu_guard_grant {
    MU_GUARD_GRANTED,
    MU_GUARD_CHALLENGED, /* Repeat the request with 'challenge'. */
    MU_GUARD_STARTING,   /* The voter might have promised a block before its restart. */
    MU_GUARD_BLOCKED,    /* By the node 'blocker_id'. */
    MU_GUARD_FENCED,     /* 'lease_id' was proven to have expired. */
};

/* What a RENEW asks about another node. */
enum mu_guard_ask {
    MU_GUARD_ASK_ONLY,
    MU_GUARD_ASK_IF_EXPIRED, /* Block it once its last grant has expired. */
    MU_GUARD_ASK_IF_STEADY,  /* Block it also if it has renewed its lease without a gap. */
    MU_GUARD_ASK_BLOCK,
    MU_GUARD_ASK_PROVEN, /* Its lease has expired; notify it if it returns. */
};

/* The answer in a REPLY. From RENEWING on, each is closer to a proof. */
enum mu_guard_answer {
    MU_GUARD_NO_ANSWER,
    MU_GUARD_NOT_BOUND,
    MU_GUARD_OTHER_VOTERS,
    MU_GUARD_REFUSED, /* The sender is being fenced itself. */
    MU_GUARD_RENEWING,
    MU_GUARD_EXPIRING,
    MU_GUARD_EXPIRED,
};

struct mu_guard_entry {
    uint32_t target_id;
    enum mu_guard_ask ask;       /* RENEW. */
    enum mu_guard_answer answer; /* REPLY. */
    uint64_t binding_id;         /* REPLY: as recorded for the target. */
};

struct mu_guard_packet {
    enum mu_guard_packet_type type;
    uint64_t key_id;
    uint32_t holder_id;
    uint32_t voter_id;
    uint64_t session;  /* Of the holder. */
    int64_t stamp_ms;  /* When the holder sent the RENEW, on its clock. */
    uint64_t lease_id; /* 0: the holder has no lease. */
    uint64_t challenge;
    struct mu_guard_entry entries[MU_GUARD_ENTRIES_MAX];
    uint32_t entries_count;
    /* In a RENEW, the holder claims the takeover; in a REPLY, another node does. An older guard
     * does not send this. */
    bool has_claim;

    /* RENEW. */
    struct mu_guard_binding binding;
    uint64_t set_id;
    bool may_leave; /* The holder knows that this voter leaves, and does not need it. */

    /* REPLY. */
    enum mu_guard_grant grant;
    uint32_t blocker_id;
    bool is_recorded; /* The binding of the RENEW is on the voter's disk. */
    bool is_leaving;
};

/* Returns the public name of a key. */
uint64_t mu_guard_key_id(struct mu_digest key);

/* Encodes 'packet' on 'arena', and sets its key id unless it is a WRONG_KEY. */
struct mu_span mu_guard_encode_packet(struct mu_guard_packet *packet, struct mu_digest key,
                                      struct mu_arena *arena);

/* Decodes 'bytes' without authenticating them. */
MU_NODISCARD bool mu_guard_decode_packet(struct mu_span bytes, struct mu_guard_packet *ret_packet);

/* Returns whether the sender of 'bytes' had 'key'. */
bool mu_guard_is_authentic(struct mu_span bytes, struct mu_digest key);

/* Appends the authentication code of what 'writer' holds. */
void mu_guard_sign(struct mu_writer *writer, struct mu_digest key);

void mu_guard_visit_binding(struct mu_archive *archive, struct mu_guard_binding *binding);

#endif /* MU_GUARD_PACKET_H */
