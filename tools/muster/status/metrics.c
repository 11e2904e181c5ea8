/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Metrics: the state of the cluster as numbers for monitoring, in the text format
 * OpenMetrics, restricted to what Prometheus' older text format has too, under the names that
 * dashboards for ha_cluster_exporter ask for.
 *
 * They are made of the tree that crm_mon shows: what it calls a failed or a blocked
 * resource is so here, too. So is one whose failure waits for the fencing of its node. */

#include <inttypes.h>
#include <string.h>

#include "base/limits.h"
#include "base/text.h"
#include "model/names.h"
#include "model/secret.h"
#include "procedure/balance.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/client/client.h"
#include "tools/common/metrics/metric.h"
#include "tools/common/metrics/metrics_live.h"
#include "tools/common/metrics/metrics_load.h"
#include "tools/common/status/classic_run.h"
#include "tools/muster/commands.h"

enum { ASK_MS = 10 * 1000 };

enum metric {
    CONFIG_LAST_CHANGE,
    FAIL_COUNT,
    LOCATION_CONSTRAINTS,
    MAINTENANCE,
    MIGRATION_THRESHOLD,
    NODE_ATTRIBUTES,
    NODES,
    RESOURCES,
    STONITH_ENABLED,
    QUORATE,
    METRICS_COUNT,
};

struct family {
    const char *name;
    const char *help;
    bool is_score; /* 1000000 means infinity. */
};

static const struct family families[METRICS_COUNT] = {
    [CONFIG_LAST_CHANGE] = {"ha_cluster_pacemaker_config_last_change",
                            "Time of the last configuration change, in seconds "
                            "since the Unix epoch",
                            false},
    [FAIL_COUNT] = {"ha_cluster_pacemaker_fail_count", "Fail count of each resource on each node",
                    true},
    [LOCATION_CONSTRAINTS] = {"ha_cluster_pacemaker_location_constraints",
                              "Score of each location constraint", true},
    [MIGRATION_THRESHOLD] = {"ha_cluster_pacemaker_migration_threshold",
                             "Number of failures after which a resource is "
                             "moved off a node",
                             true},
    [MAINTENANCE] = {"ha_cluster_pacemaker_maintenance_mode_enabled",
                     "Whether the cluster is in maintenance mode", false},
    [NODE_ATTRIBUTES] = {"ha_cluster_pacemaker_node_attributes",
                         "Node attributes, with names and values as labels", false},
    [NODES] = {"ha_cluster_pacemaker_nodes",
               "Whether a node has the given "
               "status (1) or not (0)",
               false},
    [RESOURCES] = {"ha_cluster_pacemaker_resources",
                   "Whether a resource has the given "
                   "status (1) or not (0)",
                   false},
    [STONITH_ENABLED] = {"ha_cluster_pacemaker_stonith_enabled", "Whether fencing is enabled",
                         false},
    [QUORATE] = {"ha_cluster_corosync_quorate", "Whether this partition has quorum", false},
};

struct metrics {
    struct mu_text_buffer samples[METRICS_COUNT];
    struct mu_text_buffer live;
    json_t *status; /* The daemon's; null for a file. */
};

/* Adds a sample; 'labels' end with one without a name. */
static void
add_sample(struct metrics *metrics, enum metric metric, const char *const *labels, int64_t value)
{
    struct mu_text_buffer *text = &metrics->samples[metric];

    if (families[metric].is_score && (value >= MU_SCORE_INFINITY || value <= -MU_SCORE_INFINITY)) {
        mu_metric_write(text, families[metric].name, labels, "%cInf", value > 0 ? '+' : '-');
    } else {
        mu_metric_write(text, families[metric].name, labels, "%" PRId64, value);
    }
}

/* The CIB of a cluster that waits to start has no members, not even those that wait. */
static bool
is_node_waiting_to_start(const json_t *status, const char *name)
{
    const json_t *nodes = json_object_get(status, "nodes");

    return mu_field_text(json_object_get(status, "cluster"), "waiting_for") &&
           mu_field_text_equals(mu_field_find(nodes, "name", name), "state", "pending");
}

