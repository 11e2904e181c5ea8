/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The executor with real processes: small shell agents in a temporary
 * stage.folder, most of them badly behaved. */

#include <check.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/limits.h"
#include "base/prng.h"
#include "base/text.h"
#include "cts/unit/stage.h"
#include "daemon/exec/exec.h"
#include "daemon/exec/exec_replica.h"
#include "sys/agent_lease.h"
#include "sys/cgroup.h"
#include "sys/clock.h"

enum { RESULTS_COUNT_MAX = 64 };

struct outcome {
    uint64_t exec_id;
    enum mu_op_end end;
    int32_t rc;
    char reason[MU_REASON_SIZE_MAX];
    char told[64]; /* Which parameters need a restart, and which are secret. */
    size_t output_size;
    char output[4096]; /* Its beginning, with a NUL. */
};

static struct mu_stage stage;
static struct mu_exec *executor;
static struct outcome outcomes[RESULTS_COUNT_MAX];
static uint32_t outcomes_count;
static uint32_t outcomes_wanted;

static void
on_result(void *user, const struct mu_exec_result *result)
{
    struct outcome *outcome = &outcomes[outcomes_count++];
    size_t size = result->output.size;

    (void)user;
    outcome->exec_id = result->exec_id;
    outcome->end = result->end;
    outcome->rc = result->rc;
    outcome->output_size = size;
    size = size < sizeof(outcome->output) ? size : sizeof(outcome->output) - 1;
    if (size > 0) {
        memcpy(outcome->output, result->output.data, size);
    }
    outcome->output[size] = '\0';
    snprintf(outcome->reason, sizeof(outcome->reason), "%s",
             result->exit_reason ? result->exit_reason : "");
    snprintf(outcome->told, sizeof(outcome->told), "%s/%s",
             result->restart_params ? result->restart_params : "",
             result->private_params ? result->private_params : "");
    ck_assert_int_ge(result->exec_ms, 0);
    ck_assert_int_ge(result->queue_ms, 0);
    if (outcomes_count >= outcomes_wanted) {
        mu_loop_stop(stage.loop);
    }
}

/* Runs the loop until so many results have come, or long enough. */
static void
wait_for(uint32_t count)
{
    outcomes_wanted = count;
    if (outcomes_count < count) {
        mu_stage_run(&stage, MU_STAGE_WAIT_MS);
    }
    ck_assert_uint_ge(outcomes_count, count);
}

/* Lets the loop turn for a while where nothing is waited for. */
static void
idle(int64_t duration_ms)
{
    outcomes_wanted = UINT32_MAX;
    mu_stage_run(&stage, duration_ms);
}

/* Waits until the executor has nothing left to do. It may still ask an agent
 * about itself when all results are there. */
static void
wait_for_rest(void)
{
    for (uint32_t i = 0; mu_exec_count(executor) > 0; i++) {
        ck_assert_uint_lt(i, MU_STAGE_WAIT_MS / 10);
        idle(10);
    }
}

static unsigned changes_count;

static void
on_changed(void *user, const char *resource)
{
    (void)user;
    changes_count += strcmp(resource, "watched") == 0;
}

static struct mu_exec_config
make_config(void)
{
    return (struct mu_exec_config){.loop = stage.loop,
                                   .function = on_result,
                                   .run_folder = stage.folder,
                                   .host.ocf_root = stage.folder,
                                   .host.lsb_folder = stage.folder,
                                   .host.fence_folder = stage.folder,
                                   .host.log_file = "none",
                                   .rsctmp_folder = stage.folder,
                                   .work_folder = stage.folder};
}

static void
make_exec(void)
{
    struct mu_exec_config config = make_config();
    struct mu_errbuf err;

    ck_assert_int_eq(mu_exec_new(&config, &executor, &err), 0);
}

/* Makes ocf:test:NAME, which answers 'metadata' when it is asked about itself.
 * $T is the test's folder. */
static void
make_agent_with(const char *name, const char *metadata, const char *script)
{
    char path[128];
    char text[2048];

    snprintf(path, sizeof(path), "resource.d/test/%s", name);
    snprintf(text, sizeof(text),
             "#!/bin/sh\nT=%s\n"
             "if [ $1 = meta-data ]; then %s; exit; fi\n%s\n",
             stage.folder, metadata, script);
    mu_stage_write(&stage, path, text, 0755);
}

static void
make_agent(const char *name, const char *script)
{
    make_agent_with(name, "echo '<resource-agent/>'", script);
}

static bool
has_file(const char *name)
{
    char path[256];

    snprintf(path, sizeof(path), "%s/%s", stage.folder, name);
    return access(path, F_OK) == 0;
}

/* Reads the number in a file; waits for it to be there. */
static pid_t
read_pid(const char *name)
{
    char path[256];
    int pid = 0;

    snprintf(path, sizeof(path), "%s/%s", stage.folder, name);
    for (int i = 0; i < MU_STAGE_WAIT_MS / 10 && pid == 0; i++) {
        FILE *file = fopen(path, "r");

        if (file) {
            if (fscanf(file, "%d", &pid) != 1) {
                pid = 0;
            }
            fclose(file);
        }
        if (pid == 0) {
            usleep(10000);
        }
    }
    ck_assert_int_gt(pid, 0);
    return pid;
}

/* A zombie that nobody has reaped yet is as good as gone. */
static bool
is_alive(pid_t pid)
{
    char path[64];
    char text[512];
    FILE *file;
    size_t size;
    const char *rest;

    snprintf(path, sizeof(path), "/proc/%d/stat", (int)pid);
    file = fopen(path, "r");
    if (!file) {
        return false;
    }
    size = fread(text, 1, sizeof(text) - 1, file);
    fclose(file);
    text[size] = '\0';
    rest = strrchr(text, ')');
    return rest && rest[2] != 'Z' && rest[2] != 'X';
}

static void
start_with(uint64_t exec_id, const char *resource, const char *type,
           const char *op_name, int64_t timeout_ms)
{
    struct mu_exec_request effect = {.exec_id = exec_id,
                                    .agent_class = MU_AGENT_OCF,
                                    .provider = "test",
                                    .type = type,
                                    .op.resource = resource,
                                    .op.name = op_name,
                                    .timeout_ms = timeout_ms};

    mu_exec_start(executor, &effect);
}

static void
start(uint64_t exec_id, const char *resource, const char *type)
{
    start_with(exec_id, resource, type, "start", MU_STAGE_WAIT_MS);
}

static void
setup(void)
{
    mu_stage_open(&stage, "test_exec");
    mu_stage_make_folder(&stage, "resource.d");
    mu_stage_make_folder(&stage, "resource.d/test");
    outcomes_count = 0;
    make_exec();
}

static void
teardown(void)
{
    mu_exec_free(executor);
    mu_stage_close(&stage);
}

START_TEST(exit_code_output_and_reason_come_back)
{
    make_agent("fails", "echo some output\n"
                        "echo ocf-exit-reason:first reason >&2\n"
                        "echo noise >&2\n"
                        "echo 'ocf-exit-reason: the disk is full' >&2\n"
                        "exit 6");
    start(7, "web", "fails");
    wait_for(1);
    ck_assert_uint_eq(outcomes[0].exec_id, 7);
    ck_assert_int_eq(outcomes[0].end, MU_OP_END_EXITED);
    ck_assert_int_eq(outcomes[0].rc, 6);
    ck_assert_str_eq(outcomes[0].reason, "the disk is full");
    ck_assert_str_eq(outcomes[0].output, "some output\n");
    wait_for_rest();
}
END_TEST

