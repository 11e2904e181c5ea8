/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_NODE_CRASH_LOOP_H
#define MU_NODE_CRASH_LOOP_H

/* Crash loop: suspends planning after repeated failures of this node's daemon with one
 * configuration, and decides when to try again; see PLANNING SUSPENDED in muster-recovery(7).
 *
 * The daemon keeps the record across its restarts, and adds each failure to it. A suspended daemon
 * remains a member, so neither its peers nor its watchdog have a reason to reset the node.
 *
 * A daemon that fails while it loads the state omits the constraints, whose regular expressions
 * have no bound on their time: first those of earlier revisions, then also the current ones.
 *
 * Invariants: the retries alone never reach the start limit of musterd.service. Planning is
 * suspended as long as the current constraints are omitted. */

#include "node/core.h"

/* After so many failures no omission has helped, and the daemon exits in good order. If systemd
 * gave up instead, the watchdog would stay armed and reset the node, again after each boot. */
enum { MU_CRASH_LOOP_FINAL_COUNT = 9 };

struct mu_crash_record {
    uint64_t config; /* A part of the digest of the configuration. */
    uint32_t count;
    bool is_loading; /* The daemon is not a member with the whole configuration yet. */
};

struct mu_core_crash_loop {
    struct mu_crash_record record;
    struct mu_instant since;  /* The start of the daemon, or its last retry. */
    struct mu_instant resend; /* The attribute is not sent again before this time. */
    bool is_retry_requested;
};

void mu_crash_loop_boot(struct mu_core *core, const struct mu_event_boot *event);

/* Called after every event, before the coordinator plans. A member has an event each second. */
void mu_crash_loop_consider(struct mu_core *core);

/* Also called when a node or quorum is lost: the failures might have had a local cause, and another
 * partition then relies on this one to stop its resources. */
void mu_crash_loop_request_retry(struct mu_core *core);

/* Returns whether this replica is reduced, and a member in the ring has the whole model. The states
 * can then differ, and this one must be neither the source of a view nor the coordinator's. */
bool mu_crash_loop_must_yield(const struct mu_core *core);

enum mu_suspension mu_crash_loop_get_suspension(const struct mu_core *core);

/* Returns what the next daemon gets in its BOOT event, apart from a failure of this one. */
struct mu_crash_record mu_crash_loop_get_record(const struct mu_core *core);

#endif /* MU_NODE_CRASH_LOOP_H */
