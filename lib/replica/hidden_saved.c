/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "replica/hidden_saved.h"

#include <string.h>

#include "base/array.h"
#include "base/bloom.h"
#include "base/text.h"
#include "model/discovery.h"
#include "model/params.h"
#include "model/prerequisite.h"
#include "replica/evidence.h"
#include "replica/feature.h"
#include "replica/hidden.h"
#include "replica/remotes.h"
#include "replica/removed.h"
#include "wire/list.h"

/* The stored size of an entry without its strings. */
enum { ENTRY_SIZE = 6 * sizeof(uint64_t) };

enum { RANKS_COUNT = 4 };

typedef MU_VEC(struct mu_hidden_saved_instance) instance_list;

struct filter_limits {
    size_t size_max;
    bool has_unwanted;
};

/* What is looked up once, to save a search of all constraints for each active instance. */
struct candidates {
    bool has_limits;
    const bool *is_prerequisite; /* Or null. */
};

static struct candidates
candidates_find(const struct mu_state *state, struct mu_arena *arena)
{
    return (struct candidates){
        .has_limits = state->config && mu_discovery_has_limits(state->config),
        .is_prerequisite = state->config && state->remotes_count > 0
                               ? mu_prerequisite_mark_all(arena, state->config)
                               : NULL};
}

static bool
is_prerequisite(const struct mu_state *state, struct candidates candidates, const char *resource)
{
    const uint32_t primitive = candidates.is_prerequisite
                                   ? mu_state_find_primitive(state->config, resource)
                                   : MU_CONFIG_NONE;

    return primitive != MU_CONFIG_NONE && candidates.is_prerequisite[primitive];
}

static bool
is_saved(const struct mu_state *state, const struct mu_state_history *row,
         struct candidates candidates)
{
    if (row->slot != MU_SLOT_LAST || mu_evidence_get_activity(state, row) != MU_HOLD_YES) {
        return false;
    }
    /* A ban without discovery is the remedy for a failing probe, so that probe is not repeated. */
    return (mu_hidden_has_former_name(state, row->op.resource) ||
            is_prerequisite(state, candidates, row->op.resource) ||
            (candidates.has_limits &&
             (strcmp(row->op.name, "monitor") != 0 || !mu_evidence_is_failure(row)))) &&
           mu_hidden_is_instance(state, row);
}

/* Returns whether the cluster stops the hidden instance as soon as it may. */
static bool
is_unwanted(const struct mu_state *state, uint32_t node_id, const char *resource,
            struct mu_arena *scratch)
{
    const uint32_t primitive = mu_state_find_primitive(state->config, resource);

    return mu_hidden_has_former_name(state, resource) ||
           mu_discovery_is_banned(state->config, primitive,
                                  mu_state_find_node(state, node_id)->name) ||
           mu_discovery_forbids_start(
               &(struct mu_params_context){.config = state->config,
                                           .resource = primitive,
                                           .node = mu_state_node_status(state, node_id, scratch),
                                           .now_ms = state->wall_ms});
}

static size_t
instance_size(const struct mu_hidden_saved_instance *instance)
{
    return ENTRY_SIZE + strlen(instance->boot_id) + strlen(instance->resource) +
           strlen(instance->agent.class_name) + strlen(instance->agent.provider) +
           strlen(instance->agent.type);
}

/* Returns the rank of an instance in a list that cannot hold all. A forgotten instance starts a
 * second time if it must be the only one, and otherwise only keeps running. */
static unsigned
rank_of(const struct mu_state *state, const struct mu_hidden_saved_instance *instance,
        struct mu_arena *scratch)
{
    const bool is_harmless =
        !instance->may_be_promoted && mu_hidden_is_one_of_many(state, instance->resource);

    return (is_harmless ? 2U : 0U) +
           (is_unwanted(state, instance->node_id, instance->resource, scratch) ? 0U : 1U);
}

static const char *
former_container_of(const struct mu_state_node *node)
{
    return node->remote.kind == MU_REMOTE_KIND_GUEST
               ? mu_state_get_attribute(node, MU_STATUS_FORMER_CONTAINER)
               : NULL;
}

