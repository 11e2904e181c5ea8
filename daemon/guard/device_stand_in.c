/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The stand-in for a watchdog in labs and containers; see muster-guard(8), STAND-IN.
 *
 * Each request waits for its answer, as an ioctl does. */

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/text.h"
#include "daemon/guard/device.h"

enum { LINE_SIZE = 128, ANSWER_MS = 3000 };

/* Returns the number in the answer, or a negative errno; -EINVAL for a refusal. */
static int
stand_in_request(struct mu_guardd_device *device, const char *request)
{
    struct pollfd answer = {.fd = device->fd, .events = POLLIN};
    char line[LINE_SIZE];
    ssize_t size = -1;

    (void)mu_text_format(line, sizeof(line), "%s\n", request);
    /* A stand-in that has closed the connection might have left its reason. */
    (void)send(device->fd, line, strlen(line), MSG_DONTWAIT | MSG_NOSIGNAL);
    if (poll(&answer, 1, ANSWER_MS) > 0) {
        size = recv(device->fd, line, sizeof(line) - 1, MSG_DONTWAIT);
        size = size < 0 ? recv(device->fd, line, sizeof(line) - 1, MSG_DONTWAIT) : size;
    }
    line[size > 0 ? size : 0] = '\0';
    line[strcspn(line, "\n")] = '\0';
    if (strncmp(line, "ok", strlen("ok")) == 0) {
        return (int)(strtoul(line + strlen("ok"), NULL, 10) & INT32_MAX);
    }
    device->is_busy = strcmp(line, "error busy") == 0;
    (void)mu_guardd_device_set_error(device, "watchdog \"%s\" fails the request \"%s\": %s",
                                     device->path, request, size > 0 ? line : "no answer");
    return size > 0 ? -EINVAL : -ETIMEDOUT;
}

static bool
stand_in_inspect(struct mu_guardd_device *device)
{
    return mu_text_format(device->name, sizeof(device->name), "%s (stand-in)", device->path);
}

static bool
stand_in_open(struct mu_guardd_device *device)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};

    device->is_busy = false;
    (void)mu_text_format(address.sun_path, sizeof(address.sun_path), "%s", device->path);
    device->fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (device->fd < 0 ||
        connect(device->fd, (const struct sockaddr *)&address, sizeof(address)) < 0) {
        (void)mu_guardd_device_set_error(device, "cannot connect to watchdog \"%s\": %s",
                                         device->path, strerror(errno));
    } else if (stand_in_request(device, "get") >= 0) {
        return true;
    }
    if (device->fd >= 0) {
        (void)close(device->fd);
    }
    device->fd = -1;
    return false;
}

/* A former process might have been killed between a request and its answer. */
static bool
stand_in_identify(struct mu_guardd_device *device)
{
    char line[LINE_SIZE];

    while (recv(device->fd, line, sizeof(line), MSG_DONTWAIT) > 0) {
    }
    device->has_fired = false;
    return stand_in_inspect(device);
}

static int
stand_in_set_timeout(struct mu_guardd_device *device, int seconds)
{
    char request[LINE_SIZE];

    (void)mu_text_format(request, sizeof(request), "timeout %d", seconds);
    return stand_in_request(device, request);
}

static int
stand_in_get_timeout(struct mu_guardd_device *device)
{
    return stand_in_request(device, "get");
}

static bool
stand_in_has_exact_timeout(struct mu_guardd_device *device, int64_t timeout_ms)
{
    return stand_in_request(device, "fires") == timeout_ms;
}

static bool
stand_in_feed(struct mu_guardd_device *device, bool must_start)
{
    (void)must_start;
    return stand_in_request(device, "feed") >= 0;
}

static bool
stand_in_stop(struct mu_guardd_device *device)
{
    return stand_in_request(device, "stop") >= 0;
}

static bool
stand_in_release(struct mu_guardd_device *device)
{
    return stand_in_request(device, "stop") != -EINVAL;
}

bool
mu_guardd_stand_in_reset_node(struct mu_guardd_device *device, enum mu_guard_action action)
{
    static const char *const requests[] = {
        [MU_GUARD_REBOOT] = "reset", [MU_GUARD_OFF] = "off", [MU_GUARD_CRASHDUMP] = "crashdump"};

    return stand_in_request(device, requests[action]) >= 0;
}

const struct mu_guardd_driver mu_guardd_stand_in_driver = {
    .inspect = stand_in_inspect,
    .open = stand_in_open,
    .identify = stand_in_identify,
    .set_timeout = stand_in_set_timeout,
    .get_timeout = stand_in_get_timeout,
    .is_exact = stand_in_has_exact_timeout,
    .feed = stand_in_feed,
    .stop = stand_in_stop,
    .release = stand_in_release,
};
