/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Launching programs and forking workers, with real processes. */

#include <check.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/arena.h"
#include "sys/spawn.h"

enum { LONG_MS = 60000, SHORT_MS = 100, LEAKED_FD = 40 };

#define SHELL(script) ((const char *const[]){"sh", "-c", script, NULL})

static struct mu_arena arena;
static struct mu_text_buffer output;

static void
setup(void)
{
    mu_arena_init(&arena, 1 << 20);
}

static void
teardown(void)
{
    mu_arena_done(&arena);
    ck_assert_int_eq(waitpid(-1, NULL, WNOHANG), -1); /* No child is left. */
}

static int
capture(const struct mu_spawn *spawn, struct mu_spawn_limits limits)
{
    mu_text_buffer_init(&output, &arena);
    return mu_spawn_capture(spawn, &limits, &output);
}

static const char *
output_of(const struct mu_spawn *spawn)
{
    ck_assert_int_eq(capture(spawn, (struct mu_spawn_limits){LONG_MS, 4096, false}), 0);
    return output.data ? output.data : "";
}

START_TEST(exit_status_and_signal_are_reported)
{
    int result = mu_spawn_run(&(struct mu_spawn){.argv = SHELL("exit 7")}, LONG_MS);

    ck_assert_int_eq(mu_spawn_exit_status(result), 7);
    result = mu_spawn_run(&(struct mu_spawn){.argv = SHELL("kill -KILL $$")}, MU_SPAWN_NO_TIMEOUT);
    ck_assert(result > 0 && WIFSIGNALED(result));
    ck_assert_int_eq(mu_spawn_exit_status(result), -1);
}
END_TEST

static int
prepare_refuse(void *context)
{
    *(bool *)context = true;
    return -EPERM;
}

START_TEST(failure_to_start_is_returned)
{
    struct mu_spawn spawn = {.path = "muster-no-such-program", .argv = SHELL(":")};
    bool is_called = false;
    int pidfd = -1;

    ck_assert_int_eq(mu_spawn_start(&spawn, &pidfd), -ENOENT);
    ck_assert_int_eq(pidfd, -1);
    spawn.path = "/dev/null";
    ck_assert_int_eq(mu_spawn_run(&spawn, LONG_MS), -EACCES);
    spawn.path = NULL;
    spawn.options.directory = "/dev/null";
    ck_assert_int_eq(mu_spawn_run(&spawn, LONG_MS), -ENOTDIR);
    spawn.options = (struct mu_spawn_options){.prepare = prepare_refuse, .context = &is_called};
    ck_assert_int_eq(mu_spawn_run(&spawn, LONG_MS), -EPERM);
    ck_assert(is_called);
}
END_TEST

START_TEST(environment_directory_and_descriptors)
{
    char variable[] = "ONLY=this";
    char *envp[] = {variable, NULL};
    struct mu_spawn spawn = {.argv = SHELL("read -r line; echo $line $ONLY $OURS $(pwd) >&2"),
                             .options = {.stderr_fd = STDOUT_FILENO, .directory = "/dev"}};
    int ends[2];

    ck_assert_int_eq(setenv("OURS", "ours", 1), 0);
    ck_assert_int_eq(pipe2(ends, O_CLOEXEC), 0);
    ck_assert_int_eq(write(ends[1], "input\n", 6), 6);
    spawn.options.stdin_fd = ends[0];
    ck_assert_str_eq(output_of(&spawn), "input ours /dev\n");
    spawn.options.stdin_fd = MU_SPAWN_NULL;
    spawn.envp = envp;
    ck_assert_str_eq(output_of(&spawn), "this /dev\n");
    spawn.envp = mu_spawn_environment(&arena, envp);
    ck_assert_str_eq(output_of(&spawn), "this ours /dev\n");
    envp[0] = mu_arena_strdup(&arena, "OURS=replaced");
    spawn.envp = mu_spawn_environment(&arena, envp);
    spawn.argv = (const char *const[]){"printenv", "OURS", NULL};
    ck_assert_str_eq(output_of(&spawn), "replaced\n");
}
END_TEST

