/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/data/disk.h"

#include <errno.h>
#include <linux/loop.h>
#include <linux/major.h>
#include <poll.h>
#include <stdalign.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "agents/volume/layout.h"
#include "base/array.h"
#include "sys/file_io.h"

enum {
    BUSY_TRIES = 10,
    BUSY_MS = 100,
    BLOCK_BYTES = 4096,
    TOKEN_OFFSET = 1 << 20,
    BLKID_NOTHING = 2,
    BYTES_PER_INODE = 16384
};

static alignas(BLOCK_BYTES) char block[BLOCK_BYTES];

static const char *
attribute_read(struct mu_data_task *task, dev_t device, const char *name)
{
    char text[256] = "";

    (void)mu_file_read(
        mu_text_make(task->arena, "/sys/dev/block/%u:%u/%s", major(device), minor(device), name), 0,
        text, sizeof(text) - 1);
    return mu_arena_strndup(task->arena, text, strcspn(text, "\n"));
}

/* Serial numbers and the UUIDs of LVM do not count, because cloned machines have equal ones. */
static bool
is_unique(const char *text)
{
    static const char *const schemes[] = {"naa.", "eui.", "uuid.", "mpath-"};

    return MU_ANY(scheme, schemes, MU_COUNT(schemes), strstr(text, *scheme) != NULL);
}

static const char *
identity_find(struct mu_data_task *task, int fd, dev_t device)
{
    static const char *const names[] = {"wwid", "device/wwid", "dm/uuid", "../wwid",
                                        "../device/wwid"};
    struct loop_info64 loop = {0};

    if (major(device) == LOOP_MAJOR && ioctl(fd, LOOP_GET_STATUS64, &loop) == 0) {
        mu_field_set(task->reply, "loop", json_true());
        return mu_text_make(task->arena, "loop %llu %llu", (unsigned long long)loop.lo_device,
                            (unsigned long long)loop.lo_inode);
    }
    for (size_t i = 0; i < MU_COUNT(names); i++) {
        const char *text = attribute_read(task, device, names[i]);

        if (is_unique(text)) {
            return mu_text_make(task->arena, "%s %s", text,
                                attribute_read(task, device, "partition"));
        }
    }
    return NULL;
}

static bool
signature_read(struct mu_data_task *task, const char *path)
{
    char *output;
    const int status =
        mu_data_capture(task, (const char *[]){"blkid", "-p", "-o", "export", path, NULL}, &output);

    /* With several signatures, as on a mirror, blkid names none. */
    if (status != 0 && (status != BLKID_NOTHING || *output)) {
        mu_field_set(task->reply, "signature", json_string("ambiguous"));
    }
    if (status < 0) {
        return mu_data_fail(task, "blkid failed: %s", output);
    }
    for (char *value; (value = strsep(&output, "\n"));) {
        const char *name = strsep(&value, "=");

        if (mu_text_equal(name, "TYPE") || mu_text_equal(name, "PTTYPE")) {
            mu_field_set(task->reply, "signature", json_string(value));
        } else if (mu_text_equal(name, "UUID")) {
            mu_field_set(task->reply, "uuid", json_string(value));
        }
    }
    return true;
}

