/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "daemon/recorder/segment_store.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/text.h"
#include "sys/atomic_file.h"
#include "sys/segment_list.h"

enum {
    FILE_OVERHEAD = 4096,   /* A file occupies whole blocks of the disk. */
    FILES_COUNT_MAX = 4096, /* A search reads the header of each. */
};

void
mu_segment_store_close(struct mu_segment_store *store)
{
    if (store->encoder && store->fd >= 0) {
        (void)close(store->fd);
    }
    mu_segment_encoder_free(store->encoder);
    store->encoder = NULL;
}

/* Deletes the oldest files until 'size' more bytes fit. */
static int
prune(struct mu_segment_store *store, uint64_t size, struct mu_arena *arena)
{
    size_t open_count = store->fd >= 0 ? 1 : 0;
    mu_segment_files files;
    int rc = mu_segment_list_scan(store->directory, arena, &files);

    store->size = FILE_OVERHEAD;
    for (size_t i = 0; i < files.count; i++) {
        store->size += files.items[i].size + FILE_OVERHEAD;
        store->number = files.items[i].number;
    }
    for (size_t i = 0; rc == 0 && size < store->size_max && i + open_count < files.count; i++) {
        if (store->size + size <= store->size_max && files.count - i < FILES_COUNT_MAX) {
            break;
        }
        rc = unlink(files.items[i].path) < 0 ? -errno : 0;
        store->size -= files.items[i].size + FILE_OVERHEAD;
    }
    return rc == 0 && store->size + size > store->size_max ? -EFBIG : rc;
}

static int
check_disk(const struct mu_segment_store *store, uint64_t size)
{
    struct statvfs disk;
    struct stat about;

    if (store->fd >= 0 && fstat(store->fd, &about) == 0 && about.st_nlink == 0) {
        return -ENOENT; /* A user has deleted the open file. */
    }
    if ((store->fd < 0 && mkdir(store->directory, 0700) < 0 && errno != EEXIST) ||
        statvfs(store->directory, &disk) < 0) {
        return -errno;
    }
    return disk.f_blocks > 0 &&
                   (uint64_t)disk.f_bavail * disk.f_frsize < size + MU_SEGMENT_STORE_RESERVE
               ? -ENOSPC
               : 0;
}

static int
append(struct mu_segment_store *store, struct mu_span bytes, struct mu_arena *arena)
{
    const char *path = NULL;
    int rc = check_disk(store, bytes.size);

    if (rc == 0 && (store->fd < 0 || store->size + bytes.size > store->size_max)) {
        rc = prune(store, bytes.size, arena);
    }
    if (rc == 0 && store->fd < 0) {
        path = mu_text_make(arena, "%s/%s", store->directory,
                            mu_segment_list_file_name(arena, ++store->number));
        store->fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
        rc = store->fd < 0 ? -errno : 0;
    }
    if (rc < 0) {
        return rc;
    }
    store->size += bytes.size;
    rc = mu_atomic_file_write_all(store->fd, bytes);
    if (rc < 0 && path) { /* Otherwise the retries would displace the useful files. */
        (void)unlink(path);
    }
    return rc;
}

int
mu_segment_store_write(struct mu_segment_store *store, const struct mu_recorder_batch *batch)
{
    const struct mu_segment_block block = {batch->entries, batch->until_ms, batch->is_last};
    struct mu_arena arena;
    int rc;

    if (batch->is_first) {
        mu_segment_store_close(store);
        store->fd = -1;
        store->encoder = mu_segment_encoder_new(
            &(struct mu_segment_header){.start_ms = batch->start_ms, .version = PACKAGE_VERSION});
    }
    mu_arena_init(&arena, SIZE_MAX / 2);
    rc = append(store, mu_segment_encode_block(store->encoder, &block, &arena), &arena);
    mu_arena_done(&arena);
    if (rc == 0 && batch->wants_sync) {
        (void)fdatasync(store->fd); /* If it fails, a new file would be no safer. */
    }
    if (rc < 0 || batch->is_last) {
        mu_segment_store_close(store);
    }
    return rc;
}
