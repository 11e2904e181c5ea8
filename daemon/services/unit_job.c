/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/services/unit_job.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <systemd/sd-bus.h>
#include <systemd/sd-login.h>

enum { ANSWER_US = 1000000 };

static const char service_name[] = "org.freedesktop.systemd1";

/* Returns the type of the unit's systemd job, which the caller frees. It is empty without a job,
 * and null if unknown. */
static char *
job_type(sd_bus *bus, const char *unit)
{
    sd_bus_message *answer = NULL;
    const char *job = NULL;
    char *path = NULL;
    char *type = NULL;
    uint32_t id = 0;

    if (sd_bus_path_encode("/org/freedesktop/systemd1/unit", unit, &path) >= 0 &&
        sd_bus_get_property(bus, service_name, path, "org.freedesktop.systemd1.Unit", "Job", NULL,
                            &answer, "(uo)") >= 0 &&
        sd_bus_message_read(answer, "(uo)", &id, &job) >= 0) {
        if (id == 0) {
            type = strdup("");
        } else if (sd_bus_get_property_string(bus, service_name, job,
                                              "org.freedesktop.systemd1.Job", "JobType", NULL,
                                              &type) < 0) {
            type = NULL;
        }
    }
    (void)sd_bus_message_unref(answer);
    free(path);
    return type;
}

bool
mu_unit_job_is_restart(void)
{
    sd_bus *bus = NULL;
    char *unit = NULL;
    char *own = NULL;
    char *corosync = NULL;
    bool is_restart;

    if (sd_pid_get_unit(0, &unit) >= 0 && sd_bus_open_system(&bus) >= 0 &&
        sd_bus_set_method_call_timeout(bus, ANSWER_US) >= 0) {
        own = job_type(bus, unit);
        corosync = job_type(bus, "corosync.service");
    }
    is_restart = own && strcmp(own, "restart") == 0 && corosync && corosync[0] == '\0';
    (void)sd_bus_flush_close_unref(bus);
    free(unit);
    free(own);
    free(corosync);
    return is_restart;
}
