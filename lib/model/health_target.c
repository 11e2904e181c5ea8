/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/health_target.h"

#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "model/address_link.h"
#include "model/names.h"
#include "model/params.h"

struct mu_ip
mu_health_target_parse_ip(const struct mu_health_check *check)
{
    char text[MU_IP_TEXT_SIZE];
    const char *host;
    const char *user_end;
    struct mu_ip ip;

    if (!check->target || mu_health_check_is_command(check->target)) {
        return (struct mu_ip){0};
    }
    host = check->target + strcspn(check->target, ":") + strlen("://");
    user_end = memchr(host, '@', strcspn(host, "/?#"));
    host = user_end ? user_end + 1 : host;
    if (*host == '[') {
        (void)mu_text_format(text, sizeof(text), "%.*s", (int)strcspn(host + 1, "]"), host + 1);
    } else {
        (void)mu_text_format(text, sizeof(text), "%.*s", (int)strcspn(host, ":/?#"), host);
    }
    if (!mu_ip_parse(*check->address ? check->address : text, &ip) || ip.bytes[0] == 0 ||
        (ip.size == MU_IP_V4_SIZE && ip.bytes[0] == 127) || mu_ip_is_link_local(&ip)) {
        return (struct mu_ip){0};
    }
    return ip;
}

static bool
has_ip(struct mu_arena *arena, const struct mu_params_context *context, const struct mu_ip *ip)
{
    struct mu_params params;
    struct mu_ip own;

    mu_params_resolve(arena, context, "start", 0, &params);
    return MU_ANY(pair, params.params, params.params_count,
                  mu_names_is_among(pair->name, "ip ipv6addr") && mu_ip_parse(pair->value, &own) &&
                      mu_ip_equal(&own, ip));
}

const char *
mu_health_target_find_resource(struct mu_arena *arena, const struct mu_config *config,
                               const struct mu_ip *ip, int64_t now_ms)
{
    for (uint32_t i = 0; ip->size > 0 && i < config->resources_count; i++) {
        const struct mu_params_context context = {
            .config = config, .resource = i, .now_ms = now_ms};

        if (mu_address_link_classify(config, i) != MU_ADDRESS_NONE && has_ip(arena, &context, ip)) {
            return config->resources[i].id;
        }
    }
    return NULL;
}