/* What is shown in status and sent to peers must be one line of text. */
START_TEST(only_an_open_timeout_is_raised_to_the_advice)
{
    static const struct {
        const char *op_name;
        bool is_open;
        const char *timeout;
    } cases[] = {{"stop", true, "120000"},   {"stop", false, "20000"}, {"start", true, "1800000"},
                 {"monitor", true, "20000"}, {"demote", true, "20000"}};
    const struct mu_pair planned = {"timeout", "20000"};

    make_agent_with("Slow",
                    "echo \"<resource-agent><actions><action name='stop' timeout='2m'/>"
                    "<action name='start' timeout='9h'/><action name='demote' timeout='5'/>"
                    "<action name='monitor' depth='10' timeout='60s'/></actions></resource-agent>\"",
                    "printf $OCF_RESKEY_CRM_meta_timeout");
    for (uint32_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        mu_exec_start(executor, &(struct mu_exec_request){.op = {"slow", cases[i].op_name, 0},
                                                          .agent_class = MU_AGENT_OCF,
                                                          .provider = "test",
                                                          .type = "Slow",
                                                          .timeout_ms = 20000,
                                                          .is_timeout_open = cases[i].is_open,
                                                          .meta = &planned,
                                                          .meta_count = 1});
        wait_for(i + 1);
        ck_assert_str_eq(outcomes[i].output, cases[i].timeout);
    }
}
END_TEST

START_TEST(reason_is_made_valid_and_short)
{
    make_agent("odd",
               "printf 'ocf-exit-reason:caf\\303\\251 \\377 \\001x ' >&2\n"
               "printf '%0600d\\n' 0 >&2\n"
               "exit 1");
    start(1, "web", "odd");
    wait_for(1);
    ck_assert_int_eq(strncmp(outcomes[0].reason, "caf\303\251 ? \\u0001x 000", 19),
                     0);
    ck_assert_uint_lt(strlen(outcomes[0].reason), MU_REASON_SIZE_MAX);
}
END_TEST

/* The command that failed is often told with the password that it was given,
 * and a reason is read by everybody. */
START_TEST(sec_reason_holds_no_secret_parameter)
{
    static const struct mu_pair params[] = {
        {"user", "admin"}, {"password", "hunter2"}, {"pin", "11"}};
    const struct mu_exec_request effect = {.exec_id = 1,
                                          .agent_class = MU_AGENT_OCF,
                                          .provider = "test",
                                          .type = "tells",
                                          .op.resource = "db",
                                          .op.name = "start",
                                          .timeout_ms = MU_STAGE_WAIT_MS,
                                          .params = params,
                                          .params_count = 3};

    make_agent("tells",
               "echo 'dbctl -u admin -phunter2: refused, 11 times' >&2\n"
               "echo 'see hunt, hunter2' >&2\n"
               "exit 1");
    mu_exec_start(executor, &effect);
    wait_for(1);
    ck_assert_str_eq(outcomes[0].reason,
                     "dbctl -u admin -p***: refused, 11 times; see hunt, ***");
}
END_TEST

/* Many resources of one kind begin together, and their agent is asked once. */
START_TEST(agents_tell_what_they_can_reload)
{
    make_agent_with(
        "old",
        "echo asked >>$T/asked; echo '<resource-agent><version>1.0</version>"
        "<parameters><parameter name=\"a\" unique=\"1\"/>"
        "<parameter name=\"b\" private=\"1\"/></parameters>"
        "<actions><action name=\"reload\"/></actions></resource-agent>'",
        "echo $1; test $(wc -l <$T/asked) = 1");
    start(1, "web", "old");
    start(2, "mail", "old");
    start_with(3, "web", "old", "reload-agent", MU_STAGE_WAIT_MS);
    start_with(4, "web", "old", "stop", MU_STAGE_WAIT_MS);
    wait_for(4);
    for (int i = 0; i < 4; i++) {
        bool is_stop = outcomes[i].exec_id == 4;

        ck_assert_int_eq(outcomes[i].rc, 0);
        ck_assert_str_eq(outcomes[i].told, is_stop ? "/" : " a / b ");
        ck_assert_str_eq(outcomes[i].output, is_stop ? "stop\n"
                                             : outcomes[i].exec_id == 3
                                                 ? "reload\n"
                                                 : "start\n");
    }
}
END_TEST

/* Reproducible builds give all versions of a file the same modification time. */
START_TEST(replaced_agent_is_asked_again)
{
    make_agent("age", "cd $T/resource.d/test; echo >>aged; touch -d @1 aged");
    make_agent_with("aged", "echo asked >>$T/asked; echo '<resource-agent/>'", "wc -l <$T/asked");
    for (uint32_t i = 0; i < 2; i++) {
        start(2 * i + 1, "mail", "age");
        wait_for(2 * i + 1);
        start(2 * i + 2, "web", "aged");
        wait_for(2 * i + 2);
    }
    ck_assert_str_eq(outcomes[3].output, "2\n");
}
END_TEST

/* What an agent cannot say about itself keeps it from nothing. */
START_TEST(agent_without_metadata_runs)
{
    make_agent_with("mute", "exit 1", "exit 0");
    start(1, "web", "mute");
    wait_for(1);
    ck_assert_int_eq(outcomes[0].rc, 0);
    ck_assert_str_eq(outcomes[0].told, "/");
}
END_TEST

START_TEST(missing_agent_is_not_installed_and_named)
{
    start(1, "web", "nowhere");
    ck_assert_uint_eq(outcomes_count, 0); /* Never from inside the call. */
    wait_for(1);
    ck_assert_int_eq(outcomes[0].end, MU_OP_END_NOT_INSTALLED);
    ck_assert_int_eq(outcomes[0].rc, 5);
    ck_assert_ptr_nonnull(
        strstr(outcomes[0].reason, "resource.d/test/nowhere does not exist"));
}
END_TEST

START_TEST(agent_without_execute_bit_is_not_installed)
{
    mu_stage_write(&stage, "resource.d/test/plain", "#!/bin/sh\nexit 0\n",
                   0644);
    start(1, "web", "plain");
    wait_for(1);
    ck_assert_int_eq(outcomes[0].end, MU_OP_END_NOT_INSTALLED);
    ck_assert_ptr_nonnull(
        strstr(outcomes[0].reason, "test/plain is not executable"));
}
END_TEST

START_TEST(agent_without_its_interpreter_is_not_installed)
{
    mu_stage_write(&stage, "resource.d/test/lost", "#!/nowhere/sh\nexit 0\n",
                   0755);
    start(1, "web", "lost");
    wait_for(1);
    ck_assert_int_eq(outcomes[0].end, MU_OP_END_NOT_INSTALLED);
    ck_assert_ptr_nonnull(strstr(outcomes[0].reason, "interpreter"));
}
END_TEST

