/* SPDX-License-Identifier: GPL-2.0-or-later */
/* muster-job: the supervisor of runs.
 *
 *   muster-job --serve DIRECTORY   Executes runs of one job, one at a time; see job_serve.h.
 *   muster-job --tidy DIRECTORY    Removes old runs; see job_tidy.h.
 *   muster-job DIRECTORY/NUMBER    Executes one run for a musterd of 0.2; see job_directory.h.
 *
 * It outlives musterd, so that no exit status is lost. The user lookup, the PAM session and the
 * cgroup are set up once, so that each further task costs little more than its own process. */

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/text.h"
#include "daemon/job/job_ceiling.h"
#include "daemon/job/job_command.h"
#include "daemon/job/job_directory.h"
#include "daemon/job/job_recycle.h"
#include "daemon/job/job_serve.h"
#include "daemon/job/job_shm.h"
#include "daemon/job/job_tidy.h"
#include "daemon/job/job_watch.h"
#include "job/run_files.h"
#include "sys/clock.h"
#include "sys/file_io.h"

enum {
    ARENA_SIZE_MAX = 4 << 20,
    LOOKUP_S = 30,                /* For the name service and PAM. */
    ACCOUNT_CHECK_MS = 60 * 1000, /* How long an account check is valid. */
    IDLE_MS = 60 * 1000,          /* In case that musterd hangs. */
};

struct supervisor {
    struct mu_arena arena;     /* For its lifetime. */
    struct mu_arena run_arena; /* For the present run. */
    int signal_fd;
    int daemon_fd; /* Negative for a musterd of 0.2. */
    uint64_t start_ticks;
    struct mu_job_session session;
    struct mu_job_confinement confinement;
    bool is_set_up;
    int64_t checked_ms; /* When the account was checked. */
    struct mu_job_order order;
    struct mu_job_shm shm;
    bool has_filled_shm;
    bool was_out_of_memory; /* The next run needs a new supervisor, which checks the ceiling. */
    struct mu_job_record record;
    unsigned char message[MU_JOB_SERVE_ORDER_SIZE_MAX];
};

static struct supervisor self;

/* ---- Once per supervisor ------------------------------------------------------------- */

static void
on_user_lookup_timeout(int signal_number)
{
    static const char text[] = "the name service lookup of the job's user timed out";

    (void)signal_number;
    if (self.record.fd >= 0) {
        self.record.header.has_result = true;
        self.record.header.how = MU_JOB_REFUSED;
        memcpy(self.record.header.text, text, sizeof(text));
        /* NOLINTNEXTLINE(bugprone-signal-handler,cert-sig30-c): it only calls pwrite(2). */
        (void)mu_job_record_store_header(&self.record);
    }
    _exit(EXIT_FAILURE);
}

static void
cgroup_path_record(void)
{
    memcpy(self.record.header.cgroup, self.confinement.places[MU_JOB_CGROUP_TRACK].directory,
           sizeof(self.record.header.cgroup));
}

/* The session comes first, because a PAM module may move this process to another cgroup. */
static bool
session_and_cgroup_enter(struct mu_errbuf *err)
{
    int64_t now_ms = mu_clock_now().ms;
    bool is_allowed;

    if (self.is_set_up && now_ms - self.checked_ms < ACCOUNT_CHECK_MS) {
        return true;
    }
    (void)alarm(LOOKUP_S);
    is_allowed = self.is_set_up ? mu_job_session_check_account(&self.session, self.order.node, err)
                                : mu_job_session_open(&self.session, &self.order, &self.arena, err);
    (void)alarm(0);
    self.checked_ms = now_ms;
    if (is_allowed && !self.is_set_up) {
        mu_job_confine_enter(&self.confinement, &self.order);
        self.is_set_up = true;
        cgroup_path_record();
        (void)mu_job_record_store_header(&self.record);
    }
    return is_allowed;
}

static bool
supervisor_init(const char *directory)
{
    sigset_t signals;

    (void)mu_file_write_oom_score("0"); /* Not that of musterd. */
    /* Runtimes such as Java read their limits from the cgroups. Files get explicit modes. */
    (void)umask(022);
    (void)signal(SIGALRM, on_user_lookup_timeout);
    (void)signal(SIGXFSZ, SIG_IGN);
    (void)sigemptyset(&signals);
    (void)sigaddset(&signals, SIGTERM);
    (void)sigaddset(&signals, SIGCHLD);
    (void)sigaddset(&signals, SIGURG);
    (void)sigprocmask(SIG_SETMASK, &signals, NULL);
    self.signal_fd = signalfd(-1, &signals, SFD_CLOEXEC | SFD_NONBLOCK);
    self.record.fd = -1;
    mu_arena_init(&self.arena, ARENA_SIZE_MAX);
    mu_arena_init(&self.run_arena, ARENA_SIZE_MAX);
    if (mu_exec_tree_start_ticks(getpid(), &self.start_ticks) < 0) {
        self.start_ticks = 0;
    }
    if (self.signal_fd < 0 || prctl(PR_SET_CHILD_SUBREAPER, 1) < 0 || chdir(directory) < 0) {
        return false;
    }
    (void)mkdir(MU_JOB_RUN_RECORDS, 0700);
    return true;
}

