/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Rewinds or copies the data of a standby.
 *
 * A copy first renames each directory that holds the old data. It deletes only its own incomplete
 * output, and, once it is complete, old data that the policy has not asked to keep. */

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <glob.h>
#include <inttypes.h>
#include <libgen.h>
#include <limits.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "agents/pg/agent.h"
#include "base/array.h"
#include "base/digest.h"
#include "base/vec.h"

#define LABEL "muster standby"
#define OLD_SUFFIX ".replaced"

enum { SHUTDOWN_MS = 600000, POLL_MS = 200, SILENCE_MS = 3600000, RESERVE_BYTES = 64 << 20 };

/* The data directory, a tablespace, or a WAL directory. */
struct location {
    const char *path;
    uint64_t size;    /* On the primary. */
    bool is_linked;   /* The local data uses it. */
    bool is_obsolete; /* The primary does not. */
};

struct copy {
    MU_VEC(struct location) locations; /* The data directory is the last. */
    const char *wal;                   /* Empty: within the data directory. */
    bool is_partial;                   /* The locations hold an incomplete copy. */
};

/* ---- The tools ---- */

struct output {
    char line[400];
    char error[400];
    size_t length;
};

static void
line_note(struct mu_pg_agent *agent, struct output *output)
{
    const char *percent = strstr(output->line, " kB (");

    mu_pg_storage_note_progress();
    if (percent) {
        agent->percent = (int)strtol(percent + strlen(" kB ("), NULL, 10);
    } else if (output->length > 0) {
        mu_pg_log(agent, "%s", output->line);
        if (!strstr(output->error, "error: ") && !strstr(output->line, "waiting for checkpoint")) {
            memcpy(output->error, output->line, sizeof(output->error));
        }
    }
    output->line[output->length = 0] = '\0';
}

/* The WAL receiver of a killed pg_basebackup lives on, and keeps the pipe open. */
static bool
output_await(struct mu_pg_agent *agent, int fd, pid_t pid)
{
    const int64_t deadline_ms = mu_clock_now().ms + SILENCE_MS;

    while (poll(&(struct pollfd){fd, POLLIN, 0}, 1, POLL_MS) <= 0) {
        siginfo_t child = {0};

        if (waitid(P_PID, (id_t)pid, &child, WEXITED | WNOHANG | WNOWAIT) == 0 &&
            child.si_pid != 0) {
            return mu_pg_process_kill_tools(agent);
        }
        if (!agent->on_wait(agent)) {
            return mu_pg_fail(agent, "the primary has changed");
        }
        if (mu_clock_now().ms > deadline_ms) {
            return mu_pg_fail(agent, "timed out");
        }
    }
    return true;
}

/* Returns true at the end of the output. */
static bool
output_follow(struct mu_pg_agent *agent, int fd, pid_t pid, struct output *output)
{
    while (output_await(agent, fd, pid)) {
        char chunk[256];
        const ssize_t size = read(fd, chunk, sizeof(chunk));

        if (size <= 0) {
            return true;
        }
        for (ssize_t i = 0; i < size; i++) {
            if (chunk[i] == '\n' || chunk[i] == '\r') {
                line_note(agent, output);
            } else if (output->length + 1 < sizeof(output->line)) {
                output->line[output->length++] = chunk[i];
                output->line[output->length] = '\0';
            }
        }
    }
    return false;
}

static bool
tool_run(struct mu_pg_agent *agent, const char *state, const char **argv)
{
    struct mu_spawn spawn = mu_pg_prepare_tool(agent, argv);
    struct output output = {.error = "it was killed"};
    const char *name = argv[0];
    bool has_ended;
    int fds[2];
    int status;
    pid_t pid;

    if (pipe2(fds, O_CLOEXEC) < 0) {
        return mu_pg_fail(agent, "cannot run %s: %s", name, strerror(errno));
    }
    spawn.options.stdout_fd = fds[1];
    spawn.options.directory = agent->run_directory;
    agent->repair_state = state;
    agent->percent = 0;
    pid = agent->on_wait(agent) ? mu_spawn_start(&spawn, NULL) : -ECANCELED;
    (void)close(fds[1]);
    has_ended = output_follow(agent, fds[0], pid, &output);
    (void)close(fds[0]);
    status = mu_spawn_wait(pid, has_ended ? MU_PG_TOOL_MS : 1);
    agent->repair_state = NULL;
    return (mu_pg_process_kill_tools(agent) && status == 0) ||
           mu_pg_fail(agent, "%s failed: %s", name,
                      !has_ended   ? agent->error.text
                      : status < 0 ? strerror(-status)
                                   : output.error);
}

