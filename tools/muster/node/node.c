/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Node: what people do with nodes. */

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/limits.h"
#include "base/value.h"
#include "crm/edit.h"
#include "model/config.h"
#include "replica/fence.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/diagnostic.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/cli/timespec.h"
#include "tools/common/client/admission.h"
#include "tools/common/client/client.h"
#include "tools/common/client/live.h"
#include "tools/common/client/request.h"
#include "tools/common/client/snapshot.h"
#include "tools/common/status/muster_status.h"
#include "tools/common/status/status_fold.h"
#include "tools/muster/cli/json_result.h"
#include "tools/muster/commands.h"

enum { STATE_WAIT_MS = 2000 };

/* A change of nodes in the configuration. */
struct node_change {
    enum {
        CHANGE_STANDBY,
        CHANGE_MAINTENANCE,
        CHANGE_ATTRIBUTE,
        CHANGE_DELETE,
    } kind;
    const char *const *nodes;
    size_t nodes_count;
    bool is_on;           /* STANDBY, MAINTENANCE */
    const char *until;    /* STANDBY; null: no end. */
    bool was_transient;   /* STANDBY: all nodes had a transient standby. */
    enum mu_edit_set set; /* ATTRIBUTE */
    const char *name;     /* ATTRIBUTE */
    const char *value;    /* ATTRIBUTE; null deletes. */
};

/* A file knows what is configured, not what is. */
static int
show_configured(struct mu_tool *tool, const char *name)
{
    char type[] = "type:node";
    char *words[] = {name ? mu_arena_strdup(&tool->arena, name) : type, NULL};

    return mu_muster_configure_show(tool, 1, words);
}

static void
print_node(const json_t *node, struct mu_arena *arena)
{
    const json_t *attributes = json_object_get(node, "attributes");
    const json_t *value;
    const char *key;

    if (mu_status_fold_is_remote(node)) {
        mu_output_format("%s: %s, %s\n", mu_field_text(node, "name"), mu_field_text(node, "state"),
                         mu_muster_status_remote(node, arena));
    } else {
        mu_output_format("%s(%lld): %s\n", mu_field_text(node, "name"),
                         (long long)mu_field_number(node, "id"), mu_field_text(node, "state"));
    }
    if (mu_field_text(node, "connection_failure")) {
        mu_output_format("\t(%s)\n", mu_field_text(node, "connection_failure"));
    }
    json_object_foreach((json_t *)(uintptr_t)attributes, key, value)
    {
        mu_output_format("\t%s=%s\n", key, json_string_value(value));
    }
}

int
mu_muster_node_show(struct mu_tool *tool, int argc, char **argv)
{
    json_auto_t *status = NULL;
    json_auto_t *shown = json_array();
    json_t *node;
    size_t i;
    int code;

    if (argc > 1) {
        return mu_error_unexpected_argument(tool, argv[1]);
    }
    if (tool->file) {
        return show_configured(tool, argc > 0 ? argv[0] : NULL);
    }
    code = mu_live_status(tool, &status);
    json_array_foreach(json_object_get(status, "nodes"), i, node)
    {
        if (argc == 0 || mu_field_text_equals(node, "name", argv[0])) {
            (void)json_array_append(shown, node);
        }
    }
    if (!code && argc == 1 && json_array_size(shown) == 0) {
        code = mu_error_no_node(tool, argv[0]);
    } else if (!code && !mu_tool_answer(tool, json_incref(shown))) {
        json_array_foreach(shown, i, node)
        {
            print_node(node, &tool->arena);
        }
    }
    return code;
}

static const char *
own_name(struct mu_tool *tool)
{
    char name[256] = "";

    (void)gethostname(name, sizeof(name) - 1);
    return mu_arena_strdup(&tool->arena, name);
}

static int
local_name(struct mu_tool *tool, const char **ret_name)
{
    json_auto_t *status = NULL;
    int code;

    if (tool->file) {
        *ret_name = own_name(tool);
        return MU_TOOL_OK;
    }
    code = mu_client_get(tool, "nodes", &status);
    if (!code) {
        const char *name = mu_field_text(status, "local");

        *ret_name = mu_arena_strdup(&tool->arena, name);
        if (!name) {
            code = mu_tool_fail(tool, "the name of the local node is not known "
                                      "yet; specify a node");
        }
    }
    return code;
}

