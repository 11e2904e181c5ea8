/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/job/job_usage.h"

#include <dirent.h>
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "daemon/job/job_cgroup.h"

enum { PATH_SIZE = MU_CGROUP_PATH_SIZE };

/* The parent of the runs' cgroups in one hierarchy. */
struct parent {
    int version; /* 0 if no cgroup can be created there. */
    char directory[PATH_SIZE];
};

/* Looked up once, because the cgroup of musterd does not change. */
static const struct parent *
parent_cgroup_get(enum mu_job_cgroup_role role)
{
    static struct parent parents[MU_JOB_CGROUP_ROLES_COUNT];
    static bool is_known[MU_JOB_CGROUP_ROLES_COUNT];
    struct parent *parent = &parents[role];
    char base[PATH_SIZE];

    if (!is_known[role] &&
        mu_job_cgroup_parent_path(role, mu_job_cgroup_has_systemd(), parent->directory) == 0) {
        memcpy(base, parent->directory, sizeof(base));
        *strrchr(base, '/') = '\0';
        parent->version = access(base, W_OK) == 0 ? mu_job_cgroup_hierarchy(role)->version : 0;
    }
    is_known[role] = true;
    return parent;
}

const char *
mu_job_containment_name(void)
{
    if (parent_cgroup_get(MU_JOB_CGROUP_TRACK)->version == 0) {
        return "none";
    }
    return mu_job_cgroup_has_systemd() ? "scope" : "cgroup";
}

/* Reads the counter of cgroup 'name', or of the parent if 'name' is empty. A cgroup that does
 * not exist uses nothing. Returns -1 if the value is unknown. */
static int64_t
counter_read(enum mu_job_cgroup_role role, const char *name)
{
    const struct parent *parent = parent_cgroup_get(role);
    char directory[PATH_SIZE];
    int64_t value = 0;
    int rc;

    if (parent->version == 0 ||
        !mu_text_format(directory, sizeof(directory), "%s/%s", parent->directory, name)) {
        return -1;
    }
    rc = role == MU_JOB_CGROUP_MEMORY ? mu_cgroup_memory_bytes(parent->version, directory, &value)
                                      : mu_cgroup_cpu_us(parent->version, directory, &value);
    if (rc == 0) {
        return value;
    }
    return rc == -ENOENT && access(directory, F_OK) < 0 ? 0 : -1;
}

static void
counter_add(int64_t *sum, int64_t value)
{
    *sum = *sum < 0 || value < 0 ? -1 : *sum + value;
}

struct mu_job_counters
mu_job_usage_total(void)
{
    return (struct mu_job_counters){.cpu_us = counter_read(MU_JOB_CGROUP_TRACK, ""),
                                    .memory_bytes = counter_read(MU_JOB_CGROUP_MEMORY, "")};
}

uint32_t
mu_job_usage_list(struct mu_job_counters *items, uint32_t capacity)
{
    const struct parent *parent = parent_cgroup_get(MU_JOB_CGROUP_TRACK);
    DIR *entries = parent->version != 0 ? opendir(parent->directory) : NULL;
    const struct dirent *entry;
    uint32_t count = 0;

    while (entries && (entry = readdir(entries))) {
        uint64_t job = mu_job_cgroup_parse_job_id(entry->d_name);
        uint32_t at = 0;

        while (at < count && items[at].job != job) {
            at++;
        }
        if (job == 0 || at == capacity) {
            continue;
        }
        if (at == count) {
            items[count++] = (struct mu_job_counters){.job = job};
        }
        counter_add(&items[at].cpu_us, counter_read(MU_JOB_CGROUP_TRACK, entry->d_name));
        counter_add(&items[at].memory_bytes, counter_read(MU_JOB_CGROUP_MEMORY, entry->d_name));
    }
    if (entries) {
        (void)closedir(entries);
    }
    return count;
}
