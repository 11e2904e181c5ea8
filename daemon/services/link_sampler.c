/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/services/link_sampler.h"

#include <errno.h>
#include <stdlib.h>

#include "base/array.h"
#include "base/panic.h"
#include "base/text.h"
#include "daemon/services/gateways.h"
#include "daemon/services/interfaces.h"
#include "sys/address_record.h"
#include "sys/clock.h"
#include "sys/log.h"

enum { RETRY_MS = 10000, RECONFIGURE_MS = 1000, ARENA_SIZE_MAX = 1 << 30 };

/* What is known of an address. It outlives changes of the configuration. */
struct history {
    struct mu_address_damper damper;
    char interface[MU_NETLINK_NAME_SIZE];
    uint32_t held_on;     /* The index of the interface that has the address, or 0. */
    bool was_lost;        /* The link was unusable in the last sample. */
    bool is_started;      /* The address is on this node, or was removed without a stop. */
    bool had_own_address; /* The node had an address in the subnet when the link last worked. */
    uint32_t link;        /* The index of the last interface that fitted, or 0. */
    unsigned prefix;      /* The prefix length on 'link'. */
    struct mu_instant reconfigure_end; /* The end of the wait for the subnet, or 0. */
};

struct address {
    struct mu_address_target target;
    bool needs_monitor;
    struct history history;
};

struct addresses {
    struct mu_arena arena;
    MU_VEC(struct address) list;
};

struct mu_link_sampler {
    struct mu_link_sampler_config config;
    struct addresses addresses;
    struct mu_interfaces *interfaces;
    struct mu_gateways gateways;
    struct mu_loop_timer timer;
    struct mu_arena scratch;
    const char *report; /* On 'scratch'. */
};

static struct mu_address_sample
link_sample(struct mu_link_sampler *sampler, const struct address *address,
            const struct mu_netlink_link *link, struct mu_instant now)
{
    const struct mu_netlink_state *state = mu_interfaces_get(sampler->interfaces);
    const struct mu_ip *gateway = &address->target.gateway;
    struct mu_address_sample sample = {0};

    if (!link) {
        return (struct mu_address_sample){.state = MU_ADDRESS_LINK_NO_INTERFACE};
    }
    if (address->target.has_auto_gateway) {
        gateway = mu_netlink_find_gateway(state, link->index, &address->target.ip);
    }
    if (!gateway) {
        sample.state = MU_ADDRESS_LINK_NO_GATEWAY;
    } else if (gateway->size > 0) {
        sample = mu_gateways_sample(&sampler->gateways, state, link, gateway, now);
    }
    /* The guests of a bridge can start after its address. */
    if (mu_netlink_find_lost_carrier(state, link) &&
        !(address->target.kind == MU_ADDRESS_REPORTED && link->is_up &&
          mu_interfaces_is_empty_bridge(link))) {
        sample.state = link->is_up ? MU_ADDRESS_LINK_NO_CARRIER : MU_ADDRESS_LINK_DOWN;
    }
    sample.is_holder = mu_netlink_find_address(state, link->index, &address->target.ip) != NULL;
    return sample;
}

static const struct mu_netlink_link *
link_choose(const struct mu_netlink_state *state, struct address *address)
{
    const struct mu_address_target *target = &address->target;
    struct history *history = &address->history;
    struct mu_netlink_choice choice;

    if (target->kind != MU_ADDRESS_FOLLOWING) {
        return mu_netlink_choose(state, &target->ip, target->nic, target->prefix).link;
    }
    choice = mu_address_record_choose(state, &target->ip, target->nic, target->prefix);
    if (!choice.link || choice.prefix == 0) {
        return history->link ? NULL : choice.link;
    }
    if (!(*target->nic && target->prefix) &&
        (choice.link->index != history->link || choice.prefix != history->prefix)) {
        mu_address_record_save_choice(&target->ip, choice);
    }
    history->link = choice.link->index;
    history->prefix = choice.prefix;
    return choice.link;
}

/* A network manager clears an interface before it configures it, and also needs a moment after the
 * carrier has returned. That is no loss of the link. An address that was restored before the node's
 * own would also become the source of outgoing connections. */
