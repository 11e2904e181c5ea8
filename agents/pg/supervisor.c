/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The supervisor: a process that observes, decides and acts for as long as the resource is started.
 *
 * It keeps nothing in memory that safety depends on, so it is stopped with SIGKILL, and a monitor
 * replaces it without disturbing the server. It holds a lock on the file that has its heartbeat. */

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "agents/pg/agent.h"

enum {
    PAUSE_MIN_MS = 10,
    PAUSE_MAX_MS = 250,
    RETRY_MIN_MS = 50,
    RETRY_MAX_MS = 5000,
    COPY_RETRY_MAX_MS = 600000,
    ERROR_DELAY_MS = 2000, /* Errors are normal during a switchover. */
    FLOOR_INTERVAL_MS = 10000,
    REVIEW_INTERVAL_MS = 5000,
    SCAN_PAUSE_FACTOR = 200, /* Of its duration: a database can have a million files. */
    HEARTBEAT_MAX_MS = 120000,
};

static struct {
    struct mu_arena wait_arena;
    int lock_fd;
    enum mu_pg_action failed_action; /* MU_PG_WAIT: none. */
    struct mu_errbuf failure;
    int64_t retry_ms, retry_at_ms;
    int64_t error_since_ms;
    int64_t floor_ms, reviewed_ms, scan_at_ms;
    bool has_unlogged_tables;
    struct mu_pg_hazards hazards;
    int64_t awaited_ms; /* When the synchronous standbys were changed; 0: that has taken effect. */
    bool has_role;
    bool is_state_unwritable;
} loop = {.lock_fd = -1};

static const char *const action_texts[MU_PG_REFUSE + 1] = {
    [MU_PG_CLAIM] = "recording this node as the primary",
    [MU_PG_FORCE] = "accepting this node's data, as requested by force-promote",
    [MU_PG_DISMISS] = "ignoring force-promote: a primary runs, or this node has no usable data",
    [MU_PG_START] = "starting the server as a standby",
    [MU_PG_FOLLOW] = "following the primary",
    [MU_PG_REWIND] = "rewinding the data",
    [MU_PG_COPY] = "copying the data from the primary",
    [MU_PG_SET_SLOTS] = "updating the replication slots",
    [MU_PG_AWAIT] = "changing the synchronous standbys",
    [MU_PG_PROMOTE] = "promoting the server",
};

/* A record that cannot be saved here would be stored again and again. */
static bool
record_store(struct mu_pg_agent *agent, const struct mu_pg_record *record)
{
    struct mu_pg_local local = agent->facts.local;

    if ((loop.is_state_unwritable && !mu_pg_save_local(agent, &local)) ||
        !mu_pg_cluster_store(agent, record)) {
        return false;
    }
    local.stored = *record;
    loop.is_state_unwritable = !mu_pg_save_local(agent, &local);
    return !loop.is_state_unwritable;
}

/* If the record is lost, this node's old report must not confirm that of an earlier term. */
static bool
term_announce(struct mu_pg_agent *agent, uint64_t term)
{
    const struct mu_pg_summary_context context = mu_pg_make_context(agent);
    struct mu_pg_report report = mu_pg_summary_make(&context, &agent->facts).report;

    report.term = term;
    return mu_pg_cluster_set(agent, "postgresql",
                             mu_pg_encode(agent->arena, &agent->names, MU_PG_REPORT, &report));
}

static bool
checkpoint_begin(struct mu_pg_agent *agent)
{
    if (mu_clock_now().ms - agent->checkpoint_failed_ms < RETRY_MAX_MS) {
        return mu_pg_fail(agent, "a checkpoint has failed; see %s", agent->params.logfile);
    }
    agent->checkpoint = mu_pg_sql_connect(agent, mu_pg_sql_make_local_conninfo(agent), "");
    agent->facts.progress.is_checkpointing = PQsendQuery(agent->checkpoint, "CHECKPOINT");
    return agent->facts.progress.is_checkpointing;
}

