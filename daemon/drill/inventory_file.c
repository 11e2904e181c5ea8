/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Examines files, directories and programs, and follows the references in configuration files. */

#include <fnmatch.h>
#include <glob.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "base/digest.h"
#include "daemon/drill/inventory.h"
#include "model/names.h"
#include "sys/nss.h"

enum { HASHED_SIZE_MAX = 256 << 20, NOBODY = 65534, ZFS_MAGIC = 0x2fc12fc1 };

#define DELIMITERS " \t\r\"'=;,()<>"

/* These exist only while a service runs, or depend on its role. */
static const char transient[] = "@(/|/@(run|var/run|var/lock|proc|sys|dev)?(/*)|*/tmp?(/*)|*/"
                                "postgresql.auto.conf|*/recovery.conf|*[$%{}\\\\^]*|//*)";
/* A service creates these itself. */
static const char written[] = "@(*[./_]@(log|pid|lock|sock|socket|state|out|err)|/var/log/*.*)";
static const char configuration[] =
    "@(/etc/*|/usr/local/etc/*|*.@(conf|cfg|cnf|cf|ini|xml|yaml|yml|toml|properties|pem|crt|cer|key))";
static const char per_host[] =
    "@(/etc/@(passwd|shadow|group|hosts|hostname|machine-id|fstab|mtab|resolv.conf|krb5.keytab|ssh/"
    "ssh_host_*|iscsi/initiatorname.iscsi)|*snakeoil*)";
/* In Apache, nginx and HAProxy, the path after one of these words is part of a URL. */
static const char before_url[] =
    "@(Location|?(Script)Alias|ProxyPass*|Redirect*|^~|~|rewrite|path_beg|uri)";
/* Their content refers to no file that a start needs. */
static const char opaque[] = "*@(.pem|.crt|.key|/systemd/*|/init.d/*)";

bool
mu_inventory_matches(const char *path, const char *pattern)
{
    return fnmatch(pattern, path, FNM_EXTMATCH) == 0;
}

void
mu_inventory_set_digest(json_t *subject, const char *field, struct mu_digest digest)
{
    char text[MU_DIGEST_TEXT_SIZE];

    mu_digest_to_text(digest, text);
    mu_drill_set_text(subject, field, text);
}

static void
bytes_hash(json_t *subject, const char *path, const struct stat *status)
{
    int fd = status->st_size <= HASHED_SIZE_MAX ? mu_inventory_open_file(path) : -1;
    FILE *file = fd >= 0 ? fdopen(fd, "r") : NULL;
    struct mu_digest digest = {0};
    char chunk[2048];

    if (!file) {
        mu_drill_set_text(subject, "skipped", "is unreadable or larger than 256 MiB");
        return;
    }
    for (size_t size; (size = fread(chunk, 1, sizeof(chunk), file)) > 0;) {
        digest = mu_digest_join(digest, mu_digest_of(chunk, size));
    }
    (void)fclose(file);
    mu_inventory_set_digest(subject, "digest", digest);
}

/* Returns the next line that is neither empty nor a comment, without its indentation. */
static char *
line_next(char **text)
{
    for (char *line; (line = strsep(text, "\n"));) {
        line += strspn(line, " \t\r");
        if (*line && *line != '#' && *line != ';' && !strstr(line, "# added by pgsql RA")) {
            return line;
        }
    }
    return NULL;
}

struct mu_digest
mu_inventory_hash_without_node(const struct mu_inventory *inventory, struct mu_digest digest,
                               const char *data, size_t size)
{
    const char *node = mu_drill_get_text(inventory->task, "node");
    const char *end = data + size;

    for (const char *name; *node && (name = memmem(data, (size_t)(end - data), node, strlen(node)));
         data = name + strlen(node)) {
        digest = mu_digest_join(digest, mu_digest_of(data, (size_t)(name - data)));
    }
    return mu_digest_join(digest, mu_digest_of(data, (size_t)(end - data)));
}

static void
lines_hash(const struct mu_inventory *inventory, json_t *subject, char *text)
{
    struct mu_digest digest = {0};
    struct mu_digest neutral = {0};

    for (const char *line; (line = line_next(&text));) {
        digest = mu_digest_join(digest, mu_digest_of(line, strlen(line)));
        neutral = mu_inventory_hash_without_node(inventory, neutral, line, strlen(line));
    }
    mu_inventory_set_digest(subject, "digest", digest);
    mu_inventory_set_digest(subject, "neutral", neutral);
}

