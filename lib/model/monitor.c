/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/monitor.h"

#include "base/array.h"
#include "model/names.h"

/* An operation without a role covers every active role except Promoted. */
static bool
covers_role(const struct mu_config_op *op, enum mu_role role)
{
    const char *name = mu_config_lookup(&op->meta, "role", &(struct mu_rule_input){0}, NULL);
    enum mu_role own;

    if (!name || !mu_names_parse_role(name, &own)) {
        return role != MU_ROLE_PROMOTED;
    }
    return own == role;
}

bool
mu_monitor_is_configured(const struct mu_config_resource *resource, enum mu_role role)
{
    /* The daemon itself monitors the connection to a remote node. */
    return resource->remote_node != MU_CONFIG_NONE ||
           MU_ANY(op, resource->ops, resource->ops_count,
                  op->interval_ms > 0 && !op->is_off && !op->is_doubled && covers_role(op, role));
}
