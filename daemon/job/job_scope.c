/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/job/job_scope.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <systemd/sd-bus.h>
#include <unistd.h>

#include "base/array.h"
#include "daemon/job/job_cgroup.h"
#include "sys/clock.h"

#define SERVICE "org.freedesktop.systemd1"
#define OBJECT "/org/freedesktop/systemd1"
#define MANAGER SERVICE ".Manager"
#define DIRECT_ADDRESS "unix:path=/run/systemd/private"

enum { TIMEOUT_MS = 10 * 1000, PROPERTY_TIMEOUT_MS = 1000 };

struct start {
    const char *name;
    int rc; /* -EINPROGRESS until systemd has finished the start job. */
};

static int
on_job_removed(sd_bus_message *message, void *user, sd_bus_error *error)
{
    struct start *start = user;
    const char *unit;
    const char *result;

    (void)error;
    if (sd_bus_message_read(message, "uoss", NULL, NULL, &unit, &result) >= 0 &&
        strcmp(unit, start->name) == 0) {
        start->rc = strcmp(result, "done") == 0 ? 0 : -EIO;
    }
    return 0;
}

static int
start_wait(sd_bus *bus, const struct start *start)
{
    int64_t deadline_ms = mu_clock_now().ms + TIMEOUT_MS;
    int rc = 0;

    while (rc >= 0 && start->rc == -EINPROGRESS) {
        int64_t left_ms = deadline_ms - mu_clock_now().ms;

        rc = sd_bus_process(bus, NULL);
        if (rc == 0) {
            rc = left_ms > 0 ? sd_bus_wait(bus, (uint64_t)left_ms * 1000) : -ETIMEDOUT;
        }
    }
    return rc < 0 ? rc : start->rc;
}

/* D-Bus is optional. Without it, root reaches systemd as systemctl does. */
static int
bus_open(sd_bus **ret_bus)
{
    int rc = sd_bus_open_system(ret_bus);

    if (rc < 0 && sd_bus_new(ret_bus) >= 0 && sd_bus_set_address(*ret_bus, DIRECT_ADDRESS) >= 0 &&
        sd_bus_start(*ret_bus) >= 0) {
        return 0;
    }
    return rc;
}

int
mu_job_scope_enter(const char *name, const char *description, uint64_t cpu_weight,
                   struct mu_errbuf *err)
{
    struct start start = {.name = name, .rc = -EINPROGRESS};
    sd_bus_error error = SD_BUS_ERROR_NULL;
    sd_bus *bus = NULL;
    int rc = bus_open(&bus);

    if (rc >= 0) {
        (void)sd_bus_set_method_call_timeout(bus, (uint64_t)TIMEOUT_MS * 1000);
        /* The client that has requested a job receives its signals without Subscribe(). */
        rc = sd_bus_match_signal_async(bus, NULL, SERVICE, OBJECT, MANAGER, "JobRemoved",
                                       on_job_removed, NULL, &start);
    }
    if (rc >= 0) {
        /* With Delegate=, an OOM kill does not stop the scope; see systemd.scope(5). */
        rc = sd_bus_call_method(
            bus, SERVICE, OBJECT, MANAGER, "StartTransientUnit", &error, NULL, "ssa(sv)a(sa(sv))",
            name, "fail", 8, "Description", "s", description, "Slice", "s", MU_JOB_CGROUP_SLICE,
            "PIDs", "au", 1, (uint32_t)getpid(), "Delegate", "b", 1, "CPUWeight", "t", cpu_weight,
            "TasksMax", "t", UINT64_MAX, "CollectMode", "s", "inactive-or-failed", "Before", "as",
            2, "musterd.service", "muster-remoted.service", 0);
    }
    if (rc >= 0) {
        rc = start_wait(bus, &start);
    }
    if (rc < 0) {
        mu_errbuf_set(err, "%s", error.message ? error.message : strerror(-rc));
    }
    sd_bus_error_free(&error);
    (void)sd_bus_close_unref(bus);
    return rc;
}

int
mu_job_scope_has_memory_limit(void)
{
    /* The second is the name for cgroup v1. */
    static const char *const names[] = {"MemoryMax", "MemoryLimit"};
    uint64_t limit = UINT64_MAX;
    sd_bus *bus = NULL;
    char *path = NULL;
    int rc = bus_open(&bus);

    if (rc >= 0) {
        (void)sd_bus_set_method_call_timeout(bus, (uint64_t)PROPERTY_TIMEOUT_MS * 1000);
        rc = sd_bus_path_encode(OBJECT "/unit", MU_JOB_CGROUP_SLICE, &path);
    }
    for (size_t i = 0; i < MU_COUNT(names) && rc >= 0 && limit == UINT64_MAX; i++) {
        rc = sd_bus_get_property_trivial(bus, SERVICE, path, SERVICE ".Slice", names[i], NULL, 't',
                                         &limit);
    }
    free(path);
    (void)sd_bus_close_unref(bus);
    return rc < 0 ? rc : limit != UINT64_MAX;
}
