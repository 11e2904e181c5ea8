/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/status.h"

#include <string.h>

#include "base/array.h"
#include "model/config.h"

uint32_t
mu_status_find_node(const struct mu_status *status, const char *name)
{
    return MU_FIND_INDEX(node, status->nodes, status->nodes_count, MU_CONFIG_NONE,
                         strcmp(node->name, name) == 0);
}
