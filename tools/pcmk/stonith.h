/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_PCMK_STONITH_H
#define MU_TOOLS_PCMK_STONITH_H

/* Pcmk stonith: the commands of stonith_admin that change or query fence devices.
 *
 * Pacemaker keeps registered devices and levels in the memory of one node. Muster adds them to the
 * configuration, because every node must compute the same steps for a fencing.
 *
 * Invariant: no command replaces or deletes what stonith_admin has not registered. */

#include "base/pair.h"
#include "base/vec.h"
#include "tools/common/cli/tool.h"

struct mu_pcmk_stonith {
    const char *name; /* The command's argument: a device or a target. */
    const char *agent;
    MU_VEC(struct mu_pair) options;
    const char *devices; /* Separated by commas, or null. */
    int64_t index;       /* Of a level. */
    int64_t timeout_ms;
    bool is_removal;
};

/* Returns an exit code. */
typedef int mu_pcmk_stonith_command(struct mu_tool *tool, struct mu_pcmk_stonith *call);

mu_pcmk_stonith_command mu_pcmk_stonith_edit_device;  /* --register, --deregister */
mu_pcmk_stonith_command mu_pcmk_stonith_edit_level;   /* --register-level, --deregister-level */
mu_pcmk_stonith_command mu_pcmk_stonith_monitor;      /* --query */
mu_pcmk_stonith_command mu_pcmk_stonith_list_targets; /* --list-targets */
mu_pcmk_stonith_command mu_pcmk_stonith_validate;     /* --validate */

/* Asks 'device' whether it can fence the target. Returns true if this user cannot ask. */
bool mu_pcmk_stonith_has_target(struct mu_tool *tool, const struct mu_pcmk_stonith *call, const char *device);

#endif /* MU_TOOLS_PCMK_STONITH_H */
