/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A slot of a map: connects to the client, and runs the tasks that it sends, one at a time. */

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <inttypes.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text.h"
#include "job/placeholder.h"
#include "job/spec.h"
#include "sys/atomic_file.h"
#include "sys/spawn.h"
#include "tools/task/relay.h"
#include "tools/task/task.h"

enum {
    SCRATCH_SIZE_MAX = 256 << 20,
    WALK_FDS = 16,
    CONTINUE = -1,
    /* A client that runs closes an idle slot earlier; a suspended one must not keep the node. */
    IDLE_MS = MU_TASK_SLOT_MS + 10000,
};

struct slot {
    struct mu_task *task;
    struct mu_task_channel *channel;
    struct mu_arena scratch;
    const char *cgroup;       /* Or null. */
    char directory[PATH_MAX]; /* For the files that the client sends; empty until the first. */
};

static int
connection_loss_report(const struct slot *slot)
{
    return mu_task_report(slot->task, MU_JOB_STOPPED, "the connection to the client has ended");
}

static int
task_run(struct slot *slot, const struct mu_task_frame *frame)
{
    const bool has_input = frame->type == MU_TASK_RUN_PIPE;
    const struct mu_placeholder_values values = {
        .number = frame->number,
        .input = has_input ? NULL
                           : mu_arena_strndup(&slot->scratch, (const char *)frame->data.data,
                                              frame->data.size)};
    const char *index = mu_text_make(&slot->scratch, "%" PRIu64, frame->number);
    bool is_open;

    (void)setenv("MUSTER_JOB_TASK", index, 1);
    (void)setenv("MUSTER_JOB_PART", index, 1);
    is_open = mu_task_relay_run(&(struct mu_task_relay){
        .channel = slot->channel,
        .argv = mu_placeholder_expand_command(slot->task->command, &values, &slot->scratch),
        .has_input = has_input,
        .kills_leftovers = true,
        .cgroup = slot->cgroup,
        .limit_ms = frame->value});
    mu_arena_reset(&slot->scratch);
    return is_open ? CONTINUE : connection_loss_report(slot);
}

