/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Contact: how the machines of an unattended setup reach each other; see unattended.h. */
#include <errno.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>

#include "base/array.h"
#include "base/ip.h"
#include "base/text.h"
#include "sys/clock.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/setup/secret.h"
#include "tools/setup/setup.h"
#include "tools/setup/unattended.h"

enum { CONNECT_MS = 2000, HELLO_MS = 10000, ANSWER_MS = 180000, PAUSE_MS = 1000 };
enum { SUBNETS_COUNT_MAX = 64 };

/* A loopback address counts as none: Debian resolves the local host name to one. */
static bool
host_resolve(const char *host, char address[MU_SETUP_ADDRESS_SIZE])
{
    struct addrinfo *found = NULL;
    int error = getaddrinfo(host, NULL, &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &found);

    if (!error) {
        error = getnameinfo(found->ai_addr, found->ai_addrlen, address, MU_SETUP_ADDRESS_SIZE, NULL,
                            0, NI_NUMERICHOST);
        freeaddrinfo(found);
    }
    return !error && strncmp(address, "127.", 4) != 0 && strcmp(address, "::1") != 0 &&
           !strchr(address, '%');
}

static bool
has_name(const char *host, const char *name)
{
    size_t length = strlen(name);

    return strncasecmp(host, name, length) == 0 && (!host[length] || host[length] == '.');
}

bool
mu_setup_contact_is_node(const char *host, const struct mu_ringconf_node *node)
{
    char address[MU_SETUP_ADDRESS_SIZE];
    char link[MU_SETUP_ADDRESS_SIZE];
    bool is_same = has_name(host, node->name);
    bool is_resolved = !is_same && host_resolve(host, address);

    for (size_t i = 0; is_resolved && !is_same && i < MU_RINGCONF_LINKS_COUNT_MAX; i++) {
        is_same = node->addresses[i] && host_resolve(node->addresses[i], link) &&
                  strcmp(link, address) == 0;
    }
    return is_same;
}

bool
mu_setup_contact_is_in_nodelist(const char *host, const struct mu_ringconf *conf)
{
    return MU_ANY(node, conf->nodes, conf->nodes_count, mu_setup_contact_is_node(host, node));
}

bool
mu_setup_contact_is_local(struct mu_setup_unattended *setup, const char *host)
{
    char address[MU_SETUP_ADDRESS_SIZE];

    if (!host_resolve(host, address)) {
        return has_name(host, setup->machine.name);
    }
    if (!mu_setup_machine_has_address(address)) {
        return false;
    }
    if (!setup->node.addresses[0]) {
        setup->node.addresses[0] = mu_arena_strdup(&setup->tool->arena, address);
    }
    return true;
}

static struct mu_ip
ip_from_socket_address(const struct sockaddr *address)
{
    struct mu_ip ip = {0};

    if (address && address->sa_family == AF_INET) {
        ip.size = MU_IP_V4_SIZE;
        memcpy(ip.bytes, &((const struct sockaddr_in *)(const void *)address)->sin_addr, ip.size);
    } else if (address && address->sa_family == AF_INET6) {
        ip.size = MU_IP_V6_SIZE;
        memcpy(ip.bytes, &((const struct sockaddr_in6 *)(const void *)address)->sin6_addr, ip.size);
    }
    return ip;
}

/* Returns the addresses of this machine, with their prefix lengths. */
static json_t *
subnets_pack(void)
{
    json_t *subnets = json_array();
    struct ifaddrs *all = NULL;

    if (getifaddrs(&all) < 0) {
        return subnets;
    }
    for (const struct ifaddrs *one = all; one && json_array_size(subnets) < SUBNETS_COUNT_MAX;
         one = one->ifa_next) {
        const struct mu_ip ip = ip_from_socket_address(one->ifa_addr);
        const struct mu_ip mask = ip_from_socket_address(one->ifa_netmask);
        int prefix = 0;

        for (size_t i = 0; i < mask.size; i++) {
            prefix += __builtin_popcount(mask.bytes[i]);
        }
        if (prefix > 0 && (one->ifa_flags & IFF_UP) && !mu_ip_is_link_local(&ip)) {
            (void)json_array_append_new(
                subnets,
                json_pack("{s:s, s:i}", "address", mu_ip_format(&ip).text, "prefix", prefix));
        }
    }
    freeifaddrs(all);
    return subnets;
}

static bool
is_in_subnet(const char *host, const json_t *subnet)
{
    const int64_t prefix = mu_field_number(subnet, "prefix");
    char address[MU_SETUP_ADDRESS_SIZE];
    struct mu_ip own;
    struct mu_ip ip;

    return mu_ip_parse(mu_field_text(subnet, "address"), &own) && prefix > 0 &&
           prefix <= (int64_t)own.size * 8 && host && host_resolve(host, address) &&
           mu_ip_parse(address, &ip) && mu_ip_is_in_subnet(&ip, &own, (unsigned)prefix);
}

static bool
has_node_in_subnet(const struct mu_ringconf *conf, const json_t *subnet)
{
    return MU_ANY(node, conf->nodes, conf->nodes_count, is_in_subnet(node->addresses[0], subnet));
}

bool
mu_setup_contact_choose_address(const json_t *hello, const struct mu_ringconf *conf,
                                struct mu_ringconf_node *node, struct mu_errbuf *err)
{
    const char *chosen = node->addresses[0];
    unsigned count = 0;

