/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/copy/copy.h"

#include <poll.h>
#include <stdlib.h>
#include <unistd.h>

#include "replica/feature.h"
#include "replica/state.h"
#include "sys/clock.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/field.h"
#include "tools/common/client/client.h"
#include "tools/common/client/machines.h"
#include "tools/common/client/snapshot.h"
#include "tools/common/host/local_daemon.h"

enum { STATE_MS = 30000, TASK_MS = 120000, PAUSE_MIN_MS = 20, PAUSE_MAX_MS = 500 };

/* Returns the reply of 'node' as a new reference in '*ret_reply', or null. */
static int
node_ask(struct mu_tool *tool, const struct mu_node_query *query, const char *node,
         json_t **ret_reply)
{
    json_auto_t *machines = NULL;
    int code = mu_machines_query(tool, query, &machines);
    json_t *reply = json_object_get(mu_field_find(machines, "node", node), "facts");

    *ret_reply = json_is_object(reply) ? json_incref(reply) : NULL;
    return code;
}

static int
encryption_check(const struct mu_copy *copy)
{
    const struct mu_node_query query = {.type = MU_NODE_QUERY_COROSYNC,
                                        .text = "{\"action\": \"observe\"}"};
    json_auto_t *reply = NULL;
    int code = node_ask(copy->tool, &query, mu_field_text(copy->cluster, "local"), &reply);

    /* Such a cluster already sends the passwords of its configuration in the same way. */
    if (!code && !mu_field_is_true(reply, "encrypted")) {
        mu_tool_warn(
            copy->tool, "%s",
            json_object_get(reply, "encrypted")
                ? "Corosync sends the files unencrypted; set crypto_cipher and crypto_hash in corosync.conf on all nodes, or use scp for private keys"
                : "this node did not report whether Corosync encrypts the files; run \"muster check\"");
    }
    return code;
}

/* A directory counts under any rule, because the nodes can evaluate rules differently. */
static void
volume_add(struct mu_copy_context *context, const struct mu_config_resource *volume)
{
    for (uint32_t i = 0; i < volume->params.count; i++) {
        const struct mu_config_block *set = &volume->params.blocks[i];

        for (uint32_t k = 0; k < set->pairs_count; k++) {
            char *rest = mu_text_equal(set->pairs[k].name, "directories")
                             ? mu_arena_strdup(context->arena, set->pairs[k].value)
                             : NULL;

            for (const char *directory; (directory = strsep(&rest, " \t\n"));) {
                mu_field_set(context->volumes, directory, json_string(volume->id));
            }
        }
    }
}

/* Only the first call accepts a cluster without a configuration; the second explains a failure. */
static int
state_read(struct mu_copy *copy)
{
    uint32_t coordinator;

    (void)mu_snapshot_try(copy->tool, STATE_MS, &copy->state, &coordinator);
    return copy->state ? MU_TOOL_OK : mu_snapshot_get_state(copy->tool, &copy->state, &coordinator);
}

int
mu_copy_open(struct mu_tool *tool, struct mu_copy *ret_copy)
{
    /* No node answers this query, but the daemon authorizes it, and logs a refusal. */
    const struct mu_node_query query = {.type = MU_NODE_QUERY_COPY, .node = "-", .text = "{}"};
    json_auto_t *accepted = NULL;
    const struct mu_config *config;
    int code;

    *ret_copy = (struct mu_copy){.tool = tool,
                                 .context = {.arena = &tool->arena, .volumes = json_object()},
                                 .files = json_object(),
                                 .contents = json_object()};
    if (tool->file) {
        return mu_error_needs_cluster(tool);
    }
    if (mu_local_daemon_is_remote()) {
        return mu_tool_fail(tool, MU_LOCAL_DAEMON_MEMBERS_ONLY);
    }
    code = mu_client_ask(tool, mu_machines_request(tool, &query), &accepted);
    code = code ? code
                : mu_client_ask(tool, json_pack("{s:s}", "request", "nodes"), &ret_copy->cluster);
    code = code ? code : state_read(ret_copy);
    if (code) {
        return code;
    }
    config = ret_copy->state->config;
    for (uint32_t i = 0; config && i < config->resources_count; i++) {
        if (mu_text_equal_or_null(config->resources[i].provider, "muster") &&
            mu_text_equal_or_null(config->resources[i].type, "volume")) {
            volume_add(&ret_copy->context, &config->resources[i]);
        }
    }
    return encryption_check(ret_copy);
}