static instance_list
instances_list(const struct mu_state *state, struct mu_arena *arena)
{
    const struct candidates candidates = candidates_find(state, arena);
    struct mu_state_history_cursor cursor = {0};
    const struct mu_state_history *row;
    instance_list all = {0};

    while ((row = mu_state_next_history(state, &cursor))) {
        if (is_saved(state, row, candidates)) {
            *mu_vec_add(arena, &all) = (struct mu_hidden_saved_instance){
                .node_id = row->node_id,
                .boot_id = mu_state_find_node(state, row->node_id)->boot_id,
                .resource = row->op.resource,
                .agent = row->agent,
                .may_be_promoted = mu_evidence_may_be_promoted(state, row)};
        }
    }
    return all;
}

/* Returns whether a filter can stand for 'instance': its name and the configuration suffice to
 * restore it. A false match of an unwanted one would repeat the probe that a user has forbidden. */
static bool
fits_filter(const struct mu_state *state, const struct mu_hidden_saved_instance *instance,
            bool may_be_unwanted, struct mu_arena *scratch)
{
    return mu_state_is_voter(mu_state_find_node(state, instance->node_id)) &&
           !mu_evidence_is_other_agent(state->config, instance->resource, &instance->agent) &&
           !mu_hidden_has_former_name(state, instance->resource) &&
           (may_be_unwanted || !is_unwanted(state, instance->node_id, instance->resource, scratch));
}

/* Moves the instances of 'node' that fit a filter out of 'all'. The result is empty if none does.
 */
static struct mu_span
filter_make(const struct mu_state *state, const struct mu_state_node *node, instance_list *all,
            struct filter_limits limits, struct mu_arena *arena)
{
    MU_VEC(const char *) names = {0};
    unsigned char *bits;
    size_t count = 0;
    size_t size;

    for (size_t i = 0; i < all->count; i++) {
        if (all->items[i].node_id == node->id &&
            fits_filter(state, &all->items[i], limits.has_unwanted, arena)) {
            *mu_vec_add(arena, &names) = all->items[i].resource;
        } else {
            all->items[count++] = all->items[i];
        }
    }
    all->count = count;
    size = names.count * MU_BLOOM_NAME_SIZE;
    size = size < limits.size_max ? size : limits.size_max;
    bits = mu_arena_new(arena, unsigned char, size + 1);
    for (size_t i = 0; i < names.count; i++) {
        mu_bloom_add(bits, size, names.items[i]);
    }
    return (struct mu_span){bits, size};
}

/* Adds filters to 'saved' if 'all' needs more than 'size_max' bytes, and returns their size. Their
 * bits take at most half of the space. */
static size_t
filters_add(const struct mu_state *state, instance_list *all, struct mu_hidden_saved *saved,
            size_t size_max, struct mu_arena *arena)
{
    const uint32_t voters_count = mu_state_count_voters(state);
    size_t size = 0;
    size_t listed_size = 0;
    struct filter_limits limits;

    for (size_t i = 0; i < all->count; i++) {
        size += instance_size(&all->items[i]);
    }
    if (size <= size_max) {
        return 0;
    }
    for (size_t i = 0; i < all->count; i++) {
        listed_size +=
            fits_filter(state, &all->items[i], false, arena) ? 0 : instance_size(&all->items[i]);
    }
    limits.size_max = size_max / 2 / voters_count + 1;
    limits.has_unwanted = saved->has_unwanted_in_filters = listed_size > size_max / 2;
    size = 0;
    saved->filters = mu_arena_new(arena, struct mu_hidden_saved_filter, voters_count + 1);
    for (uint32_t i = 0; i < state->nodes_count && size < size_max; i++) {
        const struct mu_state_node *node = &state->nodes[i];
        const struct mu_span bits = mu_state_is_voter(node)
                                        ? filter_make(state, node, all, limits, arena)
                                        : (struct mu_span){0};

        if (bits.size > 0) {
            saved->filters[saved->filters_count++] =
                (struct mu_hidden_saved_filter){node->id, node->boot_id, bits};
            size += ENTRY_SIZE + strlen(node->boot_id) + bits.size;
        }
    }
    return size;
}

