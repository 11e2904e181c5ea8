/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finding the report of a node; see load.h. */

#include "base/text.h"
#include "load/load.h"

const struct mu_load *
mu_loads_find(const struct mu_loads *loads, const char *node)
{
    for (uint32_t i = 0; loads && i < loads->count; i++) {
        if (mu_text_equal_or_null(loads->items[i].node, node)) {
            return &loads->items[i];
        }
    }
    return NULL;
}

const struct mu_load *
mu_loads_find_id(const struct mu_loads *loads, uint32_t node_id)
{
    for (uint32_t i = 0; loads && i < loads->count; i++) {
        if (loads->items[i].node_id == node_id) {
            return &loads->items[i];
        }
    }
    return NULL;
}
