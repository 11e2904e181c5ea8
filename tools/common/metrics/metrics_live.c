/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/metrics/metrics_live.h"

#include <inttypes.h>
#include <string.h>

#include "base/arena.h"
#include "tools/common/cli/field.h"
#include "tools/common/metrics/metric.h"
#include "tools/common/metrics/metrics_job.h"
#include "tools/common/status/muster_status.h"
#include "tools/common/status/status_fold.h"

/* ---- As things stand ------------------------------------------------------------- */

/* Returns a resource's state for monitoring; a resource in transition is not failed. */
static const char *
resource_state_label(const json_t *resource)
{
    if (mu_field_text_equals(resource, "state", "unknown")) {
        return "unknown";
    }
    if (mu_field_text(resource, "pending")) {
        return "moving";
    }
    if (mu_field_is_true(resource, "failed") || mu_field_is_true(resource, "blocked")) {
        return "broken";
    }
    return json_array_size(json_object_get(resource, "nodes")) > 0 ? "running" : "stopped";
}

static void
add_resources(const json_t *status, struct mu_text_buffer *text)
{
    static const char *const states[] = {"running", "stopped", "moving", "broken", "unknown"};

    mu_metric_write_header(text, "muster_resources", "gauge", "Number of resources in each state");
    for (size_t j = 0; j < sizeof(states) / sizeof(states[0]); j++) {
        unsigned count = 0;

        mu_field_foreach(resource, status, "resources")
        {
            count += mu_field_text_equals(resource, "kind", "primitive") &&
                             strcmp(resource_state_label(resource), states[j]) == 0
                         ? 1
                         : 0;
        }
        mu_metric_sample(text, "muster_resources", "state", states[j], count);
    }
}

static void
add_down_resources(const json_t *status, struct mu_text_buffer *text)
{
    mu_metric_write_header(text, "muster_resource_down", "gauge",
                           "Resources that should be running but are down, with no recovery "
                           "in progress");
    mu_field_foreach(id, status, "down")
    {
        mu_metric_sample(text, "muster_resource_down", "resource", json_string_value(id), 1);
    }
}

/* Writes one field of "replication". What is unknown has no sample. */
static void
add_replication_field(const json_t *status, const char *field, const char *name, const char *help,
                      struct mu_text_buffer *text)
{
    bool has_header = false;

    mu_field_foreach(one, status, "resources")
    {
        const json_t *value = json_object_get(json_object_get(one, "replication"), field);
        const char *node = json_string_value(json_array_get(json_object_get(one, "nodes"), 0));
        const char *id = mu_field_text_or(one, "id", "");

        if (!value || json_is_null(value)) {
            continue;
        }
        if (!has_header) {
            mu_metric_write_header(text, name, "gauge", help);
            has_header = true;
        }
        id = mu_arena_strndup(text->arena, id, strcspn(id, ":"));
        if (json_is_string(value)) {
            mu_metric_write(
                text, name,
                MU_METRIC_LABELS("resource", id, "node", node, field, json_string_value(value)),
                "1");
        } else {
            mu_metric_write(text, name, MU_METRIC_LABELS("resource", id, "node", node), "%lld",
                            json_is_true(value) ? 1 : json_integer_value(value));
        }
    }
}

static void
add_replication(const json_t *status, struct mu_text_buffer *text)
{
    add_replication_field(status, "state", "muster_replication_state",
                          "Replication state of each instance", text);
    add_replication_field(status, "healthy", "muster_replication_healthy",
                          "Whether an instance is current and reports no problem", text);
    add_replication_field(status, "promotable", "muster_replication_promotable",
                          "Whether an instance has a positive promotion score", text);
    add_replication_field(status, "lag_bytes", "muster_replication_lag_bytes",
                          "How far a standby is behind its primary", text);
    add_replication_field(status, "progress", "muster_replication_progress_percent",
                          "Progress of a copy or rewind", text);
}

static void
add_overrides(const json_t *status, struct mu_text_buffer *text)
{
    const int64_t now_ms = mu_field_time_or(status, "now", INT64_MIN);

    if (now_ms == INT64_MIN) {
        return;
    }
    mu_metric_write_header(text, "muster_override_age_seconds", "gauge",
                           "Age of each manual override, such as a ban, standby or "
                           "maintenance");
    mu_field_foreach(one, status, "overrides")
    {
        const int64_t since_ms = mu_field_time_or(one, "since", INT64_MIN);

        if (since_ms != INT64_MIN) {
            mu_metric_write(text, "muster_override_age_seconds",
                            MU_METRIC_LABELS("id", mu_field_text(one, "id"), "kind",
                                             mu_field_text(one, "kind"), "resource",
                                             mu_field_text(one, "resource"), "node",
                                             mu_field_text(one, "node")),
                            "%" PRId64, (now_ms - since_ms) / 1000);
        }
    }
}

