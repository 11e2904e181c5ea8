/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_MUSTER_CRONTAB_COMMAND_H
#define MU_TOOLS_MUSTER_CRONTAB_COMMAND_H

/* Crontab command: converts the command of a crontab line into that of a schedule, so that the
 * shell gets the same text and the same input as from Debian's cron. */

#include <stdbool.h>

#include "base/arena.h"

enum mu_crontab_background {
    MU_CRONTAB_FOREGROUND,
    MU_CRONTAB_AWAITED,  /* It uses "&"; the converted command waits for those processes. */
    MU_CRONTAB_DETACHED, /* It seems to start a process that its shell cannot wait for. */
};

struct mu_crontab_command {
    const char *text;
    const char *shell; /* That runs 'text'. */
    enum mu_crontab_background background;
};

/* Converts 'text', which cron would run with 'shell'. With 'enters_home', the command first
 * changes to $HOME, and continues if that fails. */
struct mu_crontab_command mu_crontab_command_convert(struct mu_arena *arena, const char *text,
                                                     const char *shell, bool enters_home);

#endif /* MU_TOOLS_MUSTER_CRONTAB_COMMAND_H */
