/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The agent ocf:muster:schedule: runs a command at the times of a calendar.
 *
 * While it is started, a small process (schedule_loop.h) holds the lock of the schedule and
 * submits the jobs. The runs on this node have ended before the schedule has stopped.
 *
 * A started schedule is not restarted when it becomes a clone or ceases to be one, although its
 * series then has another name. So every action covers both names. */

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <syslog.h>
#include <unistd.h>

#include "agents/exit_reason.h"
#include "agents/metadata.h"
#include "agents/schedule_loop.h"
#include "agents/schedule_program.h"
#include "agents/schedule_runs.h"
#include "api/schedule_request.h"
#include "base/text.h"
#include "base/vec.h"
#include "model/series_name.h"
#include "sys/nss.h"
#include "sys/settings.h"
#include "sys/spawn.h"
#include "sys/zone.h"

enum {
    POLL_MS = 20,
    WAIT_MS = 2000,
    ARENA_SIZE_MAX = 64 << 20,
};

struct agent {
    struct mu_arena arena; /* Lives until the process exits. */
    const char *id;
    /* By form; the first is the form in which the cluster has called us. */
    const char *clone_nodes[MU_SCHEDULE_FORMS_COUNT]; /* Empty: not cloned. */
    const char *locks[MU_SCHEDULE_FORMS_COUNT];
    struct mu_schedule_form forms[MU_SCHEDULE_FORMS_COUNT];
    const char *jobs; /* The directory of this node's runs. */
    struct mu_schedule schedule;
    struct mu_schedule_timer timer;
};

static struct mu_metadata_parameter
parameter_describe(size_t index)
{
    const struct mu_schedule_parameter *one = &mu_schedule_parameters[index];

    return (struct mu_metadata_parameter){.name = one->name,
                                          .type = one->type,
                                          .fallback = one->fallback,
                                          .description = one->description,
                                          .is_required = one->is_required};
}

static void
metadata_print(void)
{
    static const struct mu_metadata_action advertised[] = {
        {.name = "start", .timeout_s = 20},
        {.name = "stop", .timeout_s = 60},
        {.name = "monitor", .timeout_s = 20, .interval_s = 10},
        {.name = "validate-all", .timeout_s = 20},
        {0},
    };
    static const struct mu_metadata metadata = {
        .name = "schedule",
        .summary = "Runs a command on a schedule",
        .description =
            "Runs a command on a schedule, like a cluster-wide cron. "
            "As a primitive it runs the command once in the cluster, in a group on the node "
            "of that group, and as a clone on every node. A run that is interrupted by a "
            "node failure is restarted on another node. Set the meta attribute "
            "critical=false, so that a failed schedule does not move its group.",
        .get_parameter = parameter_describe,
        .actions = advertised,
    };

    mu_metadata_print(&metadata, stdout);
}

static void
agent_init(struct agent *agent)
{
    const char *instance = getenv("OCF_RESOURCE_INSTANCE");
    const char *node = getenv("OCF_RESKEY_CRM_meta_on_node");
    bool is_cloned = getenv("OCF_RESKEY_CRM_meta_clone") != NULL;
    struct mu_arena *arena = &agent->arena;
    struct mu_settings settings;
    struct mu_errbuf err;
    const char *locks;

    mu_arena_init(arena, ARENA_SIZE_MAX);
    instance = instance ? instance : "schedule";
    agent->id = mu_arena_strndup(arena, instance, strcspn(instance, ":"));
    agent->clone_nodes[0] = is_cloned && node ? node : "";
    agent->clone_nodes[1] = !is_cloned && node ? node : "";
    mu_settings_init(&settings);
    if (mu_settings_read(&settings, "/etc/muster/muster.conf", &err) < 0) {
        mu_settings_init(&settings); /* The daemon would not run with a wrong one. */
    }
    agent->jobs = mu_text_make(arena, "%s/jobs", settings.state_folder);
    locks = mu_text_make(arena, "%s/schedules", settings.state_folder);
    (void)mkdir(locks, 0700);
    for (int i = 0; i < MU_SCHEDULE_FORMS_COUNT; i++) {
        agent->forms[i].series = mu_series_name_join(arena, agent->id, agent->clone_nodes[i]);
        agent->locks[i] = mu_text_make(arena, "%s/%s", locks, agent->forms[i].series);
    }
}

