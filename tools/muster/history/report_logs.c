/* SPDX-License-Identifier: GPL-2.0-or-later */
#define _GNU_SOURCE /* memfd_create; NOLINT(bugprone-reserved-identifier) */
/* Report logs: adds the output of muster-logs from this node and from the other nodes.
 *
 * Other nodes are sent the query LOGS. One query is outstanding at a time and each is followed by
 * a pause, so that a message of the cluster waits for one chunk at most. Replies are untrusted.
 * Functions that return a string return the cause of a failure, or null. */

#include "config.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "api/service_log.h"
#include "sys/clock.h"
#include "sys/spawn.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/capture.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/field.h"
#include "tools/common/client/client.h"
#include "tools/common/client/machines.h"
#include "tools/common/client/snapshot.h"
#include "tools/muster/history/report_private.h"
#include "tools/muster/status/failure_log.h"

enum {
    NODE_MS = 60000,    /* The default of --timeout. */
    SERVICE_MS = 10000, /* The same for the log of a service. */
    CHUNK_PAUSE_MS = 20,
    PENDING_PAUSE_MS = 100,
    LOGS_COUNT_MAX = 8,      /* Of one node. */
    SHARED_SIZE = 128 << 20, /* Divided among the nodes, for each kind of log. */
};

/* The collection from one node. */
struct fetch {
    struct mu_report_archive *report;
    struct mu_arena arena;
    const char *node;
    const char *directory; /* In the archive. */
    size_t size_max;       /* Of each log. */
    int64_t since_s;
    int64_t until_s; /* 0: no limit. */
    int64_t timeout_ms;
    struct mu_instant deadline;
    int64_t id;
    int fd;        /* The compressed stream. */
    size_t offset; /* The bytes received. */
};

static const char *
timeout_describe(struct fetch *fetch)
{
    return mu_text_make(&fetch->arena, "timed out after %g s (see --timeout)",
                        (double)fetch->timeout_ms / 1000);
}

static const char *
local_logs_read(struct fetch *fetch)
{
    const char *const argv[] = {
        MU_LOGS_PROGRAM, mu_text_make(&fetch->arena, "%lld", (long long)fetch->since_s),
        mu_text_make(&fetch->arena, "%zu", fetch->size_max),
        mu_text_make(&fetch->arena, "%lld", (long long)fetch->until_s), NULL};
    const struct mu_spawn spawn = {.argv = argv,
                                   .options = {.group = MU_SPAWN_NEW_GROUP,
                                               .stdin_fd = MU_SPAWN_NULL,
                                               .stdout_fd = fetch->fd}};
    int status = mu_spawn_run(&spawn, fetch->timeout_ms);

    if (status == -ETIMEDOUT) {
        return timeout_describe(fetch);
    }
    return status == 0 ? NULL
                       : mu_text_make(&fetch->arena, "%s: %s", argv[0],
                                      status < 0 ? strerror(-status) : "command failed");
}

/* Sends one query. On success, '*ret_event' is a new reference. */
static const char *
query_exchange(struct fetch *fetch, struct mu_connection *ipc, json_t **ret_event)
{
    struct mu_tool *tool = fetch->report->tool;
    struct mu_node_query query = {
        .type = MU_NODE_QUERY_LOGS,
        .text =
            mu_text_make(&fetch->arena,
                         "{\"id\":%lld,\"since\":%lld,\"until\":%lld,\"size\":%zu,\"offset\":%zu}",
                         (long long)fetch->id, (long long)fetch->since_s, (long long)fetch->until_s,
                         fetch->size_max, fetch->offset)};
    struct mu_client_answer answer = {.takes_refusal = true};
    int64_t left_ms = fetch->deadline.ms - mu_clock_now().ms;
    struct mu_errbuf err = {0};
    char *text;
    int error;

    if (left_ms <= 0) {
        return timeout_describe(fetch);
    }
    mu_text_format(query.node, sizeof(query.node), "%s", fetch->node);
    if (mu_client_ask_on(tool, ipc, mu_machines_request(tool, &query), fetch->timeout_ms,
                         &answer)) {
        return answer.text ? answer.text : "the local musterd did not respond";
    }
    json_decref(answer.result);
    error = mu_connection_next_event(ipc, left_ms, &text, &err);
    if (error) {
        return error == -ETIMEDOUT ? timeout_describe(fetch)
                                   : mu_arena_strdup(&fetch->arena, err.text);
    }
    *ret_event = json_loads(text, 0, NULL);
    free(text);
    return NULL;
}

