/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/job/job_confine.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text.h"
#include "daemon/job/job_ceiling.h"
#include "daemon/job/job_scope.h"
#include "sys/clock.h"

enum {
    PATH_SIZE = MU_CGROUP_PATH_SIZE,
    NAME_SIZE = 64,
    PERIOD_US = 100 * 1000, /* The kernel's default. */
    WEIGHT_DEFAULT = 100,
    WEIGHT_MAX = 10000,
    /* A nice value counts only within a cgroup. This weight of all jobs together equals nice 10;
     * musterjobs.slice has the same. */
    JOBS_WEIGHT = 10,
    CREATE_TRIES_COUNT = 3,
    CEILING_AGE_MS = 500,
};

/* The file "tasks" of v1 moves one thread, which avoids a lock on all thread groups. */
static const char *
procs_file_name(int version)
{
    return version == 1 ? "tasks" : "cgroup.procs";
}

static bool
cgroup_join(int version, const char *directory)
{
    return mu_cgroup_write(directory, procs_file_name(version), "0") == 0;
}

/* Both or none: with "cpu" alone, a cgroup that has processes would become a threaded domain,
 * and its children could not hold any. */
static void
controllers_enable(int version, const char *directory)
{
    if (version == 2) {
        (void)mu_cgroup_write(directory, "cgroup.subtree_control", "+cpu +memory");
    }
}

/* Busy tasks share the CPUs in proportion to their needs. */
static int64_t
cpu_weight_for(int32_t cpu)
{
    int64_t weight = (int64_t)(cpu > 0 ? cpu : 1) * WEIGHT_DEFAULT;

    return weight < WEIGHT_MAX ? weight : WEIGHT_MAX;
}

/* 'weight' is on the scale of v2. */
static void
weight_set(int version, const char *directory, int64_t weight)
{
    (void)mu_cgroup_write(directory, version == 2 ? "cpu.weight" : "cpu.shares", "%" PRId64,
                          version == 2 ? weight : weight * 1024 / WEIGHT_DEFAULT);
}

static bool
child_cgroup_create(const char *parent, const char *name, char ret_directory[PATH_SIZE])
{
    return mu_text_format(ret_directory, PATH_SIZE, "%s/%s", parent, name) &&
           (mkdir(ret_directory, 0755) == 0 || errno == EEXIST);
}

/* Creates the cgroup 'name' below 'parent', which a musterd that exits may remove meanwhile. */
static bool
cgroup_create(struct mu_job_confine_place *place, const char *parent, const char *name)
{
    char base[PATH_SIZE];

    (void)mu_text_format(base, sizeof(base), "%s", parent);
    *strrchr(base, '/') = '\0';
    if (!mu_job_cgroup_has_systemd()) {
        controllers_enable(place->version, base);
    }
    for (int i = 0; i < CREATE_TRIES_COUNT; i++) {
        if (mkdir(parent, 0755) == 0) {
            weight_set(place->version, parent, JOBS_WEIGHT);
        }
        controllers_enable(place->version, parent);
        if (child_cgroup_create(parent, name, place->directory)) {
            if (cgroup_join(place->version, place->directory)) {
                return true;
            }
            (void)rmdir(place->directory);
        }
    }
    return false;
}

static void
cgroups_create(struct mu_job_confinement *confinement, const char *name)
{
    char parents[MU_JOB_CGROUP_ROLES_COUNT][PATH_SIZE];

    /* All of them first: they depend on where this process is. */
    for (enum mu_job_cgroup_role role = 0; role < MU_JOB_CGROUP_ROLES_COUNT; role++) {
        const struct mu_cgroup_hierarchy *hierarchy = mu_job_cgroup_hierarchy(role);
        struct mu_job_confine_place *place = &confinement->places[role];

        if (mu_cgroup_directory_of_pid(hierarchy, 0, place->origin) == 0 &&
            mu_job_cgroup_parent_path(role, false, parents[role]) == 0) {
            place->version = hierarchy->version;
        }
    }
    for (enum mu_job_cgroup_role role = 0; role < MU_JOB_CGROUP_ROLES_COUNT; role++) {
        struct mu_job_confine_place *place = &confinement->places[role];

        if (place->version != 0 && !cgroup_create(place, parents[role], name)) {
            *place = (struct mu_job_confine_place){.task_fd = -1};
        }
    }
}

