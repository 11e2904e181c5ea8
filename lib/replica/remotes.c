/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "replica/remotes.h"

#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "model/lookup.h"
#include "model/params.h"
#include "replica/apply.h"
#include "replica/guest_record.h"
#include "replica/safety.h"

static const int64_t RECONNECT_MS_MAX = INT32_MAX;
static const uint32_t REMOTE_ID_MIN = UINT32_C(1) << 31;

enum { PAUSE_PART = 5 }; /* More than one in so many. */

const struct mu_state_node *
mu_remotes_next_voter(const struct mu_state *state, const struct mu_state_node *previous)
{
    uint32_t at = previous ? (uint32_t)(previous - state->nodes) + 1 : 0;

    /* If the last voter is at the position that the count implies, only remote nodes follow. */
    if (at > 0 && at == mu_state_count_voters(state) && previous->id < REMOTE_ID_MIN) {
        return NULL;
    }
    while (at < state->nodes_count && state->nodes[at].is_remote) {
        at++;
    }
    return at < state->nodes_count ? &state->nodes[at] : NULL;
}

bool
mu_remotes_is_unreachable(const struct mu_state_node *node)
{
    const struct mu_state_remote *remote = &node->remote;

    return remote->kind == MU_REMOTE_KIND_REMOTE && node->executor_id == 0 &&
           node->state != MU_NODE_STATE_DOWN && !remote->is_released && !remote->is_condemned &&
           (node->state == MU_NODE_STATE_UNCLEAN || remote->silences + remote->attempts > 0);
}

/* Without fencing there is no race, and no machine to protect. */
bool
mu_remotes_may_be_cut_off(const struct mu_state *state)
{
    return state->members_count == 1 && mu_state_count_voters(state) == 2 && state->is_quorate &&
           state->config && state->config->options.fencing_enabled;
}

struct mu_remotes_census
mu_remotes_count_unreachable(const struct mu_state *state)
{
    struct mu_remotes_census census = {0};
    bool is_any_connected = false;

    for (uint32_t i = 0; state->remotes_count > 0 && i < state->nodes_count; i++) {
        const struct mu_state_node *node = &state->nodes[i];

        if (node->remote.kind == MU_REMOTE_KIND_REMOTE) {
            census.total++;
            census.unreachable += mu_remotes_is_unreachable(node);
            is_any_connected |= node->executor_id != 0;
        }
    }
    census.is_paused = census.unreachable >= MU_REMOTES_PAUSE_COUNT_MIN &&
                       census.unreachable * PAUSE_PART > census.total;
    census.is_paused |= census.unreachable > 0 && census.total > 1 && !is_any_connected &&
                        mu_remotes_may_be_cut_off(state);
    return census;
}

const struct mu_config_node *
mu_remotes_find_config(const struct mu_state *state, const struct mu_state_node *node)
{
    const struct mu_config_node *entry =
        state->config && node->is_remote ? mu_config_find_node(state->config, node->name) : NULL;

    return entry && entry->connection != MU_CONFIG_NONE ? entry : NULL;
}

const char *
mu_remotes_find_container(const struct mu_state *state, const struct mu_state_node *node)
{
    const struct mu_config_node *entry;
    const char *former;

    if (!node->is_remote || node->remote.kind == MU_REMOTE_KIND_REMOTE) {
        return NULL;
    }
    former = mu_state_get_attribute(node, MU_STATUS_FORMER_CONTAINER);
    if (former && mu_state_find_primitive(state->config, former) != MU_CONFIG_NONE) {
        return former;
    }
    entry = mu_remotes_find_config(state, node);
    return entry && entry->container != MU_CONFIG_NONE
               ? state->config->resources[entry->container].id
               : mu_state_get_attribute(node, MU_REMOTES_CONTAINER);
}