/* The name comes from the configuration and becomes part of a path. */
START_TEST(sec_agent_name_cannot_leave_its_folder)
{
    mu_stage_write(&stage, "outside", "#!/bin/sh\nexit 0\n", 0755);
    start(1, "web", "../../outside");
    wait_for(1);
    ck_assert_int_eq(outcomes[0].end, MU_OP_END_NOT_INSTALLED);
}
END_TEST

/* Whatever the agent has done to hide: nothing of it may go on after the
 * operation was called timed out, or the next one meets it. */
START_TEST(timeout_kills_the_whole_tree)
{
    static const char *const files[] = {"leader", "child", "setsid", "double",
                                        "stubborn"};

    make_agent("tree",
               "echo $$ >$T/leader\n"
               "sleep 1000 & echo $! >$T/child\n"
               "setsid sh -c 'echo $$ >'$T'/setsid; exec sleep 1000' &\n"
               "( setsid sh -c 'sh -c \"echo \\$\\$ >'$T'/double; "
               "exec sleep 1000\" & exit 0' & exit 0 )\n"
               "setsid sh -c 'trap \"\" TERM HUP INT; echo $$ >'$T'/stubborn;"
               " while :; do sleep 1; done' &\n"
               "wait; wait");
    start_with(1, "web", "tree", "stop", 1500);
    for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++) {
        ck_assert(is_alive(read_pid(files[i])));
    }
    wait_for(1);
    ck_assert_int_eq(outcomes[0].end, MU_OP_END_TIMEOUT);
    ck_assert_str_eq(outcomes[0].reason, "");
    for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++) {
        ck_assert_msg(!is_alive(read_pid(files[i])), "%s is alive", files[i]);
    }
}
END_TEST

START_TEST(agent_that_ignores_sigterm_is_killed)
{
    make_agent("stubborn", "trap '' TERM HUP INT\n"
                           "echo 'ocf-exit-reason:waiting for godot' >&2\n"
                           "echo $$ >$T/pid\n"
                           "while :; do sleep 1; done");
    start_with(1, "web", "stubborn", "stop", 1000);
    (void)read_pid("pid"); /* Its time ends only while the loop turns. */
    wait_for(1);
    ck_assert_int_eq(outcomes[0].end, MU_OP_END_TIMEOUT);
    ck_assert_str_eq(outcomes[0].reason, "waiting for godot");
    ck_assert(!is_alive(read_pid("pid")));
}
END_TEST

/* That is what a start is for. */
START_TEST(service_left_running_survives_start_and_later_kills)
{
    pid_t service;

    make_agent("service", "case $1 in\n"
                          "start) setsid sleep 1000 >/dev/null 2>&1 &\n"
                          "  echo $! >$T/service; exit 0;;\n"
                          "monitor) sleep 1000;;\n"
                          "esac");
    start(1, "web", "service");
    wait_for(1);
    ck_assert_int_eq(outcomes[0].rc, 0);
    service = read_pid("service");
    ck_assert(is_alive(service));

    start_with(2, "web", "service", "monitor", 300);
    wait_for(2);
    ck_assert_int_eq(outcomes[1].end, MU_OP_END_TIMEOUT);
    ck_assert(is_alive(service));
    ck_assert_int_eq(kill(service, SIGKILL), 0);
}
END_TEST

/* A daemon that keeps the agent's standard error open must not hold up the
 * operation that started it. */
START_TEST(daemon_that_keeps_the_pipe_open_does_not_hang_the_start)
{
    make_agent("keeper", "setsid sleep 1000 &\necho $! >$T/service\n"
                         "echo started\nexit 0");
    start(1, "web", "keeper");
    wait_for(1);
    ck_assert_int_eq(outcomes[0].end, MU_OP_END_EXITED);
    ck_assert_int_eq(outcomes[0].rc, 0);
    ck_assert_str_eq(outcomes[0].output, "started\n");
    ck_assert_int_eq(kill(read_pid("service"), SIGKILL), 0);
}
END_TEST

/* Kept output is bounded, its end with the reason is still found, and another
 * operation is not held up meanwhile. */
START_TEST(flood_of_output_is_bounded)
{
    make_agent("flood", "while [ ! -e $T/quick ]; do echo flood >&2; done\n"
                        "dd if=/dev/zero bs=1M count=100 2>/dev/null | "
                        "tr '\\0' 'x' >&2\n"
                        "dd if=/dev/zero bs=1M count=4 2>/dev/null\n"
                        "echo >&2\necho 'ocf-exit-reason:enough' >&2\nexit 1");
    make_agent("quick", ": >$T/quick\nexit 0");
    start(1, "web", "flood");
    start(2, "other", "quick");
    wait_for(2);
    ck_assert_uint_eq(outcomes[0].exec_id, 2);
    ck_assert_uint_eq(outcomes[1].exec_id, 1);
    ck_assert_int_eq(outcomes[1].rc, 1);
    ck_assert_uint_eq(outcomes[1].output_size, MU_OUTPUT_SIZE_MAX);
    ck_assert_str_eq(outcomes[1].reason, "enough");
}
END_TEST

START_TEST(operations_of_one_resource_run_in_turn)
{
    make_agent("turn", "[ -e $T/busy ] && exit 1\n: >$T/busy\nsleep 0.1\n"
                       "rm $T/busy\nexit 0");
    for (uint64_t i = 1; i <= 4; i++) {
        start(i, "web", "turn");
    }
    wait_for(4);
    for (uint32_t i = 0; i < 4; i++) {
        ck_assert_uint_eq(outcomes[i].exec_id, i + 1);
        ck_assert_int_eq(outcomes[i].rc, 0);
    }
}
END_TEST

/* The point of it all: a hung agent delays nobody but itself. */
START_TEST(hung_operation_does_not_delay_other_resources)
{
    make_agent("hang", "sleep 1000");
    make_agent("quick", "exit 0");
    start(1, "slow", "hang");
    for (uint64_t i = 2; i <= 11; i++) {
        char name[16];

        snprintf(name, sizeof(name), "quick%d", (int)i);
        start(i, name, "quick");
    }
    wait_for(10);
    for (uint32_t i = 0; i < 10; i++) {
        ck_assert_uint_ne(outcomes[i].exec_id, 1);
    }
    mu_exec_kill(executor, 1);
    wait_for(11);
    ck_assert_uint_eq(outcomes[10].exec_id, 1);
    ck_assert_int_eq(outcomes[10].end, MU_OP_END_CANCELLED);
}
END_TEST

/* Who hangs over one thing may have died of it: somebody must be able to look. */
START_TEST(look_beside_a_hung_operation_is_answered)
{
    const struct mu_exec_request look = {.exec_id = 2,
                                        .agent_class = MU_AGENT_OCF,
                                        .provider = "test",
                                        .type = "gone",
                                        .op.resource = "db",
                                        .op.name = "monitor",
                                        .op.interval_ms = 1000,
                                        .timeout_ms = MU_STAGE_WAIT_MS,
                                        .is_beside = true};

    make_agent("hang", "sleep 1000");
    make_agent("gone", "exit 7");
    start(1, "db", "hang");
    mu_exec_start(executor, &look);
    wait_for(1);
    ck_assert_uint_eq(outcomes[0].exec_id, 2);
    ck_assert_int_eq(outcomes[0].rc, 7);
    mu_exec_kill(executor, 1);
    wait_for(2);
    wait_for_rest();
}
END_TEST

