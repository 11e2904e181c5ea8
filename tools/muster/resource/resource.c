/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Resource: what people do with resources. */

#include <errno.h>
#include <fnmatch.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/vec.h"
#include "crm/edit.h"
#include "model/failcount.h"
#include "model/names.h"
#include "tools/common/cli/diagnostic.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/client/client.h"
#include "tools/common/client/live.h"
#include "tools/common/client/request.h"
#include "tools/common/preview/forecast.h"
#include "tools/muster/cli/json_result.h"
#include "tools/muster/commands.h"
#include "tools/muster/node/drain_role.h"

/* A change of resources in the configuration. */
struct resource_change {
    enum {
        CHANGE_ROLE,
        CHANGE_MANAGED,
        CHANGE_MAINTENANCE,
        CHANGE_ATTRIBUTE,
    } kind;
    const char *const *ids;
    size_t ids_count;
    const char *role;     /* ROLE */
    bool is_on;           /* MANAGED, MAINTENANCE */
    enum mu_edit_set set; /* ATTRIBUTE */
    const char *name;     /* ATTRIBUTE */
    const char *value;    /* ATTRIBUTE; null deletes. */
};

/* Which fail count is meant. */
struct fail_count {
    const char *resource;
    const char *node;
    const char *op;
    int64_t interval_ms;
    bool has_op; /* 'op' was said; else all operations are meant to be shown or
                    forgotten. */
};

/* Ends what would win over the change and end by itself later. */
static int
end_timed(struct mu_cib_edit *edit, const char *id,
          enum mu_edit_timed_kind kind, struct mu_report *report)
{
    struct mu_edit_timed timed = {.kind = kind, .resource = id};

    return mu_edit_timed(edit->doc, &timed, report);
}

/* crmsh asks, and without a terminal it keeps the attribute. */
static bool
may_remove(void *context, const char *id, const char *name)
{
    struct mu_tool *tool = context;
    const char *conflict = mu_text_make(
        &tool->arena, "attribute %s of resource \"%s\" can override this change", name, id);

    if (tool->is_forced || tool->is_yes) {
        return true;
    }
    if (isatty(STDIN_FILENO) && !tool->is_dry_run) {
        return mu_tool_ask(tool, mu_text_make(&tool->arena, "The %s. Remove it", conflict));
    }
    mu_tool_warn(tool, "%s; to remove the attribute, use --force", conflict);
    return false;
}

/* ACL roles can permit changes of a primitive, but not of its clone. */
static bool
may_change(const struct mu_tool *tool, const char *id)
{
    json_auto_t *answer = tool->file ? NULL : mu_client_try("permissions");

    return !answer || mu_field_is_true(answer, "resource") ||
           mu_field_contains(json_object_get(answer, "resource"), id);
}

static int
attribute_change(struct mu_cib_edit *edit, const char *id, const struct mu_edit_value *value,
                 struct mu_report *report)
{
    const struct mu_doc_element *object = mu_doc_find(mu_doc_root(edit->doc), id);
    const struct mu_doc_element *child = mu_doc_is(object, "clone") || mu_doc_is(object, "master")
                                             ? mu_doc_first_named(object, "primitive")
                                             : NULL;
    const char *holder = mu_edit_meta_holder(edit->doc, id, value->name);

    if (value->set == MU_EDIT_META &&
        (child || strcmp(holder, id) == 0 || may_change(edit->tool, holder))) {
        return mu_edit_resource_meta(edit->doc, id, value, report);
    }
    /* A clone has no utilization of its own. */
    if (value->set == MU_EDIT_UTILIZATION && child) {
        id = mu_arena_strdup(&edit->tool->arena, mu_doc_get(child, "id"));
    }
    return mu_edit_resource(edit->doc, id, value, report);
}

/* Tells whether 'role' would promote or demote a resource that has no such roles. */
static bool
lacks_role(const struct mu_doc *cib, const char *id, const char *role)
{
    const struct mu_doc_element *object = mu_doc_find(mu_doc_root(cib), id);

    return !mu_names_is_among(role, "Started Stopped") && object &&
           mu_names_is_among(mu_doc_name(object), "primitive group clone") &&
           !mu_edit_promotable(cib, id);
}

