/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The steps of "muster postgresql reload" on a node.
 *
 * The task's "settings" are the source's reply to "read-settings": "files", "needed", "digests",
 * the lines of ALTER SYSTEM in "altered", and all shared settings in "text". */

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "agents/pg/conf.h"
#include "agents/pg/setup/setup.h"
#include "base/array.h"
#include "base/digest.h"

static struct mu_pg_conf
conf_read(struct mu_pg_setup *setup)
{
    return mu_pg_conf_read(setup->arena, setup->pgdata, setup->config);
}

static const char *
altered_read(struct mu_pg_setup *setup, enum mu_pg_owner owner)
{
    return mu_pg_syntax_select_lines(setup->arena,
                                     mu_pg_load(setup, MU_PG_DATA(setup, MU_PG_AUTO_FILE)), owner);
}

static const json_t *
source_get(const struct mu_pg_setup *setup)
{
    return json_object_get(setup->database, "settings");
}

static void
start_check(struct mu_pg_setup *setup, const struct mu_pg_conf *conf, const char *text)
{
    const char *cause = mu_pg_conf_check(conf, setup->bindir, "/tmp", text);

    if (cause) {
        MU_PG_FAIL(setup, "the server would not start with these settings: %s", cause);
    }
}

static void
harm_check(struct mu_pg_setup *setup, const char *query)
{
    const char *text = mu_pg_try_query(setup, query);

    if (text && *text) {
        mu_pg_append(
            setup, "risks",
            "%s would cut off standbys or subscribers, or prevent the next start; correct it, or use --force",
            text);
    }
}

/* The source does not know the replication slots of this node. */
static void
slots_check(struct mu_pg_setup *setup, const char *text)
{
    static const char *const names[] = {"wal_level", "max_wal_senders", "max_replication_slots"};
    struct mu_text_buffer cases = {.arena = setup->arena};

    for (size_t i = 0; i < MU_COUNT(names); i++) {
        const char *value = mu_pg_syntax_get_setting(setup->arena, text, names[i]);

        mu_text_buffer_add(&cases, " WHEN '%s' THEN nullif('%.*s', '')", names[i],
                           (int)strcspn(value, "'\\"), value);
    }
    harm_check(
        setup,
        mu_text_make(
            setup->arena,
            MU_PG_HARM_QUERY_FOR(
                "CASE WHEN sourcefile ~ '[.]local[.]conf$' THEN setting ELSE CASE name%s ELSE setting END END"),
            cases.data));
}

/* A valid pg_hba.conf can still end the failover or the replication. */
static void
rules_check(struct mu_pg_setup *setup)
{
    const char *text = mu_pg_try_query(setup, MU_PG_RULE_ERROR_QUERY);

    if (!text) {
        mu_pg_append(setup, "warnings",
                     "pg_hba.conf is not validated, because the server accepts no connection");
        return;
    }
    if (*text) {
        MU_PG_FAIL(setup, "the server would not start with these settings: %s", text);
    }
    harm_check(setup, MU_PG_HARM_QUERY);
    if (*mu_pg_query(setup, MU_PG_LOCKOUT_QUERY) == 't' && !mu_pg_conf_has_password(setup->arena)) {
        mu_pg_append(
            setup, "risks",
            "pg_hba.conf would lock the agent out, and so prevent a failover; begin it with \"local postgres %s peer\", or use --force",
            setup->user);
    }
    if (!*mu_pg_query(
            setup,
            "SELECT 1 FROM pg_hba_file_rules WHERE type <> 'local' AND 'replication' = ANY (database)"
            " AND user_name && '{all,muster_replication}' AND auth_method <> 'reject' AND address !~ '^(127[.]|::1$)'")) {
        mu_pg_append(
            setup, "risks",
            "pg_hba.conf would admit no standby; restore the lines for muster_replication, or use --force");
    }
}

static const char *
shared_format(struct mu_pg_setup *setup, const struct mu_pg_conf *conf)
{
    const char *text = "";

    for (size_t i = 0; i < conf->entries.count; i++) {
        const struct mu_pg_conf_entry *one = &conf->entries.items[i];

        text = one->is_compared ? mu_pg_syntax_set_setting(setup->arena, text, one->setting.name,
                                                           one->setting.value)
                                : text;
    }
    return text;
}

static const char *
digests_format(struct mu_pg_setup *setup, const struct mu_pg_conf *conf)
{
    return mu_text_make(setup->arena, "%" PRIx64,
                        mu_digest_of(conf->digests, sizeof(conf->digests)).low);
}

static void
files_reply(struct mu_pg_setup *setup, const struct mu_pg_conf *conf)
{
    json_t *files = json_object();
    json_t *needed = json_object();

    for (size_t i = 0; i < conf->files.count; i++) {
        mu_field_set(files, conf->files.items[i], json_true());
    }
    for (size_t i = 0; i < conf->needed.count; i++) {
        mu_field_set(needed, conf->needed.items[i], json_true());
    }
    mu_field_set(setup->reply, "files", files);
    mu_field_set(setup->reply, "needed", needed);
}

/* The command marks the files that it does not copy as false. */
static bool
is_copied(const struct mu_pg_setup *setup, const char *prefix)
{
    const char *path;
    json_t *value;

    json_object_foreach(json_object_get(source_get(setup), "files"), path, value)
    {
        if (json_is_true(value) && strncmp(path, prefix, strlen(prefix)) == 0 &&
            strchr("/", path[strlen(prefix)])) {
            return true;
        }
    }
    return false;
}