static const char *
chunk_append(struct fetch *fetch, const json_t *reply)
{
    const char *digits = mu_field_text(reply, "data");
    size_t size = digits ? strlen(digits) / 2 : 0;
    unsigned char *bytes = mu_arena_new(&fetch->arena, unsigned char, size + 1);

    if (mu_field_text(reply, "error")) {
        return mu_arena_strdup(&fetch->arena, mu_field_text(reply, "error"));
    }
    if (!digits || mu_field_number(reply, "offset") != (int64_t)fetch->offset ||
        fetch->offset + size > LOGS_COUNT_MAX * fetch->size_max) {
        return "invalid reply";
    }
    for (size_t i = 0; i < size; i++) {
        const char pair[] = {digits[2 * i], digits[2 * i + 1], '\0'};

        bytes[i] = (unsigned char)strtoul(pair, NULL, 16);
    }
    fetch->offset += size;
    return write(fetch->fd, bytes, size) == (ssize_t)size ? NULL : "out of memory";
}

/* Each node gets a connection, so that a late reply is not taken for that of the next node. */
static const char *
peer_logs_fetch(struct fetch *fetch)
{
    struct mu_connection *ipc;
    struct mu_errbuf err = {0};
    const char *cause = NULL;
    bool is_complete = false;

    if (mu_connection_open(NULL, fetch->timeout_ms, &ipc, &err)) {
        return mu_arena_strdup(&fetch->arena, err.text);
    }
    while (!cause && !is_complete) {
        json_t *event = NULL;
        const json_t *reply;
        bool is_pending;

        cause = query_exchange(fetch, ipc, &event);
        reply = json_object_get(event, "facts");
        is_pending = mu_field_is_true(reply, "pending");
        if (!cause && !is_pending) {
            cause = chunk_append(fetch, reply);
            is_complete = mu_field_text_equals(reply, "data", "");
        }
        json_decref(event);
        (void)poll(NULL, 0, is_pending ? PENDING_PAUSE_MS : CHUNK_PAUSE_MS);
    }
    mu_connection_close(ipc);
    return cause;
}

static const char *
log_add(struct fetch *fetch, const char *name, const char *text)
{
    const char *file = mu_text_make(&fetch->arena, "%s/%.64s", fetch->directory, name);

    if (!mu_text_is_id(name)) {
        return "invalid reply";
    }
    if (strlen(text) >= fetch->size_max) {
        /* A partial line might begin inside a secret, which would not be recognized. */
        text += strcspn(text, "\n");
        text += *text ? 1 : 0;
        mu_text_buffer_add(&fetch->report->manifest, "%s: truncated to the last %zu KiB\n", file,
                           fetch->size_max >> 10);
    }
    return mu_report_add_text(fetch->report, file, text, strlen(text))
               ? NULL
               : "cannot write to /tmp on the collecting node";
}

static const char *
stream_unpack(struct fetch *fetch)
{
    const char *const argv[] = {"gzip", "-dc", NULL};
    const struct mu_capture capture = {
        .timeout_ms = NODE_MS, .size_max = LOGS_COUNT_MAX * fetch->size_max, .input = fetch->fd};
    const char *cause = NULL;
    char *stream = NULL;
    size_t size = 0;
    size_t at = 0;

    if (lseek(fetch->fd, 0, SEEK_SET) < 0 ||
        mu_capture_run(&fetch->arena, &capture, argv, &stream, &size)) {
        return "gzip cannot decompress the logs";
    }
    /* Each log can be followed by an error. */
    for (unsigned count = 0; at < size; count++) {
        const char *name = stream + at;
        const char *failure;

        at += strlen(name) + 1;
        if (at >= size || count == 2 * LOGS_COUNT_MAX) {
            return "invalid reply";
        }
        failure = strcmp(name, "error") == 0 ? stream + at : log_add(fetch, name, stream + at);
        cause = cause ? cause : failure;
        at += strlen(stream + at) + 1;
    }
    return size == 0 ? "the node has no journal and no log file" : cause;
}