static bool
data_mark(struct mu_pg_agent *agent, enum mu_pg_data data, uint64_t mark)
{
    struct mu_pg_local local = agent->facts.local;

    local.data = data;
    local.mark = mark;
    local.may_write = false;
    return mu_pg_save_local(agent, &local);
}

/* Both tools replace the node's configuration and keys with the primary's. These wait in the
 * state directory meanwhile. */
static bool
own_file_copy(struct mu_pg_agent *agent, const char *from, const char *name, const char *to)
{
    const char *path = mu_pg_make_path(agent, from, name);
    char *target = mu_arena_new(agent->arena, char, PATH_MAX + 1);
    const char *text;

    (void)mkdir(dirname(mu_pg_make_path(agent, to, name)), 0750);
    if (readlink(path, target, PATH_MAX) > 0) {
        path = mu_pg_make_path(agent, to, name);
        (void)unlink(path);
        return symlink(target, path) == 0 ||
               mu_pg_fail(agent, "cannot create %s: %s", path, strerror(errno));
    }

    text = mu_pg_read_file(agent, from, name);
    if (text && to == agent->params.pgdata && mu_text_equal(name, MU_PG_AUTO_FILE)) {
        const char *copied = mu_pg_read_file(agent, to, name);

        text = mu_pg_syntax_merge_settings(agent->arena, copied ? copied : "", text);
    }
    return !text || mu_pg_write_file(agent, to, name, text);
}

/* If 'to' is null, deletes those that the state directory has. */
static bool
own_files_copy(struct mu_pg_agent *agent, const char *from, const char *to)
{
    const char *pattern = mu_pg_make_path(agent, mu_pg_syntax_escape(agent->arena, from, "*?[{"),
                                          "{,*/}*.{conf,crl,crt,key,pem}");
    glob_t found = {0};
    bool is_ok = true;

    (void)glob(pattern, GLOB_BRACE, NULL, &found);
    for (size_t i = 0; is_ok && i < found.gl_pathc; i++) {
        const char *name = found.gl_pathv[i] + strlen(from) + 1;
        struct stat status;

        if (strchr(name, '/') && lstat(dirname(mu_pg_make_path(agent, from, name)), &status) == 0 &&
            S_ISLNK(status.st_mode)) {
            continue;
        }
        if (!to && lstat(mu_pg_make_path(agent, agent->state_directory, name), &status) == 0) {
            (void)unlink(found.gl_pathv[i]);
        } else if (to) {
            is_ok = own_file_copy(agent, from, name, to);
        }
    }
    globfree(&found);
    return is_ok;
}

static bool
repair_begin(struct mu_pg_agent *agent, enum mu_pg_data data, uint64_t mark)
{
    const struct mu_pg_facts *facts = &agent->facts;

    return (facts->local.data >= MU_PG_REWINDING || facts->server.directory != MU_PG_DATABASE ||
            facts->server.system_id != facts->cluster.record.system_id ||
            own_files_copy(agent, agent->params.pgdata, agent->state_directory)) &&
           data_mark(agent, data, mark);
}

static bool
repair_finish(struct mu_pg_agent *agent, const struct mu_pg_step *step)
{
    return own_files_copy(agent, agent->state_directory, agent->params.pgdata) &&
           mu_pg_server_seal(agent) && mu_pg_save_local(agent, &step->local) &&
           own_files_copy(agent, agent->state_directory, NULL);
}

/* The data is not touched for a repair that cannot begin. */
static bool
source_check(struct mu_pg_agent *agent, const char *options)
{
    PGconn *connection = mu_pg_sql_connect(agent, mu_pg_server_make_conninfo(agent), options);
    const int remote = PQserverVersion(connection) / 10000;
    const int local = connection ? mu_pg_server_get_version(agent) : 0;

    PQfinish(connection);
    if (local == 0) {
        return mu_pg_fail(agent, "cannot replicate: %s", agent->error.text);
    }
    return local == remote ||
           mu_pg_fail(agent,
                      "the primary runs PostgreSQL %d, but %s has version %d; install "
                      "version %d",
                      remote, agent->params.bindir, local, remote);
}