static void
session_and_cgroup_leave(void)
{
    mu_job_confine_leave(&self.confinement);
    (void)alarm(LOOKUP_S);
    mu_job_session_close(&self.session);
}

/* ---- One run ------------------------------------------------------------------------- */

static const char *
held_memory_describe(void)
{
    return mu_text_make(
        &self.run_arena,
        "out of memory on %s, where jobs hold most of theirs as shared memory; remove their files from /dev/shm or another tmpfs",
        self.order.node);
}

/* Returns what the user must know about the limits of the run that has just finished. */
static const char *
limits_describe(enum mu_job_oom oom)
{
    const struct mu_job_order *order = &self.order;
    bool lacks_memory = order->memory_mib > 0 && !self.confinement.is_memory_limited;
    bool lacks_cpu = order->cpu > 0 && !self.confinement.is_cpu_limited;

    if (oom == MU_JOB_OOM_LIMIT) {
        return mu_text_make(&self.run_arena,
                            "out of memory: the job declares %" PRId32
                            " MiB; raise it with \"--need memory=MIB\"",
                            order->memory_mib);
    }
    if (oom == MU_JOB_OOM_NODE &&
        mu_job_ceiling_is_held_by_files(self.confinement.jobs_directory)) {
        return held_memory_describe();
    }
    if (oom == MU_JOB_OOM_NODE) {
        return mu_text_make(&self.run_arena, "out of memory on %s; %s", order->node,
                            self.confinement.is_memory_limited
                                ? "the job was within its own limit, so check the memory of the "
                                  "node and the limit of all its jobs"
                                : "declare what the job needs with \"--need memory=MIB\"");
    }
    if (lacks_memory || lacks_cpu) {
        return mu_text_make(
            &self.run_arena, "the declared %s was not enforced: %s has no usable cgroup controller",
            lacks_memory ? lacks_cpu ? "cpu and memory" : "memory" : "cpu", order->node);
    }
    return "";
}

static struct mu_job_result
refused_result_make(const char *text)
{
    return (struct mu_job_result){.how = MU_JOB_REFUSED,
                                  .text = mu_arena_strdup(&self.run_arena, text)};
}

/* Applies what muster-task has reported, if anything. */
static void
report_read(int fd, struct mu_job_result *result)
{
    struct mu_job_report report;

    if (result->how == MU_JOB_EXITED && pread(fd, &report, sizeof(report), 0) == sizeof(report) &&
        (report.how == MU_JOB_REFUSED || report.how == MU_JOB_STOPPED)) {
        *result = (struct mu_job_result){
            .how = (enum mu_job_end_cause)report.how,
            .rc = report.rc,
            .text = mu_arena_strndup(&self.run_arena, report.text,
                                     strnlen(report.text, sizeof(report.text)))};
    }
}

static bool
may_continue(void)
{
    mu_job_confine_update_ceiling(&self.confinement);
    self.has_filled_shm = self.has_filled_shm || mu_job_shm_is_filled(&self.shm);
    return !self.has_filled_shm;
}

/* A script may go on after the process that does its work has met a limit, so its own exit
 * status 0 does not count then. A slot has charged an OOM kill to one of its tasks. */
static void
limits_apply(struct mu_job_result *result)
{
    const enum mu_job_oom oom = mu_job_confine_check_oom_kill(&self.confinement);
    bool has_failed = oom != MU_JOB_OOM_NONE && self.order.kind != MU_JOB_KIND_MAP;

    self.was_out_of_memory = oom == MU_JOB_OOM_NODE;
    result->text = limits_describe(oom);
    if (self.has_filled_shm || mu_job_shm_is_filled(&self.shm)) {
        has_failed = true;
        result->text = mu_text_make(
            &self.run_arena,
            "the job filled /dev/shm on %s%s; use another directory, or enlarge that one",
            self.order.node,
            mu_job_shm_truncate_files(&self.shm) ? ", so its large files there were truncated"
                                                 : "; remove its files there");
    } else if (self.record.output_error != 0 && oom == MU_JOB_OOM_NONE) {
        result->text =
            mu_text_make(&self.run_arena, "the output is incomplete: cannot store it on %s: %s",
                         self.order.node, strerror(self.record.output_error));
    }
    if (has_failed && result->how == MU_JOB_EXITED && result->rc == 0) {
        result->how = MU_JOB_SIGNALLED;
        result->rc = SIGKILL;
    }
}