/* Returns the timer process, or 0. That of release 0.2 holds only one of the locks. */
static pid_t
timer_process_find(const struct agent *agent)
{
    pid_t pid = mu_schedule_runs_find_lock_pid(agent->locks[0]);

    return pid > 0 ? pid : mu_schedule_runs_find_lock_pid(agent->locks[1]);
}

/* Release 0.2 took any file or directory of the database for a zone, and used UTC. Such a
 * schedule cannot be configured any more, but an upgrade must not stop it. */
static bool
has_timezone_file(const char *name)
{
    bool has_file = mu_zone_has_file(name);

    if (has_file && !mu_zone_database.exists(name)) {
        syslog(LOG_WARNING,
               "\"%s\" is not a time zone, so a schedule uses UTC; run "
               "\"muster verify\"",
               name);
    }
    return has_file;
}

/* Reads all parameters. Returns an OCF code. */
static int
parameters_read(struct agent *agent, const struct mu_zone_database *zones)
{
    struct mu_errbuf err = {.text = ""};
    const struct mu_schedule_reader reader = {.arena = &agent->arena, .zones = zones, .err = &err};
    struct mu_schedule *schedule = &agent->schedule;
    MU_VEC(struct mu_pair) params = {0};
    struct mu_nss_user user;
    int rc;

    for (const struct mu_schedule_parameter *one = mu_schedule_parameters; one->name; one++) {
        *mu_vec_add(&agent->arena, &params) = (struct mu_pair){
            .name = one->name,
            .value = getenv(mu_text_make(&agent->arena, "OCF_RESKEY_%s", one->name))};
    }
    rc = mu_schedule_read(&reader, params.items, (uint32_t)params.count, schedule);
    if (rc < 0) {
        return exit_reason_print(rc == -ENOENT ? OCF_ERR_INSTALLED : OCF_ERR_CONFIGURED, "%s",
                                 err.text);
    }
    if (!mu_nss_find_user(schedule->user, &user)) {
        return exit_reason_print(OCF_ERR_INSTALLED, "user \"%s\" not found on this node",
                                 schedule->user);
    }
    for (int i = 0; i < MU_SCHEDULE_FORMS_COUNT; i++) {
        struct mu_schedule_origin origin =
            mu_schedule_request_origin(&agent->arena, schedule, agent->id, agent->clone_nodes[i]);

        origin.uid = user.uid;
        agent->forms[i].request = mu_schedule_request_make(schedule, &origin);
        if (!agent->forms[i].request) {
            return exit_reason_print(OCF_ERR_CONFIGURED, "a parameter is not valid UTF-8");
        }
    }
    agent->timer = (struct mu_schedule_timer){
        .schedule = schedule,
        .series = agent->forms[0].series,
        .calendar = mu_schedule_timer_calendar_text(schedule, &agent->arena),
    };
    return OCF_SUCCESS;
}

/* The lock lasts until the process exits. No monitor would see one on a deleted file. */
static bool
lock_take(const char *path)
{
    struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
    int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    struct stat status;

    return fd >= 0 && fcntl(fd, F_SETLK, &lock) == 0 && fstat(fd, &status) == 0 &&
           status.st_nlink > 0;
}

/* Runs the timer process. A byte on 'ready' signals that it holds the lock. */
static _Noreturn void
timer_process_run(struct agent *agent, int ready)
{
    openlog("muster-schedule", LOG_PID, LOG_DAEMON);
    if (!lock_take(agent->locks[0])) {
        _exit(EXIT_FAILURE);
    }
    if (!lock_take(agent->locks[1])) {
        agent->forms[1] = agent->forms[0]; /* On a full disk, the present form must start. */
    }
    if (write(ready, "", 1) != 1) {
        _exit(EXIT_FAILURE);
    }
    (void)close(ready);
    mu_schedule_loop_run(&agent->timer, agent->forms);
}

