/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/guard/disk.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/panic.h"
#include "base/text.h"
#include "daemon/guard/disk_exchange.h"
#include "sys/spawn.h"

struct worker {
    int fd;          /* -1: there is no process. */
    uint64_t number; /* The number of the request in progress; or 0. */
    int error;       /* Why that request was not sent; or 0. */
};

struct mu_disks {
    int epoll_fd;
    int failed_fd; /* An eventfd that counts the workers with an 'error'. */
    struct worker workers[MU_GUARD_DISKS_MAX];
};

/* Not in the struct, so that only the pages in use are ever touched. */
static struct mu_disk_exchange_request sent;
static struct mu_disk_exchange_reply received;

struct mu_disks *
mu_disks_new(void)
{
    struct mu_disks *disks = calloc(1, sizeof(*disks));
    struct epoll_event event = {.events = EPOLLIN, .data.u32 = MU_GUARD_DISKS_MAX};

    mu_assert(disks);
    disks->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
    disks->failed_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK | EFD_SEMAPHORE);
    mu_assert(epoll_ctl(disks->epoll_fd, EPOLL_CTL_ADD, disks->failed_fd, &event) == 0);
    for (uint32_t i = 0; i < MU_GUARD_DISKS_MAX; i++) {
        disks->workers[i].fd = -1;
    }
    return disks;
}

static void
worker_close(struct mu_disks *disks, struct worker *worker)
{
    if (worker->fd >= 0) {
        (void)epoll_ctl(disks->epoll_fd, EPOLL_CTL_DEL, worker->fd, NULL);
        close(worker->fd);
        worker->fd = -1;
    }
}

void
mu_disks_free(struct mu_disks *disks)
{
    if (!disks) {
        return;
    }
    for (uint32_t i = 0; i < MU_GUARD_DISKS_MAX; i++) {
        worker_close(disks, &disks->workers[i]);
    }
    close(disks->failed_fd);
    close(disks->epoll_fd);
    free(disks);
}

int
mu_disks_fd(const struct mu_disks *disks)
{
    return disks->epoll_fd;
}

static MU_NORETURN void
worker_run(int fd)
{
    sigset_t all;

    /* A guard that is asked to stop still needs its disks to disarm. */
    sigfillset(&all);
    (void)sigprocmask(SIG_SETMASK, &all, NULL);
    /* A child does not inherit the locks. */
    (void)mlockall(MCL_CURRENT | MCL_FUTURE | MCL_ONFAULT);
    mu_disk_exchange_serve(fd);
}

/* Returns 0 or an errno. */
static int
worker_start(struct mu_disks *disks, uint32_t index)
{
    struct epoll_event event = {.events = EPOLLIN, .data.u32 = index};
    struct mu_spawn_worker spawn = {.name = "muster-disk", .options.closes_fds = true};
    int pair[2];
    pid_t pid;

    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) < 0) {
        return errno;
    }
    disks->workers[index].fd = pair[0];
    spawn.options.kept_fd = pair[1];
    pid = mu_spawn_fork(&spawn);
    if (pid == 0) {
        worker_run(pair[1]);
    }
    close(pair[1]);
    if (pid < 0) {
        return -pid;
    }
    return epoll_ctl(disks->epoll_fd, EPOLL_CTL_ADD, pair[0], &event) < 0 ? errno : 0;
}

/* Returns the size of the packet. */
static size_t
request_pack(const struct mu_guard_disk_request *request)
{
    mu_assert(request->pills_count <= MU_GUARD_VOTERS_MAX);
    sent.cluster = request->cluster;
    (void)mu_text_format(sent.path, sizeof(sent.path), "%s", request->path);
    (void)mu_text_format(sent.node, sizeof(sent.node), "%s", request->node);
    sent.has_heartbeat = request->has_heartbeat;
    sent.clears_mailbox = request->clears_mailbox;
    sent.heartbeat = request->heartbeat;
    sent.pills_count = request->pills_count;
    for (uint32_t i = 0; i < request->pills_count; i++) {
        (void)mu_text_format(sent.pills[i].node, MU_GUARD_NAME_SIZE, "%s", request->pills[i].node);
        sent.pills[i].pill = request->pills[i].pill;
    }
    return offsetof(struct mu_disk_exchange_request, pills) +
           request->pills_count * sizeof(sent.pills[0]);
}

void
mu_disks_submit_request(struct mu_disks *disks, const struct mu_guard_disk_request *request)
{
    struct worker *worker;

    mu_assert(request->disk < MU_GUARD_DISKS_MAX && request->number != 0);
    worker = &disks->workers[request->disk];
    mu_assert(worker->number == 0);
    worker->number = request->number;
    worker->error = worker->fd < 0 ? worker_start(disks, request->disk) : 0;
    if (worker->error == 0 &&
        send(worker->fd, &sent, request_pack(request), MSG_DONTWAIT | MSG_NOSIGNAL) < 0) {
        worker->error = errno;
    }
    if (worker->error != 0) {
        worker_close(disks, worker);
        (void)eventfd_write(disks->failed_fd, 1);
    }
}

/* Fills 'received', and returns the worker whose reply that is; or null. */
static struct worker *
reply_receive(struct mu_disks *disks, uint32_t index)
{
    struct worker *worker;
    eventfd_t one;

    if (index < MU_GUARD_DISKS_MAX) {
        worker = &disks->workers[index];
        if (recv(worker->fd, &received, sizeof(received), MSG_DONTWAIT) <= 0) {
            worker_close(disks, worker);
            mu_errbuf_set(&received.fault, "its worker process has exited; a new one is started");
        }
        return worker->number != 0 ? worker : NULL;
    }
    (void)eventfd_read(disks->failed_fd, &one);
    for (worker = disks->workers; worker < disks->workers + MU_GUARD_DISKS_MAX; worker++) {
        if (worker->error != 0) {
            mu_errbuf_set(&received.fault,
                          "its worker process cannot be started: %s; check the free memory and "
                          "the limits of muster-guard.service",
                          strerror(worker->error));
            worker->error = 0;
            return worker;
        }
    }
    return NULL;
}

bool
mu_disks_take_result(struct mu_disks *disks, struct mu_guard_disk_result *ret_result)
{
    struct worker *worker = NULL;
    struct epoll_event event;

    while (!worker && epoll_wait(disks->epoll_fd, &event, 1, 0) == 1) {
        worker = reply_receive(disks, event.data.u32);
    }
    if (!worker) {
        return false;
    }
    *ret_result = (struct mu_guard_disk_result){.number = worker->number, .sender = ""};
    worker->number = 0;
    if (received.fault.text[0] != '\0') {
        ret_result->fault = received.fault.text;
        return true;
    }
    memcpy(ret_result->uuid, received.header.uuid, sizeof(ret_result->uuid));
    ret_result->watchdog_ms = received.header.watchdog_s * INT64_C(1000);
    ret_result->msgwait_ms = received.header.msgwait_s * INT64_C(1000);
    ret_result->pill = received.own.pill;
    ret_result->sender = received.own.sender;
    ret_result->is_from_guard = received.own.is_from_guard;
    ret_result->rows = received.rows;
    ret_result->rows_count = received.rows_count;
    return true;
}
