/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Drain: empty a node, and tell what became of its work. */

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/time.h"
#include "base/size.h"
#include "crm/edit.h"
#include "sched/replication.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/client/admission.h"
#include "tools/common/client/live.h"
#include "tools/common/client/replica_wait.h"
#include "tools/common/client/snapshot.h"
#include "tools/muster/check/tolerance_watch.h"
#include "tools/muster/commands.h"
#include "tools/muster/node/drain_role.h"
#include "whatif/link_loss.h"

enum { DEADLINE_MS = 600000, STATE_WAIT_MS = 30000, REPLICA_WAIT_MS = 30000 };

/* What is being waited for. */
struct drain {
    const char *node;
    const json_t *before; /* The status when it began. */
    bool is_empty;
    int64_t tasks_count;
    struct mu_tool *tool;
    struct mu_admission admission;
    const char *conflict; /* The procedure that the drain waits for, or null. */
    const char *incident; /* The first unplanned event during the drain, or null. */
    struct mu_tolerance_watch tolerance;
    bool is_removal; /* An incident stops the drain. */
    int64_t visible_ms; /* From then on, the status must show the standby. */
    int64_t idle_ms; /* When the cluster was first idle with the standby; or 0. */
    bool is_cancelled; /* The standby has ended before the drain. */
};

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

static int
outage_check(struct mu_tool *tool, const char *node)
{
    struct mu_state *state;
    uint32_t coordinator;
    const struct mu_snapshot *snapshot =
        mu_snapshot_try(tool, mu_tool_timeout_ms(tool, STATE_WAIT_MS), &state, &coordinator);
    const char *loss = mu_link_loss_check_drain(&tool->arena, snapshot, node, MU_ADDRESS_REPORTED);
    const struct mu_replication_drain replicas =
        snapshot ? mu_replication_check_drain(&tool->arena, snapshot, node)
                 : (struct mu_replication_drain){0};

    if (replicas.harm && !replicas.is_temporary) {
        return mu_tool_fail(tool, "cannot drain node \"%s\": %s; bring another node online, or run "
                                  "\"muster node standby %s\" to accept the outage",
                            node, replicas.harm, node);
    }
    if (replicas.harm && tool->is_dry_run) {
        mu_tool_warn(tool, "%s; the drain would wait for the standby", replicas.harm);
    }
    /* Release 0.3 drained such an address regardless of its link. */
    if (loss) {
        mu_tool_warn(tool, "%s; repair the link", loss);
    }
    loss = mu_link_loss_check_drain(&tool->arena, snapshot, node, MU_ADDRESS_FOLLOWING);
    return loss ? mu_tool_fail(tool, "cannot drain node \"%s\": %s; repair the link, or run "
                                     "\"muster node standby %s\" to accept the outage",
                               node, loss, node)
                : MU_TOOL_OK;
}