/* ---- Rewind ---- */

bool
mu_pg_repair_rewind(struct mu_pg_agent *agent, const struct mu_pg_step *step)
{
    const struct mu_pg_server_facts *server = &agent->facts.server;
    const char *argv[] = {
        "pg_rewind",
        "--progress",
        "--no-ensure-shutdown",
        "-D",
        agent->params.pgdata,
        "--source-server",
        mu_text_make(agent->arena, "%s options=-cjit=off", mu_pg_server_make_conninfo(agent)),
        NULL};
    const bool reads_checkpoint_timeline = PQserverVersion(agent->sql) < 160000;
    const char *control;

    if (!source_check(agent, "") || !mu_pg_process_stop_server(agent, SHUTDOWN_MS)) {
        return false;
    }
    control = mu_pg_server_read_control(agent);
    if (!control || !strstr(control, " shut down")) {
        return mu_pg_fail(agent, "cannot rewind: the server has not shut down cleanly");
    }
    if (reads_checkpoint_timeline && server->checkpoint_timeline != server->timeline) {
        struct mu_pg_step copy = *step;

        copy.local.data = MU_PG_COPIED;
        return mu_pg_repair_copy(agent, &copy);
    }
    /* pg_rewind fails at a file that is read-only or a link. */
    return repair_begin(agent, MU_PG_REWINDING, server->checkpoint) &&
           own_files_copy(agent, agent->params.pgdata, NULL) &&
           tool_run(agent, "rewinding", argv) && repair_finish(agent, step);
}

/* ---- Copy ---- */

static const char *
path_resolve(struct mu_pg_agent *agent, const char *path)
{
    const char *resolved = realpath(path, mu_arena_new(agent->arena, char, PATH_MAX));

    return resolved ? resolved : path;
}

static void
location_add(struct mu_pg_agent *agent, struct copy *copy, struct location location)
{
    struct location *found;

    location.path = path_resolve(agent, location.path);
    found = MU_FIND(one, copy->locations.items, copy->locations.count,
                    mu_text_equal(one->path, location.path));
    if (found) {
        found->is_linked |= location.is_linked;
    } else {
        *mu_vec_add(agent->arena, &copy->locations) = location;
    }
}

/* The link to a separate WAL directory is gone after an interrupted copy, so a file keeps it. */
static bool
wal_find(struct mu_pg_agent *agent, struct copy *copy)
{
    const char *path = mu_pg_make_path(agent, agent->params.pgdata, "pg_wal");
    struct stat status;
    const bool exists = lstat(path, &status) == 0;

    copy->wal = !exists                   ? mu_pg_read_file(agent, agent->state_directory, "waldir")
                : S_ISLNK(status.st_mode) ? path_resolve(agent, path)
                                          : "";
    if (copy->wal && *copy->wal) {
        location_add(agent, copy, (struct location){.path = copy->wal, .is_linked = exists});
    }
    return copy->wal && mu_pg_write_file(agent, agent->state_directory, "waldir", copy->wal);
}

/* The inodes show whether an administrator has put other directories in their places. */
static uint64_t
mark_make(struct mu_pg_agent *agent, const struct copy *copy)
{
    const char *text = "";

    for (size_t i = 0; i < copy->locations.count; i++) {
        const struct location *one = &copy->locations.items[i];
        struct stat status;

        if (!one->is_obsolete && stat(one->path, &status) == 0) {
            text = mu_text_make(agent->arena, "%s %ju", text, (uintmax_t)status.st_ino);
        }
    }
    return mu_digest_of(text, strlen(text)).low;
}

/* pg_basebackup writes the label first. */
static bool
is_partial(struct mu_pg_agent *agent, const struct copy *copy)
{
    const char *label = mu_pg_read_file(agent, agent->params.pgdata, "backup_label");

    return agent->facts.local.data == MU_PG_COPYING &&
           agent->facts.local.mark == mark_make(agent, copy) && label &&
           (*label ? strstr(label, "LABEL: " LABEL "\n") != NULL
                   : !mu_pg_has_file(agent, agent->params.pgdata, "base"));
}