/* Returns the final reply or null. The node ends the task at the task's deadline. */
static json_t *
task_run(const struct mu_copy *copy, const char *node, json_t *contents)
{
    struct mu_tool *tool = copy->tool;
    const char *id = mu_text_make(&tool->arena, "copy-%d-%lld", (int)getpid(),
                                  (long long)mu_clock_monotonic_us());
    json_auto_t *task = json_pack(
        "{s:s, s:s, s:I, s:s?, s:O, s:O, s:O*}", "id", id, "step", contents ? "write" : "compare",
        "timeout_ms", (json_int_t)mu_tool_timeout_ms(tool, TASK_MS), "source",
        mu_field_text(copy->cluster, "local"), "volumes", copy->context.volumes, "files",
        copy->files, "contents", contents);
    char *text = json_dumps(task, JSON_COMPACT);
    struct mu_node_query query = {.type = MU_NODE_QUERY_COPY, .text = text ? text : "{}"};
    int pause_ms = PAUSE_MIN_MS;
    json_t *reply;

    (void)mu_text_format(query.node, sizeof(query.node), "%s", node);
    while (!node_ask(tool, &query, node, &reply) && mu_field_is_true(reply, "running")) {
        json_decref(reply);
        query.text = mu_text_make(&tool->arena, "{\"id\": \"%s\"}", id);
        (void)poll(NULL, 0, pause_ms);
        pause_ms *= pause_ms < PAUSE_MAX_MS ? 2 : 1;
    }
    free(text);
    return reply;
}

static void
report_update(const struct mu_copy *copy, json_t *report, json_t *contents)
{
    json_auto_t *reply = task_run(copy, mu_field_text(report, "node"), contents);
    const json_t *actions = json_object_get(reply, "actions");
    const char *error = reply ? mu_field_text(reply, "error") : "the node did not reply";
    json_t *changes = json_array();
    const json_t *entry;
    const char *path;
    size_t at = 0;

    json_object_foreach(copy->files, path, entry)
    {
        const char *action = json_string_value(json_array_get(actions, at++));

        if (action) {
            (void)json_array_append_new(changes,
                                        json_pack("{s:s, s:s}", "path", path, "action", action));
        }
    }
    if (error && contents && !actions) {
        error = mu_text_make(copy->context.arena, "%s; some files might have been replaced", error);
    }
    (void)json_object_update_new(report,
                                 json_pack("{s:o, s:s*, s:s*}", "changes", changes, "error", error,
                                           "backup", mu_field_text(reply, "backup")));
}

static const char *
obstacle_find(const struct mu_copy *copy, const char *name)
{
    const struct mu_state_node *node = mu_state_find_node_by_name(copy->state, name);
    const struct mu_state_member *member =
        node ? mu_state_find_member(copy->state, node->id) : NULL;

    if (node && node->is_remote) {
        return "remote and guest nodes are not supported; use scp, and select the other nodes with --node";
    }
    if (!member) {
        return "the node is offline";
    }
    return member->feature_level < MU_FEATURE_COPY
               ? "the node runs release 0.4; upgrade it, or use scp"
               : NULL;
}

json_t *
mu_copy_compare(struct mu_copy *copy, const char *node)
{
    const char *obstacle = obstacle_find(copy, node);
    json_t *report = json_pack("{s:s, s:[], s:s*}", "node", node, "changes", "error", obstacle);

    if (!obstacle) {
        report_update(copy, report, NULL);
    }
    return report;
}

void
mu_copy_write(struct mu_copy *copy, json_t *report)
{
    json_auto_t *contents = json_object();

    mu_field_foreach(change, report, "changes")
    {
        const char *path = mu_field_text(change, "path");

        mu_field_set(contents, path, json_string(mu_field_text_or(copy->contents, path, "")));
    }
    if (json_object_size(contents) > 0) {
        report_update(copy, report, contents);
    }
}

void
mu_copy_close(struct mu_copy *copy)
{
    json_decref(copy->context.volumes);
    json_decref(copy->cluster);
    json_decref(copy->files);
    json_decref(copy->contents);
}
