/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/request_cost.h"

#include <errno.h>
#include <string.h>

#include "api/authorize.h"
#include "api/node_query.h"
#include "api/review_json.h"
#include "base/field.h"
#include "base/scan.h"
#include "model/names.h"

enum {
    CONFIG_SIZE_MAX = 128 << 10,
    PLANNED_SIZE_MAX = 32 << 10, /* Of a configuration for which the scheduler runs. */
    FILTERED_SIZE_MAX = 64 << 10,
    PLANNED_PAIRS_MAX = 256,
    STATE_SIZE_MAX = 2 << 20,
    JOB_END_SIZE = 3 << 10,    /* What a finished job adds to the arena, but not to a status. */
    NODES_SIZE_MAX = 64 << 10, /* As JSON. */
    NODE_SIZE = 256,
    ATTRIBUTE_SIZE = 16, /* Without name and value. */
    HISTORY_ROWS_MAX = 12000,
    JOB_ROWS_MAX = 64,
};

/* Large values have their own limit, so that they cannot displace the small values of agents. */
enum {
    SMALL_VALUE_SIZE_MAX = 512,
    LARGE_VALUES_SIZE_MAX = 8 << 20, /* In the whole cluster. */
    NODE_ATTRIBUTES_MAX = 16384,
};

bool
mu_request_cost_has_acl_work(const struct mu_state *state, const struct mu_api_credentials *who,
                             const struct mu_request_kind *kind, const json_t *request)
{
    /* A partial update by a restricted client is refused at once. */
    bool is_partial = json_string_length(json_object_get(request, "digest")) > 0 &&
                      mu_field_number(request, "head") != 0;
    enum mu_authorize_scope scope = mu_authorize_get_read_scope(state, who);

    /* A frugal view has shown that the rules are cheap for the configuration. */
    if (scope != MU_AUTHORIZE_ALL && strcmp(kind->name, "cib") == 0) {
        return !json_is_false(json_object_get(request, "status")) ||
               state->config_xml.size > FILTERED_SIZE_MAX;
    }
    return scope == MU_AUTHORIZE_BY_ROLES && !is_partial &&
           (kind->is_change || (kind->cost != MU_COST_FIXED && kind->cost != MU_COST_NODES));
}

static bool
is_node_state_small(const struct mu_state *state)
{
    size_t size = (size_t)state->nodes_count * NODE_SIZE;

    for (uint32_t i = 0; i < state->nodes_count; i++) {
        const struct mu_state_node *node = &state->nodes[i];

        for (uint32_t k = 0; k < node->attributes_count && size <= NODES_SIZE_MAX; k++) {
            size += ATTRIBUTE_SIZE + strlen(node->attributes[k].name) +
                    strlen(node->attributes[k].value);
        }
    }
    return size <= NODES_SIZE_MAX;
}

bool
mu_request_cost_is_view_cheap(const struct mu_state *state, const struct mu_api_credentials *who)
{
    enum mu_authorize_scope scope = mu_authorize_get_read_scope(state, who);
    size_t rows = 0;

    if (scope != MU_AUTHORIZE_BY_ROLES) {
        return scope == MU_AUTHORIZE_ALL || state->config_xml.size <= CONFIG_SIZE_MAX;
    }
    for (uint32_t i = 0; i < state->node_histories_count; i++) {
        rows += state->node_histories[i].count;
    }
    for (uint32_t i = 0; i < state->inactive_count; i++) {
        rows += mu_node_set_count(&state->inactive[i].nodes);
    }
    return state->config_xml.size <= CONFIG_SIZE_MAX && rows <= HISTORY_ROWS_MAX &&
           is_node_state_small(state);
}

static bool
is_cluster_small(const struct mu_state *state, const struct mu_request_kind *kind)
{
    /* Only the raw state contains the finished jobs. */
    const size_t unread = kind->is_raw ? 0 : state->jobs.ends_count;
    size_t resources = state->config ? state->config->resources_count : 0;

    /* A clone has an instance for each node. */
    return state->nodes_count * (resources + state->nodes_count) <= PLANNED_PAIRS_MAX &&
           state->config_xml.size <= PLANNED_SIZE_MAX &&
           state->arena->used <= STATE_SIZE_MAX + unread * JOB_END_SIZE &&
           is_node_state_small(state);
}

