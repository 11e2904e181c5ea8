/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/setup.h"

#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/limits.h"
#include "base/panic.h"
#include "base/text.h"
#include "base/value.h"
#include "model/config_bundle.h"
#include "model/device.h"
#include "model/exclusive_unit.h"
#include "model/lease.h"
#include "model/names.h"
#include "model/option.h"
#include "model/rule.h"
#include "model/stateless.h"
#include "sched/assign.h"
#include "sched/bundle.h"
#include "sched/explain.h"
#include "sched/score.h"

static void
blocks_read(struct mu_sched *sched, const struct mu_config_blocks *blocks,
            struct mu_amounts *amounts)
{
    struct mu_rule_input input = {.now_ms = sched->now_ms};
    int32_t value;

    for (uint32_t i = 0; i < blocks->count; i++) {
        const struct mu_config_block *block = &blocks->blocks[i];

        if (!mu_rule_is_true(block->rule, &input, &sched->next_change)) {
            continue;
        }
        for (uint32_t j = 0; j < block->pairs_count; j++) {
            const struct mu_pair *pair = &block->pairs[j];

            if (pair->value && mu_text_parse_score(pair->value, &value) == 0) {
                mu_assign_amount_set(sched, amounts, pair->name, value, false);
            }
        }
    }
}

/* Reads the capacity of a node, transient values over permanent ones. */
static void
utilization_read_node(struct mu_sched *sched, struct mu_sched_node *node)
{
    int32_t value;

    if (!sched->has_utilization) {
        return;
    }
    for (uint32_t i = 0; i < node->status->utilization_count; i++) {
        const struct mu_pair *pair = &node->status->utilization[i];

        if (pair->value && mu_text_parse_score(pair->value, &value) == 0) {
            mu_assign_amount_set(sched, &node->utilization, pair->name, value,
                                 true);
        }
    }
    if (node->config) {
        blocks_read(sched, &node->config->utilization, &node->utilization);
    }
}

/* A remote node that has left the configuration is there only to be emptied. */
static bool
is_removed_node(const struct mu_sched_node *node)
{
    return node->is_remote && !node->config;
}

static int
name_cmp(const void *a, const void *b)
{
    return strcmp((*(struct mu_sched_node *const *)a)->name,
                  (*(struct mu_sched_node *const *)b)->name);
}

static void
names_rank(struct mu_sched *sched)
{
    struct mu_sched_node **sorted =
        mu_arena_new(sched->arena, struct mu_sched_node *, sched->nodes_count + 1);

    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        sorted[i] = &sched->nodes[i];
    }
    qsort((void *)sorted, sched->nodes_count, sizeof(struct mu_sched_node *), name_cmp);
    sched->tiebreaks = mu_arena_new(sched->arena, struct mu_sched_tiebreak, sched->nodes_count + 1);
    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        sched->tiebreaks[sorted[i]->index].name_rank = i;
    }
}

static void
nodes_make(struct mu_sched *sched)
{
    const struct mu_status *status = sched->status;

    sched->nodes_count = status->nodes_count;
    sched->words = (status->nodes_count + 63) / 64;
    sched->nodes = mu_arena_new(sched->arena, struct mu_sched_node,
                                status->nodes_count + 1);
    mu_index_init(&sched->nodes_by_name, sched->arena);
    for (uint32_t i = 0; i < status->nodes_count; i++) {
        struct mu_sched_node *node = &sched->nodes[i];

        node->index = i;
        node->status = &status->nodes[i];
        node->name = node->status->name;
        node->config = mu_config_find_node(sched->config, node->name);
        node->discovers = true;
        if (node->config) {
            node->score = node->config->score;
        }
        node->is_remote = node->config ? node->config->kind == MU_NODE_REMOTE
                                       : node->status->is_remote;
        node->is_live = node->is_remote && node->status->remote_state != MU_REMOTE_STATE_UNSET;
        sched->has_remote |= node->is_remote;
        (void)mu_index_add(&sched->nodes_by_name, node->name, i);
        utilization_read_node(sched, node);
        if (node->status->resources_count > sched->near_count) {
            sched->near_count = node->status->resources_count;
        }
    }
    names_rank(sched);
    sched->near =
        mu_arena_new(sched->arena, struct mu_sched_near, sched->near_count + 1);
}

/* Whose meta attributes are read. */
struct reader {
    struct mu_sched *sched;
    struct mu_params_context context;
    const struct mu_rule_input *removed; /* Null, or the agent of what left the
                                            configuration: only defaults. */
};

static struct reader
reader_of(struct mu_sched *sched, uint32_t config_index)
{
    return (struct reader){.sched = sched,
                           .context = {.config = sched->config,
                                       .resource = config_index,
                                       .now_ms = sched->now_ms,
                                       .next = &sched->next_change}};
}

/* Tells whether some fence device says that nodes must be unfenced. */
static bool
agents_unfence(struct mu_sched *sched)
{
    for (uint32_t i = 0; i < sched->config->resources_count; i++) {
        const struct mu_config_resource *config = &sched->config->resources[i];
        const struct reader reader = reader_of(sched, i);

        if (config->kind == MU_RESOURCE_PRIMITIVE &&
            config->agent_class == MU_AGENT_FENCE &&
            mu_device_unfences(&reader.context)) {
            return true;
        }
    }
    return false;
}

static const char *
meta_read(struct reader *reader, const char *name)
{
    if (reader->removed) {
        return mu_config_lookup(&reader->sched->config->resource_defaults, name,
                                reader->removed, reader->context.next);
    }
    return mu_params_meta(&reader->context, name, reader->context.next);
}

