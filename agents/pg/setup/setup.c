/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The actions of setup-postgresql, and its control of the server and the unit. */
#include "agents/pg/setup/setup.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/array.h"
#include "sys/file_io.h"
#include "sys/nss.h"

enum { PROGRAM_MS = 310000, OUTPUT_SIZE_MAX = 16 << 10, SOCKET_LINE = 4, PORT_LINE = 3 };

void
mu_pg_setup_exit(const struct mu_pg_setup *setup)
{
    (void)json_object_set(setup->reply, "error",
                          json_array_get(json_object_get(setup->reply, "errors"), 0));
    _exit(json_dumpfd(setup->reply, STDOUT_FILENO, JSON_COMPACT) == 0 ? 0 : 1);
}

void
mu_pg_append(struct mu_pg_setup *setup, const char *list, const char *format, ...)
{
    const char *text;
    va_list args;

    va_start(args, format);
    text = mu_text_vmake(setup->arena, format, args);
    va_end(args);
    (void)json_array_append_new(json_object_get(setup->reply, list),
                                json_string(mu_text_clean(setup->arena, text, MU_TEXT_LINE)));
}

static int
program_try(struct mu_pg_setup *setup, const char *const *argv, char **ret_output)
{
    const struct mu_spawn spawn = {
        .argv = argv, .options = {.stdin_fd = MU_SPAWN_NULL, .stderr_fd = STDOUT_FILENO}};
    struct mu_text_buffer text;
    int status;

    mu_text_buffer_init(&text, setup->arena);
    status = mu_spawn_capture(&spawn, &(struct mu_spawn_limits){PROGRAM_MS, OUTPUT_SIZE_MAX, true},
                              &text);
    if (text.length > 0 && text.data[text.length - 1] == '\n') {
        text.data[text.length - 1] = '\0';
    }
    *ret_output = text.data ? text.data : mu_arena_strdup(setup->arena, "");
    return status;
}

char *
mu_pg_setup_run(struct mu_pg_setup *setup, const char *const *argv)
{
    char *output;
    int status = program_try(setup, argv, &output);

    if (status != 0) {
        MU_PG_FAIL(setup, "\"%s %s\" failed: %s", argv[0], argv[1],
                   status < 0 ? strerror(-status) : output);
    }
    return output;
}

char *
mu_pg_show(struct mu_pg_setup *setup, const char *name)
{
    char *text = MU_PG_RUN(setup, mu_pg_join(setup, setup->bindir, "postgres"), "-C", name, "-D",
                           setup->pgdata,
                           mu_text_make(setup->arena, "--config-file=%s", mu_pg_get_config(setup)));
    char *last = strrchr(text, '\n'); /* Log messages come first. */

    return last ? last + 1 : text;
}

static char *
query_run(struct mu_pg_setup *setup, const char *sql, bool is_optional)
{
    static const char *const keys[] = {"host", "port", "dbname", NULL};
    static const char options[] =
        "dbname=postgres connect_timeout=20 options='-c statement_timeout=20s -c search_path=pg_catalog'";
    char *text = mu_pg_load(setup, MU_PG_DATA(setup, "postmaster.pid"));
    const char *lines[SOCKET_LINE + 1];
    PGconn *connection;
    PGresult *result;

    for (size_t i = 0; i < MU_COUNT(lines); i++) {
        lines[i] = strsep(&text, "\n");
    }
    if (!lines[SOCKET_LINE] || !*lines[SOCKET_LINE]) {
        MU_PG_FAIL(setup, "the server has no Unix socket; set unix_socket_directories");
    }
    connection = PQconnectdbParams(
        keys, (const char *[]){lines[SOCKET_LINE], lines[PORT_LINE], options, NULL}, 1);
    if (PQstatus(connection) != CONNECTION_OK && is_optional) {
        PQfinish(connection);
        return NULL;
    }
    if (PQstatus(connection) != CONNECTION_OK) {
        MU_PG_FAIL(
            setup,
            "cannot connect to the server: %s; it must be ready, and pg_hba.conf needs \"local postgres %s peer\"",
            PQerrorMessage(connection), setup->user);
    }
    result = PQexec(connection, sql);
    if (PQresultStatus(result) == PGRES_FATAL_ERROR) {
        MU_PG_FAIL(setup, "a query failed: %s", PQerrorMessage(connection));
    }
    text = mu_arena_strdup(setup->arena, PQntuples(result) > 0 ? PQgetvalue(result, 0, 0) : "");
    PQclear(result);
    PQfinish(connection);
    return text;
}

