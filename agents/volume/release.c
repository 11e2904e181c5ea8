/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/volume/release.h"

#include <dirent.h>
#include <glob.h>
#include <libgen.h>
#include <linux/fs.h>
#include <linux/loop.h>
#include <mntent.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/swap.h>
#include <sys/syscall.h>
#include <syslog.h>
#include <unistd.h>

#include "agents/volume/holder.h"
#include "base/array.h"
#include "base/scan.h"
#include "sys/clock.h"
#include "sys/file_io.h"
#include "sys/spawn.h"

enum { POLL_MS = 10, HELPER_MS = 10000, OUTPUT_SIZE_MAX = 1 << 20, ARENA_SIZE = 1 << 30 };

/* The stages escalate, and the last one is repeated. */
static const struct stage {
    int signal;
    int wait_ms;
    bool stops_sockets; /* Their paths must still be mounted. */
    bool detaches;      /* No new process can then enter the file system. */
    bool renews_mount_points;
    bool is_last_resort;
} STAGES[] = {
    {SIGTERM, .wait_ms = 200},
    {SIGHUP, .wait_ms = 1000}, /* An interactive shell ignores SIGTERM. */
    {SIGKILL, .wait_ms = 200, .stops_sockets = true},
    {SIGKILL, .wait_ms = 200, .detaches = true},
    {SIGKILL, .wait_ms = 2000, .detaches = true, .renews_mount_points = true},
    {SIGKILL, .wait_ms = 1000, .detaches = true, .is_last_resort = true},
    {SIGKILL, .wait_ms = 1000, .detaches = true},
};

typedef MU_VEC(uint64_t) namespaces;

struct work {
    const struct mu_release *release;
    struct mu_arena *arena; /* Reset at each poll. */
    const struct stage *stage;
    int proc_fd; /* Another namespace can have another /proc, or none. */
};

static mu_mounts
mounts_list(const struct work *work, dev_t device)
{
    return mu_mounts_select(work->arena,
                            mu_mounts_read(work->arena, work->proc_fd, "self/mountinfo"), device);
}

/* The path of a hidden mount leads to another mount. */
static bool
is_reachable(const struct mu_mount *one)
{
    const struct mu_mounts_file file = mu_mounts_locate(AT_FDCWD, one->path);

    return !mu_text_equal(one->path, "/") && (file.mount_id == 0 || file.mount_id == one->id);
}

static void
mounts_remove(const struct work *work, dev_t device, int flags)
{
    mu_mounts list = mounts_list(work, device);

    for (size_t previous = SIZE_MAX; list.count > 0 && list.count < previous;) {
        /* If /dev is bound into the volume, an unmount there would propagate to /dev/pts. */
        for (size_t i = 0; i < list.count; i++) {
            if (is_reachable(&list.items[i])) {
                (void)mount(NULL, list.items[i].path, NULL, MS_REC | MS_PRIVATE, NULL);
            }
        }
        for (size_t i = list.count; i > 0; i--) {
            if (is_reachable(&list.items[i - 1])) {
                (void)umount2(list.items[i - 1].path, UMOUNT_NOFOLLOW | flags);
            }
        }
        previous = list.count;
        list = mounts_list(work, device);
    }
}

static void
namespace_clear(const struct work *work, dev_t device, int process_fd)
{
    const pid_t pid = mu_spawn_fork(&(struct mu_spawn_worker){0});

    if (pid == 0) {
        if (setns(openat(process_fd, "ns/mnt", O_RDONLY | O_CLOEXEC), CLONE_NEWNS) == 0) {
            mounts_remove(work, device, MNT_DETACH);
        }
        _exit(0);
    }
    (void)mu_spawn_wait(pid, HELPER_MS);
}

static bool
has_mount(const struct work *work, dev_t device, int process_fd)
{
    const mu_mounts all = mu_mounts_read(work->arena, process_fd, "mountinfo");

    return MU_ANY(one, all.items, all.count, one->device == device);
}

