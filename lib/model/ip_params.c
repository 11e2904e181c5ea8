/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/ip_params.h"

#include "base/array.h"
#include "base/text.h"
#include "model/names.h"

enum { NAME_LENGTH_MAX = 15, COUNT_MAX = 100, INTERVAL_MAX_MS = 10000 };

const struct mu_ip_params_info mu_ip_params_infos[] = {
    {"ip", "string", NULL, "IPv4 or IPv6 address",
     "The address, without a prefix length, such as 192.0.2.10 or 2001:db8::10."},
    {"cidr_netmask", "string", NULL, "Prefix length",
     "The prefix length, such as 24. Default: that of the subnet that contains the address."},
    {"nic", "string", NULL, "Network interface",
     "The interface. Default: the interface whose subnet contains the address."},
    {"gateway", "string", NULL, "Gateway that must be reachable",
     "An address, or auto for the default gateway of the interface. The resource leaves a node that does not reach the gateway."},
    {"iflabel", "string", NULL, "Label",
     "IPv4 only: a label that is appended to the name of the interface, as in eth0:web."},
    {"broadcast", "string", NULL, "Broadcast address",
     "IPv4 only: an address, or + or - to set or clear all host bits. Default: +."},
    {"arp_count", "integer", "5", "Announcements after a start",
     "The number of gratuitous ARP requests or neighbor advertisements after a start."},
    {"arp_interval", "integer", "200", "Milliseconds between announcements",
     "The time between the announcements after a start, in milliseconds."},
    {"arp_count_refresh", "integer", "1", "Announcements in each monitor",
     "The number of announcements in each monitor. They correct the caches of clients after a network outage."},
    {"arp_bg", "boolean", "true", "Announce in the background",
     "If false, a start is complete only after the last announcement."},
    {"run_arping", "boolean", "true", "Detect a duplicate address",
     "Check that no other host has the address. Set it to false if the network answers for every address, as with proxy ARP."},
    {"nodad", "boolean", "false", "Do not detect a duplicate address",
     "If true, the same as run_arping=false."},
    {"noprefixroute", "boolean", "false", "Add no route",
     "Do not add a route for the subnet of the address."},
    {"preferred_lft", "string", NULL, "Preferred lifetime",
     "In seconds, or forever. Default: 0 for IPv6, so that outgoing connections prefer the node's own address as their source."},
    {0},
};

static const char *
value_get(const struct mu_ip_params_reader *reader, const char *name)
{
    const char *value = reader->lookup(reader->context, name);
    const struct mu_ip_params_info *info =
        MU_FIND(one, mu_ip_params_infos, MU_COUNT(mu_ip_params_infos),
                mu_text_equal_or_null(one->name, name));

    if (value && *value) {
        return value;
    }
    return info ? info->fallback : NULL;
}

static bool
value_refuse(const struct mu_ip_params_reader *reader, const char *name, const char *expected)
{
    const char *value = value_get(reader, name);

    mu_errbuf_set(reader->err, "invalid value \"%.80s\" for parameter \"%s\"; expected %s",
                  value ? value : "", name, expected);
    mu_errbuf_set_field(reader->err, name);
    return false;
}

static bool
number_read(const struct mu_ip_params_reader *reader, const char *name, uint32_t max,
            uint32_t *ret_number)
{
    char expected[48];
    int64_t number;

    if (mu_text_parse_int64(value_get(reader, name), &number) == 0 && number >= 0 &&
        number <= max) {
        *ret_number = (uint32_t)number;
        return true;
    }
    (void)mu_text_format(expected, sizeof(expected), "a number from 0 to %u", max);
    return value_refuse(reader, name, expected);
}

static bool
flag_read(const struct mu_ip_params_reader *reader, const char *name, bool *ret_flag)
{
    return mu_text_parse_bool(value_get(reader, name), ret_flag) == 0 ||
           value_refuse(reader, name, "true or false");
}

static bool
is_unicast(const struct mu_ip *ip)
{
    static const uint8_t zeros[10] = {0};

    if (ip->size == MU_IP_V4_SIZE) {
        return ip->bytes[0] != 0 && ip->bytes[0] != 0xff && (ip->bytes[0] & 0xf0) != 0xe0;
    }
    return ip->bytes[0] != 0xff && memcmp(ip->bytes, zeros, sizeof(zeros)) != 0;
}

bool
mu_ip_params_check_host(const struct mu_ip *ip, unsigned prefix, struct mu_errbuf *err)
{
    const struct mu_ip first = mu_ip_fill_host(ip, prefix, false);
    const struct mu_ip last = mu_ip_fill_host(ip, prefix, true);

    if (ip->size != MU_IP_V4_SIZE || prefix > 30 ||
        (!mu_ip_equal(ip, &first) && !mu_ip_equal(ip, &last))) {
        return true;
    }
    mu_errbuf_set(err, "%s/%u is the %s address of its subnet; choose another address",
                  mu_ip_format(ip).text, prefix, mu_ip_equal(ip, &first) ? "network" : "broadcast");
    mu_errbuf_set_field(err, "ip");
    return false;
}

