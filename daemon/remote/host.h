/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_REMOTE_HOST_H
#define MU_DAEMON_REMOTE_HOST_H

/* Host: connects remote/remote.h to the adapters of muster-remoted, as the driver does for the
 * core of musterd. It decides nothing itself.
 *
 * Invariant: mu_remote_handle_event() is never entered while effects are performed. */

#include "sys/settings.h"

/* See muster-remoted(8). */
enum mu_remoted_exit {
    MU_REMOTED_EXIT_OK = 0,
    MU_REMOTED_EXIT_FAILED = 1,
    MU_REMOTED_EXIT_USAGE = 2,
    MU_REMOTED_EXIT_BUSY = 3,
};

struct mu_remoted_config {
    struct mu_settings settings;
    const char *settings_path;
    bool has_invalid_settings; /* The daemon then only starts to feed a running watchdog. */
    const char *key_path;      /* Null: the default files. */
    bool is_first_process;     /* The daemon was started as process 1 of a container. */
};

/* Runs the daemon, once in a process, and returns its exit status. */
int mu_remoted_host_run(const struct mu_remoted_config *config);

#endif /* MU_DAEMON_REMOTE_HOST_H */
