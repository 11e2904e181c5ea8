/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_WITNESS_H
#define MU_MODEL_WITNESS_H

/* Witness: parses the value of self-fencing-witness. It never resolves a name. */

#include <stdint.h>

struct mu_witness_address {
    uint8_t ip[16]; /* IPv6, or IPv4 mapped to it; in network order. */
    uint16_t port;  /* 0: the default. */
};

/* Parses "IPV4", "IPV4:PORT", "IPV6", "[IPV6]" or "[IPV6]:PORT". Returns null, or what is wrong
 * as the end of a sentence that begins with the value. */
const char *mu_witness_parse(const char *text, struct mu_witness_address *ret_address);

#endif /* MU_MODEL_WITNESS_H */