static bool
step_perform(struct mu_pg_agent *agent, const struct mu_pg_step *step)
{
    struct mu_pg_progress *progress = &agent->facts.progress;
    struct mu_pg_local local = agent->facts.local;

    if (action_texts[step->action] && step->action != loop.failed_action) {
        mu_pg_log(agent, "%s", action_texts[step->action]);
    }
    switch (step->action) {
    case MU_PG_STORE:
        return record_store(agent, &step->record);
    case MU_PG_CLAIM:
        progress->claimed_term =
            term_announce(agent, step->record.term) && record_store(agent, &step->record)
                ? step->record.term
                : 0;
        return progress->claimed_term != 0;
    case MU_PG_FORCE:
        return record_store(agent, &step->record) && mu_pg_save_local(agent, &step->local) &&
               mu_pg_cluster_set(agent, "force-promote", NULL);
    case MU_PG_DISMISS:
        return mu_pg_cluster_set(agent, "force-promote", NULL);
    case MU_PG_SAVE:
        return mu_pg_save_local(agent, &step->local);
    case MU_PG_SEAL:
        local.may_write = false;
        return mu_pg_server_seal(agent) && mu_pg_save_local(agent, &local);
    case MU_PG_START:
        return mu_pg_start_server(agent);
    case MU_PG_DETACH:
        return mu_pg_server_configure(agent, MU_PG_SENTINEL, false);
    case MU_PG_FOLLOW:
        return mu_pg_save_local(agent, &step->local) &&
               mu_pg_server_configure(agent, MU_PG_SENTINEL, true);
    case MU_PG_REWIND:
        return mu_pg_repair_rewind(agent, step);
    case MU_PG_COPY:
        return mu_pg_repair_copy(agent, step);
    case MU_PG_SET_SLOTS:
        return mu_pg_sql_set_slots(agent, step->nodes);
    case MU_PG_AWAIT:
        *progress = (struct mu_pg_progress){.claimed_term = progress->claimed_term};
        mu_pg_sql_close(&agent->checkpoint);
        loop.awaited_ms = mu_clock_now().ms;
        return mu_pg_server_configure(agent, step->nodes, false);
    case MU_PG_CHECKPOINT:
        return checkpoint_begin(agent);
    case MU_PG_SET_BARRIER:
        progress->barrier = agent->facts.server.position;
        progress->barrier_serial = agent->facts.cluster.record.serial;
        return true;
    case MU_PG_PROMOTE:
        return mu_pg_server_promote(agent);
    case MU_PG_REFUSE:
    case MU_PG_WAIT:
        break;
    }
    return true;
}

static void
summary_publish(struct mu_pg_agent *agent, const char *error)
{
    const struct mu_pg_summary_context context = mu_pg_make_context(agent);
    struct mu_pg_summary summary = mu_pg_summary_make(&context, &agent->facts);

    if (agent->repair_state) {
        summary =
            (struct mu_pg_summary){.report = {.phase = MU_PG_PHASE_UNAVAILABLE,
                                              .term = summary.report.term,
                                              .serial = summary.report.serial},
                                   .score = MU_PG_SCORE_NEVER,
                                   .state = agent->repair_state,
                                   .progress = mu_text_make(agent->arena, "%d", agent->percent)};
    }
    summary.report.backlog = agent->backlog;
    summary.report.port = summary.report.phase == MU_PG_PHASE_PRIMARY ? agent->postmaster.port : 0;
    summary.problem = error ? mu_arena_strdup(agent->arena, error) : summary.problem;
    summary.notice = mu_pg_repair_describe_saved(agent);
    if (*agent->invalid.text && (!summary.problem || error)) {
        summary.problem = agent->invalid.text;
    }
    if (!summary.problem && *loop.hazards.problem.text) {
        summary.problem = loop.hazards.problem.text;
    }
    if (!summary.notice && *loop.hazards.notice.text) {
        summary.notice = loop.hazards.notice.text;
    }
    if (!summary.notice && loop.has_unlogged_tables) {
        summary.notice =
            "unlogged tables are not replicated, and every failover or restart empties them; to keep one, run ALTER TABLE ... SET LOGGED";
    }
    if (!summary.notice && agent->facts.server.is_streaming && !mu_pg_identity_has_service(agent)) {
        summary.notice =
            "the server was started by hand or by an older release, so a backup of it could replicate in its name; put the node in standby once";
    }
    (void)mu_pg_cluster_publish(agent, &summary);
}

