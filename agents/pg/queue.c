/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The queue of PostgreSQL's archiver: the status files in pg_wal/archive_status.
 *
 * After a failover, the archive can already have the first inherited files. The command from
 * PostgreSQL's manual then fails, and the archiver never passes a file that fails. Such a file is
 * deferred: it stays in the backlog, with a status that the archiver ignores. */

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agents/pg/agent.h"
#include "base/vec.h"

#define STATUS "pg_wal/archive_status"

enum { RETRY_MS = 15000, FAILING_S = 5, LAGGING_S = 60 };

typedef MU_VEC(struct mu_pg_wal_file) file_list;

static struct {
    uint64_t failures; /* The archiver's count at the last check. */
    int64_t retry_at_ms;
    struct mu_pg_retries retries;
} queue;

static const char *
path_make(struct mu_pg_agent *agent, const char *directory, const struct mu_pg_wal_file *file,
          const char *suffix)
{
    return mu_text_make(agent->arena, "%s/%s/%s%s", agent->params.pgdata, directory, file->name,
                        suffix);
}

/* Appends to 'files'. A missing directory is empty. */
static bool
files_list(struct mu_pg_agent *agent, const char *directory, const char *suffix, file_list *files)
{
    const char *path =
        *directory == '/' ? directory : mu_pg_make_path(agent, agent->params.pgdata, directory);
    DIR *stream = opendir(path);

    if (!stream) {
        return errno == ENOENT || mu_pg_fail(agent, "cannot read %s: %s", path, strerror(errno));
    }
    for (const struct dirent *one; (one = readdir(stream));) {
        const struct mu_pg_wal_file file =
            mu_pg_backlog_parse_name(one->d_name, suffix, agent->segment_size);

        if (file.kind != MU_PG_WAL_OTHER) {
            *mu_vec_add(agent->arena, files) = file;
        }
    }
    (void)closedir(stream);
    return true;
}

static bool
pending_list(struct mu_pg_agent *agent, file_list *files)
{
    return files_list(agent, STATUS, ".ready", files) &&
           files_list(agent, STATUS, ".deferred", files);
}

static bool
status_change(struct mu_pg_agent *agent, const struct mu_pg_wal_file *file, const char *from,
              const char *to)
{
    return rename(path_make(agent, STATUS, file, from), path_make(agent, STATUS, file, to)) == 0;
}

static void
archiver_wake(const struct mu_pg_archiver *archiver)
{
    if (archiver->pid > 0) {
        (void)kill(archiver->pid, SIGUSR1);
    }
}

bool
mu_pg_queue_lower_mark(struct mu_pg_agent *agent, struct mu_pg_mark *mark)
{
    file_list files = {0};
    const bool is_listed = pending_list(agent, &files);

    for (size_t i = 0; i < files.count; i++) {
        mu_pg_backlog_add(mark, &files.items[i]);
    }
    return is_listed;
}

void
mu_pg_queue_mark_done(struct mu_pg_agent *agent, const struct mu_pg_mark *mark)
{
    file_list files = {0};

    (void)pending_list(agent, &files);
    for (size_t i = 0; i < files.count; i++) {
        if (!mu_pg_backlog_contains(mark, &files.items[i])) {
            (void)status_change(agent, &files.items[i], ".ready", ".done");
            (void)status_change(agent, &files.items[i], ".deferred", ".done");
        }
    }
}

void
mu_pg_queue_clear_spool(struct mu_pg_agent *agent, const struct mu_pg_mark *mark)
{
    file_list files = {0};

    (void)files_list(agent, MU_PG_SPOOL, "", &files);
    for (size_t i = 0; i < files.count; i++) {
        if (!mark || !mu_pg_backlog_contains(mark, &files.items[i])) {
            (void)unlink(path_make(agent, MU_PG_SPOOL, &files.items[i], ""));
        }
    }
}

/* ---- A promotion ---- */

