/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_NODE_ARMING_H
#define MU_NODE_ARMING_H

/* Arming: gives this node's guard its order, and holds work back until the guard covers it.
 *
 * See muster-protocol(7), LEASES.
 *
 * Invariant: while the guard is bound, or could bind in the belief that the node is empty, work
 * is launched only after the guard has accepted it. While self-fencing is off and no guard is
 * connected or bound, this module has no effect. */

#include <stdbool.h>
#include <stdint.h>

#include "base/arena.h"
#include "node/core.h"

/* What the configuration and the site ask of this node, as of the newest state. */
struct mu_core_arming_policy {
    bool is_on;
    bool is_covered; /* A fencing of this node includes the lease step. */
    bool has_disk_device;
    int64_t least_ms;
    char fault[MU_GUARD_TEXT_SIZE]; /* Why there are no terms although it is on; or empty. */
    struct mu_digest config_digest; /* Read again when one of these two changes, or when due. */
    uint64_t view;
    struct mu_instant due;
};

struct mu_core_arming {
    struct mu_arena site_arena;
    const struct mu_site *site; /* Null until the first SITE event. */
    struct mu_core_arming_policy policy;

    bool is_connected;
    bool is_record_bound;
    char link_fault[MU_GUARD_TEXT_SIZE];
    struct mu_arena report_arena;
    const struct mu_guard_report *report; /* The newest of this connection; or null. */
    bool was_holding;                     /* As of the newest report on any connection. */

    enum mu_guard_work work;
    bool is_work_current;
    uint64_t work_version;      /* Of the state from which 'work' was derived. */
    struct mu_instant work_due; /* It is not derived again before. */
    bool has_lacked_lease;      /* At some time since the current forced start. */
    bool was_complete;          /* The state has had all that was ever acknowledged. */
    bool is_replicated;         /* Another node is known to have every change of a client. */

    uint64_t awaited_lease_id; /* For which a message is on its way round the ring. */
    uint64_t lease_id;         /* Confirmed. */

    struct mu_guard_order *order; /* The newest; null until one is needed. */
    bool is_order_changed;
    uint64_t none_number;    /* Of the newest order with WORK_NONE. */
    uint64_t wanted_number;  /* Of the newest order that could make the guard bind. */
    struct mu_instant asked; /* Since when an order is unanswered; NEVER: none is. */
};

void mu_arming_init(struct mu_core *core);
void mu_arming_done(struct mu_core *core);

void mu_arming_set_site(struct mu_core *core, const struct mu_site *site);
void mu_arming_on_guard_connection(struct mu_core *core, const struct mu_event_guard_link *link);
void mu_arming_on_guard_report(struct mu_core *core, const struct mu_guard_report *report);

/* Reads the policy and confirms the lease. Called after every event, before any launch. */
void mu_arming_refresh_lease(struct mu_core *core);
/* Sends the order if it has changed. Called after every event, after all launches. */
void mu_arming_update_guard(struct mu_core *core);
struct mu_instant mu_arming_deadline(const struct mu_core *core);
/* Sends the last order of a node that has left the cluster in order. */
void mu_arming_send_final_order(struct mu_core *core);

/* Returns whether work needs the guard's consent. */
bool mu_arming_needs_guard_consent(const struct mu_core *core);

/* Returns whether the guard uses the watchdog, or can be ordered to at any moment. */
bool mu_arming_needs_watchdog(const struct mu_core *core);
/* Returns whether work may be launched now. */
bool mu_arming_may_launch(const struct mu_core *core);
/* The same, and announces the work to the guard. A caller that is refused asks again later. */
bool mu_arming_admit_work(struct mu_core *core);
/* Returns whether the guard has reported that this node is bound. */
bool mu_arming_is_armed(const struct mu_core *core);
/* Returns whether another node might have fenced this one by its lease. */
bool mu_arming_may_have_been_fenced(const struct mu_core *core);
/* Returns whether this is one of two nodes, and the other one claims the takeover. */
bool mu_arming_has_lost_race(const struct mu_core *core);
/* Returns why a covered node is not to be armed at present, or null. */
const char *mu_arming_find_exemption(const struct mu_core *core);

#endif /* MU_NODE_ARMING_H */
