/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SYS_CGROUP_H
#define MU_SYS_CGROUP_H

/* Cgroup: finds the control groups of a process, and reads and writes their files.
 *
 * Supports cgroup v2, v1 and the hybrid layout, also inside a cgroup namespace whose mounts
 * were made outside of it. See cgroups(7) and cgroup_namespaces(7). A "path" names a cgroup
 * as /proc/PID/cgroup does, so "/" is the root of the caller's cgroup namespace. A
 * "directory" is in the file system. Nothing here allocates or blocks on a device. */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/attr.h"

enum { MU_CGROUP_PATH_SIZE = 512 };

/* The value of a limit that is not set: "max" in v2. */
#define MU_CGROUP_UNLIMITED INT64_MAX

enum mu_cgroup_controller {
    MU_CGROUP_UNIFIED, /* The v2 hierarchy itself: cpu.stat, *.pressure and cgroup.kill. */
    MU_CGROUP_CPU,
    MU_CGROUP_CPUACCT, /* In v2 this is cpu.stat, which every cgroup has. */
    MU_CGROUP_CPUSET,
    MU_CGROUP_MEMORY,
    MU_CGROUP_CONTROLLERS_COUNT,
};

/* The hierarchy that provides a controller. */
struct mu_cgroup_hierarchy {
    enum mu_cgroup_controller controller;
    int version; /* 1 or 2. In v2, a cgroup has the files only of enabled controllers. */
    char directory[MU_CGROUP_PATH_SIZE]; /* The topmost cgroup that is ours to see. */
    char root[MU_CGROUP_PATH_SIZE];      /* The path of that cgroup; "" stands for "/". */
};

/* Finds the hierarchy of 'controller'; v1 if it is mounted as such, otherwise v2. Parses the
 * mount table, so keep the result. Returns 0, or -ENOENT if it is not mounted. */
MU_NODISCARD int mu_cgroup_find_hierarchy(enum mu_cgroup_controller controller,
                                          struct mu_cgroup_hierarchy *ret_hierarchy);

/* Like mu_cgroup_find_hierarchy(), with 'proc' in place of /proc/self; for tests. */
MU_NODISCARD int mu_cgroup_find_hierarchy_in(const char *proc, enum mu_cgroup_controller controller,
                                             struct mu_cgroup_hierarchy *ret_hierarchy);

/* Writes the path of the cgroup of process 'pid'; 0 is the caller. 0 or negative errno. */
MU_NODISCARD int mu_cgroup_path_of_pid(const struct mu_cgroup_hierarchy *hierarchy, pid_t pid,
                                       char ret_path[static MU_CGROUP_PATH_SIZE]);

/* Writes the directory of the cgroup 'path', without a trailing slash. Returns 0, -ENOENT if
 * the cgroup is outside of the visible hierarchy, or -ENAMETOOLONG. */
MU_NODISCARD int mu_cgroup_directory(const struct mu_cgroup_hierarchy *hierarchy, const char *path,
                                     char ret_directory[static MU_CGROUP_PATH_SIZE]);

/* Combines the two functions above. */
MU_NODISCARD int mu_cgroup_directory_of_pid(const struct mu_cgroup_hierarchy *hierarchy, pid_t pid,
                                            char ret_directory[static MU_CGROUP_PATH_SIZE]);

/* Reads the start of a file into 'text', NUL-terminated. The length, or negative errno. */
ssize_t mu_cgroup_read(const char *directory, const char *file, char *text, size_t size);

/* Parses the first number of 'text' if 'key' is null, and otherwise the number in the line
 * "KEY NUMBER". "max" is MU_CGROUP_UNLIMITED. Returns 0, or -ENODATA if there is none. */
MU_NODISCARD int mu_cgroup_parse_value(const char *text, const char *key, int64_t *ret_value);

/* Combines the two functions above, for example for "cpu.stat" and "usage_usec". */
MU_NODISCARD int mu_cgroup_read_counter(const char *directory, const char *file, const char *key,
                                        int64_t *ret_value);

/* Reads the CPU time that a cgroup and its descendants have used. 'version' is that of
 * MU_CGROUP_CPUACCT, or 2 in MU_CGROUP_UNIFIED. 0 or negative errno. */
MU_NODISCARD int mu_cgroup_cpu_us(int version, const char *directory, int64_t *ret_us);

/* Reads the memory that a cgroup and its descendants use, without the page cache that the
 * kernel can reclaim. 'version' is that of MU_CGROUP_MEMORY. 0 or negative errno. */
MU_NODISCARD int mu_cgroup_memory_bytes(int version, const char *directory, int64_t *ret_bytes);

/* Writes a formatted value to an existing file. 0 or negative errno. */
MU_PRINTF(3, 4)
int mu_cgroup_write(const char *directory, const char *file, const char *format, ...);

#endif /* MU_SYS_CGROUP_H */