static bool
addresses_read(const struct mu_ip_params_reader *reader, struct mu_ip_params *params)
{
    const char *ip = value_get(reader, "ip");
    const char *prefix = value_get(reader, "cidr_netmask");
    const char *gateway = value_get(reader, "gateway");
    struct mu_ip other;

    if (!mu_ip_parse(ip, &params->ip) || !is_unicast(&params->ip)) {
        return value_refuse(reader, "ip",
                            ip && strchr(ip, '/')
                                ? "only the address, and the prefix length in cidr_netmask"
                                : "an IPv4 or IPv6 unicast address");
    }
    params->prefix = mu_ip_parse_prefix(&params->ip, prefix);
    if (prefix && params->prefix == 0) {
        return value_refuse(reader, "cidr_netmask",
                            "a prefix length from 1 to 32, or to 128 for IPv6");
    }
    if (gateway && !mu_text_equal(gateway, "auto") &&
        (!mu_ip_parse(gateway, &other) || other.size != params->ip.size || !is_unicast(&other) ||
         mu_ip_equal(&other, &params->ip))) {
        return value_refuse(reader, "gateway", "auto, or another address of the same IP version");
    }
    params->broadcast = value_get(reader, "broadcast");
    if (params->broadcast && params->ip.size != MU_IP_V4_SIZE) {
        return value_refuse(reader, "broadcast", "no value for IPv6");
    }
    if (params->broadcast && !mu_text_equal(params->broadcast, "+") &&
        !mu_text_equal(params->broadcast, "-") &&
        (!mu_ip_parse(params->broadcast, &other) || other.size != MU_IP_V4_SIZE)) {
        return value_refuse(reader, "broadcast", "an IPv4 address, + or -");
    }
    return mu_ip_params_check_host(&params->ip, params->prefix, reader->err);
}

static bool
interface_read(const struct mu_ip_params_reader *reader, struct mu_ip_params *params)
{
    const char *nic = params->nic;
    const char *colon = nic ? strchr(nic, ':') : NULL;

    if (!nic && mu_ip_is_link_local(&params->ip)) {
        return value_refuse(reader, "nic", "an interface, because the address is link-local");
    }
    if (nic && (strlen(nic) > NAME_LENGTH_MAX || strpbrk(nic, "/ \t\n"))) {
        return value_refuse(reader, "nic", "the name of an interface, of at most 15 characters");
    }
    if (colon && value_get(reader, "iflabel")) {
        return value_refuse(reader, "nic", "no label, because iflabel is set");
    }
    params->label = colon ? colon + 1 : value_get(reader, "iflabel");
    if (params->label && params->ip.size != MU_IP_V4_SIZE) {
        return value_refuse(reader, colon ? "nic" : "iflabel", "no label for IPv6");
    }
    return true;
}

/* The kernel would take a new IPv6 address as the source of the node's own connections, which
 * break when it moves. It avoids a deprecated address (RFC 6724, 5, rule 3). */
static bool
lifetime_read(const struct mu_ip_params_reader *reader, struct mu_ip_params *params)
{
    const char *value = value_get(reader, "preferred_lft");

    params->preferred_s = !value && params->ip.size == MU_IP_V6_SIZE ? 0 : UINT32_MAX;
    return !value || mu_text_equal(value, "forever") ||
           number_read(reader, "preferred_lft", UINT32_MAX, &params->preferred_s);
}

static bool
unsupported_check(const struct mu_ip_params_reader *reader)
{
    static const char *const names[] = {"arp_sender",
                                        "clusterip_hash",
                                        "flush_routes",
                                        "lvs_ipv6_addrlabel",
                                        "lvs_ipv6_addrlabel_value",
                                        "lvs_support",
                                        "mac",
                                        "netmask",
                                        "network_namespace",
                                        "send_arp_opts",
                                        "unique_clone_address"};

    for (size_t i = 0; i < MU_COUNT(names); i++) {
        if (value_get(reader, names[i])) {
            mu_errbuf_set(
                reader->err,
                "parameter \"%s\" is not supported; remove it, or use ocf:heartbeat:IPaddr2",
                names[i]);
            mu_errbuf_set_field(reader->err, names[i]);
            return false;
        }
    }
    return true;
}

bool
mu_ip_params_read(const struct mu_ip_params_reader *reader, struct mu_ip_params *ret_params)
{
    bool skips_detection = false;
    bool is_valid;

    *ret_params = (struct mu_ip_params){.nic = value_get(reader, "nic")};
    is_valid =
        addresses_read(reader, ret_params) && interface_read(reader, ret_params) &&
        number_read(reader, "arp_count", COUNT_MAX, &ret_params->announce_count) &&
        number_read(reader, "arp_interval", INTERVAL_MAX_MS, &ret_params->announce_interval_ms) &&
        number_read(reader, "arp_count_refresh", COUNT_MAX, &ret_params->refresh_count) &&
        flag_read(reader, "arp_bg", &ret_params->announces_in_background) &&
        flag_read(reader, "run_arping", &ret_params->detects_duplicates) &&
        flag_read(reader, "nodad", &skips_detection) &&
        flag_read(reader, "noprefixroute", &ret_params->has_no_prefix_route) &&
        lifetime_read(reader, ret_params);
    ret_params->detects_duplicates &= !skips_detection;
    return is_valid && unsupported_check(reader);
}

bool
mu_ip_params_is_agent(const char *provider, const char *type)
{
    return mu_text_equal_or_null(provider, "muster") && mu_text_equal_or_null(type, "ip");
}

bool
mu_ip_params_is_address_type(const char *type)
{
    return mu_names_is_among(type, "ip IPaddr IPaddr2 IPv6addr");
}