static bool
reconfiguration_await(const struct mu_netlink_state *state, struct address *address,
                      struct mu_instant now)
{
    const struct mu_ip *ip = &address->target.ip;
    struct history *history = &address->history;
    const struct mu_netlink_link *link = mu_netlink_get_link(state, history->link);

    if (link && !mu_netlink_find_lost_carrier(state, link)) {
        const bool has_own = mu_netlink_find_own_address(state, link->index, ip) != NULL;

        if (history->had_own_address && !has_own && (history->is_started || history->was_lost)) {
            if (history->reconfigure_end.ms == 0) {
                history->reconfigure_end = mu_instant_after(now, RECONFIGURE_MS);
            }
            if (!mu_instant_is_due(history->reconfigure_end, now)) {
                return true;
            }
        }
        history->had_own_address = has_own;
    }
    history->reconfigure_end.ms = 0;
    return false;
}

/* Returns the interface that the report names. One that only lacks the subnet is not named, because
 * it would be reported as missing. */
static const char *
interface_get_name(const struct mu_netlink_state *state, const struct mu_netlink_link *link,
                   const char *nic)
{
    const struct mu_netlink_link *lost;

    if (!link) {
        return mu_netlink_find_link(state, nic) ? "" : nic;
    }
    lost = mu_netlink_find_lost_carrier(state, link);
    return lost ? lost->name : link->name;
}