const char *
mu_setup_meta(struct mu_sched *sched, const struct mu_sched_resource *resource,
              const char *name)
{
    const struct mu_rule_input agent = {
        .now_ms = sched->now_ms,
        .agent_class = resource->class_name,
        .agent_provider = resource->provider,
        .agent_type = resource->type,
    };
    struct reader reader = reader_of(sched, resource->config);

    reader.removed = resource->config == MU_STATE_NONE ? &agent : NULL;
    return meta_read(&reader, name);
}

static int32_t
int_read(struct reader *reader, const char *name, int32_t standard)
{
    const char *text = meta_read(reader, name);

    return mu_value_score(text, standard);
}

static bool
bool_read(struct reader *reader, const char *name, bool standard)
{
    const char *text = meta_read(reader, name);

    return mu_value_bool(text, standard);
}

static enum mu_role
role_parse(const char *text)
{
    if (!text) {
        return MU_ROLE_UNKNOWN;
    }
    if (mu_text_casecmp(text, "Stopped") == 0) {
        return MU_ROLE_STOPPED;
    }
    if (mu_text_casecmp(text, "Unpromoted") == 0 ||
        mu_text_casecmp(text, "Slave") == 0) {
        return MU_ROLE_UNPROMOTED;
    }
    if (mu_text_casecmp(text, "Promoted") == 0 ||
        mu_text_casecmp(text, "Master") == 0) {
        return MU_ROLE_PROMOTED;
    }
    return MU_ROLE_UNKNOWN; /* Started is what happens anyway. */
}

static enum mu_requires
requires_of(const struct mu_sched *sched, const char *value, bool is_device)
{
    if (value && strcmp(value, "nothing") == 0) {
        return MU_REQUIRES_NOTHING;
    }
    if (value && strcmp(value, "quorum") == 0) {
        return MU_REQUIRES_QUORUM;
    }
    if (is_device) {
        return MU_REQUIRES_QUORUM;
    }
    if (value && strcmp(value, "fencing") == 0 && sched->is_fencing_enabled) {
        return MU_REQUIRES_FENCING;
    }
    if (value && strcmp(value, "unfencing") == 0 && sched->is_fencing_enabled) {
        return MU_REQUIRES_UNFENCING;
    }
    if (sched->has_unfencing) {
        return MU_REQUIRES_UNFENCING;
    }
    if (sched->is_fencing_enabled) {
        return MU_REQUIRES_FENCING;
    }
    return sched->quorum_policy == MU_QUORUM_IGNORE ? MU_REQUIRES_NOTHING
                                                    : MU_REQUIRES_QUORUM;
}

/* What defaults may say of what left the configuration, too. */
static void
traits_read_common(struct reader *reader, struct mu_traits *traits,
                   bool is_device)
{
    const char *value;
    int64_t duration_ms;

    traits->priority = int_read(reader, "priority", 0);
    value = meta_read(reader, "resource-stickiness");
    if (!value) {
        value = meta_read(reader, "stickiness");
    }
    traits->has_stickiness =
        value && mu_text_parse_score(value, &traits->stickiness) == 0;
    traits->migration_threshold =
        int_read(reader, "migration-threshold", MU_SCORE_INFINITY);
    value = meta_read(reader, "failure-timeout");
    if (value && mu_text_parse_duration(value, &duration_ms) == 0 &&
        duration_ms > 0) {
        traits->failure_timeout_ms = duration_ms;
    }
    traits->is_managed = bool_read(reader, "is-managed", true);
    traits->is_in_maintenance = bool_read(reader, "maintenance", false);
    traits->is_critical = bool_read(reader, "critical", true);
    traits->allows_migrate = bool_read(reader, "allow-migrate", false);
    traits->target_role = role_parse(meta_read(reader, "target-role"));
    traits->requires =
        requires_of(reader->sched, meta_read(reader, "requires"), is_device);
    value = meta_read(reader, "multiple-active");
    if (value && strcmp(value, "stop_only") == 0) {
        traits->multiple_active = MU_MULTIPLE_STOP_ONLY;
    } else if (value && strcmp(value, "block") == 0) {
        traits->multiple_active = MU_MULTIPLE_BLOCK;
    } else if (value && strcmp(value, "stop_unexpected") == 0) {
        traits->multiple_active = MU_MULTIPLE_STOP_UNEXPECTED;
    }
}

/* Pacemaker's default for clone-max counts the nodes of only those bundles that come first. */
static bool
is_later_replica(const struct reader *reader, uint32_t node)
{
    const struct mu_config_node *config = reader->sched->nodes[node].config;

    return config && config->is_implied && config->connection > reader->context.resource &&
           config->remote_kind == MU_REMOTE_KIND_BUNDLE;
}

