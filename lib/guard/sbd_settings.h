/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_GUARD_SBD_SETTINGS_H
#define MU_GUARD_SBD_SETTINGS_H

/* SBD settings: parses /etc/default/sbd, so that an imported node keeps its settings.
 *
 * Both systemd and shell scripts read that file, so the syntax of either is accepted,
 * except for expansions. An option in SBD_OPTS overrides a variable, as it does in sbd.
 *
 * Invariant: each setting is obeyed, or is named in 'notes' or 'problem'. */

#include <stdbool.h>
#include <stdint.h>

#include "base/span.h"
#include "guard/terms.h"

enum { MU_SBD_WATCHDOG_MS_DEFAULT = 5000 };

/* A string is empty if the file does not set it. */
struct mu_sbd_settings {
    const char *path; /* The path of the file; null if there is none. */
    char disks[MU_GUARD_DISKS_MAX][MU_GUARD_PATH_SIZE]; /* SBD_DEVICE, -d. */
    uint32_t disks_count;
    char watchdog[MU_GUARD_PATH_SIZE]; /* SBD_WATCHDOG_DEV, -w; empty also for /dev/null. */
    bool is_watchdog_off;              /* sbd ran without a watchdog; the guard never does. */
    int64_t watchdog_ms;               /* SBD_WATCHDOG_TIMEOUT, -1; else sbd's default. */
    bool is_start_clean;               /* SBD_STARTMODE, -S. */
    enum mu_guard_action action;       /* SBD_TIMEOUT_ACTION, -r. */
    char node[MU_GUARD_NAME_SIZE];     /* -n: the name of this node's slot for sbd. */
    char notes[1024];  /* The ignored settings with the reason; each line ends in a newline. */
    char problem[400]; /* The first invalid setting, with the remedy. The others are valid. */
};

/* 'path' is borrowed, and only used in messages. An empty 'text' gives the defaults. */
void mu_sbd_parse_settings(const char *path, struct mu_span text,
                           struct mu_sbd_settings *ret_settings);

#endif /* MU_GUARD_SBD_SETTINGS_H */