bool
mu_request_cost_is_cheap(const struct mu_state *state, const struct mu_request_kind *kind,
                         const json_t *request)
{
    bool is_config_only =
        kind->cost == MU_COST_CLUSTER && json_is_false(json_object_get(request, "status"));

    if (mu_review_json_is_required(request)) {
        return false;
    }
    if (!state) {
        return kind->cost != MU_COST_UNKNOWN;
    }
    switch (is_config_only ? MU_COST_CONFIG : kind->cost) {
    case MU_COST_FIXED:
        return true;
    case MU_COST_NODES:
        return is_node_state_small(state);
    case MU_COST_CONFIG:
        return state->config_xml.size <= CONFIG_SIZE_MAX;
    case MU_COST_CLUSTER:
        return is_cluster_small(state, kind);
    case MU_COST_JOBS:
        return state->jobs.next_job + state->jobs.runs_count + state->jobs.ends_count <=
                   JOB_ROWS_MAX &&
               is_cluster_small(state, kind);
    case MU_COST_UNKNOWN:
        break;
    }
    return false;
}

static bool
query_has_document(const struct mu_request *change)
{
    struct mu_node_query query;
    json_t *document;
    bool is_object;

    if (change->type != MU_REQUEST_NODE_QUERY ||
        mu_node_query_parse(change->name, &query, NULL) < 0 || !query.text) {
        return false;
    }
    document = json_loads(query.text, 0, NULL);
    is_object = json_is_object(document);
    json_decref(document);
    return is_object;
}

int
mu_request_cost_check_fields(json_t *request, const struct mu_request *change,
                             struct mu_errbuf *err)
{
    const char *key;
    json_t *value;

    /* A CIB with a longer value cannot be parsed. mu_request_read() has shortened a message. */
    json_object_foreach(request, key, value)
    {
        if (json_string_length(value) > MU_VALUE_SIZE_MAX &&
            !mu_names_is_among(key, "xml message program") && !query_has_document(change)) {
            mu_errbuf_set(err, "invalid value for field \"%s\": expected at most %d bytes", key,
                          MU_VALUE_SIZE_MAX);
            return -E2BIG;
        }
    }
    return 0;
}

static size_t
large_value_size(const char *value)
{
    const size_t size = value ? strlen(value) : 0;

    return size > SMALL_VALUE_SIZE_MAX ? size : 0;
}

static size_t
sum_large_values(const struct mu_state *state)
{
    size_t size = 0;

    for (uint32_t i = 0; i < state->nodes_count; i++) {
        for (uint32_t k = 0; k < state->nodes[i].attributes_count; k++) {
            size += large_value_size(state->nodes[i].attributes[k].value);
        }
    }
    for (uint32_t i = 0; i < state->damped_count; i++) {
        size += large_value_size(state->damped[i].value);
    }
    return size;
}

/* A node that is full of other attributes can still be promoted, emptied and fenced. */
static uint32_t
attributes_limit(const char *name)
{
    const bool has_reserve = mu_names_is_among(name, "standby maintenance shutdown terminate") ||
                             name[0] == '#' || mu_scan_skip_prefix(&name, "master-");

    return has_reserve ? 2 * NODE_ATTRIBUTES_MAX : NODE_ATTRIBUTES_MAX;
}

int
mu_request_cost_check_attribute(const struct mu_state *state, const struct mu_request *change,
                                struct mu_errbuf *err)
{
    const bool is_set = change->type == MU_REQUEST_ATTRIBUTE && change->name && change->value;
    const struct mu_state_node *node =
        state && is_set && change->node ? mu_state_find_node_by_name(state, change->node) : NULL;
    const size_t size = large_value_size(change->value);
    const char *old;
    uint32_t count;

    if (!node) {
        return 0;
    }
    old = mu_state_get_attribute(node, change->name);
    count = node->attributes_count;
    for (uint32_t i = 0; i < state->damped_count; i++) {
        const struct mu_state_damped *one = &state->damped[i];

        count += one->node_id == node->id;
        if (one->node_id == node->id && strcmp(one->name, change->name) == 0 &&
            large_value_size(one->value) >= large_value_size(old)) {
            old = one->value;
        }
    }
    if (!old && count >= attributes_limit(change->name)) {
        mu_errbuf_set(err,
                      "cannot set attribute \"%.64s\": node \"%s\" has reached the limit of %u "
                      "transient attributes; delete some with \"attrd_updater -D -n NAME\"",
                      change->name, node->name, attributes_limit(change->name));
        return -ENOSPC;
    }
    if (size > large_value_size(old) &&
        sum_large_values(state) - large_value_size(old) + size > LARGE_VALUES_SIZE_MAX) {
        mu_errbuf_set(
            err,
            "cannot set attribute \"%.64s\": transient values of more than %d bytes are "
            "limited to %d MiB per cluster; delete some with \"attrd_updater -D -n NAME\"",
            change->name, SMALL_VALUE_SIZE_MAX, LARGE_VALUES_SIZE_MAX >> 20);
        return -ENOSPC;
    }
    return 0;
}
