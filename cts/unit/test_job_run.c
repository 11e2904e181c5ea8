/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs of jobs with real processes, most of them badly behaved. */

#include <check.h>
#include <errno.h>
#include <fcntl.h>
#include <pwd.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cts/unit/stage.h"
#include "daemon/job/job_run.h"

static struct mu_stage stage;
static struct mu_job_runner *runner;
static char folder[128];

/* The newest end. */
static struct {
    uint64_t number;
    enum mu_job_how how;
    int32_t rc;
    char text[256];
    unsigned count;
} end;

static void
on_end(void *user, uint64_t number, const struct mu_job_result *result)
{
    (void)user;
    end.number = number;
    end.how = result->how;
    end.rc = result->rc;
    end.count++;
    snprintf(end.text, sizeof(end.text), "%s", result->text);
    mu_loop_stop(stage.loop);
}

static void
runner_make(void)
{
    const struct mu_job_run_config config = {.loop = stage.loop,
                                             .folder = folder,
                                             .program = JOB_PROGRAM,
                                             .function = on_end};
    struct mu_errbuf err = {0};

    ck_assert_msg(mu_job_runner_new(&config, &runner, &err) == 0, "%s", err.text);
}

static void
setup(void)
{
    mu_stage_open(&stage, "job-run");
    snprintf(folder, sizeof(folder), "%s/jobs", stage.folder);
    memset(&end, 0, sizeof(end));
    runner_make();
}

static void
teardown(void)
{
    mu_job_runner_free(runner);
    mu_stage_close(&stage);
}

static const char *words[] = {"sh", "-c", NULL};

/* An order to run 'script' as ourselves in the test's folder. */
static struct mu_job_order
order_make(uint64_t number, const char *script)
{
    static char name[64];

    snprintf(name, sizeof(name), "%s", getpwuid(getuid())->pw_name);
    words[2] = script;
    return (struct mu_job_order){
        .number = number,
        .job = 4711,
        .part = 17,
        .parts = 20,
        .tries = 1,
        .patience_ms = 300,
        .node = "node1",
        .name = "night",
        .user = name,
        .schedule = "",
        .spec = {.uid = getuid(),
                 .folder = stage.folder,
                 .output = "",
                 .words = words,
                 .words_count = 3},
    };
}

static void
wait_for_end(void)
{
    unsigned count = end.count;

    mu_stage_run(&stage, MU_STAGE_WAIT_MS);
    ck_assert_uint_gt(end.count, count);
}

static void
run(uint64_t number, const char *script)
{
    struct mu_job_order order = order_make(number, script);

    mu_job_run_begin(runner, &order);
    wait_for_end();
    ck_assert_uint_eq(end.number, number);
}

/* What run 'number' has printed. */
static const char *
printed(uint64_t number)
{
    static char text[4096];
    int64_t size = mu_job_run_output(runner, number, 0, text, sizeof(text) - 1);

    ck_assert_int_ge(size, 0);
    text[size] = '\0';
    return text;
}

/* How many lines the file 'name' of the test's folder has. */
static int
lines(const char *name)
{
    char path[256];
    FILE *file;
    int count = 0;
    int character;

    snprintf(path, sizeof(path), "%s/%s", stage.folder, name);
    file = fopen(path, "r");
    while (file && (character = fgetc(file)) != EOF) {
        count += character == '\n';
    }
    if (file) {
        fclose(file);
    }
    return count;
}

/* Waits until the file 'name' has that many lines. */
static void
wait_for_lines(const char *name, int count)
{
    for (int i = 0; i < 10000 && lines(name) < count; i++) {
        usleep(10000);
    }
    ck_assert_int_ge(lines(name), count);
}

START_TEST(tells_exit_code_and_keeps_what_is_printed)
{
    run(1, "echo out $MUSTER_JOB.$MUSTER_JOB_PART of $MUSTER_JOB_PARTS on "
           "$MUSTER_JOB_NODE; echo err >&2; nice; exit 7");
    ck_assert_int_eq(end.how, MU_JOB_EXITED);
    ck_assert_int_eq(end.rc, 7);
    ck_assert_str_eq(printed(1), "out 4711.17 of 20 on node1\nerr\n10\n");
    run(2, "kill -USR1 $$");
    ck_assert_int_eq(end.how, MU_JOB_SIGNALLED);
    ck_assert_int_eq(end.rc, SIGUSR1);
}
END_TEST

