/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sys/spawn.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/panic.h"
#include "sys/clock.h"
#include "sys/id_calls.h"

enum {
    STACK_SIZE = 64 << 10,
    USUAL_STACK_SIZE = 2 * STACK_SIZE,
    EXIT_NOT_STARTED = 127,
    FALLBACK_FDS_COUNT = 1024,
    FALLBACK_POLL_MS = 5,
};

/* These functions run on a stack that AddressSanitizer does not know. */
#define SHARES_MEMORY __attribute__((no_sanitize("address"), noinline))

struct launch {
    const struct mu_spawn *spawn;
    int error; /* Set by the child if it fails. */
};

/* ---- In the child ------------------------------------------------------------------- */

SHARES_MEMORY static void
signals_reset(bool includes_ignored)
{
    const struct sigaction by_default = {.sa_handler = SIG_DFL};
    struct sigaction old;

    for (int i = 1; i < NSIG; i++) {
        if (includes_ignored || (sigaction(i, NULL, &old) == 0 && old.sa_handler != SIG_IGN &&
                                 old.sa_handler != SIG_DFL)) {
            (void)sigaction(i, &by_default, NULL); /* Some cannot be changed. */
        }
    }
}

SHARES_MEMORY static void
signals_unblock(void)
{
    sigset_t none;

    (void)sigemptyset(&none);
    (void)sigprocmask(SIG_SETMASK, &none, NULL);
}

SHARES_MEMORY static bool
fd_redirect(int source, int target)
{
    int fd;

    if (source == 0) {
        return true;
    }
    fd = source == MU_SPAWN_NULL ? open("/dev/null", O_RDWR) : source;
    if (fd == target) {
        return fcntl(fd, F_SETFD, 0) == 0;
    }
    return fd >= 0 && dup2(fd, target) >= 0 && (fd == source || close(fd) == 0);
}

SHARES_MEMORY static void
fds_close(unsigned first, unsigned last)
{
    /* close_range(2) needs Linux 5.9. */
    if (first <= last && syscall(SYS_close_range, first, last, 0U) < 0) {
        for (unsigned fd = first; fd <= last && fd < FALLBACK_FDS_COUNT; fd++) {
            (void)close((int)fd);
        }
    }
}

/* The wrappers of the C library would signal the threads of the parent. */
SHARES_MEMORY static bool
user_switch(const struct mu_spawn_user *user)
{
    return syscall(MU_SYS_SETGROUPS, 1, &user->gid) == 0 &&
           syscall(MU_SYS_SETRESGID, user->gid, user->gid, user->gid) == 0 &&
           syscall(MU_SYS_SETRESUID, user->uid, user->uid, user->uid) == 0;
}

SHARES_MEMORY static int
options_apply(const struct mu_spawn_options *options)
{
    unsigned kept = options->kept_fd > STDERR_FILENO ? (unsigned)options->kept_fd : STDERR_FILENO;
    int error;

    if ((options->group == MU_SPAWN_NEW_GROUP && setpgid(0, 0) < 0) ||
        (options->group == MU_SPAWN_NEW_SESSION && setsid() < 0) ||
        !fd_redirect(options->stdin_fd, STDIN_FILENO) ||
        !fd_redirect(options->stdout_fd, STDOUT_FILENO) ||
        !fd_redirect(options->stderr_fd, STDERR_FILENO)) {
        return -errno;
    }
    error = options->prepare ? options->prepare(options->context) : 0;
    if (error) {
        return error;
    }
    if (options->closes_fds) {
        fds_close(STDERR_FILENO + 1, kept - 1);
        fds_close(kept + 1, UINT_MAX);
    }
    if (options->niceness) {
        (void)setpriority(PRIO_PROCESS, 0, options->niceness);
    }
    if ((options->directory && chdir(options->directory) < 0) ||
        (options->user && !user_switch(options->user))) {
        return -errno;
    }
    /* Last, because a change of user clears it. */
    if (options->parent_death_signal) {
        (void)prctl(PR_SET_PDEATHSIG, options->parent_death_signal);
    }
    return 0;
}

SHARES_MEMORY static int
child_run(void *context)
{
    struct launch *launch = context;
    const struct mu_spawn *spawn = launch->spawn;
    const char *path = spawn->path ? spawn->path : spawn->argv[0];
    char *const *envp = spawn->envp ? spawn->envp : environ;
    union {
        const char *const *given;
        char *const *passed;
    } argv = {.given = spawn->argv};

    signals_reset(spawn->options.resets_signals);
    launch->error = options_apply(&spawn->options);
    if (!launch->error) {
        signals_unblock();
        /* execvpe() would hand a file of unknown format to the shell. */
        (void)(strchr(path, '/') ? execve(path, argv.passed, envp)
                                 : execvpe(path, argv.passed, envp));
        launch->error = -errno;
    }
    _exit(EXIT_NOT_STARTED);
}

/* ---- In the parent ------------------------------------------------------------------ */

/* A program inherits an ignored SIGCHLD from its caller. The kernel would then reap each
 * child itself, and its status would be lost. */
