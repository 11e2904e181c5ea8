/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "node/remote_addresses.h"

#include "base/array.h"
#include "base/text.h"
#include "node/core_private.h"
#include "replica/feature.h"

enum {
    RESEND_MS = 2000,
    CHANGE_COST_MS = 3000,
    BURST_MS = 16 * CHANGE_COST_MS,
    REPORT_SIZE_MAX = 64 << 10,
};

void
mu_remote_addresses_reset(struct mu_remote_addresses *addresses, struct mu_arena *arena)
{
    *addresses = (struct mu_remote_addresses){
        .arena = arena, .report = addresses->report, .turn.ms = INT64_MIN};
    addresses->report.count = 0;
}

void
mu_remote_addresses_store_report(struct mu_remote_addresses *addresses, const char *report)
{
    addresses->report.count = 0;
    for (size_t i = 0; report && report[i] && i < REPORT_SIZE_MAX; i++) {
        *mu_vec_add(addresses->arena, &addresses->report) = report[i];
    }
    *mu_vec_add(addresses->arena, &addresses->report) = '\0';
    addresses->is_new = true;
}

static struct mu_address_targets
targets_list(struct mu_core *core, uint32_t node_id)
{
    return mu_address_target_list(
        &core->scratch, (struct mu_params_context){
                            .config = core->state.config,
                            .node = mu_state_node_status(&core->state, node_id, &core->scratch),
                            .now_ms = core->wall_ms});
}

static void
targets_send(struct mu_core *core, struct mu_remote_addresses *addresses,
             const struct mu_core_link *link)
{
    const struct mu_work work = {.type = MU_WORK_ADDRESSES,
                                 .addresses = targets_list(core, link->node_id)};
    struct mu_digest digest = {0};

    addresses->config_digest = core->state.config_digest;
    addresses->next_change = work.addresses.next_change;
    addresses->version = work.addresses.has_node_rules ? core->state.version : 0;
    if (work.addresses.list.count > 0 && link->version >= MU_LINK_VERSION_ADDRESSES) {
        const struct mu_span payload = mu_work_encode(&work, &core->scratch);

        digest = mu_digest_of(payload.data, payload.size);
    } else {
        mu_remote_addresses_store_report(addresses, NULL);
    }
    if (!mu_digest_is_equal(digest, addresses->sent)) {
        addresses->sent = digest;
        mu_remote_work_send(core, link->node_id, &work);
    }
}

static const char *
report_validate(struct mu_core *core, const struct mu_core_link *link, const char *report)
{
    const struct mu_address_targets targets = targets_list(core, link->node_id);
    const bool has_following =
        MU_ANY(one, targets.list.items, targets.list.count, one->kind == MU_ADDRESS_FOLLOWING);
    MU_VEC(struct mu_address_link) links = {0};

    if (link->version < MU_LINK_VERSION_ADDRESSES) {
        return has_following ? MU_ADDRESS_LINK_UNMONITORED : NULL;
    }
    for (size_t i = 0; i < targets.list.count; i++) {
        *mu_vec_add(&core->scratch, &links) =
            mu_address_link_parse(report, targets.list.items[i].resource);
    }
    return mu_address_link_format(&core->scratch, links.items, links.count);
}

static void
report_publish(struct mu_core *core, struct mu_remote_addresses *addresses,
               const struct mu_core_link *link, const struct mu_state_node *node)
{
    const char *published = mu_state_get_attribute(node, MU_ADDRESS_LINK_ATTRIBUTE);
    const int64_t earliest_ms = core->now.ms - BURST_MS;
    struct mu_pair wanted = {.name = MU_ADDRESS_LINK_ATTRIBUTE};

    if (mu_text_equal(addresses->report.items, published ? published : "") &&
        !(addresses->is_new && link->version < MU_LINK_VERSION_ADDRESSES)) {
        return;
    }
    if (!addresses->is_new && !mu_instant_is_due(addresses->resend, core->now)) {
        return;
    }
    wanted.value = report_validate(core, link, addresses->report.items);
    mu_remote_addresses_store_report(addresses, wanted.value);
    addresses->is_new = false;
    addresses->resend = mu_instant_after(core->now, RESEND_MS);
    addresses->turn.ms =
        (addresses->turn.ms > earliest_ms ? addresses->turn.ms : earliest_ms) + CHANGE_COST_MS;
    if (!mu_text_equal_or_null(wanted.value, published)) {
        mu_outbox_send_attribute(core, node->name, &wanted);
    }
}

void
mu_remote_addresses_reconcile(struct mu_core *core, struct mu_remote_addresses *addresses,
                              uint32_t node_id)
{
    const struct mu_state *state = &core->state;
    const struct mu_state_node *node = mu_state_find_node(state, node_id);
    const struct mu_core_link *link = mu_links_find(core, node_id);

    if (!node || !link || link->phase != MU_LINK_PHASE_UP ||
        node->remote.kind == MU_REMOTE_KIND_BUNDLE) {
        return;
    }
    if (mu_state_level(state) < MU_FEATURE_LINKS) {
        /* A member of release 0.3 could take the node over, and would never update the report. */
        if (mu_state_get_attribute(node, MU_ADDRESS_LINK_ATTRIBUTE) &&
            mu_instant_is_due(addresses->resend, core->now)) {
            addresses->resend = mu_instant_after(core->now, RESEND_MS);
            mu_outbox_send_attribute(core, node->name,
                                     &(struct mu_pair){MU_ADDRESS_LINK_ATTRIBUTE, NULL});
        }
        return;
    }
    if (!mu_digest_is_equal(addresses->config_digest, state->config_digest) ||
        (addresses->version != 0 && addresses->version != state->version) ||
        core->wall_ms >= addresses->next_change.ms) {
        targets_send(core, addresses, link);
    }
    if (addresses->report.count > 0 && addresses->turn.ms <= core->now.ms) {
        report_publish(core, addresses, link, node);
    }
}
