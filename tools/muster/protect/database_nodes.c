/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs the steps for a protected database on the nodes, and waits for their effect. */

#include "base/array.h"
#include "base/limits.h"
#include "crm/edit.h"
#include "model/names.h"
#include "sys/clock.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/diagnostic.h"
#include "tools/common/cli/field.h"
#include "tools/common/client/live.h"
#include "tools/common/client/request.h"
#include "tools/muster/protect/database.h"

enum { STOP_WAIT_MS = 600000, STALL_MS = 900000, PROBLEM_MS = 30000 };

bool
mu_database_is_usable(const struct mu_takeover *takeover, const struct mu_takeover_node *node)
{
    (void)takeover;
    return !node->fault && !json_object_get(node->facts, "error");
}

bool
mu_database_is_member(const struct mu_takeover *takeover, const struct mu_takeover_node *node)
{
    return mu_database_is_usable(takeover, node) && !node->is_banned && !node->lacked_unit;
}

static void
action_select(struct mu_database *database, const char *action)
{
    database->protect->setup = mu_protect_keep_json(
        database->protect,
        json_pack("{s:s, s:s, s:s, s:s, s:O, s:O, s:b, s:b}", "agent", "postgresql", "action",
                  action, "id", database->id, "source", database->source, "hosts", database->hosts,
                  "database", database->facts, "configured", database->is_configured, "replicated",
                  database->has_record || database->old_id));
}

int
mu_database_run_action(struct mu_database *database, const char *action, mu_protect_filter *filter)
{
    action_select(database, action);
    return mu_protect_run_step(database->protect, "setup", filter);
}

/* Nodes with the same change share a line. */
static void
change_announce(struct mu_database *database, const char *first, const char *text)
{
    json_auto_t *nodes = json_array();
    const char *names = NULL;
    const char *node;
    json_t *reply;

    json_object_foreach(database->replies, node, reply)
    {
        if (!mu_field_text(reply, "error") &&
            mu_field_contains(json_object_get(reply, "changes"), text)) {
            names = names ? mu_text_make(database->arena, "%s, %s", names, node) : node;
            (void)json_array_append_new(nodes, json_string(node));
        }
    }
    if (mu_text_equal_or_null(json_string_value(json_array_get(nodes, 0)), first)) {
        (void)json_array_append_new(database->protect->steps,
                                    json_pack("{s:s, s:O, s:s++}", "step", "setup", "nodes", nodes,
                                              "text", names, ": ", text));
    }
}

int
mu_database_preview_action(struct mu_database *database, const char *action,
                           mu_protect_filter *filter)
{
    struct mu_takeover *takeover = &database->protect->takeover;
    int code;

    action_select(database, action);
    database->replies = mu_protect_keep_json(database->protect, json_object());
    code = mu_protect_collect_step(database->protect, "setup", filter, database->replies);
    for (size_t i = 0; !code && i < takeover->nodes.count; i++) {
        struct mu_takeover_node *node = &takeover->nodes.items[i];
        const json_t *reply = json_object_get(database->replies, node->name);
        const char *error = mu_field_text(reply, "error");

        if (error && node == takeover->holder) {
            return mu_tool_fail(database->tool, "node \"%s\": %s", node->name, error);
        }
        if (error) {
            mu_takeover_reject_node(takeover, node, NULL, error);
        }
        mu_field_foreach(one, reply, "warnings")
        {
            mu_takeover_add_finding(takeover, MU_TAKEOVER_WARNING, NULL, "%s",
                                    json_string_value(one));
        }
        mu_field_foreach(one, reply, "risks")
        {
            mu_takeover_add_finding(takeover, MU_TAKEOVER_FORCIBLE, NULL, "%s",
                                    json_string_value(one));
        }
        mu_field_foreach(one, reply, "changes")
        {
            change_announce(database, node->name, json_string_value(one));
        }
    }
    return code;
}

int
mu_database_choose_holder(struct mu_database *database)
{
    struct mu_takeover *takeover = &database->protect->takeover;
    const char *source = database->source;

    if (!source && (database->old_id || (database->is_configured && database->has_record))) {
        return mu_tool_fail(
            database->tool,
            "cannot determine which node has the current data; repeat the command when \"muster status\" shows a primary");
    }
    if (!source && database->is_configured && !database->tool->is_forced) {
        return mu_tool_fail(
            database->tool,
            "no primary is recorded; run the command with --force on the node that has the current data");
    }
    takeover->holder = MU_FIND(node, takeover->nodes.items, takeover->nodes.count,
                               source ? mu_text_equal(node->name, source) : node->is_local);
    if (!takeover->holder && database->protect->nodes) {
        return mu_tool_reject(
            database->tool, MU_TOOL_FAILED, "--nodes",
            "--nodes omits node \"%s\", which has the current data; add that node, or %s",
            source ? source : "localhost",
            source ? "first move the primary" : "run the command on the node with the database");
    }
    if (!takeover->holder || mu_field_text(takeover->holder->facts, "error")) {
        return mu_tool_fail(
            database->tool,
            "cannot examine node \"%s\", which has the current data; repeat the command after the recovery",
            source ? source : "localhost");
    }
    database->source = takeover->holder->name;
    return MU_TOOL_OK;
}

