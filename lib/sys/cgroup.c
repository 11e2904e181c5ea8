/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sys/cgroup.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"

enum {
    PATH_SIZE = MU_CGROUP_PATH_SIZE,
    LINE_SIZE = 1024,
    STAT_SIZE = 3072,
};

static const char *const controller_names[MU_CGROUP_CONTROLLERS_COUNT] = {
    [MU_CGROUP_UNIFIED] = "",      [MU_CGROUP_CPU] = "cpu",       [MU_CGROUP_CPUACCT] = "cpuacct",
    [MU_CGROUP_CPUSET] = "cpuset", [MU_CGROUP_MEMORY] = "memory",
};

/* ---- Files --------------------------------------------------------------------------- */

static int
file_open(const char *directory, const char *file, int flags)
{
    char path[PATH_SIZE + 64];
    int fd;

    if (!mu_text_format(path, sizeof(path), "%s/%s", directory, file)) {
        return -ENAMETOOLONG;
    }
    fd = open(path, flags | O_CLOEXEC);
    return fd < 0 ? -errno : fd;
}

static FILE *
stream_open(const char *directory, const char *file)
{
    int fd = file_open(directory, file, O_RDONLY);
    FILE *stream = fd >= 0 ? fdopen(fd, "r") : NULL;

    if (fd >= 0 && !stream) {
        (void)close(fd);
    }
    return stream;
}

ssize_t
mu_cgroup_read(const char *directory, const char *file, char *text, size_t size)
{
    int fd = file_open(directory, file, O_RDONLY);
    ssize_t length;

    text[0] = '\0';
    if (fd < 0) {
        return fd;
    }
    length = read(fd, text, size - 1);
    if (length < 0) {
        length = -errno;
    } else {
        text[length] = '\0';
    }
    (void)close(fd);
    return length;
}

int
mu_cgroup_write(const char *directory, const char *file, const char *format, ...)
{
    char text[64];
    int fd = file_open(directory, file, O_WRONLY);
    va_list args;
    int rc;

    if (fd < 0) {
        return fd;
    }
    va_start(args, format);
    (void)mu_text_vformat(text, sizeof(text), format, args);
    va_end(args);
    rc = write(fd, text, strlen(text)) < 0 ? -errno : 0;
    (void)close(fd);
    return rc;
}

int
mu_cgroup_parse_value(const char *text, const char *key, int64_t *ret_value)
{
    size_t length = key ? strlen(key) : 0;
    char *end;
    int64_t value;

    while (key && (strncmp(text, key, length) != 0 || text[length] != ' ')) {
        text = strchr(text, '\n');
        if (!text) {
            return -ENODATA;
        }
        text++;
    }
    text += key ? length + 1 : 0;
    if (strncmp(text, "max", 3) == 0) {
        *ret_value = MU_CGROUP_UNLIMITED;
        return 0;
    }
    value = strtoll(text, &end, 10);
    if (end == text) {
        return -ENODATA;
    }
    *ret_value = value;
    return 0;
}

int
mu_cgroup_read_counter(const char *directory, const char *file, const char *key, int64_t *ret_value)
{
    char text[STAT_SIZE];
    ssize_t length = mu_cgroup_read(directory, file, text, sizeof(text));

    return length < 0 ? (int)length : mu_cgroup_parse_value(text, key, ret_value);
}

int
mu_cgroup_cpu_us(int version, const char *directory, int64_t *ret_us)
{
    int64_t ns = 0;
    int rc;

    if (version == 2) {
        return mu_cgroup_read_counter(directory, "cpu.stat", "usage_usec", ret_us);
    }
    rc = mu_cgroup_read_counter(directory, "cpuacct.usage", NULL, &ns);
    if (rc == 0) {
        *ret_us = ns / 1000;
    }
    return rc;
}

int
mu_cgroup_memory_bytes(int version, const char *directory, int64_t *ret_bytes)
{
    char text[STAT_SIZE];
    ssize_t length = mu_cgroup_read(directory, "memory.stat", text, sizeof(text));
    int64_t anonymous = 0;
    int64_t shared = 0;
    int rc;

    if (length < 0) {
        return (int)length;
    }
    rc = mu_cgroup_parse_value(text, version == 2 ? "anon" : "total_rss", &anonymous);
    if (rc < 0) {
        return rc;
    }
    if (mu_cgroup_parse_value(text, version == 2 ? "shmem" : "total_shmem", &shared) < 0) {
        shared = 0;
    }
    *ret_bytes = anonymous + shared;
    return 0;
}

