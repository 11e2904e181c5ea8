/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/host/local_daemon.h"

#include <unistd.h>

#include "sys/remote_key.h"

static bool
exists(const char *path)
{
    return access(path, F_OK) == 0;
}

bool
mu_local_daemon_lacks_musterd(void)
{
    return !exists("/usr/sbin/musterd") && exists("/usr/sbin/muster-remoted");
}

bool
mu_local_daemon_is_remote(void)
{
    return exists(MU_REMOTE_KEY_PATH) || mu_local_daemon_lacks_musterd();
}

const char *
mu_local_daemon_name(void)
{
    return mu_local_daemon_is_remote() ? "muster-remoted" : "musterd";
}

const char *
mu_local_daemon_explain_absence(void)
{
    return exists(MU_REMOTE_KEY_PATH) || exists(MU_REMOTE_KEY_PACEMAKER_PATH)
               ? "muster-remoted is not running on this remote node; run \"muster cluster "
                 "start\""
               : "this machine has not joined a cluster; to get the join command, run \"muster "
                 "cluster add --remote\" on a cluster node";
}