/* 'report_fd' is negative for a task of an array. */
static struct mu_job_result
command_execute(int report_fd)
{
    char marker[MU_JOB_RUN_MARKER_SIZE];
    struct mu_job_result result = {.text = ""};
    struct mu_errbuf err = {.text = ""};
    int ends[2];
    pid_t pid;

    /* In the cgroup, this process could be killed before it has reported the cause. */
    if (!self.is_set_up && mu_job_ceiling_is_exhausted()) {
        return refused_result_make(held_memory_describe());
    }
    if (!session_and_cgroup_enter(&err)) {
        return refused_result_make(err.text);
    }
    if (pipe2(ends, O_CLOEXEC) < 0) {
        return refused_result_make(
            mu_text_make(&self.run_arena, "cannot create a pipe: %s", strerror(errno)));
    }
    (void)fcntl(ends[0], F_SETFL, O_NONBLOCK);
    /* Only the owner of a pipe can open it as /dev/stdout or /dev/stderr. */
    (void)!fchown(ends[1], self.session.uid, self.session.gid);
    mu_job_run_format_env_marker(self.order.number, marker);
    mu_job_confine_update_ceiling(&self.confinement);
    self.shm = (struct mu_job_shm){.confinement = &self.confinement,
                                   .uid = self.session.uid,
                                   .started_ms = mu_clock_wall_ms()};
    self.has_filled_shm = false;
    pid = mu_job_command_start(&(struct mu_job_command){.order = &self.order,
                                                        .session = &self.session,
                                                        .confinement = &self.confinement,
                                                        .marker = marker,
                                                        .output_fd = ends[1],
                                                        .report_fd = report_fd},
                               &self.run_arena, &result);
    /* The write end stays open, which saves the wakeup for the end of the output. */
    mu_job_watch_run(&(struct mu_job_watch){.order = &self.order,
                                            .record = &self.record,
                                            .tree = {.leader = pid > 0 ? pid : -1,
                                                     .start_ticks = self.start_ticks,
                                                     .marker = marker,
                                                     .is_leader_gone = pid <= 0,
                                                     .has_adopted = true},
                                            .output_fd = ends[0],
                                            .signal_fd = self.signal_fd,
                                            .daemon_fd = self.daemon_fd,
                                            .may_continue = may_continue},
                     &result);
    (void)close(ends[0]);
    (void)close(ends[1]);
    if (result.how != MU_JOB_REFUSED) {
        limits_apply(&result);
    }
    return result;
}

static struct mu_job_result
command_run(void)
{
    struct mu_job_result result;
    int fd;

    if (self.order.kind == MU_JOB_KIND_ARRAY) {
        return command_execute(-1);
    }
    fd = memfd_create("muster-job-report", MFD_CLOEXEC);
    if (fd < 0) {
        return refused_result_make(
            mu_text_make(&self.run_arena, "cannot create a file in memory: %s", strerror(errno)));
    }
    result = command_execute(fd);
    report_read(fd, &result);
    (void)close(fd);
    return result;
}

/* Runs the command only while its schedule is started here. The agent that stops the schedule
 * unlocks its file first, and then ends the runs whose orders are locked: one of us sees the
 * other. */
static struct mu_job_result
scheduled_command_run(struct mu_span order)
{
    const char *path =
        mu_text_make(&self.run_arena, "%s/%s", MU_JOB_RUN_SCHEDULES, self.order.schedule);
    bool needs_order = self.daemon_fd >= 0; /* 0.2 has written it. */
    int fd = needs_order ? mu_job_directory_write_order(self.order.number, order) : -1;
    struct mu_job_result result = {.how = MU_JOB_STOPPED, .text = ""};

    if (needs_order && fd < 0) {
        return refused_result_make(mu_text_make(&self.run_arena,
                                                "cannot write the job directory on %s: %s",
                                                self.order.node, strerror(-fd)));
    }
    if (mu_job_record_lock_holder(path) > 0) {
        result = command_run();
    } else {
        (void)sleep(1); /* Until the cluster learns of the stop, it may try here again. */
    }
    if (needs_order) {
        mu_job_directory_remove_order(self.order.number, fd);
    }
    return result;
}