/* Finds the hierarchies in which systemd has created the scope 'name'. */
static void
cgroups_find(struct mu_job_confinement *confinement, const char *name)
{
    for (enum mu_job_cgroup_role role = 0; role < MU_JOB_CGROUP_ROLES_COUNT; role++) {
        const struct mu_cgroup_hierarchy *hierarchy = mu_job_cgroup_hierarchy(role);
        struct mu_job_confine_place *place = &confinement->places[role];

        if (mu_cgroup_directory_of_pid(hierarchy, 0, place->directory) == 0 &&
            strcmp(strrchr(place->directory, '/') + 1, name) == 0) {
            place->version = hierarchy->version;
        } else {
            place->directory[0] = '\0';
        }
    }
}

/* Creates the two children of 'place'. */
static bool
supervisor_and_task_cgroups_create(const struct mu_job_confine_place *place,
                                   char ret_task[PATH_SIZE])
{
    if (place->version == 0 || !child_cgroup_create(place->directory, "supervisor", ret_task) ||
        !cgroup_join(place->version, ret_task)) {
        return false;
    }
    controllers_enable(place->version, place->directory);
    return child_cgroup_create(place->directory, "task", ret_task);
}

static bool
task_cgroup_open(struct mu_job_confine_place *place, const char *task)
{
    char path[PATH_SIZE + 16];

    (void)mu_text_format(path, sizeof(path), "%s/%s", task, procs_file_name(place->version));
    place->task_fd = open(path, O_WRONLY | O_CLOEXEC);
    return place->task_fd >= 0;
}

static bool
cpu_limit_set(struct mu_job_confine_place *place, int32_t cpu)
{
    char task[PATH_SIZE];
    int rc;

    if (!supervisor_and_task_cgroups_create(place, task)) {
        return false;
    }
    /* The attributes of a scope's own cgroup are systemd's. */
    if (place->origin[0]) {
        weight_set(place->version, place->directory, cpu_weight_for(cpu));
    }
    rc = mu_cgroup_write(task, place->version == 2 ? "cpu.max" : "cpu.cfs_quota_us", "%" PRId64,
                         (int64_t)cpu * PERIOD_US);
    /* v1 rejects a quota that exceeds that of an ancestor, which then is the limit. */
    return (rc == 0 || (rc == -EINVAL && place->version == 1)) && task_cgroup_open(place, task);
}

/* Swap counts, too: otherwise a job would page out its excess instead of failing. */
static bool
memory_limit_set(struct mu_job_confine_place *place, int32_t memory_mib, char ret_task[PATH_SIZE])
{
    int64_t bytes = (int64_t)memory_mib << 20;

    if (!supervisor_and_task_cgroups_create(place, ret_task) ||
        mu_cgroup_write(ret_task, place->version == 2 ? "memory.max" : "memory.limit_in_bytes",
                        "%" PRId64, bytes) < 0) {
        return false;
    }
    if (place->version == 2) {
        (void)mu_cgroup_write(ret_task, "memory.swap.max", "0");
    } else if (mu_cgroup_write(ret_task, "memory.memsw.limit_in_bytes", "%" PRId64, bytes) < 0) {
        (void)mu_cgroup_write(ret_task, "memory.swappiness", "0");
    }
    return task_cgroup_open(place, ret_task);
}

static bool
scope_enter(struct mu_job_confinement *confinement, const char *name,
            const struct mu_job_order *order)
{
    char unit[NAME_SIZE];
    char description[NAME_SIZE];

    (void)mu_text_format(unit, sizeof(unit), "%s.scope", name);
    (void)mu_text_format(description, sizeof(description), "Muster job %" PRIu64, order->job);
    if (mu_job_scope_enter(unit, description, (uint64_t)cpu_weight_for(order->cpu),
                           &confinement->scope_error) < 0) {
        return false;
    }
    cgroups_find(confinement, unit);
    mu_job_ceiling_watch(confinement->jobs_directory);
    return true;
}