/* ---- Hierarchies --------------------------------------------------------------------- */

static bool
list_contains(const char *list, const char *name)
{
    size_t length = strlen(name);

    for (;;) {
        size_t item_length = strcspn(list, ",");

        if (item_length == length && strncmp(list, name, length) == 0) {
            return true;
        }
        if (list[item_length] == '\0') {
            return false;
        }
        list += item_length + 1;
    }
}

/* Reads the line "ID:CONTROLLERS:PATH" of a hierarchy. That of v2 names no controller. */
static int
process_cgroup_path_read(const char *proc, const struct mu_cgroup_hierarchy *hierarchy,
                         char path[PATH_SIZE])
{
    const char *name = hierarchy->version == 2 ? "" : controller_names[hierarchy->controller];
    FILE *stream = stream_open(proc, "cgroup");
    char line[LINE_SIZE];
    int rc = -ENOENT;

    while (stream && rc == -ENOENT && fgets(line, sizeof(line), stream)) {
        char *rest = line;
        const char *controllers;

        line[strcspn(line, "\n")] = '\0';
        (void)strsep(&rest, ":");
        controllers = strsep(&rest, ":");
        if (rest && list_contains(controllers, name)) {
            rc = mu_text_format(path, PATH_SIZE, "%s", rest) ? 0 : -ENAMETOOLONG;
        }
    }
    if (stream) {
        (void)fclose(stream);
    }
    return rc;
}

static bool
contains_own_process(const char *directory, const char *path)
{
    char own[PATH_SIZE];
    char line[24];
    bool is_found = false;
    FILE *stream = mu_text_format(own, sizeof(own), "%s%s", directory, path)
                       ? stream_open(own, "cgroup.procs")
                       : NULL;

    while (stream && !is_found && fgets(line, sizeof(line), stream)) {
        is_found = strtol(line, NULL, 10) == getpid();
    }
    if (stream) {
        (void)fclose(stream);
    }
    return is_found;
}

/* Extends 'directory' by 'depth' names to the root of the caller's cgroup namespace. The
 * kernel hides these names, so the root is recognized by having the caller at 'own_path'. */
static bool
/* NOLINTNEXTLINE(misc-no-recursion): PATH_SIZE bounds the depth. */
namespace_root_search(char directory[PATH_SIZE], size_t depth, const char *own_path)
{
    size_t length = strlen(directory);
    bool is_found = false;
    const struct dirent *entry;
    DIR *entries;

    if (depth == 0) {
        return contains_own_process(directory, own_path);
    }
    entries = opendir(directory);
    while (entries && !is_found && (entry = readdir(entries))) {
        is_found = entry->d_type == DT_DIR && entry->d_name[0] != '.' &&
                   mu_text_format(directory + length, PATH_SIZE - length, "/%s", entry->d_name) &&
                   namespace_root_search(directory, depth - 1, own_path);
    }
    if (entries) {
        (void)closedir(entries);
    }
    return is_found;
}

/* Completes 'hierarchy' for a mount of 'root' at 'point'. False if the mount is of no use:
 * it is covered by another one, or does not contain the caller. */
static bool
hierarchy_init_from_mount(const char *proc, const char *root, const char *point,
                          struct mu_cgroup_hierarchy *hierarchy)
{
    char own[PATH_SIZE];
    char directory[PATH_SIZE];
    size_t depth = 0;

    for (; strncmp(root, "/..", 3) == 0 && (root[3] == '/' || root[3] == '\0'); root += 3) {
        depth++;
    }
    if (process_cgroup_path_read(proc, hierarchy, own) < 0 ||
        !mu_text_format(hierarchy->directory, PATH_SIZE, "%s", point) ||
        !mu_text_format(hierarchy->root, PATH_SIZE, "%s", strcmp(root, "/") == 0 ? "" : root) ||
        mu_cgroup_read(point, "cgroup.procs", directory, 1) < 0) {
        return false;
    }
    if (depth > 0) {
        return root[0] == '\0' && namespace_root_search(hierarchy->directory, depth, own);
    }
    return mu_cgroup_directory(hierarchy, own, directory) == 0;
}

