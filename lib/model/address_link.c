/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/address_link.h"

#include "base/array.h"
#include "base/text.h"
#include "model/ip_params.h"

static const struct {
    const char *name;
    const char *predicate;
    const char *advice;
} STATES[] = {
    [MU_ADDRESS_LINK_UP] = {"up", "is up", NULL},
    [MU_ADDRESS_LINK_CHECKING] = {"checking", "has not reached its gateway yet", NULL},
    [MU_ADDRESS_LINK_UNKNOWN] = {"unknown", NULL,
                                 "for the cause, run \"journalctl -u musterd -u muster-remoted\""},
    [MU_ADDRESS_LINK_HELD] = {"held", "is in hold-down after a loss of its link",
                              "wait up to 10 s for the hold-down to expire"},
    [MU_ADDRESS_LINK_FLAPPING] =
        {"flapping", "is in hold-down because its link is flapping",
         "check the cable and the switch port, and wait up to 160 s for the hold-down to expire"},
    [MU_ADDRESS_LINK_NO_GATEWAY] =
        {"no-gateway", "does not reach its gateway",
         "check the parameter \"gateway\", the router, and the VLAN and routes"},
    [MU_ADDRESS_LINK_NO_CARRIER] = {"no-carrier", "has no carrier",
                                    "check the cable and the switch port"},
    [MU_ADDRESS_LINK_DOWN] = {"down", "is down", "bring the interface up"},
    [MU_ADDRESS_LINK_NO_INTERFACE] =
        {"no-interface", "does not exist",
         "correct the parameters \"ip\" and \"nic\", or configure the interface"},
};

enum mu_address_kind
mu_address_link_classify(const struct mu_config *config, uint32_t resource)
{
    const struct mu_config_resource *one =
        resource == MU_CONFIG_NONE ? NULL : &config->resources[resource];

    if (!one || one->kind != MU_RESOURCE_PRIMITIVE || !one->provider) {
        return MU_ADDRESS_NONE;
    }
    if (mu_text_equal(one->type, "ip") && mu_text_equal(one->provider, "muster")) {
        return MU_ADDRESS_FOLLOWING;
    }
    return one->type[0] == 'I' && mu_text_equal(one->provider, "heartbeat") &&
                   mu_ip_params_is_address_type(one->type)
               ? MU_ADDRESS_REPORTED
               : MU_ADDRESS_NONE;
}

bool
mu_address_link_is_same(const struct mu_address_link *a, const struct mu_address_link *b)
{
    return a->state == b->state && mu_text_equal(a->interface, b->interface);
}

bool
mu_address_link_is_repeated(const struct mu_address_link *links, size_t index)
{
    return MU_ANY(earlier, links, index, mu_address_link_is_same(earlier, &links[index]));
}

const char *
mu_address_link_format(struct mu_arena *arena, const struct mu_address_link *links, size_t count)
{
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, arena);
    for (size_t i = 0; i < count; i++) {
        const char *name = links[i].interface;

        if (links[i].state == MU_ADDRESS_LINK_UP || mu_address_link_is_repeated(links, i)) {
            continue;
        }
        mu_text_buffer_add(
            &text, "%s%s %s", text.length > 0 ? " / " : "", STATES[links[i].state].name,
            *name && !strpbrk(name, " /") ? mu_text_clean(arena, name, MU_TEXT_LINE) : "-");
        for (size_t k = i; k < count; k++) {
            if (mu_address_link_is_same(&links[k], &links[i])) {
                mu_text_buffer_add(&text, " %s", links[k].resource);
            }
        }
    }
    return text.data;
}

static bool
is_token(const char *text, size_t length, const char *token)
{
    return strncmp(text, token, length) == 0 && token[length] == '\0';
}

static enum mu_address_link_state
state_parse(const char *text, size_t length)
{
    enum mu_address_link_state state = MU_ADDRESS_LINK_NO_INTERFACE;

    while (state != MU_ADDRESS_LINK_UP && !is_token(text, length, STATES[state].name)) {
        state--;
    }
    return state;
}

struct mu_address_link
mu_address_link_parse(const char *value, const char *resource)
{
    struct mu_address_link link = {.resource = resource};
    unsigned position = 0;

    while (value && *value) {
        size_t length = strcspn(value, " ");

        position = is_token(value, length, "/") ? 0 : position + 1;
        if (position == 1) {
            link.state = state_parse(value, length);
        } else if (position == 2) {
            (void)mu_text_format(link.interface, sizeof(link.interface), "%.*s",
                                 is_token(value, length, "-") ? 0 : (int)length, value);
        } else if (is_token(value, length, resource)) {
            return link;
        }
        value += length + strspn(value + length, " ");
    }
    return (struct mu_address_link){.resource = resource};
}

static const char *
report_find(const struct mu_status_node *node)
{
    return mu_pair_find(node->attributes, node->attributes_count, MU_ADDRESS_LINK_ATTRIBUTE);
}

bool
mu_address_link_has_reports(const struct mu_status *status)
{
    return MU_ANY(node, status->nodes, status->nodes_count, report_find(node));
}

struct mu_address_link
mu_address_link_get(const struct mu_snapshot *snapshot, uint32_t resource, uint32_t node)
{
    if (node == MU_CONFIG_NONE ||
        mu_address_link_classify(snapshot->config, resource) == MU_ADDRESS_NONE) {
        return (struct mu_address_link){0};
    }
    return mu_address_link_parse(report_find(&snapshot->status->nodes[node]),
                                 snapshot->config->resources[resource].id);
}

const char *
mu_address_link_describe(struct mu_arena *arena, const struct mu_address_link *link)
{
    if (link->state == MU_ADDRESS_LINK_UNKNOWN) {
        return "musterd cannot read the network interfaces";
    }
    if (!link->interface[0] && link->state == MU_ADDRESS_LINK_NO_INTERFACE) {
        return "no interface is in the subnet of the address";
    }
    return mu_text_make(arena, "interface \"%s\" %s", link->interface,
                        STATES[link->state].predicate);
}

const char *
mu_address_link_advise(struct mu_arena *arena, enum mu_address_link_state state, const char *node)
{
    return STATES[state].advice ? mu_text_make(arena, "%s on %s", STATES[state].advice, node)
                                : NULL;
}
