/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/muster/status/failure_log.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "api/service_log.h"
#include "base/array.h"
#include "model/failure_mark.h"
#include "model/health_check.h"
#include "model/names.h"
#include "model/secret.h"
#include "sys/clock.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/timespec.h"
#include "tools/common/client/client.h"
#include "tools/common/client/live.h"
#include "tools/common/client/machines.h"

enum { PAUSE_MS_MIN = 20, PAUSE_MS_MAX = 320, TIMEOUTS_COUNT_MAX = 3 };
enum { MARK_LAG_MS = 1000 }; /* A failure mark has the time of the last tick. */

void
mu_failure_log_add(struct mu_arena *arena, mu_failures *failures, const struct mu_config *config,
                   struct mu_failure failure)
{
    uint32_t index = mu_state_find_primitive(config, failure.resource);
    size_t at = 0;

    if (index == MU_CONFIG_NONE || !mu_service_log_covers_resource(&config->resources[index]) ||
        failure.at_ms <= 0) {
        return;
    }
    while (at < failures->count &&
           !(mu_text_equal(failures->items[at].node, failure.node) &&
             mu_text_equal(failures->items[at].resource, failure.resource))) {
        at++;
    }
    if (at == failures->count) {
        (void)mu_vec_add(arena, failures);
    } else if (failures->items[at].at_ms >= failure.at_ms) {
        return;
    }
    for (; at > 0 && failures->items[at - 1].at_ms < failure.at_ms; at--) {
        failures->items[at] = failures->items[at - 1];
    }
    failures->items[at] = failure;
}

/* A probe that finds the resource running is stored as a failure too. */
static bool
op_has_failed(const struct mu_status_op *op)
{
    return op->is_failure &&
           !(op->task == MU_OP_TASK_MONITOR && op->key.interval_ms == 0 &&
             op->status == MU_OP_STATUS_DONE && (op->rc == MU_RC_OK || op->rc == MU_RC_PROMOTED));
}

static void
node_failures_add(struct mu_arena *arena, mu_failures *failures, const struct mu_config *config,
                  const struct mu_status_node *node)
{
    for (uint32_t r = 0; r < node->resources_count; r++) {
        for (uint32_t i = 0; i < node->resources[r].ops_count; i++) {
            const struct mu_status_op *op = &node->resources[r].ops[i];
            struct mu_failure failure = {.resource = node->resources[r].id,
                                         .node = node->name,
                                         .operation = op->key.name,
                                         .at_ms = op->last_change_ms};

            if (!op_has_failed(op)) {
                continue;
            }
            failure.reason =
                mu_names_exit_reason(arena, op->status == MU_OP_STATUS_TIMEOUT, op->exit_reason);
            if (op->rc == MU_RC_HEALTH_CHECK) {
                const uint32_t index = mu_state_find_primitive(config, failure.resource);

                failure.check = mu_health_check_read(config, index, failure.at_ms).target;
            }
            mu_failure_log_add(arena, failures, config, failure);
        }
    }
}

static bool
has_operation(const mu_failures *failures, const char *resource, const char *node)
{
    return MU_ANY(one, failures->items, failures->count,
                  one->operation && mu_text_equal(one->node, node) &&
                      mu_text_equal(one->resource, resource));
}

/* A retry clears the failed operation, but not its mark. The operation has the more exact time. */
static void
node_marks_add(struct mu_arena *arena, mu_failures *failures, const struct mu_config *config,
               const struct mu_status_node *node)
{
    struct mu_failure_mark mark;
    uint32_t cursor = 0;

    while (mu_failure_mark_next(node->attributes, node->attributes_count, &cursor, &mark)) {
        if (mark.kind != MU_MARK_DUPLICATE && !has_operation(failures, mark.resource, node->name)) {
            mu_failure_log_add(arena, failures, config,
                               (struct mu_failure){.resource = mark.resource,
                                                   .node = node->name,
                                                   .at_ms = mark.last_ms});
        }
    }
}

mu_failures
mu_failure_log_list(struct mu_arena *arena, const struct mu_snapshot *snapshot)
{
    mu_failures failures = {0};

    for (uint32_t n = 0; n < snapshot->status->nodes_count; n++) {
        node_failures_add(arena, &failures, snapshot->config, &snapshot->status->nodes[n]);
        node_marks_add(arena, &failures, snapshot->config, &snapshot->status->nodes[n]);
    }
    return failures;
}

