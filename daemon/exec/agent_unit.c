/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/exec/agent_unit.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <systemd/sd-bus.h>
#include <unistd.h>

#include "base/text.h"
#include "sys/clock.h"
#include "sys/file_io.h"

enum { PATH_SIZE = 512, TEXT_SIZE = 256, QUERY_MS_MAX = 300 };

/* The name sorts after override.conf. daemon/needrestart/muster.conf finds the units of the cluster
 * by it. A unit that has run since release 0.4 has the former name. */
static const char drop_in_name[] = "zz-muster.conf";
static const char former_name[] = "50-muster.conf";

bool
mu_agent_unit_is_systemd_here(void)
{
    return access("/run/systemd/system", F_OK) == 0;
}

bool
mu_agent_unit_exists(const char *name)
{
    static const char *const folders[] = {
        "/etc/systemd/system",    "/run/systemd/system",
        "/run/systemd/generator", "/usr/local/lib/systemd/system",
        "/lib/systemd/system",    "/usr/lib/systemd/system",
    };
    const char *at = strchr(name, '@');
    char path[PATH_SIZE];

    if (!mu_agent_unit_is_systemd_here()) {
        return false;
    }
    for (size_t i = 0; i < sizeof(folders) / sizeof(folders[0]); i++) {
        if (mu_text_format(path, sizeof(path), "%s/%s.service", folders[i],
                           name) &&
            access(path, F_OK) == 0) {
            return true;
        }
        /* One file serves all instances of a template. */
        if (at &&
            mu_text_format(path, sizeof(path), "%s/%.*s@.service", folders[i],
                           (int)(at - name), name) &&
            access(path, F_OK) == 0) {
            return true;
        }
    }
    return false;
}

static bool
drop_in_exists(const char *directory, const char *unit, const char *name)
{
    char path[PATH_SIZE];

    return mu_text_format(path, sizeof(path), "%s/%s.d/%s", directory, unit, name) &&
           access(path, F_OK) == 0;
}

bool
mu_agent_unit_is_taken(const char *directory, const char *unit)
{
    return drop_in_exists(directory, unit, drop_in_name) || drop_in_exists(directory, unit, former_name);
}

static int
drop_in_remove(const char *directory, const char *unit, const char *name)
{
    char path[PATH_SIZE];

    if (!mu_text_format(path, sizeof(path), "%s/%s.d/%s", directory, unit, name)) {
        return -ENAMETOOLONG;
    }
    if (unlink(path) < 0) {
        return errno == ENOENT ? 0 : -errno;
    }
    path[strlen(path) - strlen(name) - 1] = '\0';
    (void)rmdir(path); /* Others may have theirs in it. */
    return 1;
}

int
mu_agent_unit_release(const char *directory, const char *unit)
{
    int former = drop_in_remove(directory, unit, former_name);
    int current = drop_in_remove(directory, unit, drop_in_name);

    return current != 0 ? current : former;
}

/* Returns 1 or negative errno. */
static int
file_write(const char *path, const char *text)
{
    FILE *file = fopen(path, "we");
    int rc;

    if (!file) {
        return -errno;
    }
    /* Whatever the umask: systemd warns of a file that not all users can read. */
    (void)fchmod(fileno(file), 0644);
    rc = fputs(text, file);
    if (fclose(file) != 0 || rc < 0) {
        return -EIO;
    }
    return 1;
}

int
mu_agent_unit_take(const char *directory, const char *unit, bool follows_daemon)
{
    const char *suffix = strrchr(unit, '.');
    bool is_service = suffix && strcmp(suffix, ".service") == 0;
    char path[PATH_SIZE];
    char text[TEXT_SIZE];
    char before[TEXT_SIZE];
    ssize_t got;

    if (!mu_text_format(path, sizeof(path), "%s/%s.d", directory, unit)) {
        return -ENAMETOOLONG;
    }
    if (mkdir(path, 0755) == 0) {
        (void)chmod(path, 0755);
    } else if (errno != EEXIST) {
        return -errno;
    }
    if (!mu_text_format(path, sizeof(path), "%s/%s.d/%s", directory, unit,
                        drop_in_name)) {
        return -ENAMETOOLONG;
    }
    (void)mu_text_format(text, sizeof(text),
                         "# Written by musterd: the cluster manages this "
                         "unit.\n[Unit]\n%s%s",
                         follows_daemon ? "" : "Before=musterd.service muster-remoted.service\n",
                         is_service ? "[Service]\nRestart=no\nRestartForceExitStatus=\n" : "");
    got = mu_file_read(path, 0, before, sizeof(before));
    if (got == (ssize_t)strlen(text) &&
        memcmp(before, text, (size_t)got) == 0) {
        return 0;
    }
    return file_write(path, text);
}