static void
add_leases(const json_t *nodes, struct mu_text_buffer *text)
{
    static const char *const states[] = {"armed", "degraded", "no-lease", "unarmed", "unknown"};

    mu_metric_write_header(
        text, "muster_lease_state", "gauge",
        "Whether the self-fencing of an online node is in the given state (1) or not (0)");
    mu_field_foreach_in(node, nodes)
    {
        const json_t *lease = json_object_get(node, "lease");

        for (size_t k = 0; json_is_object(lease) && mu_field_is_true(node, "online") &&
                           k < sizeof(states) / sizeof(states[0]);
             k++) {
            mu_metric_write(
                text, "muster_lease_state",
                MU_METRIC_LABELS("node", mu_field_text(node, "name"), "state", states[k]), "%d",
                mu_field_text_equals(lease, "state", states[k]));
        }
    }
    mu_metric_write_header(text, "muster_node_self_reset", "gauge",
                           "Whether the previous boot of a node was ended by its own muster-guard");
    mu_field_foreach_in(node, nodes)
    {
        const json_t *lease = json_object_get(node, "lease");

        if (json_is_object(lease) && !mu_field_text_equals(lease, "state", "unknown")) {
            mu_metric_sample(text, "muster_node_self_reset", "node", mu_field_text(node, "name"),
                             mu_field_text(lease, "last_reset") != NULL);
        }
    }
}

static const char *
seconds_format(struct mu_arena *arena, int64_t ms)
{
    return mu_text_make(arena, "%" PRId64 ".%03" PRId64, ms / 1000, ms % 1000);
}

static void
add_seconds_gauge(struct mu_text_buffer *text, const char *name, const char *help, int64_t ms)
{
    if (ms > 0) {
        mu_metric_write_header(text, name, "gauge", help);
        mu_metric_write(text, name, NULL, "%s", seconds_format(text->arena, ms));
    }
}

/* What is unknown has no sample. */
static void
add_self_fencing(const json_t *status, struct mu_text_buffer *text)
{
    const json_t *summary = json_object_get(json_object_get(status, "cluster"), "self_fencing");
    const json_t *witness = json_object_get(json_object_get(summary, "witness"), "granting");

    if (!json_is_object(summary)) {
        return;
    }
    add_leases(json_object_get(status, "nodes"), text);
    add_seconds_gauge(text, "muster_lease_failover_seconds",
                      "Time from the loss of an armed node until its lease has expired",
                      mu_field_number(summary, "failover_ms"));
    add_seconds_gauge(text, "muster_lease_outage_seconds",
                      "Longest network outage that resets no armed node",
                      mu_field_number(summary, "outage_ms"));
    if (mu_field_number(summary, "remote_online") > 0) {
        mu_metric_gauge(text, "muster_remote_nodes_unarmed",
                        "Number of online remote nodes that cannot be fenced by lease",
                        mu_field_number(summary, "remote_online") -
                            mu_field_number(summary, "remote_armed"));
    }
    if (json_is_boolean(witness)) {
        mu_metric_gauge(text, "muster_witness_granting",
                        "Whether the witness grants leases to all online nodes",
                        json_is_true(witness));
    }
    mu_metric_write_header(text, "muster_sbd_disk_granting", "gauge",
                           "Whether an SBD disk grants leases to all online nodes");
    mu_field_foreach(disk, summary, "disks")
    {
        if (json_is_boolean(json_object_get(disk, "granting"))) {
            mu_metric_sample(text, "muster_sbd_disk_granting", "path", mu_field_text(disk, "path"),
                             mu_field_is_true(disk, "granting"));
        }
    }
}

static void
add_remote_nodes(const json_t *status, struct mu_text_buffer *text)
{
    static const char *const states[] = {"online",  "standby", "maintenance",
                                         "pending", "unclean", "offline"};
    unsigned counts[sizeof(states) / sizeof(states[0])] = {0};
    json_auto_t *hosts = json_object();
    bool has_any = false;
    const char *name;
    json_t *count;

    mu_field_foreach(node, status, "nodes")
    {
        const char *host = mu_field_text(node, "connection_host");

        if (host) {
            (void)json_object_set_new(hosts, host, json_integer(mu_field_number(hosts, host) + 1));
        }
        for (size_t k = 0; k < sizeof(states) / sizeof(states[0]); k++) {
            counts[k] +=
                mu_status_fold_is_remote(node) && mu_field_text_equals(node, "state", states[k]);
        }
        has_any |= mu_status_fold_is_remote(node);
    }
    if (has_any) {
        mu_metric_write_header(text, "muster_remote_nodes", "gauge",
                               "Number of remote, guest and bundle nodes in each state");
        for (size_t k = 0; k < sizeof(states) / sizeof(states[0]); k++) {
            mu_metric_sample(text, "muster_remote_nodes", "state", states[k], counts[k]);
        }
        mu_metric_write_header(text, "muster_remote_connections", "gauge",
                               "Number of connections that a member holds");
        json_object_foreach(hosts, name, count)
        {
            mu_metric_sample(text, "muster_remote_connections", "node", name,
                             json_integer_value(count));
        }
        mu_metric_gauge(
            text, "muster_remote_fencing_paused",
            "Whether the fencing of remote nodes is paused because many are unreachable",
            mu_field_is_true(json_object_get(status, "cluster"), "remote_fencing_paused"));
    }
}

