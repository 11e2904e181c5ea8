/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The agent ocf:muster:schedule: work that is due again and again.
 *
 * While it is started a small process waits for the next due time and submits a job for
 * it, under the schedule's name and that time: the cluster takes each of them once. What
 * runs beside other services ends before the schedule has stopped; see ../daemon/job/job_run.h
 * for the locks that tell who runs. */

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <jansson.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <syslog.h>
#include <time.h>
#include <unistd.h>

#include "base/text.h"
#include "client/connection.h"
#include "job/calendar.h"
#include "job/run_files.h"
#include "job/spec.h"
#include "sys/clock.h"
#include "sys/nss.h"
#include "sys/settings.h"
#include "sys/spawn.h"
#include "sys/zone.h"

enum {
    OCF_SUCCESS = 0,
    OCF_ERR_GENERIC = 1,
    OCF_ERR_UNIMPLEMENTED = 3,
    OCF_ERR_INSTALLED = 5,
    OCF_ERR_CONFIGURED = 6,
    OCF_NOT_RUNNING = 7,
};

enum {
    ANSWER_MS = 30 * 1000,
    RETRY_MS = 1000,
    LOOK_MS = 20,
    SLEEP_MAX_MS = 10 * 1000, /* Clocks are set. */
    PATIENCE_MS = 2000,
    ORDER_SIZE_MAX = 64 << 10,
    ARENA_SIZE_MAX = 1 << 20,
};

struct schedule {
    const char *resource;
    const char *node; /* Empty unless it is on every node. */
    const char *when;
    const char *command;
    const char *zone;
    uid_t uid;
    const char *user;
    int64_t limit_ms;
    int64_t retries;
    bool is_here;      /* Runs where the schedule is, and ends with it. */
    bool makes_up;     /* The newest missed run comes later. */
    bool is_queued;    /* While the former one runs the next waits; else it is left out. */
    struct mu_calendar calendar;
    const char *name;  /* Of its jobs' series. */
    const char *lock;
    const char *jobs;
};

static const char metadata[] =
    "<?xml version=\"1.0\"?>\n"
    "<resource-agent name=\"schedule\" version=\"1.0\">\n"
    "<version>1.1</version>\n"
    "<longdesc lang=\"en\">Runs a command on a schedule, like a cluster-wide "
    "cron. As a "
    "primitive it runs the command once in the cluster, in a group on the node "
    "of that "
    "group, and as a clone on every node. A run that is interrupted by a node "
    "failure is "
    "restarted on another node. Set the meta attribute critical=false, so that "
    "a failed "
    "schedule does not move its group.</longdesc>\n"
    "<shortdesc lang=\"en\">Runs a command on a schedule</shortdesc>\n"
    "<parameters>\n"
#define PARAMETER(name, type, required, standard, text) \
    "<parameter name=\"" name "\" required=\"" required "\">\n<longdesc lang=\"en\">" text \
    "</longdesc>\n<shortdesc lang=\"en\">" name "</shortdesc>\n<content type=\"" type \
    "\"" standard "/>\n</parameter>\n"
    PARAMETER("when", "string", "1", "",
              "When to run the command, in crontab format (30 2 * * 1-5, "
              "@daily) or as a "
              "systemd calendar event (Mon..Fri 02:30, weekly)")
        PARAMETER("command", "string", "1", "",
                  "Command to run with /bin/sh") PARAMETER("user", "string",
                                                           "0",
                                                           " default=\"root\"",
                                                           "User that runs the "
                                                           "command")
            PARAMETER("timezone", "string", "0", "",
                      "Time zone of the schedule, such as Europe/Berlin "
                      "(default: the "
                      "node's time zone)")
                PARAMETER("where", "string", "0", " default=\"here\"",
                          "Where to run the command: here (on the node that "
                          "runs this "
                          "resource; the command stops when the resource "
                          "stops) or best "
                          "(on any node with free capacity)")
                    PARAMETER("missed", "string", "0", " default=\"once\"",
                              "How to handle missed runs: once (catch up with "
                              "a single run) or skip")
                        PARAMETER("overlap", "string", "0", " default=\"skip\"",
                                  "How to handle a run that is due while the "
                                  "previous one is still in progress: "
                                  "skip or queue")
                            PARAMETER(
                                "limit", "string", "0", "",
                                "Time limit after which a run is terminated, "
                                "such as 2h (default: no limit)")
                                PARAMETER(
                                    "retries", "integer", "0", " default=\"0\"",
                                    "Number of times to retry a failed run")