/* Returns a descriptor or a negative errno. */
static int
file_create(struct slot *slot, const char *name, mode_t mode)
{
    const char *base = mu_task_get_text("TMPDIR");
    int fd;

    if (!slot->directory[0]) {
        (void)mu_text_format(slot->directory, sizeof(slot->directory), "%s/muster-map.XXXXXX",
                             base[0] == '/' ? base : "/var/tmp");
        if (!mkdtemp(slot->directory)) {
            slot->directory[0] = '\0';
            return -errno;
        }
        if (chdir(slot->directory) < 0) {
            return -errno;
        }
    }
    fd = strchr(name, '/') ? -1 : open(name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
    return fd < 0 ? -errno : fd;
}

static int
file_receive(struct slot *slot, const struct mu_task_frame *header)
{
    const char *name =
        mu_arena_strndup(&slot->task->arena, (const char *)header->data.data, header->data.size);
    const int fd = file_create(slot, name, (mode_t)header->value & S_IRWXU);
    struct mu_task_frame frame = {.data.size = 1};
    int error = fd < 0 ? fd : 0;
    bool is_open = true;

    while (is_open && error == 0 && frame.data.size > 0) {
        is_open =
            mu_task_channel_send(slot->channel, &(struct mu_task_frame){.type = MU_TASK_READ}) &&
            mu_task_channel_receive(slot->channel, &frame) && frame.type == MU_TASK_DATA;
        error = is_open ? mu_atomic_file_write_all(fd, frame.data) : 0;
    }
    if (fd >= 0 && close(fd) < 0 && error == 0) {
        error = -errno;
    }
    if (error < 0) {
        return mu_task_report(slot->task, MU_JOB_REFUSED,
                              "cannot store the file \"%.64s\": %s; set TMPDIR with --env", name,
                              strerror(-error));
    }
    return is_open && mu_task_channel_send(slot->channel,
                                           &(struct mu_task_frame){.type = MU_TASK_EXIT})
               ? CONTINUE
               : connection_loss_report(slot);
}

static int
close_handle(const struct slot *slot, const struct mu_task_frame *frame)
{
    slot->task->has_failed = frame->value >= MU_TASK_CLOSE_MOVE;
    switch ((enum mu_task_close)frame->value) {
    case MU_TASK_CLOSE_MOVE:
        return mu_task_report(slot->task, MU_JOB_STOPPED, "a task has failed with exit status %d",
                              (int)frame->number);
    case MU_TASK_CLOSE_DONE:
        return (int)(frame->number & 0xff);
    case MU_TASK_CLOSE_REFUSE:
        return mu_task_report(
            slot->task, MU_JOB_REFUSED,
            "the tasks of the map have kept failing on this node, last with exit status %d",
            (int)frame->number);
    case MU_TASK_CLOSE_YIELD:
        break;
    }
    return mu_task_report(slot->task, MU_JOB_STOPPED, "the slot has made room for other jobs");
}

/* Returns an exit status, or CONTINUE. */
static int
frame_handle(struct slot *slot)
{
    struct pollfd ready = {.fd = mu_task_channel_get_fd(slot->channel), .events = POLLIN};
    struct mu_task_frame frame;

    if (!mu_task_channel_has_frame(slot->channel) && poll(&ready, 1, IDLE_MS) == 0) {
        return close_handle(slot, &(struct mu_task_frame){.value = MU_TASK_CLOSE_YIELD});
    }
    if (!mu_task_channel_receive(slot->channel, &frame)) {
        return connection_loss_report(slot);
    }
    if (frame.type == MU_TASK_RUN || frame.type == MU_TASK_RUN_PIPE) {
        return task_run(slot, &frame);
    }
    if (frame.type == MU_TASK_FILE) {
        return file_receive(slot, &frame);
    }
    /* Input can still arrive for a command that has exited without reading all of it. */
    return frame.type == MU_TASK_CLOSE ? close_handle(slot, &frame) : CONTINUE;
}

/* Tasks can leave directories that nobody may write to, as Go's module cache has them. */
static int
directory_unlock(const char *path, const struct stat *status, int type, struct FTW *walk)
{
    (void)status;
    (void)walk;
    if (type == FTW_D || type == FTW_DNR) {
        (void)chmod(path, S_IRWXU);
    }
    return 0;
}

static int
entry_remove(const char *path, const struct stat *status, int type, struct FTW *walk)
{
    (void)status;
    (void)type;
    (void)walk;
    (void)remove(path);
    return 0;
}

int
mu_task_run_slot(struct mu_task *task)
{
    static struct slot slot;
    size_t count;
    const char **client = mu_task_get_list(task, MU_TASK_CLIENT_VARIABLE, " ", &count);
    const struct mu_task_ports port = {
        mu_task_get_number(MU_TASK_CLIENT_VARIABLE) - MU_TASK_PORT_FIRST, 1};
    const struct mu_task_frame hello = {.type = MU_TASK_HELLO,
                                        .number = mu_task_get_number(MU_JOB_RUN_VARIABLE)};
    int status = mu_task_channel_connect(client + (count > 0), port, &task->key, &slot.channel);

    slot.task = task;

    /* A client that is suspended does not answer, and no other node would do better. */
    if (status < 0) {
        return mu_task_report(task, status == -EPIPE ? MU_JOB_STOPPED : MU_JOB_REFUSED,
                              "cannot reach \"muster job map\" at %s: %s",
                              count > 1 ? client[1] : "",
                              status == -EPIPE ? "it does not answer, and might be suspended"
                                               : mu_task_channel_describe_error(status));
    }
    mu_arena_init(&slot.scratch, SCRATCH_SIZE_MAX);
    mu_task_relay_catch_termination(slot.channel);
    (void)prctl(PR_SET_CHILD_SUBREAPER, 1);
    if (*mu_task_get_text(MU_JOB_CGROUP_VARIABLE)) {
        slot.cgroup = mu_arena_strdup(&task->arena, mu_task_get_text(MU_JOB_CGROUP_VARIABLE));
    }
    (void)unsetenv(MU_JOB_CGROUP_VARIABLE);
    /* They describe the slots, not the tasks. */
    (void)unsetenv("MUSTER_JOB_PARTS");
    (void)unsetenv("MUSTER_JOB_TRY");
    (void)unsetenv(MU_JOB_KEY_VARIABLE);
    status = mu_task_channel_send(slot.channel, &hello) ? CONTINUE : connection_loss_report(&slot);
    while (status == CONTINUE) {
        status = frame_handle(&slot);
    }
    if (slot.directory[0]) {
        (void)nftw(slot.directory, directory_unlock, WALK_FDS, FTW_PHYS | FTW_MOUNT);
        (void)nftw(slot.directory, entry_remove, WALK_FDS, FTW_DEPTH | FTW_PHYS | FTW_MOUNT);
    }
    mu_task_channel_free(slot.channel);
    mu_arena_done(&slot.scratch);
    return status;
}
