/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/exec/unit_hold.h"

#include <string.h>

#include "base/limits.h"
#include "base/text.h"

#define MANAGER \
    "org.freedesktop.systemd1", "/org/freedesktop/systemd1", "org.freedesktop.systemd1.Manager"

static const char hold_seconds[] = "30";

struct name {
    char text[MU_NAME_SIZE_MAX + 32];
};

static struct name
name_make(const char *unit)
{
    struct name name;

    (void)mu_text_format(name.text, sizeof(name.text), "muster-hold-%s", unit);
    for (char *at = name.text; (at = strchr(at, '@'));) {
        *at = ':';
    }
    return name;
}

void
mu_unit_hold_begin(sd_bus *bus, const char *unit)
{
    /* clang-format off */
    (void)sd_bus_call_method_async(
        bus, NULL, MANAGER, "StartTransientUnit", NULL, NULL, "ssa(sv)a(sa(sv))",
        name_make(unit).text, "replace", 6,
        "Description", "s", "Muster defers the activation of a stopped service",
        "DefaultDependencies", "b", 0,
        "CollectMode", "s", "inactive-or-failed",
        "Before", "as", 1, unit,
        "Type", "s", "oneshot",
        "ExecStart", "a(sasb)", 1, "/bin/sleep", 2, "sleep", hold_seconds, 1,
        0);
    /* clang-format on */
}

static void
job_request(sd_bus *bus, const char *method, const char *unit)
{
    (void)sd_bus_call_method_async(bus, NULL, MANAGER, method, NULL, NULL, "ss",
                                   name_make(unit).text, "replace");
}

void
mu_unit_hold_renew(sd_bus *bus, const char *unit)
{
    job_request(bus, "RestartUnit", unit);
}

void
mu_unit_hold_end(sd_bus *bus, const char *unit)
{
    job_request(bus, "StopUnit", unit);
}
