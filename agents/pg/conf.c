/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/pg/conf.h"

#include <errno.h>
#include <fnmatch.h>
#include <glob.h>
#include <libgen.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/array.h"
#include "base/digest.h"
#include "sys/atomic_file.h"
#include "sys/file_io.h"
#include "sys/spawn.h"

enum { FILE_SIZE_MAX = 16 << 20, FILES_MAX = 1000, OUTPUT_SIZE_MAX = 16 << 10 };
enum { CHECK_MS = 30000, LOCK_MS = 10000 };

/* A file that is being read, or waits for its turn. */
struct source {
    const char *path;
    char *rest; /* Null: at its end. */
    bool is_local;
};

struct reader {
    struct mu_pg_conf *conf;
    enum mu_pg_part part;
    MU_VEC(struct source) stack;
    unsigned files_count; /* Bounds a file that includes itself. */
};

static uint64_t
digest_add(uint64_t digest, const char *text)
{
    return 31 * digest + mu_digest_of(text, strlen(text)).low;
}

static const char *
sibling_make(struct mu_arena *arena, const char *path, const char *name)
{
    return *name == '/' ? name
                        : mu_text_make(arena, "%s/%s", dirname(mu_arena_strdup(arena, path)), name);
}

static glob_t
directory_list(struct mu_arena *arena, const char *directory, const char *pattern)
{
    glob_t found = {0};

    (void)glob(mu_text_make(arena, "%s/%s", mu_pg_syntax_escape(arena, directory, "*?["), pattern),
               0, NULL, &found);
    return found;
}

static void
file_push(struct reader *reader, const char *path, bool is_local)
{
    struct mu_pg_conf *conf = reader->conf;
    struct mu_span content;
    const char *text;

    if (reader->files_count++ >= FILES_MAX ||
        mu_file_load(AT_FDCWD, path, FILE_SIZE_MAX, conf->arena, &content) < 0) {
        return;
    }
    path = mu_arena_strdup(conf->arena, path);
    text = (const char *)content.data;
    is_local |= fnmatch(MU_PG_LOCAL_GLOB, path, 0) == 0;
    if (reader->part == MU_PG_PART_ALTERED) {
        text = mu_pg_syntax_select_lines(conf->arena, text, MU_PG_OWNER_USER);
    } else if (!is_local) {
        *mu_vec_add(conf->arena, &conf->files) = path;
    }
    conf->version = digest_add(conf->version, text);
    *mu_vec_add(conf->arena, &reader->stack) =
        (struct source){path, mu_arena_strdup(conf->arena, text), is_local};
}

/* Returns whether 'line' is a directive. */
static bool
include_follow(struct reader *reader, struct source from, struct mu_pg_setting line)
{
    struct mu_arena *arena = reader->conf->arena;
    glob_t found;

    if (!from.is_local &&
        (mu_text_equal(line.name, "include") || mu_text_equal(line.name, "include_dir"))) {
        *mu_vec_add(arena, &reader->conf->needed) = sibling_make(arena, from.path, line.value);
    }
    if (mu_text_equal(line.name, "include") || mu_text_equal(line.name, "include_if_exists")) {
        file_push(reader, sibling_make(arena, from.path, line.value), from.is_local);
        return true;
    }
    if (!mu_text_equal(line.name, "include_dir")) {
        return false;
    }
    found = directory_list(arena, sibling_make(arena, from.path, line.value), "*.conf");
    for (size_t i = found.gl_pathc; i > 0; i--) {
        file_push(reader, found.gl_pathv[i - 1], from.is_local);
    }
    globfree(&found);
    return true;
}

static void
rule_add(struct reader *reader, struct source from, const char *line)
{
    struct mu_pg_conf *conf = reader->conf;
    char *rest = mu_pg_syntax_normalize_rule(conf->arena, line);
    const char *first;

    if (*rest && !from.is_local) {
        conf->digests[MU_PG_PART_ACCESS] = digest_add(conf->digests[MU_PG_PART_ACCESS], rest);
    }
    first = strsep(&rest, " ");
    for (const char *token; (token = strsep(&rest, " ,\""));) {
        if (*token == '@') {
            file_push(reader, sibling_make(conf->arena, from.path, token + 1), from.is_local);
        } else if (*token) {
            (void)include_follow(reader, from, (struct mu_pg_setting){first, token});
        }
    }
}