static void
traits_read_clone(struct reader *reader, struct mu_traits *traits)
{
    struct mu_sched *sched = reader->sched;
    const struct mu_config_resource *config =
        &sched->config->resources[reader->context.resource];
    int32_t nodes = 0;

    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        nodes += is_removed_node(&sched->nodes[i]) || is_later_replica(reader, i) ? 0 : 1;
    }
    nodes = nodes > 0 ? nodes : 1;
    traits->is_notify = bool_read(reader, "notify", false);
    traits->is_ordered = bool_read(reader, "ordered", false);
    traits->is_interleave = bool_read(reader, "interleave", false);
    traits->is_promotable =
        bool_read(reader, "promotable", config->is_legacy_master);
    traits->clone_max = int_read(reader, "clone-max", nodes);
    traits->clone_node_max = int_read(reader, "clone-node-max", 1);
    traits->clone_min = int_read(reader, "clone-min", 0);
    traits->promoted_max =
        int_read(reader, "promoted-max", int_read(reader, "master-max", 1));
    traits->promoted_node_max = int_read(
        reader, "promoted-node-max", int_read(reader, "master-node-max", 1));
    traits->is_unique = mu_params_is_unique(&reader->context);
    if (!traits->is_unique && traits->clone_node_max > 1 && !config->is_implied) {
        mu_explain_warn(sched,
                        mu_text_make(sched->arena,
                                     "clone \"%s\": clone-node-max=%d is "
                                     "ignored; it requires globally-unique=true "
                                     "and OCF agents",
                                     config->id, (int)traits->clone_node_max));
    }
    if (!traits->is_unique) {
        traits->clone_node_max = 1; /* Copies could not be told apart. */
    }
    if (traits->clone_max < 0) {
        traits->clone_max = nodes;
    }
    if (traits->clone_max > MU_INSTANCES_COUNT_MAX) {
        mu_explain_warn(sched,
                        mu_text_make(sched->arena,
                                     "clone \"%s\": clone-max=%d exceeds the "
                                     "limit; at most %d instances are started",
                                     config->id, (int)traits->clone_max,
                                     (int)MU_INSTANCES_COUNT_MAX));
        traits->clone_max = MU_INSTANCES_COUNT_MAX;
    }
}

/* Reads the needs of a configured resource. */
static void
utilization_read(struct mu_sched *sched, uint32_t config_index,
                 struct mu_amounts *ret_amounts)
{
    if (sched->has_utilization) {
        blocks_read(sched, &sched->config->resources[config_index].utilization,
                    ret_amounts);
    }
}

static void
traits_read_connection(struct reader *reader, struct mu_traits *traits)
{
    const struct mu_config_resource *config =
        &reader->sched->config->resources[reader->context.resource];
    const char *interval = mu_params_lookup_param(&reader->context, "reconnect_interval");

    if (!meta_read(reader, "requires")) {
        traits->requires = MU_REQUIRES_QUORUM;
    }
    if (config->container != MU_CONFIG_NONE) {
        uint32_t node = mu_state_find_node(reader->sched, config->id);

        /* Pacemaker closes the connection during the migration of a guest unless told otherwise.
         * A live cluster would take a guest that is out of reach for so long for lost. */
        if (node != MU_STATE_NONE && reader->sched->nodes[node].is_live && config->is_implied) {
            traits->allows_migrate = bool_read(
                reader, "allow-migrate", reader->sched->traits[config->container].allows_migrate);
        }
        return;
    }
    traits->allows_migrate = bool_read(reader, "allow-migrate", true);
    if (interval && mu_text_parse_duration(interval, &traits->reconnect_ms) == 0) {
        traits->failure_timeout_ms = traits->reconnect_ms;
    }
}

static void
traits_read_stateless(struct reader *reader, struct mu_traits *traits)
{
    traits->is_stateless = true;
    if (traits->requires > MU_REQUIRES_QUORUM) {
        traits->requires = MU_REQUIRES_QUORUM;
    }
    if (!meta_read(reader, "multiple-active")) {
        traits->multiple_active = MU_MULTIPLE_STOP_UNEXPECTED;
    }
}

static void
traits_read(struct mu_sched *sched, uint32_t config_index)
{
    const struct mu_config_resource *config =
        &sched->config->resources[config_index];
    struct mu_traits *traits = &sched->traits[config_index];
    struct reader reader = reader_of(sched, config_index);

    traits_read_common(&reader, traits,
                       config->agent_class == MU_AGENT_FENCE &&
                           config->kind == MU_RESOURCE_PRIMITIVE);
    if (config->kind == MU_RESOURCE_CLONE) {
        traits_read_clone(&reader, traits);
    } else {
        traits->is_unique = true;
    }
    if (config->kind == MU_RESOURCE_GROUP) {
        traits->is_unchained = !bool_read(&reader, "ordered", true);
        traits->is_uncolocated = !bool_read(&reader, "collocated", true);
    }
    if (config->remote_node != MU_CONFIG_NONE) {
        traits_read_connection(&reader, traits);
    }
    if (meta_read(&reader, "stateless") &&
        mu_stateless_applies(sched->config, config_index, sched->now_ms)) {
        traits_read_stateless(&reader, traits);
    }
    if (mu_exclusive_unit_applies(sched->config, config_index, sched->now_ms) &&
        !meta_read(&reader, "multiple-active")) {
        traits->multiple_active = MU_MULTIPLE_STOP_UNEXPECTED;
    }
    if (config->kind == MU_RESOURCE_BUNDLE) {
        traits->is_interleave = bool_read(&reader, "interleave", false);
        traits->has_unused_notify = bool_read(&reader, "notify", false);
    } else if (config->kind == MU_RESOURCE_PRIMITIVE && config->parent != MU_CONFIG_NONE &&
               sched->config->resources[config->parent].is_implied) {
        traits->is_notify = bool_read(&reader, "notify", false);
    }
    traits->has_host_attributes =
        mu_text_equal_or_null(meta_read(&reader, "container-attribute-target"), "host");
    utilization_read(sched, config_index, &traits->utilization);
}

