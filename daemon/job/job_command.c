/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/job/job_command.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "base/text.h"
#include "model/agent_env.h"
#include "sys/atomic_file.h"
#include "sys/id_calls.h"
#include "sys/spawn.h"

#define OOM_SCORE "500" /* Of 1000: services stay when memory runs out. */

/* As in spawn.c: the child runs on a stack that AddressSanitizer does not know. */
#define SHARES_MEMORY __attribute__((no_sanitize("address"), noinline))

enum {
    NICENESS = 10,
    FILES_TIMEOUT_S = 60, /* For the working directory and the output file. */
    OWN_VARIABLES_COUNT_MAX = 20,
    SCRIPT_FD_MIN = 100,          /* Above the descriptors that scripts redirect. */
    RANGE_CLOSE_ON_EXEC = 1 << 2, /* CLOSE_RANGE_CLOEXEC of Linux 5.11. */
    EXIT_NOT_RUN = 126,
    EXIT_NOT_FOUND = 127,
};

enum step { STEP_PROCESS, STEP_CGROUP, STEP_USER, STEP_DIRECTORY, STEP_OUTPUT, STEP_EXEC };

/* Shared with the child until it executes the command. */
struct launch {
    const struct mu_job_command *command;
    char **argv;
    char **envp;
    const char *directory;
    const char *output;
    int script_fd;  /* Negative without a script. */
    enum step step; /* How far the child has come. */
};

/* ---- Environment --------------------------------------------------------------------- */

struct environment {
    struct mu_arena *arena;
    char **variables;
};

/* Replaces a variable of the same name. */
MU_PRINTF(2, 3)
static void
variable_set(struct environment *environment, const char *format, ...)
{
    char **slot = environment->variables;
    va_list args;
    char *variable;
    size_t length;

    va_start(args, format);
    variable = mu_text_vmake(environment->arena, format, args);
    va_end(args);
    length = strcspn(variable, "=") + 1;
    while (*slot && strncmp(*slot, variable, length) != 0) {
        slot++;
    }
    *slot = variable;
}

static void
wide_variables_set(struct environment *environment, const struct mu_job_order *order)
{
    struct mu_text_buffer names;
    struct mu_text_buffer addresses;

    mu_text_buffer_init(&names, environment->arena);
    mu_text_buffer_init(&addresses, environment->arena);
    mu_text_buffer_add(&names, "%s=", MU_JOB_NODES_VARIABLE);
    mu_text_buffer_add(&addresses, "%s=", MU_JOB_ADDRESSES_VARIABLE);
    for (uint32_t i = 0; i < order->hosts_count; i++) {
        mu_text_buffer_add(&names, i > 0 ? ",%s" : "%s", order->hosts[i].name);
        mu_text_buffer_add(&addresses, i > 0 ? ",%s" : "%s", order->hosts[i].value);
    }
    variable_set(environment, "%s", names.data);
    variable_set(environment, "%s", addresses.data);
    variable_set(environment, "%s=%" PRId32, MU_JOB_CPUS_VARIABLE, order->cpu > 0 ? order->cpu : 1);
}

static void
job_variables_set(struct environment *environment, const struct mu_job_order *order)
{
    time_t due = (time_t)(order->due_ms / 1000);
    struct tm date;
    char text[32];

    variable_set(environment, "MUSTER_JOB=%" PRIu64, order->job);
    variable_set(environment, "MUSTER_JOB_PART=%" PRIu32, order->index);
    variable_set(environment, "MUSTER_JOB_TASK=%" PRIu32, order->index);
    variable_set(environment, "MUSTER_JOB_PARTS=%" PRIu32, order->parts);
    variable_set(environment, "MUSTER_JOB_TRY=%" PRIu32, order->tries);
    variable_set(environment, "MUSTER_JOB_NAME=%s", order->name);
    variable_set(environment, "MUSTER_JOB_NODE=%s", order->node);
    if (order->kind == MU_JOB_KIND_WIDE) {
        wide_variables_set(environment, order);
    } else if (order->kind == MU_JOB_KIND_MAP) {
        variable_set(environment, "%s=%" PRIu64, MU_JOB_RUN_VARIABLE, order->number);
    }
    if (order->due_ms > 0 && gmtime_r(&due, &date) &&
        strftime(text, sizeof(text), "%Y-%m-%dT%H:%M:%SZ", &date) > 0) {
        variable_set(environment, "MUSTER_JOB_DUE=%s", text);
    }
}

