/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Job parent: the small process above one run of a job.
 *
 * It outlives the daemon, so that no exit code is lost: it reads its order from a
 * folder, becomes the parent of all that the command leaves behind, enforces the limits,
 * keeps what is printed and writes down how the run ended when none of its processes is
 * left. While it lives it holds the lock on the order; see job_run.h. */

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <inttypes.h>
#include <poll.h>
#include <pwd.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/arena.h"
#include "base/text.h"
#include "job/run_files.h"
#include "model/agent_env.h"
#include "daemon/exec/exec_tree.h"
#include "daemon/job/job_tidy.h"
#include "job/spec.h"
#include "sys/atomic_file.h"
#include "sys/clock.h"
#include "sys/spawn.h"

enum {
    LOOKUP_S = 30, /* For the name service. */
    ARENA_SIZE_MAX = 1 << 20,
    ORDER_SIZE_MAX = 64 << 10,
    HEAD_SIZE_MAX = 8 << 20, /* So much of what is printed is kept from the start, */
    TAIL_SIZE_MAX = 64 << 10, /* and so much from the end. */
    CHUNK_SIZE = 64 << 10,
    KILL_PAUSE_MS = 100,
    NICENESS = 10,
    OOM_SCORE = 500, /* Of 1000: services stay when memory ends. */
    EXIT_NOT_FOUND = 127,
    EXIT_NOT_RUN = 126,
};

/* What is printed, without end but bounded: how it begins and how it ends. */
struct print {
    int fd;          /* The file. */
    int pipe;        /* Where it comes from; negative: its end was seen. */
    uint64_t size;   /* Printed in all. */
    char tail[TAIL_SIZE_MAX]; /* A ring of what has no room in the head. */
};

enum phase {
    PHASE_RUNNING,
    PHASE_ENDING,  /* SIGTERM was sent. */
    PHASE_KILLING,
};

struct run {
    struct mu_arena arena;
    struct mu_job_order order;
    struct mu_job_result result;
    char marker[MU_JOB_RUN_MARKER_SIZE];
    struct print print;
    struct mu_exec_tree tree;
    enum phase phase;
    int64_t next_ms; /* When the phase ends; INT64_MAX: by itself. */
    bool is_over;    /* The command has ended; others may be left. */
};

/* ---- What is printed ------------------------------------------------------------------ */

static void
file_write(int fd, const char *data, size_t size)
{
    while (size > 0) {
        ssize_t written = write(fd, data, size);

        if (written <= 0) {
            return; /* The disk is full: the job goes on. */
        }
        data += written;
        size -= (size_t)written;
    }
}

static void
print_add(struct print *print, const char *data, size_t size)
{
    size_t head = 0;

    if (print->size < HEAD_SIZE_MAX) {
        head = size < HEAD_SIZE_MAX - print->size ? size : HEAD_SIZE_MAX - print->size;
        file_write(print->fd, data, head);
    }
    for (size_t i = head; i < size; i++) {
        print->tail[(print->size + i - HEAD_SIZE_MAX) % TAIL_SIZE_MAX] = data[i];
    }
    print->size += size;
}

/* Takes what is there. */
static void
print_read(struct print *print)
{
    static char chunk[CHUNK_SIZE];
    ssize_t size = read(print->pipe, chunk, sizeof(chunk));

    if (size > 0) {
        print_add(print, chunk, (size_t)size);
    } else if (size == 0 || errno != EAGAIN) {
        (void)close(print->pipe);
        print->pipe = -1;
    }
}

/* Adds the last part to the first one, with a word on what is missing between. */
static void
print_finish(struct print *print)
{
    uint64_t rest = print->size > HEAD_SIZE_MAX ? print->size - HEAD_SIZE_MAX : 0;
    uint64_t tail = rest < TAIL_SIZE_MAX ? rest : TAIL_SIZE_MAX;
    size_t from = (size_t)((rest - tail) % TAIL_SIZE_MAX);
    char text[128];

    if (rest > tail) {
        (void)mu_text_format(text, sizeof(text),
                             "\n"
                             "[muster: %" PRIu64 " bytes omitted]\n",
                             rest - tail);
        file_write(print->fd, text, strlen(text));
    }
    if (tail > 0) {
        size_t first = TAIL_SIZE_MAX - from < tail ? TAIL_SIZE_MAX - from : (size_t)tail;

        file_write(print->fd, print->tail + from, first);
        file_write(print->fd, print->tail, (size_t)tail - first);
    }
}