static int
start(struct agent *agent)
{
    int ends[2];
    char byte;
    pid_t pid;
    ssize_t size;

    if (timer_process_find(agent) > 0) {
        return OCF_SUCCESS;
    }
    if (pipe(ends) < 0) {
        return exit_reason_print(OCF_ERR_GENERIC, "cannot start the timer process: %s",
                                 strerror(errno));
    }
    pid = mu_spawn_fork(&(struct mu_spawn_worker){
        .options = {MU_SPAWN_DETACHED, .closes_fds = true, .kept_fd = ends[1], .directory = "/"}});
    if (pid < 0) {
        return exit_reason_print(OCF_ERR_GENERIC, "cannot start the timer process: %s",
                                 strerror(-pid));
    }
    if (pid == 0) {
        timer_process_run(agent, ends[1]);
    }
    (void)close(ends[1]);
    size = read(ends[0], &byte, 1);
    (void)close(ends[0]);
    return size == 1 ? OCF_SUCCESS
                     : exit_reason_print(OCF_ERR_GENERIC, "cannot write and lock \"%s\"",
                                         agent->locks[0]);
}

/* The schedule might have been deleted. On a full disk the files stay, for the next start. */
static void
locks_remove(const struct agent *agent)
{
    struct statvfs disk;

    for (int i = 0; i < MU_SCHEDULE_FORMS_COUNT; i++) {
        if (statvfs(agent->locks[i], &disk) == 0 && disk.f_bavail > 0 &&
            (disk.f_files == 0 || disk.f_favail > 0) && lock_take(agent->locks[i])) {
            (void)unlink(agent->locks[i]);
        }
    }
}

/* The process first: without it no run starts here any more. The timeout of the operation
 * is the deadline. */
static int
stop(const struct agent *agent)
{
    pid_t pid;

    for (int waited_ms = 0; (pid = timer_process_find(agent)) > 0; waited_ms += POLL_MS) {
        (void)kill(pid, waited_ms < WAIT_MS ? SIGTERM : SIGKILL);
        mu_schedule_loop_sleep(POLL_MS);
    }
    for (int i = 0; i < MU_SCHEDULE_FORMS_COUNT; i++) {
        while (mu_schedule_runs_stop(agent->jobs, agent->forms[i].series) > 0) {
            mu_schedule_loop_sleep(POLL_MS);
        }
    }
    locks_remove(agent);
    return OCF_SUCCESS;
}

int
main(int argc, char **argv)
{
    static struct mu_zone_database lenient = {.exists = has_timezone_file};
    static struct agent agent;
    const char *action = argc == 2 ? argv[1] : "";
    int code;

    if (strcmp(action, "meta-data") == 0) {
        metadata_print();
        return OCF_SUCCESS;
    }
    openlog("muster-schedule", LOG_PID, LOG_DAEMON);
    agent_init(&agent);
    if (strcmp(action, "monitor") == 0 || strcmp(action, "start") == 0) {
        mu_schedule_program_report(&agent.arena, agent.id,
                                   mu_text_make(&agent.arena, "%s,missing", agent.locks[0]));
    }
    if (strcmp(action, "monitor") == 0 || strcmp(action, "status") == 0) {
        return timer_process_find(&agent) > 0 ? OCF_SUCCESS : OCF_NOT_RUNNING;
    }
    if (strcmp(action, "stop") == 0) {
        return stop(&agent);
    }
    if (strcmp(action, "validate-all") == 0) {
        return parameters_read(&agent, &mu_zone_database);
    }
    if (strcmp(action, "start") != 0) {
        (void)fputs("usage: schedule start|stop|monitor|validate-all|meta-data\n", stderr);
        return OCF_ERR_UNIMPLEMENTED;
    }
    lenient.load = mu_zone_database.load;
    code = parameters_read(&agent, &lenient);
    closelog(); /* The timer process closes all descriptors. */
    return code ? code : start(&agent);
}
