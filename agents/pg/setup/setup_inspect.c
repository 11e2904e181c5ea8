/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the database, and checks that a node can run it. Changes nothing. */

#include <errno.h>
#include <fnmatch.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "agents/pg/setup/setup.h"
#include "agents/pg/unused.h"
#include "base/array.h"
#include "sys/file_io.h"
#include "sys/nss.h"

enum { VERSION_MIN = 15, PROC_SIZE = 1024, MB = 1 << 20 };

/* Returns what follows 'prefix' in 'text', up to one of 'ends', or "". */
static char *
value_extract(struct mu_pg_setup *setup, const char *text, const char *prefix, const char *ends)
{
    const char *at = strstr(text, prefix);

    at = at ? at + strlen(prefix) : "";
    at += strspn(at, " \t");
    return mu_arena_strndup(setup->arena, at, strcspn(at, ends));
}

static const char *
path_resolve(struct mu_pg_setup *setup, const char *path)
{
    char *target = mu_arena_new(setup->arena, char, PATH_MAX);

    return realpath(path, target) ? target : path;
}

static char *
process_read(struct mu_pg_setup *setup, const char *pid, const char *name)
{
    char *text = mu_arena_new(setup->arena, char, PROC_SIZE);

    (void)mu_file_read(mu_text_make(setup->arena, "/proc/%s/%s", pid, name), 0, text,
                       PROC_SIZE - 1);
    return text;
}

/* Backends change their title to "postgres: ...". A server in a container is not this node's. */
static bool
is_postmaster(struct mu_pg_setup *setup, const char *pid)
{
    static const char pattern[] = "?(*/)@(postgres|postmaster)";
    const char *parent;

    if (fnmatch(pattern, process_read(setup, pid, "cmdline"), FNM_EXTMATCH) != 0) {
        return false;
    }
    parent = value_extract(setup, process_read(setup, pid, "status"), "PPid:", "\n");
    return fnmatch(pattern, process_read(setup, parent, "cmdline"), FNM_EXTMATCH) != 0 &&
           !strchr(value_extract(setup, process_read(setup, pid, "status"), "NSpid:", "\n"), '\t');
}

static const char *
owner_find(struct mu_pg_setup *setup, const char *path)
{
    struct mu_nss_user user;
    struct stat status;

    return stat(path, &status) == 0 && status.st_uid != 0 && mu_nss_find_uid(status.st_uid, &user)
               ? mu_arena_strdup(setup->arena, user.name)
               : NULL;
}

void
mu_pg_setup_find_server(struct mu_pg_setup *setup)
{
    const char *wanted = setup->pgdata ? path_resolve(setup, setup->pgdata) : NULL;

    setup->user =
        !setup->user && wanted && !setup->is_configured ? owner_find(setup, wanted) : setup->user;
    setup->user = setup->user ? setup->user : "postgres";
    for (char **path = mu_pg_glob(setup, "/proc", "[1-9]*"); *path; path++) {
        const char *pid = basename(*path);
        const char *unit;
        const char *directory =
            is_postmaster(setup, pid) ? path_resolve(setup, mu_pg_join(setup, *path, "cwd")) : "";

        if (!*directory || (wanted && !mu_text_equal(wanted, directory)) ||
            !mu_text_equal_or_null(owner_find(setup, *path), setup->user)) {
            continue;
        }
        if (!wanted && setup->pid > 0) {
            MU_PG_FAIL(setup, "several servers are running (%s, %s); choose one with --pgdata",
                       setup->pgdata, directory);
        }
        setup->pid = (pid_t)strtol(pid, NULL, 10);
        setup->pgdata = wanted ? setup->pgdata : directory;
        unit = basename(value_extract(setup, process_read(setup, pid, "cgroup"), "0::", "\n"));
        setup->is_run_by_unit = mu_pg_unit_has(setup, unit, "MainPID", pid);
        setup->unit = setup->is_run_by_unit ? unit : setup->unit;
    }
}

