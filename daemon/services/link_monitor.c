/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/services/link_monitor.h"

#include <stdlib.h>

#include "base/panic.h"
#include "base/text.h"
#include "daemon/services/link_sampler.h"
#include "replica/feature.h"
#include "sys/clock.h"

enum { RESEND_MS = 2000, ARENA_SIZE_MAX = 1 << 30 };

/* What the targets of the sampler were made from. */
struct source {
    struct mu_digest config_digest;
    uint64_t version; /* Of the cluster state. */
    bool has_node_rules;
    struct mu_instant next_change; /* By the wall clock. */
};

/* The value of an attribute that is on its way. */
struct sending {
    struct mu_digest digest;
    struct mu_instant resend;
};

struct mu_link_monitor {
    struct mu_link_monitor_config config;
    struct source source;
    struct mu_link_sampler *sampler;
    struct sending sent_links;
    struct sending sent_corosync;
    bool is_busy; /* The current step of the core comes from this module. */
};

/* ---- Configuration ------------------------------------------------------- */

static bool
is_current(const struct source *source, const struct mu_state *state)
{
    return mu_digest_is_equal(source->config_digest, state->config_digest) &&
           (!source->has_node_rules || source->version == state->version) &&
           state->wall_ms < source->next_change.ms;
}

static void
targets_update(struct mu_link_monitor *monitor)
{
    const struct mu_core *core = monitor->config.core;
    const struct mu_state *state = mu_core_get_state(core);
    struct mu_params_context context = {.config = state->config, .now_ms = state->wall_ms};
    struct mu_address_targets targets;
    struct mu_arena arena;

    mu_arena_init(&arena, ARENA_SIZE_MAX);
    if (state->config) {
        context.node = mu_state_node_status(state, mu_core_get_node_id(core), &arena);
        context.is_coordinator = mu_core_get_coordinator(core) == mu_core_get_node_id(core);
    }
    targets = mu_address_target_list(&arena, context);
    monitor->source = (struct source){state->config_digest, state->version, targets.has_node_rules,
                                      targets.next_change};
    mu_link_sampler_set_targets(monitor->sampler, &targets);
    mu_arena_done(&arena);
}

/* ---- Reports ------------------------------------------------------------- */

/* Returns null unless this node is a member. */
static const struct mu_state_node *
local_node_find(const struct mu_core *core)
{
    const struct mu_state_node *node =
        mu_core_get_phase(core) == MU_CORE_ACTIVE
            ? mu_state_find_node(mu_core_get_state(core), mu_core_get_node_id(core))
            : NULL;

    return node && (node->state == MU_NODE_STATE_ACTIVE || node->state == MU_NODE_STATE_PENDING)
               ? node
               : NULL;
}

static void
attribute_publish(const struct mu_link_monitor_config *config, struct sending *sent,
                  struct mu_pair wanted)
{
    const struct mu_state_node *node = local_node_find(config->core);
    struct mu_digest digest = {0};

    if (wanted.value &&
        (!*wanted.value || mu_state_level(mu_core_get_state(config->core)) < MU_FEATURE_LINKS)) {
        wanted.value = NULL;
    }
    if (!node || mu_text_equal_or_null(wanted.value, mu_state_get_attribute(node, wanted.name))) {
        *sent = (struct sending){0};
        return;
    }
    if (wanted.value) {
        digest = mu_digest_of(wanted.value, strlen(wanted.value));
    }
    if (!mu_digest_is_equal(digest, sent->digest) ||
        mu_instant_is_due(sent->resend, mu_clock_now())) {
        *sent = (struct sending){digest, mu_instant_after(mu_clock_now(), RESEND_MS)};
        config->publish(config->user, &wanted);
    }
}

static void
reports_publish(struct mu_link_monitor *monitor)
{
    const char *dead = mu_readings_get_dead_links(monitor->config.readings);

    attribute_publish(
        &monitor->config, &monitor->sent_links,
        (struct mu_pair){MU_ADDRESS_LINK_ATTRIBUTE, mu_link_sampler_get_report(monitor->sampler)});
    if (dead) {
        attribute_publish(&monitor->config, &monitor->sent_corosync,
                          (struct mu_pair){MU_ADDRESS_LINK_COROSYNC_ATTRIBUTE, dead});
    }
}

static void
on_sampled(void *user)
{
    struct mu_link_monitor *monitor = user;

    monitor->is_busy = true;
    reports_publish(monitor);
    monitor->is_busy = false;
}

static void
on_changed(void *user, const char *resource)
{
    struct mu_link_monitor *monitor = user;

    monitor->is_busy = true;
    monitor->config.changed(monitor->config.user, resource);
    monitor->is_busy = false;
}

void
mu_link_monitor_update(struct mu_link_monitor *monitor)
{
    if (!monitor || monitor->is_busy || !local_node_find(monitor->config.core)) {
        return;
    }
    if (is_current(&monitor->source, mu_core_get_state(monitor->config.core))) {
        on_sampled(monitor);
    } else {
        targets_update(monitor);
    }
}

struct mu_link_monitor *
mu_link_monitor_new(const struct mu_link_monitor_config *config)
{
    struct mu_link_monitor *monitor = calloc(1, sizeof(*monitor));

    mu_assert(monitor);
    monitor->config = *config;
    monitor->sampler = mu_link_sampler_new(
        &(struct mu_link_sampler_config){config->loop, on_sampled, on_changed, monitor});
    return monitor;
}

void
mu_link_monitor_free(struct mu_link_monitor *monitor)
{
    if (monitor) {
        mu_link_sampler_free(monitor->sampler);
        free(monitor);
    }
}
