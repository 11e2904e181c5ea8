/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "daemon/guard/node.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/text.h"
#include "daemon/guard/logger.h"
#include "daemon/guard/node_private.h"
#include "daemon/guard/systemd.h"
#include "sys/file_io.h"
#include "sys/log.h"
#include "sys/spawn.h"

enum {
    UDP_FD = MU_GUARDD_PROCESS_FDS,
    DISKS_FD,
    SERVER_FD,
    FDS_COUNT = SERVER_FD + MU_GUARDD_SERVER_FDS,

    /* So many are read before anything else gets its turn. */
    DATAGRAMS_MAX = 64,
    SCRATCH_SIZE_MAX = 4 << 20,
    CHECK_TIMEOUT_MS = 30000,
    /* Short, because during a restart the watchdog is not fed. */
    EXIT_FLUSH_MS = 50,
    EXIT_CLOSE_MS = 5000,
    RESET_PAUSE_S = 5,
    CRASH_PAUSE_MS = 50, /* As RestartSec. */
};

static struct mu_guardd_node *crash_node;
static pid_t crash_pid; /* Disk workers inherit the handler. */

/* The check also brings the program into the page cache. */
static void
reload_binary_check(void *context)
{
    struct mu_guardd_reload *reload = context;
    const struct mu_spawn spawn = {
        .argv = (const char *const[]){reload->program, "--version", NULL},
        .options = {.resets_signals = true, .stdout_fd = MU_SPAWN_NULL, .closes_fds = true}};

    reload->status = mu_spawn_run(&spawn, CHECK_TIMEOUT_MS);
}

static void
reload_init(struct mu_guardd_reload *reload, char **argv)
{
    ssize_t size = readlink("/proc/self/exe", reload->program, sizeof(reload->program) - 1);

    reload->program[size > 0 ? size : 0] = '\0';
    reload->argv = argv;
    reload->worker = (struct mu_guardd_worker){.run = reload_binary_check, .context = reload};
}

/* execve() waits for every thread, also for one that hangs on a disk. */
static bool
may_exec(struct mu_guardd_node *node)
{
    return !node->record.worker.is_busy && !node->notes.file.worker.is_busy &&
           !node->watchdog.worker.is_busy && !node->reload.worker.is_busy && !node->is_testing &&
           !node->is_leaving && node->notes.danger[0] == '\0' && mu_guardd_log_write_pending();
}

static void
reload_continue(struct mu_guardd_node *node)
{
    struct mu_guardd_reload *reload = &node->reload;

    if (mu_guardd_worker_take_finished(&reload->worker)) {
        reload->is_due = reload->status == 0;
        if (!reload->is_due) {
            mu_guardd_log(MU_TRACE_ERROR,
                          "cannot reload: \"%s --version\" fails; the present process continues",
                          reload->program);
        }
    }
    if (node->process.has_reload_signal && !reload->worker.is_busy) {
        node->process.has_reload_signal = false;
        mu_guardd_worker_start(&reload->worker);
    }
    if (reload->is_due && node->phase == MU_GUARDD_RUNNING && may_exec(node)) {
        int error = mu_guardd_watchdog_reexec(&node->watchdog, reload->program, reload->argv);

        reload->is_due = false;
        mu_guardd_log(MU_TRACE_ERROR, "cannot execute \"%s\": %s; the present process continues",
                      reload->program, strerror(-error));
    }
}

/* Unlike a restart by systemd, this does not cancel a "systemctl stop muster-guard". */
static void
on_crash(int number)
{
    static const char text[] = "muster-guard has crashed, and restarts itself\n";
    struct mu_guardd_node *node = crash_node;

    if (getpid() == crash_pid && node->phase == MU_GUARDD_RUNNING && !node->is_testing &&
        !node->process.has_stop_signal && !node->process.has_shutdown_signal &&
        !node->watchdog.worker.is_busy && node->watchdog.device.fd >= 0) {
        (void)send(STDERR_FILENO, text, sizeof(text) - 1, MSG_DONTWAIT); /* The journal can hang. */
        (void)poll(NULL, 0, CRASH_PAUSE_MS);
        (void)mu_guardd_watchdog_reexec(&node->watchdog, node->reload.program, node->reload.argv);
    }
    (void)raise(number);
}

static void
crash_handlers_install(struct mu_guardd_node *node)
{
    static const int numbers[] = {SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGSEGV};
    const struct sigaction action = {.sa_handler = on_crash, .sa_flags = (int)SA_RESETHAND};
    sigset_t signals;

    crash_node = node;
    crash_pid = getpid();
    (void)sigemptyset(&signals);
    for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++) {
        (void)sigaction(numbers[i], &action, NULL);
        (void)sigaddset(&signals, numbers[i]);
    }
    (void)sigprocmask(SIG_UNBLOCK, &signals, NULL); /* The handler's mask outlives execve(). */
}