static char **
environment_make(const struct mu_job_command *command, struct mu_arena *arena)
{
    const struct mu_job_session *session = command->session;
    const struct mu_job_spec *spec = &command->order->spec;
    struct environment environment = {.arena = arena};
    size_t count = 0;

    while (session->environment && session->environment[count]) {
        count++;
    }
    environment.variables =
        mu_arena_new(arena, char *, count + spec->environment_count + OWN_VARIABLES_COUNT_MAX);
    variable_set(&environment, "HOME=%s", session->home);
    variable_set(&environment, "LOGNAME=%s", session->name);
    variable_set(&environment, "USER=%s", session->name);
    variable_set(&environment, "SHELL=%s", session->shell);
    variable_set(&environment, "PATH=%s",
                 session->uid == 0 ? "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
                                   : "/usr/local/bin:/usr/bin:/bin");
    for (size_t i = 0; i < count; i++) {
        variable_set(&environment, "%s", session->environment[i]);
    }
    for (uint32_t i = 0; i < spec->environment_count; i++) {
        variable_set(&environment, "%s=%s", spec->environment[i].name, spec->environment[i].value);
    }
    job_variables_set(&environment, command->order);
    if (command->order->kind == MU_JOB_KIND_MAP) {
        variable_set(&environment, "%s=%s", MU_JOB_CGROUP_VARIABLE,
                     command->confinement->memory_directory);
    }
    variable_set(&environment, "%s=%s", MU_AGENT_MARKER_NAME, command->marker);
    return environment.variables;
}

/* ---- Arguments ----------------------------------------------------------------------- */

/* The script is a file in memory, so there is nothing to clean up and no other user can read
 * it. Returns its descriptor, or negative errno. */
static int
script_create(const char *script)
{
    int fd = memfd_create("muster-job-script", MFD_CLOEXEC);
    int rc = fd < 0 ? -errno
                    : mu_atomic_file_write_all(
                          fd, (struct mu_span){(const unsigned char *)script, strlen(script)});
    int high_fd;

    if (rc < 0) {
        (void)close(fd);
        return rc;
    }
    (void)lseek(fd, 0, SEEK_SET);
    high_fd = fcntl(fd, F_DUPFD_CLOEXEC, SCRIPT_FD_MIN);
    if (high_fd < 0) {
        return fd;
    }
    (void)close(fd);
    return high_fd;
}

/* Splits the "#!" line as execve(2) does: the interpreter, and at most one argument. This also
 * works where files in memory may not be executed. Returns the number of arguments. */
static size_t
interpreter_parse(const char *script, struct mu_arena *arena, char **argv)
{
    char *line = strncmp(script, "#!", 2) == 0
                     ? mu_arena_strndup(arena, script + 2, strcspn(script + 2, "\n"))
                     : mu_arena_strdup(arena, "");
    size_t length = strlen(line);

    while (length > 0 && strchr(" \t", line[length - 1])) {
        line[--length] = '\0';
    }
    line += strspn(line, " \t");
    argv[0] = line[0] ? strsep(&line, " \t") : mu_arena_strdup(arena, "/bin/sh");
    if (!line || !line[0]) {
        return 1;
    }
    argv[1] = line + strspn(line, " \t");
    return 2;
}