/* A restore leaves recovery targets behind, which the agent overrides. */
static void
setting_add(struct reader *reader, struct source from, const char *line)
{
    struct mu_pg_conf *conf = reader->conf;
    const struct mu_pg_setting setting = mu_pg_syntax_parse_setting(conf->arena, line);

    if (!*setting.name || include_follow(reader, from, setting) ||
        fnmatch("recovery_target*", setting.name, 0) == 0) {
        return;
    }
    for (size_t i = 0; !from.is_local && i < conf->entries.count; i++) {
        struct mu_pg_conf_entry *one = &conf->entries.items[i];

        one->is_compared &=
            one->part != reader->part || !mu_text_equal(one->setting.name, setting.name);
    }
    *mu_vec_add(conf->arena, &conf->entries) =
        (struct mu_pg_conf_entry){setting, reader->part, !from.is_local, from.is_local};
}

static void
part_read(struct mu_pg_conf *conf, enum mu_pg_part part, const char *path)
{
    struct reader reader = {.conf = conf, .part = part};

    file_push(&reader, path, false);
    while (reader.stack.count > 0) {
        struct source *top = &reader.stack.items[reader.stack.count - 1];
        const char *line = strsep(&top->rest, "\n");

        if (!line) {
            reader.stack.count--;
        } else if (part == MU_PG_PART_ACCESS) {
            rule_add(&reader, *top, line);
        } else {
            setting_add(&reader, *top, line);
        }
    }
}

struct mu_pg_conf
mu_pg_conf_read(struct mu_arena *arena, const char *pgdata, const char *config)
{
    static const char *const access[][2] = {{"hba_file", "pg_hba.conf"},
                                            {"ident_file", "pg_ident.conf"}};
    struct mu_pg_conf conf = {
        .arena = arena,
        .pgdata = pgdata,
        .path = config && *config ? config : mu_text_make(arena, "%s/postgresql.conf", pgdata),
        .digests = {1, 1, 1}};

    part_read(&conf, MU_PG_PART_FILES, conf.path);
    part_read(&conf, MU_PG_PART_ALTERED, mu_text_make(arena, "%s/" MU_PG_AUTO_FILE, pgdata));
    for (size_t i = 0; i < MU_COUNT(access); i++) {
        const char *path = mu_pg_conf_get(&conf, access[i][0]);

        part_read(&conf, MU_PG_PART_ACCESS,
                  sibling_make(arena, conf.path, *path ? path : access[i][1]));
    }
    for (size_t i = 0; i < conf.entries.count; i++) {
        const struct mu_pg_conf_entry *one = &conf.entries.items[i];

        if (one->is_compared) {
            conf.digests[one->part] +=
                digest_add(0, mu_text_make(arena, "%s=%s", one->setting.name, one->setting.value));
        }
    }
    return conf;
}

const char *
mu_pg_conf_get(const struct mu_pg_conf *conf, const char *name)
{
    for (size_t i = conf->entries.count; i > 0; i--) {
        if (mu_text_equal(conf->entries.items[i - 1].setting.name, name)) {
            return conf->entries.items[i - 1].setting.value;
        }
    }
    return "";
}

/* The server locks its data directory before it loads a library, so it gets one of links. */
static bool
scratch_fill(const struct mu_pg_conf *conf, const char *scratch, bool has_auto_file)
{
    glob_t found = directory_list(conf->arena, conf->pgdata, "*");
    bool is_ok = true;

    for (size_t i = 0; is_ok && i < found.gl_pathc; i++) {
        const char *name = strrchr(found.gl_pathv[i], '/') + 1;

        if (fnmatch("postmaster.*", name, 0) != 0 &&
            (has_auto_file || !mu_text_equal(name, MU_PG_AUTO_FILE))) {
            is_ok =
                symlink(found.gl_pathv[i], mu_text_make(conf->arena, "%s/%s", scratch, name)) == 0;
        }
    }
    globfree(&found);
    return is_ok;
}

static void
scratch_remove(struct mu_arena *arena, const char *scratch)
{
    glob_t found = directory_list(arena, scratch, "*");

    for (size_t i = 0; i < found.gl_pathc; i++) {
        (void)unlink(found.gl_pathv[i]);
    }
    globfree(&found);
    (void)rmdir(scratch);
}

static bool
candidate_write(const struct mu_pg_conf *conf, const char *path, const char *text)
{
    const struct mu_atomic_file file = {.directory_fd = AT_FDCWD, .name = path, .mode = 0600};

    for (size_t i = 0; i < conf->entries.count; i++) {
        const struct mu_pg_conf_entry *one = &conf->entries.items[i];

        if (one->is_local) {
            text =
                mu_pg_syntax_set_setting(conf->arena, text, one->setting.name, one->setting.value);
        }
    }
    return mu_atomic_file_replace(&file,
                                  (struct mu_span){(const unsigned char *)text, strlen(text)}) == 0;
}