/* Returns when the address must be sampled again. */
static struct mu_instant
address_sample(struct mu_link_sampler *sampler, struct address *address, struct mu_instant now)
{
    const struct mu_netlink_state *state = mu_interfaces_get(sampler->interfaces);
    struct history *history = &address->history;
    const struct mu_netlink_link *link = link_choose(state, address);
    struct mu_address_sample sample = link_sample(sampler, address, link, now);
    bool is_deleted;
    bool is_lost;

    history->is_started = sample.is_holder || (history->is_started &&
                                               mu_address_record_is_started(&address->target.ip));
    is_deleted = !sample.is_holder && (history->held_on != 0 || history->is_started);
    if (reconfiguration_await(state, address, now)) {
        address->needs_monitor = false;
        return history->reconfigure_end;
    }
    /* IPaddr2 brings its interface up, and another resource might create it. */
    if (address->target.kind == MU_ADDRESS_REPORTED && !sample.is_holder &&
        sample.state > MU_ADDRESS_LINK_NO_CARRIER) {
        sample.state = MU_ADDRESS_LINK_UP;
    }
    is_lost = sample.state >= MU_ADDRESS_LINK_NO_CARRIER;
    /* An address that vanishes with its link moves without a failed monitor. */
    address->needs_monitor = !is_lost && (is_deleted || history->was_lost);
    if (link || is_lost) {
        (void)mu_text_format(history->interface, sizeof(history->interface), "%s",
                             interface_get_name(state, link, address->target.nic));
    }
    history->was_lost = is_lost;
    history->held_on = link && sample.is_holder ? link->index : 0;
    sample.is_holder = history->is_started;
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
report_make(struct mu_link_sampler *sampler)
{
    const size_t count = sampler->addresses.list.count;
    const struct mu_instant now = mu_clock_now();
    struct mu_instant due =
        count > 0 && !sampler->interfaces ? mu_instant_after(now, RETRY_MS) : MU_INSTANT_NEVER;
    MU_VEC(struct mu_address_link) links = {0};
    MU_VEC(struct mu_address_link) changes = {0};

    mu_arena_reset(&sampler->scratch);
    for (size_t i = 0; i < count; i++) {
        struct address *address = &sampler->addresses.list.items[i];
        const enum mu_address_link_state before = address->history.damper.state;
        struct mu_address_link *link = mu_vec_add(&sampler->scratch, &links);

        if (sampler->interfaces) {
            due = mu_instant_min(due, address_sample(sampler, address, now));
        }
        link->resource = address->target.resource;
        link->state = address->history.damper.state;
        memcpy(link->interface, address->history.interface, sizeof(link->interface));
        if (link->state != before) {
            *mu_vec_add(&sampler->scratch, &changes) = *link;
        }
        if (link->state == MU_ADDRESS_LINK_UP && !mu_interfaces_is_current(sampler->interfaces)) {
            link->state = MU_ADDRESS_LINK_UNKNOWN;
        }
    }
    changes_log(&sampler->scratch, changes.items, changes.count);
    sampler->report = mu_address_link_format(&sampler->scratch, links.items, links.count);
    mu_loop_timer_arm(&sampler->timer,
                      mu_instant_min(due, mu_gateways_close_unused(&sampler->gateways)));
}

static void
links_evaluate(void *user)
{
    struct mu_link_sampler *sampler = user;

    report_make(sampler);
    sampler->config.sampled(sampler->config.user);
    for (size_t i = 0; i < sampler->addresses.list.count; i++) {
        if (sampler->addresses.list.items[i].needs_monitor) {
            sampler->config.changed(sampler->config.user,
                                    sampler->addresses.list.items[i].target.resource);
        }
    }
}

static bool
needs_polling(void *user, uint32_t link)
{
    const struct addresses *all = &((const struct mu_link_sampler *)user)->addresses;

    return MU_ANY(one, all->list.items, all->list.count,
                  one->target.kind == MU_ADDRESS_FOLLOWING && one->history.held_on == link);
}

static void
sampler_run(void *user)
{
    struct mu_link_sampler *sampler = user;

    if (sampler->addresses.list.count == 0) {
        mu_interfaces_free(sampler->interfaces);
        sampler->interfaces = NULL;
    } else if (!sampler->interfaces) {
        sampler->interfaces = mu_interfaces_new(&(struct mu_interfaces_config){
            sampler->config.loop, links_evaluate, needs_polling, sampler});
        if (!sampler->interfaces) {
            mu_log(MU_TRACE_ERROR, "cannot monitor the links of IP addresses: %s; retrying in %d s",
                   strerror(errno), RETRY_MS / 1000);
        }
    }
    links_evaluate(sampler);
}

struct mu_link_sampler *
mu_link_sampler_new(const struct mu_link_sampler_config *config)
{
    struct mu_link_sampler *sampler = calloc(1, sizeof(*sampler));

    mu_assert(sampler);
    sampler->config = *config;
    mu_arena_init(&sampler->addresses.arena, ARENA_SIZE_MAX);
    mu_arena_init(&sampler->scratch, ARENA_SIZE_MAX);
    mu_loop_timer_init(&sampler->timer, config->loop, sampler_run, sampler);
    return sampler;
}

void
mu_link_sampler_free(struct mu_link_sampler *sampler)
{
    if (sampler) {
        mu_loop_timer_disarm(&sampler->timer);
        mu_interfaces_free(sampler->interfaces);
        (void)mu_gateways_close_unused(&sampler->gateways);
        mu_arena_done(&sampler->addresses.arena);
        mu_arena_done(&sampler->scratch);
        free(sampler);
    }
}

static const struct address *
address_find(const struct addresses *all, const struct mu_address_target *one)
{
    return MU_FIND(other, all->list.items, all->list.count,
                   mu_ip_equal(&other->target.ip, &one->ip) &&
                       mu_text_equal(other->target.nic, one->nic) &&
                       mu_text_equal(other->target.resource, one->resource));
}

void
mu_link_sampler_set_targets(struct mu_link_sampler *sampler,
                            const struct mu_address_targets *targets)
{
    struct addresses *all = &sampler->addresses;
    struct addresses old = *all;

    *all = (struct addresses){0};
    mu_arena_init(&all->arena, ARENA_SIZE_MAX);
    for (size_t i = 0; i < targets->list.count; i++) {
        struct mu_address_target one = targets->list.items[i];
        const struct address *former = address_find(&old, &one);

        one.resource = mu_arena_strdup(&all->arena, one.resource);
        one.nic = mu_arena_strdup(&all->arena, one.nic);
        *mu_vec_add(&all->arena, &all->list) = (struct address){.target = one};
        if (former) {
            all->list.items[i].history = former->history;
        }
    }
    mu_arena_done(&old.arena);
    if (sampler->interfaces) {
        mu_interfaces_refresh(sampler->interfaces);
    }
    sampler_run(sampler);
}

const char *
mu_link_sampler_get_report(const struct mu_link_sampler *sampler)
{
    return sampler->report;
}
