/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "replica/removed.h"

#include <string.h>

#include "base/array.h"
#include "base/size.h"
#include "base/text.h"
#include "base/value.h"
#include "model/config_bundle.h"
#include "model/lookup.h"
#include "model/status_edit.h"
#include "replica/earlier.h"
#include "replica/evidence.h"
#include "replica/feature.h"
#include "replica/former_agent.h"
#include "replica/remotes.h"
#include "replica/safety.h"
#include "replica/unproven.h"
#include "sched/plan_limit.h"
#include "sched/sched.h"
#include "wire/delta.h"

static const size_t SCRATCH_SIZE_MAX = MU_SIZE_GIB(4);

/* Maximum configurations that are committed before the list is stored. */
enum { LATE_COUNT_MAX = 4 };

/* The stored size of a row without its strings. */
enum { ROW_SIZE = 5 * sizeof(uint64_t) };

/* Two thirds of the room beside a promise; see node/storage.c. */
enum { RESERVE_SIZE_MAX = 16 << 10 };

struct mu_removed
mu_removed_list_primitives(struct mu_arena *arena, const struct mu_config *config, bool has_implied)
{
    struct mu_removed list = {NULL, 0};

    if (!config) {
        return list;
    }
    list.items = mu_arena_new(arena, struct mu_state_removed, config->resources_count + 1);
    for (uint32_t i = 0; i < config->resources_count; i++) {
        const struct mu_config_resource *resource = &config->resources[i];
        const char *provider = resource->provider ? resource->provider : "";

        if (resource->kind != MU_RESOURCE_PRIMITIVE || resource->agent_class == MU_AGENT_FENCE ||
            (resource->is_implied && !has_implied)) {
            continue;
        }
        list.items[list.count++] =
            (struct mu_state_removed){.resource = mu_arena_strdup(arena, resource->id),
                                      .agent_class = resource->agent_class,
                                      .class_name = mu_arena_strdup(arena, resource->class_name),
                                      .provider = mu_arena_strdup(arena, provider),
                                      .type = mu_arena_strdup(arena, resource->type)};
    }
    return list;
}

/* The state of a node that has not been seen since the cold start is unknown: its daemon, like all
 * others, might only have restarted. */
static bool
node_may_run_resources(const struct mu_state_node *node)
{
    if (node->state == MU_NODE_STATE_UNKNOWN) {
        return true;
    }
    return node->state != MU_NODE_STATE_DOWN && node->has_run;
}

struct mu_agent_spec
mu_removed_get_agent(const struct mu_state_removed *removed)
{
    return (struct mu_agent_spec){
        .class_name = removed->class_name, .provider = removed->provider, .type = removed->type};
}

bool
mu_removed_has_agent(const struct mu_state_removed *removed, const struct mu_agent_spec *agent)
{
    return strcmp(removed->type, agent->type) == 0 &&
           strcmp(removed->provider, agent->provider) == 0 &&
           strcmp(removed->class_name, agent->class_name) == 0;
}

static struct mu_state_history
history_key_make(const struct mu_state_removed *removed, const struct mu_state_node *node)
{
    return (struct mu_state_history){.node_id = node->id,
                                     .op.resource = removed->resource,
                                     .slot = MU_SLOT_LAST,
                                     .op.name = "monitor"};
}

/* A member's history is reliable. A partitioned node might have continued with its old
 * configuration. */
static bool
is_history_reliable(const struct mu_state *state, const struct mu_state_node *node,
                    const struct mu_state_history *row)
{
    bool is_running = row && row->rc == 0 && strcmp(row->op.name, "stop") != 0;

    return row && (is_running || mu_state_is_reachable(state, node->id));
}

static bool
was_revision_applied(const struct mu_revision *revision)
{
    return strcmp(revision->author.program, MU_REVISION_KEPT) != 0;
}

static const struct mu_config *
last_config_with_resource(struct mu_arena *arena, const struct mu_state *state,
                          const char *resource, const struct mu_agent_spec *agent, size_t *budget)
{
    const struct mu_revisions *log = &state->revisions;

    for (uint32_t i = log->count; i > 1; i--) {
        const struct mu_config *config;

        if (!was_revision_applied(&log->items[i - 2])) {
            continue;
        }
        config = mu_earlier_read(arena, state, &log->items[i - 2], budget);
        if (!config || mu_evidence_is_defined(config, resource, agent)) {
            return config;
        }
    }
    return NULL;
}

const struct mu_config *
mu_removed_read_config(struct mu_arena *arena, const struct mu_state *state, const char *resource,
                       const struct mu_agent_spec *agent)
{
    size_t budget = MU_EARLIER_SIZE_MAX + state->config_xml.size;

    return last_config_with_resource(arena, state, resource, agent, &budget);
}

