/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "daemon/corosync/ring_probe.h"

#include <arpa/inet.h>
#include <errno.h>
#include <ifaddrs.h>
#include <netdb.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#include "base/array.h"
#include "base/text.h"
#include "guard/packet.h"
#include "model/witness.h"
#include "sys/clock.h"

enum { LINK_MS = 4000, GUARDS_MS = 1000, RESEND_MS = 100, DATAGRAM_SIZE = 1500 };

union address {
    struct sockaddr any;
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
};

struct target {
    union address address;
    bool has_answered;
};

struct exchange {
    const struct mu_ring_probe *probe;
    uint16_t port;
    struct mu_span request;
    const struct mu_digest *key; /* That must authenticate an answer; or null. */
    bool is_mutual;              /* The peers do not answer, but send the same request. */
    int64_t timeout_ms;
    struct target *targets;
    int fd;
};

/* The result has no family after a failure. */
static union address
address_resolve(const char *host, uint16_t port, int family)
{
    const struct addrinfo hints = {.ai_family = family, .ai_socktype = SOCK_DGRAM};
    union address address = {.v6 = {0}};
    struct addrinfo *found;
    char service[8];

    (void)mu_text_format(service, sizeof(service), "%u", port);
    if (getaddrinfo(host, service, &hints, &found) == 0) {
        memcpy(&address, found->ai_addr,
               found->ai_addrlen <= sizeof(address) ? found->ai_addrlen : 0);
        freeaddrinfo(found);
    }
    return address;
}

static bool
is_same_host(const union address *a, const void *other)
{
    const struct sockaddr_in *v4 = other;
    const struct sockaddr_in6 *v6 = other;

    if (!other || a->any.sa_family != v4->sin_family) {
        return false;
    }
    return v4->sin_family == AF_INET ? a->v4.sin_addr.s_addr == v4->sin_addr.s_addr
                                     : v4->sin_family == AF_INET6 &&
                                           memcmp(a->v6.sin6_addr.s6_addr, v6->sin6_addr.s6_addr,
                                                  sizeof(v6->sin6_addr)) == 0;
}

/* With ip_nonlocal_bind, a successful bind() proves nothing. */
bool
mu_ring_probe_has_address(const struct mu_ring_probe *probe)
{
    const union address address = address_resolve(probe->address, 0, AF_UNSPEC);
    struct ifaddrs *all = NULL;
    bool is_found = false;

    if (getifaddrs(&all) == 0) {
        for (const struct ifaddrs *one = all; one; one = one->ifa_next) {
            is_found = is_found || is_same_host(&address, one->ifa_addr);
        }
        freeifaddrs(all);
    }
    return is_found;
}

static void
requests_send(const struct exchange *exchange)
{
    for (uint32_t i = 0; i < exchange->probe->peers_count; i++) {
        const struct target *target = &exchange->targets[i];

        if (exchange->is_mutual || !target->has_answered) {
            (void)sendto(exchange->fd, exchange->request.data, exchange->request.size, 0,
                         &target->address.any, sizeof(target->address));
        }
    }
}

static void
answer_receive(struct exchange *exchange)
{
    unsigned char bytes[DATAGRAM_SIZE];
    union address from = {.v6 = {0}};
    socklen_t length = sizeof(from);
    const ssize_t size = recvfrom(exchange->fd, bytes, sizeof(bytes), 0, &from.any, &length);

    if (size <= 0 || (exchange->key && !mu_guard_is_authentic((struct mu_span){bytes, (size_t)size},
                                                              *exchange->key))) {
        return;
    }
    for (uint32_t i = 0; i < exchange->probe->peers_count; i++) {
        exchange->targets[i].has_answered |= is_same_host(&exchange->targets[i].address, &from);
    }
}

static const struct target *
silent_target_find(const struct exchange *exchange)
{
    return MU_FIND(one, exchange->targets, exchange->probe->peers_count, !one->has_answered);
}

/* Returns the first peer that has not answered in time, or null. */
static const struct mu_ring_probe_peer *
answers_await(struct exchange *exchange)
{
    const int64_t end_ms = mu_clock_now().ms + exchange->timeout_ms;
    int64_t resend_ms = 0;

    for (;;) {
        const struct target *silent = silent_target_find(exchange);
        const int64_t now_ms = mu_clock_now().ms;

        /* Once all peers have been received, they all listen, so one more request reaches them. */
        if (!silent || now_ms >= resend_ms) {
            requests_send(exchange);
            resend_ms = now_ms + RESEND_MS;
        }
        if (!silent || now_ms >= end_ms) {
            return silent ? &exchange->probe->peers[silent - exchange->targets] : NULL;
        }
        if (poll(&(struct pollfd){.fd = exchange->fd, .events = POLLIN}, 1, RESEND_MS) > 0) {
            answer_receive(exchange);
        }
    }
}