void
mu_metrics_live_add_status(const json_t *status, struct mu_text_buffer *text)
{
    const json_t *cluster = json_object_get(status, "cluster");
    const json_t *device = json_object_get(cluster, "quorum_device");
    const char *revision = mu_field_text(cluster, "revision");

    mu_metric_gauge(text, "muster_health",
                    "Cluster health: 0 healthy, 1 degraded, 2 "
                    "outage",
                    mu_muster_status_exit(status));
    if (json_is_integer(json_object_get(cluster, "tolerates"))) {
        mu_metric_gauge(text, "muster_tolerated_node_failures",
                        "Number of node failures that the cluster tolerates",
                        mu_field_number(cluster, "tolerates"));
        mu_metric_gauge(
            text, "muster_tolerance_unverified",
            "Whether the failure tolerance relies on an untested standby or fence device",
            mu_field_is_true(cluster, "tolerance_unverified"));
    }
    if (json_is_object(device)) {
        mu_metric_gauge(text, "muster_quorum_device_voting",
                        "Whether the quorum device is voting for all members",
                        mu_field_is_true(device, "voting"));
    }
    add_self_fencing(status, text);
    add_remote_nodes(status, text);
    add_resources(status, text);
    add_down_resources(status, text);
    add_replication(status, text);
    add_overrides(status, text);
    mu_metrics_job_add_status(status, text);
    mu_metric_write_header(text, "muster_revision_info", "gauge", "Current configuration revision");
    mu_metric_sample(text, "muster_revision_info", "revision", revision, 1);
}

/* ---- What has been counted ------------------------------------------------------- */

/* One histogram: a row of counts and the limits of its steps. */
static void
add_histogram(const char *name, const json_t *row, const json_t *steps_ms,
              struct mu_text_buffer *text)
{
    struct mu_arena *arena = text->arena;
    const char *task = mu_field_text_or(row, "task", "");
    const char *result = mu_field_text(row, "result");
    const char *const *labels = *task ? MU_METRIC_LABELS("task", task, "result", result) : NULL;
    const int64_t count = mu_field_number(row, "count");

    for (size_t i = 0; i <= json_array_size(steps_ms); i++) {
        const json_t *step_ms = json_array_get(steps_ms, i);
        const char *bound = step_ms ? seconds_format(arena, json_integer_value(step_ms)) : "+Inf";
        const int64_t below = json_integer_value(json_array_get(json_object_get(row, "steps"), i));

        mu_metric_write(text, mu_text_make(arena, "%s_bucket", name),
                        *task ? MU_METRIC_LABELS("task", task, "result", result, "le", bound)
                              : MU_METRIC_LABELS("le", bound),
                        "%" PRId64, step_ms ? below : count);
    }
    mu_metric_write(text, mu_text_make(arena, "%s_count", name), labels, "%" PRId64, count);
    mu_metric_write(text, mu_text_make(arena, "%s_sum", name), labels, "%s",
                    seconds_format(arena, mu_field_number(row, "sum_ms")));
}

static bool
has_histogram_row(const json_t *counts, const char *kind, const char *task, const char *result)
{
    mu_field_foreach(row, counts, "rows")
    {
        if (mu_field_text_equals(row, "kind", kind) &&
            (!*task || (mu_field_text_equals(row, "task", task) &&
                        mu_field_text_equals(row, "result", result)))) {
            return true;
        }
    }
    return false;
}

/* increase() misses the first event of a series unless it has seen a zero before. */
static void
add_empty_histograms(const char *name, const char *kind, const json_t *counts,
                     struct mu_text_buffer *text)
{
    static const char *const common[][3] = {
        {"failover", "", ""},
        {"fencing", "reboot", "ok"},
        {"fencing", "reboot", "failed"},
        {"operation", "start", "ok"},
        {"operation", "start", "failed"},
        {"operation", "stop", "ok"},
        {"operation", "stop", "failed"},
        {"operation", "monitor", "failed"},
    };