static void
resource_set_names(struct mu_sched *sched, struct mu_sched_resource *resource,
                   const char *number)
{
    const char *id = sched->config->resources[resource->config].id;

    resource->id =
        number ? mu_text_make(sched->arena, "%s:%s", id, number) : id;
    resource->is_unique = !number || mu_state_top(resource)->traits->is_unique;
    if (resource->kind == MU_RESOURCE_CLONE) {
        resource->is_unique = resource->traits->is_unique;
    }
    resource->name = resource->is_unique ? resource->id : id;
}

static void
resource_set_flags(struct mu_sched *sched, struct mu_sched_resource *resource)
{
    const struct mu_traits *traits = resource->traits;

    resource->priority = traits->priority;
    resource->stickiness = traits->stickiness;
    if (!traits->has_stickiness && mu_state_clone_of(resource)) {
        resource->stickiness = 1; /* Instances rather stay where they are. */
    }
    resource->failure_timeout_ms = traits->failure_timeout_ms;
    resource->is_managed = traits->is_managed;
    if (traits->is_in_maintenance || sched->is_maintenance) {
        resource->is_managed = false;
        resource->is_in_maintenance = true;
    }
    resource->is_fence_device = resource->agent_class == MU_AGENT_FENCE &&
                                resource->kind == MU_RESOURCE_PRIMITIVE;
    resource->is_connection = mu_config_is_connection(resource->provider, resource->type);
    resource->remote_node = MU_STATE_NONE;
    resource->guest_node = MU_STATE_NONE;
    resource->role = MU_ROLE_STOPPED;
    resource->next_role = MU_ROLE_UNKNOWN;
    resource->is_unassigned = true;
    resource->assigned = MU_STATE_NONE;
    resource->migrate_source = MU_STATE_NONE;
    resource->migrate_target = MU_STATE_NONE;
    resource->pending_node = MU_STATE_NONE;
    resource->pending_source = MU_STATE_NONE;
    resource->starting_on = MU_STATE_NONE;
    resource->lock_node = MU_STATE_NONE;
}

static void
scores_init(struct mu_sched *sched, struct mu_sched_resource *resource)
{
    /* A guest's connection follows its container, whichever nodes that opts in to. */
    bool is_anywhere = sched->options->symmetric_cluster ||
                       (resource->is_connection && resource->config != MU_STATE_NONE &&
                        sched->config->resources[resource->config].container != MU_CONFIG_NONE);

    resource->scores =
        mu_arena_new(sched->arena, int32_t, sched->nodes_count + 1);
    resource->known =
        mu_arena_new(sched->arena, uint64_t, (size_t)sched->words + 1);
    if (is_anywhere && !sched->initial_scores) {
        sched->initial_scores = mu_arena_new(sched->arena, int32_t, sched->nodes_count + 1);
        for (uint32_t i = 0; i < sched->nodes_count; i++) {
            sched->initial_scores[i] =
                is_removed_node(&sched->nodes[i]) ? MU_SCORE_ABSENT : sched->nodes[i].score;
        }
    }
    if (is_anywhere) {
        memcpy(resource->scores, sched->initial_scores, sched->nodes_count * sizeof(int32_t));
    }
    for (uint32_t i = 0; !is_anywhere && i < sched->nodes_count; i++) {
        resource->scores[i] = MU_SCORE_ABSENT;
    }
}

/* How many of 'count' instances there is room for in a plan. */
static int32_t
instances_bound(struct mu_sched *sched, const struct mu_sched_resource *clone,
                int32_t count)
{
    const struct mu_config *config = sched->config;
    const struct mu_config_resource *first =
        &config->resources[config->resources[clone->config].first_child];
    size_t room = sched->resources.count < MU_RESOURCES_COUNT_MAX
                      ? MU_RESOURCES_COUNT_MAX - sched->resources.count
                      : 0;
    int32_t most = (int32_t)(room / (1 + (size_t)first->children_count));

    if (count <= most) {
        return count;
    }
    mu_explain_warn(sched,
                    mu_text_make(sched->arena,
                                 "clone \"%s\": only %d of its %d instances "
                                 "are started; the scheduler supports at most "
                                 "%d resources",
                                 clone->id, (int)most, (int)count,
                                 (int)MU_RESOURCES_COUNT_MAX));
    return most;
}

static struct mu_sched_resource *resource_make(struct mu_sched *sched,
                                               uint32_t config_index,
                                               struct mu_sched_resource *parent,
                                               const char *number);

/* Makes one more instance of 'clone', beyond its maximum: it will be stopped.
 * Returns the new instance. */
static struct mu_sched_resource *
setup_extra_instance(struct mu_sched *sched, struct mu_sched_resource *clone)
{
    const struct mu_config_resource *config =
        &sched->config->resources[clone->config];
    uint32_t number = clone->children_count;
    struct mu_sched_resource **grown = mu_arena_new(
        sched->arena, struct mu_sched_resource *, (size_t)number + 1);
    struct mu_sched_resource *instance =
        resource_make(sched, config->first_child, clone,
                      mu_text_make(sched->arena, "%u", number));

    if (number > 0) {
        memcpy(grown, clone->children, number * sizeof(*grown));
    }
    grown[number] = instance;
    clone->children = grown;
    clone->children_count = number + 1;
    instance->number = number;
    instance->is_removed = true;
    for (uint32_t i = 0; i < instance->children_count; i++) {
        instance->children[i]->is_removed = true;
    }
    return instance;
}