START_TEST(gives_nothing_of_the_daemon_away)
{
    setenv("MUSTER_SECRET", "daemon", 1);
    run(1, "env | grep -c SECRET; ls /proc/self/fd | wc -l; umask");
    ck_assert_str_eq(printed(1), "0\n4\n0022\n"); /* ls has opened the folder. */
}
END_TEST

START_TEST(begins_a_number_once)
{
    struct mu_job_order order = order_make(5, "echo x >>count; sleep 0.2");

    mu_job_run_begin(runner, &order);
    mu_job_run_begin(runner, &order);
    wait_for_end();
    /* Asked again, it says the same again. */
    mu_job_run_begin(runner, &order);
    wait_for_end();
    ck_assert_int_eq(end.how, MU_JOB_EXITED);
    /* So does the next daemon, until it is taken. */
    mu_job_runner_free(runner);
    runner_make();
    mu_job_run_begin(runner, &order);
    wait_for_end();
    ck_assert_int_eq(end.how, MU_JOB_EXITED);
    ck_assert_int_eq(lines("count"), 1);
    mu_job_run_taken(runner, 5);
    ck_assert_str_eq(printed(5), "");
}
END_TEST

START_TEST(outlives_the_daemon)
{
    struct mu_job_order order =
        order_make(6, "echo x >>began; while [ ! -e go ]; do sleep 0.01; done; exit 3");

    mu_job_run_begin(runner, &order);
    mu_stage_run(&stage, 100);
    wait_for_lines("began", 1);
    mu_job_runner_free(runner);
    runner_make();
    mu_job_run_begin(runner, &order);
    mu_stage_run(&stage, 100);
    ck_assert_uint_eq(end.count, 0);
    mu_stage_write(&stage, "go", "", 0600);
    wait_for_end();
    ck_assert_int_eq(end.how, MU_JOB_EXITED);
    ck_assert_int_eq(end.rc, 3);
    ck_assert_int_eq(lines("began"), 1);
}
END_TEST

/* Ignores SIGTERM, forks away, and forgets its marker: all of it must end. */
#define DEAF "trap '' TERM; "
#define AWAY \
    "env -i setsid sh -c \"trap '' TERM; while :; do echo x >>alive; sleep 0.01; done\" & "

START_TEST(ends_all_of_it_at_its_limit)
{
    struct mu_job_order order = order_make(7, DEAF AWAY "while :; do sleep 0.01; done");
    int count;

    order.limit_ms = 500;
    mu_job_run_begin(runner, &order);
    wait_for_end();
    ck_assert_int_eq(end.how, MU_JOB_LATE);
    count = lines("alive");
    ck_assert_int_gt(count, 0);
    usleep(200000);
    ck_assert_int_eq(lines("alive"), count);
}
END_TEST

START_TEST(leaves_nothing_behind_a_command_that_ended)
{
    int count;

    run(8, AWAY "while [ ! -e alive ]; do sleep 0.01; done; exit 4");
    ck_assert_int_eq(end.how, MU_JOB_EXITED);
    ck_assert_int_eq(end.rc, 4);
    count = lines("alive");
    usleep(200000);
    ck_assert_int_eq(lines("alive"), count);
}
END_TEST

START_TEST(ends_when_it_is_asked_to)
{
    struct mu_job_order order =
        order_make(9, "trap 'exit 0' TERM; echo x >>began; while :; do sleep 0.01; done");

    mu_job_run_begin(runner, &order);
    mu_stage_run(&stage, 100);
    wait_for_lines("began", 1);
    mu_job_run_stop(runner, 9);
    wait_for_end();
    ck_assert_int_eq(end.how, MU_JOB_STOPPED);
    /* Asked for before it began: it does not begin. */
    order.number = 10;
    mu_job_run_stop(runner, 10);
    mu_job_run_begin(runner, &order);
    wait_for_end();
    ck_assert_int_eq(end.how, MU_JOB_STOPPED);
    ck_assert_int_eq(lines("began"), 1);
}
END_TEST