START_TEST(killing_queued_and_delayed_operations_cancels_them)
{
    struct mu_exec_request later = {.exec_id = 3,
                                   .agent_class = MU_AGENT_OCF,
                                   .provider = "test",
                                   .type = "mark",
                                   .op.resource = "db",
                                   .op.name = "start",
                                   .timeout_ms = MU_STAGE_WAIT_MS,
                                   .delay_ms = MU_STAGE_WAIT_MS * 10};

    make_agent("mark", ": >$T/marked\nexit 0");
    make_agent("hang", "sleep 1000");
    start_with(1, "web", "hang", "stop", MU_STAGE_WAIT_MS);
    start(2, "web", "mark");
    mu_exec_start(executor, &later);
    mu_exec_kill(executor, 2);
    mu_exec_kill(executor, 3);
    mu_exec_kill(executor, 99); /* Unknown ones are ignored. */
    wait_for(2);
    ck_assert_int_eq(outcomes[0].end, MU_OP_END_CANCELLED);
    ck_assert_int_eq(outcomes[1].end, MU_OP_END_CANCELLED);
    mu_exec_kill(executor, 1);
    mu_exec_kill(executor, 1);
    wait_for(3);
    ck_assert_uint_eq(outcomes[2].exec_id, 1);
    ck_assert(!has_file("marked"));
    idle(50);
    ck_assert_uint_eq(outcomes_count, 3);
    wait_for_rest();
}
END_TEST

START_TEST(delayed_operation_waits_and_later_ones_with_it)
{
    struct mu_exec_request effect = {.exec_id = 1,
                                    .agent_class = MU_AGENT_OCF,
                                    .provider = "test",
                                    .type = "held",
                                    .op.resource = "web",
                                    .op.name = "monitor",
                                    .timeout_ms = MU_STAGE_WAIT_MS,
                                    .delay_ms = 200};
    struct mu_instant begun = mu_clock_now();

    make_agent("held", "while [ ! -e $T/go ]; do sleep 0.02; done\nexit 0");
    make_agent("quick", "exit 0");
    mu_exec_start(executor, &effect);
    start(2, "web", "quick");
    start(3, "db", "quick");
    wait_for(1);
    ck_assert_uint_eq(outcomes[0].exec_id, 3);
    mu_stage_write(&stage, "go", "", 0644);
    wait_for(3);
    ck_assert_uint_eq(outcomes[1].exec_id, 1);
    ck_assert_uint_eq(outcomes[2].exec_id, 2);
    ck_assert_int_ge(mu_clock_now().ms, begun.ms + effect.delay_ms);
}
END_TEST

START_TEST(agent_killed_by_a_signal_is_an_error)
{
    make_agent("suicide", "kill -9 $$");
    start(1, "web", "suicide");
    wait_for(1);
    ck_assert_int_eq(outcomes[0].end, MU_OP_END_ERROR);
    ck_assert_ptr_nonnull(strstr(outcomes[0].reason, "signal 9"));
}
END_TEST

/* A fork bomb in sessions of their own outruns a killer that looks once. */
START_TEST(fork_bomb_is_ended)
{
    make_agent("bomb", "ln -s /bin/sleep $T/bomb-sleep\n"
                       "cat >$T/bomb.sh <<EOF\n"
                       "#!/bin/sh\n"
                       "[ -e $T/stop ] && exit 0\n"
                       "sleep 0.05\n"
                       "[ \\$1 -gt 40 ] && exec $T/bomb-sleep 1000\n"
                       "setsid $T/bomb.sh \\$((\\$1 + 1)) &\n"
                       "exec $T/bomb-sleep 1000\n"
                       "EOF\n"
                       "chmod +x $T/bomb.sh\n"
                       "setsid $T/bomb.sh 0 &\nsleep 1000");
    start_with(1, "web", "bomb", "start", 700);
    wait_for(1);
    ck_assert_int_eq(outcomes[0].end, MU_OP_END_TIMEOUT);
    {
        char command[256];

        /* Nothing of it carries on: its processes name the folder. */
        snprintf(command, sizeof(command),
                 "! grep -lzs '%s/[b]omb' /proc/[0-9]*/cmdline", stage.folder);
        ck_assert_int_eq(system(command), 0);
    }
}
END_TEST

/* Runs a daemon of its own in a child that dies in the middle of it. */
static void
crash_during(const char *op_name, const char *type, int64_t timeout_ms)
{
    pid_t pid = fork();
    int status;

    ck_assert_int_ge(pid, 0);
    if (pid == 0) {
        mu_exec_free(executor);
        mu_stage_reopen_loop(&stage);
        make_exec();
        start_with(1, "web", type, op_name, timeout_ms);
        (void)read_pid("agent");
        _exit(0);
    }
    ck_assert_int_eq(waitpid(pid, &status, 0), pid);
    ck_assert_int_eq(status, 0);
}

static void
crash_with(const char *type, int64_t timeout_ms)
{
    crash_during("stop", type, timeout_ms);
}

/* A probe beside a start that still runs would see half a service. */
START_TEST(survivor_of_a_crash_holds_its_turn)
{
    make_agent("slow", "echo $$ >$T/agent\n"
                       "while [ ! -e $T/go ]; do sleep 0.05; done\n"
                       ": >$T/done\nexit 0");
    make_agent("probe", "[ -e $T/done ] && exit 0\nexit 7");
    make_agent("quick", "exit 0");
    crash_with("slow", MU_STAGE_WAIT_MS);
    ck_assert(is_alive(read_pid("agent")));

    ck_assert_int_eq(mu_exec_recover(executor), 1);
    start_with(10, "web", "probe", "monitor", MU_STAGE_WAIT_MS);
    start(11, "other", "quick");
    wait_for(1);
    ck_assert_uint_eq(outcomes[0].exec_id, 11);
    idle(100);
    ck_assert_uint_eq(outcomes_count, 1);
    mu_stage_write(&stage, "go", "", 0644);
    wait_for(2);
    ck_assert_uint_eq(outcomes[1].exec_id, 10);
    ck_assert_int_eq(outcomes[1].rc, 0);
    idle(50);
    ck_assert_uint_eq(outcomes_count, 2); /* No answer for the survivor. */
}
END_TEST

START_TEST(survivor_of_a_crash_is_killed_at_its_deadline)
{
    pid_t pid;

    make_agent("hang", "echo $$ >$T/agent\nsleep 1000");
    make_agent("probe", "exit 7");
    crash_with("hang", 1000);
    pid = read_pid("agent");
    ck_assert_int_eq(mu_exec_recover(executor), 1);
    start_with(10, "web", "probe", "monitor", MU_STAGE_WAIT_MS);
    wait_for(1);
    ck_assert_int_eq(outcomes[0].rc, 7);
    ck_assert(!is_alive(pid));
    ck_assert_int_eq(mu_exec_recover(executor), 0); /* No record is left. */
}
END_TEST

/* What was moving when its daemon died may have arrived elsewhere after everybody
 * had looked: each daemon after it is told, until all know where it is. */