static void
instances_make(struct mu_sched *sched, struct mu_sched_resource *clone)
{
    const struct mu_config_resource *config =
        &sched->config->resources[clone->config];
    int32_t count = clone->traits->clone_max;

    clone->counts =
        mu_arena_new(sched->arena, uint32_t, sched->nodes_count + 1);
    if (config->children_count == 0) {
        return;
    }
    count = instances_bound(sched, clone, count);
    clone->children = mu_arena_new(sched->arena, struct mu_sched_resource *,
                                   (size_t)count + 1);
    for (int32_t i = 0; i < count; i++) {
        const char *number = mu_text_make(sched->arena, "%d", i);

        clone->children[i] =
            resource_make(sched, config->first_child, clone, number);
        clone->children[i]->number = (uint32_t)i;
        clone->children_count++;
    }
    if (count == 0) {
        /* One instance to hang histories on: they tell what to stop. */
        (void)setup_extra_instance(sched, clone);
    }
}

static void
containers_make(struct mu_sched *sched, struct mu_sched_resource *bundle)
{
    uint32_t count = (uint32_t)bundle->traits->clone_max;

    bundle->counts = mu_arena_new(sched->arena, uint32_t, sched->nodes_count + 1);
    bundle->children = mu_arena_new(sched->arena, struct mu_sched_resource *, (size_t)count + 1);
    for (uint32_t i = 0; i < count; i++) {
        bundle->children[bundle->children_count++] = resource_make(
            sched, mu_config_bundle_replica(sched->config, bundle->config, i).container, bundle,
            NULL);
    }
}

/* 'number' is the instance number as text, or null outside of clones. Groups
 * hold primitives only and clones hold groups or primitives: the recursion is
 * three deep. */
static struct mu_sched_resource *
resource_make(struct mu_sched *sched, uint32_t config_index,
              struct mu_sched_resource *parent, const char *number)
{
    const struct mu_config_resource *config =
        &sched->config->resources[config_index];
    struct mu_sched_resource *resource =
        mu_arena_new(sched->arena, struct mu_sched_resource, 1);

    resource->index = (uint32_t)sched->resources.count;
    *mu_vec_add(sched->arena, &sched->resources) = resource;
    resource->config = config_index;
    resource->kind = config->kind;
    resource->parent = parent;
    resource->traits = &sched->traits[config_index];
    resource->agent_class = config->agent_class;
    resource->class_name = config->class_name;
    resource->provider = config->provider;
    resource->type = config->type;
    resource_set_names(sched, resource, number);
    resource_set_flags(sched, resource);
    scores_init(sched, resource);
    /* A group must not hide a removed primitive with its ID, as it does in Pacemaker. */
    if (resource->kind == MU_RESOURCE_PRIMITIVE || (sched->flags & MU_SCHED_BARE)) {
        (void)mu_index_add(&sched->by_id, resource->id, resource->index);
    }
    if (!sched->by_config[config_index]) {
        struct mu_sched_resource *clone = mu_state_clone_of(resource);

        sched->by_config[config_index] = resource;
        sched->named[config_index] = clone ? clone : resource;
    }

    if (config->kind == MU_RESOURCE_GROUP) {
        resource->children = mu_arena_new(
            sched->arena, struct mu_sched_resource *, config->children_count);
        resource->children_count = config->children_count;
        for (uint32_t i = 0; i < config->children_count; i++) {
            resource->children[i] =
                resource_make(sched, config->first_child + i, resource, number);
        }
    } else if (config->kind == MU_RESOURCE_CLONE) {
        instances_make(sched, resource);
    } else if (config->kind == MU_RESOURCE_BUNDLE) {
        containers_make(sched, resource);
    }
    return resource;
}

/* The same for options: what somebody relies on and nobody obeys. */
static void
unheeded_warn(struct mu_sched *sched)
{
    const struct mu_option *option = NULL;

    while ((option = mu_option_next(MU_SCOPE_CLUSTER, option))) {
        const char *value =
            option->obeyer ? NULL : mu_config_option(sched->config, option->name);

        if (value && mu_option_effect(option, value) == MU_OPTION_IS_MISSED) {
            mu_explain_warn(
                sched,
                mu_text_make(sched->arena, "%s=%s has no effect: %s",
                             option->old_name ? option->old_name : option->name,
                             value, option->help));
        }
    }
}

static void
device_warn(struct mu_sched *sched, const struct mu_config_resource *device)
{
    for (uint32_t i = 0; i < device->params.count; i++) {
        const struct mu_config_block *block = &device->params.blocks[i];

        for (uint32_t k = 0; k < block->pairs_count; k++) {
            const struct mu_pair *pair = &block->pairs[k];
            const char *fault =
                pair->value
                    ? mu_device_judge(sched->arena, pair->name, pair->value)
                    : NULL;

            if (fault) {
                mu_explain_warn(sched,
                                mu_text_make(sched->arena, "%s: %s=%s %s",
                                             device->id, pair->name,
                                             pair->value, fault));
            }
        }
    }
}

/* Warns of what is wrong with the parameters of the fence devices: they are
 * left out of account when a node is to be fenced. */
static void
setup_warn_devices(struct mu_sched *sched)
{
    for (uint32_t i = 0; i < sched->config->resources_count; i++) {
        if (sched->config->resources[i].agent_class == MU_AGENT_FENCE) {
            device_warn(sched, &sched->config->resources[i]);
        }
    }
}

