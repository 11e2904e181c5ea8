/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/muster/resource/restart_rolling.h"

#include "base/vec.h"
#include "model/replication_mark.h"
#include "tools/common/cli/diagnostic.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/cli/timespec.h"
#include "tools/common/client/client.h"
#include "tools/common/client/live.h"
#include "tools/common/client/request.h"
#include "tools/common/status/new_failures.h"

enum { WAIT_MS = 3600000 };

struct rolling {
    struct mu_tool *tool;
    const char *attribute;
    const char *primary;        /* Null: the restart is not possible. */
    MU_VEC(const char *) nodes; /* The primary is the last. */
    const char *skipped;        /* A node whose agent cannot take the request now, or null. */
    const char *shown;          /* The node that was last seen restarting. */
};

static const char *
state_get(const struct rolling *rolling, const json_t *status, const char *node)
{
    return mu_field_text_or(json_object_get(mu_live_node(status, node), "attributes"),
                            rolling->attribute, "");
}

static bool
is_pending(const char *state)
{
    return *state && mu_tool_is_one_of(state, "requested deferred running");
}

/* Returns false if the instance needs an ordinary restart. A copy ends with a start anyway. */
static bool
instance_add(struct rolling *rolling, const json_t *status, const json_t *instance,
             const char *node)
{
    struct mu_arena *arena = &rolling->tool->arena;
    const json_t *replica = json_object_get(instance, "replication");
    const char *id = mu_field_text(instance, "id");
    const char *attribute =
        mu_text_make(arena, MU_REPLICATION_MARK_RESTART "%.*s", (int)strcspn(id, ":"), id);

    if (!replica || json_is_false(json_object_get(instance, "managed")) ||
        (rolling->attribute && !mu_text_equal(rolling->attribute, attribute))) {
        return false;
    }
    rolling->attribute = attribute;
    if (!*state_get(rolling, status, node) ||
        mu_tool_is_one_of(mu_field_text(replica, "state"), "copying rewinding")) {
        rolling->skipped = node;
        return !mu_field_is_true(replica, "healthy");
    }
    if (mu_field_text_equals(instance, "role", "Promoted")) {
        rolling->primary = node;
    } else {
        *mu_vec_add(arena, &rolling->nodes) = node;
    }
    return true;
}

static struct rolling
rolling_read(struct mu_tool *tool, const json_t *status, const char *id)
{
    struct rolling rolling = {.tool = tool};

    mu_field_foreach(one, status, "resources")
    {
        const char *node = json_string_value(json_array_get(json_object_get(one, "nodes"), 0));

        if (node && mu_field_text_equals(one, "kind", "primitive") &&
            mu_live_is_below(status, one, id) && !instance_add(&rolling, status, one, node)) {
            rolling.primary = NULL;
            return rolling;
        }
    }
    *mu_vec_add(&tool->arena, &rolling.nodes) = rolling.primary;
    return rolling;
}

bool
mu_restart_rolling_is_possible(struct mu_tool *tool, const json_t *status, const char *id)
{
    const struct rolling rolling = rolling_read(tool, status, id);
    const char *refusal = NULL;

    mu_field_foreach(one, status, "nodes")
    {
        if (!rolling.primary && rolling.skipped &&
            *state_get(&rolling, status, mu_field_text(one, "name"))) {
            mu_tool_warn(
                tool,
                "all instances of \"%s\" stop together, because the agent on node \"%s\" offers no restart node by node",
                id, rolling.skipped);
            return false;
        }
    }
    if (rolling.primary &&
        !mu_client_authorize(tool,
                             json_pack("{s:s, s:s, s:s, s:s}", "request", "attribute", "node",
                                       rolling.primary, "name", rolling.attribute, "value",
                                       "requested"),
                             &refusal) &&
        refusal) {
        mu_tool_warn(
            tool,
            "all instances of \"%s\" stop together; a restart node by node requires write access to the attribute \"%s\"",
            id, rolling.attribute);
        return false;
    }
    return rolling.primary;
}

static int
state_set(const struct rolling *rolling, const char *node, const char *state)
{
    const struct mu_tool_voice voice = mu_tool_hush(rolling->tool);
    const int code = mu_request_send(
        rolling->tool, "attribute",
        (const char *[]){"node", node, "name", rolling->attribute, "value", state, NULL});

    mu_tool_speak(rolling->tool, voice);
    return code;
}

