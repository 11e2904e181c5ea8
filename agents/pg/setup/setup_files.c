/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Previews and makes the changes of PostgreSQL's configuration files. */

#include <errno.h>
#include <fnmatch.h>
#include <glob.h>
#include <libgen.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agents/pg/core/syntax.h"
#include "agents/pg/setup/setup.h"
#include "base/array.h"
#include "base/ip.h"
#include "sys/atomic_file.h"
#include "sys/file_io.h"

#define MARK "# added by muster protect"

enum { FILE_SIZE_MAX = 16 << 20, EXPORT_SIZE_MAX = 100 << 10, WAL_KEEP_MB = 256 };

char *
mu_pg_join(struct mu_pg_setup *setup, const char *directory, const char *name)
{
    return mu_text_make(setup->arena, "%s/%s", directory, name);
}

char *
mu_pg_dirname(struct mu_pg_setup *setup, const char *path)
{
    return dirname(mu_arena_strdup(setup->arena, path));
}

char **
mu_pg_glob(struct mu_pg_setup *setup, const char *directory, const char *pattern)
{
    glob_t found = {0};
    char **paths;

    (void)glob(mu_pg_join(setup, directory, pattern), GLOB_BRACE, NULL, &found);
    paths = mu_arena_new(setup->arena, char *, found.gl_pathc + 1);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        paths[i] = mu_arena_strdup(setup->arena, found.gl_pathv[i]);
    }
    globfree(&found);
    return paths;
}

char *
mu_pg_load(struct mu_pg_setup *setup, const char *path)
{
    struct mu_span content;
    int error = mu_file_load(AT_FDCWD, path, FILE_SIZE_MAX, setup->arena, &content);

    if (error && error != -ENOENT) {
        MU_PG_FAIL(setup, "user \"%s\" cannot read %s: %s", setup->user, path, strerror(-error));
    }
    return mu_arena_strdup(setup->arena, error ? "" : (const char *)content.data);
}

const char *
mu_pg_get_config(struct mu_pg_setup *setup)
{
    return setup->config ? setup->config : MU_PG_DATA(setup, "postgresql.conf");
}

bool
mu_pg_exists(struct mu_pg_setup *setup, const char *name_in_pgdata)
{
    return access(MU_PG_DATA(setup, name_in_pgdata), F_OK) == 0;
}

bool
mu_pg_is_debian(const struct mu_pg_setup *setup)
{
    return setup->config &&
           fnmatch("/etc/postgresql/*/*/postgresql.conf", setup->config, FNM_PATHNAME) == 0;
}

void
mu_pg_setup_require_writable(struct mu_pg_setup *setup, const char *directory)
{
    for (const char *at = directory; access(at, W_OK | X_OK) < 0; at = mu_pg_dirname(setup, at)) {
        if (errno != ENOENT) {
            MU_PG_FAIL(
                setup,
                "directory %s is not writable for user \"%s\": %s; create it with that owner, or move the database into a directory of that user",
                directory, setup->user, strerror(errno));
        }
    }
}

static void
file_write(struct mu_pg_setup *setup, const char *path, const char *text, mode_t mode)
{
    const struct mu_atomic_file file = {.directory_fd = AT_FDCWD,
                                        .name = path,
                                        .mode = mode & 0666,
                                        .sync = MU_ATOMIC_FILE_SYNC_CONTENT};
    int error =
        mu_atomic_file_replace(&file, (struct mu_span){(const unsigned char *)text, strlen(text)});

    if (error) {
        MU_PG_FAIL(setup, "cannot write %s: %s", path, strerror(-error));
    }
}

void
mu_pg_setup_change_file(struct mu_pg_setup *setup, const char *path, const char *text,
                        const char *summary)
{
    const char *old = mu_pg_load(setup, path);
    char *resolved = mu_arena_new(setup->arena, char, PATH_MAX);
    const char *target = realpath(path, resolved) ? resolved : path;
    const char *parent = mu_pg_dirname(setup, target);
    const char *backup = mu_text_make(setup->arena, "%s.before-muster", target);
    const json_t *mode = json_object_get(json_object_get(setup->database, "modes"), path);
    struct stat status = {
        .st_mode = fnmatch("*/@(postgresql|start).conf", path, FNM_EXTMATCH) == 0 ? 0644 : 0640};

    if (stat(target, &status) == 0 && mu_text_equal(old, text)) {
        return;
    }
    mu_pg_setup_require_writable(setup, parent);
    mu_pg_append(setup, "changes", "%s: %s", path, summary);
    if (setup->is_preview) {
        return;
    }
    for (int i = 2; access(backup, F_OK) == 0; i++) {
        backup = mu_text_make(setup->arena, "%s.before-muster-%d", target, i);
    }
    if (*old) {
        file_write(setup, backup, old, status.st_mode);
    }
    (void)MU_PG_RUN(setup, "mkdir", "-p", parent);
    file_write(setup, target, text,
               status.st_mode & (mode ? (mode_t)json_integer_value(mode) | 0600 : 0666));
    (void)MU_PG_RUN(setup, "sync", parent);
}

