/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The agent ocf:muster:volume: the directories of a service; see muster-agents(7).
 *
 * A stop or a probe never fails because of a parameter, a missing device or a missing network
 * mount. The directory of the root exists from the start until the stop has succeeded, so it also
 * records a volume that no mount table shows. A monitor does no I/O, because a mirror is frozen
 * for as long as a fencing takes. */

#include <errno.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/sysmacros.h>
#include <sys/xattr.h>
#include <syslog.h>
#include <unistd.h>

#include "agents/exit_reason.h"
#include "agents/metadata.h"
#include "agents/volume/layout.h"
#include "agents/volume/release.h"
#include "base/array.h"
#include "sys/clock.h"
#include "sys/file_io.h"
#include "sys/spawn.h"

enum { TIMEOUT_S = 120, BLKID_MS = 10000, ARENA_SIZE = 1 << 28 };

struct agent {
    struct mu_arena *arena; /* Lives until the process exits. */
    const char *device;     /* Or null. */
    const char *source;     /* Or null. */
    MU_VEC(const char *) directories;
    const char *root;
    mu_mounts mounts;                  /* Before the action. */
    const struct mu_mount *root_mount; /* Or null. */
};

struct device {
    const char *path; /* Null if this node lacks the device. */
    dev_t number;
};

static struct mu_metadata_parameter
parameter_describe(size_t index)
{
    static const struct mu_metadata_parameter all[] = {
        {"directories", "string", .summary = "Directories of the service",
         .description = "Absolute paths, separated by spaces.", .is_required = true},
        {"device", "string", .summary = "Block device",
         .description = "The path or UUID=... of a device that \"muster protect\" has prepared.",
         .unique_group = "device"},
        {"source", "string", .summary = "Network file system",
         .description = "Instead of a device: the file system on which the directories must "
                        "already be, such as nas:/export."},
        {0},
    };

    return all[index];
}

static void
metadata_print(void)
{
    static const struct mu_metadata_action advertised[] = {
        {.name = "start", .timeout_s = TIMEOUT_S},
        {.name = "stop", .timeout_s = TIMEOUT_S},
        {.name = "monitor", .timeout_s = 40, .interval_s = 10},
        {.name = "validate-all", .timeout_s = 20},
        {0},
    };
    static const struct mu_metadata metadata = {
        .name = "volume",
        .summary = "Data directories of a service",
        .description = "Mounts the directories of a service from a mirror or a shared disk, or "
                       "verifies that they are on a network file system.",
        .get_parameter = parameter_describe,
        .actions = advertised,
    };

    mu_metadata_print(&metadata, stdout);
}

static const char *
variable_get(const char *name, const char *fallback)
{
    const char *value = getenv(name);

    return value && *value ? value : fallback;
}

static const char *
uuid_get(const char *device)
{
    return strncmp(device, "UUID=", strlen("UUID=")) == 0 ? device + strlen("UUID=") : NULL;
}

/* udev has no link for a file system that another node has created since the last scan. */
static const char *
uuid_resolve(const struct agent *agent)
{
    const char *link = mu_text_make(agent->arena, "/dev/disk/by-uuid/%s", uuid_get(agent->device));
    const char *const argv[] = {"blkid",  "-c", "/dev/null",   "-lo",
                                "device", "-t", agent->device, NULL};
    const struct mu_spawn_limits limits = {.timeout_ms = BLKID_MS, .size_max = 4096};
    struct mu_text_buffer output;

    mu_text_buffer_init(&output, agent->arena);
    if (access(link, F_OK) == 0 ||
        mu_spawn_capture(&(struct mu_spawn){.argv = argv}, &limits, &output) != 0 || !output.data) {
        return link;
    }
    return strsep(&output.data, "\n");
}

static struct device
device_read(const char *path)
{
    struct stat node;

    return path && stat(path, &node) == 0 && S_ISBLK(node.st_mode)
               ? (struct device){path, node.st_rdev}
               : (struct device){0};
}

static struct device
device_find(const struct agent *agent)
{
    return device_read(agent->device && uuid_get(agent->device) ? uuid_resolve(agent)
                                                                : agent->device);
}

static bool
is_complete(const struct agent *agent, const char *root)
{
    return access(mu_text_make(agent->arena, "%s/" MU_VOLUME_COMPLETE, root), F_OK) == 0 &&
           access(mu_text_make(agent->arena, "%s/" MU_VOLUME_DATA, root), F_OK) == 0;
}

static bool
is_below(const char *path, const char *parent)
{
    const size_t length = strlen(parent);

    return strncmp(path, parent, length) == 0 && (path[length] == '/' || path[length] == '\0');
}