void
mu_remotes_clear_attributes(struct mu_state *state, struct mu_state_node *node)
{
    const char *container = mu_state_get_attribute(node, MU_REMOTES_CONTAINER);

    node->attributes_count = 0;
    if (container && node->is_remote && !mu_remotes_find_config(state, node) &&
        mu_state_level(state) >= MU_FEATURE_KEPT_CONTAINER) {
        (void)mu_state_set_attribute(state, node, MU_REMOTES_CONTAINER, container);
    }
}

/* A service that takes the ID of the connection gets it only when 'node' is empty or lost. */
static bool
is_connection_removed(const struct mu_state *state, const struct mu_state_node *node)
{
    const uint32_t index = mu_config_find_primitive(state->config, node->name);
    const struct mu_config_resource *resource =
        index != MU_CONFIG_NONE ? &state->config->resources[index] : NULL;

    return !resource ||
           (!mu_config_is_connection(resource->provider, resource->type) &&
            state->config->options.stop_removed_resources && node->state != MU_NODE_STATE_DOWN &&
            node->state != MU_NODE_STATE_UNCLEAN &&
            mu_state_level(state) >= MU_FEATURE_REPLACED_CONNECTION);
}

bool
mu_remotes_is_orphaned(const struct mu_state *state, const struct mu_state_node *node)
{
    const char *container;

    if (!node->is_remote || node->remote.kind == MU_REMOTE_KIND_BUNDLE || !state->config ||
        !is_connection_removed(state, node) || mu_state_level(state) < MU_FEATURE_RECONNECT) {
        return false;
    }
    container = mu_remotes_find_container(state, node);
    return !container || mu_state_resolve_id(state, container) != MU_CONFIG_NONE;
}

const struct mu_state_node *
mu_remotes_find_by_connection(const struct mu_state *state, const char *resource)
{
    const struct mu_config *config = state->config;
    uint32_t index = config && state->remotes_count > 0 ? mu_config_find_primitive(config, resource)
                                                        : MU_CONFIG_NONE;
    const bool is_configured =
        index != MU_CONFIG_NONE && config->resources[index].remote_node != MU_CONFIG_NONE;
    const struct mu_state_node *node;

    if (!is_configured && state->remotes_count > 0 && state->removed_count > 0) {
        node = mu_state_find_node(state, mu_state_remote_id(resource));
        return node && strcmp(node->name, resource) == 0 && mu_remotes_is_orphaned(state, node)
                   ? node
                   : NULL;
    }
    if (!is_configured) {
        return NULL;
    }
    node = mu_state_find_node(
        state, mu_state_remote_id(config->nodes[config->resources[index].remote_node].name));
    return node && node->is_remote ? node : NULL;
}

bool
mu_remotes_is_retrying_connection(const struct mu_state *state, const char *resource)
{
    const struct mu_state_node *node = mu_remotes_find_by_connection(state, resource);

    return node && node->remote.kind == MU_REMOTE_KIND_REMOTE && node->remote.attempts > 0 &&
           (node->state == MU_NODE_STATE_DOWN || node->state == MU_NODE_STATE_UNCLEAN);
}

bool
mu_remotes_has_link(const struct mu_state_node *node, struct mu_state_link link)
{
    return node->executor_id != 0 && node->remote.link.epoch == link.epoch &&
           node->remote.link.op_id == link.op_id;
}

bool
mu_remotes_is_connection(const struct mu_state *state, const struct mu_agent_spec *agent)
{
    return agent->type && strcmp(agent->type, "remote") == 0 && agent->provider &&
           strcmp(agent->provider, "pacemaker") == 0 &&
           mu_state_level(state) >= MU_FEATURE_RULES_0_3;
}

/* A task runs only once its grant is in the job table, but a lost executor might have seen
 * that: then the node is unheard. */
bool
mu_remotes_runs_nothing(const struct mu_state *state, const struct mu_state_node *node)
{
    return !node->is_unheard && !node->remote.is_unprobed && !mu_safety_has_runs(state, node->id) &&
           !mu_safety_holds_any(state, node);
}

