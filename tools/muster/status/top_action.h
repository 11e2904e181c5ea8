/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_MUSTER_TOP_ACTION_H
#define MU_TOOLS_MUSTER_TOP_ACTION_H

/* Top action: which command does a key of the full screen stand for?
 *
 * Only commands that are over at once, or that go on in the cluster when nobody
 * waits for them: whoever leaves the screen breaks nothing. */

#include <stddef.h>

#include "tools/muster/status/top_view.h"

struct mu_top_action {
    int key;
    enum mu_top_view_screen screen; /* Of the things that it is for. */
    const char *level;              /* "resource cleanup": two words of it. */
    const char *verb;
    const char *summary;
};

extern const struct mu_top_action mu_top_action_items[];
extern const size_t mu_top_action_count;

/* Returns what 'key' does with a thing that 'screen' tells of, or null. */
const struct mu_top_action *mu_top_action_find(int key,
                                               enum mu_top_view_screen screen);

#endif /* MU_TOOLS_MUSTER_TOP_ACTION_H */