#undef PARAMETER
                                    "</parameters>\n"
                                    "<actions>\n"
                                    "<action name=\"start\" timeout=\"20s\"/>\n"
                                    "<action name=\"stop\" timeout=\"60s\"/>\n"
                                    "<action name=\"monitor\" timeout=\"20s\" "
                                    "interval=\"10s\" depth=\"0\"/>\n"
                                    "<action name=\"validate-all\" "
                                    "timeout=\"20s\"/>\n"
                                    "<action name=\"meta-data\" "
                                    "timeout=\"5s\"/>\n"
                                    "</actions>\n"
                                    "</resource-agent>\n";

/* ---- What it is to do ------------------------------------------------------------------ */

MU_PRINTF(2, 3)
static int
refuse(int code, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    (void)fputs("ocf-exit-reason:", stderr);
    (void)vfprintf(stderr, format, args);
    (void)fputc('\n', stderr);
    va_end(args);
    return code;
}

static const char *
parameter(const char *name, const char *standard)
{
    char variable[64];
    const char *value;

    (void)mu_text_format(variable, sizeof(variable), "OCF_RESKEY_%s", name);
    value = getenv(variable);
    return value && value[0] ? value : standard;
}

/* Reads which of two words a parameter says; the first is the standard. */
static int
choice_read(const char *name, const char *first, const char *second, bool *ret_is_first)
{
    const char *value = parameter(name, first);

    *ret_is_first = strcmp(value, first) == 0;
    return *ret_is_first || strcmp(value, second) == 0
               ? OCF_SUCCESS
               : refuse(OCF_ERR_CONFIGURED, "invalid value \"%s\" for %s: expected %s or %s",
                        value, name, first, second);
}

MU_PRINTF(1, 2)
static char *
text_make(const char *format, ...)
{
    char *text = NULL;
    va_list args;

    va_start(args, format);
    if (vasprintf(&text, format, args) < 0) {
        exit(refuse(OCF_ERR_GENERIC, "out of memory"));
    }
    va_end(args);
    return text;
}

/* Who it is, and where its files are. They stay until the process ends. */
static void
schedule_name(struct schedule *schedule)
{
    const char *instance = getenv("OCF_RESOURCE_INSTANCE");
    const char *node = getenv("OCF_RESKEY_CRM_meta_on_node");
    struct mu_settings settings;
    struct mu_errbuf err;
    char *folder;

    instance = instance ? instance : "schedule";
    schedule->resource = text_make("%.*s", (int)strcspn(instance, ":"), instance);
    schedule->node = getenv("OCF_RESKEY_CRM_meta_clone") && node ? node : "";
    schedule->name = text_make("%s%s%s", schedule->resource, schedule->node[0] ? "@" : "",
                               schedule->node);
    mu_settings_init(&settings);
    if (mu_settings_read(&settings, "/etc/muster/muster.conf", &err) < 0) {
        mu_settings_init(&settings); /* The daemon would not run with a wrong one. */
    }
    schedule->jobs = text_make("%s/jobs", settings.state_folder);
    folder = text_make("%s/schedules", settings.state_folder);
    (void)mkdir(folder, 0700);
    schedule->lock = text_make("%s/%s", folder, schedule->name);
    free(folder);
}

