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
#include "agents/pg/core/turn.h"

enum {
    PAUSE_MIN_MS = 10,
    PAUSE_MAX_MS = 250,
    STEADY_PAUSE_MS = 1000,
    SWITCHOVER_MS = 400,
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
    [MU_PG_CATCH_UP] = "fetching the last WAL from another standby",
    [MU_PG_RESUME] = "starting the server as the primary, after its clean shutdown",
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
    report.port = agent->postmaster.port;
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
        progress->claimed_term = mu_pg_restore_note_record(agent, &step->record) &&
                                         term_announce(agent, step->record.term) &&
                                         record_store(agent, &step->record)
                                     ? step->record.term
                                     : 0;
        progress->is_resuming = progress->claimed_term != 0 && step->is_resuming;
        return progress->claimed_term != 0;
    case MU_PG_FORCE:
        return mu_pg_restore_note_record(agent, &step->record) &&
               record_store(agent, &step->record) && mu_pg_save_local(agent, &step->local) &&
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
    case MU_PG_RESUME:
        return mu_pg_start_resume(agent, step);
    case MU_PG_DETACH:
    case MU_PG_CATCH_UP:
        progress->donor = step->nodes;
        return mu_pg_server_configure(agent, step);
    case MU_PG_FOLLOW:
        return mu_pg_save_local(agent, &step->local) && mu_pg_server_configure(agent, step);
    case MU_PG_REWIND:
        return mu_pg_repair_rewind(agent, step);
    case MU_PG_COPY:
        return mu_pg_repair_copy(agent, step);
    case MU_PG_SET_SLOTS:
        return mu_pg_sql_set_slots(agent, step->nodes);
    case MU_PG_AWAIT:
        *progress = (struct mu_pg_progress){.claimed_term = progress->claimed_term};
        mu_pg_sql_close(&agent->checkpoint);
        agent->awaited_ms = mu_clock_now().ms;
        return mu_pg_server_configure(agent, step);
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

static const char *
text_join(struct mu_pg_agent *agent, const char *text, const char *separator, const char *more)
{
    return !more || !*more ? text
                           : mu_text_make(agent->arena, "%s%s%s", text ? text : "",
                                          text ? separator : "", more);
}

static void
hazards_add(struct mu_pg_agent *agent, struct mu_pg_summary *summary)
{
    static const char also[] = "; also, ";

    summary->notice = text_join(agent, summary->notice, also, mu_pg_repair_describe_saved(agent));
    for (size_t i = 0; i < MU_PG_TOPICS_COUNT; i++) {
        summary->problem = text_join(agent, summary->problem, also, agent->hazards[i].problem.text);
        summary->notice = text_join(agent, summary->notice, also, agent->hazards[i].notice.text);
    }
    if (agent->facts.server.is_streaming && !mu_pg_identity_has_service(agent)) {
        summary->notice = text_join(
            agent, summary->notice, also,
            "the server was started by hand or by an older release, so a backup of it could replicate in its name; put the node in standby once");
    }
    summary->loss =
        text_join(agent,
                  loop.has_unlogged_tables
                      ? "the rows of unlogged tables (to keep them, run ALTER TABLE ... SET LOGGED)"
                      : NULL,
                  " and ", agent->left_slots.text);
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
    summary.report.port = summary.report.phase >= MU_PG_PHASE_STANDBY ? agent->postmaster.port : 0;
    memcpy(summary.report.settings, agent->settings, sizeof(agent->settings));
    summary.problem = error ? mu_arena_strdup(agent->arena, error) : summary.problem;
    if (*agent->invalid.text && (!summary.problem || error)) {
        summary.problem = agent->invalid.text;
    }
    hazards_add(agent, &summary);
    if (agent->facts.server.is_hung) { /* The monitor publishes the same text. */
        summary.problem = MU_PG_HUNG_TEXT;
    }
    (void)mu_pg_cluster_publish(agent, &summary);
}

void
mu_pg_supervisor_write_heartbeat(void)
{
    const int64_t now_ms = mu_clock_now().ms;

    (void)!pwrite(loop.lock_fd, &now_ms, sizeof(now_ms), 0);
}

/* A standby gives up waiting for a primary that is being replaced. */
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
    return agent->view.record.term <= agent->facts.cluster.record.term &&
           (!agent->view.record.ballot || agent->facts.cluster.record.ballot);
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