/* The node of a bundle's replica follows its bundle. */
static int
all_names(struct mu_tool *tool, const char **ret_names, size_t *ret_count)
{
    const struct mu_config *config;
    struct mu_errbuf err = {0};
    MU_CIB_EDIT_AUTO struct mu_cib_edit edit = {0};
    int code = mu_cib_edit_open(tool, false, &edit);

    if (code) {
        return code;
    }
    if (mu_config_read(&tool->arena, edit.doc, MU_CONFIG_LENIENT, &config, &err) < 0) {
        return mu_tool_fail_errbuf(tool, "the configuration", &err);
    }
    for (uint32_t i = 0; i < config->nodes_count && *ret_count < MU_NODES_COUNT_MAX; i++) {
        if (config->nodes[i].remote_kind != MU_REMOTE_KIND_BUNDLE || !config->nodes[i].is_implied) {
            ret_names[(*ret_count)++] = config->nodes[i].name;
        }
    }
    return MU_TOOL_OK;
}

/* The nodes that the words name: none means this one, --all all. */
static int
node_names(struct mu_tool *tool, int argc, char **argv, const char **ret_names,
           size_t *ret_count)
{
    bool is_all = mu_arguments_has(tool, "--all");

    *ret_count = 0;
    if (is_all && argc > 0) {
        return mu_tool_usage(tool,
                             "unexpected argument \"%s\": node names "
                             "cannot be combined with --all",
                             argv[0]);
    }
    if (!is_all && argc == 0) {
        *ret_count = 1;
        return local_name(tool, &ret_names[0]);
    }
    if (is_all) {
        return all_names(tool, ret_names, ret_count);
    }
    if (argc > MU_NODES_COUNT_MAX) {
        return mu_tool_usage(tool, "too many nodes: a cluster can have at most %d",
                             MU_NODES_COUNT_MAX);
    }
    for (int i = 0; i < argc; i++) {
        if (argv[i][0] == '-') {
            return mu_error_invalid_value(tool, argv[i], "NODE", "a node name");
        }
        ret_names[(*ret_count)++] = argv[i];
    }
    return MU_TOOL_OK;
}

static int
set_transient(struct mu_tool *tool, const char *const *nodes, size_t count,
              const char *name, const char *value)
{
    for (size_t i = 0; i < count; i++) {
        int code =
            mu_request_send(tool, "attribute",
                            (const char *[]){"node", nodes[i], "name", name,
                                             value ? "value" : NULL, value, NULL});

        if (code) {
            return code;
        }
    }
    return MU_TOOL_OK;
}

static int
change_nodes(struct mu_cib_edit *edit, void *context)
{
    const struct node_change *change = context;
    struct mu_report report;
    int error = 0;

    mu_report_init(&report, &edit->tool->arena);
    switch (change->kind) {
    case CHANGE_STANDBY:
    case CHANGE_MAINTENANCE:
        error = mu_edit_nodes_switch(
            edit->doc,
            &(struct mu_edit_switch){.nodes = change->nodes,
                                     .nodes_count = change->nodes_count,
                                     .is_maintenance = change->kind == CHANGE_MAINTENANCE,
                                     .is_on = change->is_on,
                                     .until = change->until,
                                     .was_transient = change->was_transient},
            &report);
        break;
    case CHANGE_ATTRIBUTE:
        error = mu_edit_node(edit->doc, change->nodes[0],
                             &(struct mu_edit_value){change->set, change->name, change->value},
                             &report);
        break;
    case CHANGE_DELETE:
        error = mu_edit_node_delete(edit->doc, change->nodes[0], &report);
        break;
    }
    mu_diagnostic_report(edit->tool, NULL, "", &report, error != 0);
    for (size_t i = 0; i < change->nodes_count && !error && change->value;
         i++) {
        mu_muster_configure_warn_of(edit, change->nodes[i]);
    }
    return error ? MU_TOOL_FAILED : MU_TOOL_OK;
}