static void
add_node(struct metrics *metrics, const struct mu_classic *classic, uint32_t node)
{
    const struct mu_status_node *one = &classic->snapshot->status->nodes[node];
    const struct mu_plan_node *is = &classic->plan->nodes_before[node];
    bool is_waiting = is_node_waiting_to_start(metrics->status, one->name);
    bool is_live = one->remote_state != MU_REMOTE_STATE_UNSET;
    const struct {
        const char *status;
        bool holds;
    } states[] = {{"online", is_live ? one->remote_state == MU_REMOTE_STATE_ONLINE : is->is_online},
                  {"standby", is->is_standby},
                  {"pending", is->is_pending || is_waiting},
                  {"standby_onfail", is->is_standby_on_fail},
                  {"unclean",
                   (is->is_unclean && !is_waiting) || one->remote_state == MU_REMOTE_STATE_UNCLEAN},
                  {"maintenance", is->is_in_maintenance},
                  {"shutdown", is->is_shutting_down},
                  {"expected_up", one->expected == MU_EXPECTED_MEMBER},
                  {"dc", node == classic->snapshot->coordinator}};

    for (size_t i = 0; i < sizeof(states) / sizeof(states[0]); i++) {
        const char *const *labels =
            MU_METRIC_LABELS("node", one->name, "type", one->is_remote ? "remote" : "member",
                             "status", states[i].status);

        add_sample(metrics, NODES, labels, states[i].holds);
    }
}

static const char *
to_lowercase(const char *word, char *buffer, size_t size)
{
    mu_text_format(buffer, size, "%s", word);
    for (char *at = buffer; *at; at++) {
        if (*at >= 'A' && *at <= 'Z') {
            *at = (char)(*at - 'A' + 'a');
        }
    }
    return buffer;
}

/* The group or clone that an item is in, or null. */
static const struct mu_tree_item *
ancestor_find(const struct mu_tree_item *item, enum mu_resource_kind kind)
{
    item = item->parent;
    while (item && item->kind != kind) {
        item = item->parent;
    }
    return item;
}

/* Whether an instance before the one in 'row' is the same to monitoring: the same clone's,
 * and running nowhere, too. */
static bool
is_duplicate_instance(const struct mu_tree *tree, size_t row)
{
    const struct mu_tree_item *item = tree->rows.items[row];
    const struct mu_tree_item *clone = ancestor_find(item, MU_RESOURCE_CLONE);

    while (clone && tree->rows.items[--row] != clone) {
        const struct mu_tree_item *one = tree->rows.items[row];

        if (one->kind == MU_RESOURCE_PRIMITIVE && one->nodes_count == 0 &&
            strcmp(one->id, item->id) == 0) {
            return true;
        }
    }
    return false;
}

static bool
has_last_op_failed(const struct mu_status_resource *history)
{
    const struct mu_status_op *last = NULL;

    for (uint32_t i = 0; i < history->ops_count; i++) {
        if (!last || history->ops[i].call_id > last->call_id) {
            last = &history->ops[i];
        }
    }
    /* An unexpected result of a probe is no failure. */
    return last && last->call_id >= 0 && last->expected_rc >= 0 && last->rc != last->expected_rc &&
           (last->task != MU_OP_TASK_MONITOR || last->key.interval_ms > 0);
}

/* The scheduler ignores failures on an unclean node, because fencing recovers from them. */
static bool
has_failed_on_unclean_node(const struct mu_classic *classic, const struct mu_tree_item *item)
{
    for (uint32_t i = 0; i < item->nodes_count; i++) {
        const struct mu_status_node *node = &classic->snapshot->status->nodes[item->nodes[i]];

        if (!classic->plan->nodes_before[item->nodes[i]].is_unclean) {
            continue;
        }
        for (uint32_t k = 0; k < node->resources_count; k++) {
            if (strcmp(node->resources[k].id, item->resource) == 0 &&
                has_last_op_failed(&node->resources[k])) {
                return true;
            }
        }
    }
    return false;
}