void
mu_job_confine_update_ceiling(struct mu_job_confinement *confinement)
{
    const int64_t now_ms = mu_clock_now().ms;

    if (confinement->jobs_directory[0] &&
        (now_ms - confinement->ceiling_ms >= CEILING_AGE_MS ||
         mu_job_ceiling_is_lifted(confinement->jobs_directory)) &&
        mu_job_ceiling_update(confinement->jobs_directory, mu_job_cgroup_has_systemd())) {
        confinement->ceiling_ms = now_ms;
    }
}

void
mu_job_confine_enter(struct mu_job_confinement *confinement, const struct mu_job_order *order)
{
    struct mu_job_confine_place *memory = &confinement->places[MU_JOB_CGROUP_MEMORY];
    uint64_t unique = (uint64_t)getpid();
    char name[NAME_SIZE];

    memset(confinement, 0, sizeof(*confinement));
    for (enum mu_job_cgroup_role role = 0; role < MU_JOB_CGROUP_ROLES_COUNT; role++) {
        confinement->places[role].task_fd = -1;
    }
    (void)!getrandom(&unique, sizeof(unique), GRND_NONBLOCK);
    (void)mu_text_format(name, sizeof(name), MU_JOB_CGROUP_PREFIX "%" PRIu64 "-%016" PRIx64,
                         order->job, unique);
    if (mu_job_cgroup_parent_path(MU_JOB_CGROUP_MEMORY, mu_job_cgroup_has_systemd(),
                                  confinement->jobs_directory) < 0) {
        confinement->jobs_directory[0] = '\0';
    }
    /* A limit from a time of shortage could kill this process as soon as it enters. */
    mu_job_confine_update_ceiling(confinement);
    if (!mu_job_cgroup_has_systemd() || !scope_enter(confinement, name, order)) {
        cgroups_create(confinement, name);
    }
    confinement->is_cpu_limited =
        order->cpu > 0 && cpu_limit_set(&confinement->places[MU_JOB_CGROUP_CPU], order->cpu);
    confinement->is_memory_limited =
        order->memory_mib > 0 &&
        memory_limit_set(memory, order->memory_mib, confinement->memory_directory);
    if (!confinement->is_memory_limited) {
        memcpy(confinement->memory_directory, memory->directory, PATH_SIZE);
    }
}

static bool
counter_has_grown(const char *directory, const char *file, const char *key, int64_t *count)
{
    int64_t before = *count;

    return mu_cgroup_read_counter(directory, file, key, count) == 0 && *count > before;
}

enum mu_job_oom
mu_job_confine_check_oom_kill(struct mu_job_confinement *confinement)
{
    int version = confinement->places[MU_JOB_CGROUP_MEMORY].version;
    const char *directory = confinement->memory_directory;
    const char *file = version == 2 ? "memory.events" : "memory.oom_control";

    if (version == 0 ||
        !counter_has_grown(directory, file, "oom_kill", &confinement->oom_kills_count)) {
        return MU_JOB_OOM_NONE;
    }
    return confinement->is_memory_limited &&
                   (version == 1 ||
                    counter_has_grown(directory, file, "oom", &confinement->oom_limits_count))
               ? MU_JOB_OOM_LIMIT
               : MU_JOB_OOM_NODE;
}

int64_t
mu_job_confine_shared_bytes(const struct mu_job_confinement *confinement)
{
    int64_t bytes = 0;

    (void)!mu_cgroup_read_counter(confinement->memory_directory, "memory.stat", "shmem", &bytes);
    return bytes;
}

/* Files that a run leaves in a tmpfs stay charged to its cgroup, and cannot be reclaimed. */
bool
mu_job_confine_is_reusable(const struct mu_job_confinement *confinement)
{
    return !(confinement->is_memory_limited && mu_job_confine_shared_bytes(confinement) > 0) &&
           !confinement->scope_error.text[0];
}

void
mu_job_confine_leave(const struct mu_job_confinement *confinement)
{
    for (enum mu_job_cgroup_role role = 0; role < MU_JOB_CGROUP_ROLES_COUNT; role++) {
        const struct mu_job_confine_place *place = &confinement->places[role];

        if (place->origin[0] && cgroup_join(place->version, place->origin)) {
            mu_job_cgroup_remove(place->directory);
        }
    }
}