static void
record_write_poll(struct mu_guardd_node *node)
{
    const char *fault = node->record.fault;
    bool is_asked = !node->is_restoring || node->is_store_lost;

    if (!mu_guardd_worker_take_finished(&node->record.worker)) {
        return;
    }
    fault = node->is_store_lost ? "the file was removed" : fault[0] != '\0' ? fault : NULL;
    node->is_restoring = node->is_store_lost = false;
    if (is_asked) {
        mu_guardd_node_step(
            node, &(struct mu_guard_event){.type = MU_GUARD_EVENT_STORED, .store_fault = fault});
    }
}

static void
watchdog_poll(struct mu_guardd_node *node)
{
    struct mu_guard_event event = {.type = MU_GUARD_EVENT_WATCHDOG};
    const char *test_fault;

    if (mu_guardd_watchdog_poll(&node->watchdog, node->process.now, &event.watchdog)) {
        if (node->watchdog.has_fired) {
            mu_guardd_notes_set_watchdog_fired(&node->notes);
        }
        mu_guardd_notes_get_tested_timing(&node->notes, node->watchdog.name, &event.watchdog);
        node->has_report = true;
        mu_guardd_node_step(node, &event);
    }
    test_fault = mu_guardd_notes_poll_and_save(&node->notes, node->process.now);
    if (test_fault) {
        node->is_testing = false;
        event.watchdog = (struct mu_guard_watchdog){.fault = test_fault};
        mu_guardd_node_step(node, &event);
    }
}

static void
ready_fds_handle(struct mu_guardd_node *node, const struct pollfd *fds)
{
    struct mu_guard_event event = {.type = MU_GUARD_EVENT_DATAGRAM};

    for (int i = 0; fds[UDP_FD].revents && i < DATAGRAMS_MAX &&
                    mu_guardd_udp_receive(&node->udp, &event.datagram);
         i++) {
        mu_guardd_node_step(node, &event);
    }
    event.type = MU_GUARD_EVENT_DISK;
    while (fds[DISKS_FD].revents && mu_disks_take_result(node->disks, &event.disk)) {
        mu_guardd_node_step(node, &event);
    }
    for (int i = 0; i < MU_GUARDD_CLIENTS_MAX; i++) {
        if (fds[SERVER_FD + 1 + i].revents) {
            mu_guardd_node_receive(node, i);
        }
    }
    if (fds[SERVER_FD].revents) {
        mu_guardd_server_accept(&node->server);
    }
}

static struct mu_instant
next_deadline(const struct mu_guardd_node *node)
{
    return mu_instant_min(mu_guard_next_timer(node->guard), node->port_due);
}

static void
loop_iterate(struct mu_guardd_node *node)
{
    struct pollfd fds[FDS_COUNT] = {
        [UDP_FD] = {.fd = node->udp.fd, .events = POLLIN},
        [DISKS_FD] = {.fd = mu_disks_fd(node->disks), .events = POLLIN}};
    struct mu_instant due = mu_instant_min(node->watchdog.stuck_due, node->notes.test_due);

    mu_guardd_server_fill_pollfds(&node->server, node->has_report, fds + SERVER_FD);
    mu_guardd_process_wait(&node->process, fds, FDS_COUNT,
                           mu_instant_min(due, next_deadline(node)));
    ready_fds_handle(node, fds);
    record_write_poll(node);
    if (node->process.has_stop_signal && !node->is_leaving) {
        node->is_leaving = true;
        mu_guardd_systemd_notify("STOPPING=1");
        mu_guardd_node_step(node, &(struct mu_guard_event){.type = MU_GUARD_EVENT_LEAVE});
    }
    if (mu_instant_is_due(next_deadline(node), mu_guardd_process_now(&node->process))) {
        mu_guardd_node_step(node, &(struct mu_guard_event){.type = MU_GUARD_EVENT_TIMER});
    }
    watchdog_poll(node);
    if (node->phase == MU_GUARDD_RUNNING) {
        mu_guardd_node_publish_status(node);
    }
    (void)mu_guardd_log_write_pending();
    reload_continue(node);
}

static void
exit_prepare(struct mu_guardd_node *node)
{
    struct mu_guardd_watchdog *watchdog = &node->watchdog;
    int64_t end_ms = mu_guardd_process_now(&node->process).ms + EXIT_CLOSE_MS;
    struct mu_guard_watchdog answer;

    (void)unlink(node->server.address.sun_path);
    if (watchdog->must_close && mu_guardd_worker_wait(&watchdog->worker, end_ms)) {
        (void)mu_guardd_watchdog_poll(watchdog, node->process.now, &answer);
    }
    if (atomic_load(&node->memory->trail.is_running)) {
        mu_guardd_notes_set_reset_warning(&node->notes,
                                          "muster-guard was stopped while the node ran "
                                          "resources, and was not started again");
        mu_guardd_log(MU_TRACE_WARNING, "exiting with the watchdog running; this node resets "
                                        "unless muster-guard is started again at once");
    }
    end_ms = mu_guardd_process_now(&node->process).ms + EXIT_FLUSH_MS;
    mu_guardd_notes_flush(&node->notes, end_ms);
    mu_guardd_log_flush(end_ms);
}

