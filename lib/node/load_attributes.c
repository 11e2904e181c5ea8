/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "node/load_attributes.h"

#include <string.h>

#include "base/text.h"
#include "node/core_private.h"

static const int64_t RESEND_MS = 2000;

static bool
config_mentions_name(struct mu_span xml, const char *name)
{
    size_t length = strlen(name);

    for (size_t at = 0; at + length <= xml.size; at++) {
        const unsigned char *next = memchr(xml.data + at, name[0], xml.size - length + 1 - at);

        if (!next || memcmp(next, name, length) == 0) {
            return next;
        }
        at = (size_t)(next - xml.data);
    }
    return false;
}

static void
used_attributes_update(struct mu_core *core)
{
    struct mu_core_load_attributes *all = &core->load_attributes;

    if (mu_digest_is_equal(all->config_digest, core->state.config_digest)) {
        return;
    }
    all->config_digest = core->state.config_digest;
    for (enum mu_load_level_kind kind = 0; kind < MU_LOAD_LEVELS_COUNT; kind++) {
        all->is_mentioned[kind] =
            config_mentions_name(core->state.config_xml, mu_load_level_name(kind));
    }
}

/* Returns null while nothing can be published of the node. */
static const struct mu_state_node *
active_node_find(const struct mu_core *core, const struct mu_load *load)
{
    const struct mu_state_node *node = core->phase == MU_CORE_ACTIVE && load->node_id != 0
                                           ? mu_state_find_node(&core->state, load->node_id)
                                           : NULL;

    return node && node->state == MU_NODE_STATE_ACTIVE ? node : NULL;
}

/* Returns the value that the attribute should have, or null. */
static const char *
level_update(struct mu_core *core, struct mu_load_publisher *publisher, const struct mu_load *load,
             enum mu_load_level_kind kind, const char *published)
{
    struct mu_load_level *level = &publisher->levels[kind];
    int64_t value;

    if (!core->load_attributes.is_mentioned[kind]) {
        *level = (struct mu_load_level){0};
        return NULL;
    }
    /* A restarted daemon, or a new executor, goes on from the value of its predecessor. */
    if (!level->is_set && publisher->resend.ms == 0 && published &&
        mu_text_parse_int64(published, &value) == 0 && value >= 0 && value <= 100) {
        *level = (struct mu_load_level){.is_set = true, .value = (int32_t)value};
    }
    publisher->delay_ms = mu_core_get_load_policy(core).hold_ms / 2;
    mu_load_level_update(level, mu_load_level_percent(load, kind), core->now, publisher->delay_ms);
    return level->is_set ? mu_text_make(&core->scratch, "%d", (int)level->value) : NULL;
}

void
mu_load_attributes_publish(struct mu_core *core, struct mu_load_publisher *publisher,
                           const struct mu_load *load)
{
    const struct mu_state_node *node = active_node_find(core, load);
    bool may_send = publisher->resend.ms <= core->now.ms;
    bool differs = false;

    if (!node) {
        return;
    }
    used_attributes_update(core);
    for (enum mu_load_level_kind kind = 0; kind < MU_LOAD_LEVELS_COUNT; kind++) {
        struct mu_pair wanted = {.name = mu_load_level_name(kind)};
        const char *published = mu_state_get_attribute(node, wanted.name);

        wanted.value = level_update(core, publisher, load, kind, published);
        if (!mu_text_equal_or_null(wanted.value, published)) {
            differs = true;
            if (may_send) {
                mu_outbox_send_attribute(core, node->name, &wanted);
            }
        }
    }
    if (!differs || may_send) {
        publisher->resend.ms = differs ? core->now.ms + RESEND_MS : 0;
    }
}

void
mu_load_attributes_update_local(struct mu_core *core)
{
    const struct mu_load *load = &core->loads.own.load;

    mu_load_attributes_publish(core, &core->load_attributes.own, load);
}

struct mu_instant
mu_load_attributes_deadline(const struct mu_core *core)
{
    const struct mu_load_publisher *own = &core->load_attributes.own;
    struct mu_instant deadline = own->resend.ms != 0 ? own->resend : MU_INSTANT_NEVER;

    for (size_t i = 0; i < MU_LOAD_LEVELS_COUNT; i++) {
        deadline =
            mu_instant_min(deadline, mu_load_level_next_change(&own->levels[i], own->delay_ms));
    }
    return active_node_find(core, &core->loads.own.load) ? deadline : MU_INSTANT_NEVER;
}
