/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sys/agent_lease.h"

#include <dirent.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text.h"
#include "model/lease.h"
#include "sys/file_io.h"

/* A process of another user does not count: any user can choose its name. */
static bool
proc_file_starts_with(DIR *proc, const char *pid, const char *file, const char *prefix)
{
    size_t length = strlen(prefix);
    struct stat status;
    char text[32];
    char path[64];

    return mu_text_format(path, sizeof(path), "%s/%s", pid, file) &&
           mu_file_read_at(dirfd(proc), path, 0, text, sizeof(text)) >= (ssize_t)length &&
           memcmp(text, prefix, length) == 0 && fstatat(dirfd(proc), pid, &status, 0) == 0 &&
           (status.st_uid == 0 || status.st_uid == geteuid());
}

bool
mu_agent_lease_find_sbd(const char *proc)
{
    DIR *dir = opendir(proc);
    const struct dirent *entry;
    bool is_running = false;

    if (!dir) {
        return false;
    }
    /* The name comes first, because reading the command line of a hung process can block. */
    while (!is_running && (entry = readdir(dir))) {
        is_running = entry->d_name[0] >= '1' && entry->d_name[0] <= '9' &&
                     proc_file_starts_with(dir, entry->d_name, "comm", "sbd\n") &&
                     proc_file_starts_with(dir, entry->d_name, "cmdline", "sbd: inquisitor");
    }
    (void)closedir(dir);
    return is_running;
}

bool
mu_agent_lease_is_sbd_running(void)
{
    return mu_agent_lease_find_sbd("/proc");
}

bool
mu_agent_lease_is_builtin(const char *type)
{
    enum mu_lease_agent agent = mu_lease_classify_agent(type);

    return agent == MU_LEASE_AGENT_WATCHDOG ||
           (agent == MU_LEASE_AGENT_SBD && !mu_agent_lease_is_sbd_running());
}