static bool
device_inspect(struct mu_data_task *task, const char *path)
{
    static const char sbd_magic[] = "SBD_SBD_"; /* blkid does not detect it. */
    /* An exclusive open could disturb a mount that the cluster has just begun. */
    const int exclusive = mu_field_is_true(task->request, "configured") ? 0 : O_EXCL;
    struct stat status;
    bool is_read;
    int fd;

    if (stat(path, &status) < 0 || !S_ISBLK(status.st_mode)) {
        return mu_data_fail(
            task,
            "block device \"%s\" not found; it must have this path on every node of the service (see --nodes)",
            path);
    }
    fd = open(path, O_RDONLY | O_DIRECT | O_CLOEXEC | exclusive);
    /* Other programs that test the device hold it for a moment. */
    for (int i = 0; fd < 0 && errno == EBUSY && i < BUSY_TRIES; i++) {
        (void)poll(NULL, 0, BUSY_MS);
        fd = open(path, O_RDONLY | O_DIRECT | O_CLOEXEC | exclusive);
    }
    if (fd < 0 && errno == EBUSY) {
        mu_field_set(task->reply, "busy", json_true());
        fd = open(path, O_RDONLY | O_DIRECT | O_CLOEXEC);
    }
    if (fd < 0) {
        return mu_data_check(task, fd, "open", path);
    }
    is_read = mu_data_check(task, read(fd, block, sizeof(block)), "read", path);
    if (memcmp(block, sbd_magic, strlen(sbd_magic)) == 0) {
        mu_field_set(task->reply, "signature", json_string("sbd"));
    }
    mu_field_set(task->reply, "disk_size", json_integer(lseek(fd, 0, SEEK_END)));
    mu_field_set(task->reply, "identity", json_string(identity_find(task, fd, status.st_rdev)));
    (void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED); /* Another node might have written it. */
    (void)close(fd);
    return is_read && signature_read(task, path);
}

bool
mu_data_inspect_disk(struct mu_data_task *task)
{
    return device_inspect(task, mu_data_get_text(task, "disk"));
}

static bool
emptiness_check(struct mu_data_task *task, const char *path)
{
    return (!mu_field_text(task->reply, "signature") && !mu_field_is_true(task->reply, "busy")) ||
           mu_data_fail(
               task,
               "device \"%s\" is in use or not empty, and was left unchanged; see \"Recovering the data\" in muster-protect(8)",
               path);
}

static bool
block_transfer(struct mu_data_task *task, bool is_write)
{
    const char *path = mu_data_get_text(task, "disk");
    const int fd =
        open(path, (is_write ? O_WRONLY | O_SYNC | O_EXCL : O_RDONLY) | O_DIRECT | O_CLOEXEC);
    bool is_done;

    if (fd < 0) {
        return mu_data_check(task, fd, "open", path);
    }
    is_done =
        is_write
            ? mu_data_check(task, pwrite(fd, block, sizeof(block), TOKEN_OFFSET), "write", path)
            : mu_data_check(task, pread(fd, block, sizeof(block), TOKEN_OFFSET), "read", path);
    (void)close(fd);
    return is_done;
}

bool
mu_data_write_token(struct mu_data_task *task)
{
    if (!mu_data_inspect_disk(task)) {
        return false;
    }
    if (mu_field_text_equals(task->reply, "uuid", mu_data_get_text(task, "uuid"))) {
        return true;
    }
    if (!emptiness_check(task, mu_data_get_text(task, "disk")) || !block_transfer(task, false)) {
        return false;
    }
    (void)mu_text_format(block, sizeof(block), "%s", mu_data_get_text(task, "uuid"));
    return block_transfer(task, true);
}

bool
mu_data_read_token(struct mu_data_task *task)
{
    const char *uuid = mu_data_get_text(task, "uuid");
    const bool is_read = mu_data_inspect_disk(task) && block_transfer(task, false);

    mu_field_set(task->reply, "has_token",
                 json_boolean(strncmp(block, uuid, sizeof(block)) == 0 ||
                              mu_field_text_equals(task->reply, "uuid", uuid)));
    return is_read;
}

/* mke2fs writes the superblock last, so an interrupted run leaves no signature. */
bool
mu_data_format_disk(struct mu_data_task *task)
{
    const char *path = mu_data_get_text(task, "path");
    const char *uuid = mu_data_get_text(task, "uuid");
    const int64_t needed = 2 * mu_field_number(task->request, "files");
    int64_t usual;

    if (!device_inspect(task, path)) {
        return false;
    }
    usual = mu_field_number(task->reply, "disk_size") / BYTES_PER_INODE;
    return mu_field_text_equals(task->reply, "uuid", uuid) ||
           (emptiness_check(task, path) &&
            MU_DATA_RUN(
                task, "mke2fs", "-q", "-t", MU_VOLUME_TYPE, "-b4096", "-I256", "-m1", "-Enodiscard",
                "-U", uuid, "-N",
                mu_text_make(task->arena, "%lld", (long long)(needed > usual ? needed : usual)),
                path));
}
