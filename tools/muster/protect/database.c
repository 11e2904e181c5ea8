/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The target for a replicated PostgreSQL database and its addresses.
 *
 * Whatever can fail is done while the database still runs; the primary stops last. */
#include "tools/muster/protect/database.h"
#include "tools/common/client/live.h"

#include <limits.h>
#include <stdlib.h>
#include <sys/random.h>

#include "base/array.h"
#include "base/ip.h"
#include "crm/edit.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/diagnostic.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/field.h"
#include "tools/common/client/request.h"
#include "tools/common/client/snapshot.h"
#include "whatif/inject.h"

const char *
mu_protect_resolve_path(struct mu_arena *arena, const char *path)
{
    char *target = mu_arena_new(arena, char, PATH_MAX);

    return path && realpath(path, target) ? target : path;
}

static int
options_check(struct mu_protect *protect)
{
    struct mu_tool *tool = protect->tool;
    const char *mode = mu_arguments_text(tool, "--mode");
    const char *alone = mu_arguments_text(tool, "--without-standby");
    const char *lag = mu_arguments_text(tool, "--max-lag");
    size_t digits = lag ? strspn(lag, "0123456789") : 0;

    protect->pgdata = mu_protect_resolve_path(&tool->arena, mu_arguments_text(tool, "--pgdata"));
    if (protect->pgdata && (*protect->pgdata != '/' || !mu_doc_can_hold(protect->pgdata))) {
        return mu_error_invalid_value(tool, protect->pgdata, "--pgdata", "a data directory");
    }
    if (mode && !mu_tool_is_one_of(mode, "quorum sync async")) {
        return mu_error_invalid_value(tool, mode, "--mode", "quorum, sync or async");
    }
    if (alone && !mu_tool_is_one_of(alone, "continue block")) {
        return mu_error_invalid_value(tool, alone, "--without-standby", "continue or block");
    }
    if (lag && (digits == 0 || digits > 6 || *lag == '0' || !lag[digits] ||
                !mu_tool_is_one_of(lag + digits, "kB MB GB"))) {
        return mu_error_invalid_value(tool, lag, "--max-lag",
                                      "a size in kB, MB or GB, such as 16MB");
    }
    return MU_TOOL_OK;
}

static int
addresses_read(struct mu_database *database, const struct mu_doc *cib)
{
    struct mu_protect *protect = database->protect;
    struct mu_protect *reader = &database->reader;
    const char *text = mu_arguments_text(database->tool, "--read-ip");
    int code = MU_TOOL_OK;

    reader->takeover.address = text;
    reader->nic = protect->nic;
    reader->gateway = protect->gateway;
    if (text && !mu_text_equal(text, "none")) {
        code = mu_protect_set_address(reader, "--read-ip", text);
    }
    code = code ? code
                : mu_protect_read_address(protect, cib,
                                          database->old_address ? database->old_address
                                                                : protect->address_id);
    code = code ? code : mu_protect_read_address(reader, cib, reader->address_id);
    if (!code && !protect->takeover.address) {
        return mu_error_missing_argument(database->tool, "--ip ADDRESS");
    }
    if (!code && mu_text_equal_or_null(protect->takeover.address, reader->takeover.address)) {
        return mu_tool_reject(database->tool, MU_TOOL_USAGE, "--read-ip",
                              "--ip and --read-ip must be different addresses");
    }
    return code;
}

/* A configured address stays while its node has it: it can be that of a separate network. */
static void
hosts_choose(struct mu_database *database)
{
    const struct mu_takeover *takeover = &database->protect->takeover;
    json_t *hosts = mu_protect_keep_json(database->protect, json_object());

    for (size_t i = 0; i < takeover->nodes.count; i++) {
        const struct mu_takeover_node *node = &takeover->nodes.items[i];
        const char *host = mu_field_text(database->hosts, node->name);
        struct mu_ip ip;

        if (!host || (mu_ip_parse(host, &ip) &&
                      !mu_field_contains(json_object_get(node->facts, "addresses"), host))) {
            host = mu_field_text_or(node->facts, "host", host);
        }
        mu_field_set(hosts, node->name, json_string(host));
    }
    database->hosts = hosts;
}

