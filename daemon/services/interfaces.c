/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/services/interfaces.h"

#include <dirent.h>
#include <errno.h>
#include <linux/if.h>
#include <linux/rtnetlink.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/array.h"
#include "base/panic.h"
#include "base/text.h"
#include "sys/clock.h"
#include "sys/log.h"
#include "sys/worker.h"

enum {
    POLL_MS = 60,    /* With the move, an outage stays below 100 ms. */
    PAUSE_MS = 1000, /* After an error, and between two dumps of the routes. */
    STOP_MS = 200,
};

enum { FD_WAKE, FD_LINKS, FD_ROUTES, FD_QUERY, FDS_COUNT };

struct copy {
    struct mu_arena arena;
    struct mu_netlink_state state;
};

struct mu_interfaces {
    struct mu_worker_item work;
    struct mu_interfaces_config config;
    struct mu_worker *worker;
    int fds[FDS_COUNT];
    struct copy copies[2]; /* The thread writes the one that is not current. */
    unsigned current;
    MU_VEC(uint32_t) polled; /* Interfaces with a carrier; on the current arena. */
    int error;               /* Of the thread's last copy. */
    int logged_error;
    bool has_stale_routes;
    struct mu_instant pause_end;
    bool is_stopped;
};

/* Takes the routes from 'former' unless it is null: a router can have a million to dump. */
static int
copy_read(struct copy *copy, const struct mu_netlink_state *former)
{
    int error;

    mu_arena_reset(&copy->arena);
    error = mu_netlink_read(&copy->arena,
                            former ? MU_NETLINK_LINKS | MU_NETLINK_ADDRESSES : MU_NETLINK_ALL,
                            &copy->state);
    for (size_t i = 0; former && i < former->routes.count; i++) {
        *mu_vec_add(&copy->arena, &copy->state.routes) = former->routes.items[i];
    }
    return error;
}

/* ---- In the thread ------------------------------------------------------- */

/* IFF_LOWER_UP is the driver's own flag. The kernel has answered when send() returns. */
static bool
has_lost_carrier(int fd, uint32_t link)
{
    struct {
        struct nlmsghdr header;
        struct ifinfomsg link;
    } message = {
        .header = {.nlmsg_len = sizeof(message),
                   .nlmsg_type = RTM_GETLINK,
                   .nlmsg_flags = NLM_F_REQUEST},
        .link.ifi_index = (int)link,
    };

    return send(fd, &message, sizeof(message), 0) > 0 &&
           recv(fd, &message, sizeof(message), 0) == (ssize_t)sizeof(message) &&
           (message.header.nlmsg_type != RTM_NEWLINK || !(message.link.ifi_flags & IFF_LOWER_UP));
}

static bool
has_lost_any_carrier(const struct mu_interfaces *interfaces)
{
    return MU_ANY(link, interfaces->polled.items, interfaces->polled.count,
                  has_lost_carrier(interfaces->fds[FD_QUERY], *link));
}

static void
change_await(const struct mu_interfaces *interfaces)
{
    struct pollfd fds[FD_ROUTES + 1];

    for (size_t i = 0; i < MU_COUNT(fds); i++) {
        fds[i] = (struct pollfd){.fd = interfaces->fds[i], .events = POLLIN};
    }
    do {
        const bool is_pausing = !mu_instant_is_due(interfaces->pause_end, mu_clock_now());
        const int idle_ms = is_pausing ? PAUSE_MS : -1;

        if (((interfaces->error || interfaces->has_stale_routes) && !is_pausing) ||
            poll(fds, is_pausing ? FD_ROUTES : MU_COUNT(fds),
                 interfaces->polled.count > 0 ? POLL_MS : idle_ms) != 0) {
            return;
        }
    } while (!has_lost_any_carrier(interfaces));
}

static void
work_run(struct mu_worker_item *work)
{
    struct mu_interfaces *interfaces = (struct mu_interfaces *)work;
    struct copy *next = &interfaces->copies[!interfaces->current];
    const struct mu_netlink_state *former = mu_interfaces_get(interfaces);
    eventfd_t count;
    bool is_requested;
    bool reads_routes;

    change_await(interfaces);
    is_requested = eventfd_read(interfaces->fds[FD_WAKE], &count) == 0;
    (void)mu_netlink_drain(interfaces->fds[FD_LINKS]);
    interfaces->has_stale_routes |= mu_netlink_drain(interfaces->fds[FD_ROUTES]);
    reads_routes = interfaces->has_stale_routes && !has_lost_any_carrier(interfaces) &&
                   (is_requested || mu_instant_is_due(interfaces->pause_end, mu_clock_now()));
    interfaces->error = copy_read(next, reads_routes ? NULL : former);
    /* Interfaces are read before addresses. An address that vanishes with its interface must not
     * appear to have been deleted from a working one. */
    if (has_lost_any_carrier(interfaces)) {
        interfaces->error = copy_read(next, former);
        reads_routes = false;
    }
    if (interfaces->error || reads_routes) {
        interfaces->pause_end = mu_instant_after(mu_clock_now(), PAUSE_MS);
    }
    if (!interfaces->error) {
        interfaces->has_stale_routes =
            !reads_routes &&
            (interfaces->has_stale_routes || mu_netlink_may_have_lost_routes(former, &next->state));
    }
}

/* ---- In the loop --------------------------------------------------------- */