struct query {
    sd_bus *bus;
    struct mu_instant deadline;
    char *path; /* The unit's object on the bus. */
};

static uint64_t
time_left_us(const struct query *query)
{
    int64_t left_ms = query->deadline.ms - mu_clock_now().ms;

    return left_ms > 0 ? (uint64_t)left_ms * 1000 : 0;
}

/* A call would wait for the handshake without regard to its own timeout. */
static bool
bus_await(const struct query *query)
{
    while (sd_bus_is_ready(query->bus) <= 0) {
        int rc = sd_bus_process(query->bus, NULL);

        if (rc < 0 || time_left_us(query) == 0 ||
            (rc == 0 && sd_bus_wait(query->bus, time_left_us(query)) < 0)) {
            return false;
        }
    }
    return true;
}

/* Returns the reply, positioned at the value; null on failure. */
static sd_bus_message *
property_get(const struct query *query, const char *name, const char *type)
{
    uint64_t left_us = time_left_us(query);
    sd_bus_message *reply = NULL;

    if (left_us == 0 ||
        sd_bus_set_method_call_timeout(query->bus, left_us) < 0 ||
        sd_bus_get_property(query->bus, "org.freedesktop.systemd1", query->path,
                            "org.freedesktop.systemd1.Service", name, NULL,
                            &reply, type) < 0) {
        return NULL;
    }
    return reply;
}

/* Whether the paths of the unit mean what they mean to this process. */
static bool
has_our_root(const struct query *query)
{
    static const char *const names[] = {"RootDirectory", "RootImage"};
    bool is_ours = true;

    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]) && is_ours; i++) {
        sd_bus_message *reply = property_get(query, names[i], "s");
        const char *root;

        is_ours = reply && sd_bus_message_read(reply, "s", &root) > 0 && !*root;
        (void)sd_bus_message_unref(reply);
    }
    return is_ours;
}

static void
unit_query(struct mu_arena *arena, const struct query *query,
           struct mu_agent_unit_facts *unit)
{
    sd_bus_message *stop = property_get(query, "TimeoutStopUSec", "t");
    sd_bus_message *start = property_get(query, "ExecStart", "a(sasbttttuii)");
    const char *program;
    uint64_t stop_us = 0;

    unit->has_answered =
        stop && start && sd_bus_message_read(stop, "t", &stop_us) > 0 &&
        sd_bus_message_enter_container(start, 'a', "(sasbttttuii)") > 0;
    if (unit->has_answered) {
        unit->stop_ms =
            stop_us == UINT64_MAX ? INT64_MAX : (int64_t)(stop_us / 1000);
        if (sd_bus_message_enter_container(start, 'r', "sasbttttuii") > 0 &&
            sd_bus_message_read(start, "s", &program) > 0 &&
            program[0] == '/' && access(program, X_OK) != 0 &&
            has_our_root(query)) {
            unit->missing_program = mu_arena_strdup(arena, program);
        }
    }
    (void)sd_bus_message_unref(stop);
    (void)sd_bus_message_unref(start);
}

void
mu_agent_unit_query(struct mu_arena *arena, struct mu_agent_unit_facts *units,
                    size_t count)
{
    struct query query = {.deadline =
                              mu_instant_after(mu_clock_now(), QUERY_MS_MAX)};
    bool is_ready =
        count > 0 && sd_bus_open_system(&query.bus) >= 0 && bus_await(&query);

    for (size_t i = 0; i < count && is_ready; i++) {
        if (sd_bus_path_encode("/org/freedesktop/systemd1/unit", units[i].name,
                               &query.path) >= 0) {
            unit_query(arena, &query, &units[i]);
            free(query.path);
        }
    }
    (void)sd_bus_close_unref(query.bus);
}
