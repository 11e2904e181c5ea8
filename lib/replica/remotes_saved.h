/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_REMOTES_SAVED_H
#define MU_REPLICA_REMOTES_SAVED_H

/* Remotes saved: what a cold start needs to know about remote nodes.
 *
 * It is stored beside the promise. A node that is not listed as down must be reached or fenced,
 * so a list that is older than the state errs on the safe side, except for a node that has
 * connected since: the runner holds back its starts until the list is stored again. A
 * minority with quorum stores no list, so a node that is listed as down is still tried once. */

#include "replica/apply.h"

struct mu_remotes_saved {
    bool is_present;    /* The state had remote nodes. */
    uint64_t serial;    /* Its 'kept_serial'. */
    uint32_t *down_ids; /* Nodes that ran nothing. */
    uint32_t down_count;
    uint32_t *armed_ids; /* Other nodes that surely reset themselves without a lease. */
    uint32_t armed_count;
    int64_t lease_wait_ms; /* The longest among them. */
};

struct mu_remotes_saved mu_remotes_saved_make(const struct mu_state *state, struct mu_arena *arena);

/* Returns about how many bytes the encoding takes. */
size_t mu_remotes_saved_size(const struct mu_remotes_saved *kept);

void mu_remotes_saved_visit(struct mu_archive *archive, struct mu_remotes_saved *kept);

/* Returns whether 'superseded' enables the connection 'name', but the configuration does not. */
bool mu_remotes_saved_is_disabled_since(const struct mu_state *state,
                                        const struct mu_config *superseded, const char *name);

/* Applies 'kept' to the rows of a cold start. 'superseded' is from mu_removed_load_superseded(): a
 * node that only it enables might have been used, and would not be tried, so it is not down. */
void mu_remotes_saved_restore(struct mu_apply *apply, const struct mu_remotes_saved *kept,
                              const struct mu_config *superseded);

#endif /* MU_REPLICA_REMOTES_SAVED_H */