static int
source_describe(struct mu_database *database)
{
    int code = mu_database_preview_action(database, "find", mu_protect_is_holder);
    uint64_t random[2];

    database->facts =
        json_object_get(json_object_get(database->replies, database->source), "database");
    if (code || database->is_configured) {
        return code;
    }
    /* The record of a deleted resource is valid only until a server is made writable by hand. */
    database->has_record &= !database->old_id && mu_field_is_true(database->facts, "standby");
    if (getrandom(random, sizeof(random), 0) != (ssize_t)sizeof(random)) {
        return mu_tool_fail(database->tool, "cannot generate a password: getrandom() failed");
    }
    database->password = mu_text_make(database->arena, "%016llx%016llx",
                                      (unsigned long long)random[0], (unsigned long long)random[1]);
    return MU_TOOL_OK;
}

static void
cluster_review(struct mu_database *database)
{
    struct mu_takeover *takeover = &database->protect->takeover;

    mu_takeover_review_fencing(takeover, database->protect->snapshot, false);
    if (takeover->holder->is_standby) {
        mu_takeover_add_finding(
            takeover, MU_TAKEOVER_REFUSAL, NULL,
            "node \"%s\" is in standby, so the database would stay stopped; run \"muster node online %s\"",
            database->source, database->source);
    }
    if (database->protect->snapshot->config->options.stop_all_resources) {
        mu_takeover_add_finding(
            takeover, MU_TAKEOVER_REFUSAL, NULL,
            "the database would stay stopped; run \"muster configure property stop-all-resources=false\"");
    }
    for (size_t i = 0; i < takeover->nodes.count; i++) {
        struct mu_takeover_node *node = &takeover->nodes.items[i];

        node->fault = node->fault ? node->fault : mu_field_text(node->facts, "error");
    }
}

static int
reader_review(struct mu_protect *reader, const struct mu_doc *cib)
{
    int code = mu_protect_examine_nodes(reader, cib);

    if (code) {
        return code;
    }
    reader->takeover.holder = NULL;
    mu_takeover_review_facts(&reader->takeover);
    code = mu_protect_report_findings(reader);
    return code ? code : mu_protect_probe_address(reader);
}

static int
database_inspect(struct mu_protect *protect)
{
    struct mu_database *database = mu_arena_new(&protect->tool->arena, struct mu_database, 1);
    const struct mu_doc *cib = protect->edit->doc;
    int code = options_check(protect);

    code = code ? code : mu_database_read(database, protect, cib);
    code = code ? code : addresses_read(database, cib);
    code = code ? code : mu_protect_examine_nodes(protect, cib);
    if (code) {
        return code;
    }
    if (database->is_configured && !database->has_record) {
        database->source = mu_database_find_marked(database);
    } else if (database->is_configured || database->old_id) {
        database->source = mu_database_find_primary(database, cib);
    }
    code = mu_database_choose_holder(database);
    return code || !database->old_id ? code : mu_database_check_managed(database);
}

static int
database_review(struct mu_protect *protect)
{
    struct mu_database *database = protect->database;
    int code;

    protect->takeover.is_unit_new = !database->is_configured;
    mu_takeover_review_facts(&protect->takeover);
    if (!database->is_configured) {
        cluster_review(database);
    }
    hosts_choose(database);
    code = source_describe(database);
    code = code ? code : mu_database_preview_action(database, "inspect", mu_database_is_usable);
    code = code ? code : mu_protect_report_findings(protect);
    code = code ? code : mu_protect_probe_address(protect);
    if (!code && database->reader.takeover.address &&
        database->reader.takeover.is_address_changed) {
        code = reader_review(&database->reader, protect->edit->doc);
    }
    return code;
}

