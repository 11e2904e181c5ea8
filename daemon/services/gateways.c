/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/services/gateways.h"

#include <stdlib.h>
#include <string.h>

#include "base/panic.h"
#include "sys/log.h"
#include "sys/neighbor.h"

enum {
    ANSWERS_MAX = 1024,
    PROBES_MAX = 4, /* Unanswered requests after which the router might be restarting. */
    RETRY_REQUESTS = 30000 / MU_ADDRESS_DAMPER_PROBE_MS,
    REPLACED_REQUESTS = 3600000 / MU_ADDRESS_DAMPER_PROBE_MS, /* It might be another router now. */
    DETECTION_MS = 3000, /* Conflict detection goes on for 2 s after each of its probes. */
};

struct mu_gateway {
    struct mu_gateway *next;
    struct mu_neighbor neighbor;
    struct mu_address_sample sample;
    struct mu_instant due;
    struct mu_instant detection_end; /* Until then, the router might be checking its address. */
    int open_error;
    bool answers_link_local;
    bool answers_probes;
    bool has_skipped_retry;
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
packets_read(struct mu_gateway *gateway, struct mu_instant now)
{
    for (int i = 0; i < ANSWERS_MAX; i++) {
        const enum mu_neighbor_packet packet = mu_neighbor_read(&gateway->neighbor, NULL);

        if (packet == MU_NEIGHBOR_NONE) {
            break;
        }
        if (packet == MU_NEIGHBOR_PROBE) {
            gateway->detection_end = mu_instant_after(now, DETECTION_MS);
            continue;
        }
        gateway->sample = (struct mu_address_sample){0};
        gateway->has_skipped_retry = false;
        gateway->answers_link_local |= packet == MU_NEIGHBOR_LINK_LOCAL_ANSWER;
        gateway->answers_probes |= packet == MU_NEIGHBOR_PROBE_ANSWER;
    }
}

/* Returns whether a node without an IPv4 address in the subnet asks from 0.0.0.0. A router that is
 * checking its address takes that for a conflict (RFC 5227, 2.1.1), so it is the last resort for
 * one that ignores a link-local source. After its check, a router announces itself. */
static bool
probe_admit(struct mu_gateway *gateway, struct mu_instant now)
{
    const int64_t unanswered = gateway->sample.unanswered;

    if (gateway->answers_link_local && unanswered < REPLACED_REQUESTS) {
        return false;
    }
    gateway->answers_link_local = false;
    if (unanswered < PROBES_MAX) {
        return gateway->answers_probes || unanswered > 0;
    }
    if (unanswered % RETRY_REQUESTS != 0) {
        return false;
    }
    /* Probes that go on until the next retry are those of another node. */
    gateway->has_skipped_retry =
        !gateway->has_skipped_retry && !mu_instant_is_due(gateway->detection_end, now);
    return !gateway->has_skipped_retry;
}

static void
request_send(struct mu_gateway *gateway, const struct mu_netlink_state *state,
             const struct mu_netlink_link *link, struct mu_instant now)
{
    const struct mu_ip ip = gateway->neighbor.ip;
    const int error =
        gateway->neighbor.fd < 0 ? mu_neighbor_open(&gateway->neighbor, link, &ip) : 0;

    if (!error) {
        const struct mu_ip *source = mu_netlink_find_source(state, link->index, &ip);
        struct mu_ip link_local;

        memcpy(gateway->neighbor.mac, link->mac, sizeof(link->mac)); /* A bond can change it. */
        link_local = mu_neighbor_make_link_local(&gateway->neighbor);
        if (!source && ip.size == MU_IP_V4_SIZE && probe_admit(gateway, now)) {
            (void)mu_neighbor_probe(&gateway->neighbor);
        } else {
            (void)mu_neighbor_request(&gateway->neighbor, source ? source : &link_local);
        }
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
        packets_read(gateway, now);
        request_send(gateway, state, link, now);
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
