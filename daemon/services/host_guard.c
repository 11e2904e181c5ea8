/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "daemon/services/host_guard.h"

#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "sys/hypervisor.h"
#include "sys/sbd_settings.h"

enum { VALUE_SIZE = 64 };

/* Updates 'value' with the last assignment of RuntimeWatchdogSec in the file. */
static void
runtime_watchdog_read(const char *path, char value[VALUE_SIZE])
{
    FILE *file = fopen(path, "re");
    char *line = NULL;
    size_t size = 0;

    while (file && getline(&line, &size, file) > 0) {
        char found[VALUE_SIZE];

        if (sscanf(line, " RuntimeWatchdogSec = %63s", found) == 1) {
            memcpy(value, found, sizeof(found));
        }
    }
    free(line);
    if (file) {
        (void)fclose(file);
    }
}

/* Returns the setting if it makes systemd open the watchdog; else null. */
static json_t *
runtime_watchdog_to_json(void)
{
    static const char *const patterns[] = {
        "/etc/systemd/system.conf", "/usr/lib/systemd/system.conf.d/*.conf",
        "/run/systemd/system.conf.d/*.conf", "/etc/systemd/system.conf.d/*.conf"};
    char value[VALUE_SIZE] = "off";

    for (size_t i = 0; i < sizeof(patterns) / sizeof(patterns[0]); i++) {
        glob_t found;

        if (glob(patterns[i], 0, NULL, &found) == 0) {
            for (size_t k = 0; k < found.gl_pathc; k++) {
                runtime_watchdog_read(found.gl_pathv[k], value);
            }
            globfree(&found);
        }
    }
    return strpbrk(value, "123456789") || strcmp(value, "default") == 0 ? json_string(value) : NULL;
}

static bool
is_crash_kernel_loaded(void)
{
    FILE *file = fopen("/sys/kernel/kexec_crash_loaded", "re");
    bool is_loaded = file && fgetc(file) == '1';

    if (file) {
        (void)fclose(file);
    }
    return is_loaded;
}

/* Only the settings that all nodes should share; device names can differ between nodes. */
static json_t *
sbd_settings_to_json(void)
{
    static const char *const actions[] = {
        [MU_GUARD_REBOOT] = "reboot", [MU_GUARD_OFF] = "off", [MU_GUARD_CRASHDUMP] = "crashdump"};
    struct mu_sbd_settings settings;
    json_t *ignored = json_array();

    mu_sbd_read_settings(&settings);
    for (const char *line = settings.notes; *(line += strspn(line, "\n"));) {
        size_t length = strcspn(line, "\n");

        (void)json_array_append_new(ignored, json_stringn(line, length));
        line += length;
    }
    return json_pack("{s:s?, s:{s:o, s:o, s:s, s:s}, s:o, s:o?}", "path", settings.path, "settings",
                     "SBD_DEVICE", json_sprintf("%u disks", settings.disks_count),
                     "SBD_WATCHDOG_TIMEOUT",
                     json_sprintf("%lld", (long long)(settings.watchdog_ms / 1000)),
                     "SBD_STARTMODE", settings.is_start_clean ? "clean" : "always",
                     "SBD_TIMEOUT_ACTION", actions[settings.action], "ignored", ignored, "problem",
                     *settings.problem ? json_string(settings.problem) : NULL);
}

json_t *
mu_host_guard_collect_facts(void)
{
    return json_pack("{s:b, s:b, s:o?, s:o?}", "virtual_machine", mu_hypervisor_is_present(),
                     "kdump", is_crash_kernel_loaded(), "runtime_watchdog",
                     runtime_watchdog_to_json(), "sbd", sbd_settings_to_json());
}