/* Records what every kind of path has. Returns whether it exists. */
static bool
path_examine(struct mu_inventory *inventory, json_t *subject, const char *path, struct stat *status)
{
    struct mu_nss_user user;
    struct statfs system;
    const char *group;
    char *real = mu_arena_new(inventory->arena, char, PATH_MAX);

    if (stat(path, status) < 0) {
        return false;
    }
    mu_field_set(subject, "exists", json_true());
    if (realpath(path, real) && !mu_text_equal(real, path)) {
        mu_drill_set_text(subject, "real", real);
    }
    /* The configuration does not state where the datasets of a ZFS pool are mounted. */
    if (statfs(path, &system) == 0 && system.f_type == ZFS_MAGIC) {
        mu_field_set(subject, "pooled", json_true());
    }
    mu_drill_set_text(subject, "owner",
                      mu_nss_find_uid(status->st_uid, &user)
                          ? user.name
                          : mu_text_make(inventory->arena, "%u", (unsigned)status->st_uid));
    mu_drill_set_text(subject, "group",
                      mu_nss_find_gid(status->st_gid, &group)
                          ? group
                          : mu_text_make(inventory->arena, "%u", (unsigned)status->st_gid));
    mu_drill_set_text(subject, "mode",
                      mu_text_make(inventory->arena, "%04o", (unsigned)status->st_mode & 07777));
    return true;
}

static void
directory_examine(json_t *subject, const char *path)
{
    struct statvfs space;

    mu_field_set(subject, "directory", json_true());
    mu_field_set(subject, "tolerable", json_true());
    if (statvfs(path, &space) < 0) {
        return;
    }
    if (space.f_flag & ST_RDONLY) {
        mu_drill_set_text(subject, "fault", "is on a read-only file system");
    } else if ((space.f_blocks > 0 && space.f_bavail == 0) ||
               (space.f_files > 0 && space.f_favail == 0)) {
        mu_drill_set_text(subject, "fault", "is on a full file system");
        mu_drill_set_text(subject, "risk", "is on a full file system");
    }
}

static void
subject_enqueue(struct mu_inventory *inventory, json_t *subject)
{
    *mu_vec_add(inventory->arena, &inventory->pending) =
        (struct mu_inventory_pending){subject, inventory->base};
}

json_t *
mu_inventory_add_file(struct mu_inventory *inventory, const char *path, enum mu_drill_need need,
                      bool is_configuration)
{
    json_t *subject = mu_inventory_add_subject(inventory, "file", path, need);
    struct stat status;
    size_t size;
    char *text;

    if (subject && mu_inventory_skip_automount(inventory, "file", path)) {
        return NULL;
    }
    if (!subject || !path_examine(inventory, subject, path, &status)) {
        return subject;
    }
    if (S_ISDIR(status.st_mode)) {
        directory_examine(subject, path);
        if (is_configuration) {
            subject_enqueue(inventory, subject);
        }
    } else if (S_ISREG(status.st_mode) && is_configuration &&
               !mu_inventory_matches(path, per_host) &&
               !mu_inventory_matches(mu_drill_get_text(subject, "real"), "/@(proc|sys)/*")) {
        text = mu_inventory_read_file(inventory, path, &size);
        if (!text || strlen(text) != size) {
            bytes_hash(subject, path, &status);
            return subject;
        }
        mu_inventory_record_pem(inventory, path, text);
        lines_hash(inventory, subject, text);
        if (!mu_inventory_matches(path, opaque)) {
            subject_enqueue(inventory, subject);
        }
    } else if (S_ISREG(status.st_mode)) {
        /* A running service takes over its data files, as libvirt does with images. */
        (void)json_object_del(subject, "owner");
        (void)json_object_del(subject, "group");
        (void)json_object_del(subject, "mode");
    }
    return subject;
}