/* Debian's directories in /etc are the only list of stopped databases. */
static void
debian_find(struct mu_pg_setup *setup)
{
    char **paths = mu_pg_glob(setup, "/etc/postgresql", "*/*/postgresql.conf");

    for (char **path = paths; *path && (setup->pgdata || !paths[1]); path++) {
        const char *text = access(*path, R_OK) == 0 ? mu_pg_load(setup, *path) : "";
        const char *line = value_extract(setup, text, "\ndata_directory", "\n");
        const char *pgdata = path_resolve(setup, value_extract(setup, line, "'", "'"));

        if (*pgdata && (!setup->pgdata || mu_text_equal(setup->pgdata, pgdata))) {
            setup->pgdata = pgdata;
            setup->config = *path;
        }
    }
}

static int64_t
version_read(struct mu_pg_setup *setup)
{
    return strtol(mu_pg_load(setup, MU_PG_DATA(setup, "PG_VERSION")), NULL, 10);
}

static void
paths_find(struct mu_pg_setup *setup)
{
    const char *options;

    setup->pgdata = setup->pgdata ? path_resolve(setup, setup->pgdata) : NULL;
    debian_find(setup);
    if (!setup->pgdata) {
        MU_PG_FAIL(setup, "no PostgreSQL server is running; start it, or specify --pgdata");
    }
    if (version_read(setup) < VERSION_MIN) {
        MU_PG_FAIL(setup, "%s is not a data directory of PostgreSQL %d or later; check --pgdata",
                   setup->pgdata, VERSION_MIN);
    }
    options = mu_pg_load(setup, MU_PG_DATA(setup, "postmaster.opts"));
    setup->bindir =
        *options == '/'
            ? mu_pg_dirname(setup, value_extract(setup, options, "", "\"\n"))
            : mu_text_make(setup->arena, "/usr/lib/postgresql/%d/bin", (int)version_read(setup));
    if (setup->pid > 0) {
        setup->config = mu_pg_query(setup, "SHOW config_file");
    } else if (!setup->config && strstr(options, "config_file=")) {
        setup->config = value_extract(setup, options, "config_file=", "\"");
    }
    if (setup->config &&
        mu_text_equal(path_resolve(setup, setup->config), MU_PG_DATA(setup, "postgresql.conf"))) {
        setup->config = NULL;
    }
    if (mu_pg_is_debian(setup)) {
        const char *name = mu_text_make(setup->arena, "%d-%s", (int)version_read(setup),
                                        basename(mu_pg_dirname(setup, setup->config)));

        setup->unit = mu_text_make(setup->arena, "postgresql@%s.service", name);
        mu_field_set(setup->database, "logfile",
                     json_sprintf("/var/log/postgresql/postgresql-%s.log", name));
    } else if (!setup->unit && !setup->is_replicated) {
        mu_pg_append(setup, "warnings", "no known unit runs %s; disable its start at boot",
                     setup->pgdata);
    }
}

static const char *
control_read(struct mu_pg_setup *setup, const char *label)
{
    const char *program = mu_pg_join(setup, setup->bindir, "pg_controldata");
    bool exists = mu_pg_exists(setup, "global/pg_control");

    return value_extract(setup, exists ? MU_PG_RUN(setup, program, setup->pgdata) : "", label,
                         "\n");
}

bool
mu_pg_setup_is_shut_down(struct mu_pg_setup *setup)
{
    return mu_text_equal(control_read(setup, "cluster state:"), "shut down");
}

static bool
is_failover_slot(struct mu_pg_setup *setup, const char *name)
{
    const char *names = mu_pg_try_query(
        setup,
        "SELECT ' ' || string_agg(slot_name, ' ') || ' ' FROM pg_replication_slots s WHERE to_json(s) ->> 'failover' = 'true'");

    return names && strstr(names, mu_text_make(setup->arena, " %s ", name));
}