/* ---- The command ---------------------------------------------------------------------- */

static void
env_put(const char *name, const char *value)
{
    (void)setenv(name, value, 1);
}

static void
env_put_number(const char *name, uint64_t number)
{
    char text[24];

    (void)mu_text_format(text, sizeof(text), "%" PRIu64, number);
    env_put(name, text);
}

/* Makes the environment anew: nothing of the daemon's is for users. */
/* When the run was due, as people write it. */
static void
env_put_due(int64_t due_ms)
{
    time_t due = (time_t)(due_ms / 1000);
    struct tm date;
    char text[32];

    if (due_ms > 0 && gmtime_r(&due, &date) &&
        strftime(text, sizeof(text), "%Y-%m-%dT%H:%M:%SZ", &date) > 0) {
        env_put("MUSTER_JOB_DUE", text);
    }
}

static void
env_make(const struct run *run, const struct passwd *user)
{
    const struct mu_job_order *order = &run->order;

    (void)clearenv();
    env_put("HOME", user->pw_dir);
    env_put("LOGNAME", user->pw_name);
    env_put("USER", user->pw_name);
    env_put("SHELL", user->pw_shell[0] ? user->pw_shell : "/bin/sh");
    env_put("PATH",
            user->pw_uid == 0
                ? "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
                : "/usr/local/bin:/usr/bin:/bin");
    for (uint32_t i = 0; i < order->spec.environment_count; i++) {
        env_put(order->spec.environment[i].name, order->spec.environment[i].value);
    }
    env_put_number("MUSTER_JOB", order->job);
    env_put_number("MUSTER_JOB_PART", order->part);
    env_put_number("MUSTER_JOB_PARTS", order->parts);
    env_put_number("MUSTER_JOB_TRY", order->tries);
    env_put("MUSTER_JOB_NAME", order->name);
    env_put_due(order->due_ms);
    env_put("MUSTER_JOB_NODE", order->node);
    env_put(MU_AGENT_MARKER_NAME, run->marker);
}

static void
setting_write(const char *path, int value)
{
    FILE *file = fopen(path, "we");

    if (file) {
        (void)fprintf(file, "%d", value);
        (void)fclose(file);
    }
}

/* Says to the parent why the command cannot be begun at all. */
MU_PRINTF(2, 3)
static _Noreturn void
command_refuse(int fd, const char *format, ...)
{
    char text[MU_ERRBUF_SIZE];
    va_list args;

    va_start(args, format);
    (void)mu_text_vformat(text, sizeof(text), format, args);
    va_end(args);
    file_write(fd, text, strlen(text) + 1);
    _exit(EXIT_NOT_RUN);
}

static int lookup_refuse_fd; /* For the signal handler. */

static void
on_lookup_timeout(int signal_number)
{
    static const char text[] = "the name service lookup of the job's user timed out";

    (void)signal_number;
    (void)!write(lookup_refuse_fd, text, sizeof(text));
    _exit(EXIT_NOT_RUN);
}

