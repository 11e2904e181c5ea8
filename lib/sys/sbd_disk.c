/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sys/sbd_disk.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <linux/magic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "base/array.h"
#include "base/panic.h"
#include "base/text.h"

enum { SECTOR_SIZE_MAX = 4096, BUFFER_SIZE = 8 * SECTOR_SIZE_MAX };

/* The sectors that are in the buffer, of a run that is read in order. */
struct window {
    uint32_t first;
    uint32_t count;
    uint32_t end; /* Of the run. */
};

struct mu_sbd_disk *
mu_sbd_disk_new(void)
{
    struct mu_sbd_disk *disk = malloc(sizeof(*disk)); /* Unused slots stay unmapped. */

    mu_assert(disk);
    memset(disk, 0, offsetof(struct mu_sbd_disk, slots));
    disk->fd = -1;
    disk->buffer = aligned_alloc(SECTOR_SIZE_MAX, BUFFER_SIZE);
    mu_assert(disk->buffer);
    return disk;
}

void
mu_sbd_disk_close(struct mu_sbd_disk *disk)
{
    if (disk->fd >= 0) {
        close(disk->fd);
    }
    disk->fd = -1;
    disk->scanned_count = 0;
    disk->slots_count = 0;
}

void
mu_sbd_disk_free(struct mu_sbd_disk *disk)
{
    if (disk) {
        mu_sbd_disk_close(disk);
        free(disk->buffer);
        free(disk);
    }
}

static int
open_error_explain(int error, struct mu_errbuf *err)
{
    if (error == ENOENT) {
        mu_errbuf_set(err, "it does not exist; check the path and the connection to the storage");
    } else if (error == EBUSY) {
        mu_errbuf_set(err, "it is mounted, or is part of a volume, RAID or multipath device; "
                           "specify an unused device");
    } else if (error == EACCES || error == EPERM) {
        mu_errbuf_set(err, "permission denied; only root can access it");
    } else {
        mu_errbuf_set(err, "it cannot be opened: %s; check the connection to the storage",
                      strerror(error));
    }
    return -error;
}

static int
direct_io_enable(const struct mu_sbd_disk *disk, bool is_file, struct mu_errbuf *err)
{
    struct statfs about;

    /* On tmpfs the cache is the medium. */
    if (fcntl(disk->fd, F_SETFL, O_DIRECT) == 0 ||
        (is_file && fstatfs(disk->fd, &about) == 0 && about.f_type == TMPFS_MAGIC)) {
        return 0;
    }
    mu_errbuf_set(err, "it does not support direct I/O; specify a block device");
    return -EINVAL;
}

/* A file has the sectors that its header states, or else the smallest that can be read. */
static uint32_t
file_sector_size(const struct mu_sbd_disk *disk)
{
    struct mu_sbd_header header;
    ssize_t size = pread(disk->fd, disk->buffer, MU_SBD_RECORD_SIZE, 0);

    if ((size < 0 && errno == EINVAL) ||
        (size == MU_SBD_RECORD_SIZE && mu_sbd_decode_header(disk->buffer, &header) == 0 &&
         header.sector_size == SECTOR_SIZE_MAX)) {
        return SECTOR_SIZE_MAX;
    }
    return MU_SBD_RECORD_SIZE;
}

static int
geometry_read(struct mu_sbd_disk *disk, struct mu_errbuf *err)
{
    struct stat about;
    int r;

    if (fstat(disk->fd, &about) < 0) {
        return open_error_explain(errno, err);
    }
    disk->device = about.st_dev;
    disk->inode = about.st_ino;
    r = direct_io_enable(disk, S_ISREG(about.st_mode), err);
    if (r < 0) {
        return r;
    }
    if (S_ISREG(about.st_mode)) {
        disk->size = (uint64_t)about.st_size;
        disk->sector_size = file_sector_size(disk);
    } else if (ioctl(disk->fd, BLKSSZGET, &disk->sector_size) < 0 ||
               ioctl(disk->fd, BLKGETSIZE64, &disk->size) < 0) {
        return open_error_explain(errno, err);
    }
    if (disk->sector_size < MU_SBD_RECORD_SIZE || disk->sector_size > SECTOR_SIZE_MAX) {
        mu_errbuf_set(err, "sectors of %u bytes are not supported; use a disk with 512 to 4096",
                      disk->sector_size);
        return -EINVAL;
    }
    if (disk->size < (uint64_t)MU_SBD_SECTORS_COUNT * disk->sector_size) {
        mu_errbuf_set(err,
                      "it is too small: it has %u KiB, and %d sectors of %u bytes need %u KiB; "
                      "enlarge it",
                      (unsigned)(disk->size >> 10), MU_SBD_SECTORS_COUNT, disk->sector_size,
                      (MU_SBD_SECTORS_COUNT * disk->sector_size) >> 10);
        return -ENOSPC;
    }
    return 0;
}