static json_t *
request_make(const struct mu_failure_log_reader *reader, const struct mu_failure *failure)
{
    const json_int_t at_ms = failure->at_ms + (failure->operation ? 0 : MARK_LAG_MS);
    json_auto_t *task = json_pack("{s:s, s:I, s:i}", "resource", failure->resource, "at", at_ms,
                                  "lines", reader->lines_max);
    char *text = json_dumps(task, JSON_COMPACT);
    struct mu_node_query query = {.type = MU_NODE_QUERY_SERVICE_LOG, .text = text ? text : ""};
    json_t *request;

    mu_text_format(query.node, sizeof(query.node), "%s", failure->node);
    request = mu_machines_request(reader->tool, &query);
    free(text);
    return request;
}

/* Sends one query, and replaces '*reply'. Returns 0 or a negative errno. */
static int
log_query_exchange(struct mu_connection *ipc, json_t *request, struct mu_instant deadline,
                   json_t **reply, struct mu_errbuf *err)
{
    json_auto_t *response = NULL;
    json_auto_t *event = NULL;
    char *text = NULL;
    int64_t left_ms = deadline.ms - mu_clock_now().ms;
    int error = left_ms > 0 ? mu_connection_request_json(ipc, request, left_ms, &response, err)
                            : -ETIMEDOUT;
    const char *refusal = mu_field_text(json_object_get(response, "error"), "text");

    if (refusal) {
        mu_errbuf_set(err, "%s", refusal);
        return -EACCES;
    }
    error = error ? error : mu_connection_next_event(ipc, left_ms, &text, err);
    if (!error) {
        event = json_loads(text, 0, NULL);
        free(text);
        json_decref(*reply);
        *reply = json_incref(json_object_get(event, "facts"));
    }
    return error;
}

/* Returns the cause of a failure, or null. Each log gets a connection, so that a late reply is not
 * taken for that of the next query. */
static const char *
reply_poll(struct mu_failure_log_reader *reader, const struct mu_failure *failure, json_t **reply)
{
    json_auto_t *request = request_make(reader, failure);
    const struct mu_instant start = mu_clock_now();
    const struct mu_instant deadline = mu_instant_after(start, reader->timeout_ms);
    struct mu_connection *ipc = NULL;
    struct mu_errbuf err = {0};
    int error = mu_connection_open(NULL, reader->timeout_ms, &ipc, &err);

    for (int pause_ms = PAUSE_MS_MIN; !error; pause_ms *= pause_ms < PAUSE_MS_MAX ? 2 : 1) {
        error = log_query_exchange(ipc, request, deadline, reply, &err);
        if (error || !mu_field_is_true(*reply, "pending")) {
            break;
        }
        (void)poll(NULL, 0, pause_ms);
    }
    mu_connection_close(ipc);
    reader->spent_ms += mu_clock_now().ms - start.ms;
    if (error == -ETIMEDOUT) {
        return mu_text_make(&reader->tool->arena,
                            "timed out after %g s (see --timeout); run journalctl on that node",
                            (double)reader->timeout_ms / 1000);
    }
    return error ? mu_arena_strdup(&reader->tool->arena, err.text) : NULL;
}

/* The daemon masks the secrets that a user may not read; the others must not be on a screen either.
 */
static bool
scrub_prepare(struct mu_failure_log_reader *reader)
{
    struct mu_arena *arena = &reader->tool->arena;
    json_auto_t *cib = reader->scrub ? NULL : mu_client_try("cib");
    const char *xml = mu_field_text(cib, "xml");

    if (xml) {
        struct mu_scrub *scrub = mu_arena_new(arena, struct mu_scrub, 1);
        struct mu_text_buffer unused;
        struct mu_errbuf err;

        scrub->arena = arena;
        mu_text_buffer_init(&unused, arena);
        if (mu_scrub_xml(scrub, "", mu_tool_span(xml, strlen(xml)), &unused, &err) == 0) {
            reader->scrub = scrub;
        }
    }
    return reader->scrub != NULL;
}

static const char *
text_sanitize(const struct mu_failure_log_reader *reader, const char *text)
{
    struct mu_text_buffer masked;

    mu_text_buffer_init(&masked, &reader->tool->arena);
    mu_scrub_text(reader->scrub, "services.txt", text, strlen(text), &masked);
    return mu_text_clean(masked.arena, masked.data ? masked.data : "", MU_TEXT_LINE);
}

static const char *
field_sanitize(const struct mu_failure_log_reader *reader, const json_t *object, const char *name)
{
    return text_sanitize(reader, mu_field_text_or(object, name, ""));
}

static json_t *
detail_make(struct mu_failure_log_reader *reader, const char *text)
{
    if (!text || !*text || !scrub_prepare(reader)) {
        return json_null();
    }
    return json_string(
        text_sanitize(reader, mu_secret_mask(&reader->tool->arena, text, MU_SECRET_URL_TOKENS)));
}