/* The last configuration that had a removed resource. It is read only on demand, and
 * serves all resources that were removed with it. */
struct origin {
    struct mu_arena arena;
    const struct mu_config *config; /* Null: none was read. */
    const struct mu_plan *probes;   /* Null: not made yet. */
    const struct mu_status *status; /* The nodes of 'probes'. */
    size_t budget;
    bool is_cold; /* No node has a record. */
};

static void
former_config_init(struct origin *origin, const struct mu_state *state)
{
    *origin = (struct origin){.budget = MU_EARLIER_SIZE_MAX + state->config_xml.size};
    mu_arena_init(&origin->arena, SCRATCH_SIZE_MAX);
}

/* Returns the index of 'resource' in origin->config, or MU_CONFIG_NONE when the log
 * does not reach back to it. */
static uint32_t
former_config_find_resource(struct origin *origin, const struct mu_state *state,
                            const char *resource)
{
    if (mu_state_find_primitive(origin->config, resource) == MU_CONFIG_NONE) {
        mu_arena_reset(&origin->arena);
        origin->probes = NULL;
        origin->config =
            last_config_with_resource(&origin->arena, state, resource, NULL, &origin->budget);
        mu_state_resolve_options(state, origin->config);
    }
    return mu_state_find_primitive(origin->config, resource);
}

/* Asks the scheduler what it would probe if all nodes had just joined. */
static void
former_config_plan_probes(struct origin *origin, const struct mu_state *state)
{
    struct mu_state fresh = {.config = origin->config,
                             .nodes = mu_arena_copy(&origin->arena, state->nodes,
                                                    state->nodes_count * sizeof(*state->nodes)),
                             .nodes_count = state->nodes_count,
                             .remotes_count = state->remotes_count,
                             .is_quorate = true};
    const struct mu_snapshot *snapshot;

    for (uint32_t i = 0; i < fresh.nodes_count; i++) {
        struct mu_state_node *node = &fresh.nodes[i];

        node->state = MU_NODE_STATE_ACTIVE;
        /* A plan has no probes for a node that it fences, but the fencing might never happen. */
        if (mu_state_get_attribute(node, "terminate") &&
            mu_state_level(state) >= MU_FEATURE_REMOVAL_IN_FENCING) {
            node->attributes =
                mu_status_put_attribute(&origin->arena, node->attributes, &node->attributes_count,
                                        &(struct mu_pair){.name = "terminate"});
        }
    }
    snapshot = mu_state_make_snapshot(&fresh, 0, state->wall_ms, &origin->arena);
    origin->status = snapshot->status;
    /* A member of release 0.4 has no limit but its memory, and must get the same result. */
    origin->probes = mu_sched_plan(
        &origin->arena, snapshot,
        mu_plan_limit_estimate(&origin->arena, snapshot).exceeds_memory ? 0 : MU_SCHED_UNLIMITED);
}

/* Returns whether the configuration forbade a probe of 'resource' on 'node'. Without any probes
 * only the record of an active member shows where it does not run. */
static bool
is_discovery_disabled(struct origin *origin, const struct mu_state *state,
                      const struct mu_state_node *node, const char *resource)
{
    uint32_t primitive = former_config_find_resource(origin, state, resource);

    if (primitive != MU_CONFIG_NONE &&
        !mu_safety_may_probe(state, origin->config, primitive, node)) {
        return true;
    }
    if (primitive == MU_CONFIG_NONE || mu_safety_is_probed_everywhere(origin->config, primitive)) {
        return false;
    }
    if (!origin->config->options.enable_startup_probes) {
        return node->state == MU_NODE_STATE_ACTIVE && !origin->is_cold;
    }
    if (!origin->probes) {
        former_config_plan_probes(origin, state);
    }
    for (uint32_t i = 0; i < origin->probes->actions_count; i++) {
        const struct mu_action *action = &origin->probes->actions[i];

        if (action->task == MU_TASK_MONITOR && action->op.interval_ms == 0 &&
            action->primitive == primitive && action->node != MU_PLAN_NONE &&
            strcmp(origin->status->nodes[action->node].name, node->name) == 0) {
            return false;
        }
    }
    return !origin->probes->suspension;
}

/* Records 'removed' as active on 'node', unless it cannot have run there. 'last' is
 * what was recorded before, or null. */
