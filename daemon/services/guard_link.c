/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "daemon/services/guard_link.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/panic.h"
#include "base/text.h"
#include "sys/agent_lease.h"
#include "sys/clock.h"
#include "sys/log.h"
#include "sys/sbd_settings.h"

enum {
    RETRY_MS_MIN = 20,
    RETRY_MS_MAX = 320,
    RETRY_OFF_MS = 5000, /* While self-fencing is off, the guard need not even be installed. */
    POLL_MS = 2000,      /* For sbd, and for a watchdog that is to be taken back. */
    EXIT_MS = 3000,
    RECORD_SIZE_MAX = 256 << 10,
    ARENA_SIZE_MAX = 16 << 20,
    PATH_SIZE = MU_SETTINGS_VALUE_SIZE + 16,
};

/* What the guard has stored. */
struct record {
    bool is_bound;
    bool is_wanted;
};

struct mu_guard_link {
    struct mu_guard_link_config config;
    int fd; /* -1: not connected. */
    struct mu_loop_timer retry;
    struct mu_loop_timer poll;
    int64_t retry_ms;
    int reported_error; /* These two as in the newest GUARD_LINK event. */
    bool reported_bound;
    bool is_started;
    bool was_on;

    struct mu_arena order_arena;
    struct mu_span unsent; /* The newest order, if the socket was full. */
    uint64_t order_number; /* Of the newest order. */
    bool is_disarming;     /* That order ends the binding. */
    bool is_obeyed;        /* The newest report shows that the guard has carried it out. */
    bool is_armed;         /* These two as in that report. */
    bool is_bound;

    struct mu_arena site_arena;
    const struct mu_site *site; /* Corosync's part; or null. */
    struct mu_sbd_settings sbd;
    bool is_sbd_running;
};

/* ---- The site ---- */

static void
local_config_event_send(struct mu_guard_link *link)
{
    struct mu_site site;

    if (!link->is_started || !link->site) {
        return;
    }
    site = *link->site;
    for (uint32_t i = 0; i < link->sbd.disks_count; i++) {
        site.disks[site.disks_count++] = link->sbd.disks[i];
    }
    site.sbd_timeout_ms = link->sbd.path ? link->sbd.watchdog_ms : 0;
    site.is_start_clean = link->sbd.is_start_clean;
    site.action = link->sbd.action;
    site.sbd_fault = *link->sbd.problem ? link->sbd.problem : NULL;
    site.is_sbd_running = link->is_sbd_running;
    link->config.step(link->config.user, &(struct mu_event){.type = MU_EVENT_SITE, .site = &site});
}

static void
sbd_settings_read(struct mu_guard_link *link)
{
    mu_sbd_read_settings(&link->sbd);
    /* That search reads all of /proc, and sbd does not start without its file. */
    link->is_sbd_running = link->sbd.path && mu_agent_lease_is_sbd_running();
}

void
mu_guard_link_set_ring_config(struct mu_guard_link *link, const struct mu_site *site)
{
    mu_arena_reset(&link->site_arena);
    link->site = mu_site_copy(&link->site_arena, site);
    sbd_settings_read(link);
    local_config_event_send(link);
}

/* ---- The connection ---- */

/* A record that cannot be read might be bound. */
static struct record
record_read(const struct mu_guard_link *link)
{
    char path[PATH_SIZE];
    unsigned char *bytes;
    ssize_t size;
    struct mu_arena arena;
    struct record record = {.is_bound = true};
    int fd;

    mu_text_format(path, sizeof(path), "%s/" MU_GUARD_RECORD, link->config.settings->state_folder);
    fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0) {
        return (struct record){.is_bound = errno != ENOENT};
    }
    bytes = malloc(RECORD_SIZE_MAX);
    mu_assert(bytes);
    size = read(fd, bytes, RECORD_SIZE_MAX);
    (void)close(fd);
    if (size >= 0) {
        const struct mu_span content = {bytes, (size_t)size};

        mu_arena_init(&arena, ARENA_SIZE_MAX);
        record.is_bound = mu_guard_is_record_armed(content);
        record.is_wanted = mu_guard_record_wants_arming(content, &arena);
        mu_arena_done(&arena);
    }
    free(bytes);
    return record;
}

