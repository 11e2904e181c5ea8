/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/load/host.h"

#include <ctype.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"

/* The columns of a CPU in /proc/stat; those of guests follow, and are part of USER and NICE. */
enum { USER, NICE, SYSTEM, IDLE, IOWAIT, IRQ, SOFTIRQ, STEAL, COLUMNS_COUNT };

/* Per CPU: a smaller decrease of the busy time comes from rounding, or from a delay between
 * reading two files. */
enum { JITTER_US = 500 * 1000 };

static bool
has_file(const char *directory, const char *file)
{
    char text[2];

    return mu_cgroup_read(directory, file, text, sizeof(text)) >= 0;
}

static void
container_cgroup_find(const char *self, enum mu_cgroup_controller controller,
                      struct mu_cgroup_hierarchy *ret)
{
    /* In v1 only the root has release_agent; in v2 only the root lacks cgroup.type. */
    if (mu_cgroup_find_hierarchy_in(self, controller, ret) < 0 ||
        (ret->version == 1 ? has_file(ret->directory, "release_agent")
                           : !has_file(ret->directory, "cgroup.type"))) {
        ret->version = 0;
    }
}

void
mu_load_host_init(struct mu_load_host *host, const char *proc)
{
    char self[MU_CGROUP_PATH_SIZE];

    host->proc = proc;
    host->busy_us = 0;
    (void)mu_text_format(self, sizeof(self), "%s/self", proc);
    container_cgroup_find(self, MU_CGROUP_UNIFIED, &host->unified);
    container_cgroup_find(self, MU_CGROUP_CPU, &host->cpu);
    container_cgroup_find(self, MU_CGROUP_CPUACCT, &host->cpuacct);
    container_cgroup_find(self, MU_CGROUP_MEMORY, &host->memory);
}

/* Returns the number after 'label', or -1. */
static int64_t
number_after(const char *text, const char *label)
{
    const char *at = strstr(text, label);
    int64_t value;

    return at && mu_cgroup_parse_value(at + strlen(label), NULL, &value) == 0 ? value : -1;
}

static int64_t
number_read(const char *directory, const char *file)
{
    int64_t value;

    return mu_cgroup_read_counter(directory, file, NULL, &value) == 0 ? value : -1;
}

/* Returns the CPU quota in thousandths of a core, or -1 if there is none. */
static int64_t
cpu_quota_read(const struct mu_cgroup_hierarchy *cpu)
{
    int64_t quota_us = -1;
    int64_t period_us = -1;
    char text[64];

    if (cpu->version == 1) {
        quota_us = number_read(cpu->directory, "cpu.cfs_quota_us");
        period_us = quota_us > 0 ? number_read(cpu->directory, "cpu.cfs_period_us") : -1;
    } else if (cpu->version == 2 &&
               mu_cgroup_read(cpu->directory, "cpu.max", text, sizeof(text)) > 0) {
        quota_us = number_after(text, "");
        period_us = number_after(text, " ");
    }
    return quota_us > 0 && quota_us < INT64_MAX / 1000 && period_us > 0
               ? quota_us * 1000 / period_us
               : -1;
}

/* The sums of the CPUs that the daemon may use. */
struct times {
    int64_t cpus_count;
    int64_t busy_us;
    int64_t idle_us;
};

static struct times
cpu_times_read(struct mu_load_host *host, const cpu_set_t *allowed)
{
    int64_t tick_us = 1000000 / sysconf(_SC_CLK_TCK);
    struct times times = {0};

    (void)mu_cgroup_read(host->proc, "stat", host->stat, sizeof(host->stat));
    for (char *at = strstr(host->stat, "\ncpu"); at && isdigit((unsigned char)at[4]);
         at = strstr(at, "\ncpu")) {
        size_t number = strtoul(at + 4, &at, 10);

        if (allowed && !CPU_ISSET(number, allowed)) {
            continue;
        }
        times.cpus_count++;
        for (int i = 0; i < COLUMNS_COUNT; i++) {
            int64_t *sum = i == IDLE || i == IOWAIT ? &times.idle_us : &times.busy_us;

            *sum += strtoll(at, &at, 10) * tick_us;
        }
    }
    return times;
}