/* Reads all parameters. Returns an OCF code. */
static int
schedule_read(struct schedule *schedule)
{
    const char *limit = parameter("limit", NULL);
    struct mu_nss_user user;
    struct mu_errbuf err = {.text = ""};
    bool is_skipped = false;
    int code = choice_read("where", "here", "best", &schedule->is_here);

    code = code ? code : choice_read("missed", "once", "skip", &schedule->makes_up);
    code = code ? code : choice_read("overlap", "skip", "queue", &is_skipped);
    schedule->is_queued = !is_skipped;
    schedule->when = parameter("when", "");
    schedule->command = parameter("command", "");
    schedule->user = parameter("user", "root");
    schedule->zone = parameter("timezone", "");
    if (code) {
        return code;
    }
    if (mu_calendar_read(schedule->when, &schedule->calendar, &err) < 0) {
        return refuse(OCF_ERR_CONFIGURED, "when=\"%s\": %s", schedule->when, err.text);
    }
    if (!schedule->command[0]) {
        return refuse(OCF_ERR_CONFIGURED, "missing required parameter "
                                          "\"command\"");
    }
    if (limit && mu_text_parse_user_duration(limit, &schedule->limit_ms) < 0) {
        return refuse(OCF_ERR_CONFIGURED,
                      "invalid value \"%s\" for limit: "
                      "expected a duration such as 90 or 2h",
                      limit);
    }
    if (mu_text_parse_int64(parameter("retries", "0"), &schedule->retries) < 0 ||
        schedule->retries < 0) {
        return refuse(OCF_ERR_CONFIGURED, "invalid value for retries: expected "
                                          "a non-negative integer");
    }
    if (schedule->zone[0]) {
        const char *path = text_make("/usr/share/zoneinfo/%s", schedule->zone);

        if (schedule->zone[0] == '/' || strstr(schedule->zone, "..") ||
            access(path, R_OK) < 0) {
            return refuse(OCF_ERR_INSTALLED,
                          "time zone \"%s\" not found on "
                          "this node; see /usr/share/zoneinfo",
                          schedule->zone);
        }
        (void)setenv("TZ", schedule->zone, 1);
    }
    if (!mu_nss_find_user(schedule->user, &user)) {
        return refuse(OCF_ERR_INSTALLED, "user \"%s\" not found on this node",
                      schedule->user);
    }
    schedule->uid = user.uid;
    return OCF_SUCCESS;
}

/* ---- Asking the daemon ------------------------------------------------------------------ */

static void
pause_ms(int64_t span_ms)
{
    (void)nanosleep(
        &(struct timespec){.tv_sec = span_ms / 1000, .tv_nsec = span_ms % 1000 * 1000000},
        NULL);
}

/* Asks until there is an answer: the daemon may be away, or without quorum. What is
 * refused each time is said once. Takes the reference; returns a new one. */
static json_t *
ask(json_t *request)
{
    char told[MU_ERRBUF_SIZE] = "";

    for (;;) {
        struct mu_connection *ipc = NULL;
        struct mu_errbuf err = {.text = ""};
        json_t *answer = NULL;
        json_t *result;
        const char *text;
        int rc = mu_connection_open(NULL, ANSWER_MS, &ipc, &err);

        rc = rc < 0 ? rc : mu_connection_ask(ipc, request, ANSWER_MS, &answer, &err);
        mu_connection_close(ipc);
        result = json_incref(json_object_get(answer, "result"));
        if (rc == 0 && result) {
            json_decref(answer);
            json_decref(request);
            return result;
        }
        text = json_string_value(json_object_get(json_object_get(answer, "error"), "text"));
        if (text && strncmp(text, told, sizeof(told) - 1) != 0) {
            (void)mu_text_format(told, sizeof(told), "%s", text);
            syslog(LOG_WARNING, "%s", text);
        }
        json_decref(answer);
        pause_ms(RETRY_MS);
    }
}

/* What the cluster knows of its jobs; '*ret_due_ms' is the newest due time, or -1. */
static bool
is_former_alive(const struct schedule *schedule, int64_t *ret_due_ms)
{
    json_t *answer =
        ask(json_pack("{s:s, s:s}", "request", "jobs", "schedule", schedule->name));
    const json_t *due = json_object_get(answer, "newest_due_ms");
    bool is_alive = json_array_size(json_object_get(answer, "jobs")) > 0;

    *ret_due_ms = json_is_integer(due) ? json_integer_value(due) : -1;
    json_decref(answer);
    return is_alive;
}