/* Returns the device that a stop must release, or the number 0. A volume that was mounted by hand
 * counts, or a second node would mount it. Another file system does not, so that a mistyped
 * device terminates no process. */
static struct device
active_find(const struct agent *agent)
{
    const struct mu_mount *root = agent->root_mount;
    const struct device device = root ? device_read(root->source) : device_find(agent);

    if (root) {
        return device.number == root->device ? device : (struct device){NULL, root->device};
    }
    if (device.path && device.number != mu_mounts_locate(AT_FDCWD, "/").device &&
        mu_mounts_is_active(agent->arena, device.number) &&
        (access(agent->root, F_OK) == 0 ||
         MU_ANY(one, agent->mounts.items, agent->mounts.count,
                one->device == device.number && !is_below(one->path, MU_VOLUME_ROOTS) &&
                    is_complete(agent, one->path)))) {
        return device;
    }
    return (struct device){0};
}

static const char *
origin_get(const struct agent *agent, const char *directory)
{
    return mu_text_make(agent->arena, "%s/" MU_VOLUME_DATA "%s", agent->root, directory);
}

static bool
is_bound(const struct agent *agent, const char *directory)
{
    const struct mu_mounts_file origin = mu_mounts_locate(AT_FDCWD, origin_get(agent, directory));
    const struct mu_mounts_file target = mu_mounts_locate(AT_FDCWD, directory);

    /* A mount on the directory propagates to its origin, so the two can be equally wrong. */
    return target.device == mu_mounts_locate(AT_FDCWD, agent->root).device &&
           origin.device == target.device && origin.inode == target.inode;
}

static bool
contains_other(const struct agent *agent, const char *path)
{
    return MU_ANY(other, agent->directories.items, agent->directories.count,
                  *other != path && is_below(*other, path));
}

static int
parameters_check(const struct agent *agent)
{
    if (!agent->device == !agent->source || agent->directories.count == 0) {
        return exit_reason_print(OCF_ERR_CONFIGURED,
                                 "specify the parameter directories, and either device or source");
    }
    if (agent->device && variable_get("OCF_RESKEY_CRM_meta_clone_max", NULL)) {
        return exit_reason_print(
            OCF_ERR_CONFIGURED,
            "a volume on a device cannot be cloned: two mounts would destroy its file system");
    }
    if (agent->device && agent->device[0] != '/' && !uuid_get(agent->device)) {
        return exit_reason_print(OCF_ERR_CONFIGURED,
                                 "invalid device \"%s\": expected an absolute path or UUID=...",
                                 agent->device);
    }
    for (size_t i = 0; i < agent->directories.count; i++) {
        const char *path = agent->directories.items[i];
        const char *closed = mu_text_make(agent->arena, "%s/", path);

        if (path[0] != '/' || strstr(closed, "//") || strstr(closed, "/./") ||
            strstr(closed, "/../")) {
            return exit_reason_print(
                OCF_ERR_CONFIGURED,
                "invalid directory \"%s\": expected an absolute path without \".\", \"..\" or extra slashes",
                path);
        }
        if (is_below(agent->root, path) || contains_other(agent, path)) {
            return exit_reason_print(
                OCF_ERR_CONFIGURED,
                "invalid directory \"%s\": it contains another mount point of the volume", path);
        }
    }
    return OCF_SUCCESS;
}

static bool
is_source(const struct agent *agent, mu_mounts all, dev_t device)
{
    return MU_ANY(one, all.items, all.count,
                  one->device == device && mu_text_equal(one->source, agent->source));
}

static int
source_check(const struct agent *agent, int failure)
{
    for (size_t i = 0; i < agent->directories.count; i++) {
        const char *path = agent->directories.items[i];
        /* The dot triggers an automount, so the table is read afterwards. */
        const dev_t device =
            mu_mounts_locate(AT_FDCWD, mu_text_make(agent->arena, "%s/.", path)).device;
        const mu_mounts all = mu_mounts_read(agent->arena, AT_FDCWD, "/proc/self/mountinfo");

        if (!is_source(agent, all, device)) {
            return exit_reason_print(
                failure, "directory %s is not on %s; mount that file system on this node", path,
                agent->source);
        }
    }
    return OCF_SUCCESS;
}

static int
absence_report(const struct agent *agent, int code)
{
    return exit_reason_print(code, "block device %s not found; attach it to this node",
                             agent->device);
}

/* Level 10 asks whether this node could start the resource. A device with a path can be a mirror
 * that has yet to start. */
static int
validate(const struct agent *agent)
{
    const int rc = parameters_check(agent);

    if (rc != OCF_SUCCESS || !mu_text_equal(variable_get("OCF_CHECK_LEVEL", ""), "10")) {
        return rc;
    }
    if (!agent->device) {
        return source_check(agent, OCF_ERR_INSTALLED);
    }
    return uuid_get(agent->device) && !device_find(agent).path
               ? absence_report(agent, OCF_ERR_INSTALLED)
               : OCF_SUCCESS;
}

