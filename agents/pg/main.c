/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The agent ocf:muster:postgresql; see muster-postgresql(7).
 *
 * An instance is started while its supervisor or its server runs, so no action waits for a recovery
 * or a copy. A probe or a stop never fails because of a parameter, a full disk or musterd. */

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <sys/stat.h>
#include <syslog.h>
#include <unistd.h>

#include "agents/exit_reason.h"
#include "agents/pg/agent.h"
#include "base/array.h"
#include "base/value.h"
#include "sys/nss.h"
#include "sys/privilege.h"

enum { VERSION_MIN = 15, DEFAULT_TIMEOUT_MS = 20000, PING_PAUSE_MS = 20, RECHECK_MS = 1000 };

static struct {
    int64_t timeout_ms;
    bool is_probe;
    bool is_promotable; /* With one primary. */
    bool has_usable_params;
} operation;

static int
error_report(const struct mu_pg_agent *agent, int code)
{
    return exit_reason_print(code, "%s", agent->error.text);
}

static bool
supervisor_launch(struct mu_pg_agent *agent)
{
    if (!operation.has_usable_params) {
        return mu_pg_fail(agent, "%s", agent->invalid.text);
    }
    return mu_pg_cluster_request(agent, MU_PG_REQUEST_CREATE_DIRECTORIES, 0) &&
           mu_pg_supervisor_start(agent);
}

/* A server that has no free connection, or rejects the user, still responds. One that has lost its
 * files or its shared memory does not. */
static bool
is_responding(struct mu_pg_agent *agent, int64_t timeout_ms)
{
    const int64_t deadline_ms = mu_clock_now().ms + timeout_ms;
    PGconn *connection =
        agent->postmaster.pid > 0
            ? mu_pg_sql_connect_until(agent, mu_pg_sql_make_local_conninfo(agent), deadline_ms)
            : NULL;

    if (connection || agent->has_system_error) {
        PQfinish(connection);
        return !agent->has_system_error;
    }
    /* While the backlog of the socket is full, a connection fails at once. */
    for (int64_t left_ms;
         (left_ms = deadline_ms - mu_clock_now().ms) > 0 && agent->postmaster.pid > 0;) {
        const PGPing result =
            PQping(mu_text_make(agent->arena, "%s connect_timeout=%" PRId64,
                                mu_pg_sql_make_local_conninfo(agent), left_ms / 1000 + 1));

        if (result != PQPING_NO_RESPONSE) {
            return result == PQPING_OK;
        }
        (void)poll(NULL, 0, PING_PAUSE_MS);
        mu_pg_process_find_postmaster(agent);
    }
    return false;
}

static bool
is_foreign_server(struct mu_pg_agent *agent)
{
    mu_pg_process_find_postmaster(agent);
    return mu_pg_load_local(agent) && mu_pg_server_is_foreign(agent);
}

static int
validate(struct mu_pg_agent *agent)
{
    const struct mu_pg_params *params = &agent->params;
    const int version = mu_pg_server_get_version(agent);
    const char *text = version ? mu_pg_read_file(agent, params->pgdata, "PG_VERSION") : NULL;

    if (!text) {
        return exit_reason_print(OCF_ERR_INSTALLED,
                                 "%s; install PostgreSQL, or correct the parameters",
                                 agent->error.text);
    }
    if (version < VERSION_MIN) {
        return exit_reason_print(OCF_ERR_INSTALLED,
                                 "PostgreSQL %d is not supported; use version %d "
                                 "or later, or the agent ocf:heartbeat:pgsql",
                                 version, VERSION_MIN);
    }
    if (*text && strtol(text, NULL, 10) != version) {
        return exit_reason_print(OCF_ERR_INSTALLED,
                                 "%s has data of PostgreSQL %ld, but %s has "
                                 "version %d; correct bindir, or move the data away",
                                 params->pgdata, strtol(text, NULL, 10), params->bindir, version);
    }
    return OCF_SUCCESS;
}

static int
start(struct mu_pg_agent *agent)
{
    const int rc = validate(agent);

    if (rc != OCF_SUCCESS) {
        return rc;
    }
    if (!operation.is_promotable) {
        return exit_reason_print(OCF_ERR_CONFIGURED,
                                 "the agent needs a clone with promotable=true, "
                                 "promoted-max=1 and globally-unique=false");
    }
    if (!agent->facts.self) {
        return exit_reason_print(OCF_ERR_INSTALLED,
                                 "PostgreSQL cannot use the node name; use one "
                                 "of at most 63 characters, without spaces, commas or quotes");
    }
    /* A server that was started by hand since the probe might be writable. */
    if (!mu_pg_supervisor_stop(agent) ||
        (!is_foreign_server(agent) &&
         !mu_pg_process_stop_server(agent, operation.timeout_ms / 2))) {
        return error_report(agent, OCF_ERR_GENERIC);
    }
    mu_pg_server_allow_reload(agent);
    mu_pg_cluster_publish_state(agent, MU_PG_PHASE_STARTING, "starting");
    return supervisor_launch(agent) ? OCF_SUCCESS : error_report(agent, OCF_ERR_GENERIC);
}