static bool
locations_list(struct mu_pg_agent *agent, struct copy *copy)
{
    const char *pgdata = agent->params.pgdata;
    const struct mu_pg_rows rows = mu_pg_sql_query(
        agent, &agent->source, SHUTDOWN_MS,
        "SELECT pg_tablespace_location(oid), pg_tablespace_size(oid) FROM pg_tablespace ORDER BY 1");
    uint64_t size = 0;
    glob_t links = {0};

    for (int i = 0; i < rows.count; i++) {
        const struct location one = {rows.items[i][0], strtoull(rows.items[i][1], NULL, 10), false,
                                     false};

        if (*one.path == '/') {
            location_add(agent, copy, one);
        } else {
            size += one.size;
        }
    }
    (void)glob(mu_pg_make_path(agent, pgdata, "pg_tblspc/*"), 0, NULL, &links);
    for (size_t i = 0; i < links.gl_pathc; i++) {
        struct stat status;

        if (lstat(links.gl_pathv[i], &status) == 0 && S_ISLNK(status.st_mode) &&
            stat(links.gl_pathv[i], &status) == 0) {
            location_add(
                agent, copy,
                (struct location){mu_arena_strdup(agent->arena, links.gl_pathv[i]), 0, true, true});
        }
    }
    globfree(&links);
    if (!rows.items || !wal_find(agent, copy)) {
        return false;
    }
    location_add(agent, copy, (struct location){pgdata, size, true, false});
    copy->is_partial = is_partial(agent, copy);
    return true;
}

static int
entry_delete(const char *path, const struct stat *status, int type, struct FTW *walk)
{
    (void)status;
    (void)type;
    mu_pg_supervisor_write_heartbeat();
    return walk->level > 0 ? remove(path) : 0;
}

static bool
directory_clear(struct mu_pg_agent *agent, const char *path)
{
    return nftw(path, entry_delete, 16, FTW_DEPTH | FTW_PHYS | FTW_MOUNT) == 0 || errno == ENOENT ||
           mu_pg_fail(agent, "cannot delete the files in %s: %s", path, strerror(errno));
}

static dev_t
device_find(const char *path)
{
    struct stat status;

    return stat(path, &status) == 0 ? status.st_dev : 0;
}

static bool
location_check(struct mu_pg_agent *agent, const struct copy *copy, const struct location *location)
{
    const char *path = location->path;
    const char *parent = dirname(mu_arena_strdup(agent->arena, path));
    const uint64_t free_bytes = mu_pg_server_get_free_bytes(path);
    uint64_t needed = RESERVE_BYTES;

    if (!mu_pg_server_is_empty(path) &&
        (!location->is_linked || device_find(path) != device_find(parent) ||
         faccessat(AT_FDCWD, parent, W_OK, AT_EACCESS) < 0)) {
        return mu_pg_fail(agent, "cannot copy the database: %s %s; move its contents away", path,
                          location->is_linked ? "cannot be renamed" : "is not empty");
    }
    for (size_t i = 0; i < copy->locations.count; i++) {
        const struct location *one = &copy->locations.items[i];

        needed += device_find(one->path) == device_find(path) ? one->size : 0;
    }
    return free_bytes >= needed ||
           mu_pg_fail(agent,
                      "cannot copy the database: %s needs %" PRIu64 " MB of free space; "
                      "free some, or move the old data away",
                      path, (needed >> 20) + 1);
}

static bool
location_prepare(struct mu_pg_agent *agent, const struct copy *copy, const char *path)
{
    if (mkdir(path, 0700) < 0 && errno != EEXIST) {
        return mu_pg_fail(agent,
                          "cannot copy the database: cannot create %s: %s; create it for user %s",
                          path, strerror(errno), agent->params.user);
    }
    return !copy->is_partial || directory_clear(agent, path);
}