static const char *
exchange_run(struct exchange exchange)
{
    const struct mu_ring_probe *probe = exchange.probe;
    const union address own = address_resolve(probe->address, exchange.port, AF_UNSPEC);
    const char *fault = NULL;

    exchange.targets = mu_arena_new(probe->arena, struct target, probe->peers_count + 1);
    for (uint32_t i = 0; i < probe->peers_count; i++) {
        exchange.targets[i].address =
            address_resolve(probe->peers[i].address, exchange.port, own.any.sa_family);
    }
    exchange.fd = socket(own.any.sa_family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (exchange.fd < 0 || (exchange.is_mutual && bind(exchange.fd, &own.any, sizeof(own)) < 0)) {
        fault = mu_text_make(probe->arena, "cannot use UDP port %u of %s: %s", exchange.port,
                             probe->address, strerror(errno));
    } else {
        const struct mu_ring_probe_peer *silent = answers_await(&exchange);

        if (silent) {
            fault = mu_text_make(
                probe->arena,
                "receives nothing from %snode \"%s\" at %s, UDP port %u; check the network and the firewall",
                exchange.is_mutual ? "" : "muster-guard of ", silent->name, silent->address,
                exchange.port);
        }
    }
    if (exchange.fd >= 0) {
        (void)close(exchange.fd);
    }
    return fault;
}

const char *
mu_ring_probe_test_link(const struct mu_ring_probe *probe, uint16_t port)
{
    static const unsigned char request[] = "muster link test";

    return exchange_run((struct exchange){.probe = probe,
                                          .port = port,
                                          .request = {request, sizeof(request)},
                                          .is_mutual = true,
                                          .timeout_ms = LINK_MS});
}

/* A voter answers an unknown key with WRONG_KEY, and an unknown session with a challenge. */
static struct mu_span
renewal_make(struct mu_arena *arena, uint32_t node_id, struct mu_digest key)
{
    struct mu_guard_packet packet = {.type = MU_GUARD_RENEW,
                                     .holder_id = node_id,
                                     .voter_id = MU_GUARD_WITNESS_ID,
                                     .session = 1,
                                     .stamp_ms = 1};

    return mu_guard_encode_packet(&packet, key, arena);
}

const char *
mu_ring_probe_test_guards(const struct mu_ring_probe *probe)
{
    return exchange_run(
        (struct exchange){.probe = probe,
                          .port = MU_GUARD_PORT,
                          .request = renewal_make(probe->arena, 1, (struct mu_digest){0}),
                          .timeout_ms = GUARDS_MS});
}

const char *
mu_ring_probe_test_witness(struct mu_arena *arena, const char *witness, uint32_t node_id,
                           struct mu_digest key)
{
    static const uint8_t mapped[] = {[10] = 0xff, [11] = 0xff};
    char host[INET6_ADDRSTRLEN] = "";
    const struct mu_ring_probe probe = {arena, host, &(struct mu_ring_probe_peer){"witness", host},
                                        1};
    struct mu_witness_address address;
    bool is_v4;

    if (mu_witness_parse(witness, &address)) {
        return "has an invalid self-fencing-witness; see \"muster check\"";
    }
    is_v4 = memcmp(address.ip, mapped, sizeof(mapped)) == 0;
    (void)inet_ntop(is_v4 ? AF_INET : AF_INET6, address.ip + (is_v4 ? sizeof(mapped) : 0), host,
                    sizeof(host));
    if (!exchange_run((struct exchange){.probe = &probe,
                                        .port = address.port != 0 ? address.port : MU_GUARD_PORT,
                                        .request = renewal_make(arena, node_id, key),
                                        .key = &key,
                                        .timeout_ms = LINK_MS})) {
        return NULL;
    }
    return mu_text_make(
        arena,
        "gets no answer to the new key from the witness %s; store the output of \"muster fence witness-key --next\" there as an additional file /etc/muster/witness/NAME.key",
        witness);
}
