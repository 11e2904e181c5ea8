/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads and writes the resources of a protected database. An update changes single attributes. */

#include "agents/pg/core/record.h"
#include "base/array.h"
#include "cib/cib_request.h"
#include "crm/edit.h"
#include "model/names.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/diagnostic.h"
#include "tools/common/cli/error.h"
#include "tools/common/config/xml.h"
#include "tools/muster/protect/database.h"

static const char *const path_params[] = {"pgdata", "bindir", "config", "user", "logfile"};

static const char *
param_get(const struct mu_database *database, const struct mu_doc *cib, const char *id,
          const char *name)
{
    return mu_arena_strdup(database->arena, mu_edit_get(cib, id, MU_EDIT_PARAMS, name));
}

static bool
is_native(const struct mu_doc_element *element)
{
    return mu_doc_attribute_equals(element, "provider", "muster") &&
           mu_doc_attribute_equals(element, "type", "postgresql");
}

bool
mu_protect_is_database(const struct mu_protect *protect, const struct mu_doc *cib)
{
    const struct mu_doc_element *primitive =
        mu_protect_find_object(cib, mu_text_make(&protect->tool->arena, "%s-db", protect->name));

    return primitive && is_native(primitive) &&
           mu_doc_attribute_equals(mu_doc_parent(primitive), "id", protect->name);
}

static const char *
old_attribute_name(const struct mu_database *database)
{
    return mu_text_make(database->arena, "%s-data-status", database->old_id);
}

static struct mu_pg_record
record_read(const struct mu_database *database, const struct mu_doc *cib, struct mu_pg_names *names)
{
    const struct mu_doc_element *pair =
        mu_doc_first_with(mu_protect_find_object(cib, database->record_id), "nvpair", "name",
                          mu_text_make(database->arena, "%s-record", database->id));
    struct mu_pg_record record;

    mu_pg_decode(database->arena, names, MU_PG_RECORD, mu_doc_get(pair, "value"), &record);
    return record;
}

uint64_t
mu_database_read_generation(const struct mu_database *database, const struct mu_doc *cib)
{
    return record_read(database, cib, mu_arena_new(database->arena, struct mu_pg_names, 1))
        .generation;
}

static const char *
old_primary_find(const struct mu_database *database, const struct mu_doc *cib)
{
    const struct mu_status *status = database->protect->snapshot->status;
    const char *found = NULL;

    for (uint32_t i = 0; i < status->nodes_count; i++) {
        const char *name = status->nodes[i].name;

        if (mu_text_equal_or_null(
                mu_edit_get_of_node(cib, name, MU_EDIT_PARAMS, old_attribute_name(database)),
                "LATEST")) {
            if (found) {
                return NULL;
            }
            found = name;
        }
    }
    return found;
}

const char *
mu_database_find_primary(const struct mu_database *database, const struct mu_doc *cib)
{
    struct mu_pg_names *names = mu_arena_new(database->arena, struct mu_pg_names, 1);
    const struct mu_pg_record record = record_read(database, cib, names);

    if (database->old_id) {
        return old_primary_find(database, cib);
    }
    return !record.is_doubtful && (record.primary & record.holders)
               ? mu_pg_names_format(database->arena, names, record.primary)
               : NULL;
}

static int
old_read(struct mu_database *database, const struct mu_doc *cib,
         const struct mu_doc_element *primitive)
{
    const struct mu_doc_element *resources = mu_cib_request_find_section(cib, "resources");
    const char *id = mu_arena_strdup(database->arena, mu_doc_get(primitive, "id"));
    const char *address = param_get(database, cib, id, "master_ip");
    const char *pgdata = param_get(database, cib, id, "pgdata");

    if (database->old_id || !address || !mu_doc_attribute_equals(primitive, "type", "pgsql") ||
        !mu_names_is_among(mu_doc_name(mu_doc_parent(primitive)), "clone master")) {
        return mu_tool_fail(
            database->tool,
            "resource \"%s\" already manages PostgreSQL; to change a protected database, specify its --name; for another database, specify --pgdata",
            id);
    }
    database->old_id = id;
    database->old_mode =
        mu_text_equal_or_null(param_get(database, cib, id, "rep_mode"), "async") ? "async" : NULL;
    database->old_clone =
        mu_arena_strdup(database->arena, mu_doc_get(mu_doc_parent(primitive), "id"));
    mu_field_set(database->facts, "pgdata", json_string(pgdata ? pgdata : "/var/lib/pgsql/data"));
    mu_field_set(database->facts, "logfile", json_string(param_get(database, cib, id, "logfile")));
    MU_DOC_FOREACH_IN_TREE(one, resources)
    {
        if (mu_doc_is(one, "primitive") &&
            mu_text_equal_or_null(param_get(database, cib, mu_doc_get(one, "id"), "ip"), address)) {
            database->old_address = mu_arena_strdup(database->arena, mu_doc_get(one, "id"));
        }
    }
    return MU_TOOL_OK;
}

