/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/services/link_monitor.h"

#include <errno.h>
#include <stdlib.h>

#include "base/array.h"
#include "base/panic.h"
#include "base/text.h"
#include "daemon/services/gateways.h"
#include "daemon/services/interfaces.h"
#include "model/config_bundle.h"
#include "model/params.h"
#include "replica/feature.h"
#include "sys/clock.h"
#include "sys/log.h"

enum { RESEND_MS = 2000, RETRY_MS = 10000, ARENA_SIZE_MAX = 1 << 30 };

/* What is known of an address. It outlives changes of the configuration. */
struct history {
    struct mu_address_damper damper;
    char interface[MU_NETLINK_NAME_SIZE];
    uint32_t held_on; /* The index of the interface that has the address, or 0. */
    bool was_lost;    /* The link was unusable in the last sample. */
};

struct address {
    const char *resource;
    enum mu_address_kind kind;
    struct mu_ip ip;
    unsigned prefix;
    const char *nic;
    struct mu_ip gateway;
    bool has_auto_gateway;
    bool needs_monitor;
    struct history history;
};

/* The configured addresses, with their parameters for this node. */
struct addresses {
    struct mu_arena arena;
    MU_VEC(struct address) list;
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
    struct addresses addresses;
    struct mu_interfaces *interfaces;
    struct mu_gateways gateways;
    struct mu_loop_timer timer;
    struct mu_arena scratch;
    const char *report; /* On 'scratch'. */
    struct sending sent_links;
    struct sending sent_corosync;
    bool is_busy; /* The current step of the core comes from this module. */
};

/* ---- Configuration ------------------------------------------------------- */

static const char *
param_get(const struct mu_params *params, const char *name)
{
    return mu_pair_find(params->params, params->params_count, name);
}

static bool
is_in_other_namespace(const struct mu_params_context *context, const struct mu_params *params)
{
    const uint32_t bundle = mu_config_bundle_of(context->config, context->resource);
    const char *name = param_get(params, "network_namespace");

    return (name && *name) ||
           (bundle != MU_CONFIG_NONE &&
            mu_config_bundle_primitive(context->config, bundle) == context->resource);
}

/* The agent reports invalid parameters. */
static void
address_add(struct addresses *all, const struct addresses *old,
            const struct mu_params_context *context)
{
    struct address one = {.kind = mu_address_link_classify(context->config, context->resource)};
    const struct address *former;
    struct mu_params params;
    const char *nic;

    if (one.kind == MU_ADDRESS_NONE) {
        return;
    }
    mu_params_resolve_values(&all->arena, context, "start", 0, &params);
    all->has_node_rules |= params.needs_node;
    all->next_change = mu_instant_min(all->next_change, params.next);
    if (is_in_other_namespace(context, &params) ||
        (!mu_ip_parse(param_get(&params, "ip"), &one.ip) &&
         !mu_ip_parse(param_get(&params, "ipv6addr"), &one.ip))) {
        return;
    }
    nic = param_get(&params, "nic");
    one.nic = mu_arena_strdup(&all->arena, nic ? nic : "");
    one.resource = mu_arena_strdup(&all->arena, context->config->resources[context->resource].id);
    one.prefix = mu_ip_parse_prefix(&one.ip, param_get(&params, "cidr_netmask"));
    if (one.kind == MU_ADDRESS_FOLLOWING &&
        !mu_ip_parse(param_get(&params, "gateway"), &one.gateway)) {
        one.has_auto_gateway = mu_text_equal_or_null(param_get(&params, "gateway"), "auto");
    }
    former = MU_FIND(other, old->list.items, old->list.count,
                     mu_ip_equal(&other->ip, &one.ip) && mu_text_equal(other->nic, one.nic) &&
                         mu_text_equal(other->resource, one.resource));
    if (former) {
        one.history = former->history;
    }
    *mu_vec_add(&all->arena, &all->list) = one;
}

/* Returns whether it has read the addresses again. */
static bool
addresses_update(struct addresses *all, const struct mu_core *core)
{
    const struct mu_state *state = mu_core_get_state(core);
    struct mu_params_context context = {.config = state->config, .now_ms = state->wall_ms};
    struct addresses old;

    if (mu_digest_is_equal(all->config_digest, state->config_digest) &&
        (!all->has_node_rules || all->version == state->version) &&
        state->wall_ms < all->next_change.ms) {
        return false;
    }
    old = *all;
    *all = (struct addresses){.config_digest = state->config_digest,
                              .version = state->version,
                              .next_change = MU_INSTANT_NEVER};
    mu_arena_init(&all->arena, ARENA_SIZE_MAX);
    if (state->config) {
        context.node = mu_state_node_status(state, mu_core_get_node_id(core), &all->arena);
        context.is_coordinator = mu_core_get_coordinator(core) == mu_core_get_node_id(core);
        for (; context.resource < state->config->resources_count; context.resource++) {
            address_add(all, &old, &context);
        }
    }
    mu_arena_done(&old.arena);
    return true;
}

