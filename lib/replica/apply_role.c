/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Transfers the promotion score when a user moves the promoted role.
 *
 * Some agents (MariaDB's) give a score to only one instance, choose it by its data when no instance
 * has a score, and remove the score on demotion. Without the transfer, the replicas would choose a
 * successor while the cluster is healthy, and a later failover would promote an instance that was
 * chosen from outdated data. */

#include "base/text.h"
#include "model/override.h"
#include "replica/apply.h"

/* Returns the node that alone has a score of that name, or null. */
static const struct mu_state_node *
sole_scored_node(const struct mu_state *state, const char *name)
{
    const struct mu_state_node *found = NULL;

    for (uint32_t i = 0; i < state->nodes_count; i++) {
        if (!mu_state_get_attribute(&state->nodes[i], name)) {
            continue;
        }
        if (found) {
            return NULL;
        }
        found = &state->nodes[i];
    }
    return found;
}

static void
promotion_score_hand_over(struct mu_apply *apply, const char *primitive, struct mu_state_node *to)
{
    const char *name = mu_text_make(apply->scratch, "master-%s", primitive);
    const struct mu_state_node *from = sole_scored_node(apply->state, name);
    const char *value = from ? mu_state_get_attribute(from, name) : NULL;
    int32_t score = 0;

    if (!from || from == to || mu_text_parse_score(value, &score) < 0 || score <= 0) {
        return;
    }
    (void)mu_state_set_attribute(apply->state, to, name, value);
    mu_apply_trace(apply, MU_TRACE_INFO, MU_TOPIC_CONFIG, NULL,
                   "resource \"%s\": only node \"%s\" has a promotion score; "
                   "copying it to node \"%s\", where the promoted role is "
                   "moving",
                   primitive, from->name, to->name);
}

void
mu_apply_roles_moved(struct mu_apply *apply)
{
    struct mu_state *state = apply->state;
    const struct mu_config *config = state->config;
    struct mu_overrides overrides = mu_override_list(apply->scratch, config);

    for (uint32_t i = 0; i < overrides.count; i++) {
        const struct mu_override *one = &overrides.items[i];
        const struct mu_state_node *node =
            one->kind == MU_OVERRIDE_MOVE && one->role == MU_ROLE_PROMOTED && one->node
                ? mu_state_find_node_by_name(state, one->node)
                : NULL;

        if (!node || node->state != MU_NODE_STATE_ACTIVE) {
            continue;
        }
        for (uint32_t k = 0; k < config->resources_count; k++) {
            if (config->resources[k].kind == MU_RESOURCE_PRIMITIVE &&
                mu_apply_belongs_to(config, config->resources[k].id, one->resource)) {
                promotion_score_hand_over(apply, config->resources[k].id,
                                          mu_state_get_node(state, node->id));
            }
        }
    }
}
