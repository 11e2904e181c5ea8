/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/services/gateways.h"

#include <stdlib.h>
#include <string.h>

#include "base/panic.h"
#include "sys/log.h"
#include "sys/neighbor.h"

enum { ANSWERS_MAX = 1024 };

struct mu_gateway {
    struct mu_gateway *next;
    struct mu_neighbor neighbor;
    struct mu_address_sample sample;
    struct mu_instant due;
    int open_error;
    bool is_used;
};

static struct mu_gateway *
gateway_get(struct mu_gateways *gateways, uint32_t link, const struct mu_ip *ip)
{
    struct mu_gateway *one = gateways->first;

    while (one && (one->neighbor.link != link || !mu_ip_equal(&one->neighbor.ip, ip))) {
        one = one->next;
    }
    if (!one) {
        one = malloc(sizeof(*one));
        mu_assert(one);
        *one = (struct mu_gateway){.next = gateways->first,
                                   .neighbor = {.fd = -1, .link = link, .ip = *ip},
                                   .sample.state = MU_ADDRESS_LINK_CHECKING};
        gateways->first = one;
    }
    return one;
}

static void
request_send(struct mu_gateway *gateway, const struct mu_netlink_state *state,
             const struct mu_netlink_link *link)
{
    const struct mu_ip ip = gateway->neighbor.ip;
    const int error =
        gateway->neighbor.fd < 0 ? mu_neighbor_open(&gateway->neighbor, link, &ip) : 0;

    if (!error) {
        memcpy(gateway->neighbor.mac, link->mac, sizeof(link->mac)); /* A bond can change it. */
        (void)mu_neighbor_request(&gateway->neighbor,
                                  mu_netlink_find_source(state, link->index, &ip));
    } else if (error != gateway->open_error) {
        mu_log(
            MU_TRACE_WARNING,
            "cannot check gateway %s on interface \"%s\": %s; if the interface is not Ethernet, remove the parameter \"gateway\"",
            mu_ip_format(&ip).text, link->name, strerror(-error));
    }
    gateway->open_error = error;
    gateway->sample.unanswered++;
}

struct mu_address_sample
mu_gateways_sample(struct mu_gateways *gateways, const struct mu_netlink_state *state,
                   const struct mu_netlink_link *link, const struct mu_ip *ip,
                   struct mu_instant now)
{
    struct mu_gateway *gateway = gateway_get(gateways, link->index, ip);

    gateway->is_used = true;
    if (mu_instant_is_due(gateway->due, now)) {
        for (int i = 0; i < ANSWERS_MAX && mu_neighbor_receive(&gateway->neighbor, NULL); i++) {
            gateway->sample = (struct mu_address_sample){0};
        }
        request_send(gateway, state, link);
        gateway->due = mu_instant_after(now, MU_ADDRESS_DAMPER_PROBE_MS);
    }
    return gateway->sample;
}

struct mu_instant
mu_gateways_close_unused(struct mu_gateways *gateways)
{
    struct mu_instant due = MU_INSTANT_NEVER;

    for (struct mu_gateway **at = &gateways->first; *at;) {
        struct mu_gateway *one = *at;

        if (one->is_used) {
            one->is_used = false;
            due = mu_instant_min(due, one->due);
            at = &one->next;
        } else {
            *at = one->next;
            mu_neighbor_close(&one->neighbor);
            free(one);
        }
    }
    return due;
}
