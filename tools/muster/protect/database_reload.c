/* SPDX-License-Identifier: GPL-2.0-or-later */
/* muster postgresql reload: gives all servers of a database the settings of this node.
 *
 * Invariant: no file changes before every reachable node has validated the settings. */

#include <libgen.h>
#include <unistd.h>

#include "base/array.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/cli/result.h"
#include "tools/common/client/client.h"
#include "tools/copy/copy.h"
#include "tools/muster/commands.h"
#include "tools/muster/protect/database.h"

struct reload {
    struct mu_protect protect; /* First, because the command passes its address. */
    struct mu_database database;
    struct mu_copy *copy;
    const char *argument; /* Or null. */
    json_t *reports;      /* Of the copy, by node. */
};

static int
database_find(struct reload *reload, const struct mu_doc *cib)
{
    struct mu_protect *protect = &reload->protect;
    const struct mu_config *config = protect->snapshot->config;
    const char *found = NULL;

    for (uint32_t i = 0; i < config->resources_count; i++) {
        const char *name = config->resources[mu_config_outermost(config, i)].id;

        mu_protect_set_name(protect, name);
        if (!mu_text_equal(config->resources[i].id, reload->argument ? reload->argument : name) ||
            !mu_protect_is_database(protect, cib)) {
            continue;
        }
        if (found) {
            return mu_tool_usage(
                protect->tool,
                "several databases are protected; specify one, such as \"%s\" or \"%s\"", found,
                name);
        }
        found = name;
    }
    if (!found) {
        return mu_tool_fail(
            protect->tool,
            "database \"%s\" not found; specify a resource that \"muster protect postgresql\" has created",
            reload->argument ? reload->argument : "postgresql");
    }
    mu_protect_set_name(protect, found);
    return mu_database_read(&reload->database, protect, cib);
}

static bool
is_target(const struct mu_takeover *takeover, const struct mu_takeover_node *node)
{
    return node != takeover->holder && mu_database_is_member(takeover, node);
}

static bool
is_within(const char *path, const char *directory)
{
    return strncmp(path, directory, strlen(directory)) == 0 && path[strlen(directory)] == '/' &&
           !strstr(path, "/../");
}

/* The database's user names these files, and must not make root copy any other. */
static int
source_read(struct reload *reload)
{
    struct mu_database *database = &reload->database;
    const char *pgdata = mu_field_text_or(database->facts, "pgdata", "-");
    char *config = mu_arena_strdup(database->arena, mu_field_text(database->facts, "config"));
    const char *directory = config ? dirname(config) : pgdata;
    int code = mu_database_preview_action(database, "read-settings", mu_protect_is_holder);
    json_t *settings = json_object_get(database->replies, database->source);
    const char *path;
    json_t *value;

    mu_field_set(database->facts, "settings", json_incref(settings));
    json_object_foreach(json_object_get(settings, "files"), path, value)
    {
        if (!code && (is_within(path, directory) || is_within(path, pgdata))) {
            code = mu_copy_add_path(reload->copy, path);
        } else {
            mu_field_set(json_object_get(settings, "files"), path, json_false());
        }
    }
    return code;
}

static void
step_add(struct reload *reload, const char *node, const char *verb, const char *path)
{
    (void)json_array_append_new(reload->protect.steps,
                                json_pack("{s:s, s:[s], s:o}", "step", "copy", "nodes", node,
                                          "text", json_sprintf("%s: %s %s", node, verb, path)));
}

static int
files_compare(struct reload *reload, const char *node)
{
    const struct mu_database *database = &reload->database;
    const json_t *files = json_object_get(json_object_get(database->facts, "settings"), "files");
    json_t *report = mu_copy_compare(reload->copy, node);
    const char *path;
    json_t *value;

    mu_field_set(reload->reports, node, report);
    mu_field_foreach(one, report, "changes")
    {
        step_add(reload, node, "copy", mu_field_text(one, "path"));
    }
    json_object_foreach(json_object_get(json_object_get(database->replies, node), "files"), path,
                        value)
    {
        if (!json_object_get(files, path)) {
            step_add(reload, node, "stop using", path);
        }
    }
    return mu_field_text(report, "error") ? mu_tool_fail(database->tool, "node \"%s\": %s", node,
                                                         mu_field_text(report, "error"))
                                          : MU_TOOL_OK;
}

static int
targets_compare(struct reload *reload)
{
    struct mu_protect *protect = &reload->protect;
    const struct mu_takeover *takeover = &protect->takeover;
    int code = mu_database_preview_action(&reload->database, "compare-settings", is_target);

    if (!protect->tool->is_forced &&
        mu_protect_report_errors(protect, reload->database.replies, MU_TOOL_OK)) {
        return mu_tool_fail(
            protect->tool,
            "nothing was changed; correct the cause, or use --force to skip that node");
    }
    for (size_t i = 0; !code && i < takeover->nodes.count; i++) {
        if (is_target(takeover, &takeover->nodes.items[i])) {
            code = files_compare(reload, takeover->nodes.items[i].name);
        }
    }
    return code ? code : mu_protect_report_findings(protect);
}

