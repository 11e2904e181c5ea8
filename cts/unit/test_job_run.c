/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs of jobs with real processes, most of them badly behaved. */

#include <check.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <pwd.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "cts/unit/stage.h"
#include "daemon/job/job_directory.h"
#include "daemon/job/job_record.h"
#include "daemon/job/job_run.h"
#include "daemon/job/job_tidy.h"
#include "daemon/job/job_usage.h"
#include "sys/exec_tree.h"
#include "sys/file_io.h"
#include "sys/spawn.h"

static struct mu_stage stage;
static struct mu_job_runner *runner;
static char directory[128];

/* The newest end. */
static struct {
    uint64_t number;
    enum mu_job_end_cause how;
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
    const struct mu_job_run_config config = {
        .loop = stage.loop, .folder = directory, .program = JOB_PROGRAM, .function = on_end};
    struct mu_errbuf err = {0};

    ck_assert_msg(mu_job_runner_new(&config, &runner, &err) == 0, "%s", err.text);
}

static void
setup(void)
{
    mu_stage_open(&stage, "job-run");
    snprintf(directory, sizeof(directory), "%s/jobs", stage.folder);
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

/* An order to run 'script' as ourselves in the test's directory. */
static struct mu_job_order
order_make(uint64_t number, const char *script)
{
    static char name[64];

    snprintf(name, sizeof(name), "%s", getpwuid(getuid())->pw_name);
    words[2] = script;
    return (struct mu_job_order){
        .number = number,
        .job = 4711,
        .part = 18,
        .index = 17,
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

    mu_job_run_start(runner, &order);
    wait_for_end();
    ck_assert_uint_eq(end.number, number);
}

static int64_t
read_output(uint64_t number, uint64_t offset, void *buffer, size_t size)
{
    char path[MU_JOB_RUN_PATH_SIZE];

    mu_job_run_output_path(runner, number, path);
    return mu_job_record_output_abridged(path, offset, buffer, size);
}

/* What run 'number' has printed. */
static const char *
printed(uint64_t number)
{
    static char text[4096];
    int64_t size = read_output(number, 0, text, sizeof(text) - 1);

    ck_assert_int_ge(size, 0);
    text[size] = '\0';
    return text;
}

/* How many lines the file 'name' of the test's directory has. */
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
    ck_assert_str_eq(printed(1), "0\n4\n0022\n"); /* ls has opened the directory. */
}
END_TEST

START_TEST(begins_a_number_once)
{
    struct mu_job_order order = order_make(5, "echo x >>count; sleep 0.2");

    mu_job_run_start(runner, &order);
    mu_job_run_start(runner, &order);
    wait_for_end();
    /* Asked again, it says the same again. */
    mu_job_run_start(runner, &order);
    wait_for_end();
    ck_assert_int_eq(end.how, MU_JOB_EXITED);
    /* So does the next daemon, until it is taken. */
    mu_job_runner_free(runner);
    runner_make();
    mu_job_run_start(runner, &order);
    wait_for_end();
    ck_assert_int_eq(end.how, MU_JOB_EXITED);
    ck_assert_int_eq(lines("count"), 1);
    mu_job_run_acknowledge_result(runner, 5);
    ck_assert_str_eq(printed(5), "");
}
END_TEST

START_TEST(outlives_the_daemon)
{
    struct mu_job_order order =
        order_make(6, "echo x >>began; while [ ! -e go ]; do sleep 0.01; done; exit 3");

    mu_job_run_start(runner, &order);
    mu_stage_run(&stage, 100);
    wait_for_lines("began", 1);
    mu_job_runner_free(runner);
    runner_make();
    mu_job_run_start(runner, &order);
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
#define AWAY "env -i setsid sh -c \"trap '' TERM; while :; do echo x >>alive; sleep 0.01; done\" & "

START_TEST(ends_all_of_it_at_its_limit)
{
    struct mu_job_order order = order_make(7, DEAF AWAY "while :; do sleep 0.01; done");
    int count;

    order.limit_ms = 500;
    mu_job_run_start(runner, &order);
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

START_TEST(stops_without_adoption_before_exit)
{
    struct mu_job_order order = order_make(
        9, "trap 'echo x >>ended; exit' TERM; echo x >>began; while :; do sleep 0.01; done");

    mu_job_run_start(runner, &order);
    mu_stage_run(&stage, 100);
    wait_for_lines("began", 1);
    mu_job_runner_free(runner);
    runner_make();
    ck_assert(mu_job_run_has_started(runner, 9));
    ck_assert(!mu_job_run_has_started(runner, 10));
    mu_job_run_stop(runner, 9);
    mu_job_runner_free(runner);
    runner_make();
    wait_for_lines("ended", 1);
}
END_TEST

START_TEST(ends_when_it_is_asked_to)
{
    struct mu_job_order order =
        order_make(9, "trap 'exit 0' TERM; echo x >>began; while :; do sleep 0.01; done");

    mu_job_run_start(runner, &order);
    mu_stage_run(&stage, 100);
    wait_for_lines("began", 1);
    mu_job_run_stop(runner, 9);
    wait_for_end();
    ck_assert_int_eq(end.how, MU_JOB_STOPPED);
    /* Asked for before it began: it does not begin. */
    order.number = 10;
    mu_job_run_stop(runner, 10);
    mu_job_run_start(runner, &order);
    wait_for_end();
    ck_assert_int_eq(end.how, MU_JOB_STOPPED);
    ck_assert_int_eq(lines("began"), 1);
}
END_TEST

static const char *
record_of(uint64_t number)
{
    static char path[MU_JOB_RUN_PATH_SIZE];

    mu_job_run_output_path(runner, number, path);
    return path;
}

/* Without a cgroup, only a process that keeps its environment can be found. */
START_TEST(leaves_nothing_when_its_supervisor_is_killed)
{
    struct mu_job_order order = order_make(
        11, strcmp(mu_job_containment_name(), "none") != 0
                ? "env -i setsid sh -c '(while :; do echo x >>alive; sleep 0.01; done) &'; sleep 99"
                : "setsid sh -c 'while :; do echo x >>alive; sleep 0.01; done' & sleep 99");
    struct mu_job_record_header header;
    pid_t supervisor;
    int count;

    mu_job_run_start(runner, &order);
    mu_stage_run(&stage, 100);
    wait_for_lines("alive", 1);
    supervisor = mu_job_record_lock_holder(record_of(11));
    ck_assert_int_gt(supervisor, 0);
    ck_assert_int_eq(kill(supervisor, SIGKILL), 0);
    if (_i == 1) { /* The next daemon finds it so. */
        mu_job_runner_free(runner);
        runner_make();
        mu_job_run_start(runner, &order);
    }
    wait_for_end();
    ck_assert_int_eq(end.how, MU_JOB_SIGNALLED);
    ck_assert_int_eq(end.rc, SIGKILL);
    count = lines("alive");
    usleep(200000);
    ck_assert_int_eq(lines("alive"), count);
    ck_assert_int_eq(mu_job_record_read_run_state(record_of(11), &header), 0);
    if (!strstr(header.cgroup, ".scope")) {
        ck_assert_int_lt(access(header.cgroup, F_OK), 0);
    }
}
END_TEST

START_TEST(reuses_a_supervisor_within_a_job_only)
{
    struct mu_job_order order = order_make(3, "echo $PPID");
    char first[32];

    run(1, "echo $PPID");
    snprintf(first, sizeof(first), "%s", printed(1));
    run(2, "echo $PPID");
    ck_assert_str_eq(printed(2), first);
    order.job++;
    mu_job_run_start(runner, &order);
    wait_for_end();
    ck_assert_str_ne(printed(3), first);
    /* The death of an idle supervisor costs no run. */
    ck_assert_int_eq(kill((pid_t)strtol(first, NULL, 10), SIGKILL), 0);
    run(4, "exit 5");
    ck_assert_int_eq(end.how, MU_JOB_EXITED);
    ck_assert_int_eq(end.rc, 5);
}
END_TEST

START_TEST(a_late_stop_does_not_hit_the_next_run)
{
    struct mu_job_order order = order_make(1, "true");
    struct mu_job_record_header header = {0};
    unsigned count = end.count;

    order.spec.words = (const char *[]){"sh", "-c", "until [ -e go ]; do sleep 0.01; done", NULL};
    mu_job_run_start(runner, &order);
    mu_stage_run(&stage, 50);
    mu_stage_write(&stage, "go", "", 0600);
    for (int i = 0; i < 10000 && !header.has_result; i++) {
        usleep(10000);
        (void)mu_job_record_read_run_state(record_of(1), &header);
    }
    ck_assert_uint_eq(end.count, count);
    mu_job_run_stop(runner, 1);
    wait_for_end();
    ck_assert_int_eq(end.how, MU_JOB_EXITED);
    run(2, "sleep 0.1; exit 6");
    ck_assert_int_eq(end.how, MU_JOB_EXITED);
    ck_assert_int_eq(end.rc, 6);
}
END_TEST

START_TEST(reuses_the_record_of_a_silent_run_and_remembers_it)
{
    struct stat first;
    struct stat second;

    run(1, "echo x >>count");
    ck_assert_int_eq(stat(record_of(1), &first), 0);
    mu_job_run_acknowledge_result(runner, 1);
    run(2, "echo two; exit 2");
    ck_assert_int_eq(end.rc, 2);
    ck_assert_int_eq(stat(record_of(2), &second), 0);
    ck_assert_uint_eq(second.st_ino, first.st_ino);
    mu_job_run_acknowledge_result(runner, 2);
    run(3, "true");
    mu_job_runner_free(runner);
    runner_make();
    ck_assert_str_eq(printed(1), "");
    ck_assert_str_eq(printed(2), "two\n");
    ck_assert_int_eq(mu_job_record_output_size(record_of(4)), -ENOENT);
    run(1, "echo x >>count");
    ck_assert_int_eq(end.how, MU_JOB_EXITED);
    ck_assert_int_eq(end.rc, 0);
    ck_assert_int_eq(lines("count"), 1);
}
END_TEST

START_TEST(runs_a_script_with_its_arguments)
{
    static const char *const scripts[][2] = {
        {"exec 3>&1; echo $# $1\n", "2 a b\n"},
        {"#! /bin/sh  -e \necho $2; false; echo late\n", "c\n"},
        {"#!/nowhere\n", "/nowhere: command not found on node1\n"},
    };
    struct mu_job_order order = order_make(1, "");

    order.spec.words = (const char *[]){"name", "a b", "c", NULL};
    order.spec.script = scripts[_i][0];
    mu_job_run_start(runner, &order);
    wait_for_end();
    ck_assert_str_eq(printed(1), scripts[_i][1]);
}
END_TEST

START_TEST(expands_the_name_of_the_output_file)
{
    struct mu_job_order order = order_make(1, "echo one; echo two >&2");

    order.spec.output = "%x-%j.%a";
    order.spec.is_output_pattern = true;
    mu_job_run_start(runner, &order);
    wait_for_end();
    ck_assert_int_eq(lines("night-4711.17"), 2);
    ck_assert_str_eq(printed(1), "");
}
END_TEST

/* Either the limit is enforced, or the result says that it is not. */
START_TEST(enforces_declared_memory)
{
    struct mu_job_order order = order_make(1, "dd if=/dev/zero of=/dev/null bs=64M count=1; true");

    order.memory_mib = 10;
    mu_job_run_start(runner, &order);
    wait_for_end();
    if (strstr(end.text, "memory was not enforced")) {
        ck_assert_int_eq(end.how, MU_JOB_EXITED);
        return;
    }
    ck_assert_int_eq(end.how, MU_JOB_SIGNALLED);
    ck_assert_ptr_nonnull(strstr(end.text, "out of memory: the job declares 10 MiB"));
    /* The next task is not blamed, and its kept output does not count. */
    order = order_make(2, "head -c 15000000 /dev/zero");
    order.memory_mib = 10;
    mu_job_run_start(runner, &order);
    wait_for_end();
    ck_assert_int_eq(end.how, MU_JOB_EXITED);
    ck_assert_int_eq(end.rc, 0);
    ck_assert_str_eq(end.text, "");
}
END_TEST

START_TEST(does_not_charge_a_task_for_the_files_of_the_previous_one)
{
    char paths[2][64];
    int32_t rcs[2];

    for (int i = 0; i < 2; i++) {
        struct mu_job_order order = order_make((uint64_t)i + 1, "head -c 12000000 /dev/zero");

        snprintf(paths[i], sizeof(paths[i]), "/dev/shm/muster-job-run.%d.%d", (int)getpid(), i);
        order.spec.output = paths[i];
        order.memory_mib = 20;
        mu_job_run_start(runner, &order);
        wait_for_end();
        rcs[i] = end.how == MU_JOB_EXITED ? end.rc : -1;
    }
    unlink(paths[0]);
    unlink(paths[1]);
    ck_assert_int_eq(rcs[0], 0);
    ck_assert_int_eq(rcs[1], 0);
}
END_TEST

/* Writes the directory of a run as release 0.2 does. */
static const char *
old_order_write(struct mu_job_order order)
{
    static char path[MU_JOB_DIRECTORY_PATH_SIZE];
    struct mu_arena arena;
    struct mu_writer writer;
    struct mu_archive archive = {.writer = &writer};
    FILE *file;

    ck_assert_int_eq(mkdir(mu_job_directory_path(directory, order.number, "", path), 0700), 0);
    mu_arena_init(&arena, 1 << 20);
    mu_writer_init(&writer, &arena);
    mu_job_order_visit(&archive, &order);
    file = fopen(mu_job_directory_path(directory, order.number, "order", path), "w");
    ck_assert_uint_eq(fwrite(writer.data, writer.size, 1, file), 1);
    fclose(file);
    mu_arena_done(&arena);
    *strrchr(path, '/') = '\0';
    return path;
}

START_TEST(serves_and_succeeds_a_daemon_of_the_previous_release)
{
    struct mu_job_order order = order_make(1, "echo x >>began; echo old; exit 3");
    char path[MU_JOB_DIRECTORY_PATH_SIZE];
    const char *argv[] = {JOB_PROGRAM, old_order_write(order), NULL};

    ck_assert_int_eq(mu_spawn_run(&(struct mu_spawn){.argv = argv}, MU_STAGE_WAIT_MS), 0);
    /* Leave only what 0.2 leaves. */
    ck_assert_int_eq(unlink(mu_job_directory_record_path(directory, 1, path)), 0);
    ck_assert_int_ne(mu_spawn_run(&(struct mu_spawn){.argv = argv}, MU_STAGE_WAIT_MS), 0);
    mu_job_run_start(runner, &order);
    wait_for_end();
    ck_assert_int_eq(end.how, MU_JOB_EXITED);
    ck_assert_int_eq(end.rc, 3);
    ck_assert_str_eq(printed(1), "old\n");
    /* Started, but without a result. */
    ck_assert_int_eq(unlink(mu_job_directory_path(directory, 1, "result", path)), 0);
    mu_job_run_start(runner, &order);
    wait_for_end();
    ck_assert_int_eq(end.how, MU_JOB_SIGNALLED);
    ck_assert_int_eq(lines("began"), 1);
}
END_TEST

static void
record_write(uint64_t number, uint32_t uid, uint64_t job, int32_t rc, bool is_taken)
{
    struct mu_job_record record = {
        .header = {.uid = uid, .job = job, .has_result = true, .rc = rc}};

    ck_assert_int_eq(mu_job_record_claim(&record, record_of(number)), 0);
    close(record.fd);
    if (is_taken) {
        mu_job_run_acknowledge_result(runner, number);
    }
}

static bool
is_kept(uint64_t number)
{
    return mu_job_record_output_size(record_of(number)) >= 0;
}

START_TEST(a_bulk_array_evicts_only_its_own_output)
{
    const struct timespec long_ago[2] = {{.tv_sec = 1}, {.tv_sec = 1}};
    char kept[52] = "";
    struct stat status;
    int64_t size;

    record_write(1, 1, 1, 0, true);
    record_write(2, 2, 2, 0, true);
    record_write(3, 2, 3, 1, true);
    record_write(4, 2, 3, 0, false);
    for (uint64_t number = 5; number <= 50; number++) {
        record_write(number, 2, 3, 0, true);
    }
    record_write(51, 3, 4, 0, true);
    ck_assert_int_eq(utimensat(AT_FDCWD, record_of(51), long_ago, 0), 0);
    ck_assert_int_eq(stat(record_of(1), &status), 0);
    size = status.st_blocks * 512 > 4096 ? status.st_blocks * 512 : 4096;
    ck_assert_int_eq(mu_job_tidy(directory, 10 * size), 0);
    /* gcc 12 at -O2 miscompiles a comparison of is_kept() with a test for these ranges. */
    for (uint64_t number = 1; number <= 51; number++) {
        kept[number - 1] = is_kept(number) ? 'k' : '-';
    }
    ck_assert_str_eq(kept, "kkkk---------------------------------------kkkkkkk-");
}
END_TEST

START_TEST(refuses_what_cannot_be_run_as_it_was_meant)
{
    struct mu_job_order order = order_make(12, "true");

    order.spec.uid = getuid() + 1;
    mu_job_run_start(runner, &order);
    wait_for_end();
    ck_assert_int_eq(end.how, MU_JOB_REFUSED);
    ck_assert_ptr_nonnull(strstr(end.text, "where the job was submitted"));
    order = order_make(13, "true");
    order.user = "nobody-has-this-name";
    mu_job_run_start(runner, &order);
    wait_for_end();
    ck_assert_int_eq(end.how, MU_JOB_REFUSED);
    ck_assert_ptr_nonnull(strstr(end.text, "is not known on node1"));
    order = order_make(14, "true");
    order.spec.folder = "/does/not/exist";
    mu_job_run_start(runner, &order);
    wait_for_end();
    ck_assert_int_eq(end.how, MU_JOB_REFUSED);
    ck_assert_ptr_nonnull(strstr(end.text, "/does/not/exist on node1"));
    order = order_make(15, "true");
    order.spec.words = (const char *[]){"does-not-exist", NULL};
    order.spec.words_count = 1;
    mu_job_run_start(runner, &order);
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
    uint64_t offset = MU_JOB_RECORD_HEAD_SIZE;
    uint64_t total = 6 + 20000000 + 5;
    uint64_t omitted;
    char notice[64];

    run(16, "echo first; yes | head -c 20000000; echo last");
    ck_assert_int_eq(stat(record_of(16), &kept), 0);
    ck_assert_int_lt(kept.st_size, 17 << 20);
    ck_assert_int_eq(mu_job_record_output_size(record_of(16)), (int64_t)total);
    ck_assert_int_eq(strncmp(printed(16), "first\ny\n", 8), 0);
    ck_assert_int_eq(mu_job_record_read_output(record_of(16), &offset, text, 7), 7);
    omitted = offset - MU_JOB_RECORD_HEAD_SIZE;
    ck_assert_uint_gt(omitted, 0);
    snprintf(notice, sizeof(notice), "\n[muster: %d bytes omitted]\n", (int)omitted);
    ck_assert_int_eq(read_output(16, 8 << 20, text, 99), (int64_t)strlen(notice));
    ck_assert_str_eq(text, notice);
    memset(text, 0, sizeof(text));
    offset = total - omitted + strlen(notice) - 7;
    ck_assert_int_eq(read_output(16, offset, text, 99), 7);
    ck_assert_str_eq(text, "y\nlast\n");
}
END_TEST

START_TEST(output_can_be_followed_around_the_ring_buffer)
{
    static uint64_t written[6000];
    static uint64_t seen[6000];
    struct mu_job_record record = {0};
    char path[MU_JOB_DIRECTORY_PATH_SIZE];
    uint64_t offset = 0;

    ck_assert_int_eq(mu_job_record_claim(&record, mu_job_directory_record_path(directory, 1, path)),
                     0);
    while (offset < 26 << 20) {
        uint64_t from = offset;
        int64_t size;

        for (size_t i = 0; i < 6000; i++) {
            written[i] = offset + i;
        }
        mu_job_record_append_output(&record, (const char *)written, sizeof(written));
        while ((size = mu_job_record_read_output(path, &offset, (char *)seen + (offset - from),
                                                 sizeof(seen) - (offset - from))) > 0) {
            offset += (uint64_t)size;
        }
        ck_assert_uint_eq(offset, from + sizeof(written));
        ck_assert_int_eq(memcmp(seen, written, sizeof(written)), 0);
    }
    close(record.fd);
}
END_TEST

static bool is_proc_staged; /* The stage's directory "proc" replaces /proc. */
static unsigned sleeps_count;

static const char *
path_redirect(const char *path)
{
    static char staged[128];

    if (!is_proc_staged) {
        return path;
    }
    snprintf(staged, sizeof(staged), "%s%s", stage.folder, path);
    return staged;
}

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl*,readability-identifier-naming) */
__typeof__(opendir) __real_opendir, __wrap_opendir;
__typeof__(nanosleep) __real_nanosleep, __wrap_nanosleep;
__typeof__(mu_file_read) __real_mu_file_read, __wrap_mu_file_read;

DIR *
__wrap_opendir(const char *path)
{
    return __real_opendir(path_redirect(path));
}

ssize_t
__wrap_mu_file_read(const char *path, int flags, void *buffer, size_t size)
{
    return __real_mu_file_read(path_redirect(path), flags, buffer, size);
}

int
__wrap_nanosleep(const struct timespec *duration, struct timespec *rest)
{
    sleeps_count++;
    return __real_nanosleep(duration, rest);
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl*,readability-identifier-naming) */

/* A process has no environment during execve(), and a kernel thread never has one. The PID is
 * above the kernel's limit. */
START_TEST(the_search_for_orphans_waits_for_no_kernel_thread)
{
    static const char *const stats[] = {
        "5000000 (sh) R 1 7 7 0 -1 4194304 0 0 0 0 0 0 0 0 20 0 1 0 9\n",
        "5000000 (kworker/0:1) I 2 0 0 0 -1 69238880 0 0 0 0 0 0 0 0 20 0 1 0 9\n"};
    const struct mu_exec_tree tree = {.leader = 5000001, .marker = "m", .is_leader_gone = true};
    int found;

    mu_stage_make_folder(&stage, "proc");
    mu_stage_make_folder(&stage, "proc/5000000");
    mu_stage_write(&stage, "proc/5000000/stat", stats[_i], 0600);
    mu_stage_write(&stage, "proc/5000000/environ", "", 0600);
    sleeps_count = 0;
    is_proc_staged = true;
    found = mu_exec_tree_kill(&tree);
    is_proc_staged = false;
    ck_assert_int_eq(found, 0);
    ck_assert_int_eq(sleeps_count > 0, _i == 0);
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
    tcase_add_test(tcase, stops_without_adoption_before_exit);
    tcase_add_loop_test(tcase, leaves_nothing_when_its_supervisor_is_killed, 0, 2);
    tcase_add_loop_test(tcase, runs_a_script_with_its_arguments, 0, 3);
    tcase_add_test(tcase, reuses_a_supervisor_within_a_job_only);
    tcase_add_test(tcase, reuses_the_record_of_a_silent_run_and_remembers_it);
    tcase_add_test(tcase, a_late_stop_does_not_hit_the_next_run);
    tcase_add_test(tcase, expands_the_name_of_the_output_file);
    tcase_add_test(tcase, enforces_declared_memory);
    tcase_add_test(tcase, does_not_charge_a_task_for_the_files_of_the_previous_one);
    tcase_add_test(tcase, serves_and_succeeds_a_daemon_of_the_previous_release);
    tcase_add_test(tcase, a_bulk_array_evicts_only_its_own_output);
    tcase_add_test(tcase, output_can_be_followed_around_the_ring_buffer);
    tcase_add_test(tcase, refuses_what_cannot_be_run_as_it_was_meant);
    tcase_add_test(tcase, keeps_the_start_and_the_end_of_output_without_end);
    tcase_add_loop_test(tcase, the_search_for_orphans_waits_for_no_kernel_thread, 0, 2);
    suite_add_tcase(suite, tcase);
    srunner_run_all(test_runner, CK_ENV);
    failed_count = srunner_ntests_failed(test_runner);
    srunner_free(test_runner);
    return failed_count == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
