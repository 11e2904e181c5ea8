/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/guard/systemd.h"

#include <fcntl.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/text.h"
#include "base/value.h"

enum { FIRST_FD = 3 };

static struct sockaddr_un address = {.sun_family = AF_UNIX};
static socklen_t address_size; /* 0: there is no systemd. */
static bool has_store;

int
mu_guardd_systemd_init(void)
{
    const char *path = getenv("NOTIFY_SOCKET");
    bool has_fd = mu_value_number(getenv("LISTEN_PID"), 0) == getpid() &&
                  mu_value_number(getenv("LISTEN_FDS"), 0) > 0;

    if (path && (path[0] == '/' || path[0] == '@') &&
        mu_text_format(address.sun_path, sizeof(address.sun_path), "%s", path)) {
        address.sun_path[0] = path[0] == '@' ? '\0' : '/';
        address_size = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + strlen(path));
    }
    has_store = mu_value_number(getenv("FDSTORE"), 0) > 0;
    (void)unsetenv("LISTEN_PID");
    return has_fd && fcntl(FIRST_FD, F_SETFD, FD_CLOEXEC) == 0 ? FIRST_FD : -1;
}

static bool
state_send(const char *state, int passed_fd, int flags)
{
    union {
        struct cmsghdr header;
        char bytes[CMSG_SPACE(sizeof(int))];
    } control = {.header = {.cmsg_len = CMSG_LEN(sizeof(int)),
                            .cmsg_level = SOL_SOCKET,
                            .cmsg_type = SCM_RIGHTS}};
    struct iovec part = {(void *)(uintptr_t)state, strlen(state)}; /* NOLINT(*-int-to-ptr) */
    struct msghdr message = {
        .msg_name = &address, .msg_namelen = address_size, .msg_iov = &part, .msg_iovlen = 1};
    const struct timeval timeout = {.tv_sec = 1};
    int fd = address_size > 0 ? socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0) : -1;
    bool is_sent;

    if (fd < 0) {
        return false;
    }
    if (passed_fd >= 0) {
        memcpy(control.bytes + CMSG_LEN(0), &passed_fd, sizeof(passed_fd));
        message.msg_control = &control;
        message.msg_controllen = sizeof(control.bytes);
    }
    (void)setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout));
    is_sent = sendmsg(fd, &message, flags | MSG_NOSIGNAL) >= 0;
    (void)close(fd);
    return is_sent;
}

void
mu_guardd_systemd_notify(const char *state)
{
    (void)state_send(state, -1, MSG_DONTWAIT);
}

void
mu_guardd_systemd_ready(void)
{
    (void)state_send("READY=1", -1, 0);
}

bool
mu_guardd_systemd_store_fd(int fd)
{
    return has_store && state_send("FDSTORE=1\nFDNAME=watchdog", fd, 0);
}

void
mu_guardd_systemd_remove_fd(void)
{
    if (has_store) {
        mu_guardd_systemd_notify("FDSTOREREMOVE=1\nFDNAME=watchdog");
    }
}
