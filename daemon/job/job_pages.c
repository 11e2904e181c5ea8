/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/job/job_pages.h"

#include <fcntl.h>
#include <stdbool.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text.h"
#include "sys/cgroup.h"

#ifndef MADV_POPULATE_READ
#define MADV_POPULATE_READ 22 /* The C library defines it since version 2.35. */
#endif

/* The fields of an entry of /proc/self/pagemap; see proc(5). */
#define ENTRY_PRESENT (UINT64_C(1) << 63)
#define ENTRY_FRAME ((UINT64_C(1) << 55) - 1)

enum { CHUNK_PAGES_COUNT = 256 };

struct scan {
    int fd;
    int frames_fd;
    int cgroups_fd;
    int64_t page_size;
    uint64_t cgroup_inode;
    uint64_t task_inode; /* Of the child in which a job with a CPU limit runs, or 0. */
    bool is_sparse;
    int64_t data_offset; /* The result of the last search for data. */
    struct mu_job_pages pages;
};

static uint64_t
find_inode(const char *directory, const char *name)
{
    char path[MU_CGROUP_PATH_SIZE];
    struct stat status;

    return mu_text_format(path, sizeof(path), "%s/%s", directory, name) && stat(path, &status) == 0
               ? status.st_ino
               : 0;
}

static uint64_t
read_entry(int fd, uint64_t index)
{
    uint64_t entry = 0;

    (void)!pread(fd, &entry, sizeof(entry), (off_t)(index * sizeof(entry)));
    return entry;
}

/* Returns the inode of the page's cgroup, or 0. Unlike a read, madvise(2) raises no SIGBUS if the
 * file has shrunk. */
static uint64_t
find_owner(const struct scan *scan, char *page)
{
    const size_t size = (size_t)scan->page_size;
    const uint64_t entry = size > 0 && madvise(page, size, MADV_POPULATE_READ) == 0
                               ? read_entry(scan->frames_fd, (uintptr_t)page / size)
                               : 0;

    return (entry & ENTRY_PRESENT) && (entry & ENTRY_FRAME)
               ? read_entry(scan->cgroups_fd, entry & ENTRY_FRAME)
               : 0;
}

static int64_t
find_data(struct scan *scan, int64_t offset)
{
    if (scan->data_offset < offset) {
        const off_t found = lseek(scan->fd, (off_t)offset, SEEK_DATA);

        scan->data_offset = found < 0 ? INT64_MAX : found;
    }
    return scan->data_offset;
}

/* A fault on a hole or on swap could charge the page to the caller, who is in the job's cgroup.
 * A page that fallocate(2) has reserved looks like a hole, but its file is not sparse. */
static void
scan_chunk(struct scan *scan, int64_t offset)
{
    const size_t size = (size_t)scan->page_size * CHUNK_PAGES_COUNT;
    char *chunk = mmap(NULL, size, PROT_READ, MAP_SHARED, scan->fd, (off_t)offset);
    unsigned char resident[CHUNK_PAGES_COUNT] = {0};

    if (chunk == MAP_FAILED) {
        return;
    }
    (void)mincore(chunk, size, resident);
    for (int64_t i = 0; i < CHUNK_PAGES_COUNT; i++) {
        const int64_t position = offset + i * scan->page_size;
        const bool is_in_memory =
            (resident[i] & 1) || (!scan->is_sparse && find_data(scan, position) > position);
        const uint64_t owner = is_in_memory ? find_owner(scan, chunk + i * scan->page_size) : 0;

        if (owner != 0 && (owner == scan->cgroup_inode || owner == scan->task_inode)) {
            scan->pages.own_bytes += scan->page_size;
        } else if (owner != 0) {
            scan->pages.foreign_bytes += scan->page_size;
        }
    }
    (void)munmap(chunk, size);
}

static void
scan_file(struct scan *scan, int64_t size)
{
    for (int64_t offset = 0; offset < size; offset += scan->page_size * CHUNK_PAGES_COUNT) {
        offset = scan->is_sparse ? find_data(scan, offset) : offset;
        if (offset >= size || offset > INT64_MAX / 2) {
            break;
        }
        scan_chunk(scan, offset);
    }
}

struct mu_job_pages
mu_job_pages_count(int fd, const char *cgroup, int64_t size_max)
{
    struct scan scan = {.fd = fd,
                        .frames_fd = open("/proc/self/pagemap", O_RDONLY | O_CLOEXEC),
                        .cgroups_fd = open("/proc/kpagecgroup", O_RDONLY | O_CLOEXEC),
                        .page_size = sysconf(_SC_PAGESIZE),
                        .cgroup_inode = find_inode(cgroup, "."),
                        .task_inode = find_inode(cgroup, "task"),
                        .data_offset = -1};
    struct stat file;

    if (scan.frames_fd >= 0 && scan.cgroups_fd >= 0 && fstat(fd, &file) == 0) {
        scan.is_sparse = file.st_blocks * S_BLKSIZE < file.st_size;
        scan_file(&scan, file.st_size < size_max ? file.st_size : size_max);
    }
    (void)close(scan.frames_fd);
    (void)close(scan.cgroups_fd);
    return scan.pages;
}