    for (size_t i = 0; i < sizeof(common) / sizeof(common[0]); i++) {
        const char *task = common[i][1];
        const char *result = common[i][2];

        if (strcmp(common[i][0], kind) == 0 && !has_histogram_row(counts, kind, task, result)) {
            json_t *row = json_pack("{s:s, s:s}", "task", task, "result", result);

            add_histogram(name, row, json_object_get(counts, "steps_ms"), text);
            json_decref(row);
        }
    }
}

void
mu_metrics_live_add_counts(const json_t *counts, struct mu_text_buffer *text)
{
    static const struct {
        const char *kind;
        const char *name;
        const char *help;
    } families[] = {
        {"operation", "muster_operation_seconds",
         "Duration of resource agent "
         "operations"},
        {"fencing", "muster_fencing_seconds", "Duration of fencing operations"},
        {"failover", "muster_failover_seconds",
         "Time from a failure until the cluster is idle again"},
        {"plan", "muster_plan_seconds",
         "Duration of the scheduler run that this node used to report the "
         "status"},
    };
    const json_t *resilience = json_object_get(counts, "outlook");

    for (size_t j = 0; j < sizeof(families) / sizeof(families[0]); j++) {
        mu_metric_write_header(text, families[j].name, "histogram", families[j].help);
        mu_field_foreach(row, counts, "rows")
        {
            const char *kind = mu_field_text(row, "kind");

            if (kind && strcmp(kind, families[j].kind) == 0) {
                add_histogram(families[j].name, row, json_object_get(counts, "steps_ms"), text);
            }
        }
        add_empty_histograms(families[j].name, families[j].kind, counts, text);
    }
    mu_metrics_job_add_counts(counts, text);
    if (resilience) {
        mu_metric_gauge(text, "muster_nodes_needed",
                        "Nodes whose failure would cause a "
                        "resource outage",
                        mu_field_number(resilience, "lost_nodes"));
        mu_metric_gauge(text, "muster_node_pairs_needed",
                        "Pairs of nodes whose joint failure would cause a resource "
                        "outage",
                        mu_field_number(resilience, "lost_pairs"));
    }
}

/* ---- Corosync metrics ------------------------------------------------------------- */

/* The name of the node with this id; null: it is not known. */
static const char *
node_name_by_id(const json_t *status, int64_t id)
{
    mu_field_foreach(node, status, "nodes")
    {
        if (mu_field_number(node, "id") == id) {
            return mu_field_text(node, "name");
        }
    }
    return NULL;
}

static void
add_links(const json_t *ring, struct mu_text_buffer *text)
{
    unsigned faulty_count = 0;

    mu_metric_write_header(text, "ha_cluster_corosync_rings", "gauge",
                           "Whether each Corosync link reaches all members (1) or not (0)");
    mu_field_foreach(link, ring, "links")
    {
        bool is_faulty = mu_field_is_true(link, "is_faulty");

        faulty_count += is_faulty;
        mu_metric_write(text, "ha_cluster_corosync_rings",
                        MU_METRIC_LABELS(
                            "ring_id", mu_field_text(ring, "ring"), "node_id",
                            mu_text_make(text->arena, "%" PRId64, mu_field_number(ring, "node_id")),
                            "number",
                            mu_text_make(text->arena, "%" PRId64, mu_field_number(link, "link")),
                            "address", mu_field_text(link, "address")),
                        "%d", !is_faulty);
    }
    mu_metric_gauge(text, "ha_cluster_corosync_ring_errors",
                    "Corosync links that do not reach all members", faulty_count);
}

void
mu_metrics_live_add_ring(const json_t *ring, const json_t *status, struct mu_text_buffer *text)
{
    static const char *const types[] = {"expected_votes", "highest_expected", "total_votes",
                                        "quorum"};
    const json_t *votes = json_object_get(ring, "votes");
    const json_t *member;
    size_t i;

    if (!json_is_object(votes)) {
        return;
    }
    mu_metric_write_header(text, "ha_cluster_corosync_quorum_votes", "gauge",
                           "Expected votes, total votes and votes required for quorum");
    for (i = 0; i < sizeof(types) / sizeof(types[0]); i++) {
        mu_metric_sample(text, "ha_cluster_corosync_quorum_votes", "type", types[i],
                         mu_field_number(votes, types[i]));
    }
    mu_metric_write_header(text, "ha_cluster_corosync_member_votes", "gauge",
                           "Votes of each member");
    json_array_foreach(json_object_get(ring, "members"), i, member)
    {
        int64_t id = mu_field_number(member, "id");

        mu_metric_write(text, "ha_cluster_corosync_member_votes",
                        MU_METRIC_LABELS("node_id", mu_text_make(text->arena, "%" PRId64, id),
                                         "node", node_name_by_id(status, id), "local",
                                         id == mu_field_number(ring, "node_id") ? "true" : "false"),
                        "%" PRId64, mu_field_number(member, "votes"));
    }
    add_links(ring, text);
}
