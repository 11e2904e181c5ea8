/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "job/need.h"

#include <string.h>

#include "base/text.h"

enum {
    CAPACITY_MIB_MIN = 1000,
    SHORTFALL_MAX = 32, /* Halfway between MiB and GiB: the square root of 1024. */
};

static int64_t
memory_parse_mib(const char *text)
{
    static const char units[] = "kmgt";
    const char *unit;
    double divisor = 0; /* Until the decimal point. */
    double amount = 0;

    for (; (*text >= '0' && *text <= '9') || (*text == '.' && divisor < 1); text++) {
        if (*text == '.') {
            divisor = 1;
        } else {
            amount = amount * 10 + (*text - '0');
            divisor *= 10;
        }
    }
    unit = *text ? strchr(units, *text | 0x20) : NULL;
    if (!unit ||
        (text[1] && mu_text_casecmp(text + 1, "B") != 0 && mu_text_casecmp(text + 1, "iB") != 0)) {
        return 0;
    }
    amount = amount * (double)(INT64_C(1) << (10 * (unit - units))) / 1024;
    amount /= divisor < 1 ? 1 : divisor;
    if (!(amount <= INT32_MAX)) {
        return 0;
    }
    return (int64_t)amount + (amount > (double)(int64_t)amount ? 1 : 0);
}

int32_t
mu_job_need_parse_amount(const char *name, const char *text)
{
    int64_t amount = 0;

    if (mu_text_parse_int64(text, &amount) < 0) {
        amount = strcmp(name, "memory") == 0 ? memory_parse_mib(text) : 0;
    }
    return amount < 1 || amount > INT32_MAX ? 0 : (int32_t)amount;
}

bool
mu_job_need_has_unit(const char *text)
{
    int64_t amount;

    return mu_text_parse_int64(text, &amount) < 0;
}

bool
mu_job_need_is_capacity_mib(int32_t declared, int32_t measured_mib)
{
    return declared >= CAPACITY_MIB_MIN && measured_mib > 0 &&
           declared >= measured_mib / SHORTFALL_MAX;
}
