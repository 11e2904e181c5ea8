/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/muster/cli/helper.h"

#include <string.h>
#include <unistd.h>

#include "base/text.h"

enum { PATH_SIZE = 1024 };

const char *
mu_helper_find(struct mu_tool *tool, const char *name)
{
    char directory[PATH_SIZE];
    ssize_t length = readlink("/proc/self/exe", directory, sizeof(directory) - 1);
    const char *path;

    directory[length > 0 ? length : 0] = '\0';
    directory[strrchr(directory, '/') ? strrchr(directory, '/') - directory : 0] = '\0';
    path = mu_text_make(&tool->arena, "%s/%s", directory, name);
    return access(path, X_OK) == 0
               ? path
               : mu_text_make(&tool->arena, "%s/../libexec/muster/%s", directory, name);
}