int
mu_sbd_disk_open(struct mu_sbd_disk *disk, const char *path, enum mu_sbd_disk_access access,
                 struct mu_errbuf *err)
{
    int flags = O_CLOEXEC | (access == MU_SBD_DISK_READ ? O_RDONLY : O_RDWR | O_DSYNC);
    struct stat about;
    int r;

    mu_sbd_disk_close(disk);
    if (stat(path, &about) < 0) {
        return open_error_explain(errno, err);
    }
    /* Merely opening another kind of device can have effects: it starts a watchdog. */
    if (!S_ISBLK(about.st_mode) && !S_ISREG(about.st_mode)) {
        mu_errbuf_set(err, "it is neither a block device nor a file; check the path");
        return -ENOTBLK;
    }
    if (access == MU_SBD_DISK_EXCLUSIVE && S_ISBLK(about.st_mode)) {
        flags |= O_EXCL;
    }
    disk->fd = open(path, flags);
    r = disk->fd < 0 ? open_error_explain(errno, err) : geometry_read(disk, err);
    if (r < 0) {
        mu_sbd_disk_close(disk);
    }
    return r;
}

bool
mu_sbd_disk_matches_path(const struct mu_sbd_disk *disk, const char *path)
{
    struct stat about;

    return disk->fd >= 0 && stat(path, &about) == 0 && about.st_dev == disk->device &&
           about.st_ino == disk->inode;
}

static int
sectors_transfer(const struct mu_sbd_disk *disk, bool is_write, uint32_t first, uint32_t count,
                 struct mu_errbuf *err)
{
    size_t size = (size_t)count * disk->sector_size;
    off_t offset = (off_t)first * disk->sector_size;
    ssize_t done = is_write ? pwrite(disk->fd, disk->buffer, size, offset)
                            : pread(disk->fd, disk->buffer, size, offset);

    if (done >= 0 && (size_t)done == size) {
        return 0;
    }
    mu_errbuf_set(err, "a %s failed: %s; check the storage and the kernel log",
                  is_write ? "write" : "read", done < 0 ? strerror(errno) : "the disk has shrunk");
    return -EIO;
}

/* Returns null after an error. */
static const unsigned char *
sector_get(const struct mu_sbd_disk *disk, struct window *window, uint32_t sector,
           struct mu_errbuf *err)
{
    if (sector >= window->first + window->count) {
        uint32_t count_max = BUFFER_SIZE / disk->sector_size;

        window->first = sector;
        window->count = window->end - sector < count_max ? window->end - sector : count_max;
        if (sectors_transfer(disk, false, sector, window->count, err) < 0) {
            return NULL;
        }
    }
    return disk->buffer + (size_t)(sector - window->first) * disk->sector_size;
}

static int
header_parse(struct mu_sbd_disk *disk, const unsigned char *sector, struct mu_errbuf *err)
{
    int r = mu_sbd_decode_header(sector, &disk->header);

    if (r == -ENODATA) {
        mu_errbuf_set(err, "it has no SBD header; check the path, or run \"muster fence disk "
                           "create\" on it");
    } else if (r < 0) {
        mu_errbuf_set(err, "its SBD header is not of version 2.1; run \"muster fence disk "
                           "create --force\" on it");
    } else if (disk->header.sector_size != disk->sector_size) {
        mu_errbuf_set(err,
                      "its SBD header is for sectors of %u bytes, but it has %u; run \"muster "
                      "fence disk create --force\" on it",
                      disk->header.sector_size, disk->sector_size);
        r = -EPROTO;
    }
    return r;
}

/* Reads the header, and the names and mailboxes of the first 'count' slots. */
static int
slots_read(struct mu_sbd_disk *disk, uint32_t count, struct mu_errbuf *err)
{
    struct window window = {.end = mu_sbd_slot_sector(count, MU_SBD_NAME)};
    const unsigned char *sector = sector_get(disk, &window, 0, err);
    int r = sector ? header_parse(disk, sector, err) : -EIO;

    disk->slots_count = 0;
    for (uint32_t i = 0; r == 0 && i < count && i < disk->header.slots_count; i++) {
        struct mu_sbd_slot slot = {.index = i};

        sector = sector_get(disk, &window, mu_sbd_slot_sector(i, MU_SBD_NAME), err);
        if (sector && mu_sbd_decode_slot(&disk->header, sector, MU_SBD_NAME, &slot)) {
            sector = sector_get(disk, &window, mu_sbd_slot_sector(i, MU_SBD_MAILBOX), err);
            if (sector) {
                (void)mu_sbd_decode_slot(&disk->header, sector, MU_SBD_MAILBOX, &slot);
                disk->slots[disk->slots_count++] = slot;
            }
        }
        r = sector ? 0 : -EIO;
    }
    return r;
}

