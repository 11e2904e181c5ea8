/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/advice.h"

#include <stdlib.h>
#include <string.h>

static const char *const ACTIONS[] = {"start",  "stop",   "monitor",    "promote",
                                      "demote", "notify", "migrate_to", "migrate_from"};

enum { ACTIONS_COUNT = sizeof(ACTIONS) / sizeof(ACTIONS[0]) };

struct advice {
    const char *type;
    const char *provider;
    uint16_t seconds[ACTIONS_COUNT];
};

static const struct advice ROWS[] = {
#define ADVICE(type, provider, ...) {type, provider, {__VA_ARGS__}},
#include "model/advice.def"
#undef ADVICE
};

static int
advice_compare(const void *key, const void *item)
{
    const struct mu_rule_input *input = key;
    const struct advice *row = item;
    int order = strcmp(input->agent_type, row->type);

    return order != 0 ? order : strcmp(input->agent_provider, row->provider);
}

int64_t
mu_advice_timeout_ms(const struct mu_rule_input *input)
{
    const struct advice *row;

    if (!input->agent_provider || !input->agent_type || !input->op_name) {
        return 0;
    }
    row = bsearch(input, ROWS, sizeof(ROWS) / sizeof(ROWS[0]), sizeof(ROWS[0]), advice_compare);
    for (size_t i = 0; row && i < ACTIONS_COUNT; i++) {
        if (strcmp(ACTIONS[i], input->op_name) == 0) {
            return row->seconds[i] * INT64_C(1000);
        }
    }
    return 0;
}