/* Returns the time since boot, or -1. The file has seconds with two decimals. */
static int64_t
uptime_us(const struct mu_load_host *host)
{
    char text[64];

    return mu_cgroup_read(host->proc, "uptime", text, sizeof(text)) > 0
               ? number_after(text, "") * 1000000 + number_after(text, ".") * 10000
               : -1;
}

/* Returns the time for which the CPUs in 'allowed' were not idle, or -1. The kernel measures
 * idle time but samples busy time, and a guest misses samples while its host is busy. Stolen
 * time is not available, so it counts as busy whether the host reports it or not. */
static int64_t
machine_cpu_us(struct mu_load_host *host, const cpu_set_t *allowed)
{
    struct times times = cpu_times_read(host, allowed);
    int64_t busy_us = uptime_us(host) * times.cpus_count - times.idle_us;

    if (times.cpus_count == 0) {
        return -1;
    }
    if (busy_us < 0 || times.idle_us == 0) {
        return times.busy_us; /* A sandbox imitates these files. */
    }
    if (busy_us > host->busy_us || host->busy_us - busy_us > times.cpus_count * JITTER_US) {
        host->busy_us = busy_us;
    }
    return host->busy_us;
}

static void
cpu_read(struct mu_load_host *host, struct mu_load_counters *counters)
{
    const struct mu_cgroup_hierarchy *account =
        host->cpuacct.version != 0 ? &host->cpuacct : &host->unified;
    cpu_set_t allowed;
    /* The affinity reflects the cpuset, too. */
    bool has_set = sched_getaffinity(0, sizeof(allowed), &allowed) == 0;
    int64_t capacity = 1000 * (has_set ? CPU_COUNT(&allowed) : sysconf(_SC_NPROCESSORS_ONLN));
    int64_t quota = cpu_quota_read(&host->cpu);

    counters->cpu_capacity_milli = (int32_t)(quota > 0 && quota < capacity ? quota : capacity);
    if (account->version != 0) {
        if (mu_cgroup_cpu_us(account->version, account->directory, &counters->cpu_us) < 0) {
            counters->cpu_us = -1;
        }
    } else {
        /* The machine's usage is unrelated to a quota. */
        counters->cpu_us = quota > 0 ? -1 : machine_cpu_us(host, has_set ? &allowed : NULL);
    }
}

void
mu_load_host_read_memory(const char *proc, const struct mu_cgroup_hierarchy *memory,
                         struct mu_load_counters *counters)
{
    const char *limit_file = memory->version == 1 ? "memory.limit_in_bytes" : "memory.max";
    int64_t limit = memory->version != 0 ? number_read(memory->directory, limit_file) : -1;
    int64_t total;
    int64_t available;
    int64_t used;
    char text[256];

    (void)mu_cgroup_read(proc, "meminfo", text, sizeof(text));
    total = number_after(text, "MemTotal:") * 1024;
    available = number_after(text, "MemAvailable:") * 1024;
    if (limit > 0 && limit < total) {
        total = limit;
        if (mu_cgroup_memory_bytes(memory->version, memory->directory, &used) < 0) {
            available = -1;
        } else if (limit - used < available) {
            available = limit > used ? limit - used : 0;
        }
    }
    counters->memory_total_bytes = total;
    counters->memory_available_bytes = available;
}

static int32_t
pressure_read(const struct mu_load_host *host, const char *name)
{
    bool is_container = host->unified.version != 0;
    char file[32];
    char text[128];

    /* A container without cgroup v2 has no pressure of its own. */
    if (!is_container && host->cpuacct.version != 0) {
        return MU_LOAD_UNKNOWN;
    }
    (void)mu_text_format(file, sizeof(file), is_container ? "%s.pressure" : "pressure/%s", name);
    (void)mu_cgroup_read(is_container ? host->unified.directory : host->proc, file, text,
                         sizeof(text));
    return (int32_t)number_after(text, "some avg10=");
}

struct mu_load_counters
mu_load_host_read(struct mu_load_host *host)
{
    struct mu_load_counters counters = {.pressure_cpu = pressure_read(host, "cpu"),
                                        .pressure_memory = pressure_read(host, "memory"),
                                        .pressure_io = pressure_read(host, "io"),
                                        .jobs_cpu_us = -1,
                                        .jobs_memory_bytes = -1};

    mu_load_host_read_memory(host->proc, &host->memory, &counters);
    cpu_read(host, &counters);
    return counters;
}
