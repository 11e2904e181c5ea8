/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/witness.h"

#include <stdbool.h>
#include <string.h>

enum { TEXT_SIZE = 64 };

static const char digits[] = "0123456789";
static const uint8_t mapped[12] = {[10] = 0xff, [11] = 0xff};

/* Returns the value of the first 'length' digits; above UINT16_MAX it is not exact. */
static uint32_t
number_read(const char *text, size_t length, uint32_t base)
{
    uint32_t value = 0;

    for (size_t i = 0; i < length && value <= UINT16_MAX; i++) {
        int digit = text[i] <= '9' ? text[i] - '0' : (text[i] | ('a' - 'A')) - 'a' + 10;

        value = value * base + (uint32_t)digit;
    }
    return value;
}

static bool
ipv4_parse(const char *text, uint8_t *ip)
{
    for (unsigned i = 0; i < 4; i++) {
        size_t length = strspn(text, digits);
        uint32_t value = number_read(text, length, 10);

        /* Other programs read a leading zero as octal. */
        if (length == 0 || value > UINT8_MAX || (length > 1 && *text == '0') ||
            text[length] != (i < 3 ? '.' : '\0')) {
            return false;
        }
        ip[i] = (uint8_t)value;
        text += length + 1;
    }
    return true;
}

/* Parses groups that are separated by colons. Returns the number of bytes, or -1. */
static int
groups_parse(const char *text, bool may_end_in_ipv4, uint8_t *bytes)
{
    int count = 0;

    while (*text) {
        size_t length = strspn(text, "0123456789abcdefABCDEF");
        uint32_t value = number_read(text, length, 16);

        if (may_end_in_ipv4 && count <= 12 && ipv4_parse(text, bytes + count)) {
            return count + 4;
        }
        if (length == 0 || length > 4 || count == 16 ||
            (text[length] != '\0' && (text[length] != ':' || text[length + 1] == '\0'))) {
            return -1;
        }
        bytes[count++] = (uint8_t)(value >> 8);
        bytes[count++] = (uint8_t)value;
        text += length + (text[length] == ':');
    }
    return count;
}

static bool
ipv6_parse(char *text, uint8_t *ip)
{
    char *gap = strstr(text, "::");
    uint8_t tail[16];
    int head_count;
    int tail_count;

    if (!gap) {
        return groups_parse(text, true, ip) == 16;
    }
    *gap = '\0';
    head_count = groups_parse(text, false, ip);
    tail_count = groups_parse(gap + 2, true, tail);
    if (head_count < 0 || tail_count < 0 || head_count + tail_count > 14) {
        return false;
    }
    memcpy(ip + 16 - tail_count, tail, (size_t)tail_count);
    return true;
}

/* Cuts 'text' into the address, which is returned, and the port. Null if brackets are wrong. */
static char *
port_split(char *text, const char **ret_port)
{
    char *end = strchr(text, *text == '[' ? ']' : ':');

    *ret_port = NULL;
    if (*text == '[') {
        if (!end || (end[1] != '\0' && end[1] != ':')) {
            return NULL;
        }
        *ret_port = end[1] ? end + 2 : NULL;
        *end = '\0';
        return text + 1;
    }
    if (end && !strchr(end + 1, ':')) {
        *ret_port = end + 1;
        *end = '\0';
    }
    return text;
}

/* Returns whether 'ip' names one machine, and does so without an interface. */
static bool
is_unicast(const uint8_t *ip)
{
    static const uint8_t unspecified[16];

    if (memcmp(ip, mapped, sizeof(mapped)) == 0) {
        return ip[12] != 0 && ip[12] < 224;
    }
    return memcmp(ip, unspecified, sizeof(unspecified)) != 0 && ip[0] != 0xff &&
           !(ip[0] == 0xfe && (ip[1] & 0xc0) == 0x80);
}

const char *
mu_witness_parse(const char *text, struct mu_witness_address *ret_address)
{
    char copy[TEXT_SIZE] = "";
    const char *port;
    char *host;

    *ret_address = (struct mu_witness_address){0};
    if (strlen(text) < sizeof(copy)) {
        memcpy(copy, text, strlen(text) + 1);
    }
    host = port_split(copy, &port);
    if (host && ipv4_parse(host, ret_address->ip + sizeof(mapped))) {
        memcpy(ret_address->ip, mapped, sizeof(mapped));
    } else if (!host || !ipv6_parse(host, ret_address->ip)) {
        return "is not an IP address such as 192.0.2.9, 192.0.2.9:5415 or [2001:db8::9]:5415; "
               "a lease must not depend on name resolution, so specify the witness's address";
    }
    if (!is_unicast(ret_address->ip)) {
        return "is an unspecified, multicast or link-local address; specify an address at which "
               "all nodes reach the witness";
    }
    if (port) {
        uint32_t number = number_read(port, strspn(port, digits), 10);

        if (port[strspn(port, digits)] != '\0' || number == 0 || number > UINT16_MAX) {
            return "has an invalid port; specify a UDP port from 1 to 65535, or omit the port";
        }
        ret_address->port = (uint16_t)number;
    }
    return NULL;
}