/* The entry of a remote node, with its standby, outlives the connection resource. */
static bool
has_override(const char *name)
{
    json_auto_t *status = mu_client_try("status");

    return mu_field_find(json_object_get(status, "overrides"), "node", name) != NULL;
}

/* Ends transient standby, and tells whether all 'nodes' had it. A user who may end that might
 * not be allowed to write the configuration. Remote nodes without it cost no request. */
static int
end_transient_standby(struct mu_tool *tool, const char *const *nodes, size_t count,
                      bool *ret_had_all)
{
    json_auto_t *answer = NULL;
    int code = MU_TOOL_OK;

    *ret_had_all = mu_client_get(tool, "nodes", &answer) == 0;
    for (size_t i = 0; i < count && !code; i++) {
        const json_t *node = mu_field_find(json_object_get(answer, "nodes"), "name", nodes[i]);
        bool has = mu_field_text(json_object_get(node, "attributes"), "standby") != NULL;

        *ret_had_all &= has;
        if (answer && !node && count == 1 && has_override(nodes[i])) {
            continue;
        }
        if (has || (!tool->is_dry_run && (node ? !mu_status_fold_is_remote(node) : count == 1))) {
            code = set_transient(tool, &nodes[i], 1, "standby", NULL);
        }
    }
    return code;
}

/* A transient value, even "off", would override the standby that has just been configured. */
static int
replace_transient_standby(struct mu_tool *tool, const char *const *nodes, size_t count)
{
    json_auto_t *answer = mu_client_try("nodes");
    struct mu_tool_voice voice = mu_tool_hush(tool);
    bool has_any = false;
    int code = MU_TOOL_OK;

    for (size_t i = 0; i < count && !code; i++) {
        const json_t *node = mu_field_find(json_object_get(answer, "nodes"), "name", nodes[i]);

        if (mu_field_text(json_object_get(node, "attributes"), "standby")) {
            code = set_transient(tool, &nodes[i], 1, "standby", NULL);
            has_any = true;
        }
    }
    mu_tool_speak(tool, voice);
    return code || !has_any ? code : mu_client_settle(tool);
}

/* Removes the permanent standby that a transient one replaces. */
static int
end_permanent_standby(struct mu_cib_edit *edit, void *context)
{
    const struct node_change *change = context;
    int code = MU_TOOL_OK;

    for (size_t i = 0; i < change->nodes_count && !code; i++) {
        const char *value = mu_edit_get_of_node(edit->doc, change->nodes[i], MU_EDIT_PARAMS, "standby");
        struct node_change off = {.kind = CHANGE_STANDBY, .nodes = &change->nodes[i], .nodes_count = 1};

        if (mu_value_bool(value, false)) {
            code = change_nodes(edit, &off);
        }
    }
    return code;
}

/* Ending a user's standby ends a drain or a removal, but not a cluster update. */
static void
end_procedure(struct mu_tool *tool, const char *const *nodes, size_t count)
{
    json_auto_t *update = mu_client_try("update");
    const json_t *procedure = json_object_get(update, "procedure");
    const bool is_removal = mu_field_text_equals(procedure, "kind", "removal");

    for (size_t i = 0; i < count; i++) {
        if ((is_removal || mu_field_text_equals(procedure, "kind", "drain")) && !tool->draft &&
            mu_text_casecmp(mu_field_text(procedure, "node"), nodes[i]) == 0) {
            const char *refusal = mu_admission_cancel_current(tool, update);

            if (refusal) {
                mu_tool_warn(tool, "%s", refusal);
            } else {
                mu_tool_say(tool, "%s the %s of node \"%s\"%s",
                            tool->is_dry_run ? "would cancel" : "cancelling",
                            mu_field_text(procedure, "kind"), nodes[i],
                            is_removal ? ", unless the node is already stopping" : "");
            }
        }
        if (mu_field_is_true(mu_field_find(json_object_get(update, "nodes"), "name", nodes[i]),
                             "standby")) {
            mu_tool_warn(tool,
                         "node \"%s\" stays in standby until the cluster update releases it; see "
                         "\"muster cluster update --status\"",
                         nodes[i]);
        }
    }
}