/* ---- Samples ------------------------------------------------------------- */

static struct mu_address_sample
link_sample(struct mu_link_monitor *monitor, const struct address *address,
            const struct mu_netlink_link *link, struct mu_instant now)
{
    const struct mu_netlink_state *state = mu_interfaces_get(monitor->interfaces);
    const struct mu_ip *gateway = &address->gateway;
    struct mu_address_sample sample = {0};

    if (!link) {
        return (struct mu_address_sample){.state = MU_ADDRESS_LINK_NO_INTERFACE};
    }
    if (address->has_auto_gateway) {
        gateway = mu_netlink_find_gateway(state, link->index, &address->ip);
    }
    if (!gateway) {
        sample.state = MU_ADDRESS_LINK_NO_GATEWAY;
    } else if (gateway->size > 0) {
        sample = mu_gateways_sample(&monitor->gateways, state, link, gateway, now);
    }
    /* The guests of a bridge can start after its address. */
    if (mu_netlink_find_lost_carrier(state, link) &&
        !(address->kind == MU_ADDRESS_REPORTED && link->is_up &&
          mu_interfaces_is_empty_bridge(link))) {
        sample.state = link->is_up ? MU_ADDRESS_LINK_NO_CARRIER : MU_ADDRESS_LINK_DOWN;
    }
    sample.is_holder = mu_netlink_find_address(state, link->index, &address->ip) != NULL;
    return sample;
}

/* Returns when the address must be sampled again. */
static struct mu_instant
address_sample(struct mu_link_monitor *monitor, struct address *address, struct mu_instant now)
{
    struct history *history = &address->history;
    const struct mu_netlink_link *link =
        mu_netlink_choose(mu_interfaces_get(monitor->interfaces), &address->ip, address->nic,
                          address->prefix)
            .link;
    struct mu_address_sample sample = link_sample(monitor, address, link, now);
    const bool is_deleted = history->held_on != 0 && !sample.is_holder;
    bool is_lost;

    /* IPaddr2 brings its interface up, and another resource might create it. */
    if (address->kind == MU_ADDRESS_REPORTED && !sample.is_holder &&
        sample.state > MU_ADDRESS_LINK_NO_CARRIER) {
        sample.state = MU_ADDRESS_LINK_UP;
    }
    is_lost = sample.state >= MU_ADDRESS_LINK_NO_CARRIER;
    /* An address that vanishes with its link moves without a failed monitor. */
    address->needs_monitor = !is_lost && (is_deleted || history->was_lost);
    if (link || is_lost) {
        const struct mu_netlink_link *lost =
            link ? mu_netlink_find_lost_carrier(mu_interfaces_get(monitor->interfaces), link)
                 : NULL;
        const struct mu_netlink_link *named = lost ? lost : link;

        (void)mu_text_format(history->interface, sizeof(history->interface), "%s",
                             named ? named->name : address->nic);
    }
    history->was_lost = is_lost;
    history->held_on = link && sample.is_holder ? link->index : 0;
    return mu_address_damper_update(&history->damper, sample, now);
}

static void
changes_log(struct mu_arena *arena, const struct mu_address_link *links, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (!mu_address_link_is_repeated(links, i)) {
            mu_log(mu_address_link_is_lost(links[i].state) ? MU_TRACE_WARNING : MU_TRACE_INFO,
                   "link of resource \"%s\": %s", links[i].resource,
                   mu_address_link_describe(arena, &links[i]));
        }
    }
}