/* A checkpoint removes a file with the status "done", and queues one without a status. */
static bool
spool_restore(struct mu_pg_agent *agent, const char *history, const struct mu_pg_mark *mark)
{
    file_list files = {0};

    if (!files_list(agent, MU_PG_SPOOL, "", &files)) {
        return false;
    }
    for (size_t i = 0; i < files.count; i++) {
        const struct mu_pg_wal_file *file = &files.items[i];
        const char *path = path_make(agent, MU_PG_SPOOL, file, "");

        if (!mu_pg_backlog_contains(mark, file) || !mu_pg_backlog_is_inherited(history, file)) {
            (void)unlink(path);
            continue;
        }
        (void)unlink(path_make(agent, STATUS, file, ".done"));
        if (rename(path, path_make(agent, "pg_wal", file, "")) < 0) {
            return mu_pg_fail(agent, "cannot rename %s: %s", path, strerror(errno));
        }
    }
    return true;
}

static bool
file_enqueue(struct mu_pg_agent *agent, const struct mu_pg_wal_file *file)
{
    const char *path = path_make(agent, STATUS, file, ".ready");

    return status_change(agent, file, ".done", ".ready") ||
           status_change(agent, file, ".deferred", ".ready") ||
           mknod(path, S_IFREG | 0640, 0) == 0 || errno == EEXIST ||
           mu_pg_fail(agent, "cannot create %s: %s", path, strerror(errno));
}

bool
mu_pg_queue_record_gap(struct mu_pg_agent *agent, const struct mu_pg_mark *mark)
{
    return mu_pg_write_file(agent, agent->state_directory, MU_PG_GAP_FILE,
                            mu_text_make(agent->arena,
                                         "The archive is complete up to %" PRIX64 "/%" PRIX64 ".\n",
                                         mark->position >> 32, mark->position & UINT32_MAX));
}

bool
mu_pg_queue_inherit(struct mu_pg_agent *agent, const struct mu_pg_archiver *archiver,
                    const struct mu_pg_mark *mark)
{
    const struct mu_pg_facts *facts = &agent->facts;
    const char *pgdata = agent->params.pgdata;
    const char *history = mu_pg_read_file(
        agent, pgdata,
        mu_text_make(agent->arena, "pg_wal/%08" PRIX64 ".history", facts->server.timeline));
    /* In these cases, the archiver has set the status "done", and not the WAL receiver. */
    const bool is_status_true =
        archiver->is_always ||
        (mark->primary == facts->self && mark->term + 1 == facts->cluster.record.term);
    uint64_t found_size = 0;
    file_list files = {0};

    if (!history || !spool_restore(agent, history, mark) ||
        !files_list(agent, "pg_wal", "", &files)) {
        return false;
    }
    for (size_t i = 0; i < files.count; i++) {
        const struct mu_pg_wal_file *file = &files.items[i];

        if (!mu_pg_backlog_contains(mark, file) || !mu_pg_backlog_is_inherited(history, file)) {
            continue;
        }
        found_size += file->end - file->start;
        if (!(is_status_true && access(path_make(agent, STATUS, file, ".done"), F_OK) == 0) &&
            !file_enqueue(agent, file)) {
            return false;
        }
    }
    archiver_wake(archiver);
    if (mark->position + found_size + agent->segment_size <= mu_pg_backlog_find_start(history) &&
        !mu_pg_queue_record_gap(agent, mark)) {
        return false;
    }
    return mu_pg_sync_file(agent, pgdata, "pg_wal") && mu_pg_sync_file(agent, pgdata, STATUS);
}

/* ---- Files that the archive refuses ---- */

/* Only the administrator can tell whether the archive has the whole file. */
static bool
refused_save(struct mu_pg_agent *agent, const struct mu_pg_wal_file *file)
{
    const char *name = mu_text_make(agent->arena, "%s.refused", file->name);
    const char *const argv[] = {"cp", path_make(agent, "pg_wal", file, ""),
                                mu_pg_make_path(agent, agent->state_directory, name), NULL};
    struct mu_spawn spawn = mu_pg_prepare_tool(agent, argv);

    spawn.path = "/bin/cp";
    mu_pg_log(agent, "the archive accepts other files, but not %s; saving it as %s", argv[1],
              argv[2]);
    return mu_spawn_run(&spawn, MU_PG_TOOL_MS) == 0 &&
           mu_pg_sync_file(agent, agent->state_directory, name) &&
           status_change(agent, file, ".deferred", ".done");
}