/* The answer is about the node and not about the revision. */
static int
set_standby(struct mu_tool *tool, const char *node)
{
    char *words[] = {mu_arena_strdup(&tool->arena, node), NULL};
    struct mu_tool_voice voice = mu_tool_hush(tool);
    int code;

    if (tool->is_dry_run) {
        mu_tool_speak(tool, voice);
    }
    tool->datum = "on";
    code = mu_muster_node_standby(tool, 1, words); /* It reads --for. */
    mu_tool_speak(tool, voice);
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

/* Tells whether all that was on the node is where it is to be, whatever else
 * goes on in the cluster. */
static bool
has_settled(const struct drain *drain, const json_t *status)
{
    const json_t *one;
    size_t i;

    json_array_foreach(json_object_get(drain->before, "resources"), i, one)
    {
        const json_t *now = mu_live_resource(status, mu_field_text(one, "id"));

        /* Its role goes to another instance, which only an idle cluster is sure to show. */
        if (is_at_work(one, drain->node) && mu_field_text_equals(one, "role", "Promoted")) {
            return false;
        }
        if (now && is_at_work(one, drain->node) &&
            (mu_field_text(now, "pending") || mu_field_text(now, "reason"))) {
            return false;
        }
    }
    return true;
}

static void
review_start(struct drain *drain)
{
    struct mu_state *state;
    uint32_t coordinator;

    drain->is_removal = getenv(MU_ADMISSION_REMOVAL_VARIABLE) != NULL;
    drain->tolerance = (struct mu_tolerance_watch){.vacated = drain->admission.node,
                                                   .is_required = drain->is_removal};
    (void)mu_admission_find_new_incident(drain->tool, &drain->admission);
    mu_tolerance_watch_start(drain->tool, &drain->tolerance, drain->before,
                             mu_snapshot_try(drain->tool, STATE_WAIT_MS, &state, &coordinator));
}

/* After a switchover, the other standbys need a moment to follow the new primary. */
static bool
awaits_replicas(struct drain *drain, const json_t *status, bool is_idle)
{
    if (is_idle && drain->idle_ms == 0) {
        drain->idle_ms = mu_tool_now_ms();
    }
    return (drain->idle_ms == 0 || mu_tool_now_ms() - drain->idle_ms < REPLICA_WAIT_MS) &&
           !mu_replica_wait_has_recovered(drain->before, status);
}

/* The node is empty, or nothing more is going to happen. A job would wait for itself. */
static bool
is_enough(const json_t *status, void *context)
{
    struct drain *drain = context;
    const json_t *node = mu_live_node(status, drain->node);
    const json_t *empty = getenv("MUSTER_JOB") ? NULL : json_object_get(node, "empty");
    const int64_t tasks_count = empty ? mu_field_number(node, "tasks") : 0;
    bool is_idle = mu_field_is_true(json_object_get(status, "cluster"), "idle");

    drain->is_cancelled = mu_tool_now_ms() >= drain->visible_ms &&
                          mu_field_is_true(node, "online") && !mu_field_is_true(node, "standby");
    drain->visible_ms = mu_field_is_true(node, "standby") ? 0 : drain->visible_ms;
    if (drain->is_cancelled) {
        return true;
    }
    if (tasks_count > 0 && drain->tasks_count == 0) {
        mu_tool_say(drain->tool, "waiting for the job tasks on node \"%s\"; restartable tasks are "
                                 "stopped after 5 min, or after half of --deadline", drain->node);
    }
    if (tasks_count == 0 && drain->tasks_count > 0 && !mu_field_is_true(node, "online")) {
        mu_tool_warn(drain->tool, "node \"%s\" has left the cluster, so its job tasks might be lost; "
                                  "see \"muster job list --all\"", drain->node);
    }
    drain->tasks_count = tasks_count;
    drain->is_empty = empty ? json_is_true(empty) : mu_field_number(node, "resources") == 0;
    if (mu_field_is_true(node, "standby") && awaits_replicas(drain, status, is_idle)) {
        return false;
    }
    if (!drain->incident) {
        drain->incident = mu_admission_find_new_incident(drain->tool, &drain->admission);
        if (!drain->incident) {
            drain->incident = mu_tolerance_watch_find_loss(drain->tool, &drain->tolerance, status);
        }
        if (drain->incident && drain->is_removal) {
            return true;
        }
        if (drain->incident) {
            mu_tool_warn(drain->tool, "during the drain: %s; check \"muster status\" before you work "
                                      "on node \"%s\"", drain->incident, drain->node);
        }
    }
    return mu_field_is_true(node, "standby") && tasks_count == 0 &&
           (is_idle || (drain->is_empty && has_settled(drain, status)));
}

/* Returns why the drain must wait for a replica on another node, or null. */
static const char *
replica_obstacle_find(const struct drain *drain, const json_t *status)
{
    struct mu_tool scratch = *drain->tool;
    const struct mu_snapshot *snapshot = NULL;
    struct mu_replication_drain check = {0};
    struct mu_state *state;
    uint32_t coordinator;
    const char *obstacle;

    mu_arena_init(&scratch.arena, MU_SIZE_GIB(4));
    mu_field_foreach(one, status, "resources") {
        if (json_object_get(one, "replication")) {
            snapshot = mu_snapshot_try(&scratch, STATE_WAIT_MS, &state, &coordinator);
            break;
        }
    }
    if (snapshot) {
        check = mu_replication_check_drain(&scratch.arena, snapshot, drain->admission.node);
    }
    obstacle = check.is_temporary ? mu_arena_strdup(&drain->tool->arena, check.harm) : NULL;
    mu_arena_done(&scratch.arena);
    return obstacle;
}

/* The standby of a node that is not online disrupts nothing. Without quorum, the record might be
 * outdated, and the standby reports the real obstacle. */
static bool
is_admitted(const json_t *status, void *context)
{
    struct drain *drain = context;
    const json_t *node = mu_live_node(status, drain->node);
    const bool was_waiting = drain->conflict != NULL;

    drain->admission.node = mu_arena_strdup(&drain->tool->arena, mu_field_text(node, "name"));
    drain->conflict = NULL;
    if (mu_field_is_true(node, "online") &&
        mu_field_is_true(json_object_get(status, "cluster"), "quorate")) {
        const char *obstacle = replica_obstacle_find(drain, status);

        drain->conflict =
            obstacle ? obstacle : mu_admission_start_procedure(drain->tool, &drain->admission);
    }
    if (drain->conflict && !was_waiting) {
        mu_tool_say(drain->tool, "waiting: %s", drain->conflict);
    }
    return !drain->conflict;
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
report_one(struct mu_tool *tool, const struct drain *drain,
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
report(struct mu_tool *tool, const struct drain *drain, const json_t *before,
       const json_t *after, const char *span)
{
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
                                         "empty", drain->is_empty ? 1 : 0,
                                         "resources", resources));
    json_decref(resources);
    if (drain->is_empty) {
        mu_tool_say(tool,
                    "%s drained in %s; to bring it back, run \"muster "
                    "node online %s\"",
                    drain->node, span, drain->node);
        return MU_TOOL_OK;
    }
    if (left == 0 && drain->tasks_count > 0) {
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

int
mu_muster_drain_run(struct mu_tool *tool, int argc, char **argv)
{
    struct drain drain = {.tool = tool, .admission.kind = MU_PROCEDURE_DRAIN};
    int64_t wait_ms = mu_arguments_number(tool, "--deadline", DEADLINE_MS);
    int64_t began_ms;
    json_t *before = NULL;
    json_t *after = NULL;
    bool is_done;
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
    code = code || tool->file ? code : outage_check(tool, drain.node);
    if (code || tool->is_dry_run) {
        return code ? code : set_standby(tool, drain.node);
    }
    drain.admission.duration_ms = wait_ms;
    code = mu_live_wait(tool, wait_ms, is_admitted, &drain, &before, &is_done);
    if (!code && !is_done) {
        code = mu_tool_fail(tool, "cannot drain node \"%s\": %s; try again later, or run \"muster "
                                  "node standby %s\", which does not wait",
                            drain.node, drain.conflict, drain.node);
    }
    if (!code && !mu_live_node(before, drain.node)) {
        code = mu_error_no_node(tool, drain.node);
    }
    drain.before = before;
    began_ms = mu_tool_now_ms();
    if (!code) {
        review_start(&drain);
        mu_drain_role_mark_all_displaced(tool, drain.node, before);
        code = set_standby(tool, drain.node);
        drain.visible_ms = mu_tool_now_ms() + STATE_WAIT_MS;
    }
    if (!code) {
        code = mu_live_wait(tool, wait_ms, is_enough, &drain, &after, &is_done);
    }
    mu_admission_end_procedure(tool, &drain.admission, MU_PROCEDURE_FINISH);
    if (!code && drain.is_cancelled) {
        code = mu_tool_fail(tool, "cannot drain node \"%s\": its standby has ended; see \"muster "
                                  "revisions\"", drain.node);
    }
    if (!code && drain.is_removal && drain.incident) {
        code = mu_tool_fail(tool, "cannot remove node \"%s\": %s; check \"muster status\", and try "
                                  "again later, or use --force", drain.node, drain.incident);
    }
    if (!code) {
        char took[MU_TIME_SIZE];

        mu_time_span(mu_tool_now_ms() - began_ms, took);
        code = report(tool, &drain, before, after, took);
    }
    json_decref(before);
    json_decref(after);
    return code;
}