/* Tells whether nothing is planned for the top-level resource 'index'. */
static bool
is_left_alone(const struct mu_sched *sched, uint32_t index)
{
    const struct mu_config *config = sched->config;
    const struct mu_config_resource *top = &config->resources[index];

    if (!top->is_only_kept) {
        return false;
    }
    /* A connection that cannot have a node: the configuration warns of it. */
    for (uint32_t i = index;
         i < config->resources_count && mu_config_outermost(config, i) == index; i++) {
        const struct mu_config_resource *part = &config->resources[i];

        if (mu_config_is_connection(part->provider, part->type) &&
            part->remote_node == MU_CONFIG_NONE) {
            return true;
        }
    }
    return false;
}

/* Higher priority first, else in the order of the configuration. */
static int
top_cmp(const void *a, const void *b)
{
    const struct mu_sched_resource *const *left = a;
    const struct mu_sched_resource *const *right = b;

    if ((*left)->priority != (*right)->priority) {
        return (*left)->priority > (*right)->priority ? -1 : 1;
    }
    if ((*left)->index != (*right)->index) {
        return (*left)->index < (*right)->index ? -1 : 1;
    }
    return 0;
}

/* What a bundle has besides its containers is at the top level too. */
static void
top_make(struct mu_sched *sched, uint32_t index)
{
    const struct mu_config_resource *config = &sched->config->resources[index];
    struct mu_sched_resource *made;

    if (config->bundle) {
        mu_bundle_read_traits(sched, index);
    }
    made = resource_make(sched, index, NULL, NULL);
    *mu_vec_add(sched->arena, &sched->top) = made;
    for (uint32_t i = 0; config->bundle && i < config->children_count; i++) {
        if (!sched->by_config[config->first_child + i]) {
            made = resource_make(sched, config->first_child + i, NULL, NULL);
            *mu_vec_add(sched->arena, &sched->top) = made;
        }
    }
}

void
mu_setup_run(struct mu_sched *sched)
{
    const struct mu_config *config = sched->config;
    const char *strategy = sched->options->placement_strategy;

    sched->has_utilization = strategy && strcmp(strategy, "default") != 0;
    sched->is_balanced = strategy && strcmp(strategy, "balanced") == 0;
    sched->is_minimal = strategy && strcmp(strategy, "minimal") == 0;
    mu_index_init(&sched->by_id, sched->arena);
    nodes_make(sched);

    sched->traits = mu_arena_new(sched->arena, struct mu_traits,
                                 config->resources_count + 1);
    sched->by_config = mu_arena_new(sched->arena, struct mu_sched_resource *,
                                    config->resources_count + 1);
    sched->named = mu_arena_new(sched->arena, struct mu_sched_resource *,
                                config->resources_count + 1);

    sched->has_fence_device = config->devices_count > 0;
    if (sched->is_fencing_enabled &&
        (sched->options->have_watchdog ||
         mu_lease_read_policy(sched->arena, config, sched->now_ms).is_on)) {
        /* With have-watchdog alone services may run, as under Pacemaker, but what a lost
         * node ran waits for a person. */
        sched->has_fence_device = true;
    }
    sched->has_unfencing = sched->is_fencing_enabled && agents_unfence(sched);
    unheeded_warn(sched);
    setup_warn_devices(sched);
    sched->known_warnings_count = (uint32_t)sched->warnings.count;
    for (uint32_t i = 0; i < config->resources_count; i++) {
        traits_read(sched, i);
    }
    for (uint32_t i = 0; i < config->resources_count; i++) {
        if (config->resources[i].parent == MU_CONFIG_NONE && !is_left_alone(sched, i)) {
            top_make(sched, i);
        }
    }
    MU_SORT(sched->top.items, sched->top.count, top_cmp);
}

/* What was started without a fence device must also be stopped without one. */
static bool
was_stateless(const struct mu_sched *sched, const char *id)
{
    const char *name = mu_arena_strndup(sched->arena, id, strcspn(id, ":"));

    for (uint32_t i = 0; i < sched->snapshot->earlier_count; i++) {
        const struct mu_config *config = sched->snapshot->earlier[i].config;
        uint32_t index = mu_config_find_primitive(config, name);

        if (index != MU_CONFIG_NONE) {
            return mu_stateless_applies(config, index, sched->now_ms);
        }
    }
    return false;
}

/* The defaults hold for what is no longer configured, too. */
static struct mu_traits *
removed_traits_read(struct mu_sched *sched,
                    const struct mu_status_resource *known)
{
    const struct mu_rule_input input = {
        .now_ms = sched->now_ms,
        .agent_class = known->class_name,
        .agent_provider = known->provider,
        .agent_type = known->type,
    };
    struct reader reader = reader_of(sched, MU_STATE_NONE);
    struct mu_traits *traits = mu_arena_new(sched->arena, struct mu_traits, 1);

    reader.removed = &input;
    traits_read_common(&reader, traits,
                       known->class_name &&
                           strcmp(known->class_name, "stonith") == 0);
    if (mu_config_is_connection(known->provider, known->type) && !meta_read(&reader, "requires")) {
        traits->requires = MU_REQUIRES_QUORUM;
    }
    if (!sched->has_fence_device && was_stateless(sched, known->id)) {
        traits_read_stateless(&reader, traits);
    }
    traits->is_unique = true;
    return traits;
}