static int
change_one(struct mu_cib_edit *edit, const struct resource_change *change,
           const char *id, struct mu_report *report)
{
    const struct mu_edit_value value = {change->set, change->name, change->value};
    bool is_role = change->kind == CHANGE_ROLE;
    struct mu_edit_meta meta = {
        .name = change->kind == CHANGE_MANAGED ? "is-managed" : "maintenance",
        .value = change->is_on ? "true" : "false",
        .may_remove =
            edit->tool->is_forced || mu_muster_is_crm(edit->tool) ? may_remove : NULL,
        .context = edit->tool};

    if (change->kind == CHANGE_ATTRIBUTE) {
        return attribute_change(edit, id, &value, report);
    }
    if (is_role && lacks_role(edit->doc, id, change->role)) {
        const char *old = mu_edit_get(edit->doc, mu_edit_meta_holder(edit->doc, id, "target-role"),
                                      MU_EDIT_META, "target-role");

        if (mu_muster_is_crm(edit->tool) ||
            (old && mu_text_casecmp(old, "Stopped") == 0 && strcmp(change->role, "Promoted") != 0)) {
            return mu_report_error(report, MU_CODE_VALUE, NULL,
                                   "resource \"%.80s\" is not promotable; use \"resource start\" or "
                                   "\"resource stop\"",
                                   id);
        }
    }
    if (is_role) {
        meta.name = "target-role";
        meta.value = change->role;
    }
    return end_timed(edit, id, is_role ? MU_EDIT_TIMED_RESTART : MU_EDIT_TIMED_MAINTENANCE, report)
               ? -EBADMSG
               : mu_edit_meta(edit->doc, id, &meta, report);
}

/* A start or stop of an unmanaged resource is recorded, but has no effect yet. A preview says
 * that by itself. */
static int
warn_of_delay(struct mu_cib_edit *edit, const struct resource_change *change)
{
    struct mu_tool *tool = edit->tool;
    bool is_stop = mu_text_equal_or_null(change->role, "Stopped");
    struct mu_forecast forecast;
    int code;

    if (tool->is_dry_run || !edit->has_status || tool->is_status_hidden || tool->is_partial ||
        tool->draft || (!is_stop && !mu_text_equal_or_null(change->role, "Started"))) {
        return MU_TOOL_OK;
    }
    code = mu_forecast_make(tool, edit->doc, &forecast);
    for (size_t i = 0; i < change->ids_count && !code; i++) {
        if (mu_forecast_is_frozen(&forecast, change->ids[i], is_stop)) {
            mu_tool_warn(tool,
                         "resource \"%s\" is in maintenance or unmanaged, so it will %s only "
                         "when the cluster manages it again",
                         change->ids[i], is_stop ? "stop" : "start");
        }
    }
    return code;
}

/* The earlier members of a group keep running, and systemd starts a service for its socket. */
static void
warn_of_socket(struct mu_cib_edit *edit, const char *id)
{
    const struct mu_doc_element *own = mu_doc_find(mu_doc_root(edit->doc), id);
    const struct mu_doc_element *group = own ? mu_doc_parent(own) : NULL;
    const char *socket = NULL;

    if (!mu_doc_is(group, "group") || !mu_text_equal_or_null(mu_doc_get(own, "class"), "systemd")) {
        return;
    }
    for (const struct mu_doc_element *one = group; one != own; one = mu_doc_walk(one, group)) {
        const char *type = mu_doc_get(one, "type");

        if (type && mu_text_equal_or_null(strrchr(type, '.'), ".socket")) {
            socket = type;
        }
    }
    if (socket) {
        mu_tool_warn(edit->tool,
                     "while unit \"%s\" listens, a client can start its service even if the "
                     "status shows it as stopped; to prevent that, stop group \"%s\"",
                     socket, mu_doc_get(group, "id"));
    }
}

/* Replaces each wildcard pattern that matches resources with their IDs. */
static struct resource_change
patterns_expand(const struct mu_cib_edit *edit, struct resource_change change)
{
    const struct mu_doc_element *root = mu_doc_root(edit->doc);
    struct mu_arena *arena = &edit->tool->arena;
    MU_VEC(const char *) ids = {0};

    for (size_t i = 0; i < change.ids_count; i++) {
        const bool is_pattern = change.kind != CHANGE_ATTRIBUTE && strpbrk(change.ids[i], "*?[");
        const size_t before = ids.count;

        for (const struct mu_doc_element *one = root; is_pattern && one; one = mu_doc_walk(one, root)) {
            const char *id = mu_doc_get(one, "id");

            if (id && mu_names_is_among(mu_doc_name(one), "primitive group clone master bundle") &&
                fnmatch(change.ids[i], id, 0) == 0) {
                *mu_vec_add(arena, &ids) = mu_arena_strdup(arena, id);
            }
        }
        if (ids.count == before) {
            *mu_vec_add(arena, &ids) = change.ids[i];
        }
    }
    change.ids = ids.items;
    change.ids_count = ids.count;
    return change;
}

