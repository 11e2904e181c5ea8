/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_AGENTS_DRBD_POLICY_H
#define MU_AGENTS_DRBD_POLICY_H

/* Policy: the decisions of ocf:muster:drbd. Pure; cts/drbd simulates it, and removes each rule.
 *
 * The record, in the cluster's configuration, names the holders: the nodes whose copies can have
 * all acknowledged writes. A store fails if the configuration has changed since it was read, and
 * the caller reads the record before DRBD's state.
 *
 * Invariant: unless a user forces it, only a copy with all acknowledged writes is promoted.
 *
 * 1. Only a holder is promoted.
 * 2. Unless two holders are in sync, a node stores itself as the only holder before its promotion.
 * 3. A primary that has lost its peer stores the record before writes resume, even if it is the
 *    only holder already. A delayed store of rule 5 then fails.
 * 4. The handler succeeds only for a holder, and during a promotion only after rule 2.
 * 5. The peer is added only by the holder, and only while both are in sync. The other node can
 *    notice a disconnection later.
 * 6. A disk fails without a handler or a pause, so the record can be late. A copy is therefore
 *    trusted only from a comparison with the peer's disk until it stops being UpToDate.
 * 7. UpToDate is no such evidence: DRBD gives that state to any consistent disk that connects to a
 *    diskless peer (sanitize_state() in drbd_state.c).
 * 8. An untrusted copy is not promoted even as the only holder: the record can be late, or old
 *    after a forced start. DRBD's metadata counts as a comparison if it has the peer as outdated.
 * 9. A copy is discarded only on request, and never that of a primary or of the only holder.
 * 10. The flag of rule 8 is erased before the attachment if it was written during a connection.
 *    The disk can have failed just as a resynchronization ended, with later writes on the peer. */

#include "agents/drbd/state.h"

enum mu_drbd_holders { MU_DRBD_BOTH, MU_DRBD_SELF, MU_DRBD_OTHER };

/* What the agent keeps from the attachment of the disk until the stop. */
struct mu_drbd_evidence {
    bool is_trusted;
    bool is_forced; /* A user has chosen this copy, and it has not been promoted since. */
};

struct mu_drbd_facts {
    struct mu_drbd_state state;
    struct mu_drbd_evidence evidence;
    enum mu_drbd_holders holders;
    bool is_peer_member;
    bool is_peer_attached; /* The instance of the peer is started, and reports no failed disk. */
    bool is_peer_failed;   /* It is started, and reports a failed disk. */
    bool is_split;         /* DRBD has reported a split brain since the last connection. */
    bool is_overdue;       /* This secondary has waited too long for the data of a member. */
    bool is_handler_lost;  /* Writes have been suspended for a while, and no handler runs. */
    bool is_disk_hung;     /* The disk has been busy for minutes, and has completed nothing. */
    bool has_disk_grown;
    bool manages_link; /* False outside a recurring monitor, and so in maintenance. */
    bool is_promotion_requested;
    bool is_discard_requested;
};

enum mu_drbd_step {
    MU_DRBD_NO_STEP,
    MU_DRBD_RECORD_SELF,
    MU_DRBD_RECORD_PEER,
    MU_DRBD_RECORD_BOTH,
    MU_DRBD_RECORD_AND_RESUME, /* As the only holder. */
    MU_DRBD_RECORD_AND_FORCE,  /* Likewise; then set 'is_forced'. */
    MU_DRBD_CONNECT,
    MU_DRBD_DISCONNECT,
    MU_DRBD_DISCARD,
};

enum mu_drbd_verdict {
    MU_DRBD_REFUSE,
    MU_DRBD_PERMIT,
    MU_DRBD_PERMIT_IF_STORED, /* After this node has stored itself as the only holder. */
};

/* Returns the evidence after an observation. It must precede the decisions below. */
struct mu_drbd_evidence mu_drbd_policy_update_evidence(const struct mu_drbd_facts *facts);

/* Must the flag 'is_peer_outdated' be erased before the disk is attached? */
bool mu_drbd_policy_is_flag_stale(const struct mu_drbd_flags *flags);

enum mu_drbd_step mu_drbd_policy_choose_step(const struct mu_drbd_facts *facts);
enum mu_drbd_verdict mu_drbd_policy_check_promotion(const struct mu_drbd_facts *facts);

/* Does a permitted promotion need --force? 'has_failed': DRBD has refused it after the store. */
bool mu_drbd_policy_needs_force(const struct mu_drbd_facts *facts, bool has_failed);

/* May the fence-peer handler report the peer as outdated? Reads only 'state' and 'holders'. */
enum mu_drbd_verdict mu_drbd_policy_check_fence(const struct mu_drbd_facts *facts);

#endif /* MU_AGENTS_DRBD_POLICY_H */
