/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SYS_PCMK_COMMAND_H
#define MU_SYS_PCMK_COMMAND_H

/* Checks whether Pacemaker's commands in this machine's MU_HOOK_DIRECTORY are Muster's versions. */

#include <stdbool.h>

#include "base/arena.h"

/* Returns whether the command 'name' there is Muster's. A missing command is not. */
bool mu_pcmk_command_is_ours(const char *name);

/* Returns a command that the script at 'path' names by its system path and that is not Muster's.
 * Returns null if there is none, or if the script cannot be read. */
const char *mu_pcmk_command_find_foreign(struct mu_arena *arena, const char *path);

#endif /* MU_SYS_PCMK_COMMAND_H */
