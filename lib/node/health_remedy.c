/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "node/health_remedy.h"

#include "model/address_link.h"
#include "model/device.h"
#include "model/failure_mark.h"
#include "model/lookup.h"
#include "node/core_private.h"
#include "replica/evidence.h"
#include "replica/safety.h"

enum { ROUND_MS_PER_NODE = 300000 }; /* This covers a start and a try with its grace period. */

static const struct mu_state_history *
failure_find(const struct mu_state *state, const struct mu_state_node *node, const char *resource)
{
    return mu_state_find_history(state, &(struct mu_state_history){.node_id = node->id,
                                                                   .op.resource = resource,
                                                                   .slot = MU_SLOT_FAILURE});
}

/* Returns whether no start has succeeded since the last failure on 'node'. */
static bool
is_unrecovered(const struct mu_state_node *node, const char *resource)
{
    const struct mu_failure_mark mark =
        mu_failure_mark_find(node->attributes, node->attributes_count, MU_MARK_SERIES, resource);

    return mark.count > 0 && mark.phase == MU_SERIES_FAILED;
}

static bool
is_cloned(const struct mu_config *config, uint32_t primitive)
{
    return config->resources[mu_config_outermost(config, primitive)].kind >= MU_RESOURCE_CLONE;
}

static bool
has_working_instance(const struct mu_state *state, const struct mu_state_node *node,
                     uint32_t primitive)
{
    const struct mu_state_node_history *history = mu_state_node_history(state, node->id);
    bool is_found = false;

    for (uint32_t i = 0; i < history->count; i++) {
        const struct mu_state_history *row = &history->rows[i];

        if (row->slot == MU_SLOT_RECURRING &&
            mu_text_is_instance(row->op.resource, state->config->resources[primitive].id)) {
            if (row->rc != MU_RC_OK) {
                return false;
            }
            is_found = true;
        }
    }
    return is_found;
}

static bool
is_unable_to_start(const struct mu_state *state, const struct mu_state_node *node,
                   const char *resource)
{
    const struct mu_state_history *failure = failure_find(state, node, resource);
    const struct mu_state_history *last = mu_evidence_find_last_op(state, node->id, resource);

    return (last && last->rc == MU_RC_NOT_INSTALLED) ||
           (failure && failure->rc != MU_RC_HEALTH_CHECK &&
            mu_text_equal(failure->op.name, "start"));
}

/* Returns whether an address in the group of 'primitive' has no carrier on 'node'. */
static bool
is_cut_off(const struct mu_config *config, const struct mu_state_node *node, uint32_t primitive)
{
    const char *links = mu_state_get_attribute(node, MU_ADDRESS_LINK_ATTRIBUTE);

    for (uint32_t i = 0; links && i < config->resources_count; i++) {
        if (mu_config_outermost(config, i) == mu_config_outermost(config, primitive) &&
            mu_address_link_classify(config, i) == MU_ADDRESS_FOLLOWING &&
            mu_address_link_parse(links, config->resources[i].id).state >=
                MU_ADDRESS_LINK_NO_CARRIER) {
            return true;
        }
    }
    return false;
}

/* If the scheduler knows a further obstacle, the start fails once, and its retry endures. */
static bool
may_take_over(struct mu_core *core, const struct mu_state_node *node, uint32_t primitive)
{
    const struct mu_state *state = &core->state;
    struct mu_params_context context = {
        .config = state->config, .resource = primitive, .now_ms = core->wall_ms};

    if (node->state != MU_NODE_STATE_ACTIVE || mu_safety_is_said_of(state, node, "standby") ||
        mu_safety_is_said_of(state, node, "maintenance") ||
        is_cut_off(state->config, node, primitive)) {
        return false;
    }
    context.node = mu_state_node_status(state, node->id, &core->scratch);
    return node->remote.kind != MU_REMOTE_KIND_BUNDLE && !mu_device_is_banned(&context) &&
           (state->config->options.symmetric_cluster || mu_device_is_opted_in(&context));
}

/* Failures that were old at the start on 'node_id' belong to another outage. A return to a node
 * closes the round, because the scheduler then has a reason to avoid the remaining ones. */