static void
presume_active(struct origin *origin, struct mu_state *state, const struct mu_state_node *node,
               const struct mu_state_removed *removed, const struct mu_state_history *last)
{
    const struct mu_state_history key = history_key_make(removed, node);
    bool is_held = last && mu_evidence_get_activity(state, last) == MU_HOLD_YES;
    bool has_evidence = is_held && !mu_evidence_is_activity_unproven(state, last);
    const struct mu_agent_spec agent =
        has_evidence && mu_state_level(state) >= MU_FEATURE_FORMER_AGENT
            ? last->agent
            : mu_removed_get_agent(removed);
    struct mu_state_history *put;

    if (mu_state_level(state) >= MU_FEATURE_RULES_0_3 && !is_held &&
        (last && last->rc == MU_RC_NOT_INSTALLED
             ? strcmp(last->agent.type, removed->type) == 0
             : is_discovery_disabled(origin, state, node, removed->resource))) {
        return;
    }
    put = mu_state_put_history(state, &key);
    if (!has_evidence) {
        mu_evidence_mark_presumed(state, put);
    }
    put->rc = put->expected_rc = 0;
    put->status = MU_OP_STATUS_DONE;
    put->agent_class = removed->agent_class;
    put->agent.class_name = mu_state_text(state, agent.class_name);
    put->agent.provider = mu_state_text(state, agent.provider);
    put->agent.type = mu_state_text(state, agent.type);
    put->call_id = state->next_call_id++;
    put->changed_ms = state->wall_ms;
}

void
mu_removed_presume_active(struct mu_state *state, const struct mu_state_node *node,
                          const struct mu_state_history *like)
{
    const struct mu_state_removed removed = {.resource = like->op.resource,
                                             .agent_class = like->agent_class,
                                             .class_name = like->agent.class_name,
                                             .provider = like->agent.provider,
                                             .type = like->agent.type};
    struct origin origin;

    former_config_init(&origin, state);
    presume_active(&origin, state, node, &removed, like->node_id == node->id ? like : NULL);
    mu_arena_done(&origin.arena);
}

/* A node has one record of a resource, so its agents take turns, in the order of the list. */
static const struct mu_state_removed *
first_agent_find(const struct mu_state *state, uint32_t node_id,
                 const struct mu_state_removed *removed)
{
    const struct mu_state_removed *first = MU_FIND(item, state->removed, state->removed_count,
                                                   strcmp(item->resource, removed->resource) == 0 &&
                                                       !mu_removed_is_connection(state, item));

    return first && mu_state_level(state) >= MU_FEATURE_FORMER_AGENT &&
                   !mu_removed_is_connection(state, removed) &&
                   !mu_former_agent_is_exempt(state, node_id, removed->resource)
               ? first
               : removed;
}

bool
mu_removed_presume_next_agent(struct mu_state *state, const struct mu_state_history *stop)
{
    const struct mu_state_node *node = mu_state_find_node(state, stop->node_id);
    const struct mu_state_removed *next = NULL;

    if (!node || !node_may_run_resources(node) || strcmp(stop->op.name, "stop") != 0 ||
        mu_state_level(state) < MU_FEATURE_FORMER_AGENT ||
        mu_state_find_primitive(state->config, stop->op.resource) != MU_CONFIG_NONE) {
        return false;
    }
    for (uint32_t i = state->removed_count; i-- > 0;) {
        const struct mu_state_removed *item = &state->removed[i];
        struct origin origin;

        if (strcmp(item->resource, stop->op.resource) != 0 ||
            mu_removed_is_connection(state, item)) {
            continue;
        }
        if (!mu_removed_has_agent(item, &stop->agent)) {
            next = item;
            continue;
        }
        if (next) {
            (void)mu_state_forget(
                state, &(struct mu_state_filter){.node_id = node->id, .resource = next->resource});
            former_config_init(&origin, state);
            presume_active(&origin, state, node, next, NULL);
            mu_arena_done(&origin.arena);
        }
        return next != NULL;
    }
    return false;
}

static void
presume_active_if_unknown(struct origin *origin, struct mu_state *state,
                          const struct mu_state_node *node, const struct mu_state_removed *removed)
{
    const struct mu_state_history row = history_key_make(removed, node);
    const struct mu_state_history *last = mu_state_find_history(state, &row);

    if (node_may_run_resources(node) && !is_history_reliable(state, node, last)) {
        presume_active(origin, state, node, first_agent_find(state, node->id, removed), last);
    }
}

/* The resource counts as active wherever its state is unknown, so that it is stopped. */
static void
presume_active_where_unknown(struct origin *origin, struct mu_state *state,
                             const struct mu_state_removed *removed)
{
    if (mu_state_level(state) >= MU_FEATURE_NUMBERED_HISTORY
            ? !mu_removed_is_unconfigured(state, removed->resource)
            : mu_removed_is_former_agent(state, removed)) {
        return; /* It is still probed. */
    }
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        presume_active_if_unknown(origin, state, &state->nodes[i], removed);
    }
}