static void
sigchld_restore(void)
{
    struct sigaction action;

    if (sigaction(SIGCHLD, NULL, &action) == 0 && action.sa_handler == SIG_IGN) {
        (void)signal(SIGCHLD, SIG_DFL);
    }
}

static size_t
strings_count(const char *const *strings)
{
    size_t count = 0;

    while (strings && strings[count]) {
        count++;
    }
    return count;
}

char **
mu_spawn_environment(struct mu_arena *arena, char *const *variables)
{
    size_t count = strings_count(mu_spawn_const_argv(environ));
    char **envp =
        mu_arena_new(arena, char *, count + strings_count(mu_spawn_const_argv(variables)) + 1);

    for (size_t i = 0; i < count; i++) {
        envp[i] = environ[i];
    }
    for (; *variables; variables++) {
        size_t length = strcspn(*variables, "=") + 1;
        char **slot = envp;

        while (*slot && strncmp(*slot, *variables, length) != 0) {
            slot++;
        }
        *slot = *variables;
    }
    return envp;
}

/* A stack of the usual size is kept, because mapping one costs a tenth of a launch. */
static char *_Atomic spare_stack;

static char *
stack_get(size_t size)
{
    char *stack = size == USUAL_STACK_SIZE ? atomic_exchange(&spare_stack, NULL) : NULL;

    return stack ? stack
                 : mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_STACK,
                        -1, 0);
}

static void
stack_put(char *stack, size_t size)
{
    char *unused = size == USUAL_STACK_SIZE ? atomic_exchange(&spare_stack, stack) : stack;

    if (unused) {
        (void)munmap(unused, size);
    }
}

pid_t
mu_spawn_start(const struct mu_spawn *spawn, int *ret_pidfd)
{
    struct launch launch = {.spawn = spawn};
    /* execvpe() may copy the argument vector to the stack. */
    size_t size = STACK_SIZE * (2 + strings_count(spawn->argv) * sizeof(char *) / STACK_SIZE);
    char *stack = stack_get(size);
    int flags = CLONE_VM | CLONE_VFORK | SIGCHLD | (ret_pidfd ? CLONE_PIDFD : 0);
    sigset_t all;
    sigset_t before;
    int pidfd = -1;
    pid_t pid;

    if (stack == MAP_FAILED) {
        return -errno;
    }
    sigchld_restore();
    (void)fflush(stdout);
    /* A handler must not run in the child, on the memory of the parent. */
    (void)sigfillset(&all);
    (void)sigprocmask(SIG_SETMASK, &all, &before);
    pid = clone(child_run, stack + size, flags, &launch, &pidfd);
    if (pid < 0) {
        launch.error = -errno;
    }
    (void)sigprocmask(SIG_SETMASK, &before, NULL);
    stack_put(stack, size);
    if (launch.error && pid > 0) {
        (void)mu_spawn_wait(pid, MU_SPAWN_NO_TIMEOUT);
        if (pidfd >= 0) {
            (void)close(pidfd);
        }
    } else if (!launch.error && ret_pidfd) {
        *ret_pidfd = pidfd;
    }
    return launch.error ? launch.error : pid;
}

pid_t
mu_spawn_fork(const struct mu_spawn_worker *worker)
{
    pid_t pid;

    sigchld_restore();
    (void)fflush(stdout); /* Otherwise both processes would write the buffer. */
    pid = fork();
    if (pid != 0) {
        return pid < 0 ? -errno : pid;
    }
    if (worker->name) {
        (void)prctl(PR_SET_NAME, worker->name);
    }
    if (worker->options.resets_signals) {
        signals_reset(true);
        signals_unblock();
    }
    if (worker->timeout_s) {
        (void)signal(SIGALRM, SIG_DFL);
        (void)alarm(worker->timeout_s);
    }
    if (options_apply(&worker->options)) {
        _exit(EXIT_NOT_STARTED);
    }
    return 0;
}

pid_t
mu_spawn_fork_confined(struct mu_spawn_worker worker)
{
    mu_assert(worker.timeout_s > 0);
    worker.options.closes_fds = true;
    worker.options.parent_death_signal = SIGKILL;
    return mu_spawn_fork(&worker);
}

/* A limit that is lower already stays. */
static void
limit_lower(int resource, uint64_t value)
{
    struct rlimit limit;

    if (getrlimit((unsigned)resource, &limit) == 0 && value < limit.rlim_cur) {
        limit.rlim_cur = (rlim_t)value;
        (void)setrlimit((unsigned)resource, &limit);
    }
}

void
mu_spawn_limit_worker(unsigned cpu_seconds, uint64_t size)
{
    const int fd = open("/proc/self/statm", O_RDONLY | O_CLOEXEC);
    struct rusage usage = {0};
    char pages[32] = "";

    (void)getrusage(RUSAGE_SELF, &usage);
    limit_lower(RLIMIT_CORE, 0);
    limit_lower(RLIMIT_CPU,
                (uint64_t)(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) + cpu_seconds);
    if (fd >= 0 && read(fd, pages, sizeof(pages) - 1) > 0) {
        limit_lower(RLIMIT_AS,
                    (uint64_t)strtoull(pages, NULL, 10) * (uint64_t)getpagesize() + size);
    }
    if (fd >= 0) {
        (void)close(fd);
    }
}