void
mu_pg_queue_unblock(struct mu_pg_agent *agent, const struct mu_pg_archiver *archiver)
{
    const struct mu_pg_wal_file failed =
        mu_pg_backlog_parse_name(archiver->failed_file, "", agent->segment_size);
    const bool has_failed = archiver->failures != queue.failures;
    file_list files = {0};
    bool is_refused;

    queue.failures = archiver->failures;
    if (has_failed && failed.kind != MU_PG_WAL_OTHER &&
        failed.timeline < agent->facts.server.timeline &&
        status_change(agent, &failed, ".ready", ".deferred")) {
        queue.retry_at_ms = mu_clock_now().ms + RETRY_MS;
        archiver_wake(archiver);
    }
    if (mu_clock_now().ms < queue.retry_at_ms) {
        return;
    }
    queue.retry_at_ms = mu_clock_now().ms + RETRY_MS;
    (void)files_list(agent, STATUS, ".deferred", &files);
    if (files.count == 0) {
        return;
    }
    is_refused =
        mu_pg_backlog_count_retry(&queue.retries, files.items, files.count, archiver->is_working);
    for (size_t i = 0; i < files.count; i++) {
        mu_pg_supervisor_write_heartbeat();
        if (!is_refused || !refused_save(agent, &files.items[i])) {
            (void)status_change(agent, &files.items[i], ".deferred", ".ready");
        }
    }
    archiver_wake(archiver);
}

/* The change time of a status file is when its WAL file joined this node's queue. */
void
mu_pg_queue_check_progress(struct mu_pg_agent *agent, const struct mu_pg_archiver *archiver)
{
    struct mu_errbuf *problem = &agent->hazards[MU_PG_TOPIC_ARCHIVE].problem;
    const struct mu_pg_wal_file *oldest = NULL;
    int64_t age_s = FAILING_S; /* For a deferred file. */
    file_list files = {0};
    struct stat status;

    (void)pending_list(agent, &files);
    for (size_t i = 0; i < files.count; i++) {
        oldest = !oldest || files.items[i].start < oldest->start ? &files.items[i] : oldest;
    }
    if (oldest && stat(path_make(agent, STATUS, oldest, ".ready"), &status) == 0) {
        age_s = (int64_t)agent->facts.wall_s - status.st_ctime;
    }
    if (oldest && archiver->failures > 0 && !archiver->is_working &&
        (age_s >= FAILING_S || *problem->text)) {
        mu_errbuf_set(
            problem,
            "the WAL archive is failing at %s, so backups lack the latest commits; delete any incomplete copy of that file there, and see %s",
            oldest->name, agent->params.logfile);
    } else if (oldest && age_s >= LAGGING_S) {
        mu_errbuf_set(
            problem,
            "the WAL archive lags by more than %d s, so backups lack the latest commits; check archive_command and its storage",
            LAGGING_S);
    } else {
        problem->text[0] = '\0';
    }
}

void
mu_pg_queue_find_hazards(struct mu_pg_agent *agent, struct mu_pg_hazards *hazards)
{
    file_list files = {0};

    if (mu_pg_has_file(agent, agent->state_directory, MU_PG_GAP_FILE)) {
        mu_errbuf_set(
            &hazards->problem,
            "the archive might lack WAL of a former primary; make a new base backup, then delete %s/" MU_PG_GAP_FILE,
            agent->state_directory);
    }
    if (files_list(agent, agent->state_directory, ".refused", &files) && files.count > 0) {
        mu_errbuf_set(
            &hazards->notice,
            "the archive refuses %s/%s.refused, probably as a duplicate; make sure that its copy is equal, then delete the file",
            agent->state_directory, files.items[0].name);
    }
}
