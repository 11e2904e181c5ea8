/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/load/census.h"

#include <dirent.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/array.h"
#include "base/text.h"
#include "daemon/load/owner.h"
#include "sys/cgroup.h"

#define NO_OWNER UINT32_MAX

/* Fields of /proc/PID/stat; see proc(5). */
enum { PARENT = 4, FLAGS = 9, USER_TIME = 14, CHILDREN_SYSTEM_TIME = 17, START_TIME = 22 };

enum { PF_KTHREAD = 0x200000, NAME_SIZE = 16, DEPTH_MAX = 64 };

static const size_t ARENA_SIZE_MAX = (size_t)1 << 31;

struct mu_load_process {
    int64_t pid, parent;
    int64_t start_ticks;
    int64_t cpu_ticks; /* With the children that it has waited for. */
    const char *owner_id;
    uint32_t owner; /* Index of that target in this count. */
    char name[NAME_SIZE];
    bool is_decided; /* In this count. */
    bool is_settled; /* Two counts have seen it, so it is not about to change its program. */
};

/* One count. */
struct count {
    const struct mu_load_census *last;
    struct mu_load_census next;
    const struct mu_load_targets *targets;
    const char **ids; /* Copies of the targets' ids that live as long as 'next'. */
    bool has_new_targets;
    char *buffer;
    char directory[MU_CGROUP_PATH_SIZE];
};

void
mu_load_census_init(struct mu_load_census *census, const char *proc)
{
    *census = (struct mu_load_census){.proc = proc};
    mu_arena_init(&census->arena, ARENA_SIZE_MAX);
}

void
mu_load_census_done(struct mu_load_census *census)
{
    mu_arena_done(&census->arena);
}

static const char *
proc_pid_path(struct count *count, int64_t pid)
{
    (void)mu_text_format(count->directory, sizeof(count->directory), "%s/%lld", count->next.proc,
                         (long long)pid);
    return count->directory;
}

/* Returns false for a kernel thread, and for a process that has ended. */
static bool
process_read(struct count *count, struct mu_load_process *process)
{
    int64_t fields[START_TIME + 1] = {0};
    char text[1024];
    const char *name;
    char *at;

    (void)mu_cgroup_read(proc_pid_path(count, process->pid), "stat", text, sizeof(text));
    name = strchr(text, '(');
    at = strrchr(text, ')'); /* The name can contain any character. */
    if (!name || !at || at < name || strlen(at) < 4) {
        return false;
    }
    (void)mu_text_format(process->name, NAME_SIZE, "%.*s", (int)(at - name - 1), name + 1);
    at += strlen(") S");
    for (int i = PARENT; i <= START_TIME; i++) {
        fields[i] = strtoll(at, &at, 10);
        process->cpu_ticks += i >= USER_TIME && i <= CHILDREN_SYSTEM_TIME ? fields[i] : 0;
    }
    process->parent = fields[PARENT];
    process->start_ticks = fields[START_TIME];
    return (fields[FLAGS] & PF_KTHREAD) == 0;
}

static int
process_compare(const void *a, const void *b)
{
    int64_t first = ((const struct mu_load_process *)a)->pid;
    int64_t second = ((const struct mu_load_process *)b)->pid;

    return (first > second) - (first < second);
}

static bool
processes_list(struct count *count)
{
    struct mu_load_census *next = &count->next;
    DIR *entries = opendir(next->proc);
    const struct dirent *entry;

    if (!entries) {
        return false;
    }
    while ((entry = readdir(entries))) {
        struct mu_load_process process = {.owner = NO_OWNER};

        if (mu_text_parse_int64(entry->d_name, &process.pid) == 0 && process.pid > 1 &&
            process.pid != getpid() && process_read(count, &process)) {
            *mu_vec_add(&next->arena, &next->processes) = process;
        }
    }
    (void)closedir(entries);
    MU_SORT(next->processes.items, next->processes.count, process_compare);
    return true;
}

static struct mu_load_process *
process_find(const struct mu_load_census *census, int64_t pid)
{
    const struct mu_load_process key = {.pid = pid};

    return census->processes.count > 0
               ? bsearch(&key, census->processes.items, census->processes.count, sizeof(key),
                         process_compare)
               : NULL;
}

/* Finds a process in another count; its pid may belong to a new process there. */
static const struct mu_load_process *
same_process_find(const struct mu_load_census *census, const struct mu_load_process *process)
{
    const struct mu_load_process *found = process_find(census, process->pid);

    return found && found->start_ticks == process->start_ticks ? found : NULL;
}

static uint32_t
owning_resource_find(struct count *count, const struct mu_load_process *process,
                     const struct mu_load_process *parent)
{
    const struct mu_load_process *before = same_process_find(count->last, process);
    uint32_t kept = before && before->owner_id
                        ? mu_load_targets_find(count->targets, before->owner_id)
                        : NO_OWNER;

    if (kept != NO_OWNER) {
        return kept;
    }
    if (parent && parent->owner != NO_OWNER) {
        return parent->owner;
    }
    if (before && before->is_settled && before->parent == process->parent &&
        !count->has_new_targets) {
        return NO_OWNER;
    }
    return mu_load_owner_find(count->targets,
                              &(struct mu_load_suspect){proc_pid_path(count, process->pid),
                                                        process->name, process->parent == 1},
                              count->buffer);
}