/* A copy takes two senders, and each promotion replaces the slots. */
static void
settings_check(struct mu_pg_setup *setup)
{
    static const char *const limits[] = {"max_wal_senders", "max_replication_slots"};
    int64_t needed = 2 * ((int64_t)json_object_size(json_object_get(setup->task, "hosts")) - 1);
    char *rest = NULL;

    if (mu_text_equal(mu_pg_show(setup, "wal_level"), "minimal")) {
        MU_PG_FAIL(setup, "wal_level = minimal allows no replication; set it to replica");
    }
    for (char **slot = mu_pg_glob(setup, setup->pgdata, "pg_replslot/*"); *slot; slot++) {
        if (fnmatch("@(muster|pg_basebackup)_*", basename(*slot), FNM_EXTMATCH) == 0) {
            continue;
        }
        needed++;
        if (!is_failover_slot(setup, basename(*slot))) {
            mu_pg_append(
                setup, "warnings",
                "slot \"%s\" does not fail over; if a standby on these nodes used it, drop it afterwards, or it fills the disk",
                basename(*slot));
        }
    }
    for (size_t i = 0; i < MU_COUNT(limits); i++) {
        if (strtol(mu_pg_show(setup, limits[i]), NULL, 10) < needed) {
            MU_PG_FAIL(setup, "%s is too low for the standbys; set it to at least %d", limits[i],
                       (int)needed);
        }
    }
    if (setup->pid > 0 && !setup->is_configured) {
        rest = mu_pg_query(
            setup,
            "SELECT string_agg(name || '=' || setting, E'\\n') FROM pg_settings WHERE source = 'command line' OR name = 'port'");
    }
    for (char *value; (value = strsep(&rest, "\n")) && *value;) {
        const char *name = strsep(&value, "=");

        if (value && !mu_text_equal(mu_pg_show(setup, name), value)) {
            MU_PG_FAIL(setup, "a restart would lose %s = '%s'; set it in postgresql.conf", name,
                       value);
        }
    }
}

void
mu_pg_setup_check_restart(struct mu_pg_setup *setup)
{
    const char *fault =
        setup->pid > 0 && !mu_pg_exists(setup, "standby.signal")
            ? mu_pg_query(setup, "SELECT line_number FROM pg_hba_file_rules WHERE type IS NULL")
            : "";

    if (*fault) {
        MU_PG_FAIL(
            setup,
            "the server would not start again: line %s of pg_hba.conf is invalid; see the view pg_hba_file_rules",
            fault);
    }
}

static void
clients_check(struct mu_pg_setup *setup)
{
    const char *path = mu_field_text(setup->database, "hba");
    const bool is_opened =
        !setup->is_configured && !strchr(mu_pg_show(setup, "listen_addresses"), '*');
    char *rest = mu_pg_load(setup, path);
    bool has_clients = false;

    for (char *line; (line = strsep(&rest, "\n"));) {
        line += strspn(line, " \t");
        line[strcspn(line, "#\r")] = '\0';
        if (fnmatch("@(host|include)*", line, FNM_EXTMATCH) != 0 ||
            fnmatch("*[ \t]@(127.|::1/|localhost|samehost|reject)*", line, FNM_EXTMATCH) == 0) {
            continue;
        }
        has_clients |= fnmatch("*[ \t]?(muster_)replication[ \t]*", line, FNM_EXTMATCH) != 0;
        if (is_opened && fnmatch("*[ \t]trust*([ \t])", line, FNM_EXTMATCH) == 0) {
            mu_pg_append(
                setup, "risks",
                "the server will listen on every address, and \"%s\" in %s requires no password; change the line, or use --force",
                line, path);
        }
    }
    if (has_clients) {
        return;
    }
    mu_pg_append(
        setup, "warnings",
        "no line of %s admits clients from other machines; add one such as \"host all all samenet scram-sha-256\", and afterwards run \"muster postgresql reload\"",
        path);
}