void
mu_pg_supervisor_write_heartbeat(void)
{
    const int64_t now_ms = mu_clock_now().ms;

    (void)!pwrite(loop.lock_fd, &now_ms, sizeof(now_ms), 0);
}

/* A standby gives up waiting for the primary of a past term. */
static bool
on_wait(struct mu_pg_agent *agent)
{
    struct mu_arena *arena = agent->arena;

    mu_pg_supervisor_write_heartbeat();
    agent->arena = &loop.wait_arena;
    mu_arena_reset(agent->arena);
    if (mu_pg_cluster_read(agent) && agent->repair_state) {
        summary_publish(agent, NULL);
    }
    agent->arena = arena;
    return agent->view.record.term <= agent->facts.cluster.record.term;
}

/* A long copy that fails must not load the primary all the time. */
static void
failure_note(struct mu_pg_agent *agent, enum mu_pg_action action, int64_t duration_ms)
{
    const bool is_repeated = loop.failed_action == action;

    if (!is_repeated || !mu_text_equal(loop.failure.text, agent->error.text)) {
        mu_pg_log(agent, "%s", agent->error.text);
    }
    loop.retry_ms = is_repeated ? 2 * loop.retry_ms : action == MU_PG_START ? 1000 : RETRY_MIN_MS;
    loop.retry_ms = loop.retry_ms < RETRY_MAX_MS ? loop.retry_ms : RETRY_MAX_MS;
    loop.retry_at_ms = mu_clock_now().ms + loop.retry_ms;
    if (is_repeated && action == MU_PG_COPY) {
        loop.retry_at_ms +=
            4 * duration_ms < COPY_RETRY_MAX_MS ? 4 * duration_ms : COPY_RETRY_MAX_MS;
    }
    loop.failed_action = action;
    loop.failure = agent->error;
}

/* Returns the error that has lasted long enough to be shown, or null. */
static const char *
error_select(const struct mu_pg_agent *agent)
{
    const char *error = loop.failed_action ? loop.failure.text : agent->error.text;
    const int64_t now_ms = mu_clock_now().ms;

    error = *error ? error : agent->archive_error.text;
    if (!*error || loop.error_since_ms == 0) {
        loop.error_since_ms = *error ? now_ms : 0;
    }
    return *error && now_ms - loop.error_since_ms >= ERROR_DELAY_MS ? error : NULL;
}

static void
files_scan(struct mu_pg_agent *agent)
{
    const int64_t began_ms = mu_clock_now().ms;

    if (began_ms >= loop.scan_at_ms) {
        loop.has_unlogged_tables = mu_pg_server_has_unlogged_tables(agent);
        loop.scan_at_ms = began_ms + SCAN_PAUSE_FACTOR * (mu_clock_now().ms - began_ms);
    }
}

static void
housekeeping_run(struct mu_pg_agent *agent)
{
    const struct mu_pg_server_facts *server = &agent->facts.server;
    const bool is_primary =
        server->role == MU_PG_PRIMARY && mu_pg_policy_is_authorized(&agent->facts);
    const uint64_t reached = is_primary ? server->checkpoint : server->position;
    struct mu_pg_local local = agent->facts.local;

    mu_pg_server_renew_identity(agent);
    if (is_primary && server->is_responding && !loop.has_role) {
        loop.has_role = mu_pg_sql_ensure_role(agent);
    }
    if (loop.awaited_ms != 0 && server->is_applied) {
        loop.awaited_ms = 0;
        if (is_primary && loop.has_role && server->awaited) {
            mu_pg_sql_release_commits(agent);
        }
    }
    mu_pg_archive_update(agent);
    if (mu_clock_now().ms - loop.reviewed_ms >= REVIEW_INTERVAL_MS) {
        loop.reviewed_ms = mu_clock_now().ms;
        (void)mu_pg_identity_write_service(agent);
        mu_pg_sql_find_hazards(agent, &loop.hazards);
        mu_pg_queue_find_hazards(agent, &loop.hazards);
        if (is_primary && !agent->facts.progress.is_new) {
            files_scan(agent);
        }
    }
    if ((is_primary || server->is_streaming) && reached > local.floor &&
        mu_clock_now().ms - loop.floor_ms >= FLOOR_INTERVAL_MS) {
        loop.floor_ms = mu_clock_now().ms;
        local.floor = reached;
        (void)mu_pg_save_local(agent, &local);
    }
}