struct mu_sched_resource *
mu_setup_removed(struct mu_sched *sched, const struct mu_status_resource *known)
{
    struct mu_sched_resource *resource =
        mu_arena_new(sched->arena, struct mu_sched_resource, 1);

    resource->index = (uint32_t)sched->resources.count;
    *mu_vec_add(sched->arena, &sched->resources) = resource;
    *mu_vec_add(sched->arena, &sched->top) = resource;
    resource->id = known->id;
    resource->name = known->id;
    resource->config = MU_STATE_NONE;
    resource->kind = MU_RESOURCE_PRIMITIVE;
    resource->traits = removed_traits_read(sched, known);
    resource->class_name = known->class_name;
    resource->provider = known->provider;
    resource->type = known->type;
    resource->agent_class = MU_AGENT_OTHER;
    if (known->class_name && strcmp(known->class_name, "stonith") == 0) {
        resource->agent_class = MU_AGENT_FENCE;
        sched->has_fence_device = true; /* Until it is stopped. */
    }
    resource->is_unique = true;
    resource_set_flags(sched, resource);
    resource->is_removed = true;
    scores_init(sched, resource);
    if (sched->options->stop_removed_resources) {
        mu_score_ban(sched, resource,
                     &(struct mu_plan_reason){.kind = MU_REASON_REMOVED});
    } else {
        resource->is_managed = false;
    }
    (void)mu_index_add(&sched->by_id, resource->id, resource->index);
    sched->has_removed = true;
    return resource;
}

/* Returns the resource or instance with that id, or null. */
static struct mu_sched_resource *
setup_find(const struct mu_sched *sched, const char *id)
{
    uint32_t index = mu_index_find(&sched->by_id, id);

    return index == MU_INDEX_NONE ? NULL : sched->resources.items[index];
}

/* As above, for the record 'at' of a node's history (or NONE): nodes have about
 * the same records at the same places, and who was there on the last node is
 * looked at first. */
static struct mu_sched_resource *
setup_find_at(struct mu_sched *sched, const char *id, uint32_t at)
{
    struct mu_sched_near *near;
    struct mu_sched_resource *resource;

    if (at >= sched->near_count) {
        return setup_find(sched, id);
    }
    near = &sched->near[at];
    if (near->id && mu_text_equal(near->id, id)) {
        return near->resource;
    }
    resource = setup_find(sched, id);
    if (resource) {
        *near = (struct mu_sched_near){id, resource};
    }
    return resource;
}

/* The name in the history, with or without an instance number. */
static uint32_t
config_find(const struct mu_sched *sched, const char *id)
{
    const char *colon = strrchr(id, ':');
    uint32_t config = mu_config_find_resource(sched->config, id);

    if (config == MU_CONFIG_NONE && colon) {
        config = mu_config_find_resource(
            sched->config,
            mu_arena_strndup(sched->arena, id, (size_t)(colon - id)));
    }
    if (config == MU_CONFIG_NONE ||
        sched->config->resources[config].kind != MU_RESOURCE_PRIMITIVE) {
        return MU_STATE_NONE;
    }
    return config;
}

/* Active, or about to be, according to what was read so far. */
static bool
is_active_anywhere(const struct mu_sched_resource *instance, uint32_t *ret_node)
{
    if (instance->running_on.count > 0) {
        *ret_node = instance->running_on.items[0];
        return true;
    }
    if (instance->pending_node != MU_STATE_NONE) {
        *ret_node = instance->pending_node;
        return true;
    }
    return MU_ANY(child, instance->children, instance->children_count,
                  is_active_anywhere(*child, ret_node));
}

/* The instance itself, or the member of a cloned group. */
static struct mu_sched_resource *
part_of(struct mu_sched_resource *instance, uint32_t config)
{
    if (instance->config == config) {
        return instance;
    }
    for (uint32_t i = 0; i < instance->children_count; i++) {
        if (instance->children[i]->config == config) {
            return instance->children[i];
        }
    }
    return NULL;
}

static bool
requires_fencing(const struct mu_sched_resource *resource)
{
    return resource->traits->requires == MU_REQUIRES_FENCING ||
           resource->traits->requires == MU_REQUIRES_UNFENCING;
}

/* The default of clone-max omits a removed node. If that node kept a regular instance, the one on
 * a remaining node would be the extra instance, and would be restarted. */
static bool
is_surplus_node(const struct mu_sched *sched, uint32_t node, const struct mu_sched_resource *clone)
{
    int32_t remaining = 0;

    if (!is_removed_node(&sched->nodes[node]) || !sched->nodes[node].is_live) {
        return false;
    }
    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        remaining += !is_removed_node(&sched->nodes[i]) && !sched->nodes[i].replica;
    }
    return clone->traits->clone_max >= remaining;
}

/* The agent knows an instance by its number if the clone was globally unique at its start. No
 * operation under the present name would reach it. */
static bool
runs_under_number(const struct mu_sched *sched, const struct mu_status_resource *known)
{
    const struct mu_status_op *last = NULL;

    if (!known->is_numbered || (sched->flags & MU_SCHED_BARE)) {
        return false;
    }
    for (uint32_t i = 0; i < known->ops_count; i++) {
        if (known->ops[i].key.interval_ms == 0 &&
            (!last || known->ops[i].call_id > last->call_id)) {
            last = &known->ops[i];
        }
    }
    if (last && last->task == MU_OP_TASK_STOP) {
        return last->status != MU_OP_STATUS_DONE || last->rc != MU_RC_OK;
    }
    return last && (last->task != MU_OP_TASK_MONITOR ||
                    (last->rc != MU_RC_NOT_RUNNING && last->rc != MU_RC_NOT_INSTALLED &&
                     last->rc != MU_RC_INVALID_PARAM));
}