static char **
arguments_make(const struct mu_job_command *command, int script_fd, struct mu_arena *arena)
{
    const struct mu_job_spec *spec = &command->order->spec;
    char **argv = mu_arena_new(arena, char *, spec->words_count + 6);
    size_t count = 0;

    if (command->order->kind != MU_JOB_KIND_ARRAY) {
        argv[count++] = mu_arena_strdup(arena, MU_TASK_PROGRAM);
        argv[count++] = mu_arena_strdup(arena, mu_job_kind_name(command->order->kind));
        argv[count++] = mu_text_make(arena, "%d", command->report_fd);
    }
    if (script_fd >= 0) {
        count += interpreter_parse(spec->script, arena, argv + count);
        argv[count++] = mu_text_make(arena, "/proc/self/fd/%d", script_fd);
    }
    for (uint32_t i = script_fd >= 0 ? 1 : 0; i < spec->words_count; i++) {
        argv[count++] = mu_arena_strdup(arena, spec->words[i]);
    }
    return argv;
}

/* ---- In the child, on the memory of the supervisor ----------------------------------- */

SHARES_MEMORY static bool
cgroups_join(const struct mu_job_confinement *confinement)
{
    for (int i = 0; i < MU_JOB_CGROUP_ROLES_COUNT; i++) {
        int fd = confinement->places[i].task_fd;

        if (fd >= 0 && syscall(SYS_write, fd, "0", 1) < 0) {
            return false;
        }
    }
    return true;
}

SHARES_MEMORY static bool
user_become(const struct mu_job_session *session)
{
    int fd = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);

    (void)syscall(SYS_write, fd, OOM_SCORE, sizeof(OOM_SCORE) - 1);
    (void)close(fd);
    (void)setpriority(PRIO_PROCESS, 0, session->niceness > NICENESS ? session->niceness : NICENESS);
    for (unsigned i = 0; i < RLIM_NLIMITS; i++) {
        if (session->is_limit_changed[i] && setrlimit(i, &session->limits[i]) < 0) {
            return false;
        }
    }
    /* The wrappers of the C library would signal the threads of the supervisor. Its memory must not
     * be the user's to open in /proc, regardless of fs.suid_dumpable. */
    return geteuid() != 0 ||
           (syscall(MU_SYS_SETGROUPS, session->groups_count, session->groups) == 0 &&
            syscall(MU_SYS_SETRESGID, session->gid, session->gid, session->gid) == 0 &&
            syscall(MU_SYS_SETRESUID, session->uid, session->uid, session->uid) == 0 &&
            prctl(PR_SET_DUMPABLE, 0) == 0);
}

SHARES_MEMORY static bool
output_redirect(const char *path)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0666);

    return fd >= 0 && dup2(fd, STDOUT_FILENO) >= 0 && dup2(fd, STDERR_FILENO) >= 0;
}

/* The supervisor is suspended meanwhile, so SIGALRM ends a wait for a file system or a FIFO. */
SHARES_MEMORY static bool
files_open(struct launch *launch)
{
    sigset_t none;

    (void)sigemptyset(&none);
    (void)sigprocmask(SIG_SETMASK, &none, NULL);
    (void)alarm(FILES_TIMEOUT_S);
    (void)umask(022);
    launch->step = STEP_DIRECTORY;
    if (chdir(launch->directory) < 0) {
        return false;
    }
    launch->step = STEP_OUTPUT;
    if (launch->output[0] && !output_redirect(launch->output)) {
        return false;
    }
    (void)alarm(0);
    return true;
}