/* Returns the index behind the last slot that is in use. */
static uint32_t
used_slots_end(const struct mu_sbd_disk *disk)
{
    return disk->slots_count == 0 ? 0 : disk->slots[disk->slots_count - 1].index + 1;
}

static int
heartbeats_read(struct mu_sbd_disk *disk, struct mu_errbuf *err)
{
    struct window window = {.end = mu_sbd_slot_sector(used_slots_end(disk), MU_SBD_HEARTBEAT)};

    for (uint32_t i = 0; i < disk->slots_count; i++) {
        struct mu_sbd_slot *slot = &disk->slots[i];
        const unsigned char *sector =
            sector_get(disk, &window, mu_sbd_slot_sector(slot->index, MU_SBD_HEARTBEAT), err);

        if (!sector) {
            return -EIO;
        }
        (void)mu_sbd_decode_slot(&disk->header, sector, MU_SBD_HEARTBEAT, slot);
    }
    return 0;
}

/* Slots are allocated in order and never freed. So after one complete scan it is enough to
 * read one slot more than are in use. */
int
mu_sbd_disk_read(struct mu_sbd_disk *disk, struct mu_errbuf *err)
{
    bool is_partial = disk->scanned_count != 0 && disk->scanned_count < MU_SBD_SLOTS_MAX;
    int r = slots_read(disk, is_partial ? disk->scanned_count : MU_SBD_SLOTS_MAX, err);

    if (r == 0 && is_partial && used_slots_end(disk) == disk->scanned_count) {
        r = slots_read(disk, MU_SBD_SLOTS_MAX, err);
    }
    if (r == 0) {
        disk->scanned_count = used_slots_end(disk) + 1;
        r = heartbeats_read(disk, err);
    }
    if (r < 0) {
        disk->slots_count = 0;
    }
    return r;
}

const struct mu_sbd_slot *
mu_sbd_disk_find_slot(const struct mu_sbd_disk *disk, const char *name)
{
    return MU_FIND(slot, disk->slots, disk->slots_count, mu_text_casecmp(slot->name, name) == 0);
}

int
mu_sbd_disk_write_slot(struct mu_sbd_disk *disk, const struct mu_sbd_slot *slot,
                       enum mu_sbd_part part, struct mu_errbuf *err)
{
    mu_assert(slot->index < disk->header.slots_count);
    memset(disk->buffer, 0, disk->sector_size);
    mu_sbd_encode_slot(&disk->header, slot, part, disk->buffer);
    return sectors_transfer(disk, true, mu_sbd_slot_sector(slot->index, part), 1, err);
}

int
mu_sbd_disk_is_blank(struct mu_sbd_disk *disk, struct mu_errbuf *err)
{
    struct window window = {.end = MU_SBD_SECTORS_COUNT};

    for (uint32_t i = 0; i < MU_SBD_SECTORS_COUNT; i++) {
        const unsigned char *sector = sector_get(disk, &window, i, err);

        if (!sector) {
            return -EIO;
        }
        if (sector[0] != 0 || memcmp(sector, sector + 1, disk->sector_size - 1) != 0) {
            return 0;
        }
    }
    return 1;
}

int
mu_sbd_disk_format(struct mu_sbd_disk *disk, struct mu_sbd_header header, struct mu_errbuf *err)
{
    uint32_t step = BUFFER_SIZE / disk->sector_size;
    int r = 0;

    mu_assert(getrandom(header.uuid, sizeof(header.uuid), 0) == sizeof(header.uuid));
    header.uuid[6] = (uint8_t)((header.uuid[6] & 0x0f) | 0x40); /* RFC 4122, version 4. */
    header.uuid[8] = (uint8_t)((header.uuid[8] & 0x3f) | 0x80);
    memset(disk->buffer, 0, BUFFER_SIZE);
    for (uint32_t at = 0; r == 0 && at < MU_SBD_SECTORS_COUNT; at += step) {
        uint32_t left = MU_SBD_SECTORS_COUNT - at;

        r = sectors_transfer(disk, true, at, left < step ? left : step, err);
    }
    /* The header comes last, so that an interrupted run leaves no usable disk. */
    mu_sbd_encode_header(&header, disk->buffer);
    r = r < 0 ? r : sectors_transfer(disk, true, 0, 1, err);
    disk->scanned_count = 0;
    return r < 0 ? r : mu_sbd_disk_read(disk, err);
}
