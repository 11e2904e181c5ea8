/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sys/pcmk_command.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/text.h"
#include "cib/hook.h"
#include "model/names.h"

enum { PATH_SIZE = 512, LINE_SIZE = 1024, LINES_COUNT_MAX = 20000 };

/* Those that need the cluster; Pacemaker's other commands work without it. */
static const char commands[] =
    "attrd_updater cibadmin crm_attribute crm_failcount crm_master crm_mon "
    "crm_node crm_resource crm_standby crm_ticket crmadmin stonith_admin";

static bool
command_stat(const char *directory, const char *name, struct stat *ret_status)
{
    char path[PATH_SIZE];

    return mu_text_format(path, sizeof(path), "%s/%s", directory, name) &&
           stat(path, ret_status) == 0;
}

bool
mu_pcmk_command_is_ours(const char *name)
{
    struct stat found;
    struct stat ours;

    return command_stat(MU_HOOK_DIRECTORY, name, &found) &&
           command_stat(MU_HELPERS_FOLDER, name, &ours) && found.st_dev == ours.st_dev &&
           found.st_ino == ours.st_ino;
}

static const char *
line_find_foreign_command(struct mu_arena *arena, const char *line)
{
    while ((line = strstr(line, MU_HOOK_DIRECTORY))) {
        const char *name;

        line += strlen(MU_HOOK_DIRECTORY);
        name = mu_arena_strndup(arena, line, strspn(line, "abcdefghijklmnopqrstuvwxyz_"));
        if (*name && mu_names_is_among(name, commands) && !mu_pcmk_command_is_ours(name)) {
            return name;
        }
    }
    return NULL;
}

const char *
mu_pcmk_command_find_foreign(struct mu_arena *arena, const char *path)
{
    struct stat status;
    FILE *file = stat(path, &status) == 0 && S_ISREG(status.st_mode) ? fopen(path, "re") : NULL;
    const char *name = NULL;
    char line[LINE_SIZE];

    if (!file) {
        return NULL;
    }
    for (unsigned i = 0; !name && i < LINES_COUNT_MAX && fgets(line, sizeof(line), file); i++) {
        name = line[strspn(line, " \t")] == '#' ? NULL : line_find_foreign_command(arena, line);
    }
    (void)fclose(file);
    return name;
}