static bool
is_standby(const struct mu_takeover *takeover, const struct mu_takeover_node *node)
{
    return node != takeover->holder && mu_database_is_usable(takeover, node);
}

static bool
is_repaired(const struct mu_takeover *takeover, const struct mu_takeover_node *node)
{
    return node->lacked_unit && is_standby(takeover, node);
}

static int
database_preview(struct mu_protect *protect)
{
    const struct mu_database *database = protect->database;

    mu_protect_announce_step(protect, "probe", is_repaired, "probe the database again");
    if (!database->is_configured) {
        mu_protect_announce_step(protect, "backup", mu_database_is_usable,
                                 "keep each changed file as FILE.before-muster");
        mu_protect_announce_step(
            protect, "agent", mu_database_is_usable,
            "from now on, manage standby.signal and, in postgresql.auto.conf, synchronous_standby_names, primary_conninfo and primary_slot_name");
        mu_protect_announce_step(
            protect, "agent", mu_database_is_usable,
            "run the server with hot_standby=on, wal_log_hints=on, restart_after_crash=off, wal_retrieve_retry_interval=1s and recovery_target_timeline=latest");
        mu_protect_announce_step(
            protect, "agent", mu_protect_is_holder,
            "create the role muster_replication with a generated password, and a replication slot for each standby");
    }
    if (!database->has_record && !(database->is_configured && mu_database_find_marked(database))) {
        mu_protect_announce_step(
            protect, "restart", mu_protect_is_holder,
            "restart the database once, as the primary; clients are disconnected");
    }
    return MU_TOOL_OK;
}

/* A new node was probed before it was ready. */
static int
nodes_refresh(struct mu_database *database)
{
    const struct mu_takeover *takeover = &database->protect->takeover;
    struct mu_tool_voice voice = mu_tool_hush(database->tool);
    int code = MU_TOOL_OK;

    for (size_t i = 0; !code && i < takeover->nodes.count; i++) {
        const struct mu_takeover_node *node = &takeover->nodes.items[i];

        if (is_standby(takeover, node) && json_array_size(database->protect->steps) > 0) {
            code = mu_request_send(
                database->tool, node->lacked_unit ? "refresh" : "cleanup",
                (const char *[]){"resource", database->id, "node", node->name, NULL});
        }
    }
    mu_tool_speak(database->tool, voice);
    return code;
}

static int
database_prepare(struct mu_protect *protect)
{
    struct mu_database *database = protect->database;
    int code = mu_database_run_action(database, "prepare", mu_database_is_usable);

    (void)json_object_del(database->facts, "files");
    /* Neither Ctrl-C nor a lost terminal may leave the database stopped. */
    code = code ? code : mu_protect_block_signals();
    protect->is_incomplete = code == MU_TOOL_OK;
    code = code || !database->old_id ? code : mu_database_stop_clone(database);
    if (!code && !database->has_record && !database->is_configured) {
        code = mu_database_run_action(database, "clear", mu_database_is_usable);
    }
    code = code ? code : mu_database_run_action(database, "claim", is_standby);
    code = code ? code : mu_database_run_action(database, "stop", is_standby);
    code =
        code || database->has_record ? code : mu_database_mark_primary(database, database->source);
    code = code ? code : mu_database_run_action(database, "claim", mu_protect_is_holder);
    code = code ? code : mu_database_run_action(database, "stop", mu_protect_is_holder);
    return code;
}

static int
database_finish(struct mu_protect *protect)
{
    if (!mu_cib_edit_has_changed(protect->edit)) {
        mu_tool_say(protect->tool, "updated the nodes; the cluster configuration stays as it is");
    }
    return protect->database->is_configured ? nodes_refresh(protect->database) : MU_TOOL_OK;
}

static int
database_cancel(struct mu_protect *protect)
{
    if (protect->is_incomplete) {
        mu_tool_warn(
            protect->tool,
            "the takeover is incomplete, and the database might be stopped; repeat the command with --pgdata %s",
            mu_field_text(protect->database->facts, "pgdata"));
    }
    return MU_TOOL_OK;
}

