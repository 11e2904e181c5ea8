/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/setup/followers.h"

#include <corosync/cpg.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "tools/setup/machine.h"

#define UNIT "muster-adopt.service"

enum { COROSYNC_MS = 15000, POLL_MS = 100 };

struct group {
    cpg_handle_t handle;
    int fd;
    unsigned node_id;
    bool is_joined;
    size_t others_count;
    enum mu_followers_order order;
};

static struct group *
group_from_cpg_handle(cpg_handle_t handle)
{
    void *group = NULL;

    (void)cpg_context_get(handle, &group);
    return group;
}

/* NOLINTBEGIN(readability-function-size): libcpg defines the parameters. */
static void
on_message(cpg_handle_t handle, const struct cpg_name *name, uint32_t node_id, uint32_t pid,
           void *message, size_t size)
{
    unsigned char order = size == 1 ? *(unsigned char *)message : 0;

    (void)name, (void)node_id, (void)pid;
    if (order == MU_FOLLOWERS_RETURN || order == MU_FOLLOWERS_EXIT) {
        group_from_cpg_handle(handle)->order = order;
    }
}

static void
on_membership_change(cpg_handle_t handle, const struct cpg_name *name,
                     const struct cpg_address *members, size_t members_count,
                     const struct cpg_address *left, size_t left_count,
                     const struct cpg_address *joined, size_t joined_count)
{
    struct group *group = group_from_cpg_handle(handle);

    (void)name, (void)left, (void)left_count, (void)joined, (void)joined_count;
    group->is_joined = true;
    group->others_count = 0;
    for (size_t i = 0; i < members_count; i++) {
        group->others_count += members[i].nodeid != group->node_id;
    }
}
/* NOLINTEND(readability-function-size) */

/* Returns false after 'end_ms', on a signal, or if Corosync has exited. */
static bool
group_dispatch(struct group *group, int64_t end_ms)
{
    struct pollfd wanted = {.fd = group->fd, .events = POLLIN};
    cs_error_t rc;

    (void)poll(&wanted, 1, POLL_MS);
    rc = cpg_dispatch(group->handle, CS_DISPATCH_ALL);
    return (rc == CS_OK || rc == CS_ERR_TRY_AGAIN) && !mu_setup_machine_is_interrupted() &&
           mu_tool_now_ms() < end_ms;
}

/* After success, the caller calls cpg_finalize(). */
static bool
group_join(struct group *group, const struct mu_setup_manager *to)
{
    cpg_model_v1_data_t model = {.model = CPG_MODEL_V1,
                                 .cpg_deliver_fn = on_message,
                                 .cpg_confchg_fn = on_membership_change};
    int64_t end_ms = mu_tool_now_ms() + COROSYNC_MS;
    struct cpg_name name = {0};
    cs_error_t rc = CS_ERR_TRY_AGAIN;

    (void)snprintf(name.value, sizeof(name.value), "adopt-%s", to->service);
    name.length = (uint32_t)strlen(name.value);
    if (cpg_model_initialize(&group->handle, CPG_MODEL_V1, (cpg_model_data_t *)&model, group) !=
        CS_OK) {
        return false;
    }
    if (cpg_fd_get(group->handle, &group->fd) == CS_OK) {
        do {
            if (rc == CS_ERR_TRY_AGAIN) {
                rc = cpg_local_get(group->handle, &group->node_id);
                rc = rc == CS_OK ? cpg_join(group->handle, &name) : rc;
            }
        } while (group_dispatch(group, end_ms) && !group->is_joined);
    }
    if (!group->is_joined) {
        (void)cpg_finalize(group->handle);
    }
    return group->is_joined;
}

void
mu_followers_start(struct mu_tool *tool, const struct mu_setup_manager *to)
{
    char *program = mu_arena_new(&tool->arena, char, PATH_MAX);

    if (readlink("/proc/self/exe", program, PATH_MAX - 1) < 0 ||
        mu_setup_machine_run_program((const char *[]){"systemd-run", "-q", "--collect", "--unit",
                                                      UNIT, "--description=Muster handover",
                                                      program, "adopt", "--follower",
                                                      to->is_ours ? NULL : "--back", NULL},
                                     false)) {
        mu_tool_warn(tool, "cannot start systemd unit " UNIT "; if the handover "
                           "fails on another node, you must switch this node "
                           "back manually");
    }
}

bool
mu_followers_stop(void)
{
    /* A transient unit that has exited is unknown, which fails the stop. */
    return mu_setup_machine_systemctl("stop", UNIT);
}

size_t
mu_followers_count(const struct mu_setup_manager *to)
{
    struct group group = {0};

    if (group_join(&group, to)) {
        (void)cpg_finalize(group.handle);
    }
    return group.others_count;
}

void
mu_followers_send_order(const struct mu_setup_manager *to, enum mu_followers_order order)
{
    unsigned char byte = (unsigned char)order;
    struct iovec message = {&byte, sizeof(byte)};
    int64_t end_ms = mu_tool_now_ms() + COROSYNC_MS;
    struct group group = {0};
    cs_error_t rc = CS_ERR_TRY_AGAIN;

    if (!group_join(&group, to)) {
        return;
    }
    /* The message has reached all members once it is delivered here. */
    do {
        if (rc == CS_ERR_TRY_AGAIN) {
            rc = cpg_mcast_joined(group.handle, CPG_TYPE_AGREED, &message, 1);
        }
    } while (group_dispatch(&group, end_ms) && group.order != order);
    (void)cpg_finalize(group.handle);
}

enum mu_followers_order
mu_followers_receive_order(const struct mu_setup_manager *to, int64_t wait_ms)
{
    int64_t end_ms = mu_tool_now_ms() + wait_ms;
    struct group group = {0};

    if (group_join(&group, to)) {
        while (group.order == MU_FOLLOWERS_NONE && group_dispatch(&group, end_ms)) {
        }
        (void)cpg_finalize(group.handle);
    }
    return group.order;
}