    mu_pg_server_unblock_standby(agent);
    mu_pg_server_renew_identity(agent);
    mu_pg_restore_catch_up(agent);
    mu_pg_logical_update(agent);
    mu_pg_settings_update(agent);
    if (is_primary && server->is_responding && !loop.has_role) {
        loop.has_role = mu_pg_sql_ensure_role(agent);
    }
    if (agent->awaited_ms != 0 && server->is_applied) {
        agent->awaited_ms = 0;
        if (is_primary && loop.has_role && server->awaited) {
            mu_pg_sql_release_commits(agent);
        }
    }
    mu_pg_archive_update(agent);
    if (mu_clock_now().ms - loop.reviewed_ms >= REVIEW_INTERVAL_MS) {
        loop.reviewed_ms = mu_clock_now().ms;
        (void)mu_pg_identity_write_service(agent);
        mu_pg_sql_find_hazards(agent, &agent->hazards[MU_PG_TOPIC_OTHER]);
        mu_pg_queue_find_hazards(agent, &agent->hazards[MU_PG_TOPIC_OTHER]);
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

static enum mu_pg_turn
primary_turn_get(const struct mu_pg_cluster_facts *cluster)
{
    return cluster->record.primary & cluster->online
               ? cluster->turns[__builtin_ctzll(cluster->record.primary)]
               : MU_PG_TURN_NONE;
}

/* Returns whether a step was performed. */
static bool
round_run(struct mu_pg_agent *agent)
{
    const int64_t began_ms = mu_clock_now().ms;
    const bool was_streaming = agent->facts.server.is_streaming;
    struct mu_pg_step step;
    bool is_observed;

    if (!mu_pg_start_check_result(agent)) {
        failure_note(agent, MU_PG_START, 0);
    }
    agent->error.text[0] = '\0';
    is_observed = mu_pg_observe(agent);
    mu_pg_storage_update(agent);
    /* Commits wait until a standby has noticed the primary's return. */
    if (was_streaming != agent->facts.server.is_streaming ||
        primary_turn_get(&agent->view) == MU_PG_TURN_RUNNING) {
        agent->active_ms = began_ms;
    }
    if (!is_observed) {
        const char *error = error_select(agent);

        if (error && agent->reply.is_connected) {
            summary_publish(agent, error);
            mu_pg_restart_abandon(agent, error);
        }
        return false;
    }
    if (agent->reply.is_deleted) {
        if (agent->postmaster.is_ready) {
            mu_pg_archive_release_slot(agent, 0);
        }
        (void)mu_pg_cluster_publish(agent, &(struct mu_pg_summary){0});
        (void)mu_pg_cluster_set(agent, "replication-restart", NULL);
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
    if (began_ms - agent->awaited_ms >= ERROR_DELAY_MS) {
        summary_publish(agent, error_select(agent));
    }
    return mu_pg_restart_update(agent, error_select(agent));
}

/* Returns whether no client would wait for a change that no event announces. */
static bool
is_steady(const struct mu_pg_facts *facts)
{
    const struct mu_pg_cluster_facts *cluster = &facts->cluster;

    return !facts->is_promoting && !mu_pg_turn_is_pending(primary_turn_get(cluster)) &&
           !(cluster->record.members & ~cluster->promotable & ~facts->settings.async_nodes) &&
           (facts->server.is_quorum ||
            (facts->server.is_streaming && facts->server.replay_delay_ms == 0));
}

/* The pause grows with the time since something has happened. */
static void
pause_take(struct mu_pg_agent *agent)
{
    const int64_t pause_ms = PAUSE_MIN_MS + (mu_clock_now().ms - agent->active_ms) / 8;
    const int64_t max_ms = is_steady(&agent->facts) ? STEADY_PAUSE_MS : PAUSE_MAX_MS;

    mu_pg_cluster_sleep(agent, pause_ms < max_ms ? pause_ms : max_ms);
}

_Noreturn static void
supervisor_run(struct mu_pg_agent *agent)
{
    const int64_t began_ms = agent->active_ms = mu_clock_now().ms;

    mu_arena_init(&loop.wait_arena, MU_PG_ARENA_SIZE);
    agent->on_wait = on_wait;
    agent->facts.is_promoting = agent->is_abandoning = false;
    agent->facts.progress = (struct mu_pg_progress){0};
    /* If the successor has another standby, this one must not compete with the two. */
    if (agent->is_demoted && !agent->view.is_stopping &&
        __builtin_popcountll(agent->view.record.holders & ~agent->facts.self) > 1) {
        (void)poll(NULL, 0, SWITCHOVER_MS);
    }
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
           (mu_clock_now().ms - heartbeat_ms < HEARTBEAT_MAX_MS ||
            mu_pg_has_file(agent, agent->run_directory, "hung"));
}

bool
mu_pg_supervisor_stop(struct mu_pg_agent *agent)
{
    const int64_t deadline_ms = mu_pg_process_make_kill_deadline(agent);
    int64_t heartbeat_ms;

    for (pid_t pid; (pid = supervisor_find(agent, &heartbeat_ms)) > 0;) {
        if (mu_clock_now().ms > deadline_ms) {
            return agent->is_abandoning ||
                   mu_pg_fail(agent, "process %d does not exit after SIGKILL; check the storage",
                              (int)pid);
        }
        if (kill(pid, 0) < 0 && errno == EPERM) {
            (void)mu_pg_cluster_request(agent, MU_PG_REQUEST_KILL_OLD, pid);
        }
        (void)kill(-pid, SIGKILL);
        (void)poll(NULL, 0, 1);
    }
    mu_pg_set_flag(agent, "demoting", false);
    mu_pg_set_flag(agent, "restarting", false);
    if (!mu_pg_has_file(agent, agent->run_directory, "hung")) {
        mu_pg_set_flag(agent, MU_PG_STORAGE_FILE, false);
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
    uint64_t position = 0;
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
            mu_pg_restore_finish_promotion(agent);
            summary_publish(agent, NULL);
            return true;
        }
        if (step.action == MU_PG_REFUSE) {
            const char *cause = mu_pg_summary_explain_obstacle(&context, facts);

            return mu_pg_fail(agent, "%s", cause ? cause : "another standby has a later timeline");
        }
        if (step.action != MU_PG_WAIT && !(is_requested && step.action == MU_PG_PROMOTE) &&
            step_perform(agent, &step)) {
            is_requested |= step.action == MU_PG_PROMOTE;
            agent->active_ms = mu_clock_now().ms;
            continue;
        }
        mu_pg_server_unblock_standby(agent);
        if (facts->cluster.record.ballot && facts->server.is_responding &&
            facts->server.position == position && !*agent->error.text) {
            (void)mu_pg_fail(
                agent,
                "no other standby confirms or supplies the last commits; check the network between the standbys");
        }
        position = facts->server.position;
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