START_TEST(live_move_of_a_predecessor_stays_known)
{
    make_agent("slow", "echo $$ >$T/agent\n"
                       "while [ ! -e $T/go ]; do sleep 0.05; done\nexit 0");
    make_agent("quick", "exit 0");
    crash_during("migrate_to", "slow", MU_STAGE_WAIT_MS);
    ck_assert_int_eq(mu_exec_recover(executor), 1);
    ck_assert_str_eq(mu_exec_get_moved(executor, 0), "web");
    ck_assert_ptr_null(mu_exec_get_moved(executor, 1));
    mu_stage_write(&stage, "go", "", 0644);
    start_with(10, "web", "quick", "monitor", MU_STAGE_WAIT_MS);
    wait_for(1);

    ck_assert_int_eq(mu_exec_recover(executor), 0);
    ck_assert_str_eq(mu_exec_get_moved(executor, 0), "web");
    start_with(11, "web", "quick", "start", MU_STAGE_WAIT_MS);
    ck_assert_ptr_null(mu_exec_get_moved(executor, 0));
    wait_for(2);
    ck_assert_int_eq(mu_exec_recover(executor), 0);
    ck_assert_ptr_null(mu_exec_get_moved(executor, 0));
}
END_TEST

/* A record of a process whose number now belongs to somebody else must not
 * get that somebody killed; nor must a file that is no record do any harm. */
START_TEST(records_of_others_and_broken_ones_are_dropped)
{
    static const char format[] = "muster-op 1\npid %010d\nresource web\n"
                                 "op start\ndeadline 1\nend\n";
    char text[256];
    int at_exec[2]; /* Is closed by it. */
    pid_t pid;

    ck_assert_int_eq(pipe2(at_exec, O_CLOEXEC), 0);
    pid = fork();
    ck_assert_int_ge(pid, 0);
    if (pid == 0) {
        setsid();
        execle("/bin/sleep", "sleep", "1000", NULL,
               (char *[]){(char[]){"MUSTER_OPERATION_ID=1.2.3"}, NULL});
        _exit(1);
    }
    snprintf(text, sizeof(text), format, (int)pid);
    mu_stage_write(&stage, "ops/1.2.33", text, 0600);
    snprintf(text, sizeof(text), format, (int)getpid());
    mu_stage_write(&stage, "ops/1.2.4", text, 0600);
    snprintf(text, sizeof(text), format, 0);
    mu_stage_write(&stage, "ops/1.2.5", text, 0600);
    mu_stage_write(&stage, "ops/cut",
                   "muster-op 1\npid 1\nresource web\nop sta", 0600);
    mu_stage_write(&stage, "ops/empty", "", 0600);
    mu_stage_write(&stage, "ops/foreign", "hello\n", 0600);
    ck_assert_int_eq(close(at_exec[1]), 0);
    ck_assert_int_eq(read(at_exec[0], text, 1), 0);
    ck_assert_int_eq(close(at_exec[0]), 0);
    ck_assert_int_eq(mu_exec_recover(executor), 0);
    ck_assert(is_alive(pid));
    ck_assert(!has_file("ops/1.2.33"));
    ck_assert(!has_file("ops/1.2.4"));
    ck_assert(!has_file("ops/cut"));
    ck_assert(!has_file("ops/foreign"));
    ck_assert_int_eq(kill(pid, SIGKILL), 0);
    ck_assert_int_eq(waitpid(pid, NULL, 0), pid);
}
END_TEST

/* Whatever the mixture of good and bad agents, kills, delays and timeouts: one
 * answer each, and nothing is left behind. */
START_TEST(every_operation_of_a_mixture_is_answered_once)
{
    static const char *const types[] = {"good",  "bad",  "slow", "hider",
                                        "noisy", "dies", "none"};
    struct mu_prng prng;
    uint32_t answers[RESULTS_COUNT_MAX + 1] = {0};
    char command[128];

    make_agent("good", "exit 0");
    make_agent("bad", "echo ocf-exit-reason:bad >&2; exit 1");
    make_agent("slow", "sleep 1000");
    make_agent("hider", "(setsid sleep 1000 &); sleep 1000");
    make_agent("noisy", "head -c 300000 /dev/zero >&2");
    make_agent("dies", "kill -9 $$");
    mu_prng_init(&prng, 7);
    for (uint64_t i = 1; i <= RESULTS_COUNT_MAX; i++) {
        struct mu_exec_request effect = {
            .exec_id = i,
            .agent_class = MU_AGENT_OCF,
            .provider = "test",
            .type = types[mu_prng_below(&prng, 7)],
            .op.name = "monitor",
            .timeout_ms = 50 + (int64_t)mu_prng_below(&prng, 300),
            .delay_ms = (int64_t)mu_prng_below(&prng, 100)};
        char resource[16];

        snprintf(resource, sizeof(resource), "r%d",
                 (int)mu_prng_below(&prng, 16));
        effect.op.resource = resource;
        mu_exec_start(executor, &effect);
        if (mu_prng_below(&prng, 4) == 0) {
            mu_exec_kill(executor, 1 + mu_prng_below(&prng, i));
        }
    }
    wait_for(RESULTS_COUNT_MAX);
    idle(50);
    ck_assert_uint_eq(outcomes_count, RESULTS_COUNT_MAX);
    for (uint32_t i = 0; i < RESULTS_COUNT_MAX; i++) {
        answers[outcomes[i].exec_id]++;
    }
    for (uint32_t i = 1; i <= RESULTS_COUNT_MAX; i++) {
        ck_assert_uint_eq(answers[i], 1);
    }
    wait_for_rest();
    snprintf(command, sizeof(command), "test -z \"$(ls -A %s/ops)\"",
             stage.folder);
    ck_assert_int_eq(system(command), 0);
}
END_TEST

/* A daemon that has run out of descriptors says so and goes on. */
START_TEST(shortage_of_descriptors_fails_one_operation_only)
{
    struct rlimit before;
    struct rlimit small;
    int probe = open("/dev/null", O_RDONLY);

    make_agent("quick", "exit 0");
    ck_assert_int_ge(probe, 0);
    ck_assert_int_eq(getrlimit(RLIMIT_NOFILE, &before), 0);
    for (rlim_t i = 0; i < 6; i++) {
        small = before;
        small.rlim_cur = (rlim_t)probe + i;
        ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &small), 0);
        start_with(i + 1, "web", "quick", "stop", MU_STAGE_WAIT_MS);
        ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &before), 0);
        wait_for((uint32_t)i + 1);
        ck_assert(outcomes[i].end == MU_OP_END_ERROR ||
                  outcomes[i].end == MU_OP_END_EXITED);
    }
    ck_assert_int_eq(outcomes[0].end, MU_OP_END_ERROR);
    ck_assert_ptr_nonnull(strstr(outcomes[0].reason, "Too many open files"));
    ck_assert_int_eq(close(probe), 0);
    start(99, "web", "quick");
    wait_for(7);
    ck_assert_int_eq(outcomes[6].rc, 0);
    ck_assert_int_eq(outcomes[6].end, MU_OP_END_EXITED);
    ck_assert_int_eq(open("/dev/null", O_RDONLY), probe); /* None leaked. */
}
END_TEST