static void
includes_check(struct mu_pg_setup *setup)
{
    const char *path;
    json_t *value;

    json_object_foreach(json_object_get(source_get(setup), "needed"), path, value)
    {
        if (access(path, R_OK) < 0 && !is_copied(setup, path)) {
            MU_PG_FAIL(
                setup,
                "the settings include %s, which is missing and is not copied; create it, or use include_if_exists",
                path);
        }
    }
}

void
mu_pg_setup_read_settings(struct mu_pg_setup *setup)
{
    const struct mu_pg_conf conf = conf_read(setup);

    if (!mu_pg_exists(setup, "global/pg_control")) {
        MU_PG_FAIL(setup, "%s has no database; run the command on another node", setup->pgdata);
    }
    start_check(setup, &conf, NULL);
    rules_check(setup);
    mu_field_set(setup->reply, "digests", json_string(digests_format(setup, &conf)));
    files_reply(setup, &conf);
    if (json_object_set_new(setup->reply, "text", json_string(shared_format(setup, &conf))) < 0 ||
        json_object_set_new(setup->reply, "altered",
                            json_string(altered_read(setup, MU_PG_OWNER_USER))) < 0) {
        MU_PG_FAIL(setup, "the value of a setting is not UTF-8; convert the file");
    }
}

static json_t *
values_parse(struct mu_pg_setup *setup, const char *text)
{
    json_t *values = json_object();

    for (char *rest = mu_arena_strdup(setup->arena, text); rest;) {
        const struct mu_pg_setting one =
            mu_pg_syntax_parse_setting(setup->arena, strsep(&rest, "\n"));

        if (*one.name) {
            mu_field_set(values, one.name, json_string(one.value));
        }
    }
    return values;
}

/* A value is not shown, because a command can contain a password. */
static void
differences_list(struct mu_pg_setup *setup, const char *own_text, const char *key)
{
    const bool is_altered = mu_text_equal(key, "altered");
    json_auto_t *wanted = values_parse(setup, mu_field_text_or(source_get(setup), key, ""));
    json_auto_t *own = values_parse(setup, own_text);
    json_auto_t *all = json_copy(wanted);
    const char *name;
    json_t *value;

    (void)json_object_update(all, own);
    json_object_foreach(all, name, value)
    {
        if (json_equal(json_object_get(own, name), json_object_get(wanted, name))) {
            continue;
        }
        if (!is_altered) {
            mu_pg_append(setup, "changes", "%s %s", json_object_get(wanted, name) ? "set" : "reset",
                         name);
        } else if (json_object_get(own, name) && !mu_pg_exists(setup, "standby.signal") &&
                   setup->pid > 0) {
            mu_pg_append(
                setup, "risks",
                "the primary would lose \"ALTER SYSTEM SET %s\"; run the command on node \"%s\", or use --force",
                name, mu_field_text_or(setup->task, "node", ""));
        }
    }
}

void
mu_pg_setup_compare_settings(struct mu_pg_setup *setup)
{
    const struct mu_pg_conf conf = conf_read(setup);

    if (!mu_pg_exists(setup, "global/pg_control")) {
        MU_PG_FAIL(setup, "it has no complete copy of the database yet");
    }
    includes_check(setup);
    start_check(setup, &conf, mu_field_text(source_get(setup), "text"));
    slots_check(setup, mu_field_text_or(source_get(setup), "text", ""));
    differences_list(setup, shared_format(setup, &conf), "text");
    differences_list(setup, altered_read(setup, MU_PG_OWNER_USER), "altered");
    files_reply(setup, &conf);
}

static void
altered_write(struct mu_pg_setup *setup)
{
    const char *wanted = mu_field_text_or(source_get(setup), "altered", "");
    const int lock_fd = mu_pg_conf_lock(setup->pgdata);

    if (lock_fd < 0) {
        MU_PG_FAIL(setup, "cannot lock %s: %s", setup->pgdata, strerror(-lock_fd));
    }
    if (!mu_text_equal(wanted, altered_read(setup, MU_PG_OWNER_USER))) {
        mu_pg_setup_change_file(
            setup, MU_PG_DATA(setup, MU_PG_AUTO_FILE),
            mu_text_make(setup->arena, "%s%s", wanted, altered_read(setup, MU_PG_OWNER_AGENT)),
            "replace");
    }
    (void)close(lock_fd);
}

void
mu_pg_setup_apply_settings(struct mu_pg_setup *setup)
{
    const json_t *files = json_object_get(source_get(setup), "files");
    struct mu_pg_conf conf;
    const char *pending;

    if (!setup->is_source) {
        altered_write(setup);
    }
    conf = conf_read(setup);
    for (size_t i = 0; !setup->is_source && i < conf.files.count; i++) {
        const char *path = conf.files.items[i];

        if (!json_object_get(files, path) &&
            rename(path, mu_text_make(setup->arena, "%s.before-muster", path)) < 0 &&
            errno != ENOENT) {
            MU_PG_FAIL(setup, "cannot rename %s: %s; delete it", path, strerror(errno));
        }
    }
    conf = conf_read(setup);
    start_check(setup, &conf, NULL);
    if (!mu_field_text_equals(source_get(setup), "digests", digests_format(setup, &conf))) {
        MU_PG_FAIL(
            setup,
            "the settings still differ; copy the targets of symbolic links, and included files in other directories, with \"muster cluster copy\"");
    }
    pending = mu_pg_try_query(setup, MU_PG_PENDING_QUERY(""));
    mu_field_set(setup->reply, "pending", json_string(pending));
    if (setup->pid > 0) {
        (void)kill(setup->pid, SIGHUP);
    }
}
