/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "drill/drill.h"

#include "base/limits.h"
#include "base/text.h"
#include "drill/json.h"
#include "explain/annotate.h"
#include "model/config_bundle.h"
#include "model/ip_params.h"
#include "model/names.h"
#include "model/params.h"
#include "model/stateless.h"

enum { INTERVAL_MIN_MS = 60000, TIMEOUT_MAX_MS = 120000 };

/* Agents whose start creates what the validation of later resources requires. */
static const char suppliers[] =
    "LVM LVM-activate Raid1 ZFS crypt drbd iSCSITarget iface-bridge iface-macvlan iface-vlan iscsi "
    "lvmlockd mdraid nfsserver nvmet-subsystem openstack-cinder-volume gcp-pd-move rbd vdo-vol "
    "clvm controld";
/* The same for services, as systemd units or init scripts. */
static const char supplying_services[] =
    "containerd docker iscsid libvirtd multipathd open-iscsi tgt";

static size_t
matrix_index(const struct mu_drill_scope *scope, uint32_t resource, uint32_t node)
{
    return (size_t)resource * scope->snapshot->status->nodes_count + node;
}

bool
mu_drill_covers_resource(const struct mu_config *config, uint32_t resource)
{
    const struct mu_config_resource *one = &config->resources[resource];

    return one->kind == MU_RESOURCE_BUNDLE ||
           (one->kind == MU_RESOURCE_PRIMITIVE && one->agent_class != MU_AGENT_FENCE &&
            one->remote_node == MU_CONFIG_NONE &&
            mu_config_bundle_of(config, resource) == MU_CONFIG_NONE);
}

bool
mu_drill_is_protected(const struct mu_config *config, uint32_t resource)
{
    const struct mu_config_resource *one = &config->resources[resource];
    const struct mu_config_resource *group =
        one->parent == MU_CONFIG_NONE ? NULL : &config->resources[one->parent];
    const char *rest;

    if (!group || group->kind != MU_RESOURCE_GROUP || group->parent != MU_CONFIG_NONE ||
        strncmp(one->id, group->id, strlen(group->id)) != 0) {
        return false;
    }
    rest = one->id + strlen(group->id);
    return mu_drill_is_volume(one->provider, one->type) ||
           (mu_text_equal_or_null(one->class_name, "systemd") &&
            (mu_text_equal(rest, "-service") ||
             (*rest == '-' && mu_text_equal_or_null(strrchr(rest, '.'), ".service"))));
}

static void
dependency_edge_add(struct mu_drill_scope *scope, struct mu_drill_edge edge)
{
    if (edge.dependent != MU_CONFIG_NONE && edge.primary != MU_CONFIG_NONE) {
        *mu_vec_add(scope->arena, &scope->edges) = edge;
    }
}

/* A set is ordered after the previous set, but colocated with the next one. */
static void
set_dependencies_add(struct mu_drill_scope *scope, const struct mu_config_set *sets, uint32_t count,
                     bool is_order)
{
    for (uint32_t i = 0; i < count; i++) {
        uint32_t other = is_order ? i - 1 : i + 1;

        for (uint32_t k = 0; k < sets[i].resources_count; k++) {
            struct mu_drill_edge edge = {sets[i].resources[k], MU_CONFIG_NONE, !is_order, is_order};

            if (k > 0 && sets[i].is_sequential) {
                edge.primary = sets[i].resources[k - 1];
                dependency_edge_add(scope, edge);
            }
            for (uint32_t m = 0; other < count && m < sets[other].resources_count; m++) {
                edge.primary = sets[other].resources[m];
                dependency_edge_add(scope, edge);
            }
        }
    }
}