static void
report_make(struct mu_link_monitor *monitor)
{
    const size_t count = monitor->addresses.list.count;
    const struct mu_instant now = mu_clock_now();
    struct mu_instant due =
        count > 0 && !monitor->interfaces ? mu_instant_after(now, RETRY_MS) : MU_INSTANT_NEVER;
    MU_VEC(struct mu_address_link) links = {0};
    MU_VEC(struct mu_address_link) changes = {0};

    mu_arena_reset(&monitor->scratch);
    for (size_t i = 0; i < count; i++) {
        struct address *address = &monitor->addresses.list.items[i];
        const enum mu_address_link_state before = address->history.damper.state;
        struct mu_address_link *link = mu_vec_add(&monitor->scratch, &links);

        if (monitor->interfaces) {
            due = mu_instant_min(due, address_sample(monitor, address, now));
        }
        link->resource = address->resource;
        link->state = address->history.damper.state;
        memcpy(link->interface, address->history.interface, sizeof(link->interface));
        if (link->state != before) {
            *mu_vec_add(&monitor->scratch, &changes) = *link;
        }
        if (link->state == MU_ADDRESS_LINK_UP && !mu_interfaces_is_current(monitor->interfaces)) {
            link->state = MU_ADDRESS_LINK_UNKNOWN;
        }
    }
    changes_log(&monitor->scratch, changes.items, changes.count);
    monitor->report = mu_address_link_format(&monitor->scratch, links.items, links.count);
    mu_loop_timer_arm(&monitor->timer,
                      mu_instant_min(due, mu_gateways_close_unused(&monitor->gateways)));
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

    attribute_publish(&monitor->config, &monitor->sent_links,
                      (struct mu_pair){MU_ADDRESS_LINK_ATTRIBUTE, monitor->report});
    if (dead) {
        attribute_publish(&monitor->config, &monitor->sent_corosync,
                          (struct mu_pair){MU_ADDRESS_LINK_COROSYNC_ATTRIBUTE, dead});
    }
}

static void
links_evaluate(void *user)
{
    struct mu_link_monitor *monitor = user;

    monitor->is_busy = true;
    report_make(monitor);
    reports_publish(monitor);
    for (size_t i = 0; i < monitor->addresses.list.count; i++) {
        if (monitor->addresses.list.items[i].needs_monitor) {
            monitor->config.changed(monitor->config.user,
                                    monitor->addresses.list.items[i].resource);
        }
    }
    monitor->is_busy = false;
}

static bool
needs_polling(void *user, uint32_t link)
{
    const struct addresses *all = &((const struct mu_link_monitor *)user)->addresses;

    return MU_ANY(one, all->list.items, all->list.count,
                  one->kind == MU_ADDRESS_FOLLOWING && one->history.held_on == link);
}

static void
monitor_run(void *user)
{
    struct mu_link_monitor *monitor = user;

    if (monitor->addresses.list.count == 0) {
        mu_interfaces_free(monitor->interfaces);
        monitor->interfaces = NULL;
    } else if (!monitor->interfaces) {
        monitor->interfaces = mu_interfaces_new(&(struct mu_interfaces_config){
            monitor->config.loop, links_evaluate, needs_polling, monitor});
        if (!monitor->interfaces) {
            mu_log(MU_TRACE_ERROR, "cannot monitor the links of IP addresses: %s; retrying in %d s",
                   strerror(errno), RETRY_MS / 1000);
        }
    }
    links_evaluate(monitor);
}

void
mu_link_monitor_update(struct mu_link_monitor *monitor)
{
    if (!monitor || monitor->is_busy || !local_node_find(monitor->config.core)) {
        return;
    }
    if (addresses_update(&monitor->addresses, monitor->config.core)) {
        if (monitor->interfaces) {
            mu_interfaces_refresh(monitor->interfaces);
        }
        monitor_run(monitor);
    } else {
        monitor->is_busy = true;
        reports_publish(monitor);
        monitor->is_busy = false;
    }
}

struct mu_link_monitor *
mu_link_monitor_new(const struct mu_link_monitor_config *config)
{
    struct mu_link_monitor *monitor = calloc(1, sizeof(*monitor));

    mu_assert(monitor);
    monitor->config = *config;
    mu_arena_init(&monitor->addresses.arena, ARENA_SIZE_MAX);
    mu_arena_init(&monitor->scratch, ARENA_SIZE_MAX);
    mu_loop_timer_init(&monitor->timer, config->loop, monitor_run, monitor);
    return monitor;
}

void
mu_link_monitor_free(struct mu_link_monitor *monitor)
{
    if (monitor) {
        mu_loop_timer_disarm(&monitor->timer);
        mu_interfaces_free(monitor->interfaces);
        (void)mu_gateways_close_unused(&monitor->gateways);
        mu_arena_done(&monitor->addresses.arena);
        mu_arena_done(&monitor->scratch);
        free(monitor);
    }
}