/* One sample for each node where it is, and one without a node when there is none. */
static void
add_resource(struct metrics *metrics, const struct mu_classic *classic,
             const struct mu_tree_item *item)
{
    const struct mu_tree_item *group = ancestor_find(item, MU_RESOURCE_GROUP);
    const struct mu_tree_item *clone = ancestor_find(item, MU_RESOURCE_CLONE);
    const char *pending = mu_classic_words_pending(item->pending);
    const struct {
        const char *status;
        bool holds;
    } states[] = {{"active", item->nodes_count > 0},
                  {"orphaned", item->is_removed},
                  {"blocked", item->is_blocked},
                  {"failed", item->is_failed || has_failed_on_unclean_node(classic, item)},
                  {"failure_ignored", mu_classic_is_failure_ignored(classic, item)}};
    char role[32];

    (void)to_lowercase(pending && strcmp(pending, "Monitoring") != 0 ? pending
                                                                     : mu_names_role(item->role),
                       role, sizeof(role));
    for (uint32_t node = 0; node == 0 || node < item->nodes_count; node++) {
        for (size_t i = 0; i < sizeof(states) / sizeof(states[0]); i++) {
            const char *const *labels = MU_METRIC_LABELS(
                "node",
                item->nodes_count > 0 ? classic->snapshot->status->nodes[item->nodes[node]].name
                                      : "",
                "resource", item->id, "role", role, "managed", item->is_managed ? "true" : "false",
                "status", states[i].status, "agent", item->agent, "group", group ? group->id : NULL,
                "clone", clone ? clone->id : NULL);

            add_sample(metrics, RESOURCES, labels, states[i].holds);
        }
    }
}

/* A removed resource that is inactive does not count. */
static void
add_resources(struct metrics *metrics, const struct mu_classic *classic)
{
    const struct mu_tree *tree = &classic->tree;

    for (size_t i = 0; i < tree->rows.count; i++) {
        const struct mu_tree_item *item = tree->rows.items[i];

        if (!item->parent && item->is_removed && !mu_classic_is_active(item, false)) {
            i += item->rows_count;
        } else if (item->kind == MU_RESOURCE_PRIMITIVE &&
                   (item->nodes_count > 0 || !is_duplicate_instance(tree, i))) {
            add_resource(metrics, classic, item);
        }
    }
}

/* Metrics are published, whichever user has collected them. */
static const char *
mask_attribute(struct mu_arena *arena, const char *name, const char *value)
{
    if (mu_names_is_secret(name, strlen(name))) {
        return MU_NAMES_HIDDEN;
    }
    return mu_secret_mask(arena, value ? value : "",
                          strstr(name, "hook") ? MU_SECRET_URL_PATH : MU_SECRET_URL_TOKENS);
}

static void
add_attributes(struct metrics *metrics, const struct mu_classic *classic, uint32_t node)
{
    size_t count;
    const char *const *names = mu_classic_facts_names(classic, node, &count);

    for (size_t i = 0; i < count; i++) {
        const char *const *labels = MU_METRIC_LABELS(
            "node", classic->snapshot->status->nodes[node].name, "name", names[i], "value",
            mask_attribute(metrics->live.arena, names[i],
                           mu_classic_attribute(classic, node, names[i])));

        add_sample(metrics, NODE_ATTRIBUTES, labels, 1);
    }
}

static void
add_fail_counts(struct metrics *metrics, const struct mu_classic *classic, uint32_t node)
{
    const struct mu_status_node *one = &classic->snapshot->status->nodes[node];

    for (uint32_t i = 0; i < one->resources_count; i++) {
        const char *id = one->resources[i].id;
        const char *const *labels = MU_METRIC_LABELS("node", one->name, "resource", id);
        int64_t last_ms;
        int32_t count = mu_classic_fail_count(classic, node, id, &last_ms);

        if (mu_classic_history_is_shown(&one->resources[i])) {
            add_sample(metrics, FAIL_COUNT, labels, count > 0 ? count : 0);
            add_sample(metrics, MIGRATION_THRESHOLD, labels, mu_classic_threshold(classic, id));
        }
    }
}

/* Adds the metrics from the configuration and the status. */
static void
add_cib_metrics(struct metrics *metrics, const struct mu_classic *classic)
{
    const struct mu_snapshot *snapshot = classic->snapshot;
    const struct mu_config_options *options = &snapshot->config->options;
    uint32_t count = snapshot->status->nodes_count;

    add_sample(metrics, QUORATE, NULL,
               snapshot->coordinator != MU_CONFIG_NONE && snapshot->is_quorate);
    add_sample(metrics, STONITH_ENABLED, NULL, options->fencing_enabled);
    add_sample(metrics, MAINTENANCE, NULL, options->maintenance_mode);
    add_resources(metrics, classic);
    for (uint32_t i = 0; i < count; i++) {
        if (mu_classic_has_node(classic, i)) {
            add_node(metrics, classic, i);
        }
        if (mu_classic_has_node(classic, i) && classic->plan->nodes_before[i].is_online) {
            add_attributes(metrics, classic, i);
        }
    }
    for (uint32_t i = 0; i < count; i++) {
        const struct mu_plan_node *node = &classic->plan->nodes_before[i];

        if (mu_classic_has_node(classic, i) && (node->is_online || node->is_unclean)) {
            add_fail_counts(metrics, classic, i);
        }
    }
}