static void
dependency_graph_build(struct mu_drill_scope *scope)
{
    const struct mu_config *config = scope->snapshot->config;

    for (uint32_t i = 0; i < config->resources_count; i++) {
        uint32_t parent = config->resources[i].parent;

        dependency_edge_add(scope, (struct mu_drill_edge){i, parent, true, false});
        if (parent != MU_CONFIG_NONE && config->resources[parent].kind == MU_RESOURCE_GROUP &&
            i > config->resources[parent].first_child) {
            dependency_edge_add(scope, (struct mu_drill_edge){i, i - 1, true, true});
        }
    }
    for (uint32_t i = 0; i < config->colocations_count; i++) {
        const struct mu_config_colocation *one = &config->colocations[i];

        if (one->score >= MU_SCORE_INFINITY && !one->node_attribute) {
            dependency_edge_add(scope,
                                (struct mu_drill_edge){one->dependent, one->primary, true, false});
            set_dependencies_add(scope, one->sets, one->sets_count, false);
        }
    }
    for (uint32_t i = 0; i < config->orders_count; i++) {
        const struct mu_config_order *one = &config->orders[i];

        dependency_edge_add(scope, (struct mu_drill_edge){one->then, one->first, false, true});
        set_dependencies_add(scope, one->sets, one->sets_count, true);
    }
}

/* In an opt-in cluster, the scheduler has no score for a node that no constraint enables. */
static void
bans_read(struct mu_drill_scope *scope, const struct mu_plan *plan)
{
    for (uint32_t i = 0; i < plan->instances_count; i++) {
        const struct mu_plan_instance *one = &plan->instances[i];

        for (uint32_t k = 0; one->scores && one->config != MU_CONFIG_NONE && k < plan->nodes_count;
             k++) {
            scope->is_banned[matrix_index(scope, one->config, k)] = one->scores[k] == INT32_MIN;
        }
    }
    for (uint32_t i = 0; i < plan->reasons_count; i++) {
        const struct mu_plan_reason *one = &plan->reasons[i];
        uint32_t resource = plan->instances[one->instance].config;

        if ((one->kind == MU_REASON_EXCLUSIVE || one->kind == MU_REASON_MEMBERS_ONLY) &&
            resource != MU_CONFIG_NONE && one->node != MU_PLAN_NONE) {
            scope->is_banned[matrix_index(scope, resource, one->node)] = true;
        }
    }
    for (uint32_t i = 0; i < plan->bans_count; i++) {
        const struct mu_plan_ban *ban = &plan->bans[i];

        if (ban->score <= -MU_SCORE_INFINITY && !ban->is_promoted_only) {
            scope->is_banned[matrix_index(scope, ban->resource, ban->node)] = true;
        }
    }
}

static void
bans_propagate(struct mu_drill_scope *scope, uint32_t node)
{
    for (bool is_changed = true; is_changed;) {
        is_changed = false;
        for (size_t i = 0; i < scope->edges.count; i++) {
            const struct mu_drill_edge *edge = &scope->edges.items[i];
            bool *is_banned = &scope->is_banned[matrix_index(scope, edge->dependent, node)];

            if (edge->is_colocated && !*is_banned &&
                scope->is_banned[matrix_index(scope, edge->primary, node)]) {
                *is_banned = true;
                is_changed = true;
            }
        }
    }
}

struct mu_drill_scope *
mu_drill_scope_make(struct mu_arena *arena, const struct mu_snapshot *snapshot)
{
    const struct mu_plan *plan = mu_annotate_plan(arena, snapshot, MU_SCHED_BANS);
    size_t count = (size_t)snapshot->config->resources_count * snapshot->status->nodes_count + 1;
    struct mu_drill_scope *scope = mu_arena_new(arena, struct mu_drill_scope, 1);

    *scope = (struct mu_drill_scope){.arena = arena,
                                     .snapshot = snapshot,
                                     .roles = mu_arena_new(arena, enum mu_role, count),
                                     .is_banned = mu_arena_new(arena, bool, count)};
    for (uint32_t i = 0; i < plan->before_count; i++) {
        const struct mu_plan_placement *place = &plan->before[i];

        if (place->primitive != MU_CONFIG_NONE && place->node != MU_PLAN_NONE) {
            scope->roles[matrix_index(scope, place->primitive, place->node)] = place->role;
        }
    }
    dependency_graph_build(scope);
    bans_read(scope, plan);
    for (uint32_t i = 0; i < snapshot->status->nodes_count; i++) {
        bans_propagate(scope, i);
    }
    return scope;
}