/* Two resources must never manage one directory. */
static int
others_read(struct mu_database *database, const struct mu_doc *cib)
{
    const struct mu_doc_element *resources = mu_cib_request_find_section(cib, "resources");
    const char *wanted = database->protect->pgdata;

    MU_DOC_FOREACH_IN_TREE(one, resources)
    {
        const char *type = mu_doc_get_or(one, "type", "-");
        const char *pgdata;

        if (!mu_doc_is(one, "primitive") ||
            (strncmp(type, "postgresql", strlen("postgresql")) != 0 &&
             !mu_names_is_among(type, "pgsql pgsqlms"))) {
            continue;
        }
        pgdata = param_get(database, cib, mu_doc_get(one, "id"), "pgdata");
        if (!mu_doc_attribute_equals(one, "class", "ocf")) {
            return mu_tool_fail(
                database->tool,
                "resource \"%s\" manages PostgreSQL as a unit; first release it with \"muster unprotect\", or delete it",
                mu_doc_get(one, "id"));
        }
        if ((!wanted || !pgdata ||
             mu_text_equal(mu_protect_resolve_path(database->arena, pgdata), wanted)) &&
            old_read(database, cib, one)) {
            return MU_TOOL_FAILED;
        }
    }
    return MU_TOOL_OK;
}

static int
names_check(const struct mu_database *database, const struct mu_doc *cib)
{
    const char *const rows[][2] = {
        {database->protect->name, database->old_clone},
        {database->id, database->old_id},
        {database->protect->address_id, database->old_address},
        {database->reader.address_id, NULL},
    };

    for (size_t i = 0; i < MU_COUNT(rows); i++) {
        if (mu_protect_find_object(cib, rows[i][0]) &&
            !mu_text_equal_or_null(rows[i][0], rows[i][1])) {
            return mu_tool_reject(
                database->tool, MU_TOOL_FAILED, "--name",
                "object \"%s\" already exists; delete it, or specify another --name", rows[i][0]);
        }
    }
    return MU_TOOL_OK;
}

int
mu_database_read(struct mu_database *database, struct mu_protect *protect, const struct mu_doc *cib)
{
    struct mu_arena *arena = &protect->tool->arena;
    const char *id = mu_text_make(arena, "%s-db", protect->name);

    *database = (struct mu_database){
        .protect = protect,
        .reader = {.tool = protect->tool,
                   .takeover.arena = arena,
                   .snapshot = protect->snapshot,
                   .nodes_option = protect->nodes_option,
                   .replies = protect->replies,
                   .steps = protect->steps},
        .tool = protect->tool,
        .arena = arena,
        .id = id,
        .record_id = mu_text_make(arena, "%s-replication", id),
        .facts = mu_protect_keep_json(protect, json_object()),
        .hosts = mu_protect_keep_json(protect, json_object()),
        .is_configured = mu_protect_is_database(protect, cib),
    };
    protect->database = database;
    protect->unit_id = id;
    mu_protect_set_name(&database->reader, protect->name);
    database->reader.address_id = mu_text_make(arena, "%s-read-ip", protect->name);
    database->has_record = mu_protect_find_object(cib, database->record_id) != NULL;
    if (!database->is_configured) {
        mu_field_set(database->facts, "pgdata", json_string(protect->pgdata));
        return others_read(database, cib) ? MU_TOOL_FAILED : names_check(database, cib);
    }
    for (size_t i = 0; i < MU_COUNT(path_params); i++) {
        mu_field_set(database->facts, path_params[i],
                     json_string(param_get(database, cib, id, path_params[i])));
    }
    mu_field_set(database->facts, "unit",
                 json_string(mu_edit_get(cib, id, MU_EDIT_META, "former-unit")));
    mu_protect_parse_pairs(arena, param_get(database, cib, id, "hosts"), database->hosts);
    if (protect->pgdata && !mu_field_text_equals(database->facts, "pgdata", protect->pgdata)) {
        return mu_tool_reject(
            protect->tool, MU_TOOL_FAILED, "--pgdata",
            "\"%s\" already protects another data directory; omit --pgdata, or specify another --name",
            protect->name);
    }
    return MU_TOOL_OK;
}

static int
object_delete(struct mu_cib_edit *edit, const char *id)
{
    return mu_protect_find_object(edit->doc, id) ? mu_protect_apply_crm(edit, "delete %s", id)
                                                 : MU_TOOL_OK;
}