/* Returns null if the program fails. */
static char *
output_read(const struct work *work, const char *const *argv)
{
    const struct mu_spawn_limits limits = {.timeout_ms = HELPER_MS, .size_max = OUTPUT_SIZE_MAX};
    struct mu_text_buffer output;

    mu_text_buffer_init(&output, work->arena);
    return mu_spawn_capture(&(struct mu_spawn){.argv = argv}, &limits, &output) == 0 ? output.data
                                                                                     : NULL;
}

static bool
unit_control(const char *verb, const char *option, const char *unit)
{
    const char *const argv[] = {"systemctl", verb, option, "--", unit, NULL};

    return mu_spawn_run(&(struct mu_spawn){.argv = argv}, HELPER_MS) == 0;
}

/* systemd listens on behalf of socket units, and cannot be killed. A socket's file might have been
 * deleted, so its directory decides. */
static void
socket_units_stop(const struct work *work)
{
    static const char *const list[] = {"systemctl", "list-sockets", "--full", "--no-legend", NULL};
    char *output = output_read(work, list);

    for (char *line; (line = strsep(&output, "\n"));) {
        char *rest = NULL;
        char *path = strtok_r(line, " ", &rest);
        const char *unit = path && *path == '/' ? strtok_r(NULL, " ", &rest) : NULL;

        if (unit && mu_text_equal_or_null(strrchr(unit, '.'), ".socket") &&
            mu_mounts_locate(AT_FDCWD, dirname(path)).device == work->release->device) {
            syslog(LOG_WARNING, "stopping unit %s, which keeps volume %s busy", unit,
                   work->release->root);
            (void)unit_control("stop", "--quiet", unit);
        }
    }
}

static bool
is_held_by_systemd(const struct work *work)
{
    const struct mu_holder_query query = {.device = work->release->device, .checks_sockets = true};
    const int fd = openat(work->proc_fd, "1", O_RDONLY | O_CLOEXEC);
    bool is_held = false;

    if (fd >= 0) {
        is_held = mu_holder_matches(&query, fd, 1);
        (void)close(fd);
    }
    return is_held;
}

/* No job mode keeps systemd from stopping the units that have BindsTo=, so they are started again.
 */
static void
store_empty(const struct work *work, const char *unit)
{
    const char *const show[] = {"systemctl", "show", "--value", "-pBoundBy", "--", unit, NULL};
    MU_VEC(const char *) bound = {0};

    for (char *rest = output_read(work, show); rest;) {
        const char *name = strsep(&rest, " \n");

        if (*name && unit_control("is-active", "--quiet", name)) {
            *mu_vec_add(work->arena, &bound) = name;
        }
    }
    (void)unit_control("stop", "--job-mode=ignore-dependencies", unit);
    (void)unit_control("clean", "--what=fdstore", unit); /* For FileDescriptorStorePreserve=yes. */
    (void)unit_control("start", "--no-block", unit);
    for (size_t i = 0; i < bound.count; i++) {
        (void)unit_control("start", "--no-block", bound.items[i]);
    }
}

/* These store the log streams, the sessions and the watchdog, and never a file of a service. */
static bool
is_essential(const char *unit)
{
    return mu_scan_has_prefix(unit, "systemd-") || mu_scan_has_prefix(unit, "muster");
}

/* systemd keeps the descriptors that a service has stored until the service stops, which a restart
 * does not count as. Before version 254, it does not tell which service has stored which file. */
static void
descriptor_stores_empty(const struct work *work)
{
    static const char *const list[] = {"systemctl", "show", "-pId,NFileDescriptorStore",
                                       "*.service", NULL};
    char *output = is_held_by_systemd(work) ? output_read(work, list) : NULL;
    const char *unit = NULL;
    bool has_store = false;

    for (const char *line; (line = strsep(&output, "\n"));) {
        if (mu_scan_has_prefix(line, "Id=")) {
            unit = line + strlen("Id=");
        } else if (*line) {
            has_store = !mu_text_equal(line, "NFileDescriptorStore=0");
        } else if (unit && has_store && !is_essential(unit) && is_held_by_systemd(work)) {
            syslog(LOG_WARNING,
                   "restarting unit %s, whose stored descriptors might keep volume %s busy", unit,
                   work->release->root);
            store_empty(work, unit);
        }
    }
}