/* The failure of an earlier restart would cancel this one. */
static int
requests_send(const struct rolling *rolling, const json_t *status)
{
    int code = MU_TOOL_OK;

    mu_field_foreach(one, status, "nodes")
    {
        const char *state = state_get(rolling, status, mu_field_text(one, "name"));

        if (!code && *state && !mu_text_equal(state, "idle")) {
            code = state_set(rolling, mu_field_text(one, "name"), "idle");
        }
    }
    for (size_t i = 0; !code && i < rolling->nodes.count; i++) {
        code = state_set(rolling, rolling->nodes.items[i], "requested");
    }
    return code;
}

static bool
is_over(const json_t *status, void *context)
{
    struct rolling *rolling = context;
    bool has_pending = false;

    for (size_t i = 0; i < rolling->nodes.count; i++) {
        const char *node = rolling->nodes.items[i];
        const char *state = state_get(rolling, status, node);

        has_pending |= is_pending(state);
        if (mu_text_equal(state, "running") && node != rolling->shown) {
            rolling->shown = node;
            mu_tool_say(rolling->tool, "%s: restarting the %s", node,
                        node == rolling->primary ? "primary" : "standby");
            (void)fflush(stdout);
        }
    }
    return !has_pending;
}

static int
result_check(const struct rolling *rolling, const json_t *status, const char *id)
{
    static const char failed[] = "failed: ";
    struct mu_text_buffer left = {.arena = &rolling->tool->arena};
    const char *cause = "a node or the primary was lost, or a maintenance has started";

    for (size_t i = 0; i < rolling->nodes.count; i++) {
        const char *node = rolling->nodes.items[i];
        const char *state = state_get(rolling, status, node);

        if (strncmp(state, failed, strlen(failed)) == 0) {
            cause = mu_text_make(left.arena, "on node \"%s\", %s", node, state + strlen(failed));
        }
        if (!mu_text_equal(state, "idle")) {
            mu_text_buffer_add(&left, "%s%s", left.data ? ", " : "", node);
        }
    }
    return left.data ? mu_tool_fail(
                           rolling->tool,
                           "the restart of resource \"%s\" has stopped: %s; it is incomplete on %s",
                           id, cause, left.data)
                     : MU_TOOL_OK;
}

static int
end_await(struct rolling *rolling, const char *id, json_t **ret_status)
{
    bool is_done = false;
    const int code = mu_live_wait(rolling->tool, mu_live_time_left_ms(rolling->tool, WAIT_MS),
                                  is_over, rolling, ret_status, &is_done);

    if (!code && !is_done) {
        mu_new_failures_warn(rolling->tool, *ret_status, MU_NEW_FAILURES_ALL);
    }
    return code || is_done
               ? code
               : mu_tool_fail(
                     rolling->tool,
                     "timed out waiting for resource \"%s\" to restart; the restart continues in the background; run \"muster status\"",
                     id);
}

int
mu_restart_rolling_run(struct mu_tool *tool, const json_t *status, const char *id)
{
    struct rolling rolling = rolling_read(tool, status, id);
    const int64_t began_ms = mu_tool_now_ms();
    json_auto_t *before = NULL;
    json_auto_t *after = NULL;
    int code;

    if (rolling.skipped) {
        mu_tool_warn(
            tool,
            "the instance on node \"%s\" is not ready, and is not restarted; run \"muster status\"",
            rolling.skipped);
    }
    if (tool->is_dry_run) {
        mu_diagnostic_annotate(tool, json_pack("{s:b}", "rolling", true));
        if (!tool->is_json) {
            mu_output_format(
                "would restart the servers of %s one at a time: the standbys, then the primary on %s, which disconnects its clients\n",
                id, rolling.primary);
        }
        return MU_TOOL_OK;
    }
    code = end_await(&rolling, id, &before); /* Of an earlier restart. */
    code = code ? code : requests_send(&rolling, before);
    if (!code) {
        mu_tool_say(tool, "restarting %s node by node; Ctrl-C ends only this display", id);
        code = end_await(&rolling, id, &after);
    }
    code = code ? code : result_check(&rolling, after, id);
    if (!code) {
        mu_tool_say(tool, "%s restarted on %s in %s", id, mu_live_places(tool, after, id),
                    mu_tool_format_span(&tool->arena, mu_tool_now_ms() - began_ms));
    }
    return code;
}