START_TEST(notices_that_its_parent_was_killed)
{
    struct mu_job_order order =
        order_make(11, "setsid sh -c 'while :; do echo x >>alive; sleep 0.01; done' & "
                       "while :; do sleep 0.01; done");
    struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
    char path[256];
    int count;
    int fd;

    mu_job_run_begin(runner, &order);
    mu_stage_run(&stage, 100);
    wait_for_lines("alive", 1);
    snprintf(path, sizeof(path), "%s/11/order", folder);
    fd = open(path, O_RDWR);
    ck_assert_int_eq(fcntl(fd, F_GETLK, &lock), 0);
    close(fd);
    ck_assert_int_eq(lock.l_type, F_WRLCK);
    ck_assert_int_eq(kill(lock.l_pid, SIGKILL), 0);
    wait_for_end();
    ck_assert_int_eq(end.how, MU_JOB_SIGNALLED);
    ck_assert_int_eq(end.rc, SIGKILL);
    count = lines("alive");
    usleep(200000);
    ck_assert_int_eq(lines("alive"), count);
}
END_TEST

START_TEST(refuses_what_cannot_be_run_as_it_was_meant)
{
    struct mu_job_order order = order_make(12, "true");

    order.spec.uid = getuid() + 1;
    mu_job_run_begin(runner, &order);
    wait_for_end();
    ck_assert_int_eq(end.how, MU_JOB_REFUSED);
    ck_assert_ptr_nonnull(strstr(end.text, "where the job was submitted"));
    order = order_make(13, "true");
    order.user = "nobody-has-this-name";
    mu_job_run_begin(runner, &order);
    wait_for_end();
    ck_assert_int_eq(end.how, MU_JOB_REFUSED);
    ck_assert_ptr_nonnull(strstr(end.text, "is not known on node1"));
    order = order_make(14, "true");
    order.spec.folder = "/does/not/exist";
    mu_job_run_begin(runner, &order);
    wait_for_end();
    ck_assert_int_eq(end.how, MU_JOB_REFUSED);
    ck_assert_ptr_nonnull(strstr(end.text, "/does/not/exist on node1"));
    order = order_make(15, "true");
    order.spec.words = (const char *[]){"does-not-exist", NULL};
    order.spec.words_count = 1;
    mu_job_run_begin(runner, &order);
    wait_for_end();
    ck_assert_int_eq(end.how, MU_JOB_EXITED);
    ck_assert_int_eq(end.rc, 127);
    ck_assert_str_eq(printed(15), "does-not-exist: command not found on node1\n");
}
END_TEST

START_TEST(keeps_the_start_and_the_end_of_output_without_end)
{
    static char text[256];
    struct stat kept;
    char path[256];

    run(16, "echo first; yes | head -c 20000000; echo last");
    snprintf(path, sizeof(path), "%s/16/output", folder);
    ck_assert_int_eq(stat(path, &kept), 0);
    ck_assert_int_lt(kept.st_size, 9 << 20);
    ck_assert_int_eq(strncmp(printed(16), "first\ny\n", 8), 0);
    ck_assert_int_eq(mu_job_run_output(runner, 16, (uint64_t)kept.st_size - 7, text, 7), 7);
    ck_assert_str_eq(text, "y\nlast\n");
    ck_assert_int_eq(mu_job_run_output(runner, 16, 8 << 20, text, 40), 40);
    ck_assert_ptr_nonnull(strstr(text, "[muster: 11545"));
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("job_run");
    TCase *tcase = tcase_create("job_run");
    SRunner *test_runner = srunner_create(suite);
    int failed_count;

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, tells_exit_code_and_keeps_what_is_printed);
    tcase_add_test(tcase, gives_nothing_of_the_daemon_away);
    tcase_add_test(tcase, begins_a_number_once);
    tcase_add_test(tcase, outlives_the_daemon);
    tcase_add_test(tcase, ends_all_of_it_at_its_limit);
    tcase_add_test(tcase, leaves_nothing_behind_a_command_that_ended);
    tcase_add_test(tcase, ends_when_it_is_asked_to);
    tcase_add_test(tcase, notices_that_its_parent_was_killed);
    tcase_add_test(tcase, refuses_what_cannot_be_run_as_it_was_meant);
    tcase_add_test(tcase, keeps_the_start_and_the_end_of_output_without_end);
    suite_add_tcase(suite, tcase);
    srunner_run_all(test_runner, CK_ENV);
    failed_count = srunner_ntests_failed(test_runner);
    srunner_free(test_runner);
    return failed_count == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