/* Returns where the program 'name' is or would be. */
static const char *
program_locate(struct mu_inventory *inventory, const char *name)
{
    static const char *const directories[] = {"/usr/local/sbin", "/usr/local/bin", "/usr/sbin",
                                              "/usr/bin",        "/sbin",          "/bin"};
    const char *found = name;

    for (size_t i = 0; *name != '/' && i < sizeof(directories) / sizeof(directories[0]); i++) {
        found = mu_text_make(inventory->arena, "%s/%s", directories[i], name);
        if (access(found, F_OK) == 0) {
            break;
        }
    }
    return found;
}

/* 'line' follows "#!". With env, the service might have its own PATH. */
static void
interpreter_examine(struct mu_inventory *inventory, json_t *subject, char *line)
{
    char *rest = NULL;
    const char *name = strtok_r(line, " \t", &rest);
    bool is_searched = name && mu_inventory_matches(name, "*/env");

    while (is_searched && name && mu_inventory_matches(name, "@(*/env|-*|*=*)")) {
        name = strtok_r(NULL, " \t", &rest);
    }
    if (name && access(program_locate(inventory, name), X_OK) < 0) {
        mu_drill_set_text(subject, "fault", "its interpreter is not installed");
        mu_drill_set_text(subject, "detail", name);
        mu_field_set(subject, "tolerable", json_boolean(is_searched));
    }
}

/* ldd runs the dynamic loader on the program, which root must not do with a foreign file. */
static void
program_dependencies_examine(struct mu_inventory *inventory, json_t *subject, const char *path)
{
    const struct mu_spawn_user nobody = {NOBODY, NOBODY};
    const struct mu_spawn ldd = {
        .argv = (const char *[]){"ldd", path, NULL},
        .envp = mu_spawn_environment(
            inventory->arena, (char *[]){mu_arena_strdup(inventory->arena, "LC_ALL=C"), NULL}),
        .options = {.stderr_fd = STDOUT_FILENO, .user = geteuid() == 0 ? &nobody : NULL}};
    char *text = mu_inventory_read_file(inventory, path, NULL);

    if (text && strncmp(text, "#!", 2) == 0) {
        text[strcspn(text, "\n")] = '\0';
        interpreter_examine(inventory, subject, text + 2);
        return;
    }
    if (mu_inventory_run_program(inventory, ldd, &text) != 0 &&
        !strstr(text, "not a dynamic executable")) {
        mu_inventory_add_skipped(inventory, "program",
                                 mu_text_make(inventory->arena, "%s (libraries)", path),
                                 "an unprivileged user cannot run ldd on it");
    }
    for (const char *line; (line = line_next(&text));) {
        if (strstr(line, "=> not found") || mu_inventory_matches(line, "*: version * not found*")) {
            mu_drill_set_text(subject, "fault", "a shared library is not installed");
            mu_drill_set_text(subject, "detail", line);
            mu_field_set(subject, "tolerable", json_true());
        }
    }
}

void
mu_inventory_add_program(struct mu_inventory *inventory, const char *name, enum mu_drill_need need)
{
    json_t *subject = mu_inventory_add_subject(inventory, "program", name, need);
    const char *path = program_locate(inventory, name);
    struct stat status;

    if (!subject || mu_inventory_skip_automount(inventory, "program", name) ||
        !path_examine(inventory, subject, path, &status) || S_ISDIR(status.st_mode)) {
        return;
    }
    if (S_ISREG(status.st_mode)) {
        bytes_hash(subject, path, &status);
    }
    if (!S_ISREG(status.st_mode) || access(path, X_OK) < 0) {
        mu_drill_set_text(subject, "fault", "is not executable");
        /* An argument such as bin/app.jar is only read. */
        mu_field_set(subject, "tolerable", json_boolean(need < MU_DRILL_NEED_REQUIRED));
        return;
    }
    program_dependencies_examine(inventory, subject, path);
}

static void
pid_file_read(struct mu_inventory *inventory, const char *path)
{
    const char *text = mu_inventory_read_file(inventory, path, NULL);
    long pid = text ? strtol(text, NULL, 10) : 0;

    if (pid > 1 && pid < INT_MAX) {
        *mu_vec_add(inventory->arena, &inventory->pids) = (pid_t)pid;
    }
}