static void
risks_check(struct mu_pg_setup *setup)
{
    if (fnmatch("*\r[!\r\n]*", mu_pg_load(setup, mu_pg_get_config(setup)), 0) == 0) {
        mu_pg_append(
            setup, "warnings",
            "PostgreSQL might ignore settings in %s, because a line ends with a carriage return alone; save the file with LF line ends",
            mu_pg_get_config(setup));
    }
    for (char **path = mu_pg_glob(setup, setup->pgdata, MU_PG_DATABASES_GLOB); *path; path++) {
        long oid = strtol(basename(*path), NULL, 10);
        const char *sql =
            mu_text_make(setup->arena, "SELECT datname FROM pg_database WHERE oid = %ld", oid);

        if (!setup->is_configured && *mu_pg_glob(setup, *path, MU_PG_UNLOGGED_GLOB)) {
            mu_pg_append(
                setup, "risks",
                "database \"%s\" has unlogged tables (see \\dt+ in psql), which every switchover and failover empty; run ALTER TABLE ... SET LOGGED, or use --force",
                setup->pid > 0 ? mu_pg_query(setup, sql) : *path);
        }
    }
    if (mu_text_equal(mu_pg_show(setup, "fsync"), "off")) {
        mu_pg_append(setup, "warnings", "with fsync = off, a power loss corrupts data; set it on");
    }
}

/* See mu_pg_start_launch(). A value is not shown, because a command can contain a password. */
static void
overrides_check(struct mu_pg_setup *setup)
{
    static const char *const rows[][2] = {
        {"recovery_min_apply_delay", "0"},
        {"recovery_target", ""},
        {"recovery_target_lsn", ""},
        {"recovery_target_name", ""},
        {"recovery_target_time", ""},
        {"recovery_target_xid", ""},
        {"recovery_target_timeline", "latest"},
    };

    for (size_t i = 0; !setup->is_configured && i < MU_COUNT(rows); i++) {
        if (!mu_text_equal(mu_pg_show(setup, rows[i][0]), rows[i][1])) {
            mu_pg_append(
                setup, "warnings",
                "the agent overrides %s with '%s', because standbys must follow the primary; if you need the setting, use a standby outside the cluster",
                rows[i][0], rows[i][1]);
        }
    }
}

static json_int_t
size_measure(struct mu_pg_setup *setup, const char *directory, const char *pattern)
{
    json_int_t size = 0;
    struct stat status;

    for (char **path = mu_pg_glob(setup, directory, pattern); *path; path++) {
        size += stat(*path, &status) == 0 ? status.st_size : 0;
    }
    return size;
}

static void
programs_check(struct mu_pg_setup *setup, int64_t version)
{
    const char *program = mu_pg_join(setup, setup->bindir, "postgres");
    const char *own = access(program, X_OK) == 0 ? MU_PG_RUN(setup, program, "-V") : "not found";

    if (strtol(value_extract(setup, own, ")", " "), NULL, 10) != version) {
        MU_PG_FAIL(setup, "%s: %s; install major version %d", program, own, (int)version);
    }
}

