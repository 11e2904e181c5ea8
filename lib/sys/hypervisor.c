/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sys/hypervisor.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Returns whether the first line that begins with 'prefix' contains 'part'. */
static bool
has_line(const char *path, const char *prefix, const char *part)
{
    FILE *file = fopen(path, "re");
    bool is_found = false;
    char *line = NULL;
    size_t size = 0;

    while (file && getline(&line, &size, file) > 0) {
        if (strncmp(line, prefix, strlen(prefix)) == 0) {
            is_found = strstr(line, part) != NULL;
            break;
        }
    }
    free(line);
    if (file) {
        (void)fclose(file);
    }
    return is_found;
}

bool
mu_hypervisor_is_present(void)
{
    return has_line("/proc/cpuinfo", "flags", " hypervisor") ||
           has_line("/sys/class/dmi/id/sys_vendor", "", "QEMU") ||
           access("/proc/device-tree/hypervisor", F_OK) == 0;
}