int
mu_spawn_pidfd(pid_t pid)
{
    int fd = (int)syscall(SYS_pidfd_open, pid, 0);

    return fd < 0 ? -errno : fd;
}

/* Returns the time until 'deadline' as a timeout of poll(2). */
static int
remaining_ms(struct mu_instant deadline)
{
    int64_t left_ms = deadline.ms - mu_clock_now().ms;

    return left_ms < 0 ? 0 : left_ms > INT_MAX ? INT_MAX : (int)left_ms;
}

static int
reap(pid_t pid)
{
    int status = 0;

    while (waitpid(pid, &status, 0) < 0) {
        if (errno != EINTR) {
            return -errno;
        }
    }
    return status;
}

/* No other group can have the ID of a child that has not been reaped. */
static void
kill_and_reap(pid_t pid)
{
    (void)kill(-pid, SIGKILL);
    (void)kill(pid, SIGKILL);
    (void)reap(pid);
}

static int
reap_until(pid_t pid, struct mu_instant deadline)
{
    struct pollfd exited = {.fd = mu_spawn_pidfd(pid), .events = POLLIN};
    int status = 0;
    pid_t reaped;
    int left_ms;

    while ((reaped = waitpid(pid, &status, WNOHANG)) == 0 &&
           (left_ms = remaining_ms(deadline)) > 0) {
        (void)poll(&exited, 1, exited.fd < 0 ? FALLBACK_POLL_MS : left_ms);
    }
    if (reaped < 0) {
        status = -errno;
    } else if (reaped == 0) {
        kill_and_reap(pid);
        status = -ETIMEDOUT;
    }
    if (exited.fd >= 0) {
        (void)close(exited.fd);
    }
    return status;
}

int
mu_spawn_wait(pid_t pid, int64_t timeout_ms)
{
    if (pid < 0) {
        return pid;
    }
    return timeout_ms == MU_SPAWN_NO_TIMEOUT
               ? reap(pid)
               : reap_until(pid, mu_instant_after(mu_clock_now(), timeout_ms));
}

int
mu_spawn_run(const struct mu_spawn *spawn, int64_t timeout_ms)
{
    return mu_spawn_wait(mu_spawn_start(spawn, NULL), timeout_ms);
}

int
mu_spawn_foreground(const struct mu_spawn *spawn)
{
    const struct sigaction ignore = {.sa_handler = SIG_IGN};
    struct sigaction interrupt;
    struct sigaction quit;
    pid_t pid = mu_spawn_start(spawn, NULL);
    int result;

    (void)sigaction(SIGINT, &ignore, &interrupt);
    (void)sigaction(SIGQUIT, &ignore, &quit);
    result = mu_spawn_wait(pid, MU_SPAWN_NO_TIMEOUT);
    (void)sigaction(SIGINT, &interrupt, NULL);
    (void)sigaction(SIGQUIT, &quit, NULL);
    return result;
}

/* Reads until the end of the file, the size limit or the deadline. */
static int
output_read(int fd, const struct mu_spawn_limits *limits, struct mu_instant deadline,
            struct mu_text_buffer *output)
{
    size_t free_size = limits->size_max;

    for (;;) {
        struct pollfd readable = {.fd = fd, .events = POLLIN};
        int left_ms = remaining_ms(deadline);
        char chunk[2048];
        ssize_t size;

        /* A signal ends the wait too, so that the user can interrupt a command. */
        if (left_ms == 0 || poll(&readable, 1, left_ms) <= 0) {
            return -ETIMEDOUT;
        }
        size = read(fd, chunk, sizeof(chunk));
        if (size <= 0) {
            return size < 0 ? -errno : 0;
        }
        if ((size_t)size > free_size) {
            if (!limits->is_truncated) {
                return -E2BIG;
            }
            size = (ssize_t)free_size;
        }
        mu_text_buffer_append(output, chunk, (size_t)size);
        free_size -= (size_t)size;
    }
}

int
mu_spawn_capture(const struct mu_spawn *spawn, const struct mu_spawn_limits *limits,
                 struct mu_text_buffer *output)
{
    struct mu_instant deadline = mu_instant_after(mu_clock_now(), limits->timeout_ms);
    struct mu_spawn piped = *spawn;
    int ends[2];
    pid_t pid;
    int error;

    if (pipe2(ends, O_CLOEXEC) < 0) {
        return -errno;
    }
    piped.options.stdout_fd = ends[1];
    pid = mu_spawn_start(&piped, NULL);
    (void)close(ends[1]);
    error = pid < 0 ? pid : output_read(ends[0], limits, deadline, output);
    (void)close(ends[0]);
    if (error && pid > 0) {
        kill_and_reap(pid);
    }
    return error ? error : reap_until(pid, deadline);
}

int
mu_spawn_exit_status(int result)
{
    return result >= 0 && WIFEXITED(result) ? WEXITSTATUS(result) : -1;
}