void
mu_pg_setup_describe_source(struct mu_pg_setup *setup)
{
    static const char *const keys[] = {"ssl_cert_file", "ssl_key_file", "ssl_ca_file"};
    json_t *tablespaces = json_object();
    json_t *needed = json_object();

    if (!setup->bindir || !setup->pgdata) {
        paths_find(setup);
    }
    if (!setup->is_replicated &&
        (mu_pg_exists(setup, "standby.signal") || mu_pg_exists(setup, "recovery.signal"))) {
        MU_PG_FAIL(setup, "%s is a standby; run the command on the primary, or promote it",
                   setup->pgdata);
    }
    programs_check(setup, version_read(setup));
    settings_check(setup);
    mu_pg_setup_check_restart(setup);
    mu_pg_setup_export_files(setup);
    clients_check(setup);
    risks_check(setup);
    overrides_check(setup);
    for (char **path = mu_pg_glob(setup, setup->pgdata, "pg_tblspc/*"); *path; path++) {
        mu_field_set(tablespaces, path_resolve(setup, *path),
                     json_integer(size_measure(setup, *path, "*/*/*")));
    }
    for (size_t i = 0; i < MU_COUNT(keys) && mu_text_equal(mu_pg_show(setup, "ssl"), "on"); i++) {
        mu_field_set(needed, mu_pg_show(setup, keys[i]), json_string(keys[i]));
    }
    (void)json_object_update_new(
        setup->database,
        json_pack("{s:s, s:s, s:s*, s:s, s:s*, s:i, s:s, s:I, s:i, s:b, s:o, s:o}", "pgdata",
                  setup->pgdata, "bindir", setup->bindir, "config", setup->config, "user",
                  setup->user, "unit", setup->unit, "version", (int)version_read(setup),
                  "system_id", control_read(setup, "identifier:"), "size",
                  size_measure(setup, setup->pgdata, "{base/*,global,pg_xact}/*"), "port",
                  (int)strtol(mu_pg_show(setup, "port"), NULL, 10), "standby",
                  mu_pg_exists(setup, "standby.signal"), "tablespaces", tablespaces, "needed",
                  needed));
    mu_field_set(setup->database, "wal", json_string(control_read(setup, "REDO WAL file:")));
    mu_field_set(setup->reply, "database", setup->database);
}

/* As the agent decides it after the stop. */
static bool
is_unused(struct mu_pg_setup *setup)
{
    return (setup->pid > 0 || mu_pg_setup_is_shut_down(setup)) &&
           mu_pg_unused_check_files(setup->arena, setup->pgdata);
}

/* 'sums' has the bytes that each file system must take so far. */
static void
space_check(struct mu_pg_setup *setup, json_t *sums, const char *path, int64_t size)
{
    struct statvfs space = {0};
    const char *key;

    while (statvfs(path, &space) < 0 && strlen(path) > 1) {
        path = mu_pg_dirname(setup, path);
    }
    key = mu_text_make(setup->arena, "%lu-%llu", space.f_fsid, (unsigned long long)space.f_blocks);
    size += mu_field_number(sums, key);
    mu_field_set(sums, key, json_integer(size));
    if ((uint64_t)size > (uint64_t)space.f_bavail * space.f_frsize) {
        MU_PG_FAIL(setup, "too little space in %s: the copy needs %lld MB; enlarge the file system",
                   path, (long long)(size / MB));
    }
}

static void
copy_check(struct mu_pg_setup *setup)
{
    const int64_t size = mu_field_number(setup->database, "size");
    json_auto_t *sums = json_object();
    const char *path;
    json_t *value;

    space_check(setup, sums, setup->pgdata, size + size / 10 + (int64_t)64 * MB); /* For WAL. */
    json_object_foreach(json_object_get(setup->database, "tablespaces"), path, value)
    {
        if (*mu_pg_glob(setup, path, "*")) {
            MU_PG_FAIL(setup, "tablespace directory %s is not empty; move its content away", path);
        }
        space_check(setup, sums, path, json_integer_value(value));
    }
    mu_pg_append(setup, "changes", "%s: copy from the primary%s", setup->pgdata,
                 version_read(setup) > 0 ? "; keep the old one as *.unused-TIME or *.saved-TIME"
                                         : "");
}