bool
mu_removed_is_connection(const struct mu_state *state, const struct mu_state_removed *removed)
{
    return mu_remotes_is_connection(
        state, &(struct mu_agent_spec){.provider = removed->provider, .type = removed->type});
}

bool
mu_removed_is_former_agent(const struct mu_state *state, const struct mu_state_removed *removed)
{
    const struct mu_agent_spec agent = mu_removed_get_agent(removed);

    return mu_evidence_is_other_agent(state->config, removed->resource, &agent) &&
           !mu_removed_is_connection(state, removed);
}

int32_t
mu_removed_count_instances(const struct mu_state *state, const struct mu_config *config,
                           uint32_t primitive)
{
    const struct mu_params_context clone = {
        .config = config, .resource = mu_lookup_clone(config, primitive), .now_ms = state->wall_ms};
    int32_t count;

    if (clone.resource == MU_CONFIG_NONE ||
        config->resources[primitive].kind != MU_RESOURCE_PRIMITIVE ||
        mu_config_bundle_of(config, primitive) != MU_CONFIG_NONE || !mu_params_is_unique(&clone)) {
        return -1;
    }
    count = mu_lookup_clone_max(config, primitive, state->wall_ms);
    if (count < 0) {
        /* A state has no nodes while it is loaded from disk. */
        count = (int32_t)(state->nodes_count > 0 ? state->nodes_count : config->nodes_count);
    }
    return count < MU_INSTANCES_COUNT_MAX ? count : MU_INSTANCES_COUNT_MAX;
}

/* Each row can cost a stop on every node, and the removal of an oversized clone must stay cheap.
 * Further instances are listed only if the history shows that they are in use. */
enum { LISTED_INSTANCES_MAX = 32 };

static bool
is_recorded_active(const struct mu_state *state, const char *id)
{
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        const struct mu_state_history *row =
            mu_evidence_find_last_op(state, state->nodes[i].id, id);

        if (row && mu_evidence_get_activity(state, row) == MU_HOLD_YES) {
            return true;
        }
    }
    return false;
}

struct mu_removed
mu_removed_list_instances(struct mu_arena *arena, const struct mu_state *state,
                          const struct mu_config *config, struct mu_removed primitives)
{
    MU_VEC(struct mu_state_removed) list = {0};

    if (mu_state_level(state) < MU_FEATURE_NUMBERED_HISTORY) {
        return primitives;
    }
    for (uint32_t i = 0; i < primitives.count; i++) {
        struct mu_state_removed row = primitives.items[i];
        const char *id = row.resource;
        const int32_t count =
            mu_removed_count_instances(state, config, mu_config_find_resource(config, id));

        if (count < 0) {
            *mu_vec_add(arena, &list) = row;
        }
        for (int32_t number = 0; number < count; number++) {
            row.resource = mu_text_make(arena, "%s:%d", id, (int)number);
            if (number < LISTED_INSTANCES_MAX || is_recorded_active(state, row.resource)) {
                *mu_vec_add(arena, &list) = row;
            }
        }
    }
    return (struct mu_removed){list.items, (uint32_t)list.count};
}

bool
mu_removed_is_unconfigured(const struct mu_state *state, const char *id)
{
    const struct mu_config *config = state->config;
    const uint32_t primitive = mu_state_find_primitive(config, id);
    int32_t count;
    bool is_instance;

    if (primitive == MU_CONFIG_NONE) {
        return true;
    }
    count = mu_removed_count_instances(state, config, primitive);
    /* An anonymous clone adopts numbered instances, as in Pacemaker. */
    if (count < 0 && strchr(id, ':') && mu_lookup_clone(config, primitive) != MU_CONFIG_NONE) {
        return false;
    }
    is_instance = mu_text_equal(config->resources[primitive].id, id)
                      ? count < 0
                      : mu_value_score(strrchr(id, ':') + 1, 0) < count;
    return !is_instance && mu_config_bundle_of(config, primitive) == MU_CONFIG_NONE &&
           mu_state_level(state) >= MU_FEATURE_NUMBERED_HISTORY;
}