static int
directory_create(const struct agent *agent, const char *path, mode_t mode)
{
    for (const char *end = path; *end;) {
        end = strchrnul(end + 1, '/');
        if (mkdir(mu_arena_strndup(agent->arena, path, (size_t)(end - path)), mode) < 0 &&
            errno != EEXIST) {
            return exit_reason_print(OCF_ERR_GENERIC, "cannot create directory %s: %s", path,
                                     strerror(errno));
        }
    }
    return OCF_SUCCESS;
}

/* While a process has the device open, the kernel keeps blocks that another node has changed. A
 * mount drops them when it changes the block size, but with 4 KiB sectors it changes none. */
static void
cache_drop(const char *path)
{
    const int fd = open(path, O_RDONLY | O_CLOEXEC);

    if (fd >= 0) {
        (void)ioctl(fd, BLKFLSBUF, 0);
        (void)close(fd);
    }
}

static int
root_mount(const struct agent *agent)
{
    const struct device device = device_find(agent);
    int rc;

    if (!device.path) {
        return absence_report(agent, OCF_ERR_GENERIC);
    }
    if (agent->root_mount) {
        return agent->root_mount->device == device.number
                   ? OCF_SUCCESS
                   : exit_reason_print(OCF_ERR_GENERIC, "cannot mount %s: %s is mounted on %s",
                                       device.path, agent->root_mount->source, agent->root);
    }
    if (mu_mounts_is_claimed(device.path)) {
        return exit_reason_print(OCF_ERR_GENERIC, "device %s is already in use; see \"lsblk %s\"",
                                 device.path, device.path);
    }
    cache_drop(device.path);
    /* A path through the root would bypass the permissions of the directories' parents. */
    rc = directory_create(agent, agent->root, 0700);
    if (rc == OCF_SUCCESS &&
        mount(device.path, agent->root, MU_VOLUME_TYPE, 0, "errors=remount-ro") < 0) {
        rc = exit_reason_print(OCF_ERR_GENERIC,
                               "cannot mount %s as " MU_VOLUME_TYPE ": %s; see \"journalctl -k\"",
                               device.path, strerror(errno));
        (void)rmdir(agent->root);
    }
    return rc;
}

static int
content_check(const struct agent *agent)
{
    if (!is_complete(agent, agent->root)) {
        return exit_reason_print(
            OCF_ERR_GENERIC,
            "device %s has no complete copy of the data; repeat \"muster protect\"", agent->device);
    }
    for (size_t i = 0; i < agent->directories.count; i++) {
        const char *path = agent->directories.items[i];
        struct stat origin;

        if (lstat(origin_get(agent, path), &origin) < 0 || !S_ISDIR(origin.st_mode)) {
            return exit_reason_print(
                OCF_ERR_GENERIC, "device %s has no copy of %s; correct the parameter directories",
                agent->device, path);
        }
    }
    return OCF_SUCCESS;
}

static int
start(const struct agent *agent)
{
    int rc = parameters_check(agent);

    if (rc == OCF_SUCCESS && agent->source) {
        rc = source_check(agent, OCF_ERR_GENERIC);
        return rc == OCF_SUCCESS ? directory_create(agent, agent->root, 0700) : rc;
    }
    rc = rc == OCF_SUCCESS ? root_mount(agent) : rc;
    rc = rc == OCF_SUCCESS ? content_check(agent) : rc;
    for (size_t i = 0; rc == OCF_SUCCESS && i < agent->directories.count; i++) {
        const char *path = agent->directories.items[i];

        rc = directory_create(agent, path, 0755);
        if (rc == OCF_SUCCESS && !is_bound(agent, path) &&
            mount(origin_get(agent, path), path, NULL, MS_BIND, NULL) < 0) {
            rc = exit_reason_print(OCF_ERR_GENERIC, "cannot mount directory %s: %s", path,
                                   strerror(errno));
        }
    }
    return rc;
}

static int
stop(const struct agent *agent)
{
    const int64_t given_ms = strtoll(variable_get("OCF_RESKEY_CRM_meta_timeout", "0"), NULL, 10);
    const int64_t timeout_ms = given_ms > 0 ? given_ms : TIMEOUT_S * INT64_C(1000);
    const struct device device = active_find(agent);
    const struct mu_release release = {
        .device = device.number,
        .device_path = device.path,
        .root = agent->root,
        .directories = agent->directories.items,
        .directories_count = agent->directories.count,
        .deadline_ms = mu_clock_now().ms + timeout_ms / 10 * 9,
    };

    if (device.number != 0 && !mu_release_run(&release)) {
        return exit_reason_print(
            OCF_ERR_GENERIC,
            "cannot unmount volume %s: the kernel, systemd or a blocked process still uses it; check for hung I/O with \"journalctl -k\"",
            agent->root);
    }
    (void)rmdir(agent->root);
    return OCF_SUCCESS;
}