static void
standby_check(struct mu_pg_setup *setup)
{
    const bool is_managed = setup->is_configured && setup->is_replicated;
    int64_t version = version_read(setup);

    if (version > 0 && version != mu_field_number(setup->database, "version")) {
        MU_PG_FAIL(setup, "%s has data of another major version, %d; move the directory away",
                   setup->pgdata, (int)version);
    }
    if (mu_field_text_equals(setup->database, "system_id", control_read(setup, "identifier:")) &&
        (is_managed || (setup->is_replicated && setup->pid == 0) ||
         mu_pg_exists(setup, "standby.signal"))) {
        /* The name of a WAL file sorts by timeline, then by position. */
        if (!is_managed && !mu_field_is_true(setup->database, "standby") &&
            strcmp(control_read(setup, "REDO WAL file:"),
                   mu_field_text_or(setup->database, "wal", "")) > 0) {
            mu_pg_append(
                setup, "risks",
                "node \"%s\" has newer data than the chosen primary; promote its server and run the command there, or use --force",
                mu_field_text_or(setup->task, "node", ""));
        }
        if (!setup->is_configured) {
            mu_pg_append(setup, "changes", "%s: reuse, or if diverged, keep as *.saved-TIME",
                         setup->pgdata);
        }
    } else if (setup->is_configured && !mu_pg_exists(setup, "global/pg_control")) {
        return; /* The agent might be copying, and reports its own problems. */
    } else if (*mu_pg_glob(setup, setup->pgdata, "*") && !is_unused(setup)) {
        MU_PG_FAIL(
            setup,
            "%s holds another database with user data, one that has crashed, or other files; run the command on the node with the right data, or move the directory away",
            setup->pgdata);
    } else {
        copy_check(setup);
    }
}

static void
port_check(struct mu_pg_setup *setup)
{
    const uint16_t port = (uint16_t)mu_field_number(setup->database, "port");
    const struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(port)};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    if (fd < 0) {
        return;
    }
    (void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
    if (bind(fd, (const struct sockaddr *)&address, sizeof(address)) < 0 && errno == EADDRINUSE) {
        MU_PG_FAIL(setup, "port %u is in use by another server; stop and disable it", port);
    }
    (void)close(fd);
}

/* Before a copy, the agent renames the old directory. */
static void
location_check(struct mu_pg_setup *setup, const char *path)
{
    struct statx status;

    if (statx(AT_FDCWD, path, 0, 0, &status) == 0 &&
        (status.stx_attributes & STATX_ATTR_MOUNT_ROOT)) {
        MU_PG_FAIL(setup, "%s is a mount point, and cannot be renamed; use a subdirectory", path);
    }
    mu_pg_setup_require_writable(setup, path);
    mu_pg_setup_require_writable(setup, mu_pg_dirname(setup, path_resolve(setup, path)));
}

/* The primary needs all this as well, when it returns as a standby. */
void
mu_pg_setup_check_node(struct mu_pg_setup *setup)
{
    const char *path = mu_field_text(setup->database, "logfile");
    json_t *value;

    programs_check(setup, mu_field_number(setup->database, "version"));
    if (path && access(path, W_OK) < 0 &&
        (errno != ENOENT || access(mu_pg_dirname(setup, path), W_OK) < 0)) {
        MU_PG_FAIL(setup, "user \"%s\" cannot write %s; create it with that owner", setup->user,
                   path);
    }
    location_check(setup, setup->pgdata);
    json_object_foreach(json_object_get(setup->database, "tablespaces"), path, value)
    {
        if (fnmatch(MU_PG_DATA(setup, "*"), path, 0) == 0) {
            MU_PG_FAIL(setup, "tablespace %s is inside the data directory; move it", path);
        }
        location_check(setup, path);
    }
    json_object_foreach(json_object_get(setup->database, "needed"), path, value)
    {
        if (*path == '/' && access(path, R_OK) < 0) {
            MU_PG_FAIL(setup, "cannot read %s (%s): %s; install it as on the primary", path,
                       json_string_value(value), strerror(errno));
        }
    }
    if (setup->pid == 0 && !setup->is_configured) {
        port_check(setup);
    }
    if (!setup->is_source) {
        standby_check(setup);
    }
}
