/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "show/ticket_loss.h"

#include "model/ticket_edit.h"
#include "sched/intent.h"

static bool
matches_resource_and_role(const struct mu_config *config, const struct mu_tree_item *instance,
                          uint32_t resource, enum mu_role role)
{
    return mu_config_is_descendant(config, instance->index, resource) &&
           (role != MU_ROLE_PROMOTED || instance->role == MU_ROLE_PROMOTED);
}

static bool
depends_on_ticket(const struct mu_config *config, const struct mu_tree_item *instance,
                  const struct mu_config_ticket *constraint)
{
    for (uint32_t i = 0; i < constraint->sets_count; i++) {
        const struct mu_config_set *set = &constraint->sets[i];

        for (uint32_t k = 0; k < set->resources_count; k++) {
            if (matches_resource_and_role(config, instance, set->resources[k], set->role)) {
                return true;
            }
        }
    }
    return matches_resource_and_role(config, instance, constraint->resource, constraint->role);
}

const char *
mu_show_find_lost_ticket(const struct mu_snapshot *snapshot, const struct mu_tree_item *instance)
{
    if (instance->is_managed || instance->nodes_count == 0) {
        return NULL;
    }
    for (uint32_t i = 0; i < snapshot->config->tickets_count; i++) {
        const struct mu_config_ticket *constraint = &snapshot->config->tickets[i];
        const struct mu_status_ticket *ticket =
            mu_ticket_find(snapshot->status, constraint->ticket);

        if ((!ticket || !ticket->is_granted) &&
            depends_on_ticket(snapshot->config, instance, constraint)) {
            return constraint->ticket;
        }
    }
    return NULL;
}