static bool
location_move(struct mu_pg_agent *agent, const char *path, const char *suffix)
{
    const char *target = mu_text_make(agent->arena, "%s%s", path, suffix);

    if (mu_pg_server_is_empty(path)) {
        (void)chmod(path, 0700);
        return true;
    }
    mu_pg_log(agent, "renaming %s to %s", path, target);
    if (mu_text_equal(suffix, OLD_SUFFIX) && !directory_clear(agent, target)) {
        return false;
    }
    return (rename(path, target) == 0 && mkdir(path, 0700) == 0 &&
            mu_pg_sync_file(agent, path, "..")) ||
           mu_pg_fail(agent, "cannot rename %s: %s; move its contents away", path, strerror(errno));
}

static const char *
suffix_choose(struct mu_pg_agent *agent, const struct mu_pg_step *step)
{
    const struct mu_pg_facts *facts = &agent->facts;
    const time_t now = (time_t)facts->wall_s;
    struct tm fields;
    char date[32];

    (void)strftime(date, sizeof(date), "%Y%m%dT%H%M%SZ", gmtime_r(&now, &fields));
    if (facts->server.directory == MU_PG_UNUSED) {
        return mu_text_make(agent->arena, ".unused-%s", date);
    }
    return step->keeps_data || facts->local.data == MU_PG_COPYING
               ? mu_text_make(agent->arena, ".saved-%s", date)
               : OLD_SUFFIX;
}

static bool
backup_run(struct mu_pg_agent *agent, const struct copy *copy, const char *conninfo, uint64_t term)
{
    const char *argv[] = {"pg_basebackup",
                          "--progress",
                          "--checkpoint=fast",
                          "--no-password",
                          "--no-manifest",
                          "--no-clean",
                          "--label",
                          LABEL,
                          "-D",
                          agent->params.pgdata,
                          "-d",
                          conninfo,
                          "--slot",
                          mu_pg_syntax_make_slot(agent->arena, agent->node, term),
                          *copy->wal ? "--waldir" : NULL,
                          copy->wal,
                          NULL};

    return tool_run(agent, "copying", argv);
}

bool
mu_pg_repair_copy(struct mu_pg_agent *agent, const struct mu_pg_step *step)
{
    const char *conninfo = mu_pg_server_make_conninfo(agent);
    const char *suffix = suffix_choose(agent, step);
    struct copy copy = {0};
    const struct location *items;
    size_t count;

    agent->facts.server.failed_starts = 0;
    if (!source_check(agent, "replication=true") || !locations_list(agent, &copy)) {
        return false;
    }
    items = copy.locations.items;
    count = copy.locations.count;
    if ((copy.is_partial && !mu_pg_process_stop_server(agent, 0)) ||
        !MU_ALL(one, items, count, one->is_obsolete || location_prepare(agent, &copy, one->path)) ||
        !MU_ALL(one, items, count, location_check(agent, &copy, one)) ||
        !mu_pg_process_stop_server(agent, MU_PG_TOOL_MS) ||
        /* Half-rewound data must stay marked as such until it is gone. */
        !(agent->facts.local.data == MU_PG_REWINDING
              ? repair_begin(agent, MU_PG_REWINDING, agent->facts.local.mark)
              : repair_begin(agent, MU_PG_COPYING, 0)) ||
        !MU_ALL(one, items, count, location_move(agent, one->path, suffix)) ||
        !data_mark(agent, MU_PG_COPYING, mark_make(agent, &copy)) ||
        !backup_run(agent, &copy, conninfo, step->local.term) || !repair_finish(agent, step)) {
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        const char *old = mu_text_make(agent->arena, "%s" OLD_SUFFIX, items[i].path);

        /* Since an earlier attempt, a promotion can have made the old data unique. */
        if (step->keeps_data) {
            (void)rename(old, mu_text_make(agent->arena, "%s%s-old", items[i].path, suffix));
        } else if (directory_clear(agent, old)) {
            (void)rmdir(old);
        }
    }
    return true;
}

const char *
mu_pg_repair_describe_saved(struct mu_pg_agent *agent)
{
    const char *path = path_resolve(agent, agent->params.pgdata);
    const char *text = NULL;
    glob_t found = {0};

    if (glob(mu_text_make(agent->arena, "%s.saved-*",
                          mu_pg_syntax_escape(agent->arena, path, "*?[")),
             0, NULL, &found) == 0) {
        text =
            mu_text_make(agent->arena,
                         "%s might have commits that the primary lacks; examine it, then delete it",
                         found.gl_pathv[0]);
    }
    globfree(&found);
    return text;
}
