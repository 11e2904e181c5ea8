/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/remote/addresses.h"

#include <stdlib.h>

#include "base/panic.h"
#include "daemon/services/link_sampler.h"
#include "remote/work.h"
#include "sys/clock.h"

enum { TAKEOVER_MS = 15000, ARENA_SIZE_MAX = 1 << 30 };

struct mu_remoted_addresses {
    struct mu_remoted_addresses_config config;
    struct mu_link_sampler *sampler;
    struct mu_arena arena;
    struct mu_address_targets targets; /* On 'arena'. */
    struct mu_loop_timer timer;
    struct mu_digest sent;
    bool is_subscribed; /* An executor of release 0.3 would take CARRIERS for a violation. */
};

static void
on_sampled(void *user)
{
    struct mu_remoted_addresses *addresses = user;
    const struct mu_work work = {.type = MU_WORK_CARRIERS,
                                 .text = mu_link_sampler_get_report(addresses->sampler)};
    struct mu_arena arena;
    struct mu_span payload;
    struct mu_digest digest;

    mu_arena_init(&arena, ARENA_SIZE_MAX);
    payload = mu_work_encode(&work, &arena);
    digest = mu_digest_of(payload.data, payload.size);
    if (addresses->is_subscribed && !mu_digest_is_equal(digest, addresses->sent)) {
        addresses->sent = digest;
        addresses->config.send(addresses->config.user, payload);
    }
    mu_arena_done(&arena);
}

static void
on_changed(void *user, const char *resource)
{
    const struct mu_remoted_addresses *addresses = user;

    addresses->config.changed(addresses->config.user, resource);
}

static void
targets_apply(void *user)
{
    struct mu_remoted_addresses *addresses = user;

    addresses->sent = (struct mu_digest){0};
    mu_link_sampler_set_targets(addresses->sampler, &addresses->targets);
}

bool
mu_remoted_addresses_receive(struct mu_remoted_addresses *addresses, struct mu_span payload)
{
    struct mu_work work;
    bool is_valid;

    if (mu_work_decode_type(payload) != MU_WORK_ADDRESSES) {
        return false;
    }
    mu_arena_reset(&addresses->arena);
    is_valid = mu_work_decode(payload, &addresses->arena, &work);
    addresses->targets = is_valid ? work.addresses : (struct mu_address_targets){0};
    addresses->is_subscribed = true;
    mu_loop_timer_arm(&addresses->timer, mu_clock_now());
    return is_valid;
}

void
mu_remoted_addresses_on_connected(struct mu_remoted_addresses *addresses)
{
    addresses->is_subscribed = false;
    if (addresses->targets.list.count > 0) {
        addresses->targets = (struct mu_address_targets){0};
        mu_loop_timer_arm(&addresses->timer, mu_instant_after(mu_clock_now(), TAKEOVER_MS));
    }
}

struct mu_remoted_addresses *
mu_remoted_addresses_new(const struct mu_remoted_addresses_config *config)
{
    struct mu_remoted_addresses *addresses = calloc(1, sizeof(*addresses));

    mu_assert(addresses);
    addresses->config = *config;
    addresses->sampler = mu_link_sampler_new(
        &(struct mu_link_sampler_config){config->loop, on_sampled, on_changed, addresses});
    mu_arena_init(&addresses->arena, ARENA_SIZE_MAX);
    mu_loop_timer_init(&addresses->timer, config->loop, targets_apply, addresses);
    return addresses;
}

void
mu_remoted_addresses_free(struct mu_remoted_addresses *addresses)
{
    if (addresses) {
        mu_loop_timer_disarm(&addresses->timer);
        mu_link_sampler_free(addresses->sampler);
        mu_arena_done(&addresses->arena);
        free(addresses);
    }
}