/* Switches to the job's user, who must have the same uid on all nodes; in the child. */
static const struct passwd *
user_become(const struct mu_job_order *order, int refuse_fd)
{
    const struct passwd *user;

    lookup_refuse_fd = refuse_fd;
    (void)signal(SIGALRM, on_lookup_timeout);
    (void)alarm(LOOKUP_S);
    /* Without a name where it was submitted, the number is all there is. */
    user = strncmp(order->user, "uid ", 4) == 0 ? getpwuid(order->spec.uid)
                                                : getpwnam(order->user);
    if (!user) {
        command_refuse(refuse_fd, "user %s is not known on %s", order->user, order->node);
    }
    if (user->pw_uid != order->spec.uid) {
        command_refuse(refuse_fd,
                       "user %s has uid %u on %s, and %u where the job was submitted; "
                       "give it the same one everywhere",
                       order->user, (unsigned)user->pw_uid, order->node,
                       (unsigned)order->spec.uid);
    }
    if (getuid() == 0 && (initgroups(user->pw_name, user->pw_gid) < 0 ||
                          setresgid(user->pw_gid, user->pw_gid, user->pw_gid) < 0 ||
                          setresuid(user->pw_uid, user->pw_uid, user->pw_uid) < 0)) {
        command_refuse(refuse_fd, "cannot become user %s: %s", user->pw_name,
                       strerror(errno));
    }
    (void)alarm(0);
    return user;
}

