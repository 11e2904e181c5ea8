/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/ip.h"

#include <arpa/inet.h>
#include <string.h>

#include "base/text.h"

bool
mu_ip_parse(const char *text, struct mu_ip *ret_ip)
{
    *ret_ip = (struct mu_ip){0};
    if (text && inet_pton(AF_INET, text, ret_ip->bytes) == 1) {
        ret_ip->size = MU_IP_V4_SIZE;
    } else if (text && inet_pton(AF_INET6, text, ret_ip->bytes) == 1) {
        ret_ip->size = MU_IP_V6_SIZE;
    }
    return ret_ip->size > 0;
}

unsigned
mu_ip_parse_prefix(const struct mu_ip *ip, const char *text)
{
    const struct mu_ip ones = mu_ip_fill_host(ip, 0, true);
    struct mu_ip mask;
    int64_t number;

    if (text && mu_text_parse_int64(text, &number) == 0) {
        return number > 0 && number <= (int64_t)ip->size * 8 ? (unsigned)number : 0;
    }
    if (ip->size != MU_IP_V4_SIZE || !mu_ip_parse(text, &mask)) {
        return 0;
    }
    for (unsigned prefix = 1; prefix <= 32; prefix++) {
        const struct mu_ip expected = mu_ip_fill_host(&ones, prefix, false);

        if (mu_ip_equal(&mask, &expected)) {
            return prefix;
        }
    }
    return 0;
}

struct mu_ip_text
mu_ip_format(const struct mu_ip *ip)
{
    struct mu_ip_text result = {""};

    if (ip->size > 0) {
        (void)inet_ntop(ip->size == MU_IP_V4_SIZE ? AF_INET : AF_INET6, ip->bytes, result.text,
                        sizeof(result.text));
    }
    return result;
}

bool
mu_ip_equal(const struct mu_ip *a, const struct mu_ip *b)
{
    return a->size == b->size && memcmp(a->bytes, b->bytes, a->size) == 0;
}

bool
mu_ip_is_in_subnet(const struct mu_ip *ip, const struct mu_ip *subnet, unsigned prefix)
{
    const struct mu_ip a = mu_ip_fill_host(ip, prefix, false);
    const struct mu_ip b = mu_ip_fill_host(subnet, prefix, false);

    return mu_ip_equal(&a, &b);
}

bool
mu_ip_is_link_local(const struct mu_ip *ip)
{
    return ip->size == MU_IP_V6_SIZE && ip->bytes[0] == 0xfe && (ip->bytes[1] & 0xc0) == 0x80;
}

struct mu_ip
mu_ip_fill_host(const struct mu_ip *ip, unsigned prefix, bool bit)
{
    struct mu_ip result = *ip;

    for (unsigned i = prefix / 8; i < ip->size && i < MU_IP_V6_SIZE; i++) {
        unsigned host = i == prefix / 8 ? 0xffU >> (prefix % 8) : 0xffU;

        result.bytes[i] = (uint8_t)(bit ? ip->bytes[i] | host : ip->bytes[i] & ~host);
    }
    return result;
}