static int
reload(struct mu_pg_agent *agent)
{
    return supervisor_launch(agent) ? OCF_SUCCESS : error_report(agent, OCF_ERR_GENERIC);
}

/* Returns how long a shutdown may take. A frozen server gets no time, and counts as hung. */
static int64_t
grace_choose(struct mu_pg_agent *agent)
{
    const bool has_failed = mu_pg_has_file(agent, agent->run_directory, "unresponsive");

    mu_pg_set_flag(agent, "unresponsive", false);
    mu_pg_process_find_postmaster(agent);
    agent->is_abandoning = mu_pg_has_file(agent, agent->run_directory, "hung") ||
                           (agent->postmaster.is_ready &&
                            (has_failed || !is_responding(agent, operation.timeout_ms / 12)));
    mu_pg_set_flag(agent, "hung", agent->is_abandoning);
    return agent->is_abandoning ? 0 : operation.timeout_ms / 2;
}

static int
stop(struct mu_pg_agent *agent)
{
    const int64_t grace_ms = grace_choose(agent);

    if (!mu_pg_supervisor_stop(agent)) {
        return error_report(agent, OCF_ERR_GENERIC);
    }
    /* First, so that the primary stops waiting for this standby. */
    mu_pg_cluster_publish_state(agent, MU_PG_PHASE_ABSENT, NULL);
    if (agent->reply.is_connected && mu_pg_cluster_read(agent)) {
        mu_pg_restart_abandon(agent, "the instance was stopped");
        agent->skips_backlog = !agent->is_abandoning && mu_pg_archive_has_successor(agent, 0);
    }
    if (!is_foreign_server(agent) && !mu_pg_process_stop_server(agent, grace_ms)) {
        return error_report(agent, OCF_ERR_GENERIC);
    }
    if (!agent->is_abandoning) {
        mu_pg_server_raise_floor(agent);
    }
    return OCF_SUCCESS;
}

static int
promote(struct mu_pg_agent *agent)
{
    if (mu_pg_supervisor_stop(agent) &&
        mu_pg_supervisor_promote(agent, operation.timeout_ms * 9 / 10) &&
        supervisor_launch(agent)) {
        return OCF_SUCCESS;
    }
    (void)error_report(agent, OCF_ERR_GENERIC);
    mu_pg_cluster_publish_state(agent, MU_PG_PHASE_UNAVAILABLE, "failed");
    return OCF_ERR_GENERIC;
}

static int
demote(struct mu_pg_agent *agent)
{
    const int64_t grace_ms = grace_choose(agent);
    bool is_archiving;

    if (grace_ms > 0 && agent->postmaster.is_ready) {
        mu_pg_shutdown_prepare(agent, operation.timeout_ms / 4, true);
    }
    is_archiving = !agent->skips_backlog;
    if (!mu_pg_supervisor_stop(agent)) {
        return error_report(agent, OCF_ERR_GENERIC);
    }
    if (!is_archiving) {
        mu_pg_archive_publish_last_mark(agent);
    }
    if (!mu_pg_process_stop_server(agent, grace_ms)) {
        return error_report(agent, OCF_ERR_GENERIC);
    }
    if (is_archiving && !agent->is_abandoning) {
        mu_pg_archive_publish_last_mark(agent);
    }
    agent->is_demoted = true;
    mu_pg_cluster_publish_state(agent, MU_PG_PHASE_STARTING, "starting");
    return supervisor_launch(agent) ? OCF_SUCCESS : error_report(agent, OCF_ERR_GENERIC);
}

/* Returns the failure of a server that should accept connections, or null. */
static const char *
failure_find(struct mu_pg_agent *agent)
{
    const bool is_expected = mu_pg_has_file(agent, agent->run_directory, "expected");
    bool is_served;

    mu_pg_process_find_postmaster(agent);
    if (!is_expected) {
        return NULL;
    }
    is_served = is_responding(agent, operation.timeout_ms * 7 / 10);
    /* The supervisor removes the flag before it stops the server. */
    is_served = is_served || !mu_pg_has_file(agent, agent->run_directory, "expected");
    mu_pg_set_flag(agent, "unresponsive", !is_served);
    return is_served ? NULL : agent->postmaster.pid > 0 ? "accepts no connections" : "has exited";
}