static int
change_resources(struct mu_cib_edit *edit, void *context)
{
    const struct resource_change expanded = patterns_expand(edit, *(struct resource_change *)context);
    const struct resource_change *change = &expanded;
    struct mu_report report;
    int error = 0;

    mu_report_init(&report, &edit->tool->arena);
    for (size_t i = 0; i < change->ids_count && !error; i++) {
        error = change_one(edit, change, change->ids[i], &report);
    }
    mu_diagnostic_report(edit->tool, NULL, "", &report, error != 0);
    for (size_t i = 0; i < change->ids_count && !error &&
                       (change->value || change->kind == CHANGE_ROLE);
         i++) {
        mu_muster_configure_warn_of(edit, change->ids[i]);
        if (mu_text_equal_or_null(change->role, "Stopped")) {
            warn_of_socket(edit, change->ids[i]);
        }
    }
    if (error) {
        return MU_TOOL_FAILED;
    }
    return change->kind == CHANGE_ROLE ? warn_of_delay(edit, change) : MU_TOOL_OK;
}

/* An idle cluster can have given up on a resource, even before this command. */
static void
warn_of_stopped(struct mu_tool *tool, const struct resource_change *change)
{
    json_auto_t *status = mu_client_try_status();

    for (size_t i = 0; i < change->ids_count; i++) {
        const char *id = change->ids[i];
        const char *reason = mu_live_reason(status, id);

        if (reason && !*mu_live_places(tool, status, id)) {
            mu_tool_warn(tool, "resource \"%s\" is not running: %s; run \"muster why %s\"", id,
                         reason, id);
        }
    }
}

int
mu_muster_resource_role(struct mu_tool *tool, int argc, char **argv)
{
    struct resource_change change = {.kind = CHANGE_ROLE,
                                     .ids =
                                         (const char *const *)(uintptr_t)argv,
                                     .ids_count = (size_t)argc,
                                     .role = tool->datum};
    int code = mu_cib_edit_run(tool, change_resources, &change);

    if (!code && tool->is_waiting && !tool->is_dry_run && !tool->file && !tool->draft &&
        !mu_text_equal_or_null(change.role, "Stopped")) {
        warn_of_stopped(tool, &change);
    }
    return code;
}

int
mu_muster_resource_manage(struct mu_tool *tool, int argc, char **argv)
{
    struct resource_change change = {.kind = CHANGE_MANAGED,
                                     .ids =
                                         (const char *const *)(uintptr_t)argv,
                                     .ids_count = (size_t)argc,
                                     .is_on = tool->datum != NULL};

    return mu_cib_edit_run(tool, change_resources, &change);
}

int
mu_muster_resource_maintenance(struct mu_tool *tool, int argc, char **argv)
{
    struct resource_change change = {.kind = CHANGE_MAINTENANCE,
                                     .ids =
                                         (const char *const *)(uintptr_t)argv,
                                     .ids_count = 1,
                                     .is_on = true};

    if (argc == 2 &&
        (mu_text_casecmp(argv[1], "off") == 0 || mu_text_casecmp(argv[1], "false") == 0)) {
        change.is_on = false;
    } else if (argc < 1 || argc > 2 ||
               (argc == 2 && mu_text_casecmp(argv[1], "on") != 0 &&
                mu_text_casecmp(argv[1], "true") != 0)) {
        return mu_tool_usage(tool, "invalid arguments: expected a resource, "
                                   "optionally followed by \"on\" or \"off\"");
    }
    return mu_cib_edit_run(tool, change_resources, &change);
}

/* Returns the group of the primitive 'id', or the clone of that group; else null. */
static const char *
group_find(const json_t *status, const char *id)
{
    mu_field_foreach(one, status, "resources") {
        const json_t *parent = mu_text_is_instance(mu_field_text(one, "id"), id)
                                   ? mu_live_resource(status, mu_field_text(one, "parent"))
                                   : NULL;

        if (mu_field_text_equals(parent, "kind", "group")) {
            return mu_field_text(parent, mu_field_text(parent, "parent") ? "parent" : "id");
        }
    }
    return NULL;
}