static const char *
clone_get(const struct mu_database *database)
{
    return database->old_clone ? database->old_clone : database->protect->name;
}

int
mu_database_check_managed(struct mu_database *database)
{
    json_auto_t *status = NULL;
    int code = mu_live_status(database->tool, &status);

    mu_field_foreach(one, status, "resources")
    {
        if (mu_live_is_below(status, one, clone_get(database)) &&
            !mu_field_is_true(one, "managed")) {
            return mu_tool_fail(
                database->tool,
                "cannot stop clone \"%s\": it is unmanaged or in maintenance; see \"muster status\"",
                clone_get(database));
        }
    }
    return code;
}

static int
clone_disable(struct mu_cib_edit *edit, void *context)
{
    const struct mu_edit_value value = {MU_EDIT_META, "target-role", "Stopped"};
    struct mu_report report;

    mu_report_init(&report, &edit->tool->arena);
    if (mu_edit_resource_meta(edit->doc, clone_get(context), &value, &report) < 0) {
        mu_diagnostic_report(edit->tool, NULL, "", &report, true);
        return MU_TOOL_FAILED;
    }
    return MU_TOOL_OK;
}

static bool
is_stopped(const json_t *status, void *context)
{
    const struct mu_database *database = context;

    return mu_field_is_true(json_object_get(status, "cluster"), "idle") &&
           !*mu_live_places(database->tool, status, clone_get(database));
}

int
mu_database_stop_clone(struct mu_database *database)
{
    struct mu_tool *tool = database->tool;
    struct mu_tool_voice voice = mu_tool_hush(tool);
    MU_CIB_EDIT_AUTO struct mu_cib_edit edit = {0};
    json_auto_t *status = NULL;
    bool is_done = false;
    int code = mu_cib_edit_run(tool, clone_disable, database);

    mu_tool_speak(tool, voice);
    code = code ? code
                : mu_live_wait(tool, mu_tool_timeout_ms(tool, STOP_WAIT_MS), is_stopped, database,
                               &status, &is_done);
    code = code ? code : mu_cib_edit_open(tool, false, &edit);
    if (!code && !is_done) {
        return mu_tool_fail(tool, "clone \"%s\" has not stopped; check \"muster status\"",
                            clone_get(database));
    }
    if (!code && (database->old_id || mu_protect_find_object(edit.doc, database->record_id)) &&
        !mu_text_equal_or_null(mu_database_find_primary(database, edit.doc), database->source)) {
        return mu_tool_fail(tool, "the primary has left node \"%s\" since the preview",
                            database->source);
    }
    return code;
}

static const char *
mark_make(const struct mu_database *database)
{
    return mu_text_make(database->arena, "force-promote-%s", database->id);
}

const char *
mu_database_find_marked(const struct mu_database *database)
{
    const struct mu_status *status = database->protect->snapshot->status;
    const struct mu_status_node *node =
        MU_FIND(one, status->nodes, status->nodes_count,
                mu_pair_find(one->attributes, one->attributes_count, mark_make(database)));

    return node ? node->name : NULL;
}

int
mu_database_mark_primary(struct mu_database *database, const char *chosen)
{
    const struct mu_status *status = database->protect->snapshot->status;
    struct mu_tool_voice voice = mu_tool_hush(database->tool);
    const char *name = mark_make(database);
    int code = MU_TOOL_OK;

    for (uint32_t i = 0; !code && i < status->nodes_count; i++) {
        const struct mu_status_node *node = &status->nodes[i];
        bool is_chosen = mu_text_equal_or_null(node->name, chosen);

        if (is_chosen != (mu_pair_find(node->attributes, node->attributes_count, name) != NULL)) {
            code = mu_request_send(database->tool, "attribute",
                                   (const char *[]){"node", node->name, "name", name, "value",
                                                    is_chosen ? "true" : NULL, NULL});
        }
    }
    mu_tool_speak(database->tool, voice);
    return code;
}

struct progress {
    struct mu_database *database;
    json_t *shown; /* The last line of each node. */
    const char *primary;
    unsigned current_count;
    bool is_working; /* Something is under way that can take long. */
    bool is_done;
};

static const char *
attribute_get(const struct mu_database *database, const json_t *node, const char *kind)
{
    char name[2 * MU_NAME_SIZE_MAX];

    (void)mu_text_format(name, sizeof(name), "replication-%s-%s", kind, database->id);
    return mu_field_text_or(json_object_get(node, "attributes"), name, "");
}

