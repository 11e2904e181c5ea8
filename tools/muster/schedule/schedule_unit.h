/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_MUSTER_SCHEDULE_UNIT_H
#define MU_TOOLS_MUSTER_SCHEDULE_UNIT_H

/* Schedule unit: reads systemd unit files for the import, as systemd.syntax(7) and
 * systemd.unit(5) describe them. It does not know what any setting means. */

#include "tools/muster/schedule/schedule_import.h"

struct mu_unit_setting {
    struct mu_import_line line;
    const char *section;
    const char *key;
    const char *value;
};

struct mu_unit {
    const char *name;                        /* Such as backup@home.timer. */
    const char *directory;                   /* Searched before systemd's own; null: only those. */
    const char *path;                        /* The path of the file that was found. */
    MU_VEC(struct mu_unit_setting) settings; /* In the order in which they apply. */
};

/* Reads the unit or its template, and its drop-in files. 'path' stays null if there is no
 * such unit. Returns an exit code. */
MU_NODISCARD int mu_unit_read(struct mu_import *import, struct mu_unit *unit);

/* Returns 'text' with its specifiers expanded, or null if one depends on the machine. */
const char *mu_unit_expand(struct mu_arena *arena, const struct mu_unit *unit, const char *text);

/* As mu_shell_words_next(), with the quotes and escapes of systemd. */
MU_NODISCARD int mu_unit_next_word(struct mu_arena *arena, const char **at, const char **ret_word);

#endif /* MU_TOOLS_MUSTER_SCHEDULE_UNIT_H */
