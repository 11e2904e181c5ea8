/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Floor: the least that a failover on Corosync can cost, for cts/bench/cluster.
 *
 * It joins Muster's process group. When a node is lost and quorum remains, the node with the lowest
 * ID runs the fence agent, multicasts the result, and starts the service "victim" on its delivery.
 * It keeps no state, agrees on nothing else, and schedules nothing. */

#include <corosync/cpg.h>
#include <corosync/quorum.h>
#include <poll.h>
#include <spawn.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

enum { CONNECT_TRIES = 600, CONNECT_PAUSE_US = 50000, NODES_MAX = 32 };

static cpg_handle_t cpg;
static uint32_t own_id;
static uint32_t members; /* A bit for each node ID. */

static bool
is_leader(void)
{
    return members != 0 && (uint32_t)__builtin_ctz(members) == own_id;
}

static bool
program_run(char *const argv[])
{
    int status = 1;
    pid_t pid;

    return posix_spawn(&pid, argv[0], NULL, NULL, argv, environ) == 0 &&
           waitpid(pid, &status, 0) == pid && status == 0;
}

static void
/* Corosync defines the parameters. NOLINTNEXTLINE(readability-function-size) */
on_deliver(cpg_handle_t handle, const struct cpg_name *name, uint32_t node, uint32_t pid,
           void *data, size_t size)
{
    static char agent[] = "/usr/lib/ocf/resource.d/heartbeat/Dummy";
    static char start[] = "start";

    (void)handle, (void)name, (void)node, (void)pid, (void)data, (void)size;
    if (is_leader()) {
        (void)program_run((char *[]){agent, start, NULL});
    }
}

static void
on_quorum(quorum_handle_t handle, uint32_t is_quorate, uint64_t ring, uint32_t count, uint32_t *ids)
{
    static char agent[] = "/usr/sbin/fence_lab";
    const uint32_t before = members;
    char plug[32];

    (void)handle, (void)ring;
    if (!is_quorate) {
        return;
    }
    members = 0;
    for (uint32_t *id = ids; id < ids + count; id++) {
        members |= UINT32_C(1) << *id % NODES_MAX;
    }
    if ((before & ~members) == 0 || !is_leader()) {
        return;
    }
    (void)snprintf(plug, sizeof(plug), "--plug=node%d", __builtin_ctz(before & ~members));
    if (program_run((char *[]){agent, plug, NULL})) {
        (void)cpg_mcast_joined(cpg, CPG_TYPE_AGREED, &(struct iovec){plug, sizeof(plug)}, 1);
    }
}

int
main(void)
{
    const struct cpg_name group = {.length = 6, .value = "muster"};
    struct pollfd fds[2] = {{.events = POLLIN}, {.events = POLLIN}};
    quorum_handle_t quorum;
    uint32_t type;
    int tries = 0;

    while (cpg_initialize(&cpg, &(cpg_callbacks_t){.cpg_deliver_fn = on_deliver}) != CS_OK &&
           ++tries < CONNECT_TRIES) {
        (void)usleep(CONNECT_PAUSE_US);
    }
    while (cpg_join(cpg, &group) == CS_ERR_TRY_AGAIN && ++tries < CONNECT_TRIES) {
        (void)usleep(CONNECT_PAUSE_US);
    }
    if (setenv("OCF_ROOT", "/usr/lib/ocf", 1) || setenv("OCF_RESOURCE_INSTANCE", "victim", 1) ||
        cpg_local_get(cpg, &own_id) != CS_OK || cpg_fd_get(cpg, &fds[0].fd) != CS_OK ||
        quorum_initialize(&quorum, &(quorum_callbacks_t){on_quorum}, &type) != CS_OK ||
        quorum_fd_get(quorum, &fds[1].fd) != CS_OK ||
        quorum_trackstart(quorum, CS_TRACK_CURRENT | CS_TRACK_CHANGES) != CS_OK) {
        (void)fputs("floor: cannot connect to Corosync\n", stderr);
        return EXIT_FAILURE;
    }
    while (poll(fds, 2, -1) > 0 &&
           (!fds[1].revents || quorum_dispatch(quorum, CS_DISPATCH_ALL) == CS_OK) &&
           (!fds[0].revents || cpg_dispatch(cpg, CS_DISPATCH_ALL) == CS_OK)) {
    }
    return EXIT_FAILURE;
}