const char *
mu_drill_describe_change(const struct mu_drill_scope *scope, uint32_t resource,
                         const struct mu_snapshot *now, struct mu_arena *arena)
{
    const struct mu_drill_scope *next = mu_drill_scope_make(arena, now);
    const char *id = scope->snapshot->config->resources[resource].id;
    uint32_t index = mu_config_find_resource(now->config, id);

    for (uint32_t i = 0; i < now->status->flights_count; i++) {
        const struct mu_op *op = &now->status->flights[i].op;

        if (op->resource && mu_text_is_instance(op->resource, id) &&
            mu_names_is_among(op->name, "start stop promote demote migrate_to migrate_from")) {
            return mu_text_make(arena,
                                "a %s operation of the resource is in progress; run \"muster "
                                "wait\" and repeat the drill, or \"muster why %s\" if the "
                                "operation keeps failing",
                                op->name, id);
        }
    }
    if (index == MU_CONFIG_NONE ||
        now->status->nodes_count != scope->snapshot->status->nodes_count) {
        return "the configuration changed during the drill; repeat the drill";
    }
    if (memcmp(&scope->roles[matrix_index(scope, resource, 0)],
               &next->roles[matrix_index(next, index, 0)],
               now->status->nodes_count * sizeof(*next->roles)) == 0) {
        return NULL;
    }
    if (mu_drill_find_reference_node(next, index) == MU_CONFIG_NONE) {
        return mu_text_make(arena,
                            "the resource is not running: it stopped or failed during the drill; "
                            "run \"muster why %s\"",
                            id);
    }
    return "the resource started, moved or changed its role during the drill; run \"muster wait\" "
           "and repeat the drill";
}

uint32_t
mu_drill_find_reference_node(const struct mu_drill_scope *scope, uint32_t resource)
{
    enum mu_role highest = MU_ROLE_STOPPED;
    uint32_t found = MU_CONFIG_NONE;

    for (uint32_t i = 0; i < scope->snapshot->status->nodes_count; i++) {
        if (scope->roles[matrix_index(scope, resource, i)] > highest) {
            highest = scope->roles[matrix_index(scope, resource, i)];
            found = i;
        }
    }
    return found;
}

bool
mu_drill_is_standby_candidate(const struct mu_drill_scope *scope, uint32_t resource, uint32_t node)
{
    const struct mu_config *config = scope->snapshot->config;
    uint32_t index = scope->snapshot->status->nodes[node].config_node;
    enum mu_role role = scope->roles[matrix_index(scope, resource, node)];

    if (index != MU_CONFIG_NONE && (config->nodes[index].remote_kind == MU_REMOTE_KIND_BUNDLE ||
                                    config->nodes[index].container == resource)) {
        return false;
    }
    return !scope->is_banned[matrix_index(scope, resource, node)] && role != MU_ROLE_STARTED &&
           role != MU_ROLE_PROMOTED;
}

/* Advances '*index' to the next unmarked part of 'outer'. Returns false if there is none. */
static bool
unmarked_member_find(const struct mu_config *config, const bool *is_marked, uint32_t outer,
                     uint32_t *index)
{
    while (*index < config->resources_count &&
           (is_marked[*index] || !mu_config_is_descendant(config, *index, outer))) {
        ++*index;
    }
    return *index < config->resources_count;
}

