/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/job/job_cgroup.h"

#include <dirent.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"

enum { PATH_SIZE = MU_CGROUP_PATH_SIZE };

const struct mu_cgroup_hierarchy *
mu_job_cgroup_hierarchy(enum mu_job_cgroup_role role)
{
    static struct mu_cgroup_hierarchy hierarchies[MU_JOB_CGROUP_ROLES_COUNT];
    static bool is_searched;

    if (!is_searched) {
        is_searched = true;
        if (mu_cgroup_find_hierarchy(MU_CGROUP_UNIFIED, &hierarchies[MU_JOB_CGROUP_TRACK]) < 0) {
            (void)!mu_cgroup_find_hierarchy(MU_CGROUP_CPUACCT, &hierarchies[MU_JOB_CGROUP_TRACK]);
        }
        (void)!mu_cgroup_find_hierarchy(MU_CGROUP_CPU, &hierarchies[MU_JOB_CGROUP_CPU]);
        (void)!mu_cgroup_find_hierarchy(MU_CGROUP_MEMORY, &hierarchies[MU_JOB_CGROUP_MEMORY]);
    }
    return &hierarchies[role];
}

bool
mu_job_cgroup_has_systemd(void)
{
    /* The test of sd_booted(3). */
    return geteuid() == 0 && access("/run/systemd/system/", F_OK) == 0;
}

static const char *
path_basename(const char *path)
{
    const char *slash = strrchr(path, '/');

    return slash ? slash + 1 : path;
}

int
mu_job_cgroup_parent_path(enum mu_job_cgroup_role role, bool is_slice,
                          char ret_directory[static MU_CGROUP_PATH_SIZE])
{
    const struct mu_cgroup_hierarchy *hierarchy = mu_job_cgroup_hierarchy(role);
    char base[PATH_SIZE];
    int rc = mu_cgroup_directory_of_pid(hierarchy, is_slice ? 1 : 0, base);

    if (rc < 0) {
        return rc;
    }
    if (is_slice && strcmp(path_basename(base), "init.scope") == 0) {
        *strrchr(base, '/') = '\0';
    } else if (!is_slice && hierarchy->version == 2 && !mu_job_cgroup_has_systemd() &&
               mu_job_cgroup_hierarchy(MU_JOB_CGROUP_MEMORY)->version == 2) {
        /* In v2, a cgroup that contains musterd cannot enable controllers for its children. */
        (void)mu_text_format(base, sizeof(base), "%s", hierarchy->directory);
    }
    return mu_text_format(ret_directory, PATH_SIZE, "%s/%s", base,
                          is_slice ? MU_JOB_CGROUP_SLICE : "muster-jobs")
               ? 0
               : -ENAMETOOLONG;
}

uint64_t
mu_job_cgroup_parse_job_id(const char *name)
{
    size_t length = strlen(MU_JOB_CGROUP_PREFIX);

    name = path_basename(name);
    return strncmp(name, MU_JOB_CGROUP_PREFIX, length) == 0 ? strtoull(name + length, NULL, 10) : 0;
}

/* Calls 'visit' for the cgroups below 'directory' and then for itself, and sums the results. */
static unsigned
/* NOLINTNEXTLINE(misc-no-recursion): PATH_SIZE bounds the depth. */
tree_walk(const char *directory, unsigned (*visit)(const char *directory))
{
    DIR *entries = opendir(directory);
    const struct dirent *entry;
    unsigned sum = 0;

    if (!entries) {
        return 0;
    }
    while ((entry = readdir(entries))) {
        char child[PATH_SIZE];

        if (entry->d_type == DT_DIR && strcmp(entry->d_name, ".") != 0 &&
            strcmp(entry->d_name, "..") != 0 &&
            mu_text_format(child, sizeof(child), "%s/%s", directory, entry->d_name)) {
            sum += tree_walk(child, visit);
        }
    }
    (void)closedir(entries);
    return sum + visit(directory);
}

static unsigned
processes_kill(const char *directory)
{
    char line[PATH_SIZE + 16];
    unsigned count = 0;
    FILE *file;

    (void)mu_text_format(line, sizeof(line), "%s/cgroup.procs", directory);
    file = fopen(line, "re");
    while (file && fgets(line, sizeof(line), file)) {
        pid_t pid = (pid_t)strtol(line, NULL, 10);

        if (pid > 1 && pid != getpid()) {
            (void)kill(pid, SIGKILL);
            count++;
        }
    }
    if (file) {
        (void)fclose(file);
    }
    return count;
}

unsigned
mu_job_cgroup_kill(const char *directory)
{
    int64_t is_populated = 0;

    if (mu_job_cgroup_parse_job_id(directory) == 0) {
        return 0;
    }
    /* Since Linux 5.14; no fork escapes it. */
    if (mu_cgroup_write(directory, "cgroup.kill", "1") == 0 &&
        mu_cgroup_read_counter(directory, "cgroup.events", "populated", &is_populated) == 0) {
        return is_populated != 0;
    }
    return tree_walk(directory, processes_kill);
}

static unsigned
directory_remove(const char *directory)
{
    return rmdir(directory) == 0;
}

void
mu_job_cgroup_remove(const char *directory)
{
    if (mu_job_cgroup_parse_job_id(directory) != 0 && !strstr(path_basename(directory), ".scope")) {
        (void)tree_walk(directory, directory_remove);
    }
}

void
mu_job_cgroup_remove_everywhere(const char *directory)
{
    mu_job_cgroup_remove(directory);
    for (enum mu_job_cgroup_role role = 0; role < MU_JOB_CGROUP_ROLES_COUNT; role++) {
        char parent[PATH_SIZE];
        char other[PATH_SIZE];

        if (mu_job_cgroup_parent_path(role, false, parent) == 0 &&
            mu_text_format(other, sizeof(other), "%s/%s", parent, path_basename(directory))) {
            mu_job_cgroup_remove(other);
        }
    }
}

void
mu_job_cgroup_remove_parents(void)
{
    for (enum mu_job_cgroup_role role = 0; role < MU_JOB_CGROUP_ROLES_COUNT; role++) {
        char parent[PATH_SIZE];

        if (mu_job_cgroup_parent_path(role, false, parent) == 0) {
            (void)rmdir(parent);
        }
    }
}
