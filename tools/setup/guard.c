/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/setup/guard.h"

#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/text.h"
#include "guard/control.h"
#include "sys/clock.h"
#include "sys/spawn.h"
#include "tools/common/cli/capture.h"
#include "tools/setup/machine.h"
#include "tools/setup/state.h"

enum {
    PROBE_MS = 30000,
    PROBE_SIZE_MAX = 4096,
    /* The voters acknowledge within a few renewals, unless they have stopped. */
    DISARM_MS = 5000,
    EXIT_MS = 15000,
};

#define UNIT "muster-guard"

bool
mu_setup_guard_probe_watchdog(struct mu_tool *tool, const char **ret_text)
{
    const struct mu_capture capture = {.timeout_ms = PROBE_MS,
                                       .size_max = PROBE_SIZE_MAX,
                                       .with_errors = true,
                                       .is_truncated = true,
                                       .keeps_environment = true};
    static const char prefix[] = UNIT ": ";
    char *text = NULL;
    size_t size = 0;
    int error = mu_capture_run(&tool->arena, &capture, (const char *[]){UNIT, "--probe", NULL},
                               &text, &size);

    if (!text || size == 0) {
        *ret_text = "cannot run \"" UNIT " --probe\"; reinstall the package";
        return false;
    }
    text[strcspn(text, "\n")] = '\0';
    *ret_text = strncmp(text, prefix, strlen(prefix)) == 0 ? text + strlen(prefix) : text;
    return error == 0;
}

int
mu_setup_guard_start(struct mu_tool *tool)
{
    if (mu_setup_machine_run_program((const char *[]){"systemctl", "start", UNIT, NULL}, true)) {
        return mu_tool_fail(tool, "cannot start " UNIT "; see \"journalctl -u " UNIT "\"");
    }
    return MU_TOOL_OK;
}

/* Returns a descriptor, or -1 if no guard runs. */
static int
guard_connect(struct mu_tool *tool)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

    if (fd >= 0 && (!mu_text_format(address.sun_path, sizeof(address.sun_path),
                                    "%s/" MU_GUARD_SOCKET, mu_setup_state_run_directory(tool)) ||
                    connect(fd, (const struct sockaddr *)&address, sizeof(address)) < 0)) {
        (void)close(fd);
        return -1;
    }
    return fd;
}

static bool
wait_readable_until(int fd, int64_t end_ms)
{
    int64_t left_ms = end_ms - mu_clock_now().ms;

    return left_ms > 0 && poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, (int)left_ms) > 0;
}

/* Sends the order that musterd sends when self-fencing is off. Returns whether the guard can
 * stop. It can while it is still armed, if the node runs nothing: its watchdog is stopped,
 * and what the other nodes can prove about it is true. */
static bool
disarm(struct mu_tool *tool, int fd)
{
    struct mu_guard_order *order = mu_arena_new(&tool->arena, struct mu_guard_order, 1);
    struct mu_guard_report *report = mu_arena_new(&tool->arena, struct mu_guard_report, 1);
    unsigned char *packet = mu_arena_new(&tool->arena, unsigned char, MU_GUARD_CONTROL_SIZE_MAX);
    int64_t end_ms = mu_clock_now().ms + DISARM_MS;
    bool is_harmless = false;
    struct mu_span bytes;

    order->number = 1;
    order->has_policy = true;
    bytes = mu_guard_encode_order(order, &tool->arena);
    if (send(fd, bytes.data, bytes.size, MSG_NOSIGNAL) < 0) {
        return false;
    }
    while (wait_readable_until(fd, end_ms)) {
        ssize_t size = recv(fd, packet, MU_GUARD_CONTROL_SIZE_MAX, 0);

        if (size <= 0 ||
            !mu_guard_decode_report((struct mu_span){packet, (size_t)size}, &tool->arena, report)) {
            return false;
        }
        if (!report->is_bound && report->order_number == order->number) {
            return true;
        }
        is_harmless = !report->is_bound || !report->is_holding;
    }
    return is_harmless;
}

/* For a guard that systemd has not started. Returns whether it has exited. */
static bool
guard_terminate(int fd)
{
    struct ucred peer = {0};
    socklen_t size = sizeof(peer);
    bool has_exited;
    int pidfd;

    (void)getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size);
    pidfd = peer.pid > 1 ? mu_spawn_pidfd(peer.pid) : -1;
    if (pidfd < 0) {
        return true;
    }
    (void)kill(peer.pid, SIGTERM);
    has_exited = wait_readable_until(pidfd, mu_clock_now().ms + EXIT_MS);
    (void)close(pidfd);
    return has_exited;
}

int
mu_setup_guard_stop(struct mu_tool *tool)
{
    int fd = guard_connect(tool);
    int code = MU_TOOL_OK;

    if (fd >= 0 && !disarm(tool, fd)) {
        (void)close(fd);
        return mu_tool_fail(tool, "cannot disarm this node: it might still run resources, and "
                                  "too few voters have confirmed; check \"" UNIT " --status\", "
                                  "or reboot the node, then run this command again");
    }
    (void)mu_setup_machine_systemctl("stop", UNIT);
    if (fd >= 0) {
        code = guard_terminate(fd)
                   ? MU_TOOL_OK
                   : mu_tool_fail(tool, UNIT " has not stopped; see \"journalctl -u " UNIT
                                             "\", then run this command again");
        (void)close(fd);
    }
    return code;
}
