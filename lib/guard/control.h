/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_GUARD_CONTROL_H
#define MU_GUARD_CONTROL_H

/* Control: the two messages between musterd and the guard of its node.
 *
 * Each message states everything, so either process can restart at any time: musterd sends
 * its order after it connects and whenever the order changes, and the guard does the same
 * with its report. One message is one packet on a SOCK_SEQPACKET socket. A later release
 * may only append fields, because the two programs are not upgraded at the same moment. */

#include <stdbool.h>
#include <stdint.h>

#include "base/arena.h"
#include "base/attr.h"
#include "guard/terms.h"

/* In the run directory. */
#define MU_GUARD_SOCKET "guard.sock"
/* In the state directory; see mu_guard_is_record_armed(). */
#define MU_GUARD_RECORD "guard"

enum {
    MU_GUARD_CONTROL_SIZE_MAX = 64 << 10,
    MU_GUARD_TEXT_SIZE = 400,
};

enum mu_guard_work {
    MU_GUARD_WORK_UNKNOWN, /* The guard keeps the previous value. */
    MU_GUARD_WORK_NONE,    /* The node is proven to run nothing. */
    MU_GUARD_WORK_SOME,    /* The node runs something, or is about to. */
};

/* A request to prove that another node has been reset, or has been empty, at some moment
 * after the request. */
struct mu_guard_revocation {
    uint64_t op_id; /* Another number restarts the request. Never 0. */
    uint32_t target_id;
    int64_t delay_ms; /* A target that still renews its lease is spared for so long. */
    int64_t least_ms; /* No proof is reported before this time has passed. */
    bool is_off;      /* The poison pill is "off", not "reset". */
};

struct mu_guard_order {
    uint64_t number; /* The report that answers this order echoes it. */

    /* False while musterd has no quorate view: the guard then keeps the fields from here to
     * 'action' unchanged, and 'may_drop' counts as false. */
    bool has_policy;
    struct mu_guard_terms terms; /* Without voters: self-fencing is off. */
    bool is_wanted;              /* This node is to be armed. If not, it still votes. */
    bool is_outage_default;      /* The header of a disk overrides terms.outage_ms. */
    bool is_start_clean;         /* SBD_STARTMODE=clean: a user clears a pill found at boot. */
    enum mu_guard_action action;
    bool may_drop; /* No other node can be fencing this one; see muster-protocol(7). */

    enum mu_guard_work work;
    uint64_t lease_id; /* Under which musterd has confirmed its view; 0: none. */
    struct mu_guard_revocation revocations[MU_MEMBERS_COUNT_MAX];
    uint32_t revocations_count;

    /* The node claims the takeover; see muster-protocol(7). An older musterd does not send this. */
    bool has_claim;
};

enum mu_guard_state {
    MU_GUARD_DISABLED, /* Self-fencing is off, or not wanted on this node. */
    MU_GUARD_UNARMED,  /* It is wanted, but the node is not armed; see 'problem'. */
    MU_GUARD_NO_LEASE, /* Armed without a lease: the node cannot start anything. */
    MU_GUARD_DEGRADED, /* Armed, but the other nodes could not prove an expiry now. */
    MU_GUARD_ARMED,
};

enum mu_guard_verdict {
    MU_GUARD_WAITING,
    MU_GUARD_PROVEN,
    MU_GUARD_FAILED,
};

struct mu_guard_proof {
    uint64_t op_id;
    enum mu_guard_verdict verdict;
    const char *reason; /* What is awaited, or why it failed; never null. */
};

struct mu_guard_report {
    uint64_t order_number; /* Of the newest order on this connection; or 0. */
    enum mu_guard_state state;
    bool is_bound;       /* The node may run work only under a lease. */
    bool is_holding;     /* The guard has accepted WORK_SOME; only then may work start. */
    uint64_t lease_id;   /* Changes whenever the lease lapses; 0: no work can start now. */
    bool has_lapsed;     /* A lease has lapsed since musterd last confirmed one. */
    int64_t outage_ms;   /* That the node survives; 0 unless it is bound. */
    int64_t wait_ms;     /* From the last grant to the proof; 0 unless it is bound. */
    const char *problem; /* Cause and remedy unless the state is ARMED or off; never null. */
    const char *missing; /* Voters and disks that do not grant, each "NAME: cause", one per
                            line; the witness is named "witness". Never null. */
    struct mu_guard_proof proofs[MU_MEMBERS_COUNT_MAX];
    uint32_t proofs_count;

    /* The pure guard leaves these empty; its process fills them in. Never null. */
    const char *watchdog;   /* The device and its driver. */
    const char *last_reset; /* Why and when the guard ended the previous boot. */
    const char *last_test;  /* The result of the newest watchdog test. */

    /* A guard of release 0.3 does not send these. */
    enum mu_guard_timing timing; /* That 'wait_ms' allows for. */
    const char *silent_links;    /* Like 'missing', for each address without an answer of a voter
                                    that answers at another one. */

    /* The lease has lapsed, and a node that is still alive claims the takeover. An older guard does
     * not send this. */
    bool has_lost_race;
};

/* Each encodes on 'arena'. */
struct mu_span mu_guard_encode_order(const struct mu_guard_order *order, struct mu_arena *arena);
struct mu_span mu_guard_encode_report(const struct mu_guard_report *report, struct mu_arena *arena);

/* Each returns false if 'bytes' are no such message. Strings are on 'arena'. */
MU_NODISCARD bool mu_guard_decode_order(struct mu_span bytes, struct mu_arena *arena,
                                        struct mu_guard_order *ret_order);
MU_NODISCARD bool mu_guard_decode_report(struct mu_span bytes, struct mu_arena *arena,
                                         struct mu_guard_report *ret_report);

/* Returns whether the guard's record, as it is on disk, binds this node. If it does, or if
 * it is unreadable, musterd starts no work while the guard does not answer. */
bool mu_guard_is_record_armed(struct mu_span record);

/* Returns whether the record shows that the node is to be armed, so that the watchdog is the
 * guard's. */
bool mu_guard_record_wants_arming(struct mu_span record, struct mu_arena *arena);

#endif /* MU_GUARD_CONTROL_H */