/* Executes the command itself, because a failure is reported in the job's output. */
SHARES_MEMORY static int
child_prepare(void *context)
{
    struct launch *launch = context;
    char text[MU_ERRBUF_SIZE];
    int error;

    launch->step = STEP_CGROUP;
    if (!cgroups_join(launch->command->confinement)) {
        return -errno;
    }
    launch->step = STEP_USER;
    if (!user_become(launch->command->session)) {
        return -errno;
    }
    (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (!files_open(launch)) {
        return -errno;
    }
    /* Modules of PAM and the name service may have opened files as root. */
    (void)syscall(SYS_close_range, STDERR_FILENO + 1, ~0U, RANGE_CLOSE_ON_EXEC);
    if (launch->script_fd >= 0) {
        (void)fcntl(launch->script_fd, F_SETFD, 0);
    }
    if (launch->command->report_fd >= 0) {
        (void)fcntl(launch->command->report_fd, F_SETFD, 0);
    }
    launch->step = STEP_EXEC;
    (void)execvpe(launch->argv[0], launch->argv, launch->envp);
    error = errno;
    (void)snprintf(text, sizeof(text), "%.256s: %.80s on %.128s\n", launch->argv[0],
                   error == ENOENT ? "command not found" : strerror(error),
                   launch->command->order->node);
    (void)syscall(SYS_write, STDERR_FILENO, text, strlen(text));
    return -error;
}

/* ---- In the supervisor --------------------------------------------------------------- */

static struct mu_job_result
failure_describe(const struct launch *launch, int error, struct mu_arena *arena)
{
    const char *node = launch->command->order->node;
    const char *cause = strerror(error);
    struct mu_job_result result = {.how = MU_JOB_REFUSED, .text = ""};

    switch (launch->step) {
    case STEP_PROCESS:
        result.text = mu_text_make(arena, "cannot create a process: %s", cause);
        break;
    case STEP_CGROUP:
        result.text = mu_text_make(arena, "cannot join the job's cgroup on %s: %s", node, cause);
        break;
    case STEP_USER:
        result.text =
            mu_text_make(arena, "cannot become user %s: %s", launch->command->session->name, cause);
        break;
    case STEP_DIRECTORY:
        result.text =
            mu_text_make(arena, "working directory %s on %s: %s", launch->directory, node, cause);
        break;
    case STEP_OUTPUT:
        result.text = mu_text_make(arena, "output file %s on %s: %s", launch->output, node, cause);
        break;
    case STEP_EXEC:
        result.how = MU_JOB_EXITED;
        result.rc = error == ENOENT ? EXIT_NOT_FOUND : EXIT_NOT_RUN;
        break;
    }
    return result;
}

static pid_t
child_spawn(struct launch *launch)
{
    char **own_environment = environ;
    pid_t pid;

    environ = launch->envp; /* execvpe(3) searches the PATH of the caller. */
    pid = mu_spawn_start(&(struct mu_spawn){.argv = mu_spawn_const_argv(launch->argv),
                                            .options = {.resets_signals = true,
                                                        .group = MU_SPAWN_NEW_SESSION,
                                                        .stdin_fd = MU_SPAWN_NULL,
                                                        .stdout_fd = launch->command->output_fd,
                                                        .stderr_fd = STDOUT_FILENO,
                                                        .prepare = child_prepare,
                                                        .context = launch}},
                         NULL);
    environ = own_environment;
    if (pid > 0 && (launch->step == STEP_DIRECTORY || launch->step == STEP_OUTPUT)) {
        (void)mu_spawn_wait(pid, MU_SPAWN_NO_TIMEOUT); /* A signal has killed it there. */
        return -ETIMEDOUT;
    }
    return pid;
}

pid_t
mu_job_command_start(const struct mu_job_command *command, struct mu_arena *arena,
                     struct mu_job_result *ret_result)
{
    const struct mu_job_spec *spec = &command->order->spec;
    struct launch launch = {.command = command,
                            .envp = environment_make(command, arena),
                            .directory = spec->folder[0] ? spec->folder : command->session->home,
                            .output = mu_job_order_output_path(command->order, arena),
                            .script_fd = spec->script[0] ? script_create(spec->script) : -1};
    pid_t pid = launch.script_fd;

    if (!spec->script[0] || launch.script_fd >= 0) {
        launch.argv = arguments_make(command, launch.script_fd, arena);
        pid = child_spawn(&launch);
    }
    if (launch.script_fd >= 0) {
        (void)close(launch.script_fd);
    }
    if (pid < 0) {
        *ret_result = failure_describe(&launch, -pid, arena);
        return 0;
    }
    return pid;
}