static void
glob_matches_add(struct mu_inventory *inventory, const char *pattern)
{
    glob_t found = {0};

    (void)glob(pattern, GLOB_BRACE, NULL, &found);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        const char *path = found.gl_pathv[i];

        if (mu_inventory_matches(path, "*.pid")) {
            pid_file_read(inventory, path);
        } else if (!mu_inventory_matches(path, transient) &&
                   mu_inventory_matches(path, configuration)) {
            mu_field_set(mu_inventory_add_file(inventory, path, MU_DRILL_NEED_NAMED, true),
                         "matched", json_true());
        }
    }
    globfree(&found);
}

void
mu_inventory_add_path(struct mu_inventory *inventory, const char *path, enum mu_drill_need need)
{
    const bool is_wanted = json_object_get(json_object_get(inventory->task, "wanted"),
                                           mu_text_make(inventory->arena, "file %s", path)) != NULL;
    struct stat status;

    if (mu_inventory_skip_automount(inventory, "file", path)) {
        return;
    }
    if (mu_inventory_matches(path, "*.pid")) {
        pid_file_read(inventory, path);
    }
    /* Other files, such as DRBD's, also name the devices of other nodes. */
    if (mu_inventory_matches(path, "/dev/!(shm*|null|log|std*|fd/*|pts/*)") &&
        (!inventory->origin || mu_inventory_matches(inventory->origin, "*.xml"))) {
        mu_inventory_add_device(inventory, path, need);
    }
    if (mu_inventory_matches(path, transient)) {
        mu_inventory_record_run_dirs(inventory, path);
        if (inventory->origin && !is_wanted && mu_inventory_matches(path, "?(/var)/run/+([!./])") &&
            stat(path, &status) < 0) {
            mu_inventory_add_skipped(inventory, "file", path,
                                     "not found, but the start might create it");
        }
        return;
    }
    if (mu_inventory_matches(path, written)) {
        const char *parent = dirname(mu_arena_strdup(inventory->arena, path));

        mu_field_set(mu_inventory_add_file(inventory, parent, need, false), "logs",
                     json_boolean(mu_inventory_matches(path, "*log")));
    } else if (strchr(path, '*')) {
        glob_matches_add(inventory, path);
    } else if (mu_inventory_matches(path, "*@(bin|/libexec)/?*")) {
        mu_inventory_add_program(inventory, path, need);
    } else if (stat(path, &status) == 0) {
        (void)mu_inventory_add_file(inventory, path, need,
                                    S_ISDIR(status.st_mode)
                                        ? !inventory->origin && strchr(path + 1, '/')
                                        : mu_inventory_matches(path, configuration));
    } else if (!inventory->origin || is_wanted) {
        /* Any other text with a slash is no path, and must not leave the node. A service might
         * create a data file itself. */
        (void)mu_inventory_add_file(
            inventory, path,
            mu_inventory_matches(path, configuration) ||
                    mu_inventory_matches(path, "*.@(so|jar|py|sh|img|qcow2|iso)")
                ? need
                : MU_DRILL_NEED_POSSIBLE,
            false);
    }
}

/* Unlike the directories that a service writes to, a document root needs content. */
static void
document_root_examine(struct mu_inventory *inventory, const char *path)
{
    json_t *subject =
        json_object_get(inventory->subjects, mu_text_make(inventory->arena, "file %s", path));
    glob_t found = {0};

    if (mu_field_is_true(subject, "directory")) {
        int error = glob(mu_text_make(inventory->arena, "%s/*", path), GLOB_NOSORT, NULL, &found);

        mu_field_set(subject, "empty", json_boolean(error == GLOB_NOMATCH));
        globfree(&found);
    }
}

/* Adds one path, or each of a list such as a class path. */
static void
path_list_add(struct mu_inventory *inventory, const char *list, enum mu_drill_need need)
{
    for (const char *end; (end = strstr(list, ":/")); list = end + 1) {
        /* An entry of a search path might be unused. */
        need = MU_DRILL_NEED_POSSIBLE;
        mu_inventory_add_path(inventory,
                              mu_arena_strndup(inventory->arena, list, (size_t)(end - list)), need);
    }
    mu_inventory_add_path(inventory, list, need);
}

