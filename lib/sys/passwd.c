/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sys/passwd.h"

#include <pwd.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"

struct search {
    const char *name;
    struct mu_passwd *result;
};

bool
mu_passwd_scan(bool (*visit)(void *context, const char *name, const struct mu_passwd *user),
               void *context)
{
    FILE *file = fopen("/etc/passwd", "re");
    const struct passwd *entry;
    bool is_done = false;

    if (!file) {
        return false;
    }
    /* The buffer of fgetpwent() grows with the line. */
    while (!is_done && (entry = fgetpwent(file))) {
        struct mu_passwd user = {.uid = entry->pw_uid, .gid = entry->pw_gid};

        mu_text_format(user.home, sizeof(user.home), "%s", entry->pw_dir ? entry->pw_dir : "");
        is_done = visit(context, entry->pw_name, &user);
    }
    (void)fclose(file);
    return is_done;
}

static bool
user_name_match(void *context, const char *name, const struct mu_passwd *user)
{
    const struct search *search = context;
    bool is_found = strcmp(name, search->name) == 0;

    if (is_found) {
        *search->result = *user;
    }
    return is_found;
}

bool
mu_passwd_find(const char *name, struct mu_passwd *ret_user)
{
    return mu_passwd_scan(user_name_match, &(struct search){name, ret_user});
}