struct mu_hidden_saved
mu_hidden_saved_make(const struct mu_state *state, struct mu_arena *arena, size_t size_max)
{
    instance_list ranked[RANKS_COUNT] = {0}, instances = {0}, all;
    MU_VEC(struct mu_pair) containers = {0};
    struct mu_hidden_saved saved = {0};
    size_t size = 0;

    if (mu_state_level(state) < MU_FEATURE_HIDDEN) {
        return (struct mu_hidden_saved){0};
    }
    for (uint32_t i = 0; i < state->nodes_count && size < size_max; i++) {
        const struct mu_state_node *node = &state->nodes[i];
        const char *former = former_container_of(node);

        if (former) {
            size += ENTRY_SIZE + strlen(node->name) + strlen(former);
            *mu_vec_add(arena, &containers) = (struct mu_pair){node->name, former};
        }
    }
    all = instances_list(state, arena);
    size += filters_add(state, &all, &saved, size < size_max ? size_max - size : 0, arena);
    for (size_t i = 0; i < all.count; i++) {
        const unsigned rank = rank_of(state, &all.items[i], arena);

        *mu_vec_add(arena, &ranked[rank]) = all.items[i];
    }
    for (unsigned rank = 0; rank < RANKS_COUNT; rank++) {
        for (size_t i = 0; i < ranked[rank].count && size < size_max; i++) {
            size += instance_size(&ranked[rank].items[i]);
            *mu_vec_add(arena, &instances) = ranked[rank].items[i];
        }
    }
    saved.instances = instances.items;
    saved.instances_count = (uint32_t)instances.count;
    saved.containers = containers.items;
    saved.containers_count = (uint32_t)containers.count;
    return saved;
}

static bool
has_any(const struct mu_state *state)
{
    struct mu_state_history_cursor cursor = {0};
    const struct mu_state_history *row;
    struct candidates candidates;
    struct mu_arena arena;

    mu_arena_init(&arena, SIZE_MAX);
    candidates = candidates_find(state, &arena);
    do {
        row = mu_state_next_history(state, &cursor);
    } while (row && !is_saved(state, row, candidates));
    mu_arena_done(&arena);
    return row || MU_ANY(node, state->nodes, state->nodes_count, former_container_of(node));
}

bool
mu_hidden_saved_is_empty(const struct mu_hidden_saved *saved)
{
    return saved->instances_count == 0 && saved->containers_count == 0 && saved->filters_count == 0;
}

bool
mu_hidden_saved_is_needed(const struct mu_state *state, struct mu_hidden_saved_cache *cache)
{
    const uint64_t stamp = state->view + state->config_index + state->plan_number;

    if (stamp != cache->stamp) {
        cache->stamp = stamp;
        cache->is_needed = mu_state_level(state) >= MU_FEATURE_HIDDEN && has_any(state);
    }
    return cache->is_needed;
}

static void
instance_visit(struct mu_archive *archive, struct mu_hidden_saved_instance *instance)
{
    mu_archive_u32(archive, &instance->node_id);
    mu_archive_text(archive, &instance->boot_id);
    mu_archive_text(archive, &instance->resource);
    mu_archive_text(archive, &instance->agent.class_name);
    mu_archive_text(archive, &instance->agent.provider);
    mu_archive_text(archive, &instance->agent.type);
    mu_archive_bool(archive, &instance->may_be_promoted);
}

static void
filter_visit(struct mu_archive *archive, struct mu_hidden_saved_filter *filter)
{
    mu_archive_u32(archive, &filter->node_id);
    mu_archive_text(archive, &filter->boot_id);
    mu_archive_span(archive, &filter->bits);
}

void
mu_hidden_saved_visit(struct mu_archive *archive, struct mu_hidden_saved *saved)
{
    MU_ARCHIVE_LIST(archive, saved->instances, saved->instances_count, instance_visit);
    mu_archive_pairs(archive, &saved->containers, &saved->containers_count);
    if (!mu_archive_more(archive, saved->filters_count > 0)) {
        return;
    }
    MU_ARCHIVE_LIST(archive, saved->filters, saved->filters_count, filter_visit);
    if (mu_archive_more(archive, saved->has_unwanted_in_filters)) {
        mu_archive_bool(archive, &saved->has_unwanted_in_filters);
    }
}

/* Users forbid a probe because it fails on a freshly booted node. If that boot cannot be ruled out,
 * only an instance that the cluster was about to stop is worth the risk. */
static bool
needs_probe(const struct mu_state *state, const struct mu_state_node *node,
            const struct mu_hidden_saved_instance *instance, struct mu_arena *scratch)
{
    const struct mu_config_options *options = &state->config->options;

    if (*node->boot_id && *instance->boot_id) {
        return strcmp(node->boot_id, instance->boot_id) == 0;
    }
    /* Nothing would ever prove that an absent voter is down. */
    if (mu_state_is_voter(node) && !(options->fencing_enabled && options->startup_fencing)) {
        return false;
    }
    return is_unwanted(state, node->id, instance->resource, scratch);
}

