/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_WEB_RATE_H
#define MU_DAEMON_WEB_RATE_H

/* Rate: limits the request rate of each address with a token bucket.
 *
 * The table is bounded: a new address replaces the least recently seen one. The caller supplies the
 * time. */

#include <stdbool.h>
#include <stdint.h>

enum {
    MU_WEB_RATE_ADDRESSES_COUNT = 256,
    MU_WEB_RATE_KEY_SIZE = 48,
};

struct mu_web_rate_row {
    char address[MU_WEB_RATE_KEY_SIZE];
    int64_t at_ms;        /* When it asked last. */
    int64_t tokens_milli; /* Tokens left at that time, in thousandths. */
};

struct mu_web_rate {
    int64_t tokens_max;        /* In a burst ... */
    int64_t tokens_per_minute; /* ... and in the long run. */
    struct mu_web_rate_row rows[MU_WEB_RATE_ADDRESSES_COUNT];
};

/* Returns whether 'address' may ask at 'now_ms', and counts it. */
bool mu_web_rate_take_token(struct mu_web_rate *rate, const char *address, int64_t now_ms);

#endif /* MU_DAEMON_WEB_RATE_H */