/* Returns whether the primary should be replaced. Without a successor, waiting is better. */
static bool
storage_check(struct mu_pg_agent *agent)
{
    const bool is_writable = !mu_pg_has_file(agent, agent->params.pgdata, "standby.signal") &&
                             (mu_pg_has_file(agent, agent->run_directory, "expected") ||
                              mu_pg_has_file(agent, agent->run_directory, "restarting"));
    int64_t stall_ms = mu_pg_storage_get_stall_ms(agent);

    if (stall_ms >= MU_PG_HUNG_MS) { /* The whole machine might have been paused. */
        (void)poll(NULL, 0, RECHECK_MS);
        stall_ms = mu_pg_storage_get_stall_ms(agent);
    }
    mu_pg_set_flag(agent, "hung", stall_ms >= MU_PG_HUNG_MS);
    if (stall_ms < MU_PG_HUNG_MS || !mu_pg_cluster_read(agent)) {
        return false;
    }
    (void)mu_pg_cluster_set(agent, "replication-problem", MU_PG_HUNG_TEXT);
    (void)mu_pg_cluster_set(agent, "replication-state", is_writable ? "blocked" : "failed");
    if (!is_writable) {
        (void)mu_pg_cluster_set(agent, "master", MU_PG_SCORE_NEVER);
    }
    return is_writable && stall_ms >= agent->params.storage_timeout_ms &&
           __builtin_popcountll(agent->view.promotable & ~agent->facts.self) >
               agent->view.record.is_quorum;
}

static int
monitor(struct mu_pg_agent *agent)
{
    const bool was_restarting = mu_pg_has_file(agent, agent->run_directory, "restarting");
    const bool is_supervised = mu_pg_supervisor_is_alive(agent);
    const bool is_hung = is_supervised && storage_check(agent);
    const bool is_foreign = !is_hung && is_foreign_server(agent);
    const char *failure = is_hung      ? "commits nothing, because its storage hangs"
                          : is_foreign ? NULL
                                       : failure_find(agent);
    const bool is_writable = !mu_pg_has_file(agent, agent->params.pgdata, "standby.signal");

    if (is_supervised && !is_hung &&
        (was_restarting || mu_pg_has_file(agent, agent->run_directory, "restarting"))) {
        return OCF_PROMOTED;
    }
    if (failure) {
        (void)mu_pg_cluster_set(agent, "master", MU_PG_SCORE_NEVER);
        return exit_reason_print(is_writable ? OCF_FAILED_PROMOTED : OCF_ERR_GENERIC,
                                 "the server %s; see %s", failure, agent->params.logfile);
    }
    if (agent->postmaster.pid == 0 || is_foreign) {
        return is_supervised ? OCF_SUCCESS : OCF_NOT_RUNNING;
    }
    /* Without a score, the plan that follows the probe would demote a healthy primary. */
    if (operation.is_probe && is_writable && mu_pg_cluster_read(agent) && mu_pg_load_local(agent)) {
        agent->facts.cluster = agent->view;
        (void)mu_pg_cluster_set(agent, "master",
                                mu_pg_policy_is_authorized(&agent->facts) ? MU_PG_SCORE_PRIMARY
                                                                          : MU_PG_SCORE_NEVER);
    }
    if (!is_supervised && !operation.is_probe && !supervisor_launch(agent)) {
        return error_report(agent, is_writable ? OCF_DEGRADED_PROMOTED : OCF_DEGRADED);
    }
    return is_writable ? OCF_PROMOTED : OCF_SUCCESS;
}

static const struct action {
    const char *name;
    int (*run)(struct mu_pg_agent *);
    int rc_without_user;
} actions[] = {
    {"start", start, OCF_ERR_INSTALLED},
    {"promote", promote, OCF_ERR_INSTALLED},
    {"reload-agent", reload, OCF_ERR_INSTALLED},
    {"validate-all", validate, OCF_ERR_INSTALLED},
    {"monitor", monitor, OCF_NOT_RUNNING},
    {"demote", demote, OCF_SUCCESS},
    {"stop", stop, OCF_SUCCESS},
};

static const char *
variable_copy(struct mu_arena *arena, const char *name, const char *fallback)
{
    const char *value = getenv(name);

    return mu_arena_strdup(arena, value ? value : fallback);
}

