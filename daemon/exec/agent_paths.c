/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/exec/agent_paths.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text.h"
#include "sys/passwd.h"

static void
owner_set(int fd, mode_t mode)
{
    struct mu_passwd user;

    if (geteuid() == 0 && mu_passwd_find("hacluster", &user)) {
        (void)!fchown(fd, user.uid, user.gid);
    }
    (void)fchmod(fd, mode);
}

/* An existing directory is not modified. */
static bool
directory_make(const char *path, mode_t mode)
{
    bool is_new = mkdir(path, 0700) == 0;
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);

    if (fd < 0) {
        return false;
    }
    if (is_new) {
        owner_set(fd, mode);
    }
    (void)close(fd);
    return true;
}

/* Creates the parent directory of 'path'. Returns false if there is none or its name is too
 * long. */
static bool
parent_make(const char *path, mode_t mode)
{
    char parent[512];
    char *slash;

    if (!mu_text_format(parent, sizeof(parent), "%s", path)) {
        return false;
    }
    slash = strrchr(parent, '/');
    if (!slash || slash == parent) {
        return slash != NULL;
    }
    *slash = '\0';
    return directory_make(parent, mode);
}

bool
mu_agent_paths_create_log(const char *file)
{
    int fd;

    if (!parent_make(file, 0770)) {
        return false;
    }
    fd = open(file, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (fd >= 0) {
        owner_set(fd, 0660);
        (void)close(fd);
        return true;
    }
    return errno == EEXIST && access(file, W_OK) == 0;
}

bool
mu_agent_paths_create_workdir(const char *directory)
{
    return parent_make(directory, 0755) && directory_make(directory, 0750);
}