static bool
has_failed(const struct agent *agent, const struct mu_mount *root)
{
    const char *size = mu_text_make(agent->arena, "/sys/dev/block/%u:%u/size", major(root->device),
                                    minor(root->device));
    char digit = '0';

    (void)mu_file_read(size, 0, &digit, 1);
    /* After a shutdown, ext4 refuses to look for any attribute. */
    return root->is_read_only || digit == '0' ||
           (getxattr(root->path, "user.muster", NULL, 0) < 0 && errno == EIO);
}

/* A full volume is no failure, because it would be as full on any other node. */
static int
space_check(const struct agent *agent)
{
    struct statvfs usage;

    if (mu_text_equal(variable_get("OCF_RESKEY_CRM_meta_interval", "0"), "0") ||
        statvfs(agent->root, &usage) < 0 ||
        (usage.f_bavail > usage.f_blocks / 100 && usage.f_favail > usage.f_files / 100)) {
        return OCF_SUCCESS;
    }
    return exit_reason_print(
        OCF_DEGRADED,
        "the volume has used 99%% or more of its space or inodes; delete files, or enlarge the disk; for a mirror, see \"muster mirror grow --help\"");
}

static int
monitor(const struct agent *agent)
{
    if (agent->source && !agent->device) {
        return access(agent->root, F_OK) == 0 ? source_check(agent, OCF_NOT_RUNNING)
                                              : OCF_NOT_RUNNING;
    }
    if (!agent->root_mount) {
        return active_find(agent).number == 0
                   ? OCF_NOT_RUNNING
                   : exit_reason_print(OCF_ERR_GENERIC, "device %s is mounted, but not on %s",
                                       agent->device, agent->root);
    }
    if (has_failed(agent, agent->root_mount)) {
        return exit_reason_print(
            OCF_ERR_GENERIC,
            "the file system on %s has failed or is read-only; see \"journalctl -k\"",
            agent->root_mount->source);
    }
    for (size_t i = 0; i < agent->directories.count; i++) {
        if (!is_bound(agent, agent->directories.items[i])) {
            return exit_reason_print(OCF_ERR_GENERIC, "directory %s is not mounted from %s",
                                     agent->directories.items[i], agent->root_mount->source);
        }
    }
    return space_check(agent);
}

static const struct action {
    const char *name;
    int (*run)(const struct agent *);
} ACTIONS[] = {
    {"start", start},
    {"stop", stop},
    {"monitor", monitor},
    {"validate-all", validate},
};

int
main(int argc, char **argv)
{
    static struct mu_arena arena;
    const char *name = argc == 2 ? argv[1] : "";
    const struct action *action =
        MU_FIND(one, ACTIONS, MU_COUNT(ACTIONS), mu_text_equal(one->name, name));
    struct agent agent = {.arena = &arena,
                          .device = variable_get("OCF_RESKEY_device", NULL),
                          .source = variable_get("OCF_RESKEY_source", NULL)};

    if (mu_text_equal(name, "meta-data")) {
        metadata_print();
        return OCF_SUCCESS;
    }
    if (!action) {
        (void)fputs("usage: volume start|stop|monitor|validate-all|meta-data\n", stderr);
        return OCF_ERR_UNIMPLEMENTED;
    }
    mu_arena_init(&arena, ARENA_SIZE);
    openlog("muster-volume", 0, LOG_DAEMON);
    (void)umask(0);
    for (char *rest = mu_arena_strdup(&arena, variable_get("OCF_RESKEY_directories", "")); rest;) {
        const char *path = strsep(&rest, " \t\n");

        if (*path) {
            *mu_vec_add(&arena, &agent.directories) = path;
        }
    }
    agent.root = mu_text_make(&arena, MU_VOLUME_ROOTS "/%s",
                              variable_get("OCF_RESOURCE_INSTANCE", "volume"));
    agent.mounts = mu_mounts_read(&arena, AT_FDCWD, "/proc/self/mountinfo");
    if (agent.mounts.count == 0 || chdir("/") < 0) {
        return exit_reason_print(OCF_ERR_GENERIC, "cannot read the mount table: %s",
                                 strerror(errno));
    }
    agent.root_mount =
        MU_FIND(one, agent.mounts.items, agent.mounts.count, mu_text_equal(one->path, agent.root));
    return action->run(&agent);
}
