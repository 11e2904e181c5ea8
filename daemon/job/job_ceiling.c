/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/job/job_ceiling.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <sys/sysinfo.h>

#include "daemon/job/job_cgroup.h"
#include "daemon/job/job_scope.h"
#include "daemon/load/host.h"

enum {
    RESERVE_MIN = 96 << 20,
    RESERVE_MAX = 512 << 20,
    RESERVE_DIVISOR = 50,  /* 2 % of the node's memory. */
    START_BYTES = 8 << 20, /* What a supervisor and a small command need. */
    INDEX_DIVISOR = 256,   /* The kernel's index of a file's pages is charged too. */
};

/* Jobs get at least half of 'room', so that a small one runs even on a node that is nearly full. */
static int64_t
reserve_compute(int64_t total, int64_t room)
{
    const int64_t share = total / RESERVE_DIVISOR;
    const int64_t reserve = share < RESERVE_MIN   ? RESERVE_MIN
                            : share > RESERVE_MAX ? RESERVE_MAX
                                                  : share;

    return reserve < room / 2 ? reserve : room / 2;
}

static const char *
limit_file_name(int version)
{
    return version == 2 ? "memory.max" : "memory.limit_in_bytes";
}

/* Unlike inotify, F_NOTIFY takes none of the 128 instances that all of root's programs share. The
 * descriptor stays open until the process exits. */
void
mu_job_ceiling_watch(const char *directory)
{
    const int fd = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (fd >= 0 && fcntl(fd, F_SETSIG, SIGURG) == 0) {
        (void)fcntl(fd, F_NOTIFY, DN_MODIFY | DN_MULTISHOT);
    }
}

bool
mu_job_ceiling_is_lifted(const char *directory)
{
    const int version = mu_job_cgroup_hierarchy(MU_JOB_CGROUP_MEMORY)->version;
    int64_t limit;

    /* v1 rounds the largest number down to whole pages. */
    return mu_cgroup_read_counter(directory, limit_file_name(version), NULL, &limit) == 0 &&
           limit > INT64_MAX / 2;
}

static bool
shared_memory_read(const char *directory, int64_t *ret_shared, int64_t *ret_limit)
{
    const int version = mu_job_cgroup_hierarchy(MU_JOB_CGROUP_MEMORY)->version;
    const char *key = version == 2 ? "shmem" : "total_shmem";

    return mu_cgroup_read_counter(directory, "memory.stat", key, ret_shared) == 0 &&
           *ret_shared > 0 &&
           mu_cgroup_read_counter(directory, limit_file_name(version), NULL, ret_limit) == 0;
}

bool
mu_job_ceiling_is_held_by_files(const char *directory)
{
    int64_t limit;
    int64_t shared;

    return shared_memory_read(directory, &shared, &limit) && shared > limit / 2;
}

bool
mu_job_ceiling_is_exhausted(void)
{
    const bool is_slice = mu_job_cgroup_has_systemd();
    char directory[MU_CGROUP_PATH_SIZE];
    struct sysinfo node;
    int64_t limit;
    int64_t shared;

    /* With free swap, the kernel makes room by itself. */
    return sysinfo(&node) == 0 && (uint64_t)node.freeswap * node.mem_unit < START_BYTES &&
           mu_job_cgroup_parent_path(MU_JOB_CGROUP_MEMORY, is_slice, directory) == 0 &&
           shared_memory_read(directory, &shared, &limit) &&
           mu_job_ceiling_update(directory, is_slice) &&
           shared_memory_read(directory, &shared, &limit) && shared > limit / 2 &&
           limit - shared < START_BYTES + shared / INDEX_DIVISOR;
}

bool
mu_job_ceiling_update(const char *directory, bool is_slice)
{
    static int64_t configured = -1; /* The limit, if the administrator has set it. */
    const struct mu_cgroup_hierarchy *hierarchy = mu_job_cgroup_hierarchy(MU_JOB_CGROUP_MEMORY);
    const char *file = limit_file_name(hierarchy->version);
    struct mu_load_counters node;
    int64_t limit;
    int64_t used;
    int64_t room;
    int64_t reserve;
    int rc;

    if (mu_cgroup_read_counter(directory, file, NULL, &limit) < 0 ||
        mu_cgroup_memory_bytes(hierarchy->version, directory, &used) < 0) {
        return false;
    }
    mu_load_host_read_memory("/proc", hierarchy, &node);
    if (node.memory_available_bytes < 0 || limit == configured) {
        return true;
    }
    room = used + node.memory_available_bytes;
    reserve = reserve_compute(node.memory_total_bytes, room);
    if (imaxabs(limit - (room - reserve)) < reserve / 4) {
        return true;
    }
    rc = is_slice ? mu_job_scope_has_memory_limit() : 0;
    /* v1 rejects a limit below what it cannot reclaim, but the jobs must not grow further. */
    if (rc == 0 && mu_cgroup_write(directory, file, "%" PRId64, room - reserve) == -EBUSY &&
        mu_cgroup_read_counter(directory, "memory.usage_in_bytes", NULL, &used) == 0) {
        (void)mu_cgroup_write(directory, file, "%" PRId64, used);
    }
    configured = rc > 0 ? limit : -1;
    return true;
}
