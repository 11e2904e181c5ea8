/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/client/live.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "tools/common/cli/field.h"
#include "tools/common/client/client.h"
#include "tools/common/status/new_failures.h"
#include "tools/common/status/status_cause.h"

enum {
    DEPTH_MAX = 4,   /* A primitive in a group in a clone, and one more. */
    LOOK_MS = 500,   /* Without any event it is looked again after that. */
    ANSWER_MS = 30000,
};

int
mu_live_status(struct mu_tool *tool, json_t **ret_status)
{
    *ret_status = NULL;
    return mu_client_get(tool, "status", ret_status);
}

const json_t *
mu_live_resource(const json_t *status, const char *id)
{
    return mu_field_find(json_object_get(status, "resources"), "id", id);
}

const json_t *
mu_live_node(const json_t *status, const char *name)
{
    return mu_field_find(json_object_get(status, "nodes"), "name", name);
}

bool
mu_live_is_below(const json_t *status, const json_t *resource, const char *id)
{
    for (unsigned depth = 0; resource && depth < DEPTH_MAX; depth++) {
        const char *its = mu_field_text(resource, "id");

        if (its && mu_text_is_instance(its, id)) {
            return true;
        }
        resource = mu_live_resource(status, mu_field_text(resource, "parent"));
    }
    return false;
}

bool
mu_live_is_disabled(const json_t *status, const json_t *resource)
{
    const char *parent = mu_field_text(resource, "parent");
    bool is_member;

    if (json_array_size(json_object_get(resource, "nodes")) > 0) {
        return false;
    }
    is_member = mu_field_text_equals(mu_live_resource(status, parent), "kind", "group");
    mu_field_foreach(one, status, "resources") {
        if ((one == resource || (is_member && mu_field_text_equals(one, "parent", parent))) &&
            mu_field_text_equals(one, "target_role", "Stopped")) {
            return true;
        }
        if (one == resource) {
            break;
        }
    }
    return false;
}

bool
mu_live_has_place(const char *names, const char *name)
{
    size_t length = strlen(name);

    while (*names) {
        size_t size = strcspn(names, ",");

        if (size == length && memcmp(names, name, size) == 0) {
            return true;
        }
        names += size;
        names += strspn(names, ", ");
    }
    return false;
}

const char *
mu_live_placed_kind(const json_t *status, const char *id)
{
    const json_t *entry = mu_live_resource(status, id);

    return mu_field_text_equals(entry, "kind", "bundle") || mu_field_text_equals(entry, "kind", "replica")
               ? "replica"
               : "primitive";
}

const char *
mu_live_places(struct mu_tool *tool, const json_t *status, const char *id)
{
    const char *kind = mu_live_placed_kind(status, id);
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, &tool->arena);
    mu_text_buffer_add(&text, "%s", "");
    mu_field_foreach(one, status, "resources") {
        if (!mu_field_text_equals(one, "kind", kind) || !mu_live_is_below(status, one, id)) {
            continue;
        }
        mu_field_foreach(node, one, "nodes") {
            const char *name = json_string_value(node);

            if (name && !mu_live_has_place(text.data, name)) {
                mu_text_buffer_add(&text, "%s%s", text.length ? ", " : "",
                                   name);
            }
        }
    }
    return text.data;
}

const char *
mu_live_reason(const json_t *status, const char *id)
{
    const char *reason = NULL;

    mu_field_foreach(one, status, "problems") {
        const json_t *resource =
            mu_live_resource(status, mu_field_text(one, "what"));

        if (!reason && mu_live_is_below(status, resource, id)) {
            reason = mu_field_text(one, "text");
        }
    }
    mu_field_foreach(one, status, "resources") {
        if (!reason && mu_live_is_below(status, one, id)) {
            reason = mu_field_text(one, "reason");
        }
    }
    return reason;
}

/* The promoted role of a bundle is moved by a constraint on its primitive. */
static bool
is_in_bundle(const json_t *status, const char *id, const json_t *bundle)
{
    mu_field_foreach(one, status, "resources") {
        if (mu_field_text_equals(bundle, "kind", "bundle") && mu_live_is_below(status, one, id) &&
            mu_live_is_below(status, one, mu_field_text(bundle, "id"))) {
            return true;
        }
    }
    return false;
}

bool
mu_live_is_intended(const json_t *status, const char *kind, const char *id)
{
    const json_t *entry = mu_live_resource(status, id);

    mu_field_foreach(one, status, "overrides") {
        const char *resource = mu_field_text(one, "resource");

        if (resource && mu_field_text_equals(one, "kind", kind) &&
            mu_field_is_true(one, "once") &&
            (strcmp(resource, id) == 0 || mu_live_is_below(status, entry, resource) ||
             is_in_bundle(status, resource, entry))) {
            return true;
        }
    }
    return false;
}