static void
process_signal(const struct work *work, int process_fd, pid_t pid)
{
    char name[32] = "";

    if (pid == 1 || pid == getpid() || pid == getppid()) {
        return;
    }
    (void)mu_file_read_at(process_fd, "comm", 0, name, sizeof(name) - 1);
    syslog(LOG_WARNING, "sending signal %d to process %d (%.*s), which keeps volume %s busy",
           work->stage->signal, (int)pid, (int)strcspn(name, "\n"), name, work->release->root);
    (void)syscall(SYS_pidfd_send_signal, process_fd, work->stage->signal, NULL, 0);
}

static bool
is_cleared(namespaces cleared, uint64_t space)
{
    return MU_ANY(one, cleared.items, cleared.count, *one == space);
}

static void
processes_evict(const struct work *work, dev_t device)
{
    const struct mu_holder_query query = {device, mounts_list(work, device), work->stage != STAGES};
    const uint64_t own = mu_mounts_locate(work->proc_fd, "self/ns/mnt").inode;
    namespaces cleared = {0};
    DIR *list = opendir("/proc");

    if (!list) {
        return;
    }
    for (const struct dirent *entry = readdir(list); entry; entry = readdir(list)) {
        const pid_t pid = (pid_t)strtol(entry->d_name, NULL, 10);
        const int fd = pid > 0 ? openat(work->proc_fd, entry->d_name, O_RDONLY | O_CLOEXEC) : -1;
        uint64_t space;
        bool is_foreign;

        if (fd < 0) {
            continue;
        }
        space = mu_mounts_locate(fd, "ns/mnt").inode;
        is_foreign = space != 0 && space != own;
        if (is_foreign && !is_cleared(cleared, space)) {
            *mu_vec_add(work->arena, &cleared) = space;
            namespace_clear(work, device, fd);
        }
        if (mu_holder_matches(&query, fd, pid) ||
            (is_foreign && work->stage->is_last_resort && has_mount(work, device, fd))) {
            process_signal(work, fd, pid);
        }
        (void)close(fd);
    }
    (void)closedir(list);
}

/* An image file on the volume can be mounted anywhere. */
static void
loops_detach(const struct work *work)
{
    glob_t found = {0};

    (void)glob("/dev/loop[0-9]*", 0, NULL, &found);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        const int fd = open(found.gl_pathv[i], O_RDONLY | O_CLOEXEC);
        struct loop_info64 loop = {0};
        struct stat node;

        if (fd < 0) {
            continue;
        }
        if (ioctl(fd, LOOP_GET_STATUS64, &loop) == 0 && loop.lo_device == work->release->device &&
            fstat(fd, &node) == 0) {
            processes_evict(work, node.st_rdev);
            mounts_remove(work, node.st_rdev, MNT_DETACH);
            (void)ioctl(fd, LOOP_CLR_FD, 0);
        }
        (void)close(fd);
    }
    globfree(&found);
}

/* The list escapes a path as a mount table does. */
static void
swaps_disable(const struct mu_release *release)
{
    FILE *list = setmntent("/proc/swaps", "re");

    if (!list) {
        return;
    }
    for (const struct mntent *one; (one = getmntent(list));) {
        if (mu_mounts_locate(AT_FDCWD, one->mnt_fsname).device == release->device) {
            syslog(LOG_WARNING, "disabling swap file %s, which keeps volume %s busy",
                   one->mnt_fsname, release->root);
            (void)swapoff(one->mnt_fsname);
        }
    }
    (void)endmntent(list);
}

static void
control_write(const char *path, const char *line)
{
    const int fd = open(path, O_WRONLY | O_CLOEXEC);

    if (fd >= 0) {
        (void)dprintf(fd, "%s\n", line);
        (void)close(fd);
    }
}

/* The kernel's NFS server holds locks, cached exports and open files without a process. Before
 * Linux 6.9, only a restart closes the files of NFSv4 clients. */