/* The constraints follow the new names, so that what depends on the database still does. */
static int
old_replace(const struct mu_database *database, struct mu_cib_edit *edit)
{
    const struct mu_protect *protect = database->protect;
    const char *const rows[][2] = {{database->old_clone, protect->name},
                                   {database->old_id, database->id},
                                   {database->old_address, protect->address_id}};
    const struct mu_doc_element *nodes = mu_cib_request_find_section(edit->doc, "nodes");

    for (const struct mu_doc_element *pair;
         (pair = mu_xml_search(nodes, "nvpair", "name", old_attribute_name(database)));) {
        mu_doc_remove(mu_doc_edit(edit->doc, pair));
    }
    for (size_t i = 0; i < MU_COUNT(rows); i++) {
        if (rows[i][0] && !mu_text_equal(rows[i][0], rows[i][1]) &&
            mu_protect_apply_crm(edit, "rename %s %s", rows[i][0], rows[i][1])) {
            return MU_TOOL_FAILED;
        }
    }
    mu_protect_remove_object(edit, protect->name);
    return MU_TOOL_OK;
}

static int
objects_create(const struct mu_database *database, struct mu_cib_edit *edit)
{
    const struct mu_protect *protect = database->protect;
    const bool is_opt_in = !protect->snapshot->config->options.symmetric_cluster;
    const char *name = protect->name;
    const char *id = database->id;
    const char *ip = protect->address_id;
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, database->arena);
    if (!database->is_configured) {
        mu_text_buffer_add(
            &text,
            "primitive %s ocf:muster:postgresql op monitor interval=1s timeout=10s role=Promoted "
            "op monitor interval=5s timeout=10s role=Unpromoted op start timeout=60s "
            "op stop timeout=120s op promote timeout=300s op demote timeout=120s\n"
            "clone %s %s meta promotable=true retry-any-replica=true migration-threshold=3 "
            "failure-backoff=10s resource-stickiness=100\n",
            id, name, id);
    }
    if (!mu_protect_find_object(edit->doc, ip)) {
        mu_text_buffer_add(
            &text,
            "primitive %s ocf:muster:ip op monitor interval=5s meta failure-backoff=10s\n"
            "colocation %s-with-primary inf: %s %s:Promoted\n"
            "order %s-after-promote Mandatory: %s:promote %s:start symmetrical=false\n"
            "order %s-after-demote Optional: %s:demote %s:stop symmetrical=false\n",
            ip, ip, ip, name, ip, name, ip, ip, name, ip);
        if (is_opt_in && !database->is_configured) {
            mu_text_buffer_add(&text, "location %s-anywhere { %s %s } rule 0: defined #uname\n",
                               name, name, ip);
        }
    }
    ip = database->reader.address_id;
    if (database->reader.takeover.address && !mu_protect_find_object(edit->doc, ip)) {
        mu_text_buffer_add(
            &text,
            "primitive %s ocf:muster:ip op monitor interval=5s meta resource-stickiness=100 failure-backoff=10s\n"
            "location %s-readable %s rule -inf: not_defined readable-%s\n"
            "location %s-on-standby %s rule readable-%s: defined readable-%s\n",
            ip, ip, ip, id, ip, ip, id, id);
    }
    return text.length > 0 ? mu_protect_apply_crm(edit, "%s", text.data) : MU_TOOL_OK;
}

static int
address_write(struct mu_protect *protect)
{
    struct mu_cib_edit *edit = protect->edit;
    int code;

    if (!protect->takeover.address) {
        return object_delete(edit, protect->address_id);
    }
    if (protect->gateway &&
        !mu_doc_attribute_equals(mu_protect_find_object(edit->doc, protect->address_id), "type",
                                 "ip")) {
        return mu_tool_reject(
            edit->tool, MU_TOOL_FAILED, "--gateway",
            "--gateway requires ocf:muster:ip; change the agent of the address with \"muster configure edit\"");
    }
    code = mu_protect_write_address(protect);
    return code ? code : mu_protect_write_limit(edit, protect, protect->address_id);
}

static const struct mu_takeover_node *
node_find(const struct mu_takeover *takeover, const char *name)
{
    return MU_FIND(one, takeover->nodes.items, takeover->nodes.count,
                   mu_text_casecmp(one->name, name) == 0);
}