/* Returns whether a step was performed. */
static bool
round_run(struct mu_pg_agent *agent)
{
    const int64_t began_ms = mu_clock_now().ms;
    struct mu_pg_step step;

    if (!mu_pg_start_check_result(agent)) {
        failure_note(agent, MU_PG_START, 0);
    }
    agent->error.text[0] = '\0';
    if (!mu_pg_observe(agent)) {
        const char *error = error_select(agent);

        if (error && agent->reply.is_connected) {
            summary_publish(agent, error);
        }
        return false;
    }
    if (agent->reply.is_deleted) {
        if (agent->postmaster.is_ready) {
            mu_pg_archive_release_slot(agent, 0);
        }
        (void)mu_pg_cluster_publish(agent, &(struct mu_pg_summary){0});
        _exit(EXIT_SUCCESS);
    }
    step = mu_pg_policy_decide(&agent->facts);
    if (step.action == MU_PG_WAIT) {
        loop.failed_action = agent->started_pid ? loop.failed_action : MU_PG_WAIT;
    } else if (step.action != loop.failed_action || began_ms >= loop.retry_at_ms) {
        if (!step_perform(agent, &step)) {
            failure_note(agent, step.action, mu_clock_now().ms - began_ms);
        } else if (step.action != MU_PG_START && step.action == loop.failed_action) {
            loop.failed_action = MU_PG_WAIT;
        }
        agent->active_ms = loop.failed_action ? agent->active_ms : mu_clock_now().ms;
        return true;
    }
    housekeeping_run(agent);
    if (began_ms - loop.awaited_ms >= ERROR_DELAY_MS) {
        summary_publish(agent, error_select(agent));
    }
    return false;
}

/* The pause grows with the time since something has happened. */
static void
pause_take(struct mu_pg_agent *agent)
{
    const int64_t pause_ms = PAUSE_MIN_MS + (mu_clock_now().ms - agent->active_ms) / 8;

    mu_pg_cluster_sleep(agent, pause_ms < PAUSE_MAX_MS ? pause_ms : PAUSE_MAX_MS);
}

_Noreturn static void
supervisor_run(struct mu_pg_agent *agent)
{
    const int64_t began_ms = agent->active_ms = mu_clock_now().ms;

    mu_arena_init(&loop.wait_arena, MU_PG_ARENA_SIZE);
    agent->on_wait = on_wait;
    agent->facts.is_promoting = false;
    agent->facts.progress = (struct mu_pg_progress){0};
    while (agent->relay_fd >= 0) {
        mu_arena_reset(agent->arena);
        mu_pg_supervisor_write_heartbeat();
        agent->facts.progress.is_new =
            mu_clock_now().ms - began_ms < agent->params.settings.standby_timeout_ms;
        if (!round_run(agent)) {
            mu_pg_archive_limit_slot(agent);
            pause_take(agent);
        }
    }
    mu_pg_log(agent, "the supervisor has lost its relay; the next monitor replaces both");
    _exit(EXIT_FAILURE);
}

static int
lock_open(struct mu_pg_agent *agent, int flags)
{
    return open(mu_pg_make_path(agent, agent->run_directory, "supervisor"),
                flags | O_RDWR | O_CLOEXEC | O_NOFOLLOW, 0600);
}

/* Returns the process ID of the supervisor, or 0. */
static pid_t
supervisor_find(struct mu_pg_agent *agent, int64_t *ret_heartbeat_ms)
{
    struct flock lock = {.l_type = F_WRLCK};
    const int fd = lock_open(agent, 0);

    *ret_heartbeat_ms = mu_clock_now().ms;
    if (fd >= 0) {
        (void)fcntl(fd, F_GETLK, &lock);
        (void)!pread(fd, ret_heartbeat_ms, sizeof(*ret_heartbeat_ms), 0);
        (void)close(fd);
    }
    return lock.l_type != F_UNLCK && lock.l_pid > 1 ? lock.l_pid : 0;
}

bool
mu_pg_supervisor_is_alive(struct mu_pg_agent *agent)
{
    int64_t heartbeat_ms;

    return supervisor_find(agent, &heartbeat_ms) > 0 &&
           mu_clock_now().ms - heartbeat_ms < HEARTBEAT_MAX_MS;
}