/* A cold start can hand numbered rows to an earlier release, which takes them all for removed. */
static bool
is_configured(const struct mu_state *state, const struct mu_state_removed *removed)
{
    const struct mu_agent_spec agent = mu_removed_get_agent(removed);
    const uint32_t gate = mu_removed_is_connection(state, removed) ? MU_FEATURE_REPLACED_CONNECTION
                                                                   : MU_FEATURE_FORMER_AGENT;

    return !mu_removed_is_unconfigured(state, removed->resource) &&
           (!strchr(removed->resource, ':') ||
            mu_state_level(state) >= MU_FEATURE_NUMBERED_HISTORY) &&
           !(mu_evidence_is_other_agent(state->config, removed->resource, &agent) &&
             mu_state_level(state) >= gate);
}

/* What is recorded of it goes when it is stopped. A connection stands for its node. */
static bool
is_unstopped(const struct mu_state *state, const struct mu_state_removed *removed)
{
    if (mu_removed_is_connection(state, removed)) {
        const struct mu_state_node *node =
            mu_state_find_node(state, mu_state_remote_id(removed->resource));

        return node && node->is_remote &&
               (node->state != MU_NODE_STATE_DOWN || mu_unproven_has_block_on(state, node->id));
    }
    if (mu_removed_is_former_agent(state, removed)) {
        return true; /* Until mu_former_agent_drop_stopped(). */
    }
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        const struct mu_state_history *row =
            mu_evidence_find_last_op(state, state->nodes[i].id, removed->resource);

        if (state->nodes[i].state != MU_NODE_STATE_DOWN && row &&
            (mu_removed_has_agent(removed, &row->agent) || mu_evidence_is_presumed(state, row) ||
             mu_state_level(state) < MU_FEATURE_FORMER_AGENT)) {
            return true;
        }
    }
    return false;
}

static bool
list_contains(const struct mu_removed *list, const char *resource)
{
    return MU_ANY(item, list->items, list->count, strcmp(item->resource, resource) == 0);
}

/* The list of 'state' becomes what 'list' has, copied. */
static void
list_store(struct mu_state *state, const struct mu_removed *list)
{
    struct mu_state_removed *items =
        mu_arena_new(state->arena, struct mu_state_removed, (size_t)list->count + 1);

    for (uint32_t i = 0; i < list->count; i++) {
        const struct mu_state_removed *one = &list->items[i];

        items[i] = (struct mu_state_removed){.resource = mu_state_text(state, one->resource),
                                             .agent_class = one->agent_class,
                                             .class_name = mu_state_text(state, one->class_name),
                                             .provider = mu_state_text(state, one->provider),
                                             .type = mu_state_text(state, one->type)};
    }
    state->removed = items;
    state->removed_count = list->count;
}

static bool
is_stopping(const struct mu_state *state, const struct mu_state_history *row)
{
    return MU_ANY(flight, state->pending_ops, state->pending_ops_count,
                  flight->task == MU_TASK_STOP && flight->node_id == row->node_id &&
                      strcmp(flight->op.resource, row->op.resource) == 0);
}

/* The stop of a removed resource also succeeds on a node that lacks the agent. */
static bool
was_stopped_while_removed(const struct mu_state *state, const struct mu_state_history *row)
{
    return row->agent_class == MU_AGENT_OTHER && row->slot == MU_SLOT_LAST &&
           strcmp(row->op.name, "stop") == 0 && row->status == MU_OP_STATUS_DONE &&
           row->rc == MU_RC_OK && mu_state_level(state) >= MU_FEATURE_KEEP_PRESUMED;
}

/* Without 'row', a remote node that is lost before its probe would count as empty. */
static void
probe_require(struct mu_state *state, const struct mu_state_history *row)
{
    struct mu_state_node *node = mu_state_get_node(state, row->node_id);

    if (node && node->is_remote && node->state != MU_NODE_STATE_DOWN &&
        mu_evidence_get_activity(state, row) == MU_HOLD_YES &&
        mu_state_level(state) >= MU_FEATURE_READDED_PROBE) {
        node->remote.is_unprobed = true;
    }
}

/* A resource that is configured again is probed, which is better than a presumption. */
static void
presumed_history_clear(struct mu_state *state)
{
    struct mu_state_history_cursor cursor = {0};
    const struct mu_state_history *row;

    while ((row = mu_state_next_history(state, &cursor))) {
        if ((mu_evidence_is_presumed(state, row) || was_stopped_while_removed(state, row)) &&
            row->status != MU_OP_STATUS_PENDING &&
            !mu_removed_is_unconfigured(state, row->op.resource) &&
            !mu_evidence_has_former_agent(state, row) && !is_stopping(state, row)) {
            probe_require(state, row);
            (void)mu_state_forget(state, &(struct mu_state_filter){.node_id = row->node_id,
                                                                   .resource = row->op.resource});
            cursor.row--;
        }
    }
}