/* Returns the descriptor or a negative errno. */
static int
socket_connect(const struct mu_guard_link *link)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int fd;

    if (!mu_text_format(address.sun_path, sizeof(address.sun_path), "%s/" MU_GUARD_SOCKET,
                        link->config.settings->run_folder)) {
        return -ENAMETOOLONG;
    }
    fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0 || connect(fd, (const struct sockaddr *)&address, sizeof(address)) < 0) {
        int error = -errno;

        if (fd >= 0) {
            (void)close(fd);
        }
        return error;
    }
    return fd;
}

/* 'error' is 0 for a new connection. */
static void
link_event_send(struct mu_guard_link *link, int error)
{
    bool is_absent = error == 0 || error == -ENOENT || error == -ECONNREFUSED;
    bool is_bound = record_read(link).is_bound;
    char fault[MU_GUARD_TEXT_SIZE];

    if (error != 0 && error == link->reported_error && is_bound == link->reported_bound) {
        return;
    }
    link->reported_error = error;
    link->reported_bound = is_bound;
    mu_text_format(fault, sizeof(fault),
                   "cannot connect to muster-guard: %s; run \"systemctl restart muster-guard\"",
                   strerror(-error));
    link->config.step(link->config.user,
                      &(struct mu_event){.type = MU_EVENT_GUARD_LINK,
                                         .guard_link = {.is_connected = error == 0,
                                                        .is_record_bound = is_bound,
                                                        .fault = is_absent ? NULL : fault}});
}

static void
retry_arm(struct mu_guard_link *link)
{
    struct mu_core_guarding guarding = mu_core_get_guarding(link->config.core);

    mu_loop_timer_arm(&link->retry,
                      mu_instant_after(mu_clock_now(), guarding.is_on || guarding.is_gated
                                                           ? link->retry_ms
                                                           : RETRY_OFF_MS));
    link->retry_ms = link->retry_ms < RETRY_MS_MAX ? 2 * link->retry_ms : RETRY_MS_MAX;
}

static void
link_close(struct mu_guard_link *link)
{
    mu_loop_fd_remove(link->config.loop, link->fd);
    (void)close(link->fd);
    link->fd = -1;
    link->unsent = (struct mu_span){0};
}

/* A broken connection is noticed by reading. */
static void
order_flush(struct mu_guard_link *link)
{
    if (link->unsent.size > 0 &&
        send(link->fd, link->unsent.data, link->unsent.size, MSG_NOSIGNAL) >= 0) {
        link->unsent = (struct mu_span){0};
    }
}

static void
poll_events_update(struct mu_guard_link *link)
{
    if (mu_loop_fd_modify(link->config.loop, link->fd,
                          link->unsent.size > 0 ? POLLIN | POLLOUT : POLLIN) < 0) {
        mu_log(MU_TRACE_WARNING, "cannot watch the connection to muster-guard");
    }
}

/* Takes one report, if one is waiting. Returns false if the guard has closed the connection. */
static bool
report_receive(struct mu_guard_link *link, bool must_notify)
{
    static unsigned char bytes[MU_GUARD_CONTROL_SIZE_MAX]; /* Too large for the stack. */
    ssize_t size = recv(link->fd, bytes, sizeof(bytes), 0);
    struct mu_guard_report *report;
    struct mu_arena arena;

    if (size <= 0) {
        return size < 0 && (errno == EAGAIN || errno == EINTR);
    }
    mu_arena_init(&arena, ARENA_SIZE_MAX);
    report = mu_arena_new(&arena, struct mu_guard_report, 1);
    if (!mu_guard_decode_report((struct mu_span){bytes, (size_t)size}, &arena, report)) {
        mu_log(MU_TRACE_WARNING, "ignoring an invalid report from muster-guard");
    } else {
        link->is_obeyed =
            report->order_number == link->order_number && !(link->is_disarming && report->is_bound);
        link->is_armed = report->state >= MU_GUARD_DEGRADED;
        link->is_bound = report->is_bound;
        if (must_notify) {
            link->config.step(link->config.user, &(struct mu_event){.type = MU_EVENT_GUARD_REPORT,
                                                                    .guard_report = report});
        }
    }
    mu_arena_done(&arena);
    return true;
}

