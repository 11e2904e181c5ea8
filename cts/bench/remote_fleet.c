/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Remote fleet: one process that plays many remote nodes, for cts/bench/scale.py.
 *
 * It has the real listener, TLS and protocol logic of muster-remoted, but runs no agent: an
 * operation succeeds at once, and a monitor reports whether the resource was started.
 *
 * Usage: remote_fleet KEY-DIRECTORY FIRST-PORT COUNT
 *
 * Node N, from 1, is "fleetN". A line "N" on standard input cuts its power. */

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/array.h"
#include "base/panic.h"
#include "base/text.h"
#include "base/vec.h"
#include "daemon/remote/listener.h"
#include "model/status.h"
#include "sys/clock.h"

struct node {
    unsigned number;
    struct mu_remote *server; /* Null after a power cut. */
    struct mu_remoted_listener *listener;
    struct mu_loop_timer deadline;
    MU_VEC(const char *) started;
    MU_VEC(struct mu_exec_result) results;
};

static struct mu_arena arena;
static struct mu_loop *loop;
static struct node *nodes;
static unsigned nodes_count;

static int32_t
agent_play(struct node *node, const struct mu_op *op)
{
    const bool is_started =
        MU_ANY(one, node->started.items, node->started.count, strcmp(*one, op->resource) == 0);

    MU_KEEP_IF(one, node->started.items, node->started.count,
               strcmp(op->name, "stop") != 0 || strcmp(*one, op->resource) != 0);
    if (strcmp(op->name, "start") == 0) {
        *mu_vec_add(&arena, &node->started) = mu_arena_strdup(&arena, op->resource);
    }
    return strcmp(op->name, "monitor") == 0 && !is_started ? MU_RC_NOT_RUNNING : MU_RC_OK;
}

static void
event_handle(struct node *node, struct mu_remote_event *event)
{
    struct mu_remote_effects effects;

    event->now = mu_clock_now();
    mu_remote_handle_event(node->server, event, &effects);
    for (uint32_t i = 0; i < effects.count; i++) {
        const struct mu_remote_effect *effect = &effects.items[i];

        if (effect->type == MU_REMOTE_EFFECT_SEND) {
            mu_remoted_listener_send(node->listener, &effect->link);
        } else if (effect->type == MU_REMOTE_EFFECT_CLOSE) {
            mu_remoted_listener_close_peer(node->listener, effect->link.id);
        } else if (effect->type == MU_REMOTE_EFFECT_EXEC) {
            *mu_vec_add(&arena, &node->results) =
                (struct mu_exec_result){.exec_id = effect->exec.exec_id,
                                        .end = MU_OP_END_EXITED,
                                        .rc = agent_play(node, &effect->exec.op),
                                        .started_wall_ms = mu_clock_wall_ms(),
                                        .exit_reason = ""};
        }
    }
}

static void
node_step(void *user, struct mu_remote_event *event)
{
    struct node *node = user;

    event_handle(node, event);
    while (node->results.count > 0) {
        event_handle(node, &(struct mu_remote_event){
                               .type = MU_REMOTE_EVENT_OP_RESULT,
                               .op_result = node->results.items[--node->results.count]});
    }
    mu_loop_timer_arm(&node->deadline, mu_remote_deadline(node->server));
}

static void
on_deadline(void *user)
{
    node_step(user, &(struct mu_remote_event){.type = MU_REMOTE_EVENT_TIMER});
}

static void
on_input(void *user, int fd, int events)
{
    char line[16] = "";
    unsigned long number;

    (void)user;
    (void)events;
    if (read(fd, line, sizeof(line) - 1) <= 0) {
        mu_loop_stop(loop);
        return;
    }
    number = strtoul(line, NULL, 10);
    if (number >= 1 && number <= nodes_count && nodes[number - 1].server) {
        mu_remoted_listener_free(nodes[number - 1].listener);
        mu_loop_timer_disarm(&nodes[number - 1].deadline);
        mu_remote_free(nodes[number - 1].server);
        nodes[number - 1].server = NULL;
    }
}

static bool
node_start(struct node *node, const char *keys, uint16_t port)
{
    const struct mu_remoted_listener_config config = {
        .loop = loop,
        .address = "",
        .port = port,
        .key_path = mu_text_make(&arena, "%s/fleet%u", keys, node->number),
        .step = node_step,
        .user = node};
    struct mu_errbuf err;

    if (mu_remoted_listener_new(&config, &node->listener, &err)) {
        (void)fprintf(stderr, "remote_fleet: %s\n", err.text);
        return false;
    }
    node->server = mu_remote_new();
    mu_loop_timer_init(&node->deadline, loop, on_deadline, node);
    node_step(node, &(struct mu_remote_event){
                        .type = MU_REMOTE_EVENT_BOOT,
                        .boot = {.boot_id = mu_text_make(&arena, "boot-%u", node->number),
                                 .incarnation = node->number,
                                 .processors = 2,
                                 .release = "fleet"}});
    return true;
}

int
main(int argc, char **argv)
{
    if (argc != 4) {
        (void)fputs("usage: remote_fleet KEY-DIRECTORY FIRST-PORT COUNT\n", stderr);
        return EXIT_FAILURE;
    }
    mu_arena_init(&arena, (size_t)1 << 30);
    loop = mu_loop_new();
    nodes_count = (unsigned)strtoul(argv[3], NULL, 10);
    nodes = mu_arena_new(&arena, struct node, nodes_count + 1);
    mu_assert(loop && mu_loop_fd_add(loop, STDIN_FILENO, POLLIN, on_input, NULL) == 0);
    for (unsigned i = 0; i < nodes_count; i++) {
        nodes[i].number = i + 1;
        if (!node_start(&nodes[i], argv[1], (uint16_t)(strtoul(argv[2], NULL, 10) + i))) {
            return EXIT_FAILURE;
        }
    }
    mu_loop_run(loop);
    return EXIT_SUCCESS;
}