/* Submits the job of a due time, or says that it has none. */
static void
submit(const struct schedule *schedule, int64_t due_ms, bool is_left_out)
{
    json_t *job = json_pack(
        "{s:s, s:[s,s,s], s:s, s:I, s:s, s:I, s:b, s:I, s:I, s:s, s:s}", "name",
        schedule->resource, "command", "/bin/sh", "-c", schedule->command, "user",
        schedule->user, "uid", (json_int_t)schedule->uid, "series", schedule->name,
        "due_ms", (json_int_t)due_ms, "left_out", is_left_out, "limit_ms",
        (json_int_t)schedule->limit_ms, "retries", (json_int_t)schedule->retries,
        "resource", schedule->is_here ? schedule->resource : "", "node",
        schedule->is_here ? schedule->node : "");

    json_decref(ask(json_pack("{s:s, s:o}", "request", "job-submit", "job", job)));
}

/* ---- While it is started ----------------------------------------------------------------- */

/* Returns the newest due time after 'after_s' that is not after 'now_s'; one there is. */
static int64_t
newest_due_s(const struct schedule *schedule, const struct mu_zone *zone, int64_t after_s,
             int64_t now_s)
{
    int64_t span_s = 60;
    int64_t due_s;
    int64_t next_s;

    while (now_s - span_s > after_s &&
           mu_calendar_next_s(&schedule->calendar, zone, now_s - span_s) > now_s) {
        span_s *= 2;
    }
    after_s = now_s - span_s > after_s ? now_s - span_s : after_s;
    next_s = mu_calendar_next_s(&schedule->calendar, zone, after_s);
    do {
        due_s = next_s;
        next_s = mu_calendar_next_s(&schedule->calendar, zone, due_s);
    } while (next_s <= now_s);
    return due_s;
}

/* Takes care of the due time 'due_s'. */
static void
serve(const struct schedule *schedule, int64_t due_s)
{
    int64_t newest_ms;
    bool is_alive = is_former_alive(schedule, &newest_ms);

    while (is_alive && schedule->is_queued) {
        pause_ms(RETRY_MS);
        is_alive = is_former_alive(schedule, &newest_ms);
    }
    submit(schedule, due_s * 1000, is_alive);
}

static _Noreturn void
work(const struct schedule *schedule)
{
    int64_t began_ms = mu_clock_wall_ms();
    int64_t newest_ms;
    int64_t last_s;

    (void)is_former_alive(schedule, &newest_ms);
    if (newest_ms < 0) {
        submit(schedule, began_ms, true); /* From here on it counts. */
    }
    last_s = newest_ms < 0 || !schedule->makes_up ? began_ms / 1000 : newest_ms / 1000;
    for (;;) {
        int64_t now = mu_clock_wall_ms();
        struct mu_zone zone;
        int64_t due_s;

        mu_zone_here(now, &zone);
        due_s = mu_calendar_next_s(&schedule->calendar, &zone, last_s);
        if (due_s == MU_CALENDAR_NEVER || due_s * 1000 > now) {
            pause_ms(due_s == MU_CALENDAR_NEVER || due_s * 1000 - now > SLEEP_MAX_MS
                         ? SLEEP_MAX_MS
                         : due_s * 1000 - now);
            continue;
        }
        last_s = newest_due_s(schedule, &zone, last_s, now / 1000);
        serve(schedule, last_s);
    }
}

/* ---- Its locks --------------------------------------------------------------------------- */

/* Returns who holds the lock on a file, or 0. */
static pid_t
holder_find(const char *path)
{
    struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
    int fd = open(path, O_RDWR | O_CLOEXEC);
    bool is_locked = fd >= 0 && fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;

    if (fd >= 0) {
        (void)close(fd);
    }
    return is_locked ? lock.l_pid : 0;
}

/* Becomes the process that waits; a byte on 'ready' tells that it has the lock. */
static _Noreturn void
become(const struct schedule *schedule, int ready)
{
    struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
    int fd;

    openlog("muster-schedule", LOG_PID, LOG_DAEMON);
    fd = open(schedule->lock, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0 || fcntl(fd, F_SETLK, &lock) < 0 || write(ready, "", 1) != 1) {
        _exit(EXIT_FAILURE);
    }
    (void)close(ready);
    work(schedule);
}