/* A user with ACL roles might have no right to the other members of a group. */
static bool
may_clean_all(void)
{
    json_auto_t *answer = mu_client_try("permissions");

    return mu_field_is_true(answer, "cleanup");
}

/* Sends a cleanup or refresh, which covers the whole group of 'id' unless 'is_exact'. */
static int
forget(struct mu_tool *tool, const char *request, const char *id, const char *node, bool is_exact)
{
    json_auto_t *status = id && !is_exact && !tool->file ? mu_client_try_status() : NULL;
    const char *group = group_find(status, id);
    const char *scope = group && may_clean_all() ? group : id;
    const char *const pairs[] = {"resource", scope, "node", node, NULL};

    /* The daemon words its reply to a refresh as that to a cleanup. */
    return strcmp(request, "cleanup") == 0 ? mu_request_send_and_report(tool, request, pairs)
                                           : mu_request_send(tool, request, pairs);
}

int
mu_muster_resource_forget(struct mu_tool *tool, int argc, char **argv)
{
    bool has_force = argc > 0 && strcmp(argv[argc - 1], "force") == 0;
    int code;

    argc -= has_force ? 1 : 0;
    if (argc > 2) {
        return mu_error_unexpected_argument(tool, argv[2]);
    }
    code = forget(tool, tool->datum, argc > 0 ? argv[0] : NULL, argc > 1 ? argv[1] : NULL, has_force);
    return code ? code : mu_client_settle(tool);
}

int
mu_muster_resource_fail(struct mu_tool *tool, int argc, char **argv)
{
    const char *node = argc > 1 ? argv[1] : NULL;
    json_t *status = NULL;
    int code = MU_TOOL_OK;

    if (!node && !tool->file) {
        code = mu_live_status(tool, &status);
        node = code ? NULL : mu_live_places(tool, status, argv[0]);
        json_decref(status);
    }
    if (!code && node && (!*node || strchr(node, ','))) {
        return mu_tool_usage(tool, "resource \"%s\" is %s%s; specify a node",
                             argv[0], *node ? "running on " : "not running",
                             node);
    }
    if (!code) {
        code = mu_request_send(
            tool, "fail",
            (const char *[]){"resource", argv[0], "node", node, NULL});
    }
    return code ? code : mu_client_settle(tool);
}

/* Returns where the primitives in 'id' run, or null if it is unknown. A bundle runs on the hosts
 * of its replicas. */
static json_t *
locations_build(const json_t *status, const char *id)
{
    const char *kind = mu_live_placed_kind(status, id);
    json_t *locations = NULL;

    mu_field_foreach(one, status, "resources") {
        if (!mu_live_is_below(status, one, id)) {
            continue;
        }
        locations = locations ? locations : json_array();
        if (!mu_field_text_equals(one, "kind", kind)) {
            continue; /* The members tell it. */
        }
        mu_field_foreach(node, one, "nodes") {
            (void)json_array_append_new(
                locations, json_pack("{s:s?, s:s?, s:s?}", "node",
                                     json_string_value(node), "instance",
                                     mu_field_text(one, "id"), "role",
                                     mu_field_text(one, "role")));
        }
    }
    return locations;
}

static void
locations_print(const char *id, const json_t *locations)
{
    mu_field_foreach_in(one, locations) {
        mu_output_format("resource %s is running on: %s%s\n", id,
                         mu_field_text(one, "node"),
                         mu_field_text_equals(one, "role", "Promoted") ? " Promoted"
                                                              : "");
    }
    if (json_array_size(locations) == 0) {
        mu_output_format("resource %s is NOT running\n", id);
    }
}

int
mu_muster_resource_locate(struct mu_tool *tool, int argc, char **argv)
{
    json_t *resources;
    json_auto_t *status = NULL;
    int code = mu_live_status(tool, &status);

    if (code) {
        return code;
    }
    resources = json_array();
    for (int i = 0; i < argc; i++) {
        json_t *locations = locations_build(status, argv[i]);

        if (!locations) {
            code = mu_error_no_resource(tool, argv[i]);
            continue;
        }
        if (!tool->is_json) {
            locations_print(argv[i], locations);
        }
        (void)json_array_append_new(
            resources,
            json_pack("{s:s, s:o}", "id", argv[i], "locations", locations));
    }
    (void)mu_tool_answer(tool, json_pack("{s:o}", "resources", resources));
    return code;
}