/* Returns the file without the lines that match 'pattern'. */
static const char *
lines_filter(struct mu_pg_setup *setup, const char *path, const char *pattern)
{
    char *rest = mu_pg_load(setup, path);
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, setup->arena);
    for (const char *line; (line = strsep(&rest, "\n"));) {
        if (fnmatch(pattern, line, FNM_EXTMATCH) != 0) {
            mu_text_buffer_add(&text, "%s%s", line, rest ? "\n" : "");
        }
    }
    return text.data ? text.data : "";
}

static void
lines_remove(struct mu_pg_setup *setup, const char *path, const char *pattern, const char *summary)
{
    if (access(path, F_OK) == 0) {
        mu_pg_setup_change_file(setup, path, lines_filter(setup, path, pattern), summary);
    }
}

/* The first line that matches decides, so these lines come first. A demand for TLS is kept. */
static const char *
hba_make(struct mu_pg_setup *setup, const char *path, const char **ret_summary)
{
    const char *rule = "hostssl replication,postgres muster_replication";
    const char *text = "";
    const char *node;
    json_t *value;

    if (!*lines_filter(setup, path, "!(hostssl*" MARK "*|hostnossl*reject*)")) {
        rule = "host replication,postgres muster_replication";
    }
    *ret_summary = mu_text_make(setup->arena, "begin with \"%s ADDRESS scram-sha-256\" for", rule);
    json_object_foreach(json_object_get(setup->task, "hosts"), node, value)
    {
        const char *host = json_string_value(value);
        struct mu_ip ip;

        host =
            mu_ip_parse(host, &ip) ? mu_text_make(setup->arena, "%s/%d", host, 8 * ip.size) : host;
        text = mu_text_make(setup->arena, "%s%s %s scram-sha-256 " MARK "\n", text, rule, host);
        *ret_summary = mu_text_make(setup->arena, "%s %s", *ret_summary, host);
    }
    return mu_text_make(setup->arena, "%s%s", text, lines_filter(setup, path, "*" MARK "*"));
}

static const char *
config_make(struct mu_pg_setup *setup, const char **ret_summary)
{
    const char *automatic = mu_pg_load(setup, MU_PG_DATA(setup, "postgresql.auto.conf"));
    const char *text = mu_pg_load(setup, mu_pg_get_config(setup));
    const struct {
        const char *name, *value;
        bool is_met;
    } rows[] = {
        {"listen_addresses", "'*'", strchr(mu_pg_show(setup, "listen_addresses"), '*') != NULL},
        {"wal_keep_size", "256MB",
         strtol(mu_pg_show(setup, "wal_keep_size"), NULL, 10) >= WAL_KEEP_MB},
    };

    *ret_summary = "append";
    for (size_t i = 0; i < MU_COUNT(rows) && !setup->is_configured; i++) {
        if (rows[i].is_met) {
            continue;
        }
        if (strstr(automatic, rows[i].name)) {
            MU_PG_FAIL(
                setup,
                "replication needs %s = %s, which postgresql.auto.conf overrides; run \"ALTER SYSTEM RESET %s\"",
                rows[i].name, rows[i].value, rows[i].name);
        }
        text =
            mu_text_make(setup->arena, "%s\n%s = %s " MARK "\n", text, rows[i].name, rows[i].value);
        *ret_summary =
            mu_text_make(setup->arena, "%s \"%s = %s\"", *ret_summary, rows[i].name, rows[i].value);
    }
    return text;
}

static void
file_export(struct mu_pg_setup *setup, json_t *files, const char *path, const char *text)
{
    struct stat status;

    if (stat(path, &status) == 0) {
        mu_field_set(json_object_get(setup->database, "modes"), path,
                     json_integer(status.st_mode & 0666));
    }
    if (json_object_set_new(files, path, json_string(text)) < 0 ||
        json_dumpb(files, NULL, 0, 0) > EXPORT_SIZE_MAX) {
        MU_PG_FAIL(
            setup,
            "cannot copy %s to the standbys: the configuration must be UTF-8, and at most 100 KiB in all; remove comments or unused files",
            path);
    }
}