START_TEST(parameters_and_exit_code_of_a_fence_agent)
{
    static const struct mu_pair params[] = {
        {"ip", "10.0.0.1"},        {"login", "admin\nplug=victim"},
        {"pcmk_host_list", "a b"}, {"pcmk_reboot_action", "off"},
        {"pcmk_off_retries", "9"}, {"pcmk_reboot_retries", "1"},
    };
    struct mu_exec_request effect = {.exec_id = 1,
                                    .agent_class = MU_AGENT_FENCE,
                                    .type = "fence_test",
                                    .op.resource = "ipmi",
                                    .op.name = "reboot",
                                    .timeout_ms = MU_STAGE_WAIT_MS,
                                    .params = params,
                                    .params_count = 6,
                                    .target = "node1",
                                    .target_port = "7"};

    mu_stage_write(&stage, "fence_test",
                   "#!/bin/sh\ncat\necho \"service=$PCMK_service\"\n"
                   "echo 'Unable to connect' >&2\necho >&2\n"
                   "echo 'Use -h for help' >&2\nexit 1\n",
                   0755);
    mu_exec_start(executor, &effect);
    wait_for(1);
    ck_assert_int_eq(outcomes[0].rc, 1);
    ck_assert_str_eq(outcomes[0].reason, "Unable to connect; Use -h for help");
    ck_assert_str_eq(outcomes[0].output,
                     "action=off\nip=10.0.0.1\nlogin=admin plug=victim\n"
                     "nodename=node1\nplug=7\nport=7\n"
                     "service=pacemaker-fenced\n");
}
END_TEST

static void
fence(uint64_t exec_id, const char *op_name, int64_t interval_ms)
{
    struct mu_exec_request effect = {.exec_id = exec_id,
                                    .agent_class = MU_AGENT_FENCE,
                                    .type = "fence_test",
                                    .op.resource = "ipmi",
                                    .op.name = op_name,
                                    .op.interval_ms = interval_ms,
                                    .timeout_ms = MU_STAGE_WAIT_MS};

    mu_exec_start(executor, &effect);
}

/* A device is started when it has answered, whatever was before. */
START_TEST(fence_device_is_registered_by_start_and_forgotten_by_stop)
{
    static const int32_t rcs[] = {7, 0, 0, 0, 0, 7};
    char path[256];

    mu_stage_write(&stage, "fence_test",
                   "#!/bin/sh\ngrep -qx action=monitor || exit 1\n"
                   "echo x >>${0%/*}/runs\nexit 0\n",
                   0755);
    fence(1, "monitor", 0);
    fence(2, "start", 0);
    fence(3, "monitor", 0);
    fence(4, "monitor", 10000);
    fence(5, "stop", 0);
    fence(6, "monitor", 0);
    wait_for(6);
    for (uint32_t i = 0; i < 6; i++) {
        ck_assert_int_eq(outcomes[i].rc, rcs[i]);
    }
    snprintf(path, sizeof(path), "test $(wc -l <%s/runs) = 2", stage.folder);
    ck_assert_int_eq(system(path), 0);
}
END_TEST

/* No such program is in the stage. */
START_TEST(lease_device_needs_no_agent_and_never_claims_a_fencing)
{
    static const char *const names[] = {"monitor", "start", "monitor", "check",
                                        "stop",    "monitor", "reboot"};
    static const int32_t rcs[] = {7, 0, 0, 0, 0, 7};

    for (uint32_t i = 0; i < 7; i++) {
        mu_exec_start(executor, &(struct mu_exec_request){.exec_id = i + 1,
                                                          .agent_class = MU_AGENT_FENCE,
                                                          .type = "fence_watchdog",
                                                          .op = {"watchdog", names[i], 0},
                                                          .timeout_ms = MU_STAGE_WAIT_MS});
        wait_for(i + 1);
    }
    for (uint32_t i = 0; i < 6; i++) {
        ck_assert_int_eq(outcomes[i].rc, rcs[i]);
    }
    ck_assert_int_eq(outcomes[6].end, MU_OP_END_NOT_INSTALLED);
}
END_TEST

START_TEST(only_the_daemon_counts_as_a_running_sbd)
{
    char path[256];

    snprintf(path, sizeof(path), "%s/41", stage.folder);
    ck_assert_int_eq(mkdir(path, 0755), 0);
    mu_stage_write(&stage, "41/comm", "sbd\n", 0644);
    mu_stage_write(&stage, "41/cmdline", "sbd -d /dev/disk list", 0644);
    ck_assert(!mu_agent_lease_find_sbd(stage.folder));
    mu_stage_write(&stage, "41/cmdline", "sbd: inquisitor", 0644);
    ck_assert(mu_agent_lease_find_sbd(stage.folder));
}
END_TEST

/* Management boards are slow to answer the first time; the documented default
 * is to try twice. */
START_TEST(failed_fence_agent_is_tried_again)
{
    mu_stage_write(&stage, "fence_test",
                   "#!/bin/sh\n[ \"$1\" = -o ] && exit 1\n"
                   "if [ -e ${0%/*}/tried ]; then exit 0; fi\n"
                   ": >${0%/*}/tried\nexit 1\n",
                   0755);
    fence(1, "reboot", 0);
    wait_for(1);
    ck_assert_int_eq(outcomes[0].rc, 0);
}
END_TEST

/* A hung look at a management board must not delay cutting power; the answer
 * to the look is still owed. */
START_TEST(fencing_does_not_wait_for_a_monitor_of_its_device)
{
    mu_stage_write(&stage, "fence_test",
                   "#!/bin/sh\nd=${0%/*}\n"
                   "if grep -qx action=monitor; then\n"
                   "  [ -e $d/once ] && exit 0\n"
                   "  : >$d/once; sleep 1000\n"
                   "fi\nexit 0\n",
                   0755);
    fence(1, "monitor", 10000);
    for (int i = 0; i < MU_STAGE_WAIT_MS / 10 && !has_file("once"); i++) {
        idle(10);
    }
    fence(2, "monitor", 20000);
    fence(3, "reboot", 0);
    fence(4, "off", 0);
    wait_for(4);
    ck_assert_uint_eq(outcomes[0].exec_id, 3);
    ck_assert_uint_eq(outcomes[1].exec_id, 4);
    ck_assert_uint_eq(outcomes[2].exec_id, 1);
    ck_assert_uint_eq(outcomes[3].exec_id, 2);
    for (uint32_t i = 0; i < 4; i++) {
        ck_assert_int_eq(outcomes[i].end, MU_OP_END_EXITED);
        ck_assert_int_eq(outcomes[i].rc, 0);
    }
}
END_TEST

/* An agent that notes what it is asked, and fails or hangs at the words in
 * 'fails' and 'hangs'. 'actions' is what its metadata has. */
static void
agent_write(const char *actions, const char *list, const char *fails,
            const char *hangs)
{
    char text[2048];

    snprintf(text, sizeof(text),
             "#!/bin/sh\n"
             "if [ \"$1\" = -o ]; then\n"
             "  echo '<resource-agent><parameter name=\"plug\"/><actions>%s"
             "</actions></resource-agent>'; exit 0\n"
             "fi\n"
             "while IFS='=' read -r name value; do\n"
             "  case $name in action) a=$value ;; plug) p=$value ;; esac\n"
             "done\n"
             "echo \"$a $p\" >>${0%%/*}/asked\n"
             "[ $a = list ] && printf '%s'\n"
             "[ $a = \"%s\" ] && sleep 1000\n"
             "[ $a != \"%s\" ]\n",
             actions, list, hangs, fails);
    mu_stage_write(&stage, "fence_test", text, 0755);
}

