/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/exec/agent_gate.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/panic.h"
#include "base/text.h"
#include "daemon/exec/agent_unit.h"
#include "model/status.h"
#include "sys/clock.h"
#include "sys/file_io.h"
#include "sys/log.h"

enum {
    MONITOR_INTERVAL_MS = 10000,
    STOP_TIMEOUT_MS = 180000,
    RESTART_MS = 5000,
    UPGRADE_MS = 60000,
    PATH_SIZE = 512
};

/* daemon/exec/muster-generator has the same paths. */
static const char list_directory[] = "/etc/muster/units";
static const char permit_directory[] = "/run/muster/units";

struct path {
    char text[PATH_SIZE];
};

static struct path
path_make(const char *directory, const char *unit)
{
    struct path path;

    (void)mu_text_format(path.text, sizeof(path.text), "%s/%s", directory, unit);
    return path;
}

/* Returns whether the file is new. */
static bool
file_create(const char *directory, const char *unit)
{
    struct path path = path_make(directory, unit);
    int fd;

    if (access(path.text, F_OK) == 0) {
        return false;
    }
    for (char *slash = path.text; (slash = strchr(slash + 1, '/')); *slash = '/') {
        *slash = '\0';
        if (mkdir(path.text, 0755) == 0) {
            (void)chmod(path.text, 0755);
        }
    }
    fd = open(path.text, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
    if (fd < 0) {
        mu_log(MU_TRACE_WARNING,
               "cannot create %s: %s; see \"Exclusive units\" in muster-agents(7)", path.text,
               strerror(errno));
        return false;
    }
    (void)close(fd);
    return true;
}

static void
monitor_cancel(struct mu_agent_gate *gate)
{
    mu_loop_timer_disarm(&gate->timer);
    if (gate->monitor) {
        mu_agent_systemd_cancel(gate->monitor);
        gate->monitor = NULL;
    }
}

static void
on_monitored(void *user, const struct mu_agent_systemd_result *result)
{
    struct mu_agent_gate *gate = user;

    if (result->rc != MU_RC_NOT_RUNNING && result->rc != MU_RC_NOT_INSTALLED && result->reason) {
        mu_log(MU_TRACE_WARNING, "cannot keep unit \"%s\" stopped on this standby: %s", gate->unit,
               result->reason);
    }
    gate->monitor = NULL;
    mu_loop_timer_arm(&gate->timer, mu_instant_after(mu_clock_now(), MONITOR_INTERVAL_MS));
}

static void
on_monitor_due(void *user)
{
    struct mu_agent_gate *gate = user;

    monitor_cancel(gate);
    gate->monitor = mu_agent_systemd_start(
        gate->systemd, &(struct mu_agent_systemd_request){.unit = gate->unit,
                                                          .op_name = "monitor",
                                                          .resource = "",
                                                          .timeout_ms = STOP_TIMEOUT_MS,
                                                          .function = on_monitored,
                                                          .user = gate});
    mu_loop_timer_arm(&gate->timer, mu_instant_after(mu_clock_now(), STOP_TIMEOUT_MS));
}

struct mu_agent_gate *
mu_agent_gates_find(const struct mu_agent_gates *gates, const char *unit)
{
    struct mu_agent_gate *gate = gates->first;

    while (gate && !mu_text_equal(gate->unit, unit)) {
        gate = gate->next;
    }
    return gate;
}

bool
mu_agent_gate_forbids(const struct mu_agent_gate *gate)
{
    return gate && gate->is_closed;
}

void
mu_agent_gate_open(struct mu_agent_gate *gate)
{
    if (gate) {
        (void)file_create(permit_directory, gate->unit);
        gate->is_closed = false;
        monitor_cancel(gate);
    }
}

static void
gate_close(struct mu_agent_gate *gate)
{
    (void)unlink(path_make(permit_directory, gate->unit).text);
    if (!gate->is_closed) {
        gate->is_closed = true;
        mu_loop_timer_arm(&gate->timer, mu_clock_now());
    }
}

bool
mu_agent_gate_set_service(const struct mu_agent_gate *gate, const char *service)
{
    const struct path path = path_make(list_directory, gate->unit);
    const size_t size = strlen(service);
    char old[sizeof(gate->unit)];
    bool is_written;
    int fd;

    if (mu_file_read(path.text, 0, old, sizeof(old)) == (ssize_t)size &&
        memcmp(old, service, size) == 0) {
        return false;
    }
    fd = open(path.text, O_WRONLY | O_TRUNC | O_CLOEXEC);
    if (fd < 0) {
        return false; /* The monitor still stops the service, and tries again. */
    }
    is_written = write(fd, service, size) == (ssize_t)size;
    (void)close(fd);
    return is_written;
}

/* apt holds this lock across its calls of dpkg, and dpkg takes it when it runs alone. */
static bool
is_dpkg_running(void)
{
    struct flock lock = {.l_type = F_RDLCK, .l_whence = SEEK_SET};
    const int fd = open("/var/lib/dpkg/lock-frontend", O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    bool is_locked;

    if (fd < 0) {
        return false;
    }
    is_locked = fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
    (void)close(fd);
    return is_locked;
}

bool
mu_agent_gate_expects_start(const struct mu_agent_gate *gate)
{
    const struct mu_instant now = mu_clock_now();

    return !mu_instant_is_due(gate->restart_deadline, now) ||
           (!mu_instant_is_due(gate->upgrade_deadline, now) && is_dpkg_running());
}

void
mu_agent_gate_note_job(struct mu_agent_gate *gate)
{
    if (gate && !gate->is_closed) {
        gate->restart_deadline = mu_instant_after(mu_clock_now(), RESTART_MS);
        gate->upgrade_deadline = mu_instant_after(mu_clock_now(), UPGRADE_MS);
    } else if (gate && !gate->monitor) {
        mu_loop_timer_arm(&gate->timer, mu_clock_now());
    }
}

static void
gate_update(const struct mu_agent_gates *gates, struct mu_agent_gate *gate,
            enum mu_unit_permission permission)
{
    gate->is_listed = true;
    switch (permission) {
    case MU_UNIT_UNPROBED:
        break;
    case MU_UNIT_UNMANAGED:
        gate->has_daemon = false;
        mu_agent_gate_open(gate);
        break;
    case MU_UNIT_PLACED:
        mu_agent_gate_open(gate);
        break;
    case MU_UNIT_STANDBY:
        gate_close(gate);
        break;
    case MU_UNIT_ELSEWHERE:
        /* If the cluster has started both instances, as during a split, the scheduler chooses. */
        if (!mu_agent_unit_is_taken(gates->config->drop_in_folder, gate->unit)) {
            gate_close(gate);
        }
        break;
    }
}

static struct mu_agent_gate *
gate_add(struct mu_agent_gates *gates, const char *unit)
{
    struct mu_agent_gate *gate = calloc(1, sizeof(*gate));

    mu_assert(gate);
    gate->systemd = gates->systemd;
    gate->next = gates->first;
    gates->first = gate;
    (void)mu_text_format(gate->unit, sizeof(gate->unit), "%s", unit);
    mu_loop_timer_init(&gate->timer, gates->config->loop, on_monitor_due, gate);
    return gate;
}

/* Also resets the marks for the next list. */
static void
unlisted_free(struct mu_agent_gates *gates)
{
    for (struct mu_agent_gate **at = &gates->first; *at;) {
        struct mu_agent_gate *gate = *at;

        if (gate->is_listed) {
            gate->is_listed = false;
            at = &gate->next;
        } else {
            *at = gate->next;
            monitor_cancel(gate);
            free(gate);
            gates->is_pruned = false;
        }
    }
}

/* Returns whether it has removed a file. */
static bool
directory_prune(struct mu_agent_gates *gates)
{
    DIR *directory = gates->is_pruned ? NULL : opendir(list_directory);
    bool has_removed = false;

    gates->is_pruned = true;
    if (!directory) {
        return false;
    }
    for (const struct dirent *entry; (entry = readdir(directory));) {
        if (entry->d_name[0] != '.' && !mu_agent_gates_find(gates, entry->d_name)) {
            (void)file_create(permit_directory, entry->d_name);
            has_removed |= unlink(path_make(list_directory, entry->d_name).text) == 0;
        }
    }
    (void)closedir(directory);
    (void)rmdir(list_directory);
    return has_removed;
}

bool
mu_agent_gates_set(struct mu_agent_gates *gates, const struct mu_unit_permit *permits, size_t count)
{
    bool has_added = false;

    for (size_t i = 0; i < count; i++) {
        struct mu_agent_gate *gate;
        char unit[sizeof(gate->unit)];

        if (mu_unit_name_make(permits[i].unit, unit, sizeof(unit)) < 0) {
            continue;
        }
        gate = mu_agent_gates_find(gates, unit);
        if (!gate) {
            gate = gate_add(gates, unit);
            if (file_create(list_directory, unit)) {
                mu_agent_gate_open(gate); /* Until its probe, it might be the active instance. */
                has_added = true;
            }
        }
        gate_update(gates, gate, permits[i].permission);
    }
    unlisted_free(gates);
    return directory_prune(gates) || has_added;
}

void
mu_agent_gates_clear(struct mu_agent_gates *gates)
{
    unlisted_free(gates);
}
