/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/store/crash_file.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/array.h"
#include "base/text.h"
#include "sys/log.h"
#include "sys/settings.h"

struct content {
    struct mu_crash_record record;
    volatile sig_atomic_t depth; /* The number of computations in progress. */
    volatile sig_atomic_t has_faulted;
};

static const int FAULTS[] = {SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGSEGV};

static struct {
    struct content unmapped;
    struct content *content;
    struct sigaction former[MU_COUNT(FAULTS)];
    pid_t pid;
    volatile sig_atomic_t used_s;
    volatile sig_atomic_t timeout_s;
} self = {.content = &self.unmapped};

/* A real fault recurs after the return, with its address for the core dump or the sanitizer. */
static void
on_fault(int number, siginfo_t *info, void *context)
{
    (void)context;
    if (getpid() == self.pid) {
        self.content->has_faulted = 1;
    }
    for (size_t i = 0; i < MU_COUNT(FAULTS); i++) {
        (void)sigaction(FAULTS[i], &self.former[i], NULL);
    }
    if (info->si_code <= 0) {
        (void)raise(number);
    }
}

static void
on_cpu_second(int number)
{
    static const char text[] = "musterd: a computation on the cluster state timed out; aborting\n";

    (void)number;
    if (self.content->depth > 0 && self.timeout_s > 0 && ++self.used_s > self.timeout_s) {
        (void)!write(STDERR_FILENO, text, sizeof(text) - 1);
        abort();
    }
}

static void
on_fork(void)
{
    self.content = &self.unmapped;
}

/* The timer counts CPU time, so it neither wakes an idle daemon nor blames a frozen one. */
static int
handlers_install(void)
{
    const struct sigaction fault = {.sa_sigaction = on_fault, .sa_flags = SA_SIGINFO | SA_ONSTACK};
    const struct sigaction tick = {.sa_handler = on_cpu_second, .sa_flags = SA_RESTART};
    const struct itimerspec period = {.it_interval.tv_sec = 1, .it_value.tv_sec = 1};
    struct sigevent event = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGVTALRM};
    timer_t timer;

    for (size_t i = 0; i < MU_COUNT(FAULTS); i++) {
        (void)sigaction(FAULTS[i], &fault, &self.former[i]);
    }
    if (sigaction(SIGVTALRM, &tick, NULL) < 0 ||
        timer_create(CLOCK_THREAD_CPUTIME_ID, &event, &timer) < 0 ||
        timer_settime(timer, 0, &period, NULL) < 0) {
        return -errno;
    }
    return -pthread_atfork(NULL, NULL, on_fork);
}

/* The space is allocated first, because a write to a hole on a full file system is a fault. */
static int
content_map(const char *path)
{
    int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, S_IRUSR | S_IWUSR);
    int error;

    if (fd < 0) {
        return -errno;
    }
    error = -posix_fallocate(fd, 0, sizeof(struct content));
    if (!error) {
        void *data = mmap(NULL, sizeof(struct content), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);

        if (data == MAP_FAILED) {
            error = -errno;
        } else {
            (void)madvise(data, sizeof(struct content), MADV_DONTFORK);
            self.content = data;
        }
    }
    (void)close(fd);
    return error;
}

void
mu_crash_file_open(const char *run_directory)
{
    char path[MU_SETTINGS_VALUE_SIZE + sizeof("/crashes")];
    int error = self.pid == 0 ? handlers_install() : 0;

    self.pid = getpid();
    (void)mu_text_format(path, sizeof(path), "%s/crashes", run_directory);
    error = error ? error : content_map(path);
    if (error) {
        mu_log(MU_TRACE_WARNING, "cannot count the failures of musterd in \"%s\": %s", path,
               strerror(-error));
    }
    if (self.content->depth != 0 || self.content->has_faulted) {
        self.content->record.count++;
    }
    self.content->depth = 0;
    self.content->has_faulted = 0;
}

void
mu_crash_file_close(void)
{
    struct content *content = self.content;

    content->record = (struct mu_crash_record){0};
    self.content = &self.unmapped;
    if (content != &self.unmapped) {
        (void)munmap(content, sizeof(*content));
    }
}

struct mu_crash_record
mu_crash_file_read(void)
{
    return self.content->record;
}

void
mu_crash_file_write(struct mu_crash_record record)
{
    self.content->record = record;
}

void
mu_crash_file_set_timeout(int timeout_s)
{
    self.timeout_s = timeout_s;
}

void
mu_crash_file_enter(void)
{
    if (self.content->depth == 0) {
        self.used_s = 0;
    }
    self.content->depth++;
}

void
mu_crash_file_leave(void)
{
    self.content->depth--;
}