static void
shoot(uint64_t exec_id, const char *op_name, const struct mu_pair *params,
      uint32_t count)
{
    const struct mu_exec_request effect = {.exec_id = exec_id,
                                          .agent_class = MU_AGENT_FENCE,
                                          .type = "fence_test",
                                          .op.resource = "ipmi",
                                          .op.name = op_name,
                                          .timeout_ms = MU_STAGE_WAIT_MS,
                                          .params = params,
                                          .params_count = count,
                                          .target = "node1"};

    mu_exec_start(executor, &effect);
}

/* Waits until the agent has been asked for all of 'calls', a line for each. */
static void
expect_asked(const char *calls)
{
    char command[512];
    int rc = 1;

    snprintf(command, sizeof(command), "test \"$(cat %s/asked)\" = '%s'",
             stage.folder, calls);
    for (int i = 0; i < MU_STAGE_WAIT_MS / 10 && rc != 0; i++) {
        idle(10);
        rc = system(command);
    }
    ck_assert_msg(rc == 0, "%s", calls);
}

#define ACTION(name) "<action name=\"" name "\"/>"

/* Nobody waits for a node to boot again: off is proof enough. */
START_TEST(agent_without_reboot_switches_off_and_on)
{
    agent_write(ACTION("off") ACTION("on"), "", "on", "none");
    shoot(1, "reboot", NULL, 0);
    wait_for(1);
    ck_assert_int_eq(outcomes[0].rc, 0);
    expect_asked("off node1\non node1\non node1");
    ck_assert_uint_eq(outcomes_count, 1); /* "on" is not reported. */
}
END_TEST

/* A node that is cut off from its disks may still run: it is let in when it has
 * come back. */
START_TEST(agent_that_unfences_only_switches_off)
{
    agent_write(ACTION("off") "<action name=\"on\" automatic=\"1\"/>", "",
                "none", "none");
    shoot(1, "reboot", NULL, 0);
    wait_for(1);
    ck_assert_int_eq(outcomes[0].rc, 0);
    shoot(2, "on", NULL, 0);
    wait_for(2);
    expect_asked("off node1\non node1");
}
END_TEST

/* The key that such an agent registers is that of the node where it runs. */
START_TEST(agent_that_lets_in_its_own_node_runs_nowhere_else)
{
    agent_write(ACTION("off") "<action name=\"on\" automatic=\"1\" "
                              "on_target=\"1\"/>",
                "", "none", "none");
    shoot(1, "on", NULL, 0);
    wait_for(1);
    ck_assert_int_ne(outcomes[0].rc, 0);
    ck_assert(strstr(outcomes[0].reason, "off node1") != NULL);
    mu_exec_node_set(executor, "NODE1", 1);
    shoot(2, "on", NULL, 0);
    wait_for(2);
    ck_assert_int_eq(outcomes[1].rc, 0);
    expect_asked("on node1");
}
END_TEST

START_TEST(device_with_a_list_is_asked_who_it_knows)
{
    static const struct mu_pair named[] = {{"pcmk_host_list", "node1"}};

    agent_write(ACTION("reboot") ACTION("list"), "7,node1\\n8,node2\\n", "none",
                "none");
    shoot(1, "reboot", NULL, 0);
    shoot(2, "reboot", NULL, 0); /* The answer is kept for a while. */
    shoot(3, "reboot", named, 1);
    wait_for(3);
    expect_asked("list \nreboot 7\nreboot 7\nreboot node1");
    agent_write(ACTION("reboot") ACTION("list"), "8,node2\\n", "none", "none");
    fence(4, "stop", 0); /* Forgets it. */
    shoot(5, "reboot", NULL, 0);
    wait_for(5);
    ck_assert_int_eq(outcomes[4].rc, 1);
    ck_assert(strstr(outcomes[4].reason, "does not know node1") != NULL);
    expect_asked("list \nreboot 7\nreboot 7\nreboot node1\nlist ");
}
END_TEST

/* A device that may do several things at once does not make the second node
 * wait for the first; any other one does. */
START_TEST(nodes_are_switched_at_once_where_that_is_allowed)
{
    static const struct mu_pair limit[] = {{"pcmk_action_limit", "2"}};

    mu_stage_write(&stage, "fence_test",
                   "#!/bin/sh\nd=${0%/*}\n[ \"$1\" = -o ] && exit 1\n"
                   "until mkdir $d/first 2>/dev/null || [ -e $d/second ]; do\n"
                   "  mkdir $d/second\ndone\n"
                   "until [ -e $d/second ]; do sleep 0.01; done\n",
                   0755);
    shoot(1, "reboot", limit, 1);
    shoot(2, "reboot", limit, 1);
    wait_for(2);
    ck_assert_int_eq(outcomes[0].rc, 0);
    ck_assert_int_eq(outcomes[1].rc, 0);
}
END_TEST

/* What was off under a number is not on under a name. */
START_TEST(device_with_a_list_switches_on_what_it_switched_off)
{
    agent_write(ACTION("off") ACTION("on") ACTION("list"), "7,node1\\n",
                "none", "none");
    shoot(1, "off", NULL, 0);
    shoot(2, "on", NULL, 0);
    wait_for(2);
    expect_asked("list \noff 7\non 7");
}
END_TEST

/* A question that is not answered leaves time for the deed. */
START_TEST(fencing_does_not_hang_with_a_question)
{
    static const struct mu_pair params[] = {{"pcmk_list_timeout", "100ms"}};

    agent_write(ACTION("reboot") ACTION("list"), "", "none", "list");
    shoot(1, "reboot", params, 1);
    wait_for(1);
    ck_assert_int_eq(outcomes[0].end, MU_OP_END_EXITED);
    ck_assert_int_eq(outcomes[0].rc, 0);
    expect_asked("list \nreboot node1");
}
END_TEST

START_TEST(lsb_codes_are_translated)
{
    struct mu_exec_request effect = {.exec_id = 1,
                                    .agent_class = MU_AGENT_LSB,
                                    .type = "script",
                                    .op.resource = "old",
                                    .op.name = "monitor",
                                    .timeout_ms = MU_STAGE_WAIT_MS};

    mu_stage_write(&stage, "script",
                   "#!/bin/sh\n[ $1 = status ] && exit 3\nexit 4\n", 0755);
    mu_exec_start(executor, &effect);
    effect.op.name = "start";
    mu_exec_start(executor, &effect);
    wait_for(2);
    ck_assert_int_eq(outcomes[0].rc, 7);
    ck_assert_int_eq(outcomes[1].rc, 4);
}
END_TEST

/* Without them no agent can say that its instance may be promoted. */
START_TEST(helpers_are_looked_for_where_they_are_installed)
{
    struct mu_exec *installed;

    ck_assert_int_eq(
        mu_exec_new(&(struct mu_exec_config){.loop = stage.loop,
                                             .function = on_result,
                                             .run_folder = stage.folder,
                                             .host.log_file = "none",
                                             .rsctmp_folder = stage.folder,
                                             .work_folder = stage.folder},
                    &installed, NULL),
        0);
    ck_assert_str_eq(mu_exec_get_config(installed)->host.helpers_folder,
                     HELPERS_INSTALLED);
    mu_exec_free(installed);
}
END_TEST