/* Becomes the command; in the child. */
static _Noreturn void
command_become(struct run *run, int print_fd, int refuse_fd)
{
    const struct mu_job_spec *spec = &run->order.spec;
    const struct passwd *user;
    const char *folder;
    sigset_t none;
    char **words = mu_arena_new(&run->arena, char *, spec->words_count + 1);

    setting_write("/proc/self/oom_score_adj", OOM_SCORE);
    (void)setpriority(PRIO_PROCESS, 0, NICENESS);
    user = user_become(&run->order, refuse_fd);
    folder = spec->folder[0] ? spec->folder : user->pw_dir;
    (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
    (void)umask(022);
    if (chdir(folder) < 0) {
        /* Frozen: see base/phrase.h. */
        command_refuse(refuse_fd, "folder %s on %s: %s", folder, run->order.node,
                       strerror(errno));
    }
    if (spec->output[0]) {
        print_fd = open(spec->output, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0666);
        if (print_fd < 0) {
            command_refuse(refuse_fd, "output file %s on %s: %s", spec->output,
                           run->order.node, strerror(errno));
        }
    }
    (void)dup2(open("/dev/null", O_RDONLY | O_CLOEXEC), 0);
    (void)dup2(print_fd, 1);
    (void)dup2(print_fd, 2);
    env_make(run, user);
    (void)sigemptyset(&none);
    (void)sigprocmask(SIG_SETMASK, &none, NULL);
    for (uint32_t i = 0; i < spec->words_count; i++) {
        words[i] = mu_arena_strdup(&run->arena, spec->words[i]);
    }
    (void)execvp(words[0], words);
    (void)dprintf(2, "%s: %s on %s\n", words[0],
                  errno == ENOENT ? "command not found" : strerror(errno),
                  run->order.node);
    _exit(errno == ENOENT ? EXIT_NOT_FOUND : EXIT_NOT_RUN);
}

MU_PRINTF(2, 3)
static bool
run_refuse(struct run *run, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    run->result = (struct mu_job_result){
        .how = MU_JOB_REFUSED, .text = mu_text_vmake(&run->arena, format, args)};
    va_end(args);
    return false;
}

/* Whether the run's schedule is started here. Who stops it unlocks the file first, and
 * then ends the runs whose orders are locked: one of us sees the other. */
static bool
is_scheduled(const struct run *run)
{
    struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
    char path[512];
    int fd;
    bool is_locked;

    if (!run->order.schedule[0]) {
        return true;
    }
    (void)mu_text_format(path, sizeof(path), "%s/%s", MU_JOB_RUN_SCHEDULES,
                         run->order.schedule);
    fd = open(path, O_RDWR | O_CLOEXEC);
    is_locked = fd >= 0 && fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
    if (fd >= 0) {
        (void)close(fd);
    }
    return is_locked;
}

/* Begins the command. False when that is refused: the result says why. */
static bool
run_begin(struct run *run)
{
    char text[MU_ERRBUF_SIZE] = "";
    int ends[2];
    int words[2];
    ssize_t size;
    pid_t pid;

    if (!is_scheduled(run)) {
        run->result = (struct mu_job_result){.how = MU_JOB_STOPPED, .text = ""};
        (void)sleep(1); /* The cluster learns of it, and may try here again till then. */
        return false;
    }
    if (pipe2(ends, O_CLOEXEC) < 0 || pipe2(words, O_CLOEXEC) < 0 ||
        fcntl(ends[0], F_SETFL, O_NONBLOCK) < 0) {
        return run_refuse(run, "no pipe: %s", strerror(errno));
    }
    pid = mu_spawn_fork(&(struct mu_spawn_worker){.options.group = MU_SPAWN_NEW_SESSION});
    if (pid < 0) {
        return run_refuse(run, "no process: %s", strerror(-pid));
    }
    if (pid == 0) {
        command_become(run, ends[1], words[1]);
    }
    (void)close(ends[1]);
    (void)close(words[1]);
    run->print.pipe = ends[0];
    run->tree = (struct mu_exec_tree){
        .leader = pid, .marker = run->marker, .has_adopted = true};
    if (mu_exec_tree_start_ticks(pid, &run->tree.start_ticks) < 0) {
        run->tree.start_ticks = 0; /* Its marker tells. */
    }
    /* Closed by the kernel when the command begins. */
    size = read(words[0], text, sizeof(text) - 1);
    (void)close(words[0]);
    if (size > 0) {
        (void)waitpid(pid, NULL, 0);
        return run_refuse(run, "%s", text);
    }
    return true;
}

/* ---- Its end ---------------------------------------------------------------------------- */

/* Asks what is left to end. */
static void
run_end(struct run *run)
{
    if (run->phase == PHASE_RUNNING) {
        mu_exec_tree_term_all(&run->tree);
        run->phase = PHASE_ENDING;
        run->next_ms = mu_clock_now().ms + run->order.patience_ms;
    }
}

/* Buries the dead. Returns whether none of the run's processes is left. */
static bool
run_reap(struct run *run)
{
    for (;;) {
        int status;
        pid_t pid = waitpid(-1, &status, WNOHANG);

        if (pid <= 0) {
            return pid < 0 && errno == ECHILD;
        }
        if (pid != run->tree.leader || run->is_over) {
            continue;
        }
        run->is_over = true;
        run->tree.is_leader_gone = true;
        /* What ends after it was asked to has not ended by itself. */
        if (run->phase == PHASE_RUNNING) {
            bool is_exit = WIFEXITED(status);

            run->result.how = is_exit ? MU_JOB_EXITED : MU_JOB_SIGNALLED;
            run->result.rc = is_exit ? WEXITSTATUS(status) : WTERMSIG(status);
        }
    }
}

/* Goes on when a phase has lasted long enough. */
static void
run_advance(struct run *run)
{
    if (mu_clock_now().ms < run->next_ms) {
        return;
    }
    if (run->phase == PHASE_RUNNING) {
        run->result.how = MU_JOB_LATE;
        run_end(run);
        return;
    }
    run->phase = PHASE_KILLING;
    (void)mu_exec_tree_kill(&run->tree);
    run->next_ms = mu_clock_now().ms + KILL_PAUSE_MS;
}

static void
run_wait(struct run *run, int signals)
{
    struct signalfd_siginfo signal;

    while (!run_reap(run)) {
        struct pollfd fds[] = {{.fd = signals, .events = POLLIN},
                               {.fd = run->print.pipe, .events = POLLIN}};
        int64_t left_ms;

        /* The command is what counts: what it leaves behind must not outlive it. */
        if (run->is_over) {
            run_end(run);
        }
        left_ms = run->next_ms - mu_clock_now().ms;
        (void)poll(fds, 2, left_ms < 0           ? 0
                           : left_ms < INT32_MAX ? (int)left_ms
                                                 : INT32_MAX);
        if (fds[1].revents) {
            print_read(&run->print);
        }
        while (read(signals, &signal, sizeof(signal)) == (ssize_t)sizeof(signal)) {
            if (signal.ssi_signo == SIGTERM && !run_reap(run) &&
                run->phase == PHASE_RUNNING && !run->is_over) {
                run->result.how = MU_JOB_STOPPED;
                run_end(run);
            }
        }
        run_advance(run);
    }
    while (run->print.pipe >= 0 &&
           poll(&(struct pollfd){.fd = run->print.pipe, .events = POLLIN}, 1, 0) > 0) {
        print_read(&run->print);
    }
}

/* ---- The folder ------------------------------------------------------------------------- */

/* Locks and reads the order. False when another parent has it, or it has been done. */
static bool
order_take(struct run *run)
{
    struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
    unsigned char *bytes = mu_arena_new(&run->arena, unsigned char, ORDER_SIZE_MAX);
    /* Closed by our end alone: that is what the lock tells. */
    int fd = open(MU_JOB_RUN_ORDER, O_RDWR | O_CLOEXEC);
    struct mu_reader reader;
    struct mu_archive archive = {.reader = &reader, .arena = &run->arena};
    ssize_t size;

    if (fd < 0 || fcntl(fd, F_SETLK, &lock) < 0) {
        return false;
    }
    size = read(fd, bytes, ORDER_SIZE_MAX);
    if (size <= 0) {
        return false;
    }
    mu_reader_init(&reader, (struct mu_span){bytes, (size_t)size});
    mu_job_order_visit(&archive, &run->order);
    if (!mu_reader_is_done(&reader) || run->order.spec.words_count == 0) {
        return false;
    }
    mu_job_run_marker(run->order.number, run->marker);
    /* Whoever made this file has begun the command. */
    run->print.fd = open(MU_JOB_RUN_OUTPUT, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    return run->print.fd >= 0;
}

/* There in full or not at all. */
static int
result_write(struct run *run)
{
    const struct mu_atomic_file file = {.directory_fd = AT_FDCWD,
                                        .name = MU_JOB_RUN_RESULT,
                                        .temporary_name = MU_JOB_RUN_RESULT ".new",
                                        .mode = 0600};
    struct mu_writer writer;
    struct mu_archive archive = {.writer = &writer};

    mu_writer_init(&writer, &run->arena);
    if (!run->result.text) {
        run->result.text = "";
    }
    mu_job_result_visit(&archive, &run->result);
    return mu_atomic_file_replace(&file, (struct mu_span){writer.data, writer.size}) == 0
               ? EXIT_SUCCESS
               : EXIT_FAILURE;
}

int
main(int argc, char **argv)
{
    static struct run run = {.next_ms = INT64_MAX};
    sigset_t signals;
    int fd;

    (void)syscall(SYS_close_range, 3U, ~0U, 0U);
    if (argc == 3 && strcmp(argv[1], "--tidy") == 0) {
        return mu_job_tidy(argv[2]);
    }
    if (argc != 2 || chdir(argv[1]) < 0) {
        (void)fputs("usage: muster-job [--tidy] DIRECTORY (internal helper of "
                    "musterd)\n",
                    stderr);
        return EXIT_FAILURE;
    }
    setting_write("/proc/self/oom_score_adj", 0);
    (void)umask(077);
    (void)sigemptyset(&signals);
    (void)sigaddset(&signals, SIGTERM);
    (void)sigaddset(&signals, SIGCHLD);
    (void)sigprocmask(SIG_SETMASK, &signals, NULL);
    fd = signalfd(-1, &signals, SFD_CLOEXEC | SFD_NONBLOCK);
    mu_arena_init(&run.arena, ARENA_SIZE_MAX);
    if (fd < 0 || prctl(PR_SET_CHILD_SUBREAPER, 1) < 0 || !order_take(&run)) {
        return EXIT_FAILURE;
    }
    run.print.pipe = -1;
    if (run_begin(&run)) {
        if (run.order.limit_ms > 0) {
            run.next_ms = mu_clock_now().ms + run.order.limit_ms;
        }
        run_wait(&run, fd);
        print_finish(&run.print);
    }
    return result_write(&run);
}