char *
mu_pg_query(struct mu_pg_setup *setup, const char *sql)
{
    return query_run(setup, sql, false);
}

char *
mu_pg_try_query(struct mu_pg_setup *setup, const char *sql)
{
    return setup->pid > 0 ? query_run(setup, sql, true) : NULL;
}

static struct mu_nss_user
user_find(struct mu_pg_setup *setup)
{
    struct mu_nss_user user;

    if (!mu_nss_find_user(setup->user, &user) || user.uid == 0) {
        MU_PG_FAIL(setup, "user \"%s\" is missing or privileged; install PostgreSQL", setup->user);
    }
    return user;
}

static void
privileges_drop(struct mu_pg_setup *setup)
{
    struct mu_nss_user user = user_find(setup);

    if (setenv("HOME", user.home, 1) < 0 || mu_nss_switch_user(&user) < 0) {
        MU_PG_FAIL(setup, "cannot run as user \"%s\"", setup->user);
    }
}

static bool
has_systemd(void)
{
    return access("/run/systemd/system", F_OK) == 0;
}

bool
mu_pg_unit_has(struct mu_pg_setup *setup, const char *unit, const char *property, const char *value)
{
    const char *const argv[] = {"systemctl", "show", "--value", "-p", property, "--", unit, NULL};
    char *text;

    return unit && has_systemd() && program_try(setup, argv, &text) == 0 &&
           mu_text_equal(text, value);
}

static void
unit_control(struct mu_pg_setup *setup, const char *verb)
{
    mu_pg_append(setup, "changes", "%s the unit %s", verb, setup->unit);
    if (!setup->is_preview) {
        (void)MU_PG_RUN(setup, "systemctl", verb, "--", setup->unit);
    }
}

/* Debian's generator reads start.conf. */
static void
units_reload(struct mu_pg_setup *setup)
{
    if (!setup->is_preview && has_systemd() && mu_pg_is_debian(setup)) {
        (void)MU_PG_RUN(setup, "systemctl", "daemon-reload");
    }
}

static void
state_remove(struct mu_pg_setup *setup)
{
    const char *id = mu_field_text_or(setup->task, "id", "");

    if (mu_text_is_id(id)) {
        (void)MU_PG_RUN(setup, "rm", "-rf", mu_pg_join(setup, "/var/lib/muster-postgresql", id),
                        mu_pg_join(setup, "/run/muster-postgresql", id));
    }
}

static void
unit_disable(struct mu_pg_setup *setup)
{
    units_reload(setup);
    if (mu_pg_unit_has(setup, setup->unit, "UnitFileState", "enabled")) {
        unit_control(setup, "disable");
    }
    if (setup->is_run_by_unit && !(setup->is_source && setup->is_configured)) {
        unit_control(setup, "stop");
    }
}

static void
server_stop(struct mu_pg_setup *setup)
{
    if (setup->pid > 0 && !setup->is_run_by_unit && !setup->is_configured) {
        mu_pg_append(setup, "changes", "stop the server of %s", setup->pgdata);
        if (!setup->is_preview) {
            (void)MU_PG_RUN(setup, mu_pg_join(setup, setup->bindir, "pg_ctl"), "stop", "-swt300",
                            "-D", setup->pgdata);
        }
    }
}

static void
node_inspect(struct mu_pg_setup *setup)
{
    mu_field_set(setup->reply, "quorum", json_true());
    mu_pg_setup_check_node(setup);
    mu_pg_setup_prepare_files(setup);
    mu_pg_setup_claim_files(setup);
    server_stop(setup);
}

static void
node_prepare(struct mu_pg_setup *setup)
{
    mu_pg_setup_prepare_files(setup);
    if (setup->config) {
        (void)mu_pg_show(setup, "port"); /* Finds a missing include or locale. */
    }
    if (setup->pid > 0 && setup->is_configured) {
        (void)kill(setup->pid, SIGHUP);
    }
}

