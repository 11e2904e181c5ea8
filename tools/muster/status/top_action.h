/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_MUSTER_TOP_ACTION_H
#define MU_TOOLS_MUSTER_TOP_ACTION_H

/* Top action: maps the keys of "muster top" to commands.
 *
 * Each command either finishes immediately or continues in the cluster, so it is always safe to
 * quit. */

#include <stddef.h>

#include "tools/muster/status/top_view.h"

struct mu_top_action {
    int key;
    enum mu_top_view_screen screen; /* The screen that the action applies to. */
    const char *level;              /* The first of two keywords, as in "resource cleanup". */
    const char *verb;
    const char *summary;
};

extern const struct mu_top_action mu_top_action_items[];
extern const size_t mu_top_action_count;

/* Returns the action of 'key' for an object that 'screen' shows, or null. */
const struct mu_top_action *mu_top_action_find(int key, enum mu_top_view_screen screen);

#endif /* MU_TOOLS_MUSTER_TOP_ACTION_H */