bool
mu_remotes_was_down(const struct mu_state_node *node)
{
    return node->is_remote && node->state == MU_NODE_STATE_UNKNOWN && !node->has_run;
}

bool
mu_remotes_has_unmanaged(const struct mu_state *state, const struct mu_state_node *node)
{
    const struct mu_state_node_history *history = mu_state_node_history(state, node->id);
    const struct mu_pending_op *pending = NULL;

    for (uint32_t i = 0; i < history->count; i++) {
        const struct mu_state_history *row = &history->rows[i];

        if (row->slot == MU_SLOT_LAST && mu_evidence_get_activity(state, row) == MU_HOLD_YES &&
            !mu_safety_is_managed(state, row->op.resource)) {
            return true;
        }
    }
    while ((pending = mu_state_next_pending_op(state, node, pending))) {
        if (pending->task != MU_TASK_MONITOR &&
            !mu_safety_is_managed(state, pending->op.resource)) {
            return true;
        }
    }
    return false;
}

bool
mu_remotes_has_sole_quorum(const struct mu_state *state)
{
    return state->is_quorate && (2 * state->members_count > mu_state_count_voters(state) ||
                                 mu_apply_are_others_down(state));
}

bool
mu_remotes_is_unfenced_guest(const struct mu_state *state, const struct mu_state_node *node)
{
    return node->is_remote && node->remote.kind != MU_REMOTE_KIND_REMOTE && state->config &&
           !state->config->options.fencing_enabled &&
           mu_state_level(state) >= MU_FEATURE_UNFENCED_GUEST;
}

static bool
is_stopped_by_quorum_policy(const struct mu_state *state, const struct mu_state_node *guest)
{
    const struct mu_config *config = state->config;
    uint32_t container = mu_state_resolve_id(state, mu_remotes_find_container(state, guest));
    const char *needs;

    if (state->is_quorate || container == MU_CONFIG_NONE ||
        (config->options.quorum_policy != MU_QUORUM_STOP &&
         config->options.quorum_policy != MU_QUORUM_DEMOTE)) {
        return false;
    }
    needs = mu_lookup_meta(config, container, state->wall_ms, "requires");
    return !(needs && mu_text_casecmp(needs, "nothing") == 0) &&
           !mu_guest_record_find_unmanaged(state, guest);
}

/* Returns whether a host has to stop the container of 'node' anyway, which needs no quorum. */
static bool
must_host_stop_container(const struct mu_state *state, const struct mu_state_node *node)
{
    const char *container = mu_remotes_find_container(state, node);
    bool lacks_quorum;

    if (!container || node->state != MU_NODE_STATE_LOST_GRACE ||
        mu_state_level(state) < MU_FEATURE_LEAVING_HOST) {
        return false;
    }
    lacks_quorum = is_stopped_by_quorum_policy(state, node);
    return MU_ANY(host, state->nodes, state->nodes_count,
                  (host->state == MU_NODE_STATE_LEAVING ||
                   (host->state == MU_NODE_STATE_ACTIVE && lacks_quorum)) &&
                      mu_safety_hold(state, host, container) == MU_HOLD_YES);
}

bool
mu_remotes_may_give_up(const struct mu_state *state, const struct mu_state_node *node)
{
    return mu_remotes_has_sole_quorum(state) ||
           (state->is_quorate && mu_remotes_is_unfenced_guest(state, node)) ||
           must_host_stop_container(state, node);
}

bool
mu_remotes_may_hold_lease(const struct mu_state_node *node)
{
    return node->remote.lease_wait_ms > 0 && node->remote.lease_end_ms == 0 &&
           node->executor_id == 0 && node->state != MU_NODE_STATE_DOWN;
}