/* Takes a line of mountinfo, see proc(5), if it mounts the hierarchy. */
static bool
mount_parse(const char *proc, char *line, struct mu_cgroup_hierarchy *hierarchy)
{
    char *tail = strstr(line, " - ");
    const char *root = NULL;
    const char *point;
    const char *type;

    if (!tail) {
        return false;
    }
    *tail = '\0';
    tail += 3;
    tail[strcspn(tail, "\n")] = '\0';
    for (int i = 0; i < 4; i++) {
        root = strsep(&line, " ");
    }
    point = strsep(&line, " ");
    type = strsep(&tail, " ");
    (void)strsep(&tail, " ");
    if (!point || !tail || strcmp(type, hierarchy->version == 2 ? "cgroup2" : "cgroup") != 0) {
        return false;
    }
    return (hierarchy->version == 2 ||
            list_contains(tail, controller_names[hierarchy->controller])) &&
           hierarchy_init_from_mount(proc, root, point, hierarchy);
}

static bool
mount_find(const char *proc, struct mu_cgroup_hierarchy *hierarchy)
{
    FILE *stream = stream_open(proc, "mountinfo");
    char line[LINE_SIZE];
    bool is_found = false;

    while (stream && !is_found && fgets(line, sizeof(line), stream)) {
        is_found = mount_parse(proc, line, hierarchy);
    }
    if (stream) {
        (void)fclose(stream);
    }
    return is_found;
}

int
mu_cgroup_find_hierarchy_in(const char *proc, enum mu_cgroup_controller controller,
                            struct mu_cgroup_hierarchy *ret_hierarchy)
{
    *ret_hierarchy = (struct mu_cgroup_hierarchy){.controller = controller, .version = 1};
    if (controller != MU_CGROUP_UNIFIED && mount_find(proc, ret_hierarchy)) {
        return 0;
    }
    ret_hierarchy->version = 2;
    if (mount_find(proc, ret_hierarchy)) {
        return 0;
    }
    *ret_hierarchy = (struct mu_cgroup_hierarchy){.controller = controller};
    return -ENOENT;
}

int
mu_cgroup_find_hierarchy(enum mu_cgroup_controller controller,
                         struct mu_cgroup_hierarchy *ret_hierarchy)
{
    return mu_cgroup_find_hierarchy_in("/proc/self", controller, ret_hierarchy);
}

int
mu_cgroup_path_of_pid(const struct mu_cgroup_hierarchy *hierarchy, pid_t pid,
                      char ret_path[static MU_CGROUP_PATH_SIZE])
{
    char proc[32] = "/proc/self";

    if (pid != 0) {
        (void)mu_text_format(proc, sizeof(proc), "/proc/%d", (int)pid);
    }
    return process_cgroup_path_read(proc, hierarchy, ret_path);
}

int
mu_cgroup_directory(const struct mu_cgroup_hierarchy *hierarchy, const char *path,
                    char ret_directory[static MU_CGROUP_PATH_SIZE])
{
    size_t length = strlen(hierarchy->root);

    if (hierarchy->version == 0 || strncmp(path, hierarchy->root, length) != 0 ||
        (path[length] != '/' && path[length] != '\0') || strncmp(path, "/..", 3) == 0) {
        return -ENOENT;
    }
    path += length;
    return mu_text_format(ret_directory, PATH_SIZE, "%s%s", hierarchy->directory,
                          strcmp(path, "/") == 0 ? "" : path)
               ? 0
               : -ENAMETOOLONG;
}

int
mu_cgroup_directory_of_pid(const struct mu_cgroup_hierarchy *hierarchy, pid_t pid,
                           char ret_directory[static MU_CGROUP_PATH_SIZE])
{
    char path[PATH_SIZE];
    int rc = mu_cgroup_path_of_pid(hierarchy, pid, path);

    return rc < 0 ? rc : mu_cgroup_directory(hierarchy, path, ret_directory);
}