/* Marks the resources that start before 'resource'. */
static const bool *
prerequisites_mark(const struct mu_drill_scope *scope, uint32_t resource, struct mu_arena *arena)
{
    const struct mu_config *config = scope->snapshot->config;
    bool *is_marked = mu_arena_new(arena, bool, config->resources_count);
    MU_VEC(uint32_t) queue = {0};

    *mu_vec_add(arena, &queue) = resource;
    for (size_t at = 0; at < queue.count; at++) {
        for (size_t i = 0; i < scope->edges.count; i++) {
            const struct mu_drill_edge *edge = &scope->edges.items[i];
            bool applies = edge->is_ordered &&
                           mu_config_is_descendant(config, queue.items[at], edge->dependent);

            for (uint32_t k = 0;
                 applies && unmarked_member_find(config, is_marked, edge->primary, &k);) {
                is_marked[k] = true;
                *mu_vec_add(arena, &queue) = k;
            }
        }
    }
    return is_marked;
}

static struct mu_params_context
params_context_make(const struct mu_snapshot *snapshot, uint32_t resource, uint32_t node)
{
    return (struct mu_params_context){.config = snapshot->config,
                                      .resource = resource,
                                      .node = &snapshot->status->nodes[node],
                                      .now_ms = snapshot->now_ms};
}

/* Returns the path that a resource provides, or null. A mount unit is named after its path. */
static const char *
resource_mount_path(const struct mu_params_context *context, struct mu_arena *arena)
{
    const char *type = context->config->resources[context->resource].type;
    const char *suffix = strrchr(type, '.');
    struct mu_text_buffer path;

    if (mu_names_is_among(type, "Filesystem symlink")) {
        return mu_params_lookup_param(context,
                                      mu_text_equal(type, "symlink") ? "link" : "directory");
    }
    if (!mu_text_equal_or_null(suffix, ".mount")) {
        return NULL;
    }
    mu_text_buffer_init(&path, arena);
    mu_text_buffer_add(&path, "/");
    for (; type < suffix; type++) {
        if (strncmp(type, "\\x2d", 4) == 0) {
            mu_text_buffer_add(&path, "-");
            type += 3;
        } else {
            mu_text_buffer_append(&path, *type == '-' ? "/" : type, 1);
        }
    }
    return path.data;
}

/* Route validates that its gateway is reachable, which it might be only from a floating address. */
static bool
provides_dependency(const struct mu_config_resource *first, const struct mu_config_resource *then,
                    struct mu_arena *arena)
{
    if (first->agent_class != MU_AGENT_OCF &&
        mu_names_is_among(mu_arena_strndup(arena, first->type, strcspn(first->type, ".")),
                          supplying_services)) {
        return true;
    }
    return mu_names_is_among(first->type, suppliers) ||
           (mu_text_equal(then->type, "Route") &&
            (mu_ip_params_is_address_type(first->type) || mu_text_equal(first->type, "Route")));
}

static const char *
dependency_provider_find(const struct mu_drill_scope *scope, uint32_t resource, uint32_t node,
                         struct mu_arena *arena)
{
    const struct mu_params_context context = params_context_make(scope->snapshot, resource, node);
    const struct mu_config_resource *resources = context.config->resources;
    const bool *is_prerequisite = prerequisites_mark(scope, resource, arena);
    const char *device = mu_params_lookup_param(&context, "device");
    /* The device of a DRBD secondary exists, but its labels and volumes cannot be read. */
    bool needs_primary = mu_names_is_among(resources[resource].type, suppliers) ||
                         (device && strncmp(device, "/dev/drbd", strlen("/dev/drbd")) != 0);

    for (uint32_t i = 0; i < context.config->resources_count; i++) {
        enum mu_role role = scope->roles[matrix_index(scope, i, node)];

        if (is_prerequisite[i] && resources[i].kind == MU_RESOURCE_PRIMITIVE &&
            provides_dependency(&resources[i], &resources[resource], arena) &&
            (role <= MU_ROLE_STOPPED || (role == MU_ROLE_UNPROMOTED && needs_primary))) {
            return resources[i].id;
        }
    }
    return NULL;
}

