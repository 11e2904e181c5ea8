/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/web/rate.h"

#include <string.h>

#include "base/text.h"

static struct mu_web_rate_row *
token_bucket_get(struct mu_web_rate *rate, const char *address, int64_t now_ms)
{
    struct mu_web_rate_row *oldest = &rate->rows[0];

    for (unsigned i = 0; i < MU_WEB_RATE_ADDRESSES_COUNT; i++) {
        struct mu_web_rate_row *row = &rate->rows[i];

        if (strcmp(row->address, address) == 0) {
            return row;
        }
        if (row->at_ms < oldest->at_ms) {
            oldest = row;
        }
    }
    *oldest = (struct mu_web_rate_row){.at_ms = now_ms, .tokens_milli = rate->tokens_max * 1000};
    mu_text_format(oldest->address, sizeof(oldest->address), "%s", address);
    return oldest;
}

bool
mu_web_rate_take_token(struct mu_web_rate *rate, const char *address, int64_t now_ms)
{
    struct mu_web_rate_row *row = token_bucket_get(rate, address, now_ms);
    int64_t most = rate->tokens_max * 1000;

    row->tokens_milli += (now_ms - row->at_ms) * rate->tokens_per_minute / 60;
    row->tokens_milli = row->tokens_milli > most ? most : row->tokens_milli;
    row->at_ms = now_ms;
    if (row->tokens_milli < 1000) {
        return false;
    }
    row->tokens_milli -= 1000;
    return true;
}