static void
on_socket_ready(void *user, int fd, int events)
{
    struct mu_guard_link *link = user;

    (void)fd;
    if (events & POLLOUT) {
        order_flush(link);
        poll_events_update(link);
    }
    if (report_receive(link, true)) {
        return;
    }
    if (mu_core_get_guarding(link->config.core).is_gated) {
        mu_log(MU_TRACE_WARNING, "lost the connection to muster-guard");
    }
    link_close(link);
    link_event_send(link, -ECONNREFUSED);
    retry_arm(link);
}

static void
on_reconnect_timer(void *user)
{
    struct mu_guard_link *link = user;
    int fd = socket_connect(link);
    int error = fd < 0 ? fd
                       : mu_loop_fd_add_with(link->config.loop,
                                             &(struct mu_loop_watch){fd, POLLIN, MU_LOOP_HIGH,
                                                                     on_socket_ready, link});

    if (error && fd >= 0) {
        (void)close(fd);
    }
    link->fd = error ? -1 : fd;
    link_event_send(link, error);
    if (error) {
        retry_arm(link);
    } else {
        link->retry_ms = RETRY_MS_MIN;
    }
}

bool
mu_guard_link_is_armed(const struct mu_guard_link *link)
{
    return link->fd >= 0 && link->is_armed;
}

bool
mu_guard_link_is_pending(const struct mu_guard_link *link)
{
    return link->fd < 0 ? link->reported_bound
                        : link->is_bound && !(link->is_obeyed && link->is_armed);
}

void
mu_guard_link_send_order(struct mu_guard_link *link, const struct mu_guard_order *order)
{
    if (link->fd >= 0 && mu_core_get_guarding(link->config.core).has_watchdog) {
        mu_watchdog_yield(link->config.watchdog);
    }
    mu_arena_reset(&link->order_arena);
    link->unsent = mu_guard_encode_order(order, &link->order_arena);
    link->order_number = order->number;
    link->is_disarming = order->has_policy && !order->is_wanted;
    link->is_obeyed = false;
    if (link->fd < 0) {
        return; /* Only the final order comes without a connection; see restarted_guard_await(). */
    }
    order_flush(link);
    if (link->unsent.size > 0) {
        poll_events_update(link);
    }
}

/* ---- Life cycle ---- */

static bool
must_reopen_watchdog(const struct mu_guard_link *link)
{
    struct mu_core_guarding guarding = mu_core_get_guarding(link->config.core);

    return mu_watchdog_is_released(link->config.watchdog) && !guarding.has_watchdog &&
           mu_core_get_phase(link->config.core) == MU_CORE_ACTIVE;
}

static void
on_poll(void *user)
{
    struct mu_guard_link *link = user;
    struct mu_errbuf err;

    if (must_reopen_watchdog(link) && mu_watchdog_open(link->config.watchdog, &err) < 0) {
        mu_log(MU_TRACE_DEBUG, "%s", err.text);
    }
    sbd_settings_read(link);
    local_config_event_send(link);
}

void
mu_guard_link_update(struct mu_guard_link *link)
{
    struct mu_core_guarding guarding = mu_core_get_guarding(link->config.core);

    if (guarding.is_gated && guarding.has_watchdog) {
        mu_watchdog_yield(link->config.watchdog);
    }
    if (guarding.is_on && !link->was_on) {
        mu_loop_timer_arm(&link->poll, mu_clock_now());
        if (link->fd < 0) {
            mu_loop_timer_arm(&link->retry, mu_clock_now());
        }
    } else if (link->poll.deadline.ms == INT64_MAX &&
               (guarding.is_on || must_reopen_watchdog(link))) {
        mu_loop_timer_arm(&link->poll, mu_instant_after(mu_clock_now(), POLL_MS));
    }
    link->was_on = guarding.is_on;
}