/* The clone is stopped before the commit, so the commit itself stops nothing. */
static void
history_clear(const struct mu_database *database, const char *id, struct mu_snapshot *after)
{
    struct mu_snapshot before = *database->protect->snapshot;
    uint32_t index = id ? mu_config_find_resource(before.config, id) : MU_CONFIG_NONE;

    for (uint32_t i = 0; index != MU_CONFIG_NONE && i < after->status->nodes_count; i++) {
        before.status = after->status;
        after->status = mu_inject_cleanup(database->arena, &before, i, index, true)->status;
    }
}

/* Adds the attributes that the agent publishes once the standbys are current. */
static struct mu_snapshot *
replicas_predict(const struct mu_database *database, struct mu_snapshot *after)
{
    const struct mu_takeover *takeover = &database->protect->takeover;
    const char *score = mu_text_make(database->arena, "master-%s", database->id);
    const char *readable = mu_text_make(database->arena, "readable-%s", database->id);

    for (size_t i = 0; i < takeover->nodes.count; i++) {
        const struct mu_takeover_node *node = &takeover->nodes.items[i];
        const uint32_t index = mu_status_find_node(after->status, node->name);
        const bool is_primary = node == takeover->holder;

        if (index != MU_CONFIG_NONE && mu_database_is_usable(takeover, node)) {
            after = mu_inject_attribute(database->arena, after, index, score,
                                        is_primary ? "1000" : "1");
            after = mu_inject_attribute(database->arena, after, index, readable,
                                        is_primary ? "1" : "1000");
        }
    }
    return after;
}

static int
database_predict(struct mu_protect *protect)
{
    const struct mu_database *database = protect->database;

    if (!database->has_record || !database->is_configured) {
        protect->after = replicas_predict(database, protect->after);
        history_clear(database, database->old_clone, protect->after);
        history_clear(database, database->old_address, protect->after);
    }
    return MU_TOOL_OK;
}

static int
database_report(struct mu_protect *protect)
{
    const struct mu_cib_edit *edit = protect->edit;
    struct mu_tool *tool = protect->tool;

    if (protect->is_unchanged) {
        mu_protect_report_unchanged(protect, edit, NULL);
    }
    if (tool->is_dry_run) {
        return MU_TOOL_OK;
    }
    if (mu_text_equal_or_null(mu_edit_get(edit->doc, protect->name, MU_EDIT_META, "target-role"),
                              "Stopped")) {
        mu_tool_say(tool, "%s stays stopped until \"muster resource start %s\"", protect->name,
                    protect->name);
        return MU_TOOL_OK;
    }
    return mu_database_await(protect->database);
}

static int
generation_check(const struct mu_database *database, const struct mu_doc *cib)
{
    json_auto_t *status = NULL;
    int code = mu_live_status(database->tool, &status);

    if (code || mu_database_read_generation(database, cib) ==
                    (uint64_t)mu_field_number(json_object_get(status, "cluster"), "generation")) {
        return code;
    }
    return mu_tool_fail(
        database->tool,
        "after the forced start of the cluster, another node might have newer data than \"%s\"; run \"muster resource start %s\" and wait for a primary, or use --force",
        database->source, database->protect->name);
}

/* After a forced start, a node can have a newer record on its disk. Only running agents compare
 * them. */
