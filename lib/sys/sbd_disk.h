/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SYS_SBD_DISK_H
#define MU_SYS_SBD_DISK_H

/* SBD disk: reads and writes the sectors of guard/sbd_format.h on a block device or a file.
 *
 * Every function can block for as long as the disk hangs. Each returns 0 or a negative
 * errno, and then puts cause and remedy in 'err', without the path of the disk.
 *
 * Invariant: no read comes from a cache, and a write that succeeds is on the disk. */

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/attr.h"
#include "base/errbuf.h"
#include "guard/sbd_format.h"

enum mu_sbd_disk_access {
    MU_SBD_DISK_READ,
    MU_SBD_DISK_WRITE,
    MU_SBD_DISK_EXCLUSIVE, /* To write; -EBUSY if the kernel uses the device. */
};

/* Callers only read the members. */
struct mu_sbd_disk {
    int fd; /* -1 while it is closed. */
    dev_t device;
    ino_t inode;
    uint32_t sector_size;
    uint64_t size;
    unsigned char *buffer;
    uint32_t scanned_count; /* The slots from this index on were free; 0: unknown. */

    /* As of the newest mu_sbd_disk_read(). */
    struct mu_sbd_header header;
    uint32_t slots_count;
    struct mu_sbd_slot slots[MU_SBD_SLOTS_MAX]; /* Those in use, in their order. */
};

struct mu_sbd_disk *mu_sbd_disk_new(void);

/* Null is accepted. */
void mu_sbd_disk_free(struct mu_sbd_disk *disk);

/* Closes what was open. -ENOSPC if the disk is too small. */
MU_NODISCARD int mu_sbd_disk_open(struct mu_sbd_disk *disk, const char *path,
                                  enum mu_sbd_disk_access access, struct mu_errbuf *err);

void mu_sbd_disk_close(struct mu_sbd_disk *disk);

/* Returns whether the disk is open and 'path' still leads to it. */
bool mu_sbd_disk_matches_path(const struct mu_sbd_disk *disk, const char *path);

/* Reads the header and the slots. -ENODATA without a header, -EPROTO with an unusable one. */
MU_NODISCARD int mu_sbd_disk_read(struct mu_sbd_disk *disk, struct mu_errbuf *err);

/* Returns the slot that sbd would take for 'name', as of the newest read; or null. */
const struct mu_sbd_slot *mu_sbd_disk_find_slot(const struct mu_sbd_disk *disk, const char *name);

/* Writes one sector of 'slot'. The disk must have been read. */
MU_NODISCARD int mu_sbd_disk_write_slot(struct mu_sbd_disk *disk, const struct mu_sbd_slot *slot,
                                        enum mu_sbd_part part, struct mu_errbuf *err);

/* Returns 1 if all the sectors that a format would erase are zero, else 0. */
MU_NODISCARD int mu_sbd_disk_is_blank(struct mu_sbd_disk *disk, struct mu_errbuf *err);

/* Erases all slots, writes 'header' with a new UUID, and reads the disk. */
MU_NODISCARD int mu_sbd_disk_format(struct mu_sbd_disk *disk, struct mu_sbd_header header,
                                    struct mu_errbuf *err);

#endif /* MU_SYS_SBD_DISK_H */
