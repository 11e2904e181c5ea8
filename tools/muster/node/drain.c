/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Drain: empty a node, and tell what became of its work. */

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/time.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/client/live.h"
#include "tools/common/client/review.h"
#include "tools/muster/commands.h"
#include "tools/muster/node/drain_follow.h"

enum { DEADLINE_MS = 600000 };

static int
local_name(struct mu_tool *tool, const char **ret_node)
{
    json_t *status = NULL;
    int code = mu_live_status(tool, &status);

    if (!code) {
        *ret_node = mu_arena_strdup(
            &tool->arena,
            mu_field_text(json_object_get(status, "cluster"), "local"));
        if (!*ret_node) {
            code = mu_tool_fail(tool, "the name of the local node is not known "
                                      "yet; specify a node");
        }
    }
    json_decref(status);
    return code;
}

static bool
is_on(const json_t *entry, const char *node)
{
    const json_t *one;
    size_t i;

    json_array_foreach(json_object_get(entry, "nodes"), i, one)
    {
        if (strcmp(json_string_value(one) ? json_string_value(one) : "",
                   node) == 0) {
            return true;
        }
    }
    return false;
}

/* Tells whether an entry is a primitive that is active on the node. */
static bool
is_at_work(const json_t *entry, const char *node)
{
    return mu_field_text_equals(entry, "kind", "primitive") && is_on(entry, node);
}

/* Tells where the promoted role of the instance 'id' has gone. */
static void
report_role(struct mu_tool *tool, const char *id, const json_t *after)
{
    const char *primitive = mu_arena_strndup(&tool->arena, id, strcspn(id, ":"));
    bool is_found = false;
    const json_t *one;
    size_t i;

    json_array_foreach(json_object_get(after, "resources"), i, one)
    {
        const char *node = json_string_value(json_array_get(json_object_get(one, "nodes"), 0));

        if (node && mu_field_text_equals(one, "role", "Promoted") &&
            mu_text_is_instance(mu_field_text(one, "id"), primitive)) {
            mu_output_format("  %s is promoted on %s\n", primitive, node);
            is_found = true;
        }
    }
    if (!is_found) {
        mu_output_format("  %s is not promoted on any node; run \"muster why %s\"\n", primitive,
                         primitive);
    }
}

/* Tells what became of one resource; returns 1 when it is still there. */
static int
report_one(struct mu_tool *tool, const struct mu_drain_record *drain,
           const json_t *entry, const json_t *after, json_t *answer)
{
    const char *id = mu_field_text(entry, "id");
    const json_t *now = mu_live_resource(after, id);
    const char *places = id ? mu_live_places(tool, after, id) : "";
    const char *reason = id ? mu_live_reason(after, id) : NULL;
    bool is_left = now && is_on(now, drain->node);
    bool is_managed = !now || mu_field_is_true(now, "managed");

    if (is_left && !is_managed) {
        reason = "it is unmanaged or in maintenance";
    }
    (void)json_array_append_new(
        answer, json_pack("{s:s, s:s, s:b, s:s?}", "id", id ? id : "",
                          "places", places, "left_behind", is_left ? 1 : 0,
                          "reason", reason));
    if (tool->is_json || tool->is_quiet) {
        return is_left ? 1 : 0;
    }
    if (is_left) {
        mu_output_format("  %s is still on the node%s%s\n", id,
                         reason ? ": " : "", reason ? reason : "");
    } else if (id && mu_field_text_equals(entry, "role", "Promoted")) {
        report_role(tool, id, after);
    } else if (*places) {
        mu_output_format("  %s is running on %s\n", id, places);
    } else {
        /* The text of a problem would repeat the state. */
        reason = mu_field_text(now, "reason") ? mu_field_text(now, "reason") : reason;
        mu_output_format("  %s is stopped%s%s\n", id, reason ? ": " : "",
                         reason ? reason : "");
    }
    return is_left ? 1 : 0;
}

