/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/guard/process.h"

#include <errno.h>
#include <fcntl.h>
#include <link.h>
#include <malloc.h>
#include <sched.h>
#include <signal.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "daemon/guard/worker.h"
#include "sys/clock.h"
#include "sys/file_io.h"
#include "sys/log.h"

enum { MMAP_THRESHOLD = 32 << 10 };

bool
mu_guardd_process_init(struct mu_guardd_process *process)
{
    sigset_t signals;

    /* One heap; and large blocks are fresh pages, which calloc() does not touch. */
    (void)mallopt(M_ARENA_MAX, 1);
    (void)mallopt(M_MMAP_THRESHOLD, MMAP_THRESHOLD);
    (void)umask(077);
    (void)signal(SIGPIPE, SIG_IGN);
    (void)sigemptyset(&signals);
    (void)sigaddset(&signals, SIGTERM);
    (void)sigaddset(&signals, SIGINT);
    (void)sigaddset(&signals, SIGHUP);
    (void)sigaddset(&signals, SIGUSR1);
    (void)sigaddset(&signals, SIGCHLD);
    (void)sigprocmask(SIG_BLOCK, &signals, NULL);
    /* Unlike the timeout of poll(), this timer fires at once after a suspend. */
    *process = (struct mu_guardd_process){
        .signal_fd = signalfd(-1, &signals, SFD_CLOEXEC | SFD_NONBLOCK),
        .timer_fd = timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC | TFD_NONBLOCK),
        .armed = MU_INSTANT_NEVER};
    if (process->signal_fd < 0 || process->timer_fd < 0 || mu_guardd_worker_fd() < 0) {
        mu_log(MU_TRACE_ERROR, "cannot create the event loop: %s", strerror(errno));
        return false;
    }
    return true;
}

/* Code that has never run, such as that of a reset, must not have to come from a disk. */
static int
code_segments_mlock(struct dl_phdr_info *object, size_t size, void *context)
{
    (void)size;
    (void)context;
    for (unsigned i = 0; i < object->dlpi_phnum; i++) {
        const ElfW(Phdr) *segment = &object->dlpi_phdr[i];

        if (segment->p_type == PT_LOAD) {
            /* NOLINTNEXTLINE(performance-no-int-to-ptr) */
            (void)mlock((const void *)(object->dlpi_addr + segment->p_vaddr), segment->p_filesz);
        }
    }
    return 0;
}

void
mu_guardd_process_protect(void)
{
    /* The same as Corosync's, which could otherwise starve the guard. */
    const struct sched_param priority = {.sched_priority = sched_get_priority_max(SCHED_RR)};
    const struct rlimit unlimited = {RLIM_INFINITY, RLIM_INFINITY};
    int pages = MCL_CURRENT | MCL_ONFAULT;
    int error = mu_file_write_oom_score("-1000");

    if (error) {
        mu_log(MU_TRACE_WARNING,
               "cannot exempt muster-guard from the OOM killer: %s; a lack of memory can reset "
               "this node; run the guard with CAP_SYS_RESOURCE",
               strerror(-error));
    }
    /* Under a limit, locking future pages would let an allocation fail. */
    if (setrlimit(RLIMIT_MEMLOCK, &unlimited) == 0) {
        pages |= MCL_FUTURE;
    }
    if (mlockall(pages) < 0) {
        mu_log(MU_TRACE_WARNING, "cannot lock memory: %s; swapping can reset this node",
               strerror(errno));
    } else {
        (void)dl_iterate_phdr(code_segments_mlock, NULL);
    }
    if (sched_setscheduler(0, SCHED_RR, &priority) < 0) {
        mu_log(MU_TRACE_WARNING, "cannot set real-time priority: %s; overload can reset this node",
               strerror(errno));
        (void)setpriority(PRIO_PROCESS, 0, PRIO_MIN);
    }
}

struct mu_instant
mu_guardd_process_now(struct mu_guardd_process *process)
{
    struct mu_instant now = mu_clock_unslewed();

    if (now.ms > process->now.ms) {
        process->now = now;
    }
    return process->now;
}

static void
timer_arm(struct mu_guardd_process *process, struct mu_instant deadline)
{
    struct itimerspec setting = {0};

    if (deadline.ms == process->armed.ms) {
        return;
    }
    if (deadline.ms != INT64_MAX) {
        int64_t delay_ms = deadline.ms - mu_guardd_process_now(process).ms;

        /* Never at once: at real-time priority, a deadline that stays due would take a core. */
        setting.it_value = mu_clock_timespec(delay_ms > 0 ? delay_ms * 1000 : 200);
    }
    (void)timerfd_settime(process->timer_fd, 0, &setting, NULL);
    process->armed = deadline;
}

static void
signals_read(struct mu_guardd_process *process)
{
    struct signalfd_siginfo info;

    while (read(process->signal_fd, &info, sizeof(info)) == (ssize_t)sizeof(info)) {
        process->has_stop_signal |= info.ssi_signo == SIGTERM || info.ssi_signo == SIGINT;
        process->has_reload_signal |= info.ssi_signo == SIGHUP;
        process->has_shutdown_signal |= info.ssi_signo == SIGUSR1;
    }
    /* The disk workers. A worker thread waits for its own children. */
    while (waitpid(-1, NULL, WNOHANG | __WNOTHREAD) > 0) {
    }
}

void
mu_guardd_process_wait(struct mu_guardd_process *process, struct pollfd *fds, nfds_t count,
                       struct mu_instant deadline)
{
    eventfd_t finished;

    fds[0] = (struct pollfd){.fd = process->signal_fd, .events = POLLIN};
    fds[1] = (struct pollfd){.fd = process->timer_fd, .events = POLLIN};
    fds[2] = (struct pollfd){.fd = mu_guardd_worker_fd(), .events = POLLIN};
    timer_arm(process, deadline);
    (void)poll(fds, count, -1);
    if (fds[0].revents) {
        signals_read(process);
    }
    if (fds[1].revents) {
        process->armed.ms = -1; /* The next setting clears the expiration. */
    }
    if (fds[2].revents) {
        (void)eventfd_read(fds[2].fd, &finished);
    }
}

uint64_t
mu_guardd_process_random(void)
{
    uint64_t number = 0;

    while (getrandom(&number, sizeof(number), 0) != (ssize_t)sizeof(number) || number == 0) {
    }
    return number;
}
