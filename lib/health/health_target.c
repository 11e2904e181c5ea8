/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "health/health_target.h"

#include <string.h>

#include "base/text.h"
#include "model/address_link.h"
#include "model/params.h"

enum { HOST_SIZE = 256 };

/* Returns the host to which 'check' connects, possibly in 'text'. It is empty for a command. */
static const char *
host_find(const struct mu_health_check *check, char text[static HOST_SIZE])
{
    const char *host;
    const char *user_end;

    if (!check->target || mu_health_check_is_command(check->target)) {
        return "";
    }
    host = check->target + strcspn(check->target, ":") + strlen("://");
    user_end = memchr(host, '@', strcspn(host, "/?#"));
    host = user_end ? user_end + 1 : host;
    if (*host == '[') {
        (void)mu_text_format(text, HOST_SIZE, "%.*s", (int)strcspn(host + 1, "]"), host + 1);
    } else {
        (void)mu_text_format(text, HOST_SIZE, "%.*s", (int)strcspn(host, ":/?#"), host);
    }
    return *check->address ? check->address : text;
}

struct mu_ip
mu_health_target_parse_ip(const struct mu_health_check *check)
{
    char text[HOST_SIZE];
    struct mu_ip ip;

    if (!mu_ip_parse(host_find(check, text), &ip) || ip.bytes[0] == 0 ||
        (ip.size == MU_IP_V4_SIZE && ip.bytes[0] == 127) || mu_ip_is_link_local(&ip)) {
        return (struct mu_ip){0};
    }
    return ip;
}

bool
mu_health_target_is_name(const struct mu_health_check *check)
{
    char text[HOST_SIZE];
    const char *host = host_find(check, text);
    struct mu_ip ip;

    return *host && !mu_ip_parse(host, &ip) && !strstr(host, "localhost");
}

struct mu_health_addresses
mu_health_target_list_addresses(struct mu_arena *arena, const struct mu_config *config,
                                int64_t now_ms)
{
    struct mu_health_addresses list = {.items = mu_arena_new(arena, struct mu_health_address,
                                                             (size_t)config->resources_count + 1)};

    for (uint32_t i = 0; i < config->resources_count; i++) {
        const struct mu_params_context context = {
            .config = config, .resource = i, .now_ms = now_ms};
        const char *text;

        if (mu_address_link_classify(config, i) == MU_ADDRESS_NONE) {
            continue;
        }
        text = mu_params_lookup_param(&context, "ip");
        text = text ? text : mu_params_lookup_param(&context, "ipv6addr");
        if (text && mu_ip_parse(text, &list.items[list.count].ip)) {
            list.items[list.count++].resource = config->resources[i].id;
        }
    }
    return list;
}