static bool
is_polled(const struct mu_interfaces *interfaces, uint32_t link)
{
    return MU_ANY(one, interfaces->polled.items, interfaces->polled.count, *one == link);
}

static void
lower_devices_poll(struct mu_interfaces *interfaces, struct copy *copy)
{
    for (size_t i = 0; i < interfaces->polled.count; i++) {
        const struct mu_netlink_link *upper =
            mu_netlink_get_link(&copy->state, interfaces->polled.items[i]);

        for (size_t k = 0; k < copy->state.links.count; k++) {
            const struct mu_netlink_link *link = &copy->state.links.items[k];

            if (link->has_carrier && mu_netlink_is_lower(upper, link) &&
                !is_polled(interfaces, link->index)) {
                *mu_vec_add(&copy->arena, &interfaces->polled) = link->index;
            }
        }
    }
}

static void
copy_take(struct mu_interfaces *interfaces)
{
    struct copy *copy = &interfaces->copies[!interfaces->current];

    interfaces->current = !interfaces->current;
    interfaces->config.changed(interfaces->config.user);
    memset(&interfaces->polled, 0, sizeof(interfaces->polled));
    for (size_t i = 0; i < copy->state.links.count; i++) {
        const struct mu_netlink_link *link = &copy->state.links.items[i];

        if (link->has_carrier &&
            interfaces->config.needs_polling(interfaces->config.user, link->index)) {
            *mu_vec_add(&copy->arena, &interfaces->polled) = link->index;
        }
    }
    lower_devices_poll(interfaces, copy);
}

static void
work_finish(struct mu_worker_item *work)
{
    struct mu_interfaces *interfaces = (struct mu_interfaces *)work;
    const int former_error = interfaces->logged_error;

    if (interfaces->is_stopped) {
        return;
    }
    interfaces->logged_error = interfaces->error;
    if (!interfaces->error) {
        copy_take(interfaces);
    } else if (interfaces->error != former_error) {
        mu_log(MU_TRACE_WARNING, "cannot read the network interfaces: %s; retrying",
               strerror(-interfaces->error));
        interfaces->config.changed(interfaces->config.user);
    }
    (void)mu_worker_submit(interfaces->worker, work);
}

struct mu_interfaces *
mu_interfaces_new(const struct mu_interfaces_config *config)
{
    struct mu_interfaces *interfaces = calloc(1, sizeof(*interfaces));
    int error;

    mu_assert(interfaces);
    interfaces->work = (struct mu_worker_item){.run = work_run, .finish = work_finish};
    interfaces->config = *config;
    mu_arena_init(&interfaces->copies[0].arena, MU_NETLINK_ARENA_SIZE);
    mu_arena_init(&interfaces->copies[1].arena, MU_NETLINK_ARENA_SIZE);
    interfaces->fds[FD_WAKE] = eventfd(1, EFD_CLOEXEC | EFD_NONBLOCK);
    interfaces->fds[FD_LINKS] = mu_netlink_subscribe(MU_NETLINK_LINKS | MU_NETLINK_ADDRESSES);
    interfaces->fds[FD_ROUTES] = mu_netlink_subscribe(MU_NETLINK_ROUTES);
    interfaces->fds[FD_QUERY] = mu_netlink_subscribe(0);
    if (MU_ALL(fd, interfaces->fds, FDS_COUNT, *fd >= 0)) {
        interfaces->worker =
            mu_worker_new(&(struct mu_worker_config){.loop = config->loop, .is_urgent = true});
    }
    error = interfaces->worker ? -copy_read(&interfaces->copies[0], NULL) : errno;
    if (error || !interfaces->worker) {
        mu_interfaces_free(interfaces);
        errno = error;
        return NULL;
    }
    (void)mu_worker_submit(interfaces->worker, &interfaces->work);
    return interfaces;
}

void
mu_interfaces_free(struct mu_interfaces *interfaces)
{
    if (!interfaces) {
        return;
    }
    interfaces->is_stopped = true;
    mu_interfaces_refresh(interfaces);
    if (!mu_worker_free(interfaces->worker, STOP_MS)) {
        return; /* The thread still uses the memory. */
    }
    for (size_t i = 0; i < FDS_COUNT; i++) {
        if (interfaces->fds[i] >= 0) {
            (void)close(interfaces->fds[i]);
        }
    }
    mu_arena_done(&interfaces->copies[0].arena);
    mu_arena_done(&interfaces->copies[1].arena);
    free(interfaces);
}

const struct mu_netlink_state *
mu_interfaces_get(const struct mu_interfaces *interfaces)
{
    return &interfaces->copies[interfaces->current].state;
}

bool
mu_interfaces_is_current(const struct mu_interfaces *interfaces)
{
    return interfaces && !interfaces->logged_error;
}

bool
mu_interfaces_is_empty_bridge(const struct mu_netlink_link *link)
{
    char path[64];
    unsigned count = 0;
    DIR *ports;

    (void)mu_text_format(path, sizeof(path), "/sys/class/net/%s/brif", link->name);
    ports = opendir(path);
    if (!ports) {
        return false;
    }
    while (readdir(ports)) {
        count++;
    }
    (void)closedir(ports);
    return count <= 2; /* "." and ".." */
}

void
mu_interfaces_refresh(struct mu_interfaces *interfaces)
{
    (void)eventfd_write(interfaces->fds[FD_WAKE], 1);
}
