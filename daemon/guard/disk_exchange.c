/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/guard/disk_exchange.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/panic.h"
#include "base/text.h"
#include "sys/sbd_disk.h"

enum {
    IDLE_S = 10,        /* Without requests the disk is no longer configured: close it. */
    SETTLE_MS = 50,     /* Between the claim of a slot and its check. */
    TRIES_MAX = 20,     /* To claim a slot, or to lock it. */
    REOPEN_FAULTS = 25, /* Not after each fault, because udev probes a disk after a close. */
};

struct worker {
    int fd;
    struct mu_sbd_disk *disk;
    uint32_t faults_count; /* In a row. */
    bool has_slot;         /* The newest exchange succeeded, with the slot 'reply.own'. */
    bool is_locked;
    struct mu_disk_exchange_request request;
    struct mu_disk_exchange_reply reply;
};

/* Reads the disk, and refuses one that another cluster uses. */
static int
disk_read(struct worker *worker, struct mu_errbuf *err)
{
    const struct mu_sbd_disk *disk = worker->disk;
    int r = mu_sbd_disk_read(worker->disk, err);

    for (uint32_t i = 0; r == 0 && i < disk->slots_count; i++) {
        const struct mu_sbd_slot *slot = &disk->slots[i];

        if (slot->heartbeat_state == MU_SBD_HEARTBEAT_VALID &&
            slot->cluster != worker->request.cluster) {
            mu_errbuf_set(err,
                          "it has a heartbeat of node \"%s\" of another cluster; use another "
                          "disk or, if that cluster is gone, run \"muster fence disk create "
                          "--force\" on it",
                          slot->name);
            r = -EXDEV;
        }
    }
    return r;
}

/* Like sbd, claims the first free slot; of simultaneous claims the last one stays. sbd then
 * waits for seconds. That is not needed here, because each exchange checks the slot again,
 * and a heartbeat in a slot with another name does not count. */
static int
slot_allocate(struct worker *worker, struct mu_errbuf *err)
{
    struct mu_sbd_disk *disk = worker->disk;

    for (int tries = 0; tries < TRIES_MAX; tries++) {
        struct mu_sbd_slot claim = {0};
        const struct mu_sbd_slot *own;
        int r = disk_read(worker, err);

        if (r < 0) {
            return r;
        }
        own = mu_sbd_disk_find_slot(disk, worker->request.node);
        if (own) {
            worker->reply.own = *own;
            return 0;
        }
        while (claim.index < disk->slots_count && disk->slots[claim.index].index == claim.index) {
            claim.index++;
        }
        if (claim.index >= disk->header.slots_count) {
            mu_errbuf_set(err,
                          "all of its %u slots are in use; run \"muster fence disk create "
                          "--force\" on it",
                          disk->header.slots_count);
            return -ENOSPC;
        }
        memcpy(claim.name, worker->request.node, sizeof(claim.name));
        r = mu_sbd_disk_write_slot(disk, &claim, MU_SBD_NAME, err);
        if (r < 0) {
            return r;
        }
        (void)poll(NULL, 0, SETTLE_MS);
    }
    mu_errbuf_set(err, "it does not keep the name of this node in a slot; check the storage");
    return -EIO;
}

/* The worker of an earlier guard can still hang in a write, which would replace a newer
 * heartbeat. It holds this lock until it exits. The byte stands for the node, and need not
 * exist; the nodes of a lab share a kernel. */
static int
heartbeat_lock(struct worker *worker, struct mu_errbuf *err)
{
    struct flock lock = {.l_type = F_WRLCK,
                         .l_whence = SEEK_SET,
                         .l_start = worker->request.heartbeat.node_id & INT32_MAX,
                         .l_len = 1};
    struct pollfd guard = {.fd = worker->fd};

    for (int tries = 0; !worker->is_locked && tries < TRIES_MAX; tries++) {
        worker->is_locked = fcntl(worker->disk->fd, F_OFD_SETLK, &lock) == 0;
        if (poll(&guard, 1, worker->is_locked ? 0 : SETTLE_MS) > 0) {
            _exit(0); /* This is the earlier worker. */
        }
    }
    if (!worker->is_locked) {
        mu_errbuf_set(err, "the disk worker of an earlier muster-guard still waits for it; "
                           "check the storage and the kernel log");
        return -EBUSY;
    }
    return 0;
}

static int
poison_pills_write(struct worker *worker, struct mu_errbuf *err)
{
    const struct mu_disk_exchange_request *request = &worker->request;
    int r = 0;

    for (uint32_t i = 0; r == 0 && i < request->pills_count; i++) {
        const struct mu_sbd_slot *target =
            mu_sbd_disk_find_slot(worker->disk, request->pills[i].node);
        struct mu_sbd_slot mail = {.pill = request->pills[i].pill, .is_from_guard = true};

        /* A node without a slot has no heartbeat, so this disk proves nothing about it. */
        if (target) {
            mail.index = target->index;
            memcpy(mail.sender, request->node, sizeof(mail.sender));
            r = mu_sbd_disk_write_slot(worker->disk, &mail, MU_SBD_MAILBOX, err);
        }
    }
    return r;
}

