/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/muster/status/top_action.h"

const struct mu_top_action mu_top_action_items[] = {
    {'c', MU_TOP_VIEW_RESOURCE, "resource", "cleanup", "clear its failures and retry"},
    {'m', MU_TOP_VIEW_RESOURCE, "resource", "move", "move it to the next best node"},
    {'s', MU_TOP_VIEW_RESOURCE, "resource", "stop", "stop it"},
    {'a', MU_TOP_VIEW_RESOURCE, "resource", "start", "start it"},
    {'s', MU_TOP_VIEW_NODE, "node", "standby", "put it in standby"},
    {'a', MU_TOP_VIEW_NODE, "node", "online", "take it out of standby"},
};
const size_t mu_top_action_count = sizeof(mu_top_action_items) / sizeof(mu_top_action_items[0]);

const struct mu_top_action *
mu_top_action_find(int key, enum mu_top_view_screen screen)
{
    for (size_t i = 0; i < mu_top_action_count; i++) {
        if (mu_top_action_items[i].key == key && mu_top_action_items[i].screen == screen) {
            return &mu_top_action_items[i];
        }
    }
    return NULL;
}