/* An exit would close the watchdog, and so feed it. */
static void
reset_await(struct mu_guardd_node *node)
{
    int64_t timeout_ms = node->watchdog.worker.is_busy ? 0 : node->watchdog.answer.timeout_ms;

    mu_guardd_log_flush(mu_guardd_process_now(&node->process).ms + EXIT_FLUSH_MS);
    (void)sleep((timeout_ms > 0 ? (unsigned)(timeout_ms / 1000) : 0) + RESET_PAUSE_S);
    mu_guardd_watchdog_reset_node(&node->watchdog, MU_GUARD_REBOOT);
}

/* A forced reboot, or one that has timed out, runs no ExecStop: the guard gets only SIGTERM, from
 * the program that has replaced systemd. */
static bool
is_final_shutdown(void)
{
    char name[sizeof("systemd-shutdow")] = ""; /* The kernel truncates it. */

    return mu_file_read("/proc/1/comm", 0, name, sizeof(name) - 1) > 0 &&
           strcmp(name, "systemd-shutdow") == 0;
}

/* At the end of a shutdown, systemd and the kernel extend or stop a watchdog that is free. */
static bool
must_outlast_shutdown(const struct mu_guardd_node *node)
{
    struct mu_guard_memory memory;

    return atomic_load(&node->memory->trail.is_running) &&
           mu_guardd_memory_get_lease(node->memory, &memory) && memory.is_holding &&
           (node->process.has_shutdown_signal || is_final_shutdown());
}

static int
node_open(struct mu_guardd_node *node, const struct mu_settings *settings,
          const struct mu_guardd_choice *choice)
{
    static const unsigned char damaged[1];
    char boot_id[MU_MACHINE_BOOT_ID_SIZE];
    struct mu_errbuf err = {.text = "cannot read the boot ID; is /proc mounted?"};
    int error = mu_machine_boot_id(boot_id)
                    ? mu_guardd_memory_open(settings->run_folder, boot_id, &node->memory, &err)
                    : -ENOENT;

    if (error || !mu_guardd_server_open(&node->server, settings->run_folder, &err)) {
        mu_log(MU_TRACE_ERROR, "%s", err.text);
        return error == -EBUSY ? MU_GUARDD_EXIT_BUSY : MU_GUARDD_EXIT_FAILED;
    }
    mu_guardd_process_protect();
    mu_guardd_watchdog_init(&node->watchdog, choice, &node->memory->trail);
    mu_guardd_log(MU_TRACE_INFO, "muster-guard " PACKAGE_VERSION " starting");
    mu_guardd_notes_read(&node->notes, settings->state_folder);
    mu_guardd_notes_review_last_boot(&node->notes, boot_id);
    mu_guardd_file_init(&node->record, settings->state_folder, MU_GUARD_RECORD);
    error = mu_guardd_file_read(&node->record);
    if (error) {
        mu_guardd_log(MU_TRACE_ERROR, "cannot read \"%s\": %s", node->record.path,
                      strerror(-error));
    }
    mu_arena_init(&node->scratch, SCRATCH_SIZE_MAX);
    node->disks = mu_disks_new();
    node->udp.fd = -1;
    mu_guardd_node_boot(node, error ? (struct mu_span){damaged, 1} : node->record.content);
    return MU_GUARDD_EXIT_OK;
}

int
mu_guardd_node_run(const struct mu_settings *settings, const struct mu_guardd_choice *choice,
                   char **argv)
{
    static struct mu_guardd_node node;
    int status;

    if (!mu_guardd_process_init(&node.process)) {
        return MU_GUARDD_EXIT_FAILED;
    }
    reload_init(&node.reload, argv);
    status = node_open(&node, settings, choice);
    if (status != MU_GUARDD_EXIT_OK) {
        return status;
    }
    crash_handlers_install(&node);
    mu_guardd_systemd_ready();
    while (node.phase == MU_GUARDD_RUNNING) {
        loop_iterate(&node);
    }
    if (node.phase == MU_GUARDD_EXITING) {
        exit_prepare(&node);
        if (!must_outlast_shutdown(&node)) {
            return MU_GUARDD_EXIT_OK;
        }
    }
    reset_await(&node);
    return MU_GUARDD_EXIT_FAILED;
}