static struct mu_sched_resource *
anonymous_find(struct mu_sched *sched, uint32_t node,
               struct mu_sched_resource *clone, uint32_t config, bool is_extra)
{
    struct mu_sched_resource *found = NULL;
    struct mu_sched_resource *inactive = NULL;
    bool is_doubled = false;

    for (uint32_t i = 0; i < clone->children_count && !found && !is_extra; i++) {
        struct mu_sched_resource *instance = clone->children[i];
        uint32_t active_node;

        if (is_active_anywhere(instance, &active_node)) {
            struct mu_sched_resource *part = part_of(instance, config);

            /* The two halves of a migration are one instance, whichever is read first. */
            if (active_node == node || (part && part->pending_source == node)) {
                found = part;
                if (found && found->running_on.count > 0) {
                    /* A second record for the node: one too many. */
                    found = NULL;
                    is_doubled = true;
                }
            }
        } else if (!is_doubled && !inactive && !instance->is_removed) {
            inactive = part_of(instance, config);
            if (inactive && inactive->pending_node != MU_STATE_NONE &&
                inactive->pending_node != node) {
                inactive = NULL;
            }
        }
    }
    if (!found && !is_doubled && !is_surplus_node(sched, node, clone)) {
        found = inactive;
    }
    /* Without the need for fencing, what is on a lost node shall not use up
     * an instance that could be started elsewhere. */
    if (found && !requires_fencing(found) &&
        (!sched->nodes[node].is_online || sched->nodes[node].is_unclean) &&
        clone->traits->clone_max < (int32_t)sched->nodes_count) {
        found = NULL;
    }
    if (!found) {
        /* An extra instance that the node has already, or a new one. */
        for (uint32_t i = 0; i < clone->children_count && !found; i++) {
            uint32_t active_node;

            if (clone->children[i]->is_removed &&
                (!is_active_anywhere(clone->children[i], &active_node) ||
                 active_node == node)) {
                found = part_of(clone->children[i], config);
                /* Another record would rename the stop that a migration still needs. */
                if (found && (found->running_on.count > 0 || found->dangling)) {
                    found = NULL;
                }
            }
        }
    }
    if (!found) {
        found = part_of(setup_extra_instance(sched, clone), config);
    }
    return found;
}

/* A change of replicas-per-host adds or removes the number in the name of 'instance'. It keeps the
 * name that its agent knows until it has stopped; see bundle_plan.c. If the node has records under
 * both names, the former one is that of a removed resource. */
static struct mu_sched_resource *
former_name_adopt(struct mu_sched_resource *instance, const struct mu_status_node *node,
                  const char *name)
{
    if (strcmp(instance->name, name) != 0 &&
        MU_ANY(one, node->resources, node->resources_count, strcmp(one->id, instance->name) == 0)) {
        return NULL;
    }
    instance->name = instance->known_as = name;
    return instance;
}

struct mu_sched_resource *
mu_setup_find_known(struct mu_sched *sched, uint32_t node,
                    const struct mu_status_resource *known, uint32_t at)
{
    const struct mu_sched_replica *replica = sched->nodes[node].replica;
    struct mu_sched_resource *resource = setup_find_at(sched, known->id, at);
    struct mu_sched_resource *clone;
    uint32_t config;
    bool is_numbered;

    if (replica && replica->instance &&
        config_find(sched, known->id) == replica->instance->config) {
        if (sched->nodes[node].is_live && !(sched->flags & MU_SCHED_BARE)) {
            return former_name_adopt(replica->instance, sched->nodes[node].status, known->id);
        }
        if (!replica->instance->is_unique) {
            replica->instance->known_as = known->id;
            return replica->instance;
        }
    }
    if (resource && resource->kind != MU_RESOURCE_PRIMITIVE) {
        return NULL;
    }
    if (resource && resource->config == MU_STATE_NONE) {
        return resource; /* Removed, and seen on another node before. */
    }
    if (resource) {
        clone = mu_state_clone_of(resource);
        if (!clone || clone->is_unique) {
            return resource;
        }
        config = resource->config;
    } else {
        config = config_find(sched, known->id);
        if (config == MU_STATE_NONE || !sched->by_config[config]) {
            return NULL;
        }
        clone = mu_state_clone_of(sched->by_config[config]);
        if (!clone || clone->is_unique) {
            return NULL;
        }
    }
    if (clone->bundle) {
        return NULL; /* It is not in a replica there. */
    }
    /* A numbered instance is stopped as an extra one. An unmanaged one counts for clone-max. */
    is_numbered = runs_under_number(sched, known);
    resource = anonymous_find(sched, node, clone, config,
                              is_numbered && sched->traits[config].is_managed &&
                                  !sched->traits[config].is_in_maintenance &&
                                  !sched->is_maintenance && !sched->nodes[node].is_in_maintenance);
    if (resource) {
        resource->known_as = known->id;
        if ((resource->is_removed || is_numbered) && strcmp(known->id, resource->name) != 0) {
            resource->name = known->id; /* It is stopped under its name. */
        }
    }
    return resource;
}

bool
mu_setup_may_pair(struct mu_sched *sched, const char *id, uint64_t count)
{
    if (count > MU_PAIRS_COUNT_MAX - sched->pairs_count) {
        mu_explain_warn(sched,
                        mu_text_make(sched->arena,
                                     "constraint \"%s\" is ignored: it expands "
                                     "to too many pairs of resources; split "
                                     "its resource sets",
                                     id));
        return false;
    }
    sched->pairs_count += (uint32_t)count;
    return true;
}