/* A null 'node' stands for all other nodes. */
static void
missing_logs_report(struct mu_report_archive *report, const char *node, const char *cause,
                    const char *remedy)
{
    struct mu_arena *arena = &report->tool->arena;
    const char *subject = node ? mu_text_make(arena, "node \"%s\"", node) : "the other nodes";
    const char *text = mu_text_clean(
        arena, mu_text_make(arena, "logs of %s are missing: %.300s; %s", subject, cause, remedy),
        MU_TEXT_LINE);

    mu_tool_warn(report->tool, "%s", text);
    (void)json_array_append_new(report->missing,
                                json_pack("{s:s?, s:s}", "node", node, "text", text));
}

static void
node_collect(struct mu_report_archive *report, const char *node, size_t size_max, bool is_local)
{
    struct mu_tool *tool = report->tool;
    struct fetch fetch = {.report = report,
                          .node = node,
                          .size_max = size_max,
                          .since_s = report->from_ms > 0 ? report->from_ms / 1000 : 0,
                          .until_s = report->to_ms == INT64_MAX ? 0 : report->to_ms / 1000 + 1,
                          .timeout_ms = tool->timeout_ms > 0 ? tool->timeout_ms : NODE_MS,
                          .id = mu_clock_monotonic_us(),
                          .fd = memfd_create("logs", MFD_CLOEXEC)};
    const char *cause = fetch.fd < 0 ? strerror(errno) : NULL;

    mu_arena_init(&fetch.arena, tool->arena.size_max);
    fetch.deadline = mu_instant_after(mu_clock_now(), fetch.timeout_ms);
    fetch.directory = is_local ? "logs" : mu_text_make(&fetch.arena, "nodes/%s", node);
    if (fetch.fd >= 0) {
        cause = is_local ? local_logs_read(&fetch) : peer_logs_fetch(&fetch);
        cause = cause ? cause : stream_unpack(&fetch);
        (void)close(fetch.fd);
    }
    if (cause) {
        missing_logs_report(report, node, cause,
                            is_local ? "run the command as root, or copy the logs manually"
                                     : "retry, or run \"muster report --local\" on that node");
    }
    mu_arena_done(&fetch.arena);
}

static void
peer_collect(struct mu_report_archive *report, const json_t *machine, size_t size_max)
{
    const json_t *facts = json_object_get(machine, "facts");
    const char *node = mu_field_text(machine, "node");

    if (!json_is_object(facts)) {
        missing_logs_report(report, node,
                            mu_field_is_true(machine, "member") ? "the node did not respond"
                                                                : "the node is offline",
                            "retry later, or run \"muster report --local\" on that node");
    } else if (strpbrk(node, "/ ") || node[0] == '.') {
        missing_logs_report(report, node, "the node's name is not a valid directory name",
                            "run \"muster report --local\" on that node");
    } else {
        node_collect(report, node, size_max, false);
    }
}

static bool
is_selected(const struct mu_tool *tool, const char *node)
{
    const char *name;
    size_t cursor = 0;

    while ((name = mu_arguments_next_value(tool, "--node", &cursor))) {
        if (mu_text_casecmp(name, node) == 0) {
            return true;
        }
    }
    return !mu_arguments_has(tool, "--node");
}

static void
peers_collect(struct mu_report_archive *report, const char *local)
{
    MU_VEC(size_t) peers = {0};
    const json_t *machine;
    size_t i;

    json_array_foreach(report->machines, i, machine)
    {
        if (!mu_field_text_equals(machine, "node", local) &&
            is_selected(report->tool, mu_field_text(machine, "node"))) {
            *mu_vec_add(&report->tool->arena, &peers) = i;
        }
    }
    if (peers.count > 0 && geteuid() != 0) {
        missing_logs_report(report, NULL, "permission denied", "run the command as root");
        return;
    }
    for (i = 0; i < peers.count; i++) {
        size_t share = SHARED_SIZE / peers.count;

        peer_collect(report, json_array_get(report->machines, peers.items[i]),
                     share < MU_NODE_QUERY_LOG_SIZE_MAX ? share : MU_NODE_QUERY_LOG_SIZE_MAX);
    }
}

