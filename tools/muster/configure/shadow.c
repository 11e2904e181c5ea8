/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/muster/configure/shadow.h"

#include <dirent.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "base/vec.h"
#include "tools/common/cli/error.h"
#include "tools/common/config/draft.h"
#include "tools/shell/session.h"

static bool
is_name(const char *name)
{
    return *name != '\0' && *name != '.' && *name != '-' &&
           name[strspn(name, "abcdefghijklmnopqrstuvwxyz"
                             "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.@")] ==
               '\0';
}

const char *
mu_shadow_folder(struct mu_tool *tool, const char *name)
{
    const char *folder;

    if (!is_name(name)) {
        (void)mu_tool_fail(tool,
                           "invalid shadow copy name \"%s\": use only letters, "
                           "digits, \"-\", \"_\" and \".\"",
                           name);
        return NULL;
    }
    folder = mu_session_home(tool, "XDG_STATE_HOME", ".local/state",
                             mu_text_make(&tool->arena, "shadow/%s", name));
    if (!folder) {
        (void)mu_tool_fail(tool, "cannot store shadow copies: no usable "
                                 "directory; set HOME or XDG_STATE_HOME to a "
                                 "directory that you own");
    }
    return folder;
}

const char *
mu_shadow_path(struct mu_tool *tool, const char *name)
{
    const char *folder = mu_shadow_folder(tool, name);
    const char *nearest;

    if (!folder) {
        return NULL;
    }
    if (mu_draft_is_open(tool, folder)) {
        return mu_draft_path(tool, folder);
    }
    nearest = mu_tool_nearest(name, mu_shadow_names(tool));
    (void)mu_error_not_found(tool, "shadow copy", name, nearest, "cib list");
    return NULL;
}

static int
compare(const void *a, const void *b)
{
    return mu_text_natural_cmp(*(const char *const *)a,
                               *(const char *const *)b);
}

const char **
mu_shadow_names(struct mu_tool *tool)
{
    const char *folder =
        mu_session_home(tool, "XDG_STATE_HOME", ".local/state", "shadow/");
    MU_VEC(const char *) names = {0};
    DIR *dir = folder ? opendir(folder) : NULL;
    const struct dirent *entry;

    while (dir && (entry = readdir(dir))) {
        if (is_name(entry->d_name) &&
            mu_draft_is_open(tool, mu_text_make(&tool->arena, "%s%s", folder,
                                                entry->d_name))) {
            *mu_vec_add(&tool->arena, &names) =
                mu_arena_strdup(&tool->arena, entry->d_name);
        }
    }
    if (dir) {
        (void)closedir(dir);
    }
    if (names.count > 1) {
        qsort(names.items, names.count, sizeof(*names.items), compare);
    }
    *mu_vec_add(&tool->arena, &names) = NULL;
    return names.items;
}