/* Standby for good is in the configuration, until the next start of the
 * daemon in the transient attributes; the other one goes. */
int
mu_muster_node_standby(struct mu_tool *tool, int argc, char **argv)
{
    const char *value = tool->datum;
    bool is_on = strcmp(value, "on") == 0;
    bool is_transient = false;
    bool was_transient = false;
    const char **names = mu_arena_new(&tool->arena, const char *, MU_NODES_COUNT_MAX);
    const char *until = NULL;
    const char *span = is_on ? mu_arguments_text(tool, "--for") : NULL;
    struct node_change change;
    size_t count;
    int code;

    if (span) {
        code = mu_timespec_after(tool, "--for", span, &until);
        if (code) {
            return code;
        }
    }
    if (argc > 0 && (strcmp(argv[argc - 1], "reboot") == 0 ||
                     strcmp(argv[argc - 1], "forever") == 0)) {
        is_transient = strcmp(argv[--argc], "reboot") == 0;
    }
    code = node_names(tool, argc, argv, names, &count);
    if (code) {
        return code;
    }
    if (is_transient && span) {
        return mu_tool_usage(tool, "cannot combine the lifetime \"reboot\" "
                                   "with --for; specify only one of them");
    }
    if (is_transient && !tool->file) {
        code = set_transient(tool, names, count, "standby", value);
        if (!code && is_on && !tool->is_dry_run && !tool->draft) {
            struct mu_tool_voice voice = mu_tool_hush(tool);

            change = (struct node_change){.nodes = names, .nodes_count = count};
            code = mu_cib_edit_run(tool, end_permanent_standby, &change);
            mu_tool_speak(tool, voice);
        }
        return code ? code : mu_client_settle(tool);
    }
    if (!tool->file && !is_on) {
        end_procedure(tool, names, count);
        code = end_transient_standby(tool, names, count, &was_transient);
    }
    change = (struct node_change){.kind = CHANGE_STANDBY,
                                  .nodes = names,
                                  .nodes_count = count,
                                  .is_on = is_on,
                                  .until = until,
                                  .was_transient = was_transient};
    code = code ? code : mu_cib_edit_run(tool, change_nodes, &change);
    return code || !is_on || tool->file || tool->draft || tool->is_dry_run
               ? code
               : replace_transient_standby(tool, names, count);
}

int
mu_muster_node_maintenance(struct mu_tool *tool, int argc, char **argv)
{
    const char **names = mu_arena_new(&tool->arena, const char *, MU_NODES_COUNT_MAX);
    struct node_change change = {
        .kind = CHANGE_MAINTENANCE, .nodes = names, .is_on = tool->datum != NULL};
    int code = node_names(tool, argc, argv, names, &change.nodes_count);

    return code ? code : mu_cib_edit_run(tool, change_nodes, &change);
}

/* The request is accepted without a device, and takes effect when there is one. */
static void
warn_unfenceable(struct mu_tool *tool, const char *name)
{
    const struct mu_state_node *node = NULL;
    const struct mu_fence_way *ways;
    struct mu_state *state = NULL;
    uint32_t coordinator;

    if (mu_snapshot_try(tool, STATE_WAIT_MS, &state, &coordinator)) {
        node = mu_state_find_node_by_name(state, name);
    }
    if (node && node->state != MU_NODE_STATE_DOWN &&
        (mu_state_is_voter(node) || node->remote.kind == MU_REMOTE_KIND_REMOTE) &&
        mu_fence_ways(state, node->id, &tool->arena, &ways) == 0) {
        mu_tool_warn(tool,
                     "no fence device can fence node \"%s\"; the request stays pending, and "
                     "the node is fenced as soon as a device or self-fencing (muster configure "
                     "property self-fencing=true) can fence it; see \"muster status\"",
                     name);
    }
}