/* Sets "source" and "lines" of 'log'. Returns the cause of a failure, or null. */
static const char *
lines_fetch(struct mu_failure_log_reader *reader, const struct mu_failure *failure, json_t *log)
{
    const json_t *node = mu_live_node(reader->status, failure->node);
    json_auto_t *reply = NULL;
    const json_t *journal;
    const char *cause;

    if (mu_field_text_equals(node, "kind", "bundle")) {
        return "the node is a container; run \"podman logs\" or \"docker logs\" on its host";
    }
    if (!mu_field_is_true(node, "online")) {
        return "the node is offline or unclean; retry later, or run journalctl on that node";
    }
    if (reader->spent_ms / TIMEOUTS_COUNT_MAX >= reader->timeout_ms) {
        return mu_text_make(&reader->tool->arena,
                            "the other logs have taken too long; run \"muster why %s %s\"",
                            failure->resource, failure->node);
    }
    cause = reply_poll(reader, failure, &reply);
    journal = json_object_get(reply, "journal");
    if (cause || !journal) {
        return cause ? cause
                     : "the node runs a release before 0.4; upgrade it, or run journalctl on "
                       "that node";
    }
    if (mu_field_text(journal, "error")) {
        return mu_arena_strdup(&reader->tool->arena, mu_field_text(journal, "error"));
    }
    if (!scrub_prepare(reader)) {
        return "cannot read the configuration to mask its secrets; try again";
    }
    mu_field_set(log, "source", json_string(field_sanitize(reader, journal, "source")));
    mu_field_foreach(line, journal, "lines")
    {
        char at[MU_TIME_SIZE];

        mu_time_format(mu_field_time_or(line, "at", 0), at);
        (void)json_array_append_new(json_object_get(log, "lines"),
                                    json_pack("{s:s, s:s, s:s}", "at", at, "from",
                                              field_sanitize(reader, line, "from"), "text",
                                              field_sanitize(reader, line, "text")));
    }
    return NULL;
}

json_t *
mu_failure_log_fetch(struct mu_failure_log_reader *reader, const struct mu_failure *failure)
{
    char at[MU_TIME_SIZE];
    const char *cause;
    json_t *log;

    mu_time_format(failure->at_ms, at);
    log = json_pack("{s:s, s:s, s:s?, s:s, s:n, s:[], s:n}", "resource", failure->resource, "node",
                    failure->node, "operation", failure->operation, "at", at, "source", "lines",
                    "unavailable");
    mu_field_set(log, "reason", detail_make(reader, failure->reason));
    mu_field_set(log, "check", detail_make(reader, failure->check));
    cause = lines_fetch(reader, failure, log);
    if (cause) {
        mu_field_set(log, "unavailable",
                     json_string(mu_text_clean(&reader->tool->arena, cause, MU_TEXT_LINE)));
    }
    return log;
}

void
mu_failure_log_write(const json_t *log, struct mu_text_buffer *text)
{
    const size_t date_length = strlen("2026-01-01 ");
    const char *operation = mu_field_text(log, "operation");
    char time[MU_TIME_SIZE];

    mu_text_buffer_add(text, "  log of %s on %s, where %s%s failed at %s:\n",
                       mu_field_text(log, "resource"), mu_field_text(log, "node"),
                       operation ? "its " : "", operation ? operation : "it",
                       mu_timespec_localize(mu_field_text(log, "at"), time));
    if (mu_field_text(log, "reason")) {
        mu_text_buffer_add(text, "    reason: %s\n", mu_field_text(log, "reason"));
    }
    if (mu_field_text(log, "check")) {
        mu_text_buffer_add(text, "    configured check: %s\n", mu_field_text(log, "check"));
    }
    if (mu_field_text(log, "unavailable")) {
        mu_text_buffer_add(text, "    log not available: %s\n", mu_field_text(log, "unavailable"));
    } else if (json_array_size(json_object_get(log, "lines")) == 0) {
        mu_text_buffer_add(text, "    the journal has no messages from %s for this failure\n",
                           mu_field_text(log, "source"));
    }
    if (!mu_field_text(log, "reason") && !mu_field_text(log, "check") &&
        json_array_size(json_object_get(log, "lines")) == 0) {
        mu_text_buffer_add(text, "    most OCF agents also log to %s on %s\n",
                           "/var/log/pacemaker/pacemaker.log", mu_field_text(log, "node"));
    }
    mu_field_foreach(line, log, "lines")
    {
        mu_text_buffer_add(text, "    %.8s %s: %s\n",
                           mu_timespec_localize(mu_field_text(line, "at"), time) + date_length,
                           mu_field_text(line, "from"), mu_field_text(line, "text"));
    }
}