static int
async_nodes_write(struct mu_database *database, struct mu_cib_edit *edit)
{
    const struct mu_takeover *takeover = &database->protect->takeover;
    const char *option = mu_arguments_text(database->tool, "--async-nodes");
    char *rest = mu_arena_strdup(
        database->arena,
        option ? option : mu_edit_get(edit->doc, database->id, MU_EDIT_PARAMS, "async_nodes"));
    struct mu_text_buffer names = {.arena = database->arena};

    for (const char *name;
         !mu_text_equal_or_null(option, "none") && (name = strsep(&rest, ", "));) {
        const struct mu_takeover_node *node = node_find(takeover, name);

        if (option && *name && (!node || node == takeover->holder)) {
            return mu_error_invalid_value(database->tool, name, "--async-nodes",
                                          "the nodes of standbys, or none");
        }
        if (node) {
            mu_text_buffer_add(&names, "%s%s", names.data ? " " : "", node->name);
        }
    }
    database->async_nodes = names.data;
    if (names.data &&
        mu_text_equal_or_null(param_get(database, edit->doc, database->id, "without_standby"),
                              "block") &&
        MU_ALL(one, takeover->nodes.items, takeover->nodes.count,
               one == takeover->holder || mu_names_is_among(one->name, names.data))) {
        return mu_tool_reject(
            database->tool, MU_TOOL_USAGE, "--async-nodes",
            "no standby would be left to confirm a commit; keep a synchronous one, or use --without-standby continue");
    }
    return option ? mu_protect_write_value(
                        edit, database->id,
                        (struct mu_edit_value){MU_EDIT_PARAMS, "async_nodes", names.data})
                  : MU_TOOL_OK;
}

/* The agent of release 0.4 would report the mode quorum as invalid. */
static const char *
mode_choose(const struct mu_database *database)
{
    const char *node;
    json_t *reply;

    json_object_foreach(database->replies, node, reply)
    {
        if (!mu_field_text(reply, "error") && !mu_field_is_true(reply, "quorum")) {
            return database->old_mode;
        }
    }
    return database->old_id || database->is_configured ? database->old_mode : "quorum";
}

static int
params_write(const struct mu_database *database, struct mu_cib_edit *edit)
{
    const char *mode = mu_arguments_text(database->tool, "--mode");
    const struct mu_edit_value values[] = {
        {MU_EDIT_PARAMS, "hosts", mu_protect_format_pairs(database->arena, database->hosts)},
        {MU_EDIT_PARAMS, "replication_password", database->password},
        {MU_EDIT_PARAMS, "mode", mode ? mode : mode_choose(database)},
        {MU_EDIT_PARAMS, "without_standby", mu_arguments_text(database->tool, "--without-standby")},
        {MU_EDIT_PARAMS, "max_lag", mu_arguments_text(database->tool, "--max-lag")},
        {MU_EDIT_META, "former-unit", mu_field_text(database->facts, "unit")},
    };
    int code = MU_TOOL_OK;

    for (size_t i = 0; !code && !database->is_configured && i < MU_COUNT(path_params); i++) {
        code = mu_protect_write_value(
            edit, database->id,
            (struct mu_edit_value){MU_EDIT_PARAMS, path_params[i],
                                   mu_field_text(database->facts, path_params[i])});
    }
    for (size_t i = 0; !code && i < MU_COUNT(values); i++) {
        code = values[i].value ? mu_protect_write_value(edit, database->id, values[i]) : MU_TOOL_OK;
    }
    if (!code &&
        mu_text_equal_or_null(param_get(database, edit->doc, database->id, "mode"), "async") &&
        mu_text_equal_or_null(param_get(database, edit->doc, database->id, "without_standby"),
                              "block")) {
        return mu_tool_reject(
            database->tool, MU_TOOL_USAGE, "--without-standby",
            "asynchronous replication never blocks writes; use --mode sync or --without-standby continue");
    }
    return code;
}

int
mu_database_write(struct mu_protect *protect)
{
    struct mu_database *database = protect->database;
    struct mu_cib_edit *edit = protect->edit;
    int code = database->old_id ? old_replace(database, edit) : MU_TOOL_OK;

    if (!database->has_record && !database->is_configured) {
        mu_protect_remove_object(edit, database->record_id);
    }
    code = code ? code : objects_create(database, edit);
    code = code ? code : params_write(database, edit);
    code = code ? code : async_nodes_write(database, edit);
    code = code ? code : address_write(protect);
    database->reader.edit = edit;
    database->reader.nodes = protect->nodes;
    code = code ? code : address_write(&database->reader);
    return code ? code : mu_protect_write_exclusions(edit, database->protect);
}

int
mu_database_delete(struct mu_protect *protect)
{
    struct mu_database *database = protect->database;
    struct mu_cib_edit *edit = protect->edit;
    const char *const ids[] = {database->reader.address_id, database->protect->address_id,
                               database->protect->name, database->id};
    int code = MU_TOOL_OK;

    mu_protect_remove_object(edit, database->record_id);
    for (size_t i = 0; !code && i < MU_COUNT(ids); i++) {
        code = object_delete(edit, ids[i]);
    }
    return code;
}
