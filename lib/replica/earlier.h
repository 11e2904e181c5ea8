/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_EARLIER_H
#define MU_REPLICA_EARLIER_H

/* Earlier: which configurations were in force before?
 *
 * Read from the log of revisions, as far back as their contents are kept. It
 * does not know what anybody wants to find in them.
 *
 * Invariant: what is read is bounded by the caller's budget. */

#include "model/snapshot.h"
#include "replica/state.h"

/* So many bytes of configurations are worth to be read for one answer. */
enum { MU_EARLIER_SIZE_MAX = 4 << 20 };

/* Reads 'xml' on 'arena'. Null if it is damaged. */
const struct mu_config *mu_earlier_parse(struct mu_arena *arena, const struct mu_state *state,
                                         struct mu_span xml);

/* Reads the configuration of 'revision' on 'arena', and takes its size off
 * '*budget'. Null when it is not kept, damaged, or larger than that. */
const struct mu_config *mu_earlier_read(struct mu_arena *arena,
                                        const struct mu_state *state,
                                        const struct mu_revision *revision,
                                        size_t *budget);

/* Lists on 'arena' the configurations before that of 'state', newest first, as
 * many as '*ret_count'. */
const struct mu_snapshot_earlier *
mu_earlier_list(struct mu_arena *arena, const struct mu_state *state,
                uint32_t *ret_count);

struct mu_earlier_lookup {
    const char *id;                 /* The resource to find. */
    const struct mu_config *config; /* The last earlier configuration that had it, or null. */
    bool was_applied;               /* That configuration was in force, not kept from a conflict. */
};

/* Completes 'lookups' on 'arena', as far as the log and MU_EARLIER_SIZE_MAX allow. */
void mu_earlier_find_last(struct mu_arena *arena, const struct mu_state *state,
                          struct mu_earlier_lookup *lookups, size_t count);

/* How many earlier revisions an operation that no daemon remembers is assumed to outlast. */
enum { MU_EARLIER_RECENT_COUNT = 8 };

/* The current configuration, and the recent ones in which a meta attribute was different. They are
 * read at the first lookup, and only those that differ are parsed. */
struct mu_earlier_meta {
    struct mu_arena *arena; /* The caller sets the first two fields. */
    const char *name;
    const struct mu_config *configs[1 + MU_EARLIER_RECENT_COUNT];
    uint32_t count;
};

/* Returns whether the attribute is true for the history 'resource' in one of them. */
bool mu_earlier_was_meta_true(const struct mu_state *state, struct mu_earlier_meta *meta,
                              const char *resource);

#endif /* MU_REPLICA_EARLIER_H */