/* Gets a key for the newest fencing of a node: its end and its position in the history. The key
 * is empty unless that fencing has succeeded with 'action' (null: any). */
static int
get_fencing_key(struct mu_tool *tool, const char *name, const char *action, const char **ret_key)
{
    json_auto_t *status = NULL;
    const json_t *row;
    size_t i;
    int code = mu_live_status(tool, &status);

    *ret_key = "";
    json_array_foreach(json_object_get(status, "fencing"), i, row)
    {
        if (mu_field_text_equals(row, "target", name) && !mu_field_text_equals(row, "action", "on")) {
            bool is_done = mu_field_text_equals(row, "state", "done") && mu_field_text(row, "ended") &&
                           (!action || mu_field_text_equals(row, "action", action));

            *ret_key =
                is_done ? mu_text_make(&tool->arena, "%s %zu", mu_field_text(row, "ended"), i) : "";
        }
    }
    return code;
}

/* A cluster is also idle when the fencing was cancelled, or has never started. */
static int
await_fencing(struct mu_tool *tool, const char *name, const char *action, const char *before)
{
    const char *after = "";
    int code = mu_client_settle(tool);

    code = code ? code : get_fencing_key(tool, name, action, &after);
    if (!code && (!*after || strcmp(before, after) == 0)) {
        return mu_tool_fail(tool,
                            "cannot confirm that node \"%s\" was fenced as requested; run \"muster "
                            "fence history\" and \"muster fence check\"",
                            name);
    }
    return code;
}

int
mu_muster_node_fence(struct mu_tool *tool, int argc, char **argv)
{
    const char *action = mu_arguments_text(tool, "--action");
    bool is_awaited = tool->is_waiting && !tool->is_dry_run && !tool->file;
    const char *before = "";
    int code;

    if (!tool->is_forced && !tool->is_yes && !tool->is_dry_run &&
        isatty(STDIN_FILENO) &&
        !mu_tool_ask(tool, mu_text_make(&tool->arena,
                                        "Fence node \"%s\" now? It will be "
                                        "powered off or rebooted. Continue",
                                        argv[0]))) {
        return mu_tool_fail(tool, "cancelled: node \"%s\" was not fenced",
                            argv[0]);
    }
    code = is_awaited ? get_fencing_key(tool, argv[0], action, &before) : MU_TOOL_OK;
    code = code ? code
                : mu_request_send(tool, "fence",
                                  (const char *[]){"node", argv[0], "action", action, NULL});
    if (code) {
        return code;
    }
    if (!tool->is_dry_run && !tool->is_json && !tool->is_quiet) {
        mu_output_format("fencing of node \"%s\" requested%s\n", argv[0],
                         is_awaited ? "" : "; for the result, run: muster fence history");
        (void)fflush(stdout);
    }
    warn_unfenceable(tool, argv[0]);
    return is_awaited ? await_fencing(tool, argv[0], action, before) : MU_TOOL_OK;
}

/* Tells whether the daemon of the cluster node 'name' is running. */
static bool
is_active(const struct mu_tool *tool, const char *name)
{
    json_auto_t *status = tool->file ? NULL : mu_client_try_status();
    const json_t *node = mu_live_node(status, name);

    return mu_field_is_true(node, "online") && !mu_field_is_true(node, "unclean") &&
           !mu_status_fold_is_remote(node);
}

int
mu_muster_node_clearstate(struct mu_tool *tool, int argc, char **argv)
{
    if (mu_muster_is_crm(tool) && is_active(tool, argv[0])) {
        return mu_request_send(tool, "cleanup", (const char *[]){"node", argv[0], NULL});
    }
    if (!tool->is_forced && !tool->is_yes && !tool->is_dry_run &&
        isatty(STDIN_FILENO) &&
        !mu_tool_ask(tool,
                     mu_text_make(&tool->arena,
                                  "Confirm only if node \"%s\" is powered off: "
                                  "its resources will be started on other "
                                  "nodes. Continue",
                                  argv[0]))) {
        return mu_tool_fail(tool,
                            "cancelled: node \"%s\" was not confirmed as "
                            "down",
                            argv[0]);
    }
    return mu_request_send(tool, "confirm",
                           (const char *[]){"node", argv[0], NULL});
}