static int
record_check(const struct mu_database *database, const struct mu_doc *cib)
{
    const struct mu_takeover *takeover = &database->protect->takeover;
    const struct mu_status *status = database->protect->snapshot->status;
    const struct mu_status_node *node =
        &status->nodes[mu_status_find_node(status, database->source)];
    const char *state =
        mu_pair_find(node->attributes, node->attributes_count,
                     mu_text_make(database->arena, "replication-state-%s", database->id));

    if (database->tool->is_forced || (state && mu_tool_is_one_of(state, "primary blocked"))) {
        return MU_TOOL_OK;
    }
    if (!MU_ANY(one, takeover->nodes.items, takeover->nodes.count,
                !one->is_banned && !mu_database_is_usable(takeover, one))) {
        return database->has_record ? generation_check(database, cib) : MU_TOOL_OK;
    }
    return mu_tool_fail(
        database->tool,
        "no primary is running, and an offline node might have newer data than \"%s\"; start that node, or use --force",
        database->source);
}

static int
database_inspect_undo(struct mu_protect *protect)
{
    struct mu_database *database = mu_arena_new(&protect->tool->arena, struct mu_database, 1);
    const struct mu_doc *cib = protect->edit->doc;
    int code = mu_database_read(database, protect, cib);

    database->source = database->has_record ? mu_database_find_primary(database, cib)
                                            : mu_database_find_marked(database);
    code = code ? code : mu_protect_read_address(protect, cib, protect->address_id);
    code = code ? code : mu_database_check_managed(database);
    code = code ? code : mu_protect_examine_nodes(protect, cib);
    code = code ? code : mu_database_choose_holder(database);
    return code ? code : record_check(database, cib);
}

static int
database_preview_undo(struct mu_protect *protect)
{
    struct mu_database *database = protect->database;
    int code;

    mu_protect_announce_step(protect, "stop", is_standby, "stop the standby, and keep its data");
    mu_protect_announce_step(
        protect, "restart", mu_protect_is_holder,
        "restart the database once, writable and without failover; drop the role muster_replication and its slots");
    code = mu_database_preview_action(database, "inspect-release", mu_protect_is_holder);
    if (protect->takeover.address) {
        mu_protect_announce_step(
            protect, "keep-address", mu_protect_is_holder,
            mu_text_make(database->arena,
                         "keep the address until the next boot or \"ip address flush to %s\"",
                         protect->takeover.address));
    }
    history_clear(database, protect->name, protect->after);
    history_clear(database, protect->address_id, protect->after);
    return code;
}

static int
database_undo(struct mu_protect *protect)
{
    struct mu_database *database = protect->database;
    int code = mu_protect_block_signals();

    code = code ? code : mu_database_stop_clone(database);
    code = code ? code : mu_database_run_action(database, "release", mu_protect_is_holder);
    code = code ? code : mu_database_run_action(database, "start", mu_protect_is_holder);
    code = code ? code : mu_database_run_action(database, "clear", mu_database_is_member);
    code = code ? code : mu_database_mark_primary(database, NULL);
    if (code) {
        mu_tool_warn(
            database->tool,
            "the release is incomplete, and the database might be stopped; repeat the command");
    }
    return code;
}

static int
database_finish_undo(struct mu_protect *protect)
{
    return protect->takeover.address
               ? mu_protect_run_step(protect, "add-address", mu_protect_is_holder)
               : MU_TOOL_OK;
}

const struct mu_protect_target mu_protect_database = {{
    [MU_PROTECT_INSPECT] = database_inspect,
    [MU_PROTECT_REVIEW] = database_review,
    [MU_PROTECT_CONFIGURE] = mu_database_write,
    [MU_PROTECT_PREVIEW] = database_preview,
    [MU_PROTECT_PREDICT] = database_predict,
    [MU_PROTECT_PREPARE] = database_prepare,
    [MU_PROTECT_FINISH] = database_finish,
    [MU_PROTECT_CANCEL] = database_cancel,
    [MU_PROTECT_REPORT] = database_report,
    [MU_PROTECT_UNDO_INSPECT] = database_inspect_undo,
    [MU_PROTECT_UNDO_CONFIGURE] = mu_database_delete,
    [MU_PROTECT_UNDO_PREVIEW] = database_preview_undo,
    [MU_PROTECT_UNDO] = database_undo,
    [MU_PROTECT_UNDO_FINISH] = database_finish_undo,
}};