static int
heartbeat_write(struct worker *worker, struct mu_errbuf *err)
{
    struct mu_sbd_disk *disk = worker->disk;
    struct mu_sbd_slot own = worker->reply.own;
    int r = heartbeat_lock(worker, err);

    own.heartbeat_state = MU_SBD_HEARTBEAT_VALID;
    own.cluster = worker->request.cluster;
    own.heartbeat = worker->request.heartbeat;
    r = r < 0 ? r : mu_sbd_disk_write_slot(disk, &own, MU_SBD_HEARTBEAT, err);

    /* With a second heartbeat, under its former name, this node could not be fenced. */
    for (uint32_t i = 0; r == 0 && i < disk->slots_count; i++) {
        const struct mu_sbd_slot *slot = &disk->slots[i];

        if (slot->index != own.index && slot->heartbeat_state == MU_SBD_HEARTBEAT_VALID &&
            slot->heartbeat.node_id == own.heartbeat.node_id) {
            r = mu_sbd_disk_write_slot(disk, &(struct mu_sbd_slot){.index = slot->index},
                                       MU_SBD_HEARTBEAT, err);
        }
    }
    return r;
}

/* Returns -EAGAIN if the slot or the heartbeat is not there afterwards. */
static int
slots_write_and_read(struct worker *worker, struct mu_errbuf *err)
{
    const struct mu_disk_exchange_request *request = &worker->request;
    const struct mu_sbd_slot *own;
    int r = worker->has_slot ? 0 : slot_allocate(worker, err);

    worker->has_slot = false;
    if (r == 0 && request->has_heartbeat) {
        r = heartbeat_write(worker, err);
    }
    if (r == 0 && request->clears_mailbox) {
        r = mu_sbd_disk_write_slot(worker->disk,
                                   &(struct mu_sbd_slot){.index = worker->reply.own.index},
                                   MU_SBD_MAILBOX, err);
    }
    r = r < 0 ? r : poison_pills_write(worker, err);
    r = r < 0 ? r : disk_read(worker, err);
    if (r < 0) {
        return r;
    }
    own = mu_sbd_disk_find_slot(worker->disk, request->node);
    if (!own || own->index != worker->reply.own.index ||
        (request->has_heartbeat && (own->heartbeat_state != MU_SBD_HEARTBEAT_VALID ||
                                    own->heartbeat.session != request->heartbeat.session ||
                                    own->heartbeat.counter != request->heartbeat.counter))) {
        mu_errbuf_set(err, "it does not return the heartbeat that was written; check the "
                           "storage, and that no other machine has this node's name");
        return -EAGAIN;
    }
    worker->reply.own = *own;
    worker->has_slot = true;
    return 0;
}

static void
disk_close(struct worker *worker)
{
    mu_sbd_disk_close(worker->disk);
    worker->has_slot = false;
    worker->is_locked = false;
    worker->faults_count = 0;
}

static int
request_perform(struct worker *worker, struct mu_errbuf *err)
{
    const struct mu_disk_exchange_request *request = &worker->request;
    int r;

    if (worker->faults_count >= REOPEN_FAULTS ||
        !mu_sbd_disk_matches_path(worker->disk, request->path)) {
        disk_close(worker);
        r = mu_sbd_disk_open(worker->disk, request->path, MU_SBD_DISK_WRITE, err);
        if (r < 0) {
            return r;
        }
    }
    if (mu_text_casecmp(worker->reply.own.name, request->node) != 0) {
        worker->has_slot = false;
    }
    r = slots_write_and_read(worker, err);
    /* Another node has won the slot, or the disk was formatted. */
    for (int tries = 0; r == -EAGAIN && tries < 2; tries++) {
        r = slots_write_and_read(worker, err);
    }
    worker->faults_count = r < 0 ? worker->faults_count + 1 : 0;
    return r;
}

/* Returns the size of the reply. */
static size_t
reply_make(struct worker *worker)
{
    struct mu_disk_exchange_reply *reply = &worker->reply;
    const struct mu_sbd_disk *disk = worker->disk;

    reply->rows_count = 0;
    if (request_perform(worker, &reply->fault) == 0) {
        reply->fault.text[0] = '\0';
        reply->header = disk->header;
        for (uint32_t i = 0; i < disk->slots_count; i++) {
            if (disk->slots[i].heartbeat_state == MU_SBD_HEARTBEAT_VALID) {
                reply->rows[reply->rows_count++] =
                    (struct mu_guard_disk_row){disk->slots[i].heartbeat, disk->slots[i].pill};
            }
        }
    }
    return offsetof(struct mu_disk_exchange_reply, rows) +
           reply->rows_count * sizeof(reply->rows[0]);
}

void
mu_disk_exchange_serve(int fd)
{
    static struct worker worker;
    const struct timeval idle = {.tv_sec = IDLE_S};

    worker.fd = fd;
    worker.disk = mu_sbd_disk_new();
    (void)setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &idle, sizeof(idle));
    for (;;) {
        ssize_t size = recv(fd, &worker.request, sizeof(worker.request), 0);

        if (size < 0 && (errno == EAGAIN || errno == EINTR)) {
            disk_close(&worker);
        } else if (size <= 0 || send(fd, &worker.reply, reply_make(&worker), MSG_NOSIGNAL) < 0) {
            _exit(0);
        }
    }
}
