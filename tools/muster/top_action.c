/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/muster/top_action.h"

const struct mu_top_action mu_top_action_items[] = {
    {'c', MU_TOP_VIEW_RESOURCE, "resource", "cleanup",
     "forget its failures, and try again"},
    {'m', MU_TOP_VIEW_RESOURCE, "resource", "move",
     "move it to the next best node"},
    {'s', MU_TOP_VIEW_RESOURCE, "resource", "stop", "stop it"},
    {'a', MU_TOP_VIEW_RESOURCE, "resource", "start", "let it run again"},
    {'s', MU_TOP_VIEW_NODE, "node", "standby", "move everything away from it"},
    {'a', MU_TOP_VIEW_NODE, "node", "online", "let it work again"},
};
const size_t mu_top_action_count =
    sizeof(mu_top_action_items) / sizeof(mu_top_action_items[0]);

const struct mu_top_action *
mu_top_action_find(int key, enum mu_top_view_screen screen)
{
    for (size_t i = 0; i < mu_top_action_count; i++) {
        if (mu_top_action_items[i].key == key &&
            mu_top_action_items[i].screen == screen) {
            return &mu_top_action_items[i];
        }
    }
    return NULL;
}