static void
add_location_constraints(struct metrics *metrics, const struct mu_config *config)
{
    for (uint32_t i = 0; i < config->locations_count; i++) {
        const struct mu_config_location *one = &config->locations[i];
        bool has_role = one->role == MU_ROLE_PROMOTED || one->role == MU_ROLE_UNPROMOTED;
        char role[32];
        const char *const *labels = MU_METRIC_LABELS(
            "constraint", one->id, "node", one->node, "resource",
            one->resource == MU_CONFIG_NONE ? "" : config->resources[one->resource].id, "role",
            has_role ? to_lowercase(mu_names_role(one->role), role, sizeof(role)) : "");

        if (one->node) {
            add_sample(metrics, LOCATION_CONSTRAINTS, labels, one->score);
        }
    }
}

static void
print(const struct metrics *metrics)
{
    for (unsigned i = 0; i < METRICS_COUNT; i++) {
        if (metrics->samples[i].length > 0) {
            mu_output_format("# TYPE %s gauge\n# HELP %s %s\n", families[i].name, families[i].name,
                             families[i].help);
            mu_output_print(metrics->samples[i].data);
        }
    }
}

/* Adds the metrics of a running cluster, as far as the user may read them. */
static int
add_daemon_metrics(struct mu_tool *tool, struct metrics *metrics)
{
    struct mu_client_answer counts = {.takes_refusal = true};
    struct mu_client_answer load = {.takes_refusal = true};
    struct mu_client_answer status = {0};
    struct mu_connection *ipc;
    struct mu_text_buffer *text = &metrics->live;
    int code = mu_client_open(tool, &ipc);

    if (code) {
        return code;
    }
    code = mu_client_ask_on(tool, ipc, json_pack("{s:s}", "request", "status"), ASK_MS, &status);
    if (!code) {
        mu_metrics_live_add_status(status.result, text);
        (void)!mu_client_ask_on(tool, ipc, json_pack("{s:s}", "request", "counts"), ASK_MS,
                                &counts);
        (void)!mu_client_ask_on(tool, ipc, json_pack("{s:s}", "request", "load"), ASK_MS, &load);
        mu_metrics_load_add(load.result, text);
        json_decref(load.result);
    }
    if (counts.result) {
        mu_metrics_live_add_counts(counts.result, text);
        mu_metrics_live_add_ring(json_object_get(counts.result, "corosync"), status.result, text);
    }
    metrics->status = status.result;
    json_decref(counts.result);
    mu_connection_close(ipc);
    return code;
}

int
mu_muster_metrics_run(struct mu_tool *tool, int argc, char **argv)
{
    struct metrics *metrics = mu_arena_new(&tool->arena, struct metrics, 1);
    struct mu_classic classic;
    json_t *answer;
    int code;

    if (argc > 0) {
        return mu_error_unexpected_argument(tool, argv[0]);
    }
    code = mu_classic_run_read(tool, &classic, &answer);
    if (code) {
        return code;
    }
    for (unsigned i = 0; i < METRICS_COUNT; i++) {
        mu_text_buffer_init(&metrics->samples[i], &tool->arena);
    }
    mu_text_buffer_init(&metrics->live, &tool->arena);
    code = tool->file ? MU_TOOL_OK : add_daemon_metrics(tool, metrics);
    /* Without the status, every resource would be reported as stopped. */
    if (!mu_field_is_true(answer, "status_hidden")) {
        add_cib_metrics(metrics, &classic);
    }
    if (!tool->file && !tool->is_partial) {
        const struct mu_balance_policy policy =
            mu_balance_policy(classic.snapshot->config, classic.snapshot->now_ms);

        mu_metrics_load_add_pause(policy.mode == MU_BALANCE_AUTO && policy.paused_until_ms != 0,
                                  &metrics->live);
    }
    add_location_constraints(metrics, classic.snapshot->config);
    if (classic.origin.changed_ms > 0) {
        add_sample(metrics, CONFIG_LAST_CHANGE, NULL, classic.origin.changed_ms / 1000);
    }
    print(metrics);
    mu_output_print(metrics->live.data ? metrics->live.data : "");
    mu_output_print("# EOF\n");
    json_decref(metrics->status);
    json_decref(answer);
    return code;
}