static void
environment_read(struct mu_pg_agent *agent, struct mu_arena *arena)
{
    operation.timeout_ms =
        mu_value_number(getenv("OCF_RESKEY_CRM_meta_timeout"), DEFAULT_TIMEOUT_MS);
    operation.is_probe = mu_value_number(getenv("OCF_RESKEY_CRM_meta_interval"), 0) == 0;
    operation.is_promotable = mu_value_number(getenv("OCF_RESKEY_CRM_meta_promoted_max"), 0) == 1 &&
                              !mu_value_bool(getenv("OCF_RESKEY_CRM_meta_globally_unique"), false);
    operation.has_usable_params = mu_pg_params_read(arena, &agent->params, &agent->invalid);
    agent->id = variable_copy(arena, "OCF_RESOURCE_INSTANCE", "postgresql");
    agent->node = variable_copy(arena, "OCF_RESKEY_CRM_meta_on_node", "");
    agent->state_directory = mu_text_make(arena, "/var/lib/muster-postgresql/%s", agent->id);
    agent->run_directory = mu_text_make(arena, "/run/muster-postgresql/%s", agent->id);
    if (!*agent->params.logfile) {
        agent->params.logfile = mu_text_make(arena, "%s/log", agent->state_directory);
    }
    if (!*agent->invalid.text && *agent->params.hosts && *agent->node &&
        mu_pg_params_find_host(arena, &agent->params, agent->node) == agent->node) {
        mu_errbuf_set(
            &agent->invalid,
            "parameter hosts lacks this node; add it, or repeat \"muster protect postgresql\"");
    }
    agent->facts.settings = agent->params.settings;
    agent->facts.self = mu_pg_names_add(&agent->names, agent->node);
    for (char *rest = mu_arena_strdup(arena, agent->params.async_nodes); rest;) {
        agent->facts.settings.async_nodes |= mu_pg_names_add(&agent->names, strsep(&rest, " ,"));
    }
}

/* The server must not inherit the password, and the output of the tools must be in English. */
static int
user_switch(struct mu_pg_agent *agent, const struct mu_nss_user *user)
{
    agent->user = (struct mu_spawn_user){user->uid, user->gid};
    (void)umask(022);
    if (geteuid() != 0) {
        return -EPERM;
    }
    mu_pg_relay_start(agent);
    if (unsetenv("OCF_RESKEY_replication_password") < 0 || unsetenv("LANGUAGE") < 0 ||
        unsetenv("LC_ALL") < 0 || setenv("LC_MESSAGES", "C", 1) < 0 ||
        setenv("HOME", user->home, 1) < 0) {
        return -errno;
    }
    /* The server needs groups such as ssl-cert, and an archive_command can use sudo. */
    return mu_privilege_drop(&(struct mu_privilege_user){
        .uid = user->uid, .gid = user->gid, .name = user->name, .allows_setuid_programs = true});
}

/* While the name service is down, the server might still run, so the data's owner stands in. */
static bool
user_find(const struct mu_pg_agent *agent, const struct action *action, struct mu_nss_user *user)
{
    struct stat status;

    if (mu_nss_find_user(agent->params.user, user) && user->uid != 0) {
        return true;
    }
    if (action->rc_without_user == OCF_ERR_INSTALLED || stat(agent->params.pgdata, &status) < 0) {
        return false;
    }
    *user = (struct mu_nss_user){agent->params.user, status.st_uid, status.st_gid, "/", ""};
    return status.st_uid != 0;
}

int
main(int argc, char **argv)
{
    static struct mu_arena lasting;
    static struct mu_arena scratch;
    static struct mu_pg_agent agent = {.arena = &scratch, .backlog = MU_PG_BACKLOG_INCOMPLETE};
    const char *name = argc == 2 ? argv[1] : "";
    const struct action *action =
        MU_FIND(one, actions, MU_COUNT(actions), mu_text_equal(one->name, name));
    struct mu_nss_user user;
    int rc;

    if (mu_text_equal(name, "meta-data")) {
        mu_pg_params_print_metadata();
        return OCF_SUCCESS;
    }
    if (!action) {
        (void)fputs(
            "usage: postgresql start|stop|promote|demote|monitor|reload-agent|validate-all|meta-data\n",
            stderr);
        return OCF_ERR_UNIMPLEMENTED;
    }
    mu_arena_init(&lasting, MU_PG_ARENA_SIZE);
    mu_arena_init(&scratch, MU_PG_ARENA_SIZE);
    environment_read(&agent, &lasting);
    if (action->run == validate
            ? *agent.invalid.text != 0
            : !operation.has_usable_params && action->rc_without_user == OCF_ERR_INSTALLED) {
        return exit_reason_print(OCF_ERR_CONFIGURED, "%s", agent.invalid.text);
    }
    if (!user_find(&agent, action, &user)) {
        return exit_reason_print(action->rc_without_user,
                                 "user \"%s\" is missing or is root; "
                                 "install PostgreSQL, or correct the parameter user",
                                 agent.params.user);
    }
    openlog("muster-postgresql", LOG_PID, LOG_DAEMON);
    (void)signal(SIGPIPE, SIG_IGN);
    rc = user_switch(&agent, &user);
    if (rc < 0) {
        return exit_reason_print(OCF_ERR_PERM,
                                 "cannot act as user \"%s\": %s; run the agent as root",
                                 agent.params.user, strerror(-rc));
    }
    rc = action->run(&agent);
    mu_pg_relay_stop(&agent);
    return rc;
}