/* Decides the ancestors first. */
static void
owning_resource_assign(struct count *count, struct mu_load_process *process)
{
    struct mu_load_process *line[DEPTH_MAX];
    size_t depth = 0;

    for (; process && !process->is_decided && depth < DEPTH_MAX;
         process = process_find(&count->next, process->parent)) {
        process->is_decided = true;
        line[depth++] = process;
    }
    while (depth > 0) {
        struct mu_load_process *child = line[--depth];

        child->owner = owning_resource_find(count, child, process);
        child->owner_id = child->owner != NO_OWNER ? count->ids[child->owner] : NULL;
        child->is_settled = same_process_find(count->last, child) != NULL;
        process = child;
    }
}

static void
memory_add(struct count *count, const struct mu_load_process *process, struct mu_load_tally *tally,
           int64_t *shared_max)
{
    int64_t page_size = sysconf(_SC_PAGESIZE);
    int64_t resident;
    int64_t shared;
    char text[128];
    char *at;

    (void)mu_cgroup_read(proc_pid_path(count, process->pid), "statm", text, sizeof(text));
    (void)strtoll(text, &at, 10);
    resident = strtoll(at, &at, 10) * page_size;
    shared = strtoll(at, &at, 10) * page_size;
    tally->memory_bytes += resident - shared;
    if (shared > *shared_max) {
        tally->memory_bytes += shared - *shared_max;
        *shared_max = shared;
    }
}

/* Returns the living ancestor of the same resource that has got the time of an ended process. */
static const struct mu_load_process *
live_ancestor_find(const struct count *count, const struct mu_load_process *ended)
{
    const struct mu_load_process *ancestor = ended;

    for (int depth = 0; depth < DEPTH_MAX; depth++) {
        ancestor = process_find(count->last, ancestor->parent);
        if (!ancestor || ancestor->owner_id != ended->owner_id) {
            return NULL;
        }
        if (same_process_find(&count->next, ancestor)) {
            return same_process_find(&count->next, ancestor);
        }
    }
    return NULL;
}

static void
resource_usage_sum(struct count *count, struct mu_load_tally *tallies)
{
    int64_t *shared = mu_arena_new(&count->next.arena, int64_t, count->targets->count + 1);
    int64_t tick_us = 1000000 / sysconf(_SC_CLK_TCK);

    for (size_t i = 0; i < count->next.processes.count; i++) {
        const struct mu_load_process *process = &count->next.processes.items[i];
        const struct mu_load_process *before = same_process_find(count->last, process);

        if (process->owner != NO_OWNER) {
            struct mu_load_tally *tally = &tallies[process->owner];

            tally->processes_count++;
            tally->cpu_us += (process->cpu_ticks - (before ? before->cpu_ticks : 0)) * tick_us;
            memory_add(count, process, tally, &shared[process->owner]);
        }
    }
    for (size_t i = 0; i < count->last->processes.count; i++) {
        const struct mu_load_process *old = &count->last->processes.items[i];
        const struct mu_load_process *heir = old->owner_id && !same_process_find(&count->next, old)
                                                 ? live_ancestor_find(count, old)
                                                 : NULL;

        /* The heir now shows all the time of that process, of which some was counted before. */
        if (heir && heir->owner != NO_OWNER) {
            int64_t *cpu_us = &tallies[heir->owner].cpu_us;

            *cpu_us -= old->cpu_ticks * tick_us < *cpu_us ? old->cpu_ticks * tick_us : *cpu_us;
        }
    }
}

bool
mu_load_census_measure_usage(struct mu_load_census *census, const struct mu_load_targets *targets,
                             bool has_new_targets, struct mu_load_tally *tallies)
{
    struct count count = {.last = census, .targets = targets, .has_new_targets = has_new_targets};
    struct mu_arena scratch;

    mu_load_census_init(&count.next, census->proc);
    if (targets->count > 0 && !processes_list(&count)) {
        return false;
    }
    mu_arena_init(&scratch, ARENA_SIZE_MAX);
    count.buffer = mu_arena_new(&scratch, char, MU_LOAD_OWNER_BUFFER_SIZE);
    count.ids = mu_arena_new(&scratch, const char *, targets->count + 1);
    for (uint32_t i = 0; i < targets->count; i++) {
        count.ids[i] = mu_arena_strdup(&count.next.arena, targets->items[i].id);
    }
    for (size_t i = 0; i < count.next.processes.count; i++) {
        owning_resource_assign(&count, &count.next.processes.items[i]);
    }
    resource_usage_sum(&count, tallies);
    mu_arena_done(&scratch);
    mu_load_census_done(census);
    *census = count.next;
    return true;
}
