/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/exec/exit_scan.h"

#include <dirent.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/array.h"
#include "base/digest.h"
#include "base/text.h"
#include "base/vec.h"
#include "daemon/load/owner.h"
#include "sys/cgroup.h"
#include "sys/clock.h"

#define NO_OWNER UINT32_MAX
#define OWN_CHILD (UINT32_MAX - 1)

/* Fields of /proc/PID/stat; see proc(5). */
enum { PARENT = 4, FLAGS = 9, START_TIME = 22 };

enum { PF_KTHREAD = 0x200000, TAG_MIN = 1 << 30, LATE_FORK_MS = 100, PERIOD_SIZE = 48 };

struct process {
    int64_t pid;
    int64_t parent;
    int64_t start_ticks;
    char directory[24];
    char name[16];
    uint32_t owner;
    bool is_main;
    bool is_untagged_daemon;
};

struct scan {
    const struct mu_load_targets *targets;
    uint32_t *tags; /* Of the targets. */
    char *buffer;
    MU_VEC(struct process) processes; /* The oldest first, so parents precede their children. */
    MU_VEC(struct process) owned;
};

uint32_t
mu_exit_scan_make_tag(const char *resource)
{
    return TAG_MIN + (uint32_t)(mu_digest_of(resource, strlen(resource)).low % (TAG_MIN - 1));
}

/* Returns false for a kernel thread, and for a process that has exited. */
static bool
process_read(struct process *process)
{
    int64_t fields[START_TIME + 1] = {0};
    char text[1024];
    const char *name;
    char *at;

    (void)mu_text_format(process->directory, sizeof(process->directory), "/proc/%d",
                         (int)process->pid);
    (void)mu_cgroup_read(process->directory, "stat", text, sizeof(text));
    name = strchr(text, '(');
    at = strrchr(text, ')');
    if (!name || !at || at < name || strlen(at) < 4 || at[2] == 'Z') {
        return false;
    }
    (void)mu_text_format(process->name, sizeof(process->name), "%.*s", (int)(at - name - 1),
                         name + 1);
    at += strlen(") S");
    for (int i = PARENT; i <= START_TIME; i++) {
        fields[i] = strtoll(at, &at, 10);
    }
    process->parent = fields[PARENT];
    process->start_ticks = fields[START_TIME];
    return (fields[FLAGS] & PF_KTHREAD) == 0;
}

static int
age_compare(const void *a, const void *b)
{
    const struct process *left = a;
    const struct process *right = b;
    int64_t order = left->start_ticks != right->start_ticks ? left->start_ticks - right->start_ticks
                                                            : left->pid - right->pid;

    return (order > 0) - (order < 0);
}

static void
processes_list(struct mu_arena *arena, struct scan *scan)
{
    DIR *entries = opendir("/proc");
    const struct dirent *entry;

    if (!entries) {
        return;
    }
    while ((entry = readdir(entries))) {
        struct process process = {0};

        if (mu_text_parse_int64(entry->d_name, &process.pid) == 0 && process.pid > 1 &&
            process_read(&process)) {
            *mu_vec_add(arena, &scan->processes) = process;
        }
    }
    (void)closedir(entries);
    MU_SORT(scan->processes.items, scan->processes.count, age_compare);
}

static uint32_t
owner_find(const struct scan *scan, struct process *process)
{
    static const char label[] = "Max file locks";
    const char *line;
    int64_t tag;

    (void)mu_cgroup_read(process->directory, "limits", scan->buffer, MU_LOAD_OWNER_BUFFER_SIZE);
    line = strstr(scan->buffer, label);
    tag = line ? strtoll(line + strlen(label), NULL, 10) : 0;
    for (uint32_t i = 0; tag >= TAG_MIN && i < scan->targets->count; i++) {
        if (scan->tags[i] == tag) {
            return i;
        }
    }
    /* With the tag of another resource, the name of its program is no evidence. */
    process->is_untagged_daemon = process->parent == 1 && tag < TAG_MIN;
    return mu_load_owner_find(
        scan->targets,
        &(struct mu_load_suspect){process->directory, process->name, process->is_untagged_daemon},
        scan->buffer);
}

static const struct process *
owned_find(const struct scan *scan, int64_t pid)
{
    return MU_FIND(process, scan->owned.items, scan->owned.count, process->pid == pid);
}