static void
volume_mounts_add(struct mu_drill_site *site, const struct mu_params_context *context,
                  struct mu_arena *arena)
{
    char *directories = mu_arena_strdup(arena, mu_params_lookup_param(context, "directories"));

    for (const char *path; (path = strsep(&directories, " "));) {
        if (*path) {
            *mu_vec_add(arena, &site->mounts) = path;
        }
    }
}

struct mu_drill_site
mu_drill_node_context_make(const struct mu_drill_scope *scope, uint32_t resource, uint32_t node,
                           struct mu_arena *arena)
{
    struct mu_params_context context = params_context_make(scope->snapshot, resource, node);
    const char *accepted = mu_params_meta(&context, "drill-accept", NULL);
    struct mu_drill_site site = {
        .supplier = dependency_provider_find(scope, resource, node, arena),
        .accepted = accepted ? accepted : "",
        .node = context.node->name,
        .is_stateless = mu_stateless_applies(context.config, resource, context.now_ms),
        .is_active = scope->roles[matrix_index(scope, resource, node)] > MU_ROLE_STOPPED};

    for (uint32_t i = 0; i < context.config->resources_count; i++) {
        const struct mu_config_resource *other = &context.config->resources[i];
        const char *value;

        if (i == resource || other->kind != MU_RESOURCE_PRIMITIVE ||
            scope->roles[matrix_index(scope, i, node)] > MU_ROLE_STOPPED) {
            continue;
        }
        context.resource = i;
        value = resource_mount_path(&context, arena);
        if (value && *value) {
            *mu_vec_add(arena, &site.mounts) = value;
        }
        if (mu_drill_is_volume(other->provider, other->type)) {
            volume_mounts_add(&site, &context, arena);
        }
        if (mu_ip_params_is_address_type(other->type)) {
            value = mu_params_lookup_param(&context, "ip");
            value = value ? value : mu_params_lookup_param(&context, "ipv6addr");
            if (value && *value) {
                *mu_vec_add(arena, &site.addresses) = value;
            }
        }
    }
    return site;
}

static json_t *
pairs_to_json(const struct mu_pair *pairs, uint32_t count)
{
    json_t *object = json_object();

    for (uint32_t i = 0; i < count; i++) {
        mu_drill_set_text(object, pairs[i].name, pairs[i].value);
    }
    return object;
}

json_t *
mu_drill_resource_to_json(const struct mu_snapshot *snapshot, uint32_t resource, uint32_t node,
                          struct mu_arena *arena)
{
    const struct mu_params_context context = params_context_make(snapshot, resource, node);
    const struct mu_config_resource *one = &snapshot->config->resources[resource];
    struct mu_params params;

    mu_params_resolve(arena, &context, "start", 0, &params);
    if (params.timeout_ms <= 0 || params.timeout_ms > TIMEOUT_MAX_MS) {
        params.timeout_ms = TIMEOUT_MAX_MS;
    }
    return json_pack("{s:s, s:s, s:s?, s:s, s:o, s:o, s:I, s:s?, s:b}", "node", context.node->name,
                     "class", one->class_name, "provider", one->provider, "type", one->type,
                     "params", pairs_to_json(params.params, params.params_count), "meta",
                     pairs_to_json(params.meta, params.meta_count), "timeout_ms",
                     (json_int_t)params.timeout_ms, "files",
                     mu_params_meta(&context, "drill-files", NULL), "protected",
                     mu_drill_is_protected(snapshot->config, resource));
}

int64_t
mu_drill_interval_ms(const struct mu_config *config)
{
    const char *text = mu_config_option(config, "drill-interval");
    int64_t interval_ms;

    if (!text || mu_text_parse_duration(text, &interval_ms) < 0 || interval_ms <= 0) {
        return 0;
    }
    return interval_ms < INTERVAL_MIN_MS ? INTERVAL_MIN_MS : interval_ms;
}
