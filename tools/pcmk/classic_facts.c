/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Classic facts: attributes, bans and fencing, for text and XML alike. */

#include <stdlib.h>
#include <string.h>

#include "base/time.h"
#include "base/value.h"
#include "model/failcount.h"
#include "model/params.h"
#include "tools/common/cli/field.h"
#include "tools/pcmk/classic.h"

/* What the cluster itself keeps in attributes. */
static bool
is_hidden(const char *name)
{
    static const char *const words[] = {"shutdown", "terminate", "standby"};
    struct mu_failcount_key key;

    if (*name == '#' || mu_failcount_parse_name(name, &key)) {
        return true;
    }
    for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++) {
        if (strncmp(name, words[i], strlen(words[i])) == 0) {
            return true;
        }
    }
    return false;
}

static void
add_names(const struct mu_pair *pairs, uint32_t count, const char **names,
          size_t *ret_count)
{
    for (uint32_t i = 0; i < count; i++) {
        if (!is_hidden(pairs[i].name)) {
            names[(*ret_count)++] = pairs[i].name;
        }
    }
}

static int
name_cmp(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

const char *const *
mu_classic_facts_names(const struct mu_classic *classic, uint32_t node,
                       size_t *ret_count)
{
    const struct mu_config *config = classic->snapshot->config;
    const struct mu_status_node *one = &classic->snapshot->status->nodes[node];
    const struct mu_config_blocks *blocks =
        one->config_node == MU_CONFIG_NONE
            ? NULL
            : &config->nodes[one->config_node].attributes;
    size_t max = one->attributes_count;
    const char **names;
    size_t count = 0;
    size_t kept = 0;

    for (uint32_t i = 0; blocks && i < blocks->count; i++) {
        max += blocks->blocks[i].pairs_count;
    }
    names = mu_arena_new(classic->arena, const char *, max + 1);
    add_names(one->attributes, one->attributes_count, names, &count);
    for (uint32_t i = 0; blocks && i < blocks->count; i++) {
        add_names(blocks->blocks[i].pairs, blocks->blocks[i].pairs_count, names,
                  &count);
    }
    qsort(names, count, sizeof(names[0]), name_cmp);
    for (size_t i = 0; i < count; i++) {
        if ((kept == 0 || strcmp(names[kept - 1], names[i]) != 0) &&
            mu_classic_attribute(classic, node, names[i])) {
            names[kept++] = names[i];
        }
    }
    *ret_count = kept;
    return names;
}

static const char *
parameter(const struct mu_classic *classic, uint32_t index, const char *name)
{
    const struct mu_rule_input input = {.now_ms = classic->snapshot->now_ms};

    return mu_config_lookup(&classic->snapshot->config->resources[index].params,
                            name, &input, NULL);
}

static bool
runs_on(const struct mu_classic *classic, uint32_t primitive, uint32_t node)
{
    for (uint32_t i = 0; i < classic->plan->before_count; i++) {
        if (classic->plan->before[i].primitive == primitive &&
            classic->plan->before[i].node == node) {
            return true;
        }
    }
    return false;
}

int32_t
mu_classic_facts_ping_expected(const struct mu_classic *classic, uint32_t node,
                               const char *name)
{
    const struct mu_config *config = classic->snapshot->config;

    for (uint32_t i = 0; i < config->resources_count; i++) {
        const struct mu_config_resource *one = &config->resources[i];
        const char *its;
        const char *hosts;
        const char *factor;
        int32_t count = 0;

        if (!one->type || (strcmp(one->type, "ping") != 0 &&
                           strcmp(one->type, "pingd") != 0)) {
            continue;
        }
        its = parameter(classic, i, "name");
        if (strcmp(its ? its : "pingd", name) != 0 ||
            !runs_on(classic, i, node)) {
            continue;
        }
        hosts = parameter(classic, i, "host_list");
        factor = parameter(classic, i, "multiplier");
        while (hosts && *hosts) {
            hosts += strspn(hosts, " ");
            count += *hosts ? 1 : 0;
            hosts += strcspn(hosts, " ");
        }
        return (int32_t)(count * mu_value_number(factor, 1));
    }
    return -1;
}

const char *
mu_classic_facts_fence_state(const json_t *fence)
{
    static const char *const words[][2] = {
        {"running", "pending"},
        {"retrying", "failed"},
        {"done", "successful"},
        {"failed", "failed"},
    };
    const char *state = mu_field_text(fence, "state");

    for (size_t i = 0; state && i < sizeof(words) / sizeof(words[0]); i++) {
        if (strcmp(words[i][0], state) == 0) {
            return words[i][1];
        }
    }
    return NULL;
}

int64_t
mu_classic_facts_fence_time(const json_t *fence)
{
    return mu_field_time_or(fence, mu_field_text(fence, "ended") ? "ended" : "asked", 0);
}