static void
results_add(const struct scan *scan, struct mu_exit_scan_result *results, bool is_main)
{
    for (size_t i = 0; i < scan->owned.count; i++) {
        const struct process *process = &scan->owned.items[i];

        if (process->owner != OWN_CHILD && process->is_main == is_main &&
            results[process->owner].count < MU_EXIT_SCAN_PROCESSES_MAX) {
            struct mu_exit_scan_result *result = &results[process->owner];

            result->pids[result->count++] = (pid_t)process->pid;
            result->main_count += is_main ? 1 : 0;
        }
    }
}

/* The record is the target of a symbolic link, which one system call writes atomically. */
static bool
record_path_make(char path[static MU_CGROUP_PATH_SIZE], const char *directory, const char *resource)
{
    return mu_text_format(path, MU_CGROUP_PATH_SIZE, "%s/started.%u", directory,
                          mu_exit_scan_make_tag(resource));
}

void
mu_exit_scan_record_start(const char *directory, const char *resource, struct mu_instant began)
{
    int64_t tick_ms = 1000 / sysconf(_SC_CLK_TCK);
    char path[MU_CGROUP_PATH_SIZE];
    char period[PERIOD_SIZE];

    (void)mu_text_format(period, sizeof(period), "%lld %lld", (long long)(began.ms / tick_ms),
                         (long long)((mu_clock_now().ms + LATE_FORK_MS) / tick_ms));
    if (record_path_make(path, directory, resource)) {
        (void)unlink(path);
        (void)!symlink(period, path);
    }
}

void
mu_exit_scan_remove_start(const char *directory, const char *resource)
{
    char path[MU_CGROUP_PATH_SIZE];

    if (record_path_make(path, directory, resource)) {
        (void)unlink(path);
    }
}

static void
daemons_guess(const struct scan *scan, const char *directory, const char *resource,
              struct mu_exit_scan_result *result)
{
    char path[MU_CGROUP_PATH_SIZE];
    char period[PERIOD_SIZE] = "";
    int64_t first;
    int64_t last;
    char *rest;

    if (!record_path_make(path, directory, resource) ||
        readlink(path, period, sizeof(period) - 1) < 0) {
        return;
    }
    first = strtoll(period, &rest, 10);
    last = strtoll(rest, NULL, 10);
    for (size_t i = 0; i < scan->processes.count && result->count < MU_EXIT_SCAN_PROCESSES_MAX;
         i++) {
        const struct process *process = &scan->processes.items[i];

        if (process->owner == NO_OWNER && process->is_untagged_daemon &&
            process->start_ticks >= first && process->start_ticks <= last) {
            result->pids[result->count++] = (pid_t)process->pid;
            result->main_count++;
        }
    }
}

struct mu_exit_scan_result *
mu_exit_scan_run(struct mu_arena *arena, const char *directory,
                 const struct mu_load_targets *targets)
{
    struct mu_exit_scan_result *results =
        mu_arena_new(arena, struct mu_exit_scan_result, targets->count + 1);
    struct scan scan = {.targets = targets,
                        .tags = mu_arena_new(arena, uint32_t, targets->count + 1),
                        .buffer = mu_arena_new(arena, char, MU_LOAD_OWNER_BUFFER_SIZE)};
    pid_t self = getpid();

    for (uint32_t i = 0; i < targets->count; i++) {
        scan.tags[i] = mu_exit_scan_make_tag(targets->items[i].id);
    }
    processes_list(arena, &scan);
    for (size_t i = 0; i < scan.processes.count; i++) {
        struct process *process = &scan.processes.items[i];
        const struct process *parent = owned_find(&scan, process->parent);

        process->is_main = !parent;
        if (process->pid == self) {
            process->owner = OWN_CHILD;
        } else {
            process->owner = parent ? parent->owner : owner_find(&scan, process);
        }
        if (process->owner != NO_OWNER) {
            *mu_vec_add(arena, &scan.owned) = *process;
        }
    }
    results_add(&scan, results, true);
    results_add(&scan, results, false);
    for (uint32_t i = 0; i < targets->count; i++) {
        if (results[i].count == 0) {
            daemons_guess(&scan, directory, targets->items[i].id, &results[i]);
        }
    }
    return results;
}
