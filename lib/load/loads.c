/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finding the report of a node; see load.h. */

#include <stdlib.h>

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

static int
id_compare(const void *key, const void *item)
{
    uint32_t wanted = *(const uint32_t *)key;
    uint32_t id = ((const struct mu_load *)item)->node_id;

    return (wanted > id) - (wanted < id);
}

const struct mu_load *
mu_loads_find_id(const struct mu_loads *loads, uint32_t node_id)
{
    if (loads && loads->is_sorted) {
        return bsearch(&node_id, loads->items, loads->count, sizeof(*loads->items), id_compare);
    }
    for (uint32_t i = 0; loads && i < loads->count; i++) {
        if (loads->items[i].node_id == node_id) {
            return &loads->items[i];
        }
    }
    return NULL;
}