static void
instance_restore(struct mu_state *state, const struct mu_hidden_saved_instance *instance,
                 struct mu_arena *scratch)
{
    const struct mu_state_node *node = mu_state_find_node(state, instance->node_id);
    const uint32_t primitive = mu_state_find_primitive(state->config, instance->resource);
    const struct mu_state_history *row;

    if (!node || node->state == MU_NODE_STATE_DOWN || mu_remotes_was_down(node) ||
        primitive == MU_CONFIG_NONE || !needs_probe(state, node, instance, scratch) ||
        mu_evidence_find_last_op(state, node->id, instance->resource)) {
        return;
    }
    row = mu_hidden_record_unverified(state, node->id, instance->resource, instance->agent,
                                      instance->may_be_promoted);
    if (!mu_hidden_is_instance(state, row)) {
        /* The plan has the probe. */
        (void)mu_state_forget(
            state, &(struct mu_state_filter){.node_id = node->id, .resource = instance->resource});
    }
}

/* Restores the configured instance 'resource' if 'filter' has it. Its probe finds its role. */
static void
filtered_restore(struct mu_state *state, const struct mu_hidden_saved_filter *filter,
                 bool has_unwanted, const char *resource, struct mu_arena *scratch)
{
    const uint32_t primitive = mu_state_find_primitive(state->config, resource);

    if (primitive != MU_CONFIG_NONE && mu_bloom_has(filter->bits, resource) &&
        (has_unwanted || !is_unwanted(state, filter->node_id, resource, scratch))) {
        const struct mu_config_resource *one = &state->config->resources[primitive];

        instance_restore(state,
                         &(struct mu_hidden_saved_instance){
                             .node_id = filter->node_id,
                             .boot_id = filter->boot_id,
                             .resource = resource,
                             .agent = {.class_name = one->class_name,
                                       .provider = one->provider ? one->provider : "",
                                       .type = one->type},
                             .may_be_promoted =
                                 mu_params_is_promotable(state->config, primitive, state->wall_ms)},
                         scratch);
    }
}

static void
filter_restore(struct mu_state *state, const struct mu_hidden_saved_filter *filter,
               bool has_unwanted, struct mu_arena *scratch)
{
    const struct mu_config *config = state->config;

    if (filter->bits.size == 0 || !mu_state_find_node(state, filter->node_id)) {
        return;
    }
    for (uint32_t i = 0; i < config->resources_count; i++) {
        const char *id = config->resources[i].id;
        const int32_t count = config->resources[i].kind == MU_RESOURCE_PRIMITIVE
                                  ? mu_removed_count_instances(state, config, i)
                                  : 0;

        if (count < 0) {
            filtered_restore(state, filter, has_unwanted, id, scratch);
        }
        for (int32_t number = 0; number < count; number++) {
            filtered_restore(state, filter, has_unwanted,
                             mu_text_make(scratch, "%s:%d", id, (int)number), scratch);
        }
    }
}

void
mu_hidden_saved_restore_instances(struct mu_state *state, const struct mu_hidden_saved *saved,
                                  struct mu_arena *scratch)
{
    if (mu_state_level(state) < MU_FEATURE_HIDDEN || !state->config) {
        return;
    }
    for (uint32_t i = 0; i < saved->instances_count; i++) {
        instance_restore(state, &saved->instances[i], scratch);
    }
    for (uint32_t i = 0; i < saved->filters_count; i++) {
        filter_restore(state, &saved->filters[i], saved->has_unwanted_in_filters, scratch);
    }
}

void
mu_hidden_saved_restore_containers(struct mu_state *state, const struct mu_hidden_saved *saved)
{
    for (uint32_t i = 0; mu_state_level(state) >= MU_FEATURE_HIDDEN && i < saved->containers_count;
         i++) {
        const struct mu_pair *pair = &saved->containers[i];
        struct mu_state_node *guest = mu_state_get_node(state, mu_state_remote_id(pair->name));

        if (guest && guest->remote.kind == MU_REMOTE_KIND_GUEST &&
            !mu_text_equal_or_null(mu_remotes_find_container(state, guest), pair->value)) {
            (void)mu_state_set_attribute(state, guest, MU_STATUS_FORMER_CONTAINER, pair->value);
            (void)mu_state_set_attribute(state, guest, MU_REMOTES_CONTAINER,
                                         mu_remotes_find_container(state, guest));
        }
    }
}