/* Executes the order in self.message and stores the result. 0 or negative errno. */
static int
order_execute(size_t size)
{
    const struct mu_span bytes = {self.message, size};
    struct mu_job_record_header *header = &self.record.header;
    char path[MU_JOB_DIRECTORY_PATH_SIZE];
    struct mu_reader reader;
    struct mu_archive archive = {.reader = &reader, .arena = &self.run_arena};
    struct mu_job_result result;
    int rc;

    mu_arena_reset(&self.run_arena);
    self.order = (struct mu_job_order){0};
    mu_reader_init(&reader, bytes);
    mu_job_order_visit(&archive, &self.order);
    if (!mu_reader_is_done(&reader) || self.order.spec.words_count == 0) {
        return -EBADMSG;
    }
    if (mu_job_recycle_had_no_output(".", self.order.number)) {
        return -EALREADY; /* The order is from a previous musterd, and has been overtaken. */
    }
    *header = (struct mu_job_record_header){.job = self.order.job, .uid = self.order.spec.uid};
    self.record.output_error = 0;
    cgroup_path_record();
    rc = mu_job_record_claim(&self.record,
                             mu_job_directory_record_path(".", self.order.number, path));
    if (rc < 0) {
        return rc;
    }
    result = self.order.schedule[0] ? scheduled_command_run(bytes) : command_run();
    header->has_result = true;
    header->how = (int32_t)result.how;
    header->rc = result.rc;
    (void)mu_text_format(header->text, sizeof(header->text), "%s", result.text);
    rc = mu_job_record_store_header(&self.record);
    (void)close(self.record.fd);
    self.record.fd = -1;
    return rc;
}

/* ---- Modes --------------------------------------------------------------------------- */

/* Returns the size of the next order, or 0 if there is none. */
static size_t
order_receive(void)
{
    struct pollfd fds[] = {{.fd = self.daemon_fd, .events = POLLIN},
                           {.fd = self.signal_fd, .events = POLLIN}};
    struct signalfd_siginfo signal;

    while (poll(fds, 2, IDLE_MS) > 0) {
        ssize_t size;

        if (fds[1].revents && read(self.signal_fd, &signal, sizeof(signal)) > 0 &&
            signal.ssi_signo == SIGTERM) {
            break;
        }
        size = fds[0].revents ? recv(self.daemon_fd, self.message, sizeof(self.message), 0) : 1;
        if (size != 1) {
            return size > 0 ? (size_t)size : 0;
        }
    }
    return 0;
}

static int
orders_serve(void)
{
    struct mu_job_serve_reply reply = {.is_reusable = true};
    size_t size;

    self.daemon_fd = STDIN_FILENO;
    while (reply.is_reusable && (size = order_receive()) > 0) {
        reply.error = order_execute(size);
        /* The agent of a schedule signals the process, and must not hit a later run. */
        reply.is_reusable = reply.error == 0 && self.is_set_up && self.order.parts > 1 &&
                            self.order.kind == MU_JOB_KIND_ARRAY && !self.order.schedule[0] &&
                            self.record.header.how != MU_JOB_REFUSED &&
                            !self.session.is_supervisor_timed && !self.was_out_of_memory &&
                            mu_job_confine_is_reusable(&self.confinement);
        (void)mu_text_format(reply.scope_error, sizeof(reply.scope_error), "%s",
                             self.confinement.scope_error.text);
        memcpy(reply.cgroup, self.record.header.cgroup, sizeof(reply.cgroup));
        if (send(self.daemon_fd, &reply, sizeof(reply), MSG_NOSIGNAL) < 0) {
            break;
        }
    }
    session_and_cgroup_leave();
    return EXIT_SUCCESS;
}

static int
serve_old_daemon(uint64_t number)
{
    ssize_t size = mu_job_directory_claim_order(number, self.message, sizeof(self.message));
    bool is_done;

    self.daemon_fd = -1;
    is_done =
        size > 0 && order_execute((size_t)size) == 0 && mu_job_directory_export_legacy(number) == 0;
    session_and_cgroup_leave();
    return is_done ? EXIT_SUCCESS : EXIT_FAILURE;
}

int
main(int argc, char **argv)
{
    char *slash = argc == 2 ? strrchr(argv[1], '/') : NULL;
    int64_t number;

    (void)syscall(SYS_close_range, 3U, ~0U, 0U);
    if (argc == 3 && strcmp(argv[1], "--tidy") == 0) {
        return mu_job_tidy(argv[2], MU_JOB_TIDY_SIZE_MAX);
    }
    if (argc == 3 && strcmp(argv[1], "--serve") == 0) {
        return supervisor_init(argv[2]) ? orders_serve() : EXIT_FAILURE;
    }
    if (slash && mu_text_parse_int64(slash + 1, &number) == 0) {
        *slash = '\0';
        return supervisor_init(argv[1]) ? serve_old_daemon((uint64_t)number) : EXIT_FAILURE;
    }
    (void)fputs("usage: muster-job --serve|--tidy DIRECTORY (internal helper of musterd)\n",
                stderr);
    return EXIT_FAILURE;
}
