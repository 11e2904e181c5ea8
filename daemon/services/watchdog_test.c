/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/services/watchdog_test.h"

#include <errno.h>
#include <jansson.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/panic.h"
#include "base/text.h"
#include "sys/clock.h"
#include "sys/spawn.h"

enum { COMMAND_MS = 20000, REAP_MS = 100, TEXT_SIZE = 1024 };

struct mu_watchdog_test {
    struct mu_loop *loop;
    mu_fence_check_function *function;
    void *user;
    struct mu_loop_timer timer;
    pid_t pid; /* Of the command; 0: none runs, and the members below are unset. */
    int pidfd;
    int output_fd;
    char asker[MU_NAME_SIZE_MAX];
    uint64_t request;
};

static void
reply(const struct mu_watchdog_test *test, const struct mu_effect_node_query *query,
      bool is_started, const char *text)
{
    char clean[TEXT_SIZE];
    json_t *facts;
    char *json;

    mu_text_clean_to(clean, sizeof(clean), text, MU_TEXT_LINE);
    facts = json_pack("{s:b, s:s}", "started", is_started, "text", clean);
    json = json_dumps(facts, JSON_COMPACT);
    if (json) {
        test->function(test->user, query, json);
    }
    free(json);
    json_decref(facts);
}

/* Returns the exit status of the command. */
static int
command_reap(struct mu_watchdog_test *test)
{
    int status = mu_spawn_exit_status(mu_spawn_wait(test->pid, REAP_MS));

    mu_loop_timer_disarm(&test->timer);
    mu_loop_fd_remove(test->loop, test->pidfd);
    (void)close(test->pidfd);
    (void)close(test->output_fd);
    test->pid = 0;
    return status;
}

static void
on_exit_or_timeout(void *user)
{
    struct mu_watchdog_test *test = user;
    const struct mu_effect_node_query query = {.node = test->asker, .request = test->request};
    char text[TEXT_SIZE];
    ssize_t size = read(test->output_fd, text, sizeof(text) - 1);
    int status = command_reap(test);

    text[size > 0 ? size : 0] = '\0';
    text[strcspn(text, "\n")] = '\0';
    reply(test, &query, status == 0, *text ? text : "muster-guard did not respond");
}

static void
on_pidfd(void *user, int fd, int events)
{
    (void)fd;
    (void)events;
    on_exit_or_timeout(user);
}

struct mu_watchdog_test *
mu_watchdog_test_new(struct mu_loop *loop, mu_fence_check_function *function, void *user)
{
    struct mu_watchdog_test *test = calloc(1, sizeof(*test));

    mu_assert(test);
    *test = (struct mu_watchdog_test){.loop = loop, .function = function, .user = user};
    mu_loop_timer_init(&test->timer, loop, on_exit_or_timeout, test);
    return test;
}

void
mu_watchdog_test_free(struct mu_watchdog_test *test)
{
    if (test && test->pid > 0) {
        (void)command_reap(test);
    }
    free(test);
}

static int
command_start(struct mu_watchdog_test *test)
{
    struct mu_spawn spawn = {
        .argv = (const char *[]){"muster-guard", "--test", NULL},
        .options = {.resets_signals = true, .stdin_fd = MU_SPAWN_NULL, .stderr_fd = STDOUT_FILENO}};
    int pipes[2];
    pid_t pid;
    int error;

    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, pipes) < 0) {
        return -errno;
    }
    spawn.options.stdout_fd = pipes[1];
    pid = mu_spawn_start(&spawn, &test->pidfd);
    (void)close(pipes[1]);
    if (pid < 0) {
        (void)close(pipes[0]);
        return pid;
    }
    test->pid = pid;
    test->output_fd = pipes[0];
    error = mu_loop_fd_add(test->loop, test->pidfd, POLLIN, on_pidfd, test);
    if (error) {
        (void)command_reap(test);
    }
    return error;
}

void
mu_watchdog_test_start(struct mu_watchdog_test *test, const struct mu_effect_node_query *query)
{
    char text[TEXT_SIZE];
    int error;

    if (test->pid > 0) {
        reply(test, query, false, "a watchdog test is in progress");
        return;
    }
    error = command_start(test);
    if (error) {
        mu_text_format(text, sizeof(text), "cannot run muster-guard: %s", strerror(-error));
        reply(test, query, false, text);
        return;
    }
    mu_text_format(test->asker, sizeof(test->asker), "%s", query->node);
    test->request = query->request;
    mu_loop_timer_arm(&test->timer, mu_instant_after(mu_clock_now(), COMMAND_MS));
}
