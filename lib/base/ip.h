/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_BASE_IP_H
#define MU_BASE_IP_H

/* IP: an IPv4 or IPv6 address as a value. A zeroed one is "no address". */

#include <stdbool.h>
#include <stdint.h>

enum { MU_IP_V4_SIZE = 4, MU_IP_V6_SIZE = 16, MU_IP_TEXT_SIZE = 46 };

struct mu_ip {
    uint8_t size;                 /* 0, MU_IP_V4_SIZE or MU_IP_V6_SIZE. */
    uint8_t bytes[MU_IP_V6_SIZE]; /* In network order. */
};

struct mu_ip_text {
    char text[MU_IP_TEXT_SIZE];
};

/* Accepts no host name, prefix length or zone. 'text' may be null. Zeroes the result on failure. */
bool mu_ip_parse(const char *text, struct mu_ip *ret_ip);

/* Reads a prefix length for 'ip', from 1, or for IPv4 also a netmask such as 255.255.255.0.
 * Returns 0 if 'text' is null or invalid. */
unsigned mu_ip_parse_prefix(const struct mu_ip *ip, const char *text);

struct mu_ip_text mu_ip_format(const struct mu_ip *ip);
bool mu_ip_equal(const struct mu_ip *a, const struct mu_ip *b);
bool mu_ip_is_in_subnet(const struct mu_ip *ip, const struct mu_ip *subnet, unsigned prefix);

/* Returns whether 'ip' is in fe80::/10, which exists on every interface. */
bool mu_ip_is_link_local(const struct mu_ip *ip);

/* Returns 'ip' with all bits after 'prefix' set to 'bit'. */
struct mu_ip mu_ip_fill_host(const struct mu_ip *ip, unsigned prefix, bool bit);

#endif /* MU_BASE_IP_H */