START_TEST(a_probe_without_podman_finds_it_not_installed)
{
    struct mu_exec_request request = {
        .op = {.resource = "web-podman-0", .name = "monitor"},
        .provider = "heartbeat",
        .type = "podman"};
    struct mu_errbuf err = {0};
    struct mu_arena arena;
    char *envp[2] = {NULL, NULL};

    mu_arena_init(&arena, 1 << 20);
    ck_assert_int_eq(mu_exec_replica_check_runtime(&arena, &request, envp, stage.folder, &err),
                     -ENOENT);
    request.op.interval_ms = 1000; /* A container that was running has really failed. */
    ck_assert_int_eq(mu_exec_replica_check_runtime(&arena, &request, envp, stage.folder, &err), 0);
    request.op.interval_ms = 0;
    ck_assert_int_eq(symlink("/bin/sh", mu_text_make(&arena, "%s/podman", stage.folder)), 0);
    ck_assert_int_eq(mu_exec_replica_check_runtime(&arena, &request, envp, stage.folder, &err), 0);
    envp[0] = mu_arena_strdup(&arena, mu_text_make(&arena, "PATH=/missing:%s", stage.folder));
    ck_assert_int_eq(mu_exec_replica_check_runtime(&arena, &request, envp, "", &err), 0);
    mu_arena_done(&arena);
}
END_TEST

static void
make_watching_exec(void)
{
    struct mu_exec_config config = make_config();
    struct mu_errbuf err;

    mu_exec_free(executor);
    config.changed = on_changed;
    ck_assert_int_eq(mu_exec_new(&config, &executor, &err), 0);
}

static bool
has_pidfd(pid_t pid)
{
    char name[16], wanted[32], text[512];

    snprintf(wanted, sizeof(wanted), "\nPid:\t%d\n", (int)pid);
    for (int fd = 0; fd < 64; fd++) {
        snprintf(name, sizeof(name), "%d", fd);
        if (mu_cgroup_read("/proc/self/fdinfo", name, text, sizeof(text)) > 0 &&
            strstr(text, wanted)) {
            return true;
        }
    }
    return false;
}

/* The daemon has neither the session nor the environment of its agent. In the second round, a new
 * agent runner finds it with a probe. */
START_TEST(exit_of_a_daemon_is_a_change)
{
    pid_t pid;

    changes_count = 0;
    make_watching_exec();
    make_agent("daemon", "[ $1 = start ] || exit 0; env -i setsid sleep 100 & echo $! >$T/pid");
    start(1, "watched", "daemon");
    wait_for(1);
    pid = read_pid("pid");
    if (_i == 1) {
        make_watching_exec();
        start_with(2, "watched", "daemon", "monitor", MU_STAGE_WAIT_MS);
        wait_for(2);
    }
    for (int i = 0; !has_pidfd(pid); i++) {
        ck_assert_int_lt(i, MU_STAGE_WAIT_MS / 10);
        idle(10);
    }
    ck_assert_int_eq(kill(pid, SIGKILL), 0);
    for (int i = 0; changes_count == 0; i++) {
        ck_assert_int_lt(i, MU_STAGE_WAIT_MS / 10);
        idle(10);
    }
    ck_assert(!has_pidfd(pid));
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("exec");
    TCase *tcase = tcase_create("all");
    SRunner *runner;
    int failed;

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_set_timeout(tcase, 100);
    tcase_add_test(tcase, exit_code_output_and_reason_come_back);
    tcase_add_test(tcase, reason_is_made_valid_and_short);
    tcase_add_test(tcase, only_an_open_timeout_is_raised_to_the_advice);
    tcase_add_test(tcase, agents_tell_what_they_can_reload);
    tcase_add_test(tcase, replaced_agent_is_asked_again);
    tcase_add_test(tcase, agent_without_metadata_runs);
    tcase_add_test(tcase, missing_agent_is_not_installed_and_named);
    tcase_add_test(tcase, agent_without_execute_bit_is_not_installed);
    tcase_add_test(tcase, agent_without_its_interpreter_is_not_installed);
    tcase_add_test(tcase, sec_agent_name_cannot_leave_its_folder);
    tcase_add_test(tcase, sec_reason_holds_no_secret_parameter);
    tcase_add_test(tcase, timeout_kills_the_whole_tree);
    tcase_add_test(tcase, agent_that_ignores_sigterm_is_killed);
    tcase_add_test(tcase, service_left_running_survives_start_and_later_kills);
    tcase_add_test(tcase,
                   daemon_that_keeps_the_pipe_open_does_not_hang_the_start);
    tcase_add_test(tcase, flood_of_output_is_bounded);
    tcase_add_test(tcase, operations_of_one_resource_run_in_turn);
    tcase_add_test(tcase, hung_operation_does_not_delay_other_resources);
    tcase_add_test(tcase, look_beside_a_hung_operation_is_answered);
    tcase_add_test(tcase, killing_queued_and_delayed_operations_cancels_them);
    tcase_add_test(tcase, delayed_operation_waits_and_later_ones_with_it);
    tcase_add_test(tcase, agent_killed_by_a_signal_is_an_error);
    tcase_add_loop_test(tcase, exit_of_a_daemon_is_a_change, 0, 2);
    tcase_add_test(tcase, fork_bomb_is_ended);
    tcase_add_test(tcase, survivor_of_a_crash_holds_its_turn);
    tcase_add_test(tcase, survivor_of_a_crash_is_killed_at_its_deadline);
    tcase_add_test(tcase, live_move_of_a_predecessor_stays_known);
    tcase_add_test(tcase, records_of_others_and_broken_ones_are_dropped);
    tcase_add_test(tcase, every_operation_of_a_mixture_is_answered_once);
    tcase_add_test(tcase, shortage_of_descriptors_fails_one_operation_only);
    tcase_add_test(tcase, parameters_and_exit_code_of_a_fence_agent);
    tcase_add_test(tcase,
                   fence_device_is_registered_by_start_and_forgotten_by_stop);
    tcase_add_test(tcase, failed_fence_agent_is_tried_again);
    tcase_add_test(tcase, lease_device_needs_no_agent_and_never_claims_a_fencing);
    tcase_add_test(tcase, only_the_daemon_counts_as_a_running_sbd);
    tcase_add_test(tcase, agent_without_reboot_switches_off_and_on);
    tcase_add_test(tcase, agent_that_unfences_only_switches_off);
    tcase_add_test(tcase, agent_that_lets_in_its_own_node_runs_nowhere_else);
    tcase_add_test(tcase, device_with_a_list_is_asked_who_it_knows);
    tcase_add_test(tcase, device_with_a_list_switches_on_what_it_switched_off);
    tcase_add_test(tcase, fencing_does_not_hang_with_a_question);
    tcase_add_test(tcase, nodes_are_switched_at_once_where_that_is_allowed);
    tcase_add_test(tcase, fencing_does_not_wait_for_a_monitor_of_its_device);
    tcase_add_test(tcase, lsb_codes_are_translated);
    tcase_add_test(tcase, a_probe_without_podman_finds_it_not_installed);
    tcase_add_test(tcase, helpers_are_looked_for_where_they_are_installed);
    suite_add_tcase(suite, tcase);
    runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? 0 : 1;
}
