/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sys/passwd.h"

#include <pwd.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"

bool
mu_passwd_find(const char *name, struct mu_passwd *ret_user)
{
    FILE *file = fopen("/etc/passwd", "re");
    const struct passwd *entry = NULL;
    bool is_found = false;

    /* The buffer of fgetpwent() grows with the line. */
    while (file && !is_found && (entry = fgetpwent(file))) {
        is_found = strcmp(entry->pw_name, name) == 0;
    }
    if (is_found) {
        *ret_user = (struct mu_passwd){.uid = entry->pw_uid, .gid = entry->pw_gid};
        mu_text_format(ret_user->home, sizeof(ret_user->home), "%s",
                       entry->pw_dir);
    }
    if (file) {
        (void)fclose(file);
    }
    return is_found;
}