START_TEST(other_descriptors_are_closed_on_request)
{
    struct mu_spawn spawn = {
        .argv = SHELL("for i in 40 41 42; do [ ! -e /dev/fd/$i ] || echo $i; done")};

    for (int fd = LEAKED_FD; fd < LEAKED_FD + 3; fd++) {
        ck_assert_int_eq(dup2(STDERR_FILENO, fd), fd);
    }
    ck_assert_str_eq(output_of(&spawn), "40\n41\n42\n");
    spawn.options.closes_fds = true;
    ck_assert_str_eq(output_of(&spawn), "");
    spawn.options.kept_fd = LEAKED_FD + 1;
    ck_assert_str_eq(output_of(&spawn), "41\n");
}
END_TEST

static bool
has_signal(struct mu_spawn spawn, const char *field, int number)
{
    spawn.argv = (const char *const[]){"grep", field, "/proc/self/status", NULL};
    return strtoull(strchr(output_of(&spawn), ':') + 1, NULL, 16) >> (number - 1) & 1;
}

START_TEST(mask_is_cleared_and_ignored_signals_are_optional)
{
    sigset_t mask;

    (void)sigemptyset(&mask);
    (void)sigaddset(&mask, SIGUSR1);
    (void)sigprocmask(SIG_BLOCK, &mask, NULL);
    (void)signal(SIGHUP, SIG_IGN);
    ck_assert(!has_signal((struct mu_spawn){0}, "SigBlk", SIGUSR1));
    ck_assert(has_signal((struct mu_spawn){0}, "SigIgn", SIGHUP));
    ck_assert(!has_signal((struct mu_spawn){.options.resets_signals = true}, "SigIgn", SIGHUP));
    (void)sigprocmask(SIG_BLOCK, NULL, &mask);
    ck_assert(sigismember(&mask, SIGUSR1) && !sigismember(&mask, SIGUSR2));
}
END_TEST

START_TEST(user_is_switched_or_the_launch_fails)
{
    const struct mu_spawn_user user = {.uid = 12345, .gid = 54321};
    const struct mu_spawn spawn = {.argv = SHELL("echo $(id -u) $(id -G)"),
                                   .options = {.user = &user, .directory = "/"}};
    uid_t own = geteuid();

    if (own == 0) {
        ck_assert_str_eq(output_of(&spawn), "12345 54321\n");
    } else {
        ck_assert_int_eq(mu_spawn_run(&spawn, LONG_MS), -EPERM);
    }
    ck_assert_uint_eq(geteuid(), own);
}
END_TEST

START_TEST(timeout_kills_the_process_group)
{
    struct mu_spawn spawn = {.argv = SHELL("sleep 600 & echo; wait"),
                             .options.group = MU_SPAWN_NEW_SESSION};
    struct pollfd exited = {.events = POLLIN};
    int ends[2];
    char byte;
    pid_t pid;

    ck_assert_int_eq(pipe2(ends, O_CLOEXEC), 0);
    spawn.options.stdout_fd = ends[1];
    pid = mu_spawn_start(&spawn, &exited.fd);
    ck_assert_int_eq(getsid(pid), pid);
    (void)close(ends[1]);
    ck_assert_int_eq(read(ends[0], &byte, 1), 1);
    ck_assert_int_eq(poll(&exited, 1, 0), 0);
    ck_assert_int_eq(mu_spawn_wait(pid, SHORT_MS), -ETIMEDOUT);
    ck_assert_int_eq(poll(&exited, 1, 0), 1);
    ck_assert_int_eq(read(ends[0], &byte, 1), 0); /* The grandchild is gone too. */
}
END_TEST

START_TEST(foreground_program_receives_the_interrupt)
{
    /* The program signals once this process ignores SIGINT. */
    const struct mu_spawn spawn = {
        .argv = SHELL("until grep -q '^SigIgn.*[2367abef]$' /proc/$PPID/status; do :; done;"
                      "kill -INT $PPID $$")};
    int result;

    (void)signal(SIGINT, SIG_DFL);
    result = mu_spawn_foreground(&spawn);
    ck_assert(result > 0 && WIFSIGNALED(result) && WTERMSIG(result) == SIGINT);
    ck_assert(signal(SIGINT, SIG_DFL) == SIG_DFL);
}
END_TEST