/* Handles what the setting 'keyword' implies about the absolute 'path'. */
static void
setting_examine(struct mu_inventory *inventory, const char *keyword, const char *path)
{
    if (fnmatch("?(*[._-]|error|custom|transfer)@(cache|temp|tmp|log)?(s|dir|file|root|[._-]*)",
                keyword, FNM_EXTMATCH | FNM_CASEFOLD) == 0) {
        mu_inventory_record_data(inventory, path, MU_DRILL_USE_SCRATCH);
    } else if (mu_text_equal(keyword, "crt") && !inventory->needs_automount) {
        /* HAProxy loads all certificates of a directory, and the key beside a certificate. */
        glob_matches_add(inventory, mu_text_make(inventory->arena, "%s{%s*,.ke[y]}", path,
                                                 mu_inventory_matches(path, "*/") ? "" : "/"));
    } else if (!mu_inventory_matches(keyword, before_url) &&
               !mu_inventory_matches(path, configuration) && !mu_inventory_matches(path, written) &&
               !mu_inventory_matches(path, "*@(bin|/libexec)?(/*)")) {
        mu_inventory_record_data(inventory, path, MU_DRILL_USE_READ);
    }
}

void
mu_inventory_add_paths(struct mu_inventory *inventory, const char *text, enum mu_drill_need need)
{
    char *rest = mu_arena_strdup(inventory->arena, text);
    const bool was_advisory = inventory->is_advisory;
    const char *keyword = "";
    const char *before_keyword = "";

    for (const char *word; (word = strsep(&rest, DELIMITERS)) && *word != '#';) {
        bool is_include = fnmatch("?(!)include*", keyword, FNM_EXTMATCH | FNM_CASEFOLD) == 0;

        if (!*word) {
            continue;
        }
        if ((is_include || mu_inventory_matches(keyword, "ssl_certificate?(_key)")) &&
            inventory->base) {
            inventory->is_advisory |= !is_include && *word != '/';
            word = mu_text_make(inventory->arena, "%s%s%s%s", *word == '/' ? "" : inventory->base,
                                *word == '/' ? "" : "/", word,
                                mu_inventory_matches(keyword, "*dir") ? "/*.c*nf" : "");
        }
        if (*word == '/' && !mu_text_equal(keyword, "location")) {
            path_list_add(inventory, word,
                          mu_inventory_matches(keyword, "*@(Optional|if_exists)")
                              ? MU_DRILL_NEED_POSSIBLE
                              : need);
            inventory->is_advisory = true;
            setting_examine(inventory, keyword, word);
        }
        inventory->is_advisory = was_advisory;
        if (mu_names_is_among(keyword, "root DocumentRoot")) {
            document_root_examine(inventory, word);
        }
        if (*word == '/' && !mu_inventory_matches(word, transient) &&
            (mu_names_is_among(keyword, "root DocumentRoot alias server.document-root") ||
             mu_names_is_among(before_keyword, "Alias ScriptAlias"))) {
            *mu_vec_add(inventory->arena, &inventory->served) = word;
        }
        if (strncmp(keyword, "lc_", strlen("lc_")) == 0 && mu_inventory_matches(word, "??_??.*")) {
            mu_inventory_add_locale(inventory, word, need);
        }
        mu_inventory_add_if_in_hosts(inventory, word);
        before_keyword = keyword;
        keyword = word;
    }
}

void
mu_inventory_add_referenced(struct mu_inventory *inventory)
{
    struct mu_arena *arena = inventory->arena;

    for (size_t i = 0; i < inventory->pending.count; i++) {
        const struct mu_inventory_pending next = inventory->pending.items[i];
        char *path = mu_arena_strdup(arena, mu_drill_get_text(next.subject, "name"));
        const char *real = mu_drill_get_text(next.subject, "real");
        char *text = mu_inventory_read_file(inventory, path, NULL);

        inventory->origin = *real ? real : path;
        if (mu_field_is_true(next.subject, "directory")) {
            inventory->base = path;
            glob_matches_add(inventory, mu_text_make(arena, "%s/*.{conf,cfg,cnf,pid}", path));
            continue;
        }
        inventory->base = next.base ? next.base : dirname(mu_arena_strdup(arena, path));
        for (const char *line; (line = line_next(&text));) {
            mu_inventory_add_paths(inventory, line, MU_DRILL_NEED_NAMED);
        }
    }
    inventory->pending.count = 0;
    inventory->origin = NULL;
    inventory->base = NULL;
}