static int
start(const struct schedule *schedule)
{
    int ends[2];
    char byte;
    pid_t pid;
    ssize_t size;

    if (holder_find(schedule->lock) > 0) {
        return OCF_SUCCESS;
    }
    if (pipe(ends) < 0) {
        return refuse(OCF_ERR_GENERIC, "cannot start the timer process: %s",
                      strerror(errno));
    }
    pid = mu_spawn_fork(&(struct mu_spawn_worker){
        .options = {
            MU_SPAWN_DETACHED, .closes_fds = true, .kept_fd = ends[1], .directory = "/"}});
    if (pid < 0) {
        return refuse(OCF_ERR_GENERIC, "cannot start the timer process: %s",
                      strerror(-pid));
    }
    if (pid == 0) {
        become(schedule, ends[1]);
    }
    (void)close(ends[1]);
    size = read(ends[0], &byte, 1);
    (void)close(ends[0]);
    return size == 1 ? OCF_SUCCESS
                     : refuse(OCF_ERR_GENERIC, "cannot write and lock \"%s\"",
                              schedule->lock);
}

/* Whether the order in folder 'run' is one of this schedule. */
static bool
is_own(const struct schedule *schedule, const char *path)
{
    unsigned char *bytes = malloc(ORDER_SIZE_MAX);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t size = fd >= 0 && bytes ? read(fd, bytes, ORDER_SIZE_MAX) : 0;
    struct mu_arena arena;
    struct mu_reader reader;
    struct mu_archive archive = {.reader = &reader, .arena = &arena};
    struct mu_job_order order = {0};
    bool is_it;

    mu_arena_init(&arena, ARENA_SIZE_MAX);
    mu_reader_init(&reader, (struct mu_span){bytes, size > 0 ? (size_t)size : 0});
    mu_job_order_visit(&archive, &order);
    is_it = mu_reader_is_done(&reader) && strcmp(order.schedule, schedule->name) == 0;
    mu_arena_done(&arena);
    if (fd >= 0) {
        (void)close(fd);
    }
    free(bytes);
    return is_it;
}

/* Asks runs of the schedule that are alive to end. Returns how many there are. */
static unsigned
runs_end(const struct schedule *schedule)
{
    DIR *folder = opendir(schedule->jobs);
    const struct dirent *entry;
    unsigned count = 0;

    while (folder && (entry = readdir(folder))) {
        char *path = text_make("%s/%s/%s", schedule->jobs, entry->d_name, MU_JOB_RUN_ORDER);
        pid_t parent = entry->d_name[0] == '.' ? 0 : holder_find(path);
        if (parent > 0 && is_own(schedule, path)) {
            (void)kill(parent, SIGTERM);
            count++;
        }
        free(path);
    }
    if (folder) {
        (void)closedir(folder);
    }
    return count;
}

/* The process first: without it no run begins here any more. The cluster's time-out ends
 * this if it must. */
static int
stop(const struct schedule *schedule)
{
    int64_t began_ms = mu_clock_wall_ms();
    pid_t pid;

    while ((pid = holder_find(schedule->lock)) > 0) {
        (void)kill(pid, mu_clock_wall_ms() - began_ms < PATIENCE_MS ? SIGTERM : SIGKILL);
        pause_ms(LOOK_MS);
    }
    while (runs_end(schedule) > 0) {
        pause_ms(LOOK_MS);
    }
    return OCF_SUCCESS;
}

int
main(int argc, char **argv)
{
    const char *action = argc == 2 ? argv[1] : "";
    struct schedule schedule = {0};
    int code;

    if (strcmp(action, "meta-data") == 0) {
        (void)fputs(metadata, stdout);
        return OCF_SUCCESS;
    }
    schedule_name(&schedule);
    if (strcmp(action, "monitor") == 0 || strcmp(action, "status") == 0) {
        return holder_find(schedule.lock) > 0 ? OCF_SUCCESS : OCF_NOT_RUNNING;
    }
    if (strcmp(action, "stop") == 0) {
        return stop(&schedule);
    }
    if (strcmp(action, "start") != 0 && strcmp(action, "validate-all") != 0) {
        (void)fputs("usage: schedule start|stop|monitor|validate-all|meta-data\n", stderr);
        return OCF_ERR_UNIMPLEMENTED;
    }
    code = schedule_read(&schedule);
    return code || strcmp(action, "start") != 0 ? code : start(&schedule);
}