int64_t
mu_remotes_reconnect_ms(const struct mu_state *state, const struct mu_state_node *node)
{
    const struct mu_config_node *entry = mu_remotes_find_config(state, node);
    const struct mu_params_context context = {.config = state->config,
                                              .resource = entry ? entry->connection : 0,
                                              .now_ms = state->wall_ms};
    const char *text = entry ? mu_params_lookup_param(&context, "reconnect_interval") : NULL;
    int64_t interval_ms;

    if (!text || mu_text_parse_duration(text, &interval_ms) < 0 || interval_ms < 0) {
        return 0;
    }
    return interval_ms < RECONNECT_MS_MAX ? interval_ms : RECONNECT_MS_MAX;
}

/* Skips blocks with a rule: every replica must get the same value, whatever its clock shows. */
static int64_t
op_timeout_ms(const struct mu_config_op *op)
{
    for (uint32_t i = 0; i < op->meta.count; i++) {
        const struct mu_config_block *block = &op->meta.blocks[i];
        const char *text = mu_pair_find(block->pairs, block->pairs_count, "timeout");
        int64_t timeout_ms;

        if (text && !block->rule && mu_text_parse_duration(text, &timeout_ms) >= 0) {
            return timeout_ms;
        }
    }
    return 0;
}

int64_t
mu_remotes_monitor_timeout_ms(const struct mu_state *state, const struct mu_state_node *node)
{
    const struct mu_config_node *entry = mu_remotes_find_config(state, node);
    const struct mu_config_resource *connection;

    if (!entry || entry->remote_kind != MU_REMOTE_KIND_REMOTE) {
        return 0;
    }
    connection = &state->config->resources[entry->connection];
    for (uint32_t i = 0; i < connection->ops_count; i++) {
        const struct mu_config_op *op = &connection->ops[i];

        if (op->interval_ms > 0 && !op->is_off && strcmp(op->name, "monitor") == 0) {
            return op_timeout_ms(op);
        }
    }
    return 0;
}

/* Returns the name of another node that has or would get the id of ids[count]. */
static const char *
id_collision_find(const struct mu_state *state, const struct mu_config *config, const uint32_t *ids,
                  uint32_t count)
{
    const struct mu_state_node *node = mu_state_find_node(state, ids[count]);

    if (node) {
        return strcmp(node->name, config->nodes[count].name) != 0 ? node->name : NULL;
    }
    for (uint32_t i = 0; i < count; i++) {
        if (ids[i] == ids[count]) {
            return config->nodes[i].name;
        }
    }
    return NULL;
}

bool
mu_remotes_check_config(const struct mu_state *state, const struct mu_config *config,
                        struct mu_arena *scratch, struct mu_errbuf *err)
{
    uint32_t *ids = mu_arena_new(scratch, uint32_t, config->nodes_count + 1);
    uint32_t count = state->nodes_count;

    for (uint32_t i = 0; i < config->nodes_count && count <= MU_NODES_COUNT_MAX; i++) {
        const struct mu_config_node *entry = &config->nodes[i];
        const struct mu_config_node *former =
            state->config ? mu_config_find_node(state->config, entry->name) : NULL;
        const struct mu_state_node *namesake;
        const char *rival;

        if (entry->kind != MU_NODE_REMOTE || entry->connection == MU_CONFIG_NONE ||
            (former && former->connection != MU_CONFIG_NONE)) {
            continue;
        }
        ids[i] = mu_state_remote_id(entry->name);
        namesake = mu_state_find_node_by_name(state, entry->name);
        rival = id_collision_find(state, config, ids, i);
        if (rival || (namesake && mu_state_is_voter(namesake))) {
            mu_errbuf_set(err,
                          "cannot add remote node \"%s\": it would have the same %s as node "
                          "\"%s\"; give it another name",
                          entry->name, rival ? "ID" : "name", rival ? rival : entry->name);
            return false;
        }
        count += namesake == NULL;
    }
    if (count > MU_NODES_COUNT_MAX) {
        mu_errbuf_set(err,
                      "too many nodes: a cluster can have at most %d; remove unused nodes "
                      "first",
                      MU_NODES_COUNT_MAX);
    }
    return count <= MU_NODES_COUNT_MAX;
}