static bool
is_round_open(struct mu_core *core, uint32_t node_id, const char *resource, uint32_t primitive)
{
    const struct mu_state *state = &core->state;
    const struct mu_state_history *start = mu_evidence_find_last_op(state, node_id, resource);
    const int64_t round_ms = (int64_t)state->nodes_count * ROUND_MS_PER_NODE;
    /* After a probe, the time of the start is unknown. */
    const int64_t since_ms =
        start && mu_text_equal(start->op.name, "start") ? start->changed_ms - round_ms : 0;
    bool is_open = false;

    for (uint32_t i = 0; i < state->nodes_count; i++) {
        const struct mu_state_node *node = &state->nodes[i];
        const struct mu_state_history *failure = failure_find(state, node, resource);
        const bool is_tried =
            failure && failure->rc == MU_RC_HEALTH_CHECK && failure->changed_ms > since_ms;

        if (node->id == node_id && is_tried) {
            return false;
        }
        if (node->id != node_id && !is_tried && !is_open) {
            is_open =
                !is_unable_to_start(state, node, resource) && may_take_over(core, node, primitive);
        }
    }
    return is_open;
}

struct mu_health_remedies
mu_health_remedy_list(struct mu_core *core, uint32_t node_id, const char *resource,
                      enum mu_health_stage stage)
{
    const struct mu_state *state = &core->state;
    const struct mu_config *config = state->config;
    const uint32_t primitive = mu_state_find_primitive(config, resource);
    const struct mu_state_node *own = mu_state_find_node(state, node_id);
    struct mu_health_remedies found = {.is_cut_off = own && is_cut_off(config, own, primitive),
                                       .is_address = mu_address_link_classify(config, primitive) !=
                                                     MU_ADDRESS_NONE};

    /* A restart might repair a service that has worked, but adding an address again cannot. */
    found.may_endure = mu_failure_backoff_ms(config, primitive, core->wall_ms) > 0 &&
                       !mu_params_is_promotable(config, primitive, core->wall_ms) &&
                       (stage != MU_HEALTH_STAGE_WORKING || found.is_address);
    for (uint32_t i = 0; found.may_endure && i < state->nodes_count; i++) {
        const struct mu_state_node *node = &state->nodes[i];
        const struct mu_state_history *failure = failure_find(state, node, resource);
        const bool is_current = stage == MU_HEALTH_STAGE_STARTING && is_unrecovered(node, resource);
        const bool has_check_failed = failure && failure->rc == MU_RC_HEALTH_CHECK &&
                                      (is_current || stage == MU_HEALTH_STAGE_UNCONFIRMED);

        if (node->id == node_id) {
            found.is_retry = is_current && !failure && !is_cloned(config, primitive);
            found.has_failed_here = has_check_failed || (is_current && !failure);
        } else if (is_cloned(config, primitive)) {
            found.has_untried_node |=
                node->state == MU_NODE_STATE_ACTIVE && has_working_instance(state, node, primitive);
        } else if (has_check_failed) {
            found.has_failed_elsewhere = true;
            found.has_start_failed_elsewhere |= failure->op.interval_ms == 0;
        } else if (!found.has_untried_node) {
            found.has_untried_node =
                !is_unable_to_start(state, node, resource) && may_take_over(core, node, primitive);
        }
    }
    found.is_round_open = stage == MU_HEALTH_STAGE_ENDURING && !is_cloned(config, primitive) &&
                          is_round_open(core, node_id, resource, primitive);
    return found;
}

void
mu_health_remedy_clear_failures(struct mu_core *core, uint32_t node_id, const char *resource,
                                bool includes_starts)
{
    const struct mu_state *state = &core->state;
    const uint32_t primitive = mu_state_find_primitive(state->config, resource);

    for (uint32_t i = 0; i < state->nodes_count; i++) {
        const struct mu_state_node *node = &state->nodes[i];
        const struct mu_state_history *failure = failure_find(state, node, resource);

        if (failure && failure->rc == MU_RC_HEALTH_CHECK &&
            (includes_starts || failure->op.interval_ms > 0) &&
            (node->id == node_id || !is_cloned(state->config, primitive))) {
            mu_outbox_send_request(
                core, MU_LANE_RESULT,
                (struct mu_request){.type = MU_REQUEST_CLEANUP,
                                    .resource = state->config->resources[primitive].id,
                                    .node = node->name});
        }
    }
}
