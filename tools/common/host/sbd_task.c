/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/host/sbd_task.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/panic.h"
#include "sys/sbd_disk.h"
#include "sys/spawn.h"

enum { TIMEOUT_MS = 30000, WATCH_MS = 1000 };

static int
heartbeats_watch(struct mu_sbd_disk *disk, struct mu_sbd_task_result *result)
{
    int r;

    (void)poll(NULL, 0, WATCH_MS);
    r = mu_sbd_disk_read(disk, &result->fault);
    for (uint32_t i = 0; r == 0 && i < result->slots_count; i++) {
        const struct mu_guard_heartbeat *before = &result->slots[i].heartbeat;
        const struct mu_sbd_slot *now = mu_sbd_disk_find_slot(disk, result->slots[i].name);

        result->is_beating[i] = now && (now->heartbeat.session != before->session ||
                                        now->heartbeat.counter != before->counter);
    }
    return r;
}

static int
mailbox_read_or_clear(struct mu_sbd_disk *disk, const struct mu_sbd_task *task,
                      struct mu_sbd_task_result *result)
{
    const struct mu_sbd_slot *slot = mu_sbd_disk_find_slot(disk, task->node);

    if (!slot) {
        mu_errbuf_set(&result->fault,
                      "it has no slot for node \"%s\"; see \"muster fence disk list\"", task->node);
        return -ENOENT;
    }
    result->pill = slot->pill;
    if (task->kind != MU_SBD_TASK_CLEAR || slot->pill == MU_GUARD_PILL_NONE) {
        return 0;
    }
    return mu_sbd_disk_write_slot(disk, &(struct mu_sbd_slot){.index = slot->index}, MU_SBD_MAILBOX,
                                  &result->fault);
}

static int
task_perform(struct mu_sbd_disk *disk, const struct mu_sbd_task *task,
             struct mu_sbd_task_result *result)
{
    static const enum mu_sbd_disk_access accesses[] = {[MU_SBD_TASK_READ] = MU_SBD_DISK_READ,
                                                       [MU_SBD_TASK_WATCH] = MU_SBD_DISK_READ,
                                                       [MU_SBD_TASK_INSPECT] =
                                                           MU_SBD_DISK_EXCLUSIVE,
                                                       [MU_SBD_TASK_FORMAT] = MU_SBD_DISK_EXCLUSIVE,
                                                       [MU_SBD_TASK_CLEAR] = MU_SBD_DISK_WRITE};
    struct mu_errbuf *err = &result->fault;
    int r = mu_sbd_disk_open(disk, task->path, accesses[task->kind], err);

    if (r < 0) {
        return r;
    }
    result->sector_size = disk->sector_size;
    r = task->kind == MU_SBD_TASK_FORMAT
            ? mu_sbd_disk_format(disk, mu_sbd_make_header(disk->sector_size, task->outage_ms), err)
            : mu_sbd_disk_read(disk, err);
    if (task->kind == MU_SBD_TASK_INSPECT && (r == -ENODATA || r == -EPROTO)) {
        r = mu_sbd_disk_is_blank(disk, err);
        result->is_blank = r > 0;
        return r;
    }
    if (r < 0) {
        return r;
    }
    result->has_header = true;
    result->header = disk->header;
    result->slots_count = disk->slots_count;
    memcpy(result->slots, disk->slots, disk->slots_count * sizeof(disk->slots[0]));
    if (task->kind == MU_SBD_TASK_WATCH && disk->slots_count > 0) {
        return heartbeats_watch(disk, result);
    }
    return task->node ? mailbox_read_or_clear(disk, task, result) : 0;
}

static MU_NORETURN void
child_run(const struct mu_sbd_task *task, struct mu_sbd_task_result *shared)
{
    struct mu_sbd_disk *disk = mu_sbd_disk_new();

    if (task_perform(disk, task, shared) >= 0) {
        shared->fault.text[0] = '\0';
    }
    mu_sbd_disk_free(disk);
    _exit(0);
}

const struct mu_sbd_task_result *
mu_sbd_task_run(struct mu_tool *tool, const struct mu_sbd_task *task)
{
    struct mu_sbd_task_result *result = mu_arena_new(&tool->arena, struct mu_sbd_task_result, 1);
    struct mu_sbd_task_result *shared =
        mmap(NULL, sizeof(*shared), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    int64_t timeout_ms = tool->timeout_ms > 0 ? tool->timeout_ms : TIMEOUT_MS;
    /* A child that hangs must not keep the pipes of the command open. */
    struct mu_spawn_worker worker = {
        .options = {.stdout_fd = MU_SPAWN_NULL, .stderr_fd = MU_SPAWN_NULL, .closes_fds = true}};
    int pair[2];
    pid_t pid;

    mu_assert(shared != MAP_FAILED);
    mu_assert(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) == 0);
    worker.options.kept_fd = pair[1];
    pid = mu_spawn_fork(&worker);
    if (pid == 0) {
        child_run(task, shared);
    }
    close(pair[1]);
    if (pid > 0 && poll(&(struct pollfd){.fd = pair[0], .events = POLLIN}, 1,
                        (int)(timeout_ms < INT_MAX / 2 ? timeout_ms + WATCH_MS : -1)) <= 0) {
        (void)kill(pid, SIGKILL);
        mu_errbuf_set(&result->fault, "timed out after %g s; check the storage and the kernel log",
                      (double)timeout_ms / 1000);
    } else if (mu_spawn_exit_status(mu_spawn_wait(pid, TIMEOUT_MS)) != 0) {
        mu_errbuf_set(&result->fault, "the process that accesses it has failed; try again");
    } else {
        *result = *shared;
    }
    close(pair[0]);
    (void)munmap(shared, sizeof(*shared));
    return result;
}