int
mu_muster_node_delete(struct mu_tool *tool, int argc, char **argv)
{
    struct node_change change = {.kind = CHANGE_DELETE,
                                 .nodes = (const char *const *)(uintptr_t)argv,
                                 .nodes_count = 1};
    int code = MU_TOOL_OK;

    if (!tool->is_forced && is_active(tool, argv[0])) {
        code = mu_diagnostic_refuse(
            tool,
            mu_text_make(&tool->arena,
                         "cannot delete node \"%s\": it is online, and would only lose its "
                         "attributes and constraints; run \"muster cluster remove %s\", or use --force",
                         argv[0], argv[0]),
            true);
    }
    return code ? code : mu_cib_edit_run(tool, change_nodes, &change);
}

static int
show_attribute(struct mu_tool *tool, const char *node, const char *name,
               enum mu_edit_set set)
{
    MU_CIB_EDIT_AUTO struct mu_cib_edit edit = {0};
    const char *value;
    int code = mu_cib_edit_open(tool, false, &edit);

    if (code) {
        return code;
    }
    value = mu_edit_get_of_node(edit.doc, node, set, name);
    if (value) {
        mu_json_result_print_value(tool, "nodes", name, value);
    } else {
        code = mu_tool_fail(tool,
                            "attribute \"%s\" not found on node \"%s\"; run "
                            "\"muster configure show %s\"",
                            name, node, node);
    }
    return code;
}

int
mu_muster_node_attribute(struct mu_tool *tool, int argc, char **argv)
{
    struct node_change change = {.kind = CHANGE_ATTRIBUTE,
                                 .nodes = (const char *const *)(uintptr_t)argv,
                                 .nodes_count = 1,
                                 .set = tool->datum ? MU_EDIT_UTILIZATION
                                                    : MU_EDIT_PARAMS};

    if (argc == 3 && strcmp(argv[1], "show") == 0) {
        return show_attribute(tool, argv[0], argv[2], change.set);
    }
    if ((argc == 4 && strcmp(argv[1], "set") == 0) ||
        (argc == 3 && strcmp(argv[1], "delete") == 0)) {
        change.name = argv[2];
        change.value = argc == 4 ? argv[3] : NULL;
        return mu_cib_edit_run(tool, change_nodes, &change);
    }
    return mu_tool_usage(tool, "invalid arguments: expected \"NODE set NAME "
                               "VALUE\", \"NODE delete NAME\" or \"NODE show "
                               "NAME\"");
}

static int
show_transient(struct mu_tool *tool, const char *node, const char *name)
{
    json_auto_t *status = NULL;
    const char *value;
    int code = mu_live_status(tool, &status);

    value = mu_field_text(
        json_object_get(mu_live_node(status, node), "attributes"), name);
    if (value) {
        mu_json_result_print_value(tool, "status", name, value);
    } else if (!code) {
        code = mu_tool_fail(tool,
                            "transient attribute \"%s\" not found on node "
                            "\"%s\"; run \"muster node show %s\"",
                            name, node, node);
    }
    return code;
}

int
mu_muster_node_status_attr(struct mu_tool *tool, int argc, char **argv)
{
    if (argc == 4 && strcmp(argv[1], "set") == 0) {
        return set_transient(tool, (const char *[]){argv[0]}, 1, argv[2],
                             argv[3]);
    }
    if (argc == 3 && strcmp(argv[1], "delete") == 0) {
        return set_transient(tool, (const char *[]){argv[0]}, 1, argv[2], NULL);
    }
    if (argc == 3 && strcmp(argv[1], "show") == 0) {
        return show_transient(tool, argv[0], argv[2]);
    }
    return mu_tool_usage(tool, "invalid arguments: expected \"NODE set NAME "
                               "VALUE\", \"NODE delete NAME\" or \"NODE show "
                               "NAME\"");
}