static void
print_resource(const json_t *one)
{
    const char *reason = mu_field_text(one, "reason");
    const char *agent = mu_field_text(one, "agent");

    mu_output_format("%s%s\t(%s):\t %s", mu_field_text(one, "parent") ? "  " : "",
                     mu_field_text(one, "id"), agent ? agent : mu_field_text(one, "kind"),
                     mu_field_text_or(one, "role", "?"));
    mu_field_foreach(node, one, "nodes") {
        mu_output_format(" %s", json_string_value(node));
    }
    mu_output_format("%s%s%s\n", reason ? " (" : "", reason ? reason : "",
                     reason ? ")" : "");
}

int
mu_muster_resource_status(struct mu_tool *tool, int argc, char **argv)
{
    json_auto_t *status = NULL;
    json_auto_t *shown = json_array();
    int code = mu_live_status(tool, &status);

    if (code) {
        return code;
    }
    mu_field_foreach(one, status, "resources") {
        bool is_shown = argc == 0;

        for (int k = 0; k < argc && !is_shown; k++) {
            is_shown = mu_live_is_below(status, one, argv[k]);
        }
        if (is_shown) {
            (void)json_array_append(shown, (json_t *)(uintptr_t)one);
        }
    }
    if (argc > 0 && json_array_size(shown) == 0) {
        code = mu_error_no_resource(tool, argv[0]);
    } else if (!mu_tool_answer(tool, json_incref(shown))) {
        mu_field_foreach_in(one, shown) {
            print_resource(one);
        }
    }
    return code;
}

int
mu_muster_resource_attribute(struct mu_tool *tool, int argc, char **argv)
{
    enum mu_edit_set set =
        strcmp(tool->datum, "params") == 0 ? MU_EDIT_PARAMS
        : strcmp(tool->datum, "meta") == 0 ? MU_EDIT_META
                                           : MU_EDIT_UTILIZATION;
    struct resource_change change = {.kind = CHANGE_ATTRIBUTE,
                                     .ids =
                                         (const char *const *)(uintptr_t)argv,
                                     .ids_count = 1,
                                     .set = set};
    MU_CIB_EDIT_AUTO struct mu_cib_edit edit = {0};
    const char *value;
    int code;

    if ((argc == 4 && strcmp(argv[1], "set") == 0) ||
        (argc == 3 && strcmp(argv[1], "delete") == 0)) {
        change.name = argv[2];
        change.value = argc == 4 ? argv[3] : NULL;
        code = mu_cib_edit_run(tool, change_resources, &change);
        if (!code && set == MU_EDIT_META && strcmp(change.name, "stop-before-promote") == 0) {
            mu_drain_role_warn_old_members(tool, false);
        }
        return code;
    }
    if (argc != 3 || (strcmp(argv[1], "show") != 0 && strcmp(argv[1], "get") != 0)) {
        return mu_tool_usage(tool, "invalid arguments: expected \"RESOURCE set "
                                   "NAME VALUE\", \"RESOURCE delete NAME\" or "
                                   "\"RESOURCE show NAME\"");
    }
    code = mu_cib_edit_open(tool, false, &edit);
    if (code) {
        return code;
    }
    value = mu_edit_get(
        edit.doc, set == MU_EDIT_META ? mu_edit_meta_holder(edit.doc, argv[0], argv[2]) : argv[0],
        set, argv[2]);
    if (value) {
        mu_json_result_print_value(tool, NULL, argv[2], value);
    } else {
        code = mu_tool_fail(tool,
                            "\"%s\" is not set for resource \"%s\"; run "
                            "\"muster configure show %s\"",
                            argv[2], argv[0], argv[0]);
    }
    return code;
}

/* Sets the count of one operation; null forgets it. */
static int
fail_count_set(struct mu_tool *tool, const struct fail_count *count,
               const char *value)
{
    const struct mu_op op = {count->resource, count->op,
                                       count->interval_ms};
    const char *name = mu_failcount_name(&tool->arena, &op);
    int32_t number;

    if (value && (mu_text_parse_score(value, &number) || number < 0)) {
        return mu_error_invalid_value(tool, value, "the fail count",
                                "a non-negative number or INFINITY");
    }
    return mu_request_send(tool, "attribute",
                           (const char *[]){"node", count->node, "name", name,
                                            value ? "value" : NULL, value, NULL});
}