/* pg_hba.conf is last, because its mark shows that a node has all files. */
void
mu_pg_setup_export_files(struct mu_pg_setup *setup)
{
    const char *hba = mu_pg_show(setup, "hba_file");
    json_t *files = json_object();
    const char *summary;

    mu_field_set(setup->database, "files", files);
    mu_field_set(setup->database, "modes", json_object());
    mu_field_set(setup->database, "hba", json_string(hba));
    if (setup->config) {
        for (char **path = mu_pg_glob(setup, mu_pg_dirname(setup, setup->config),
                                      "{pg_*.conf,postgresql*.conf,conf.d/*.conf,environment}");
             *path; path++) {
            if (fnmatch(MU_PG_LOCAL_GLOB, *path, 0) != 0) {
                file_export(setup, files, *path, mu_pg_load(setup, *path));
            }
        }
        file_export(setup, files, setup->config, config_make(setup, &summary));
    }
    (void)json_object_del(files, hba);
    if (fnmatch(MU_PG_DATA(setup, "*"), hba, 0) != 0) {
        file_export(setup, files, hba, hba_make(setup, hba, &summary));
    }
}

void
mu_pg_setup_prepare_files(struct mu_pg_setup *setup)
{
    const char *hba = mu_field_text_or(setup->database, "hba", "");
    json_t *files = json_object_get(setup->database, "files");
    json_t *tablespaces = json_object_get(setup->database, "tablespaces");
    bool is_member = setup->is_configured && strstr(mu_pg_load(setup, hba), MARK);
    bool is_kept = setup->is_source || is_member;
    bool is_standby = mu_pg_exists(setup, "standby.signal");
    const char *summary;
    const char *text;
    const char *path;
    json_t *value;

    if (!setup->is_preview && !is_kept) {
        path = mu_pg_is_debian(setup)
                   ? mu_pg_join(setup, mu_pg_dirname(setup, setup->config), "conf.d")
                   : NULL;
        (void)MU_PG_RUN(setup, "mkdir", "-pm700", setup->pgdata);
        (void)MU_PG_RUN(setup, "mkdir", "-p", path ? path : setup->pgdata);
    }
    json_object_foreach(setup->is_preview ? NULL : tablespaces, path, value)
    {
        (void)MU_PG_RUN(setup, "mkdir", "-pm700", path);
    }
    json_object_foreach(is_kept ? NULL : files, path, value)
    {
        mu_pg_setup_change_file(setup, path, json_string_value(value),
                                "replace with the primary's file");
    }
    if (!setup->is_configured && (is_kept || (is_standby && !setup->config))) {
        text = config_make(setup, &summary);
        mu_pg_setup_change_file(setup, mu_pg_get_config(setup), text, summary);
    }
    if (is_kept || (is_standby && !json_object_get(files, hba))) {
        text = hba_make(setup, hba, &summary);
        mu_pg_setup_change_file(setup, hba, text, summary);
    }
}

static void
start_mode_write(struct mu_pg_setup *setup, const char *mode)
{
    if (mu_pg_is_debian(setup)) {
        const char *path = mu_pg_join(setup, mu_pg_dirname(setup, setup->config), "start.conf");

        mu_pg_setup_change_file(
            setup, path,
            mu_text_make(setup->arena, "%s\n%s", mode, lines_filter(setup, path, "[!#]*")),
            mu_text_make(setup->arena, "set to \"%s\"", mode));
    }
}

void
mu_pg_setup_claim_files(struct mu_pg_setup *setup)
{
    start_mode_write(setup, "manual");
    lines_remove(setup, mu_pg_get_config(setup), "*([ \t])include *# added by pgsql RA*",
                 "remove the include lines of the agent pgsql");
}

/* Clients still need listen_addresses. A setting that the agent has overridden would block every
 * commit, or end the recovery early. */
void
mu_pg_setup_release_files(struct mu_pg_setup *setup)
{
    static const char *const names[] = {"synchronous_standby_names", "recovery_target",
                                        "recovery_target_lsn",       "recovery_target_name",
                                        "recovery_target_time",      "recovery_target_xid"};
    const char *path = MU_PG_DATA(setup, "postgresql.auto.conf");

    mu_pg_setup_check_restart(setup);
    lines_remove(setup, mu_pg_show(setup, "hba_file"), "*" MARK "*",
                 "remove the lines for muster_replication");
    mu_pg_setup_change_file(
        setup, path,
        mu_pg_syntax_select_lines(setup->arena, mu_pg_load(setup, path), MU_PG_OWNER_USER),
        "remove synchronous_standby_names, primary_conninfo and the agent's other settings");
    /* A start as a standby would empty the unlogged tables. */
    if (!setup->is_preview && setup->pid == 0 && mu_pg_setup_is_shut_down(setup)) {
        (void)unlink(MU_PG_DATA(setup, "standby.signal"));
    }
    for (size_t i = 0; i < MU_COUNT(names); i++) {
        if (*mu_pg_show(setup, names[i])) {
            mu_pg_setup_change_file(
                setup, path,
                mu_text_make(setup->arena, "%s\n%s = ''\n", mu_pg_load(setup, path), names[i]),
                mu_text_make(setup->arena, "override any other %s", names[i]));
        }
    }
    start_mode_write(setup, "auto");
}