    mu_field_foreach(subnet, hello, "subnets")
    {
        if (!has_node_in_subnet(conf, subnet)) {
            continue;
        }
        if (mu_field_text_equals(subnet, "address", node->addresses[0])) {
            return true;
        }
        chosen = mu_field_text(subnet, "address");
        count++;
    }
    if (count > 1) {
        mu_errbuf_set(
            err,
            "this machine has several addresses in the subnet of the Corosync link, such as %s; select one with --address",
            chosen);
        return false;
    }
    node->addresses[0] = chosen;
    return true;
}

/* Returns 0 with a channel and an answer, or a negative errno. */
static int
host_ask(struct mu_setup_unattended *setup, const char *host)
{
    int fd = mu_tls_connect(host, MU_SETUP_SECRET_PORT, CONNECT_MS);
    int64_t left_ms = setup->end_ms - mu_clock_now().ms;
    struct mu_ringconf_node node = setup->node;
    char local[MU_SETUP_ADDRESS_SIZE];
    int error;

    if (fd < 0) {
        return fd == -EACCES ? -EPERM : fd;
    }
    error = mu_setup_channel_open(
        fd, &setup->key, setup->has_remote_secret ? MU_TLS_RESTRICTED_CLIENT : MU_TLS_CLIENT,
        &setup->channel);
    if (error) {
        return error;
    }
    if (!node.addresses[0]) {
        mu_setup_channel_local_address(setup->channel, local, sizeof(local));
        node.addresses[0] = local;
    }
    (void)json_object_update_new(setup->hello,
                                 json_pack("{s:s, s:o}", "address", node.addresses[0], "addresses",
                                           mu_setup_join_pack_addresses(&node)));
    if (!mu_arguments_has(setup->tool, "--address")) {
        (void)json_object_set_new(setup->hello, "subnets", subnets_pack());
    }
    left_ms = left_ms < HELLO_MS ? HELLO_MS : left_ms;
    return mu_setup_channel_ask(setup->channel, json_incref(setup->hello),
                                left_ms < ANSWER_MS ? left_ms : ANSWER_MS, &setup->answer);
}

static const char *
error_describe(int error)
{
    return error == -EDESTADDRREQ ? "its name cannot be resolved" : strerror(-error);
}

int
mu_setup_contact_ask_all(struct mu_setup_unattended *setup)
{
    const char *rejecting = NULL;

    setup->is_answered = false;
    setup->cause.text[0] = '\0';
    for (size_t i = 0; i <= setup->hosts.count; i++) {
        const char *host = i < setup->hosts.count ? setup->hosts.items[i] : setup->unlisted;
        int error;

        if (!host || mu_setup_machine_is_interrupted() || mu_setup_contact_is_local(setup, host)) {
            continue;
        }
        error = host_ask(setup, host);
        if (!error && !mu_field_text(setup->answer, "wait")) {
            const char *refusal = mu_field_text(setup->answer, "refused");

            return refusal ? mu_tool_fail(setup->tool, "%s", refusal) : MU_TOOL_OK;
        }
        if (!error) {
            mu_errbuf_set(&setup->cause, "%s reports: %s", host,
                          mu_field_text(setup->answer, "wait"));
            setup->is_answered = true;
            setup->is_unfenced |= mu_field_is_true(setup->answer, "unfenced");
        } else if (error == -EACCES) {
            rejecting = rejecting ? rejecting : host;
        } else if (error == -EPROTONOSUPPORT) {
            mu_errbuf_set(&setup->cause, "no common TLS cipher with %s; " MU_TLS_POLICY_REMEDY,
                          host);
        } else if (error == -EPIPE && !setup->cause.text[0]) {
            mu_errbuf_set(&setup->cause, "%s is busy, and has closed the connection", host);
        } else if (!setup->cause.text[0]) {
            mu_errbuf_set(&setup->cause,
                          "no listed machine answers on TCP port %d (%s: %s); check the firewall, "
                          "and that the setup with --secret-file has been started there",
                          MU_SETUP_SECRET_PORT, host, error_describe(error));
        }
        json_decref(setup->answer);
        setup->answer = NULL;
        mu_setup_channel_free(setup->channel);
        setup->channel = NULL;
    }
    if (rejecting && !setup->is_answered && setup->has_remote_secret) {
        return mu_tool_fail(setup->tool,
                            "wrong secret: the machine %s has a different one, or runs release "
                            "0.4; run \"muster cluster add --print-remote-secret\" there",
                            rejecting);
    }
    if (rejecting && !setup->is_answered) {
        return mu_tool_fail(setup->tool,
                            "wrong secret: the machine %s has a different one; use the same "
                            "secret on all machines",
                            rejecting);
    }
    return MU_TOOL_OK;
}

int
mu_setup_contact_pause(struct mu_setup_unattended *setup, int fd)
{
    if (mu_setup_machine_is_interrupted()) {
        return mu_tool_fail(setup->tool, "interrupted; to continue, run this command again");
    }
    if (mu_clock_now().ms >= setup->end_ms) {
        return mu_tool_fail(setup->tool,
                            "timed out (see --timeout): %s; to continue, run this command again",
                            setup->cause.text);
    }
    if (strcmp(setup->cause.text, setup->printed.text) != 0) {
        setup->printed = setup->cause;
        mu_output_format("Waiting: %s\n", setup->cause.text);
        (void)fflush(stdout);
    }
    (void)poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, PAUSE_MS);
    return MU_TOOL_OK;
}