bool
mu_pg_supervisor_stop(struct mu_pg_agent *agent)
{
    const int64_t deadline_ms = mu_clock_now().ms + MU_PG_KILL_MS;
    int64_t heartbeat_ms;

    for (pid_t pid; (pid = supervisor_find(agent, &heartbeat_ms)) > 0;) {
        if (mu_clock_now().ms > deadline_ms) {
            return mu_pg_fail(agent, "process %d does not exit after SIGKILL; check the storage",
                              (int)pid);
        }
        if (kill(pid, 0) < 0 && errno == EPERM) {
            (void)mu_pg_cluster_request(agent, MU_PG_REQUEST_KILL_OLD, pid);
        }
        (void)kill(-pid, SIGKILL);
        (void)poll(NULL, 0, 1);
    }
    return mu_pg_process_kill_tools(agent);
}

bool
mu_pg_supervisor_start(struct mu_pg_agent *agent)
{
    const struct mu_spawn_worker worker = {.name = MU_PG_SUPERVISOR,
                                           .options = {MU_SPAWN_DETACHED, .directory = "/"}};
    const int64_t deadline_ms = mu_clock_now().ms + MU_PG_QUERY_MS;
    pid_t pid;

    if (!mu_pg_supervisor_stop(agent) || !mu_pg_identity_write_password(agent)) {
        return false;
    }
    mu_pg_sql_close(&agent->sql);
    agent->started_pid = 0;
    pid = mu_spawn_fork(&worker);
    if (pid == 0) {
        loop.lock_fd = lock_open(agent, O_CREAT);
        if (fcntl(loop.lock_fd, F_SETLK, &(struct flock){.l_type = F_WRLCK}) < 0) {
            _exit(EXIT_FAILURE);
        }
        supervisor_run(agent);
    }
    while (!mu_pg_supervisor_is_alive(agent)) {
        if (pid < 0 || mu_clock_now().ms > deadline_ms) {
            /* This process uses the relay again, so the other must not. */
            (void)mu_spawn_wait(pid, 1);
            return mu_pg_fail(agent, "cannot start the supervisor: %s",
                              strerror(pid < 0 ? -pid : ETIMEDOUT));
        }
        (void)poll(NULL, 0, 1);
    }
    agent->relay_pid = 0;
    return true;
}

bool
mu_pg_supervisor_promote(struct mu_pg_agent *agent, int64_t timeout_ms)
{
    const struct mu_pg_facts *facts = &agent->facts;
    const int64_t began_ms = agent->active_ms = mu_clock_now().ms;
    const struct mu_pg_summary_context context = mu_pg_make_context(agent);
    int64_t healthy_ms = began_ms;
    bool is_requested = false;

    agent->facts.is_promoting = true;
    while (mu_clock_now().ms - began_ms < timeout_ms) {
        struct mu_pg_step step = {.action = MU_PG_WAIT};

        mu_arena_reset(agent->arena);
        agent->error.text[0] = '\0';
        if (!mu_pg_start_check_result(agent)) {
            return false;
        }
        if (mu_pg_observe(agent)) {
            step = mu_pg_policy_decide(facts);
        }
        if (facts->server.role == MU_PG_PRIMARY && facts->server.is_responding &&
            mu_pg_policy_is_authorized(facts)) {
            summary_publish(agent, NULL);
            return true;
        }
        if (step.action == MU_PG_REFUSE) {
            return mu_pg_fail(agent, "%s", mu_pg_summary_explain_obstacle(&context, facts));
        }
        if (step.action != MU_PG_WAIT && !(is_requested && step.action == MU_PG_PROMOTE) &&
            step_perform(agent, &step)) {
            is_requested |= step.action == MU_PG_PROMOTE;
            agent->active_ms = mu_clock_now().ms;
            continue;
        }
        /* Another holder should get its turn long before the timeout. */
        healthy_ms = *agent->error.text ? healthy_ms : mu_clock_now().ms;
        if (mu_clock_now().ms - healthy_ms >= MU_PG_QUERY_MS) {
            return false;
        }
        pause_take(agent);
    }
    return mu_pg_fail(agent,
                      "the server has not finished its recovery; raise the timeout of promote");
}