static void
nfsd_evict(const struct work *work)
{
    static const char *const restart[] = {"systemctl", "try-restart", "nfs-server.service", NULL};
    static const char unlock[] = "/proc/fs/nfsd/unlock_filesystem";
    const mu_mounts list = mounts_list(work, work->release->device);

    if (access(unlock, F_OK) < 0) {
        return;
    }
    for (size_t i = 0; i < list.count; i++) {
        if (mu_mounts_locate(AT_FDCWD, list.items[i].path).device == work->release->device) {
            control_write(unlock, list.items[i].path);
        }
    }
    control_write("/proc/net/rpc/nfsd.fh/flush", "1");
    control_write("/proc/net/rpc/nfsd.export/flush", "1");
    if (work->stage->is_last_resort && mu_mounts_is_active(work->arena, work->release->device) &&
        mu_spawn_run(&(struct mu_spawn){.argv = restart}, HELPER_MS) == 0) {
        syslog(LOG_WARNING, "restarted the NFS server, because volume %s is still busy",
               work->release->root);
    }
}

/* Not even root can unmount what a user namespace has inherited, and a namespace need not have a
 * process. The removal of an empty mount point detaches its mounts in all namespaces. */
static void
mount_point_renew(const char *path)
{
    struct stat old;

    if (lstat(path, &old) == 0 && rmdir(path) == 0 &&
        (mkdir(path, old.st_mode & ALLPERMS) < 0 || lchown(path, old.st_uid, old.st_gid) < 0)) {
        syslog(LOG_WARNING, "cannot restore mount point %s", path);
    }
}

/* A frozen file system outlives its mounts. The flush keeps a slow disk from looking like a user
 * that does not leave. */
static void
volume_flush(const struct mu_release *release)
{
    const int fd = open(release->root, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (fd < 0) {
        return;
    }
    if (mu_mounts_locate(fd, "").device == release->device) {
        (void)ioctl(fd, FITHAW, 0);
        (void)syncfs(fd);
    }
    (void)close(fd);
}

static bool
unmount_try(const struct work *work, int wait_ms)
{
    const struct mu_release *release = work->release;
    const int64_t until_ms = mu_clock_now().ms + wait_ms;

    for (;;) {
        mu_arena_reset(work->arena);
        mounts_remove(work, release->device, work->stage->detaches ? MNT_DETACH : 0);
        if (mounts_list(work, release->device).count == 0 &&
            !mu_mounts_is_active(work->arena, release->device) &&
            !(release->device_path && mu_mounts_is_claimed(release->device_path))) {
            return true;
        }
        if (mu_clock_now().ms >= until_ms) {
            return false;
        }
        (void)poll(NULL, 0, POLL_MS);
    }
}

bool
mu_release_run(const struct mu_release *release)
{
    struct mu_arena arena;
    struct work work = {release, &arena, STAGES, open("/proc", O_PATH | O_CLOEXEC)};
    bool is_released;

    if (work.proc_fd < 0) {
        return false;
    }
    mu_arena_init(&arena, ARENA_SIZE);
    volume_flush(release);
    is_released = unmount_try(&work, 0);
    while (!is_released && mu_clock_now().ms < release->deadline_ms) {
        if (work.stage->renews_mount_points) {
            mount_point_renew(release->root);
            for (size_t i = 0; i < release->directories_count; i++) {
                mount_point_renew(release->directories[i]);
            }
        }
        if (work.stage->stops_sockets) {
            socket_units_stop(&work);
        }
        if (work.stage->is_last_resort) {
            descriptor_stores_empty(&work);
        }
        processes_evict(&work, release->device);
        swaps_disable(release);
        loops_detach(&work);
        nfsd_evict(&work);
        is_released = unmount_try(&work, work.stage->wait_ms);
        if (work.stage < &STAGES[MU_COUNT(STAGES) - 1]) {
            work.stage++;
        }
    }
    mu_arena_done(&arena);
    (void)close(work.proc_fd);
    return is_released;
}