/* Returns whether the node's line has changed. */
static bool
replica_show(struct progress *progress, const json_t *node)
{
    const struct mu_database *database = progress->database;
    const char *name = mu_field_text(node, "name");
    const char *state = attribute_get(database, node, "state");
    const char *percent = attribute_get(database, node, "progress");
    const char *problem = attribute_get(database, node, "problem");
    json_auto_t *line = json_sprintf("%s%s%s%s%s%s", state, *percent ? " " : "", percent,
                                     *percent ? "%" : "", *problem ? ": " : "", problem);

    if (mu_text_equal(state, "primary")) {
        progress->primary = name;
    } else if (*state && mu_names_is_among(state, "sync async")) {
        const char *mode = mu_arguments_text(database->tool, "--mode");
        const bool is_distant =
            database->async_nodes && mu_names_is_among(name, database->async_nodes);
        const bool is_async = is_distant || mu_text_equal_or_null(mode, "async");

        progress->is_done &=
            is_async ? mu_text_equal(state, "async") : !mode || mu_text_equal(state, "sync");
        progress->current_count += !is_distant;
    } else {
        progress->is_done = false;
        progress->is_working |=
            *state && !*problem && mu_names_is_among(state, "starting copying rewinding catchup");
    }
    if (!*state || json_equal(json_object_get(progress->shown, name), line)) {
        return false;
    }
    mu_field_set(progress->shown, name, json_incref(line));
    mu_tool_say(database->tool, "%s: %s", name, json_string_value(line));
    (void)fflush(stdout);
    return true;
}

static bool
has_progressed(const json_t *status, void *context)
{
    struct progress *progress = context;
    struct mu_database *database = progress->database;
    const struct mu_protect *protect = database->protect;
    const char *places = mu_live_places(database->tool, status, protect->name);
    const bool is_idle = mu_field_is_true(json_object_get(status, "cluster"), "idle");
    const bool was_working = progress->is_working;
    bool has_changed = false;

    *progress = (struct progress){
        .database = database, .shown = progress->shown, .is_working = !is_idle, .is_done = is_idle};
    mu_field_foreach(node, status, "nodes")
    {
        if (mu_live_has_place(places, mu_field_text(node, "name"))) {
            has_changed |= replica_show(progress, node);
        }
    }
    progress->is_done &= progress->primary &&
                         *mu_live_places(database->tool, status, protect->address_id) &&
                         (!database->reader.takeover.address ||
                          *mu_live_places(database->tool, status, database->reader.address_id));
    return has_changed || progress->is_done || was_working != progress->is_working;
}

static void
result_report(const struct progress *progress, const json_t *status)
{
    const struct mu_protect *protect = progress->database->protect;
    struct mu_tool *tool = protect->tool;

    for (size_t i = 0; i < protect->takeover.nodes.count; i++) {
        const struct mu_takeover_node *node = &protect->takeover.nodes.items[i];

        if (mu_database_is_usable(NULL, node) &&
            !mu_live_has_place(mu_live_places(tool, status, protect->name), node->name)) {
            mu_tool_warn(tool, "node \"%s\" has no replica; run \"muster why %s %s\"", node->name,
                         protect->name, node->name);
        }
    }
    mu_diagnostic_annotate(tool, json_pack("{s:s, s:i}", "node", progress->primary, "standbys",
                                           (int)progress->current_count));
    mu_tool_say(
        tool,
        "%s %s runs on %s, with %u current standby%s; to undo this, run \"muster unprotect %s\"",
        protect->name,
        progress->current_count > 0 ? "is protected and" : "cannot fail over yet, but",
        progress->primary, progress->current_count, progress->current_count == 1 ? "" : "s",
        protect->name);
}

int
mu_database_await(struct mu_database *database)
{
    struct mu_tool *tool = database->tool;
    const char *name = database->protect->name;
    const struct mu_instant deadline =
        mu_instant_after(mu_clock_now(), mu_tool_timeout_ms(tool, (int64_t)24 * 3600 * 1000));
    struct progress progress = {.database = database,
                                .shown = mu_protect_keep_json(database->protect, json_object())};
    bool has_changed = true;

    mu_tool_say(tool, "waiting for the standbys; Ctrl-C ends only this display");
    for (int64_t left_ms; has_changed && (left_ms = deadline.ms - mu_clock_now().ms) > 0;) {
        const int64_t wait_ms = progress.is_working ? STALL_MS : PROBLEM_MS;
        json_auto_t *status = NULL;
        int code = mu_live_wait(tool, wait_ms < left_ms ? wait_ms : left_ms, has_progressed,
                                &progress, &status, &has_changed);

        if (code) {
            return code;
        }
        if (progress.is_done) {
            result_report(&progress, status);
            return MU_TOOL_OK;
        }
    }
    mu_diagnostic_annotate(tool, json_pack("{s:b, s:n}", "ok", false, "node"));
    return mu_tool_fail(
        tool,
        "\"%s\" is configured, but not every replica and address is ready; the cluster keeps trying; see \"muster status\"",
        name);
}