/* Returns the messages of a failed run, without their prefixes. */
static const char *
server_try(struct mu_arena *arena, const char *bindir, const char *scratch, const char *path,
           const char *option)
{
    const char *const argv[] = {mu_text_make(arena, "%s/postgres", bindir),
                                "-C",
                                "shared_memory_size",
                                "-D",
                                scratch,
                                mu_text_make(arena, "--data-directory=%s", scratch),
                                mu_text_make(arena, "--config-file=%s", path),
                                "--log-destination=stderr",
                                "--lc-messages=C",
                                option,
                                NULL};
    const struct mu_spawn spawn = {.argv = argv,
                                   .options = {.resets_signals = true,
                                               .stdin_fd = MU_SPAWN_NULL,
                                               .stderr_fd = STDOUT_FILENO,
                                               .closes_fds = true,
                                               .directory = "/",
                                               .parent_death_signal = SIGKILL}};
    struct mu_text_buffer output = {.arena = arena};
    struct mu_text_buffer cause = {.arena = arena};

    /* A check that cannot run says nothing about the configuration. */
    if (mu_spawn_exit_status(mu_spawn_capture(
            &spawn, &(struct mu_spawn_limits){CHECK_MS, OUTPUT_SIZE_MAX, true}, &output)) <= 0) {
        return NULL;
    }
    for (const char *line; (line = strsep(&output.data, "\n"));) {
        const char *message = strstr(line, ":  ");

        if (*line && !strstr(line, "skipping missing") && !strstr(line, "lock file") &&
            !(cause.data && strstr(line, "contains errors"))) {
            mu_text_buffer_add(&cause, "%s%s", cause.data ? "; " : "",
                               message ? message + strlen(":  ") : line);
        }
    }
    return cause.data;
}

static const char *
candidate_get(const struct mu_pg_conf *conf, const char *text, const char *name)
{
    return text ? mu_pg_syntax_get_setting(conf->arena, text, name) : mu_pg_conf_get(conf, name);
}

/* Returns the libraries that each session loads. */
static const char *
libraries_list(const struct mu_pg_conf *conf, const char *text)
{
    const char *list = candidate_get(conf, text, "session_preload_libraries");
    char *rest = mu_arena_strdup(conf->arena, candidate_get(conf, text, "local_preload_libraries"));

    for (const char *name; (name = strsep(&rest, ", \""));) {
        if (*name) {
            list = mu_text_make(conf->arena, "%s%s%s%s", list, *list ? "," : "",
                                strchr(name, '/') ? "" : "$libdir/plugins/", name);
        }
    }
    return list;
}

const char *
mu_pg_conf_check(const struct mu_pg_conf *conf, const char *bindir, const char *directory,
                 const char *text)
{
    struct mu_arena *arena = conf->arena;
    char *scratch = mu_text_make(arena, "%s/muster-check.XXXXXX", directory);
    const char *libraries = libraries_list(conf, text);
    const char *cause = NULL;
    const char *path;

    if (access(mu_text_make(arena, "%s/global/pg_control", conf->pgdata), F_OK) < 0 ||
        !mkdtemp(scratch)) {
        return NULL;
    }
    path = text ? mu_text_make(arena, "%s/candidate", scratch) : conf->path;
    if (scratch_fill(conf, scratch, !text) && (!text || candidate_write(conf, path, text))) {
        cause = server_try(arena, bindir, scratch, path, NULL);
        /* Without these, the server starts, but refuses every client. */
        if (!cause && *libraries) {
            cause = server_try(arena, bindir, scratch, path,
                               mu_text_make(arena, "--shared-preload-libraries=%s", libraries));
            cause = cause && strstr(cause, "could not access file") ? cause : NULL;
        }
    }
    scratch_remove(arena, scratch);
    return cause;
}

bool
mu_pg_conf_has_password(struct mu_arena *arena)
{
    const char *home = getenv("HOME");

    return home && access(mu_text_make(arena, "%s/.pgpass", home), R_OK) == 0;
}

int
mu_pg_conf_lock(const char *pgdata)
{
    const int fd = open(pgdata, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    for (int i = 0; fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) < 0 && errno == EWOULDBLOCK; i++) {
        if (i == LOCK_MS) {
            (void)close(fd);
            return -ETIMEDOUT;
        }
        (void)poll(NULL, 0, 1);
    }
    return fd < 0 ? -errno : fd;
}
