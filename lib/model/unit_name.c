/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/unit_name.h"

#include <errno.h>
#include <stdbool.h>
#include <string.h>

#include "base/array.h"
#include "base/text.h"

int
mu_unit_name_make(const char *name, char *buffer, size_t size)
{
    static const char *const suffixes[] = {
        ".service", ".socket", ".mount", ".path",  ".timer",
        ".target",  ".swap",   ".slice", ".scope", ".automount",
    };
    const char *dot = strrchr(name, '.');
    bool has_suffix =
        MU_ANY(suffix, suffixes, MU_COUNT(suffixes), (dot && strcmp(dot, *suffix) == 0));

    if (name[0] == '\0' || name[0] == '.' || strchr(name, '/') ||
        !mu_text_format(buffer, size, "%s%s", name, has_suffix ? "" : ".service")) {
        return -EINVAL;
    }
    return 0;
}