void
mu_removed_record_primitives(struct mu_state *state, const struct mu_removed *former)
{
    struct mu_removed list = {state->removed, 0};
    struct mu_removed gone = {former->items, 0};
    struct origin origin;

    former_config_init(&origin, state);
    for (uint32_t i = 0; i < former->count; i++) {
        if (!is_configured(state, &former->items[i])) {
            presume_active_where_unknown(&origin, state, &former->items[i]);
            if (mu_removed_is_former_agent(state, &former->items[i])) {
                mu_former_agent_reset_nodes(state, former->items[i].resource);
            }
            gone.items[gone.count++] = former->items[i];
        }
    }
    mu_arena_done(&origin.arena);
    presumed_history_clear(state);
    if (gone.count + state->removed_count == 0) {
        return;
    }
    list.items = mu_arena_new(state->arena, struct mu_state_removed,
                              (size_t)gone.count + state->removed_count + 1);
    for (uint32_t i = 0; i < state->removed_count; i++) {
        if (!is_configured(state, &state->removed[i]) && is_unstopped(state, &state->removed[i])) {
            list.items[list.count++] = state->removed[i];
        }
    }
    for (uint32_t i = 0; i < gone.count; i++) {
        if (is_unstopped(state, &gone.items[i])) {
            list.items[list.count++] = gone.items[i];
        }
    }
    list_store(state, &list);
    if (gone.count > 0) {
        state->removed_index = state->config_index;
    }
}

static bool
is_mentioned(struct mu_arena *arena, const char *xml, const char *id)
{
    return strstr(xml, mu_text_make(arena, "\"%s\"", id)) ||
           strstr(xml, mu_text_make(arena, "'%s'", id));
}

/* Returns false if 'xml' must be parsed, but is damaged or exceeds the budget. */
static bool
configured_resources_drop(struct mu_arena *arena, const struct mu_state *state, struct mu_span xml,
                          struct mu_removed *list, size_t *budget)
{
    const char *text = mu_arena_strndup(arena, (const char *)xml.data, xml.size);
    const struct mu_config *config;

    if (!MU_ANY(item, list->items, list->count, is_mentioned(arena, text, item->resource))) {
        return true;
    }
    config = xml.size <= *budget ? mu_earlier_parse(arena, state, xml) : NULL;
    if (!config) {
        return false;
    }
    *budget -= xml.size;
    MU_KEEP_IF(item, list->items, list->count,
               mu_config_find_primitive(config, item->resource) == MU_CONFIG_NONE);
    return true;
}

/* An earlier conflict counts as known, so that a second node with it changes nothing. */
bool
mu_removed_drop_configured_since(const struct mu_state *state, struct mu_removed *foreign,
                                 uint64_t index)
{
    const struct mu_revisions *log = &state->revisions;
    size_t budget = MU_EARLIER_SIZE_MAX + state->config_xml.size;
    struct mu_span xml = state->config_xml;
    struct mu_arena steps[2]; /* One holds the base of a delta, the other its target. */
    bool is_covered = false;

    mu_arena_init(&steps[0], SCRATCH_SIZE_MAX);
    mu_arena_init(&steps[1], SCRATCH_SIZE_MAX);
    for (uint32_t i = log->count; i-- > 0 && foreign->count > 0 && !is_covered;) {
        const struct mu_revision *revision = &log->items[i];
        struct mu_arena *arena = &steps[i % 2];

        mu_arena_reset(arena);
        if (!mu_revision_has_content(state, revision) ||
            (i + 1 < log->count &&
             mu_delta_apply(arena, xml, revision->delta, MU_CONFIG_SIZE_MAX, &xml) < 0) ||
            !configured_resources_drop(arena, state, xml, foreign, &budget)) {
            break;
        }
        is_covered = revision->index <= index;
    }
    mu_arena_done(&steps[0]);
    mu_arena_done(&steps[1]);
    return is_covered;
}

void
mu_removed_merge_list(struct mu_state *state, const struct mu_removed *foreign)
{
    struct mu_removed list = {NULL, state->removed_count};

    list.items = mu_arena_new(state->arena, struct mu_state_removed,
                              (size_t)list.count + foreign->count + 1);
    for (uint32_t i = 0; i < list.count; i++) {
        list.items[i] = state->removed[i];
    }
    for (uint32_t i = 0; i < foreign->count; i++) {
        if (!list_contains(&list, foreign->items[i].resource)) {
            list.items[list.count++] = foreign->items[i];
        }
    }
    list_store(state, &list);
}

static size_t
row_size(const struct mu_state_removed *row)
{
    return ROW_SIZE + strlen(row->resource) + strlen(row->class_name) + strlen(row->provider) +
           strlen(row->type);
}