/* A guard that is not bound yet can have the device open. With self-fencing, the guard reports a
 * device that is missing, and the node joins unarmed. */
static int
watchdog_open(struct mu_guard_link *link, struct mu_errbuf *err)
{
    const struct record record = record_read(link);
    int error = record.is_bound ? 0 : mu_watchdog_open(link->config.watchdog, err);
    int fd = error == -EBUSY ? socket_connect(link) : -1;

    if (fd < 0) {
        return record.is_wanted ? 0 : error;
    }
    (void)close(fd);
    return 0;
}

int
mu_guard_link_new(const struct mu_guard_link_config *config, struct mu_guard_link **ret_link,
                  struct mu_errbuf *err)
{
    struct mu_guard_link *link = calloc(1, sizeof(*link));
    int error;

    mu_assert(link);
    link->config = *config;
    link->fd = -1;
    link->retry_ms = RETRY_MS_MIN;
    mu_arena_init(&link->order_arena, ARENA_SIZE_MAX);
    mu_arena_init(&link->site_arena, ARENA_SIZE_MAX);
    mu_loop_timer_init(&link->retry, config->loop, on_reconnect_timer, link);
    mu_loop_timer_init(&link->poll, config->loop, on_poll, link);
    error = watchdog_open(link, err);
    if (error) {
        mu_guard_link_free(link);
        return error;
    }
    *ret_link = link;
    return 0;
}

void
mu_guard_link_start(struct mu_guard_link *link)
{
    link->is_started = true;
    on_reconnect_timer(link);
    local_config_event_send(link);
}

/* The guard could lose an order that is followed by a hangup, and is stopped next. */
static void
last_order_ack_await(struct mu_guard_link *link)
{
    struct mu_instant deadline = mu_instant_after(mu_clock_now(), EXIT_MS);

    while (!link->is_obeyed) {
        struct pollfd ready = {link->fd, link->unsent.size > 0 ? POLLIN | POLLOUT : POLLIN, 0};
        int64_t left_ms = deadline.ms - mu_clock_now().ms;

        if (left_ms <= 0) {
            mu_log(MU_TRACE_WARNING,
                   "timed out after %d s waiting for muster-guard%s; this node can still be reset",
                   EXIT_MS / 1000, link->is_disarming ? " to disarm this node" : "");
            return;
        }
        (void)poll(&ready, 1, (int)left_ms);
        order_flush(link);
        if (!report_receive(link, false)) {
            return;
        }
    }
}

static void
restarted_guard_await(struct mu_guard_link *link)
{
    const struct mu_instant deadline = mu_instant_after(mu_clock_now(), EXIT_MS);

    while ((link->fd = socket_connect(link)) < 0) {
        if (mu_instant_is_due(deadline, mu_clock_now())) {
            mu_log(MU_TRACE_WARNING, "muster-guard is not running; this node can still be reset");
            return;
        }
        (void)poll(NULL, 0, RETRY_MS_MIN);
    }
    last_order_ack_await(link);
    (void)close(link->fd);
}

void
mu_guard_link_free(struct mu_guard_link *link)
{
    if (!link) {
        return;
    }
    if (link->fd >= 0) {
        if (mu_core_get_guarding(link->config.core).is_gated) {
            last_order_ack_await(link);
        }
        link_close(link);
    } else if (link->unsent.size > 0) {
        restarted_guard_await(link);
    }
    mu_loop_timer_disarm(&link->retry);
    mu_loop_timer_disarm(&link->poll);
    mu_arena_done(&link->order_arena);
    mu_arena_done(&link->site_arena);
    free(link);
}