START_TEST(status_is_kept_if_sigchld_was_ignored)
{
    const struct mu_spawn spawn = {.argv = SHELL("exit 3")};
    pid_t pid;

    (void)signal(SIGCHLD, SIG_IGN);
    ck_assert_int_eq(mu_spawn_exit_status(mu_spawn_run(&spawn, MU_SPAWN_NO_TIMEOUT)), 3);
    (void)signal(SIGCHLD, SIG_IGN);
    pid = mu_spawn_fork(&(struct mu_spawn_worker){0});
    if (pid == 0) {
        _exit(4);
    }
    ck_assert_int_eq(mu_spawn_exit_status(mu_spawn_wait(pid, MU_SPAWN_NO_TIMEOUT)), 4);
}
END_TEST

START_TEST(capture_has_limits)
{
    struct mu_spawn spawn = {.argv = SHELL("echo 123456789")};

    ck_assert_int_eq(capture(&spawn, (struct mu_spawn_limits){LONG_MS, 10, false}), 0);
    ck_assert_int_eq(capture(&spawn, (struct mu_spawn_limits){LONG_MS, 9, false}), -E2BIG);
    ck_assert_int_eq(capture(&spawn, (struct mu_spawn_limits){LONG_MS, 4, true}), 0);
    ck_assert_str_eq(output.data, "1234");
    spawn.argv = SHELL("exec sleep 600");
    ck_assert_int_eq(capture(&spawn, (struct mu_spawn_limits){SHORT_MS, 4, true}), -ETIMEDOUT);
    spawn.argv = SHELL("exec sleep 600 >&-");
    ck_assert_int_eq(capture(&spawn, (struct mu_spawn_limits){SHORT_MS, 4, true}), -ETIMEDOUT);
}
END_TEST

START_TEST(worker_has_its_options_and_timeout)
{
    struct mu_spawn_worker worker = {.options = {.group = MU_SPAWN_NEW_GROUP, .closes_fds = true}};
    pid_t pid;
    int result;

    ck_assert_int_eq(dup2(STDERR_FILENO, LEAKED_FD), LEAKED_FD);
    pid = mu_spawn_fork(&worker);
    if (pid == 0) {
        _exit(getpgrp() == getpid() && fcntl(LEAKED_FD, F_GETFD) < 0 ? 5 : 1);
    }
    ck_assert_int_eq(mu_spawn_exit_status(mu_spawn_wait(pid, LONG_MS)), 5);
    worker.timeout_s = 1;
    pid = mu_spawn_fork(&worker);
    if (pid == 0) {
        (void)pause();
        _exit(0);
    }
    result = mu_spawn_wait(pid, LONG_MS);
    ck_assert(result > 0 && WIFSIGNALED(result) && WTERMSIG(result) == SIGALRM);
    worker.options.directory = "/dev/null";
    pid = mu_spawn_fork(&worker);
    if (pid == 0) {
        _exit(0);
    }
    ck_assert_int_eq(mu_spawn_exit_status(mu_spawn_wait(pid, LONG_MS)), 127);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("spawn");
    TCase *cases = tcase_create("spawn");
    SRunner *runner = srunner_create(suite);
    int failed_count;

    tcase_set_timeout(cases, 120);
    tcase_add_checked_fixture(cases, setup, teardown);
    tcase_add_test(cases, exit_status_and_signal_are_reported);
    tcase_add_test(cases, failure_to_start_is_returned);
    tcase_add_test(cases, environment_directory_and_descriptors);
    tcase_add_test(cases, other_descriptors_are_closed_on_request);
    tcase_add_test(cases, mask_is_cleared_and_ignored_signals_are_optional);
    tcase_add_test(cases, user_is_switched_or_the_launch_fails);
    tcase_add_test(cases, timeout_kills_the_process_group);
    tcase_add_test(cases, foreground_program_receives_the_interrupt);
    tcase_add_test(cases, status_is_kept_if_sigchld_was_ignored);
    tcase_add_test(cases, capture_has_limits);
    tcase_add_test(cases, worker_has_its_options_and_timeout);
    suite_add_tcase(suite, cases);
    srunner_run_all(runner, CK_NORMAL);
    failed_count = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed_count == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