static size_t
unstopped_size(const struct mu_state *state)
{
    size_t size = 0;

    for (uint32_t i = 0; i < state->removed_count; i++) {
        size += is_unstopped(state, &state->removed[i]) ? row_size(&state->removed[i]) : 0;
    }
    return size;
}

size_t
mu_removed_reserved_disk_size(const struct mu_state *state)
{
    size_t size = state->remotes_count > 0 ? unstopped_size(state) : 0;

    return size < RESERVE_SIZE_MAX ? size : RESERVE_SIZE_MAX;
}

bool
mu_removed_check_size_limit(const struct mu_state *state, const struct mu_config *config,
                            struct mu_errbuf *err)
{
    uint32_t nodes = 0;
    size_t size = 0;

    if (state->remotes_count == 0 || !state->config) {
        return true;
    }
    for (uint32_t i = 0; i < state->config->resources_count; i++) {
        const struct mu_config_resource *resource = &state->config->resources[i];
        const struct mu_state_removed row = {.resource = resource->id,
                                             .class_name = resource->class_name,
                                             .provider =
                                                 resource->provider ? resource->provider : "",
                                             .type = resource->type};

        if (resource->kind != MU_RESOURCE_PRIMITIVE || resource->agent_class == MU_AGENT_FENCE ||
            mu_config_find_primitive(config, resource->id) != MU_CONFIG_NONE) {
            continue;
        }
        if (!mu_removed_is_connection(state, &row)) {
            size += row_size(&row);
        } else if (is_unstopped(state, &row)) {
            size += row_size(&row);
            nodes++;
        }
    }
    if (nodes == 0 || size + unstopped_size(state) <= RESERVE_SIZE_MAX) {
        return true;
    }
    mu_errbuf_set(err,
                  "cannot remove so many resources together with remote, guest or bundle nodes "
                  "that are not down (%u): a restart of the cluster could lose track of them; "
                  "stop their connections, guests or bundles first, or remove fewer at a time",
                  nodes);
    return false;
}

struct mu_removed
mu_removed_list_unstopped(struct mu_arena *arena, const struct mu_state *state, size_t size_max)
{
    struct mu_removed list = {
        mu_arena_new(arena, struct mu_state_removed, (size_t)state->removed_count + 1), 0};
    size_t size = 0;

    /* Numbered instances go last: mu_removed_check_size_limit() does not count them. */
    for (int pass = 0; pass < 2; pass++) {
        for (uint32_t i = 0; i < state->removed_count && size <= size_max; i++) {
            const struct mu_state_removed *one = &state->removed[i];

            if ((strchr(one->resource, ':') != NULL) == (pass == 1) && is_unstopped(state, one)) {
                size += row_size(one);
                list.items[list.count++] = *one;
            }
        }
    }
    return list;
}

static bool
is_defined_in(const struct mu_config *config, const struct mu_state_removed *removed)
{
    const struct mu_agent_spec agent = mu_removed_get_agent(removed);

    return mu_evidence_is_defined(config, removed->resource, &agent);
}

static void
defined_drop(const struct mu_config *config, struct mu_removed *list)
{
    MU_KEEP_IF(one, list->items, list->count, !is_defined_in(config, one));
}

/* A full disk stores the list, but not the revisions that have the parameters. */
static void
lost_definitions_mark(struct mu_state *state, struct mu_arena *scratch)
{
    const struct mu_revisions *log = &state->revisions;
    size_t budget = MU_EARLIER_SIZE_MAX + state->config_xml.size; /* As for the stop itself. */
    struct mu_removed lost = {
        mu_arena_copy(scratch, state->removed, state->removed_count * sizeof(*state->removed)),
        state->removed_count};

    for (uint32_t i = log->count; i > 1 && lost.count > 0; i--) {
        const struct mu_config *config;

        if (!was_revision_applied(&log->items[i - 2])) {
            continue;
        }
        config = mu_earlier_read(scratch, state, &log->items[i - 2], &budget);
        if (!config) {
            break;
        }
        defined_drop(config, &lost);
    }
    for (uint32_t i = 0; i < lost.count; i++) {
        if (!mu_removed_is_connection(state, &lost.items[i])) {
            mu_unproven_add_removed(state, &lost.items[i]);
        }
    }
}

