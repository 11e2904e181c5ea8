/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_NODE_SITE_H
#define MU_NODE_SITE_H

/* Site: what the terms of a lease need from Corosync and from this machine.
 *
 * Nodes with the same nodelist and configuration make terms with the same voters. */

#include <stdbool.h>
#include <stdint.h>

#include "base/digest.h"
#include "guard/control.h"
#include "model/lease.h"

struct mu_site_node {
    uint32_t id;
    uint32_t votes;
    const char *name;
    struct mu_guard_address addresses[MU_GUARD_LINKS_MAX]; /* With the guard's port. */
    uint32_t addresses_count;
};

struct mu_site {
    const struct mu_site_node *nodes; /* Corosync's nodelist, sorted by id. */
    uint32_t nodes_count;
    uint32_t tie_breaker_id;   /* Chosen by auto_tie_breaker; or 0. */
    uint32_t token_ms;         /* Corosync's running token timeout. */
    int64_t detection_ms;      /* token + consensus. */
    bool is_last_man_standing; /* Corosync lowers the quorum as nodes leave. */
    uint64_t cluster;          /* As in struct mu_guard_terms. */
    struct mu_digest key;      /* From mu_guard_derive_key(). */
    const char *fault;         /* Null, or why no terms can be made: cause and remedy. */

    /* From sbd's configuration file; zero without one. */
    const char *disks[MU_GUARD_DISKS_MAX]; /* SBD_DEVICE. */
    uint32_t disks_count;
    int64_t sbd_timeout_ms; /* SBD_WATCHDOG_TIMEOUT. */
    bool is_start_clean;
    enum mu_guard_action action;
    const char *sbd_fault; /* Null, or an invalid setting in that file, with the remedy. */

    bool is_sbd_running; /* The daemon sbd has the watchdog and the disks. */
};

/* Returns a deep copy on 'arena'. */
const struct mu_site *mu_site_copy(struct mu_arena *arena, const struct mu_site *site);

/* Makes the terms of node 'self_id'. Returns null, or why there can be none: cause and remedy,
 * borrowed from 'site' or on 'arena'. The terms then have no voters. */
const char *mu_site_make_lease_terms(struct mu_arena *arena, const struct mu_site *site,
                                     const struct mu_lease_policy *policy, uint32_t self_id,
                                     struct mu_guard_terms *ret_terms);

/* Returns how long a fencing by lease takes at least. */
int64_t mu_site_min_fencing_ms(const struct mu_site *site, const struct mu_lease_policy *policy);

#endif /* MU_NODE_SITE_H */
