/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SYS_SPAWN_H
#define MU_SYS_SPAWN_H

/* Spawn: launches programs and forks workers. No other module creates a process.
 *
 * A program is launched without copying the caller's memory, with an empty signal
 * mask, and a failure to execute it is returned to the caller. Standard output is
 * flushed first. Threads may call it. A zeroed option changes nothing:
 * the child inherits that property. If the caller ignores SIGCHLD, it stops doing so.
 *
 * A "wait status" is the value of waitpid(2), never negative; 0 is success. */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/arena.h"
#include "base/attr.h"
#include "base/text.h"

enum { MU_SPAWN_NULL = -1 };      /* As a standard descriptor: /dev/null. */
enum { MU_SPAWN_NO_TIMEOUT = 0 }; /* As 'timeout_ms': for interactive programs. */

enum mu_spawn_group {
    MU_SPAWN_SAME_GROUP,
    MU_SPAWN_NEW_GROUP,   /* setpgid(2) */
    MU_SPAWN_NEW_SESSION, /* setsid(2) */
};

struct mu_spawn_user {
    uid_t uid;
    gid_t gid; /* The only group of the process. */
};

/* The properties of a new process, applied in this order. */
struct mu_spawn_options {
    bool resets_signals; /* Default actions, also for ignored signals; empty mask. */
    enum mu_spawn_group group;
    /* Each is a descriptor, MU_SPAWN_NULL, or 0 to inherit. With
     * .stderr_fd = STDOUT_FILENO, errors go to the new standard output. */
    int stdin_fd;
    int stdout_fd;
    int stderr_fd;
    /* Optional; returns 0 or a negative errno. Before a program it runs on the
     * caller's memory with all signals blocked, and may only make system calls. */
    int (*prepare)(void *context);
    void *context;
    bool closes_fds; /* Close all descriptors above 2, except 'kept_fd'. */
    int kept_fd;
    int niceness;
    const char *directory;
    const struct mu_spawn_user *user;
    int parent_death_signal; /* Received when the calling thread exits. */
};

/* Initializers for a process that outlives its caller. */
#define MU_SPAWN_DETACHED \
    .group = MU_SPAWN_NEW_SESSION, .stdin_fd = MU_SPAWN_NULL, .stdout_fd = MU_SPAWN_NULL, \
    .stderr_fd = MU_SPAWN_NULL

/* A program to launch. Everything is borrowed for the call. */
struct mu_spawn {
    const char *path;        /* Default: argv[0]. Without a slash, PATH is searched. */
    const char *const *argv; /* Null-terminated; see mu_spawn_const_argv(). */
    char *const *envp;       /* Null-terminated; default: the caller's environment. */
    struct mu_spawn_options options;
};

/* A copy of the calling process. */
struct mu_spawn_worker {
    const char *name;   /* Optional: the name that ps(1) shows. */
    unsigned timeout_s; /* Optional: SIGALRM terminates the worker after this time. */
    struct mu_spawn_options options;
};

/* Adds the qualifier that C does not add implicitly. */
static inline const char *const *
mu_spawn_const_argv(char *const *argv)
{
    return (const char *const *)argv;
}

/* Returns the caller's environment with 'variables' (NAME=VALUE, null-terminated) set
 * in order. The strings are borrowed. */
char **mu_spawn_environment(struct mu_arena *arena, char *const *variables);

/* Launches a program, which the caller must reap. 'ret_pidfd' is optional. Returns
 * the process ID, or a negative errno (such as -ENOENT) and leaves no process. */
MU_NODISCARD pid_t mu_spawn_start(const struct mu_spawn *spawn, int *ret_pidfd);

/* Forks a worker. Returns its process ID in the caller, 0 in the worker, or a negative
 * errno. The worker must end with _exit(); it exits with status 127 if the options
 * cannot be applied. */
MU_NODISCARD pid_t mu_spawn_fork(const struct mu_spawn_worker *worker);

/* The same for a worker that computes for its caller: it dies with the caller, and inherits only
 * the standard descriptors and 'kept_fd'. 'timeout_s' is required. musterd forks in no other way,
 * because a worker must not keep its sockets, locks or watchdog open. */
MU_NODISCARD pid_t mu_spawn_fork_confined(struct mu_spawn_worker worker);

/* Limits the calling worker to so much more CPU time and memory than it has used so far. Past a
 * limit it is killed or its allocations fail, and it writes no core dump. */
void mu_spawn_limit_worker(unsigned cpu_seconds, uint64_t size);

/* Reaps a child. After 'timeout_ms' it is killed, with the process group that it
 * leads. Returns the wait status, -ETIMEDOUT or another negative errno. A negative
 * 'pid', the error of a launch, is returned unchanged. */
int mu_spawn_wait(pid_t pid, int64_t timeout_ms);

/* Launches a program and waits for it; see the two functions above. */
MU_NODISCARD int mu_spawn_run(const struct mu_spawn *spawn, int64_t timeout_ms);

/* As mu_spawn_run() without a timeout, for a program that uses the terminal. The caller
 * ignores SIGINT and SIGQUIT meanwhile, as with system(3). Not thread-safe. */
MU_NODISCARD int mu_spawn_foreground(const struct mu_spawn *spawn);

struct mu_spawn_limits {
    int64_t timeout_ms; /* Required. */
    size_t size_max;
    bool is_truncated; /* Output beyond 'size_max' is discarded, and is no error. */
};

/* As mu_spawn_run(), and appends the standard output to 'output', also on failure.
 * A program that prints too much is killed: -E2BIG. */
MU_NODISCARD int mu_spawn_capture(const struct mu_spawn *spawn,
                                  const struct mu_spawn_limits *limits,
                                  struct mu_text_buffer *output);

/* Returns the exit status in a result of the functions above, or -1 if the process
 * did not start or was killed. */
int mu_spawn_exit_status(int result);

/* Returns a descriptor that becomes readable when process 'pid', which need not be
 * a child, has exited; or a negative errno. */
MU_NODISCARD int mu_spawn_pidfd(pid_t pid);

#endif /* MU_SYS_SPAWN_H */