static int
report(struct mu_tool *tool, const struct mu_drain_record *drain, const json_t *before,
       const json_t *after, const char *span)
{
    const json_t *node = mu_live_node(after, drain->node);
    const bool is_empty = drain->progress.stage == MU_DRAIN_EMPTY;
    json_t *resources = json_array();
    const json_t *one;
    unsigned left = 0;
    size_t i;

    json_array_foreach(json_object_get(before, "resources"), i, one)
    {
        if (is_at_work(one, drain->node)) {
            left += (unsigned)report_one(tool, drain, one, after, resources);
        }
    }
    (void)mu_tool_answer(tool, json_pack("{s:s, s:b, s:O}", "node", drain->node,
                                         "empty", is_empty ? 1 : 0,
                                         "resources", resources));
    json_decref(resources);
    if (drain->progress.stage == MU_DRAIN_STOPPED) {
        return mu_tool_fail(tool, "the drain of node \"%s\" has stopped: %s; %srun \"muster status\"",
                            drain->node, drain->progress.incident,
                            mu_field_is_true(node, "standby") ? "the drained node stays in standby; "
                                                              : "");
    }
    if (is_empty) {
        mu_tool_say(tool,
                    "%s drained in %s; to bring it back, run \"muster "
                    "node online %s\"",
                    drain->node, span, drain->node);
        return MU_TOOL_OK;
    }
    if (left == 0 && mu_field_number(node, "tasks") > 0) {
        return mu_tool_fail(tool,
                            "cannot drain node \"%s\": job tasks are still running after %s; the "
                            "node stays in standby; wait, or see \"muster job list\" and cancel them",
                            drain->node, span);
    }
    return mu_tool_fail(tool,
                        "cannot drain node \"%s\": %u of its resources did not "
                        "move within %s; the node stays in standby; to cancel, "
                        "run \"muster node drain %s --undo\"",
                        drain->node, left, span, drain->node);
}

static int
result_report(struct mu_tool *tool, const struct mu_drain_follow *follow)
{
    const struct mu_drain_record *drain = &follow->record;
    json_auto_t *after = NULL;
    char took[MU_TIME_SIZE];
    int code;

    if (drain->progress.stage == MU_DRAIN_REFUSED) {
        return mu_tool_fail(tool, "cannot drain node \"%s\": %s; try again later, or run \"muster "
                                  "node standby %s\", which does not wait",
                            drain->node, drain->progress.obstacle, drain->node);
    }
    if (drain->progress.stage == MU_DRAIN_CANCELLED) {
        return mu_tool_fail(tool, "cannot drain node \"%s\": the drain was cancelled, or its "
                                  "standby has ended; see \"muster history\"", drain->node);
    }
    if (drain->progress.stage == MU_DRAIN_STOPPED && drain->is_strict) {
        return mu_tool_fail(tool, "cannot remove node \"%s\": %s; check \"muster status\", and try "
                                  "again later, or use --force",
                            drain->node, drain->progress.incident);
    }
    mu_time_span(mu_tool_now_ms() - follow->started_ms, took);
    code = mu_live_status(tool, &after);
    return code ? code : report(tool, drain, follow->before, after, took);
}

int
mu_muster_drain_run(struct mu_tool *tool, int argc, char **argv)
{
    struct mu_drain_record drain = {
        .timeout_ms = mu_arguments_number(tool, "--deadline", DEADLINE_MS)};
    struct mu_drain_follow follow = {0};
    int code;

    if (argc > 1 || (argc == 1 && argv[0][0] == '-')) {
        return mu_error_unexpected_argument(tool, argv[argc > 1 ? 1 : 0]);
    }
    if (mu_arguments_has(tool, "--undo")) {
        if (mu_arguments_has(tool, "--for") || mu_arguments_has(tool, "--deadline")) {
            mu_tool_warn(tool, "options \"--for\" and \"--deadline\" have no effect with "
                               "--undo; to wait, use --wait");
        }
        tool->datum = "off";
        return mu_muster_node_standby(tool, argc, argv);
    }
    drain.node = argc == 1 ? argv[0] : NULL;
    code = drain.node ? MU_TOOL_OK : local_name(tool, &drain.node);
    code = code || tool->file ? code : mu_review_check_departure(tool, MU_REVIEW_DRAIN, drain.node);
    if (code || tool->is_dry_run) {
        return code ? code : mu_drain_follow_set_standby(tool, drain.node);
    }
    follow.record = drain;
    code = mu_drain_follow_run(tool, &follow);
    code = code ? code : result_report(tool, &follow);
    json_decref(follow.before);
    return code;
}
