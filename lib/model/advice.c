/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/advice.h"

#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "doc/doc.h"
#include "doc/doc_query.h"

enum { ACTIONS_COUNT = MU_ADVICE_ACTIONS_COUNT };

static const char *const ACTIONS[ACTIONS_COUNT] = {
    "start", "stop", "monitor", "promote", "demote", "notify", "migrate_to", "migrate_from"};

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

/* Returns the column of the action, or -1. */
static int
action_find(const char *name)
{
    for (int i = 0; name && i < ACTIONS_COUNT; i++) {
        if (strcmp(ACTIONS[i], name) == 0) {
            return i;
        }
    }
    return -1;
}

int64_t
mu_advice_builtin_timeout_ms(const struct mu_rule_input *input)
{
    int action = action_find(input->op_name);
    const struct advice *row;

    if (!input->agent_provider || !input->agent_type || action < 0) {
        return 0;
    }
    row = bsearch(input, ROWS, sizeof(ROWS) / sizeof(ROWS[0]), sizeof(ROWS[0]), advice_compare);
    return row ? row->seconds[action] * INT64_C(1000) : 0;
}

struct mu_advice
mu_advice_read_from_metadata(struct mu_span metadata)
{
    struct mu_advice advice = {0};
    const struct mu_doc_element *root;
    struct mu_errbuf err;
    struct mu_doc *doc;

    if (mu_doc_parse(metadata, &doc, &err) < 0) {
        return advice;
    }
    root = mu_doc_root(doc);
    MU_DOC_FOREACH_IN_TREE(at, root)
    {
        int action = mu_doc_is(at, "action") ? action_find(mu_doc_get(at, "name")) : -1;
        const char *timeout = mu_doc_get(at, "timeout");
        const char *depth = mu_doc_get(at, "depth");
        int64_t timeout_ms;

        if (action >= 0 && timeout && (!depth || strcmp(depth, "0") == 0) &&
            mu_text_parse_duration(timeout, &timeout_ms) == 0 &&
            timeout_ms > advice.timeouts_ms[action]) {
            advice.timeouts_ms[action] = timeout_ms;
        }
    }
    mu_doc_free(doc);
    return advice;
}

int64_t
mu_advice_find_timeout_ms(const struct mu_advice *advice, const struct mu_exec_request *request)
{
    int action = action_find(request->op.name);

    /* It waits for replies as long as its timeout allows: advice would only delay a failover. */
    if (strcmp(request->provider, "pacemaker") == 0 && strcmp(request->type, "ping") == 0) {
        return 0;
    }
    return action < 0 ? 0 : advice->timeouts_ms[action];
}

int64_t
mu_advice_effective_timeout_ms(const struct mu_exec_request *request, int64_t advised_ms)
{
    int64_t bounded_ms = advised_ms < MU_ADVICE_MS_MAX ? advised_ms : MU_ADVICE_MS_MAX;

    return request->is_timeout_open && bounded_ms > request->timeout_ms ? bounded_ms
                                                                        : request->timeout_ms;
}