void
mu_removed_load(struct mu_state *state, struct mu_arena *scratch)
{
    const struct mu_revisions *log = &state->revisions;
    size_t budget = MU_EARLIER_SIZE_MAX;
    struct mu_removed list = {state->removed, 0};

    for (uint32_t i = 0; i < state->removed_count; i++) {
        if (!is_configured(state, &state->removed[i])) {
            list.items[list.count++] = state->removed[i];
        }
    }
    for (uint32_t i = 0; i < LATE_COUNT_MAX && i + 1 < log->count; i++) {
        const struct mu_revision *newer = &log->items[log->count - 1 - i];
        const struct mu_config *config;
        struct mu_removed former;
        struct mu_removed sum;

        if (newer->index <= state->removed_index) {
            break;
        }
        if (!was_revision_applied(newer - 1)) {
            continue;
        }
        config = mu_earlier_read(scratch, state, newer - 1, &budget);
        former = mu_removed_list_primitives(scratch, config, true);
        former = mu_removed_list_instances(scratch, state, config, former);
        sum.items =
            mu_arena_new(scratch, struct mu_state_removed, (size_t)list.count + former.count + 1);
        sum.count = list.count;
        if (list.count > 0) {
            memcpy(sum.items, list.items, list.count * sizeof(*list.items));
        }
        for (uint32_t k = 0; k < former.count; k++) {
            if (!is_configured(state, &former.items[k]) &&
                !list_contains(&list, former.items[k].resource)) {
                sum.items[sum.count++] = former.items[k];
            }
        }
        list = sum;
    }
    list_store(state, &list);
    if (state->removed_index > state->config_index) {
        lost_definitions_mark(state, scratch);
    }
    state->removed_index = state->config_index;
}

const struct mu_config *
mu_removed_load_superseded(struct mu_state *state, struct mu_arena *scratch, uint64_t index)
{
    const struct mu_revisions *log = &state->revisions;
    size_t budget = MU_EARLIER_SIZE_MAX + state->config_xml.size;
    const struct mu_config *config = NULL;
    struct mu_removed former;

    for (uint32_t i = log->count; index < state->config_index && i-- > 0;) {
        if (log->items[i].index <= index && was_revision_applied(&log->items[i])) {
            config = mu_earlier_read(scratch, state, &log->items[i], &budget);
            break;
        }
    }
    former = mu_removed_list_primitives(scratch, config, true);
    former = mu_removed_list_instances(scratch, state, config, former);
    MU_KEEP_IF(item, former.items, former.count, !is_configured(state, item));
    mu_removed_merge_list(state, &former);
    return config;
}

void
mu_removed_presume_at_cold_start(struct mu_state *state)
{
    struct origin origin;

    former_config_init(&origin, state);
    origin.is_cold = true;
    for (uint32_t i = 0; i < state->removed_count; i++) {
        if (!mu_removed_is_connection(state, &state->removed[i])) {
            presume_active_where_unknown(&origin, state, &state->removed[i]);
        }
    }
    mu_arena_done(&origin.arena);
}

void
mu_removed_presume_on_disconnected(struct mu_state *state)
{
    struct origin origin;

    former_config_init(&origin, state);
    for (uint32_t i = 0; i < state->removed_count; i++) {
        const struct mu_state_removed *removed = &state->removed[i];

        if (mu_removed_is_connection(state, removed) ||
            !mu_removed_is_unconfigured(state, removed->resource)) {
            continue;
        }
        for (uint32_t k = 0; k < state->nodes_count; k++) {
            const struct mu_state_node *node = &state->nodes[k];

            if (node->is_remote && node->executor_id == 0) {
                presume_active_if_unknown(&origin, state, node, removed);
            }
        }
    }
    mu_arena_done(&origin.arena);
}

bool
mu_removed_retry_stop(struct mu_state *state, uint32_t node_id, const char *resource)
{
    const struct mu_state_filter filter = {.node_id = node_id, .resource = resource};
    const struct mu_state_history *found = mu_evidence_find_last_op(state, node_id, resource);
    struct mu_state_history last;
    struct mu_state_history *row;

    if (!found) {
        return false;
    }
    last = *found;
    (void)mu_state_forget(state, &filter);
    row = mu_state_put_history(state, &last);
    *row = last;
    row->op.name = "monitor";
    row->op.interval_ms = 0;
    row->rc = 0;
    row->status = MU_OP_STATUS_DONE;
    /* The agent has not given this answer, so the row must not pass for a real probe. */
    if ((last.rc != row->rc || last.status != row->status) &&
        mu_state_level(state) >= MU_FEATURE_UNPROVEN) {
        row->expected_rc = MU_RC_OK;
    }
    mu_reason_set_exit(state, row, MU_FAILURE_TEXT, "");
    if (mu_state_level(state) >= MU_FEATURE_KEEP_PRESUMED &&
        mu_evidence_is_activity_unproven(state, &last)) {
        mu_evidence_mark_presumed(state, row);
    }
    return true;
}