static int
steps_confirm(struct mu_protect *protect)
{
    struct mu_tool *tool = protect->tool;
    const bool has_changes = json_array_size(protect->steps) > 0;

    mu_result_set_changed(tool, has_changes);
    mu_protect_announce_step(protect, "reload", mu_database_is_member, "reload the settings");
    mu_field_foreach_in(step, protect->steps)
    {
        if (!tool->is_json && (!tool->is_quiet || tool->is_dry_run)) {
            mu_output_line(mu_field_text(step, "text"));
        }
    }
    (void)fflush(stdout);
    /* As in "muster cluster copy", a hook needs no --yes. */
    if (has_changes && !tool->is_dry_run && !tool->is_json && isatty(STDIN_FILENO) &&
        !mu_tool_ask(tool, "Continue")) {
        mu_result_set_changed(tool, false);
        return mu_tool_fail(tool, "cancelled; nothing was changed");
    }
    return MU_TOOL_OK;
}

static int
settings_apply(struct reload *reload)
{
    const char *node;
    json_t *report;
    int code;

    json_object_foreach(reload->reports, node, report)
    {
        mu_copy_write(reload->copy, report);
    }
    code = mu_protect_report_errors(&reload->protect, reload->reports, MU_TOOL_OK);
    code = code ? code
                : mu_database_preview_action(&reload->database, "apply-settings",
                                             mu_database_is_member);
    return code ? code
                : mu_protect_report_errors(&reload->protect, reload->database.replies, MU_TOOL_OK);
}

static int
result_print(struct reload *reload, json_t *steps)
{
    const struct mu_takeover *takeover = &reload->protect.takeover;
    struct mu_tool *tool = reload->protect.tool;
    json_t *missed = json_array();
    const char *pending = "";
    int code = MU_TOOL_OK;

    for (size_t i = 0; i < takeover->nodes.count; i++) {
        const struct mu_takeover_node *node = &takeover->nodes.items[i];
        const char *own =
            mu_field_text_or(json_object_get(reload->database.replies, node->name), "pending", "");

        pending = strlen(own) > strlen(pending) ? own : pending;
        if (!node->is_banned && !mu_database_is_usable(takeover, node)) {
            (void)json_array_append_new(missed, json_string(node->name));
            code = mu_tool_fail(tool,
                                "node \"%s\" keeps its old settings: %s; repeat the command later",
                                node->name, mu_field_text_or(node->facts, "error", node->fault));
        }
    }
    (void)mu_tool_answer(tool, json_pack("{s:b, s:s, s:O, s:o, s:b}", "ok", !code, "name",
                                         reload->protect.name, "steps", steps, "missed", missed,
                                         "restart_pending", *pending != '\0'));
    if (*pending) {
        mu_tool_say(tool, "a restart is pending for %s; run \"muster resource restart %s\"",
                    pending, reload->protect.name);
    }
    return code;
}

static int
reload_run(struct mu_cib_edit *edit, void *context)
{
    struct reload *reload = context;
    struct mu_protect *protect = &reload->protect;
    struct mu_takeover *takeover = &protect->takeover;
    json_auto_t *steps = NULL;
    int code = database_find(reload, edit->doc);

    code = code ? code : mu_copy_open(edit->tool, reload->copy);
    code = code ? code : mu_protect_examine_nodes(protect, edit->doc);
    if (code) {
        return code;
    }
    takeover->holder = MU_FIND(one, takeover->nodes.items, takeover->nodes.count,
                               one->is_local && mu_database_is_member(takeover, one));
    if (!takeover->holder) {
        return mu_tool_fail(
            edit->tool,
            "this node has no server of \"%s\"; run the command on the node with the right settings",
            protect->name);
    }
    reload->database.source = takeover->holder->name;
    reload->reports = mu_protect_keep_json(protect, json_object());
    code = source_read(reload);
    code = code ? code : targets_compare(reload);
    code = code ? code : steps_confirm(protect);
    steps = json_copy(protect->steps);
    code = code || edit->tool->is_dry_run ? code : settings_apply(reload);
    code = code ? code : result_print(reload, steps);
    return code || edit->tool->is_dry_run ? code : mu_client_settle(edit->tool);
}

int
mu_muster_postgresql_reload(struct mu_tool *tool, int argc, char **argv)
{
    __attribute__((cleanup(mu_copy_close))) struct mu_copy copy = {0};
    struct reload reload = {.protect = {.tool = tool, .takeover.arena = &tool->arena},
                            .copy = &copy,
                            .argument = argc > 0 ? argv[0] : NULL};

    return mu_protect_run_command(&reload.protect, reload_run);
}