int
mu_live_fail_without_quorum(struct mu_tool *tool, const char *action, const char *id)
{
    return mu_tool_fail(tool,
                        "cannot %s resource \"%s\": this partition has no quorum; start more "
                        "nodes, or run the command on a node that has quorum",
                        action, id);
}

int64_t
mu_live_time_left_ms(const struct mu_tool *tool, int64_t default_ms)
{
    const int64_t spent_ms = mu_tool_now_ms() - tool->started_ms;

    if (tool->timeout_ms < 0) {
        return default_ms;
    }
    return spent_ms < tool->timeout_ms ? tool->timeout_ms - spent_ms : 0;
}

/* Returns a fencing or else a resource operation that is pending in 'status', or null. */
static const char *
wait_describe(struct mu_arena *arena, const json_t *status)
{
    mu_field_foreach(one, status, "fencing") {
        const char *target = mu_field_text(one, "target");

        if (target && mu_status_cause_find_fencing(status, target)) {
            return mu_text_make(arena, "the fencing of node \"%s\"", target);
        }
    }
    mu_field_foreach(one, status, "resources") {
        if (mu_field_text_equals(one, "kind", "primitive") && mu_field_text(one, "pending")) {
            return mu_text_make(arena, "the %s operation of resource \"%s\"",
                                mu_field_text(one, "pending"), mu_field_text_or(one, "id", ""));
        }
    }
    return NULL;
}

/* Such a fencing is retried without end, so the wait might need the user. */
static void
failing_fencing_warn(struct mu_tool *tool, const json_t *status)
{
    mu_field_foreach(one, status, "fencing") {
        const char *target = mu_field_text(one, "target");

        if (!tool->has_warned_of_fencing && target && mu_field_text(one, "reason") &&
            mu_status_cause_find_fencing(status, target) == one) {
            tool->has_warned_of_fencing = tool->has_announced_wait = true;
            mu_tool_warn(tool,
                         "the cluster is waiting for the fencing of node \"%s\", which has failed "
                         "and is being retried: %s; see \"muster status\"",
                         target, mu_field_text(one, "reason"));
        }
    }
}

void
mu_live_announce_wait(struct mu_tool *tool, const json_t *status, const char *otherwise)
{
    const char *awaited;

    if (tool->is_peer || tool->is_quiet || tool->is_json) {
        return;
    }
    failing_fencing_warn(tool, status);
    if (tool->has_announced_wait) {
        return;
    }
    awaited = wait_describe(&tool->arena, status);
    tool->has_announced_wait = awaited || otherwise;
    if (tool->has_announced_wait) {
        mu_tool_say(tool, "waiting for the cluster to finish %s; see \"muster status\"",
                    awaited ? awaited : otherwise);
    }
}

int
mu_live_wait(struct mu_tool *tool, int64_t timeout_ms,
             mu_live_enough *is_enough, void *context, json_t **ret_status,
             bool *ret_is_enough)
{
    const int64_t announce_ms = mu_tool_now_ms() + MU_LIVE_SILENCE_MS;
    int64_t end_ms = mu_tool_now_ms() + timeout_ms;
    struct mu_client_answer answer = {0};
    struct mu_connection *ipc;
    /* Events first, so that none is missed. */
    int code = mu_client_subscribe(tool, ANSWER_MS, &ipc);

    *ret_status = NULL;
    *ret_is_enough = false;
    if (code) {
        return code;
    }
    while (!code) {
        struct mu_errbuf err = {0};
        char *event = NULL;
        int64_t left_ms;
        int error;

        answer = (struct mu_client_answer){0};
        code = mu_client_ask_on(tool, ipc,
                                json_pack("{s:s}", "request", "status"),
                                ANSWER_MS, &answer);
        if (code) {
            break;
        }
        json_decref(*ret_status);
        *ret_status = answer.result;
        /* The fencing can take long, and its success erases the failure from the status. */
        mu_new_failures_warn(tool, *ret_status, MU_NEW_FAILURES_FENCING);
        *ret_is_enough = is_enough(*ret_status, context);
        left_ms = end_ms - mu_tool_now_ms();
        if (*ret_is_enough || left_ms <= 0) {
            break;
        }
        if (mu_tool_now_ms() >= announce_ms) {
            mu_live_announce_wait(tool, *ret_status, NULL);
        }
        error = mu_connection_next_event(ipc, left_ms < LOOK_MS ? left_ms : LOOK_MS, &event, &err);
        free(event);
        if (error && error != -ETIMEDOUT) {
            (void)mu_tool_fail(tool, "%s", err.text);
            code = mu_client_exit(error);
        }
    }
    mu_connection_close(ipc);
    if (code) {
        json_decref(*ret_status);
        *ret_status = NULL;
    }
    return code;
}