/* The events also have the failures that were cleaned up, or whose node has rebooted. */
static mu_failures
failures_list(const struct mu_report_archive *report, const struct mu_snapshot *snapshot)
{
    mu_failures failures = mu_failure_log_list(&report->tool->arena, snapshot);

    mu_field_foreach(event, report->history, "notes")
    {
        const json_t *operation = json_object_get(event, "operation");
        const struct mu_failure failure = {.resource = mu_field_text(event, "resource"),
                                           .node = mu_field_text(event, "node"),
                                           .operation = mu_field_text_or(operation, "task", ""),
                                           .at_ms = mu_field_time_or(event, "at", 0)};
        bool is_probe = mu_text_equal(failure.operation, "monitor") &&
                        mu_field_number(operation, "interval") == 0;

        if (failure.resource && failure.node && !is_probe &&
            json_is_false(json_object_get(operation, "ok"))) {
            mu_failure_log_add(&report->tool->arena, &failures, snapshot->config, failure);
        }
    }
    return failures;
}

static void
services_collect(struct mu_report_archive *report, const char *local, bool wants_peers)
{
    struct mu_tool *tool = report->tool;
    json_auto_t *status = mu_client_try_status();
    struct mu_failure_log_reader reader = {.tool = tool,
                                           .status = status,
                                           .scrub = &report->scrub,
                                           .lines_max = MU_SERVICE_LOG_LINES_MAX,
                                           .timeout_ms = tool->timeout_ms > 0 ? tool->timeout_ms
                                                                              : SERVICE_MS};
    const struct mu_snapshot *snapshot = NULL;
    struct mu_text_buffer text;
    mu_failures failures;

    if (!status || !report->machines || mu_snapshot_get(tool, &snapshot)) {
        mu_text_buffer_add(&report->manifest, "services.txt: cannot query the nodes\n");
        return;
    }
    failures = failures_list(report, snapshot);
    mu_text_buffer_init(&text, &tool->arena);
    for (size_t i = 0; i < failures.count && failures.items[i].at_ms >= report->from_ms; i++) {
        const char *node = failures.items[i].node;

        if (failures.items[i].at_ms <= report->to_ms &&
            (mu_text_equal(node, local) || (wants_peers && is_selected(tool, node)))) {
            json_auto_t *log = mu_failure_log_fetch(&reader, &failures.items[i]);

            mu_failure_log_write(log, &text);
        }
    }
    if (text.data) {
        mu_report_add_text(report, "services.txt", text.data, text.length);
    }
}

void
mu_report_add_logs(struct mu_report_archive *report)
{
    json_auto_t *nodes = report->ipc ? mu_client_try("nodes") : NULL;
    const char *local = mu_field_text(nodes, "local");
    bool wants_peers = !mu_arguments_has(report->tool, "--local");

    node_collect(report, local ? local : "localhost", MU_REPORT_TEXT_SIZE_MAX, true);
    if (local) {
        services_collect(report, local, wants_peers);
    }
    if (wants_peers && local && report->machines) {
        peers_collect(report, local);
    } else if (wants_peers) {
        missing_logs_report(report, NULL, "cannot query the cluster from this node",
                            "run \"muster report\" as root on a cluster node that is online");
    }
}

int
mu_report_check_nodes(struct mu_tool *tool)
{
    json_auto_t *nodes = NULL;
    const char *name;
    size_t cursor = 0;
    int code;

    if (!mu_arguments_has(tool, "--node")) {
        return MU_TOOL_OK;
    }
    if (mu_arguments_has(tool, "--local")) {
        return mu_tool_usage(tool, "--local and --node cannot be combined");
    }
    code = mu_client_get(tool, "nodes", &nodes);
    while (!code && (name = mu_arguments_next_value(tool, "--node", &cursor))) {
        const json_t *node = mu_field_find_any_case(json_object_get(nodes, "nodes"), "name", name);

        if (!node) {
            code = mu_error_no_node(tool, name);
        } else if (mu_field_text_equals(node, "kind", "bundle")) {
            code = mu_tool_fail(tool,
                                "cannot collect the logs of node \"%s\": it is a bundle's "
                                "container; specify the node that runs the container",
                                name);
        }
    }
    return code;
}