/* Without a unit, a scope takes the server out of the control group of the cluster's daemon. */
static void
server_start(struct mu_pg_setup *setup)
{
    const char *log = mu_field_text_or(setup->database, "logfile", MU_PG_DATA(setup, "server.log"));
    /* clang-format off */
    const char *const argv[] = {
        "systemd-run", "--scope", "setpriv", "--init-groups", "--reset-env", "--reuid", setup->user,
        mu_text_make(setup->arena, "--regid=%u", user_find(setup).gid), "--",
        mu_pg_join(setup, setup->bindir, "pg_ctl"), "start", "-swt300", "-D", setup->pgdata, "-l",
        log, mu_text_make(setup->arena, "-o-c config_file='%s'", mu_pg_get_config(setup)), NULL};
    /* clang-format on */

    units_reload(setup);
    if (mu_pg_unit_has(setup, setup->unit, "LoadState", "loaded")) {
        if (!mu_pg_is_debian(setup)) {
            unit_control(setup, "enable");
        }
        unit_control(setup, "start");
        return;
    }
    mu_pg_append(setup, "changes", "start the server with pg_ctl; no unit starts it at boot");
    if (!setup->is_preview && setup->pid == 0) {
        (void)mu_file_write_oom_score("0");
        (void)mu_pg_setup_run(setup, has_systemd() ? argv : argv + 2);
    }
}

/* A slot without its standby would fill the disk. */
static void
server_promote(struct mu_pg_setup *setup)
{
    if (setup->is_replicated && mu_pg_exists(setup, "standby.signal")) {
        (void)MU_PG_RUN(setup, mu_pg_join(setup, setup->bindir, "pg_ctl"), "promote", "-swt300",
                        "-D", setup->pgdata);
    }
    (void)mu_pg_query(
        setup,
        "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE starts_with(slot_name, 'muster_') AND slot_type = 'physical'");
    if (*mu_pg_query(setup, "SELECT to_regrole('muster_replication')")) {
        (void)mu_pg_query(
            setup,
            "SET synchronous_commit = local; DROP OWNED BY muster_replication; DROP ROLE muster_replication");
    }
}

static void
action_run(struct mu_pg_setup *setup)
{
    static const struct row {
        const char *name;
        void (*as_root)(struct mu_pg_setup *setup);
        void (*as_user)(struct mu_pg_setup *setup);
        bool is_preview;
    } rows[] = {
        {"find", NULL, mu_pg_setup_describe_source, true},
        {"inspect", unit_disable, node_inspect, true},
        {"prepare", NULL, node_prepare, false},
        {"claim", NULL, mu_pg_setup_claim_files, false},
        {"stop", unit_disable, server_stop, false},
        {"inspect-release", server_start, mu_pg_setup_release_files, true},
        {"release", NULL, mu_pg_setup_release_files, false},
        {"start", server_start, server_promote, false},
        {"clear", state_remove, NULL, false},
        {"read-settings", NULL, mu_pg_setup_read_settings, true},
        {"compare-settings", NULL, mu_pg_setup_compare_settings, true},
        {"apply-settings", NULL, mu_pg_setup_apply_settings, false},
    };
    const struct row *row =
        MU_FIND(one, rows, MU_COUNT(rows), mu_field_text_equals(setup->task, "action", one->name));

    if (!row || (row != rows && (!setup->pgdata || !setup->bindir))) {
        MU_PG_FAIL(setup, "invalid task; run \"muster version\" to compare the nodes");
    }
    setup->is_preview = row->is_preview;
    mu_pg_setup_find_server(setup);
    if (row->as_root) {
        row->as_root(setup);
    }
    if (row->as_user) {
        privileges_drop(setup);
        row->as_user(setup);
    }
}

int
main(int argc, char **argv)
{
    struct mu_arena arena;
    json_t *task = argc == 1 ? json_loadf(stdin, 0, NULL) : NULL;
    json_t *database = json_object_get(task, "database");
    struct mu_pg_setup setup = {
        .arena = &arena,
        .task = task,
        .database = database,
        .pgdata = mu_field_text(database, "pgdata"),
        .bindir = mu_field_text(database, "bindir"),
        .config = mu_field_text(database, "config"),
        .user = mu_field_text(database, "user"),
        .unit = mu_field_text(database, "unit"),
        .is_source = mu_field_text_equals(task, "source", mu_field_text(task, "node")),
        .is_configured = mu_field_is_true(task, "configured"),
        .is_replicated = mu_field_is_true(task, "replicated"),
    };

    if (!database || chdir("/") < 0 || setenv("LC_ALL", "C", 1) < 0) {
        (void)fprintf(stderr, "usage: %s <TASK (internal helper of \"muster protect\")\n", argv[0]);
        json_decref(task);
        return 2;
    }
    (void)umask(022);
    mu_arena_init(&arena, (size_t)1 << 30);
    setup.reply = json_pack("{s:[], s:[], s:[], s:[]}", "errors", "risks", "changes", "warnings");
    action_run(&setup);
    mu_pg_setup_exit(&setup);
}