/* Without an interval, sets the counts that exist, so that their sum is 'value'. */
static int
fail_counts_set(struct mu_tool *tool, const struct fail_count *count, const char *value)
{
    const struct mu_op op = {count->resource, count->has_op ? count->op : NULL, -1};
    json_auto_t *status = tool->file ? NULL : mu_client_try_status();
    bool is_set = false;
    int code = MU_TOOL_OK;
    json_t *attribute;
    const char *name;

    json_object_foreach(json_object_get(mu_live_node(status, count->node), "attributes"), name,
                        attribute)
    {
        struct fail_count one = *count;
        struct mu_failcount_key key;

        if (!code && mu_failcount_parse_name(name, &key) && !key.is_time && key.op &&
            mu_failcount_matches_op(&key, &op)) {
            one.op = mu_arena_strndup(&tool->arena, key.op, key.op_length);
            one.interval_ms = key.interval_ms;
            code = fail_count_set(tool, &one, is_set ? "0" : value);
            is_set = true;
        }
    }
    return is_set ? code : fail_count_set(tool, count, value);
}

/* Shows the sum over all operations, or the count of one. */
static int
fail_count_show(struct mu_tool *tool, const struct fail_count *count)
{
    const struct mu_op op = {count->resource,
                                       count->has_op ? count->op : NULL,
                                       count->has_op ? count->interval_ms : -1};
    int64_t sum = 0;
    json_auto_t *status = NULL;
    json_t *attribute;
    const char *key;
    int code = mu_live_status(tool, &status);

    if (code) {
        return code;
    }
    json_object_foreach(
        json_object_get(mu_live_node(status, count->node), "attributes"), key,
        attribute)
    {
        struct mu_failcount_key about;
        int32_t number;

        if (mu_failcount_parse_name(key, &about) && !about.is_time &&
            mu_failcount_matches_op(&about, &op) &&
            json_is_string(attribute) &&
            mu_text_parse_score(json_string_value(attribute), &number) == 0) {
            sum += number;
        }
    }
    mu_json_result_print_value(
        tool, "status",
        mu_text_make(&tool->arena, "fail-count-%s", count->resource),
        mu_text_make(&tool->arena, "%lld", (long long)sum));
    return MU_TOOL_OK;
}

/* RESOURCE show|delete NODE [OP [INTERVAL]], RESOURCE set NODE N [OP
 * [INTERVAL]] */
int
mu_muster_resource_failcount(struct mu_tool *tool, int argc, char **argv)
{
    struct fail_count count = {.op = "monitor"};
    bool is_set = argc > 1 && strcmp(argv[1], "set") == 0;
    int own = is_set ? 4 : 3; /* Words before the operation. */

    if (argc < own || argc > own + 2) {
        return mu_tool_usage(tool, "invalid arguments: expected \"RESOURCE "
                                   "show NODE\", \"RESOURCE delete NODE\" or "
                                   "\"RESOURCE set NODE NUMBER\", optionally "
                                   "followed by an operation and its interval");
    }
    count.resource = argv[0];
    count.node = argv[2];
    count.has_op = argc > own;
    count.op = count.has_op ? argv[own] : count.op;
    if (argc > own + 1 &&
        mu_text_parse_user_duration(argv[own + 1], &count.interval_ms)) {
        return mu_error_invalid_value(tool, argv[own + 1], "INTERVAL",
                                "a duration such as 10s");
    }
    if (is_set) {
        return (argc > own + 1 ? fail_count_set : fail_counts_set)(tool, &count, argv[3]);
    }
    if (strcmp(argv[1], "show") == 0) {
        return fail_count_show(tool, &count);
    }
    if (strcmp(argv[1], "delete") == 0 && count.has_op) {
        return fail_count_set(tool, &count, NULL);
    }
    if (strcmp(argv[1], "delete") == 0) {
        return forget(tool, "cleanup", count.resource, count.node, false);
    }
    return mu_tool_usage(tool,
                         "unknown subcommand \"%s\": expected show, delete "
                         "or set",
                         argv[1]);
}

int
mu_muster_resource_constraints(struct mu_tool *tool, int argc, char **argv)
{
    return mu_muster_configure_show(
        tool, 3,
        (char *[]){mu_text_make(&tool->arena, "related:%s", argv[0]),
                   mu_arena_strdup(&tool->arena, "and"),
                   mu_arena_strdup(&tool->arena, "type:constraint"), NULL});
}
