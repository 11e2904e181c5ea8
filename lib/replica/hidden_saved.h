/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_HIDDEN_SAVED_H
#define MU_REPLICA_HIDDEN_SAVED_H

/* Hidden saved: what a cold start needs to find the services that the configuration hides.
 *
 * These are the instances of hidden.h, and the containers in which guests still run after they
 * were given other ones. They are stored beside the promise. A restored instance counts as active
 * only until its probe, so a list that is older than the state does no harm. A former container is
 * current, because a guest that has connected again gets no work until the list is stored.
 *
 * A voter can run any number of hidden instances for good. If the list cannot hold them, a Bloom
 * filter of their names takes their place. It omits none. A false match causes a probe despite
 * resource-discovery. That is a node where the resource may run, unless the list cannot even hold
 * the instances that are about to be stopped. */

#include "replica/apply.h"

struct mu_hidden_saved_instance {
    uint32_t node_id;
    const char *boot_id; /* The boot of that node in which the instance was active. */
    const char *resource;
    struct mu_agent_spec agent;
    bool may_be_promoted;
};

struct mu_hidden_saved_filter {
    uint32_t node_id;
    const char *boot_id;
    struct mu_span bits;
};

struct mu_hidden_saved {
    struct mu_hidden_saved_instance *instances;
    uint32_t instances_count;
    struct mu_pair *containers; /* The name of a guest, and its former container. */
    uint32_t containers_count;
    struct mu_hidden_saved_filter *filters;
    uint32_t filters_count;
    bool has_unwanted_in_filters; /* They also have instances that are banned from their node. */
};

struct mu_hidden_saved_cache {
    uint64_t stamp; /* Of the state that was searched last. */
    bool is_needed; /* That state had something to save. */
};

/* Returns whether 'state' had anything to save at its last view, configuration or plan. A search of
 * the whole history would be too slow for every step. */
bool mu_hidden_saved_is_needed(const struct mu_state *state, struct mu_hidden_saved_cache *cache);

/* Returns on 'arena' as much as fits into about 'size_max' bytes. It borrows from 'state'. */
struct mu_hidden_saved mu_hidden_saved_make(const struct mu_state *state, struct mu_arena *arena,
                                            size_t size_max);

bool mu_hidden_saved_is_empty(const struct mu_hidden_saved *saved);

void mu_hidden_saved_visit(struct mu_archive *archive, struct mu_hidden_saved *saved);

/* Both apply 'saved' to the state after the first view of a cold start. */
void mu_hidden_saved_restore_instances(struct mu_state *state, const struct mu_hidden_saved *saved,
                                       struct mu_arena *scratch);
void mu_hidden_saved_restore_containers(struct mu_state *state,
                                        const struct mu_hidden_saved *saved);

#endif /* MU_REPLICA_HIDDEN_SAVED_H */
